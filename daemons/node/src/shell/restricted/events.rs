//! Filters one event by its typed fields.

use model::journal::{JournalEvent, LockspaceEvent, Mention, Reason, TicketEvent, split_client};
use model::{NodeId, NodeName, WallTime};
use serde::{Deserialize, Serialize};
use status::events::{Event, Observer};

use super::Visibility;

/// The replacement for free text that contains a hidden name.
const WITHHELD: &str = "details hidden by the access lists";

/// The fields that every line of the event stream may have.
#[derive(Deserialize)]
struct Header {
    /// The recording node, or `None` for a live membership event of this node.
    by: Option<NodeId>,
    #[serde(default)]
    number: u64,
    time: i64,
    observer: Option<Observer>,
    /// The nodes that a live membership event is about.
    nodes: Option<Vec<String>>,
}

#[derive(Serialize)]
struct Fields<'a> {
    #[serde(flatten)]
    what: &'a JournalEvent,
    observer: Option<Observer>,
}

impl Visibility {
    /// Returns the part of an event that the user may see.
    pub(super) fn filter_event(&self, line: &str) -> Option<String> {
        let Header { by, number, time, mut observer, nodes } = serde_json::from_str(line).ok()?;
        let Some(by) = by else {
            return nodes?.iter().all(|node| self.sees(node)).then(|| line.to_owned());
        };
        let mut what = JournalEvent::from_line(line)?;
        observer.take_if(|one| !one.members.iter().chain([&one.node]).all(|node| self.sees(node)));
        self.restrict(&mut what).then(|| {
            let fields = Fields { what: &what, observer };
            Event::new(by, number, WallTime(time), &fields, what.to_string()).line
        })
    }

    fn sees_all(&self, mentions: Vec<Mention<'_>>) -> bool {
        mentions.into_iter().all(|mention| match mention {
            Mention::Resource(id) => self.sees_resource(id),
            Mention::Node(node) => self.sees(node.as_str()),
            // The name of an attribute may contain that of a resource, as in `master-db`.
            Mention::Name(name) => self.sees(name) && self.allows(name),
            Mention::Unknown(_) => false,
        })
    }

    /// Replaces free text that contains a hidden name.
    fn censor(&self, text: &mut String) {
        if !self.allows(text) {
            WITHHELD.clone_into(text);
        }
    }

    /// Removes the hidden parts of an event. Returns `false` if the whole event is hidden.
    ///
    /// The patterns name every field, so that a new field does not compile without a decision.
    fn restrict(&self, event: &mut JournalEvent) -> bool {
        use JournalEvent as E;
        let sees = |node: &NodeName| self.sees(node.as_str());
        match event {
            // The watcher describes the readable part of a change itself.
            E::Changed { .. } => false,
            E::Plan { plan: _, reasons, actions } => {
                let had_actions = !actions.is_empty();
                actions.listed.retain(|action| self.sees_all(action.mentions()));
                reasons.retain(|reason| self.sees_all(reason.mentions()));
                if reasons.is_empty() {
                    reasons.push(Reason::Hidden);
                }
                !had_actions || !actions.is_empty()
            }
            E::Aborted { plan: _, reason } => self.sees_all(reason.mentions()),
            E::Finished { plan: _, done: _, skipped: _ } => true,
            E::PlanFailed { plan: _, reason } => {
                self.censor(reason);
                true
            }
            E::TookOver { dc: node, quorate: _ }
            | E::Silent { node }
            | E::LeaveAsked { node }
            | E::MayLeave { node } => sees(node),
            E::Joined { node, boot: _, adopted: _, router } => {
                sees(node) && router.iter().all(sees)
            }
            E::ConnectionMoved { node, from, to, cut_off: _ } => {
                sees(node) && sees(from) && sees(to)
            }
            E::Link { node, peer, link: _, up: _ } => sees(node) && sees(peer),
            E::Lost { node, orderly: _, reason } => {
                reason.iter_mut().for_each(|text| self.censor(text));
                sees(node)
            }
            E::FencingFailed { node, reason: text } | E::Fenced { node, proof: text } => {
                self.censor(text);
                sees(node)
            }
            E::QuorumDevice { node, device, change: _, reason } => {
                self.censor(reason);
                sees(node) && self.allows(device)
            }
            E::FencingRequested { node, action: _, user: _, client } => {
                sees(node) && self.sees(split_client(client).0)
            }
            // A warning has nothing but its text.
            E::Warned { node, text } => sees(node) && self.allows(text),
            E::Operation {
                resource,
                node,
                exit_reason: text,
                output,
                action: _,
                interval_ms: _,
                rc: _,
                target_rc: _,
                status: _,
                expected: _,
                exec_time_ms: _,
                plan: _,
            } => {
                self.censor(text);
                output.iter_mut().for_each(|line| self.censor(line));
                self.sees_resource(resource) && sees(node)
            }
            E::Server { resource, node, server, up: _, reason } => {
                self.censor(reason);
                self.sees_resource(resource) && sees(node) && self.allows(server)
            }
            E::FailCount { resource, node, operation: _, count: _ }
            | E::Cleared { resource, node, trigger: _, deleted: _ } => {
                self.sees_resource(resource) && sees(node)
            }
            E::SplitHealed { node, peer, resources } => {
                sees(node) && sees(peer) && resources.iter().all(|id| self.sees_resource(id))
            }
            E::AlertFailed { alert, node, reason } => {
                self.censor(reason);
                self.sees(alert) && sees(node)
            }
            E::Ticket { ticket, change, user: _, client } => {
                let names_hidden = matches!(change, TicketEvent::Attributes(names)
                    if !names.iter().all(|name| self.allows(name)));
                !names_hidden && self.sees(ticket) && self.sees(split_client(client).0)
            }
            E::Lockspace(LockspaceEvent { change: _, lockspaces, nodes, reason, pause_ms: _ }) => {
                reason.iter_mut().for_each(|text| self.censor(text));
                lockspaces.iter().all(|name| self.sees(name)) && nodes.iter().all(sees)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Filters the fields of a line for a user who sees `web`, but not `db`, `ser3` and `lost`.
    fn filtered(fields: &str) -> Option<String> {
        let names = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        let (visible, hidden) = (names(&["web"]), names(&["db", "ser3", "lost"]));
        let visibility = Visibility { visible, hidden, ..Visibility::default() };
        visibility.filter_event(&format!(r#"{{{fields},"text":"db","time":1}}"#))
    }

    fn text(fields: &str) -> Option<String> {
        let line = filtered(&format!(r#""by":1,"number":2,{fields}"#))?;
        assert!(!["db", "ser3", "new"].iter().any(|name| line.contains(name)), "{line}");
        Event::read(&line)?.text()
    }

    #[test]
    fn a_plan_of_a_released_version_loses_hidden_and_unknown_parts() {
        let plan = |reasons: &str, actions: &str| {
            text(&format!(r#""kind":"plan","plan":1,"reasons":[{reasons}],"actions":[{actions}]"#))
        };
        let reasons = r#""attribute master-db of ser1 changed","db failed on ser1","ser2 is lost""#;
        let actions = r#""fence ser2","fence ser3","stop db:0 on ser1","probe new on ser1",
            "a new kind of action","start web:1 on ser1""#;
        let expected = "plan 1 because ser2 is lost: fence ser2, start web:1 on ser1";
        assert_eq!(plan(reasons, actions).unwrap(), expected);
        assert_eq!(plan(reasons, r#""stop db on ser1""#), None);
        let expected = "plan 1 because of something that the access lists hide: nothing to do";
        assert_eq!(plan(r#""ser3 told its history again""#, "").unwrap(), expected);
    }

    #[test]
    fn the_fields_decide_and_not_the_wording() {
        let cleared = |id| text(&format!(r#""kind":"cleared","node":"ser1","resource":"{id}""#));
        assert_eq!(["web:0", "db:0", "new"].map(|id| cleared(id).is_some()), [true, false, false]);
        let lost = r#""kind":"lost","node":"ser2","orderly":false,"new":"db",
            "observer":{"node":"ser1","members":["ser1","ser3"],"quorate":true,"is_whole":false}"#;
        assert_eq!(text(lost).unwrap(), "ser2 is lost");
        assert_eq!(text(&lost.replace("ser2", "ser3")), None);
        assert_eq!(text(r#""kind":"future""#), None);
        let change = r#""kind":"changed","user":"u","client":"ser1/pcs","changes":[],"more":0"#;
        assert_eq!(text(change), None);
    }

    #[test]
    fn free_text_with_a_hidden_name_is_withheld() {
        let failure = r#""kind":"operation","resource":"web","node":"ser1","action":"start","rc":1,
            "interval_ms":0,"target_rc":0,"status":"Done","exit_reason":"no /run/db.sock",
            "expected":false,"exec_time_ms":5"#;
        assert!(text(failure).unwrap().contains(WITHHELD));
        assert!(text(&failure.replace("db", "x")).unwrap().contains("no /run/x.sock"));
        let line =
            filtered(&format!(r#""by":1,{failure},"output":["db is down","retrying"]"#)).unwrap();
        assert!(line.contains(&format!(r#""output":["{WITHHELD}","retrying"]"#)), "{line}");
        assert_eq!(text(r#""kind":"warned","node":"ser1""#), None);
    }

    #[test]
    fn a_host_or_an_attribute_with_a_hidden_name_hides_the_event() {
        let server = |host| {
            let fields = r#""kind":"server","resource":"web","node":"ser1","up":true,"reason":"""#;
            text(&format!(r#"{fields},"server":"{host}:80""#)).is_some()
        };
        assert_eq!(["ser2", "ser3"].map(server), [true, false]);
        let visibility = Visibility { hidden: ["db".to_owned()].into(), ..Visibility::default() };
        let attribute = |name: &str| {
            visibility.restrict(&mut JournalEvent::Ticket {
                ticket: "site".to_owned(),
                change: TicketEvent::Attributes(vec![name.to_owned()]),
                user: String::new(),
                client: "ser1/crm_ticket".to_owned(),
            })
        };
        assert_eq!(["web-owner", "db-owner"].map(attribute), [true, false]);
    }

    #[test]
    fn a_live_membership_event_is_filtered_by_its_nodes() {
        let is_shown = |node| filtered(&format!(r#""kind":"lost","nodes":["{node}"]"#)).is_some();
        assert_eq!(["ser2", "ser3"].map(is_shown), [true, false]);
    }
}

//! Filters events, warnings and attributes for users who are restricted by ACLs.
//!
//! The typed fields of an event or a problem decide who sees it, and an event's description is
//! rendered from the fields that remain. Two rules cover everything without a type:
//!
//! - Free text, such as an agent's exit reason, is withheld as a whole if it contains a hidden name.
//! - Events, fields, reasons and actions that this version does not know are withheld.

mod events;

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use cib::acl::Permissions;
use cib::secrets::{self, Masking};
use model::{NodeId, ResourceId, WallTime, base_id};
use status::events::Event;
use status::live::LiveInfo;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc;
use tonic::Status;
use wire::tools::{Caller, Json};

use super::permit::{self, LocalUser};
use super::publisher::Published;
use crate::core::journal::describe_change;

/// The element types whose IDs appear in events and warnings.
const NAMED: [&str; 11] = [
    "primitive",
    "group",
    "clone",
    "master",
    "bundle",
    "lrm_resource",
    "alert",
    "rsc_location",
    "rsc_colocation",
    "rsc_order",
    "rsc_ticket",
];

/// The queue capacity of an ACL-filtered event stream. It is small because the unfiltered stream
/// that feeds it has its own buffer.
const EVENTS_MAX: usize = 16;

/// The characters that may be part of a name, and may also join a name to other text.
const SEPARATORS: [char; 3] = ['-', '_', '.'];

/// The names that are visible to and hidden from one user.
#[derive(Debug, Default)]
pub(super) struct Visibility {
    /// The visible resources, constraints and alerts.
    visible: BTreeSet<String>,
    /// The hidden resources, constraints, alerts, nodes and transient attributes.
    hidden: BTreeSet<String>,
    /// The visible nodes and tickets. Attributes are left out, because the name of a readable
    /// attribute such as `master-db` may contain a hidden name.
    others: BTreeSet<String>,
}

/// Returns the kind and name of each element that events may mention.
fn names(document: &Element) -> BTreeSet<(&str, &str)> {
    let status = document.child("status").into_iter().flat_map(Element::descendants);
    let of_status = status.filter_map(|element| match element.name() {
        "node_state" => Some(("node_state", element.get("uname")?)),
        "nvpair" => Some(("nvpair", element.get("name")?)),
        "ticket_state" => Some(("ticket_state", element.id()?)),
        _ => None,
    });
    let named = document.descendants().filter(|element| NAMED.contains(&element.name()));
    named.filter_map(|element| Some((element.name(), element.id()?))).chain(of_status).collect()
}

impl Visibility {
    /// Determines the visible and hidden names by comparing the CIB with its readable part.
    pub(super) fn of(document: &Element, readable: &Element) -> Self {
        let (all, seen) = (names(document), names(readable));
        let hidden: BTreeSet<String> =
            all.difference(&seen).map(|(_, name)| (*name).to_owned()).collect();
        let visible = |kinds: &[&str]| {
            let matching =
                seen.iter().filter(|(kind, name)| kinds.contains(kind) && !hidden.contains(*name));
            matching.map(|(_, name)| (*name).to_owned()).collect()
        };
        Self { visible: visible(&NAMED), others: visible(&["node_state", "ticket_state"]), hidden }
    }

    /// Returns `true` unless the node, ticket, attribute or other thing called `name` is hidden.
    fn sees(&self, name: &str) -> bool {
        !self.hidden.contains(base_id(name))
    }

    /// Returns `true` if a resource is readable.
    ///
    /// Checking for hidden names is not enough, because an event can mention a new resource before
    /// this node's CIB has it.
    fn sees_resource(&self, id: &ResourceId) -> bool {
        self.visible.contains(base_id(id.as_str()))
    }

    /// Returns `true` if free text contains no hidden name, not even as a part of a word such as
    /// `db_start_0` or `db.pid`. A word that is itself a readable name is not taken apart.
    fn allows(&self, text: &str) -> bool {
        let words = text.split(|c: char| !c.is_alphanumeric() && !SEPARATORS.contains(&c));
        let is_readable = |name: &str| self.visible.contains(name) || self.others.contains(name);
        let mut unknown = words.filter(|word| !is_readable(word.trim_end_matches('.')));
        !unknown.any(|word| parts(word).any(|part| self.hidden.contains(part)))
    }

    /// Returns `true` if a problem names nothing hidden. Its wording is not searched, but the advice
    /// of its remedy is free text.
    fn allows_problem(&self, problem: &status::problem::Problem) -> bool {
        let mut advice = problem.remedy.iter().map(|remedy| &*remedy.advice);
        problem.mentions().all(|part| self.sees(part) && self.allows(part))
            && advice.all(|text| self.allows(text))
    }

    /// Filters the DC's response to `WaitIdle`, which lists what the cluster is waiting for.
    /// Removes the entries that mention a name hidden by ACLs.
    pub(super) fn filter_waits(&self, xml: &mut String) {
        if let Some(mut waits) = status::live::Wait::list_from_xml(xml) {
            waits.retain_mut(|wait| self.filter_wait(wait));
            *xml = status::live::Wait::list_to_xml(&waits);
        }
    }

    /// Removes the hidden resources from a wait. Returns `false` if the whole wait is hidden.
    fn filter_wait(&self, wait: &mut status::live::Wait) -> bool {
        wait.waiting_resources.retain(|resource| self.sees(resource));
        self.allows_problem(&wait.problem)
    }

    /// Removes the warnings and fencing details that mention a hidden name.
    pub(super) fn filter_info(&self, info: &mut LiveInfo) {
        let (mut waits, mut problems) = (info.all_waits(), info.all_problems());
        waits.retain_mut(|wait| self.filter_wait(wait));
        problems.retain(|problem| self.allows_problem(problem));
        for problem in &mut problems {
            problem.reporters.retain(|node| self.sees(node));
        }
        // This also replaces the copies that older versions read.
        info.set_waits(waits);
        info.set_problems(problems);
        info.membership.warnings.retain(|text| self.allows(text));
        info.fencings.retain(|fencing| self.sees(&fencing.target));
        info.done_fencings.retain(|target, _| self.sees(target));
        info.failed_fencings.retain(|target, _| self.sees(target));
        for fencing in &mut info.fencings {
            fencing.devices.retain(|device| self.sees(device));
            if !self.allows(&fencing.reason) {
                fencing.reason.clear();
            }
            fencing.cause.take_if(|cause| !self.allows(cause));
        }
        info.remote_nodes.retain(|node| self.sees(&node.name));
        for node in &mut info.remote_nodes {
            node.router.take_if(|router| !self.sees(router));
            node.failure.take_if(|reason| !self.allows(reason));
        }
        for lockspace in &mut info.lockspaces {
            lockspace.members.retain(|member| self.sees(&member.node));
            lockspace.awaited.retain(|awaited| self.sees(&awaited.node));
            for awaited in &mut lockspace.awaited {
                awaited.reason.take_if(|reason| !self.allows(reason));
            }
        }
        info.lockspaces.retain(|one| self.sees(&one.name) && !one.members.is_empty());
        if let Some(fencer) = &mut info.fencer {
            fencer.self_fencing.retain(|node| self.sees(node));
            fencer.distrusted.retain(|entry| {
                [&entry.device, &entry.node, &entry.reason].iter().all(|text| self.allows(text))
            });
        }
    }
}

/// Returns each part of `word` that begins and ends at a separator or at an end of the word.
fn parts(word: &str) -> impl Iterator<Item = &str> {
    let starts = word.match_indices(SEPARATORS).map(|(at, _)| at + 1);
    std::iter::once(0).chain(starts).flat_map(move |start| {
        let ends = word[start..].match_indices(SEPARATORS).map(move |(at, _)| start + at);
        ends.chain([word.len()]).map(move |end| &word[start..end])
    })
}

/// Keeps only the `(node, name, value)` attributes that are in the readable part of the CIB.
///
/// An attribute that is not stored in the CIB, such as a private one, is kept only if the node's
/// whole state is readable.
pub(super) fn filter_attributes(
    document: &Element,
    readable: &Element,
    found: &mut Vec<(String, String, String)>,
) {
    found.retain(|(node, name, _)| {
        let mut states = document.child("status").into_iter().flat_map(Element::children);
        let Some(state) = states.find(|state| state.get("uname") == Some(node)) else {
            return false;
        };
        let mut seen = readable.child("status").into_iter().flat_map(Element::children);
        seen.find(|seen| seen.id() == state.id()).is_some_and(|seen| {
            seen == state
                || seen
                    .descendants()
                    .any(|pair| pair.name() == "nvpair" && pair.get("name") == Some(name))
        })
    });
}

/// The state of one user's event stream. The ACLs are reevaluated whenever the configuration
/// changes.
struct Watcher {
    peer: LocalUser,
    caller: Caller,
    document: Arc<Element>,
    /// The names that the user may and may not see, or `None` while no ACL restricts the user.
    visibility: Option<Visibility>,
}

impl Watcher {
    /// Switches to a newer CIB. For a restricted user, returns an event for the visible part of the
    /// configuration change.
    fn update(&mut self, document: Arc<Element>, now: WallTime) -> Result<Option<String>, Status> {
        let before = std::mem::replace(&mut self.document, document);
        let is_changed = !is_same_configuration(&before, &self.document);
        if is_changed {
            self.caller = self.peer.caller(Some(self.caller.clone()), &self.document);
        }
        permit::may_see_status(&self.caller, &self.document)?;
        let former = self.visibility.take();
        let Some(readable) = permit::readable(&self.caller, &self.document)? else {
            return Ok(None);
        };
        let mut visibility = Visibility::of(&self.document, &readable);
        // Keep deleted resources hidden, because events about them can arrive after the deletion.
        let present: BTreeSet<&str> = names(&readable).into_iter().map(|(_, name)| name).collect();
        let formerly_hidden = former.into_iter().flat_map(|former| former.hidden);
        visibility.hidden.extend(formerly_hidden.filter(|name| !present.contains(name.as_str())));
        self.visibility = Some(visibility);
        Ok(is_changed.then(|| self.change(&before, readable, now)).flatten())
    }

    /// Builds a configuration change event from the parts of two configurations that the caller may
    /// read. The event that the DC recorded cannot be filtered instead, because its text does not
    /// identify the changed elements.
    fn change(&self, before: &Element, mut after: Element, now: WallTime) -> Option<String> {
        let document = &self.document;
        let mut before =
            Permissions::of(document, &self.caller.user, &self.caller.groups).readable(before)?;
        for side in [&mut before, &mut after] {
            side.retain_children(|child| child.name() == "configuration");
        }
        // Mask all parameters of fence agents, because the status section does not say which of
        // them are secret.
        let masking = Masking::new(|agent| {
            secrets::recorded(document, agent).filter(|_| agent.class != "stonith")
        });
        let patch = cib::patch::diff(&before, &after);
        let field = |name: &str| document.get(name).unwrap_or_default();
        let client = format!("{}/{}", field("update-origin"), field("update-client"));
        let what = describe_change(field("update-user"), &client, &before, &patch, &masking)?;
        let dc = NodeId(field("dc-uuid").parse().unwrap_or(0));
        Some(Event::new(dc, u64::try_from(now.0).unwrap_or(0), now, &what, what.to_string()).line)
    }

    fn filter(&self, line: String) -> Option<String> {
        match &self.visibility {
            Some(visibility) => visibility.filter_event(&line),
            None => Some(line),
        }
    }
}

fn is_same_configuration(one: &Element, other: &Element) -> bool {
    ["admin_epoch", "epoch"].iter().all(|name| one.get(name) == other.get(name))
}

/// Returns the error for a client that reads its events too slowly.
pub(super) fn lagged() -> Status {
    Status::data_loss("events were lost, because the client reads them too slowly")
}

/// Starts the event stream for a user whom ACLs restrict, or may restrict after a configuration
/// change.
pub(super) fn watch(
    peer: LocalUser,
    caller: Caller,
    document: Arc<Element>,
    published: &Published,
) -> mpsc::Receiver<Result<Json, Status>> {
    let (sender, receiver) = mpsc::channel(EVENTS_MAX);
    let (mut journal, mut documents) = (published.journal.subscribe(), published.document.clone());
    let mut watcher = Watcher { peer, caller, document, visibility: None };
    let client = sender.clone();
    let follow = async move {
        let mut is_first = true;
        loop {
            let line = tokio::select! {
                changed = documents.changed() => match changed {
                    Ok(()) => None,
                    Err(_ended) => return Ok(()),
                },
                line = journal.recv() => match line {
                    Ok(line) => Some(line),
                    Err(RecvError::Lagged(_)) => return Err(lagged()),
                    Err(RecvError::Closed) => return Ok(()),
                },
                () = client.closed() => return Ok(()),
            };
            let document = Arc::clone(&documents.borrow_and_update());
            let is_needed =
                line.is_some() && (is_first || !Arc::ptr_eq(&document, &watcher.document));
            let mut change = None;
            if is_needed || !is_same_configuration(&document, &watcher.document) {
                is_first = false;
                let now = WallTime(jiff::Timestamp::now().as_millisecond());
                // Update on a blocking thread, because group lookups may use the network and the
                // CIB may be large.
                let updated =
                    tokio::task::spawn_blocking(move || (watcher.update(document, now), watcher));
                let (result, same) =
                    updated.await.map_err(|error| Status::internal(error.to_string()))?;
                (change, watcher) = (result?, same);
            }
            for text in change.into_iter().chain(line.and_then(|line| watcher.filter(line))) {
                // Ignore a send error. The next iteration detects a disconnected client.
                let _sent = client.send(Ok(Json { text })).await;
            }
        }
    };
    tokio::spawn(async move {
        if let Err(status) = follow.await {
            let _sent = sender.send(Err(status)).await;
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = r#"<cib><configuration><resources><primitive id="web"/><primitive id="db"/><primitive id="web-db"/></resources>
        </configuration><status><node_state id="1" uname="ser1"><nvpair id="a" name="load" value="1"/>
        <nvpair id="b" name="site" value="x"/></node_state></status></cib>"#;

    fn documents() -> [Element; 2] {
        let readable = DOCUMENT
            .replace(r#"<primitive id="db"/>"#, "")
            .replace(r#"<nvpair id="b" name="site" value="x"/>"#, "");
        [DOCUMENT, &readable].map(|text| cib::parse(text).unwrap())
    }

    #[test]
    fn free_text_is_withheld_if_a_part_of_a_word_is_hidden() {
        let [document, readable] = documents();
        let visibility = Visibility::of(&document, &readable);
        for text in ["db", "see db.", "db:1 failed", "db_start_0", "/run/db.pid", "fail-count-db#x"]
        {
            assert!(!visibility.allows(text), "{text}");
        }
        assert!(visibility.allows("mariadb, db2 and web-db.") && visibility.allows(""));
    }

    #[test]
    fn a_readable_attribute_does_not_reveal_a_hidden_resource() {
        let document = DOCUMENT.replace("load", "master-db");
        let readable = document.replace(r#"<primitive id="db"/>"#, "");
        let [document, readable] = [document, readable].map(|text| cib::parse(&text).unwrap());
        assert!(!Visibility::of(&document, &readable).allows("master-db"));
    }

    #[test]
    fn the_state_of_the_fencer_names_no_hidden_resource() {
        use status::fencings::{DistrustedDevice, FencerInfo, Fencing};
        let [document, readable] = documents();
        let fencing =
            |id| Fencing { cause: Some(format!("{id} failed there")), ..Fencing::default() };
        let distrusted = ["db", "web"].map(|id| DistrustedDevice {
            device: id.to_owned(),
            node: "ser1".to_owned(),
            reason: "false success".to_owned(),
        });
        let mut info = LiveInfo {
            fencings: vec![fencing("db"), fencing("web")],
            done_fencings: [("db".to_owned(), 1)].into(),
            failed_fencings: [("db".to_owned(), 1)].into(),
            fencer: Some(FencerInfo { distrusted: distrusted.into(), ..FencerInfo::default() }),
            ..LiveInfo::default()
        };
        Visibility::of(&document, &readable).filter_info(&mut info);
        let json = serde_json::to_string(&info).unwrap();
        assert!(!json.contains("db") && json.matches("web").count() == 2, "{json}");
    }

    #[test]
    fn warnings_and_attributes_omit_hidden_objects() {
        let [document, readable] = documents();
        let waits = ["stop of db", "stop of web"].map(status::live::Wait::untyped);
        let mut info = LiveInfo::default();
        info.set_waits(waits.to_vec());
        info.set_problems(waits.iter().map(|wait| wait.problem.clone()).collect());
        let mut xml = status::live::Wait::list_to_xml(&waits);
        Visibility::of(&document, &readable).filter_waits(&mut xml);
        assert!(xml.contains("web") && !xml.contains("db"), "{xml}");
        Visibility::of(&document, &readable).filter_info(&mut info);
        assert_eq!(info.waiting, ["stop of web"]);
        assert_eq!((info.waits.len(), info.problems.len()), (1, 1));
        let attribute = |name: &str| ("ser1".to_owned(), name.to_owned(), String::new());
        let mut found = Vec::from(["load", "site", "private"].map(attribute));
        filter_attributes(&document, &document, &mut found);
        assert_eq!(found.len(), 3);
        filter_attributes(&document, &readable, &mut found);
        assert_eq!(found, [attribute("load")]);
    }
}

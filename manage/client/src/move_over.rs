//! Checks whether leaving maintenance mode after a migration between Pacemaker and Systole would
//! disrupt a service.
//!
//! The check runs in the command-line tool, so that the DC need not run the scheduler while it
//! handles a change. The DC refuses to end such a maintenance mode unless the tool has made the
//! check, so no tool can skip it.

use std::fmt;

use cib::Element;
use cib::move_over::{Mark, Phase, without_maintenance};
use model::ticket::TicketEdit;
use pcs::plan::{Baseline, Consequence};
use status::clock;

/// A reason to stay in maintenance mode after a migration between Pacemaker and Systole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    /// The cluster has not finished its probes.
    Busy,
    /// The named node is not online, so the state of its resources is unknown.
    Absent(String),
    /// The first transition after maintenance mode would contain this disruptive action.
    Action(Consequence),
    /// This start or promotion relies on a restored ticket, which may have been revoked since it was
    /// saved.
    NeedsTicket { action: Consequence, ticket: String },
    /// This ticket was granted under Pacemaker, and has no state yet.
    Unrestored(String),
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Busy => f.write_str("the cluster is still probing the resources"),
            Self::Absent(node) => write!(f, "{node} is not online, so what runs there is unknown"),
            Self::Unrestored(ticket) => write!(
                f,
                "ticket {ticket} is not restored yet, and is lost if the move ends now. Start or \
                 remove each missing node; if none is missing, grant or revoke the ticket. If \
                 another site holds it now, revoke it here before you use --force"
            ),
            Self::NeedsTicket { action: Consequence { verb, subject, details, .. }, ticket } => {
                write!(
                    f,
                    "{verb} {subject} ({details}): it needs ticket {ticket}, which was granted \
                     before the move. If another site holds it now, revoke it here"
                )
            }
            Self::Action(Consequence { verb, subject, details, reason, .. }) => {
                write!(f, "{verb} {subject}")?;
                if !details.is_empty() {
                    write!(f, " ({details})")?;
                }
                reason.iter().try_for_each(|reason| write!(f, ": {reason}"))
            }
        }
    }
}

/// Returns the state of a cluster as it would be without maintenance mode.
pub fn state(document: &Element) -> pengine::status::Status {
    let (now, options) = clock::scheduler();
    pengine::status::read(&managed(document), now, &options)
}

/// Returns the actions of the first transition that would run once maintenance mode ends.
pub fn first_plan(document: &Element) -> Vec<Consequence> {
    let (now, options) = clock::scheduler();
    Baseline::of(&managed(document), now, &options).into_actions()
}

fn managed(document: &Element) -> Element {
    let document = without_maintenance(document);
    cib::upgrade::to_current(&document).unwrap_or(document)
}

/// Returns `true` for a node that is not online although a move needs it. A remote node or guest
/// that runs nothing is not needed.
pub fn is_absent(document: &Element, node: &pengine::status::NodeStatus) -> bool {
    use pengine::status::NodeKind::{Guest, Remote};
    let is_needed =
        !matches!(node.kind, Remote | Guest) || cib::move_over::may_run_on(document, &node.name);
    is_needed && (!node.online || node.pending)
}

/// Returns the reasons why leaving maintenance mode could disrupt a service. Starts and promotions
/// are not disruptive, unless they need a ticket.
pub fn objections(document: &Element) -> Vec<Objection> {
    let absent = state(document).nodes.into_iter().filter(|node| is_absent(document, node));
    let mut all: Vec<Objection> = absent.map(|node| Objection::Absent(node.name)).collect();
    all.extend(unrestored_tickets(document).into_iter().map(Objection::Unrestored));
    let plans: Vec<_> = saved_grants(document)
        .map(|ticket| (first_plan(&without_ticket(document, &ticket)), ticket))
        .collect();
    for action in first_plan(document).into_iter().filter(|action| !action.blocked) {
        let is_same =
            |other: &Consequence| other.verb == action.verb && other.subject == action.subject;
        if !["Start", "Promote"].contains(&&*action.verb) {
            all.push(Objection::Action(action));
        } else if let Some((_, ticket)) = plans.iter().find(|(plan, _)| !plan.iter().any(is_same)) {
            all.push(Objection::NeedsTicket { ticket: ticket.clone(), action });
        }
    }
    all
}

/// Returns `true` if the nodes may be about to restore a ticket.
pub(crate) fn awaits_tickets(document: &Element) -> bool {
    !unrestored_tickets(document).is_empty()
        && !state(document).nodes.iter().any(|node| node.kind.is_cluster_node() && !node.online)
}

/// Returns the tickets that were granted under Pacemaker and have no state yet.
fn unrestored_tickets(document: &Element) -> Vec<String> {
    let has_arrived = Mark::of(document).is_some_and(|mark| mark.phase == Phase::Arrived);
    saved_grants(document)
        .filter(|ticket| has_arrived && cib::tickets::find(document, ticket).is_none())
        .collect()
}

fn saved_grants(document: &Element) -> impl Iterator<Item = String> {
    let saved = cib::move_over::saved_tickets(document).into_iter();
    saved.filter(TicketEdit::grants).map(|edit| edit.ticket)
}

fn without_ticket(document: &Element, ticket: &str) -> Element {
    let mut document = document.clone();
    if let Some(states) = document.at_mut(&["status", "tickets"]) {
        states.retain_children(|state| state.id() != Some(ticket));
    }
    document
}

/// Formats the error message that lists the reasons to stay in maintenance mode. `forced` is the
/// command that overrides them.
pub fn refusal(objections: &[Objection], forced: &str) -> String {
    let lines: String = objections.iter().map(|objection| format!("  * {objection}\n")).collect();
    format!(
        "Leaving maintenance mode would disturb the cluster, so it stays on:\n{lines}\
         Remove the causes and try again, or accept this with: {forced}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the CIB of two nodes in maintenance mode. `web` runs on node `a` and requires the
    /// attribute `link`.
    fn cluster(attribute: &str, second_is_up: bool) -> Element {
        let (member, crmd, join) =
            if second_is_up { (true, "online", "member") } else { (false, "offline", "down") };
        let text = format!(
            r#"<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
            <nvpair id="m" name="maintenance-mode" value="true"/><nvpair id="f" name="stonith-enabled" value="false"/>
            </cluster_property_set></crm_config><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
            <resources><primitive id="web" class="ocf" provider="p" type="T"/><primitive id="new" class="ocf" provider="p" type="T"/></resources>
            <constraints><rsc_location id="l" rsc="web"><rule id="r" score="-INFINITY">
            <expression id="e" attribute="link" operation="not_defined"/></rule></rsc_location></constraints></configuration>
            <status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="1"><instance_attributes id="t"><nvpair id="p" name="{attribute}" value="1"/></instance_attributes></transient_attributes>
            <lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="p" type="T"><lrm_rsc_op id="web_last_0"
            operation="start" operation_key="web_start_0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="1"
            rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state>
            <node_state id="2" uname="b" in_ccm="{member}" crmd="{crmd}" join="{join}" expected="{join}"/></status></cib>"#
        );
        cib::parse(&text).unwrap()
    }

    /// Returns the CIB during a prepared move in which the stopped resource `new` needs a ticket.
    fn with_ticket(is_granted: bool, second_is_up: bool) -> Element {
        let state = r#"<tickets><ticket_state id="T" granted="true"/></tickets></status>"#;
        let text = cluster("link", second_is_up)
            .to_xml()
            .replace("</constraints>", r#"<rsc_ticket id="k" rsc="new" ticket="T"/></constraints>"#)
            .replace("</status>", if is_granted { state } else { "</status>" })
            .replace(
                "</cluster_property_set>",
                r#"<nvpair id="s" name="systole-move" value="prepared 7"/></cluster_property_set>"#,
            );
        let mut document = cib::parse(&text).unwrap();
        let saved =
            cib::move_over::encode(&[], &[TicketEdit::setting("T", &[("granted", "true")])]);
        let set =
            document.at_mut(&["configuration", "crm_config", "cluster_property_set"]).unwrap();
        set.push(Element::new("nvpair").with("name", cib::move_over::SAVED).with("value", saved));
        cib::move_over::mark_arrived(&mut document);
        document
    }

    #[test]
    fn a_restored_ticket_starts_nothing_without_confirmation() {
        let found = objections(&with_ticket(true, true));
        assert!(
            matches!(&found[..], [Objection::NeedsTicket { action, ticket }] if action.subject == "new" && ticket == "T"),
            "{found:?}"
        );
    }

    #[test]
    fn a_move_does_not_end_before_its_tickets_are_restored() {
        assert_eq!(objections(&with_ticket(false, true)), [Objection::Unrestored("T".to_owned())]);
        assert!(awaits_tickets(&with_ticket(false, true)));
        assert!(!awaits_tickets(&with_ticket(true, true)));
        assert!(!awaits_tickets(&with_ticket(false, false)));
    }

    #[test]
    fn a_planned_stop_or_an_absent_node_is_an_objection_but_a_start_is_not() {
        let texts =
            |document| objections(&document).iter().map(ToString::to_string).collect::<Vec<_>>();
        assert_eq!(first_plan(&cluster("link", true))[0].subject, "new");
        assert_eq!(texts(cluster("link", true)), [""; 0]);
        assert_eq!(
            texts(cluster("link", false)),
            ["b is not online, so what runs there is unknown"]
        );
        let lost = texts(cluster("other", true));
        assert!(matches!(&lost[..], [stop] if stop.starts_with("Stop web (a)")), "{lost:?}");
    }
}

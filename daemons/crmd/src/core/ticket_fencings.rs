//! Keeps a fencing for `loss-policy=fence` due after the resource has been stopped in another way.
//!
//! The scheduler fences a node only while the resource is active there. A stop by the executor or by
//! a coordinator would therefore cancel a slow or failing fencing. So a DC marks the resource in a
//! transient attribute of the node, and no DC shows the scheduler the stop of a marked resource. A
//! stop that precedes the first plan with the fencing causes none.
//!
//! A new grant ends the fencing. A mark therefore names the grants whose loss has caused it, and has
//! no effect on the loss of a later grant. But two grants can look the same, as after the deletion of
//! the ticket's state, and a DC of an older version removes no mark. So each DC renews the marks when
//! it plans, and a mark counts only for that DC and the next one. Ignoring a mark is safe: the
//! scheduler then sees the real history, and still fences if the resource may have its role.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::{AgentAction, Generation, NodeId, Term, base_id};
use serde::{Deserialize, Serialize};

use super::controller::Controller;
use super::graph::{ActionKind, GraphAction, TransitionGraph};
use super::histories::{has_history, history, newest, show_success, shows_activity};
use super::in_flight::executing_node;
use super::interface::{Duty, Effect};
use super::status::state_of;
use super::tickets::LostGrant;

/// The beginning of the name of a mark. The ID of the resource follows. The value is a
/// [`TicketMark`] as JSON.
const MARK_PREFIX: &str = "#ticket-fencing-";

/// The reason why a node is to be fenced for one resource.
#[derive(Debug, Serialize, Deserialize)]
struct TicketMark {
    /// The action that has given the resource its role.
    action: String,
    /// The grants that the resource had lost when the fencing was planned.
    grants: BTreeSet<LostGrant>,
    /// The generation and the term of the DC that has last written the mark.
    mandate: (Generation, Term),
}

/// Returns the histories of the resources on a node.
fn histories(section: &Element, node: NodeId) -> impl Iterator<Item = &Element> {
    let all = state_of(section, node).and_then(|state| state.at(&["lrm", "lrm_resources"]));
    all.into_iter().flat_map(Element::children)
}

/// Returns the action that gives an active resource the role which its history shows.
fn activation(history: &Element) -> AgentAction {
    // OCF exit codes 8 and 9 are those of a promoted instance.
    let is_promoted = newest(history, |_| true).is_some_and(|last| {
        last.get("operation") == Some("promote") || matches!(last.get("rc-code"), Some("8" | "9"))
    });
    if is_promoted { AgentAction::Promote } else { AgentAction::Start }
}

impl Controller {
    /// Returns the node, the resource and the value of each mark.
    fn ticket_marks(&self) -> impl Iterator<Item = (NodeId, &str, &str)> {
        self.attributes.nodes().flat_map(move |node| {
            self.attributes.names(node).filter_map(move |name| {
                Some((node, name.strip_prefix(MARK_PREFIX)?, self.attributes.get(node, name)?))
            })
        })
    }

    /// Parses a mark, unless it names none of the grants that its resource has `lost` now, or another
    /// DC may have seen a new grant since it was written.
    fn current_mark(&self, value: &str, lost: Option<&BTreeSet<LostGrant>>) -> Option<TicketMark> {
        let mark: TicketMark = serde_json::from_str(value).ok()?;
        let is_current =
            self.mandate.is_or_follows(mark.mandate) && !mark.grants.is_disjoint(lost?);
        is_current.then_some(mark)
    }

    /// Marks the active resources without their ticket on the members that a plan fences. Removes the
    /// marks that no longer call for a fencing, and renews the others.
    pub(super) fn note_ticket_fencings(
        &mut self,
        input: &Element,
        graph: &TransitionGraph,
        out: &mut Vec<Effect>,
    ) {
        let Some(section) = input.child("status").filter(|_| self.duty() == Duty::Dc) else {
            return;
        };
        let is_real = |one: &&GraphAction| one.kind == ActionKind::Cluster && one.is_fencing();
        let fenced: BTreeSet<NodeId> =
            graph.actions.values().filter(is_real).filter_map(executing_node).collect();
        if fenced.is_empty() && self.ticket_marks().next().is_none() {
            return;
        }
        let resources = self.fenced_for_tickets();
        let is_member = |node: NodeId| self.nodes.view().members.contains_key(&node);
        let mandate = self.mandate.term();
        let mut changes: BTreeMap<(NodeId, String), Option<TicketMark>> = BTreeMap::new();
        for (node, id, value) in self.ticket_marks() {
            // A plan decides nothing about a node whose executor has not reported to this DC.
            let is_silent = self.members.all().any(|(one, state)| one == node && state.is_silent());
            let is_known = is_member(node) && !is_silent && has_history(section, node, id);
            let is_spared = is_known && !fenced.contains(&node);
            let mark = self.current_mark(value, resources.get(base_id(id)));
            let kept = mark.filter(|_| !is_spared && !self.facts().is_empty(node));
            changes.insert((node, id.to_owned()), kept.map(|mark| TicketMark { mandate, ..mark }));
        }
        for &node in
            fenced.iter().filter(|node| is_member(**node) && !self.facts().is_empty(**node))
        {
            for one in histories(section, node).filter(|one| shows_activity(one)) {
                if let Some(id) = one.id()
                    && let Some(grants) = resources.get(base_id(id))
                {
                    let action = activation(one).to_string();
                    let mark = TicketMark { action, grants: grants.clone(), mandate };
                    changes.insert((node, id.to_owned()), Some(mark));
                }
            }
        }
        for ((node, id), mark) in changes {
            let value = mark.and_then(|mark| serde_json::to_string(&mark).ok());
            self.set_attribute(node, &format!("{MARK_PREFIX}{id}"), value, out);
        }
    }

    /// Shows the marked resources in the role that they had before their stop or demotion. A
    /// coordinator does not fence for a ticket, and so sees the real state.
    pub(super) fn keep_ticket_fencings(&self, section: &mut Arc<Element>) {
        if self.duty() != Duty::Dc || self.ticket_marks().next().is_none() {
            return;
        }
        let resources = self.fenced_for_tickets();
        for (node, id, value) in self.ticket_marks() {
            let Some(mark) = self.current_mark(value, resources.get(base_id(id))) else {
                continue;
            };
            let last = history(section, node, id).and_then(|all| newest(all, |_| true));
            let is_released =
                last.is_some_and(|one| matches!(one.get("operation"), Some("stop" | "demote")));
            // An active resource on a node that has been fenced would cause a second fencing.
            let is_unfenced =
                self.nodes.view().members.contains_key(&node) && !self.facts().is_empty(node);
            if is_released && is_unfenced {
                show_success(Arc::make_mut(section), node, id, &mark.action, &self.identity.uuid);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use model::operation::UNPLANNED_TRANSITION_KEY;
    use model::{BootId, Operation};

    use super::*;
    use crate::core::attributes::Changed;
    use crate::core::interface::Event;
    use crate::core::testing::{
        CONFIG, World, cluster_event, fence_requests, graph, operation, planned, with_nodes,
    };

    /// Returns a cluster in which `web` runs on ser2 without its ticket, and the executor's stop.
    fn without_ticket() -> (World, Operation) {
        let mut world = World::formed();
        let device = "<primitive id='device' class='stonith' type='fence_x'/></resources>";
        let needs = "<constraints><rsc_ticket id='k' rsc='web' ticket='T' loss-policy='fence'/>\
                     </constraints>";
        let text = with_nodes(CONFIG).replace("\"false\"", "\"true\"");
        let text = text.replace("</resources>", device).replace("<constraints/>", needs);
        world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
        world.advance(10);
        replan(&mut world, &operation(1, "start", 2, 0, &[]));
        let start = world.one();
        world.ends(&start, 0);
        world.advance(10);
        let transition_key = UNPLANNED_TRANSITION_KEY.to_owned();
        (world, Operation { action: "stop".into(), transition_key, ..start })
    }

    fn replan(world: &mut World, synapses: &str) {
        world.graphs.push_back(graph(synapses));
        world.handle(Event::Replan { reason: "test".into() });
        world.advance(10);
    }

    fn is_fencing_due(world: &World) -> bool {
        planned(world).contains(&"fence ser2".to_owned())
    }

    #[test]
    fn the_executors_stop_neither_cancels_nor_repeats_a_fencing_but_a_new_grant_cancels_it() {
        let (mut world, stop) = without_ticket();
        let fencing = cluster_event(1, "stonith", 2);
        replan(&mut world, &fencing);
        assert!(is_fencing_due(&world));
        world.ends(&stop, 0);
        for _ in 0..2 {
            replan(&mut world, &fencing);
            assert!(is_fencing_due(&world));
        }
        assert_eq!(fence_requests(&world), [BootId(2)]);
        let granted = cib::parse("<tickets><ticket_state id='T' granted='true'/></tickets>");
        world.handle(Event::Tickets(Some(Arc::new(granted.unwrap()))));
        world.advance(10);
        assert!(!is_fencing_due(&world));
        assert!(planned(&world).iter().any(|one| one.starts_with("start web")));
        assert_eq!(world.controller.ticket_marks().count(), 0);
    }

    /// Returns the controller of another node, which has the attributes that `former` has set.
    fn successor(former: &World) -> World {
        let mut world = World::new();
        let config = former.controller.config.document().unwrap();
        world.handle(Event::Config(Arc::new(Element::clone(config))));
        world.set_view(&[1, 2, 3], true);
        world.records.clone_from(&former.records);
        world.handle(Event::NodeRecords(former.records.clone()));
        for effect in &former.effects {
            if let Effect::SetAttribute(one) = effect {
                let (node, name, value) = (one.node, one.name.clone(), one.value.clone());
                world.handle(Event::Attribute(Changed { node, set: None, name, value }));
            }
        }
        world
    }

    fn fences_as_dc(world: &mut World, term: u64) -> bool {
        world.graphs.extend([(); 3].map(|()| graph(&cluster_event(1, "stonith", 2))));
        world.lead(term);
        world.advance(10);
        is_fencing_due(world)
    }

    #[test]
    fn the_next_dc_fences_although_the_resource_has_stopped() {
        let (mut former, stop) = without_ticket();
        replan(&mut former, &cluster_event(1, "stonith", 2));
        let mut world = successor(&former);
        let stopped = world.record_of(&stop, 0);
        world.histories.insert(NodeId(2), vec![stopped]);
        assert!(fences_as_dc(&mut world, 2));
    }

    fn revoked(last_granted: u32) -> Event {
        let state = format!("<ticket_state id='T' granted='false' last-granted='{last_granted}'/>");
        Event::Tickets(Some(Arc::new(cib::parse(&format!("<tickets>{state}</tickets>")).unwrap())))
    }

    #[test]
    fn a_mark_does_not_apply_to_the_loss_of_a_later_grant() {
        for (last_granted, is_same_loss) in [(7, true), (9, false)] {
            let (mut former, stop) = without_ticket();
            former.handle(revoked(7));
            replan(&mut former, &cluster_event(1, "stonith", 2));
            let mut world = successor(&former);
            assert_eq!(world.controller.ticket_marks().count(), 1);
            world.handle(revoked(last_granted));
            let stopped = world.record_of(&stop, 0);
            world.histories.insert(NodeId(2), vec![stopped]);
            assert_eq!(fences_as_dc(&mut world, 2), is_same_loss, "{last_granted}");
            assert_eq!(world.controller.ticket_marks().count(), usize::from(is_same_loss));
        }
    }

    /// The ticket has no state at either loss, so the two grants look the same.
    #[test]
    fn a_mark_causes_no_fencing_after_a_dc_that_has_not_renewed_it() {
        for (previous, is_due) in [(1, true), (2, false)] {
            let (mut former, stop) = without_ticket();
            replan(&mut former, &cluster_event(1, "stonith", 2));
            let mut world = successor(&former);
            let stopped = world.record_of(&stop, 0);
            world.histories.insert(NodeId(2), vec![stopped]);
            let (generation, previous, term) = (Generation(1), Term(previous), Term(4));
            world.handle(Event::VacantTerms { generation, previous, term });
            assert_eq!(fences_as_dc(&mut world, 4), is_due, "{previous:?}");
            assert_eq!(world.controller.ticket_marks().count(), usize::from(is_due));
        }
    }

    #[test]
    fn each_dc_renews_a_mark_for_the_next_one() {
        let (mut former, stop) = without_ticket();
        replan(&mut former, &cluster_event(1, "stonith", 2));
        for term in [2, 3] {
            let mut world = successor(&former);
            let stopped = world.record_of(&stop, 0);
            world.histories.insert(NodeId(2), vec![stopped]);
            assert!(fences_as_dc(&mut world, term), "{term}");
            former = world;
        }
    }

    #[test]
    fn a_coordinator_leaves_the_fencing_to_the_next_dc() {
        let (mut world, stop) = without_ticket();
        replan(&mut world, &cluster_event(1, "stonith", 2));
        let stopped = world.record_of(&stop, 0);
        world.histories.insert(NodeId(2), vec![stopped]);
        let (duty, generation, term) = (Duty::Coordinator, Generation(1), Term(1));
        world.handle(Event::TakeOver { duty, generation, term });
        world.advance(10);
        assert_eq!(world.controller.ticket_marks().count(), 1);
        assert!(fences_as_dc(&mut world, 2));
    }

    #[test]
    fn a_promoted_instance_is_marked_with_its_role() {
        for (operation, rc, expected) in [
            ("promote", 0, AgentAction::Promote),
            ("monitor", 8, AgentAction::Promote),
            ("demote", 0, AgentAction::Start),
        ] {
            let history = format!(
                "<lrm_resource id='db'><lrm_rsc_op id='db_last_0' operation='{operation}' \
                 call-id='1' rc-code='{rc}' op-status='0' interval='0'/></lrm_resource>"
            );
            assert_eq!(activation(&cib::parse(&history).unwrap()), expected, "{operation}");
        }
    }

    #[test]
    fn a_stop_before_any_plan_with_a_fencing_causes_none() {
        let (mut world, stop) = without_ticket();
        world.ends(&stop, 0);
        world.advance(10);
        assert!(!is_fencing_due(&world));
    }
}

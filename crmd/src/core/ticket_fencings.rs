//! Keeps a fencing for `loss-policy=fence` due while the executor stops the resource by itself.
//!
//! The scheduler fences a node only while the resource is active there. The executor's stop would
//! therefore cancel a slow or failing fencing. So the scheduler does not see that stop as long as
//! each plan fences the node. A stop that precedes the first such plan causes no fencing.

use std::sync::Arc;

use cib::Element;
use model::NodeId;
use model::operation::UNPLANNED_TRANSITION_KEY;

use super::controller::Controller;
use super::graph::{ActionKind, GraphAction, TransitionGraph};
use super::in_flight::executing_node;
use super::journal::base_id;
use super::scheduler_input::{history, history_mut, newest, shows_activity};
use super::status::is_state_of;

/// Returns the `<lrm_resources>` element of a node in the scheduler's input.
fn histories(input: &Element, node: NodeId) -> Option<&Element> {
    let id = node.to_string();
    let state = input.child("status")?.children().find(|state| is_state_of(state, &id))?;
    state.at(&["lrm", "lrm_resources"])
}

impl Controller {
    /// Records the active resources without their ticket on the nodes that a plan fences.
    pub(super) fn note_ticket_fencings(&mut self, input: &Element, graph: &TransitionGraph) {
        let is_real = |one: &&GraphAction| one.kind == ActionKind::Cluster && one.is_fencing();
        let mut holders = Vec::new();
        for node in graph.actions.values().filter(is_real).filter_map(executing_node) {
            let resources = self.fenced_for_tickets();
            let all = histories(input, node).into_iter().flat_map(Element::children);
            let own = all.filter(|one| one.id().is_some_and(|id| resources.contains(base_id(id))));
            holders.extend(own.filter(|one| shows_activity(one)).map(|one| (node, one.clone())));
        }
        self.tickets.note_fencings(holders);
    }

    /// Shows these resources as they were before their executors stopped or demoted them.
    pub(super) fn keep_ticket_fencings(&self, section: &mut Arc<Element>) {
        let holders = self.tickets.fenced_holders();
        if holders.is_empty() {
            return;
        }
        let resources = self.fenced_for_tickets();
        for (node, before) in holders {
            let id = before.id().unwrap_or_default();
            let last = history(section, *node, id).and_then(|all| newest(all, |_| true));
            let is_unplanned =
                last.is_some_and(|one| one.get("transition-key") == Some(UNPLANNED_TRANSITION_KEY));
            // An active resource on a node that has been fenced would cause a second fencing.
            let is_unfenced = self.nodes.view().members.contains_key(node) && !self.is_empty(*node);
            if is_unplanned
                && is_unfenced
                && resources.contains(base_id(id))
                && let Some(shown) = history_mut(Arc::make_mut(section), *node, id)
            {
                shown.clone_from(before);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, Operation};

    use super::*;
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
    }

    #[test]
    fn a_stop_before_any_plan_with_a_fencing_causes_none() {
        let (mut world, stop) = without_ticket();
        world.ends(&stop, 0);
        world.advance(10);
        assert!(!is_fencing_due(&world));
    }
}

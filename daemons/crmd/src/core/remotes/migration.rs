//! Keeps a guest node connected and accounted for while its resource migrates live.

use cib::Element;
use model::AgentAction;

use super::facts::Facts;
use crate::core::graph::{ActionId, ActionKind, TransitionGraph};
use crate::core::in_flight::{OperationKey, executing_node};
use crate::core::task::Task;

const CONNECTION_MIGRATES: &str = "remote-allow-migrate";

impl Facts<'_> {
    /// Lets the connection to a guest migrate if its resource does, unless the user has decided that.
    ///
    /// Otherwise the scheduler stops the connection first. Each further plan would find resources in
    /// a guest without a connection, and would restart the guest.
    pub(in crate::core) fn let_connections_migrate(&self, document: &mut Element) {
        if self.config.options().remotes.values().all(Option::is_none) {
            return;
        }
        let Some(resources) = document.at_mut(&["configuration", "resources"]) else { return };
        let migrates = |one: &Element| meta(one, "allow-migrate").is_some_and(model::is_true);
        let groups = resources.children_named("group");
        let members =
            groups.flat_map(|group| group.children().map(move |one| (one, migrates(group))));
        let guests = resources.children().map(|one| (one, false)).chain(members);
        let guests = guests.filter(|(one, inherits)| {
            meta(one, "remote-node").is_some()
                && meta(one, CONNECTION_MIGRATES).is_none()
                && meta(one, "allow-migrate").map_or(*inherits, model::is_true)
        });
        for id in guests.filter_map(|(one, _)| one.id().map(str::to_owned)).collect::<Vec<_>>() {
            let own = format!("{id}-implied-{CONNECTION_MIGRATES}");
            let pair = Element::new("nvpair").with("id", format!("{own}-pair"));
            let mut set = Element::new("meta_attributes").with("id", own);
            set.push(pair.with("name", CONNECTION_MIGRATES).with("value", "true"));
            if let Some(primitive) = resources.find_id_mut(&id) {
                primitive.push(set);
            }
        }
    }

    /// Makes the end of a guest wait for all stops of its resource.
    ///
    /// The scheduler orders it after only one. If the source of a migration is fenced, the guest may
    /// still run on the target.
    pub(in crate::core) fn order_guest_ends(&self, graph: &mut TransitionGraph) {
        if self.remotes.is_empty() {
            return;
        }
        let TransitionGraph { actions, synapses, .. } = graph;
        let ended_guest = |id: &ActionId| {
            let action = actions.get(id)?;
            let is_end = action.kind == ActionKind::Pseudo && action.task == Task::Fence;
            let node = executing_node(action).filter(|_| is_end)?;
            self.remotes.get(node)?.container()
        };
        for synapse in synapses {
            let Some(container) = synapse.actions.iter().find_map(ended_guest) else { continue };
            for action in actions.values() {
                let stops = OperationKey::of_action(action)
                    .is_some_and(|key| key.is(&AgentAction::Stop) && key.resource == *container);
                if stops && !synapse.inputs.contains(&action.id) {
                    synapse.inputs.push(action.id);
                }
            }
        }
    }
}

/// Returns the last value of a resource's own meta attribute.
fn meta<'a>(resource: &'a Element, name: &str) -> Option<&'a str> {
    let pairs = resource.children_named("meta_attributes").flat_map(Element::children);
    pairs.filter(|pair| pair.get("name") == Some(name)).last()?.get("value")
}

//! Places resources without a remote node whose connection takes long.
//!
//! The scheduler expects each start of a connection to succeed, so a resource that it places on the
//! node waits for that start. After a few seconds, an empty node gets no resource. A node that may run
//! resources is *reserved* for those and their relatives, so that they stay there if it connects.

use std::collections::BTreeSet;

use model::NodeId;

use crate::core::controller::Controller;
use crate::core::interface::{Effect, Now};
use crate::core::state::Urgency;
use crate::core::status::{RemoteMark, StatusChange};

impl Controller {
    /// Plans without a remote node once its connection has been starting for too long.
    pub(super) fn time_connecting(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let Some(remote) = self.remotes.get(node) else { return };
        let is_absent =
            remote.container().is_none() && !self.nodes.view().members.contains_key(&node);
        let is_empty = self.is_empty(node);
        let is_reserved = self.reservation(node).is_some();
        let is_awaited = is_absent
            && match is_empty {
                true => !self.is_set_aside(node) && self.is_moving(remote),
                false => !is_reserved && self.wanted_reservation(node).is_some(),
            };
        let is_slow = self.remotes.time_connecting(node, now.monotonic, is_awaited);
        if is_slow && is_empty {
            self.emit(StatusChange::Remote { node, mark: RemoteMark::Slow }, out);
        } else if is_slow || is_reserved {
            self.update_reservation(node, out);
        }
        if is_slow {
            self.want_plan(now, Urgency::Now, format!("{} does not connect", self.name(node)));
        }
    }

    fn reservation(&self, node: NodeId) -> Option<BTreeSet<&str>> {
        self.section.state_of(node).and_then(pengine::reserved_for)
    }

    /// Returns the resources that could be active on a missing node. Returns `None` if any could, and
    /// for a node that is not missing.
    fn wanted_reservation(&self, node: NodeId) -> Option<BTreeSet<&str>> {
        let remote = self.remotes.get(node).filter(|_| self.is_missing(node))?;
        let mut resources = self.possible_resources(node, remote)?;
        // The status section keeps no empty value.
        resources.insert(remote.name().as_str());
        Some(resources)
    }

    /// Corrects the reservation of a node. It is only in the status section, so it ends with this DC.
    fn update_reservation(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        let wanted = self.wanted_reservation(node);
        if wanted != self.reservation(node) {
            let name = pengine::RESERVED_FOR_ATTRIBUTE.to_owned();
            let value = wanted.map(|ids| Vec::from_iter(ids).join(" "));
            self.emit(StatusChange::Attribute { node, set: None, name, value }, out);
        }
    }
}

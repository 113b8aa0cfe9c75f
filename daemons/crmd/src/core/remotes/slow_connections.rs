//! Places resources without a remote node whose connection takes long.
//!
//! The scheduler expects each start of a connection to succeed, so a resource that it places on the
//! node waits for that start. After a few seconds, an empty node gets no resource. A node that may run
//! resources is *reserved* for those and their relatives, so that they stay there if it connects.

use std::collections::BTreeSet;

use model::NodeId;
use model::journal::Reason;

use super::facts::Facts;
use super::interface::Request;
use super::state::Remotes;
use crate::core::cluster::Cluster;
use crate::core::interface::Now;
use crate::core::state::Urgency;
use crate::core::status::{RemoteMark, StatusChange};

impl Remotes {
    /// Plans without a remote node once its connection has been starting for too long.
    pub(super) fn follow_connecting(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        out: &mut Vec<Request>,
    ) {
        let Some(remote) = self.get(node) else { return };
        let facts = Facts::new(cluster, self);
        let is_absent =
            remote.container().is_none() && !cluster.nodes.view().members.contains_key(&node);
        let is_empty = facts.is_empty(node);
        let is_reserved = facts.reservation(node).is_some();
        let is_awaited = is_absent
            && match is_empty {
                true => !facts.is_set_aside(node) && facts.is_moving(remote),
                false => !is_reserved && facts.wanted_reservation(node).is_some(),
            };
        let is_slow = self.time_connecting(node, now.monotonic, is_awaited);
        let facts = Facts::new(cluster, self);
        if is_slow && is_empty {
            out.push(Request::Status(StatusChange::Remote { node, mark: RemoteMark::Slow }));
        } else if is_slow || is_reserved {
            facts.update_reservation(node, out);
        }
        if is_slow {
            out.push(Request::Plan(Urgency::Now, Reason::SlowToConnect(facts.name(node))));
        }
    }
}

impl Facts<'_> {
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
    fn update_reservation(&self, node: NodeId, out: &mut Vec<Request>) {
        let wanted = self.wanted_reservation(node);
        if wanted != self.reservation(node) {
            let name = pengine::RESERVED_FOR_ATTRIBUTE.to_owned();
            let value = wanted.map(|ids| Vec::from_iter(ids).join(" "));
            out.push(Request::Status(StatusChange::Attribute { node, set: None, name, value }));
        }
    }
}

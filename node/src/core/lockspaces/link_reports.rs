//! The reports from which a node learns that its heartbeats arrive on the kernels' link.
//!
//! A node observes only the direction towards itself. So each node with several links shares which
//! boots it hears, and at which of their addresses it does not. A report covers all members of the
//! cluster, because any of them may ask to join a lockspace.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use dlm::core::table::{Action, Request, Table};
use model::{BootId, NodeId};
use serde::{Deserialize, Serialize};

use super::interface::{Effect, Facts};
use crate::core::host_facts::Links;

/// The private node attribute that holds a [`LinkReport`] as JSON. It is absent with one link, and
/// in older versions.
const ATTRIBUTE: &str = "#dlm-heard";

/// The other members whose heartbeats arrive at one node.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LinkReport(Vec<HeardNode>);

#[derive(Debug, Serialize, Deserialize)]
struct HeardNode {
    node: NodeId,
    boot: BootId,
    /// The node's addresses on the links where its heartbeats do not arrive.
    down: BTreeSet<IpAddr>,
}

impl LinkReport {
    /// Shares this node's report with the other members.
    pub(super) fn share(facts: &Facts<'_>, links: &Links, out: &mut Vec<Effect>) {
        let others = facts.view.members.values().filter(|one| one.id != facts.settings.me);
        let heard = others.filter(|one| links.hears(one.id)).map(|one| HeardNode {
            node: one.id,
            boot: one.boot,
            down: links.down_addresses(one.id).collect(),
        });
        let report = links.is_redundant().then(|| Self(heard.collect()));
        let value = report.and_then(|report| serde_json::to_string(&report).ok());
        out.push(Effect::Share { name: ATTRIBUTE, value });
    }

    /// Returns the report that `node` has shared.
    pub(super) fn of(facts: &Facts<'_>, node: NodeId) -> Option<Self> {
        serde_json::from_str(facts.attributes.get(node, ATTRIBUTE)?).ok()
    }

    /// Returns the addresses at which a boot is not heard, or `None` if it is not heard at all.
    pub(super) fn down_addresses(&self, sender: (NodeId, BootId)) -> Option<&BTreeSet<IpAddr>> {
        self.0.iter().find(|one| (one.node, one.boot) == sender).map(|one| &one.down)
    }

    fn hears(&self, sender: (NodeId, BootId), address: IpAddr) -> bool {
        self.down_addresses(sender).is_some_and(|down| !down.contains(&address))
    }
}

impl Facts<'_> {
    /// Returns `true` if `joiner` and each present member of `lockspace` report that they hear each
    /// other on the kernels' link. A node that shares no report is not waited for.
    pub(super) fn is_link_confirmed(
        &self,
        table: &Table,
        lockspace: &str,
        joiner: (NodeId, BootId),
        address: IpAddr,
    ) -> bool {
        let Some(lockspace) = table.lockspaces().get(lockspace) else { return true };
        let of_joiner = LinkReport::of(self, joiner.0);
        table.hosts().iter().all(|(node, host)| {
            let is_peer = *node != joiner.0
                && lockspace.members.contains_key(node)
                && self.view.has_boot(*node, host.boot);
            let Some(of_member) = LinkReport::of(self, *node).filter(|_| is_peer) else {
                return true;
            };
            of_member.hears(joiner, address)
                && of_joiner.as_ref().is_none_or(|one| one.hears((*node, host.boot), host.address))
        })
    }

    /// Returns `true` if the DC must ignore a request, which `dlm_controld` then repeats.
    ///
    /// The sender may not have had all members or their reports yet. It refuses the join itself once
    /// it has them. A sender without a report would never do so, and is not held back.
    pub(super) fn must_defer_join(&self, from: (NodeId, BootId), request: &Request) -> bool {
        let Action::Join { address } = request.action else { return false };
        if LinkReport::of(self, from.0).is_none() {
            return false;
        }
        let mut table = Arc::clone(self.store.lockspaces());
        for entry in self.requests.lockspace_entries() {
            Arc::make_mut(&mut table).apply(entry);
        }
        !self.is_link_confirmed(&table, &request.lockspace, from, address)
    }
}

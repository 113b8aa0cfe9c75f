//! The reports from which a node learns that its heartbeats arrive on the kernels' link.
//!
//! A node observes only the direction towards itself. So each node with several links shares which
//! boots it hears, and whether it does so on the first link. A report covers all members of the
//! cluster, because any of them may ask to join a lockspace.

use std::sync::Arc;

use model::lockspace::{Action, Request, Table};
use model::{BootId, Incarnation, NodeId};
use serde::{Deserialize, Serialize};

use super::interface::{Effect, Facts};
use crate::core::host_facts::Links;

/// The private node attribute that holds a [`LinkReport`] as JSON. It is absent with one link, and
/// in older versions.
const ATTRIBUTE: &str = "#dlm-heard";

/// The other members whose heartbeats arrive at one node.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LinkReport {
    /// The run of the daemon that wrote the report. Attributes outlive it, and an older version
    /// that replaces it would never update them.
    author: Incarnation,
    heard: Vec<HeardNode>,
}

#[derive(Debug, Serialize, Deserialize)]
struct HeardNode {
    node: NodeId,
    boot: BootId,
    /// `true` if its heartbeats arrive on the first link, which the kernels use.
    on_first_link: bool,
}

impl LinkReport {
    /// Shares this node's report with the other members.
    pub(super) fn share(facts: &Facts<'_>, links: &Links, out: &mut Vec<Effect>) {
        let others = facts.view.members.values().filter(|one| one.id != facts.settings.me);
        let heard = others.filter(|one| links.hears(one.id)).map(|one| HeardNode {
            node: one.id,
            boot: one.boot,
            on_first_link: !links.is_first_link_down(one.id),
        });
        let author = facts.settings.incarnation;
        let report = links.is_redundant().then(|| Self { author, heard: heard.collect() });
        let value = report.and_then(|report| serde_json::to_string(&report).ok());
        out.push(Effect::Share { name: ATTRIBUTE, value });
    }

    /// Returns the report that the running daemon of the member `node` has shared.
    pub(super) fn of(facts: &Facts<'_>, node: NodeId) -> Option<Self> {
        let report: Self = serde_json::from_str(facts.attributes.get(node, ATTRIBUTE)?).ok()?;
        (facts.view.members.get(&node)?.incarnation == report.author).then_some(report)
    }

    /// Returns `true` if a boot is heard, but not on the first link.
    pub(super) fn misses(&self, sender: (NodeId, BootId)) -> bool {
        self.entry(sender).is_some_and(|one| !one.on_first_link)
    }

    /// Returns `true` if a boot is heard on the first link.
    fn hears(&self, sender: (NodeId, BootId)) -> bool {
        self.entry(sender).is_some_and(|one| one.on_first_link)
    }

    fn entry(&self, sender: (NodeId, BootId)) -> Option<&HeardNode> {
        self.heard.iter().find(|one| (one.node, one.boot) == sender)
    }
}

impl Facts<'_> {
    /// Returns the number of members, with or without a lockspace, whose first link to `node` is
    /// down in either direction.
    pub(super) fn count_failed_links(&self, node: NodeId) -> usize {
        let members = &self.view.members;
        let Some(boot) = members.get(&node).map(|one| one.boot) else { return 0 };
        let own = LinkReport::of(self, node);
        let failed = members.values().filter(|other| {
            own.as_ref().is_some_and(|report| report.misses((other.id, other.boot)))
                || LinkReport::of(self, other.id).is_some_and(|report| report.misses((node, boot)))
        });
        failed.count()
    }

    /// Returns `true` if `joiner` and each present member of `lockspace` report that they hear each
    /// other on the kernels' link. A node that shares no report is not waited for.
    pub(super) fn is_link_confirmed(
        &self,
        table: &Table,
        lockspace: &str,
        joiner: (NodeId, BootId),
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
            of_member.hears(joiner)
                && of_joiner.as_ref().is_none_or(|one| one.hears((*node, host.boot)))
        })
    }

    /// Returns `true` if the DC must ignore a request, which `dlm_controld` then repeats.
    ///
    /// The sender may not have had all members or their reports yet. It refuses the join itself once
    /// it has them. A sender without a report would never do so, and is not held back.
    pub(super) fn must_defer_join(&self, from: (NodeId, BootId), request: &Request) -> bool {
        if !matches!(request.action, Action::Join { .. }) || LinkReport::of(self, from.0).is_none()
        {
            return false;
        }
        let mut table = Arc::clone(self.store.lockspaces());
        for entry in self.requests.lockspace_entries() {
            Arc::make_mut(&mut table).apply(entry);
        }
        !self.is_link_confirmed(&table, &request.lockspace, from)
    }
}

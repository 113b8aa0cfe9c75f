//! The connection to the local `dlm_controld`, and what others were last told about lockspaces.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use dlm::core::report::Report;
use model::lockspace::Table;
use model::{BootId, Monotonic, NodeId, View};

/// The interval at which the DC repeats an expulsion that the log has rejected.
const EXPULSION_RETRY_MS: u64 = 100;

#[derive(Debug)]
struct Connection {
    address: IpAddr,
    report: Report,
    /// The table and the view that `dlm_controld` knows.
    published: Option<(Arc<Table>, View)>,
}

/// The node daemon's state about lockspaces, apart from the log.
#[derive(Debug, Default)]
pub(super) struct DlmClient {
    connection: Option<Connection>,
    /// `true` if the last report of any connection had a lockspace.
    has_reported_lockspace: bool,
    /// The withdrawn file systems in the last report of any connection.
    withdrawn: BTreeSet<String>,
    /// The withdrawn file systems that are not in the journal yet.
    new_withdrawals: BTreeSet<String>,
    /// The lock holders that the controller knows.
    holders: BTreeSet<NodeId>,
    /// The last expulsion of each node that this node has proposed.
    expulsions: BTreeMap<NodeId, (BootId, Monotonic)>,
}

impl DlmClient {
    pub(super) fn connect(&mut self, address: IpAddr) {
        self.connection = Some(Connection { address, report: Report::default(), published: None });
    }

    pub(super) fn disconnect(&mut self) {
        self.connection = None;
    }

    /// Returns this node's address for the kernel, or `None` without a connection.
    pub(super) fn address(&self) -> Option<IpAddr> {
        self.connection.as_ref().map(|connection| connection.address)
    }

    pub(super) fn report(&self) -> Option<&Report> {
        self.connection.as_ref().map(|connection| &connection.report)
    }

    /// Returns `true` if the kernel had or was joining a lockspace at the last report, even if
    /// `dlm_controld` has ended since.
    pub(super) fn has_reported_lockspace(&self) -> bool {
        self.has_reported_lockspace
    }

    pub(super) fn set_report(&mut self, report: Report) {
        self.has_reported_lockspace = !report.lockspaces.is_empty();
        self.new_withdrawals.extend(report.withdrawn.difference(&self.withdrawn).cloned());
        self.withdrawn.clone_from(&report.withdrawn);
        if let Some(connection) = &mut self.connection {
            connection.report = report;
        }
    }

    /// Returns the file systems that have withdrawn since the last call.
    pub(super) fn take_new_withdrawals(&mut self) -> Vec<String> {
        std::mem::take(&mut self.new_withdrawals).into_iter().collect()
    }

    /// Records the state that is sent to `dlm_controld`. Returns `false` if it already has it.
    pub(super) fn note_published(&mut self, table: &Arc<Table>, view: &View) -> bool {
        let Some(Connection { published, .. }) = &mut self.connection else { return false };
        let is_known =
            published.as_ref().is_some_and(|(old, seen)| Arc::ptr_eq(old, table) && seen == view);
        if !is_known {
            *published = Some((Arc::clone(table), view.clone()));
        }
        !is_known
    }

    /// Records the lock holders, and returns them if they have changed.
    pub(super) fn note_holders(&mut self, nodes: BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
        (nodes != self.holders).then(|| {
            self.holders.clone_from(&nodes);
            nodes
        })
    }

    /// Records an attempt to expel a boot. Returns `false` if the last one is too recent.
    pub(super) fn may_propose_expulsion(
        &mut self,
        now: Monotonic,
        node: NodeId,
        boot: BootId,
    ) -> bool {
        let is_recent =
            |(last, at): &(BootId, Monotonic)| *last == boot && now.since(*at) < EXPULSION_RETRY_MS;
        let may_propose = !self.expulsions.get(&node).is_some_and(is_recent);
        if may_propose {
            self.expulsions.insert(node, (boot, now));
        }
        may_propose
    }
}

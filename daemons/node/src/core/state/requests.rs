//! Tracks this node's pending requests to the replicated log.

use std::collections::BTreeMap;

use membership::raft::RequestId;
use model::{Incarnation, NodeId};

use crate::core::message::{Caller, Outcome, Requester, ToolId};

/// The purpose of a pending request to the replicated log.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::core) enum Pending {
    /// A configuration change, identified by `digest`. Once it is committed, `requester` gets its
    /// response. So do the requests in `also`, which change nothing themselves but depend on this
    /// change.
    Change {
        requester: Requester,
        outcome: Outcome,
        also: Vec<(Requester, Outcome)>,
        digest: String,
    },
    /// A log entry that records whether a node may run resources.
    Record { node: NodeId, doubted: bool },
    /// The end of a ticket's grant, for which no tool waits.
    TicketUpkeep,
    /// A higher feature level.
    FeatureLevel,
    /// A change of the members of a lockspace.
    Lockspace(model::lockspace::Entry),
    /// A request about a drill or a rolling restart.
    Procedure(Requester),
    /// A node's graceful departure.
    Leave(NodeId, Option<Incarnation>),
    /// A leadership transfer before this node leaves.
    HandOver,
    /// A leadership transfer from an arbitrator to an ordinary node.
    Succession,
    /// An automatic attempt by the survivor of a two-node cluster to continue alone.
    GoAlone,
    /// An operator's request that this node continue without the missing nodes.
    OperatorContinue(ContinueRequest),
}

/// An operator's request to continue without the missing nodes.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::core) struct ContinueRequest {
    pub(in crate::core) tool: ToolId,
    /// The user and the tool, for the fencing history.
    pub(in crate::core) caller: Caller,
    /// The nodes that are powered off, as confirmed by the operator.
    pub(in crate::core) lost: Vec<NodeId>,
    /// The expected votes from then on, if they change.
    pub(in crate::core) votes: Option<u32>,
}

/// The pending requests to the replicated log.
#[derive(Debug, Default)]
pub(in crate::core) struct LogRequests {
    open: BTreeMap<RequestId, Pending>,
    last: u64,
}

impl LogRequests {
    /// Registers a request and returns its ID.
    pub(in crate::core) fn open(&mut self, pending: Pending) -> RequestId {
        self.last += 1;
        let id = RequestId(self.last);
        self.open.insert(id, pending);
        id
    }

    /// Removes a finished request.
    pub(in crate::core) fn take(&mut self, id: RequestId) -> Option<Pending> {
        self.open.remove(&id)
    }

    pub(in crate::core) fn ids(&self) -> Vec<RequestId> {
        self.open.keys().copied().collect()
    }

    /// Returns the list of extra responses to send when the latest pending change is committed.
    pub(in crate::core) fn waiting_for_last_change(
        &mut self,
    ) -> Option<&mut Vec<(Requester, Outcome)>> {
        self.open.values_mut().rev().find_map(|pending| match pending {
            Pending::Change { also, .. } => Some(also),
            Pending::Record { .. }
            | Pending::Procedure(_)
            | Pending::TicketUpkeep
            | Pending::FeatureLevel
            | Pending::Lockspace(_)
            | Pending::Leave(..)
            | Pending::HandOver
            | Pending::Succession
            | Pending::GoAlone
            | Pending::OperatorContinue(_) => None,
        })
    }

    /// Returns `true` if `requester` is waiting for a pending change.
    pub(in crate::core) fn is_awaited_by(&self, requester: &Requester) -> bool {
        self.open.values().any(|pending| match pending {
            Pending::Change { requester: first, also, .. } => {
                first == requester || also.iter().any(|(other, _)| other == requester)
            }
            Pending::Procedure(own) => own == requester,
            Pending::Record { .. }
            | Pending::TicketUpkeep
            | Pending::FeatureLevel
            | Pending::Lockspace(_)
            | Pending::Leave(..)
            | Pending::HandOver
            | Pending::Succession
            | Pending::GoAlone
            | Pending::OperatorContinue(_) => false,
        })
    }

    /// Returns the proposed changes of lockspaces, oldest first.
    pub(in crate::core) fn lockspace_entries(
        &self,
    ) -> impl Iterator<Item = &model::lockspace::Entry> {
        self.open.values().filter_map(|pending| {
            let Pending::Lockspace(entry) = pending else { return None };
            Some(entry)
        })
    }

    /// Returns the `doubted` flag of the last record of `node` that is not committed yet.
    pub(in crate::core) fn proposed_doubt(&self, node: NodeId) -> Option<bool> {
        self.open.values().rev().find_map(|pending| {
            let Pending::Record { node: theirs, doubted } = pending else { return None };
            (*theirs == node).then_some(*doubted)
        })
    }
}

//! The events that the remote nodes' state machine takes, and its requests to the controller.

use std::collections::BTreeSet;

use model::journal::{JournalEvent, Reason};
use model::{Member, NodeId, NodeName, OpRecord, OperationName, ResourceId, View};

use crate::core::entry::NodeRecord;
use crate::core::graph::GraphAction;
use crate::core::state::Urgency;
use crate::core::status::StatusChange;

/// An input of the state machine.
#[derive(Debug)]
pub(in crate::core) enum Event<'a> {
    /// The cluster has a new view of its members.
    NewMembers,
    /// The configuration, the records, the connections or the fencings have changed.
    Changed,
    /// The node that decides has handled an event. The state of each remote node is checked.
    Watch,
    /// The status section may lack states of remote nodes, or have those of deleted ones.
    ShowStates,
    /// The histories may differ from the lists of resources in the log.
    UpdateInventories,
    /// The members have visited a remote node.
    Surveyed(Survey),
    /// Messages to or from this member may have been lost.
    RouterReconnected(NodeId),
    /// A remote node has left the view, but has not rebooted.
    Disconnected(&'a Member),
    /// A resource is about to start, which may contain a guest.
    Starting(&'a ResourceId),
    /// A plan has reached a pseudo-action.
    PseudoAction(&'a GraphAction),
    /// A node that may host guests was switched off. Its history is not erased yet.
    HostFenced(NodeId),
    /// A remote node is confirmed off.
    Off(NodeId),
    /// The state machine has asked for this step.
    Step(Step),
}

/// The result of the members' visits to a remote node.
#[derive(Debug)]
pub(in crate::core) struct Survey {
    pub(in crate::core) node: NodeId,
    pub(in crate::core) reached: BTreeSet<NodeId>,
    pub(in crate::core) missed: BTreeSet<NodeId>,
}

/// A part of an event's handling that must see the results of earlier requests.
#[derive(Debug)]
pub(in crate::core) enum Step {
    /// Begins the checks of each listed node.
    CheckAll,
    Check(NodeId, Check),
    /// Records the departure of a node that has left the view, if it is orderly or the node is lost.
    JournalDeparture {
        node: NodeId,
        orderly: bool,
        reason: Option<String>,
    },
    ReplaceRouter {
        node: NodeId,
        router: NodeId,
    },
    EndGuest {
        node: NodeId,
        proof: String,
    },
    DismissIfDisarmed(NodeId),
    EndUnreached {
        node: NodeId,
        member: NodeId,
    },
    JudgeSurvey(Survey),
}

/// One of the checks of a remote node that follow [`Event::Watch`].
#[derive(Clone, Copy, Debug)]
pub(in crate::core) enum Check {
    Search,
    /// Chooses between the checks of a responsive node and those of an absent one.
    Presence,
    Return,
    Closing,
    AbandonedMove,
    FormerRouters,
    Watchdog,
    Shutdown,
    MovedOver,
    FailedLink,
    RemovedGuest,
    ConnectingRouter,
    Absence {
        is_missing: bool,
    },
    SlowConnection,
    Marks,
}

/// A change that the controller must make. It carries out the requests at once, in their order.
#[allow(clippy::large_enum_variant, reason = "a list that is drained at once")]
#[derive(Debug)]
pub(in crate::core) enum Request {
    /// Replace the view of members and remote nodes.
    InstallView(View),
    /// Change the status section.
    Status(StatusChange),
    /// Give these nodes a state in the status section.
    AddStates(Vec<(NodeId, NodeName)>),
    /// Show a node as off, without history and attributes.
    MarkDown(NodeId),
    /// Set or delete a transient attribute.
    SetAttribute { node: NodeId, name: String, value: Option<String> },
    /// Delete all transient attributes of a node.
    ClearAttributes(NodeId),
    /// Propose a record to the replicated log.
    Propose(NodeRecord),
    /// Propose the current watchdog of an active node to the replicated log.
    RecordWatchdog(NodeId),
    /// Add an event to the history.
    Journal(JournalEvent),
    /// Make a new plan, for this reason.
    Plan(Urgency, Reason),
    /// Like [`Self::Plan`], but also discard the plan that is being computed.
    Replan(Urgency, Reason),
    /// Ask a node for its history again.
    Rejoin(NodeId),
    /// Forget a node's join and its operations.
    ForgetMember(NodeId),
    /// Begin a node's shutdown.
    LeaveAsked(NodeId),
    /// Cancel a node's shutdown.
    LeaveWithdrawn(NodeId),
    /// Tell a leaving node that it can go.
    MayLeave(NodeId),
    /// Tell a node to disarm its watchdog.
    Disarm(NodeId),
    /// Have all members visit a node.
    Survey(NodeId),
    /// Stop a connection without a plan.
    Stop { router: NodeId, connection: ResourceId },
    /// Record a failure of a connection.
    Failure { router: NodeId, record: OpRecord },
    /// Delete the last failure of a connection on a member.
    ForgetFailure { member: NodeId, connection: ResourceId },
    /// Delete the history of a connection on a member. If that is possible now, `replan` is the reason
    /// for a new plan.
    ForgetHistory { member: NodeId, connection: ResourceId, replan: Option<Reason> },
    /// Delete the fail count of one operation of a connection on a member.
    ClearCounts { member: NodeId, connection: ResourceId, operation: OperationName },
    /// Pass this event to the state machine.
    Continue(Event<'static>),
}

impl From<Step> for Request {
    fn from(step: Step) -> Self {
        Self::Continue(Event::Step(step))
    }
}

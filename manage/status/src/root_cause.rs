//! The root cause of a resource's state, as data.

use pengine::explain::Prerequisite;
use schemars::JsonSchema;
use serde::Serialize;

use crate::problem::Remedy;
use crate::tickets::TicketState;

/// The root cause of a resource's state, with its description and its remedies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub text: String,
    pub cause: RootCause,
    /// The stopped resources that this one needs, nearest first. `cause` applies to the last one.
    pub depends_on: Vec<String>,
    /// Alternative ways to change the state, the most likely one first.
    pub remedies: Vec<Remedy>,
}

/// The root cause of a resource's state. Programs branch on it, never on the text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum RootCause {
    /// The resource runs on its best node, and no location constraint favours that node.
    InPlace,
    /// Location constraints decide the resource's node, or exclude all nodes.
    Location { constraints: Vec<String> },
    /// The cluster is about to act on the resource. The planned action carries the reason.
    Planned,
    /// An operation of the resource is running.
    OperationRunning,
    /// Operations of other resources must finish first.
    AwaitsOperations { operations: Vec<Prerequisite> },
    /// The resource may still run on a node that must be fenced, or follows a resource that may.
    AwaitsFencing { node: String },
    /// An action that must come first cannot run.
    AwaitsBlockedAction,
    /// A clone has no promoted instance, and the resource either depends on that clone or is part
    /// of it.
    NotPromoted { clone: String, obstacle: PromotionObstacle },
    /// An order constraint needs more instances of a clone than can run.
    CloneMin {
        clone: String,
        constraint: String,
        /// The value of `clone-min`.
        needed: usize,
        /// The number of instances that can run.
        available: usize,
    },
    /// Access lists hide settings from this user that may decide the resource's state, so no
    /// actions are listed.
    Hidden,
    /// This partition has no quorum, and the absent nodes may form a partition that has quorum.
    NoQuorum { absent: Vec<String> },
    /// The partition has no quorum, because all absent nodes were stopped.
    NodesStopped { nodes: Vec<String> },
    /// The nodes that could run the resource are offline, in standby, in maintenance or otherwise
    /// unavailable.
    NodesUnavailable { nodes: Vec<String> },
    /// Order constraints make the resource wait for itself.
    OrderCycle { constraints: Vec<String> },
    /// An operation has failed.
    Failure,
    /// The resource keeps failing and being restarted on a node.
    RestartLoop {
        node: String,
        /// The fail count.
        count: i64,
    },
    /// No node has enough free capacity, or the present node has too little.
    Capacity,
    /// `symmetric-cluster` is false, and no constraint allows a node.
    NotAllowed,
    /// No node can run the resource. Either there are several reasons, or no other kind describes
    /// the reason.
    NoNode,
    /// The resource or its ancestor `by` has `target-role=Stopped`.
    Disabled { by: String },
    /// The resource needs a ticket that this site does not hold, or holds in standby.
    Ticket { ticket: String, state: TicketState },
    /// `stop-all-resources` is set.
    StopAllResources,
    /// Fencing is enabled, and no fence device is configured.
    NoFenceDevice,
    /// The resource was left running when the cluster was stopped on `node`.
    LeftRunning { node: String },
    /// The resource has `is-managed=false`.
    Unmanaged,
    /// The cluster, the resource or its node is in maintenance.
    Maintenance,
    /// The resource is not configured, or is a clone instance beyond the clone's limit.
    Removed,
}

/// The reason why no instance of a clone is promoted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PromotionObstacle {
    /// The agent has set no promotion score, or a negative one.
    NoScore,
    /// A location or colocation constraint prevents the promotion.
    Constraint,
    /// The promotion needs a ticket that this site does not hold, or holds in standby.
    Ticket,
    /// The `target-role` is `Unpromoted`.
    TargetRole,
    /// `promoted-max` is 0.
    PromotedMax,
    /// The clone is unmanaged or in maintenance.
    Unmanaged,
    /// The score allows a promotion, but an action that must come first cannot run.
    Blocked,
    /// Another score prevents the promotion.
    Other,
}

impl Verdict {
    pub(crate) fn new(cause: RootCause, text: impl Into<String>) -> Self {
        Self { text: text.into(), cause, depends_on: Vec::new(), remedies: Vec::new() }
    }

    /// Appends the given remedies, skipping duplicates.
    pub(crate) fn with_remedies(mut self, remedies: impl IntoIterator<Item = Remedy>) -> Self {
        for remedy in remedies {
            if !self.remedies.contains(&remedy) {
                self.remedies.push(remedy);
            }
        }
        self
    }

    /// Returns the first remedy's command line, or its advice if it has no command.
    pub fn first_remedy(&self) -> Option<String> {
        self.remedies.first().map(Remedy::action)
    }
}

/// Formats suggested commands as indented lines, each followed by its advice as a shell comment.
pub fn remedy_lines(remedies: &[Remedy]) -> Vec<String> {
    let line = |(at, remedy): (usize, &Remedy)| {
        let title = if at == 0 { "To change that" } else { "Or" };
        match remedy.command.is_empty() {
            true => format!("  {title}: {}", remedy.advice),
            false => format!("  {title}: {}  # {}", remedy.command_line(), remedy.advice),
        }
    };
    remedies.iter().enumerate().map(line).collect()
}

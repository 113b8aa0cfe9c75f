//! One run of a drill or a rolling restart: its plan, its progress and its results.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::finding::Finding;
use super::holds::Holds;
use super::proofs::Proved;
use crate::time::Time;

/// The kind of a procedure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "RunKind")]
pub enum Kind {
    Drill,
    RollingRestart,
}

impl Kind {
    /// Returns the word that follows `pcs cluster`.
    pub fn command(self) -> &'static str {
        match self {
            Self::Drill => "drill",
            Self::RollingRestart => "rolling-restart",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Drill => "drill",
            Self::RollingRestart => "rolling restart",
        })
    }
}

/// The disturbance of one step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "task", rename_all = "snake_case")]
#[schemars(rename = "StepTask")]
pub enum Task {
    /// Moves a service, or its promoted role, to `node`. `home` is the node on which it began.
    Move { service: String, node: String, home: String },
    /// Fences a node. If `is_emptied` is set, its resources move away first.
    Fence { node: String, is_emptied: bool },
    /// Empties a node, runs the hook there, and restarts its cluster software or its host.
    Restart { node: String },
}

impl Task {
    /// Returns the node that the task takes out of the cluster.
    pub fn target(&self) -> Option<&str> {
        match self {
            Self::Move { .. } => None,
            Self::Fence { node, .. } | Self::Restart { node } => Some(node),
        }
    }
}

/// The options that apply to all steps of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// `true` to reboot each host, and not only to restart its cluster software.
    pub reboot: bool,
    /// The name of the hook that runs on each emptied node.
    pub hook: Option<String>,
    /// The node on which a command probes the services as a client does. The command is not stored.
    pub checker: Option<String>,
    /// The time limit of each wait, except that for a hook.
    pub wait_ms: u64,
}

/// An operation that changes the state of a resource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "RunOperation")]
pub struct Operation {
    /// The action, such as `start`.
    pub action: String,
    /// The ID of the primitive, without an instance number.
    pub resource: String,
    pub node: String,
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {} on {}", self.action, self.resource, self.node)
    }
}

/// An operation that has run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TimedOperation {
    #[serde(flatten)]
    pub operation: Operation,
    pub duration_ms: u64,
}

/// The expected outage of a service, from the durations of past operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Estimate {
    pub service: String,
    pub outage_ms: u64,
    /// `false` if the duration of an operation is unknown, so that the outage can be longer.
    pub is_complete: bool,
    /// `true` if the service is interrupted again, because it returns to a node that it prefers.
    #[serde(default)]
    pub is_repeated: bool,
}

/// The longest time for which a service did not run during a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Outage {
    pub service: String,
    pub outage_ms: u64,
    /// `true` if the step had further, shorter outages of the service.
    #[serde(default)]
    pub is_repeated: bool,
    /// `true` if the service was still down when an attempt of the step ended.
    #[serde(default)]
    pub is_unfinished: bool,
}

/// One step of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Step {
    #[serde(flatten)]
    pub task: Task,
    /// The services that the step interrupts, with their expected outages.
    pub expected: Vec<Estimate>,
    /// The abilities that are proved once this step and all before it have succeeded.
    pub proves: Vec<Proved>,
    /// The result of the last attempt, with the longest outages of all attempts. `None` in a plan,
    /// and until the first attempt has ended.
    pub result: Option<StepResult>,
}

/// The observations of the checking command during a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckResult {
    /// The longest time without a successful check.
    pub outage_ms: u64,
    /// The failure of the last check, if none has succeeded since the step ended.
    pub failure: Option<String>,
}

/// The measurements and findings of a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StepResult {
    /// `false` if the step was interrupted.
    pub is_done: bool,
    pub duration_ms: u64,
    /// The longest measured outage of each service.
    pub outages: Vec<Outage>,
    /// The longest time for which the command of `--check` failed.
    pub client_outage_ms: Option<u64>,
    /// The slowest operation.
    pub slowest: Option<TimedOperation>,
    /// The time from the request of a fencing until its confirmation.
    pub fencing_ms: Option<u64>,
    /// The findings of the step.
    pub findings: Vec<Finding>,
}

impl StepResult {
    /// Adds the outages of an `earlier` attempt of the same step.
    pub(super) fn include_outages(&mut self, earlier: Self) {
        self.client_outage_ms = self.client_outage_ms.max(earlier.client_outage_ms);
        for outage in earlier.outages {
            match self.outages.iter_mut().find(|own| own.service == outage.service) {
                Some(own) => {
                    (own.outage_ms, own.is_repeated) = (own.outage_ms.max(outage.outage_ms), true);
                    own.is_unfinished |= outage.is_unfinished;
                }
                None => self.outages.push(outage),
            }
        }
    }
}

/// The steps of a run that has not begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    pub kind: Kind,
    #[serde(flatten)]
    pub settings: Settings,
    pub steps: Vec<Step>,
}

/// The state of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "RunState")]
pub enum State {
    /// The run is in progress.
    Running,
    /// A surprise has ended the run, which now brings the node or the service of its step back.
    Stopping,
    /// The run can be resumed or aborted.
    Stopped,
    /// A user has ended the run, which now brings the node or the service of its step back.
    Aborting,
    /// A user has ended the run.
    Aborted,
    /// All steps have succeeded.
    Done,
}

impl State {
    /// Returns `true` if the run continues by itself.
    pub fn is_active(self) -> bool {
        matches!(self, Self::Running | Self::Stopping | Self::Aborting)
    }
}

/// The phases of a step, in their order. A task skips those that it does not need.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "StepPhase")]
pub enum Phase {
    /// Waits until the cluster is healthy and idle, and plans the step again.
    #[default]
    Check,
    /// Moves the service, or empties the node.
    Move,
    /// Runs the hook on the emptied node.
    Hook,
    /// Stops the cluster software.
    Stop,
    /// Reboots the host.
    Reboot,
    /// Waits for the result of the fencing.
    Fence,
    /// Waits until the fenced host has booted.
    Boot,
    /// Starts the cluster software, and waits until the node has joined.
    Start,
    /// Lets resources return, and waits until the replicas can be promoted.
    Return,
    /// Waits for the command of `--check`.
    Verify,
    /// Removes the constraint or the standby of an interrupted step.
    Undo,
}

/// The state of the cluster at the beginning of a step, and the predicted operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Baseline {
    pub time: Time,
    /// The number of the last event of each recording node, as pairs with the node's ID.
    pub last_events: Vec<(u32, u64)>,
    /// The boot ID of each cluster node. Empty if the step takes no node down.
    pub boots: BTreeMap<String, String>,
    /// The primitives and bundles that were active, and the clones that had a promoted instance.
    pub present: BTreeSet<String>,
    pub operations: BTreeSet<Operation>,
}

/// The progress within a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The index of the current step.
    pub step: usize,
    /// The number of times that the run was resumed.
    pub attempt: u32,
    pub phase: Phase,
    /// The changes that the configuration must have now.
    pub holds: Holds,
    /// The number of instances of each clone that could be promoted before the step.
    pub replicas: BTreeMap<String, usize>,
    /// `None` in the phase `Check`.
    pub baseline: Option<Baseline>,
    pub check: Option<CheckResult>,
}

/// The state in which a run has left the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Left {
    /// The cluster nodes that are not online.
    pub absent: Vec<String>,
    /// The nodes of each service that the run has interrupted. Empty if a part of it is down.
    pub services: BTreeMap<String, Vec<String>>,
    /// `true` if the cluster still had work to do.
    #[serde(default)]
    pub is_busy: bool,
}

/// A drill or a rolling restart that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The number of the run among those of both kinds.
    pub number: u64,
    /// The user who began or last resumed the run. It acts with this user's rights.
    pub user: String,
    pub start_time: Time,
    pub end_time: Option<Time>,
    pub state: State,
    #[serde(flatten)]
    pub plan: Plan,
    pub position: Position,
    /// The reason why the run has stopped.
    pub surprise: Option<Finding>,
    /// The last reasons why the run stopped before it was resumed, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interruptions: Vec<Finding>,
    pub left: Option<Left>,
}

impl Run {
    /// Returns the current step, or `None` after the last one.
    pub fn step(&self) -> Option<&Step> {
        self.plan.steps.get(self.position.step)
    }

    /// Returns the findings of all steps, and the surprise as the last one.
    pub fn findings(&self) -> impl Iterator<Item = &Finding> {
        let results = self.plan.steps.iter().filter_map(|step| step.result.as_ref());
        results.flat_map(|result| &result.findings).chain(&self.surprise)
    }
}

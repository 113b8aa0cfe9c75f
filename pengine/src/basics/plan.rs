//! The options and results of a scheduler run: graph, scores, Graphviz output and report.

use cib::Element;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::basics::action_cause::ActionCause;
use crate::basics::listing::{ListingLine, ScoreLine, UtilizationLine};

/// The severity of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Level {
    /// An error that prevents the scheduler from doing what the configuration asks for.
    Error,
    /// A problem that needs attention.
    Warning,
    /// A normal but significant condition.
    Notice,
    /// A detail that is useful for diagnosis.
    Info,
}

/// A message from the scheduler to the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub level: Level,
    /// The message, as a single sentence.
    pub text: String,
    /// The resource whose failed operation the message reports, if it reports one.
    #[serde(skip)]
    pub failed_resource: Option<String>,
}

/// One line of the transition summary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlannedAction {
    /// The kind of action, such as `Start`, `Move` or `Fence (reboot)`.
    pub verb: String,
    /// The resource id, or the node name for a fencing action.
    pub subject: String,
    /// The nodes and roles, as printed in parentheses.
    pub details: String,
    /// The node that the resource is currently active on and will leave.
    #[serde(default)]
    pub source: Option<String>,
    /// The node on which the resource will run.
    #[serde(default)]
    pub destination: Option<String>,
    /// The resource's role, if the summary shows roles.
    #[serde(default)]
    pub role: Option<String>,
    /// The resource's new role, if it changes.
    #[serde(default)]
    pub next_role: Option<String>,
    /// The reason for the action, as printed in the summary.
    pub reason: Option<String>,
    /// The reason for the action, in structured form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<ActionCause>,
    /// `true` if the action cannot be executed.
    pub blocked: bool,
    /// The printed line, without its bullet.
    pub line: String,
}

impl PlannedAction {
    /// Returns `true` if the action fences or unfences a node.
    pub fn is_fencing(&self) -> bool {
        self.verb.starts_with("Fence")
    }
}

/// A structured summary of a plan, for users and for the controller.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The transition summary, in order.
    pub actions: Vec<PlannedAction>,
    /// The scheduler's messages, in the order in which they were produced.
    pub messages: Vec<Message>,
    /// The time at which the scheduler must run again even if the CIB has not changed, in seconds
    /// since the epoch.
    pub recheck_by: Option<i64>,
    /// The number of disabled resource instances.
    pub disabled: usize,
    /// The number of resource instances that are blocked by failures.
    pub blocked: usize,
}

impl Report {
    /// Returns the report as JSON.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Parses a report from JSON.
    pub fn from_json(text: &str) -> Result<Self, serde_json::Error> {
        serde_json::from_str(text)
    }
}

/// Selects the actions to include in the Graphviz output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Dot {
    /// No Graphviz output.
    #[default]
    None,
    /// Required and unrunnable actions.
    Needed,
    /// All actions, including optional ones.
    All,
}

/// Options for a scheduler run.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The UTC offset, in seconds east, for times in the CIB that have no offset. This is the
    /// current local offset.
    pub utc_offset: i64,
    /// The UTC offset, in seconds east, used for the current hour and day when rules are evaluated.
    /// Defaults to `utc_offset`.
    pub now_offset: Option<i64>,
    /// The transition number. Defaults to 1.
    pub transition: Option<u64>,
    /// `true` to list the resources' scores on each node, like `crm_simulate --show-scores`.
    pub scores: bool,
    /// `true` to list node capacities and resource usage, like `crm_simulate --show-utilization`.
    pub utilization: bool,
    /// The actions to include in the Graphviz output.
    pub dot: Dot,
    /// `true` if the caller chose the time for which to schedule (`crm_simulate -t`). The CIB's
    /// `execution-date` is then ignored.
    pub time_is_set: bool,
    /// `true` if secret parameters may be masked in the CIB, as in a `crm_report` archive. A
    /// resource whose parameters differ only in secrets then does not count as changed.
    pub secrets_are_masked: bool,
    /// `true` if the process exits after this run. The scheduler then leaks its working data,
    /// because freeing it takes about a tenth of the run time.
    pub is_last: bool,
    /// `true` if a probe on a connected remote node, and the stop of a resource that moves there,
    /// may run before its connection has moved. In Pacemaker's plans they wait, which can form a cycle.
    pub trusts_live_connections: bool,
    /// `true` if a cluster node is unfenced before anything must start there. Without its storage,
    /// it could not fence a lost peer.
    pub unfences_idle_nodes: bool,
    /// `true` if [`schedule`](crate::schedule) replaces a plan in which a live migration or a
    /// connection waits for itself. Pacemaker's plans keep such a cycle.
    pub resolves_cycles: bool,
    /// `true` if each stop, demotion and migration that the controller may delay has the attribute
    /// [`MAY_WAIT_ATTRIBUTE`](crate::MAY_WAIT_ATTRIBUTE).
    pub marks_healthy_stops: bool,
    /// `true` if the connection to a bundle's replica migrates while its container stays.
    pub migrates_replica_connections: bool,
    /// `true` if no resource moves to a remote node whose connection must stop because it is blocked.
    pub avoids_closing_nodes: bool,
    /// The resources that restart if they move. It does not apply to connections to remote nodes.
    pub forbidden_migrations: Vec<String>,
    /// The resources that stop without waiting for the connection to their next node.
    pub early_stops: Vec<String>,
}

impl Options {
    /// Returns the options for a plan that the controller carries out.
    pub fn for_controller() -> Self {
        Self {
            trusts_live_connections: true,
            unfences_idle_nodes: true,
            resolves_cycles: true,
            marks_healthy_stops: true,
            migrates_replica_connections: true,
            avoids_closing_nodes: true,
            ..Self::default()
        }
    }
}

/// The result of one scheduler run.
#[derive(Clone, Debug)]
pub struct Plan<Graph = Element> {
    /// The transition graph: a `transition_graph` element by default, or the result of the XML
    /// writer that the caller supplied.
    pub graph: Graph,
    /// The lines of the scores listing. Empty unless requested in the options.
    pub scores: Vec<ScoreLine>,
    /// The lines of the utilization listing. Empty unless requested in the options.
    pub utilization: Vec<UtilizationLine>,
    /// The Graphviz output. Empty unless requested in the options.
    pub dot: String,
    /// The transition summary and the scheduler's messages.
    pub report: Report,
}

impl<Graph> Plan<Graph> {
    /// Merges the score and utilization lines in the order in which the scheduler produced them.
    pub fn listing(&self) -> Vec<ListingLine<'_>> {
        let mut lines = Vec::new();
        let mut capacities = self.utilization.iter().peekable();
        for at in 0..=self.scores.len() {
            while let Some(line) = capacities.next_if(|line| line.after <= at) {
                lines.push(ListingLine::Utilization(line));
            }
            lines.extend(self.scores.get(at).map(ListingLine::Score));
        }
        lines
    }

    /// Converts the graph with a fallible function, keeping all other fields.
    pub fn try_map<Other, Error>(
        self,
        make: impl FnOnce(Graph) -> Result<Other, Error>,
    ) -> Result<Plan<Other>, Error> {
        let Self { graph, scores, utilization, dot, report } = self;
        Ok(Plan { graph: make(graph)?, scores, utilization, dot, report })
    }
}

//! Data types that describe the problems of a cluster. The text and JSON output are both generated
//! from them.

mod kind;
mod text;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use kind::ProblemKind;
pub use text::{NamedObject, ObjectKind, Part, Text};

use crate::time::Time;

/// A condition or a recent event that an administrator should know about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Problem {
    /// The kind of the problem.
    pub kind: ProblemKind,
    pub severity: Severity,
    pub subject: Subject,
    #[serde(flatten)]
    pub message: Text,
    /// The beginning of the condition or the time of the event, if it is known.
    pub time: Option<Time>,
    /// `true` for an event that may be over, `false` for a condition that still holds. A condition
    /// that a node reports disappears within a few seconds of its end. An event stays for ten
    /// minutes, unless its kind says otherwise.
    pub is_event: bool,
    /// The nodes that have observed the problem. Empty if it is derived from the CIB.
    pub reporters: Vec<String>,
    pub remedy: Option<Remedy>,
}

/// The urgency of a problem, in ascending order.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The state is intended or will resolve itself.
    Notice,
    /// Services run, but the cluster may not survive the next failure.
    Warning,
    /// A service is down or cannot recover, or data is at risk.
    Critical,
}

/// The part of the cluster that has a problem.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", content = "name", rename_all = "snake_case")]
pub enum Subject {
    Cluster,
    Node(String),
    Resource(String),
    FenceDevice(String),
    Alert(String),
    /// A real server of a load balancer, by its address.
    Server(String),
    Ticket(String),
    /// A lockspace. If the problem affects several, this is the first of them.
    Lockspace(String),
}

impl Subject {
    fn name(&self) -> Option<&str> {
        match self {
            Self::Cluster => None,
            Self::Node(name)
            | Self::Resource(name)
            | Self::FenceDevice(name)
            | Self::Alert(name)
            | Self::Server(name)
            | Self::Ticket(name)
            | Self::Lockspace(name) => Some(name),
        }
    }
}

/// An action that resolves a problem. If no command can resolve the problem, the action shows its
/// cause instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Remedy {
    /// An instruction for people without a full stop, such as "Start the cluster there".
    pub advice: String,
    /// The program and its arguments, without placeholders. Empty if only a person can act.
    pub command: Vec<String>,
    /// The node on which the command must run, or `None` if any node will do.
    pub node: Option<String>,
}

impl Problem {
    /// Creates a problem that describes an ongoing condition, without a time or a remedy.
    pub fn new(
        kind: ProblemKind,
        severity: Severity,
        subject: Subject,
        message: impl Into<Text>,
    ) -> Self {
        let (message, reporters) = (message.into(), Vec::new());
        Self {
            kind,
            severity,
            subject,
            message,
            time: None,
            is_event: false,
            reporters,
            remedy: None,
        }
    }

    pub fn with_time(self, time: Time) -> Self {
        Self { time: Some(time), ..self }
    }

    /// Adds a remedy. Its advice may name only objects that the message or the command names.
    pub fn with_remedy(self, remedy: Remedy) -> Self {
        Self { remedy: Some(remedy), ..self }
    }

    /// Adds a remedy without a command, whose advice may name further objects.
    pub fn with_advice(mut self, advice: Text) -> Self {
        advice.record(&mut self.message);
        self.with_remedy(Remedy::manual(advice))
    }

    /// Returns `true` if both are reports of the same problem, at any time and from any node.
    pub fn is_same(&self, other: &Self) -> bool {
        self.kind == other.kind && self.message == other.message
    }

    /// Returns everything in the problem that can reveal a name, except its reporters: the subject,
    /// the objects and quotes of the message, and the node and the arguments of the remedy.
    pub fn mentions(&self) -> impl Iterator<Item = &str> {
        let of_remedy = self.remedy.iter().flat_map(|remedy| {
            let advice = (!self.message.is_typed()).then_some(&remedy.advice);
            remedy.command.iter().chain(&remedy.node).chain(advice).map(String::as_str)
        });
        self.subject.name().into_iter().chain(self.message.mentions()).chain(of_remedy)
    }

    /// Describes a node that cannot leave, because the stop of `stuck` has failed there.
    pub fn leave_blocked(node: &str, stuck: &[String]) -> Self {
        let message = crate::text!(
            "{node} cannot leave: {ids} could not be stopped there",
            node = Text::node(node),
            ids = Text::resources(stuck)
        );
        let cleanup = ["pcs", "resource", "cleanup"].into_iter();
        let remedy = Remedy::run(
            "Kill the cluster on that node with 'pcs cluster kill', or fix the cause and retry the \
             stop",
            cleanup.chain(stuck.first().map(String::as_str)),
        );
        let subject = Subject::Node(node.to_owned());
        Self::new(ProblemKind::LeaveBlocked, Severity::Critical, subject, message)
            .with_remedy(remedy)
    }
}

impl Remedy {
    /// Returns the remedy for a node whose fencing cannot succeed.
    pub(crate) fn confirm_off(node: &str) -> Self {
        let advice = format!("If you have made sure that {node} is off, confirm it");
        Self::run(advice, ["pcs", "stonith", "confirm", node])
    }

    /// Creates a remedy with a command that can run on any node.
    pub fn run<S: Into<String>>(
        advice: impl Into<String>,
        command: impl IntoIterator<Item = S>,
    ) -> Self {
        let command = command.into_iter().map(Into::into).collect();
        Self { advice: advice.into(), command, node: None }
    }

    /// Creates a remedy that has no command.
    pub fn manual(advice: impl Into<String>) -> Self {
        Self { advice: advice.into(), command: Vec::new(), node: None }
    }

    pub fn on_node(self, node: impl Into<String>) -> Self {
        Self { node: Some(node.into()), ..self }
    }

    /// Returns the command line, or the advice if there is no command.
    pub fn action(&self) -> String {
        if self.command.is_empty() { self.advice.clone() } else { self.command_line() }
    }

    /// Returns the command as a line for a shell.
    pub fn command_line(&self) -> String {
        self.command.iter().map(|word| model::shell::quote(word)).collect::<Vec<_>>().join(" ")
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.remedy.iter().try_for_each(|remedy| write!(f, ". {remedy}"))
    }
}

impl fmt::Display for Remedy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.advice)?;
        if let Some(node) = &self.node {
            write!(f, " (on {node})")?;
        }
        if self.command.is_empty() { Ok(()) } else { write!(f, ": {}", self.command_line()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_quoted_for_a_shell() {
        let remedy =
            Remedy::run("Add it", ["pcs", "stonith", "update", "power", "list=a b", "x=1"]);
        assert_eq!(
            remedy.on_node("ser1").to_string(),
            "Add it (on ser1): pcs stonith update power 'list=a b' x=1"
        );
    }

    #[test]
    fn a_problem_of_an_earlier_version_mentions_all_its_text() {
        let message = crate::text!("{id} is stuck", id = Text::resource("db"));
        let problem = Problem::new(ProblemKind::Other, Severity::Notice, Subject::Cluster, message)
            .with_remedy(Remedy::manual("Wait"));
        let mut json = serde_json::to_value(&problem).unwrap();
        let mentions = |json: &serde_json::Value| {
            Problem::deserialize(json).unwrap().mentions().collect::<Vec<_>>().join("|")
        };
        assert_eq!((json["message"].as_str(), &*mentions(&json)), (Some("db is stuck"), "db"));
        json["objects"][0]["type"] = "new_type".into();
        assert_eq!(mentions(&json), "db");
        json.as_object_mut().unwrap().remove("objects");
        assert_eq!(mentions(&json), "db is stuck|Wait");
    }

    #[test]
    fn a_kind_of_a_later_version_is_read_as_other() {
        let problem =
            Problem::new(ProblemKind::NoQuorum, Severity::Critical, Subject::Cluster, "x");
        let text = serde_json::to_string(&problem).unwrap().replace("no_quorum", "new_kind");
        let expected = Problem { kind: ProblemKind::Other, ..problem };
        assert_eq!(serde_json::from_str::<Problem>(&text).unwrap(), expected);
    }
}

//! The limits of a plan that its user should know before it begins.

use std::fmt;

use pengine::status::NodeKind;
use procedure::Cluster;
use status::procedure::{Plan, Run, Task};

/// A limit of a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// No other node may run this service, so it is not moved.
    Confined(String),
    /// These remote nodes are neither fenced nor restarted.
    RemoteNodes(Vec<String>),
    /// The command runs on this node, which goes down in the given step.
    OwnHost { node: String, step: usize, has_checker: bool },
    /// The check runs on this node, so it does not pass the node's firewall.
    LocalCheck(String),
    /// The stopped run had a check, and its continuation has none.
    CheckDropped,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Confined(service) => write!(
                f,
                "{service} is not moved, because no other node may run it; see 'pcs resource \
                 explain {service}'"
            ),
            Self::RemoteNodes(nodes) => {
                write!(f, "remote nodes are left running: {}", nodes.join(", "))
            }
            Self::OwnHost { node, step, has_checker } => write!(
                f,
                "this command{} ends with {node} in step {step}. The run continues; watch it on \
                 another node with --follow",
                if *has_checker { ", and its check," } else { "" }
            ),
            Self::LocalCheck(node) => write!(
                f,
                "a check that runs on {node} does not pass the firewall of {node}; to test that, \
                 let it run on a client with ssh"
            ),
            Self::CheckDropped => {
                f.write_str("the remaining steps have no check, unless you repeat --check")
            }
        }
    }
}

pub(super) fn of(
    cluster: &Cluster,
    plan: &Plan,
    confined: Vec<String>,
    resumes: Option<&Run>,
) -> Vec<Note> {
    let mut notes: Vec<Note> = confined.into_iter().map(Note::Confined).collect();
    let remote = cluster.status().nodes.iter().filter(|node| node.kind == NodeKind::Remote);
    let remote: Vec<String> = remote.map(|node| node.name.clone()).collect();
    if !remote.is_empty() && plan.steps.iter().any(|step| step.task.target().is_some()) {
        notes.push(Note::RemoteNodes(remote));
    }
    let (node, has_checker) = (&cluster.info.local_node, plan.settings.checker.is_some());
    let ends_boot = |task: &Task| {
        task.target() == Some(node) && (plan.settings.reboot || matches!(task, Task::Fence { .. }))
    };
    if let Some(index) = plan.steps.iter().position(|step| ends_boot(&step.task)) {
        let step = resumes.map_or(0, |run| run.position.step) + index + 1;
        notes.push(Note::OwnHost { node: node.clone(), step, has_checker });
    }
    notes.extend(has_checker.then(|| Note::LocalCheck(node.clone())));
    let had_checker = resumes.is_some_and(|run| run.plan.settings.checker.is_some());
    notes.extend((had_checker && !has_checker).then_some(Note::CheckDropped));
    notes
}

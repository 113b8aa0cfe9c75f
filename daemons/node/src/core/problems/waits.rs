//! Describes the conditions that the controller is waiting for.

use crmd::core::Now;
use crmd::core::interface::{Fault, FencingProgress, UnknownContents};
use crmd::core::options::Options;
use crmd::core::waiting::Waiting;
use membership::raft::CommitBlocker;
use model::journal::PlannedAction;
use model::{NodeName, ResourceId};
use status::live::Wait;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;
use stonithd::core::State;

use super::wording::{critical, node_warning};
use crate::core::node_core::NodeCore;

impl NodeCore {
    /// Returns the conditions that the controller is waiting for.
    pub fn waits(&self, now: Now) -> Vec<Wait> {
        let with_start = |waiting| {
            let mut wait = self.describe_wait(now, waiting);
            wait.problem.time =
                wait.problem.time.or_else(|| self.problems.wait_starts.get(&wait.problem));
            wait
        };
        // The controller does not know the devices of a restored configuration before it is written.
        let lacks_device = || {
            let options = Options::read(&self.configuration(), now.wall);
            options.fencing && !options.can_fence
        };
        // Any other configuration is unknown until the log exists.
        let has_log =
            || !matches!(self.consensus.obstacle(), Some(CommitBlocker::NotCreated { .. }));
        let holds = |waiting: &Waiting| {
            !matches!(waiting, Waiting::NoFenceDevice)
                || if self.has_unwritten_seed() { lacks_device() } else { has_log() }
        };
        self.controller.waiting(now).into_iter().filter(holds).map(with_start).collect()
    }

    pub(super) fn update_wait_starts(&mut self, now: Now) {
        // Track a start time for every wait except these three. An operation has its own start
        // time, and the other two result from settings that may be older than this DC.
        let needs_start = |waiting: &Waiting| {
            !matches!(
                waiting,
                Waiting::Operation { .. } | Waiting::Maintenance | Waiting::NoFenceDevice
            )
        };
        let waiting = self.controller.waiting(now).into_iter().filter(needs_start);
        let current: Vec<Problem> =
            waiting.map(|one| self.describe_wait(now, one).problem).collect();
        self.problems.wait_starts.update(now, current.into_iter());
    }

    fn describe_wait(&self, now: Now, waiting: Waiting) -> Wait {
        let after = |ms: u64| Time::from_unix_ms(now.wall.0.saturating_add_unsigned(ms));
        let before = |ms: u64| Time::from_unix_ms(now.wall.0.saturating_sub_unsigned(ms));
        let (mut end_time, mut waiting_resources) = (None, Vec::new());
        let mut problem = match waiting {
            Waiting::FirstPlan { nodes, remaining_ms } => {
                end_time = Some(after(remaining_ms));
                self.first_plan_wait(Text::nodes(nodes), remaining_ms)
            }
            Waiting::TransitionDelay { elapsed_ms, remaining_ms } => {
                end_time = Some(after(remaining_ms));
                transition_delay(remaining_ms).with_time(before(elapsed_ms))
            }
            Waiting::Fencing { node, progress } => {
                end_time = progress.retry_in_ms.map(after);
                let start = progress.running_ms.filter(|_| progress.failure.is_none()).map(before);
                Problem { time: start, ..self.fencing_wait(node.as_str(), progress) }
            }
            Waiting::Operation { resource, node, action, since_ms, limit_ms, waiting } => {
                end_time = limit_ms.and_then(|limit| limit.checked_sub(since_ms)).map(after);
                waiting_resources = waiting;
                slow_operation(&resource, &node, Text::quote(action), since_ms, limit_ms)
                    .with_time(before(since_ms))
            }
            Waiting::UnknownRemoteNode { node, waiting } => {
                waiting_resources = waiting;
                unconnected(&node, None)
            }
            Waiting::RemoteNode { node, remaining_ms, waiting } => {
                (end_time, waiting_resources) = (Some(after(remaining_ms)), waiting);
                unconnected(&node, Some(remaining_ms))
            }
            Waiting::Silent { node } => silent(&node),
            Waiting::Unresponsive { node, fault } => unresponsive(&node, fault),
            Waiting::NotJoined { node } => not_joined(&node),
            Waiting::NoQuorum { policy } => no_quorum(&policy),
            Waiting::NoFenceDevice => no_fence_device(),
            Waiting::PlanFailed { reason } => plan_failed(Text::quote(reason)),
            Waiting::Circle { actions } => order_cycle(&actions),
            Waiting::Record { node } => awaited_record(&node),
            Waiting::StillHere { node } => fenced_but_running(&node),
            Waiting::Quarantine { node, is_doubt } => quarantine(&node, is_doubt),
            Waiting::Leaving { node, stuck } => leaving(node.as_str(), &stuck),
            Waiting::Maintenance => maintenance(self.way_back().is_some()),
        };
        let waiting_resources: Vec<String> =
            waiting_resources.iter().map(ToString::to_string).collect();
        problem.message = with_waiting(problem.message, &waiting_resources);
        Wait { problem, end_time, waiting_resources }
    }

    fn first_plan_wait(&self, nodes: Text, remaining_ms: u64) -> Problem {
        let seconds = remaining_ms.div_ceil(1000);
        let mut message = text!(
            "waiting for {nodes} to join, at most {seconds} s, before anything is started",
            nodes,
            seconds
        );
        let doubted = Text::nodes(self.doubted_nodes().into_iter().map(|node| self.name_of(node)));
        if !doubted.is_empty() {
            message = text!(
                "{message}; {doubted} may have continued alone, and will then be fenced",
                message,
                doubted
            );
        }
        of_cluster(ProblemKind::AwaitingNodes, Severity::Notice, message)
    }

    fn fencing_wait(&self, node: &str, progress: FencingProgress) -> Problem {
        let FencingProgress { is_unfencing, running_ms, failure, retry_in_ms, delays_all } =
            progress;
        let name = Text::node(node);
        let others = delays_all.map(|cause| all_starts_wait(&name, cause)).unwrap_or_default();
        let seconds = running_ms.unwrap_or(0) / 1000;
        // Ask the fencer whether the fencing is on hold for an operator. The controller does not
        // know that.
        let hold = self.fencer.records().into_iter().find_map(|record| match &record.state {
            State::Held(why) if record.request.target.name == node => Some(Text::quote(why)),
            State::Held(_) | State::Pending | State::Done | State::Failed(_) => None,
        });
        let failure = failure.map(Text::quote).map(|why| match (running_ms, retry_in_ms) {
            (Some(_), _) => {
                text!("{why}; it is being tried again ({seconds} s so far)", why, seconds)
            }
            (None, Some(ms)) => {
                text!("{why}; it is tried again in {seconds} s", why, seconds = ms.div_ceil(1000))
            }
            (None, None) => why,
        });
        let Some(reason) = hold.or(failure) else {
            let message = match is_unfencing {
                true => {
                    text!("{node} is being unfenced ({seconds} s so far)", node = name, seconds)
                }
                false => text!(
                    "{node} is being fenced ({seconds} s so far), and its resources start \
                     elsewhere after that. You need not confirm anything{others}",
                    node = name,
                    seconds,
                    others
                ),
            };
            return notice(node_warning(ProblemKind::FencingInProgress, node, message));
        };
        let message = match is_unfencing {
            true => text!(
                "{node} must be unfenced before resources start there: {reason}",
                node = name,
                reason
            ),
            false => {
                text!(
                    "{node} must be confirmed off before its resources start elsewhere: \
                     {reason}{others}",
                    node = name,
                    reason,
                    others
                )
            }
        };
        critical(node_warning(ProblemKind::FencingBlocked, node, message))
    }
}

/// Returns the sentence that ends the description of a fencing for which all starts wait.
fn all_starts_wait(node: &Text, cause: UnknownContents) -> Text {
    let cause = match cause {
        UnknownContents::NoList => text!(
            "the cluster has no valid list of what was started on {node}, as after maintenance, a \
             recovery command, or two changes of the DC in quick succession",
            node
        ),
        UnknownContents::DeletedResource => {
            text!("a resource that may run on {node} was deleted, and another may replace it", node)
        }
    };
    text!(". All other starts wait for this fencing too, because {cause}", cause)
}

/// Adds the first of the resources that wait for an operation or a node to its description.
fn with_waiting(message: Text, resources: &[String]) -> Text {
    if resources.is_empty() {
        return message;
    }
    let ids = Text::abridged(resources.iter().map(Text::resource), 5);
    text!("{message}; the next actions on {ids} wait for it", message, ids)
}

fn of_cluster(kind: ProblemKind, severity: Severity, message: impl Into<Text>) -> Problem {
    Problem::new(kind, severity, Subject::Cluster, message)
}

fn notice(problem: Problem) -> Problem {
    Problem { severity: Severity::Notice, ..problem }
}

fn transition_delay(remaining_ms: u64) -> Problem {
    let seconds = remaining_ms.div_ceil(1000);
    let message =
        text!("transition-delay postpones all new actions for another {seconds} s", seconds);
    let command = ["pcs", "property", "set", "transition-delay=0s"];
    of_cluster(ProblemKind::TransitionDelay, Severity::Notice, message)
        .with_remedy(Remedy::run("To react without a delay", command))
}

fn slow_operation(
    id: &ResourceId,
    node: &NodeName,
    action: Text,
    since_ms: u64,
    limit_ms: Option<u64>,
) -> Problem {
    let (operation, seconds) = (text!("{action} of {id}", action, id), since_ms / 1000);
    let running =
        text!("{operation} on {node} has been running for {seconds} s", operation, node, seconds);
    let (severity, message) = match limit_ms {
        // The operation has waited longer than its timeout. That can happen while it is queued,
        // because the timeout only begins when the agent starts.
        Some(limit) if since_ms > limit => (
            Severity::Warning,
            text!(
                "{operation} was requested on {node} {seconds} s ago, and has not started or \
                 cannot be terminated",
                operation,
                node,
                seconds
            ),
        ),
        Some(limit) => {
            let limit = limit.div_ceil(1000);
            (Severity::Notice, text!("{running}; it times out after {limit} s", running, limit))
        }
        None => (Severity::Notice, running),
    };
    Problem::new(ProblemKind::SlowOperation, severity, Subject::Resource(id.to_string()), message)
}

/// Describes a remote node without a connection. `remaining_ms` is the time until its fencing.
fn unconnected(node: &NodeName, remaining_ms: Option<u64>) -> Problem {
    let problem = |message| node_warning(ProblemKind::NodeUnresponsive, node.as_str(), message);
    let state = text!("{node} may run resources and has no connection", node);
    match remaining_ms.map(|ms| ms.div_ceil(1000)) {
        Some(seconds) => problem(text!(
            "{state}; it is fenced in {seconds} s unless a node connects to it",
            state,
            seconds
        )),
        None => problem(state).with_remedy(Remedy::manual(format!(
            "Connect {node} again; if it was removed, add it with 'pcs cluster node add-remote' or \
             'add-guest' and --force. Or switch it off and run 'pcs stonith confirm {node}'"
        ))),
    }
}

fn silent(node: &NodeName) -> Problem {
    let message = text!(
        "{node} has not yet reported its resources; the cluster assumes that they still run",
        node
    );
    node_warning(ProblemKind::NodeUnresponsive, node.as_str(), message)
}

fn unresponsive(node: &NodeName, fault: Fault) -> Problem {
    let cause = match fault {
        Fault::Executor => "its executor (lrmd) does not respond",
        Fault::Connection => "its heartbeats arrive, but its messages do not",
    };
    let message = text!(
        "the state of the resources on {node} is unknown: {cause}. They cannot start elsewhere \
         until {node} responds again, or is fenced or switched off",
        node,
        cause
    );
    critical(node_warning(ProblemKind::NodeUnresponsive, node.as_str(), message))
}

fn not_joined(node: &NodeName) -> Problem {
    let message = text!("{node} sends heartbeats but has not joined, and gets no resources", node);
    node_warning(ProblemKind::NodeUnresponsive, node.as_str(), message)
        .with_remedy(Remedy::manual("Check its executor (lrmd), its firewall and its MTU"))
}

fn no_fence_device() -> Problem {
    let message = "no resource is started: stonith-enabled is true and there is no fence device";
    let advice = "Create one with `pcs stonith create`, or, if you accept the risk of data loss, \
                  run `pcs property set stonith-enabled=false`";
    of_cluster(ProblemKind::NoFenceDevice, Severity::Critical, message)
        .with_remedy(Remedy::manual(advice))
}

fn plan_failed(reason: Text) -> Problem {
    let message =
        text!("the scheduler could not make a plan, so nothing is changed: {reason}", reason);
    of_cluster(ProblemKind::SchedulerFailed, Severity::Critical, message)
}

fn order_cycle(actions: &[PlannedAction]) -> Problem {
    let actions = Text::join(actions.iter().map(|action| text!("{action}", action)), ", ");
    let message = text!(
        "order constraints make these actions wait for each other, so none of them runs: {actions}",
        actions
    );
    let command = ["pcs", "constraint", "order", "config", "--full"];
    of_cluster(ProblemKind::OrderCycle, Severity::Critical, message)
        .with_remedy(Remedy::run("To see the constraints", command))
}

fn awaited_record(node: &NodeName) -> Problem {
    let message = text!(
        "the replicated log has not yet stored the record of {node}; nothing is started there \
         until then",
        node
    );
    notice(node_warning(ProblemKind::AwaitingNodeRecord, node.as_str(), message))
}

fn fenced_but_running(node: &NodeName) -> Problem {
    let message = text!(
        "{node} was fenced, and its heartbeats still arrive: its fence device cuts off storage or \
         network, and not the power. Nothing is started there",
        node
    );
    node_warning(ProblemKind::FencedNodeRunning, node.as_str(), message)
        .with_remedy(Remedy::manual(format!("Reboot {node} to bring it back")))
}

fn quarantine(node: &NodeName, is_doubt: bool) -> Problem {
    let (cause, advice) = match is_doubt {
        true => (
            "may have been cut off from its storage, and counts as in standby",
            format!(
                "End maintenance mode and let the cluster manage all resources on {node}, or \
                 reboot it"
            ),
        ),
        false => (
            "was fenced and has returned without a reboot",
            format!("If one cannot be stopped, reboot {node}"),
        ),
    };
    let message =
        text!("{node} {cause}. It is unfenced when all its resources have stopped", node, cause);
    node_warning(ProblemKind::FencedNodeRunning, node.as_str(), message)
        .with_remedy(Remedy::manual(advice))
}

fn maintenance(needs_force: bool) -> Problem {
    let message = "maintenance-mode is true: resources are neither started, stopped nor monitored";
    let command = ["pcs", "property", "set", "maintenance-mode=false"].into_iter();
    let remedy = Remedy::run("To end it", command.chain(needs_force.then_some("--force")));
    of_cluster(ProblemKind::MaintenanceMode, Severity::Notice, message).with_remedy(remedy)
}

fn no_quorum(policy: &str) -> Problem {
    let effect = match policy {
        "ignore" => {
            let message = "no quorum, which no-quorum-policy=ignore overrides: UNSAFE";
            return of_cluster(ProblemKind::QuorumIgnored, Severity::Critical, message);
        }
        "freeze" => "running resources continue, and nothing is started",
        "demote" => "promoted resources are demoted, others stopped",
        "fence" | "suicide" => "this partition is to be fenced",
        _ => "resources are stopped",
    };
    let message = text!(
        "no quorum: {effect} (no-quorum-policy={policy})",
        effect,
        policy = Text::quote(policy)
    );
    of_cluster(ProblemKind::NoQuorum, Severity::Critical, message)
}

/// Describes a leaving node. `stuck` lists the resources that failed to stop on that node.
fn leaving(node: &str, stuck: &[String]) -> Problem {
    if !stuck.is_empty() {
        return Problem::leave_blocked(node, stuck);
    }
    let message =
        text!("{node} is leaving; its resources are being stopped", node = Text::node(node));
    notice(node_warning(ProblemKind::NodeLeaving, node, message))
}

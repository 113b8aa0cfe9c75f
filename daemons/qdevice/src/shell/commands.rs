//! Runs the commands of the heuristics.

use std::collections::BTreeMap;
use std::time::Duration;

use exec::{Limits, Program, Termination};
use model::quorum_device::{FailedHeuristic, HeuristicFailure};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The time to wait for a command that was killed.
const KILL_TIMEOUT: Duration = Duration::from_millis(200);

async fn cancelled(mut cancel: watch::Receiver<()>) {
    while cancel.changed().await.is_ok() {}
}

/// Runs all commands in parallel and returns those that failed, by name. A command's process group
/// is killed after the timeout, or when the sender of `cancel` is dropped.
pub(super) async fn run_all(
    commands: BTreeMap<String, Vec<String>>,
    timeout_ms: u64,
    cancel: watch::Receiver<()>,
) -> Vec<FailedHeuristic> {
    let limit = Duration::from_millis(timeout_ms);
    let limits = Limits { grace: Duration::ZERO, ..Limits::within(limit) };
    let mut running = JoinSet::new();
    for (name, words) in commands {
        let mut words = words.into_iter();
        let program = Program {
            path: words.next().unwrap_or_default().into(),
            arguments: words.collect(),
            environment: exec::agent_environment().into_iter().collect(),
            stdin: Vec::new(),
        };
        let cancel = cancel.clone();
        running.spawn(async move {
            // A process that waits for a disk survives SIGKILL, and must not hold up the vote.
            let give_up = async {
                let _in_time = tokio::time::timeout(limit, cancelled(cancel.clone())).await;
                tokio::time::sleep(KILL_TIMEOUT).await;
            };
            let ending = tokio::select! {
                biased;
                finished = exec::run(&program, &limits, cancelled(cancel.clone())) => finished.ending,
                () = give_up => Termination::TimedOut,
            };
            let cause = match ending {
                Termination::Exited(0) => return None,
                Termination::Exited(code) => HeuristicFailure::Exited { code },
                Termination::Signalled(signal) => HeuristicFailure::Killed { signal },
                Termination::TimedOut | Termination::Stopped => {
                    HeuristicFailure::TimedOut { timeout_ms }
                }
                Termination::NotStarted { reason, .. } => {
                    let reason = reason.split(" (os error").next().unwrap_or_default();
                    HeuristicFailure::NotStarted {
                        error: format!("{}: {reason}", program.path.display()),
                    }
                }
            };
            Some(FailedHeuristic { name, cause })
        });
    }
    let mut failed: Vec<_> = running.join_all().await.into_iter().flatten().collect();
    failed.sort_by(|a, b| a.name.cmp(&b.name));
    failed
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> Vec<String> {
        ["/bin/sh", "-c", script].map(str::to_owned).to_vec()
    }

    #[tokio::test]
    async fn commands_run_in_parallel_and_each_failure_has_its_cause() {
        let directory = tempfile::tempdir().unwrap();
        let mark = directory.path().join("mark").display().to_string();
        let commands = BTreeMap::from([
            ("a".to_owned(), shell(&format!("until [ -e {mark} ]; do sleep 0.01; done"))),
            ("b".to_owned(), shell(&format!("touch {mark}; exit 3"))),
            ("c".to_owned(), vec!["/nonexistent".to_owned()]),
        ]);
        let (_keep, cancel) = watch::channel(());
        let failed = run_all(commands, 60_000, cancel).await;
        assert_eq!(
            failed.iter().map(ToString::to_string).collect::<Vec<_>>(),
            [
                "exec_b exited with status 3",
                "exec_c cannot be started (/nonexistent: No such file or directory)"
            ]
        );
    }

    #[tokio::test]
    async fn a_command_that_ignores_sigterm_is_killed_after_the_timeout() {
        let commands = BTreeMap::from([("a".to_owned(), shell("trap '' TERM; sleep 600 & wait"))]);
        let (_keep, cancel) = watch::channel(());
        let failed = run_all(commands, 100, cancel).await;
        assert_eq!(failed[0].cause, HeuristicFailure::TimedOut { timeout_ms: 100 });
    }
}

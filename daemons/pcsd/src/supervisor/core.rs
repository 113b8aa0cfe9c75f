//! Decides when to start, restart and stop the node daemon and the executor.
//!
//! This state machine does no I/O. The caller passes in events with the current time and carries
//! out the returned effects.

#![warn(clippy::wildcard_enum_match_arm)]

use std::collections::VecDeque;

use model::Monotonic;

/// The cluster's daemons on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Daemon {
    /// `systole lrmd`, which runs the agents.
    Executor,
    /// `systole node`, which handles membership, the CIB and scheduling.
    Daemon,
}

impl Daemon {
    /// Both daemons, in start order.
    pub(crate) const ALL: [Self; 2] = [Self::Executor, Self::Daemon];

    /// Returns the `systole` subcommand that runs this daemon.
    pub(crate) fn program(self) -> &'static str {
        match self {
            Self::Executor => "lrmd",
            Self::Daemon => "node",
        }
    }

    fn index(self) -> usize {
        match self {
            Self::Executor => 0,
            Self::Daemon => 1,
        }
    }

    fn other(self) -> Self {
        match self {
            Self::Executor => Self::Daemon,
            Self::Daemon => Self::Executor,
        }
    }
}

/// The exit status of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProcessExit {
    /// The process exited with this code.
    Code(i32),
    /// The process was killed by this signal.
    Signal(i32),
    /// The status is not available, for example because the process was adopted and is not a child
    /// of pcsd.
    Unknown,
}

impl ProcessExit {
    pub(super) fn text(self) -> String {
        match self {
            Self::Code(code) => format!("ended with exit status {code}"),
            Self::Signal(signal) => format!("was killed by signal {signal}"),
            Self::Unknown => "ended".to_owned(),
        }
    }
}

/// An input to the supervisor's state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// A request to start the cluster on this host.
    Start,
    /// A request to stop the cluster on this host.
    Stop {
        /// `true` if every node of the cluster is being stopped.
        all: bool,
        /// `true` to kill the daemons instead of leaving the cluster cleanly.
        force: bool,
    },
    /// A daemon that an earlier supervisor started is still running.
    Adopted(Daemon),
    /// The daemon could not be spawned, for the given reason.
    SpawnFailed(Daemon, String),
    /// The daemon reported that it is ready.
    Ready(Daemon),
    /// The daemon reported a fatal error and is about to exit.
    Failed(Daemon, String),
    /// The daemon reported that it is shutting down intentionally.
    Stopping(Daemon),
    /// The daemon exited. Includes the last line of its log, if there is one.
    Ended(Daemon, ProcessExit, Option<String>),
    /// The node daemon has answered the request to stop its resources and leave the cluster, or
    /// that request has failed.
    LeaveAnswered(Result<(), String>),
    /// A timer event, on which the supervisor checks its restart, kill and startup deadlines.
    Tick,
}

/// An action that the caller of the state machine must carry out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// Spawn the daemon.
    Spawn(Daemon),
    /// Send SIGTERM to the daemon.
    Terminate(Daemon),
    /// Send SIGKILL to the daemon.
    Kill(Daemon),
    /// Request that the node daemon stop the local resources and leave the cluster.
    RequestLeave {
        /// `true` if every node of the cluster is being stopped.
        all: bool,
    },
    /// Complete all pending start requests with this result.
    StartDone(Result<(), String>),
    /// Complete all pending stop requests with this result.
    StopDone(Result<(), String>),
}

/// The exit code (`model::ExitCode::Fatal`) after which a daemon is not restarted.
const EXIT_FATAL: i32 = 100;

/// The period during which a crash counts towards the restart backoff.
const CRASH_WINDOW_MS: u64 = 10_000;
/// The number of crashes within `CRASH_WINDOW_MS` that are followed by an immediate restart.
/// Further restarts back off, so that a crash loop does not overload the host.
const IMMEDIATE_RESTARTS_MAX: usize = 3;
const BACKOFF_FIRST_MS: u64 = 250;
const BACKOFF_MAX_MS: u64 = 10_000;
/// The timeout for the daemons to become ready. Startup normally takes about a second.
const READY_TIMEOUT_MS: u64 = 20_000;
/// The time for which a stop waits for a starting node daemon. Its peers wait no longer.
const LEAVE_READY_TIMEOUT_MS: u64 = 90_000;
/// The time between SIGTERM and SIGKILL. An idle daemon exits within milliseconds.
const TERMINATE_TIMEOUT_MS: u64 = 30_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Not running.
    Absent,
    /// Spawned, but not ready yet.
    Starting,
    /// Running and ready.
    Up,
    /// Crashed too often, and will be restarted at `until`.
    BackingOff { until: Monotonic },
    /// The daemon was signalled to exit. It is killed at `kill_at` if it is still running.
    Ending { kill_at: Monotonic },
    /// Exited with an error that a restart cannot fix.
    GaveUp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Down,
    Up,
    /// The node daemon stops the resources and leaves. Both daemons are kept running until then.
    Leaving {
        /// `true` if every node of the cluster is being stopped.
        all: bool,
    },
    /// The node daemon has left or is being killed, and the remaining processes are being ended.
    Ending,
}

#[derive(Clone, Debug)]
struct Child {
    phase: Phase,
    crashes: VecDeque<Monotonic>,
    /// The reason for the exit, preferably as reported by the daemon.
    reason: Option<String>,
    /// `true` if the daemon has announced an intentional shutdown.
    stopping: bool,
    /// The number of times that the daemon has died during the stop in progress.
    deaths_in_leave: usize,
}

impl Child {
    fn new() -> Self {
        Self {
            phase: Phase::Absent,
            crashes: VecDeque::new(),
            reason: None,
            stopping: false,
            deaths_in_leave: 0,
        }
    }

    fn alive(&self) -> bool {
        match self.phase {
            Phase::Starting | Phase::Up | Phase::Ending { .. } => true,
            Phase::Absent | Phase::BackingOff { .. } | Phase::GaveUp => false,
        }
    }
}

/// The state of a daemon, for status reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DaemonState {
    /// `true` if the process exists.
    pub(crate) running: bool,
    /// `true` if the daemon has reported that it is ready.
    pub(crate) ready: bool,
    /// `true` if the daemon has been signalled to exit but is still running.
    pub(crate) ending: bool,
    /// The reason why the daemon is down although it should be running.
    pub(crate) error: Option<String>,
}

/// The supervisor's state machine.
#[derive(Clone, Debug)]
pub(crate) struct Core {
    goal: Goal,
    children: [Child; 2],
    /// The deadline of the pending start request, if there is one.
    starting_until: Option<Monotonic>,
    /// `true` if a start was requested while the daemons of the previous run are still exiting.
    start_again: bool,
    /// The reason why a stop could not stop the resources. Later stops fail with it, too, until
    /// both daemons are ready again or a forced stop follows.
    stop_error: Option<String>,
    /// The time by which a starting node daemon must be ready for the stop in progress.
    leave_ready_by: Option<Monotonic>,
}

impl Default for Core {
    fn default() -> Self {
        Self::new()
    }
}

impl Core {
    /// Creates the state for a host on which no daemon is running.
    pub(crate) fn new() -> Self {
        Self {
            goal: Goal::Down,
            children: [Child::new(), Child::new()],
            starting_until: None,
            start_again: false,
            stop_error: None,
            leave_ready_by: None,
        }
    }

    /// Handles one event and appends the resulting effects to `out`.
    pub(crate) fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Start => self.start(now, out),
            Event::Stop { all, force } => self.stop(now, all, force, out),
            Event::Adopted(daemon) => {
                self.goal = Goal::Up;
                self.child(daemon).phase = Phase::Up;
            }
            Event::SpawnFailed(daemon, reason) => {
                self.child(daemon).reason = Some(reason);
                self.handle_exit(now, daemon, ProcessExit::Unknown, None, out);
            }
            Event::Ready(daemon) => {
                let child = self.child(daemon);
                if child.phase == Phase::Starting {
                    child.phase = Phase::Up;
                    if let (Goal::Leaving { all }, Daemon::Daemon) = (self.goal, daemon) {
                        out.push(Effect::RequestLeave { all });
                    }
                }
                if self.children.iter().all(|child| child.phase == Phase::Up) {
                    self.stop_error = None;
                }
                self.finish_start_if_ready(out);
            }
            Event::Failed(daemon, reason) => self.child(daemon).reason = Some(reason),
            Event::Stopping(daemon) => self.child(daemon).stopping = true,
            Event::Ended(daemon, end, last_log_line) => {
                self.handle_exit(now, daemon, end, last_log_line, out);
            }
            Event::LeaveAnswered(Ok(())) => {}
            Event::LeaveAnswered(Err(_)) => {
                // A daemon that is still starting has not received the request that failed.
                if matches!(self.goal, Goal::Leaving { .. }) && self.state(Daemon::Daemon).ready {
                    self.terminate(now, Daemon::Daemon, out);
                }
            }
            Event::Tick => {}
        }
        self.run_timers(now, out);
    }

    /// Restarts the daemons that exited while pcsd was down. Call this once, after adopting the
    /// running daemons.
    pub(crate) fn resume(&mut self, out: &mut Vec<Effect>) {
        self.goal = Goal::Up;
        for daemon in Daemon::ALL {
            if !self.child(daemon).alive() {
                self.spawn(daemon, out);
            }
        }
    }

    /// Returns the time at which the next `Tick` is due.
    pub(crate) fn next_deadline(&self) -> Option<Monotonic> {
        let of_children = self.children.iter().filter_map(|child| match child.phase {
            Phase::BackingOff { until } => Some(until),
            Phase::Ending { kill_at } => Some(kill_at),
            Phase::Absent | Phase::Starting | Phase::Up | Phase::GaveUp => None,
        });
        of_children.chain(self.starting_until).chain(self.leave_ready_by).min()
    }

    /// Returns `true` if the cluster should be running on this host.
    pub(crate) fn should_run(&self) -> bool {
        self.goal == Goal::Up
    }

    /// Returns the state of a daemon.
    pub(crate) fn state(&self, daemon: Daemon) -> DaemonState {
        let child = &self.children[daemon.index()];
        let error = match child.phase {
            Phase::GaveUp | Phase::BackingOff { .. } => {
                Some(child.reason.clone().unwrap_or_else(|| "died repeatedly".to_owned()))
            }
            Phase::Absent | Phase::Starting | Phase::Up | Phase::Ending { .. } => None,
        };
        let ending = matches!(child.phase, Phase::Ending { .. });
        DaemonState { running: child.alive(), ready: child.phase == Phase::Up, ending, error }
    }

    fn child(&mut self, daemon: Daemon) -> &mut Child {
        &mut self.children[daemon.index()]
    }

    fn start(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        match self.goal {
            Goal::Leaving { .. } | Goal::Ending => {
                let reason =
                    "the cluster is being stopped on this host, try again when it has left";
                out.push(Effect::StartDone(Err(reason.to_owned())));
            }
            Goal::Down if self.children.iter().any(Child::alive) => self.start_again = true,
            Goal::Down | Goal::Up => {
                self.goal = Goal::Up;
                for daemon in Daemon::ALL {
                    if !self.child(daemon).alive() {
                        *self.child(daemon) = Child::new();
                        self.spawn(daemon, out);
                    }
                }
                self.starting_until = Some(now + READY_TIMEOUT_MS);
                self.finish_start_if_ready(out);
            }
        }
    }

    fn finish_start_if_ready(&mut self, out: &mut Vec<Effect>) {
        let up = self.children.iter().all(|child| child.phase == Phase::Up);
        if up && self.starting_until.take().is_some() {
            out.push(Effect::StartDone(Ok(())));
        }
    }

    fn spawn(&mut self, daemon: Daemon, out: &mut Vec<Effect>) {
        let child = self.child(daemon);
        child.phase = Phase::Starting;
        child.stopping = false;
        child.reason = None;
        out.push(Effect::Spawn(daemon));
    }

    fn stop(&mut self, now: Monotonic, all: bool, force: bool, out: &mut Vec<Effect>) {
        if self.starting_until.take().is_some() || std::mem::take(&mut self.start_again) {
            out.push(Effect::StartDone(Err("the cluster was stopped meanwhile".to_owned())));
        }
        if force {
            // A forced stop makes no claim about the resources.
            if self.goal != Goal::Ending {
                self.stop_error = None;
            }
            for daemon in [Daemon::Daemon, Daemon::Executor] {
                let child = self.child(daemon);
                if child.alive() {
                    child.phase = Phase::Ending { kill_at: now + TERMINATE_TIMEOUT_MS };
                    out.push(Effect::Kill(daemon));
                }
            }
            return self.finish_leaving(now, out);
        }
        match (self.goal, self.child(Daemon::Daemon).phase) {
            (Goal::Leaving { .. } | Goal::Ending, _) => {}
            (Goal::Up, Phase::Up) => {
                self.goal = Goal::Leaving { all };
                out.push(Effect::RequestLeave { all });
            }
            // The request follows when the daemon is ready.
            (Goal::Up, Phase::Starting) => self.goal = Goal::Leaving { all },
            (Goal::Up, Phase::BackingOff { .. }) => {
                self.goal = Goal::Leaving { all };
                self.spawn(Daemon::Daemon, out);
            }
            (Goal::Up, Phase::GaveUp) => self.abandon_resources(now, out),
            (Goal::Up, Phase::Absent | Phase::Ending { .. }) | (Goal::Down, _) => {
                self.finish_leaving(now, out);
            }
        }
    }

    /// Ends a stop whose node daemon cannot be kept running.
    fn abandon_resources(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let reason = self.child(Daemon::Daemon).reason.take().unwrap_or_default();
        self.stop_error = Some(format!(
            "the node daemon failed before it had left the cluster, so resources may still run \
             here: {reason}. Correct that, run 'pcs cluster start' on this node and stop it \
             again. Or stop the resources by hand and run 'pcs cluster kill' on this node"
        ));
        self.finish_leaving(now, out);
    }

    /// Terminates the executor once the node daemon has exited, and completes the stop once both
    /// have exited.
    fn finish_leaving(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        self.goal = Goal::Ending;
        for child in self.children.iter_mut().filter(|child| !child.alive()) {
            child.phase = Phase::Absent;
        }
        if self.child(Daemon::Daemon).alive() {
            return;
        }
        if self.child(Daemon::Executor).alive() {
            self.terminate(now, Daemon::Executor, out);
            return;
        }
        self.children = [Child::new(), Child::new()];
        self.goal = Goal::Down;
        out.push(Effect::StopDone(self.stop_error.clone().map_or(Ok(()), Err)));
    }

    fn terminate(&mut self, now: Monotonic, daemon: Daemon, out: &mut Vec<Effect>) {
        let child = self.child(daemon);
        if !matches!(child.phase, Phase::Ending { .. }) {
            child.phase = Phase::Ending { kill_at: now + TERMINATE_TIMEOUT_MS };
            out.push(Effect::Terminate(daemon));
        }
    }

    fn handle_exit(
        &mut self,
        now: Monotonic,
        daemon: Daemon,
        end: ProcessExit,
        last_log_line: Option<String>,
        out: &mut Vec<Effect>,
    ) {
        let child = self.child(daemon);
        let first_start = child.phase == Phase::Starting;
        let reason =
            child.reason.get_or_insert_with(|| describe_exit(daemon, end, last_log_line)).clone();
        let on_purpose =
            child.stopping || (daemon == Daemon::Daemon && end == ProcessExit::Code(0));
        child.phase = Phase::Absent;
        match self.goal {
            Goal::Down => self.start_if_asked_again(now, out),
            Goal::Ending => self.finish_leaving(now, out),
            // The node daemon needs the executor to stop the local resources.
            Goal::Leaving { .. } if daemon == Daemon::Executor => self.restart(now, daemon, out),
            Goal::Leaving { .. } if on_purpose => self.finish_leaving(now, out),
            Goal::Leaving { .. } => {
                let child = self.child(daemon);
                child.deaths_in_leave += 1;
                if child.deaths_in_leave > IMMEDIATE_RESTARTS_MAX
                    || end == ProcessExit::Code(EXIT_FATAL)
                {
                    self.abandon_resources(now, out);
                } else {
                    self.spawn(daemon, out);
                }
            }
            Goal::Up if self.starting_until.is_some() && first_start => {
                // This daemon exited before it became ready, so fail the start request and stop the
                // other daemon as well.
                self.starting_until = None;
                self.goal = Goal::Down;
                let other = daemon.other();
                if self.child(other).alive() {
                    self.terminate(now, other, out);
                } else {
                    self.child(other).phase = Phase::Absent;
                }
                out.push(Effect::StartDone(Err(reason)));
            }
            Goal::Up if on_purpose && daemon == Daemon::Daemon => {
                // The node daemon left cleanly without a stop request through pcsd, so finish the
                // shutdown.
                self.finish_leaving(now, out);
            }
            Goal::Up if end == ProcessExit::Code(EXIT_FATAL) => {
                self.child(daemon).phase = Phase::GaveUp
            }
            Goal::Up => self.restart(now, daemon, out),
        }
    }

    /// Restarts a daemon immediately, or after a backoff if it has crashed too often recently.
    fn restart(&mut self, now: Monotonic, daemon: Daemon, out: &mut Vec<Effect>) {
        let child = self.child(daemon);
        child.crashes.push_back(now);
        while child.crashes.front().is_some_and(|death| now.since(*death) > CRASH_WINDOW_MS) {
            child.crashes.pop_front();
        }
        match child.crashes.len().checked_sub(IMMEDIATE_RESTARTS_MAX + 1) {
            None => self.spawn(daemon, out),
            Some(surplus) => {
                let doublings = u32::try_from(surplus).unwrap_or(u32::MAX).min(16);
                let delay = (BACKOFF_FIRST_MS << doublings).min(BACKOFF_MAX_MS);
                child.phase = Phase::BackingOff { until: now + delay };
            }
        }
    }

    fn start_if_asked_again(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        if !self.children.iter().any(Child::alive) && std::mem::take(&mut self.start_again) {
            self.start(now, out);
        }
    }

    fn run_timers(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        for daemon in Daemon::ALL {
            match self.child(daemon).phase {
                Phase::BackingOff { until } if until <= now => self.spawn(daemon, out),
                Phase::Ending { kill_at } if kill_at <= now => {
                    let kill_at = now + TERMINATE_TIMEOUT_MS;
                    self.child(daemon).phase = Phase::Ending { kill_at };
                    out.push(Effect::Kill(daemon));
                }
                Phase::Absent
                | Phase::Starting
                | Phase::Up
                | Phase::BackingOff { .. }
                | Phase::Ending { .. }
                | Phase::GaveUp => {}
            }
        }
        let awaits_ready = matches!(self.goal, Goal::Leaving { .. })
            && self.child(Daemon::Daemon).phase == Phase::Starting;
        self.leave_ready_by =
            awaits_ready.then(|| self.leave_ready_by.unwrap_or(now + LEAVE_READY_TIMEOUT_MS));
        if self.leave_ready_by.take_if(|by| *by <= now).is_some() {
            // Another attempt would hang as well.
            self.child(Daemon::Daemon).deaths_in_leave = IMMEDIATE_RESTARTS_MAX;
            self.terminate(now, Daemon::Daemon, out);
        }
        if self.starting_until.is_some_and(|until| until <= now) {
            self.starting_until = None;
            let slow: Vec<_> = Daemon::ALL
                .into_iter()
                .filter(|daemon| self.child(*daemon).phase != Phase::Up)
                .map(|daemon| format!("'systole {}'", daemon.program()))
                .collect();
            out.push(Effect::StartDone(Err(format!(
                "{} started but did not become ready within {} s, see the log",
                slow.join(" and "),
                READY_TIMEOUT_MS / 1000
            ))));
        }
    }
}

/// Describes the exit of a daemon that did not report a reason itself.
fn describe_exit(daemon: Daemon, end: ProcessExit, last_log_line: Option<String>) -> String {
    let what = format!("'systole {}' {}", daemon.program(), end.text());
    match last_log_line {
        Some(words) => format!("{what}; the last line of its log: {words}"),
        None => what,
    }
}

#[cfg(test)]
mod tests;

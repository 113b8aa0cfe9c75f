//! The `controld` agent, which runs Systole's `dlm_controld`.
//!
//! The end of that daemon only pauses locking, so the agent restarts it and reports no failure. A
//! failure usually has the node fenced.

mod host;
#[cfg(test)]
mod tests;

use std::time::Duration;

use exec::dlm::{Control, ControlError, Daemon};
use model::OcfCode;

use self::host::{Host, LocalHost};
use crate::call::{Call, Failure, fail, note};

/// The interval at which waits check their condition.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The pause after a failed start of the daemon, before the stop tries again.
const RESTART_INTERVAL: Duration = Duration::from_secs(1);

/// The longest time for which the daemon may be silent before it is replaced.
const RESPONSE_TIMEOUT_MAX: Duration = Duration::from_secs(10);

const NO_MODULE: &str = "this kernel has no module dlm; install linux-modules-extra (Ubuntu), \
                         kernel-modules-extra (Red Hat), dlm-kmp-default (SUSE) or the standard \
                         linux-image (Debian)";

const ORIGINAL_RUNS: &str = "the dlm_controld of another package is running; unmount the shared \
                             file systems and stop it with 'systemctl disable --now dlm'";

/// Runs an action of `ocf:pacemaker:controld`.
pub(crate) fn act(call: &Call, control: &dyn Control) -> Result<OcfCode, Failure> {
    act_on(call, &LocalHost::new(control))
}

fn act_on(call: &Call, host: &impl Host) -> Result<OcfCode, Failure> {
    let agent = |default_seconds| {
        let given = call.meta("timeout").and_then(|ms| ms.parse().ok()).filter(|ms| *ms > 0);
        let timeout = given.map_or(Duration::from_secs(default_seconds), Duration::from_millis);
        Controld { call, host, timeout }
    };
    match call.action.as_str() {
        "start" => agent(90).start(),
        "stop" => agent(100).stop(),
        "monitor" | "status" => agent(20).monitor(),
        "validate-all" => agent(30).validate(),
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// One action of the agent.
struct Controld<'a, H> {
    call: &'a Call,
    host: &'a H,
    /// The time after which the executor kills the agent.
    timeout: Duration,
}

impl<H: Host> Controld<'_, H> {
    fn validate(&self) -> Result<OcfCode, Failure> {
        if self.call.is_true("CRM_meta_globally_unique") {
            let reason = "a node runs one dlm_controld, so its clone needs globally-unique=false";
            return fail(OcfCode::NotConfigured, reason);
        }
        if let Some(other) = self.other_daemon() {
            let reason = format!("daemon={other} is not supported; only dlm_controld is needed");
            return fail(OcfCode::NotConfigured, reason);
        }
        self.host.check_settings(&self.arguments()?)?;
        Ok(OcfCode::Ok)
    }

    fn start(&self) -> Result<OcfCode, Failure> {
        self.validate()?;
        if self.host.original_runs() {
            return fail(OcfCode::NotInstalled, ORIGINAL_RUNS);
        }
        // Existing lockspaces need the daemon even without fencing, if only to be released.
        if self.host.lockspaces()?.is_empty() {
            self.check_properties()?;
        }
        if !self.host.has_module() {
            return fail(OcfCode::NotInstalled, NO_MODULE);
        }
        let mut daemon = self.ensure_running().map_err(start_failure)?;
        while !daemon.is_ready {
            if let Some(problem) = daemon.problem {
                return fail(OcfCode::UnknownError, problem);
            }
            if self.time_left().is_zero() {
                let reason = "dlm_controld gets no response from the node daemon; if that is an \
                              older version, restart the cluster on this node";
                return fail(OcfCode::UnknownError, reason);
            }
            self.host.sleep(POLL_INTERVAL);
            daemon = self.ensure_running().map_err(start_failure)?;
        }
        self.host.set_started(true)?;
        Ok(OcfCode::Ok)
    }

    /// Refuses a cluster without fencing. An unknown property passes, because the node daemon
    /// checks again at each join.
    fn check_properties(&self) -> Result<(), Failure> {
        let fencing = ["fencing-enabled", "stonith-enabled"]
            .into_iter()
            .find_map(|name| Some((name, self.host.property(name)?)));
        if let Some((name, value)) = fencing
            && model::read_boolean(&value) == Some(false)
        {
            let ignored = ["allow_stonith_disabled", "allow_fencing_disabled"]
                .into_iter()
                .find(|parameter| self.call.is_true(parameter))
                .map(|parameter| format!(", even with {parameter}"));
            let reason = format!(
                "shared storage needs fencing{}; set it up, then run 'pcs property set \
                 {name}=true' and 'pcs resource cleanup {}'",
                ignored.unwrap_or_default(),
                self.call.resource()
            );
            return fail(OcfCode::NotConfigured, reason);
        }
        let policy = self.host.property("no-quorum-policy");
        if !policy.is_some_and(|policy| policy.eq_ignore_ascii_case("freeze")) {
            self.host.warn(
                "a node without quorum cannot unmount a shared file system, so its stop would \
                 fail; run 'pcs property set no-quorum-policy=freeze'",
            );
        }
        Ok(())
    }

    fn monitor(&self) -> Result<OcfCode, Failure> {
        if self.other_daemon().is_some() {
            return Ok(OcfCode::NotRunning);
        }
        let was_started = self.host.was_started();
        if self.host.original_runs() {
            return match was_started {
                true => fail(OcfCode::UnknownError, ORIGINAL_RUNS),
                false => Ok(OcfCode::NotRunning),
            };
        }
        if !self.is_active()? {
            return Ok(OcfCode::NotRunning);
        }
        // Any other code would keep the resource off all nodes, or off this one after its reboot.
        let daemon = self.ensure_running().or_else(|error| {
            fail(OcfCode::UnknownError, format!("dlm_controld cannot be restarted: {error}"))
        })?;
        if !daemon.expelled.is_empty() {
            let reason = format!(
                "the cluster has removed this node from {}; reboot the node",
                describe(&daemon.expelled)
            );
            return fail(OcfCode::UnknownError, reason);
        }
        if !was_started && let Err(failure) = self.host.set_started(true) {
            note(&failure.reason);
        }
        Ok(OcfCode::Ok)
    }

    fn stop(&self) -> Result<OcfCode, Failure> {
        if self.other_daemon().is_some() {
            return Ok(OcfCode::Ok);
        }
        if !self.host.original_runs() && self.is_active()? {
            self.end_daemon()?;
        }
        self.host.set_started(false)?;
        Ok(OcfCode::Ok)
    }

    /// Returns `true` if the daemon runs or should run.
    fn is_active(&self) -> Result<bool, Failure> {
        Ok(self.host.was_started() || self.host.is_running() || !self.host.lockspaces()?.is_empty())
    }

    /// Runs the daemon until this node has left all lockspaces, in the kernel and in the log.
    ///
    /// A program can release a lockspace while the daemon is dead. The other members then wait
    /// until a new daemon has told the cluster.
    fn end_daemon(&self) -> Result<(), Failure> {
        let mut has_signalled = false;
        loop {
            let daemon = self.ensure_running();
            let in_kernel = self.host.lockspaces()?;
            if let Ok(daemon) = &daemon
                && in_kernel.is_empty()
            {
                let grace = self.response_timeout().min(self.time_left()).max(self.timeout / 40);
                if has_signalled && daemon.memberships.as_ref().is_some_and(Vec::is_empty) {
                    self.host
                        .warn("killing dlm_controld, which has no lockspace but does not exit");
                    let killed = self.host.kill(grace);
                    return killed.or_else(|error| fail(OcfCode::UnknownError, error.to_string()));
                }
                if self.host.stop(grace).is_ok() {
                    return Ok(());
                }
                has_signalled = true;
            }
            if self.time_left().is_zero() {
                return fail(OcfCode::UnknownError, self.stop_obstacle(&in_kernel, daemon));
            }
            let pause = if daemon.is_ok() { POLL_INTERVAL } else { RESTART_INTERVAL };
            self.host.sleep(pause.min(self.time_left()));
        }
    }

    fn stop_obstacle(&self, in_kernel: &[String], daemon: Result<Daemon, ControlError>) -> String {
        match daemon.map(|daemon| daemon.memberships.unwrap_or_default()) {
            Err(error) => {
                format!("dlm_controld cannot be restarted to leave its lockspaces cleanly: {error}")
            }
            Ok(_) if !in_kernel.is_empty() => format!(
                "this node still uses {}; unmount the file systems and stop the volume groups and \
                 arrays first, or order their resources after {}",
                describe(in_kernel),
                self.call.resource()
            ),
            Ok(names) => format!(
                "the cluster has not recorded that this node left {}; that needs quorum and the \
                 node daemon",
                if names.is_empty() { "its lockspaces".to_owned() } else { describe(&names) }
            ),
        }
    }

    /// Starts the daemon if it is not running, replaces it if it hangs, and returns its state.
    fn ensure_running(&self) -> Result<Daemon, ControlError> {
        match self.host.status(self.response_timeout()) {
            Ok(Some(daemon)) => {
                if !daemon.has_keeper
                    && let Err(error) = self.launch()
                {
                    self.host.warn(&format!("dlm_controld runs without its keeper: {error}"));
                }
                return Ok(daemon);
            }
            Ok(None) if self.host.was_started() => {
                self.host.warn("dlm_controld has ended; starting it again");
            }
            Ok(None) => {}
            Err(ControlError::Unresponsive) => {
                self.host.warn("dlm_controld does not respond; replacing it");
                self.host.kill(self.response_timeout() / 2)?;
            }
            Err(error) => return Err(error),
        }
        self.launch()?;
        let daemon = self.host.status(self.response_timeout())?;
        daemon
            .ok_or_else(|| ControlError::Failed("dlm_controld exited during its start".to_owned()))
    }

    fn launch(&self) -> Result<(), ControlError> {
        let arguments = self.arguments();
        self.host.start(&arguments.map_err(|failure| ControlError::Configuration(failure.reason))?)
    }

    fn arguments(&self) -> Result<Vec<String>, Failure> {
        match shlex::split(self.call.parameter("args").unwrap_or("-s 0")) {
            Some(words) => Ok(words),
            None => fail(OcfCode::NotConfigured, "parameter args has an unclosed quote"),
        }
    }

    /// Returns the parameter `daemon` unless it names a variant of `dlm_controld`.
    fn other_daemon(&self) -> Option<&str> {
        let is_ours = |path: &&str| {
            path.rsplit('/').next().is_some_and(|name| name.starts_with("dlm_controld"))
        };
        self.call.parameter("daemon").filter(|path| !is_ours(path))
    }

    /// Returns the time for which the daemon may be silent. It leaves time to replace the daemon.
    fn response_timeout(&self) -> Duration {
        (self.timeout * 2 / 5).min(RESPONSE_TIMEOUT_MAX)
    }

    /// Returns the time that remains for waiting. A tenth of the timeout is reserved, so that the
    /// agent reports its own reason before the executor kills it.
    fn time_left(&self) -> Duration {
        (self.timeout * 9 / 10).saturating_sub(self.host.elapsed())
    }
}

fn start_failure(error: ControlError) -> Failure {
    let code = match error {
        // dlm.conf can differ between nodes, so this code excludes only the local one.
        ControlError::Configuration(_) => OcfCode::InvalidParam,
        ControlError::Kernel(_) => OcfCode::NotInstalled,
        ControlError::Denied => OcfCode::InsufficientPriv,
        _ => OcfCode::UnknownError,
    };
    Failure { code, reason: error.to_string() }
}

/// Returns "the lockspace a" or "the lockspaces a, b".
fn describe(names: &[String]) -> String {
    let plural = if names.len() == 1 { "" } else { "s" };
    let names: Vec<String> = names.iter().map(|name| name.escape_debug().to_string()).collect();
    format!("the lockspace{plural} {}", names.join(", "))
}

//! The host's part of a drill or a rolling restart: hooks, reboots, and the start afterwards.
//!
//! The sender polls, and another node may take over from it at any time. So each request returns at
//! once, and may be repeated.

mod comeback;
mod hooks;
mod reboot;
pub mod runner;
#[cfg(test)]
mod tests;

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::Paths;
use pcs::cluster::upkeep::{HookState, UpkeepFacts};
use tokio::net::UnixStream;
use tokio::sync::Mutex;

use self::comeback::Promise;
use self::reboot::RebootCommand;
use self::runner::{Launcher, Run};
use crate::error::RequestError;
use crate::form::Form;
use crate::services::Services;
use crate::store::StoreError;
use crate::systemd::{EXECUTOR_UNIT, UNIT};

/// The maximum length of the key of a run, which is part of a file name.
const KEY_MAX: usize = 100;

/// The time in which the response reaches the sender before the reboot begins.
const REBOOT_DELAY: Duration = Duration::from_millis(500);

/// The time after which a host that is still up accepts hooks and another reboot.
const REBOOT_TIMEOUT: Duration = Duration::from_secs(120);

/// The progress of the last reboot that this process has accepted.
#[derive(Debug)]
enum Reboot {
    Idle,
    Accepted(Instant),
    /// The reboot did not begin, and the next request reports this reason.
    Failed(String),
}

impl Reboot {
    fn is_pending(&self) -> bool {
        matches!(self, Self::Accepted(since) if since.elapsed() < REBOOT_TIMEOUT)
    }
}

/// The handlers of the requests of a rolling restart. Cloning is cheap.
#[derive(Clone, Debug)]
pub(crate) struct Upkeep {
    paths: Paths,
    services: Services,
    launch: Launcher,
    reboot_command: Option<RebootCommand>,
    /// Its lock also serializes the starts of hooks with each other and with a reboot.
    reboot: Arc<Mutex<Reboot>>,
    promise: Arc<Promise>,
}

impl Upkeep {
    pub(crate) fn new(paths: Paths, services: Services) -> Self {
        let has_systemd = matches!(services, Services::Systemd(_));
        // Unit tests run on the developer's machine, and must never find its `reboot`.
        let search_path = std::env::var_os("PATH").filter(|_| !cfg!(test)).unwrap_or_default();
        let reboot_command = RebootCommand::find(&paths, has_systemd, &search_path);
        let reboot = Arc::new(Mutex::new(Reboot::Idle));
        let promise = Arc::new(Promise::load(&paths));
        Self { paths, services, launch: runner::launch, reboot_command, reboot, promise }
    }

    /// Handles [`Request::UpkeepFacts`](pcs::cluster::protocol::Request::UpkeepFacts).
    pub(crate) async fn facts(&self) -> Result<UpkeepFacts, RequestError> {
        let (hooks, refused_hooks) = hooks::list(&self.paths);
        let is_cluster_running = self.is_cluster_running().await?;
        Ok(UpkeepFacts {
            boot_id: self.boot_id()?,
            is_cluster_running,
            is_stopped_by_user: !is_cluster_running && self.promise.is_called_off(),
            hooks,
            refused_hooks,
            can_reboot: self.reboot_command.is_some(),
        })
    }

    /// Handles [`Request::RunHook`](pcs::cluster::protocol::Request::RunHook).
    pub(crate) async fn run_hook(&self, form: &Form) -> Result<HookState, RequestError> {
        let (name, key) = (form.get("name"), form.get("key"));
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if !(1..=KEY_MAX).contains(&key.len()) || !key.bytes().all(is_allowed) {
            return Err(RequestError::Invalid(format!(
                "the field 'key' must have 1 to {KEY_MAX} letters, digits or hyphens"
            )));
        }
        let reboot = self.reboot.lock().await;
        let run = Run::new(&self.paths, key);
        match run.state()? {
            Some((used_by, state)) if used_by == name => return Ok(state),
            Some((used_by, _)) => {
                return Err(RequestError::Refused(format!(
                    "the key '{key}' belongs to a run of the hook '{used_by}'; use another key"
                )));
            }
            None if !form.flag("start") => return Ok(HookState::Unknown),
            None => {}
        }
        let program = hooks::find(&self.paths, name)
            .map_err(|error| RequestError::Refused(model::with_causes(&error)))?;
        if reboot.is_pending() {
            return Err(RequestError::Refused(
                "this host is about to reboot; run the hook when it is back".to_owned(),
            ));
        }
        self.require_no_hook()?;
        run.start(&self.paths, name, program, self.launch).map_err(|error| {
            let cause = model::with_causes(&error);
            RequestError::Host(format!("cannot start the hook '{name}': {cause}"))
        })?;
        tracing::info!(key, "started the hook '{name}'");
        Ok(HookState::Running)
    }

    /// Handles [`Request::Reboot`](pcs::cluster::protocol::Request::Reboot).
    pub(crate) async fn reboot(&self, form: &Form) -> Result<String, RequestError> {
        const ACCEPTED: &str = "The host reboots";
        let boot_id = form.get("boot_id");
        if boot_id.is_empty() {
            return Err(RequestError::invalid("the field 'boot_id' is missing"));
        }
        if boot_id != self.boot_id()? {
            return Ok("The host has rebooted already".to_owned());
        }
        let Some(command) = self.reboot_command.clone() else {
            return Err(RequestError::Refused(
                "this host has neither systemd nor a program 'reboot' in the PATH of pcsd; install \
                 one and restart pcsd, or reboot the host by hand"
                    .to_owned(),
            ));
        };
        let mut reboot = self.reboot.lock().await;
        if reboot.is_pending() {
            return Ok(ACCEPTED.to_owned());
        }
        if let Reboot::Failed(reason) = std::mem::replace(&mut *reboot, Reboot::Idle) {
            return Err(RequestError::Host(format!("the host has not rebooted: {reason}")));
        }
        self.require_no_hook()?;
        self.require_stopped_cluster().await?;
        *reboot = Reboot::Accepted(Instant::now());
        tokio::spawn(self.clone().reboot_soon(command));
        Ok(ACCEPTED.to_owned())
    }

    /// Frees the keys of the finished runs, which the next cluster on this host may use again.
    pub(crate) async fn forget_runs(&self) -> Result<(), StoreError> {
        let _held = self.reboot.lock().await;
        Run::all(&self.paths)
            .filter(|run| !matches!(run.state(), Ok(Some((_, HookState::Running)))))
            .try_for_each(|run| run.remove())
    }

    async fn reboot_soon(self, command: RebootCommand) {
        tokio::time::sleep(REBOOT_DELAY).await;
        let result = async {
            // The cluster may have been started during the delay.
            self.require_stopped_cluster().await.map_err(|error| error.to_string())?;
            tracing::warn!("rebooting this host on request");
            command.run().await
        };
        if let Err(reason) = result.await {
            tracing::error!("cannot reboot this host: {reason}");
            *self.reboot.lock().await = Reboot::Failed(reason);
        }
    }

    fn boot_id(&self) -> Result<String, RequestError> {
        let path = self.paths.boot_id();
        let id = exec::boot_id(&path).map_err(|source| StoreError::Read { path, source })?;
        Ok(id.to_string())
    }

    fn require_no_hook(&self) -> Result<(), RequestError> {
        for run in Run::all(&self.paths) {
            if let Some((name, HookState::Running)) = run.state()? {
                return Err(RequestError::Refused(format!(
                    "the hook '{name}' is still running on this host; wait for its end"
                )));
            }
        }
        Ok(())
    }

    async fn require_stopped_cluster(&self) -> Result<(), RequestError> {
        if self.is_cluster_running().await? {
            return Err(RequestError::Refused(
                "the cluster is running on this host; stop it first: pcs cluster stop".to_owned(),
            ));
        }
        Ok(())
    }

    /// Returns `true` if the node daemon or the executor exists. It waits for neither.
    async fn is_cluster_running(&self) -> Result<bool, RequestError> {
        // The sockets show daemons that systemd is stopping, or that were started by hand.
        for socket in [self.paths.node_socket(), self.paths.lrmd_socket()] {
            match UnixStream::connect(socket).await {
                Err(error) if error.kind() != io::ErrorKind::WouldBlock => {}
                _ => return Ok(true),
            }
        }
        let is_running = match &self.services {
            Services::Systemd(systemd) => (systemd.states(&[UNIT, EXECUTOR_UNIT]).await)
                .map(|units| units.values().any(|unit| unit.running || unit.starting)),
            Services::Supervised(supervisor, ..) => (supervisor.status().await)
                .map(|status| status.daemons.iter().any(|daemon| daemon.running)),
        };
        is_running.map_err(RequestError::Host)
    }
}

//! Manages systemd units as resources, such as `systemd:nginx`, `systemd:web@one` or
//! `systemd:backup.timer`.
//!
//! Like any agent action, a start or stop runs in a separate process, so it survives a restart of
//! the executor. A monitor needs no process, because the executor queries systemd over one D-Bus
//! connection. Only the unit's state counts. A D-Bus signal merely triggers a query, because any
//! client of the bus can send one.
//!
//! While D-Bus restarts, a monitor waits for it. The monitor fails if the bus is away for its whole
//! timeout.

mod manager;
mod unit_actions;

use std::path::PathBuf;
use std::time::Duration;

use model::{OcfCode, Paths};
use tokio::sync::Mutex;

use crate::call::Failure;
use manager::{Manager, SystemdError};

/// The delay before a retry if systemd does not respond.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// The name suffixes of the unit types that can be started and stopped.
const KINDS: [&str; 9] =
    ["service", "socket", "timer", "path", "mount", "automount", "swap", "target", "slice"];

/// The locations of systemd's files and bus on this host.
#[derive(Clone, Debug)]
pub struct Host {
    paths: Paths,
    bus: Option<String>,
}

impl Default for Host {
    /// Reads the locations from the environment, including `DBUS_SYSTEM_BUS_ADDRESS`.
    fn default() -> Self {
        let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
        Self { paths, bus: std::env::var("DBUS_SYSTEM_BUS_ADDRESS").ok() }
    }
}

impl Host {
    /// Creates a host whose files are all under `root`.
    pub fn below(root: impl Into<std::ffi::OsString>) -> Self {
        Self { paths: Paths::under(Some(root.into())), bus: None }
    }

    /// Returns `true` if systemd is the init system, using the same test as `sd_booted(3)`.
    pub fn has_systemd(&self) -> bool {
        self.paths.at("/run/systemd/system").is_dir()
    }

    /// Returns the address of the system bus.
    fn bus(&self) -> String {
        let socket = self.paths.at("/run/dbus/system_bus_socket");
        self.bus.clone().unwrap_or_else(|| format!("unix:path={}", socket.display()))
    }

    /// Returns the path of the drop-in file that marks a unit as controlled by the cluster.
    fn drop_in(&self, unit: &str) -> PathBuf {
        self.paths.at(&format!("/run/systemd/system/{unit}.d/50-pacemaker.conf"))
    }
}

/// Returns the full name of a unit. Appends `.service` if the name has no type suffix.
pub fn unit_name(name: &str) -> String {
    match name.rsplit_once('.') {
        Some((_, kind)) if KINDS.contains(&kind) => name.to_owned(),
        _ => format!("{name}.service"),
    }
}

/// A client for this host's systemd units. Concurrent actions share one connection.
#[derive(Debug, Default)]
pub struct Units {
    host: Host,
    manager: Mutex<Option<Manager>>,
}

impl Units {
    /// Creates a client for the units of `host`.
    pub fn of(host: Host) -> Self {
        Self { host, manager: Mutex::default() }
    }

    /// Runs an action on a unit and returns the OCF code and the exit reason.
    ///
    /// The caller must enforce a timeout. While systemd does not respond, this function retries
    /// forever and passes the first error to `log`. Retrying is safe, because systemd continues an
    /// existing job regardless of which client submitted it.
    pub async fn act(&self, name: &str, action: &str, log: impl Fn(&str)) -> (OcfCode, String) {
        let unit = unit_name(name);
        if !self.host.has_systemd() {
            let reason = format!("{unit} needs systemd, which does not run on this node");
            return (OcfCode::NotInstalled, reason);
        }
        let mut is_logged = false;
        loop {
            let why = match self.attempt(&unit, action).await {
                Ok(code) => return (code, String::new()),
                Err(SystemdError::Refused(Failure { code, reason })) => return (code, reason),
                Err(SystemdError::Unreachable(why)) => why,
            };
            if !is_logged {
                log(&format!("systemd does not respond ({why}); retrying"));
                is_logged = true;
            }
            *self.manager.lock().await = None;
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn attempt(&self, unit: &str, action: &str) -> Result<OcfCode, SystemdError> {
        let manager = self.manager().await?;
        match action {
            "start" => unit_actions::start(&manager, unit, &self.host.drop_in(unit)).await,
            "stop" => unit_actions::stop(&manager, unit, &self.host.drop_in(unit)).await,
            "monitor" | "status" => unit_actions::monitor(&manager, unit).await,
            "reload" | "reload-agent" => unit_actions::reload(&manager, unit).await,
            _ => Ok(OcfCode::UnimplementFeature),
        }
    }

    async fn manager(&self) -> Result<Manager, SystemdError> {
        let mut known = self.manager.lock().await;
        if let Some(manager) = known.as_ref().filter(|manager| manager.is_connected()) {
            return Ok(manager.clone());
        }
        let manager = Manager::connect(&self.host).await?;
        *known = Some(manager.clone());
        Ok(manager)
    }
}

#[cfg(test)]
mod tests {
    use super::{Host, unit_name};

    #[test]
    fn a_name_without_a_kind_is_a_service() {
        for (name, unit) in [
            ("nginx", "nginx.service"),
            ("nginx.service", "nginx.service"),
            ("web@one", "web@one.service"),
            ("web@10.0.0.1", "web@10.0.0.1.service"),
            ("backup.timer", "backup.timer"),
            ("web@one.socket", "web@one.socket"),
            ("dbus-org.bluez", "dbus-org.bluez.service"),
        ] {
            assert_eq!(unit_name(name), unit);
        }
    }

    #[test]
    fn a_host_without_systemds_directory_does_not_run_systemd() {
        let root = tempfile::tempdir().unwrap();
        let host = Host::below(root.path());
        assert!(!host.has_systemd());
        std::fs::create_dir_all(root.path().join("run/systemd/system")).unwrap();
        assert!(host.has_systemd());
        assert!(host.bus().ends_with("/run/dbus/system_bus_socket"), "{}", host.bus());
    }
}

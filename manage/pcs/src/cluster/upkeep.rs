//! A host's part in a drill or a rolling restart: its responses, and its promise to come back. All
//! are Systole extensions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The response to [`Request::UpkeepFacts`](super::protocol::Request::UpkeepFacts).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpkeepFacts {
    /// The text of the host's [`model::BootId`], which the node daemon uses, too.
    pub boot_id: String,
    /// `true` if the node daemon or the executor runs, also while it starts or stops.
    pub is_cluster_running: bool,
    /// `true` if the cluster is stopped at another request than that of a run.
    #[serde(default)]
    pub is_stopped_by_user: bool,
    /// The names of the hooks that may be run.
    pub hooks: Vec<String>,
    /// The cause and the remedy for each other entry of the hook directory, by name.
    pub refused_hooks: BTreeMap<String, String>,
    /// `true` if the host has systemd or a program `reboot`.
    pub can_reboot: bool,
}

/// The response to [`Request::RunHook`](super::protocol::Request::RunHook).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum HookState {
    /// No run has had this key since the host booted.
    Unknown,
    Running,
    Succeeded,
    Failed {
        /// The way in which the hook ended, such as `exit status 100` or `signal 9`.
        reason: String,
        /// The last lines of the hook's output.
        output: String,
        /// The path of the file on the host that has the whole output.
        log: String,
    },
}

/// A host's promise to start the cluster again after a run has taken it down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comeback {
    pub cause: Cause,
    /// The boot in which the promise was made.
    pub boot_id: String,
}

/// The event that takes a host down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The cluster is being stopped, and the host may be rebooted next.
    Stop,
    /// A node is about to be fenced. With a wrong outlet, that can hit any host.
    Fencing,
}

/// The facts that decide on a [`Comeback`].
#[derive(Clone, Copy, Debug)]
pub struct HostState<'a> {
    pub boot_id: &'a str,
    pub is_running: bool,
    pub is_rebooting: bool,
    /// The time since the cluster was first found stopped after the promise, if it was.
    pub stopped_ms: Option<u64>,
    /// The time since the promise was renewed, or since pcsd started.
    pub age_ms: u64,
}

/// The action that a [`Comeback`] calls for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Wait,
    /// Start the cluster, and forget the promise if that succeeds.
    Start,
    Forget,
}

impl Comeback {
    /// The time for which a stopped host waits for the run to reboot or start it.
    pub const DELAY_MS: u64 = 15_000;

    /// The time after which a promise ends if the host has not gone down, or cannot start the cluster.
    pub const LIFETIME_MS: u64 = 300_000;

    /// Returns `true` if the outage is over once a stopped cluster has been started in this boot.
    pub fn is_kept_by_start(&self, boot_id: &str) -> bool {
        self.cause == Cause::Stop || self.boot_id != boot_id
    }

    pub fn verdict(&self, host: &HostState<'_>) -> Verdict {
        let has_booted = host.boot_id != self.boot_id;
        let stopped_ms = host.stopped_ms.filter(|_| self.cause == Cause::Stop);
        let is_back = host.is_running && (has_booted || stopped_ms.is_some());
        if host.is_rebooting {
            Verdict::Wait
        } else if is_back || stopped_ms.unwrap_or(host.age_ms) >= Self::LIFETIME_MS {
            Verdict::Forget
        } else if has_booted || stopped_ms.is_some_and(|ms| ms >= Self::DELAY_MS) {
            Verdict::Start
        } else {
            Verdict::Wait
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Cause::{Fencing, Stop};
    use super::Verdict::{Forget, Start, Wait};
    use super::*;

    #[test]
    fn a_host_starts_the_cluster_only_after_the_outage_that_it_expected() {
        let running = HostState {
            boot_id: "first",
            is_running: true,
            is_rebooting: false,
            stopped_ms: None,
            age_ms: 60_000,
        };
        let stopped = HostState { is_running: false, stopped_ms: Some(20_000), ..running };
        let (age_ms, stopped_ms) = (Comeback::LIFETIME_MS, Some(Comeback::LIFETIME_MS));
        for (host, after_stop, after_fencing) in [
            (running, Wait, Wait),
            (HostState { age_ms, ..running }, Forget, Forget),
            (HostState { stopped_ms: Some(1), ..stopped }, Wait, Wait),
            (stopped, Start, Wait),
            (HostState { age_ms, ..stopped }, Start, Forget),
            (HostState { age_ms, stopped_ms, ..stopped }, Forget, Forget),
            (HostState { is_rebooting: true, ..stopped }, Wait, Wait),
            (HostState { is_running: true, ..stopped }, Forget, Wait),
            (HostState { boot_id: "second", stopped_ms: Some(0), ..stopped }, Start, Start),
            (HostState { boot_id: "second", ..running }, Forget, Forget),
        ] {
            let verdict = |cause| Comeback { cause, boot_id: "first".to_owned() }.verdict(&host);
            assert_eq!((verdict(Stop), verdict(Fencing)), (after_stop, after_fencing), "{host:?}");
        }
    }
}

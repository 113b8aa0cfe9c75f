//! The option `--wait`.

use std::time::Duration;

use admin::DEFAULT_WAIT_TIMEOUT;

use super::{Cli, Context, fail};

impl Context {
    /// Parses `--wait` for a command that deprecates the option. Prints a deprecation warning if
    /// the option is given.
    pub(crate) fn wait(&mut self) -> Cli<Option<Duration>> {
        if self.has("--wait") {
            self.deprecated("Using '--wait' is deprecated. Instead, use the 'pcs status wait' command to wait for the cluster to settle into stable state. Use the 'pcs status query resource' commands to verify that the resource is in the expected state after the wait.");
        }
        self.wait_on_cluster()
    }

    /// Parses `--wait`, and refuses it together with `-f`.
    pub(crate) fn wait_on_cluster(&self) -> Cli<Option<Duration>> {
        let timeout = self.wait_quietly()?;
        if timeout.is_some() && self.has("-f") {
            return fail("Cannot use '-f' together with '--wait'");
        }
        Ok(timeout)
    }

    /// Parses `--wait`. Returns `None` if the option is absent.
    pub(crate) fn wait_quietly(&self) -> Cli<Option<Duration>> {
        let Some(text) = self.arguments.value("--wait") else {
            return Ok(self.has("--wait").then_some(DEFAULT_WAIT_TIMEOUT));
        };
        match pcs::options::seconds(text) {
            Some(seconds) => Ok(Some(wait_timeout(seconds))),
            None => fail(format!("'{text}' is not a valid number of seconds to wait")),
        }
    }

    /// Waits until the cluster is idle, unless `timeout` is `None`.
    pub(crate) fn wait_until_done(&mut self, timeout: Option<Duration>) -> Cli {
        timeout.map_or(Ok(()), |timeout| self.call(|session| session.wait(timeout)))
    }
}

/// Converts a wait timeout in seconds from the command line to a `Duration`. Zero selects the
/// default timeout.
pub(crate) fn wait_timeout(seconds: u64) -> Duration {
    if seconds == 0 { DEFAULT_WAIT_TIMEOUT } else { Duration::from_secs(seconds) }
}

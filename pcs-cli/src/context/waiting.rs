//! The option `--wait`.

use std::time::Duration;

use admin::DEFAULT_WAIT_TIMEOUT;
use admin::resource::Location;

use super::{Cli, Context, fail};

impl Context {
    /// Parses `--wait` for a command that deprecates the option. Prints a deprecation warning if
    /// the option is given.
    pub(crate) fn wait(&mut self) -> Cli<Option<Duration>> {
        if self.has("--wait") {
            self.deprecated("Using '--wait' is deprecated. Instead, use the 'pcs status wait' command to wait for the cluster to settle into stable state. Use the 'pcs status query resource' commands to verify that the resource is in the expected state after the wait.");
        }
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

    /// Returns the timeout of a command that always waits.
    pub(crate) fn wait_timeout(&self) -> Cli<Duration> {
        Ok(self.wait_quietly()?.unwrap_or(DEFAULT_WAIT_TIMEOUT))
    }

    /// Waits until the cluster is idle, unless `timeout` is `None`.
    pub(crate) fn wait_until_done(&mut self, timeout: Option<Duration>) -> Cli {
        timeout.map_or(Ok(()), |timeout| self.call(|session| session.wait(timeout)))
    }

    /// Waits unless `timeout` is `None`, and then prints where a resource is active.
    pub(crate) fn wait_and_locate(&mut self, timeout: Option<Duration>, id: &str) -> Cli {
        self.wait_until_done(timeout)?;
        if timeout.is_some() && !self.is_plan() {
            let cib = self.cib()?;
            if pcs::resource::find(&cib, id).is_some() {
                self.progress(&Location::of(&cib, id).to_string());
            }
        }
        Ok(())
    }

    /// Prints where a resource is active, and fails if that contradicts `is_active`.
    pub(crate) fn expect_active(&mut self, id: &str, is_active: bool) -> Cli {
        if self.is_plan() {
            return Ok(());
        }
        // Skip the check if `id` names a tag, which has no location.
        let Some(location) = self.call(|session| session.locate(id))? else { return Ok(()) };
        if location.active.is_empty() == is_active {
            return fail(location.to_string());
        }
        self.progress(&location.to_string());
        Ok(())
    }

    /// Stops resources before they are deleted, unless the command is forced.
    pub(crate) fn stop_before_delete(&mut self, ids: &[String]) -> Cli {
        if self.force() { Ok(()) } else { self.call(|session| session.stop_for_deletion(ids)) }
    }
}

/// Converts a wait timeout in seconds from the command line to a `Duration`. Zero selects the
/// default timeout.
pub(crate) fn wait_timeout(seconds: u64) -> Duration {
    if seconds == 0 { DEFAULT_WAIT_TIMEOUT } else { Duration::from_secs(seconds) }
}

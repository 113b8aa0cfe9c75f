//! Deletes resources after stopping them.

use pcs::Message;
use pcs::resource::Kind;
use pcs::resource::{self, delete, enable};
use status::facts;

use super::leftover::Leftover;
use super::{ResourceError, target_roles};
use crate::progress::TemporaryChange;
use crate::{DEFAULT_WAIT_TIMEOUT, Error, Progress, Result, Session};

#[derive(Clone, Debug)]
pub(crate) struct DeleteRequest {
    pub(crate) ids: Vec<String>,
    /// The kind of all `ids`: ordinary resources or fence devices.
    pub(crate) kind: Kind,
    /// `true` to delete the resources without waiting for them to stop. The cluster then stops them
    /// as orphans.
    pub(crate) force: bool,
}

impl Session {
    /// Stops resources, and then removes them with all references to them.
    pub(crate) fn delete_resources(&mut self, request: &DeleteRequest) -> Result {
        let &DeleteRequest { ref ids, kind, force } = request;
        let cib = self.configuration()?;
        let unknown: Vec<String> =
            ids.iter().filter(|id| resource::find(&cib, id).is_none()).cloned().collect();
        if !unknown.is_empty() {
            let similar = unknown.iter().filter_map(|id| resource::near(&cib, id)).collect();
            return Err(ResourceError::DeleteUnknown { kind, ids: unknown, similar }.into());
        }
        let deletes_devices = kind == Kind::FenceDevice;
        let is_other_kind = |id: &&String| {
            resource::find(&cib, id).is_some_and(|e| resource::is_stonith(e) != deletes_devices)
        };
        let others: Vec<String> = ids.iter().filter(is_other_kind).cloned().collect();
        if !others.is_empty() {
            let kind = if deletes_devices { Kind::Resource } else { Kind::FenceDevice };
            return Err(ResourceError::DeleteOtherKind { kind, ids: others }.into());
        }
        let to_stop = if deletes_devices || force { &[] } else { ids.as_slice() };
        self.stop_and_delete(to_stop, |env| delete::delete(env, ids, deletes_devices, force))
    }

    /// Stops the resources `ids`, and then commits the edit `delete`. An edit that would be refused
    /// stops nothing.
    pub(crate) fn stop_and_delete(
        &mut self,
        ids: &[String],
        delete: impl Fn(&mut pcs::Environment<'_>) -> pcs::Outcome,
    ) -> Result {
        if !ids.is_empty() && self.is_live() {
            self.check_change(&delete)?;
        }
        self.stop_and_then(ids, |session| session.change(delete))
    }

    /// Disables resources in the running cluster, waits until they have stopped, and then runs
    /// `delete`. If either fails, the error or a warning names the resources that are left disabled.
    ///
    /// If the user interrupts the wait, the resources are enabled again.
    pub(crate) fn stop_and_then(
        &mut self,
        ids: &[String],
        delete: impl FnOnce(&mut Self) -> Result,
    ) -> Result {
        if ids.is_empty() || !self.is_live() {
            return delete(self);
        }
        let status = facts::seen(&self.cib_with_histories(ids)?).status;
        if ids.iter().all(|id| facts::nodes_of(&status, id).is_empty()) {
            return delete(self);
        }
        let unmanaged: Vec<String> =
            ids.iter().filter(|id| facts::runs_unmanaged(&status, id)).cloned().collect();
        if !unmanaged.is_empty() {
            return Err(ResourceError::DeleteUnmanaged { ids: unmanaged }.into());
        }
        self.report_step(Progress::StoppingBeforeDeletion { resources: ids.to_vec() });
        let guard = self.guard(&TemporaryChange::StopForDeletion { resources: ids.to_vec() });
        let mut roles = Vec::new();
        self.change(|env| {
            roles = target_roles(&env.cib, ids);
            let outcome = enable::disable(env, ids, true);
            // Keep only the warning that explains why a resource will not stop.
            env.reports
                .retain(|report| matches!(report.message, Message::ResourceUnmanaged { .. }));
            outcome
        })?;
        let stopped = self.wait(DEFAULT_WAIT_TIMEOUT);
        if guard.as_ref().is_some_and(|guard| guard.is_interrupted()) {
            self.restore_target_roles(&roles)
                .map_err(|cause| Leftover::disabled(Kind::Resource, &roles).because_of(&cause))?;
            roles.clear();
        }
        // Drop the interrupt guard now. Its message promises that the resources are enabled again,
        // which no longer happens from here on.
        drop(guard);
        let result = stopped.and_then(|()| self.require_inactive(ids)).and_then(|()| delete(self));
        roles.retain(|(_, role)| !role.as_ref().is_some_and(|r| r.eq_ignore_ascii_case("Stopped")));
        if result.is_err() && !self.is_dry_run() {
            // Somebody may have enabled a resource during the wait.
            self.invalidate_cache();
            if let Ok(cib) = self.configuration() {
                let now = target_roles(&cib, ids);
                roles.retain(|(id, _)| now.contains(&(id.clone(), Some("Stopped".to_owned()))));
            }
        }
        if roles.is_empty() || self.is_dry_run() {
            return result;
        }
        let leftover = Leftover::disabled(Kind::Resource, &roles);
        result.map_err(|error| match error {
            // Callers act on the type of these errors, for example to offer `--force`.
            Error::Timeout
            | Error::Resource(_)
            | Error::Rejected { .. }
            | Error::Unsafe(_)
            | Error::Undo(_) => {
                self.warn(Progress::Action(format!("Warning: {leftover}")));
                error
            }
            _ => leftover.because_of(&error),
        })
    }

    fn require_inactive(&mut self, ids: &[String]) -> Result {
        let ids = self.active_among(ids)?;
        if ids.is_empty() { Ok(()) } else { Err(ResourceError::StillActive { ids }.into()) }
    }

    fn active_among(&mut self, ids: &[String]) -> Result<Vec<String>> {
        let cib = self.cib_with_histories(ids)?;
        Ok(ids.iter().filter(|id| !facts::active_nodes(&cib, id).is_empty()).cloned().collect())
    }
}

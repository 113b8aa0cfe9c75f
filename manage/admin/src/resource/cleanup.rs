//! Forgets the failures or the whole operation history of resources.

use model::{ExitCode, OperationName};
use pcs::history::{self, Forgotten};
use wire::tools::action::{Kind, Target};

use super::ResourceError;
use crate::{Error, Result, Session};

/// A request to forget operations. A field that is `None` selects everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct CleanupRequest {
    pub(crate) resource: Option<String>,
    pub(crate) node: Option<String>,
    pub(crate) operation: Option<String>,
    pub(crate) interval_ms: Option<u64>,
    /// `true` to forget successful operations too, so that the resource is probed again.
    pub(crate) refresh: bool,
}

impl Session {
    /// Forgets failures, as `pcs resource cleanup` does, or histories, as `refresh` does.
    pub(crate) fn clean_up(&mut self, request: &CleanupRequest) -> Result {
        let (resource, node) = (request.resource.as_deref(), request.node.as_deref());
        if let Some(id) = resource {
            let cib = self.configuration()?;
            let exists = pcs::resource::find(&cib, id).is_some();
            // A resource that has been deleted can still have failures.
            if !(exists || (self.is_live() && self.has_history(id)?)) {
                let similar = pcs::resource::near(&cib, id);
                return Err(ResourceError::CleanupUnknown { id: id.to_owned(), similar }.into());
            }
        }
        if self.is_dry_run() {
            let mut result = Forgotten::default();
            let interval_ms = request.interval_ms.unwrap_or_default();
            let operation =
                request.operation.clone().map(|action| OperationName::new(action, interval_ms));
            self.simulate_event(|cib| {
                result = history::forget(cib, resource, node, operation.as_ref(), !request.refresh)
            })?;
            if let Some(dry_run) = self.dry_run().filter(|_| result.has_probes) {
                dry_run.expect_probes();
                for (id, node) in result.unknown {
                    dry_run.warn(format!(
                        "the last operation of {id} on {node} has failed; this plan assumes that \
                         the new probe finds it stopped there"
                    ));
                }
            }
            return Ok(());
        }
        let target = Target {
            resource: resource.unwrap_or_default().to_owned(),
            node: node.unwrap_or_default().to_owned(),
            operation: request.operation.clone().unwrap_or_default(),
            interval_ms: request.interval_ms,
        };
        let (kind, verb) = if request.refresh {
            (Kind::Refresh(target), "refresh")
        } else {
            (Kind::Cleanup(target), "clean up")
        };
        let outcome = self.cluster()?.act(kind)?;
        match ExitCode::from_code(outcome.code) {
            ExitCode::Ok => Ok(()),
            code => {
                let message = format!("Unable to {verb} resource: {}", outcome.message);
                Err(Error::Refused { message, code })
            }
        }
    }
}

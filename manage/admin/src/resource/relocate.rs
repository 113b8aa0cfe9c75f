//! Moves resources to the nodes that they would choose without stickiness.

use std::time::Duration;

use pcs::resource::relocate::{self, Preference};

use super::ResourceError;
use super::leftover::Leftover;
use crate::progress::TemporaryChange;
use crate::{Progress, Result, Session, plan};

impl Session {
    /// Returns the current and the optimal node of the given resources, or of all if `ids` is empty.
    pub fn preferences(&mut self, ids: &[String]) -> Result<Vec<Preference>> {
        let cib = plan::upgrade(self.cib()?)?;
        self.evaluate(cib.clone(), |env| {
            for id in ids.iter().filter(|id| pcs::resource::find(&cib, id).is_none()) {
                let near = pcs::resource::near(&cib, id);
                env.error(pcs::Message::UnableToRelocate { id: id.clone(), near });
            }
            env.checked().map_err(|_| pcs::Failed::ReportedWithoutSummary)
        })?;
        let (now, options) = status::clock::scheduler();
        Ok(relocate::preferences(&cib, ids, now, &options))
    }

    /// Returns the current and the optimal node of each resource that is not on its optimal node.
    pub(crate) fn misplaced(&mut self, ids: &[String]) -> Result<Vec<Preference>> {
        Ok(self.preferences(ids)?.into_iter().filter(Preference::needs_move).collect())
    }

    /// Moves resources to their optimal nodes with temporary constraints, and returns those that moved.
    pub(crate) fn relocate(
        &mut self,
        ids: &[String],
        timeout: Duration,
    ) -> Result<Vec<Preference>> {
        let moving = self.misplaced(ids)?;
        if moving.is_empty() {
            if let Some(dry_run) = self.dry_run() {
                dry_run.record_host_steps(Vec::new());
            }
            return Ok(moving);
        }
        for Preference { resource, optimal, .. } in &moving {
            let node = optimal.clone().unwrap_or_default();
            self.report_step(Progress::Relocating { resource: resource.clone(), node });
        }
        let _guard = self.guard(&TemporaryChange::RelocationConstraints);
        self.change(|env| {
            relocate::constrain(&mut env.cib, &moving);
            Ok(())
        })?;
        self.report_step(Progress::Applying);
        let moved = self.wait(timeout);
        // The constraints are removed even if the wait has failed.
        self.change(|env| {
            relocate::clear(&mut env.cib);
            Ok(())
        })
        .map_err(|cause| {
            let state = "The constraints that move the resources are left in place".to_owned();
            Leftover::new(state, "pcs resource relocate clear".to_owned()).because_of(&cause)
        })?;
        moved?;
        self.report_step(Progress::Applying);
        self.wait(timeout)?;
        if self.is_dry_run() {
            return Ok(moving);
        }
        let ids: Vec<String> = self.misplaced(ids)?.into_iter().map(|left| left.resource).collect();
        if ids.is_empty() { Ok(moving) } else { Err(ResourceError::NotRelocated { ids }.into()) }
    }
}

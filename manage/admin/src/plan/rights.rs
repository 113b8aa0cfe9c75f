//! Keeps a plan from promising a change that the access lists would refuse.

use cib::Element;
use client::live::with_empty_status;
use status::rights::Right;

use crate::{Result, Session};

impl Session {
    /// In the plan of a request, fails if the user lacks `right`.
    pub(crate) fn check_planned_right(&mut self, right: Right) -> Result {
        if self.checks_rights() {
            self.cluster()?.check_right(right, None)?;
        }
        Ok(())
    }

    /// In the plan of a request, fails if the user may not change the configuration to `after`.
    pub(crate) fn check_planned_change(&mut self, after: &Element) -> Result {
        if !self.checks_rights() {
            return Ok(());
        }
        // The daemon knows nothing of the earlier steps, so the patch contains them too.
        let Some(base) = self.dry_run().and_then(|run| run.base().cloned()) else { return Ok(()) };
        let (base, after) = (with_empty_status(base), with_empty_status(after.clone()));
        let patch = cib::patch::diff_unversioned(&base, &after);
        Ok(self.cluster()?.check_right(Right::Patch, Some(&patch))?)
    }

    /// In the plan of a request, fails if the user may not make this change to the status section.
    pub(crate) fn check_planned_event(&mut self, event: impl FnOnce(&mut Element)) -> Result {
        if !self.checks_rights() {
            return Ok(());
        }
        let before = self.cib()?;
        let mut after = before.clone();
        event(&mut after);
        let patch = cib::patch::diff_unversioned(&before, &after);
        Ok(self.cluster()?.check_right(Right::Patch, Some(&patch))?)
    }

    fn checks_rights(&mut self) -> bool {
        self.is_live()
            && !self.host().endpoint.is_root()
            && self.dry_run().is_some_and(|run| run.is_of_request())
    }
}

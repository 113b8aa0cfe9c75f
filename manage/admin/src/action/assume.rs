//! Lets a session read the configuration as it would be after some edits.

use super::{Change, apply};
use crate::plan::DryRun;
use crate::{Result, Session};

/// The state of a session before [`Session::assume`].
#[derive(Debug)]
#[must_use = "the session reads a copy until it is passed to `Session::end_assumption`"]
pub struct Assumption(Option<DryRun>);

impl Change {
    /// Returns `true` if the change only edits the configuration, and so is one commit.
    pub fn is_edit(&self) -> bool {
        self.actions.iter().all(|action| action.class() == action::Class::Edit)
    }
}

impl Session {
    /// Makes the edits of `change` on a copy of the CIB, which the session reads from now on.
    ///
    /// # Errors
    /// Fails if an edit is refused. The session is then unchanged.
    pub fn assume(&mut self, change: &Change) -> Result<Assumption> {
        let copy = DryRun::on(self.cib()?);
        let assumption = Assumption(self.replace_dry_run(Some(copy)));
        let edited = self.within(change, |session, _| {
            change.actions.iter().try_for_each(|action| {
                let parts = apply::resolve(action, &session.cib()?)?;
                parts.iter().try_for_each(|part| session.edit(part, change.force))
            })
        });
        match edited {
            Ok(()) => Ok(assumption),
            Err(error) => {
                self.end_assumption(assumption);
                Err(error)
            }
        }
    }

    /// Discards the copy that [`Self::assume`] has made.
    pub fn end_assumption(&mut self, Assumption(before): Assumption) {
        self.replace_dry_run(before);
    }
}

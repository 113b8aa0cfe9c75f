//! Applies a list of actions.

use super::classes::Class;
use super::commands::Commands;
use super::edit;
use super::kinds::Action;
use crate::plan::DryRun;
use crate::{Result, Session};

impl Session {
    /// Applies actions in their order. Consecutive edits of the configuration are one commit.
    pub(super) fn apply_actions(&mut self, actions: &[Action], force: bool) -> Result {
        let is_edit = |action: &Action| action.class() == Class::Edit;
        let mut applied = 0;
        for group in actions.chunk_by(|one, next| is_edit(one) && is_edit(next)) {
            let result = match group {
                [action] if action.class() == Class::Hosts => {
                    self.operate_hosts(action, force).map_err(|error| error.at_fields_of(action))
                }
                [action] if action.class() == Class::Operation => {
                    self.operate(action, force).map_err(|error| error.at_fields_of(action))
                }
                edits => self.commit_edits(edits, force),
            };
            result.map_err(|error| error.after_sending().after_applying(&actions[..applied]))?;
            applied += group.len();
            // The required version is that before the change, which may have increased it by now.
            self.require_version(None);
            self.invalidate_cache();
        }
        Ok(())
    }

    /// Makes the edits on a copy of the CIB, and commits the copy if all of them succeed.
    fn commit_edits(&mut self, edits: &[Action], force: bool) -> Result {
        let needs_status = |action: &Action| {
            matches!(
                action,
                Action::ResourceMove { node: None, .. }
                    | Action::ResourceBan { node: None, .. }
                    | Action::ClusterApply { .. }
                    | Action::NodeStandby { .. }
                    | Action::NodeMaintenance { .. }
            )
        };
        let before =
            if edits.iter().any(needs_status) { self.cib()? } else { self.configuration()? };
        let outer = self.replace_dry_run(Some(DryRun::on(before.clone())));
        let edited = edits.iter().try_for_each(|action| {
            let resolved = edit::resolve(action, &self.cib()?)?;
            self.edit(&resolved, force).map_err(|error| error.at_fields_of(action))
        });
        let after = edited.and_then(|()| self.cib());
        self.replace_dry_run(outer);
        self.commit(&before, &after?)
    }
}

/// Checks the names in all actions, so that a malformed one stops the change before it begins.
pub(super) fn check_names(actions: &[Action]) -> Result {
    let commands =
        Commands { cib: &cib::edit::empty(), private: &Default::default(), force: false };
    actions.iter().try_for_each(|action| commands.of(action).map(drop))?;
    Ok(())
}

//! Applies the actions of a change, for a caller without a command line.

use std::time::{Duration, Instant};

use action::{Action, Class, ClusterEnable, ClusterStart, ResourceCleanup, ResourceRefresh};
use cib::Element;

use super::error::ActionError;
use super::perform::{Done, Modifiers};
use super::secrets;
use super::settle::SETTLE_TIMEOUT;
use crate::hosts::Offline;
use crate::plan::DryRun;
use crate::{Error, Progress, Result, Session};

/// The time to wait for started nodes to join.
const JOIN_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The time to wait for a new cluster to accept changes, and the interval between the checks.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(60);
const ELECTION_POLL: Duration = Duration::from_millis(100);

/// Returns the modifiers of an action in a change. A forced change skips hosts that do not respond.
pub(super) fn modifiers(action: &Action, force: bool) -> Modifiers {
    let offline = if force { Offline::Skip } else { Offline::Refuse };
    let wait = match action {
        Action::RemoteRemove(_) | Action::GuestRemove(_) => None,
        _ if action.class() == Class::Hosts => Some(JOIN_TIMEOUT),
        _ => Some(SETTLE_TIMEOUT),
    };
    Modifiers { force, offline, wait }
}

/// Returns the actions that have the effect of `action` on this configuration, and a command each.
pub(super) fn resolve(action: &Action, cib: &Element) -> Result<Vec<Action>, ActionError> {
    let mut action = action.clone();
    secrets::drop_masks(&mut action, cib)?;
    Ok(action.resolve(cib))
}

/// Checks the names in all actions, so that a malformed one stops the change before it begins.
pub(super) fn check_names(actions: &[Action]) -> Result<(), ActionError> {
    if actions.len() > 1 && actions.contains(&action::ConfigUndo::default().into()) {
        let message = "An undo among other actions needs a version.";
        return Err(ActionError::field("version", message));
    }
    let cib = cib::edit::empty();
    let mut all =
        actions.iter().flat_map(|action| [action.clone()].into_iter().chain(action.resolve(&cib)));
    match all.find_map(|action| action.command_line(&cib, false).error().cloned()) {
        Some(error) => Err(ActionError::field(&error.field, error.message)),
        None => Ok(()),
    }
}

fn is_edit(action: &Action) -> bool {
    action.class() == Class::Edit
}

/// Splits actions into the parts that are each applied as a whole, or not at all.
pub(super) fn groups(actions: &[Action]) -> impl Iterator<Item = &[Action]> {
    actions.chunk_by(|one, next| is_edit(one) && is_edit(next))
}

impl Session {
    /// Applies actions in their order. Consecutive edits of the configuration are one commit.
    pub(super) fn apply_actions(&mut self, actions: &[Action], force: bool) -> Result {
        let mut applied = 0;
        for group in groups(actions) {
            let result = match group {
                [action] if !is_edit(action) => {
                    self.apply_one(action, force).map_err(|error| error.at_fields_of(action))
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
        let needs_status = |action: &Action| match action {
            Action::ResourceMove(request) => request.node.is_none(),
            Action::ResourceBan(request) => request.node.is_none(),
            Action::ClusterApply(_) | Action::NodeStandby(_) | Action::NodeMaintenance(_) => true,
            _ => false,
        };
        let before =
            if edits.iter().any(needs_status) { self.cib()? } else { self.configuration()? };
        let outer = self.replace_dry_run(Some(DryRun::on(before.clone())));
        let edited = edits.iter().try_for_each(|action| {
            let parts = resolve(action, &self.cib()?)?;
            parts
                .iter()
                .try_for_each(|part| self.edit(part, force))
                .map_err(|error| error.at_fields_of(action))
        });
        let after = edited.and_then(|()| self.cib());
        self.replace_dry_run(outer);
        self.commit(&before, &after?)
    }

    /// Applies an action that is more than an edit.
    fn apply_one(&mut self, action: &Action, force: bool) -> Result {
        // Only a deletion depends on the configuration, and other actions must work without one.
        let cib = match action {
            Action::ResourceDelete(_) => self.configuration()?,
            _ => cib::edit::empty(),
        };
        resolve(action, &cib)?.iter().try_for_each(|part| self.perform_and_report(part, force))
    }

    /// Performs an action. A change cannot ask questions, so this also checks the confirmations in
    /// the action, and reports the steps that `pcs` would print.
    pub(super) fn perform_and_report(&mut self, action: &Action, force: bool) -> Result {
        self.check_request(action)?;
        let modifiers = &modifiers(action, force);
        match action {
            Action::NodeFence(fence) => self.announce(format!("Fencing {}", fence.node)),
            Action::FenceDeviceTest(test) => self.announce(format!("Testing {}", test.device)),
            Action::ClusterSetup(setup)
                if setup.is_plain() && self.has_cluster(&setup.name, &setup.nodes) =>
            {
                self.announce(format!("The cluster {} exists already", setup.name));
                self.perform(&ClusterEnable::default().into(), modifiers)?;
                self.perform(&ClusterStart::default().into(), modifiers)?;
                return self.await_election();
            }
            _ => {}
        }
        match (action, self.perform(action, modifiers)?) {
            (Action::ClusterSetup(_), _) => self.await_election()?,
            (Action::NodeFence(fence), _) => self.announce(format!("{} is fenced", fence.node)),
            (Action::NodeConfirmOff(off), _) => {
                self.announce(format!("{} counts as off", off.node))
            }
            (Action::FenceDeviceTest(test), _) => {
                self.announce(format!("The fence device {} responds.", test.device))
            }
            (Action::ResourceMove(request), Done::Moved(outcome)) => {
                let advice = "To make it stay, give it a higher resource-stickiness, or move it \
                              with the option \"Keep a constraint\".";
                if !outcome.stayed && self.is_dry_run() {
                    self.warn(Progress::Action(format!(
                        "Warning: {} does not stay where it is moved to, because the cluster \
                         prefers another node. It moves again at once, with a second outage. {advice}",
                        request.resource
                    )));
                } else if !outcome.stayed {
                    let failure = format!(
                        "{} did not stay where it was moved to, because the cluster prefers \
                         another node. The {}. {advice}",
                        request.resource, outcome.location
                    );
                    return Err(Error::OperationsFailed { failures: vec![failure] });
                }
                self.announce(format!("The {}", outcome.location));
            }
            (_, Done::Restarted(id)) => self.announce(format!("{id} has restarted")),
            (_, Done::Reloaded(message)) => self.announce(message),
            (_, Done::Plain | Done::Moved(_) | Done::Relocated(_)) => {}
        }
        Ok(())
    }

    /// Makes the checks that `pcs` makes by its options and prompts.
    fn check_request(&mut self, action: &Action) -> Result {
        let works_on_files = action.class() == Class::Edit
            || matches!(
                action,
                Action::ResourceDelete(_)
                    | Action::DirectorDelete(_)
                    | Action::BoothDelete(_)
                    | Action::ClusterImport(_)
                    | Action::FenceDeviceTest(_)
                    | Action::RemoteAdd(_)
                    | Action::RemoteRemove(_)
                    | Action::GuestAdd(_)
                    | Action::GuestRemove(_)
            );
        // A session on a CIB file must not act on the cluster of this host.
        if !(works_on_files || self.is_live() || self.is_dry_run()) {
            return Err(Error::NeedsCluster);
        }
        match action {
            Action::ClusterDestroy(destroy) => self.require_name(&destroy.name),
            Action::NodeConfirmOff(confirm) => self.check_absent(&confirm.node),
            Action::ResourceCleanup(ResourceCleanup { node: Some(node), .. })
            | Action::ResourceRefresh(ResourceRefresh { node: Some(node), .. })
                if self.is_dry_run()
                    && !pcs::node::all_names(&self.configuration()?).contains(node) =>
            {
                Err(Error::UnknownNode(node.clone()))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn require_name(&self, name: &str) -> Result {
        let actual =
            pcs::cluster::config::view(&self.host().corosync_conf()?.document).cluster_name;
        if actual == name {
            return Ok(());
        }
        Err(ActionError::field("name", format!("This cluster is called '{actual}', not '{name}'."))
            .into())
    }

    /// Tells in the plan, and not only after it, that the cluster refuses to confirm a member.
    fn check_absent(&mut self, node: &str) -> Result {
        if !self.is_live() || !self.is_dry_run() {
            return Ok(());
        }
        let info = self.cluster()?.info()?;
        if info.nodes.iter().any(|one| one.name == node && one.member)
            || info.remote_nodes.iter().any(|one| one.name == node && one.is_connected)
        {
            let message = format!("{node} is not off: its heartbeats arrive. Fence it instead.");
            return Err(ActionError::field("node", message).into());
        }
        Ok(())
    }

    /// Waits a limited time until the new cluster accepts changes, if this host is one of its nodes.
    fn await_election(&mut self) -> Result {
        self.disconnect();
        self.invalidate_cache();
        let begin = Instant::now();
        while self.is_running()? && begin.elapsed() < ELECTION_TIMEOUT {
            let cluster = self.cluster()?;
            if cluster.info()?.dc_has_log {
                break;
            }
            cluster.pause(ELECTION_POLL);
            self.disconnect();
        }
        Ok(())
    }

    /// Reports a step, except in a dry run.
    pub(super) fn announce(&self, text: String) {
        self.report_step(Progress::Action(text));
    }
}

//! Performs the actions that send requests to the running cluster, or wait for it.

use std::collections::BTreeMap;

use action::{Action, ClusterImport, ImportFile, ResourceCleanup, ResourceMove, ResourceRefresh};
use pcs::remote;
use status::rights::Right;

use super::perform::{Done, Modifiers};
use crate::booth::TicketRequest;
use crate::import::{ImportInput, ImportRequest};
use crate::plan::FenceAction;
use crate::quorum::RecoveryRequest;
use crate::resource::{
    CleanupRequest, DeleteRequest, MoveRequest, RestartRequest, RestartScope, RestartTimeout,
};
use crate::{Progress, Result, Session};

impl ImportInput {
    /// Builds the input of an import from files, and from the node name for each IP address. Files
    /// that the texts refer to are not read.
    pub fn of_texts(files: &[ImportFile], addresses: &BTreeMap<String, String>) -> Result<Self> {
        let mut input = Self::default();
        input.hides_private = true;
        for file in files {
            input.add_text(&file.name, file.node.as_deref(), file.text.as_bytes())?;
        }
        addresses.iter().for_each(|(address, node)| input.add_address(node, address));
        Ok(input)
    }
}

pub(super) fn import_request(import: &ClusterImport, force: bool) -> Result<ImportRequest> {
    let input = ImportInput::of_texts(&import.files, &import.addresses)?;
    let password = import.password.clone().filter(|password| !password.is_empty());
    Ok(ImportRequest { input, apply: true, force, password })
}

/// Returns the permission that the node daemon requires for the request of an action.
fn needed_right(action: &Action) -> Option<Right> {
    match action {
        Action::ResourceCleanup(_) | Action::ResourceRefresh(_) => Some(Right::Status),
        Action::NodeFence(_)
        | Action::NodeConfirmOff(_)
        | Action::QuorumUnblock(_)
        | Action::QuorumRecover(_)
        | Action::ExpectedVotes(_)
        | Action::FenceHistoryCleanup(_) => Some(Right::Manage),
        _ => None,
    }
}

impl Session {
    /// Performs an action of the class `Operation`, or simulates it in a dry run.
    pub(super) fn operate(&mut self, action: &Action, modifiers: &Modifiers) -> Result<Done> {
        let (force, timeout) = (modifiers.force, modifiers.step_timeout());
        if let Some(right) = needed_right(action) {
            self.check_planned_right(right)?;
        }
        match action {
            Action::NodeFence(fence) => {
                self.fence(
                    &fence.node,
                    if fence.off { FenceAction::Off } else { FenceAction::Reboot },
                )?;
            }
            Action::NodeConfirmOff(confirm) => self.confirm_off(&confirm.node)?,
            Action::QuorumUnblock(unblock) => {
                self.continue_without(&unblock.nodes, RecoveryRequest::Unblock)?
            }
            Action::QuorumRecover(recover) => {
                self.continue_without(
                    &recover.nodes,
                    RecoveryRequest::Recover { lost: recover.nodes.clone() },
                )?;
            }
            Action::ClusterImport(import) => {
                let outcome = self.import(&import_request(import, force)?)?;
                let skipped = outcome.applied.iter().flat_map(|applied| applied.skipped_text());
                skipped.for_each(|text| self.warn(Progress::Action(text)));
                self.report_remarks(&outcome.plan);
            }
            Action::RemoteAdd(add) => {
                self.add_remote_node(&add.node, modifiers, |env, address| {
                    add.add(env, address, force)
                })?;
            }
            Action::GuestAdd(add) => {
                self.add_remote_node(&add.node, modifiers, |env, address| add.add(env, address))?;
            }
            Action::RemoteRemove(remove) => {
                let matching = |cib: &_| remote::matching_remotes(cib, &remove.node);
                self.remove_remote_nodes(matching, modifiers, |env| action.edit(env, force))?;
            }
            Action::GuestRemove(remove) => {
                let matching = |cib: &_| remote::matching_guests(cib, &remove.node);
                self.remove_remote_nodes(matching, modifiers, |env| action.edit(env, force))?;
            }
            Action::ResourceDelete(delete) => {
                let kind = delete.kind(&self.configuration()?);
                self.delete_resources(&DeleteRequest {
                    ids: delete.resource.to_vec(),
                    kind,
                    force,
                })?;
            }
            Action::ConfigUndo(request) => {
                let change = self.undo(request, force)?;
                if self.is_dry_run() {
                    self.warn(Progress::Action(format!("This undoes {change}")));
                }
            }
            Action::DirectorDelete(delete) => self.delete_director(&delete.director, force)?,
            Action::BoothDelete(delete) => self.delete_booth_resources(delete, force)?,
            Action::ResourceRestart(restart) => {
                let request = RestartRequest {
                    resource: restart.resource.clone(),
                    node: restart.node.clone(),
                    scope: RestartScope::Outermost,
                    timeout: RestartTimeout::PerStep(timeout),
                };
                return self.restart_resource(&request).map(Done::Restarted);
            }
            Action::ResourceMove(request) => {
                let ResourceMove { resource, node, promoted, .. } = request.clone();
                return self
                    .move_resource(&MoveRequest { resource, node, promoted, timeout })
                    .map(Done::Moved);
            }
            Action::ResourceRelocate(relocate) => {
                return self.relocate(&relocate.resources, timeout).map(Done::Relocated);
            }
            Action::ResourceCleanup(cleanup) => {
                let ResourceCleanup { resource, node, operation, interval_seconds } =
                    cleanup.clone();
                let interval_ms = interval_seconds.map(|seconds| seconds.saturating_mul(1_000));
                self.clean_up(&CleanupRequest {
                    resource,
                    node,
                    operation,
                    interval_ms,
                    refresh: false,
                })?;
            }
            Action::ResourceRefresh(refresh) => {
                let ResourceRefresh { resource, node, .. } = refresh.clone();
                self.clean_up(&CleanupRequest {
                    resource,
                    node,
                    refresh: true,
                    ..Default::default()
                })?;
            }
            Action::FenceDeviceTest(test) => self.test_fence_device(&test.device)?,
            Action::FenceHistoryCleanup(_) if self.is_dry_run() => {}
            _ => self.send_request(action, modifiers)?,
        }
        Ok(Done::Plain)
    }

    fn send_request(&mut self, action: &Action, modifiers: &Modifiers) -> Result {
        match action {
            Action::FenceHistoryCleanup(cleanup) => self.forget_fencings(cleanup.node.as_deref()),
            Action::FenceDisksUpdate(update) => self.update_disks(update, modifiers.offline),
            Action::NodeClear(clear) => self.clear_node(&clear.node),
            Action::ExpectedVotes(expected) => self.set_expected_votes(expected.votes),
            Action::TicketGrant(grant) => {
                let instance = self.named_booth(grant.instance.as_deref())?;
                self.request_ticket(
                    &instance,
                    TicketRequest::Grant,
                    &grant.ticket,
                    grant.site.as_deref(),
                )
            }
            Action::TicketRevoke(revoke) => {
                let instance = self.named_booth(revoke.instance.as_deref())?;
                self.request_ticket(
                    &instance,
                    TicketRequest::Revoke,
                    &revoke.ticket,
                    revoke.site.as_deref(),
                )
            }
            Action::TicketStandby(standby) => self.set_ticket_standby(&standby.ticket, true),
            Action::TicketUnstandby(unstandby) => self.set_ticket_standby(&unstandby.ticket, false),
            Action::TicketCleanup(cleanup) => {
                self.clean_up_ticket(&cleanup.ticket, modifiers.force)
            }
            _ => unreachable!("only an action of the class `Operation` is passed here"),
        }
    }

    /// Reports the importer's notes, which list the work that remains for a person.
    pub(super) fn report_remarks(&self, plan: &import::Plan) {
        if !plan.remarks.is_empty() {
            self.warn(Progress::Action(plan.remarks_text().trim_end().to_owned()));
        }
    }
}

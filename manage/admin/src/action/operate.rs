//! Performs the actions that send requests to the running cluster, or wait for it.

use super::error::ActionError;
use super::kinds::{Action, ImportFile, Options};
use super::lookup;
use super::settle::SETTLE_TIMEOUT;
use crate::import::{ImportInput, ImportRequest};
use crate::plan::FenceAction;
use crate::quorum::RecoveryRequest;
use crate::resource::{
    CleanupRequest, DeleteRequest, Kind, MoveRequest, RestartRequest, RestartScope, RestartTimeout,
};
use crate::{Error, Progress, Result, Session};

impl ImportFile {
    /// Builds the input of an import from files, and from the node name for each IP address.
    pub fn input(files: &[Self], addresses: &Options) -> Result<ImportInput> {
        let mut input = ImportInput::default();
        input.hides_private = true;
        for file in files {
            input.add_text(&file.name, file.node.as_deref(), file.text.as_bytes())?;
        }
        addresses.iter().for_each(|(address, node)| input.add_address(node, address));
        Ok(input)
    }
}

/// Builds the request for an import. Files that the texts refer to are not read.
pub(super) fn import_request(
    files: &[ImportFile],
    addresses: &Options,
    password: Option<&String>,
    force: bool,
) -> Result<ImportRequest> {
    let input = ImportFile::input(files, addresses)?;
    let password = password.filter(|password| !password.is_empty()).cloned();
    Ok(ImportRequest { input, apply: true, force, password })
}

impl Session {
    /// Performs an action of the class `Operation`, or simulates it in a dry run.
    pub(super) fn operate(&mut self, action: &Action, force: bool) -> Result {
        match action {
            Action::NodeFence { node, off } => {
                self.require_cluster()?;
                self.announce(format!("Fencing {node}"));
                self.fence(node, if *off { FenceAction::Off } else { FenceAction::Reboot })?;
                self.announce(format!("{node} is fenced"));
            }
            Action::NodeConfirmOff { node } => {
                self.require_cluster()?;
                self.check_absent(node)?;
                self.confirm_off(node)?;
                self.announce(format!("{node} counts as off"));
            }
            Action::QuorumUnblock { nodes } => {
                self.continue_without(nodes, RecoveryRequest::Unblock)?
            }
            Action::QuorumRecover { nodes } => {
                self.continue_without(nodes, RecoveryRequest::Recover { lost: nodes.clone() })?;
            }
            Action::ClusterImport { files, addresses, password } => {
                let outcome =
                    self.import(&import_request(files, addresses, password.as_ref(), force)?)?;
                let skipped = outcome.applied.iter().flat_map(|applied| applied.skipped_text());
                skipped.for_each(|text| self.warn(Progress::Action(text)));
                self.report_remarks(&outcome.plan);
            }
            Action::ResourceDelete { resource } => {
                let is_device = lookup::is_fence_device(&self.configuration()?, resource);
                let kind = if is_device { Kind::FenceDevice } else { Kind::Resource };
                self.delete_resources(&DeleteRequest { ids: vec![resource.clone()], kind, force })?;
            }
            Action::DirectorDelete { director } => self.delete_director(director, force)?,
            Action::ResourceRestart { resource, node } => {
                self.require_cluster()?;
                let id = self.restart_resource(&RestartRequest {
                    resource: resource.clone(),
                    node: node.clone(),
                    scope: RestartScope::Outermost,
                    timeout: RestartTimeout::PerStep(SETTLE_TIMEOUT),
                })?;
                self.announce(format!("{id} has restarted"));
            }
            Action::ResourceMove { resource, node, promoted, .. } => {
                self.require_cluster()?;
                let (resource, node, promoted) = (resource.clone(), node.clone(), *promoted);
                let request = MoveRequest { resource, node, promoted, timeout: SETTLE_TIMEOUT };
                let outcome = self.move_resource(&request)?;
                if !outcome.stayed {
                    self.warn(Progress::Action(format!(
                        "Warning: {} does not stay where it is moved to, because another node has \
                         a higher score. It moves again at once, with a second outage. To make it \
                         stay, move it with the option \"Keep a constraint\".",
                        request.resource
                    )));
                }
                self.announce(format!("The {}", outcome.location));
            }
            Action::ResourceCleanup { resource, node } => {
                self.forget(resource.as_ref(), node.as_ref(), false)?
            }
            Action::ResourceRefresh { resource, node } => {
                self.forget(Some(resource), node.as_ref(), true)?
            }
            Action::FenceDeviceTest { device } => {
                self.announce(format!("Testing {device}"));
                self.test_fence_device(device)?;
                self.announce(format!("The fence device {device} responds."));
            }
            Action::FenceHistoryCleanup { .. } if self.is_dry_run() => {}
            Action::FenceHistoryCleanup { node } => {
                self.require_cluster()?;
                self.forget_fencings(node.as_deref())?;
            }
            _ => unreachable!("only an action of the class `Operation` is passed here"),
        }
        Ok(())
    }

    fn forget(
        &mut self,
        resource: Option<&String>,
        node: Option<&String>,
        refresh: bool,
    ) -> Result {
        self.require_cluster()?;
        if let Some(node) = node
            && !pcs::node::all_names(&self.configuration()?).contains(node)
            && self.is_dry_run()
        {
            return Err(Error::UnknownNode(node.clone()));
        }
        let (resource, node) = (resource.cloned(), node.cloned());
        self.clean_up(&CleanupRequest { resource, node, refresh, ..CleanupRequest::default() })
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

    /// Keeps a session on a CIB file from acting on the cluster of this host.
    pub(super) fn require_cluster(&self) -> Result {
        if self.is_live() || self.is_dry_run() { Ok(()) } else { Err(Error::NeedsCluster) }
    }

    /// Reports a step, except in a dry run.
    pub(super) fn announce(&self, text: String) {
        self.report_step(Progress::Action(text));
    }

    /// Reports the importer's notes, which list the work that remains for a person.
    pub(super) fn report_remarks(&self, plan: &import::Plan) {
        if !plan.remarks.is_empty() {
            self.warn(Progress::Action(plan.remarks_text().trim_end().to_owned()));
        }
    }
}

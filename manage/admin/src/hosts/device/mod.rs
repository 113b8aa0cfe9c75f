//! Adds, changes and removes the quorum device of a cluster.

mod certificates;
mod check;
pub(super) mod error;
pub(super) mod progress;
mod votes;

use corosync_conf::{Conf, Document};
use model::feature::Feature;
use model::quorum_device::DeviceTls;
use pcs::cluster::device::{self, DeviceRequest};
use pcs::cluster::device_check::CheckCredentials;
use pcs::{Outcome, Report};

pub use self::certificates::{DeviceCredentials, device_certificate};
pub use self::check::check_device;
pub use self::error::DeviceError;
pub use self::progress::DeviceProgress;
use super::conf::update_steps;
use super::requests::names;
use super::{ConfChange, HostProgress, HostsError, Offline, RemoteHost};
use crate::plan::HostStep;
use crate::{Result, Session};

/// A change of the quorum device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceChange {
    Add(DeviceRequest),
    /// Changes options. A request that names the `host` also renews the nodes' certificates.
    Update(DeviceRequest),
    RemoveHeuristics,
    Remove,
}

impl DeviceChange {
    pub(crate) fn apply(&self, conf: &mut Document, reports: &mut Vec<Report>) -> Outcome {
        match self {
            Self::Add(request) => device::add(conf, request, reports),
            Self::Update(request) => device::update(conf, request, reports),
            Self::RemoveHeuristics => device::remove_heuristics(conf),
            Self::Remove => device::remove(conf),
        }
    }

    fn names_host(&self) -> bool {
        let (Self::Add(request) | Self::Update(request)) = self else { return false };
        request.options.iter().any(|(name, _)| name == "host")
    }
}

impl Session {
    /// Changes the quorum device of the running or stopped cluster, and reports whether the device
    /// then votes.
    ///
    /// # Errors
    /// Unless `force` is set, fails if the running nodes could lose quorum by the change, or if
    /// they cannot use the device after an update. An error before corosync.conf is sent leaves the
    /// nodes as they were.
    pub(crate) fn change_quorum_device(
        &mut self,
        change: &DeviceChange,
        force: bool,
        offline: Offline,
    ) -> Result<ConfChange> {
        if self.host().conf_file.is_detached() {
            return self.change_corosync_conf(offline, |conf, reports| change.apply(conf, reports));
        }
        let before = self.host().corosync_conf()?;
        let mut document = before.document.clone();
        self.validate(|reports| change.apply(&mut document, reports))?;
        let issuer = self.certificate_issuer(change, &before, &load(&document)?)?;
        if issuer.is_none() && document.to_string() == before.document.to_string() {
            self.plan_on_hosts(Vec::new);
            return Ok(ConfChange::Unchanged);
        }
        let all = self.host().cluster_peers()?;
        let peers = self.reachable(all.clone(), offline)?;
        self.require_newest_conf(&peers, &document)?;
        match change {
            DeviceChange::Add(_) => self.require_device_support(&peers)?,
            DeviceChange::Remove => self.keep_sbd_effective(&mut document, &peers)?,
            DeviceChange::Update(_) | DeviceChange::RemoveHeuristics => {}
        }
        let after = load(&document)?;
        if !force {
            self.require_quorum_under(&after, &peers)?;
        }
        let is_checked = !force && matches!(change, DeviceChange::Update(_));
        if is_checked {
            let credentials =
                if issuer.is_some() { CheckCredentials::Pending } else { CheckCredentials::Stored };
            self.require_usable_device(&before, &after, &peers, &credentials)?;
        }
        let removes = *change == DeviceChange::Remove;
        if self.plan_on_hosts(|| steps(issuer.as_ref(), removes, &peers, &before, &after)) {
            return Ok(ConfChange::Distributed(names(&peers)));
        }
        if let Some(issuer) = &issuer {
            self.set_up_certificates(issuer, &after, &peers, |new| {
                if !is_checked {
                    return Ok(());
                }
                let new = CheckCredentials::New { ca: new.ca.clone(), pkcs12: new.pkcs12.clone() };
                self.require_usable_device(&before, &after, &peers, &new)
            })?;
        }
        self.update_conf(&peers, &mut document).map_err(|cause| match &issuer {
            Some(issuer) => HostsError::DeviceChangeIncomplete {
                issuer: issuer.name.clone(),
                cause: Box::new(cause),
            },
            None => cause,
        })?;
        match &after.quorum.device {
            Some(device) => {
                let skipped: Vec<String> =
                    names(&all).into_iter().filter(|name| !names(&peers).contains(name)).collect();
                if issuer.is_some() && !skipped.is_empty() {
                    let host = device.host.clone();
                    self.report_device(DeviceProgress::NodesSkipped { nodes: skipped, host });
                }
                self.report_device_votes(device, &peers)?;
            }
            None => self.remove_certificates(&peers)?,
        }
        Ok(ConfChange::Distributed(names(&peers)))
    }

    /// Gives the nodes a certificate for the cluster name in `renamed`, if the cluster has a quorum
    /// device that uses TLS.
    pub(super) fn renew_device_certificates(&self, renamed: &Document, offline: Offline) -> Result {
        let conf = load(renamed)?;
        let device = conf.quorum.device.as_ref().filter(|device| device.tls != DeviceTls::Off);
        let Some(device) = device else { return Ok(()) };
        let peers = self.reachable(self.host().cluster_peers()?, offline)?;
        self.require_newest_conf(&peers, renamed)?;
        Ok(self.set_up_certificates(&self.device_host(&device.host)?, &conf, &peers, |_| Ok(()))?)
    }

    pub(super) fn report_device(&self, progress: DeviceProgress) {
        self.notify(HostProgress::Device(progress));
    }

    /// Checks the new device settings, and returns the device's host if the change needs new
    /// certificates from it.
    fn certificate_issuer(
        &self,
        change: &DeviceChange,
        before: &Conf,
        after: &Conf,
    ) -> Result<Option<RemoteHost>, HostsError> {
        let Some(device) = &after.quorum.device else { return Ok(None) };
        if !after.arbitrators().is_empty() {
            let nodes = pcs::cluster::arbitrator::names(&after.document);
            return Err(HostsError::from(DeviceError::HasArbitrator {
                nodes: Vec::from_iter(nodes),
            }));
        }
        require_valid_device(before, after)?;
        let had_tls = before.quorum.device.as_ref().is_some_and(|one| one.tls != DeviceTls::Off);
        if device.tls == DeviceTls::Off || (had_tls && !change.names_host()) {
            return Ok(None);
        }
        match self.device_host(&device.host) {
            // The new name may belong to the same machine.
            Err(HostsError::UnknownHosts { .. }) if had_tls => {
                self.report_device(DeviceProgress::CertificatesKept { host: device.host.clone() });
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    fn require_device_support(&self, peers: &[RemoteHost]) -> Result<(), HostsError> {
        let nodes = self.nodes_without_feature(peers, Feature::QuorumDevices)?;
        if nodes.is_empty() { Ok(()) } else { Err(DeviceError::OldVersion { nodes }.into()) }
    }

    /// Checks that a new node can use the cluster's quorum device, and returns the credentials that
    /// it needs for that.
    pub(super) fn device_credentials_for(
        &self,
        newcomer: &[RemoteHost],
        before: &Conf,
        after: &Document,
    ) -> Result<Option<DeviceCredentials>, HostsError> {
        let Some(device) = &before.quorum.device else { return Ok(None) };
        require_valid_device(before, &load(after)?)?;
        self.require_device_support(newcomer)?;
        let credentials = DeviceCredentials::read(&self.host().paths)?;
        if credentials.is_none() && device.tls != DeviceTls::Off {
            let (nodes, host) = (names(newcomer), device.host.clone());
            self.report_device(DeviceProgress::NodesSkipped { nodes, host });
        }
        Ok(credentials)
    }
}

fn load(document: &Document) -> Result<Conf, HostsError> {
    Ok(corosync_conf::load(document.to_string(), "the new corosync.conf")?)
}

/// Fails if a change gives the device an error that it did not have before.
fn require_valid_device(before: &Conf, after: &Conf) -> Result<(), DeviceError> {
    let error = |conf: &Conf| conf.quorum.device.as_ref().and_then(|device| device.error.clone());
    match error(after) {
        Some(new) if error(before).as_ref() != Some(&new) => Err(DeviceError::Invalid(new)),
        _ => Ok(()),
    }
}

fn steps(
    issuer: Option<&RemoteHost>,
    removes: bool,
    peers: &[RemoteHost],
    before: &Conf,
    after: &Conf,
) -> Vec<HostStep> {
    let issue = issuer.map(|issuer| HostStep::WriteDeviceCertificates {
        issuer: issuer.name.clone(),
        hosts: names(peers),
    });
    let remove = removes.then(|| HostStep::RemoveDeviceCertificates { hosts: names(peers) });
    let update = update_steps(peers, &before.document, &after.document);
    issue.into_iter().chain(update).chain(remove).collect()
}

//! Gets the cluster's certificate from the quorum device, and distributes it to the nodes.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use client::peers::send_request;
use corosync_conf::Conf;
use model::Paths;
use pcs::cluster::protocol::{DeviceCertificate, Request};
use qdevice::certificates::{self, CertificateError};

use super::{DeviceError, DeviceProgress};
use crate::Session;
use crate::hosts::{
    ActionFailure, FailureCause, Fields, HostAction, HostFailure, HostProgress, HostsError,
    RemoteHost, run,
};

/// The files with which a node and its quorum device authenticate each other. All nodes share them.
#[derive(Clone, PartialEq, Eq)]
pub struct DeviceCredentials {
    /// The certificate of the device's certificate authority, in PEM.
    pub ca: Vec<u8>,
    /// The cluster's key and certificate, in PKCS#12.
    pub pkcs12: Vec<u8>,
}

impl fmt::Debug for DeviceCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeviceCredentials").finish_non_exhaustive()
    }
}

impl From<CertificateError> for HostsError {
    fn from(error: CertificateError) -> Self {
        DeviceError::Certificate(model::with_causes(&error)).into()
    }
}

impl DeviceCredentials {
    /// Reads the credentials of this node. Returns `None` if it has no certificate database.
    pub fn read(paths: &Paths) -> Result<Option<Self>, HostsError> {
        let database = paths.qdevice_nssdb();
        if !certificates::is_initialized(&database) {
            return Ok(None);
        }
        let (ca, pkcs12) = certificates::export(&database)?;
        Ok(Some(Self { ca, pkcs12 }))
    }
}

/// Creates a private directory for a certificate database that is needed only briefly.
pub(super) fn scratch_directory() -> Result<tempfile::TempDir, DeviceError> {
    tempfile::tempdir().map_err(|error| {
        DeviceError::Certificate(format!("cannot create a temporary directory: {error}"))
    })
}

/// Returns the state of this node's certificate for the quorum device.
pub fn device_certificate(paths: &Paths) -> DeviceCertificate {
    let unusable = |reason: String| DeviceCertificate::Unusable { reason };
    match certificates::load(&paths.qdevice_nssdb()) {
        Ok(credentials) => match credentials.cluster_name() {
            Some(cluster_name) => {
                DeviceCertificate::Present { cluster_name, expires: credentials.expires() }
            }
            None => unusable("the database has only the device's own certificate".to_owned()),
        },
        Err(error) => unusable(model::with_causes(&error)),
    }
}

impl Session {
    /// Finds the device's host among the known hosts, by its name or else by its address.
    pub(super) fn device_host(&self, host: &str) -> Result<RemoteHost, HostsError> {
        let known = self.host().known_hosts()?.known_hosts;
        let by_address =
            || known.iter().find(|(_, one)| one.dest_list.iter().any(|place| place.addr == host));
        match known.get_key_value(host).or_else(by_address) {
            Some((name, host)) => Ok(RemoteHost { name: name.clone(), host: host.clone() }),
            None => Err(HostsError::UnknownHosts { names: vec![host.to_owned()] }),
        }
    }

    /// Gives the nodes a new certificate from `issuer` for the cluster name in `conf`, if `check`
    /// accepts it. If a node fails, all nodes get back what this node had.
    pub(super) fn set_up_certificates(
        &self,
        issuer: &RemoteHost,
        conf: &Conf,
        peers: &[RemoteHost],
        check: impl FnOnce(&DeviceCredentials) -> Result<(), HostsError>,
    ) -> Result<(), HostsError> {
        self.require_real_run()?;
        self.report_device(DeviceProgress::SettingUpCertificates);
        let credentials =
            self.issue(issuer, conf.totem.cluster_name.as_deref().unwrap_or_default())?;
        check(&credentials)?;
        let had_device = self.host().corosync_conf()?.quorum.device.is_some();
        let previous = DeviceCredentials::read(&self.host().paths).ok().flatten();
        let Err(error) = self.install_credentials(peers, &credentials) else { return Ok(()) };
        // The nodes that have just failed are likely to fail again, which changes nothing.
        let _failures = match previous {
            Some(previous) => self.send_credentials(peers, &previous)?,
            None if had_device => Vec::new(),
            None => self.send_quietly(peers, Request::DestroyDeviceStorage, &Fields::new())?,
        };
        Err(error)
    }

    /// Creates a key, and makes the device sign its certificate. No node is changed.
    fn issue(&self, issuer: &RemoteHost, cluster: &str) -> Result<DeviceCredentials, HostsError> {
        let ca = self.ask_issuer(issuer, Request::GetDeviceCa, &Fields::new())?;
        let scratch = scratch_directory()?;
        let database = scratch.path().join("nssdb");
        certificates::initialize(&database, &ca)?;
        let request = STANDARD.encode(certificates::request(&database, cluster)?);
        let fields = vec![("certificate_request", request), ("cluster_name", cluster.to_owned())];
        let signed = self.ask_issuer(issuer, Request::SignDeviceRequest, &fields)?;
        Ok(DeviceCredentials { ca, pkcs12: certificates::join(&database, &signed)? })
    }

    /// Sends a request to the device's host, and decodes the response.
    fn ask_issuer(
        &self,
        issuer: &RemoteHost,
        request: Request,
        fields: &Fields,
    ) -> Result<Vec<u8>, HostsError> {
        let failed =
            |cause| DeviceError::NotIssued(HostFailure { host: issuer.name.clone(), cause });
        let response = run(send_request(issuer, request, fields, self.host().timeout()))?;
        let body = response.map_err(|error| failed(FailureCause::Request(error)))?.body;
        // The original pcsd breaks the text into lines.
        let decoded = STANDARD.decode(body.split_whitespace().collect::<String>());
        Ok(decoded
            .map_err(|error| failed(FailureCause::InvalidResponse { reason: error.to_string() }))?)
    }

    /// Stores existing credentials on the nodes, if there are any.
    pub(crate) fn copy_credentials(
        &self,
        peers: &[RemoteHost],
        credentials: Option<&DeviceCredentials>,
    ) -> Result<(), HostsError> {
        let Some(credentials) = credentials else { return Ok(()) };
        self.report_device(DeviceProgress::SettingUpCertificates);
        self.install_credentials(peers, credentials)
    }

    fn install_credentials(
        &self,
        peers: &[RemoteHost],
        credentials: &DeviceCredentials,
    ) -> Result<(), HostsError> {
        let action = HostAction::SaveDeviceCertificate;
        let failures = self.send_credentials(peers, credentials)?;
        if !failures.is_empty() {
            return Err(HostsError::Action(ActionFailure {
                action,
                failures,
                skipped: Vec::new(),
            }));
        }
        for peer in peers {
            self.notify(HostProgress::Succeeded {
                host: peer.name.clone(),
                action: action.clone(),
            });
        }
        Ok(())
    }

    fn send_credentials(
        &self,
        peers: &[RemoteHost],
        credentials: &DeviceCredentials,
    ) -> Result<Vec<HostFailure>, HostsError> {
        let fields = vec![("ca_certificate", STANDARD.encode(&credentials.ca))];
        let mut failures = self.send_quietly(peers, Request::InitDeviceStorage, &fields)?;
        let mut ready = peers.to_vec();
        ready.retain(|peer| failures.iter().all(|failure| failure.host != peer.name));
        let fields = vec![("certificate", STANDARD.encode(&credentials.pkcs12))];
        failures.extend(self.send_quietly(&ready, Request::ImportDeviceCertificate, &fields)?);
        Ok(failures)
    }

    /// Removes the credentials from the nodes. A failure only causes a warning.
    pub(super) fn remove_certificates(&self, peers: &[RemoteHost]) -> Result<(), HostsError> {
        self.report_device(DeviceProgress::RemovingCertificates);
        let action = HostAction::RemoveDeviceCertificate;
        match self.run_plain(peers, action) {
            Err(HostsError::Action(ActionFailure { failures, .. })) => {
                failures.into_iter().for_each(|one| self.notify(HostProgress::Ignored(one)));
                Ok(())
            }
            other => other,
        }
    }
}

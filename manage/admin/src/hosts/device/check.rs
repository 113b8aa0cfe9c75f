//! Checks that the nodes can use a quorum device with new settings, before anything is changed.
//!
//! Each node connects to the device and makes the TLS handshake. Then this host registers one node
//! there, which shows whether the server accepts the algorithm and the other settings.

use std::collections::BTreeMap;
use std::path::PathBuf;

use corosync_conf::{Conf, DeviceSettings};
use membership::heartbeat::{default_token_ms, is_virtual_machine};
use model::Paths;
use model::quorum_device::{DeviceFailure, DeviceTls};
use pcs::cluster::device_check::{CheckCredentials, DeviceCheck};
use pcs::cluster::protocol::Request;
use qdevice::certificates;
use qdevice::core::Settings;

use super::{DeviceError, DeviceProgress};
use crate::Session;
use crate::hosts::{
    CheckFailure, HostFailure, HostsError, PcsdError, RemoteHost, resolve_host, run, to_json,
};

/// The certificate database of a check.
struct Database {
    path: PathBuf,
    /// The directory of new certificates, which is removed with this value.
    _scratch: Option<tempfile::TempDir>,
}

impl Database {
    /// Returns `None` if the check has no certificates.
    fn of(paths: &Paths, credentials: &CheckCredentials) -> Result<Option<Self>, HostsError> {
        match credentials {
            CheckCredentials::Pending => Ok(None),
            CheckCredentials::Stored => {
                Ok(Some(Self { path: paths.qdevice_nssdb(), _scratch: None }))
            }
            CheckCredentials::New { ca, pkcs12 } => {
                let scratch = super::certificates::scratch_directory()?;
                let path = scratch.path().join("nssdb");
                certificates::initialize(&path, ca)?;
                certificates::import(&path, pkcs12)?;
                Ok(Some(Self { path, _scratch: Some(scratch) }))
            }
        }
    }
}

fn cluster_name(conf: &Conf) -> &str {
    conf.totem.cluster_name.as_deref().unwrap_or_default()
}

/// Connects from this host to the device of `check`. Returns the cause if that fails.
pub fn check_device(
    paths: &Paths,
    check: &DeviceCheck,
) -> Result<Option<DeviceFailure>, HostsError> {
    let conf = corosync_conf::load(&check.corosync_conf, "the new corosync.conf")?;
    let Some(device) = &conf.quorum.device else { return Ok(None) };
    let database = Database::of(paths, &check.credentials)?;
    let path = database.as_ref().map(|database| database.path.clone());
    Ok(run(qdevice::probe(device, cluster_name(&conf), path))?.err())
}

impl Session {
    /// Fails if the device of `after` cannot be used.
    ///
    /// If the address stays, a failure counts only where the device of `before` works. So the
    /// settings of a device that is down can still be changed.
    pub(super) fn require_usable_device(
        &self,
        before: &Conf,
        after: &Conf,
        peers: &[RemoteHost],
        credentials: &CheckCredentials,
    ) -> Result<(), HostsError> {
        let (Some(old), Some(new)) = (&before.quorum.device, &after.quorum.device) else {
            return Ok(());
        };
        let stays = (&old.host, old.port, old.ip_version) == (&new.host, new.port, new.ip_version);
        if stays && old.error.is_some() {
            return Ok(());
        }
        let unusable = |nodes: Vec<String>, failure: DeviceFailure| {
            let (host, port) = (new.host.clone(), new.port);
            HostsError::from(DeviceError::Unusable { host, port, nodes, failure })
        };
        let stored = CheckCredentials::Stored;
        let mut failures = self.failures_of_nodes(after, peers, credentials)?;
        let all_failed = !failures.is_empty() && failures.len() == peers.len();
        if stays && !failures.is_empty() {
            let earlier = self.failures_of_nodes(before, peers, &stored)?;
            failures.retain(|node, _| !earlier.contains_key(node));
        }
        if let Some(first) = failures.values().next().cloned() {
            failures.retain(|_, failure| *failure == first);
            return Err(unusable(failures.into_keys().collect(), first));
        }
        if all_failed {
            return Ok(());
        }
        match self.registration_failure(old, after, credentials)? {
            Some(_) if stays && self.registration_failure(old, before, &stored)?.is_some() => {
                Ok(())
            }
            Some(failure) => Err(unusable(Vec::new(), failure)),
            None => Ok(()),
        }
    }

    /// Returns the cause for each of `peers` that gets no connection to the device of `conf`.
    fn failures_of_nodes(
        &self,
        conf: &Conf,
        peers: &[RemoteHost],
        credentials: &CheckCredentials,
    ) -> Result<BTreeMap<String, DeviceFailure>, HostsError> {
        let (corosync_conf, credentials) = (conf.document.to_string(), credentials.clone());
        let fields = vec![("data_json", to_json(&DeviceCheck { corosync_conf, credentials })?)];
        let (host, mut failures) = (self.host(), BTreeMap::new());
        for (node, response) in
            host.request_all(peers, Request::CheckDevice, &fields, host.timeout())?
        {
            if matches!(response, Err(PcsdError::Refused(_))) {
                self.report_device(DeviceProgress::NotChecked { node });
                continue;
            }
            let failure: Option<DeviceFailure> = HostFailure::parse(&node, response)
                .map_err(|failure| HostsError::Checks(vec![CheckFailure::Host(failure)]))?;
            failures.extend(failure.map(|failure| (node, failure)));
        }
        Ok(failures)
    }

    /// Returns the cause for which the device of `conf` does not accept the first node. `present` is
    /// the device that the cluster uses now.
    fn registration_failure(
        &self,
        present: &DeviceSettings,
        conf: &Conf,
        credentials: &CheckCredentials,
    ) -> Result<Option<DeviceFailure>, HostsError> {
        let token_ms = conf.token_ms(default_token_ms(true, is_virtual_machine()));
        let settings = conf.nodes.keys().next().and_then(|id| Settings::new(conf, *id, token_ms));
        let Some(settings) = settings else { return Ok(None) };
        let Some(database) = Database::of(&self.host().paths, credentials)? else {
            return Ok(run(qdevice::probe(&settings.device, &settings.cluster, None))?.err());
        };
        let failure = run(qdevice::probe_registration(&settings, database.path.clone()))?.err();
        let is_conflict =
            matches!(&failure, Some(DeviceFailure::Server { code }) if code.is_conflict());
        // The present server has the cluster's own nodes, until they get the new settings.
        if is_conflict && self.is_same_server(present, &settings)? {
            return Ok(None);
        }
        Ok(failure)
    }

    /// Returns `true` if `settings` lead to the server of `present`, perhaps by another address.
    fn is_same_server(
        &self,
        present: &DeviceSettings,
        settings: &Settings,
    ) -> Result<bool, HostsError> {
        let new = &settings.device;
        let has_same_address =
            || resolve_host(&new.host).is_some_and(|ip| Some(ip) == resolve_host(&present.host));
        if present.port == new.port && (present.host == new.host || has_same_address()) {
            return Ok(true);
        }
        // Only the present server has a certificate from the CA that this node trusts.
        let secured = DeviceSettings { tls: DeviceTls::Required, ..new.clone() };
        let database = Some(self.host().paths.qdevice_nssdb());
        Ok(run(qdevice::probe(&secured, &settings.cluster, database))?.is_ok())
    }
}

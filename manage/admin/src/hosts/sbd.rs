//! The configuration of the sbd daemons of all nodes.

use std::collections::BTreeMap;

use client::peers::send_to_all;
use pcs::Severity;
use pcs::cluster::protocol::Request;
use pcs::cluster::sbd_settings::{
    HostSettings, SbdRequest, SbdState, check_state, is_common, lines, settings,
};
use pcs::cluster::{arbitrator, config};

use super::requests::names;
use super::{
    AddNodeRequest, Fields, HostAction, HostFailure, HostProgress, HostsError, LOCAL_TIMEOUT,
    Offline, RemoteHost, run,
};
use crate::{Host, Progress, Result, Session};

/// A request to enable SBD on all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EnableSbdRequest {
    pub settings: SbdRequest,
    /// `true` to accept unknown options.
    pub force: bool,
    pub skips_watchdog_check: bool,
    pub offline: Offline,
}

impl Host {
    /// Returns `true` if the sbd daemon of this host starts with the cluster.
    pub fn is_sbd_enabled(&self) -> Result<bool, HostsError> {
        let body = self.request_local(Request::CheckSbd, &Fields::new(), LOCAL_TIMEOUT)?;
        Ok(serde_json::from_str::<SbdState>(&body)?.sbd.enabled)
    }
}

impl Session {
    /// Enables SBD on all nodes. The change takes effect when the cluster next starts.
    pub(crate) fn enable_sbd(&self, request: &EnableSbdRequest) -> Result {
        let mut peers = self.host().cluster_peers()?;
        // An arbitrator is never fenced, so it needs no SBD.
        let arbitrators = arbitrator::names(&self.host().corosync_conf()?.document);
        peers.retain(|peer| !arbitrators.contains(&peer.name));
        let nodes = names(&peers);
        let settings =
            self.validate(|reports| settings(&request.settings, &nodes, request.force, reports))?;
        let peers = self.reachable(peers, request.offline)?;
        if request.skips_watchdog_check {
            self.notify(HostProgress::WatchdogNotValidated);
        }
        self.check_sbd(&peers, &settings, request.skips_watchdog_check)?;
        if arbitrators.is_empty() && settings.iter().all(|host| host.disks.is_empty()) {
            self.enable_tie_breaker(&peers)?;
            if nodes.len() == 2 && self.host().corosync_conf()?.quorum.device.is_none() {
                self.notify(HostProgress::SbdPairWithoutDisks);
            }
        }
        self.notify(HostProgress::SendingSbdConf);
        self.save_sbd_settings(&peers, &settings)?;
        self.reset_watchdog_timeout(&peers, Request::RemoveWatchdogTimeout)?;
        self.notify(HostProgress::EnablingSbd);
        self.run_plain(&peers, HostAction::EnableSbd)?;
        self.notify(HostProgress::RestartRequired);
        Ok(())
    }

    /// Disables SBD on all nodes. The change takes effect when the cluster next starts.
    pub(crate) fn disable_sbd(&self, offline: Offline) -> Result {
        let peers = self.reachable(self.host().cluster_peers()?, offline)?;
        self.reset_watchdog_timeout(&peers, Request::ZeroWatchdogTimeout)?;
        self.notify(HostProgress::DisablingSbd);
        self.run_plain(&peers, HostAction::DisableSbd)?;
        self.notify(HostProgress::RestartRequired);
        Ok(())
    }

    /// Builds and checks the SBD settings for a new node. They are a copy of this host's settings,
    /// with the watchdog and the disks taken from the request. Returns an empty list if the cluster
    /// does not use SBD.
    pub(super) fn sbd_settings_for(
        &self,
        newcomer: &[RemoteHost],
        request: &AddNodeRequest,
    ) -> Result<Vec<HostSettings>> {
        let (host, node) = (self.host(), request.node.name.clone());
        let has_disks = !request.disks.is_empty();
        if !host.is_sbd_enabled()? {
            let given = [(has_disks, "devices"), (request.watchdog.is_some(), "watchdog")];
            let options: Vec<_> =
                given.into_iter().filter_map(|(is_given, name)| is_given.then_some(name)).collect();
            if options.is_empty() {
                return Ok(Vec::new());
            }
            return Err(HostsError::SbdNotUsed { node, options }.into());
        }
        let own =
            lines(&host.request_local(Request::GetSbdConfig, &Fields::new(), LOCAL_TIMEOUT)?);
        match (own.contains_key("SBD_DEVICE"), has_disks) {
            (true, false) => return Err(HostsError::SbdDisksRequired { node }.into()),
            (false, true) => return Err(HostsError::SbdDisksNotUsed { node }.into()),
            _ => {}
        }
        if request.watchdog.is_none() {
            self.notify(HostProgress::DefaultWatchdog { host: node.clone() });
        }
        let mut wanted = SbdRequest::default();
        wanted.watchdogs.entry(None).clone_from(&request.watchdog);
        wanted.disks.entry(None).clone_from(&request.disks);
        wanted.options = own.into_iter().filter(|(name, _)| is_common(name)).collect();
        // Validate the SBD options as with `--force`, because the existing nodes already use them.
        let settings = self.validate(|reports| settings(&wanted, &[node], true, reports))?;
        self.check_sbd(newcomer, &settings, request.skips_watchdog_check)?;
        Ok(settings)
    }

    pub(super) fn save_sbd_settings(
        &self,
        peers: &[RemoteHost],
        settings: &[HostSettings],
    ) -> Result<(), HostsError> {
        let fields = |peer: &RemoteHost| {
            let text = settings_of(settings, peer).map(|host| host.text.clone());
            vec![("config", text.unwrap_or_default())]
        };
        self.run_action(peers, HostAction::SaveSbdConf, fields, self.host().timeout())
    }

    /// Checks that every host meets the requirements for running SBD.
    fn check_sbd(
        &self,
        peers: &[RemoteHost],
        settings: &[HostSettings],
        skips_watchdog: bool,
    ) -> Result<(), HostsError> {
        self.notify(HostProgress::CheckingSbd);
        let fields = |peer: &RemoteHost| {
            let Some(host) = settings_of(settings, peer) else { return Fields::new() };
            let mut fields = vec![("device_list", serde_json::json!(host.disks).to_string())];
            fields.extend((!skips_watchdog).then(|| ("watchdog", host.watchdog.clone())));
            fields
        };
        let mut responses = BTreeMap::new();
        run(send_to_all(
            peers,
            Request::CheckSbd,
            fields,
            self.host().timeout(),
            |host, response| {
                responses.insert(host.to_owned(), response.map(|response| response.body));
            },
        ))?;
        let (mut failures, mut reports) = (Vec::new(), Vec::new());
        for (host, response) in responses {
            let state: SbdState = match HostFailure::parse(&host, response) {
                Ok(state) => state,
                Err(failure) => {
                    failures.push(failure);
                    continue;
                }
            };
            if let Some(watchdog) = state.watchdog.as_ref().filter(|watchdog| watchdog.nowayout) {
                let (host, watchdog) = (host.clone(), watchdog.path.clone());
                self.notify(HostProgress::WatchdogCannotStop { host, watchdog });
            }
            let reports_before = reports.len();
            check_state(&host, &state, &mut reports);
            if reports.len() == reports_before {
                self.notify(HostProgress::SbdChecked { host });
            }
        }
        if !failures.is_empty() || reports.iter().any(|one| one.severity == Severity::Error) {
            return Err(HostsError::SbdChecks { failures, reports });
        }
        reports.into_iter().for_each(|report| self.warn(Progress::Report(report)));
        Ok(())
    }

    /// Enables `auto_tie_breaker` if the cluster has an even number of nodes and no quorum device.
    ///
    /// Diskless SBD resets every node that loses quorum, so an even split would otherwise reset all
    /// nodes.
    fn enable_tie_breaker(&self, peers: &[RemoteHost]) -> Result {
        let mut conf = self.host().corosync_conf()?.document;
        let view = config::view(&conf);
        let is_enabled = view.quorum_options.get("auto_tie_breaker").is_some_and(|one| one == "1");
        if !view.nodes.len().is_multiple_of(2) || view.quorum_device.is_some() || is_enabled {
            return Ok(());
        }
        self.notify(HostProgress::EnablingTieBreaker);
        let options = vec![("auto_tie_breaker".to_owned(), "1".to_owned())];
        self.validate(|reports| config::update_quorum(&mut conf, &options, reports))?;
        Ok(self.update_conf(peers, &mut conf)?)
    }

    /// Makes the hosts change `stonith-watchdog-timeout`. A failure only causes a warning.
    fn reset_watchdog_timeout(&self, peers: &[RemoteHost], request: Request) -> Result {
        for failure in self.send_quietly(peers, request, &Fields::new())? {
            self.notify(HostProgress::Ignored(failure));
        }
        Ok(())
    }
}

fn settings_of<'a>(settings: &'a [HostSettings], peer: &RemoteHost) -> Option<&'a HostSettings> {
    settings.iter().find(|host| host.node == peer.name)
}

//! Requests that an operation sends to several hosts, with their progress.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

use client::peers::{send_request, send_to_all};
use model::feature::{Feature, level_of};
use pcs::cluster::protocol::{JoinState, Request};
use pcs::{Outcome, Report};

use super::{
    ActionFailure, Fields, HostAction, HostFailure, HostProgress, HostsError, PcsdError,
    RemoteHost, run,
};
use crate::{Progress, Result, Session};

/// The interval between progress messages while a host has not responded.
pub(super) const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The policy for hosts that turn out to be unreachable before a change is made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Offline {
    /// The operation fails, and changes no host.
    #[default]
    Refuse,
    /// The operation warns, and changes the other hosts.
    Skip,
}

impl Session {
    /// Returns the hosts that respond and accept this host's token.
    ///
    /// # Errors
    /// Returns [`HostsError::Unreachable`] for the other hosts, unless `offline` skips them.
    pub fn reachable(
        &self,
        peers: Vec<RemoteHost>,
        offline: Offline,
    ) -> Result<Vec<RemoteHost>, HostsError> {
        self.reachable_by(peers, offline, |_| true)
    }

    /// Like [`Self::reachable`], but a host counts as offline only if `is_offline` accepts its error.
    pub fn reachable_by(
        &self,
        mut peers: Vec<RemoteHost>,
        offline: Offline,
        is_offline: impl Fn(&PcsdError) -> bool,
    ) -> Result<Vec<RemoteHost>, HostsError> {
        let host = self.host();
        let responses =
            host.request_all(&peers, Request::CheckAuth, &Fields::new(), host.timeout());
        let errors: BTreeMap<String, PcsdError> = responses?
            .into_iter()
            .filter_map(|(name, response)| Some((name, response.err().filter(&is_offline)?)))
            .collect();
        if offline == Offline::Refuse && !errors.is_empty() {
            return Err(HostsError::Unreachable(errors));
        }
        peers.retain(|peer| !errors.contains_key(&peer.name));
        for (host, error) in errors {
            self.notify(HostProgress::Skipped { host, error });
        }
        Ok(peers)
    }

    /// Returns the hosts among `peers` whose version lacks `feature`.
    pub(crate) fn nodes_without_feature(
        &self,
        peers: &[RemoteHost],
        feature: Feature,
    ) -> Result<Vec<String>, HostsError> {
        let (host, request, mut nodes) = (self.host(), Request::PacemakerNodeStatus, Vec::new());
        for (name, response) in host.request_all(peers, request, &Fields::new(), host.timeout())? {
            let state: JoinState = HostFailure::parse(&name, response)
                .map_err(|failure| HostsError::Checks(vec![super::CheckFailure::Host(failure)]))?;
            if !feature.exists_at(level_of(&state.features)) {
                nodes.push(name);
            }
        }
        Ok(nodes)
    }

    pub(super) fn notify(&self, progress: HostProgress) {
        self.observer().progress(Progress::Hosts(progress));
    }

    /// Runs a validation from the `pcs` crate that needs no CIB. Warnings are passed to the
    /// session's progress observer.
    pub(crate) fn validate<T>(
        &self,
        run: impl FnOnce(&mut Vec<Report>) -> Outcome<T>,
    ) -> Result<T> {
        Ok(self.evaluate(cib::Element::new("cib"), |env| run(&mut env.reports))?.1)
    }

    /// Fails in a dry run. Every request that changes a host is preceded by this check.
    pub(super) fn require_real_run(&self) -> Result<(), HostsError> {
        if self.is_dry_run() { Err(HostsError::DryRun) } else { Ok(()) }
    }

    /// Runs an action without form fields on all `peers`, with the default timeout.
    pub(super) fn run_plain(
        &self,
        peers: &[RemoteHost],
        action: HostAction,
    ) -> Result<(), HostsError> {
        self.run_action(peers, action, |_| Fields::new(), self.host().timeout())
    }

    /// Runs an action on all `peers` concurrently, and reports each success when it arrives.
    pub(super) fn run_action(
        &self,
        peers: &[RemoteHost],
        action: HostAction,
        fields: impl Fn(&RemoteHost) -> Fields,
        timeout: Duration,
    ) -> Result<(), HostsError> {
        self.require_real_run()?;
        let mut failures = Vec::new();
        let pending: RefCell<BTreeSet<String>> = RefCell::new(names(peers).into_iter().collect());
        let requests = send_to_all(peers, action.request(), fields, timeout, |host, response| {
            pending.borrow_mut().remove(host);
            match response {
                Ok(_) => {
                    let (host, action) = (host.to_owned(), action.clone());
                    self.notify(HostProgress::Succeeded { host, action });
                }
                Err(error) => failures.push(HostFailure::of_request(host, error)),
            }
        });
        run(async {
            tokio::select! {
                () = requests => {}
                never = self.report_pending(peers, &pending) => match never {},
            }
        })?;
        if failures.is_empty() {
            return Ok(());
        }
        failures.sort_by(|one, other| one.host.cmp(&other.host));
        Err(HostsError::Action(ActionFailure { action, failures, skipped: Vec::new() }))
    }

    /// Periodically reports the hosts that have not responded yet.
    pub(super) async fn report_pending(
        &self,
        peers: &[RemoteHost],
        pending: &RefCell<BTreeSet<String>>,
    ) -> Infallible {
        loop {
            tokio::time::sleep(PROGRESS_INTERVAL).await;
            for peer in peers {
                if !pending.borrow().contains(&peer.name) {
                    continue;
                }
                let state = join_state(peer, PROGRESS_INTERVAL).await;
                // Check again that the host is still pending, because it may have responded while
                // its state was being queried.
                if pending.borrow().contains(&peer.name) {
                    let waiting_for = state.and_then(|state| state.waiting_for);
                    self.notify(HostProgress::Pending { host: peer.name.clone(), waiting_for });
                }
            }
        }
    }

    /// Sends a request that changes all `peers`, and returns the failures. Reports no progress.
    pub(super) fn send_quietly(
        &self,
        peers: &[RemoteHost],
        request: Request,
        fields: &Fields,
    ) -> Result<Vec<HostFailure>, HostsError> {
        self.require_real_run()?;
        let responses = self.host().request_all(peers, request, fields, self.host().timeout())?;
        Ok(responses
            .into_iter()
            .filter_map(|(host, response)| Some(HostFailure::of_request(&host, response.err()?)))
            .collect())
    }
}

/// Requests the state of a node. Returns `None` if the request fails.
pub(super) async fn join_state(peer: &RemoteHost, timeout: Duration) -> Option<JoinState> {
    let response = send_request(peer, Request::PacemakerNodeStatus, &Fields::new(), timeout).await;
    serde_json::from_str(&response.ok()?.body).ok()
}

pub(super) fn names(peers: &[RemoteHost]) -> Vec<String> {
    peers.iter().map(|peer| peer.name.clone()).collect()
}

/// Returns the form fields of a pcsd request that set the flag `name` to 1.
pub(super) fn flag(name: &'static str) -> Fields {
    vec![(name, "1".to_owned())]
}

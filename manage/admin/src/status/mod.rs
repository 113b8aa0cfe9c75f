//! The status of a cluster: its state, its problems, and their text and JSON views.

mod devices;
mod hosts;
mod json;
mod query;
mod resources;
mod text;
mod value;

use std::collections::BTreeMap;

use client::live::Excerpt;
use status::diagnosis::{Diagnosis, Listing, Observation};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind};
use status::seen::ClusterSnapshot;
use status::time::Time;
use status::{clock, facts, last_known, summary};

pub(crate) use devices::device_warnings;
pub(crate) use hosts::{Inquiry, ask_absent};
pub use json::{MemberView, StatusView, members, members_json};
pub use query::{Condition, Quantifier, StateQuery};
pub use resources::{ResourceFilter, ResourceList};
pub use text::Layout;
pub use value::{ClusterState, ClusterStatus, Service};

use crate::plan::{self, Teardown};
use crate::{Result, Session};

/// The parts of the status to read.
#[derive(Clone, Copy, Debug)]
pub struct StatusRequest {
    /// `true` to read the history of all operations, and not only of failed and pending ones.
    pub operations: bool,
    /// `true` to ask the local pcsd for the state of this host's services.
    pub services: bool,
    pub teardown: Teardown,
}

impl Default for StatusRequest {
    fn default() -> Self {
        Self { operations: false, services: false, teardown: Teardown::Free }
    }
}

impl Session {
    /// Reads the state of nodes and resources. Unlike [`Self::status`], derives no problems.
    pub fn state(&mut self, request: &StatusRequest) -> Result<ClusterState> {
        let Excerpt { document, is_whole } = match request.operations {
            true => Excerpt { document: self.cib()?, is_whole: true },
            false => self.state_excerpt()?,
        };
        let (now, options) = clock::scheduler();
        let is_last = request.teardown == Teardown::ProcessExit;
        let options = pengine::Options { is_last, ..options };
        // A saved CIB may use an old schema.
        let mut cib = plan::upgrade(document)?;
        let live = if self.is_live() { Some(self.cluster()?.info_with_obstacles()?) } else { None };
        if let Some(info) = &live {
            add_live_marks(&mut cib, info)?;
        }
        let mut snapshot = ClusterSnapshot::of(&cib, now, &options);
        if let Some(info) = &live {
            facts::add_live(&mut snapshot, info);
            status::remote_nodes::doubt_hidden(&mut snapshot.status, &cib);
            crate::booth::add_details(&self.host().paths, &cib, &mut snapshot.tickets);
            last_known::add(&mut snapshot.status, &cib, now, &options);
        }
        if self.is_filtered() {
            // Access lists may hide the configuration of a resource, and show its history.
            let running = snapshot.status.resources.iter_mut().filter(|one| one.active);
            running.for_each(|one| one.orphaned = false);
        }
        Ok(ClusterState { time: Time::from_unix_secs(now.secs()), cib, is_whole, snapshot, live })
    }

    /// Reads the state of the cluster and derives its problems.
    ///
    /// If a node is absent but its host is up, also asks its pcsd for the reason.
    pub fn status(&mut self, request: &StatusRequest) -> Result<ClusterStatus> {
        let host = (request.services && self.is_live()).then(|| self.host().clone());
        let services = host.map(|host| std::thread::spawn(move || hosts::services(&host)));
        let mut state = self.state(request)?;
        let cluster_name = match &state.live {
            Some(info) => info.cluster_name.clone(),
            None if self.host().conf_file.is_detached() => {
                self.host().corosync_conf()?.totem.cluster_name.unwrap_or_default()
            }
            None => summary::property(&state.cib, "cluster-name").unwrap_or_default().to_owned(),
        };
        let mut diagnosis = self.diagnose(&mut state)?;
        let mut warnings = devices::warnings(&state, self.is_filtered());
        warnings.extend(diagnosis.warnings());
        let is_reported = diagnosis.problems().any(|one| one.kind == ProblemKind::NoFenceDevice);
        // Access lists may only hide the devices.
        let missing = devices::missing(&state).filter(|_| !is_reported && !self.is_filtered());
        diagnosis.add(missing, Listing::Elsewhere);
        diagnosis.add(devices::option_problems(&state.cib), Listing::Elsewhere);
        let problems = diagnosis.problems().cloned().collect();
        let services = services.and_then(|thread| thread.join().ok()).unwrap_or_default();
        Ok(ClusterStatus { cluster_name, state, problems, warnings, services })
    }

    /// Returns all current problems of the cluster, most urgent first.
    pub fn problems(&mut self) -> Result<Vec<Problem>> {
        Ok(self.status(&StatusRequest::default())?.problems)
    }

    fn diagnose(&mut self, state: &mut ClusterState) -> Result<Diagnosis> {
        if let Some(info) = &mut state.live {
            hosts::mark_half_removed(self.host(), info);
        }
        let ask = |info| ask_absent(self.host(), info, Inquiry::Reachable);
        let hosts = state.live.as_mut().map_or_else(BTreeMap::new, ask);
        let ClusterState { cib, snapshot, time, .. } = &*state;
        let live = state.live.as_ref();
        let observation = Observation { cib, snapshot, live, hosts: &hosts, now: *time };
        let mut diagnosis = Diagnosis::of(&observation);
        if live.is_some() {
            diagnosis.add(crate::booth::expired_in_doubt(&self.host().paths, cib), Listing::Plain);
        }
        // The part of the CIB that access lists show gives no true answer to the other questions.
        if self.is_filtered() {
            return Ok(diagnosis);
        }
        diagnosis.add_unfenceable_nodes(&observation);
        if observation.needs_scheduler() {
            let mut whole = if state.is_whole { cib.clone() } else { plan::upgrade(self.cib()?)? };
            if let Some(info) = live.filter(|_| !state.is_whole) {
                add_live_marks(&mut whole, info)?;
            }
            let observation = Observation { cib: &whole, ..observation };
            diagnosis.add_missing_services(&observation, &clock::scheduler().1);
        }
        Ok(diagnosis)
    }
}

/// Adds what only the daemons know to a copy of the CIB, so that it reads as it does on the DC.
pub(crate) fn add_live_marks(cib: &mut cib::Element, info: &LiveInfo) -> Result {
    crate::fenced::mark_down(cib, info)?;
    crate::fenced::mark_unreachable(cib, info);
    crate::replicas::mark_reconnecting(cib, &[]);
    Ok(())
}

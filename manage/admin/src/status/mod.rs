//! The status of a cluster: its state, its problems, and their text and JSON views.

mod devices;
mod hosts;
mod json;
mod query;
mod resources;
mod servers;
mod text;
mod value;

use std::collections::BTreeMap;

use client::live::Excerpt;
use pengine::status::ResourceStatus;
use status::diagnosis::{self, Diagnosis, Listing, Observation};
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
            crate::fenced::mark_down(&mut cib, info)?;
            crate::fenced::mark_unreachable(&mut cib, info);
            crate::replicas::mark_reconnecting(&mut cib, &[]);
        }
        let mut snapshot = ClusterSnapshot::of(&cib, now, &options);
        if let Some(info) = &live {
            facts::add_live(&mut snapshot, info);
            crate::booth::add_details(&self.host().paths, &cib, &mut snapshot.tickets);
            last_known::add(&mut snapshot.status, &cib, now, &options);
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
        let mut warnings = devices::warnings(&state);
        warnings.extend(diagnosis.warnings());
        let is_reported = diagnosis.problems().any(|one| one.kind == ProblemKind::NoFenceDevice);
        diagnosis.add(devices::missing(&state).filter(|_| !is_reported), Listing::Elsewhere);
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
        let mut diagnosis =
            Diagnosis::of(&Observation { cib, snapshot, live, hosts: &hosts, now: *time });
        if live.is_some() {
            diagnosis.add(servers::problems(state), Listing::Plain);
            diagnosis.add(crate::booth::expired_in_doubt(&self.host().paths, cib), Listing::Plain);
            let unfenceable = crate::fencing::unfenceable_remote_nodes(state);
            if !unfenceable.is_empty() && !self.is_filtered() {
                diagnosis.add(unfenceable, Listing::Abridged);
            }
        }
        let (may_await, unpromoted) = (may_await_nodes(state), unpromoted_clones(state));
        if !may_await && unpromoted.is_empty() {
            return Ok(diagnosis);
        }
        // Read the whole CIB, because only a scheduler run on all of it shows why resources are
        // stopped or not promoted.
        let whole = if state.is_whole { cib.clone() } else { plan::upgrade(self.cib()?)? };
        if self.is_filtered() {
            return Ok(diagnosis);
        }
        if may_await {
            let waiting = status::verdict::waiting_for_absent_nodes(&whole);
            let problems =
                waiting.iter().map(|(nodes, ids)| diagnosis::stopped_until_return(nodes, ids));
            diagnosis.add(problems, Listing::Plain);
        }
        if !unpromoted.is_empty() {
            diagnosis.add(status::promotion::problems(&whole, &unpromoted), Listing::Plain);
        }
        Ok(diagnosis)
    }
}

/// Returns the clones and bundles that have unpromoted instances but no promoted one, although
/// their `target-role` allows promotion. Returns an empty list if the cluster has no quorum.
fn unpromoted_clones(state: &ClusterState) -> Vec<&str> {
    fn any(resource: &ResourceStatus, matches: fn(&ResourceStatus) -> bool) -> bool {
        match resource.children.as_slice() {
            [] => matches(resource),
            children => children.iter().any(|child| any(child, matches)),
        }
    }
    fn is_candidate(one: &ResourceStatus) -> bool {
        let is_held = matches!(one.target_role.as_deref(), Some("Stopped" | "Unpromoted"));
        one.role == "Unpromoted" && one.managed && !is_held
    }
    if !state.live.as_ref().is_some_and(|info| info.quorate) {
        return Vec::new();
    }
    let all = state.snapshot.status.resources.iter();
    all.filter(|top| any(top, is_candidate) && !any(top, |one| one.role == "Promoted"))
        .map(|top| top.id.as_str())
        .collect()
}

/// Returns `true` if the absence of a node might be the reason why some resource is stopped.
fn may_await_nodes(state: &ClusterState) -> bool {
    fn is_stopped(resource: &ResourceStatus) -> bool {
        match resource.children.as_slice() {
            [] => resource.nodes.is_empty() && resource.target_role.as_deref() != Some("Stopped"),
            children => children.iter().any(is_stopped),
        }
    }
    let has_absent = |info: &LiveInfo| {
        info.nodes.iter().any(|node| !node.member)
            || info.remote_nodes.iter().any(|node| !node.is_connected)
    };
    // Without a DC, the status section shows even the members as absent.
    state.live.as_ref().is_some_and(|info| info.quorate && info.dc.is_some() && has_absent(info))
        && state.snapshot.status.resources.iter().any(is_stopped)
}

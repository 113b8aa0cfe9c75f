//! The state of the cluster and its hosts, and the conditions under which a step may begin.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::WallTime;
use pcs::cluster::upkeep::UpkeepFacts;
use pengine::status::{NodeStatus, Status};
use status::diagnosis::{Diagnosis, Observation};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Severity};
use status::procedure::{Finding, Settings, Task};
use status::seen::ClusterSnapshot;
use status::time::Time;

/// The problems below the critical level that also prevent a step. Each takes away a place or a
/// means of recovery that the step may need.
const BLOCKING: [ProblemKind; 7] = [
    ProblemKind::CannotContinueAlone,
    ProblemKind::ExecutorUnavailable,
    ProblemKind::LogStopped,
    ProblemKind::NotPromoted,
    ProblemKind::ResourceBlocked,
    ProblemKind::ResourceExcluded,
    ProblemKind::RestartLoop,
];

/// The response of each host's pcsd, or the reason why there is none.
pub type Hosts = BTreeMap<String, Result<UpkeepFacts, String>>;

/// The nodes without which the other members could not continue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Indispensable {
    /// The nodes that must not leave in order.
    pub to_stop: BTreeSet<String>,
    /// The nodes that must not be lost.
    pub to_fence: BTreeSet<String>,
}

/// One node's view of the cluster.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub cib: Element,
    pub info: LiveInfo,
    pub(crate) time: WallTime,
    pub(crate) options: pengine::Options,
    snapshot: ClusterSnapshot,
    indispensable: Indispensable,
}

impl Cluster {
    /// Creates the view from the whole CIB and the live state at the time `time`.
    pub fn new(
        cib: Element,
        info: LiveInfo,
        indispensable: Indispensable,
        (time, options): (WallTime, pengine::Options),
    ) -> Self {
        let snapshot = ClusterSnapshot::of(&cib, time, &options);
        Self { cib, info, time, options, snapshot, indispensable }
    }

    pub fn status(&self) -> &Status {
        &self.snapshot.status
    }

    pub(crate) fn node(&self, name: &str) -> Option<&NodeStatus> {
        self.status().nodes.iter().find(|node| node.name == name)
    }

    pub(crate) fn is_member(&self, name: &str) -> bool {
        self.info.nodes.iter().any(|node| node.name == name && node.member)
    }

    /// Returns `true` if a cluster node has joined, and is not leaving.
    pub(crate) fn is_online(&self, name: &str) -> bool {
        self.is_member(name)
            && self.node(name).is_some_and(|node| node.online && !node.shutdown && !node.unclean)
    }

    /// Returns the cluster nodes that are not online.
    pub(crate) fn absent(&self) -> Vec<String> {
        let names = self.info.nodes.iter().map(|node| node.name.clone());
        names.filter(|name| !self.is_online(name)).collect()
    }

    /// Fails if a node has a resource or a lockspace.
    pub(crate) fn require_empty(&self, node: &str) -> Result<(), Finding> {
        let resources = crate::services::active_on(self.status(), node);
        let joined = self.info.lockspaces.iter().filter(|one| one.has_member(node));
        let lockspaces: Vec<String> = joined.map(|one| one.name.clone()).collect();
        let node = node.to_owned();
        match (resources.is_empty(), lockspaces.is_empty()) {
            (true, true) => Ok(()),
            (true, false) => Err(Finding::LockspacesKept { node, lockspaces }),
            (false, _) => Err(Finding::NotEmptied { node, resources }),
        }
    }

    /// Returns the reason why no step may begin now, if there is one.
    pub(crate) fn obstacle(&self) -> Option<Finding> {
        if let Some(node) = self.absent().into_iter().next() {
            return Some(Finding::NodeAbsent { node });
        }
        let observation = Observation {
            cib: &self.cib,
            snapshot: &self.snapshot,
            live: Some(&self.info),
            hosts: &BTreeMap::new(),
            now: Time::from_unix_ms(self.time.0),
        };
        let diagnosis = Diagnosis::complete(&observation, &self.options);
        let blocks = |one: &&Problem| {
            one.severity == Severity::Critical || (!one.is_event && BLOCKING.contains(&one.kind))
        };
        let problem = diagnosis.problems().find(blocks).map(ToString::to_string);
        let problem = problem.or_else(|| {
            let mut nodes = self.info.nodes.iter();
            let node = &nodes.find(|node| !self.info.log.voters.contains(&node.name))?.name;
            Some(format!("{node} does not have the whole configuration yet"))
        });
        self.maintenance().or(problem.map(|problem| Finding::Unhealthy { problem }))
    }

    /// Returns an obstacle if the cluster or a node is in maintenance, so that resources do not move.
    pub(crate) fn maintenance(&self) -> Option<Finding> {
        let node =
            self.status().nodes.iter().find(|node| node.maintenance).map(|node| node.name.clone());
        (self.status().maintenance || node.is_some()).then_some(Finding::Maintenance { node })
    }

    /// Fails if the other nodes could not continue without the target of `task`.
    pub(crate) fn check_quorum(&self, task: &Task) -> Result<(), Finding> {
        let (needed, node) = match task {
            Task::Move { .. } => return Ok(()),
            Task::Fence { node, .. } => (&self.indispensable.to_fence, node),
            Task::Restart { node } => (&self.indispensable.to_stop, node),
        };
        if needed.contains(node) { Err(Finding::QuorumLoss { node: node.clone() }) } else { Ok(()) }
    }
}

/// Returns the reason why the hosts cannot serve `task`, if there is one. All hosts must respond,
/// because their boot IDs are compared, and because each may have to be started.
pub fn host_obstacle(hosts: &Hosts, task: &Task, settings: &Settings) -> Option<Finding> {
    let node = task.target()?.to_owned();
    for (node, response) in hosts {
        if let Err(reason) = response {
            return Some(Finding::HostUnreachable { node: node.clone(), reason: reason.clone() });
        }
    }
    let Some(Ok(host)) = hosts.get(&node) else {
        let reason = "it is not a node of corosync.conf".to_owned();
        return Some(Finding::HostUnreachable { node, reason });
    };
    if let Some(hook) = settings.hook.clone().filter(|hook| !host.hooks.contains(hook)) {
        let reason = host.refused_hooks.get(&hook).cloned();
        return Some(Finding::HookUnavailable { node, hook, reason });
    }
    (settings.reboot && !host.can_reboot).then_some(Finding::CannotReboot { node })
}

//! Checks the events of the chaos test for rule violations, such as a resource that is active twice
//! or a needless fencing. This module does no I/O and reads no clock.

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Action, Event, HostId, Resource};
use super::fault::{Fault, Impact};
use super::violation::{Symptom, Violation};

#[cfg(test)]
mod tests;

/// The state of a resource on a host. A resource counts as active from the beginning of its `start`
/// to the end of its `stop`. The same rule applies to the promoted role, with `promote` and
/// `demote`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Instance {
    promoted: bool,
    /// `true` while an action is in progress.
    busy: bool,
}

/// A checker that tracks where resources run, and verifies that the injected faults justify each
/// resource move and fencing.
#[derive(Debug)]
pub(super) struct Judge {
    nodes: usize,
    instances: BTreeMap<(Resource, HostId), Instance>,
    off: BTreeSet<HostId>,
    causes: Causes,
}

impl Judge {
    pub(super) fn new(nodes: usize) -> Self {
        Self { nodes, instances: BTreeMap::new(), off: BTreeSet::new(), causes: Causes::new(nodes) }
    }

    /// Forgets the faults of the previous round. The cluster is healthy again, so they no longer
    /// justify any move or fencing.
    pub(super) fn begin_round(&mut self) {
        self.causes = Causes::new(self.nodes);
    }

    pub(super) fn observe(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            // Ignore events from a powered-off host, because the kernel needs a moment to kill its
            // processes.
            Event::ActionBegan { host, .. }
            | Event::ActionEnded { host, .. }
            | Event::FenceRequested { by: host, .. }
                if self.off.contains(&host) => {}
            Event::FaultBegan { host, fault } => self.causes.faults.push((host, fault)),
            Event::ActionBegan { host, resource, action } => self.begin(host, resource, action)?,
            Event::ActionEnded { host, resource, action: Action::Stop }
            | Event::ResourceDied { host, resource } => {
                self.instances.remove(&(resource, host));
            }
            // Record the resource as active and idle. If it died during the action, any action
            // except a demotion has made it active again.
            Event::ActionEnded { host, resource, action } => {
                if action != Action::Demote || self.instances.contains_key(&(resource, host)) {
                    let promoted = action == Action::Promote;
                    self.instances.insert((resource, host), Instance { promoted, busy: false });
                }
            }
            Event::FenceRequested { by, target } => {
                self.causes.request(by, target.ok_or(Violation::FencingWithoutTarget { by })?)?;
            }
            Event::Fenced { target, .. } => self.causes.attribute_fencing(target)?,
            Event::PoweredOff { host } => {
                self.instances.retain(|(_, other), _| *other != host);
                self.off.insert(host);
                self.causes.lose_requests(host);
            }
            Event::Booted { host } => {
                self.off.remove(&host);
            }
            Event::FaultEnded { .. } | Event::LossLogged { .. } | Event::JoinLogged { .. } => {}
        }
        Ok(())
    }

    fn begin(&mut self, host: HostId, resource: Resource, action: Action) -> Result<(), Violation> {
        let known = self.instances.get(&(resource, host)).copied();
        let mut promoted = known.is_some_and(|instance| instance.promoted);
        match action {
            Action::Start => {
                let other = self.hosts_of(resource).find(|other| *other != host);
                if let Some(other) = other.filter(|_| resource != Resource::PROMOTABLE) {
                    return Err(Violation::ActiveTwice { resource, hosts: [other, host] });
                }
            }
            Action::Promote => {
                if let Some(other) = self.promoted().filter(|other| *other != host) {
                    return Err(Violation::PromotedTwice { resource, hosts: [other, host] });
                }
                promoted = true;
            }
            Action::Stop | Action::Demote if known.is_none() => return Ok(()),
            Action::Stop | Action::Demote => {
                if !self.causes.justify_move(resource, host) {
                    return Err(Violation::NeedlessMove { resource, host });
                }
            }
        }
        self.instances.insert((resource, host), Instance { promoted, busy: true });
        Ok(())
    }

    /// Returns the hosts on which a resource is active.
    pub(super) fn hosts_of(&self, resource: Resource) -> impl Iterator<Item = HostId> {
        self.instances.keys().filter(move |(other, _)| *other == resource).map(|(_, host)| *host)
    }

    /// Returns `true` if no resource is active on `host`.
    pub(super) fn is_empty(&self, host: HostId) -> bool {
        self.instances.keys().all(|(_, other)| *other != host)
    }

    /// Returns the host of the promoted instance.
    pub(super) fn promoted(&self) -> Option<HostId> {
        self.instances.iter().find(|(_, instance)| instance.promoted).map(|((_, host), _)| *host)
    }

    /// Checks that every resource really runs where the configuration puts it.
    pub(super) fn check_placement(&self) -> Result<(), Symptom> {
        if let Some(((resource, host), _)) = self.instances.iter().find(|(_, state)| state.busy) {
            return Err(Symptom::ActionRunning { resource: *resource, host: *host });
        }
        let required = HostId::all(self.nodes)
            .map(|host| (Resource::PROMOTABLE, host))
            .chain([(Resource::RETURNING, HostId(self.nodes - 1))]);
        for (resource, host) in required {
            if !self.instances.contains_key(&(resource, host)) {
                return Err(Symptom::NotRunningOn { resource, host });
            }
        }
        for resource in Resource::PRIMITIVES {
            self.hosts_of(resource).next().ok_or(Symptom::NotRunning { resource })?;
        }
        self.promoted().map(drop).ok_or(Symptom::NotPromoted)
    }
}

/// The faults injected since the cluster was last healthy, and the fencings that they have already
/// justified.
#[derive(Debug)]
struct Causes {
    nodes: usize,
    faults: Vec<(HostId, Fault)>,
    /// The indexes of the faults that have led to a fencing.
    spent: BTreeSet<usize>,
    /// The fence agent calls, as `(caller, target)`.
    requests: BTreeSet<(HostId, HostId)>,
    /// For each fencing target, the number of hosts that called the fence agent for it and then
    /// lost power.
    lost_requests: BTreeMap<HostId, usize>,
    /// For each target, the number of fencings not justified by a fault of that target.
    repeats: BTreeMap<HostId, usize>,
}

impl Causes {
    fn new(nodes: usize) -> Self {
        Self {
            nodes,
            faults: Vec::new(),
            spent: BTreeSet::new(),
            requests: BTreeSet::new(),
            lost_requests: BTreeMap::new(),
            repeats: BTreeMap::new(),
        }
    }

    /// Returns `true` if `fault` affects both nodes of a two-node cluster.
    fn splits_pair(&self, fault: Fault) -> bool {
        self.nodes == 2 && fault.impact() == Impact::LinkFails
    }

    fn may_leave(&self, host: HostId) -> bool {
        self.faults.iter().any(|(victim, fault)| {
            self.splits_pair(*fault) || (*victim == host && fault.impact() >= Impact::Leaves)
        })
    }

    fn may_lose_quorum(&self) -> bool {
        let left = HostId::all(self.nodes).filter(|host| !self.may_leave(*host)).count();
        if self.nodes == 2 { left == 0 } else { 2 * left <= self.nodes }
    }

    fn justify_move(&self, resource: Resource, host: HostId) -> bool {
        // Check whether a fault on `host` justifies the move. With three or more nodes a full disk
        // does not, because the node only stops voting on configuration changes.
        let is_hit = self.faults.iter().any(|(victim, fault)| {
            *victim == host
                && fault.impact() >= Impact::Leaves
                && (*fault != Fault::FullDisk || self.nodes == 2)
        });
        let returns = resource == Resource::RETURNING && self.may_leave(HostId(self.nodes - 1));
        is_hit || returns || self.may_lose_quorum()
    }

    /// Returns the indexes of the faults that justify fencing `target`. Faults that affect only
    /// `target` come first.
    fn failures_of(&self, target: HostId) -> Vec<usize> {
        // An orderly stop justifies fencing only in maintenance mode, where it leaves resources
        // running, or without quorum, where it cannot be recorded.
        let stop_is_unclean =
            self.faults.iter().any(|(_, fault)| fault.sets_maintenance()) || self.may_lose_quorum();
        let justifies = |(victim, fault): (HostId, Fault)| {
            let fails =
                fault.impact() >= Impact::Fails || (fault == Fault::OrderlyStop && stop_is_unclean);
            self.splits_pair(fault) || (victim == target && fails)
        };
        let mut found: Vec<usize> =
            (0..self.faults.len()).filter(|index| justifies(self.faults[*index])).collect();
        found.sort_by_key(|index| self.splits_pair(self.faults[*index].1));
        found
    }

    fn request(&mut self, by: HostId, target: HostId) -> Result<(), Violation> {
        if self.failures_of(target).is_empty() {
            return Err(Violation::HealthyNodeFenced { by, target });
        }
        self.requests.insert((by, target));
        Ok(())
    }

    fn lose_requests(&mut self, host: HostId) {
        for (_, target) in self.requests.iter().filter(|(by, _)| *by == host) {
            *self.lost_requests.entry(*target).or_default() += 1;
        }
        self.requests.retain(|(by, _)| *by != host);
    }

    /// Attributes a fencing of `target` to a fault that has not yet justified one, or returns a
    /// violation.
    ///
    /// One further fencing is allowed for each host that called the fence agent and then failed,
    /// because the result of its call may be lost.
    fn attribute_fencing(&mut self, target: HostId) -> Result<(), Violation> {
        let unspent =
            self.failures_of(target).into_iter().find(|index| !self.spent.contains(index));
        if let Some(index) = unspent {
            self.spent.insert(index);
            return Ok(());
        }
        let failed_callers = self.faults.iter().filter(|(victim, fault)| {
            self.requests.contains(&(*victim, target))
                && fault.impact() >= Impact::Fails
                && !self.splits_pair(*fault)
        });
        let allowed = failed_callers.count() + self.lost_requests.get(&target).unwrap_or(&0);
        let repeats = self.repeats.entry(target).or_default();
        *repeats += 1;
        if *repeats > allowed { Err(Violation::FencedAgain { target }) } else { Ok(()) }
    }
}

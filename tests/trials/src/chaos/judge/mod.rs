//! Checks the events of the chaos test for rule violations, such as a resource that is active twice
//! or a needless fencing. This module does no I/O and reads no clock.

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Action, Event, HostId, Resource};
use super::fault::{Fault, Impact};
use super::layout::Layout;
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
    instances: BTreeMap<(Resource, HostId), Instance>,
    off: BTreeSet<HostId>,
    causes: Causes,
}

impl Judge {
    pub(super) fn new(layout: Layout) -> Self {
        Self { instances: BTreeMap::new(), off: BTreeSet::new(), causes: Causes::new(layout) }
    }

    /// Forgets the faults of the previous round. The cluster is healthy again, so they no longer
    /// justify any move or fencing.
    pub(super) fn begin_round(&mut self) {
        self.causes = Causes::new(self.causes.layout);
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
                if self.instances.remove(&(resource, host)).is_some() && resource == Resource::VM {
                    self.end_guest();
                }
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
                if self.instances.contains_key(&(Resource::VM, host)) {
                    self.end_guest();
                }
                self.switch_off(host);
                self.causes.lose_requests(host);
            }
            Event::Booted { host } => {
                self.off.remove(&host);
            }
            Event::Added { .. } => self.causes.layout.nodes += 1,
            Event::Removing { host } => self.causes.faults.push((host, Fault::OrderlyStop)),
            Event::Removed { .. } => {
                self.causes.layout.nodes -= 1;
                self.causes.faults.clear();
            }
            Event::FaultEnded { .. } | Event::LossLogged { .. } | Event::JoinLogged { .. } => {}
        }
        Ok(())
    }

    fn switch_off(&mut self, host: HostId) {
        self.instances.retain(|(_, other), _| *other != host);
        self.off.insert(host);
    }

    /// Records that the guest is off. Even a killed guest counts as running until its resource is
    /// stopped or its host is off, because only that tells the cluster.
    fn end_guest(&mut self) {
        self.causes.layout.guest().into_iter().for_each(|guest| self.switch_off(guest));
    }

    /// Returns the host that runs the guest.
    pub(super) fn guest_host(&self) -> Option<HostId> {
        self.hosts_of(Resource::VM).next()
    }

    fn begin(&mut self, host: HostId, resource: Resource, action: Action) -> Result<(), Violation> {
        if self.causes.layout.arbitrator() == Some(host) {
            return Err(Violation::ActionOnArbitrator { resource, host });
        }
        let known = self.instances.get(&(resource, host)).copied();
        let mut promoted = known.is_some_and(|instance| instance.promoted);
        match action {
            Action::Start => {
                let other = self.hosts_of(resource).find(|other| *other != host);
                if let Some(other) = other.filter(|_| resource != Resource::PROMOTABLE) {
                    return Err(Violation::ActiveTwice { resource, hosts: [other, host] });
                }
                if let Some(guest) = self.causes.layout.guest().filter(|_| resource == Resource::VM)
                {
                    self.off.remove(&guest);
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
                // A valid reason to move the guest is also a valid reason for the stops inside it.
                let guest_host =
                    self.guest_host().filter(|_| self.causes.layout.guest() == Some(host));
                let (moved, from) =
                    guest_host.map_or((resource, host), |from| (Resource::VM, from));
                if !self.causes.justify_move(moved, from) {
                    return Err(Violation::NeedlessMove { resource, host });
                }
                if resource != Resource::RETURNING && self.causes.is_split_evenly() {
                    self.causes.record_loser(host)?;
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
        let required = HostId::all(self.causes.layout.workers())
            .map(|host| (Resource::PROMOTABLE, host))
            .chain([(Resource::RETURNING, self.causes.layout.preferred())])
            .chain(self.causes.layout.homes());
        for (resource, host) in required {
            if !self.instances.contains_key(&(resource, host)) {
                return Err(Symptom::NotRunningOn { resource, host });
            }
        }
        for resource in self.causes.layout.primitives() {
            self.hosts_of(resource).next().ok_or(Symptom::NotRunning { resource })?;
        }
        self.promoted().map(drop).ok_or(Symptom::NotPromoted)
    }
}

/// The faults injected since the cluster was last healthy, and the fencings that they have already
/// justified.
#[derive(Debug)]
struct Causes {
    layout: Layout,
    faults: Vec<(HostId, Fault)>,
    /// The indexes of the faults that have led to a fencing. An even split justifies one fencing of
    /// each node of a half, so it is listed with each target.
    spent: BTreeSet<(usize, Option<HostId>)>,
    /// The first host that has lost a split, if that split is the only fault.
    loser: Option<HostId>,
    /// The fence agent calls, as `(caller, target)`.
    requests: BTreeSet<(HostId, HostId)>,
    /// For each fencing target, the number of hosts that called the fence agent for it and then
    /// lost power.
    lost_requests: BTreeMap<HostId, usize>,
    /// For each target, the number of fencings not justified by a fault of that target.
    repeats: BTreeMap<HostId, usize>,
}

impl Causes {
    fn new(layout: Layout) -> Self {
        Self {
            layout,
            loser: None,
            faults: Vec::new(),
            spent: BTreeSet::new(),
            requests: BTreeSet::new(),
            lost_requests: BTreeMap::new(),
            repeats: BTreeMap::new(),
        }
    }

    /// Returns `true` if `fault` splits the cluster into halves, of which either may lose.
    fn splits(&self, fault: Fault) -> bool {
        fault == Fault::EvenSplit || (self.layout.nodes == 2 && fault.impact() == Impact::LinkFails)
    }

    fn is_split_evenly(&self) -> bool {
        matches!(self.faults[..], [(_, Fault::EvenSplit)])
    }

    /// Records that `host` is fenced or stops a resource. If a split is the only fault and the
    /// cluster breaks ties, all such hosts must be on one side.
    fn record_loser(&mut self, host: HostId) -> Result<(), Violation> {
        let [(first, fault)] = self.faults[..] else { return Ok(()) };
        if !self.splits(fault) || !self.layout.breaks_ties() {
            return Ok(());
        }
        let loser = *self.loser.get_or_insert(host);
        if self.layout.is_in_half(first, loser) == self.layout.is_in_half(first, host) {
            return Ok(());
        }
        Err(Violation::BothSidesLost { host })
    }

    fn may_leave(&self, host: HostId) -> bool {
        self.faults.iter().any(|(victim, fault)| {
            self.splits(*fault) || (*victim == host && fault.impact() >= Impact::Leaves)
        })
    }

    fn may_lose_quorum(&self) -> bool {
        let left = self.layout.hosts().filter(|host| !self.may_leave(*host)).count();
        let has_device = !self.faults.iter().any(|(_, fault)| fault.hits_qnetd());
        !self.layout.keeps_quorum(left, has_device)
    }

    fn justify_move(&self, resource: Resource, host: HostId) -> bool {
        // Check whether a fault on `host` justifies the move. With three or more nodes a full disk
        // does not, because the node only stops voting on configuration changes.
        let is_hit = self.faults.iter().any(|(victim, fault)| {
            *victim == host
                && fault.impact() >= Impact::Leaves
                && (*fault != Fault::FullDisk || self.layout.nodes <= 2)
        });
        let returns = resource == Resource::RETURNING && self.may_leave(self.layout.preferred());
        let goes_home = self.layout.homes().any(|(one, home)| one == resource && home != host);
        let guest_is_hit =
            resource == Resource::VM && self.faults.iter().any(|(_, fault)| fault.hits_guest());
        is_hit || returns || goes_home || guest_is_hit || self.may_lose_quorum()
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
            let is_other_end = self.layout.remote() == Some(target) && fault.breaks_connections();
            self.splits(fault) || (victim == target && fails) || is_other_end
        };
        let mut found: Vec<usize> =
            (0..self.faults.len()).filter(|index| justifies(self.faults[*index])).collect();
        found.sort_by_key(|index| self.splits(self.faults[*index].1));
        found
    }

    fn request(&mut self, by: HostId, target: HostId) -> Result<(), Violation> {
        let is_exempt = [self.layout.arbitrator(), self.layout.guest()].contains(&Some(target));
        if self.failures_of(target).is_empty() || is_exempt {
            return Err(Violation::HealthyNodeFenced { by, target });
        }
        self.requests.insert((by, target));
        self.record_loser(target)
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
        let key =
            |index: usize| (index, (self.faults[index].1 == Fault::EvenSplit).then_some(target));
        let unspent =
            self.failures_of(target).into_iter().map(key).find(|key| !self.spent.contains(key));
        if let Some(key) = unspent {
            self.spent.insert(key);
            return Ok(());
        }
        let failed_callers = self.faults.iter().filter(|(victim, fault)| {
            self.requests.contains(&(*victim, target))
                && fault.impact() >= Impact::Fails
                && !self.splits(*fault)
        });
        let allowed = failed_callers.count() + self.lost_requests.get(&target).unwrap_or(&0);
        let repeats = self.repeats.entry(target).or_default();
        *repeats += 1;
        if *repeats > allowed { Err(Violation::FencedAgain { target }) } else { Ok(()) }
    }
}

//! Simulates programs that join and leave lockspaces, like file systems that are mounted by hand,
//! and the faults of `dlm_controld`.
//!
//! These faults are not recorded as causes. So they justify no fencing and no change of a resource.
//! The exception is a withdrawal, or a leave whose uevent is lost, beside an older kernel.

use dlm::core::Departure;
use model::NodeId;

use crate::invariants::healthy_node::Harm;
use crate::invariants::lockspaces;
use crate::kernel::Program;
use crate::state::dlm::DlmEvent;
use crate::world::{SimEvent, World};

/// The names of the lockspaces.
const NAMES: [&str; 3] = ["x", "y", "z"];

impl World {
    /// Sometimes lets a program join or leave a lockspace, or injects a fault of `dlm_controld`.
    pub(crate) fn disturb_lockspaces(&mut self) {
        let Some(names) = NAMES.get(..self.setting.lockspaces).filter(|names| !names.is_empty())
        else {
            return;
        };
        let (node, name) = (self.any_node(), self.random.pick(names).copied().unwrap_or("x"));
        let has_joined = self.host(node).dlm.kernel.lockspaces.contains_key(name);
        if self.procedures.standby() == Some(node) {
            // Most programs are resources, which a run's standby stops.
            let is_stray = !self.setting.fencing.loses_only_power() && self.procedure_fails(10);
            if has_joined != is_stray {
                self.toggle_lockspace(node, name);
            }
        } else if self.random.permille(if has_joined { 40 } else { 120 }) {
            self.toggle_lockspace(node, name);
            if self.random.permille(300) {
                let after = self.random.below(150);
                self.after(after, SimEvent::Dlm(DlmEvent::Toggle { node, name }));
            }
        }
        let node = self.any_node();
        match self.random.below(300) {
            0 => self.kill_dlm(node),
            1 | 2 => {
                let effects = self.random.between(1, 25);
                if let Some(daemon) = &mut self.host(node).dlm.daemon {
                    daemon.dies_after = Some(effects);
                }
            }
            3 => {
                self.note(|| format!("FAULT n{node} the link of dlm_controld breaks"));
                self.break_dlm_link(node);
            }
            _ => {}
        }
    }

    /// Lets a program on `node` join a lockspace, or leave it if it has joined.
    pub(crate) fn toggle_lockspace(&mut self, node: NodeId, name: &str) {
        let is_removed = self.resizing.current.as_ref().is_some_and(|(id, _)| *id == node);
        let (now, instance) = (self.now, self.number());
        let host = self.host(node);
        if host.dlm.saved.is_none() || host.dlm.frozen_until > now {
            return;
        }
        match host.dlm.kernel.lockspaces.get(name).map(|lockspace| lockspace.program) {
            // A mount reads the disk before it joins.
            None if host.has_storage && !is_removed => {
                host.dlm.kernel.create(name, instance);
                host.dlm.has_had_lockspace = true;
                self.note(|| format!("n{node} a program joins {name}"));
                self.wake_dlm(node);
            }
            Some(Program::Joined) => {
                // A log that is given up can forget a withdrawal.
                let may_withdraw = !self.calm && !self.setting.may_promote();
                if may_withdraw && self.random.permille(300) {
                    self.withdraw_mount(node, name);
                } else {
                    self.leave_lockspace(node, name);
                }
            }
            None | Some(Program::Joining | Program::Recovering | Program::Leaving) => {}
        }
    }

    fn leave_lockspace(&mut self, node: NodeId, name: &str) {
        self.note(|| format!("n{node} a program leaves {name}"));
        self.counts.lockspace_leaves += 1;
        self.release_lockspace(node, name, Departure::Orderly);
    }

    /// Lets a program release a lockspace with changes that are only in its journal.
    fn withdraw_mount(&mut self, node: NodeId, name: &str) {
        self.note(|| format!("FAULT n{node} a program withdraws from {name}"));
        self.counts.withdrawals += 1;
        let is_new = self.setting.has_new_kernel(node);
        let dlm = &mut self.host(node).dlm;
        dlm.may_have_withdrawn = true;
        let instance = dlm.kernel.lockspaces.get(name).map(|one| one.instance);
        self.lockspaces.withdrawn.extend(instance.map(|instance| (instance, is_new)));
        self.release_lockspace(node, name, Departure::Withdrawal);
    }

    fn release_lockspace(&mut self, node: NodeId, name: &str, departure: Departure) {
        let is_new = self.setting.has_new_kernel(node);
        let dlm = &mut self.host(node).dlm;
        dlm.may_have_withdrawn |= !dlm.kernel.is_monitored;
        dlm.kernel.release(name, if is_new { departure } else { Departure::Unspecified });
        self.wake_dlm(node);
    }

    /// Checks a daemon's request to fence its node, and records it as a cause.
    pub(crate) fn note_fencing_request(&mut self, node: NodeId) {
        let outcome = lockspaces::check_fencing_request(self, node);
        self.record_check(outcome);
        if !std::mem::replace(&mut self.host(node).dlm.has_requested_fencing, true) {
            self.causes.note(self.now, node, Harm::Serious);
        }
    }

    /// Leaves the lockspaces of `node`. Returns `true` once the node and the log have none.
    pub(crate) fn leave_all_lockspaces(&mut self, node: NodeId) -> bool {
        let lockspaces = self.host(node).dlm.kernel.lockspaces.iter();
        let joined = lockspaces.filter(|(_, one)| one.program == Program::Joined);
        for name in joined.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.leave_lockspace(node, &name);
        }
        let host = self.host(node);
        let table = host.core.as_ref().map(|daemon| daemon.core.store().lockspaces());
        host.dlm.kernel.lockspaces.is_empty()
            && table.is_none_or(|table| table.lockspaces_of(node).next().is_none())
    }

    /// Records the lockspaces that a host loses with its power.
    pub(crate) fn lose_lockspaces(&mut self, node: NodeId) {
        let lost = std::mem::take(&mut self.host(node).dlm).kernel.lockspaces.into_values();
        self.lockspaces
            .failed
            .extend(lost.filter(|one| one.may_hold_locks()).map(|one| one.instance));
    }
}

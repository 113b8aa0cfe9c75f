//! Simulates sbd on each host: the production state machine, its watchdog, and its message slot
//! (mailbox) on a shared disk.
//!
//! The watchdog models hardware, so it keeps running while the host's processes are paused.

use std::time::Duration;

use membership::heartbeat::Silence;
use model::{Monotonic, NodeId};
use node::core::{Input, RemoteInput, sbd_report};
use sbd::core::{ClusterState, Effect, Event, Guard};
use sbd::layout::{Message, Timeouts};
use sbd::report;
use sbd::settings::{Ending, TimeoutAction};

use crate::host::Sbd;
use crate::setting::{Fencing, TOKEN_MS};
use crate::world::{SimEvent, World};

const TIMEOUTS: Timeouts = Timeouts { watchdog: 3, allocate: 2, interval: 1, msgwait: 6 };

pub(crate) const WATCHDOG_MS: u64 = TIMEOUTS.watchdog as u64 * 1_000;

/// sbd's `msgwait`: the time after which a reset message on the shared disk is assumed to have
/// taken effect.
pub(crate) const MSGWAIT_MS: u64 = TIMEOUTS.msgwait as u64 * 1_000;

/// The interval at which sbd runs and reads its message slot on the shared disk.
const TICK_MS: u64 = 500;

impl World {
    pub(crate) fn reaches_sbd_disk(&mut self, node: NodeId) -> bool {
        self.host(node).sbd.disk_lost_until <= self.now
    }

    /// Returns `true` if every armed watchdog was fed after the end of the last fault.
    pub(crate) fn are_watchdogs_fed(&self) -> bool {
        let mut deadlines = self.all_hosts().filter_map(|(_, host)| host.sbd.expires_at);
        deadlines.all(|at| at >= self.schedule.faults_end_at + WATCHDOG_MS)
    }

    /// Kills the sbd daemon. It restarts on its next tick, and the watchdog keeps running.
    pub(crate) fn kill_sbd(&mut self, node: NodeId) {
        let Some(guard) = self.host(node).sbd.guard.take() else { return };
        let sbd = &mut self.host(node).sbd;
        sbd.last_proof = guard.last_proof().or(sbd.last_proof);
        if sbd.expires_at.is_some() && guard.last_proof().is_some() {
            // Feed the watchdog once more, as the kernel does when the device is closed
            // unexpectedly.
            self.feed_watchdog(node);
        }
    }

    /// Runs one tick of sbd. Restarts the daemon if necessary, and reads the host's message slot if
    /// there is a shared disk.
    pub(crate) fn sbd_ticks(&mut self, node: NodeId, boots: u64) {
        if !self.host(node).is_in_boot(boots) {
            return;
        }
        self.after(TICK_MS, SimEvent::SbdTick { node, boots });
        let (now, has_disk) = (self.now, self.setting.fencing == Fencing::SbdDisk);
        let sbd = &mut self.host(node).sbd;
        if sbd.frozen_until > now {
            return;
        }
        if sbd.guard.is_none() {
            let action = TimeoutAction { ending: Ending::Reboot, flush: false };
            let resumed = sbd.is_relied_on.then_some(sbd.last_proof.unwrap_or(Monotonic(now)));
            sbd.guard = Some(Guard::new(has_disk.into(), TIMEOUTS.watchdog, action, resumed));
        }
        let event = if has_disk { read_mailbox(sbd, now) } else { Event::Tick };
        self.sbd_event(node, event);
    }

    /// Resets the host if its watchdog was not fed in time.
    pub(crate) fn watchdog_expires(&mut self, node: NodeId) {
        if Some(self.now) == self.host(node).sbd.expires_at {
            self.reset_by_sbd(node, "its watchdog has expired");
        }
    }

    /// Sends the node daemon's state to sbd, and tells the node daemon how soon the watchdog would
    /// reset its host, as the real I/O layer does.
    pub(crate) fn send_sbd_report(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let Some(host) = self.hosts.get_mut(&node) else { return };
        let is_armed = host.sbd.is_relied_on;
        let Some(daemon) = host.core.as_mut().filter(|daemon| daemon.life == life) else { return };
        let two_node = daemon.conf.is_two_node(&self.setting);
        let uptime = Duration::from_millis(now - daemon.began);
        if !daemon.voucher.is_due(uptime) {
            return;
        }
        let status = daemon.group.status(Monotonic(now - daemon.began));
        let heard = Silence::of(&status, &daemon.group.longer_tokens(), 0);
        let state = daemon.voucher.report(uptime, &daemon.core, two_node, heard);
        let state = state.filter(|state| sbd_report::may_send(state, &daemon.core, || is_armed));
        let must_promise =
            daemon.core.view().members.contains_key(&node) && !daemon.core.fencer().is_guarded();
        let grants_leases = daemon.voucher.may_grant() && daemon.core.owes_leases();
        let bridges_leases = daemon.voucher.is_sound() && daemon.core.bridges_leases();
        if let Some(state) = state {
            self.report_to_sbd(node, state);
        }
        if grants_leases {
            self.input(node, life, Input::Remote(RemoteInput::Healthy));
        }
        if bridges_leases {
            self.input(node, life, Input::Remote(RemoteInput::Sound));
        }
        if must_promise && self.host(node).sbd.is_relied_on {
            self.input(node, life, sbd_report::watchdog_guarantee(self.sbd_protection(), TOKEN_MS));
        }
    }

    /// Returns how sbd protects each host.
    pub(crate) fn sbd_protection(&self) -> report::Protection {
        match self.setting.fencing {
            Fencing::SbdDisk => report::Protection::Disks,
            _ => report::Protection::Watchdog { seconds: TIMEOUTS.watchdog, delay_seconds: 0 },
        }
    }

    /// Sends the node daemon's state to sbd. Returns `true` if sbd received it.
    pub(crate) fn report_to_sbd(&mut self, node: NodeId, state: ClusterState) -> bool {
        self.report_to_sbd_at(node, Monotonic(self.now), state)
    }

    /// Like [`Self::report_to_sbd`], for the state at the time `at`.
    pub(crate) fn report_to_sbd_at(
        &mut self,
        node: NodeId,
        at: Monotonic,
        state: ClusterState,
    ) -> bool {
        let now = self.now;
        let sbd = &self.host(node).sbd;
        let listens = sbd.guard.is_some() && sbd.frozen_until <= now;
        if listens {
            self.sbd_event(node, Event::Cluster { at, state });
        }
        listens
    }

    fn sbd_event(&mut self, node: NodeId, event: Event) {
        let (now, mut effects) = (self.now, Vec::new());
        let Some(guard) = &mut self.host(node).sbd.guard else { return };
        guard.handle(Monotonic(now), event, &mut effects);
        for effect in effects {
            match effect {
                Effect::Arm { .. } => {
                    // Start the host's cluster daemons when sbd first arms the watchdog.
                    if self.host(node).sbd.expires_at.is_none() {
                        self.start_cluster(node, 0);
                    }
                    self.feed_watchdog(node);
                }
                Effect::Feed => self.feed_watchdog(node),
                Effect::Rely(relies) => self.host(node).sbd.is_relied_on = relies,
                Effect::End { why, .. } => return self.reset_by_sbd(node, &why),
                Effect::Stop { .. } => unreachable!("nobody tells sbd to stop"),
                Effect::Warn(text) => self.note(|| format!("n{node} sbd warns: {text}")),
            }
        }
    }

    fn feed_watchdog(&mut self, node: NodeId) {
        self.host(node).sbd.expires_at = Some(self.now + WATCHDOG_MS);
        self.after(WATCHDOG_MS, SimEvent::WatchdogExpires { node });
    }

    fn reset_by_sbd(&mut self, node: NodeId, why: &str) {
        self.note(|| format!("n{node} is reset by sbd: {why}"));
        let must_be_fed = crate::invariants::remote_nodes::must_be_fed(self, node);
        let is_guarded_remote = self.setting.is_guarded_remote(node);
        if (self.setting.fencing == Fencing::Watchdog || is_guarded_remote) && !must_be_fed {
            self.causes.excuse_lost_quorum(node, self.joined_count());
        }
        let is_member = !self.is_remote(node);
        let outcome = self
            .causes
            .only_split()
            .filter(|_| is_member)
            .map_or(Ok(()), |split| split.check_target(node));
        self.record_check(outcome);
        self.count_fencing(node);
        let mail = self.host(node).sbd.mail;
        if (self.setting.fencing == Fencing::SbdDisk && mail.is_none()) || is_guarded_remote {
            // Count the reset as a further fault, because the other nodes are unaware of it and
            // must still fence the node.
            self.causes.note_failure();
        }
        self.power_off(node, "sbd");
        if mail != Some(Message::Off) {
            self.boot_later(node);
        }
    }
}

fn read_mailbox(sbd: &mut Sbd, now: u64) -> Event {
    if sbd.disk_lost_until > now {
        return Event::DiskLost { disk: 0, why: "input/output error".to_owned() };
    }
    if !std::mem::replace(&mut sbd.has_cleared_mailbox, true) {
        sbd.mail = None;
    }
    if let Some(message) = sbd.mail {
        return Event::MessageReceived { message, sender: "a fence agent".to_owned() };
    }
    Event::DiskRead { disk: 0, at: Monotonic(now), timeouts: TIMEOUTS }
}

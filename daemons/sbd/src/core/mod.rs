//! Decides whether this node may keep running.
//!
//! This module does no I/O. The caller reports each read and the time at which it began. A *proof*
//! is evidence that the node may run: a disk read that found no fencing message, or a report that
//! the node has quorum. The watchdog is fed only when a newer proof arrives. If the last proof is
//! older than the watchdog timeout, the node fences itself. If this program hangs, the watchdog
//! resets the host.
#![warn(clippy::wildcard_enum_match_arm)]

use model::Monotonic;

use crate::layout::{Message, Timeouts};
use crate::settings::{Ending, TimeoutAction};

/// The cluster state of this node, as reported by the node daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterState {
    /// The node has quorum, and no fencing of it is pending.
    Healthy,
    /// The node has no quorum, or a fencing of it is pending. Contains the reason.
    Lost(String),
    /// The node has left the cluster cleanly and runs no resources.
    Left,
    /// The node must fence itself immediately. Contains the reason.
    Condemned(String),
}

/// An input to the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The mailbox on `disk` contained no fencing message. The read began at `at`.
    DiskRead { disk: usize, at: Monotonic, timeouts: Timeouts },
    /// A disk cannot be used.
    DiskLost { disk: usize, why: String },
    /// This node's mailbox on a disk contains a message.
    MessageReceived { message: Message, sender: String },
    /// The node daemon reported `state` at time `at`.
    Cluster { at: Monotonic, state: ClusterState },
    /// The sbd daemon received a request to exit.
    Terminate,
    /// Time passed.
    Tick,
}

/// An action that the sbd daemon must perform for the state machine. Effects must be performed in
/// order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Arm the watchdog with a timeout of `seconds`. `is_relied_on` is `true` if this daemon has
    /// restarted while the other nodes count on this host to fence itself.
    Arm { seconds: u32, is_relied_on: bool },
    /// Feed the watchdog.
    Feed,
    /// Record whether the other nodes rely on this host to fence itself when it loses the cluster.
    /// The value must survive a restart of this daemon.
    Rely(bool),
    /// Reset, power off or crash this host.
    End { ending: Ending, flush: bool, why: String },
    /// Disarm the watchdog and exit the daemon.
    Stop { why: String },
    /// Log a warning.
    Warn(String),
}

#[derive(Clone, Debug, Default)]
struct Disk {
    /// The time of the last read that found no fencing message in this node's mailbox.
    read: Option<Monotonic>,
    error: Option<String>,
}

#[derive(Clone, Debug, Default)]
struct Cluster {
    /// `true` if the node daemon has reported `Healthy` and has not left the cluster since.
    is_seen: bool,
    last_healthy: Option<Monotonic>,
    error: Option<String>,
}

/// The state machine that decides when to feed the watchdog and when to fence this host.
#[derive(Clone, Debug)]
pub struct Guard {
    disks: Vec<Disk>,
    cluster: Cluster,
    /// The timeouts of the first disk that was read. All disks must have the same timeouts.
    timeouts: Option<Timeouts>,
    watchdog_seconds: u32,
    timeout_action: TimeoutAction,
    /// `true` if the node keeps running without its disks as long as it has quorum.
    survives_with_quorum: bool,
    /// The time of the evidence for which the watchdog was last fed: a disk read without a fencing
    /// message, or a report of quorum.
    fed: Option<Monotonic>,
    /// The start of the current watchdog period, if this daemon restarted while the node was a
    /// cluster member. A clean disk read or a report of quorum must arrive within the watchdog
    /// timeout from this time.
    resumed: Option<Monotonic>,
    /// `true` if the other nodes rely on this host to fence itself, as last reported with
    /// `Effect::Rely`.
    is_relied_on: bool,
    is_terminating: bool,
    has_ended: bool,
}

impl Guard {
    /// Creates a state machine for the given number of disks.
    ///
    /// If there are disks, their watchdog timeout overrides `watchdog_seconds`. If this daemon has
    /// restarted while the other nodes rely on the host to fence itself, pass the previous
    /// instance's [`Self::last_proof`] as `resumed`, or the current time if it had none.
    pub fn new(
        disks: usize,
        watchdog_seconds: u32,
        timeout_action: TimeoutAction,
        resumed: Option<Monotonic>,
    ) -> Self {
        Self {
            disks: vec![Disk::default(); disks],
            cluster: Cluster { is_seen: resumed.is_some(), ..Cluster::default() },
            timeouts: None,
            watchdog_seconds,
            timeout_action,
            survives_with_quorum: true,
            fed: None,
            resumed,
            is_relied_on: resumed.is_some(),
            is_terminating: false,
            has_ended: false,
        }
    }

    /// Makes the host fence itself when it loses its disks, even if it has quorum.
    pub fn require_disks(&mut self) {
        self.survives_with_quorum = false;
    }

    /// Returns the time at which the current watchdog timeout began, or `None` if sbd uses disks.
    ///
    /// A restarted daemon must continue counting from this time. The kernel feeds the watchdog once
    /// more when this process dies, so restarting the timeout would let the host keep running after
    /// the other nodes have stopped waiting for it.
    pub fn last_proof(&self) -> Option<Monotonic> {
        self.fed.filter(|_| self.disks.is_empty())
    }

    /// Returns `true` if the other nodes rely on this host to fence itself.
    pub fn is_relied_on(&self) -> bool {
        self.is_relied_on
    }

    /// Handles one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        if self.has_ended {
            return;
        }
        match event {
            Event::DiskRead { disk, at, timeouts } => self.disk_read(disk, at, timeouts, out),
            Event::DiskLost { disk, why } => self.disk_lost(disk, why, out),
            Event::MessageReceived { message, sender } => {
                self.handle_message(message, &sender, out)
            }
            Event::Cluster { at, state } => self.handle_cluster_state(at, state, out),
            Event::Terminate => self.is_terminating = true,
            Event::Tick => {}
        }
        if !self.has_ended {
            self.check(now, out);
        }
    }

    fn disk_read(&mut self, disk: usize, at: Monotonic, found: Timeouts, out: &mut Vec<Effect>) {
        let first = *self.timeouts.get_or_insert(found);
        if first != found {
            let why = "its timeouts differ from those of the other disks; create all disks with \
                the same timeouts";
            return self.disk_lost(disk, why.to_owned(), out);
        }
        let Some(disk) = self.disks.get_mut(disk) else { return };
        disk.read = disk.read.max(Some(at));
        disk.error = None;
    }

    fn disk_lost(&mut self, disk: usize, why: String, out: &mut Vec<Effect>) {
        let Some(found) = self.disks.get_mut(disk) else { return };
        if found.error.as_ref() != Some(&why) {
            out.push(Effect::Warn(format!("disk {} is lost: {why}", disk + 1)));
            found.error = Some(why);
        }
    }

    fn handle_message(&mut self, message: Message, sender: &str, out: &mut Vec<Effect>) {
        let why = format!("{sender} has sent this node the message '{message}'");
        match message {
            Message::Reset => self.end(Ending::Reboot, false, why, out),
            Message::Crashdump => self.end(Ending::Crashdump, false, why, out),
            Message::Off => self.end(Ending::Off, false, why, out),
            Message::Exit => {
                out.push(Effect::Warn(why));
                self.is_terminating = true;
            }
            Message::Test => out.push(Effect::Warn(why)),
            Message::Clear => {}
        }
    }

    fn handle_cluster_state(&mut self, at: Monotonic, state: ClusterState, out: &mut Vec<Effect>) {
        let seconds = self.watchdog_ms() / 1_000;
        let cluster = &mut self.cluster;
        match state {
            ClusterState::Healthy => {
                *cluster = Cluster {
                    is_seen: true,
                    last_healthy: cluster.last_healthy.max(Some(at)),
                    error: None,
                };
            }
            ClusterState::Lost(why) => {
                if cluster.is_seen && cluster.error.as_ref() != Some(&why) {
                    out.push(Effect::Warn(if self.disks.is_empty() {
                        format!("{why}: this host will be reset in {seconds} s unless that changes")
                    } else {
                        format!(
                            "{why}: this host keeps running only while it can read its sbd disks"
                        )
                    }));
                    cluster.error = Some(why);
                }
            }
            ClusterState::Left => {
                *cluster = Cluster::default();
                self.rely(out);
            }
            ClusterState::Condemned(why) => {
                let TimeoutAction { ending, flush } = self.timeout_action;
                self.end(ending, flush, why, out);
            }
        }
    }

    fn rely(&mut self, out: &mut Vec<Effect>) {
        if self.is_relied_on != self.cluster.is_seen {
            self.is_relied_on = self.cluster.is_seen;
            out.push(Effect::Rely(self.is_relied_on));
        }
    }

    fn end(&mut self, ending: Ending, flush: bool, why: String, out: &mut Vec<Effect>) {
        self.has_ended = true;
        out.push(Effect::End { ending, flush, why });
    }

    fn watchdog_ms(&self) -> u64 {
        let seconds = self.timeouts.map_or(self.watchdog_seconds, |timeouts| timeouts.watchdog);
        u64::from(seconds) * 1_000
    }

    /// Returns the last time at which the disks or the cluster confirmed that this node may keep
    /// running.
    fn proof(&self, now: Monotonic) -> Option<Monotonic> {
        if self.disks.is_empty() {
            return if self.cluster.is_seen { self.cluster.last_healthy } else { Some(now) };
        }
        // Require one readable disk, or two if there are three. A fencing must write to a majority
        // of the disks, so reading this many cannot miss its message.
        let needed = if self.disks.len() < 3 { 1 } else { 2 };
        let mut read: Vec<Option<Monotonic>> = self.disks.iter().map(|disk| disk.read).collect();
        read.sort();
        let of_disks = read.iter().rev().nth(needed - 1).copied().flatten();
        of_disks.max(self.cluster.last_healthy.filter(|_| self.survives_with_quorum))
    }

    fn check(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let proof = self.proof(now);
        if proof.is_none() && self.is_terminating && !self.cluster.is_seen {
            return self.stop(out);
        }
        // After a daemon restart, count the timeout from the resumed time. The watchdog is still
        // armed, and must not be fed without new evidence that the node may run.
        let resumed = self.resumed.filter(|_| self.cluster.is_seen && self.fed.is_none());
        let Some(last) = proof.or(resumed) else { return };
        let is_armed = self.fed.is_some() || proof.is_none();
        if is_armed && now.since(last) >= self.watchdog_ms() {
            let errors = self.disks.iter().filter_map(|disk| disk.error.as_deref());
            let all: Vec<&str> = errors.chain(self.cluster.error.as_deref()).collect();
            let silent = "neither a disk nor the node daemon has answered";
            let why = if all.is_empty() { silent.to_owned() } else { all.join("; ") };
            let TimeoutAction { ending, flush } = self.timeout_action;
            return self.end(ending, flush, why, out);
        }
        let Some(proof) = proof else { return };
        // Exit only after the node has left the cluster cleanly. Until then, the other nodes rely
        // on this node to fence itself.
        if self.is_terminating && !self.cluster.is_seen {
            return self.stop(out);
        }
        if self.fed.is_none() {
            let seconds = self.timeouts.map_or(self.watchdog_seconds, |timeouts| timeouts.watchdog);
            out.push(Effect::Arm { seconds, is_relied_on: self.is_relied_on });
        } else if self.fed < Some(proof) {
            out.push(Effect::Feed);
        }
        self.fed = self.fed.max(Some(proof));
        self.rely(out);
    }

    fn stop(&mut self, out: &mut Vec<Effect>) {
        self.has_ended = true;
        out.push(Effect::Stop {
            why: "it was asked to stop, and no other node relies on it".to_owned(),
        });
    }
}

#[cfg(test)]
mod tests;

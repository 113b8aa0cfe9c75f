//! Decides whether this node may go on.
//!
//! Sans-io: the caller says what was read, and when the reading began. The watchdog is fed only for a
//! newer proof that this node may live. A node whose last proof is older than the watchdog's time
//! ends itself; the watchdog does it where the program cannot.
#![warn(clippy::wildcard_enum_match_arm)]

use model::Monotonic;

use crate::layout::{Message, Timeouts};
use crate::settings::{Ending, TimeoutAction};

/// What the node daemon says of this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterState {
    /// It has quorum, and nobody wants it fenced.
    Whole,
    /// It has no quorum, or a fencing of it is pending. The text says which.
    Lost(String),
    /// It has left in order: nothing of the cluster runs here.
    Left,
    /// It must end at once.
    Condemned(String),
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The mailbox on a disk has nothing against this node. The reading began at that time.
    DiskRead { disk: usize, at: Monotonic, timeouts: Timeouts },
    /// A disk cannot be used.
    DiskLost { disk: usize, why: String },
    /// The mailbox on a disk has a message.
    Told { message: Message, sender: String },
    /// What the node daemon said at that time.
    Cluster { at: Monotonic, state: ClusterState },
    /// This daemon was told to end.
    Terminate,
    /// Time passed.
    Tick,
}

/// What must now be done, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Begin with the watchdog, which resets the host after so many seconds without food. `is_relied_on`: the
    /// other nodes have counted on that since a former incarnation of this daemon.
    Arm { seconds: u32, is_relied_on: bool },
    /// Feed the watchdog.
    Feed,
    /// From now on the other nodes rely on the end of this host when it is without them, or no longer.
    /// The next incarnation of this daemon must know.
    Rely(bool),
    /// End this host.
    End { ending: Ending, flush: bool, why: String },
    /// Give the watchdog back and end the daemon.
    Stop { why: String },
    /// Something an administrator should read.
    Warn(String),
}

#[derive(Clone, Debug, Default)]
struct Disk {
    /// The last time at which its mailbox had nothing against this node.
    read: Option<Monotonic>,
    trouble: Option<String>,
}

#[derive(Clone, Debug, Default)]
struct Cluster {
    /// It runs here and has been whole.
    is_seen: bool,
    whole: Option<Monotonic>,
    trouble: Option<String>,
}

/// See the module.
#[derive(Clone, Debug)]
pub struct Guard {
    disks: Vec<Disk>,
    cluster: Cluster,
    /// Those of the first disk that was read: all must have the same.
    timeouts: Option<Timeouts>,
    watchdog_seconds: u32,
    timeout_action: TimeoutAction,
    /// A node that has lost its disks keeps running while it has quorum.
    survives_with_quorum: bool,
    /// The proof for which the watchdog was fed last.
    fed: Option<Monotonic>,
    /// A former incarnation of this daemon had seen the cluster: whether this node is still in it is to be
    /// heard within the watchdog's time.
    resumed: Option<Monotonic>,
    /// What was told of it last.
    is_relied_on: bool,
    is_terminating: bool,
    has_ended: bool,
}

impl Guard {
    /// Makes one for so many disks. The watchdog's time is that of the disks, if there are any.
    /// `resumed`: if a former incarnation of this daemon was relied on, its [`Self::last_proof`], or else the
    /// present time.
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

    /// Makes the loss of the disks end this host even while it has quorum.
    pub fn require_disks(&mut self) {
        self.survives_with_quorum = false;
    }

    /// Returns the time from which the host's remaining life counts, if only its watchdog fences it.
    ///
    /// The next incarnation of this daemon must resume from this time. The kernel feeds the watchdog once more when
    /// this process dies, so a fresh start would let the host live for longer than the other nodes wait.
    pub fn last_proof(&self) -> Option<Monotonic> {
        self.fed.filter(|_| self.disks.is_empty())
    }

    /// Returns `true` while the other nodes rely on the end of this host.
    pub fn is_relied_on(&self) -> bool {
        self.is_relied_on
    }

    /// Advances by one event and appends what the caller must now do to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        if self.has_ended {
            return;
        }
        match event {
            Event::DiskRead { disk, at, timeouts } => self.disk_read(disk, at, timeouts, out),
            Event::DiskLost { disk, why } => self.disk_lost(disk, why, out),
            Event::Told { message, sender } => self.told(message, &sender, out),
            Event::Cluster { at, state } => self.cluster_said(at, state, out),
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
            let why = "its timeouts are not those of the other disks; create them alike";
            return self.disk_lost(disk, why.to_owned(), out);
        }
        let Some(disk) = self.disks.get_mut(disk) else { return };
        disk.read = disk.read.max(Some(at));
        disk.trouble = None;
    }

    fn disk_lost(&mut self, disk: usize, why: String, out: &mut Vec<Effect>) {
        let Some(found) = self.disks.get_mut(disk) else { return };
        if found.trouble.as_ref() != Some(&why) {
            out.push(Effect::Warn(format!("disk {} is lost: {why}", disk + 1)));
            found.trouble = Some(why);
        }
    }

    fn told(&mut self, message: Message, sender: &str, out: &mut Vec<Effect>) {
        let why = format!("{sender} has told this node '{message}'");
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

    fn cluster_said(&mut self, at: Monotonic, state: ClusterState, out: &mut Vec<Effect>) {
        let seconds = self.watchdog_ms() / 1_000;
        let cluster = &mut self.cluster;
        match state {
            ClusterState::Whole => {
                *cluster =
                    Cluster { is_seen: true, whole: cluster.whole.max(Some(at)), trouble: None };
            }
            ClusterState::Lost(why) => {
                if cluster.is_seen && cluster.trouble.as_ref() != Some(&why) {
                    out.push(Effect::Warn(if self.disks.is_empty() {
                        format!("{why}: this host will be reset in {seconds} s unless that changes")
                    } else {
                        format!(
                            "{why}: this host keeps running only while it can read its sbd disks"
                        )
                    }));
                    cluster.trouble = Some(why);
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

    /// Returns the last time at which this node was known to be allowed to live.
    fn proof(&self, now: Monotonic) -> Option<Monotonic> {
        if self.disks.is_empty() {
            return if self.cluster.is_seen { self.cluster.whole } else { Some(now) };
        }
        // whoever fences needs most of the disks, so a node that reads the others has missed nothing
        let needed = if self.disks.len() < 3 { 1 } else { 2 };
        let mut read: Vec<Option<Monotonic>> = self.disks.iter().map(|disk| disk.read).collect();
        read.sort();
        let of_disks = read.iter().rev().nth(needed - 1).copied().flatten();
        of_disks.max(self.cluster.whole.filter(|_| self.survives_with_quorum))
    }

    fn check(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let proof = self.proof(now);
        if proof.is_none() && self.is_terminating && !self.cluster.is_seen {
            return self.stop(out);
        }
        // the watchdog still runs from the former incarnation, and is not to be fed without a proof
        let resumed = self.resumed.filter(|_| self.cluster.is_seen && self.fed.is_none());
        let Some(last) = proof.or(resumed) else { return };
        let is_armed = self.fed.is_some() || proof.is_none();
        if is_armed && now.since(last) >= self.watchdog_ms() {
            let troubles = self.disks.iter().filter_map(|disk| disk.trouble.as_deref());
            let all: Vec<&str> = troubles.chain(self.cluster.trouble.as_deref()).collect();
            let silent = "neither a disk nor the node daemon has answered";
            let why = if all.is_empty() { silent.to_owned() } else { all.join("; ") };
            let TimeoutAction { ending, flush } = self.timeout_action;
            return self.end(ending, flush, why, out);
        }
        let Some(proof) = proof else { return };
        // the others count on the end of a node that is in the cluster, and has not left it in order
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

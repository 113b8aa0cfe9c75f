//! The history of fencings, which all members have: who asked, why, what acted, what it said.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, NodeId, WallTime};
use serde::{Deserialize, Serialize};

use super::archive::Archive;
use super::request::{FencingId, Request, Target};

/// Fencings that are remembered after their end.
pub(super) const RECORDS_MAX: usize = 500;

/// How often each boot got resources again after it was confirmed off, as the log has it.
///
/// A node that was away may not know that a proof was lifted, and can pass it on to a restarted node daemon. The count
/// shows that such a proof is outdated.
pub type Readmissions = BTreeMap<(NodeId, BootId), u32>;

/// How a fencing stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", content = "why", rename_all = "kebab-case")]
pub enum State {
    /// The members are asked for devices, or a device is at work.
    Pending,
    /// It waits for an operator.
    Held(String),
    /// It is confirmed.
    Done,
    /// It came to nothing.
    Failed(String),
}

/// A fencing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Its number.
    pub id: FencingId,
    /// What was asked.
    pub request: Request,
    /// The name of the node that coordinates it.
    pub origin: String,
    /// The name of the node that used the device.
    pub delegate: Option<String>,
    /// The devices that acted.
    pub devices: Vec<String>,
    /// What confirms it: the device with its words, or an operator.
    pub proof: String,
    /// Whether the target was a member when it began.
    pub was_member: bool,
    /// When it was asked for.
    pub began: WallTime,
    /// When it ended.
    pub ended: Option<WallTime>,
    /// Whether the target was met again in the same boot: whoever confirmed the fencing was wrong.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refuted: bool,
    /// The fencing only cut off storage or network, and the target has returned or was unfenced since.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lifted: bool,
    /// The target had stopped all its resources, so its return in the same boot is harmless.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_stopped: bool,
    /// The number of [`Readmissions`] of the target when this began.
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub readmissions: u32,
    /// Set if this record switches the devices of an earlier reboot on again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completes: Option<FencingId>,
    /// Power supplies that this fencing may have left off. They are switched on when the target is a member.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interrupted: Vec<String>,
    /// Devices that reported success while the target went on answering.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disproved: Vec<String>,
    /// The digests of the parameters with which devices were used: it says nothing of them after a change.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    /// How it stands.
    #[serde(flatten)]
    pub state: State,
}

impl Record {
    /// Tells whether it has come to an end.
    pub fn has_ended(&self) -> bool {
        match self.state {
            State::Pending | State::Held(_) => false,
            State::Done | State::Failed(_) => true,
        }
    }

    /// Tells whether it proves that what ran on its target does not run any more.
    pub fn proves_off(&self) -> bool {
        self.state == State::Done
            && self.request.action.ends_boot()
            && !self.refuted
            && !self.lifted
    }

    /// Returns `true` if the record switches its target off and neither has ended nor waits for an operator.
    pub fn is_fencing(&self) -> bool {
        self.state == State::Pending && self.request.action.ends_boot()
    }

    /// Returns the warning about a wrong confirmation. It lasts until an operator deletes the record.
    pub fn alarm(&self) -> Option<String> {
        (self.refuted && !self.was_stopped).then(|| {
            format!(
                "{}; what ran there may have run twice. Check its data, then clear this warning with \
                 'pcs stonith history cleanup {}'",
                self.why_refuted(),
                self.request.target.name
            )
        })
    }

    /// Says why it proves nothing, if its target was met again in the same boot.
    pub fn why_refuted(&self) -> String {
        let (name, proof) = (&self.request.target.name, &self.proof);
        format!("{name} was never off, though it was confirmed off ({proof})")
    }
}

/// The records of all members.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    records: BTreeMap<FencingId, Known>,
    /// The records that have not ended. Each event reads them, so they have an index.
    open: BTreeSet<FencingId>,
    /// The records that have ended with a power supply off. Each event reads them, too.
    interrupted: BTreeSet<FencingId>,
    readmissions: Readmissions,
    /// The proofs that were lifted only because their targets have returned. These are still without their storage.
    returned: BTreeSet<FencingId>,
    archive: Archive,
    /// Counts the changes of the archive and of ended records.
    revision: u64,
}

#[derive(Clone, Debug)]
struct Known {
    record: Record,
    /// The coordinator itself says so. Others can only suppose that it has given up.
    first_hand: bool,
}

impl History {
    pub(super) fn all(&self) -> impl Iterator<Item = &Record> {
        self.records.values().map(|known| &known.record)
    }

    pub(super) fn archive(&self) -> &Archive {
        &self.archive
    }

    pub(super) fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) fn merge_archive(&mut self, archive: Archive) {
        let before = self.archive.clone();
        self.archive.merge(archive);
        self.revision += u64::from(self.archive != before);
    }

    pub(super) fn get(&self, id: FencingId) -> Option<&Record> {
        self.records.get(&id).map(|known| &known.record)
    }

    /// Returns the records that have not ended.
    pub(super) fn open(&self) -> impl Iterator<Item = &Record> {
        self.open.iter().filter_map(|id| self.get(*id))
    }

    /// Returns the records that have left a power supply off which nobody has tried to switch on since.
    pub(super) fn unrestored(&self) -> impl Iterator<Item = &Record> {
        self.interrupted.iter().filter_map(|id| self.get(*id))
    }

    /// Returns how often a target got resources again after it was confirmed off.
    pub(super) fn readmissions(&self, target: &Target) -> u32 {
        target
            .node
            .zip(target.boot)
            .and_then(|key| self.readmissions.get(&key))
            .copied()
            .unwrap_or(0)
    }

    /// Takes the counts from the log, and lifts the proofs that are older.
    pub(super) fn set_readmissions(&mut self, readmissions: Readmissions) {
        if self.readmissions != readmissions {
            self.readmissions = readmissions;
            let outdated = self.all().filter(|record| self.is_outdated(record));
            let ids: BTreeSet<FencingId> = outdated.map(|record| record.id).collect();
            self.lift(|record| ids.contains(&record.id));
        }
    }

    /// Returns `true` for a proof whose target has got resources again since.
    pub(super) fn is_outdated(&self, record: &Record) -> bool {
        record.proves_off() && record.readmissions < self.readmissions(&record.request.target)
    }

    /// Returns a record that confirms that this boot of a node is off.
    pub(super) fn proof_of(&self, target: &Target) -> Option<&Record> {
        let key = (target.node, Some(target.boot?));
        self.all().find(|record| {
            record.proves_off() && (record.request.target.node, record.request.target.boot) == key
        })
    }

    /// Takes a record in; true if the fencing ended with it. What has ended does not begin again, but
    /// a coordinator that was lost may be back and at work.
    pub(super) fn take(&mut self, record: Record, first_hand: bool) -> bool {
        if let Some(known) = self.records.get_mut(&record.id) {
            self.revision += u64::from(record.refuted && !known.record.refuted);
            known.record.refuted |= record.refuted;
            known.record.lifted |= record.lifted;
        }
        let known = self.records.get(&record.id);
        let (was_done, had_ended) = known.map_or((false, false), |known| {
            (known.record.state == State::Done, known.record.has_ended())
        });
        let was_supposed = first_hand && known.is_some_and(|known| !known.first_hand);
        let is_done = record.state == State::Done;
        if was_done || (had_ended && !is_done && !was_supposed) {
            return false;
        }
        let ends = record.has_ended() && (is_done || !had_ended);
        if record.has_ended() {
            self.revision += 1;
            self.open.remove(&record.id);
        } else {
            self.open.insert(record.id);
        }
        let is_completed = || self.all().any(|other| other.completes == Some(record.id));
        if record.has_ended() && !record.interrupted.is_empty() && !is_completed() {
            self.interrupted.insert(record.id);
        } else {
            self.interrupted.remove(&record.id);
        }
        if let Some(completed) = record.completes {
            self.interrupted.remove(&completed);
        }
        self.records.insert(record.id, Known { record, first_hand });
        while self.records.len() > RECORDS_MAX {
            let ended = self.all().filter(|record| record.has_ended());
            let Some(oldest) = ended.min_by_key(|record| record.ended).map(|r| r.id) else { break };
            self.records.remove(&oldest);
        }
        ends
    }

    /// Marks a proof as wrong, and returns it.
    pub(super) fn refute(&mut self, id: FencingId) -> Option<&Record> {
        let record = &mut self.records.get_mut(&id)?.record;
        record.refuted = true;
        self.revision += 1;
        Some(record)
    }

    /// Marks the selected proofs as lifted, and returns them.
    pub(super) fn lift(&mut self, is_selected: impl Fn(&Record) -> bool) -> Vec<Record> {
        let records = self.records.values_mut().map(|known| &mut known.record);
        let selected = records.filter(|record| record.proves_off() && is_selected(record));
        selected
            .map(|record| {
                record.lifted = true;
                record.clone()
            })
            .collect()
    }

    /// Lifts the selected proofs because their targets have returned.
    pub(super) fn lift_for_return(&mut self, is_selected: impl Fn(&Record) -> bool) {
        let lifted = self.lift(is_selected);
        self.returned.extend(lifted.iter().map(|record| record.id));
    }

    /// Returns the fencings whose targets have returned, and were neither unfenced nor readmitted since.
    pub(super) fn returned(&self) -> impl Iterator<Item = &Record> {
        let records = self.returned.iter().filter_map(|id| self.get(*id));
        records.filter(|record| record.readmissions >= self.readmissions(&record.request.target))
    }

    /// Notes that a node is being unfenced.
    pub(super) fn forget_return(&mut self, name: &str) {
        let others = self.returned().filter(|record| !record.request.target.is_named(name));
        self.returned = others.map(|record| record.id).collect();
    }

    /// Forgets those that ended, of one target or of all.
    pub(super) fn forget(&mut self, target: Option<&str>) {
        self.archive.delete(target, self.records.values().map(|known| &known.record));
        self.revision += 1;
        self.records.retain(|_, Known { record, .. }| {
            !record.has_ended() || target.is_some_and(|name| record.request.target.name != name)
        });
    }
}

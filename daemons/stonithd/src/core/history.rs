//! The fencing history, which is replicated to all members.
//!
//! A successful `off` or `reboot` is a *proof* that its target is down. A proof is *refuted* if it
//! turns out to be wrong, and *lifted* if it was correct but no longer applies.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, NodeId, WallTime};
use serde::{Deserialize, Serialize};

use super::archive::Archive;
use super::request::{Action, FencingId, Request, Target};

/// The maximum number of records to keep.
pub(super) const RECORDS_MAX: usize = 500;

/// The number of times that each node was given resources again after a fencing without having
/// rebooted, by node and boot ID. The counts come from the replicated log.
///
/// A node that was absent may send an obsolete confirmation that a target is off to a restarted
/// node daemon. This count reveals that the confirmation is stale.
pub type Readmissions = BTreeMap<(NodeId, BootId), u32>;

/// The state of a fencing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", content = "why", rename_all = "kebab-case")]
pub enum State {
    /// A fence device is being selected or is running.
    Pending,
    /// The fencing is waiting for an operator. Contains the reason.
    Held(String),
    /// The fencing succeeded.
    Done,
    /// The fencing failed. Contains the reason.
    Failed(String),
}

/// The record of one fencing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub id: FencingId,
    pub request: Request,
    /// The name of the node that coordinates the fencing.
    pub origin: String,
    /// The name of the node that ran the fence agent.
    pub delegate: Option<String>,
    /// The devices that were used.
    pub devices: Vec<String>,
    /// The evidence of success, such as the agent's output or an operator's confirmation.
    pub proof: String,
    /// `true` if the target was a member that the cluster could admit when the fencing began.
    pub was_member: bool,
    /// The time of the request.
    pub began: WallTime,
    /// The time at which the fencing succeeded or failed.
    pub ended: Option<WallTime>,
    /// `true` if the target reappeared without having rebooted, which proves that it was never off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refuted: bool,
    /// `true` if the fencing no longer isolates its target, for example because a target that was
    /// only cut off from storage has rejoined or was unfenced.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lifted: bool,
    /// `true` if the fencing is lifted only because its target has rejoined. The target is still cut
    /// off from storage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub returned: bool,
    /// `true` if the target had stopped all its resources. It is then harmless if the target
    /// returns without having rebooted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_stopped: bool,
    /// `true` if a reboot has left the target off, because no device switches it on again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_off: bool,
    /// The number of times that the target had been given resources again after a fencing when this
    /// fencing began; see [`Readmissions`].
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub readmissions: u32,
    /// The ID of the reboot that this record completes by switching its devices on again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completes: Option<FencingId>,
    /// The power supplies that this fencing may have left off. They are switched on again once the
    /// target is a cluster member, or when a reboot need not keep it off any longer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interrupted: Vec<String>,
    /// The devices that reported success while the target kept responding.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disproved: Vec<String>,
    /// The parameter digest of each device that this fencing used. Once a device's parameters
    /// change, this record no longer affects whether the device is trusted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    #[serde(flatten)]
    pub state: State,
}

impl Record {
    /// Returns `true` if the fencing has succeeded or failed.
    pub fn has_ended(&self) -> bool {
        match self.state {
            State::Pending | State::Held(_) => false,
            State::Done | State::Failed(_) => true,
        }
    }

    /// Returns `true` if this record proves that the target's resources are no longer running.
    pub fn proves_off(&self) -> bool {
        self.state == State::Done
            && self.request.action.ends_boot()
            && !self.refuted
            && !self.lifted
    }

    /// Returns `true` for an `off` or `reboot` that is in progress and not waiting for an operator.
    pub fn is_fencing(&self) -> bool {
        self.state == State::Pending && self.request.action.ends_boot()
    }

    /// Returns `true` for a successful reboot that has not switched its target on yet, unless another
    /// record completes it.
    pub(super) fn is_postponed(&self) -> bool {
        self.state == State::Done
            && self.request.action == Action::Reboot
            && !self.refuted
            && !self.interrupted.is_empty()
    }

    /// Returns `true` for an `on` that is not the last step of a reboot.
    pub(super) fn is_unfencing(&self) -> bool {
        !self.request.action.ends_boot() && self.completes.is_none()
    }

    /// Returns the record to save on disk. An unfinished fencing is saved only if a power supply may
    /// be off, and in the state that it has if its coordinator stops now.
    pub(super) fn for_archive(&self) -> Option<Self> {
        if self.has_ended() {
            return Some(self.clone());
        }
        let supplies = if self.completes.is_some() { &self.devices } else { &self.interrupted };
        (!supplies.is_empty()).then(|| Self {
            state: State::Failed("the node daemon that coordinated it was stopped".to_owned()),
            ended: Some(self.began),
            interrupted: supplies.clone(),
            ..self.clone()
        })
    }

    /// Returns a warning if the target was confirmed off but turned out to be running. The warning
    /// persists until an operator deletes the record.
    pub fn alarm(&self) -> Option<String> {
        (self.refuted && !self.was_stopped).then(|| {
            format!(
                "{}; its resources may have run on two nodes at once. Check their data, then \
                 clear this warning with 'pcs stonith history cleanup {}'",
                self.why_refuted(),
                self.request.target.name
            )
        })
    }

    /// Returns the message for a fencing whose target reappeared without having rebooted.
    pub fn why_refuted(&self) -> String {
        let (name, proof) = (&self.request.target.name, &self.proof);
        format!("{name} was never off, though it was confirmed off ({proof})")
    }
}

/// The fencing records of all members.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    records: BTreeMap<FencingId, HistoryEntry>,
    /// An index of the unfinished records, which are read on every event.
    open: BTreeSet<FencingId>,
    /// An index of the finished records that left a power supply off.
    interrupted: BTreeSet<FencingId>,
    readmissions: Readmissions,
    archive: Archive,
    /// The records that left a power supply off, and that only the archive has.
    archived_interrupted: Vec<Record>,
    /// A counter of changes to the archive and to the records that belong in it.
    revision: u64,
}

#[derive(Clone, Debug)]
struct HistoryEntry {
    record: Record,
    /// `true` if the record came from the node that runs the fencing. Other members can only
    /// presume that a fencing has failed.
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
        self.index_archive();
    }

    fn index_archive(&mut self) {
        let archived = self.archive.records();
        let is_unrestored = |record: &&Record| {
            !record.interrupted.is_empty()
                && self.get(record.id).is_none()
                && !self.all().chain(archived).any(|other| other.completes == Some(record.id))
        };
        self.archived_interrupted = archived.iter().filter(is_unrestored).cloned().collect();
    }

    pub(super) fn get(&self, id: FencingId) -> Option<&Record> {
        self.records.get(&id).map(|known| &known.record)
    }

    /// Returns the records that have not ended.
    pub(super) fn open(&self) -> impl Iterator<Item = &Record> {
        self.open.iter().filter_map(|id| self.get(*id))
    }

    /// Returns the records of fencings that left a power supply off, where no attempt has been made
    /// since to switch it back on.
    pub(super) fn unrestored(&self) -> impl Iterator<Item = &Record> {
        self.interrupted.iter().filter_map(|id| self.get(*id)).chain(&self.archived_interrupted)
    }

    /// Returns the number of times that a target was given resources again after it was confirmed
    /// off.
    pub(super) fn readmissions(&self, target: &Target) -> u32 {
        target
            .node
            .zip(target.boot)
            .and_then(|key| self.readmissions.get(&key))
            .copied()
            .unwrap_or(0)
    }

    /// Stores how often each node was given resources again after a fencing, and invalidates the
    /// fencings that predate these counts.
    pub(super) fn set_readmissions(&mut self, readmissions: Readmissions) {
        if self.readmissions != readmissions {
            self.readmissions = readmissions;
            let outdated = self.all().filter(|record| self.is_outdated(record));
            let ids: BTreeSet<FencingId> = outdated.map(|record| record.id).collect();
            self.lift(|record| ids.contains(&record.id));
        }
    }

    /// Returns `true` if `record` confirms a fencing, but the target has been allowed to run
    /// resources again since that fencing.
    pub(super) fn is_outdated(&self, record: &Record) -> bool {
        record.proves_off() && record.readmissions < self.readmissions(&record.request.target)
    }

    /// Returns a record that confirms that `target` is off. The record must be for the same boot of
    /// that node.
    pub(super) fn proof_of(&self, target: &Target) -> Option<&Record> {
        let key = (target.node, Some(target.boot?));
        self.all().find(|record| {
            record.proves_off() && (record.request.target.node, record.request.target.boot) == key
        })
    }

    /// Inserts or updates a record. Returns `true` if this update ends the fencing.
    ///
    /// A finished fencing is not reopened, unless its failure was only presumed and the node that
    /// runs it reports otherwise.
    pub(super) fn update(&mut self, record: Record, first_hand: bool) -> bool {
        if let Some(known) = self.records.get_mut(&record.id) {
            self.revision += u64::from(record.refuted && !known.record.refuted);
            known.record.refuted |= record.refuted;
            known.record.returned |= record.returned && !known.record.lifted;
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
        self.revision += u64::from(record.for_archive().is_some());
        self.archived_interrupted
            .retain(|old| old.id != record.id && Some(old.id) != record.completes);
        if record.has_ended() {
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
        self.records.insert(record.id, HistoryEntry { record, first_hand });
        while self.records.len() > RECORDS_MAX {
            let ended = self.all().filter(|record| record.has_ended());
            let Some(oldest) = ended.min_by_key(|record| record.ended).map(|r| r.id) else { break };
            self.records.remove(&oldest);
        }
        ends
    }

    /// Marks a fencing confirmation as wrong and returns its record.
    pub(super) fn refute(&mut self, id: FencingId) -> Option<&Record> {
        let record = &mut self.records.get_mut(&id)?.record;
        record.refuted = true;
        self.revision += 1;
        Some(record)
    }

    /// Marks the selected fencing confirmations as no longer valid and returns their records.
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

    /// Invalidates in advance the results of the fencings of `nodes` whose agents have begun.
    pub(super) fn lift_running(&mut self, nodes: &BTreeSet<NodeId>) {
        for HistoryEntry { record, .. } in self.records.values_mut() {
            record.lifted |= record.is_fencing()
                && !record.devices.is_empty()
                && record.request.target.node.is_some_and(|node| nodes.contains(&node));
        }
    }

    /// Invalidates the selected fencing confirmations because their targets have rejoined.
    pub(super) fn lift_for_return(&mut self, is_selected: impl Fn(&Record) -> bool) {
        let records = self.records.values_mut().map(|known| &mut known.record);
        for record in records.filter(|record| record.proves_off() && is_selected(record)) {
            (record.lifted, record.returned) = (true, true);
        }
    }

    /// Returns the fencings whose targets have rejoined without a reboot, and have neither been
    /// unfenced nor been given resources since.
    pub(super) fn returned(&self) -> impl Iterator<Item = &Record> {
        let records = self.all().filter(|record| record.returned);
        records.filter(|record| record.readmissions >= self.readmissions(&record.request.target))
    }

    /// Forgets that the target of each selected fencing rejoined while it was cut off from storage,
    /// because it is being unfenced.
    pub(super) fn forget_return(&mut self, is_selected: impl Fn(&Record) -> bool) {
        for HistoryEntry { record, .. } in self.records.values_mut() {
            record.returned &= !is_selected(record);
        }
    }

    /// Deletes the finished fencings of `target`, or of all targets if it is `None`. A reboot that
    /// must still switch its target on stays, with all that has ended since it began.
    pub(super) fn forget(&mut self, target: Option<&str>) {
        let is_meant =
            |record: &Record| target.is_none_or(|name| record.request.target.name == name);
        let awaited = self.unrestored().filter(|one| is_meant(one) && self.awaits_power(one));
        let kept_from = awaited.map(|reboot| reboot.began).min();
        let is_deleted = |record: &Record| {
            record.has_ended()
                && is_meant(record)
                && kept_from.is_none_or(|from| record.ended < Some(from))
        };
        let deleted = self.all().chain(self.archive.records()).filter(|one| is_deleted(one));
        if let Some(until) = deleted.filter_map(|record| record.ended).max() {
            self.archive.delete(target, until);
        }
        self.revision += 1;
        self.index_archive();
        self.records.retain(|_, known| !is_deleted(&known.record));
    }

    /// Returns `true` for a postponed reboot whose target nobody has switched off since.
    pub(super) fn awaits_power(&self, reboot: &Record) -> bool {
        let keeps_off = |other: &Record| {
            other.request.action == Action::Off
                && other.state == State::Done
                && other.request.target.is_named(&reboot.request.target.name)
                && other.ended >= Some(reboot.began)
        };
        reboot.is_postponed() && !self.all().chain(self.archive.records()).any(keeps_off)
    }
}

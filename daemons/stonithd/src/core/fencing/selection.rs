//! Selects the next fence devices to try.

use std::collections::BTreeSet;

use super::failures::Failures;
use super::offer_table::OfferTable;
use crate::core::context::Context;
use crate::core::device;
use crate::core::history::{Record, State};
use crate::core::request::{Action, Request};

/// The time that a lost member needs to notice that it has lost the cluster and to stop its
/// unfencing agent.
const UNFENCING_STOP_MS: u64 = 500;

/// The maximum time that a fencing waits for an unfencing to end.
const UNFENCING_WAIT_MAX_MS: u64 = 10_000;

/// The result of [`Selection::next`].
pub(super) enum Choice {
    /// These devices together fence the target.
    Devices(Vec<String>),
    /// The choice must wait. Either some nodes have not yet reported which devices they can use, or
    /// a running unfencing of the target must end first.
    Wait,
    Exhausted,
}

/// The levels and devices that a fencing has tried, and the reasons why they failed.
#[derive(Clone, Debug, Default)]
pub(super) struct Selection {
    levels_tried: usize,
    /// The devices that have been tried. Only used if the target has no topology levels.
    devices_tried: BTreeSet<String>,
    failures: Failures,
}

impl Selection {
    pub(super) fn note_failure(&mut self, why: String) {
        self.failures.push(why);
    }

    pub(super) fn note_agent_failure(&mut self, device: &str, member: String, error: &str) {
        self.failures.push_agent(device, member, error);
    }

    /// Selects the next topology level, or the next device if the target has no levels.
    pub(super) fn next(
        &mut self,
        context: &Context,
        request: &Request,
        offers: &OfferTable,
    ) -> Choice {
        let is_complete = offers.is_complete(context.now.monotonic, request);
        if awaits_unfencing(context, request, offers) {
            Choice::Wait
        } else if request.action == Action::On && request.by_cluster {
            self.unfencing_devices(offers, is_complete)
        } else if let Some(levels) = context.catalog.levels_for(&request.target.name) {
            self.next_level(context, request, offers, &levels, is_complete)
        } else {
            self.next_device(context, request, offers, is_complete)
        }
    }

    /// Selects all devices that support unfencing, because each of them must restore the node's
    /// access.
    fn unfencing_devices(&mut self, offers: &OfferTable, is_complete: bool) -> Choice {
        if !is_complete {
            return Choice::Wait;
        }
        let unfencing = offers.all().filter(|(_, offer)| offer.unfences);
        let devices: BTreeSet<String> = unfencing.map(|(_, offer)| offer.device.clone()).collect();
        if devices.is_empty() || std::mem::replace(&mut self.levels_tried, 1) > 0 {
            return Choice::Exhausted;
        }
        Choice::Devices(devices.into_iter().collect())
    }

    fn next_level(
        &mut self,
        context: &Context,
        request: &Request,
        offers: &OfferTable,
        levels: &[Vec<String>],
        is_complete: bool,
    ) -> Choice {
        while let Some(devices) = levels.get(self.levels_tried) {
            let distrust_reason =
                devices.iter().find_map(|device| distrust_reason(context, request, device));
            let is_ready = devices.iter().all(|one| offers.is_ready(one, request));
            if distrust_reason.is_none() && !is_ready && !is_complete {
                return Choice::Wait;
            }
            self.levels_tried += 1;
            let missing =
                devices.iter().find(|device| !offers.any(device, |_| true)).map(|device| {
                    let (level, target) = (self.levels_tried, &request.target.name);
                    let why = format!(
                        "level {level} needs {device}, which no member can use on {target}"
                    );
                    match offers.failures(context, Some(device)) {
                        Some(errors) => format!("{why}; {errors}"),
                        None => why,
                    }
                });
            match distrust_reason.or(missing) {
                Some(why) => self.failures.push(why),
                None => return Choice::Devices(devices.clone()),
            }
        }
        Choice::Exhausted
    }

    /// Selects the next untried device by priority, but prefers a device whose monitor succeeds on
    /// some member.
    fn next_device(
        &mut self,
        context: &Context,
        request: &Request,
        offers: &OfferTable,
        is_complete: bool,
    ) -> Choice {
        let mut candidates = Vec::new();
        for device in context.catalog.devices().iter().map(|device| &device.id) {
            if self.devices_tried.contains(device) || !offers.any(device, |_| true) {
                continue;
            }
            match distrust_reason(context, request, device) {
                Some(why) => {
                    self.devices_tried.insert(device.clone());
                    self.failures.push(why);
                }
                None => candidates.push(device),
            }
        }
        let ready = candidates.iter().find(|device| offers.is_ready(device, request));
        match ready.or(candidates.first().filter(|_| is_complete)) {
            Some(&device) => {
                self.devices_tried.insert(device.clone());
                Choice::Devices(vec![device.clone()])
            }
            None if is_complete => Choice::Exhausted,
            None => Choice::Wait,
        }
    }

    /// Returns all failures so far in one line.
    pub(super) fn failures(&self) -> Option<String> {
        self.failures.line()
    }

    /// Explains why there is no fence device left to try.
    pub(super) fn explain(
        &self,
        context: &Context,
        request: &Request,
        offers: &OfferTable,
    ) -> String {
        if let Some(failures) = self.failures() {
            return failures;
        }
        let names: Vec<&str> = context.catalog.devices().iter().map(|one| &*one.id).collect();
        if names.is_empty() {
            return "there is no fence device that is enabled; create one with 'pcs stonith \
                 create', or enable one with 'pcs stonith enable'"
                .to_owned();
        }
        let reason =
            offers.failures(context, None).or_else(|| ban_reason(context, request, offers));
        reason.unwrap_or_else(|| {
            format!(
                "no device can fence {}: it is not among the targets of {} (see pcmk_host_list and \
                 pcmk_host_map)",
                request.target.name,
                names.join(", ")
            )
        })
    }
}

/// Returns a message that names the devices that may be able to fence the target, but that location
/// constraints ban from all other members.
fn ban_reason(context: &Context, request: &Request, offers: &OfferTable) -> Option<String> {
    let others = offers.members().filter(|node| Some(*node) != request.target.node);
    let others: Vec<String> = others.map(|node| context.cluster.name_of(node)).collect();
    let banned = context.catalog.devices().iter().filter(|one| {
        device::configured_coverage(one, &request.target.name) != Some(false)
            && others.iter().all(|member| one.forbidden_on.contains(member))
    });
    let banned: Vec<&str> = banned.map(|one| one.id.as_str()).collect();
    (!banned.is_empty() && !others.is_empty()).then(|| {
        format!("location constraints forbid {} on {}", banned.join(", "), others.join(" and "))
    })
}

/// Returns `true` while an unfencing agent may still be switching the target on. The fencing must
/// wait, because that agent could undo it.
fn awaits_unfencing(context: &Context, request: &Request, offers: &OfferTable) -> bool {
    let may_act = |record: &Record| match record.state {
        State::Pending => context.cluster.is_present(record.id.by),
        State::Failed(_) => {
            record.ended.is_some_and(|at| at + UNFENCING_STOP_MS > context.now.wall)
        }
        State::Held(_) | State::Done => false,
    };
    let is_unfencing = |record: &&Record| {
        record.request.action == Action::On && record.request.target.is_named(&request.target.name)
    };
    request.action.ends_boot()
        && context.now.monotonic.since(offers.since()) < UNFENCING_WAIT_MAX_MS
        && context.history.all().filter(is_unfencing).any(may_act)
}

/// Returns a reason to skip `device` if its last reported success on this target proved false.
/// Using it again could power off another host.
///
/// An operator may still use the device on a current member, because the result can then be
/// verified.
pub(in crate::core) fn distrust_reason(
    context: &Context,
    request: &Request,
    device: &str,
) -> Option<String> {
    let Request { target, by_cluster, action, .. } = request;
    let Context { cluster, catalog, history, .. } = context;
    if !action.ends_boot() || (!by_cluster && cluster.is_member(target)) || catalog.unfences(device)
    {
        return None;
    }
    let digest = catalog.device(device).map(device::digest);
    let verdict = |record: &Record| {
        let was_disproved = record.disproved.iter().any(|one| one == device);
        let has_acted =
            record.request.action.ends_boot() && record.devices.iter().any(|one| one == device);
        let is_unchanged = match record.parameters.get(device) {
            Some(then) => digest.as_ref() == Some(then),
            // Records from older versions have no parameter digest, so compare with the time of the
            // device's last change.
            None => catalog.changed_at(device).is_none_or(|changed| record.ended > Some(changed)),
        };
        ((was_disproved || has_acted)
            && is_unchanged
            && record.request.target.is_named(&target.name))
        .then_some((record.ended?, was_disproved || record.refuted))
    };
    let (_, was_wrong) = history.all().filter_map(verdict).max()?;
    let name = &target.name;
    was_wrong.then(|| {
        format!(
            "{device} is not used, because it reported success while {name} kept responding. \
             Correct the device with 'pcs stonith update'. If it is already correct, run 'pcs \
             stonith history cleanup {name}'"
        )
    })
}

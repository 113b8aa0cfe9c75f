//! Derives from the events where each resource ran, and when each node was away.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use admin::history::Entry;
use model::journal::JournalEvent;
use model::{BootId, ExecStatus, OcfCode, base_id};
use status::time::Time;

/// The state of a resource on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Running,
    Promoted,
    Failed,
    /// The node is lost, and not yet known to be off.
    Lost,
}

/// The nodes on which a resource is active. It is empty while the resource is stopped.
pub(super) type Placement = BTreeMap<String, Activity>;

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    Online,
    Standby,
    Lost,
    Fenced,
    Offline,
}

/// The present state, which fills in what the events do not tell.
#[derive(Debug, Default)]
pub(super) struct Present {
    pub(super) resources: BTreeMap<String, Placement>,
    pub(super) nodes: BTreeMap<String, Presence>,
}

/// The successive states of a resource or a node, each with the time at which it began.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Lane<S>(Vec<(Time, S)>);

/// The lanes of all resources and nodes, by name. They begin with the oldest event.
#[derive(Debug, Default)]
pub(super) struct Lanes {
    pub(super) resources: BTreeMap<String, Lane<Placement>>,
    pub(super) nodes: BTreeMap<String, Lane<Presence>>,
}

impl<S: Clone + PartialEq> Lane<S> {
    /// Returns the start, the end and the state of each period, cut to the range `from..to`.
    pub(super) fn periods(&self, from: Time, to: Time) -> impl Iterator<Item = (Time, Time, &S)> {
        let ends = self.0.iter().skip(1).map(|(time, _)| *time).chain([to]);
        let periods = self.0.iter().zip(ends);
        periods
            .filter(move |((start, _), end)| *start <= to && *end > from)
            .map(move |((start, state), end)| (from.max(*start), to.min(end), state))
    }

    /// Returns the time of the last change within a range.
    pub(super) fn last_change(&self, from: Time, to: Time) -> Option<Time> {
        self.0.iter().skip(1).map(|(time, _)| *time).rfind(|time| (from..=to).contains(time))
    }

    fn update(&mut self, time: Time, change: impl FnOnce(&mut S)) {
        let Some((_, last)) = self.0.last() else { return };
        let mut state = last.clone();
        change(&mut state);
        if state != *last {
            self.0.push((time, state));
        }
    }
}

impl Lanes {
    /// Replays `entries`, which must be complete and sorted by time.
    pub(super) fn derive(entries: &[Entry], present: &Present) -> Self {
        let Some(first) = entries.first() else { return Self::default() };
        // The side with quorum tells the past, if there is one.
        let trusted = entries.iter().filter(|one| !one.is_of_minority);
        let events: Vec<(Time, &JournalEvent)> =
            trusted.filter_map(|entry| Some((entry.time, entry.event.as_ref()?))).collect();
        Self {
            resources: resource_lanes(first.time, &events, present),
            nodes: node_lanes(first.time, &events, present),
        }
    }
}

/// The effect of an operation on the state of its resource on its node.
struct Effect<'a> {
    resource: &'a str,
    node: &'a str,
    /// The state that the operation implies for the time before it.
    before: Option<Activity>,
    after: Option<Activity>,
}

impl<'a> Effect<'a> {
    fn of(event: &'a JournalEvent) -> Option<Self> {
        use Activity::{Failed, Promoted, Running};
        let JournalEvent::Operation {
            resource,
            node,
            action,
            interval_ms,
            rc,
            status,
            expected,
            ..
        } = event
        else {
            return None;
        };
        let (is_probe, code) = (*interval_ms == 0, OcfCode::from_code(*rc));
        let before = match action.as_str() {
            "monitor" if is_probe || (*expected && code == OcfCode::NotRunning) => None,
            "start" | "migrate_from" => None,
            "demote" => Some(Promoted),
            "monitor" | "stop" | "promote" | "migrate_to" => Some(Running),
            // A failure can also be reported from outside, as by `crm_resource --fail`.
            "asyncmon" => Some(Running),
            _ => return None,
        };
        let is_answer = *status == ExecStatus::Done && (is_probe || *expected);
        let after = match (action.as_str(), code) {
            _ if *status == ExecStatus::Cancelled => return None,
            ("monitor", OcfCode::NotInstalled | OcfCode::InvalidParam) if is_probe => None,
            ("monitor", OcfCode::NotRunning) if is_answer => None,
            ("monitor", OcfCode::Ok | OcfCode::Degraded) if is_answer => Some(Running),
            ("monitor", OcfCode::RunningPromoted | OcfCode::DegradedPromoted) if is_answer => {
                Some(Promoted)
            }
            _ if !expected => Some(Failed),
            ("monitor", _) => return None,
            ("stop", _) => None,
            ("promote", _) => Some(Promoted),
            _ => Some(Running),
        };
        Some(Self { resource: base_id(resource.as_str()), node: node.as_str(), before, after })
    }

    fn apply(&self, placement: &mut Placement, state: Option<Activity>) {
        match state {
            Some(activity) => placement.insert(self.node.to_owned(), activity),
            None => placement.remove(self.node),
        };
    }
}

fn resource_lanes(
    start: Time,
    events: &[(Time, &JournalEvent)],
    present: &Present,
) -> BTreeMap<String, Lane<Placement>> {
    // Going backwards from the present leaves the state before the first operation on each node.
    let mut initial = present.resources.clone();
    for effect in events.iter().rev().filter_map(|(_, event)| Effect::of(event)) {
        effect.apply(initial.entry(effect.resource.to_owned()).or_default(), effect.before);
    }
    let mut lanes: BTreeMap<_, _> =
        initial.into_iter().map(|(id, placement)| (id, Lane(vec![(start, placement)]))).collect();
    let mut boots: BTreeMap<&str, BootId> = BTreeMap::new();
    for &(time, event) in events {
        if let Some(effect) = Effect::of(event)
            && let Some(lane) = lanes.get_mut(effect.resource)
        {
            lane.update(time, |placement| {
                // Without fencing, only a start elsewhere shows that a lost node was given up.
                if effect.before.is_none() && effect.after == Some(Activity::Running) {
                    placement.retain(|_, activity| *activity != Activity::Lost);
                }
                effect.apply(placement, effect.after);
            });
        }
        let (node, change): (_, fn(Activity) -> Option<Activity>) = match event {
            JournalEvent::Lost { node, orderly: false, .. } => (node, |_| Some(Activity::Lost)),
            JournalEvent::Lost { node, .. } | JournalEvent::Fenced { node, .. } => (node, |_| None),
            JournalEvent::Joined { node, boot, .. } => match boots.insert(node.as_str(), *boot) {
                Some(earlier) if earlier != *boot => (node, |_| None),
                _ => {
                    (node, |old| Some(if old == Activity::Lost { Activity::Running } else { old }))
                }
            },
            _ => continue,
        };
        for lane in lanes.values_mut() {
            let old = lane.0.last().and_then(|(_, placement)| placement.get(node.as_str()));
            let Some(new) = old.copied().map(change) else { continue };
            lane.update(time, |placement| {
                placement.remove(node.as_str());
                placement.extend(new.map(|activity| (node.to_string(), activity)));
            });
        }
    }
    // A failure that is ignored or cleaned up ends without an operation.
    for (id, lane) in &mut lanes {
        if let Some((time, last)) = lane.0.last()
            && last.values().any(|activity| *activity == Activity::Failed)
            && let Some(now) = present.resources.get(id)
        {
            let time = Time::from_unix_ms(time.unix_ms() + 1);
            lane.update(time, |placement| placement.clone_from(now));
        }
    }
    lanes
}

fn node_lanes(
    start: Time,
    events: &[(Time, &JournalEvent)],
    present: &Present,
) -> BTreeMap<String, Lane<Presence>> {
    let departed = events.iter().filter_map(|(_, event)| match event {
        JournalEvent::Lost { node, .. } => Some(node.as_str()),
        _ => None,
    });
    let names: BTreeSet<&str> = present.nodes.keys().map(String::as_str).chain(departed).collect();
    let lane = |name: &str| node_lane(name, start, events, present.nodes.get(name).copied());
    names.into_iter().map(|name| (name.to_owned(), lane(name))).collect()
}

fn node_lane(
    name: &str,
    start: Time,
    events: &[(Time, &JournalEvent)],
    now: Option<Presence>,
) -> Lane<Presence> {
    let membership = |event: &JournalEvent| {
        event.node().filter(|node| node.as_str() == name)?;
        match event {
            JournalEvent::Joined { .. } => Some(Presence::Online),
            JournalEvent::Lost { orderly: true, .. } => Some(Presence::Offline),
            JournalEvent::Lost { .. } => Some(Presence::Lost),
            JournalEvent::Fenced { .. } => Some(Presence::Fenced),
            _ => None,
        }
    };
    let standby = |event: &JournalEvent| match event {
        JournalEvent::Changed { standby, .. } => standby.get(name).copied(),
        _ => None,
    };
    let all = || events.iter().map(|(_, event)| *event);
    let mut is_standby = all().find_map(standby).map_or(now == Some(Presence::Standby), |on| !on);
    // A member also joins each new DC, so a join shows an absence only if nothing ran there before.
    let is_operation =
        |event: &JournalEvent| Effect::of(event).is_some_and(|effect| effect.node == name);
    let first = all().find(|event| membership(event).is_some() || is_operation(event));
    let mut member = match (first, now) {
        (Some(JournalEvent::Joined { .. }), _) => Presence::Offline,
        (Some(_), _) | (None, Some(Presence::Standby)) => Presence::Online,
        (None, now) => now.unwrap_or(Presence::Offline),
    };
    let presence = |member, is_standby| match member {
        Presence::Online if is_standby => Presence::Standby,
        member => member,
    };
    let mut lane = Lane(vec![(start, presence(member, is_standby))]);
    for &(time, event) in events {
        is_standby = standby(event).unwrap_or(is_standby);
        // The cluster can learn of a fencing before it notices that the node is gone.
        let is_news = |new: &Presence| (member, *new) != (Presence::Fenced, Presence::Lost);
        member = membership(event).filter(is_news).unwrap_or(member);
        lane.update(time, |state| *state = presence(member, is_standby));
    }
    lane
}

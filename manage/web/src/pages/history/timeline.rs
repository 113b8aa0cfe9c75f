//! Draws the lanes of resources and nodes along a time axis.
//!
//! Positions are percentages, so the bars follow the width of the window and text keeps its size.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use admin::status::ClusterState;
use maud::{Html, html};
use status::clock;
use status::time::Time;

use super::events::moment_url;
use super::lanes::{Activity, Lane, Lanes, Placement, Presence, Present};
use crate::ui::resources::Instance;
use crate::ui::{self, State};

/// The maximum number of lanes for resources.
const RESOURCES_MAX: usize = 20;

/// The largest number of nodes for which nodes without a change get a lane too.
const QUIET_NODES_MAX: usize = 6;

/// The width of a lane, in the units of all positions.
const WIDTH: i64 = 10_000;

/// The width to which a short period is stretched, so that it stays visible.
const SEGMENT_MIN: i64 = 60;

/// The width of a character on a wide screen and on a phone.
const CHARACTER_WIDE: i64 = 80;
const CHARACTER_NARROW: i64 = 200;

/// The distances between the marks of the axis, in seconds, and the maximum number of marks.
const STEPS: [i64; 18] = [
    1,
    2,
    5,
    10,
    30,
    60,
    120,
    300,
    600,
    1_800,
    3_600,
    7_200,
    14_400,
    43_200,
    DAY,
    2 * DAY,
    7 * DAY,
    30 * DAY,
];
const DAY: i64 = 86_400;
const TICKS_MAX: i64 = 8;

const LEGEND: [(State, &str); 4] = [
    (State::Well, "running"),
    (State::Failed, "failed or lost"),
    (State::Warning, "fenced, or on a lost node"),
    (State::Stopped, "standby or offline"),
];

/// The range of time that a timeline shows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    pub(super) from: Time,
    pub(super) to: Time,
}

/// A period of one lane.
struct Segment {
    start: Time,
    end: Time,
    state: State,
    label: String,
}

impl Window {
    fn position(self, time: Time) -> i64 {
        let length = (self.to.unix_ms() - self.from.unix_ms()).max(1);
        (time.unix_ms() - self.from.unix_ms()).saturating_mul(WIDTH) / length
    }

    /// Returns the position and the label of each mark of the axis.
    fn ticks(self) -> Vec<(i64, String)> {
        let (from, to) = (self.from.unix_secs(), self.to.unix_secs());
        let least = (to - from) / TICKS_MAX + 1;
        let step = STEPS.into_iter().find(|step| *step >= least).unwrap_or(least);
        let offset = clock::offset_at(to).unwrap_or(0);
        let first = from + step - (from + offset).rem_euclid(step);
        let seconds = std::iter::successors(Some(first), |second| Some(second + step));
        let tick = |second: i64| {
            let format = match step {
                ..60 => "%H:%M:%S",
                _ if step >= DAY || (second + offset) % DAY == 0 => "%Y-%m-%d",
                _ => "%H:%M",
            };
            let time = jiff::Timestamp::from_second(second).unwrap_or_default();
            let label = time.to_zoned_datetime(clock::zone().clone()).strftime(format).to_string();
            (self.position(Time::from_unix_secs(second)), label)
        };
        seconds.take_while(|second| *second <= to).map(tick).collect()
    }
}

/// Converts the status of the cluster to the form from which lanes are derived.
pub(super) fn present(state: &ClusterState, instances: &[Instance<'_>]) -> Present {
    let mut present = Present::default();
    for one in instances {
        let activity = match one.status {
            status if status.unclean => Activity::Lost,
            status if status.failed => Activity::Failed,
            status if status.role == "Promoted" => Activity::Promoted,
            _ => Activity::Running,
        };
        let nodes = one.status.nodes.iter().map(|node| (node.clone(), activity));
        present.resources.entry(one.id().to_owned()).or_default().extend(nodes);
    }
    for node in &state.snapshot.status.nodes {
        let presence = match (node.online, node.unclean, node.standby) {
            (true, _, true) => Presence::Standby,
            (true, _, false) => Presence::Online,
            (false, true, _) => Presence::Lost,
            (false, false, _) => Presence::Offline,
        };
        present.nodes.insert(node.name.clone(), presence);
    }
    present
}

/// Renders the timeline. If `names` is not empty, shows only the resources that are named, that are
/// part of a named resource, or that ran on a named node.
pub(super) fn render(
    lanes: &Lanes,
    window: Window,
    instances: &[Instance<'_>],
    names: &[String],
) -> Html {
    let (resources, omitted) = select_resources(lanes, window, instances, names);
    let is_shown = |(name, lane): &(&String, &Lane<Presence>)| {
        let is_notable = |(_, _, presence): (_, _, &Presence)| *presence != Presence::Online;
        lanes.nodes.len() <= QUIET_NODES_MAX
            || names.contains(name)
            || lane.periods(window.from, window.to).any(is_notable)
    };
    let nodes: Vec<_> = lanes.nodes.iter().filter(is_shown).collect();
    let ticks = window.ticks();
    let track = |name: &str, segments| track(name, window, &ticks, segments);
    html! {
        div.timeline {
            @if !resources.is_empty() { h3 { "Resources" } }
            @for (id, lane) in &resources {
                div title=(id) { (ui::resource_link(id)) }
                (track(id, segments(lane, window, describe_placement)))
            }
            @if !nodes.is_empty() { h3 { "Nodes" } }
            @for (name, lane) in &nodes {
                div title=(name) { (ui::node_link(name)) }
                (track(name, segments(lane, window, describe_presence)))
            }
            (axis(&ticks))
        }
        p.help.summary {
            @for (state, words) in LEGEND { (state.label(words)) " " }
        }
        p.help {
            "From " (ui::time(window.from)) " to " (ui::time(window.to)) ". "
            "A gap means that the resource was stopped. Each bar opens the moment at which it began."
            @if omitted > 0 {
                " Only the resources with the latest changes are shown; filter by name to see the other "
                (omitted) "."
            }
            @if nodes.len() < lanes.nodes.len() { " Nodes that were always online are left out." }
        }
    }
}

/// Returns the lanes to show in the order of the configuration, and the number of omitted ones.
fn select_resources<'a>(
    lanes: &'a Lanes,
    Window { from, to }: Window,
    instances: &[Instance<'_>],
    names: &[String],
) -> (Vec<(&'a String, &'a Lane<Placement>)>, usize) {
    let configured: BTreeMap<&str, (usize, &Instance<'_>)> =
        instances.iter().enumerate().map(|(at, one)| (one.id(), (at, one))).collect();
    let is_named = |name: &str| names.iter().any(|other| other == name);
    let is_wanted = |(id, lane): &(&String, &Lane<Placement>)| {
        let mut nodes = lane.periods(from, to).flat_map(|(_, _, nodes)| nodes.keys()).peekable();
        let instance = configured.get(id.as_str()).map(|(_, one)| one);
        let parents = instance.map(|one| [one.group, one.clone.map(|clone| clone.configured_id())]);
        (instance.is_some() || nodes.peek().is_some())
            && (names.is_empty()
                || is_named(id)
                || parents.into_iter().flatten().flatten().any(is_named)
                || nodes.any(|node| is_named(node)))
    };
    let mut wanted: Vec<_> = lanes.resources.iter().filter(is_wanted).collect();
    wanted.sort_by_cached_key(|(_, lane)| Reverse(lane.last_change(from, to)));
    let omitted = wanted.len().saturating_sub(RESOURCES_MAX);
    wanted.truncate(RESOURCES_MAX);
    wanted.sort_by_key(|(id, _)| configured.get(id.as_str()).map_or(usize::MAX, |(at, _)| *at));
    (wanted, omitted)
}

fn segments<S: Clone + PartialEq>(
    lane: &Lane<S>,
    window: Window,
    describe: fn(&S) -> Option<(State, String)>,
) -> Vec<Segment> {
    let segment = |(start, end, state)| {
        describe(state).map(|(state, label)| Segment { start, end, state, label })
    };
    lane.periods(window.from, window.to).filter_map(segment).collect()
}

fn describe_placement(placement: &Placement) -> Option<(State, String)> {
    let is_plain = placement.values().all(|one| *one == Activity::Running);
    let describe = |(activity, state, words): (Activity, State, &str)| {
        let nodes = placement.iter().filter(|(_, one)| **one == activity);
        let nodes: Vec<&str> = nodes.map(|(node, _)| node.as_str()).collect();
        (!nodes.is_empty()).then(|| (state, format!("{words}{}", nodes.join(", "))))
    };
    let by_urgency = [
        (Activity::Failed, State::Failed, "failed on "),
        (Activity::Lost, State::Warning, "last seen on "),
        (Activity::Promoted, State::Well, "promoted on "),
        (Activity::Running, State::Well, if is_plain { "" } else { "running on " }),
    ];
    let parts: Vec<(State, String)> = by_urgency.into_iter().filter_map(describe).collect();
    let state = parts.first()?.0;
    let labels: Vec<String> = parts.into_iter().map(|(_, label)| label).collect();
    Some((state, labels.join("; ")))
}

fn describe_presence(presence: &Presence) -> Option<(State, String)> {
    let (state, word) = match presence {
        Presence::Online => (State::Well, "online"),
        Presence::Standby => (State::Stopped, "standby"),
        Presence::Lost => (State::Failed, "lost"),
        Presence::Fenced => (State::Warning, "fenced"),
        Presence::Offline => (State::Stopped, "offline"),
    };
    Some((state, word.to_owned()))
}

/// Returns the position and the width of each segment to draw, in the order of drawing.
///
/// Short segments are stretched and drawn last. Of those at one place only the most urgent is kept,
/// which also limits the size of the page.
fn layout(window: Window, segments: Vec<Segment>) -> Vec<(i64, i64, Segment)> {
    let place = |one: Segment| {
        let x = window.position(one.start);
        (x, window.position(one.end) - x, one)
    };
    let (mut placed, mut short): (Vec<_>, Vec<_>) =
        segments.into_iter().map(place).partition(|(_, width, _)| *width >= SEGMENT_MIN);
    short.sort_by_key(|(_, _, one)| one.state);
    let mut taken = BTreeSet::new();
    short.retain(|(x, _, _)| taken.insert(x / SEGMENT_MIN));
    let stretch = |(x, _, one): (i64, i64, Segment)| (x.min(WIDTH - SEGMENT_MIN), SEGMENT_MIN, one);
    placed.extend(short.into_iter().rev().map(stretch));
    placed
}

fn track(name: &str, window: Window, ticks: &[(i64, String)], segments: Vec<Segment>) -> Html {
    let bar = |(x, width, segment): (i64, i64, Segment)| {
        let Segment { start, end, state, label } = segment;
        let local = |time: Time| clock::local(time.unix_ms());
        let title = format!("{name}: {label}, from {} to {}", local(start), local(end));
        // A long label may be cut, as long as its beginning is readable.
        let characters = i64::try_from(label.chars().count().min(16)).unwrap_or(0) + 2;
        let fits_phone = width >= characters * CHARACTER_NARROW;
        html! {
            a class=(state.class()) href=(moment_url(start)) {
                title { (title) }
                rect x=(percent(x)) y="3" width=(percent(width)) height="22" rx="3" {}
                @if width >= characters * CHARACTER_WIDE {
                    svg x=(percent(x)) width=(percent(width)) aria-hidden="true" {
                        text.wide-only[!fits_phone] x="10" y="18" { (label) }
                    }
                }
            }
        }
    };
    html! {
        svg role="group" aria-label={ "Timeline of " (name) } {
            @for (x, _) in ticks { line x1=(percent(*x)) x2=(percent(*x)) y2="100%" {} }
            @if segments.is_empty() { text.secondary x="10" y="18" { "stopped" } }
            @for placed in layout(window, segments) { (bar(placed)) }
        }
    }
}

fn axis(ticks: &[(i64, String)]) -> Html {
    html! {
        svg.axis aria-hidden="true" {
            @for (at, (x, label)) in ticks.iter().enumerate() {
                @let anchor = match *x { ..600 => "start", 9_400.. => "end", _ => "middle" };
                text.wide-only[at % 2 == 1 && ticks.len() > 4] x=(percent(*x)) y="18" text-anchor=(anchor) { (label) }
            }
        }
    }
}

fn percent(position: i64) -> String {
    format!("{}.{:02}%", position / 100, position % 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn window(seconds: i64) -> Window {
        Window { from: Time::from_unix_secs(0), to: Time::from_unix_secs(seconds) }
    }

    #[test]
    fn each_node_of_a_clone_stands_behind_its_own_state() {
        use Activity::{Failed, Promoted, Running};
        let label = |all: [Activity; 3]| {
            let placement = ["a", "b", "c"].map(String::from).into_iter().zip(all).collect();
            describe_placement(&placement).unwrap().1
        };
        assert_eq!(label([Running; 3]), "a, b, c");
        assert_eq!(label([Running, Running, Promoted]), "promoted on c; running on a, b");
        assert_eq!(label([Failed, Running, Running]), "failed on a; running on b, c");
    }

    #[test]
    fn the_axis_has_a_few_marks_for_any_length() {
        for seconds in [10, 59, 3_600, DAY, 7 * DAY, 900 * DAY] {
            let ticks = window(seconds).ticks();
            assert!((2..=8).contains(&ticks.len()), "{seconds}: {ticks:?}");
            assert!(ticks.iter().all(|(x, _)| (0..=WIDTH).contains(x)), "{seconds}: {ticks:?}");
        }
    }

    #[test]
    fn a_restart_loop_is_drawn_as_a_limited_number_of_failures() {
        let segment = |second: i64| Segment {
            start: Time::from_unix_secs(second),
            end: Time::from_unix_secs(second + 1),
            state: if second % 10 == 5 { State::Failed } else { State::Well },
            label: String::new(),
        };
        let placed = layout(window(DAY), (0..DAY).map(segment).collect());
        assert!(placed.len() < 200);
        assert!(
            placed.iter().all(|(x, width, one)| x + width <= WIDTH && one.state == State::Failed)
        );
    }
}

//! Runtime information for `pcs resource explain`: a resource's past events, operation statistics,
//! and anything that the cluster is waiting for.

use std::collections::BTreeSet;
use std::time::Duration;

use cib::Element;
use client::peers::{RemoteHost, send_to_all};
use pcs::cluster::protocol::Request;
use pengine::explain::Explanation;
use status::clock;
use status::durations::{self, Durations, RecurringOperation};
use status::event_files;
use status::events::{self, Event, EventSummary};
use status::history_text;
use status::live::LiveInfo;

use crate::context::{Cli, Context, fail};
use crate::hosts;

/// The number of recent events that are shown for a resource.
const EVENTS: usize = 5;

/// The maximum number of ids to search the event files for. Each id takes one pass, so with more
/// ids all events are read instead.
const SEARCHED_MAX: usize = 20;

/// The timeout for querying a node, so that an unresponsive host does not delay the explanation.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Information about a resource that the running cluster keeps outside the CIB.
pub(super) struct RuntimeInfo {
    /// The ids of the resource and of its members.
    ids: Vec<String>,
    info: LiveInfo,
    events: Vec<Event>,
    recurring: Vec<RecurringOperation>,
}

impl RuntimeInfo {
    /// Collects the runtime information about resource `id`. `inside` lists its primitives and
    /// clone instances.
    pub(super) fn of(context: &mut Context, id: &str, inside: &[&Explanation]) -> Cli<Self> {
        let info =
            context.live()?.info_with_obstacles().or_else(|error| fail(error.to_string()))?;
        let members = info.nodes.iter().filter(|node| node.member).map(|node| &node.name);
        let is_active = |name: &&String| inside.iter().any(|one| one.active_on.contains(*name));
        let nodes: Vec<&String> = members.filter(is_active).collect();
        let names = inside.iter().map(|one| one.resource.split(':').next().unwrap_or_default());
        let ids: BTreeSet<&str> = names.chain([id]).collect();
        let ids: Vec<&str> = ids.into_iter().collect();
        let directory = hosts::paths().events_dir();
        let (events, recurring) = std::thread::scope(|scope| {
            let events = scope.spawn(|| match ids.len() {
                0..=SEARCHED_MAX => event_files::read_matching(&directory, &ids),
                _ => event_files::read(&directory, usize::MAX),
            });
            let recurring = recurring(id, &nodes, &info.local_node);
            // Only root can read the events, and the explanation is still useful without them.
            (events.join().ok().and_then(Result::ok).unwrap_or_default(), recurring)
        });
        Ok(Self { ids: ids.into_iter().map(str::to_owned).collect(), info, events, recurring })
    }

    /// Returns the statistics of the recurring operations of a primitive or clone instance.
    pub(super) fn recurring_of(&self, explained: &Explanation) -> Vec<RecurringOperation> {
        let id = &explained.resource;
        let base = id.split(':').next().unwrap_or_default();
        let is_own = |one: &&RecurringOperation| {
            (one.resource == *id || one.resource == base) && explained.active_on.contains(&one.node)
        };
        self.recurring.iter().filter(is_own).cloned().collect()
    }

    /// Returns the operation durations of a primitive or clone instance.
    pub(super) fn durations(&self, id: &str) -> Vec<Durations> {
        durations::durations(id, &self.events)
    }

    /// Returns the conditions that the cluster is waiting for before it can act on the resource.
    pub(super) fn waited_for(&self, must_fence: bool) -> Vec<String> {
        let is_relevant = |text: &&String| {
            (must_fence && text.contains("must be confirmed off"))
                || self.ids.iter().any(|id| events::is_about(text, id))
        };
        self.info.waiting.iter().filter(is_relevant).cloned().collect()
    }

    /// Formats the resource's recent events, plus the events that brought it to its current node.
    pub(super) fn event_lines(self) -> Vec<String> {
        let events = self.events.into_iter().filter_map(|event| event.summary());
        let mut lines = Vec::new();
        for summary in select_events(events, &self.ids) {
            lines.push(format!(
                "  {}  {}",
                clock::local(summary.time.0),
                summary.text_about(&self.ids)
            ));
        }
        if !lines.is_empty() {
            lines.insert(0, "How it came here ('pcs status history' tells more):".to_owned());
        }
        lines
    }
}

/// Selects the latest events about `ids`, the last plan that started one of these resources, and
/// the last failure before that plan.
fn select_events(events: impl Iterator<Item = EventSummary>, ids: &[String]) -> Vec<EventSummary> {
    let is_own =
        |summary: &EventSummary| !summary.is_routine && ids.iter().any(|id| summary.is_about(id));
    let mut all: Vec<EventSummary> = events.filter(is_own).collect();
    all.sort_by_key(|summary| summary.time);
    let is_own_start = |action: &String| {
        action.starts_with("start ") && ids.iter().any(|id| events::is_about(action, id))
    };
    let is_move =
        |summary: &EventSummary| summary.kind == "plan" && summary.actions.iter().any(is_own_start);
    let moved = all.iter().rposition(is_move);
    let failed = moved.and_then(|at| all[..at].iter().rposition(|summary| summary.is_failure));
    let newest = all.len().saturating_sub(EVENTS);
    let is_selected = |at: usize| at >= newest || Some(at) == moved || Some(at) == failed;
    all.into_iter()
        .enumerate()
        .filter(|(at, _)| is_selected(*at))
        .map(|(_, summary)| summary)
        .collect()
}

/// Fetches the statistics of recurring operations from the executors of `nodes`, through pcsd.
/// Nodes that do not respond are skipped.
fn recurring(id: &str, nodes: &[&String], local: &str) -> Vec<RecurringOperation> {
    let mut found = Vec::new();
    let mut add = |node: &str, answer: &str| {
        let summary = serde_json::from_str::<Vec<RecurringOperation>>(answer).unwrap_or_default();
        found.extend(
            summary.into_iter().map(|one| RecurringOperation { node: node.to_owned(), ..one }),
        );
    };
    let fields = || vec![("resource", id.to_owned())];
    if nodes.iter().any(|name| *name == local)
        && let Ok(answer) = hosts::local(Request::Repetitions, fields(), REQUEST_TIMEOUT)
    {
        add(local, &answer);
    }
    let mut others = nodes.iter().filter(|name| name.as_str() != local).peekable();
    if others.peek().is_some()
        && let Ok(known) = hosts::known_hosts()
    {
        let peers = others.filter_map(|name| {
            let host = known.known_hosts.get(*name)?.clone();
            Some(RemoteHost { host, name: (*name).clone() })
        });
        let peers: Vec<RemoteHost> = peers.collect();
        let asked = send_to_all(
            &peers,
            Request::Repetitions,
            |_| fields(),
            REQUEST_TIMEOUT,
            |node, answer| {
                if let Ok(answer) = answer {
                    add(node, &answer.body);
                }
            },
        );
        // The statistics are optional, so errors are ignored.
        let _asked = hosts::run(asked);
    }
    found.sort_by(|a, b| (&a.node, &a.resource).cmp(&(&b.node, &b.resource)));
    found
}

/// Formats a resource's failures and operation history from the CIB.
pub(super) fn summary(explanation: &Explanation, document: &Element) -> Vec<String> {
    let (id, nodes) = (&explanation.resource, &explanation.active_on);
    let mut lines = Vec::new();
    if history_text::has_failed(id, document) {
        let status = status::facts::seen(document).status;
        lines.extend(
            history_text::NodeFailures::of(explanation, &status, document)
                .iter()
                .map(ToString::to_string),
        );
    }
    lines.extend(
        history_text::LastOperation::of(id, nodes, document).iter().map(ToString::to_string),
    );
    lines
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::*;

    fn summary(time: i64, kind: &str, text: &str) -> EventSummary {
        EventSummary {
            time: WallTime(time),
            kind: kind.to_owned(),
            text: text.to_owned(),
            is_routine: false,
            is_failure: text.contains("failed"),
            actions: text
                .split_once(": ")
                .into_iter()
                .flat_map(|(_, all)| all.split(", "))
                .map(str::to_owned)
                .collect(),
        }
    }

    #[test]
    fn how_a_group_came_to_its_node_is_told_by_its_members() {
        let mut events = vec![
            summary(1, "operation", "monitor of db on ser1: failed"),
            summary(2, "operation", "monitor of vip on ser1: failed"),
            summary(3, "plan", "plan 7: stop db on ser1, start db on ser2"),
            summary(4, "plan", "plan 8: start db2 on ser2, stop db on ser1"),
        ];
        events.extend((5..15).map(|time| summary(time, "change", "db: something changed")));
        let ids = ["apart", "db", "vip"].map(str::to_owned);
        let times: Vec<i64> =
            select_events(events.into_iter(), &ids).iter().map(|summary| summary.time.0).collect();
        assert_eq!(times, [2, 3, 10, 11, 12, 13, 14]);
    }
}

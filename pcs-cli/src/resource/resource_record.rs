//! What happened to a resource, what is waited for, and how its operations go: what no plan knows.

use std::collections::BTreeSet;
use std::time::Duration;

use cib::Element;
use client::peers::{RemoteHost, ask_all};
use pcs::cluster::protocol::Request;
use pengine::explain::Explanation;
use status::clock;
use status::durations::{self, Durations, Repetition};
use status::event_files;
use status::events::{self, Event, Told};
use status::live::LiveInfo;
use status::past_text;

use crate::context::{Cli, Context, fail};
use crate::hosts;

/// So many events are told of how a resource came where it is.
const EVENTS: usize = 5;

/// The files of events are searched once for each name; for more names all events are read instead.
const SEARCHED_MAX: usize = 20;

/// A host that does not answer must not hold up the explanation.
const PATIENCE: Duration = Duration::from_secs(1);

/// What the running cluster knows of a resource beside its document.
pub(super) struct Record {
    /// It, and those that it has inside.
    ids: Vec<String>,
    info: LiveInfo,
    events: Vec<Event>,
    recurring: Vec<Repetition>,
}

impl Record {
    /// Asks for everything about a resource; `inside` are the primitives and instances that it stands for.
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
                0..=SEARCHED_MAX => event_files::read_with(&directory, &ids),
                _ => event_files::read(&directory, usize::MAX),
            });
            let recurring = recurring(id, &nodes, &info.local_node);
            // only root may read them; the explanation is good without
            (events.join().ok().and_then(Result::ok).unwrap_or_default(), recurring)
        });
        Ok(Self { ids: ids.into_iter().map(str::to_owned).collect(), info, events, recurring })
    }

    /// Returns how the recurring operations of a primitive or instance go.
    pub(super) fn recurring_of(&self, explained: &Explanation) -> Vec<Repetition> {
        let id = &explained.resource;
        let base = id.split(':').next().unwrap_or_default();
        let is_own = |one: &&Repetition| {
            (one.resource == *id || one.resource == base) && explained.active_on.contains(&one.node)
        };
        self.recurring.iter().filter(is_own).cloned().collect()
    }

    /// Returns how long the operations of a primitive or instance take.
    pub(super) fn durations(&self, id: &str) -> Vec<Durations> {
        durations::durations(id, &self.events)
    }

    /// Returns what the cluster waits for before it goes on with the resource.
    pub(super) fn waited_for(&self, must_fence: bool) -> Vec<String> {
        let is_meant = |text: &&String| {
            (must_fence && text.contains("must be confirmed off"))
                || self.ids.iter().any(|id| events::is_about(text, id))
        };
        self.info.waiting.iter().filter(is_meant).cloned().collect()
    }

    /// Tells the last events of the resource, and whatever they are, how it came to the node where it is.
    pub(super) fn how_it_came_here(self) -> Vec<String> {
        let events = self.events.into_iter().filter_map(|event| event.told());
        let mut lines = Vec::new();
        for told in that_tell_how(events, &self.ids) {
            lines.push(format!("  {}  {}", clock::local(told.time.0), told.text_about(&self.ids)));
        }
        if !lines.is_empty() {
            lines.insert(0, "How it came here ('pcs status history' tells more):".to_owned());
        }
        lines
    }
}

/// Picks the last events that are about some resources, the last plan that started one of them, and the failure before
/// that.
fn that_tell_how(events: impl Iterator<Item = Told>, ids: &[String]) -> Vec<Told> {
    let is_own = |told: &Told| !told.is_routine && ids.iter().any(|id| told.is_about(id));
    let mut all: Vec<Told> = events.filter(is_own).collect();
    all.sort_by_key(|told| told.time);
    let is_own_start = |action: &String| {
        action.starts_with("start ") && ids.iter().any(|id| events::is_about(action, id))
    };
    let is_move = |told: &Told| told.kind == "plan" && told.actions.iter().any(is_own_start);
    let moved = all.iter().rposition(is_move);
    let failed = moved.and_then(|at| all[..at].iter().rposition(|told| told.is_failure));
    let newest = all.len().saturating_sub(EVENTS);
    let is_told = |at: usize| at >= newest || Some(at) == moved || Some(at) == failed;
    all.into_iter().enumerate().filter(|(at, _)| is_told(*at)).map(|(_, told)| told).collect()
}

/// Asks the executors of some nodes, by way of their pcsd; who does not answer is left out.
fn recurring(id: &str, nodes: &[&String], local: &str) -> Vec<Repetition> {
    let mut found = Vec::new();
    let mut add = |node: &str, answer: &str| {
        let told = serde_json::from_str::<Vec<Repetition>>(answer).unwrap_or_default();
        found.extend(told.into_iter().map(|one| Repetition { node: node.to_owned(), ..one }));
    };
    let fields = || vec![("resource", id.to_owned())];
    if nodes.iter().any(|name| *name == local)
        && let Ok(answer) = hosts::local(Request::Repetitions, fields(), PATIENCE)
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
        let asked = ask_all(
            &peers,
            Request::Repetitions,
            |_| fields(),
            PATIENCE,
            |node, answer| {
                if let Ok(answer) = answer {
                    add(node, &answer.body);
                }
            },
        );
        // without the answers less is told
        let _asked = hosts::run(asked);
    }
    found.sort_by(|a, b| (&a.node, &a.resource).cmp(&(&b.node, &b.resource)));
    found
}

/// Says how a resource did so far, as the document tells.
pub(super) fn told(explanation: &Explanation, document: &Element) -> Vec<String> {
    let (id, nodes) = (&explanation.resource, &explanation.active_on);
    let mut lines = Vec::new();
    if past_text::has_failed(id, document) {
        let status = status::facts::seen(document).status;
        let failures = past_text::failures(id, &status, document);
        lines.extend(failures.into_iter().map(|text| format!("  It {text}")));
    }
    let operations = past_text::operations(id, nodes, document);
    lines.extend(operations.map(|text| format!("  Operations: {text}")));
    lines
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::*;

    fn told(time: i64, kind: &str, text: &str) -> Told {
        Told {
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
            told(1, "operation", "monitor of db on ser1: failed"),
            told(2, "operation", "monitor of vip on ser1: failed"),
            told(3, "plan", "plan 7: stop db on ser1, start db on ser2"),
            told(4, "plan", "plan 8: start db2 on ser2, stop db on ser1"),
        ];
        events.extend((5..15).map(|time| told(time, "change", "db: something changed")));
        let ids = ["apart", "db", "vip"].map(str::to_owned);
        let times: Vec<i64> =
            that_tell_how(events.into_iter(), &ids).iter().map(|told| told.time.0).collect();
        assert_eq!(times, [2, 3, 10, 11, 12, 13, 14]);
    }
}

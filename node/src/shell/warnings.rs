//! Collects the warnings of all members, so that `pcs status` shows the same warnings on every
//! node.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crmd::core::attributes::SetAttribute;
use model::NodeId;
use serde::{Deserialize, Serialize};

use super::run::Daemon;

/// The time for which the status shows a one-time warning. `pcs status history` keeps it longer.
const EVENTS_KEPT: Duration = Duration::from_secs(600);

/// The maximum number of one-time warnings shown.
const EVENTS_MAX: usize = 32;

/// The time within which a recurring condition keeps its original start time.
const GAP_MAX: Duration = Duration::from_secs(5);

/// The time without a connection to a member after which a warning is shown. A restarting member is
/// reachable within a second.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// The private node attribute through which members share their warnings. It is not in the CIB.
const ATTRIBUTE: &str = "#troubles";

/// A warning shown in the cluster status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StatusWarning {
    pub(super) text: String,
    /// The time of the event or the start of the condition, in seconds since the Unix epoch.
    pub(super) at: i64,
    /// `true` for a one-time event, and `false` for an ongoing condition.
    pub(super) is_event: bool,
}

/// This node's current warnings. Durations are relative to the daemon's start.
#[derive(Debug, Default)]
pub(super) struct WarningTracker {
    events: VecDeque<(StatusWarning, Duration)>,
    /// The ongoing conditions, each with its start time and the time it was last observed.
    ongoing: BTreeMap<String, (i64, Duration)>,
}

impl WarningTracker {
    /// Records a one-time warning, replacing an earlier one with the same text.
    pub(super) fn record_event(&mut self, text: String, at: i64, now: Duration) {
        self.events.retain(|(old, _)| old.text != text);
        self.events.push_back((StatusWarning { text, at, is_event: true }, now));
        while self.events.len() > EVENTS_MAX {
            self.events.pop_front();
        }
    }

    /// Updates the ongoing conditions. Returns them with their start times, followed by the recent
    /// one-time warnings.
    pub(super) fn update(
        &mut self,
        ongoing: Vec<String>,
        at: i64,
        now: Duration,
    ) -> Vec<StatusWarning> {
        for text in &ongoing {
            self.ongoing.entry(text.clone()).or_insert((at, now)).1 = now;
        }
        self.ongoing.retain(|_, (_, seen)| now.saturating_sub(*seen) <= GAP_MAX);
        self.events.retain(|(_, noted)| now.saturating_sub(*noted) < EVENTS_KEPT);
        // Drop a one-time warning that has become an ongoing condition, so that it disappears when
        // the condition ends.
        let known = ongoing.join("\n");
        self.events.retain(|(event, _)| !known.contains(&event.text));
        let events = self.events.iter().map(|(event, _)| event.clone());
        let since = |text: &String| self.ongoing.get(text).map_or(at, |(since, _)| *since);
        let ongoing = ongoing.iter().map(|text| StatusWarning {
            text: text.clone(),
            at: since(text),
            is_event: false,
        });
        ongoing.chain(events).collect()
    }
}

/// Returns the ongoing problems of this host and its connections.
fn ongoing(daemon: &Daemon) -> Vec<String> {
    let core = &daemon.core;
    let log = core.log_stopped();
    let log = log.map(|reason| format!("this node takes no part in the log any more: {reason}"));
    let write_error = daemon.write_error.borrow().clone();
    let mut all: Vec<String> =
        log.into_iter().chain(write_error).chain(exec::log::sink_errors()).collect();
    if !daemon.executor_connected {
        all.push("this node's lrmd is away: nothing can be started or stopped here".to_owned());
    }
    all.extend(core.liveness_warnings());
    all.extend(daemon.heartbeats.snapshot().warnings);
    all.extend(core.fencer().records().into_iter().filter_map(stonithd::core::Record::alarm));
    let names: Vec<String> = unconnected(daemon).map(|node| daemon.name(node)).collect();
    if !names.is_empty() {
        all.push(format!(
            "heartbeats of {0} arrive, but no connection to {0} can be made: look for a firewall \
             (the cluster's port, as a rule 5405, must be open for TCP, too)",
            names.join(", ")
        ));
    }
    all
}

/// Returns the members whose heartbeats arrive while no connection to them can be made.
fn unconnected(daemon: &Daemon) -> impl Iterator<Item = NodeId> {
    let now = daemon.began.elapsed();
    let late = move |since: &Duration| now.saturating_sub(*since) >= CONNECTION_TIMEOUT;
    daemon.unconnected.iter().filter(move |(_, since)| late(since)).map(|(node, _)| *node)
}

/// Returns the warnings caused by missing nodes. Each partition of a split cluster has its own.
pub(super) fn of_partition(daemon: &mut Daemon) -> Vec<StatusWarning> {
    let core = &daemon.core;
    let unfenced = core.is_unsafe().then(|| {
        "UNSAFE: peer not fenced: if it still runs, both nodes run the same resources ('pcs stonith create' adds a \
         fence device, which prevents that)"
            .to_owned()
    });
    let alone = unfenced.into_iter().chain(core.why_not_alone().map(str::to_owned));
    let ongoing = alone.chain(core.unwritten_decisions()).collect();
    let (at, now) = (daemon.now().wall.secs(), daemon.began.elapsed());
    daemon.partition_warnings.update(ongoing, at, now)
}

/// Returns this host's warnings.
fn own(daemon: &mut Daemon) -> Vec<StatusWarning> {
    let ongoing = ongoing(daemon);
    let (at, now) = (daemon.now().wall.secs(), daemon.began.elapsed());
    for failure in daemon.alerts.take_failures() {
        daemon.host_warnings.record_event(failure, at, now);
    }
    daemon.host_warnings.update(ongoing, at, now)
}

/// Returns the attribute update that shares this host's warnings, or `None` if they have not
/// changed.
pub(super) fn change(daemon: &mut Daemon) -> Option<SetAttribute> {
    let own = own(daemon);
    let node = daemon.core.settings().me;
    let value = (!own.is_empty()).then(|| serde_json::to_string(&own).unwrap_or_default());
    let is_new = daemon.core.attributes().get(node, ATTRIBUTE) != value.as_deref();
    is_new.then(|| SetAttribute {
        node,
        set: None,
        name: ATTRIBUTE.to_owned(),
        value,
        dampening_ms: None,
        private: true,
    })
}

/// Returns the warnings of all members, each prefixed with the names of the nodes that report it.
pub(super) fn all(daemon: &mut Daemon) -> Vec<StatusWarning> {
    let own = own(daemon);
    let core = &daemon.core;
    let me = core.settings().me;
    let mut reported: BTreeMap<NodeId, Vec<StatusWarning>> = core
        .attributes()
        .all()
        .filter(|reported| {
            reported.name == ATTRIBUTE && core.view().members.contains_key(&reported.node)
        })
        .filter_map(|reported| {
            Some((reported.node, serde_json::from_str(reported.value.as_deref()?).ok()?))
        })
        .collect();
    reported.insert(me, own);
    merge(reported, |node| daemon.name(node))
}

/// Merges identical warnings from several nodes and prefixes each with the node names.
fn merge(
    reported: BTreeMap<NodeId, Vec<StatusWarning>>,
    name: impl Fn(NodeId) -> String,
) -> Vec<StatusWarning> {
    let mut all: Vec<(StatusWarning, Vec<String>)> = Vec::new();
    for (node, warnings) in reported {
        for warning in warnings {
            match all.iter_mut().find(|(known, _)| known.text == warning.text) {
                Some((known, names)) => {
                    known.at = known.at.min(warning.at);
                    names.push(name(node));
                }
                None => all.push((warning, vec![name(node)])),
            }
        }
    }
    all.sort_by_key(|(warning, _)| warning.is_event);
    let with_names = |(warning, names): (StatusWarning, Vec<String>)| StatusWarning {
        text: format!("{}: {}", names.join(", "), warning.text),
        ..warning
    };
    all.into_iter().map(with_names).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secs(secs: u64) -> Duration {
        Duration::from_secs(secs)
    }

    #[test]
    fn what_lasts_has_its_beginning_and_goes_when_it_is_over() {
        let mut warnings = WarningTracker::default();
        let full = || vec!["the disk is full".to_owned()];
        assert_eq!(warnings.update(full(), 100, secs(0))[0].at, 100);
        assert_eq!(warnings.update(full(), 160, secs(60))[0].at, 100);
        assert_eq!(warnings.update(Vec::new(), 161, secs(61)), []);
        assert_eq!(warnings.update(full(), 162, secs(62))[0].at, 100, "it was hardly away");
        warnings.update(Vec::new(), 170, secs(70));
        assert_eq!(warnings.update(full(), 200, secs(100))[0].at, 200);
    }

    #[test]
    fn what_happened_has_its_time_and_goes_after_a_while() {
        let mut warnings = WarningTracker::default();
        warnings.record_event("it stood still".to_owned(), 100, secs(0));
        let event = StatusWarning { text: "it stood still".to_owned(), at: 100, is_event: true };
        assert_eq!(warnings.update(Vec::new(), 101, secs(1)), [event]);
        let ongoing = vec!["it stood still, and still does".to_owned()];
        assert_eq!(warnings.update(ongoing, 102, secs(2)).len(), 1);
        assert_eq!(warnings.update(Vec::new(), 103, secs(3)), [], "it is over");
        warnings.record_event("it stood still".to_owned(), 104, secs(4));
        assert_eq!(warnings.update(Vec::new(), 700, secs(600)).len(), 1);
        assert_eq!(warnings.update(Vec::new(), 704, secs(604)), []);
    }

    #[test]
    fn what_several_nodes_say_is_one_line() {
        let warning =
            |text: &str, at, is_event| StatusWarning { text: text.to_owned(), at, is_event };
        let reported = BTreeMap::from([
            (NodeId(1), vec![warning("paused", 5, true), warning("n3 has another key", 9, false)]),
            (NodeId(2), vec![warning("n3 has another key", 7, false)]),
        ]);
        let all = merge(reported, |node| format!("n{node}"));
        let expected =
            [warning("n1, n2: n3 has another key", 7, false), warning("n1: paused", 5, true)];
        assert_eq!(all, expected);
    }
}

//! Runtime information about a cluster that is not in the CIB, as seen by one node.
//!
//! The node daemon sends it to the tools as JSON, and status displays render it. It can change
//! while the CIB stays the same.

use std::collections::BTreeMap;

use model::feature::{Levels, NodeLevel};
use model::group::GroupStatus;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::events::Departure;
use crate::fencings::{self, FencerInfo, Fencing, NOTICE_DELAY_SECS, Outcome};
use crate::lockspaces::Lockspace;
use crate::problem::{Problem, ProblemKind, Severity, Subject, Text};
use crate::time::Time;

/// The runtime state of the cluster, as seen by one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveInfo {
    /// `cluster_name` of corosync.conf.
    pub cluster_name: String,
    /// The name of the reporting node.
    pub local_node: String,
    /// The ID of the reporting node.
    pub local_id: u32,
    /// The program's version.
    pub version: String,
    /// The features that the node daemon supports. Older versions send none.
    #[serde(default)]
    pub features: Vec<String>,
    /// The membership view number, which tools show as the sequence part of the ring ID.
    pub view: u64,
    /// `true` if this partition has quorum.
    pub quorate: bool,
    /// The name of the DC. In a partition without quorum, this is the node that stops and demotes
    /// resources in place of a DC.
    pub dc: Option<String>,
    /// `true` if the node in `dc` leads the replicated log.
    pub dc_has_log: bool,
    /// `true` if this partition ignores its missing quorum, and a member may run resources.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub serves_without_quorum: bool,
    /// The wait for an absent node that has continued without this partition, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<Hold>,
    /// All nodes in `corosync.conf`, sorted by ID.
    pub nodes: Vec<LiveNode>,
    /// The state of the replicated log on this node.
    pub log: LiveLog,
    /// `true` if a transition is in progress. Always `false` on nodes other than the DC.
    pub busy: bool,
    /// The entries of `waits` as plain text, for older versions that do not read that field.
    pub waiting: Vec<String>,
    /// The conditions that the controller is waiting for.
    ///
    /// See [`Self::all_waits`].
    #[serde(default)]
    pub waits: Vec<Wait>,
    /// The entries of `problems` as plain text, for older versions that do not read that field.
    pub warnings: Vec<String>,
    /// The problems that the members of this partition report.
    ///
    /// See [`Self::all_problems`].
    #[serde(default)]
    pub problems: Vec<Problem>,
    /// The time at which each warning about a one-time event was raised, in seconds since the
    /// epoch, keyed by the warning's text.
    #[serde(default)]
    pub noted: BTreeMap<String, i64>,
    /// Maps the text of each warning about an ongoing condition to the time at which the condition
    /// began, in seconds since the epoch.
    #[serde(default)]
    pub since: BTreeMap<String, i64>,
    /// The fencing history, oldest first.
    #[serde(default)]
    pub fencings: Vec<Fencing>,
    /// The fencer's runtime state that affects how nodes can be fenced. Older versions do not send
    /// it.
    #[serde(default)]
    pub fencer: Option<FencerInfo>,
    /// `true` if this node's executor is connected.
    #[serde(rename = "hands_connected")]
    pub executor_connected: bool,
    /// `true` if this node is leaving the cluster.
    pub leaving: bool,
    /// Links, votes and quorum, as the heartbeat thread sees them.
    pub membership: GroupStatus,
    /// The lockspaces of the kernel's lock manager, sorted by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lockspaces: Vec<Lockspace>,
    /// The connections to remote nodes, guest nodes and bundle nodes, sorted by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remote_nodes: Vec<LiveRemoteNode>,
    /// The number of successful fencings by node name since the node daemon started, without
    /// unfencings.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub done_fencings: BTreeMap<String, u32>,
    /// The number of failed fencings by node name since the node daemon started, without
    /// unfencings.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_fencings: BTreeMap<String, u32>,
}

impl LiveInfo {
    /// Returns `true` if the node has no log yet, so that its CIB may be only a placeholder.
    pub fn awaits_configuration(&self) -> bool {
        self.log.obstacle_kind == Some(ObstacleKind::NotCreated)
    }

    /// Returns the feature levels of the cluster, or `None` if the daemon does not send them.
    pub fn levels(&self) -> Option<Levels> {
        let level = |node: &LiveNode| NodeLevel {
            name: node.name.clone(),
            level: node.level,
            is_member: node.member,
        };
        Some(Levels::new(self.log.level?, self.nodes.iter().map(level).collect()))
    }

    /// Returns the names of the absent nodes that are confirmed off, unless a later fencing has
    /// failed.
    pub fn fenced_nodes(&self) -> Vec<String> {
        let is_off =
            |node: &&LiveNode| node.is_fenced && self.failed_repetition(&node.name).is_none();
        self.nodes.iter().filter(is_off).map(|node| node.name.clone()).collect()
    }

    /// Returns `true` if the fencing of a node is on hold, or has failed since its `departure`.
    pub(crate) fn is_fencing_blocked(&self, name: &str, departure: Option<Departure>) -> bool {
        let subject = Subject::Node(name.to_owned());
        let mut waits = self.waits.iter().map(|wait| &wait.problem);
        let since = departure.map_or(0, |away| away.since.saturating_sub(NOTICE_DELAY_SECS));
        let failed = fencings::with_outcome(&self.fencings, Outcome::Failed);
        waits.any(|wait| wait.kind == ProblemKind::FencingBlocked && wait.subject == subject)
            || failed.iter().any(|one| one.target == name && one.began >= since)
    }

    /// Returns the problems that the node daemons report. Plain-text warnings from an older version
    /// get the kind [`ProblemKind::Other`].
    ///
    /// Each message names the nodes that it is about, so it need not be prefixed with the reporting
    /// nodes.
    pub fn all_problems(&self) -> Vec<Problem> {
        if !self.problems.is_empty() {
            return self.problems.clone();
        }
        let wrap = |text: &String| {
            let seconds = self.noted.get(text).or_else(|| self.since.get(text));
            Problem {
                time: seconds.copied().map(Time::from_unix_secs),
                is_event: self.noted.contains_key(text),
                ..untyped(text)
            }
        };
        self.warnings.iter().map(wrap).collect()
    }

    /// Returns the conditions that the controller is waiting for. Plain-text entries from an older
    /// version get the kind [`ProblemKind::Other`].
    pub fn all_waits(&self) -> Vec<Wait> {
        if !self.waits.is_empty() {
            return self.waits.clone();
        }
        self.waiting.iter().map(|text| Wait::untyped(text)).collect()
    }

    /// Sets `problems`, and also fills in the plain-text fields that older versions read instead.
    pub fn set_problems(&mut self, problems: Vec<Problem>) {
        let times = |is_event: bool| {
            let matching = problems.iter().filter(|problem| problem.is_event == is_event);
            matching.filter_map(|one| Some((one.to_string(), one.time?.unix_secs()))).collect()
        };
        (self.noted, self.since) = (times(true), times(false));
        self.warnings = problems.iter().map(ToString::to_string).collect();
        self.problems = problems;
    }

    /// Sets `waits`. Also stores the same entries as text in `waiting`, which is the field that
    /// earlier versions read.
    pub fn set_waits(&mut self, waits: Vec<Wait>) {
        self.waiting = waits.iter().map(|wait| wait.problem.to_string()).collect();
        self.waits = waits;
    }
}

fn untyped(text: &str) -> Problem {
    Problem::new(ProblemKind::Other, Severity::Warning, Subject::Cluster, Text::quote(text))
}

/// A condition that the controller is waiting for before it can proceed. Its `time` is the
/// beginning of the wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Wait {
    /// The condition.
    #[serde(flatten)]
    pub problem: Problem,
    /// The time at which the wait ends at the latest, or at which a failed step such as a fencing
    /// is retried.
    pub end_time: Option<Time>,
    /// For a `slow_operation`, the related resources whose next actions wait for it. See
    /// docs/operations.md.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_resources: Vec<String>,
}

impl Wait {
    /// Creates an entry from the plain-text description that an older version sends.
    pub fn untyped(text: &str) -> Self {
        Self { problem: untyped(text), end_time: None, waiting_resources: Vec::new() }
    }

    /// Serializes the conditions that the DC is waiting for, to send them to another node. Older
    /// versions read only the attribute `text`.
    pub fn list_to_xml(waits: &[Self]) -> String {
        let mut all = cib::Element::new("waiting");
        for wait in waits {
            let json = serde_json::to_string(wait).unwrap_or_default();
            let element = cib::Element::new("obstacle").with("text", wait.problem.to_string());
            all.push(element.with("json", json));
        }
        all.to_xml()
    }

    /// Parses the output of [`Self::list_to_xml`], which may come from an older or newer version.
    /// Returns `None` if it is not XML.
    pub fn list_from_xml(xml: &str) -> Option<Vec<Self>> {
        let read = |element: &cib::Element| {
            let typed = element.get("json").and_then(|json| serde_json::from_str(json).ok());
            typed.or_else(|| element.get("text").map(Self::untyped))
        };
        Some(cib::parse(xml).ok()?.children().filter_map(read).collect())
    }
}

/// The wait of a partition for an absent node that has continued without it. The partition fences
/// nobody meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Hold {
    /// The name of the absent node.
    pub node: String,
    /// The reason for the wait, as a clause.
    pub reason: String,
    /// The steps that end the wait, as a sentence.
    pub advice: String,
}

/// One node of corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveNode {
    /// The `nodeid` in corosync.conf.
    pub id: u32,
    pub name: String,
    /// `true` if the node is in the current membership view.
    pub member: bool,
    /// The node's addresses, one per link.
    pub addresses: Vec<String>,
    /// The node's departure, if the node is absent and its departure was recorded.
    #[serde(default)]
    pub away: Option<Departure>,
    /// For an absent node, `true` if its pcsd responds. `None` if that has not been checked.
    #[serde(default)]
    pub pcsd: Option<bool>,
    /// For an absent node, `true` if its pcsd reports that the cluster runs there. `None` if there
    /// is no such report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs_cluster: Option<bool>,
    /// `true` if the node is absent, and a fencing has confirmed it off since it last booted, as
    /// far as the cluster knows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_fenced: bool,
    /// `true` if the node is absent, and the daemon still knows it although corosync.conf on this
    /// host no longer lists it. The reader of the status sets this field.
    #[serde(skip)]
    pub is_half_removed: bool,
    /// The feature level of the node's version, if the node has responded to this daemon. See
    /// docs/install.md#while-the-nodes-run-different-versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<u32>,
}

/// The connection to a remote node, guest node or bundle node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveRemoteNode {
    pub name: String,
    /// The member that holds the connection, even if that has failed.
    pub router: Option<String>,
    pub is_connected: bool,
    /// The reason why the connection of `router` has failed.
    pub failure: Option<String>,
    /// The node's departure, if it is not connected and its departure was recorded.
    pub away: Option<Departure>,
    /// `true` if the node has no connection, and may run resources that the CIB does not show.
    #[serde(default)]
    pub may_hide_resources: bool,
}

/// The replicated log, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LiveLog {
    /// The name of the raft leader.
    pub leader: Option<String>,
    /// The raft term.
    pub term: u64,
    /// A counter that increases whenever the set of raft voters is changed by force, without a
    /// majority.
    pub generation: u64,
    /// The names of the raft voters.
    pub voters: Vec<String>,
    /// The highest feature level that all nodes have had. Earlier versions do not send it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<u32>,
    /// The reason why no entry can be committed, if any.
    pub obstacle: Option<String>,
    /// The kind of `obstacle`. Earlier versions do not send it.
    #[serde(default)]
    pub obstacle_kind: Option<ObstacleKind>,
    /// The way in which an operator can give this partition a DC, if it has none and cannot simply
    /// elect one. Earlier versions do not send it.
    #[serde(default)]
    pub way_back: Option<WayBack>,
}

/// The way in which a partition can continue without its missing nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum WayBack {
    /// The partition continues by itself once the missing nodes are confirmed off.
    Fencing,
    /// `pcs quorum unblock` on this node.
    Unblock,
    /// `pcs quorum recover` with all missing nodes, on this node.
    Recover,
    /// Another member has a newer copy of the log, so the command must be typed there.
    Elsewhere { node: String },
    /// A member does not say how new its copy of the log is. It must respond or be stopped first.
    SilentMember { node: String },
    /// No member has a usable copy of the log.
    NoCopy,
    /// All members are arbitrators, so another node must start first.
    OnlyArbitrators,
    /// A way that a newer version has sent and that this version does not know.
    #[serde(other)]
    Other,
}

/// The reason why the replicated log cannot commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ObstacleKind {
    /// The cluster has never run, and waits for all its nodes.
    NotCreated,
    /// The DC has not added this node to the log yet.
    NotAdmitted,
    /// This node was removed from the cluster.
    Removed,
    /// Too many raft voters are absent to form a majority.
    VotersMissing,
    /// Some raft voters are absent, and only they can have the newest configuration.
    ConfigurationMissing,
    /// A DC is being elected.
    Election,
    /// The survivor of a two-node cluster is fencing the other node.
    Fencing,
    /// This node's log has stopped. A problem of the kind `log_stopped` has the reason.
    Stopped,
    /// A reason that a newer version has sent and that this version does not know.
    #[serde(other)]
    Other,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_travel_between_all_versions() {
        let problem = Problem { kind: ProblemKind::TransitionDelay, ..untyped("a \"delay\"") };
        let waits = vec![Wait {
            problem,
            end_time: Some(Time::from_unix_secs(7)),
            waiting_resources: vec!["db".to_owned()],
        }];
        assert_eq!(Wait::list_from_xml(&Wait::list_to_xml(&waits)), Some(waits));
        let earlier = Wait::list_from_xml(r#"<waiting><obstacle text="x"/></waiting>"#);
        assert_eq!(earlier, Some(vec![Wait::untyped("x")]));
    }

    #[test]
    fn the_warnings_of_an_earlier_version_keep_their_times() {
        let time = Time::from_unix_secs(7);
        let event = Problem { is_event: true, ..untyped("n1: paused").with_time(time) };
        let problems = vec![untyped("n2: disk full").with_time(time), event];
        let mut info = LiveInfo::default();
        info.set_problems(problems.clone());
        info.problems.clear();
        assert_eq!(info.all_problems(), problems);
    }
}

//! Groups problems by the fault behind them, so that one fault is shown once.
//!
//! The grouping uses the kinds, subjects and objects of the problems, never their wording.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use pengine::status::Status;
use schemars::JsonSchema;
use serde::Serialize;

use crate::live::{LiveInfo, ObstacleKind};
use crate::problem::{ObjectKind, Problem, ProblemKind, Remedy, Severity, Subject};
use crate::services::{self, Service};
use crate::time::Time;

/// One fault with all the problems that it causes. A problem is given as its index in `problems` of
/// the status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Incident {
    /// The highest severity of the problems.
    pub severity: Severity,
    /// The problem that describes the fault itself.
    pub cause: usize,
    /// The problem that keeps the cluster from recovering by itself, if it is another one.
    pub obstacle: Option<usize>,
    /// The other problems.
    pub consequences: Vec<usize>,
    /// The beginning of the fault, if it is known.
    pub time: Option<Time>,
    /// The enabled resources that the fault keeps stopped.
    pub stopped: Vec<String>,
    /// The resources whose state this node cannot know because of the fault.
    pub unknown: Vec<String>,
    /// The step to take first.
    pub next_step: Option<Remedy>,
}

/// The identity of a fault.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault<'a> {
    /// Too many nodes are absent for the cluster to act.
    Quorum,
    /// A node is absent or must be fenced.
    Node(&'a str),
    /// These nodes are present but take no resources.
    Unavailable(Vec<&'a str>),
    Resource(&'a str),
    /// The fault of the problem with this index has no other problem.
    Single(usize),
}

/// The kinds that describe an absent node. The first one that a node has is the cause.
const ABSENCE: [ProblemKind; 16] = [
    ProblemKind::KeyMismatch,
    ProblemKind::ClusterNameMismatch,
    ProblemKind::VersionMismatch,
    ProblemKind::TrafficBlocked,
    ProblemKind::NodeStartFailed,
    ProblemKind::NodeUnreachable,
    ProblemKind::NodeLost,
    ProblemKind::NodeFenced,
    ProblemKind::NodeStopped,
    ProblemKind::NodeJoining,
    ProblemKind::FencingBlocked,
    ProblemKind::FencingInProgress,
    ProblemKind::FencedNodeRunning,
    ProblemKind::NodeUnresponsive,
    ProblemKind::FencingFailed,
    ProblemKind::LockspaceAwaitsFencing,
];

/// The kinds that describe a resource. The first one that a resource has is the cause.
const OUTAGE: [ProblemKind; 9] = [
    ProblemKind::ResourceBlocked,
    ProblemKind::StoppedByFailures,
    ProblemKind::RestartLoop,
    ProblemKind::NotPromoted,
    ProblemKind::NoServerInUse,
    ProblemKind::ResourceStopped,
    ProblemKind::ResourceExcluded,
    ProblemKind::ServerDown,
    ProblemKind::ResourceFailed,
];

/// Returns the incidents, most urgent first. Each problem belongs to exactly one.
pub fn group(
    problems: &[Problem],
    status: &Status,
    live: Option<&LiveInfo>,
    now: Time,
) -> Vec<Incident> {
    if problems.is_empty() {
        return Vec::new();
    }
    let faults = Faults::of(problems, status, live);
    let mut groups: BTreeMap<Fault<'_>, Vec<usize>> = BTreeMap::new();
    for (at, problem) in problems.iter().enumerate() {
        groups.entry(faults.behind(problem).unwrap_or(Fault::Single(at))).or_default().push(at);
    }
    let services = services::all(status);
    let missing: BTreeSet<&str> =
        services.iter().filter(|one| one.is_missing()).map(|one| one.id).collect();
    let runs_apart = live.is_some_and(|info| !info.living_nodes(now).is_empty());
    let incident = |(fault, mut members): (Fault<'_>, Vec<usize>)| {
        members.sort_by_key(|at| rank(problems[*at].kind));
        let all = || members.iter().map(|at| &problems[*at]);
        let named = all().flat_map(stopped_resources).filter(|id| missing.contains(id));
        let ids = |matches: &dyn Fn(&Service<'_>) -> bool| -> Vec<String> {
            services.iter().filter(|one| matches(one)).map(|one| one.id.to_owned()).collect()
        };
        let (stopped, unknown) = match fault {
            // The other partition may run what is stopped in this one.
            Fault::Quorum if runs_apart => {
                (Vec::new(), ids(&|one| one.is_in_doubt() || one.is_missing()))
            }
            Fault::Quorum => (
                ids(&|one| one.is_missing() && !faults.broken.contains(one.id)),
                ids(&|one| one.is_in_doubt()),
            ),
            Fault::Node(node) => (sorted(named), ids(&|one| one.is_in_doubt() && one.is_on(node))),
            Fault::Unavailable(_) | Fault::Resource(_) | Fault::Single(_) => {
                (sorted(named), Vec::new())
            }
        };
        let (cause, others) = members.split_first()?;
        let obstacle =
            others.iter().copied().find(|at| problems[*at].kind == ProblemKind::FencingBlocked);
        // The remedy of a past event or of a consequence does not repair the fault.
        let first = || std::iter::once(*cause).chain(obstacle).map(|at| &problems[at]);
        Some(Incident {
            severity: all().map(|one| one.severity).max()?,
            cause: *cause,
            obstacle,
            consequences: others.iter().copied().filter(|at| Some(*at) != obstacle).collect(),
            time: first().find_map(|one| one.time),
            stopped,
            unknown,
            next_step: first().find_map(|one| one.remedy.clone()),
        })
    };
    let mut incidents: Vec<Incident> = groups.into_iter().filter_map(incident).collect();
    incidents.sort_by_key(|one| {
        let is_unsafe = problems[one.cause].kind == ProblemKind::PeerNotFenced;
        (!is_unsafe, Reverse(one.severity), one.cause)
    });
    incidents
}

fn sorted<'a>(ids: impl Iterator<Item = &'a str>) -> Vec<String> {
    ids.collect::<BTreeSet<_>>().into_iter().map(str::to_owned).collect()
}

/// Returns the place of a kind among the causes of an incident, the most fundamental one first.
fn rank(kind: ProblemKind) -> usize {
    let mut order = std::iter::once(&ProblemKind::NoQuorum).chain(&ABSENCE).chain(&OUTAGE);
    order.position(|other| *other == kind).unwrap_or(usize::MAX)
}

/// Returns the resources that a problem about an outage names.
fn stopped_resources(problem: &Problem) -> impl Iterator<Item = &str> {
    let is_outage = matches!(
        problem.kind,
        ProblemKind::ResourceStopped
            | ProblemKind::StoppedUntilNodeReturns
            | ProblemKind::StoppedByFailures
            | ProblemKind::AllResourcesStopped
    );
    problem.message.names(ObjectKind::Resource).filter(move |_| is_outage)
}

/// The faults that other problems can follow from.
struct Faults<'a> {
    lacks_quorum: bool,
    /// The nodes that are absent or must be fenced.
    absent: BTreeSet<&'a str>,
    /// The absent node without which the log cannot commit, if it is only one.
    awaited_voter: Option<&'a str>,
    /// The resources that have a fault of their own.
    broken: BTreeSet<&'a str>,
}

impl<'a> Faults<'a> {
    fn of(problems: &'a [Problem], status: &'a Status, live: Option<&LiveInfo>) -> Self {
        let absent = status.nodes.iter().filter(|node| !node.online || node.unclean);
        let absent: BTreeSet<&str> = absent.map(|node| node.name.as_str()).collect();
        let awaits_voters = |info: &&LiveInfo| {
            matches!(
                info.log.obstacle_kind,
                Some(ObstacleKind::VotersMissing | ObstacleKind::Fencing)
            )
        };
        let awaited_voter =
            match live.filter(awaits_voters).map(LiveInfo::missing_voters).as_deref() {
                Some([only]) => absent.get(only.as_str()).copied(),
                _ => None,
            };
        let broken = problems.iter().filter_map(|problem| match (&problem.subject, problem.kind) {
            (
                Subject::Resource(id),
                ProblemKind::ResourceBlocked
                | ProblemKind::StoppedByFailures
                | ProblemKind::NotPromoted
                | ProblemKind::NoServerInUse,
            ) => Some(id.as_str()),
            _ => None,
        });
        let lacks_quorum = problems.iter().any(|one| one.kind == ProblemKind::NoQuorum);
        Self { lacks_quorum, absent, awaited_voter, broken: broken.collect() }
    }

    fn of_node(&self, name: &'a str) -> Option<Fault<'a>> {
        let fault = if self.lacks_quorum { Fault::Quorum } else { Fault::Node(name) };
        self.absent.contains(name).then_some(fault)
    }

    /// Returns the fault behind a problem, or `None` if no other problem can share it.
    fn behind(&self, problem: &'a Problem) -> Option<Fault<'a>> {
        use ProblemKind as Kind;
        let nodes = || problem.message.names(ObjectKind::Node);
        let broken = || {
            let mut ids = problem.message.names(ObjectKind::Resource);
            ids.find(|id| self.broken.contains(id)).map(Fault::Resource)
        };
        match (problem.kind, &problem.subject) {
            (Kind::NoQuorum | Kind::StoppedWithoutQuorum | Kind::LockspaceWithoutQuorum, _) => {
                Some(Fault::Quorum)
            }
            (Kind::LogBlocked | Kind::CannotContinueAlone, _) if self.lacks_quorum => {
                Some(Fault::Quorum)
            }
            (Kind::LogBlocked | Kind::CannotContinueAlone, _) => {
                self.awaited_voter.map(Fault::Node)
            }
            (kind, Subject::Node(name)) if ABSENCE.contains(&kind) => self.of_node(name),
            (Kind::StoppedUntilNodeReturns, _) => nodes().find_map(|name| self.of_node(name)),
            (Kind::ResourceStopped, _) if nodes().next().is_some() => {
                Some(Fault::Unavailable(nodes().collect()))
            }
            (Kind::ResourceStopped, Subject::Resource(id)) => {
                broken().or(Some(Fault::Resource(id)))
            }
            (Kind::ServerDown, _) => broken(),
            (kind, Subject::Resource(id)) if OUTAGE.contains(&kind) => Some(Fault::Resource(id)),
            _ => None,
        }
    }
}

//! Derives the problems of a cluster from its state, and merges them with those that its daemons
//! report. The functions have no side effects, so a problem disappears as soon as its cause does.

mod balancers;
mod fencing;
mod health;
mod nodes;
mod outlook;
mod placement;
mod quorum;
mod resources;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cib::Element;
use model::WallTime;

pub use nodes::HostReport;
pub use outlook::{Change, created_problems};
pub use resources::restart_loop;

use crate::live::LiveInfo;
use crate::lockspaces;
use crate::problem::{Problem, ProblemKind, Severity, Subject, Text};
use crate::remote_nodes::RemoteNode;
use crate::seen::ClusterSnapshot;
use crate::text;
use crate::tickets::Ticket;
use crate::time::Time;

/// The maximum number of warnings shown per group. The groups are everything that the cluster is
/// waiting for, and each kind of problem of resources or load-balanced servers. Without a limit,
/// one fault of many resources would hide all other warnings.
const SIMILAR_MAX: usize = 5;

/// The state from which problems are derived.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub cib: &'a Element,
    pub snapshot: &'a ClusterSnapshot,
    /// The runtime state, or `None` for a CIB file.
    pub live: Option<&'a LiveInfo>,
    /// The responses of pcsd on absent nodes, by node name.
    pub hosts: &'a BTreeMap<String, HostReport>,
    pub now: Time,
}

/// The form in which a problem appears among the warnings of `pcs status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    /// The message and the remedy.
    Plain,
    /// The message, the time of the problem and the remedy.
    WithTime,
    /// The prefix `Waiting: `, followed by the message and the remedy.
    Wait,
    /// Like `Plain`, but only for the first few problems of a kind.
    Abridged,
    /// The problem is not listed as a warning, because another part of the output shows it.
    Elsewhere,
}

/// The problems of a cluster, most urgent first.
#[derive(Clone, Debug, Default)]
pub struct Diagnosis {
    entries: Vec<(Problem, Listing)>,
}

/// Returns `true` if a running cluster is healthy: it has quorum and no critical problem.
pub fn is_healthy<'a>(info: &LiveInfo, problems: impl IntoIterator<Item = &'a Problem>) -> bool {
    info.quorate && problems.into_iter().all(|problem| problem.severity < Severity::Critical)
}

impl Observation<'_> {
    /// Returns `true` if only a run of the scheduler can tell whether a service is missing for
    /// good. A cluster in which everything runs needs no such run.
    pub fn needs_scheduler(&self) -> bool {
        // Without a DC, the status section shows even the members as absent.
        let is_deciding =
            |info: &LiveInfo| info.dc.is_some() && (info.quorate || info.serves_without_quorum);
        self.live.is_some_and(is_deciding) && placement::is_incomplete(&self.snapshot.status)
    }
}

impl Diagnosis {
    /// Derives all problems of a cluster whose whole CIB is in `observation`.
    pub fn complete(observation: &Observation<'_>, options: &pengine::Options) -> Self {
        let mut diagnosis = Self::of(observation);
        diagnosis.add_unfenceable_nodes(observation);
        if observation.needs_scheduler() {
            diagnosis.add_missing_services(observation, options);
        }
        diagnosis
    }

    /// Adds the online nodes that no device and no watchdog can fence. No device is asked. Access
    /// lists must hide nothing from `observation`.
    pub fn add_unfenceable_nodes(&mut self, observation: &Observation<'_>) {
        let Observation { cib, snapshot, live, now, .. } = *observation;
        // Booted nodes arm their watchdogs only when they may elect a DC.
        let is_judged = |info: &&LiveInfo| {
            !info.awaits_configuration() && info.dc.is_some() && info.hold.is_none()
        };
        let Some(info) = live.filter(is_judged) else { return };
        let (fencer, now) = (info.fencer.clone(), WallTime::from_secs(now.unix_secs()));
        let found = fencing::unfenceable(cib, &snapshot.status, fencer, now, |node| node.online);
        self.add(found, Listing::Abridged);
    }

    /// Runs the scheduler, and adds the services that stay stopped or unpromoted. `observation`
    /// must have the whole CIB.
    pub fn add_missing_services(
        &mut self,
        observation: &Observation<'_>,
        options: &pengine::Options,
    ) {
        let Observation { cib, snapshot, now, .. } = *observation;
        if !model::Safeguard::MissingResourceIsProblem.is_enabled() {
            return;
        }
        let known: Vec<&Problem> = self.problems().collect();
        let now = WallTime::from_secs(now.unix_secs());
        let found = placement::problems(cib, snapshot, &known, now, options);
        self.add(found, Listing::Abridged);
    }

    /// Derives the problems that show in an excerpt of the CIB, or in the part that access lists
    /// let a user read.
    pub fn of(observation: &Observation<'_>) -> Self {
        let Observation { cib, snapshot, live, hosts, now } = *observation;
        let status = &snapshot.status;
        let mut diagnosis = Self::default();
        if let Some(info) = live {
            let reported = info.all_problems();
            let quorum = quorum::problems(cib, status, info, now);
            let waits = info.all_waits().into_iter().map(|wait| wait.problem);
            // Drop the daemons' reports of waiting for quorum if a quorum problem was derived
            // above, because that problem also names the cause.
            let waits: Vec<Problem> = waits
                .filter(|wait| quorum.is_empty() || wait.kind != ProblemKind::NoQuorum)
                .collect();
            let absent = nodes::problems(status, info, hosts, &reported, now);
            diagnosis.add(quorum, Listing::Plain);
            diagnosis.add(quorum::log_obstacle(info, &reported, now), Listing::Plain);
            diagnosis.add(lockspaces::problems(&info.lockspaces, status.fencing), Listing::Plain);
            diagnosis.add(waits, Listing::Wait);
            diagnosis.add(absent, Listing::Plain);
            diagnosis.add(nodes::left_in_cib(status, info, &reported), Listing::Abridged);
            diagnosis.add(reported, Listing::WithTime);
        }
        // For a CIB file, do not list the following problems as warnings, to match the output of
        // the original pcs.
        let listing = if live.is_some() { Listing::Plain } else { Listing::Elsewhere };
        let remote = crate::remote_nodes::read(cib, status, live);
        let remote: Vec<Problem> = remote.iter().filter_map(RemoteNode::problem).collect();
        // The problem of a remote node includes the failures of its connection.
        let is_new = |problem: &Problem| {
            let Subject::Resource(id) = &problem.subject else { return true };
            problem.kind == ProblemKind::ResourceBlocked
                || remote.iter().all(|one| one.subject != Subject::Node(id.clone()))
        };
        let (failed, others): (Vec<_>, Vec<_>) = resources::problems(status, now)
            .into_iter()
            .filter(is_new)
            .partition(|problem| problem.kind == ProblemKind::ResourceFailed);
        diagnosis.add(remote, if live.is_some() { Listing::Abridged } else { listing });
        diagnosis.add(nodes::name_conflicts(cib), listing);
        diagnosis.add(crate::left_running::problems(status), listing);
        diagnosis.add(health::problems(cib, status), listing);
        diagnosis.add(others, listing);
        if live.is_some() {
            // The daemon reports the expiry of a ticket that this site has held.
            let is_new = |own: &Problem| {
                !diagnosis.problems().any(|one| one.kind == own.kind && one.subject == own.subject)
            };
            let tickets = snapshot.tickets.iter().filter_map(Ticket::problem);
            diagnosis.add(tickets.filter(is_new).collect::<Vec<_>>(), listing);
            diagnosis.add(balancers::problems(cib, status), listing);
            // The daemon reports a cycle once it blocks an action.
            if diagnosis.problems().all(|one| one.kind != ProblemKind::OrderCycle) {
                diagnosis.add(crate::order_cycle::problems(cib, Severity::Warning), listing);
            }
        }
        diagnosis.add(failed, Listing::Elsewhere);
        diagnosis.add(fencing::problems(snapshot), Listing::Elsewhere);
        diagnosis
    }

    /// Adds problems and keeps the list sorted by urgency. New problems follow existing ones of the
    /// same urgency.
    pub fn add(&mut self, problems: impl IntoIterator<Item = Problem>, listing: Listing) {
        self.entries.extend(problems.into_iter().map(|problem| (problem, listing)));
        self.entries.sort_by_key(|(problem, _)| {
            (
                problem.kind != ProblemKind::PeerNotFenced,
                Reverse(problem.severity),
                problem.is_event,
            )
        });
    }

    pub fn problems(&self) -> impl Iterator<Item = &Problem> {
        self.entries.iter().map(|(problem, _)| problem)
    }

    /// Returns one line for each listed problem, and a count of the similar ones that are left out.
    pub fn warnings(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let mut counts: BTreeMap<Option<ProblemKind>, usize> = BTreeMap::new();
        for (problem, listing) in &self.entries {
            let group = match (listing, &problem.subject) {
                (Listing::Elsewhere, _) => continue,
                (Listing::Wait, _) => Some(None),
                (Listing::Abridged, _) | (_, Subject::Resource(_) | Subject::Server(_)) => {
                    Some(Some(problem.kind))
                }
                _ => None,
            };
            let count =
                group.map(|group| *counts.entry(group).and_modify(|n| *n += 1).or_insert(1));
            if count.is_none_or(|count| count <= SIMILAR_MAX) {
                lines.push(line(problem, *listing));
            }
        }
        let omitted: usize = counts.values().map(|count| count.saturating_sub(SIMILAR_MAX)).sum();
        if omitted > 0 {
            lines.push(format!(
                "{omitted} more like these; 'pcs status --output-format=json' has all of them"
            ));
        }
        lines
    }
}

fn line(problem: &Problem, listing: Listing) -> String {
    match (listing, problem.time) {
        (Listing::Wait, _) => format!("Waiting: {problem}"),
        (Listing::WithTime, Some(time)) => {
            let since = if problem.is_event { "" } else { "since " };
            let time = Text::time(time.unix_secs());
            let message =
                text!("{message} ({since}{time})", message = problem.message, since, time);
            Problem { message, ..problem.clone() }.to_string()
        }
        _ => problem.to_string(),
    }
}

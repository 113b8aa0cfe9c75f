//! Adds to a resource's explanation what the running cluster keeps outside the CIB: what the
//! controller is waiting for, past events and operation statistics.

use std::time::Duration;

use cib::Element;
use model::base_id;
use model::journal::{JournalEvent, mentions};
use pcs::cluster::protocol::Request;
use status::durations::{Durations, RecurringOperation};
use status::live::{LiveInfo, Wait};
use status::problem::{Problem, ProblemKind, Subject};
use status::time::Time;

use super::failure_output::FailureOutput;
use super::report::{ExplainReport, LastChange, Recurring, ResourceReport};
use crate::history::Entry;
use crate::hosts::RemoteHost;
use crate::{Host, Result, Session};

/// The timeout for querying a node, so that an unresponsive host does not delay the explanation.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

impl Session {
    pub(super) fn add_runtime(
        &mut self,
        report: &mut ExplainReport,
        id: &str,
        document: &Element,
    ) -> Result {
        let info = self.cluster()?.info_with_obstacles()?;
        report.problems =
            info.all_problems().into_iter().filter(|one| report.is_affected_by(one)).collect();
        report.add_remote_nodes(document, Some(&info));
        report.note_unfenced_remotes(&info);
        report.waiting =
            info.all_waits().into_iter().filter(|wait| report.waits_for(wait)).collect();
        report.problems.extend(report.storage_problems(self.host(), document, &info));
        let is_active = |name: &&String| {
            report.resources.iter().any(|one| one.explanation.active_on.contains(name))
        };
        let members = info.nodes.iter().filter(|node| node.member).map(|node| &node.name);
        let nodes: Vec<&String> = members.filter(is_active).collect();
        let host = self.host().clone();
        let statistics = std::thread::scope(|scope| {
            let statistics = scope.spawn(|| statistics(&host, id, &nodes, &info));
            let inspect = |events: &[Entry]| {
                report.resources.iter_mut().for_each(|one| one.add_events(events))
            };
            // Only root can read the events, and the explanation is still useful without them.
            report.history = self.resource_history(document, id, inspect).unwrap_or_default();
            statistics.join().unwrap_or_default()
        });
        report.resources.iter_mut().for_each(|one| one.add_statistics(&statistics));
        Ok(())
    }
}

impl ExplainReport {
    fn is_subject(&self, subject: &Subject) -> bool {
        matches!(subject, Subject::Resource(id) | Subject::FenceDevice(id)
            if self.involved().any(|own| own == base_id(id)))
    }

    fn waits_for(&self, wait: &Wait) -> bool {
        let explanations = || self.resources.iter().map(|one| &one.explanation);
        let has_actions = explanations().any(|one| !one.actions.is_empty());
        let Problem { kind, subject, .. } = &wait.problem;
        let is_own_node = matches!(subject, Subject::Node(node)
            if explanations().any(|one| one.active_on.contains(node) || one.target.as_ref() == Some(node))
                || self.remote_nodes.iter().any(|one| one.name == *node));
        match kind {
            ProblemKind::FencingInProgress | ProblemKind::FencingBlocked => {
                !self.fencing.is_empty()
            }
            ProblemKind::TransitionDelay
            | ProblemKind::AwaitingNodes
            | ProblemKind::SchedulerFailed => has_actions,
            // The wait of an earlier version has no kind, and its whole text counts as a quote.
            ProblemKind::Other => {
                let is_named = |id| wait.problem.message.mentions().any(|part| mentions(part, id));
                !self.fencing.is_empty() || self.involved().any(is_named)
            }
            _ => {
                is_own_node
                    || self.is_subject(subject)
                    || self.involved().any(|id| wait.waiting_resources.iter().any(|one| one == id))
            }
        }
    }

    fn is_affected_by(&self, problem: &Problem) -> bool {
        let is_active = self.resources.iter().any(|one| !one.explanation.active_on.is_empty());
        let is_unfenced =
            matches!(problem.kind, ProblemKind::PeerNotFenced | ProblemKind::StartedWithoutFencing);
        (is_unfenced && is_active) || self.is_subject(&problem.subject)
    }
}

impl ResourceReport {
    /// Fills in the resource's last state change, its operation durations and the authors of its
    /// constraints. `events` must be sorted oldest first.
    fn add_events(&mut self, events: &[Entry]) {
        let id = self.base_id().to_owned();
        let mut samples = Vec::new();
        for entry in events {
            match &entry.event {
                Some(JournalEvent::Operation {
                    resource,
                    node,
                    action,
                    interval_ms: 0,
                    expected: true,
                    exec_time_ms,
                    ..
                }) if base_id(resource.as_str()) == id && action != "monitor" => {
                    samples.push((action.clone(), *exec_time_ms));
                    if self.is_result_of(action, node.as_str()) {
                        let (operation, node) = (action.clone(), node.to_string());
                        let (time, cause) = (entry.time, entry.cause.clone());
                        self.last_change = Some(LastChange { operation, node, time, cause });
                    } else if matches!(action.as_str(), "start" | "migrate_from")
                        && self.explanation.active_on.is_empty()
                    {
                        // Forget the earlier stop. The resource was started after it and is
                        // inactive now, so it must have been lost with its node.
                        self.last_change = None;
                    }
                }
                Some(JournalEvent::Changed { user, subjects, .. }) => {
                    for constraint in
                        self.constraints.iter_mut().filter(|one| subjects.contains(&one.id))
                    {
                        (constraint.user, constraint.change_time) =
                            (Some(user.clone()), Some(entry.time));
                    }
                }
                _ => {}
            }
        }
        self.durations = Durations::of(samples);
        self.failure_outputs = FailureOutput::of(&self.failures, events);
    }

    /// Returns `true` if running `action` on `node` can explain the resource's present state.
    fn is_result_of(&self, action: &str, node: &str) -> bool {
        let active_on = &self.explanation.active_on;
        match action {
            _ if self.pending.is_some() => false,
            // A stop explains only an inactive resource that is not a clone instance. An instance
            // of an anonymous clone has no history of its own.
            "stop" => active_on.is_empty() && self.base_id() == self.explanation.resource,
            "start" | "migrate_from" | "promote" | "demote" => {
                active_on.iter().any(|on| on == node)
            }
            _ => false,
        }
    }

    fn add_statistics(&mut self, all: &[RecurringOperation]) {
        let is_own = |one: &&RecurringOperation| {
            [self.base_id(), &self.explanation.resource].contains(&one.resource.as_str())
                && self.explanation.active_on.contains(&one.node)
        };
        let recurring = |one: &RecurringOperation| {
            let last = self.operations.iter().find(|last| {
                (&last.node, &last.operation, last.interval_ms)
                    == (&one.node, &one.action, one.interval_ms)
            });
            Recurring {
                statistics: one.clone(),
                last_time: one.last_ms.map(Time::from_unix_ms),
                next_time: one.next_ms.map(Time::from_unix_ms),
                last_result: last.map(|last| last.result),
            }
        };
        self.recurring = all.iter().filter(is_own).map(recurring).collect();
    }
}

impl Host {
    /// Returns the statistics of a resource's recurring operations on those of `nodes` that are
    /// members and respond.
    pub fn recurring_operations(
        &self,
        id: &str,
        nodes: &[String],
        info: &LiveInfo,
    ) -> Vec<RecurringOperation> {
        let members = info.nodes.iter().filter(|node| node.member).map(|node| &node.name);
        let nodes: Vec<&String> = members.filter(|name| nodes.contains(name)).collect();
        statistics(self, id, &nodes, info)
    }
}

/// Fetches the statistics of recurring operations from the executors of `nodes`, through pcsd.
/// The statistics are optional, so nodes that do not respond are skipped.
fn statistics(
    host: &Host,
    id: &str,
    nodes: &[&String],
    info: &LiveInfo,
) -> Vec<RecurringOperation> {
    let fields = vec![("resource", id.to_owned())];
    let (local, others): (Vec<&String>, Vec<&String>) =
        nodes.iter().partition(|name| ***name == info.local_node);
    let ask_local = |name: &String| {
        Some((
            name.clone(),
            host.request_local(Request::Repetitions, &fields, REQUEST_TIMEOUT).ok()?,
        ))
    };
    let mut responses: Vec<(String, String)> = local.into_iter().filter_map(ask_local).collect();
    if !others.is_empty()
        && let Ok(known) = host.known_hosts()
    {
        let peer = |name: &String| {
            Some(RemoteHost { host: known.known_hosts.get(name)?.clone(), name: name.clone() })
        };
        let peers: Vec<RemoteHost> = others.into_iter().filter_map(peer).collect();
        let all = host
            .request_all(&peers, Request::Repetitions, &fields, REQUEST_TIMEOUT)
            .unwrap_or_default();
        responses.extend(all.into_iter().filter_map(|(name, body)| Some((name, body.ok()?))));
    }
    responses.sort();
    let parse = |(node, body): (String, String)| {
        let all = serde_json::from_str::<Vec<RecurringOperation>>(&body).unwrap_or_default();
        all.into_iter().map(move |one| RecurringOperation { node: node.clone(), ..one })
    };
    responses.into_iter().flat_map(parse).collect()
}

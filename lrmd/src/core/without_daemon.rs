//! Stops resources without commands from a DC, in reverse start order.
//!
//! This happens in two cases. Either fencing is disabled and the node daemon stays disconnected for
//! too long, or the node daemon reports that another partition has started the same resources.

use std::collections::VecDeque;
use std::sync::Arc;

use model::operation::UNPLANNED_TRANSITION_KEY;
use model::{AgentAction, Authority, Monotonic, Operation, ResourceId};

use super::lane::{Activity, Job};
use super::{Effect, Executor, Level, Now};

/// The minimum timeout of a stop that the executor initiates, in milliseconds. This is Pacemaker's
/// default action timeout.
const STOP_TIMEOUT_MS: u64 = 20_000;

/// The maximum number of resources that a log line names.
const LISTED_MAX: usize = 10;

/// The state that the executor needs to stop resources on its own, without commands from a DC.
#[derive(Clone, Debug, Default)]
pub(super) struct WithoutDaemon {
    policy_ms: Option<u64>,
    /// The time at which the node daemon disconnected. `None` while one is connected, and before
    /// the first connects.
    lost_at: Option<Monotonic>,
    /// The resources left to stop, or `None` if stopping has not begun.
    stopping: Option<VecDeque<(ResourceId, Stage)>>,
    /// `true` if resources are being stopped because another partition runs them, and the executor
    /// has not answered a DC's join request since.
    gives_way: bool,
    /// The sequence stamp (`Authority`) of a DC's join request that is answered only after the
    /// resources have stopped.
    waiting: Option<Authority>,
}

/// The progress of stopping one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Untouched,
    Demoted,
    Stopped,
}

impl WithoutDaemon {
    pub(super) fn connected(&mut self) {
        self.lost_at = None;
        if !self.gives_way {
            self.stopping = None;
        }
        // Drop any unanswered join request, because it came from the previous connection. The new
        // node daemon sends its own.
        self.waiting = None;
    }

    /// Returns `true` if the executor is stopping its resources because another partition runs
    /// them.
    pub(super) fn gives_way(&self) -> bool {
        self.gives_way
    }

    /// Remembers a DC's join request, to be answered after the resources have stopped.
    pub(super) fn defer_join(&mut self, authority: Authority) {
        self.waiting = self.waiting.max(Some(authority));
    }

    pub(super) fn disconnected(&mut self, now: Monotonic) {
        self.lost_at.get_or_insert(now);
    }

    pub(super) fn set_policy(&mut self, stop_without_daemon_ms: Option<u64>) {
        self.policy_ms = stop_without_daemon_ms;
    }

    /// Returns the time at which stopping must begin, or `None` if it has begun or is not
    /// scheduled.
    pub(super) fn due(&self) -> Option<Monotonic> {
        if self.stopping.is_some() {
            return None;
        }
        Some(self.lost_at? + self.policy_ms?)
    }
}

impl Executor {
    /// Stops all resources, or those listed in `only`, because another partition runs them.
    pub(super) fn give_way(&mut self, only: Option<&[ResourceId]>, out: &mut Vec<Effect>) {
        // If an earlier command is still stopping resources, keep its remaining resources in the
        // list to stop.
        let was_giving_way = std::mem::replace(&mut self.without_daemon.gives_way, true);
        let left = self.without_daemon.stopping.iter().flatten().filter(|_| was_giving_way);
        let left = left.map(|(resource, _)| resource);
        let only: Option<Vec<ResourceId>> = only.map(|new| left.chain(new).cloned().collect());
        let why = match only {
            None => "the rest of the cluster continued without this node and may run its resources",
            Some(_) => "both nodes ran the same resources while they were disconnected",
        };
        self.begin_stopping(why, only.as_deref(), out);
    }

    /// Answers a DC's postponed join request with the operation history, once the resources that
    /// another partition runs have stopped here.
    pub(super) fn respond_to_deferred_join(&mut self, out: &mut Vec<Effect>) {
        let stopping = self.without_daemon.stopping.as_ref().is_some_and(|left| !left.is_empty());
        if !self.without_daemon.gives_way || stopping {
            return;
        }
        if let Some(authority) = self.without_daemon.waiting.take() {
            self.without_daemon.gives_way = false;
            self.without_daemon.stopping = None;
            self.report_history(authority, out);
        }
    }

    /// Begins stopping all resources if the node daemon has been gone for too long, and advances
    /// the stops one resource at a time.
    pub(super) fn stop_without_daemon(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.without_daemon.due().is_some_and(|due| due <= now.monotonic) {
            let policy_ms = self.without_daemon.policy_ms.unwrap_or_default();
            let why =
                format!("the node daemon has been gone for {policy_ms} ms and fencing is disabled");
            self.begin_stopping(&why, None, out);
        }
        let Some(mut stopping) = self.without_daemon.stopping.take() else { return };
        while let Some((resource, stage)) = stopping.front_mut() {
            let Some(lane) = self.lanes.get(resource) else {
                stopping.pop_front();
                continue;
            };
            if lane.active.is_some() || !lane.queue.is_empty() {
                break;
            }
            if lane.activity == Activity::Inactive || *stage == Stage::Stopped {
                stopping.pop_front();
                continue;
            }
            let action = if lane.activity == Activity::Promoted && *stage == Stage::Untouched {
                *stage = Stage::Demoted;
                AgentAction::Demote
            } else {
                *stage = Stage::Stopped;
                AgentAction::Stop
            };
            let resource = resource.clone();
            self.enqueue_local_stop(now, &resource, action, out);
        }
        self.without_daemon.stopping = Some(stopping);
    }

    fn begin_stopping(&mut self, why: &str, only: Option<&[ResourceId]>, out: &mut Vec<Effect>) {
        let mut active: Vec<(u64, ResourceId)> = Vec::new();
        let all: Vec<ResourceId> = self.lanes.keys().cloned().collect();
        for (resource, lane) in &mut self.lanes {
            // Drop queued operations other than stop and demote, because no DC can confirm that
            // they are still allowed.
            lane.queue.retain(|job| {
                matches!(job.operation.action, AgentAction::Stop | AgentAction::Demote)
            });
            let runs = lane.active.is_some() || !lane.queue.is_empty();
            let is_selected = only.is_none_or(|only| only.contains(resource));
            if is_selected && (lane.activity != Activity::Inactive || runs) {
                // A resource that is still starting counts as the most recently started.
                let order =
                    if lane.activity == Activity::Inactive { u64::MAX } else { lane.activated };
                active.push((order, resource.clone()));
            }
        }
        active.sort_by(|a, b| b.cmp(a));
        let names: Vec<ResourceId> = active.into_iter().map(|(_, resource)| resource).collect();
        // Update the scheduling index for every resource, including those whose queue was just
        // emptied. Otherwise their stale entries would block the index forever.
        for resource in &all {
            self.reindex(resource);
        }
        if !names.is_empty() {
            let listed: Vec<&str> = names.iter().take(LISTED_MAX).map(ResourceId::as_str).collect();
            let mut text = format!("{why}; this node stops {}", listed.join(", "));
            if names.len() > LISTED_MAX {
                text.push_str(&format!(" and {} more", names.len() - LISTED_MAX));
            }
            out.push(Effect::Log { level: Level::Error, resource: None, text });
        }
        let untouched = names.into_iter().map(|resource| (resource, Stage::Untouched));
        self.without_daemon.stopping = Some(untouched.collect());
    }

    fn enqueue_local_stop(
        &mut self,
        now: Now,
        resource: &ResourceId,
        action: AgentAction,
        out: &mut Vec<Effect>,
    ) {
        let Some(lane) = self.lanes.get(resource) else { return };
        let Some(latest) = &lane.latest else { return };
        let timeout_ms = lane.longest_timeout_ms.max(STOP_TIMEOUT_MS);
        let mut parameters = latest.parameters.clone();
        parameters.insert("CRM_meta_timeout".to_owned(), timeout_ms.to_string());
        parameters.insert("CRM_meta_name".to_owned(), action.to_string());
        parameters.remove("CRM_meta_interval");
        let operation = Arc::new(Operation {
            action,
            interval_ms: 0,
            timeout_ms,
            start_delay_ms: 0,
            parameters,
            transition_key: UNPLANNED_TRANSITION_KEY.to_owned(),
            ..(**latest).clone()
        });
        let call_id = self.next_call;
        self.next_call += 1;
        self.arrivals += 1;
        let job = Job {
            operation,
            call_id,
            queued_at: now.monotonic,
            not_before: now.monotonic,
            arrival: self.arrivals,
        };
        self.enqueue(now, job, out);
        self.reindex(resource);
    }
}

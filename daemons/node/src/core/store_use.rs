//! Serializes access to the store, which holds the state built from the replicated log.
//! [`super::work`] defines the tasks that run on it.
//!
//! A task on a large configuration runs on a copy of the store outside the main loop, and changes
//! wait until it ends. On a busy machine such a task takes longer than a token timeout, and a DC
//! that is silent for that long is replaced.

use crmd::core::Now;
use membership::raft;
use model::ExitCode;

use super::interface::Output;
use super::message::{Ask, Outcome, Requester};
use super::node_core::NodeCore;
use super::state::Pending;
use super::work::{Job, JobDone, Proposal, StoreOperation, Task, TaskResult};

impl NodeCore {
    /// Runs an operation on the store, or queues it if the store is busy.
    pub(super) fn with_store(&mut self, now: Now, what: StoreOperation, out: &mut Vec<Output>) {
        if self.jobs.is_behind() {
            self.jobs.wait(what);
        } else {
            self.start_store_operation(now, what, out);
        }
    }

    /// Starts the oldest queued operation if the store is free. Returns `true` if it started one.
    pub(super) fn start_next_queued(&mut self, now: Now, out: &mut Vec<Output>) -> bool {
        let next = self.jobs.take_next();
        next.map(|what| self.start_store_operation(now, what, out)).is_some()
    }

    fn start_store_operation(&mut self, now: Now, what: StoreOperation, out: &mut Vec<Output>) {
        match what {
            StoreOperation::Effect(effect) => self.handle_store_effect(now, effect, out),
            StoreOperation::Change { requester, change, from } => {
                self.change(now, requester, change, from, out)
            }
            StoreOperation::Check { id, change } => {
                let (levels, progress) = (self.levels(), self.log_progress());
                let is_behind = progress.applied < Some(progress.committed);
                self.start_task(now, Task::Check { id, change, levels, is_behind }, out);
            }
            StoreOperation::ControllerUpdates(wishes) => self.configure(now, wishes, out),
            StoreOperation::Decisions => {
                let decisions = self.unwritten.decisions.clone();
                let client = format!("{}/without-quorum", self.name_of(self.settings.me));
                let (seed, time) = (self.settings.seed.clone(), now.wall);
                self.start_task(now, Task::Decide { decisions, seed, client, time }, out);
            }
            StoreOperation::Answer { id, outcome } => self.handle_dc_response(id, outcome, out),
        }
    }

    /// Runs a small task immediately, and a large one as a background job.
    pub(super) fn start_task(&mut self, now: Now, task: Task, out: &mut Vec<Output>) {
        // Run the task inline if it is small or the daemon is starting. At startup, blocking is
        // harmless, and the node must not be visible without its configuration.
        if self.log.is_opening() || task.bytes(&self.store) <= self.settings.at_once_bytes {
            let done = task.run(&mut self.store);
            return self.handle_task_result(now, done, out);
        }
        if !matches!(task, Task::Snapshot { .. } | Task::Check { .. }) {
            self.jobs.mark_started(self.log.leadership().term, task.requester());
        }
        out.push(Output::Work(Box::new(Job { store: self.store.clone(), task })));
    }

    /// Handles a finished background job, whose copy of the store replaces the current one.
    /// Proposals from a term in which this node no longer leads are discarded.
    pub(super) fn handle_finished_job(&mut self, now: Now, job: JobDone, out: &mut Vec<Output>) {
        let JobDone { store, done } = job;
        if matches!(done, TaskResult::Snapshot { .. } | TaskResult::Checked { .. }) {
            return self.handle_task_result(now, done, out);
        }
        let term = self.jobs.mark_finished();
        let leads = self.log.leadership().is_leader && term == Some(self.log.leadership().term);
        if let (TaskResult::Change { requester, .. }, false) = (&done, leads) {
            let reason = raft::Rejection::NotLeader { leader: self.log.leadership().leader };
            return self.respond(*requester, super::effects::refusal(&reason), out);
        }
        self.store = store;
        if !leads {
            self.store.drop_head();
        }
        self.handle_task_result(now, done, out);
    }

    fn handle_task_result(&mut self, now: Now, done: TaskResult, out: &mut Vec<Output>) {
        match done {
            TaskResult::Change { requester, made: Ok(Some(proposal)), offered_by: _ } => {
                let Proposal { entry, digest } = proposal;
                let (outcome, also) = (Outcome::done(), Vec::new());
                let id =
                    self.log.requests.open(Pending::Change { requester, outcome, also, digest });
                self.notify_consensus(now, raft::Event::Propose { id, data: entry });
            }
            TaskResult::Change { requester, made: Ok(None), offered_by: _ } => {
                self.respond_unchanged(requester, Outcome::done(), out);
            }
            TaskResult::Change { requester, made: Err(outcome), offered_by } => {
                if requester == Requester::Controller {
                    let error = &outcome.message;
                    tracing::error!(
                        "the cluster cannot update its own entries in the configuration: {error}"
                    );
                }
                if outcome.code == ExitCode::DataErr {
                    self.offers.refuse(offered_by);
                }
                self.respond(requester, outcome, out);
            }
            TaskResult::Checked { id, change: Ok(change) } => {
                self.route_request(now, id, Ask::Change(change), out);
            }
            TaskResult::Checked { id, change: Err(outcome) } => {
                out.push(Output::Reply { id, outcome });
            }
            TaskResult::Applied { applied, proposal } => {
                self.handle_applied(now, applied, proposal, out)
            }
            TaskResult::Restored(Ok(())) => {
                self.publish_config(now, out);
                self.publish_node_records(now);
            }
            TaskResult::Restored(Err(error)) => self.stop_log(now, &error.to_string(), out),
            TaskResult::Snapshot { index, data } => {
                self.notify_consensus(now, raft::Event::Snapshot { index, data });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use cib::versions::Version;
    use model::ExitCode;

    use crate::core::Input;
    use crate::core::message::{Change, Outcome, PeerMessage, ToolRequest};
    use crate::core::testing::{Cluster, TOKEN_MS};
    use crate::core::work::AT_ONCE_BYTES;

    fn property(name: &str, length: usize) -> String {
        let value = "x".repeat(length);
        format!(
            "<crm_config><cluster_property_set id=\"p\"><nvpair id=\"{name}\" name=\"{name}\" value=\"{value}\"/>\
             </cluster_property_set></crm_config>"
        )
    }

    #[test]
    fn a_large_change_does_not_disturb_leadership() {
        let mut cluster = Cluster::new(3);
        let dc = cluster.dc();
        let leadership = cluster.core(dc).leadership();
        cluster.job_ms = 3 * TOKEN_MS;
        let large = cluster.change(dc, &property("large", AT_ONCE_BYTES));
        cluster.run(TOKEN_MS);
        let small = cluster.change(cluster.follower(), &property("small", 1));
        cluster.run(TOKEN_MS);
        assert_eq!((cluster.code(large), cluster.code(small)), (None, None));
        cluster.run(20 * TOKEN_MS);
        assert_eq!(cluster.code(large), Some(ExitCode::Ok));
        assert_eq!(cluster.code(small), Some(ExitCode::Ok));
        for node in cluster.hosts.keys() {
            assert_eq!(cluster.core(*node).leadership().term, leadership.term);
            let document = cluster.core(*node).store().committed();
            assert!(document.find_id("large").is_some() && document.find_id("small").is_some());
        }
    }

    #[test]
    fn a_request_resent_during_processing_is_applied_once() {
        let mut cluster = Cluster::new(3);
        let (dc, follower) = (cluster.dc(), cluster.follower());
        cluster.change(dc, &property("large", AT_ONCE_BYTES));
        cluster.run(TOKEN_MS);
        let epoch = |cluster: &Cluster| Version::of(cluster.core(dc).store().committed()).epoch;
        let before = epoch(&cluster);
        cluster.job_ms = 3 * TOKEN_MS;
        let change = Change { action: "bump".to_owned(), ..Change::default() };
        let bump = cluster.tool(follower, ToolRequest::Change(change));
        cluster.run(TOKEN_MS);
        cluster.break_link(follower, dc);
        cluster.run(20 * TOKEN_MS);
        assert_eq!((cluster.code(bump), epoch(&cluster)), (Some(ExitCode::Ok), before + 1));
    }

    #[test]
    fn a_large_change_is_applied_locally_before_it_is_acknowledged() {
        let mut cluster = Cluster::new(3);
        let follower = cluster.follower();
        cluster.job_ms = 3 * TOKEN_MS;
        let large = cluster.change(follower, &property("large", AT_ONCE_BYTES));
        for _ in 0..2_000 {
            if cluster.code(large).is_some() {
                break;
            }
            cluster.run(10);
        }
        assert_eq!(cluster.code(large), Some(ExitCode::Ok));
        assert!(cluster.core(follower).store().committed().find_id("large").is_some());
    }

    fn is_behind(cluster: &Cluster, node: model::NodeId) -> bool {
        let progress = cluster.core(node).log_progress();
        progress.applied < Some(progress.committed)
    }

    #[test]
    fn a_node_with_a_slow_disk_knows_that_it_lacks_a_committed_change() {
        for asks_itself in [true, false] {
            let mut cluster = Cluster::new(3);
            let slow = cluster.follower();
            assert!(!is_behind(&cluster, slow));
            cluster.host(slow).pending_writes = Some(Vec::new());
            let requester = if asks_itself { slow } else { cluster.dc() };
            let change = cluster.change(requester, &property("new", 1));
            cluster.deliver();
            let has_it = |c: &Cluster| c.core(slow).store().committed().find_id("new").is_some();
            assert_eq!(cluster.code(change), Some(ExitCode::Ok));
            assert!(!has_it(&cluster) && is_behind(&cluster, slow));

            for seq in cluster.host(slow).pending_writes.take().unwrap() {
                cluster.input(slow, Input::Persisted { seq, took_ms: 1 });
            }
            assert!(has_it(&cluster) && !is_behind(&cluster, slow));
        }
    }

    #[test]
    fn a_response_reveals_that_the_local_log_is_behind() {
        let mut cluster = Cluster::new(3);
        let (dc, follower) = (cluster.dc(), cluster.follower());
        let applied = cluster.core(follower).consensus.applied_index() + 1;
        let message = PeerMessage::Answer { id: 1, outcome: Outcome::done(), applied };
        let other = cluster.hosts.keys().copied().find(|node| ![dc, follower].contains(node));
        cluster.input(follower, Input::Peer { from: other.unwrap(), message: message.clone() });
        assert!(!is_behind(&cluster, follower), "only the leader can deliver entries");
        cluster.input(follower, Input::Peer { from: dc, message });
        assert!(is_behind(&cluster, follower));
        cluster.change(dc, &property("new", 1));
        cluster.deliver();
        assert!(!is_behind(&cluster, follower));
    }

    #[test]
    fn a_large_change_is_dropped_if_the_dc_changes_during_processing() {
        let mut cluster = Cluster::new(3);
        let old = cluster.dc();
        cluster.job_ms = 3 * TOKEN_MS;
        let large = cluster.change(old, &property("large", AT_ONCE_BYTES));
        let others: Vec<_> = cluster.hosts.keys().copied().filter(|node| *node != old).collect();
        cluster.view(&others, true);
        cluster.view(&[old], false);
        cluster.run(TOKEN_MS);
        let small = cluster.change(others[0], &property("small", 1));
        cluster.run(5 * TOKEN_MS);
        assert_eq!(cluster.code(large), Some(ExitCode::TempFail));
        assert_eq!(cluster.code(small), Some(ExitCode::Ok));
        let all: Vec<_> = cluster.hosts.keys().copied().collect();
        cluster.view(&all, true);
        cluster.run(5 * TOKEN_MS);
        for node in &all {
            let document = cluster.core(*node).store().committed();
            assert!(document.find_id("large").is_none() && document.find_id("small").is_some());
        }
    }
}

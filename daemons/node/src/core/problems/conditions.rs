//! Derives the ongoing problems of this host and of its partition, except network problems.

use std::collections::BTreeMap;

use crmd::core::Now;
use model::WallTime;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;
use stonithd::core::State;

use super::wording::{critical, node_warning};
use crate::core::decisions::Decision;
use crate::core::host_facts::{HostFacts, WriteFailure};
use crate::core::node_core::NodeCore;
use crate::core::state::Condition;
use crate::core::take_over;

/// The number of fencings of one node within [`REPEAT_WINDOW_MS`] from which a problem is reported.
const REPEATED_FENCINGS: usize = 3;

const REPEAT_WINDOW_MS: i64 = 3_600_000;

impl NodeCore {
    pub(super) fn host_conditions(&self, facts: &HostFacts) -> Vec<Condition> {
        let me = self.name_of(self.settings.me);
        let mut all = Vec::from_iter(self.log_stopped().map(|why| self.log_stopped_problem(why)));
        all.extend(facts.write_failures.iter().map(|failure| write_problem(&me, failure)));
        all.extend(self.executor_problem(&me));
        all.extend(self.pending_arbitrator(&me));
        all.extend(self.lockspaces.withdrawal_problems(&me));
        all.extend(self.lockspaces.volume_problems(&self.roster()));
        all.extend(self.may_lack_storage().then(|| {
            let message = "a storage fence device has failed on this node, which may have been cut \
                           off from its storage. It is unfenced when all its resources have \
                           stopped";
            let advice = "If its resources cannot write, stop them. End the standby with 'pcs node unstandby' afterwards";
            node_warning(ProblemKind::FencingIncident, &me, message)
                .with_remedy(Remedy::run(advice, ["pcs", "node", "standby", &me]))
        }));
        all.into_iter().map(Condition::from).collect()
    }

    pub(super) fn partition_conditions(&self) -> Vec<Condition> {
        let me = self.name_of(self.settings.me);
        let mut all = self.unfenced_losses();
        let cannot_continue =
            |why| critical(node_warning(ProblemKind::CannotContinueAlone, &me, Text::quote(why)));
        all.extend(self.why_not_alone().map(cannot_continue));
        all.extend(self.serving_node().map(|node| {
            let (reason, advice) = self.describe_service(node);
            critical(node_warning(ProblemKind::CannotContinueAlone, &me, reason))
                .with_remedy(Remedy::manual(advice))
        }));
        all.extend(self.unwritten_decisions());
        all.extend(self.refuted_fencings());
        all.extend(self.tickets.expired_tickets());
        all.into_iter().map(Condition::from).collect()
    }

    pub(in crate::core) fn log_stopped_problem(&self, reason: &str) -> Problem {
        let message = text!(
            "this node no longer takes part in configuration replication: {reason}",
            reason = Text::quote(reason)
        );
        critical(node_warning(ProblemKind::LogStopped, &self.name_of(self.settings.me), message))
    }

    /// Returns a problem if corosync.conf makes this node an arbitrator while it may run resources.
    fn pending_arbitrator(&self, me: &str) -> Option<Problem> {
        let is_pending = self.settings.arbitrators.contains(&self.settings.me)
            && self
                .store
                .records()
                .get(&self.settings.me)
                .is_some_and(|record| record.may_run() && record.boot == self.settings.boot);
        is_pending.then(|| {
            let message = "corosync.conf makes this node an arbitrator, but it stays an ordinary \
                           node until its resources have been stopped";
            let advice = "Stop the cluster on it, then start it again";
            node_warning(ProblemKind::SettingIgnored, me, message)
                .with_remedy(Remedy::run(advice, ["pcs", "cluster", "stop", me]))
        })
    }

    fn executor_problem(&self, me: &str) -> Option<Problem> {
        let message = if !self.executor.is_connected() {
            // The node connects to its executor late while its `cib.xml` awaits the import.
            let has_offer = self.settings.existing_cib_version.is_some();
            if has_offer && take_over::awaits_import(self.store.committed()) {
                return None;
            }
            "this node's executor (lrmd) is not running, so nothing can be started or stopped here"
        } else if self.peers.pings.is_executor_late() {
            "this node's executor (lrmd) does not respond, so the state of its resources is unknown"
        } else {
            return None;
        };
        let problem = critical(node_warning(ProblemKind::ExecutorUnavailable, me, message));
        Some(problem.with_remedy(Remedy::manual("Check that pcsd or systemd restarts it")))
    }

    /// Returns a problem for each standby or maintenance change that was made without quorum and is
    /// not in the CIB yet.
    pub fn unwritten_decisions(&self) -> Vec<Problem> {
        let problem = |decision: &Decision| {
            let message = text!(
                "{decision} was decided without quorum. It applies on the nodes that were present, \
                 and is stored when quorum returns, unless the configuration was changed \
                 elsewhere",
                decision = Text::quote(decision)
            );
            let node = decision.subject.node.clone().filter(|_| decision.repair.is_none());
            let subject = node.map_or(Subject::Cluster, Subject::Node);
            Problem::new(ProblemKind::ChangeWithoutQuorum, Severity::Notice, subject, message)
        };
        self.unwritten.decisions.all().map(problem).collect()
    }

    /// Returns a problem for each node that was fenced repeatedly in the last hour.
    pub(super) fn repeated_fencings(&self, now: Now) -> Vec<Problem> {
        // Count one fencing per boot of a node, and one more each time that boot was allowed back
        // into the cluster. Several requests can share one fencing.
        let mut fenced: BTreeMap<&str, BTreeMap<_, WallTime>> = BTreeMap::new();
        for record in self.fencer.records() {
            let (request, target) = (&record.request, &record.request.target);
            let counts = matches!(record.state, State::Done) && request.action.ends_boot();
            if let Some(end) =
                record.ended.filter(|end| counts && now.wall.0 - end.0 < REPEAT_WINDOW_MS)
            {
                let times = fenced.entry(&target.name).or_default();
                times.insert((target.boot, record.readmissions), end);
            }
        }
        fenced.retain(|_, times| times.len() >= REPEATED_FENCINGS);
        let problems = fenced.into_iter().map(|(name, times)| {
            let message = text!(
                "{name} was fenced {count} times in the last hour",
                name = Text::node(name),
                count = times.len()
            );
            let remedy =
                Remedy::run("To see the reasons", ["pcs", "stonith", "history", "show", name]);
            let problem =
                node_warning(ProblemKind::RepeatedFencing, name, message).with_remedy(remedy);
            let time = times.values().max().map(|last| Time::from_unix_ms(last.0));
            Problem { time, is_event: true, ..problem }
        });
        problems.collect()
    }

    fn refuted_fencings(&self) -> Vec<Problem> {
        let refuted = self.fencer.records().into_iter().filter(|record| record.alarm().is_some());
        let problems = refuted.map(|record| {
            let name = &record.request.target.name;
            let message = text!(
                "{reason}; its resources may have run twice",
                reason = Text::quote(record.why_refuted())
            );
            let remedy = Remedy::run(
                "Check their data, then clear this warning",
                ["pcs", "stonith", "history", "cleanup", name],
            );
            critical(node_warning(ProblemKind::FencingRefuted, name, message)).with_remedy(remedy)
        });
        problems.collect()
    }
}

fn write_problem(me: &str, failure: &WriteFailure) -> Problem {
    let message = match failure {
        WriteFailure::Cib { directory, error } => {
            text!(
                "cib.xml cannot be written in {directory} ({error}), so the file is out of date",
                directory = Text::quote(directory),
                error = Text::quote(error)
            )
        }
        WriteFailure::LogSink { name, error } => {
            text!(
                "nothing can be logged in {name} ({error}), so log messages are lost",
                name = Text::quote(name),
                error = Text::quote(error)
            )
        }
    };
    let remedy = Remedy::manual("Check the free space and the permissions there");
    node_warning(ProblemKind::WriteFailed, me, message).with_remedy(remedy)
}

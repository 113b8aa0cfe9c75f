//! Records one-off incidents on this host as problems for `pcs status`.

use crmd::core::Now;
use membership::core::Warning;
use membership::raft::LogWarning;
use model::journal::{JournalEntry, JournalEvent};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;

use super::wording::node_warning;
use crate::core::alerts;
use crate::core::host_facts::Incident;
use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::state::{AlertFailure, EVENT_SHOWN_MS, FLAPPING_OUTAGES, Watched};

impl NodeCore {
    /// Reports a one-off warning about this node in `pcs status`, the system log and the event
    /// journal.
    pub(in crate::core) fn warn(
        &mut self,
        now: Now,
        kind: ProblemKind,
        message: impl Into<Text>,
        out: &mut Vec<Output>,
    ) {
        let problem = node_warning(kind, &self.name_of(self.settings.me), message);
        self.report_event(now, problem, out);
    }

    /// Reports a one-off problem in `pcs status`, the system log and the event journal.
    pub(in crate::core) fn report_event(
        &mut self,
        now: Now,
        event: Problem,
        out: &mut Vec<Output>,
    ) {
        out.push(Output::Warn(event.to_string()));
        self.problems.host.record_event(now, event);
    }

    pub(in crate::core) fn handle_incident(
        &mut self,
        now: Now,
        incident: Incident,
        out: &mut Vec<Output>,
    ) {
        let me = self.name_of(self.settings.me);
        let restored = |message: Text| node_warning(ProblemKind::FileDeleted, &me, message);
        let event = match incident {
            Incident::Membership(warning) => {
                return self.handle_membership_warning(now, &warning, out);
            }
            Incident::LogRestored => restored(
                "the replicated log was deleted while the cluster ran, and has been written again"
                    .into(),
            ),
            Incident::FilesRestored(paths) => restored(text!(
                "files were deleted while the cluster ran, and have been written again: {paths}",
                paths = Text::quote(paths.join(", "))
            )),
            Incident::FileLost { path, error } => {
                let message = text!(
                    "{path} was deleted and cannot be written again ({error})",
                    path = Text::quote(path),
                    error = Text::quote(error)
                );
                let remedy = Remedy::manual("Copy it from another node before this node restarts");
                node_warning(ProblemKind::FileDeleted, &me, message).with_remedy(remedy)
            }
            Incident::ExecutorKilled => node_warning(
                ProblemKind::ExecutorUnavailable,
                &me,
                "this node's executor (lrmd) did not respond, so it was killed to force a restart",
            ),
            Incident::SettingIgnored(why) => {
                node_warning(ProblemKind::SettingIgnored, &me, Text::quote(why))
            }
        };
        self.report_event(now, event, out);
    }

    /// Reports a one-off membership warning as a problem. An ongoing warning is only logged,
    /// because its problem is derived from the periodic `HostFacts`.
    fn handle_membership_warning(&mut self, now: Now, warning: &Warning, out: &mut Vec<Output>) {
        for problem in self.membership_problems(std::slice::from_ref(warning)) {
            if warning.is_event() {
                self.report_event(now, problem, out);
            } else if let Warning::Unreadable { address, .. } = warning {
                tracing::warn!(sender = address, "{problem}");
            } else {
                tracing::warn!("{problem}");
            }
        }
    }

    /// Warns of a link or a server that keeps failing, because its state alone looks steady.
    pub(in crate::core) fn note_outage(&mut self, now: Now, event: &JournalEvent) {
        let (what, is_up, subject, name) = if let JournalEvent::Link { node, peer, link, up } =
            event
            && self.view.members.values().any(|member| member.name == *peer)
        {
            // Both ends use the same words, so that their reports are merged.
            let [first, second] = [node.min(peer), node.max(peer)].map(|one| one.as_str());
            let name = text!(
                "link {link} between {first} and {second}",
                link = Text::quote(link),
                first = Text::node(first),
                second = Text::node(second)
            );
            let what = Watched::Link { peer: peer.to_string(), number: *link };
            (what, *up, Subject::Cluster, name)
        } else if let JournalEvent::Server { resource, server, up, .. } = event {
            let name = text!(
                "server {server} of director {id}",
                server = Text::server(server),
                id = Text::resource(resource.as_str())
            );
            let what = Watched::Server { director: resource.to_string(), address: server.clone() };
            (what, *up, Subject::Server(server.clone()), name)
        } else {
            return;
        };
        if self.problems.outages.note(now.monotonic, what, is_up) {
            let message = text!(
                "{name} has failed at least {count} times within {minutes} minutes",
                name,
                count = FLAPPING_OUTAGES,
                minutes = Text::quote(EVENT_SHOWN_MS / 60_000)
            );
            let problem = Problem::new(ProblemKind::Flapping, Severity::Warning, subject, message)
                .with_remedy(Remedy::run("See when", ["pcs", "status", "history"]));
            self.problems.host.record_event(now, problem);
        }
    }

    /// Shows the warnings about corosync.conf in the status. The I/O layer has logged them.
    pub fn note_conf_warnings(&mut self, now: Now, warnings: impl Iterator<Item = String>) {
        let me = self.name_of(self.settings.me);
        for text in warnings {
            let problem = node_warning(ProblemKind::SettingIgnored, &me, Text::quote(text));
            self.problems.host.record_event(now, problem);
        }
    }

    pub(in crate::core) fn handle_log_warning(
        &mut self,
        now: Now,
        warning: &LogWarning,
        out: &mut Vec<Output>,
    ) {
        let message = Text::quote(warning.describe(|node| self.name_of(node)));
        self.warn(now, ProblemKind::LogIncident, message, out);
    }

    /// Records the result of an alert agent. A success clears the problem that an earlier failure
    /// raised.
    pub(in crate::core) fn handle_alert_result(
        &mut self,
        now: Now,
        id: &str,
        path: String,
        result: Result<(), String>,
        out: &mut Vec<Output>,
    ) {
        let Err(reason) = result else { return self.problems.alert_failures.remove(id) };
        let failure = AlertFailure { path, reason: reason.clone(), time: now };
        tracing::warn!("{}", alert_problem(id, &failure).message);
        // Record only the first of consecutive failures in the journal. A broken agent fails for
        // every alert and would flood it.
        if self.problems.alert_failures.record(id, failure) {
            let alert = alerts::split_call_id(id).0.to_owned();
            let node = self.name_of(self.settings.me).as_str().into();
            let what = JournalEvent::AlertFailed { alert, node, reason };
            self.record_event(JournalEntry { time: now.wall, what }, out);
        }
        self.expire_alert_failures(now);
    }

    pub(super) fn expire_alert_failures(&mut self, now: Now) {
        let config = self.store.committed();
        self.problems
            .alert_failures
            .expire(now, |id, path| alerts::is_configured(config, id, path));
    }

    pub(super) fn alert_problems(&self) -> impl Iterator<Item = Problem> {
        self.problems.alert_failures.all().map(|(id, failure)| alert_problem(id, failure))
    }
}

fn alert_problem(id: &str, failure: &AlertFailure) -> Problem {
    let AlertFailure { path, reason, time } = failure;
    let subject = Subject::Alert(alerts::split_call_id(id).0.to_owned());
    let message = text!(
        "the alert {id} ({path}) failed: {reason}",
        id = Text::alert(id),
        path = Text::quote(path),
        reason = Text::quote(reason)
    );
    let problem = Problem::new(ProblemKind::AlertFailed, Severity::Warning, subject, message)
        .with_time(Time::from_unix_ms(time.wall.0))
        .with_remedy(Remedy::run("Check its settings", ["pcs", "alert", "config"]));
    Problem { is_event: true, ..problem }
}

//! Records the events of lockspaces in the journal, each on one node only.

use crmd::core::Now;
use crmd::core::interface::Duty;
use crmd::core::journal::{JournalEntry, JournalEvent, LockspaceChange, LockspaceEvent};
use dlm::core::link::Refusal;
use dlm::core::table::{Request, Transition};
use model::NodeId;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};
use status::time::Time;

use crate::core::interface::Output;
use crate::core::node_core::NodeCore;

impl NodeCore {
    /// Shares the local report, and records the pauses that have begun or ended.
    pub(in crate::core) fn watch_lockspaces(&mut self, now: Now, out: &mut Vec<Output>) {
        let (me, table) = (self.settings.me, self.store.lockspaces());
        let Some(lowest) = self.view.lowest() else { return };
        if !self.problems.pauses.take_due(now.monotonic, (self.view.number, table.change())) {
            return;
        }
        // Prefer a member of a lockspace, because any other node may have booted during the pause.
        let present = table.holders().find(|(node, boot)| self.view.has_boot(*node, *boot));
        let first = present.map_or(lowest, |(node, _)| node);
        self.share_dlm_report(now);
        self.watch_withdrawals(now, out);
        let lockspaces = self.lockspaces_with_changes(now);
        for (recorder, event) in self.problems.pauses.update(now, &lockspaces, first) {
            if recorder == me || (first == me && !self.view.members.contains_key(&recorder)) {
                self.record_lockspace_event(now, event, out);
            }
        }
    }

    /// Records a committed change of the members, if this node is the DC.
    pub(in crate::core) fn record_transition(
        &mut self,
        now: Now,
        transition: &Transition,
        out: &mut Vec<Output>,
    ) {
        let (change, node, lockspaces) = match transition {
            Transition::Joined { node, lockspace } => {
                if *node == self.settings.me {
                    self.problems.refused_joins.remove(lockspace);
                }
                (LockspaceChange::Joined, node, vec![lockspace.clone()])
            }
            Transition::Left { node, lockspace } => {
                (LockspaceChange::Left, node, vec![lockspace.clone()])
            }
            Transition::Expelled { node, lockspaces } => {
                (LockspaceChange::Expelled, node, lockspaces.clone())
            }
            Transition::Restarted { .. } => return,
        };
        if self.duty() == Duty::Dc && !lockspaces.is_empty() {
            self.record_lockspace_event(now, self.event_of(*node, change, lockspaces), out);
        }
    }

    /// Shows a refused join in the status and in the journal. The program that wanted to join gets
    /// only an error number.
    pub(in crate::core) fn record_refused_join(
        &mut self,
        now: Now,
        request: &Request,
        refusal: &Refusal,
        out: &mut Vec<Output>,
    ) {
        let (me, name) = (self.settings.me, request.lockspace.as_str());
        let (reason, remedy) = explain(refusal, &self.name_of(me));
        let message = format!("joining lockspace {name} was refused: {reason}");
        let subject = Subject::Lockspace(name.to_owned());
        let problem =
            Problem::new(ProblemKind::LockspaceRefused, Severity::Warning, subject, message)
                .with_time(Time::from_unix_ms(now.wall.0))
                .with_remedy(remedy);
        let problem = Problem { is_event: true, ..problem };
        if self.problems.refused_joins.record(now.monotonic, (name, request.instance), problem) {
            let event = self.event_of(me, LockspaceChange::Refused, vec![name.to_owned()]);
            self.record_lockspace_event(now, LockspaceEvent { reason: Some(reason), ..event }, out);
        }
    }

    pub(super) fn event_of(
        &self,
        node: NodeId,
        change: LockspaceChange,
        names: Vec<String>,
    ) -> LockspaceEvent {
        LockspaceEvent::new(change, names, vec![self.name_of(node).into()])
    }

    pub(super) fn record_lockspace_event(
        &mut self,
        now: Now,
        event: LockspaceEvent,
        out: &mut Vec<Output>,
    ) {
        self.record_event(
            JournalEntry { time: now.wall, what: JournalEvent::Lockspace(event) },
            out,
        );
    }
}

/// Returns the cause of a refusal and its remedy.
fn explain(refusal: &Refusal, me: &str) -> (String, Remedy) {
    let reboot = || Remedy::manual(format!("Reboot {me}"));
    let (reason, remedy) = match refusal {
        Refusal::FencingDisabled => (
            "fencing is switched off, and shared storage needs it",
            Remedy::run(
                "Set up fencing, switch it on, and try again",
                ["pcs", "property", "set", "stonith-enabled=true"],
            ),
        ),
        Refusal::OlderNodes(text) => (text.as_str(), Remedy::manual("Try again after the upgrade")),
        Refusal::Arbitrator => {
            ("the node is an arbitrator", Remedy::manual("Use the storage on the other nodes only"))
        }
        Refusal::Fenced => ("the node has been fenced or is about to be", reboot()),
        Refusal::AddressChanged => (
            "the address of the node has changed while it uses other lockspaces",
            Remedy::manual(format!("Stop all shared storage on {me} first, or reboot it")),
        ),
        Refusal::NotMember => ("the cluster has removed the node from the lockspace", reboot()),
    };
    (reason.to_owned(), remedy)
}

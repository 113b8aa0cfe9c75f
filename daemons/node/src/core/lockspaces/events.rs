//! Records the events of lockspaces in the journal, each on one node only.

use crmd::core::Now;
use crmd::core::interface::Duty;
use dlm::core::link::Refusal;
use model::journal::{LockspaceChange, LockspaceEvent};
use model::lockspace::{Request, Transition};
use model::{Monotonic, NodeId};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;

use super::Lockspaces;
use super::interface::{Effect, Event, Facts};

impl Lockspaces {
    /// Shares the local report, and records the pauses that have begun or ended.
    pub(super) fn watch_lockspaces(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let table = facts.store.lockspaces();
        let Some(lowest) = facts.view.lowest() else { return };
        if !self.pauses.take_due(now.monotonic, (facts.view.number, table.change())) {
            return;
        }
        // Prefer a member of a lockspace, because any other node may have booted during the pause.
        let present = table.holders().find(|(node, boot)| facts.view.has_boot(*node, *boot));
        let first = present.map_or(lowest, |(node, _)| node);
        self.share_dlm_report(facts, out);
        self.watch_withdrawals(facts, out);
        out.push(Effect::Continue(Event::RecordPauses { first }));
    }

    /// Records the pauses that have begun or ended, if that is this node's task.
    pub(super) fn record_pauses(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        first: NodeId,
        out: &mut Vec<Effect>,
    ) {
        let me = facts.settings.me;
        let lockspaces = self.lockspaces_with_changes(now, facts);
        let hang_start = |name: &str| self.link_outage.hang_start(name);
        for (recorder, event) in self.pauses.update(now, &lockspaces, first, hang_start) {
            if recorder == me || (first == me && !facts.view.members.contains_key(&recorder)) {
                out.push(Effect::Record(event));
            }
        }
    }

    /// Records a committed change of the members, if this node is the DC.
    pub(super) fn record_transition(
        &mut self,
        facts: &Facts<'_>,
        transition: &Transition,
        out: &mut Vec<Effect>,
    ) {
        let (change, node, lockspaces) = match transition {
            Transition::Joined { node, lockspace } => {
                if *node == facts.settings.me {
                    self.refused_joins.remove(lockspace);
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
        if facts.duty == Duty::Dc && !lockspaces.is_empty() {
            out.push(Effect::Record(facts.event_of(*node, change, lockspaces)));
        }
    }

    /// Shows a refused join in the status and in the journal. The program that wanted to join gets
    /// only an error number.
    pub(super) fn record_refused_join(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        request: &Request,
        refusal: &Refusal,
        out: &mut Vec<Effect>,
    ) {
        let (me, name) = (facts.settings.me, request.lockspace.as_str());
        let (reason, remedy) = explain(refusal, &facts.name_of(me));
        let message = text!(
            "joining lockspace {name} was refused: {reason}",
            name = Text::lockspace(name),
            reason
        );
        let subject = Subject::Lockspace(name.to_owned());
        let problem =
            Problem::new(ProblemKind::LockspaceRefused, Severity::Warning, subject, message)
                .with_time(Time::from_unix_ms(now.wall.0))
                .with_remedy(remedy);
        let problem = Problem { is_event: true, ..problem };
        if self.refused_joins.record(now.monotonic, (name, request.instance), problem) {
            let event = facts.event_of(me, LockspaceChange::Refused, vec![name.to_owned()]);
            out.push(Effect::Record(LockspaceEvent { reason: Some(reason.into()), ..event }));
        }
    }

    /// Returns a problem for each recent refusal of a join.
    pub(in crate::core) fn refusal_problems(&self) -> impl Iterator<Item = &Problem> {
        self.refused_joins.problems()
    }

    /// Forgets the refusals that have been shown for long enough.
    pub(in crate::core) fn expire_refusals(&mut self, now: Monotonic) {
        self.refused_joins.expire(now);
    }
}

impl Facts<'_> {
    pub(super) fn event_of(
        &self,
        node: NodeId,
        change: LockspaceChange,
        names: Vec<String>,
    ) -> LockspaceEvent {
        LockspaceEvent::new(change, names, vec![self.name_of(node).into()])
    }
}

/// Returns the cause of a refusal and its remedy.
fn explain(refusal: &Refusal, me: &str) -> (Text, Remedy) {
    let reboot = || Remedy::manual(format!("Reboot {me}"));
    let (reason, remedy) = match refusal {
        Refusal::FencingDisabled => (
            "fencing is switched off, and shared storage needs it",
            Remedy::run(
                "Set up and enable fencing, then try again",
                ["pcs", "property", "set", "stonith-enabled=true"],
            ),
        ),
        Refusal::OlderNodes(text) => {
            return (Text::quote(text), Remedy::manual("Try again after the upgrade"));
        }
        Refusal::Arbitrator => {
            ("the node is an arbitrator", Remedy::manual("Use the storage on the other nodes only"))
        }
        Refusal::Fenced => ("the node has been fenced or is about to be", reboot()),
        Refusal::AddressChanged => (
            "the address of the node has changed while it uses other lockspaces",
            Remedy::manual(format!("Stop all shared storage on {me} first, or reboot it")),
        ),
        Refusal::LinkDown => (
            "the first link, which the lock manager needs, is down between the node and a member",
            Remedy::run("Repair it, and try again. To see all links", ["corosync-cfgtool", "-s"])
                .on_node(me),
        ),
        Refusal::NotMember => ("the cluster has removed the node from the lockspace", reboot()),
    };
    (reason.into(), remedy)
}

//! Shows the file systems that have withdrawn on this node, and has the node fenced if the other
//! members cannot replay a journal otherwise.

use crmd::core::TERMINATE;
use crmd::core::entry::RecordState;
use model::journal::LockspaceChange;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::Lockspaces;
use super::interface::{Effect, Facts};

impl Lockspaces {
    /// Returns a problem for each file system that has withdrawn and is still mounted. `me` is
    /// the name of this node.
    pub(in crate::core) fn withdrawal_problems(&self, me: &str) -> Vec<Problem> {
        let problem = |name: &String| {
            let message = text!(
                "the GFS2 file system {name} has withdrawn, and fails every access on this node; \
                 'dmesg' there has the cause",
                name = Text::lockspace(name)
            );
            let advice = "Fix the cause, and mount the file system again. If the unmount hangs, force a \
                 reboot. For a resource, put the node in standby, and later run 'pcs node \
                 unstandby'";
            let subject = Subject::Lockspace(name.clone());
            Problem::new(ProblemKind::FileSystemWithdrawn, Severity::Critical, subject, message)
                .with_remedy(Remedy::run(advice, ["pcs", "node", "standby", me]))
        };
        self.dlm.report().into_iter().flat_map(|report| &report.withdrawn).map(problem).collect()
    }

    /// Acts on the withdrawals in the report of the local `dlm_controld`.
    pub(super) fn watch_withdrawals(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let new = self.dlm.take_new_withdrawals();
        if !new.is_empty() {
            let event = facts.event_of(facts.settings.me, LockspaceChange::Withdrawn, new);
            out.push(Effect::Record(event));
        }
        self.request_fencing_for_replay(facts, out);
    }

    /// The request stays even if those members leave first. The fencing may have begun, and the
    /// attribute may stand for another request, too.
    fn request_fencing_for_replay(&self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let (me, boot) = (facts.settings.me, facts.settings.boot);
        let first = self.dlm.report().and_then(|report| report.unreplayable.first_key_value());
        let Some((name, members)) = first else { return };
        let record = facts.store.records().get(&me);
        let is_active =
            record.is_some_and(|one| one.boot == boot && one.state == RecordState::Active);
        let has_asked = facts.attributes.get(me, TERMINATE).is_some_and(model::is_true);
        if !facts.policy.fencing || !is_active || has_asked {
            return;
        }
        let message = format!(
            "this node has not left lockspace {name} in order, and is fenced: the kernel or Systole \
             of {} is too old to replay its journal otherwise",
            Text::list(members.iter().map(|node| Text::node(facts.name_of(*node))))
        );
        out.push(Effect::RequestFencing { warning: message });
    }
}

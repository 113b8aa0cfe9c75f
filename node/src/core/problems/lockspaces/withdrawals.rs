//! Shows the file systems that have withdrawn on this node, and has the node fenced if the other
//! members cannot replay a journal otherwise.

use crmd::core::entry::RecordState;
use crmd::core::journal::LockspaceChange;
use crmd::core::{Now, TERMINATE};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::problems::wording::list;

impl NodeCore {
    /// Returns a problem for each file system that has withdrawn and is still mounted.
    pub(in crate::core) fn withdrawal_problems(&self) -> Vec<Problem> {
        let me = self.name_of(self.settings.me);
        let problem = |name: &String| {
            let message = format!(
                "the GFS2 file system {name} has withdrawn, and fails every access on this node; \
                 'dmesg' there has the cause"
            );
            let advice = "Repair that, and mount it again. Reboot the node by force if the unmount \
                          hangs. For a resource, use a standby and then 'pcs node unstandby'";
            let subject = Subject::Lockspace(name.clone());
            Problem::new(ProblemKind::FileSystemWithdrawn, Severity::Critical, subject, message)
                .with_remedy(Remedy::run(advice, ["pcs", "node", "standby", &me]))
        };
        self.dlm.report().into_iter().flat_map(|report| &report.withdrawn).map(problem).collect()
    }

    /// Acts on the withdrawals in the report of the local `dlm_controld`.
    pub(super) fn watch_withdrawals(&mut self, now: Now, out: &mut Vec<Output>) {
        let new = self.dlm.take_new_withdrawals();
        if !new.is_empty() {
            let event = self.event_of(self.settings.me, LockspaceChange::Withdrawn, new);
            self.record_lockspace_event(now, event, out);
        }
        self.request_fencing_for_replay(now, out);
    }

    /// The request stays even if those members leave first. The fencing may have begun, and the
    /// attribute may stand for another request, too.
    fn request_fencing_for_replay(&mut self, now: Now, out: &mut Vec<Output>) {
        let (me, boot) = (self.settings.me, self.settings.boot);
        let first = self.dlm.report().and_then(|report| report.unreplayable.first_key_value());
        let Some((name, members)) = first else { return };
        let record = self.store.records().get(&me);
        let is_active =
            record.is_some_and(|one| one.boot == boot && one.state == RecordState::Active);
        let has_asked = self.attributes.get(me, TERMINATE).is_some_and(model::is_true);
        if !self.policy.fencing || !is_active || has_asked {
            return;
        }
        let message = format!(
            "this node has not left lockspace {name} in order, and is fenced: the kernel or Systole \
             of {} is too old to replay its journal otherwise",
            list(members.iter().map(|node| self.name_of(*node)))
        );
        self.record_local_warning(now, message, out);
        self.request_termination(now, me);
    }
}

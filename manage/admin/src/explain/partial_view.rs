//! Removes the predicted actions from the output of `pcs resource explain` when ACLs hide part of
//! the configuration from the user.

use status::root_cause::RootCause;

use super::report::{ExplainReport, ResourceReport};

impl ExplainReport {
    /// Removes all planned actions from the report, and any explanation that settings hidden by
    /// ACLs could contradict.
    pub(super) fn withhold_forecasts(&mut self) {
        self.fencing.clear();
        let is_simulated = self.simulated.is_some();
        for resource in &mut self.resources {
            if is_simulated || resource.is_uncertain() {
                resource.withhold_forecast(is_simulated);
                self.clone = None;
            }
        }
    }
}

impl ResourceReport {
    fn is_uncertain(&self) -> bool {
        use RootCause::{CloneMin, NoFenceDevice, NotAllowed, NotPromoted, Removed};
        // These causes are inferred from something missing in the configuration, which may merely
        // be hidden by ACLs.
        let is_absence = matches!(
            self.cause,
            CloneMin { .. } | NoFenceDevice | NotAllowed | NotPromoted { .. } | Removed
        );
        is_absence || !self.explanation.actions.is_empty()
    }

    fn withhold_forecast(&mut self, is_simulated: bool) {
        use RootCause::{AwaitsFencing, Hidden, NoQuorum, NodesStopped, OperationRunning};
        let explanation = &mut self.explanation;
        explanation.actions.clear();
        explanation.prerequisites.clear();
        explanation.next_role.clone_from(&explanation.role);
        explanation.target = explanation.active_on.first().cloned();
        (explanation.winner, explanation.still) = (None, None);
        let state = match (&self.cause, explanation.active_on.as_slice()) {
            _ if is_simulated => "cannot be simulated".to_owned(),
            (NoQuorum { .. } | NodesStopped { .. } | OperationRunning, _) => return,
            (AwaitsFencing { node }, _) => format!("may still run on {node}, which is not fenced"),
            (_, []) => "is stopped".to_owned(),
            (_, nodes) => format!("is active on {}", nodes.join(", ")),
        };
        self.verdict = format!(
            "{} {state}; the cluster's plan for it is unknown, because access lists hide part of \
             the configuration from you",
            explanation.resource
        );
        (self.cause, self.remedy) = (Hidden, None);
        self.remedies.clear();
        self.depends_on.clear();
    }
}

//! Runs the production scheduler and checks its plans for consistency, as a real node daemon does.

use std::sync::Arc;

use cib::Element;
use crmd::core::interface::Severity;
use model::WallTime;

/// A transition graph and the highest severity of the scheduler's messages.
#[derive(Debug)]
pub(crate) struct PlanResult {
    pub(crate) graph: Arc<Element>,
    pub(crate) severity: Severity,
}

/// Runs the scheduler on a CIB. Returns an error if the plan fails its consistency checks.
pub(crate) fn plan(document: &Element, now: WallTime) -> Result<PlanResult, String> {
    let options = pengine::Options::for_controller();
    let plan = pengine::schedule(document, now, &options);
    let status = pengine::status::read(document, now, &options);
    let objections = pengine::check::objections(&status, &plan.graph);
    if !objections.is_empty() {
        let objections = objections.join("; ");
        return Err(format!("the plan does not pass its check: {objections}"));
    }
    let mut severity = Severity::Good;
    for message in &plan.report.messages {
        let level = match message.level {
            pengine::Level::Error => Severity::Error,
            pengine::Level::Warning => Severity::Warning,
            pengine::Level::Notice | pengine::Level::Info => continue,
        };
        severity = severity.max(level);
    }
    Ok(PlanResult { graph: Arc::new(plan.graph), severity })
}

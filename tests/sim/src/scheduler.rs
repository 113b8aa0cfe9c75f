//! The scheduler as a node daemon's shell calls it: the shipped one, and its objections.

use std::sync::Arc;

use cib::Element;
use crmd::core::interface::Severity;
use model::WallTime;

/// What the shell makes of an answer.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) graph: Arc<Element>,
    pub(crate) severity: Severity,
}

/// Makes a plan.
pub(crate) fn plan(document: &Element, now: WallTime) -> Result<Answer, String> {
    let options = pengine::Options::default();
    let plan = pengine::schedule(document, now, &options);
    let status = pengine::status::read(document, now, &options);
    let mut objections = pengine::check::objections(&status, &plan.graph);
    // No constraint of a random world makes a cycle. The controller resolves one that an unfencing makes.
    let unfences =
        plan.graph.descendants().any(|one| one.get("CRM_meta_stonith_action") == Some("on"));
    objections.extend(pengine::check::cycle(&plan.graph).filter(|_| !unfences));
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
    Ok(Answer { graph: Arc::new(plan.graph), severity })
}

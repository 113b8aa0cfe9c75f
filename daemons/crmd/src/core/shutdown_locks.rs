//! The marks in the status section that keep a stopped resource for its node (`shutdown-lock`).
//!
//! The stop for a shutdown sets the mark on the resource's history. It outlives that history, and
//! ends when the resource is active on the node again. The scheduler applies `shutdown-lock-limit`.

use cib::Element;
use model::{AgentAction, ExecStatus, OcfCode, OpRecord};

const ATTRIBUTE: &str = "shutdown-lock";

pub(super) fn is_locked(history: &Element) -> bool {
    history.get(ATTRIBUTE).is_some()
}

/// Sets or removes the lock in a resource's history after an operation.
pub(super) fn follow(history: &mut Element, record: &OpRecord) {
    if matches!(record.status, ExecStatus::Pending | ExecStatus::Cancelled) {
        return;
    }
    let is_stopped = matches!(
        (&record.action, OcfCode::from_code(record.rc)),
        (AgentAction::Stop, OcfCode::Ok) | (AgentAction::Monitor, OcfCode::NotRunning)
    );
    if !is_stopped {
        history.unset(ATTRIBUTE);
    } else if let Some(time) = record.request.shutdown_lock {
        history.set(ATTRIBUTE, time.to_string());
    }
}

/// Returns the locked histories in an `<lrm>` element, without their operations.
pub(super) fn remains_of(lrm: Option<&Element>) -> impl Iterator<Item = Element> {
    let all =
        lrm.and_then(|lrm| lrm.child("lrm_resources")).into_iter().flat_map(Element::children);
    all.filter(|history| is_locked(history)).cloned().map(|mut history| {
        history.retain_children(|_| false);
        history
    })
}

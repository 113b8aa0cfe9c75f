//! Writes the cluster's events to the system log, each once and at a suitable level.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::journal::JournalEvent;
use model::journal::TicketEvent;
use model::{AgentAction, ExecStatus, ExecutorReport, OcfCode, View};

/// The maximum number of characters for the list of a transition's reasons or actions in one log
/// line.
const LIST_CHARS_MAX: usize = 180;

/// The time for which a scheduler error or warning must persist before it is logged. While a
/// cluster starts, its first transitions are computed from an incomplete configuration.
const REMARK_DELAY: Duration = Duration::from_secs(3);

/// Logs a journal event that this node has recorded. `me` is this node's name.
pub(super) fn event(event: &JournalEvent, me: &str) {
    match event {
        // Skip the events that were already logged where they arose, such as in the executor or the
        // membership layer.
        JournalEvent::Operation { node, .. } | JournalEvent::Joined { node, .. }
            if node.as_str() == me => {}
        JournalEvent::Lost { reason: Some(_), .. } => tracing::warn!("{event}"),
        JournalEvent::Lost { .. }
        | JournalEvent::Warned { .. }
        | JournalEvent::Link { .. }
        | JournalEvent::Server { .. }
        | JournalEvent::AlertFailed { .. } => {}
        JournalEvent::Operation { expected: false, .. }
        | JournalEvent::Silent { .. }
        | JournalEvent::FencingFailed { .. }
        | JournalEvent::Fenced { .. }
        | JournalEvent::SplitHealed { .. }
        | JournalEvent::Ticket { change: TicketEvent::Expired | TicketEvent::Forgotten, .. }
        | JournalEvent::TookOver { quorate: false, .. } => tracing::warn!("{event}"),
        JournalEvent::QuorumDevice { change, .. } if change.is_warning() => {
            tracing::warn!("{event}");
        }
        JournalEvent::Lockspace(one) if one.change.is_warning() => tracing::warn!("{event}"),
        JournalEvent::PlanFailed { .. } => tracing::error!("{event}"),
        JournalEvent::Finished { skipped: 0, .. } => tracing::debug!("{event}"),
        JournalEvent::Plan { actions, .. } if actions.is_empty() => tracing::debug!("{event}"),
        JournalEvent::Plan { .. } => tracing::info!("{}", event.brief(LIST_CHARS_MAX)),
        _ => tracing::info!("{event}"),
    }
}

/// Logs a failed operation of this node to the system log only, so that `journalctl -u pacemaker`
/// shows it. The executor has already written it to the log file.
pub(super) fn own_failure(report: &ExecutorReport) {
    let ExecutorReport::Result { record, .. } = report else { return };
    let is_probe = record.action == AgentAction::Monitor && record.interval_ms == 0;
    let is_found = record.status == ExecStatus::Done
        && matches!(OcfCode::from_code(record.rc), OcfCode::Ok | OcfCode::RunningPromoted);
    if record.is_unexpected() && !(is_probe && is_found) {
        tracing::warn!(target: exec::log::SYSTEM_ONLY, "{}", record.describe());
    }
}

/// Logs the members of a new view.
pub(super) fn view(view: &View) {
    let names: Vec<&str> = view.members.values().map(|member| member.name.as_str()).collect();
    let quorum = if view.quorate { "with" } else { "without" };
    tracing::info!(target: exec::log::MEMBERSHIP, "the members are now {}, {quorum} quorum", names.join(", "));
}

/// The errors and warnings of the scheduler's last run.
#[derive(Debug, Default)]
pub(super) struct SchedulerRemarks {
    /// The time at which to log each message, or `None` if it has been logged.
    due: BTreeMap<String, Option<Duration>>,
}

impl SchedulerRemarks {
    pub(super) fn replace(&mut self, remarks: BTreeSet<String>, now: Duration) {
        self.due.retain(|text, _| remarks.contains(text));
        for text in remarks {
            self.due.entry(text).or_insert(Some(now + REMARK_DELAY));
        }
    }

    pub(super) fn log_due(&mut self, now: Duration) {
        for (text, due) in &mut self.due {
            if due.take_if(|due| *due <= now).is_some() {
                tracing::warn!("scheduler: {text}");
            }
        }
    }
}

/// Logs a refused heartbeat for debugging. If its sender is a member, no warning shows it.
pub(super) fn refused_heartbeat(warning: &membership::core::Warning) {
    if let membership::core::Warning::Unreadable { node, address, why, .. } = warning {
        tracing::debug!(target: exec::log::MEMBERSHIP, node, address, ?why, "refused a heartbeat");
    }
}

//! The descriptions of journal events.

use std::fmt;

use crate::{ExecStatus, OcfCode};

use super::{ClearTrigger, JournalEvent, TAKE_OVER_CLIENT, split_client};

/// The number of characters that a list of resources may take.
const NAMES_CHARS_MAX: usize = 120;

/// Joins as many items as fit into `chars_max` characters, and appends "and N more" for the rest.
/// `more` is added to N, for items that the caller has already omitted. A first item that does not
/// fit is truncated.
pub fn list_within(
    items: &[impl fmt::Display],
    separator: &str,
    chars_max: usize,
    more: usize,
) -> String {
    let mut text = String::new();
    let mut listed = 0;
    for item in items.iter().map(ToString::to_string) {
        if listed == 0 {
            text.extend(item.chars().take(chars_max));
            text.extend((text.len() < item.len()).then_some('…'));
        } else if text.len().saturating_add(separator.len() + item.len()) <= chars_max {
            text.extend([separator, &item]);
        } else {
            break;
        }
        listed += 1;
    }
    match (items.len() - listed).saturating_add(more) {
        0 => text,
        rest => format!("{text}{separator}and {rest} more"),
    }
}

impl JournalEvent {
    /// Returns the description with each list cut to about `chars_max` characters.
    pub fn brief(&self, chars_max: usize) -> String {
        if let Self::Plan { plan, reasons, actions } = self {
            let reasons = list_within(reasons, ", ", chars_max, 0);
            if actions.is_empty() {
                return format!("plan {plan} because {reasons}: nothing to do");
            }
            format!(
                "plan {plan} because {reasons}: {}",
                list_within(&actions.listed, ", ", chars_max, actions.omitted)
            )
        } else if let Self::Changed { user, client, changes, more, .. } = self {
            format!("{}: {}", author(user, client), list_within(changes, "; ", chars_max, *more))
        } else {
            self.to_string()
        }
    }
}

/// Describes who changed the configuration, on which host and with which tool. A change that a
/// daemon made as a privileged user is attributed to the cluster.
fn author(user: &str, client: &str) -> String {
    let (host, tool) = split_client(client);
    let is_privileged = user.is_empty() || crate::PRIVILEGED_USERS.contains(&user);
    match tool {
        TAKE_OVER_CLIENT if is_privileged => {
            format!("the cluster took over the configuration that it found on {host}")
        }
        "node" | "controller" if is_privileged => {
            format!("the cluster updated its configuration on {host}")
        }
        "" => format!("{user} changed the configuration on {host}"),
        tool => format!("{user} changed the configuration on {host} with {tool}"),
    }
}

impl fmt::Display for JournalEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TookOver { dc, quorate: true } => write!(f, "{dc} is DC"),
            Self::TookOver { dc, quorate: false } => {
                write!(f, "{dc} leads a partition without quorum")
            }
            Self::Joined { node, boot: _, adopted, router } => {
                write!(f, "{node} joined")?;
                router.iter().try_for_each(|router| write!(f, ", connected through {router}"))?;
                match adopted {
                    0 => Ok(()),
                    _ => write!(f, "; operations still running there: {adopted}"),
                }
            }
            Self::ConnectionMoved { node, from, to, cut_off } => {
                write!(f, "the connection to {node} moved from {from} to {to}")?;
                if *cut_off { write!(f, ", because {from} cannot reach {node}") } else { Ok(()) }
            }
            Self::Silent { node } => write!(
                f,
                "{node} has not yet reported its resources; the cluster assumes that they still \
                 run"
            ),
            Self::Lost { node, orderly: true, .. } => write!(f, "{node} left"),
            Self::Lost { node, reason: None, .. } => write!(f, "{node} is lost"),
            Self::Lost { node, reason: Some(reason), .. } => write!(f, "{node} is lost: {reason}"),
            Self::Plan { .. } | Self::Changed { .. } => f.write_str(&self.brief(usize::MAX)),
            Self::Aborted { plan, reason } => write!(f, "plan {plan} is interrupted: {reason}"),
            // Do not print the action counts. They include the scheduler's internal steps, which
            // the user never sees in a plan.
            Self::Finished { plan, done: _, skipped: 0 } => write!(f, "plan {plan} is complete"),
            Self::Finished { plan, .. } => {
                write!(f, "plan {plan} ended early: some actions failed or could not start")
            }
            Self::PlanFailed { plan, reason } => {
                write!(
                    f,
                    "the scheduler failed to compute plan {plan}, so nothing is changed: {reason}"
                )
            }
            Self::Operation {
                resource,
                node,
                action,
                interval_ms,
                rc,
                target_rc,
                status,
                exit_reason,
                output: _,
                expected,
                exec_time_ms,
                plan: _,
            } => {
                let action = match (action.as_str(), interval_ms) {
                    ("monitor", 0) => "probe",
                    (action, _) => action,
                };
                write!(f, "{action} of {resource} on {node}")?;
                match interval_ms {
                    0 => {}
                    whole if whole % 1000 == 0 => write!(f, " (every {} s)", whole / 1000)?,
                    part => write!(f, " (every {part} ms)")?,
                }
                let is_done = *status == ExecStatus::Done;
                let result = if is_done { OcfCode::from_code(*rc).text() } else { status.text() };
                write!(f, ": {result} after {exec_time_ms} ms")?;
                if !exit_reason.is_empty() {
                    write!(f, " ({exit_reason})")?;
                }
                if !expected && *target_rc != 0 {
                    let wanted = OcfCode::from_code(*target_rc).text();
                    write!(f, "; expected '{wanted}'")?;
                }
                Ok(())
            }
            Self::FailCount { resource, node, operation, count } => {
                // Strip the interval from a name such as `monitor_10000`.
                let action = operation.rsplit_once('_').map_or(&**operation, |(action, _)| action);
                write!(f, "fail count of {resource} on {node} is {count} after a failed {action}")
            }
            Self::Cleared { resource, node, deleted: true, .. } => {
                write!(f, "{resource} was deleted; its records on {node} are removed")
            }
            Self::Cleared { resource, node, trigger: ClearTrigger::Unknown, .. } => {
                write!(f, "the failures and records of {resource} on {node} are removed")
            }
            Self::Cleared { resource, node, trigger: ClearTrigger::Plan, .. } => write!(
                f,
                "the records of {resource} on {node} have expired or are outdated, and are removed"
            ),
            Self::Cleared { resource, node, trigger, .. } => {
                let by = if *trigger == ClearTrigger::Cleanup { "cleanup" } else { "refresh" };
                write!(f, "a {by} removed the failures and records of {resource} on {node}")
            }
            Self::FencingRequested { node, action, user, client } => {
                let (host, tool) = split_client(client);
                match action.as_str() {
                    "confirm" => write!(f, "{user} confirmed that {node} is off")?,
                    "on" => write!(f, "{user} asked to unfence {node}")?,
                    action => write!(f, "{user} asked to fence {node} ({action})")?,
                }
                write!(f, ", on {host} with {tool}")
            }
            Self::FencingFailed { node, reason } => {
                write!(f, "{node} must be fenced, but the fencing failed: {reason}")
            }
            Self::Fenced { node, proof } => write!(f, "{node} is confirmed off: {proof}"),
            Self::Warned { node, text } => write!(f, "{node}: {text}"),
            Self::LeaveAsked { node } => {
                write!(f, "{node} asks to leave; its resources are stopped first")
            }
            Self::MayLeave { node } => write!(f, "{node} has nothing running and may leave"),
            Self::SplitHealed { node, peer, resources } => {
                let names = list_within(resources, ", ", NAMES_CHARS_MAX, 0);
                write!(
                    f,
                    "a split has ended: {peer} and {node} both ran {names}; {peer} continues, \
                     and {node} stops"
                )
            }
            Self::Link { node, peer, link, up } => {
                let state = if *up { "up again" } else { "down" };
                write!(f, "link {link} from {node} to {peer} is {state}")
            }
            Self::QuorumDevice { node, device, change, reason } => {
                change.describe(f, node.as_str(), device, reason)
            }
            Self::Server { resource, node, server, up, reason } => {
                let state = if *up { "up" } else { "down" };
                write!(f, "server {server} of {resource} is {state}, checked from {node}: {reason}")
            }
            Self::Ticket { ticket, change, user, client } => {
                change.describe(f, ticket, (user, client))
            }
            Self::Lockspace(event) => event.fmt(f),
            Self::AlertFailed { alert, node, reason } => {
                write!(f, "alert {alert} failed on {node}: {reason}")
            }
        }
    }
}

//! The actions that a cluster has not finished yet.

use std::fmt;

use cib::Element;
use pengine::PlannedAction;
use pengine::status::ResourceStatus;

/// The maximum number of pending actions that are listed by name. The rest are only counted.
const NAMED_MAX: usize = 4;

/// The operations that are running, and the actions that the scheduler still plans.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingActions {
    pub running: Vec<RunningOperation>,
    pub planned: Vec<PlannedAction>,
}

/// An operation that has begun and has no result yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningOperation {
    pub resource: String,
    /// The state that the status shows for the resource, such as `Starting`.
    pub state: String,
}

impl PendingActions {
    pub(crate) fn of(cib: &Element) -> Self {
        let (now, options) = status::clock::scheduler();
        let mut running = Vec::new();
        collect_running(&pengine::status::read(cib, now, &options).resources, &mut running);
        Self { running, planned: pengine::schedule(cib, now, &options).report.actions }
    }

    pub fn is_empty(&self) -> bool {
        self.running.is_empty() && self.planned.is_empty()
    }
}

fn collect_running(resources: &[ResourceStatus], running: &mut Vec<RunningOperation>) {
    for resource in resources {
        if let Some(state) = &resource.pending {
            let (resource, state) = (resource.id.to_string(), state.to_string());
            running.push(RunningOperation { resource, state });
        }
        collect_running(&resource.children, running);
    }
}

impl fmt::Display for PendingActions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let running = self.running.iter().map(|operation| {
            format!("{} of {}", operation.state.to_lowercase(), operation.resource)
        });
        let planned = self.planned.iter().map(|action| match action.details.as_str() {
            "" => format!("{} {}", action.verb, action.subject),
            details => format!("{} {} ({details})", action.verb, action.subject),
        });
        f.write_str(&running.chain(planned).take(NAMED_MAX).collect::<Vec<_>>().join(", "))?;
        match (self.running.len() + self.planned.len()).saturating_sub(NAMED_MAX) {
            0 => Ok(()),
            more => write!(f, " and {more} more"),
        }
    }
}

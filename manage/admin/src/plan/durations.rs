//! Takes the durations that the status section lacks from the journal of events.
//!
//! The status section has only the last operation of a resource on each node. So it never has the
//! stop of a resource that has been restarted where it runs.

use cib::Element;
use pcs::plan::Stage;
use status::{durations, event_files};

use crate::Host;

/// The number of resources up to which the journal is searched for their names.
const SEARCHED_MAX: usize = 64;

/// Estimates the times of `step` again if the journal knows an operation of unknown duration.
pub(super) fn complete(step: &mut Stage, cib: &Element, host: &Host) {
    let mut ids: Vec<&str> = step.actions.iter().map(|one| model::base_id(&one.subject)).collect();
    ids.sort_unstable();
    ids.dedup();
    // Access lists do not filter the journal.
    if step.time.unknown.is_empty() || ids.is_empty() || !host.endpoint.is_root() {
        return;
    }
    ids.truncate(SEARCHED_MAX);
    let Ok(events) = event_files::read_matching(&host.paths.events_dir(), &ids) else { return };
    let of = |id: &str| {
        let (all, id) = (durations::durations(id, &events), id.to_owned());
        all.into_iter().map(move |one| (id.clone(), one.action, one.usual_ms))
    };
    let recorded: Vec<(String, String, u64)> = ids.into_iter().flat_map(of).collect();
    step.estimate_with(cib, &recorded);
}

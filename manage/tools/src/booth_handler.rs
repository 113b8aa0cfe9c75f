//! The output of `crm_simulate` for booth's handler `service-runnable`.
//!
//! That handler looks for a resource in a form of the revised status that Pacemaker 2.1 no longer
//! prints. Without that form it refuses every ticket.

use pengine::status::{ResourceStatus, Status};

/// Returns the old form of the revised status if boothd has called this program for the ticket that
/// the simulation grants. It follows the present form, which other handlers may read.
pub(crate) fn old_status(granted: Option<&str>, status: &Status) -> Option<String> {
    let ticket = std::env::var("BOOTH_TICKET").ok()?;
    (granted == Some(&ticket))
        .then(|| format!("\nRevised cluster status:\n{}", lines(&status.resources)))
}

fn lines(resources: &[ResourceStatus]) -> String {
    let line = |one: &ResourceStatus| match one.nodes.first() {
        _ if !one.children.is_empty() => lines(&one.children),
        Some(node) if !one.failed => {
            format!(" {}\t({}):\t{} {node}\n", one.configured_id(), one.agent, one.role)
        }
        _ => String::new(),
    };
    resources.iter().map(line).collect()
}

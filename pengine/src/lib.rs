//! The scheduler: one document and one instant in, one plan out.
//!
//! Pure and deterministic: it reads no clock, no file and no environment.
//!
//! Each phase has a folder and takes what the one before gave:
//!
//! 1. `read` turns the document into nodes and resources with their present state.
//! 2. `constraints` applies locations, colocations, orders and tickets.
//! 3. `place` chooses a node and a role for each resource.
//! 4. `actions` makes the operations that lead from the present state to that.
//! 5. `order` says which actions wait for which, and which cannot run.
//! 6. `graph` writes the transition graph.
//!
//! `state` and `basics` hold the types that the phases share. `report` explains and checks a finished plan, and
//! `excerpt` leaves out of a document what an answer does not depend on. No phase uses a later one; `tests/tidy.rs`
//! checks that.

mod actions;
mod basics;
mod constraints;
pub mod excerpt;
mod graph;
mod order;
mod place;
mod read;
mod report;
mod state;

pub use basics::markup::{Markup, Tree};
pub use basics::plan::{
    Dot, Level, Message, Options, Plan, PlannedAction, Report, UtilizationLine,
};
pub use read::configuration::unfencing_provided;
pub use read::node_status::lists_left_running;
pub use report::attribute_names::AttributeNames;
pub use report::fence_devices::{FenceDevice, read as fence_devices, unfencing_digests};
pub use report::values::read as values;
pub use report::{agent_parameters, check, explain, parameter_digests, status};
pub use state::properties::{ClusterOptions, cluster_options};

use cib::Element;
use model::WallTime;

/// Decides what must be done, given a document (with its status) and an instant.
pub fn schedule(input: &Element, now: WallTime, options: &Options) -> Plan {
    schedule_into(input, now, options, Tree::default())
}

/// As [`schedule`], with the transition graph going where `graph` takes it: a large one need not
/// be built as a tree to be stored.
pub fn schedule_into<M: Markup>(
    input: &Element,
    now: WallTime,
    options: &Options,
    graph: M,
) -> Plan<M::Done> {
    let record = state::decision::Record::new(options.scores).with_utilization(options.utilization);
    graph::writer::build(decide(input, now, options, record), options, graph)
}

/// All phases but the last.
fn decide(
    input: &Element,
    now: WallTime,
    options: &Options,
    record: state::decision::Record,
) -> order::flags::Ordered {
    let unpacked = read::configuration::unpack(input, now, options);
    let constrained = constraints::apply::apply(unpacked);
    let placed = place::assign::place(constrained, record);
    let planned = actions::create::actions(placed);
    order::flags::relate(planned)
}

/// Digests the parameters of an operation, given the graph's `<attributes>`, as histories record
/// it (`op-digest`).
pub fn operation_digest(
    attributes: &std::collections::BTreeMap<String, String>,
    interval_ms: u64,
) -> String {
    let relevant = attributes
        .iter()
        .filter(|(name, _)| {
            !matches!(name.as_str(), "id" | "crm_feature_set" | "op-digest" | "pcmk_external_ip")
                && (!name.starts_with("CRM_meta_")
                    || (interval_ms > 0 && name.as_str() == "CRM_meta_timeout"))
        })
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    state::digest::of_parameters(&relevant)
}

//! The scheduler, which computes a plan from a CIB and a point in time.
//!
//! It is pure and deterministic: it reads no clock, no file and no environment variable.
//!
//! Each phase is a module that consumes the output of the previous phase:
//!
//! 1. `read` unpacks the CIB into nodes and resources with their current state.
//! 2. `constraints` applies locations, colocations, orderings and tickets.
//! 3. `place` chooses a node and a role for each resource.
//! 4. `actions` creates the operations that lead from the current to the target state.
//! 5. `order` determines which actions wait for which, and which cannot run.
//! 6. `graph` writes the transition graph.
//!
//! `state` and `basics` hold the types that the phases share. `report` explains and checks a
//! finished plan. `excerpt` reduces a CIB to the parts that a query needs. No phase depends on a
//! later one, which `tests/tidy.rs` checks.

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

pub use actions::fence_and_shutdown::{BLOCKS_LOG_ATTRIBUTE, LOCKSPACES_ATTRIBUTE};
pub use basics::action_cause::{ActionCause, OtherAction};
pub use basics::entry::AFTER_FAILURE_ATTRIBUTE;
pub use basics::listing::{ListingLine, ScoreLine, UtilizationLine};
pub use basics::markup::{Markup, Tree};
pub use basics::plan::{Dot, Level, Message, Options, Plan, PlannedAction, Report};
pub use graph::healthy_stops::MAY_WAIT_ATTRIBUTE;
pub use read::arbitrators::{
    MARK as ARBITRATOR_MARK, is_marked as is_arbitrator, names as arbitrators,
};
pub use read::configuration::unfencing_provided;
pub use read::history::UNVERIFIED_ATTRIBUTE;
pub use read::node_status::{
    ABSENT_ATTRIBUTE, QUARANTINE_ATTRIBUTE, RECONNECTING_ATTRIBUTE, SLOW_ATTRIBUTE,
    UNREACHABLE_ATTRIBUTE, lists_left_running,
};
pub use read::remote_names::{
    NameConflict, all_history_ids, cluster_node_named, hidden_remote_nodes, history_ids,
    remote_nodes, replica_endpoint,
};
pub use read::remote_reach::{
    IF_ACTIVE, MAY_CONNECT_ATTRIBUTE, NEEDS_ROUTER_ATTRIBUTE, RESERVED_FOR_ATTRIBUTE,
    UNREACHABLE_FROM_ATTRIBUTE, remote_endpoint, reserved_for, unreachable_from,
};
pub use read::remote_tokens::remote_tokens;
pub use report::attribute_names::AttributeNames;
pub use report::fence_devices::{FenceDevice, read as fence_devices, unfencing_digests};
pub use report::manual_control::ManualControl;
pub use report::values::read as values;
pub use report::{
    agent_parameters, check, colocations, explain, parameter_digests, relations, status,
};
pub use state::properties::{ClusterOptions, cluster_options};

use cib::Element;
use model::WallTime;

/// Computes the plan for a CIB, including its status section, at the time `now`.
pub fn schedule(input: &Element, now: WallTime, options: &Options) -> Plan {
    let plan = schedule_into(input, now, options, Tree::default());
    if options.resolves_cycles {
        return report::cycles::resolve(plan, input, now, options);
    }
    plan
}

/// Like [`schedule`], but streams the transition graph to `graph`, so that a large graph need not
/// be built in memory.
pub fn schedule_into<M: Markup>(
    input: &Element,
    now: WallTime,
    options: &Options,
    graph: M,
) -> Plan<M::Done> {
    let record = state::decision::Record::new(options.scores).with_utilization(options.utilization);
    graph::writer::build(decide(input, now, options, record), options, graph)
}

/// Runs the scheduler up to the ordering of actions, without writing the transition graph.
fn decide(
    input: &Element,
    now: WallTime,
    options: &Options,
    record: state::decision::Record,
) -> order::flags::Ordered {
    let first = decide_without(&[], input, now, options, record.clone());
    match options.avoids_closing_nodes && !first.false_targets.is_empty() {
        true => decide_without(&first.false_targets, input, now, options, record),
        false => first,
    }
}

/// Like [`decide`], but places no resource on the `excluded` nodes.
fn decide_without(
    excluded: &[basics::index::NodeIx],
    input: &Element,
    now: WallTime,
    options: &Options,
    record: state::decision::Record,
) -> order::flags::Ordered {
    let mut unpacked = read::configuration::unpack(input, now, options);
    for node in excluded {
        unpacked.cluster[*node].standby = true;
    }
    for rsc in unpacked.cluster.resources.iter_mut().filter(|one| !one.is_remote) {
        let id = basics::entry::base_name(&rsc.id);
        rsc.allow_migrate &=
            options.forbidden_migrations.iter().all(|one| basics::entry::base_name(one) != id);
    }
    let constrained = constraints::apply::apply(unpacked);
    let mut placed = place::assign::place(constrained, record);
    if options.migrates_replica_connections {
        place::replica_connections::allow_migrations(&mut placed);
    }
    let planned = actions::create::actions(placed, options);
    order::flags::relate(planned)
}

/// Computes an operation's `op-digest`, as recorded in its history, from its `<attributes>` in the
/// transition graph.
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

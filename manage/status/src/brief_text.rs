//! Primitives counted by agent and node, as `crm_mon --brief` lists them.

use std::collections::BTreeMap;

use pengine::status::ResourceStatus;

use crate::rows::Row;

/// The number of primitives that use one agent, in total and per node.
#[derive(Default)]
struct Tally<'a> {
    all: usize,
    by_node: BTreeMap<&'a str, usize>,
}

/// Returns one row per agent and node. If `with_idle` is `true`, inactive primitives are
/// counted too.
pub(crate) fn rows<'a>(
    primitives: impl Iterator<Item = &'a ResourceStatus>,
    with_idle: bool,
) -> Vec<Row> {
    let mut tallies: BTreeMap<&str, Tally<'_>> = BTreeMap::new();
    for primitive in primitives {
        let tally = tallies.entry(&primitive.agent).or_default();
        tally.all += 1;
        for node in primitive.nodes.iter().filter(|_| primitive.active) {
            *tally.by_node.entry(node).or_default() += 1;
        }
    }
    let mut rows = Vec::new();
    for (agent, tally) in tallies {
        if with_idle && tally.by_node.is_empty() {
            rows.push(Row::plain(format!("0/{}\t({agent}):\tActive", tally.all)));
        }
        for (node, count) in tally.by_node {
            let of = if with_idle { format!("/{}", tally.all) } else { String::new() };
            rows.push(Row::plain(format!("{count}{of}\t({agent}):\tActive {node}")));
        }
    }
    rows
}

/// Returns one row per agent for the primitives on one node.
pub(crate) fn rows_of_node<'a>(primitives: impl Iterator<Item = &'a ResourceStatus>) -> Vec<Row> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for primitive in primitives {
        *counts.entry(&primitive.agent).or_default() += 1;
    }
    counts.into_iter().map(|(agent, n)| Row::plain(format!("{n}\t({agent}):\tActive "))).collect()
}

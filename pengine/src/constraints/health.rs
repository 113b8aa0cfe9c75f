//! Converts `#health-*` node attributes into location scores for all resources.

use model::Score;

use crate::basics::index::NodeIx;
use crate::basics::role::Role;
use crate::basics::values;
use crate::constraints::constrained::{Constrained, Discovery, Location};
use crate::state::cluster::{Cluster, HealthStrategy};

/// A node's health level, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Health {
    Green,
    Yellow,
    Red,
}

impl Health {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Green => "green",
            Self::Yellow => "yellow",
            Self::Red => "red",
        }
    }
}

/// Returns the worst of a node's health attributes, for display.
///
/// Returns green if no health strategy is configured. A numeric value counts as red if it is
/// `-INFINITY`, and as green otherwise.
pub(crate) fn display_health(cluster: &Cluster, node: NodeIx) -> Health {
    if cluster.properties.health == HealthStrategy::None {
        return Health::Green;
    }
    let [green, ..] = scores(cluster);
    let attributes = cluster[node].attributes.iter();
    attributes
        .filter(|(name, _)| name.starts_with("#health"))
        .map(|(_, value)| {
            let score = match value.to_ascii_lowercase().as_str() {
                "red" => return Health::Red,
                "yellow" => return Health::Yellow,
                "green" => green,
                other => values::score(other).unwrap_or_default(),
            };
            if score == Score::MINUS_INFINITY { Health::Red } else { Health::Green }
        })
        .max()
        .unwrap_or(Health::Green)
}

/// Returns the scores for green, yellow and red, in that order.
fn scores(cluster: &Cluster) -> [Score; 3] {
    match cluster.properties.health {
        HealthStrategy::None => [Score::ZERO; 3],
        HealthStrategy::MigrateOnRed => [Score::ZERO, Score::ZERO, Score::MINUS_INFINITY],
        HealthStrategy::OnlyGreen => [Score::ZERO, Score::MINUS_INFINITY, Score::MINUS_INFINITY],
        HealthStrategy::Progressive | HealthStrategy::Custom => cluster.properties.health_scores,
    }
}

/// Returns a node's total health score.
pub(crate) fn node_score(cluster: &Cluster, node: NodeIx) -> Score {
    let properties = &cluster.properties;
    if properties.health == HealthStrategy::None {
        return Score::ZERO;
    }
    let [green, yellow, red] = scores(cluster);
    let base = if properties.health == HealthStrategy::Progressive {
        Score::new(properties.health_base)
    } else {
        Score::ZERO
    };
    cluster[node]
        .attributes
        .iter()
        .filter(|(name, _)| name.starts_with("#health"))
        .map(|(_, value)| match value.to_ascii_lowercase().as_str() {
            "green" => green,
            "yellow" => yellow,
            "red" => red,
            other => values::score(other).unwrap_or_default(),
        })
        .fold(base, |sum, score| sum + score)
}

/// Turns every node's health into location scores.
pub(crate) fn apply(all: &mut Constrained) {
    let cluster = &all.cluster;
    if cluster.properties.health == HealthStrategy::None {
        return;
    }
    for &node in &cluster.node_order {
        let health = node_score(cluster, node);
        if health == Score::ZERO {
            continue;
        }
        for &rsc in &cluster.top {
            let allowed = health < Score::ZERO
                && values::truth(
                    cluster[rsc].meta.get("allow-unhealthy-nodes").map(String::as_str),
                );
            if !allowed {
                all.rules.locate(|index| Location {
                    index,
                    id: "node-health-strategy".into(),
                    resource: rsc,
                    role: Role::Unknown,
                    nodes: vec![(node, health)],
                    discovery: Discovery::Always,
                });
            }
        }
    }
}

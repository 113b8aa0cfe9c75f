//! Checks the agreement on views, with the shipped `Group` on every node.
//!
//! A check begins with one change: a link breaks, or nodes start. Heartbeats arrive in the order in
//! which they were sent, except for a bounded number of *deviations*. The checker tries every
//! deviation at every heartbeat that has new contents. Time passes only while no heartbeat is on
//! its way.

mod cluster;

use std::fmt;

use model::Safeguard;
use stateright::{Checker, HasDiscoveries, Model, Property};

use self::cluster::Cluster;

const AGREED: &str = "every quiescent state is agreed";
const SPARED: &str = "no bystander leaves or loses quorum";
const SETTLES: &str = "the cluster becomes quiescent";

/// The change that the nodes must agree on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Any one direction between two nodes breaks.
    OneWayCut,
    /// Both directions between any two nodes break.
    Cut,
    /// Any this many nodes start at once, while the others run.
    Join(u32),
    /// Any node starts while the link between any two others is broken.
    JoinBesideCut,
}

/// The limits of one check.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    pub nodes: u32,
    pub change: Change,
    /// The most heartbeats that are delayed or lost in one run.
    pub deviations: u8,
}

impl fmt::Display for Bounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} nodes, ", self.nodes)?;
        match self.change {
            Change::OneWayCut => write!(f, "one-way cut")?,
            Change::Cut => write!(f, "cut")?,
            Change::Join(nodes) => write!(f, "{nodes} joining")?,
            Change::JoinBesideCut => write!(f, "1 joining beside a cut")?,
        }
        write!(f, ", deviations: {}", self.deviations)
    }
}

/// The result of a check.
#[derive(Debug)]
pub struct Outcome {
    /// The number of distinct states that were visited.
    pub states: usize,
    pub violation: Option<Violation>,
}

/// A run that breaks a property.
#[derive(Debug)]
pub struct Violation {
    pub property: &'static str,
    /// The states and steps of the run, one per line.
    pub trace: String,
}

/// Visits all states within `bounds`, with the safeguard `without` disabled.
pub fn check(bounds: Bounds, without: Option<Safeguard>) -> Outcome {
    let checker = Views { bounds, without }
        .checker()
        .finish_when(HasDiscoveries::AnyFailures)
        .spawn_dfs()
        .join();
    let first = checker.discoveries().into_iter().min_by_key(|(property, _)| *property);
    let violation = first.map(|(property, path)| {
        let lines = path.into_vec().into_iter().map(|(state, step)| match step {
            Some(step) => format!("{state}: {step:?}"),
            None => state.to_string(),
        });
        Violation { property, trace: lines.collect::<Vec<_>>().join("\n") }
    });
    Safeguard::disable_only(None);
    Outcome { states: checker.unique_state_count(), violation }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// The next heartbeat arrives.
    Deliver,
    /// The next heartbeat, and those behind it in its direction, wait behind all that are sent.
    Delay,
    /// The next heartbeat's direction delivers nothing while another direction has heartbeats.
    Stall,
    /// The next heartbeat is lost. A receiver treats one that a later one overtakes in the same way.
    Lose,
    /// Time passes until a node has news.
    Wait,
}

struct Views {
    bounds: Bounds,
    /// Safeguards are thread-local and the checker has its own thread, so each step sets this.
    without: Option<Safeguard>,
}

impl Model for Views {
    type State = Cluster;
    type Action = Step;

    fn init_states(&self) -> Vec<Cluster> {
        Safeguard::disable_only(self.without);
        let Bounds { nodes, change, deviations } = self.bounds;
        let pairs = (1..=nodes).rev().flat_map(|from| (1..=nodes).map(move |to| (from, to)));
        let cut = |directions| Cluster::new(nodes, &[], directions, deviations);
        match change {
            Change::OneWayCut => {
                pairs.filter(|(from, to)| from != to).map(|pair| cut(vec![pair])).collect()
            }
            Change::Cut => pairs
                .filter(|(from, to)| from < to)
                .map(|(from, to)| cut(vec![(from, to), (to, from)]))
                .collect(),
            Change::JoinBesideCut => pairs
                .filter(|(one, two)| one != two)
                .flat_map(|(one, two)| {
                    let others = (1..=nodes).filter(move |id| ![one, two].contains(id));
                    others.map(move |id| {
                        Cluster::new(nodes, &[id], vec![(one, two), (two, one)], deviations)
                    })
                })
                .collect(),
            Change::Join(count) => (0..1_u32 << nodes)
                .filter(|set| set.count_ones() == count)
                .map(|set| (1..=nodes).filter(|id| set & (1 << (id - 1)) != 0).collect::<Vec<_>>())
                .map(|joining| Cluster::new(nodes, &joining, Vec::new(), deviations))
                .collect(),
        }
    }

    fn actions(&self, cluster: &Cluster, steps: &mut Vec<Step>) {
        if cluster.may_deviate() {
            steps.extend([Step::Deliver, Step::Delay, Step::Stall, Step::Lose]);
        } else if !cluster.is_quiescent() && !cluster.is_overdue() {
            steps.push(Step::Wait);
        }
    }

    fn next_state(&self, cluster: &Cluster, step: Step) -> Option<Cluster> {
        Safeguard::disable_only(self.without);
        let mut cluster = cluster.clone();
        match step {
            Step::Deliver => cluster.deliver(),
            Step::Delay => cluster.delay(),
            Step::Stall => cluster.stall(),
            Step::Lose => cluster.lose(),
            Step::Wait => cluster.wait_for_news(),
        }
        cluster.deliver_until_choice();
        Some(cluster)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always(AGREED, |_, cluster| {
                !cluster.is_quiescent() || cluster.is_agreed()
            }),
            Property::<Self>::always(SPARED, |_, cluster| !cluster.has_harmed_bystander()),
            // Each new proposal has a higher number, so an endless agreement repeats no state.
            Property::<Self>::always(SETTLES, |_, cluster| !cluster.is_overdue()),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_nodes_agree_after_every_change() {
        for change in [Change::OneWayCut, Change::Cut, Change::Join(1), Change::Join(3)] {
            let bounds = Bounds { nodes: 3, change, deviations: 1 };
            if let Some(Violation { property, trace }) = check(bounds, None).violation {
                panic!("{bounds}: {property}\n{trace}");
            }
        }
    }

    fn broken_property(bounds: Bounds, without: Safeguard) -> Option<&'static str> {
        check(bounds, Some(without)).violation.map(|violation| violation.property)
    }

    #[test]
    fn without_a_deadline_the_agreement_hangs() {
        let bounds = Bounds { nodes: 4, change: Change::JoinBesideCut, deviations: 2 };
        assert_eq!(broken_property(bounds, Safeguard::AgreementDeadline), Some(AGREED));
    }

    #[test]
    fn without_stable_views_a_bystander_leaves() {
        let bounds = Bounds { nodes: 5, change: Change::OneWayCut, deviations: 1 };
        assert_eq!(broken_property(bounds, Safeguard::StableViewBeforeFencing), Some(SPARED));
    }
}

//! The lines that `crm_simulate --show-scores` and `--show-utilization` list. `Display` prints them
//! as Pacemaker does.

use std::collections::BTreeMap;
use std::fmt;

use model::Score;

/// A resource's score on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScoreLine {
    /// The score for running on the node. `step` is Pacemaker's name for the assignment step.
    Allocation { step: &'static str, resource: String, node: String, score: Score },
    /// The score for a promotion. An inactive instance has no node.
    Promotion { resource: String, node: Option<String>, score: Score },
}

impl ScoreLine {
    pub fn score(&self) -> Score {
        let (Self::Allocation { score, .. } | Self::Promotion { score, .. }) = self;
        *score
    }
}

impl fmt::Display for ScoreLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Allocation { step, resource, node, score } => {
                write!(f, "{step}: {resource} allocation score on {node}: {score}")
            }
            Self::Promotion { resource, node: Some(node), score } => {
                write!(f, "{resource} promotion score on {node}: {score}")
            }
            Self::Promotion { resource, node: None, score } => {
                write!(f, "{resource} promotion score (inactive): {score}")
            }
        }
    }
}

/// A node's free capacity, or a resource's usage of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UtilizationLine {
    /// The number of score lines that precede this line when both kinds are listed.
    pub after: usize,
    /// Pacemaker's name for the assignment step, such as `Original`.
    pub step: &'static str,
    /// The resource that uses the amounts, or `None` if they are the node's free capacity.
    pub resource: Option<String>,
    pub node: String,
    pub amounts: BTreeMap<String, i64>,
}

impl fmt::Display for UtilizationLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { step, node, .. } = self;
        match &self.resource {
            Some(resource) => write!(f, "{step}: {resource} utilization on {node}:")?,
            None => write!(f, "{step}: {node} capacity:")?,
        }
        self.amounts.iter().try_for_each(|(name, amount)| write!(f, " {name}={amount}"))
    }
}

/// A line of either kind.
#[derive(Clone, Copy, Debug)]
pub enum ListingLine<'a> {
    Score(&'a ScoreLine),
    Utilization(&'a UtilizationLine),
}

impl fmt::Display for ListingLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Score(line) => line.fmt(f),
            Self::Utilization(line) => line.fmt(f),
        }
    }
}

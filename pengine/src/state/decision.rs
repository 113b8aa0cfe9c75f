//! Records the scores and decisions made during assignment, so that they can be listed and
//! explained.

use std::collections::BTreeMap;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::listing::{ScoreLine, UtilizationLine};
use crate::state::cluster::Cluster;
use crate::state::ledger::{Cell, Scores};

/// The kind of a recorded score.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScoreKind {
    /// A resource's score on a node. The string names the assignment step that recorded the score.
    Node(&'static str),
    /// A resource's final score on a node, after nodes without enough capacity have been banned. It
    /// is used for explanations and is not shown by `--show-scores`.
    Decision,
    /// An instance's promotion score.
    Promotion,
}

/// A snapshot of a resource's score on a node, kept for `--show-scores` output and explanations.
#[derive(Clone, Debug)]
pub(crate) struct RecordedScore {
    pub(crate) what: ScoreKind,
    pub(crate) rsc: ResourceIx,
    /// The node, or `None` for the promotion score of an unassigned instance.
    pub(crate) node: Option<NodeIx>,
    pub(crate) cell: Cell,
}

impl RecordedScore {
    /// Returns `true` if this score appears in `--show-scores` output.
    fn is_listed(&self) -> bool {
        self.what != ScoreKind::Decision
    }

    /// Returns the line of `--show-scores` output, or `None` if this score is not listed.
    pub(crate) fn line(&self, scores: &Scores, cluster: &Cluster) -> Option<ScoreLine> {
        let resource = cluster[self.rsc].id.clone();
        let node = self.node.map(|node| cluster[node].name.clone());
        let score = scores.ledger.score(self.cell);
        match self.what {
            ScoreKind::Node(step) => Some(ScoreLine::Allocation {
                step,
                resource,
                node: node.unwrap_or_default(),
                score,
            }),
            ScoreKind::Promotion => Some(ScoreLine::Promotion { resource, node, score }),
            ScoreKind::Decision => None,
        }
    }
}

/// Returns the lines of `--show-scores` output.
pub(crate) fn listing(record: &Record, scores: &Scores, cluster: &Cluster) -> Vec<ScoreLine> {
    record.recorded().iter().filter_map(|recorded| recorded.line(scores, cluster)).collect()
}

/// The criterion that selected a resource's node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DecisionReason {
    /// The node had the highest score.
    Score,
    /// The scores were tied, and the node had more free capacity.
    Capacity,
    /// The scores were tied, and the node had fewer resources assigned.
    Count,
    /// The scores were tied, and the resource was already running on the node.
    Current,
    /// The scores were tied, and the node's name sorted first.
    Name,
    /// The scores were tied, and the scheduler preferred the node, for example to leave room for
    /// colocated resources.
    Preferred,
}

/// The recorded scores and decisions of a scheduler run. Recording is optional, because it takes
/// more memory than the scores themselves.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    wanted: bool,
    /// The recorded scores, in order.
    recorded: Vec<RecordedScore>,
    /// The number of recorded scores that appear in `--show-scores` output.
    listed: usize,
    decided: Vec<Option<(DecisionReason, Option<NodeIx>)>>,
    /// The promotion priority of each clone instance, before the preferences of its colocation
    /// dependents are added.
    merits: BTreeMap<ResourceIx, Cell>,
    /// For each resource that was banned from nodes for lack of capacity, the capacity that it
    /// needed, including that of colocated resources.
    demands: BTreeMap<ResourceIx, BTreeMap<String, i64>>,
    /// The lines of `--show-utilization` output, or `None` if they were not requested.
    utilization: Option<Vec<UtilizationLine>>,
}

impl Record {
    /// Creates an empty record. Scores are recorded only if `wanted` is set.
    pub(crate) fn new(wanted: bool) -> Self {
        let (recorded, decided, merits) = (Vec::new(), Vec::new(), BTreeMap::new());
        Self {
            wanted,
            recorded,
            listed: 0,
            decided,
            merits,
            demands: BTreeMap::new(),
            utilization: None,
        }
    }

    /// Enables recording of `--show-utilization` output if `wanted` is set.
    pub(crate) fn with_utilization(self, wanted: bool) -> Self {
        Self { utilization: wanted.then(Vec::new), ..self }
    }

    /// Returns `true` if scores are being recorded.
    pub(crate) fn wanted(&self) -> bool {
        self.wanted
    }

    /// Records a score if recording is enabled.
    pub(crate) fn add_score(&mut self, recorded: RecordedScore) {
        if self.wanted {
            self.listed += usize::from(recorded.is_listed());
            self.recorded.push(recorded);
        }
    }

    /// Records an instance's own promotion priority.
    pub(crate) fn note_merit(&mut self, instance: ResourceIx, merit: Cell) {
        if self.wanted {
            self.merits.insert(instance, merit);
        }
    }

    /// Returns an instance's recorded promotion priority.
    pub(crate) fn merit(&self, instance: ResourceIx) -> Option<Cell> {
        self.merits.get(&instance).copied()
    }

    /// Records the capacity that a resource needed when it was banned from a node that had too
    /// little.
    pub(crate) fn note_demand(&mut self, rsc: ResourceIx, demand: &BTreeMap<String, i64>) {
        if self.wanted {
            self.demands.insert(rsc, demand.clone());
        }
    }

    /// Returns the capacity that a resource needed, if it was banned from a node that had too
    /// little.
    pub(crate) fn demand(&self, rsc: ResourceIx) -> Option<&BTreeMap<String, i64>> {
        self.demands.get(&rsc)
    }

    /// Records a line of `--show-utilization` output, if that output was requested.
    pub(crate) fn add_utilization_line(
        &mut self,
        step: &'static str,
        resource: Option<&str>,
        node: &str,
        amounts: &BTreeMap<String, i64>,
    ) {
        if let Some(lines) = &mut self.utilization {
            lines.push(UtilizationLine {
                after: self.listed,
                step,
                resource: resource.map(str::to_owned),
                node: node.to_owned(),
                amounts: amounts.clone(),
            });
        }
    }

    /// Removes and returns the recorded lines of `--show-utilization` output.
    pub(crate) fn take_utilization(&mut self) -> Vec<UtilizationLine> {
        self.utilization.take().unwrap_or_default()
    }

    /// Returns all recorded scores, in order.
    pub(crate) fn recorded(&self) -> &[RecordedScore] {
        &self.recorded
    }

    /// Records the criterion that selected a resource's node, and the tied runner-up if there was
    /// one. Replaces any earlier decision.
    pub(crate) fn decide(&mut self, rsc: ResourceIx, decided: (DecisionReason, Option<NodeIx>)) {
        if self.decided.len() <= rsc.position() {
            self.decided.resize(rsc.position() + 1, None);
        }
        self.decided[rsc.position()] = Some(decided);
    }

    /// Returns the criterion that selected a resource's node, together with the runner-up if there
    /// was a tie. Returns `None` if no node was chosen by score.
    pub(crate) fn decided(&self, rsc: ResourceIx) -> Option<(DecisionReason, Option<NodeIx>)> {
        self.decided.get(rsc.position()).copied().flatten()
    }
}

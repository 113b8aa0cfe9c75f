//! Caches the nodes whose scores a chain of colocations can change.
//!
//! Assigning a resource adds the node scores of all resources that depend on it through
//! colocations, directly or indirectly. In a chain of clones, this traversal is repeated for each
//! instance, nearly always without effect. A `Survey` records the possible effects once and stays
//! valid until a score in the chain changes. The traversal is then limited to the affected nodes,
//! or skipped if there are none.

use std::rc::Rc;

use model::Score;

use crate::basics::index::{NodeIx, ResourceIx};
use crate::place::placing::Placing;
use crate::state::cluster::Variant;
use crate::state::ledger::{Cell, Table};

/// The effect that adding the scores of colocated resources can have on a node's score.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ScoreEffect {
    Nothing,
    /// The score can only rise, unless one of the colocations involved has a negative score.
    Increase,
    Decrease,
}

/// A cached prediction of how node scores can change when the scores of a resource, and of all
/// resources that depend on it through colocations, are added to them.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    /// The possible effect on each node's score, indexed by node. Missing entries mean no effect.
    effects: Vec<ScoreEffect>,
    /// `true` if one of the colocations involved has a negative score, which turns a score increase
    /// into a decrease.
    has_anti_colocation: bool,
}

impl Survey {
    /// Returns `true` if adding the scores of the colocated resources cannot change the score of
    /// `node`.
    pub(crate) fn has_no_effect_on(&self, node: NodeIx) -> bool {
        self.effects.get(node.position()).is_none_or(|effect| *effect == ScoreEffect::Nothing)
    }

    /// Returns `true` if adding the scores of the colocated resources cannot change any node score
    /// in `table` for which `of_interest` returns `true`.
    fn has_no_effect_on_table(&self, table: &Table, of_interest: impl Fn(Cell) -> bool) -> bool {
        self.effects
            .iter()
            .zip(table)
            .all(|(effect, cell)| *effect == ScoreEffect::Nothing || !of_interest(*cell))
    }

    /// Returns `true` if adding the scores of the colocated resources, weighted by `factor`, can
    /// lower the score of `node`.
    fn lowers(&self, node: NodeIx, factor: f32) -> bool {
        match self.effects.get(node.position()) {
            None | Some(ScoreEffect::Nothing) => false,
            Some(ScoreEffect::Increase) => self.has_anti_colocation || factor <= 0.0,
            Some(ScoreEffect::Decrease) => true,
        }
    }

    fn note(&mut self, node: NodeIx, effect: ScoreEffect) {
        if effect == ScoreEffect::Nothing {
            return;
        }
        if self.effects.len() <= node.position() {
            self.effects.resize(node.position() + 1, ScoreEffect::Nothing);
        }
        let known = &mut self.effects[node.position()];
        *known = effect.max(*known);
    }

    fn merge(&mut self, other: &Self) {
        self.has_anti_colocation |= other.has_anti_colocation;
        for (position, effect) in other.effects.iter().enumerate() {
            self.note(NodeIx::at(position), *effect);
        }
    }
}

/// The state of a resource's cached `Survey`, which predicts the node scores that its colocations
/// can change.
#[derive(Clone, Debug, Default)]
enum SurveyState {
    #[default]
    Nothing,
    /// The prediction is being computed. Finding this state again means that the colocations form a
    /// cycle.
    InProgress,
    /// The effect on node scores cannot be predicted, because the colocations form a cycle, involve
    /// a bundle, or use a `node-attribute`.
    Unpredictable,
    Computed(Rc<Survey>),
}

/// A cache of each resource's `Survey`, which predicts the node scores that its colocations can
/// change.
#[derive(Debug, Default)]
pub(crate) struct Surveys {
    known: Vec<SurveyState>,
    /// For each resource, the resources whose cache entries were computed from its entry and must
    /// be invalidated with it.
    used_by: Vec<Vec<ResourceIx>>,
}

impl Surveys {
    fn known(&self, rsc: ResourceIx) -> &SurveyState {
        self.known.get(rsc.position()).unwrap_or(&SurveyState::Nothing)
    }

    fn set(&mut self, rsc: ResourceIx, known: SurveyState) {
        if self.known.len() <= rsc.position() {
            self.known.resize(rsc.position() + 1, SurveyState::Nothing);
            self.used_by.resize(rsc.position() + 1, Vec::new());
        }
        self.known[rsc.position()] = known;
    }

    /// Drops the cache entries that were computed from the scores of `rsc`, directly or indirectly.
    fn invalidate(&mut self, rsc: ResourceIx) {
        let mut stack = vec![rsc];
        while let Some(next) = stack.pop() {
            if let Some(known @ SurveyState::Computed(_)) = self.known.get_mut(next.position()) {
                *known = SurveyState::Nothing;
                stack.append(&mut self.used_by[next.position()]);
            }
        }
    }

    /// Drops all cached predictions of how colocations affect node scores.
    pub(crate) fn invalidate_all(&mut self) {
        for (known, used_by) in self.known.iter_mut().zip(&mut self.used_by) {
            if matches!(known, SurveyState::Computed(_)) {
                *known = SurveyState::Nothing;
                used_by.clear();
            }
        }
    }
}

impl Placing {
    /// Returns a prediction of which node scores can change when the scores of `source` and of its
    /// colocation dependents are added to `table`.
    ///
    /// Returns `None` if that cannot be predicted, or if the additions could leave `table` without
    /// an available node, which would end them early.
    pub(crate) fn survey_for(
        &mut self,
        source: ResourceIx,
        table: &Table,
        factor: f32,
    ) -> Option<Rc<Survey>> {
        while let Some(changed) = self.scores.next_changed() {
            self.surveys.invalidate(changed);
            if self.cluster[changed].is_group() {
                for member in &self.cluster[changed].children {
                    self.surveys.invalidate(*member);
                }
            }
        }
        let survey = self.survey(source)?;
        let stays = |(position, cell): (usize, &Cell)| {
            let node = NodeIx::at(position);
            cell.present()
                && !survey.lowers(node, factor)
                && self.available(node, Some(self.scores.ledger.score(*cell)), false)
        };
        table.iter().enumerate().any(stays).then_some(survey)
    }

    /// Returns `true` if `survey` predicts that adding the scores of colocated resources cannot
    /// change the node scores in `table`, so that the caller need not visit those resources.
    pub(crate) fn can_skip_traversal(&self, survey: &Survey, table: &Table) -> bool {
        // Ignore banned nodes unless scores are being recorded for display. A ban cannot be
        // overridden, so further scores there do not affect placement.
        let explained = self.record.wanted();
        survey.has_no_effect_on_table(table, |cell| {
            cell.present() && (explained || !self.scores.ledger.score(cell).forbids())
        })
    }

    fn survey(&mut self, source: ResourceIx) -> Option<Rc<Survey>> {
        match self.surveys.known(source) {
            SurveyState::Computed(survey) => return Some(Rc::clone(survey)),
            SurveyState::InProgress | SurveyState::Unpredictable => return None,
            SurveyState::Nothing => {}
        }
        self.surveys.set(source, SurveyState::InProgress);
        let found = self.explore(source).map(Rc::new);
        let known = found
            .as_ref()
            .map_or(SurveyState::Unpredictable, |survey| SurveyState::Computed(Rc::clone(survey)));
        self.surveys.set(source, known);
        found
    }

    fn explore(&mut self, source: ResourceIx) -> Option<Survey> {
        if self.cluster[source].is_bundle() || self.cluster.bundle_of(source).is_some() {
            return None;
        }
        let mut survey = Survey::default();
        let mut followers = Vec::new();
        if let Variant::Group { .. } = self.cluster[source].variant {
            followers.extend(self.cluster[source].children.first());
        } else {
            self.scores.watch(source);
            for position in 0..self.cluster.nodes.len() {
                let node = NodeIx::at(position);
                survey.note(node, self.own_effect(source, node));
            }
            if let Some(group) = self.cluster.followed_group(source) {
                self.scores.watch(group);
                for position in 0..self.cluster.nodes.len() {
                    let node = NodeIx::at(position);
                    survey.note(node, self.own_effect(group, node));
                }
            }
            for index in self.with_this(source) {
                let colocation = &self.rules[index];
                if !colocation.by_name() {
                    return None;
                }
                survey.has_anti_colocation |= colocation.score < Score::ZERO;
                followers.push(colocation.dependent);
            }
        }
        for follower in followers {
            survey.merge(&*self.survey(follower)?);
            let used_by = &mut self.surveys.used_by[follower.position()];
            if used_by.last() != Some(&source) {
                used_by.push(source);
            }
        }
        Some(survey)
    }

    fn own_effect(&self, source: ResourceIx, node: NodeIx) -> ScoreEffect {
        if self.cluster.guest_container(node).is_some() || !self.cluster.is_named(node) {
            return ScoreEffect::Decrease;
        }
        match self.score_if_available(source, node).cmp(&Score::ZERO) {
            std::cmp::Ordering::Less => ScoreEffect::Decrease,
            std::cmp::Ordering::Equal => ScoreEffect::Nothing,
            std::cmp::Ordering::Greater => ScoreEffect::Increase,
        }
    }
}

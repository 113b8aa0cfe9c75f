//! Adds the node preferences of directly and indirectly colocated resources to a resource's scores.

use std::collections::BTreeMap;

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{ColocationIx, NodeIx, ResourceIx};
use crate::basics::values::fraction;
use crate::constraints::constrained::Colocation;
use crate::place::placing::Placing;
use crate::place::survey::Survey;
use crate::state::ledger::{Cause, Table};

/// A sentinel that temporarily replaces a node's score when the preferences of colocated resources
/// would make it negative but are not allowed to.
const WOULD_BE_NEGATIVE: i32 = -999_999;

/// A resource's best score for each value of a node attribute. The keys are in ASCII lower case, so
/// that they compare as in `values_match`. The key `None` stands for nodes without the attribute.
type BestScores = BTreeMap<Option<String>, Score>;

/// Flags that control how the preferences of colocated resources are added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MergeFlags(u8);

impl MergeFlags {
    /// Follow colocations towards primaries instead of towards dependents.
    pub(crate) const THIS_WITH: Self = Self(1);
    /// Never make a node's score negative.
    pub(crate) const NONNEGATIVE: Self = Self(2);
    /// Ignore the preferences of a colocated resource, and of those reached through it, if they
    /// would leave no node available.
    pub(crate) const ACTIVE: Self = Self(4);
    pub(crate) const NONE: Self = Self(0);

    fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// Returns the union of two flag sets.
    pub(crate) fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl Placing {
    /// Adds the node preferences of a colocation's dependent resource to the scores of `rsc`. This
    /// includes the preferences of resources that are in turn colocated with the dependent.
    pub(crate) fn add_dependents_scores(&mut self, index: ColocationIx, rsc: ResourceIx) {
        let colocation = self.colocation(index);
        if !self.has_influence(&colocation, None) {
            return;
        }
        let mut flags = MergeFlags::ACTIVE;
        if self.cluster[rsc].is_clone() {
            flags = flags.and(MergeFlags::NONNEGATIVE);
        }
        let factor = fraction(colocation.score);
        let mut table = Some(self.scores.table(rsc));
        self.add_colocated(
            colocation.dependent,
            Some(rsc),
            &mut table,
            Some(&colocation),
            factor,
            flags,
        );
        if let Some(table) = table {
            self.scores.replace(rsc, table);
        }
    }

    /// Adds the node scores of `source`, and recursively of the resources colocated with it, to the
    /// per-node scores in `nodes`, weighted by `factor`.
    pub(crate) fn add_colocated(
        &mut self,
        source: ResourceIx,
        target: Option<ResourceIx>,
        nodes: &mut Option<Table>,
        colocation: Option<&Colocation>,
        factor: f32,
        flags: MergeFlags,
    ) {
        if self.home(source).merging {
            return;
        }
        self.homes[source.position()].merging = true;
        if self.cluster[source].is_group() {
            let members = &self.cluster[source].children;
            let member = if nodes.is_none() { members.last() } else { members.first() };
            if let Some(&member) = member {
                self.add_colocated(member, target, nodes, colocation, factor, flags);
            }
        } else {
            self.add_link(source, target, nodes, colocation, factor, flags);
        }
        self.homes[source.position()].merging = false;
    }

    fn add_link(
        &mut self,
        source: ResourceIx,
        target: Option<ResourceIx>,
        nodes: &mut Option<Table>,
        colocation: Option<&Colocation>,
        factor: f32,
        flags: MergeFlags,
    ) {
        let target = target.unwrap_or(source);
        let survey = match nodes {
            Some(table)
                if !flags.has(MergeFlags::THIS_WITH)
                    && colocation.is_some_and(Colocation::by_name) =>
            {
                self.survey_for(source, table, factor)
            }
            _ => None,
        };
        let has_table = nodes.is_some();
        let mut work = match nodes {
            None => self.scores.table(source),
            // Take the scores instead of cloning them. `survey` is only set if some node is certain
            // to stay available, so the changes never have to be undone.
            Some(table) if survey.is_some() => std::mem::take(table),
            Some(table) => table.clone(),
        };
        if survey.as_ref().is_some_and(|survey| self.can_skip_traversal(survey, &work)) {
            self.keep_marked_allowed(&mut work, flags);
            *nodes = Some(work);
            return;
        }
        if has_table && let Some(colocation) = colocation {
            let positive = flags.has(MergeFlags::NONNEGATIVE);
            let survey = survey.as_deref();
            self.add_matching(&mut work, source, target, colocation, factor, positive, survey);
        }
        let go_on = survey.is_some() || self.any_available(&work);
        if !go_on && flags.has(MergeFlags::ACTIVE) {
            // Adding the scores of `source` left no node available, so discard them and do not
            // follow its colocations.
            return;
        }
        if go_on {
            let follow = if flags.has(MergeFlags::THIS_WITH) {
                self.this_with(source)
            } else {
                self.with_this(source)
            };
            for index in follow {
                let next = self.colocation(index);
                let other = if flags.has(MergeFlags::THIS_WITH) {
                    next.primary
                } else if self.has_influence(&next, None) {
                    next.dependent
                } else {
                    continue;
                };
                let other_factor = factor * fraction(next.score);
                let mut table = Some(work);
                self.add_colocated(
                    other,
                    Some(target),
                    &mut table,
                    Some(&next),
                    other_factor,
                    flags.and(MergeFlags::ACTIVE),
                );
                work = table.unwrap_or_default();
            }
        }
        self.keep_marked_allowed(&mut work, flags);
        *nodes = Some(work);
    }

    /// With the `NONNEGATIVE` flag, replaces each `WOULD_BE_NEGATIVE` sentinel score with 1, so
    /// that those nodes remain usable as a last resort.
    fn keep_marked_allowed(&mut self, table: &mut Table, flags: MergeFlags) {
        if !flags.has(MergeFlags::NONNEGATIVE) {
            return;
        }
        for cell in table {
            if cell.present() && self.scores.ledger.score(*cell).value() == WOULD_BE_NEGATIVE {
                let cause = Cause::BuiltIn(BuiltIn::KeptAllowed);
                let cause = self.scores.ledger.cause(cause);
                *cell = self.scores.ledger.begin(Score::new(1), cause);
            }
        }
    }

    #[allow(clippy::too_many_arguments, reason = "a step of a walk has that many sides")]
    fn add_matching(
        &mut self,
        nodes: &mut Table,
        source: ResourceIx,
        target: ResourceIx,
        colocation: &Colocation,
        factor: f32,
        only_positive: bool,
        survey: Option<&Survey>,
    ) {
        let cause = self.cause_of(colocation, source);
        // With a negative colocation, the dependent pushes the primary off a node only under two
        // conditions: the dependent has just one allowed node, and the score outweighs the
        // primary's stickiness.
        let stickiness = self.cluster[colocation.primary].stickiness;
        let may_give_way = self.has_influence(colocation, None)
            && self.has_single_allowed_node(colocation.dependent);
        let gives_way = |score: Score| may_give_way && stickiness < -score;
        // If `source` is a later member of a group, add the group's own scores too, because only
        // the first member's scores include them.
        let follows = colocation.explicit() && colocation.dependent == source;
        let group = if follows { self.cluster.followed_group(source) } else { None };
        // If the colocation matches nodes by name, look up the score of each node directly instead
        // of searching for nodes with the same attribute value.
        let by_name = colocation.by_name() && self.cluster.bundle_of(source).is_none();
        // The loop changes no score of `source` or `group`, so each table is computed at most once.
        let (mut source_best, mut group_best) = (None, None);
        for (position, place) in nodes.iter_mut().enumerate() {
            let cell = *place;
            let node = NodeIx::at(position);
            if !cell.present() || survey.is_some_and(|survey| survey.has_no_effect_on(node)) {
                continue;
            }
            let itself =
                self.cluster.guest_container(node).is_none() && self.cluster.is_named(node);
            let score_of = |rsc: ResourceIx, best: &mut Option<BestScores>| {
                if by_name && itself {
                    self.score_if_available(rsc, node)
                } else {
                    let attribute = colocation.attribute();
                    let value = self.colocation_value(node, attribute, target);
                    self.best_with_value(rsc, attribute, value, best)
                }
            };
            let score = score_of(source, &mut source_best)
                + group.map_or(Score::ZERO, |group| score_of(group, &mut group_best));
            if score == Score::ZERO || factor < 0.0 && score < Score::ZERO && !gives_way(score) {
                continue;
            }
            let before = self.scores.ledger.score(cell);
            if before.value() == WOULD_BE_NEGATIVE {
                continue;
            }
            let delta = crate::basics::values::scaled(factor, score);
            let after = before + delta;
            if only_positive && after < Score::ZERO && before > Score::ZERO {
                *place = self.scores.ledger.begin(Score::new(i64::from(WOULD_BE_NEGATIVE)), cause);
                continue;
            }
            if only_positive && after < Score::ZERO && before == Score::ZERO {
                continue;
            }
            *place = self.scores.ledger.add(cell, delta, cause);
        }
    }

    fn has_single_allowed_node(&self, rsc: ResourceIx) -> bool {
        let candidates = self.scores.candidates(rsc);
        candidates.iter().filter(|n| self.scores.get(rsc, **n) >= Score::ZERO).count() == 1
    }

    /// Returns a resource's score on a node, or `-INFINITY` if the node is not allowed or not
    /// available.
    pub(crate) fn score_if_available(&self, rsc: ResourceIx, node: NodeIx) -> Score {
        if self.scores.allowed(rsc, node) && self.available(node, None, false) {
            self.scores.get(rsc, node)
        } else {
            Score::MINUS_INFINITY
        }
    }

    /// Returns a resource's best score among the nodes on which `attribute` equals `value`.
    /// `cache` holds the result of `best_scores` between calls for the same resource and attribute.
    fn best_with_value(
        &self,
        rsc: ResourceIx,
        attribute: &str,
        value: Option<&str>,
        cache: &mut Option<BestScores>,
    ) -> Score {
        let best_of = |node: NodeIx| self.score_if_available(rsc, node);
        if attribute == "#uname"
            && self.cluster.bundle_of(rsc).is_none()
            && let Some(name) = value
        {
            return self.cluster.find_node(None, Some(name)).map_or(Score::MINUS_INFINITY, best_of);
        }
        let best = cache.get_or_insert_with(|| self.best_scores(rsc, attribute));
        best.get(&value.map(str::to_ascii_lowercase)).copied().unwrap_or(Score::MINUS_INFINITY)
    }

    /// Returns a resource's best score for each value that `attribute` has on its allowed nodes.
    fn best_scores(&self, rsc: ResourceIx, attribute: &str) -> BestScores {
        let mut best = BestScores::new();
        for node in self.scores.candidates(rsc) {
            let value = self.colocation_value(node, attribute, rsc).map(str::to_ascii_lowercase);
            let score = self.score_if_available(rsc, node);
            let known = best.entry(value).or_insert(score);
            *known = score.max(*known);
        }
        best
    }
}

//! Chooses which instances of a promotable clone are promoted.
//!
//! Before the instances are assigned, [`Placing::add_promotion_scores`] adds their promotion scores
//! to their node scores.
//!
//! Afterwards, [`Placing::choose_promoted`] gives each instance a *merit*: its promotion score,
//! adjusted by role-specific locations and colocations. The merits are added to the clone's node
//! scores, together with the preferences of resources colocated with the promoted role. The best
//! instances are then promoted, within the limits `promoted-max` and `promoted-node-max`.

use std::borrow::Cow;
use std::cmp::Ordering;

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::entry::base_name;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::list_sort::list_sort;
use crate::basics::role::Role;
use crate::basics::values::{self, fraction};
use crate::constraints::constrained::{Colocation, Location};
use crate::place::instances::ColocationScores;
use crate::place::placing::Placing;
use crate::place::preferences::MergeFlags;
use crate::state::cluster::QuorumPolicy;
use crate::state::decision::{RecordedScore, ScoreKind};
use crate::state::ledger::{Cause, Cell};

/// The promotion priority of an instance that has no promotion score. Any positive constraint for
/// the promoted role outweighs it.
const DEFAULT_MERIT: i64 = -1;

/// The names of the node attributes that can hold a primitive's promotion score: one for this
/// instance, and one shared by all instances of an anonymous clone.
struct PromotionAttributes {
    rsc: ResourceIx,
    own: String,
    shared: Option<String>,
}

impl Placing {
    /// Adds each instance's positive promotion scores to its node scores.
    pub(crate) fn add_promotion_scores(&mut self, clone: ResourceIx) {
        for instance in self.cluster[clone].children.clone() {
            let mut best = self.merit(instance);
            let attributes = self.promotion_attribute_names(instance);
            for node in self.candidates_in_order(instance) {
                if !self.available(node, None, false) {
                    continue;
                }
                let score = self.promotion_score(&attributes, node).unwrap_or_default();
                if score > Score::ZERO {
                    self.scores.add(instance, node, score, Cause::BuiltIn(BuiltIn::PromotionScore));
                }
                if score > best {
                    best = score;
                    self.set_merit(instance, score, Cause::BuiltIn(BuiltIn::PromotionScore));
                }
            }
        }
    }

    /// Chooses the role of every instance of a promotable clone.
    pub(crate) fn choose_promoted(&mut self, clone: ResourceIx) {
        let locations = self.promoted_locations(clone);
        for instance in self.cluster[clone].children.clone() {
            self.compute_merit(instance, &locations);
        }
        let ranked = self.rank_instances(clone);
        self.cluster[clone].children.clone_from(&ranked);
        let limit = self.cluster[clone].clone_info().map_or(0, |info| info.promoted_max);
        // First count the instances that were left running as promoted on a node whose cluster
        // services are stopped. They cannot be demoted, so they use up `promoted-max`.
        let (left, ranked): (Vec<_>, Vec<_>) =
            ranked.into_iter().partition(|instance| self.is_left_promoted(*instance));
        let limit = limit.saturating_sub(left.len());
        for instance in left {
            self.promote(instance);
        }
        let mut promoted_on: Vec<NodeIx> = Vec::new();
        for instance in ranked {
            let rank = self.rank_of(instance);
            self.record_rank(instance);
            let wanted =
                rank >= Score::ZERO && (promoted_on.len() < limit || !self.cluster[clone].managed);
            let node = wanted
                .then(|| self.node_for_promotion(clone, instance, &promoted_on))
                .flatten()
                .filter(|_| !self.frozen(instance));
            match node {
                Some(node) => {
                    promoted_on.push(node);
                    self.promote(instance);
                }
                None => self.leave_unpromoted(instance),
            }
        }
    }

    fn is_left_promoted(&self, instance: ResourceIx) -> bool {
        self.cluster.family(instance).into_iter().any(|part| {
            let part = &self.cluster[part];
            part.role == Role::Promoted
                && part.running_on.iter().any(|node| self.cluster[*node].left_running)
        })
    }

    /// Computes an instance's promotion priority on its assigned node.
    fn compute_merit(&mut self, instance: ResourceIx, locations: &[Location]) {
        // Treat a started instance as unpromoted. A cloned group in which a member already has a
        // higher role than `Started` keeps its roles.
        if self.cluster.role_of(instance, true) == Role::Started {
            for part in self.cluster.family(instance) {
                if self.cluster[part].role == Role::Started {
                    self.cluster[part].role = Role::Unpromoted;
                }
            }
        }
        // Leave the promotion priority of an unassigned instance unchanged, so that it sorts before
        // assigned instances that must not be promoted.
        let Some(node) = self.assigned_node(instance) else { return };
        let score =
            |this: &Self| this.promotion_score(&this.promotion_attribute_names(instance), node);
        match self.cluster.role_of(instance, false) {
            Role::Unknown | Role::Started => match score(self) {
                Some(score) => {
                    self.set_merit(instance, score, Cause::BuiltIn(BuiltIn::PromotionScore))
                }
                None => {
                    let cause = Cause::BuiltIn(BuiltIn::NoPromotionScore);
                    self.set_merit(instance, Score::new(DEFAULT_MERIT), cause);
                }
            },
            Role::Stopped | Role::Unpromoted => {
                let cause = Cause::BuiltIn(BuiltIn::MustNotPromote);
                self.set_merit(instance, Score::MINUS_INFINITY, cause);
            }
            // Keep the priority. The next role is already `Promoted` only for an unmanaged
            // instance, which stays promoted.
            Role::Promoted => {}
        }
        for location in locations {
            let about_sibling =
                self.cluster[location.resource].parent.is_some() && location.resource != instance;
            let score = location.nodes.iter().find(|(there, _)| *there == node);
            if let (false, Some((_, score))) = (about_sibling, score) {
                self.add_merit(instance, *score, Cause::Location(location.index));
            }
        }
        for index in self.this_with(instance) {
            let colocation = self.colocation(index);
            self.apply_score(instance, colocation.primary, &colocation, true);
        }
    }

    /// Returns the location constraints for the promoted role of a clone, its instances or its
    /// bundle.
    fn promoted_locations(&self, clone: ResourceIx) -> Vec<Location> {
        let instances = &self.cluster[clone].children;
        let bundle = self.cluster.bundle_of(clone);
        let about =
            |rsc: ResourceIx| rsc == clone || instances.contains(&rsc) || Some(rsc) == bundle;
        let all = self.rules.locations.iter();
        all.filter(|l| l.role == Role::Promoted && about(l.resource)).cloned().collect()
    }

    /// Returns the instances of a clone in promotion order.
    ///
    /// The instances' promotion priorities and the preferences of colocated resources are added to
    /// the clone's node scores. They are not removed afterwards, so that dependents of the clone
    /// prefer its promoted instances.
    fn rank_instances(&mut self, clone: ResourceIx) -> Vec<ResourceIx> {
        self.homes[clone.position()].merging = true;
        self.promotion.begun.insert(clone);
        let instances = self.cluster[clone].children.clone();
        for &instance in &instances {
            if let Some((node, merit)) = self.promotion_candidate(instance) {
                self.scores.add(clone, node, merit, Cause::BuiltIn(BuiltIn::InstanceMerit));
            }
        }
        self.add_promoted_colocations(clone);
        if self.lacks_promotion_ticket(clone) {
            self.ban_everywhere(clone, BuiltIn::NoPromotionTicket);
        }
        for &instance in &instances {
            let rank = match self.promotion_candidate(instance) {
                _ if self.stays_promoted(instance) => self.infinite_rank(),
                Some((node, _)) => self.scores.cell(clone, node),
                // Rank an instance without a node last. A colocation may have unassigned it after
                // the clone was placed.
                None if self.assigned_node(instance).is_none() => self.inactive_rank(),
                None => self.merit_cell(instance),
            };
            self.promotion.ranks.insert(instance, rank);
        }
        let mut sorted = instances;
        let mut colocation_scores = ColocationScores::new();
        list_sort(&mut sorted, &mut |a, b| {
            self.compare_for_promotion(*a, *b, &mut colocation_scores)
        });
        self.homes[clone.position()].merging = false;
        sorted
    }

    /// Returns an instance's assigned node and promotion priority, or `None` if it is not eligible
    /// for promotion.
    fn promotion_candidate(&self, instance: ResourceIx) -> Option<(NodeIx, Score)> {
        let node = self.assigned_node(instance)?;
        let merit = if self.cluster.role_of(instance, false) == Role::Promoted {
            Score::INFINITY
        } else {
            self.merit(instance)
        };
        (merit >= Score::ZERO).then_some((node, merit))
    }

    /// Adds the node preferences of resources that are colocated with the clone's promoted role.
    fn add_promoted_colocations(&mut self, clone: ResourceIx) {
        for index in self.with_this(clone) {
            let colocation = self.colocation(index);
            if colocation.primary_role == Role::Promoted && self.has_influence(&colocation, None) {
                let select = MergeFlags::ACTIVE.and(MergeFlags::NONNEGATIVE);
                self.add_colocated_preferences(clone, colocation.dependent, &colocation, select);
            }
        }
    }

    fn add_colocated_preferences(
        &mut self,
        clone: ResourceIx,
        other: ResourceIx,
        colocation: &Colocation,
        select: MergeFlags,
    ) {
        let mut table = Some(self.scores.table(clone));
        let factor = fraction(colocation.score);
        self.add_colocated(other, Some(clone), &mut table, Some(colocation), factor, select);
        if let Some(table) = table {
            self.scores.replace(clone, table);
        }
    }

    fn lacks_promotion_ticket(&self, clone: ResourceIx) -> bool {
        self.rules.tickets.iter().any(|constraint| {
            constraint.resource == clone
                && constraint.role == Role::Promoted
                && self
                    .cluster
                    .tickets
                    .get(&constraint.ticket)
                    .is_none_or(|ticket| !ticket.granted || ticket.standby)
        })
    }

    fn stays_promoted(&self, instance: ResourceIx) -> bool {
        !self.cluster[instance].managed && self.cluster.role_of(instance, false) == Role::Promoted
    }

    fn infinite_rank(&mut self) -> Cell {
        let cause = self.scores.ledger.cause(Cause::BuiltIn(BuiltIn::PromotedUnmanaged));
        self.scores.ledger.begin(Score::INFINITY, cause)
    }

    fn inactive_rank(&mut self) -> Cell {
        let cause = self.scores.ledger.cause(Cause::BuiltIn(BuiltIn::NotActive));
        self.scores.ledger.begin(Score::MINUS_INFINITY, cause)
    }

    /// Orders instances by higher final promotion score, then by higher current role, then by the
    /// order in which they are assigned to nodes.
    fn compare_for_promotion(
        &mut self,
        a: ResourceIx,
        b: ResourceIx,
        colocation_scores: &mut ColocationScores,
    ) -> Ordering {
        let role = |rsc: ResourceIx| self.cluster.role_of(rsc, true);
        self.rank_of(b)
            .cmp(&self.rank_of(a))
            .then_with(|| role(b).cmp(&role(a)))
            .then_with(|| self.compare_instances(a, b, colocation_scores))
    }

    /// Returns an instance's assigned node if the instance can be promoted there.
    fn node_for_promotion(
        &self,
        clone: ResourceIx,
        instance: ResourceIx,
        promoted_on: &[NodeIx],
    ) -> Option<NodeIx> {
        // Every member of a cloned group must be promotable on its node.
        for &child in &self.cluster[instance].children {
            self.node_for_promotion(clone, child, promoted_on)?;
        }
        let node = self.assigned_node(instance)?;
        if !self.cluster[instance].managed {
            let promoted = self.cluster.role_of(instance, true) == Role::Promoted;
            return promoted.then_some(node);
        }
        let limit = self.cluster[clone].clone_info().map_or(0, |info| info.promoted_node_max);
        let there = promoted_on.iter().filter(|other| **other == node).count();
        let fit = self.merit(instance) >= Score::ZERO
            && self.available(node, None, true)
            && self.scores.allowed(clone, node)
            && there < limit;
        fit.then_some(node)
    }

    /// Returns `true` if `no-quorum-policy=freeze` prevents the promotion of an instance.
    fn frozen(&self, instance: ResourceIx) -> bool {
        self.cluster[instance].role < Role::Promoted
            && !self.cluster.quorate
            && self.cluster.properties.quorum_policy == QuorumPolicy::Freeze
    }

    fn promote(&mut self, instance: ResourceIx) {
        for part in self.cluster.family(instance) {
            if self.cluster[part].next_role == Role::Unknown {
                self.cluster[part].next_role = Role::Promoted;
            }
        }
    }

    fn leave_unpromoted(&mut self, instance: ResourceIx) {
        for part in self.cluster.family(instance) {
            let active = !self.placement_view().assigned_nodes(part).is_empty();
            self.cluster[part].next_role = if active { Role::Unpromoted } else { Role::Stopped };
        }
    }

    fn record_rank(&mut self, instance: ResourceIx) {
        let node = self.assigned_node(instance);
        let cell = self.promotion.rank(instance).unwrap_or(Cell::EMPTY);
        if let Some(merit) = self.promotion.merits.get(&instance) {
            self.record.note_merit(instance, *merit);
        }
        self.record.add_score(RecordedScore {
            what: ScoreKind::Promotion,
            rsc: instance,
            node,
            cell,
        });
    }

    fn rank_of(&self, instance: ResourceIx) -> Score {
        self.promotion.rank(instance).map_or(Score::ZERO, |rank| self.scores.ledger.score(rank))
    }

    /// Returns an instance's current promotion priority.
    pub(crate) fn merit(&self, instance: ResourceIx) -> Score {
        match self.promotion.merits.get(&instance) {
            Some(cell) => self.scores.ledger.score(*cell),
            None => Score::new(self.cluster[instance].priority),
        }
    }

    fn merit_cell(&mut self, instance: ResourceIx) -> Cell {
        if let Some(known) = self.promotion.merits.get(&instance) {
            return *known;
        }
        let cause = self.scores.ledger.cause(Cause::BuiltIn(BuiltIn::Priority));
        self.scores.ledger.begin(Score::new(self.cluster[instance].priority), cause)
    }

    fn set_merit(&mut self, instance: ResourceIx, score: Score, cause: Cause) {
        let cause = self.scores.ledger.cause(cause);
        let cell = self.scores.ledger.begin(score, cause);
        self.promotion.merits.insert(instance, cell);
    }

    /// Adds `score` to a resource's promotion priority.
    ///
    /// For a group member, the score is also added to the group, and the result becomes the
    /// priority of the member's actions.
    pub(crate) fn adjust_merit(&mut self, rsc: ResourceIx, score: Score, cause: Cause) {
        self.add_merit(rsc, score, cause);
        if let Some(group) = self.cluster[rsc].parent.filter(|p| self.cluster[*p].is_group()) {
            self.cluster[rsc].priority = i64::from(self.merit(rsc).value());
            self.add_merit(group, score, cause);
        }
    }

    fn add_merit(&mut self, instance: ResourceIx, score: Score, cause: Cause) {
        let cell = self.merit_cell(instance);
        let cause = self.scores.ledger.cause(cause);
        let cell = self.scores.ledger.add(cell, score, cause);
        self.promotion.merits.insert(instance, cell);
    }

    /// Returns the names of the promotion score attributes for each primitive in an instance.
    fn promotion_attribute_names(&self, instance: ResourceIx) -> Vec<PromotionAttributes> {
        let family = self.cluster.family(instance).into_iter();
        let agents = family.filter(|part| self.cluster[*part].children.is_empty());
        let attributes = agents.map(|rsc| {
            let name = self.cluster[rsc].history_id();
            let base = base_name(&self.cluster[rsc].id);
            let shared = self.cluster.anonymous(rsc) && base != name;
            let attribute = |name: &str| ["master-", name].concat();
            PromotionAttributes {
                rsc,
                own: attribute(name),
                shared: shared.then(|| attribute(base)),
            }
        });
        attributes.collect()
    }

    /// Returns an instance's promotion score on a node, or `None` if none is set.
    ///
    /// The score of a cloned group is the sum of its members' scores.
    fn promotion_score(&self, attributes: &[PromotionAttributes], node: NodeIx) -> Option<Score> {
        let scores = attributes.iter().filter_map(|attributes| {
            if !self.promotion_score_counts(attributes.rsc, node) {
                return None;
            }
            let text =
                self.promotion_attribute(attributes.rsc, node, &attributes.own).or_else(|| {
                    let shared = attributes.shared.as_deref()?;
                    self.promotion_attribute(attributes.rsc, node, shared)
                })?;
            Some(values::score(text).unwrap_or_default())
        });
        scores.reduce(|sum, score| sum + score)
    }

    fn promotion_attribute(
        &self,
        instance: ResourceIx,
        node: NodeIx,
        attribute: &str,
    ) -> Option<&str> {
        if self.home(instance).provisional {
            self.cluster.attribute_for(node, attribute, Some(instance))
        } else {
            self.node_value(node, attribute, instance)
        }
    }

    /// Returns `true` if the promotion score attribute on a node applies to this instance.
    ///
    /// Anonymous instances share the attribute. It applies to the instance that is active on the
    /// node, or to all instances if the node is known to run none. It also applies if the
    /// instance's state is unknown on all nodes, because it may be a permanent attribute.
    fn promotion_score_counts(&self, instance: ResourceIx, node: NodeIx) -> bool {
        if self.scores.get(instance, node) < Score::ZERO {
            return false;
        }
        let here = &self.cluster[instance];
        if here.running_on.is_empty() && here.known_on.is_empty() {
            return true;
        }
        if !self.cluster.anonymous(instance) {
            return here.running_on.contains(&node) || here.known_on.contains(&node);
        }
        let siblings = self.siblings(instance);
        let active = |sibling: &&ResourceIx| self.cluster[**sibling].running_on.contains(&node);
        let known = |sibling: &ResourceIx| self.cluster[*sibling].known_on.contains(&node);
        match siblings.iter().find(active) {
            Some(active) => *active == instance,
            None => siblings.iter().any(known),
        }
    }

    /// Returns the counterparts of a primitive in all instances of its clone, including the
    /// primitive itself.
    fn siblings(&self, instance: ResourceIx) -> Cow<'_, [ResourceIx]> {
        let Some(clone) = self.cluster.clone_of(instance) else { return vec![instance].into() };
        if self.cluster[instance].parent == Some(clone) {
            return self.cluster[clone].children.as_slice().into();
        }
        let base = base_name(&self.cluster[instance].id);
        let mut family: Vec<_> = self.cluster.family(clone).into_iter().collect();
        family.retain(|part| {
            self.cluster[*part].is_primitive() && base_name(&self.cluster[*part].id) == base
        });
        family.into()
    }

    /// Updates the dependent's node scores for a colocation whose primary is a clone in the
    /// promoted or unpromoted role.
    pub(crate) fn follow_role(
        &mut self,
        dependent: ResourceIx,
        primary: ResourceIx,
        colocation: &Colocation,
    ) {
        let mut places = Vec::new();
        for instance in self.cluster[primary].children.clone() {
            let Some(node) = self.assigned_node(instance) else { continue };
            if self.cluster.role_of(instance, false) != colocation.primary_role {
                continue;
            }
            if !colocation.score.is_infinite() {
                self.add_score_to_matching_nodes(dependent, primary, node, colocation);
            }
            places.push((node, self.score_on_assigned_node(instance)));
        }
        // A mandatory colocation restricts the dependent to the nodes found above, unless it is
        // between two promoted roles. That affects only promotion, not where instances start.
        let both_promoted = colocation.dependent_role == Role::Promoted
            && colocation.primary_role == Role::Promoted;
        if colocation.score.is_infinite() && !both_promoted {
            self.restrict_to_nodes(dependent, primary, &places, colocation);
        }
    }

    /// Returns an instance's score on its assigned node. For a group, returns the score of its
    /// first assigned member. For an unmanaged resource, returns the node's own score.
    fn score_on_assigned_node(&self, instance: ResourceIx) -> Score {
        let family = self.cluster.family(instance);
        let score = |part: ResourceIx| {
            let one = &self.cluster[part];
            let node = self.home(part).node.filter(|_| one.is_primitive())?;
            Some(if one.managed { self.scores.get(part, node) } else { self.cluster[node].score })
        };
        family.into_iter().find_map(score).unwrap_or_default()
    }

    /// Adds a colocation's score to each of the dependent's allowed nodes that has the same value
    /// as `node` for the colocation's node attribute.
    fn add_score_to_matching_nodes(
        &mut self,
        dependent: ResourceIx,
        primary: ResourceIx,
        node: NodeIx,
        colocation: &Colocation,
    ) {
        let attribute = colocation.attribute();
        let value = self.colocation_value(node, attribute, primary).map(str::to_owned);
        let cause = Cause::Colocation(colocation.index, primary);
        for candidate in self.scores.candidates(dependent) {
            let own = self.colocation_value(candidate, attribute, dependent);
            if crate::place::colocate::values_match(own, value.as_deref()) {
                self.scores.add(dependent, candidate, colocation.score, cause);
            }
        }
    }

    /// Adjusts the promotion priority of `dependent`, which is already assigned to a node,
    /// according to its colocation with a role of the clone `primary`.
    pub(crate) fn follow_role_by_merit(
        &mut self,
        dependent: ResourceIx,
        primary: ResourceIx,
        colocation: &Colocation,
    ) {
        let cause = Cause::Colocation(colocation.index, primary);
        if self.has_partner_in_role(dependent, primary, colocation) {
            self.adjust_merit(dependent, colocation.score, cause);
        } else if colocation.score.is_infinite() {
            self.adjust_merit(dependent, Score::MINUS_INFINITY, cause);
        }
    }

    /// Returns `true` if the dependent's node has an instance of the primary in the role that the
    /// colocation requires. If the colocation sets `node-attribute`, any node with the same value
    /// of that attribute counts.
    fn has_partner_in_role(
        &self,
        dependent: ResourceIx,
        primary: ResourceIx,
        colocation: &Colocation,
    ) -> bool {
        let role = colocation.primary_role;
        let node = self.assigned_node(dependent);
        let Some((attribute, node)) = colocation.node_attribute.as_deref().zip(node) else {
            return self
                .placement_view()
                .find_compatible_instance(dependent, primary, Some(role), false)
                .is_some();
        };
        let own = self.colocation_value(node, attribute, dependent);
        let instances = self.cluster[primary].children.iter().copied();
        instances
            .filter(|&instance| {
                !self.cluster.is_blocked(instance) && self.cluster.role_of(instance, false) == role
            })
            .filter_map(|instance| self.assigned_node(instance))
            .any(|other| {
                crate::place::colocate::values_match(
                    own,
                    self.colocation_value(other, attribute, primary),
                )
            })
    }
}

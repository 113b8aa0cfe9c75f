//! Phase 3: assigns each resource to a node.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{ColocationIx, NodeIx, ResourceIx};
use crate::basics::list_sort::list_sort;
use crate::basics::role::Role;
use crate::constraints::constrained::{Colocation, Constrained};
use crate::place::placing::{Placed, Placing};
use crate::state::cluster::{Placement, QuorumPolicy, Variant};
use crate::state::decision::{DecisionReason, Record, RecordedScore, ScoreKind};
use crate::state::ledger::Table;
use crate::state::placement_view::Assignment;

/// Assigns every resource and records the scores behind each decision.
pub(crate) fn place(constrained: Constrained, record: Record) -> Placed {
    let Constrained { cluster, book, scores, rules } = constrained;
    let home = Assignment { node: None, provisional: true, assigning: false, merging: false };
    let mut placing = Placing {
        homes: vec![home; cluster.resources.len()],
        counts: vec![0; cluster.nodes.len()],
        free: cluster.nodes.iter().map(|node| node.utilization.clone()).collect(),
        promotion: crate::place::placing::Promotion::default(),
        surveys: crate::place::survey::Surveys::default(),
        record,
        cluster,
        book,
        scores,
        rules,
    };
    if placing.cluster.properties.placement != Placement::Default {
        placing.sort_by_placement();
    }
    placing.note_capacity("Original");
    // Assign remote connections first, because their assignment determines which remote nodes are
    // available.
    for remotes in [true, false] {
        for rsc in placing.cluster.top.clone() {
            let one = &placing.cluster[rsc];
            if one.is_remote == remotes {
                let prefer = if remotes { one.migration_target } else { None };
                placing.assign(rsc, prefer, true);
            }
        }
    }
    placing.note_capacity("Remaining");
    let Placing {
        cluster,
        book,
        scores,
        rules,
        homes,
        counts,
        free,
        record,
        promotion: _,
        surveys: _,
    } = placing;
    Placed { cluster, book, scores, rules, homes, counts, free, record }
}

impl Placing {
    /// Records the node scores of a resource and its descendants for `--show-scores` output,
    /// labelled with `step`.
    pub(crate) fn record_scores(&mut self, rsc: ResourceIx, step: &'static str) {
        if self.cluster[rsc].removed || !self.record.wanted() {
            return;
        }
        for node in self.candidates_in_order(rsc) {
            let cell = self.scores.cell(rsc, node);
            self.record.add_score(RecordedScore {
                what: ScoreKind::Node(step),
                rsc,
                node: Some(node),
                cell,
            });
        }
        for child in self.cluster[rsc].children.clone() {
            self.record_scores(child, step);
        }
    }

    /// Assigns a resource to a node, after assigning the resources that it depends on.
    pub(crate) fn assign(
        &mut self,
        rsc: ResourceIx,
        prefer: Option<NodeIx>,
        stop_if_fail: bool,
    ) -> Option<NodeIx> {
        match self.cluster[rsc].variant {
            Variant::Primitive => self.assign_primitive(rsc, prefer, stop_if_fail),
            Variant::Group { .. } => self.assign_group(rsc, prefer, stop_if_fail),
            Variant::Clone(_) => self.assign_clone(rsc, prefer, stop_if_fail),
            Variant::Bundle(_) => self.assign_bundle(rsc, prefer, stop_if_fail),
        }
    }

    fn assign_group(
        &mut self,
        rsc: ResourceIx,
        prefer: Option<NodeIx>,
        stop_if_fail: bool,
    ) -> Option<NodeIx> {
        if !self.home(rsc).provisional {
            return self.home(rsc).node;
        }
        if self.home(rsc).assigning {
            return None;
        }
        let members = self.cluster[rsc].children.clone();
        let Some(&first) = members.first() else {
            self.homes[rsc.position()].provisional = false;
            return None;
        };
        self.homes[rsc.position()].assigning = true;
        self.cluster[rsc].role = self.cluster[first].role;
        self.record_scores(rsc, "pcmk__group_assign");
        let mut node = None;
        for member in members {
            let assigned = self.assign(member, prefer, stop_if_fail);
            node = node.or(assigned);
        }
        self.cluster[rsc].next_role = self.cluster[first].next_role;
        let home = &mut self.homes[rsc.position()];
        home.assigning = false;
        home.provisional = false;
        match self.cluster[rsc].variant {
            Variant::Group { colocated: true, .. } => node,
            _ => None,
        }
    }

    fn assign_primitive(
        &mut self,
        rsc: ResourceIx,
        prefer: Option<NodeIx>,
        stop_if_fail: bool,
    ) -> Option<NodeIx> {
        if let Some(parent) = self.cluster[rsc].parent
            && !self.home(parent).assigning
        {
            self.assign(parent, prefer, stop_if_fail);
        }
        if !self.home(rsc).provisional {
            return self.home(rsc).node;
        }
        if self.home(rsc).assigning {
            return None;
        }
        self.homes[rsc.position()].assigning = true;
        let this_with = self.this_with(rsc);
        let with_this = self.with_this(rsc);
        // Apply mandatory colocations first, so that as many as possible are satisfied.
        for mandatory in [true, false] {
            for &colocation in &this_with {
                if self.rules[colocation].mandatory() == mandatory {
                    self.apply_this_with(colocation, rsc);
                }
            }
            for &colocation in &with_this {
                if self.rules[colocation].mandatory() == mandatory {
                    self.add_dependents_scores(colocation, rsc);
                }
            }
        }
        if self.cluster[rsc].is_remote {
            self.ban_cut_off_routers(rsc);
        }
        let one = &self.cluster[rsc];
        if one.next_role == Role::Stopped {
            self.ban_everywhere(rsc, BuiltIn::MustStop);
        } else if one.next_role > one.role
            && !self.cluster.quorate
            && self.cluster.properties.quorum_policy == QuorumPolicy::Freeze
        {
            self.cluster[rsc].next_role = self.cluster[rsc].role;
        }
        self.record_scores(rsc, "pcmk__primitive_assign");
        if self.cluster.properties.fencing && !self.cluster.has_fencing_device {
            self.cluster[rsc].managed = false;
        }
        if !self.cluster[rsc].managed {
            self.cluster[rsc].next_role = self.cluster[rsc].role;
            let node = self.cluster.current_node(rsc);
            self.assign_to(rsc, node, true, stop_if_fail);
        } else if !self.assign_last_router(rsc) {
            if self.cluster.properties.stop_all {
                self.assign_to(rsc, None, true, stop_if_fail);
            } else {
                self.assign_best(rsc, prefer, stop_if_fail);
            }
        }
        self.homes[rsc.position()].assigning = false;
        if self.cluster[rsc].is_remote {
            self.connection_assigned(rsc);
        }
        self.home(rsc).node
    }

    /// Returns a resource's allowed nodes, best first.
    pub(crate) fn sorted_nodes(&self, rsc: ResourceIx, active: Option<NodeIx>) -> Vec<NodeIx> {
        self.placement_view().sorted_nodes(rsc, active)
    }

    fn assign_best(&mut self, rsc: ResourceIx, prefer: Option<NodeIx>, stop_if_fail: bool) {
        let roomiest = self.ban_small_nodes(rsc);
        if self.record.wanted() && self.cluster.properties.placement != Placement::Default {
            for node in self.candidates_in_order(rsc) {
                let cell = self.scores.cell(rsc, node);
                let what = ScoreKind::Decision;
                self.record.add_score(RecordedScore { what, rsc, node: Some(node), cell });
            }
        }
        let prefer = prefer.or(roomiest);
        let current = self.cluster.current_node(rsc);
        let best = self.placement_view().best_node(rsc, current, |_| true);
        let score = |node: NodeIx| self.scores.get(rsc, node);
        let mut chosen = prefer.filter(|prefer| {
            self.scores.allowed(rsc, *prefer)
                && best.is_some_and(|best| score(*prefer) >= score(best))
                && self.available(*prefer, Some(score(*prefer)), false)
        });
        if let (None, Some(best)) = (chosen, best) {
            chosen = Some(best);
            let unique_instance = self.cluster[rsc]
                .parent
                .is_some_and(|p| self.cluster[p].is_clone() && self.cluster[p].unique);
            if !unique_instance
                && score(best) > Score::ZERO
                && self.available(best, None, false)
                && let Some(running) = current
            {
                let equal = self.scores.allowed(rsc, running) && score(running) == score(best);
                if equal && self.available(running, None, false) {
                    chosen = Some(running);
                }
            }
        }
        if let (Some(chosen), true) = (chosen, self.record.wanted()) {
            let nodes = self.sorted_nodes(rsc, current);
            let score = |node: NodeIx| self.scores.get(rsc, node);
            let equal = nodes.into_iter().find(|node| {
                *node != chosen
                    && score(*node) == score(chosen)
                    && self.available(*node, None, false)
            });
            let decided = equal.map_or(DecisionReason::Score, |other| {
                self.decided_by(chosen, other, current, prefer)
            });
            self.record.decide(rsc, (decided, equal));
        }
        self.assign_to(rsc, chosen, false, stop_if_fail);
    }

    /// Returns the tie-breaker that selected `chosen` over `other`, which has the same score.
    fn decided_by(
        &self,
        chosen: NodeIx,
        other: NodeIx,
        current: Option<NodeIx>,
        prefer: Option<NodeIx>,
    ) -> DecisionReason {
        if prefer == Some(chosen) {
            return DecisionReason::Preferred;
        }
        let placement = self.cluster.properties.placement;
        let count = |node: NodeIx| self.counts[node.position()];
        if placement == Placement::Balanced
            && crate::state::placement_view::compare_capacity(
                &self.free[chosen.position()],
                &self.free[other.position()],
            )
            .is_lt()
        {
            DecisionReason::Capacity
        } else if placement != Placement::Minimal && count(chosen) < count(other) {
            DecisionReason::Count
        } else if current == Some(chosen) {
            DecisionReason::Current
        } else {
            DecisionReason::Name
        }
    }

    /// Assigns a resource and its descendants to `node`, or to no node. Returns `true` if an
    /// assignment changed.
    pub(crate) fn assign_to(
        &mut self,
        rsc: ResourceIx,
        node: Option<NodeIx>,
        force: bool,
        stop_if_fail: bool,
    ) -> bool {
        let children = self.cluster[rsc].children.clone();
        if !children.is_empty() {
            let mut changed = false;
            for child in children {
                changed |= self.assign_to(child, node, force, stop_if_fail);
            }
            return changed;
        }
        let mut node = node;
        if let (false, Some(wanted)) = (force, node) {
            let score = self.scores.get(rsc, wanted);
            // Assume that a guest node is up. If it cannot start, its actions become unrunnable
            // later.
            let usable = self.cluster.is_guest(wanted) || self.available(wanted, None, false);
            if !usable || score < Score::ZERO {
                if stop_if_fail {
                    self.cluster[rsc].next_role = Role::Stopped;
                }
                node = None;
            }
        }
        let changed = self.home(rsc).node != node;
        self.unassign(rsc);
        self.homes[rsc.position()].provisional = false;
        let Some(node) = node else {
            // Stop the unassigned resource only with `stop_if_fail`. Without it, the caller is
            // merely trying to keep a clone instance on its node, so existing actions must stay
            // unchanged. Members of a cloned group are not tried a second time.
            if stop_if_fail {
                self.cluster[rsc].next_role = Role::Stopped;
                self.book.force_stop(rsc);
            }
            return changed;
        };
        self.homes[rsc.position()].node = Some(node);
        self.counts[node.position()] += 1;
        self.consume(node, rsc, 1);
        self.note_use(rsc, node);
        changed
    }

    /// Undoes the assignment of a resource and its descendants.
    pub(crate) fn unassign(&mut self, rsc: ResourceIx) {
        for part in self.cluster.family(rsc) {
            let home = &mut self.homes[part.position()];
            home.provisional = true;
            let Some(old) = home.node.take() else { continue };
            if self.cluster[part].is_primitive() {
                self.counts[old.position()] -= 1;
                self.consume(old, part, -1);
            }
        }
    }

    /// Returns the node that a resource is assigned to, or `None` unless there is exactly one.
    pub(crate) fn assigned_node(&self, rsc: ResourceIx) -> Option<NodeIx> {
        self.placement_view().assigned_node(rsc)
    }

    fn sort_by_placement(&mut self) {
        let mut nodes = self.cluster.node_order.clone();
        let free = self.free.clone();
        let balanced = self.cluster.properties.placement == Placement::Balanced;
        list_sort(&mut nodes, &mut |a: &NodeIx, b: &NodeIx| {
            let score = |n: NodeIx| {
                if self.available(n, None, false) {
                    self.cluster[n].score
                } else {
                    Score::MINUS_INFINITY
                }
            };
            let by_score = score(*b).cmp(&score(*a));
            if by_score.is_ne() || !balanced {
                return by_score;
            }
            crate::state::placement_view::compare_capacity(&free[a.position()], &free[b.position()])
        });
        let mut top = self.cluster.top.clone();
        let mut tables: BTreeMap<ResourceIx, Table> = BTreeMap::new();
        for &rsc in &top {
            let mut table: Option<Table> = None;
            self.add_colocated(
                rsc,
                None,
                &mut table,
                None,
                1.0,
                crate::place::preferences::MergeFlags::THIS_WITH,
            );
            tables.insert(rsc, table.unwrap_or_default());
        }
        let score = |rsc: &ResourceIx, node: NodeIx| {
            let cell = tables.get(rsc).map_or(crate::state::ledger::Cell::ABSENT, |table| {
                crate::state::ledger::cell_of(table, node)
            });
            self.scores.ledger.score(cell)
        };
        list_sort(&mut top, &mut |a, b| {
            let priority = |rsc: &ResourceIx| self.cluster[*rsc].priority;
            let by_priority = priority(b).cmp(&priority(a));
            if by_priority.is_ne() {
                return by_priority;
            }
            let current = |rsc: &ResourceIx| {
                self.cluster
                    .current_node(*rsc)
                    .map_or(Score::MINUS_INFINITY, |node| score(rsc, node))
            };
            let by_current = current(b).cmp(&current(a));
            if by_current.is_ne() {
                return by_current;
            }
            nodes
                .iter()
                .map(|node| score(b, *node).cmp(&score(a, *node)))
                .find(|order| order.is_ne())
                .unwrap_or(std::cmp::Ordering::Equal)
        });
        self.cluster.top = top;
    }

    /// Returns the colocation as an `Arc`, so that the caller can hold it while mutating `self`.
    pub(crate) fn colocation(&self, index: ColocationIx) -> Arc<Colocation> {
        Arc::clone(&self.rules.colocations[index.position()])
    }
}

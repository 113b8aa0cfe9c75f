//! Faults that hit several nodes: the loss of one half, a split into halves, and the loss of one
//! node after another.

use model::NodeId;

use crate::invariants::healthy_node::Harm;
use crate::state::partitions::Split;
use crate::step::Step;
use crate::world::{SimEvent, World};

impl World {
    /// Returns `node` and random other nodes, together half of the cluster, rounded up or down.
    pub(crate) fn half_with(&mut self, node: NodeId) -> Vec<NodeId> {
        let mut half = vec![node];
        let size = (self.hosts.len() + usize::from(self.random.permille(300))) / 2;
        while half.len() < size {
            let other = self.any_other_node(node);
            if !half.contains(&other) {
                half.push(other);
            }
        }
        half
    }

    /// Cuts the power of half of the nodes, including `node`, at nearly the same time.
    pub(crate) fn lose_half(&mut self, node: NodeId) {
        let half = self.half_with(node);
        self.note_even_split(&half);
        self.lose_together(&half);
    }

    /// Cuts the power of `node` and of the members of its view, and boots all hosts that are off.
    /// Those hosts may lack the changes that the lost nodes have acknowledged.
    pub(crate) fn swap_sides(&mut self, node: NodeId) {
        let view = self.host(node).core.as_ref().map(|daemon| daemon.core.view());
        let side: Vec<NodeId> = view.iter().flat_map(|view| view.members.keys().copied()).collect();
        self.boot_all();
        self.lose_together(&side);
    }

    /// Boots all hosts that are off, even if they were meant to stay off for longer.
    pub(crate) fn boot_all(&mut self) {
        for node in self.ids() {
            self.host(node).stays_off_until = 0;
            self.power_on(node);
        }
    }

    fn lose_together(&mut self, nodes: &[NodeId]) {
        let until = self.draw_end(1_500, 20_000);
        let spread_ms = self.random.weighted(&[(2, 1), (1, 300)]);
        for node in nodes.iter().copied() {
            self.causes.mark_affected(node);
            let after = self.random.below(spread_ms);
            self.after(after, SimEvent::Blackout { node, until });
        }
    }

    /// Cuts the power of one node after another, starting with `first`, until one node is left. All
    /// of them return at the end.
    pub(crate) fn lose_one_by_one(&mut self, first: NodeId) {
        let mut order = self.ids();
        order.sort_by_cached_key(|id| (*id != first, self.random.number()));
        order.pop();
        let gap_ms = self.random.between(1_000, 12_000);
        let ms = gap_ms * order.len() as u64;
        let until = self.draw_end(ms, ms + 4_000);
        for (at, node) in (0..).zip(order) {
            self.after(at * gap_ms, SimEvent::NextLoss { node, until });
        }
    }

    /// Cuts the power of a node as a further fault.
    pub(crate) fn next_loss(&mut self, node: NodeId, until: u64) {
        self.causes.note(self.now, node, Harm::Serious);
        self.blackout(node, until);
    }

    /// Cuts the power of a host. Not even a fence device can switch it on before `until`.
    pub(crate) fn blackout(&mut self, node: NodeId, until: u64) {
        self.power_off(node, "its power went");
        self.host(node).stays_off_until = until;
        let at = until + self.random.below(1_500);
        self.at(at, SimEvent::PowerOn { node });
    }

    /// Counts a new DC that is the first of its generation, if at most half of the nodes are with
    /// it.
    pub(crate) fn observe_generation(&mut self, dc: NodeId) {
        let Some(daemon) = &self.host(dc).core else { return };
        let (generation, members) =
            (daemon.core.consensus().generation(), daemon.core.view().members.len());
        let is_new = generation > self.generation;
        self.generation = self.generation.max(generation);
        if is_new && 2 * members <= self.hosts.len() {
            self.note(|| format!("n{dc} goes on in generation {}", generation.0));
            self.counts.halves_went_on += u64::from(members > 1);
            self.counts.nodes_went_on += u64::from(members == 1);
            self.write(dc);
            self.reach_step(Step::WentOn, dc, dc);
        }
    }

    /// Records that a fault separates `side` from the other nodes, if those are as many.
    pub(crate) fn note_even_split(&mut self, side: &[NodeId]) {
        if 2 * side.len() == self.hosts.len() {
            self.counts.even_splits += 1;
            if self.setting.device.is_some() && !self.setting.ignores_quorum() {
                self.causes.note_split(Split::new(side, self.now));
            }
        }
    }
}

//! Who leaves: this node, and, where it decides, the others.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, View};

use crate::core::message::ToolId;

/// Between two attempts to tell the DC, or to hand over.
const RETRY_MS: u64 = 300;

/// How long those who were all asked to leave wait, drained, for one who does not ask.
const STRAGGLER_MS: u64 = 10_000;

/// Who leaves, on both sides.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Leaving {
    /// This node's own wish.
    mine: Option<Wish>,
    /// As DC: who asked, and whether everybody was asked.
    asked: BTreeMap<NodeId, bool>,
    /// As DC: who is drained.
    drained: BTreeSet<NodeId>,
    /// As DC: who is drained, and the log had no time for it.
    put_off: BTreeSet<NodeId>,
    /// As DC: who was let go.
    released: BTreeSet<NodeId>,
    /// As DC: since when all who asked are drained, and somebody else has not asked.
    straggling: Option<Monotonic>,
    /// The view that the group holds, while this node has counted itself out of it.
    counted_out_of: Option<View>,
}

#[derive(Clone, Debug)]
struct Wish {
    all: bool,
    since: Monotonic,
    tools: Vec<ToolId>,
    /// When to tell the DC (again).
    tell_at: Monotonic,
    /// The DC that was told.
    told: Option<NodeId>,
    /// A hand-over is under way, to whom.
    handing_over: Option<NodeId>,
    /// Who did not take over.
    unfit: BTreeSet<NodeId>,
    /// Since when there is nobody to tell.
    helpless: Option<Monotonic>,
    done: bool,
}

impl Wish {
    fn new(now: Monotonic) -> Self {
        Self {
            all: false,
            since: now,
            tools: Vec::new(),
            tell_at: now,
            told: None,
            handing_over: None,
            unfit: BTreeSet::new(),
            helpless: None,
            done: false,
        }
    }
}

/// This node's own wish.
impl Leaving {
    /// Tells whether this node wants to leave.
    pub(in crate::core) fn is_wished(&self) -> bool {
        self.mine.is_some()
    }

    /// This node wants to leave.
    pub(in crate::core) fn wish(&mut self, now: Monotonic) {
        self.mine.get_or_insert_with(|| Wish::new(now));
    }

    /// A tool wants this node to leave, and is answered when it may go; with `all`, every node was asked.
    pub(in crate::core) fn wish_for_tool(&mut self, now: Monotonic, tool: ToolId, all: bool) {
        let wish = self.mine.get_or_insert_with(|| Wish::new(now));
        wish.all |= all;
        wish.tools.push(tool);
    }

    /// Returns for how long this node has wanted to leave, if there is a step to do now.
    pub(in crate::core) fn due(&self, now: Monotonic, dc: Option<NodeId>) -> Option<u64> {
        let wish = self.mine.as_ref()?;
        let waits = wish.tell_at > now && wish.told == dc;
        let is_due = !wish.done && !waits && wish.handing_over.is_none();
        is_due.then(|| now.since(wish.since))
    }

    /// Notes that a step is done now; returns whether every node was asked to leave.
    pub(in crate::core) fn step(&mut self, now: Monotonic, dc: Option<NodeId>) -> bool {
        let Some(wish) = &mut self.mine else { return false };
        if dc.is_some() {
            wish.helpless = None;
        }
        wish.tell_at = now + RETRY_MS;
        wish.all
    }

    /// Notes that a DC is told; telling the same one again is harmless and heals a lost message.
    pub(in crate::core) fn tell(&mut self, dc: NodeId) {
        if let Some(wish) = &mut self.mine {
            wish.told = Some(dc);
        }
    }

    /// Notes that another node is to lead before this one leaves.
    pub(in crate::core) fn hand_over(&mut self, to: NodeId) {
        if let Some(wish) = &mut self.mine {
            wish.handing_over = Some(to);
        }
    }

    /// The hand-over came to an end; who refused it, or did not take over in time, is not asked
    /// again.
    pub(in crate::core) fn hand_over_ended(&mut self, refused: bool) {
        if let Some(wish) = &mut self.mine
            && let Some(successor) = wish.handing_over.take()
            && refused
        {
            wish.unfit.insert(successor);
        }
    }

    /// Tells whether a node may lead after this one.
    pub(in crate::core) fn may_succeed(&self, node: NodeId) -> bool {
        let is_unfit = self.mine.as_ref().is_some_and(|wish| wish.unfit.contains(&node));
        !self.asked.contains_key(&node) && !is_unfit
    }

    /// Returns for how long there has been nobody to tell.
    pub(in crate::core) fn helpless_ms(&mut self, now: Monotonic) -> u64 {
        self.mine.as_mut().map_or(0, |wish| now.since(*wish.helpless.get_or_insert(now)))
    }

    /// There is somebody to tell, or soon will be.
    pub(in crate::core) fn is_not_helpless(&mut self) {
        if let Some(wish) = &mut self.mine {
            wish.helpless = None;
        }
    }

    /// This node counts itself out of a view; false if it has done so.
    pub(in crate::core) fn count_out(&mut self, of: &View) -> bool {
        let first = self.counted_out_of.is_none();
        self.counted_out_of.get_or_insert_with(|| of.clone());
        first
    }

    /// Returns the view that this node has counted itself out of; it counts itself in again.
    pub(in crate::core) fn count_in(&mut self) -> Option<View> {
        self.counted_out_of.take()
    }

    /// Notes that this node may go; returns the tools that are to be answered, once.
    pub(in crate::core) fn finish(&mut self) -> Option<Vec<ToolId>> {
        let wish = self.mine.as_mut().filter(|wish| !wish.done)?;
        wish.done = true;
        Some(std::mem::take(&mut wish.tools))
    }
}

/// What a node that decides knows of those who leave.
impl Leaving {
    /// A node asks to leave; false if it has done so.
    pub(in crate::core) fn ask(&mut self, node: NodeId, all: bool) -> bool {
        self.asked.insert(node, all).is_none()
    }

    /// Nothing runs on a node any more; returns whether it waits for the others.
    pub(in crate::core) fn drain(&mut self, node: NodeId) -> bool {
        self.drained.insert(node);
        self.asked.get(&node).copied().unwrap_or_default()
    }

    /// The log had no time for a drained node, which asks again soon.
    pub(in crate::core) fn put_off(&mut self, node: NodeId) {
        self.put_off.insert(node);
    }

    /// Tells, once, that the log is to be asked again for a node.
    pub(in crate::core) fn was_put_off(&mut self, node: NodeId) -> bool {
        self.put_off.remove(&node)
    }

    /// Lets a node go.
    pub(in crate::core) fn release(&mut self, node: NodeId) {
        self.released.insert(node);
    }

    pub(in crate::core) fn is_released(&self, node: NodeId) -> bool {
        self.released.contains(&node)
    }

    pub(in crate::core) fn has_released(&self) -> bool {
        !self.released.is_empty()
    }

    /// Tells whether every member was asked to leave, and nothing runs there any more.
    pub(in crate::core) fn all_drained(&self, view: &View) -> bool {
        let is_ready = |node: &NodeId| {
            self.asked.get(node).copied().unwrap_or_default() && self.drained.contains(node)
        };
        view.members.keys().all(is_ready)
    }

    /// Everybody was asked to leave, and somebody who is here has not passed that on. The others do not
    /// wait for it for ever: returns who leaves alone now. This node, as one of several, hands over first.
    pub(in crate::core) fn take_drained(&mut self, now: Monotonic, me: NodeId) -> Vec<NodeId> {
        let mut with_all: Vec<NodeId> =
            self.asked.iter().filter(|(_, all)| **all).map(|(node, _)| *node).collect();
        if with_all.is_empty() || !with_all.iter().all(|node| self.drained.contains(node)) {
            self.straggling = None;
            return Vec::new();
        }
        let since = *self.straggling.get_or_insert(now);
        if now.since(since) < STRAGGLER_MS {
            return Vec::new();
        }
        self.straggling = None;
        if with_all.contains(&me) {
            self.asked.remove(&me);
            self.mine.iter_mut().for_each(|wish| wish.all = false);
        }
        with_all.retain(|node| *node != me);
        self.asked.extend(with_all.iter().map(|node| (*node, false)));
        with_all
    }

    /// The log does not let a node go yet: it asks again.
    pub(in crate::core) fn refuse(&mut self, node: NodeId) {
        self.asked.remove(&node);
        self.drained.remove(&node);
        self.put_off.remove(&node);
    }

    /// A node's daemon has started again: what its former incarnation asked is void.
    pub(in crate::core) fn forget(&mut self, node: NodeId) {
        self.refuse(node);
        self.released.remove(&node);
    }

    /// A node is not here any more, or another node decides: what was asked is asked again.
    pub(in crate::core) fn forget_absent(&mut self, view: &View, decides: bool, me: NodeId) {
        let here = |node: &NodeId| decides && view.members.contains_key(node);
        self.asked.retain(|node, _| here(node));
        self.drained.retain(here);
        self.put_off.retain(here);
        self.released.retain(here);
        if let Some(wish) = self.mine.as_mut().filter(|wish| wish.told != Some(me)) {
            wish.handing_over = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_were_all_asked_leave_one_by_one_when_somebody_else_was_not() {
        let [me, other] = [NodeId(1), NodeId(2)];
        let mut leaving = Leaving::default();
        leaving.wish_for_tool(Monotonic(0), ToolId(1), true);
        assert!(leaving.ask(me, true) && leaving.ask(other, true));
        assert!(leaving.drain(me));
        assert_eq!(
            leaving.take_drained(Monotonic(0), me),
            [],
            "the other one still runs something"
        );
        assert!(leaving.drain(other));
        assert_eq!(leaving.take_drained(Monotonic(1), me), []);
        assert_eq!(leaving.take_drained(Monotonic(1 + STRAGGLER_MS), me), [other]);
        assert!(!leaving.drain(other), "it waits for nobody any more");
        assert!(!leaving.step(Monotonic(0), None), "this node hands over first");
    }

    #[test]
    fn a_drained_node_for_which_the_log_had_no_time_is_not_drained_again() {
        let node = NodeId(2);
        let mut leaving = Leaving::default();
        assert!(leaving.ask(node, false) && !leaving.drain(node));
        leaving.put_off(node);
        assert!(!leaving.ask(node, false), "it is no news");
        assert!(leaving.was_put_off(node) && !leaving.was_put_off(node));
        leaving.put_off(node);
        leaving.refuse(node);
        assert!(!leaving.was_put_off(node) && leaving.ask(node, false), "all begins anew");
    }

    #[test]
    fn a_node_that_does_not_take_over_is_not_asked_twice() {
        let [next, last] = [NodeId(2), NodeId(3)];
        let mut leaving = Leaving::default();
        leaving.wish(Monotonic(0));
        leaving.hand_over(next);
        assert_eq!(leaving.due(Monotonic(9), Some(NodeId(1))), None, "it is under way");
        leaving.hand_over_ended(true);
        assert_eq!(leaving.due(Monotonic(9), Some(NodeId(1))), Some(9));
        assert!(!leaving.may_succeed(next) && leaving.may_succeed(last));
    }
}

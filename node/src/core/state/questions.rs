//! Who waits for an answer: tools here for the DC's, and other nodes for this node's.

use std::collections::{BTreeMap, VecDeque};

use model::{Monotonic, NodeId};

use crate::core::message::{Action, Ask, Asker, Outcome, ToolId};

/// Answers that are told again when a link comes back: a few seconds' worth of a busy script.
const ANSWERS_MAX: usize = 1024;

/// How long after the time limit a node still waits for the DC's answer to `WaitIdle`.
const IDLE_GRACE_MS: u64 = 2_000;

/// Open questions, and the last answers.
#[derive(Debug)]
pub(in crate::core) struct Questions {
    /// What this node's tools asked of another node, by our number.
    forwarded: BTreeMap<u64, Forwarded>,
    last: u64,
    /// Requests that are answered when no transition is in progress, with their deadlines.
    idle_waiters: Vec<(Asker, Monotonic)>,
    /// As DC: what other nodes were answered last.
    answered: VecDeque<(NodeId, u64, Outcome)>,
    /// The highest log index that the current DC has reported as applied in a response.
    dc_applied: u64,
}

#[derive(Debug)]
struct Forwarded {
    tool: ToolId,
    what: Ask,
    /// When an answer comes from here, if none comes from the DC.
    until: Option<Monotonic>,
}

impl Questions {
    /// Nobody waits yet; `salt` is another number in each incarnation of the node daemon.
    pub(in crate::core) fn new(salt: u64) -> Self {
        Self {
            forwarded: BTreeMap::new(),
            last: salt,
            idle_waiters: Vec::new(),
            answered: VecDeque::new(),
            dc_applied: 0,
        }
    }

    pub(in crate::core) fn note_dc_applied(&mut self, index: u64) {
        self.dc_applied = self.dc_applied.max(index);
    }

    pub(in crate::core) fn dc_applied(&self) -> u64 {
        self.dc_applied
    }

    /// Returns the number of the next question.
    pub(in crate::core) fn number(&mut self) -> u64 {
        self.last = self.last.wrapping_add(1);
        self.last
    }

    /// Notes a question that a tool asks of the DC; returns its number.
    pub(in crate::core) fn forward(
        &mut self,
        tool: ToolId,
        what: Ask,
        until: Option<Monotonic>,
    ) -> u64 {
        let number = self.number();
        self.forwarded.insert(number, Forwarded { tool, what, until });
        number
    }

    /// Returns the questions that the DC has not answered.
    pub(in crate::core) fn forwarded(&self) -> impl Iterator<Item = (u64, &Ask)> {
        self.forwarded.iter().map(|(id, asked)| (*id, &asked.what))
    }

    /// Takes a question that was answered; returns the tool that asked it.
    pub(in crate::core) fn take_forwarded(&mut self, id: u64) -> Option<ToolId> {
        self.forwarded.remove(&id).map(|asked| asked.tool)
    }

    /// Takes the questions whose time is over, with some patience for an answer that is on its way.
    pub(in crate::core) fn take_late(&mut self, now: Monotonic) -> Vec<ToolId> {
        let is_late = |asked: &Forwarded| asked.until.is_some_and(|at| at + IDLE_GRACE_MS <= now);
        self.take(is_late).into_iter().map(|asked| asked.tool).collect()
    }

    /// Takes those questions out of which `which` holds.
    fn take(&mut self, which: impl Fn(&Forwarded) -> bool) -> Vec<Forwarded> {
        let all = std::mem::take(&mut self.forwarded);
        let (taken, kept): (BTreeMap<_, _>, _) = all.into_iter().partition(|(_, f)| which(f));
        self.forwarded = kept;
        taken.into_values().collect()
    }

    /// Another node decides, or none. Returns the tools whose questions cannot be asked again, since
    /// nobody knows what came of them. The others have the time left that remains to them.
    pub(in crate::core) fn dc_changed(&mut self, now: Monotonic) -> Vec<ToolId> {
        self.dc_applied = 0;
        let lost = self.take(|asked| asked.until.is_none());
        for asked in self.forwarded.values_mut() {
            asked.what = wait_idle(asked.until.unwrap_or_default(), now);
        }
        lost.into_iter().map(|asked| asked.tool).collect()
    }

    /// Has somebody wait until no transition is in progress.
    pub(in crate::core) fn wait_idle(&mut self, asker: Asker, until: Monotonic) {
        self.idle_waiters.push((asker, until));
    }

    /// This node decides: what its tools waited for elsewhere they wait for here.
    pub(in crate::core) fn wait_here(&mut self) {
        for asked in self.take(|asked| asked.until.is_some()) {
            self.wait_idle(Asker::Tool(asked.tool), asked.until.unwrap_or_default());
        }
    }

    /// This node does not decide any more: its own tools wait for the word of who does. Returns what is
    /// to be asked there.
    pub(in crate::core) fn wait_elsewhere(&mut self, now: Monotonic) -> Vec<(u64, Ask)> {
        let mut asked = Vec::new();
        for (asker, until) in std::mem::take(&mut self.idle_waiters) {
            if let Asker::Tool(tool) = asker {
                let what = wait_idle(until, now);
                asked.push((self.forward(tool, what.clone(), Some(until)), what));
            } else {
                self.wait_idle(asker, until);
            }
        }
        asked
    }

    /// Tells whether somebody waits here until no transition is in progress.
    pub(in crate::core) fn has_idle_waiters(&self) -> bool {
        !self.idle_waiters.is_empty()
    }

    /// Takes those who are answered now: all where nothing is in progress, else those whose time is
    /// over.
    pub(in crate::core) fn take_idle_waiters(&mut self, idle: bool, now: Monotonic) -> Vec<Asker> {
        let ended = self.idle_waiters.extract_if(.., |(_, until)| idle || *until <= now);
        ended.map(|(asker, _)| asker).collect()
    }

    /// Tells whether somebody waits here until no transition is in progress.
    pub(in crate::core) fn is_idle_waiter(&self, asker: &Asker) -> bool {
        self.idle_waiters.iter().any(|(waiter, _)| waiter == asker)
    }

    /// A tool is gone: nobody is told.
    pub(in crate::core) fn forget_tool(&mut self, tool: ToolId) {
        self.forwarded.retain(|_, asked| asked.tool != tool);
        self.idle_waiters.retain(|(asker, _)| *asker != Asker::Tool(tool));
    }

    /// Nodes are gone: they cannot be answered.
    pub(in crate::core) fn forget_nodes(&mut self, lost: &[NodeId]) {
        self.idle_waiters.retain(|(asker, _)| match asker {
            Asker::Peer { node, .. } => !lost.contains(node),
            Asker::Tool(_) | Asker::Controller => true,
        });
        self.answered.retain(|(node, ..)| !lost.contains(node));
    }

    /// Remembers an answer to another node: it may get lost with the link.
    pub(in crate::core) fn remember_answer(&mut self, node: NodeId, id: u64, outcome: Outcome) {
        self.answered.push_back((node, id, outcome));
        if self.answered.len() > ANSWERS_MAX {
            self.answered.pop_front();
        }
    }

    /// Returns the last answers to a node.
    pub(in crate::core) fn answers(&self, to: NodeId) -> impl Iterator<Item = (u64, &Outcome)> {
        let answers = self.answered.iter().filter(move |(node, ..)| *node == to);
        answers.map(|(_, id, outcome)| (*id, outcome))
    }
}

fn wait_idle(until: Monotonic, now: Monotonic) -> Ask {
    Ask::Act(Action::WaitIdle { timeout_ms: until.since(now) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::message::Change;

    #[test]
    fn a_new_dc_is_asked_again_only_what_changes_nothing() {
        let mut questions = Questions::new(0);
        let change = Ask::Change(Change::default());
        questions.forward(ToolId(1), change, None);
        let until = Monotonic(100);
        let id = questions.forward(ToolId(2), wait_idle(until, Monotonic(0)), Some(until));
        assert_eq!(questions.dc_changed(Monotonic(40)), [ToolId(1)]);
        let left = Ask::Act(Action::WaitIdle { timeout_ms: 60 });
        assert_eq!(questions.forwarded().collect::<Vec<_>>(), [(id, &left)]);
        assert_eq!(questions.take_late(until), []);
        assert_eq!(questions.take_late(until + IDLE_GRACE_MS), [ToolId(2)]);
    }
}

//! A plan that is being executed.

use std::collections::BTreeSet;

use model::AgentAction::{MigrateFrom, MigrateTo, Notify, Stop};

use crate::core::graph::{ActionId, ActionKind, ActionRef, GraphAction, TransitionGraph};
use crate::core::in_flight::Withdrawal;
use crate::core::relations::Relations;
use crate::core::runner::{ABORT_ALL, Runner};

/// A plan that is being executed.
#[derive(Clone, Debug)]
pub(in crate::core) struct Transition {
    pub(in crate::core) terms: Terms,
    pub(in crate::core) runner: Runner,
}

/// The properties of a transition that do not change while it runs.
#[derive(Clone, Debug)]
pub(in crate::core) struct Terms {
    pub(in crate::core) plan: u64,
    pub(in crate::core) number: u64,
    /// The relations in the configuration from which the plan was made.
    pub(in crate::core) relations: Relations,
    /// The actions that recover a remote node or guest whose connection or container is busy.
    pub(super) recovery: BTreeSet<ActionId>,
    /// The stops for lost quorum or a lost ticket, and the actions that they need.
    pub(super) urgent: BTreeSet<ActionId>,
    /// The urgent actions whose resource had an operation on their node at the time of the plan.
    pub(super) overtaking: BTreeSet<ActionId>,
    pub(super) follow_ups: BTreeSet<ActionId>,
}

impl Terms {
    pub(in crate::core) fn new(plan: u64, number: u64, relations: Relations) -> Self {
        Self {
            plan,
            number,
            relations,
            recovery: BTreeSet::new(),
            urgent: BTreeSet::new(),
            overtaking: BTreeSet::new(),
            follow_ups: BTreeSet::new(),
        }
    }

    pub(in crate::core) fn refer_to(&self, action: &GraphAction) -> ActionRef {
        ActionRef { transition: self.number, id: action.id }
    }

    /// Returns `true` if an action waits neither for related resources nor for `batch-limit`.
    pub(in crate::core) fn is_urgent(&self, action: &GraphAction) -> bool {
        self.urgent.contains(&action.id) || self.recovery.contains(&action.id)
    }

    /// Returns `true` if an action may repeat an operation of an earlier transition.
    pub(in crate::core) fn may_repeat(&self, action: &GraphAction) -> bool {
        self.overtaking.contains(&action.id)
    }

    /// Returns what an abort does to an action that has been sent.
    pub(in crate::core) fn withdrawal(&self, action: &GraphAction) -> Withdrawal {
        if self.follow_ups.contains(&action.id) && !action.runs(&Stop) {
            Withdrawal::Excluded
        } else if self.urgent.contains(&action.id) {
            Withdrawal::ForMaintenance
        } else {
            Withdrawal::Possible
        }
    }
}

impl Transition {
    pub(super) fn new(mut terms: Terms, mut graph: TransitionGraph) -> Self {
        let TransitionGraph { actions, synapses, .. } = &mut graph;
        for synapse in synapses {
            for action in synapse.actions.iter().filter_map(|id| actions.get(id)) {
                let mut inputs = synapse.inputs.iter().filter_map(|id| actions.get(id));
                let arrives = action.runs(&MigrateFrom)
                    && inputs.any(|one| one.runs(&MigrateTo) && one.resource == action.resource);
                let notifies = action.runs(&Notify) && action.meta("notify_type") == Some("post");
                if notifies || arrives {
                    terms.follow_ups.insert(action.id);
                }
                if !notifies && action.kind != ActionKind::Pseudo {
                    // A resource with `priority=INFINITY` would otherwise ignore aborts and failures.
                    synapse.priority = synapse.priority.min(ABORT_ALL - 1);
                }
            }
        }
        let mut runner = Runner::new(graph);
        runner.add_follow_ups(terms.follow_ups.iter().copied());
        Self { terms, runner }
    }
}

//! The grants that the executors of this node daemon are told, and the state of each executor.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::grant::{GrantEnd, Grants};
use model::{Monotonic, NodeName};

use super::clocks::ClockOffset;

/// The interval at which the steps are derived again, for date rules and transient attributes.
const REVIEW_INTERVAL_MS: u64 = 10_000;

/// An executor that is connected to this node daemon.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::core) enum Receiver {
    Own,
    Remote(NodeName),
}

/// The grants on this daemon's clock, and what they were derived from.
#[derive(Debug)]
pub(super) struct Derived {
    pub(super) config: Arc<Element>,
    pub(super) grants: Grants,
    /// The names of the nodes whose executors must stop nothing.
    pub(super) in_maintenance: BTreeSet<String>,
    pub(super) at: Monotonic,
}

#[derive(Debug)]
struct Subscription {
    clock: ClockOffset,
    is_current: bool,
}

/// Tracks which executors need the grants again.
#[derive(Debug, Default)]
pub(super) struct GrantFeed {
    derived: Option<Derived>,
    /// The executors that have reported their clock on their current connection. An earlier version
    /// never does, and would not understand the grants.
    subscriptions: BTreeMap<Receiver, Subscription>,
}

impl GrantFeed {
    /// Records the time that an executor has reported.
    pub(super) fn note_clock(&mut self, now: Monotonic, from: Receiver, time: Monotonic) {
        let fresh = Subscription { clock: ClockOffset::new(now, time), is_current: false };
        let subscription = self.subscriptions.entry(from).or_insert(fresh);
        subscription.clock.note(now, time);
        subscription.is_current = false;
    }

    /// Forgets the executors that `is_served` rejects. Returns `true` if any is left.
    pub(super) fn retain(&mut self, is_served: impl Fn(&Receiver) -> bool) -> bool {
        self.subscriptions.retain(|receiver, _| is_served(receiver));
        !self.subscriptions.is_empty()
    }

    /// Returns `true` if the grants must be derived again.
    pub(super) fn is_outdated(
        &self,
        now: Monotonic,
        config: &Arc<Element>,
        end_of: impl Fn(&str) -> GrantEnd,
    ) -> bool {
        self.derived.as_ref().is_none_or(|known| {
            !Arc::ptr_eq(config, &known.config)
                || now.since(known.at) >= REVIEW_INTERVAL_MS
                || known.grants.ends.iter().any(|(ticket, end)| end_of(ticket) != *end)
        })
    }

    pub(super) fn replace(&mut self, new: Derived) {
        let is_same = self.derived.as_ref().is_some_and(|known| {
            known.grants == new.grants && known.in_maintenance == new.in_maintenance
        });
        self.subscriptions.values_mut().for_each(|one| one.is_current &= is_same);
        self.derived = Some(new);
    }

    /// Returns the grants for each executor that lacks them. `own_name` is the name of this node.
    pub(super) fn take_unsent(&mut self, own_name: &str) -> Vec<(Receiver, Grants)> {
        let Some(derived) = &self.derived else { return Vec::new() };
        let mut unsent = Vec::new();
        for (receiver, subscription) in &mut self.subscriptions {
            if std::mem::replace(&mut subscription.is_current, true) {
                continue;
            }
            let name = match receiver {
                Receiver::Own => own_name,
                Receiver::Remote(name) => name.as_str(),
            };
            let mut grants = derived.grants.clone();
            grants.steps.retain(|_| !derived.in_maintenance.contains(name));
            for end in grants.ends.values_mut() {
                if let GrantEnd::At(time) = end {
                    *time = subscription.clock.convert(*time);
                }
            }
            unsent.push((receiver.clone(), grants));
        }
        unsent
    }
}

//! Passes the shutdown locks to a new DC, whose copy of the status section is empty after a restart.

use cib::Element;
use model::NodeId;
use model::journal::Reason;

use super::controller::Controller;
use super::entry::RecordState;
use super::interface::{Effect, Now};
use super::shutdown_locks::remains_of;
use super::state::Urgency;
use super::status::{self, StatusChange, StatusUpdate};

/// No DC uses this sequence number. A DC of an earlier version ignores the updates of its members.
const LOCKS_SEQUENCE: u64 = 0;

impl StatusUpdate {
    /// Returns `true` for the result of [`Controller::shutdown_locks`].
    pub fn has_only_locks(&self) -> bool {
        self.sequence == LOCKS_SEQUENCE
    }
}

impl Controller {
    /// Returns a status section that has only the shutdown locks, or `None` if there are none.
    pub fn shutdown_locks(&self) -> Option<StatusUpdate> {
        let mut section = Element::new("status");
        for (node, locks) in locks_in(self.status()) {
            status::insert_histories(status::node_state(&mut section, node), locks);
        }
        section.children().next()?;
        Some(StatusUpdate {
            sequence: LOCKS_SEQUENCE,
            change: StatusChange::Replace { xml: section.to_xml_compact() },
        })
    }

    /// Takes over the locks that a joining member knows of stopped nodes without a history.
    pub(super) fn inherit_locks(
        &mut self,
        now: Now,
        member: NodeId,
        update: &StatusUpdate,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() || self.members.get(member).is_none_or(|one| one.has_joined()) {
            return;
        }
        let mut theirs = Element::new("status");
        status::apply(&mut theirs, &update.change);
        for (node, locks) in locks_in(&theirs) {
            let is_stopped =
                self.records.get(node).is_some_and(|one| one.state == RecordState::Clean);
            if is_stopped
                && self.section.state_of(node).is_some_and(|state| state.child("lrm").is_none())
            {
                self.rewrite(out, |section| {
                    status::insert_histories(status::node_state(section, node), locks)
                });
                self.want_plan(now, Urgency::Now, Reason::ResourcesLocked(self.name(node)));
            }
        }
    }
}

fn locks_in(section: &Element) -> impl Iterator<Item = (NodeId, Vec<Element>)> {
    section.children().filter_map(|state| {
        let locks: Vec<_> = remains_of(state.child("lrm")).collect();
        Some((status::node_of(state).filter(|_| !locks.is_empty())?, locks))
    })
}

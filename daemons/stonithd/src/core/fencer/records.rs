//! Replicates fencing records to all members and reacts to changes in them.
//!
//! A confirmation that a node is off applies to one boot of that node. It comes from a fence agent,
//! from an operator, or from the node's return in a new boot. It becomes void if the node is seen
//! again in the confirmed boot, or is unfenced. A member that was absent may have missed that, so
//! the replicated log counts how often each node was readmitted, and a confirmation with a lower
//! count is void.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, NodeId, View};

use super::Fencer;
use crate::core::context::{Context, cuts_storage};
use crate::core::fencing::{Cancellation, Fencing};
use crate::core::history::{Record, State};
use crate::core::interface::{Call, Effect, Message};
use crate::core::outbox::Outbox;
use crate::core::request::{Action, FencingId, Request, Target};

impl Fencer {
    /// Stores a record and sends it to all members.
    pub(super) fn publish(&mut self, record: Record, out: &mut Outbox<'_>) {
        out.send_to_all(
            self.context.cluster.subscribers(),
            &Message::Records(vec![record.clone()]),
        );
        if self.store(&record, record.id.by == self.me(), out) {
            self.fencing_ended(&record, out);
        }
    }

    /// Handles a record received from another member.
    ///
    /// A target that has just been switched off stays a member for up to a token. Its confirmation
    /// waits until the view shows whether it is true.
    pub(super) fn receive_record(&mut self, from: NodeId, record: Record, out: &mut Outbox<'_>) {
        let Context { now, cluster, .. } = &self.context;
        if is_contradicted(&self.context, &record)
            && !record.was_stopped
            && !record.devices.is_empty()
        {
            return self.recent_returns.defer(from, record, now.monotonic + 2 * cluster.token_ms());
        }
        self.merge_record(from, record, out);
    }

    fn merge_record(&mut self, from: NodeId, mut record: Record, out: &mut Outbox<'_>) {
        let id = record.id;
        if id.by == self.me() && (self.fencings.contains_key(&id) || !record.has_ended()) {
            return self.receive_own_record(from, record, out);
        }
        let Context { cluster, history, .. } = &self.context;
        let known = history.get(id);
        let was_open = known.is_some_and(|known| !known.has_ended());
        let is_presumed_failed = from != id.by && matches!(record.state, State::Failed(_));
        if was_open && is_presumed_failed && id.by != self.me() && cluster.is_present(id.by) {
            // Send this node's copy of the record to the node that runs the fencing, which replies
            // if the fencing has really ended. The sender only presumes a failure, because it has
            // lost contact with that node.
            return out.send(id.by, Message::Records(known.into_iter().cloned().collect()));
        }
        let is_news = was_open || known.is_none();
        record.lifted |= was_open && known.is_some_and(|known| known.lifted);
        if is_contradicted(&self.context, &record) {
            (record.lifted, record.refuted) = (record.was_stopped, !record.was_stopped);
        }
        if history.is_outdated(&record) {
            record.lifted = true;
        } else if may_be_undone(&self.context, &record, was_open) {
            (record.lifted, record.returned) = (true, false);
            out.send_to_all(cluster.subscribers(), &Message::Records(vec![record.clone()]));
        }
        let has_ended = self.store(&record, from == id.by, out);
        if (record.refuted || record.lifted) && !was_open {
            return;
        }
        let was_awaited =
            (is_news || record.proves_off()) && self.handovers.acknowledge(&record, out);
        if has_ended || (was_awaited && record.has_ended()) {
            self.fencing_ended(&record, out);
        }
    }

    /// Handles another member's copy of the record of a fencing that this node coordinates.
    fn receive_own_record(&mut self, from: NodeId, copy: Record, out: &mut Outbox<'_>) {
        // Detect that an operator requested the same fencing on the sending node. Older versions
        // signal this only by changing the record's state from `Held` to `Pending`.
        let is_claimed = copy.state == State::Pending
            && self.fencings.get(&copy.id).is_some_and(|fencing| {
                fencing.is_held() || (fencing.request().by_cluster && !copy.request.by_cluster)
            });
        match self.context.history.get(copy.id).cloned() {
            Some(own) if is_claimed => self.claim_for_operator(own, out),
            Some(own) if own.has_ended() != copy.has_ended() => {
                out.send(from, Message::Records(vec![own]));
            }
            Some(_) => {}
            None => {
                let id = copy.id;
                self.fail(
                    copy,
                    "the node daemon that coordinated it was restarted".to_owned(),
                    out,
                );
                // Send the failed record directly to a sender that is not in the membership yet. It
                // keeps resources off the target until it learns that the fencing has ended.
                if !self.context.cluster.others().any(|node| node == from) {
                    let ended = self.context.history.get(id).into_iter().cloned().collect();
                    out.send(from, Message::Records(ended));
                }
            }
        }
    }

    /// Fails the fencings that were run by a node that is now lost, or by the `mute` member. If a
    /// fencing is still needed, the controller requests it again.
    pub(super) fn fail_orphaned_records(&mut self, mute: Option<NodeId>, out: &mut Outbox<'_>) {
        let Context { cluster, history, .. } = &self.context;
        let is_lost = |node| !cluster.is_present(node) || mute == Some(node);
        let orphaned = history.open().filter(|record| is_lost(record.id.by));
        for record in orphaned.cloned().collect::<Vec<_>>() {
            let why = format!("its coordinator {} was lost", record.origin);
            self.fail(record, why, out);
        }
    }

    /// Invalidates the confirmed fencings of nodes that have rejoined without rebooting. `former`
    /// is the previous membership view, which shows which members are new.
    pub(super) fn void_proofs_of_returned(&mut self, former: &View, out: &mut Outbox<'_>) {
        let Context { now, cluster, catalog, history, .. } = &mut self.context;
        let members = cluster.view().members.values();
        let mut wrong = Vec::new();
        for member in members.filter(|member| !former.has_boot(member.id, member.boot)) {
            let is_match = |record: &Record| {
                let Target { node, boot, .. } = record.request.target;
                (node, boot) == (Some(member.id), Some(member.boot))
            };
            // Withdraw a confirmation without marking it as wrong if the target was only cut off
            // from storage or stopped. Neither ends the target's boot.
            history.lift_for_return(|record| {
                is_match(record) && (cuts_storage(catalog, record) || record.was_stopped)
            });
            let token_ms = cluster.token_ms();
            // The last heartbeats may still count. The time in the record cannot rule that out,
            // because it is that of another node's clock.
            for record in history.lift(|record| is_match(record) && !record.devices.is_empty()) {
                self.recent_returns.add(record.id, now.monotonic + 2 * token_ms);
            }
            wrong.extend(
                history
                    .all()
                    .filter(|record| record.proves_off() && is_match(record))
                    .map(|record| record.id),
            );
        }
        self.refute(&wrong, out);
    }

    /// Invalidates the confirmations for earlier boots of the members. A node daemon that has not seen
    /// the later boot would take them for current, because its log need not have that boot: the log
    /// may have been given up, or the node may have served without quorum.
    pub(super) fn void_proofs_of_earlier_boots(&mut self) {
        let Context { cluster, history, .. } = &mut self.context;
        history.lift(|record| {
            let Target { node, boot, .. } = record.request.target;
            node.and_then(|node| cluster.view().members.get(&node))
                .is_some_and(|member| boot != Some(member.boot))
        });
    }

    /// Invalidates the confirmations for the other boots of a remote node.
    pub(super) fn void_proofs_before(&mut self, node: NodeId, boot: BootId) {
        self.context.history.lift(|record| {
            let target = &record.request.target;
            target.node == Some(node) && target.boot != Some(boot)
        });
    }

    /// Invalidates the confirmations for `nodes`.
    pub(super) fn void_proofs_of(&mut self, nodes: &BTreeSet<NodeId>) {
        self.context
            .history
            .lift(|record| record.request.target.node.is_some_and(|node| nodes.contains(&node)));
    }

    /// Marks a successful fencing as wrong if its target rejoined just afterwards without a reboot,
    /// and is still a member after a grace period. Also merges the confirmations that have waited.
    pub(super) fn judge_recent_returns(&mut self, out: &mut Outbox<'_>) {
        let Context { now, cluster, .. } = &self.context;
        let is_gone = |record: &Record| !cluster.is_running(&record.request.target);
        for (from, record) in self.recent_returns.take_deferred(now.monotonic, is_gone) {
            let id = record.id;
            let is_wrong = is_contradicted(&self.context, &record);
            self.merge_record(from, record, out);
            if is_wrong {
                self.refute(&[id], out);
            }
        }
        let Context { now, cluster, history, .. } = &self.context;
        let mut due = self.recent_returns.take_due(now.monotonic);
        due.retain(|id| {
            history.get(*id).is_some_and(|record| cluster.is_running(&record.request.target))
        });
        self.refute(&due, out);
    }

    /// Marks the fencings in `proofs` as wrongly confirmed. Only one member logs a warning, and it
    /// logs one per target.
    fn refute(&mut self, proofs: &[FencingId], out: &mut Outbox<'_>) {
        let Context { cluster, history, .. } = &mut self.context;
        let mut alarms = BTreeMap::new();
        for id in proofs {
            let Some(record) = history.refute(*id) else { continue };
            let target = record.request.target.node;
            if cluster.view().members.keys().find(|node| Some(**node) != target)
                == Some(&cluster.me())
            {
                alarms.extend(record.alarm().map(|alarm| (target, alarm)));
            }
        }
        alarms.into_values().for_each(|alarm| out.push(Effect::Alarm(alarm)));
    }

    /// Fails a fencing because the node that ran it is gone. If it was powering the target back on
    /// after a reboot, one member resumes that step.
    fn fail(&mut self, record: Record, why: String, out: &mut Outbox<'_>) {
        let Context { now, cluster, .. } = &self.context;
        let is_successor =
            record.id.by == cluster.me() || cluster.view().lowest() == Some(cluster.me());
        // Resume powering the target on only with quorum. Without it, this node could miss a later
        // fencing of the same target.
        let may_resume = is_successor
            && cluster.view().quorate
            && !self.context.is_being_fenced(&record.request.target.name);
        let (state, ended) = (State::Failed(why), Some(now.wall));
        self.publish(Record { state, ended, ..record.clone() }, out);
        if let Some(reboot) = record.completes.filter(|_| may_resume) {
            self.complete_reboot(reboot, record.request, record.devices, out);
        }
    }

    /// Stores a record. Returns `true` if this update ends the fencing.
    fn store(&mut self, record: &Record, is_first_hand: bool, out: &mut Outbox<'_>) -> bool {
        if is_first_hand && record.has_ended() {
            // Cancel this node's agent runs for the ended fencing. The node that requested them no
            // longer knows about them if it has restarted.
            self.jobs.withdraw(&self.context, |call| call.fencing == record.id, out);
        }
        let is_new = self.context.history.get(record.id).is_none();
        let has_ended = self.context.history.update(record.clone(), is_first_hand);
        if has_ended
            && !is_new
            && record.state == State::Done
            && record.is_unfencing()
            && cuts_storage(&self.context.catalog, record)
        {
            out.push(Effect::Unfenced(record.request.target.node));
        }
        let Request { target, action, .. } = &record.request;
        if record.is_fencing() && self.context.is_being_fenced(&target.name) {
            self.stop_unfencing(&target.name, |_| true, out);
        }
        let is_open = self.context.history.get(record.id).is_some_and(|known| !known.has_ended());
        if (is_open || is_new) && *action == Action::On && record.completes.is_none() {
            self.lift_storage_fencings(record, out);
        }
        has_ended
    }

    /// Invalidates the earlier fencings that cut the node off from storage, because `unfencing`
    /// restores its access. If the node is lost again, it must be fenced again.
    fn lift_storage_fencings(&mut self, unfencing: &Record, out: &mut Outbox<'_>) {
        let Context { cluster, catalog, history, .. } = &mut self.context;
        let name = &unfencing.request.target.name;
        let is_undone =
            |record: &Record| record.request.target.is_named(name) && may_follow(unfencing, record);
        history.forget_return(is_undone);
        let lifted = history.lift(|record| is_undone(record) && cuts_storage(catalog, record));
        if !lifted.is_empty() {
            out.send_to_all(cluster.others(), &Message::Records(lifted));
        }
    }

    /// Cancels the unfencings of a node that match `is_selected`. The node is considered fenced,
    /// and these unfencings would undo that.
    pub(super) fn stop_unfencing(
        &mut self,
        name: &str,
        is_selected: impl Fn(&Record) -> bool,
        out: &mut Outbox<'_>,
    ) {
        let context = &self.context;
        let is_match = |id| context.history.get(id).is_none_or(&is_selected);
        for (id, fencing) in &mut self.fencings {
            let Request { target, action, .. } = fencing.request();
            if *action == Action::On && target.is_named(name) && is_match(*id) {
                fencing.cancel(Cancellation::TargetFenced);
            }
        }
        let is_unfencing = |call: &Call| {
            call.target.eq_ignore_ascii_case(name)
                && context.is_unfencing(call)
                && is_match(call.fencing)
        };
        self.jobs.withdraw(context, is_unfencing, out);
    }

    /// Handles the end of a fencing, regardless of which member coordinated it.
    fn fencing_ended(&mut self, record: &Record, out: &mut Outbox<'_>) {
        if record.completes.is_some() {
            return;
        }
        out.push(Effect::Ended(record.clone()));
        self.clients.respond(record, out);
        if !record.proves_off() {
            return;
        }
        let target = &record.request.target;
        if target.node.is_some() && !self.context.cluster.is_member(target) {
            self.stop_unfencing(&target.name, |unfencing| unfencing.completes.is_none(), out);
        }
        let is_needless = |fencing: &Fencing| {
            fencing.request().action.ends_boot() && fencing.request().target.is_same(target)
        };
        self.cancel_where(is_needless, Cancellation::Proven(record.id));
    }
}

/// Returns `true` if another partition has confirmed a node off that is a member here.
fn is_contradicted(context: &Context, record: &Record) -> bool {
    context.history.get(record.id).is_none_or(Record::has_ended)
        && record.proves_off()
        && context.cluster.is_running(&record.request.target)
        && !cuts_storage(&context.catalog, record)
}

/// Returns `true` if another partition cut a node off from its storage while this partition may
/// have unfenced that node. If the fencing `was_open` here, only a running unfencing can undo it.
fn may_be_undone(context: &Context, proof: &Record, was_open: bool) -> bool {
    let is_unfencing = |other: &Record| {
        other.request.action == Action::On
            && other.completes.is_none()
            && other.request.target.is_same(&proof.request.target)
            && may_follow(other, proof)
            && !(was_open && other.has_ended())
    };
    let is_known = context.history.get(proof.id).is_some_and(|known| known.state == State::Done);
    !is_known
        && (proof.proves_off() || proof.returned)
        && cuts_storage(&context.catalog, proof)
        && context.history.all().any(is_unfencing)
}

/// Returns `true` if `unfencing` is still running or ended after `fencing` began.
fn may_follow(unfencing: &Record, fencing: &Record) -> bool {
    unfencing.ended.is_none_or(|ended| ended > fencing.began)
}

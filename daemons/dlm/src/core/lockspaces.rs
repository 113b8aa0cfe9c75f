//! Stops and starts the lockspaces of the local kernel as the table and the view require.
//!
//! The kernel's recovery needs all members to stop a lockspace before any of them starts it. So a
//! node confirms each change of the table to the other members once it has stopped, and starts when
//! all have confirmed. A node starts each change at most once. After any other stop, such as for a
//! restart of a daemon, it asks for a new change.

use std::collections::{BTreeMap, BTreeSet};

use model::lockspace::{Action, Instance, Lockspace, Request};
use model::{Monotonic, NodeId, Safeguard};

use super::interface::{Effect, Event};
use super::link::{Cluster, FromNode, Message, Refusal, ToNode};
use super::report::{LocalLockspace, Pause, Phase, Report, StaleVolume};
use super::saved::{Saved, SavedLockspace};
use super::withdrawals::{Admission, Departure};
use super::{hosts, lockspace_id};

/// The interval at which requests and confirmations are repeated.
const RETRY_MS: u64 = 250;
/// The time that the kernel gets to report which lockspace [`Event::LeaveLost`] has released.
const RELEASE_MS: u64 = 1_000;

/// The part of a lockspace's state that a restart of the daemon discards.
#[derive(Clone, Debug)]
struct Progress {
    /// `None` while the lockspace runs.
    pause: Option<Pause>,
    /// `true` if the confirmed change can still be started.
    may_start: bool,
    /// The last change that each other member has confirmed.
    confirmations: BTreeMap<NodeId, u64>,
    /// The members whose last confirmation says that they can replay the journal of a withdrawn one.
    replayers: BTreeSet<NodeId>,
}

impl Progress {
    fn stopped() -> Self {
        let (confirmations, replayers) = (BTreeMap::new(), BTreeSet::new());
        Self { pause: Some(Pause::NodeDaemon), may_start: false, confirmations, replayers }
    }
}

/// The state of the search for a thread whose request to leave was lost.
#[derive(Clone, Copy, Debug)]
enum LeaveSearch {
    Done,
    Due,
    /// It is repeated when no join or leave is under way. An earlier daemon may have responded to
    /// one without saving that, and another thread is then mistaken for the one that has left.
    Inconclusive,
}

/// The lockspaces of one node.
#[derive(Debug)]
pub struct Lockspaces {
    saved: Saved,
    /// `true` if the kernel has `release_recover`, and so can also withdraw with `RELEASE_RECOVER`.
    can_replay: bool,
    /// The last [`Event::Withdrawn`].
    withdrawn: BTreeSet<String>,
    /// The last [`Event::Stale`].
    stale: Vec<StaleVolume>,
    /// Has the same keys as the saved lockspaces.
    progress: BTreeMap<String, Progress>,
    /// `None` without a connection to the node daemon.
    cluster: Option<Cluster>,
    /// The requests that were sent and are not reflected in the table yet.
    requests: Vec<Request>,
    retry_at: Option<Monotonic>,
    /// The time until which nothing starts, because a name may stand for a new lockspace by now.
    held_until: Monotonic,
    leave_search: LeaveSearch,
    reported: Option<Report>,
}

impl Lockspaces {
    /// Continues from the state that an earlier run of the daemon has saved in this boot.
    ///
    /// `can_replay` says whether the kernel can carry out [`Effect::RequestReplay`].
    pub fn open(saved: Saved, can_replay: bool, out: &mut Vec<Effect>) -> Self {
        let names = saved.lockspaces.keys().cloned();
        out.extend(names.clone().map(Effect::Stop));
        let progress = names.map(|name| (name, Progress::stopped())).collect();
        let requests = Vec::new();
        Self {
            saved,
            can_replay,
            withdrawn: BTreeSet::new(),
            stale: Vec::new(),
            progress,
            cluster: None,
            requests,
            retry_at: None,
            held_until: Monotonic(0),
            leave_search: LeaveSearch::Done,
            reported: None,
        }
    }

    /// Handles one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        let was_connected = self.cluster.is_some();
        match event {
            Event::Online(name) => self.online(&name, out),
            Event::Offline(name, departure) => self.offline(&name, departure, out),
            Event::Removed(name) => self.release(&name, None, out),
            Event::Found(found) => self.found(&found, out),
            Event::LeaveLost => self.finish_lost_leave(now, out),
            Event::Withdrawn(names) => self.withdrawn = names,
            Event::Stale(volumes) => self.stale = volumes,
            Event::Node(FromNode::Cluster(cluster)) => self.cluster = Some(*cluster),
            Event::Node(FromNode::Message {
                from,
                message: Message::Withdrawn { lockspace, instance },
            }) => self.confirm_removal(from, lockspace, instance, out),
            Event::Node(FromNode::Message {
                from,
                message: Message::Removed { lockspace, instance },
            }) => {
                if self.saved.withdrawals.note_removal(&lockspace, instance, from) {
                    self.save(out);
                }
            }
            Event::Node(FromNode::Message { from, message }) => self.receive(from, message, out),
            Event::Node(FromNode::Refused { request, reason }) => {
                self.refused(&request, reason, out);
            }
            Event::Node(FromNode::Interrupted(node)) => {
                self.restart_where(out, |_, one| one.members.contains_key(&node));
            }
            Event::NodeDaemonLost => {
                (self.cluster, self.reported) = (None, None);
                self.restart_where(out, |_, _| true);
            }
            Event::Resync(id) => self.restart_where(out, |name, _| lockspace_id(name) == id),
            Event::Tick => {}
        }
        let Some(cluster) = self.cluster.take() else {
            self.requests.clear();
            self.retry_at = None;
            return self.progress.values_mut().for_each(|one| pause(one, Pause::NodeDaemon));
        };
        self.stop_outdated(&cluster, out);
        hosts::update(&mut self.saved, &cluster, !was_connected, out);
        if self.saved.withdrawals.update(&cluster) {
            self.save(out);
        }
        self.advance_all(now, &cluster, out);
        self.cluster = Some(cluster);
        let report = self.report();
        if self.reported.as_ref() != Some(&report) {
            self.reported = Some(report.clone());
            out.push(Effect::Node(ToNode::Report(report)));
        }
    }

    /// Returns the time at which the next [`Event::Tick`] is needed.
    pub fn next_deadline(&self) -> Option<Monotonic> {
        self.retry_at
    }

    /// Returns the state of the cluster, or `None` without a connection to the node daemon.
    pub fn cluster(&self) -> Option<&Cluster> {
        self.cluster.as_ref()
    }

    /// Returns the state from which a later daemon can continue, once all effects are complete.
    pub fn saved(&self) -> &Saved {
        &self.saved
    }

    /// Returns `true` if the daemon may end, because neither the kernel nor the log has a lockspace
    /// for this node.
    pub fn is_idle(&self) -> bool {
        self.saved.lockspaces.is_empty()
            && self.saved.vanished.is_empty()
            && self.requests.is_empty()
            && !self.saved.withdrawals.is_blocked()
    }

    /// Returns `true` if more threads wait in the kernel than this daemon knows of. The caller must
    /// then send [`Event::LeaveLost`].
    ///
    /// Call it whenever all effects have been applied. It uses `waiting` only after an
    /// [`Event::Found`]. That function returns `None` if a uevent is still to be handled.
    pub fn has_missed_leave(&mut self, waiting: impl FnOnce() -> Option<usize>) -> bool {
        let all = &self.saved.lockspaces;
        let awaited = all.values().filter(|one| one.phase != Phase::Joined).count();
        let is_due = match self.leave_search {
            LeaveSearch::Done => false,
            LeaveSearch::Due => true,
            LeaveSearch::Inconclusive => awaited == 0,
        };
        if !is_due {
            return false;
        }
        let Some(waiting) = (if awaited < all.len() { waiting() } else { Some(0) }) else {
            return false;
        };
        self.leave_search =
            if awaited == 0 { LeaveSearch::Done } else { LeaveSearch::Inconclusive };
        waiting > awaited
    }

    pub fn report(&self) -> Report {
        let lockspaces = self.saved.lockspaces.iter().zip(self.progress.values());
        let describe = |((name, saved), progress): ((&String, &SavedLockspace), &Progress)| {
            let members = saved.members.keys().copied().collect();
            let (phase, change, pause) = (saved.phase, saved.confirmed, progress.pause.clone());
            (name.clone(), LocalLockspace { phase, change, members, pause })
        };
        // The fencing of a lost member may make that of this node needless.
        let cluster = self.cluster.as_ref().filter(|cluster| obstacle(cluster).is_none());
        let unreplayable = cluster.map(|cluster| self.saved.withdrawals.unreplayable(cluster));
        Report {
            lockspaces: lockspaces.map(describe).collect(),
            withdrawn: self.withdrawn.clone(),
            unreplayable: unreplayable.unwrap_or_default(),
            stale: self.stale.clone(),
            knows_link_down: true,
        }
    }

    fn save(&self, out: &mut Vec<Effect>) {
        out.push(Effect::Save(Box::new(self.saved.clone())));
    }

    fn online(&mut self, name: &str, out: &mut Vec<Effect>) {
        if self.saved.lockspaces.get(name).is_some_and(has_never_run) {
            return;
        }
        self.release(name, None, out);
        if self.saved.lockspaces.is_empty() {
            hosts::forget_peers(&mut self.saved, out);
        }
        // The other kernels have closed their connections to an expelled node.
        if self.progress.values().any(|one| one.pause == Some(Pause::Expelled)) {
            let lockspace = name.to_owned();
            return out.push(Effect::Finish { lockspace, result: Err(Refusal::NotMember) });
        }
        self.insert(name, Phase::Joining, out);
    }

    fn insert(&mut self, name: &str, phase: Phase, out: &mut Vec<Effect>) {
        self.saved.last_instance.0 += 1;
        let instance = self.saved.last_instance;
        let (members, replayers) = (BTreeMap::new(), BTreeSet::new());
        let lockspace = SavedLockspace { instance, phase, confirmed: 0, members, replayers };
        self.saved.lockspaces.insert(name.to_owned(), lockspace);
        self.progress.insert(name.to_owned(), Progress::stopped());
        self.save(out);
        out.push(Effect::Stop(name.to_owned()));
    }

    fn offline(&mut self, name: &str, departure: Departure, out: &mut Vec<Effect>) {
        let Some(lockspace) = self.saved.lockspaces.get_mut(name) else {
            return out.push(Effect::Finish { lockspace: name.to_owned(), result: Ok(()) });
        };
        lockspace.phase = Phase::Leaving;
        self.saved.withdrawals.begin(name, departure, lockspace.withdrawal());
        self.save(out);
        self.restart_where(out, |other, _| other == name);
    }

    /// Forgets a lockspace, and gives `result` to the program that waits for it.
    fn release(&mut self, name: &str, result: Option<Result<(), Refusal>>, out: &mut Vec<Effect>) {
        if let Some(released) = self.saved.lockspaces.remove(name) {
            if result.is_none() {
                self.saved.vanished.insert(name, released.instance, released.confirmed);
            }
            if result.is_none() && released.phase != Phase::Leaving {
                // The uevent was lost, so assume the worst that this kernel can announce.
                let departure =
                    if self.can_replay { Departure::Withdrawal } else { Departure::Unspecified };
                self.saved.withdrawals.begin(name, departure, released.withdrawal());
            }
            self.progress.remove(name);
            out.push(Effect::Release(name.to_owned()));
            out.extend(result.map(|result| Effect::Finish { lockspace: name.to_owned(), result }));
            self.save(out);
        }
    }

    fn found(&mut self, found: &BTreeMap<String, bool>, out: &mut Vec<Effect>) {
        self.leave_search = LeaveSearch::Due;
        let gone = self.progress.keys().filter(|name| !found.contains_key(*name));
        for name in gone.cloned().collect::<Vec<_>>() {
            self.release(&name, None, out);
        }
        for (name, has_id) in found {
            if !has_id {
                self.online(name, out);
            } else if !self.progress.contains_key(name) {
                // Another program has set up this lockspace. The DC will refuse to restart it.
                self.insert(name, Phase::Joined, out);
            }
        }
    }

    fn finish_lost_leave(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let joined = self.saved.lockspaces.iter().filter(|(_, one)| one.phase == Phase::Joined);
        out.extend(
            joined.map(|(name, _)| Effect::Finish { lockspace: name.clone(), result: Ok(()) }),
        );
        self.held_until = now + RELEASE_MS;
    }

    /// Tells a withdrawn node once the kernel has started without it.
    fn confirm_removal(
        &self,
        to: NodeId,
        lockspace: String,
        instance: Instance,
        out: &mut Vec<Effect>,
    ) {
        let local = self.saved.lockspaces.get(&lockspace).zip(self.progress.get(&lockspace));
        if local.is_none_or(|(saved, one)| one.pause.is_none() && !saved.members.contains_key(&to))
        {
            let message = Message::Removed { lockspace, instance };
            out.push(Effect::Node(ToNode::Send { to, message }));
        }
    }

    fn receive(&mut self, from: NodeId, message: Message, out: &mut Vec<Effect>) {
        let Message::Stopped { lockspace, change, is_reply, can_replay } = message else { return };
        let Some(progress) = self.progress.get_mut(&lockspace) else { return };
        progress.confirmations.insert(from, change);
        if can_replay {
            progress.replayers.insert(from);
        } else {
            progress.replayers.remove(&from);
        }
        let is_usable = progress.may_start || progress.pause.is_none();
        let has_confirmed = |saved: &SavedLockspace| saved.confirmed == change;
        // A log that was given up may have the same number for a change with other members.
        let logged = self.cluster.as_ref().and_then(|one| one.table.lockspaces().get(&lockspace));
        let is_member = logged.is_some_and(|one| one.members.contains_key(&from));
        if !is_reply
            && is_usable
            && is_member
            && self.saved.lockspaces.get(&lockspace).is_some_and(has_confirmed)
        {
            let can_replay = self.can_replay;
            let message = Message::Stopped { lockspace, change, is_reply: true, can_replay };
            out.push(Effect::Node(ToNode::Send { to: from, message }));
        }
    }

    fn refused(&mut self, request: &Request, reason: Refusal, out: &mut Vec<Effect>) {
        let name = &request.lockspace;
        if reason == Refusal::NotMember {
            let was_vanished = self.saved.vanished.note_absence(name, request.instance);
            if self.saved.withdrawals.note_absence(name, request.instance) || was_vanished {
                self.save(out);
            }
        }
        let Some(saved) = self.saved.lockspaces.get(name) else { return };
        if !self.requests.contains(request) || saved.instance != request.instance {
            return;
        }
        if saved.phase == Phase::Joining {
            self.release(name, Some(Err(reason)), out);
        } else if let Some(progress) = self.progress.get_mut(name) {
            pause(progress, Pause::Expelled);
        }
    }

    /// Stops the selected lockspaces, so that they run again only after a new change.
    fn restart_where(
        &mut self,
        out: &mut Vec<Effect>,
        is_selected: impl Fn(&str, &SavedLockspace) -> bool,
    ) {
        let all = self.saved.lockspaces.iter().zip(self.progress.values_mut());
        for ((name, _), progress) in all.filter(|((name, saved), _)| is_selected(name, saved)) {
            progress.may_start = false;
            if progress.pause.is_none() {
                progress.pause = Some(Pause::Log);
                out.push(Effect::Stop(name.clone()));
            }
        }
    }

    /// Stops each running lockspace that has changed or has lost a member.
    fn stop_outdated(&mut self, cluster: &Cluster, out: &mut Vec<Effect>) {
        let lost = cluster.lost_holders();
        let running = self.progress.iter().filter(|(_, one)| one.pause.is_none());
        let running: BTreeSet<String> = running.map(|(name, _)| name.clone()).collect();
        self.restart_where(out, |name, saved| {
            let change = cluster.table.lockspaces().get(name).map(|one| one.change);
            let has_lost = lost.iter().any(|node| saved.members.contains_key(node));
            running.contains(name) && (change != Some(saved.confirmed) || has_lost)
        });
    }

    /// Advances all paused lockspaces, and sends the requests that they need.
    fn advance_all(&mut self, now: Monotonic, cluster: &Cluster, out: &mut Vec<Effect>) {
        if now < self.held_until {
            self.retry_at = Some(self.held_until);
            return;
        }
        let is_due = self.retry_at.is_some_and(|at| now >= at);
        let mut requests = Vec::new();
        let paused = self.progress.iter().filter(|(_, one)| one.pause.is_some());
        for name in paused.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            requests.extend(self.advance(&name, cluster, is_due, out));
        }
        // Leave the lockspaces that the kernel has released without waiting for this daemon.
        for name in cluster.table.lockspaces_of(cluster.me) {
            let instance = cluster.table.instance(name, cluster.me, cluster.boot);
            let local = self.saved.lockspaces.get(name).map(|one| one.instance);
            if let Some(instance) = instance.filter(|instance| Some(*instance) != local) {
                requests.extend(self.saved.withdrawals.leave(name, instance));
            }
        }
        for request in requests.iter().filter(|one| is_due || !self.requests.contains(one)) {
            out.push(Effect::Node(ToNode::Request(request.clone())));
        }
        if requests.is_empty() && self.saved.vanished.update(cluster) {
            self.save(out);
        }
        self.requests = requests;
        let awaits_members = |one: &Progress| matches!(one.pause, Some(Pause::Members(_)));
        let questions = self.saved.withdrawals.questions();
        let inquiries = self.saved.vanished.inquiries(cluster);
        let waits = !self.requests.is_empty()
            || !inquiries.is_empty()
            || !questions.is_empty()
            || self.progress.values().any(awaits_members);
        if is_due {
            let send = |(to, message)| Effect::Node(ToNode::Send { to, message });
            out.extend(questions.into_iter().map(send));
            out.extend(inquiries.into_iter().map(|one| Effect::Node(ToNode::Request(one))));
        }
        self.retry_at = waits.then(|| self.retry_at.filter(|_| !is_due).unwrap_or(now + RETRY_MS));
    }

    /// Advances a paused lockspace, and returns the request for which it waits.
    fn advance(
        &mut self,
        name: &str,
        cluster: &Cluster,
        is_due: bool,
        out: &mut Vec<Effect>,
    ) -> Option<Request> {
        let saved = self.saved.lockspaces.get(name)?;
        let progress = self.progress.get_mut(name)?;
        let instance = saved.instance;
        let request =
            |action| Request { lockspace: name.to_owned(), instance, action, is_orderly: false };
        let is_member =
            cluster.table.instance(name, cluster.me, cluster.boot) == Some(saved.instance);
        let logged = cluster.table.lockspaces().get(name).filter(|_| is_member);
        let obstacle = obstacle(cluster);
        let restart = request(Action::Restart { after: saved.confirmed });
        let is_absence_certain =
            cluster.table.change() >= saved.confirmed || progress.pause == Some(Pause::Expelled);
        let request = match logged {
            None if saved.phase == Phase::Leaving && is_absence_certain => {
                self.release(name, Some(Ok(())), out);
                return None;
            }
            Some(_) if saved.phase == Phase::Leaving => {
                let Some(leave) = self.saved.withdrawals.leave(name, instance) else {
                    pause(progress, obstacle.unwrap_or(Pause::Fencing(vec![cluster.me])));
                    return None;
                };
                Some(leave)
            }
            _ if progress.pause == Some(Pause::Expelled) => None,
            None if has_never_run(saved) => match self.saved.withdrawals.admission(name, cluster) {
                Admission::Join => Some(request(Action::Join { address: cluster.address })),
                Admission::Inquire(inquiry) => Some(inquiry),
                Admission::Wait(awaited) => {
                    pause(progress, obstacle.unwrap_or(Pause::Members(awaited)));
                    return None;
                }
            },
            // The join was too early. With a new instance, it is left like a released lockspace.
            Some(_) if has_never_run(saved) && self.saved.withdrawals.awaits_member(name) => {
                self.insert(name, Phase::Joining, out);
                return self.advance(name, cluster, is_due, out);
            }
            // The response tells an outdated table from an expulsion.
            None => Some(restart),
            Some(logged) if logged.change > saved.confirmed => {
                self.confirm(name, logged, cluster, out);
                self.start_when_confirmed(name, logged, cluster, false, out);
                return None;
            }
            Some(logged) if logged.change == saved.confirmed && progress.may_start => {
                self.start_when_confirmed(name, logged, cluster, is_due, out);
                return None;
            }
            // The removal of a lost member will be a new change anyway.
            Some(_) => obstacle.is_none().then_some(restart),
        };
        pause(progress, obstacle.unwrap_or(Pause::Log));
        request
    }

    /// Tells the other members that this node has stopped the lockspace for its last change.
    fn confirm(
        &mut self,
        name: &str,
        logged: &Lockspace,
        cluster: &Cluster,
        out: &mut Vec<Effect>,
    ) {
        let Some((saved, progress)) =
            self.saved.lockspaces.get_mut(name).zip(self.progress.get_mut(name))
        else {
            return;
        };
        (saved.confirmed, progress.may_start) = (logged.change, true);
        self.save(out);
        let others = logged.members.keys().filter(|node| **node != cluster.me);
        send_stopped(name, logged.change, self.can_replay, others.copied(), out);
    }

    fn start_when_confirmed(
        &mut self,
        name: &str,
        logged: &Lockspace,
        cluster: &Cluster,
        is_due: bool,
        out: &mut Vec<Effect>,
    ) {
        let Some(progress) = self.progress.get_mut(name) else { return };
        if let Some(obstacle) = obstacle(cluster) {
            return pause(progress, obstacle);
        }
        let is_missing = |node: &NodeId| {
            *node != cluster.me && progress.confirmations.get(node) != Some(&logged.change)
        };
        let missing: Vec<NodeId> = logged.members.keys().copied().filter(is_missing).collect();
        if !missing.is_empty() && Safeguard::LockspaceBarrier.is_enabled() {
            if is_due {
                send_stopped(name, logged.change, self.can_replay, missing.iter().copied(), out);
            }
            return pause(progress, Pause::Members(missing));
        }
        (progress.pause, progress.may_start) = (None, false);
        self.start(name, logged, out);
    }

    fn start(&mut self, name: &str, logged: &Lockspace, out: &mut Vec<Effect>) {
        let Some(saved) = self.saved.lockspaces.get_mut(name) else { return };
        let lockspace = || name.to_owned();
        let is_joining = saved.phase == Phase::Joining;
        if is_joining {
            out.push(Effect::SetId { lockspace: lockspace(), id: lockspace_id(name) });
        }
        let members = logged.members.iter().map(|(node, member)| (*node, member.since)).collect();
        let former = std::mem::replace(&mut saved.members, members);
        saved.replayers =
            self.progress.get(name).map(|one| one.replayers.clone()).unwrap_or_default();
        // The kernel drops the locks of a member whose directory was made anew. Saving between the
        // removal and the addition keeps a restarted daemon from doing that twice.
        for (node, since) in
            former.iter().filter(|(node, since)| saved.members.get(node) != Some(since))
        {
            let is_orderly = logged.orderly.get(node) == Some(since);
            if self.can_replay && !is_orderly && Safeguard::WithdrawalReplay.is_enabled() {
                out.push(Effect::RequestReplay { lockspace: lockspace(), node: *node });
            }
            out.push(Effect::RemoveMember { lockspace: lockspace(), node: *node });
        }
        self.save(out);
        let mut members: Vec<NodeId> = logged.members.keys().copied().collect();
        out.extend(
            members.iter().map(|node| Effect::AddMember { lockspace: lockspace(), node: *node }),
        );
        members.sort_by_key(|node| logged.members.get(node).map(|member| member.since));
        out.push(Effect::Start { lockspace: lockspace(), change: logged.change, members });
        if let Some(saved) = self.saved.lockspaces.get_mut(name).filter(|_| is_joining) {
            saved.phase = Phase::Joined;
            out.push(Effect::Finish { lockspace: lockspace(), result: Ok(()) });
            self.save(out);
        }
    }
}

/// Returns `true` if the kernel's lockspace has no locks and no knowledge of other members.
fn has_never_run(lockspace: &SavedLockspace) -> bool {
    lockspace.phase == Phase::Joining && lockspace.members.is_empty()
}

/// Returns the reason why no lockspace may start on this node now.
fn obstacle(cluster: &Cluster) -> Option<Pause> {
    if !cluster.quorate {
        return Some(Pause::Quorum);
    }
    let lost = cluster.lost_holders();
    (!lost.is_empty()).then_some(Pause::Fencing(lost))
}

/// Sets the reason why a stopped lockspace waits. An expulsion is final.
fn pause(progress: &mut Progress, reason: Pause) {
    if progress.pause != Some(Pause::Expelled) {
        progress.pause = Some(reason);
    }
}

fn send_stopped(
    name: &str,
    change: u64,
    can_replay: bool,
    to: impl Iterator<Item = NodeId>,
    out: &mut Vec<Effect>,
) {
    let message =
        Message::Stopped { lockspace: name.to_owned(), change, is_reply: false, can_replay };
    out.extend(to.map(|to| Effect::Node(ToNode::Send { to, message: message.clone() })));
}

//! Watchdog self-fencing: a watchdog resets its host some time after the host loses the cluster.
//!
//! Each member announces how soon that happens, and the replicated log stores this guarantee for
//! the member's current boot. If the member is lost and no device fences it, it is considered off
//! after that time, even by nodes that start later. A node without a guarantee in the log is
//! considered off in this way only if it was lost before it could start anything.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Incarnation, Interval, Member, Monotonic, NodeId, NodeName, View};
use serde::{Deserialize, Serialize};

use super::request::Target;

/// The cluster property that sets the time after which a lost node is considered off.
pub(super) const PROPERTY: &str = "fencing-watchdog-timeout";

/// The device name that is recorded for a watchdog fencing.
pub const DEVICE: &str = "watchdog";

/// The age of an [`Unfed`] period at which a member counts as silent about its visits.
const UNFED_AGE_MS_MAX: u64 = 10_000;

/// A host's guarantee to fence itself, valid for one boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchdogGuarantee {
    pub node: NodeId,
    /// The boot to which the guarantee applies.
    pub boot: BootId,
    /// Identifies the run of the host's node daemon that gave the guarantee. After a restart the
    /// daemon may run without a watchdog.
    #[serde(default)]
    pub life: Incarnation,
    /// The watchdog timeout.
    pub watchdog_ms: u64,
    /// The maximum time from losing the cluster until the host is down.
    pub ends_after_ms: u64,
}

impl WatchdogGuarantee {
    /// The value of `ends_after_ms` for a host that fences itself only when it reads a fencing
    /// message from an sbd disk.
    pub const NEVER: u64 = u64::MAX;
}

/// A remote node whose watchdog is recorded in the replicated log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuardedRemote {
    pub name: NodeName,
    /// `true` while it may have a connection, or the other half of the cluster may visit it.
    pub is_connected: bool,
    /// The time in which no member has extended its lease by a visit, if that is known.
    pub unfed: Option<Unfed>,
}

/// A period in which no member has extended the lease of a remote node by a visit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unfed {
    pub from: Monotonic,
    pub until: Monotonic,
}

/// The result of checking whether a node has fenced itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Self-fencing is not guaranteed. Contains the reason.
    Unknown(String),
    /// The timeout has not expired yet.
    Wait,
    /// The node is off. Contains the evidence for the fencing record.
    Off(String),
    /// The node runs nothing, but may still be up. Contains the evidence.
    Empty(String),
}

/// The watchdogs of all nodes, and the time since each node was lost.
#[derive(Clone, Debug, Default)]
pub(super) struct SelfFencing {
    /// The configured timeout. `None` derives it from the node's watchdog timeout, and zero
    /// disables watchdog fencing.
    timeout_ms: Option<u64>,
    /// The watchdog self-fencing guarantee that each member has announced.
    guards: BTreeMap<NodeId, WatchdogGuarantee>,
    /// The watchdog guarantees that are recorded in the replicated log. These nodes have started
    /// resources only while their watchdog was armed.
    logged: BTreeMap<(NodeId, BootId), WatchdogGuarantee>,
    /// See [`super::Event::UnjoinedBoots`].
    pub(super) unjoined: BTreeSet<(NodeId, BootId)>,
    /// The boots that an earlier daemon of this node has seen as members.
    pub(super) seen_earlier: BTreeSet<(NodeId, BootId)>,
    /// The boot ID and node daemon run with which each node was last a member.
    seen: BTreeMap<NodeId, (BootId, Incarnation)>,
    /// The time at which this node last gained quorum, or `None` if it has no quorum. Nodes outside
    /// this partition cannot have had quorum since then.
    quorate_since: Option<Monotonic>,
    /// The time at which each absent node was lost.
    lost_at: BTreeMap<NodeId, Monotonic>,
    /// The time at which any member was last lost or restarted its daemon. It may have given a
    /// remote node a lease that it could no longer report.
    last_loss: Monotonic,
    /// See [`super::Event::HoldWatchdogs`].
    held_until: Monotonic,
    remotes: BTreeMap<NodeId, GuardedRemote>,
}

impl SelfFencing {
    /// Applies the value of the `fencing-watchdog-timeout` property.
    pub(super) fn configure(&mut self, value: Option<&str>) {
        let value = value.filter(|value| !value.is_empty() && !value.starts_with('-'));
        self.timeout_ms = value.and_then(|text| text.parse().ok()).map(|Interval(ms)| ms);
    }

    /// Stores a watchdog guarantee that a host has announced. Returns `false` if it is a duplicate,
    /// or is from an earlier run of the node daemon within the same boot.
    pub(super) fn record_announcement(&mut self, mut guard: WatchdogGuarantee) -> bool {
        if let Some(seen) = self.seen.get(&guard.node) {
            fill_incarnation(&mut guard, *seen);
        }
        let is_known = |known: &WatchdogGuarantee| {
            *known == guard || (known.boot == guard.boot && known.life > guard.life)
        };
        let is_new = !self.guards.get(&guard.node).is_some_and(is_known);
        if is_new {
            self.guards.insert(guard.node, guard);
        }
        is_new
    }

    /// Stores a watchdog guarantee relayed by another node. Ignores it if a guarantee for a
    /// different boot is known, or if it does not say which run of the node daemon gave it.
    pub(super) fn record_relayed(&mut self, guard: WatchdogGuarantee) {
        let may_hold = self.guards.get(&guard.node).is_none_or(|known| known.boot == guard.boot);
        if may_hold && guard.life != Incarnation::default() {
            self.record_announcement(guard);
        }
    }

    /// Replaces the stored guarantees with those in the replicated log.
    pub(super) fn set_logged_guarantees(&mut self, promises: Vec<WatchdogGuarantee>) {
        self.logged = promises.into_iter().map(|one| ((one.node, one.boot), one)).collect();
    }

    /// Returns the watchdog guarantee that a node announced, if it is for the boot and node daemon
    /// run with which the node was last a member.
    pub(super) fn guard(&self, node: NodeId) -> Option<WatchdogGuarantee> {
        let (guard, seen) = self.guards.get(&node).zip(self.seen.get(&node))?;
        ((guard.boot, guard.life) == *seen).then_some(*guard)
    }

    /// Returns `true` if a node has announced a watchdog guarantee since it last joined.
    pub(super) fn is_guarded(&self, node: NodeId) -> bool {
        self.guard(node).is_some()
    }

    /// Returns the nodes that have announced no watchdog guarantee since they last joined.
    pub(super) fn unguarded(&self) -> impl Iterator<Item = NodeId> {
        self.seen.keys().copied().filter(|node| !self.is_guarded(*node))
    }

    /// Returns the nodes with a watchdog guarantee in the replicated log. For a member, the
    /// guarantee must be for its current boot. Also returns the members that have announced one,
    /// because it is logged before they start anything.
    pub(super) fn guaranteed<'a>(&'a self, view: &'a View) -> impl Iterator<Item = NodeId> {
        let holds = |(node, boot): &&(NodeId, BootId)| {
            view.members.get(node).is_none_or(|member| member.boot == *boot)
        };
        let is_current = |guard: &&WatchdogGuarantee| {
            let member = view.members.get(&guard.node);
            member.is_some_and(|one| (one.boot, one.incarnation) == (guard.boot, guard.life))
        };
        let announced = self.guards.values().filter(is_current).map(|guard| guard.node);
        let logged = self.logged.keys().filter(holds).map(|(node, _)| *node);
        logged.chain(announced).collect::<BTreeSet<_>>().into_iter()
    }

    /// Returns all announced guarantees.
    pub(super) fn all(&self) -> Vec<WatchdogGuarantee> {
        self.guards.values().copied().collect()
    }

    /// Returns `true` if any node has a watchdog.
    pub(super) fn is_used(&self) -> bool {
        !self.guards.is_empty() || !self.logged.is_empty()
    }

    /// Handles a change of the membership view from `former` to `view`.
    pub(super) fn view_changed(&mut self, now: Monotonic, former: &View, view: &View) {
        if !view.quorate {
            self.quorate_since = None;
        } else if self.quorate_since.is_none() {
            self.quorate_since = Some(now);
        }
        for node in former.members.keys().filter(|node| !view.members.contains_key(node)) {
            self.lost_at.insert(*node, now);
            self.last_loss = now;
        }
        let has_restarted = |old: &Member| {
            let new = view.members.get(&old.id);
            new.is_some_and(|new| (new.boot, new.incarnation) != (old.boot, old.incarnation))
        };
        if former.members.values().any(has_restarted) {
            self.last_loss = now;
        }
        self.lost_at.retain(|node, _| !view.members.contains_key(node));
        let lives = view.members.values();
        self.seen.extend(lives.map(|member| (member.id, (member.boot, member.incarnation))));
        for guard in self.guards.values_mut() {
            if let Some(seen) = self.seen.get(&guard.node) {
                fill_incarnation(guard, *seen);
            }
        }
    }

    /// Lets no wait for a watchdog begin before `until`.
    pub(super) fn hold(&mut self, until: Monotonic) {
        self.held_until = self.held_until.max(until);
    }

    pub(super) fn remotes(&self) -> &BTreeMap<NodeId, GuardedRemote> {
        &self.remotes
    }

    /// Replaces the remote nodes. The wait for each one whose connection has changed begins again.
    pub(super) fn set_remotes(&mut self, now: Monotonic, remotes: BTreeMap<NodeId, GuardedRemote>) {
        let was_connected = |node: &NodeId| self.remotes.get(node).map(|one| one.is_connected);
        let changed =
            remotes.iter().filter(|(node, one)| was_connected(node) != Some(one.is_connected));
        self.lost_at.extend(changed.map(|(node, _)| (*node, now)));
        self.remotes = remotes;
    }

    /// Returns the slowest known watchdog if a boot was seen as a member, but has not joined.
    fn guarantee_for_unjoined(&self, key: (NodeId, BootId)) -> Option<&WatchdogGuarantee> {
        let was_seen = self.seen.get(&key.0).is_some_and(|seen| seen.0 == key.1)
            || self.seen_earlier.contains(&key);
        if !was_seen || !self.unjoined.contains(&key) {
            return None;
        }
        let all = self.logged.values().chain(self.guards.values());
        all.filter(|one| one.ends_after_ms != WatchdogGuarantee::NEVER)
            .max_by_key(|one| one.ends_after_ms)
    }

    /// Returns `true` if the target is a member, or a remote node that a member may be connected to.
    pub(super) fn may_be_fed(&self, view: &View, target: &Target) -> bool {
        target.node.is_some_and(|node| {
            view.members.contains_key(&node)
                || self.remotes.get(&node).is_some_and(|one| one.is_connected)
        })
    }

    /// Returns `true` if the target is a remote node, and a member does not say whether it extends
    /// that node's lease.
    pub(super) fn may_be_visited(&self, now: Monotonic, target: &Target) -> bool {
        let is_old = |unfed: Unfed| now > unfed.until + UNFED_AGE_MS_MAX;
        let remote = target.node.and_then(|node| self.remotes.get(&node));
        remote.is_some_and(|one| one.unfed.is_none_or(is_old))
    }

    /// Checks whether the target must have fenced itself by now.
    pub(super) fn verdict(&self, now: Monotonic, view: &View, target: &Target) -> Verdict {
        let name = &target.name;
        let key = target.node.zip(target.boot);
        let logged = key.and_then(|key| self.logged.get(&key));
        let guard = logged.or_else(|| self.guarantee_for_unjoined(key?));
        let (Some(guard), Some(node)) = (guard, target.node) else {
            return Verdict::Unknown(format!("{name} has no watchdog that would have reset it"));
        };
        if self.timeout_ms == Some(0) {
            return Verdict::Unknown(format!(
                "{name} has a watchdog, but stonith-watchdog-timeout is 0"
            ));
        }
        let Some(since) = self.quorate_since else {
            return Verdict::Unknown(format!(
                "this partition has no quorum, so the watchdog of {name} may still be fed"
            ));
        };
        let remote = self.remotes.get(&node);
        if self.may_be_fed(view, target) {
            // Keep waiting while the target is a member. It sees its own pending fencing and stops
            // feeding its watchdog.
            return Verdict::Wait;
        }
        let since = self.lost_at.get(&node).map_or(since, |lost| since.max(*lost));
        let since = since.max(self.held_until);
        let (since, until) = match remote.map(|one| one.unfed) {
            None => (since, now),
            Some(None) => return Verdict::Wait,
            Some(Some(Unfed { from, until })) => {
                (since.max(self.last_loss).max(from), until.min(now))
            }
        };
        let wanted_ms = self.timeout_ms.unwrap_or(2 * guard.watchdog_ms);
        let passed_ms = until.since(since);
        if passed_ms < wanted_ms.max(guard.ends_after_ms) {
            return Verdict::Wait;
        }
        if logged.is_none() {
            return Verdict::Empty(format!(
                "{name} was lost {} s ago, before it had joined the DC",
                passed_ms / 1_000
            ));
        }
        Verdict::Off(format!(
            "{name} has been lost for {} s, and its watchdog resets it after {} s",
            passed_ms / 1_000,
            guard.watchdog_ms / 1_000
        ))
    }
}

/// Sets the ID of the node daemon run in a guarantee from an older version, which omits it. Uses
/// `life` if the guarantee is for `boot`.
fn fill_incarnation(guard: &mut WatchdogGuarantee, (boot, life): (BootId, Incarnation)) {
    if guard.life == Incarnation::default() && guard.boot == boot {
        guard.life = life;
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, Incarnation, Member, Monotonic, NodeId, View};

    use super::{GuardedRemote, SelfFencing, Unfed, Verdict, WatchdogGuarantee};
    use crate::core::request::Target;

    const LOST: NodeId = NodeId(3);

    const BOOT: BootId = BootId(1);

    fn view(members: &[u32], quorate: bool) -> View {
        let member = |id: &u32| {
            let (id, name) = (NodeId(*id), format!("n{id}").into());
            (id, Member { id, name, boot: BOOT, incarnation: Incarnation(1) })
        };
        View { quorate, members: members.iter().map(member).collect(), ..View::default() }
    }

    fn guard(node: NodeId, life: u64) -> WatchdogGuarantee {
        let life = Incarnation(life);
        WatchdogGuarantee { node, boot: BOOT, life, watchdog_ms: 5_000, ends_after_ms: 8_000 }
    }

    fn target() -> Target {
        Target { name: "n3".to_owned(), node: Some(LOST), boot: Some(BOOT) }
    }

    /// Returns a three-node cluster that loses a watchdog-protected node at 10 seconds.
    fn after_loss(timeout: Option<&str>) -> SelfFencing {
        let mut all = SelfFencing::default();
        all.configure(timeout);
        all.set_logged_guarantees(vec![guard(LOST, 1)]);
        all.view_changed(Monotonic(1_000), &View::default(), &view(&[1, 2, 3], true));
        all.view_changed(Monotonic(10_000), &view(&[1, 2, 3], true), &view(&[1, 2], true));
        all
    }

    fn off_after(all: &SelfFencing) -> Option<u64> {
        let is_off = |second: &u64| {
            let now = Monotonic(10_000 + second * 1_000);
            matches!(all.verdict(now, &view(&[1, 2], true), &target()), Verdict::Off(_))
        };
        (0..100).find(is_off)
    }

    #[test]
    fn a_lost_node_counts_as_off_after_the_longer_of_both_times() {
        for (timeout, seconds) in [
            (None, Some(10)),
            (Some("-1"), Some(10)),
            (Some("30s"), Some(30)),
            (Some("6"), Some(8)),
            (Some("0"), None),
        ] {
            assert_eq!(off_after(&after_loss(timeout)), seconds, "{timeout:?}");
        }
    }

    #[test]
    fn the_wait_for_a_node_that_was_dropped_early_begins_after_its_token() {
        for (until, seconds) in [(9_000, 10), (40_000, 40)] {
            let mut all = after_loss(None);
            all.hold(Monotonic(until));
            all.hold(Monotonic(5_000));
            assert_eq!(off_after(&all), Some(seconds));
        }
    }

    #[test]
    fn the_wait_for_a_remote_node_begins_when_no_member_can_have_a_connection() {
        let unfed = Some(Unfed { from: Monotonic(0), until: Monotonic(u64::MAX) });
        let remote =
            |is_connected| [(LOST, GuardedRemote { name: "n3".into(), is_connected, unfed })];
        let mut all = SelfFencing::default();
        all.set_logged_guarantees(vec![guard(LOST, 1)]);
        all.view_changed(Monotonic(1_000), &View::default(), &view(&[1, 2, 4], true));
        all.set_remotes(Monotonic(1_000), remote(true).into());
        assert_eq!(off_after(&all), None);
        all.set_remotes(Monotonic(12_000), remote(false).into());
        all.set_remotes(Monotonic(13_000), remote(false).into());
        assert_eq!(off_after(&all), Some(12));
        all.view_changed(Monotonic(15_000), &view(&[1, 2, 4], true), &view(&[1, 2], true));
        assert_eq!(off_after(&all), Some(15));
    }

    #[test]
    fn a_remote_node_is_off_only_if_no_member_has_extended_its_lease_for_the_whole_wait() {
        let with = |unfed: Option<(u64, u64)>| {
            let unfed =
                unfed.map(|(from, until)| Unfed { from: Monotonic(from), until: Monotonic(until) });
            let remote = GuardedRemote { name: "n3".into(), is_connected: false, unfed };
            let mut all = after_loss(None);
            all.set_remotes(Monotonic(10_000), [(LOST, remote)].into());
            all
        };
        assert_eq!(off_after(&with(None)), None);
        assert_eq!(off_after(&with(Some((0, 20_000)))), Some(10));
        assert_eq!(off_after(&with(Some((14_000, 23_000)))), None);
        let mut all = with(Some((14_000, 30_000)));
        assert_eq!(off_after(&all), Some(14));
        assert!(!all.may_be_visited(Monotonic(31_000), &target()));
        assert!(all.may_be_visited(Monotonic(41_000), &target()));

        let mut restarted = view(&[1, 2], true);
        restarted.members.get_mut(&NodeId(2)).unwrap().incarnation = Incarnation(2);
        all.view_changed(Monotonic(17_000), &view(&[1, 2], true), &restarted);
        assert_eq!(off_after(&all), Some(17), "the new daemon does not know of earlier visits");
    }

    #[test]
    fn a_node_without_a_watchdog_guarantee_for_this_boot_never_counts_as_off() {
        let mut all = after_loss(None);
        all.set_logged_guarantees(Vec::new());
        assert_eq!(off_after(&all), None);
        // The node's own announcement is not enough, because it may be from an earlier run of its
        // daemon.
        assert!(all.record_announcement(guard(LOST, 1)));
        assert_eq!(off_after(&all), None);
        let earlier = WatchdogGuarantee { boot: BootId(0), ..guard(LOST, 1) };
        all.set_logged_guarantees(vec![earlier]);
        assert_eq!(off_after(&all), None);
    }

    #[test]
    fn a_watchdog_guarantee_applies_only_to_its_incarnation() {
        let mut all = after_loss(None);
        assert_eq!(all.unguarded().count(), 3);
        assert!(
            all.record_announcement(guard(LOST, 1)) && !all.record_announcement(guard(LOST, 1))
        );
        assert_eq!(all.unguarded().collect::<Vec<_>>(), [NodeId(1), NodeId(2)]);
        // The node daemon restarts, possibly without sbd.
        let mut again = view(&[1, 2, 3], true);
        again.members.get_mut(&LOST).unwrap().incarnation = Incarnation(2);
        all.view_changed(Monotonic(20_000), &view(&[1, 2], true), &again);
        assert_eq!(all.unguarded().count(), 3);
        assert!(
            all.record_announcement(guard(LOST, 2)) && !all.record_announcement(guard(LOST, 1))
        );
        assert_eq!(all.unguarded().count(), 2);
    }

    #[test]
    fn a_guarantee_from_an_earlier_version_applies_to_the_current_incarnation() {
        let mut all = SelfFencing::default();
        assert!(all.record_announcement(guard(LOST, 0)));
        let mut members = view(&[1, 2, 3], true);
        all.view_changed(Monotonic(1_000), &View::default(), &members);
        assert_eq!(all.guard(LOST), Some(guard(LOST, 1)));
        members.members.get_mut(&LOST).unwrap().incarnation = Incarnation(2);
        all.view_changed(Monotonic(2_000), &view(&[1, 2, 3], true), &members);
        all.record_relayed(guard(LOST, 0));
        assert_eq!(all.guard(LOST), None, "its node daemon was started again, perhaps without sbd");
        assert!(all.record_announcement(guard(LOST, 0)));
        assert_eq!(all.guard(LOST), Some(guard(LOST, 2)));
    }

    #[test]
    fn a_reinstalled_host_restarts_its_incarnation_counter() {
        let mut all = after_loss(None);
        assert!(all.record_announcement(guard(LOST, 9)));
        let anew = WatchdogGuarantee { boot: BootId(2), ..guard(LOST, 1) };
        assert!(all.record_announcement(anew));
        all.record_relayed(guard(LOST, 9));
        let mut again = view(&[1, 2, 3], true);
        again.members.get_mut(&LOST).unwrap().boot = BootId(2);
        all.view_changed(Monotonic(20_000), &view(&[1, 2], true), &again);
        assert_eq!(all.guard(LOST), Some(anew));
    }

    #[test]
    fn a_node_started_after_the_loss_waits_the_full_timeout_from_quorum() {
        let mut all = SelfFencing::default();
        all.configure(None);
        all.set_logged_guarantees(vec![guard(LOST, 1)]);
        let (alone, both) = (view(&[1], false), view(&[1, 2], true));
        all.view_changed(Monotonic(9_000), &View::default(), &alone);
        assert_eq!(off_after(&all), None, "the lost node may be with the others");
        all.view_changed(Monotonic(12_000), &alone, &both);
        assert_eq!(off_after(&all), Some(12));
    }

    #[test]
    fn the_watchdog_timeout_restarts_when_quorum_returns() {
        let mut all = after_loss(None);
        // Lose and regain quorum. The wait starts over, because the lost node may have been in a
        // quorate partition in the meantime.
        all.view_changed(Monotonic(15_000), &view(&[1, 2], true), &view(&[1], false));
        assert_eq!(off_after(&all), None);
        all.view_changed(Monotonic(30_000), &view(&[1], false), &view(&[1, 2], true));
        assert_eq!(off_after(&all), Some(30));
    }

    #[test]
    fn a_member_is_not_off_however_long_it_takes() {
        let all = after_loss(None);
        let here = view(&[1, 2, 3], true);
        assert_eq!(all.verdict(Monotonic(90_000), &here, &target()), Verdict::Wait);
    }
}

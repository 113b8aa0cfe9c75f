//! Nodes that end themselves: a watchdog resets its host when that has been without the others for so long.
//!
//! A member tells the others how soon its host ends without them, and the log keeps that for the boot. When
//! it is lost and no device has fenced it, it counts as off after that time, also for those who start only
//! later. A node of which the log has no such promise is not taken for off.

use std::collections::BTreeMap;

use model::{BootId, Incarnation, Interval, Monotonic, NodeId, View};
use serde::{Deserialize, Serialize};

use super::request::Target;

/// The cluster property with the time after which a lost node counts as off.
pub(super) const PROPERTY: &str = "fencing-watchdog-timeout";

/// What proves a fencing without a device.
pub(super) const DEVICE: &str = "watchdog";

/// What a host promises for one boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Guard {
    /// The node.
    pub node: NodeId,
    /// Its boot.
    pub boot: BootId,
    /// The incarnation of its node daemon. A later one may have no watchdog.
    #[serde(default)]
    pub life: Incarnation,
    /// The time of its watchdog.
    pub watchdog_ms: u64,
    /// How long after its loss the host has ended at the latest.
    pub ends_after_ms: u64,
}

impl Guard {
    /// The value of `ends_after_ms` of a host that ends when a shared disk says so, and else lives on.
    pub const NEVER: u64 = u64::MAX;
}

/// Whether a node has ended by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Nothing makes sure of it, and why.
    Unknown(String),
    /// It has not had its time.
    Wait,
    /// It has; this proves it.
    Off(String),
}

/// The watchdogs of all nodes, and the time since each node was lost.
#[derive(Clone, Debug, Default)]
pub(super) struct SelfFencing {
    /// None: it follows from the watchdog of the node. Zero: no node is taken for off.
    timeout_ms: Option<u64>,
    /// What members have said.
    guards: BTreeMap<NodeId, Guard>,
    /// What the log has: nothing was started on these nodes without their watchdogs.
    promised: BTreeMap<(NodeId, BootId), Guard>,
    /// The boots and lives in which nodes were members last.
    seen: BTreeMap<NodeId, (BootId, Incarnation)>,
    /// Since when this node has had quorum without a break: who is not with it has none since then.
    quorate_since: Option<Monotonic>,
    /// When nodes were lost.
    lost_at: BTreeMap<NodeId, Monotonic>,
}

impl SelfFencing {
    /// Takes the property as the configuration has it.
    pub(super) fn configure(&mut self, value: Option<&str>) {
        let value = value.filter(|value| !value.is_empty() && !value.starts_with('-'));
        self.timeout_ms = value.and_then(|text| text.parse().ok()).map(|Interval(ms)| ms);
    }

    /// Takes what a host promises; false when it is known. The lives of another boot may be counted anew.
    pub(super) fn take(&mut self, mut guard: Guard) -> bool {
        if let Some(seen) = self.seen.get(&guard.node) {
            name_life(&mut guard, *seen);
        }
        let is_known = |known: &Guard| {
            *known == guard || (known.boot == guard.boot && known.life > guard.life)
        };
        let is_new = !self.guards.get(&guard.node).is_some_and(is_known);
        if is_new {
            self.guards.insert(guard.node, guard);
        }
        is_new
    }

    /// Takes what another node has heard of a host. That may be of an earlier boot, or of nobody knows which
    /// incarnation.
    pub(super) fn take_from_another(&mut self, guard: Guard) {
        let may_hold = self.guards.get(&guard.node).is_none_or(|known| known.boot == guard.boot);
        if may_hold && guard.life != Incarnation::default() {
            self.take(guard);
        }
    }

    /// Takes all that the log has.
    pub(super) fn take_promises(&mut self, promises: Vec<Guard>) {
        self.promised = promises.into_iter().map(|one| ((one.node, one.boot), one)).collect();
    }

    /// Returns what a host has promised since it became a member.
    pub(super) fn guard(&self, node: NodeId) -> Option<Guard> {
        let (guard, seen) = self.guards.get(&node).zip(self.seen.get(&node))?;
        ((guard.boot, guard.life) == *seen).then_some(*guard)
    }

    /// Tells whether a host has promised something since it became a member.
    pub(super) fn is_guarded(&self, node: NodeId) -> bool {
        self.guard(node).is_some()
    }

    /// Returns the nodes that have promised nothing since they became members.
    pub(super) fn unguarded(&self) -> impl Iterator<Item = NodeId> {
        self.seen.keys().copied().filter(|node| !self.is_guarded(*node))
    }

    /// Returns what all hosts have promised.
    pub(super) fn all(&self) -> Vec<Guard> {
        self.guards.values().copied().collect()
    }

    /// Tells whether any node has a watchdog.
    pub(super) fn is_used(&self) -> bool {
        !self.guards.is_empty() || !self.promised.is_empty()
    }

    /// Takes another view in the place of `former`.
    pub(super) fn view_changed(&mut self, now: Monotonic, former: &View, view: &View) {
        if !view.quorate {
            self.quorate_since = None;
        } else if self.quorate_since.is_none() {
            self.quorate_since = Some(now);
        }
        for node in former.members.keys().filter(|node| !view.members.contains_key(node)) {
            self.lost_at.insert(*node, now);
        }
        self.lost_at.retain(|node, _| !view.members.contains_key(node));
        let lives = view.members.values();
        self.seen.extend(lives.map(|member| (member.id, (member.boot, member.incarnation))));
        for guard in self.guards.values_mut() {
            if let Some(seen) = self.seen.get(&guard.node) {
                name_life(guard, *seen);
            }
        }
    }

    /// Tells whether a node has ended by itself.
    pub(super) fn verdict(&self, now: Monotonic, view: &View, target: &Target) -> Verdict {
        let name = &target.name;
        let guard = target.node.zip(target.boot).and_then(|key| self.promised.get(&key));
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
        if view.members.contains_key(&node) {
            // it hears that it is to be fenced, and gets no more food for its watchdog
            return Verdict::Wait;
        }
        let since = self.lost_at.get(&node).map_or(since, |lost| since.max(*lost));
        let wanted_ms = self.timeout_ms.unwrap_or(2 * guard.watchdog_ms);
        let passed_ms = now.since(since);
        if passed_ms < wanted_ms.max(guard.ends_after_ms) {
            return Verdict::Wait;
        }
        Verdict::Off(format!(
            "{name} has been lost for {} s, and its watchdog resets it after {} s",
            passed_ms / 1_000,
            guard.watchdog_ms / 1_000
        ))
    }
}

/// A node of an earlier version does not name the incarnation in which it promises something: it is the one in which
/// it is a member then.
fn name_life(guard: &mut Guard, (boot, life): (BootId, Incarnation)) {
    if guard.life == Incarnation::default() && guard.boot == boot {
        guard.life = life;
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, Incarnation, Member, Monotonic, NodeId, View};

    use super::{Guard, SelfFencing, Verdict};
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

    fn guard(node: NodeId, life: u64) -> Guard {
        let life = Incarnation(life);
        Guard { node, boot: BOOT, life, watchdog_ms: 5_000, ends_after_ms: 8_000 }
    }

    fn target() -> Target {
        Target { name: "n3".to_owned(), node: Some(LOST), boot: Some(BOOT) }
    }

    /// A cluster of three that loses a guarded node at the second 10.
    fn after_loss(timeout: Option<&str>) -> SelfFencing {
        let mut all = SelfFencing::default();
        all.configure(timeout);
        all.take_promises(vec![guard(LOST, 1)]);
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
    fn a_node_that_has_promised_nothing_in_this_boot_is_never_off() {
        let mut all = after_loss(None);
        all.take_promises(Vec::new());
        assert_eq!(off_after(&all), None);
        // what it said itself may be of an earlier incarnation
        assert!(all.take(guard(LOST, 1)));
        assert_eq!(off_after(&all), None);
        let earlier = Guard { boot: BootId(0), ..guard(LOST, 1) };
        all.take_promises(vec![earlier]);
        assert_eq!(off_after(&all), None);
    }

    #[test]
    fn a_node_is_guarded_in_the_life_in_which_it_says_so() {
        let mut all = after_loss(None);
        assert_eq!(all.unguarded().count(), 3);
        assert!(all.take(guard(LOST, 1)) && !all.take(guard(LOST, 1)));
        assert_eq!(all.unguarded().collect::<Vec<_>>(), [NodeId(1), NodeId(2)]);
        // its node daemon was started again, perhaps without sbd
        let mut again = view(&[1, 2, 3], true);
        again.members.get_mut(&LOST).unwrap().incarnation = Incarnation(2);
        all.view_changed(Monotonic(20_000), &view(&[1, 2], true), &again);
        assert_eq!(all.unguarded().count(), 3);
        assert!(all.take(guard(LOST, 2)) && !all.take(guard(LOST, 1)));
        assert_eq!(all.unguarded().count(), 2);
    }

    #[test]
    fn a_promise_of_an_earlier_version_holds_for_the_life_in_which_it_was_made() {
        let mut all = SelfFencing::default();
        assert!(all.take(guard(LOST, 0)));
        let mut members = view(&[1, 2, 3], true);
        all.view_changed(Monotonic(1_000), &View::default(), &members);
        assert_eq!(all.guard(LOST), Some(guard(LOST, 1)));
        members.members.get_mut(&LOST).unwrap().incarnation = Incarnation(2);
        all.view_changed(Monotonic(2_000), &view(&[1, 2, 3], true), &members);
        all.take_from_another(guard(LOST, 0));
        assert_eq!(all.guard(LOST), None, "its node daemon was started again, perhaps without sbd");
        assert!(all.take(guard(LOST, 0)));
        assert_eq!(all.guard(LOST), Some(guard(LOST, 2)));
    }

    #[test]
    fn a_host_that_was_installed_anew_counts_the_lives_of_its_node_daemon_anew() {
        let mut all = after_loss(None);
        assert!(all.take(guard(LOST, 9)));
        let anew = Guard { boot: BootId(2), ..guard(LOST, 1) };
        assert!(all.take(anew));
        all.take_from_another(guard(LOST, 9));
        let mut again = view(&[1, 2, 3], true);
        again.members.get_mut(&LOST).unwrap().boot = BootId(2);
        all.view_changed(Monotonic(20_000), &view(&[1, 2], true), &again);
        assert_eq!(all.guard(LOST), Some(anew));
    }

    #[test]
    fn who_starts_after_the_loss_waits_the_whole_time_from_its_own_quorum() {
        let mut all = SelfFencing::default();
        all.configure(None);
        all.take_promises(vec![guard(LOST, 1)]);
        let (alone, both) = (view(&[1], false), view(&[1, 2], true));
        all.view_changed(Monotonic(9_000), &View::default(), &alone);
        assert_eq!(off_after(&all), None, "the lost node may be with the others");
        all.view_changed(Monotonic(12_000), &alone, &both);
        assert_eq!(off_after(&all), Some(12));
    }

    #[test]
    fn the_time_begins_anew_with_quorum() {
        let mut all = after_loss(None);
        // the lost node may have been with the others meanwhile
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

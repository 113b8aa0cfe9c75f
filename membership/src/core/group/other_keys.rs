//! Handles the nodes that an unfinished key change has left out.
//!
//! Such a node would hear only the hosts that still send with the old key, so a view with it would
//! exclude the other hosts. Each host therefore ignores it from the first step of the change, before
//! any host sends with the new key.
//!
//! A node that gets the key later can still hear only some hosts for a while, if it has missed more
//! than one change. The hosts that hear both sides then keep the side with quorum.

use std::collections::BTreeSet;

use model::group::LinkId;
use model::{Monotonic, NodeId};

use super::super::agreement::Candidates;
use super::super::beat::Heartbeat;
use super::super::event::{Effect, FaultySide, Unreadable, Warning};
use super::super::peer::Contact;
use super::Group;

impl Group {
    /// Returns `true` if a heartbeat must be treated as if its key were refused.
    ///
    /// A host that has missed the first step admits the sender, and the others follow it. No host has
    /// taken the second step then, so the sender reaches all. It stays for as long as it is a member.
    pub(super) fn is_locked_out(&self, heartbeat: &Heartbeat) -> bool {
        let is_heard_by = |(_, peer): (NodeId, &Contact)| {
            let mut reports = peer.last.contacts.iter();
            !peer.last.key.is_left_out && reports.any(|report| report.node == heartbeat.from)
        };
        let is_member = || match self.view() {
            Some(view) => view.members.contains_key(&heartbeat.from),
            None => heartbeat.installed.iter().any(|view| view.members.contains(&self.me.node)),
        };
        heartbeat.key.is_left_out && !is_member() && !self.contacts().any(is_heard_by)
    }

    /// Warns of a heartbeat that was locked out. Its sender is the one that lacks the key.
    pub(super) fn report_locked_out(
        &mut self,
        now: Monotonic,
        from: NodeId,
        link: LinkId,
        out: &mut Vec<Effect>,
    ) {
        let Some(sender) = self.conf.nodes.get(&from) else { return };
        let node = sender.name.to_string();
        let address = sender.addresses.get(&link).cloned().unwrap_or_default();
        let (why, fault) = (Unreadable::WrongKey, FaultySide::Remote);
        self.unreadable_peers.insert(from);
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.is_locked_out = true;
        }
        self.warn(now, Warning::Unreadable { node, address, why, fault }, out);
    }

    /// Returns the newcomers that do not reach a node which has quorum and sends with another key.
    pub(super) fn newcomers_with_other_key(&self, all: &Candidates) -> BTreeSet<NodeId> {
        if self.contacts().all(|(_, contact)| contact.last.key.age == 0) {
            return BTreeSet::new();
        }
        let reached: Vec<(NodeId, &Contact)> =
            self.contacts().filter(|(node, _)| all.are_connected(self.me.node, *node)).collect();
        let members = self.members_with_quorum(&reached);
        let ages = reached.iter().map(|(node, contact)| (*node, contact.last.key.age));
        let (serving, others): (Vec<_>, Vec<_>) =
            ages.partition(|(node, _)| members.contains(node));
        let lacks_one = |(node, age): &(NodeId, u8)| {
            serving.iter().any(|(one, its_age)| its_age != age && !all.are_connected(*node, *one))
        };
        others.into_iter().filter(lacks_one).map(|(node, _)| node).collect()
    }

    /// Returns the members of the views with quorum, also those whose daemon has restarted since.
    fn members_with_quorum(&self, reached: &[(NodeId, &Contact)]) -> BTreeSet<NodeId> {
        // A view that waits for the quorum device may be about to keep its quorum.
        let own =
            self.installed.iter().filter(|own| self.quorum.quorate || own.held_until.is_some());
        let quorate = reached.iter().filter(|(_, contact)| contact.last.quorate);
        let theirs = quorate.filter_map(|(_, contact)| contact.last.installed.as_ref());
        own.map(|own| &own.stamp).chain(theirs).flat_map(|view| &view.members).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::quorum::VoteRules;
    use super::super::simulation::Net;
    use super::Warning;

    /// Returns five stopped nodes. The nodes 1 and 2 were left out, which the hosts `informed` know.
    fn left_out(informed: &[u32]) -> Net {
        let mut net = Net::new(5, 1, VoteRules::default(), 1);
        net.with_old_key = (1..=5).collect();
        net.left_out = informed.iter().flat_map(|host| [(1, *host), (2, *host)]).collect();
        net
    }

    /// Lets node 3 send with the new key, which the nodes 1 and 2 refuse.
    fn switched(mut net: Net) -> Net {
        net.with_old_key.remove(&3);
        net.cut_one_way(3, 1);
        net.cut_one_way(3, 2);
        net
    }

    fn start(net: &mut Net, ids: &[u32], same_boot: bool) {
        ids.iter().for_each(|id| net.start(*id, same_boot));
        net.run(15_000);
    }

    #[test]
    fn nodes_that_were_left_out_stay_outside_in_any_order_of_starts() {
        for first in [[3, 4, 5], [1, 2, 4], [1, 4, 5]] {
            let mut net = switched(left_out(&[3, 4, 5]));
            start(&mut net, &first, false);
            start(&mut net, &(1..=5).filter(|id| !first.contains(id)).collect::<Vec<_>>(), false);
            net.pause(3, 600);
            start(&mut net, &[4], true);
            assert_eq!(net.view(5), [3, 4, 5], "{first:?}");
            let mut views = net.views_seen(5).into_iter().chain(net.views_seen(4));
            assert!(views.all(|(_, view)| view.members.keys().all(|id| id.0 >= 3)), "{first:?}");
        }
    }

    #[test]
    fn a_node_that_was_left_out_learns_why_it_is_not_heard() {
        let mut net = left_out(&[3, 4, 5]);
        [3, 4].into_iter().for_each(|host| net.cut_one_way(5, host));
        start(&mut net, &[3, 4, 5, 1], false);
        let now = net.now;
        let mut is_told = |id| {
            let warnings = net.host(id).group.warnings(now);
            warnings.iter().any(|warning| matches!(warning, Warning::LockedOut { .. }))
        };
        assert!(is_told(1) && !is_told(5), "the packets of the last node are only lost");
    }

    #[test]
    fn they_join_and_stay_if_a_host_has_missed_the_first_step() {
        let mut net = left_out(&[3, 4]);
        start(&mut net, &[3, 4, 5], false);
        start(&mut net, &[1, 2], false);
        assert_eq!(net.view(3), [1, 2, 3, 4, 5]);
        [4, 5].into_iter().for_each(|id| net.crash(id));
        net.run(5_000);
        start(&mut net, &[3], true);
        assert_eq!(net.view(3), [1, 2, 3]);
    }

    #[test]
    fn a_frozen_node_that_was_left_out_does_not_return_with_its_old_view() {
        let mut net = left_out(&[]);
        start(&mut net, &[1, 2, 3, 4, 5], false);
        (2..=5).for_each(|id| net.cut_both(1, id));
        net.pause(1, 5_000);
        net.run(4_900);
        net.left_out = (2..=5).map(|host| (1, host)).collect();
        net.heal();
        net.run(15_000);
        assert_eq!(net.view(5), [2, 3, 4, 5]);
    }

    #[test]
    fn newcomers_displace_a_member_only_if_all_send_with_one_key() {
        let mut net = switched(left_out(&[]));
        start(&mut net, &[3, 4, 5], false);
        start(&mut net, &[1, 2], false);
        for restarted in [&[][..], &[3], &[4], &[3, 4]] {
            start(&mut net, restarted, true);
            assert_eq!(net.view(5), [3, 4, 5], "{restarted:?}");
        }
        net.with_old_key.clear();
        net.run(5_000);
        assert_eq!(net.view(5), [1, 2, 4, 5]);
    }
}

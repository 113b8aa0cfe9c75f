//! Chooses between nodes that refuse each other's cluster key.
//!
//! A node that was left out of an unfinished key change hears only the hosts that still send with
//! the old key. These hosts hear both sides. The network is sound, so they do not prefer the larger
//! set, which would cost a healthy member its place. They keep the nodes that have quorum, and if
//! none has, those with the newer key.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use model::NodeId;

use super::super::agreement::Candidates;
use super::super::peer::Contact;
use super::Group;

impl Group {
    /// Returns the nodes without quorum that do not reach a preferred node with another key.
    pub(super) fn barred_by_key(&self, all: &Candidates) -> BTreeSet<NodeId> {
        let reached: Vec<(NodeId, &Contact)> =
            self.contacts().filter(|(node, _)| all.are_connected(self.me.node, *node)).collect();
        let ages = || reached.iter().map(|(node, contact)| (*node, contact.last.key_age));
        if ages().all(|(_, age)| age == 0) {
            return BTreeSet::new();
        }
        let serving = self.members_with_quorum(&reached);
        let standing = |(node, age): (NodeId, u8)| (serving.contains(&node), Reverse(age));
        let gives_way = |one: (NodeId, u8), other: (NodeId, u8)| {
            one.1 != other.1
                && !all.are_connected(one.0, other.0)
                && standing(one) < standing(other)
        };
        ages()
            .filter(|one| !serving.contains(&one.0) && ages().any(|other| gives_way(*one, other)))
            .map(|(node, _)| node)
            .collect()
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
    use super::*;

    /// Returns five stopped nodes. Only node 3 sends with the new key, which nodes 1 and 2 lack.
    fn interrupted_change() -> Net {
        let mut net = Net::new(5, 1, VoteRules::default(), 1);
        net.with_old_key = BTreeSet::from([1, 2, 4, 5]);
        net.cut_both(1, 3);
        net.cut_both(2, 3);
        net
    }

    fn start(net: &mut Net, ids: &[u32], same_boot: bool) {
        ids.iter().for_each(|id| net.start(*id, same_boot));
        net.run(15_000);
    }

    /// Returns the members 3 to 5, with the nodes 1 and 2 running outside.
    fn with_late_nodes() -> Net {
        let mut net = interrupted_change();
        start(&mut net, &[3, 4, 5], false);
        net.take_effects(5);
        start(&mut net, &[1, 2], false);
        net
    }

    fn has_kept(net: &mut Net, id: u32) -> bool {
        let is_kept = net.view(5).contains(&id);
        is_kept && net.views_seen(5).iter().all(|(_, view)| view.members.contains_key(&NodeId(id)))
    }

    #[test]
    fn nodes_that_were_left_out_join_only_once_they_reach_all_members() {
        let mut net = with_late_nodes();
        assert!(has_kept(&mut net, 3));
        net.heal();
        net.run(1_000);
        assert_eq!(net.view(5), [1, 2, 3, 4, 5]);
    }

    #[test]
    fn with_one_key_the_larger_set_wins() {
        let mut net = with_late_nodes();
        net.with_old_key.clear();
        net.run(5_000);
        assert_eq!(net.view(5), [1, 2, 4, 5]);
    }

    #[test]
    fn members_keep_their_place_when_their_daemons_restart() {
        for restarted in [&[3][..], &[4], &[3, 4]] {
            let mut net = with_late_nodes();
            start(&mut net, restarted, true);
            assert_eq!(net.view(5), [3, 4, 5], "{restarted:?}");
        }
    }

    #[test]
    fn without_quorum_the_newer_key_wins() {
        let mut net = with_late_nodes();
        net.crash(4);
        net.run(15_000);
        assert!(has_kept(&mut net, 3));

        let mut net = interrupted_change();
        start(&mut net, &[1, 2, 3, 4, 5], false);
        assert_eq!(net.view(5), [3, 4, 5]);
    }

    #[test]
    fn the_newer_key_does_not_displace_members_with_quorum() {
        let mut net = interrupted_change();
        net.with_old_key.remove(&4);
        net.cut_both(1, 4);
        net.cut_both(2, 4);
        start(&mut net, &[1, 2, 5], false);
        net.take_effects(5);
        start(&mut net, &[3, 4], false);
        assert!(has_kept(&mut net, 1));
    }
}

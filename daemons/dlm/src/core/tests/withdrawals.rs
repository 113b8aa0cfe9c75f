//! Tests of a withdrawal, on the node that withdraws and on the one that stays.

use super::*;

impl Node {
    fn offline(&mut self, departure: Departure) {
        self.handle(Event::Offline("g".to_owned(), departure));
    }

    /// Removes `PEER` from the table, and does not tell the daemon.
    fn log_withdrawal_of_peer(&mut self) {
        let (lockspace, action) = ("g".to_owned(), Action::Leave);
        let request = Request { lockspace, instance: Instance(1), action, is_orderly: false };
        self.cluster.table.apply(&Entry::Request { node: PEER, boot: BOOT, request }).unwrap();
    }

    /// Returns a node that has withdrawn in change 51, has left, and wants to join again with an empty
    /// table. Also returns the table that it had before.
    fn remounting_with_empty_table() -> (Self, Table) {
        let mut node = Self::running_with_kernels(true, true);
        node.peer(Action::Restart { after: 50 });
        node.peer_confirms();
        node.offline(Departure::Withdrawal);
        node.commit();
        let former = std::mem::take(&mut node.cluster.table);
        node.publish();
        node.handle(Event::Online("g".to_owned()));
        node.kernel.clear();
        (node, former)
    }

    fn restart(&mut self, can_replay: bool, found: &[&str]) {
        self.core = Lockspaces::open(self.saved.clone(), can_replay, &mut Vec::new());
        self.handle(Event::Found(found.iter().map(|name| ((*name).to_owned(), true)).collect()));
        self.publish();
    }

    fn receive(&mut self, message: Message) {
        self.handle(Event::Node(FromNode::Message { from: PEER, message }));
    }

    /// Returns the pending request to leave, as its `is_orderly`.
    fn leave(&self) -> Option<bool> {
        self.request.as_ref().filter(|one| one.action == Action::Leave).map(|one| one.is_orderly)
    }

    fn wants_fencing(&self) -> bool {
        !self.core.report().unreplayable.is_empty()
    }
}

fn withdrawn() -> Message {
    Message::Withdrawn { lockspace: "g".to_owned(), instance: Instance(1) }
}

fn removed(instance: u64) -> Message {
    Message::Removed { lockspace: "g".to_owned(), instance: Instance(instance) }
}

#[test]
fn only_a_member_that_left_in_order_is_removed_without_a_replay() {
    let mut node = Node::running_with_kernels(true, true);
    node.peer(Action::Leave);
    assert_eq!(node.kernel, ["stop", "remove member 2", "start with 1"]);

    let mut node = Node::running_with_kernels(true, true);
    node.log_withdrawal_of_peer();
    node.publish();
    assert_eq!(node.kernel, ["stop", "replay 2", "remove member 2", "start with 1"]);
}

#[test]
fn an_earlier_leave_in_order_does_not_cover_a_withdrawal_that_a_restarted_daemon_finds() {
    let mut node = Node::running_with_kernels(true, true);
    node.peer(Action::Leave);
    node.peer(Action::Join { address: ADDRESS });
    node.peer_confirms();
    node.log_withdrawal_of_peer();
    node.restart(true, &["g"]);
    let effects = ["replay 2", "remove member 2", "start with 1"];
    assert!(node.kernel.ends_with(&effects.map(String::from)), "{:?}", node.kernel);
}

#[test]
fn the_removal_of_a_withdrawn_member_is_confirmed_after_the_start_without_it() {
    let mut node = Node::running_with_kernels(true, true);
    node.receive(withdrawn());
    node.log_withdrawal_of_peer();
    node.cluster.quorate = false;
    node.publish();
    node.receive(withdrawn());
    assert!(node.sent.is_empty());
    node.cluster.quorate = true;
    node.publish();
    node.receive(withdrawn());
    assert_eq!(node.sent, [removed(1)]);
}

#[test]
fn a_withdrawn_node_joins_again_only_after_the_others_have_started_without_it() {
    let mut node = Node::running_with_kernels(true, true);
    node.offline(Departure::Withdrawal);
    assert_eq!((node.leave(), node.wants_fencing()), (Some(false), false));
    node.commit();
    assert!(node.core.is_idle());
    node.restart(true, &[]);
    node.handle(Event::Online("g".to_owned()));
    node.handle_at(node.core.next_deadline().unwrap(), Event::Tick);
    assert_eq!(node.sent, [withdrawn()]);
    node.receive(removed(7));
    assert_eq!((node.pause(), &node.request), (Some(Pause::Members(vec![PEER])), &None));
    node.receive(removed(1));
    assert!(matches!(node.request, Some(Request { action: Action::Join { .. }, .. })));
}

#[test]
fn a_member_from_a_log_that_was_replaced_is_not_awaited() {
    let (mut node, _) = Node::remounting_with_empty_table();
    node.commit();
    assert_eq!(node.kernel, ["start with 1", "finish Ok(())"]);
    assert_eq!(node.core.next_deadline(), None);
}

#[test]
fn a_join_with_an_outdated_table_is_taken_back_until_the_others_have_started_without_it() {
    let (mut node, current) = Node::remounting_with_empty_table();
    node.cluster.table = current;
    node.commit();
    node.peer_confirms();
    assert_eq!(node.core.report().lockspaces["g"].change, 0, "the join is not confirmed");
    assert!(node.leave().is_some());
    node.commit();
    assert_eq!((node.pause(), &node.request), (Some(Pause::Members(vec![PEER])), &None));
    assert!(!node.kernel.iter().any(|effect| effect.starts_with("start")), "{:?}", node.kernel);
    node.receive(removed(1));
    node.commit();
    node.peer_confirms();
    assert_eq!(node.kernel.last().unwrap(), "finish Ok(())");
}

#[test]
fn a_membership_that_needs_a_fencing_is_forgotten_only_if_the_dc_does_not_know_it() {
    let mut node = Node::running_with_kernels(true, false);
    node.restart(true, &[]);
    node.cluster.table = Table::default();
    node.publish();
    node.handle(Event::Online("g".to_owned()));
    let inquiry = node.request.as_ref().map(|one| (one.instance, one.action));
    assert_eq!(inquiry, Some((Instance(1), Action::Restart { after: 2 })));
    node.refuse(Refusal::NotMember);
    node.commit();
    assert_eq!(node.kernel.last().unwrap(), "finish Ok(())");
}

#[test]
fn a_withdrawn_node_stays_a_member_until_its_fencing_if_another_one_cannot_replay() {
    let mut node = Node::running_with_kernels(true, false);
    node.offline(Departure::Withdrawal);
    node.restart(true, &["g"]);
    assert_eq!((node.pause(), &node.request), (Some(Pause::Fencing(vec![ME])), &None));
    assert_eq!(node.core.report().unreplayable["g"], [PEER]);
    node.apply(&Entry::Expel { node: ME, boot: BOOT });
    assert!(!node.wants_fencing() && node.core.is_idle());
}

#[test]
fn a_lost_member_that_cannot_replay_causes_no_second_fencing() {
    let mut node = Node::running_with_kernels(true, false);
    node.cluster.members.remove(&PEER);
    node.publish();
    node.offline(Departure::Withdrawal);
    assert_eq!((node.leave(), node.wants_fencing()), (None, false));
    node.apply(&Entry::Expel { node: PEER, boot: BOOT });
    assert_eq!((node.leave(), node.wants_fencing()), (Some(false), false));
}

#[test]
fn a_lost_uevent_counts_as_a_withdrawal_and_fences_only_a_kernel_that_has_the_flag() {
    for (can_replay, can_peer_replay) in
        [(true, true), (true, false), (false, true), (false, false)]
    {
        let mut node = Node::running_with_kernels(can_replay, can_peer_replay);
        node.restart(can_replay, &[]);
        let is_fenced = can_replay && !can_peer_replay;
        assert_eq!(node.wants_fencing(), is_fenced);
        assert_eq!(node.leave(), (!is_fenced).then_some(false));
        assert!(!node.core.is_idle());
    }
}

#[test]
fn only_the_kernel_can_say_that_a_leave_is_in_order() {
    for (departure, is_orderly) in [(Departure::Orderly, true), (Departure::Unspecified, false)] {
        let mut node = Node::running_with_kernels(true, false);
        node.offline(departure);
        assert_eq!((node.leave(), node.wants_fencing()), (Some(is_orderly), false));
    }
}

#[test]
fn the_messages_of_an_older_version_promise_nothing() {
    let leave = r#"{"lockspace":"g","instance":1,"action":"Leave"}"#;
    let request: Request = serde_json::from_str(leave).unwrap();
    assert!(!request.is_orderly);
    assert_eq!(serde_json::to_string(&request).unwrap(), leave);
    let stopped = r#"{"Stopped":{"lockspace":"g","change":1,"is_reply":false}}"#;
    let message: Message = serde_json::from_str(stopped).unwrap();
    assert!(matches!(message, Message::Stopped { can_replay: false, .. }));
}

//! Tests of the effects of [`Lockspaces`] on one node. The simulator tests several nodes together.

mod withdrawals;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use model::lockspace::{Action, Entry, Instance, Request, Table};
use model::{BootId, Monotonic, NodeId};

use super::interface::{Effect, Event};
use super::link::{Cluster, FromNode, Message, Refusal, ToNode};
use super::report::Pause;
use super::saved::Saved;
use super::{Departure, Lockspaces, lockspace_id};

const ME: NodeId = NodeId(1);
const PEER: NodeId = NodeId(2);
const BOOT: BootId = BootId(7);
const ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The daemon of `ME`, with a log that commits its requests at once.
struct Node {
    core: Lockspaces,
    saved: Saved,
    cluster: Cluster,
    /// The last request that was sent.
    request: Option<Request>,
    /// The effects on the kernel, such as `stop` and `remove host 2`.
    kernel: Vec<String>,
    /// The nodes whose confirmations have got a reply.
    replies: Vec<NodeId>,
    /// The messages about withdrawals that were sent.
    sent: Vec<Message>,
    /// The announcement in the confirmations of `PEER`.
    can_peer_replay: bool,
}

impl Node {
    fn new() -> Self {
        Self::with_kernel(false)
    }

    fn with_kernel(can_replay: bool) -> Self {
        let members = [(ME, BOOT), (PEER, BOOT)].into();
        let (name, table) = ("shop".to_owned(), Table::default());
        let cluster =
            Cluster { name, me: ME, boot: BOOT, address: ADDRESS, quorate: true, members, table };
        let mut node = Self {
            core: Lockspaces::open(Saved::default(), can_replay, &mut Vec::new()),
            saved: Saved::default(),
            cluster,
            request: None,
            kernel: Vec::new(),
            replies: Vec::new(),
            sent: Vec::new(),
            can_peer_replay: false,
        };
        node.publish();
        node
    }

    /// Returns a node that runs the lockspace `g` together with `PEER`.
    fn running() -> Self {
        Self::running_with_kernels(false, false)
    }

    fn running_with_kernels(can_replay: bool, can_peer_replay: bool) -> Self {
        let mut node = Self { can_peer_replay, ..Self::with_kernel(can_replay) };
        node.peer(Action::Join { address: ADDRESS });
        node.handle(Event::Online("g".to_owned()));
        node.commit();
        node.peer_confirms();
        assert_eq!(node.pause(), None);
        node.kernel.clear();
        node
    }

    fn handle(&mut self, event: Event) {
        self.handle_at(Monotonic(0), event);
    }

    fn handle_at(&mut self, now: Monotonic, event: Event) {
        let mut out = Vec::new();
        self.core.handle(now, event, &mut out);
        for effect in out {
            let text = match effect {
                Effect::Save(saved) => {
                    self.saved = *saved;
                    continue;
                }
                Effect::Node(ToNode::Request(request)) => {
                    self.request = Some(request);
                    continue;
                }
                Effect::Node(ToNode::Send {
                    to,
                    message: Message::Stopped { is_reply: true, .. },
                }) => {
                    self.replies.push(to);
                    continue;
                }
                Effect::Node(ToNode::Send {
                    message: message @ (Message::Withdrawn { .. } | Message::Removed { .. }),
                    ..
                }) => {
                    self.sent.push(message);
                    continue;
                }
                Effect::Node(_) | Effect::AddMember { .. } | Effect::SetId { .. } => continue,
                Effect::AddHost { node, .. } => format!("add host {node}"),
                Effect::RemoveHost(node) => format!("remove host {node}"),
                Effect::RequestReplay { node, .. } => format!("replay {node}"),
                Effect::RemoveMember { node, .. } => format!("remove member {node}"),
                Effect::Stop(_) => "stop".to_owned(),
                Effect::Start { members, .. } => format!("start with {}", members.len()),
                Effect::Finish { result, .. } => format!("finish {result:?}"),
                Effect::Release(_) => "release".to_owned(),
            };
            self.kernel.push(text);
        }
    }

    fn publish(&mut self) {
        self.handle(Event::Node(FromNode::Cluster(Box::new(self.cluster.clone()))));
    }

    fn apply(&mut self, entry: &Entry) {
        assert!(self.cluster.table.apply(entry).is_some(), "{entry:?}");
        self.publish();
    }

    fn commit(&mut self) {
        let request = self.request.take().unwrap();
        self.apply(&Entry::Request { node: ME, boot: BOOT, request });
    }

    fn peer(&mut self, action: Action) {
        let (lockspace, is_orderly) = ("g".to_owned(), action == Action::Leave);
        let request = Request { lockspace, instance: Instance(1), action, is_orderly };
        self.apply(&Entry::Request { node: PEER, boot: self.cluster.members[&PEER], request });
    }

    fn peer_confirms(&mut self) {
        let change = self.cluster.table.lockspaces()["g"].change;
        let (lockspace, can_replay) = ("g".to_owned(), self.can_peer_replay);
        let message = Message::Stopped { lockspace, change, is_reply: false, can_replay };
        self.handle(Event::Node(FromNode::Message { from: PEER, message }));
    }

    fn refuse(&mut self, reason: Refusal) {
        let request = self.request.take().unwrap();
        self.handle(Event::Node(FromNode::Refused { request, reason }));
    }

    fn pause(&self) -> Option<Pause> {
        self.core.report().lockspaces["g"].pause.clone()
    }
}

#[test]
fn the_number_of_a_lockspace_equals_the_original_one() {
    assert_eq!(lockspace_id("g"), 155_873_284);
}

#[test]
fn a_join_finishes_after_all_members_have_stopped() {
    let mut node = Node::new();
    node.peer(Action::Join { address: ADDRESS });
    node.handle(Event::Online("g".to_owned()));
    node.commit();
    assert_eq!(node.pause(), Some(Pause::Members(vec![PEER])));
    node.peer_confirms();
    assert_eq!(node.kernel, ["add host 1", "stop", "add host 2", "start with 2", "finish Ok(())"]);
}

#[test]
fn only_a_member_gets_a_reply_to_its_confirmation() {
    let mut node = Node::running();
    node.replies.clear();
    let change = node.cluster.table.lockspaces()["g"].change;
    for from in [NodeId(3), PEER] {
        let lockspace = "g".to_owned();
        let message = Message::Stopped { lockspace, change, is_reply: false, can_replay: false };
        node.handle(Event::Node(FromNode::Message { from, message }));
    }
    assert_eq!(node.replies, [PEER]);
}

#[test]
fn a_refused_join_fails_the_mount() {
    let mut node = Node::new();
    node.handle(Event::Online("g".to_owned()));
    node.refuse(Refusal::FencingDisabled);
    assert_eq!(node.kernel[2..], ["release", "finish Err(FencingDisabled)"]);
    assert!(node.core.is_idle());
}

#[test]
fn a_failed_member_loses_its_host_and_one_that_left_keeps_it() {
    let mut node = Node::running();
    node.cluster.members.remove(&PEER);
    node.publish();
    assert_eq!((node.pause(), &node.request), (Some(Pause::Fencing(vec![PEER])), &None));
    node.apply(&Entry::Expel { node: PEER, boot: BOOT });
    assert_eq!(node.kernel, ["stop", "remove host 2", "remove member 2", "start with 1"]);

    let mut node = Node::running();
    node.peer(Action::Leave);
    assert_eq!(node.kernel, ["stop", "remove member 2", "start with 1"]);
}

#[test]
fn a_member_that_failed_and_returned_between_two_starts_is_made_anew() {
    let mut node = Node::running();
    node.cluster.table.apply(&Entry::Expel { node: PEER, boot: BOOT });
    node.cluster.members.insert(PEER, BootId(8));
    node.peer(Action::Join { address: ADDRESS });
    node.peer_confirms();
    let effects = ["stop", "remove host 2", "add host 2", "remove member 2", "start with 2"];
    assert_eq!(node.kernel, effects);
}

#[test]
fn an_outdated_table_changes_nothing_in_the_kernel() {
    let mut node = Node::running();
    let current = std::mem::take(&mut node.cluster.table);
    node.publish();
    assert!(matches!(node.request, Some(Request { action: Action::Restart { .. }, .. })));
    node.cluster.table = current;
    node.publish();
    node.peer_confirms();
    assert_eq!(node.kernel, ["stop"], "a change is started only once");
    node.commit();
    node.peer_confirms();
    assert_eq!(node.kernel, ["stop", "start with 2"]);
}

#[test]
fn a_restarted_daemon_continues_in_a_new_change() {
    let mut node = Node::running();
    node.core = Lockspaces::open(node.saved.clone(), false, &mut Vec::new());
    node.handle(Event::Found([("g".to_owned(), true)].into()));
    node.publish();
    node.peer_confirms();
    assert_eq!(node.pause(), Some(Pause::Log));
    node.commit();
    node.peer_confirms();
    assert_eq!(node.kernel, ["add host 1", "add host 2", "start with 2"]);
}

#[test]
fn an_expelled_node_never_continues_but_can_release_its_lockspace() {
    let mut node = Node::running();
    node.apply(&Entry::Expel { node: ME, boot: BOOT });
    node.refuse(Refusal::NotMember);
    node.handle(Event::NodeDaemonLost);
    node.publish();
    assert_eq!((node.pause(), &node.request), (Some(Pause::Expelled), &None));
    node.handle(Event::Offline("g".to_owned(), Departure::Orderly));
    assert!(node.kernel.ends_with(&["release".to_owned(), "finish Ok(())".to_owned()]));
}

#[test]
fn a_lockspace_that_vanished_without_the_daemon_is_left() {
    let mut node = Node::running();
    node.handle(Event::Found(BTreeMap::new()));
    node.handle(Event::NodeDaemonLost);
    let current = std::mem::take(&mut node.cluster.table);
    node.publish();
    assert!(!node.core.is_idle(), "an outdated table proves nothing");
    node.cluster.table = current;
    node.commit();
    assert!(node.core.is_idle());
    assert_eq!(node.cluster.table.holders().collect::<Vec<_>>(), [(PEER, BOOT)]);
}

#[test]
fn a_lockspace_that_vanished_is_forgotten_if_the_dc_of_a_replaced_log_does_not_know_it() {
    for can_replay in [false, true] {
        let mut node = Node::running_with_kernels(can_replay, false);
        let mut former = std::mem::take(&mut node.cluster.table);
        node.publish();
        node.handle(Event::Found(BTreeMap::new()));
        node.request = None;
        node.handle_at(node.core.next_deadline().unwrap(), Event::Tick);
        assert!(!node.core.is_idle());
        let request = node.request.clone().unwrap();
        assert_eq!(former.apply(&Entry::Request { node: ME, boot: BOOT, request }), None);
        node.refuse(Refusal::NotMember);
        assert!(node.core.is_idle() && node.saved.vanished.is_empty());
        assert_eq!(node.core.next_deadline(), None);
    }
}

#[test]
fn the_saved_state_of_an_earlier_version_opens() {
    let text = r#"{"last_instance":1,"hosts":{},"lockspaces":{},"vanished":2}"#;
    assert_eq!(serde_json::from_str::<Saved>(text).unwrap().last_instance, Instance(1));
}

#[test]
fn an_unmount_waits_for_a_current_table() {
    let mut node = Node::running();
    let current = std::mem::take(&mut node.cluster.table);
    node.publish();
    node.handle(Event::Offline("g".to_owned(), Departure::Orderly));
    assert_eq!(node.kernel, ["stop"]);
    node.cluster.table = current;
    node.publish();
    node.commit();
    assert_eq!(node.kernel, ["stop", "release", "finish Ok(())"]);
}

#[test]
fn nothing_starts_until_the_kernel_has_reported_which_lockspace_a_lost_leave_released() {
    let mut node = Node::running();
    node.handle(Event::NodeDaemonLost);
    for waiting in [0, 1] {
        node.handle(Event::Found([("g".to_owned(), true)].into()));
        assert!(!node.core.has_missed_leave(|| None));
        assert_eq!(node.core.has_missed_leave(|| Some(waiting)), waiting == 1);
    }
    node.handle(Event::LeaveLost);
    node.peer(Action::Leave);
    assert_eq!(node.kernel[..2], ["stop", "finish Ok(())"]);
    assert!(!node.kernel.iter().any(|effect| effect.starts_with("start")), "{:?}", node.kernel);

    let mut out = Vec::new();
    node.core.handle(node.core.next_deadline().unwrap(), Event::Tick, &mut out);
    assert!(out.iter().any(|effect| matches!(effect, Effect::Start { .. })), "{out:?}");
}

#[test]
fn a_host_from_a_log_that_is_replaced_during_the_first_join_is_removed_at_its_expulsion() {
    let mut node = Node::new();
    for _ in 0..5 {
        node.peer(Action::Join { address: ADDRESS });
        node.apply(&Entry::Expel { node: PEER, boot: BOOT });
    }
    node.peer(Action::Join { address: ADDRESS });
    node.handle(Event::Online("g".to_owned()));
    node.cluster.table = Table::default();
    node.peer(Action::Join { address: ADDRESS });
    node.commit();
    node.peer_confirms();
    node.kernel.clear();
    node.apply(&Entry::Expel { node: PEER, boot: BOOT });
    assert_eq!(node.kernel[..2], ["stop", "remove host 2"]);
}

#[test]
fn a_lost_leave_is_found_after_a_join_whose_response_was_not_saved() {
    let mut node = Node::running();
    node.handle(Event::Online("h".to_owned()));
    node.handle(Event::Found([("g".to_owned(), true), ("h".to_owned(), true)].into()));
    // The only waiting thread leaves `g`, but the daemon takes it for the one that joins `h`.
    assert!(!node.core.has_missed_leave(|| Some(1)));
    node.commit();
    assert_eq!(node.kernel.last().unwrap(), "finish Ok(())");
    assert!(node.core.has_missed_leave(|| Some(1)));
    assert!(!node.core.has_missed_leave(|| Some(1)), "a later thread has sent a uevent");
}

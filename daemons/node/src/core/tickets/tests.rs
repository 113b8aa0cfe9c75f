//! Scenario tests of tickets in whole clusters.

mod executors;

use model::ticket::{EXPIRES, GRANTED, STANDBY, TicketAttributes, TicketEdit, VALID_UNTIL};
use model::{ExitCode, NodeId};
use status::problem::ProblemKind;

use super::{SAVED_LEASES_MAX_AGE_MS, ticket_change};
use crate::core::Input;
use crate::core::message::{
    Action, Caller, Change, Outcome, PING_ID, PeerMessage, ToolId, ToolRequest,
};
use crate::core::store::{FEATURE_LEVEL, Store};
use crate::core::testing::{Cluster, FENCED, UNFENCED};

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// Returns a cluster of three nodes in which the resource `a` needs the ticket `T`.
fn site(properties: &[(&str, &str)], loss_policy: &str) -> Cluster {
    let stopped = [properties, &[("stop-all-resources", "true")]].concat();
    let mut cluster = Cluster::with(3, &stopped, &["a"]);
    let change = format!(
        "<configuration><crm_config><cluster_property_set id='p'>\
         <nvpair id='p-stop-all-resources' name='stop-all-resources' value='false'/>\
         </cluster_property_set></crm_config><constraints>\
         <rsc_ticket id='k' rsc='a' ticket='T' loss-policy='{loss_policy}'/></constraints>\
         </configuration>"
    );
    cluster.change(cluster.dc(), &change);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), []);
    cluster
}

impl Cluster {
    fn submit_ticket(&mut self, at: NodeId, user: &str, edit: &TicketEdit) -> ToolId {
        let caller = Caller { user: user.into(), client: "crm_ticket".into(), groups: Vec::new() };
        self.tool(at, ToolRequest::Change(ticket_change(caller, edit)))
    }

    /// Sets attributes of `T`, and returns the response after 100 ms.
    fn set_ticket(&mut self, at: NodeId, attributes: &[(&str, &str)]) -> Outcome {
        let id = self.submit_ticket(at, "root", &TicketEdit::setting("T", attributes));
        self.run(100);
        self.replies[&id].clone()
    }

    fn grant(&mut self, at: NodeId) {
        assert_eq!(self.set_ticket(at, &[(GRANTED, "true")]), Outcome::done());
    }

    /// Grants `T` as booth does, for `seconds` or up to one second less.
    fn grant_for(&mut self, at: NodeId, seconds: i64) {
        let now = self.clocks().wall.0 + self.host(at).clock_error_ms;
        let expires = (now / 1_000 + seconds).to_string();
        let pairs = [(GRANTED, "true"), ("owner", "-7"), (EXPIRES, &expires), ("term", &expires)];
        assert_eq!(self.set_ticket(at, &pairs), Outcome::done());
    }

    fn ticket(&self, on: NodeId) -> Option<TicketAttributes> {
        cib::tickets::find(&self.core(on).document(), "T")
    }

    fn is_granted(&self, on: NodeId) -> bool {
        self.ticket(on).is_some_and(|state| state.is_granted())
    }

    fn runs(&self) -> bool {
        !self.active_nodes("a").is_empty()
    }

    /// Takes the quorum from all nodes, and returns the node that runs `a`.
    fn split_all(&mut self) -> NodeId {
        let home = self.active_nodes("a")[0];
        NODES.into_iter().for_each(|node| self.view(&[node], false));
        self.run(1_000);
        home
    }

    fn start_all(&mut self) {
        NODES.into_iter().for_each(|node| self.start(node, false));
        self.view(&NODES, true);
    }
}

fn without(node: NodeId) -> Vec<NodeId> {
    NODES.into_iter().filter(|other| *other != node).collect()
}

#[test]
fn a_resource_follows_grant_standby_and_revocation_and_the_journal_names_the_user() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, follower) = (cluster.dc(), cluster.follower());
    let config = cluster.core(dc).store().committed().clone();
    for (attribute, value, runs, event) in [
        (GRANTED, "true", true, "root granted ticket T"),
        (STANDBY, "true", false, "root put ticket T in standby"),
        (STANDBY, "false", true, "root took ticket T out of standby"),
        ("room", "7", true, "root changed room of ticket T"),
        (GRANTED, "false", false, "root revoked ticket T"),
    ] {
        assert_eq!(cluster.set_ticket(follower, &[(attribute, value)]), Outcome::done());
        assert_eq!(cluster.runs(), runs, "{event}");
        for node in NODES {
            assert_eq!(cluster.ticket(node).unwrap().get(attribute), Some(value));
            let text = format!("{event}, on n{follower} with crm_ticket");
            assert_eq!(cluster.core(node).times_noted(&text), 1, "{text}");
        }
    }
    assert_eq!(*cluster.core(dc).store().committed(), config);
}

#[test]
fn renewals_keep_a_grant_and_cause_neither_events_nor_plans() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    cluster.grant_for(dc, 10);
    cluster.run(1_000);
    let events = cluster.core(dc).times_noted("");
    for round in 0..40 {
        cluster.grant_for(NODES[round % 3], 10);
        cluster.run(5_000);
    }
    assert!(cluster.runs());
    assert_eq!(cluster.core(dc).times_noted(""), events);
    let leases = cluster.core(dc).tickets.leases().reports(cluster.clocks().monotonic);
    assert!(leases.len() < 15, "old leases are dropped: {}", leases.len());
}

#[test]
fn a_grant_expires_on_time_and_a_renewal_grants_it_again() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    cluster.grant_for(cluster.follower(), 10);
    let state = cluster.ticket(dc).unwrap();
    assert_eq!(state.get(VALID_UNTIL), state.get(EXPIRES));
    cluster.run(8_800);
    assert!(cluster.runs());
    cluster.run(1_200);
    assert!(!cluster.runs());
    for node in NODES {
        assert!(cluster.ticket(node).unwrap().is_expired());
        assert_eq!(cluster.core(node).times_noted("T has expired, because it was not renewed"), 1);
        assert!(cluster.problem_kinds(node).contains(&ProblemKind::TicketExpired));
    }
    cluster.set_ticket(dc, &[(EXPIRES, "9999999999")]);
    assert!(!cluster.is_granted(dc), "only a grant grants");
    cluster.grant_for(dc, 10);
    assert!(cluster.runs());
    assert!(!cluster.problem_kinds(dc).contains(&ProblemKind::TicketExpired));
}

#[test]
fn transition_delay_does_not_postpone_the_loss_of_a_ticket() {
    let mut cluster = site(&[UNFENCED, &[("transition-delay", "5s")]].concat(), "stop");
    cluster.grant(cluster.dc());
    cluster.run(20_000);
    assert!(cluster.runs());
    cluster.set_ticket(cluster.dc(), &[(GRANTED, "false")]);
    assert!(!cluster.runs());
}

#[test]
fn a_plain_grant_after_an_expiry_and_a_manual_ticket_never_expire() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    cluster.grant_for(dc, 3);
    cluster.grant(dc);
    cluster.run(3_000);
    assert!(!cluster.runs(), "a plain grant does not lift the limit of a running one");
    cluster.grant(dc);
    cluster.run(70_000);
    assert!(cluster.runs());
    assert_eq!(cluster.ticket(dc).unwrap().get(EXPIRES), None);

    let past = TicketEdit::setting("T", &[(GRANTED, "true"), (EXPIRES, "5")]);
    cluster.submit_ticket(dc, "root", &TicketEdit { manual: true, ..past.clone() });
    cluster.run(70_000);
    assert!(cluster.runs());
    assert_eq!(cluster.ticket(dc).unwrap().get(VALID_UNTIL), None);
    cluster.submit_ticket(dc, "root", &past);
    cluster.run(100);
    assert!(!cluster.runs());
}

#[test]
fn skew_and_steps_of_wall_clocks_do_not_change_the_length_of_a_grant() {
    for step_ms in [-3_600_000, 3_600_000] {
        let mut cluster = site(UNFENCED, "stop");
        let follower = cluster.follower();
        cluster.host(follower).clock_error_ms = -step_ms;
        cluster.grant_for(follower, 10);
        let expires = cluster.ticket(follower).unwrap().get(EXPIRES).unwrap().to_owned();
        cluster.run(4_000);
        NODES.into_iter().for_each(|node| cluster.host(node).clock_error_ms += step_ms);
        cluster.set_ticket(follower, &[(GRANTED, "true"), (EXPIRES, &expires)]);
        cluster.run(4_000);
        assert!(cluster.runs(), "{step_ms}");
        cluster.run(2_000);
        assert!(!cluster.runs(), "{step_ms}");
    }
}

#[test]
fn a_grant_expires_without_quorum_under_every_policy() {
    for quorum_policy in ["freeze", "ignore", "demote"] {
        for loss_policy in ["stop", "fence"] {
            let properties = [FENCED, &[("no-quorum-policy", quorum_policy)]].concat();
            let mut cluster = site(&properties, loss_policy);
            cluster.devices_work = false;
            cluster.grant_for(cluster.dc(), 10);
            let home = cluster.split_all();
            cluster.run(5_000);
            assert_eq!(cluster.runs(), quorum_policy != "demote");
            let refused = cluster.set_ticket(home, &[(GRANTED, "true"), (EXPIRES, "9999999999")]);
            assert_eq!(refused.code, ExitCode::Quorum);
            cluster.run(4_000);
            assert!(!cluster.runs(), "{quorum_policy}, {loss_policy}");
            assert_eq!(cluster.core(home).times_noted("T has expired, because"), 1);
        }
    }
}

#[test]
fn an_expiry_after_a_refused_renewal_does_not_blame_booth() {
    for is_refused in [false, true] {
        let mut cluster = site(&[FENCED, &[("no-quorum-policy", "freeze")]].concat(), "stop");
        cluster.devices_work = false;
        cluster.grant_for(cluster.dc(), 10);
        let home = cluster.split_all();
        if is_refused {
            cluster.set_ticket(home, &[(GRANTED, "true"), (EXPIRES, "9999999999")]);
        }
        cluster.run(10_000);
        let text = cluster.core(home).tickets.expired_tickets()[0].to_string();
        assert_eq!(text.contains("refused the renewal"), is_refused, "{text}");
        assert_eq!(text.contains("boothd"), !is_refused, "{text}");
    }
}

#[test]
fn an_expiry_with_loss_policy_fence_fences_the_node() {
    let mut cluster = site(FENCED, "fence");
    cluster.grant_for(cluster.dc(), 5);
    let home = cluster.active_nodes("a")[0];
    cluster.run(8_000);
    assert!(cluster.fenced.contains(&format!("reboot n{home}")), "{:?}", cluster.fenced);
    assert!(!cluster.runs());
}

#[test]
fn the_stop_after_an_expiry_does_not_wait_for_a_node_that_cannot_be_fenced() {
    for rest in [&[NodeId(1)][..], &[NodeId(1), NodeId(3)]] {
        let nodes = if rest.len() == 1 { 2 } else { 3 };
        let stopped = [FENCED, &[("stop-all-resources", "true")]].concat();
        let mut cluster = Cluster::with(nodes, &stopped, &["a", "b", "c"]);
        let change = "<configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='p-stop-all-resources' name='stop-all-resources' value='false'/>\
             </cluster_property_set></crm_config><constraints>\
             <rsc_ticket id='k' rsc='a' ticket='T' loss-policy='stop'/>\
             <rsc_location id='la' rsc='a' node='n1' score='100'/>\
             <rsc_location id='lb' rsc='b' node='n2' score='100'/>\
             <rsc_location id='lc' rsc='c' node='n2' score='100'/>\
             <rsc_order id='o' first='a' then='b'/></constraints></configuration>";
        cluster.change(cluster.dc(), change);
        cluster.run(1_000);
        cluster.grant_for(NodeId(1), 4);
        cluster.run(500);
        assert_eq!(["a", "b"].map(|id| cluster.active_nodes(id)), [[NodeId(1)], [NodeId(2)]]);
        cluster.devices_work = false;
        cluster.power_off(NodeId(2));
        cluster.view(rest, true);
        cluster.run(4_000);
        assert!(!cluster.runs(), "{nodes} nodes");
        assert_eq!(cluster.active_nodes("c"), [], "its node is not confirmed off");
    }
}

#[test]
fn a_revocation_survives_the_immediate_loss_of_the_dc() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    cluster.grant(dc);
    let id = cluster.submit_ticket(dc, "root", &TicketEdit::setting("T", &[(GRANTED, "false")]));
    while cluster.code(id).is_none() {
        assert!(cluster.deliver_one());
    }
    cluster.power_off(dc);
    cluster.view(&without(dc), true);
    cluster.run(5_000);
    assert!(!cluster.runs() && without(dc).into_iter().all(|node| !cluster.is_granted(node)));
}

#[test]
fn a_new_dc_keeps_a_grant_for_the_rest_of_its_time() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    cluster.grant_for(dc, 20);
    cluster.run(10_000);
    cluster.power_off(dc);
    cluster.view(&without(dc), true);
    cluster.run(8_000);
    assert!(cluster.runs());
    cluster.run(2_000);
    assert!(!cluster.runs());
}

#[test]
fn a_dc_that_takes_over_after_the_expiry_starts_nothing() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant_for(cluster.dc(), 5);
    cluster.split_all();
    cluster.run(5_000);
    NODES.into_iter().for_each(|node| cluster.host(node).executor.done.clear());
    cluster.view(&NODES, true);
    cluster.run(5_000);
    for node in NODES {
        assert!(!cluster.host(node).executor.done.contains(&"start a".to_owned()));
    }
}

#[test]
fn a_revocation_without_quorum_takes_effect_and_survives_a_reboot_of_its_node() {
    let mut cluster = site(&[UNFENCED, &[("no-quorum-policy", "freeze")]].concat(), "stop");
    cluster.grant(cluster.dc());
    let home = cluster.split_all();
    assert!(cluster.runs());
    let outcome = cluster.set_ticket(home, &[(GRANTED, "false"), ("owner", "9")]);
    assert_eq!(outcome.code, ExitCode::Ok);
    assert!(outcome.message.starts_with("There is no quorum"), "{}", outcome.message);
    assert!(!cluster.runs());
    cluster.run(100_000);
    cluster.power_off(home);
    cluster.start(home, false);
    cluster.view(&NODES, true);
    cluster.run(5_000);
    assert!(!cluster.runs());
    for node in NODES {
        let logged = &cluster.core(node).store().tickets().get("T").unwrap().attributes;
        assert_eq!((logged.is_granted(), logged.get("owner")), (false, Some("9")));
    }
    cluster.grant(home);
    assert!(cluster.runs());
}

#[test]
fn a_rebooted_node_without_quorum_revokes_the_grant_in_its_log() {
    revoke_after_reboot(true);
}

#[test]
fn a_rebooted_node_without_quorum_revokes_a_grant_that_is_its_last_entry() {
    revoke_after_reboot(false);
}

fn revoke_after_reboot(has_later_entry: bool) {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, lone) = (cluster.dc(), cluster.follower());
    cluster.grant(dc);
    if has_later_entry {
        cluster.set_ticket(dc, &[("room", "7")]);
        cluster.run(1_000);
    }
    cluster.power_off(lone);
    cluster.view(&without(lone), true);
    cluster.held.extend(without(lone).into_iter().flat_map(|node| [(node, lone), (lone, node)]));
    cluster.start(lone, false);
    cluster.view(&[lone], false);
    cluster.run(1_000);
    let outcome = cluster.set_ticket(lone, &[(GRANTED, "false")]);
    assert_eq!(outcome.code, ExitCode::Ok);
    assert!(outcome.message.contains("Other nodes may still run"), "{}", outcome.message);
    assert!(cluster.runs());
    cluster.held.clear();
    cluster.view(&NODES, true);
    cluster.run(5_000);
    assert!(!cluster.runs() && NODES.into_iter().all(|node| !cluster.is_granted(node)));
}

#[test]
fn a_node_that_has_missed_the_only_grant_refuses_to_revoke_it_without_quorum() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, lone) = (cluster.dc(), cluster.follower());
    cluster.power_off(lone);
    cluster.view(&without(lone), true);
    cluster.run(1_000);
    cluster.grant(dc);
    cluster.held.extend(without(lone).into_iter().flat_map(|node| [(node, lone), (lone, node)]));
    cluster.start(lone, false);
    cluster.view(&[lone], false);
    cluster.run(1_000);
    let outcome = cluster.set_ticket(lone, &[(GRANTED, "false")]);
    assert_eq!(outcome.code, ExitCode::Quorum, "{}", outcome.message);
}

/// Returns a pair with the arbitrator `n3` and a granted ticket.
fn pair_with_arbitrator() -> Cluster {
    let mut cluster = Cluster::switched_off(3);
    cluster.arbitrators.insert(NODES[2]);
    NODES.into_iter().for_each(|node| cluster.start(node, true));
    cluster.view(&NODES, true);
    cluster.run(5_000);
    cluster.grant(NODES[0]);
    assert!(cluster.is_granted(NODES[2]));
    cluster
}

#[test]
fn an_arbitrator_keeps_no_grant_through_a_reboot_of_the_site() {
    for is_noticed in [true, false] {
        let mut cluster = pair_with_arbitrator();
        NODES[..2].iter().for_each(|node| cluster.power_off(*node));
        if is_noticed {
            cluster.view(&NODES[2..], false);
            cluster.run(1_000);
        }
        NODES[..2].iter().for_each(|node| cluster.start(*node, false));
        cluster.run(100);
        cluster.view(&NODES, true);
        cluster.run(5_000);
        assert!(NODES.into_iter().all(|node| !cluster.is_granted(node)), "{is_noticed}");
    }
}

#[test]
fn an_arbitrator_learns_a_grant_again_from_nodes_that_have_kept_it() {
    let mut cluster = pair_with_arbitrator();
    cluster.view(&NODES[2..], false);
    cluster.view(&NODES[..2], true);
    cluster.run(3_000);
    assert!(!cluster.is_granted(NODES[2]));
    cluster.view(&NODES, true);
    cluster.run(3_000);
    assert!(NODES.into_iter().all(|node| cluster.is_granted(node)));
}

/// Returns the edit that restores a grant of `T`.
fn saved_grant() -> TicketEdit {
    TicketEdit { only_if_new: true, ..TicketEdit::setting("T", &[(GRANTED, "true")]) }
}

/// Sets the cluster properties of a move in `phase`.
fn begin_move(cluster: &mut Cluster, phase: &str) {
    let change = format!(
        "<cluster_property_set id='p'><nvpair id='m' name='maintenance-mode' value='true'/>\
         <nvpair id='s' name='systole-move' value='{phase} 7'/></cluster_property_set>"
    );
    let id = cluster.change(cluster.dc(), &change);
    cluster.run(1_000);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
}

#[test]
fn a_move_does_not_restore_a_revoked_ticket() {
    ["arrived", "leaving"].into_iter().for_each(restore_and_revoke);
}

fn restore_and_revoke(phase: &str) {
    let mut cluster = site(UNFENCED, "stop");
    let restart = |cluster: &mut Cluster| {
        NODES.into_iter().for_each(|node| cluster.power_off(node));
        cluster.start_all();
        cluster.run(10_000);
    };
    let submit = |cluster: &mut Cluster, edit: &TicketEdit| {
        let id = cluster.submit_ticket(NODES[0], "root", edit);
        cluster.run(1_000);
        (cluster.code(id).unwrap(), cluster.is_granted(NODES[0]))
    };
    assert_eq!(submit(&mut cluster, &saved_grant()), (ExitCode::Old, false));
    begin_move(&mut cluster, phase);
    let cleanup = TicketEdit { cleanup: true, ..TicketEdit::setting("T", &[]) };
    assert_eq!(submit(&mut cluster, &cleanup), (ExitCode::Error, false));
    assert_eq!(submit(&mut cluster, &saved_grant()), (ExitCode::Ok, true));
    restart(&mut cluster);
    assert!(!cluster.is_granted(NODES[0]));
    assert_eq!(submit(&mut cluster, &saved_grant()), (ExitCode::Ok, true));
    assert_eq!(submit(&mut cluster, &cleanup), (ExitCode::Error, true));
    let revoke = TicketEdit::setting("T", &[(GRANTED, "false")]);
    assert_eq!(submit(&mut cluster, &revoke), (ExitCode::Ok, false));
    assert_eq!(submit(&mut cluster, &saved_grant()), (ExitCode::Old, false));
    restart(&mut cluster);
    assert_eq!(submit(&mut cluster, &saved_grant()), (ExitCode::Old, false));
}

#[test]
fn a_restored_grant_waits_until_the_former_one_is_known_to_be_forgotten() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant(cluster.dc());
    let edit = saved_grant();
    begin_move(&mut cluster, "leaving");
    for node in NODES {
        cluster.power_off(node);
        cluster.host(node).executor_ignores_commands = true;
    }
    cluster.start_all();
    cluster.run(1_000);
    let early = cluster.submit_ticket(NODES[0], "root", &edit);
    cluster.run(100);
    assert_ne!(cluster.code(early), Some(ExitCode::Ok));
    for node in NODES {
        cluster.host(node).executor_ignores_commands = false;
        cluster.restart_executor(node);
    }
    cluster.run(5_000);
    cluster.submit_ticket(NODES[0], "root", &edit);
    cluster.run(1_000);
    assert!(NODES.into_iter().all(|node| cluster.is_granted(node)));
}

#[test]
fn a_ticket_is_lost_even_if_full_disks_prevent_the_election_of_a_dc() {
    for (full, revokes) in [(&NODES[..], true), (&NODES[..2], true), (&NODES[1..], false)] {
        let mut cluster = site(UNFENCED, "stop");
        cluster.grant_for(cluster.dc(), if revokes { 600 } else { 22 });
        full.iter().for_each(|node| cluster.host(*node).disk_is_full = true);
        cluster.change(cluster.dc(), "<tags><tag id='t'><obj_ref id='a'/></tag></tags>");
        cluster.run(20_000);
        assert!(cluster.runs());
        if revokes {
            assert_eq!(cluster.set_ticket(NODES[2], &[(GRANTED, "false")]).code, ExitCode::Ok);
        }
        cluster.run(3_000);
        assert!(!cluster.runs(), "{full:?}");
        for node in full {
            cluster.host(*node).disk_is_full = false;
            cluster.start(*node, false);
        }
        cluster.view(&NODES, true);
        cluster.run(5_000);
        assert!(!cluster.runs());
        cluster.grant(NODES[0]);
        assert!(cluster.runs());
    }
}

#[test]
fn a_node_with_an_outdated_log_does_not_end_a_grant_that_the_others_renew() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant_for(NODES[2], 10);
    cluster.host(NODES[0]).disk_is_full = true;
    cluster.change(cluster.dc(), "<tags><tag id='t'><obj_ref id='a'/></tag></tags>");
    cluster.run(3_000);
    for _ in 0..6 {
        cluster.grant_for(NODES[2], 10);
        cluster.run(5_000);
        assert!(cluster.runs());
    }
}

#[test]
fn a_node_that_boots_alone_does_not_fence_its_peer_for_a_forgotten_ticket() {
    let [serving, booted, _] = NODES;
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.grant(cluster.dc());
    cluster.run(1_000);
    cluster.power_off(booted);
    cluster.view(&[serving], true);
    cluster.run(3_000);
    cluster.fenced.clear();
    cluster.held.extend([(serving, booted), (booted, serving)]);
    cluster.start(booted, false);
    cluster.input(booted, Input::StartsAlone(true));
    cluster.view(&[booted], true);
    for _ in 0..6 {
        cluster.run(5_000);
        cluster.input(booted, Input::InService(serving));
    }
    assert_eq!(cluster.fenced, [""; 0]);
    assert!(cluster.is_granted(serving) && !cluster.is_granted(booted));
}

#[test]
fn a_grant_survives_rolling_reboots() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant(cluster.dc());
    for node in NODES {
        cluster.power_off(node);
        cluster.view(&without(node), true);
        cluster.run(70_000);
        cluster.start(node, false);
        cluster.view(&NODES, true);
        cluster.run(3_000);
    }
    assert!(cluster.runs() && NODES.into_iter().all(|node| cluster.is_granted(node)));
}

#[test]
fn a_restart_of_all_daemons_neither_ends_nor_extends_a_grant() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant_for(cluster.dc(), 30);
    cluster.run(9_000);
    NODES.into_iter().for_each(|node| cluster.kill_daemon(node));
    cluster.run(6_000);
    cluster.start_all();
    cluster.run(13_000);
    assert!(cluster.runs());
    assert!(NODES.iter().all(|node| !cluster.hosts[node].executor.done.contains(&"stop a".into())));
    cluster.run(2_000);
    assert!(!cluster.runs());
}

#[test]
fn no_grant_survives_a_stop_of_all_nodes() {
    let stops: [fn(&mut Cluster); 3] = [
        |cluster| NODES.into_iter().for_each(|node| cluster.power_off(node)),
        |cluster| {
            NODES.into_iter().for_each(|node| _ = cluster.act(node, Action::Leave { all: true }));
            cluster.run(30_000);
            assert!(cluster.hosts.values().all(|host| host.core.is_none()));
        },
        |cluster| {
            NODES.into_iter().for_each(|node| cluster.kill_daemon(node));
            cluster.run(SAVED_LEASES_MAX_AGE_MS + 1_000);
        },
    ];
    for stop in stops {
        let mut cluster = site(UNFENCED, "stop");
        cluster.grant(cluster.dc());
        stop(&mut cluster);
        NODES.into_iter().for_each(|node| cluster.host(node).executor.done.clear());
        cluster.start_all();
        cluster.run(5_000);
        assert!(!cluster.runs());
        for node in NODES {
            assert!(
                cluster.ticket(node).is_none() && cluster.core(node).store().tickets().is_empty()
            );
            assert!(!cluster.host(node).executor.done.contains(&"start a".to_owned()));
        }
        assert_eq!(cluster.core(cluster.dc()).times_noted("because all nodes have stopped"), 1);
    }
}

#[test]
fn tickets_are_refused_until_all_nodes_are_known_to_support_them() {
    let mut cluster = Cluster::switched_off(3);
    let [first, second, third] = NODES;
    cluster.start(first, true);
    cluster.start(second, true);
    cluster.view(&[first, second], true);
    cluster.run(30_000);
    let refusal = |cluster: &mut Cluster| cluster.set_ticket(first, &[(GRANTED, "true")]).message;
    let text = refusal(&mut cluster);
    assert!(text.contains("the version of n3 is not known"), "{text}");
    let of_older = PeerMessage::Answer { id: PING_ID, outcome: Outcome::done(), applied: 0 };
    cluster.input(first, Input::Peer { from: third, message: of_older });
    let text = refusal(&mut cluster);
    assert!(text.ends_with("upgrade n3"), "{text}");
    assert!(cluster.core(first).store().feature_level() < FEATURE_LEVEL);

    cluster.start(third, true);
    cluster.view(&NODES, true);
    cluster.run(5_000);
    cluster.power_off(third);
    [first, second].into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&[first, second], true);
    cluster.run(5_000);
    cluster.grant(first);
}

#[test]
fn a_snapshot_keeps_tickets_and_earlier_versions_cannot_drop_them() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    let earlier_versions_read = |snapshot: &[u8]| {
        serde_json::from_slice::<serde_json::Value>(snapshot).unwrap()["feature_level"].is_u64()
    };
    assert!(earlier_versions_read(&cluster.core(dc).store().snapshot()));
    cluster.grant(dc);
    let (snapshot, mut restored) = (cluster.core(dc).store().snapshot(), Store::default());
    assert!(!earlier_versions_read(&snapshot));
    restored.restore(&snapshot).unwrap();
    assert_eq!(restored.tickets(), cluster.core(dc).store().tickets());
    assert_eq!(restored.feature_level(), FEATURE_LEVEL);
}

#[test]
fn a_ticket_change_does_not_invalidate_the_base_of_a_configuration_change() {
    let mut cluster = site(UNFENCED, "stop");
    let dc = cluster.dc();
    let version = cib::Version::of(cluster.core(dc).store().committed());
    cluster.grant(dc);
    let base = format!("{}.{}", version.admin_epoch, version.epoch);
    let bump = Change { action: "bump".into(), base, ..Change::default() };
    let bump = cluster.tool(dc, ToolRequest::Change(bump));
    assert_eq!(cluster.set_ticket(dc, &[(STANDBY, "true")]), Outcome::done());
    assert_eq!(cluster.code(bump), Some(ExitCode::Ok));
}

#[test]
fn access_lists_apply_to_each_ticket_even_for_a_revocation() {
    let mut cluster = site(&[UNFENCED, &[("enable-acl", "true")]].concat(), "stop");
    let dc = cluster.dc();
    let acls = "<configuration><acls><acl_target id='ann'><role id='w'/></acl_target>\
        <acl_target id='bob'><role id='r'/></acl_target>\
        <acl_role id='r'><acl_permission id='p1' kind='read' xpath='/cib'/></acl_role>\
        <acl_role id='w'><acl_permission id='p2' kind='write' xpath='/cib/status/tickets'/>\
        </acl_role></acls></configuration>";
    cluster.change(dc, acls);
    cluster.run(1_000);
    for (user, value, code, is_granted) in [
        ("bob", "true", ExitCode::InsufficientPriv, false),
        ("ann", "true", ExitCode::Ok, true),
        ("bob", "true", ExitCode::InsufficientPriv, true),
        ("bob", "false", ExitCode::InsufficientPriv, true),
        ("hacluster", "false", ExitCode::Ok, false),
    ] {
        let id = cluster.submit_ticket(dc, user, &TicketEdit::setting("T", &[(GRANTED, value)]));
        cluster.run(100);
        assert_eq!((cluster.code(id), cluster.is_granted(dc)), (Some(code), is_granted), "{user}");
    }
}

#[test]
fn a_change_of_ticket_states_as_xml_is_refused() {
    let mut cluster = site(UNFENCED, "stop");
    let state = "<ticket_state id='T' granted='true'/>";
    for (section, xpath, xml) in [
        ("status", "", format!("<tickets>{state}</tickets>")),
        ("", "", state.to_owned()),
        ("", "//ticket_state[@id='T']", String::new()),
    ] {
        let (action, section, xpath) = ("modify".into(), section.into(), xpath.into());
        let change = Change { action, section, xpath, xml, ..Change::default() };
        let id = cluster.tool(cluster.dc(), ToolRequest::Change(change));
        assert!(cluster.replies[&id].message.contains("crm_ticket"));
    }
}

#[test]
fn a_node_that_has_not_heard_of_the_members_leases_does_not_confirm_a_revocation() {
    let mut cluster = site(UNFENCED, "stop");
    let late = cluster.follower();
    cluster.grant(cluster.dc());
    cluster.power_off(late);
    cluster.view(&without(late), true);
    cluster.run(1_000);
    cluster.grant(cluster.dc());
    cluster.start(late, false);
    cluster.held.extend(without(late).into_iter().map(|node| (node, late)));
    cluster.view(&NODES, true);
    assert_eq!(cluster.set_ticket(late, &[(GRANTED, "false")]).code, ExitCode::TempFail);
}

#[test]
fn a_grant_expires_in_time_although_the_dc_has_read_it_late() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, at) = (cluster.dc(), cluster.follower());
    let expires = (cluster.clocks().wall.0 / 1_000 + 6).to_string();
    cluster.host(dc).stalled = true;
    cluster.submit_ticket(
        at,
        "root",
        &TicketEdit::setting("T", &[(GRANTED, "true"), (EXPIRES, &expires)]),
    );
    cluster.run(2_500);
    cluster.host(dc).stalled = false;
    cluster.run(2_000);
    assert!(cluster.runs());
    cluster.run(1_700);
    assert!(!cluster.runs());
}

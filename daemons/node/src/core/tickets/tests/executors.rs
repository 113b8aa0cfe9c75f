//! Tests of what the executors are told about the grants.

use crmd::core::ticket_entry::LeaseId;
use model::grant::GrantEnd;
use model::remote::{Endpoint, FromRemote, Greeting, LinkError, Request, Session, ToRemote};
use model::ticket::{EXPIRES, GRANTED, STANDBY, TicketEdit};
use model::{BootId, ExecutorCommand, ExecutorReport, Monotonic, NodeId};

use super::{NODES, site, without};
use crate::core::message::PeerMessage;
use crate::core::testing::{Cluster, UNFENCED};
use crate::core::tickets::{LeaseReport, Stamp};
use crate::core::{Input, LinkEvent, Output, RemoteInput, RemoteOutput};

impl Cluster {
    /// Returns the seconds that are left of the grant for the executor of `node`, rounded up.
    /// Returns `None` if that executor would never stop anything.
    fn seconds_left(&self, node: NodeId) -> Option<u64> {
        let grants = &self.hosts[&node].executor.grants;
        let GrantEnd::At(end) = *grants.ends.get("T")? else { return None };
        let now = Monotonic(self.clocks().wall.0.cast_unsigned());
        (!grants.steps.is_empty()).then(|| end.since(now).div_ceil(1_000))
    }

    fn assert_left(&self, seconds: std::ops::RangeInclusive<u64>) {
        for node in NODES {
            let left = self.seconds_left(node);
            assert!(left.is_some_and(|left| seconds.contains(&left)), "n{node}: {left:?}");
        }
    }
}

#[test]
fn every_executor_follows_grants_renewals_and_revocations() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.assert_left(0..=0);
    cluster.grant(cluster.dc());
    assert_eq!(NODES.map(|node| cluster.seconds_left(node)), [None; 3]);
    for seconds in [60, 10, 30] {
        cluster.grant_for(cluster.follower(), seconds);
        cluster.assert_left(seconds.cast_unsigned() - 1..=seconds.cast_unsigned());
    }
    cluster.set_ticket(cluster.dc(), &[(GRANTED, "false")]);
    cluster.set_ticket(cluster.dc(), &[(STANDBY, "false")]);
    cluster.assert_left(0..=0);
}

#[test]
fn maintenance_and_freeze_leave_an_executor_nothing_to_stop() {
    let frozen = site(UNFENCED, "freeze");
    assert_eq!(NODES.map(|node| frozen.seconds_left(node)), [None; 3]);
    let mut cluster = site(UNFENCED, "stop");
    let node = "<nodes><node id='2' uname='n2'><instance_attributes id='i'>\
                <nvpair id='m' name='maintenance' value='true'/></instance_attributes></node></nodes>";
    cluster.change(cluster.dc(), node);
    cluster.run(1_000);
    assert_eq!(NODES.map(|node| cluster.seconds_left(node)), [Some(0), None, Some(0)]);
    let all = "<crm_config><cluster_property_set id='p'>\
               <nvpair id='all' name='maintenance-mode' value='true'/></cluster_property_set></crm_config>";
    cluster.change(cluster.dc(), all);
    cluster.run(1_000);
    assert_eq!(NODES.map(|node| cluster.seconds_left(node)), [None; 3]);
}

#[test]
fn a_renewal_reaches_the_executor_of_a_node_whose_log_has_stopped() {
    let mut cluster = site(UNFENCED, "stop");
    cluster.grant_for(NODES[2], 10);
    cluster.host(NODES[0]).disk_is_full = true;
    cluster.change(cluster.dc(), "<tags><tag id='t'><obj_ref id='a'/></tag></tags>");
    cluster.run(3_000);
    for _ in 0..3 {
        cluster.grant_for(NODES[2], 10);
        cluster.assert_left(9..=10);
        cluster.run(5_000);
    }
}

#[test]
fn a_daemon_that_has_lost_its_leases_does_not_end_the_grant_of_its_executor() {
    let mut cluster = site(UNFENCED, "stop");
    let node = cluster.follower();
    cluster.grant_for(cluster.dc(), 600);
    cluster.set_ticket(cluster.dc(), &[("room", "7")]);
    cluster.run(1_000);
    cluster.host(node).tickets.0.leases.clear();
    cluster.held.extend(without(node).into_iter().map(|other| (other, node)));
    cluster.start(node, false);
    cluster.run(100);
    assert_eq!(cluster.hosts[&node].executor.grants.ends["T"], GrantEnd::Unknown);
}

#[test]
fn a_lease_that_arrives_late_does_not_end_late() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, late) = (cluster.dc(), cluster.follower());
    cluster.run(5_000);
    cluster.host(late).stalled = true;
    let expires = (cluster.clocks().wall.0 / 1_000 + 20).to_string();
    let edit = TicketEdit::setting("T", &[(GRANTED, "true"), (EXPIRES, &expires)]);
    cluster.submit_ticket(dc, "root", &edit);
    cluster.run(2_500);
    cluster.host(late).stalled = false;
    cluster.run(100);
    let end = |node: NodeId| cluster.hosts[&node].executor.grants.ends["T"];
    let (GrantEnd::At(first), GrantEnd::At(second)) = (end(dc), end(late)) else {
        panic!("the grant has no end");
    };
    assert!(first.0.abs_diff(second.0) < 200, "{first:?} {second:?}");
}

#[test]
fn a_node_whose_clock_stood_still_while_it_was_away_does_not_end_the_grant() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, paused) = (cluster.dc(), cluster.follower());
    cluster.run(60_000);
    cluster.grant_for(dc, 40);
    let (now, daemon) = (cluster.clocks().monotonic, cluster.core(paused).settings().incarnation);
    let mut reports = cluster.core(dc).tickets.leases().reports(now);
    for report in &mut reports {
        report.sent = Some(Stamp { daemon, at: now - 50_000 });
    }
    // Its leases can arrive before and after the view that has it again.
    for members in [without(paused), NODES.to_vec()] {
        cluster.view(&members, true);
        let message = PeerMessage::TicketLeases(reports.clone());
        cluster.input(dc, Input::Peer { from: paused, message });
        assert!(cluster.is_granted(dc), "{members:?}");
    }
}

#[test]
fn the_outdated_grant_of_a_returning_node_does_not_prolong_the_current_one() {
    for seconds in [None, Some(600)] {
        let mut cluster = site(UNFENCED, "stop");
        let (dc, returning) = (cluster.dc(), cluster.follower());
        match seconds {
            Some(seconds) => cluster.grant_for(dc, seconds),
            None => cluster.grant(dc),
        }
        let outdated = cluster.core(returning).tickets.leases().reports(cluster.clocks().monotonic);
        cluster.grant_for(dc, 100);
        cluster.run(70_000);
        assert!(outdated.iter().all(|lease| !cluster.core(dc).tickets.leases().knows(lease.id)));
        let message = PeerMessage::TicketLeases(outdated);
        cluster.input(dc, Input::Peer { from: returning, message });
        cluster.run(100);
        cluster.assert_left(28..=30);
    }
}

#[test]
fn the_lease_for_a_revocation_on_an_earlier_version_grants_nothing() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, earlier) = (cluster.dc(), cluster.follower());
    cluster.grant(dc);
    cluster.set_ticket(earlier, &[(GRANTED, "false")]);
    let message = PeerMessage::TicketLeases(vec![LeaseReport::new(LeaseId(7), "T", None)]);
    cluster.input(dc, Input::Peer { from: earlier, message });
    cluster.run(100);
    cluster.assert_left(0..=0);
    NODES.into_iter().for_each(|node| cluster.view(&[node], false));
    cluster.run(1_000);
    cluster.assert_left(0..=0);
}

#[test]
fn a_manual_grant_that_the_log_lacks_never_lifts_the_end() {
    let mut cluster = site(UNFENCED, "stop");
    let (dc, from) = (cluster.dc(), cluster.follower());
    let lease = LeaseReport { serial: Some(1_000), ..LeaseReport::new(LeaseId(7), "T", None) };
    cluster.input(dc, Input::Peer { from, message: PeerMessage::TicketLeases(vec![lease]) });
    cluster.run(100);
    cluster.assert_left(0..=0);
    cluster.view(&[dc], false);
    cluster.run(1_000);
    assert_eq!(cluster.hosts[&dc].executor.grants.ends["T"], GrantEnd::Unknown);
}

/// Passes `input` to `router`, and returns the ends that it sends to its remote node.
fn ends_sent(cluster: &mut Cluster, router: NodeId, input: Input) -> Vec<GrantEnd> {
    let (now, mut out) = (cluster.clocks(), Vec::new());
    cluster.host(router).core.as_mut().unwrap().handle(now, input, &mut out);
    let mut ends = Vec::new();
    for output in out {
        if let Output::Remote(RemoteOutput::Send { message, .. }) = output
            && let ToRemote::Command(ExecutorCommand::Grants(grants)) = message
        {
            ends.extend(grants.ends.into_values());
        }
    }
    ends
}

#[test]
fn a_remote_executor_gets_the_end_on_its_own_clock_and_only_after_it_has_told_its_time() {
    let mut cluster = site(UNFENCED, "stop");
    let router = cluster.follower();
    cluster.grant_for(router, 60);
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    cluster.input(router, Input::Remote(RemoteInput::Request { id: 1, request }));
    let mut pass = |event| {
        let attempt = cluster.core(router).remotes.links()["far"].attempt;
        let input = Input::Remote(RemoteInput::Link { name: "far".into(), attempt, event });
        ends_sent(&mut cluster, router, input)
    };
    let up = LinkEvent::Up(Greeting { boot: BootId(7), session: Session(1) });
    assert_eq!(pass(up.clone()), []);
    let clock = ExecutorReport::Clock(Monotonic(1_000_000));
    let sent = pass(LinkEvent::Message(FromRemote::Report(clock)));
    assert!(matches!(sent[..], [GrantEnd::At(Monotonic(1_058_000..=1_060_000))]), "{sent:?}");
    pass(LinkEvent::Down(LinkError::Unreachable("closed".to_owned())));
    // An earlier version may run there now.
    assert_eq!(pass(up), []);
    let revocation = TicketEdit::setting("T", &[(GRANTED, "false")]);
    let change = crate::core::tickets::ticket_change(Default::default(), &revocation);
    let request = crate::core::message::ToolRequest::Change(change);
    let input = Input::Tool { id: crate::core::message::ToolId(99), request };
    assert_eq!(ends_sent(&mut cluster, router, input), []);
}

//! Tests that a node waits for heartbeats after a stall before it acts against its peer.

use model::NodeId;

use crate::core::interface::Input;
use crate::core::testing::{Cluster, FENCED, TOKEN_MS, UNFENCED};

const ME: NodeId = NodeId(1);
const PEER: NodeId = NodeId(2);

/// The two ways to detect a stall: a time gap in the event loop, and a report from the heartbeat
/// thread.
const STANDSTILLS: [fn(&mut Cluster); 2] = [
    |cluster| cluster.now += 6 * TOKEN_MS,
    |cluster| cluster.input(ME, Input::Listen { ms: TOKEN_MS }),
];

#[test]
fn a_peer_that_is_back_within_a_token_after_a_standstill_is_left_alone() {
    for properties in [FENCED, UNFENCED] {
        for stand_still in STANDSTILLS {
            let mut cluster = Cluster::with(2, properties, &["a", "b"]);
            let homes = [cluster.active_nodes("a"), cluster.active_nodes("b")];
            stand_still(&mut cluster);
            cluster.view(&[ME], true);
            cluster.run(TOKEN_MS - 100);
            assert!(!cluster.core(ME).consensus().is_sole_voter());
            cluster.view(&[ME, PEER], true);
            cluster.run(5_000);
            assert_eq!(cluster.fenced, [""; 0]);
            assert_eq!([cluster.active_nodes("a"), cluster.active_nodes("b")], homes);
        }
    }
}

#[test]
fn a_peer_that_stays_away_after_a_standstill_is_recovered() {
    for properties in [FENCED, UNFENCED] {
        for stand_still in STANDSTILLS {
            let mut cluster = Cluster::with(2, properties, &["a", "b"]);
            cluster.power_off(PEER);
            stand_still(&mut cluster);
            cluster.view(&[ME], true);
            cluster.run(2 * TOKEN_MS);
            assert_eq!([cluster.active_nodes("a"), cluster.active_nodes("b")], [[ME], [ME]]);
        }
    }
}

#[test]
fn a_member_that_was_dropped_early_is_fenced_only_after_its_token() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.power_off(PEER);
    cluster.input(ME, Input::AwaitToken { ms: 10 * TOKEN_MS });
    cluster.view(&[ME], true);
    cluster.run(10 * TOKEN_MS - 100);
    assert_eq!(cluster.fenced, [""; 0]);
    cluster.run(TOKEN_MS);
    assert_eq!(cluster.fenced.len(), 1);
}

#[test]
fn each_hold_of_the_membership_postpones_the_fencing() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.power_off(PEER);
    cluster.input(ME, Input::HoldFencing { ms: TOKEN_MS });
    cluster.view(&[ME], true);
    cluster.run(TOKEN_MS / 2);
    cluster.input(ME, Input::HoldFencing { ms: 2 * TOKEN_MS });
    cluster.run(2 * TOKEN_MS - 100);
    assert_eq!(cluster.fenced, [""; 0]);
    cluster.run(TOKEN_MS);
    assert_eq!(cluster.fenced.len(), 1);
}

#[test]
fn a_fencing_whose_delay_ends_during_a_standstill_waits_for_a_token() {
    for is_back in [true, false] {
        let mut cluster = Cluster::with(2, FENCED, &["a"]);
        let delayed = "<primitive id='device'><instance_attributes id='i'>\
            <nvpair id='d' name='pcmk_delay_base' value='3s'/></instance_attributes></primitive>";
        cluster.change(ME, delayed);
        cluster.run(2_000);
        cluster.held.extend([(ME, PEER), (PEER, ME)]);
        cluster.view(&[ME], true);
        cluster.run(1_000);
        cluster.now += 6 * TOKEN_MS;
        cluster.run(TOKEN_MS - 100);
        assert_eq!(cluster.fenced, [""; 0]);
        if is_back {
            cluster.held.clear();
            cluster.view(&[ME, PEER], true);
        }
        cluster.run(5_000);
        assert_eq!(cluster.fenced.is_empty(), is_back, "{:?}", cluster.fenced);
    }
}

#[test]
fn a_side_that_has_just_regained_quorum_listens_before_it_fences() {
    let third = NodeId(3);
    for (away_ms, fencings) in [(TOKEN_MS - 100, 0), (5 * TOKEN_MS, 1)] {
        let mut cluster = Cluster::with(3, FENCED, &["a", "b", "c"]);
        for node in [ME, PEER, third] {
            cluster.view(&[node], false);
        }
        cluster.run(TOKEN_MS);
        cluster.view(&[ME, PEER], true);
        cluster.run(away_ms);
        assert_eq!(cluster.fenced.len(), fencings, "after {away_ms} ms");
    }
}

#[test]
fn a_dc_that_wakes_alone_does_not_continue_its_plan() {
    let mut cluster = Cluster::with(2, FENCED, &["a"]);
    cluster.devices_work = false;
    let (dc, peer) = (cluster.dc(), cluster.follower());
    let home = cluster.active_nodes("a");
    cluster.held.extend([(dc, peer), (peer, dc)]);
    cluster.now += 6 * TOKEN_MS;
    // Reconnect the executor while the stalled DC is unsure that it still leads. An active DC would
    // respond with a command.
    let before = cluster.host(dc).executor.highest;
    cluster.input(dc, Input::ExecutorUp);
    cluster.view(&[dc], true);
    assert_eq!(cluster.host(dc).executor.highest, before);
    assert_eq!(cluster.active_nodes("a"), home);
}

#[test]
fn an_unfenced_side_that_has_just_regained_quorum_listens_before_it_starts() {
    let mut cluster = Cluster::with(3, UNFENCED, &["a", "b", "c"]);
    let late = NodeId(3);
    let resource =
        ["a", "b", "c"].into_iter().find(|id| cluster.active_nodes(id) == [late]).unwrap();
    cluster.host(late).stalled = true;
    cluster.held.extend([(ME, late), (late, ME), (PEER, late), (late, PEER)]);
    for node in [ME, PEER] {
        cluster.start(node, false);
    }
    cluster.view(&[ME, PEER], true);
    cluster.run(TOKEN_MS - 100);
    assert_eq!(cluster.active_nodes(resource), [late]);
    cluster.run(TOKEN_MS);
    assert_eq!(cluster.active_nodes(resource).len(), 2, "nobody fences");
}

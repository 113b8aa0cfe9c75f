//! A node that stood still listens before it judges its peer.

use model::NodeId;

use crate::core::interface::Input;
use crate::core::testing::{Cluster, FENCED, TOKEN_MS, UNFENCED};

const ME: NodeId = NodeId(1);
const PEER: NodeId = NodeId(2);

/// The loop notices a standstill by itself. The heartbeat thread reports its own.
const STANDSTILLS: [fn(&mut Cluster); 2] = [
    |cluster| cluster.now += 6 * TOKEN_MS,
    |cluster| cluster.input(ME, Input::Listen { ms: TOKEN_MS }),
];

#[test]
fn a_peer_that_is_back_within_a_token_after_a_standstill_is_left_alone() {
    for properties in [FENCED, UNFENCED] {
        for stand_still in STANDSTILLS {
            let mut cluster = Cluster::with(2, properties, &["a", "b"]);
            let homes = [cluster.home("a"), cluster.home("b")];
            stand_still(&mut cluster);
            cluster.view(&[ME], true);
            cluster.run(TOKEN_MS - 100);
            assert!(!cluster.core(ME).consensus().is_sole_voter());
            cluster.view(&[ME, PEER], true);
            cluster.run(5_000);
            assert_eq!(cluster.fenced, [""; 0]);
            assert_eq!([cluster.home("a"), cluster.home("b")], homes);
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
            assert_eq!([cluster.home("a"), cluster.home("b")], [[ME], [ME]]);
        }
    }
}

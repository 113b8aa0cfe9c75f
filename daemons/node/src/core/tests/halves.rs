//! Halves whose members disagree on the voters, because a change of them was under way.

use model::NodeId;

use super::way_back::DEADTIME_MS;
use crate::core::testing::{Cluster, FENCED};

const ALL: [NodeId; 4] = [NodeId(1), NodeId(2), NodeId(3), NodeId(4)];

/// Returns the voters and the pending changes of them that each node knows.
fn progress(cluster: &Cluster) -> impl PartialEq + use<> {
    ALL.map(|node| {
        let log = cluster.core(node).consensus();
        (log.voters(), log.claim().map(|claim| claim.changing))
    })
}

/// Lets `wiped` return with an empty disk, and stops after `steps` changes of [`progress`].
/// Returns `None` if the return needs fewer steps.
fn during_return(wiped: NodeId, steps: usize) -> Option<Cluster> {
    let mut cluster = Cluster::with(4, FENCED, &["a"]);
    cluster.power_off(wiped);
    cluster.host(wiped).disk = None;
    cluster.start(wiped, false);
    cluster.view(&ALL, true);
    let deadline = cluster.now + 2_000;
    for _ in 0..steps {
        let before = progress(&cluster);
        while progress(&cluster) == before {
            if cluster.now > deadline {
                return None;
            }
            if !cluster.deliver_one() {
                cluster.held.extend(ALL.iter().flat_map(|from| ALL.map(|to| (*from, to))));
                cluster.run(10);
                cluster.held.clear();
            }
        }
    }
    Some(cluster)
}

#[test]
fn a_half_continues_if_a_member_has_missed_any_step_of_the_return_of_a_voter() {
    let [one, two, three, four] = ALL;
    // n2 lags behind the DC, n1. It would win a tie against n4.
    let half = [two, four];
    for wiped in [two, three] {
        let mut disagreements = 0;
        for (step, mut cluster) in (0..).map_while(|at| Some((at, during_return(wiped, at)?))) {
            cluster.held.insert((one, two));
            cluster.run(300);
            let voters = half.map(|node| cluster.core(node).consensus().voters());
            // A node that has not got its vote back does not help a half to quorum.
            if wiped == two && (step == 0 || voters[1].len() < ALL.len()) {
                continue;
            }
            disagreements += usize::from(voters[0] != voters[1]);
            [one, three].into_iter().for_each(|node| cluster.power_off(node));
            cluster.view(&half, true);
            cluster.run(DEADTIME_MS);
            cluster.fenced.sort();
            let case = format!("n{wiped} returns, step {step}");
            assert_eq!(cluster.fenced, ["reboot n1", "reboot n3"], "{case}");
            assert!(half.iter().all(|node| cluster.core(*node).has_dc()), "{case}");
            assert_eq!(cluster.active_nodes("a"), [four], "{case}");
        }
        assert!(disagreements > 0);
    }
}

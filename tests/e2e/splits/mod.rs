//! Tests of clusters that lose half of their nodes or split evenly, with a quorum device or a tie
//! breaker. The device is the installed corosync-qnetd, and fencing has no delay.
//!
//! By default each cluster gets some of its faults. `SYSTOLE_SPLITS=all` adds the others.

mod halves;

use self::halves::{Half, Halves};
use crate::needs::{NFTABLES, QNETD};
use crate::scenario::{Scenario, scenario};
use crate::world::TestResult;

pub(crate) const TESTS: &[Scenario] = &[
    scenario("two_halves_of_one_node_with_qnetd_and_ffsplit_have_one_winner", || {
        Halves::with_device(2, "ffsplit", |halves| {
            faults(halves, &[Fault::Loss(Half::Low), Fault::Heuristics, Fault::DeviceThenHalf])
        })
    })
    .needs(&[QNETD]),
    scenario("two_halves_of_one_node_with_qnetd_and_lms_have_one_winner", || {
        Halves::with_device(2, "lms", |halves| faults(halves, &[Fault::Restart, Fault::Split]))
    })
    .needs(&[QNETD]),
    scenario("two_halves_of_two_nodes_with_qnetd_and_ffsplit_have_one_winner", || {
        Halves::with_device(4, "ffsplit", |halves| {
            faults(halves, &[Fault::Loss(Half::Low), Fault::SplitToHighest])
        })
    })
    .needs(&[QNETD]),
    scenario(
        "two_halves_of_two_nodes_with_qnetd_and_lms_have_one_winner_down_to_the_last_node",
        || {
            Halves::with_device(4, "lms", |halves| {
                faults(halves, &[Fault::SplitToNodeId])?;
                halves.lose_one_after_another(&[0, 1, 2])
            })
        },
    )
    .needs(&[QNETD]),
    scenario("two_halves_with_auto_tie_breaker_have_one_winner", || {
        Halves::with_quorum_options(4, "auto_tie_breaker=1", |halves| {
            halves.split(Half::Low)?;
            if is_complete() {
                halves.lose(Half::High)?;
                halves.lose_the_tie_breaker()?;
            }
            Ok(())
        })
    })
    .needs(&[NFTABLES]),
    scenario("two_halves_with_last_man_standing_lose_one_node_after_another", || {
        let options = "last_man_standing=1 last_man_standing_window=3000 auto_tie_breaker=1";
        Halves::with_quorum_options(4, options, |halves| halves.lose_one_after_another(&[3, 2, 1]))
    }),
];

/// A fault of a cluster with a quorum device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// A half loses its power.
    Loss(Half),
    /// The halves lose each other, and the default tie breaker decides.
    Split,
    /// The halves lose each other while the heuristics fail on the side of the tie breaker.
    Heuristics,
    /// The server restarts, and then its host.
    Restart,
    /// The device loses its power, and then one node.
    DeviceThenNode,
    /// The device loses its power, and then a half.
    DeviceThenHalf,
    /// The halves lose each other with `tie_breaker=highest`.
    SplitToHighest,
    /// The halves lose each other with the first node of the upper half as the tie breaker.
    SplitToNodeId,
}

/// All faults. Those that change the tie breaker come last.
const FAULTS: [Fault; 9] = [
    Fault::Loss(Half::Low),
    Fault::Loss(Half::High),
    Fault::Restart,
    Fault::Split,
    Fault::Heuristics,
    Fault::DeviceThenNode,
    Fault::DeviceThenHalf,
    Fault::SplitToHighest,
    Fault::SplitToNodeId,
];

/// Returns `true` if every cluster gets all of its faults.
pub(crate) fn is_complete() -> bool {
    std::env::var("SYSTOLE_SPLITS").is_ok_and(|selection| selection == "all")
}

/// Injects the `selected` faults, or all of them, one after another into the same cluster.
fn faults(halves: &mut Halves<'_>, selected: &[Fault]) -> TestResult {
    for fault in FAULTS.into_iter().filter(|fault| is_complete() || selected.contains(fault)) {
        inject(halves, fault).map_err(|error| format!("{fault:?}: {}", error.0))?;
    }
    Ok(())
}

fn inject(halves: &mut Halves<'_>, fault: Fault) -> TestResult {
    let upper = halves.nodes_of(Half::High);
    match fault {
        Fault::Loss(half) => halves.lose(half),
        Fault::Split => halves.split(Half::Low),
        Fault::Heuristics => {
            halves.fail_heuristics(Half::Low)?;
            halves.split(Half::High)
        }
        Fault::Restart => halves.restart_device(),
        Fault::DeviceThenNode => halves.lose_device_and_then(&upper[..1]),
        Fault::DeviceThenHalf => halves.lose_device_and_then(&halves.nodes_of(Half::Low)),
        Fault::SplitToHighest => {
            halves.set_tie_breaker("highest")?;
            halves.split(Half::High)
        }
        Fault::SplitToNodeId => {
            halves.set_tie_breaker(&(upper[0] + 1).to_string())?;
            halves.split(Half::High)
        }
    }
}

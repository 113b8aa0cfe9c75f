//! Tests of `pcs cluster drill` and `pcs cluster rolling-restart` on running clusters.

mod drill;
mod fencing;
mod fixture;
mod restart;

use crate::needs::{NFTABLES, PING};
use crate::scenario::{Scenario, scenario};
use crate::world::World;

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_drill_finds_nothing_on_a_sound_cluster_and_names_planted_faults", || {
        World::with_cluster(3, 1, drill::moves)
    })
    .needs(&[NFTABLES, PING]),
    scenario("a_drill_is_interrupted_and_obeys_access_lists", || {
        World::with_cluster(2, 1, drill::interruptions)
    }),
    scenario("a_drill_fences_each_node_of_a_pair_and_names_a_wrong_password", || {
        World::with_fencing(2, fencing::pair)
    }),
    scenario("a_drill_names_swapped_outlets_and_nothing_runs_twice", || {
        World::with_fencing(3, fencing::swapped_outlets)
    }),
    scenario("a_rolling_restart_reboots_a_pair_and_survives_a_failed_hook", || {
        World::with_fencing(2, restart::pair)
    }),
    scenario("a_rolling_restart_stops_when_another_node_is_lost", || {
        World::with_fencing(3, restart::loss)
    }),
];

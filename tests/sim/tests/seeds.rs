//! Runs the cluster simulator with a few seeds.
//!
//! The tests check that the cluster is safe and recovers, that runs are reproducible, and that the
//! invariants detect a deliberately disabled safety mechanism. For more seeds, use
//! `cargo run --release --bin sim -- --seeds 2000 --steps 1000`.

use sim::enumeration::Procedure;
use sim::{Counts, Protection, RunOptions, Selector, detect, run};

fn order(seed: u64, steps: u64) -> RunOptions {
    RunOptions { seed, steps, removed: None, trace: false }
}

/// Returns the first `count` seeds after 30 whose clusters have the properties `names`.
fn seeds_with(names: &str, count: usize) -> impl Iterator<Item = u64> {
    let selectors: Vec<Selector> = names.split(',').filter_map(|name| name.parse().ok()).collect();
    (31..).filter(move |seed| selectors.iter().all(|one| one.selects(*seed))).take(count)
}

/// Returns the first seed with the properties `names` whose `count` is not zero.
fn seed_with_count(names: &str, steps: u64, count: fn(Counts) -> u64) -> u64 {
    let counts = |seed: &u64| count(run(order(*seed, steps)).counts) > 0;
    seeds_with(names, 100).find(counts).expect(names)
}

/// Returns the first seed with the properties `names` in which a node holds for a serving one.
fn seed_with_hold(names: &str, steps: u64) -> u64 {
    seed_with_count(names, steps, |counts| counts.service_holds)
}

#[test]
fn random_clusters_stay_safe_under_faults_and_recover() {
    let mut counts = Counts::default();
    let chosen = [
        ("ffsplit,4-nodes", 6),
        ("ticket", 6),
        ("two-links,2-nodes", 8),
        ("remote,guest,power", 2),
        ("remote-token,watchdog", 2),
        ("guarded-remotes", 2),
        ("lost-hosts,failing,2-nodes", 4),
    ];
    let chosen = chosen.into_iter().flat_map(|(names, n)| seeds_with(names, n));
    let rare = [
        seed_with_hold("pcsd-network,power", 400),
        seed_with_count("remotes", 400, |counts| counts.faults_among_remotes),
        seed_with_count("remote-ticket", 400, |counts| counts.remote_ticket_losses),
        seed_with_count("bundle", 400, |counts| counts.replica_losses),
        seed_with_count("cluster-restart", 400, |counts| counts.cluster_restarts),
        seed_with_count("guest,storage", 400, |counts| counts.guest_losses),
        seed_with_count("arbitrator", 400, |counts| counts.arbitrator_losses),
        seed_with_count("key-change", 400, |counts| counts.nodes_without_key),
        seed_with_count("key-change", 400, |counts| counts.unfinished_key_changes),
        seed_with_count("drill", 400, |counts| counts.drill_steps.min(counts.aborted_runs)),
        seed_with_count("rolling-restart", 400, |counts| {
            counts.restart_steps.min(counts.stopped_runs)
        }),
    ];
    for seed in (1..=30).chain(chosen).chain(rare) {
        let report = run(order(seed, 400));
        assert_eq!(
            report.failure, None,
            "cargo run --release --bin sim -- --seed {seed} --steps 400 --trace"
        );
        counts += report.counts;
    }
    assert_eq!(counts.zeros(), [""; 0], "{counts}");
}

#[test]
fn a_node_that_boots_behind_a_cut_holds_for_the_serving_side_and_the_cluster_recovers() {
    for names in ["pcsd-network,power,starts-alone", "pcsd-network,power,ignore"] {
        let seed = seed_with_hold(names, 1_000);
        assert_eq!(run(order(seed, 1_000)).failure, None, "seed {seed}");
    }
}

#[test]
fn a_seed_is_the_same_run_every_time() {
    for seed in [3, 4, 12] {
        let traced = RunOptions { trace: true, ..order(seed, 300) };
        let (one, other) = (run(traced), run(traced));
        assert_eq!(one.events, other.events);
        let differs = one.trace.iter().zip(&other.trace).find(|(a, b)| a != b);
        assert_eq!(differs, None, "seed {seed}");
        assert!(one.trace.len() > 300 && one.trace.len() == other.trace.len());
    }
}

/// The number of seeds within which the simulator must detect a deliberately disabled safety
/// mechanism. `.ci/run` and `.ci/long` use an optimized build for those that need more seeds.
const NOTICED_WITHIN: u64 = 400;

fn is_noticed(removed: Protection) -> bool {
    (1..=NOTICED_WITHIN).any(|seed| detect(removed, seed, 500).is_some())
}

#[test]
fn an_executor_that_accepts_stale_commands_is_detected() {
    assert!(is_noticed(Protection::Authority));
}

#[test]
fn a_key_that_is_used_before_all_daemons_accept_it_is_noticed() {
    assert!(is_noticed(Protection::KeyAcceptedFirst));
}

#[test]
fn a_constraint_that_a_run_leaves_behind_is_noticed() {
    assert!(is_noticed(Protection::CompleteRelease));
}

#[test]
fn a_fence_device_that_lies_is_noticed() {
    assert!(is_noticed(Protection::Proof));
}

/// Asserts that a seed with lockspaces passes, but violates invariant 17 with `words` in the message
/// if the protection `name` is removed.
fn assert_lockspace_failure(name: &str, words: &str) {
    let removed = Protection::named(name);
    let fails = |seed: &u64| {
        let failure = run(RunOptions { removed, ..order(*seed, 500) }).failure;
        failure.is_some_and(|text| text.starts_with("invariant 17") && text.contains(words))
    };
    let seed = seeds_with("lockspaces,power,3-nodes", 100).find(fails).expect("a violation");
    assert_eq!(run(order(seed, 500)).failure, None, "seed {seed}");
}

#[test]
fn a_lockspace_that_does_not_await_fencing_is_noticed() {
    assert_lockspace_failure("lockspace-awaits-fencing", "fenced");
}

#[test]
fn a_lockspace_that_starts_before_all_members_have_stopped_is_noticed() {
    assert_lockspace_failure("lockspace-barrier", "still runs");
}

#[test]
fn a_lock_holder_that_is_recorded_as_clean_is_noticed() {
    assert_lockspace_failure("lock-holder-never-clean", "as clean");
}

#[test]
fn a_withdrawn_member_whose_journal_is_not_replayed_is_noticed() {
    assert_lockspace_failure("withdrawal-replay", "withdrawn member");
}

#[test]
fn a_plan_that_overtakes_a_running_operation_is_noticed_in_a_seed_that_passes_otherwise() {
    let removed = Protection::named("related-resources-wait");
    let fails = |seed: &u64| run(RunOptions { removed, ..order(*seed, 500) }).failure.is_some();
    let seed = seeds_with("services", 100).find(fails).expect("a violation");
    assert_eq!(run(order(seed, 500)).failure, None, "seed {seed}");
}

#[test]
fn each_enumerated_procedure_survives_a_mishap_at_some_of_its_steps() {
    for procedure in Procedure::ALL {
        let cases = procedure.cases(1).expect("the undisturbed procedure passes");
        assert!(cases.len() > 100, "{procedure:?}");
        for case in cases.iter().step_by(cases.len() / 6) {
            assert_eq!(case.run(1, false).failure, None, "{case:?}");
        }
    }
}

#[test]
fn a_restart_does_not_stop_a_node_that_still_has_the_address_of_a_bundle() {
    assert_eq!(run(order(736, 1_000)).failure, None);
}

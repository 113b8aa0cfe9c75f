//! Runs the model checks whose bounds are too large for `cargo test`.
#![allow(clippy::print_stdout, reason = "the report is this program's output")]

use std::process::ExitCode;

use models::views::{self, Bounds, Change};
use models::voters::{Kind, Voters};
use stateright::{Checker, Model};

/// Each change, with the deviations for three, four and five nodes.
const VIEWS: [(Change, [u8; 3]); 6] = [
    (Change::OneWayCut, [4, 2, 2]),
    (Change::Cut, [4, 2, 2]),
    (Change::Join(1), [3, 2, 1]),
    (Change::Join(2), [2, 1, 1]),
    (Change::Join(3), [2, 1, 1]),
    (Change::JoinBesideCut, [3, 2, 1]),
];

/// Prints the result of each check of views. Returns `true` if all pass.
fn check_views() -> bool {
    let mut passed = true;
    for (change, deviations) in VIEWS {
        for (nodes, deviations) in (3..).zip(deviations) {
            let bounds = Bounds { nodes, change, deviations };
            let outcome = views::check(bounds, None);
            println!("views: {bounds}, states: {}", outcome.states);
            if let Some(violation) = outcome.violation {
                println!("{}\nFAILED: {}", violation.trace, violation.property);
                passed = false;
            }
        }
    }
    passed
}

/// Prints the result of each check of voters. Returns `true` if all pass.
fn check_voters() -> bool {
    let mut passed = true;
    for kind in Kind::PAIRS.into_iter().chain([Kind::Three(2)]) {
        let checker = Voters { kind, without: None }.checker().spawn_bfs().join();
        println!("voters: {kind:?}, states: {}", checker.unique_state_count());
        for (property, path) in checker.discoveries() {
            println!("{:?}\nFAILED: {property}", path.into_actions());
            passed = false;
        }
    }
    passed
}

fn main() -> ExitCode {
    let passed = [check_voters(), check_views()];
    if passed == [true; 2] { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

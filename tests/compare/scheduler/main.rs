//! Differential tests of the scheduler against an installed `crm_simulate` (Pacemaker 2.1.5).
//!
//! Both programs plan small random clusters and must produce the same scores, steps and transition
//! graph.
//!
//! `cargo test --test differential` runs a few seeds of every profile. Set `SYSTOLE_SEEDS=0..2000`
//! to choose the seeds. `SYSTOLE_SEEDS=17 cargo test --test differential -- groups` runs one seed
//! of one profile. A CIB that gives different results is shrunk, printed with its seed and saved to
//! a file.
//!
//! If `crm_simulate` is missing, the tests are ignored. `SYSTOLE_NO_SKIPS=1` makes them fail
//! instead. `SYSTOLE_ORACLE=PATH` selects another reference program (the oracle).
//! `SYSTOLE_PROGRAM=PATH` selects another build of Systole.
//!
//! In the `simulation` profile, both programs inject events (`made_events.rs`), simulate the plan
//! and plan again. The test compares their output and the saved CIB.
//!
//! To add a feature, write a function that adds random elements to the draft CIB (`made_*.rs`) and
//! list it in a profile (`profiles.rs`). Features are applied in order: resources, then
//! constraints, then the status.
//!
//! `SYSTOLE_ORACLE` may also be the root directory of another system with Pacemaker (requires
//! root). With Pacemaker 3.0 or later, every profile compares scores, and almost no differences are
//! allowed.
//!
//! Systole follows Pacemaker 3.0.2 where its behavior differs from 2.1.5. These modules recognize
//! and explain the expected differences:
//! - `allowed.rs`, from patterns in the plan
//! - `changed_since_2_1.rs` and `changed_since_3_0.rs` (for 3.0.0), from patterns in the CIB
//! - `logged_reasons.rs`, from the oracle's log messages
//! - `listing.rs`, in resource listings
//!
//! `known.txt` lists the seeds that differ for other reasons. The tests do not compare function
//! names in scores, the order of steps, or transition summaries, whose wording depends on the
//! version.

#![allow(clippy::panic, clippy::print_stdout, reason = "a test with a harness of its own")]

mod allowed;
mod altered;
mod altered_configuration;
mod altered_status;
mod changed_since_2_1;
mod changed_since_3_0;
mod crossed;
#[path = "../dice.rs"]
mod dice;
mod draft;
mod listing;
mod logged_reasons;
mod made_bundles;
mod made_changes;
mod made_constraints;
mod made_events;
mod made_everything;
mod made_fencing;
mod made_rare;
mod made_remote;
mod made_resources;
mod made_rules;
mod made_status;
mod made_templates;
mod oracle;
mod outcome;
mod profiles;
mod shrink;
mod simulated;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Completion, Failed, Trial};

use dice::Dice;
use draft::Draft;
use oracle::Oracle;
use profiles::{Compared, Feature, PROFILES};

/// The seeds for which Pacemaker's result and ours are known to differ without an explanation, one
/// per line: `PROFILE SEED  description`.
const KNOWN: &str = include_str!("known.txt");

/// The maximum number of differences to shrink and print. For the rest, only the seed is printed.
const SHOWN_MAX: usize = 10;

/// The seeds to run if `SYSTOLE_SEEDS` is not set.
const DEFAULT_SEEDS: Range<u64> = 0..25;

fn main() -> ExitCode {
    let arguments = Arguments::from_args();
    let oracle = Oracle::find();
    let seeds = seeds();
    let trials = PROFILES
        .iter()
        .map(|(name, compared, features)| {
            let (oracle, seeds) = (oracle.clone(), seeds.clone());
            Trial::ignorable_test(*name, move || match oracle {
                Err(reason) if std::env::var_os("SYSTOLE_NO_SKIPS").is_some() => {
                    Err(Failed::from(format!("skipped, and nothing may be skipped here: {reason}")))
                }
                Err(reason) => Ok(Completion::ignored_with(reason)),
                Ok(oracle) => {
                    let mut make = |seed, _: &Path| Some(document(features, seed));
                    run(name, *compared, &mut make, &oracle, seeds).map(|()| Completion::Completed)
                }
            })
        })
        .chain(
            [
                ("altered", altered::Cases::document as CaseGenerator),
                ("crossed", altered::Cases::crossed),
            ]
            .map(|(name, make)| altered(name, make, oracle.clone(), seeds.clone())),
        )
        .chain([Trial::test("shrinking", || shrink::check().map_err(Failed::from))])
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Returns the seeds to run. `SYSTOLE_SEEDS` is either `FROM..TO` or a single number.
fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("SYSTOLE_SEEDS") else { return DEFAULT_SEEDS };
    let number = |text: &str| text.parse::<u64>().ok();
    let range = match text.split_once("..") {
        Some((from, to)) => number(from).zip(number(to)).map(|(from, to)| from..to),
        None => number(&text).map(|one| one..one + 1),
    };
    range.unwrap_or_else(|| panic!("SYSTOLE_SEEDS is `{text}`; write 0..2000, or one number"))
}

fn known(profile: &str, seed: u64) -> bool {
    KNOWN.lines().any(|line| {
        let mut words = line.split_whitespace();
        words.next() == Some(profile) && words.next() == Some(seed.to_string().as_str())
    })
}

fn run(
    profile: &str,
    compared: Compared,
    make: &mut dyn FnMut(u64, &Path) -> Option<cib::Element>,
    oracle: &Oracle,
    seeds: Range<u64>,
) -> Result<(), Failed> {
    let directory = oracle.directory(profile);
    std::fs::create_dir_all(&directory)?;
    let one = seeds.end - seeds.start == 1;
    let mut failures = Vec::new();
    let mut refusals: BTreeMap<String, usize> = BTreeMap::new();
    let total = seeds.end - seeds.start;
    for seed in seeds {
        if known(profile, seed) && !one {
            continue;
        }
        let Some(mut document) = make(seed, &directory) else {
            *refusals.entry("there is no document to plan".to_owned()).or_default() += 1;
            continue;
        };
        if oracle.is_3_0_or_later {
            changed_since_3_0::upgrade_for_3_0(&mut document);
        }
        let events = match compared {
            Compared::Simulation => {
                let mut events = made_events::events(&document, &mut Dice::new(seed));
                if !oracle.is_3_0_or_later {
                    made_events::drop_fatal(&mut events);
                }
                events
            }
            Compared::All | Compared::Plan | Compared::PlanAndDetails => Vec::new(),
        };
        let mut compare = |candidate: &cib::Element| match compared {
            Compared::Simulation => simulated_difference(oracle, &events, &directory, candidate),
            Compared::All | Compared::Plan | Compared::PlanAndDetails => {
                difference(oracle, compared, &directory, candidate)
            }
        };
        match compare(&document) {
            Verdict::Same => {}
            Verdict::Refused(why) => {
                if one {
                    return Err(why.into());
                }
                *refusals.entry(why).or_default() += 1;
            }
            Verdict::Different(_) if failures.len() >= SHOWN_MAX => {
                failures.push(seed.to_string());
            }
            Verdict::Different(_) => {
                std::fs::write(directory.join(format!("{seed}.whole.xml")), document.to_xml())?;
                let Some(small) =
                    changed_since_2_1::unexplained(document, oracle.is_3_0_or_later, &mut compare)
                else {
                    continue;
                };
                let path = directory.join(format!("{seed}.xml"));
                std::fs::write(&path, small.to_xml())?;
                if let Verdict::Different(what) = compare(&small) {
                    let events = events.join(" ");
                    failures
                        .push(format!("seed {seed} {events}, kept as {}:\n{what}", path.display()));
                }
            }
        }
    }
    // Fail if too many CIBs could not be compared, because those prove nothing. They include CIBs
    // that Pacemaker cannot plan, and simulations in which our plan differs from that of 2.1.5,
    // even in an allowed way.
    let refused: usize = refusals.values().sum();
    let reasons: String =
        refusals.iter().map(|(why, count)| format!("\n  {count} times: {why}")).collect();
    if refused > 0 {
        println!("{profile}: {refused} of {total} documents could not be compared:{reasons}");
    }
    let share = if compared == Compared::Simulation && !oracle.is_3_0_or_later { 3 } else { 5 };
    if refused as u64 * share > total {
        failures.push(format!(
            "{} could not plan {refused}, as Pacemaker does now, of {total} documents:{reasons}",
            oracle.name
        ));
    }
    if failures.is_empty() {
        return Ok(());
    }
    let count = failures.len();
    let others = failures.split_off(count.min(SHOWN_MAX));
    let others =
        if others.is_empty() { String::new() } else { format!("as do {}", others.join(" ")) };
    Err(format!(
        "{count} of {total} differ (- {}, + ours); one again: SYSTOLE_SEEDS=SEED cargo test --test differential -- {profile}\n{}\n{others}",
        oracle.name,
        failures.join("\n")
    )
    .into())
}

/// A function that builds the CIB for a seed from those of Pacemaker's test CIBs on which
/// Pacemaker's scheduler and ours agree.
type CaseGenerator =
    fn(&mut altered::Cases, u64, &dyn Fn(&cib::Element) -> bool) -> Option<cib::Element>;

/// Creates a test named `profile` that compares both schedulers on mutated CIBs from Pacemaker's
/// test suite.
fn altered(
    profile: &'static str,
    made: CaseGenerator,
    oracle: Result<Oracle, String>,
    seeds: Range<u64>,
) -> Trial {
    Trial::ignorable_test(profile, move || {
        let skip = |reason: String| match std::env::var_os("SYSTOLE_NO_SKIPS") {
            Some(_) => Err(Failed::from(format!("skipped: {reason}"))),
            None => Ok(Completion::ignored_with(reason)),
        };
        let oracle = match oracle {
            Ok(oracle) => oracle,
            Err(reason) => return skip(reason),
        };
        let mut cases = match altered::Cases::find() {
            Ok(cases) => cases,
            // No package provides the recorded cases, so even CI can lack them.
            Err(reason) if !Path::new(env!("CARGO_MANIFEST_DIR")).join("../shared").exists() => {
                return Ok(Completion::ignored_with(reason));
            }
            Err(reason) => return skip(reason),
        };
        let compared = Compared::All;
        let mut make = |seed, directory: &Path| {
            made(&mut cases, seed, &|case| {
                matches!(difference(&oracle, compared, directory, case), Verdict::Same)
            })
        };
        run(profile, compared, &mut make, &oracle, seeds).map(|()| Completion::Completed)
    })
}

/// Generates the CIB for a seed.
fn document(features: &[Feature], seed: u64) -> cib::Element {
    let (mut draft, mut dice) = (Draft::default(), Dice::new(seed));
    for feature in features {
        feature(&mut draft, &mut dice);
    }
    draft.document()
}

#[derive(Debug)]
enum Verdict {
    Same,
    Different(String),
    /// Nothing can be compared: Pacemaker's `crm_simulate` failed, or its result reflects behavior
    /// that later versions have changed.
    Refused(String),
}

/// Returns the path of the Systole binary under test.
fn ours() -> String {
    std::env::var("SYSTOLE_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_systole").to_owned())
}

/// Runs Pacemaker's `crm_simulate` and ours with `events` injected, and compares their output and
/// saved CIB.
///
/// If our plan differs from that of Pacemaker 2.1.5, the CIB is skipped. Other tests check such
/// differences.
fn simulated_difference(
    oracle: &Oracle,
    events: &[String],
    directory: &Path,
    document: &cib::Element,
) -> Verdict {
    let text = document.to_xml();
    let mut theirs = match simulated::of(&oracle.words(directory), directory, &text, events) {
        Ok(theirs) => theirs,
        Err(why) => return Verdict::Refused(why),
    };
    // First take the CIB that already contains the injected events, and compare its plans like
    // those of any other CIB.
    let planned = match simulated::parse_saved_cib(&theirs.input) {
        Ok(input) => difference(oracle, Compared::Plan, directory, &input),
        Err(error) => Verdict::Refused(error.to_string()),
    };
    match planned {
        Verdict::Same => {}
        Verdict::Different(_) if !oracle.is_3_0_or_later => {
            return Verdict::Refused("the plans differ".to_owned());
        }
        Verdict::Different(_) | Verdict::Refused(_) => return planned,
    }
    let different =
        match simulated::of(&[ours(), "crm_simulate".to_owned()], directory, &text, events) {
            Ok(mut ours) => {
                theirs.remove_fail_counts(oracle.is_3_0_or_later);
                ours.remove_fail_counts(oracle.is_3_0_or_later);
                theirs.difference(&mut ours)
            }
            Err(why) => Some(why),
        };
    let mut after = match simulated::parse_saved_cib(&theirs.output) {
        Ok(after) => after,
        Err(error) => return Verdict::Refused(error.to_string()),
    };
    let misread = !oracle.is_3_0_or_later && changed_since_2_1::without_other_results(&mut after);
    match different {
        Some(_) if misread => {
            Verdict::Refused("it takes what had a monitor cancelled for active".to_owned())
        }
        Some(different) => Verdict::Different(different),
        None => difference(oracle, Compared::Plan, directory, &after),
    }
}

fn difference(
    oracle: &Oracle,
    compared: Compared,
    directory: &Path,
    document: &cib::Element,
) -> Verdict {
    let text = document.to_xml();
    let seen = |outcome: outcome::Outcome| match compared {
        Compared::All => outcome.without_details(),
        _ if oracle.is_3_0_or_later => outcome.without_details(),
        Compared::Plan | Compared::Simulation => outcome.without_scores().without_details(),
        Compared::PlanAndDetails => outcome.without_scores(),
    };
    let mut theirs = match outcome::of(&oracle.words(directory), directory, &text) {
        Ok(theirs) => seen(theirs),
        Err(why) => return Verdict::Refused(why),
    };
    let different =
        match outcome::of(&[ours(), "crm_simulate".to_owned()], directory, &text).map(seen) {
            Ok(mut ours) => {
                if !oracle.is_3_0_or_later {
                    allowed::remove(document, &mut theirs, &mut ours);
                }
                if ours == theirs {
                    return Verdict::Same;
                }
                if oracle.is_3_0_or_later && theirs.stuck && !ours.stuck {
                    return Verdict::Refused("its plan can't be carried out".to_owned());
                }
                theirs.difference(&ours)
            }
            Err(why) => why,
        };
    if oracle.is_3_0_or_later {
        return Verdict::Different(different);
    }
    match logged_reasons::changed_since(&oracle.name, directory, &text) {
        Some(change) => Verdict::Refused(format!(
            "{} plans this as it did before a change: {change}",
            oracle.name
        )),
        None => Verdict::Different(different),
    }
}

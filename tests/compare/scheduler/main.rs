//! Random small clusters, planned by us and by an installed `crm_simulate` (Pacemaker 2.1.5): both must
//! come to the same scores, steps and graph.
//!
//! `cargo test --test differential` runs some seeds of every profile, `SYSTOLE_SEEDS=0..2000` before it
//! those, `SYSTOLE_SEEDS=17 cargo test --test differential -- groups` just one of one. What differs is shrunk and printed with its seed, and kept as a
//! file. Without `crm_simulate` the tests say that they are ignored; `SYSTOLE_NO_SKIPS=1` makes that a
//! failure, `SYSTOLE_ORACLE=PATH` names another program, `SYSTOLE_PROGRAM=PATH` another build of this one.
//!
//! `simulation` lets both pretend events (`made_events.rs`), carry the plan out on paper and plan again; it
//! compares what is said and stored.
//!
//! To add a feature, write a function that throws its dice into the draft (`made_*.rs`) and name it in
//! a profile (`profiles.rs`). Features are applied in order: resources before constraints, the status last.
//!
//! `SYSTOLE_ORACLE` may also name the directory of another system that has Pacemaker (root only). With 3.0 or
//! later scores are compared in every profile, and next to nothing is allowed to differ.
//!
//! Where Pacemaker itself has changed since 2.1.5 we do as 3.0.2 does: `allowed.rs` knows such differences
//! by their shape in the plan, `changed_since_2_1.rs` by their shape in the document (`changed_since_3_0.rs` those from 3.0.0), `logged_reasons.rs` by what the other
//! program says of its own decisions, `listing.rs` those of lists of resources; all have the reasons. `known.txt` lists seeds that differ otherwise.
//! Function names in scores are not compared; neither are the order of steps and summaries, which name
//! roles and reasons in the words of their version.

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

/// Differences that are not explained: `PROFILE SEED  what`.
const KNOWN: &str = include_str!("known.txt");

/// Differences that are made small and shown; of others the seed is told.
const SHOWN_MAX: usize = 10;

/// Seeds that are run when none are asked for.
const USUAL: Range<u64> = 0..25;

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
            [("altered", altered::Cases::document as Made), ("crossed", altered::Cases::crossed)]
                .map(|(name, make)| altered(name, make, oracle.clone(), seeds.clone())),
        )
        .chain([Trial::test("shrinking", || shrink::check().map_err(Failed::from))])
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// The seeds to run: `FROM..TO`, or one.
fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("SYSTOLE_SEEDS") else { return USUAL };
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
        if oracle.newer {
            changed_since_3_0::renew(&mut document);
        }
        let events = match compared {
            Compared::Simulation => {
                let mut events = made_events::events(&document, &mut Dice::new(seed));
                if !oracle.newer {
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
                    changed_since_2_1::unexplained(document, oracle.newer, &mut compare)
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
    // what the other program can't plan says nothing, but it must stay the exception; nor does a
    // simulation of a plan that differs from that of 2.1.5, if only as it may
    let refused: usize = refusals.values().sum();
    let reasons: String =
        refusals.iter().map(|(why, count)| format!("\n  {count} times: {why}")).collect();
    if refused > 0 {
        println!("{profile}: {refused} of {total} documents could not be compared:{reasons}");
    }
    let share = if compared == Compared::Simulation && !oracle.newer { 3 } else { 5 };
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

/// Makes the document of a seed from cases that are the same with both.
type Made = fn(&mut altered::Cases, u64, &dyn Fn(&cib::Element) -> bool) -> Option<cib::Element>;

/// A profile of altered cases of the corpus.
fn altered(
    profile: &'static str,
    made: Made,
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

/// The document of a seed.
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
    /// The other program gave no answer, or one that Pacemaker no longer gives.
    Refused(String),
}

/// The program that is asked for our own answer.
fn ours() -> String {
    std::env::var("SYSTOLE_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_systole").to_owned())
}

/// Compares what is said and stored after some events. To 2.1.5 a plan may differ that is made then: other profiles
/// have the reasons.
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
    // what an event makes of a document is planned like any other
    let planned = match simulated::stored(&theirs.input) {
        Ok(input) => difference(oracle, Compared::Plan, directory, &input),
        Err(error) => Verdict::Refused(error.to_string()),
    };
    match planned {
        Verdict::Same => {}
        Verdict::Different(_) if !oracle.newer => {
            return Verdict::Refused("the plans differ".to_owned());
        }
        Verdict::Different(_) | Verdict::Refused(_) => return planned,
    }
    let different =
        match simulated::of(&[ours(), "crm_simulate".to_owned()], directory, &text, events) {
            Ok(mut ours) => {
                theirs.remove_fail_counts(oracle.newer);
                ours.remove_fail_counts(oracle.newer);
                theirs.difference(&mut ours)
            }
            Err(why) => Some(why),
        };
    let mut after = match simulated::stored(&theirs.output) {
        Ok(after) => after,
        Err(error) => return Verdict::Refused(error.to_string()),
    };
    let misread = !oracle.newer && changed_since_2_1::without_other_results(&mut after);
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
        _ if oracle.newer => outcome.without_details(),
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
                if !oracle.newer {
                    allowed::remove(document, &mut theirs, &mut ours);
                }
                if ours == theirs {
                    return Verdict::Same;
                }
                if oracle.newer && theirs.stuck && !ours.stuck {
                    return Verdict::Refused("its plan can't be carried out".to_owned());
                }
                theirs.difference(&ours)
            }
            Err(why) => why,
        };
    if oracle.newer {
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

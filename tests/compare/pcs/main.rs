//! Compares our `pcs` with an installed pcs 0.11 or 0.12, which is only run as a black box. For
//! each generated command, both must produce the same exit status, output and file.
//! `clustertools.rs` does the same for the tools of pacemaker-cli-utils.
//!
//! `SYSTOLE_COMMANDS=20 cargo test --test beside` runs 20 commands per line of `commands/*.txt`.
//! Append `-- tag` to select one area, and set `SYSTOLE_SEED=7` to choose different commands. Each
//! command takes half a second, so the test is skipped unless `SYSTOLE_COMMANDS` is set. It is also
//! skipped if pcs or the start files (`starts`) are missing.
//!
//! `SYSTOLE_ORACLE` sets the command for the reference pcs, for example
//! `SYSTOLE_ORACLE='chroot /opt/other pcs'`. A chroot must share the temporary directory, and needs
//! `iproute2`, the fence agents that the commands use, and `/run/resource-agents`. Set
//! `OCF_ROOT=/opt/other/usr/lib/ocf` so that our pcs uses the same agents.
//!
//! Known differences are listed with their reasons: `newer.rs` for 0.11, `later.rs` for 0.12.0, and
//! `purpose.txt` for intentional ones. Any other difference fails the test and is printed, grouped
//! by kind with the most frequent first. Either add it to one of those lists, or fix it and add a
//! test to `tests/cli`.

#![allow(clippy::print_stdout, reason = "a test with a harness of its own tells what it found")]

mod clustertools;
#[path = "../dice.rs"]
#[allow(dead_code, reason = "made for the other harness, which throws in more ways")]
mod dice;
mod later;
mod lines;
mod newer;
mod outcome;
mod purpose;
mod tally;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use libtest_mimic::{Arguments, Completion, Failed, Trial};

use dice::Dice;
use lines::Line;
use newer::{Difference, Known};
use purpose::IntentionalDifference;
use tally::Tally;

/// The command lists, each with the name of its area, such as `acl`. The flag is `true` if pcs 0.12
/// changed the output format in that area, so that standard output is not compared.
const AREAS: &[(&str, &str, bool)] = &[
    ("acl", include_str!("commands/acl.txt"), false),
    ("agents", include_str!("commands/agents.txt"), true),
    ("alert", include_str!("commands/alert.txt"), true),
    ("bundle", include_str!("commands/bundle.txt"), true),
    ("constraint", include_str!("commands/constraint.txt"), true),
    ("corosync", include_str!("commands/corosync.txt"), true),
    ("create", include_str!("commands/create.txt"), true),
    ("defaults", include_str!("commands/defaults.txt"), true),
    ("location", include_str!("commands/location.txt"), true),
    ("node", include_str!("commands/node.txt"), true),
    ("property", include_str!("commands/property.txt"), true),
    ("resource", include_str!("commands/resource.txt"), true),
    ("rules", include_str!("commands/rules.txt"), true),
    ("setup", include_str!("commands/setup.txt"), true),
    ("status", include_str!("commands/status.txt"), true),
    ("stonith", include_str!("commands/stonith.txt"), true),
    ("tag", include_str!("commands/tag.txt"), true),
];

/// The intentional differences and their reasons.
const INTENTIONAL_DIFFERENCES: &str = include_str!("purpose.txt");

/// The input files by short name. Each is a CIB, a `corosync.conf`, or no file.
const STARTS: &[(&str, &str)] = &[
    ("rich", "rich.xml"),
    ("empty", "empty.xml"),
    ("two", "two.xml"),
    ("web", "web.xml"),
    ("state", "state.xml"),
    ("rules", "rules.xml"),
    ("old", "old.xml"),
    ("k2", "two.conf"),
    ("k3", "three.conf"),
    ("ku", "udpu.conf"),
    ("kn", "new.conf"),
    ("none", ""),
];

fn starts() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../shared/pcs/starts")
}

/// Returns the path of an input file. Files in this test's own directory take precedence over those
/// in `../shared/pcs/starts`.
fn start_file(name: &str) -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compare/pcs/starts").join(name);
    if own.exists() { own } else { starts().join(name) }
}

fn missing_number() -> Option<String> {
    let number = std::env::var_os("SYSTOLE_COMMANDS");
    number
        .is_none()
        .then(|| "half a second a command; SYSTOLE_COMMANDS=20 takes 20 of a line".into())
}

fn missing_starts() -> Option<String> {
    (!starts().is_dir()).then(|| format!("no start files in {}", starts().display()))
}

fn missing(oracle: &str) -> Option<String> {
    if let Some(reason) = missing_number() {
        return Some(reason);
    }
    let program = oracle.split_whitespace().next().unwrap_or_default();
    if program.starts_with('/') && !Path::new(program).exists() {
        return Some(format!("no {program} to compare with; SYSTOLE_ORACLE names another command"));
    }
    missing_starts()
}

/// Returns the known differences for the version of the reference pcs.
fn known_differences(program: &[&str]) -> &'static Known {
    let (first, others) = program.split_first().unwrap_or((&"", &[]));
    let output = std::process::Command::new(first).args(others).arg("--version").output();
    let version = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    if version.is_ok_and(|version| version.starts_with("0.12")) {
        &later::PCS_0_12
    } else {
        &newer::PCS_0_11
    }
}

fn number(variable: &str, usual: u64) -> u64 {
    std::env::var(variable).ok().and_then(|text| text.parse().ok()).unwrap_or(usual)
}

fn main() -> ExitCode {
    let arguments = Arguments::from_args();
    let oracle = std::env::var("SYSTOLE_ORACLE").unwrap_or_else(|_| "/usr/sbin/pcs".to_owned());
    let missing = missing(&oracle);
    let trials = AREAS
        .iter()
        .map(|&(area, text, newer_text)| {
            let (missing, oracle) = (missing.clone(), oracle.clone());
            Trial::ignorable_test(area, move || match missing {
                Some(reason) => Ok(Completion::ignored_with(reason)),
                None => compare(area, text, newer_text, &oracle).map_err(Failed::from),
            })
        })
        .chain(clustertools::AREAS.iter().map(|&(area, text)| {
            let missing = missing_number().or_else(missing_starts).or_else(clustertools::missing);
            Trial::ignorable_test(area, move || match missing {
                Some(reason) => Ok(Completion::ignored_with(reason)),
                None => clustertools::compare(area, text).map_err(Failed::from),
            })
        }))
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Returns `wanted` random command lines that the template `line` expands to. Returns all of them
/// if there are at most `wanted`.
fn chosen(line: &str, wanted: usize, dice: &mut Dice) -> Vec<Line> {
    let count = lines::count(line);
    let numbers: Vec<usize> = if count <= wanted {
        (0..count).collect()
    } else {
        (0..wanted).map(|_| dice.below(count)).collect()
    };
    numbers.into_iter().filter_map(|number| lines::nth(line, number)).collect()
}

fn run(program: &[&str], line: &Line, folder: &Path) -> Result<outcome::Outcome, String> {
    let name = STARTS.iter().find(|(name, _)| *name == line.start).map_or("", |(_, file)| *file);
    let path = folder.join(if name.is_empty() { "nothing" } else { name });
    // Remove the previous command's file, if any.
    let _gone = std::fs::remove_file(&path);
    if !name.is_empty() && name != "new.conf" {
        std::fs::copy(start_file(name), &path).map_err(|error| format!("{name}: {error}"))?;
    }
    let mut words = Vec::new();
    if !name.is_empty() {
        words.push(if name.ends_with(".xml") { "-f" } else { "--corosync_conf" }.to_owned());
        words.push(path.to_string_lossy().into_owned());
    }
    words.extend(line.words.iter().cloned());
    outcome::of(program, &words, &path, &[])
}

/// Checks that the reference pcs works. Otherwise its failures, such as tracebacks, would be
/// accepted as known differences.
fn check_oracle(oracle: &[&str], folder: &Path) -> Result<(), String> {
    let words = ["property", "config"].map(str::to_owned).to_vec();
    let line = Line { start: "empty".to_owned(), words };
    let output = run(oracle, &line, folder)?;
    if output.code == 0 {
        Ok(())
    } else {
        Err(format!("{} does not work: {}", oracle.join(" "), output.stderr.join(" ")))
    }
}

fn compare(area: &str, text: &str, newer_text: bool, oracle: &str) -> Result<Completion, String> {
    let folder = std::env::temp_dir().join(format!("systole-beside-{}-{area}", std::process::id()));
    std::fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
    let wanted = usize::try_from(number("SYSTOLE_COMMANDS", 1)).unwrap_or(1);
    let mut dice = Dice::new(number("SYSTOLE_SEED", 1));
    let purposes = IntentionalDifference::all(INTENTIONAL_DIFFERENCES);
    let oracle: Vec<&str> = oracle.split_whitespace().collect();
    check_oracle(&oracle, &folder)?;
    let known = known_differences(&oracle);
    let ours = [env!("CARGO_BIN_EXE_systole"), "pcs"];
    let mut tally = Tally::default();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        for command in chosen(line, wanted, &mut dice) {
            tally.count += 1;
            let shown = lines::shell_join(&command.words);
            let (one, other) = (run(&ours, &command, &folder)?, run(&oracle, &command, &folder)?);
            let newer_text = newer_text && known.is_older;
            match newer::difference(known, &one, &other, newer_text) {
                Difference::None => {}
                Difference::Known(_) => tally.add_known(&one, &other),
                Difference::New(mine, theirs)
                    if purposes
                        .iter()
                        .any(|one| one.fits(&command.start, &shown, &mine, &theirs)) =>
                {
                    tally.add_known(&one, &other);
                }
                Difference::New(mine, theirs) => {
                    tally.add(&command, (&one, &mine), (&other, &theirs));
                }
            }
        }
    }
    std::fs::remove_dir_all(&folder).map_err(|error| error.to_string())?;
    tally.report(area)
}

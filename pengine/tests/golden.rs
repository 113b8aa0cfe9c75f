//! Golden tests. Each directory in `tests/golden` holds a small CIB and its expected plan.
//!
//! `tests/golden/README.md` explains how to add a case. `BLESS=1` overwrites the expected plans
//! with the current output.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::let_underscore_must_use,
    reason = "a test with a harness of its own; writing to a string does not fail"
)]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use cib::Element;
use libtest_mimic::{Arguments, Failed, Trial};
use model::WallTime;
use pengine::{Options, Plan};

/// The time used for cases without an `execution-date`: 2026-01-01 00:00 UTC.
const NOW: i64 = 1_767_225_600;

fn main() -> ExitCode {
    let arguments = Arguments::from_args();
    let bless = std::env::var_os("BLESS").is_some();
    let trials = cases()
        .into_iter()
        .map(|case| {
            let name = case.file_name().unwrap_or_default().to_string_lossy().into_owned();
            Trial::test(name, move || check(&case, bless))
        })
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Returns the directories of all cases.
fn cases() -> Vec<PathBuf> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/golden");
    let entries = fs::read_dir(&directory)
        .unwrap_or_else(|error| panic!("failed to read `{}`: {error}", directory.display()));
    let mut found: Vec<PathBuf> = entries
        .map(|entry| entry.expect("a directory that can be listed").path())
        .filter(|path| path.is_dir())
        .collect();
    found.sort();
    assert!(!found.is_empty(), "no cases in `{}`", directory.display());
    found
}

/// Schedules one case and compares the result with the expected plan.
fn check(case: &Path, bless: bool) -> Result<(), Failed> {
    let read = |name: &str| {
        let path = case.join(name);
        fs::read_to_string(&path).map_err(|error| format!("`{}`: {error}", path.display()))
    };
    if read("about.txt")?.trim().lines().count() != 1 {
        return Err("about.txt says in one line what the case shows".into());
    }
    let document = cib::parse(&read("cib.xml")?).map_err(|error| format!("cib.xml: {error}"))?;
    let options = Options { dot: pengine::Dot::Needed, scores: true, ..Options::default() };
    let now = WallTime::from_secs(NOW);
    let plan = pengine::schedule(&document, now, &options);
    let status = pengine::status::read(&document, now, &options);
    let mut objections = pengine::check::objections(&status, &plan.graph);
    objections.extend(pengine::check::cycle(&plan.graph));
    if !objections.is_empty() {
        return Err(format!("the plan checker objects:\n{}", objections.join("\n")).into());
    }
    // Schedule again without recording scores. The scheduler then takes shortcuts, which must not
    // change the plan.
    let unlisted = Options { scores: false, ..options.clone() };
    let unlisted = pengine::schedule(&document, now, &unlisted);
    if unlisted.graph.to_xml() != plan.graph.to_xml() {
        return Err("the plan is another one when scores are not listed".into());
    }
    let (names, mut bare) = (pengine::AttributeNames::of(&document), document.clone());
    remove_unused_attributes(&mut bare, &names);
    if pengine::schedule(&bare, now, &options).graph.to_xml() != plan.graph.to_xml() {
        return Err("the plan is another one without attributes that are said not to matter".into());
    }
    let planned = text_of(&plan);
    let path = case.join("expected.txt");
    if bless {
        fs::write(&path, planned).map_err(|error| format!("`{}`: {error}", path.display()))?;
        return Ok(());
    }
    let expected = fs::read_to_string(&path)
        .map_err(|error| format!("`{}`: {error}; BLESS=1 writes it", path.display()))?;
    if expected == planned {
        return Ok(());
    }
    Err(format!(
        "the plan is not the expected one (-expected +planned; BLESS=1 accepts it):\n{}",
        difference(&expected, &planned)
    )
    .into())
}

/// Removes the transient node attributes that cannot affect the plan.
fn remove_unused_attributes(document: &mut Element, names: &pengine::AttributeNames) {
    let matters = |pair: &Element| pair.get("name").is_none_or(|name| names.affects_plan(name));
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    let all = states.filter_map(|state| state.child_mut("transient_attributes"));
    let sets = all.flat_map(Element::children_mut);
    // Leave the `utilization` sets unchanged.
    for set in sets.filter(|set| set.name() == "instance_attributes") {
        set.retain_children(matters);
    }
}

/// Formats a plan for human review: the scheduled actions, the scores, and the steps with their
/// dependencies.
fn text_of(plan: &Plan) -> String {
    let mut out = String::from("Planned\n");
    for action in &plan.report.actions {
        // Drop the column padding, which is unrelated to the decision.
        let words: Vec<&str> = action.line.split_whitespace().collect();
        let _ = writeln!(out, "  {}", words.join(" "));
    }
    out.push_str("\nScores\n");
    for line in scores(plan) {
        let _ = writeln!(out, "  {line}");
    }
    out.push_str("\nSteps\n");
    for line in steps(&plan.dot) {
        let _ = writeln!(out, "  {line}");
    }
    if !plan.report.messages.is_empty() {
        out.push_str("\nMessages\n");
        for message in &plan.report.messages {
            let _ = writeln!(out, "  {:?}: {}", message.level, message.text);
        }
    }
    if let Some(moment) = plan.report.recheck_by {
        let _ = writeln!(out, "\nPlanned again after {} s", moment - NOW);
    }
    out
}

/// Condenses the `--show-scores` output to one line per resource and assignment step.
fn scores(plan: &Plan) -> Vec<String> {
    let mut lines: Vec<(String, String)> = Vec::new();
    for line in plan.scores.iter().map(ToString::to_string) {
        let read = line
            .split_once(": ")
            .and_then(|(function, rest)| Some((function, rest.split_once(" score on ")?)));
        let Some((function, (what, place))) = read else {
            lines.push((line.clone(), String::new()));
            continue;
        };
        let what = what.strip_suffix(" allocation").unwrap_or(what);
        // A resource's scores are listed at several steps, which the function name distinguishes.
        let key = format!("{function}: {what}");
        let place = place.replace(": ", " ");
        match lines.last_mut().filter(|(last, _)| *last == key) {
            Some((_, places)) => {
                let _ = write!(places, ", {place}");
            }
            None => lines.push((key, place)),
        }
    }
    lines
        .into_iter()
        .map(|(key, places)| {
            let what = key.split_once(": ").map_or(key.as_str(), |(_, what)| what);
            if places.is_empty() { key.clone() } else { format!("{what}: {places}") }
        })
        .collect()
}

/// Lists the actions of a Graphviz graph, sorted by name, with their dependencies.
///
/// A blocked action lists all its orderings. Other actions list only those that are in the
/// transition graph.
fn steps(dot: &str) -> Vec<String> {
    type Waits<'a> = Vec<(&'a str, bool)>;
    let mut steps: BTreeMap<&str, (&str, Waits<'_>)> = BTreeMap::new();
    for line in dot.lines() {
        let names: Vec<&str> = line.split('"').skip(1).step_by(2).collect();
        let Some(name) = names.first() else { continue };
        if let (true, Some(then)) = (line.contains("\" -> \""), names.get(1)) {
            steps.entry(then).or_default().1.push((name, line.contains("= bold")));
        } else if line.contains("color=") {
            steps.entry(name).or_default().0 = mark(line);
        }
    }
    steps
        .into_iter()
        .map(|(name, (mark, waits))| {
            let waits = waits.into_iter().filter(|(_, real)| *real || mark == " (blocked)");
            let mut waits: Vec<_> = waits.map(|(other, _)| other).collect();
            waits.sort_unstable();
            let waits = if waits.is_empty() {
                String::new()
            } else {
                format!(" after {}", waits.join(", "))
            };
            format!("{name}{mark}{waits}")
        })
        .collect()
}

/// Returns the suffix for a pseudo, blocked or optional action, based on its Graphviz colours.
fn mark(line: &str) -> &'static str {
    if line.contains("fontcolor=\"orange\"") {
        " (pseudo)"
    } else if line.contains("color=\"red\"") {
        " (blocked)"
    } else if line.contains("color=\"blue\"") {
        " (optional)"
    } else {
        ""
    }
}

/// Returns a line diff of two texts, including all common lines.
fn difference(expected: &str, planned: &str) -> String {
    let (left, right): (Vec<&str>, Vec<&str>) =
        (expected.lines().collect(), planned.lines().collect());
    // `common[i][j]` is the length of the longest common subsequence of `left[i..]` and
    // `right[j..]`.
    let mut common = vec![vec![0_usize; right.len() + 1]; left.len() + 1];
    for i in (0..left.len()).rev() {
        for j in (0..right.len()).rev() {
            common[i][j] = if left[i] == right[j] {
                common[i + 1][j + 1] + 1
            } else {
                common[i + 1][j].max(common[i][j + 1])
            };
        }
    }
    let (mut i, mut j) = (0, 0);
    let mut out = String::new();
    while i < left.len() || j < right.len() {
        let (sign, line) = if i < left.len() && j < right.len() && left[i] == right[j] {
            (i, j) = (i + 1, j + 1);
            (' ', left[i - 1])
        } else if j == right.len() || i < left.len() && common[i + 1][j] >= common[i][j + 1] {
            i += 1;
            ('-', left[i - 1])
        } else {
            j += 1;
            ('+', right[j - 1])
        };
        let _ = writeln!(out, "{sign} {line}");
    }
    out
}

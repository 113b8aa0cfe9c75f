//! Assertions on the problems in the JSON output of `pcs status`, `pcs cluster doctor`, `--plan`
//! and other commands.
//!
//! A scenario names a problem by its kind and its objects. The wording is tested without a cluster,
//! in the crate that builds the problem.

use serde_json::{Value, json};
pub(crate) use status::problem::ProblemKind as Kind;

use crate::json::{ensure_fits, string};
use crate::world::{TestResult, World, elements, ensure};

pub(crate) const STATUS: &str = "pcs status";
pub(crate) const DOCTOR: &str = "pcs cluster doctor";

/// Returns `true` if `problem` has this kind and all `names`. A name is the subject, an object, or a
/// part of a quotation, such as a path or the error of an agent.
pub(crate) fn is_problem(problem: &Value, kind: Kind, names: &[&str]) -> bool {
    let has = |name: &&str| {
        let mut objects = elements(&problem["objects"]).chain([&problem["subject"]]);
        let mut quotes = elements(&problem["quotes"]).filter_map(Value::as_str);
        objects.any(|object| object["name"] == *name) || quotes.any(|quote| quote.contains(name))
    };
    problem["kind"] == json!(kind) && names.iter().all(has)
}

/// Returns the problems in the output of a command, or `None` if it has no such list.
fn listed(output: &Value) -> Option<&Vec<Value>> {
    output.get("problems").unwrap_or(output).as_array()
}

/// Returns the remedy of a problem. `pcs cluster doctor` has it under another key.
pub(crate) fn remedy(problem: &Value) -> &Value {
    problem.get("remedy_details").unwrap_or(&problem["remedy"])
}

/// Checks the command that a problem suggests.
pub(crate) fn check_remedy(problem: &Value, command: &str) -> TestResult {
    ensure_fits(remedy(problem), &json!({"command": command}))
}

/// Checks a part of a problem's message. Use it only if no field has that fact, or if no test
/// without a cluster has that wording.
pub(crate) fn check_message(problem: &Value, part: &str) -> TestResult {
    ensure(string(&problem["message"])?.contains(part), || format!("{problem} lacks `{part}`"))
}

impl World {
    /// Runs a command once, and returns the problems that it reports. `pcs cluster doctor` must
    /// fail exactly if one is more severe than a notice, and other commands must succeed.
    pub(crate) fn problems(&self, number: usize, line: &str) -> TestResult<Vec<Value>> {
        let output = self.run(number, &format!("{line} --output-format=json"))?;
        let transcript = || format!("{line} ended with {}:\n{}", output.code, output.combined());
        let value = serde_json::from_str(&output.stdout).unwrap_or_default();
        let all = listed(&value).ok_or_else(transcript)?;
        let must_fail = line.contains(DOCTOR) && all.iter().any(|one| one["severity"] != "notice");
        ensure(must_fail == (output.code != 0), transcript)?;
        Ok(all.clone())
    }

    /// Checks that a command reports a problem for which [`is_problem`] holds, and returns it.
    pub(crate) fn expect_reported(
        &self,
        number: usize,
        line: &str,
        kind: Kind,
        names: &[&str],
    ) -> TestResult<Value> {
        let all = self.problems(number, line)?;
        let found = all.iter().find(|one| is_problem(one, kind, names)).cloned();
        Ok(found.ok_or_else(|| format!("{line} lacks {kind:?} {names:?}: {}", json!(all)))?)
    }

    /// Checks that a command reports no problem for which [`is_problem`] holds.
    pub(crate) fn expect_unreported(
        &self,
        number: usize,
        line: &str,
        kind: Kind,
        names: &[&str],
    ) -> TestResult {
        let found =
            self.problems(number, line)?.into_iter().find(|one| is_problem(one, kind, names));
        ensure(found.is_none(), || format!("{line} reports {}", json!(found)))
    }

    /// Repeats a command until it reports a problem for which [`is_problem`] holds, and returns it.
    pub(crate) fn until_reported(
        &self,
        number: usize,
        line: &str,
        kind: Kind,
        names: &[&str],
    ) -> TestResult<Value> {
        let find = |output: &Value| {
            listed(output)?.iter().find(|one| is_problem(one, kind, names)).cloned()
        };
        let what = format!("{kind:?} {names:?}");
        let output = self.poll_json(number, line, &what, |output| find(output).is_some())?;
        Ok(find(&output).unwrap_or_default())
    }

    /// Repeats a command until it reports exactly `count` problems of this kind.
    pub(crate) fn until_count(
        &self,
        number: usize,
        line: &str,
        kind: Kind,
        count: usize,
    ) -> TestResult {
        let has_count =
            |all: &Vec<Value>| all.iter().filter(|one| is_problem(one, kind, &[])).count() == count;
        let what = format!("{count} times {kind:?}");
        self.poll_json(number, line, &what, |output| listed(output).is_some_and(has_count))
            .map(drop)
    }

    /// Waits until `pcs status` reports a problem for which [`is_problem`] holds, and returns it.
    pub(crate) fn until_problem(
        &self,
        number: usize,
        kind: Kind,
        names: &[&str],
    ) -> TestResult<Value> {
        self.until_reported(number, STATUS, kind, names)
    }

    /// Waits until `pcs status` reports no problem of this kind.
    pub(crate) fn until_no_problem(&self, number: usize, kind: Kind) -> TestResult {
        self.until_count(number, STATUS, kind, 0)
    }

    /// Runs the command of a remedy.
    pub(crate) fn run_remedy(&self, number: usize, remedy: &Value) -> TestResult {
        let words = elements(&remedy["command"]).filter_map(Value::as_str);
        let words: Vec<_> =
            words.map(|word| format!("'{}'", word.replace('\'', r"'\''"))).collect();
        ensure(!words.is_empty(), || format!("a remedy has no command: {remedy}"))?;
        self.run_ok(number, &words.join(" ")).map(drop)
    }
}

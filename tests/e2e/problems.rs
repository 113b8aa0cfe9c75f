//! Waits for the problems in the JSON output of `pcs status`.
//!
//! A scenario names a problem by its kind and its objects. The wording is tested without a cluster,
//! in the crate that builds the problem.

use serde_json::{Value, json};
pub(crate) use status::problem::ProblemKind as Kind;

use crate::world::{TestResult, World, elements};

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

impl World {
    /// Waits until a host reports exactly `count` problems for which [`is_problem`] holds.
    pub(crate) fn until_problems(
        &self,
        number: usize,
        count: usize,
        kind: Kind,
        names: &[&str],
    ) -> TestResult {
        let what = format!("{count} times {kind:?} {names:?}");
        self.poll_problems(number, &what, |all| {
            all.iter().filter(|problem| is_problem(problem, kind, names)).count() == count
        })
    }

    /// Waits until a host reports a problem for which [`is_problem`] holds, and returns it.
    pub(crate) fn until_problem(
        &self,
        number: usize,
        kind: Kind,
        names: &[&str],
    ) -> TestResult<Value> {
        let mut found = None;
        self.poll_problems(number, &format!("{kind:?} {names:?}"), |all| {
            found = all.iter().find(|problem| is_problem(problem, kind, names)).cloned();
            found.is_some()
        })?;
        Ok(found.unwrap_or_default())
    }

    /// Waits until a host reports no problem of this kind.
    pub(crate) fn until_no_problem(&self, number: usize, kind: Kind) -> TestResult {
        self.until_problems(number, 0, kind, &[])
    }

    fn poll_problems(
        &self,
        number: usize,
        what: &str,
        mut predicate: impl FnMut(&[Value]) -> bool,
    ) -> TestResult {
        self.until(number, "pcs status --output-format=json", what, |output| {
            let status: Value = serde_json::from_str(&output.stdout).unwrap_or_default();
            status["problems"].as_array().is_some_and(|all| predicate(all))
        })
    }
}

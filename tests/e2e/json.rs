//! Assertions on the JSON output of `pcs`, which do not depend on the wording of a message.
//!
//! A scenario describes the expected output with a *pattern*: JSON with only the parts that matter.

use serde_json::{Value, json};

use crate::world::{TestResult, World, elements, ensure};

/// Returns `true` if `value` has everything that `pattern` has.
///
/// - Each key of an object must exist, even if the pattern expects null. So a mistyped key fails.
/// - Each element of an array must fit some element, in any order. `[]` fits only an empty array.
/// - A string also fits a command, which is an array of its words.
pub(crate) fn fits(value: &Value, pattern: &Value) -> bool {
    match (value, pattern) {
        (Value::Object(fields), Value::Object(wanted)) => {
            wanted.iter().all(|(key, part)| fields.get(key).is_some_and(|field| fits(field, part)))
        }
        (Value::Array(all), Value::Array(wanted)) if !wanted.is_empty() => {
            wanted.iter().all(|part| all.iter().any(|element| fits(element, part)))
        }
        (Value::Array(words), Value::String(line)) => {
            words.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ") == *line
        }
        _ => value == pattern,
    }
}

pub(crate) fn ensure_fits(value: &Value, pattern: &Value) -> TestResult {
    ensure(fits(value, pattern), || format!("{value}\ndoes not fit {pattern}"))
}

/// Returns the elements of `array` that fit `pattern`.
pub(crate) fn select<'a>(array: &'a Value, pattern: &Value) -> Vec<&'a Value> {
    elements(array).filter(|element| fits(element, pattern)).collect()
}

/// Returns the contents of a JSON string, or an error for any other value.
pub(crate) fn string(value: &Value) -> TestResult<&str> {
    Ok(value.as_str().ok_or_else(|| format!("expected a string, but found {value}"))?)
}

/// Returns the pattern of a planned action, such as `Move web (ser1 -> ser2)` or `Stop web`.
pub(crate) fn action(verb: &str, subject: &str, details: Option<&str>) -> Value {
    let mut pattern = json!({"verb": verb, "subject": subject});
    if let Some(details) = details {
        pattern["details"] = json!(details);
    }
    pattern
}

/// Returns the pattern of a `--plan` with these actions in one step.
pub(crate) fn plan_with(actions: &[Value]) -> Value {
    json!({"steps": [{"actions": actions}]})
}

/// Returns the pattern of a fencing history with a successful reboot of `node`.
pub(crate) fn rebooted(node: &str) -> Value {
    json!([{"target": node, "action": "reboot", "outcome": "done"}])
}

impl World {
    /// Runs a `pcs` command that must succeed, and returns its output in the format JSON.
    pub(crate) fn json(&self, number: usize, line: &str) -> TestResult<Value> {
        let text = self.run_ok(number, &format!("{line} --output-format=json"))?.stdout;
        Ok(serde_json::from_str(&text).map_err(|error| format!("{line}: {error}\n{text}"))?)
    }

    /// Like [`Self::json`], and checks that the output fits `pattern`.
    pub(crate) fn expect_json(
        &self,
        number: usize,
        line: &str,
        pattern: &Value,
    ) -> TestResult<Value> {
        let value = self.json(number, line)?;
        ensure(fits(&value, pattern), || format!("{line}: {value}\ndoes not fit {pattern}"))?;
        Ok(value)
    }

    /// Repeats a `pcs` command until its JSON output fits `pattern`, and returns that output.
    pub(crate) fn until_json(
        &self,
        number: usize,
        line: &str,
        pattern: &Value,
    ) -> TestResult<Value> {
        self.poll_json(number, line, &pattern.to_string(), |value| fits(value, pattern))
    }

    /// Repeats a `pcs` command until its JSON output satisfies the predicate, and returns that
    /// output.
    pub(crate) fn poll_json(
        &self,
        number: usize,
        line: &str,
        what: &str,
        mut predicate: impl FnMut(&Value) -> bool,
    ) -> TestResult<Value> {
        let mut found = None;
        self.until(number, &format!("{line} --output-format=json"), what, |output| {
            found = serde_json::from_str(&output.stdout).ok().filter(&mut predicate);
            found.is_some()
        })?;
        Ok(found.unwrap_or_default())
    }

    /// Waits until the history of the objects `names`, or of all if that is empty, has an event
    /// for each pattern in the array `events`. Returns that history.
    pub(crate) fn until_events(
        &self,
        number: usize,
        names: &str,
        events: &Value,
    ) -> TestResult<Value> {
        self.until_json(number, &format!("pcs status history {names}"), events)
    }

    /// Waits until the history of `names` attributes an event like `effect` to one like `cause`.
    pub(crate) fn until_caused(
        &self,
        number: usize,
        names: &str,
        effect: &Value,
        cause: &Value,
    ) -> TestResult {
        let line = format!("pcs status history {names}");
        let is_caused = |events: &Value| {
            let times: Vec<_> =
                select(events, cause).iter().map(|one| &one["event_time"]).collect();
            let effects = select(events, effect).into_iter();
            effects.filter_map(|one| one["cause"].get("time")).any(|time| times.contains(&time))
        };
        self.poll_json(number, &line, &format!("{effect} because of {cause}"), is_caused).map(drop)
    }

    /// Waits until the fencing history has a successful reboot of `node`, and returns that history.
    pub(crate) fn until_fenced(&self, number: usize, node: &str) -> TestResult<Value> {
        self.until_json(number, FENCINGS, &rebooted(node))
    }

    /// Checks that the fencing history is empty.
    pub(crate) fn check_no_fencing(&self, number: usize) -> TestResult {
        self.expect_json(number, FENCINGS, &json!([])).map(drop)
    }
}

pub(crate) const FENCINGS: &str = "pcs stonith history";

/// Tests that a pattern rejects a value that lacks one of its parts.
pub(crate) fn check_patterns() -> TestResult {
    let value =
        json!({"time": null, "nodes": [{"name": "a", "up": true}], "command": ["pcs", "x"]});
    for (pattern, expected) in [
        (json!({"time": null, "nodes": [{"name": "a"}], "command": "pcs x"}), true),
        (json!({"tine": null}), false),
        (json!({"nodes": []}), false),
        (json!({"nodes": [{"name": "a", "up": false}]}), false),
        (json!({"nodes": [{"name": "a"}, {"name": "b"}]}), false),
        (json!({"command": "pcs"}), false),
    ] {
        ensure(fits(&value, &pattern) == expected, || format!("misjudged: {pattern}"))?;
    }
    Ok(())
}

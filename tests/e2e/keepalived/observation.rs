//! The addresses, routes and script calls observed on a node, grouped by test case (row).

use std::collections::BTreeMap;
use std::fmt;

/// The state observed on two nodes, for each test case by its number.
pub(super) type Observations = BTreeMap<usize, [Observation; 2]>;

/// The addresses, routes and script calls observed on one node for one test case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Observation {
    /// The addresses and routes, plus the user and arguments recorded by a check script.
    pub(super) state: Vec<String>,
    /// The calls of notify scripts since the test last applied an event, such as a lost link.
    pub(super) calls: Vec<String>,
}

impl fmt::Display for Observation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = [self.state.as_slice(), &self.calls].concat().join("; ");
        formatter.write_str(if all.is_empty() { "-" } else { &all })
    }
}

/// Parses the output of the test script `control observe` on one node into `observations`.
/// `has_started` is `true` if the node has just been started.
pub(super) fn add(observations: &mut Observations, node: usize, output: &str, has_started: bool) {
    for line in output.lines() {
        let words: Vec<&str> = line.split_whitespace().collect();
        let (row, text) = match words.as_slice() {
            ["call", row, call @ ..] => (row.parse().ok(), call.join(" ")),
            ["check", row, call @ ..] => (row.parse().ok(), format!("check {}", call.join(" "))),
            [_, device, "inet", address, ..] => address_of(line, device, address),
            _ => route_of(&words),
        };
        let Some(nodes) = row.and_then(|row| observations.get_mut(&row)) else { continue };
        let Observation { state, calls } = &mut nodes[node];
        if line.starts_with("call ") { calls } else { state }.push(text);
    }
    for nodes in observations.values_mut() {
        let Observation { state, calls } = &mut nodes[node];
        state.sort();
        // Sort the calls by script. Keepalived runs the scripts of a transition in parallel, so
        // only calls to the same script have a defined order.
        calls.sort_by_key(|call| caller(call).to_owned());
        if has_started {
            hide_first_priorities(calls);
        }
    }
}

/// Returns the number of the test case that an IP address belongs to, and a description of the
/// address. The number is given by the last two digits of the address.
fn address_of(line: &str, device: &str, address: &str) -> (Option<usize>, String) {
    let last = address.split(['.', '/']).nth(3).and_then(|last| last.parse::<usize>().ok());
    let label = line.split('\\').next().and_then(|line| line.split_whitespace().last());
    (last.map(|last| last % 100), format!("{address} on {}", label.unwrap_or(device)))
}

/// Returns the number of the test case that a route belongs to, and a description of the route.
/// Test case N uses destinations in `10.N.0.0/16`.
fn route_of(words: &[&str]) -> (Option<usize>, String) {
    let destination = words.iter().take(2).find_map(|word| word.strip_prefix("10."));
    let row = destination.and_then(|rest| rest.split('.').next()?.parse().ok());
    let mut kept = vec!["route"];
    let mut words = words.iter().copied();
    while let Some(word) = words.next() {
        match word {
            "proto" | "scope" => drop(words.next()),
            "linkdown" => {}
            _ => kept.push(word),
        }
    }
    (row, kept.join(" "))
}

/// Returns a recorded script call without the state and the priority that keepalived appends for a
/// `notify` script.
fn caller(call: &str) -> &str {
    let has_state = call.contains("[INSTANCE]") || call.contains("[GROUP]");
    call.rsplitn(3, ' ').last().filter(|_| has_state).unwrap_or(call)
}

/// Masks the priority in each script's first BACKUP call. Depending on timing, keepalived reports
/// the priority from before or after the first checks.
fn hide_first_priorities(calls: &mut [String]) {
    for calls in calls.chunk_by_mut(|one, other| caller(one) == caller(other)) {
        if let Some((before, _)) = calls[0].split_once(" [BACKUP] ") {
            calls[0] = format!("{before} [BACKUP] [any]");
        }
    }
}

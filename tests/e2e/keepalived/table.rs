//! Reads the keepalived test cases ("rows") from `rows.txt`, selects some, and writes the
//! `keepalived.conf` of each node. `rows.txt` describes its own format.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::event::Event;
use crate::world::{TestResult, ensure, fail_test};

/// The number given to the first of the test cases that run together. Starting at 10 gives all
/// numbers two digits.
const FIRST_NUMBER: usize = 10;

/// A test case from `rows.txt`, with the configuration fragments for both nodes.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    pub(super) name: String,
    /// The maximum time that this test case's settings add to a state transition.
    pub(super) delay: Duration,
    pub(super) exceptions: Vec<Exception>,
    lines: Vec<String>,
}

/// A deliberate difference from keepalived.
#[derive(Clone, Debug)]
pub(super) struct Exception {
    pub(super) events: Vec<Event>,
    /// `true` if only the notify calls may differ. Addresses and routes must still match.
    pub(super) only_calls: bool,
    /// The text in `docs/old-keys.md` that describes the difference.
    pub(super) documentation: String,
}

/// Returns the path of a file in this module's directory.
pub(super) fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/keepalived").join(name)
}

pub(super) fn read() -> TestResult<Vec<Row>> {
    let text = std::fs::read_to_string(path("rows.txt"))?;
    let mut rows: Vec<Row> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            ensure(rows.iter().all(|row| row.name != name), || {
                format!("two rows are named {name}")
            })?;
            rows.push(Row { name: name.to_owned(), ..Row::default() });
            continue;
        }
        let Some(row) = rows.last_mut() else { return fail_test(format!("`{line}` is in no row")) };
        if let Some(seconds) = line.strip_prefix("delay ") {
            let seconds = seconds.parse().map_err(|error| format!("`{line}`: {error}"))?;
            row.delay = Duration::from_secs(seconds);
        } else if let Some(rest) = line.strip_prefix("differs at ") {
            row.exceptions.push(exception(rest, false)?);
        } else if let Some(rest) = line.strip_prefix("calls differ at ") {
            row.exceptions.push(exception(rest, true)?);
        } else {
            row.lines.push(line.to_owned());
        }
    }
    Ok(rows)
}

fn exception(text: &str, only_calls: bool) -> TestResult<Exception> {
    let Some((names, documentation)) = text.split_once(": ") else {
        return fail_test(format!("`{text}` does not quote the documentation"));
    };
    let position = |name: &str| {
        let found = Event::SEQUENCE.iter().position(|event| event.name() == name);
        found.ok_or_else(|| format!("`{text}`: no event is named {name}"))
    };
    let mut events = Vec::new();
    for range in names.split(' ') {
        let (first, last) = range.split_once("..").unwrap_or((range, range));
        events.extend(&Event::SEQUENCE[position(first)?..=position(last)?]);
    }
    Ok(Exception { events, only_calls, documentation: documentation.to_owned() })
}

/// Numbers the test cases that run together. The number replaces the placeholder `@` in a case's
/// configuration.
pub(super) fn numbered(rows: &[Row]) -> impl Iterator<Item = (usize, &Row)> {
    (FIRST_NUMBER..).zip(rows)
}

/// Returns the `keepalived.conf` of node 0 or 1 that combines the given test cases.
pub(super) fn configuration(rows: &[Row], node: usize) -> String {
    let mut blocks = Vec::new();
    for (number, row) in numbered(rows) {
        let mut instances = 0;
        for line in &row.lines {
            let mut block = for_node(line, node);
            if block.starts_with("vrrp_instance ") {
                block = with_defaults(&block, instances, node);
                instances += 1;
            }
            let block = block.replace('%', "/etc/keepalived/@").replace('@', &number.to_string());
            let block = block.replace("{ ", "{\n").replace("; ", "\n").replace(" }", "\n}");
            blocks.push(format!("# {}\n{block}\n", row.name));
        }
    }
    // Move `global_defs` to the front, because keepalived applies it only to the blocks that follow
    // it.
    blocks.sort_by_key(|block| !block.contains("\nglobal_defs "));
    blocks.concat()
}

/// Replaces each `<first|second>` with the text for one node.
fn for_node(line: &str, node: usize) -> String {
    let mut text = String::new();
    let mut rest = line;
    while let Some((before, after)) = rest.split_once('<')
        && let Some((choices, after)) = after.split_once('>')
    {
        text.push_str(before);
        text.push_str(choices.split('|').nth(node).unwrap_or_default());
        rest = after;
    }
    text + rest
}

/// Adds default values for the settings that a `vrrp_instance` block omits.
fn with_defaults(block: &str, instance: usize, node: usize) -> String {
    let id = ["@", "1@"][instance];
    let defaults = [
        ("interface", "eth0".to_owned()),
        ("virtual_router_id", id.to_owned()),
        ("priority", ["150", "100"][node].to_owned()),
        ("version", "3".to_owned()),
        ("advert_int", "0.4".to_owned()),
        ("virtual_ipaddress", format!("{{ 172.25.0.{id}/24 }}")),
    ];
    let absent = defaults.iter().filter(|(key, _)| !block.contains(&format!(" {key} ")));
    let added: String = absent.map(|(key, value)| format!(" {key} {value};")).collect();
    block.replacen('{', &format!("{{{added}"), 1)
}

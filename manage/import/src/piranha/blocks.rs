//! Parses Piranha's lvs.cf into blocks of `key = value` lines.

use std::cell::RefCell;
use std::collections::BTreeSet;

use crate::file::File;
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{is_ip, milliseconds, prefix};
use crate::step::quote;
use crate::text::shell_words;

/// The valid top-level keys.
const GLOBAL: &[&str] = &[
    "serial_no",
    "primary",
    "backup",
    "primary_private",
    "backup_private",
    "primary_shared",
    "backup_shared",
    "backup_active",
    "heartbeat",
    "heartbeat_port",
    "keepalive",
    "deadtime",
    "service",
    "network",
    "nat_router",
    "nat_nmask",
    "syncdaemon",
    "syncd_iface",
    "syncd_id",
    "tcp_timeout",
    "tcpfin_timeout",
    "udp_timeout",
    "rsh_command",
    "debug_level",
    "monitor_links",
    "hard_shutdown",
    "active_cmd",
    "inactive_cmd",
    "reservation_conflict_action",
    "sync",
    "ipvsadm",
];
/// The valid keys in `virtual` and `failover` blocks.
const SERVICE: &[&str] = &[
    "active",
    "address",
    "vip_nmask",
    "port",
    "protocol",
    "fwmark",
    "scheduler",
    "persistent",
    "pmask",
    "send",
    "expect",
    "use_regex",
    "send_program",
    "timeout",
    "reentry",
    "quiesce_server",
    "load_monitor",
    "sorry_server",
    "start_cmd",
    "stop_cmd",
];
/// The valid keys in `server` blocks.
const SERVER: &[&str] = &["address", "active", "weight", "port"];

/// The top level of the file, or a `virtual`, `failover` or `server` block.
#[derive(Clone, Debug, Default)]
pub(super) struct Block {
    pub(super) place: SourceLocation,
    pub(super) kind: String,
    pub(super) name: String,
    pub(super) values: Vec<(&'static str, Vec<String>, SourceLocation)>,
    pub(super) children: Vec<Block>,
    /// The keys that the import has read.
    used: RefCell<BTreeSet<&'static str>>,
}

impl Block {
    /// Returns all values of a key.
    pub(super) fn all(&self, key: &str) -> &[String] {
        let found = self.values.iter().rev().find(|(known, ..)| *known == key);
        self.used.borrow_mut().extend(found.map(|(key, ..)| *key));
        found.map_or(&[], |(_, values, _)| values.as_slice())
    }

    /// Returns the location of a key, or of the block if the key is missing.
    pub(super) fn place_of(&self, key: &str) -> &SourceLocation {
        let found = self.values.iter().find(|(known, ..)| *known == key);
        found.map_or(&self.place, |(.., place)| place)
    }

    /// Adds a message for the user about each key of this block that the import has not read.
    pub(super) fn report_unused(&self, plan: &mut Plan) {
        let used = self.used.borrow();
        for (key, _, place) in self.values.iter().filter(|(key, ..)| !used.contains(key)) {
            plan.skipped(place, format!("{key} has no effect with the other settings"));
        }
    }

    /// Returns a key's values as a shell command line. A single value is taken to be the whole,
    /// quoted command.
    pub(super) fn command(&self, key: &str) -> String {
        match self.all(key) {
            [line] => line.clone(),
            words => words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" "),
        }
    }

    /// Returns the first value of a key, or `None` if it is missing or empty.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.all(key).first().map(String::as_str).filter(|value| !value.is_empty())
    }

    pub(super) fn is_on(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| ["1", "yes", "on", "true"].contains(&value))
    }

    fn keys(&self) -> &'static [&'static str] {
        match self.kind.as_str() {
            "" => GLOBAL,
            "server" => SERVER,
            _ => SERVICE,
        }
    }
}

/// Parses a file into its top-level block.
pub(super) fn read(file: &File, plan: &mut Plan) -> Block {
    let mut open = vec![Block { place: file.place(0), ..Block::default() }];
    for line in &file.lines {
        let place = file.place(line.number);
        let mut text = line.text.trim();
        if text.is_empty() || text.starts_with(['#', ';']) || text.starts_with("//") {
            continue;
        }
        if let Some(before) = text.strip_suffix('}').filter(|before| !before.contains('{')) {
            text = before.trim();
            if !text.is_empty() {
                value(&mut open, text, &place, plan);
            }
            if open.len() == 1 {
                plan.corrected(&place, "this '}' has no matching opening brace, and is ignored");
            }
            close(&mut open);
            continue;
        }
        let head = text.split(['{', ' ', '\t']).next().unwrap_or_default();
        let is_block = ["virtual", "failover", "server"].contains(&head) && !text.contains('=');
        if is_block {
            // Close any block that is still open at this depth, because `virtual` and `failover`
            // blocks cannot be nested, and neither can `server` blocks.
            let depth = if head == "server" { 2 } else { 1 };
            while open.len() > depth {
                let name = open.last().map(|block| block.name.clone()).unwrap_or_default();
                let text = format!("'}}' of '{name}' is missing before this line");
                plan.corrected(&place, text);
                close(&mut open);
            }
            if !text.ends_with('{') {
                plan.corrected(
                    &place,
                    format!("the '{{' after '{head}' is missing, and is assumed"),
                );
            }
            let name = text[head.len()..].trim_end_matches('{').trim();
            open.push(Block {
                place,
                kind: head.to_owned(),
                name: name.to_owned(),
                ..Block::default()
            });
            continue;
        }
        if text != "{" {
            value(&mut open, text, &place, plan);
        }
    }
    while open.len() > 1 {
        let place = open.last().map(|block| block.place.clone()).unwrap_or_default();
        plan.corrected(&place, "'}' is missing at the end of the file");
        close(&mut open);
    }
    open.pop().unwrap_or_default()
}

fn close(open: &mut Vec<Block>) {
    if open.len() > 1
        && let Some(done) = open.pop()
        && let Some(outer) = open.last_mut()
    {
        outer.children.push(done);
    }
}

/// Adds a `key = value` line to the innermost open block.
fn value(open: &mut [Block], text: &str, place: &SourceLocation, plan: &mut Plan) {
    let Some(block) = open.last_mut() else { return };
    let (written, rest) = match text.split_once('=') {
        Some((key, rest)) => (key.trim(), rest),
        None => text.split_once(char::is_whitespace).unwrap_or((text, "")),
    };
    let keys = block.keys();
    let known = keys.iter().find(|key| **key == written).copied();
    let Some(key) = known.or_else(|| model::nearest(written, keys.iter().copied())) else {
        plan.not_understood(place, format!("the key '{written}' is not valid here"));
        return;
    };
    if key != written {
        plan.corrected(place, format!("'{written}' is read as '{key}'"));
    }
    let mut values = shell_words(rest);
    if matches!(key, "address" | "nat_router") {
        // Split the values at whitespace, because the address and its interface may be inside one
        // pair of quotes.
        values =
            values.iter().flat_map(|value| value.split_whitespace()).map(str::to_owned).collect();
    }
    let count = match key {
        "address" if block.kind == "server" => 1,
        "address" | "nat_router" => 2,
        // Accept any number of words, because a command may have been written without quotes.
        "start_cmd" | "stop_cmd" | "send_program" | "active_cmd" | "inactive_cmd" => usize::MAX,
        _ => 1,
    };
    if count == usize::MAX {
        // Drop everything from a word that starts with `#`, as the shell that runs the command
        // would.
        let comment = values.iter().position(|word| word.starts_with('#'));
        values.truncate(comment.unwrap_or(count));
    }
    if values.len() > count {
        let text = format!("the text after the value of '{key}' is read as a comment");
        plan.corrected(place, text);
        values.truncate(count);
    }
    if values.is_empty() {
        plan.not_understood(place, format!("'{key}' has no value"));
        return;
    }
    if let Some(expected) = expected_value(key, &values[0]) {
        plan.not_understood(place, format!("{key}: '{}' is not {expected}", values[0]));
        return;
    }
    if let Some(at) = block.values.iter().position(|(known, ..)| *known == key) {
        let (_, earlier, line) = block.values.remove(at);
        if earlier != values {
            plan.skipped(&line, format!("{key} is overridden by line {}", place.line));
        }
    }
    block.values.push((key, values, place.clone()));
}

/// If `value` is invalid for `key`, returns a description of the valid values.
fn expected_value(key: &str, value: &str) -> Option<&'static str> {
    let (is_valid, expected) = match key {
        _ if value.is_empty() => return None,
        "network" => (["nat", "direct", "tunnel"].contains(&value), "nat, direct or tunnel"),
        "service" => (["lvs", "fos"].contains(&value), "lvs or fos"),
        "protocol" => (["tcp", "udp"].contains(&value), "tcp or udp"),
        "deadtime" | "timeout" | "reentry" => (milliseconds(value, 1_000.0).is_some(), "a time"),
        "vip_nmask" | "nat_nmask" => (prefix("0.0.0.0", value).is_some(), "a netmask"),
        "primary_private" | "backup_private" => (is_ip(value), "an address"),
        "active" | "backup_active" | "heartbeat" | "syncdaemon" | "use_regex"
        | "quiesce_server" => {
            (["1", "yes", "on", "true", "0", "no", "off", "false"].contains(&value), "0 or 1")
        }
        _ => return None,
    };
    (!is_valid).then_some(expected)
}

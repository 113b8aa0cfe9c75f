//! Splits the output of `crm configure show` into objects and their words.

use crate::file::File;
use crate::limits::{LINE_BYTES_MAX, long_line_message};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::text::shell_words;

/// The keywords that start an object or a shell command.
pub(super) const OBJECTS: [&str; 33] = [
    "node",
    "primitive",
    "rsc_template",
    "group",
    "clone",
    "ms",
    "master",
    "bundle",
    "location",
    "colocation",
    "collocation",
    "order",
    "rsc_ticket",
    "property",
    "rsc_defaults",
    "op_defaults",
    "fencing_topology",
    "tag",
    "role",
    "user",
    "acl_target",
    "acl_group",
    "alert",
    "monitor",
    "xml",
    "commit",
    "exit",
    "quit",
    "end",
    "edit",
    "show",
    "up",
    "verify",
];

/// The keywords that cannot start a crmsh statement, and therefore continue the previous one.
const CONTINUE: [&str; 11] = [
    "params",
    "meta",
    "op",
    "op_params",
    "op_meta",
    "operations",
    "utilization",
    "attributes",
    "rule",
    "network",
    "storage",
];

/// One crmsh statement: its keyword, such as `primitive`, and the words that follow.
#[derive(Clone, Debug)]
pub(super) struct Object {
    pub(super) place: SourceLocation,
    pub(super) kind: String,
    pub(super) words: Vec<String>,
}

impl Object {
    /// Returns the word at this index, counting from the first word after the statement's keyword.
    /// Returns an empty string if there is none.
    pub(super) fn word(&self, number: usize) -> &str {
        self.words.get(number).map_or("", String::as_str)
    }

    /// Returns the members of a group or clone.
    pub(super) fn members(&self) -> impl Iterator<Item = &str> {
        let words = self.words.iter().skip(1).map(String::as_str);
        words
            .take_while(|word| !["meta", "params"].contains(word))
            .filter(|word| !word.contains('='))
    }
}

/// Parses a file into crmsh statements.
pub(super) fn read(file: &File, plan: &mut Plan) -> Vec<Object> {
    let mut joined: Vec<(SourceLocation, String)> = Vec::new();
    let mut continues = false;
    for line in &file.lines {
        let place = file.place(line.number);
        let mut text = without_prompt(&line.text).trim().to_owned();
        // Skip blank lines and comments, even inside an object. crmsh itself would end the object
        // at such a line.
        if text.is_empty() || text.starts_with('#') {
            continue;
        }
        if let Some((before, _)) =
            text.split_once(" # ").filter(|(before, _)| has_balanced_quotes(before))
        {
            plan.corrected(&place, "the comment after the values is ignored");
            text = before.trim_end().to_owned();
        }
        let is_open = text.ends_with('\\');
        let text = text.trim_end_matches('\\').trim_end();
        let first = text.split_whitespace().next().unwrap_or_default();
        if !continues && CONTINUE.contains(&first) && !joined.is_empty() {
            let text = format!(
                "'{first}' is read as a continuation of the previous line, although that line does \
                 not end with '\\'"
            );
            plan.corrected(&place, text);
            continues = true;
        }
        match joined.last_mut().filter(|_| continues) {
            Some((_, last)) => {
                last.push(' ');
                last.push_str(text);
            }
            None => joined.push((place, text.to_owned())),
        }
        continues = is_open;
    }
    joined.into_iter().filter_map(|(place, text)| object(place, &text, plan)).collect()
}

/// Returns `true` if all quotes in a text are closed.
fn has_balanced_quotes(text: &str) -> bool {
    text.matches('"').count().is_multiple_of(2) && text.matches('\'').count().is_multiple_of(2)
}

/// Strips the crmsh prompt and a leading `crm configure` from a line.
pub(crate) fn without_prompt(line: &str) -> &str {
    let line = line.trim_start();
    // `>` is the prompt for a continuation line.
    let line = line.strip_prefix('>').unwrap_or(line).trim_start();
    let prompt = line.strip_prefix("crm(").and_then(|rest| rest.split_once("# "));
    let line = prompt.map_or(line, |(_, rest)| rest);
    let line = line.strip_prefix("crm ").unwrap_or(line);
    line.strip_prefix("configure ").unwrap_or(line)
}

fn object(place: SourceLocation, text: &str, plan: &mut Plan) -> Option<Object> {
    if text.len() > LINE_BYTES_MAX {
        plan.not_understood(&place, long_line_message());
        return None;
    }
    if let Some(xml) = text.strip_prefix("xml ") {
        return Some(Object { place, kind: "xml".to_owned(), words: vec![xml.trim().to_owned()] });
    }
    let mut words = join_assignments(shell_words(text));
    if words.is_empty() {
        return None;
    }
    let written = words.remove(0);
    let known = OBJECTS.iter().find(|known| **known == written).copied();
    let Some(kind) = known.or_else(|| model::nearest(&written, OBJECTS)) else {
        plan.not_understood(&place, format!("unknown crm object type '{written}'"));
        return None;
    };
    if kind != written {
        plan.corrected(&place, format!("'{written}' is read as '{kind}'"));
    }
    let is_command =
        ["commit", "exit", "quit", "end", "edit", "show", "up", "verify"].contains(&kind);
    (!is_command).then(|| Object { place, kind: kind.to_owned(), words })
}

/// Joins the words of `a = b` into `a=b`.
fn join_assignments(words: Vec<String>) -> Vec<String> {
    let mut closed: Vec<String> = Vec::new();
    for word in words {
        let joins = word == "="
            || closed
                .last()
                .is_some_and(|last| last.ends_with('=') && !last[..last.len() - 1].contains('='))
                && !word.contains('=');
        match closed.last_mut().filter(|_| joins) {
            Some(last) => last.push_str(&word),
            None => closed.push(word),
        }
    }
    closed
}

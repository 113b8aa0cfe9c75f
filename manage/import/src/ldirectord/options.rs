//! Parses ldirectord.cf into global options and virtual server sections.

use crate::file::File;
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::text::without_comment;

/// The options that are valid both globally and in a virtual server.
const BOTH: [&str; 13] = [
    "checkinterval",
    "checktimeout",
    "negotiatetimeout",
    "failurecount",
    "checkcount",
    "quiescent",
    "fallback",
    "fallback6",
    "fallbackcommand",
    "emailalert",
    "emailalertfreq",
    "emailalertstatus",
    "smtp",
];
/// The options that are only valid globally.
const GLOBAL: [&str; 10] = [
    "emailalertfrom",
    "autoreload",
    "callback",
    "execute",
    "supervised",
    "fork",
    "logfile",
    "maintenancedir",
    "cleanstop",
    "readdquiescent",
];
/// The options that are only valid in a virtual server.
const SECTION: [&str; 23] = [
    "real",
    "real6",
    "scheduler",
    "persistent",
    "netmask",
    "protocol",
    "checktype",
    "service",
    "checkport",
    "request",
    "receive",
    "virtualhost",
    "httpmethod",
    "checkcommand",
    "login",
    "passwd",
    "database",
    "secret",
    "ops",
    "schedflags",
    "monitorfile",
    "servicename",
    "comment",
];
/// The options that are not needed and are skipped, with the reason.
const SKIPPED: [(&str, &str); 19] = [
    ("httpmethod", "checks always use GET"),
    ("emailalertfreq", "mail is sent once for each change"),
    ("emailalertstatus", "mail is sent for each change"),
    ("autoreload", "changes take effect immediately"),
    ("callback", "the cluster copies the configuration to all nodes"),
    ("supervised", "the cluster monitors the director"),
    ("fork", "all checks run in parallel"),
    ("logfile", "the cluster logs to the journal"),
    ("maintenancedir", "use 'pcs director drain SERVER' to take a server out of service"),
    ("cleanstop", "the table is always emptied when the director stops"),
    ("readdquiescent", "a returning server is checked before it receives connections"),
    ("monitorfile", "not supported"),
    ("servicename", "not supported"),
    ("comment", "not supported"),
    ("schedflags", "not supported"),
    ("login", "checks do not log in"),
    ("passwd", "checks do not log in"),
    ("secret", "checks do not log in"),
    ("database", "checks do not log in"),
];

/// The keywords for `checktype`. A number is also valid.
const CHECK_TYPES: [&str; 7] =
    ["negotiate", "connect", "ping", "external", "external-perl", "on", "off"];

/// A list of options, each with its value and location.
#[derive(Clone, Debug, Default)]
pub(super) struct Options(pub(super) Vec<(&'static str, String, SourceLocation)>);

impl Options {
    /// Returns the last value of an option.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().rev().find(|(known, ..)| *known == name).map(|(_, value, _)| value.as_str())
    }

    pub(super) fn is_yes(&self, name: &str) -> bool {
        self.get(name) == Some("yes")
    }
}

/// One `virtual=` section of ldirectord.cf, with its options as parsed.
#[derive(Clone, Debug)]
pub(super) struct Section {
    pub(super) place: SourceLocation,
    pub(super) address: String,
    pub(super) options: Options,
}

/// Parses a file into its global options and its sections.
pub(super) fn read(file: &File, plan: &mut Plan) -> (Options, Vec<Section>) {
    let mut global = Options::default();
    let mut sections: Vec<Section> = Vec::new();
    let mut is_inside = false;
    let mut reported_indent = false;
    for line in &file.lines {
        let place = file.place(line.number);
        let text = without_comment(&line.text, &['#']);
        if text.trim().is_empty() {
            // A blank line ends the section, but a comment does not.
            is_inside &= !line.text.trim().is_empty();
            continue;
        }
        let Some((written, value)) = text.split_once('=') else {
            let word = text.split_whitespace().next().unwrap_or_default();
            plan.not_understood(&place, format!("'{word}' has no '='"));
            continue;
        };
        let written = written.trim();
        let value = value.trim();
        if matches!(written, "virtual" | "virtual6") {
            let options = Options::default();
            sections.push(Section { place, address: unquoted(value), options });
            is_inside = true;
            continue;
        }
        let is_indented = text.starts_with("    ") || text.starts_with('\t');
        let Some(name) = option(written, &place, plan) else { continue };
        let belongs = SECTION.contains(&name) || (is_indented && !GLOBAL.contains(&name));
        if belongs && !(is_indented && is_inside) && !reported_indent {
            let text = if is_indented {
                format!(
                    "'{name}' follows a blank line, and is read as an option of the 'virtual' above"
                )
            } else {
                format!(
                    "'{name}' is not indented by 4 spaces, but is read as an option of the \
                     'virtual' above"
                )
            };
            plan.corrected(&place, text);
            reported_indent = true;
        }
        is_inside = belongs || (is_inside && is_indented);
        if let Some((_, why)) = SKIPPED.iter().find(|(known, _)| *known == name) {
            plan.skipped(&place, format!("{name}: {why}"));
            continue;
        }
        // `real=` lines keep their quotes because they are split into words later.
        let value = if name.starts_with("real") { value.to_owned() } else { unquoted(value) };
        let value = normalize(name, value, &place, plan);
        match sections.last_mut().filter(|_| belongs) {
            Some(section) => section.options.0.push((name, value, place)),
            None if belongs => {
                plan.not_understood(&place, format!("'{name}' must come after a line 'virtual='"));
            }
            None => global.0.push((name, value, place)),
        }
    }
    (global, sections)
}

/// Resolves an option name, correcting typos.
fn option(written: &str, place: &SourceLocation, plan: &mut Plan) -> Option<&'static str> {
    let name = plan.keyword(written, BOTH.iter().chain(&GLOBAL).chain(&SECTION).copied(), place);
    if name.is_none() {
        plan.not_understood(place, format!("unknown option '{written}' in ldirectord.cf"));
    }
    name
}

fn unquoted(value: &str) -> String {
    let quoted = |mark: char| value.strip_prefix(mark).and_then(|rest| rest.strip_suffix(mark));
    quoted('"').or_else(|| quoted('\'')).unwrap_or(value).to_owned()
}

/// Normalizes an option's value. For a single-word option, drops any trailing text.
fn normalize(name: &str, value: String, place: &SourceLocation, plan: &mut Plan) -> String {
    let is_word = ["quiescent", "ops", "scheduler", "protocol", "checktype", "service"]
        .contains(&name)
        || (name.starts_with("check") && name != "checkcommand")
        || name == "negotiatetimeout"
        || name == "persistent";
    let first = value.split_whitespace().next().unwrap_or_default();
    let mut plain = if is_word { first.to_lowercase() } else { value.clone() };
    if name == "checktype" && plain.parse::<u32>().is_err() {
        match model::nearest(&plain, CHECK_TYPES) {
            Some(near) => near.clone_into(&mut plain),
            None => {
                let text = format!(
                    "checktype={value} is not valid; use one of {}",
                    CHECK_TYPES.join(", ")
                );
                plan.not_understood(place, text);
                "negotiate".clone_into(&mut plain);
                return plain;
            }
        }
    }
    if plain != value {
        plan.corrected(place, format!("'{name}={value}' is read as '{name}={plain}'"));
    }
    plain
}

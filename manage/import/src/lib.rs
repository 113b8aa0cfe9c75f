//! Converts the configuration files of Heartbeat, ldirectord, keepalived, Piranha and crmsh to
//! typed requests.
//!
//! The input is text, and the output is a [`Plan`] of steps and remarks. Each [`Step`] can be applied
//! by the crate `admin`, or printed as a `pcs` command. Each line that is not converted gets a remark
//! with its line number.

mod balancer;
mod crmsh;
mod file;
mod format;
mod heartbeat;
mod keepalived;
mod ldirectord;
mod limits;
mod piranha;
mod plan;
mod remark;
mod service;
mod shared;
mod step;
mod text;

pub use file::{Format, Source, matches_pattern};
pub use keepalived::ScriptPath;
pub use limits::{BYTES_MAX, FILES_MAX};
pub use plan::{Facts, Plan, PlannedStep};
pub use remark::{Remark, RemarkKind, SourceLocation, remarks_text};
pub use step::{CONNECTIONS_AGENT, Scope, Step};

use std::collections::BTreeSet;

use file::{File, base_name, resolve_relative};
use text::Line;

/// The well-known configuration file names to look for in a directory.
pub const FILE_NAMES: [&str; 6] =
    ["ha.cf", "haresources", "authkeys", "ldirectord.cf", "keepalived.conf", "lvs.cf"];

/// Decodes a file in UTF-8, UTF-16 or Latin-1. The flag is `false` if Latin-1 had to be assumed.
pub fn decode(bytes: &[u8]) -> (String, bool) {
    text::decode(bytes)
}

/// Returns the lines of a file, or `None` if it exceeds the input limits.
fn lines_within_limits(source: &Source) -> Option<Vec<Line>> {
    limits::check_text(&text::decode(&source.bytes).0, &mut { limits::LINES_MAX }).ok()?;
    let lines = text::lines(&source.name, &source.bytes, &mut Plan::default());
    limits::check_nesting(&lines, &mut 0).ok().map(|()| lines)
}

/// Returns the paths of the scripts that a keepalived file refers to. The import needs their text
/// to find out whether they depend on keepalived.
pub fn scripts_of(source: &Source) -> Vec<ScriptPath> {
    let lines = lines_within_limits(source).unwrap_or_default();
    match Format::of(&source.name, &lines) {
        Some(Format::Keepalived) => keepalived::scripts_named(&lines),
        _ => Vec::new(),
    }
}

/// Returns the paths of the files that `source` includes. They may contain `*`.
pub fn included_by(source: &Source) -> Vec<String> {
    let lines = lines_within_limits(source).unwrap_or_default();
    match Format::of(&source.name, &lines) {
        Some(Format::Keepalived) => keepalived::includes(&lines)
            .map(|written| resolve_relative(&source.name, written))
            .collect(),
        _ => Vec::new(),
    }
}

/// Splits the files into lines. If a limit is exceeded, returns the location and reason as an
/// error.
fn read_lines(
    sources: &[Source],
    plan: &mut Plan,
) -> Result<Vec<Vec<Line>>, (SourceLocation, String)> {
    let (mut bytes, mut lines_left) = (0, limits::LINES_MAX);
    let mut all = Vec::new();
    for source in sources {
        let refusal = |(line, text)| (SourceLocation { file: source.name.clone(), line }, text);
        bytes += source.bytes.len();
        if bytes > BYTES_MAX {
            let text = format!("the files exceed the limit of {} MiB", BYTES_MAX >> 20);
            return Err(refusal((0, text)));
        }
        if all.len() == FILES_MAX {
            return Err(refusal((0, format!("this file exceeds the limit of {FILES_MAX} files"))));
        }
        limits::check_text(&text::decode(&source.bytes).0, &mut lines_left).map_err(refusal)?;
        plan.at(&SourceLocation { file: source.name.clone(), line: 0 });
        all.push(text::lines(&source.name, &source.bytes, plan));
    }
    Ok(all)
}

/// Splits the files into lines and detects their formats. If a limit is exceeded, returns the
/// location and reason as an error.
fn read_files(sources: &[Source], plan: &mut Plan) -> Result<Vec<File>, (SourceLocation, String)> {
    let all = sources.iter().zip(read_lines(sources, plan)?);
    let all: Vec<_> =
        all.map(|(source, lines)| (source, Format::of(&source.name, &lines), lines)).collect();
    let keepalived = all.iter().filter(|(_, format, _)| *format == Some(Format::Keepalived));
    // A script needs no `#!`, so only the line that runs it tells its format.
    let programs: BTreeSet<String> = keepalived
        .clone()
        .flat_map(|(_, _, lines)| keepalived::scripts_named(lines))
        .filter(|script| script.is_program)
        .map(|script| base_name(&script.path).to_owned())
        .collect();
    let includes: BTreeSet<String> = keepalived
        .flat_map(|(source, _, lines)| {
            keepalived::includes(lines).map(|written| resolve_relative(&source.name, written))
        })
        .collect();
    let (mut files, mut depth, mut seen) = (Vec::new(), 0, BTreeSet::new());
    for (source, format, lines) in all {
        let place = SourceLocation { file: source.name.clone(), line: 0 };
        let is_program = programs.contains(base_name(&source.name));
        let format = if is_program { Some(Format::Script) } else { format };
        if !is_program && lines.iter().all(|line| line.text.trim().is_empty()) {
            plan.not_understood(&place, "the file is empty");
            continue;
        }
        if format != Some(Format::Script) && format::is_of_pacemaker(&lines) {
            let text = "this file of corosync or Pacemaker needs no import, because the cluster \
                uses it as it is; see 'systole move-over check'";
            plan.not_understood(&place, text);
            continue;
        }
        let is_included = format != Some(Format::Script)
            && includes.iter().any(|pattern| matches_pattern(pattern, &source.name));
        let Some(format) = is_included.then_some(Format::Keepalived).or(format) else {
            let text = "the file's format is unknown; the import reads ha.cf, haresources, \
                authkeys, ldirectord.cf, keepalived.conf, lvs.cf and the output of 'crm configure \
                show'";
            plan.not_understood(&place, text);
            continue;
        };
        if format == Format::Keepalived {
            limits::check_nesting(&lines, &mut depth)
                .map_err(|(line, text)| (SourceLocation { line, ..place.clone() }, text))?;
        }
        for (format, lines) in format::split_combined(&source.name, format, lines) {
            if !is_included
                && format != Format::Script
                && Format::by_name(&source.name) != Some(format)
            {
                plan.remark(RemarkKind::Guessed, &place, format!("read as {}", format.title()));
            }
            // Skip a copy of an earlier file if its format is one that is identical on all nodes.
            let is_shared = matches!(format, Format::HaResources | Format::Piranha | Format::Crmsh);
            if is_shared && !seen.insert(text::without_layout(&lines)) {
                plan.skipped(&place, "the file is a copy of an earlier one");
                continue;
            }
            files.push(File {
                name: source.name.clone(),
                node: source.node.clone(),
                format,
                lines,
            });
        }
    }
    Ok(files)
}

/// Converts the given files to a list of configuration steps, with messages for the user about
/// lines that need attention.
pub fn import(sources: &[Source], facts: &Facts) -> Plan {
    let mut plan = Plan::new(facts);
    let names = &facts.names;
    let files = match read_files(sources, &mut plan) {
        Ok(files) => files,
        Err((place, text)) => return Plan::refusal(place, text),
    };
    let used = heartbeat::import(&files, names, &mut plan);
    let is_alone =
        files.iter().all(|file| matches!(file.format, Format::Ldirectord | Format::Script));
    let directors = files.iter().filter(|file| file.format == Format::Ldirectord);
    for (at, file) in directors.filter(|file| !used.contains(&file.name)).enumerate() {
        if is_alone && at == 0 {
            plan.note_no_fencing(&file.place(0));
            if !plan.facts.has_cluster {
                let text = "create the cluster first: pcs cluster setup NAME NODE NODE";
                plan.manual_step(&file.place(0), text);
            }
        }
        plan.at(&file.place(0));
        ldirectord::create(file, &files, None, &mut plan);
    }
    if let Some(file) = files.iter().find(|file| file.format == Format::Keepalived) {
        plan.at(&file.place(0));
    }
    keepalived::import(&files, names, &mut plan);
    piranha::import(&files, names, &mut plan);
    crmsh::import(&files, &mut plan);
    if let Some(first) = files.first() {
        shared::merge_shared_services(&first.place(0), &mut plan);
    }
    plan.finish();
    plan
}

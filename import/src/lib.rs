//! Reads the files of Heartbeat, ldirectord, keepalived, Piranha and crmsh, and says which `pcs` commands give
//! the same service.
//!
//! Text in, commands and remarks out. A line that is not taken over has a remark with its number.

mod balancer;
mod crmsh;
mod format;
mod heartbeat;
mod keepalived;
mod ldirectord;
mod limits;
mod piranha;
mod plan;
mod service;
mod shared;
mod text;

pub use format::Format;
pub use limits::{BYTES_MAX, FILES_MAX};
pub use plan::{Command, Facts, Kind, Place, Plan, Remark, Scope};

use std::collections::{BTreeMap, BTreeSet};

use text::Line;

/// A file as the caller has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Source {
    /// Its name, for remarks and to tell its format.
    pub name: String,
    /// The node that it is from, where each node has a file of its own.
    pub node: Option<String>,
    /// What is in it.
    pub bytes: Vec<u8>,
}

/// A file in lines.
#[derive(Clone, Debug)]
pub(crate) struct File {
    pub(crate) name: String,
    pub(crate) node: Option<String>,
    pub(crate) format: Format,
    pub(crate) lines: Vec<Line>,
}

impl File {
    fn place(&self, line: usize) -> Place {
        Place { file: self.name.clone(), line }
    }

    /// The name without its directory.
    fn base_name(&self) -> &str {
        base_name(&self.name)
    }
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Names of nodes by their addresses.
type Names = BTreeMap<String, String>;

/// Names of the files that people have in one directory.
pub const FILE_NAMES: [&str; 6] =
    ["ha.cf", "haresources", "authkeys", "ldirectord.cf", "keepalived.conf", "lvs.cf"];

/// Returns the lines of a file, unless the import would refuse it.
fn lines_within_limits(source: &Source) -> Option<Vec<Line>> {
    limits::check_text(&text::decode(&source.bytes).0, &mut { limits::LINES_MAX }).ok()?;
    let lines = text::lines(&source.name, &source.bytes, &mut Plan::default());
    limits::check_nesting(&lines, &mut 0).ok().map(|()| lines)
}

/// Says whether a file is a script whose text the import can read.
pub fn is_script(source: &Source) -> bool {
    source.bytes.starts_with(b"#!")
        && limits::check_text(&text::decode(&source.bytes).0, &mut { limits::LINES_MAX }).is_ok()
}

/// Returns the paths of scripts that a file names and whose text tells what they become.
pub fn scripts_of(source: &Source) -> Vec<String> {
    let lines = lines_within_limits(source).unwrap_or_default();
    match Format::of(&source.name, &lines) {
        Some(Format::Keepalived) => keepalived::scripts_named(&lines),
        _ => Vec::new(),
    }
}

/// Returns the paths of the files that one includes; their names may have a `*`.
pub fn included_by(source: &Source) -> Vec<String> {
    let lines = lines_within_limits(source).unwrap_or_default();
    match Format::of(&source.name, &lines) {
        Some(Format::Keepalived) => {
            keepalived::includes(&lines).map(|written| beside(&source.name, written)).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the path of a file that is named in another one.
pub(crate) fn beside(file: &str, written: &str) -> String {
    match file.rsplit_once('/').filter(|_| !written.starts_with('/')) {
        Some((folder, _)) => format!("{folder}/{written}"),
        None => written.to_owned(),
    }
}

/// Says whether a name is one that a pattern with a `*` means.
pub fn is_meant(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => {
            name.len() >= start.len() + end.len() && name.starts_with(start) && name.ends_with(end)
        }
        None => pattern == name,
    }
}

/// Splits the files into lines. The error is the place and the reason of a refusal.
fn read_lines(sources: &[Source], plan: &mut Plan) -> Result<Vec<Vec<Line>>, (Place, String)> {
    let (mut bytes, mut lines_left) = (0, limits::LINES_MAX);
    let mut all = Vec::new();
    for source in sources {
        let refusal = |(line, text)| (Place { file: source.name.clone(), line }, text);
        bytes += source.bytes.len();
        if bytes > BYTES_MAX {
            let text = format!("the files exceed the limit of {} MiB", BYTES_MAX >> 20);
            return Err(refusal((0, text)));
        }
        if all.len() == FILES_MAX {
            return Err(refusal((0, format!("exceeds the limit of {FILES_MAX} files"))));
        }
        limits::check_text(&text::decode(&source.bytes).0, &mut lines_left).map_err(refusal)?;
        plan.at(&Place { file: source.name.clone(), line: 0 });
        all.push(text::lines(&source.name, &source.bytes, plan));
    }
    Ok(all)
}

/// Reads the files and tells their formats. The error is the place and the reason of a refusal.
fn read_files(sources: &[Source], plan: &mut Plan) -> Result<Vec<File>, (Place, String)> {
    let all = sources.iter().zip(read_lines(sources, plan)?);
    let all: Vec<_> =
        all.map(|(source, lines)| (source, Format::of(&source.name, &lines), lines)).collect();
    let keepalived = all.iter().filter(|(_, format, _)| *format == Some(Format::Keepalived));
    let includes: BTreeSet<String> = keepalived
        .flat_map(|(source, _, lines)| {
            keepalived::includes(lines).map(|written| beside(&source.name, written))
        })
        .collect();
    let (mut files, mut depth, mut seen) = (Vec::new(), 0, BTreeSet::new());
    for (source, format, lines) in all {
        let place = Place { file: source.name.clone(), line: 0 };
        if lines.iter().all(|line| line.text.trim().is_empty()) {
            plan.say(Kind::Unread, &place, "is empty");
            continue;
        }
        let is_included = format != Some(Format::Script)
            && includes.iter().any(|pattern| is_meant(pattern, &source.name));
        let Some(format) = is_included.then_some(Format::Keepalived).or(format) else {
            let text = "is none of ha.cf, haresources, authkeys, ldirectord.cf, keepalived.conf, lvs.cf and the text of 'crm configure show'";
            plan.say(Kind::Unread, &place, text);
            continue;
        };
        if format == Format::Keepalived {
            limits::check_nesting(&lines, &mut depth)
                .map_err(|(line, text)| (Place { line, ..place.clone() }, text))?;
        }
        for (format, lines) in format::apart(&source.name, format, lines) {
            if !is_included
                && format != Format::Script
                && Format::by_name(&source.name) != Some(format)
            {
                plan.say(Kind::Guessed, &place, format!("read as {}", format.title()));
            }
            // all nodes have the same copy of these files
            let is_shared = matches!(format, Format::HaResources | Format::Piranha | Format::Crmsh);
            if is_shared && !seen.insert(text::without_layout(&lines)) {
                plan.say(Kind::Left, &place, "is a copy of an earlier file");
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

/// Returns the commands that give the service of these files.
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
            plan.has_no_fencing(&file.place(0));
            if !plan.facts.has_cluster {
                let text = "form the cluster first: pcs cluster setup NAME NODE NODE";
                plan.say(Kind::Todo, &file.place(0), text);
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
        shared::share(&first.place(0), &mut plan);
    }
    plan.finish();
    plan
}

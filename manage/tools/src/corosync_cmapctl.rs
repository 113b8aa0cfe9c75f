//! `corosync-cmapctl`: shows the settings of `corosync.conf` and the membership as keys and values.

use std::fmt::Write as _;

use corosync_conf as conf;
use membership::core::beat::heartbeat_interval_ms;
use membership::core::overdue_ms;
use model::group::GroupStatus;
use model::{ExitCode, Paths};
use status::corosync_text::{self, CmapEntry, LinkTimers};

use client::live::Live;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "corosync-cmapctl";

const SPECS: [Spec; 12] = [
    ('b', "binary", Takes::Nothing),
    ('m', "map", Takes::Value),
    ('s', "set", Takes::Nothing),
    ('C', "clear", Takes::Value),
    ('p', "file", Takes::Value),
    ('d', "delete", Takes::Nothing),
    ('D', "delete-prefix", Takes::Nothing),
    ('g', "get", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('t', "track", Takes::Value),
    ('T', "track-prefix", Takes::Value),
    ('h', "help", Takes::Nothing),
];

/// Runs `corosync-cmapctl`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    let changing = ["set", "clear", "file", "delete", "delete-prefix"];
    if options.last_of(&changing).is_some() {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            format!(
                "{TOOL}: settings can only be changed in corosync.conf; apply them with `pcs \
                 cluster reload corosync`"
            ),
        ));
    }
    if options.last_of(&["track", "track-prefix"]).is_some() {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            format!("{TOOL}: tracking is not supported; use `systole events` to follow changes"),
        ));
    }
    let entries = match options.value("map") {
        None | Some("icmap") => settings(&group()?)?,
        Some("stats") => corosync_text::cmap_stats(&group()?),
        Some(map) => {
            return Err(ToolOutput::fail(
                ExitCode::Error,
                format!("{TOOL}: there is no map `{map}`; the maps are icmap and stats"),
            ));
        }
    };
    if options.has("get") { get(&options, &entries) } else { Ok(list(&options.words, &entries)) }
}

fn unavailable(cause: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(
        ExitCode::Error,
        format!("Failed to initialize the cmap API. Error CS_ERR_LIBRARY ({cause})"),
    )
}

/// Asks the node daemon for the membership.
fn group() -> Result<GroupStatus, ToolOutput> {
    let info = Live::connect(TOOL).and_then(|mut live| live.info()).map_err(unavailable)?;
    Ok(info.membership)
}

/// Returns the entries of the map `icmap`.
fn settings(group: &GroupStatus) -> Result<Vec<CmapEntry>, ToolOutput> {
    let file = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE)).corosync_conf();
    let name = file.display().to_string();
    let bytes = std::fs::read(&file)
        .map_err(|error| unavailable(format!("`{name}` can't be read: {error}")))?;
    let conf = conf::load(&bytes, &name).map_err(unavailable)?;
    let interval_ms = heartbeat_interval_ms(group.token_ms);
    let timers = LinkTimers { interval_ms, timeout_ms: overdue_ms(interval_ms) };
    Ok(corosync_text::cmap(&conf, group, timers))
}

fn list(prefixes: &[String], entries: &[CmapEntry]) -> ToolOutput {
    let wanted = |entry: &&CmapEntry| {
        prefixes.is_empty() || prefixes.iter().any(|prefix| entry.key.starts_with(prefix.as_str()))
    };
    ToolOutput::text(entries.iter().filter(wanted).fold(String::new(), |mut out, entry| {
        let _infallible = writeln!(out, "{entry}");
        out
    }))
}

fn get(options: &Options, entries: &[CmapEntry]) -> Result<ToolOutput, ToolOutput> {
    if options.words.is_empty() {
        return Err(ToolOutput::fail(ExitCode::Error, format!("{TOOL}: -g needs a key")));
    }
    let mut answer = ToolOutput::default();
    for key in &options.words {
        let entry = entries.iter().find(|entry| entry.key == *key);
        let _infallible = match entry {
            Some(entry) if options.has("quiet") => writeln!(answer.out, "{}", entry.value),
            Some(entry) => writeln!(answer.out, "{entry}"),
            None => {
                answer.code = Some(ExitCode::Error);
                writeln!(answer.err, "Can't get key {key}. Error CS_ERR_NOT_EXIST")
            }
        };
    }
    Ok(answer)
}

const USAGE: &str = "\
usage:  corosync-cmapctl [-m icmap|stats] [-q] [-g key...] | [prefix...]

Display all keys:                  corosync-cmapctl
Display keys with a prefix:        corosync-cmapctl nodelist.
Display some keys:                 corosync-cmapctl -g totem.cluster_name
Display their values only:         corosync-cmapctl -q -g totem.cluster_name
Display the state of the links:    corosync-cmapctl -m stats

Keys are not changed here: -s, -d, -D, -p and -C are refused.
";

#[cfg(test)]
mod tests {
    use model::ExitCode;
    use status::corosync_text::CmapEntry;

    use super::super::options::Options;
    use super::{SPECS, get, list};

    fn entries() -> Vec<CmapEntry> {
        [("nodelist.node.0.ring0_addr", "ser1"), ("totem.cluster_name", "c")]
            .map(|(key, value)| CmapEntry { key: key.into(), kind: "str", value: value.into() })
            .into()
    }

    #[test]
    fn keys_are_listed_by_prefix_and_fetched_by_name() {
        let listed = list(&["nodelist.".to_owned()], &entries());
        assert_eq!(listed.out, "nodelist.node.0.ring0_addr (str) = ser1\n");
        let words = ["-qg", "totem.cluster_name", "nope"].map(str::to_owned);
        let answer = get(&Options::parse(&words, &SPECS).unwrap(), &entries()).unwrap();
        assert_eq!(answer.out, "c\n");
        assert_eq!(answer.err, "Can't get key nope. Error CS_ERR_NOT_EXIST\n");
        assert_eq!(answer.code, Some(ExitCode::Error));
    }
}

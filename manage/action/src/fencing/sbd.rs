//! The actions that enable and disable sbd on all nodes.

use std::collections::BTreeMap;

use pcs::cluster::sbd_settings::{PerNode, SbdRequest};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("stonith", "sbd enable", parse_enable, "[watchdog=<path>[@<node>]]... [device=<path>[@<node>]]... [<SBD option>=<value>]... [--no-watchdog-validation] [--skip-offline]", "Enable SBD on all nodes, from the next start of the cluster on").also("--force --request-timeout="),
    command("stonith", "sbd disable", parse_disable, "[--skip-offline]", "Disable SBD on all nodes, from the next start of the cluster on").also("--request-timeout="),
];

/// Makes sbd guard all nodes from the next start of the cluster on.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SbdEnable {
    pub watchdog: Option<String>,
    #[serde(default)]
    pub devices: Vec<String>,
    /// The watchdog of each node that has another one.
    #[serde(default)]
    pub node_watchdogs: BTreeMap<String, String>,
    /// The disks of each node that has other paths for them.
    #[serde(default)]
    pub node_devices: BTreeMap<String, Vec<String>>,
    /// The `SBD_*` options.
    #[serde(default)]
    pub options: Options,
    /// `true` to accept a watchdog that sbd does not support.
    #[serde(default)]
    pub skip_watchdog_check: bool,
}

/// Parses `watchdog=PATH[@NODE]`, `device=PATH[@NODE]` and SBD options.
fn parse_enable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (mut action, mut options) = (SbdEnable::default(), Vec::new());
    for word in words {
        let Some((name @ ("watchdog" | "device"), value)) = word.split_once('=') else {
            options.push(word.clone());
            continue;
        };
        let (path, node) =
            value.split_once('@').map_or((value, None), |(path, node)| (path, Some(node)));
        let (path, mut former) = (path.to_owned(), None);
        match (name, node) {
            ("device", None) => action.devices.push(path),
            ("device", Some(node)) => {
                action.node_devices.entry(node.to_owned()).or_default().push(path)
            }
            (_, None) => former = action.watchdog.replace(path),
            (_, Some(node)) => former = action.node_watchdogs.insert(node.to_owned(), path),
        }
        if former.is_some() {
            let owner = node.map_or_else(|| ".".to_owned(), |node| format!(" for node '{node}'"));
            return fail(format!("Multiple watchdog definitions{owner}"));
        }
    }
    let (options, skip_watchdog_check) =
        (words::options(&options)?, input.has("--no-watchdog-validation"));
    Ok(SbdEnable { options, skip_watchdog_check, ..action }.into())
}

impl SbdEnable {
    pub fn settings(&self) -> SbdRequest {
        let named =
            self.node_watchdogs.iter().map(|(node, path)| (node.clone(), Some(path.clone())));
        SbdRequest {
            watchdogs: PerNode { all: self.watchdog.clone(), named: named.collect() },
            disks: PerNode { all: self.devices.clone(), named: self.node_devices.clone() },
            options: self.options.to_vec(),
        }
    }
}

/// Appends `name=PATH[@NODE]` for the paths of a watchdog or of disks.
pub(crate) fn with_paths<'p>(
    line: CommandLine,
    (field, name): (&str, &str),
    paths: impl IntoIterator<Item = &'p String>,
    node: Option<&String>,
) -> CommandLine {
    let line = node.iter().fold(line, |line, node| line.check_name(field, node));
    let suffix = node.map(|node| format!("@{node}")).unwrap_or_default();
    paths.into_iter().fold(line, |line, path| {
        let is_valid = path.starts_with("/dev/") && !path.contains('@') && !path.contains("..");
        line.require(is_valid, field, "Use the path of a device below /dev.")
            .pair(name, &format!("{path}{suffix}"))
    })
}

impl Definition for SbdEnable {
    fn title(&self) -> String {
        "Enable SBD".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        let mut line =
            with_paths(pcs("stonith sbd enable"), ("watchdog", "watchdog"), &self.watchdog, None);
        for (node, path) in &self.node_watchdogs {
            line = with_paths(line, ("node_watchdogs", "watchdog"), [path], Some(node));
        }
        line = with_paths(line, ("devices", "device"), &self.devices, None);
        for (node, paths) in &self.node_devices {
            line =
                line.require(!paths.is_empty(), "node_devices", "At least one disk is required.");
            line = with_paths(line, ("node_devices", "device"), paths, Some(node));
        }
        line.pairs_except(&["watchdog", "device"], &self.options)
            .flag("--no-watchdog-validation", self.skip_watchdog_check)
    }
}

/// Disables sbd from the next start of the cluster on.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SbdDisable {}

fn parse_disable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[]| SbdDisable {}.into())
}

impl Definition for SbdDisable {
    fn title(&self) -> String {
        "Disable SBD".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("stonith sbd disable")
    }
}

//! The actions that fence nodes, and change how they are fenced.

mod levels;
mod sbd;

use pcs::stonith::disks::DiskChange;

pub use levels::{FenceLevelAdd, FenceLevelClear, FenceLevelDelete, Level};
pub(crate) use sbd::with_paths;
pub use sbd::{SbdDisable, SbdEnable};

use crate::prelude::*;

pub(crate) const TABLES: &[&[Command]] = &[COMMANDS, levels::COMMANDS, sbd::COMMANDS];

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("stonith", "fence", parse_fence, "<node> [--off]", "Fence a node").also("-f"),
    command("stonith", "confirm", parse_confirm, "<node> [--force]", "Confirm that a node is off; if it is not, data can be damaged").also("--yes"),
    command("stonith", "history cleanup", parse_history_cleanup, "[<node>]", "Clear the fencing history").also("--output-format="),
    command("stonith", "update-scsi-devices", parse_disks, "<id> set <path>... | [add <path>...] [delete|remove <path>...] [--skip-offline]", "Change the disks of fence_scsi or fence_mpath while resources run on them").also("--request-timeout="),
];

/// Reboots a node through its fence device, or switches it off.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeFence {
    pub node: String,
    #[serde(default)]
    pub off: bool,
}

fn parse_fence(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if !input.has("--plan") {
        input.refuse(&["--if-version", "-f"], false)?;
    }
    input.exactly(words).map(|[node]| NodeFence { node, off: input.has("--off") }.into())
}

impl Definition for NodeFence {
    fn title(&self) -> String {
        if self.off { format!("Switch {} off", self.node) } else { format!("Fence {}", self.node) }
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("stonith fence").name("node", &self.node).flag("--off", self.off)
    }
}

/// Declares that a node is off. If it still runs, data can be damaged. It is refused, also with
/// `force`, if the node evidently runs the cluster.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeConfirmOff {
    pub node: String,
}

fn parse_confirm(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node]| NodeConfirmOff { node }.into())
}

impl Definition for NodeConfirmOff {
    fn title(&self) -> String {
        format!("Confirm that {} is off", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("stonith confirm").name("node", &self.node)
    }
}

/// Forgets the past fencings of one node or of all.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceHistoryCleanup {
    pub node: Option<String>,
}

fn parse_history_cleanup(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    match words {
        [] | [_] => Ok(FenceHistoryCleanup { node: words.first().cloned() }.into()),
        _ => input.usage_of("history "),
    }
}

impl Definition for FenceHistoryCleanup {
    fn title(&self) -> String {
        self.node.as_ref().map_or("Forget all fencings".to_owned(), |node| {
            format!("Forget the fencings of {node}")
        })
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("stonith history cleanup").names("node", &self.node)
    }
}

/// Runs the `monitor` action of a fence device on this node. No node is fenced.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceDeviceTest {
    pub device: String,
}

impl Definition for FenceDeviceTest {
    fn title(&self) -> String {
        format!("Test {}", self.device)
    }

    fn print(&self, _: &Element) -> CommandLine {
        CommandLine::new("stonith_admin", "--query").name("device", &self.device)
    }
}

/// Changes the disks of a `fence_scsi` or `fence_mpath` device without restarting resources.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceDisksUpdate {
    pub device: String,
    /// The new list of disks. It excludes `add` and `remove`.
    #[serde(default)]
    pub set: Vec<String>,
    #[serde(default)]
    pub add: Vec<String>,
    #[serde(default)]
    pub remove: Vec<String>,
}

fn parse_disks(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (device, rest) = input.first(words)?;
    let Some(DiskChange { set, add, remove }) = DiskChange::read(rest) else {
        return input.usage();
    };
    Ok(FenceDisksUpdate { device, set, add, remove }.into())
}

impl Definition for FenceDisksUpdate {
    fn title(&self) -> String {
        format!("Change the disks of {}", self.device)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_clear = self.set.is_empty() != (self.add.is_empty() && self.remove.is_empty());
        let line = pcs("stonith update-scsi-devices").name("device", &self.device);
        let line = line.require(is_clear, "set", "Give either 'set', or 'add' and 'remove'.");
        let lists = [("set", &self.set), ("add", &self.add), ("remove", &self.remove)];
        let line = line.reserving(&["set", "add", "delete", "remove"]);
        lists.into_iter().fold(line, |line, (key, disks)| line.list(key, key, disks))
    }
}

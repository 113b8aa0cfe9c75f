//! The actions that add, remove and rename the nodes of a cluster.

use super::setup::started;
use crate::fencing::with_paths;
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("cluster", "node add", parse_add, "<node> [addr=<address>]... [watchdog=<path>] [device=<path>]... [--no-watchdog-validation] [--arbitrator] [--start [--wait[=<n>]]] [--enable] [--force] [--skip-offline]", "Add a node, with SBD if the other nodes have it. An --arbitrator only votes and stores the configuration: it runs no resources, and needs no agents and no fencing").also("--request-timeout= --plan"),
    command("cluster", "node delete|node remove", parse_remove, "<node>... [--force] [--skip-offline]", "Remove nodes").also("--request-timeout= --plan"),
    command("cluster", "node clear", parse_clear, "<node>", "Delete the entries of a removed node from the configuration").also("--force"),
    command("cluster", "node rename-cib", parse_rename_in_cib, "<old> <new>", "Rename a node in the configuration").also("-f --force"),
    command("cluster", "node rename-corosync", parse_rename_in_corosync, "<old> <new> [--skip-offline]", "Rename a node in corosync.conf, while the cluster is stopped").also("--force --request-timeout="),
];

/// Adds an authenticated host to the cluster, and starts the cluster there.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeAdd {
    pub node: String,
    /// One address for each link. Empty uses the address of the authentication.
    #[serde(default)]
    pub addresses: Vec<String>,
    /// The node only votes and stores the configuration, and never runs resources.
    #[serde(default)]
    pub arbitrator: bool,
    /// The node's watchdog, if the cluster uses sbd.
    pub watchdog: Option<String>,
    /// The node's paths of sbd's disks.
    #[serde(default)]
    pub devices: Vec<String>,
    /// `true` to accept a watchdog that sbd does not support.
    #[serde(default)]
    pub skip_watchdog_check: bool,
    #[serde(default)]
    pub no_start: bool,
    #[serde(default)]
    pub no_enable: bool,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (node, options) = input.first(words)?;
    let mut action = NodeAdd {
        node,
        arbitrator: input.has("--arbitrator"),
        skip_watchdog_check: input.has("--no-watchdog-validation"),
        no_start: !input.has("--start"),
        no_enable: !input.has("--enable"),
        ..Default::default()
    };
    for option in options {
        match option.split_once('=') {
            Some(("addr", address)) => action.addresses.push(address.to_owned()),
            Some(("device", disk)) => action.devices.push(disk.to_owned()),
            Some(("watchdog", path)) => action.watchdog = Some(path.to_owned()),
            Some((name, _)) => {
                return fail(format!("Unknown options '{name}' for node '{}'", action.node));
            }
            None => return fail(format!("missing value of '{option}' option")),
        }
    }
    Ok(action.into())
}

impl Definition for NodeAdd {
    fn title(&self) -> String {
        format!("Add the {} {}", if self.arbitrator { "arbitrator" } else { "node" }, self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("cluster node add")
            .hosts("node", [&self.node])
            .addresses("addresses", &self.addresses);
        let line = with_paths(line, ("watchdog", "watchdog"), &self.watchdog, None);
        let line = with_paths(line, ("devices", "device"), &self.devices, None);
        let line = line
            .flag("--arbitrator", self.arbitrator)
            .flag("--no-watchdog-validation", self.skip_watchdog_check);
        started(line, self.no_start, self.no_enable)
    }
}

/// Stops the cluster on nodes, and removes them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeRemove {
    pub node: Names,
}

fn parse_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(NodeRemove { node: input.some(words)?.into() }.into())
}

impl Definition for NodeRemove {
    fn title(&self) -> String {
        format!("Remove {}", title::the("node", &self.node))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node remove").some_names("node", &self.node)
    }
}

/// Deletes the entries of a removed node from the configuration and the status.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeClear {
    pub node: String,
}

fn parse_clear(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node]| NodeClear { node }.into())
}

impl Definition for NodeClear {
    fn title(&self) -> String {
        format!("Delete the entries of {}", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node clear").name("node", &self.node)
    }
}

/// Renames a node in constraints, rules and fencing levels.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeRenameInCib {
    pub node: String,
    pub new_name: String,
}

fn parse_rename_in_cib(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node, new_name]| NodeRenameInCib { node, new_name }.into())
}

impl Definition for NodeRenameInCib {
    fn title(&self) -> String {
        format!("Rename {} to {} in the configuration", self.node, self.new_name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node rename-cib").name("node", &self.node).name("new_name", &self.new_name)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        pcs::rename::rename_node(env, &self.node, &self.new_name)
    }
}

/// Renames a node in corosync.conf on all nodes. The cluster must be stopped.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeRenameInCorosync {
    pub node: String,
    pub new_name: String,
}

fn parse_rename_in_corosync(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node, new_name]| NodeRenameInCorosync { node, new_name }.into())
}

impl Definition for NodeRenameInCorosync {
    fn title(&self) -> String {
        format!("Rename {} to {} in corosync.conf", self.node, self.new_name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node rename-corosync")
            .name("node", &self.node)
            .hosts("new_name", [&self.new_name])
    }
}

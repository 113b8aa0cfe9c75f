//! The actions that change the settings of nodes.

use pcs::{node, property};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("node", "attribute", parse_attributes, "[<node> [<name>=<value>...]] [--name=<name>] [--output-format=cmd|json|text]", "Show or change the attributes of nodes").also("-f --force").when(has_values),
    command("node", "utilization", parse_utilization, "[<node> [<name>=<value>...]] [--name=<name>] [--output-format=cmd|json|text]", "Show or change the capacity of nodes").also("-f").when(has_values),
    command("node", "standby", NodeStandby::parse, SWITCH, "Move all resources off nodes").also("-f"),
    command("node", "unstandby", NodeUnstandby::parse, SWITCH, "Let nodes run resources again").also("-f"),
    command("node", "maintenance", NodeMaintenance::parse, SWITCH, "Stop managing the resources on nodes").also("-f"),
    command("node", "unmaintenance", NodeUnmaintenance::parse, SWITCH, "Manage the resources on nodes again").also("-f"),
    command("cluster", "standby", NodeStandby::parse, SWITCH, "").also("-f").deprecated("'pcs cluster standby' is now 'pcs node standby'; the old spelling still works"),
    command("cluster", "unstandby", NodeUnstandby::parse, SWITCH, "").also("-f").deprecated("'pcs cluster unstandby' is now 'pcs node unstandby'; the old spelling still works"),
];

const SWITCH: &str = "[--all | <node>...] [--wait[=<n>]] [--force]";

/// Defines an action that sets `$attribute` of nodes to `$value`.
macro_rules! switch {
    ($(#[$doc:meta])* $kind:ident, $command:literal, $attribute:literal = $value:literal, $title:literal) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub struct $kind {
            /// Required unless `all` is set.
            #[serde(default)]
            pub node: Names,
            /// `true` for all nodes that can run resources.
            #[serde(default)]
            pub all: bool,
        }

        impl $kind {
            pub fn of(node: impl Into<Names>) -> Self {
                Self { node: node.into(), all: false }
            }

            /// Without nodes and `--all`, the caller must fill in the local node.
            fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
                check_switch(input, words)?;
                Ok(Self { node: words.into(), all: input.has("--all") }.into())
            }
        }

        impl Definition for $kind {
            fn title(&self) -> String {
                format!($title, names(&*self.node, "nodes"))
            }

            fn print(&self, _: &Element) -> CommandLine {
                let is_clear = self.all == self.node.is_empty();
                let line = pcs($command).require(is_clear, "node", "Give either nodes or 'all'.");
                line.names("node", &*self.node).flag("--all", self.all)
            }

            fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
                let nodes = if self.all { node::all_names(&env.cib) } else { self.node.to_vec() };
                node::set_attribute(env, &nodes, $attribute, $value)
            }
        }
    };
}

switch! {
    /// Moves all resources off nodes.
    NodeStandby, "node standby", "standby" = "on", "Put {} in standby"
}
switch! {
    /// Lets nodes run resources again.
    NodeUnstandby, "node unstandby", "standby" = "", "End the standby of {}"
}
switch! {
    /// Makes the cluster leave the resources of nodes as they are.
    NodeMaintenance, "node maintenance", "maintenance" = "on", "Put {} in maintenance"
}
switch! {
    /// Lets the cluster manage the resources of nodes again.
    NodeUnmaintenance, "node unmaintenance", "maintenance" = "", "End the maintenance of {}"
}

fn check_switch(input: &Input<'_>, words: &[String]) -> Parsed {
    if input.has("-f") {
        // A change of a file is never refused, so there is nothing to force.
        input.refuse(&["--force"], false)?;
    }
    match (input.has("--all"), words) {
        (true, [_, ..]) => fail("Cannot specify both --all and a list of nodes."),
        (false, []) if input.has("-f") => fail("Node(s) must be specified if -f is used"),
        _ => Ok(()),
    }
}

fn has_values(words: &[String]) -> bool {
    words.len() > 1
}

/// Parses `NODE NAME=VALUE…`, and refuses the options that are only for showing values.
fn parse_values(input: &Input<'_>, words: &[String]) -> Parsed<(String, Options)> {
    if input.has("--name") || (input.has("--output-format") && !input.has("--plan")) {
        return input.usage();
    }
    let (node, rest) = input.first(words)?;
    Ok((node, words::options(rest)?))
}

/// Sets permanent attributes of a node.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeAttributes {
    pub node: String,
    pub attributes: Options,
}

fn parse_attributes(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (node, attributes) = parse_values(input, words)?;
    Ok(NodeAttributes { node, attributes }.into())
}

impl Definition for NodeAttributes {
    fn title(&self) -> String {
        title::change(&self.attributes, "attributes", &self.node)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.attributes.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("node attribute").name("node", &self.node).pairs(&self.attributes)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        node::change_attributes(env, &self.node, &self.attributes, force)
    }
}

/// Sets the capacity of a node.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeUtilization {
    pub node: String,
    pub utilization: Options,
}

fn parse_utilization(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (node, utilization) = parse_values(input, words)?;
    Ok(NodeUtilization { node, utilization }.into())
}

impl Definition for NodeUtilization {
    fn title(&self) -> String {
        format!("Change the capacity of {}", self.node)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        self.utilization.is_empty().then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("node utilization").name("node", &self.node).pairs(&self.utilization)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        property::warn_of_utilization(env);
        node::change_utilization(env, &self.node, &self.utilization)
    }
}

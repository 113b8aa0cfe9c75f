//! The actions that start, stop, enable and destroy a cluster on its hosts.

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("cluster", "start", ClusterStart::parse, "[--all | <node>...] [--wait[=<n>]] [--request-timeout=<seconds>]", "Start the cluster here, on some nodes or on all").also("--force --plan"),
    // Ansible passes `--wait`. It has no effect, because the command always waits.
    command("cluster", "stop", ClusterStop::parse, "[--all | <node>...] [--request-timeout=<seconds>] [--force]", "Stop the cluster here, on some nodes or on all").also("--pacemaker --corosync --plan --wait"),
    command("cluster", "enable", ClusterEnable::parse, "[--all | <node>...]", "Start the cluster at boot").also("--request-timeout="),
    command("cluster", "disable", ClusterDisable::parse, "[--all | <node>...]", "Do not start the cluster at boot").also("--request-timeout="),
    command("cluster", "destroy", parse_destroy, "[--all] [--yes] [--force]", "Stop the cluster, and delete its configuration and keys on this host or on all").also("--request-timeout= --plan"),
];

/// Defines an action on the cluster software of some nodes.
macro_rules! on_nodes {
    ($(#[$doc:meta])* $kind:ident, $command:literal, $title:literal, waits: $waits:literal) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub struct $kind {
            pub nodes: Vec<String>,
            /// `true` for this host alone, which need not be authenticated.
            #[serde(skip)]
            pub is_local: bool,
        }

        impl $kind {
            pub fn of(nodes: Vec<String>) -> Self {
                Self { nodes, is_local: false }
            }

            fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
                if input.has("--all") && !words.is_empty() {
                    return fail("Cannot specify both --all and a list of nodes.");
                }
                Ok(Self { nodes: words.to_vec(), is_local: words.is_empty() && !input.has("--all") }.into())
            }
        }

        impl Definition for $kind {
            fn title(&self) -> String {
                format!($title, if self.is_local { "this node".into() } else { names(&self.nodes, "nodes") })
            }

            fn print(&self, _: &Element) -> CommandLine {
                let line = pcs($command).hosts("nodes", &self.nodes);
                line.flag("--all", self.nodes.is_empty() && !self.is_local).flag("--wait", $waits)
            }
        }
    };
}

on_nodes! {
    /// Starts the cluster on the given nodes, or on all if the list is empty.
    ClusterStart, "cluster start", "Start the cluster on {}", waits: true
}
on_nodes! {
    /// Stops the cluster on the given nodes, or on all if the list is empty.
    ClusterStop, "cluster stop", "Stop the cluster on {}", waits: false
}
on_nodes! {
    /// Makes the cluster start at boot on the given nodes, or on all if the list is empty.
    ClusterEnable, "cluster enable", "Start at boot on {}", waits: false
}
on_nodes! {
    /// Keeps the cluster from starting at boot on the given nodes, or on all if the list is empty.
    ClusterDisable, "cluster disable", "Do not start at boot on {}", waits: false
}

/// Stops the cluster and deletes its configuration on all nodes. `name` must be its name.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterDestroy {
    pub name: String,
    /// `true` for this host alone.
    #[serde(skip)]
    pub is_local: bool,
}

/// The command has no name. It asks for a confirmation instead.
fn parse_destroy(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input
        .exactly(words)
        .map(|[]| ClusterDestroy { name: String::new(), is_local: !input.has("--all") }.into())
}

impl Definition for ClusterDestroy {
    fn title(&self) -> String {
        format!("Destroy the cluster {}", self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster destroy").flag("--all", !self.is_local)
    }
}

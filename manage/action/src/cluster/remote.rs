//! The actions that add and remove remote and guest nodes.

use pcs::remote::{self, NewRemote};
use pcs::resource::create::Request;

use crate::Operation;
use crate::prelude::*;
use crate::resource::operations;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("cluster", "node add-remote", parse_add_remote, "<name> [<address>] [options] [op ...] [meta ...] [--no-default-ops] [--wait[=<n>]] [--force] [--skip-offline]", "Add a remote node").also(OTHERS),
    command("cluster", "node add-guest", parse_add_guest, "<name> <resource id> [options] [--wait[=<n>]] [--force] [--skip-offline]", "Make a resource a guest node").also(OTHERS),
    command("cluster", "node delete-remote|node remove-remote", parse_remove_remote, "<name | address> [--wait[=<n>]] [--force] [--skip-offline]", "Remove a remote node").also(OTHERS),
    command("cluster", "node delete-guest|node remove-guest", parse_remove_guest, "<name | address | resource id> [--wait[=<n>]] [--force] [--skip-offline]", "Make a guest node a plain resource").also(OTHERS),
];

const OTHERS: &str = "-f --corosync_conf= --request-timeout=";

/// Adds an authenticated host as a remote node, and starts its executor.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RemoteAdd {
    pub node: String,
    /// The default is the address of the authentication.
    pub address: Option<String>,
    /// The parameters of the connection, such as `reconnect_interval`.
    #[serde(default)]
    pub parameters: Options,
    #[serde(default)]
    pub operations: Vec<Operation>,
    #[serde(default)]
    pub meta: Options,
    /// `true` to leave out the operations that the agent recommends, except its monitor.
    #[serde(default)]
    pub no_default_operations: bool,
}

fn parse_add_remote(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (node, rest) = input.first(words)?;
    let sections = Sections::split(rest, &["op", "meta"]);
    let (address, parameters) = words::optional_name(&sections.first);
    let parameters = words::options(parameters)?;
    let operations = operations::parse_all(input, &sections.each("op"))?;
    let (meta, no_default_operations) = (sections.options("meta")?, input.has("--no-default-ops"));
    Ok(RemoteAdd { node, address, parameters, operations, meta, no_default_operations }.into())
}

impl RemoteAdd {
    /// Adds the connection to the configuration. `default_address` is that of the authentication.
    pub fn add(&self, env: &mut Environment<'_>, default_address: &str, force: bool) -> Outcome {
        let request = Request {
            id: self.node.clone(),
            parameters: self.parameters.to_vec(),
            operations: self.operations.iter().map(Operation::to_pairs).collect(),
            meta: self.meta.to_vec(),
            no_advised_operations: self.no_default_operations,
            force,
            ..Request::default()
        };
        remote::add_remote(
            env,
            NewRemote { name: &self.node, default_address },
            self.address.as_deref(),
            &request,
        )
    }
}

impl Definition for RemoteAdd {
    fn title(&self) -> String {
        format!("Add the remote node {}", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line =
            pcs("cluster node add-remote").name("node", &self.node).reserving(&["op", "meta"]);
        let line = operations::with_all(
            line.hosts("address", &self.address).pairs(&self.parameters),
            &self.operations,
        );
        line.section("meta", &self.meta).flag("--no-default-ops", self.no_default_operations)
    }
}

/// Makes the machine that a resource runs a guest node. That machine must be authenticated.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GuestAdd {
    pub node: String,
    pub resource: String,
    /// Options such as `remote-addr`.
    #[serde(default)]
    pub options: Options,
}

fn parse_add_guest(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [node, resource, rest @ ..] = words else { return input.usage() };
    Ok(GuestAdd { node: node.clone(), resource: resource.clone(), options: words::options(rest)? }
        .into())
}

impl GuestAdd {
    /// Adds the node to the configuration. `default_address` is that of the authentication.
    pub fn add(&self, env: &mut Environment<'_>, default_address: &str) -> Outcome {
        remote::add_guest(
            env,
            NewRemote { name: &self.node, default_address },
            &self.resource,
            &self.options,
        )
    }
}

impl Definition for GuestAdd {
    fn title(&self) -> String {
        format!("Add the guest node {}", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node add-guest")
            .name("node", &self.node)
            .name("resource", &self.resource)
            .pairs(&self.options)
    }
}

/// Moves all resources off a remote node, removes it, and stops its executor.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RemoteRemove {
    /// The name or the address of the node.
    pub node: String,
}

fn parse_remove_remote(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node]| RemoteRemove { node }.into())
}

impl Definition for RemoteRemove {
    fn title(&self) -> String {
        format!("Remove the remote node {}", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node remove-remote").name("node", &self.node)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        remote::remove_remote(env, &self.node, force)
    }
}

/// Moves all resources off a guest node, and makes it a plain resource.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GuestRemove {
    /// The name or the address of the node, or the id of its resource.
    pub node: String,
}

fn parse_remove_guest(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[node]| GuestRemove { node }.into())
}

impl Definition for GuestRemove {
    fn title(&self) -> String {
        format!("Remove the guest node {}", self.node)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster node remove-guest").name("node", &self.node)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        remote::remove_guest(env, &self.node, force)
    }
}

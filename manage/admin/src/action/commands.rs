//! The `pcs` commands that are equivalent to actions. Building them also validates the names.

use cib::Element;
use cib::secrets::PrivateParameters;
use model::secret;
use pcs::cluster::protocol::SUPERUSER;

use super::clauses::{
    CREATE_KEYWORDS, holder, in_group, on_node, order_side, started, with_operation, with_paths,
    with_sets, without_name,
};
use super::command_line::CommandLine;
use super::error::ActionError;
use super::kinds::{Action, Operation};
use super::lookup::{self, FENCE_STANDARD};

/// The inputs that the commands of an action depend on.
#[derive(Debug)]
pub(super) struct Commands<'a> {
    /// The CIB before the action.
    pub(super) cib: &'a Element,
    /// The parameters that the agents of the change mark as secret.
    pub(super) private: &'a PrivateParameters,
    pub(super) force: bool,
}

impl<'a> Commands<'a> {
    /// Returns the commands of an action, with secrets masked.
    ///
    /// # Errors
    /// Returns an error if a name is malformed, or if `pcs` would read it as an option or keyword.
    pub(super) fn of(&self, action: &Action) -> Result<Vec<String>, ActionError> {
        let all = match action {
            Action::OperationUpdate { resource, operation } => {
                self.update_operation(resource, operation)
            }
            Action::AclAssign { name, is_group, roles }
                if lookup::has_acl_entry(self.cib, name, *is_group) =>
            {
                let assign = |role: &String| {
                    let command = self.pcs("acl role assign").name("roles", role).keyword("to");
                    command.keyword(holder(*is_group)).name("name", name)
                };
                roles.iter().map(assign).collect()
            }
            // `pcs resource clear` refuses fence devices.
            Action::ResourceClear { resource, node }
                if lookup::is_fence_device(self.cib, resource) =>
            {
                let ids = lookup::move_constraints(self.cib, resource, node.as_deref());
                ids.into_iter().map(|id| self.command(&Action::ConstraintDelete { id })).collect()
            }
            _ if action.is_empty() => Vec::new(),
            _ => vec![self.command(action)],
        };
        all.into_iter().map(CommandLine::finish).collect()
    }

    fn pcs(&self, subcommand: &str) -> CommandLine<'a> {
        CommandLine::new(subcommand, self.private)
    }

    /// Begins a command that accepts `--force`.
    fn forceable(&self, subcommand: &str) -> CommandLine<'a> {
        self.pcs(subcommand).flag("--force", self.force)
    }

    /// Begins a command of `pcs resource` or `pcs stonith`, whichever accepts the resource.
    fn on(&self, verb: &str, resource: &str) -> CommandLine<'a> {
        let area = if lookup::is_fence_device(self.cib, resource) { "stonith" } else { "resource" };
        self.pcs(&format!("{area} {verb}")).name("resource", resource)
    }

    /// Begins a command that exists only in `pcs resource`.
    fn resource(&self, verb: &str, resource: &str) -> CommandLine<'a> {
        self.pcs(&format!("resource {verb}")).name("resource", resource)
    }

    fn command(&self, action: &Action) -> CommandLine<'a> {
        let force = self.force;
        let switch = |verb: &str, node| self.forceable(&format!("node {verb}")).name("node", node);
        let cluster = |verb: &str, nodes: &[String]| {
            let command = self.pcs(&format!("cluster {verb}")).hosts("nodes", nodes);
            command.flag("--all", nodes.is_empty())
        };
        let server = |verb: &str, director, server: &str| {
            let command = self.pcs(&format!("director {verb}")).name("director", director);
            command
                .require(!server.is_empty(), "server", "A server is required.")
                .text("server", server)
        };
        match action {
            Action::NodeStandby { node } => switch("standby", node),
            Action::NodeUnstandby { node } => switch("unstandby", node),
            Action::NodeMaintenance { node } => switch("maintenance", node),
            Action::NodeUnmaintenance { node } => switch("unmaintenance", node),
            Action::NodeAttributes { node, attributes } => {
                switch("attribute", node).pairs(attributes)
            }
            Action::NodeUtilization { node, utilization } => {
                self.pcs("node utilization").name("node", node).pairs(utilization)
            }
            Action::NodeFence { node, off } => {
                self.pcs("stonith fence").name("node", node).flag("--off", *off)
            }
            Action::NodeConfirmOff { node } => self.forceable("stonith confirm").name("node", node),
            Action::QuorumUnblock { nodes } => {
                let command = self.pcs("quorum unblock");
                nodes.iter().fold(command, |all, one| all.check_name("nodes", one))
            }
            Action::QuorumRecover { nodes } => {
                self.pcs("quorum recover").some_names("nodes", nodes)
            }
            Action::NodeAdd { node, addresses, arbitrator } => {
                let command = self.forceable("cluster node add").hosts("node", [node]);
                let command =
                    addresses.iter().fold(command, |all, one| all.check_host("addresses", one));
                let command = command.each("addr", addresses).flag("--arbitrator", *arbitrator);
                started(command.flag("--skip-offline", force))
            }
            Action::NodeRemove { node } => self
                .forceable("cluster node remove")
                .name("node", node)
                .flag("--skip-offline", force),
            Action::HostAuthenticate { host, address, password } => {
                let command = self.pcs("host auth").hosts("host", [host]);
                let command =
                    address.iter().fold(command, |all, one| all.check_host("address", one));
                let command =
                    command.require(!password.is_empty(), "password", "A password is required.");
                command.each("addr", address).flag(&format!("-u {SUPERUSER}"), true)
            }
            Action::ClusterSetup { name, nodes } => {
                let command = self.forceable("cluster setup").name("name", name);
                started(command.reserving(&["transport", "totem", "quorum"]).hosts("nodes", nodes))
            }
            Action::ClusterStart { nodes } => cluster("start", nodes).flag("--wait", true),
            Action::ClusterStop { nodes } => cluster("stop", nodes).flag("--force", force),
            Action::ClusterEnable { nodes } => cluster("enable", nodes),
            Action::ClusterDisable { nodes } => cluster("disable", nodes),
            Action::ClusterSync {} => self.pcs("cluster sync").flag("--skip-offline", force),
            Action::ClusterDestroy { .. } => cluster("destroy", &[]).flag("--force", force),
            Action::ClusterProperties { properties } => {
                self.forceable("property set").pairs(properties)
            }
            Action::ResourceDefaults { meta } => {
                self.forceable("resource defaults update").pairs(meta)
            }
            Action::ClusterApply { configuration } => {
                let is_json = crate::desired::is_json(configuration);
                self.pcs("apply").keyword(if is_json {
                    "configuration.json"
                } else {
                    "configuration.xml"
                })
            }
            Action::ClusterImport { files, addresses, .. } => {
                let command = self.forceable("import").flag("--apply", true);
                let command = addresses.iter().fold(command, |command, (address, node)| {
                    command
                        .check_host("addresses", node)
                        .check_host("addresses", address)
                        .text("addresses", &format!("{node}={address}"))
                });
                files.iter().fold(command, |command, file| {
                    // `pcs import` reads `-` as standard input, and `pcs import help` prints help.
                    let is_syntax = file.name.starts_with('-') || file.name == "help";
                    let path = format!("{}{}", if is_syntax { "./" } else { "" }, file.name);
                    match &file.node {
                        Some(node) => command
                            .check_host("files", node)
                            .text("files", &format!("{node}={path}")),
                        None => command.text("files", &path),
                    }
                })
            }
            Action::ResourceCreate {
                resource,
                agent,
                parameters,
                meta,
                operations,
                group,
                disabled,
            } => {
                let command =
                    self.create(resource, agent).pairs(parameters).reserving(CREATE_KEYWORDS);
                let command = operations.iter().fold(command, |command, one| {
                    with_operation(command.keyword("op"), "operations", one)
                });
                let command = command.section("meta", meta).flag("--disabled", *disabled);
                in_group(command, agent, group.as_deref())
                    .flag("--agent-validation", true)
                    .flag("--force", force)
            }
            Action::ResourceUpdate { resource, parameters } => self
                .on("update", resource)
                .pairs(parameters)
                .flag("--agent-validation", true)
                .flag("--force", force),
            Action::ResourceMeta { resource, meta } => {
                self.on("meta", resource).pairs(meta).flag("--force", force)
            }
            Action::ResourceDescribe { resource, description } => {
                self.on("description", resource).text("description", description)
            }
            Action::ResourceUtilization { resource, utilization } => {
                self.resource("utilization", resource).pairs(utilization)
            }
            Action::OperationAdd { resource, operation } => {
                let command = self.on("op add", resource).name("operation", &operation.name);
                without_name(command, &operation.options).flag("--force", force)
            }
            Action::OperationUpdate { resource, operation } => {
                let command = self.on("update", resource).keyword("op").reserving(&["op", "meta"]);
                with_operation(command, "operation", operation).flag("--force", force)
            }
            Action::OperationDelete { id } => self.pcs("resource op delete").name("id", id),
            Action::ResourceDelete { resource } => {
                self.on("delete", resource).flag("--force", force)
            }
            Action::ResourceEnable { resource } => self.on("enable", resource),
            Action::ResourceDisable { resource } => {
                self.on("disable", resource).flag("--force", force)
            }
            Action::ResourceManage { resource } => self.resource("manage", resource),
            Action::ResourceUnmanage { resource } => self.resource("unmanage", resource),
            Action::ResourceRestart { resource, node } => {
                self.resource("restart", resource).names("node", node)
            }
            Action::ResourceMove { resource, node, promoted, keep } => {
                let verb = if *keep { "move-with-constraint" } else { "move" };
                self.resource(verb, resource).names("node", node).flag("--promoted", *promoted)
            }
            Action::ResourceBan { resource, node, promoted } => {
                self.resource("ban", resource).names("node", node).flag("--promoted", *promoted)
            }
            Action::ResourceClear { resource, node } => {
                self.resource("clear", resource).names("node", node)
            }
            Action::ResourceCleanup { resource: Some(resource), node } => {
                on_node(self.on("cleanup", resource), node)
            }
            Action::ResourceCleanup { resource: None, node } => {
                on_node(self.pcs("resource cleanup"), node)
            }
            Action::ResourceRefresh { resource, node } => {
                on_node(self.on("refresh", resource), node)
            }
            Action::ResourceClone { resource, promotable, meta } => {
                let verb = if *promotable { "promotable" } else { "clone" };
                self.resource(verb, resource).section("meta", meta).flag("--force", force)
            }
            Action::ResourceUnclone { resource } => self.resource("unclone", resource),
            Action::GroupAdd { group, resources } => self
                .pcs("resource group add")
                .name("group", group)
                .some_names("resources", resources),
            Action::GroupRemove { group, resources } => {
                self.pcs("resource ungroup").name("group", group).names("resources", resources)
            }
            Action::Location { resource, node, score } => {
                let (verb, score) = match score.strip_prefix('-') {
                    Some(positive) => ("avoids", positive),
                    None => ("prefers", score.as_str()),
                };
                let command = self.location(resource).keyword(verb).check_name("node", node);
                command.text("score", &format!("{node}={score}"))
            }
            Action::LocationRule { resource, rule, score } => {
                self.location(resource).keyword("rule").pair("score", score).text("rule", rule)
            }
            Action::Colocation { resource, with, score, role, with_role } => {
                let command = self.forceable("constraint colocation add").reserving(&["with"]);
                let command =
                    command.names("role", role).name("resource", resource).keyword("with");
                // After a role, `pcs` would read a resource with the name of a score as that score.
                let is_clear = with_role.is_none() || !pcs::options::is_score(with);
                let command =
                    command.require(is_clear, "with", "This name would be read as a score.");
                command.names("with_role", with_role).name("with", with).each("score", score)
            }
            Action::Order { first, then, first_action, then_action, options } => {
                let subcommands = &["then", "config", "show", "list", "set", "delete", "remove"];
                let command = self.forceable("constraint order");
                let command =
                    order_side(command, ("first", first), first_action.as_deref(), subcommands);
                let actions = &["then", "start", "stop", "promote", "demote"];
                order_side(command.keyword("then"), ("then", then), then_action.as_deref(), actions)
                    .pairs(options)
            }
            Action::ColocationSet { sets, score } => {
                let command = with_sets(self.forceable("constraint colocation"), sets);
                score
                    .iter()
                    .fold(command, |all, score| all.keyword("setoptions").pair("score", score))
            }
            Action::OrderSet { sets } => with_sets(self.forceable("constraint order"), sets),
            Action::ConstraintDelete { id } => self.pcs("constraint delete").name("id", id),
            // `pcs` has no command for this, so it is the only command of another program.
            Action::FenceDeviceTest { device } => {
                self.pcs("--query").of_program("stonith_admin").name("device", device)
            }
            Action::FenceLevelAdd { level, target, devices } => {
                let command = self.forceable("stonith level add").keyword(&level.to_string());
                command.text("target", target).some_names("devices", devices)
            }
            Action::FenceLevelDelete { level, target } => {
                let command = self.pcs("stonith level delete").keyword(&level.to_string());
                command.keyword("target").reserving(&["target", "stonith"]).text("target", target)
            }
            Action::FenceHistoryCleanup { node } => {
                self.pcs("stonith history cleanup").names("node", node)
            }
            Action::SbdEnable { watchdog, devices } => {
                let command = self.forceable("stonith sbd enable").flag("--skip-offline", force);
                with_paths(with_paths(command, "watchdog", watchdog), "devices", devices)
            }
            Action::SbdDisable {} => self.pcs("stonith sbd disable").flag("--skip-offline", force),
            Action::DirectorCreate { director, addresses, servers, options } => {
                let command = self.forceable("director create").name("director", director);
                command.some_names("addresses", addresses).each("server", servers).pairs(options)
            }
            Action::DirectorDelete { director } => {
                self.forceable("director delete").name("director", director)
            }
            Action::ServerAdd { director, server: new } => {
                server("server add", director, new).flag("--force", force)
            }
            Action::ServerRemove { director, server: name } => {
                server("server remove", director, name)
            }
            Action::ServerDrain { director, server: name } => server("drain", director, name),
            Action::ServerEnable { director, server: name } => server("enable", director, name),
            Action::AlertCreate { alert, path, options } => {
                let command = self.pcs("alert create").check_name("alert", alert).pair("id", alert);
                command.pair("path", path).section("options", options)
            }
            Action::AlertDelete { alert } => self.pcs("alert delete").name("alert", alert),
            Action::RecipientAdd { alert, value } => {
                let command = self.forceable("alert recipient add").name("alert", alert);
                command.pair("value", &secret::mask("recipient", value, false))
            }
            Action::RecipientDelete { id } => self.pcs("alert recipient delete").name("id", id),
            Action::TagCreate { tag, resources } => {
                self.pcs("tag create").name("tag", tag).some_names("resources", resources)
            }
            Action::TagDelete { tag } => self.pcs("tag delete").name("tag", tag),
            Action::AclRoleCreate { role, permissions } => permissions.iter().fold(
                self.pcs("acl role create").name("role", role),
                |all, one| {
                    all.name("access", &one.access)
                        .keyword(one.scope_kind())
                        .text("scope", &one.scope)
                },
            ),
            Action::AclRoleDelete { role } => self.pcs("acl role delete").name("role", role),
            Action::AclAssign { name, is_group, roles } => self
                .pcs(&format!("acl {} create", holder(*is_group)))
                .name("name", name)
                .names("roles", roles),
            Action::AclRemove { name, is_group } => {
                self.pcs(&format!("acl {} delete", holder(*is_group))).name("name", name)
            }
        }
    }

    fn create(&self, resource: &str, agent: &str) -> CommandLine<'a> {
        let (area, name) = match agent.strip_prefix(FENCE_STANDARD) {
            Some(name) => ("stonith", name),
            None => ("resource", agent),
        };
        let command = self.pcs(&format!("{area} create")).name("resource", resource);
        let message = "The name of an agent cannot contain '/'.";
        command.name("agent", name).require(!name.contains('/'), "agent", message)
    }

    fn update_operation(&self, resource: &str, operation: &Operation) -> Vec<CommandLine<'a>> {
        let (resource, operation) = (resource.to_owned(), operation.clone());
        match lookup::shadowed_operation(self.cib, &resource, &operation).map(str::to_owned) {
            Some(id) => {
                // A second operation with the same name always needs `--force`.
                let forced = Self { force: true, ..*self };
                let add = forced.command(&Action::OperationAdd { resource, operation });
                vec![self.command(&Action::OperationDelete { id }), add]
            }
            None => vec![self.command(&Action::OperationUpdate { resource, operation })],
        }
    }

    fn location(&self, resource: &str) -> CommandLine<'a> {
        let subcommands = ["config", "show", "list", "add", "delete", "remove"];
        let is_syntax = subcommands.contains(&resource) || resource.contains('%');
        let word = format!("{}{resource}", if is_syntax { "resource%" } else { "" });
        self.forceable("constraint location").name("resource", &word)
    }
}

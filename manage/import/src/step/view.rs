//! The command line that is equivalent to each step.

use cib::Element;
use pcs::alert::AlertSettings;
use pcs::cluster::protocol::SUPERUSER;
use pcs::constraint::location::Subject;
use pcs::nvset;
use pcs::resource::bundle;
use pcs::resource::create::{Request, Target};
use pcs::stonith::level;

use super::command_line::CommandLine;
use super::constraint::{Constraint, SetKind};
use super::{HostStep, NodeSetting, OptionSection, Step};

/// The keywords of `pcs resource create` after the agent.
const CREATE_KEYWORDS: [&str; 8] =
    ["op", "meta", "clone", "promotable", "bundle", "group", "before", "after"];

/// The subcommands of `pcs constraint location`. They appear at the same position on the command
/// line as the resource id.
const LOCATION_COMMANDS: [&str; 6] = ["add", "config", "show", "list", "delete", "remove"];

fn pcs(subcommand: &str) -> CommandLine {
    CommandLine::new("pcs", subcommand)
}

impl Step {
    /// Returns the command that has the same effect as the step.
    pub fn command_line(&self) -> CommandLine {
        match self {
            Self::Hosts(step) => hosts(step),
            Self::SetOptions { section, options } => {
                let command = pcs(match section {
                    OptionSection::Properties => "property set",
                    OptionSection::ResourceDefaults => "resource defaults update",
                    OptionSection::OperationDefaults => "resource op defaults update",
                });
                command.about(section.element_name()).options(options)
            }
            Self::CreateResource(request) => resource("resource create", request),
            Self::CreateFenceDevice(request) => resource("stonith create", request),
            Self::CreateBundle { id, request } => bundle(id, request),
            Self::CreateDirector { id, address, servers, options } => {
                let command = pcs("director create").about(id).names([id, address]);
                let add = |command: CommandLine, server: &String| command.option("server", server);
                servers.iter().fold(command, add).options(options)
            }
            Self::AddToGroup { group, members } => {
                pcs("resource group add").name(group).names(members)
            }
            Self::CreateClone { id, resource, is_promotable, meta } => {
                let command =
                    pcs(if *is_promotable { "resource promotable" } else { "resource clone" });
                command.about(id).name(resource).reserving(&["meta"]).name(id).section("meta", meta)
            }
            Self::SetMeta { resource, meta } => {
                pcs("resource meta").about(resource).name(resource).options(meta)
            }
            Self::AddParameterSet { resource, set } => {
                let change = Element::new("primitive").with("id", resource).with_child(set.clone());
                let command = CommandLine::new("cibadmin", "--modify --scope resources");
                command.about(resource).xml("--xml-text", &change, &change.to_xml_compact())
            }
            Self::SetUtilization { resource, values } => {
                pcs("resource utilization").about(resource).name(resource).options(values)
            }
            Self::SetDescription { id, text } => pcs("cib element description").name(id).text(text),
            Self::CreateConstraint(request) => constraint(request),
            Self::AddFencingLevel { index, target, devices } => {
                let target = match target {
                    level::Target::Node(name) => name.clone(),
                    level::Target::Pattern(pattern) => format!("regexp%{pattern}"),
                    level::Target::Attribute(name, value) => format!("attrib%{name}={value}"),
                };
                pcs("stonith level add").text(&index.to_string()).text(&target).names(devices)
            }
            Self::ConfigureNode { node, setting } => {
                let (subcommand, options) = match setting {
                    NodeSetting::Standby => ("node standby", &[][..]),
                    NodeSetting::Attributes(options) => ("node attribute", &options[..]),
                    NodeSetting::Utilization(options) => ("node utilization", &options[..]),
                };
                pcs(subcommand).about(node).name(node).options(options)
            }
            Self::CreateTag { id, members } => pcs("tag create").name(id).names(members),
            Self::CreateAclRole { id, permissions } => {
                permissions.iter().fold(pcs("acl role create").name(id), |command, permission| {
                    command.names([&permission.kind, &permission.scope]).text(&permission.target)
                })
            }
            Self::CreateAclSubject { id, is_group, roles } => {
                let command = pcs(if *is_group { "acl group create" } else { "acl user create" });
                command.name(id).names(roles)
            }
            Self::CreateAlert(settings) => {
                let id = nvset::get(&settings.options, "id").unwrap_or_default();
                alert(pcs("alert create").about(id), settings)
            }
            Self::AddRecipient { alert: id, number, settings } => {
                let command = pcs("alert recipient add").about(&format!("{id}_{number}"));
                alert(command.name(id), settings)
            }
            Self::AddXml { section, element, text } => {
                let command = CommandLine::new("cibadmin", "--create --scope").syntax(section);
                command.about("xml").xml("--xml-text", element, text)
            }
        }
    }
}

fn hosts(step: &HostStep) -> CommandLine {
    match step {
        HostStep::Authenticate { hosts } => {
            let mut command = pcs("host auth");
            for (name, address) in hosts {
                command = command.name(name);
                command = address.iter().fold(command, |c, address| c.option("addr", address));
            }
            command.syntax("-u").name(SUPERUSER)
        }
        HostStep::SetUp { name, nodes, token_ms } => {
            let mut command = pcs("cluster setup").name(name);
            for node in nodes {
                command = command.name(&node.name);
                command = node.addresses.iter().fold(command, |c, ip| c.option("addr", ip));
            }
            match token_ms {
                Some(token) => command.syntax("totem").option("token", &token.to_string()),
                None => command,
            }
        }
        HostStep::Start => pcs("cluster start --all --wait"),
        HostStep::Enable => pcs("cluster enable --all"),
    }
}

fn resource(subcommand: &str, request: &Request) -> CommandLine {
    let command = pcs(subcommand).about(&request.id).name(&request.id).text(&request.agent);
    let mut command = command.reserving(&CREATE_KEYWORDS).options(&request.parameters);
    let is_clone = matches!(request.target, Target::Clone { .. });
    let mut previous = None;
    for operation in &request.operations {
        let name = nvset::get(operation, "name").unwrap_or_default();
        // Write the keyword `op` before each operation, except that a clone's consecutive
        // operations of one name, such as its per-role monitors, share one.
        if previous.replace(name) != Some(name) || !is_clone {
            command = command.syntax("op");
        }
        command = command.name(name).options(operation.iter().filter(|(key, _)| key != "name"));
    }
    command = command.section("meta", &request.meta);
    command = match &request.target {
        Target::Alone => command,
        Target::Group { group, .. } => command.syntax("group").name(group).syntax("--future"),
        Target::Bundle { bundle } => command.syntax("bundle").name(bundle),
        Target::Clone { id, meta } => {
            let (promotable, meta): (Vec<_>, Vec<_>) =
                meta.iter().cloned().partition(|(name, _)| name == "promotable");
            let keyword = if promotable.is_empty() { "clone" } else { "promotable" };
            let command = command.syntax(keyword).names(id).section("meta", &meta);
            // Without `--future`, `meta` would apply to the primitive.
            if meta.is_empty() { command } else { command.syntax("--future") }
        }
    };
    if request.no_advised_operations {
        command = command.syntax("--no-default-ops");
    }
    if request.force { command.forced() } else { command }
}

fn bundle(id: &str, request: &bundle::Request) -> CommandLine {
    let mut command = pcs("resource bundle create").about(id).name(id);
    if !request.container_type.is_empty() {
        command = command.syntax("container").name(&request.container_type);
    }
    command = command.options(&request.container).section("network", &request.network);
    command = request.ports.iter().fold(command, |c, map| c.section("port-map", map));
    command = request.storage.iter().fold(command, |c, map| c.section("storage-map", map));
    command.section("meta", &request.meta)
}

fn alert(command: CommandLine, settings: &AlertSettings) -> CommandLine {
    let command = command.options(&settings.options).section("options", &settings.parameters);
    command.section("meta", &settings.meta)
}

fn subject_text(subject: &Subject) -> String {
    match subject {
        Subject::Resource(id) => resource_text(id),
        Subject::Pattern(pattern) => format!("regexp%{pattern}"),
    }
}

/// Formats a resource id as the first argument of `pcs constraint location`. An id that equals a
/// subcommand gets the prefix `resource%`.
fn resource_text(id: &str) -> String {
    if LOCATION_COMMANDS.contains(&id) { format!("resource%{id}") } else { id.to_owned() }
}

fn constraint(constraint: &Constraint) -> CommandLine {
    let location = || pcs("constraint location");
    match constraint {
        Constraint::Prefer { resource, scores } => {
            location().text(&resource_text(resource)).syntax("prefers").options(scores)
        }
        Constraint::Avoid { resource, node } => {
            location().text(&resource_text(resource)).syntax("avoids").name(node)
        }
        Constraint::Location { id, subject, node, score, options } => {
            let command = location().syntax("add").name(id).text(&subject_text(subject));
            command.name(node).option("score", score).options(options)
        }
        Constraint::Rule { subject, options, expression } => {
            let mut command = location().text(&subject_text(subject)).syntax("rule");
            for (name, id) in [("constraint-id", &options.constraint_id), ("id", &options.rule_id)]
            {
                command = id.iter().fold(command, |command, id| command.option(name, id));
            }
            command.options(&options.options).text(expression)
        }
        Constraint::Colocation { dependent, with, options } => pcs("constraint colocation add")
            .reserving(&["with"])
            .names(&dependent.role)
            .name(&dependent.resource)
            .syntax("with")
            .names(&with.role)
            .name(&with.resource)
            .options(options),
        Constraint::Order { first, then, options } => pcs("constraint order")
            .reserving(&["then"])
            .names(&first.action)
            .name(&first.resource)
            .syntax("then")
            .names(&then.action)
            .name(&then.resource)
            .options(options),
        Constraint::Ticket { ticket, role, resource, options } => {
            pcs("constraint ticket add").name(ticket).names(role).name(resource).options(options)
        }
        Constraint::Sets { kind, sets, options } => {
            let command = pcs(match kind {
                SetKind::Colocation => "constraint colocation",
                SetKind::Order => "constraint order",
                SetKind::Ticket => "constraint ticket",
            });
            let command = sets.iter().fold(command.reserving(&["set", "setoptions"]), |c, set| {
                c.syntax("set").names(&set.resources).options(&set.options)
            });
            command.syntax("setoptions").options(options)
        }
    }
}

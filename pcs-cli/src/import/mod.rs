//! `pcs import`: converts the configuration files of other cluster and load-balancer software into
//! pcs commands.

mod files;
mod keys;
mod store;
mod trial;

use std::collections::BTreeSet;
use std::net::IpAddr;

use cib::Element;
use client::hosts;
use director::Synchronisation;
use import::{Command, Plan, Remark, Scope};
use pcs::agent::AgentName;
use pcs::metadata::AgentSource as _;
use serde_json::json;

use crate::context::{Cli, Context, Failure, fail, print_error};
use admin::plan::DryRun;
use trial::{Trial, TrialSettings};

/// Runs `pcs import FILE… [--plan | --apply]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--apply", "--force", "--output-format", "--plan"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "import", command: "" });
    }
    let (sources, mut facts) = files::read(words)?;
    if context.is_live() {
        facts.has_cluster = match context.is_running() {
            Err(why) if context.has("--apply") || context.is_plan() => return Err(why),
            // Only printing the commands needs no access to the cluster. A refused connection shows
            // that a cluster exists.
            answer => answer.unwrap_or(true),
        };
        facts.services = services(context);
        let script_user = nix::unistd::User::from_name("keepalived_script").ok().flatten();
        facts.script_user = script_user.map(|user| user.name);
        let address = AgentName::parse("ocf:heartbeat:IPaddr2");
        let address = address.and_then(|name| context.agents().metadata(&name).ok());
        facts.address_checks_link =
            address.is_some_and(|agent| agent.parameter("check_link_status").is_some());
    }
    let mut plan = import::import(&sources, &facts);
    if let Some(reason) = plan.refusal_reason() {
        return fail(format!("{}: {}; nothing was imported", reason.place, reason.text));
    }
    let applies = context.has("--apply") || context.is_plan();
    let current = configuration(context, facts.has_cluster, applies)?;
    let conditions = TrialSettings {
        queries_cluster: context.is_live() && current.is_some(),
        needs_kernel: context.is_live() && applies,
        needs_agents: applies,
        forces_steps: applies && context.has("--force"),
    };
    let is_new = current.is_none();
    let mut before = current.unwrap_or_else(|| new_cluster(&plan));
    let (mut commands, mut notes) = commands_for(&before, &plan, conditions);
    let mut trial = trial::run(context, &before, &commands, conditions);
    let refused = trial.refusals.keys().map(|number| &plan.commands[*number]);
    // If a command creates an id that already exists, later commands would modify an unrelated
    // resource.
    let is_taken =
        |command: &&Command| command.created_id().is_some_and(|id| pcs::ids::exists(&before, id));
    let taken = refused.clone().find(is_taken).map(Command::to_shell);
    let first_refused = refused.map(Command::to_shell).next();
    plan.force(&trial.forced);
    plan.remove_rejected(&trial.refusals);
    if !applies {
        if !context.as_json(|| as_json(&plan))? {
            context.stdout.push_str(&plan.to_text());
        }
        return if plan.is_incomplete() { Err(Failure::Exit(1)) } else { Ok(()) };
    }
    if taken.is_some() || (plan.is_incomplete() && !context.force()) {
        print_error(plan.remarks_text().trim_end());
        let advice = "Some lines were not understood, use --force to override";
        return fail(match (taken, first_refused) {
            (Some(command), _) => {
                format!("The cluster has this id already; nothing was configured: {command}")
            }
            (None, Some(command)) => {
                format!("This command was refused; nothing was configured: {command}\n{advice}")
            }
            (None, None) => advice.to_owned(),
        });
    }
    if !context.is_plan() {
        check_agents(context, &before, &trial.document)?;
    }
    if is_new {
        form_cluster(context, &plan)?;
        before = context.cib()?;
        let conditions = TrialSettings { queries_cluster: true, ..conditions };
        (commands, notes) = commands_for(&before, &plan, conditions);
        trial = trial::run(context, &before, &commands, conditions);
        if let Some((number, reason)) = trial.refusals.first_key_value() {
            let command = plan.commands[*number].to_shell();
            return fail(format!(
                "{reason}\nThis command was refused; nothing was configured: {command}"
            ));
        }
    }
    let Trial { document, refusals, warnings, .. } = trial;
    for message in warnings.iter().chain(&notes) {
        print_error(message);
    }
    // Apply all commands as one change, so that the import is atomic.
    context.push(&before, &document)?;
    if !context.is_plan() {
        context.stdout.clear();
        context.print(&format!(
            "Configured by {} commands; see 'pcs config'",
            commands.len() - refusals.len()
        ));
    }
    // Print the remarks last, because they list the remaining manual work.
    if !plan.remarks.is_empty() {
        print_error(plan.remarks_text().trim_end());
    }
    Ok(())
}

fn as_json(plan: &Plan) -> serde_json::Value {
    let command = |command: &Command| {
        json!({
            "command": command.to_shell(),
            "forms_cluster": command.scope == Scope::Hosts,
            "is_for_whole_cluster": command.scope == Scope::Cluster,
        })
    };
    let remark = |remark: &Remark| {
        json!({
            "kind": remark.kind.name(),
            "file": remark.place.file,
            "line": remark.place.line,
            "text": remark.text,
        })
    };
    json!({
        "commands": plan.commands.iter().map(command).collect::<Vec<_>>(),
        "remarks": plan.remarks.iter().map(remark).collect::<Vec<_>>(),
    })
}

/// Returns the systemd units and LSB scripts on this host. If systemd is not running, a script
/// replaces the unit of the same name.
fn services(context: &Context) -> BTreeSet<String> {
    let scripts = context.agents().agents("lsb");
    let has_systemd = context.agents().standards().iter().any(|standard| standard == "systemd");
    let mut units = context.agents().agents("systemd");
    units.retain(|name| has_systemd || !scripts.contains(name));
    let units = units.iter().map(|name| format!("systemd:{name}"));
    units.chain(scripts.iter().map(|name| format!("lsb:{name}"))).collect()
}

/// Reads the configuration that the import adds to. Returns `None` if there is no cluster yet.
fn configuration(context: &mut Context, has_cluster: bool, applies: bool) -> Cli<Option<Element>> {
    if context.is_live() && !has_cluster && !context.is_plan() {
        return Ok(None);
    }
    if applies {
        return context.cib().map(Some);
    }
    // Only printing the commands must not create the `-f` file or require access to the cluster.
    let own = context.session.replace_dry_run(Some(DryRun::default()));
    let document = context.cib().ok();
    context.session.replace_dry_run(own);
    Ok(document)
}

/// Returns the initial CIB of the cluster that `plan` creates.
fn new_cluster(plan: &Plan) -> Element {
    let mut document = cib::edit::empty();
    let commands: Vec<Vec<String>> = plan.commands.iter().map(Command::argv).collect();
    let setup = commands.iter().find(|words| words[..2] == ["cluster", "setup"]);
    let names: BTreeSet<&String> = match setup {
        Some(words) => words.iter().skip(3).take_while(|word| *word != "totem").collect(),
        // The user will create the cluster manually, so take the node names from the fencing
        // levels.
        None => {
            let levels = commands.iter().filter(|words| words[..2] == ["stonith", "level"]);
            levels.filter_map(|words| words.get(4)).collect()
        }
    };
    let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
    for (id, name) in (1_usize..).zip(names.iter().filter(|word| !word.contains(['=', '%']))) {
        nodes.push(Element::new("node").with("id", id.to_string()).with("uname", name));
    }
    document
}

/// Runs the commands of `plan` that authenticate the hosts and create the cluster.
fn form_cluster(context: &mut Context, plan: &Plan) -> Cli {
    let known = hosts::known_hosts()?.known_hosts;
    for command in plan.commands.iter().filter(|command| command.scope == Scope::Hosts) {
        let words = command.argv();
        if let [host, auth, nodes @ .., _, _] = words.as_slice()
            && [host, auth] == ["host", "auth"]
            && nodes.iter().all(|node| node.starts_with("addr=") || known.contains_key(node))
        {
            continue;
        }
        print_error(&command.to_shell());
        // Never force these commands, so that a node is not taken out of another cluster.
        if !trial::run_command(context, &words, true, false) {
            return fail(format!("This command was refused: {}", command.to_shell()));
        }
        if !context.flush() {
            return Err(Failure::Exit(1));
        }
    }
    context.session.disconnect();
    Ok(())
}

/// Returns the parameters of a resource.
fn parameters(resource: &Element) -> Vec<(String, String)> {
    let pairs = resource.children_named("instance_attributes").flat_map(Element::children);
    pairs
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}

/// Returns the network of an address as the leading `length` bits.
fn network(ip: IpAddr, length: u32) -> (bool, u32, u128) {
    let bits = match ip {
        IpAddr::V4(ip) => u128::from(ip.to_bits()) << 96,
        IpAddr::V6(ip) => ip.to_bits(),
    };
    (ip.is_ipv4(), length, bits.checked_shr(128_u32.saturating_sub(length)).unwrap_or(0))
}

/// Fails if the agent of a new resource lacks required software on this host. With `--force`, only
/// warns.
///
/// Without this check, the problem would appear only after the old cluster software has been
/// stopped.
fn check_agents(context: &mut Context, before: &Element, after: &Element) -> Cli {
    if !context.is_live() {
        return Ok(());
    }
    let known = pcs::ids::all(before);
    let new = || {
        cib::resources::primitives(after)
            .filter(|new| !known.contains(new.id().unwrap_or_default()))
    };
    let is_address = |resource: &Element| AgentName::of(resource).kind == "IPaddr2";
    let floating = new().filter(|resource| is_address(resource)).filter_map(|address| {
        let value = |name| pcs::nvset::value(address, "instance_attributes", name);
        let length = value("cidr_netmask").and_then(|length| length.parse().ok());
        Some(network(value("ip")?.parse().ok()?, length.unwrap_or(128)))
    });
    let floating: BTreeSet<_> = floating.collect();
    let is_floating = |ip: IpAddr| (1..=128).any(|length| floating.contains(&network(ip, length)));
    let mut missing = Vec::new();
    for resource in new() {
        let (id, agent) = (resource.id().unwrap_or_default(), AgentName::of(resource));
        let pairs = parameters(resource);
        // Skip resources that refer to a floating address. A route agent, for example, rejects a
        // source or gateway that is not up yet.
        let mut addresses = pairs.iter().filter_map(|(_, value)| value.parse().ok());
        if agent.is_remote() || (!is_address(resource) && addresses.any(is_floating)) {
            continue;
        }
        let Some(answer) = context.agents().validate(&agent, &pairs) else { continue };
        let text = format!("{id} ({agent}): {}", answer.output.join(", "));
        if !answer.is_installed {
            missing.push(format!("  {text}"));
        } else if !answer.valid {
            context.warn(&text);
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    let (lacks, missing) = ("This host lacks what these resources need", missing.join("\n"));
    if context.force() {
        context.warn(&format!("{lacks}. Install it on all nodes:\n{missing}"));
        return Ok(());
    }
    fail(format!(
        "{lacks}; nothing was configured. Install it on all nodes, or use --force to override:\n{missing}"
    ))
}

/// Returns the commands to run, with their indices in `plan`, and notes about the skipped ones.
///
/// A cluster-wide setting is skipped if the cluster already has resources or already sets it.
/// `stonith-enabled` is skipped if fencing is configured.
fn commands_for(
    before: &Element,
    plan: &Plan,
    conditions: TrialSettings,
) -> (Vec<(usize, Command)>, Vec<String>) {
    let has_resources = cib::resources::primitives(before).next().is_some();
    let can_fence = pcs::resource::config::can_fence(before);
    let nodes = pcs::node::nodes(before);
    let (mut run, mut kept, mut notes) = (Vec::new(), Vec::new(), Vec::new());
    let commands = plan.commands.iter().enumerate();
    for (number, command) in commands.filter(|(_, command)| command.scope != Scope::Hosts) {
        let argv = command.argv();
        if conditions.needs_kernel
            && argv.iter().any(|word| word == "ocf:systole:connections")
            && let Err(why) = Synchronisation::check_available()
        {
            notes.push(format!(
                "Not run, because {why}; connections do not survive the loss of a director:\n  {}\n",
                command.to_shell()
            ));
            continue;
        }
        let words: Vec<&str> = argv.iter().map(String::as_str).collect();
        let section = match words.as_slice() {
            // A CIB file may have no nodes yet.
            ["node", _, name, ..] if !nodes.iter().any(|node| node.uname == *name) => {
                kept.push(command.clone());
                continue;
            }
            ["property", ..] => "crm_config",
            ["resource", "defaults", ..] => "rsc_defaults",
            _ => "op_defaults",
        };
        if command.scope != Scope::Cluster {
            run.push((number, command.clone()));
            continue;
        }
        let [stay, change] = command.split(|name| {
            has_resources
                || is_set(before, section, name)
                || (can_fence && name == "stonith-enabled")
        });
        kept.extend(stay);
        run.extend(change.map(|change| (number, change)));
    }
    if !kept.is_empty() {
        let lines: Vec<String> = kept.iter().map(Command::to_shell).collect();
        notes.push(format!(
            "Not run, because the cluster has its own settings, or does not have the node:\n  {}\n",
            lines.join("\n  ")
        ));
    }
    (run, notes)
}

/// Returns `true` if a CIB section sets the option `name`.
fn is_set(cib: &Element, section: &str, name: &str) -> bool {
    let mut all = cib.at(&["configuration", section]).into_iter().flat_map(Element::descendants);
    all.any(|pair| pair.name() == "nvpair" && pair.get("name") == Some(name))
}

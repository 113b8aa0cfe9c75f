//! The `pcs cluster node` commands that add and remove remote and guest nodes.

use pcs::remote::{self, NewRemote};
use pcs::resource::create::Request;

use crate::context::{Cli, Context, Failure, fail};
use crate::words::{self, Sections};

fn usage(command: &'static str) -> Failure {
    Failure::Usage { area: "cluster", command }
}

/// Runs the `pcs cluster node` commands for remote and guest nodes, and `rename-cib` and `clear`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "add-remote" => add_remote(context, rest),
        "add-guest" => add_guest(context, rest),
        "delete-remote" => remove(context, rest, "node delete-remote", REMOTE),
        "remove-remote" => remove(context, rest, "node remove-remote", REMOTE),
        "delete-guest" => remove(context, rest, "node delete-guest", GUEST),
        "remove-guest" => remove(context, rest, "node remove-guest", GUEST),
        "rename-cib" => rename(context, rest),
        "clear" => clear(context, rest),
        _ => Err(usage("node")),
    }
}

/// Adds the node `name` to the CIB with `change`. In a running cluster, also sets up its host.
fn add(
    context: &mut Context,
    name: &str,
    change: impl Fn(&mut pcs::Environment<'_>, NewRemote<'_>) -> pcs::Outcome,
) -> Cli {
    let (names, offline) = ([name.to_owned()], crate::hosts::offline(context));
    let hosts = match context.is_live() {
        true => context.call(|session| session.hosts_of_remote_nodes(&names, offline))?,
        false => Vec::new(),
    };
    // A user without access to the known hosts can still plan the change, or make it in a file.
    let known = context.is_live().then(|| crate::hosts::known_hosts().ok()).flatten();
    let default_address = known.as_ref().and_then(|known| known.address(name)).unwrap_or(name);
    let change = |env: &mut pcs::Environment<'_>| change(env, NewRemote { name, default_address });
    if hosts.is_empty() {
        return context.change(change);
    }
    let force = context.force();
    let key =
        context.call(|session| session.prepare_remote_hosts(&hosts, offline, force, change))?;
    context.change(change)?;
    context.call(|session| session.start_remote_hosts(&hosts, key))
}

fn add_remote(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--wait",
        "--force",
        "--skip-offline",
        "--request-timeout",
        "-f",
        "--corosync_conf",
        "--no-default-ops",
    ])?;
    let [name, rest @ ..] = words else { return Err(usage("node add-remote")) };
    let (address, rest) = match rest.split_first() {
        Some((first, more)) if !first.contains('=') && first != "op" && first != "meta" => {
            (Some(first.as_str()), more)
        }
        _ => (None, rest),
    };
    let sections = Sections::split(rest, &["op", "meta"]);
    let request = Request {
        id: name.clone(),
        parameters: words::pairs(&sections.first)?,
        operations: words::operations(&sections.each("op"))?,
        meta: words::pairs(&sections.flat("meta"))?,
        no_advised_operations: context.has("--no-default-ops"),
        force: context.force(),
        ..Request::default()
    };
    let wait = context.wait()?;
    add(context, name, |env, node| remote::add_remote(env, node, address, &request))?;
    context.wait_until_done(wait)
}

fn add_guest(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--wait",
        "--force",
        "--skip-offline",
        "--request-timeout",
        "-f",
        "--corosync_conf",
    ])?;
    let [name, id, rest @ ..] = words else { return Err(usage("node add-guest")) };
    let options = words::pairs(rest)?;
    let wait = context.wait()?;
    add(context, name, |env, node| remote::add_guest(env, node, id, &options))?;
    context.wait_until_done(wait)
}

/// The functions that find and remove nodes of one kind.
#[derive(Clone, Copy)]
struct Removal {
    matching: fn(&cib::Element, &str) -> Vec<String>,
    remove: fn(&mut pcs::Environment<'_>, &str, bool) -> pcs::Outcome,
}

const REMOTE: Removal =
    Removal { matching: remote::matching_remotes, remove: remote::remove_remote };
const GUEST: Removal = Removal { matching: remote::matching_guests, remove: remote::remove_guest };

fn remove(context: &mut Context, words: &[String], command: &'static str, kind: Removal) -> Cli {
    let Removal { matching, remove } = kind;
    context.supports(&[
        "--wait",
        "--force",
        "--skip-offline",
        "--request-timeout",
        "-f",
        "--corosync_conf",
    ])?;
    let [name] = words else { return Err(usage(command)) };
    let wait = super::cib::wait(context)?;
    let force = context.force();
    if !context.is_live() || context.is_plan() {
        context.change(|env| remove(env, name, force))?;
        return context.wait_until_done(wait);
    }
    let (nodes, offline) = (matching(&context.cib()?, name), crate::hosts::offline(context));
    if !force {
        context.call(|session| session.check_remote_removal(&nodes))?;
    }
    let hosts = context.call(|session| session.hosts_of_remote_nodes(&nodes, offline))?;
    // A name that matches several nodes is refused below, and must not empty any of them.
    if !force && nodes.len() == 1 {
        context.call(|session| session.empty_remote_nodes(&nodes))?;
    }
    let is_done = hosts.is_empty() && !context.call(|session| session.uses_remote_nodes(&nodes))?;
    context.change(|env| remove(env, name, force))?;
    if is_done {
        // The cluster may still try to connect, which lasts until the timeout of that start.
        return context.wait_until_done(wait);
    }
    // The executor must run until the cluster has stopped the node's resources.
    context.progress("Waiting for the cluster to close the connection...");
    match wait {
        Some(_) => context.wait_until_done(wait)?,
        None => context.call(|session| session.wait_for_removed_nodes(&nodes))?,
    }
    if hosts.is_empty() {
        return Ok(());
    }
    context.call(|session| session.stop_remote_hosts(&hosts))
}

/// Runs `pcs cluster node rename-cib OLD NEW`.
fn rename(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force"])?;
    let [old, new] = words else { return Err(usage("node rename-cib")) };
    if context.is_live() && !context.force() {
        let conf = crate::hosts::local_conf(context)?;
        if crate::hosts::node_names(&conf).contains(old) {
            return fail(format!(
                "Node '{old}' is still called so in corosync.conf, rename it there with 'pcs \
                 cluster node rename-corosync {old} {new}' first, use --force to override"
            ));
        }
    }
    context.change(|env| pcs::rename::rename_node(env, old, new))
}

/// Runs `pcs cluster node clear NODE`, which deletes a removed node's entries from the CIB.
fn clear(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force"])?;
    let [name] = words else { return Err(usage("node clear")) };
    let info = context.live()?.info().or_else(|error| fail(error.to_string()))?;
    if let Some(node) = info.nodes.iter().find(|node| node.name == *name) {
        let why = if node.member { "runs" } else { "is in corosync.conf" };
        return fail(format!(
            "node '{name}' seems to be still in the cluster, it {why}; take it out with 'pcs \
             cluster node remove {name}'"
        ));
    }
    for (section, element) in [("nodes", "node"), ("status", "node_state")] {
        let request = cib::edit::Request::DeleteAll {
            target: cib::edit::Target::Section(section.to_owned()),
            xml: Some(cib::Element::new(element).with("uname", name.as_str())),
        };
        client::cib_source::Cluster::change(context.live()?, &request)
            .or_else(|error| fail(format!("Unable to clear node '{name}': {}", error.chain())))?;
    }
    Ok(())
}

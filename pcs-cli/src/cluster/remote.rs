//! The `pcs cluster node` commands that add and remove remote and guest nodes.

use pcs::remote;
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
        "delete-remote" => remove(context, rest, "node delete-remote", remote::remove_remote),
        "remove-remote" => remove(context, rest, "node remove-remote", remote::remove_remote),
        "delete-guest" => remove(context, rest, "node delete-guest", remote::remove_guest),
        "remove-guest" => remove(context, rest, "node remove-guest", remote::remove_guest),
        "rename-cib" => rename(context, rest),
        "clear" => clear(context, rest),
        _ => Err(usage("node")),
    }
}

/// Adds the node `name` to the CIB with `change`. In a running cluster, also sets up its host.
fn add(
    context: &mut Context,
    name: &str,
    change: impl Fn(&mut pcs::Environment<'_>) -> pcs::Outcome,
) -> Cli {
    let (names, offline) = ([name.to_owned()], crate::hosts::offline(context));
    let hosts = match context.is_live() {
        true => context.call(|session| session.hosts_of_remote_nodes(&names, offline))?,
        false => Vec::new(),
    };
    if hosts.is_empty() {
        return context.change(change);
    }
    let key = context.call(|session| session.prepare_remote_hosts(&hosts, offline))?;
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
    add(context, name, |env| remote::add_remote(env, name, address, &request))?;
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
    add(context, name, |env| remote::add_guest(env, name, id, &options))?;
    context.wait_until_done(wait)
}

type Remove = fn(&mut pcs::Environment<'_>, &str, bool) -> pcs::Outcome;

fn remove(context: &mut Context, words: &[String], command: &'static str, remove: Remove) -> Cli {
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
    let mut removed = remote::names(&context.cib()?);
    context.change(|env| remove(env, name, force))?;
    let remaining = remote::names(&context.cib()?);
    removed.retain(|node| !remaining.contains(node));
    // The executor must run until the cluster has stopped the node's resources.
    context.wait_until_done(wait.or(Some(admin::DEFAULT_WAIT_TIMEOUT)))?;
    let offline = crate::hosts::offline(context);
    context.call(|session| {
        let hosts = session.hosts_of_remote_nodes(&removed, offline)?;
        if hosts.is_empty() { Ok(()) } else { session.stop_remote_hosts(&hosts) }
    })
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

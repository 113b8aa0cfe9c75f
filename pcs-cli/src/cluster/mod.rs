//! The `pcs cluster` commands that start, stop, enable and destroy a cluster on its hosts.

pub(crate) mod cib;
pub(crate) mod config;
mod doctor;
pub(crate) mod nodes;
pub(crate) mod remote;
pub(crate) mod report;
pub(crate) mod setup;
pub(crate) mod users;

use admin::hosts::{Fields, RemoteHost, StartRequest, StopRequest};
use admin::plan::Nodes;
use pcs::cluster::protocol::Request;

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::host;
use crate::hosts::{self, progress};

/// Runs `pcs cluster …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let Some((first, rest)) = words.split_first() else {
        return Err(Failure::Usage { area: "cluster", command: "" });
    };
    match first.as_str() {
        "setup" => setup::run(context, rest),
        "auth" => auth(context, rest),
        "start" => start(context, rest),
        "stop" => stop(context, rest),
        "kill" => kill(context, rest),
        "enable" => set_autostart(context, rest, admin::Session::enable_cluster),
        "disable" => set_autostart(context, rest, admin::Session::disable_cluster),
        "destroy" => destroy(context, rest),
        "node" => nodes::node(context, rest),
        "link" => nodes::link(context, rest),
        "config" => config::run(context, rest),
        "corosync" => config::show_file(context, rest),
        "sync" => config::sync(context, rest),
        "reload" => config::reload(context, rest),
        "rename" => config::rename(context, rest),
        "uidgid" => users::run(context, rest),
        "report" => report::run(context, rest),
        "doctor" => doctor::run(context, rest),
        "authkey" => config::authkey(context, rest),
        "certkey" if context.is_live() => {
            context.deprecated(
                "'pcs cluster certkey' is now 'pcs pcsd certkey'; the old spelling still works",
            );
            crate::pcsd::certificate::load(context, rest)
        }
        "certkey" => fail(
            "This command has been replaced with 'pcs pcsd certkey'. See 'man pcs' -> Changes in \
             pcs-0.12.",
        ),
        "pcsd-status" if context.is_live() => {
            context.deprecated(
                "'pcs cluster pcsd-status' is now 'pcs pcsd status'; the old spelling still works",
            );
            crate::pcsd::status(context, rest)
        }
        "pcsd-status" => fail(
            "This command has been replaced with 'pcs pcsd status', 'pcs status pcsd'. See 'man \
             pcs' -> Changes in pcs-0.12.",
        ),
        _ => cib::run(context, words),
    }
}

/// Runs `pcs cluster auth`, which authenticates this cluster's nodes. With node names, it is the
/// deprecated form of `pcs host auth`.
fn auth(context: &mut Context, words: &[String]) -> Cli {
    if context.has("-f") || words.is_empty() {
        context.supports(&["-u", "-p", "--corosync_conf", "--request-timeout"])?;
    } else {
        // Accept `--force`, because tutorials use it with the old command to replace a stored
        // authentication token.
        let old = ["-u", "-p", "--request-timeout", "--force", "--local", "--name"];
        context.supports(&old)?;
        context.deprecated(
            "'pcs cluster auth NODE...' is deprecated, use 'pcs host auth NODE...' instead",
        );
        return host::run_auth(context, words);
    }
    let conf = hosts::local_conf(context)?;
    let known = hosts::known_hosts()?;
    let names = hosts::node_names(&conf);
    let peers: Vec<RemoteHost> = names
        .iter()
        .filter_map(|name| {
            let host = known.known_hosts.get(name)?.clone();
            Some(RemoteHost { name: name.clone(), host })
        })
        .collect();
    let local = context.session.host();
    let checks = local.request_all(&peers, Request::CheckAuth, &Fields::new(), local.timeout())?;
    let is_authorized = |name: &String| checks.get(name).is_some_and(Result::is_ok);
    let wanted: Vec<String> = names.into_iter().filter(|name| !is_authorized(name)).collect();
    if wanted.is_empty() {
        progress("Sending cluster config files to the nodes...");
        let known = peers.iter().map(|peer| (peer.name.clone(), peer.host.clone())).collect();
        let former = hosts::known_hosts()?;
        return context.call(|session| session.share_tokens(&former, &known));
    }
    progress(&format!("Nodes to authorize: {}", wanted.join(", ")));
    host::run_auth(context, &wanted)
}

/// Returns the hosts that `--all` or the node names select, and by default this host.
fn target(context: &Context, words: &[String]) -> Cli<Nodes> {
    match (context.has("--all"), words) {
        (true, []) => Ok(Nodes::All),
        (true, _) => fail("Cannot specify both --all and a list of nodes."),
        (false, []) => Ok(Nodes::Local),
        (false, nodes) => Ok(Nodes::Named(nodes.to_vec())),
    }
}

fn start(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--all", "--wait", "--request-timeout", "--force", "--plan"])?;
    let wait = hosts::wait_limit(context)?;
    let request = StartRequest { target: target(context, words)?, wait };
    context.call(|session| session.start_cluster(&request)).map(drop)
}

fn stop(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--all",
        "--force",
        "--request-timeout",
        "--pacemaker",
        "--corosync",
        "--plan",
        // Accept `--wait` because Ansible passes it. It has no effect, since the command always
        // waits.
        "--wait",
    ])?;
    let request = StopRequest { target: target(context, words)?, force: context.force() };
    context.call(|session| session.stop_cluster(&request))
}

fn kill(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "kill" });
    }
    context.call(|session| session.kill_cluster())
}

/// Runs `pcs cluster enable` or `pcs cluster disable`.
fn set_autostart(
    context: &mut Context,
    words: &[String],
    operation: fn(&admin::Session, &Nodes) -> admin::Result,
) -> Cli {
    context.supports(&["--all", "--request-timeout"])?;
    let target = target(context, words)?;
    context.call(|session| operation(session, &target))
}

fn destroy(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--all", "--force", "--yes", "--request-timeout", "--plan"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "destroy" });
    }
    if !context.is_plan() {
        confirm_destroy(context)?;
    }
    let (target, force) = (target(context, words)?, context.force());
    context.call(|session| session.destroy_cluster(&target, force))
}

/// Prompts for confirmation if standard input is a terminal. Scripts are not prompted.
fn confirm_destroy(context: &Context) -> Cli {
    use std::io::IsTerminal as _;
    if context.has("--yes") || context.force() || !std::io::stdin().is_terminal() {
        return Ok(());
    }
    print_error(
        "WARNING: This would kill all cluster processes and then PERMANENTLY remove cluster state \
         and configuration",
    );
    let answer =
        hosts::prompt_line("Type 'yes' or 'y' to proceed, anything else to cancel", false)?;
    if matches!(answer.trim(), "yes" | "y") {
        return Ok(());
    }
    print_error("Canceled");
    Err(Failure::Exit(1))
}

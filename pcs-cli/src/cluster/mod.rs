//! The `pcs cluster` commands that describe no action.

pub(crate) mod cib;
pub(crate) mod config;
mod doctor;
mod procedure;
pub(crate) mod report;
pub(crate) mod users;

use admin::hosts::{Fields, RemoteHost};
use pcs::cluster::protocol::Request;
use status::procedure::Kind;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts::{self, progress};

/// Runs `pcs cluster …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let Some((first, rest)) = words.split_first() else {
        return Err(Failure::Usage { area: "cluster", command: "" });
    };
    match first.as_str() {
        "auth" => auth(context),
        "kill" => kill(context, rest),
        "node" => Err(Failure::Usage { area: "cluster", command: "node" }),
        "link" => Err(Failure::Usage { area: "cluster", command: "link" }),
        "config" => config::run(context, rest),
        "corosync" => config::show_file(context, rest),
        "uidgid" => users::run(context, rest),
        "report" => report::run(context, rest),
        "doctor" => doctor::run(context, rest),
        "drill" => procedure::run(context, Kind::Drill, rest),
        "rolling-restart" => procedure::run(context, Kind::RollingRestart, rest),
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

/// Runs `pcs cluster auth`, which authenticates this cluster's nodes.
fn auth(context: &mut Context) -> Cli {
    context.supports(&["-u", "-p", "--corosync_conf", "--request-timeout"])?;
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
    let hosts = wanted.into_iter().map(|name| action::NamedHost { name, addresses: Vec::new() });
    let auth = action::HostAuthenticate { hosts: hosts.collect(), ..Default::default() };
    crate::change::perform(context, auth.into())
}

fn kill(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "kill" });
    }
    context.call(|session| session.kill_cluster())
}

//! The `pcs cluster node` and `pcs cluster link` commands, which add and remove nodes and links.

use std::collections::BTreeMap;

use admin::hosts::{AddNodeRequest, RemoveNodesRequest};
use pcs::cluster::members;
use pcs::cluster::options::Pairs;
use pcs::cluster::setup::NewNode;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use crate::words::sorted_pairs as pairs;

/// Runs `pcs cluster node …`.
pub(crate) fn node(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("add", rest)) => add(context, rest),
        Some(("delete", [])) => Err(Failure::Usage { area: "cluster", command: "node delete" }),
        Some(("remove", [])) => Err(Failure::Usage { area: "cluster", command: "node remove" }),
        Some(("delete" | "remove", rest)) => remove(context, rest),
        Some(("rename-corosync", rest)) => rename(context, rest),
        _ => super::remote::run(context, words),
    }
}

/// Runs `pcs cluster node rename-corosync OLD NEW`, which requires a stopped cluster.
fn rename(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--request-timeout", "--skip-offline"])?;
    let [old, new] = words else {
        return Err(Failure::Usage { area: "cluster", command: "node rename-corosync" });
    };
    let offline = hosts::offline(context);
    context.call(|session| session.rename_corosync_node(old, new, offline))
}

fn add(context: &mut Context, words: &[String]) -> Cli {
    let supported = [
        "--arbitrator",
        "--enable",
        "--force",
        "--no-watchdog-validation",
        "--request-timeout",
        "--skip-offline",
        "--start",
        "--wait",
        "--plan",
    ];
    context.supports(&supported)?;
    let Some((name, options)) = words.split_first() else {
        return Err(Failure::Usage { area: "cluster", command: "node add" });
    };
    let wait = hosts::wait_after_start(context)?;
    let (mut addresses, mut disks, mut watchdog) = (Vec::new(), Vec::new(), None);
    for option in options {
        match option.split_once('=') {
            Some(("addr", address)) => addresses.push(address.to_owned()),
            Some(("device", disk)) => disks.push(disk.to_owned()),
            Some(("watchdog", path)) => watchdog = Some(path.to_owned()),
            Some((option, _)) => {
                return fail(format!("Unknown options '{option}' for node '{name}'"));
            }
            None => return fail(format!("missing value of '{option}' option")),
        }
    }
    let request = AddNodeRequest {
        node: NewNode { name: name.clone(), addresses },
        arbitrator: context.has("--arbitrator"),
        watchdog,
        disks,
        skips_watchdog_check: context.has("--no-watchdog-validation"),
        force: context.force(),
        offline: hosts::offline(context),
        enable: context.has("--enable"),
        start: context.has("--start"),
        wait,
    };
    context.call(|session| session.add_node(&request))
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--request-timeout", "--skip-offline", "--plan"])?;
    let (force, offline) = (context.force(), hosts::offline(context));
    let request = RemoveNodesRequest { nodes: words.to_vec(), force, offline };
    context.call(|session| session.remove_nodes(&request)).map(drop)
}

/// Runs `pcs cluster link …`.
pub(crate) fn link(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("add", rest)) => add_link(context, rest),
        Some(("update", rest)) => update_link(context, rest),
        Some(("delete", rest)) => remove_links(context, rest, "link delete"),
        Some(("remove", rest)) => remove_links(context, rest, "link remove"),
        _ => Err(Failure::Usage { area: "cluster", command: "link" }),
    }
}

fn change_links(
    context: &mut Context,
    edit: impl Fn(&mut corosync_conf::Document, &mut Vec<pcs::Report>) -> pcs::Outcome,
) -> Cli {
    let (force, offline) = (context.force(), hosts::offline(context));
    context.call(|session| session.change_links(force, offline, edit)).map(drop)
}

fn remove_links(context: &mut Context, words: &[String], command: &'static str) -> Cli {
    context.supports(&["--force", "--plan", "--request-timeout", "--skip-offline"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command });
    }
    change_links(context, |document, reports| members::remove_links(document, words, reports))
}

/// Parses `NODE=ADDRESS… [options OPTION=VALUE…]`.
fn link_words(words: &[String]) -> Cli<(BTreeMap<String, String>, Pairs)> {
    let end = words.iter().position(|word| word == "options").unwrap_or(words.len());
    let addresses = pairs(&words[..end])?.into_iter().collect();
    Ok((addresses, pairs(words.get(end + 1..).unwrap_or_default())?))
}

/// Runs `pcs cluster link update LINK [NODE=ADDRESS…] [options OPTION=VALUE…]`.
fn update_link(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--plan", "--request-timeout", "--skip-offline"])?;
    if words.len() < 2 {
        return Err(Failure::Usage { area: "cluster", command: "link update" });
    }
    let (addresses, options) = link_words(&words[1..])?;
    change_links(context, |document, reports| {
        members::update_link(document, &words[0], &addresses, &options, reports)
    })
}

fn add_link(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--plan", "--request-timeout", "--skip-offline"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "link add" });
    }
    let (addresses, options) = link_words(words)?;
    change_links(context, |document, reports| {
        members::add_link(document, &addresses, &options, reports)
    })
}

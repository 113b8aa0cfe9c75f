//! The `pcs cluster node` and `pcs cluster link` commands, which add and remove nodes and links.

use std::collections::BTreeMap;

use pcs::cluster::members;
use pcs::cluster::options::Pairs;
use pcs::cluster::protocol::{FileKind, Request};
use pcs::cluster::setup::NewNode;
use pcs::text::quoted;

use super::config::{change, document, planned_send, require_cluster_stopped, send};
use super::setup::{check_hosts, planned_members};
use super::steps::{Steps, pairs, reachable};
use crate::cluster::{request_on_all, start_on, wait_limit};
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use crate::stonith::sbd_service;
use client::peers::{Fields, RemoteHost};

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
    require_cluster_stopped(context, "rename a node of the cluster")?;
    // Contact the hosts under their old names, for which the tokens are stored.
    let names = hosts::node_names(&hosts::local_conf(context)?);
    let peers = reachable(context, hosts::peers(&hosts::known_hosts()?, &names)?)?;
    let mut conf = document(context)?;
    context.with_reports(|reports| members::rename_node(&mut conf, old, new, reports))?;
    send(context, &peers, &mut conf)
}

fn add(context: &mut Context, words: &[String]) -> Cli {
    let supported = [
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
    let wait = wait_limit(context)?;
    if wait.is_some() && !context.has("--start") {
        return fail("Cannot specify '--wait' without specifying '--start'");
    }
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
    let known = hosts::known_hosts()?;
    let newcomer = hosts::peers(&known, std::slice::from_ref(name))?;
    if addresses.is_empty() {
        let used = newcomer
            .first()
            .and_then(|peer| peer.host.dest_list.first())
            .map_or(name, |first| &first.addr);
        progress(&format!("No addresses specified for host '{name}', using '{used}'"));
        addresses.push(used.clone());
    }
    let node = NewNode { name: name.clone(), addresses };
    let before = document(context)?;
    let mut conf = before.clone();
    let members = hosts::node_names(&hosts::local_conf(context)?);
    context.with_reports(|reports| members::add_node(&mut conf, &node, reports))?;
    let members = reachable(context, hosts::peers(&known, &members)?)?;
    check_hosts(context, &newcomer)?;
    let sbd = sbd_service::settings_for_new_node(context, &newcomer, watchdog, disks)?;
    if context.is_plan() {
        let mut lines = planned_members(context, std::slice::from_ref(name), false);
        let (then, own) = (lines.split_off(2), planned_send(&members, &before, &conf));
        lines.extend(own);
        lines.push(format!("Write corosync.conf on {name}"));
        lines.extend(then);
        if let Some(dry_run) = context.session.dry_run() {
            dry_run.record_host_steps(lines);
        }
        return Ok(());
    }
    let limit = hosts::request_timeout(context);
    let steps = Steps { peers: &newcomer, limit };
    let brought = (|| {
        steps.destroy()?;
        steps.send_known_hosts(&known)?;
        steps.remove_settings()?;
        steps.put(&keys()?)
    })();
    if brought.is_err() {
        print_error(&format!(
            "Error: '{name}' has not been added: the cluster's nodes are as they were. Mend what is \
             wrong and run the same command again"
        ));
        return brought;
    }
    // Update the existing members first, so that they know the new node before it sends traffic.
    send(context, &members, &mut conf)?;
    steps.put(&[(FileKind::CorosyncConf, conf.to_string().into_bytes())])?;
    if let Some(settings) = &sbd {
        sbd_service::enable_on_new_node(context, &newcomer, settings)?;
    }
    if context.has("--enable") {
        progress(&format!("Enabling cluster on hosts: {}...", quoted([name])));
        let failure = "unable to enable the new node";
        request_on_all(
            &newcomer,
            Request::ClusterEnable,
            &Fields::new(),
            limit,
            "Cluster enabled",
            failure,
        )?;
    }
    if context.has("--start") {
        progress(&format!("Starting cluster on hosts: {}...", quoted([name])));
        start_on(&newcomer, false, limit, wait)?;
    }
    Ok(())
}

/// Reads the cluster's keys from this host.
fn keys() -> Cli<Vec<(FileKind, Vec<u8>)>> {
    let paths = hosts::paths();
    let files = [
        (FileKind::CorosyncAuthkey, paths.corosync_authkey()),
        (FileKind::PacemakerAuthkey, paths.pacemaker_authkey()),
    ];
    files
        .into_iter()
        .map(|(kind, path)| match std::fs::read(&path) {
            Ok(content) => Ok((kind, content)),
            Err(error) => fail(format!("Unable to read '{}': {error}", path.display())),
        })
        .collect()
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--request-timeout", "--skip-offline", "--plan"])?;
    let mut conf = document(context)?;
    let mut wanted = conf.clone();
    context.with_reports(|reports| members::remove_nodes(&mut wanted, words, reports))?;
    if context.is_plan() {
        return super::plan::stop(context, words);
    }
    let known = hosts::known_hosts()?;
    let names = hosts::node_names(&hosts::local_conf(context)?);
    let (leaving, staying): (Vec<String>, Vec<String>) =
        names.into_iter().partition(|name| words.contains(name));
    let leaving = hosts::peers(&known, &leaving)?;
    let staying = reachable(context, hosts::peers(&known, &staying)?)?;
    let leaving = reachable(context, leaving)?;
    if !context.force() {
        super::quorum_loss::refuse_for(context, &leaving)?;
    }
    let limit = hosts::request_timeout(context);
    let here = |name: &&String| leaving.iter().any(|peer| peer.name == **name);
    let absent: Vec<String> = words.iter().filter(|name| !here(name)).cloned().collect();
    let mut still: Vec<RemoteHost> = [staying.as_slice(), &leaving].concat();
    if !absent.is_empty() {
        context.with_reports(|reports| members::remove_nodes(&mut conf, &absent, reports))?;
        send(context, &still, &mut conf)?;
    }
    // Remove the nodes one at a time, so that the remaining nodes recalculate quorum after each.
    for peer in &leaving {
        Steps { peers: std::slice::from_ref(peer), limit }.destroy()?;
        still.retain(|other| other.name != peer.name);
        let name = std::slice::from_ref(&peer.name);
        context.with_reports(|reports| members::remove_nodes(&mut conf, name, reports))?;
        send(context, &still, &mut conf)?;
    }
    // Any one reachable node can remove the nodes from the CIB.
    let fields = vec![("data_json", hosts::json(&words)?)];
    let mut errors = Vec::new();
    for peer in &staying {
        match hosts::run(client::peers::send_request(
            peer,
            Request::RemoveNodesFromCib,
            &fields,
            limit,
        ))? {
            Ok(_) => return Ok(()),
            Err(error) => errors.push(crate::cluster::host_error(&peer.name, &error)),
        }
    }
    for error in errors {
        print_error(&format!("Warning: {error}"));
    }
    print_error(&format!(
        "Warning: the removed nodes are still in the cluster's configuration; when the cluster runs, \
         take them out with 'crm_node --remove {}'",
        words.join(" ")
    ));
    Ok(())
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

fn remove_links(context: &mut Context, words: &[String], command: &'static str) -> Cli {
    context.supports(&["--plan", "--request-timeout", "--skip-offline"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command });
    }
    change(context, |document, context| {
        context.with_reports(|reports| members::remove_links(document, words, reports))
    })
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
    change(context, |document, context| {
        context.with_reports(|reports| {
            members::update_link(document, &words[0], &addresses, &options, reports)
        })
    })
}

fn add_link(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--plan", "--request-timeout", "--skip-offline"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "link add" });
    }
    let (addresses, options) = link_words(words)?;
    change(context, |document, context| {
        context.with_reports(|reports| members::add_link(document, &addresses, &options, reports))
    })
}

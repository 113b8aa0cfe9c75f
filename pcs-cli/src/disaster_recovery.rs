//! `pcs dr`: disaster recovery with a primary and a recovery cluster.
//!
//! Each node stores a file that lists the nodes of the other site. There is no automatic failover.

use pcs::cluster::protocol::{FileKind, Request};
use serde::{Deserialize, Serialize};

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts;
use crate::json;
use client::peers::{Fields, RemoteHost, send_request};

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "dr", command })
}

/// The role of a site in disaster recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Role {
    Primary,
    Recovery,
}

impl Role {
    fn title(self) -> &'static str {
        match self {
            Self::Primary => "Primary",
            Self::Recovery => "Recovery",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Local {
    role: Role,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Node {
    name: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Site {
    nodes: Vec<Node>,
    role: Role,
}

/// The disaster-recovery configuration file, in the format of the original pcsd.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Sites {
    local: Local,
    remote_sites: Vec<Site>,
}

impl Sites {
    fn new(role: Role, other: Role, names: &[String]) -> Self {
        let nodes = names.iter().map(|name| Node { name: name.clone() }).collect();
        Self { local: Local { role }, remote_sites: vec![Site { nodes, role: other }] }
    }

    /// Reads this host's disaster-recovery file. Returns `None` if it does not exist.
    fn load() -> Cli<Option<Self>> {
        let path = hosts::paths().pcsd_disaster_recovery();
        match std::fs::read_to_string(&path) {
            Ok(text) => serde_json::from_str(&text).map(Some).or_else(|error| {
                let path = path.display();
                fail(format!("Unable to read the disaster-recovery file '{path}': {error}"))
            }),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => fail(format!("Unable to read '{}': {error}", path.display())),
        }
    }

    fn load_required() -> Cli<Self> {
        if let Some(sites) = Self::load()? {
            return Ok(sites);
        }
        print_error("Error: Disaster-recovery is not configured");
        print_error("Error: Errors have occurred, therefore pcs is unable to continue");
        Err(Failure::Reported)
    }

    fn file(&self) -> Cli<(FileKind, Vec<u8>)> {
        let text = serde_json::to_string_pretty(self).or_else(|error| fail(error.to_string()))?;
        Ok((FileKind::DisasterRecovery, text.into_bytes()))
    }
}

/// Runs `pcs dr …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("config" | "show", rest)) => config(context, rest),
        Some(("status", rest)) => status(context, rest),
        Some(("set-recovery-site", rest)) => set(context, rest),
        Some(("destroy", rest)) => destroy(context, rest),
        _ => usage(""),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return usage("config");
    }
    let format = context.output_format(&["json", "text"])?;
    let sites = Sites::load_required()?;
    if format == "json" {
        context.print(&json::pretty(&sites));
        return Ok(());
    }
    context.print(&format!("Local site:\n  Role: {}", sites.local.role.title()));
    for site in &sites.remote_sites {
        context.print(&format!("Remote site:\n  Role: {}\n  Nodes:", site.role.title()));
        let mut names: Vec<&str> = site.nodes.iter().map(|node| node.name.as_str()).collect();
        names.sort_unstable();
        for name in names {
            context.print(&format!("    {name}"));
        }
    }
    Ok(())
}

/// Sends a request to each host in turn and returns the first successful response.
fn first(
    peers: &[RemoteHost],
    request: Request,
    fields: &Fields,
    context: &Context,
) -> Cli<String> {
    let limit = hosts::request_timeout(context);
    let mut errors = Vec::new();
    for peer in peers {
        match hosts::run(send_request(peer, request, fields, limit))? {
            Ok(answer) => return Ok(answer.body),
            Err(error) => errors.push(error.line(&peer.name)),
        }
    }
    fail(errors.join("; "))
}

fn set(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--request-timeout"])?;
    let [node] = words else { return usage("set-recovery-site") };
    if Sites::load()?.is_some() {
        return fail("Disaster-recovery already configured, remove it with 'pcs dr destroy'");
    }
    let here = hosts::node_names(&hosts::local_conf(context)?);
    if here.contains(node) {
        return fail(format!(
            "Node '{node}' is part of the local cluster, specify a node of the other site"
        ));
    }
    let known = hosts::known_hosts()?;
    let asked = hosts::peers(&known, std::slice::from_ref(node))?;
    let text = first(&asked, Request::GetCorosyncConf, &Fields::new(), context)?;
    let other = corosync_conf::load(&text, &format!("corosync.conf of {node}"))
        .or_else(|error| fail(error.to_string()))?;
    let there = hosts::node_names(&other);
    let (local, remote) = (hosts::peers(&known, &here)?, hosts::peers(&known, &there)?);
    // Check that all nodes are reachable first, because a partial configuration is worse than none.
    let all_hosts = [local.clone(), remote.clone()].concat();
    context.session.reachable(all_hosts, hosts::offline(context))?;
    // Configure the remote site first, so that the local site is unchanged if that fails.
    let steps = [
        (&remote, Sites::new(Role::Recovery, Role::Primary, &here)),
        (&local, Sites::new(Role::Primary, Role::Recovery, &there)),
    ];
    for (peers, sites) in steps {
        context.session.write_files(peers, &[sites.file()?])?;
    }
    Ok(())
}

fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full", "--hide-inactive", "--request-timeout"])?;
    if !words.is_empty() {
        return usage("status");
    }
    let sites = Sites::load_required()?;
    let here = hosts::node_names(&hosts::local_conf(context)?);
    let known = hosts::known_hosts()?;
    let mut fields = Fields::new();
    for (option, field) in [("--full", "full"), ("--hide-inactive", "hide_inactive")] {
        if context.has(option) {
            fields.push((field, "1".to_owned()));
        }
    }
    let mut all = vec![("Local", sites.local.role, here)];
    for site in sites.remote_sites {
        let names = site.nodes.into_iter().map(|node| node.name).collect();
        all.push(("Remote", site.role, names));
    }
    let mut failed = false;
    for (number, (which, role, names)) in all.into_iter().enumerate() {
        if number > 0 {
            context.print("");
        }
        context.print(&format!("--- {which} cluster - {} site ---", role.title()));
        // Skip hosts that are not authenticated. One reachable host per site is enough.
        let peers: Vec<RemoteHost> = names
            .iter()
            .filter_map(|name| {
                let host = known.known_hosts.get(name)?.clone();
                Some(RemoteHost { name: name.clone(), host })
            })
            .collect();
        let asked = if peers.is_empty() {
            hosts::peers(&known, &names).map(|_| String::new())
        } else {
            first(&peers, Request::ClusterStatus, &fields, context)
        };
        match asked {
            Ok(text) => context.print(text.trim_end()),
            Err(Failure::Text(text)) => {
                failed = true;
                context.print("Error: Unable to get status of the cluster from any node");
                print_error(&format!("Error: {text}"));
            }
            Err(other) => return Err(other),
        }
    }
    if failed { Err(Failure::Reported) } else { Ok(()) }
}

fn destroy(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--request-timeout", "--skip-offline"])?;
    if !words.is_empty() {
        return usage("destroy");
    }
    let sites = Sites::load_required()?;
    let mut names = hosts::node_names(&hosts::local_conf(context)?);
    let remote = sites.remote_sites.into_iter().flat_map(|site| site.nodes);
    names.extend(remote.map(|node| node.name));
    let peers = hosts::peers(&hosts::known_hosts()?, &names)?;
    let peers = context.session.reachable(peers, hosts::offline(context))?;
    Ok(context.session.remove_file(&peers, FileKind::DisasterRecovery)?)
}

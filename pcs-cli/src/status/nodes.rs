//! `pcs status nodes`, `status corosync`, `status quorum`.

use admin::status::members_json;
use pengine::status::{NodeKind, NodeStatus};
use status::corosync_text::{self, MemberStyle};
use status::live::LiveInfo;
use status::summary_text;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Runs `pcs status nodes [config|corosync|both]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--corosync_conf", "--output-format"])?;
    if matches!(words, [] | [_]) && context.output_format(&["json", "text"])? == "json" {
        return as_json(context, words.first().map_or("pacemaker", String::as_str));
    }
    match words {
        [] => pacemaker(context),
        [which] if which == "config" => configured(context),
        [which] if which == "corosync" => members(context),
        [which] if which == "both" => {
            members(context)?;
            pacemaker(context)
        }
        _ => Err(Failure::Usage { area: "status", command: "nodes" }),
    }
}

/// Prints the nodes with all their details as JSON.
fn as_json(context: &mut Context, which: &str) -> Cli {
    let mut all = serde_json::Map::new();
    if matches!(which, "pacemaker" | "both") {
        let state = context.cluster_state()?;
        all.insert("pacemaker".to_owned(), serde_json::json!(state.snapshot.status.nodes));
        all.insert("remote_nodes".to_owned(), serde_json::json!(state.remote_nodes()));
    }
    match which {
        "pacemaker" => {}
        "corosync" | "both" => {
            let info = info(context)?;
            all.insert("corosync".to_owned(), members_json(&info));
        }
        "config" => {
            let (corosync, pacemaker) = configured_names(context)?;
            all.insert("corosync".to_owned(), corosync.into());
            all.insert("pacemaker".to_owned(), pacemaker.into());
        }
        _ => return Err(Failure::Usage { area: "status", command: "nodes" }),
    }
    let text = crate::json::pretty(&all);
    context.print(&text);
    Ok(())
}

fn line(title: &str, names: &[&str]) -> String {
    if names.is_empty() { format!(" {title}:") } else { format!(" {title}: {}", names.join(" ")) }
}

fn pacemaker(context: &mut Context) -> Cli {
    let state = context.cluster_state()?;
    let busy = |node: &NodeStatus| !node.running.is_empty();
    let sections = [
        ("Pacemaker Nodes:", &[NodeKind::Member][..]),
        ("Pacemaker Remote Nodes:", &[NodeKind::Remote, NodeKind::Guest]),
    ];
    for (title, kinds) in sections {
        let pick = |is: &dyn Fn(&NodeStatus) -> bool| -> Vec<&str> {
            let nodes = state.snapshot.status.nodes.iter();
            let nodes = nodes.filter(|n| kinds.contains(&n.kind) && is(n));
            nodes.map(|n| n.name.as_str()).collect()
        };
        context.print(title);
        let lists = [
            ("Online", pick(&|n| n.online && !n.standby && !n.maintenance)),
            ("Standby", pick(&|n| n.online && n.standby && !busy(n))),
            ("Standby with resource(s) running", pick(&|n| n.online && n.standby && busy(n))),
            ("Maintenance", pick(&|n| n.online && !n.standby && n.maintenance)),
            ("Offline", pick(&|n| !n.online)),
        ];
        for (title, names) in lists {
            context.print(&line(title, &names));
        }
    }
    let arbitrators = state.snapshot.status.nodes.iter().filter(|n| n.kind == NodeKind::Arbitrator);
    if arbitrators.clone().next().is_some() {
        context.print("Arbitrators:");
        for (title, online) in [("Online", true), ("Offline", false)] {
            let nodes = arbitrators.clone().filter(|node| node.online == online);
            context.print(&line(title, &nodes.map(|n| n.name.as_str()).collect::<Vec<_>>()));
        }
    }
    Ok(())
}

/// Returns the node names in corosync.conf and those in the CIB.
fn configured_names(context: &mut Context) -> Cli<(Vec<String>, Vec<String>)> {
    let corosync =
        hosts::conf_for_cib(context)?.map_or_else(Vec::new, |conf| hosts::node_names(&conf));
    let mut pacemaker: Vec<String> =
        pcs::node::nodes(&context.configuration()?).into_iter().map(|node| node.uname).collect();
    pacemaker.sort();
    Ok((corosync, pacemaker))
}

/// Prints the configured nodes.
pub(crate) fn configured(context: &mut Context) -> Cli {
    let (corosync, pacemaker) = configured_names(context)?;
    for (title, names) in [("Corosync Nodes:", corosync), ("Pacemaker Nodes:", pacemaker)] {
        context.print(title);
        if !names.is_empty() {
            context.print(&format!(" {}", names.join(" ")));
        }
    }
    Ok(())
}

fn info(context: &mut Context) -> Cli<LiveInfo> {
    context.live()?.info().or_else(|error| fail(error.to_string()))
}

fn members(context: &mut Context) -> Cli {
    if !context.is_live() {
        return fail("Specified option '-f' is not supported in this command");
    }
    let info = info(context)?;
    context.print("Corosync Nodes:");
    for (title, member) in [("Online", true), ("Offline", false)] {
        let names: Vec<&str> =
            info.nodes.iter().filter(|n| n.member == member).map(|n| n.name.as_str()).collect();
        context.print(&line(title, &names));
    }
    Ok(())
}

/// Prints the current members and their votes.
pub(crate) fn corosync(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "status", command: "corosync" });
    }
    let info = info(context)?;
    if context.as_json(|| serde_json::json!({ "view": info.view, "nodes": members_json(&info) }))? {
        return Ok(());
    }
    let table = corosync_text::members_table(&info.membership, MemberStyle::default());
    context.print(table.trim_end());
    Ok(())
}

/// Prints the quorum state and the vote counts.
pub(crate) fn quorum(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "status", command: "quorum" });
    }
    let info = info(context)?;
    if context.as_json(|| &info.membership)? {
        return Ok(());
    }
    // Like the original pcs, use the machine-readable style, which includes the quorum device
    // column.
    let style = MemberStyle { machine: true, ..MemberStyle::default() };
    context.print(corosync_text::quorum(&info.membership, style, &summary_text::now()).trim_end());
    Ok(())
}

//! The first page of a host on which no cluster runs.

use maud::{Html, html};
use status::start_failure::StartFailure;

use super::steps::{BALANCER_PATH, IMPORT_PATH, SUPERUSER_ADVICE};
use crate::context::Context;
use crate::failure::Result;
use crate::reply::{Page, Reply, Section};
use crate::ui::{self, State, layout};
use crate::url;

/// Renders the overview of a host on which no cluster runs.
pub(crate) fn start_page(context: &mut Context) -> Result<Reply> {
    let host = layout::host_name(None);
    let page =
        if context.has_cluster() { stopped(context, &host) } else { choices(context, &host) };
    Ok(page.into())
}

fn stopped(context: &Context, host: &str) -> Page {
    let failure = StartFailure::read(&context.session.host().paths);
    let conf = context.session.host().corosync_conf();
    let own: Vec<String> =
        admin::hosts::local_addresses().iter().map(|address| address.ip.to_string()).collect();
    let short = |name: &str| name.split('.').next().map(str::to_ascii_lowercase);
    let nodes = || conf.iter().flat_map(|conf| conf.nodes.values());
    let local = nodes()
        .find(|node| node.addresses.values().any(|address| own.contains(address)))
        .or_else(|| nodes().find(|node| node.name.as_str() == host))
        .or_else(|| nodes().find(|node| short(node.name.as_str()) == short(host)));
    let others: Vec<(String, String)> = nodes()
        .filter(|node| local.is_none_or(|local| local.id != node.id))
        .map(|node| {
            let (name, address) =
                (node.name.to_string(), node.addresses.values().next().map(String::as_str));
            let link = url::on_host(&context.request.host, node.id.0, &name, address, "/");
            (name, link)
        })
        .collect();
    let name = local.map_or(host.to_owned(), |node| node.name.to_string());
    let state = if failure.is_some() { State::Failed } else { State::Stopped };
    let start =
        |label: &str, nodes| ui::button(context, label, &action::ClusterStart::of(nodes).into());
    let content = html! {
        p #headline .headline { (state.label(&format!("The cluster is stopped on {name}"))) }
        @if let Some(failure) = &failure {
            div.notice.failed {
                strong { "Its start failed at " (ui::time(failure.time)) "." }
                (ui::paragraphs(&failure.reason))
            }
        } @else if let Err(error) = &conf {
            div.notice.warning {
                strong { "Its configuration cannot be read." }
                (ui::paragraphs(&error.to_string()))
            }
        }
        p.introduction {
            "This node manages no resources, and it does not know the state of the other nodes."
            @if !context.request.user.is_superuser() { " To start the cluster, log in as hacluster." }
        }
        div.buttons {
            (start("Start here", vec![name.clone()]))
            @if !others.is_empty() { (start("Start on all nodes", Vec::new())) }
        }
        @if !others.is_empty() { (other_nodes(&others)) }
    };
    Page::new(Section::Overview, "Overview", content)
}

/// Renders links from pairs of a node's name and the address of its page.
fn other_nodes(nodes: &[(String, String)]) -> Html {
    let list = html! {
        p.introduction { "The cluster may still run there. Each node has its own page." }
        ul.tiles { @for (name, link) in nodes { li { a href=(link) { (name) } } } }
    };
    ui::section("other-nodes", "Other nodes", &html! {}, &list)
}

fn choices(context: &Context, host: &str) -> Page {
    let may_set_up = context.request.user.is_superuser();
    let choice = |heading: &str, text: &str, label: &str, address: &str| {
        html! {
            div.card {
                h2 { (heading) }
                p.secondary { (text) }
                @if may_set_up { div.buttons { a.button href=(address) { (label) } } }
            }
        }
    };
    let content = html! {
        p.introduction { (host) " is not in a cluster yet. Choose how to begin." }
        @if !may_set_up { p.notice.warning { (SUPERUSER_ADVICE) } }
        div.cards {
            (choice(
                "A load balancer",
                "Two machines spread the connections to one address over your servers. If one \
                 machine is lost, the other takes over.",
                "Set up a load balancer",
                BALANCER_PATH,
            ))
            (choice(
                "An empty cluster",
                "Join machines to a cluster now. Then add the addresses, file systems and \
                 services that it keeps running.",
                "Set up a cluster",
                &url::form("cluster", &[]),
            ))
            (choice(
                "An old file",
                "Import the configuration of Heartbeat, keepalived, ldirectord, Piranha or \
                 crmsh. You see the result before anything changes.",
                "Import files",
                IMPORT_PATH,
            ))
        }
        p.footer.secondary {
            "To add this machine to an existing cluster, open the page of one of its nodes and \
             choose “Add a node”."
        }
    };
    Page::new(None, "Welcome to Systole", content)
}

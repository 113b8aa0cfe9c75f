//! The last step of the setup of a load balancer, in which the user tries it out.

use admin::director::DirectorStatus;
use director::core::Forward;
use maud::{Html, html};
use status::problem::{ProblemKind, Subject};

use super::steps::{self, BALANCER_STEPS, BALANCER_TITLE};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::pages::balancers;
use crate::reply::{Page, Reply, Section};
use crate::ui::{self, State, resources};

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let id = context.path.text("id").to_owned();
    let directors = context.session.director_status(&[])?.directors;
    let missing = || Failure::not_found("There is no such load balancer.");
    let director = directors.iter().find(|one| one.id == id).ok_or_else(missing)?;
    let snapshot = &status.state.snapshot;
    let instances = resources::instances(&snapshot.status);
    let instance = instances.iter().find(|one| one.id() == id);
    let group = instance.and_then(|one| one.group).unwrap_or(&id);
    let is_running = director.node.is_some()
        && instances
            .iter()
            .filter(|one| one.group == Some(group))
            .all(|one| one.state == State::Well);
    let lacks_device =
        snapshot.summary.fencing && !pcs::resource::config::can_fence(&status.state.cib);
    let spare = snapshot.status.nodes.iter().filter(|node| node.online && !node.standby);
    let spare = spare.filter(|node| node.kind != pengine::status::NodeKind::Arbitrator);
    let spare = spare.filter(|node| director.node.as_ref().is_some_and(|own| *own != node.name));
    let moves = html! {
        p.introduction {
            "The address moves with the load balancer, as it does when a machine is lost. Open \
             connections may break. You can move it back afterwards."
        }
        div.buttons {
            @for node in spare { (move_button(context, group, &node.name)) }
        }
    };
    let servers = html! {
        (balancers::brief(context, director, instance, status.state.live.as_ref()))
        (balancers::direct_routing(director, true))
    };
    let is_unserved = status.problems.iter().any(|one| {
        one.kind == ProblemKind::NoServerInUse && one.subject == Subject::Resource(id.clone())
    });
    let content = html! {
        div.guided {
            (steps::row(&BALANCER_STEPS, BALANCER_STEPS.len() - 1))
            p #headline .headline {
                @if is_running && is_unserved {
                    (State::Failed.label("The load balancer has no server in use"))
                } @else if is_running && director.forward == Some(Forward::Direct) {
                    (State::Unknown.label("The load balancer is running. Now prepare its servers"))
                } @else if is_running {
                    (State::Well.label("The load balancer is running"))
                } @else if lacks_device {
                    (State::Warning.label("The load balancer waits for a fence device"))
                } @else if director.node.is_some() {
                    (State::Changing.label("The load balancer is not ready"))
                } @else {
                    (State::Warning.label("The load balancer is not running"))
                }
            }
            @if lacks_device { (device_advice(context)) }
            @if director.node.is_some() && !is_running {
                p { a href="/" { "The overview shows what is missing." } }
            }
            (ui::section("servers", "Servers", &html! {}, &servers))
            @if is_running { (requests(director)) }
            @if director.node.is_some() { (ui::section("move", "Try a takeover", &html! {}, &moves)) }
            div.buttons.footer {
                a.button.primary[!lacks_device] href="/" { "Finish" }
                @if !snapshot.summary.fencing { a href="/fencing" { "Set up fencing" } }
            }
        }
    };
    Ok(Page::new(Section::Balancers, BALANCER_TITLE, content).into())
}

fn move_button(context: &Context, group: &str, node: &str) -> Html {
    let (resource, target) = (group.to_owned(), Some(node.to_owned()));
    let action = action::ResourceMove {
        resource,
        node: target,
        promoted: false,
        keep: false,
        ..Default::default()
    }
    .into();
    ui::button(context, &format!("Move to {node}"), &action)
}

fn device_advice(context: &Context) -> Html {
    let properties = [("stonith-enabled".to_owned(), "false".to_owned())].into();
    html! {
        p.introduction { "The cluster starts nothing until it can switch a lost machine off." }
        div.buttons {
            a.button.primary href="/agents?fencing=true" { "Add a fence device…" }
            (ui::button(context, "Continue without fencing", &action::ClusterProperties { properties }.into()))
        }
    }
}

/// Renders the advice on how to send traffic through the load balancer.
fn requests(director: &DirectorStatus) -> Html {
    let Some(address) = director.addresses.first().map(ToString::to_string) else {
        return html! {};
    };
    let command = match address.rsplit(':').next() {
        Some("80" | "8000" | "8080") => Some(format!("curl http://{address}/")),
        Some("443" | "8443") => Some(format!("curl --insecure https://{address}/")),
        _ => None,
    };
    let content = html! {
        p.introduction {
            "Connect to " code { (address) } " from a third machine."
            @if director.servers.iter().any(|one| one.connections.is_some()) {
                " The table above shows the connections while they are open."
            }
        }
        @if let Some(command) = command { (ui::commands(&[command])) }
    };
    ui::section("requests", "Send some requests", &html! {}, &content)
}

//! The votes, the links and the time of membership of a node.

use admin::status::ClusterState;
use maud::{Html, html};
use model::group::{self, ContactState};
use pengine::status::{NodeKind, NodeStatus};
use status::remote_nodes::RemoteNode;
use status::time::Time;

use crate::pages::remote_nodes;
use crate::ui::{self, State};

/// Returns the time at which an online node joined, or at which another node left.
pub(super) fn since(state: &ClusterState, node: &NodeStatus) -> Option<Time> {
    let seconds = if node.online {
        let mut entries = state.cib.child("status")?.children();
        cib::node_state::member_since(entries.find(|one| one.get("uname") == Some(&node.name))?)?
    } else {
        state.live.as_ref()?.nodes.iter().find(|one| one.name == node.name)?.away?.since
    };
    // `in_ccm` can also be a boolean.
    (seconds > 1).then(|| Time::from_unix_secs(seconds))
}

pub(super) fn render(state: &ClusterState, node: &NodeStatus, remote: Option<&RemoteNode>) -> Html {
    let member = state.live.as_ref().and_then(|info| {
        Some((info, info.membership.nodes.iter().find(|one| one.name == node.name)?))
    });
    let role = match node.kind {
        NodeKind::Member if node.dc => "Cluster node; as the DC it decides for the cluster",
        NodeKind::Member => "Cluster node",
        NodeKind::Arbitrator => "Arbitrator: it votes and stores the configuration",
        NodeKind::Remote => "Remote node, without a vote",
        NodeKind::Guest => "Guest node, without a vote",
    };
    let facts = html! {
        dl.facts {
            dt { "Role" } dd { (role) }
            @if let Some(remote) = remote {
                dt { "Connection" } dd { (remote_nodes::connection(remote)) }
                @if let (Some(address), Some(port)) = (&remote.address, remote.port) {
                    dt { "Address" }
                    dd { code { (address) } ", port " (port) ", set in the resource " (ui::resource_link(&node.name)) }
                }
            } @else { dt { "ID" } dd { (node.id) } }
            @if let Some(container) = remote.and_then(|one| one.resource.as_ref()) {
                dt { "Runs in" }
                dd {
                    (ui::resource_link(container)) @if let Some(host) = remote.and_then(|one| one.host.as_ref()) {
                        " on " (ui::node_link(host))
                    }
                }
            }
            @if let Some((info, member)) = member {
                @let quorum = &info.membership.quorum;
                dt { "Votes" }
                dd {
                    (member.votes) " of " (quorum.expected) span.secondary {
                        "; quorum needs " (quorum.needed)
                    }
                }
                dt { "Heartbeats" } dd { (contact(member, node, &info.local_node)) }
                @for link in &member.links {
                    dt { "Link " (link.link) }
                    dd {
                        code { (link.address) } " "
                        @match (member.contact, link.up) {
                            (ContactState::Local, _) => {},
                            (_, true) => (State::Well.label("up")),
                            (_, false) => (absence(node).label("down")),
                        }
                    }
                }
            }
        }
    };
    ui::section("membership", "Membership", &html! {}, &facts)
}

/// Returns the state of a missing connection, which is no failure if the node is known to be off.
fn absence(node: &NodeStatus) -> State {
    if node.online || node.unclean { State::Failed } else { State::Stopped }
}

fn contact(member: &group::NodeStatus, node: &NodeStatus, local: &str) -> Html {
    let (state, word, detail) = match member.contact {
        ContactState::Local => return html! { "This node serves the page" },
        _ if member.unreadable => (State::Failed, "unreadable", format!("for {local}")),
        ContactState::Mutual => (State::Well, "exchanged", format!("with {local}")),
        ContactState::OneWay => {
            (State::Failed, "one way", format!("(it receives nothing from {local})"))
        }
        ContactState::Leaving => (State::Changing, "leaving", "the cluster".to_owned()),
        ContactState::Silent => (absence(node), "none", format!("reach {local}")),
    };
    html! { (state.label(word)) " " span.secondary { (detail) } }
}

//! The page that shows each load balancer with its real servers and their traffic.

use std::collections::BTreeSet;
use std::net::IpAddr;

use admin::director::{DirectorStatus, ServerState, ServerStatus};
use director::core::{Forward, VirtualAddress};
use maud::{Html, html};
use status::live::LiveInfo;
use status::time::Time;

use crate::context::Context;
use crate::failure::Result;
use crate::reply::{Page, Reply, Section};
use crate::ui::resources::{self, Instance};
use crate::ui::{self, State};
use crate::url;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let status = context.status()?;
    let directors = context.session.director_status(&[])?.directors;
    let instances = resources::instances(&status.state.snapshot.status);
    let add = ui::form_button(context, "Add a load balancer", "balancer", &[]);
    if directors.is_empty() {
        let text = "There is no load balancer yet. A load balancer spreads the connections to one \
                    address over several servers, and leaves out the servers that fail.";
        return Ok(Page::new(Section::Balancers, "Balancers", ui::empty(text, &add)).into());
    }
    let content = html! {
        @for director in &directors {
            @let instance = instances.iter().find(|one| one.id() == director.id);
            (section(context, director, instance, status.state.live.as_ref()))
        }
    };
    Ok(Page::new(Section::Balancers, "Balancers", content).actions(add).into())
}

fn section(
    context: &Context,
    director: &DirectorStatus,
    instance: Option<&Instance<'_>>,
    live: Option<&LiveInfo>,
) -> Html {
    let id = director.id.as_str();
    let group = instance.and_then(|one| one.group).unwrap_or(id);
    let more = html! {
        (ui::form_button(context, "Settings", "settings", &[("resource", id)]))
        a.button href=(url::with_query("/history", &[("name", id)])) { "History" }
        (ui::button(context, "Delete", &action::DirectorDelete { director: id.to_owned() }.into()))
    };
    html! {
        section id={ "balancer-" (id) } {
            div.heading {
                div.title {
                    h2 { (ui::resource_link(id)) }
                    @for address in &director.virtuals { code { (address) } }
                }
                div.buttons {
                    (ui::form_button(context, "Add a server", "server", &[("director", id)]))
                    (ui::form_button(context, "Move", "move", &[("resource", group)]))
                    (ui::menu("More", &more))
                }
            }
            (brief(context, director, instance, live))
            (direct_routing(director, false))
        }
    }
}

/// Renders the state and the servers of a load balancer, without a heading.
pub(crate) fn brief(
    context: &Context,
    director: &DirectorStatus,
    instance: Option<&Instance<'_>>,
    live: Option<&LiveInfo>,
) -> Html {
    html! {
        (summary(director, instance))
        @if let Some(error) = &director.error {
            p.notice.failed { strong { "Its settings are wrong: " } (error) }
        }
        @for warning in &director.warnings { p.notice.warning { strong { "Warning: " } (warning) } }
        @if !director.servers.is_empty() { (servers(context, director)) }
        (traffic_note(context, director, live))
    }
}

/// Renders the line that tells where the load balancer runs and how many servers it uses.
fn summary(director: &DirectorStatus, instance: Option<&Instance<'_>>) -> Html {
    let (state, word) = instance.map_or((State::Unknown, "unknown"), |one| (one.state, one.word));
    let number = |state| director.servers.iter().filter(|one| one.state == state).count();
    let (up, all) = (number(ServerState::Up), director.servers.len());
    let usage = format!("{up} of {} in use", ui::count(all, "server"));
    html! {
        p.summary {
            span {
                (state.label(word))
                @if let Some(node) = &director.node { " on " (ui::node_link(node)) }
                @if let Some(time) = director.start_time { " since " (ui::time(time)) }
            }
            " "
            @if director.node.is_none() {
                a href=(url::resource(&director.id)) { "Why does it not run?" }
            } @else if up == 0 && number(ServerState::Unknown) == 0 {
                (State::Failed.label(&usage))
            } @else if number(ServerState::Down) > 0 {
                (State::Warning.label(&usage))
            } @else {
                span.secondary { (usage) }
            }
        }
    }
}

fn servers(context: &Context, director: &DirectorStatus) -> Html {
    let total: u64 = director.servers.iter().filter_map(|one| one.connections).sum();
    let has_counts = director.servers.iter().any(|one| one.connections.is_some());
    let has_rates = director.servers.iter().any(|one| one.rates.is_some());
    let mut headings = vec!["Server", "State", "Since", "Last check", "Weight"];
    headings.extend(has_counts.then_some("Connections"));
    headings.extend(has_rates.then_some("Traffic"));
    headings.push("");
    let row = |server: &ServerStatus| {
        let since = server.since.as_deref().and_then(|text| text.parse::<jiff::Timestamp>().ok());
        let since = since.map(|time| ui::time(Time::from_unix_ms(time.as_millisecond())));
        html! {
            tr id={ "server-" (director.id) "-" (server.server) } {
                th.nowrap scope="row" { code { (server.server) } }
                td { (state_label(server)) }
                td data-label="since" { @if let Some(since) = since { (since) } }
                td.check { @if let Some(why) = &server.why { (why) } }
                td.number data-label="weight" { (server.weight) }
                @if has_counts {
                    td.number data-label="connections" {
                        @if let Some(count) = server.connections { (share(count, total)) }
                    }
                }
                @if has_rates {
                    td.number {
                        @if let Some(rates) = server.rates {
                            (rates.connections) " new/s, " (byte_rate(rates.bytes))
                        }
                    }
                }
                td.actions { (buttons(context, &director.id, server)) }
            }
        }
    };
    let rows = html! { @for server in &director.servers { (row(server)) } };
    html! { div.servers { (ui::table(&headings, &rows)) } }
}

fn state_label(server: &ServerStatus) -> Html {
    match server.state {
        ServerState::Up => State::Well.label("up"),
        ServerState::Down if server.is_drained => State::Stopped.label("drained and down"),
        ServerState::Down => State::Failed.label("down"),
        ServerState::Drained if server.connections.is_some_and(|count| count > 0) => {
            State::Changing.label("drained, still has clients")
        }
        ServerState::Drained => State::Stopped.label("drained"),
        ServerState::Unknown => State::Unknown.label("unknown"),
    }
}

/// Renders a number of connections, with a bar for its share of `total`.
fn share(count: u64, total: u64) -> Html {
    let percent = count.saturating_mul(100).checked_div(total).unwrap_or(0);
    html! {
        svg.share role="img" aria-label={ (percent) " % of all connections" } {
            rect width={ (percent) "%" } height="100%" {}
        }
        (count)
    }
}

fn buttons(context: &Context, director: &str, status: &ServerStatus) -> Html {
    let names = || (director.to_owned(), status.server.clone());
    let (label, toggle) = match (status.is_drained, names()) {
        (true, (director, server)) => ("Enable", action::ServerEnable { director, server }.into()),
        (false, (director, server)) => ("Drain", action::ServerDrain { director, server }.into()),
    };
    let (director, server) = names();
    html! {
        (ui::form_button(context, "Weight", "weight", &[("director", &director), ("server", &server)]))
        (ui::button(context, label, &toggle))
        (ui::button(context, "Remove", &action::ServerRemove { director, server: server.into() }.into()))
    }
}

/// Explains why the connections of a running load balancer are missing.
fn traffic_note(context: &Context, director: &DirectorStatus, live: Option<&LiveInfo>) -> Html {
    let has_counts = director.servers.iter().any(|one| one.connections.is_some());
    let is_missing = !has_counts && director.error.is_none();
    let Some(node) = director.node.as_ref().filter(|_| is_missing) else { return html! {} };
    html! {
        p.help {
            @if director.has_responded {
                "The kernel of " (node) " does not count the connections of this load balancer."
            } @else {
                "The connections are not known here."
                @if let Some(address) = live.and_then(|info| page_on(context, info, node)) {
                    " " a href=(address) { "Open this page on " (node) } "."
                }
            }
        }
    }
}

/// Returns the address of this page on another member of the cluster.
fn page_on(context: &Context, info: &LiveInfo, node: &str) -> Option<String> {
    let other = info.nodes.iter().find(|one| one.name == node && one.id != info.local_id)?;
    other.member.then(|| url::on_node(&context.request.host, other, "/balancers"))
}

/// Renders the commands that prepare the real servers for direct routing. They are unfolded if the
/// load balancer `is_new`.
pub(crate) fn direct_routing(director: &DirectorStatus, is_new: bool) -> Html {
    let ip = |address: &VirtualAddress| match address {
        VirtualAddress::Socket(socket) => Some(socket.ip()),
        VirtualAddress::Mark(_) => None,
    };
    let addresses: BTreeSet<IpAddr> = director.addresses.iter().filter_map(ip).collect();
    html! {
        @if director.forward == Some(Forward::Direct) && !addresses.is_empty() {
            p class=(if is_new { "notice warning" } else { "help" }) {
                "No request passes until each server accepts the load balancer's address. The \
                 checks cannot tell that, because they use the server's own address."
            }
            details.more open[is_new] {
                summary { "Direct routing needs these commands on each server" }
                (ui::commands(&server_commands(&addresses)))
                p.help { "Add both to the server's network settings, so that they survive a reboot." }
            }
        }
    }
}

fn server_commands(addresses: &BTreeSet<IpAddr>) -> Vec<String> {
    let sysctl = "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2";
    let sysctl = addresses.iter().any(IpAddr::is_ipv4).then(|| sysctl.to_owned());
    let add =
        |ip: &IpAddr| format!("ip address add {ip}/{} dev lo", if ip.is_ipv4() { 32 } else { 128 });
    sysctl.into_iter().chain(addresses.iter().map(add)).collect()
}

/// Formats bytes per second with a decimal prefix.
fn byte_rate(bytes: u64) -> String {
    let units = [(1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    match units.into_iter().find(|(size, _)| bytes >= *size) {
        Some((size, unit)) => format!("{}.{} {unit}/s", bytes / size, bytes % size * 10 / size),
        None => format!("{bytes} B/s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_get_a_decimal_prefix() {
        let rates = [999, 1_000, 12_340_000].map(byte_rate);
        assert_eq!(rates, ["999 B/s", "1.0 kB/s", "12.3 MB/s"]);
    }

    #[test]
    fn only_ipv4_addresses_need_the_arp_settings() {
        let commands = |ip: &str| server_commands(&BTreeSet::from([ip.parse().unwrap()]));
        assert_eq!(commands("fd00::1"), ["ip address add fd00::1/128 dev lo"]);
        assert_eq!(commands("10.0.0.100")[1], "ip address add 10.0.0.100/32 dev lo");
    }
}

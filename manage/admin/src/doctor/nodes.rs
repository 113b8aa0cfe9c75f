//! Checks quorum, links, and the states in which nodes cannot take over.

use corosync_conf::ShortToken;

use model::quorum_device::DeviceVote;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;
use crate::votes::Votes;

/// The maximum number of nodes in a list.
const NAMES_MAX: usize = 20;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let single = [next_loss(facts), standby(facts), token(facts), single_link(facts)];
    single.into_iter().flatten().chain(modes(facts)).chain(maintenance(facts)).collect()
}

fn warning(kind: ProblemKind, message: impl Into<Text>, remedy: Remedy) -> Problem {
    Problem::new(kind, Severity::Warning, Subject::Cluster, message).with_remedy(remedy)
}

/// Returns a remedy that runs a `pcs` command for some nodes.
fn for_nodes(advice: &str, command: [&str; 2], nodes: &[&str]) -> Remedy {
    Remedy::run(advice, ["pcs"].iter().chain(&command).chain(nodes).copied())
}

/// Checks whether the cluster survives the loss of each member.
fn next_loss(facts: &Facts) -> Option<Problem> {
    let info = &facts.info;
    let names = |is_member: bool| -> Vec<&str> {
        let nodes = info.nodes.iter().filter(|node| node.member == is_member);
        nodes.map(|node| node.name.as_str()).collect()
    };
    let (members, absent) = (names(true), names(false));
    let without = |lost: &str| {
        Votes::of_cluster(info, &facts.tie_breaker, |name, member| member && name != lost)
    };
    let vital: Vec<&str> = members.iter().copied().filter(|n| !without(n).can_recover()).collect();
    // Skip a two-node cluster that uses sbd without disks, because the sbd check already reports
    // that case.
    let has_sbd =
        facts.reports().any(|(_, host)| host.facts.sbd.as_ref().is_some_and(|s| !s.has_disks));
    let is_described = has_sbd && info.nodes.len() == 2 && absent.is_empty();
    if !info.quorate || info.nodes.len() < 2 || vital.is_empty() || is_described {
        return None;
    }
    let effect = match (members.len(), vital.iter().any(|node| without(node).is_quorate())) {
        (1, _) => "stops everything, because no other node is left",
        (_, true) => "leaves too few nodes to recover anything",
        (_, false) if facts.property("no-quorum-policy").is_none_or(|policy| policy == "stop") => {
            "ends quorum and stops all resources"
        }
        (_, false) => "ends quorum",
    };
    let loss = text!(
        "the next loss of a node ({nodes}) {effect}",
        nodes = Text::join(vital.iter().map(Text::node), " or "),
        effect
    );
    let lacks_device =
        info.membership.quorum.device.is_some_and(|one| one.vote != Some(DeviceVote::Granted));
    Some(match absent.as_slice() {
        [] if lacks_device => warning(
            ProblemKind::NoRedundancy,
            text!("without the quorum device, {loss}", loss),
            Remedy::run("See why it does not vote", ["pcs", "quorum", "device", "status"]),
        ),
        [] => warning(ProblemKind::NoRedundancy, loss, Remedy::manual("Add a node to the cluster")),
        _ => warning(
            ProblemKind::NoRedundancy,
            text!("without {absent}, {loss}", absent = Text::nodes(&absent), loss),
            for_nodes(
                "Once its host is up, start each missing node",
                ["cluster", "start"],
                &absent,
            ),
        ),
    })
}

fn standby(facts: &Facts) -> Option<Problem> {
    let nodes = facts.status.nodes.iter().filter(|node| node.standby && !node.standby_on_fail);
    let names: Vec<&str> = nodes.map(|node| node.name.as_str()).collect();
    let verb = match names.len() {
        0 => return None,
        1 => "is",
        _ => "are",
    };
    let (severity, effect) = match facts.available_nodes().as_slice() {
        [] => (Severity::Critical, "no node can run resources".into()),
        [last] => {
            (Severity::Warning, text!("no node can take over from {last}", last = Text::node(last)))
        }
        rest => (
            Severity::Notice,
            text!(
                "only {nodes} run resources",
                nodes = Text::abridged(rest.iter().map(Text::node), NAMES_MAX)
            ),
        ),
    };
    let message =
        text!("{names} {verb} in standby, so {effect}", names = Text::nodes(&names), verb, effect);
    let remedy = for_nodes("End the standby", ["node", "unstandby"], &names);
    Some(Problem { severity, ..warning(ProblemKind::NodeInStandby, message, remedy) })
}

fn maintenance(facts: &Facts) -> impl Iterator<Item = Problem> {
    let nodes =
        facts.status.nodes.iter().filter(|node| node.maintenance && !facts.status.maintenance);
    nodes.map(|node| {
        let name = node.name.as_str();
        let message = text!(
            "{name} is in maintenance: its resources are not recovered, and it takes over nothing",
            name = Text::node(name)
        );
        let remedy = for_nodes("End the maintenance", ["node", "unmaintenance"], &[name]);
        let subject = Subject::Node(name.to_owned());
        Problem { subject, ..warning(ProblemKind::NodeInMaintenance, message, remedy) }
    })
}

/// Checks the properties that suspend or endanger the recovery of all resources.
fn modes(facts: &Facts) -> impl Iterator<Item = Problem> {
    let modes = [
        (
            facts.status.maintenance,
            ProblemKind::MaintenanceMode,
            "maintenance mode is on: no resource is monitored or recovered",
            "maintenance-mode=false",
        ),
        (
            facts.status.stop_all,
            ProblemKind::AllResourcesStopped,
            "stop-all-resources is set, so no resource runs",
            "stop-all-resources=false",
        ),
    ];
    modes.into_iter().filter(|(is_set, ..)| *is_set).map(|(_, kind, message, setting)| {
        warning(kind, message, Remedy::run("Change it", ["pcs", "property", "set", setting]))
    })
}

fn token(facts: &Facts) -> Option<Problem> {
    let token = ShortToken::of(facts.token_ms?)?;
    let remedy = Remedy::run("Raise it", ShortToken::remedy().split(' '));
    Some(warning(ProblemKind::ShortToken, Text::quote(token), remedy))
}

fn single_link(facts: &Facts) -> Option<Problem> {
    let nodes = &facts.info.membership.nodes;
    (nodes.len() > 1 && nodes.iter().all(|node| node.links.len() < 2)).then(|| {
        let message = "only one network link connects the nodes, so one broken switch can split \
                       the cluster";
        let addresses: Vec<String> = nodes.iter().map(|n| format!("{}=ADDRESS", n.name)).collect();
        let advice = format!("Add a second link: pcs cluster link add {}", addresses.join(" "));
        warning(ProblemKind::SingleLink, message, Remedy::manual(advice))
    })
}

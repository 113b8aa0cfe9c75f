//! Checks the hosts of remote nodes, their key, and whether each cluster node can reach them.

use std::collections::BTreeMap;

use model::base_id;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::remote_nodes::{RemoteKind, RemoteNode};
use status::text;

use super::facts::{Facts, HostReport, Unchecked};
use super::hosts::{clock_and_disks, unchecked};
use super::resources::possible_nodes;

/// The number of remote nodes with the same kind of problem that get a finding each.
const SIMILAR_MAX: usize = 5;

/// The number of characters that a list of names may take.
const NAMES_MAX: usize = 10;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    if facts.remote_nodes.is_empty() {
        return Vec::new();
    }
    let mut problems = keys(facts);
    problems.extend(ports(facts));
    let mut without_token = Vec::new();
    for node in &facts.remote_nodes {
        let name = node.name.as_str();
        match facts.remote_hosts.get(name) {
            Some(Ok(report)) => {
                problems.extend(clock_and_disks(facts, name, report));
                problems.extend(missing_agents(facts, name, report));
            }
            // A guest often has no pcsd, and an absent node has a problem already.
            _ if node.kind != RemoteKind::Remote || node.router.is_none() => {}
            Some(Err(Unchecked::NoToken)) => without_token.push(name),
            Some(Err(Unchecked::NotRoot)) | None => {}
            // A remote node works without its pcsd.
            Some(Err(reason)) => problems
                .push(Problem { severity: Severity::Notice, ..unchecked(facts, name, reason) }),
        }
    }
    if let Some(first) = without_token.first() {
        let message = text!(
            "the agents, the key and the clock of {nodes} were not checked: this host has no token",
            nodes = names(&without_token)
        );
        let kind = ProblemKind::HostUnchecked;
        let problem = Problem::new(kind, Severity::Notice, Subject::Cluster, message);
        problems
            .push(problem.with_remedy(Remedy::run("Authenticate", ["pcs", "host", "auth", first])));
    }
    problems
}

/// Replaces the problems of many remote nodes by the first ones of each kind, and a list of the
/// other nodes.
pub(super) fn abridge(facts: &Facts, problems: Vec<Problem>) -> Vec<Problem> {
    let mut similar: BTreeMap<(ProblemKind, Severity), Vec<String>> = BTreeMap::new();
    let mut kept = Vec::new();
    for problem in problems {
        if let Subject::Node(name) = &problem.subject
            && facts.remote_nodes.iter().any(|node| node.name == *name)
        {
            let nodes = similar.entry((problem.kind, problem.severity)).or_default();
            if !nodes.contains(name) {
                nodes.push(name.clone());
            }
            if !nodes.iter().take(SIMILAR_MAX).any(|node| node == name) {
                continue;
            }
        }
        kept.push(problem);
    }
    for ((kind, severity), nodes) in similar {
        let Some(others) = nodes.get(SIMILAR_MAX..).filter(|others| !others.is_empty()) else {
            continue;
        };
        let last = Subject::Node(nodes[SIMILAR_MAX - 1].clone());
        let at = kept.iter().rposition(|one| one.kind == kind && one.subject == last);
        let message = text!("the same kind of problem affects {nodes}", nodes = names(others));
        let problem = Problem::new(kind, severity, Subject::Cluster, message)
            .with_remedy(Remedy::manual("Correct them in the same way"));
        kept.insert(at.map_or(kept.len(), |at| at + 1), problem);
    }
    kept
}

fn names(nodes: &[impl std::fmt::Display]) -> Text {
    Text::abridged(nodes.iter().map(Text::node), NAMES_MAX)
}

fn warning(kind: ProblemKind, node: &str, message: Text, advice: String) -> Problem {
    Problem::new(kind, Severity::Warning, Subject::Node(node.to_owned()), message)
        .with_remedy(Remedy::manual(advice))
}

/// Compares the key of remote nodes on all hosts with the most common one.
fn keys(facts: &Facts) -> Vec<Problem> {
    let routers = facts.reports().filter(|(name, _)| !facts.is_arbitrator(name));
    let remotes = facts.remote_hosts.iter();
    let remotes = remotes.filter_map(|(name, host)| Some((name.as_str(), host.as_ref().ok()?)));
    let hosts = routers.map(|host| (host, true)).chain(remotes.map(|host| (host, false)));
    let copies: Vec<(&str, &str, bool)> = hosts
        .filter_map(|((name, host), is_router)| {
            Some((name, host.facts.remote_key_digest.as_deref()?, is_router))
        })
        .collect();
    let count = |key: &str| copies.iter().filter(|(_, other, _)| *other == key).count();
    let present = copies.iter().rev().filter(|(_, key, _)| !key.is_empty());
    let reference = present.max_by_key(|(_, key, _)| count(key));
    let problem = |(name, key, is_router): &(&str, &str, bool)| {
        let state = match reference {
            _ if key.is_empty() => "is missing".into(),
            Some((good, common, _)) if common != key => {
                text!("differs from that on {good}", good = Text::node(good))
            }
            _ => return None,
        };
        let effect = match is_router {
            true => text!("{name} cannot connect to them", name = Text::node(name)),
            false => text!("the next connection to {name} may fail", name = Text::node(name)),
        };
        let advice = match reference {
            Some((good, ..)) => format!("Copy /etc/pacemaker/authkey from {good} to {name}"),
            None => "Put the same random bytes into /etc/pacemaker/authkey on all nodes".to_owned(),
        };
        let message = text!(
            "the key of remote nodes on {name} {state}, so {effect}",
            name = Text::node(name),
            state,
            effect
        );
        Some(warning(ProblemKind::KeyFileDiffers, name, message, advice))
    };
    copies.iter().filter_map(problem).collect()
}

/// Finds the cluster nodes that may have to take a connection over, but cannot reach its port.
fn ports(facts: &Facts) -> Vec<Problem> {
    let problem = |node: &RemoteNode| {
        let name = node.name.as_str();
        let allowed = possible_nodes(facts.placements.iter().find(|one| one.resource == name)?);
        let hosts = facts.reports().filter(|(host, _)| allowed.contains(host));
        let (hosts, reasons): (Vec<&str>, Vec<&String>) = hosts
            .filter_map(|(host, report)| Some((host, report.facts.unreachable.get(name)?)))
            .unzip();
        let (reason, hosts) = (reasons.first()?, names(&hosts));
        let (address, port) = (node.address.as_ref()?, node.port?);
        let message = text!(
            "{hosts} cannot reach port {port} of {address} ({reason}), and so cannot take over the \
             connection to {name}",
            hosts,
            port,
            address = Text::quote(address),
            reason = Text::quote(reason),
            name = Text::node(name)
        );
        let advice = format!("Check the name {address} on {hosts}, and open TCP {port} on {name}");
        Some(warning(ProblemKind::RemotePortUnreachable, name, message, advice))
    };
    facts.remote_nodes.iter().filter_map(problem).collect()
}

/// Finds the agents that a remote node lacks for the resources that may run on it.
fn missing_agents(facts: &Facts, name: &str, report: &HostReport) -> Vec<Problem> {
    if report.facts.missing_agents.is_empty() {
        return Vec::new();
    }
    let allowed = facts.placements.iter().filter(|one| {
        // A failed probe has excluded the node already if the agent is missing.
        let mut accounts = one.nodes.iter().filter(|account| account.node == name);
        accounts.any(super::resources::is_allowed_by_configuration)
    });
    let allowed: Vec<&str> = allowed.map(|one| base_id(&one.resource)).collect();
    let mut users: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for primitive in cib::resources::primitives(&facts.cib) {
        let agent = super::facts::agent_name(&facts.cib, primitive);
        if report.facts.missing_agents.contains(&agent) && !agent.starts_with("stonith:") {
            let id = primitive.id().filter(|id| allowed.contains(id));
            id.into_iter().for_each(|id| users.entry(agent.clone()).or_default().push(id));
        }
    }
    let problem = |(agent, ids): (String, Vec<&str>)| {
        let ids = Text::abridged(ids.iter().map(Text::resource), NAMES_MAX);
        let message = text!(
            "{name} does not have the agent {agent}, and cannot run {ids}",
            name = Text::node(name),
            agent = Text::quote(agent),
            ids
        );
        let advice = format!("Install its package on {name}, or keep {ids} off it by a constraint");
        warning(ProblemKind::AgentMissing, name, message, advice)
    };
    users.into_iter().map(problem).collect()
}

#[cfg(test)]
mod tests {
    use pcs::cluster::protocol::HostFacts;

    use super::*;
    use crate::doctor::examine;

    /// Returns a cluster of two nodes with `count` connected remote nodes `far0`, `far1` and so on.
    /// The fence device covers `far0`.
    fn cluster(count: usize) -> Facts {
        let agent = "class='ocf' provider='pacemaker' type='remote'";
        let each = |text: &dyn Fn(usize) -> String| (0..count).map(text).collect::<String>();
        let monitor = |id: &str| {
            format!("<operations><op id='{id}-m' name='monitor' interval='10s'/></operations>")
        };
        let connections = each(&|at| {
            format!("<primitive id='far{at}' {agent}>{}</primitive>", monitor(&format!("far{at}")))
        });
        let starts = each(&|at| {
            format!(
                "<lrm_resource id='far{at}' {agent}><lrm_rsc_op id='far{at}_last_0' operation='start' \
                 operation_key='far{at}_start_0' call-id='3' rc-code='0' op-status='0' interval='0' \
                 transition-key='3:1:0:u' transition-magic='0:0;3:1:0:u'/></lrm_resource>"
            )
        });
        let states =
            each(&|at| format!("<node_state id='far{at}' uname='far{at}' remote_node='true'/>"));
        let member = "in_ccm='true' crmd='online' join='member' expected='member'";
        let mut facts = crate::doctor::tests::facts(&format!(
            "<cib have-quorum='1'><configuration><crm_config/><nodes><node id='1' uname='ser1'/>\
             <node id='2' uname='ser2'/></nodes><resources>{connections}\
             <primitive id='power' class='stonith' type='fence_x'><instance_attributes id='p'>\
             <nvpair id='p1' name='pcmk_host_list' value='ser1 ser2 far0'/>\
             <nvpair id='p2' name='pcmk_delay_base' value='ser1:5s'/></instance_attributes></primitive>\
             <primitive id='web' class='ocf' provider='heartbeat' type='apache'>{}</primitive>\
             <primitive id='db' class='ocf' provider='heartbeat' type='pgsql'>{}</primitive>\
             </resources><constraints><rsc_location id='l' rsc='db' node='far0' score='-INFINITY'/>\
             </constraints></configuration><status><node_state id='1' uname='ser1' {member}>\
             <lrm id='1'><lrm_resources>{starts}</lrm_resources></lrm></node_state>\
             <node_state id='2' uname='ser2' {member}/>{states}</status></cib>",
            monitor("web"),
            monitor("db")
        ));
        facts.remote_hosts.insert("far0".to_owned(), Ok(HostReport::default()));
        for name in ["ser1", "ser2", "far0"] {
            host(&mut facts, name).remote_key_digest = Some("aa".to_owned());
        }
        facts
    }

    fn host<'a>(facts: &'a mut Facts, name: &str) -> &'a mut HostFacts {
        let report = facts.hosts.get_mut(name).or(facts.remote_hosts.get_mut(name));
        &mut report.unwrap().as_mut().unwrap().facts
    }

    fn messages(facts: &Facts) -> Vec<String> {
        examine(facts).into_iter().map(|problem| problem.message.into()).collect()
    }

    #[test]
    fn a_good_remote_node_causes_no_finding() {
        assert_eq!(messages(&cluster(1)), [""; 0]);
    }

    #[test]
    fn a_key_a_port_and_an_agent_are_named_with_their_host() {
        let mut facts = cluster(1);
        host(&mut facts, "ser2").remote_key_digest = Some(String::new());
        host(&mut facts, "ser2").unreachable.insert("far0".to_owned(), "timed out".to_owned());
        host(&mut facts, "far0").missing_agents =
            ["ocf:heartbeat:apache", "ocf:heartbeat:pgsql", "stonith:fence_x"]
                .map(String::from)
                .into();
        let expected = [
            "the key of remote nodes on ser2 is missing, so ser2 cannot connect to them",
            "ser2 cannot reach port 3121 of far0 (timed out), and so cannot take over the connection to far0",
            "far0 does not have the agent ocf:heartbeat:apache, and cannot run web",
        ];
        assert_eq!(messages(&facts), expected);
    }

    #[test]
    fn many_nodes_without_a_fence_device_take_six_findings() {
        let found = messages(&cluster(10));
        assert!(found[0].starts_with("far1 cannot be fenced"), "{found:#?}");
        assert_eq!(found[5..], ["the same kind of problem affects far6, far7, far8, far9"]);
    }
}

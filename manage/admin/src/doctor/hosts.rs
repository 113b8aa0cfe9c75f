//! Checks each host's clock, disks, agents, firewall and SELinux domains, and whether it starts the
//! cluster at boot.

use model::base_id;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::{Facts, HostReport, Unchecked};
use crate::hosts::PcsdError;
use crate::votes::Votes;

/// The maximum clock difference between nodes. With more, their logs are hard to compare.
const CLOCK_SKEW_MAX_MS: i64 = 2_000;

/// The percentage of free disk space below which a finding is reported.
const FREE_PERCENT_MIN: u8 = 5;

/// The domains that Systole's SELinux module gives the daemons: the first with the policy of RHEL
/// and SUSE, and the second with the reference policy.
const CLUSTER_DOMAINS: [&str; 2] = ["cluster_t", "initrc_t"];

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (name, report) in &facts.hosts {
        match report {
            Ok(report) => problems.extend(of_host(facts, name, report)),
            Err(reason) => problems.push(unchecked(facts, name, reason)),
        }
    }
    problems.dedup();
    problems.extend(boot(facts));
    problems.extend(director_firewalls(facts));
    problems
}

fn warning(kind: ProblemKind, node: &str, message: Text, remedy: Remedy) -> Problem {
    Problem::new(kind, Severity::Warning, Subject::Node(node.to_owned()), message)
        .with_remedy(remedy)
}

pub(super) fn unchecked(facts: &Facts, name: &str, reason: &Unchecked) -> Problem {
    let kind = ProblemKind::HostUnchecked;
    let authenticate = || Remedy::run("Authenticate to it", ["pcs", "host", "auth", name]);
    let is_member = facts.info.nodes.iter().any(|node| node.name == name && node.member)
        || facts.remote_nodes.iter().any(|node| node.name == name && node.router.is_some());
    let (reason, remedy) = match reason {
        Unchecked::NotRoot => {
            let message = "the hosts were not checked, because only root can query them";
            let remedy = Remedy::run("Run it as root", ["pcs", "cluster", "doctor"]);
            return Problem::new(kind, Severity::Notice, Subject::Cluster, message)
                .with_remedy(remedy);
        }
        Unchecked::NoToken => ("this host has no token for it".to_owned(), authenticate()),
        Unchecked::OldVersion => (
            "its pcsd is too old to report these facts".to_owned(),
            Remedy::manual(format!("Upgrade {name}")),
        ),
        Unchecked::Failed(error @ (PcsdError::NotAuthorized | PcsdError::OtherCertificate)) => {
            (error.text(name), authenticate())
        }
        Unchecked::Failed(error) => {
            let advice = match is_member {
                true => "Start its pcsd or open TCP port 2224, then check",
                false => "Switch its host on or repair its network, then check",
            };
            (error.text(name), Remedy::run(advice, ["pcs", "pcsd", "status", name]))
        }
    };
    warning(
        kind,
        name,
        text!(
            "{name} cannot be checked: {reason}",
            name = Text::node(name),
            reason = Text::quote(reason)
        ),
        remedy,
    )
}

pub(super) fn clock_and_disks(facts: &Facts, name: &str, report: &HostReport) -> Vec<Problem> {
    let (host, (asked, answered)) = (&report.facts, facts.asked_ms);
    let mut problems = Vec::new();
    let mut add = |kind, message, advice: String| {
        problems.push(warning(kind, name, message, Remedy::manual(advice)));
    };
    let skew_ms = (asked - host.time_ms).max(host.time_ms - answered);
    if skew_ms > CLOCK_SKEW_MAX_MS {
        let message = text!(
            "the clock of {name} is {seconds} s off the clock of this host",
            name = Text::node(name),
            seconds = skew_ms / 1_000
        );
        add(
            ProblemKind::ClockSkew,
            message,
            "Run a time service, like chrony, on all nodes".into(),
        );
    }
    for (directory, percent) in host.free_percent.iter().filter(|one| *one.1 < FREE_PERCENT_MIN) {
        let message = text!(
            "{percent} % of {directory} on {name} is free",
            percent,
            directory = Text::quote(directory),
            name = Text::node(name)
        );
        add(
            ProblemKind::DiskFull,
            message,
            "Free some space, because a node that cannot write stops replicating the configuration"
                .into(),
        );
    }
    problems
}

fn of_host(facts: &Facts, name: &str, report: &HostReport) -> Vec<Problem> {
    let mut problems = clock_and_disks(facts, name, report);
    for agent in report.facts.missing_agents.iter().filter(|_| !facts.is_arbitrator(name)) {
        let message = text!(
            "{name} does not have the agent {agent}, and cannot take over",
            name = Text::node(name),
            agent = Text::quote(agent)
        );
        let advice = match agent.strip_prefix("stonith:").filter(|kind| kind.contains('/')) {
            Some(plugin) => exec::fence_agent::plugin_remedy(plugin),
            None => format!("Install its package on {name}"),
        };
        problems.push(warning(ProblemKind::AgentMissing, name, message, Remedy::manual(advice)));
    }
    problems.extend(selinux_domain(name, report));
    problems
}

/// Checks that the daemons of a host with SELinux run in the cluster's domain.
fn selinux_domain(name: &str, report: &HostReport) -> Option<Problem> {
    let mut domains = report.facts.selinux_domains.iter();
    let (daemon, domain) =
        domains.find(|(_, domain)| !CLUSTER_DOMAINS.contains(&domain.as_str()))?;
    let message = text!(
        "the {daemon} of {name} runs in the SELinux domain {domain}, so services may start \
         unconfined, and DRBD's fence handler may not reach the cluster",
        daemon = Text::quote(daemon),
        name = Text::node(name),
        domain = Text::quote(domain)
    );
    let advice = format!(
        "On {name}, run 'semodule -X 200 -i /usr/share/systole/selinux/systole.cil' and \
         'restorecon -R /usr/libexec/systole /run/systole', then stop and start the cluster there"
    );
    Some(warning(ProblemKind::SelinuxDomain, name, message, Remedy::manual(advice)))
}

/// Checks that the cluster would start again by itself after a power failure.
fn boot(facts: &Facts) -> Option<Problem> {
    let disabled = facts.reports().filter(|(_, host)| host.is_enabled == Some(false));
    let disabled: Vec<&str> = disabled.map(|(name, _)| name).collect();
    if disabled.is_empty() {
        return None;
    }
    let votes =
        Votes::of_cluster(&facts.info, &facts.tie_breaker, |name, _| !disabled.contains(&name));
    let (names, quorum) = (Text::nodes(&disabled), &facts.info.membership.quorum);
    let (severity, message) = if disabled.len() == facts.hosts.len() {
        let text = "no node starts the cluster at boot, so nothing runs after a power failure";
        (Severity::Warning, text.into())
    } else if (votes.can_start() || quorum.two_node) && !quorum.wait_for_all {
        let effect = "so a reboot or a fencing keeps it stopped there";
        (
            Severity::Notice,
            text!("the cluster does not start at boot on {names}, {effect}", names, effect),
        )
    } else {
        let effect = "so the other nodes get no quorum after a power failure";
        (
            Severity::Warning,
            text!("the cluster does not start at boot on {names}, {effect}", names, effect),
        )
    };
    let remedy = Remedy::run("Enable it", ["pcs", "cluster", "enable"].into_iter().chain(disabled));
    let kind = ProblemKind::NotEnabledAtBoot;
    Some(Problem::new(kind, severity, Subject::Cluster, message).with_remedy(remedy))
}

/// Finds the firewalls that drop the connections of a running load balancer.
fn director_firewalls(facts: &Facts) -> Vec<Problem> {
    let problem = |director: pcs::director::Director| {
        let id = director.id;
        let mut nodes = facts.status.nodes.iter();
        let node = nodes.find(|node| node.running.iter().any(|one| base_id(one) == id))?;
        let chain = node.attributes.get(&director::service::firewall_attribute(&id))?;
        let message = text!(
            "the firewall of {node} blocks director {id}: {chain}",
            node = Text::node(&node.name),
            id = Text::resource(&id),
            chain = Text::quote(chain)
        );
        let (kind, subject) = (ProblemKind::DirectorBlocked, Subject::Resource(id));
        let remedy = Remedy::manual(director::service::FIREWALL_REMEDY);
        Some(Problem::new(kind, Severity::Critical, subject, message).with_remedy(remedy))
    };
    pcs::director::directors(&facts.cib).into_iter().filter_map(problem).collect()
}

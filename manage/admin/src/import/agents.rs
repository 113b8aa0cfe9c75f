//! Inspects the agents and services of this host.

use std::collections::BTreeSet;
use std::net::IpAddr;

use action::Action;
use cib::Element;
use cib::secrets::PrivateParameters;
use client::agents::Agents;
use import::{Facts, Plan, Step};
use pcs::agent::AgentName;
use pcs::metadata::AgentSource as _;
use pcs::nvset::{self, Pairs};

use super::error::AgentFinding;

/// Adds to `facts` what the import needs to know about this host's services, users and resource
/// agents.
pub(super) fn add_facts(agents: &Agents, facts: &mut Facts) {
    facts.services = services(agents);
    let script_user = nix::unistd::User::from_name("keepalived_script").ok().flatten();
    facts.script_user = script_user.map(|user| user.name);
    let address = AgentName::parse("ocf:heartbeat:IPaddr2");
    let address = address.and_then(|name| agents.metadata(&name).ok());
    facts.address_checks_link =
        address.is_some_and(|agent| agent.parameter("check_link_status").is_some());
}

/// Returns the systemd units and LSB scripts on this host. If systemd is not running, a script
/// replaces the unit of the same name.
fn services(agents: &Agents) -> BTreeSet<String> {
    let scripts = agents.agents("lsb");
    let has_systemd = agents.standards().iter().any(|standard| standard == "systemd");
    let mut units = agents.agents("systemd");
    units.retain(|name| has_systemd || !scripts.contains(name));
    let units = units.iter().map(|name| format!("systemd:{name}"));
    units.chain(scripts.iter().map(|name| format!("lsb:{name}"))).collect()
}

/// Makes the steps hide each parameter that `lookup` returns for any agent of the plan. All steps get
/// all names, because a resource can inherit its agent or its parameters from another step.
pub(super) fn mark_private(plan: &mut Plan, lookup: impl Fn(&AgentName) -> PrivateParameters) {
    let named_by = |step: &Step| match step {
        Step::Action { action: Action::ResourceCreate(create), .. } => match create.fence_agent() {
            Some(agent) => vec![AgentName::stonith(agent)],
            None => {
                let default = || AgentName::parse(&format!("ocf:heartbeat:{}", create.agent));
                Vec::from_iter(AgentName::parse(&create.agent).or_else(default))
            }
        },
        Step::AddXml { element, .. } => {
            let all = element.descendants().chain([element]);
            all.filter(|one| one.get("class").is_some()).map(AgentName::of).collect()
        }
        _ => Vec::new(),
    };
    let mut seen = BTreeSet::new();
    let agents = plan.steps.iter().flat_map(|planned| named_by(&planned.step));
    let distinct = agents.filter(|agent| seen.insert(agent.to_string()));
    let private: PrivateParameters = distinct.flat_map(|agent| lookup(&agent)).collect();
    plan.steps.iter_mut().for_each(|planned| planned.private.clone_from(&private));
}

/// The imported resources that fail their agent's validation on this host.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) missing_software: Vec<AgentFinding>,
    pub(super) invalid_parameters: Vec<AgentFinding>,
}

/// Runs the agent's validation for each new resource, that is, each resource that is in `after` but
/// not in `before`.
///
/// Without this check, a problem would appear only after the old cluster software has been stopped.
pub(super) fn validate(agents: &Agents, before: &Element, after: &Element) -> Findings {
    let known = pcs::ids::all(before);
    let new = || {
        cib::resources::primitives(after)
            .filter(|new| !known.contains(new.id().unwrap_or_default()))
    };
    let is_address = |resource: &Element| AgentName::of(resource).kind == "IPaddr2";
    let floating = new().filter(|resource| is_address(resource)).filter_map(|address| {
        let value = |name| nvset::value(address, "instance_attributes", name);
        let length = value("cidr_netmask").and_then(|length| length.parse().ok());
        Some(network(value("ip")?.parse().ok()?, length.unwrap_or(128)))
    });
    let floating: BTreeSet<_> = floating.collect();
    let is_floating = |ip: IpAddr| (1..=128).any(|length| floating.contains(&network(ip, length)));
    let mut findings = Findings::default();
    // Skip resources whose parameters depend on rules, because this host may have other values.
    let has_rule = |resource: &Element| {
        resource.children_named("instance_attributes").any(|set| set.child("rule").is_some())
    };
    for resource in new().filter(|resource| !has_rule(resource)) {
        let (agent, pairs) = (AgentName::of(resource), parameters(resource));
        // Skip resources that refer to a floating address. A route agent, for example, rejects a
        // source or gateway that is not up yet.
        let mut addresses = pairs.iter().filter_map(|(_, value)| value.parse().ok());
        if agent.is_remote() || (!is_address(resource) && addresses.any(is_floating)) {
            continue;
        }
        let Some(result) = agents.validate(&agent, &pairs) else { continue };
        let resource = resource.id().unwrap_or_default().to_owned();
        let finding = AgentFinding { resource, agent: agent.to_string(), output: result.output };
        if !result.is_installed {
            findings.missing_software.push(finding);
        } else if !result.valid {
            findings.invalid_parameters.push(finding);
        }
    }
    findings
}

fn parameters(resource: &Element) -> Pairs {
    let pairs = resource.children_named("instance_attributes").flat_map(Element::children);
    pairs
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}

/// Returns the network that an address belongs to, as a tuple: `true` for IPv4, the prefix length,
/// and the first `length` bits of the address.
fn network(ip: IpAddr, length: u32) -> (bool, u32, u128) {
    let bits = match ip {
        IpAddr::V4(ip) => u128::from(ip.to_bits()) << 96,
        IpAddr::V6(ip) => ip.to_bits(),
    };
    (ip.is_ipv4(), length, bits.checked_shr(128_u32.saturating_sub(length)).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_hide_private_parameters() {
        let mut input = crate::import::ImportInput::default();
        let text = "primitive db ocf:heartbeat:Dummy params pin=hush state=/run/db";
        input.add_text("crm.txt", None, text.as_bytes()).unwrap();
        let mut plan = import::import(input.sources(), &Facts::default());
        mark_private(&mut plan, |_| ["pin".to_owned()].into());
        let shown: String = plan.steps.iter().map(|one| one.command_line().to_string()).collect();
        assert!(shown.contains("state=/run/db") && !shown.contains("hush"), "{shown}");
    }
}

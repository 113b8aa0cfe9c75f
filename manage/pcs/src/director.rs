//! Load balancers, called *directors*. A director and its virtual addresses are ordinary resources
//! in one group.

use std::net::IpAddr;

use cib::Element;

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::nvset::{self, Pairs};
use crate::report::Outcome;
use crate::resource::create::{self, Target};
use crate::resource::group::{self, InsertPosition};
use crate::resource::{delete, parent, primitives, update};

/// The resource agent of a load balancer.
pub const AGENT: &str = status::services::DIRECTOR_AGENT;
const ADDRESS_AGENT: &str = "ocf:heartbeat:IPaddr2";

/// The settings of a new load balancer.
#[derive(Clone, Debug, Default)]
pub struct Request {
    pub id: String,
    /// The virtual IP addresses.
    pub addresses: Vec<IpAddr>,
    /// The parameters for any IP address resources that must be created.
    pub address_parameters: Pairs,
    /// The parameters of the load balancer resource.
    pub parameters: Pairs,
    /// `true` to turn errors that `--force` can override into warnings.
    pub force: bool,
}

/// A load balancer resource in the configuration.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Director {
    pub id: String,
    pub parameters: std::collections::BTreeMap<String, String>,
}

/// Returns all load balancer resources.
pub fn directors(cib: &Element) -> Vec<Director> {
    let all = primitives(cib).filter(|primitive| AgentName::of(primitive).to_string() == AGENT);
    all.map(|primitive| Director {
        id: primitive.id().unwrap_or_default().to_owned(),
        parameters: status::services::director_parameters(primitive),
    })
    .collect()
}

/// Returns the id of the `IPaddr2` resource for `ip`.
fn address(cib: &Element, ip: IpAddr) -> Option<String> {
    let is_it = |primitive: &&Element| {
        let value = nvset::value(primitive, "instance_attributes", "ip");
        AgentName::of(primitive).to_string() == ADDRESS_AGENT
            && value.and_then(|value| value.parse().ok()) == Some(ip)
    };
    primitives(cib).find(is_it).and_then(|primitive| primitive.id()).map(str::to_owned)
}

/// Creates a load balancer and any missing IP address resources in one group. The load balancer
/// starts before the addresses, so that no client is refused.
///
/// A move ends the clients' connections, so a group of only new resources gets a stickiness.
/// Existing resources keep their placement, which may rely on moving back to a preferred node.
pub fn create(env: &mut Environment<'_>, request: &Request) -> Outcome {
    let known = request.addresses.iter().filter_map(|ip| address(&env.cib, *ip));
    let known: Vec<String> = known.collect();
    let group_of = |id: &String| {
        let above = parent(&env.cib, id).filter(|above| above.name() == "group")?;
        above.id().map(str::to_owned)
    };
    let group = known.iter().find_map(group_of).unwrap_or_else(|| format!("{}-group", request.id));
    let alone: Vec<String> = known.iter().filter(|id| group_of(id).is_none()).cloned().collect();
    if !alone.is_empty() {
        group::add(env, &group, &InsertPosition::End, &alone)?;
    }
    let is_new = !request.addresses.is_empty() && !crate::ids::exists(&env.cib, &group);
    let mut first = known.into_iter().next();
    let stickiness =
        crate::defaults::missing_stickiness(&env.cib).filter(|_| is_new && first.is_none());
    for ip in &request.addresses {
        if address(&env.cib, *ip).is_some() {
            continue;
        }
        let mut names = (1..).map(|number| match number {
            1 => format!("{}-ip", request.id),
            _ => format!("{}-ip-{number}", request.id),
        });
        let id = names.find(|id| !crate::ids::exists(&env.cib, id)).unwrap_or_default();
        let mut parameters = vec![("ip".to_owned(), ip.to_string())];
        parameters.extend(request.address_parameters.clone());
        resource(
            env,
            request,
            &id,
            ADDRESS_AGENT,
            parameters,
            in_group(&group, InsertPosition::End),
        )?;
        first.get_or_insert(id);
    }
    let target =
        first.map_or(Target::Alone, |first| in_group(&group, InsertPosition::Before(first)));
    resource(env, request, &request.id, AGENT, request.parameters.clone(), target)?;
    if let Some(meta) = stickiness {
        nvset::update(&mut env.cib, &group, "meta_attributes", &meta);
    }
    Ok(())
}

fn in_group(group: &str, place: InsertPosition) -> Target {
    Target::Group { group: group.to_owned(), place }
}

fn resource(
    env: &mut Environment<'_>,
    request: &Request,
    id: &str,
    agent: &str,
    parameters: Pairs,
    target: Target,
) -> Outcome {
    let request = create::Request {
        id: id.to_owned(),
        agent: agent.to_owned(),
        parameters,
        target,
        force: request.force,
        ..create::Request::default()
    };
    create::create(env, &request)
}

/// Updates the parameters of a load balancer resource.
pub fn change(env: &mut Environment<'_>, id: &str, parameters: Pairs, force: bool) -> Outcome {
    let id = id.to_owned();
    let request = update::Request { id, parameters, force, ..update::Request::default() };
    update::update(env, &request)
}

/// Returns the IP address of the virtual address `IP:PORT` or `[IP]:PORT`, or `None` for a firewall
/// mark.
pub fn virtual_ip(address: &str) -> Option<IpAddr> {
    address.rsplit_once(':')?.0.trim_matches(['[', ']']).parse().ok()
}

/// Returns the ids of the resources to delete with a load balancer: its own, and those of its
/// generated address resources that no other load balancer uses.
pub fn parts(cib: &Element, director: &Director) -> Vec<String> {
    let others = directors(cib);
    let others = others.iter().filter(|other| other.id != director.id);
    let virtuals = others.filter_map(|other| other.parameters.get("virtual"));
    let needed: Vec<IpAddr> =
        virtuals.flat_map(|list| list.split_whitespace()).filter_map(virtual_ip).collect();
    let is_needed = |ip: &str| ip.parse().is_ok_and(|ip| needed.contains(&ip));
    let made = format!("{}-ip", director.id);
    let addresses = primitives(cib).filter_map(|primitive| {
        let id = primitive.id()?;
        let rest = id.strip_prefix(&made)?;
        let is_ours = rest.is_empty() || rest.strip_prefix('-')?.parse::<u32>().is_ok();
        let ip = nvset::value(primitive, "instance_attributes", "ip")?;
        (is_ours && !is_needed(ip)).then(|| id.to_owned())
    });
    std::iter::once(director.id.clone()).chain(addresses).collect()
}

/// Deletes a load balancer and its address resources, given their ids in `parts`.
pub fn remove(env: &mut Environment<'_>, parts: &[String], force: bool) -> Outcome {
    delete::delete(env, parts, false, force)
}

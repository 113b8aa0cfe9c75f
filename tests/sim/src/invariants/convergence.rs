//! Invariant 6: after the faults end, all nodes agree on the membership, the DC and the CIB, and
//! all resources run where the scheduler places them.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use crmd::core::interface::Duty;
use crmd::core::waiting::Waiting;
use model::{NodeId, ResourceId};
use node::core::NodeCore;

use crate::host::Host;
use crate::setting::{DB, RESOURCES};
use crate::state::bundle::REPLICAS;
use crate::state::remotes;
use crate::world::World;

/// Returns `true` if all remaining nodes agree on the membership and on the DC, and the DC is idle.
pub(crate) fn is_idle(hosts: &BTreeMap<NodeId, Host>, now: impl Fn(NodeId) -> Now) -> bool {
    let daemon = |node: &NodeId| hosts.get(node)?.core.as_ref().map(|life| &life.core);
    let remaining = || hosts.iter().filter(|(_, host)| !host.is_gone);
    let Some(dc) = remaining().next().and_then(|(node, _)| daemon(node)).and_then(NodeCore::dc)
    else {
        return false;
    };
    let Some(leader) = daemon(&dc) else { return false };
    let follows = |core: &NodeCore| core.dc() == Some(dc) && core.view() == leader.view();
    // A failed fencing or plan is retried after a delay, so the DC is not idle while it waits.
    let is_retried =
        |why: &Waiting| matches!(why, Waiting::Fencing { .. } | Waiting::PlanFailed { .. });
    leader.controller().duty() == Duty::Dc
        && leader.controller().is_idle()
        && leader.controller().unknown_members().next().is_none()
        && !leader.controller().status().children().any(|one| one.get("join") == Some("pending"))
        && leader.fencer().targets().next().is_none()
        && !remaining().any(|(node, _)| leader.controller().must_stay_cut_off(*node))
        && remaining().all(|(node, host)| leader.view().has_boot(*node, host.boot))
        && remaining().all(|(node, _)| daemon(node).is_some_and(follows))
        && !leader.controller().waiting(now(dc)).iter().any(is_retried)
}

/// Checks that the cluster is healthy, and returns the reason if it is not.
pub(crate) fn check(
    hosts: &BTreeMap<NodeId, Host>,
    now: impl Fn(NodeId) -> Now,
) -> Result<(), String> {
    let mut cores: Vec<(NodeId, &NodeCore)> = Vec::new();
    for (id, host) in hosts {
        let Some(life) = &host.core else { return Err(format!("n{id} has no node daemon")) };
        if host.executor.is_none() {
            return Err(format!("n{id} has no executor"));
        }
        if life.core.is_leaving() || host.hang.is_some() {
            return Err(format!("n{id} is leaving or hangs"));
        }
        // Require storage access only if the node was fenced or runs a resource, because it may not
        // be unfenced before its first resource starts.
        let runs_any = RESOURCES.iter().any(|name| host.active.contains(&ResourceId::from(*name)));
        if !host.has_storage && (host.cut_off_at.is_some() || runs_any) {
            return Err(format!("n{id} has no storage"));
        }
        if life
            .core
            .store()
            .records()
            .get(id)
            .is_some_and(|one| (one.stays || one.may_be_cut_off()) && one.boot == host.boot)
        {
            return Err(format!("n{id} counts as cut off"));
        }
        if let Some(reason) = life.core.log_stopped() {
            return Err(format!("n{id} takes no part in the log: {reason}"));
        }
        cores.push((*id, &life.core));
    }
    let Some((_, first)) = cores.first() else { return Err("no nodes".to_owned()) };
    for (id, core) in &cores {
        let view = core.view();
        if view != first.view() || view.members.len() != hosts.len() || !view.quorate {
            return Err(format!("no common view of all at n{id}"));
        }
    }
    let leading: Vec<NodeId> = cores
        .iter()
        .filter(|(_, core)| core.controller().duty() == Duty::Dc)
        .map(|(id, _)| *id)
        .collect();
    let [dc] = leading.as_slice() else { return Err(format!("DCs: {leading:?}")) };
    let Some((_, leader)) = cores.iter().find(|(id, _)| id == dc) else { return Ok(()) };
    if !leader.controller().is_idle() {
        return Err(format!(
            "the DC is not idle; it waits for: {:?}",
            leader.controller().waiting(now(*dc))
        ));
    }
    if leader
        .controller()
        .waiting(now(*dc))
        .iter()
        .any(|why| matches!(why, Waiting::PlanFailed { .. }))
    {
        return Err("the last plan has failed".to_owned());
    }
    if leader.controller().status().children().any(|one| one.get("join") == Some("pending")) {
        return Err("a member has not joined the DC".to_owned());
    }
    let document = leader.document();
    for (id, core) in &cores {
        if core.dc() != Some(*dc) {
            return Err(format!("n{id} takes {:?} for the DC", core.dc()));
        }
        if core.store().committed() != leader.store().committed()
            || core.store().records() != leader.store().records()
        {
            return Err(format!("n{id} has another document than the DC"));
        }
        if id != dc && core.document() != document {
            return Err(format!(
                "n{id} has another document than the DC: {}, not {}",
                core.document().to_xml_compact(),
                document.to_xml_compact()
            ));
        }
    }
    Ok(())
}

/// Checks that each resource is active on exactly one node, and that the bundle is complete.
pub(crate) fn check_resources(world: &World) -> Result<(), String> {
    for name in world.setting.resources() {
        let resource = ResourceId::from(name);
        let at: Vec<NodeId> = world
            .all_hosts()
            .filter(|(_, host)| host.active.contains(&resource))
            .map(|(id, _)| *id)
            .collect();
        if at.len() != 1 {
            return Err(format!("{name} is active on {} nodes", at.len()));
        }
    }
    check_bundle(world)
}

/// Checks that as many replicas serve as there are hosts for them, and that one is promoted.
fn check_bundle(world: &World) -> Result<(), String> {
    let Some(bundle) = world.setting.bundle else { return Ok(()) };
    let places_of = |id: &str| -> Vec<NodeId> {
        let hosts = world.all_hosts().filter(|(_, host)| host.active.contains(id));
        hosts.map(|(node, _)| *node).collect()
    };
    let serving = places_of(DB);
    let mut used = BTreeSet::new();
    for replica in REPLICAS {
        let places = places_of(replica.container);
        if places.len() != usize::from(serving.contains(&replica.host)) {
            return Err(format!(
                "{} is active on {places:?}, and {DB} on {serving:?}",
                replica.container
            ));
        }
        if bundle.has_addresses && places_of(replica.address) != places {
            return Err(format!("{} is not with its container", replica.address));
        }
        used.extend(places);
    }
    let remaining = world.hosts.iter().filter(|(_, host)| !host.is_gone);
    let usable = remaining.filter(|(node, _)| world.setting.arbitrator != Some(**node)).count();
    let wanted = usable.min(REPLICAS.len());
    if serving.len() != wanted || used.len() != wanted {
        return Err(format!("{} replicas serve on {} hosts", serving.len(), used.len()));
    }
    let promoted = world.remote_hosts.values().filter(|host| host.is_promoted()).count();
    if promoted != usize::from(bundle.is_promotable) {
        return Err(format!("{promoted} replicas are promoted"));
    }
    Ok(())
}

/// Checks that each remote node has a router, and that all nodes know which.
pub(crate) fn check_remote_nodes(world: &World) -> Result<(), String> {
    for (remote, host) in &world.remote_hosts {
        let Some(router) = world.router_of(*remote).filter(|_| !host.gateway.is_leaving) else {
            return Err(format!("n{remote} has no router, or is leaving"));
        };
        let name = remotes::name_of(*remote);
        for (node, host) in &world.hosts {
            let now = world.daemon_clocks(*node);
            let mut waits = host.core.iter().flat_map(|one| one.core.controller().waiting(now));
            if let Some(why) = waits.find(|why| matches!(why, Waiting::Fencing { .. })) {
                return Err(format!("n{node} waits: {why:?}"));
            }
            let mut daemons = host.core.iter();
            if daemons.any(|one| one.core.controller().is_unreachable_from(name, *node)) {
                return Err(format!("n{node} still counts as cut off from {name}"));
            }
            let known = host.core.iter().flat_map(|daemon| daemon.core.controller().remote_nodes());
            let mut connected = known.filter(|one| one.is_connected && one.router == Some(router));
            if !connected.any(|one| one.name.as_str() == name) {
                return Err(format!("n{node} does not know that n{router} is connected to {name}"));
            }
        }
    }
    Ok(())
}

/// Checks that the scheduler produces an empty plan for the DC's CIB.
pub(crate) fn check_policy(
    hosts: &BTreeMap<NodeId, Host>,
    now: impl Fn(NodeId) -> model::WallTime,
) -> Result<(), String> {
    let document = hosts
        .values()
        .filter_map(|host| host.core.as_ref())
        .find(|life| life.core.controller().duty() == Duty::Dc)
        .map(|life| (life.core.document(), now(life.core.settings().me)));
    let Some((document, now)) = document else { return Err("there is no DC".to_owned()) };
    let plan = crate::scheduler::plan(&document, now)?;
    let wanted: Vec<String> = plan
        .graph
        .descendants()
        .filter(|element| matches!(element.name(), "rsc_op" | "crm_event"))
        .filter_map(|action| {
            Some(format!("{} on {}", action.get("operation_key")?, action.get("on_node")?))
        })
        .collect();
    if wanted.is_empty() { Ok(()) } else { Err(format!("the policy still wants {wanted:?}")) }
}

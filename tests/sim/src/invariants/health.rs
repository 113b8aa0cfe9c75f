//! Invariant 26: the health of a settled cluster is good exactly if all is as configured.
//!
//! The health is judged whenever the cluster has settled between two faults. After the final
//! recovery, the operator also takes the cluster through the states of [`STAGES`]. The
//! simulator sees on its hosts whether the resource runs, and knows from its own commands whether it
//! should. Every node must give the matching answer.
//!
//! The problems that invariant 12 exempts are left out, because they report past events.

use std::collections::BTreeMap;

use crmd::core::Now;
use model::ResourceId;
use node::core::NodeCore;
use status::diagnosis::{self, Diagnosis, Observation};
use status::facts;
use status::live::LiveInfo;
use status::problem::Severity;
use status::seen::ClusterSnapshot;
use status::time::Time;

use super::{convergence, lockspaces, problems_end};
use crate::client::AdminRequest;
use crate::host::DaemonInstance;
use crate::state::ticket::TICKET_RESOURCE;
use crate::world::World;

/// The resource that the operator stops. No other resource needs it.
pub(crate) const RESOURCE: &str = "b";

/// The commands that follow the recovery, each with the health that must result. A resource that
/// may run nowhere is missing, unless it is disabled.
pub(crate) const STAGES: [(AdminRequest, bool); 2] =
    [(AdminRequest::BanEverywhere(RESOURCE), false), (AdminRequest::Retire(RESOURCE), true)];

/// Checks that the cluster has settled with [`RESOURCE`] stopped.
pub(crate) fn is_stopped(world: &World) -> Result<(), String> {
    let resource = ResourceId::from(RESOURCE);
    if !world.client.is_done() || world.all_hosts().any(|(_, host)| host.active.contains(&resource))
    {
        return Err(format!("{RESOURCE} has not stopped"));
    }
    convergence::check(&world.hosts, |node| world.daemon_clocks(node))?;
    convergence::check_remote_nodes(world)
}

/// Judges a cluster that has settled between two faults. Returns the number of judgements.
///
/// There is none while the nodes cannot know the truth: one lags behind the log, or no monitor has
/// noticed a crash. There is none either while the ticket's resource is stopped, while a lockspace
/// is really paused, and while injected faults still show as problems of a host or as repeated failures.
pub(crate) fn check_between_faults(world: &World) -> Result<u64, String> {
    let cores: Vec<&NodeCore> =
        world.hosts.values().filter_map(|host| Some(&host.core.as_ref()?.core)).collect();
    let lags = cores.windows(2).any(|two| two[0].store().records() != two[1].store().records());
    if lags || problems_end::check(&world.hosts, |node| world.daemon_clocks(node)).is_err() {
        return Ok(0);
    }
    let is_missing = |id: &&str| world.all_hosts().all(|(_, host)| !host.active.contains(*id));
    let missing: Vec<&str> = world.setting.resources().into_iter().filter(is_missing).collect();
    let seen = Vec::from_iter(cores.iter().map(|core| facts::seen(&core.document()).status));
    let is_unnoticed = |id: &&str| seen.iter().any(|one| !facts::nodes_of(one, id).is_empty());
    let has_failed_often = seen.iter().flat_map(|one| &one.fail_counts).any(|one| one.count >= 3);
    let is_unsettled =
        convergence::check_resources(world).and(lockspaces::check_running(&world.hosts)).is_err();
    if (missing.is_empty() && (has_failed_often || is_unsettled))
        || (world.setting.has_ticket && missing.contains(&TICKET_RESOURCE))
        || missing.iter().any(is_unnoticed)
    {
        return Ok(0);
    }
    check(world, missing.is_empty()).map_err(|why| format!("{why} (stopped: {missing:?})"))?;
    Ok(1)
}

/// Checks that every node reports good health exactly if `is_as_configured`.
pub(crate) fn check(world: &World, is_as_configured: bool) -> Result<(), String> {
    for (node, host) in &world.hosts {
        let Some(daemon) = &host.core else { continue };
        let (core, now) = (&daemon.core, world.daemon_clocks(*node));
        let (cib, info, options) =
            (core.document(), live_info(daemon, now), pengine::Options::default());
        let snapshot = ClusterSnapshot::of(&cib, now.wall, &options);
        let observation = Observation {
            cib: &cib,
            snapshot: &snapshot,
            live: Some(&info),
            hosts: &BTreeMap::new(),
            now: Time::from_unix_ms(now.wall.0),
        };
        let found = Diagnosis::complete(&observation, &options);
        if diagnosis::is_healthy(&info, found.problems()) != is_as_configured {
            let why = match found.problems().find(|one| one.severity == Severity::Critical) {
                Some(problem) => {
                    format!("all is as configured, but it shows \"{}\"", problem.message)
                }
                None => "it reports good health, but a resource should run and does not".to_owned(),
            };
            return Err(format!("invariant 26: on n{node}, {why}"));
        }
    }
    Ok(())
}

/// Returns the live status of a node, without the reports of past events.
fn live_info(daemon: &DaemonInstance, now: Now) -> LiveInfo {
    let mut info = LiveInfo { fencings: Vec::new(), ..daemon.live_info(now) };
    info.set_problems(info.all_problems().into_iter().filter(problems_end::is_lasting).collect());
    info.fencer.iter_mut().for_each(|fencer| fencer.distrusted.clear());
    info
}

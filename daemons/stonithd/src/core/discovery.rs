//! Responds to queries for the devices with which this node can fence a target.
//!
//! Some devices must first be checked with `list` or `status`. Devices that are already known to
//! work are reported immediately, and updated responses follow.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId};
use pengine::FenceDevice;

use super::context::Context;
use super::device::{self, AgentTraits, Coverage, HostCheck};
use super::interface::{Effect, Message};
use super::jobs::{Check, CheckResult, Jobs};
use super::offers::{Offer, Offers};
use super::outbox::Outbox;
use super::request::{Action, FencingId};

/// The age after which a fence agent's `list` action is run again if its cached output lacks the
/// target.
const LIST_MAX_AGE_MS: u64 = 60_000;

/// The pending queries for usable fence devices, and the cached output of each device's `list`
/// action.
#[derive(Clone, Debug, Default)]
pub(super) struct Discovery {
    queries: Vec<DeviceQuery>,
    lists: BTreeMap<String, TargetList>,
}

/// A query for the devices that can fence a target, whose final response has not been sent yet.
#[derive(Clone, Debug)]
struct DeviceQuery {
    fencing: FencingId,
    target: String,
    action: Action,
    received_at: Monotonic,
    /// The result of `status` for the target, by device.
    statuses: BTreeMap<String, Result<(), String>>,
    last_response: Option<Offers>,
}

/// The results of one device's `list`.
#[derive(Clone, Debug, Default)]
struct TargetList {
    /// The digest of the device's parameters. The cached list is discarded when it changes.
    digest: String,
    success: Option<(Monotonic, BTreeSet<String>)>,
    /// The time and error of the last `list`, if it failed.
    failure: Option<(Monotonic, String)>,
}

impl Discovery {
    /// Registers a query for the devices that can fence a target. A repeated query replaces the
    /// earlier one, because the response was lost.
    pub(super) fn add_query(
        &mut self,
        context: &Context,
        fencing: FencingId,
        (target, action): (String, Action),
        out: &mut Outbox<'_>,
    ) {
        self.queries.retain(|known| known.fencing != fencing);
        let (received_at, statuses) = (context.now.monotonic, BTreeMap::new());
        self.queries.push(DeviceQuery {
            fencing,
            target,
            action,
            received_at,
            statuses,
            last_response: None,
        });
        // Request the metadata again for agents where that failed before, in case they have been
        // installed since. The next query can use the result.
        for agent in context.catalog.failed_agents() {
            out.push(Effect::Describe { agent: agent.clone() });
        }
    }

    /// Drops the device queries of nodes that have left the cluster.
    pub(super) fn retain_coordinators(&mut self, is_present: impl Fn(NodeId) -> bool) {
        self.queries.retain(|query| is_present(query.fencing.by));
    }

    /// Drops stale lists and runs `list` in advance, so that a fencing does not have to wait for
    /// it.
    pub(super) fn prefetch_lists(&mut self, context: &Context, jobs: &mut Jobs) {
        let digest = |id: &str| context.catalog.device(id).map(device::digest);
        self.lists.retain(|id, list| digest(id).is_some_and(|digest| digest == list.digest));
        for device in context.usable_devices().filter(|one| !self.lists.contains_key(&one.id)) {
            if let Some(Ok(traits)) = context.catalog.traits(&device.agent)
                && device::host_check(&device, traits) == HostCheck::DynamicList
            {
                jobs.check(&device.id, Check::List);
            }
        }
    }

    /// Stores the result of `list` or `status`. If `list` failed, the previous list remains valid.
    pub(super) fn take_result(&mut self, context: &Context, result: CheckResult) {
        let CheckResult { device, check, output } = result;
        match check {
            Check::List => {
                let digest = context.catalog.device(&device).map(device::digest);
                let list = self.lists.entry(device).or_default();
                let now = context.now.monotonic;
                list.digest = digest.unwrap_or_default();
                list.failure = None;
                match output {
                    Ok(output) => list.success = Some((now, device::listed(&output))),
                    Err(why) => list.failure = Some((now, why)),
                }
            }
            Check::Status { target } => {
                for query in self.queries.iter_mut().filter(|one| one.target == target) {
                    query.statuses.insert(device.clone(), output.clone().map(drop));
                }
            }
        }
    }

    /// Answers each pending query whose set of usable devices has changed, and starts the `list`
    /// and `status` actions that are still needed.
    pub(super) fn respond(&mut self, context: &Context, jobs: &mut Jobs, out: &mut Outbox<'_>) {
        let lists = &self.lists;
        self.queries.retain_mut(|query| {
            let offers = query.offers(context, lists, jobs);
            let is_open = offers.unknown > 0;
            if query.last_response.as_ref() != Some(&offers) {
                query.last_response = Some(offers.clone());
                out.send(query.fencing.by, Message::Offers { fencing: query.fencing, offers });
            }
            is_open
        });
    }
}

impl DeviceQuery {
    fn offers(
        &self,
        context: &Context,
        lists: &BTreeMap<String, TargetList>,
        jobs: &mut Jobs,
    ) -> Offers {
        let mut offers = Offers::default();
        for device in context.usable_devices() {
            let traits = match context.catalog.traits(&device.agent) {
                Some(Ok(traits)) => traits,
                Some(Err(why)) => {
                    let none = AgentTraits::default();
                    if device::coverage(&device, &none, &self.target, None, None) != Coverage::No {
                        offers.failures.insert(device.id.clone(), why.clone());
                    }
                    continue;
                }
                None => {
                    offers.unknown += 1;
                    continue;
                }
            };
            let status = self.statuses.get(&device.id);
            let status = status.map(|status| status.as_ref().copied().map_err(String::as_str));
            let tries_status = device::falls_back_to_status(&device, traits)
                && status.is_none_or(|status| status.is_ok());
            let list = lists.get(&device.id);
            let list = list.and_then(|list| self.usable_list(context, &device, list, tries_status));
            match device::coverage(&device, traits, &self.target, list, status) {
                Coverage::Yes => offers.devices.push(self.offer(context, &device, traits)),
                Coverage::No => {}
                Coverage::Unknown(why) => drop(offers.failures.insert(device.id.clone(), why)),
                Coverage::NeedsList => {
                    jobs.check(&device.id, Check::List);
                    offers.unknown += 1;
                }
                Coverage::NeedsStatus => {
                    jobs.check(&device.id, Check::Status { target: self.target.clone() });
                    offers.unknown += 1;
                }
            }
        }
        offers
    }

    /// Returns the cached result of the agent's `list` action if it is recent enough for this
    /// query.
    ///
    /// If the `status` action can be tried instead, even an old failure of `list` is returned.
    /// Otherwise a hanging `list` would run again and delay every fencing.
    fn usable_list<'a>(
        &self,
        context: &Context,
        device: &FenceDevice,
        list: &'a TargetList,
        tries_status: bool,
    ) -> Option<Result<&'a BTreeSet<String>, &'a str>> {
        let success = list.success.as_ref().filter(|(at, names)| {
            context.now.monotonic.since(*at) < LIST_MAX_AGE_MS
                || device::is_listed(device, names, &self.target)
        });
        let failure =
            list.failure.as_ref().filter(|(at, _)| *at >= self.received_at || tries_status);
        success.map(|(_, names)| Ok(names)).or(failure.map(|(_, why)| Err(why.as_str())))
    }

    fn offer(&self, context: &Context, device: &FenceDevice, traits: &AgentTraits) -> Offer {
        let catalog = &context.catalog;
        let (_, delay) = device::delay_ms(device, &self.target);
        let timeout =
            device::timeout_ms(device, traits, self.action.as_str(), catalog.timeout_ms());
        Offer {
            device: device.id.clone(),
            verified: catalog.is_active(&device.id),
            unfences: catalog.unfences(&device.id),
            on_target: traits.on_target,
            patience_ms: delay + timeout,
            tells_begin: true,
            stays_off: device::stays_off(device, traits),
            lacks_off: device::lacks_off(device, traits),
            reboots_as_off: device::is_off(&device::agent_action(
                device,
                traits,
                Action::Reboot.as_str(),
            )),
        }
    }
}

//! Resolves double activity when the nodes of an unfenced pair meet again.
//!
//! The scheduler would stop both copies of a resource and start one again. So before the next plan, the
//! DC has the executor of one node stop its copy. The other copy and all other resources keep running.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{ExecutorCommand, NodeId, ResourceId};

use super::controller::Controller;
use super::interface::{Duty, Effect, Now};
use super::state::Reunion;

/// A resource's activity on one node, as its history shows it.
#[derive(Clone, Copy, Debug)]
struct Activity {
    /// When the resource got its role, in seconds since 1970.
    since: i64,
    is_promoted: bool,
}

impl Controller {
    /// Begins a reunion if `node` is the other node of an unfenced pair and was not a member before.
    pub(super) fn expect_reunion(&mut self, node: NodeId) {
        let is_unfenced_pair = self.nodelist.len() == 2 && !self.config.options().fencing;
        if is_unfenced_pair && self.duty() == Duty::Dc && self.members.get(node).is_none() {
            self.reunion = Reunion::Joining { node, served: false };
        }
    }

    /// Records that the node that comes back has served while it was away.
    pub(super) fn served_alone(&mut self, from: NodeId) {
        if let Reunion::Joining { node, served } = &mut self.reunion {
            *served |= *node == from;
        }
    }

    /// Returns `true` for a history that was read before the node stopped its second copies.
    pub(super) fn predates_reunion(&self, node: NodeId, asked_at: u64) -> bool {
        let Reunion::Stopping { joins, .. } = &self.reunion else { return false };
        joins.get(&node).is_some_and(|join| asked_at < *join)
    }

    /// Advances the reunion after a member has told its history.
    pub(super) fn continue_reunion(&mut self, now: Now, from: NodeId, out: &mut Vec<Effect>) {
        match &mut self.reunion {
            Reunion::Joining { node, served } if *node == from => {
                let served = *served;
                self.stop_second_copies(now, from, served, out);
            }
            Reunion::Stopping { joins, addresses } => {
                joins.remove(&from);
                if joins.is_empty() {
                    if !addresses.is_empty() {
                        out.push(Effect::Announce(std::mem::take(addresses)));
                    }
                    self.reunion = Reunion::None;
                }
            }
            Reunion::None | Reunion::Joining { .. } => {}
        }
    }

    /// Stops the younger copy of each resource that runs twice. A node that has not served while it was
    /// away, for example because it was paused, stops all its second copies.
    fn stop_second_copies(&mut self, now: Now, other: NodeId, served: bool, out: &mut Vec<Effect>) {
        let me = self.identity.me;
        let theirs = activities(self.history_of(other).as_deref());
        let mut stops: BTreeMap<NodeId, Vec<ResourceId>> = BTreeMap::new();
        for (resource, here) in activities(self.history_of(me).as_deref()) {
            let Some(there) = theirs.get(&resource) else { continue };
            if self.may_run_twice(&resource, here.is_promoted && there.is_promoted) {
                continue;
            }
            let node = if served && there.since < here.since { me } else { other };
            stops.entry(node).or_default().push(resource.as_str().into());
        }
        let addresses =
            self.addresses_of(&stops.values().flatten().map(ResourceId::as_str).collect());
        let mut joins = BTreeMap::new();
        for (node, resources) in stops {
            let Some(member) = self.view.members.get(&node).cloned() else { continue };
            let command = ExecutorCommand::GiveWay { keeps_authority: true, only: Some(resources) };
            out.push(Effect::Executor { node, command });
            // The executor answers after the last stop, and the next plan waits for that answer.
            self.members.invite(now, &member);
            self.command(node, out, |authority| {
                joins.insert(node, authority.sequence);
                ExecutorCommand::Join { authority }
            });
        }
        self.reunion =
            if joins.is_empty() { Reunion::None } else { Reunion::Stopping { joins, addresses } };
    }

    /// Returns `true` for an instance of a clone, unless both are promoted and only one may be.
    fn may_run_twice(&self, resource: &str, are_promoted: bool) -> bool {
        let allows_two = |pair: &Element| {
            matches!(pair.get("name"), Some("promoted-max" | "master-max"))
                && pair.get("value") != Some("1")
        };
        self.clone_of(resource)
            .is_some_and(|clone| !are_promoted || clone.descendants().any(allows_two))
    }

    /// Returns the values of the parameter `ip` of these resources.
    fn addresses_of(&self, resources: &BTreeSet<&str>) -> Vec<String> {
        let primitives =
            self.config.document().into_iter().flat_map(|c| cib::resources::primitives(c));
        primitives
            .filter(|primitive| primitive.id().is_some_and(|id| resources.contains(id)))
            .flat_map(|primitive| primitive.children_named("instance_attributes"))
            .flat_map(Element::children)
            .filter(|pair| pair.get("name") == Some("ip"))
            .filter_map(|pair| pair.get("value").map(str::to_owned))
            .collect()
    }
}

/// Returns the resources that are active or being started, from a node's part of the status section.
fn activities(lrm: Option<&Element>) -> BTreeMap<String, Activity> {
    let resources = lrm.and_then(|lrm| lrm.at(&["lrm_resources"]));
    let histories = resources.into_iter().flat_map(Element::children);
    histories.filter_map(|history| Some((history.id()?.to_owned(), activity(history)?))).collect()
}

fn activity(history: &Element) -> Option<Activity> {
    let entry = |suffix: &str| {
        history.children().find(|entry| entry.id().is_some_and(|id| id.ends_with(suffix)))
    };
    let number = |entry: &Element, name: &str| entry.get(name)?.parse::<i64>().ok();
    let last = entry("_last_0")?;
    let is_pending = last.get("op-status") == Some("-1");
    let is_promoted = match (last.get("operation")?, last.get("rc-code")?) {
        ("stop", _) | ("monitor", "7") => return None,
        ("promote", _) | ("monitor", "8") => true,
        ("monitor", code) if code != "0" => return None,
        _ => false,
    };
    // A copy that has failed since, or is not up yet, counts as the younger one.
    let has_failed = entry("_last_failure_0").is_some_and(|failure| {
        let is_probe = failure.get("operation_key").is_some_and(|key| key.ends_with("_monitor_0"));
        !is_probe && number(failure, "call-id") >= number(last, "call-id")
    });
    let since = number(last, "last-rc-change").filter(|_| !is_pending && !has_failed);
    Some(Activity { since: since.unwrap_or(i64::MAX), is_promoted })
}

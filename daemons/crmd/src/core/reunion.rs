//! Resolves resources that are active twice when the nodes of a two-node cluster without fencing
//! reconnect. This process is called a reunion.
//!
//! The scheduler would stop both copies of a resource and then start one. To avoid that, the DC
//! stops one copy before the next plan. The other copy and all other resources keep running.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use cib::resources::is_resource;
use model::journal::JournalEvent;
use model::{ExecutorCommand, NodeId, ResourceId};

use super::controller::Controller;
use super::history::is_pending;
use super::interface::{Duty, Effect, Now};

/// The state of an active resource on one node, derived from its history.
#[derive(Clone, Copy, Debug)]
struct Activity {
    /// The Unix time at which the resource entered its role.
    since: i64,
    is_promoted: bool,
}

/// The state of each resource on the two nodes of a cluster: index 0 is the DC, and index 1 is its
/// peer. `None` means inactive.
type Copies = BTreeMap<String, [Option<Activity>; 2]>;

/// Returns `true` if a resource may be active on two nodes at once. `clone` is the clone that
/// contains it, if any, and `are_promoted` is `true` if both instances are promoted.
fn may_run_twice(clone: Option<&Element>, are_promoted: bool) -> bool {
    let allows_two = |pair: &Element| {
        matches!(pair.get("name"), Some("promoted-max" | "master-max"))
            && pair.get("value") != Some("1")
    };
    clone.is_some_and(|clone| !are_promoted || clone.descendants().any(allows_two))
}

impl Controller {
    /// Prepares to resolve duplicate resources if `node` is a returning peer in a two-node cluster
    /// without fencing.
    pub(super) fn expect_reunion(&mut self, node: NodeId) {
        let is_unfenced = !self.config.options().fencing && !self.remotes.contains(node);
        if is_unfenced && self.duty() == Duty::Dc && self.members.get(node).is_none() {
            let is_pair = self.nodes.nodelist().len() == 2;
            self.reunion.begin(node, is_pair);
        }
    }

    /// Returns the resources that may run only once but are active on both `node` and another
    /// member, grouped by that other member. If `node` is lost, its last known state is used.
    pub fn duplicates_of(&self, node: NodeId) -> BTreeMap<NodeId, Vec<ResourceId>> {
        let own = activities(self.cluster().history_of(node).as_deref());
        let mut found: BTreeMap<NodeId, Vec<ResourceId>> = BTreeMap::new();
        if own.is_empty() {
            return found;
        }
        // Map each resource ID to its enclosing clone or bundle in one pass, to avoid a search for
        // each resource.
        let resources = self.config.document().and_then(|c| c.at(&["configuration", "resources"]));
        let clones: BTreeMap<&str, &Element> = resources
            .into_iter()
            .flat_map(Element::children)
            .filter(|top| !matches!(top.name(), "primitive" | "group"))
            .flat_map(|top| top.descendants().filter_map(move |part| Some((part.id()?, top))))
            .collect();
        for member in self.nodes.view().members.keys().filter(|member| **member != node) {
            for (resource, activity) in activities(self.cluster().history_of(*member).as_deref()) {
                let Some(copy) = own.get(&resource) else { continue };
                let are_promoted = copy.is_promoted && activity.is_promoted;
                if !may_run_twice(clones.get(resource.as_str()).copied(), are_promoted) {
                    found.entry(*member).or_default().push(resource.as_str().into());
                }
            }
        }
        found
    }

    /// Records that the node `from`, which is rejoining, ran resources on its own while it was
    /// separated from this node.
    pub(super) fn served_alone(&mut self, from: NodeId) {
        self.reunion.note_served_alone(from);
    }

    /// Returns `true` if a node's history report is outdated, because it was requested before the
    /// node was told to stop resources that were active on both nodes after a split brain.
    pub(super) fn predates_reunion(&self, node: NodeId, asked_at: u64) -> bool {
        self.reunion.predates_stops(node, asked_at)
    }

    /// Continues to resolve resources that are active on two nodes after a split brain, now that
    /// the member `from` has reported its history.
    pub(super) fn continue_reunion(&mut self, now: Now, from: NodeId, out: &mut Vec<Effect>) {
        if self.reunion.take_returning(from) {
            let duplicates = self.duplicates_of(from);
            if !duplicates.is_empty() {
                out.push(Effect::RanTwice { node: from, duplicates });
            }
        }
        match self.reunion.note_history(from) {
            Some(served) => self.stop_second_copies(now, from, served, out),
            None => self.end_reunion(out),
        }
    }

    /// Stops one copy of each resource that is active on both nodes. Resources that must run
    /// together stay on the same node.
    fn stop_second_copies(&mut self, now: Now, other: NodeId, served: bool, out: &mut Vec<Effect>) {
        let me = self.identity.me;
        let mut copies = Copies::new();
        for (side, node) in [me, other].into_iter().enumerate() {
            for (resource, activity) in activities(self.cluster().history_of(node).as_deref()) {
                copies.entry(resource).or_default()[side] = Some(activity);
            }
        }
        copies.retain(|resource, pair| {
            let are_promoted = pair.iter().all(|copy| copy.is_some_and(|copy| copy.is_promoted));
            !may_run_twice(self.clone_of(resource), are_promoted)
        });
        let ties = self.config.document().map(|config| ties(config)).unwrap_or_default();
        let mut stops: BTreeMap<NodeId, Vec<ResourceId>> = BTreeMap::new();
        for (side, resource) in copies_to_stop(&copies, &ties, served) {
            stops.entry([me, other][side]).or_default().push(resource.into());
        }
        // Collect the resources whose IP addresses must be announced again. If the peer ran
        // resources on its own, it may have used any address, even one that it has since released.
        let shared: BTreeSet<&str> = match served {
            true => copies.keys().map(String::as_str).collect(),
            false => stops.values().flatten().map(ResourceId::as_str).collect(),
        };
        let addresses = self.addresses_of(&shared);
        let mut joins = BTreeMap::new();
        for (node, resources) in stops.clone() {
            let Some(member) = self.nodes.view().members.get(&node).cloned() else { continue };
            let what = JournalEvent::SplitHealed {
                node: member.name.clone(),
                peer: self.name(if node == me { other } else { me }),
                resources: resources.clone(),
            };
            Self::journal(now, what, out);
            let command = ExecutorCommand::GiveWay { keeps_authority: true, only: Some(resources) };
            out.push(Effect::Executor { node, command });
            // Send a join request to learn when the stops are done. The executor responds after its
            // last stop, and the next plan waits for that response.
            self.members.invite(now, &member);
            self.command(node, out, |authority| {
                joins.insert(node, authority.sequence);
                ExecutorCommand::Join { authority }
            });
        }
        self.reunion.begin_stops(joins, stops, addresses);
        self.end_reunion(out);
    }

    /// Finishes the recovery from a split brain once all duplicate resource instances are stopped,
    /// and announces the affected IP addresses.
    fn end_reunion(&mut self, out: &mut Vec<Effect>) {
        let addresses = self.reunion.finish();
        if !addresses.is_empty() {
            out.push(Effect::Announce(addresses));
        }
    }

    /// Returns the resource instances that are still being stopped because they were active on both
    /// nodes after a split brain, each with its node.
    pub(super) fn second_copies(&self) -> Vec<(NodeId, &str)> {
        self.reunion.second_copies()
    }

    /// Returns the `ip` parameters of these resources.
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

/// Returns the sets of primitives that must run together: one set for each group, and one for each
/// colocation that keeps resources together.
fn ties(config: &Element) -> Vec<BTreeSet<&str>> {
    let below =
        |section| config.at(&["configuration", section]).into_iter().flat_map(Element::descendants);
    let resources: BTreeMap<&str, &Element> = below("resources")
        .filter(|one| is_resource(one))
        .filter_map(|one| Some((one.id()?, one)))
        .collect();
    let primitives = |ids: Vec<&str>| {
        let found = ids.into_iter().filter_map(|id| resources.get(id).copied());
        let all = found.flat_map(|resource| resource.descendants().chain([resource]));
        all.filter(|one| one.name() == "primitive").filter_map(Element::id).collect()
    };
    let groups = below("resources")
        .filter(|one| one.name() == "group")
        .map(|group| Vec::from_iter(group.id()));
    let colocations = below("constraints")
        .filter(|one| {
            one.name() == "rsc_colocation" && !one.get("score").is_some_and(|s| s.starts_with('-'))
        })
        .map(|one| {
            let in_sets =
                one.descendants().filter(|e| e.name() == "resource_ref").filter_map(Element::id);
            in_sets.chain(one.get("rsc")).chain(one.get("with-rsc")).collect()
        });
    groups.chain(colocations).map(primitives).collect()
}

/// Chooses which instances to stop when resources are active on both nodes after a split brain.
/// Returns each with its node (0 for the DC, 1 for its peer).
///
/// Resources that must run together stay on the node that runs more of them. On a tie, the node
/// that started them first wins. A peer that did not run resources on its own (`served` is
/// `false`), for example because it was paused, always loses.
fn copies_to_stop<'a>(
    copies: &'a Copies,
    ties: &[BTreeSet<&str>],
    served: bool,
) -> Vec<(usize, &'a str)> {
    let mut units: Vec<BTreeSet<&str>> =
        copies.keys().map(|id| BTreeSet::from([id.as_str()])).collect();
    for tie in ties {
        let joined = units.extract_if(.., |unit| !unit.is_disjoint(tie)).flatten().collect();
        units.push(joined);
    }
    let mut stops = Vec::new();
    for unit in units {
        let on =
            |side: usize| unit.iter().filter_map(move |id| Some((*id, copies.get(*id)?[side]?)));
        if on(0).count() + on(1).count() == unit.len() {
            continue; // nothing runs twice
        }
        let rank = |side| (Reverse(on(side).count()), on(side).map(|(_, copy)| copy.since).max());
        let loser = usize::from(!(served && rank(1) < rank(0)));
        stops.extend(on(loser).map(|(id, _)| (loser, id)));
    }
    stops
}

/// Returns the resources that are active or starting according to a node's `<lrm>` element.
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
    let activates = |entry: &&Element| {
        is_pending(entry) && !matches!(entry.get("operation"), Some("stop" | "demote"))
    };
    let last = history.children().find(activates).or_else(|| entry("_last_0"))?;
    let is_promoted = match (last.get("operation")?, last.get("rc-code")?) {
        ("stop", _) | ("monitor", "7") => return None,
        ("promote", _) | ("monitor", "8") => true,
        ("monitor", code) if code != "0" => return None,
        _ => false,
    };
    // Treat an instance that has failed or is still starting as started last, so that a healthy
    // instance on the other node is preferred.
    let has_failed = entry("_last_failure_0").is_some_and(|failure| {
        let is_probe = failure.get("operation_key").is_some_and(|key| key.ends_with("_monitor_0"));
        !is_probe && number(failure, "call-id") >= number(last, "call-id")
    });
    let since = number(last, "last-rc-change").filter(|_| !is_pending(last) && !has_failed);
    Some(Activity { since: since.unwrap_or(i64::MAX), is_promoted })
}

#[cfg(test)]
mod tests {
    use super::{Activity, Copies, copies_to_stop, ties};

    /// Returns the instances that `copies_to_stop` chooses, given each resource's start times on
    /// the two nodes. A time of zero means "not active".
    fn stops(started: &[(&str, [i64; 2])], served: bool) -> Vec<String> {
        let config = cib::parse(
            "<cib><configuration><resources><group id='g'><primitive id='fs'/><primitive id='db'/></group>\
             <primitive id='ip'/><primitive id='mail'/></resources><constraints>\
             <rsc_colocation id='a' rsc='ip' with-rsc='g' score='INFINITY'/>\
             <rsc_colocation id='b' rsc='mail' with-rsc='g' score='-100'/></constraints></configuration></cib>",
        )
        .unwrap();
        let copy = |since| (since > 0).then_some(Activity { since, is_promoted: false });
        let copies: Copies =
            started.iter().map(|(id, times)| ((*id).to_owned(), times.map(copy))).collect();
        let mut stops = copies_to_stop(&copies, &ties(&config), served);
        stops.sort_unstable();
        stops.iter().map(|(side, id)| format!("{id} on {side}")).collect()
    }

    #[test]
    fn tied_resources_stay_on_one_side() {
        let mixed = [("fs", [1, 5]), ("db", [10, 5]), ("ip", [2, 6]), ("mail", [1, 5])];
        assert_eq!(stops(&mixed, true), ["db on 0", "fs on 0", "ip on 0", "mail on 1"]);
        assert_eq!(stops(&mixed, false), ["db on 1", "fs on 1", "ip on 1", "mail on 1"]);
    }

    #[test]
    fn a_reunion_does_not_separate_a_resource_from_its_dependencies() {
        assert_eq!(stops(&[("fs", [1, 5]), ("db", [0, 5])], true), ["fs on 0"]);
        assert_eq!(stops(&[("fs", [1, 5]), ("db", [0, 5])], false), ["db on 1", "fs on 1"]);
        assert_eq!(stops(&[("fs", [1, 0]), ("ip", [0, 5])], true), [""; 0]);
    }
}

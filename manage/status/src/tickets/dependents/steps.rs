//! Lists the stops and demotions that the loss of a ticket causes, in their order.
//!
//! Executors carry these steps out if no DC does, and doctor adds up their timeouts.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::grant::{Release, Step};
use model::{Interval, ResourceId, WallTime};

use super::DependencyGraph;
use crate::effective::{OPERATION_TIMEOUT, expanded};

/// A primitive or a bundle, and one of its actions.
type Key<'a> = (&'a str, Release);

fn freezes(constraint: &Element) -> bool {
    constraint.get("loss-policy").is_some_and(|policy| policy.eq_ignore_ascii_case("freeze"))
}

/// Returns the longest sequence of `steps`: each resource with its milliseconds, in order.
pub fn longest_path(steps: &[Step]) -> Vec<(&str, u64)> {
    // The time at which each step ends, and the step that it has waited for last.
    let mut ends: Vec<(u64, Option<usize>)> = Vec::new();
    let duration = |step: &Step| step.guest_ms.saturating_add(step.timeout_ms);
    for step in steps {
        let last = step.after.iter().filter_map(|at| Some((ends.get(*at)?.0, *at))).max();
        let (begin, before) = last.unzip();
        ends.push((begin.unwrap_or(0).saturating_add(duration(step)), before));
    }
    let mut path: Vec<(&str, u64)> = Vec::new();
    let mut next = (0..ends.len()).max_by_key(|at| ends[*at].0);
    while let Some(at) = next {
        let step = &steps[at];
        match path.last_mut().filter(|(name, _)| *name == step.name) {
            Some((_, ms)) => *ms = ms.saturating_add(duration(step)),
            None => path.push((step.name.as_str(), duration(step))),
        }
        next = ends[at].1;
    }
    path.reverse();
    path
}

impl<'a> DependencyGraph<'a> {
    /// Returns the steps for the loss of any of `tickets`, each after those that precede it.
    ///
    /// Unmanaged and frozen resources have none. They keep running, and so does what depends on
    /// the ticket only through them, or through the primitives in `kept`.
    pub fn steps(&self, tickets: &[&str], kept: &BTreeSet<String>, now: WallTime) -> Vec<Step> {
        let needs = self.needs(tickets, kept, now);
        let mut open = self.predecessors(&needs);
        let guests = pengine::remote_nodes(self.cib);
        let guest_ms = std::cell::LazyCell::new(|| {
            let all = self.primitives.values().map(|one| self.timeout_ms(one, "stop", now));
            all.max().unwrap_or(0)
        });
        let mut positions: BTreeMap<Key<'a>, usize> = BTreeMap::new();
        let mut steps = Vec::new();
        loop {
            // In an order cycle no step is ready, and any one goes first.
            let ready = open.iter().find(|(_, all)| all.iter().all(|k| positions.contains_key(k)));
            let Some(key) = ready.or(open.first_key_value()).map(|(key, _)| *key) else {
                return steps;
            };
            let earlier = open.remove(&key).unwrap_or_default();
            let (id, release) = key;
            let Some(element) = self.primitives.get(id) else { continue };
            let has_guest = guests.values().flatten().any(|container| container.as_str() == id);
            let action = if release == Release::Stop { "stop" } else { "demote" };
            steps.push(Step {
                name: id.to_owned(),
                resources: self.history_ids(id, element),
                release,
                tickets: needs.get(&key).cloned().unwrap_or_default(),
                timeout_ms: self.timeout_ms(element, action, now),
                guest_ms: if has_guest { *guest_ms } else { 0 },
                after: earlier.iter().filter_map(|one| positions.get(one).copied()).collect(),
            });
            positions.insert(key, steps.len() - 1);
        }
    }

    /// Returns the nodes that the configuration puts into maintenance, with the remote nodes and
    /// guests whose connection is not managed.
    pub fn nodes_in_maintenance(&self, now: WallTime) -> BTreeSet<String> {
        let is_marked = |node: &&Element| {
            let attributes = pengine::values(self.cib, node, "instance_attributes", now);
            attributes.get("maintenance").is_some_and(|value| model::is_true(value))
        };
        let nodes = self.cib.at(&["configuration", "nodes"]).into_iter();
        let marked = nodes.flat_map(Element::children).filter(is_marked);
        let mut names: BTreeSet<String> =
            marked.filter_map(|node| node.get("uname")).map(str::to_owned).collect();
        for (name, container) in pengine::remote_nodes(self.cib) {
            if !self.is_managed(container.as_ref().map_or(name.as_str(), ResourceId::as_str), now) {
                names.insert(name.to_string());
            }
        }
        names
    }

    /// Returns the tickets whose loss calls for each step.
    fn needs(
        &self,
        tickets: &[&str],
        kept: &BTreeSet<String>,
        now: WallTime,
    ) -> BTreeMap<Key<'a>, Vec<String>> {
        let mut needs: BTreeMap<Key<'a>, Vec<String>> = BTreeMap::new();
        for ticket in tickets {
            let frozen = self.reach(ticket, freezes, |_| false);
            let obeys = |id: &str| {
                !frozen.stopped.contains(id)
                    && !frozen.demoted.contains(id)
                    && self.is_managed(id, now)
            };
            let found =
                self.reach(ticket, |one| !freezes(one), |id| obeys(id) && !kept.contains(id));
            let stops = found.stopped.iter().map(|id| (*id, Release::Stop));
            let promotable =
                found.stopped.union(&found.demoted).filter(|id| self.promotable.contains(**id));
            for key in stops.chain(promotable.map(|id| (*id, Release::Demote))) {
                if obeys(key.0) {
                    needs.entry(key).or_default().push((*ticket).to_owned());
                }
            }
        }
        needs
    }

    /// Returns the steps that must end before each of `steps` begins.
    fn predecessors(
        &self,
        steps: &BTreeMap<Key<'a>, Vec<String>>,
    ) -> BTreeMap<Key<'a>, BTreeSet<Key<'a>>> {
        let release = |is_demotion| if is_demotion { Release::Demote } else { Release::Stop };
        let mut all = BTreeMap::new();
        for &(id, own) in steps.keys() {
            let is_promotable = self.promotable.contains(id);
            let edges = self.edges.get(id).into_iter().flatten().filter(|edge| {
                edge.is_ordered
                    && edge.then != id
                    && release(edge.needs_promoted && is_promotable) == own
            });
            let others = edges.map(|edge| (edge.then, release(edge.only_promoted)));
            let earlier = others.chain((own == Release::Stop).then_some((id, Release::Demote)));
            all.insert((id, own), earlier.filter(|key| steps.contains_key(key)).collect());
        }
        all
    }

    /// Returns the resources that a step acts on. The primitive in a bundle has steps of its own.
    fn history_ids(&self, id: &str, element: &Element) -> Vec<ResourceId> {
        if element.name() != "bundle" {
            return vec![id.into()];
        }
        let parts = pengine::history_ids(self.cib, id).into_iter();
        let implicit = parts.filter(|part| !self.primitives.contains_key(part.as_str()));
        implicit.map(ResourceId::from).collect()
    }

    /// Returns `false` if the meta attributes of a resource keep the cluster from stopping it.
    fn is_managed(&self, id: &str, now: WallTime) -> bool {
        let Some(element) = self.primitives.get(id) else { return true };
        let own = expanded(self.cib, element);
        let mut holders: Vec<&Element> = vec![&*own];
        // A group in a clone is the deepest nesting.
        let parent = self.parents.get(id).copied();
        holders.extend(parent);
        holders.extend(parent.and_then(|one| self.parents.get(one.id()?).copied()));
        holders.extend(self.cib.at(&["configuration", "rsc_defaults"]));
        let sets = holders.iter().map(|one| pengine::values(self.cib, one, "meta_attributes", now));
        let sets: Vec<BTreeMap<String, String>> = sets.collect();
        let flag = |name: &str| sets.iter().find_map(|set| Some(model::is_true(set.get(name)?)));
        flag("is-managed") != Some(false) && flag("maintenance") != Some(true)
    }

    /// Returns the timeout of an action at the time `now`, without reading the clock.
    fn timeout_ms(&self, resource: &Element, action: &str, now: WallTime) -> u64 {
        let resource = expanded(self.cib, resource);
        let in_sets = |holder: &Element| {
            ["meta_attributes", "instance_attributes"]
                .into_iter()
                .find_map(|kind| pengine::values(self.cib, holder, kind, now).remove("timeout"))
        };
        let mut operations = resource.children_named("operations").flat_map(Element::children);
        let text = operations
            .find(|one| one.get("name") == Some(action))
            .and_then(|one| one.get("timeout").map(str::to_owned).or_else(|| in_sets(one)))
            .or_else(|| in_sets(self.cib.at(&["configuration", "op_defaults"])?));
        let configured = text.and_then(|text| text.parse().ok()).map(|Interval(ms)| ms);
        configured.filter(|ms| *ms > 0).unwrap_or(OPERATION_TIMEOUT.as_secs() * 1_000)
    }
}

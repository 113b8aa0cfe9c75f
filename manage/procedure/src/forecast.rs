//! Predicts one step by running the scheduler on a copy of the CIB.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::core::graph::TransitionGraph;
use crmd::simulation;
use model::Score;
use pcs::plan_time::{Schedule, Times};
use pengine::status::{NodeKind, Status};
use status::procedure::{Estimate, Finding, Holds, Operation, Pin, Task};

use crate::Cluster;
use crate::services::{self, Service};

/// The number of plans after which a simulated cluster counts as settled. A promotion or a new
/// connection can need a second one.
const ROUNDS_MAX: usize = 4;

/// The actions that change the state of a resource.
pub(crate) const CHANGING: [&str; 5] = ["start", "stop", "promote", "demote", "migrate_to"];

/// The usual duration of an operation in milliseconds, after its resource and its action.
pub type Usual = (String, String, u64);

/// A simulated cluster, and the effects of the step that has led to its state.
#[derive(Clone, Debug)]
pub(crate) struct Forecast<'a> {
    real: &'a Cluster,
    usual: &'a [Usual],
    cib: Element,
    pub(crate) status: Status,
    /// The holds that cause the step.
    pub(crate) holds: Holds,
    pub(crate) operations: BTreeSet<Operation>,
    outages: BTreeMap<String, Estimate>,
    /// The service and the new node of each move.
    pub(crate) moves: Vec<(String, String)>,
}

impl<'a> Forecast<'a> {
    /// Begins with the present state of the cluster.
    pub(crate) fn new(real: &'a Cluster, usual: &'a [Usual]) -> Self {
        let mut forecast = Self {
            real,
            usual,
            cib: real.cib.clone(),
            status: real.status().clone(),
            holds: Holds::default(),
            operations: BTreeSet::new(),
            outages: BTreeMap::new(),
            moves: Vec::new(),
        };
        if let Some(node) = Holds::read(&real.cib).standby {
            forecast.assume_replicas_return(&node);
        }
        forecast
    }

    /// Rates the replicas of a node that a run keeps in standby as fit for a promotion. Their agents
    /// have withdrawn the scores, and the step waits until they are back.
    fn assume_replicas_return(&mut self, node: &str) {
        let promotable = services::all(&self.status).into_iter().filter(|one| one.is_promotable);
        for name in promotable.flat_map(|one| one.parts).map(|id| services::score_attribute(&id)) {
            if self.status.nodes.iter().any(|one| one.attributes.contains_key(&name)) {
                self.set_score(node, &name, "1");
            }
        }
    }

    pub(crate) fn expected(&self) -> Vec<Estimate> {
        self.outages.values().cloned().collect()
    }

    /// Returns the state after `task`, or the reason why it must not begin.
    pub(crate) fn after(&self, task: &Task) -> Result<Self, Finding> {
        self.real.check_quorum(task)?;
        let (operations, outages) = (BTreeSet::new(), BTreeMap::new());
        let holds = Holds::default();
        let mut next = Self { operations, outages, moves: Vec::new(), holds, ..self.clone() };
        match task {
            Task::Move { service, node, home } => {
                next = next.moved(service, node)?;
                if node != home {
                    return Ok(next);
                }
            }
            Task::Fence { node, is_emptied: false } => next.lose(node)?,
            Task::Fence { node, is_emptied: true } | Task::Restart { node } => next.empty(node)?,
        }
        next.settle(&Holds::default());
        Ok(next)
    }

    /// Returns `true` if a missing service would run without the holds.
    pub(crate) fn is_outage_due_to_holds(real: &'a Cluster) -> bool {
        let missing = services::missing(real.status());
        if missing.is_empty() {
            return false;
        }
        let mut released = Self::new(real, &[]);
        released.settle(&Holds::default());
        !missing.is_disjoint(&services::present(&released.status))
    }

    fn moved(self, id: &str, node: &str) -> Result<Self, Finding> {
        let refusal = || Finding::NotMoved { service: id.to_owned(), node: node.to_owned() };
        let service = services::find(&self.status, id).filter(|one| one.is_movable);
        let Service { is_promotable, nodes: from, .. } = service.ok_or_else(refusal)?;
        // An infinite score could promote a replica that its agent has not rated.
        let fit = services::promotable_nodes(&self.status).remove(id);
        if fit.is_some_and(|nodes| !nodes.contains(node)) {
            return Err(refusal());
        }
        let before = services::present(&self.status);
        for avoids in [None, from.first().filter(|from| *from != node).cloned()] {
            let (service, is_promoted) = (id.to_owned(), is_promotable);
            let pin = Pin { service, is_promoted, node: node.to_owned(), avoids };
            let holds = Holds { pin: Some(pin), standby: None };
            let mut next = self.clone();
            next.settle(&holds);
            if services::find(&next.status, id).is_some_and(|one| one.nodes == [node]) {
                next.require_present(&before, &from.concat())?;
                return Ok(Self { holds, ..next });
            }
        }
        Err(refusal())
    }

    fn empty(&mut self, node: &str) -> Result<(), Finding> {
        let is_arbitrator =
            self.real.node(node).is_some_and(|node| node.kind == NodeKind::Arbitrator);
        let before = services::present(&self.status);
        self.holds.standby = (!is_arbitrator).then(|| node.to_owned());
        self.settle(&self.holds.clone());
        self.require_present(&before, node)?;
        let resources = services::active_on(&self.status, node);
        match resources.is_empty() {
            true => Ok(()),
            false => Err(Finding::NotEmptied { node: node.to_owned(), resources }),
        }
    }

    /// Simulates the fencing of a node that runs resources, and its return.
    fn lose(&mut self, node: &str) -> Result<(), Finding> {
        let (before, lost) = (services::present(&self.status), services::all(&self.status));
        let state = simulation::node_state(&mut self.cib, node, None);
        simulation::set_down(state);
        // The attributes stay, because the agents will set them again.
        state.retain_children(|child| child.name() != "lrm");
        self.settle(&Holds::default());
        self.require_present(&before, node)?;
        for service in lost.into_iter().filter(|one| one.is_single && one.nodes == [node]) {
            let unknown = Estimate {
                service: service.id.clone(),
                outage_ms: 0,
                is_complete: false,
                is_repeated: false,
            };
            let outage = self.outages.entry(service.id).or_insert(unknown);
            // The loss must first be noticed, and the duration of the fencing is not known.
            outage.outage_ms += self.real.info.membership.token_ms;
            outage.is_complete = false;
        }
        simulation::set_up(simulation::node_state(&mut self.cib, node, None));
        Ok(())
    }

    fn require_present(&self, before: &BTreeSet<String>, node: &str) -> Result<(), Finding> {
        let after = services::present(&self.status);
        let resources: Vec<String> = before.difference(&after).cloned().collect();
        match resources.is_empty() {
            true => Ok(()),
            false => Err(Finding::LastCopy { node: node.to_owned(), resources }),
        }
    }

    /// Applies `holds`, and carries out the scheduler's plans until there is nothing left to do.
    fn settle(&mut self, holds: &Holds) {
        holds.write(&mut self.cib);
        let Cluster { time, options, .. } = self.real;
        for _ in 0..ROUNDS_MAX {
            let xml = pengine::schedule(&self.cib, *time, options).graph;
            let graph = TransitionGraph::from_xml(&xml).ok().filter(|one| !one.actions.is_empty());
            let Some(graph) = graph else { break };
            let before = services::all(&self.status);
            let known = simulation::known(&self.status);
            let steps = simulation::execute(graph, &mut self.cib, &[], &known).steps;
            self.status = pengine::status::read(&self.cib, *time, options);
            self.note_operations(steps, &before);
            self.note_outages(&xml, &before);
            self.note_moves(&before);
        }
        self.status = pengine::status::read(&self.cib, *time, options);
    }

    fn note_operations(&mut self, steps: Vec<simulation::Step>, services: &[Service]) {
        let parts: BTreeSet<&String> = services.iter().flat_map(|service| &service.parts).collect();
        for step in steps {
            let simulation::Step::Operation { resource, task: action, node, .. } = step else {
                continue;
            };
            let resource = model::base_id(&resource).to_owned();
            if CHANGING.contains(&action.as_str()) && parts.contains(&resource) {
                self.operations.insert(Operation { action, resource, node });
            }
        }
    }

    fn note_outages(&mut self, graph: &Element, services: &[Service]) {
        let mut times = Times::of(&self.real.cib, graph);
        self.usual.iter().for_each(|(id, action, ms)| times.add_usual(id, action, *ms));
        let schedule = Schedule::of(graph, &times);
        // Only a few of many services have operations in one plan.
        let touched: BTreeSet<&String> = self.operations.iter().map(|one| &one.resource).collect();
        let is_touched =
            |service: &&Service| service.parts.iter().any(|part| touched.contains(part));
        for service in services.iter().filter(|service| service.is_single).filter(is_touched) {
            let is_part = |id: &str| service.parts.contains(model::base_id(id));
            let Some((ms, is_complete)) = schedule.outage(is_part, service.outage_actions()) else {
                continue;
            };
            let none = Estimate {
                service: service.id.clone(),
                outage_ms: 0,
                is_complete: true,
                is_repeated: false,
            };
            let known = self.outages.entry(service.id.clone());
            let known = known.and_modify(|known| known.is_repeated = true).or_insert(none);
            known.outage_ms = known.outage_ms.max(ms);
            known.is_complete &= is_complete;
        }
    }

    fn note_moves(&mut self, before: &[Service]) {
        let before: BTreeMap<&String, &Service> = before.iter().map(|old| (&old.id, old)).collect();
        for new in services::all(&self.status).into_iter().filter(|one| one.is_single) {
            let old = before.get(&new.id).filter(|old| old.nodes != new.nodes);
            let (Some(old), [to]) = (old, new.nodes.as_slice()) else { continue };
            self.moves.push((new.id.clone(), to.clone()));
            if let [from] = old.nodes.as_slice() {
                new.parts.iter().for_each(|part| self.swap_scores(part, from, to));
            }
        }
    }

    /// Exchanges two nodes' promotion scores, as an agent does after the primary has changed. The
    /// score of the new primary never falls.
    fn swap_scores(&mut self, primitive: &str, from: &str, to: &str) {
        let name = services::score_attribute(primitive);
        let score = |node: &str| {
            let node = self.status.nodes.iter().find(|one| one.name == node)?;
            node.attributes.get(&name).cloned()
        };
        let (Some(old), Some(new)) = (score(from), score(to)) else { return };
        if new.parse::<Score>().ok() >= old.parse::<Score>().ok() {
            return;
        }
        self.set_score(from, &name, &new);
        self.set_score(to, &name, &old);
    }

    /// Sets a transient attribute, which outranks a permanent one.
    fn set_score(&mut self, node: &str, name: &str, value: &str) {
        let state = simulation::node_state(&mut self.cib, node, None);
        let sets = state.child_or_insert("transient_attributes");
        sets.children_mut()
            .for_each(|set| set.retain_children(|pair| pair.get("name") != Some(name)));
        let pair = Element::new("nvpair").with("id", format!("forecast-{node}-{name}"));
        sets.child_or_insert("instance_attributes")
            .push(pair.with("name", name).with("value", value));
        if let Some(node) = self.status.nodes.iter_mut().find(|one| one.name == node) {
            node.attributes.insert(name.to_owned(), value.to_owned());
        }
    }
}

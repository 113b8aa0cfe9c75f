//! Chooses the steps of a drill or a rolling restart, and predicts their outages.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use pengine::status::NodeKind;
use status::procedure::ledger::STEPS_MAX;
use status::procedure::{Finding, Proved, Run, Step, Task};

use crate::Cluster;
use crate::forecast::Forecast;
pub use crate::forecast::Usual;
use crate::services::{self, Service};

/// The number of least loaded nodes among which the next one is chosen. Each needs a forecast.
const CANDIDATES_MAX: usize = 3;

/// The reason why there is no plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    Obstacle(Finding),
    /// No service or cluster node has this name. `near` is a similar one.
    Unknown {
        noun: &'static str,
        name: String,
        near: Option<String>,
    },
    /// The service does not run in exactly one place, or is unmanaged.
    Immovable(String),
    FencingDisabled,
    NothingToDo,
    TooLarge,
}

impl From<Finding> for Refusal {
    fn from(finding: Finding) -> Self {
        Self::Obstacle(finding)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Obstacle(finding) => finding.fmt(f),
            Self::Unknown { noun, name, near } => {
                write!(f, "there is no {noun} '{name}'")?;
                near.iter().try_for_each(|near| write!(f, "; did you mean '{near}'?"))
            }
            Self::Immovable(id) => {
                write!(
                    f,
                    "{id} cannot be moved: it must be managed, and run or be promoted on exactly one node"
                )
            }
            Self::FencingDisabled => f.write_str(
                "fencing is disabled, so there is nothing to prove; see 'pcs stonith config'",
            ),
            Self::NothingToDo => f.write_str("no service runs that another node could take over"),
            Self::TooLarge => {
                write!(f, "it would have more than {STEPS_MAX} steps; name the services to move")
            }
        }
    }
}

/// The steps of a run, and the services that it leaves out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Planned {
    pub steps: Vec<Step>,
    /// The services that no other node may run.
    pub confined: Vec<String>,
}

/// Builds a plan one step at a time, each on the simulated result of the previous one.
pub struct Planner<'a> {
    cluster: &'a Cluster,
    forecast: Forecast<'a>,
    planned: Planned,
    /// The nodes on which each service has been so far.
    visited: BTreeMap<String, BTreeSet<String>>,
    on_step: Box<dyn FnMut(usize) + 'a>,
}

impl fmt::Debug for Planner<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Planner").field("planned", &self.planned).finish_non_exhaustive()
    }
}

impl<'a> Planner<'a> {
    /// Creates a planner, which passes the number of steps so far to `on_step`.
    ///
    /// # Errors
    /// Fails if the cluster is not healthy.
    pub fn new(
        cluster: &'a Cluster,
        usual: &'a [Usual],
        on_step: impl FnMut(usize) + 'a,
    ) -> Result<Self, Refusal> {
        cluster.obstacle().map_or(Ok(()), Err)?;
        let places = services::all(cluster.status()).into_iter();
        Ok(Self {
            cluster,
            forecast: Forecast::new(cluster, usual),
            planned: Planned::default(),
            visited: places.map(|one| (one.id, one.nodes.into_iter().collect())).collect(),
            on_step: Box::new(on_step),
        })
    }

    /// Plans a drill of the named services, or of all. With `fences`, it also fences each node.
    pub fn drill(mut self, names: &[String], fences: bool) -> Result<Planned, Refusal> {
        let selected = self.select(names)?;
        let nodes = self.cluster.status().nodes.iter();
        let nodes = nodes.filter(|node| node.online && node.kind != NodeKind::Arbitrator);
        let nodes: Vec<String> = nodes.map(|node| node.name.clone()).collect();
        if selected.len().saturating_mul(nodes.len()) > STEPS_MAX {
            return Err(Refusal::TooLarge);
        }
        for service in &selected {
            self.tour(&service.id, &nodes)?;
        }
        if fences {
            self.fence_all(selected.iter().map(|service| service.id.clone()).collect())?;
        }
        self.return_home();
        match self.planned.steps.len() {
            0 => Err(Refusal::NothingToDo),
            1..=STEPS_MAX => Ok(self.planned),
            _ => Err(Refusal::TooLarge),
        }
    }

    /// Plans a restart of the named cluster nodes, or of all.
    pub fn rolling_restart(mut self, names: &[String]) -> Result<Planned, Refusal> {
        let all: Vec<String> = self.cluster.info.nodes.iter().map(|one| one.name.clone()).collect();
        if let Some(name) = names.iter().find(|name| !all.contains(name)) {
            let near = pcs::options::nearest(name, all.iter().map(String::as_str));
            return Err(Refusal::Unknown { noun: "cluster node", name: name.clone(), near });
        }
        let mut pending = all;
        pending.retain(|node| names.is_empty() || names.contains(node));
        while let Some(node) = self.add_cheapest(&pending, |node| Task::Restart { node })? {
            pending.retain(|other| *other != node);
        }
        Ok(self.planned)
    }

    /// Predicts the remaining steps of a stopped run again.
    pub fn remainder(mut self, run: &Run) -> Result<Planned, Refusal> {
        for step in run.plan.steps.iter().skip(run.position.step) {
            self.add(step.task.clone(), self.forecast.after(&step.task)?);
            step.proves.iter().for_each(|subject| self.prove(subject.clone()));
        }
        Ok(self.planned)
    }

    /// Returns the services to move. One that follows another comes later, because it has usually
    /// been everywhere by then.
    fn select(&self, names: &[String]) -> Result<Vec<Service>, Refusal> {
        let mut all = services::all(self.cluster.status());
        let is_named = |one: &Service, name: &String| one.id == *name || one.parts.contains(name);
        for name in names {
            let Some(found) = all.iter().find(|one| is_named(one, name)) else {
                let ids = || all.iter().map(|one| one.id.as_str());
                let parts = all.iter().flat_map(|one| &one.parts).map(String::as_str);
                let near = pcs::options::nearest(name, ids().chain(parts));
                return Err(Refusal::Unknown { noun: "service", name: name.clone(), near });
            };
            if !found.is_movable {
                return Err(Refusal::Immovable(found.id.clone()));
            }
        }
        all.retain(|one| {
            one.is_movable && (names.is_empty() || names.iter().any(|name| is_named(one, name)))
        });
        let Cluster { cib, time, options, .. } = self.cluster;
        let pairs = pengine::colocations::read(cib, *time, options);
        let follows = |one: &Service| {
            let mut together = pairs.iter().filter(|pair| pair.score > model::Score::ZERO);
            together.any(|pair| is_named(one, &pair.dependent) && !is_named(one, &pair.primary))
        };
        all.sort_by_cached_key(follows);
        Ok(all)
    }

    /// Moves a service to each node that may run it and where it has not been, and back.
    fn tour(&mut self, id: &str, nodes: &[String]) -> Result<(), Refusal> {
        let Some(home) = self.place_of(id) else { return Ok(()) };
        let to = |node: &String| Task::Move {
            service: id.to_owned(),
            node: node.clone(),
            home: home.clone(),
        };
        for node in nodes {
            if self.visited.get(id).is_some_and(|visited| visited.contains(node)) {
                continue;
            }
            if let Ok(next) = self.forecast.after(&to(node)) {
                self.add(to(node), next);
            }
        }
        if self.place_of(id).as_ref() != Some(&home) {
            self.add(to(&home), self.forecast.after(&to(&home))?);
        }
        match self.visited.get(id).map_or(0, BTreeSet::len) {
            0 | 1 => self.planned.confined.push(id.to_owned()),
            _ => self.prove(Proved::Failover(id.to_owned())),
        }
        Ok(())
    }

    /// Fences each node once it is empty, because a wrong outlet would otherwise let its resources
    /// run twice. Then it fences proved nodes under load, until each of `untried` has failed over.
    /// The local node comes as late as possible, because the command that watches the run ends.
    fn fence_all(&mut self, mut untried: BTreeSet<String>) -> Result<(), Refusal> {
        if !self.cluster.status().fencing {
            return Err(Refusal::FencingDisabled);
        }
        let members =
            self.cluster.status().nodes.iter().filter(|node| node.kind == NodeKind::Member);
        let (local, others): (Vec<String>, Vec<String>) = members
            .map(|node| node.name.clone())
            .partition(|name| *name == self.cluster.info.local_node);
        let mut proved = Vec::new();
        for mut pending in [others, local] {
            let emptied = |node| Task::Fence { node, is_emptied: true };
            while let Some(node) = self.add_cheapest(&pending, emptied)? {
                self.prove(Proved::Fencing(node.clone()));
                pending.retain(|other| *other != node);
                proved.push(node);
            }
            while let Some(node) =
                untried.iter().filter_map(|id| self.place_of(id)).find(|node| proved.contains(node))
            {
                untried.retain(|id| self.place_of(id).as_ref() != Some(&node));
                let task = Task::Fence { node, is_emptied: false };
                self.add(task.clone(), self.forecast.after(&task)?);
            }
        }
        Ok(())
    }

    /// Moves back each service that other steps have displaced, if it then stays there.
    fn return_home(&mut self) {
        for service in services::all(self.cluster.status()).into_iter().filter(|one| one.is_movable)
        {
            let home = service.nodes.concat();
            if self.place_of(&service.id).as_ref() == Some(&home) {
                continue;
            }
            let task = Task::Move { service: service.id.clone(), node: home.clone(), home };
            let stays = |next: &Forecast<'_>| {
                services::find(&next.status, &service.id)
                    .is_some_and(|one| one.nodes == service.nodes)
            };
            if let Some(next) = self.forecast.after(&task).ok().filter(stays) {
                self.add(task, next);
            }
        }
    }

    /// Adds the task of the pending node that moves the fewest services, and returns that node. A
    /// move to another pending node counts twice, because the service must move again.
    fn add_cheapest(
        &mut self,
        pending: &[String],
        task_of: impl Fn(String) -> Task,
    ) -> Result<Option<String>, Refusal> {
        let mut nodes: Vec<&String> = pending.iter().collect();
        let single = services::all(&self.forecast.status).into_iter().filter(|one| one.is_single);
        let places: Vec<String> = single.flat_map(|one| one.nodes).collect();
        nodes.sort_by_cached_key(|node| {
            let load = places.iter().filter(|place| place == node).count();
            (load, **node == self.cluster.info.local_node)
        });
        nodes.truncate(CANDIDATES_MAX);
        let mut best: Option<((usize, usize), &String, Forecast<'a>)> = None;
        for node in nodes {
            let next = self.forecast.after(&task_of(node.clone()))?;
            let again = next.moves.iter().filter(|(_, to)| to != node && pending.contains(to));
            let cost = (again.count(), next.moves.len());
            if best.as_ref().is_none_or(|(least, ..)| cost < *least) {
                best = Some((cost, node, next));
            }
            if cost == (0, 0) {
                break;
            }
        }
        let Some((_, node, next)) = best else { return Ok(None) };
        self.add(task_of(node.clone()), next);
        Ok(Some(node.clone()))
    }

    fn place_of(&self, id: &str) -> Option<String> {
        services::find(&self.forecast.status, id)?.nodes.pop()
    }

    fn add(&mut self, task: Task, next: Forecast<'a>) {
        for (service, node) in &next.moves {
            self.visited.entry(service.clone()).or_default().insert(node.clone());
        }
        let step = Step { task, expected: next.expected(), proves: Vec::new(), result: None };
        self.planned.steps.push(step);
        self.forecast = next;
        (self.on_step)(self.planned.steps.len());
    }

    fn prove(&mut self, subject: Proved) {
        self.planned
            .steps
            .last_mut()
            .into_iter()
            .for_each(|step| step.proves.push(subject.clone()));
    }
}

#[cfg(test)]
mod tests;

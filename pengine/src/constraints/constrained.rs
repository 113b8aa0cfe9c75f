//! The parsed constraints, and the scheduler state that includes them.

use std::sync::Arc;

use model::Score;

use crate::basics::index::{ColocationIx, LocationIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::state::action::ActionBook;
use crate::state::cluster::Cluster;
use crate::state::ledger::Scores;

/// A colocation, which places the dependent resource relative to the primary resource.
#[derive(Clone, Debug)]
pub(crate) struct Colocation {
    pub(crate) index: ColocationIx,
    pub(crate) id: String,
    pub(crate) node_attribute: Option<String>,
    pub(crate) dependent: ResourceIx,
    pub(crate) primary: ResourceIx,
    pub(crate) dependent_role: Role,
    pub(crate) primary_role: Role,
    pub(crate) score: Score,
    /// The colocation's `influence`: `true` if the dependent resource's location preferences can
    /// move the primary resource while that is active.
    pub(crate) influence: bool,
}

impl Colocation {
    /// Returns the name of the node attribute that must have the same value on the nodes of both
    /// resources. The default is `#uname`.
    pub(crate) fn attribute(&self) -> &str {
        self.node_attribute.as_deref().unwrap_or("#uname")
    }

    /// Returns `true` if nodes are matched by name rather than by another attribute.
    pub(crate) fn by_name(&self) -> bool {
        self.attribute() == "#uname"
    }

    /// Returns `true` if the colocation is configured in the CIB rather than implicit, as between
    /// group members.
    pub(crate) fn explicit(&self) -> bool {
        !self.id.starts_with('#')
    }

    /// Returns `true` if the score is `INFINITY` or `-INFINITY`.
    pub(crate) fn mandatory(&self) -> bool {
        self.score.is_infinite() || self.score.forbids()
    }
}

/// The node scores that a location constraint, or one of its rules, gives a resource.
#[derive(Clone, Debug)]
pub(crate) struct Location {
    pub(crate) index: LocationIx,
    pub(crate) id: String,
    pub(crate) resource: ResourceIx,
    pub(crate) role: Role,
    pub(crate) nodes: Vec<(NodeIx, Score)>,
    pub(crate) discovery: Discovery,
}

/// The `resource-discovery` mode, which controls whether a resource is probed on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Discovery {
    #[default]
    Always,
    Never,
    Exclusive,
}

#[derive(Clone, Debug)]
pub(crate) struct TicketConstraint {
    pub(crate) ticket: String,
    pub(crate) resource: ResourceIx,
    pub(crate) role: Role,
    pub(crate) loss_policy: LossPolicy,
}

/// The action to take when a ticket is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LossPolicy {
    Stop,
    Demote,
    Fence,
    Freeze,
}

/// All constraints, indexed by resource.
#[derive(Debug, Default)]
pub(crate) struct Constraints {
    /// All colocations. Each is in an `Arc` so that a caller can hold it while mutating the
    /// scheduler state.
    pub(crate) colocations: Vec<Arc<Colocation>>,
    this_with: Vec<Vec<ColocationIx>>,
    with_this: Vec<Vec<ColocationIx>>,
    pub(crate) locations: Vec<Location>,
    pub(crate) tickets: Vec<TicketConstraint>,
    /// The discovery mode, indexed by resource and then by node.
    discovery: Vec<Vec<Discovery>>,
}

impl std::ops::Index<ColocationIx> for Constraints {
    type Output = Colocation;

    fn index(&self, index: ColocationIx) -> &Colocation {
        &self.colocations[index.position()]
    }
}

impl Constraints {
    /// Calls `make` with the next free index and adds the resulting colocation. The colocation is
    /// ignored if its score is 0 or both sides are the same resource.
    pub(crate) fn colocate(&mut self, make: impl FnOnce(ColocationIx) -> Colocation) {
        let index = ColocationIx::at(self.colocations.len());
        let colocation = make(index);
        if colocation.score == Score::ZERO || colocation.dependent == colocation.primary {
            return;
        }
        let add = |lists: &mut Vec<Vec<ColocationIx>>, resource: ResourceIx| {
            if lists.len() <= resource.position() {
                lists.resize(resource.position() + 1, Vec::new());
            }
            lists[resource.position()].push(index);
        };
        add(&mut self.this_with, colocation.dependent);
        add(&mut self.with_this, colocation.primary);
        self.colocations.push(Arc::new(colocation));
    }

    /// Adds the location that `make` builds from the next index.
    pub(crate) fn locate(&mut self, make: impl FnOnce(LocationIx) -> Location) {
        let index = LocationIx::at(self.locations.len());
        self.locations.push(make(index));
    }

    /// Returns the colocations in which this resource itself, not an ancestor, is the dependent.
    pub(crate) fn own_this_with(&self, resource: ResourceIx) -> &[ColocationIx] {
        self.this_with.get(resource.position()).map_or(&[], Vec::as_slice)
    }

    /// Returns the colocations in which this resource itself is the primary. The colocations of its
    /// ancestors are not included.
    pub(crate) fn own_with_this(&self, resource: ResourceIx) -> &[ColocationIx] {
        self.with_this.get(resource.position()).map_or(&[], Vec::as_slice)
    }

    /// Returns the discovery mode of a resource on a node.
    pub(crate) fn discovery(&self, resource: ResourceIx, node: NodeIx) -> Discovery {
        self.discovery
            .get(resource.position())
            .and_then(|list| list.get(node.position()))
            .copied()
            .unwrap_or_default()
    }

    /// Sets a resource's discovery mode on a node, unless a mode of higher precedence is already
    /// set. `Exclusive` overrides `Never`, which overrides `Always`.
    pub(crate) fn set_discovery(&mut self, resource: ResourceIx, node: NodeIx, mode: Discovery) {
        if self.discovery.len() <= resource.position() {
            self.discovery.resize(resource.position() + 1, Vec::new());
        }
        let list = &mut self.discovery[resource.position()];
        if list.len() <= node.position() {
            list.resize(node.position() + 1, Discovery::Always);
        }
        if list[node.position()] < mode {
            list[node.position()] = mode;
        }
    }
}

/// The scheduler state after constraints have been read and before resources are assigned to nodes.
#[derive(Debug)]
pub(crate) struct Constrained {
    pub(crate) cluster: Cluster,
    pub(crate) book: ActionBook,
    pub(crate) scores: Scores,
    pub(crate) rules: Constraints,
}

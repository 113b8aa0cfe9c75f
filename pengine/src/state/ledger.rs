//! The score ledger, which stores every score together with its causes.
//!
//! A resource's score on a node is a linked list of contributions, whose last entry holds the
//! total. Copying a score table copies only one small integer per node.

use model::Score;

use crate::basics::built_in::BuiltIn;
use crate::basics::index::{ColocationIx, LocationIx, NodeIx, ResourceIx};

/// The source of a score contribution.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// The initial score, such as the 0 that a symmetric cluster gives every node.
    Start,
    /// A location constraint or one of its rules.
    Location(LocationIx),
    /// The resource's `resource-stickiness`, which favours its current node.
    Stickiness,
    /// A colocation, and the other resource that the score came from.
    Colocation(ColocationIx, ResourceIx),
    /// The fail count of this primitive has reached its `migration-threshold`.
    FailCount(ResourceIx),
    /// A hard error, which bans the resource from this node.
    HardError,
    /// A fatal error, which bans the resource from all nodes.
    FatalError,
    /// The `score` of the node itself, which applies to all resources.
    NodeScore,
    /// A lack of capacity for the resource's utilization.
    Capacity,
    BuiltIn(BuiltIn),
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    cause: u32,
    delta: Score,
    total: Score,
    before: u32,
}

/// A handle to a resource's score on one node. It is an index into the `Ledger`, which stores the
/// score and the contributions that it was summed from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cell(u32);

impl Cell {
    /// The value for a node on which the resource is not allowed.
    pub(crate) const ABSENT: Self = Self(u32::MAX);
    /// The value for an allowed node with no contributions, whose score is 0.
    pub(crate) const EMPTY: Self = Self(0);

    /// Returns `true` if the node is allowed.
    pub(crate) fn present(self) -> bool {
        self != Self::ABSENT
    }
}

/// A resource's scores, indexed by node.
pub(crate) type Table = Vec<Cell>;

/// All score contributions of a scheduler run.
#[derive(Debug)]
pub(crate) struct Ledger {
    entries: Vec<Entry>,
    causes: Vec<Cause>,
    by_cause: std::collections::BTreeMap<Cause, u32>,
    /// For each colocation, the indices into `causes`, by the resource that the score came from.
    /// Colocations are the most frequent cause, so they get this faster lookup instead of
    /// `by_cause`.
    by_colocation: Vec<Vec<(ResourceIx, u32)>>,
    /// A direct-mapped cache of indices into `entries`, so that adding the same contribution to the
    /// same score again reuses the existing entry.
    recent: Box<[u32; RECENT_SLOTS]>,
}

/// The number of slots in the cache of recent entries.
const RECENT_SLOTS: usize = 1024;

impl Ledger {
    pub(crate) fn new() -> Self {
        Self {
            entries: vec![Entry { cause: 0, delta: Score::ZERO, total: Score::ZERO, before: 0 }],
            causes: vec![Cause::Start],
            by_cause: std::collections::BTreeMap::new(),
            by_colocation: Vec::new(),
            recent: Box::new([0; RECENT_SLOTS]),
        }
    }

    /// Interns the cause of a score contribution and returns its index.
    pub(crate) fn cause(&mut self, cause: Cause) -> u32 {
        if cause == Cause::Start {
            return 0;
        }
        let next = u32::try_from(self.causes.len()).unwrap_or(u32::MAX);
        let number = if let Cause::Colocation(colocation, other) = cause {
            if self.by_colocation.len() <= colocation.position() {
                self.by_colocation.resize(colocation.position() + 1, Vec::new());
            }
            let known = &mut self.by_colocation[colocation.position()];
            match known.iter().find(|(through, _)| *through == other) {
                Some((_, number)) => *number,
                None => {
                    known.push((other, next));
                    next
                }
            }
        } else {
            *self.by_cause.entry(cause).or_insert(next)
        };
        if number == next {
            self.causes.push(cause);
        }
        number
    }

    /// Returns the total score that `cell` refers to, or `-INFINITY` if `cell` marks a node that is
    /// not allowed.
    pub(crate) fn score(&self, cell: Cell) -> Score {
        if cell.present() { self.entries[cell.0 as usize].total } else { Score::MINUS_INFINITY }
    }

    /// Returns a handle to the score `cell` plus `delta`, recording `cause` as the reason for the
    /// addition.
    pub(crate) fn add(&mut self, cell: Cell, delta: Score, cause: u32) -> Cell {
        let total = if cell.present() { self.score(cell) } else { Score::ZERO } + delta;
        if delta == Score::ZERO && cell.present() {
            return cell;
        }
        let before = if cell.present() { cell.0 } else { 0 };
        let slot = slot(cause, delta, before);
        let alike = self.recent[slot];
        let known = self.entries[alike as usize];
        if alike != 0 && (known.cause, known.delta, known.before) == (cause, delta, before) {
            return Cell(alike);
        }
        let place = u32::try_from(self.entries.len()).unwrap_or(u32::MAX - 1);
        self.entries.push(Entry { cause, delta, total, before });
        self.recent[slot] = place;
        Cell(place)
    }

    /// Returns a handle to a new score whose only contribution is `score`.
    pub(crate) fn begin(&mut self, score: Score, cause: u32) -> Cell {
        self.add(Cell::EMPTY, score, cause)
    }

    /// Returns the amounts that were summed to form the score `cell`, with their causes, oldest
    /// first.
    pub(crate) fn contributions(&self, cell: Cell) -> Vec<(Cause, Score)> {
        let mut found = Vec::new();
        let mut at = if cell.present() { cell.0 } else { 0 };
        while at != 0 {
            let entry = self.entries[at as usize];
            found.push((self.causes[entry.cause as usize], entry.delta));
            at = entry.before;
        }
        found.reverse();
        found
    }
}

/// Returns the slot of an entry in the cache of recent entries.
fn slot(cause: u32, delta: Score, before: u32) -> usize {
    let mixed = before.wrapping_mul(0x9e37_79b1)
        ^ cause.wrapping_mul(0x85eb_ca6b)
        ^ delta.value().cast_unsigned().wrapping_mul(0xc2b2_ae35);
    (mixed >> 16) as usize % RECENT_SLOTS
}

/// The node scores of all resources.
#[derive(Debug)]
pub(crate) struct Scores {
    pub(crate) ledger: Ledger,
    tables: Vec<Table>,
    nodes: usize,
    /// For each resource, `true` if the next change to its scores must add it to `changed`.
    watched: Vec<bool>,
    changed: Vec<ResourceIx>,
}

impl Scores {
    pub(crate) fn new() -> Self {
        Self {
            ledger: Ledger::new(),
            tables: Vec::new(),
            nodes: 0,
            watched: Vec::new(),
            changed: Vec::new(),
        }
    }

    fn ensure(&mut self, resource: ResourceIx, node: usize) {
        if self.tables.len() <= resource.position() {
            self.tables.resize(resource.position() + 1, Vec::new());
        }
        self.nodes = self.nodes.max(node + 1);
        let table = &mut self.tables[resource.position()];
        if table.len() <= node {
            table.resize(self.nodes.max(node + 1), Cell::ABSENT);
        }
    }

    /// Returns the handle to a resource's score on a node, or `Cell::ABSENT` if the node is not
    /// allowed.
    pub(crate) fn cell(&self, resource: ResourceIx, node: NodeIx) -> Cell {
        self.tables
            .get(resource.position())
            .and_then(|table| table.get(node.position()))
            .copied()
            .unwrap_or(Cell::ABSENT)
    }

    /// Replaces a resource's score on a node with the score that `cell` refers to.
    pub(crate) fn set(&mut self, resource: ResourceIx, node: NodeIx, cell: Cell) {
        self.ensure(resource, node.position());
        if self.tables[resource.position()][node.position()] != cell {
            self.mark_changed(resource);
        }
        self.tables[resource.position()][node.position()] = cell;
    }

    /// Returns `true` if a resource has a score entry for a node. The score may still be negative.
    pub(crate) fn allowed(&self, resource: ResourceIx, node: NodeIx) -> bool {
        self.cell(resource, node).present()
    }

    /// Returns the resource's score on the node.
    pub(crate) fn get(&self, resource: ResourceIx, node: NodeIx) -> Score {
        self.ledger.score(self.cell(resource, node))
    }

    /// Adds a contribution to a resource's score on a node, which also makes the node allowed.
    pub(crate) fn add(&mut self, resource: ResourceIx, node: NodeIx, score: Score, cause: Cause) {
        let cause = self.ledger.cause(cause);
        let cell = self.ledger.add(self.cell(resource, node), score, cause);
        self.set(resource, node, cell);
    }

    /// Returns the handles to a resource's scores, indexed by node.
    pub(crate) fn cells(&self, resource: ResourceIx) -> &[Cell] {
        self.tables.get(resource.position()).map_or(&[], Vec::as_slice)
    }

    /// Returns a copy of the handles to a resource's scores, indexed by node.
    pub(crate) fn table(&self, resource: ResourceIx) -> Table {
        self.cells(resource).to_vec()
    }

    /// Replaces a resource's scores on all nodes.
    pub(crate) fn replace(&mut self, resource: ResourceIx, table: Table) {
        if self.tables.len() <= resource.position() {
            self.tables.resize(resource.position() + 1, Vec::new());
        }
        if self.tables[resource.position()] != table {
            self.mark_changed(resource);
        }
        self.tables[resource.position()] = table;
    }

    /// Watches a resource, so that `next_changed` returns it after its scores change. Only the
    /// first change is reported.
    pub(crate) fn watch(&mut self, resource: ResourceIx) {
        if self.watched.len() <= resource.position() {
            self.watched.resize(resource.position() + 1, false);
        }
        self.watched[resource.position()] = true;
    }

    fn mark_changed(&mut self, resource: ResourceIx) {
        if let Some(watched @ true) = self.watched.get_mut(resource.position()) {
            *watched = false;
            self.changed.push(resource);
        }
    }

    /// Removes and returns a resource whose scores have changed since it was passed to `watch`.
    pub(crate) fn next_changed(&mut self) -> Option<ResourceIx> {
        self.changed.pop()
    }

    /// Returns a resource's allowed nodes.
    pub(crate) fn candidates(&self, resource: ResourceIx) -> Vec<NodeIx> {
        present(self.cells(resource))
    }
}

/// Returns the nodes that are allowed in `table`, a resource's scores indexed by node.
pub(crate) fn present(table: &[Cell]) -> Vec<NodeIx> {
    table
        .iter()
        .enumerate()
        .filter(|(_, cell)| cell.present())
        .map(|(position, _)| NodeIx::at(position))
        .collect()
}

/// Returns the entry for `node` in `table`, a resource's scores indexed by node, or `Cell::ABSENT`
/// if there is none.
pub(crate) fn cell_of(table: &[Cell], node: NodeIx) -> Cell {
    table.get(node.position()).copied().unwrap_or(Cell::ABSENT)
}

#[cfg(test)]
mod tests {
    use super::{Cause, Cell, Ledger};
    use crate::basics::index::LocationIx;
    use model::Score;

    #[test]
    fn identical_score_derivations_are_stored_once() {
        let mut ledger = Ledger::new();
        let stickiness = ledger.cause(Cause::Stickiness);
        let start = ledger.cause(Cause::Start);
        let one = ledger.add(Cell::ABSENT, Score::ZERO, start);
        let other = ledger.add(Cell::ABSENT, Score::ZERO, start);
        assert_eq!(one, other);
        let sticky = ledger.add(one, Score::new(1), stickiness);
        assert_eq!(ledger.add(other, Score::new(1), stickiness), sticky);
        assert_ne!(ledger.add(other, Score::new(2), stickiness), sticky);
        assert_ne!(ledger.add(sticky, Score::new(1), stickiness), sticky);
    }

    #[test]
    fn a_score_is_the_sum_of_its_contributions() {
        let mut ledger = Ledger::new();
        let stickiness = ledger.cause(Cause::Stickiness);
        let constraint = Cause::Location(LocationIx::at(0));
        let location = ledger.cause(constraint);
        let one = ledger.add(Cell::EMPTY, Score::new(100), stickiness);
        let two = ledger.add(one, Score::new(-30), location);
        assert_eq!(ledger.score(two), Score::new(70));
        assert_eq!(ledger.score(one), Score::new(100), "a copy is unchanged");
        assert_eq!(
            ledger.contributions(two),
            [(Cause::Stickiness, Score::new(100)), (constraint, Score::new(-30))]
        );
    }
}

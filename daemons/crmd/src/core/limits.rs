//! Applies `batch-limit` and `migration-limit` to the operations of all transitions together. Each
//! executor applies `node-action-limit` itself.

use std::collections::BTreeMap;

use model::AgentAction;

use super::graph::GraphAction;
use super::options::Options;

/// The limits, and the operations that count towards them.
#[derive(Debug)]
pub(super) struct Load {
    /// The number of operations that may still begin, or `None` for no limit.
    free: Option<usize>,
    migration_limit: Option<usize>,
    /// The number of live migrations from or to each node.
    migrations: BTreeMap<String, usize>,
}

impl Load {
    /// Each iterator is consumed only if its limit is set.
    pub(super) fn new<'a>(
        options: &Options,
        operations: impl Iterator,
        migrations: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Self {
        let free = options.batch_limit.map(|limit| limit.saturating_sub(operations.count()));
        let mut load =
            Self { free, migration_limit: options.migration_limit, migrations: BTreeMap::new() };
        if load.migration_limit.is_some() {
            migrations.for_each(|ends| load.add_migration(ends));
        }
        load
    }

    /// Returns `true` if the limits allow an operation to begin.
    pub(super) fn admits(&self, action: &GraphAction) -> bool {
        let is_full = |node: &str| {
            let count = self.migrations.get(node).copied().unwrap_or(0);
            self.migration_limit.is_some_and(|limit| count >= limit)
        };
        !self.is_exhausted()
            && new_migration(action)
                .is_none_or(|(source, target)| !is_full(source) && !is_full(target))
    }

    /// Returns `true` if `batch-limit` allows no further operation.
    pub(super) fn is_exhausted(&self) -> bool {
        self.free == Some(0)
    }

    /// Counts an operation that has begun.
    pub(super) fn add(&mut self, action: &GraphAction) {
        self.free = self.free.map(|free| free.saturating_sub(1));
        if let Some(ends) = new_migration(action) {
            self.add_migration(ends);
        }
    }

    fn add_migration(&mut self, (source, target): (&str, &str)) {
        for node in [source, target] {
            *self.migrations.entry(node.to_owned()).or_default() += 1;
        }
    }
}

fn new_migration(action: &GraphAction) -> Option<(&str, &str)> {
    action.runs(&AgentAction::MigrateTo).then(|| action.migration()).flatten()
}

//! Caches the effective flags of clone and bundle actions until an instance's action changes.
//!
//! Without the cache the cost would be quadratic, because such an action has an edge to every
//! instance and each edge examines all instances.

use crate::basics::index::{ActionIx, NodeIx};

/// The flags of an action that orderings can pass on to other actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Flags {
    pub(crate) optional: bool,
    pub(crate) runnable: bool,
    pub(crate) migratable: bool,
}

/// A cache of the flags that clone and bundle actions derive from their instances' actions, by
/// action and node. Each entry has a version number (`edition`), so that it expires when an
/// instance's action changes.
#[derive(Debug, Default)]
pub(crate) struct FlagsMemo(Vec<CachedFlags>);

#[derive(Clone, Debug, Default)]
struct CachedFlags {
    edition: u64,
    flags: Vec<(Option<NodeIx>, Flags)>,
}

impl FlagsMemo {
    /// Returns the cached flags of an action on a node, if they were stored with the version number
    /// `edition`.
    pub(crate) fn get(
        &self,
        action: ActionIx,
        node: Option<NodeIx>,
        edition: u64,
    ) -> Option<Flags> {
        let known = self.0.get(action.position()).filter(|known| known.edition == edition)?;
        known.flags.iter().find(|(at, _)| *at == node).map(|(_, flags)| *flags)
    }

    /// Caches the flags of an action on a node.
    pub(crate) fn insert(
        &mut self,
        action: ActionIx,
        node: Option<NodeIx>,
        edition: u64,
        flags: Flags,
    ) {
        if self.0.len() <= action.position() {
            self.0.resize(action.position() + 1, CachedFlags::default());
        }
        let known = &mut self.0[action.position()];
        if known.edition != edition {
            known.flags.clear();
            known.edition = edition;
        }
        known.flags.push((node, flags));
    }
}

//! The features that older versions lack, and the decision whether a cluster may use one.
//!
//! Each version has a level, and supports all features up to that level. To add a feature, raise
//! [`LEVEL`] unless it has risen since the last release, and add a row to `Feature::row`. If the
//! configuration enables the feature, `cib::features` must find its uses.
//!
//! The level of an existing row never changes, so its feature stays available beside older nodes
//! that have it.

use std::fmt;

use crate::ExitCode;

/// The level of this version. Versions below level 3 announce none, which counts as 0.
pub const LEVEL: u32 = 4;

/// A feature that a released version lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    Arbitrators,
    QuorumDevices,
    Tickets,
    Lockspaces,
    RemoteNodes,
    GuestNodes,
    Bundles,
    /// The agents that imported configurations need: `vrrp`, `route` and `script`.
    ImportAgents,
    /// Tests of links and processes, groups, and values for single nodes in `ocf:systole:check`.
    CheckOptions,
    /// Ranges of HTTP codes, `exec:`, and checks with options in `ocf:systole:director`.
    DirectorOptions,
    ShutdownLocks,
    /// A virtual address with port 0 in `ocf:systole:director`.
    DirectorAllPorts,
    /// The record of drills and rolling restarts in the log.
    Procedures,
    /// A change of the cluster key while the cluster runs.
    KeyChanges,
}

/// The treatment of a node whose level is not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unknown {
    /// The feature waits for the node, because an older version could not follow the log, or would
    /// recover nothing as the DC.
    Blocks,
    /// The feature is allowed, because an older version would only lack the feature itself.
    Passes,
}

struct Row {
    level: u32,
    unknown: Unknown,
    /// The name that a host announces. It never changes.
    key: &'static str,
    /// A plural noun for messages.
    noun: &'static str,
}

impl Feature {
    pub const ALL: [Self; 14] = [
        Self::Arbitrators,
        Self::QuorumDevices,
        Self::Tickets,
        Self::Lockspaces,
        Self::RemoteNodes,
        Self::GuestNodes,
        Self::Bundles,
        Self::ImportAgents,
        Self::CheckOptions,
        Self::DirectorOptions,
        Self::ShutdownLocks,
        Self::DirectorAllPorts,
        Self::Procedures,
        Self::KeyChanges,
    ];

    fn row(self) -> Row {
        use Unknown::{Blocks, Passes};
        let (level, unknown, key, noun) = match self {
            Self::Arbitrators => (3, Blocks, "arbitrators", "arbitrators"),
            Self::QuorumDevices => (3, Blocks, "quorum-devices", "quorum devices"),
            Self::Tickets => (3, Blocks, "tickets", "tickets"),
            Self::Lockspaces => (3, Blocks, "lockspaces", "lockspaces"),
            Self::RemoteNodes => (3, Blocks, "remote-nodes", "remote nodes"),
            Self::GuestNodes => (3, Blocks, "guest-nodes", "guest nodes"),
            Self::Bundles => (3, Blocks, "bundles", "bundles"),
            Self::ImportAgents => (3, Passes, "import-agents", "the agents vrrp, route and script"),
            Self::CheckOptions => (3, Passes, "check-options", "newer options of the agent check"),
            Self::DirectorOptions => (3, Passes, "director-options", "newer checks of directors"),
            Self::ShutdownLocks => (4, Passes, "shutdown-locks", "shutdown locks"),
            Self::DirectorAllPorts => (4, Passes, "director-all-ports", "directors for all ports"),
            Self::Procedures => (4, Blocks, "procedures", "drills and rolling restarts"),
            Self::KeyChanges => (4, Passes, "key-changes", "key changes in a running cluster"),
        };
        Row { level, unknown, key, noun }
    }

    /// Returns the level of the first version that has this feature.
    pub fn level(self) -> u32 {
        self.row().level
    }

    /// Returns `true` if a version of this level has the feature.
    pub fn exists_at(self, level: u32) -> bool {
        level >= self.level()
    }
}

impl fmt::Display for Feature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.row().noun)
    }
}

/// Returns the names of the features of this version, as a host announces them.
pub fn announced() -> Vec<String> {
    Feature::ALL.iter().map(|feature| feature.row().key.to_owned()).collect()
}

/// Returns the level of a host that announces the features `keys`. The release with level 3 names
/// only two of its features.
pub fn level_of(keys: &[String]) -> u32 {
    let is_named = |feature: &Feature| keys.iter().any(|key| key == feature.row().key);
    Feature::ALL.into_iter().filter(is_named).map(Feature::level).max().unwrap_or(0)
}

/// The level of one node of corosync.conf.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLevel {
    pub name: String,
    /// The last level that the node has announced, or `None` if it has not responded yet.
    pub level: Option<u32>,
    pub is_member: bool,
}

/// The levels of a cluster, as one node knows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Levels {
    /// The level in the replicated log, which all nodes have once had.
    recorded: u32,
    nodes: Vec<NodeLevel>,
}

impl Levels {
    pub fn new(recorded: u32, nodes: Vec<NodeLevel>) -> Self {
        Self { recorded, nodes }
    }

    /// Returns the level for the log, if all nodes have announced a higher one than it has.
    pub fn next_recorded(&self) -> Option<u32> {
        let lowest = self.nodes.iter().map(|node| node.level).min().flatten();
        lowest.filter(|level| *level > self.recorded)
    }

    /// Returns `true` if [`Self::require`] accepts every feature.
    pub fn allow_all(&self) -> bool {
        Feature::ALL.into_iter().all(|feature| self.require(feature).is_ok())
    }

    /// Checks that the cluster may begin to use `feature`.
    ///
    /// # Errors
    /// Returns a refusal that names the nodes to upgrade or to start.
    pub fn require(&self, feature: Feature) -> Result<(), Refusal> {
        let older = self.names(|node| node.level.is_some_and(|level| !feature.exists_at(level)));
        if !older.is_empty() {
            return Err(Refusal::Older { feature, nodes: older });
        }
        if feature.exists_at(self.recorded) || feature.row().unknown == Unknown::Passes {
            return Ok(());
        }
        let nodes = self.names(|node| node.level.is_none() && !node.is_member);
        Err(if nodes.is_empty() { Refusal::Joining } else { Refusal::Unknown { feature, nodes } })
    }

    fn names(&self, is_wanted: impl Fn(&NodeLevel) -> bool) -> Vec<String> {
        self.nodes.iter().filter(|node| is_wanted(node)).map(|node| node.name.clone()).collect()
    }
}

/// The reason why a cluster may not use a feature.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// These nodes run a version without the feature.
    #[error("{feature} need this version of Systole on all nodes; upgrade {}", nodes.join(", "))]
    Older { feature: Feature, nodes: Vec<String> },
    /// These absent nodes may run a version without the feature.
    #[error(
        "{feature} need this version of Systole on all nodes, and the version of {} is not known; \
         start the cluster there once, or remove the node",
        nodes.join(", ")
    )]
    Unknown { feature: Feature, nodes: Vec<String> },
    /// The log will soon have the level of all nodes.
    #[error("nodes are still joining; nothing was done, try again in a moment")]
    Joining,
}

impl Refusal {
    pub fn exit_code(&self) -> ExitCode {
        match self {
            Self::Older { .. } | Self::Unknown { .. } => ExitCode::UnimplementFeature,
            Self::Joining => ExitCode::TempFail,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the levels of the member `n1`, which runs this version, and of `n2`.
    fn pair(recorded: u32, level: Option<u32>, is_member: bool) -> Levels {
        let own = NodeLevel { name: "n1".to_owned(), level: Some(LEVEL), is_member: true };
        Levels::new(recorded, vec![own, NodeLevel { name: "n2".to_owned(), level, is_member }])
    }

    #[test]
    fn a_feature_needs_only_its_own_level() {
        let levels = pair(3, Some(3), true);
        assert_eq!(levels.require(Feature::RemoteNodes), Ok(()));
        let older = Refusal::Older { feature: Feature::ShutdownLocks, nodes: vec!["n2".into()] };
        assert_eq!(levels.require(Feature::ShutdownLocks), Err(older));
        assert!(!levels.allow_all() && pair(LEVEL, None, false).allow_all());
    }

    #[test]
    fn an_older_node_is_named_even_if_the_log_has_the_level() {
        let refusal = pair(LEVEL, Some(0), true).require(Feature::Tickets).unwrap_err();
        assert!(refusal.to_string().ends_with("upgrade n2"), "{refusal}");
    }

    #[test]
    fn an_unknown_node_blocks_only_features_of_the_whole_cluster() {
        let unknown = Refusal::Unknown { feature: Feature::Bundles, nodes: vec!["n2".into()] };
        assert_eq!(pair(2, None, false).require(Feature::Bundles), Err(unknown));
        assert_eq!(pair(2, None, true).require(Feature::Bundles), Err(Refusal::Joining));
        assert_eq!(pair(2, None, false).require(Feature::ImportAgents), Ok(()));
    }

    #[test]
    fn the_log_gets_the_lowest_level_of_all_nodes() {
        assert_eq!(pair(2, Some(3), true).next_recorded(), Some(3));
        assert_eq!(pair(3, Some(LEVEL + 1), true).next_recorded(), Some(LEVEL));
        for level in [None, Some(0), Some(3)] {
            assert_eq!(pair(3, level, true).next_recorded(), None);
        }
    }

    #[test]
    fn the_names_that_a_host_announces_give_its_level() {
        assert_eq!(level_of(&announced()), LEVEL, "a level needs a row, and a row its level");
        assert_eq!(level_of(&["arbitrators".into(), "quorum-devices".into()]), 3);
        assert_eq!(level_of(&[]), 0);
    }
}

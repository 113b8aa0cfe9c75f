//! Refuses features that a node's version lacks, before an operation changes a host, and in a plan.
//!
//! The node daemons check each change of the configuration again.

use cib::{Element, features};

use crate::hosts::RemoteHost;
use crate::{Error, Result, Session};

impl Session {
    /// Checks that the running cluster has the features that the CIB `after` newly uses.
    pub(crate) fn require_features(&mut self, before: &Element, after: &Element) -> Result {
        if !self.is_live() {
            return Ok(());
        }
        let added = features::added(before, after);
        if added.is_empty() {
            return Ok(());
        }
        // The plan of a new cluster has no daemon to ask.
        let info = self.cluster().ok().and_then(|cluster| cluster.info().ok());
        let Some(levels) = info.and_then(|info| info.levels()) else { return Ok(()) };
        features::require(&levels, added).map_err(Error::Unsupported)
    }

    /// Checks that new nodes have all features that the running cluster's configuration uses.
    pub(crate) fn require_features_on(&mut self, newcomers: &[RemoteHost]) -> Result {
        if !self.is_running()? {
            return Ok(());
        }
        let used = features::used(&self.configuration()?).into_iter().map(|one| one.feature);
        let Some(feature) = used.max_by_key(|feature| feature.level()) else { return Ok(()) };
        let nodes = self.nodes_without_feature(newcomers, feature)?;
        if nodes.is_empty() { Ok(()) } else { Err(Error::NodeOutdated { nodes, feature }) }
    }
}

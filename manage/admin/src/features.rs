//! Refuses features that a node's version lacks, before an operation changes a host, and in a plan.
//!
//! The node daemons check each change of the configuration again.

use std::collections::BTreeSet;

use cib::Element;
use cib::features::{self, Unsupported, Use};
use model::feature::{Levels, Refusal};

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
        require_lasting(&levels, added).map_err(Error::Unsupported)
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

/// Checks `uses`, but leaves those to the node daemons that only wait for joining nodes. A change is
/// repeated for a few seconds while the daemons refuse it for that reason.
fn require_lasting(levels: &Levels, mut uses: BTreeSet<Use>) -> Result<(), Unsupported> {
    uses.retain(|one| levels.require(one.feature) != Err(Refusal::Joining));
    features::require(levels, uses)
}

#[cfg(test)]
mod tests {
    use model::feature::{Feature, NodeLevel};

    use super::*;

    #[test]
    fn a_member_that_has_not_announced_its_level_yet_refuses_nothing() {
        let is_accepted = |level: Option<u32>| {
            let node = NodeLevel { name: "n2".to_owned(), level, is_member: true };
            let bundle = Use { feature: Feature::Bundles, subject: "b".to_owned() };
            require_lasting(&Levels::new(2, vec![node]), BTreeSet::from([bundle])).is_ok()
        };
        assert!(is_accepted(None) && is_accepted(Some(4)) && !is_accepted(Some(0)));
    }
}

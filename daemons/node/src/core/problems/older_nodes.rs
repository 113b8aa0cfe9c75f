//! Finds the members whose version lacks a feature that the cluster uses.

use std::collections::BTreeSet;

use model::feature::{Feature, LEVEL};
use status::problem::{ProblemKind, Remedy, Text};
use status::text;

use super::wording::node_warning;
use crate::core::host_facts::HostFacts;
use crate::core::node_core::NodeCore;
use crate::core::state::Condition;

impl NodeCore {
    /// Returns a problem for each member that cannot run a part of the configuration.
    pub(super) fn older_nodes(&self, facts: &HostFacts) -> Vec<Condition> {
        let levels = self.view.members.keys().filter_map(|id| Some((*id, self.level_of(*id)?)));
        let older: Vec<_> = levels.filter(|(_, level)| *level < LEVEL).collect();
        if older.is_empty() {
            return Vec::new();
        }
        let used = self.features_in_use(facts);
        let problems = older.into_iter().filter_map(|(node, level)| {
            let lacking = used.iter().filter(|feature| !feature.exists_at(level));
            let lacking: Vec<Text> = lacking.map(Text::quote).collect();
            if lacking.is_empty() {
                return None;
            }
            let name = self.name_of(node);
            let message = text!(
                "{name} runs a version of Systole without {features}, which the cluster uses",
                name = Text::node(&name),
                features = Text::list(lacking)
            );
            let remedy = Remedy::manual(format!("Upgrade {name}"));
            Some(node_warning(ProblemKind::NodeOutdated, &name, message).with_remedy(remedy))
        });
        problems.map(Condition::from).collect()
    }

    fn features_in_use(&self, facts: &HostFacts) -> BTreeSet<Feature> {
        let configured = cib::features::used(self.store.committed());
        let others = [
            (Feature::Arbitrators, !self.settings.arbitrators.is_empty()),
            (Feature::QuorumDevices, facts.device.is_some()),
            (Feature::Tickets, !self.store.tickets().is_empty()),
            (Feature::Lockspaces, !self.store.lockspaces().lockspaces().is_empty()),
        ];
        let others = others.into_iter().filter_map(|(feature, is_used)| is_used.then_some(feature));
        configured.into_iter().map(|one| one.feature).chain(others).collect()
    }
}

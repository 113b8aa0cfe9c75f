//! Refuses or warns of requests that treat an arbitrator as a node that runs resources.

use std::collections::BTreeSet;

use cib::Element;

use crate::progress::ConfigWarning;
use crate::{Error, Progress, Result, Session};

impl Session {
    /// Returns the names of the nodes that are arbitrators now.
    pub(crate) fn arbitrators(&mut self) -> Result<Vec<String>> {
        // Most clusters have none, which corosync.conf tells without reading the status section.
        let conf = self.is_live().then(|| self.host().corosync_conf().ok()).flatten();
        if conf.is_some_and(|conf| conf.arbitrators().is_empty()) {
            return Ok(Vec::new());
        }
        Ok(pengine::arbitrators(&self.cib()?).map(str::to_owned).collect())
    }

    /// Checks that none of `nodes` is an arbitrator.
    ///
    /// # Errors
    /// Returns [`Error::Arbitrator`] for the first one that is.
    pub(crate) fn refuse_arbitrators(&mut self, nodes: &[String]) -> Result {
        if nodes.is_empty() {
            return Ok(());
        }
        match self.arbitrators()?.into_iter().find(|name| nodes.contains(name)) {
            Some(name) => Err(Error::Arbitrator(name)),
            None => Ok(()),
        }
    }

    /// Returns the nodes whose resources a standby or a maintenance is about: `nodes`, or with
    /// `is_all` every node that is not an arbitrator.
    ///
    /// # Errors
    /// Returns [`Error::Arbitrator`] if one of `nodes` is an arbitrator.
    pub(crate) fn nodes_with_resources(
        &mut self,
        nodes: &[String],
        is_all: bool,
    ) -> Result<Vec<String>> {
        if !is_all {
            return self.refuse_arbitrators(nodes).map(|()| nodes.to_vec());
        }
        let (mut all, arbitrators) =
            (pcs::node::all_names(&self.configuration()?), self.arbitrators()?);
        all.retain(|name| !arbitrators.contains(name));
        Ok(all)
    }

    /// Warns of each new setting that names an arbitrator and therefore has no effect.
    pub(crate) fn warn_of_arbitrators(&mut self, before: &Element, after: &Element) {
        let known = node_settings(before);
        let new: Vec<_> = node_settings(after).difference(&known).cloned().collect();
        if new.is_empty() {
            return;
        }
        // The change does not depend on this warning, so it proceeds if the state cannot be read.
        let arbitrators = self.arbitrators().unwrap_or_default();
        for (node, setting) in new.into_iter().filter(|(node, _)| arbitrators.contains(node)) {
            self.warn(Progress::Configuration(ConfigWarning::Arbitrator { node, setting }));
        }
    }
}

/// Returns the settings that place resources on a node or keep them away, each as the node's name
/// and a description.
fn node_settings(cib: &Element) -> BTreeSet<(String, String)> {
    let section = |name| cib.at(&["configuration", name]).into_iter().flat_map(Element::children);
    let mut all = BTreeSet::new();
    for constraint in section("constraints").filter(|one| one.name() == "rsc_location") {
        let is_name_test = |one: &&Element| {
            one.get("attribute") == Some("#uname") && one.get("operation") == Some("eq")
        };
        let in_rules = constraint.descendants().filter(is_name_test).filter_map(|e| e.get("value"));
        for node in constraint.get("node").into_iter().chain(in_rules) {
            let id = constraint.id().unwrap_or_default();
            all.insert((node.to_owned(), format!("the constraint '{id}'")));
        }
    }
    for node in section("nodes") {
        let pairs = node.children_named("instance_attributes").flat_map(Element::children);
        let set = pairs.filter(|pair| pair.get("value").is_some_and(model::is_true));
        for name in set.filter_map(|pair| pair.get("name")) {
            if matches!(name, "standby" | "maintenance") {
                all.insert((node.get("uname").unwrap_or_default().to_owned(), name.to_owned()));
            }
        }
    }
    all
}

//! Determines the names of nodes that have an address but no name in corosync.conf.
//!
//! If the CIB has a name for the node ID, that name is kept, because constraints refer to it.
//! Otherwise the node's self-reported host name is used, as in Pacemaker.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::core::interface::RequiredEntry;
use model::{NodeId, NodeName, View};

/// The nodes of corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Nodelist {
    /// The name of each node, or its address if it has no name.
    pub names: BTreeMap<NodeId, NodeName>,
    /// The nodes without a name, with their self-reported names if known.
    pub unnamed: BTreeMap<NodeId, Option<NodeName>>,
    /// The nodes that vote, but run no resources.
    pub arbitrators: BTreeSet<NodeId>,
}

impl From<BTreeMap<NodeId, NodeName>> for Nodelist {
    fn from(names: BTreeMap<NodeId, NodeName>) -> Self {
        Self { names, ..Self::default() }
    }
}

impl Nodelist {
    /// Replaces the list after corosync.conf has changed, keeping the known self-reported names.
    pub(super) fn replace(&mut self, new: Self) {
        let old = std::mem::replace(self, new);
        for (id, own) in &mut self.unnamed {
            if own.is_none() {
                *own = old.unnamed.get(id).cloned().flatten();
            }
        }
    }

    /// Records the self-reported names of the members of `view`.
    pub(super) fn learn_names(&mut self, view: &View) {
        for (id, own) in &mut self.unnamed {
            if let Some(member) = view.members.get(id) {
                *own = Some(member.name.clone());
            }
        }
    }

    /// Returns the name that the cluster uses for each node, given the CIB `configuration`.
    pub(super) fn resolved(&self, configuration: &Element) -> BTreeMap<NodeId, NodeName> {
        let mut names = self.names.clone();
        if self.unnamed.is_empty() {
            return names;
        }
        let documented = crmd::core::options::nodes(configuration);
        let mut call = |id: &NodeId, name: &NodeName| {
            let is_taken = names.iter().any(|(other, known)| other != id && known == name);
            if !is_taken {
                names.insert(*id, name.clone());
            }
        };
        let mut unknown = Vec::new();
        for (id, own) in &self.unnamed {
            let address = self.names.get(id);
            // Keep the node's name from the CIB, unless that name is only the node's address and
            // nothing refers to it.
            let kept = documented
                .get(id)
                .filter(|name| Some(*name) != address || refers_to(configuration, name.as_str()));
            match kept {
                Some(name) => call(id, name),
                None => unknown.push((id, own)),
            }
        }
        for (id, own) in unknown {
            if let Some(own) = own {
                call(id, own);
            }
        }
        names
    }

    /// Returns `true` if the controller's update would write an address as a node's name because
    /// the real name is not known yet.
    pub(super) fn is_premature(&self, update: &RequiredEntry) -> bool {
        match update {
            RequiredEntry::Node { id, name: _ } => self.unnamed.get(id) == Some(&None),
            RequiredEntry::Property { .. } => false,
        }
    }
}

/// Returns `true` if an attribute value outside the `nodes` section contains `text`.
fn refers_to(configuration: &Element, text: &str) -> bool {
    let sections = configuration.child("configuration").into_iter().flat_map(Element::children);
    sections
        .filter(|section| section.name() != "nodes")
        .flat_map(Element::descendants)
        .any(|element| element.attributes().any(|(_, value)| value.contains(text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list() -> Nodelist {
        let names = (1..=3).map(|id| (NodeId(id), format!("10.0.0.{id}").into())).collect();
        let own = |id: u32| (NodeId(id), (id < 3).then(|| format!("host{id}").into()));
        Nodelist { names, unnamed: (1..=3).map(own).collect(), ..Nodelist::default() }
    }

    fn names(list: &Nodelist, configuration: &str) -> Vec<String> {
        let text = format!("<cib><configuration>{configuration}</configuration></cib>");
        let resolved = list.resolved(&cib::parse(&text).unwrap());
        resolved.values().map(ToString::to_string).collect()
    }

    #[test]
    fn an_unnamed_node_uses_its_configured_name_or_its_host_name() {
        assert_eq!(names(&list(), ""), ["host1", "host2", "10.0.0.3"]);
        let known = "<nodes><node id=\"1\" uname=\"ser1\"/><node id=\"3\" uname=\"ser3\"/></nodes>";
        assert_eq!(names(&list(), known), ["ser1", "host2", "ser3"]);
        assert_eq!(names(&list().names.into(), known), ["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
    }

    #[test]
    fn an_address_stays_a_name_only_where_something_refers_to_it() {
        let known = "<nodes><node id=\"1\" uname=\"10.0.0.1\"/></nodes>";
        assert_eq!(names(&list(), known)[0], "host1");
        let constraint = format!(
            "{known}<constraints><rsc_location id=\"l\" rsc=\"a\" node=\"10.0.0.1\" \
             score=\"1\"/></constraints>"
        );
        assert_eq!(names(&list(), &constraint)[0], "10.0.0.1");
    }

    #[test]
    fn two_hosts_of_one_name_are_not_one_node() {
        let mut list = list();
        list.unnamed.insert(NodeId(2), Some("host1".into()));
        assert_eq!(names(&list, ""), ["host1", "10.0.0.2", "10.0.0.3"]);
        let known = "<nodes><node id=\"2\" uname=\"host1\"/></nodes>";
        assert_eq!(names(&list, known), ["10.0.0.1", "host1", "10.0.0.3"]);
    }

    #[test]
    fn reloading_the_nodelist_keeps_known_host_names() {
        let mut known = list();
        let mut again = list();
        again.unnamed.insert(NodeId(1), None);
        known.replace(again);
        assert_eq!(names(&known, "")[0], "host1");
    }
}

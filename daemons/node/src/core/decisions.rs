//! Standby and maintenance settings that an operator makes while the configuration is read-only for
//! lack of quorum, and repairs of fence devices.
//!
//! Such a setting is called a *decision*. The reachable nodes store it outside the CIB and overlay
//! it on the configuration. A decision applies to one configuration version. The next DC writes it
//! to the CIB unless the configuration has changed since, so a node that returns late cannot
//! override newer changes.

use std::collections::BTreeMap;

use cib::Element;
use cib::versions::Version;
use serde::{Deserialize, Serialize};
use stonithd::core::repair;

use super::controller_updates;

/// The node attributes that can be set without quorum.
pub(super) const NODE_ATTRIBUTES: [&str; 2] = ["standby", "maintenance"];
pub(super) const CLUSTER_PROPERTY: &str = "maintenance-mode";

/// The node attribute or cluster property that an operator sets while there is no quorum.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Subject {
    /// The node's name, or `None` for a cluster property.
    pub node: Option<String>,
    /// `standby`, `maintenance` or `maintenance-mode`.
    pub name: String,
}

/// A standby or maintenance setting made without quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    pub subject: Subject,
    /// The new value, or `None` to remove the setting.
    pub value: Option<String>,
    /// The `admin_epoch` and `epoch` of the configuration at the time the setting was made.
    pub(super) base: (u64, u64),
    /// The timestamp in milliseconds. If an attribute or property was set several times, the latest
    /// setting wins.
    pub(super) at: i64,
    /// The change, if the subject is [`Repair::subject`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) repair: Option<Repair>,
}

/// A change of the fence devices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Repair {
    /// The patch for the committed configuration.
    patch: String,
    /// See [`repair::fencing_of`].
    result: String,
}

impl Repair {
    pub(super) fn subject() -> Subject {
        Subject { node: Some("the fence devices".to_owned()), name: "repair".to_owned() }
    }

    /// Describes how the fencing of `wanted` differs from that of `committed`.
    pub(super) fn between(committed: &Element, mut wanted: Element) -> Option<Self> {
        wanted.copy_attributes(committed);
        // The other decisions may have changed these sections.
        for path in [["configuration", "crm_config"], ["configuration", "nodes"]] {
            wanted.at_mut(&path)?.clone_from(committed.at(&path)?);
        }
        let patch = cib::patch::diff_unversioned(committed, &wanted).to_xml();
        let mut new = Self { patch, result: String::new() };
        new.result = repair::fencing_of(&new.applied_to(committed)?);
        Some(new)
    }

    fn applied_to(&self, document: &Element) -> Option<Element> {
        cib::patch::apply(document, &cib::parse(&self.patch).ok()?).ok()
    }

    fn is_in(&self, document: &Element) -> bool {
        repair::fencing_of(document) == self.result
    }
}

impl std::fmt::Display for Decision {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.repair.is_some() {
            return f.write_str("a change of the fence devices");
        }
        let Self { subject: Subject { node, name }, value, .. } = self;
        write!(f, "{name}={}", value.as_deref().unwrap_or("off"))?;
        node.as_ref().map_or(Ok(()), |node| write!(f, " of {node}"))
    }
}

/// The standby and maintenance settings that were made without quorum and have not been written to
/// the CIB yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Decisions(BTreeMap<Subject, Decision>);

pub(super) fn base_of(document: &Element) -> (u64, u64) {
    let version = Version::of(document);
    (version.admin_epoch, version.epoch)
}

impl Decisions {
    /// Parses the output of [`Decisions::text`]. Returns an empty set if the text is corrupt.
    pub(super) fn read(text: &str) -> Self {
        let all: Vec<Decision> = serde_json::from_str(text).unwrap_or_default();
        let mut decisions = Self::default();
        decisions.merge(all);
        decisions
    }

    /// Returns a timestamp later than that of every stored setting, even if the nodes' clocks
    /// disagree.
    pub(super) fn time_after(&self, now: i64) -> i64 {
        let last = self.0.values().map(|decision| decision.at).max();
        last.map_or(now, |last| now.max(last.saturating_add(1)))
    }

    pub(super) fn list(&self) -> Vec<Decision> {
        self.0.values().cloned().collect()
    }

    pub(super) fn text(&self) -> String {
        if self.0.is_empty() {
            return String::new();
        }
        // Serializing strings and numbers cannot fail.
        serde_json::to_string(&self.list()).unwrap_or_default()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Merges `decisions`, keeping the latest for each attribute or property. Returns `true` if
    /// anything changed.
    pub(super) fn merge(&mut self, decisions: Vec<Decision>) -> bool {
        let mut changed = false;
        for new in decisions {
            let known = self.0.get(&new.subject);
            // An earlier version passes a repair on without its content.
            let is_whole = new.repair.is_some() || new.subject != Repair::subject();
            if is_whole && known.is_none_or(|known| known.at < new.at) {
                self.0.insert(new.subject.clone(), new);
                changed = true;
            }
        }
        changed
    }

    /// Returns all stored settings, ordered by node and name.
    pub(super) fn all(&self) -> impl Iterator<Item = &Decision> {
        self.0.values()
    }

    /// Writes into the CIB `document` the settings that were made without quorum on that same CIB
    /// version.
    pub(super) fn overlay(&self, document: &mut Element) {
        let base = base_of(document);
        for decision in self.0.values().filter(|decision| decision.base == base) {
            match decision.repair.as_ref().and_then(|repair| repair.applied_to(document)) {
                Some(repaired) => *document = repaired,
                None => write(document, &decision.subject, decision.value.as_deref()),
            }
        }
    }

    /// Writes the settings made without quorum into the CIB `document`, to form its next version.
    /// If they change nothing, increments the epoch so that all nodes still discard them.
    pub(super) fn write_next(&self, document: &mut Element) {
        let base = base_of(document);
        if !self.0.values().any(|decision| decision.base == base) {
            return;
        }
        let before = document.clone();
        self.overlay(document);
        if *document == before {
            Version::of(document).next_epoch().write(document);
        }
    }

    /// Removes the settings that were made on a CIB version other than `document`'s. Returns the
    /// removed settings whose value `document` does not have.
    pub(super) fn remove_expired(&mut self, document: &Element) -> Vec<Decision> {
        let base = base_of(document);
        let mut ended = Vec::new();
        self.0.retain(|subject, decision| {
            let is_current = decision.base == base;
            let is_written = || match &decision.repair {
                Some(repair) => repair.is_in(document),
                None => value_of(document, subject) == decision.value.as_deref(),
            };
            if !is_current && !is_written() {
                ended.push(decision.clone());
            }
            is_current
        });
        ended
    }
}

/// Returns the parent element of the attribute sets for `subject`, the sets' element name, and the
/// ID to use for a new set.
fn locate_sets<'a>(
    document: &'a mut Element,
    subject: &Subject,
) -> Option<(&'a mut Element, &'static str, String)> {
    let configuration = document.child_or_insert("configuration");
    let Some(name) = &subject.node else {
        let sets = configuration.child_or_insert("crm_config");
        return Some((sets, "cluster_property_set", controller_updates::BOOTSTRAP.to_owned()));
    };
    let nodes = configuration.child_mut("nodes")?;
    let node = nodes.children_mut().find(|node| node.get("uname") == Some(name))?;
    let id = format!("nodes-{}", node.id().unwrap_or_default());
    Some((node, "instance_attributes", id))
}

/// Sets a cluster property or a node attribute, or deletes it if `value` is `None`.
pub(super) fn write(document: &mut Element, subject: &Subject, value: Option<&str>) {
    let Some((parent, kind, id)) = locate_sets(document, subject) else { return };
    let is_it = |pair: &Element| pair.get("name") == Some(&subject.name);
    let of_kind = |set: &&mut Element| set.name() == kind && set.child("rule").is_none();
    let Some(value) = value else {
        for set in parent.children_mut().filter(of_kind) {
            set.retain_children(|pair| !is_it(pair));
        }
        return;
    };
    let known = parent.children_mut().filter(of_kind).flat_map(Element::children_mut);
    if let Some(pair) = known.into_iter().find(|pair| is_it(pair)) {
        pair.set("value", value);
        return;
    }
    if !parent.children().any(|set| set.name() == kind && set.child("rule").is_none()) {
        parent.push(Element::new(kind).with("id", &id));
    }
    let Some(set) = parent.children_mut().find(of_kind) else { return };
    let id = format!("{}-{}", set.id().unwrap_or_default(), subject.name);
    set.push(
        Element::new("nvpair").with("id", id).with("name", &subject.name).with("value", value),
    );
}

fn value_of<'a>(document: &'a Element, subject: &Subject) -> Option<&'a str> {
    let configuration = document.child("configuration")?;
    let parent = match &subject.node {
        None => configuration.child("crm_config")?,
        Some(name) => configuration
            .child("nodes")?
            .children()
            .find(|node| node.get("uname") == Some(name.as_str()))?,
    };
    let pairs = parent.children().filter(|set| set.child("rule").is_none());
    let mut pairs = pairs.flat_map(Element::children);
    pairs.find(|pair| pair.get("name") == Some(&subject.name))?.get("value")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_decision_wins_despite_clock_skew() {
        let subject = Subject { node: None, name: "maintenance-mode".to_owned() };
        let decision = |value: &str, at| {
            let (subject, value) = (subject.clone(), Some(value.to_owned()));
            Decision { subject, value, base: (0, 7), at, repair: None }
        };
        let mut decisions = Decisions::default();
        assert!(decisions.merge(vec![decision("true", 9_000)]));
        let at = decisions.time_after(1_000);
        assert!(decisions.merge(vec![decision("false", at)]));
        assert_eq!(decisions.0[&subject].value.as_deref(), Some("false"));
    }
}

//! Finds the settings that two changes have both touched, whatever values they have left.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

use super::tree::{Node, ROOT, Tree, flatten, is_written_by_cluster};

/// A part of a node that a change can touch.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Aspect {
    Existence,
    Parent,
    Attribute(String),
    /// The order of the children that exist before and after the change.
    Order,
}

#[derive(Clone, Debug, Default)]
struct Touched {
    label: String,
    aspects: BTreeSet<Aspect>,
    /// The elements that hold the node before and after the change, such as its resource.
    owners: BTreeSet<String>,
}

/// The parts of a configuration that a change has touched.
#[derive(Clone, Debug, Default)]
pub struct Footprint(BTreeMap<String, Touched>);

impl Footprint {
    /// Returns the footprint of the change from the CIB `before` to the CIB `after`.
    pub fn of(before: &Element, after: &Element) -> Self {
        let mut footprint = Self::default();
        footprint.add(before, after);
        footprint
    }

    /// Adds a further step of the same change.
    pub fn add(&mut self, before: &Element, after: &Element) {
        let trees =
            [before, after].map(|cib| cib.child("configuration").map(flatten).unwrap_or_default());
        let [before, after] = &trees;
        for (key, node) in
            before.iter().chain(after.iter().filter(|one| !before.contains_key(one.0)))
        {
            let aspects = match (before.get(key), after.get(key)) {
                _ if is_written_by_cluster(node) => continue,
                (Some(old), Some(new)) => differences(old, new),
                _ if node.is_container() => continue,
                _ => vec![Aspect::Existence],
            };
            if !aspects.is_empty() {
                let touched = self.0.entry(key.clone()).or_default();
                touched.label.clone_from(&node.label);
                touched.aspects.extend(aspects);
                touched.owners.extend(trees.iter().filter_map(|tree| owner(tree, key)));
            }
        }
    }

    /// Returns the names of the parts that `later` has touched again, or has deleted or created
    /// together with their owner.
    pub fn overlap(&self, later: &Self) -> Vec<String> {
        let is_replaced = |key: &String| {
            later.0.get(key).is_some_and(|one| one.aspects.contains(&Aspect::Existence))
        };
        let is_shared = |(key, own): &(&String, &Touched)| {
            let is_whole = own.aspects.contains(&Aspect::Existence);
            later
                .0
                .get(*key)
                .is_some_and(|other| is_whole || !own.aspects.is_disjoint(&other.aspects))
                || is_replaced(key)
                || own.owners.iter().any(is_replaced)
        };
        let shared: BTreeMap<&String, &Touched> = self.0.iter().filter(is_shared).collect();
        let outermost =
            shared.values().filter(|one| !one.owners.iter().any(|key| shared.contains_key(key)));
        Vec::from_iter(BTreeSet::from_iter(outermost.map(|one| one.label.clone())))
    }
}

fn differences(old: &Node, new: &Node) -> Vec<Aspect> {
    let (was, is) = (old.attributes(), new.attributes());
    // Only the id of a pair can differ, and it means nothing.
    let names = was.keys().chain(is.keys()).filter(|name| **name != "id");
    let changed = names.filter(|name| was.get(*name) != is.get(*name));
    let mut aspects: Vec<Aspect> = changed.map(|name| Aspect::Attribute((*name).into())).collect();
    aspects.extend((old.parent != new.parent).then_some(Aspect::Parent));
    let is_ordered =
        old.element().is_some_and(|one| matches!(one.name(), "group" | "resource_set"));
    if is_ordered && !remaining_children(old, new).eq(remaining_children(new, old)) {
        aspects.push(Aspect::Order);
    }
    aspects
}

fn remaining_children<'a>(node: &'a Node, other: &'a Node) -> impl Iterator<Item = &'a String> {
    let others: BTreeSet<&String> = other.children.iter().collect();
    node.children.iter().filter(move |key| others.contains(key))
}

/// Returns the key of the nearest ancestor that is no container.
fn owner(tree: &Tree, key: &str) -> Option<String> {
    let parent = |key: &&str| Some(tree.get(*key).filter(|_| *key != ROOT)?.parent.as_str());
    let mut ancestors = std::iter::successors(parent(&key), parent);
    ancestors.find(|key| tree.get(*key).is_some_and(|node| !node.is_container())).map(str::to_owned)
}

//! The three-way merge behind an undo.
//!
//! The attributes, the parent and the children of a node are merged separately, so an element keeps
//! later edits when it moves back.

use std::collections::{BTreeMap, BTreeSet};

use cib::{Content, Element};

use super::tree::{Node, ROOT, Tree, flatten, is_container, is_written_by_cluster};

/// Reverses the difference between `before` and `after` in `now`.
///
/// # Errors
/// Returns the names of the conflicting elements.
pub(super) fn reverse(
    before: &Element,
    after: &Element,
    now: &Element,
) -> Result<Element, Vec<String>> {
    let (before, after, now) = (flatten(before), flatten(after), flatten(now));
    let (result, conflicts) = (now.clone(), BTreeSet::new());
    let mut merge = Merge { before: &before, after: &after, now: &now, result, conflicts };
    for key in before.keys().chain(after.keys().filter(|key| !before.contains_key(*key))) {
        merge.reverse_node(key);
    }
    merge.adopt_orphans();
    let mut children: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (key, node) in merge.result.iter().filter(|(key, _)| *key != ROOT) {
        children.entry(node.parent.clone()).or_default().insert(key.clone());
    }
    let root = merge.build(ROOT, &children);
    // A node that is left has lost its parent, or the moves have made a cycle.
    let lost = merge.result.into_values().filter(|node| !node.is_container());
    merge.conflicts.extend(lost.map(|node| node.label));
    match root {
        Some(Content::Element(root)) if merge.conflicts.is_empty() => Ok(Element::clone(&root)),
        _ => Err(Vec::from_iter(merge.conflicts)),
    }
}

struct Merge<'a> {
    before: &'a Tree,
    after: &'a Tree,
    now: &'a Tree,
    result: Tree,
    conflicts: BTreeSet<String>,
}

impl Merge<'_> {
    /// Reverses the creation, the deletion, the move or the new attributes of one node.
    fn reverse_node(&mut self, key: &str) {
        let (before, after, now) = (self.before.get(key), self.after.get(key), self.now.get(key));
        let Some(any) = after.or(before).filter(|node| !is_written_by_cluster(node)) else {
            return;
        };
        let is_same = |a: &Node, b: &Node| a.parent == b.parent && a.attributes() == b.attributes();
        let is_clean = match (before, after, now) {
            (None, Some(created), Some(now)) => {
                self.result.remove(key);
                is_same(created, now)
            }
            (Some(deleted), None, None) => {
                self.result.insert(key.to_owned(), deleted.clone());
                true
            }
            // A later change has used the id again.
            (Some(deleted), None, Some(now)) => {
                is_same(deleted, now)
                    && ((deleted.is_container() && now.is_container())
                        || deleted.content == now.content)
            }
            (Some(before), Some(after), None) => is_same(before, after),
            (Some(before), Some(after), Some(now)) => {
                let merged = reverse_edit(before, after, now);
                merged.map(|node| self.result.insert(key.to_owned(), node)).is_some()
            }
            (None, _, None) | (None, None, _) => true,
        };
        if !is_clean {
            self.conflicts.insert(any.label.clone());
        }
    }

    /// Keeps or restores the containers that remaining nodes need.
    fn adopt_orphans(&mut self) {
        let held = self.result.values().filter(|node| !node.is_container());
        let mut needed: Vec<String> = held.map(|node| node.parent.clone()).collect();
        let mut seen = BTreeSet::new();
        while let Some(key) = needed.pop() {
            let versions =
                || [self.now, self.after, self.before].into_iter().filter_map(|one| one.get(&key));
            if let Some(node) = versions().next()
                && versions().all(Node::is_container)
                && seen.insert(key.clone())
            {
                let kept = self.result.entry(key.clone()).or_insert_with(|| node.clone());
                needed.push(kept.parent.clone());
            }
        }
    }

    /// Takes a node and its descendants out of the result, and returns them as a tree.
    fn build(
        &mut self,
        key: &str,
        children: &BTreeMap<String, BTreeSet<String>>,
    ) -> Option<Content> {
        let node = self.result.remove(key)?;
        let Some(mut element) = node.element().map(Element::without_content) else {
            return Some(node.content);
        };
        let none = BTreeSet::new();
        let members = children.get(key).unwrap_or(&none);
        let [before, after, now] = [self.before, self.after, self.now].map(|tree| {
            let all = tree.get(key).into_iter().flat_map(|node| &node.children);
            Vec::from_iter(all.filter(|child| members.contains(*child)).map(String::as_str))
        });
        let order = reverse_order(&before, &after, &now).unwrap_or_else(|| {
            self.conflicts.insert(format!("the order in {}", node.label));
            now.clone()
        });
        // A restored container can be in neither `before` nor `now`.
        let listed = BTreeSet::from_iter(order.iter().copied());
        let others = members.iter().map(String::as_str).filter(|child| !listed.contains(child));
        for child in order.iter().copied().chain(others) {
            element.content_mut().extend(self.build(child, children));
        }
        Some(element.into())
    }
}

/// Returns the value after the undo, or `None` if both changes have set it differently.
fn reverse_value<T: PartialEq>(before: T, after: T, now: T) -> Option<T> {
    if before == after || before == now { Some(now) } else { (after == now).then_some(before) }
}

/// Reverses the changes of a node's parent and attributes.
fn reverse_edit(before: &Node, after: &Node, now: &Node) -> Option<Node> {
    let parent = reverse_value(&before.parent, &after.parent, &now.parent)?.clone();
    let (old, new, present) = (before.attributes(), after.attributes(), now.attributes());
    let content = if old == new {
        now.content.clone()
    } else if new == present {
        before.content.clone()
    } else {
        let mut element = now.element()?.clone();
        for name in old.keys().chain(new.keys()) {
            match reverse_value(old.get(name), new.get(name), present.get(name))? {
                Some(value) => element.set(name, value),
                None => drop(element.unset(name)),
            }
        }
        element.into()
    };
    Some(Node { content, parent, ..now.clone() })
}

/// Returns the order of siblings after the undo. Later ones keep their places, and each restored
/// one follows its former predecessor. Returns `None` if both changes have reordered them, or if a
/// later one was put between two that change places.
fn reverse_order<'k>(
    before: &[&'k str],
    after: &[&'k str],
    now: &[&'k str],
) -> Option<Vec<&'k str>> {
    let sets = [before, after, now].map(|list| BTreeSet::from_iter(list.iter().copied()));
    let is_common = |key: &&str| sets.iter().all(|set| set.contains(key));
    let common = |list: &[&'k str]| Vec::from_iter(list.iter().copied().filter(is_common));
    let mut wanted = reverse_value(common(before), common(after), common(now))?.into_iter();
    let place = |key: &&'k str| if is_common(key) { wanted.next() } else { Some(*key) };
    let mut order: Vec<&str> = now.iter().filter_map(place).collect();
    let predecessors = |list: &[&'k str], at: usize| BTreeSet::from_iter(list[..at].to_vec());
    let is_displaced = |(at, key): (usize, &&str)| {
        !sets[1].contains(key) && predecessors(now, at) != predecessors(&order, at)
    };
    if order != now && now.iter().enumerate().any(is_displaced) {
        return None;
    }
    for (at, key) in before.iter().enumerate().filter(|(_, key)| !sets[2].contains(*key)) {
        let predecessor = at.checked_sub(1).map(|previous| before[previous]);
        let found = order.iter().position(|other| Some(*other) == predecessor);
        order.insert(found.map_or(0, |index| index + 1), key);
    }
    Some(order)
}

/// Returns an element without the sets and sections that hold nothing.
pub fn without_empty_containers(element: &Element) -> Element {
    let mut pruned = element.clone();
    pruned.children_mut().for_each(|child| *child = without_empty_containers(child));
    pruned.retain_children(|child| !(is_container(child) && child.content().is_empty()));
    pruned
}

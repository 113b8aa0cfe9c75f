//! An indexed CIB that gives each import step only the elements that it needs.
//!
//! Every step searches and validates its whole CIB, so running many steps on one CIB takes
//! quadratic time. To avoid that, each step runs on an excerpt, which is then merged back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::{Content, Element};
use pcs::metadata::AgentSource;

use super::keys::Key;

/// The sections whose children are stored as separate entries. Group members are also stored
/// separately.
const SECTIONS: [&str; 5] = ["resources", "constraints", "tags", "alerts", "acls"];

/// The unique sort key of an entry among its siblings. Every position ends with `u64::MAX`, so a
/// new one can be inserted directly before any other.
type Position = Vec<u64>;

/// The positions of the stored elements that make up an excerpt of the CIB.
pub(super) type Selection = BTreeSet<Position>;

/// The CIB section or resource group that contains a stored element.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Parent {
    Section(&'static str),
    Group(Position),
}

/// A child of a section or group. A group is stored without its children.
#[derive(Debug)]
struct Entry {
    parent: Parent,
    content: Content,
    keys: Vec<Key>,
}

impl Entry {
    fn element(&self) -> Option<&Element> {
        element_of(&self.content)
    }
}

fn element_of(content: &Content) -> Option<&Element> {
    match content {
        Content::Element(element) => Some(element),
        Content::Text(_) | Content::Comment(_) => None,
    }
}

/// A CIB that is split into indexed elements, so that small excerpts can be extracted and merged
/// back.
#[derive(Debug, Default)]
pub(super) struct Store {
    /// The CIB with empty [`SECTIONS`].
    frame: Element,
    entries: BTreeMap<Position, Entry>,
    children: BTreeMap<Parent, Selection>,
    index: BTreeMap<Key, Selection>,
    /// The number of positions allocated so far.
    positions: u64,
}

impl Store {
    pub(super) fn new(document: Element, agents: &dyn AgentSource) -> Self {
        let mut store = Self::default();
        store.update(&Selection::new(), document, agents);
        store
    }

    /// Returns the whole CIB.
    pub(super) fn document(&self) -> Element {
        self.excerpt(&self.entries.keys().cloned().collect())
    }

    /// Returns the CIB with only the selected entries.
    pub(super) fn excerpt(&self, selection: &Selection) -> Element {
        let mut children: BTreeMap<&Parent, Vec<(&Position, &Entry)>> = BTreeMap::new();
        for (position, entry) in selection.iter().filter_map(|at| self.entries.get_key_value(at)) {
            children.entry(&entry.parent).or_default().push((position, entry));
        }
        let with_members = |(position, entry): &(&Position, &Entry)| match (
            entry.element(),
            children.get(&Parent::Group((*position).clone())),
        ) {
            (Some(group), Some(members)) => {
                let mut group = group.clone();
                group
                    .content_mut()
                    .extend(members.iter().map(|(_, member)| member.content.clone()));
                Content::Element(Arc::new(group))
            }
            _ => entry.content.clone(),
        };
        let mut document = self.frame.clone();
        for name in SECTIONS {
            let entries = children.get(&Parent::Section(name));
            if let Some((section, entries)) = document.at_mut(&["configuration", name]).zip(entries)
            {
                section.content_mut().extend(entries.iter().map(with_members));
            }
        }
        document
    }

    /// Adds to `selection` the entries that have one of `keys`, and all entries that these depend
    /// on.
    pub(super) fn select(&self, mut keys: Vec<Key>, selection: &mut Selection) {
        let mut seen = BTreeSet::new();
        while let Some(key) = keys.pop() {
            for position in
                self.index.get(&key).filter(|_| seen.insert(key.clone())).into_iter().flatten()
            {
                let entry = &self.entries[position];
                if selection.insert(position.clone()) {
                    keys.extend(entry.element().into_iter().flat_map(Key::needed_by));
                }
                if let Parent::Group(group) = &entry.parent {
                    keys.extend(self.entries[group].element().and_then(Element::id).map(Key::id));
                }
            }
        }
        // For each selected group, also select its first and last unselected member. This keeps the
        // group from being empty, and lets a move to either end be detected.
        for group in selection.clone() {
            let Some(members) = self.children.get(&Parent::Group(group)) else { continue };
            let is_other = |member: &&Position| {
                let element = self.entries[*member].element();
                !selection.contains(*member) && element.is_some_and(|e| e.name() == "primitive")
            };
            let ends = [members.iter().find(is_other), members.iter().rfind(is_other)];
            selection.extend(ends.into_iter().flatten().cloned());
        }
    }

    /// Returns the IDs and other unique values that are new in the `changed` excerpt of the CIB and
    /// also occur outside it. If there are any, the import step must run again on an excerpt that
    /// includes those elements.
    pub(super) fn collisions(
        &self,
        selection: &Selection,
        changed: &Element,
        agents: &dyn AgentSource,
    ) -> Vec<Key> {
        let known: BTreeSet<&Key> =
            selection.iter().flat_map(|at| &self.entries[at].keys).collect();
        let sections = SECTIONS.iter().filter_map(|name| changed.at(&["configuration", name]));
        let keys =
            sections.flat_map(Element::children).flat_map(|child| Key::exclusive(child, agents));
        let is_outside = |key: &Key| {
            !known.contains(key)
                && self.index.get(key).is_some_and(|owners| !owners.is_subset(selection))
        };
        let mut collisions = Vec::new();
        for key in keys.filter(is_outside) {
            // Also return the existing IDs `ID-1`, `ID-2` and so on, because pcs appends the first
            // free number to an ID that is taken.
            if let Key::Id(id) = &key {
                let numbered = (1..).map(|number| Key::Id(format!("{id}-{number}")));
                collisions.extend(numbered.take_while(|key| self.index.contains_key(key)));
            }
            collisions.push(key);
        }
        collisions
    }

    /// Replaces the selected elements with the content of `changed`, which is an edited excerpt
    /// made from them.
    pub(super) fn update(
        &mut self,
        selection: &Selection,
        mut changed: Element,
        agents: &dyn AgentSource,
    ) {
        let mut former = BTreeMap::new();
        for position in selection {
            let Some(entry) = self.entries.remove(position) else { continue };
            for key in &entry.keys {
                if self
                    .index
                    .get_mut(key)
                    .is_some_and(|owners| owners.remove(position) && owners.is_empty())
                {
                    self.index.remove(key);
                }
            }
            self.children.entry(entry.parent.clone()).or_default().remove(position);
            if let Some(id) = entry.element().and_then(Element::id) {
                former.insert((entry.parent.clone(), id.to_owned()), position.clone());
            }
        }
        for name in SECTIONS {
            if let Some(section) = changed.at_mut(&["configuration", name]) {
                let children = std::mem::take(section.content_mut());
                self.insert(&Parent::Section(name), name, children, &mut former, agents);
            }
        }
        self.frame = changed;
    }

    /// Stores the children of `parent`. `former` maps a parent and an id to the entry's previous
    /// position.
    fn insert(
        &mut self,
        parent: &Parent,
        parent_id: &str,
        children: Vec<Content>,
        former: &mut BTreeMap<(Parent, String), Position>,
        agents: &dyn AgentSource,
    ) {
        // A child keeps its previous position unless that would break the new order.
        let mut last = Position::new();
        let mut kept = Vec::new();
        for child in &children {
            let id = element_of(child).and_then(Element::id);
            let position = id.and_then(|id| former.remove(&(parent.clone(), id.to_owned())));
            kept.push(
                position.filter(|position| *position > last).inspect(|at| last.clone_from(at)),
            );
        }
        let mut following = kept.iter().flatten().peekable();
        for (mut content, kept) in children.into_iter().zip(&kept) {
            let position = match kept.as_ref().and_then(|_| following.next()) {
                Some(position) => position.clone(),
                None => self.position_before(following.peek().copied()),
            };
            if let Content::Element(group) = &mut content
                && group.name() == "group"
            {
                let members = std::mem::take(Arc::make_mut(group).content_mut());
                let id = group.id().unwrap_or_default();
                self.insert(&Parent::Group(position.clone()), id, members, former, agents);
            }
            let mut keys =
                element_of(&content).map(|element| Key::all(element, agents)).unwrap_or_default();
            if matches!(parent, Parent::Group(_)) {
                let is_member =
                    element_of(&content).is_none_or(|child| child.name() == "primitive");
                keys.push(Key::MemberOf(parent_id.to_owned()));
                // Index a group's attribute sets by the group's id, so that they are always
                // selected with the group.
                keys.extend((!is_member).then(|| Key::id(parent_id)));
            }
            for key in &keys {
                self.index.entry(key.clone()).or_default().insert(position.clone());
            }
            self.children.entry(parent.clone()).or_default().insert(position.clone());
            self.entries.insert(position, Entry { parent: parent.clone(), content, keys });
        }
    }

    /// Returns a new position directly before `next`, or at the end if `next` is `None`.
    fn position_before(&mut self, next: Option<&Position>) -> Position {
        self.positions += 1;
        let start = next.and_then(|next| next.split_last()).map_or(&[][..], |(_, start)| start);
        [start, &[self.positions, u64::MAX]].concat()
    }
}

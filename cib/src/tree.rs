//! An XML tree that preserves the order of attributes and children.
//!
//! Children are shared through `Arc`. A clone copies one pointer per child of the root, and a
//! modification copies only the path to the changed element.

use std::sync::Arc;

use crate::attributes::{Attributes, Iter};
use crate::name::Name;

/// A child node of an element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// A child element.
    Element(Arc<Element>),
    /// Unescaped text that is not only white space.
    Text(Arc<str>),
    /// A comment, without its `<!--` and `-->`.
    Comment(Arc<str>),
}

/// An XML element with its attributes and content.
#[derive(Clone, Debug, Default)]
pub struct Element {
    name: Name,
    attributes: Attributes,
    content: Vec<Content>,
    line: u32,
}

impl PartialEq for Element {
    /// Compares names, attributes and content, including their order. Line numbers are ignored.
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
            && self.attributes == other.attributes
            && self.content == other.content
    }
}

impl Eq for Element {}

impl Element {
    /// Creates an element without attributes or content.
    pub fn new(name: impl AsRef<str>) -> Self {
        Self { name: name.as_ref().into(), ..Self::default() }
    }

    /// Creates an element from the parser's output.
    pub(crate) fn read(name: Name, attributes: Attributes, line: u32) -> Self {
        Self { name, attributes, content: Vec::new(), line }
    }

    /// Sets an attribute and returns the element, for chaining.
    #[must_use]
    pub fn with(mut self, key: &str, value: impl AsRef<str>) -> Self {
        self.set(key, value);
        self
    }

    /// Appends a child and returns the element, for chaining.
    #[must_use]
    pub fn with_child(mut self, child: impl Into<Arc<Element>>) -> Self {
        self.push(child);
        self
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn rename(&mut self, name: impl AsRef<str>) {
        self.name = name.as_ref().into();
    }

    /// Returns the source line on which the element starts, or 0 if it was not parsed from text.
    pub fn line(&self) -> u32 {
        self.line
    }

    /// Returns an attribute's value.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.attributes.get(key)
    }

    /// Returns the `id` attribute.
    pub fn id(&self) -> Option<&str> {
        self.get("id")
    }

    /// Replaces the value of an attribute in place, or appends the attribute if it is new.
    pub fn set(&mut self, key: &str, value: impl AsRef<str>) {
        self.attributes.set(key, value.as_ref());
    }

    /// Removes an attribute and returns its value.
    pub fn unset(&mut self, key: &str) -> Option<String> {
        self.attributes.unset(key)
    }

    /// Returns the attributes in document order.
    pub fn attributes(&self) -> Iter<'_> {
        self.attributes.iter()
    }

    /// Replaces all attributes with those of `other`.
    pub fn copy_attributes(&mut self, other: &Self) {
        self.attributes.clone_from(&other.attributes);
    }

    /// Returns `true` if both elements have the same attributes and values in the same order.
    pub fn same_attributes(&self, other: &Self) -> bool {
        self.attributes == other.attributes
    }

    /// Returns a copy with the same name and attributes but no content.
    #[must_use]
    pub fn without_content(&self) -> Self {
        Self {
            name: self.name.clone(),
            attributes: self.attributes.clone(),
            content: Vec::new(),
            line: self.line,
        }
    }

    /// Sorts the attributes by name, as operation digests require.
    pub fn sort_attributes(&mut self) {
        self.attributes.sort();
    }

    /// Returns all child nodes, including comments and text.
    pub fn content(&self) -> &[Content] {
        &self.content
    }

    /// Returns a mutable reference to the child nodes.
    pub fn content_mut(&mut self) -> &mut Vec<Content> {
        &mut self.content
    }

    /// Returns the concatenated text directly inside this element.
    pub fn text(&self) -> String {
        self.content
            .iter()
            .filter_map(|c| match c {
                Content::Text(text) => Some(&**text),
                Content::Element(_) | Content::Comment(_) => None,
            })
            .collect()
    }

    /// Returns the child elements in order.
    pub fn children(&self) -> impl DoubleEndedIterator<Item = &Element> {
        self.shared_children().map(|child| &**child)
    }

    /// Returns the `Arc` of each child element, in order.
    pub fn shared_children(&self) -> impl DoubleEndedIterator<Item = &Arc<Element>> {
        self.content.iter().filter_map(|c| match c {
            Content::Element(child) => Some(child),
            Content::Text(_) | Content::Comment(_) => None,
        })
    }

    /// Returns mutable references to the child elements. Shared children are cloned first.
    pub fn children_mut(&mut self) -> impl Iterator<Item = &mut Element> {
        self.content.iter_mut().filter_map(|c| match c {
            Content::Element(child) => Some(Arc::make_mut(child)),
            Content::Text(_) | Content::Comment(_) => None,
        })
    }

    /// Returns the first child element with this name.
    pub fn child(&self, name: &str) -> Option<&Element> {
        self.children().find(|child| child.name() == name)
    }

    /// Returns a mutable reference to the first child element with this name.
    pub fn child_mut(&mut self, name: &str) -> Option<&mut Element> {
        self.content.iter_mut().find_map(|c| match c {
            Content::Element(child) if child.name() == name => Some(Arc::make_mut(child)),
            Content::Element(_) | Content::Text(_) | Content::Comment(_) => None,
        })
    }

    /// Returns a mutable reference to a child element with this name. Appends one if none exists.
    pub fn child_or_insert(&mut self, name: &str) -> &mut Element {
        if self.child(name).is_none() {
            self.push(Element::new(name));
        }
        let found = self.content.iter_mut().find_map(|c| match c {
            Content::Element(child) if child.name() == name => Some(child),
            Content::Element(_) | Content::Text(_) | Content::Comment(_) => None,
        });
        match found {
            Some(child) => Arc::make_mut(child),
            None => unreachable!("the child was pushed above"),
        }
    }

    /// Returns the child elements with this name.
    pub fn children_named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Element> {
        self.children().filter(move |child| child.name() == name)
    }

    /// Returns the descendant at a path of child names, such as `["configuration", "resources"]`.
    pub fn at(&self, path: &[&str]) -> Option<&Element> {
        path.iter().try_fold(self, |element, name| element.child(name))
    }

    /// Returns a mutable reference to the descendant at a path of child names.
    pub fn at_mut(&mut self, path: &[&str]) -> Option<&mut Element> {
        path.iter().try_fold(self, |element, name| element.child_mut(name))
    }

    /// Adds a child element at the end.
    pub fn push(&mut self, child: impl Into<Arc<Element>>) {
        self.content.push(Content::Element(child.into()));
    }

    /// Removes and returns the first child element that matches the predicate.
    pub fn remove_child(
        &mut self,
        mut predicate: impl FnMut(&Element) -> bool,
    ) -> Option<Arc<Element>> {
        let at = self.content.iter().position(|c| match c {
            Content::Element(child) => predicate(child),
            Content::Text(_) | Content::Comment(_) => false,
        })?;
        match self.content.remove(at) {
            Content::Element(child) => Some(child),
            Content::Text(_) | Content::Comment(_) => None,
        }
    }

    /// Removes the child elements for which `keep` returns `false`. Text and comments are kept.
    pub fn retain_children(&mut self, mut keep: impl FnMut(&Element) -> bool) {
        self.content.retain(|c| match c {
            Content::Element(child) => keep(child),
            Content::Text(_) | Content::Comment(_) => true,
        });
    }

    /// Returns this element and all its descendants in document order.
    pub fn descendants(&self) -> Descendants<'_> {
        Descendants { stack: vec![self] }
    }

    /// Returns the first element with this `id`, searching this element and its descendants.
    pub fn find_id(&self, id: &str) -> Option<&Element> {
        self.descendants().find(|element| element.id() == Some(id))
    }

    /// Returns a mutable reference to the first element with this `id`. Only the path to that
    /// element is cloned.
    pub fn find_id_mut(&mut self, id: &str) -> Option<&mut Element> {
        let mut place = Vec::new();
        if !self.place_of_id(id, &mut place) {
            return None;
        }
        place.iter().rev().try_fold(self, |element, at| match element.content.get_mut(*at)? {
            Content::Element(child) => Some(Arc::make_mut(child)),
            Content::Text(_) | Content::Comment(_) => None,
        })
    }

    /// Returns `true` if this subtree contains `id`. Appends the child indices that lead to it to
    /// `place`, innermost first.
    fn place_of_id(&self, id: &str, place: &mut Vec<usize>) -> bool {
        if self.id() == Some(id) {
            return true;
        }
        let found = self.content.iter().position(|content| match content {
            Content::Element(child) => child.place_of_id(id, place),
            Content::Text(_) | Content::Comment(_) => false,
        });
        place.extend(found);
        found.is_some()
    }
}

/// An iterator over a subtree in document order.
#[derive(Debug)]
pub struct Descendants<'a> {
    stack: Vec<&'a Element>,
}

impl<'a> Iterator for Descendants<'a> {
    type Item = &'a Element;

    fn next(&mut self) -> Option<&'a Element> {
        let element = self.stack.pop()?;
        self.stack.extend(element.children().rev());
        Some(element)
    }
}

#[cfg(test)]
mod tests {
    use crate::{Element, parse};

    #[test]
    fn find_id_mut_finds_an_element_at_any_depth() {
        let text = "<a id=\"1\"><!-- x --><b><c id=\"2\"/></b><b id=\"3\">t<c id=\"2\"/></b></a>";
        for (id, changed) in [
            ("1", text.replacen("id=\"1\"", "id=\"1\" k=\"v\"", 1)),
            ("2", text.replacen("id=\"2\"", "id=\"2\" k=\"v\"", 1)),
            ("3", text.replacen("id=\"3\"", "id=\"3\" k=\"v\"", 1)),
        ] {
            let before = parse(text).unwrap();
            let mut tree = before.clone();
            tree.find_id_mut(id).unwrap().set("k", "v");
            assert_eq!(tree, parse(&changed).unwrap());
            assert_eq!(before, parse(text).unwrap(), "a copy was changed with it");
        }
        assert_eq!(parse(text).unwrap().find_id_mut("4"), None);
    }

    #[test]
    fn reads_and_writes_reach_the_same_of_two_equal_children() {
        let mut root =
            Element::new("a").with_child(Element::new("b")).with_child(Element::new("b"));
        root.child_or_insert("b").set("x", "1");
        assert_eq!(root.child("b").and_then(|b| b.get("x")), Some("1"));
    }
}

//! Element paths made of names and IDs, as used by patchsets and `cibadmin --node-path`.

use std::fmt;

use crate::tree::{Content, Element};

/// One component of a path: an element name and an optional ID.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    name: String,
    id: Option<String>,
}

/// A sequence of steps. The first step names the root element.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Path(Vec<Step>);

/// The error for a string that is not a valid path.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a path of names and ids, like /cib/configuration/resources/group[@id='g']")]
pub struct NotAPath(pub String);

/// Formats one path step. An ID that contains both kinds of quotes is omitted.
pub fn step(name: &str, id: Option<&str>) -> String {
    match id {
        Some(id) if !id.contains('\'') => format!("{name}[@id='{id}']"),
        Some(id) if !id.contains('"') => format!("{name}[@id=\"{id}\"]"),
        Some(_) | None => name.to_owned(),
    }
}

/// Returns `true` if the ID can be quoted in a path.
pub fn quotable(id: &str) -> bool {
    !(id.contains('\'') && id.contains('"'))
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&step(&self.name, self.id.as_deref()))
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|step| write!(f, "/{step}"))
    }
}

impl Step {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    /// Returns the index of the matching child in the parent's content.
    pub fn position(&self, parent: &Element) -> Option<usize> {
        let mut namesake = None;
        for (at, content) in parent.content().iter().enumerate() {
            let Content::Element(child) = content else { continue };
            if child.name() != self.name {
                continue;
            }
            match (&self.id, child.id().filter(|id| quotable(id))) {
                (Some(wanted), Some(id)) if wanted == id => return Some(at),
                (None, None) => return Some(at),
                (None, Some(_)) => namesake = namesake.or(Some(at)),
                (Some(_), _) => {}
            }
        }
        namesake
    }
}

impl Path {
    /// Parses a path such as `/cib/configuration/resources/group[@id='g']`. The empty string
    /// denotes the parent of the root element.
    ///
    /// # Errors
    /// Returns an error if the syntax is invalid.
    pub fn parse(text: &str) -> Result<Self, NotAPath> {
        let refuse = || NotAPath(text.to_owned());
        let mut rest = text;
        let mut steps = Vec::new();
        while !rest.is_empty() {
            rest = rest.strip_prefix('/').ok_or_else(refuse)?;
            let end = rest.find(['/', '[']).unwrap_or(rest.len());
            let (name, after) = rest.split_at(end);
            if name.is_empty() {
                return Err(refuse());
            }
            rest = after;
            let mut id = None;
            if let Some(predicate) = rest.strip_prefix("[@id=") {
                let quote = predicate.chars().next().filter(|q| matches!(q, '\'' | '"'));
                let quote = quote.ok_or_else(refuse)?;
                let (value, after) = predicate[1..].split_once(quote).ok_or_else(refuse)?;
                id = Some(value.to_owned());
                rest = after.strip_prefix(']').ok_or_else(refuse)?;
            }
            steps.push(Step { name: name.to_owned(), id });
        }
        Ok(Self(steps))
    }

    /// Returns `true` for the empty path, which denotes the parent of the root element.
    pub fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns `true` if the path has no steps.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Splits the path into the parent's path and the last step. Returns `None` for the root
    /// element.
    pub fn split_last(&self) -> Option<(Self, Step)> {
        let (last, parent) = self.0.split_last()?;
        (!parent.is_empty()).then(|| (Self(parent.to_vec()), last.clone()))
    }

    /// Returns the element at this path. The root element is matched by name only.
    pub fn find<'a>(&self, root: &'a Element) -> Option<&'a Element> {
        let (first, below) = self.0.split_first()?;
        if first.name != root.name() {
            return None;
        }
        below.iter().try_fold(root, |element, step| {
            match &element.content()[step.position(element)?] {
                Content::Element(child) => Some(&**child),
                Content::Text(_) | Content::Comment(_) => None,
            }
        })
    }

    /// Converts the path to a list of child indices, starting below the root.
    pub fn place(&self, root: &Element) -> Option<Vec<usize>> {
        let (first, below) = self.0.split_first()?;
        if first.name != root.name() {
            return None;
        }
        let mut place = Vec::with_capacity(below.len());
        let mut element = root;
        for step in below {
            let at = step.position(element)?;
            let Content::Element(child) = &element.content()[at] else { return None };
            element = child;
            place.push(at);
        }
        Some(place)
    }

    /// Returns a mutable reference to the element at this path.
    pub fn find_mut<'a>(&self, root: &'a mut Element) -> Option<&'a mut Element> {
        self.find(root)?;
        self.0.iter().skip(1).try_fold(root, |element, step| {
            let at = step.position(element)?;
            match &mut element.content_mut()[at] {
                Content::Element(child) => Some(std::sync::Arc::make_mut(child)),
                Content::Text(_) | Content::Comment(_) => None,
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Path;
    use crate::parse;

    #[test]
    fn a_path_finds_by_name_and_id() {
        let tree = parse("<c><g id=\"a/b\"><p/></g><g id=\"x\"/></c>").unwrap();
        let found =
            |path: &str| Path::parse(path).unwrap().find(&tree).map(|e| e.name().to_owned());
        assert_eq!(found("/c/g[@id='a/b']/p").as_deref(), Some("p"));
        assert_eq!(found("/c/g[@id=\"x\"]").as_deref(), Some("g"));
        assert_eq!(found("/c/g[@id='y']"), None);
        assert_eq!(found("/d"), None);
    }

    #[test]
    fn a_malformed_path_is_refused() {
        for text in ["c", "/c/", "//c", "/c[@id=x]", "/c[@id='x'", "/c[@id='x']y", "/c[1]"] {
            assert!(Path::parse(text).is_err(), "{text}");
        }
    }
}

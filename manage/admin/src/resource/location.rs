//! The nodes on which a resource is active.

use std::fmt;

use cib::Element;
use pcs::text::quoted;
use status::facts;

/// The nodes on which a resource is active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Location {
    pub resource: String,
    pub active: Vec<String>,
    /// The nodes with a promoted instance, if the resource is promotable.
    pub promoted: Vec<String>,
    /// The nodes with an unpromoted instance, if the resource is promotable.
    pub unpromoted: Vec<String>,
}

impl Location {
    pub fn of(cib: &Element, id: &str) -> Self {
        let (promoted, unpromoted) = facts::promotion(cib, id);
        Self { resource: id.to_owned(), active: facts::active_nodes(cib, id), promoted, unpromoted }
    }

    /// Returns the nodes that a move or a ban applies to.
    ///
    /// Normally these are the nodes on which the resource is active. Only the nodes with a promoted
    /// instance are returned in two cases: if `promoted` is set, or if `node` is `None` and exactly
    /// one of several instances is promoted.
    pub fn into_sources(self, node: Option<&str>, promoted: bool) -> Vec<String> {
        let is_implied = node.is_none() && self.active.len() > 1 && self.promoted.len() == 1;
        if promoted || is_implied { self.promoted } else { self.active }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let on = |state: &str, nodes: &[String]| match nodes.len() {
            0 => None,
            1 => Some(format!("{state} on node {}", quoted(nodes))),
            _ => Some(format!("{state} on nodes {}", quoted(nodes))),
        };
        let roles = [on("promoted", &self.promoted), on("unpromoted", &self.unpromoted)];
        let mut parts: Vec<String> = roles.into_iter().flatten().collect();
        if parts.is_empty() {
            let running = on("running", &self.active);
            parts.push(running.unwrap_or_else(|| "not running on any node".to_owned()));
        }
        write!(f, "resource '{}' is {}", self.resource, parts.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promotable_clone_is_described_by_its_roles() {
        let names = |nodes: &str| nodes.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let location = Location {
            resource: "db".to_owned(),
            active: names("a b c"),
            promoted: names("a"),
            unpromoted: names("b c"),
        };
        assert_eq!(
            location.to_string(),
            "resource 'db' is promoted on node 'a'; unpromoted on nodes 'b', 'c'"
        );
        assert_eq!(location.clone().into_sources(None, false), ["a"]);
        assert_eq!(location.into_sources(Some("b"), false), ["a", "b", "c"]);
    }
}

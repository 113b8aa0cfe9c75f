//! Locates node attributes and cluster options in the CIB.

use cib::Element;
use status::nodes::KnownNode;

/// A CIB section that holds attributes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Section {
    /// Cluster options.
    Options,
    /// Permanent node attributes.
    Nodes,
    /// Node utilization attributes.
    Utilization,
    /// Transient node attributes.
    Status,
    /// Default meta-attributes of resources.
    ResourceDefaults,
    /// Default attributes of operations.
    OperationDefaults,
    /// Ticket attributes.
    Tickets,
}

impl Section {
    /// Parses a section name or lifetime from the command line.
    pub(super) fn of(word: &str) -> Option<Self> {
        Some(match word {
            "crm_config" => Self::Options,
            "nodes" | "forever" => Self::Nodes,
            "status" | "reboot" => Self::Status,
            "rsc_defaults" => Self::ResourceDefaults,
            "op_defaults" => Self::OperationDefaults,
            "tickets" => Self::Tickets,
            _ => return None,
        })
    }

    /// Returns the section name used in output.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Options => "crm_config",
            Self::Nodes | Self::Utilization => "nodes",
            Self::Status => "status",
            Self::ResourceDefaults => "rsc_defaults",
            Self::OperationDefaults => "op_defaults",
            Self::Tickets => "tickets",
        }
    }

    /// Returns the name of the CIB section that contains these attributes.
    pub(super) fn document_section(self) -> &'static str {
        if self == Self::Tickets { "status" } else { self.name() }
    }

    /// Returns `true` if the attributes belong to a specific node.
    pub(super) fn is_per_node(self) -> bool {
        matches!(self, Self::Nodes | Self::Utilization | Self::Status)
    }

    fn set_kind(self) -> &'static str {
        match self {
            Self::Options => "cluster_property_set",
            Self::Nodes | Self::Status | Self::Tickets => "instance_attributes",
            Self::Utilization => "utilization",
            Self::ResourceDefaults | Self::OperationDefaults => "meta_attributes",
        }
    }
}

/// The criteria that select attributes in the CIB.
#[derive(Debug)]
pub(super) struct AttributeSelector {
    pub(super) section: Section,
    /// The node id, for a per-node section.
    pub(super) node: Option<String>,
    /// The id of the attribute set to search, or `None` for all sets.
    pub(super) set: Option<String>,
    /// The id of the `nvpair` to match, or `None` for any.
    pub(super) id: Option<String>,
    pub(super) name: Option<String>,
    pub(super) pattern: Option<regex::Regex>,
}

/// Returns the id of the node with the given name.
pub(super) fn node_id(document: &Element, name: &str) -> Option<String> {
    let nodes = status::nodes::known(document);
    nodes.into_iter().find(|node| node.name == name).map(|node| node.id)
}

/// Finds a node by its name. If no node has exactly that name, the case of letters is ignored.
pub(super) fn find_node(document: &Element, name: &str) -> Option<KnownNode> {
    let nodes = status::nodes::known(document).into_iter();
    nodes.filter(|node| node.name.eq_ignore_ascii_case(name)).min_by_key(|node| node.name != name)
}

impl AttributeSelector {
    /// Returns the parent element of the attribute sets.
    fn owner<'a>(&self, document: &'a Element) -> Option<&'a Element> {
        let node = |list: &'a Element, name: &str| {
            list.children().find(|e| e.name() == name && e.id() == self.node.as_deref())
        };
        match self.section {
            Section::Nodes | Section::Utilization => {
                node(document.at(&["configuration", "nodes"])?, "node")
            }
            Section::Status => {
                node(document.child("status")?, "node_state")?.child("transient_attributes")
            }
            Section::Tickets => document.at(&["status", "tickets"]),
            Section::Options | Section::ResourceDefaults | Section::OperationDefaults => {
                document.at(&["configuration", self.section.name()])
            }
        }
    }

    /// Returns the matching `nvpair` elements.
    pub(super) fn find<'a>(&self, document: &'a Element) -> Vec<&'a Element> {
        let kind = self.section.set_kind();
        let Some(owner) = self.owner(document) else { return Vec::new() };
        owner
            .children()
            .filter(|set| set.name() == kind)
            .filter(|set| self.set.as_ref().is_none_or(|id| set.id() == Some(id)))
            .flat_map(Element::children)
            .filter(|pair| pair.name() == "nvpair")
            .filter(|pair| self.id.as_ref().is_none_or(|id| pair.id() == Some(id)))
            .filter(|pair| {
                let name = pair.get("name").unwrap_or_default();
                match (&self.pattern, &self.name) {
                    (Some(pattern), _) => pattern.is_match(name),
                    (None, Some(wanted)) => wanted == name,
                    (None, None) => true,
                }
            })
            .collect()
    }

    fn default_set_id(&self) -> String {
        let node = self.node.as_deref().unwrap_or_default();
        match self.section {
            Section::Options => "cib-bootstrap-options".to_owned(),
            Section::Nodes => format!("nodes-{node}"),
            Section::Utilization => format!("nodes-{node}-utilization"),
            Section::Status => format!("status-{node}"),
            Section::ResourceDefaults => "rsc_defaults-options".to_owned(),
            Section::OperationDefaults => "op_defaults-options".to_owned(),
            Section::Tickets => "status-tickets".to_owned(),
        }
    }

    /// Builds the id of a new `nvpair`. No schema restricts the ids in the status section, so the
    /// name of a clone instance keeps its colon there.
    fn pair_id(&self, set: &str, name: &str) -> String {
        let is_allowed = |c: char| {
            c.is_alphanumeric()
                || matches!(c, '-' | '_' | '.')
                || (c == ':' && self.section == Section::Status)
        };
        format!("{set}-{name}").chars().map(|c| if is_allowed(c) { c } else { '.' }).collect()
    }

    /// Builds the XML for a new attribute, wrapped in its set and the set's parents. Returns `None`
    /// if the node or the name is missing.
    pub(super) fn new_pair(&self, document: &Element, value: &str) -> Option<Element> {
        let name = self.name.as_deref()?;
        let set_id = self.set.clone().unwrap_or_else(|| self.default_set_id());
        let id = self.id.clone().unwrap_or_else(|| {
            // Names such as `a/b` and `a.b` give the same id, and must not overwrite each other.
            let mut id = self.pair_id(&set_id, name);
            let is_taken = |id: &str| {
                document.find_id(id).is_some_and(|other| other.get("name") != Some(name))
            };
            while is_taken(&id) {
                id.push_str("-1");
            }
            id
        });
        let pair = Element::new("nvpair").with("id", id).with("name", name).with("value", value);
        let set = Element::new(self.section.set_kind()).with("id", set_id).with_child(pair);
        let node = self.node.as_deref();
        Some(match self.section {
            Section::Nodes | Section::Utilization => {
                let mut entry = Element::new("node").with("id", node?);
                if self.owner(document).is_none()
                    && pengine::remote_nodes(document).contains_key(node?)
                {
                    // A remote node gets its entry with its first attribute.
                    entry = entry.with("type", "remote").with("uname", node?);
                }
                entry.with_child(set)
            }
            Section::Status => {
                let state = document
                    .child("status")?
                    .children_named("node_state")
                    .find(|state| state.id() == node)?;
                let inner = Element::new("transient_attributes").with("id", node?).with_child(set);
                Element::new("node_state").with("id", state.id()?).with_child(inner)
            }
            Section::Tickets => Element::new("tickets").with_child(set),
            Section::Options | Section::ResourceDefaults | Section::OperationDefaults => {
                Element::new(self.section.name()).with_child(set)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::document;
    use super::{AttributeSelector, Section, node_id};

    fn place(section: Section, node: Option<&str>, name: &str) -> AttributeSelector {
        AttributeSelector {
            section,
            node: node.map(str::to_owned),
            set: None,
            id: None,
            name: Some(name.to_owned()),
            pattern: None,
        }
    }

    #[test]
    fn new_attributes_get_the_ids_that_established_tools_give() {
        let document = document();
        let made = |section, node| {
            place(section, node, "x y").new_pair(&document, "1").unwrap().to_xml_compact()
        };
        assert_eq!(
            made(Section::Options, None),
            r#"<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-x.y" name="x y" value="1"/></cluster_property_set></crm_config>"#
        );
        assert_eq!(
            made(Section::Utilization, Some("2")),
            r#"<node id="2"><utilization id="nodes-2-utilization"><nvpair id="nodes-2-utilization-x.y" name="x y" value="1"/></utilization></node>"#
        );
        assert_eq!(
            made(Section::Status, Some("2")),
            r#"<node_state id="2"><transient_attributes id="2"><instance_attributes id="status-2"><nvpair id="status-2-x.y" name="x y" value="1"/></instance_attributes></transient_attributes></node_state>"#
        );
        assert_eq!(place(Section::Status, None, "").pair_id("s", "a:1#b"), "s-a:1.b");
        assert_eq!(place(Section::Nodes, None, "").pair_id("s", "a:1#b"), "s-a.1.b");
        assert!(place(Section::Status, Some("9"), "a").new_pair(&document, "1").is_none());
    }

    #[test]
    fn a_new_attribute_does_not_take_the_id_of_another() {
        let document = cib::parse("<cib><nvpair id='cib-bootstrap-options-a.b' name='a.b'/></cib>");
        let made = place(Section::Options, None, "a/b").new_pair(&document.unwrap(), "1").unwrap();
        assert!(made.find_id("cib-bootstrap-options-a.b-1").is_some());
    }

    #[test]
    fn attributes_are_found_in_their_section() {
        let document = document();
        let found = place(Section::ResourceDefaults, None, "resource-stickiness");
        assert_eq!(found.find(&document)[0].get("value"), Some("1"));
        assert!(place(Section::Nodes, Some("1"), "a").find(&document).is_empty());
        assert_eq!(node_id(&document, "ser2").as_deref(), Some("2"));
        assert_eq!(node_id(&document, "2"), None);
    }
}

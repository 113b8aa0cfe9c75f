//! Exports the configuration to a file and applies such a desired-state file.
//!
//! Each section in the file replaces that section of the CIB. Other sections are unchanged. The
//! file cannot change what the cluster maintains itself: the list of nodes and some properties.

use std::collections::BTreeMap;

use cib::{Content, Element};
use serde_json::{Map, Value, json};

use crate::environment::Environment;
use crate::message::Message;
use crate::report::{Failed, Outcome};

/// All configuration sections, in schema order.
const SECTIONS: [&str; 10] = [
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "fencing-topology",
    "rsc_defaults",
    "op_defaults",
    "acls",
    "tags",
    "alerts",
];

/// The sections that must exist even if they are empty.
const REQUIRED_SECTIONS: [&str; 4] = ["crm_config", "nodes", "resources", "constraints"];

/// Properties that the cluster writes itself.
const OWN_PROPERTIES: [&str; 5] =
    ["cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"];

/// The id of the property set that the cluster writes to.
const OWN_SET: &str = "cib-bootstrap-options";

/// The attributes of the `cib` element that are counters or runtime state, and are not exported.
const RUNTIME_ATTRIBUTES: [&str; 11] = [
    "admin_epoch",
    "epoch",
    "num_updates",
    "crm_feature_set",
    "cib-last-written",
    "dc-uuid",
    "execution-date",
    "have-quorum",
    "no-quorum-panic",
    "update-client",
    "update-origin",
];

pub(crate) fn is_own_property(pair: &Element) -> bool {
    pair.get("name").is_some_and(|name| OWN_PROPERTIES.contains(&name))
}

/// Returns the configuration as a desired-state file. Empty sections are included, so that applying
/// the file clears them.
pub fn export(cib: &Element) -> Element {
    let mut exported = Element::new("cib");
    for (name, value) in cib.attributes() {
        if !RUNTIME_ATTRIBUTES.contains(&name) && !name.starts_with("update-") {
            exported.set(name, value);
        }
    }
    let mut configuration = Element::new("configuration");
    for name in SECTIONS {
        let found = cib.at(&["configuration", name]).cloned();
        let mut section = found.unwrap_or_else(|| Element::new(name));
        match name {
            "crm_config" => {
                for set in section.children_mut() {
                    set.retain_children(|pair| !is_own_property(pair));
                }
            }
            "nodes" => {
                // Drop the node ids, which come from corosync and differ between clusters. The file
                // identifies nodes by name.
                for node in section.children_mut().filter(|node| node.name() == "node") {
                    node.unset("id");
                }
            }
            _ => {}
        }
        configuration.push(section);
    }
    exported.push(configuration);
    exported
}

/// Applies a desired-state file to the CIB.
///
/// # Errors
/// Returns an error if the file has the wrong root element, an unknown section or an unknown node.
pub fn apply(env: &mut Environment<'_>, desired: &Element) -> Outcome {
    let Some(wanted) = configuration_of(desired) else {
        return Err(Failed::because(Message::NotADesiredFile { root: desired.name().to_owned() }));
    };
    let unknown: Vec<String> = wanted
        .children()
        .map(|section| section.name().to_owned())
        .filter(|name| !SECTIONS.contains(&name.as_str()))
        .collect();
    if !unknown.is_empty() {
        return Err(Failed::because(Message::UnknownSections {
            names: unknown,
            known: SECTIONS.iter().map(|name| (*name).to_owned()).collect(),
        }));
    }
    raise_schema(&mut env.cib, desired);
    for section in wanted.children() {
        let mut section = section.clone();
        let current = env.cib.at(&["configuration", section.name()]).cloned();
        match section.name() {
            "crm_config" => keep_own_properties(current.as_ref(), &mut section),
            "nodes" => section = merged_nodes(env, current.as_ref(), &section)?,
            _ => {}
        }
        let is_nothing = |section: &Element| {
            section.content().is_empty() && section.attributes().next().is_none()
        };
        let is_empty = is_nothing(&section);
        if is_empty && current.as_ref().is_none_or(is_nothing) {
            // Leave the CIB unchanged, because an empty section is equivalent to a missing one.
            continue;
        }
        if is_empty && !REQUIRED_SECTIONS.contains(&section.name()) {
            env.cib
                .child_or_insert("configuration")
                .retain_children(|other| other.name() != section.name());
            continue;
        }
        let name = section.name().to_owned();
        *env.section(&name) = section;
    }
    Ok(())
}

/// Raises the CIB's `validate-with` if the desired-state file has a newer schema.
fn raise_schema(cib: &mut Element, desired: &Element) {
    let version = |element: &Element| -> Option<Vec<u32>> {
        let text = element.get("validate-with")?.strip_prefix("pacemaker-")?;
        text.split('.').map(|part| part.parse().ok()).collect()
    };
    if let (Some(now), Some(wanted)) = (version(cib), version(desired))
        && wanted > now
        && let Some(schema) = desired.get("validate-with")
    {
        cib.set("validate-with", schema);
    }
}

fn configuration_of(desired: &Element) -> Option<&Element> {
    match desired.name() {
        "configuration" => Some(desired),
        "cib" => desired.child("configuration"),
        _ => None,
    }
}

/// Copies the properties that the cluster maintains from `current` into `section`.
fn keep_own_properties(current: Option<&Element>, section: &mut Element) {
    for set in section.children_mut() {
        set.retain_children(|pair| !is_own_property(pair));
    }
    for set in current.into_iter().flat_map(Element::children) {
        let own: Vec<(usize, Element)> = set
            .children()
            .enumerate()
            .filter(|(_, pair)| is_own_property(pair))
            .map(|(at, pair)| (at, pair.clone()))
            .collect();
        if own.is_empty() {
            continue;
        }
        let known = section.children().any(|other| other.id() == set.id());
        if !known {
            let id = set.id().unwrap_or(OWN_SET);
            section.push(Element::new("cluster_property_set").with("id", id));
        }
        let id = set.id().unwrap_or(OWN_SET);
        let found = section.children_mut().find(|other| other.id() == Some(id));
        if let Some(found) = found {
            // Keep each property's position, so that an unchanged file produces no diff.
            for (at, pair) in own {
                let at = at.min(found.content().len());
                found.content_mut().insert(at, pair.into());
            }
        }
    }
}

/// Returns the current nodes with the desired attributes applied. Never adds or removes a node.
fn merged_nodes(
    env: &mut Environment<'_>,
    current: Option<&Element>,
    section: &Element,
) -> Outcome<Element> {
    let mut merged = current.cloned().unwrap_or_else(|| Element::new("nodes"));
    let wanted: BTreeMap<&str, &Element> = section
        .children_named("node")
        .filter_map(|node| Some((node.get("uname")?, node)))
        .collect();
    let known: Vec<String> =
        merged.children().filter_map(|node| node.get("uname").map(str::to_owned)).collect();
    for name in wanted.keys().filter(|name| !known.iter().any(|known| known == *name)) {
        let near = crate::options::nearest(name, known.iter().map(String::as_str));
        let near = near.map(|near| near.to_owned());
        env.error(Message::NodeNotFound { node: (*name).to_owned(), near });
    }
    env.checked()?;
    for node in merged.children_mut() {
        let Some(desired_node) = node.get("uname").and_then(|name| wanted.get(name)) else {
            continue;
        };
        let gone: Vec<String> = node
            .attributes()
            .map(|(name, _)| name.to_owned())
            .filter(|name| name != "id" && desired_node.get(name).is_none())
            .collect();
        for name in gone {
            node.unset(&name);
        }
        for (name, value) in desired_node.attributes().filter(|(name, _)| *name != "id") {
            node.set(name, value);
        }
        *node.content_mut() = desired_node.content().to_vec();
    }
    Ok(merged)
}

/// Returns `true` if the text is meant to be JSON rather than XML.
pub fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '['])
}

/// Converts an element to JSON without loss. [`from_json`] is the inverse.
///
/// An element is an object with a single key, the element's name. The value holds the attributes
/// and a `$children` array of elements, `$text` and `$comment` entries.
pub fn to_json(element: &Element) -> Value {
    let mut inside = Map::new();
    for (name, value) in element.attributes() {
        inside.insert(name.to_owned(), Value::from(value));
    }
    let children: Vec<Value> = element
        .content()
        .iter()
        .map(|content| match content {
            Content::Element(child) => to_json(child),
            Content::Text(text) => json!({ "$text": text.to_string() }),
            Content::Comment(text) => json!({ "$comment": text.to_string() }),
        })
        .collect();
    if !children.is_empty() {
        inside.insert("$children".to_owned(), Value::Array(children));
    }
    let mut outside = Map::new();
    outside.insert(element.name().to_owned(), Value::Object(inside));
    Value::Object(outside)
}

/// A JSON value that does not describe an XML element. `parent` names the enclosing element.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShapeError {
    #[error("the file must begin with an element, not with text")]
    TextAtTop,
    #[error("each element in {parent} must be an object with exactly one key")]
    NotSingleKey { parent: String },
    #[error("`{name}` in {parent} must be an object")]
    NotObject { name: String, parent: String },
    #[error("`$children` of {parent} must be a list")]
    ChildrenNotList { parent: String },
    #[error("`{key}` of {parent} must be a string, a number or a boolean")]
    NotText { key: String, parent: String },
}

/// Parses the output of [`to_json`].
pub fn from_json(value: &Value) -> Result<Element, ShapeError> {
    match content(value, "the file")? {
        Content::Element(element) => Ok(element.as_ref().clone()),
        Content::Text(_) | Content::Comment(_) => Err(ShapeError::TextAtTop),
    }
}

fn content(value: &Value, place: &str) -> Result<Content, ShapeError> {
    let one = value.as_object().filter(|object| object.len() == 1);
    let Some((name, inside)) = one.and_then(|object| object.iter().next()) else {
        return Err(ShapeError::NotSingleKey { parent: place.to_owned() });
    };
    match (name.as_str(), inside) {
        ("$text", Value::String(text)) => Ok(Content::Text(text.as_str().into())),
        ("$comment", Value::String(text)) => Ok(Content::Comment(text.as_str().into())),
        (_, Value::Object(inside)) => element(name, inside).map(Into::into),
        _ => Err(ShapeError::NotObject { name: name.clone(), parent: place.to_owned() }),
    }
}

fn element(name: &str, inside: &Map<String, Value>) -> Result<Element, ShapeError> {
    let mut element = Element::new(name);
    let id = inside.get("id").and_then(Value::as_str);
    let place = id.map_or_else(|| name.to_owned(), |id| format!("{name} {id}"));
    for (key, value) in inside {
        match (key.as_str(), value) {
            ("$children", Value::Array(children)) => {
                for child in children {
                    element.content_mut().push(content(child, &place)?);
                }
            }
            ("$children", _) => return Err(ShapeError::ChildrenNotList { parent: place }),
            (key, Value::String(text)) => element.set(key, text.as_str()),
            // Hand-written files may use booleans and numbers instead of strings.
            (key, Value::Bool(_) | Value::Number(_)) => element.set(key, value.to_string()),
            (key, _) => return Err(ShapeError::NotText { key: key.to_owned(), parent: place }),
        }
    }
    Ok(element)
}

#[cfg(test)]
mod tests {
    use super::{export, from_json, to_json};

    #[test]
    fn json_keeps_order_comments_and_texts() {
        let element = cib::parse(
            r#"<cib validate-with="pacemaker-4.0"><configuration><!-- why --><resources><primitive id="a" z="1" b="ü"/>
            <bundle id="b"/></resources><tags>text</tags></configuration></cib>"#,
        )
        .unwrap();
        let text = to_json(&element).to_string();
        let value: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(from_json(&value), Ok(element));
    }

    #[test]
    fn an_invalid_json_element_is_reported_with_its_location() {
        let read =
            |text: &str| from_json(&serde_json::from_str(text).unwrap()).unwrap_err().to_string();
        assert_eq!(
            read(r#"{"cib": {"$children": [{"primitive": {"id": "a", "meta": {}}}]}}"#),
            "`meta` of primitive a must be a string, a number or a boolean"
        );
        assert_eq!(read("[]"), "each element in the file must be an object with exactly one key");
        assert_eq!(read(r#"{"cib": {"$children": 5}}"#), "`$children` of cib must be a list");
        assert_eq!(read(r#"{"cib": 5}"#), "`cib` in the file must be an object");
    }

    #[test]
    fn facts_are_not_exported() {
        let cib = cib::parse(
            r#"<cib epoch="7" validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config>
            <cluster_property_set id="cib-bootstrap-options"><nvpair id="1" name="dc-version" value="3"/>
            <nvpair id="2" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="a"/></nodes><resources/><constraints/></configuration><status/></cib>"#,
        )
        .unwrap();
        let text = export(&cib).to_xml();
        for absent in ["epoch", "dc-version", "have-quorum", "status", "id=\"1\""] {
            assert!(!text.contains(absent), "{absent}: {text}");
        }
        assert!(text.contains("stonith-enabled") && text.contains("<tags/>"), "{text}");
    }
}

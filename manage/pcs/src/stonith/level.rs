//! Fencing levels, which define the devices that fence a node and the order in which they are
//! tried.

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::options::{self, ValidValues};
use crate::report::{Failed, Outcome};
use crate::resource;

/// The nodes that a fencing level applies to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// A node name.
    Node(String),
    /// A regular expression that matches node names.
    Pattern(String),
    /// The name and value of a node attribute.
    Attribute(String, String),
}

impl Target {
    /// Parses `node1`, `%node1`, `node%node1`, `regexp%db.*` or `attrib%rack=r1`.
    pub fn parse(text: &str) -> Outcome<Self> {
        let error = match text.split_once('%') {
            None => return Ok(Self::Node(text.to_owned())),
            Some(("node" | "", name)) => return Ok(Self::Node(name.to_owned())),
            Some(("regexp", pattern)) => return Ok(Self::Pattern(pattern.to_owned())),
            Some(("attrib", text)) => match text.split_once('=') {
                Some(("", _)) => Message::TargetAttributeMissing { text: text.to_owned() },
                Some((name, value)) => return Ok(Self::Attribute(name.into(), value.into())),
                None => Message::TargetValueMissing { text: text.to_owned() },
            },
            Some((kind, _)) => Message::InvalidTargetKind { kind: kind.into(), text: text.into() },
        };
        Err(Failed::because(error))
    }
}

/// A fencing level for one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NodeLevel {
    pub id: String,
    /// The node name.
    pub target: String,
    /// The level number. Lower levels are tried first.
    pub index: u64,
    pub devices: Vec<String>,
}

/// A fencing level for the nodes whose names match a pattern.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PatternLevel {
    pub id: String,
    /// The regular expression for node names.
    pub target_pattern: String,
    /// The level number. Lower levels are tried first.
    pub index: u64,
    pub devices: Vec<String>,
}

/// A fencing level for the nodes that have a given attribute value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AttributeLevel {
    pub id: String,
    pub target_attribute: String,
    pub target_value: String,
    /// The level number. Lower levels are tried first.
    pub index: u64,
    pub devices: Vec<String>,
}

/// All fencing levels, grouped by the kind of target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Levels {
    pub target_node: Vec<NodeLevel>,
    pub target_regex: Vec<PatternLevel>,
    pub target_attribute: Vec<AttributeLevel>,
}

fn levels(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.at(&["configuration", "fencing-topology"])
        .into_iter()
        .flat_map(|topology| topology.children_named("fencing-level"))
}

fn devices(level: &Element) -> Vec<String> {
    level
        .get("devices")
        .unwrap_or_default()
        .split(',')
        .map(|device| device.trim().to_owned())
        .filter(|device| !device.is_empty())
        .collect()
}

impl Levels {
    /// Reads the fencing levels from the CIB.
    pub fn of(cib: &Element) -> Self {
        let mut all = Self::default();
        for level in levels(cib) {
            let get = |key: &str| level.get(key).map(str::to_owned);
            let id = get("id").unwrap_or_default();
            let index = level.get("index").and_then(|i| i.parse().ok()).unwrap_or(0);
            let devices = devices(level);
            if let Some(target) = get("target") {
                all.target_node.push(NodeLevel { id, index, devices, target });
            } else if let Some(target_pattern) = get("target-pattern") {
                all.target_regex.push(PatternLevel { id, index, devices, target_pattern });
            } else if let Some(target_attribute) = get("target-attribute") {
                let target_value = get("target-value").unwrap_or_default();
                all.target_attribute.push(AttributeLevel {
                    id,
                    index,
                    devices,
                    target_attribute,
                    target_value,
                });
            }
        }
        all
    }
}

impl Target {
    fn matches(&self, level: &Element) -> bool {
        match self {
            Self::Node(name) => level.get("target") == Some(name),
            Self::Pattern(pattern) => level.get("target-pattern") == Some(pattern),
            Self::Attribute(name, value) => {
                level.get("target-attribute") == Some(name)
                    && level.get("target-value") == Some(value)
            }
        }
    }

    fn word(&self) -> &str {
        match self {
            Self::Node(text) | Self::Pattern(text) | Self::Attribute(text, _) => text,
        }
    }

    fn shown(&self) -> String {
        match self {
            Self::Node(text) | Self::Pattern(text) => text.clone(),
            Self::Attribute(name, value) => format!("{name}={value}"),
        }
    }
}

/// Parses a level number from 1 to 9. A plus sign and leading zeros are allowed, as in `007`.
fn index_number(text: &str) -> Option<u8> {
    text.parse().ok().filter(|number| (1..=9).contains(number))
}

fn check_index(env: &mut Environment<'_>, index: &str) {
    env.check_value("level", index, index_number(index).is_some(), ValidValues::Words("1..9"));
}

fn has_index(level: &Element, index: &str) -> bool {
    level.get("index").and_then(index_number) == index_number(index)
}

/// Adds a fencing level.
pub fn add(
    env: &mut Environment<'_>,
    index: &str,
    target: &Target,
    devices: &[String],
    id: Option<&str>,
    force: bool,
) -> Outcome {
    if let Some(id) = id {
        env.check_new_id(id, "fencing level id");
    }
    check_index(env, index);
    if let Target::Node(name) = target {
        let known = crate::node::all_names(&env.cib);
        if !known.contains(name) {
            let near = options::nearest(name, known.iter().map(String::as_str));
            env.forceable(Message::NodeNotFound { node: name.clone(), near }, force);
        }
    }
    if devices.is_empty() {
        env.check_required(vec!["stonith devices".into()], "", None);
    }
    let mut missing = Vec::new();
    for device in devices {
        if env.check_id(device, "device id")
            && !resource::find(&env.cib, device).is_some_and(resource::is_stonith)
        {
            missing.push(device.clone());
        }
    }
    if !missing.is_empty() {
        env.forceable(Message::StonithResourcesMissing { devices: missing }, force);
    }
    let joined = devices.join(",");
    let exists = !env.has_errors()
        && levels(&env.cib).any(|level| {
            target.matches(level)
                && has_index(level, index)
                && level.get("devices") == Some(&joined)
        });
    if exists {
        env.error(Message::FencingLevelExists {
            target: target.shown(),
            index: index.into(),
            devices: devices.to_vec(),
        });
    }
    env.checked()?;
    let wanted =
        format!("fl-{}-{index}", ids::sanitize(&format!("x{}", target.word())).split_off(1));
    let id = id.map_or_else(|| ids::free(&env.cib, &wanted), str::to_owned);
    let mut level =
        Element::new("fencing-level").with("index", index).with("devices", joined).with("id", id);
    match target {
        Target::Node(name) => level.set("target", name.as_str()),
        Target::Pattern(pattern) => level.set("target-pattern", pattern.as_str()),
        Target::Attribute(name, value) => {
            level.set("target-attribute", name.as_str());
            level.set("target-value", value.as_str());
        }
    }
    env.section("fencing-topology").push(level);
    Ok(())
}

/// A filter for fencing levels.
#[derive(Clone, Debug, Default)]
pub struct Selection<'a> {
    /// The level number.
    pub index: Option<&'a str>,
    pub target: Option<&'a Target>,
    /// The exact list of devices. An empty list matches any level.
    pub devices: &'a [String],
}

/// Removes the selected fencing levels. If none matches, fails unless `quietly` is set.
pub fn remove(env: &mut Environment<'_>, selection: &Selection<'_>, quietly: bool) -> Outcome {
    for device in selection.devices {
        env.check_id(device, "stonith id");
    }
    let wanted_devices = selection.devices.join(",");
    let is_it = |level: &Element| {
        level.name() == "fencing-level"
            && selection.index.is_none_or(|index| has_index(level, index))
            && selection.target.is_none_or(|target| target.matches(level))
            && (selection.devices.is_empty() || level.get("devices") == Some(&wanted_devices))
    };
    if !levels(&env.cib).any(is_it) {
        if !quietly {
            env.error(Message::FencingLevelNotFound {
                index: selection.index.map(str::to_owned),
                target: selection.target.map(Target::shown),
                devices: selection.devices.to_vec(),
            });
        }
        return env.checked();
    }
    env.checked()?;
    env.section("fencing-topology").retain_children(|level| !is_it(level));
    Ok(())
}

/// Checks that the devices and nodes of all fencing levels exist.
pub fn verify(env: &mut Environment<'_>) -> Outcome {
    let known = crate::node::all_names(&env.cib);
    let mut devices: Vec<String> = Vec::new();
    let mut nodes: Vec<String> = Vec::new();
    for level in levels(&env.cib) {
        devices.extend(self::devices(level));
        nodes.extend(level.get("target").map(str::to_owned));
    }
    devices.sort();
    devices.dedup();
    devices.retain(|d| !resource::find(&env.cib, d).is_some_and(resource::is_stonith));
    if !devices.is_empty() {
        env.error(Message::StonithResourcesMissing { devices });
    }
    nodes.sort();
    nodes.dedup();
    for node in nodes.into_iter().filter(|node| !known.contains(node)) {
        env.error(Message::NodeNotFound { node, near: None });
    }
    env.checked()
}

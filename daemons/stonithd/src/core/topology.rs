//! The fencing topology, which groups devices into levels that are tried in order.

use std::collections::BTreeMap;

use cib::Element;
use regex::RegexBuilder;

/// A `<fencing-level>`.
#[derive(Clone, Debug)]
pub(super) struct Level {
    target: LevelTarget,
    index: u32,
    /// The device IDs, in order.
    devices: Vec<String>,
}

#[derive(Clone, Debug)]
enum LevelTarget {
    Node(String),
    /// Nodes whose names match a regular expression.
    Pattern(regex::Regex),
    /// Nodes with an attribute of this value.
    Attribute(String, String),
}

/// Reads all levels.
pub(super) fn read(config: &Element) -> Vec<Level> {
    let topology = config.at(&["configuration", "fencing-topology"]);
    let levels = topology.into_iter().flat_map(|all| all.children_named("fencing-level"));
    levels.filter_map(level).collect()
}

fn level(element: &Element) -> Option<Level> {
    let target = if let Some(name) = element.get("target") {
        LevelTarget::Node(name.to_owned())
    } else if let Some(pattern) = element.get("target-pattern") {
        LevelTarget::Pattern(RegexBuilder::new(pattern).size_limit(1 << 20).build().ok()?)
    } else {
        let value = element.get("target-value")?;
        LevelTarget::Attribute(element.get("target-attribute")?.to_owned(), value.to_owned())
    };
    let devices = element.get("devices")?.split(',').map(|id| id.trim().to_owned());
    Some(Level {
        target,
        index: element.get("index")?.parse().ok()?,
        devices: devices.filter(|id| !id.is_empty()).collect(),
    })
}

/// Returns the devices of each level for a node in level order, or `None` if the node has no
/// levels.
///
/// Levels that match by name take precedence over those that match by pattern, which take
/// precedence over those that match by attribute.
pub(super) fn levels_of(
    levels: &[Level],
    node: &str,
    attributes: &BTreeMap<String, String>,
) -> Option<Vec<Vec<String>>> {
    let by_name = |level: &&Level| matches!(&level.target, LevelTarget::Node(name) if name.eq_ignore_ascii_case(node));
    let by_pattern =
        |level: &&Level| matches!(&level.target, LevelTarget::Pattern(p) if p.is_match(node));
    let by_attribute = |level: &&Level| matches!(&level.target, LevelTarget::Attribute(name, value) if attributes.get(name) == Some(value));
    let kinds: [&dyn Fn(&&Level) -> bool; 3] = [&by_name, &by_pattern, &by_attribute];
    kinds.into_iter().find_map(|fits| {
        let mut own: Vec<&Level> = levels.iter().filter(|level| fits(level)).collect();
        own.sort_by_key(|level| level.index);
        (!own.is_empty()).then(|| own.iter().map(|level| level.devices.clone()).collect())
    })
}

/// Returns the permanent attributes of a node.
pub(super) fn attributes(config: &Element, node: &str) -> BTreeMap<String, String> {
    let nodes = config.at(&["configuration", "nodes"]);
    let own =
        nodes.into_iter().flat_map(Element::children).filter(|one| one.get("uname") == Some(node));
    let pairs = own
        .flat_map(|node| node.children_named("instance_attributes"))
        .flat_map(|set| set.children_named("nvpair"));
    pairs
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{attributes, levels_of, read};

    #[test]
    fn the_most_exact_kind_of_level_counts() {
        let config = cib::parse(
            "<cib><configuration><nodes><node id='3' uname='ser3'><instance_attributes id='i'>\
             <nvpair id='n' name='rack' value='b'/></instance_attributes></node></nodes><fencing-topology>\
             <fencing-level id='1' target='ser1' index='2' devices='c'/>\
             <fencing-level id='2' target='ser1' index='1' devices='a,b'/>\
             <fencing-level id='3' target-pattern='^ser[12]$' index='1' devices='d'/>\
             <fencing-level id='4' target-attribute='rack' target-value='b' index='1' devices='e'/>\
             </fencing-topology></configuration></cib>",
        )
        .unwrap();
        let levels = read(&config);
        for (node, wanted) in
            [("ser1", Some("a+b c")), ("ser2", Some("d")), ("ser3", Some("e")), ("ser4", None)]
        {
            let found = levels_of(&levels, node, &attributes(&config, node));
            let text = found.map(|levels| {
                levels.iter().map(|devices| devices.join("+")).collect::<Vec<_>>().join(" ")
            });
            assert_eq!(text.as_deref(), wanted, "{node}");
        }
    }
}

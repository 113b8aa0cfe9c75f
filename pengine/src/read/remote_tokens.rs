//! Reads the meta attribute `remote-token` of remote nodes without unpacking the configuration.

use std::collections::BTreeMap;

use cib::Element;
use model::remote_token::ATTRIBUTE;
use model::{NodeName, WallTime};

use crate::basics::pairs;
use crate::basics::rules::{Context, Pairs};
use crate::read::remote::meta;
use crate::read::remote_names::{is_connection, replica_nodes};

/// Returns the unchecked `remote-token` of each remote node, guest node and bundle node that has one.
///
/// The value is that of the node's connection, guest resource or bundle. It is inherited from a
/// template, a group and the resource defaults, in this order.
pub fn remote_tokens(document: &Element, now: WallTime) -> BTreeMap<NodeName, String> {
    let mut tokens = BTreeMap::new();
    let Some(resources) = document.at(&["configuration", "resources"]) else { return tokens };
    let defaults = document.at(&["configuration", "rsc_defaults"]);
    let mut all =
        resources.descendants().chain(defaults.into_iter().flat_map(Element::descendants));
    if !all.any(|one| one.name() == "nvpair" && one.get("name") == Some(ATTRIBUTE)) {
        return tokens;
    }
    for top in resources.children() {
        let group = Some(top).filter(|one| one.name() == "group");
        for resource in std::iter::once(top).chain(group.into_iter().flat_map(Element::children)) {
            let nodes = nodes_of(document, resource);
            if nodes.is_empty() {
                continue;
            }
            let context = Context {
                now: now.secs(),
                document: Some(document),
                resource: Some(resource),
                ..Context::default()
            };
            let template = resource.get("template").and_then(|id| resources.find_id(id));
            let mut found = Pairs::new();
            for holder in [Some(resource), template, group, defaults].into_iter().flatten() {
                pairs::collect(holder, "meta_attributes", &context, None, &mut found, &mut None);
            }
            if let Some(value) = found.get(ATTRIBUTE) {
                tokens.extend(
                    nodes.iter().map(|name| (NodeName::from(name.as_str()), value.clone())),
                );
            }
        }
    }
    tokens
}

/// Returns the names of the nodes that a resource defines.
fn nodes_of(document: &Element, resource: &Element) -> Vec<String> {
    match resource.name() {
        "bundle" => replica_nodes(document, resource),
        "primitive" if is_connection(resource) => {
            resource.id().map(str::to_owned).into_iter().collect()
        }
        "primitive" => meta(document, resource).get("remote-node").cloned().into_iter().collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(id: &str, name: &str, value: &str) -> String {
        format!(
            "<meta_attributes id='{id}'><nvpair id='{id}-p' name='{name}' value='{value}'/>\
             </meta_attributes>"
        )
    }

    #[test]
    fn each_kind_of_node_has_its_own_value_or_an_inherited_one() {
        let remote = "class='ocf' provider='pacemaker' type='remote'";
        let text = format!(
            "<cib><configuration><resources><primitive id='far' {remote}>{}</primitive>\
             <primitive id='plain' {remote}/><primitive id='web'/>\
             <group id='g'>{}<primitive id='vm'>{}</primitive></group>\
             <bundle id='b'>{}<podman image='i' replicas='2'/><network ip-range-start='10.0.0.1'/>\
             <primitive id='p'/></bundle></resources><rsc_defaults>{}</rsc_defaults>\
             </configuration></cib>",
            set("m1", ATTRIBUTE, "1s"),
            set("m2", ATTRIBUTE, "2s"),
            set("m3", "remote-node", "inner"),
            set("m4", ATTRIBUTE, "3s"),
            set("m5", ATTRIBUTE, "4s"),
        );
        let tokens = remote_tokens(&cib::parse(&text).unwrap(), WallTime::default());
        let found: Vec<_> = tokens.iter().map(|(node, value)| format!("{node}={value}")).collect();
        assert_eq!(found, ["b-0=3s", "b-1=3s", "far=1s", "inner=2s", "plain=4s"]);
    }
}

//! Finds the resources and nodes that the configuration leaves to the administrator.

use std::collections::BTreeSet;

use cib::Element;

use crate::read::remote_names::ids_within;

/// The resources that may be unmanaged, and the nodes that may be in maintenance.
///
/// Rules are not evaluated, so a setting that applies at any time counts. A setting on a part of a
/// group, clone or bundle counts for all parts, and one in the defaults or in a template for all
/// resources. The cluster property `maintenance-mode` is not covered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ManualControl {
    resources: BTreeSet<String>,
    nodes: BTreeSet<String>,
}

impl ManualControl {
    /// Reads the settings from a CIB.
    pub fn of(document: &Element) -> Self {
        let mut found = Self::default();
        let Some(configuration) = document.child("configuration").filter(|all| has_setting(all))
        else {
            return found;
        };
        let referenced: BTreeSet<&str> = references(configuration).collect();
        let lenders: BTreeSet<&str> = configuration
            .descendants()
            .filter_map(|one| one.id().filter(|id| referenced.contains(id) && may_lend(one)))
            .collect();
        let is_affected =
            |part: &Element| has_setting(part) || references(part).any(|id| lenders.contains(id));
        if let Some(all) = configuration.child("resources") {
            let templates = all.children_named("template");
            let is_general = templates.chain(configuration.child("rsc_defaults")).any(is_affected);
            for top in all.children().filter(|top| is_general || is_affected(top)) {
                found.resources.extend(ids_within(document, top));
            }
        }
        let nodes = configuration.child("nodes").into_iter().flat_map(Element::children);
        for node in nodes.filter(|node| is_affected(node)) {
            found.nodes.extend(node.get("uname").map(str::to_ascii_lowercase));
        }
        found
    }

    /// Returns the IDs of the resources' operation histories, without instance numbers.
    pub fn resources(&self) -> impl Iterator<Item = &str> {
        self.resources.iter().map(String::as_str)
    }

    pub fn has_resource(&self, id: &str) -> bool {
        self.resources.contains(id)
    }

    pub fn has_node(&self, name: &str) -> bool {
        self.nodes.contains(&name.to_ascii_lowercase())
    }
}

fn has_setting(part: &Element) -> bool {
    part.descendants().filter(|one| one.name() == "nvpair").any(|pair| {
        match (pair.get("name"), pair.get("value")) {
            (Some("maintenance"), Some(value)) => model::is_true(value),
            (Some("is-managed"), Some(value)) => !model::is_true(value),
            _ => false,
        }
    })
}

/// Returns `true` if the target of a reference has a setting, or refers to a further element.
fn may_lend(target: &Element) -> bool {
    has_setting(target) || references(target).next().is_some()
}

fn references(part: &Element) -> impl Iterator<Item = &str> {
    part.descendants().filter_map(|one| one.get("id-ref"))
}

#[cfg(test)]
mod tests {
    use super::ManualControl;

    fn read(sections: &str) -> ManualControl {
        let text = format!("<cib><configuration>{sections}</configuration></cib>");
        ManualControl::of(&cib::parse(&text).unwrap())
    }

    fn meta(name: &str, value: &str) -> String {
        format!(
            "<meta_attributes id='m'><rule id='r'/><nvpair id='p' name='{name}' value='{value}'/>\
             </meta_attributes>"
        )
    }

    #[test]
    fn a_setting_counts_for_each_resource_that_it_can_reach() {
        let (off, none) = (meta("is-managed", "false"), String::new());
        for (in_group, in_c, in_defaults, expected) in [
            (&off, "", &none, "a b"),
            (&meta("maintenance", "true"), "", &none, "a b"),
            (&meta("maintenance", "false"), "", &none, ""),
            (&meta("is-managed", "true"), "", &none, ""),
            (&off, "<meta_attributes id-ref='m'/>", &none, "a b c"),
            (
                &off,
                "<meta_attributes id='n'><nvpair id-ref='p'/></meta_attributes>",
                &none,
                "a b c",
            ),
            (&none, "", &off, "a b c"),
        ] {
            let found = read(&format!(
                "<resources><group id='g'>{in_group}<primitive id='a'/><primitive id='b'/></group>\
                 <primitive id='c'>{in_c}</primitive></resources>\
                 <rsc_defaults>{in_defaults}</rsc_defaults>"
            ));
            let ids: Vec<&str> = found.resources().collect();
            assert_eq!(ids.join(" "), expected, "{in_group} {in_c} {in_defaults}");
        }
    }

    #[test]
    fn the_attribute_of_a_node_counts_only_for_that_node() {
        let found = read(
            "<nodes><node id='far' uname='far'><instance_attributes id='i'>\
             <nvpair id='p' name='maintenance' value='on'/></instance_attributes></node>\
             <node id='near' uname='near'/></nodes><resources><primitive id='a'/></resources>",
        );
        assert!(found.has_node("far") && !found.has_node("near") && !found.has_resource("a"));
    }
}

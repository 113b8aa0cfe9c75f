//! Determines the minimum schema that a configuration requires.
//!
//! Systole validates all schemas with one grammar, but other tools validate a CIB against the
//! schema that it declares.

use crate::tree::Element;

use super::rank_of;

/// An element, attribute or attribute value that older schemas lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// The first schema that supports the feature.
    pub schema: &'static str,
    element: &'static str,
    attribute: Option<&'static str>,
    /// The attribute values that older schemas lack. An empty list matches any value.
    values: &'static [&'static str],
}

impl Feature {
    fn is_used_by(&self, element: &Element) -> bool {
        self.element == element.name()
            && self.attribute.is_none_or(|name| {
                element
                    .get(name)
                    .is_some_and(|value| self.values.is_empty() || self.values.contains(&value))
            })
    }
}

const fn element(schema: &'static str, element: &'static str) -> Feature {
    Feature { schema, element, attribute: None, values: &[] }
}

const fn attribute(schema: &'static str, element: &'static str, name: &'static str) -> Feature {
    Feature { schema, element, attribute: Some(name), values: &[] }
}

const fn value(
    schema: &'static str,
    element: &'static str,
    name: &'static str,
    values: &'static [&'static str],
) -> Feature {
    Feature { schema, element, attribute: Some(name), values }
}

const NEW_ROLES: &[&str] = &["Promoted", "Unpromoted"];

/// The schema-dependent features, newest first.
const FEATURES: &[Feature] = &[
    attribute("pacemaker-3.9", "date_spec", "seconds"),
    attribute("pacemaker-3.9", "date_spec", "minutes"),
    attribute("pacemaker-3.9", "date_spec", "yeardays"),
    attribute("pacemaker-3.9", "duration", "seconds"),
    attribute("pacemaker-3.9", "duration", "minutes"),
    attribute("pacemaker-3.9", "duration", "days"),
    attribute("pacemaker-3.8", "acl_target", "name"),
    attribute("pacemaker-3.8", "acl_group", "name"),
    value("pacemaker-3.7", "op", "role", NEW_ROLES),
    value("pacemaker-3.7", "resource_set", "role", NEW_ROLES),
    value("pacemaker-3.7", "rsc_location", "role", NEW_ROLES),
    value("pacemaker-3.7", "rsc_colocation", "rsc-role", NEW_ROLES),
    value("pacemaker-3.7", "rsc_colocation", "with-rsc-role", NEW_ROLES),
    value("pacemaker-3.7", "rsc_ticket", "rsc-role", NEW_ROLES),
    attribute("pacemaker-3.6", "rsc_colocation", "influence"),
    value("pacemaker-3.5", "expression", "type", &["integer"]),
    element("pacemaker-3.4", "rsc_expression"),
    element("pacemaker-3.4", "op_expression"),
    value("pacemaker-3.4", "op", "on-fail", &["demote"]),
    element("pacemaker-3.2", "podman"),
    attribute("pacemaker-3.0", "docker", "promoted-max"),
    attribute("pacemaker-3.0", "rkt", "promoted-max"),
    attribute("pacemaker-3.0", "network", "add-host"),
    attribute("pacemaker-3.0", "resource_set", "kind"),
    element("pacemaker-2.10", "select"),
    element("pacemaker-2.10", "rkt"),
    attribute("pacemaker-2.9", "expression", "value-source"),
    element("pacemaker-2.8", "bundle"),
    value("pacemaker-2.7", "template", "class", &["service", "systemd", "nagios"]),
    attribute("pacemaker-2.6", "rsc_location", "rsc-pattern"),
    element("pacemaker-2.5", "alert"),
    attribute("pacemaker-2.4", "fencing-level", "target-attribute"),
    attribute("pacemaker-2.3", "rsc_order", "require-all"),
    attribute("pacemaker-2.2", "rsc_location", "resource-discovery"),
    attribute("pacemaker-2.1", "resource_set", "ordering"),
    element("pacemaker-2.0", "acl_target"),
    element("pacemaker-2.0", "acl_group"),
    element("pacemaker-2.0", "acl_permission"),
    element("pacemaker-1.3", "tag"),
    value("pacemaker-1.3", "node", "type", &["remote"]),
    attribute("pacemaker-1.3", "nvpair", "id-ref"),
    element("pacemaker-1.2", "acl_user"),
    element("pacemaker-1.2", "acl_role"),
    element("pacemaker-1.2", "fencing-level"),
    element("pacemaker-1.2", "rsc_ticket"),
    element("pacemaker-1.2", "template"),
    element("pacemaker-1.2", "utilization"),
    attribute("pacemaker-1.2", "primitive", "template"),
    value("pacemaker-1.2", "primitive", "class", &["service", "systemd", "nagios"]),
    attribute("pacemaker-1.2", "resource_set", "require-all"),
    attribute("pacemaker-1.2", "rsc_location", "role"),
    attribute("pacemaker-1.2", "node", "score"),
    value("pacemaker-1.2", "op", "on-fail", &["restart-container"]),
    element("pacemaker-1.2", "fencing-topology"),
];

/// Of the features that the CIB uses, returns the one that requires the newest schema, or `None` if
/// the oldest schema suffices.
pub fn newest_feature(document: &Element) -> Option<&'static Feature> {
    let used = document
        .child("configuration")
        .into_iter()
        .flat_map(Element::descendants)
        .filter_map(|element| FEATURES.iter().find(|feature| feature.is_used_by(element)));
    used.max_by_key(|feature| rank_of(feature.schema))
}

//! Detects CIB changes that are allowed without quorum: standby and maintenance settings.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

const NODE_SETTINGS: [&str; 2] = ["standby", "maintenance"];
const CLUSTER_SETTINGS: [&str; 1] = ["maintenance-mode"];

/// A node name (empty for the whole cluster) and the name of a setting.
type Subject = (String, String);

/// A change to one standby or maintenance setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The node name, or an empty string for a cluster property.
    pub node: String,
    /// `standby`, `maintenance` or `maintenance-mode`.
    pub name: String,
    /// The new value, or `None` if the setting is removed.
    pub value: Option<String>,
}

/// Returns the standby and maintenance changes between two CIBs, or `None` if anything else in the
/// configuration differs.
pub fn decisions(before: &Element, after: &Element) -> Option<Vec<Decision>> {
    let ((rest, old), (other_rest, new)) = (split_settings(before), split_settings(after));
    if rest != other_rest {
        return None;
    }
    let subjects: BTreeSet<&Subject> = old.keys().chain(new.keys()).collect();
    let changed = subjects.into_iter().filter(|subject| old.get(*subject) != new.get(*subject));
    let decision = |subject: &Subject| Decision {
        node: subject.0.clone(),
        name: subject.1.clone(),
        value: new.get(subject).cloned(),
    };
    Some(changed.map(decision).collect())
}

/// Extracts the standby and maintenance settings. Returns the remaining configuration and the
/// settings.
fn split_settings(document: &Element) -> (Element, BTreeMap<Subject, String>) {
    let mut rest = document.child("configuration").cloned().unwrap_or_default();
    let mut found = BTreeMap::new();
    if let Some(properties) = rest.child_mut("crm_config") {
        extract_settings(properties, "", "cluster_property_set", &CLUSTER_SETTINGS, &mut found);
    }
    let nodes = rest.child_mut("nodes").into_iter().flat_map(Element::children_mut);
    for node in nodes {
        let name = node.get("uname").unwrap_or_default().to_owned();
        extract_settings(node, &name, "instance_attributes", &NODE_SETTINGS, &mut found);
    }
    (rest, found)
}

fn extract_settings(
    parent: &mut Element,
    node: &str,
    kind: &str,
    names: &[&str],
    found: &mut BTreeMap<Subject, String>,
) {
    let is_set = |set: &Element| set.name() == kind && set.child("rule").is_none();
    for set in parent.children_mut().filter(|set| is_set(set)) {
        set.retain_children(|pair| {
            let name = pair.get("name").filter(|name| names.contains(name));
            if let Some(name) = name {
                let value = pair.get("value").unwrap_or_default().to_owned();
                found.entry((node.to_owned(), name.to_owned())).or_insert(value);
            }
            name.is_none()
        });
    }
    parent.retain_children(|set| !is_set(set) || set.children().next().is_some());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(properties: &str, attributes: &str) -> Element {
        let set = |kind: &str, pairs: &str| match pairs {
            "" => String::new(),
            pairs => format!("<{kind} id=\"{kind}\">{pairs}</{kind}>"),
        };
        cib::parse(&format!(
            "<cib><configuration><crm_config>{}</crm_config><nodes><node id=\"1\" uname=\"ser1\">{}</node>\
             </nodes></configuration></cib>",
            set("cluster_property_set", properties),
            set("instance_attributes", attributes)
        ))
        .unwrap()
    }

    #[test]
    fn only_standby_and_maintenance_changes_count_as_decisions() {
        let standby = r#"<nvpair id="s" name="standby" value="on"/>"#;
        let mode = r#"<nvpair id="m" name="maintenance-mode" value="true"/>"#;
        let other = r#"<nvpair id="o" name="no-quorum-policy" value="ignore"/>"#;
        let none = document("", "");
        let decision = |node: &str, name: &str, value: Option<&str>| Decision {
            node: node.into(),
            name: name.into(),
            value: value.map(str::to_owned),
        };
        let on = decision("ser1", "standby", Some("on"));
        assert_eq!(decisions(&none, &document("", standby)), Some(vec![on.clone()]));
        let off = decision("ser1", "standby", None);
        assert_eq!(decisions(&document("", standby), &none), Some(vec![off]));
        let whole = decision("", "maintenance-mode", Some("true"));
        assert_eq!(decisions(&none, &document(mode, standby)), Some(vec![whole, on]));
        assert_eq!(decisions(&none, &none), Some(Vec::new()));
        assert_eq!(decisions(&none, &document(other, standby)), None);
        assert_eq!(decisions(&none, &document(&[mode, other].concat(), "")), None);
    }
}

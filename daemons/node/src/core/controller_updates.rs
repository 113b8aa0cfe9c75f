//! The configuration updates that the controller makes automatically: versions, names and node
//! entries.

use cib::Element;
use crmd::core::interface::RequiredEntry;

/// The ID of the default cluster property set, which takes precedence over all others.
pub(super) const BOOTSTRAP: &str = "cib-bootstrap-options";

/// Applies a controller update to the CIB. Applying it twice has no further effect.
pub(super) fn apply_update(document: &mut Element, update: &RequiredEntry) {
    let configuration = document.child_or_insert("configuration");
    match update {
        RequiredEntry::Property { name, value } => {
            let crm_config = configuration.child_or_insert("crm_config");
            if crm_config.find_id(BOOTSTRAP).is_none() {
                crm_config.push(Element::new("cluster_property_set").with("id", BOOTSTRAP));
            }
            let Some(set) = crm_config.find_id_mut(BOOTSTRAP) else { return };
            if let Some(pair) = set.children_mut().find(|pair| pair.get("name") == Some(name)) {
                pair.set("value", value.as_str());
                return;
            }
            set.push(
                Element::new("nvpair")
                    .with("id", format!("{BOOTSTRAP}-{name}"))
                    .with("name", name.as_str())
                    .with("value", value.as_str()),
            );
        }
        RequiredEntry::Node { id, name } => {
            name_node(configuration.child_or_insert("nodes"), &id.to_string(), name.as_str());
        }
    }
}

/// Ensures that exactly one node entry has `name`, and that it has this `id`. An imported CIB may
/// have other IDs, such as Heartbeat's names or UUIDs.
fn name_node(nodes: &mut Element, id: &str, name: &str) {
    let is_named = |node: &Element| {
        node.get("type") != Some("remote")
            && node.get("uname").is_some_and(|other| other.eq_ignore_ascii_case(name))
    };
    if nodes.find_id(id).is_none()
        && let Some(node) = nodes.children_mut().find(|node| is_named(node))
    {
        node.set("id", id);
    }
    nodes.retain_children(|node| node.id() == Some(id) || !is_named(node));
    if nodes.find_id(id).is_none() {
        nodes.push(Element::new("node").with("id", id));
    }
    if let Some(node) = nodes.children_mut().find(|node| node.id() == Some(id)) {
        node.set("uname", name);
    }
}

/// Returns `true` if the CIB is still at the initial version of a new cluster.
pub(crate) fn is_untouched(document: &Element) -> bool {
    document.get("epoch") == Some("0") && document.get("admin_epoch") == Some("0")
}

/// Sets the current schema on a CIB that is still at its initial version.
pub(super) fn set_initial_schema(document: &mut Element) {
    if is_untouched(document) {
        document.set("validate-with", cib::upgrade::CURRENT);
    }
}

/// Copies the restored configuration `seed` into a CIB that is still at its initial version.
pub(super) fn restore(document: &mut Element, seed: &Element) {
    if !is_untouched(document) {
        return;
    }
    let Some(configuration) = seed.child("configuration") else { return };
    *document.child_or_insert("configuration") = configuration.clone();
    // Pacemaker 2 refuses a newer schema or feature set, which would close the way back.
    for name in ["validate-with", "crm_feature_set"] {
        if let Some(value) = seed.get(name) {
            document.set(name, value);
        }
    }
}

/// Replaces the configuration and version of `document` with those of the imported CIB `found`.
/// Existing cluster properties and node attributes are reapplied on top.
pub(super) fn adopt(document: &mut Element, found: &Element) {
    let before = document.child("configuration").cloned().unwrap_or_default();
    *document = found.clone();
    document.retain_children(|child| child.name() == "configuration");
    let properties = before.child("crm_config").into_iter().flat_map(Element::children);
    for pair in properties.flat_map(Element::children) {
        if let (Some(name), Some(value)) = (pair.get("name"), pair.get("value")) {
            apply_update(
                document,
                &RequiredEntry::Property { name: name.to_owned(), value: value.to_owned() },
            );
        }
    }
    let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
    for node in before.child("nodes").into_iter().flat_map(Element::children) {
        let (Some(id), Some(name)) = (node.id(), node.get("uname")) else { continue };
        name_node(nodes, id, name);
        let Some(known) = nodes.children_mut().find(|known| known.id() == Some(id)) else {
            continue;
        };
        for set in node.children() {
            let Some(into) = known.children_mut().find(|other| other.name() == set.name()) else {
                known.push(set.clone());
                continue;
            };
            for pair in set.children() {
                into.retain_children(|other| other.get("name") != pair.get("name"));
                into.push(pair.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::NodeId;

    #[test]
    fn applying_a_required_entry_is_idempotent() {
        let mut document = crate::core::store::empty_document();
        let property = RequiredEntry::Property { name: "cluster-name".into(), value: "c".into() };
        let node = RequiredEntry::Node { id: NodeId(1), name: "ser1".into() };
        apply_update(&mut document, &property);
        apply_update(&mut document, &node);
        let once = document.clone();
        apply_update(&mut document, &property);
        apply_update(&mut document, &node);
        assert_eq!(once, document);
        let pair = document.find_id("cib-bootstrap-options-cluster-name").unwrap();
        assert_eq!(pair.get("value"), Some("c"));
    }

    #[test]
    fn a_node_from_an_imported_configuration_gets_its_current_id() {
        let mut document = cib::parse(
            r#"<cib><configuration><nodes>
                <node id="ser1" uname="SER1"><instance_attributes id="ser1-a"/></node>
                <node id="ser2" uname="ser2" type="normal"/><node id="2" uname="ser2"/>
                <node id="ser3" uname="ser3" type="remote"/>
            </nodes></configuration></cib>"#,
        )
        .unwrap();
        for (id, name) in [(1, "ser1"), (2, "ser2")] {
            apply_update(&mut document, &RequiredEntry::Node { id: NodeId(id), name: name.into() });
        }
        let nodes = document.at(&["configuration", "nodes"]).unwrap();
        let ids: Vec<_> = nodes.children().filter_map(Element::id).collect();
        assert_eq!(ids, ["1", "2", "ser3"]);
        assert!(document.find_id("ser1-a").is_some(), "it keeps its attributes");
        assert_eq!(document.find_id("1").unwrap().get("uname"), Some("ser1"));
    }

    #[test]
    fn a_restored_configuration_keeps_its_nodes_and_merges_interim_settings() {
        let mut document = crate::core::store::empty_document();
        apply_update(
            &mut document,
            &RequiredEntry::Property { name: "cluster-name".into(), value: "c".into() },
        );
        apply_update(&mut document, &RequiredEntry::Node { id: NodeId(1), name: "ser1".into() });
        apply_update(&mut document, &RequiredEntry::Node { id: NodeId(2), name: "ser2".into() });
        let standby = |set: &str, value: &str| {
            format!(
                "<instance_attributes id=\"{set}\"><nvpair id=\"{set}-s\" name=\"standby\" \
                 value=\"{value}\"/></instance_attributes>"
            )
        };
        document.find_id_mut("1").unwrap().push(cib::parse(&standby("nodes-1", "on")).unwrap());
        let found = cib::parse(&format!(
            "<cib epoch=\"40\" admin_epoch=\"1\"><configuration><crm_config><cluster_property_set \
             id=\"mine\"><nvpair id=\"m\" name=\"stonith-enabled\" value=\"false\"/>\
             </cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"old\">{}</node>\
             <node id=\"x-y\" uname=\"SER2\"/></nodes>\
             </configuration><status><node_state id=\"1\"/></status></cib>",
            standby("a", "off")
                .replace("/></i", "/><nvpair id=\"r\" name=\"rack\" value=\"7\"/></i")
        ));
        adopt(&mut document, &found.unwrap());
        assert_eq!((document.get("admin_epoch"), document.get("epoch")), (Some("1"), Some("40")));
        assert!(document.child("status").is_none() && document.find_id("m").is_some());
        assert!(document.find_id("cib-bootstrap-options-cluster-name").is_some());
        let node = document.find_id("1").unwrap();
        assert_eq!(node.get("uname"), Some("ser1"));
        assert!(node.find_id("r").is_some() && node.find_id("a-s").is_none());
        assert_eq!(node.find_id("nodes-1-s").unwrap().get("value"), Some("on"));
        assert!(document.find_id("2").is_some() && document.find_id("x-y").is_none());
    }

    #[test]
    fn a_restore_replaces_only_an_unmodified_document() {
        let seed = cib::parse(
            r#"<cib epoch="7" admin_epoch="0" num_updates="0" validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><resources><primitive id="A"/></resources></configuration></cib>"#,
        )
        .unwrap();
        let mut document = crate::core::store::empty_document();
        restore(&mut document, &seed);
        assert!(document.find_id("A").is_some());
        assert_eq!(document.get("epoch"), Some("0"), "versions are the log's");
        assert_eq!(document.get("validate-with"), Some("pacemaker-3.9"));
        assert_eq!(document.get("crm_feature_set"), Some("3.16.1"));
        let mut changed = crate::core::store::empty_document();
        changed.set("epoch", "1");
        restore(&mut changed, &seed);
        assert!(changed.find_id("A").is_none());
    }
}

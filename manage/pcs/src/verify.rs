//! Semantic checks for a CIB that is valid according to the schema.

use std::borrow::Cow;

use cib::validate::{self, Level};
use cib::{Element, upgrade};

use crate::{property, resource};

/// Returns one message for each problem that prevents the configuration from working.
pub fn problems(cib: &Element) -> Vec<String> {
    // The cluster upgrades a CIB with an old schema before using it, so check the upgraded form.
    let current = upgrade::to_third_generation(cib).unwrap_or(Cow::Borrowed(cib));
    let findings = validate::sense(&current).into_iter();
    let mut problems: Vec<String> =
        findings.filter(|one| one.level == Level::Error).map(|one| one.what()).collect();
    problems.extend(pengine::NameConflict::all(&current).map(|conflict| conflict.to_string()));
    for bundle in cib
        .at(&["configuration", "resources"])
        .into_iter()
        .flat_map(|resources| resources.children_named("bundle"))
    {
        let network = bundle.child("network");
        let reachable = network
            .is_some_and(|n| n.get("ip-range-start").is_some() || n.get("control-port").is_some());
        if resource::members(bundle).next().is_some() && !reachable {
            problems.push(format!(
                "Bundle '{}' has a resource but no address and no control port to reach it",
                bundle.id().unwrap_or_default()
            ));
        }
    }
    problems
}

/// Cluster properties that are no longer allowed in a CIB.
const OBSOLETE: [&str; 3] =
    ["default-action-timeout", "default-resource-stickiness", "is-managed-default"];

/// Returns one message for each obsolete cluster property that the CIB sets.
pub fn obsolete_properties(cib: &Element) -> Vec<String> {
    OBSOLETE
        .iter()
        .filter(|name| property::value(cib, name).is_some())
        .map(|name| {
            format!(
                "the property '{name}' is no longer supported; use 'pcs resource defaults update'"
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn ignored_settings_and_startup_blockers_are_reported() {
        let cib = cib::parse(
            r#"<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/>
            </cluster_property_set></crm_config><resources><primitive id="A"><meta_attributes id="m">
            <nvpair id="t" name="target-role" value="Stoped"/></meta_attributes></primitive></resources>
            <constraints><rsc_location id="l" rsc="B" node="n"/></constraints></configuration></cib>"#,
        )
        .unwrap();
        let found = super::problems(&cib);
        assert!(found[0].starts_with("Ignoring 'target-role' for A because 'Stoped'"), "{found:?}");
        assert!(found[1].starts_with("`rsc` of <rsc_location id=\"l\"> is `B`"), "{found:?}");
        assert_eq!(found.len(), 2);
        let mut fenced = cib;
        fenced
            .at_mut(&["configuration"])
            .unwrap()
            .retain_children(|child| child.name() != "crm_config");
        assert!(super::problems(&fenced)[0].contains("no STONITH resources have been defined"));
    }
}

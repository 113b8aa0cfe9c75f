//! Finds the parts of a configuration that older versions cannot run.

use std::collections::{BTreeMap, BTreeSet};

use model::feature::{Feature, Levels, Refusal};

use crate::Element;

/// One use of a feature in a configuration.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Use {
    pub feature: Feature,
    /// The ID of the resource or constraint, or the name of the guest node or property.
    pub subject: String,
}

/// The reason why a change may not add a use of a feature.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{subject}' cannot be configured: {refusal}")]
pub struct Unsupported {
    pub subject: String,
    pub refusal: Refusal,
}

/// Checks that the cluster has the features of all `uses`.
///
/// # Errors
/// Returns the first use that is refused.
pub fn require(levels: &Levels, uses: impl IntoIterator<Item = Use>) -> Result<(), Unsupported> {
    uses.into_iter().try_for_each(|Use { feature, subject }| {
        levels.require(feature).map_err(|refusal| Unsupported { subject, refusal })
    })
}

/// Returns the uses in the CIB `after` that `before` does not have.
pub fn added(before: &Element, after: &Element) -> BTreeSet<Use> {
    let all = used(after);
    if all.is_empty() { all } else { &all - &used(before) }
}

/// Returns all uses of features in a CIB.
pub fn used(cib: &Element) -> BTreeSet<Use> {
    let section = |name| cib.at(&["configuration", name]).into_iter().flat_map(Element::children);
    let templates: BTreeMap<&str, &Element> = section("resources")
        .filter(|one| one.name() == "template")
        .filter_map(|one| Some((one.id()?, one)))
        .collect();
    let mut all = BTreeSet::new();
    let mut add = |feature: Feature, subject: Option<&str>| {
        all.insert(Use { feature, subject: subject.unwrap_or_default().to_owned() });
    };
    for element in section("resources").flat_map(Element::descendants) {
        match element.name() {
            "bundle" => add(Feature::Bundles, element.id()),
            "primitive" => {
                let template = element.get("template").and_then(|id| templates.get(id).copied());
                if let Some(feature) = agent_feature(element, template) {
                    add(feature, element.id());
                }
            }
            "meta_attributes" => {
                for (_, node) in pairs(element).filter(|(name, _)| *name == "remote-node") {
                    add(Feature::GuestNodes, Some(node));
                }
            }
            _ => {}
        }
    }
    for constraint in section("constraints").filter(|one| one.name() == "rsc_ticket") {
        add(Feature::Tickets, constraint.id());
    }
    for (name, value) in section("crm_config").flat_map(pairs) {
        if name == "shutdown-lock" && model::is_true(value) {
            add(Feature::ShutdownLocks, Some(name));
        }
    }
    all
}

/// Returns the names and values in a set of attributes, unless the value is empty.
fn pairs(set: &Element) -> impl Iterator<Item = (&str, &str)> {
    let all = set.children().filter_map(|pair| pair.get("name").zip(pair.get("value")));
    all.filter(|(_, value)| !value.is_empty())
}

/// Returns the feature that the agent of a primitive needs with its parameters.
fn agent_feature(primitive: &Element, template: Option<&Element>) -> Option<Feature> {
    let agent = template.unwrap_or(primitive);
    let has = |is_newer: fn(&str, &str) -> bool| {
        let own = primitive.children_named("instance_attributes");
        let inherited =
            template.into_iter().flat_map(|one| one.children_named("instance_attributes"));
        own.chain(inherited).flat_map(pairs).any(|(name, value)| is_newer(name, value.trim()))
    };
    match (agent.get("provider")?, agent.get("type")?) {
        ("pacemaker", "remote") => Some(Feature::RemoteNodes),
        ("pacemaker", "controld") => Some(Feature::Lockspaces),
        ("systole", "vrrp" | "route" | "script") => Some(Feature::ImportAgents),
        ("systole", "check") if has(is_newer_in_check) => Some(Feature::CheckOptions),
        ("systole", "director") if has(has_all_ports) => Some(Feature::DirectorAllPorts),
        ("systole", "director") if has(is_newer_in_director) => Some(Feature::DirectorOptions),
        _ => None,
    }
}

fn is_newer_in_check(name: &str, value: &str) -> bool {
    let has_group = name == "user" && value.contains(char::is_whitespace);
    matches!(name, "interface" | "process") || has_group || value.starts_with('@')
}

fn has_all_ports(name: &str, value: &str) -> bool {
    name == "virtual" && value.split_whitespace().any(|address| address.ends_with(":0"))
}

fn is_newer_in_director(name: &str, value: &str) -> bool {
    match name {
        "status" => value.contains(['-', ',']),
        "check" => is_newer_check(value, value.contains(char::is_whitespace)),
        "quorum_up" | "quorum_down" => value.starts_with("exec:"),
        // A server's own check ends at the first blank without a backslash before it.
        "server" => value.split(",check=").skip(1).any(|check| {
            let first = check.split(char::is_whitespace).next().unwrap_or_default();
            is_newer_check(first, first.ends_with('\\'))
        }),
        _ => false,
    }
}

fn is_newer_check(check: &str, has_options: bool) -> bool {
    let kind = check.split(':').next().unwrap_or_default();
    kind == "exec" || (has_options && matches!(kind, "http" | "https" | "dns"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib(sections: &str) -> Element {
        crate::parse(&format!("<cib><configuration>{sections}</configuration></cib>")).unwrap()
    }

    fn features(sections: &str) -> Vec<Feature> {
        used(&cib(sections)).into_iter().map(|one| one.feature).collect()
    }

    fn primitive(id: &str, agent: &str, name: &str, value: &str) -> String {
        let (provider, kind) = agent.split_once(':').unwrap();
        format!(
            "<primitive id='{id}' class='ocf' provider='{provider}' type='{kind}'>\
             <instance_attributes><nvpair name='{name}' value='{value}'/></instance_attributes>\
             </primitive>"
        )
    }

    #[test]
    fn agents_and_their_newer_options_are_found() {
        let (check, director) = (Some(Feature::CheckOptions), Some(Feature::DirectorOptions));
        for (agent, name, value, expected) in [
            ("pacemaker:remote", "server", "a", Some(Feature::RemoteNodes)),
            ("pacemaker:controld", "args", "", Some(Feature::Lockspaces)),
            ("systole:vrrp", "priority", "1", Some(Feature::ImportAgents)),
            ("heartbeat:Dummy", "interface", "eth0", None),
            ("systole:check", "command", "test -e /a", None),
            ("systole:check", "command", "@n1=true", check),
            ("systole:check", "interface", "eth0", check),
            ("systole:director", "virtual", "10.0.0.9:80", None),
            ("systole:director", "virtual", "10.0.0.9:0", Some(Feature::DirectorAllPorts)),
            ("systole:director", "status", "200", None),
            ("systole:director", "status", "200-299", director),
            ("systole:director", "check", "command:test -e /a", None),
            ("systole:director", "check", "http:/a follow=yes", director),
            ("systole:director", "server", "10.0.0.1,check=http:/a 10.0.0.2", None),
            ("systole:director", "server", r"10.0.0.1,check=dns:a\ type=MX", director),
            ("systole:director", "server", "10.0.0.1 10.0.0.2,check=exec:/a", director),
        ] {
            let clone = format!("<clone id='c'>{}</clone>", primitive("a", agent, name, value));
            let found = features(&format!("<resources>{clone}</resources>"));
            assert_eq!(found, Vec::from_iter(expected), "{agent} {name}={value}");
        }
    }

    #[test]
    fn guests_bundles_templates_constraints_and_properties_are_found() {
        use Feature::{Bundles, GuestNodes, RemoteNodes, ShutdownLocks, Tickets};
        let found = features(
            "<crm_config><cluster_property_set><nvpair name='shutdown-lock' value='on'/>\
             </cluster_property_set></crm_config><resources><bundle id='b'/>\
             <template id='t' class='ocf' provider='pacemaker' type='remote'/>\
             <primitive id='far' template='t'/><primitive id='vm'><meta_attributes>\
             <nvpair name='remote-node' value='inner'/></meta_attributes></primitive></resources>\
             <constraints><rsc_ticket id='k'/></constraints>",
        );
        assert_eq!(found, [Tickets, RemoteNodes, GuestNodes, Bundles, ShutdownLocks]);
    }

    #[test]
    fn only_a_new_subject_is_an_added_use() {
        let with = |remotes: &[(&str, &str)]| {
            let all =
                remotes.iter().map(|(id, at)| primitive(id, "pacemaker:remote", "server", at));
            cib(&format!("<resources>{}</resources>", all.collect::<String>()))
        };
        let before = with(&[("a", "old"), ("b", "old")]);
        assert!(added(&before, &with(&[("a", "new")])).is_empty());
        let new = Use { feature: Feature::RemoteNodes, subject: "c".to_owned() };
        assert_eq!(added(&before, &with(&[("a", "old"), ("c", "old")])), BTreeSet::from([new]));
    }
}

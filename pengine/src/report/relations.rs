//! Divides the resources of a configuration into sets whose actions can depend on each other.
//!
//! Two resources are related if a group, clone, bundle, container, order, colocation or shared
//! capacity connects them, directly or through others. Rules are not evaluated, so a connection
//! that holds at any time counts.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

use super::links::{Links, constraints, referenced_ids};
use crate::read::remote_names::{ids_within, remote_nodes};

/// The sets of related resources. A resource is named by the ID of its operation history, without
/// an instance number.
#[derive(Clone, Debug, Default)]
pub struct Relations {
    sets: Vec<Vec<String>>,
    set_of: BTreeMap<String, usize>,
}

impl Relations {
    /// Reads the relations from a CIB.
    pub fn of(document: &Element) -> Self {
        let upgraded = cib::upgrade::to_third_generation(document);
        let document = &*upgraded.unwrap_or(Cow::Borrowed(document));
        let guests = remote_nodes(document);
        let Some(mut links) = Links::unlinked(document) else { return Self::default() };
        let mut ids: Vec<_> = links.outermost.iter().map(|top| ids_within(document, top)).collect();
        for (connection, container) in &guests {
            let place = container.as_ref().and_then(|id| links.place.get(id.as_str())).copied();
            if let Some(place) = place.filter(|_| !links.place.contains_key(connection.as_str())) {
                links.place.insert(connection.as_str(), place);
                ids[place].push(connection.to_string());
            }
        }
        for one in constraints(document) {
            if matches!(one.name(), "rsc_order" | "rsc_colocation") {
                links.link(named_by(document, &links, one));
            }
        }
        link_containers(&mut links);
        if has_capacities(document) {
            let users = links.outermost.iter().filter(|top| has_utilization(top));
            links.link(users.filter_map(|top| top.id()).flat_map(|id| links.places(id)).collect());
        }
        let mut relations = Self::default();
        let mut open: BTreeSet<usize> = links.place.values().copied().collect();
        while let Some(first) = open.pop_first() {
            let mut set = Vec::new();
            for place in links.with_linked(BTreeSet::from([first])) {
                open.remove(&place);
                set.append(&mut ids[place]);
            }
            let number = relations.sets.len();
            relations.set_of.extend(set.iter().map(|id| (id.clone(), number)));
            relations.sets.push(set);
        }
        relations
    }

    /// Returns the set that contains `id`. It is empty if the resource is not configured.
    pub fn set_of(&self, id: &str) -> &[String] {
        self.set_of.get(id).map_or(&[], |at| &self.sets[*at])
    }
}

/// Returns the history IDs of all parts of the top-level resources that `constraints` name.
pub fn constrained_by(document: &Element, constraints: &[&Element]) -> BTreeSet<String> {
    let Some(links) = constraints.first().and_then(|_| Links::unlinked(document)) else {
        return BTreeSet::new();
    };
    let places = constraints.iter().flat_map(|one| named_by(document, &links, one));
    places.flat_map(|place| ids_within(document, links.outermost[place])).collect()
}

/// Returns the history IDs of the resources for which `allow-migrate` may be true. A setting in the
/// defaults or in a template counts for all resources but clones and bundles.
pub fn migratable(document: &Element) -> Vec<String> {
    let Some(configuration) = document.child("configuration") else { return Vec::new() };
    let allows = |part: &Element| values(part.descendants(), "allow-migrate").any(model::is_true);
    let resources = configuration.child("resources").filter(|_| allows(configuration));
    let all = || resources.into_iter().flat_map(Element::children);
    let templates = all().filter(|one| one.name() == "template");
    let is_general = templates.chain(configuration.child("rsc_defaults")).any(allows);
    let refers = |top: &Element| top.descendants().any(|one| one.get("id-ref").is_some());
    all()
        .filter(|top| {
            matches!(top.name(), "primitive" | "group")
                && (is_general || allows(top) || refers(top))
        })
        .flat_map(|top| ids_within(document, top))
        .collect()
}

/// Returns the top-level resources of a constraint, including those of the sets that it refers to.
fn named_by(document: &Element, links: &Links<'_>, constraint: &Element) -> BTreeSet<usize> {
    let sets = constraint.children_named("resource_set");
    let shared = sets.filter_map(|set| document.find_id(set.get("id-ref")?));
    let shared = shared.flat_map(Element::children).filter_map(Element::id);
    referenced_ids(constraint).chain(shared).flat_map(|id| links.places(id)).collect()
}

/// Connects each resource that has the meta attribute `container` with that container.
fn link_containers(links: &mut Links<'_>) {
    for top in links.outermost.clone() {
        let meta = top.descendants().filter(|one| one.name() == "meta_attributes");
        for container in values(meta.flat_map(Element::children), "container") {
            let both = top.id().into_iter().chain([container]);
            links.link(both.flat_map(|id| links.places(id)).collect());
        }
    }
}

fn has_capacities(document: &Element) -> bool {
    let properties = document.at(&["configuration", "crm_config"]).into_iter();
    values(properties.flat_map(Element::descendants), "placement-strategy")
        .any(|strategy| !strategy.eq_ignore_ascii_case("default"))
}

fn has_utilization(resource: &Element) -> bool {
    let mut sets = resource.descendants().filter(|one| one.name() == "utilization");
    sets.any(|set| set.get("id-ref").is_some() || set.child("nvpair").is_some())
}

fn values<'a>(
    pairs: impl Iterator<Item = &'a Element>,
    name: &'a str,
) -> impl Iterator<Item = &'a str> {
    pairs.filter(move |pair| pair.get("name") == Some(name)).filter_map(|pair| pair.get("value"))
}

#[cfg(test)]
mod tests {
    use super::Relations;

    const THREE: &str = "<primitive id='a'/><primitive id='b'/><primitive id='c'/>";

    fn related_to_a(strategy: &str, resources: &str, constraints: &str) -> String {
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='s'>\
             <nvpair id='p' name='placement-strategy' value='{strategy}'/></cluster_property_set>\
             </crm_config><resources>{resources}</resources><constraints>{constraints}</constraints>\
             <tags><tag id='tag'><obj_ref id='c'/></tag></tags></configuration></cib>"
        );
        Relations::of(&cib::parse(&text).unwrap()).set_of("a").join(" ")
    }

    #[test]
    fn orders_and_colocations_relate_resources_but_locations_do_not() {
        let location = "<rsc_location><resource_set id='ab'><resource_ref id='a'/>\
                        <resource_ref id='b'/></resource_set></rsc_location>";
        let shared = format!("{location}<rsc_order><resource_set id-ref='ab'/></rsc_order>");
        for (constraints, expected) in [
            (location, "a"),
            (&shared, "a b"),
            ("<rsc_order first='a' then='tag'/>", "a c"),
            ("<rsc_order first='a' then='b'/><rsc_colocation rsc='c' with-rsc='b'/>", "a b c"),
        ] {
            assert_eq!(related_to_a("default", THREE, constraints), expected, "{constraints}");
        }
    }

    #[test]
    fn collectives_and_containers_relate_their_parts() {
        let with_meta = |name: &str, value: &str| {
            format!(
                "<primitive id='a'><meta_attributes><nvpair name='{name}' value='{value}'/>\
                 </meta_attributes></primitive><primitive id='b'/>"
            )
        };
        let bundle = "<bundle id='x'><podman image='i'/><network control-port='9'/>\
                      <primitive id='a'/></bundle>";
        for (resources, expected) in [
            (format!("<clone id='k'><group id='g'>{THREE}</group></clone>"), "a b c"),
            (with_meta("container", "b"), "a b"),
            (with_meta("remote-node", "guest"), "a guest"),
            (bundle.to_owned(), "a x-podman-0 x-0"),
        ] {
            assert_eq!(related_to_a("default", &resources, ""), expected, "{resources}");
        }
    }

    #[test]
    fn utilization_relates_resources_only_with_a_placement_strategy() {
        let uses = "<utilization><nvpair name='cpu' value='1'/></utilization>";
        let resources = format!(
            "<template id='t'>{uses}</template><primitive id='a'>{uses}</primitive>\
             <primitive id='b'/><primitive id='c' template='t'/>"
        );
        assert_eq!(related_to_a("default", &resources, ""), "a");
        assert_eq!(related_to_a("balanced", &resources, ""), "a c");
    }
}

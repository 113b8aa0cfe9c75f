//! Three-way merge of concurrent CIB changes. The merge succeeds if the changes do not conflict.

use std::collections::BTreeMap;

use cib::{Element, patch};

/// The XML attributes whose value is the id of another element.
const LINKS: [&str; 7] = ["rsc", "with-rsc", "first", "then", "id-ref", "template", "devices"];

/// The elements whose `id` refers to another element.
const REFERENCES: [&str; 3] = ["obj_ref", "resource_ref", "role"];

/// The parts of the CIB that a change affects.
#[derive(Debug, Default)]
struct ChangeSet {
    /// The new value of each changed attribute, by element path and attribute name. `None` if the
    /// attribute is removed.
    attributes: BTreeMap<(String, String), Option<String>>,
    /// The paths of the deleted subtrees.
    deleted: Vec<String>,
    /// The paths of the created elements.
    created: Vec<String>,
    ids: Vec<String>,
    /// The ids that new or changed elements refer to.
    referred: Vec<String>,
    /// The paths of the elements whose children were reordered.
    reordered: Vec<String>,
}

impl ChangeSet {
    fn between(base: &Element, changed: &Element) -> Self {
        let mut touched = Self::default();
        for change in patch::diff_unversioned(base, changed).children_named("change") {
            touched.add(change);
        }
        touched
    }

    fn add(&mut self, change: &Element) {
        let path = change.get("path").unwrap_or_default().to_owned();
        match change.get("operation") {
            Some("delete") => self.deleted.push(path),
            Some("move") => self.reordered.push(parent(&path).to_owned()),
            Some("create") => {
                for element in change.children() {
                    self.created.push(format!("{path}/{}", step(element)));
                    for element in element.descendants() {
                        self.refer(element.attributes());
                        // Record the `id` of a reference element as a reference, because it names
                        // another element.
                        let list = if REFERENCES.contains(&element.name()) {
                            &mut self.referred
                        } else {
                            &mut self.ids
                        };
                        list.extend(element.id().map(str::to_owned));
                    }
                }
            }
            _ => {
                let list = change.child("change-list").into_iter();
                for one in list.flat_map(|list| list.children_named("change-attr")) {
                    let name = one.get("name").unwrap_or_default().to_owned();
                    let value = one.get("value").map(str::to_owned);
                    self.refer(value.as_deref().map(|value| (name.as_str(), value)).into_iter());
                    self.attributes.insert((path.clone(), name), value);
                }
            }
        }
    }

    fn refer<'a>(&mut self, attributes: impl Iterator<Item = (&'a str, &'a str)>) {
        let links = attributes.filter(|(name, _)| LINKS.contains(name));
        self.referred.extend(links.map(|(_, value)| value.to_owned()));
    }

    /// Returns all paths that the change affects.
    fn paths(&self) -> impl Iterator<Item = &str> {
        let attributes = self.attributes.keys().map(|(path, _)| path.as_str());
        let rest = self.deleted.iter().chain(&self.created).chain(&self.reordered);
        attributes.chain(rest.map(String::as_str))
    }
}

fn step(element: &Element) -> String {
    match element.id() {
        Some(id) => format!("{}[@id='{id}']", element.name()),
        None => element.name().to_owned(),
    }
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

fn is_in(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns a name for a path in messages: the innermost id, or else the last element name.
fn name_of(path: &str) -> String {
    path.rsplit('/')
        .find_map(|step| {
            let (_, id) = step.split_once("[@id='")?;
            Some(id.trim_end_matches("']").to_owned())
        })
        .unwrap_or_else(|| path.rsplit('/').next().unwrap_or_default().to_owned())
}

/// The elements that only hold other elements. If both changes create the same one, that is not a
/// conflict.
pub(crate) const CONTAINERS: [&str; 13] = [
    "acls",
    "alerts",
    "cluster_property_set",
    "constraints",
    "fencing-topology",
    "instance_attributes",
    "meta_attributes",
    "op_defaults",
    "operations",
    "resources",
    "rsc_defaults",
    "tags",
    "utilization",
];

fn matching_child<'a>(element: &'a Element, other: &Element) -> Option<&'a Element> {
    element.children().find(|c| c.name() == other.name() && c.id() == other.id())
}

/// Returns `base` plus an empty copy of each container element, such as `constraints`, that both
/// `ours` and `theirs` have added.
fn with_common_containers(base: &Element, ours: &Element, theirs: &Element) -> Element {
    let mut base = base.clone();
    for our in ours.children().filter(|child| CONTAINERS.contains(&child.name())) {
        let their = matching_child(theirs, our).filter(|their| their.same_attributes(our));
        if their.is_some() && matching_child(&base, our).is_none() {
            base.push(our.without_content());
        }
    }
    for child in base.children_mut() {
        if let (Some(our), Some(their)) =
            (matching_child(ours, child), matching_child(theirs, child))
        {
            *child = with_common_containers(child, our, their);
        }
    }
    base
}

/// Applies the change from `base` to `wanted` onto `now`, which is `base` with concurrent changes.
///
/// # Errors
/// Returns the names of the conflicting elements.
pub fn onto(base: &Element, wanted: &Element, now: &Element) -> Result<Element, Vec<String>> {
    let base = &with_common_containers(base, wanted, now);
    let (ours, theirs) = (ChangeSet::between(base, wanted), ChangeSet::between(base, now));
    let mut conflicts: Vec<String> = Vec::new();
    for (place, value) in &ours.attributes {
        // Ignore the root element, whose version counters are not a conflict.
        if place.0 != "/cib" && theirs.attributes.get(place).is_some_and(|other| other != value) {
            conflicts.push(name_of(&place.0));
        }
    }
    for (one, other) in [(&ours, &theirs), (&theirs, &ours)] {
        for gone in &one.deleted {
            conflicts.extend(other.paths().filter(|place| is_in(place, gone)).map(name_of));
        }
    }
    conflicts.extend(ours.ids.iter().filter(|id| theirs.ids.contains(id)).cloned());
    conflicts.extend(
        ours.created.iter().filter(|path| theirs.created.contains(path)).map(|p| name_of(p)),
    );
    conflicts.extend(
        ours.reordered.iter().filter(|path| theirs.reordered.contains(path)).map(|p| name_of(p)),
    );
    for (one, other) in [(now, &ours), (wanted, &theirs)] {
        let left = crate::ids::all(one);
        let gone = |id: &&String| !left.contains(id.as_str()) && base.find_id(id).is_some();
        conflicts.extend(other.referred.iter().filter(gone).cloned());
    }
    conflicts.sort();
    conflicts.dedup();
    if !conflicts.is_empty() {
        return Err(conflicts);
    }
    let change = patch::diff_unversioned(base, wanted);
    let mut merged = patch::apply(now, &change).map_err(|error| vec![error.to_string()])?;
    // Take the root attributes, such as the version counters, from the current CIB.
    merged.copy_attributes(now);
    if let Some(schema) =
        wanted.get("validate-with").filter(|schema| base.get("validate-with") != Some(*schema))
    {
        merged.set("validate-with", schema);
    }
    Ok(merged)
}

#[cfg(test)]
mod tests {
    use super::onto;

    const BASE: &str = r#"<cib epoch="1"><configuration><resources><primitive id="a"><meta_attributes id="a-m">
        <nvpair id="a-m-x" name="x" value="1"/></meta_attributes></primitive><primitive id="b"/></resources><constraints/>
        </configuration></cib>"#;

    /// Merges `ours` onto `theirs`. Each is a list of text replacements in `BASE`.
    fn merged(ours: &[(&str, &str)], theirs: &[(&str, &str)]) -> Result<String, Vec<String>> {
        let with = |replace: &[(&str, &str)]| {
            let text = replace.iter().fold(BASE.to_owned(), |text, (from, to)| {
                assert!(text.contains(from), "{from}");
                text.replace(from, to)
            });
            cib::parse(&text).unwrap()
        };
        onto(&with(&[]), &with(ours), &with(theirs)).map(|element| element.to_xml())
    }

    const NEW: (&str, &str) =
        ("<constraints/>", "<constraints><rsc_location id=\"l\"/></constraints>");
    const OTHER: (&str, &str) =
        ("<constraints/>", "<constraints><rsc_location id=\"o\"/></constraints>");
    const VALUE: (&str, &str) = ("value=\"1\"", "value=\"2\"");
    const NEWER: (&str, &str) = ("epoch=\"1\"", "epoch=\"2\"");
    const NO_B: (&str, &str) = ("<primitive id=\"b\"/>", "");

    #[test]
    fn independent_changes_are_merged() {
        let text = merged(&[NEW, VALUE], &[OTHER, NEWER, NO_B]).unwrap();
        for expected in ["id=\"l\"", "id=\"o\"", "value=\"2\"", "epoch=\"2\""] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
        assert!(!text.contains("id=\"b\""), "{text}");
    }

    #[test]
    fn conflicting_changes_are_reported_by_id() {
        assert_eq!(merged(&[VALUE], &[("value=\"1\"", "value=\"3\"")]), Err(vec!["a-m-x".into()]));
        assert_eq!(merged(&[NEW], &[NEW]), Err(vec!["l".into()]));
        let in_b = ("<primitive id=\"b\"/>", "<primitive id=\"b\"><operations/></primitive>");
        assert_eq!(merged(&[in_b], &[NO_B]), Err(vec!["b".into()]));
        assert_eq!(merged(&[NO_B], &[in_b]), Err(vec!["b".into()]));
        assert_eq!(merged(&[NO_B], &[NO_B]), Err(vec!["b".into()]));
    }

    #[test]
    fn a_new_reference_to_a_deleted_element_is_a_conflict() {
        let about_b =
            ("<constraints/>", "<constraints><rsc_location id=\"l\" rsc=\"b\"/></constraints>");
        let tag = (
            "<constraints/>",
            "<constraints/><tags><tag id=\"t\"><obj_ref id=\"b\"/></tag></tags>",
        );
        for refers in [about_b, tag] {
            assert_eq!(merged(&[NO_B], &[refers]), Err(vec!["b".into()]));
            assert_eq!(merged(&[refers], &[NO_B]), Err(vec!["b".into()]));
        }
    }

    #[test]
    fn a_container_created_on_both_sides_is_merged() {
        let pair = |id: &str| {
            format!(
                "<primitive id=\"b\"><utilization id=\"b-u\"><nvpair id=\"{id}\" name=\"{id}\"/></utilization></primitive>"
            )
        };
        let (one, other) = (pair("one"), pair("other"));
        let text = merged(
            &[("<primitive id=\"b\"/>", one.as_str())],
            &[("<primitive id=\"b\"/>", other.as_str())],
        )
        .unwrap();
        assert_eq!(text.matches("<utilization").count(), 1, "{text}");
        assert!(text.contains("id=\"one\"") && text.contains("id=\"other\""), "{text}");
    }

    #[test]
    fn the_same_value_twice_is_no_conflict() {
        assert!(merged(&[VALUE, NEW], &[VALUE]).is_ok());
    }
}

//! Describes the changes in a patchset in human-readable form.

mod subjects;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::path::Path;
use crate::secrets::Masking;
use crate::tree::Element;

pub use subjects::{standby, subjects, summary};

/// The elements that only group settings. A change inside one is described as a change of the
/// enclosing resource or node.
const CONTAINERS: [&str; 6] = [
    "instance_attributes",
    "meta_attributes",
    "utilization",
    "cluster_property_set",
    "operations",
    "nvpair",
];

/// The sections that hold defaults. A change inside one is described under the section's name,
/// because it belongs to no resource or node.
const DEFAULTS: [&str; 2] = ["rsc_defaults", "op_defaults"];

/// The number of characters at which displayed values are truncated.
const VALUE_CHARS_MAX: usize = 60;

/// The element names of resources, which can be nested and can move between parents.
const RESOURCES: [&str; 5] = ["primitive", "group", "clone", "master", "bundle"];

/// Describes each change in a patchset with a phrase such as
/// `web: target-role=Stopped (was Started)`. Secrets are masked.
pub fn in_words(before: &Element, patch: &Element, masking: &Masking<'_>) -> Vec<String> {
    let values = ValueFormatter { before, masking };
    let (moves, changes) = (moves(before, patch), patch.children_named("change"));
    let mut phrases: Vec<String> =
        changes.filter_map(|change| phrase(&values, change, &moves)).collect();
    // A new order can take several moves.
    phrases.dedup();
    phrases.extend(moves.into_values());
    phrases
}

/// A map from a resource ID to the resource and its parent resource, if any.
type ResourceParents<'a> = BTreeMap<&'a str, (&'a Element, Option<&'a Element>)>;

fn collect_resources<'a>(
    element: &'a Element,
    holder: Option<&'a Element>,
    found: &mut ResourceParents<'a>,
) {
    let holder = match element.id().filter(|_| RESOURCES.contains(&element.name())) {
        Some(id) => {
            found.insert(id, (element, holder));
            Some(element)
        }
        None => holder,
    };
    for child in element.children() {
        collect_resources(child, holder, found);
    }
}

/// Describes each resource that a patchset moves to another parent, keyed by resource ID.
fn moves<'a>(before: &'a Element, patch: &'a Element) -> BTreeMap<&'a str, String> {
    let (mut gone, mut made) = (ResourceParents::new(), ResourceParents::new());
    for change in patch.children_named("change") {
        let Ok(path) = Path::parse(change.get("path").unwrap_or_default()) else { continue };
        let holder = |path: &Path| path.find(before).filter(|e| RESOURCES.contains(&e.name()));
        match change.get("operation") {
            Some("create") => {
                for element in change.children() {
                    collect_resources(element, holder(&path), &mut made);
                }
            }
            Some("delete") => {
                let parent = path.split_last().and_then(|(parent, _)| holder(&parent));
                if let Some(element) = path.find(before) {
                    collect_resources(element, parent, &mut gone);
                }
            }
            _ => {}
        }
    }
    let moved = made.into_iter().filter_map(|(id, (element, to))| {
        let (_, from) = gone.get(id)?;
        let text = match (from, to) {
            (from, Some(to)) if from.and_then(Element::id) != to.id() => {
                format!("{} moved into {}", display_name(element), display_name(to))
            }
            (Some(from), None) => {
                format!("{} moved out of {}", display_name(element), display_name(from))
            }
            _ => return None,
        };
        Some((id, text))
    });
    moved.collect()
}

/// Formats the values of a change for display.
struct ValueFormatter<'a> {
    before: &'a Element,
    masking: &'a Masking<'a>,
}

impl<'a> ValueFormatter<'a> {
    /// Returns the elements from the root down to the end of a path.
    fn along(&self, path: &Path) -> Vec<&'a Element> {
        let paths = std::iter::successors(Some(path.clone()), |path| Some(path.split_last()?.0));
        let mut elements: Vec<_> = paths.map_while(|path| path.find(self.before)).collect();
        elements.reverse();
        elements
    }

    /// Returns an attribute value, masked and truncated for display.
    fn display_value(
        &self,
        ancestors: &[&Element],
        element: &Element,
        attribute: (&str, &str),
    ) -> String {
        truncate_value(&self.masking.value(self.before, ancestors, element, attribute))
    }

    /// Returns the name and the displayed value of a name-value pair.
    fn pair<'e>(&self, ancestors: &[&Element], element: &'e Element) -> Option<(&'e str, String)> {
        let name = Some(element).filter(|e| e.name() == "nvpair")?.get("name")?;
        Some((
            name,
            self.display_value(
                ancestors,
                element,
                ("value", element.get("value").unwrap_or_default()),
            ),
        ))
    }

    /// Describes an added or removed element. For a container element, describes its children
    /// instead.
    fn parts<'e>(
        &self,
        ancestors: &[&'e Element],
        element: &'e Element,
        describe: &impl Fn(&Element, Option<(&str, String)>) -> String,
    ) -> String {
        // Also treat an element without an ID as a container. It is a section, which is created
        // together with its first entry.
        let is_container = CONTAINERS.contains(&element.name()) || element.id().is_none();
        if !is_container || element.children().next().is_none() {
            return describe(element, self.pair(ancestors, element));
        }
        let ancestors = [ancestors, &[element]].concat();
        let parts = element.children().map(|child| self.parts(&ancestors, child, describe));
        let parts = parts.collect::<Vec<_>>().join(", ");
        match element.name() {
            section if DEFAULTS.contains(&section) => format!("{section}: {parts}"),
            _ => parts,
        }
    }
}

fn phrase(
    values: &ValueFormatter<'_>,
    change: &Element,
    moves: &BTreeMap<&str, String>,
) -> Option<String> {
    let before = values.before;
    let is_moved = |element: &Element| element.id().is_some_and(|id| moves.contains_key(id));
    let path = Path::parse(change.get("path").unwrap_or_default()).ok()?;
    match change.get("operation")? {
        "create" => {
            let made = change.children().next().filter(|made| !is_moved(made))?;
            let parts = values.parts(&values.along(&path), made, &|part, pair| match pair {
                Some((name, value)) => format!("{name}={value}"),
                None => with_content(part, "added"),
            });
            Some(format!("{}{parts}", owner(before, &path)))
        }
        "delete" => {
            let gone = path.find(before).filter(|gone| !is_moved(gone))?;
            let (parent, _) = path.split_last()?;
            let parts = values.parts(&values.along(&parent), gone, &|part, pair| match pair {
                Some((name, was)) => format!("{name} removed (was {was})"),
                None => with_content(part, "removed"),
            });
            Some(format!("{}{parts}", owner(before, &parent)))
        }
        "move" => {
            let (moved, holder) = (path.find(before)?, path.split_last()?.0.find(before)?);
            let is_ordered = matches!(holder.name(), "group" | "resource_set")
                && !CONTAINERS.contains(&moved.name());
            is_ordered.then(|| format!("the order in {} changed", display_name(holder)))
        }
        "modify" if path.len() > 1 => describe_modification(values, &path, change),
        _ => None,
    }
}

fn with_content(element: &Element, verb: &str) -> String {
    match subjects::content(element) {
        Some(content) => format!("{} {verb} ({})", display_name(element), truncate_value(&content)),
        None => format!("{} {verb}", display_name(element)),
    }
}

fn describe_modification(
    values: &ValueFormatter<'_>,
    path: &Path,
    change: &Element,
) -> Option<String> {
    let before = values.before;
    let old = path.find(before)?;
    let (parent, _) = path.split_last()?;
    let result = change.at(&["change-result"]).and_then(|result| result.children().next());
    let ancestors = values.along(&parent);
    let pair = |element| values.pair(&ancestors, element);
    if let (Some((name, now)), Some((_, was))) = (result.and_then(pair), pair(old)) {
        return Some(format!("{}{name}={now} (was {was})", owner(before, &parent)));
    }
    let attributes = change.children_named("change-list").flat_map(Element::children);
    let mut text = String::new();
    for attribute in attributes {
        let name = attribute.get("name")?;
        let display_value = |value| values.display_value(&ancestors, old, (name, value));
        let (now, was) =
            (attribute.get("value").map(display_value), old.get(name).map(display_value));
        let comma = if text.is_empty() { "" } else { ", " };
        // Writing to a `String` cannot fail.
        let _written = match (now, was) {
            (Some(now), Some(was)) => write!(text, "{comma}{name}={now} (was {was})"),
            (Some(now), None) => write!(text, "{comma}{name}={now}"),
            (None, was) => write!(text, "{comma}{name} removed (was {})", was.unwrap_or_default()),
        };
    }
    (!text.is_empty()).then(|| format!("{}: {text}", display_name(old)))
}

fn truncate_value(value: &str) -> String {
    match value.char_indices().nth(VALUE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &value[..end]),
        None => value.to_owned(),
    }
}

/// Returns a display name for an element, such as `resource web`.
fn display_name(element: &Element) -> String {
    let kind = match element.name() {
        "rsc_location" => "location constraint",
        "rsc_order" => "ordering constraint",
        "rsc_colocation" => "colocation constraint",
        "rsc_ticket" => "ticket constraint",
        "primitive" => "resource",
        "fencing-level" => "fencing level",
        "op" => "operation",
        other => other,
    };
    match element.get("uname").or_else(|| element.id()) {
        Some(id) => format!("{kind} {id}"),
        None => kind.to_owned(),
    }
}

/// Returns a prefix that names the owner of the element at `path`, such as `web: `. Returns an
/// empty string for cluster-wide settings.
fn owner(before: &Element, path: &Path) -> String {
    let mut path = path.clone();
    loop {
        let Some(element) = path.find(before) else { return String::new() };
        let section = Some(element.name()).filter(|name| DEFAULTS.contains(name));
        let name = element.get("uname").or_else(|| element.id()).or(section);
        if let Some(name) = name.filter(|_| !CONTAINERS.contains(&element.name())) {
            return format!("{name}: ");
        }
        match path.split_last() {
            Some((parent, _)) => path = parent,
            None => return String::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::secrets::Masking;
    use crate::tree::Element;
    use crate::{parse, patch};

    /// Describes a patch in words, treating `pin` as a private parameter of every agent.
    fn in_words(before: &Element, patch: &Element) -> Vec<String> {
        super::in_words(before, patch, &Masking::new(|_| Some(["pin".to_owned()].into())))
    }

    #[test]
    fn secrets_are_masked_by_metadata_and_by_shape() {
        let document = |pin: &str, rest: &str| {
            let text = format!(
                r#"<cib><primitive id="v" class="ocf" type="V">{pin}</primitive>
                <alert id="a"><recipient id="r" value="https://chat/{rest}"/></alert></cib>"#
            );
            parse(&text).unwrap()
        };
        let pin = r#"<instance_attributes id="i"><nvpair id="n" name="pin" value="1"/></instance_attributes>"#;
        let (none, one) = (document("", "x"), document(pin, "x"));
        let words =
            |from: &Element, to: &Element| in_words(from, &patch::diff(from, to)).join("; ");
        assert_eq!(words(&none, &one), "v: pin=******");
        assert_eq!(words(&one, &none), "v: pin removed (was ******)");
        assert_eq!(
            words(&one, &document(&pin.replace('1', "2"), "y")),
            "v: pin=****** (was ******); recipient r: value=https://chat/****** (was https://chat/******)"
        );
    }

    #[test]
    fn a_new_order_is_described_only_where_it_matters() {
        let words = |holder: &str| {
            let [before, after] = ["abc", "cab"].map(|ids| {
                let members =
                    String::from_iter(ids.chars().map(|id| format!("<primitive id='{id}'/>")));
                parse(&format!("<cib><{holder} id='g'>{members}</{holder}></cib>")).unwrap()
            });
            in_words(&before, &patch::diff(&before, &after))
        };
        assert_eq!(words("group"), ["the order in group g changed"]);
        assert_eq!(words("resources"), [""; 0]);
    }

    const BEFORE: &str = r#"<cib epoch="1"><configuration>
        <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="ser1"/></nodes>
        <resources><primitive id="web" class="ocf" type="Dummy"><meta_attributes id="m">
            <nvpair id="m1" name="target-role" value="Started"/></meta_attributes></primitive></resources>
        <constraints><rsc_location id="here" rsc="web" node="ser1" score="5"/></constraints>
        </configuration></cib>"#;

    fn words(change: &[(&str, &str)]) -> Vec<String> {
        let before = parse(BEFORE).unwrap();
        let after = change.iter().fold(BEFORE.to_owned(), |text, (old, new)| {
            assert!(text.contains(old), "{old}");
            text.replace(old, new)
        });
        in_words(&before, &patch::diff(&before, &parse(&after).unwrap()))
    }

    #[test]
    fn a_changed_value_is_described_with_its_owner_and_old_value() {
        assert_eq!(words(&[("Started", "Stopped")]), ["web: target-role=Stopped (was Started)"]);
        assert_eq!(
            words(&[(r#"value="false""#, r#"value="true""#), (r#"epoch="1""#, r#"epoch="2""#)]),
            ["stonith-enabled=true (was false)"]
        );
        assert_eq!(
            words(&[(r#"<nvpair id="m1" name="target-role" value="Started"/>"#, "")]),
            ["web: target-role removed (was Started)"]
        );
        let secret = r#"<node id="1" uname="ser1"><instance_attributes id="i"><nvpair id="i1" name="password" value="x"/></instance_attributes></node>"#;
        assert_eq!(words(&[(r#"<node id="1" uname="ser1"/>"#, secret)]), ["ser1: password=******"]);
    }

    #[test]
    fn added_and_removed_elements_are_described_by_kind_and_id() {
        let more = r#"<resources><primitive id="db" class="ocf" type="Dummy"/>"#;
        assert_eq!(words(&[("<resources>", more)]), ["resource db added"]);
        let constraint = r#"<rsc_location id="here" rsc="web" node="ser1" score="5"/>"#;
        assert_eq!(
            words(&[(constraint, "")]),
            ["location constraint here removed (web on ser1, score 5)"]
        );
        assert_eq!(
            words(&[(r#"score="5""#, r#"score="7""#)]),
            ["location constraint here: score=7 (was 5)"]
        );
    }

    #[test]
    fn the_first_entry_of_a_section_keeps_its_content() {
        let sections = r#"<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="priority" value="2"/>
            </meta_attributes></rsc_defaults><alerts><alert id="a" path="/x"/></alerts></configuration>"#;
        assert_eq!(
            words(&[("</configuration>", sections)]),
            ["rsc_defaults: priority=2", "alert a added"]
        );
    }

    #[test]
    fn a_change_has_subjects_and_may_have_a_summary() {
        let before = parse(BEFORE).unwrap();
        let standby = r#"uname="ser1"><instance_attributes id="i"><nvpair id="s" name="standby" value="on"/></instance_attributes></node>"#;
        for (old, new, subjects, summary) in [
            ("Started", "Stopped", "web", Some("disabled web")),
            (r#"uname="ser1"/>"#, standby, "ser1", Some("put ser1 in standby")),
            (r#"score="5""#, r#"score="7""#, "here web", None),
        ] {
            let patch = patch::diff(&before, &parse(&BEFORE.replace(old, new)).unwrap());
            assert_eq!(Vec::from_iter(super::subjects(&before, &patch)).join(" "), subjects);
            assert_eq!(super::summary(&before, &patch).as_deref(), summary);
        }
    }

    #[test]
    fn a_resource_that_moves_is_neither_removed_nor_added() {
        let document = |resources: &str| {
            let text = format!(
                "<cib><configuration><resources>{resources}</resources></configuration></cib>"
            );
            parse(&text).unwrap()
        };
        let (a, b) = (r#"<primitive id="a" type="x"/>"#, r#"<primitive id="b" type="x"/>"#);
        let alone = document(&format!("{a}{b}"));
        let grouped = document(&format!(r#"<group id="g">{a}{b}</group>"#));
        let cloned = document(&format!(r#"<clone id="c"><group id="g">{a}{b}</group></clone>"#));
        let partly = document(&format!(r#"{b}<group id="g">{a}</group>"#));
        let words =
            |from: &Element, to: &Element| in_words(from, &patch::diff(from, to)).join("; ");
        assert_eq!(
            words(&alone, &grouped),
            "group g added; resource a moved into group g; resource b moved into group g"
        );
        assert_eq!(
            words(&grouped, &alone),
            "group g removed; resource a moved out of group g; resource b moved out of group g"
        );
        assert_eq!(words(&grouped, &cloned), "clone c added; group g moved into clone c");
        assert_eq!(words(&partly, &grouped), "resource b moved into group g");
    }

    #[test]
    fn secrets_are_not_told() {
        let pair = |value: &str| format!(r#"name="passwd" value="{value}""#);
        let before =
            parse(&format!(r#"<cib><a id="x"><nvpair id="p" {}/></a></cib>"#, pair("old")));
        let after = parse(&format!(r#"<cib><a id="x"><nvpair id="p" {}/></a></cib>"#, pair("new")));
        let (before, after) = (before.unwrap(), after.unwrap());
        let words = in_words(&before, &patch::diff(&before, &after));
        assert_eq!(words, ["x: passwd=****** (was ******)"]);
    }
}

//! The edit operations of `cibadmin`. Each request is atomic and returns either a new CIB or an
//! error.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{ExitCode, Score};

use crate::tree::{Content, Element};
use crate::versions::{self, ChangeScope, Version};
use crate::{patch, upgrade, validate, xpath};

/// The part of the CIB to which a request applies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Target {
    /// The whole CIB.
    #[default]
    Document,
    /// A named section, such as `resources` or `status`.
    Section(String),
    /// The elements that an XPath expression selects.
    XPath(String),
}

/// A CIB change, corresponding to a `cibadmin` command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Creates an element (`-C`).
    Create {
        /// The section or parent element that receives the new element.
        target: Target,
        /// The new element. If it has the name of the target section, its children are added
        /// instead.
        xml: Element,
    },
    /// Updates the attributes of an element and its descendants (`-M`).
    Modify {
        /// The part of the CIB in which to look for the element to modify.
        target: Target,
        /// The new attributes and children. The element to change is identified by name and `id`.
        xml: Element,
        /// `true` to create the element if it does not exist (`-c`).
        allow_create: bool,
    },
    /// Replaces the element that has the same name and ID (`-R`).
    Replace {
        /// The part of the CIB in which to look for the element to replace.
        target: Target,
        /// The new element.
        xml: Element,
    },
    /// Deletes the first matching element, if any (`-D`).
    Delete {
        /// The part of the CIB in which to look for the element to delete.
        target: Target,
        /// The name and attributes to match. Optional if the target is an XPath.
        xml: Option<Element>,
    },
    /// Deletes all matching elements (`-d`).
    DeleteAll {
        /// The part of the CIB in which to look for the elements to delete.
        target: Target,
        /// The name and attributes to match. Optional if the target is an XPath.
        xml: Option<Element>,
    },
    /// Applies a patchset (`-P`).
    Patch(Element),
    /// Upgrades the CIB to the current schema (`-u`).
    Upgrade,
    /// Empties the CIB and increments its version (`-E`).
    Erase,
    /// Increments the epoch (`-B`).
    Bump,
}

/// An error from a rejected CIB edit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct EditError {
    /// The exit status that command-line tools return for this error.
    pub code: ExitCode,
    /// A one-sentence message for the user.
    pub message: String,
}

impl EditError {
    fn new(code: ExitCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    fn no_such(message: impl Into<String>) -> Self {
        Self::new(ExitCode::NoSuch, message)
    }
}

impl From<patch::PatchError> for EditError {
    fn from(error: patch::PatchError) -> Self {
        Self::new(error.code(), error.to_string())
    }
}

impl From<xpath::XPathError> for EditError {
    fn from(error: xpath::XPathError) -> Self {
        Self::no_such(error.to_string())
    }
}

/// The sections below `<configuration>`, in the order Pacemaker's own empty document has them.
pub const SECTIONS: [&str; 10] = [
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "rsc_defaults",
    "op_defaults",
    "fencing-topology",
    "acls",
    "tags",
    "alerts",
];

/// Applies a request to `old` and returns the validated CIB with its new version.
///
/// # Errors
/// Returns an error if the target does not exist (exit status 105) or already exists (108), if the
/// request is for another version (103), or if the result is invalid (78).
pub fn apply(old: &Element, request: &Request) -> Result<Element, EditError> {
    let mut new = change(old, request)?;
    if let Some(upgraded) = upgrade_if_needed(old, &new) {
        new = upgraded;
    }
    match request {
        Request::Patch(_) | Request::Erase | Request::Bump => {
            if Version::of(&new) <= Version::of(old) {
                versions::bump(old, &mut new);
            }
        }
        Request::Replace { .. } if new_version_given(old, &new) => {
            // The replacement brings its own, higher version. Keep that version, but increment its
            // epoch if the configuration changed.
            if versions::change_scope(old, &new) == ChangeScope::Configuration {
                Version::of(&new).next_epoch().write(&mut new);
            }
        }
        Request::Modify { .. } | Request::Replace { .. } if changes_only_root(old, &new) => {
            Version::of(old).next_update().write(&mut new);
        }
        Request::Create { .. }
        | Request::Modify { .. }
        | Request::Replace { .. }
        | Request::Delete { .. }
        | Request::DeleteAll { .. }
        | Request::Upgrade => versions::bump(old, &mut new),
    }
    reject_new_errors(old, &new, matches!(request, Request::Upgrade))?;
    Ok(new)
}

/// Returns an upgraded CIB if the change uses a feature that its schema lacks. Other tools reject a
/// CIB that violates its declared schema.
fn upgrade_if_needed(old: &Element, new: &Element) -> Option<Element> {
    if old.child("configuration") == new.child("configuration") {
        return None;
    }
    let upgraded = upgrade::to_fit(new).ok()??;
    let feature = |document| upgrade::newest_feature(document).map(|feature| feature.schema);
    (feature(old) != feature(new)).then_some(upgraded)
}

/// Returns `true` if a setting of `<cib>`, such as the schema, has changed, but neither the epochs nor
/// the configuration section. A file keeps its epoch then. A cluster raises the epoch when it stores
/// the change.
fn changes_only_root(old: &Element, new: &Element) -> bool {
    let (before, after) = (Version::of(old), Version::of(new));
    (before.admin_epoch, before.epoch) == (after.admin_epoch, after.epoch)
        && old.child("configuration") == new.child("configuration")
        && versions::change_scope(old, new) == ChangeScope::Configuration
}

fn new_version_given(old: &Element, new: &Element) -> bool {
    Version::of(new) > Version::of(old)
}

/// Rejects a change that adds validation errors. Existing errors are allowed, so that an operator
/// can fix a CIB step by step. If the change is a schema upgrade, existing errors are rejected too.
fn reject_new_errors(old: &Element, new: &Element, is_upgrade: bool) -> Result<(), EditError> {
    let before = (old.get("validate-with"), old.child("configuration"));
    if before == (new.get("validate-with"), new.child("configuration")) {
        return Ok(());
    }
    let mut findings = validate::errors(new);
    if findings.is_empty() {
        return Ok(());
    }
    let known: BTreeSet<String> =
        validate::errors(old).iter().map(validate::Finding::what).collect();
    findings.retain(|finding| is_upgrade || !known.contains(&finding.what()));
    match findings.as_slice() {
        [] => Ok(()),
        [first, rest @ ..] => {
            let more = match rest.len() {
                0 => String::new(),
                n => format!(" (and {n} more)"),
            };
            Err(EditError::new(ExitCode::Config, format!("{}{more}", first.what())))
        }
    }
}

fn change(old: &Element, request: &Request) -> Result<Element, EditError> {
    let mut new = old.clone();
    match request {
        Request::Create { target, xml } => create(&mut new, target, part(target, xml)?)?,
        Request::Modify { target, xml, allow_create } => {
            modify(&mut new, target, part(target, xml)?, *allow_create)?;
            reject_lower_epoch(old, &new)?;
        }
        Request::Replace { target, xml } => replace(&mut new, target, part(target, xml)?)?,
        Request::Delete { target, xml } => {
            for pattern in patterns(target, xml.as_ref())? {
                if let Some(place) = matches(&new, target, pattern)?.into_iter().next() {
                    remove(&mut new, &place)?;
                }
            }
        }
        Request::DeleteAll { target, xml } => {
            let mut places = BTreeSet::new();
            for pattern in patterns(target, xml.as_ref())? {
                places.extend(matches(&new, target, pattern)?);
            }
            // Delete in reverse document order, so that the positions of the remaining matches stay
            // valid.
            for place in places.iter().rev() {
                remove(&mut new, place)?;
            }
        }
        Request::Patch(patchset) => new = patch::apply(old, patchset)?,
        Request::Upgrade => {
            new = upgrade::to_current(old)
                .map_err(|e| EditError::new(ExitCode::Config, e.to_string()))?;
        }
        Request::Erase => new = erase(old),
        Request::Bump => {
            let version = Version::of(old).next_update();
            Version { epoch: version.epoch.saturating_add(1), ..version }.write(&mut new);
        }
    }
    Ok(new)
}

fn reject_lower_epoch(old: &Element, new: &Element) -> Result<(), EditError> {
    let (old, new) = (Version::of(old), Version::of(new));
    if (new.admin_epoch, new.epoch) < (old.admin_epoch, old.epoch) {
        let message = format!("the change would lower the version from {old} to {new}");
        return Err(EditError::new(ExitCode::Old, message));
    }
    Ok(())
}

/// Returns the XML that a request uses. If `xml` is a whole CIB and the target is a section, this
/// is the corresponding section of `xml`.
fn part<'a>(target: &Target, xml: &'a Element) -> Result<&'a Element, EditError> {
    match target {
        Target::Section(name) if xml.name() == "cib" => section(xml, name).ok_or_else(|| {
            EditError::no_such(format!("the given configuration has no section `{name}`"))
        }),
        Target::Section(_) | Target::Document | Target::XPath(_) => Ok(xml),
    }
}

/// Returns an empty CIB for the current schema.
pub fn empty() -> Element {
    let mut configuration = Element::new("configuration");
    for section in &SECTIONS[..4] {
        configuration.push(Element::new(*section));
    }
    Element::new("cib")
        .with("crm_feature_set", FEATURE_SET)
        .with("validate-with", upgrade::CURRENT)
        .with("epoch", "1")
        .with("num_updates", "0")
        .with("admin_epoch", "0")
        .with_child(configuration)
        .with_child(Element::new("status"))
}

/// The `crm_feature_set` of newly created CIBs.
pub const FEATURE_SET: &str = "3.16.1";

fn erase(old: &Element) -> Element {
    let mut new = old.without_content();
    for part in empty().shared_children() {
        new.push(Arc::clone(part));
    }
    let version = Version::of(old);
    Version { admin_epoch: version.admin_epoch + 1, ..version }.next_epoch().write(&mut new);
    new
}

/// Returns a section by name. `cib`, `all` and the empty name select the whole CIB.
pub fn section<'a>(document: &'a Element, name: &str) -> Option<&'a Element> {
    match name {
        "" | "cib" | "all" => Some(document),
        "status" | "configuration" => document.child(name),
        _ => document.at(&["configuration", name]),
    }
}

fn section_mut<'a>(document: &'a mut Element, name: &str) -> Result<&'a mut Element, EditError> {
    if section(document, name).is_none() {
        return Err(EditError::no_such(no_section(name)));
    }
    Ok(match name {
        "" | "cib" | "all" => document,
        "status" | "configuration" => document.child_or_insert(name),
        _ => document.child_or_insert("configuration").child_or_insert(name),
    })
}

fn no_section(name: &str) -> String {
    if is_section(name) {
        format!("the configuration has no section `{name}`")
    } else {
        format!(
            "there is no section `{name}`; sections are configuration, {}, status",
            SECTIONS.join(", ")
        )
    }
}

/// Returns `true` if a CIB can have a section with this name.
pub fn is_section(name: &str) -> bool {
    matches!(name, "cib" | "configuration" | "status") || SECTIONS.contains(&name)
}

fn describe(xml: &Element) -> String {
    match xml.id() {
        Some(id) => format!("<{}> with id `{id}`", xml.name()),
        None => format!("<{}>", xml.name()),
    }
}

fn create(document: &mut Element, target: &Target, xml: &Element) -> Result<(), EditError> {
    let parent = match target {
        Target::XPath(text) => {
            let place = first_match(document, text)?;
            at_place(document, &place)?
        }
        Target::Section(name) => {
            if SECTIONS.contains(&name.as_str()) {
                document.child_or_insert("configuration").child_or_insert(name);
            }
            section_mut(document, name)?
        }
        Target::Document if is_section(xml.name()) => {
            if SECTIONS.contains(&xml.name()) {
                document.child_or_insert("configuration").child_or_insert(xml.name());
            }
            section_mut(document, xml.name())?
        }
        Target::Document => {
            return Err(EditError::no_such(format!(
                "cannot tell where to create {}; specify the section with --scope",
                describe(xml)
            )));
        }
    };
    let inside = xml.name() == parent.name() && !matches!(target, Target::XPath(_));
    let all: Vec<&Element> = if inside { xml.children().collect() } else { vec![xml] };
    for one in all {
        let there = parent
            .children_named(one.name())
            .any(|child| one.id().is_none() || child.id() == one.id());
        if there {
            return Err(EditError::new(
                ExitCode::Exists,
                format!("<{}> has a {} already", parent.name(), describe(one)),
            ));
        }
        parent.push(one.clone());
    }
    Ok(())
}

fn modify(
    document: &mut Element,
    target: &Target,
    xml: &Element,
    allow_create: bool,
) -> Result<(), EditError> {
    let place = match target {
        Target::XPath(text) if xml.id().is_none() => Some(only_match(document, text)?),
        Target::XPath(text) => Some(first_match(document, text)?),
        Target::Section(_) | Target::Document => locate(document, target, xml)?,
    };
    match (place, target) {
        (Some(place), _) => {
            let found = at_place(document, &place)?;
            if found.name() != xml.name() {
                return Err(EditError::no_such(format!(
                    "the XPath matches a <{}>, not a <{}>",
                    found.name(),
                    xml.name()
                )));
            }
            merge(found, xml);
            Ok(())
        }
        // An optional section that is missing counts as empty.
        (None, Target::Section(name)) if xml.name() == name && SECTIONS.contains(&xml.name()) => {
            merge(document.child_or_insert("configuration").child_or_insert(name), xml);
            Ok(())
        }
        (None, Target::Section(name)) if allow_create => {
            if SECTIONS.contains(&name.as_str()) {
                document.child_or_insert("configuration").child_or_insert(name);
            }
            section_mut(document, name)?.push(xml.clone());
            Ok(())
        }
        (None, _) if allow_create && SECTIONS.contains(&xml.name()) => {
            document.child_or_insert("configuration").push(xml.clone());
            Ok(())
        }
        (None, _) if allow_create => Err(EditError::new(
            ExitCode::Config,
            format!(
                "cannot tell where to create {}; specify the section with --scope",
                describe(xml)
            ),
        )),
        (None, _) => Err(EditError::no_such(format!(
            "there is no {} to modify; use --allow-create to create it",
            describe(xml)
        ))),
    }
}

/// Recursively copies the attributes of `from` to `to`, and creates missing children.
fn merge(to: &mut Element, from: &Element) {
    for (key, value) in from.attributes() {
        let value = evaluate_increment(to.get(key), key, value);
        to.set(key, value);
    }
    let text: Vec<Content> = from
        .content()
        .iter()
        .filter(|content| matches!(content, Content::Text(_)))
        .cloned()
        .collect();
    if !text.is_empty() {
        to.content_mut().retain(|content| !matches!(content, Content::Text(_)));
        to.content_mut().splice(0..0, text);
    }
    for child in from.children() {
        let at = to.content().iter().position(|content| match content {
            Content::Element(one) => {
                one.name() == child.name() && (child.id().is_none() || one.id() == child.id())
            }
            Content::Text(_) | Content::Comment(_) => false,
        });
        match at.map(|at| &mut to.content_mut()[at]) {
            Some(Content::Element(one)) => merge(Arc::make_mut(one), child),
            Some(Content::Text(_) | Content::Comment(_)) | None => to.push(child.clone()),
        }
    }
}

/// Returns the new value of an attribute, evaluating increments such as `epoch="epoch++"` and
/// `score="score+=3"`.
///
/// The version attributes are counters without a limit. Any other attribute is added as a score, and
/// takes the text of the increment if it has no value yet.
fn evaluate_increment(old: Option<&str>, key: &str, value: &str) -> String {
    let by = match value.strip_prefix(key) {
        Some("++") => Some("1"),
        Some(rest) => rest.strip_prefix("+="),
        None => None,
    };
    match (old, by) {
        (_, Some(by)) if Version::ATTRIBUTES.contains(&key) => {
            let number = |text: &str| model::leading_number(text).unwrap_or(0);
            old.map_or(0, number).saturating_add(number(by)).to_string()
        }
        (Some(old), Some(by)) => {
            let score = |text: &str| text.parse::<Score>().unwrap_or_default();
            (score(old) + score(by)).value().to_string()
        }
        (None, Some(_)) | (_, None) => value.to_owned(),
    }
}

fn replace(document: &mut Element, target: &Target, xml: &Element) -> Result<(), EditError> {
    if xml.name() == "cib" && matches!(target, Target::Document) {
        let (new, old) = (Version::of(xml), Version::of(document));
        if new < old {
            return Err(EditError::new(
                ExitCode::Old,
                format!(
                    "the new configuration has version {new}, but the existing one has version \
                     {old}"
                ),
            ));
        }
        *document = xml.clone();
        return Ok(());
    }
    let place = match target {
        Target::XPath(text) => Some(first_match(document, text)?),
        Target::Section(_) | Target::Document => locate(document, target, xml)?,
    };
    let place = place.ok_or_else(|| {
        EditError::no_such(match target {
            Target::Section(name) if section(document, name).is_none() => no_section(name),
            _ => format!("there is no {} to replace", describe(xml)),
        })
    })?;
    *at_place(document, &place)? = xml.clone();
    Ok(())
}

/// Finds the element with the name and ID of `xml`. If `xml` has no ID, only the name must match.
fn locate(
    document: &Element,
    target: &Target,
    xml: &Element,
) -> Result<Option<Vec<usize>>, EditError> {
    let mut place = match target {
        Target::Section(name) => match section_place(document, name) {
            Some(place) => place,
            None if is_section(name) => return Ok(None),
            None => return Err(EditError::no_such(no_section(name))),
        },
        Target::Document | Target::XPath(_) => Vec::new(),
    };
    let Some(start) = follow(document, &place) else { return Ok(None) };
    let is_match = |element: &Element| {
        element.name() == xml.name() && (xml.id().is_none() || element.id() == xml.id())
    };
    Ok(search(start, &mut place, &is_match, true).then_some(place))
}

fn section_place(document: &Element, name: &str) -> Option<Vec<usize>> {
    let index = |parent: &Element, name: &str| {
        parent.content().iter().position(|content| match content {
            Content::Element(child) => child.name() == name,
            Content::Text(_) | Content::Comment(_) => false,
        })
    };
    match name {
        "" | "cib" | "all" => Some(Vec::new()),
        "status" | "configuration" => Some(vec![index(document, name)?]),
        _ => {
            let at = index(document, "configuration")?;
            let configuration = document.child("configuration")?;
            Some(vec![at, index(configuration, name)?])
        }
    }
}

fn follow<'a>(document: &'a Element, place: &[usize]) -> Option<&'a Element> {
    place.iter().try_fold(document, |element, at| match element.content().get(*at)? {
        Content::Element(child) => Some(&**child),
        Content::Text(_) | Content::Comment(_) => None,
    })
}

/// Searches a subtree in document order. On success, returns `true` and appends the child indices
/// that lead to the first match to `place`.
fn search(
    element: &Element,
    place: &mut Vec<usize>,
    is_match: &impl Fn(&Element) -> bool,
    itself: bool,
) -> bool {
    if itself && is_match(element) {
        return true;
    }
    for (at, content) in element.content().iter().enumerate() {
        if let Content::Element(child) = content {
            place.push(at);
            if search(child, place, is_match, true) {
                return true;
            }
            place.pop();
        }
    }
    false
}

/// Returns the elements that an XPath selects for a change. A comment is refused, because the change
/// would apply to its parent.
fn select<'a>(document: &'a Element, text: &str) -> Result<Vec<xpath::Match<'a>>, EditError> {
    let found = xpath::select(document, text)?;
    if found.iter().any(|one| one.is_comment) {
        let message =
            format!("the XPath {text} matches a comment; replace its parent to change it");
        return Err(EditError::no_such(message));
    }
    Ok(found)
}

fn first_match(document: &Element, text: &str) -> Result<Vec<usize>, EditError> {
    let found = select(document, text)?;
    found
        .into_iter()
        .next()
        .map(|found| found.place)
        .ok_or_else(|| EditError::no_such(format!("the XPath {text} matches nothing")))
}

/// Like [`first_match`], but fails if the XPath matches more than one element.
fn only_match(document: &Element, text: &str) -> Result<Vec<usize>, EditError> {
    match select(document, text)?.len() {
        0 | 1 => first_match(document, text),
        many => Err(EditError::no_such(format!(
            "the XPath {text} matches {many} elements; give the `id` of the one to change"
        ))),
    }
}

fn at_place<'a>(document: &'a mut Element, place: &[usize]) -> Result<&'a mut Element, EditError> {
    xpath::at_mut(document, place)
        .ok_or_else(|| EditError::no_such("the requested element no longer exists"))
}

/// Returns the descriptions of the elements to delete. If `xml` is the target section, each of its
/// children describes an element.
fn patterns<'a>(
    target: &Target,
    xml: Option<&'a Element>,
) -> Result<Vec<Option<&'a Element>>, EditError> {
    let Some(xml) = xml else { return Ok(vec![None]) };
    let xml = part(target, xml)?;
    let is_whole_section = matches!(target, Target::Section(name) if name == xml.name());
    if !is_whole_section {
        return Ok(vec![Some(xml)]);
    }
    // The content of a description is ignored, so such a one would delete more than it lists.
    if let Some(list) = xml.children().find(|e| e.id().is_none() && e.children().next().is_some()) {
        let name = list.name();
        let message = format!(
            "<{name}> has content but no id; to delete that content, use the scope `{name}`"
        );
        return Err(EditError::new(ExitCode::Usage, message));
    }
    Ok(xml.children().map(Some).collect())
}

/// Returns the position of each element that matches a delete request, as a list of child indices
/// from the root.
fn matches(
    document: &Element,
    target: &Target,
    xml: Option<&Element>,
) -> Result<Vec<Vec<usize>>, EditError> {
    let fits = |element: &Element| {
        xml.is_none_or(|xml| {
            xml.name() == element.name()
                && xml.attributes().all(|(key, value)| element.get(key) == Some(value))
        })
    };
    match (target, xml) {
        (Target::XPath(text), _) => Ok(select(document, text)?
            .into_iter()
            .filter(|found| fits(found.element))
            .map(|found| found.place)
            .collect()),
        (_, None) => Err(EditError::new(
            ExitCode::Usage,
            "nothing to delete was specified; describe the element, or use --xpath",
        )),
        (Target::Document, Some(_)) => Ok(all_below(document, &[], &fits)),
        (Target::Section(name), Some(_)) => {
            let Some(place) = section_place(document, name) else { return Ok(Vec::new()) };
            let Some(start) = follow(document, &place) else { return Ok(Vec::new()) };
            Ok(all_below(start, &place, &fits))
        }
    }
}

fn all_below(
    start: &Element,
    place: &[usize],
    fits: &impl Fn(&Element) -> bool,
) -> Vec<Vec<usize>> {
    let mut found = Vec::new();
    for (at, content) in start.content().iter().enumerate() {
        if let Content::Element(child) = content {
            let mut below = place.to_vec();
            below.push(at);
            if fits(child) {
                found.push(below.clone());
            }
            found.extend(all_below(child, &below, fits));
        }
    }
    found
}

fn remove(document: &mut Element, place: &[usize]) -> Result<(), EditError> {
    let Some((last, parent)) = place.split_last() else {
        return Err(EditError::new(
            ExitCode::Unsafe,
            "the whole configuration can't be deleted; --erase empties it",
        ));
    };
    let parent = at_place(document, parent)?;
    if *last < parent.content().len() {
        parent.content_mut().remove(*last);
    }
    Ok(())
}

#[cfg(test)]
mod tests;

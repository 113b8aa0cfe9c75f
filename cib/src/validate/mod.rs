//! Validates a CIB and reports each problem with its location and a suggested fix.
//!
//! `grammar.txt` defines the allowed elements and attributes. `special.rs` has the rules that the
//! grammar cannot express. One grammar covers all schemas, so newer features are accepted under an
//! older `validate-with`.

mod grammar;
mod semantics;
mod special;

use std::collections::BTreeSet;
use std::collections::btree_map::{BTreeMap, Entry};
use std::fmt;

use model::{Score, nearest};

use crate::schemas::SCHEMAS;
use crate::tree::{Content, Element};
use crate::{upgrade, xml};
use grammar::{Attribute, Count, Kind, Rule, grammar};

pub use semantics::sense;

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The CIB is still accepted.
    Warning,
    /// The CIB is rejected.
    Error,
}

/// A validation error or warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub level: Level,
    /// The element's source line, or 0 if the element was not parsed from text.
    pub line: u32,
    /// A one-sentence description of the problem.
    pub text: String,
}

impl Finding {
    /// Returns the description without the line number.
    pub fn what(&self) -> String {
        self.text.clone()
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line > 0 {
            write!(f, "line {}: ", self.line)?;
        }
        f.write_str(&self.text)
    }
}

/// Returns all errors and warnings in document order.
///
/// A CIB with a schema before 3.0 is upgraded in memory before validation.
pub fn check(document: &Element) -> Vec<Finding> {
    match upgrade::to_third_generation(document) {
        Ok(upgraded) => check_current(&upgraded),
        Err(_) => check_current(document), // it says itself that the schema is unknown
    }
}

fn check_current(document: &Element) -> Vec<Finding> {
    let mut findings = Vec::new();
    if document.get("validate-with") == Some("none") {
        // Characters that XML cannot represent are errors even if validation is disabled.
        for element in document.descendants() {
            findings
                .extend(element.attributes().filter_map(|(name, v)| unwritable(element, name, v)));
        }
        findings.push(Finding {
            level: Level::Warning,
            line: document.line(),
            text: "Schema validation of configuration is disabled \
                   (enabling is encouraged and prevents common misconfigurations)"
                .to_owned(),
        });
        return findings;
    }
    let mut checker = Checker { ids: ids(document), taken: BTreeMap::new(), findings };
    if document.name() == "cib" {
        checker.schema(document);
        checker.element(document, &grammar()["cib"]);
    } else {
        checker
            .error(document, format!("the configuration is a <{}>, not a <cib>", document.name()));
    }
    checker.findings.sort_by_key(|finding| finding.line);
    checker.findings
}

/// Returns an error finding if the value contains a character that XML cannot represent.
fn unwritable(element: &Element, name: &str, value: &str) -> Option<Finding> {
    xml::has_unwritable(value).then(|| Finding {
        level: Level::Error,
        line: element.line(),
        text: format!(
            "`{name}` of {} is {value:?}, with a control character, which XML does not allow",
            describe(element)
        ),
    })
}

/// Returns the validation errors in document order, without warnings.
pub fn errors(document: &Element) -> Vec<Finding> {
    check(document).into_iter().filter(|finding| finding.level == Level::Error).collect()
}

/// Returns the IDs that are valid reference targets.
fn ids(document: &Element) -> BTreeSet<&str> {
    let Some(configuration) = document.child("configuration") else { return BTreeSet::new() };
    configuration
        .descendants()
        .filter(|element| {
            let rule = grammar().get(element.name());
            rule.is_some_and(|rule| {
                rule.attributes.iter().any(|a| a.name == "id" && a.kind == Kind::Id)
            })
        })
        .filter_map(Element::id)
        .collect()
}

/// Formats an element's name and ID for a message.
fn describe(element: &Element) -> String {
    match element.id() {
        Some(id) => format!("<{} id=\"{id}\">", element.name()),
        None => format!("<{}>", element.name()),
    }
}

struct Checker<'a> {
    ids: BTreeSet<&'a str>,
    /// The first element seen with each ID, used to report duplicates.
    taken: BTreeMap<&'a str, &'a Element>,
    findings: Vec<Finding>,
}

impl<'a> Checker<'a> {
    fn error(&mut self, element: &Element, text: impl Into<String>) {
        self.findings.push(Finding {
            level: Level::Error,
            line: element.line(),
            text: text.into(),
        });
    }

    fn schema(&mut self, document: &Element) {
        match document.get("validate-with") {
            None => self.error(
                document,
                format!(
                    "<cib> has no `validate-with`, the schema it follows, such as `{}`",
                    upgrade::CURRENT
                ),
            ),
            Some(schema) if SCHEMAS.contains(&schema) => {}
            Some(schema) => {
                let text = format!(
                    "`validate-with` of <cib> is `{schema}`, which is not a known schema{}",
                    suggestion(schema, SCHEMAS)
                );
                self.error(document, text);
            }
        }
        for name in ["admin_epoch", "epoch", "num_updates"] {
            if document.get(name).is_none() {
                self.error(document, format!("<cib> lacks the attribute `{name}`"));
            }
        }
    }

    fn element(&mut self, element: &'a Element, rule: &'static Rule) {
        self.attributes(element, rule);
        self.children(element, rule);
        for text in special::check(element) {
            self.error(element, text);
        }
    }

    fn attributes(&mut self, element: &'a Element, rule: &'static Rule) {
        for (name, value) in element.attributes() {
            match rule.attributes.iter().find(|a| a.name == name) {
                Some(attribute) => self.value(element, attribute, value),
                None if name.starts_with("xmlns") || name.contains(':') => {}
                None => {
                    let names = rule.attributes.iter().map(|a| a.name);
                    let text = format!(
                        "{} has an unknown attribute `{name}`{}",
                        describe(element),
                        suggestion_or_list(name, names, "attributes here are")
                    );
                    self.error(element, text);
                }
            }
        }
        for attribute in rule.attributes.iter().filter(|a| a.required) {
            if element.get(attribute.name).is_none() {
                let text =
                    format!("{} lacks the attribute `{}`", describe(element), attribute.name);
                self.error(element, text);
            }
        }
    }

    fn value(&mut self, element: &'a Element, attribute: &Attribute, value: &'a str) {
        let wanted = match attribute.kind {
            // Check free text for characters that XML cannot represent. The other types already
            // exclude them.
            Kind::Text => return self.findings.extend(unwritable(element, attribute.name, value)),
            Kind::Id => return self.id(element, value),
            Kind::Reference => {
                if !self.ids.contains(value) {
                    let hint = suggestion(value, self.ids.iter().copied());
                    self.error(
                        element,
                        format!(
                            "`{}` of {} is `{value}`, but there is nothing with this id{hint}",
                            attribute.name,
                            describe(element)
                        ),
                    );
                }
                return;
            }
            Kind::Number if is_number(value) => return,
            Kind::Number => "a whole number from 0".to_owned(),
            Kind::Positive
                if is_number(value) && !value.trim().trim_start_matches(['0', '+']).is_empty() =>
            {
                return;
            }
            Kind::Positive => "a whole number from 1".to_owned(),
            Kind::Score if is_score(value) => return,
            Kind::Score => "a whole number, INFINITY or -INFINITY".to_owned(),
            Kind::Ports if is_ports(value) => return,
            Kind::Ports => "a port or a range of ports, like 8000-8100".to_owned(),
            Kind::Names if is_names(value) => return,
            Kind::Names => "names separated by commas, without spaces".to_owned(),
            Kind::OneOf(words) if words.contains(&value.trim()) => return,
            Kind::OneOf(words) => {
                format!("one of {}{}", words.join(", "), suggestion(value, words.iter().copied()))
            }
        };
        self.error(
            element,
            format!(
                "`{}` of {} is `{value}`, but must be {wanted}",
                attribute.name,
                describe(element)
            ),
        );
    }

    fn id(&mut self, element: &'a Element, id: &'a str) {
        if !is_id(id) {
            self.error(
                element,
                format!(
                    "`{id}` can't be the id of a <{}>: ids begin with a letter or `_` and \
                     continue with letters, digits, `_`, `-` and `.`",
                    element.name()
                ),
            );
        }
        let other = match self.taken.entry(id) {
            Entry::Vacant(free) => {
                free.insert(element);
                return;
            }
            Entry::Occupied(taken) => *taken.get(),
        };
        let place = match other.line() {
            0 => String::new(),
            line => format!(" in line {line}"),
        };
        let text = format!(
            "{} has an id that <{}>{place} has already; ids must be unique",
            describe(element),
            other.name()
        );
        self.error(element, text);
    }

    fn children(&mut self, element: &'a Element, rule: &'static Rule) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for content in element.content() {
            match content {
                Content::Element(child) => {
                    *counts.entry(child.name()).or_default() += 1;
                    self.child(element, child, rule);
                }
                Content::Text(text) => {
                    let shown: String = text.trim().chars().take(20).collect();
                    self.error(
                        element,
                        format!("{} contains the text `{shown}`", describe(element)),
                    );
                }
                Content::Comment(_) => {}
            }
        }
        for (name, count) in &rule.children {
            let found = counts.get(name).copied().unwrap_or_default();
            match count {
                Count::One | Count::AtLeastOne if found == 0 => {
                    self.error(element, format!("{} lacks a <{name}>", describe(element)));
                }
                Count::One | Count::AtMostOne if found > 1 => {
                    self.error(
                        element,
                        format!("{} has more than one <{name}>", describe(element)),
                    );
                }
                Count::One | Count::AtMostOne | Count::AtLeastOne | Count::Any => {}
            }
        }
    }

    fn child(&mut self, parent: &Element, child: &'a Element, rule: &'static Rule) {
        if !rule.children.iter().any(|(name, _)| *name == child.name()) {
            let names = rule.children.iter().map(|(name, _)| *name);
            let text = format!(
                "{} can't stand inside {}{}",
                describe(child),
                describe(parent),
                suggestion_or_list(child.name(), names, "allowed there:")
            );
            self.error(child, text);
        } else if let Some(rule) = grammar().get(child.name()) {
            self.element(child, rule);
        }
    }
}

fn suggestion<'a>(written: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    nearest(written, candidates).map(|near| format!("; did you mean `{near}`?")).unwrap_or_default()
}

fn suggestion_or_list<'a>(
    written: &str,
    candidates: impl Iterator<Item = &'a str> + Clone,
    intro: &str,
) -> String {
    match nearest(written, candidates.clone()) {
        Some(near) => format!("; did you mean `{near}`?"),
        None => {
            let all: Vec<&str> = candidates.collect();
            if all.is_empty() {
                "; nothing is allowed there".to_owned()
            } else {
                format!("; {intro} {}", all.join(", "))
            }
        }
    }
}

fn is_number(text: &str) -> bool {
    let text = text.trim();
    let digits = text.strip_prefix('+').unwrap_or(text);
    !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit())
}

fn is_score(text: &str) -> bool {
    Score::is_exact(text.trim())
}

fn is_ports(text: &str) -> bool {
    match text.split_once('-') {
        Some((first, last)) => is_number(first) && (last.is_empty() || is_number(last)),
        None => is_number(text),
    }
}

fn is_names(text: &str) -> bool {
    text.split(',').all(|name| {
        !name.is_empty()
            && name.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | ':'))
    })
}

/// Returns `true` if `text` is a valid XML ID, which is an XML name without colons.
fn is_id(text: &str) -> bool {
    let text = text.trim();
    let mut chars = text.chars();
    chars.next().is_some_and(|c| c.is_alphabetic() || c == '_')
        && chars.all(|c| c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '\u{b7}'))
}

#[cfg(test)]
mod tests;

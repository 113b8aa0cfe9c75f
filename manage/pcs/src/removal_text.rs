//! Formats the side effects of a removal: dependent elements and references.

use serde::Serialize;

use crate::text::{plural, quoted};

/// The references to one removed element.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct References {
    /// The kind of the removed element.
    pub kind: String,
    /// The id of the removed element.
    pub id: String,
    /// The ids of the referring elements, grouped by kind.
    pub from: Vec<(String, Vec<String>)>,
}

fn by_kind(elements: &[(String, Vec<String>)]) -> Vec<String> {
    let mut lines: Vec<String> = elements
        .iter()
        .map(|(kind, ids)| format!("{}: {}", plural_kind(kind, ids.len()), quoted(ids)))
        .collect();
    lines.sort();
    lines
}

fn plural_kind(kind: &str, count: usize) -> String {
    if count == 1 { kind.to_owned() } else { format!("{kind}s") }
}

/// Formats the list of dependent elements that are removed.
pub(crate) fn text_of_dependants(elements: &[(String, Vec<String>)]) -> String {
    let count: usize = elements.iter().map(|(_, ids)| ids.len()).sum();
    let word = plural(count, "element", "elements");
    format!("Removing dependant {word}:\n  {}", by_kind(elements).join("\n  "))
}

/// Formats the list of references that are removed from remaining elements.
pub(crate) fn text_of_references(references: &[References]) -> String {
    let mut lines = vec!["Removing references:".to_owned()];
    for reference in references {
        lines.push(format!("  {} '{}' from:", reference.kind, reference.id));
        lines.extend(by_kind(&reference.from).into_iter().map(|line| format!("    {line}")));
    }
    lines.join("\n")
}

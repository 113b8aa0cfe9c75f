//! Formats constraints as text.

use pcs::constraint::location::Subject;
use pcs::constraint::view::{Constraints, Location, SetView, lines_of_sets};

use crate::text::indent;

/// The kind of constraints to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConstraintKind {
    All,
    Location,
    Colocation,
    Order,
    Ticket,
}

/// Keeps the constraints of one kind.
pub(crate) fn only(mut all: Constraints, part: ConstraintKind) -> Constraints {
    let keep = |of: ConstraintKind| part == ConstraintKind::All || part == of;
    if !keep(ConstraintKind::Location) {
        all.location.clear();
        all.location_set.clear();
    }
    if !keep(ConstraintKind::Colocation) {
        all.colocation.clear();
        all.colocation_set.clear();
    }
    if !keep(ConstraintKind::Order) {
        all.order.clear();
        all.order_set.clear();
    }
    if !keep(ConstraintKind::Ticket) {
        all.ticket.clear();
        all.ticket_set.clear();
    }
    all
}

/// Formats constraints, with a heading for each kind.
pub(crate) fn text(all: &Constraints, ids: bool) -> Vec<String> {
    let sets =
        |id: &str, words: String, sets: &[SetView]| lines_of_sets(id, &words, &[], sets, ids);
    let parts: [(&str, Vec<String>); 8] = [
        ("Location Constraints:", all.location.iter().flat_map(|c| c.lines(ids)).collect()),
        (
            "Location Set Constraints:",
            all.location_set
                .iter()
                .flat_map(|c| sets(&c.attributes.constraint_id, String::new(), &c.resource_sets))
                .collect(),
        ),
        ("Colocation Constraints:", all.colocation.iter().flat_map(|c| c.lines(ids)).collect()),
        (
            "Colocation Set Constraints:",
            all.colocation_set
                .iter()
                .flat_map(|c| {
                    let a = &c.attributes;
                    lines_of_sets(&a.constraint_id, &a.words(), &a.lifetime, &c.resource_sets, ids)
                })
                .collect(),
        ),
        ("Order Constraints:", all.order.iter().flat_map(|c| c.lines(ids)).collect()),
        (
            "Order Set Constraints:",
            all.order_set
                .iter()
                .flat_map(|c| {
                    sets(&c.attributes.constraint_id, c.attributes.words(), &c.resource_sets)
                })
                .collect(),
        ),
        ("Ticket Constraints:", all.ticket.iter().flat_map(|c| c.lines(ids)).collect()),
        (
            "Ticket Set Constraints:",
            all.ticket_set
                .iter()
                .flat_map(|c| {
                    sets(&c.attributes.constraint_id, c.attributes.set_words(), &c.resource_sets)
                })
                .collect(),
        ),
    ];
    let mut lines = Vec::new();
    for (heading, part) in parts {
        if !part.is_empty() {
            lines.push(heading.to_owned());
            lines.extend(indent(part));
        }
    }
    lines
}

fn with_id(text: String, id: &str, ids: bool) -> String {
    if ids { format!("{text} (id: {id})") } else { text }
}

/// Shows location constraints grouped by resource.
pub(crate) fn by_resource(all: &Constraints, filter: &[Subject], ids: bool) -> Vec<String> {
    let is_selected = |c: &Location| {
        filter.is_empty()
            || filter.iter().any(|subject| match subject {
                Subject::Resource(id) => c.resource_id.as_ref() == Some(id),
                Subject::Pattern(pattern) => c.resource_pattern.as_ref() == Some(pattern),
            })
    };
    let heading = |c: &Location| match (&c.resource_id, &c.resource_pattern) {
        (Some(id), _) => format!("Resource: {id}"),
        (None, pattern) => format!("Resource pattern: {}", pattern.as_deref().unwrap_or_default()),
    };
    let mut groups: Vec<(String, Vec<&Location>)> = Vec::new();
    let (resources, patterns): (Vec<&Location>, Vec<&Location>) =
        all.location.iter().filter(|c| is_selected(c)).partition(|c| c.resource_id.is_some());
    for c in resources.into_iter().chain(patterns) {
        let heading = heading(c);
        match groups.iter_mut().find(|(known, _)| *known == heading) {
            Some((_, members)) => members.push(c),
            None => groups.push((heading, vec![c])),
        }
    }
    let mut lines = Vec::new();
    for (heading, members) in groups {
        lines.push(heading);
        for (title, avoids) in [("Prefers:", false), ("Avoids:", true)] {
            let of_kind: Vec<String> = members
                .iter()
                .filter(|c| c.attributes.node.is_some() && c.sign_and_score().0 == avoids)
                .map(|c| {
                    let node = c.attributes.node.as_deref().unwrap_or_default();
                    let text = format!("node '{node}' with score {}", c.sign_and_score().1);
                    format!("    {}", with_id(text, &c.attributes.constraint_id, ids))
                })
                .collect();
            if !of_kind.is_empty() {
                lines.push(format!("  {title}"));
                lines.extend(of_kind);
            }
        }
        for c in members.iter().filter(|c| !c.attributes.rules.is_empty()) {
            let id = if ids { format!(" {}", c.attributes.constraint_id) } else { String::new() };
            lines.push(format!("  Constraint:{id}"));
            lines.push("    Rules:".to_owned());
            for rule in &c.attributes.rules {
                lines.extend(rule.lines(ids).into_iter().map(|line| format!("      {line}")));
            }
        }
    }
    lines
}

/// Shows location constraints grouped by node.
pub(crate) fn by_node(all: &Constraints, filter: &[String], ids: bool) -> Vec<String> {
    let mut nodes: Vec<&String> = Vec::new();
    for node in all.location.iter().filter_map(|c| c.attributes.node.as_ref()) {
        if !nodes.contains(&node) && (filter.is_empty() || filter.contains(node)) {
            nodes.push(node);
        }
    }
    let mut lines = Vec::new();
    for node in nodes {
        lines.push(format!("Node: {node}"));
        for (title, avoids) in [("Preferred by:", false), ("Avoided by:", true)] {
            let of_kind: Vec<String> = all
                .location
                .iter()
                .filter(|c| {
                    c.attributes.node.as_ref() == Some(node) && c.sign_and_score().0 == avoids
                })
                .map(|c| {
                    let subject = Location { role: None, ..c.clone() }.subject();
                    let text = format!("{subject} with score {}", c.sign_and_score().1);
                    format!("    {}", with_id(text, &c.attributes.constraint_id, ids))
                })
                .collect();
            if !of_kind.is_empty() {
                lines.push(format!("  {title}"));
                lines.extend(of_kind);
            }
        }
    }
    lines
}

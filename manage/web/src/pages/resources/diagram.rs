//! The relations of a resource, as a diagram and as a list.

use std::collections::BTreeMap;

use maud::{Html, html};
use pengine::status::Status;

use super::relations::{Edge, Graph, RESOURCES_MAX, Relation};
use super::view::{View, by_owner, combined_state};
use crate::{ui, url};

// The sizes, in pixels.
const BOX_WIDTH: usize = 208;
const BOX_HEIGHT: usize = 52;
const COLUMN_GAP: usize = 56;
const ROW_GAP: usize = 20;

/// The number of characters that fit into a box.
const NAME_MAX: usize = 20;

/// Renders the section "Relations", or nothing if the resource has none.
pub(super) fn render(view: &View<'_>, status: &Status) -> Html {
    let focus = view.own_ids();
    let graph = Graph::around(view.cib, &focus);
    if graph.edges.is_empty() {
        return Html::default();
    }
    let instances = by_owner(&ui::resources::instances(status));
    let label = |id: &str| {
        let (state, word) = combined_state(instances.get(id).map_or(&[], Vec::as_slice));
        state.label(word)
    };
    let mut cells = BTreeMap::new();
    for (column, ids) in graph.columns.iter().enumerate() {
        cells.extend(ids.iter().enumerate().map(|(row, id)| (*id, (column, row))));
    }
    let rows = graph.columns.iter().map(Vec::len).max().unwrap_or_default();
    let (width, height) = corner((graph.columns.len(), rows));
    let ids = || graph.columns.iter().flatten().copied();
    let content = html! {
        figure.diagram.wide-only {
            div { svg width=(width) height=(height) role="group" aria-label="Diagram of the relations" {
                @for edge in &graph.edges { (line(edge.relation, cells[edge.from], cells[edge.to])) }
                @for id in ids() {
                    @let (x, y) = corner(cells[id]);
                    @let current = focus.contains(id).then_some("true");
                    foreignObject x=(x) y=(y) width=(BOX_WIDTH) height=(BOX_HEIGHT) {
                        a href=(url::resource(id)) title=(id) aria-current=[current] {
                            span { (shorten(id)) } " " (label(id))
                        }
                    }
                }
            } }
            (legend(&graph.edges))
        }
        ul.relations {
            @for id in ids() {
                li { (label(id)) span { (ui::resource_link(id)) (clauses(id, &graph.edges)) } }
            }
        }
        @if graph.is_partial { p.secondary { "Only the nearest " (RESOURCES_MAX) " resources are shown." } }
    };
    ui::section("relations", "Relations", &html! {}, &content)
}

/// Returns the top left corner of the box in a column and a row.
fn corner((column, row): (usize, usize)) -> (usize, usize) {
    (column * (BOX_WIDTH + COLUMN_GAP), row * (BOX_HEIGHT + ROW_GAP))
}

/// Leaves out the middle of a long name, because similar names often differ only at their end.
fn shorten(name: &str) -> String {
    let letters: Vec<char> = name.chars().collect();
    if letters.len() <= NAME_MAX {
        return name.to_owned();
    }
    let (head, tail) = (&letters[..NAME_MAX / 2], &letters[letters.len() + 1 - NAME_MAX / 2..]);
    head.iter().chain(&['…']).chain(tail).collect()
}

fn class(relation: Relation) -> &'static str {
    match relation {
        Relation::Order => "order",
        Relation::Together => "together",
        Relation::Apart => "apart",
    }
}

/// Draws a relation between two boxes, each given by its column and its row.
fn line(relation: Relation, from: (usize, usize), to: (usize, usize)) -> Html {
    let is_order = relation == Relation::Order;
    let (left, right) = (from.min(to), from.max(to));
    // An order and a colocation of the same two resources run side by side.
    let offset = if is_order { BOX_HEIGHT / 2 - 6 } else { BOX_HEIGHT / 2 + 6 };
    let (x1, y1) = (corner(left).0 + BOX_WIDTH, corner(left).1 + offset);
    let (x2, y2) = (corner(right).0, corner(right).1 + offset);
    let bend = |(x1, y1), (x2, y2)| {
        let middle = usize::midpoint(x1, x2);
        format!("C{middle} {y1} {middle} {y2} {x2} {y2}")
    };
    let course = match right.0 - left.0 {
        0 => format!("C{0} {y1} {0} {y2} {x1} {y2}", x1 + COLUMN_GAP / 2),
        1 => bend((x1, y1), (x2, y2)),
        _ => {
            // The line passes the columns in between in the gap below a row.
            let lane =
                corner(left).1 + BOX_HEIGHT + if is_order { ROW_GAP / 3 } else { ROW_GAP * 2 / 3 };
            let (enter, leave) = (x1 + COLUMN_GAP, x2 - COLUMN_GAP);
            format!("{}H{leave}{}", bend((x1, y1), (enter, lane)), bend((leave, lane), (x2, y2)))
        }
    };
    let arrow = match to == right {
        true => format!("M{x2} {y2}l-7 -4v8z"),
        false => format!("M{x1} {y1}l7 -4v8z"),
    };
    html! {
        path class=(class(relation)) d={ "M" (x1) " " (y1) (course) } {}
        @if is_order { path.arrow d=(arrow) {} }
    }
}

fn legend(edges: &[Edge<'_>]) -> Html {
    let entries = [
        (Relation::Order, "first, then"),
        (Relation::Together, "on the same node"),
        (Relation::Apart, "on different nodes"),
    ];
    html! {
        figcaption.secondary {
            @for (relation, text) in entries {
                @if edges.iter().any(|edge| edge.relation == relation) {
                    span {
                        svg width="32" height="10" aria-hidden="true" {
                            path class=(class(relation)) d="M1 5H31" {}
                            @if relation == Relation::Order { path.arrow d="M32 5l-7 -4v8z" {} }
                        }
                        " " (text)
                    }
                }
            }
        }
    }
}

/// Renders the words after a resource's name, such as " runs with and comes after ip".
fn clauses(id: &str, edges: &[Edge<'_>]) -> Html {
    let own: Vec<&Edge<'_>> = edges.iter().filter(|edge| edge.to == id).collect();
    html! {
        @for (number, same_partner) in own.chunk_by(|a, b| a.from == b.from).enumerate() {
            @if number > 0 { ";" }
            @for (at, edge) in same_partner.iter().enumerate() {
                @if at > 0 { " and" }
                @match edge.relation {
                    Relation::Together => " runs with",
                    Relation::Apart => " avoids",
                    Relation::Order => " comes after",
                }
            }
            " " (ui::resource_link(same_partner[0].from))
        }
    }
}

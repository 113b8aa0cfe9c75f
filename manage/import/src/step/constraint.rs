//! Shorthands for the constraints that imports create.

use action::{Colocation, LocationRule, LocationScores, Order};

use super::options;

pub(crate) fn prefer(resource: &str, node: &str, score: &str) -> LocationScores {
    LocationScores {
        resource: resource.to_owned(),
        scores: [(node, score)].into(),
        ..Default::default()
    }
}

pub(crate) fn rule(resource: &str, pairs: &[(&str, &str)], expression: &str) -> LocationRule {
    let (resource, rule) = (resource.to_owned(), expression.to_owned());
    LocationRule { resource, rule, options: options(pairs.iter().copied()), ..Default::default() }
}

/// Creates a colocation. Each side is an optional role and a resource.
pub(crate) fn colocation(
    dependent: (Option<&str>, &str),
    with: (Option<&str>, &str),
    pairs: &[(&str, &str)],
) -> Colocation {
    Colocation {
        resource: dependent.1.to_owned(),
        with: with.1.to_owned(),
        score: None,
        role: dependent.0.map(str::to_owned),
        with_role: with.0.map(str::to_owned),
        options: options(pairs.iter().copied()),
    }
}

/// Creates a colocation with an infinite score.
pub(crate) fn together(dependent: (Option<&str>, &str), with: (Option<&str>, &str)) -> Colocation {
    colocation(dependent, with, &[("score", "INFINITY")])
}

/// Creates an order. Each side is an action and a resource.
pub(crate) fn order(first: [&str; 2], then: [&str; 2], pairs: &[(&str, &str)]) -> Order {
    let ([first_action, first], [then_action, then]) =
        (first.map(str::to_owned), then.map(str::to_owned));
    let (first_action, then_action) = (Some(first_action), Some(then_action));
    Order { first, then, first_action, then_action, options: options(pairs.iter().copied()) }
}

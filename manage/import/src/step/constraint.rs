//! The requests that create constraints.

use pcs::constraint::location::{RuleOptions, Subject};
use pcs::constraint::set::SetArguments;
use pcs::constraint::{colocation, order};
use pcs::nvset::Pairs;

/// A constraint to create.
#[derive(Clone, Debug)]
pub enum Constraint {
    /// One location constraint for each node in `scores`, with a generated id.
    Prefer {
        resource: String,
        scores: Pairs,
    },
    /// A location constraint that bans the resource from the node, with a generated id.
    Avoid {
        resource: String,
        node: String,
    },
    Location {
        id: String,
        subject: Subject,
        node: String,
        score: String,
        options: Pairs,
    },
    /// A location constraint with a rule. `expression` is in the rule syntax of `pcs`.
    Rule {
        subject: Subject,
        options: RuleOptions,
        expression: String,
    },
    Colocation {
        dependent: colocation::Side,
        with: colocation::Side,
        options: Pairs,
    },
    Order {
        first: order::Side,
        then: order::Side,
        options: Pairs,
    },
    Ticket {
        ticket: String,
        role: Option<String>,
        resource: String,
        options: Pairs,
    },
    Sets {
        kind: SetKind,
        sets: Vec<SetArguments>,
        options: Pairs,
    },
}

/// The kind of a constraint with resource sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetKind {
    Colocation,
    Order,
    Ticket,
}

fn owned(options: &[(&str, &str)]) -> Pairs {
    options.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

impl Constraint {
    pub(crate) fn prefer(resource: &str, node: &str, score: &str) -> Self {
        Self::Prefer { resource: resource.to_owned(), scores: owned(&[(node, score)]) }
    }

    pub(crate) fn rule(resource: &str, options: &[(&str, &str)], expression: &str) -> Self {
        Self::Rule {
            subject: Subject::Resource(resource.to_owned()),
            options: RuleOptions { options: owned(options), ..RuleOptions::default() },
            expression: expression.to_owned(),
        }
    }

    /// Creates a colocation. Each side is an optional role and a resource.
    pub(crate) fn colocation(
        dependent: (Option<&str>, &str),
        with: (Option<&str>, &str),
        options: &[(&str, &str)],
    ) -> Self {
        let side = |(role, resource): (Option<&str>, &str)| colocation::Side {
            role: role.map(str::to_owned),
            resource: resource.to_owned(),
        };
        Self::Colocation { dependent: side(dependent), with: side(with), options: owned(options) }
    }

    /// Creates a colocation with an infinite score.
    pub(crate) fn together(dependent: (Option<&str>, &str), with: (Option<&str>, &str)) -> Self {
        Self::colocation(dependent, with, &[("score", "INFINITY")])
    }

    /// Creates an order. Each side is an action and a resource.
    pub(crate) fn order(first: [&str; 2], then: [&str; 2], options: &[(&str, &str)]) -> Self {
        let side = |[action, resource]: [&str; 2]| order::Side {
            action: Some(action.to_owned()),
            resource: resource.to_owned(),
        };
        Self::Order { first: side(first), then: side(then), options: owned(options) }
    }

    /// Returns the ids of the resources that the constraint refers to.
    pub(super) fn resources(&self) -> Vec<&String> {
        match self {
            Self::Prefer { resource, .. }
            | Self::Avoid { resource, .. }
            | Self::Ticket { resource, .. } => vec![resource],
            Self::Location { subject, .. } | Self::Rule { subject, .. } => match subject {
                Subject::Resource(resource) => vec![resource],
                Subject::Pattern(_) => Vec::new(),
            },
            Self::Colocation { dependent, with, .. } => vec![&dependent.resource, &with.resource],
            Self::Order { first, then, .. } => vec![&first.resource, &then.resource],
            Self::Sets { sets, .. } => sets.iter().flat_map(|set| &set.resources).collect(),
        }
    }

    pub(super) fn option_lists(&mut self) -> Vec<&mut Pairs> {
        match self {
            Self::Prefer { .. } | Self::Avoid { .. } => Vec::new(),
            Self::Rule { options, .. } => vec![&mut options.options],
            Self::Location { options, .. }
            | Self::Colocation { options, .. }
            | Self::Order { options, .. }
            | Self::Ticket { options, .. }
            | Self::Sets { options, .. } => vec![options],
        }
    }
}

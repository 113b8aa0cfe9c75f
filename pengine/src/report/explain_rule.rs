//! Describes the content and the state of location rules.

use std::collections::BTreeMap;

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

use crate::basics::index::NodeIx;
use crate::basics::rules::{self, Context};
use crate::state::cluster::Cluster;

/// The content of a rule, and its state on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Condition {
    /// The rule in the syntax of `pcs`.
    pub text: String,
    /// The values of the node attributes that the rule tests, with secrets masked. `None` means
    /// that the attribute is not set. Built-in attributes such as `#uname` are left out.
    pub attributes: BTreeMap<String, Option<String>>,
    /// The time at which the rule's dates make it false, in seconds since the epoch.
    #[serde(skip)]
    pub ends: Option<i64>,
}

impl Condition {
    pub(super) fn of(cluster: &Cluster, rule: &Element, node: Option<NodeIx>) -> Self {
        let tested = rule.descendants().filter_map(|expression| expression.get("attribute"));
        let value = |name: &str| {
            let value = cluster.attribute(node?, name).map(|value| masked(name, value));
            Some((name.to_owned(), value))
        };
        let context = context(cluster, node);
        let holds = rules::holds(rule, &context, &mut None);
        Self {
            text: text(rule),
            attributes: tested.filter(|name| !name.starts_with('#')).filter_map(value).collect(),
            ends: holds.then(|| rules::next_flip(rule, &context)).flatten(),
        }
    }
}

/// A location rule that currently holds on no node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InactiveRule {
    /// The id of the location constraint.
    pub constraint: String,
    /// The id of the rule.
    pub rule: String,
    /// The rule in the syntax of `pcs`.
    pub text: String,
    /// The rule's score, or the name of the node attribute that provides it.
    pub score: String,
    /// The time at which the rule's date expressions make the rule true on some node, in seconds
    /// since the epoch.
    pub begins: Option<i64>,
}

impl InactiveRule {
    /// Describes a location rule that holds on no node. Returns `None` if the rule does hold on
    /// some node, or if it depends on the resource's parameters or meta-attributes.
    pub(super) fn of(cluster: &Cluster, constraint: &str, rule: &Element) -> Option<Self> {
        let contexts = || cluster.node_order.iter().map(|&node| context(cluster, Some(node)));
        let is_indirect =
            |part: &Element| part.get("value-source").is_some_and(|source| source != "literal");
        if rule.descendants().any(is_indirect)
            || contexts().any(|context| rules::holds(rule, &context, &mut None))
        {
            return None;
        }
        Some(Self {
            constraint: constraint.to_owned(),
            rule: rule.id()?.to_owned(),
            text: text(rule),
            score: rule.get("score").or_else(|| rule.get("score-attribute"))?.to_owned(),
            begins: contexts().filter_map(|context| rules::next_flip(rule, &context)).min(),
        })
    }
}

fn context(cluster: &Cluster, node: Option<NodeIx>) -> Context<'_> {
    Context { node: node.map(|node| &cluster[node].attributes), ..cluster.context() }
}

fn masked(name: &str, value: &str) -> String {
    model::secret::mask(name, value, false).into_owned()
}

/// Formats a rule as text, masking any value that the rule compares with a secret attribute.
fn text(rule: &Element) -> String {
    let mut scrubber = model::secret::Scrubber::default();
    for part in rule.descendants() {
        if let (Some(name), Some(value)) = (part.get("attribute"), part.get("value")) {
            scrubber.learn(name, value, false);
        }
    }
    scrubber.scrub(&cib::rule_text::text(rule))
}

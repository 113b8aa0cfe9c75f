//! Identifies the source of a score contribution, using CIB ids where possible.

use std::collections::BTreeMap;

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

use crate::basics::built_in::BuiltIn;
use crate::basics::entry::base_name;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::rules::Context;
use crate::place::placing::Placed;
use crate::report::explain_capacity::{Shortage, Usage};
use crate::report::explain_rule::{Condition, InactiveRule};
use crate::state::cluster::Cluster;
use crate::state::ledger;

/// The source of a score contribution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[schemars(rename = "ScoreCause")]
pub enum Cause {
    /// A location constraint.
    Location {
        /// The constraint's id.
        constraint: String,
        /// The id of the rule that produced the score, if the constraint has rules.
        rule: Option<String>,
        /// The rule's expiry time, as written in the CIB.
        until: Option<String>,
        /// The text of the constraint's rule, and the values that it tests on this node.
        #[serde(skip_serializing_if = "Option::is_none")]
        condition: Option<Condition>,
    },
    /// The resource's `resource-stickiness`, which favours its current node.
    Stickiness,
    /// A colocation constraint.
    Colocation {
        /// The constraint's id.
        constraint: String,
        /// The id of the other resource in the colocation.
        with: String,
    },
    /// Another member of the same group.
    Group {
        /// The id of the other member.
        with: String,
    },
    /// An implicit colocation with a container. For example, a guest node's connection and a
    /// bundle's parts are colocated with their container.
    Container {
        /// The id of the colocated resource, usually the container.
        with: String,
    },
    /// The fail count has reached `migration-threshold`.
    FailCount {
        /// The fail count. 1,000,000 means infinity.
        count: i64,
        /// The value of `migration-threshold`.
        threshold: i64,
        /// The id of the resource that failed, if it is another member of the same clone.
        #[serde(skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
    },
    /// The node's health attributes, weighted according to `node-health-strategy`.
    Health,
    /// The node has too little free capacity.
    #[serde(rename = "built-in")]
    Capacity {
        /// Always `not enough capacity`.
        name: &'static str,
        /// The kinds of capacity that the node lacks.
        shortages: Vec<Shortage>,
    },
    /// A cause that does not correspond to a CIB element.
    BuiltIn { name: BuiltIn },
}

/// The name of [`Cause::Capacity`] in JSON, which lists it as a built-in cause.
const CAPACITY_NAME: &str = "not enough capacity";

/// An index of a CIB's location constraints and their rules.
#[derive(Debug)]
pub(crate) struct Origins<'a> {
    /// Maps the id of a location constraint or of one of its rules to the constraint's id and that
    /// rule, if any.
    locations: BTreeMap<&'a str, (&'a str, Option<&'a Element>)>,
    /// Maps a resource id to the location rules for that resource, each with the id of its
    /// constraint.
    rules: BTreeMap<&'a str, Vec<(&'a str, &'a Element)>>,
    usage: Usage,
}

impl<'a> Origins<'a> {
    pub(crate) fn of(document: &'a Element) -> Self {
        let mut origins =
            Self { locations: BTreeMap::new(), rules: BTreeMap::new(), usage: Usage::default() };
        let context = Context { document: Some(document), ..Context::default() };
        let constraints = document.at(&["configuration", "constraints"]);
        for constraint in
            constraints.into_iter().flat_map(|list| list.children_named("rsc_location"))
        {
            let Some(id) = constraint.id() else { continue };
            origins.locations.insert(id, (id, None));
            for rule in constraint.children_named("rule").filter_map(|rule| context.resolve(rule)) {
                origins.locations.extend(rule.id().map(|name| (name, (id, Some(rule)))));
                let members = constraint.children_named("resource_set").flat_map(Element::children);
                for resource in members.filter_map(Element::id).chain(constraint.get("rsc")) {
                    origins.rules.entry(resource).or_default().push((id, rule));
                }
            }
        }
        origins
    }

    /// Returns the location rules that do not match any node. Considers the rules of the resource
    /// and of its ancestors.
    pub(crate) fn inactive_rules(&self, cluster: &Cluster, rsc: ResourceIx) -> Vec<InactiveRule> {
        let family = std::iter::successors(Some(rsc), |one| cluster[*one].parent);
        let rules = family.filter_map(|one| self.rules.get(base_name(&cluster[one].id))).flatten();
        rules.filter_map(|(constraint, rule)| InactiveRule::of(cluster, constraint, rule)).collect()
    }

    /// Converts the scheduler's internal cause of a score, which uses indices, into the public
    /// form, which uses CIB ids.
    pub(crate) fn name(
        &self,
        placed: &Placed,
        cause: ledger::Cause,
        rsc: ResourceIx,
        node: Option<NodeIx>,
    ) -> Cause {
        let cluster = &placed.cluster;
        let built_in = |name| Cause::BuiltIn { name };
        match cause {
            ledger::Cause::Start => built_in(BuiltIn::Start),
            ledger::Cause::Location(index) => {
                self.location(cluster, &placed.rules.locations[index.position()].id, node)
            }
            ledger::Cause::Stickiness => Cause::Stickiness,
            ledger::Cause::Colocation(index, with) => {
                let (id, with) = (&placed.rules[index].id, cluster[with].id.clone());
                match id.as_str() {
                    "#group-members" => Cause::Group { with },
                    "#resource-with-container"
                    | "#ip-with-container"
                    | "#replica-remote-with-host-remote" => Cause::Container { with },
                    _ => Cause::Colocation { constraint: id.clone(), with },
                }
            }
            ledger::Cause::FailCount(failed) => Cause::FailCount {
                count: node
                    .map_or(0, |node| crate::read::fail_count::raw(cluster, failed, node).count),
                threshold: cluster[failed].migration_threshold,
                resource: Some(base_name(&cluster[failed].id))
                    .filter(|id| *id != base_name(&cluster[rsc].id))
                    .map(str::to_owned),
            },
            ledger::Cause::HardError => built_in(BuiltIn::HardError),
            ledger::Cause::FatalError => built_in(BuiltIn::FatalError),
            ledger::Cause::NodeScore => built_in(BuiltIn::NodeScore),
            ledger::Cause::Capacity => Cause::Capacity {
                name: CAPACITY_NAME,
                shortages: node
                    .map_or_else(Vec::new, |node| self.usage.shortages(placed, rsc, node)),
            },
            ledger::Cause::BuiltIn(name) => built_in(name),
        }
    }

    fn location(&self, cluster: &Cluster, id: &str, node: Option<NodeIx>) -> Cause {
        let (constraint, rule) = match self.locations.get(id) {
            Some(known) => *known,
            None if id == "node-health-strategy" => return Cause::Health,
            None => (id, None),
        };
        Cause::Location {
            constraint: constraint.to_owned(),
            rule: rule.map(|_| id.to_owned()),
            until: rule.and_then(end_of),
            condition: rule.map(|rule| Condition::of(cluster, rule, node)),
        }
    }
}

/// Returns the end date of a rule's first `lt` or `in_range` date expression that has one.
fn end_of(rule: &Element) -> Option<String> {
    rule.children_named("date_expression").find_map(|date| {
        let bounded = matches!(date.get("operation"), None | Some("lt" | "in_range"));
        date.get("end").filter(|_| bounded).map(str::to_owned)
    })
}

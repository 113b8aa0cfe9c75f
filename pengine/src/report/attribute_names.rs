//! Determines which node attributes can affect a plan. Changes to other attributes need no new
//! scheduler run.

use std::collections::BTreeSet;

use cib::Element;

/// The attributes that the scheduler always interprets.
const KNOWN: [&str; 7] = [
    "maintenance",
    "probe_complete",
    "resource-discovery-enabled",
    "shutdown",
    "site-name",
    "standby",
    "terminate",
];

/// The name prefixes of attributes that the scheduler always interprets: health and fencing
/// attributes, failure attributes, and promotion scores.
const PREFIXES: [&str; 4] = ["#", "fail-count-", "last-failure-", "master-"];

/// The names of the node attributes that a configuration's rules and constraints use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AttributeNames {
    read: BTreeSet<String>,
    /// `true` if a rule builds an attribute name from a resource id (`%1`), so that any attribute
    /// may be used.
    is_any: bool,
}

impl AttributeNames {
    /// Collects the attribute names used in a CIB's configuration.
    pub fn of(document: &Element) -> Self {
        let parts = document.child("configuration").into_iter().flat_map(Element::descendants);
        let names = parts.flat_map(|part| match part.name() {
            "expression" => part.get("attribute"),
            "rule" => part.get("score-attribute"),
            "rsc_colocation" => part.get("node-attribute"),
            _ => None,
        });
        let read: BTreeSet<String> = names.map(str::to_owned).collect();
        Self { is_any: read.iter().any(|name| name.contains('%')), read }
    }

    /// Returns `true` if changing an attribute can change the plan.
    pub fn affects_plan(&self, name: &str) -> bool {
        self.is_any
            || KNOWN.contains(&name)
            || PREFIXES.iter().any(|beginning| name.starts_with(beginning))
            || self.read.contains(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_attribute_affects_the_plan_only_if_it_is_referenced() {
        let names = |constraint: &str| {
            let text = format!(
                "<cib><configuration><constraints>{constraint}</constraints></configuration></cib>"
            );
            AttributeNames::of(&cib::parse(&text).unwrap())
        };
        let rule = names(
            "<rsc_location id='l' rsc='r'><rule id='u' score-attribute='rank'>\
             <expression id='e' attribute='pingd' operation='defined'/></rule></rsc_location>\
             <rsc_colocation id='c' rsc='r' with-rsc='s' node-attribute='rack'/>",
        );
        let known = ["shutdown", "#health_disk", "fail-count-r#monitor_0", "master-r"];
        for name in ["rank", "pingd", "rack"].iter().chain(&known) {
            assert!(rule.affects_plan(name), "{name}");
        }
        for name in ["cpu_load", "e", "r", "ping"] {
            assert!(!rule.affects_plan(name), "{name}");
        }
        let pattern = names(
            "<rsc_location id='l' rsc-pattern='(.*)'><rule id='u' score='1'>\
             <expression id='e' attribute='has-%1' operation='defined'/></rule></rsc_location>",
        );
        assert!(pattern.affects_plan("has-r"));
    }
}

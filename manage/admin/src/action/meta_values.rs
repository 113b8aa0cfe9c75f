//! Finds the known meta attributes whose values have the wrong type. `pcs` stores any text.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use pcs::metadata::{OptionClass, Parameter};

/// The meta attributes of clones and bundles, with their types.
const OF_CLONES: [(&str, &str); 10] = [
    ("clone-max", "count"),
    ("clone-min", "count"),
    ("clone-node-max", "count"),
    ("promoted-max", "count"),
    ("promoted-node-max", "count"),
    ("globally-unique", "boolean"),
    ("interleave", "boolean"),
    ("notify", "boolean"),
    ("ordered", "boolean"),
    ("promotable", "boolean"),
];

/// The meta attributes of operations and alerts, with their types.
const OF_OPERATIONS: [(&str, &str); 3] =
    [("timeout", "timeout"), ("enabled", "boolean"), ("record-pending", "boolean")];

/// Values that the scheduler reads although no list of choices has them.
const OLD_ROLES: [&str; 3] = ["Master", "Slave", "default"];

/// Returns a warning for each wrong value that `after` has and `before` lacks.
pub(super) fn new_warnings(before: Option<&Element>, after: &Element) -> Vec<String> {
    let typed = OF_CLONES.into_iter().chain(OF_OPERATIONS).map(|(name, kind)| Parameter {
        name: name.to_owned(),
        kind: kind.to_owned(),
        ..Parameter::default()
    });
    let all = pcs::builtin::options(OptionClass::Primitive).into_iter().chain(typed);
    let known = all.map(|one| (one.name.clone(), one)).collect();
    let old = before.map(|cib| warnings(cib, &known)).unwrap_or_default();
    warnings(after, &known).difference(&old).cloned().collect()
}

fn warnings(cib: &Element, known: &BTreeMap<String, Parameter>) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for owner in cib.child("configuration").into_iter().flat_map(Element::descendants) {
        let warning = |pair: &Element| {
            let (name, value) = (pair.get("name")?, pair.get("value")?);
            let expected = expected(known.get(name)?, value)?;
            let owner = owner.id().unwrap_or("the defaults");
            Some(format!("Warning: invalid {name} of {owner}: '{value}'. Use {expected}."))
        };
        let pairs = owner.children_named("meta_attributes").flat_map(Element::children);
        found.extend(pairs.filter_map(warning));
    }
    found
}

/// Describes the valid values of a meta attribute, unless `value` is one of them.
fn expected(parameter: &Parameter, value: &str) -> Option<String> {
    let is = |word: &str| word.eq_ignore_ascii_case(value);
    let (is_valid, expected) = match parameter.kind.as_str() {
        _ if value.is_empty() || is("#default") => return None,
        "boolean" => (model::read_boolean(value).is_some(), "true or false".to_owned()),
        "score" => (model::Score::is_exact(value), "an integer or INFINITY".to_owned()),
        "count" => (value.parse::<u32>().is_ok(), "an integer from 0".to_owned()),
        "port" => (value.parse::<u16>().is_ok(), "a port number".to_owned()),
        "duration" | "timeout" => {
            (model::Interval::is_exact(value), "a time such as 30s or 5min".to_owned())
        }
        "select" => {
            let is_old = parameter.name == "target-role" && OLD_ROLES.into_iter().any(is);
            let is_listed = parameter.choices.iter().any(|choice| is(choice));
            (is_old || is_listed, format!("one of {}", parameter.choices.join(", ")))
        }
        _ => return None,
    };
    (!is_valid).then_some(expected)
}

//! Imports crmsh cluster properties, resource defaults and operation defaults.

use cib::upgrade::{Fate, fate_of_option};

use super::objects::Object;
use super::{is_label, pair};
use crate::plan::{Command, Kind, Plan};

/// The properties that the cluster sets by itself.
const OWN: [&str; 7] = [
    "dc-version",
    "cluster-infrastructure",
    "cluster-name",
    "have-watchdog",
    "expected-quorum-votes",
    "last-lrm-refresh",
    "dc-uuid",
];

const PROPERTY: &str = "property set";
const OF_RESOURCES: &str = "resource defaults update";
const OF_OPERATIONS: &str = "resource op defaults update";

/// Imports a `property`, `rsc_defaults` or `op_defaults` object, converting legacy names.
pub(super) fn set(object: &Object, plan: &mut Plan) {
    let mut settings: Vec<(&str, &str, &str)> = Vec::new();
    for word in &object.words {
        if word.starts_with("$id=") || is_label(word) {
            continue;
        }
        if word == "rule" {
            let text = format!(
                "{} with a rule: create the set with 'pcs resource defaults set create … rule …'",
                object.kind
            );
            plan.say(Kind::Todo, &object.place, text);
            return;
        }
        let Some((name, value)) = pair(word) else {
            plan.say(Kind::Unread, &object.place, format!("'{word}' has no value"));
            continue;
        };
        match object.kind.as_str() {
            _ if name.starts_with('$') => {
                plan.say(Kind::Unread, &object.place, format!("'{name}': write the values out"));
            }
            "property" => settings.extend(property(name, value, object, plan)),
            "rsc_defaults" => settings.push((OF_RESOURCES, name, value)),
            _ => settings.push((OF_OPERATIONS, name, value)),
        }
    }
    for command in [PROPERTY, OF_RESOURCES, OF_OPERATIONS] {
        let options = settings.iter().filter(|(of, ..)| *of == command);
        let options: Vec<_> = options.map(|(_, name, value)| (*name, *value)).collect();
        if !options.is_empty() {
            plan.run(Command::for_cluster(command).options(options));
        }
    }
}

/// Returns the pcs command, current name and value for a property. Returns `None` if the property
/// is obsolete or set by the cluster.
fn property<'a>(
    name: &'a str,
    value: &'a str,
    object: &Object,
    plan: &mut Plan,
) -> Option<(&'static str, &'a str, &'a str)> {
    if OWN.contains(&name) {
        let text = format!("{name}: the cluster sets it by itself");
        plan.say(Kind::Left, &object.place, text);
        return None;
    }
    match fate_of_option(name) {
        Fate::Keep => Some((PROPERTY, name, value)),
        Fate::Rename(today) => Some((PROPERTY, today, value)),
        Fate::Default("op_defaults", today) => Some((OF_OPERATIONS, today, value)),
        Fate::Default(_, today) => Some((OF_RESOURCES, today, value)),
        Fate::Drop => {
            plan.say(
                Kind::Left,
                &object.place,
                format!("{name}: there is no such property any more"),
            );
            None
        }
    }
}

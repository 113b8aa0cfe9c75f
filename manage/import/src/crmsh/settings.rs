//! Imports crmsh cluster properties, resource defaults and operation defaults.

use action::{ClusterProperties, OperationDefaults, ResourceDefaults};
use cib::upgrade::{OptionUpgrade, option_upgrade};

use super::objects::Object;
use super::words::{is_label, pair};
use crate::plan::Plan;
use crate::step::options;

/// A set of cluster-wide options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OptionSection {
    Properties,
    ResourceDefaults,
    OperationDefaults,
}

/// The properties that the cluster sets by itself.
const CLUSTER_MANAGED: [&str; 7] = [
    "dc-version",
    "cluster-infrastructure",
    "cluster-name",
    "have-watchdog",
    "expected-quorum-votes",
    "last-lrm-refresh",
    "dc-uuid",
];

/// Imports a `property`, `rsc_defaults` or `op_defaults` object, converting legacy names.
pub(super) fn set(object: &Object, plan: &mut Plan) {
    let mut settings: Vec<(OptionSection, &str, &str)> = Vec::new();
    for word in &object.words {
        if word.starts_with("$id=") || is_label(word) {
            continue;
        }
        if word == "rule" {
            let text = format!(
                "{} with a rule is not imported; create the set with 'pcs resource defaults set \
                 create … rule …'",
                object.kind
            );
            plan.manual_step(&object.place, text);
            return;
        }
        let Some((name, value)) = pair(word) else {
            plan.not_understood(&object.place, format!("'{word}' has no value"));
            continue;
        };
        match object.kind.as_str() {
            _ if name.starts_with('$') => {
                plan.not_understood(
                    &object.place,
                    format!("'{name}' is not supported; replace the reference with its values"),
                );
            }
            "property" => settings.extend(property(name, value, object, plan)),
            "rsc_defaults" => settings.push((OptionSection::ResourceDefaults, name, value)),
            _ => settings.push((OptionSection::OperationDefaults, name, value)),
        }
    }
    for section in [
        OptionSection::Properties,
        OptionSection::ResourceDefaults,
        OptionSection::OperationDefaults,
    ] {
        let own = settings.iter().filter(|(of, ..)| *of == section);
        let meta = options(own.map(|(_, name, value)| (*name, *value)));
        match section {
            _ if meta.is_empty() => {}
            OptionSection::Properties => plan.push(ClusterProperties { properties: meta }),
            OptionSection::ResourceDefaults => plan.push(ResourceDefaults { meta }),
            OptionSection::OperationDefaults => plan.push(OperationDefaults { meta }),
        }
    }
}

/// Returns the section, current name and value for a property. Returns `None` if the property
/// is obsolete or set by the cluster.
fn property<'a>(
    name: &'a str,
    value: &'a str,
    object: &Object,
    plan: &mut Plan,
) -> Option<(OptionSection, &'a str, &'a str)> {
    if CLUSTER_MANAGED.contains(&name) {
        let text = format!("{name}: the cluster sets this property automatically");
        plan.skipped(&object.place, text);
        return None;
    }
    match option_upgrade(name) {
        OptionUpgrade::Keep => Some((OptionSection::Properties, name, value)),
        OptionUpgrade::Rename(today) => Some((OptionSection::Properties, today, value)),
        OptionUpgrade::Default("op_defaults", today) => {
            Some((OptionSection::OperationDefaults, today, value))
        }
        OptionUpgrade::Default(_, today) => Some((OptionSection::ResourceDefaults, today, value)),
        OptionUpgrade::Drop => {
            plan.skipped(&object.place, format!("{name}: this property no longer exists"));
            None
        }
    }
}

//! Cluster properties.

use cib::Element;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::metadata::{OptionClass, Parameter};
use crate::nvset::{self, Pairs, SetView};
use crate::options::{self, ValidValues};
use crate::report::Outcome;

/// The id of the default property set.
pub const DEFAULT_SET: &str = "cib-bootstrap-options";

/// The properties that the cluster sets itself.
pub const GENERATED: [&str; 5] =
    ["cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"];

/// The properties that only Systole has. Error messages omit them from the list of allowed names,
/// so that the list matches the original pcs. `pcs property describe` does show them.
const SYSTOLE_ONLY: [&str; 1] = ["fencing-limit"];

/// The maximum number of characters of a property name that are used in its id.
const ID_NAME_MAX: usize = 20;

/// Returns all property sets.
pub fn sets(cib: &Element) -> Vec<SetView> {
    cib.at(&["configuration", "crm_config"])
        .map(|config| SetView::all(config, "cluster_property_set"))
        .unwrap_or_default()
}

/// Returns the value of a property, if it is set.
pub fn value<'a>(cib: &'a Element, name: &str) -> Option<&'a str> {
    nvset::value(cib.at(&["configuration", "crm_config"])?, "cluster_property_set", name)
}

/// Warns if the placement strategy ignores utilization.
pub fn warn_of_utilization(env: &mut Environment<'_>) {
    let strategy = value(&env.cib, "placement-strategy").unwrap_or("default");
    if !["balanced", "minimal", "utilization"].contains(&strategy) {
        env.warn(Message::UtilizationWithoutEffect);
    }
}

/// Returns the properties that users may set.
pub fn settable(env: &Environment<'_>) -> Vec<Parameter> {
    let mut all = env.agents.options(OptionClass::Cluster);
    all.retain(|p| !GENERATED.contains(&p.name.as_str()) && !p.generated);
    all.sort_by(|a, b| a.name.cmp(&b.name));
    all
}

/// The SBD mode of the cluster, which determines the valid values of `stonith-watchdog-timeout`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sbd {
    /// SBD is disabled.
    Off,
    /// Diskless SBD. Other nodes wait for the watchdog timeout to know that a node is off.
    Watchdog,
    /// SBD with a watchdog and shared disks.
    Disks,
}

/// Sets properties. An empty value removes the property.
pub fn set(env: &mut Environment<'_>, pairs: &Pairs, force: bool, sbd: Sbd) -> Outcome {
    let set_id = set_id(&env.cib);
    let known = settable(env);
    let removed: Vec<&str> =
        pairs.iter().filter(|(_, v)| v.is_empty()).map(|(n, _)| n.as_str()).collect();
    let given: Pairs = pairs.iter().filter(|(_, v)| !v.is_empty()).cloned().collect();
    check_removed(env, &removed, &set_id, force);
    let names: Vec<&str> = given.iter().map(|(name, _)| name.as_str()).collect();
    let others = names
        .iter()
        .copied()
        .filter(|name| !GENERATED.contains(name) && !SYSTOLE_ONLY.contains(name));
    env.check_names(others, &listed(&known), "cluster property", Some(force));
    check_forbidden(env, pairs.iter().map(|(name, _)| name.as_str()), &known);
    check_values(env, &given, &known, force);
    check_watchdog_timeout(env, pairs, force, sbd);
    warn_stonith_disabled(env, &given);
    warn_of_shared_storage(env, &given);
    env.checked()?;
    if set_of(&env.cib, &set_id).is_none() {
        let new = Element::new("cluster_property_set").with("id", set_id.as_str());
        env.section("crm_config").push(new);
    }
    nvset::update_set(&mut env.cib, &set_id, pairs, ID_NAME_MAX);
    Ok(())
}

fn set_of<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    cib.at(&["configuration", "crm_config"])?.children().find(|e| e.id() == Some(id))
}

fn set_id(cib: &Element) -> String {
    cib.at(&["configuration", "crm_config"])
        .and_then(|config| config.children_named("cluster_property_set").next())
        .and_then(Element::id)
        .map_or_else(|| ids::free(cib, DEFAULT_SET), str::to_owned)
}

fn check_removed(env: &mut Environment<'_>, removed: &[&str], set_id: &str, force: bool) {
    let mut absent: Vec<String> = removed
        .iter()
        .filter(|name| {
            !set_of(&env.cib, set_id).is_some_and(|set| {
                set.children_named("nvpair").any(|pair| pair.get("name") == Some(name))
            })
        })
        .map(|name| (*name).to_owned())
        .collect();
    absent.sort();
    if !absent.is_empty() {
        let message = Message::CannotRemoveProperty { names: absent, set: set_id.into() };
        env.forceable(message, force);
    }
}

/// Returns the property names to list as allowed in error messages.
fn listed(known: &[Parameter]) -> Vec<&str> {
    known.iter().map(|p| p.name.as_str()).filter(|name| !SYSTOLE_ONLY.contains(name)).collect()
}

/// Rejects changes to the properties that the cluster sets itself, even with `--force`.
fn check_forbidden<'n>(
    env: &mut Environment<'_>,
    names: impl Iterator<Item = &'n str>,
    known: &[Parameter],
) {
    let forbidden: Vec<&str> = names.filter(|name| GENERATED.contains(name)).collect();
    env.check_names(forbidden.iter().copied(), &listed(known), "cluster property", None);
    if forbidden.contains(&"cluster-name") {
        env.error(Message::UseClusterRename);
    }
}

fn check_values(env: &mut Environment<'_>, given: &Pairs, known: &[Parameter], force: bool) {
    for (name, value) in given {
        if name == "stonith-watchdog-timeout" || name == "fencing-watchdog-timeout" {
            continue;
        }
        let Some(parameter) = known.iter().find(|p| p.name == *name) else { continue };
        if let Some(message) = bad_value(parameter, value) {
            env.forceable(message, force);
        }
    }
}

/// Returns an error message if `value` is invalid for the property.
fn bad_value(parameter: &Parameter, value: &str) -> Option<Message> {
    let (good, wanted) = match parameter.kind.as_str() {
        "boolean" => (
            options::is_boolean(value),
            ValidValues::Words(
                "a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'",
            ),
        ),
        "nonnegative_integer" => {
            let number = value.strip_prefix('+').unwrap_or(value);
            let is_number = !number.is_empty() && number.chars().all(|c| c.is_ascii_digit());
            (is_infinity(value) || is_number, ValidValues::Words("a positive integer or INFINITY"))
        }
        "integer" => {
            let number = value.strip_prefix(['+', '-']).unwrap_or(value);
            let good = is_infinity(number)
                || (!number.is_empty() && number.chars().all(|c| c.is_ascii_digit()));
            (good, ValidValues::Words("an integer or INFINITY or -INFINITY"))
        }
        "count" => (value.parse::<u32>().is_ok(), ValidValues::Words("an integer from 0")),
        "score" => {
            (options::is_score(value), ValidValues::Words("an integer or INFINITY or -INFINITY"))
        }
        "percentage" => (
            value
                .strip_suffix('%')
                .is_some_and(|n| !n.is_empty() && n.chars().all(|c| c.is_ascii_digit())),
            ValidValues::Words("a non-negative integer followed by '%' (e.g. 0%, 50%, 200%, ...)"),
        ),
        "duration" => (
            options::is_timeout(value) || model::calendar::Duration::parse(value).is_some(),
            ValidValues::Words("time interval (e.g. 1, 2s, 3m, 4h, PT1H2M3S, ...)"),
        ),
        "time" | "timeout" => (
            options::is_timeout(value),
            ValidValues::Words("time interval (e.g. 1, 2s, 3m, 4h, ...)"),
        ),
        "select" => {
            let choices: Vec<&str> = parameter.choices.iter().map(String::as_str).collect();
            let good = choices.contains(&value);
            return (!good).then(|| {
                options::bad_value(&parameter.name, value, ValidValues::Choice(&choices))
            });
        }
        _ => return None,
    };
    (!good).then(|| options::bad_value(&parameter.name, value, wanted))
}

fn is_infinity(text: &str) -> bool {
    text == "INFINITY"
}

fn check_watchdog_timeout(env: &mut Environment<'_>, pairs: &Pairs, force: bool, sbd: Sbd) {
    let Some(value) = nvset::get(pairs, "stonith-watchdog-timeout") else { return };
    if !value.is_empty() && !options::is_timeout(value) {
        env.check_value(
            "stonith-watchdog-timeout",
            value,
            false,
            ValidValues::Words("time interval (e.g. 1, 2s, 3m, 4h, ...)"),
        );
        return;
    }
    let zero = value.is_empty() || options::seconds(value) == Some(0);
    match sbd {
        Sbd::Watchdog if zero => env.forceable(Message::WatchdogTimeoutCannotBeUnset, force),
        Sbd::Off if !zero => env.forceable(Message::WatchdogTimeoutWithoutSbd, force),
        _ => {}
    }
}

/// Warns if fencing is switched off in a cluster that has the lock manager.
fn warn_of_shared_storage(env: &mut Environment<'_>, given: &Pairs) {
    use crate::shared_storage::Role;
    let is_off = |name| nvset::get(given, name).and_then(model::read_boolean) == Some(false);
    if env.has_errors() || !(is_off("stonith-enabled") || is_off("fencing-enabled")) {
        return;
    }
    let controld = Role::all(&env.cib).into_iter().find(|(_, role)| *role == Role::Controld);
    if let Some(resource) = controld.map(|(id, _)| id.to_owned()) {
        env.warn(Message::SharedStorageWithoutFencing { resource });
    }
}

fn warn_stonith_disabled(env: &mut Environment<'_>, given: &Pairs) {
    let value = nvset::get(given, "stonith-enabled")
        .filter(|value| options::is_boolean(value) && !options::is_true(value));
    if let Some(value) = value.filter(|_| !env.has_errors()) {
        env.warn(Message::StonithDisabledByProperty { value: value.into() });
    }
}

//! Validates resource operations and generates the default operations of a new resource.

use std::collections::BTreeMap;

use cib::Element;

use crate::environment::Environment;
use crate::message::Message;
use crate::metadata::AgentMetadata;
use crate::nvset::{self, Pairs};
use crate::options::{self, ValidValues};
use crate::role::ROLES;

/// The valid options of an operation.
pub const OPTIONS: [&str; 12] = [
    "OCF_CHECK_LEVEL",
    "description",
    "enabled",
    "id",
    "interval",
    "interval-origin",
    "name",
    "on-fail",
    "record-pending",
    "role",
    "start-delay",
    "timeout",
];

/// The values of the option `on-fail`.
pub const ON_FAIL: [&str; 8] =
    ["block", "demote", "fence", "ignore", "restart", "restart-container", "standby", "stop"];
const BOOLEANS: [&str; 2] = ["record-pending", "enabled"];

/// The boolean values listed in error messages. Pacemaker's other spellings are accepted too, and
/// converted to these.
const SCHEMA_BOOLEANS: ValidValues<'static> =
    ValidValues::Words("a boolean value: '0', '1', 'false', 'true'");
const TIMES: ValidValues<'static> = ValidValues::Words("time interval (e.g. 1, 2s, 3m, 4h, ...)");

/// Agent actions that are not configured as resource operations.
const NO_OPERATIONS: [&str; 5] = ["meta-data", "validate-all", "status", "metadata", "manpage"];

/// Returns the default interval of an operation.
fn default_interval(name: &str) -> &'static str {
    if name == "monitor" { "60s" } else { "0s" }
}

impl Environment<'_> {
    /// Upgrades the CIB schema if an operation uses `on-fail=demote`, and then reports
    /// `upgrade_message`.
    pub(crate) fn require_schema_for(&mut self, operations: &[Pairs], upgrade_message: Message) {
        let demotes = |pairs: &Pairs| nvset::get(pairs, "on-fail") == Some("demote");
        if operations.iter().any(demotes) {
            self.raise_schema(crate::schema::MIN_FOR_DEMOTE, upgrade_message);
        }
    }

    /// Validates operations given by the user.
    pub fn check_operations(
        &mut self,
        operations: &[Pairs],
        metadata: Option<&AgentMetadata>,
        force: bool,
    ) {
        let known = metadata.map(operation_names).unwrap_or_default();
        for operation in operations {
            self.check_operation(operation, &known, force);
        }
        self.check_intervals(operations);
        if !self.has_errors() {
            // Check `start-delay` last, because the original pcs only catches it later, in schema
            // validation.
            for delay in operations.iter().filter_map(|pairs| nvset::get(pairs, "start-delay")) {
                self.check_value("start-delay", delay, options::is_timeout(delay), TIMES);
            }
        }
    }

    /// Validates one operation, and reports problems in the same order as the original pcs.
    fn check_operation(&mut self, operation: &Pairs, known: &[String], force: bool) {
        self.check_names(
            operation.iter().map(|(name, _)| name.as_str()),
            &OPTIONS,
            "resource operation",
            None,
        );
        let name = nvset::get(operation, "name").unwrap_or_default();
        if !known.is_empty() && !known.iter().any(|known| known == name) {
            let known: Vec<&str> = known.iter().map(String::as_str).collect();
            let message = options::bad_value("operation name", name, ValidValues::Choice(&known));
            self.forceable(message, force);
        }
        for (name, choices) in [("role", ROLES.as_slice()), ("on-fail", ON_FAIL.as_slice())] {
            if let Some(value) = nvset::get(operation, name) {
                self.check_value(
                    name,
                    value,
                    choices.contains(&value),
                    ValidValues::Choice(choices),
                );
            }
        }
        for name in BOOLEANS {
            if let Some(value) = nvset::get(operation, name) {
                self.check_value(name, value, options::is_boolean(value), SCHEMA_BOOLEANS);
            }
        }
        let exclusive = ["interval-origin", "start-delay"];
        if exclusive.iter().all(|name| nvset::get(operation, name).is_some()) {
            self.error(Message::MutuallyExclusive {
                names: exclusive.map(str::to_owned).to_vec(),
                kind: "resource operation".into(),
            });
        }
        if let Some(id) = nvset::get(operation, "id") {
            self.check_id(id, "operation id");
        }
        for name in ["interval", "timeout"] {
            if let Some(value) = nvset::get(operation, name) {
                self.check_value(name, value, options::is_timeout(value), TIMES);
            }
        }
    }

    /// Reports operations that have the same name and interval.
    fn check_intervals(&mut self, operations: &[Pairs]) {
        let mut seen: BTreeMap<(String, String), Vec<String>> = BTreeMap::new();
        for operation in operations {
            let name = nvset::get(operation, "name").unwrap_or_default();
            let interval = nvset::get(operation, "interval").unwrap_or(default_interval(name));
            // Invalid intervals are compared as text.
            let time =
                options::seconds(interval).map_or_else(|| interval.to_owned(), |s| s.to_string());
            seen.entry((name.to_owned(), time)).or_default().push(interval.to_owned());
        }
        let duplicates: Vec<String> = seen
            .into_iter()
            .filter(|(_, intervals)| intervals.len() > 1)
            .map(|((name, _), intervals)| format!("{name} with intervals {}", intervals.join(", ")))
            .collect();
        if !duplicates.is_empty() {
            self.error(Message::OperationIntervalDuplication { duplicates });
        }
    }
}

/// Returns the operations that an agent supports. Adds `start` and `stop` for fence agents, which
/// omit them because the cluster implements them.
pub fn operation_names(metadata: &AgentMetadata) -> Vec<String> {
    let mut names: Vec<String> =
        metadata.actions.iter().map(|action| action.name.clone()).collect();
    if names.iter().any(|name| name == "off") {
        for name in ["start", "stop"].map(str::to_owned) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }
    names
}

/// Returns the operations that an agent's metadata recommends.
fn advised(metadata: &AgentMetadata, stonith: bool) -> Vec<Pairs> {
    metadata
        .actions
        .iter()
        .filter(|action| !NO_OPERATIONS.contains(&action.name.as_str()))
        .filter(|action| !stonith || action.name == "monitor")
        .map(|action| {
            let interval = action.interval.as_deref().unwrap_or(default_interval(&action.name));
            let mut pairs = vec![
                ("name".to_owned(), action.name.clone()),
                ("interval".to_owned(), interval.to_owned()),
            ];
            for (name, value) in [
                ("start-delay", &action.start_delay),
                ("timeout", &action.timeout),
                ("role", &action.role),
                ("OCF_CHECK_LEVEL", &action.depth),
            ] {
                if let Some(value) = value {
                    pairs.push((name.to_owned(), value.clone()));
                }
            }
            pairs
        })
        .collect()
}

/// Returns the default operations of a new resource in metadata order, and the adjusted monitor
/// intervals as `(old, new)`.
pub fn defaults(metadata: &AgentMetadata, stonith: bool) -> (Vec<Pairs>, Vec<(String, String)>) {
    let mut all = advised(metadata, stonith);
    if !all.iter().any(|pairs| nvset::get(pairs, "name") == Some("monitor")) {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        all.push(vec![pair("name", "monitor"), pair("interval", default_interval("monitor"))]);
    }
    let changed = distinct_intervals(&mut all, 0);
    (all, changed)
}

/// Returns the operations of a new resource, and the adjusted monitor intervals as `(old, new)`.
///
/// Adds the agent's recommended operations to the user's `typed` ones, or only the recommended
/// monitors if `with_advised` is `false`. The result always contains a monitor.
pub fn complete(
    typed: &[Pairs],
    metadata: Option<&AgentMetadata>,
    stonith: bool,
    with_advised: bool,
) -> (Vec<Pairs>, Vec<(String, String)>) {
    let name_of = |pairs: &Pairs| nvset::get(pairs, "name").unwrap_or_default().to_owned();
    let mut all: Vec<Pairs> = typed.to_vec();
    let typed_names: Vec<String> = typed.iter().map(name_of).collect();
    if let Some(metadata) = metadata {
        let advised = advised(metadata, stonith);
        all.extend(advised.into_iter().filter(|pairs| {
            let name = name_of(pairs);
            (with_advised || name == "monitor") && !typed_names.contains(&name)
        }));
    }
    if !all.iter().any(|pairs| name_of(pairs) == "monitor") {
        all.push(vec![("name".to_owned(), "monitor".to_owned())]);
    }
    for pairs in &mut all {
        if nvset::get(pairs, "interval").is_none() {
            let interval = default_interval(&name_of(pairs));
            pairs.push(("interval".to_owned(), interval.to_owned()));
        }
    }
    let changed = distinct_intervals(&mut all, typed.len());
    all.sort_by_key(name_of);
    (all, changed)
}

/// Makes the intervals of operations with the same name unique by adding whole seconds. The first
/// `typed` operations were given by the user and stay unchanged. Returns the changed monitor
/// intervals as `(old, new)`.
fn distinct_intervals(all: &mut [Pairs], typed: usize) -> Vec<(String, String)> {
    let mut changed = Vec::new();
    let mut seen: Vec<(String, u64)> = Vec::new();
    for (index, pairs) in all.iter_mut().enumerate() {
        let name = nvset::get(pairs, "name").unwrap_or_default().to_owned();
        let interval = nvset::get(pairs, "interval").unwrap_or_default().to_owned();
        let Some(mut seconds) = options::seconds(&interval) else { continue };
        if index >= typed && seen.contains(&(name.clone(), seconds)) {
            while seen.contains(&(name.clone(), seconds)) {
                seconds += 1;
            }
            if let Some(pair) = pairs.iter_mut().find(|(key, _)| key == "interval") {
                pair.1 = seconds.to_string();
            }
            if name == "monitor" {
                changed.push((interval, seconds.to_string()));
            }
        }
        seen.push((name, seconds));
    }
    changed
}

/// Builds an `<op>` element. `taken` holds the ids of new elements that are not in the CIB yet.
pub fn build(cib: &Element, resource: &str, operation: &Pairs, taken: &mut Vec<String>) -> Element {
    let get = |name: &str| nvset::get(operation, name);
    let name = get("name").unwrap_or_default();
    let interval = get("interval").unwrap_or_default();
    let id = get("id").map_or_else(
        || {
            let wanted = format!("{resource}-{name}-interval-{interval}");
            crate::ids::free_besides(cib, &wanted, taken)
        },
        str::to_owned,
    );
    taken.push(id.clone());
    let mut element = Element::new("op");
    let mut sorted: Vec<&(String, String)> = operation.iter().collect();
    sorted.sort();
    for (key, value) in sorted {
        if key != "OCF_CHECK_LEVEL" && key != "id" && !value.is_empty() {
            let is_boolean = BOOLEANS.contains(&key.as_str());
            let written = if is_boolean { options::schema_boolean(value) } else { value.clone() };
            element.set(key, written);
        }
    }
    element.set("id", id.as_str());
    if let Some(level) = get("OCF_CHECK_LEVEL") {
        let pairs = vec![("OCF_CHECK_LEVEL".to_owned(), level.to_owned())];
        element.push(nvset::new_set(
            "instance_attributes",
            &format!("{id}-instance_attributes"),
            &pairs,
        ));
    }
    element
}

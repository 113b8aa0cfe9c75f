//! Converts the settings that schema 3.0 renamed, moved or removed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::tree::{Content, Element};

use super::access_lists;

/// The operation options that older schemas allowed in `instance_attributes`.
const OPERATION_OPTIONS: [&str; 7] =
    ["timeout", "start-delay", "interval-origin", "enabled", "record-pending", "role", "on-fail"];

/// Converts a configuration from a schema before 3.0.
pub(super) fn convert(configuration: &mut Element) {
    let references = References::of(configuration);
    cluster_options(configuration, &references);
    nodes(configuration);
    if let Some(resources) = configuration.child_mut("resources") {
        super::walk::walk(resources, &mut |element| {
            if matches!(element.name(), "primitive" | "template") {
                resource(element, &references);
            }
        });
    }
    if let Some(constraints) = configuration.child_mut("constraints") {
        for constraint in constraints.children_mut() {
            if constraint.name() == "rsc_colocation" {
                constraint.unset("score-attribute");
                constraint.unset("score-attribute-mangle");
            }
        }
    }
    access_lists::convert(configuration);
}

/// An index of the `id-ref` references in a configuration.
#[derive(Default)]
struct References {
    /// The referenced IDs.
    used: BTreeSet<String>,
    /// The referenced elements, by ID.
    targets: BTreeMap<String, Element>,
}

impl References {
    fn of(configuration: &Element) -> Self {
        let used: BTreeSet<String> = configuration
            .descendants()
            .filter_map(|element| element.get("id-ref").map(str::to_owned))
            .collect();
        let targets = configuration
            .descendants()
            .filter_map(|element| Some((element.id()?, element)))
            .filter(|(id, _)| used.contains(*id))
            .map(|(id, element)| (id.to_owned(), element.clone()))
            .collect();
        Self { used, targets }
    }

    /// Returns the name of an `nvpair`, following its `id-ref` if it has one.
    fn name<'a>(&'a self, pair: &'a Element) -> &'a str {
        let target = pair.get("id-ref").and_then(|id| self.targets.get(id));
        target.unwrap_or(pair).get("name").unwrap_or_default()
    }

    /// Removes the empty sets of the given kind, unless they are referenced.
    fn drop_emptied(&self, parent: &mut Element, kind: &str) {
        parent.retain_children(|set| {
            set.name() != kind
                || set.get("id-ref").is_some()
                || set.children().any(|child| child.name() != "rule")
                || set.descendants().filter_map(Element::id).any(|id| self.used.contains(id))
        });
    }
}

/// Removes and returns the `nvpair` elements that match the predicate.
pub(super) fn take_pairs(
    set: &mut Element,
    predicate: impl Fn(&Element) -> bool,
) -> Vec<Arc<Element>> {
    if !set.children().any(|child| child.name() == "nvpair" && predicate(child)) {
        return Vec::new(); // nothing is copied that stays as it is
    }
    let (mut taken, mut kept) = (Vec::new(), Vec::new());
    for content in std::mem::take(set.content_mut()) {
        match content {
            Content::Element(pair) if pair.name() == "nvpair" && predicate(&pair) => {
                taken.push(pair)
            }
            other => kept.push(other),
        }
    }
    *set.content_mut() = kept;
    taken
}

/// Creates a `meta_attributes` set that contains `pairs` and has the rule and score of `old`.
fn set_like(old: &Element, id: String, pairs: Vec<Arc<Element>>) -> Element {
    let mut new = Element::new("meta_attributes");
    if let Some(score) = old.get("score") {
        new.set("score", score);
    }
    if let Some(rule) = old.child("rule") {
        // Give the copied rule new IDs, because the original may remain.
        let mut holder = Element::new("holder").with_child(rule.clone());
        super::walk::walk(&mut holder, &mut |element| {
            if let Some(old) = element.id().map(str::to_owned) {
                element.set("id", format!("{id}-{old}"));
            }
        });
        for rule in holder.shared_children() {
            new.push(Arc::clone(rule));
        }
    }
    for pair in pairs {
        new.push(pair);
    }
    new.with("id", id)
}

/// The conversion that an upgrade applies to a cluster option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionUpgrade {
    /// The option is unchanged.
    Keep,
    /// The option gets the given name.
    Rename(&'static str),
    /// The option is removed.
    Drop,
    /// The option moves to the given section (`rsc_defaults` or `op_defaults`) under the given
    /// name.
    Default(&'static str, &'static str),
}

pub(super) fn option_upgrade(name: &str) -> OptionUpgrade {
    match name {
        "default-resource-stickiness" | "default_resource_stickiness" => {
            OptionUpgrade::Default("rsc_defaults", "resource-stickiness")
        }
        "is-managed-default" | "is_managed_default" => {
            OptionUpgrade::Default("rsc_defaults", "is-managed")
        }
        "default-action-timeout" | "default_action_timeout" => {
            OptionUpgrade::Default("op_defaults", "timeout")
        }
        "default-resource-failure-stickiness"
        | "default_resource_failure_stickiness"
        | "default-migration-threshold"
        | "default_migration_threshold"
        | "expected-quorum-votes"
        | "notification-agent"
        | "notification-recipient" => OptionUpgrade::Drop,
        "cluster_recheck_interval" => OptionUpgrade::Rename("cluster-recheck-interval"),
        "dc_deadtime" => OptionUpgrade::Rename("dc-deadtime"),
        "election_timeout" => OptionUpgrade::Rename("election-timeout"),
        "no_quorum_policy" => OptionUpgrade::Rename("no-quorum-policy"),
        "remove_after_stop" => OptionUpgrade::Rename("remove-after-stop"),
        "shutdown_escalation" => OptionUpgrade::Rename("shutdown-escalation"),
        "startup_fencing" => OptionUpgrade::Rename("startup-fencing"),
        "stonith_action" => OptionUpgrade::Rename("stonith-action"),
        "stonith_enabled" => OptionUpgrade::Rename("stonith-enabled"),
        "stop_orphan_actions" => OptionUpgrade::Rename("stop-orphan-actions"),
        "stop_orphan_resources" => OptionUpgrade::Rename("stop-orphan-resources"),
        "symmetric_cluster" => OptionUpgrade::Rename("symmetric-cluster"),
        "transition_idle_timeout" => OptionUpgrade::Rename("cluster-delay"),
        _ => OptionUpgrade::Keep,
    }
}

/// Returns `true` if the `nvpair` sets `cluster-infrastructure` to a legacy stack that later
/// schemas reject.
fn is_former_infrastructure(pair: &Element) -> bool {
    let value = pair.get("value").unwrap_or_default();
    pair.get("name") == Some("cluster-infrastructure")
        && (matches!(value, "heartbeat" | "openais" | "cman")
            || value.starts_with("classic openais"))
}

fn cluster_options(configuration: &mut Element, references: &References) {
    let mut defaults: Vec<(&str, Element)> = Vec::new();
    let Some(options) = configuration.child_mut("crm_config") else { return };
    let mut emptied = false;
    for set in options.children_mut() {
        for pair in set.children_mut() {
            if let OptionUpgrade::Rename(name) =
                option_upgrade(pair.get("name").unwrap_or_default())
            {
                pair.set("name", name);
            }
        }
        let leaves = |pair: &Element| {
            matches!(
                option_upgrade(pair.get("name").unwrap_or_default()),
                OptionUpgrade::Drop | OptionUpgrade::Default(..)
            ) || is_former_infrastructure(pair)
        };
        for mut pair in take_pairs(set, leaves) {
            emptied = true;
            let section = match option_upgrade(pair.get("name").unwrap_or_default()) {
                OptionUpgrade::Default(section, name) => {
                    Arc::make_mut(&mut pair).set("name", name);
                    section
                }
                _ if moves_at_first_failure(&pair, "default-resource-failure-stickiness") => {
                    make_migration_threshold(Arc::make_mut(&mut pair));
                    "rsc_defaults"
                }
                _ => continue,
            };
            let id = format!("_2TO3_{}", pair.id().unwrap_or_default());
            defaults.push((section, set_like(set, id, vec![pair])));
        }
    }
    if emptied {
        references.drop_emptied(options, "cluster_property_set");
    }
    for (section, set) in defaults {
        add_default(configuration, section, set);
    }
}

/// Returns `true` if the `nvpair` sets the failure stickiness option `name` to `-INFINITY`, the
/// only value that current options can express. The spelling with underscores also matches.
fn moves_at_first_failure(pair: &Element, name: &str) -> bool {
    pair.get("value") == Some("-INFINITY")
        && pair.get("name").is_some_and(|own| own.replace('_', "-") == name)
}

fn make_migration_threshold(pair: &mut Element) {
    pair.set("name", "migration-threshold");
    pair.set("value", "1");
}

/// Adds a resource or operation default unless one with the same name exists. `set` contains only
/// that default.
fn add_default(configuration: &mut Element, section: &str, set: Element) {
    let defaults = configuration.child_or_insert(section);
    let Some(pair) = set.child("nvpair") else { return };
    let there = defaults
        .children()
        .filter(|set| is_unconditional_set(set))
        .flat_map(Element::children)
        .any(|other| other.get("name") == pair.get("name"));
    if there {
        return;
    }
    if set.child("rule").is_some() {
        defaults.push(set);
    } else {
        let id = format!("_2TO3_-{}", section.replace('_', "-"));
        add_option(defaults, pair.clone(), id);
    }
}

/// Adds an `nvpair` to the first `meta_attributes` set without a rule. If there is none, creates a
/// set with the given ID.
fn add_option(parent: &mut Element, pair: impl Into<Arc<Element>>, id: String) {
    let set = parent.children_mut().find(|set| is_unconditional_set(set));
    match set {
        Some(set) => set.push(pair),
        None => parent.push(Element::new("meta_attributes").with("id", id).with_child(pair)),
    }
}

/// Returns `true` for a `meta_attributes` set that has no rule and is not a reference.
fn is_unconditional_set(set: &Element) -> bool {
    set.name() == "meta_attributes" && set.get("id-ref").is_none() && set.child("rule").is_none()
}

fn nodes(configuration: &mut Element) {
    for node in configuration.child_mut("nodes").into_iter().flat_map(Element::children_mut) {
        if node.get("type") == Some("normal") {
            node.set("type", "member");
        }
    }
}

fn resource(primitive: &mut Element, references: &References) {
    let mut requires = None;
    for operations in primitive.children_mut().filter(|child| child.name() == "operations") {
        for operation in operations.children_mut().filter(|child| child.name() == "op") {
            requires = operation_options(operation, references).or(requires);
        }
    }
    if let Some(set) = requires {
        let has = primitive
            .children_named("meta_attributes")
            .flat_map(Element::children)
            .any(|pair| pair.get("name") == Some("requires"));
        if !has {
            let id = primitive.id().unwrap_or_default().to_owned();
            primitive.push(match set.id() {
                Some(_) => set,
                None => set.with("id", format!("_2TO3_{id}-meta")),
            });
        }
    }
    failure_stickiness(primitive);
    for set in primitive.children_mut() {
        match set.name() {
            "meta_attributes" => meta_attributes(set),
            "instance_attributes" => fence_parameters(set),
            _ => {}
        }
    }
    for kind in ["meta_attributes", "instance_attributes"] {
        references.drop_emptied(primitive, kind);
    }
}

/// Moves an operation's options to its `meta_attributes`. If a start or promote operation has a
/// `requires` option, returns that option in a `meta_attributes` set, which belongs on the
/// resource.
fn operation_options(operation: &mut Element, references: &References) -> Option<Element> {
    let id = operation.id().unwrap_or_default().to_owned();
    let starts = matches!(operation.get("name"), Some("start" | "promote"));
    let mut requires = operation.unset("requires").map(|value| {
        let pair = Element::new("nvpair")
            .with("id", format!("_2TO3_{id}-meta-requires"))
            .with("name", "requires")
            .with("value", value);
        Element::new("meta_attributes").with_child(pair)
    });
    let is = |pair: &Element, names: &[&str]| names.contains(&references.name(pair));
    let mut moved: Vec<Element> = Vec::new();
    for set in operation.children_mut() {
        let is_parameters = set.name() == "instance_attributes";
        if !is_parameters && set.name() != "meta_attributes" {
            continue;
        }
        let new_id = format!("_2TO3_{}", set.id().unwrap_or(&id));
        let pairs = take_pairs(set, |pair| is(pair, &["requires"]));
        if !pairs.is_empty() {
            requires = Some(set_like(set, new_id.clone(), pairs));
        }
        if !is_parameters {
            continue;
        }
        let pairs = match set.get("id-ref").and_then(|id| references.targets.get(id)) {
            Some(target) => copy_pairs(target, &id, |pair| is(pair, &OPERATION_OPTIONS)),
            None => take_pairs(set, |pair| is(pair, &OPERATION_OPTIONS)),
        };
        if !pairs.is_empty() {
            moved.push(set_like(set, new_id, pairs));
        }
    }
    for kind in ["meta_attributes", "instance_attributes"] {
        references.drop_emptied(operation, kind);
    }
    for set in moved {
        if set.child("rule").is_some() {
            operation.push(set);
        } else {
            for pair in set.shared_children() {
                add_option(operation, Arc::clone(pair), format!("_2TO3_{id}-meta"));
            }
        }
    }
    requires.filter(|_| starts)
}

/// Copies the `nvpair` elements that match `predicate` from a set that an operation references, and
/// gives the copies new IDs.
fn copy_pairs(
    set: &Element,
    operation: &str,
    predicate: impl Fn(&Element) -> bool,
) -> Vec<Arc<Element>> {
    let copy = |pair: &Element| match pair.id() {
        Some(id) => Arc::new(pair.clone().with("id", format!("_2TO3_{operation}-{id}"))),
        None => Arc::new(pair.clone()),
    };
    set.children_named("nvpair").filter(|pair| predicate(pair)).map(copy).collect()
}

/// Replaces the removed container isolation options with `target-role=Stopped`, so that the
/// resource does not run without isolation.
fn meta_attributes(set: &mut Element) {
    let is_isolation = |pair: &Element| {
        matches!(
            pair.get("name"),
            Some("isolation" | "isolation-host" | "isolation-instance" | "isolation-wrapper")
        )
    };
    if set.children().any(is_isolation) {
        let mut has_role = false;
        set.retain_children(|pair| {
            let sets_role = is_isolation(pair) || pair.get("name") == Some("target-role");
            let stays = !(is_isolation(pair) && has_role);
            has_role |= sets_role;
            stays
        });
        for pair in set.children_mut().filter(|pair| is_isolation(pair)) {
            pair.set("name", "target-role");
            pair.set("value", "Stopped");
        }
    }
}

/// Replaces `resource-failure-stickiness` by `migration-threshold`, unless the resource has one already.
fn failure_stickiness(primitive: &mut Element) {
    const NAME: &str = "resource-failure-stickiness";
    let has_threshold = primitive
        .children()
        .filter(|set| is_unconditional_set(set))
        .flat_map(Element::children)
        .any(|pair| pair.get("name") == Some("migration-threshold"));
    for set in primitive.children_mut().filter(|set| set.name() == "meta_attributes") {
        if !has_threshold
            && let Some(pair) = set.children_mut().find(|pair| moves_at_first_failure(pair, NAME))
        {
            make_migration_threshold(pair);
        }
        take_pairs(set, |pair| pair.get("name").is_some_and(|name| name.replace('_', "-") == NAME));
    }
}

fn fence_parameters(set: &mut Element) {
    take_pairs(set, |pair| pair.get("name") == Some("pcmk_arg_map"));
    for pair in set.children_mut() {
        let renamed = match pair.get("name") {
            Some(
                name @ ("pcmk_list_cmd" | "pcmk_monitor_cmd" | "pcmk_status_cmd"
                | "pcmk_reboot_cmd" | "pcmk_off_cmd" | "pcmk_on_cmd"),
            ) => name.replace("_cmd", "_action"),
            _ => continue,
        };
        pair.set("name", renamed);
    }
}

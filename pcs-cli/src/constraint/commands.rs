//! Generates the pcs commands that recreate constraints.

use pcs::constraint::view::{Constraints, Location, OrderAttributes, SetView};

use crate::text::{quote, word};

/// The generated commands, and warnings about constraints that no command can recreate.
#[derive(Debug, Default)]
pub(crate) struct Commands {
    pub(crate) lines: Vec<String>,
    pub(crate) warnings: Vec<String>,
}

impl Commands {
    /// Adds a warning that a constraint is omitted.
    fn omit(&mut self, what: &str, of: &str) {
        self.warnings.push(format!(
            "{what} detected in {of} but not supported by this command. Command for creating the constraint is omitted."
        ));
    }

    /// Adds a warning and returns `true` if a constraint has a lifetime, which no command can set.
    fn omits_lifetime(&mut self, lifetime: &[pcs::rule::RuleView], id: &str) -> bool {
        if !lifetime.is_empty() {
            self.omit("Lifetime configuration", &format!("constraint '{id}'"));
        }
        !lifetime.is_empty()
    }

    /// Adds a warning and returns `true` if any of the unsupported `options` is present.
    fn omits_options(&mut self, options: &[(&str, bool)], of: &str) -> bool {
        let first = options.iter().find(|(_, is_there)| *is_there);
        if let Some((name, _)) = first {
            self.omit(&format!("Option '{name}'"), of);
        }
        first.is_some()
    }

    fn omits_sets(&mut self, sets: &[SetView]) -> bool {
        sets.iter().any(|set| {
            let options = [
                ("kind", set.kind.is_some()),
                ("ordering", set.ordering.is_some()),
                ("score", set.score.is_some()),
            ];
            self.omits_options(&options, &format!("resource set '{}'", set.set_id))
        })
    }
}

fn set_command(kind: &str, id: &str, mut options: Vec<String>, sets: &[SetView]) -> String {
    let mut lines = vec![format!("pcs -- constraint {kind}")];
    for set in sets {
        let mut words: Vec<String> = set.resources_ids.iter().map(|r| quote(r)).collect();
        words.extend(flag("sequential", set.sequential));
        words.extend(flag("require-all", set.require_all));
        words.extend(typed("action", set.action.as_ref()));
        words.extend(typed("role", set.role.as_ref()));
        lines.push(format!("  set {}", words.join(" ")));
    }
    options.insert(0, word("id", id));
    lines.push(format!("  setoptions {}", options.join(" ")));
    lines.join(" \\\n")
}

fn typed(name: &str, value: Option<&String>) -> Option<String> {
    value.map(|value| word(name, value))
}

fn flag(name: &str, value: Option<bool>) -> Option<String> {
    value.map(|value| format!("{name}={}", u8::from(value)))
}

/// Formats a resource ID, preceded by its role or action if there is one.
fn side(role: Option<&String>, id: &str) -> String {
    role.map_or_else(|| quote(id), |role| format!("{} {}", quote(role), quote(id)))
}

/// Returns the commands that recreate the constraints.
pub(crate) fn commands(all: &Constraints) -> Commands {
    let mut commands = Commands::default();
    for c in &all.location {
        location(c, &mut commands);
    }
    for c in &all.location_set {
        let id = &c.attributes.constraint_id;
        commands.warnings.push(format!(
            "Location set constraint with id '{id}' configured but it's not supported by this command. Command for creating the constraint is omitted."
        ));
    }
    colocations(all, &mut commands);
    orders(all, &mut commands);
    for c in &all.ticket {
        let mut options = vec![word("id", &c.attributes.constraint_id)];
        options.extend(typed("loss-policy", c.attributes.loss_policy.as_ref()));
        commands.lines.push(format!(
            "pcs -- constraint ticket add {} {} \\\n  {}",
            quote(&c.attributes.ticket),
            side(c.role.as_ref(), &c.resource_id),
            options.join(" ")
        ));
    }
    for c in &all.ticket_set {
        if commands.omits_sets(&c.resource_sets) {
            continue;
        }
        let mut options: Vec<String> =
            typed("loss-policy", c.attributes.loss_policy.as_ref()).into_iter().collect();
        options.push(word("ticket", &c.attributes.ticket));
        let id = &c.attributes.constraint_id;
        commands.lines.push(set_command("ticket", id, options, &c.resource_sets));
    }
    commands
}

fn colocations(all: &Constraints, commands: &mut Commands) {
    for c in &all.colocation {
        let id = &c.attributes.constraint_id;
        let unsupported = [
            ("node-attribute", c.node_attribute.is_some()),
            ("resource_instance", c.resource_instance.is_some()),
            ("with_resource_instance", c.with_resource_instance.is_some()),
        ];
        if commands.omits_lifetime(&c.attributes.lifetime, id)
            || commands.omits_options(&unsupported, &format!("constraint '{id}'"))
        {
            continue;
        }
        let mut options = vec![word("id", id)];
        options.extend(typed("score", c.attributes.score.as_ref()));
        options.extend(typed("influence", c.attributes.influence.as_ref()));
        commands.lines.push(format!(
            "pcs -- constraint colocation add {} with {} \\\n  {}",
            side(c.resource_role.as_ref(), &c.resource_id),
            side(c.with_resource_role.as_ref(), &c.with_resource_id),
            options.join(" ")
        ));
    }
    for c in &all.colocation_set {
        let id = &c.attributes.constraint_id;
        if commands.omits_lifetime(&c.attributes.lifetime, id)
            || commands.omits_sets(&c.resource_sets)
        {
            continue;
        }
        let options = typed("score", c.attributes.score.as_ref()).into_iter().collect();
        commands.lines.push(set_command("colocation", id, options, &c.resource_sets));
    }
}

fn orders(all: &Constraints, commands: &mut Commands) {
    for c in &all.order {
        let id = &c.attributes.constraint_id;
        let unsupported = [
            ("first_resource_instance", c.first_resource_instance.is_some()),
            ("then_resource_instance", c.then_resource_instance.is_some()),
        ];
        if commands.omits_options(&unsupported, &format!("constraint '{id}'")) {
            continue;
        }
        let mut options = vec![word("id", id)];
        options.extend(order_options(&c.attributes));
        commands.lines.push(format!(
            "pcs -- constraint order {} then {} \\\n  {}",
            side(c.first_action.as_ref(), &c.first_resource_id),
            side(c.then_action.as_ref(), &c.then_resource_id),
            options.join(" ")
        ));
    }
    for c in &all.order_set {
        if commands.omits_sets(&c.resource_sets) {
            continue;
        }
        let options = order_options(&c.attributes);
        let id = &c.attributes.constraint_id;
        commands.lines.push(set_command("order", id, options, &c.resource_sets));
    }
}

fn order_options(attributes: &OrderAttributes) -> Vec<String> {
    let words = [
        flag("symmetrical", attributes.symmetrical),
        flag("require-all", attributes.require_all),
        typed("score", attributes.score.as_ref()),
        typed("kind", attributes.kind.as_ref()),
    ];
    words.into_iter().flatten().collect()
}

fn location(c: &Location, commands: &mut Commands) {
    let subject = match (&c.resource_id, &c.resource_pattern) {
        (Some(id), _) => format!("resource%{id}"),
        (None, pattern) => format!("regexp%{}", pattern.as_deref().unwrap_or_default()),
    };
    let a = &c.attributes;
    let id = &a.constraint_id;
    if commands.omits_lifetime(&a.lifetime, id) {
        return;
    }
    if c.role.is_some() {
        commands.omit("Resource role", &format!("constraint '{id}'"));
        return;
    }
    let discovery = typed("resource-discovery", a.resource_discovery.as_ref());
    if let Some(node) = &a.node {
        let mut words = vec![quote(id), quote(&subject), quote(node)];
        words.extend(typed("score", a.score.as_ref()));
        let mut lines = vec![format!("pcs -- constraint location add {}", words.join(" "))];
        lines.extend(discovery.map(|discovery| format!("  {discovery}")));
        commands.lines.push(lines.join(" \\\n"));
        return;
    }
    if a.rules.len() > 1 {
        commands.warnings.push(format!(
            "Constraint '{id}' contains more than one rule, which is no longer supported. Instead, each rule will be put in a separate constraint."
        ));
    }
    for (number, rule) in a.rules.iter().enumerate() {
        let mut options = vec![word("id", &rule.id)];
        // Only the first rule keeps the constraint's ID. Each further rule becomes a separate
        // constraint.
        options.extend((number == 0).then(|| word("constraint-id", id)));
        options.extend(discovery.clone());
        for name in ["role", "score", "score-attribute"] {
            options.extend(rule.option(name).map(|value| word(name, value)));
        }
        commands.lines.push(format!(
            "pcs -- constraint location {} rule \\\n  {} \\\n  {}",
            quote(&subject),
            options.join(" "),
            quote(&rule.as_string)
        ));
    }
}

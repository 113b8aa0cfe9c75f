//! Serializable views of constraints, and their text format.

use cib::Element;
use model::calendar::Moment;
use schemars::JsonSchema;
use serde::Serialize;

use crate::options;
use crate::rule::RuleView;

/// All constraints, grouped by kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Constraints {
    pub location: Vec<Location>,
    pub location_set: Vec<LocationSet>,
    pub colocation: Vec<Colocation>,
    pub colocation_set: Vec<ColocationSet>,
    pub order: Vec<Order>,
    pub order_set: Vec<OrderSet>,
    pub ticket: Vec<Ticket>,
    pub ticket_set: Vec<TicketSet>,
}

/// A location constraint for a resource or a resource pattern.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Location {
    pub resource_id: Option<String>,
    /// A regular expression for resource ids, used instead of `resource_id`.
    pub resource_pattern: Option<String>,
    pub role: Option<String>,
    pub attributes: LocationAttributes,
}

/// A location constraint with resource sets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LocationSet {
    pub resource_sets: Vec<SetView>,
    pub attributes: LocationAttributes,
}

/// The attributes common to all location constraints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LocationAttributes {
    pub constraint_id: String,
    pub score: Option<String>,
    pub node: Option<String>,
    pub rules: Vec<RuleView>,
    /// The rules of the legacy `lifetime` element.
    pub lifetime: Vec<RuleView>,
    pub resource_discovery: Option<String>,
}

/// A colocation constraint between two resources.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Colocation {
    /// The dependent resource.
    pub resource_id: String,
    /// The primary resource, which the dependent resource follows.
    pub with_resource_id: String,
    /// The node attribute that must match. Nodes with the same value count as one location.
    pub node_attribute: Option<String>,
    pub resource_role: Option<String>,
    pub with_resource_role: Option<String>,
    pub resource_instance: Option<String>,
    pub with_resource_instance: Option<String>,
    pub attributes: ColocationAttributes,
}

/// A colocation constraint with resource sets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ColocationSet {
    pub resource_sets: Vec<SetView>,
    pub attributes: ColocationAttributes,
}

/// The attributes common to all colocation constraints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ColocationAttributes {
    pub constraint_id: String,
    pub score: Option<String>,
    /// The `influence` option, which lets the dependent resource affect the placement of the
    /// primary one.
    pub influence: Option<String>,
    /// The rules of the legacy `lifetime` element.
    pub lifetime: Vec<RuleView>,
}

/// An order constraint between two resources.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Order {
    pub first_resource_id: String,
    pub then_resource_id: String,
    pub first_action: Option<String>,
    pub then_action: Option<String>,
    pub first_resource_instance: Option<String>,
    pub then_resource_instance: Option<String>,
    pub attributes: OrderAttributes,
}

/// An order constraint with resource sets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OrderSet {
    pub resource_sets: Vec<SetView>,
    pub attributes: OrderAttributes,
}

/// The attributes common to all order constraints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OrderAttributes {
    pub constraint_id: String,
    /// `true` if the reverse order applies to the opposite actions.
    pub symmetrical: Option<bool>,
    /// `true` if all instances of a cloned first resource must be active.
    pub require_all: Option<bool>,
    /// The constraint's `score`, a legacy alternative to `kind`.
    pub score: Option<String>,
    /// `Mandatory`, `Optional` or `Serialize`.
    pub kind: Option<String>,
}

/// A ticket constraint for one resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Ticket {
    pub resource_id: String,
    pub role: Option<String>,
    pub attributes: TicketAttributes,
}

/// A ticket constraint with resource sets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TicketSet {
    pub resource_sets: Vec<SetView>,
    pub attributes: TicketAttributes,
}

/// The attributes common to all ticket constraints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TicketAttributes {
    pub constraint_id: String,
    pub ticket: String,
    /// The action to take if the ticket is revoked.
    pub loss_policy: Option<String>,
}

/// A resource set in a constraint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "ConstraintSet")]
pub struct SetView {
    pub set_id: String,
    /// `true` if the constraint also applies between the members of the set, in their order.
    pub sequential: Option<bool>,
    /// `true` if all members must be active before the next set can start.
    pub require_all: Option<bool>,
    pub ordering: Option<String>,
    pub action: Option<String>,
    pub role: Option<String>,
    pub score: Option<String>,
    pub kind: Option<String>,
    pub resources_ids: Vec<String>,
}

fn owned(element: &Element, key: &str) -> Option<String> {
    element.get(key).map(str::to_owned)
}

/// Reads a role attribute, translating deprecated role names.
fn role(element: &Element, key: &str) -> Option<String> {
    element.get(key).map(|role| super::role(role).0)
}

fn boolean(element: &Element, key: &str) -> Option<bool> {
    element.get(key).map(options::is_true)
}

fn rules(element: &Element) -> Vec<RuleView> {
    element.children_named("rule").map(RuleView::of).collect()
}

fn lifetime(element: &Element) -> Vec<RuleView> {
    element.children_named("lifetime").flat_map(rules).collect()
}

fn sets(element: &Element) -> Vec<SetView> {
    element
        .children_named("resource_set")
        .map(|set| SetView {
            set_id: owned(set, "id").unwrap_or_default(),
            sequential: boolean(set, "sequential"),
            require_all: boolean(set, "require-all"),
            ordering: owned(set, "ordering"),
            action: owned(set, "action"),
            role: role(set, "role"),
            score: owned(set, "score"),
            kind: owned(set, "kind"),
            resources_ids: set
                .children_named("resource_ref")
                .filter_map(|r| owned(r, "id"))
                .collect(),
        })
        .collect()
}

impl Constraints {
    /// Reads all constraints in the CIB.
    pub fn of(cib: &Element) -> Self {
        Self::of_elements(super::all(cib))
    }

    /// Reads the given constraint elements.
    pub fn of_elements<'a>(elements: impl Iterator<Item = &'a Element>) -> Self {
        let mut all = Self::default();
        for element in elements {
            all.add(element);
        }
        all
    }

    /// Evaluates whether each rule is in effect at `now`.
    pub fn evaluate(&mut self, now: Moment) {
        let locations = self.location.iter_mut().map(|c| &mut c.attributes);
        let of_locations = locations
            .chain(self.location_set.iter_mut().map(|c| &mut c.attributes))
            .flat_map(|attributes| attributes.rules.iter_mut().chain(&mut attributes.lifetime));
        let colocations = self.colocation.iter_mut().map(|c| &mut c.attributes);
        let of_colocations = colocations
            .chain(self.colocation_set.iter_mut().map(|c| &mut c.attributes))
            .flat_map(|attributes| &mut attributes.lifetime);
        for rule in of_locations.chain(of_colocations) {
            rule.evaluate(now);
        }
    }

    /// Removes the location constraints whose rules have all expired.
    pub fn remove_expired(&mut self) {
        let lasts = |attributes: &LocationAttributes| {
            attributes.rules.is_empty() || !attributes.rules.iter().all(RuleView::is_expired)
        };
        self.location.retain(|c| lasts(&c.attributes));
        self.location_set.retain(|c| lasts(&c.attributes));
    }

    fn add(&mut self, c: &Element) {
        let constraint_id = owned(c, "id").unwrap_or_default();
        let resource_sets = sets(c);
        let in_sets = !resource_sets.is_empty();
        match c.name() {
            "rsc_location" => {
                let attributes = LocationAttributes {
                    constraint_id,
                    score: owned(c, "score"),
                    node: owned(c, "node"),
                    rules: rules(c),
                    lifetime: lifetime(c),
                    resource_discovery: owned(c, "resource-discovery"),
                };
                if in_sets {
                    self.location_set.push(LocationSet { resource_sets, attributes });
                } else {
                    self.location.push(Location {
                        resource_id: owned(c, "rsc"),
                        resource_pattern: owned(c, "rsc-pattern"),
                        role: role(c, "role"),
                        attributes,
                    });
                }
            }
            "rsc_colocation" => {
                let attributes = ColocationAttributes {
                    constraint_id,
                    score: owned(c, "score"),
                    influence: owned(c, "influence"),
                    lifetime: lifetime(c),
                };
                if in_sets {
                    self.colocation_set.push(ColocationSet { resource_sets, attributes });
                } else {
                    self.colocation.push(Colocation {
                        resource_id: owned(c, "rsc").unwrap_or_default(),
                        with_resource_id: owned(c, "with-rsc").unwrap_or_default(),
                        node_attribute: owned(c, "node-attribute"),
                        resource_role: role(c, "rsc-role"),
                        with_resource_role: role(c, "with-rsc-role"),
                        resource_instance: owned(c, "rsc-instance"),
                        with_resource_instance: owned(c, "with-rsc-instance"),
                        attributes,
                    });
                }
            }
            "rsc_order" => {
                let attributes = OrderAttributes {
                    constraint_id,
                    symmetrical: boolean(c, "symmetrical"),
                    require_all: boolean(c, "require-all"),
                    score: owned(c, "score"),
                    kind: owned(c, "kind"),
                };
                if in_sets {
                    self.order_set.push(OrderSet { resource_sets, attributes });
                } else {
                    self.order.push(Order {
                        first_resource_id: owned(c, "first").unwrap_or_default(),
                        then_resource_id: owned(c, "then").unwrap_or_default(),
                        first_action: owned(c, "first-action"),
                        then_action: owned(c, "then-action"),
                        first_resource_instance: owned(c, "first-instance"),
                        then_resource_instance: owned(c, "then-instance"),
                        attributes,
                    });
                }
            }
            "rsc_ticket" => {
                let attributes = TicketAttributes {
                    constraint_id,
                    ticket: owned(c, "ticket").unwrap_or_default(),
                    loss_policy: owned(c, "loss-policy"),
                };
                if in_sets {
                    self.ticket_set.push(TicketSet { resource_sets, attributes });
                } else {
                    self.ticket.push(Ticket {
                        resource_id: owned(c, "rsc").unwrap_or_default(),
                        role: role(c, "rsc-role"),
                        attributes,
                    });
                }
            }
            _ => {}
        }
    }

    /// Formats the constraints with their ids and without headings. Location set constraints are
    /// omitted.
    pub(crate) fn all_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for c in &self.location {
            lines.extend(c.lines(true));
        }
        for c in &self.colocation {
            lines.extend(c.lines(true));
        }
        for c in &self.order {
            lines.extend(c.lines(true));
        }
        for c in &self.ticket {
            lines.extend(c.lines(true));
        }
        let set_lines = self
            .colocation_set
            .iter()
            .map(|c| (&c.attributes.constraint_id, c.attributes.words(), &c.resource_sets))
            .chain(
                self.order_set
                    .iter()
                    .map(|c| (&c.attributes.constraint_id, c.attributes.words(), &c.resource_sets)),
            )
            .chain(self.ticket_set.iter().map(|c| {
                (&c.attributes.constraint_id, c.attributes.set_words(), &c.resource_sets)
            }));
        for (id, words, sets) in set_lines {
            lines.extend(lines_of_sets(id, &words, &[], sets, true));
        }
        lines
    }
}

fn with_id(text: String, id: &str, ids: bool) -> String {
    if ids { format!("{text} (id: {id})") } else { text }
}

fn named(role: Option<&String>, what: &str, id: &str) -> String {
    let role = role.map(|role| format!("{role} ")).unwrap_or_default();
    format!("{role}{what} '{id}'")
}

fn word(name: &str, value: Option<&String>) -> Option<String> {
    value.map(|value| format!("{name}={value}"))
}

fn flag(name: &str, value: Option<bool>) -> Option<String> {
    value.map(|value| format!("{name}={}", u8::from(value)))
}

fn joined(words: impl IntoIterator<Item = Option<String>>) -> String {
    words.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// Returns the line `head`, followed by an indented line with `words` if `words` is not empty.
fn head_and_words(head: String, words: &str) -> Vec<String> {
    let mut lines = vec![head];
    if !words.is_empty() {
        lines.push(format!("  {words}"));
    }
    lines
}

/// Formats a constraint with resource sets.
pub fn lines_of_sets(
    id: &str,
    words: &str,
    lifetime: &[RuleView],
    sets: &[SetView],
    ids: bool,
) -> Vec<String> {
    let head = |what: &str, id: &str| {
        if ids { format!("{what}: {id}") } else { format!("{what}:") }
    };
    let mut lines = head_and_words(head("Set Constraint", id), words);
    lines.extend(lines_of_rules("Lifetime", lifetime, ids));
    for set in sets {
        lines.push(format!("  {}", head("Resource Set", &set.set_id)));
        let resources: Vec<String> = set.resources_ids.iter().map(|r| format!("'{r}'")).collect();
        lines.push(format!("    Resources: {}", resources.join(", ")));
        let options = set.words();
        if !options.is_empty() {
            lines.push(format!("    {options}"));
        }
    }
    lines
}

fn lines_of_rules(title: &str, rules: &[RuleView], ids: bool) -> Vec<String> {
    let mut lines = Vec::new();
    if !rules.is_empty() {
        lines.push(format!("  {title}:"));
        let of_rules = rules.iter().flat_map(|rule| rule.lines(ids));
        lines.extend(of_rules.map(|line| format!("    {line}")));
    }
    lines
}

impl SetView {
    /// Formats the options of the set as `name=value` words.
    pub fn words(&self) -> String {
        joined([
            flag("sequential", self.sequential),
            flag("require-all", self.require_all),
            word("ordering", self.ordering.as_ref()),
            word("action", self.action.as_ref()),
            word("role", self.role.as_ref()),
            word("kind", self.kind.as_ref()),
            word("score", self.score.as_ref()),
        ])
    }
}

impl Location {
    /// Formats the constraint's resource or resource pattern, with its role.
    pub fn subject(&self) -> String {
        match (&self.resource_id, &self.resource_pattern) {
            (Some(id), _) => named(self.role.as_ref(), "resource", id),
            (None, Some(pattern)) => named(self.role.as_ref(), "resource pattern", pattern),
            (None, None) => "nothing".to_owned(),
        }
    }

    /// Returns whether the score is negative, and the score without its sign.
    pub fn sign_and_score(&self) -> (bool, &str) {
        let score = self.attributes.score.as_deref().unwrap_or("0");
        match score.strip_prefix('-') {
            Some(score) => (true, score),
            None => (false, score),
        }
    }

    /// Formats the constraint as text.
    pub fn lines(&self, ids: bool) -> Vec<String> {
        let id = &self.attributes.constraint_id;
        let head = match &self.attributes.node {
            Some(node) => {
                let (avoids, score) = self.sign_and_score();
                let verb = if avoids { "avoids" } else { "prefers" };
                format!("{} {verb} node '{node}' with score {score}", self.subject())
            }
            None => self.subject(),
        };
        let discovery = word("resource-discovery", self.attributes.resource_discovery.as_ref());
        let mut lines = head_and_words(with_id(head, id, ids), &discovery.unwrap_or_default());
        lines.extend(lines_of_rules("Rules", &self.attributes.rules, ids));
        lines.extend(lines_of_rules("Lifetime", &self.attributes.lifetime, ids));
        lines
    }
}

impl ColocationAttributes {
    /// Formats the options as `name=value` words.
    pub fn words(&self) -> String {
        joined([word("score", self.score.as_ref()), word("influence", self.influence.as_ref())])
    }
}

impl Colocation {
    /// Formats the constraint as text.
    pub fn lines(&self, ids: bool) -> Vec<String> {
        let head = format!(
            "{} with {}",
            named(self.resource_role.as_ref(), "resource", &self.resource_id),
            named(self.with_resource_role.as_ref(), "resource", &self.with_resource_id)
        );
        let attribute = word("node-attribute", self.node_attribute.as_ref());
        let words = joined([Some(self.attributes.words()).filter(|w| !w.is_empty()), attribute]);
        let id = &self.attributes.constraint_id;
        let mut lines = head_and_words(with_id(head, id, ids), &words);
        lines.extend(lines_of_rules("Lifetime", &self.attributes.lifetime, ids));
        lines
    }
}

impl OrderAttributes {
    /// Formats the options as `name=value` words.
    pub fn words(&self) -> String {
        joined([
            flag("symmetrical", self.symmetrical),
            flag("require-all", self.require_all),
            word("score", self.score.as_ref()),
            word("kind", self.kind.as_ref()),
        ])
    }
}

impl Order {
    /// Formats the constraint as text.
    pub fn lines(&self, ids: bool) -> Vec<String> {
        let head = format!(
            "{} then {}",
            named(self.first_action.as_ref(), "resource", &self.first_resource_id),
            named(self.then_action.as_ref(), "resource", &self.then_resource_id)
        );
        head_and_words(with_id(head, &self.attributes.constraint_id, ids), &self.attributes.words())
    }
}

impl TicketAttributes {
    fn words(&self) -> String {
        joined([word("loss-policy", self.loss_policy.as_ref())])
    }

    /// Formats the options of a set constraint as `name=value` words.
    pub fn set_words(&self) -> String {
        joined([word("ticket", Some(&self.ticket)), word("loss-policy", self.loss_policy.as_ref())])
    }
}

impl Ticket {
    /// Formats the constraint as text.
    pub fn lines(&self, ids: bool) -> Vec<String> {
        let head = format!(
            "{} depends on ticket '{}'",
            named(self.role.as_ref(), "resource", &self.resource_id),
            self.attributes.ticket
        );
        head_and_words(with_id(head, &self.attributes.constraint_id, ids), &self.attributes.words())
    }
}

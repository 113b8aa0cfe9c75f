//! Rules of attribute sets and location constraints, and their conversion between XML and text.

use cib::Element;
use cib::rule_text::{self, one_word};
use model::calendar::Moment;
use schemars::JsonSchema;
use serde::Serialize;

use crate::ids;
use crate::rule_effect::{self, Effect};
pub use crate::rule_parse::{RuleError, parse};

/// The value of [`RuleView::in_effect`] for an expired rule.
const EXPIRED: &str = "EXPIRED";

/// A rule or one of its expressions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RuleView {
    pub id: String,
    /// `RULE`, `EXPRESSION`, `DATE_EXPRESSION`, `OP_EXPRESSION` or `RSC_EXPRESSION`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// `IN_EFFECT`, `NOT_YET_IN_EFFECT`, `EXPIRED`, or `UNKNOWN` if the rule was not evaluated.
    ///
    /// It is `UNKNOWN` until `evaluate` is called.
    pub in_effect: &'static str,
    /// The XML attributes, in display order.
    #[serde(serialize_with = "as_map")]
    #[schemars(with = "std::collections::BTreeMap<String, String>")]
    pub options: Vec<(String, String)>,
    /// The date specification of a date expression.
    pub date_spec: Option<DatePart>,
    /// The duration of a date expression.
    pub duration: Option<DatePart>,
    /// The nested rules and expressions.
    pub expressions: Vec<Self>,
    /// The rule in command-line syntax.
    pub as_string: String,
}

/// A date specification or a duration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DatePart {
    pub id: String,
    /// The fields, such as `hours` and `weekdays`, in document order.
    #[serde(serialize_with = "as_map")]
    #[schemars(with = "std::collections::BTreeMap<String, String>")]
    pub options: Vec<(String, String)>,
}

impl DatePart {
    fn of(element: &Element) -> Self {
        Self { id: element.id().unwrap_or_default().into(), options: attributes(element) }
    }

    /// Returns the value of a field.
    pub fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Formats the fields in command-line syntax.
    pub fn text(&self) -> String {
        sorted_words(&self.options)
    }
}

/// Formats options as sorted `name=value` words.
fn sorted_words(options: &[(String, String)]) -> String {
    let mut words: Vec<(&String, String)> =
        options.iter().map(|(key, value)| (key, format!("{key}={value}"))).collect();
    words.sort();
    words.into_iter().map(|(_, word)| word).collect::<Vec<String>>().join(" ")
}

/// The display order of the attributes of operation and resource expressions.
const ORDERED: [&str; 5] = ["name", "interval", "class", "provider", "type"];

fn attributes(element: &Element) -> Vec<(String, String)> {
    let mut all: Vec<(String, String)> = element
        .attributes()
        .filter(|(key, _)| *key != "id")
        .map(|(key, value)| match (element.name(), key) {
            ("rule", "role") => (key.to_owned(), crate::role::role(value).0),
            _ => (key.to_owned(), value.to_owned()),
        })
        .collect();
    if matches!(element.name(), "op_expression" | "rsc_expression") {
        all.sort_by_key(|(key, _)| ORDERED.iter().position(|o| o == key));
    }
    all
}

/// Serializes pairs as a map, preserving their order.
fn as_map<S: serde::Serializer>(
    pairs: &[(String, String)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(pairs.iter().map(|(key, value)| (key, value)))
}

impl RuleView {
    /// Reads a `<rule>`.
    pub fn of(rule: &Element) -> Self {
        let expressions: Vec<Self> = rule
            .children()
            .filter_map(|child| match child.name() {
                "rule" => Some(Self::of(child)),
                "expression" => Some(Self::leaf(child, "EXPRESSION")),
                "date_expression" => Some(Self::leaf(child, "DATE_EXPRESSION")),
                "op_expression" => Some(Self::leaf(child, "OP_EXPRESSION")),
                "rsc_expression" => Some(Self::leaf(child, "RSC_EXPRESSION")),
                _ => None,
            })
            .collect();
        Self {
            id: rule.id().unwrap_or_default().into(),
            kind: "RULE",
            in_effect: "UNKNOWN",
            options: attributes(rule),
            date_spec: None,
            duration: None,
            expressions,
            as_string: rule_text::text(rule),
        }
    }

    fn leaf(element: &Element, kind: &'static str) -> Self {
        let as_string = rule_text::text(element);
        Self {
            id: element.id().unwrap_or_default().into(),
            kind,
            in_effect: "UNKNOWN",
            options: attributes(element),
            date_spec: element.child("date_spec").map(DatePart::of),
            duration: element.child("duration").map(DatePart::of),
            expressions: Vec::new(),
            as_string,
        }
    }

    /// Sets `in_effect` for this rule and its nested rules.
    pub fn evaluate(&mut self, now: Moment) {
        if self.kind == "RULE" {
            self.in_effect = match rule_effect::effect(self, now) {
                Ok(Effect::Within) => "IN_EFFECT",
                Ok(Effect::After) => EXPIRED,
                Ok(Effect::Before) => "NOT_YET_IN_EFFECT",
                Ok(Effect::Outside) | Err(_) => "UNKNOWN",
            };
        }
        for part in &mut self.expressions {
            part.evaluate(now);
        }
    }

    /// Returns `true` if the rule is known to have expired.
    pub fn is_expired(&self) -> bool {
        self.in_effect == EXPIRED
    }

    /// Returns the heading suffix for a rule that is not in effect, such as ` (expired)`.
    pub fn note(&self) -> &'static str {
        match self.in_effect {
            EXPIRED => " (expired)",
            "NOT_YET_IN_EFFECT" => " (not yet in effect)",
            _ => "",
        }
    }

    /// Returns the value of an XML attribute.
    pub fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Formats the rule's attributes as sorted `name=value` words.
    pub fn option_words(&self) -> String {
        sorted_words(&self.options)
    }
}

impl RuleView {
    /// Formats the rule or expression as text.
    pub fn lines(&self, ids: bool) -> Vec<String> {
        let with_id = |text: &str, id: &str| {
            if ids { format!("{text} (id: {id})") } else { text.to_owned() }
        };
        if self.kind == "RULE" {
            let head = format!("Rule{}: {}", self.note(), self.option_words());
            let mut lines = vec![with_id(head.trim_end(), &self.id)];
            for part in &self.expressions {
                lines.extend(part.lines(ids).into_iter().map(|line| format!("  {line}")));
            }
            return lines;
        }
        match (&self.date_spec, &self.duration) {
            (Some(spec), _) => vec![
                with_id("Expression:", &self.id),
                with_id(&format!("  Date Spec: {}", spec.text()), &spec.id),
            ],
            (None, Some(duration)) => {
                let start = self.option("start").map(|start| format!("{} ", one_word(start)));
                let head =
                    format!("Expression: date in_range {}to duration", start.unwrap_or_default());
                vec![
                    with_id(&head, &self.id),
                    with_id(&format!("  Duration: {}", duration.text()), &duration.id),
                ]
            }
            (None, None) => {
                vec![with_id(&format!("Expression: {}", self.as_string), &self.id)]
            }
        }
    }
}

/// A parsed rule expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expression {
    /// A conjunction or disjunction.
    Joined {
        /// `and` or `or`.
        joint: &'static str,
        parts: Vec<Self>,
    },
    /// A test for the presence or absence of a node attribute.
    Defined {
        /// `defined` or `not_defined`.
        operation: String,
        attribute: String,
    },
    /// A comparison of a node attribute with a value.
    Compared {
        attribute: String,
        /// The comparison operator, such as `eq` or `lt`.
        operation: String,
        /// `number`, `integer`, `version` or `string`.
        kind: Option<String>,
        value: String,
    },
    /// A test that the current time is before or after a date.
    DateUnary {
        /// `gt` or `lt`.
        operation: String,
        moment: String,
    },
    /// A time range, given by two dates or by a start and a duration.
    DateRange {
        start: Option<String>,
        end: Option<String>,
        /// The fields of the duration. Empty if `end` is set.
        duration: Vec<(String, String)>,
    },
    /// A recurring time specification, such as certain hours or weekdays.
    DateSpec(Vec<(String, String)>),
    /// A test for an operation's name and interval.
    Operation { name: String, interval: Option<String> },
    /// A condition that matches resources by their agent.
    Resource {
        standard: Option<String>,
        provider: Option<String>,
        /// The agent type.
        kind: Option<String>,
    },
}

impl Expression {
    /// Returns this expression and all its descendants.
    pub fn walk(&self) -> Vec<&Self> {
        let mut all = vec![self];
        if let Self::Joined { parts, .. } = self {
            all.extend(parts.iter().flat_map(Self::walk));
        }
        all
    }
}

/// Returns `true` if two rules have the same conditions, regardless of their order.
pub fn is_same(one: &Element, other: &Element) -> bool {
    conditions(one) == conditions(other)
}

/// Returns a canonical form of a rule or expression, without ids, score and role.
fn conditions(element: &Element) -> String {
    let mut parts: Vec<String> = element.children().map(conditions).collect();
    parts.sort();
    let mut attributes: Vec<String> = element
        .attributes()
        .filter(|(key, value)| match (element.name(), *key) {
            (_, "id") => false,
            // Leave out `type="string"`, so that it compares equal to the default type.
            ("expression", "type") => *value != "string",
            ("rule", key) => key == "boolean-op" && *value != "and" && parts.len() > 1,
            _ => true,
        })
        .map(|(key, value)| format!("{key}={value:?}"))
        .collect();
    attributes.sort();
    format!("{} {}({})", element.name(), attributes.join(" "), parts.join(","))
}

/// Builds the `<rule>` element for an expression. Generated ids avoid those in `cib` and `taken`.
pub fn build(cib: &Element, id: &str, expression: &Expression, taken: &mut Vec<String>) -> Element {
    let (joint, parts): (&str, &[Expression]) = match expression {
        Expression::Joined { joint, parts } => (joint, parts),
        single => ("and", std::slice::from_ref(single)),
    };
    taken.push(id.to_owned());
    let mut rule = Element::new("rule").with("id", id).with("boolean-op", joint);
    for part in parts {
        rule.push(build_part(cib, id, part, taken));
    }
    rule
}

fn build_part(cib: &Element, rule: &str, part: &Expression, taken: &mut Vec<String>) -> Element {
    let mut new_id = |suffix: &str| {
        let id = ids::free_besides(cib, &format!("{rule}-{suffix}"), taken);
        taken.push(id.clone());
        id
    };
    let with_pairs = |mut element: Element, pairs: &[(String, String)]| {
        for (key, value) in pairs {
            element.set(key, value.as_str());
        }
        element
    };
    match part {
        Expression::Joined { .. } => {
            let id = new_id("rule");
            build(cib, &id, part, taken)
        }
        Expression::Defined { operation, attribute } => Element::new("expression")
            .with("id", new_id("expr"))
            .with("attribute", attribute.as_str())
            .with("operation", operation.as_str()),
        Expression::Compared { attribute, operation, kind, value } => {
            let mut element = Element::new("expression")
                .with("id", new_id("expr"))
                .with("attribute", attribute.as_str())
                .with("operation", operation.as_str())
                .with("value", value.as_str());
            if let Some(kind) = kind {
                element.set("type", kind.as_str());
            }
            element
        }
        Expression::DateUnary { operation, moment } => {
            let key = if operation == "gt" { "start" } else { "end" };
            Element::new("date_expression")
                .with("id", new_id("expr"))
                .with("operation", operation.as_str())
                .with(key, moment.as_str())
        }
        Expression::DateRange { start, end, duration } => {
            let id = new_id("expr");
            let mut element = Element::new("date_expression")
                .with("id", id.as_str())
                .with("operation", "in_range");
            if let Some(start) = start {
                element.set("start", start.as_str());
            }
            if let Some(end) = end {
                element.set("end", end.as_str());
            }
            if !duration.is_empty() {
                let child = Element::new("duration").with("id", format!("{id}-duration"));
                element.push(with_pairs(child, duration));
            }
            element
        }
        Expression::DateSpec(pairs) => {
            let id = new_id("expr");
            let child = Element::new("date_spec").with("id", format!("{id}-datespec"));
            Element::new("date_expression")
                .with("id", id.as_str())
                .with("operation", "date_spec")
                .with_child(with_pairs(child, pairs))
        }
        Expression::Operation { name, interval } => {
            let mut element = Element::new("op_expression")
                .with("id", new_id(&ids::sanitize(&format!("op-{name}"))))
                .with("name", name.as_str());
            if let Some(interval) = interval {
                element.set("interval", interval.as_str());
            }
            element
        }
        Expression::Resource { standard, provider, kind } => {
            let parts: Vec<&str> =
                [standard, provider, kind].into_iter().flatten().map(String::as_str).collect();
            let suffix = ids::sanitize(&format!("rsc-{}", parts.join("-")));
            let mut element = Element::new("rsc_expression").with("id", new_id(&suffix));
            for (key, value) in [("class", standard), ("provider", provider), ("type", kind)] {
                if let Some(value) = value {
                    element.set(key, value.as_str());
                }
            }
            element
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{RuleView, build, parse};

    #[test]
    fn and_and_or_are_read_from_the_left() {
        let cib = cib::Element::new("cib");
        for (typed, read) in [
            ("defined a and defined b or defined c", "(defined a and defined b) or defined c"),
            ("defined a or defined b and defined c", "(defined a or defined b) and defined c"),
            ("defined a and (defined b and defined c)", "defined a and (defined b and defined c)"),
            ("a eq 1 and b eq 2 and c eq 3", "a eq 1 and b eq 2 and c eq 3"),
        ] {
            let rule = build(&cib, "r", &parse(typed).unwrap(), &mut Vec::new());
            assert_eq!(RuleView::of(&rule).as_string, read, "{typed}");
        }
    }
}

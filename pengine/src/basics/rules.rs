//! Evaluates CIB rules, which determine whether a constraint or a set of values applies.

use std::cell::Cell;
use std::cmp::Ordering;

use cib::Element;
use model::calendar::{Civil, Duration, Moment};

use crate::basics::plan::Options;
use crate::basics::role::Role;

pub(crate) use crate::basics::pair_map::Pairs;

/// The inputs for evaluating a rule.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Context<'a> {
    /// The current time in seconds since the epoch.
    pub(crate) now: i64,
    /// The UTC offsets of the current time and of times in the CIB.
    pub(crate) zone: Zone,
    /// The node's attributes, including built-in ones such as `#uname`.
    pub(crate) node: Option<&'a Pairs>,
    /// If present, this flag is set when the rule reads a node attribute, so that the caller knows
    /// the result may differ between nodes.
    pub(crate) depends_on_node: Option<&'a Cell<bool>>,
    /// The resource's parameters, for `value-source="param"`.
    pub(crate) parameters: Option<&'a Pairs>,
    pub(crate) meta: Option<&'a Pairs>,
    /// The resource's element, which provides its agent's class, provider and type.
    pub(crate) resource: Option<&'a Element>,
    /// The operation's name and its interval in milliseconds.
    pub(crate) operation: Option<(&'a str, u64)>,
    /// The role for which the rule is evaluated.
    pub(crate) role: Option<Role>,
    /// The CIB, for resolving `id-ref` attributes.
    pub(crate) document: Option<&'a Element>,
}

impl<'a> Context<'a> {
    /// Returns the element that `element` refers to by `id-ref`, or `element` itself if it has no
    /// `id-ref`.
    pub(crate) fn resolve(&self, element: &'a Element) -> Option<&'a Element> {
        match (element.get("id-ref"), self.document) {
            (Some(reference), Some(document)) => document
                .at(&["configuration"])
                .unwrap_or(document)
                .descendants()
                .find(|e| e.name() == element.name() && e.id() == Some(reference)),
            (Some(_), None) => None,
            (None, _) => Some(element),
        }
    }
}

/// Offsets from UTC, in seconds east.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Zone {
    /// The offset for times in the CIB that do not specify one.
    cib_offset: i64,
    /// The local UTC offset at the time for which rules are evaluated.
    now_offset: i64,
}

impl Zone {
    pub(crate) fn of(options: &Options) -> Self {
        let cib_offset = options.utc_offset;
        Self { cib_offset, now_offset: options.now_offset.unwrap_or(cib_offset) }
    }

    /// Parses a time from the CIB.
    pub(crate) fn read(self, text: &str, now: i64) -> Option<Moment> {
        Moment::parse(text, Moment { seconds: now, offset: self.cib_offset })
    }

    /// Converts a timestamp to the local date and time.
    fn to_civil(self, now: i64) -> Civil {
        Moment { seconds: now, offset: self.now_offset }.civil()
    }
}

/// The earliest time at which a rule's result may change, in seconds since the epoch.
pub(crate) type NextChange = Option<i64>;

fn update_next_change(next: &mut NextChange, when: i64) {
    *next = Some(next.map_or(when, |known| known.min(when)));
}

/// Evaluates a rule. The recursion is bounded by the depth of the CIB.
pub(crate) fn holds(rule: &Element, context: &Context<'_>, next: &mut NextChange) -> bool {
    let any = rule.get("boolean-op").is_some_and(|op| op.eq_ignore_ascii_case("or"));
    let mut result = !any;
    for child in rule.children() {
        let answer = match child.name() {
            "rule" => match context.resolve(child) {
                Some(inner) => holds(inner, context, next),
                None => false,
            },
            "expression" => attribute_expression(child, context),
            "date_expression" => date_expression(child, context, next),
            "rsc_expression" => resource_expression(child, context),
            "op_expression" => operation_expression(child, context),
            _ => continue,
        };
        if any && answer {
            return true;
        }
        if !any && !answer {
            result = false;
            break;
        }
    }
    result
}

/// Returns `true` if an element has no rules or at least one of its rules is satisfied.
pub(crate) fn any_holds(element: &Element, context: &Context<'_>, next: &mut NextChange) -> bool {
    let mut rules = element.children_named("rule").peekable();
    if rules.peek().is_none() {
        return true;
    }
    rules.any(|rule| context.resolve(rule).is_some_and(|rule| holds(rule, context, next)))
}

/// Returns the next time at which a rule's date expressions change its result, in seconds since the
/// epoch. Returns `None` if a bounded search, covering up to about two years, finds no change.
pub(crate) fn next_flip(rule: &Element, context: &Context<'_>) -> Option<i64> {
    /// The maximum number of times to test. Date specifications are tested at least once a day, so
    /// the search reaches up to about two years ahead.
    const STEPS_MAX: usize = 800;
    let dates = || rule.descendants().filter(|part| part.name() == "date_expression");
    dates().next()?;
    let result = holds(rule, context, &mut None);
    let mut later = *context;
    for _ in 0..STEPS_MAX {
        let mut next = None;
        for date in dates() {
            date_expression(date, &later, &mut next);
            if let Some(spec) = date.child("date_spec") {
                let seconds = seconds_to_boundary(spec, &later.zone.to_civil(later.now));
                update_next_change(&mut next, later.now + seconds);
            }
        }
        later.now = next?;
        if holds(rule, &later, &mut None) != result {
            return Some(later.now);
        }
    }
    None
}

/// Returns the number of seconds from `now` until the result of the `date_spec` element `spec` can
/// next change.
fn seconds_to_boundary(spec: &Element, now: &Civil) -> i64 {
    let unit = |name: &str| match name {
        "seconds" => 1,
        "minutes" => 60,
        "hours" => 3_600,
        _ => 86_400,
    };
    let fields = || {
        let given = spec_fields(now).into_iter();
        given.filter_map(|(name, value)| Some((unit(name), in_range(spec.get(name)?, value))))
    };
    // If some fields do not match, wait until the largest of their units (second, minute, hour or
    // day) rolls over. If all match, use the smallest unit, because any field can end the match.
    let coarsest_false = fields().filter(|(_, holds)| !holds).map(|(unit, _)| unit).max();
    let unit = coarsest_false.or_else(|| fields().map(|(unit, _)| unit).min()).unwrap_or(86_400);
    unit - (now.hour * 3_600 + now.minute * 60 + now.second) % unit
}

fn attribute_expression(element: &Element, context: &Context<'_>) -> bool {
    let Some(attribute) = element.get("attribute") else { return false };
    let operation = element.get("operation").unwrap_or_default();
    if attribute.eq_ignore_ascii_case("#role") {
        let wanted = element.get("value").and_then(Role::parse);
        return match operation {
            "eq" => context.role.is_some() && context.role == wanted,
            "ne" => context.role.is_some() && context.role != wanted,
            _ => false,
        };
    }
    if let Some(asked) = context.depends_on_node {
        asked.set(true);
    }
    let Some(node) = context.node else { return false };
    let actual = node.get(attribute).map(String::as_str);
    let reference = element.get("value");
    let value = match element.get("value-source").unwrap_or("literal") {
        "param" => reference.and_then(|name| context.parameters?.get(name)).map(String::as_str),
        "meta" => reference.and_then(|name| context.meta?.get(name)).map(String::as_str),
        _ => reference,
    };
    match operation {
        "defined" => return actual.is_some(),
        "not_defined" => return actual.is_none(),
        _ => {}
    }
    let ordered = matches!(operation, "lt" | "lte" | "gt" | "gte");
    let kind = element.get("type").unwrap_or_else(|| {
        let decimal = |text: Option<&str>| text.is_some_and(|t| t.contains('.'));
        match (ordered, decimal(actual) || decimal(value)) {
            (false, _) => "string",
            (true, true) => "number",
            (true, false) => "integer",
        }
    });
    let order = compare_as(actual, value, kind);
    match operation {
        "eq" => order == Ordering::Equal,
        "ne" => order != Ordering::Equal,
        _ if actual.is_none() || value.is_none() => false,
        "lt" => order == Ordering::Less,
        "lte" => order != Ordering::Greater,
        "gt" => order == Ordering::Greater,
        "gte" => order != Ordering::Less,
        _ => false,
    }
}

fn compare_as(a: Option<&str>, b: Option<&str>, kind: &str) -> Ordering {
    let (a, b) = match (a, b) {
        (None, None) => return Ordering::Equal,
        (None, Some(_)) => return Ordering::Less,
        (Some(_), None) => return Ordering::Greater,
        (Some(a), Some(b)) => (a, b),
    };
    match kind {
        "integer" => {
            if let (Some(a), Some(b)) =
                (crate::basics::values::number(a), crate::basics::values::number(b))
            {
                return a.cmp(&b);
            }
        }
        "number" => {
            if let (Some(a), Some(b)) =
                (crate::basics::values::decimal(a), crate::basics::values::decimal(b))
            {
                return a.partial_cmp(&b).unwrap_or(Ordering::Equal);
            }
        }
        "version" => return compare_versions(a, b),
        _ => {}
    }
    // Values that cannot be parsed as the given type are compared as strings.
    a.to_ascii_lowercase().cmp(&b.to_ascii_lowercase())
}

/// Compares dotted versions numerically. A missing component counts as 0.
pub(crate) fn compare_versions(a: &str, b: &str) -> Ordering {
    let parts = |text: &str| -> Vec<i64> {
        text.split('.').map(|part| crate::basics::values::number(part).unwrap_or(0)).collect()
    };
    let (mut a, mut b) = (parts(a), parts(b));
    let length = a.len().max(b.len());
    a.resize(length, 0);
    b.resize(length, 0);
    a.cmp(&b)
}

fn resource_expression(element: &Element, context: &Context<'_>) -> bool {
    let Some(resource) = context.resource else { return false };
    ["class", "provider", "type"].into_iter().all(|name| {
        let wanted = element.get(name);
        wanted.is_none_or(|wanted| wanted == resource.get(name).unwrap_or_default())
    })
}

fn operation_expression(element: &Element, context: &Context<'_>) -> bool {
    let Some((name, interval)) = context.operation else { return false };
    element.get("name").is_none_or(|wanted| wanted == name)
        && element
            .get("interval")
            .is_none_or(|wanted| crate::basics::values::milliseconds(wanted) == interval)
}

fn date_expression(element: &Element, context: &Context<'_>, next: &mut NextChange) -> bool {
    let now = context.now;
    let moment = |name: &str| element.get(name).and_then(|text| context.zone.read(text, now));
    let (start, mut end) = (moment("start"), moment("end"));
    if let (Some(start), None, Some(duration)) = (start, end, element.child("duration")) {
        end = Some(start.after(length_of(duration)));
    }
    let (start, end) = (start.map(|m| m.seconds), end.map(|m| m.seconds));
    match element.get("operation").unwrap_or("in_range") {
        "in_range" => {
            if let Some(start) = start.filter(|start| now < *start) {
                update_next_change(next, start);
                return false;
            }
            match end {
                Some(end) if now > end => false,
                Some(end) => {
                    update_next_change(next, end + 1);
                    true
                }
                None => start.is_some(),
            }
        }
        "gt" => match start {
            Some(start) if now > start => true,
            Some(start) => {
                update_next_change(next, start + 1);
                false
            }
            None => false,
        },
        "lt" => match end {
            Some(end) if now < end => {
                update_next_change(next, end);
                true
            }
            _ => false,
        },
        "date_spec" => element
            .child("date_spec")
            .is_some_and(|spec| in_spec(spec, &context.zone.to_civil(now))),
        _ => false,
    }
}

fn length_of(duration: &Element) -> Duration {
    // This limit exceeds any realistic duration but keeps the sums below from overflowing.
    const COUNT_MAX: i64 = 10_000_000_000;
    let number = |name: &str| duration.get(name).and_then(crate::basics::values::number);
    let of = |name: &str| number(name).map_or(0, |count| count.clamp(-COUNT_MAX, COUNT_MAX));
    Duration {
        years: of("years"),
        months: of("months"),
        days: of("weeks") * 7 + of("days"),
        seconds: of("hours") * 3600 + of("minutes") * 60 + of("seconds"),
    }
}

fn in_spec(spec: &Element, now: &Civil) -> bool {
    let holds = |(name, value)| spec.get(name).is_none_or(|range| in_range(range, value));
    spec_fields(now).into_iter().all(holds)
}

fn spec_fields(now: &Civil) -> [(&'static str, i64); 10] {
    [
        ("seconds", now.second),
        ("minutes", now.minute),
        ("hours", now.hour),
        ("monthdays", now.day),
        ("weekdays", now.weekday),
        ("yeardays", now.day_of_year),
        ("months", now.month),
        ("weeks", now.week),
        ("years", now.year),
        ("weekyears", now.week_year),
    ]
}

fn in_range(range: &str, value: i64) -> bool {
    let number = |text: &str| text.trim().parse::<i64>().ok();
    match range.split_once('-') {
        Some((low, "")) => number(low).is_some_and(|low| value >= low),
        Some(("", high)) => number(high).is_some_and(|high| value <= high),
        Some((low, high)) => {
            matches!((number(low), number(high)), (Some(l), Some(h)) if l <= value && value <= h)
        }
        None => number(range) == Some(value),
    }
}

#[cfg(test)]
mod tests {
    use super::{Context, Pairs, holds};

    fn check(xml: &str, node: &[(&str, &str)], expect: bool) {
        let node: Pairs = node.iter().map(|(k, v)| ((*k).into(), (*v).into())).collect();
        let rule = cib::parse(xml).unwrap();
        let context = Context { node: Some(&node), now: 1_106_220_600, ..Context::default() };
        assert_eq!(holds(&rule, &context, &mut None), expect, "{xml}");
    }

    #[test]
    fn attributes_are_compared_by_type() {
        let rule = |op: &str, value: &str| {
            format!("<rule><expression attribute='a' operation='{op}' value='{value}'/></rule>")
        };
        check(&rule("eq", "ABC"), &[("a", "abc")], true);
        check(&rule("lt", "10"), &[("a", "9")], true);
        check(&rule("lt", "10"), &[], false);
        check(&rule("ne", "10"), &[], true);
        check("<rule><expression attribute='a' operation='not_defined'/></rule>", &[], true);
    }

    #[test]
    fn an_empty_and_rule_is_true_and_an_empty_or_rule_is_false() {
        check("<rule/>", &[], true);
        check("<rule boolean-op='or'/>", &[], false);
    }

    #[test]
    fn or_needs_one_true_expression_and_and_needs_all() {
        let body = "<expression attribute='a' operation='defined'/><expression attribute='b' operation='defined'/>";
        check(&format!("<rule boolean-op='or'>{body}</rule>"), &[("a", "1")], true);
        check(&format!("<rule boolean-op='and'>{body}</rule>"), &[("a", "1")], false);
    }

    #[test]
    fn the_next_flip_of_a_date_specification_is_found() {
        // Thursday, 20 January 2005, 11:30 UTC.
        const NOW: i64 = 1_106_220_600;
        let hours_ahead = |fields: &str| {
            let xml = format!(
                "<rule><date_expression operation='date_spec'><date_spec {fields}/></date_expression></rule>"
            );
            let context = Context { now: NOW, ..Context::default() };
            let flip = super::next_flip(&cib::parse(&xml).unwrap(), &context);
            flip.map(|at| (at - NOW + 1_800) / 3_600)
        };
        assert_eq!(hours_ahead("hours='9-17'"), Some(7));
        assert_eq!(hours_ahead("hours='22-23'"), Some(11));
        assert_eq!(hours_ahead("hours='2' weekdays='6'"), Some(39));
        assert_eq!(hours_ahead("years='2004'"), None);
    }

    #[test]
    fn a_date_expression_reports_its_next_change() {
        let rule = cib::parse(
            "<rule><date_expression operation='in_range' start='2005-01-01' end='2005-02-01'/></rule>",
        )
        .unwrap();
        let mut next = None;
        let context = Context { now: 1_106_220_600, ..Context::default() };
        assert!(holds(&rule, &context, &mut next));
        assert_eq!(next, Some(1_107_216_001));
        check(
            "<rule><date_expression operation='date_spec'><date_spec years='2005' hours='9-17'/></date_expression></rule>",
            &[],
            true,
        );
    }
}

//! Converts crmsh rules to pcs syntax.

use action::LocationRule;
use pcs::constraint::location::Subject;
use pcs::nvset::Pairs;

use super::objects::Object;
use super::words::{role, score};
use crate::plan::Plan;
use crate::step::pairs;

/// Returns the id or the pattern of a subject, and `true` for a pattern.
pub(super) fn resource(subject: &Subject) -> (String, bool) {
    let (Subject::Resource(text) | Subject::Pattern(text)) = subject;
    (text.clone(), matches!(subject, Subject::Pattern(_)))
}

/// Returns a location constraint with its id, and a rule with an optional id.
pub(super) fn constraint(
    subject: &Subject,
    (id, rule_id): (String, Option<String>),
    options: Pairs,
    rule: String,
) -> LocationRule {
    let (resource, is_pattern) = resource(subject);
    let ids = pairs([("constraint-id", id)].into_iter().chain(rule_id.map(|id| ("id", id))));
    LocationRule {
        resource,
        is_pattern,
        rule,
        score: None,
        options: [ids, options].concat().into(),
    }
}

/// Creates one location constraint for each rule of a crmsh location.
pub(super) fn location(
    object: &Object,
    id: &str,
    subject: &Subject,
    options: &[(&str, &str)],
    words: &[&str],
    plan: &mut Plan,
) {
    for (number, rule) in words.split(|word| *word == "rule").skip(1).enumerate() {
        let id = if number == 0 { id.to_owned() } else { format!("{id}-rule-{}", number + 1) };
        let (mut rule_id, mut options) = (None, options.to_vec());
        let mut rest = rule.iter().copied().peekable();
        while let Some((name, value)) = rest.peek().and_then(|word| word.split_once('=')) {
            match name.trim_start_matches('$') {
                "id" => rule_id = Some(value.to_owned()),
                "role" if role(value) == "Started" => {}
                "role" => options.push(("role", role(value))),
                other => {
                    plan.not_understood(&object.place, format!("unknown rule option '{other}'"))
                }
            }
            rest.next();
        }
        let mut options = pairs(options);
        if let Some(written) = rest.peek().and_then(|word| word.strip_suffix(':')) {
            options.push(match score(written) {
                Some(score) => ("score".to_owned(), score),
                None => ("score-attribute".to_owned(), written.to_owned()),
            });
            rest.next();
        }
        let rest: Vec<&str> = rest.collect();
        match expression(&rest) {
            Some(expression) => plan.push(constraint(subject, (id, rule_id), options, expression)),
            None => {
                let text = format!("the rule '{}' is not understood", rest.join(" "));
                plan.not_understood(&object.place, text);
            }
        }
    }
}

/// Converts a rule expression to pcs syntax. Returns `None` if it is not understood.
fn expression(words: &[&str]) -> Option<String> {
    let mut parts: Vec<String> = Vec::new();
    let mut rest = words.iter().copied().peekable();
    while let Some(word) = rest.next() {
        match word {
            "and" | "or" => parts.push(word.to_owned()),
            "defined" | "not_defined" => parts.push(format!("{word} {}", rest.next()?)),
            "date" => parts.push(date(&mut rest)?),
            attribute => {
                // crmsh puts the type before the operator, as in `number:lte`.
                let comparison = rest.next()?;
                let (kind, operation) = comparison.split_once(':').unwrap_or(("", comparison));
                if !["lt", "gt", "lte", "gte", "eq", "ne"].contains(&operation) {
                    return None;
                }
                let kind = if kind.is_empty() { String::new() } else { format!("{kind} ") };
                parts.push(format!("{attribute} {operation} {kind}{}", quoted(rest.next()?)));
            }
        }
    }
    (!parts.is_empty()).then(|| parts.join(" "))
}

/// Quotes a rule value if it is empty or contains whitespace, parentheses or quotes.
fn quoted(value: &str) -> String {
    let is_plain = |c: char| !c.is_whitespace() && !matches!(c, '(' | ')' | '"' | '\'');
    match value.contains('"') {
        _ if !value.is_empty() && value.chars().all(is_plain) => value.to_owned(),
        true => format!("'{value}'"),
        false => format!("\"{value}\""),
    }
}

/// Joins a date and a time with `T`, so that they form one word.
fn time(text: &str) -> String {
    text.trim().replacen(' ', "T", 1)
}

fn date<'a>(rest: &mut std::iter::Peekable<impl Iterator<Item = &'a str>>) -> Option<String> {
    let operation = rest.next()?;
    let mut values = Vec::new();
    while let Some(word) = rest.next_if(|word| !["and", "or"].contains(word)) {
        values.push(word);
    }
    let of = |name: &str| values.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    let count = match operation {
        "lt" | "gt" => 1,
        _ if of("end").is_some() => 2,
        _ => values.len(),
    };
    match operation {
        _ if values.len() > count => None,
        "lt" => Some(format!("date lt {}", time(of("end").or(values.first().copied())?))),
        "gt" => Some(format!("date gt {}", time(of("start").or(values.first().copied())?))),
        "in" | "in_range" => match (of("start"), of("end")) {
            (Some(start), Some(end)) => {
                Some(format!("date in_range {} to {}", time(start), time(end)))
            }
            (Some(start), None) => {
                let units = values.iter().filter(|word| !word.starts_with("start="));
                let units: Vec<&str> = units.copied().collect();
                Some(format!("date in_range {} to duration {}", time(start), units.join(" ")))
            }
            _ => None,
        },
        "spec" | "date_spec" => Some(format!("date-spec {}", values.join(" "))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::expression;

    #[test]
    fn expressions_are_written_as_pcs_reads_them() {
        for (crm, pcs) in [
            ("not_defined pingd or pingd number:lte 0", "not_defined pingd or pingd lte number 0"),
            ("#uname eq n1 and #kind ne remote", "#uname eq n1 and #kind ne remote"),
            ("date in start=2020-01-01 end=2020-02-01", "date in_range 2020-01-01 to 2020-02-01"),
            ("date spec hours=9-16 weekdays=1-5", "date-spec hours=9-16 weekdays=1-5"),
            ("date lt 2030-01-01 or a eq 1", "date lt 2030-01-01 or a eq 1"),
        ] {
            let words: Vec<&str> = crm.split(' ').collect();
            assert_eq!(expression(&words).as_deref(), Some(pcs));
        }
        // Test values with spaces or quotes, which were quoted in the crmsh input.
        for (words, pcs) in [
            (["site", "eq", "a b"], "site eq \"a b\""),
            (["site", "eq", "say \"a\""], "site eq 'say \"a\"'"),
            (["date", "lt", "2009-05-26 10:00:00"], "date lt 2009-05-26T10:00:00"),
        ] {
            assert_eq!(expression(&words).as_deref(), Some(pcs));
        }
        assert_eq!(expression(&["a", "near", "b"]), None);
    }
}

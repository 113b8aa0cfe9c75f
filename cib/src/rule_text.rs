//! Formats rules in the syntax of `pcs`.

use crate::tree::Element;

/// Formats a rule or one of its expressions.
pub fn text(element: &Element) -> String {
    known_text(element).unwrap_or_default()
}

/// Formats a rule or an expression. Returns `None` for any other element.
fn known_text(element: &Element) -> Option<String> {
    match element.name() {
        "rule" => Some(rule_text(element)),
        "expression" => Some(attribute_text(element)),
        "date_expression" => Some(date_text(element)),
        "op_expression" => Some(operation_text(element)),
        "rsc_expression" => Some(resource_text(element)),
        _ => None,
    }
}

fn rule_text(rule: &Element) -> String {
    let part = |child: &Element| {
        let text = known_text(child)?;
        Some(if child.name() == "rule" { format!("({text})") } else { text })
    };
    let parts: Vec<String> = rule.children().filter_map(part).collect();
    parts.join(&format!(" {} ", rule.get("boolean-op").unwrap_or("and")))
}

/// Formats the fields of a date specification or a duration as sorted `name=value` words.
fn fields_text(element: &Element) -> String {
    let mut fields: Vec<_> = element.attributes().filter(|(name, _)| *name != "id").collect();
    fields.sort_unstable();
    fields.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
}

/// Quotes text that is empty or contains whitespace.
fn quote(text: &str) -> String {
    if text.is_empty() || text.contains(char::is_whitespace) {
        format!("\"{text}\"")
    } else {
        text.to_owned()
    }
}

fn attribute_text(element: &Element) -> String {
    let attribute = element.get("attribute").unwrap_or_default();
    let operation = element.get("operation").unwrap_or_default();
    match operation {
        "defined" | "not_defined" => format!("{operation} {attribute}"),
        _ => {
            let kind = element.get("type").map(|kind| format!("{kind} ")).unwrap_or_default();
            let value = quote(element.get("value").unwrap_or_default());
            format!("{attribute} {operation} {kind}{value}")
        }
    }
}

/// Removes the spaces from a date so that it parses as one token, such as `2023-01-01T12:00Z`.
pub fn one_word(moment: &str) -> String {
    let (date, time) = moment.trim().split_once(char::is_whitespace).unwrap_or((moment, ""));
    let time: String = time.split_whitespace().collect();
    if time.is_empty() { date.to_owned() } else { format!("{date}T{time}") }
}

fn date_text(element: &Element) -> String {
    let get = |key: &str| element.get(key).map(one_word).unwrap_or_default();
    match get("operation").as_str() {
        "date_spec" => {
            let spec = element.child("date_spec").map(fields_text);
            format!("date-spec {}", spec.unwrap_or_default())
        }
        "in_range" => {
            let start = element.get("start").map(|start| format!("{} ", one_word(start)));
            let start = start.unwrap_or_default();
            let end = match element.child("duration") {
                Some(duration) => format!("duration {}", fields_text(duration)),
                None => get("end"),
            };
            format!("date in_range {start}to {end}")
        }
        operation => {
            let moment = element.get("start").or(element.get("end")).map(one_word);
            let moment = moment.unwrap_or_default();
            format!("date {operation} {moment}")
        }
    }
}

fn operation_text(element: &Element) -> String {
    let name = element.get("name").unwrap_or_default();
    let interval =
        element.get("interval").map(|interval| format!(" interval={interval}")).unwrap_or_default();
    format!("op {name}{interval}")
}

fn resource_text(element: &Element) -> String {
    let get = |key: &str| element.get(key).unwrap_or_default();
    format!("resource {}:{}:{}", get("class"), get("provider"), get("type"))
}

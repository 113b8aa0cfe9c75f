//! The `<pacemaker-result>` envelope around the XML output of tools.

use cib::{Content, Element};
use model::ExitCode;

/// The `api-version` that tools report in their XML output. It is the version of the API schema of
/// Pacemaker 3.0.0, which the output follows.
const API_VERSION: &str = "2.38";

/// Wraps `parts` and the tool's exit status in a `<pacemaker-result>` element.
pub fn envelope(
    tool: &str,
    arguments: &[String],
    parts: Vec<Element>,
    code: ExitCode,
    errors: &str,
) -> Element {
    let mut words = vec![tool.to_owned()];
    words.extend(arguments.iter().map(String::as_str).map(quoted));
    let mut result = Element::new("pacemaker-result")
        .with("api-version", API_VERSION)
        .with("request", words.join(" "));
    for part in parts {
        result.push(part);
    }
    let mut status =
        Element::new("status").with("code", code.code().to_string()).with("message", code.text());
    if !errors.is_empty() {
        let mut list = Element::new("errors");
        // An "Error performing" line belongs to the same `<error>` element as the line before it.
        let lines = errors.trim_end().replace("\nError performing", "\0Error performing");
        for line in lines.lines() {
            list.push(with_text("error", &line.replace('\0', "\n")));
        }
        status.push(list);
    }
    result.push(status);
    result
}

/// Quotes an argument that contains a space.
fn quoted(argument: &str) -> String {
    if argument.contains(' ') {
        format!("'{}'", argument.replace('\'', "\\'"))
    } else {
        argument.to_owned()
    }
}

/// Creates an element that contains only text.
pub fn with_text(name: &str, text: &str) -> Element {
    let mut element = Element::new(name);
    element.content_mut().push(Content::Text(text.into()));
    element
}

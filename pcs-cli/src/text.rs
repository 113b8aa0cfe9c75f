//! Indentation, and quoting for the shell.

pub(crate) use model::shell::quote;

/// Indents lines by one level.
pub(crate) fn indent(lines: Vec<String>) -> Vec<String> {
    lines.into_iter().map(|line| if line.is_empty() { line } else { format!("  {line}") }).collect()
}

/// Formats `name=value` for display. The value is quoted if it contains whitespace or `=`.
pub(crate) fn shown(name: &str, value: &str) -> String {
    if value.contains(|c: char| c.is_whitespace() || c == '=') {
        format!("{name}=\"{value}\"")
    } else {
        format!("{name}={value}")
    }
}

/// Formats `name=value` for the shell, quoting the name and the value separately.
pub(crate) fn word(name: &str, value: &str) -> String {
    format!("{}={}", quote(name), quote(value))
}

/// Formats `name=value` for the shell, quoted as a whole, as the original pcs does for resource
/// options.
pub(crate) fn pair(name: &str, value: &str) -> String {
    quote(&format!("{name}={value}"))
}

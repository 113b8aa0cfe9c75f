//! Helpers for the format of manual pages.

/// Escapes text for roff.
pub fn escape_roff(text: &str) -> String {
    let escaped = text.replace('\\', "\\e").replace('-', "\\-").replace('\'', "\\(aq");
    if escaped.starts_with(['.', '\'']) { format!("\\&{escaped}") } else { escaped }
}

#[cfg(test)]
mod tests {
    use super::escape_roff;

    #[test]
    fn text_is_text_to_roff() {
        assert_eq!(escape_roff(".TH a-b \\n"), "\\&.TH a\\-b \\en");
        assert_eq!(escape_roff("'x'"), "\\(aqx\\(aq");
    }
}

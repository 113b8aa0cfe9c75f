//! Quotes words for a POSIX shell.

/// Quotes a word if necessary. The result is the same as in the commands that pcs prints.
pub fn quote(word: &str) -> String {
    if is_plain(word) { word.to_owned() } else { single_quoted(word) }
}

/// Returns `true` if a command's argument needs no quotes.
pub fn is_plain(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "@%+=:,./-_".contains(c))
}

/// Puts a word in single quotes, even if it needs none.
pub fn single_quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r#"'"'"'"#))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_words_that_a_shell_would_change_are_quoted() {
        let quoted = ["ip=10.0.0.1/8", "", "a b", "$x", "it's"].map(super::quote);
        assert_eq!(quoted, ["ip=10.0.0.1/8", "''", "'a b'", "'$x'", r#"'it'"'"'s'"#]);
    }
}

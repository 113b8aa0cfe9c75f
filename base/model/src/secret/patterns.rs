//! Finds secrets inside a value or a line of text: in URLs, in assignments and in command lines.

use std::ops::Range;

use super::{is_named_secret, is_secret_name};

/// Names that mark a secret only in the query of a URL.
const QUERY_NAMES: [&str; 5] = ["key", "sig", "signature", "auth", "code"];

/// Pairs of a program and its option that takes a password.
const SHORT_OPTIONS: [(&str, &str); 9] = [
    ("mysql", "-p"),
    ("mariadb", "-p"),
    ("mongo", "-p"),
    ("sshpass", "-p"),
    ("redis", "-a"),
    ("ldap", "-w"),
    ("curl", "-u"),
    ("curl", "--user"),
    ("ipmitool", "-P"),
];

/// A URL path segment is treated as a secret token if it contains at least this many consecutive
/// letters and digits.
const TOKEN_LENGTH_MIN: usize = 16;

/// The text that precedes a parameter's old value in the configuration history.
const OLD_VALUE_PREFIX: &str = " (was ";

type Parts = Vec<Range<usize>>;

/// Returns the secret parts of a text, sorted and disjoint. `name` is the parameter that has this text as its value.
pub(super) fn find(name: &str, text: &str) -> Parts {
    let mut parts = Parts::new();
    for (at, _) in text.match_indices("://") {
        // Treat the whole path of a webhook URL as secret, because such a URL is itself a
        // credential.
        let is_webhook =
            [name, text].iter().any(|one| one.contains("hook") || one.contains("recipient"));
        in_url(text, at, is_webhook, &mut parts);
    }
    for (at, sign) in text.match_indices(['=', ':']) {
        if !parts.last().is_some_and(|part| part.contains(&at)) {
            in_assignment(text, at, sign == ":", &mut parts);
        }
    }
    for (at, words) in text.match_indices(" removed (was ") {
        if is_secret_name(last_name(&text[..at])) {
            parts.push(former_value(text, at + words.len()));
        }
    }
    in_command_line(text, &mut parts);
    parts.retain(|part| !part.is_empty());
    parts.sort_by_key(|part| part.start);
    parts.dedup_by(|next, kept| {
        let overlaps = next.start <= kept.end;
        if overlaps {
            kept.end = kept.end.max(next.end);
        }
        overlaps
    });
    parts
}

/// Returns the position of the first matching character at or after `from`, or the end of the text.
fn end_of(text: &str, from: usize, ends: impl Fn(char) -> bool) -> usize {
    text[from..].find(ends).map_or(text.len(), |length| from + length)
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '-')
}

/// Returns the name at the end of a text.
fn last_name(text: &str) -> &str {
    &text[text.trim_end_matches(is_name_character).len()..]
}

/// Adds the secrets of the URL whose `://` is at `separator` to `parts`.
fn in_url(text: &str, separator: usize, is_webhook: bool, parts: &mut Parts) {
    let is_http = last_name(&text[..separator]).to_ascii_lowercase().starts_with("http");
    let start = separator + "://".len();
    let word = &text[start..end_of(text, start, char::is_whitespace)];
    let url = word.trim_end_matches(['"', '\'', ')', ',', ';']);
    let authority = &url[..end_of(url, 0, |c| matches!(c, '/' | '?' | '#'))];
    // Decide whether the text after a colon is a port or the start of a password. Digits count as a
    // port in an HTTP URL, whose path may contain `@`, and in any URL without `@`.
    let is_port = |rest: &str| {
        !rest.is_empty()
            && rest.chars().all(|c| c.is_ascii_digit())
            && (is_http || !url.contains('@'))
    };
    let colon = authority.find(':').filter(|_| !authority.starts_with('['));
    // Find the end of `user:password`. People do not escape passwords, so one may contain `/` or
    // `@`.
    let user_end = authority.rfind('@').or_else(|| {
        colon.filter(|colon| !is_port(&authority[colon + 1..]))?;
        // Without an `@`, treat a trailing `…` as the end of the password. The configuration
        // history truncates long values, possibly inside it.
        url.rfind('@').or(url.ends_with('…').then_some(url.len()))
    });
    let user_end = match (colon, user_end) {
        (Some(colon), Some(end)) if colon < end => {
            let end = url.rfind('@').unwrap_or(end);
            parts.push(start + colon + 1..start + end);
            end
        }
        (_, Some(end)) if is_http => {
            parts.push(start..start + end);
            end
        }
        _ => 0,
    };
    let path = end_of(url, user_end, |c| matches!(c, '/' | '?')) + 1;
    if !is_http || path >= url.len() {
        return;
    }
    if is_webhook {
        parts.push(start + path..start + url.len());
        return;
    }
    let mut at = start + path;
    for segment in url[path..end_of(url, path, |c| c == '?')].split('/') {
        let is_token =
            |run: &str| run.len() >= TOKEN_LENGTH_MIN && run.contains(|c: char| c.is_ascii_digit());
        if segment.split(|c: char| !c.is_ascii_alphanumeric()).any(is_token) {
            parts.push(at..at + segment.len());
        }
        at += segment.len() + 1;
    }
}

/// Adds the value of `NAME=VALUE` or `NAME: VALUE` to `parts` if it is a secret. `sign` is the
/// position of the `=` or `:`.
fn in_assignment(text: &str, sign: usize, is_colon: bool, parts: &mut Parts) {
    let before = &text[..sign];
    let bare = before.trim_end_matches([' ', '"', '\'']);
    let name = last_name(bare);
    let is_in_query = bare[..bare.len() - name.len()].ends_with(['?', '&']);
    let is_query_secret = !is_colon && is_in_query && QUERY_NAMES.contains(&name);
    if !is_query_secret && !is_secret_name(name) {
        return;
    }
    let lower = name.to_ascii_lowercase();
    let is_header = lower.ends_with("authorization");
    // Before a colon, accept only names that clearly mark a secret, because in logs a colon also
    // follows resource names.
    let is_clear = is_header || lower == "password" || lower.starts_with("x-");
    if is_colon && !is_clear && !before.ends_with(['"', '\'']) {
        return;
    }
    let is_spaced = is_colon || before.ends_with(' ');
    let start = if is_spaced { end_of(text, sign + 1, |c| c != ' ') } else { sign + 1 };
    let phrase = &text[start..text[start..].find("; ").map_or(text.len(), |length| start + length)];
    if let Some(length) = phrase.find(OLD_VALUE_PREFIX) {
        parts.push(start..start + length);
        parts.push(former_value(text, start + length + OLD_VALUE_PREFIX.len()));
        return;
    }
    let value = if is_header && !phrase.starts_with(['"', '\'']) {
        start..end_of(text, start, |c| matches!(c, '"' | '\'' | ';' | '\n'))
    } else {
        value_at(text, start)
    };
    if is_query_secret || is_named_secret(name, &text[value.clone()]) {
        parts.push(value);
    }
}

/// Returns the value that begins at `start`, without its quotes.
fn value_at(text: &str, start: usize) -> Range<usize> {
    if let Some(quote) = text[start..].chars().next().filter(|c| matches!(c, '"' | '\'')) {
        let inside = &text[start + 1..];
        let closing = inside.match_indices(quote).find(|(at, _)| !inside[..*at].ends_with('\\'));
        return start + 1..start + 1 + closing.map_or(inside.trim_end().len(), |(at, _)| at);
    }
    let word = &text[start..end_of(text, start, char::is_whitespace)];
    // End the value at `,`, `;` or `&` only if another assignment or a space follows. Otherwise the
    // character is part of the secret.
    let ends_value = |(at, _): &(usize, &str)| {
        let rest = &word[at + 1..];
        rest.is_empty() || rest.trim_start_matches(is_name_character).starts_with('=')
    };
    let separator = word.match_indices([',', ';', '&']).find(ends_value);
    start..start + separator.map_or(word.len(), |(at, _)| at)
}

/// Returns the value that begins at `start` in `(was VALUE)`.
fn former_value(text: &str, start: usize) -> Range<usize> {
    let rest = &text[start..];
    let closing = rest.find("); ").or_else(|| rest.rfind(')'));
    start..start + closing.unwrap_or(rest.trim_end().len())
}

/// Adds the values of password options to `parts`. A value is either the next word or attached to a
/// short option.
fn in_command_line(text: &str, parts: &mut Parts) {
    let starts_word = |at: &usize| *at == 0 || text[..*at].ends_with(char::is_whitespace);
    for at in text.match_indices('-').map(|(at, _)| at).filter(starts_word) {
        let end = end_of(text, at, char::is_whitespace);
        let word = &text[at..end];
        let short = SHORT_OPTIONS.iter().find(|(program, option)| {
            let is_attached = option.len() == 2 && word.starts_with(option);
            (word == *option || is_attached) && text[..at].contains(program)
        });
        let is_long =
            word.starts_with("--") && word.chars().all(is_name_character) && is_secret_name(word);
        let next = end_of(text, end, |c| c != ' ');
        match short {
            Some((_, option)) if word.len() > option.len() => {
                parts.push(value_at(text, at + option.len()))
            }
            _ if (short.is_some() || is_long) && !text[next..].starts_with('-') => {
                parts.push(value_at(text, next));
            }
            _ => {}
        }
    }
}

//! Parses mail addresses that an administrator has entered. `pcs` and the mail alert both use this
//! parser.

use std::net::IpAddr;

/// The values of the mail alert's option `smtp_security`.
pub const SMTP_SECURITY: [&str; 3] = ["none", "starttls", "tls"];

/// A mail address: `root`, `admin@example.org` or `Admins <admin@example.org>`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MailAddress {
    /// The display name, without quotes.
    pub name: Option<String>,
    /// The part before the `@`.
    pub user: String,
    /// The part after the `@`, or `None` for a local user.
    pub domain: Option<String>,
}

/// The error for a string that is not a valid mail address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "'{}' is not a mail address; write it like root, admin@example.org or \"Admins <admin@example.org>\"",
    .0.escape_debug()
)]
pub struct InvalidAddress(String);

impl MailAddress {
    /// Parses one address.
    ///
    /// # Errors
    /// Returns an error unless `text` is exactly one valid address.
    pub fn parse(text: &str) -> Result<Self, InvalidAddress> {
        let invalid = || InvalidAddress(text.to_owned());
        if text.contains(char::is_control) || split_list(text).len() > 1 {
            return Err(invalid());
        }
        let trimmed = text.trim();
        let bracketed = trimmed.strip_suffix('>').and_then(|rest| rest.rsplit_once('<'));
        let (name, address) = bracketed.unwrap_or(("", trimmed));
        let (name, address) = (name.trim(), address.trim());
        let name = match unquote(name) {
            Some(name) => name.replace("\\\"", "\""),
            None if name.contains(['<', '>', '@']) => return Err(invalid()),
            None => name.to_owned(),
        };
        let (user, domain) = match address.rsplit_once('@') {
            Some((user, domain)) => (user, Some(domain)),
            None => (address, None),
        };
        if !is_user(user) || !domain.is_none_or(is_domain) {
            return Err(invalid());
        }
        let name = Some(name).filter(|name| !name.is_empty());
        Ok(Self { name, user: user.to_owned(), domain: domain.map(str::to_owned) })
    }

    /// Parses a comma-separated list of addresses.
    ///
    /// # Errors
    /// Returns an error if the list is empty or an entry is invalid.
    pub fn parse_list(text: &str) -> Result<Vec<Self>, InvalidAddress> {
        let entries = split_list(text).into_iter().map(|entry| entry.trim_matches(' '));
        let list: Vec<Self> =
            entries.filter(|entry| !entry.is_empty()).map(Self::parse).collect::<Result<_, _>>()?;
        if list.is_empty() { Err(InvalidAddress(text.to_owned())) } else { Ok(list) }
    }
}

/// Splits at the commas outside of quotes.
fn split_list(text: &str) -> Vec<&str> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let is_separator = |letter: char| {
        is_quoted ^= letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        letter == ',' && !is_quoted
    };
    text.split(is_separator).collect()
}

fn unquote(text: &str) -> Option<&str> {
    text.strip_prefix('"')?.strip_suffix('"')
}

/// Returns `true` if `text` is an RFC 5322 `atom`. Non-ASCII letters are allowed, as in RFC 6532.
fn is_atom(text: &str) -> bool {
    let is_allowed =
        |letter: char| letter.is_alphanumeric() || "!#$%&'*+-/=?^_`{|}~".contains(letter);
    !text.is_empty() && text.chars().all(is_allowed)
}

fn is_user(text: &str) -> bool {
    let is_valid = match unquote(text) {
        Some(quoted) => !quoted.is_empty() && !quoted.contains(['"', '\\']),
        None => text.split('.').all(is_atom),
    };
    is_valid && text.len() <= 64
}

/// Returns `true` if `text` is a domain name or an IP address in brackets.
pub fn is_domain(text: &str) -> bool {
    if let Some(literal) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        return literal.trim_start_matches("IPv6:").parse::<IpAddr>().is_ok();
    }
    let is_label = |label: &str| {
        label.len() <= 63
            && label.starts_with(char::is_alphanumeric)
            && label.ends_with(char::is_alphanumeric)
            && label.chars().all(|letter| letter.is_alphanumeric() || "-_".contains(letter))
    };
    text.len() <= 253 && text.split('.').all(is_label)
}

#[cfg(test)]
mod tests {
    use super::MailAddress;

    #[test]
    fn lists_have_local_users_addresses_and_names() {
        let list = MailAddress::parse_list("root, a.b@x.org,\"Doe, J.\" <j@[10.0.0.1]>,").unwrap();
        let parts: Vec<_> = list
            .iter()
            .map(|one| (one.name.as_deref(), one.user.as_str(), one.domain.as_deref()))
            .collect();
        let named = (Some("Doe, J."), "j", Some("[10.0.0.1]"));
        assert_eq!(parts, [(None, "root", None), (None, "a.b", Some("x.org")), named]);
        assert!(MailAddress::parse("a@x.org, B <b@x.org>").is_err());
    }

    #[test]
    fn other_texts_are_refused() {
        for text in [
            "",
            ",",
            "a@",
            "@x.org",
            "a@b@x.org",
            "a@x..org",
            "a@-x.org",
            "a@x.org b@x.org",
            "a@x.org;b@x.org",
            "a@x.org <b@x.org>",
            "A <a@x.org",
            "a@x.org\n",
            "A\r\nBcc: b <a@x.org>",
        ] {
            assert!(MailAddress::parse_list(text).is_err(), "{text:?}");
        }
    }
}

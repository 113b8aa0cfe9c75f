//! Detects and masks secrets. Every output that masks secrets uses this module.
//!
//! A value is a secret if the agent's metadata or the parameter's name marks it as one. Parts of
//! other values are secrets if they match a known pattern, such as the password in a URL.

mod patterns;

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

/// The replacement for a secret.
pub const MASK: &str = "******";

/// Lowercase substrings that mark a name as the name of a secret.
const SECRET_WORDS: [&str; 12] = [
    "pass",
    "pwd",
    "secret",
    "token",
    "community",
    "credential",
    "authorization",
    "apikey",
    "authkey",
    "accesskey",
    "privatekey",
    "psk",
];

/// Words that resemble the name of a secret but do not indicate one.
const HARMLESS: [&str; 7] =
    ["passive", "bypass", "passthr", "passdb", "public_key", "transition_key", "operation_key"];

/// Suffixes of names that describe the location or use of a secret rather than the secret itself.
const NON_SECRET_SUFFIXES: [&str; 9] =
    ["script", "_method", "file", "_path", "_dir", "_prot", "_url", "_timeout", "_use_empty"];

/// The minimum length of a secret that is masked even inside a word. Shorter secrets are masked
/// only as whole words.
const SUBSTRING_MIN: usize = 6;

/// Returns `true` if `name` marks its value as a secret.
pub fn is_secret_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace('-', "_");
    let name = HARMLESS.iter().fold(name, |name, word| name.replace(word, ""));
    (SECRET_WORDS.iter().any(|word| name.contains(word)) || name.ends_with("_key"))
        && !NON_SECRET_SUFFIXES.iter().any(|end| name.ends_with(end))
}

/// Returns `true` if `name` marks `value` as a secret. Token timeouts and paths of key files are
/// not secrets.
fn is_named_secret(name: &str, value: &str) -> bool {
    let is_time = name.starts_with("token") && value.parse::<u32>().is_ok_and(|ms| ms < 1_000_000);
    let is_key_file = name.ends_with("ssl_key") || name.ends_with("ssh_key");
    is_secret_name(name) && !is_time && !(is_key_file && value.starts_with('/'))
}

/// Returns the secret parts of a value. `is_private` is true if the agent's metadata marks the parameter.
fn secret_parts(name: &str, value: &str, is_private: bool) -> Vec<Range<usize>> {
    if value.is_empty() {
        Vec::new()
    } else if is_private || is_named_secret(name, value) || value.contains("PRIVATE KEY-----") {
        std::iter::once(0..value.len()).collect()
    } else {
        patterns::find(name, value)
    }
}

/// Returns a parameter's value with its secrets masked. `is_private` is true if the agent's metadata marks the
/// parameter.
pub fn mask<'a>(name: &str, value: &'a str, is_private: bool) -> Cow<'a, str> {
    replace(value, &secret_parts(name, value, is_private))
}

/// Masks everything that matches a secret pattern in free text, such as a log.
pub fn mask_text(text: &str) -> String {
    text.split_inclusive('\n').map(|line| replace(line, &patterns::find("", line))).collect()
}

/// Replaces sorted, disjoint ranges with the mask.
fn replace<'a>(text: &'a str, parts: &[Range<usize>]) -> Cow<'a, str> {
    if parts.is_empty() {
        return Cow::Borrowed(text);
    }
    let (mut masked, mut done) = (String::new(), 0);
    for part in parts {
        masked.push_str(&text[done..part.start]);
        masked.push_str(MASK);
        done = part.end;
    }
    masked.push_str(&text[done..]);
    Cow::Owned(masked)
}

/// Masks known secrets in free text, where an agent may have repeated them without their names.
#[derive(Clone, Default)]
pub struct Scrubber {
    /// The known secrets, longest first, because a secret may contain a shorter one.
    secrets: BTreeSet<(Reverse<usize>, String)>,
}

impl std::fmt::Debug for Scrubber {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Scrubber({} secrets)", self.secrets.len())
    }
}

impl Scrubber {
    /// Remembers the parts of a parameter's value that [`mask`] hides.
    pub fn learn(&mut self, name: &str, value: &str, is_private: bool) {
        let parts = secret_parts(name, value, is_private).into_iter();
        // Remember each line of a multi-line secret separately, because logs are written line by
        // line.
        let lines = parts.flat_map(|part| value[part].lines()).map(str::trim);
        let lines = lines.filter(|line| !line.is_empty());
        self.secrets.extend(lines.map(|line| (Reverse(line.len()), line.to_owned())));
    }

    /// Masks the known secrets in `text`, and everything that matches a secret pattern.
    pub fn scrub(&self, text: &str) -> String {
        let mut text = Cow::Borrowed(text);
        for (_, secret) in &self.secrets {
            let is_whole_word = |found: &Range<usize>| {
                !text[..found.start].ends_with(char::is_alphanumeric)
                    && !text[found.end..].starts_with(char::is_alphanumeric)
            };
            let found = text.match_indices(secret.as_str()).map(|(at, _)| at..at + secret.len());
            let found: Vec<_> = found
                .filter(|found| secret.len() >= SUBSTRING_MIN || is_whole_word(found))
                .collect();
            if !found.is_empty() {
                text = Cow::Owned(replace(&text, &found).into_owned());
            }
        }
        mask_text(&text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_parameters_are_masked_by_name_but_key_paths_are_not() {
        for name in
            "passwd Password community secret_key pass api_token token api-key db_pwd".split(' ')
        {
            assert_eq!(mask(name, "x", false), MASK, "{name}");
        }
        for name in "passwd_script login identity_file token_file passive key ip".split(' ') {
            assert_eq!(mask(name, "x", false), "x", "{name}");
        }
        assert_eq!(mask("token", "3000", false), "3000");
        assert_eq!(mask("master_ssl_key", "/etc/key", false), "/etc/key");
        assert_eq!(mask("pin", "1234", true), MASK);
    }

    #[test]
    fn secrets_inside_values_are_found_by_their_shape() {
        for (value, masked) in [
            ("postgres://user:pw@db/x", "postgres://user:******@db/x"),
            ("postgres://user:12/xY@db", "postgres://user:******@db"),
            ("https://user:/xY@db", "https://user:******@db"),
            ("postgres://user:p@s/s#wö@db:5432/x", "postgres://user:******@db:5432/x"),
            ("redis://:pw@db", "redis://:******@db"),
            ("https://t0ken@git/x", "https://******@git/x"),
            ("https://h/x?a=1&token=t&b=2", "https://h/x?a=1&token=******&b=2"),
            ("https://h/x?key=k&sig=s", "https://h/x?key=******&sig=******"),
            ("https://h/bot1234567:AAHdqTcvCH1vGWJxfSe/send", "https://h/******/send"),
            ("https://hooks.example.org/T1/B2/x", "https://hooks.example.org/******"),
            ("username=a,password=p,q,vers=3", "username=a,password=******,vers=3"),
            ("host=db password='a b' user=c", "host=db password='******' user=c"),
            ("host=db password = pw", "host=db password = ******"),
            ("Server=s;Pwd=pw;Uid=u", "Server=s;Pwd=******;Uid=u"),
            ("run --password pw --db-pass=pw", "run --password ****** --db-pass=******"),
            ("mysql -u root -ppw", "mysql -u root -p******"),
            (
                "curl -u a:pw -H 'Authorization: Bearer t' x",
                "curl -u ****** -H 'Authorization: ******' x",
            ),
            (r#"{"api_key": "k", "a": "b"}"#, r#"{"api_key": "******", "a": "b"}"#),
            ("-----BEGIN PRIVATE KEY-----\nabc", MASK),
        ] {
            assert_eq!(mask("options", value, false), masked);
            assert_eq!(mask("options", masked, false), masked);
        }
        assert_eq!(
            mask("recipient", "https://a:pw@chat/r?x", false),
            "https://a:******@chat/******"
        );
    }

    #[test]
    fn ordinary_values_stay() {
        for value in [
            "http://web:8080/status?auto",
            "http://web:8080/users/a@example.org",
            "qemu+ssh://root@host/system",
            "rw,noatime,vers=3",
            "sshd -p22 --password-file /etc/pw",
            "ssh --no-password --verbose",
            "secrets: target-role=Stopped (was Started)",
            "admin@example.org",
        ] {
            assert_eq!(mask("options", value, false), value);
        }
    }

    #[test]
    fn changes_that_an_older_version_logged_are_masked() {
        for (line, masked) in [
            (
                "v: api_token=N EW (was O LD); v: a=1\n",
                "v: api_token=****** (was ******); v: a=1\n",
            ),
            ("v: api_token removed (was OLD)", "v: api_token removed (was ******)"),
            ("recipient r: value=https://chat/abc", "recipient r: value=https://chat/******"),
            ("v: url=postgres://user:a-long-passw…", "v: url=postgres://user:******"),
        ] {
            assert_eq!(mask_text(line), masked);
        }
    }

    #[test]
    fn known_secrets_are_masked_without_their_names() {
        let mut scrubber = Scrubber::default();
        scrubber.learn("pin", "in", true);
        scrubber.learn("url", "db://a:s3cret-1@db", false);
        scrubber.learn("password", "s3cret", false);
        scrubber.learn("user", "admin", false);
        assert_eq!(
            scrubber.scrub("admin: in, xs3cret, s3cret-1"),
            "admin: ******, x******, ******"
        );
    }

    #[test]
    fn no_text_causes_a_panic() {
        let pieces = [
            "pass", "=", ":", "://", "@", " ", "'", "\"", "ö", "--", "-p", "/", "?", ",", "hook",
            "http", " (was ", ")", "curl", "…", "\\",
        ];
        let mut state = 1_usize;
        for _ in 0..20_000 {
            let mut next = || {
                state = state.wrapping_mul(1_103_515_245).wrapping_add(12_345);
                pieces[(state >> 16) % pieces.len()]
            };
            let text: String = (0..9).map(|_| next()).collect();
            assert!(!mask_text(&text).is_empty());
        }
    }
}

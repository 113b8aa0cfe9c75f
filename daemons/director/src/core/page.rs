//! The pages of an HTTP check, and the requirements for their responses.

use std::fmt;

use super::words::quoted_words;

/// One request of an HTTP health check. Unset options default to the load balancer's settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Page {
    /// The path with its leading slash.
    pub path: String,
    /// `true` if the request uses HTTPS.
    pub tls: bool,
    /// The virtual host name.
    pub host: Option<String>,
    /// The accepted status codes.
    pub status: Option<Status>,
    /// The MD5 sum of the body, in lower case.
    pub digest: Option<String>,
    /// A regular expression that the body must match.
    pub expect: Option<String>,
    /// `true` if redirects are followed. The requirements then apply to the last response.
    pub follows: bool,
}

impl Page {
    /// Parses a list of pages, each followed by its options:
    /// `http:/a status=200 http:/b expect='all well'`.
    pub(super) fn parse_list(text: &str) -> Result<Vec<Self>, String> {
        // Split the text only if it contains whitespace. Otherwise it is a single path without
        // options, in which quotes are literal characters.
        let is_list = text.contains(char::is_whitespace);
        let words = if is_list { quoted_words(text)? } else { vec![text.to_owned()] };
        let mut pages: Vec<Self> = Vec::new();
        for word in &words {
            let (scheme, rest) = word.split_once(':').unwrap_or((word, ""));
            match (word.split_once('='), pages.last_mut()) {
                _ if matches!(scheme, "http" | "https") => pages.push(Self::new(scheme, rest)?),
                (Some(("status", value)), Some(page)) => page.status = Some(Status::parse(value)?),
                (Some(("digest", value)), Some(page)) => page.digest = Some(digest(value)?),
                (Some(("expect", value)), Some(page)) => page.expect = Some(pattern(value)?),
                (Some(("virtualhost", value)), Some(page)) => {
                    page.host = Some(virtual_host(value)?)
                }
                (Some(("follow", value)), Some(page)) => {
                    page.follows = model::read_boolean(value)
                        .ok_or_else(|| format!("'{word}' is neither yes nor no"))?;
                }
                _ => {
                    return Err(format!(
                        "'{word}' is neither a page nor an option (status=, digest=, expect=, \
                         virtualhost=, follow=); write a space in a path as %20"
                    ));
                }
            }
        }
        Ok(pages)
    }

    fn new(scheme: &str, path: &str) -> Result<Self, String> {
        let url =
            path.strip_prefix("http:").or_else(|| path.strip_prefix("https:")).unwrap_or(path);
        if url.starts_with("//") {
            let host = url.trim_start_matches('/').split('/').next().unwrap_or_default();
            return Err(format!(
                "'{scheme}:{path}' must not contain a host, because the check goes to each server; \
                 write {scheme}:/path and virtualhost={host}"
            ));
        }
        if path.chars().any(|letter| letter.is_whitespace() || letter.is_control()) {
            return Err(format!("the path in '{scheme}:{path}' contains a space; write it as %20"));
        }
        let slash = if path.starts_with('/') { "" } else { "/" };
        Ok(Self { path: format!("{slash}{path}"), tls: scheme == "https", ..Self::default() })
    }
}

impl fmt::Display for Page {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", if self.tls { "https" } else { "http" }, self.path)
    }
}

/// Parses the value of `digest=`.
pub(super) fn digest(text: &str) -> Result<String, String> {
    let is_sum = text.len() == 32 && text.bytes().all(|b| b.is_ascii_hexdigit());
    let wrong = || format!("'{text}' is not an MD5 sum of 32 hexadecimal digits");
    is_sum.then(|| text.to_ascii_lowercase()).ok_or_else(wrong)
}

/// Validates the value of `expect=`.
pub(super) fn pattern(text: &str) -> Result<String, String> {
    match regex::bytes::Regex::new(text) {
        Ok(_) => Ok(text.to_owned()),
        Err(_) => Err(format!("'{text}' is not a valid regular expression")),
    }
}

/// Validates the value of `virtualhost=`.
pub(super) fn virtual_host(text: &str) -> Result<String, String> {
    let is_clean = text.bytes().all(|b| b.is_ascii_graphic());
    is_clean.then(|| text.to_owned()).ok_or_else(|| format!("'{text}' is not a valid host name"))
}

/// The status that an HTTP response must have.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// Any code from 200 to 399.
    Good,
    /// Any code.
    Any,
    /// Any code in one of these inclusive ranges.
    Within(Vec<(u16, u16)>),
}

impl Status {
    /// Parses `any`, or codes and ranges such as `200-299,401`.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if text == "any" {
            return Ok(Self::Any);
        }
        let code = |text: &str| text.parse().ok().filter(|code| (100..600).contains(code));
        let ranges = text.split(',').map(|range| {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            code(first.trim()).zip(code(last.trim())).filter(|(first, last)| first <= last)
        });
        let wrong = || {
            format!("'{text}' is not an HTTP status; write a value such as 200, 200-299,401 or any")
        };
        ranges.collect::<Option<_>>().map(Self::Within).ok_or_else(wrong)
    }

    /// Returns an error if the status code is not accepted.
    pub(crate) fn check(&self, code: u16) -> Result<(), String> {
        match self {
            Self::Good if !(200..400).contains(&code) => Err(format!("the HTTP status is {code}")),
            Self::Within(ranges) if !ranges.iter().any(|(a, z)| (*a..=*z).contains(&code)) => {
                let text =
                    |(a, z): &(u16, u16)| if a == z { a.to_string() } else { format!("{a}-{z}") };
                let wanted: Vec<String> = ranges.iter().map(text).collect();
                Err(format!("the HTTP status is {code} instead of {}", wanted.join(",")))
            }
            Self::Good | Self::Any | Self::Within(_) => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_is_a_list_of_codes_and_ranges() {
        let status = Status::parse("200-204,401").unwrap();
        let accepted: Vec<u16> = (100..600).filter(|code| status.check(*code).is_ok()).collect();
        assert_eq!(accepted, [200, 201, 202, 203, 204, 401]);
        assert_eq!(status.check(302), Err("the HTTP status is 302 instead of 200-204,401".into()));
        for text in ["", "299-200", "200,", "200-", "200-600", "2xx"] {
            assert!(Status::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn options_belong_to_the_page_before_them() {
        let pages = Page::parse_list(r"http:/a?b=c status=204 https:/d expect='\d e'").unwrap();
        assert_eq!((pages[0].path.as_str(), &pages[0].expect), ("/a?b=c", &None));
        assert_eq!((pages[1].expect.as_deref(), &pages[1].status), (Some(r"\d e"), &None));
        assert_eq!(Page::parse_list("http:/it's").unwrap()[0].path, "/it's");
    }
}

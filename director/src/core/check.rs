//! What is asked of a real server to know that it is well.

use std::fmt;
use std::net::IpAddr;

use super::{DnsQuery, Page, Program, Protocol, Status};

/// A kind of check.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    /// It takes a connection.
    Tcp,
    /// It serves each of these pages.
    Http(Vec<Page>),
    /// It greets as a mail server.
    Smtp,
    /// It knows this name.
    Dns(DnsQuery),
    /// It does not refuse a datagram.
    Udp,
    /// It answers an echo request.
    Ping,
    /// This program succeeds.
    Command(Box<Program>),
    /// It is not checked, and always counts as well.
    Unchecked,
}

impl Check {
    /// Reads a check as it is written in a parameter.
    ///
    /// # Errors
    /// It is none; the text lists them.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (kind, rest) = text.split_once(':').unwrap_or((text, ""));
        Ok(match kind {
            "tcp" if rest.is_empty() => Self::Tcp,
            "http" | "https" => Self::Http(Page::parse_list(text)?),
            "smtp" if rest.is_empty() => Self::Smtp,
            "dns" => Self::Dns(DnsQuery::parse(rest)?),
            "udp" if rest.is_empty() => Self::Udp,
            "ping" if rest.is_empty() => Self::Ping,
            "command" if !rest.trim().is_empty() => Self::Command(Program::shell(rest).into()),
            "exec" if !rest.is_empty() => Self::Command(Program::parse(text)?.into()),
            "command" => return Err("`command:` needs a command line behind it".to_owned()),
            "none" if rest.is_empty() => Self::Unchecked,
            _ => {
                return Err(format!(
                    "`{text}` is no check; there are tcp, http:/path, https:/path, smtp, dns:NAME, udp, ping, \
                     command:LINE, exec:PROGRAM and none"
                ));
            }
        })
    }

    /// Returns the check of a server for which none was chosen.
    pub(super) fn usual(protocol: Protocol, port: Option<u16>) -> Self {
        match protocol {
            Protocol::Tcp if port.is_some() => Self::Tcp,
            Protocol::Udp if port.is_some() => Self::Udp,
            Protocol::Tcp | Protocol::Udp | Protocol::Sctp => Self::Ping,
        }
    }

    /// Tells whether there must be a port.
    pub(super) fn needs_port(&self) -> bool {
        match self {
            Self::Tcp | Self::Http(_) | Self::Smtp | Self::Dns(_) | Self::Udp => true,
            Self::Ping | Self::Command(_) | Self::Unchecked => false,
        }
    }
}

/// Names a check in messages, without its options.
impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp => f.write_str("tcp"),
            Self::Http(pages) => {
                f.write_str(&pages.iter().map(Page::to_string).collect::<Vec<_>>().join(" "))
            }
            Self::Smtp => f.write_str("smtp"),
            Self::Dns(query) => write!(f, "dns:{}", query.name),
            Self::Udp => f.write_str("udp"),
            Self::Ping => f.write_str("ping"),
            Self::Command(program) => write!(f, "command:{}", program.name()),
            Self::Unchecked => f.write_str("none"),
        }
    }
}

/// One check of one server. Virtual servers with the same real server share it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Probe {
    /// The server's address.
    pub ip: IpAddr,
    /// The port that is asked.
    pub port: Option<u16>,
    /// What is asked.
    pub check: Check,
    /// The name of the site that is asked for.
    pub host: Option<String>,
    /// What the answer must contain, as a regular expression.
    pub expect: Option<String>,
    /// The status that an HTTP answer must have.
    pub status: Status,
    /// The MD5 sum that the body of an HTTP answer must have, in lower case.
    pub digest: Option<String>,
    /// Whether the exit status of a command sets the server's weight.
    pub is_dynamic: bool,
}

/// How a check ended: with the weight that the server wants, if the check tells one, or with the reason why the server
/// is not well.
pub type Answer = Result<Option<u32>, String>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_is_read_as_it_is_written() {
        for text in ["tcp", "http:/health?a=b", "https:/", "smtp", "dns:example.org", "udp", "ping"]
            .into_iter()
            .chain(["command:/bin/ask --host %h", "none"])
        {
            assert_eq!(Check::parse(text).map(|check| check.to_string()), Ok(text.to_owned()));
        }
        assert_eq!(Check::parse("http"), Check::parse("http:/"));
    }

    #[test]
    fn what_is_no_check_is_refused_with_the_ones_there_are() {
        for text in ["", "telnet", "tcp:80", "dns:", "dns:a..b", "http:/a b", "command: "] {
            assert!(Check::parse(text).is_err(), "{text}");
        }
        assert!(Check::parse("htpp:/").unwrap_err().contains("http:/path"));
        assert!(Check::parse("http://a.org/up").unwrap_err().contains("virtualhost=a.org"));
        assert!(Check::parse("http:/go?to=http://a.org/").is_ok());
    }
}

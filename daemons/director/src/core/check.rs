//! The definitions of health checks for real servers.

use std::fmt;
use std::net::IpAddr;

use super::{DnsQuery, Page, Program, Protocol, Status};

/// A kind of health check.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    /// The server must accept a TCP connection.
    Tcp,
    /// The server must serve each of these pages.
    Http(Vec<Page>),
    /// The server must send an SMTP greeting and accept `EHLO`.
    Smtp,
    /// The server must respond to this DNS query without an error.
    Dns(DnsQuery),
    /// The server must not refuse a UDP datagram.
    Udp,
    /// The server must reply to an ICMP echo request.
    Ping,
    /// This program must exit successfully.
    Command(Box<Program>),
    /// The server is not checked and always counts as healthy.
    Unchecked,
}

impl Check {
    /// Parses the value of a `check` parameter.
    ///
    /// # Errors
    /// Returns an error if the text is not a valid check. For an unknown kind, the message lists
    /// the valid ones.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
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
            "command" => return Err("`command:` must be followed by a command line".to_owned()),
            "none" if rest.is_empty() => Self::Unchecked,
            _ => {
                return Err(format!(
                    "unknown check '{text}'; use tcp, http:/path, https:/path, smtp, dns:NAME, \
                     udp, ping, command:LINE, exec:PROGRAM or none"
                ));
            }
        })
    }

    /// Returns the default check for a protocol and port.
    pub(super) fn default_for(protocol: Protocol, port: Option<u16>) -> Self {
        match protocol {
            Protocol::Tcp if port.is_some() => Self::Tcp,
            Protocol::Udp if port.is_some() => Self::Udp,
            Protocol::Tcp | Protocol::Udp | Protocol::Sctp => Self::Ping,
        }
    }

    /// Returns `true` if this kind of health check needs a port number.
    pub(super) fn needs_port(&self) -> bool {
        match self {
            Self::Tcp | Self::Http(_) | Self::Smtp | Self::Dns(_) | Self::Udp => true,
            Self::Ping | Self::Command(_) | Self::Unchecked => false,
        }
    }
}

/// Formats a check for messages, without its options.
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

/// A health check of one real server. Virtual servers that use the same real server share it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Probe {
    pub ip: IpAddr,
    /// The port to check.
    pub port: Option<u16>,
    pub check: Check,
    /// The virtual host name for HTTP requests.
    pub host: Option<String>,
    /// A regular expression that the response must match.
    pub expect: Option<String>,
    /// The accepted HTTP status codes.
    pub status: Status,
    /// The required MD5 sum of the HTTP response body, in lower case.
    pub digest: Option<String>,
    /// `true` if the exit status of a command check sets the server's weight.
    pub is_dynamic: bool,
}

/// The result of a health check: the server's dynamic weight, if any, or the reason for the
/// failure.
pub type CheckOutcome = Result<Option<u32>, String>;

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
    fn an_invalid_check_is_refused_with_a_hint() {
        for text in ["", "telnet", "tcp:80", "dns:", "dns:a..b", "http:/a b", "command: "] {
            assert!(Check::parse(text).is_err(), "{text}");
        }
        assert!(Check::parse("htpp:/").unwrap_err().contains("http:/path"));
        assert!(Check::parse("http://a.org/up").unwrap_err().contains("virtualhost=a.org"));
        assert!(Check::parse("http:/go?to=http://a.org/").is_ok());
    }
}

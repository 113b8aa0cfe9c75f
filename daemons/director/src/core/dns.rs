//! The query of a DNS check.

use std::net::IpAddr;

/// The record types that can be queried, with their numbers.
const TYPES: [(&str, u16); 9] = [
    ("A", 1),
    ("NS", 2),
    ("CNAME", 5),
    ("SOA", 6),
    ("PTR", 12),
    ("MX", 15),
    ("TXT", 16),
    ("AAAA", 28),
    ("SRV", 33),
];

/// The query that a DNS check sends.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DnsQuery {
    /// The name that is looked up.
    pub name: String,
    /// The number of the record type.
    pub record_type: u16,
    /// `true` if the query uses TCP instead of UDP.
    pub is_tcp: bool,
}

impl DnsQuery {
    /// Parses `NAME [type=TYPE] [protocol=tcp]`. If `NAME` is an IP address, the query is a reverse
    /// lookup.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut words = text.split_whitespace();
        let name = words.next().unwrap_or_default();
        let (name, record_type) = match name.parse() {
            Ok(ip) => (reverse_name(ip), record_type("PTR")?),
            Err(_) if is_name(name) => (name.to_owned(), record_type("A")?),
            Err(_) => {
                return Err(format!(
                    "'dns:{text}' needs a valid name to look up, as in dns:example.org"
                ));
            }
        };
        let mut query = Self { name, record_type, is_tcp: false };
        for word in words {
            match word.split_once('=') {
                Some(("type", name)) => query.record_type = self::record_type(name)?,
                Some(("protocol", name @ ("tcp" | "udp"))) => query.is_tcp = name == "tcp",
                _ => {
                    return Err(format!(
                        "unknown option '{word}' of a DNS check; use type=TYPE or protocol=tcp"
                    ));
                }
            }
        }
        Ok(query)
    }
}

fn record_type(name: &str) -> Result<u16, String> {
    let known = TYPES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
    let wrong = || {
        format!("type={name} is not valid; use one of {}", TYPES.map(|(name, _)| name).join(", "))
    };
    known.map(|(_, number)| *number).ok_or_else(wrong)
}

/// Returns `true` if `text` is a valid DNS name, with ASCII labels of at most 63 bytes.
fn is_name(text: &str) -> bool {
    let labels = text.strip_suffix('.').unwrap_or(text);
    text == "."
        || (text.len() < 254
            && labels.split('.').all(|label| (1..64).contains(&label.len()) && label.is_ascii()))
}

fn reverse_name(ip: IpAddr) -> String {
    match ip {
        IpAddr::V4(ip) => {
            let [a, b, c, d] = ip.octets();
            format!("{d}.{c}.{b}.{a}.in-addr.arpa")
        }
        IpAddr::V6(ip) => {
            let digits = format!("{:032x}", ip.to_bits());
            digits.chars().rev().flat_map(|digit| [digit, '.']).chain("ip6.arpa".chars()).collect()
        }
    }
}

//! The parts of the syntax of `pcs` that actions share with the command line.

pub use model::shell::quote;
use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination};
use pcs::nvset::Pairs;
use pcs::stonith::level::Target;

/// Renamed options, as `(old name, new name)`.
const RENAMED: [(&str, &str); 1] = [("masters", "promoted-max")];

/// An error in the text of a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SyntaxError {
    #[error("missing key in '{0}' option")]
    MissingKey(String),
    #[error("missing value of '{0}' option")]
    MissingValue(String),
    #[error("'{kind}' is not an allowed type for '{text}', use attrib, node, regexp")]
    TargetKind { kind: String, text: String },
    #[error("Invalid port number '{0}', use 1..65535")]
    Port(String),
    #[error("Empty address set for a host, an address cannot be empty")]
    EmptyAddress,
}

/// Normalizes the case of `role` and `on-fail` values, and replaces deprecated role and option
/// names with the current ones. Returns a warning for each deprecated name.
pub fn modernise(pairs: &mut Pairs) -> Vec<String> {
    let mut warnings = Vec::new();
    let named = |pairs: &Pairs, name: &str| pairs.iter().any(|(known, _)| known == name);
    for (old, today) in RENAMED {
        if named(pairs, old) && !named(pairs, today) {
            warnings.push(format!("the option '{old}' is called '{today}' now"));
            for (name, _) in pairs.iter_mut().filter(|(name, _)| name == old) {
                today.clone_into(name);
            }
        }
    }
    for (_, value) in pairs.iter_mut().filter(|(name, _)| name == "on-fail") {
        *value = value.to_lowercase();
    }
    for (_, value) in pairs.iter_mut().filter(|(name, _)| name == "role") {
        let (today, is_old) = pcs::constraint::role(value);
        if is_old {
            warnings.push(format!("the role '{value}' is called '{today}' now"));
        }
        *value = today;
    }
    warnings
}

/// Parses the target of a fencing level: `node1`, `%node1`, `node%node1`, `regexp%db.*` or
/// `attrib%rack=r1`.
pub fn level_target(text: &str) -> Result<Target, SyntaxError> {
    match text.split_once('%') {
        None => Ok(Target::Node(text.to_owned())),
        Some(("node" | "", name)) => Ok(Target::Node(name.to_owned())),
        Some(("regexp", pattern)) => Ok(Target::Pattern(pattern.to_owned())),
        Some(("attrib", attribute)) => match attribute.split_once('=') {
            Some(("", _)) => Err(SyntaxError::MissingKey(attribute.to_owned())),
            Some((name, value)) => Ok(Target::Attribute(name.to_owned(), value.to_owned())),
            None => Err(SyntaxError::MissingValue(attribute.to_owned())),
        },
        Some((kind, _)) => {
            Err(SyntaxError::TargetKind { kind: kind.to_owned(), text: text.to_owned() })
        }
    }
}

/// Parses the address of a host's pcsd: `ADDRESS`, `ADDRESS:PORT` or `[ADDRESS]:PORT`.
pub fn destination(text: &str) -> Result<Destination, SyntaxError> {
    let port = |port: &str| match port.parse::<u16>() {
        Ok(number) if number > 0 => Ok(number),
        _ => Err(SyntaxError::Port(port.to_owned())),
    };
    if let Some((address, rest)) = text.strip_prefix('[').and_then(|text| text.split_once(']')) {
        let port = match rest.strip_prefix(':') {
            Some(number) => port(number)?,
            None => DEFAULT_PORT,
        };
        return Ok(Destination { addr: address.to_owned(), port });
    }
    // Text with more than one colon is an IPv6 address without a port.
    match text.split_once(':') {
        Some((address, number)) if !number.contains(':') => {
            Ok(Destination { addr: address.to_owned(), port: port(number)? })
        }
        _ if text.is_empty() => Err(SyntaxError::EmptyAddress),
        _ => Ok(Destination { addr: text.to_owned(), port: DEFAULT_PORT }),
    }
}

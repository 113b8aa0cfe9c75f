//! The messages about booth.

use serde::Serialize;

use crate::text::{plural, quoted};

/// The valid options of a ticket.
pub(crate) const TICKET_OPTIONS: [&str; 9] = [
    "acquire-after",
    "attr-prereq",
    "before-acquire-handler",
    "expire",
    "mode",
    "renewal-freq",
    "retries",
    "timeout",
    "weights",
];

fn seconds(ms: u128) -> String {
    if ms.is_multiple_of(1_000) { format!("{} s", ms / 1_000) } else { format!("{ms} ms") }
}

/// Error and warning messages about booth.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "code", content = "payload", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum BoothMessage {
    #[error("lack of sites for booth configuration (need 2 at least): sites {}", if .sites.is_empty() { "missing".to_owned() } else { quoted(.sites) })]
    LackOfSites { sites: Vec<String> },
    #[error("odd number of peers is required (entered {number} peers)")]
    EvenPeers { number: usize },
    #[error("duplicate address for booth configuration: {}", quoted(.addresses))]
    AddressDuplication { addresses: Vec<String> },
    #[error(
        "booth ticket name '{name}' is not valid, use up to 63 alphanumeric characters or dash"
    )]
    TicketNameInvalid { name: String },
    #[error("booth ticket name '{name}' already exists in configuration")]
    TicketDuplicate { name: String },
    #[error("booth ticket name '{name}' does not exist")]
    TicketDoesNotExist { name: String },
    #[error("{name} cannot be empty")]
    TicketOptionEmpty { name: String },
    #[error("invalid booth ticket {} {}, allowed options are: {}", plural(.names.len(), "option", "options"), quoted(.names), quoted(TICKET_OPTIONS))]
    TicketOptionsInvalid { names: Vec<String> },
    #[error(
        "line {line} of the booth configuration is neither 'name = value' nor a comment: '{text}'"
    )]
    UnexpectedLine { line: usize, text: String },
    #[error("line {line} of the booth configuration is too long for booth, use at most 1022 bytes")]
    LineTooLong { line: usize },
    #[error("booth does not know the option '{name}' at its place in the configuration")]
    UnexpectedOption { name: String },
    #[error("the booth configuration begins with a byte-order mark, which booth cannot read")]
    ByteOrderMark,
    #[error("'{value}' is not a valid {name} value, use {expected}")]
    TicketValueInvalid { name: String, value: String, expected: &'static str },
    #[error(
        "booth does not start with the times of ticket '{name}': timeout * (retries + 1) is {}. \
         It must be less than the {} between two renewals (renewal-freq, or half of expire). \
         Raise expire, or lower timeout or retries", seconds(*.retrying_ms), seconds(*.renewal_ms)
    )]
    RetriesExceedRenewal { name: String, retrying_ms: u128, renewal_ms: u128 },
    #[error(
        "ticket '{name}' has no acquire-after, so another site starts the services as soon as the \
         ticket expires, while this site may still be stopping them. Add the ticket with \
         acquire-after=<seconds that they need to stop>"
    )]
    NoAcquireAfter { name: String },
    #[error("booth instance '{name}' is already created as cluster resource")]
    AlreadyInCib { name: String },
    #[error("booth instance '{name}' not found in cib")]
    NotExistsInCib { name: String },
    #[error("found more than one booth instance '{name}' in cib{mark}", mark = crate::text::FORCE_MARK)]
    MultipleTimesInCib { name: String },
    #[error("Booth instance name '{name}' is not valid ('/' is not allowed)")]
    InvalidName { name: String },
}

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
    #[error("booth instance '{name}' is already created as cluster resource")]
    AlreadyInCib { name: String },
    #[error("booth instance '{name}' not found in cib")]
    NotExistsInCib { name: String },
    #[error("found more than one booth instance '{name}' in cib{mark}", mark = crate::text::FORCE_MARK)]
    MultipleTimesInCib { name: String },
    #[error("Booth instance name '{name}' is not valid ('/' is not allowed)")]
    InvalidName { name: String },
}

//! The errors of operations on booth.

use std::io;
use std::path::PathBuf;

use client::hosts::reason;
use pcs::message::BoothMessage;

use super::program::CallError;

/// An error of an operation on booth or its files.
#[derive(Debug, thiserror::Error)]
pub enum BoothError {
    #[error(transparent)]
    Invalid(#[from] BoothMessage),
    #[error(
        "Unable to read Booth configuration '{}': No such file or directory; create one with 'pcs \
         booth setup', or fetch it with 'pcs booth pull'",
        path.display()
    )]
    NotSetUp { path: PathBuf },
    #[error("Unable to read '{}': {}", path.display(), reason(error))]
    Read { path: PathBuf, error: io::Error },
    #[error("booth's user {user} cannot read '{}'", path.display())]
    ClosedToDaemon { path: PathBuf, user: String },
    #[error("Unable to write '{}': {}", path.display(), reason(error))]
    Write { path: PathBuf, error: io::Error },
    #[error("Unable to remove '{}': {}", path.display(), reason(error))]
    Remove { path: PathBuf, error: io::Error },
    /// The configuration from `origin`, a file or a host, is not valid.
    #[error("unable to parse '{origin}': {message}")]
    Syntax { origin: String, message: BoothMessage },
    #[error("the key of booth is not valid base64")]
    KeyEncoding,
    #[error(
        "booth's key '{}' does not exist; fetch it from a host that has it with 'pcs booth pull'",
        path.display()
    )]
    NoKey { path: PathBuf },
    #[error("{node}: booth configuration '{name}' does not exist on that host")]
    NotOnHost { node: String, name: String },
    /// A request to the pcsd of another host has failed.
    #[error("{0}")]
    Fetch(String),
    #[error(
        "booth instance '{name}' is used in a cluster resource, remove it with 'pcs booth remove \
         --name {name}' first"
    )]
    UsedByResource { name: String },
    #[error(
        "the arbitrator '{name}' runs on this host, stop it with 'pcs booth stop --name {name}' first"
    )]
    ArbitratorRuns { name: String },
    #[error(
        "this host has none of the arbitrator addresses in '{}'; a site runs booth as a resource \
         ('pcs booth create ip')",
        path.display()
    )]
    NotArbitrator { path: PathBuf },
    #[error(
        "this host is a cluster node, and systemd stops the cluster when booth's unit starts; run \
         the arbitrator on another host"
    )]
    ClusterNode,
    #[error(
        "this site holds ticket '{ticket}', so a cleanup would stop its resources while booth \
         keeps it here; run 'pcs booth ticket revoke {ticket}' first"
    )]
    TicketHeld { ticket: String },
    #[error("ticket '{ticket}' is granted to site {site}; revoke it there first")]
    GrantedElsewhere { ticket: String, site: String },
    /// The change of a ticket has reached only the nodes of a partition without quorum.
    #[error("{0}")]
    PartialChange(String),
    #[error("cannot determine local site ip, please specify site parameter")]
    NoLocalSite,
    #[error("{site} is not a site in booth's configuration; its sites are: {}", .known.join(", "))]
    UnknownSite { site: String, known: Vec<String> },
    #[error("unable to {verb} booth ticket '{ticket}' for site '{site}', reason: {error}")]
    Ticket { verb: &'static str, ticket: String, site: String, error: CallError },
    #[error("unable to obtain status of booth, reason: {0}")]
    Status(CallError),
}

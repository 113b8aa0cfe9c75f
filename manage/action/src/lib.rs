//! Every change of a cluster as one typed value, an [`Action`].
//!
//! The command line, the web page, the API, the import and remedies all build actions, and
//! `admin::Session` performs them. This crate does no I/O.
//!
//! One file defines all actions of an area: their fields, which are also their JSON form, their
//! titles, their edits of the configuration, and their `pcs` commands. The table `COMMANDS` of that
//! file gives each command's options, help, completion and parser.
//!
//! A new action needs a struct in such a file, a row in its table, and a line in `kinds.rs`. If it
//! needs more than the configuration, it also needs an arm in `admin::action::perform`.

mod acl;
mod alert;
mod booth;
mod cluster;
mod constraint;
mod definition;
mod director;
mod documents;
mod fencing;
mod kinds;
mod node;
mod quorum;
mod resource;
mod settings;
pub mod syntax;
mod tag;
#[cfg(test)]
mod tests;
pub mod title;
mod undo;
mod values;

pub use acl::AclPermission;
pub use cluster::{AddressError, NamedHost, parse_destination};
pub use constraint::{ResourceSet, parse_subject};
pub use definition::Class;
pub use documents::ImportFile;
pub use fencing::Level;
pub use kinds::*;
pub use resource::{FailureFilter, NewClone, Operation};
pub use values::{Names, Options};

/// The names that the definitions of all actions use.
mod prelude {
    pub(crate) use cib::Element;
    pub(crate) use pcs::{Environment, Failed, Message, Outcome};
    pub(crate) use schemars::JsonSchema;
    pub(crate) use serde::{Deserialize, Serialize};

    pub(crate) use crate::definition::Definition;
    pub(crate) use crate::syntax::words::{self, Sections};
    pub(crate) use crate::syntax::{Command, CommandLine, Input, Parsed, command, fail};
    pub(crate) use crate::title::{self, names};
    pub(crate) use crate::{Action, Names, Options};

    /// Begins a command of `pcs`.
    pub(crate) fn pcs(subcommand: &str) -> CommandLine {
        CommandLine::new("pcs", subcommand)
    }
}

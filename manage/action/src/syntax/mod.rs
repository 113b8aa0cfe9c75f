//! The syntax of `pcs`: from a command line to an action, and back.

mod arguments;
mod command_line;
mod input;
mod row;
mod table;
pub mod words;

pub use arguments::{ArgumentError, Arguments, with_promoted};
pub use command_line::{CommandLine, InvalidValue, quote_word};
pub use input::{Input, Note, ParseError, Parsed, fail};
pub(crate) use row::command;
pub use row::{Command, Match};
pub use table::{commands, find, long_options, parse_line};

//! The syntax of `pcs`: from a command line to an action, and back.

mod arguments;
mod command_line;
mod input;
mod table;
pub mod words;

pub use arguments::{ArgumentError, Arguments, long_options, with_promoted};
pub use command_line::{CommandLine, InvalidValue, quote_word};
pub use input::{Input, Note, ParseError, Parsed, fail};
pub use table::{Command, Match, commands, find, parse_line};
pub(crate) use table::{command, with_overrides};

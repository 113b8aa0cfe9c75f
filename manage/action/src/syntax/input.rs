//! The inputs and the errors of the parsers of commands.

use std::fmt;

use cib::Element;
use pcs::Failed;
use pcs::resource::Kind;

use super::{Arguments, words};
use crate::Options;

/// The result of a parser.
pub type Parsed<T = ()> = Result<T, ParseError>;

/// The reason why a command line describes no action.
#[derive(Debug)]
pub enum ParseError {
    /// The arguments do not fit the synopsis of this command.
    Usage { area: &'static str, command: &'static str },
    /// The command does not accept these options. With `is_hinted`, pcs 0.11 accepted more.
    Unsupported { options: Vec<&'static str>, is_hinted: bool },
    /// A check of the `pcs` crate has failed.
    Rejected(Vec<pcs::Report>, Failed),
    /// Any other error, as the message that pcs prints for it.
    Text(String),
}

impl From<Failed> for ParseError {
    fn from(cause: Failed) -> Self {
        Self::Rejected(Vec::new(), cause)
    }
}

/// Returns an error with the given message.
pub fn fail<T>(text: impl Into<String>) -> Parsed<T> {
    Err(ParseError::Text(text.into()))
}

/// A line that a parser has for the user, whether or not it succeeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    Deprecation(String),
    Hint(String),
    /// An error that precedes the usage text or another error.
    Error(String),
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Deprecation(text) => write!(f, "Deprecation Warning: {text}"),
            Self::Hint(text) => write!(f, "Hint: {text}"),
            Self::Error(text) => write!(f, "Error: {text}"),
        }
    }
}

/// All that a parser reads besides its positional arguments.
pub struct Input<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) area: &'static str,
    pub(super) command: &'static str,
    /// Reads the configuration. If that fails, performing the action reports the cause.
    pub(super) configuration: &'a mut dyn FnMut() -> Option<Element>,
    pub(super) notes: &'a mut Vec<Note>,
}

impl fmt::Debug for Input<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input").field("command", &self.command).finish_non_exhaustive()
    }
}

impl Input<'_> {
    pub(crate) fn has(&self, option: &str) -> bool {
        self.arguments.has(option)
    }

    pub(crate) fn value(&self, option: &str) -> Option<String> {
        self.arguments.value(option).map(str::to_owned)
    }

    /// Returns the command's name within its area, such as `group add`.
    pub(crate) fn command(&self) -> &'static str {
        self.command
    }

    /// Returns the kind of the resources that the command's area is about.
    pub(crate) fn kind(&self) -> Kind {
        if self.area == "stonith" { Kind::FenceDevice } else { Kind::Resource }
    }

    pub(crate) fn configuration(&mut self) -> Option<Element> {
        (self.configuration)()
    }

    /// Fails with the command's usage text.
    pub(crate) fn usage<T>(&self) -> Parsed<T> {
        self.usage_of(self.command)
    }

    /// Fails with the usage text of another command of the area.
    pub(crate) fn usage_of<T>(&self, command: &'static str) -> Parsed<T> {
        Err(ParseError::Usage { area: self.area, command })
    }

    /// Returns `words`, or fails with the usage text if there are none.
    pub(crate) fn some<'w>(&self, words: &'w [String]) -> Parsed<&'w [String]> {
        if words.is_empty() { self.usage() } else { Ok(words) }
    }

    /// Returns the first word and the rest, or fails with the usage text if there is none.
    pub(crate) fn first<'w>(&self, words: &'w [String]) -> Parsed<(String, &'w [String])> {
        self.some(words).map(|words| (words[0].clone(), &words[1..]))
    }

    /// Returns exactly `N` words, or fails with the usage text.
    pub(crate) fn exactly<const N: usize>(&self, words: &[String]) -> Parsed<[String; N]> {
        words.to_vec().try_into().or_else(|_| self.usage())
    }

    pub(crate) fn note(&mut self, note: Note) {
        self.notes.push(note);
    }

    pub(crate) fn deprecated(&mut self, text: impl Into<String>) {
        self.note(Note::Deprecation(text.into()));
    }

    /// Fails if one of `options` is given, which the command accepts only in another form.
    pub(crate) fn refuse(&self, options: &[&'static str], is_hinted: bool) -> Parsed {
        let options: Vec<_> = options.iter().copied().filter(|option| self.has(option)).collect();
        if options.is_empty() {
            Ok(())
        } else {
            Err(ParseError::Unsupported { options, is_hinted })
        }
    }

    /// Replaces deprecated names of options and roles, with a note for each.
    pub(crate) fn modernise(&mut self, mut options: Options) -> Options {
        self.notes
            .extend(crate::values::modernise(&mut options).into_iter().map(Note::Deprecation));
        options
    }

    /// Parses `name=value` words that may have deprecated names of options and roles.
    pub(crate) fn modern_options(&mut self, words: &[String]) -> Parsed<Options> {
        Ok(self.modernise(words::options(words)?))
    }

    /// Fails if one of `ids` is not of the given kind, or is a tag of such a resource. `instead`
    /// names the command of the other area that would accept it.
    pub(crate) fn require_kind(&mut self, kind: Kind, ids: &[String], instead: &str) -> Parsed {
        match self.configuration() {
            Some(cib) => words::require_kind(&cib, kind, ids, instead),
            None => Ok(()),
        }
    }

    /// Like [`Self::require_kind`], for the kind of the command's area.
    pub(crate) fn require_own_kind(&mut self, ids: &[String], instead: &str) -> Parsed {
        self.require_kind(self.kind(), ids, instead)
    }
}

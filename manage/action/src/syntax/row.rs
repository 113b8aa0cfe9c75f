//! One row of the table of commands.

use cib::Element;

use super::Arguments;
use super::input::{Input, Note, ParseError, Parsed};
use crate::Action;

type Parser = fn(&mut Input<'_>, &[String]) -> Parsed<Action>;

/// One command of `pcs`. Its synopsis is also the list of its options.
#[derive(Debug)]
pub struct Command {
    /// The top-level command, such as `resource`.
    pub area: &'static str,
    /// The names within the area, separated by `|`.
    names: &'static str,
    /// The arguments and options, as the help shows them.
    pub synopsis: &'static str,
    /// The description in the help. A command without one is not listed.
    pub summary: &'static str,
    /// The accepted options that the synopsis leaves out, in its notation.
    unlisted: &'static str,
    is_hinted: bool,
    /// The warning that every use of the command gets, if any.
    deprecation: Option<&'static str>,
    /// The number of arguments without which `pcs` does not check the options.
    arguments_min: usize,
    /// Tells from the arguments whether the line is this command. If not, it is another with the
    /// same name, or a query.
    selects: fn(&[String]) -> bool,
    parse: Parser,
}

pub(crate) const fn command(
    area: &'static str,
    names: &'static str,
    parse: Parser,
    synopsis: &'static str,
    summary: &'static str,
) -> Command {
    Command {
        area,
        names,
        synopsis,
        summary,
        unlisted: "",
        is_hinted: false,
        deprecation: None,
        arguments_min: 0,
        selects: |_| true,
        parse,
    }
}

impl Command {
    /// Accepts options that the help does not list for this command, such as `-f`.
    pub(crate) const fn also(self, unlisted: &'static str) -> Self {
        Self { unlisted, ..self }
    }

    /// Adds the hint that the syntax has changed to the refusal of an option.
    pub(crate) const fn hinted(self) -> Self {
        Self { is_hinted: true, ..self }
    }

    pub(crate) const fn deprecated(self, warning: &'static str) -> Self {
        Self { deprecation: Some(warning), ..self }
    }

    /// Checks the options only if the command has at least `arguments_min` arguments.
    pub(crate) const fn checked_from(self, arguments_min: usize) -> Self {
        Self { arguments_min, ..self }
    }

    pub(crate) const fn when(self, selects: fn(&[String]) -> bool) -> Self {
        Self { selects, ..self }
    }

    pub fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.names.split('|')
    }

    /// Returns each option, and `true` if it requires a value.
    pub(super) fn options(&self) -> impl Iterator<Item = (&'static str, bool)> + use<> {
        let words = self.synopsis.split(' ').chain(self.unlisted.split(' '));
        words.map(|word| word.trim_start_matches(['[', '('])).filter_map(|word| {
            let end = word.find(['=', '[', ']', ')']).unwrap_or(word.len());
            word.starts_with('-').then(|| (&word[..end], word[end..].starts_with('=')))
        })
    }

    /// Returns the names of this command with which `typed` begins. `words` are the same words
    /// before the replacement of synonyms.
    pub(super) fn matches(
        &'static self,
        typed: &[&str],
        words: &[String],
    ) -> impl Iterator<Item = Match> {
        self.names().filter_map(move |name| {
            let count = name.split(' ').count();
            let is_match = name.split(' ').eq(typed.iter().copied().take(count))
                && (self.selects)(&words[count..]);
            is_match.then_some(Match { command: self, name, length: count + 1 })
        })
    }

    pub(super) fn option_names(&self) -> Vec<&'static str> {
        self.options().map(|(name, _)| name).collect()
    }
}

/// The command that a line begins with.
#[derive(Clone, Copy, Debug)]
pub struct Match {
    pub command: &'static Command,
    name: &'static str,
    /// The number of words before the command's arguments.
    pub(super) length: usize,
}

impl Match {
    /// Parses the command line. `configuration` is called only if the syntax depends on it.
    pub fn parse(
        self,
        arguments: &Arguments,
        configuration: &mut dyn FnMut() -> Option<Element>,
        notes: &mut Vec<Note>,
    ) -> Parsed<Action> {
        let Command { area, is_hinted, deprecation, arguments_min, parse, .. } = *self.command;
        notes.extend(deprecation.map(|warning| Note::Deprecation(warning.to_owned())));
        let words = &arguments.words[self.length..];
        let options = arguments.unsupported(&self.command.option_names());
        if !options.is_empty() && words.len() >= arguments_min {
            return Err(ParseError::Unsupported { options, is_hinted });
        }
        let mut input = Input { arguments, area, command: self.name, configuration, notes };
        parse(&mut input, words)
    }
}

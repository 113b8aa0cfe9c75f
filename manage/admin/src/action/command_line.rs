//! Builds a `pcs` command for a shell, and refuses text that `pcs` would read as syntax.

use std::fmt;

use cib::secrets::PrivateParameters;
use model::secret;

use super::error::ActionError;
use super::kinds::Options;
use crate::syntax::quote;

/// The longest name of a host, in bytes.
const HOST_NAME_MAX: usize = 253;

/// A `pcs` command. Its text is a line for a shell, and contains no secrets.
#[derive(Debug)]
pub(super) struct CommandLine<'a> {
    program: &'static str,
    subcommand: String,
    /// The quoted positional arguments.
    words: Vec<String>,
    flags: Vec<String>,
    /// `true` if a positional argument begins with a dash, so that `--` must precede it.
    needs_separator: bool,
    /// The words that `pcs` would read as keywords at the current position.
    keywords: &'static [&'static str],
    private: &'a PrivateParameters,
    error: Option<ActionError>,
}

impl<'a> CommandLine<'a> {
    pub(super) fn new(subcommand: &str, private: &'a PrivateParameters) -> Self {
        Self {
            program: "pcs",
            subcommand: subcommand.to_owned(),
            words: Vec::new(),
            flags: Vec::new(),
            needs_separator: false,
            keywords: &[],
            private,
            error: None,
        }
    }

    pub(super) fn of_program(self, program: &'static str) -> Self {
        Self { program, ..self }
    }

    /// Sets the words that the arguments appended from now on must not equal.
    pub(super) fn reserving(self, keywords: &'static [&'static str]) -> Self {
        Self { keywords, ..self }
    }

    pub(super) fn keyword(mut self, keyword: &str) -> Self {
        self.words.push(keyword.to_owned());
        self
    }

    /// Records an error for `field` unless `is_valid` is set. Only the first error is kept.
    pub(super) fn require(mut self, is_valid: bool, field: &str, message: impl ToString) -> Self {
        if !is_valid && self.error.is_none() {
            self.error = Some(ActionError::field(field, message));
        }
        self
    }

    /// Appends free text as one argument.
    pub(super) fn text(mut self, field: &str, text: &str) -> Self {
        self.needs_separator |= text.starts_with('-');
        self.words.push(quote(&secret::mask("", text, false)));
        let is_keyword = self.keywords.contains(&text);
        let message = format_args!("'{text}' cannot be used here, because it is a keyword of pcs.");
        self.require(!is_keyword, field, message).printable(field, text)
    }

    /// Appends the name of a resource, node, role or other element.
    pub(super) fn name(self, field: &str, name: &str) -> Self {
        self.check_name(field, name).text(field, name)
    }

    pub(super) fn names<'n>(self, field: &str, all: impl IntoIterator<Item = &'n String>) -> Self {
        all.into_iter().fold(self, |command, name| command.name(field, name))
    }

    /// Appends names, of which there must be at least one.
    pub(super) fn some_names(self, field: &str, all: &[String]) -> Self {
        self.require(!all.is_empty(), field, "At least one value is required.").names(field, all)
    }

    pub(super) fn check_name(self, field: &str, name: &str) -> Self {
        let is_odd = |c: &char| c.is_whitespace() || c.is_control() || *c == '=';
        let odd = name.chars().find(is_odd).map(|c| c.escape_default().to_string());
        let character = odd.as_deref().unwrap_or_default();
        self.require(!name.is_empty(), field, "A name is required.")
            .require(!name.starts_with('-'), field, "A name cannot begin with '-'.")
            .require(odd.is_none(), field, format_args!("A name cannot contain '{character}'."))
    }

    /// Checks that `text` can be a host name or an IP address, optionally with a port.
    pub(super) fn check_host(self, field: &str, text: &str) -> Self {
        let is_valid = text.len() <= HOST_NAME_MAX
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._:[]%".contains(c));
        self.check_name(field, text).require(is_valid, field, "This is no host name or address.")
    }

    pub(super) fn hosts<'n>(self, field: &str, all: impl IntoIterator<Item = &'n String>) -> Self {
        all.into_iter()
            .fold(self, |command, host| command.check_host(field, host).text(field, host))
    }

    /// Appends `name=value`. A secret value is masked.
    pub(super) fn pair(mut self, name: &str, value: &str) -> Self {
        let shown = secret::mask(name, value, self.private.contains(name));
        let shown = if shown.is_empty() { String::new() } else { quote(&shown) };
        self.words.push(format!("{}={shown}", quote(name)));
        self.check_name(name, name).printable(name, value)
    }

    /// Appends `name=value` for each of the values.
    pub(super) fn each<'v>(self, name: &str, all: impl IntoIterator<Item = &'v String>) -> Self {
        all.into_iter().fold(self, |command, value| command.pair(name, value))
    }

    pub(super) fn pairs(self, options: &Options) -> Self {
        options.iter().fold(self, |command, (name, value)| command.pair(name, value))
    }

    /// Appends a keyword and its options, unless there are no options.
    pub(super) fn section(self, keyword: &str, options: &Options) -> Self {
        if options.is_empty() { self } else { self.keyword(keyword).pairs(options) }
    }

    /// Appends `flag` if `is_set` is `true`. The flag must be quoted already.
    pub(super) fn flag(mut self, flag: &str, is_set: bool) -> Self {
        self.flags.extend(is_set.then(|| flag.to_owned()));
        self
    }

    /// Refuses control characters, which XML cannot hold and a terminal would interpret.
    fn printable(self, field: &str, text: &str) -> Self {
        let is_printable = !text.contains(|c: char| c.is_control() && !"\t\n\r".contains(c));
        self.require(is_printable, field, "The value contains a control character.")
    }

    /// Returns the line, or the first error in its arguments.
    pub(super) fn finish(self) -> Result<String, ActionError> {
        let line = self.to_string();
        self.error.map_or(Ok(line), Err)
    }
}

impl fmt::Display for CommandLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = ["--".to_owned()];
        let parts: [&[String]; 3] = if self.needs_separator {
            [&self.flags, &separator, &self.words]
        } else {
            [&self.words, &self.flags, &[]]
        };
        write!(f, "{} {}", self.program, self.subcommand)?;
        parts.into_iter().flatten().try_for_each(|word| write!(f, " {word}"))
    }
}

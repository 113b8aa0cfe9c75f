//! Builds a command for a shell, and finds text that the program would read as syntax.

use std::fmt;

use model::secret;
use model::shell::{is_plain, quote, single_quoted};

use crate::Options;

/// The longest name of a host, in bytes.
const HOST_NAME_MAX: usize = 253;

/// A value of an action that no command can express.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct InvalidValue {
    /// The name of the action's field, or of the option.
    pub field: String,
    pub message: String,
}

/// One argument of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Word {
    text: String,
    /// For `name=value`, the name by which `model::secret` judges the value.
    option: Option<String>,
    /// `true` if the value is a secret although neither it nor its name shows that.
    is_hidden: bool,
}

impl Word {
    /// Returns the name and the value of an option whose value is or contains a secret.
    fn secret(&self) -> Option<(&str, &str)> {
        let (name, value) = self.text.split_once('=')?;
        let shows_secret = self.option.is_some() && secret::mask(name, value, false) != value;
        (self.is_hidden || shows_secret).then_some((name, value))
    }
}

/// A command. Its text is a line for a shell, with a variable in the place of each secret.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandLine {
    program: &'static str,
    subcommand: Vec<Word>,
    words: Vec<Word>,
    flags: Vec<Word>,
    /// The prefix of the names of shell variables.
    subject: String,
    /// The words that the program would read as keywords at the current position.
    keywords: &'static [&'static str],
    error: Option<InvalidValue>,
    ambiguous_word: Option<String>,
}

fn plain(text: &str) -> Word {
    Word { text: text.to_owned(), option: None, is_hidden: false }
}

impl CommandLine {
    /// Begins a command with the words of its subcommand, such as `resource create`.
    pub fn new(program: &'static str, subcommand: &str) -> Self {
        Self { program, subcommand: subcommand.split(' ').map(plain).collect(), ..Self::default() }
    }

    /// Sets the prefix for the names of the shell variables that stand for secrets.
    pub fn about(self, subject: &str) -> Self {
        Self { subject: subject.to_owned(), ..self }
    }

    /// Sets the words that the arguments appended from now on must not equal.
    pub(crate) fn reserving(self, keywords: &'static [&'static str]) -> Self {
        Self { keywords, ..self }
    }

    pub(crate) fn keyword(mut self, keyword: &str) -> Self {
        self.words.push(plain(keyword));
        self
    }

    /// Records an error for `field` unless `is_valid` is set. Only the first error is kept.
    pub(crate) fn require(mut self, is_valid: bool, field: &str, message: impl ToString) -> Self {
        if !is_valid && self.error.is_none() {
            self.error =
                Some(InvalidValue { field: field.to_owned(), message: message.to_string() });
        }
        self
    }

    /// Like [`Self::require`], for a word that the program would otherwise read as syntax.
    pub(crate) fn require_clear(
        mut self,
        is_clear: bool,
        (field, word): (&str, &str),
        message: impl ToString,
    ) -> Self {
        if !is_clear {
            self.ambiguous_word.get_or_insert_with(|| word.to_owned());
        }
        self.require(is_clear, field, message)
    }

    /// Appends free text as one argument.
    pub(crate) fn text(self, field: &str, text: &str) -> Self {
        let is_clear = !self.keywords.contains(&text);
        let message = format_args!("'{text}' cannot be used here, because it is a keyword of pcs.");
        self.keyword(text).require_clear(is_clear, (field, text), message).printable(field, text)
    }

    pub(crate) fn texts<'t>(self, field: &str, all: impl IntoIterator<Item = &'t String>) -> Self {
        all.into_iter().fold(self, |line, text| line.text(field, text))
    }

    /// Appends the name of a resource, node, role or other element.
    pub(crate) fn name(self, field: &str, name: &str) -> Self {
        self.check_name(field, name).text(field, name)
    }

    pub(crate) fn names<'n>(self, field: &str, all: impl IntoIterator<Item = &'n String>) -> Self {
        all.into_iter().fold(self, |line, name| line.name(field, name))
    }

    /// Appends names, of which there must be at least one.
    pub(crate) fn some_names(self, field: &str, all: &[String]) -> Self {
        self.require(!all.is_empty(), field, "At least one value is required.").names(field, all)
    }

    /// Like [`Self::some_names`], for a command that refuses a repeated name.
    pub(crate) fn distinct_names(self, field: &str, all: &[String]) -> Self {
        let is_distinct = all.iter().collect::<std::collections::BTreeSet<_>>().len() == all.len();
        self.some_names(field, all).require(is_distinct, field, "A name is given twice.")
    }

    /// Appends a keyword and names, unless there are no names.
    pub(crate) fn list(self, keyword: &str, field: &str, all: &[String]) -> Self {
        if all.is_empty() { self } else { self.keyword(keyword).names(field, all) }
    }

    pub(crate) fn check_name(self, field: &str, name: &str) -> Self {
        let is_odd = |c: &char| c.is_whitespace() || c.is_control();
        let odd = name.chars().find(is_odd).map(|c| c.escape_default().to_string());
        let character = odd.as_deref().unwrap_or_default();
        self.require(!name.is_empty(), field, "A name is required.")
            .require_clear(!name.starts_with('-'), (field, name), "A name cannot begin with '-'.")
            .require_clear(!name.contains('='), (field, name), "A name cannot contain '='.")
            .require(odd.is_none(), field, format_args!("A name cannot contain '{character}'."))
    }

    /// Checks that `text` can be a host name or an IP address, optionally with a port.
    pub(crate) fn check_host(self, field: &str, text: &str) -> Self {
        let is_valid = text.len() <= HOST_NAME_MAX
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._:[]%".contains(c));
        let message = "This is not a valid host name or address.";
        self.check_name(field, text).require(is_valid, field, message)
    }

    pub(crate) fn hosts<'n>(self, field: &str, all: impl IntoIterator<Item = &'n String>) -> Self {
        all.into_iter().fold(self, |line, host| line.check_host(field, host).text(field, host))
    }

    /// Appends `addr=ADDRESS` for each address of a host.
    pub(crate) fn addresses(self, field: &str, all: &[String]) -> Self {
        all.iter().fold(self, |line, one| line.check_host(field, one).pair("addr", one))
    }

    /// Appends `name=value`.
    pub(crate) fn pair(self, name: &str, value: &str) -> Self {
        self.pair_of_kind(name, name, value)
    }

    /// Appends `name=value`, and masks the value as that of an option named `kind`.
    pub(crate) fn pair_of_kind(mut self, name: &str, kind: &str, value: &str) -> Self {
        let option = Some(kind.to_owned());
        self.words.push(Word { text: format!("{name}={value}"), option, is_hidden: false });
        self.check_name(name, name).printable(name, value)
    }

    /// Appends `name=value` for each of the values.
    pub(crate) fn each<'v>(self, name: &str, all: impl IntoIterator<Item = &'v String>) -> Self {
        all.into_iter().fold(self, |line, value| line.pair(name, value))
    }

    pub(crate) fn pairs(self, options: &[(String, String)]) -> Self {
        options.iter().fold(self, |line, (name, value)| line.pair(name, value))
    }

    /// Appends options, of which there must be at least one.
    pub(crate) fn some_pairs(self, field: &str, options: &Options) -> Self {
        self.require(!options.is_empty(), field, "At least one option is required.").pairs(options)
    }

    /// Appends options, none of which may have a name that the command gives another meaning.
    pub(crate) fn pairs_except(self, reserved: &[&str], options: &Options) -> Self {
        let check = |line: Self, name: &&str| {
            let message = format_args!("'{name}' cannot be given as an option here.");
            line.require(options.get(name).is_none(), name, message)
        };
        reserved.iter().fold(self, check).pairs(options)
    }

    /// Appends a keyword and its options, unless there are no options.
    pub(crate) fn section(self, keyword: &str, options: &[(String, String)]) -> Self {
        if options.is_empty() { self } else { self.keyword(keyword).pairs(options) }
    }

    /// Appends `flag` if `is_set` is `true`, unless the line has it already.
    pub fn flag(mut self, flag: &str, is_set: bool) -> Self {
        let is_new = self.flags.iter().all(|known| known.text != flag);
        self.flags.extend((is_set && is_new).then(|| plain(flag)));
        self
    }

    /// Appends `--flag=NAME` or `-f NAME` if there is a name.
    pub(crate) fn valued(mut self, flag: &str, field: &str, name: Option<&String>) -> Self {
        let Some(name) = name else { return self };
        match flag.starts_with("--") {
            true => self.flags.push(plain(&format!("{flag}={name}"))),
            false => self.flags.extend([plain(flag), plain(name)]),
        }
        self.check_name(field, name)
    }

    /// Appends `flag=XML`. If the element contains a secret, the variable `name` stands for it.
    pub fn xml(mut self, flag: &str, element: &cib::Element, text: &str) -> Self {
        let is_hidden = element.descendants().any(|pair| {
            let value = pair.get("value").unwrap_or_default();
            secret::mask(pair.get("name").unwrap_or_default(), value, false) != value
        });
        let option = is_hidden.then(|| element.id().unwrap_or_default().to_owned());
        self.flags.push(Word { text: format!("{flag}={text}"), option, is_hidden });
        self
    }

    /// Treats the value of each `name=value` as a secret if `is_private` accepts the name.
    pub fn hiding(mut self, is_private: impl Fn(&str) -> bool) -> Self {
        for word in self.words.iter_mut().chain(&mut self.flags) {
            let parts = word.text.split_once('=');
            word.is_hidden |=
                parts.is_some_and(|(name, value)| !value.is_empty() && is_private(name));
        }
        self
    }

    /// Refuses control characters, which XML cannot hold and a terminal would interpret.
    fn printable(self, field: &str, text: &str) -> Self {
        let is_printable = !text.contains(|c: char| c.is_control() && !"\t\n\r".contains(c));
        self.require(is_printable, field, "The value contains a control character.")
    }

    /// Returns the first value that is malformed, or that the program would read as syntax.
    pub fn error(&self) -> Option<&InvalidValue> {
        self.error.as_ref()
    }

    /// Returns the first name that the program would read as a keyword or an option. If there is
    /// one, the printed command does not have the intended effect.
    pub fn ambiguous_word(&self) -> Option<&str> {
        self.ambiguous_word.as_deref()
    }

    /// Returns the subcommand and the positional arguments.
    pub(super) fn positional(&self) -> Vec<String> {
        self.subcommand.iter().chain(&self.words).map(|word| word.text.clone()).collect()
    }

    /// Returns all arguments in their order. `--` precedes positional arguments that need it.
    fn ordered(&self) -> Vec<Word> {
        let separator = [plain("--")];
        match self.words.iter().any(|word| word.text.starts_with('-')) {
            true => [&self.subcommand[..], &self.flags, &separator, &self.words].concat(),
            false => [&self.subcommand[..], &self.words, &self.flags].concat(),
        }
    }

    /// Returns the program and its arguments, including secrets.
    pub fn to_words(&self) -> Vec<String> {
        let arguments = self.ordered().into_iter().map(|word| word.text);
        std::iter::once(self.program.to_owned()).chain(arguments).collect()
    }

    /// Returns each argument, with the shell variable for its value if that is a secret.
    fn with_variables(&self) -> Vec<(Word, Option<String>)> {
        let mut all: Vec<(Word, Option<String>)> = Vec::new();
        let start = if self.subject.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
        for word in self.ordered() {
            let variable = word.secret().and_then(|(name, _)| {
                let id = word.option.as_deref().filter(|_| name.starts_with('-'));
                let name = id.unwrap_or(name.trim_start_matches('-'));
                let name = format!("{start}{}_{name}", self.subject)
                    .replace(|c: char| !c.is_ascii_alphanumeric(), "_");
                let numbered = (2..).map(|number| format!("{name}_{number}"));
                let is_free = |free: &String| all.iter().all(|(_, one)| one.as_ref() != Some(free));
                std::iter::once(name.clone()).chain(numbered).find(is_free)
            });
            all.push((word, variable));
        }
        all
    }

    /// Returns each shell variable of the command with its secret value.
    pub fn secrets(&self) -> Vec<(String, String)> {
        let secret = |(word, variable): (Word, Option<String>)| {
            Some((variable?, word.secret()?.1.to_owned()))
        };
        self.with_variables().into_iter().filter_map(secret).collect()
    }

    /// Masks this command's secret values in `text`.
    pub fn mask(&self, text: &str) -> String {
        self.secrets().iter().fold(text.to_owned(), |text, (_, value)| text.replace(value, "***"))
    }

    /// Returns the line with a mask in the place of each secret. `is_private` accepts the names of
    /// the options that agents mark as secret.
    pub fn masked(&self, is_private: impl Fn(&str) -> bool) -> String {
        let shown = |word: Word| match (&word.option, word.text.split_once('=')) {
            (Some(kind), Some((name, value))) => {
                quote_word(&format!("{name}={}", secret::mask(kind, value, is_private(name))))
            }
            _ => quote_word(&secret::mask("", &word.text, false)),
        };
        let arguments = self.ordered().into_iter().map(shown);
        std::iter::once(self.program.to_owned()).chain(arguments).collect::<Vec<_>>().join(" ")
    }

    /// Returns the approximate memory size of the arguments, in bytes.
    pub fn size(&self) -> usize {
        let all = self.subcommand.iter().chain(&self.words).chain(&self.flags);
        all.map(|word| size_of::<Word>() + word.text.len()).sum()
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.program)?;
        self.with_variables().iter().try_for_each(|(word, variable)| {
            match (variable, word.text.split_once('=')) {
                (Some(variable), Some((name, _))) => {
                    write!(f, " {}=\"${{{variable}:?}}\"", quote(name))
                }
                _ => write!(f, " {}", quote_word(&word.text)),
            }
        })
    }
}

/// Quotes a word for the shell if necessary. Of `name=value`, only the value is quoted.
pub fn quote_word(text: &str) -> String {
    match text.split_once('=') {
        Some((name, value)) if !is_plain(text) && is_plain(name) => {
            format!("{name}={}", single_quoted(value))
        }
        _ => quote(text),
    }
}

//! Command lines for a shell, with variables in place of secrets.

use std::fmt;

use pcs::nvset::Pairs;

/// One argument of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Word {
    text: String,
    /// The shell variable that replaces the value of `name=value` when the command is printed.
    variable: Option<String>,
}

/// A `pcs` or `cibadmin` command. Its text is a line for a shell, and contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandLine {
    program: &'static str,
    words: Vec<Word>,
    /// The prefix of the names of shell variables.
    subject: String,
    /// The words that the program reads as syntax in any position.
    keywords: &'static [&'static str],
    ambiguous_word: Option<String>,
}

impl CommandLine {
    /// Creates a command line from a program and the words of its subcommand, such as
    /// `resource create`.
    pub(super) fn new(program: &'static str, subcommand: &str) -> Self {
        let (words, subject) = (Vec::new(), String::new());
        Self { program, words, subject, keywords: &[], ambiguous_word: None }.syntax(subcommand)
    }

    /// Sets the prefix for the names of the shell variables that stand in for secrets in options
    /// appended later.
    pub(super) fn about(self, subject: &str) -> Self {
        Self { subject: subject.to_owned(), ..self }
    }

    /// Sets the words that the program would read as keywords. A name appended later that equals
    /// one of them is recorded as ambiguous.
    pub(super) fn reserving(self, keywords: &'static [&'static str]) -> Self {
        Self { keywords, ..self }
    }

    /// Appends the whitespace-separated keywords and flags in `text`.
    pub(super) fn syntax(mut self, text: &str) -> Self {
        let words = text.split_whitespace();
        self.words.extend(words.map(|word| Word { text: word.to_owned(), variable: None }));
        self
    }

    /// Appends a positional argument that may contain `=`.
    pub(super) fn text(mut self, text: &str) -> Self {
        self.mark_ambiguous(text, text.starts_with('-') || self.keywords.contains(&text));
        self.words.push(Word { text: text.to_owned(), variable: None });
        self
    }

    /// Appends the name of a resource, node, role or action.
    pub(super) fn name(mut self, name: &str) -> Self {
        self.mark_ambiguous(name, name.contains('='));
        self.text(name)
    }

    pub(super) fn names<T: AsRef<str>>(self, names: impl IntoIterator<Item = T>) -> Self {
        names.into_iter().fold(self, |command, name| command.name(name.as_ref()))
    }

    /// Appends `name=value`. A value that contains a secret is printed as a shell variable.
    pub(super) fn option(mut self, name: &str, value: &str) -> Self {
        self.mark_ambiguous(name, name.starts_with('-') || name.contains('='));
        let variable = is_secret(name, value).then(|| self.free_variable(name));
        self.words.push(Word { text: format!("{name}={value}"), variable });
        self
    }

    pub(super) fn options<'a>(
        self,
        options: impl IntoIterator<Item = &'a (String, String)>,
    ) -> Self {
        options.into_iter().fold(self, |command, (name, value)| command.option(name, value))
    }

    /// Appends a keyword and options, unless there are no options.
    pub(super) fn section(self, keyword: &str, options: &Pairs) -> Self {
        if options.is_empty() { self } else { self.syntax(keyword).options(options) }
    }

    /// Appends `flag=XML`. If the element contains a secret, it is printed as a shell variable.
    pub(super) fn xml(mut self, flag: &str, element: &cib::Element, text: &str) -> Self {
        let has_secret = element.descendants().any(|pair| {
            is_secret(pair.get("name").unwrap_or_default(), pair.get("value").unwrap_or_default())
        });
        let variable = has_secret.then(|| self.free_variable(element.id().unwrap_or_default()));
        self.words.push(Word { text: format!("{flag}={text}"), variable });
        self
    }

    /// Prints the value of each `name=value` as a shell variable if `is_private` accepts the name.
    pub(crate) fn hiding(mut self, is_private: impl Fn(&str) -> bool) -> Self {
        for at in 0..self.words.len() {
            let word = &self.words[at];
            if let Some((name, value)) = word.text.split_once('=')
                && word.variable.is_none()
                && !value.is_empty()
                && is_private(name)
            {
                self.words[at].variable = Some(self.free_variable(name.trim_start_matches('-')));
            }
        }
        self
    }

    pub(crate) fn forced(self) -> Self {
        self.syntax("--force")
    }

    fn mark_ambiguous(&mut self, word: &str, is_ambiguous: bool) {
        if is_ambiguous {
            self.ambiguous_word.get_or_insert_with(|| word.to_owned());
        }
    }

    /// Returns a valid shell variable name for `option`. The name is unique within this command.
    fn free_variable(&self, option: &str) -> String {
        let start = if self.subject.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
        let name = format!("{start}{}_{option}", self.subject);
        let name: String =
            name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
        let mut free = name.clone();
        let mut number = 2;
        while self.secrets().any(|(known, _)| known == free) {
            free = format!("{name}_{number}");
            number += 1;
        }
        free
    }

    /// Returns the first name on this command line that the program would misread as a keyword or
    /// an option. If there is one, running the printed command would not have the intended effect.
    pub fn ambiguous_word(&self) -> Option<&str> {
        self.ambiguous_word.as_deref()
    }

    /// Returns the arguments after the program name, including secrets.
    pub fn arguments(&self) -> impl Iterator<Item = &str> {
        self.words.iter().map(|word| word.text.as_str())
    }

    /// Returns each shell variable of the command with its secret value.
    pub fn secrets(&self) -> impl Iterator<Item = (&str, &str)> {
        self.words.iter().filter_map(|word| {
            let variable = word.variable.as_deref()?;
            Some((variable, word.text.split_once('=')?.1))
        })
    }

    /// Masks this command's secret values in `text`.
    pub fn mask(&self, text: &str) -> String {
        self.secrets().fold(text.to_owned(), |text, (_, value)| text.replace(value, "***"))
    }

    /// Returns the approximate memory size of the arguments, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.words.iter().map(|word| size_of::<Word>() + word.text.len()).sum()
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.program)?;
        self.words.iter().try_for_each(|word| match (&word.variable, word.text.split_once('=')) {
            (Some(variable), Some((name, _))) => {
                write!(f, " {}=\"${{{variable}:?}}\"", quote(name))
            }
            _ => write!(f, " {}", quote(&word.text)),
        })
    }
}

/// Returns `true` if a value is or contains a password or key.
fn is_secret(name: &str, value: &str) -> bool {
    model::secret::mask(name, value, false) != value
}

/// Returns `true` if a command line or URL contains a password.
pub(crate) fn has_secret(line: &str) -> bool {
    is_secret("", line)
}

/// Quotes a word for the shell if necessary.
pub(crate) fn quote(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "@%+=:,./-_".contains(c);
    if !text.is_empty() && text.chars().all(plain) {
        return text.to_owned();
    }
    let quoted = |text: &str| format!("'{}'", text.replace('\'', "'\"'\"'"));
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() && name.chars().all(plain) => {
            format!("{name}={}", quoted(value))
        }
        _ => quoted(text),
    }
}

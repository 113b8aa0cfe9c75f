//! What an import gives: commands in their order, and remarks about lines of the old files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A line of an old file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// The file as the caller named it.
    pub file: String,
    /// The line, from 1; 0 for the file as a whole.
    pub line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => f.write_str(&self.file),
            line => write!(f, "{}:{line}", self.file),
        }
    }
}

/// What a remark is about, the most important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Something that may matter was not understood.
    Unread,
    /// A person must do or decide this.
    Todo,
    /// This has no counterpart, or the cluster does it by itself.
    Left,
    /// A mistake was read as what was meant.
    Corrected,
    /// The service is the same, but something about it differs.
    Differs,
}

impl Kind {
    /// Every kind, in the order in which they are shown.
    pub const ALL: [Self; 5] =
        [Self::Unread, Self::Todo, Self::Left, Self::Corrected, Self::Differs];

    /// Returns the word for programs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unread => "unread",
            Self::Todo => "todo",
            Self::Left => "not-taken-over",
            Self::Corrected => "corrected",
            Self::Differs => "differs",
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::Unread => "Not understood:",
            Self::Todo => "To do by hand:",
            Self::Left => "Not taken over:",
            Self::Corrected => "Mistakes in the files, and how they were read:",
            Self::Differs => "Different from before:",
        }
    }
}

/// What there is to say about a line of an old file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Remark {
    /// What it is about.
    pub kind: Kind,
    /// The line.
    pub place: Place,
    /// The remark. It has no secrets in it.
    pub text: String,
}

/// A word of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Word {
    text: String,
    /// The shell variable that stands for the value where the command is shown.
    variable: Option<String>,
}

/// What a command changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// It forms the cluster.
    Hosts,
    /// It is a setting of the whole cluster, which counts for resources of others, too.
    Cluster,
    /// It is part of the service.
    Service,
}

impl Scope {
    /// Every scope in the order of the commands, with its title.
    const TITLES: [(Self, &str); 3] = [
        (Self::Hosts, "# Form the cluster:"),
        (
            Self::Cluster,
            "# Settings of the whole cluster: leave them out if it has resources already:",
        ),
        (Self::Service, "# Configure the service:"),
    ];
}

/// A `pcs` command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    words: Vec<Word>,
    /// What it changes.
    pub scope: Scope,
}

impl Command {
    /// Begins a command with the words of a text.
    pub(crate) fn new(text: &str) -> Self {
        let mut command = Self { words: Vec::new(), scope: Scope::Service };
        for word in text.split_whitespace() {
            command = command.word(word);
        }
        command
    }

    /// Begins a command that forms the cluster.
    pub(crate) fn for_hosts(text: &str) -> Self {
        Self { scope: Scope::Hosts, ..Self::new(text) }
    }

    /// Begins a command for a setting of the whole cluster.
    pub(crate) fn for_cluster(text: &str) -> Self {
        Self { scope: Scope::Cluster, ..Self::new(text) }
    }

    /// Adds a word.
    pub(crate) fn word(mut self, text: impl Into<String>) -> Self {
        self.words.push(Word { text: text.into(), variable: None });
        self
    }

    /// Adds words.
    pub(crate) fn words<T: Into<String>>(self, words: impl IntoIterator<Item = T>) -> Self {
        words.into_iter().fold(self, Self::word)
    }

    /// Adds `name=value`. A value that is or holds a secret is never shown.
    pub(crate) fn option(mut self, name: &str, value: impl Into<String>) -> Self {
        let value = value.into();
        let variable = is_secret(name, &value).then(|| {
            let subject = self.words.get(2).map_or("", |word| word.text.as_str());
            let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '_' };
            format!("{subject}_{name}").chars().map(plain).collect::<String>()
        });
        let variable = variable.map(|name| self.free_variable(name));
        self.words.push(Word { text: format!("{name}={value}"), variable });
        self
    }

    /// Returns a name of a shell variable that no other word of this command has.
    fn free_variable(&self, name: String) -> String {
        let start = if name.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
        let taken = |name: &String| self.variables().any(|known| known == name);
        let mut free = format!("{start}{name}");
        let mut number = 2;
        while taken(&free) {
            free = format!("{start}{name}_{number}");
            number += 1;
        }
        free
    }

    /// Makes a new resource the last member of a group.
    pub(crate) fn in_group(self, group: &str) -> Self {
        self.words(["group", group, "--future"])
    }

    /// Adds options.
    pub(crate) fn options<N: AsRef<str>, V: Into<String>>(
        self,
        options: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        options
            .into_iter()
            .fold(self, |command, (name, value)| command.option(name.as_ref(), value))
    }

    /// Returns the words behind `pcs`, secrets among them.
    pub fn argv(&self) -> Vec<String> {
        self.words.iter().map(|word| word.text.clone()).collect()
    }

    /// Splits the options `name=value` by their names into two commands; none where nothing is left to set.
    pub fn split(&self, is_first: impl Fn(&str) -> bool) -> [Option<Self>; 2] {
        [true, false].map(|wanted| {
            let fits = |word: &&Word| {
                word.text.split_once('=').is_none_or(|(name, _)| is_first(name) == wanted)
            };
            let words: Vec<Word> = self.words.iter().filter(fits).cloned().collect();
            let has_options = words.iter().any(|word| word.text.contains('='));
            has_options.then_some(Self { words, scope: self.scope })
        })
    }

    /// Returns the line for a shell; a variable stands for each secret.
    pub fn shown(&self) -> String {
        let mut line = "pcs".to_owned();
        for word in &self.words {
            line.push(' ');
            match (&word.variable, word.text.split_once('=')) {
                (Some(variable), Some((name, _))) => {
                    line.push_str(&format!("{name}=\"${{{variable}:?}}\""));
                }
                _ => line.push_str(&quote(&word.text)),
            }
        }
        line
    }

    fn variables(&self) -> impl Iterator<Item = &str> {
        self.words.iter().filter_map(|word| word.variable.as_deref())
    }
}

/// Says whether a value must not be shown: a password, a key, or a command line with one in it.
fn is_secret(name: &str, value: &str) -> bool {
    model::secret::mask(name, value, false) != value
}

/// Says whether a command line or an address has a password in it.
pub(crate) fn has_secret(line: &str) -> bool {
    is_secret("", line)
}

/// Writes a word for a shell.
fn quote(text: &str) -> String {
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

/// What is known besides the files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// Names of nodes by their addresses.
    pub names: BTreeMap<String, String>,
    /// Whether the cluster is there already.
    pub has_cluster: bool,
    /// The agents `systemd:NAME` and `lsb:NAME` of the host where the services run; empty when nobody looked.
    pub services: BTreeSet<String>,
}

/// The result of an import.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// The commands, in their order.
    pub commands: Vec<Command>,
    /// What there is to say, the most important first.
    pub remarks: Vec<Remark>,
    /// What was known besides the files.
    pub(crate) facts: Facts,
    /// Ids that are taken.
    ids: BTreeSet<String>,
    /// Resources that could not be created, with their lines.
    missing: BTreeMap<String, Place>,
    /// Where the old cluster had no fence device.
    without_fencing: Option<Place>,
}

impl Plan {
    /// Begins an import.
    pub(crate) fn new(facts: &Facts) -> Self {
        Self { facts: facts.clone(), ..Self::default() }
    }

    /// Adds a command.
    pub(crate) fn run(&mut self, command: Command) {
        self.commands.push(command);
    }

    /// Adds a remark.
    pub(crate) fn say(&mut self, kind: Kind, place: &Place, text: impl Into<String>) {
        self.remarks.push(Remark { kind, place: place.clone(), text: text.into() });
    }

    /// Makes an id of a text that no other element has.
    pub(crate) fn id(&mut self, text: &str) -> String {
        let allowed = |c: char| c.is_alphanumeric() || "._-".contains(c);
        let mut id: String = text.chars().map(|c| if allowed(c) { c } else { '-' }).collect();
        id = id.trim_matches('-').to_owned();
        if !id.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            id.insert_str(0, "r-");
        }
        let free = (1..)
            .map(|number| if number == 1 { id.clone() } else { format!("{id}-{number}") })
            .find(|id| !self.ids.contains(id));
        let id = free.unwrap_or(id);
        self.ids.insert(id.clone());
        id
    }

    /// Says whether a group has a member.
    pub(crate) fn has_members(&self, group: &str) -> bool {
        self.commands.iter().any(|command| {
            command.words.windows(2).any(|pair| pair[0].text == "group" && pair[1].text == group)
        })
    }

    /// Says whether something important was not understood.
    pub fn is_incomplete(&self) -> bool {
        self.remarks.iter().any(|remark| remark.kind == Kind::Unread)
    }

    /// Notes that the old cluster had no fence device: its services run without fencing, if there are any.
    pub(crate) fn has_no_fencing(&mut self, place: &Place) {
        self.without_fencing.get_or_insert_with(|| place.clone());
    }

    /// Notes a resource that could not be created: commands that need it wait for a person, too.
    pub(crate) fn lacks(&mut self, id: &str, place: &Place) {
        self.missing.insert(id.to_owned(), place.clone());
    }

    /// Says whether a person must create this first.
    pub(crate) fn is_missing(&self, id: &str) -> bool {
        self.missing.contains_key(id)
    }

    /// Sets aside what needs a missing resource, and puts the remarks in their order; the same is said once.
    pub(crate) fn finish(&mut self) {
        for (id, place) in std::mem::take(&mut self.missing) {
            let needs = |command: &Command| command.words.iter().any(|word| word.text == id);
            let (waiting, ready) = std::mem::take(&mut self.commands).into_iter().partition(needs);
            self.commands = ready;
            let waiting: Vec<Command> = waiting;
            for command in waiting {
                let text = format!("when '{id}' exists, run: {}", command.shown());
                self.say(Kind::Todo, &place, text);
            }
        }
        if self.facts.has_cluster {
            self.commands.retain(|command| command.scope != Scope::Hosts);
        }
        let has_service = self.commands.iter().any(|command| command.scope == Scope::Service);
        if let Some(place) = self.without_fencing.take().filter(|_| has_service) {
            self.commands.insert(0, Command::for_cluster("property set stonith-enabled=false"));
            let text = "no fence device was configured: add one, then set stonith-enabled=true";
            self.say(Kind::Todo, &place, text);
        }
        self.remarks.sort();
        self.remarks.dedup();
    }

    /// Returns a shell script: the commands, and the remarks as comments.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        let variables: BTreeSet<&str> = self.commands.iter().flat_map(Command::variables).collect();
        if !variables.is_empty() {
            text.push_str("# Set these first, from the old files (--apply reads them there):\n");
            for variable in variables {
                text.push_str(&format!("#   {variable}=\n"));
            }
        }
        for (scope, title) in Scope::TITLES {
            let lines: Vec<String> = self
                .commands
                .iter()
                .filter(|command| command.scope == scope)
                .map(Command::shown)
                .collect();
            if !lines.is_empty() {
                text.push_str(&format!("{title}\n{}\n", lines.join("\n")));
            }
        }
        let remarks = self.remarks_text();
        let gap = if text.is_empty() || remarks.is_empty() { "" } else { "\n" };
        text.push_str(gap);
        for line in remarks.lines() {
            text.push_str(&if line.is_empty() { "\n".to_owned() } else { format!("# {line}\n") });
        }
        text
    }

    /// Returns the remarks with a title for each kind.
    pub fn remarks_text(&self) -> String {
        let mut text = String::new();
        for kind in Kind::ALL {
            let of_kind: Vec<&Remark> = self.remarks.iter().filter(|r| r.kind == kind).collect();
            if !of_kind.is_empty() {
                let gap = if text.is_empty() { "" } else { "\n" };
                text.push_str(&format!("{gap}{}\n", kind.title()));
            }
            for remark in of_kind {
                text.push_str(&format!("  {}: {}\n", remark.place, remark.text));
            }
        }
        text
    }
}

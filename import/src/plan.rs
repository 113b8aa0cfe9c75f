//! What an import gives: commands in their order, and remarks about lines of the old files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::limits::{COMMANDS_MAX, RESULT_BYTES_MAX};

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
    /// The name of a file does not tell its format.
    Guessed,
}

impl Kind {
    /// Every kind, in the order in which they are shown.
    pub const ALL: [Self; 6] =
        [Self::Unread, Self::Todo, Self::Left, Self::Corrected, Self::Differs, Self::Guessed];

    /// Returns the word for programs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unread => "unread",
            Self::Todo => "todo",
            Self::Left => "not-taken-over",
            Self::Corrected => "corrected",
            Self::Differs => "differs",
            Self::Guessed => "guessed-format",
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::Unread => "Not understood:",
            Self::Todo => "To do by hand:",
            Self::Left => "Not taken over:",
            Self::Corrected => "Mistakes in the files, and how they were read:",
            Self::Differs => "Different from before:",
            Self::Guessed => "Formats guessed from the content:",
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

/// A `pcs` command, or a `cibadmin` command that adds an element in XML.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    words: Vec<Word>,
    /// What it changes.
    pub scope: Scope,
    program: &'static str,
    /// The line that the command comes from.
    place: Place,
}

impl Command {
    /// Begins a command with the words of a text.
    pub(crate) fn new(text: &str) -> Self {
        let (words, place) = (Vec::new(), Place::default());
        Self { words, scope: Scope::Service, program: "pcs", place }.words(text.split_whitespace())
    }

    /// Makes a command that adds an element, written as `xml`, to a section of the configuration.
    pub(crate) fn for_xml(section: &str, element: &cib::Element, xml: &str) -> Self {
        let has_secret = element.descendants().any(|pair| {
            is_secret(pair.get("name").unwrap_or_default(), pair.get("value").unwrap_or_default())
        });
        let mut command =
            Self { program: "cibadmin", ..Self::new("--create --scope") }.word(section);
        let name = variable_name(&format!("xml_{}", element.id().unwrap_or_default()));
        let variable = has_secret.then_some(name);
        command.words.push(Word { text: format!("{XML_TEXT}{xml}"), variable });
        command
    }

    /// Returns the section and the XML text, if this is a `cibadmin` command.
    pub fn xml(&self) -> Option<(&str, &str)> {
        let [.., section, xml] = self.words.as_slice() else { return None };
        let xml = xml.text.strip_prefix(XML_TEXT).filter(|_| self.program == "cibadmin")?;
        Some((&section.text, xml))
    }

    /// Returns the first `N` words; missing ones are empty.
    fn head<const N: usize>(&self) -> [&str; N] {
        std::array::from_fn(|at| self.words.get(at).map_or("", |word| word.text.as_str()))
    }

    /// Returns the group that the command adds a resource to.
    fn group(&self) -> Option<&str> {
        match (self.head(), self.words.as_slice()) {
            (["resource", "group", "add", group], _) => Some(group),
            (["resource", "create", ..], [.., word, group, _]) if word.text == "group" => {
                Some(&group.text)
            }
            _ => None,
        }
    }

    /// Returns the id of the resource or tag that the command creates.
    pub fn created_id(&self) -> Option<&str> {
        match self.head() {
            ["resource" | "stonith" | "director" | "tag", "create", id, _]
            | ["resource", "clone" | "promotable", _, id]
            | ["resource", "bundle", "create", id] => Some(id),
            _ => None,
        }
    }

    /// Replaces the secrets of this command in a text.
    fn without_secrets(&self, text: &str) -> String {
        let secrets = self.words.iter().filter(|word| word.variable.is_some());
        let values = secrets.filter_map(|word| word.text.split_once('=')).map(|(_, value)| value);
        values.fold(text.to_owned(), |text, value| text.replace(value, "***"))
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
            variable_name(&format!("{subject}_{name}"))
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

    /// Returns this command with `--force`.
    pub fn forced(&self) -> Self {
        self.clone().word("--force")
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
            has_options.then_some(Self { words, ..self.clone() })
        })
    }

    /// Returns the line for a shell; a variable stands for each secret.
    pub fn shown(&self) -> String {
        let mut line = self.program.to_owned();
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

/// The option of `cibadmin` for an element.
const XML_TEXT: &str = "--xml-text=";

/// Replaces the characters that the name of a shell variable cannot have.
fn variable_name(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect()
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

/// What is known besides the files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// Names of nodes by their addresses.
    pub names: BTreeMap<String, String>,
    /// Whether the cluster is there already.
    pub has_cluster: bool,
    /// The agents `systemd:NAME` and `lsb:NAME` of the host where the services run; empty when nobody looked.
    pub services: BTreeSet<String>,
    /// The scripts in Heartbeat's `resource.d`, each with the name or path by which the agent finds it.
    pub heartbeat_scripts: BTreeMap<String, String>,
    /// The addresses that the names in `names` resolve to, without loopback addresses. A name that is missing here was
    /// not looked up.
    pub resolved: BTreeMap<String, Vec<String>>,
    /// The user of keepalived's scripts that name none: `keepalived_script` where it exists.
    pub script_user: Option<String>,
    /// Whether the IPaddr2 of this host has the parameter `check_link_status`.
    pub address_checks_link: bool,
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
    /// The last number that was appended to each wanted id.
    id_numbers: BTreeMap<String, usize>,
    /// Groups with a member.
    groups: BTreeSet<String>,
    /// The line that the next commands come from.
    place: Place,
    /// The size of the commands and remarks in memory, in bytes.
    bytes: usize,
    /// The line at which the result exceeded its limits.
    overflow: Option<Place>,
    /// Whether the input as a whole is refused.
    is_refused: bool,
    /// The number of nodes, and the file that names them.
    nodes: Option<(usize, Place)>,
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

    /// Makes the result for input that is refused as a whole.
    pub(crate) fn refusal(place: Place, text: String) -> Self {
        let remarks = vec![Remark { kind: Kind::Unread, place, text }];
        Self { remarks, is_refused: true, ..Self::default() }
    }

    /// Returns the reason if the input is refused as a whole: it exceeds a limit, or is no text.
    pub fn refusal_reason(&self) -> Option<&Remark> {
        self.remarks.first().filter(|_| self.is_refused)
    }

    /// Sets the line that the next commands come from. A command that `pcs` refuses is listed with this line.
    pub(crate) fn at(&mut self, place: &Place) {
        self.place.clone_from(place);
    }

    /// Adds a remark about the line of [`Self::at`].
    pub(crate) fn say_here(&mut self, kind: Kind, text: impl Into<String>) {
        self.say(kind, &self.place.clone(), text);
    }

    /// Says whether the result exceeds its limits. Loops that multiply the input end then.
    pub(crate) fn is_full(&self) -> bool {
        self.overflow.is_some()
    }

    /// Counts an addition to the result; says whether it is within the limits.
    fn has_room(&mut self, bytes: usize) -> bool {
        self.bytes += bytes;
        if self.bytes > RESULT_BYTES_MAX || self.commands.len() >= COMMANDS_MAX {
            self.overflow.get_or_insert_with(|| self.place.clone());
        }
        !self.is_full()
    }

    /// Adds a command.
    pub(crate) fn run(&mut self, mut command: Command) {
        let words = command.words.iter().map(|word| size_of::<Word>() + word.text.len());
        if !self.has_room(words.sum::<usize>() + self.place.file.len()) {
            return;
        }
        self.groups.extend(command.group().map(str::to_owned));
        command.place.clone_from(&self.place);
        self.commands.push(command);
    }

    /// Replaces a command; its line stays.
    pub(crate) fn replace(&mut self, at: usize, command: Command) {
        let place = std::mem::take(&mut self.commands[at].place);
        self.commands[at] = Command { place, ..command };
    }

    /// Keeps the commands that `keep` accepts; it gets each command with its position.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(usize, &Command) -> bool) {
        let mut positions = 0..;
        self.commands.retain(|command| positions.next().is_some_and(|at| keep(at, command)));
        self.groups = self.commands.iter().filter_map(Command::group).map(str::to_owned).collect();
    }

    /// Appends `--force` to the commands at these positions.
    pub fn force(&mut self, positions: &BTreeSet<usize>) {
        for at in positions {
            if let Some(command) = self.commands.get_mut(*at) {
                *command = command.forced();
            }
        }
    }

    /// Turns the commands that `pcs` refuses into remarks. `reasons` has the reason for each position in `commands`.
    pub fn set_aside(&mut self, reasons: &BTreeMap<usize, String>) {
        for (at, reason) in reasons {
            let Some(command) = self.commands.get(*at) else { continue };
            let reason = command.without_secrets(reason);
            let text = format!("this command is refused ({reason}): {}", command.shown());
            self.remarks.push(Remark { kind: Kind::Unread, place: command.place.clone(), text });
        }
        self.retain(|at, _| !reasons.contains_key(&at));
        self.remarks.sort();
    }

    /// Adds a remark.
    pub(crate) fn say(&mut self, kind: Kind, place: &Place, text: impl Into<String>) {
        let text = text.into();
        if self.has_room(size_of::<Remark>() + place.file.len() + text.len()) {
            self.remarks.push(Remark { kind, place: place.clone(), text });
        }
    }

    /// Makes an id of a text that no other element has.
    pub(crate) fn id(&mut self, text: &str) -> String {
        let allowed = |c: char| c.is_alphanumeric() || "._-".contains(c);
        let mut id: String = text.chars().map(|c| if allowed(c) { c } else { '-' }).collect();
        id = id.trim_matches('-').to_owned();
        if !id.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            id.insert_str(0, "r-");
        }
        let number = self.id_numbers.entry(id.clone()).or_default();
        loop {
            *number += 1;
            let free = if *number == 1 { id.clone() } else { format!("{id}-{number}") };
            if self.ids.insert(free.clone()) {
                return free;
            }
        }
    }

    /// Says whether a group has a member.
    pub(crate) fn has_members(&self, group: &str) -> bool {
        self.groups.contains(group)
    }

    /// Says whether something important was not understood.
    pub fn is_incomplete(&self) -> bool {
        self.remarks.iter().any(|remark| remark.kind == Kind::Unread)
    }

    /// Notes that the old cluster had no fence device: its services run without fencing, if there are any.
    pub(crate) fn has_no_fencing(&mut self, place: &Place) {
        self.without_fencing.get_or_insert_with(|| place.clone());
    }

    /// Notes the number of nodes of the old cluster.
    pub(crate) fn has_nodes(&mut self, count: usize, place: &Place) {
        self.nodes.get_or_insert_with(|| (count, place.clone()));
    }

    /// Notes a resource that could not be created: commands that need it wait for a person, too.
    pub(crate) fn lacks(&mut self, id: &str, place: &Place) {
        self.missing.insert(id.to_owned(), place.clone());
    }

    /// Says whether a person must create this first.
    pub(crate) fn is_missing(&self, id: &str) -> bool {
        self.missing.contains_key(id)
    }

    /// Turns the commands that need a missing resource into remarks. What these commands create is missing, too.
    fn postpone(&mut self) {
        // each missing id, with the id that a person must create
        let missing = std::mem::take(&mut self.missing).into_iter();
        let mut causes: BTreeMap<String, (String, Place)> =
            missing.map(|(id, place)| (id.clone(), (id, place))).collect();
        let mut groups = BTreeSet::new();
        for command in std::mem::take(&mut self.commands) {
            let group = command.group().map(str::to_owned);
            let Some(cause) = command.words.iter().find_map(|word| causes.get(&word.text)).cloned()
            else {
                groups.extend(group);
                self.commands.push(command);
                continue;
            };
            let (id, place) = &cause;
            self.say(Kind::Todo, place, format!("when '{id}' exists, run: {}", command.shown()));
            let group = group.filter(|group| !groups.contains(group));
            for id in command.created_id().map(str::to_owned).into_iter().chain(group) {
                causes.entry(id).or_insert_with(|| cause.clone());
            }
        }
    }

    /// Reports that a node needs the others to start. None of the old programs had a quorum.
    fn report_lone_node(&mut self) {
        let assumed = self.without_fencing.clone().map(|place| (2, place));
        let (place, rule) = match self.nodes.take().or(assumed) {
            Some((2, place)) => (
                place,
                "in a pair, a node that boots alone starts nothing until it has seen the other node",
            ),
            Some((3.., place)) => {
                (place, "a node starts nothing until it is with more than half of the nodes")
            }
            _ => return,
        };
        let text = format!(
            "{rule}; before, a lone node started the service. After you have made sure that every missing node is off, type: pcs quorum unblock"
        );
        self.say(Kind::Differs, &place, text);
    }

    /// Completes the result, and puts the remarks in their order; the same is said once.
    pub(crate) fn finish(&mut self) {
        self.postpone();
        if !self.commands.is_empty() {
            self.report_lone_node();
        }
        if self.facts.has_cluster {
            self.commands.retain(|command| command.scope != Scope::Hosts);
        }
        let has_service = self.commands.iter().any(|command| command.scope == Scope::Service);
        if let Some(place) = self.without_fencing.take().filter(|_| has_service) {
            let command = Command::for_cluster("property set stonith-enabled=false");
            self.commands.insert(0, Command { place: place.clone(), ..command });
            let text = "no fence device was configured: add one, then set stonith-enabled=true";
            self.say(Kind::Todo, &place, text);
        }
        self.remarks.sort();
        self.remarks.dedup();
        if let Some(place) = self.overflow.take() {
            let mebibytes = RESULT_BYTES_MAX >> 20;
            let text = format!(
                "the result exceeds the limit of {COMMANDS_MAX} commands or {mebibytes} MiB"
            );
            *self = Self::refusal(place, text);
        }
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

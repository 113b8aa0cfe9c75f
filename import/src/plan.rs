//! The result of an import: an ordered list of commands, and remarks about lines of the input
//! files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::limits::{COMMANDS_MAX, RESULT_BYTES_MAX};

/// A location in an input file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SourceLocation {
    /// The file name as given by the caller.
    pub file: String,
    /// The line number, starting at 1, or 0 for the whole file.
    pub line: usize,
}

impl fmt::Display for SourceLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => f.write_str(&self.file),
            line => write!(f, "{}:{line}", self.file),
        }
    }
}

/// The category of a remark, in descending order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RemarkKind {
    /// A setting that may matter was not understood.
    NotUnderstood,
    /// The user must do or decide something.
    Todo,
    /// A setting was skipped because it has no equivalent or the cluster handles it automatically.
    Skipped,
    /// A mistake in the input was corrected.
    Corrected,
    /// A setting was imported but behaves differently.
    Differs,
    /// The file's format was guessed from its content.
    Guessed,
}

impl RemarkKind {
    /// All kinds, in display order.
    pub const ALL: [Self; 6] = [
        Self::NotUnderstood,
        Self::Todo,
        Self::Skipped,
        Self::Corrected,
        Self::Differs,
        Self::Guessed,
    ];

    /// Returns the machine-readable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::NotUnderstood => "unread",
            Self::Todo => "todo",
            Self::Skipped => "not-taken-over",
            Self::Corrected => "corrected",
            Self::Differs => "differs",
            Self::Guessed => "guessed-format",
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::NotUnderstood => "Not understood:",
            Self::Todo => "To do by hand:",
            Self::Skipped => "Not taken over:",
            Self::Corrected => "Mistakes in the files, and how they were read:",
            Self::Differs => "Different from before:",
            Self::Guessed => "Formats guessed from the content:",
        }
    }
}

/// A message for the user about a line of an input file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Remark {
    pub kind: RemarkKind,
    pub place: SourceLocation,
    /// The message, which contains no secrets.
    pub text: String,
}

/// One argument of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Word {
    text: String,
    /// The shell variable that replaces a secret value when the command is printed.
    variable: Option<String>,
}

/// The part of the setup that a command changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The command forms the cluster.
    Hosts,
    /// The command changes a cluster-wide setting, which also affects unrelated resources.
    Cluster,
    /// The command configures the imported service.
    Service,
}

impl Scope {
    /// All scopes in the order of their commands, each with its heading.
    const TITLES: [(Self, &str); 3] = [
        (Self::Hosts, "# Form the cluster:"),
        (
            Self::Cluster,
            "# Settings of the whole cluster: leave them out if it has resources already:",
        ),
        (Self::Service, "# Configure the service:"),
    ];
}

/// A `pcs` command, or a `cibadmin` command that adds an XML element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    words: Vec<Word>,
    pub scope: Scope,
    program: &'static str,
    /// The input line from which the command was generated.
    place: SourceLocation,
}

impl Command {
    /// Creates a `pcs` command from the whitespace-separated words of `text`.
    pub(crate) fn new(text: &str) -> Self {
        let (words, place) = (Vec::new(), SourceLocation::default());
        Self { words, scope: Scope::Service, program: "pcs", place }.words(text.split_whitespace())
    }

    /// Creates a `cibadmin` command that adds an element to a section of the CIB. `xml` is the
    /// element's source text.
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

    /// Returns the first `N` words, padded with empty strings.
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

    /// Masks this command's secret values in `text`.
    fn without_secrets(&self, text: &str) -> String {
        let secrets = self.words.iter().filter(|word| word.variable.is_some());
        let values = secrets.filter_map(|word| word.text.split_once('=')).map(|(_, value)| value);
        values.fold(text.to_owned(), |text, value| text.replace(value, "***"))
    }

    /// Creates a command that forms the cluster.
    pub(crate) fn for_hosts(text: &str) -> Self {
        Self { scope: Scope::Hosts, ..Self::new(text) }
    }

    /// Creates a command that changes a cluster-wide setting.
    pub(crate) fn for_cluster(text: &str) -> Self {
        Self { scope: Scope::Cluster, ..Self::new(text) }
    }

    pub(crate) fn word(mut self, text: impl Into<String>) -> Self {
        self.words.push(Word { text: text.into(), variable: None });
        self
    }

    pub(crate) fn words<T: Into<String>>(self, words: impl IntoIterator<Item = T>) -> Self {
        words.into_iter().fold(self, Self::word)
    }

    /// Appends `name=value`. A value that contains a secret is printed as a shell variable.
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

    /// Makes `name` a valid shell variable name that is unique within this command.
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

    /// Appends the arguments that add a new resource to the end of a group.
    pub(crate) fn in_group(self, group: &str) -> Self {
        self.words(["group", group, "--future"])
    }

    /// Appends a `name=value` word for each option.
    pub(crate) fn options<N: AsRef<str>, V: Into<String>>(
        self,
        options: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        options
            .into_iter()
            .fold(self, |command, (name, value)| command.option(name.as_ref(), value))
    }

    /// Returns a copy of this command with `--force`.
    pub fn forced(&self) -> Self {
        self.clone().word("--force")
    }

    /// Returns the arguments after the program name, including secrets.
    pub fn argv(&self) -> Vec<String> {
        self.words.iter().map(|word| word.text.clone()).collect()
    }

    /// Splits the command in two, dividing its `name=value` options by `is_first`. A half without
    /// options is `None`.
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

    /// Formats the command as a shell line, with a variable in place of each secret.
    pub fn to_shell(&self) -> String {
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

/// The `cibadmin` option that passes an XML element.
const XML_TEXT: &str = "--xml-text=";

/// Replaces characters that are invalid in a shell variable name with underscores.
fn variable_name(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect()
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

/// Information about the target host and cluster that supplements the input files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// A map from addresses to node names.
    pub names: BTreeMap<String, String>,
    /// `true` if the cluster already exists.
    pub has_cluster: bool,
    /// The `systemd:NAME` and `lsb:NAME` agents available on the target host. Empty if the host was
    /// not inspected.
    pub services: BTreeSet<String>,
    /// The scripts in Heartbeat's `resource.d`, each with the name or path by which the agent finds it.
    pub heartbeat_scripts: BTreeMap<String, String>,
    /// The non-loopback addresses to which each name in `names` resolves. A missing name was not
    /// looked up.
    pub resolved: BTreeMap<String, Vec<String>>,
    /// The default user for keepalived's scripts: `keepalived_script`, if that user exists.
    pub script_user: Option<String>,
    /// `true` if this host's IPaddr2 agent has the parameter `check_link_status`.
    pub address_checks_link: bool,
}

/// The result of an import.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// The commands, in execution order.
    pub commands: Vec<Command>,
    /// The remarks, most important first.
    pub remarks: Vec<Remark>,
    pub(crate) facts: Facts,
    /// The ids already in use.
    ids: BTreeSet<String>,
    /// The last numeric suffix used for each requested id.
    id_numbers: BTreeMap<String, usize>,
    /// The groups that have at least one member.
    groups: BTreeSet<String>,
    /// The input line to which new commands are attributed.
    place: SourceLocation,
    /// The memory size of the commands and remarks, in bytes.
    bytes: usize,
    /// The input line at which the result exceeded its limits.
    overflow: Option<SourceLocation>,
    /// `true` if the whole input was rejected.
    is_refused: bool,
    /// The number of nodes, and the location that defines them.
    nodes: Option<(usize, SourceLocation)>,
    /// The resources that could not be created, with their input lines.
    missing: BTreeMap<String, SourceLocation>,
    /// The location to report if the old cluster had no fence device.
    without_fencing: Option<SourceLocation>,
}

impl Plan {
    /// Creates an empty plan.
    pub(crate) fn new(facts: &Facts) -> Self {
        Self { facts: facts.clone(), ..Self::default() }
    }

    /// Creates the result for input that is rejected as a whole.
    pub(crate) fn refusal(place: SourceLocation, text: String) -> Self {
        let remarks = vec![Remark { kind: RemarkKind::NotUnderstood, place, text }];
        Self { remarks, is_refused: true, ..Self::default() }
    }

    /// Returns the reason if the whole input was rejected because it exceeds a limit or is not
    /// text.
    pub fn refusal_reason(&self) -> Option<&Remark> {
        self.remarks.first().filter(|_| self.is_refused)
    }

    /// Sets the input line to which the following commands are attributed. If `pcs` rejects a
    /// command, it is reported with this line.
    pub(crate) fn at(&mut self, place: &SourceLocation) {
        self.place.clone_from(place);
    }

    /// Adds a remark about the line last passed to [`Self::at`].
    pub(crate) fn remark_here(&mut self, kind: RemarkKind, text: impl Into<String>) {
        self.remark(kind, &self.place.clone(), text);
    }

    /// Returns `true` if the result has exceeded its limits. Loops that multiply the input must
    /// then stop.
    pub(crate) fn is_full(&self) -> bool {
        self.overflow.is_some()
    }

    /// Adds `bytes` to the size of the result. Returns `true` if it is still within the limits.
    fn reserve(&mut self, bytes: usize) -> bool {
        self.bytes += bytes;
        if self.bytes > RESULT_BYTES_MAX || self.commands.len() >= COMMANDS_MAX {
            self.overflow.get_or_insert_with(|| self.place.clone());
        }
        !self.is_full()
    }

    /// Appends a command, unless the result has exceeded its limits.
    pub(crate) fn push(&mut self, mut command: Command) {
        let words = command.words.iter().map(|word| size_of::<Word>() + word.text.len());
        if !self.reserve(words.sum::<usize>() + self.place.file.len()) {
            return;
        }
        self.groups.extend(command.group().map(str::to_owned));
        command.place.clone_from(&self.place);
        self.commands.push(command);
    }

    /// Replaces a command, keeping its input location.
    pub(crate) fn replace(&mut self, at: usize, command: Command) {
        let place = std::mem::take(&mut self.commands[at].place);
        self.commands[at] = Command { place, ..command };
    }

    /// Keeps only the commands for which `keep`, given the index and the command, returns `true`.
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

    /// Replaces the commands that `pcs` rejected with remarks. `reasons` maps each such command's
    /// index to its error message.
    pub fn remove_rejected(&mut self, reasons: &BTreeMap<usize, String>) {
        for (at, reason) in reasons {
            let Some(command) = self.commands.get(*at) else { continue };
            let reason = command.without_secrets(reason);
            let text = format!("this command is refused ({reason}): {}", command.to_shell());
            self.remarks.push(Remark {
                kind: RemarkKind::NotUnderstood,
                place: command.place.clone(),
                text,
            });
        }
        self.retain(|at, _| !reasons.contains_key(&at));
        self.remarks.sort();
    }

    /// Adds a remark, unless the result has exceeded its limits.
    pub(crate) fn remark(
        &mut self,
        kind: RemarkKind,
        place: &SourceLocation,
        text: impl Into<String>,
    ) {
        let text = text.into();
        if self.reserve(size_of::<Remark>() + place.file.len() + text.len()) {
            self.remarks.push(Remark { kind, place: place.clone(), text });
        }
    }

    /// Derives a valid, unique id from `text` and reserves it.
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

    /// Returns `true` if a group has at least one member.
    pub(crate) fn has_members(&self, group: &str) -> bool {
        self.groups.contains(group)
    }

    /// Returns `true` if part of the input that may matter was not understood.
    pub fn is_incomplete(&self) -> bool {
        self.remarks.iter().any(|remark| remark.kind == RemarkKind::NotUnderstood)
    }

    /// Records that the old cluster had no fence device. If any service is imported, fencing will
    /// be disabled.
    pub(crate) fn note_no_fencing(&mut self, place: &SourceLocation) {
        self.without_fencing.get_or_insert_with(|| place.clone());
    }

    /// Records the number of nodes in the old cluster.
    pub(crate) fn note_node_count(&mut self, count: usize, place: &SourceLocation) {
        self.nodes.get_or_insert_with(|| (count, place.clone()));
    }

    /// Records a resource that the user must create manually. Commands that depend on it are
    /// postponed.
    pub(crate) fn note_missing(&mut self, id: &str, place: &SourceLocation) {
        self.missing.insert(id.to_owned(), place.clone());
    }

    /// Returns `true` if the user must create this resource manually.
    pub(crate) fn is_missing(&self, id: &str) -> bool {
        self.missing.contains_key(id)
    }

    /// Replaces the commands that depend on a missing resource with remarks. Resources that those
    /// commands would create count as missing too.
    fn postpone(&mut self) {
        // This maps each missing id to the root cause, which is the resource that the user must
        // create.
        let missing = std::mem::take(&mut self.missing).into_iter();
        let mut causes: BTreeMap<String, (String, SourceLocation)> =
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
            self.remark(
                RemarkKind::Todo,
                place,
                format!("when '{id}' exists, run: {}", command.to_shell()),
            );
            let group = group.filter(|group| !groups.contains(group));
            for id in command.created_id().map(str::to_owned).into_iter().chain(group) {
                causes.entry(id).or_insert_with(|| cause.clone());
            }
        }
    }

    /// Adds a remark that a lone node no longer starts the service. None of the old programs
    /// required quorum.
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
        self.remark(RemarkKind::Differs, &place, text);
    }

    /// Finalizes the result, then sorts and deduplicates the remarks.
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
            self.remark(RemarkKind::Todo, &place, text);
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

    /// Formats the plan as a shell script, with the remarks as comments.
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
                .map(Command::to_shell)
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

    /// Formats the remarks, with a heading for each kind.
    pub fn remarks_text(&self) -> String {
        let mut text = String::new();
        for kind in RemarkKind::ALL {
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

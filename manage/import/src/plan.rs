//! The result of an import: an ordered list of steps, and remarks about lines of the input files.

use std::collections::{BTreeMap, BTreeSet};

use action::syntax::CommandLine;

use crate::limits::{COMMANDS_MAX, RESULT_BYTES_MAX};
use crate::remark::{Remark, RemarkKind, SourceLocation, remarks_text};
use crate::step::{Scope, Step};

/// The sections of the printed import script, in order, each with its heading.
const TITLES: [(Scope, &str); 3] = [
    (Scope::Hosts, "# Form the cluster:"),
    (
        Scope::Cluster,
        "# Settings of the whole cluster: leave them out if it has resources already:",
    ),
    (Scope::Service, "# Configure the service:"),
];

/// One configuration change that an import generates, with the input line it came from.
#[derive(Clone, Debug)]
pub struct PlannedStep {
    pub step: Step,
    /// The input line from which the step was generated.
    pub place: SourceLocation,
    /// `true` if the step is accepted only with `--force`.
    pub is_forced: bool,
    /// The parameters that are secret although their names do not show it. The command hides them.
    pub private: BTreeSet<String>,
}

impl PlannedStep {
    /// Returns the command that has the same effect as the step.
    pub fn command_line(&self) -> CommandLine {
        let is_private = |name: &str| self.private.contains(name);
        let command = match &self.step {
            Step::AddXml { element, .. } => {
                let has_secret =
                    element.descendants().any(|pair| pair.get("name").is_some_and(is_private));
                self.step.command_line().hiding(|_| has_secret)
            }
            step => step.command_line().hiding(is_private),
        };
        command.flag("--force", self.is_forced)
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
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// The steps, in execution order.
    pub steps: Vec<PlannedStep>,
    /// The messages for the user about the input, most important first.
    pub remarks: Vec<Remark>,
    pub(crate) facts: Facts,
    /// The ids already in use.
    ids: BTreeSet<String>,
    /// The last numeric suffix used for each requested id.
    id_numbers: BTreeMap<String, usize>,
    /// The groups that have at least one member.
    groups: BTreeSet<String>,
    /// The input line to which new steps are attributed.
    place: SourceLocation,
    /// The memory used by `steps` and `remarks`, in bytes.
    bytes: usize,
    /// The input line at which the import exceeded its limit on commands or memory, if it has.
    overflow: Option<SourceLocation>,
    /// `true` if the whole input was rejected.
    is_refused: bool,
    /// The number of nodes in the imported cluster, and the input line that defines them.
    nodes: Option<(usize, SourceLocation)>,
    /// The resources that could not be created, with their input lines.
    missing: BTreeMap<String, SourceLocation>,
    /// The input location to name in the warning about missing fencing. `None` unless the imported
    /// cluster had no fence device.
    without_fencing: Option<SourceLocation>,
}

impl Plan {
    /// Creates an empty plan.
    pub(crate) fn new(facts: &Facts) -> Self {
        Self { facts: facts.clone(), ..Self::default() }
    }

    /// Creates an import result without steps for input that is rejected as a whole. `text` gives
    /// the reason.
    pub(crate) fn refusal(place: SourceLocation, text: String) -> Self {
        let remarks = vec![Remark { kind: RemarkKind::NotUnderstood, place, text }];
        Self { remarks, is_refused: true, ..Self::default() }
    }

    /// Returns the reason why the whole input was rejected, or `None` if it was not. Input is
    /// rejected if it exceeds a limit or is not text.
    pub fn refusal_reason(&self) -> Option<&Remark> {
        self.remarks.first().filter(|_| self.is_refused)
    }

    /// Sets the input line to which the following steps are attributed. If a step is
    /// rejected, it is reported with this line.
    pub(crate) fn at(&mut self, place: &SourceLocation) {
        self.place.clone_from(place);
    }

    /// Adds a message for the user about the input line last passed to [`Self::at`].
    pub(crate) fn remark_here(&mut self, kind: RemarkKind, text: impl Into<String>) {
        self.remark(kind, &self.place.clone(), text);
    }

    /// Returns `true` if the import has exceeded its limit on commands or memory. Loops that can
    /// generate many steps from little input must then stop.
    pub(crate) fn is_full(&self) -> bool {
        self.overflow.is_some()
    }

    /// Adds `bytes` to the memory used by the import. Returns `true` if the import is still within
    /// its limits on commands and memory.
    fn reserve(&mut self, bytes: usize) -> bool {
        self.bytes += bytes;
        if self.bytes > RESULT_BYTES_MAX || self.steps.len() >= COMMANDS_MAX {
            self.overflow.get_or_insert_with(|| self.place.clone());
        }
        !self.is_full()
    }

    /// Appends a step, unless the import has exceeded its limit on commands or memory.
    pub(crate) fn push(&mut self, step: impl Into<Step>) {
        let mut step = step.into();
        if !self
            .reserve(size_of::<PlannedStep>() + step.command_line().size() + self.place.file.len())
        {
            return;
        }
        self.remove_repeated_options(&mut step);
        self.groups.extend(step.group().map(str::to_owned));
        self.steps.push(PlannedStep {
            step,
            place: self.place.clone(),
            is_forced: false,
            private: BTreeSet::new(),
        });
    }

    /// Keeps only the first value of a repeated option, as Pacemaker does. Reports each later value
    /// that differs from it.
    fn remove_repeated_options(&mut self, step: &mut Step) {
        for options in step.option_lists() {
            let mut first = BTreeMap::new();
            options.retain(|(name, value)| {
                let Some(known) = first.get(name) else {
                    first.insert(name.clone(), value.clone());
                    return true;
                };
                if known != value {
                    let text = format!("{name} is given twice; the first value is used");
                    self.remark_here(RemarkKind::Skipped, text);
                }
                false
            });
        }
    }

    /// Keeps only the steps for which `keep`, given the index and the step, returns `true`.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(usize, &Step) -> bool) {
        let mut positions = 0..;
        self.steps.retain(|planned| positions.next().is_some_and(|at| keep(at, &planned.step)));
        let groups = self.steps.iter().filter_map(|planned| planned.step.group());
        self.groups = groups.map(str::to_owned).collect();
    }

    /// Replaces the steps that the cluster rejected with messages for the user. `reasons` maps the
    /// index of each such step to its error.
    pub fn remove_rejected(&mut self, reasons: &BTreeMap<usize, impl ToString>) {
        for (at, reason) in reasons {
            let Some(planned) = self.steps.get(*at) else { continue };
            let command = planned.command_line();
            let reason = command.mask(&reason.to_string());
            self.remarks.push(Remark {
                kind: RemarkKind::NotUnderstood,
                place: planned.place.clone(),
                text: format!("this command is refused ({reason}): {command}"),
            });
        }
        self.retain(|at, _| !reasons.contains_key(&at));
        self.remarks.sort();
    }

    /// Adds a message for the user about an input line, unless the import has exceeded its limit on
    /// commands or memory.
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

    /// Reports a setting that may matter and was not understood.
    pub(crate) fn not_understood(&mut self, place: &SourceLocation, text: impl Into<String>) {
        self.remark(RemarkKind::NotUnderstood, place, text);
    }

    /// Reports something that the user must do or decide.
    pub(crate) fn manual_step(&mut self, place: &SourceLocation, text: impl Into<String>) {
        self.remark(RemarkKind::Todo, place, text);
    }

    /// Reports a setting that is not needed or has no equivalent.
    pub(crate) fn skipped(&mut self, place: &SourceLocation, text: impl Into<String>) {
        self.remark(RemarkKind::Skipped, place, text);
    }

    /// Reports a mistake in the input that was corrected.
    pub(crate) fn corrected(&mut self, place: &SourceLocation, text: impl Into<String>) {
        self.remark(RemarkKind::Corrected, place, text);
    }

    /// Reports a setting that now behaves differently.
    pub(crate) fn differs(&mut self, place: &SourceLocation, text: impl Into<String>) {
        self.remark(RemarkKind::Differs, place, text);
    }

    /// Returns the keyword of `known` that `written` stands for, and reports a corrected typo.
    pub(crate) fn keyword(
        &mut self,
        written: &str,
        known: impl IntoIterator<Item = &'static str> + Clone,
        place: &SourceLocation,
    ) -> Option<&'static str> {
        known.clone().into_iter().find(|name| *name == written).or_else(|| {
            let near = model::nearest(written, known)?;
            self.corrected(place, format!("'{written}' is read as '{near}'"));
            Some(near)
        })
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

    /// Records that the imported cluster had no fence device. If any service is imported, fencing
    /// will be disabled.
    pub(crate) fn note_no_fencing(&mut self, place: &SourceLocation) {
        self.without_fencing.get_or_insert_with(|| place.clone());
    }

    /// Records the number of nodes in the imported cluster.
    pub(crate) fn note_node_count(&mut self, count: usize, place: &SourceLocation) {
        self.nodes.get_or_insert_with(|| (count, place.clone()));
    }

    /// Records a resource that the user must create manually. Steps that depend on it are
    /// postponed.
    pub(crate) fn note_missing(&mut self, id: &str, place: &SourceLocation) {
        self.missing.insert(id.to_owned(), place.clone());
    }

    /// Returns `true` if the user must create this resource manually.
    pub(crate) fn is_missing(&self, id: &str) -> bool {
        self.missing.contains_key(id)
    }

    /// Replaces each step that depends on a resource that the user must create by hand with a
    /// message to run its command later. Resources that those steps would create count as missing
    /// too.
    fn postpone(&mut self) {
        // Map each missing id to its root cause, which is the resource that the user must create.
        let missing = std::mem::take(&mut self.missing).into_iter();
        let mut causes: BTreeMap<String, (String, SourceLocation)> =
            missing.map(|(id, place)| (id.clone(), (id, place))).collect();
        let mut groups = BTreeSet::new();
        for planned in std::mem::take(&mut self.steps) {
            let step = &planned.step;
            let group = step.group().map(str::to_owned);
            let Some(cause) = step.references().into_iter().find_map(|id| causes.get(id)).cloned()
            else {
                groups.extend(group);
                self.steps.push(planned);
                continue;
            };
            let (id, place) = &cause;
            let text = format!("when '{id}' exists, run: {}", step.command_line());
            self.manual_step(place, text);
            let group = group.filter(|group| !groups.contains(group));
            for id in step.created_id().map(str::to_owned).into_iter().chain(group) {
                causes.entry(id).or_insert_with(|| cause.clone());
            }
        }
    }

    /// Tells the user that a node that boots alone will not start resources, because the cluster
    /// needs quorum. The programs that are imported from did not.
    fn report_lone_node(&mut self) {
        let assumed = self.without_fencing.clone().map(|place| (2, place));
        let (place, rule) = match self.nodes.take().or(assumed) {
            Some((2, place)) => (
                place,
                "in a pair, a node that boots alone starts nothing until it has seen the other node",
            ),
            Some((3.., place)) => {
                (place, "a node starts nothing until more than half of the nodes are online")
            }
            _ => return,
        };
        let text = format!(
            "{rule}; previously, a single node started the service. After you have made sure that \
             every missing node is off, run: pcs quorum unblock"
        );
        self.differs(&place, text);
    }

    /// Completes the import: postpones steps that need a missing resource, disables fencing if
    /// there was no fence device, and sorts and deduplicates the messages. If a size limit was
    /// exceeded, rejects the whole input.
    pub(crate) fn finish(&mut self) {
        self.postpone();
        if !self.steps.is_empty() {
            self.report_lone_node();
        }
        if self.facts.has_cluster {
            self.steps.retain(|planned| planned.step.scope() != Scope::Hosts);
        }
        let has_service = self.steps.iter().any(|planned| planned.step.scope() == Scope::Service);
        if let Some(place) = self.without_fencing.take().filter(|_| has_service) {
            let step = Step::property("stonith-enabled", "false");
            self.steps.insert(
                0,
                PlannedStep {
                    step,
                    place: place.clone(),
                    is_forced: false,
                    private: BTreeSet::new(),
                },
            );
            let text = "no fence device was configured; add one, then set stonith-enabled=true";
            self.manual_step(&place, text);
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

    /// Returns the shell variables that the printed commands use in place of secrets.
    pub fn variables(&self) -> BTreeSet<String> {
        let mut variables = BTreeSet::new();
        for command in self.steps.iter().map(PlannedStep::command_line) {
            variables.extend(command.secrets().into_iter().map(|(name, _)| name));
        }
        variables
    }

    /// Formats the import as a shell script of `pcs` commands, with the messages for the user as
    /// comments.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        let variables = self.variables();
        if !variables.is_empty() {
            text.push_str("# Set these first, from the old files (--apply reads them there):\n");
            for variable in variables {
                text.push_str(&format!("#   {variable}=\n"));
            }
        }
        for (scope, title) in TITLES {
            let steps = self.steps.iter().filter(|planned| planned.step.scope() == scope);
            let lines: Vec<String> = steps.map(|step| step.command_line().to_string()).collect();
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

    /// Formats the import's messages for the user, with a heading for each kind.
    pub fn remarks_text(&self) -> String {
        remarks_text(&self.remarks)
    }
}

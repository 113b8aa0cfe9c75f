//! Creates the resources that monitor tracked scripts, processes and interfaces. Each resource is
//! shared by all groups.

use std::collections::{BTreeMap, BTreeSet};

use super::definitions::{Definition, INTERVAL_MS};
use super::scripts::{Purpose, purpose};
use super::tracking::{Subject, Tracked};
use super::values::{NodeValue, for_all_nodes};
use crate::file::File;
use crate::plan::Plan;
use crate::remark::RemarkKind;
use crate::service::duration;
use crate::step::{NewResource, has_secret};

/// The parameters of `ocf:systole:check`, in the order in which they appear in the command.
const PARAMETERS: [&str; 9] = [
    "command",
    "process",
    "match",
    "processes_min",
    "processes_max",
    "timeout",
    "failures",
    "successes",
    "user",
];

/// The number of seconds added to a script's timeout to get the operation timeout. If the sum is 20
/// s or less, the operation keeps the default timeout of 20 s.
const OPERATION_MARGIN: u64 = 10;

/// The maximum number of names with which a misspelled name is compared. This keeps the run time
/// linear in the input.
const SUGGESTIONS_MAX: usize = 100;

/// The kind and name of something that keepalived tracks: a script, process, file or interface.
pub(super) type Key = (Subject, String);

/// The cluster's replacement for a keepalived `track_…` entry: the check or file whose value
/// affects a group's placement.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    /// The id of an `ocf:systole:check` resource.
    Check(String),
    /// The path of a file that contains a number.
    File(String),
}

/// A `track_…` entry, with defaults filled in from its definition.
#[derive(Debug)]
pub(super) struct Resolved {
    pub(super) key: Key,
    /// The script's command or the file's path, as defined in the same node's configuration as the
    /// `track_…` entry.
    text: String,
    pub(super) weight: i32,
    pub(super) is_reversed: bool,
}

#[derive(Debug)]
pub(super) struct Checks<'a> {
    definitions: &'a BTreeMap<Key, Vec<Definition>>,
    files: &'a [File],
    ids: BTreeMap<Key, String>,
    purposes: BTreeMap<Key, Purpose>,
    /// Each group and tracking script for which the service that the script kept running has
    /// already been added as a resource.
    services: BTreeSet<(String, Key)>,
    used: BTreeSet<Key>,
}

impl<'a> Checks<'a> {
    pub(super) fn new(definitions: &'a BTreeMap<Key, Vec<Definition>>, files: &'a [File]) -> Self {
        let (ids, purposes, services, used) = Default::default();
        Self { definitions, files, ids, purposes, services, used }
    }

    /// Resolves a `track_…` entry against the definitions in the file with index `file`.
    pub(super) fn resolve(
        &mut self,
        tracked: &Tracked,
        file: usize,
        plan: &mut Plan,
    ) -> Option<Resolved> {
        let mut key = (tracked.subject, tracked.name.clone());
        let (mut text, mut weight, mut is_reversed) = (String::new(), 0, false);
        if tracked.subject != Subject::Interface {
            let definition = self.find(tracked, file, plan)?;
            key.1.clone_from(&definition.name);
            self.used.insert(key.clone());
            (text, weight, is_reversed) =
                (definition.text.clone(), definition.weight, definition.is_reversed);
            if text.is_empty() {
                return None;
            }
        }
        let (weight, is_reversed) =
            (tracked.weight.unwrap_or(weight), tracked.is_reversed.unwrap_or(is_reversed));
        Some(Resolved { key, text, weight, is_reversed })
    }

    fn find(&self, tracked: &Tracked, file: usize, plan: &mut Plan) -> Option<&'a Definition> {
        let in_file = |name: &str| {
            let all = self.definitions.get(&(tracked.subject, name.to_owned()))?;
            all.iter().find(|definition| definition.origin.file == file)
        };
        if let Some(definition) = in_file(&tracked.name) {
            return Some(definition);
        }
        let names = self.definitions.keys().filter(|(subject, _)| *subject == tracked.subject);
        let names = names.take(SUGGESTIONS_MAX).map(|(_, name)| name.as_str());
        let near = model::nearest(&tracked.name, names).and_then(in_file);
        let (key, name) = (tracked.subject.definition_key(), &tracked.name);
        match near {
            Some(near) => {
                plan.remark(
                    RemarkKind::Corrected,
                    &tracked.place,
                    format!("'{name}' is read as '{}'", near.name),
                );
            }
            None => plan.remark(
                RemarkKind::NotUnderstood,
                &tracked.place,
                format!("there is no {key} '{name}'"),
            ),
        }
        near
    }

    /// Returns the check resource or file that replaces a `track_…` entry, creating the check
    /// resource if necessary. Returns `None` if the entry is a script that does more than check.
    pub(super) fn source(
        &mut self,
        resolved: &Resolved,
        group: &str,
        plan: &mut Plan,
    ) -> Option<Source> {
        let key = &resolved.key;
        match key.0 {
            Subject::File => return Some(Source::File(resolved.text.clone())),
            Subject::Script if !self.classify_script(key, group, plan) => return None,
            _ => {}
        }
        if !self.ids.contains_key(key) {
            let id = self.create(key, plan);
            self.ids.insert(key.clone(), id);
        }
        self.ids.get(key).cloned().map(Source::Check)
    }

    /// Returns `true` if a script is a pure health check. If it keeps a service running, adds that
    /// service to the group instead.
    fn classify_script(&mut self, key: &Key, group: &str, plan: &mut Plan) -> bool {
        let script = &self.definitions[key][0];
        let (name, place) = (&script.name, &script.place);
        let classify = || {
            let first = purpose(&script.text, self.files);
            let checks = |purpose: &Purpose| matches!(purpose, Purpose::Checks | Purpose::Unknown);
            for other in &self.definitions[key][1..] {
                let own = purpose(&other.text, self.files);
                if own != first && !(checks(&own) && checks(&first)) {
                    let text = format!(
                        "'{name}' does not start or stop the same as at {place}: make both scripts only check, and repeat the import"
                    );
                    plan.remark(RemarkKind::NotUnderstood, &other.place, text);
                }
            }
            first
        };
        match self.purposes.entry(key.clone()).or_insert_with(classify) {
            Purpose::Checks => true,
            Purpose::Unknown => {
                // Only the program is shown, because the command may contain a password.
                let program = script.text.split_whitespace().next().unwrap_or_default();
                let program = if has_secret(program) { "the script" } else { program };
                let text = format!(
                    "{program} is taken for a script that only checks (exit 0 = good), and fails where it is missing. If it starts a service, or ends keepalived, import the script as well"
                );
                plan.remark(RemarkKind::Todo, place, text);
                true
            }
            Purpose::StopsKeepalived => {
                let text = format!(
                    "'{name}' ends keepalived, and names no service: write a script that only checks (exit 0 = good), and import that"
                );
                plan.remark(RemarkKind::NotUnderstood, place, text);
                false
            }
            Purpose::RestartsService(service) => {
                if self.services.insert((group.to_owned(), key.clone())) {
                    plan.at(place);
                    let agent = crate::service::agent(service, place, plan);
                    let resource = NewResource::new(plan.id(service), agent);
                    let interval = [("interval", duration(script.interval_ms))];
                    plan.push(resource.operation("monitor", interval).in_group(group));
                    let text = format!(
                        "'{name}' kept {service} running: the cluster does that now, and moves the address when it cannot: systemctl disable --now {service}"
                    );
                    plan.remark(RemarkKind::Differs, place, text);
                }
                false
            }
        }
    }

    fn create(&self, key: &Key, plan: &mut Plan) -> String {
        let is_link = key.0 == Subject::Interface;
        let id = plan.id(&if is_link { format!("link-{}", key.1) } else { key.1.clone() });
        let mut resource = NewResource::new(&id, "ocf:systole:check");
        if is_link {
            resource = resource.parameter("interface", &key.1);
        }
        let sides = self.definitions.get(key).map_or(&[][..], Vec::as_slice);
        if let Some(first) = sides.first() {
            plan.at(&first.place);
        }
        for name in PARAMETERS {
            let values = sides.iter().map(|side| NodeValue {
                node: side.origin.node.as_deref(),
                place: &side.place,
                text: side.parameters.get(name).cloned().unwrap_or_default(),
            });
            resource =
                resource.parameters(for_all_nodes(name, values, plan).map(|value| (name, value)));
        }
        let interval_ms = sides.iter().map(|side| side.interval_ms).min().unwrap_or(INTERVAL_MS);
        for side in sides.iter().filter(|side| side.interval_ms != interval_ms) {
            let text = format!("'{}' runs every {} on all nodes", side.name, duration(interval_ms));
            plan.remark(RemarkKind::Differs, &side.place, text);
        }
        let limits =
            sides.iter().filter_map(|side| side.parameters.get("timeout")?.parse::<u64>().ok());
        let seconds = limits.max().filter(|seconds| *seconds > OPERATION_MARGIN);
        let timeout =
            seconds.map(|seconds| ("timeout", format!("{}s", seconds + OPERATION_MARGIN)));
        let interval = ("interval", duration(interval_ms));
        resource = resource.operation("monitor", std::iter::once(interval).chain(timeout.clone()));
        if timeout.is_some() {
            resource = resource.operation("start", timeout);
        }
        plan.push(resource.in_clone());
        id
    }

    /// Reports the scripts, processes and files that are defined for tracking but that no VRRP
    /// instance tracks.
    pub(super) fn finish(&self, plan: &mut Plan) {
        let unused = self.definitions.iter().filter(|(key, _)| !self.used.contains(*key));
        for definition in unused.flat_map(|(_, sides)| sides) {
            let text = format!("'{}': no instance tracks it", definition.name);
            plan.remark(RemarkKind::Skipped, &definition.place, text);
        }
    }
}

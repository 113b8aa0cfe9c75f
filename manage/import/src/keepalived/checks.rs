//! Creates the resources that monitor tracked scripts, processes and interfaces. Each resource is
//! shared by all groups.

use std::collections::{BTreeMap, BTreeSet};

use super::definitions::{Definition, INTERVAL_MS};
use super::scripts::Scripts;
use super::tracking::{Subject, Tracked};
use super::values::{NodeValue, for_all_nodes};
use crate::file::File;
use crate::plan::Plan;
use crate::service::duration;
use crate::step::NewResource;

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
    scripts: Scripts<'a>,
    ids: BTreeMap<Key, String>,
    used: BTreeSet<Key>,
}

impl<'a> Checks<'a> {
    pub(super) fn new(definitions: &'a BTreeMap<Key, Vec<Definition>>, files: &'a [File]) -> Self {
        Self {
            definitions,
            scripts: Scripts::new(files),
            ids: BTreeMap::new(),
            used: BTreeSet::new(),
        }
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
                plan.corrected(&tracked.place, format!("'{name}' is read as '{}'", near.name));
            }
            None => plan.not_understood(&tracked.place, format!("there is no {key} '{name}'")),
        }
        near
    }

    /// Returns the check resource or file that replaces a `track_…` entry, creating the check
    /// resource if necessary.
    pub(super) fn source(&mut self, resolved: &Resolved, plan: &mut Plan) -> Source {
        let key = &resolved.key;
        if key.0 == Subject::File {
            return Source::File(resolved.text.clone());
        }
        if let Some(id) = self.ids.get(key) {
            return Source::Check(id.clone());
        }
        let id = self.create(key, plan);
        self.ids.insert(key.clone(), id.clone());
        Source::Check(id)
    }

    /// Records a `track_…` entry of an instance that is left out, so that its definition is not
    /// reported as untracked.
    pub(super) fn skip(&mut self, tracked: &Tracked) {
        self.used.insert((tracked.subject, tracked.name.clone()));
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
        if key.0 == Subject::Script {
            for side in sides {
                self.scripts.report(side, plan);
            }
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
            plan.differs(&side.place, text);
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
            let text = format!("'{}' is not tracked by any instance", definition.name);
            plan.skipped(&definition.place, text);
        }
    }
}

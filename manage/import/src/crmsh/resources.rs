//! Imports crmsh primitives, templates, groups, clones and bundles.

use std::collections::{BTreeMap, BTreeSet};

use action::{
    BundleCreate, GroupAdd, Options, ResourceClone, ResourceDescribe, ResourceMeta,
    ResourceUtilization,
};
use pcs::nvset::Pairs;

use super::fencing;
use super::objects::Object;
use super::words::{pair, role};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::step::{NewResource, pairs, quote};

/// The operation options that pcs supports.
const OPERATION: [&str; 10] = [
    "interval",
    "timeout",
    "role",
    "on-fail",
    "enabled",
    "start-delay",
    "interval-origin",
    "record-pending",
    "description",
    "OCF_CHECK_LEVEL",
];

/// A primitive or a template.
#[derive(Clone, Debug, Default)]
pub(super) struct Primitive {
    pub(super) place: SourceLocation,
    pub(super) id: String,
    pub(super) agent: String,
    pub(super) params: Pairs,
    pub(super) meta: Pairs,
    description: Option<String>,
    utilization: Pairs,
    operations: Vec<(String, Pairs)>,
}

/// Creates all resources. Members are created before their group or clone.
pub(super) fn create(objects: &[Object], plan: &mut Plan) {
    let of = |kinds: &'static [&'static str]| {
        objects.iter().filter(|object| kinds.contains(&object.kind.as_str()))
    };
    let mut templates = BTreeMap::new();
    for object in of(&["rsc_template"]) {
        let template = primitive(object, &BTreeMap::new(), plan);
        templates.insert(template.id.clone(), template);
        let text = "the settings of this template are copied into each resource that uses it";
        plan.differs(&object.place, text);
    }
    let bundles: BTreeMap<String, String> =
        of(&["bundle"]).filter_map(|object| bundle(object, plan)).collect();
    let mut monitors: BTreeMap<&str, Vec<&Object>> = BTreeMap::new();
    for object in of(&["monitor"]) {
        let id = object.word(0).split(':').next().unwrap_or_default();
        monitors.entry(id).or_default().push(object);
    }
    for object in of(&["primitive"]) {
        if plan.is_full() {
            return;
        }
        let mut primitive = primitive(object, &templates, plan);
        for object in monitors.remove(object.word(0)).unwrap_or_default() {
            primitive.operations.push(monitor(object, plan));
        }
        primitive.create(bundles.get(&primitive.id), plan);
    }
    for (id, object) in monitors.iter().flat_map(|(id, all)| all.iter().map(move |one| (id, one))) {
        plan.not_understood(&object.place, format!("there is no primitive '{id}'"));
    }
    for object in of(&["group"]) {
        let (members, meta) = members_and_meta(object, plan);
        if members.is_empty() {
            continue;
        }
        plan.push(GroupAdd {
            group: object.word(0).to_owned(),
            resources: members,
            ..Default::default()
        });
        if !meta.is_empty() {
            plan.push(ResourceMeta { resource: object.word(0).to_owned(), meta: meta.into() });
        }
        describe(object, plan);
    }
    for object in of(&["clone", "ms", "master"]) {
        let id = object.word(0).to_owned();
        let (mut members, mut meta) = members_and_meta(object, plan);
        let Some(resource) = members.pop() else { continue };
        if !members.is_empty() {
            let text = format!(
                "'{id}' has more than one member; put the members into a group, and clone the group"
            );
            plan.not_understood(&object.place, text);
            continue;
        }
        let is_promotable = object.kind != "clone"
            || meta.iter().any(|(name, value)| name == "promotable" && value == "true");
        meta.retain(|(name, _)| name != "promotable");
        plan.push(ResourceClone {
            resource,
            id: Some(id),
            promotable: is_promotable,
            meta: meta.into(),
        });
        describe(object, plan);
    }
}

/// Adds an import step that sets the description of a group or clone, if the crmsh statement has
/// one.
fn describe(object: &Object, plan: &mut Plan) {
    let text = object.words.iter().find_map(|word| word.strip_prefix("description="));
    if let Some(text) = text {
        plan.push(ResourceDescribe {
            resource: object.word(0).to_owned(),
            description: text.to_owned(),
        });
    }
}

/// Converts a legacy meta attribute name to the current one.
fn current_name(name: &str) -> String {
    match name {
        "master-max" => "promoted-max".to_owned(),
        "master-node-max" => "promoted-node-max".to_owned(),
        // Old versions allowed underscores in place of hyphens.
        name if name.contains('_') && !name.starts_with('_') => name.replace('_', "-"),
        name => name.to_owned(),
    }
}

/// Converts the legacy name and role value of a meta attribute to the current ones.
fn meta_attribute(name: &str, value: &str) -> (String, String) {
    let name = current_name(name);
    let value = if name == "target-role" { role(value) } else { value };
    (name, value.to_owned())
}

/// Returns the `NAME` part of `$ID:NAME` or `$NAME`, which is crmsh's syntax for giving a value an
/// id.
fn without_id(name: &str) -> &str {
    name.strip_prefix('$').map_or(name, |rest| rest.split_once(':').map_or(rest, |(_, name)| name))
}

fn members_and_meta(object: &Object, plan: &mut Plan) -> (Vec<String>, Pairs) {
    plan.at(&object.place);
    let mut members = Vec::new();
    let mut meta = Vec::new();
    for word in object.words.iter().skip(1) {
        match pair(word) {
            Some(("$id" | "description", _)) => {}
            Some(("$id-ref", name)) => {
                let text = format!(
                    "'{}' refers to the set '{name}', which is not supported; replace the \
                     reference with the set's values",
                    object.word(0)
                );
                plan.not_understood(&object.place, text);
            }
            Some((name, value)) => meta.push(meta_attribute(without_id(name), value)),
            None if word == "params" && object.words.last() != Some(word) => {
                let text =
                    format!("the params of '{}' are read as meta attributes", object.word(0));
                plan.differs(&object.place, text);
            }
            None if ["meta", "params"].contains(&word.as_str()) => {}
            None => members.push(word.clone()),
        }
    }
    if members.is_empty() {
        plan.not_understood(&object.place, format!("'{}' has no member", object.word(0)));
    }
    (members, meta)
}

/// Parses a primitive. Its template, if any, supplies the defaults.
fn primitive(
    object: &Object,
    templates: &BTreeMap<String, Primitive>,
    plan: &mut Plan,
) -> Primitive {
    let mut read = Primitive::begin(object, templates, plan);
    let mut section = "";
    let mut given = BTreeSet::new();
    let mut own_operations: Vec<(String, Pairs)> = Vec::new();
    let mut words = object.words.iter().skip(2).peekable();
    while let Some(word) = words.next() {
        let named = |(name, value)| match name {
            "$id" | "$id-ref" => (name, value),
            _ => (without_id(name), value),
        };
        match (word.as_str(), pair(word).map(named)) {
            ("params" | "meta" | "utilization" | "operations", _) => section = word,
            ("op", _) => {
                section = "op";
                let name = words.next().cloned().unwrap_or_default();
                own_operations.push((name, Vec::new()));
            }
            // These keywords introduce more values for the preceding operation.
            ("op_params" | "op_meta", _) => section = "op",
            ("rule", _) => {
                let text = format!(
                    "'{}' has values with a rule, which pcs cannot create; add them with 'pcs \
                     cluster edit'",
                    read.id
                );
                plan.not_understood(&object.place, text);
                // Skip the rule and its values, which end where the next attribute set or operation
                // begins.
                let sections = ["params", "meta", "utilization", "operations", "op"];
                while words.next_if(|word| !sections.contains(&word.as_str())).is_some() {}
            }
            (_, Some(("$id-ref", name))) => {
                let text = format!(
                    "'{}' refers to the set '{name}', which is not supported; replace the \
                     reference with the set's values",
                    read.id
                );
                plan.not_understood(&object.place, text);
            }
            (_, Some(("$id", _))) => {}
            (_, Some(("description", text))) if !matches!(section, "params" | "op") => {
                read.description = Some(text.to_owned());
            }
            (_, Some((name, _))) if section != "op" && !given.insert((section, name)) => {
                let text = format!("'{}' has {name} twice; the first value is used", read.id);
                plan.skipped(&object.place, text);
            }
            (_, Some((name, value))) => match section {
                "op" => {
                    let option = operation_option(name, value, &object.place, plan);
                    if let Some((_, options)) = own_operations.last_mut() {
                        options.extend(option);
                    }
                }
                "meta" => {
                    let (name, value) = meta_attribute(name, value);
                    set(&mut read.meta, &name, &value);
                }
                "utilization" => set(&mut read.utilization, name, value),
                _ => set(&mut read.params, name, value),
            },
            (other, None) => {
                plan.not_understood(&object.place, format!("'{other}' has no value"));
            }
        }
    }
    for (name, options) in own_operations {
        read.set_operation(name, options);
    }
    read
}

/// Converts an option of an operation, or reports that pcs does not have it.
fn operation_option(
    name: &str,
    value: &str,
    place: &SourceLocation,
    plan: &mut Plan,
) -> Option<(String, String)> {
    if !OPERATION.contains(&name) {
        plan.skipped(place, format!("{name}={value}: pcs does not support this operation option"));
        return None;
    }
    let value = match name {
        "role" => role(value).to_owned(),
        "on-fail" => value.to_lowercase(),
        _ => value.to_owned(),
    };
    Some((name.to_owned(), value))
}

fn set(pairs: &mut Pairs, name: &str, value: &str) {
    pairs.retain(|(known, _)| known != name);
    pairs.push((name.to_owned(), value.to_owned()));
}

/// Returns an agent's full name, with class and provider.
fn full_name(agent: &str, place: &SourceLocation, plan: &mut Plan) -> String {
    if agent.contains("::") {
        let plain = agent.replace("::", ":");
        plan.corrected(place, format!("'{agent}' is read as '{plain}'"));
        return plain;
    }
    match agent.contains(':') {
        true => agent.to_owned(),
        false => format!("ocf:heartbeat:{agent}"),
    }
}

impl Primitive {
    /// Returns a primitive with the ID and the agent of `object`, and the values of its template.
    fn begin(object: &Object, templates: &BTreeMap<String, Self>, plan: &mut Plan) -> Self {
        let agent = object.word(1);
        let mut read = match agent.strip_prefix('@') {
            Some(name) => templates.get(name).cloned().unwrap_or_else(|| {
                plan.not_understood(&object.place, format!("there is no rsc_template '{name}'"));
                Self::default()
            }),
            None => Self { agent: full_name(agent, &object.place, plan), ..Self::default() },
        };
        read.place = object.place.clone();
        object.word(0).clone_into(&mut read.id);
        read.description = None;
        read
    }

    /// Adds an operation, replacing one with the same name and interval.
    fn set_operation(&mut self, name: String, options: Pairs) {
        let interval = |options: &Pairs| {
            options.iter().find(|(name, _)| name == "interval").map(|(_, value)| value.clone())
        };
        let own = interval(&options);
        self.operations.retain(|(known, of)| *known != name || interval(of) != own);
        self.operations.push((name, options));
    }

    fn create(&self, bundle: Option<&String>, plan: &mut Plan) {
        plan.at(&self.place);
        if self.agent.is_empty() {
            plan.note_missing(&self.id, &self.place);
            return;
        }
        let fence_agent = self.agent.strip_prefix("stonith:");
        let mut resource = match fence_agent {
            Some(agent) => fencing::device(agent, self, plan),
            None => NewResource::new(&self.id, &self.agent).parameters(self.params.clone()),
        };
        for (name, options) in &self.operations {
            let options =
                if options.is_empty() { pairs([("interval", "0")]) } else { options.clone() };
            resource = resource.operation(name, options);
        }
        resource.action.meta = self.meta.clone().into();
        resource.action.no_default_operations = true;
        match (fence_agent, bundle) {
            (Some(_), Some(bundle)) => {
                let text =
                    format!("the fence device '{}' cannot be in the bundle '{bundle}'", self.id);
                plan.not_understood(&self.place, text);
            }
            _ => resource.action.bundle = bundle.cloned(),
        }
        if fence_agent.is_some() {
            resource.action.agent.insert_str(0, "stonith:");
        }
        plan.push(resource);
        if let Some(description) = &self.description {
            plan.push(ResourceDescribe {
                resource: self.id.clone(),
                description: description.clone(),
            });
        }
        let has_monitor = self.operations.iter().any(|(name, _)| name == "monitor");
        if !has_monitor && fence_agent.is_none() {
            let text = format!(
                "'{}' had no monitor. It now has one, and is recovered when it fails. To remove \
                 the monitor, run: pcs resource op remove {} monitor",
                self.id,
                quote(&self.id)
            );
            plan.differs(&self.place, text);
        }
        if !self.utilization.is_empty() {
            let (resource, values) = (self.id.clone(), self.utilization.clone());
            plan.push(ResourceUtilization { resource, utilization: values.into() });
        }
    }
}

/// Parses `monitor R[:ROLE] INTERVAL[:TIMEOUT]` into an operation.
fn monitor(object: &Object, plan: &mut Plan) -> (String, Pairs) {
    let (_, of_role) = object.word(0).split_once(':').unwrap_or_default();
    for word in object.words.iter().skip(2) {
        plan.not_understood(&object.place, format!("unexpected '{word}' after the interval"));
    }
    let (interval, timeout) = object.word(1).split_once(':').unwrap_or((object.word(1), ""));
    let all = [("interval", interval), ("timeout", timeout), ("role", role(of_role))];
    let given = all.iter().filter(|(_, value)| !value.is_empty());
    let options = given.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    ("monitor".to_owned(), options)
}

/// Creates a bundle. If it contains a primitive, returns the ids of the primitive and the bundle.
fn bundle(object: &Object, plan: &mut Plan) -> Option<(String, String)> {
    plan.at(&object.place);
    let id = object.word(0);
    let mut request = BundleCreate { bundle: id.to_owned(), ..Default::default() };
    let (mut section, mut inside) = ("", None);
    let mut words = object.words.iter().skip(1);
    while let Some(word) = words.next() {
        match word.as_str() {
            "docker" | "podman" | "rkt" => {
                request.container_type.clone_from(word);
                section = "container";
            }
            "port-mapping" => {
                request.ports.push(Options::default());
                section = word;
            }
            "storage-mapping" => {
                request.storage.push(Options::default());
                section = word;
            }
            "network" | "meta" => section = word,
            "storage" | "{" | "}" => {}
            "primitive" => inside = words.next().cloned(),
            _ => {
                let options = match section {
                    "container" => Some(&mut request.container),
                    "network" => Some(&mut request.network),
                    "port-mapping" => request.ports.last_mut(),
                    "storage-mapping" => request.storage.last_mut(),
                    "meta" => Some(&mut request.meta),
                    _ => None,
                };
                let problem = match (pair(word), options) {
                    (Some((name, value)), Some(options)) => {
                        let name = if name == "masters" { "promoted-max" } else { name };
                        options.push((name.to_owned(), value.to_owned()));
                        continue;
                    }
                    (Some((name, _)), None) => {
                        format!("'{name}' must come after the container type")
                    }
                    (None, _) => format!("'{word}' has no value"),
                };
                plan.not_understood(&object.place, problem);
            }
        }
    }
    request.ports.retain(|map| !map.is_empty());
    request.storage.retain(|map| !map.is_empty());
    plan.push(request);
    inside.map(|primitive| (primitive, id.to_owned()))
}

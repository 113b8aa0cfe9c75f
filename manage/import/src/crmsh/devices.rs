//! Handles fence devices in groups and clones, which crmsh allows but pcs rejects.

use std::collections::{BTreeMap, BTreeSet};

use super::clones::BRACKETS;
use super::objects::Object;
use super::words::pair;
use crate::plan::Plan;

/// The fence devices that were taken out of groups and clones.
#[derive(Debug, Default)]
pub(super) struct ExtractedDevices {
    /// The devices that each group or clone contained.
    devices: BTreeMap<String, Vec<String>>,
    /// The groups and clones that were removed because they contained only fence devices.
    dissolved: BTreeSet<String>,
    /// The ids of the removed clones and their members, and of the fence devices taken out of the
    /// remaining clones.
    cloned: BTreeSet<String>,
}

impl ExtractedDevices {
    /// Takes fence devices out of groups and clones. Each device inherits its parent's target role.
    pub(super) fn take_from(objects: &mut Vec<Object>, plan: &mut Plan) -> Self {
        let is_device =
            |object: &Object| object.kind == "primitive" && object.word(1).starts_with("stonith:");
        let ids = objects.iter().filter(|object| is_device(object));
        // Map each resource that has not been found in a group or clone yet to the fence devices
        // that it is or contains.
        let mut inside: BTreeMap<String, Vec<String>> = ids
            .map(|device| (device.word(0).to_owned(), vec![device.word(0).to_owned()]))
            .collect();
        let mut removed: BTreeSet<String> = inside.keys().cloned().collect();
        let (mut freed, mut roles) = (Self::default(), BTreeMap::new());
        for kind in ["group", "clone"] {
            for object in objects.iter_mut().filter(|object| object.kind == kind) {
                let devices: Vec<String> =
                    object.members().filter_map(|member| inside.remove(member)).flatten().collect();
                if devices.is_empty() {
                    continue;
                }
                let id = object.word(0).to_owned();
                if let Some(role) = target_role(object) {
                    for device in &devices {
                        roles.entry(device.clone()).or_insert_with(|| role.to_owned());
                    }
                }
                if kind == "clone" {
                    freed.cloned.extend(devices.iter().cloned());
                }
                let text = if object.members().all(|member| removed.contains(member)) {
                    if kind == "clone" {
                        freed.cloned.extend(object.members().chain([&*id]).map(str::to_owned));
                    }
                    removed.insert(id.clone());
                    freed.dissolved.insert(id.clone());
                    format!(
                        "the {kind} '{id}' is not imported, because it contains only fence devices"
                    )
                } else {
                    object.words.retain(|word| !removed.contains(word));
                    format!("the fence devices of '{id}' run outside this {kind}")
                };
                let text = format!(
                    "{text}: every node can use a device, wherever it runs. Each device gets its locations and target-role, but no other option"
                );
                plan.differs(&object.place, text);
                inside.insert(id.clone(), devices.clone());
                freed.devices.insert(id, devices);
            }
        }
        objects.retain(|object| {
            !["group", "clone"].contains(&object.kind.as_str())
                || !freed.dissolved.contains(object.word(0))
        });
        for device in objects.iter_mut().filter(|object| is_device(object)) {
            if let Some(role) = roles.get(device.word(0)).filter(|_| target_role(device).is_none())
            {
                device.words.extend(["meta".to_owned(), format!("target-role={role}")]);
            }
        }
        freed
    }

    /// If `name` is a group or clone that was removed because it held only fence devices, returns
    /// those devices. Otherwise returns `name` itself.
    pub(super) fn replacements<'a>(&'a self, name: &'a str) -> Vec<&'a str> {
        match self.devices.get(name).filter(|_| self.dissolved.contains(name)) {
            Some(devices) => devices.iter().map(String::as_str).collect(),
            None => vec![name],
        }
    }

    /// Returns a constraint in which each removed group or clone of fence devices is replaced by
    /// those devices. Returns `None` if that would change the constraint's meaning.
    pub(super) fn rewrite_constraint(&self, object: Object, plan: &mut Plan) -> Option<Object> {
        if object.kind == "location" {
            return Some(self.location(object));
        }
        let (mut words, mut seen) = (Vec::new(), BTreeSet::new());
        // Only an order constraint can have a resource directly after its id.
        let first = if object.kind == "order" { 1 } else { 2 };
        for (at, word) in object.words.iter().enumerate() {
            let core = word.trim_matches(BRACKETS);
            let name = core.split(':').next().unwrap_or_default();
            if at < first || word.ends_with(':') || pair(word).is_some() {
                words.push(word.clone());
                continue;
            }
            let devices = self.replacements(name);
            if object.kind != "rsc_ticket" && (self.cloned.contains(name) || devices.len() > 1) {
                let text = format!(
                    "'{}' is not imported, because it would have another effect: '{name}' is \
                     imported as separate fence devices, each on one node",
                    object.word(0)
                );
                plan.not_understood(&object.place, text);
                return None;
            }
            if !self.dissolved.contains(name) || !seen.insert(name) {
                words.push(word.clone());
                continue;
            }
            let (before, behind) = word.split_once(core).unwrap_or_default();
            let devices = devices.iter().map(|device| core.replacen(name, device, 1));
            let all = [before.to_owned()].into_iter().chain(devices).chain([behind.to_owned()]);
            words.extend(all.filter(|word| !word.is_empty()));
        }
        Some(Object { words, ..object })
    }

    /// Extends a location constraint on a group or clone to the fence devices that were taken out
    /// of that group or clone.
    fn location(&self, object: Object) -> Object {
        let last = match object.word(1).starts_with('{') {
            true => object.words.iter().position(|word| word.ends_with('}')),
            false => Some(1),
        };
        let Some(last) = last else { return object };
        let names = object.words.get(1..=last).unwrap_or_default().iter();
        let mut names: Vec<&str> = names.map(|word| word.trim_matches(['{', '}'])).collect();
        let mut seen = BTreeSet::new();
        names.retain(|name| !name.is_empty() && seen.insert(*name));
        let devices = names.iter().filter_map(|name| self.devices.get(*name)).flatten();
        let devices: Vec<&str> = devices.map(String::as_str).collect();
        if devices.is_empty() {
            return object;
        }
        names.retain(|name| !self.dissolved.contains(*name));
        names.extend(devices.into_iter().filter(|device| seen.insert(*device)));
        if names.len() > 1 {
            names.insert(0, "{");
            names.push("}");
        }
        let rest = object.words.iter().skip(last + 1).map(String::as_str);
        let words =
            [object.word(0)].into_iter().chain(names).chain(rest).map(str::to_owned).collect();
        Object { words, ..object }
    }
}

/// Returns the target role that an object sets.
fn target_role(object: &Object) -> Option<&str> {
    object.words.iter().filter_map(|word| pair(word)).find_map(|(name, value)| {
        let name = name.rsplit([':', '$']).next()?;
        ["target-role", "target_role"].contains(&name).then_some(value)
    })
}

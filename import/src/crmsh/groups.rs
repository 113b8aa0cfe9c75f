//! Uses of groups and clones that crmsh allows and pcs refuses.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::Object;
use super::{CONSTRAINTS, pair};
use crate::plan::{Kind, Plan};

/// The members of groups that start in their order, each with its group and its position.
#[derive(Debug)]
pub(super) struct Groups<'a>(BTreeMap<&'a str, (&'a str, usize)>);

impl<'a> Groups<'a> {
    pub(super) fn of(objects: &'a [Object]) -> Self {
        let is_ordered = |group: &&Object| {
            let mut options = group.words.iter().filter_map(|word| pair(word));
            group.kind == "group"
                && options.all(|(name, value)| name != "ordered" || value == "true")
        };
        let members = objects.iter().filter(is_ordered).flat_map(|group| {
            group.members().enumerate().map(|(at, member)| (member, (group.word(0), at)))
        });
        Self(members.collect())
    }

    /// Returns the group that starts `first` before `then`.
    pub(super) fn ordering(&self, first: &str, then: &str) -> Option<&str> {
        let ((group, before), (other, after)) = (self.0.get(first)?, self.0.get(then)?);
        (group == other && before < after).then_some(group)
    }
}

/// Takes fence devices out of groups and clones: every node can use a device, wherever it runs.
///
/// If a group or clone had nothing else, its first device replaces it in constraints and tags.
pub(super) fn free_fence_devices(objects: &mut Vec<Object>, plan: &mut Plan) {
    let is_device =
        |object: &&Object| object.kind == "primitive" && object.word(1).starts_with("stonith:");
    let ids = objects.iter().filter(is_device).map(|device| device.word(0).to_owned());
    // each device, and each group or clone of devices alone, with the device that stands for it
    let mut devices: BTreeMap<String, String> = ids.map(|id| (id.clone(), id)).collect();
    let mut dissolved = BTreeSet::new();
    for kind in ["group", "clone"] {
        for object in objects.iter_mut().filter(|object| object.kind == kind) {
            let Some(device) = object.members().find_map(|member| devices.get(member)).cloned()
            else {
                continue;
            };
            let id = object.word(0).to_owned();
            let text = if object.members().all(|member| devices.contains_key(member)) {
                devices.insert(id.clone(), device.clone());
                dissolved.insert(id.clone());
                format!(
                    "the {kind} '{id}' of fence devices is left out with its options, and its constraints count for '{device}'"
                )
            } else {
                object.words.retain(|word| !devices.contains_key(word));
                format!("the fence devices of '{id}' run outside this group")
            };
            plan.say(
                Kind::Differs,
                &object.place,
                format!("{text}: every node can use a device, wherever it runs"),
            );
        }
    }
    objects.retain(|object| {
        !["group", "clone"].contains(&object.kind.as_str()) || !dissolved.contains(object.word(0))
    });
    let names_resources =
        |object: &&mut Object| object.kind == "tag" || CONSTRAINTS.contains(&object.kind.as_str());
    for word in objects
        .iter_mut()
        .filter(names_resources)
        .flat_map(|object| object.words.iter_mut().skip(1))
    {
        let name = word.trim_matches(super::clones::BRACKETS).split(':').next().unwrap_or_default();
        if let Some(device) = devices.get(name) {
            *word = word.replacen(name, device, 1);
        }
    }
}

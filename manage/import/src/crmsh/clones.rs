//! Rewrites constraints that name a resource inside a clone. Pacemaker applies them to the clone,
//! but pcs requires the clone's id.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::Object;
use super::words::pair;
use crate::plan::Plan;

/// The clone or bundle that contains each resource, directly or through a group.
#[derive(Debug)]
pub(super) struct Clones(BTreeMap<String, String>);

impl Clones {
    pub(super) fn of(objects: &[Object]) -> Self {
        let groups = objects.iter().filter(|object| object.kind == "group");
        let mut groups: BTreeMap<&str, &Object> =
            groups.map(|group| (group.word(0), group)).collect();
        let mut outer = BTreeMap::new();
        for object in objects {
            let inside: Vec<&str> = match object.kind.as_str() {
                "clone" | "ms" | "master" => object.members().collect(),
                "bundle" => {
                    let at = object.words.iter().position(|word| word == "primitive");
                    at.map(|at| object.word(at + 1)).into_iter().collect()
                }
                _ => continue,
            };
            for member in inside {
                let of_group = groups.remove(member).into_iter().flat_map(Object::members);
                for name in of_group.chain([member]) {
                    outer.insert(name.to_owned(), object.word(0).to_owned());
                }
            }
        }
        Self(outer)
    }

    /// Returns a copy of a constraint in which each cloned resource is replaced by its clone.
    /// Returns `None` if the result would only relate a clone to itself.
    pub(super) fn rewrite_constraint(&self, object: &Object, plan: &mut Plan) -> Option<Object> {
        let mut named = Object { words: Vec::new(), ..object.clone() };
        let mut reported = BTreeSet::new();
        let mut resources = BTreeSet::new();
        // Find the last word that can name a resource. In a location constraint, the resources are
        // followed by a score and a node.
        let last = match object.kind.as_str() {
            "location" if object.word(1).starts_with('{') => {
                object.words.iter().position(|word| word.ends_with('}'))
            }
            "location" => Some(1),
            _ => None,
        };
        for (at, word) in object.words.iter().enumerate() {
            let core = word.trim_matches(BRACKETS);
            let name = core.split(':').next().unwrap_or_default();
            let is_resource = at > 0
                && last.is_none_or(|last| at <= last)
                && !word.ends_with(':')
                && pair(word).is_none();
            if !is_resource || name.is_empty() {
                named.words.push(word.clone());
                continue;
            }
            let clone = self.0.get(name);
            if let Some(clone) = clone.filter(|_| reported.insert(name)) {
                let text = format!(
                    "'{name}' is a member of '{clone}', so the constraint is applied to that clone"
                );
                plan.corrected(&object.place, text);
            }
            let is_new = resources.insert(clone.map_or(name, String::as_str));
            named.words.push(match clone {
                Some(clone) if is_new => word.replacen(name, clone, 1),
                // A clone is listed only once, even if the constraint names two of its members.
                Some(_) => word.replacen(core, "", 1),
                None => word.clone(),
            });
        }
        let needs_two = !matches!(object.kind.as_str(), "location" | "rsc_ticket");
        if needs_two && resources.len() == 1 && !reported.is_empty() {
            let text = format!(
                "'{}' had no effect, because it only refers to members of one clone",
                object.word(0)
            );
            plan.skipped(&object.place, text);
            return None;
        }
        named.words.retain(|word| !word.is_empty());
        Some(named)
    }
}

pub(super) const BRACKETS: [char; 6] = ['(', ')', '[', ']', '{', '}'];

#[cfg(test)]
mod tests {
    use super::Clones;
    use crate::crmsh::objects::Object;
    use crate::plan::Plan;
    use crate::remark::SourceLocation;

    fn object(text: &str) -> Object {
        let mut words = text.split(' ').map(str::to_owned);
        Object {
            place: SourceLocation::default(),
            kind: words.next().unwrap(),
            words: words.collect(),
        }
    }

    #[test]
    fn a_constraint_on_a_clone_member_is_rewritten_to_name_the_clone() {
        let objects = [
            "ms m st meta notify=true",
            "clone c g",
            "group g a b",
            "bundle x docker image=i primitive w",
        ];
        let clones = Clones::of(&objects.map(object));
        for (written, wanted) in [
            ("colocation k inf: ip st:Master", Some("k inf: ip m:Master")),
            ("order k inf: st:promote ip:start", Some("k inf: m:promote ip:start")),
            ("order k Mandatory: (a b) ip w", Some("k Mandatory: (c ) ip x")),
            (
                "location k st rule role=Master -inf: not_defined st",
                Some("k m rule role=Master -inf: not_defined st"),
            ),
            ("location k { st ip } 50: a", Some("k { m ip } 50: a")),
            ("rsc_ticket k T: st:Master loss-policy=stop", Some("k T: m:Master loss-policy=stop")),
            ("order k inf: a b", None),
            ("order k inf: ip other", Some("k inf: ip other")),
        ] {
            let named = clones.rewrite_constraint(&object(written), &mut Plan::default());
            assert_eq!(named.map(|object| object.words.join(" ")).as_deref(), wanted, "{written}");
        }
    }
}

//! Expands tags and templates in constraints to their members, because pcs accepts only resources
//! there.

use std::collections::BTreeMap;

use super::clones::BRACKETS;
use super::objects::Object;
use super::words::pair;
use crate::limits::{LINE_BYTES_MAX, long_line_message};
use crate::plan::Plan;

/// The members of each tag, and the resources that use each template.
#[derive(Debug)]
pub(super) struct Tags<'a>(BTreeMap<&'a str, Vec<&'a str>>);

impl<'a> Tags<'a> {
    pub(super) fn of(objects: &'a [Object]) -> Self {
        let mut members: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for object in objects {
            match (object.kind.as_str(), object.word(1).strip_prefix('@')) {
                ("tag", _) => {
                    let tag = members.entry(object.word(0).trim_end_matches(':')).or_default();
                    tag.extend(object.members().filter(|word| *word != ":"));
                }
                ("primitive", Some(template)) => {
                    members.entry(template).or_default().push(object.word(0))
                }
                _ => {}
            }
        }
        Self(members)
    }

    /// Returns a constraint with each tag replaced by its members, or `None` if the result is too
    /// long.
    pub(super) fn expand(&self, object: &Object, plan: &mut Plan) -> Option<Object> {
        let is_resource = |at: usize| {
            let word = object.word(at);
            let is_set = object.word(1).starts_with('{');
            let is_subject = at == 1
                || (is_set
                    && object.words[1..]
                        .iter()
                        .take(at.saturating_sub(1))
                        .all(|w| !w.ends_with('}')));
            at > 0
                && !word.ends_with(':')
                && pair(word).is_none()
                && (object.kind != "location" || is_subject)
        };
        let count = object
            .words
            .iter()
            .skip(1)
            .filter(|word| !word.ends_with(':') && pair(word).is_none())
            .count();
        let has_brackets = object.words.iter().skip(1).any(|word| word.starts_with(BRACKETS));
        // Choose the brackets to put around a tag's members. Outside a resource set, a tag stands
        // for a set whose members do not depend on each other.
        let (open, close) = match object.kind.as_str() {
            _ if has_brackets => ("", ""),
            "location" => ("{", "}"),
            "order" | "colocation" | "collocation" if count == 2 => ("(", ")"),
            _ => ("", ""),
        };
        let (mut words, mut bytes) = (Vec::new(), 0);
        for (at, word) in object.words.iter().enumerate() {
            let core = word.trim_matches(BRACKETS);
            let name = core.split(':').next().unwrap_or_default();
            let Some(members) = self.0.get(name).filter(|_| is_resource(at)) else {
                words.push(word.clone());
                continue;
            };
            bytes += members.iter().map(|member| member.len() + core.len()).sum::<usize>();
            if bytes > LINE_BYTES_MAX {
                plan.not_understood(
                    &object.place,
                    format!("with the members of '{name}', {}", long_line_message()),
                );
                return None;
            }
            let text = format!(
                "'{}' lists the current members of '{name}', so it does not apply to members that \
                 are added later",
                object.word(0)
            );
            plan.differs(&object.place, text);
            let (before, behind) = word.split_once(core).unwrap_or_default();
            let members = members.iter().map(|member| core.replacen(name, member, 1));
            let all = [before, open]
                .map(str::to_owned)
                .into_iter()
                .chain(members)
                .chain([close, behind].map(str::to_owned));
            words.extend(all.filter(|word| !word.is_empty()));
        }
        Some(Object { place: object.place.clone(), kind: object.kind.clone(), words })
    }
}

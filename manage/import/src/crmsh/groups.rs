//! Detects order constraints between members of one group, which crmsh allows but pcs rejects.

use std::collections::BTreeMap;

use super::objects::Object;
use super::words::pair;

/// The group and position of each member of an ordered group.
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

    /// Returns the group that already starts `first` before `then`, if any.
    pub(super) fn ordering(&self, first: &str, then: &str) -> Option<&str> {
        let ((group, before), (other, after)) = (self.0.get(first)?, self.0.get(then)?);
        (group == other && before < after).then_some(group)
    }
}

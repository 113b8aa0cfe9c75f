//! The options that old configurations may have, and that have no effect here.

use std::fmt;

use crate::tree::Element;

/// An option without an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IgnoredOption {
    pub name: &'static str,
    pub reason: &'static str,
}

const JOIN_REASON: &str = "a node that does not join has fixed deadlines";

/// All options without an effect.
pub const ALL: [IgnoredOption; 7] = [
    option("cluster-ipc-limit", "the queues of clients have fixed limits"),
    option("election-timeout", "an election is repeated until it succeeds"),
    option("fence-reaction", "a node does not reset itself when it learns that it was fenced"),
    option("join-finalization-timeout", JOIN_REASON),
    option("join-integration-timeout", JOIN_REASON),
    option("node-pending-timeout", JOIN_REASON),
    option("record-pending", "recovery depends on the records of pending operations"),
];

const fn option(name: &'static str, reason: &'static str) -> IgnoredOption {
    IgnoredOption { name, reason }
}

impl IgnoredOption {
    /// Returns the option `name` if the cluster does not do what `value` asks for.
    pub fn of(name: &str, value: &str) -> Option<Self> {
        let is_obeyed = name == "record-pending" && model::is_true(value);
        ALL.into_iter().find(|one| one.name == name && !is_obeyed)
    }

    /// Returns the options without an effect in a CIB or a part of one, each with its element.
    pub fn all_in(part: &Element) -> Vec<(&Element, Self)> {
        let own = match part.name() {
            "status" | "instance_attributes" | "constraints" => return Vec::new(),
            "nvpair" => part
                .get("name")
                .zip(part.get("value"))
                .and_then(|(name, value)| Self::of(name, value)),
            "op" => part.attributes().find_map(|(name, value)| Self::of(name, value)),
            _ => None,
        };
        own.map(|one| (part, one))
            .into_iter()
            .chain(part.children().flat_map(Self::all_in))
            .collect()
    }

    /// Returns the options without an effect that a change sets.
    pub fn set_between(before: &Element, after: &Element) -> Vec<Self> {
        let mut new = Self::all_in(after);
        if !new.is_empty() {
            let known: std::collections::BTreeSet<_> = Self::all_in(before)
                .into_iter()
                .map(|(one, _)| (one.id(), one.get("value")))
                .collect();
            new.retain(|(one, _)| !known.contains(&(one.id(), one.get("value"))));
        }
        ALL.into_iter().filter(|option| new.iter().any(|(_, one)| one == option)).collect()
    }
}

impl fmt::Display for IgnoredOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "'{}' has no effect in Systole: {}", self.name, self.reason)
    }
}

#[cfg(test)]
mod tests {
    use super::IgnoredOption;

    #[test]
    fn only_a_new_setting_that_is_not_obeyed_is_reported() {
        let timeout = "<nvpair id='a' name='election-timeout' value='1s'/>";
        let parameter = format!("<instance_attributes>{timeout}</instance_attributes>");
        for (before, after, expected) in [
            ("", timeout, &["election-timeout"][..]),
            (timeout, timeout, &[]),
            ("", &parameter, &[]),
            ("<op id='o'/>", "<op id='o' record-pending='false'/>", &["record-pending"]),
            ("", "<op id='o' record-pending='true'/>", &[]),
        ] {
            let [old, new] =
                [before, after].map(|xml| crate::parse(&format!("<cib>{xml}</cib>")).unwrap());
            let found: Vec<_> =
                IgnoredOption::set_between(&old, &new).iter().map(|one| one.name).collect();
            assert_eq!(found, expected, "{after}");
        }
    }
}

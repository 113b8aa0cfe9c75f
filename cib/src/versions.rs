//! CIB versions (`admin_epoch.epoch.num_updates`) and the rules for incrementing them.

use std::fmt;

use crate::tree::Element;

/// A CIB version, ordered as in Pacemaker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// The counter that only administrators increment, to supersede all earlier CIBs.
    pub admin_epoch: u64,
    /// The counter of configuration changes.
    pub epoch: u64,
    /// The counter of all other changes. It restarts at 0 with each epoch.
    pub num_updates: u64,
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.admin_epoch, self.epoch, self.num_updates)
    }
}

impl Version {
    /// The names of the version attributes, most significant first.
    pub const ATTRIBUTES: [&'static str; 3] = ["admin_epoch", "epoch", "num_updates"];

    /// Reads the version of a CIB or of a patch's `source` element. Missing or invalid numbers
    /// count as 0.
    pub fn of(element: &Element) -> Self {
        let number = |key| element.get(key).and_then(|v| v.trim().parse().ok()).unwrap_or(0);
        Self {
            admin_epoch: number("admin_epoch"),
            epoch: number("epoch"),
            num_updates: number("num_updates"),
        }
    }

    /// Sets the version attributes of `element`.
    pub fn write(self, element: &mut Element) {
        element.set("epoch", self.epoch.to_string());
        element.set("num_updates", self.num_updates.to_string());
        element.set("admin_epoch", self.admin_epoch.to_string());
    }

    /// Returns the version after a change of the configuration.
    #[must_use]
    pub fn next_epoch(self) -> Self {
        Self { epoch: self.epoch.saturating_add(1), num_updates: 0, ..self }
    }

    /// Returns the version after a change outside the configuration.
    #[must_use]
    pub fn next_update(self) -> Self {
        Self { num_updates: self.num_updates.saturating_add(1), ..self }
    }
}

/// The scope of a CIB change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeScope {
    /// Nothing differs, except possibly the version.
    Nothing,
    /// Only data that the cluster maintains differs, such as the status section, the DC or the
    /// quorum state.
    Status,
    /// The configuration differs.
    Configuration,
}

/// The attributes of `<cib>` that the cluster maintains. Changing them is not a configuration
/// change.
const STATUS_ATTRIBUTES: [&str; 8] = [
    "have-quorum",
    "dc-uuid",
    "cib-last-written",
    "update-origin",
    "update-client",
    "update-user",
    "execution-date",
    "no-quorum-panic",
];

/// Gives `to` the attributes of `from` that the cluster maintains.
pub fn copy_status_attributes(from: &Element, to: &mut Element) {
    for name in STATUS_ATTRIBUTES {
        match from.get(name) {
            Some(value) => to.set(name, value),
            None => drop(to.unset(name)),
        }
    }
}

/// Returns the scope of the change from `old` to `new`.
pub fn change_scope(old: &Element, new: &Element) -> ChangeScope {
    let attributes = |of: &Element, kept: bool| -> Vec<(String, String)> {
        let mut found: Vec<_> = of
            .attributes()
            .filter(|(key, _)| {
                !Version::ATTRIBUTES.contains(key) && STATUS_ATTRIBUTES.contains(key) == kept
            })
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect();
        found.sort();
        found
    };
    let parts = |of: &Element, status: bool| -> Vec<crate::Content> {
        of.content()
            .iter()
            .filter(|content| match content {
                crate::Content::Element(child) => (child.name() == "status") == status,
                crate::Content::Text(_) | crate::Content::Comment(_) => !status,
            })
            .cloned()
            .collect()
    };
    if old.name() != new.name()
        || attributes(old, false) != attributes(new, false)
        || parts(old, false) != parts(new, false)
    {
        ChangeScope::Configuration
    } else if attributes(old, true) != attributes(new, true) || parts(old, true) != parts(new, true)
    {
        ChangeScope::Status
    } else {
        ChangeScope::Nothing
    }
}

/// Sets the version of `new`, which is `old` after one change.
///
/// A configuration change increments `epoch`, and any other change increments `num_updates`. If the
/// change itself raised `admin_epoch` or `epoch`, those values are kept and `num_updates` is
/// incremented.
pub fn bump(old: &Element, new: &mut Element) {
    let (before, written) = (Version::of(old), Version::of(new));
    let next = if (written.admin_epoch, written.epoch) > (before.admin_epoch, before.epoch) {
        Version { num_updates: before.next_update().num_updates, ..written }
    } else {
        match change_scope(old, new) {
            ChangeScope::Nothing => before,
            ChangeScope::Status => before.next_update(),
            ChangeScope::Configuration => before.next_epoch(),
        }
    };
    if next != written {
        next.write(new);
    }
}

#[cfg(test)]
mod tests {
    use super::{ChangeScope, Version, bump, change_scope};
    use crate::parse;

    const BASE: &str = r#"<cib admin_epoch="1" epoch="5" num_updates="7" have-quorum="1"><configuration/><status/></cib>"#;

    #[test]
    fn admin_epoch_outweighs_epoch_and_epoch_outweighs_updates() {
        let v = |a, e, n| Version { admin_epoch: a, epoch: e, num_updates: n };
        assert!(v(1, 0, 0) > v(0, 9, 9));
        assert!(v(0, 2, 0) > v(0, 1, 9));
        assert!(v(0, 1, 2) > v(0, 1, 1));
        assert_eq!(v(1, 2, 3).to_string(), "1.2.3");
    }

    #[test]
    fn a_configuration_change_raises_the_epoch_and_a_status_change_the_updates() {
        let old = parse(BASE).unwrap();
        for (from, to, expected, far) in [
            (
                "<configuration/>",
                "<configuration><tags/></configuration>",
                "1.6.0",
                ChangeScope::Configuration,
            ),
            ("<status/>", "<status><node_state id=\"1\"/></status>", "1.5.8", ChangeScope::Status),
            ("have-quorum=\"1\"", "have-quorum=\"0\"", "1.5.8", ChangeScope::Status),
            ("admin_epoch=\"1\"", "admin_epoch=\"2\"", "2.5.8", ChangeScope::Nothing),
            ("<status/>", "<status/>", "1.5.7", ChangeScope::Nothing),
            ("<cib ", "<cib validate-with=\"none\" ", "1.6.0", ChangeScope::Configuration),
        ] {
            let mut new = parse(&BASE.replace(from, to)).unwrap();
            assert_eq!(change_scope(&old, &new), far, "{to}");
            bump(&old, &mut new);
            assert_eq!(Version::of(&new).to_string(), expected, "{to}");
        }
    }
}

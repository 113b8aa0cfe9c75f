//! The attributes of a ticket, and changes of them.
//!
//! A ticket allows one site of a multi-site cluster to run certain resources. Its state is the list
//! of attributes of a `ticket_state` element.

use serde::{Deserialize, Serialize};

use crate::{WallTime, is_true};

pub const GRANTED: &str = "granted";
pub const STANDBY: &str = "standby";

/// The time of the last change from revoked to granted, in seconds since the epoch.
pub const LAST_GRANTED: &str = "last-granted";

/// The end of a grant according to its author, usually booth, in seconds since the epoch.
pub const EXPIRES: &str = "expires";

/// Set to `true` by a running cluster if a grant has ended because it was not renewed.
pub const EXPIRED: &str = "expired";

/// The time at which a running cluster will end a grant, in seconds since the epoch on the clock of
/// the node that shows it. A grant without this attribute does not expire.
pub const VALID_UNTIL: &str = "valid-until";

/// The `action` of a change request whose content is a [`TicketEdit`] as JSON.
pub const CHANGE_ACTION: &str = "ticket";

/// The attributes of a ticket other than its ID, in the order in which they were first set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketAttributes(Vec<(String, String)>);

impl TicketAttributes {
    pub fn get(&self, name: &str) -> Option<&str> {
        self.iter().find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        match self.0.iter_mut().find(|(known, _)| known == name) {
            Some((_, old)) => *old = value.into(),
            None => self.0.push((name.to_owned(), value.into())),
        }
    }

    pub fn remove(&mut self, name: &str) {
        self.0.retain(|(known, _)| known != name);
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn is_granted(&self) -> bool {
        self.get(GRANTED).is_some_and(is_true)
    }

    pub fn is_standby(&self) -> bool {
        self.get(STANDBY).is_some_and(is_true)
    }

    pub fn is_expired(&self) -> bool {
        self.get(EXPIRED).is_some_and(is_true)
    }
}

impl<'a> FromIterator<(&'a str, &'a str)> for TicketAttributes {
    fn from_iter<T: IntoIterator<Item = (&'a str, &'a str)>>(pairs: T) -> Self {
        let mut attributes = Self::default();
        pairs.into_iter().for_each(|(name, value)| attributes.set(name, value));
        attributes
    }
}

/// An atomic change of one ticket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketEdit {
    /// The ID of the ticket.
    pub ticket: String,
    /// The attributes to set. They take precedence over `delete`.
    #[serde(default, skip_serializing_if = "TicketAttributes::is_empty")]
    pub set: TicketAttributes,
    /// The names of the attributes to delete.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub delete: Vec<String>,
    /// `true` to delete the whole state of the ticket.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cleanup: bool,
    /// `true` if a grant lasts regardless of `expires`. Booth sets that attribute on its manual
    /// tickets too, where it has no meaning.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub manual: bool,
    /// `true` if the edit applies only to a ticket that has no state yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_if_new: bool,
}

/// The reason why a [`TicketEdit`] is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TicketEditError {
    #[error("the ID of a ticket must not be empty or contain control characters")]
    Id,
    #[error(
        "'{0}' is not a valid attribute name: use letters, digits, '-', '_' and '.', and begin \
         with a letter"
    )]
    Name(String),
    #[error("the attribute '{0}' is maintained by the cluster and cannot be set")]
    Reserved(String),
    #[error("the value of the attribute '{0}' contains control characters")]
    Value(String),
    #[error("'expires' must be a number of seconds since 1970, not '{0}'")]
    Expires(String),
}

impl TicketEdit {
    /// Returns an edit of `ticket` that sets the given attributes.
    pub fn setting(ticket: &str, attributes: &[(&str, &str)]) -> Self {
        let set = attributes.iter().copied().collect();
        Self { ticket: ticket.to_owned(), set, ..Self::default() }
    }

    /// Returns `true` if the edit sets or deletes the attribute `name`.
    pub fn touches(&self, name: &str) -> bool {
        self.cleanup || self.set.get(name).is_some() || self.delete.iter().any(|one| one == name)
    }

    pub fn grants(&self) -> bool {
        !self.cleanup && self.set.is_granted()
    }

    /// Returns `true` if the edit ends any grant of the ticket.
    pub fn revokes(&self) -> bool {
        self.touches(GRANTED) && !self.grants()
    }

    /// Checks that the result can be written as XML, and that an expiry time can be enforced.
    ///
    /// # Errors
    /// Returns the first invalid part. A revocation is never refused for the value of `expires`.
    pub fn validate(&self) -> Result<(), TicketEditError> {
        let is_control = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
        if self.ticket.is_empty() || self.ticket.contains(is_control) {
            return Err(TicketEditError::Id);
        }
        for (name, value) in self.set.iter() {
            let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
                && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
            if !is_name {
                return Err(TicketEditError::Name(name.to_owned()));
            }
            if ["id", "xmlns", EXPIRED, VALID_UNTIL].contains(&name) {
                return Err(TicketEditError::Reserved(name.to_owned()));
            }
            if value.contains(|c| is_control(c) && !matches!(c, '\t' | '\n')) {
                return Err(TicketEditError::Value(name.to_owned()));
            }
            if name == EXPIRES && !self.revokes() && value.parse::<i64>().is_err() {
                return Err(TicketEditError::Expires(value.to_owned()));
            }
        }
        Ok(())
    }

    /// Returns the state of the ticket after the edit, or `None` if the ticket has no state.
    pub fn apply(
        &self,
        before: Option<&TicketAttributes>,
        now: WallTime,
    ) -> Option<TicketAttributes> {
        if self.only_if_new && before.is_some() {
            return before.cloned();
        }
        if self.cleanup || (before.is_none() && self.set.is_empty()) {
            return None;
        }
        let mut after = before.cloned().unwrap_or_default();
        let is_new_grant = self.grants() && !after.is_granted();
        for name in self.delete.iter().filter(|name| self.set.get(name).is_none()) {
            after.remove(name);
        }
        if let Some(granted) = self.set.get(GRANTED) {
            after.set(GRANTED, granted);
        }
        if self.touches(GRANTED) {
            after.remove(EXPIRED);
        }
        if is_new_grant {
            after.set(LAST_GRANTED, now.secs().to_string());
        }
        self.set.iter().for_each(|(name, value)| after.set(name, value));
        Some(after)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_grant_sets_last_granted() {
        let grant = TicketEdit::setting("T", &[(GRANTED, "true"), ("owner", "-5")]);
        let first = grant.apply(None, WallTime::from_secs(7)).unwrap();
        assert!(first.iter().eq([(GRANTED, "true"), (LAST_GRANTED, "7"), ("owner", "-5")]));
        assert_eq!(grant.apply(Some(&first), WallTime::from_secs(9)), Some(first));
    }

    #[test]
    fn deleting_granted_and_cleaning_up_are_revocations() {
        let none = TicketEdit::setting("T", &[]);
        assert!(TicketEdit { delete: vec![GRANTED.to_owned()], ..none.clone() }.revokes());
        assert!(TicketEdit { cleanup: true, ..none }.revokes());
        assert!(TicketEdit::setting("T", &[(GRANTED, "maybe")]).revokes());
        assert!(!TicketEdit::setting("T", &[(STANDBY, "true")]).revokes());
    }

    #[test]
    fn an_edit_that_cannot_be_stored_or_enforced_is_invalid() {
        let error = |pairs| TicketEdit::setting("T", pairs).validate().err();
        assert_eq!(error(&[("a b", "1")]), Some(TicketEditError::Name("a b".into())));
        assert_eq!(error(&[("id", "x")]), Some(TicketEditError::Reserved("id".into())));
        assert_eq!(error(&[("a", "\u{1}")]), Some(TicketEditError::Value("a".into())));
        assert_eq!(error(&[(EXPIRES, "soon")]), Some(TicketEditError::Expires("soon".into())));
        assert_eq!(error(&[(GRANTED, "false"), (EXPIRES, "soon")]), None);
    }
}

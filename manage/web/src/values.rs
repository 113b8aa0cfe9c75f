//! The names and values of a query or a submitted form.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::failure::{Failure, Result};

/// The options of a form, sorted by name.
pub(crate) type Options = std::collections::BTreeMap<String, String>;

/// An ordered list of names and values. A name can occur several times.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Values(Vec<(String, String)>);

impl Values {
    /// Parses a query, or a body of the type `application/x-www-form-urlencoded`.
    pub(crate) fn parse(encoded: &[u8]) -> Self {
        Self(form_urlencoded::parse(encoded).into_owned().collect())
    }

    pub(crate) fn push(&mut self, name: impl Into<String>, value: impl Into<String>) {
        self.0.push((name.into(), value.into()));
    }

    /// Replaces all values of a name by one.
    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.retain(|(other, _)| other != name);
        self.push(name, value);
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns the first value of a name exactly as it was sent, or `""`.
    pub(crate) fn raw(&self, name: &str) -> &str {
        self.iter().find(|(other, _)| *other == name).map_or("", |(_, value)| value)
    }

    /// Returns the first value of a name without surrounding blanks, or `""`.
    pub(crate) fn text(&self, name: &str) -> &str {
        self.raw(name).trim()
    }

    /// Returns the value of a name, unless it is missing or empty.
    pub(crate) fn optional(&self, name: &str) -> Option<String> {
        Some(self.text(name)).filter(|text| !text.is_empty()).map(str::to_owned)
    }

    /// Returns the value of a name, or an error for that field if it is missing or empty.
    pub(crate) fn required(&self, name: &str) -> Result<String> {
        self.optional(name).ok_or_else(|| Failure::field(name, "A value is required"))
    }

    /// Returns the lines of a value that are not empty, without surrounding blanks.
    pub(crate) fn lines(&self, name: &str) -> Vec<String> {
        let lines = self.raw(name).lines().map(str::trim);
        lines.filter(|line| !line.is_empty()).map(str::to_owned).collect()
    }

    /// Splits a required value at blanks and commas.
    pub(crate) fn required_words(&self, name: &str) -> Result<Vec<String>> {
        Ok(self.required(name)?.replace(',', " ").split_whitespace().map(str::to_owned).collect())
    }

    /// Returns `true` if a check box is ticked.
    pub(crate) fn flag(&self, name: &str) -> bool {
        model::is_true(self.text(name))
    }

    /// Returns all values of a name that are not empty.
    pub(crate) fn list(&self, name: &str) -> Vec<String> {
        let values = self.iter().filter(|(other, _)| *other == name).map(|(_, value)| value.trim());
        values.filter(|value| !value.is_empty()).map(str::to_owned).collect()
    }

    /// Returns the values that are not empty of all names that begin with `prefix`. The prefix is
    /// removed from the names.
    pub(crate) fn options(&self, prefix: &str) -> Options {
        let mut options = self.with_prefix(prefix);
        options.retain(|_, value| !value.is_empty());
        options
    }

    /// Like [`Self::options`], but returns the values that differ from `initial`, even empty ones.
    pub(crate) fn changes(&self, prefix: &str, initial: &Self) -> Options {
        let (mut options, initial) = (self.with_prefix(prefix), initial.with_prefix(prefix));
        options.retain(|name, value| initial.get(name).map_or("", String::as_str) != value);
        options
    }

    fn with_prefix(&self, prefix: &str) -> BTreeMap<String, String> {
        let entry = |(name, value): (&str, &str)| {
            Some((name.strip_prefix(prefix)?.to_owned(), value.to_owned()))
        };
        self.iter().filter_map(entry).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_relative_to_the_values_that_the_form_showed() {
        let initial = Values::parse(b"p.kept=1&p.edited=2&p.cleared=3&p.secret=");
        let sent = Values::parse(b"p.kept=1&p.edited=5&p.cleared=&p.secret=&p.new=7&other=8");
        let changes: Vec<_> =
            sent.changes("p.", &initial).into_iter().map(|(n, v)| format!("{n}={v}")).collect();
        assert_eq!(changes, ["cleared=", "edited=5", "new=7"]);
    }
}

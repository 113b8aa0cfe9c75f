//! The parameters in the query of a request to the API.

use admin::action::FieldError;
use jiff::Timestamp;
use status::time::Time;

use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::values::Values;

/// A parameter that a route accepts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) kind: Kind,
    #[cfg_attr(not(test), allow(dead_code, reason = "only the OpenAPI generator reads it"))]
    pub(super) description: &'static str,
}

/// The type of a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// `true` or `false`.
    Flag,
    /// A number from 1 to [`COUNT_MAX`].
    Count,
    /// A time in a form that `pcs` accepts.
    Time,
    Name,
    /// A name that may be given several times.
    Names,
}

pub(super) const COUNT_MAX: usize = 1_000_000;

impl Parameter {
    pub(super) const fn new(name: &'static str, kind: Kind, description: &'static str) -> Self {
        Self { name, kind, description }
    }

    /// Returns the reason why `value` is not valid, if it is not.
    fn fault(&self, value: &str) -> Option<String> {
        let is_count = || value.parse().is_ok_and(|count| (1..=COUNT_MAX).contains(&count));
        let expected = match self.kind {
            Kind::Flag if !matches!(value, "true" | "false") => "true or false".to_owned(),
            Kind::Count if !is_count() => format!("a number from 1 to {COUNT_MAX}"),
            Kind::Time if status::typed_time::parse(value).is_none() => {
                status::typed_time::EXAMPLES.to_owned()
            }
            Kind::Name | Kind::Names if value.trim().is_empty() => "a name".to_owned(),
            _ => return None,
        };
        Some(format!("'{}' must be {expected}", self.name))
    }
}

/// A query in which every parameter is known and valid.
#[derive(Debug)]
pub(super) struct Query(Values);

impl Query {
    /// Checks the request's query. An unknown parameter is an error, because a misspelled `plan`
    /// would otherwise apply a change.
    pub(super) fn new(context: &Context, accepted: &[Parameter]) -> Result<Self> {
        let mut seen = Vec::new();
        for (name, value) in context.query.iter() {
            let fault = match accepted.iter().find(|parameter| parameter.name == name) {
                None => Some(format!("There is no parameter '{name}'")),
                Some(known) if known.kind == Kind::Names => known.fault(value),
                Some(_) if seen.contains(&name) => Some(format!("'{name}' is given twice")),
                Some(known) => {
                    seen.push(name);
                    known.fault(value)
                }
            };
            if let Some(message) = fault {
                return Err(malformed(name, message));
            }
        }
        Ok(Self(context.query.clone()))
    }

    pub(super) fn flag(&self, name: &str) -> bool {
        self.0.flag(name)
    }

    pub(super) fn count(&self, name: &str) -> Option<usize> {
        self.0.text(name).parse().ok()
    }

    pub(super) fn name(&self, name: &str) -> Option<String> {
        self.0.optional(name)
    }

    pub(super) fn names(&self, name: &str) -> Vec<String> {
        self.0.list(name)
    }

    /// Returns a time. `parse` decides whether a day or a minute means its beginning or its end.
    pub(super) fn time(&self, name: &str, parse: fn(&str) -> Option<Timestamp>) -> Option<Time> {
        Some(Time::from_unix_ms(parse(&self.0.optional(name)?)?.as_millisecond()))
    }
}

/// Creates the error for a parameter, header or field that cannot be read.
pub(super) fn malformed(field: &str, message: impl Into<String>) -> Failure {
    let message = message.into();
    let fields =
        vec![FieldError { field: field.to_owned(), value: None, message: message.clone() }];
    Failure { fields, ..Failure::new(FailureKind::Malformed, message) }
}

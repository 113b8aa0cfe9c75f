//! Parses form-encoded request fields from the query string and the body.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

pub use crate::error::RequestError;

/// The fields of a request, by name. If a name is repeated, the last value wins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Form(BTreeMap<String, String>);

impl Form {
    /// Parses the query string and the body. The body takes precedence.
    pub fn parse(query: &str, body: &[u8]) -> Self {
        let query = form_urlencoded::parse(query.as_bytes()).into_owned();
        Self(query.chain(form_urlencoded::parse(body).into_owned()).collect())
    }

    /// Returns the value of a field, or an empty string if the field is missing.
    pub fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// Returns `true` if the field is `1`, `true` or `on`.
    pub fn flag(&self, name: &str) -> bool {
        matches!(self.get(name), "1" | "true" | "on")
    }

    /// Deserializes the JSON in the `data_json` field.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, RequestError> {
        serde_json::from_str(self.get("data_json")).map_err(|error| {
            RequestError::Invalid(format!("the field 'data_json' cannot be read: {error}"))
        })
    }
}

/// Finds a cookie in a `Cookie` header.
pub fn cookie<'a>(header: &'a str, name: &str) -> Option<&'a str> {
    header.split(';').find_map(|pair| {
        let (key, value) = pair.trim().split_once('=')?;
        (key == name).then_some(value)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_come_from_query_and_body() {
        let form = Form::parse("component=pacemaker&force=1", b"name=a+b%3D&force=0");
        assert_eq!(form.get("component"), "pacemaker");
        assert_eq!(form.get("name"), "a b=");
        assert!(!form.flag("force"));
        assert_eq!(form.get("none"), "");
    }

    #[test]
    fn cookies_are_found_by_their_whole_name() {
        let header = "xtoken=1; token=abc; CIB_user=hacluster";
        assert_eq!(cookie(header, "token"), Some("abc"));
        assert_eq!(cookie(header, "CIB_user"), Some("hacluster"));
        assert_eq!(cookie(header, "user"), None);
    }
}

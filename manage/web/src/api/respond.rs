//! Builds the responses of the API.

use admin::ConfigVersion;
use serde::Serialize;

use crate::failure::{Failure, FailureKind, Result};
use crate::reply::Reply;

pub(super) const JSON: &str = "application/json";

/// Creates a response with the status 200.
pub(super) fn json(value: &impl Serialize) -> Result<Reply> {
    json_with_status(200, value)
}

pub(super) fn json_with_status(status: u16, value: &impl Serialize) -> Result<Reply> {
    let mut body = serde_json::to_vec(value)
        .map_err(|error| Failure::new(FailureKind::Internal, error.to_string()))?;
    body.push(b'\n');
    Ok(Reply::raw(status, JSON, body))
}

/// Creates a response whose `ETag` is the version of the configuration.
pub(super) fn versioned(value: &impl Serialize, version: Option<ConfigVersion>) -> Result<Reply> {
    let mut reply = json(value)?;
    if let Reply::Raw { headers, .. } = &mut reply {
        headers.extend(version.map(|version| ("etag".to_owned(), format!("\"{version}\""))));
    }
    Ok(reply)
}

//! Error responses, assets, and the headers that every response has.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use web::assets::Asset;
use web::{Failure, FailureKind};

use crate::body::BodyError;
use crate::users::NoRandomness;

pub(super) const HTML: &str = "text/html; charset=utf-8";

/// The headers of every response. There is no HSTS, because it would bind all ports of the host.
const SECURITY_HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
         connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    ("x-frame-options", "DENY"),
    // With `no-referrer`, a browser would send `Origin: null` with our own forms.
    ("referrer-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The format in which errors are reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Html,
    Json,
}

/// An error of a handler. [`finish`] renders it in the format that the client expects.
#[derive(Clone, Debug)]
pub(super) struct Refusal(pub(super) Failure);

impl Refusal {
    pub(super) fn new(kind: FailureKind, detail: impl Into<String>) -> Self {
        Self(Failure::new(kind, detail))
    }

    /// Logs an error of this host, and returns a refusal that does not reveal it.
    pub(super) fn internal(error: &(impl std::error::Error + 'static)) -> Self {
        tracing::error!("cannot handle a web request: {}", model::with_causes(error));
        Self::new(FailureKind::Internal, "The details are in /var/log/pcsd/pcsd.log on this host.")
    }
}

impl From<NoRandomness> for Refusal {
    fn from(error: NoRandomness) -> Self {
        Self::internal(&error)
    }
}

impl From<BodyError> for Refusal {
    fn from(error: BodyError) -> Self {
        match error {
            BodyError::TooLarge(max) => {
                Self::new(FailureKind::TooLarge, format!("The limit is {} KiB.", max >> 10))
            }
            BodyError::Incomplete => {
                Self::new(FailureKind::Malformed, "The request did not arrive completely in time.")
            }
        }
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.0.kind.describe().0);
        let mut response = status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR).into_response();
        response.extensions_mut().insert(self);
        response
    }
}

/// Renders a [`Refusal`], and adds the security headers.
pub(super) fn finish(mut response: Response, format: Format) -> Response {
    let value = HeaderValue::from_static;
    if let Some(Refusal(failure)) = response.extensions_mut().remove() {
        let (content_type, text) = match format {
            Format::Html => (HTML, web::login::failure_page(&failure)),
            Format::Json => ("application/problem+json", failure.to_json()),
        };
        response.headers_mut().insert(header::CONTENT_TYPE, value(content_type));
        response.headers_mut().insert(header::CONTENT_LENGTH, text.len().into());
        *response.body_mut() = Body::from(text);
    }
    if format == Format::Json && response.status() == StatusCode::UNAUTHORIZED {
        response.headers_mut().insert(header::WWW_AUTHENTICATE, value("Bearer realm=\"systole\""));
    }
    let headers = response.headers_mut();
    headers.entry(header::CACHE_CONTROL).or_insert(value("no-store"));
    for (name, text) in SECURITY_HEADERS {
        headers.insert(HeaderName::from_static(name), value(text));
    }
    response
}

/// Serves the style sheet, the script or the icon.
///
/// A page from before an upgrade names an old checksum. It gets the current file, without caching.
pub(super) async fn asset(request: Request) -> Result<Response, Refusal> {
    let path = request.uri().path();
    let asset = path.rsplit('/').next().and_then(Asset::named);
    let asset =
        asset.ok_or_else(|| Refusal::new(FailureKind::NotFound, "There is no such file."))?;
    let caching =
        if asset.path() == path { "public, max-age=31536000, immutable" } else { "no-store" };
    let headers = [(header::CONTENT_TYPE, asset.content_type), (header::CACHE_CONTROL, caching)];
    Ok((headers, asset.text).into_response())
}

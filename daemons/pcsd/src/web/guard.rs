//! The one layer that authenticates every request, whatever its route and method.

use std::sync::Arc;
use std::time::Instant;

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use web::FailureKind;
use web::protocol::{API_PREFIX, REFRESH_HEADER};

use super::metrics;
use super::response::{self, Format, Refusal};
use super::sessions::SessionKey;
use super::state::{Credential, Shared, lock};
use crate::body;
use crate::users::throttle::Source;

pub(super) const LOGIN_PATH: &str = "/login";
pub(super) const LOGOUT_PATH: &str = "/logout";
pub(super) const EVENTS_PATH: &str = "/events";
pub(super) const ICON_PATH: &str = "/favicon.ico";
pub(super) const ASSET_ROUTE: &str = "/assets/{hash}/{name}";

/// Passes a request on if it is permitted, and completes every response.
///
/// Handlers find the sender as a `Visitor` in the request's extensions.
pub(super) async fn check(
    State(shared): State<Arc<Shared>>,
    Extension(source): Extension<Source>,
    request: Request,
    next: Next,
) -> Response {
    let (mut head, body) = request.into_parts();
    // A worker tells the API from the page by the same prefix.
    let is_api = head.uri.path().starts_with(API_PREFIX) || head.uri.path() == metrics::PATH;
    let admitted = match is_api {
        true => admit_program(&shared, &mut head, source).await,
        false => admit_browser(&shared, &mut head, source).await,
    };
    let response = match admitted {
        Ok(()) => next.run(Request::from_parts(head, body)).await,
        Err(refusal) => {
            body::discard(body).await;
            let needs_login = refusal.0.kind == FailureKind::Unauthenticated;
            match needs_login && !is_api && is_reading(&head) && head.uri.path() != EVENTS_PATH {
                true => Redirect::to(&login_address(&head)).into_response(),
                false => refusal.into_response(),
            }
        }
    };
    response::finish(response, if is_api { Format::Json } else { Format::Html })
}

/// Authenticates a request to the API by its token or its local user. Cookies are ignored.
async fn admit_program(shared: &Shared, head: &mut Parts, source: Source) -> Result<(), Refusal> {
    let credential = match (text(head, &header::AUTHORIZATION), source) {
        (Some(value), _) => bearer_token(&value).map(|token| Credential::Token(token.to_owned())),
        (None, Source::User(uid)) => Some(Credential::LocalUser(uid)),
        (None, _) => None,
    };
    let detail = "Send a token of /remote/auth in the header 'Authorization: Bearer TOKEN'.";
    let credential =
        credential.ok_or_else(|| Refusal::new(FailureKind::Unauthenticated, detail))?;
    let visitor = shared.authorize(credential, source).await?;
    // Programs send no `Origin`, but browsers do.
    if head.headers.contains_key(header::ORIGIN) {
        check_origin(head)?;
    }
    head.extensions.insert(visitor);
    Ok(())
}

/// Authenticates a request to the page by its cookie. Tokens and local users are ignored.
async fn admit_browser(shared: &Shared, head: &mut Parts, source: Source) -> Result<(), Refusal> {
    if !shared.settings.has_page {
        let detail = "The web page is switched off on this host by PCSD_DISABLE_GUI.";
        return Err(Refusal::new(FailureKind::NotFound, detail));
    }
    let path = head.uri.path();
    let is_open = match path {
        LOGIN_PATH => is_reading(head) || head.method == Method::POST,
        _ => is_reading(head) && (path == ICON_PATH || is_asset(path)),
    };
    if is_open {
        return check_origin(head);
    }
    let session = SessionKey::from_headers(&head.headers)
        .and_then(|key| lock(&shared.sessions).get(&key, Instant::now()).cloned())
        .ok_or_else(|| Refusal::new(FailureKind::Unauthenticated, "Log in and try again."))?;
    check_origin(head)?;
    // A user who has lost the permission to read can still log out.
    if path == LOGOUT_PATH {
        head.extensions.insert(session);
        return Ok(());
    }
    if path != EVENTS_PATH && !head.headers.contains_key(REFRESH_HEADER) {
        lock(&shared.sessions).touch(&session.key, Instant::now());
    }
    let visitor = shared.authorize(Credential::Session(session), source).await?;
    head.extensions.insert(visitor);
    Ok(())
}

/// Fails if a request that can change something does not come from a page of this server.
fn check_origin(head: &Parts) -> Result<(), Refusal> {
    let own = text(head, &header::HOST).map(|host| format!("https://{host}"));
    let pair = own.zip(text(head, &header::ORIGIN));
    if is_reading(head) || pair.is_some_and(|(own, origin)| own.eq_ignore_ascii_case(&origin)) {
        return Ok(());
    }
    let detail = "The request does not come from a page of this server: its header Origin does \
                  not match its header Host.";
    Err(Refusal::new(FailureKind::Forbidden, detail))
}

/// Returns `true` if a path matches [`ASSET_ROUTE`].
fn is_asset(path: &str) -> bool {
    let parts = path.strip_prefix("/assets/").and_then(|rest| rest.split_once('/'));
    parts.is_some_and(|(hash, name)| !hash.is_empty() && !name.is_empty() && !name.contains('/'))
}

fn bearer_token(authorization: &str) -> Option<&str> {
    let (scheme, token) = authorization.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// Returns the address of the log-in form that leads back to the requested page.
fn login_address(head: &Parts) -> String {
    let next: String = form_urlencoded::byte_serialize(target(head).as_bytes()).collect();
    format!("{LOGIN_PATH}?next={next}")
}

/// Returns `true` for the methods that change nothing.
pub(super) fn is_reading(head: &Parts) -> bool {
    matches!(head.method, Method::GET | Method::HEAD)
}

/// Returns the path and the query.
pub(super) fn target(head: &Parts) -> &str {
    head.uri.path_and_query().map_or("/", |target| target.as_str())
}

/// Returns the value of a header. A value that is not UTF-8 still counts as present.
pub(super) fn text(head: &Parts, name: &HeaderName) -> Option<String> {
    head.headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
}

//! The handlers of the log-in and the log-out.

use std::sync::Arc;
use std::time::Instant;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use web::FailureKind;
use web::login::{LoginPage, local_path};
use web::protocol::TOKEN_FIELD;

use super::guard::LOGIN_PATH;
use super::response::{HTML, Refusal};
use super::sessions::{COOKIE, Session, SessionKey};
use super::state::{Shared, lock};
use crate::body::{self, CLIENT_TIMEOUT, OPEN_BODY_MAX};
use crate::form::Form;
use crate::users::login::Login;
use crate::users::throttle::Source;

const COOKIE_ATTRIBUTES: &str = "Path=/; Secure; HttpOnly; SameSite=Strict";

/// Shows the empty log-in form.
pub(super) async fn form(
    State(shared): State<Arc<Shared>>,
    address: Uri,
    headers: axum::http::HeaderMap,
) -> Response {
    let query = Form::parse(address.query().unwrap_or_default(), &[]);
    let next = query.get("next");
    // A browser is sent here with its cookie only if pcsd no longer accepts that cookie.
    let has_ended = !next.is_empty() && SessionKey::from_headers(&headers).is_some();
    let error = has_ended.then_some("Your log-in has expired, or pcsd has restarted.");
    page(&LoginPage { host: &shared.host, user: "", next, error })
}

/// Checks the password and starts a log-in, or shows the form again with the reason.
pub(super) async fn log_in(
    State(shared): State<Arc<Shared>>,
    Extension(source): Extension<Source>,
    request: Request,
) -> Result<Response, Refusal> {
    let former = SessionKey::from_headers(request.headers());
    let form = read_form(request.into_body()).await?;
    let (user, next) = (form.get("username"), form.get("next"));
    let retry =
        |error: &str| page(&LoginPage { host: &shared.host, user, next, error: Some(error) });
    match shared.remote.check_password(source, user, form.get("password")).await {
        Login::Accepted => {}
        Login::Refused => return Ok(retry("The user or the password is wrong.")),
        Login::Throttled(wait) => {
            let seconds = wait.as_secs() + 1;
            let error = format!("Too many failed log-ins from {source}. Try again in {seconds} s.");
            let headers = [(header::RETRY_AFTER, seconds.to_string())];
            return Ok((StatusCode::TOO_MANY_REQUESTS, headers, retry(&error)).into_response());
        }
    }
    if let Err(Refusal(failure)) = shared.reader(user.to_owned(), source).await {
        return Ok(retry(&failure.detail));
    }
    let mut sessions = lock(&shared.sessions);
    if let Some(former) = former {
        sessions.end(&former);
    }
    let cookie = format!("{COOKIE}={}; {COOKIE_ATTRIBUTES}", sessions.start(user, Instant::now())?);
    tracing::info!(user, from = %source, "logged in to the web page");
    Ok(([(header::SET_COOKIE, cookie)], Redirect::to(local_path(next))).into_response())
}

/// Ends the log-in and its streams.
pub(super) async fn log_out(
    State(shared): State<Arc<Shared>>,
    Extension(session): Extension<Session>,
    body: Body,
) -> Result<Response, Refusal> {
    if !session.secrets.accepts(read_form(body).await?.get(TOKEN_FIELD)) {
        let detail = "The form does not belong to this log-in. Reload the page and try again.";
        return Err(Refusal::new(FailureKind::Forbidden, detail));
    }
    lock(&shared.sessions).end(&session.key);
    tracing::info!(user = session.user, "logged out of the web page");
    let cookie = format!("{COOKIE}=; Max-Age=0; {COOKIE_ATTRIBUTES}");
    Ok(([(header::SET_COOKIE, cookie)], Redirect::to(LOGIN_PATH)).into_response())
}

/// Reads the fields of a small form. The query is ignored, because a secret must not be in a URL.
async fn read_form(body: Body) -> Result<Form, Refusal> {
    Ok(Form::parse("", &body::read(body, OPEN_BODY_MAX, CLIENT_TIMEOUT).await?))
}

fn page(page: &LoginPage<'_>) -> Response {
    ([(header::CONTENT_TYPE, HTML)], page.render()).into_response()
}

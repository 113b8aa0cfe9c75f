//! The server of the web page, the JSON API and the metrics.
//!
//! [`guard`] authenticates every request. pcsd itself handles only the log-in, the assets and the
//! event streams. A [`worker`] process, which runs as the user, handles everything else.

mod events;
mod forward;
mod guard;
mod login;
mod metrics;
mod response;
mod sessions;
mod state;
mod tasks;
mod watch;
mod worker;

use std::sync::{Arc, OnceLock};

use axum::extract::Request;
use axum::http::{HeaderValue, Method, StatusCode, header, uri::Authority};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Router, middleware};
use tower_service::Service as _;
use web::FailureKind;

use self::response::Refusal;
use self::state::Shared;
use crate::remote::Remote;
use crate::settings::WebSettings;
use crate::users::throttle::Source;

/// The handler of all requests that are not below `/remote/`.
#[derive(Debug)]
pub(crate) struct Web {
    shared: Arc<Shared>,
    /// Built for the first request, so that a pcsd without visitors does not pay for it.
    router: OnceLock<Router>,
}

impl Web {
    pub(crate) fn new(remote: Arc<Remote>, host: String, settings: WebSettings) -> Self {
        Self { shared: Arc::new(Shared::new(remote, host, settings)), router: OnceLock::new() }
    }

    /// Responds to a request on the HTTPS port or on the Unix socket.
    pub(crate) async fn respond(&self, mut request: Request, source: Source) -> Response {
        request.extensions_mut().insert(source);
        let mut router = self.router.get_or_init(|| router(&self.shared)).clone();
        let Ok(response) = router.call(request).await;
        response
    }

    /// Responds to a request on `PCSD_METRICS_PORT`, which needs no token.
    pub(crate) async fn respond_with_metrics(&self, request: Request) -> Response {
        let is_scrape = request.uri().path() == metrics::PATH
            && matches!(*request.method(), Method::GET | Method::HEAD);
        let response = match is_scrape {
            true => metrics::scrape(&self.shared, "root").await.into_response(),
            false => Refusal::new(FailureKind::NotFound, "This port serves only GET /metrics.")
                .into_response(),
        };
        response::finish(response, response::Format::Json)
    }
}

fn router(shared: &Arc<Shared>) -> Router {
    let home = || get(async || Redirect::to("/"));
    Router::new()
        .route(guard::LOGIN_PATH, get(login::form).post(login::log_in))
        .route(guard::LOGOUT_PATH, post(login::log_out))
        .route(guard::ASSET_ROUTE, get(response::asset))
        // Browsers request this path for a response that names no icon, such as a download.
        .route(guard::ICON_PATH, get(async || StatusCode::NO_CONTENT))
        .route(guard::EVENTS_PATH, get(events::changes))
        .route("/systole/v1/events", get(events::journal))
        .route(metrics::PATH, get(metrics::serve))
        .route(metrics::API_PATH, get(metrics::serve))
        .route("/ui", home())
        .route("/ui/", home())
        .route("/ui/{*rest}", home())
        .method_not_allowed_fallback(async || {
            Refusal::new(FailureKind::MethodNotAllowed, "This address does not support the method.")
        })
        .fallback(forward::handle)
        .layer(middleware::from_fn_with_state(Arc::clone(shared), guard::check))
        .with_state(Arc::clone(shared))
}

/// Responds to plain HTTP on the HTTPS port. A `GET` is redirected to HTTPS.
pub(crate) fn redirect_to_https(request: &Request) -> Response {
    let hint = "This port accepts only HTTPS. Use an address that begins with https://\n";
    let mut response =
        (StatusCode::BAD_REQUEST, [(header::CONNECTION, "close")], hint).into_response();
    let host = request.headers().get(header::HOST);
    let host = host.and_then(|host| Authority::try_from(host.as_bytes()).ok());
    let target = request.uri().path_and_query().map_or("/", |target| target.as_str());
    if let Some(host) = host.filter(|_| matches!(*request.method(), Method::GET | Method::HEAD))
        && let Ok(location) = HeaderValue::try_from(
            format!("https://{host}{}", web::login::local_path(target)).into_bytes(),
        )
    {
        *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
        response.headers_mut().insert(header::LOCATION, location);
    }
    response::finish(response, response::Format::Html)
}

#[cfg(test)]
mod tests;

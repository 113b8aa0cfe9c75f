//! Finds the handler of a request, applies the checks that all handlers share, and renders errors.

use std::convert::Infallible;
use std::pin::pin;
use std::task::{Poll, Waker};

use axum::body::Body;
use axum::extract::RawPathParams;
use axum::http::{Method, StatusCode, header};
use axum::routing::{MethodFilter, on};
use axum::{Extension, Router};
use http_body_util::{BodyExt as _, Full};
use tower_service::Service as _;

use crate::context::{Context, Upload};
use crate::failure::{Failure, FailureKind, Result};
use crate::protocol::{API_PREFIX, TOKEN_FIELD};
use crate::reply::Reply;
use crate::route::{Handler, Route};
use crate::values::Values;
use crate::{api, change, pages};

fn routes() -> impl Iterator<Item = Route> {
    pages::routes().chain(change::ROUTES.iter().copied()).chain(api::routes())
}

/// Returns the method and the path of every route that a worker serves.
pub fn paths() -> impl Iterator<Item = (&'static str, &'static str)> {
    routes().map(|route| (route.method, route.path))
}

/// Answers a request. An error becomes a page, or a problem document for the API.
pub(crate) fn respond(context: &mut Context) -> Reply {
    let mut allowed = None;
    let result = find(context, &mut allowed).and_then(|handler| {
        admit(context)?;
        handler(context)
    });
    let mut reply =
        result.unwrap_or_else(|failure| match context.request.target.starts_with(API_PREFIX) {
            true => {
                Reply::raw(failure.kind.describe().0, "application/problem+json", failure.to_json())
            }
            false => pages::failure(context, &failure).into(),
        });
    if let Reply::Raw { headers, .. } = &mut reply {
        headers.extend(allowed.map(|methods| ("allow".to_owned(), methods)));
    }
    reply
}

/// Returns the handler, and stores the path's parameters. If only the method is wrong, sets
/// `allowed` to the path's methods.
///
/// The router only selects the handler. Handlers block and start runtimes of their own, so they
/// must run outside of a future.
fn find(context: &mut Context, allowed: &mut Option<String>) -> Result<Handler> {
    let mut router = Router::new();
    for Route { method, path, handler } in routes() {
        let method = Method::from_bytes(method.as_bytes()).ok();
        let Some(filter) = method.and_then(|method| MethodFilter::try_from(method).ok()) else {
            continue;
        };
        let select = move |parameters: RawPathParams| async move {
            let mut values = Values::default();
            parameters.iter().for_each(|(name, value)| values.push(name, value));
            Extension((handler, values))
        };
        router = router.route(path, on(filter, select));
    }
    let malformed = || Failure::new(FailureKind::Malformed, "The address is not valid.");
    let request = axum::http::Request::builder()
        .method(&*context.request.method)
        .uri(&context.request.target);
    let Ok(mut response) =
        complete(router.call(request.body(Body::empty()).map_err(|_| malformed())?));
    if let Some((handler, values)) = response.extensions_mut().remove::<(Handler, Values)>() {
        context.path = values;
        return Ok(handler);
    }
    Err(match response.status() {
        StatusCode::NOT_FOUND => Failure::not_found("There is nothing at this address."),
        StatusCode::METHOD_NOT_ALLOWED => {
            *allowed = response
                .headers()
                .get(header::ALLOW)
                .and_then(|value| value.to_str().ok())
                .map(str::to_owned);
            Failure::new(FailureKind::MethodNotAllowed, "This address does not support the method.")
        }
        _ => malformed(),
    })
}

/// Checks the right to write, and reads and checks the form of a browser.
fn admit(context: &mut Context) -> Result<()> {
    if matches!(&*context.request.method, "GET" | "HEAD") {
        return Ok(());
    }
    if let Some(denial) = context.write_denial() {
        return Err(Failure::new(FailureKind::Forbidden, format!("{denial}.")));
    }
    if context.request.target.starts_with(API_PREFIX) {
        return Ok(());
    }
    read_form(context).map_err(|error| Failure::new(FailureKind::Malformed, error.to_string()))?;
    if !context.login()?.accepts(context.form.raw(TOKEN_FIELD)) {
        let detail = "The form does not belong to this log-in. Reload the page and try again.";
        return Err(Failure::new(FailureKind::Forbidden, detail));
    }
    Ok(())
}

fn read_form(context: &mut Context) -> Result<(), multer::Error> {
    let body = std::mem::take(&mut context.body);
    let Some(Ok(boundary)) = context.request.content_type.as_deref().map(multer::parse_boundary)
    else {
        context.form = Values::parse(&body);
        return Ok(());
    };
    let stream = Full::<axum::body::Bytes>::from(body).into_data_stream();
    let mut parts = multer::Multipart::new::<_, _, Infallible, _>(stream, boundary);
    while let Some(part) = complete(parts.next_field())? {
        let field = part.name().unwrap_or_default().to_owned();
        let file_name = part.file_name().map(str::to_owned);
        let bytes = complete(part.bytes())?.to_vec();
        match file_name {
            None => context.form.push(field, String::from_utf8_lossy(&bytes)),
            // A file field in which nothing was chosen has an empty name.
            Some(file_name) if file_name.is_empty() => {}
            Some(file_name) => context.uploads.push(Upload { field, file_name, bytes }),
        }
    }
    Ok(())
}

/// Runs a future that does no I/O.
fn complete<T>(future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    loop {
        if let Poll::Ready(value) =
            future.as_mut().poll(&mut std::task::Context::from_waker(Waker::noop()))
        {
            return value;
        }
    }
}

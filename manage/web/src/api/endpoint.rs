//! A route of the API, with its documentation.

use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::query::Parameter;
use crate::route::{Handler, Route};

pub(super) type SchemaSource = fn(&mut SchemaGenerator) -> Schema;

/// A route of the API, with its documentation.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(test), allow(dead_code, reason = "only the OpenAPI generator reads all fields"))]
pub(super) struct Endpoint {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    /// The name of the operation in generated clients.
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    /// The handler, or `None` if pcsd answers without a worker.
    pub(super) handler: Option<Handler>,
    pub(super) query: &'static [Parameter],
    /// The body of the request. A route with a body is a change.
    pub(super) request: Option<SchemaSource>,
    pub(super) response: Body,
    /// `true` if the response has the configuration's version as its `ETag`.
    pub(super) has_version: bool,
}

/// The body of a successful response.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(test), allow(dead_code, reason = "only the OpenAPI generator reads the fields"))]
pub(super) enum Body {
    Json(SchemaSource),
    /// JSON that also comes with the status 503.
    Health(SchemaSource),
    /// Text of the given media type.
    Text(&'static str),
}

impl Endpoint {
    /// Creates a route for `GET` that returns `T` as JSON.
    pub(super) const fn get<T: JsonSchema>(
        path: &'static str,
        id: &'static str,
        handler: Handler,
    ) -> Self {
        Self {
            method: "GET",
            path,
            id,
            summary: "",
            handler: Some(handler),
            query: &[],
            request: None,
            response: Body::Json(SchemaGenerator::subschema_for::<T>),
            has_version: false,
        }
    }

    /// Turns the route into a change that takes `T` as JSON.
    pub(super) const fn change<T: JsonSchema>(self, method: &'static str) -> Self {
        let request = Some(SchemaGenerator::subschema_for::<T> as SchemaSource);
        Self { method, request, has_version: true, ..self }
    }

    pub(super) const fn summary(self, summary: &'static str) -> Self {
        Self { summary, ..self }
    }

    pub(super) const fn query(self, query: &'static [Parameter]) -> Self {
        Self { query, ..self }
    }

    pub(super) const fn response(self, response: Body) -> Self {
        Self { response, ..self }
    }

    pub(super) const fn versioned(self) -> Self {
        Self { has_version: true, ..self }
    }

    /// Creates a route for `GET` that pcsd answers itself, with text of the given media type.
    pub(super) const fn of_pcsd(path: &'static str, id: &'static str, media: &'static str) -> Self {
        let endpoint = Self::get::<()>(path, id, |_| Ok(crate::reply::Reply::Task));
        Self { handler: None, response: Body::Text(media), ..endpoint }
    }
}

/// Returns the route of each endpoint that a worker serves.
pub(super) const fn routes<const N: usize>(endpoints: &[Endpoint]) -> [Option<Route>; N] {
    let (mut routes, mut index) = ([None; N], 0);
    while index < N {
        if let Endpoint { method, path, handler: Some(handler), .. } = endpoints[index] {
            routes[index] = Some(Route { method, path, handler });
        }
        index += 1;
    }
    routes
}

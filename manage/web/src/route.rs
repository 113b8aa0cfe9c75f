//! An entry of the routing table.

use crate::context::Context;
use crate::failure::Result;
use crate::reply::Reply;

/// A function that answers a request. It may block, because a worker serves only one request.
pub(crate) type Handler = fn(&mut Context) -> Result<Reply>;

/// A method and a path in axum's syntax, with their handler.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Route {
    pub(crate) method: &'static str,
    pub(crate) path: &'static str,
    pub(crate) handler: Handler,
}

impl Route {
    /// Creates a route for `GET`. Its handler must change nothing.
    pub(crate) const fn get(path: &'static str, handler: Handler) -> Self {
        Self { method: "GET", path, handler }
    }

    pub(crate) const fn post(path: &'static str, handler: Handler) -> Self {
        Self { method: "POST", path, handler }
    }
}

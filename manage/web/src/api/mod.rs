//! The JSON API. `table` lists its routes, from which a test generates the OpenAPI document.

mod changes;
mod endpoint;
#[cfg(test)]
mod json_page;
#[cfg(test)]
mod openapi;
mod query;
mod reads;
mod respond;
mod table;
#[cfg(test)]
mod tests;

use crate::route::Route;

pub(crate) fn routes() -> impl Iterator<Item = Route> {
    // Extract the routes at compile time, so that the program contains no code for schemas.
    const ROUTES: [Option<Route>; table::ENDPOINTS.len()] = endpoint::routes(table::ENDPOINTS);
    ROUTES.into_iter().flatten()
}

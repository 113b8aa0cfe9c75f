//! The JSON API.

use crate::route::Route;

pub(crate) fn routes() -> impl Iterator<Item = Route> {
    std::iter::empty()
}

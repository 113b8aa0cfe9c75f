//! The pages of the section "setup".

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[];

pub(super) const FORMS: &[Form] = &[];

/// Renders the overview of a host on which no cluster runs.
pub(super) fn start_page(
    _context: &mut crate::context::Context,
) -> crate::failure::Result<crate::reply::Reply> {
    Err(crate::failure::Failure::not_found("TODO"))
}

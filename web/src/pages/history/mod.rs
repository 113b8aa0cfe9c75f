//! The pages of the section "history".

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[];

pub(super) const FORMS: &[Form] = &[];

/// Renders the newest events that concern the given names, or all if `names` is empty.
pub(super) fn recent(
    _context: &mut crate::context::Context,
    _names: &[&str],
    _count: usize,
) -> maud::Markup {
    maud::html! { "TODO" }
}

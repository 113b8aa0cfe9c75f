//! The history of the cluster: events, a timeline, past moments and configuration changes.

mod changes;
mod events;
mod frame;
mod lanes;
mod list;
mod moment;
mod timeline;

pub(super) use events::recent;
pub(super) use moment::sides;

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[
    Route::get("/history", list::show),
    Route::get("/history/moment", moment::show),
    Route::get("/history/changes", changes::list),
    Route::get("/history/changes/{number}", changes::difference),
];

pub(super) const FORMS: &[Form] = &[];

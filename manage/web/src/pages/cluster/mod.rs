//! The pages for the cluster as a whole: its check, its drills and the parts of its configuration.

mod abort;
mod access;
mod alert_edits;
mod alerts;
mod check;
mod configuration;
mod constraints;
mod drills;
mod frame;
mod properties;
#[cfg(test)]
mod tests;

use crate::form::Form;
use crate::route::Route;
use crate::url;

pub(super) const ROUTES: &[Route] = &[
    Route::get(frame::CHECK, check::show),
    Route::get(url::DRILLS, drills::show),
    Route::post(abort::PATH, abort::submit),
    Route::get(frame::PROPERTIES, properties::show),
    Route::get(frame::CONSTRAINTS, constraints::show),
    Route::get(frame::ALERTS, alerts::show),
    Route::get(frame::ACCESS, access::show),
    Route::get(frame::CONFIGURATION, configuration::show),
    Route::get(configuration::XML, configuration::download_xml),
    Route::get(configuration::JSON, configuration::download_json),
];

pub(super) const FORMS: &[Form] = &[
    properties::PROPERTIES_FORM,
    properties::DEFAULTS_FORM,
    constraints::TAG_FORM,
    alerts::ALERT_FORM,
    alerts::RECIPIENT_FORM,
    alert_edits::ALERT_FORM,
    alert_edits::RECIPIENT_FORM,
    access::ROLE_FORM,
    access::PERMISSIONS_FORM,
    access::ASSIGN_FORM,
    configuration::APPLY_FORM,
];

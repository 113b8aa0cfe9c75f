//! The pages of a host without a running cluster, the guided setups, and the addition of nodes.

mod balancer;
mod extensions;
mod findings;
mod forms;
mod import;
mod machines;
mod start;
mod steps;
mod trial;

pub(super) use start::start_page;

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[
    Route::get(steps::BALANCER_PATH, balancer::show),
    Route::post(steps::BALANCER_PATH, balancer::submit),
    Route::get("/setup/balancer/{id}", trial::show),
    Route::get(steps::IMPORT_PATH, import::show),
    Route::post(steps::IMPORT_PATH, import::submit),
];

pub(super) const FORMS: &[Form] = &[
    forms::CLUSTER,
    forms::ADD_NODE,
    extensions::REMOTE,
    extensions::GUEST,
    extensions::DEVICE,
    extensions::LINK,
];

//! The load balancers with their real servers, and the forms that add them.

mod forms;
mod list;
mod service;

pub(super) use list::{brief, direct_routing};
pub(super) use service::{create_action, service_groups};

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[Route::get("/balancers", list::show)];

pub(super) const FORMS: &[Form] = &[forms::BALANCER, forms::SERVER, forms::WEIGHT];

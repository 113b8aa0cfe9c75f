//! The pages of the section "balancers".

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[];

pub(super) const FORMS: &[Form] = &[];

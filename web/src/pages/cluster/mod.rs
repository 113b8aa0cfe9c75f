//! The pages of the section "cluster".

use crate::form::Form;
use crate::route::Route;

pub(super) const ROUTES: &[Route] = &[];

pub(super) const FORMS: &[Form] = &[];

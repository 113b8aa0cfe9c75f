//! The forms that create, change and constrain resources.

mod constraints;
mod create;
pub(crate) mod fields;
mod operations;
mod placement;
mod settings;
mod target;

use crate::form::Form;

pub(crate) const FORMS: &[Form] = &[
    create::FORM,
    settings::SETTINGS,
    settings::META,
    operations::FORM,
    placement::MOVE,
    placement::BAN,
    placement::CLONE,
    placement::GROUP,
    constraints::LOCATION,
    constraints::COLOCATION,
    constraints::ORDER,
    constraints::SET,
];

//! The forms that create, change and constrain resources.

mod constraints;
mod create;
pub(crate) mod fields;
mod groups;
mod operations;
mod placement;
mod service;
mod settings;
mod target;

pub(super) use service::begin as begin_service;

use crate::form::Form;

pub(crate) const FORMS: &[Form] = &[
    create::FORM,
    settings::SETTINGS,
    settings::META,
    operations::FORM,
    placement::MOVE,
    placement::BAN,
    placement::CLONE,
    groups::ADD,
    groups::ORDER,
    service::FORM,
    constraints::LOCATION,
    constraints::COLOCATION,
    constraints::ORDER,
    constraints::SET,
    constraints::TICKET,
];

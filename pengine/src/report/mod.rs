//! Reports for users and tools: status, explanations, digests, and a safety check of a finished
//! plan.

pub mod agent_parameters;
pub(crate) mod attribute_names;
pub mod check;
pub mod colocations;
pub(crate) mod cycles;
pub mod explain;
mod explain_capacity;
mod explain_cause;
mod explain_order;
mod explain_rule;
pub(crate) mod fence_devices;
pub(crate) mod links;
pub(crate) mod manual_control;
pub mod parameter_digests;
pub mod relations;
pub mod status;
pub(crate) mod values;

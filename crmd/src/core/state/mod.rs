//! The parts of the controller's state. Each type owns its fields, and none depends on the
//! controller.

mod configuration;
mod fencings;
mod lock_holders;
mod mandate;
mod member_list;
mod migrations;
mod node_attributes;
mod pending_operations;
mod plan_requests;
mod quarantine;
mod reach;
mod records;
mod rejoin;
mod remotes;
mod status_section;

pub(super) use configuration::Configuration;
pub(super) use fencings::{Fencings, PendingFencing};
pub(super) use lock_holders::LockHolders;
pub(super) use mandate::Mandate;
pub(super) use member_list::LeaveRequest;
pub(super) use member_list::{MemberState, Members};
pub use member_list::{SHUTDOWN, TERMINATE};
pub(super) use migrations::Migrations;
pub(super) use node_attributes::NodeAttributes;
pub(super) use pending_operations::PendingOperation;
pub(super) use plan_requests::{Planning, Urgency};
pub(super) use quarantine::{Quarantines, Stage as QuarantineStage};
pub(super) use reach::{Reach, Trouble, Verdict};
pub(super) use records::Records;
pub(super) use rejoin::Reunion;
pub(super) use remotes::{Arming, Remote, Remotes, Route, Search};
pub(super) use status_section::StatusSection;

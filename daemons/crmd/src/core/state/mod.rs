//! The parts of the controller's state. Each type owns its fields, and none depends on the
//! controller.

mod cleanup_requests;
mod configuration;
mod doubts;
mod fencings;
mod lock_holders;
mod mandate;
mod member_list;
mod migrations;
mod node_attributes;
mod nodes;
mod pending_operations;
mod plan_requests;
mod postponed_cleanups;
mod quarantine;
mod records;
mod rejoin;
mod status_section;
mod tickets;
mod watchdogs;

pub(super) use cleanup_requests::CleanupRequests;
pub(super) use configuration::Configuration;
pub(super) use doubts::Doubts;
pub(super) use fencings::{Fencings, PendingFencing};
pub(super) use lock_holders::LockHolders;
pub(super) use mandate::Mandate;
pub(super) use member_list::LeaveRequest;
pub(super) use member_list::{MemberState, Members};
pub use member_list::{SHUTDOWN, TERMINATE};
pub(super) use migrations::Migrations;
pub(super) use node_attributes::NodeAttributes;
pub(super) use nodes::Nodes;
pub(super) use pending_operations::PendingOperation;
pub(super) use plan_requests::{Planning, Urgency};
pub(super) use postponed_cleanups::PostponedCleanups;
pub(super) use quarantine::{Quarantines, Stage as QuarantineStage};
pub(super) use records::Records;
pub(super) use rejoin::Reunion;
pub(super) use status_section::StatusSection;
pub(super) use tickets::Tickets;
pub(super) use watchdogs::{WaitStage, Watchdogs};

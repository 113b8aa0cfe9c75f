//! State types of the node daemon, each with private fields. No module here depends on `NodeCore`.

mod admitted;
mod going_alone;
mod kept_attributes;
mod leaving;
mod listening;
mod mandate;
mod own_executor;
mod pings;
mod policy;
mod postponed;
mod questions;
mod requests;
mod stopped_log;
mod told_fencings;
mod unwritten;
mod withdrawal;

pub(super) use admitted::Admitted;
pub(super) use going_alone::GoingAlone;
pub(super) use kept_attributes::KeptAttributes;
pub(super) use leaving::Leaving;
pub(super) use listening::Listening;
pub(super) use mandate::Mandate;
pub(super) use own_executor::OwnExecutor;
pub(super) use pings::{FAILURE_TIMEOUT_MS, Pings};
pub(super) use policy::Policy;
pub(super) use postponed::Postponed;
pub(super) use questions::Questions;
pub(super) use requests::{Pending, Requests, Wanted};
pub(super) use stopped_log::{LEADERLESS_MS, StoppedLog};
pub(super) use told_fencings::ToldFencings;
pub(super) use unwritten::Unwritten;
pub(super) use withdrawal::Withdrawal;

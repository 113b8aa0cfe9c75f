//! State types of the node daemon, each with private fields. No module here depends on `NodeCore`.

mod admitted;
mod alerted_fencings;
mod going_alone;
mod kept_attributes;
mod leaving;
mod listening;
mod mandate;
mod own_executor;
mod pending_requests;
mod pings;
mod policy;
mod postponed;
mod problem_tracker;
mod problems;
mod requests;
mod stopped_log;
mod unwritten;
mod withdrawal;

pub(super) use admitted::Admitted;
pub(super) use alerted_fencings::AlertedFencings;
pub(super) use going_alone::GoingAlone;
pub(super) use kept_attributes::KeptAttributes;
pub(super) use leaving::Leaving;
pub(super) use listening::Listening;
pub(super) use mandate::Mandate;
pub(super) use own_executor::OwnExecutor;
pub(super) use pending_requests::PendingRequests;
pub(super) use pings::{FAILURE_TIMEOUT_MS, Pings};
pub(super) use policy::Policy;
pub(super) use postponed::Postponed;
pub(super) use problem_tracker::Condition;
pub(super) use problems::{AlertFailure, Problems};
pub(super) use requests::{ContinueRequest, LogRequests, Pending};
pub(super) use stopped_log::{LEADERLESS_MS, StoppedLog};
pub(super) use unwritten::PendingDecisions;
pub(super) use withdrawal::Withdrawal;

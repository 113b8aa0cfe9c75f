//! Tests of the controller's response to sequences of events.

mod cleanup_confirmations;
mod fencing;
mod leave_requests;
mod left_running;
mod members;
mod migrations;
mod option_effects;
mod overlap;
mod plans;
mod remote_bundles;
mod remote_cluster;
mod remote_deadlines;
mod remote_fencing;
mod remote_holds;
mod remote_last_routers;
mod remote_losses;
mod remote_moves;
mod remote_removals;
mod remote_returns;
mod remote_surveys;
mod remote_unreached;
mod remote_watchdogs;
mod scheduler_input;
mod shutdown_locks;
mod stale_status;
mod waiting;

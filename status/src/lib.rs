//! The state of a cluster as one value ([`seen`]), and every way to show it: as text, XML, HTML, and in the
//! words of corosync's tools.

mod brief_text;
pub mod clock;
mod clone_text;
pub mod clone_verdict;
pub mod corosync_text;
pub mod durations;
pub mod effective;
pub mod event_files;
pub mod events;
pub mod exit_codes;
pub mod explain_text;
pub mod facts;
pub mod failures;
pub mod fencings;
pub mod last_known;
mod last_operation;
pub mod left_running;
pub mod live;
mod missing;
pub mod monitor_html;
pub mod monitor_text;
mod no_node;
pub mod node_text;
pub mod nodes;
pub mod order_circle;
pub mod past_text;
pub mod result_xml;
pub mod scope;
pub mod seen;
pub mod status_text;
pub mod status_xml;
pub mod summary;
pub mod summary_text;
pub mod typed_time;
pub mod verdict;

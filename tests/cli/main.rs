//! End-to-end tests of `pcs` and the other tools, which check output, resulting files and exit
//! status.
//!
//! Each test works in its own directory and depends only on the program under test.

mod home;
mod installing;

mod actions;
mod agent_authors;
mod agent_metadata;
mod agent_tools;
mod answers;
mod backups;
mod borderline;
mod borderline_access;
mod borderline_bundles_alerts;
mod borderline_constraints;
mod borderline_order;
mod borderline_rules;
mod capabilities;
mod cib_tools;
mod clones;
mod constraints;
mod desired;
mod devices_tags_alerts;
mod director;
mod documented;
mod explain;
mod explain_remedies;
mod files;
mod given_files;
mod help;
mod import;
mod import_samples;
mod lost_nodes;
mod masking;
mod membership_files;
mod monitor;
mod monitor_filters;
mod monitor_page;
mod nodes;
mod old_options;
mod old_spellings;
mod order_of_pairs;
mod own_values;
mod plan;
#[path = "../common/program.rs"]
mod program;
mod properties;
mod random_actions;
mod recorded;
mod report_tool;
mod resource_answers;
mod resource_edits;
mod resource_tool;
mod resources;
mod rules_in_effect;
mod schemas;
mod searched;
mod secrets;
mod shared_parts;
mod simulate;
mod single_answers;
mod skipping;
mod small_tools;
mod tickets;
mod tools;

//! The Pacemaker- and corosync-compatible command-line tools, such as `cibadmin` and `crm_*`.

mod access_view;
pub(crate) mod answer;
mod attrd_updater;
mod attribute_selector;
mod attribute_wrappers;
mod booth_handler;
mod booth_mode;
mod cibadmin;
mod cibsecret;
pub mod corosync;
mod corosync_cfgtool;
mod corosync_cmapctl;
mod corosync_keygen;
mod corosync_qdevice_certutil;
mod corosync_qdevice_tool;
mod corosync_quorumtool;
mod crm_attribute;
mod crm_diff;
pub(crate) mod crm_error;
mod crm_mon;
mod crm_node;
pub mod crm_report;
mod crm_resource;
mod crm_rule;
mod crm_shadow;
mod crm_simulate;
mod crm_ticket;
mod crm_verify;
mod crmadmin;
mod daemon_options;
mod dlm_tool;
pub mod events;
mod external_agent;
mod fence_built_in;
pub(crate) mod frame;
mod iso8601;
mod list_options;
mod monitor_keys;
mod monitor_options;
pub mod move_over;
pub(crate) mod options;
mod pacemakerd;
mod patch_text;
mod resource_agents;
mod resource_by_hand;
mod resource_call;
mod resource_digests;
mod resource_history;
mod resource_move;
mod resource_parameters;
mod resource_queries;
mod resource_relations;
mod resource_usage;
mod simulate_events;
mod simulate_memory;
mod simulate_profile;
mod simulate_xml;
mod stonith_admin;
#[cfg(test)]
mod testing;

/// The entry point of a tool. It takes the arguments without the program name and returns the exit
/// status.
pub type Tool = fn(&[String]) -> model::ExitCode;

/// The tools by program name.
const TOOLS: &[(&str, Tool)] = &[
    ("attrd_updater", attrd_updater::run),
    ("cibadmin", cibadmin::run),
    ("cibsecret", cibsecret::run),
    ("corosync-cfgtool", corosync_cfgtool::run),
    ("corosync-cmapctl", corosync_cmapctl::run),
    ("corosync-keygen", corosync_keygen::run),
    ("corosync-qdevice-net-certutil", corosync_qdevice_certutil::run),
    ("corosync-qdevice-tool", corosync_qdevice_tool::run),
    ("corosync-quorumtool", corosync_quorumtool::run),
    ("crm_attribute", crm_attribute::run),
    ("crm_diff", crm_diff::run),
    ("crm_error", crm_error::run),
    ("crm_failcount", attribute_wrappers::run_failcount),
    ("crm_master", attribute_wrappers::run_master),
    ("crm_mon", crm_mon::run),
    ("crm_node", crm_node::run),
    ("crm_resource", crm_resource::run),
    ("crm_rule", crm_rule::run),
    ("crm_shadow", crm_shadow::run),
    ("crm_standby", attribute_wrappers::run_standby),
    ("crm_ticket", crm_ticket::run),
    ("crm_simulate", crm_simulate::run),
    ("crm_verify", crm_verify::run),
    ("crmadmin", crmadmin::run),
    ("dlm_tool", dlm_tool::run),
    ("fence_legacy", fence_built_in::run_legacy),
    ("fence_watchdog", fence_built_in::run_watchdog),
    ("iso8601", iso8601::run),
    ("pacemaker-based", daemon_options::run_based),
    ("pacemaker-controld", daemon_options::run_controld),
    ("pacemaker-fenced", daemon_options::run_fenced),
    ("pacemaker-schedulerd", daemon_options::run_schedulerd),
    ("pacemakerd", pacemakerd::run),
    ("stonith_admin", stonith_admin::run),
];

/// Finds a tool by name.
pub fn find(name: &str) -> Option<Tool> {
    TOOLS.iter().find(|(known, _)| *known == name).map(|(_, tool)| *tool)
}

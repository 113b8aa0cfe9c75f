//! The tools that replace those of Pacemaker, corosync and pcs. Each has its own parser, because
//! scripts depend on its exact syntax.

use std::ffi::{OsStr, OsString};
use std::process::ExitCode;

/// The name and a short description of each tool that is installed as a link to this program.
pub(crate) const LINKS: [(&str, &str); 39] = [
    ("attrd_updater", "set and query transient node attributes"),
    ("cibadmin", "query and edit the cluster's configuration as XML"),
    ("cibsecret", "keep resource parameters out of the cluster's configuration"),
    ("corosync", "print the version, or check corosync.conf"),
    ("corosync-cfgtool", "show the links of a node, and reload corosync.conf"),
    ("corosync-cmapctl", "query the membership's settings and state"),
    ("corosync-keygen", "create the key of a cluster"),
    ("corosync-qdevice-net-certutil", "create a node's certificates for a quorum device"),
    ("corosync-qdevice-tool", "show the connection to the quorum device"),
    ("corosync-quorumtool", "show the quorum, and set the expected votes"),
    ("crm_attribute", "set and query node attributes and cluster properties"),
    ("crm_diff", "compare two configurations, or apply a patch"),
    ("crm_error", "explain an error code"),
    ("crm_failcount", "query and clear fail counts"),
    ("crm_master", "set and query a promotion score"),
    ("crm_mon", "show the state of the cluster"),
    ("crm_node", "show the names and numbers of the nodes"),
    ("crm_report", "collect the logs and the configuration of all nodes"),
    ("crm_resource", "query and control resources"),
    ("crm_rule", "check whether a rule is in effect"),
    ("crm_shadow", "edit a copy of the configuration"),
    ("crm_simulate", "show what the cluster would do"),
    ("crm_standby", "set and query the standby of a node"),
    ("crm_ticket", "query and change tickets"),
    ("crm_verify", "check a configuration"),
    ("crmadmin", "query the controllers and the DC"),
    ("dlm_controld", "control the kernel's lock manager for shared storage"),
    ("dlm_tool", "show the lockspaces of shared file systems on this node"),
    ("iso8601", "convert dates, durations and periods"),
    ("pacemaker-based", "print the cluster options of the configuration store"),
    ("pacemaker-controld", "print the cluster options of the controller"),
    ("pacemaker-fenced", "print the options of fence devices"),
    ("pacemaker-remoted", "run resource agents on a remote node or in a container"),
    ("pacemaker-schedulerd", "print the cluster options of the scheduler"),
    ("pacemakerd", "print the version and features, or stop this node"),
    ("pcs", "control and configure a cluster"),
    ("pcsd", "the management daemon of a cluster's hosts"),
    ("sbd", "fence by shared disks and the watchdog"),
    ("stonith_admin", "fence nodes, and query fence devices"),
];

/// Returns `true` if `install-links` makes a link of this name.
pub(crate) fn is_link_name(name: &OsStr) -> bool {
    LINKS.iter().any(|(link, _)| name == *link)
}

/// Runs the tool named by the first argument. Returns `None` if there is no such tool.
pub(crate) fn run(words: &[OsString]) -> Option<ExitCode> {
    let (name, arguments) = words.split_first()?;
    // Lossy conversion is acceptable, because all names, values and paths in a cluster are UTF-8.
    let arguments: Vec<String> =
        arguments.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let has = |option: &str| arguments.iter().any(|word| word == option);
    let code = match name.to_str()? {
        "pcs" => pcs_cli::run(&arguments),
        "pcsd" if has("--version") => print(&pcs_cli::version(has("--full"))),
        "corosync" => tools::corosync::run(&arguments),
        "dlm_controld" => dlm::run(&arguments),
        model::remote::PROGRAM => lrmd::remote::program::run(&arguments),
        node::marker::PROGRAM if has(node::marker::ARGUMENT) => node::marker::main(),
        "sbd" => sbd::command::run(&arguments),
        "crm_report" => tools::crm_report::run(&arguments, pcs_cli::run).code(),
        other => tools::find(other)?(&arguments).code(),
    };
    Some(exit_code(code))
}

/// Converts the exit status of a tool.
pub(crate) fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(u8::try_from(code).unwrap_or(1))
}

/// Prints a text and returns the exit status.
pub(crate) fn print(text: &str) -> i32 {
    use std::io::Write as _;
    i32::from(std::io::stdout().write_all(text.as_bytes()).is_err())
}

//! Metadata of the built-in cluster properties, meta attributes, and options of operations and fence
//! devices.

use crate::metadata::{OptionClass, Parameter};

/// The metadata of one built-in option: `(name, type, default, choices, advanced, description)`.
/// The choices are separated by `|`.
type Row = (&'static str, &'static str, &'static str, &'static str, bool, &'static str);

const CLUSTER: &[Row] = &[
    (
        "batch-limit",
        "integer",
        "0",
        "",
        false,
        "Maximum number of parallel actions in the cluster; 0 means automatic",
    ),
    (
        "cluster-delay",
        "duration",
        "60s",
        "",
        false,
        "How long to wait for another node's response, in addition to the action's timeout",
    ),
    (
        "cluster-ipc-limit",
        "nonnegative_integer",
        "500",
        "",
        false,
        "How many messages a client may leave unread",
    ),
    ("cluster-infrastructure", "string", "", "", false, "The messaging layer between the nodes"),
    ("cluster-name", "string", "", "", false, "The name of the cluster, for display and for rules"),
    (
        "cluster-recheck-interval",
        "duration",
        "15min",
        "",
        false,
        "How often the cluster rechecks its state when no event occurs",
    ),
    (
        "concurrent-fencing",
        "boolean",
        "true",
        "",
        false,
        "Whether several nodes are fenced at once",
    ),
    ("dc-version", "version", "", "", false, "The software version of the DC"),
    ("dc-deadtime", "duration", "20s", "", false, "How long to wait for other nodes at start-up"),
    ("election-timeout", "duration", "2min", "", true, "How long an election may take"),
    ("enable-acl", "boolean", "false", "", false, "Whether access control lists are enforced"),
    (
        "enable-startup-probes",
        "boolean",
        "true",
        "",
        false,
        "Whether a starting node is probed for active resources",
    ),
    (
        "fence-reaction",
        "select",
        "stop",
        "stop|panic",
        false,
        "How a node reacts when it is notified of its own fencing",
    ),
    (
        "fencing-limit",
        "count",
        "",
        "",
        false,
        "How many members may be fenced within ten minutes before further ones wait for an \
         operator; 0 means no limit. The default is the number of nodes that the cluster can \
         lose and keep quorum, but at least one",
    ),
    (
        "join-finalization-timeout",
        "duration",
        "30min",
        "",
        true,
        "Timeout of the final phase of a node's join",
    ),
    (
        "join-integration-timeout",
        "duration",
        "3min",
        "",
        true,
        "Timeout of the first phase of a node's join",
    ),
    (
        "load-threshold",
        "percentage",
        "80%",
        "",
        false,
        "The load above which fewer actions are started",
    ),
    (
        "maintenance-mode",
        "boolean",
        "false",
        "",
        false,
        "Whether the cluster neither starts, stops nor monitors any resource",
    ),
    (
        "migration-limit",
        "integer",
        "-1",
        "",
        false,
        "How many migrations run at once on a node; -1 means no limit",
    ),
    (
        "no-quorum-policy",
        "select",
        "stop",
        "stop|freeze|ignore|demote|fence|suicide",
        false,
        "What happens to resources without quorum",
    ),
    (
        "node-action-limit",
        "integer",
        "0",
        "",
        false,
        "How many actions run at once on a node; 0 means twice the number of its cores",
    ),
    ("node-health-base", "score", "0", "", false, "The base health score of a node"),
    ("node-health-green", "score", "0", "", false, "The score of a health attribute that is green"),
    (
        "node-health-red",
        "score",
        "-INFINITY",
        "",
        false,
        "The score of a health attribute that is red",
    ),
    (
        "node-health-strategy",
        "select",
        "none",
        "none|migrate-on-red|only-green|progressive|custom",
        false,
        "How the cluster reacts to health attributes",
    ),
    (
        "node-health-yellow",
        "score",
        "0",
        "",
        false,
        "The score of a health attribute that is yellow",
    ),
    (
        "node-pending-timeout",
        "duration",
        "0",
        "",
        false,
        "How long a node may take to join before it is fenced",
    ),
    (
        "pe-error-series-max",
        "integer",
        "-1",
        "",
        false,
        "How many scheduler inputs that led to errors are kept",
    ),
    ("pe-input-series-max", "integer", "4000", "", false, "How many scheduler inputs are kept"),
    (
        "pe-warn-series-max",
        "integer",
        "5000",
        "",
        false,
        "How many scheduler inputs that led to warnings are kept",
    ),
    (
        "placement-strategy",
        "select",
        "default",
        "default|utilization|minimal|balanced",
        false,
        "How utilization counts in placement",
    ),
    (
        "priority-fencing-delay",
        "duration",
        "0",
        "",
        false,
        "Additional delay before the node with the higher priority is fenced",
    ),
    (
        "shutdown-escalation",
        "duration",
        "20min",
        "",
        true,
        "How long a shutdown may take before the node leaves anyway",
    ),
    (
        "shutdown-lock",
        "boolean",
        "false",
        "",
        false,
        "Whether resources of a node that is shut down wait for it",
    ),
    (
        "shutdown-lock-limit",
        "duration",
        "0",
        "",
        false,
        "How long resources wait for a node that is shut down; 0 means no limit",
    ),
    (
        "start-failure-is-fatal",
        "boolean",
        "true",
        "",
        false,
        "Whether one failed start bans a resource from the node",
    ),
    ("startup-fencing", "boolean", "true", "", true, "Whether unseen nodes are fenced at start-up"),
    ("stonith-action", "select", "reboot", "reboot|off", false, "What fencing does to a node"),
    ("stonith-enabled", "boolean", "true", "", true, "Whether failed nodes are fenced"),
    (
        "stonith-max-attempts",
        "integer",
        "10",
        "",
        false,
        "How many times fencing may fail before the cluster stops retrying it immediately",
    ),
    ("stonith-timeout", "duration", "60s", "", false, "How long fencing may take"),
    (
        "stonith-watchdog-timeout",
        "timeout",
        "0",
        "",
        true,
        "The time after which a lost node is assumed to be reset by its watchdog",
    ),
    ("stop-all-resources", "boolean", "false", "", false, "Whether all resources are stopped"),
    (
        "stop-orphan-actions",
        "boolean",
        "true",
        "",
        false,
        "Whether recurring actions that are no longer configured are cancelled",
    ),
    (
        "stop-orphan-resources",
        "boolean",
        "true",
        "",
        false,
        "Whether resources that are no longer configured are stopped",
    ),
    (
        "symmetric-cluster",
        "boolean",
        "true",
        "",
        false,
        "Whether resources may run anywhere by default",
    ),
    (
        "transition-delay",
        "duration",
        "0s",
        "",
        true,
        "How long to wait for further events before planning",
    ),
    (
        "have-watchdog",
        "boolean",
        "false",
        "",
        true,
        "Whether a watchdog is in use; the cluster sets this",
    ),
];

const PRIMITIVE: &[Row] = &[
    ("priority", "score", "0", "", false, "How important the resource is"),
    (
        "critical",
        "boolean",
        "true",
        "",
        false,
        "Whether resources that it is colocated with may move to keep it running",
    ),
    (
        "target-role",
        "select",
        "Started",
        "Stopped|Started|Unpromoted|Promoted",
        false,
        "The role in which the cluster keeps the resource",
    ),
    ("is-managed", "boolean", "true", "", false, "Whether the cluster may start and stop it"),
    (
        "maintenance",
        "boolean",
        "false",
        "",
        false,
        "Whether the cluster neither starts, stops nor monitors it",
    ),
    (
        "resource-stickiness",
        "score",
        "",
        "",
        false,
        "The score for keeping the resource on its current node. It is 0 if it is not set, and 1 in a clone",
    ),
    (
        "requires",
        "select",
        "",
        "nothing|quorum|fencing|unfencing",
        false,
        "The condition for starting the resource: nothing, quorum, fencing or unfencing",
    ),
    ("migration-threshold", "score", "INFINITY", "", false, "How many failures ban it from a node"),
    (
        "failure-timeout",
        "duration",
        "0",
        "",
        false,
        "The time after which failures expire; 0 means never",
    ),
    (
        "multiple-active",
        "select",
        "stop_start",
        "block|stop_only|stop_start|stop_unexpected",
        false,
        "What happens when it is found running on several nodes",
    ),
    ("allow-migrate", "boolean", "", "", false, "Whether it can migrate live"),
    (
        "allow-unhealthy-nodes",
        "boolean",
        "false",
        "",
        false,
        "Whether the resource may run on unhealthy nodes",
    ),
    (
        "container-attribute-target",
        "string",
        "",
        "",
        false,
        "Where user-defined attributes of a bundle are looked up",
    ),
    (
        "remote-node",
        "string",
        "",
        "",
        false,
        "The name of the guest node that this resource provides",
    ),
    ("remote-addr", "string", "", "", false, "The address of the guest node"),
    ("remote-port", "port", "3121", "", false, "The port of the guest node"),
    (
        "remote-connect-timeout",
        "timeout",
        "60s",
        "",
        false,
        "How long connecting to the guest may take",
    ),
    ("remote-allow-migrate", "boolean", "true", "", false, "Whether the guest can migrate live"),
    (
        "remote-token",
        "duration",
        "",
        "",
        false,
        "How long a remote, guest or bundle node may be unresponsive; the default is the token \
         timeout",
    ),
];

const CLONE: &[Row] = &[
    ("clone-max", "integer", "one for each node", "", false, "The number of instances"),
    ("clone-node-max", "integer", "1", "", false, "The largest number of instances on one node"),
    (
        "clone-min",
        "integer",
        "0",
        "",
        true,
        "How many instances must be able to run before a resource that is ordered after the clone starts",
    ),
    (
        "globally-unique",
        "boolean",
        "",
        "",
        true,
        "Whether the instances differ from each other; the default is true if clone-node-max is above 1",
    ),
    (
        "interleave",
        "boolean",
        "false",
        "",
        false,
        "Whether an instance waits only for the instance of another clone on its own node",
    ),
    (
        "notify",
        "boolean",
        "false",
        "",
        false,
        "Whether each instance is told when another starts or stops",
    ),
    ("ordered", "boolean", "false", "", true, "Whether the instances start one after another"),
    (
        "promotable",
        "boolean",
        "false",
        "",
        true,
        "Whether instances can be promoted, such as to the primary of a database",
    ),
    (
        "promoted-max",
        "integer",
        "1",
        "",
        false,
        "The number of promoted instances of a promotable clone",
    ),
    (
        "promoted-node-max",
        "integer",
        "1",
        "",
        true,
        "The largest number of promoted instances on one node",
    ),
];

const OPERATION: &[Row] = &[
    (
        "interval",
        "duration",
        "",
        "",
        false,
        "How often the operation is repeated; the default is 60s for a monitor, and 0 (once) for the others",
    ),
    (
        "timeout",
        "duration",
        "20s",
        "",
        false,
        "How long the operation may take before it has failed. 'pcs resource create' sets the timeouts that the agent suggests",
    ),
    (
        "on-fail",
        "select",
        "",
        "block|demote|fence|ignore|restart|restart-container|standby|stop",
        false,
        "The reaction to a failure. By default the resource restarts, but a failed stop fences the node, or blocks the resource if fencing is off. \
      'block' leaves the resource alone, 'stop' keeps it stopped, 'standby' empties the node, and 'demote' keeps a promoted instance as a replica",
    ),
    (
        "role",
        "select",
        "",
        "Promoted|Started|Stopped|Unpromoted",
        false,
        "The role in which a monitor runs. Two monitors of a resource need different intervals",
    ),
    ("enabled", "boolean", "true", "", false, "Whether a recurring operation runs"),
    ("start-delay", "duration", "0", "", true, "How long the node waits before the first run"),
    (
        "interval-origin",
        "date",
        "",
        "",
        true,
        "A time from which the runs of a recurring operation are counted, such as 02:00",
    ),
    (
        "record-pending",
        "boolean",
        "true",
        "",
        true,
        "Has no effect: a running operation is always recorded",
    ),
    (
        "OCF_CHECK_LEVEL",
        "integer",
        "",
        "",
        true,
        "The depth of a monitor, for agents that have several",
    ),
];

const FENCING: &[Row] = &[
    (
        "pcmk_host_argument",
        "string",
        "",
        "",
        true,
        "The parameter that gets the name of the node to fence",
    ),
    (
        "pcmk_host_map",
        "string",
        "",
        "",
        false,
        "Which port belongs to which node: node1:1;node2:2,3",
    ),
    ("pcmk_host_list", "string", "", "", false, "The nodes this device can fence"),
    (
        "pcmk_host_check",
        "select",
        "",
        "dynamic-list|static-list|status|none",
        false,
        "How to find out which nodes this device can fence",
    ),
    ("pcmk_delay_max", "time", "0s", "", false, "The maximum random delay before fencing"),
    (
        "pcmk_delay_base",
        "string",
        "0s",
        "",
        false,
        "A fixed delay before fencing, or one for each node",
    ),
    (
        "pcmk_action_limit",
        "integer",
        "1",
        "",
        false,
        "How many actions run at once on this device; -1 means no limit",
    ),
];

/// Options that only the cluster sets.
const GENERATED: [&str; 3] = ["cluster-infrastructure", "dc-version", "have-watchdog"];

/// The fence actions that have their own `pcmk_<action>_*` options.
const FENCE_ACTIONS: [&str; 6] = ["reboot", "off", "on", "list", "monitor", "status"];

fn parameter(row: &Row) -> Parameter {
    let (name, kind, default, choices, advanced, description) = *row;
    let mut choices: Vec<String> =
        choices.split('|').filter(|c| !c.is_empty()).map(str::to_owned).collect();
    choices.sort();
    Parameter {
        name: name.into(),
        kind: kind.into(),
        default: (!default.is_empty()).then(|| default.to_owned()),
        choices,
        advanced,
        generated: GENERATED.contains(&name),
        shortdesc: Some(description.into()),
        longdesc: Some(description.into()),
        ..Parameter::default()
    }
}

/// Returns the metadata of the built-in cluster properties, resource meta attributes or fence
/// device options, depending on `class`.
pub fn options(class: OptionClass) -> Vec<Parameter> {
    match class {
        OptionClass::Cluster => CLUSTER.iter().map(parameter).collect(),
        OptionClass::Primitive => PRIMITIVE.iter().map(parameter).collect(),
        OptionClass::Fencing => {
            let mut all: Vec<Parameter> = FENCING.iter().map(parameter).collect();
            for action in FENCE_ACTIONS {
                let command = format!("The agent action to run instead of '{action}'");
                let timeout = format!("How long '{action}' may take");
                let retries = format!("How many times '{action}' is tried");
                for (what, kind, default, text) in [
                    ("action", "string", action, command),
                    ("timeout", "time", "60s", timeout),
                    ("retries", "integer", "2", retries),
                ] {
                    all.push(Parameter {
                        name: format!("pcmk_{action}_{what}"),
                        kind: kind.into(),
                        default: Some(default.into()),
                        advanced: true,
                        shortdesc: Some(text.clone()),
                        longdesc: Some(text),
                        ..Parameter::default()
                    });
                }
            }
            all
        }
    }
}

/// Returns the metadata of the meta attributes that only clones have.
pub fn clone_options() -> Vec<Parameter> {
    CLONE.iter().map(parameter).collect()
}

/// Returns the metadata of the options that affect an operation.
pub fn operation_options() -> Vec<Parameter> {
    OPERATION.iter().map(parameter).collect()
}

/// Returns the choices of a meta attribute or a fence device option in Pacemaker's order.
pub fn resource_choices(name: &str) -> Vec<String> {
    let rows = PRIMITIVE.iter().chain(FENCING).filter(|row| row.0 == name);
    rows.flat_map(|row| row.3.split_terminator('|')).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::options;
    use crate::metadata::OptionClass;

    #[test]
    fn the_described_options_of_an_operation_are_those_that_commands_accept() {
        use crate::operations::{ON_FAIL, OPTIONS};
        let described = super::operation_options();
        let mut names: Vec<&str> = described.iter().map(|one| one.name.as_str()).collect();
        names.extend(["description", "id", "name"]);
        names.sort_unstable();
        assert_eq!(names, OPTIONS);
        assert_eq!(described.iter().find(|one| one.name == "on-fail").unwrap().choices, ON_FAIL);
    }

    #[test]
    fn a_select_has_choices_and_its_default_is_one_of_them() {
        for class in [OptionClass::Cluster, OptionClass::Primitive, OptionClass::Fencing] {
            for option in options(class).iter().filter(|o| o.kind == "select") {
                assert!(!option.choices.is_empty(), "{}", option.name);
                if let Some(default) = &option.default {
                    assert!(option.choices.contains(default), "{}", option.name);
                }
            }
        }
    }
}

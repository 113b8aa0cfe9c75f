//! Allowed differences from pcs 0.12.0, where we follow later 0.12 releases. The snapshot tests
//! record the later behavior.

use crate::newer::Known;

/// The known differences from pcs 0.12.0.
pub(crate) const PCS_0_12: Known = Known {
    ignored_lines: IGNORED_LINES,
    reworded: REWORDED,
    allowed_mismatches: ALLOWED_MISMATCHES,
    is_older: false,
};

const IGNORED_LINES: &[(&str, &str)] = &[
    ("Error: Errors have occurred, therefore", "later ones close errors of other commands with it"),
    ("Warning: Meta attribute", "later ones check meta attributes"),
    ("Warning: Resource meta attribute", "later ones check meta attributes"),
    ("Warning: Resource / stonith meta attribute", "later ones check meta attributes"),
    ("Warning: Stonith meta attribute", "later ones check meta attributes"),
    ("Warning: Resources are not going to be stopped", "later ones stop resources by themselves"),
    ("Warning: Not checking if resource", "later ones stop resources by themselves"),
    ("Warning: Unable to read the known-hosts file", "about this host, not about the command"),
    ("Warning: Unable to detect init system", "about this host, not about the command"),
    ("Deprecation Warning: Flag '--autodelete'", "later ones warn of it"),
    ("Deprecation Warning: Value 'sctp'", "later ones warn of it"),
    ("Deprecation Warning: configuring meta attributes without", "later ones warn of it"),
    ("Warning: Skipping removal of node", "later ones say it"),
    ("Warning: Requested action leaves the cluster with no enabled means", "later ones say it"),
];

const REWORDED: &[(&str, &str)] = &[
    ("bundle / clone / group / resource / tag", "bundle/clone/group/resource/tag"),
    ("bundle / clone / group / resource", "bundle/clone/group/resource"),
    ("ACL group / ACL user", "ACL group/ACL user"),
    ("alert recipient", "recipient"),
    ("targert resource", "target resource"),
    ("defaults ...", "defaults..."),
    ("config ...", "config..."),
    // Operations accept only the boolean values of the schema.
    (
        "a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'",
        "a boolean value: '0', '1', 'false', 'true'",
    ),
    ("fencing-watchdog-timeout / stonith-watchdog-timeout", "stonith-watchdog-timeout"),
    // Cluster names have a length limit.
    (
        "cluster name cannot be empty, use a string (min length: 1) (max length: 256)",
        "cluster name cannot be empty",
    ),
];

const ALLOWED_MISMATCHES: &[(&str, &str, &str)] = &[
    (
        "does not provide valid metadata",
        "does not provide valid metadata",
        "why is said by another program",
    ),
    ("", "(broke down)", "no answer to compare with"),
    ("is not a valid interval value", "", "later ones judge operations as when they make them"),
    ("is not a valid timeout value", "", "later ones judge operations as when they make them"),
    (
        "invalid resource operation option",
        "is not a valid op option",
        "later ones judge operations as when they make them",
    ),
    ("is not a valid role value", "Error: role must be", "later ones word it as elsewhere"),
    ("is not a valid on-fail value", "Error: Unable to update cib", "ours looks before the schema"),
    ("is not a valid enabled value", "Error: Unable to update cib", "ours looks before the schema"),
    ("Error: invalid score", "Error: Unable to update cib", "ours looks before the schema"),
    ("Deprecation Warning: the role", "", "the old names of roles are understood"),
    (
        "Deprecation Warning: 'pcs",
        "Error: This command has been replaced",
        "old spellings are taken for what they became",
    ),
    ("allowed options are: 'id', 'influence', 'score'", "", "later ones take influence"),
    ("", "Error: invalid option 'influence'", "later ones take influence"),
    (
        "Error: Requested action leaves the cluster with no enabled means",
        "",
        "later ones refuse to take the last fence device away",
    ),
    ("Error: ", "Usage: pcs acl permission add", "later ones name what is wrong"),
    ("Error: ", "Usage: pcs acl role create", "later ones name what is wrong"),
    (
        "is not a valid start-delay value",
        "Error: operation",
        "later ones judge operations as when they make them",
    ),
    ("", "Error: Specified option", "later ones take more options"),
    ("Deprecation Warning: Using '--wait'", "Error: ", "both refuse"),
    ("Error: Cannot specify adjacent", "", "both refuse; ours names all that is wrong"),
    ("Error: This command has been replaced", "Usage: pcs ", "both refuse"),
    ("allowed values are", "allowed values are", "pcs lists them in no order"),
    ("Error: invalid CIB scope", "Usage: pcs cluster cib", "both refuse"),
    ("Error: Specified option", "Error: Cannot use '-f'", "both refuse"),
    ("Error: bad option", "option is empty", "both refuse; which is said first differs"),
    ("Error: Node address", "already exists", "later ones tell ids and addresses apart"),
    ("Error: Cannot set name of the guest node", "already exists", "later ones word it so"),
    ("is not a group", "is not a group", "a guest node goes by its name"),
    ("Error: booth ticket name", "", "later ones tell all that is wrong with a ticket at once"),
    ("", "Error: option --", "later ones have more options"),
    ("", "Error: Address '", "later ones take IPv6 with udpu"),
    ("Error: Specified option", "Error: This command has been replaced", "both refuse"),
    ("Error: Specified option '--corosync_conf'", "Error: unable to get cib", "both refuse"),
    ("is not a valid ping_interval value", "", "later ones judge times of links"),
    ("Error: This command cannot be used for renaming", "", "later ones tell the way out"),
    ("is not a valid operation name value", "", "later ones judge names of operations"),
    ("", "Error: unable to find a resource/clone/group", "later ones take bundles"),
];

//! Notes and examples for the help of individual commands.

/// The extra help for one command: `(top-level command, subcommand, notes, example command lines)`.
type Row = (&'static str, &'static str, &'static str, &'static [&'static str]);

/// The notes and examples for the most common commands.
pub(crate) const ROWS: &[Row] = &[
    (
        "cluster",
        "setup",
        "Run 'pcs host auth' first. Each additional addr= of a node adds a link.",
        &[
            "pcs cluster setup mycluster ser1 ser2 --start --enable",
            "pcs cluster setup mycluster ser1 addr=10.0.0.1 addr=10.1.0.1 ser2 addr=10.0.0.2 addr=10.1.0.2",
        ],
    ),
    (
        "cluster",
        "stop",
        "The resources of a node move to others first; --all stops them everywhere.",
        &["pcs cluster stop", "pcs cluster stop --all"],
    ),
    (
        "constraint",
        "colocation add",
        "The first resource goes where the second runs. A negative score keeps them apart.",
        &[
            "pcs constraint colocation add web with db",
            "pcs constraint colocation add web with Promoted db-clone",
            "pcs constraint colocation add web with batch score=-INFINITY",
        ],
    ),
    (
        "constraint",
        "location",
        "A score below INFINITY is a preference, INFINITY outweighs all preferences, and 'avoids' bans.",
        &[
            "pcs constraint location web prefers ser1=100",
            "pcs constraint location web avoids ser3",
        ],
    ),
    (
        "constraint",
        "order",
        "The second resource starts after the first and stops before it. Use 'colocation' to \
         keep them on one node.",
        &[
            "pcs constraint order db then web",
            "pcs constraint order promote db-clone then start web",
        ],
    ),
    (
        "host",
        "auth",
        "Run it on one node, with the names of all nodes.",
        &["pcs host auth ser1 ser2 -u hacluster"],
    ),
    (
        "node",
        "standby",
        "Its resources move to other nodes. 'pcs node unstandby' lets them return.",
        &["pcs node standby ser1", "pcs node standby ser1 --plan"],
    ),
    (
        "property",
        "set",
        "'pcs property describe' explains all properties.",
        &["pcs property set no-quorum-policy=freeze"],
    ),
    (
        "resource",
        "ban",
        "The constraint stays until 'pcs resource clear'.",
        &["pcs resource ban web ser1", "pcs resource ban web ser1 lifetime=PT1H"],
    ),
    (
        "resource",
        "cleanup",
        "Fix the cause of the failure first. 'pcs resource explain' shows it.",
        &["pcs resource cleanup", "pcs resource cleanup web"],
    ),
    (
        "resource",
        "clone",
        "A clone runs on all nodes. For a primary with replicas see 'pcs resource promotable'.",
        &["pcs resource clone dns", "pcs resource clone dns meta clone-max=2 interleave=true"],
    ),
    (
        "resource",
        "create",
        "Options are the parameters of the agent: 'pcs resource describe AGENT' lists them. \
         'op' sets how often the resource is monitored and how long its operations may take, \
         'meta' how the cluster treats it. The members of a group run on one node and start in \
         their order.",
        &[
            "pcs resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.10 cidr_netmask=24 op monitor interval=10s group web --future",
            "pcs resource create proxy systemd:haproxy op monitor interval=10s group web --future",
            "pcs resource create dns systemd:named clone",
        ],
    ),
    (
        "resource",
        "debug-start",
        "It prints the agent's output; --full shows each step of a shell script. The cluster \
         should not run the resource meanwhile: disable it first, and stop it with \
         'debug-stop'.",
        &["pcs resource debug-start web --full"],
    ),
    (
        "resource",
        "explain",
        "A terminal gets the reason; --full or a pipe adds the scores. --node-down shows what would happen without a node.",
        &[
            "pcs resource explain",
            "pcs resource explain web",
            "pcs resource explain web --full",
            "pcs resource explain web --node-down ser1",
        ],
    ),
    (
        "resource",
        "move",
        "If no node is given, the resource leaves its current node. --promoted moves the \
         primary of a promotable clone. A higher score elsewhere brings the resource back, \
         unless resource-stickiness outweighs it.",
        &[
            "pcs resource move web",
            "pcs resource move web ser2",
            "pcs resource move db-clone --promoted",
        ],
    ),
    (
        "resource",
        "promotable",
        "One instance is promoted (the primary), the others are replicas.",
        &["pcs resource promotable db meta notify=true"],
    ),
    (
        "resource",
        "update",
        "The cluster restarts the resource if its agent cannot apply the change while it runs; \
         --plan shows this. An empty value removes an option.",
        &["pcs resource update ip ip=192.0.2.11", "pcs resource update ip op monitor interval=5s"],
    ),
    (
        "stonith",
        "create",
        "Options are the parameters of the agent: 'pcs stonith describe AGENT' lists them. \
         pcmk_host_list sets which nodes the device can switch off. Test it with 'pcs stonith \
         fence'.",
        &[
            "pcs stonith create ipmi1 fence_ipmilan ip=10.0.9.1 username=admin password=SECRET lanplus=1 pcmk_host_list=ser1",
        ],
    ),
    (
        "stonith",
        "confirm",
        "Only for a node that is really off: otherwise its resources run twice.",
        &["pcs stonith confirm ser2"],
    ),
];

/// Returns the notes and examples for a command, or an empty string if it has none.
pub(crate) fn of(area: &str, command: &str) -> String {
    let Some((_, _, text, examples)) = ROWS.iter().find(|row| row.0 == area && row.1 == command)
    else {
        return String::new();
    };
    let examples: String = examples.iter().map(|line| format!("    {line}\n")).collect();
    // Put each sentence on its own line.
    format!("\n{}\n\nExamples:\n{examples}", text.replace(". ", ".\n"))
}

#[cfg(test)]
mod tests {
    use super::ROWS;

    #[test]
    fn each_example_starts_with_its_command() {
        for (area, command, _, examples) in ROWS {
            assert!(
                crate::usage::commands().any(|row| row.0 == *area && row.1 == *command),
                "{area} {command}"
            );
            for line in *examples {
                // Compare only the first word, because some commands take a resource between their
                // keywords.
                let words = command.split(' ').next().unwrap_or_default();
                assert!(line.starts_with(&format!("pcs {area} {words}")), "{line}");
            }
        }
    }
}

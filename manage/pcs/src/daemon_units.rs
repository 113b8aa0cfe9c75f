//! The systemd units that run the same daemon as an OCF agent.

/// A daemon that an OCF agent manages, and the units with which distributions start it.
#[derive(Debug, PartialEq, Eq)]
pub struct DaemonUnits {
    /// The types of the agents, without class and provider.
    agents: &'static [&'static str],
    /// The names of the units, without `.service`.
    pub units: &'static [&'static str],
    pub overlap: Overlap,
}

/// The way in which a unit and an agent can both run a daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlap {
    /// A host has only one such daemon.
    SameDaemon,
    /// The agent starts the unit, so the unit may be active, but must not be enabled.
    AgentStartsUnit,
    /// The unit may run another instance than the agent.
    PossiblySameInstance,
}

const fn row(
    agents: &'static [&'static str],
    units: &'static [&'static str],
    overlap: Overlap,
) -> DaemonUnits {
    DaemonUnits { agents, units, overlap }
}

static TABLE: &[DaemonUnits] = &[
    row(&["controld"], &["dlm"], Overlap::SameDaemon),
    row(&["lvmlockd"], &["lvmlocks", "lvmlockd"], Overlap::SameDaemon),
    row(&["drbd"], &["drbd"], Overlap::SameDaemon),
    row(&["CTDB"], &["ctdb"], Overlap::SameDaemon),
    row(&["corosync-qnetd"], &["corosync-qnetd"], Overlap::SameDaemon),
    row(&["rabbitmq-cluster", "rabbitmq-server-ha"], &["rabbitmq-server"], Overlap::SameDaemon),
    row(&["nfsserver"], &["nfs-server"], Overlap::AgentStartsUnit),
    row(&["apache"], &["apache2", "httpd"], Overlap::PossiblySameInstance),
    row(&["dhcpd"], &["dhcpd", "isc-dhcp-server"], Overlap::PossiblySameInstance),
    row(&["dovecot"], &["dovecot"], Overlap::PossiblySameInstance),
    row(
        &["galera", "mariadb", "mysql"],
        &["mariadb", "mysql", "mysqld"],
        Overlap::PossiblySameInstance,
    ),
    row(&["haproxy"], &["haproxy"], Overlap::PossiblySameInstance),
    row(&["ldirectord"], &["ldirectord"], Overlap::PossiblySameInstance),
    row(&["named"], &["named"], Overlap::PossiblySameInstance),
    row(&["nginx"], &["nginx"], Overlap::PossiblySameInstance),
    row(&["pgsql", "pgsqlms"], &["postgresql"], Overlap::PossiblySameInstance),
    row(&["postfix"], &["postfix"], Overlap::PossiblySameInstance),
    row(&["redis"], &["redis", "redis-server"], Overlap::PossiblySameInstance),
    row(&["slapd"], &["slapd"], Overlap::PossiblySameInstance),
    row(&["Squid"], &["squid"], Overlap::PossiblySameInstance),
];

impl DaemonUnits {
    /// Returns the units for an agent with a full name, such as `ocf:heartbeat:lvmlockd`.
    pub fn of(agent: &str) -> Option<&'static Self> {
        let (_provider, kind) = agent.strip_prefix("ocf:")?.split_once(':')?;
        TABLE.iter().find(|row| row.agents.contains(&kind))
    }
}

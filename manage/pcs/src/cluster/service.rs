//! The daemons that `pcs` starts and stops on a host outside the cluster.

use std::fmt;

/// A daemon that runs without a node daemon.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Service {
    /// The server of a quorum device.
    Qnetd,
    /// A booth arbitrator with the configuration of this name.
    Booth(String),
    /// The executor of a remote node.
    Remote,
}

impl Service {
    /// Finds a service by the name of its systemd unit, which `Display` gives.
    pub fn named(unit: &str) -> Option<Self> {
        match unit.strip_prefix("booth@") {
            Some(name) => crate::booth::is_instance_name(name).then(|| Self::Booth(name.into())),
            None => [Self::Qnetd, Self::Remote].into_iter().find(|one| one.to_string() == unit),
        }
    }

    pub fn program(&self) -> &'static str {
        match self {
            Self::Qnetd => "corosync-qnetd",
            Self::Booth(_) => "boothd",
            Self::Remote => model::remote::PROGRAM,
        }
    }

    /// Returns the name of the package that contains the program.
    pub fn package(&self) -> &'static str {
        match self {
            Self::Qnetd => "corosync-qnetd",
            Self::Booth(_) => "booth",
            Self::Remote => "systole",
        }
    }
}

impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Qnetd => f.write_str("corosync-qnetd"),
            Self::Booth(name) => write!(f, "booth@{name}"),
            Self::Remote => f.write_str("pacemaker_remote"),
        }
    }
}

/// An action on a [`Service`]. It is displayed as the verb of `systemctl`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceAction {
    Start,
    Stop,
    /// Ends the daemon with SIGKILL.
    Kill,
    /// Makes the daemon start at boot.
    Enable,
    Disable,
}

impl ServiceAction {
    /// Finds an action by its verb.
    pub fn named(verb: &str) -> Option<Self> {
        [Self::Start, Self::Stop, Self::Kill, Self::Enable, Self::Disable]
            .into_iter()
            .find(|action| action.to_string() == verb)
    }

    /// Returns the past participle of the verb, such as "started".
    pub fn participle(self) -> &'static str {
        match self {
            Self::Start => "started",
            Self::Stop => "stopped",
            Self::Kill => "killed",
            Self::Enable => "enabled",
            Self::Disable => "disabled",
        }
    }
}

impl fmt::Display for ServiceAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Kill => "kill",
            Self::Enable => "enable",
            Self::Disable => "disable",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_units_with_safe_names_are_services() {
        for service in [Service::Qnetd, Service::Booth("geo-1".into())] {
            assert_eq!(Service::named(&service.to_string()), Some(service));
        }
        for unit in ["sshd", "booth@", "booth@../x", "booth@a b", ""] {
            assert_eq!(Service::named(unit), None, "{unit}");
        }
    }
}

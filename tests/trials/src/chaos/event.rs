//! The events that the chaos test observes during one round of faults. They are checked for rule
//! violations, and can trigger a second fault.

use std::fmt;

use super::fault::Fault;
use lab::journal::Entry;

/// The index of a simulated host. Host 0 is named `ser1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct HostId(pub(super) usize);

impl HostId {
    pub(super) fn all(count: usize) -> impl Iterator<Item = Self> + Clone {
        (0..count).map(Self)
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        name.strip_prefix("ser")?.parse::<usize>().ok()?.checked_sub(1).map(Self)
    }
}

impl fmt::Display for HostId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ser{}", self.0 + 1)
    }
}

/// A resource of the cluster under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Resource(pub(super) &'static str);

impl Resource {
    /// The resource that prefers one host and moves back to it. All other resources are
    /// sticky.
    pub(super) const RETURNING: Self = Self("a");
    /// The primitive resources. `c` and `d` form a group.
    pub(super) const PRIMITIVES: [Self; 4] = [Self::RETURNING, Self("b"), Self("c"), Self("d")];
    /// The clone that runs on every host and is promoted on one.
    pub(super) const PROMOTABLE: Self = Self("p");
    /// The resource that prefers the remote node and moves back to it.
    pub(super) const FAR: Self = Self("far");
    /// The resource that contains the guest node.
    pub(super) const VM: Self = Self("vm");
    /// The resource that prefers the guest node and moves back to it.
    pub(super) const INNER: Self = Self("inner");

    fn parse(id: &str) -> Option<Self> {
        let further = [Self::PROMOTABLE, Self::FAR, Self::VM, Self::INNER];
        Self::PRIMITIVES.into_iter().chain(further).find(|resource| resource.0 == id)
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

/// An action of a resource agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Start,
    Stop,
    Promote,
    Demote,
}

impl Action {
    fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Promote => "promote",
            Self::Demote => "demote",
        }
    }

    fn parse(name: &str) -> Option<Self> {
        let all = [Self::Start, Self::Stop, Self::Promote, Self::Demote];
        all.into_iter().find(|action| action.name() == name)
    }
}

/// An injected fault, or an event observed from the agents, the power switch or the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    FaultBegan {
        host: HostId,
        fault: Fault,
    },
    FaultEnded {
        host: HostId,
        fault: Fault,
    },
    ActionBegan {
        host: HostId,
        resource: Resource,
        action: Action,
    },
    ActionEnded {
        host: HostId,
        resource: Resource,
        action: Action,
    },
    ResourceDied {
        host: HostId,
        resource: Resource,
    },
    /// A fence agent was called. `target` is `None` if the call named no host.
    FenceRequested {
        by: HostId,
        target: Option<HostId>,
    },
    /// The fence device carried out a request from `by` to power off `target`.
    Fenced {
        by: HostId,
        target: HostId,
    },
    PoweredOff {
        host: HostId,
    },
    Booted {
        host: HostId,
    },
    /// `pcs cluster node add` has finished.
    Added {
        host: HostId,
    },
    /// `pcs cluster node remove` begins.
    Removing {
        host: HostId,
    },
    Removed {
        host: HostId,
    },
    LossLogged {
        by: HostId,
        node: HostId,
    },
    JoinLogged {
        by: HostId,
        node: HostId,
    },
}

impl Event {
    /// Parses a line of the journal file in which the test resource agent and the fence device
    /// record their actions.
    pub(super) fn from_journal(line: &str) -> Option<Self> {
        let entry = Entry::parse(line)?;
        let host = HostId::parse(&entry.host)?;
        let target = HostId::parse(&entry.resource);
        Some(match entry.what.split_once(' ')? {
            ("lost", _) => Self::PoweredOff { host },
            ("fence", "begin") => Self::FenceRequested { by: host, target },
            ("fence", _) => Self::Fenced { by: host, target: target? },
            (action, stage) => {
                let (resource, action) =
                    (Resource::parse(&entry.resource)?, Action::parse(action)?);
                if stage == "begin" {
                    Self::ActionBegan { host, resource, action }
                } else {
                    Self::ActionEnded { host, resource, action }
                }
            }
        })
    }

    /// Parses a line of a node's log that reports a lost or joined peer. Such events only trigger a
    /// second fault, and are not checked for rule violations.
    pub(super) fn from_log(by: HostId, line: &str) -> Option<Self> {
        let words: Vec<&str> = line.split_once(" node: ")?.1.split([' ', ':', ';']).collect();
        match words[..] {
            [node, "is", "lost", ..] => Some(Self::LossLogged { by, node: HostId::parse(node)? }),
            [node, "joined", ..] => Some(Self::JoinLogged { by, node: HostId::parse(node)? }),
            _ => None,
        }
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FaultBegan { host, fault } => write!(f, "FAULT: {host} {fault}"),
            Self::FaultEnded { host, fault } => write!(f, "end of the fault: {host} {fault}"),
            Self::ActionBegan { host, resource, action } => {
                write!(f, "{host} begins to {} {resource}", action.name())
            }
            Self::ActionEnded { host, resource, action } => {
                write!(f, "{host} completes the {} of {resource}", action.name())
            }
            Self::ResourceDied { host, resource } => write!(f, "{resource} dies on {host}"),
            Self::FenceRequested { by, target: Some(target) } => {
                write!(f, "{by} calls the fence agent for {target}")
            }
            Self::FenceRequested { by, target: None } => {
                write!(f, "{by} calls the fence agent without a target")
            }
            Self::Fenced { by, target } => write!(f, "the device fences {target} for {by}"),
            Self::PoweredOff { host } => write!(f, "{host} is off"),
            Self::Booted { host } => write!(f, "{host} boots"),
            Self::Added { host } => write!(f, "{host} is added"),
            Self::Removing { host } => write!(f, "the removal of {host} begins"),
            Self::Removed { host } => write!(f, "{host} is removed"),
            Self::LossLogged { by, node } => write!(f, "{by} logs that {node} is lost"),
            Self::JoinLogged { by, node } => write!(f, "{by} logs that {node} joined"),
        }
    }
}

//! The behaviour that each kind of action defines.

use cib::Element;
use pcs::{Environment, Outcome};

use crate::Action;
use crate::syntax::CommandLine;

/// The part of the system that an action works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// The action only edits the configuration, so it can be committed together with others.
    Edit,
    /// The action sends requests to the running cluster, or waits for it between changes.
    Operation,
    /// The action sends requests to the pcsd of hosts.
    Hosts,
}

/// One kind of action.
pub(crate) trait Definition {
    /// Returns a short imperative, such as "Enable web".
    fn title(&self) -> String;

    /// Returns the actions to which this one is reduced on `cib`, if it is a shorthand or has no
    /// command of its own there.
    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        None
    }

    /// Returns the command, without `--force`. An action that always has an equivalent has none.
    fn print(&self, _: &Element) -> CommandLine {
        CommandLine::default()
    }

    /// Edits the configuration, if the action needs nothing but that and the agents.
    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let parts = self.equivalent(&env.cib).unwrap_or_default();
        parts.iter().try_for_each(|part| part.edit(env, force))
    }
}

impl Action {
    /// Returns a short imperative, such as "Enable web".
    pub fn title(&self) -> String {
        self.definition().title()
    }

    /// Returns the actions that have the effect of this one on `cib`, and one command each.
    pub fn resolve(&self, cib: &Element) -> Vec<Self> {
        match self.definition().equivalent(cib) {
            Some(parts) => parts.iter().flat_map(|part| part.resolve(cib)).collect(),
            None => vec![self.clone()],
        }
    }

    /// Makes the edit of an action that needs nothing but the configuration and the agents.
    pub fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        self.definition().edit(env, force)
    }

    pub fn class(&self) -> Class {
        match self {
            Self::ResourceMove(action) if action.keep => Class::Edit,
            _ => self.usual_class(),
        }
    }

    /// Returns `true` if the action uses the tokens for other hosts, booth's key or the
    /// checkpoints, which only root can read.
    pub fn needs_superuser(&self) -> bool {
        match self {
            Self::ClusterImport(import) => import.password.is_some(),
            Self::RemoteAdd(_)
            | Self::RemoteRemove(_)
            | Self::GuestAdd(_)
            | Self::GuestRemove(_)
            | Self::ConfigUndo(_)
            | Self::FenceDisksUpdate(_)
            | Self::TicketGrant(_)
            | Self::TicketRevoke(_) => true,
            _ => self.class() == Class::Hosts,
        }
    }

    /// Returns `true` if performing the action waits for the cluster, a device or other hosts.
    pub fn is_long(&self) -> bool {
        let is_quick = matches!(
            self,
            Self::NodeConfirmOff(_)
                | Self::ResourceCleanup(_)
                | Self::ResourceRefresh(_)
                | Self::FenceHistoryCleanup(_)
        );
        self.class() != Class::Edit && !is_quick
    }

    /// Returns `true` if the action can make the cluster start, stop or move resources.
    pub fn can_cause_transition(&self) -> bool {
        let area = self.name().split('.').next().unwrap_or_default();
        !matches!(area, "acl" | "alert" | "host")
            && !matches!(
                self,
                Self::ClusterEnable(_)
                    | Self::ClusterDisable(_)
                    | Self::ClusterSync(_)
                    | Self::ClusterDestroy(_)
                    | Self::ResourceDescribe(_)
                    | Self::FenceDeviceTest(_)
                    | Self::FenceHistoryCleanup(_)
                    | Self::SbdEnable(_)
                    | Self::SbdDisable(_)
            )
    }

    /// Returns the name that a person should type before a dangerous action is applied.
    pub fn confirmation(&self) -> Option<&str> {
        match self {
            Self::NodeFence(action) => Some(&action.node),
            Self::NodeConfirmOff(action) => Some(&action.node),
            Self::NodeRemove(action) => {
                Some(if let [one] = &*action.node { one } else { "remove" })
            }
            Self::RemoteRemove(action) => Some(&action.node),
            Self::GuestRemove(action) => Some(&action.node),
            Self::ClusterStop(action) if action.nodes.is_empty() && !action.is_local => {
                Some("stop")
            }
            Self::TicketGrant(action) => Some(&action.ticket),
            Self::TicketRevoke(action) => Some(&action.ticket),
            Self::ExpectedVotes(_) => Some("votes"),
            Self::ClusterDestroy(action) => Some(&action.name),
            Self::QuorumUnblock(_) => Some("unblock"),
            Self::QuorumRecover(_) => Some("recover"),
            _ => None,
        }
    }
}

//! The properties of actions that decide how they are confirmed, performed and awaited.

use super::kinds::{AclPermission, Action};

/// The part of the system that an action works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    /// The action only edits the configuration, so it can be committed together with others.
    Edit,
    /// The action sends requests to the running cluster, or waits for it between changes.
    Operation,
    /// The action sends requests to the pcsd of hosts.
    Hosts,
}

impl Action {
    pub(super) fn class(&self) -> Class {
        match self {
            Self::NodeAdd { .. }
            | Self::NodeRemove { .. }
            | Self::HostAuthenticate { .. }
            | Self::ClusterSetup { .. }
            | Self::ClusterStart { .. }
            | Self::ClusterStop { .. }
            | Self::ClusterEnable { .. }
            | Self::ClusterDisable { .. }
            | Self::ClusterSync {}
            | Self::ClusterDestroy { .. }
            | Self::SbdEnable { .. }
            | Self::SbdDisable {} => Class::Hosts,
            Self::NodeFence { .. }
            | Self::NodeConfirmOff { .. }
            | Self::QuorumUnblock { .. }
            | Self::QuorumRecover { .. }
            | Self::ClusterImport { .. }
            | Self::ResourceDelete { .. }
            | Self::ResourceRestart { .. }
            | Self::ResourceMove { keep: false, .. }
            | Self::ResourceCleanup { .. }
            | Self::ResourceRefresh { .. }
            | Self::FenceDeviceTest { .. }
            | Self::FenceHistoryCleanup { .. }
            | Self::DirectorDelete { .. } => Class::Operation,
            Self::NodeStandby { .. }
            | Self::NodeUnstandby { .. }
            | Self::NodeMaintenance { .. }
            | Self::NodeUnmaintenance { .. }
            | Self::NodeAttributes { .. }
            | Self::NodeUtilization { .. }
            | Self::ClusterProperties { .. }
            | Self::ResourceDefaults { .. }
            | Self::ClusterApply { .. }
            | Self::ResourceCreate { .. }
            | Self::ResourceUpdate { .. }
            | Self::ResourceMeta { .. }
            | Self::ResourceDescribe { .. }
            | Self::ResourceUtilization { .. }
            | Self::OperationAdd { .. }
            | Self::OperationUpdate { .. }
            | Self::OperationDelete { .. }
            | Self::ResourceEnable { .. }
            | Self::ResourceDisable { .. }
            | Self::ResourceManage { .. }
            | Self::ResourceUnmanage { .. }
            | Self::ResourceMove { keep: true, .. }
            | Self::ResourceBan { .. }
            | Self::ResourceClear { .. }
            | Self::ResourceClone { .. }
            | Self::ResourceUnclone { .. }
            | Self::GroupAdd { .. }
            | Self::GroupRemove { .. }
            | Self::Location { .. }
            | Self::LocationRule { .. }
            | Self::Colocation { .. }
            | Self::Order { .. }
            | Self::ColocationSet { .. }
            | Self::OrderSet { .. }
            | Self::ConstraintDelete { .. }
            | Self::FenceLevelAdd { .. }
            | Self::FenceLevelDelete { .. }
            | Self::DirectorCreate { .. }
            | Self::ServerAdd { .. }
            | Self::ServerRemove { .. }
            | Self::ServerDrain { .. }
            | Self::ServerEnable { .. }
            | Self::AlertCreate { .. }
            | Self::AlertDelete { .. }
            | Self::RecipientAdd { .. }
            | Self::RecipientDelete { .. }
            | Self::TagCreate { .. }
            | Self::TagDelete { .. }
            | Self::AclRoleCreate { .. }
            | Self::AclRoleDelete { .. }
            | Self::AclAssign { .. }
            | Self::AclRemove { .. } => Class::Edit,
        }
    }

    /// Returns `true` if the action uses the tokens for other hosts, which only root can read.
    pub fn needs_superuser(&self) -> bool {
        self.class() == Class::Hosts
            || matches!(self, Self::ClusterImport { password: Some(_), .. })
    }

    /// Returns `true` if the action is an update without any option, which changes nothing.
    pub(super) fn is_empty(&self) -> bool {
        match self {
            Self::NodeAttributes { attributes: options, .. }
            | Self::NodeUtilization { utilization: options, .. }
            | Self::ClusterProperties { properties: options }
            | Self::ResourceDefaults { meta: options }
            | Self::ResourceUpdate { parameters: options, .. }
            | Self::ResourceMeta { meta: options, .. }
            | Self::ResourceUtilization { utilization: options, .. } => options.is_empty(),
            _ => false,
        }
    }

    /// Returns `true` if performing the action waits for the cluster, a device or other hosts.
    pub(super) fn is_long(&self) -> bool {
        let is_quick = matches!(
            self,
            Self::NodeConfirmOff { .. }
                | Self::ResourceCleanup { .. }
                | Self::ResourceRefresh { .. }
                | Self::FenceHistoryCleanup { .. }
        );
        self.class() != Class::Edit && !is_quick
    }

    /// Returns `true` if the action can make the cluster start, stop or move resources.
    pub(super) fn can_cause_transition(&self) -> bool {
        !matches!(
            self,
            Self::HostAuthenticate { .. }
                | Self::ClusterEnable { .. }
                | Self::ClusterDisable { .. }
                | Self::ClusterSync {}
                | Self::ClusterDestroy { .. }
                | Self::ResourceDescribe { .. }
                | Self::FenceDeviceTest { .. }
                | Self::FenceHistoryCleanup { .. }
                | Self::SbdEnable { .. }
                | Self::SbdDisable {}
                | Self::AlertCreate { .. }
                | Self::AlertDelete { .. }
                | Self::RecipientAdd { .. }
                | Self::RecipientDelete { .. }
                | Self::AclRoleCreate { .. }
                | Self::AclRoleDelete { .. }
                | Self::AclAssign { .. }
                | Self::AclRemove { .. }
        )
    }

    /// Returns the name that a person should type before the action is applied.
    pub(super) fn confirmation(&self) -> Option<&str> {
        match self {
            Self::NodeFence { node: name, .. }
            | Self::NodeConfirmOff { node: name }
            | Self::NodeRemove { node: name }
            | Self::ClusterDestroy { name } => Some(name),
            Self::QuorumUnblock { .. } => Some("unblock"),
            Self::QuorumRecover { .. } => Some("recover"),
            _ => None,
        }
    }
}

impl AclPermission {
    /// Returns the keyword of `pcs acl` for the kind of the scope.
    pub(super) fn scope_kind(&self) -> &'static str {
        if self.scope.starts_with('/') { "xpath" } else { "id" }
    }
}

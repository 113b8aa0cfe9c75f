//! The list of all actions, with their names in JSON and their classes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::definition::{Class, Definition};

macro_rules! actions {
    ($($name:literal: $class:ident = $module:ident::$kind:ident,)*) => {
        $(pub use crate::$module::$kind;)*

        /// One request that changes a cluster. Each has an equivalent `pcs` command.
        ///
        /// A fence device is a resource whose agent begins with `stonith:`. The type has no `Debug`
        /// output of its fields, because they can contain passwords.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(tag = "action")]
        pub enum Action {
            $(#[serde(rename = $name)] $kind($kind),)*
        }

        impl Action {
            /// Returns the name of the action's kind in JSON, such as `node.standby`.
            pub fn name(&self) -> &'static str {
                match self {
                    $(Self::$kind(_) => $name,)*
                }
            }

            pub(crate) fn usual_class(&self) -> Class {
                match self {
                    $(Self::$kind(_) => Class::$class,)*
                }
            }

            pub(crate) fn definition(&self) -> &dyn Definition {
                match self {
                    $(Self::$kind(action) => action,)*
                }
            }
        }

        $(
            impl From<$kind> for Action {
                fn from(action: $kind) -> Self {
                    Self::$kind(action)
                }
            }

            impl fmt::Debug for $kind {
                fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                    f.write_str("..")
                }
            }
        )*
    };
}

actions! {
    "node.standby": Edit = node::NodeStandby,
    "node.unstandby": Edit = node::NodeUnstandby,
    "node.maintenance": Edit = node::NodeMaintenance,
    "node.unmaintenance": Edit = node::NodeUnmaintenance,
    "node.attributes": Edit = node::NodeAttributes,
    "node.utilization": Edit = node::NodeUtilization,
    "node.fence": Operation = fencing::NodeFence,
    "node.confirm_off": Operation = fencing::NodeConfirmOff,
    "node.add": Hosts = cluster::NodeAdd,
    "node.remove": Hosts = cluster::NodeRemove,
    "node.clear": Operation = cluster::NodeClear,
    "node.rename_in_cib": Edit = cluster::NodeRenameInCib,
    "node.rename_in_corosync": Hosts = cluster::NodeRenameInCorosync,
    "node.add_remote": Operation = cluster::RemoteAdd,
    "node.remove_remote": Operation = cluster::RemoteRemove,
    "node.add_guest": Operation = cluster::GuestAdd,
    "node.remove_guest": Operation = cluster::GuestRemove,

    "quorum.unblock": Operation = quorum::QuorumUnblock,
    "quorum.recover": Operation = quorum::QuorumRecover,
    "quorum.update": Hosts = quorum::QuorumUpdate,
    "quorum.add_device": Hosts = quorum::QuorumDeviceAdd,
    "quorum.update_device": Hosts = quorum::QuorumDeviceUpdate,
    "quorum.remove_device": Hosts = quorum::QuorumDeviceRemove,
    "quorum.remove_heuristics": Hosts = quorum::HeuristicsRemove,
    "quorum.expected_votes": Operation = quorum::ExpectedVotes,

    "host.authenticate": Hosts = cluster::HostAuthenticate,
    "cluster.setup": Hosts = cluster::ClusterSetup,
    "cluster.start": Hosts = cluster::ClusterStart,
    "cluster.stop": Hosts = cluster::ClusterStop,
    "cluster.enable": Hosts = cluster::ClusterEnable,
    "cluster.disable": Hosts = cluster::ClusterDisable,
    "cluster.destroy": Hosts = cluster::ClusterDestroy,
    "cluster.sync": Hosts = cluster::ClusterSync,
    "cluster.reload": Hosts = cluster::ClusterReload,
    "cluster.rename": Hosts = cluster::ClusterRename,
    "cluster.update_corosync": Hosts = cluster::CorosyncUpdate,
    "cluster.generate_uuid": Hosts = cluster::UuidGenerate,
    "cluster.add_link": Hosts = cluster::LinkAdd,
    "cluster.update_link": Hosts = cluster::LinkUpdate,
    "cluster.remove_link": Hosts = cluster::LinkRemove,
    "cluster.properties": Edit = settings::ClusterProperties,
    "cluster.resource_defaults": Edit = settings::ResourceDefaults,
    "cluster.operation_defaults": Edit = settings::OperationDefaults,
    "cluster.create_defaults": Edit = settings::DefaultsCreate,
    "cluster.update_defaults": Edit = settings::DefaultsUpdate,
    "cluster.delete_defaults": Edit = settings::DefaultsDelete,
    "cluster.apply": Edit = documents::ClusterApply,
    "cluster.import": Operation = documents::ClusterImport,
    "cluster.undo": Operation = undo::ConfigUndo,

    "resource.create": Edit = resource::ResourceCreate,
    "resource.update": Edit = resource::ResourceUpdate,
    "resource.meta": Edit = resource::ResourceMeta,
    "resource.describe": Edit = resource::ResourceDescribe,
    "resource.utilization": Edit = resource::ResourceUtilization,
    "resource.add_operation": Edit = resource::OperationAdd,
    "resource.update_operation": Edit = resource::OperationUpdate,
    "resource.delete_operation": Edit = resource::OperationDelete,
    "resource.delete_matching_operation": Edit = resource::OperationDeleteMatching,
    "resource.delete": Operation = resource::ResourceDelete,
    "resource.enable": Edit = resource::ResourceEnable,
    "resource.disable": Edit = resource::ResourceDisable,
    "resource.manage": Edit = resource::ResourceManage,
    "resource.unmanage": Edit = resource::ResourceUnmanage,
    "resource.restart": Operation = resource::ResourceRestart,
    "resource.cleanup": Operation = resource::ResourceCleanup,
    "resource.refresh": Operation = resource::ResourceRefresh,
    "resource.move": Operation = resource::ResourceMove,
    "resource.ban": Edit = resource::ResourceBan,
    "resource.clear": Edit = resource::ResourceClear,
    "resource.relocate": Operation = resource::ResourceRelocate,
    "resource.clear_relocation": Edit = resource::RelocationClear,
    "resource.clone": Edit = resource::ResourceClone,
    "resource.unclone": Edit = resource::ResourceUnclone,
    "group.add": Edit = resource::GroupAdd,
    "group.remove": Edit = resource::GroupRemove,
    "bundle.create": Edit = resource::BundleCreate,
    "bundle.update": Edit = resource::BundleUpdate,
    "bundle.reset": Edit = resource::BundleReset,

    "constraint.location": Edit = constraint::Location,
    "constraint.location_scores": Edit = constraint::LocationScores,
    "constraint.location_rule": Edit = constraint::LocationRule,
    "constraint.colocation": Edit = constraint::Colocation,
    "constraint.order": Edit = constraint::Order,
    "constraint.ticket": Edit = constraint::TicketDependency,
    "constraint.colocation_set": Edit = constraint::ColocationSet,
    "constraint.order_set": Edit = constraint::OrderSet,
    "constraint.ticket_set": Edit = constraint::TicketSet,
    "constraint.delete": Edit = constraint::ConstraintDelete,
    "constraint.delete_location": Edit = constraint::LocationDelete,
    "constraint.delete_colocation": Edit = constraint::ColocationDelete,
    "constraint.delete_order": Edit = constraint::OrderDelete,
    "constraint.delete_ticket": Edit = constraint::TicketDependencyDelete,

    "fencing.test_device": Operation = fencing::FenceDeviceTest,
    "fencing.update_disks": Operation = fencing::FenceDisksUpdate,
    "fencing.add_level": Edit = fencing::FenceLevelAdd,
    "fencing.delete_level": Edit = fencing::FenceLevelDelete,
    "fencing.clear_levels": Edit = fencing::FenceLevelClear,
    "fencing.cleanup_history": Operation = fencing::FenceHistoryCleanup,
    "fencing.enable_sbd": Hosts = fencing::SbdEnable,
    "fencing.disable_sbd": Hosts = fencing::SbdDisable,

    "ticket.grant": Operation = booth::TicketGrant,
    "ticket.revoke": Operation = booth::TicketRevoke,
    "ticket.standby": Operation = booth::TicketStandby,
    "ticket.unstandby": Operation = booth::TicketUnstandby,
    "ticket.cleanup": Operation = booth::TicketCleanup,
    "booth.create": Edit = booth::BoothCreate,
    "booth.delete": Operation = booth::BoothDelete,

    "director.create": Edit = director::DirectorCreate,
    "director.delete": Operation = director::DirectorDelete,
    "director.add_server": Edit = director::ServerAdd,
    "director.remove_server": Edit = director::ServerRemove,
    "director.drain_server": Edit = director::ServerDrain,
    "director.enable_server": Edit = director::ServerEnable,

    "alert.create": Edit = alert::AlertCreate,
    "alert.update": Edit = alert::AlertUpdate,
    "alert.delete": Edit = alert::AlertDelete,
    "alert.add_recipient": Edit = alert::RecipientAdd,
    "alert.update_recipient": Edit = alert::RecipientUpdate,
    "alert.delete_recipient": Edit = alert::RecipientDelete,

    "tag.create": Edit = tag::TagCreate,
    "tag.update": Edit = tag::TagUpdate,
    "tag.delete": Edit = tag::TagDelete,

    "acl.create_role": Edit = acl::AclRoleCreate,
    "acl.delete_role": Edit = acl::AclRoleDelete,
    "acl.add_permissions": Edit = acl::AclPermissionAdd,
    "acl.delete_permission": Edit = acl::AclPermissionDelete,
    "acl.create": Edit = acl::AclCreate,
    "acl.assign": Edit = acl::AclAssign,
    "acl.assign_role": Edit = acl::AclRoleAssign,
    "acl.unassign_role": Edit = acl::AclRoleUnassign,
    "acl.remove": Edit = acl::AclRemove,
}

//! The actions that the web page and the API can request.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Names with their values. In an update, an empty value removes the name.
pub type Options = BTreeMap<String, String>;

/// One request that changes a cluster. Each has an equivalent `pcs` command.
///
/// A fence device is a resource whose agent begins with `stonith:`. The type has no `Debug` output
/// of its fields, because they can contain passwords.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "action", deny_unknown_fields)]
pub enum Action {
    /// Moves all resources off a node.
    #[serde(rename = "node.standby")]
    NodeStandby { node: String },
    /// Lets a node run resources again.
    #[serde(rename = "node.unstandby")]
    NodeUnstandby { node: String },
    /// Makes the cluster leave the resources of a node as they are.
    #[serde(rename = "node.maintenance")]
    NodeMaintenance { node: String },
    /// Lets the cluster manage the resources of a node again.
    #[serde(rename = "node.unmaintenance")]
    NodeUnmaintenance { node: String },
    /// Sets permanent attributes of a node.
    #[serde(rename = "node.attributes")]
    NodeAttributes { node: String, attributes: Options },
    /// Sets the capacity of a node.
    #[serde(rename = "node.utilization")]
    NodeUtilization { node: String, utilization: Options },
    /// Reboots a node through its fence device, or switches it off.
    #[serde(rename = "node.fence")]
    NodeFence {
        node: String,
        #[serde(default)]
        off: bool,
    },
    /// Declares that a node is off. If it still runs, data can be damaged. It is refused, also with
    /// `force`, if the node evidently runs the cluster.
    #[serde(rename = "node.confirm_off")]
    NodeConfirmOff { node: String },
    /// Stops waiting for `nodes`, which must be all missing nodes. They are fenced first if that is
    /// possible. Otherwise the action declares them off; if one still runs, data can be damaged.
    /// It is refused, also with `force`, if one evidently runs the cluster.
    #[serde(rename = "quorum.unblock")]
    QuorumUnblock { nodes: Vec<String> },
    /// Continues without a majority that is lost for ever. `nodes` must be all missing nodes. They
    /// are fenced first, as by `quorum.unblock`.
    #[serde(rename = "quorum.recover")]
    QuorumRecover { nodes: Vec<String> },
    /// Adds an authenticated host to the cluster, and starts the cluster there.
    #[serde(rename = "node.add")]
    NodeAdd {
        node: String,
        /// One address for each link. Empty uses the address of the authentication.
        #[serde(default)]
        addresses: Vec<String>,
        /// The node only votes and stores the configuration, and never runs resources.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        arbitrator: bool,
    },
    /// Stops the cluster on a node, and removes the node.
    #[serde(rename = "node.remove")]
    NodeRemove { node: String },

    /// Logs in to a host as `hacluster`, and stores its token.
    #[serde(rename = "host.authenticate")]
    HostAuthenticate { host: String, address: Option<String>, password: String },
    /// Creates a cluster of authenticated hosts, starts it, and makes it start at boot.
    #[serde(rename = "cluster.setup")]
    ClusterSetup { name: String, nodes: Vec<String> },
    /// Starts the cluster on the given nodes, or on all if the list is empty.
    #[serde(rename = "cluster.start")]
    ClusterStart { nodes: Vec<String> },
    /// Stops the cluster on the given nodes, or on all if the list is empty.
    #[serde(rename = "cluster.stop")]
    ClusterStop { nodes: Vec<String> },
    /// Makes the cluster start at boot on the given nodes, or on all if the list is empty.
    #[serde(rename = "cluster.enable")]
    ClusterEnable { nodes: Vec<String> },
    /// Keeps the cluster from starting at boot on the given nodes, or on all if the list is empty.
    #[serde(rename = "cluster.disable")]
    ClusterDisable { nodes: Vec<String> },
    /// Sends this host's corosync.conf to all nodes.
    #[serde(rename = "cluster.sync")]
    ClusterSync {},
    /// Stops the cluster and deletes its configuration on all nodes. `name` must be its name.
    #[serde(rename = "cluster.destroy")]
    ClusterDestroy { name: String },
    /// Sets cluster properties.
    #[serde(rename = "cluster.properties")]
    ClusterProperties { properties: Options },
    /// Sets the default meta attributes of all resources.
    #[serde(rename = "cluster.resource_defaults")]
    ResourceDefaults { meta: Options },
    /// Replaces the configuration by a document from `pcs export`, as `pcs apply` does.
    #[serde(rename = "cluster.apply")]
    ClusterApply { configuration: String },
    /// Imports files of Heartbeat, keepalived, ldirectord, Piranha or crmsh.
    #[serde(rename = "cluster.import")]
    ClusterImport {
        files: Vec<ImportFile>,
        /// The name of the node for each IP address, if the files have only addresses.
        #[serde(default)]
        addresses: Options,
        /// The password of `hacluster`, if the import has to set up the cluster.
        password: Option<String>,
    },

    /// Creates a resource or a fence device.
    #[serde(rename = "resource.create")]
    ResourceCreate {
        resource: String,
        /// The agent, such as `ocf:heartbeat:IPaddr2` or `stonith:fence_ipmilan`.
        agent: String,
        #[serde(default)]
        parameters: Options,
        #[serde(default)]
        meta: Options,
        /// The operations that replace the agent's defaults.
        #[serde(default)]
        operations: Vec<Operation>,
        /// The group to add the resource to. It is created if it does not exist.
        group: Option<String>,
        #[serde(default)]
        disabled: bool,
    },
    /// Changes the parameters of a resource.
    #[serde(rename = "resource.update")]
    ResourceUpdate { resource: String, parameters: Options },
    /// Changes the meta attributes of a resource, group or clone.
    #[serde(rename = "resource.meta")]
    ResourceMeta { resource: String, meta: Options },
    /// Sets the description of a resource.
    #[serde(rename = "resource.describe")]
    ResourceDescribe { resource: String, description: String },
    /// Sets the capacity that a resource uses.
    #[serde(rename = "resource.utilization")]
    ResourceUtilization { resource: String, utilization: Options },
    /// Adds an operation to a resource.
    #[serde(rename = "resource.add_operation")]
    OperationAdd { resource: String, operation: Operation },
    /// Replaces an operation, as `pcs resource update ID op` does. The option `id` selects it.
    #[serde(rename = "resource.update_operation")]
    OperationUpdate { resource: String, operation: Operation },
    /// Deletes the operation with this id.
    #[serde(rename = "resource.delete_operation")]
    OperationDelete { id: String },
    /// Stops and deletes a resource, with its constraints.
    #[serde(rename = "resource.delete")]
    ResourceDelete { resource: String },
    /// Lets a resource start.
    #[serde(rename = "resource.enable")]
    ResourceEnable { resource: String },
    /// Stops a resource, and keeps it stopped.
    #[serde(rename = "resource.disable")]
    ResourceDisable { resource: String },
    /// Lets the cluster start and stop a resource again.
    #[serde(rename = "resource.manage")]
    ResourceManage { resource: String },
    /// Makes the cluster neither start nor stop a resource.
    #[serde(rename = "resource.unmanage")]
    ResourceUnmanage { resource: String },
    /// Stops a resource and starts it again.
    #[serde(rename = "resource.restart")]
    ResourceRestart { resource: String, node: Option<String> },
    /// Moves a resource. The constraint that moves it is removed again, unless `keep` is set.
    #[serde(rename = "resource.move")]
    ResourceMove {
        resource: String,
        node: Option<String>,
        #[serde(default)]
        promoted: bool,
        #[serde(default)]
        keep: bool,
    },
    /// Keeps a resource off a node.
    #[serde(rename = "resource.ban")]
    ResourceBan {
        resource: String,
        node: Option<String>,
        #[serde(default)]
        promoted: bool,
    },
    /// Removes the constraints that a move or a ban has created.
    #[serde(rename = "resource.clear")]
    ResourceClear { resource: String, node: Option<String> },
    /// Forgets the failures of one resource or of all.
    #[serde(rename = "resource.cleanup")]
    ResourceCleanup { resource: Option<String>, node: Option<String> },
    /// Forgets the history of a resource, and probes it again.
    #[serde(rename = "resource.refresh")]
    ResourceRefresh { resource: String, node: Option<String> },
    /// Makes a resource or group run on several nodes.
    #[serde(rename = "resource.clone")]
    ResourceClone {
        resource: String,
        #[serde(default)]
        promotable: bool,
        #[serde(default)]
        meta: Options,
    },
    /// Takes a resource or group out of its clone.
    #[serde(rename = "resource.unclone")]
    ResourceUnclone { resource: String },
    /// Appends resources to a group, which is created if it does not exist.
    #[serde(rename = "group.add")]
    GroupAdd { group: String, resources: Vec<String> },
    /// Takes resources out of a group, or all of them if the list is empty.
    #[serde(rename = "group.remove")]
    GroupRemove { group: String, resources: Vec<String> },

    /// Makes a resource prefer a node, or avoid it if the score is negative.
    #[serde(rename = "constraint.location")]
    Location { resource: String, node: String, score: String },
    /// Gives a resource a score on the nodes that match a rule in the syntax of `pcs`.
    #[serde(rename = "constraint.location_rule")]
    LocationRule { resource: String, rule: String, score: String },
    /// Makes `resource` run on the node of `with`, or avoid it if the score is negative.
    #[serde(rename = "constraint.colocation")]
    Colocation {
        resource: String,
        with: String,
        score: Option<String>,
        role: Option<String>,
        with_role: Option<String>,
    },
    /// Makes an action of `first` precede an action of `then`. The default action is `start`.
    #[serde(rename = "constraint.order")]
    Order {
        first: String,
        then: String,
        first_action: Option<String>,
        then_action: Option<String>,
        #[serde(default)]
        options: Options,
    },
    /// Makes sets of resources run together.
    #[serde(rename = "constraint.colocation_set")]
    ColocationSet { sets: Vec<ResourceSet>, score: Option<String> },
    /// Makes sets of resources start one after another.
    #[serde(rename = "constraint.order_set")]
    OrderSet { sets: Vec<ResourceSet> },
    /// Deletes the constraint with this id.
    #[serde(rename = "constraint.delete")]
    ConstraintDelete { id: String },

    /// Runs the `monitor` action of a fence device on this node. No node is fenced.
    #[serde(rename = "fencing.test_device")]
    FenceDeviceTest { device: String },
    /// Adds a fencing level. `target` is a node, `regexp%PATTERN` or `attrib%NAME=VALUE`.
    #[serde(rename = "fencing.add_level")]
    FenceLevelAdd { level: u32, target: String, devices: Vec<String> },
    /// Deletes a fencing level.
    #[serde(rename = "fencing.delete_level")]
    FenceLevelDelete { level: u32, target: String },
    /// Forgets the past fencings of one node or of all.
    #[serde(rename = "fencing.cleanup_history")]
    FenceHistoryCleanup { node: Option<String> },
    /// Makes sbd guard all nodes from the next start of the cluster on.
    #[serde(rename = "fencing.enable_sbd")]
    SbdEnable {
        watchdog: Option<String>,
        #[serde(default)]
        devices: Vec<String>,
    },
    /// Disables sbd from the next start of the cluster on.
    #[serde(rename = "fencing.disable_sbd")]
    SbdDisable {},

    /// Creates a load balancer with its virtual addresses.
    #[serde(rename = "director.create")]
    DirectorCreate {
        director: String,
        /// The virtual addresses, each as `IP:PORT`.
        addresses: Vec<String>,
        /// The real servers, each as `IP[:PORT][,OPTION=VALUE]`.
        servers: Vec<String>,
        #[serde(default)]
        options: Options,
    },
    /// Deletes a load balancer, and the addresses that were created for it.
    #[serde(rename = "director.delete")]
    DirectorDelete { director: String },
    /// Adds a real server, given as `IP[,OPTION=VALUE]`.
    #[serde(rename = "director.add_server")]
    ServerAdd { director: String, server: String },
    /// Removes a real server, and ends its connections.
    #[serde(rename = "director.remove_server")]
    ServerRemove { director: String, server: String },
    /// Sends no new clients to a real server.
    #[serde(rename = "director.drain_server")]
    ServerDrain { director: String, server: String },
    /// Sends new clients to a real server again.
    #[serde(rename = "director.enable_server")]
    ServerEnable { director: String, server: String },

    /// Creates an alert.
    #[serde(rename = "alert.create")]
    AlertCreate {
        alert: String,
        path: String,
        #[serde(default)]
        options: Options,
    },
    /// Deletes an alert.
    #[serde(rename = "alert.delete")]
    AlertDelete { alert: String },
    /// Adds a recipient to an alert.
    #[serde(rename = "alert.add_recipient")]
    RecipientAdd { alert: String, value: String },
    /// Deletes the recipient with this id.
    #[serde(rename = "alert.delete_recipient")]
    RecipientDelete { id: String },
    /// Creates a tag.
    #[serde(rename = "tag.create")]
    TagCreate { tag: String, resources: Vec<String> },
    /// Deletes a tag.
    #[serde(rename = "tag.delete")]
    TagDelete { tag: String },

    /// Creates a role of the access lists.
    #[serde(rename = "acl.create_role")]
    AclRoleCreate { role: String, permissions: Vec<AclPermission> },
    /// Deletes a role.
    #[serde(rename = "acl.delete_role")]
    AclRoleDelete { role: String },
    /// Gives roles to a user or a group. Its entry is created if it does not exist.
    #[serde(rename = "acl.assign")]
    AclAssign {
        name: String,
        #[serde(default)]
        is_group: bool,
        roles: Vec<String>,
    },
    /// Removes a user or a group from the access lists.
    #[serde(rename = "acl.remove")]
    AclRemove {
        name: String,
        #[serde(default)]
        is_group: bool,
    },
}

/// An operation of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// The agent's action, such as `monitor`.
    pub name: String,
    /// Options such as `interval` and `timeout`.
    #[serde(default)]
    pub options: Options,
}

/// One set of a constraint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceSet {
    pub resources: Vec<String>,
    /// Options such as `sequential`.
    #[serde(default)]
    pub options: Options,
}

/// The text of a file to import.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportFile {
    /// The file's name, for messages and for recognising its format. No file is opened.
    pub name: String,
    pub text: String,
    /// The node from which the file was taken, if the nodes have different files.
    pub node: Option<String>,
}

/// One permission of a role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclPermission {
    /// `read`, `write` or `deny`.
    pub access: String,
    /// The id of an element, or an XPath expression if it begins with `/`.
    pub scope: String,
}

impl std::fmt::Debug for Action {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Action").finish_non_exhaustive()
    }
}

impl std::fmt::Debug for ImportFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportFile").field("name", &self.name).finish_non_exhaustive()
    }
}

//! The kinds of problems. Their names in JSON are stable, and docs/json.md lists them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The kind of a problem. Programs branch on it, never on the message.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ProblemKind {
    /// One node of a two-node cluster runs alone without fencing. The message begins with `UNSAFE`.
    #[schemars(extend("x-group" = "Kinds that a node reports"))]
    PeerNotFenced,
    /// A majority started the resources of a lost node with no proof that it is off.
    StartedWithoutFencing,
    /// Resources were active on both sides of a split that has healed. The problem stays until `pcs
    /// resource cleanup`.
    SplitBrain,
    /// A node that was confirmed off has returned without a reboot. The problem stays until `pcs
    /// stonith history cleanup`.
    FencingRefuted,
    /// A node was fenced three times or more in the last hour.
    RepeatedFencing,
    /// A fencing was refused, or a fence device reported an action that it did not carry out.
    FencingIncident,
    /// The survivor of a two-node cluster cannot yet commit configuration changes without the other
    /// node.
    CannotContinueAlone,
    /// A change made without quorum is not in the CIB yet, or was discarded.
    ChangeWithoutQuorum,
    /// Both sides of a split changed the configuration, and one version was discarded.
    ConfigurationDiverged,
    /// A node has stopped taking part in the replicated log.
    LogStopped,
    /// A fault affected the replicated log, such as a slow disk or a damaged message.
    LogIncident,
    /// A node cannot write `cib.xml` or its log messages.
    WriteFailed,
    /// A file of the cluster was deleted while the cluster ran.
    FileDeleted,
    /// A node's executor is not connected, does not respond, or was restarted.
    ExecutorUnavailable,
    /// Only a part of the traffic between two nodes arrives, usually because of a firewall.
    TrafficBlocked,
    /// A node reaches only some members, or only some members reach a remote node.
    PartialConnectivity,
    /// One of the links between the nodes does not work.
    LinkDown,
    /// A link or a real server has failed three times or more within ten minutes.
    Flapping,
    /// A node has no connection to the quorum device.
    QuorumDeviceUnreachable,
    /// The quorum device reports an error, or sends malformed messages.
    QuorumDeviceError,
    /// The heuristics for the quorum device fail on a node.
    HeuristicsFailed,
    /// Two nodes have different cluster keys, and cannot read each other's heartbeats.
    KeyMismatch,
    /// Two nodes have different values of `cluster_name`, and cannot read each other's heartbeats.
    ClusterNameMismatch,
    /// Two nodes run versions that cannot read each other's heartbeats.
    VersionMismatch,
    /// A member runs a version without a feature that the cluster uses.
    NodeOutdated,
    /// Two nodes run with different contents of corosync.conf. The message names the settings.
    CorosyncConfMismatch,
    /// A node that sends heartbeats is not in corosync.conf, or shares its ID with another host. It
    /// is a notice if the node is only left in the CIB.
    NodelistMismatch,
    /// A setting or file that the node daemon read at startup has no effect.
    SettingIgnored,
    /// A node daemon was paused or hung.
    NodeStalled,
    /// A node left the cluster without the agreement of the other nodes.
    UncleanLeave,
    /// The last call of an alert agent failed. The problem ends when a call succeeds or the alert
    /// is removed.
    AlertFailed,
    /// The cluster has refused to let a node join a lockspace, so a mount has failed. The problem
    /// ends when the node joins, or after ten minutes.
    LockspaceRefused,
    /// The GFS2 file system of the lockspace in `subject` has withdrawn on the reporting nodes
    /// after an error. The problem ends when it is unmounted. See
    /// docs/shared-storage.md#a-file-system-has-withdrawn.
    FileSystemWithdrawn,
    /// A shared volume has grown, and is still smaller on the node in `subject` (critical), or that
    /// node has not responded (warning). See docs/shared-storage.md#grow-a-file-system.
    VolumeNotRefreshed,
    /// A drill or a rolling restart is in progress (notice). See docs/maintenance.md.
    ProcedureRunning,
    /// A drill or a rolling restart has stopped, and waits to be resumed or aborted (warning).
    ProcedureStopped,

    /// The partition has no quorum and runs resources because of `no-quorum-policy=ignore`.
    #[schemars(extend("x-group" = "Kinds that the cluster waits for"))]
    QuorumIgnored,
    /// Fencing is enabled and no fence device is configured, so no resource starts.
    NoFenceDevice,
    /// The whole cluster is in maintenance mode, so no resource starts.
    MaintenanceMode,
    /// The first scheduler run waits for nodes that have not joined.
    AwaitingNodes,
    /// A member sends heartbeats but does not report the state of its resources.
    NodeUnresponsive,
    /// A node is being fenced, and no attempt has failed.
    FencingInProgress,
    /// A node must be fenced, and its fencing has failed or needs an operator.
    FencingBlocked,
    /// A node that was cut off from its storage or network is still running.
    FencedNodeRunning,
    /// The replicated log has not yet recorded that a node may run resources.
    AwaitingNodeRecord,
    /// The scheduler produced no plan.
    SchedulerFailed,
    /// Order constraints form a cycle.
    OrderCycle,
    /// An operation has been pending for ten seconds or more, or a new plan waits for it.
    SlowOperation,
    /// A node is stopping its resources in order to leave.
    NodeLeaving,
    /// A node cannot leave, because a stop has failed.
    LeaveBlocked,
    /// The next scheduler run waits for `transition-delay`.
    TransitionDelay,

    /// This partition has no quorum. The message names the absent nodes. This kind also occurs as a
    /// condition that the cluster waits for.
    #[schemars(extend("x-group" = "Kinds that follow from the state"))]
    NoQuorum,
    /// Enabled resources are stopped because the partition has no quorum.
    StoppedWithoutQuorum,
    /// The replicated log cannot commit, for example during an election, so the configuration
    /// cannot change.
    LogBlocked,
    /// A node left the cluster cleanly, or the connection to a remote node is disabled.
    NodeStopped,
    /// A node disappeared, or has never been seen.
    NodeLost,
    /// An absent node was fenced, or an operator confirmed that it is off.
    NodeFenced,
    /// Heartbeats from an absent node arrive again, and it is about to join.
    NodeJoining,
    /// An absent node is running the cluster software, but packets to or from that node are lost.
    /// For a remote node: its connection has failed or does not run.
    NodeUnreachable,
    /// The node daemon of an absent node failed to start.
    NodeStartFailed,
    /// The `#health` attributes of a node keep resources away from it.
    NodeUnhealthy,
    /// A promotable clone runs, but no instance can be promoted. A clone that is disabled,
    /// unmanaged or meant to stay unpromoted is no problem.
    NotPromoted,
    /// A stopped node left unmanaged resources running.
    LeftRunning,
    /// Resources can run only on absent nodes.
    StoppedUntilNodeReturns,
    /// An enabled resource does not run, and the cluster is not going to start it. `objects` has
    /// all resources that are stopped for the same one. See
    /// docs/answers.md#when-is-a-cluster-healthy.
    ResourceStopped,
    /// An operation has failed, but the failure does not restrict where the resource can run.
    ResourceFailed,
    /// A resource has failed three times or more on a node, and is restarted there. The problem
    /// ends after two minutes and two monitor intervals without a failure.
    RestartLoop,
    /// A resource runs, but its failures keep it off some nodes.
    ResourceExcluded,
    /// A resource is stopped, and its failures keep it off some or all nodes.
    StoppedByFailures,
    /// The cluster does not recover a failed resource, usually because its stop failed.
    ResourceBlocked,
    /// The last attempt to reboot a node, switch it off or switch it on has failed.
    FencingFailed,
    /// No device and no watchdog can fence an online node. Doctor also checks absent nodes, and
    /// asks the devices.
    NodeUnfenceable,
    /// `stop-all-resources` is set.
    AllResourcesStopped,
    /// A fence device has a risky or invalid option.
    FenceDeviceOption,
    /// A real server of a load balancer fails its checks, and is not drained.
    ServerDown,
    /// Each real server of a load balancer is down, is drained or has no weight.
    NoServerInUse,
    /// The holder of a ticket has not renewed it in time, and no new holder is known.
    TicketExpired,
    /// This site holds a ticket in standby, so no site runs the resources that need it.
    TicketInStandby,
    /// A resource is active although its ticket is not granted, or is in standby.
    ActiveWithoutTicket,
    /// Locking is paused until the lost node in `subject` is confirmed off.
    LockspaceAwaitsFencing,
    /// Locking is paused because the partition has no quorum.
    LockspaceWithoutQuorum,
    /// Locking has been paused for 5 s because a member's `dlm_controld` is not running or does not
    /// respond, or because the replicated log cannot be written. Or it hangs because the first link
    /// is down: see docs/shared-storage.md#the-first-link-fails.
    LockspaceStalled,
    /// A node still has a lockspace from which the cluster has removed it, and must reboot.
    LockspaceExpelled,
    /// Lockspaces exist while `stonith-enabled` is false.
    LockspaceWithoutFencing,

    /// `stonith-enabled` is false.
    #[schemars(extend("x-group" = "Kinds that doctor finds"))]
    FencingDisabled,
    /// The fence device of a node has failed or does not know the node (warning), or could not be
    /// checked (notice).
    FencingUnverified,
    /// A fence device is disabled, so it cannot fence any node.
    FenceDeviceDisabled,
    /// Neither the fencing history nor the proof of a drill shows a success of a fence device. It
    /// is a notice if the device is no node's first choice.
    FenceDeviceUntested,
    /// No drill has proved the fencing of a node or the failover of a service with the present
    /// configuration. It is a notice, and lists its `proofs`.
    NotProved,
    /// A drill has proved the fencing of nodes or the failover of services with the present
    /// configuration. It is a notice, and lists its `proofs`.
    Proved,
    /// Two nodes would fence each other at the same moment.
    FenceRace,
    /// `no-quorum-policy` is `ignore`.
    UnsafeQuorumPolicy,
    /// The cluster does not survive the loss of one more node.
    NoRedundancy,
    /// A planned operation would leave too few nodes to recover resources. Only plans and
    /// explanations have this kind.
    QuorumLoss,
    /// The token timeout is so short that healthy nodes may be fenced.
    ShortToken,
    /// A setting of sbd or of its watchdog is risky or has no effect.
    SbdSetting,
    /// The quorum device has no TLS, does not fit the number of nodes, or runs on a node.
    QuorumDeviceSetting,
    /// A node's certificate for the quorum device is missing, is for another cluster, or expires
    /// within 60 days.
    QuorumDeviceCertificate,
    /// The nodes have an even number of votes, and neither a quorum device nor an arbitrator
    /// decides between two halves.
    EvenVotes,
    /// Only one network link connects the nodes.
    SingleLink,
    /// The pcsd of a host did not respond, so the host was not checked.
    HostUnchecked,
    /// The clock of a host is more than 2 s off the clock of this host.
    ClockSkew,
    /// A file system that the cluster writes to has less than 5 % of free space on a host.
    DiskFull,
    /// A host lacks the agent of a resource or a fence device.
    AgentMissing,
    /// The key file on a host's disk differs from that of most hosts.
    KeyFileDiffers,
    /// A change of the cluster key was interrupted, so the old key is still accepted. See
    /// docs/maintenance.md#change-the-cluster-key.
    KeyChangeUnfinished,
    /// The corosync.conf on a host's disk differs from that of most hosts.
    CorosyncConfDiffers,
    /// A remote or guest node has the name of a cluster node, and is not used. It is critical if
    /// that remote node may still run resources. `pcs status` also shows this kind.
    NodeNameConflict,
    /// A cluster node cannot reach the port of a connected remote node.
    RemotePortUnreachable,
    /// The cluster does not start when a host boots.
    NotEnabledAtBoot,
    /// A systemd unit is enabled or active, although an OCF resource manages its daemon. It is a
    /// notice if the unit may run another instance.
    UnitConflict,
    /// A daemon runs outside the SELinux domain of the cluster.
    SelinuxDomain,
    /// A node is in standby.
    NodeInStandby,
    /// A node is in maintenance.
    NodeInMaintenance,
    /// A resource is not managed, so it is not recovered if it or its node fails.
    ResourceUnmanaged,
    /// A resource has no enabled monitor, so the cluster does not notice its failure.
    ResourceUnmonitored,
    /// A resource is allowed to run on at most one node.
    ResourceConfined,
    /// An operation has used more than 70 % of its timeout, or a stop more than 50 %.
    TimeoutTooShort,
    /// The remaining nodes lack the capacity for a resource after the loss of a node.
    InsufficientCapacity,
    /// Constraints or scores keep a resource stopped or unpromoted after the loss of a node.
    NoFailover,
    /// A firewall drops the connections of a load balancer.
    DirectorBlocked,
    /// Another site may start the resources of a ticket before this site has stopped them.
    TicketOverlap,
    /// A constraint names a ticket that booth does not manage.
    TicketUnmanaged,
    /// booth has no arbitrator, no key, no resource, or a configuration with which it does not
    /// start. Or a ticket that may be manual expires, or a ticket can expire during the fencing in
    /// a two-node cluster.
    BoothSetting,
    /// The configuration or key of booth is missing on a node, differs between nodes, or is open to
    /// other users.
    BoothFiles,
    /// A site or an arbitrator does not respond.
    BoothUnreachable,
    /// A site or an arbitrator has another key.
    BoothKeyMismatch,
    /// A site or an arbitrator sends malformed messages, or has other tickets.
    BoothInvalidMessages,
    /// `no-quorum-policy`, the number of nodes or the links do not suit shared storage.
    SharedStorageSetting,
    /// The controld resource is missing, a clone is not anonymous and interleaved, or a resource is
    /// not ordered after controld and colocated with it.
    SharedStorageDependency,
    /// A host lacks a kernel module, a program or a library that shared storage needs.
    SharedStorageSoftware,
    /// A file system was made for another cluster or cluster stack, or is cloned although only one
    /// host may mount it.
    FileSystemMismatch,
    /// A clone puts the same IP address on several nodes.
    AddressCloned,
    /// A problem that was reported by another version and whose kind this version does not know.
    #[serde(other)]
    #[schemars(extend("x-group" = "Kinds of other versions"))]
    Other,
}

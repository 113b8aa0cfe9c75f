//! The kinds of problems. Their names in JSON are stable, and docs/json.md lists them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The kind of a [`Problem`](super::Problem). Programs branch on it, never on the message.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ProblemKind {
    // The following kinds are reported by a node daemon.
    /// One node of a two-node cluster runs alone without fencing. The message begins with `UNSAFE`.
    PeerNotFenced,
    /// A majority started the resources of a lost node without fencing it.
    StartedWithoutFencing,
    /// Resources were active on both sides of a split that has healed.
    SplitBrain,
    /// A node that was confirmed off has returned without a reboot.
    FencingRefuted,
    /// A node was fenced several times within a short time.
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
    /// A node reaches some members but not all of them.
    PartialConnectivity,
    /// One of the links between the nodes does not work.
    LinkDown,
    /// A link or a load-balanced server has failed several times within a short time.
    Flapping,
    /// A node has no connection to the quorum device.
    QuorumDeviceUnreachable,
    /// The quorum device reports an error, or sends malformed messages.
    QuorumDeviceError,
    /// The heuristics for the quorum device fail on a node.
    HeuristicsFailed,
    /// Two nodes have different cluster keys.
    KeyMismatch,
    /// Two nodes have different values of `cluster_name`.
    ClusterNameMismatch,
    /// Two nodes run versions that cannot read each other's heartbeats.
    VersionMismatch,
    /// A member runs a version without a feature that the cluster uses.
    NodeOutdated,
    /// Two nodes run with different contents of corosync.conf.
    CorosyncConfMismatch,
    /// A node that sends heartbeats is not in corosync.conf, or shares its ID with another host.
    NodelistMismatch,
    /// A setting or file that the node daemon read at startup has no effect.
    SettingIgnored,
    /// A node daemon was paused or hung.
    NodeStalled,
    /// A node left the cluster without the agreement of the other nodes.
    UncleanLeave,
    /// An alert agent failed.
    AlertFailed,
    /// The cluster has refused to let a node join a lockspace, so a mount has failed.
    LockspaceRefused,
    /// A GFS2 file system has withdrawn on a node after an error, and is still mounted there.
    FileSystemWithdrawn,
    /// A shared volume has grown, and has or may have its old size on a node.
    VolumeNotRefreshed,
    /// A drill or a rolling restart is in progress.
    ProcedureRunning,
    /// A drill or a rolling restart has stopped, and waits to be resumed or aborted.
    ProcedureStopped,

    // The following kinds, and `NoQuorum`, are reported by the controller as conditions that it
    // waits for.
    /// The partition has no quorum and runs resources because of `no-quorum-policy=ignore`.
    QuorumIgnored,
    /// Fencing is enabled, and no fence device is configured.
    NoFenceDevice,
    /// The whole cluster is in maintenance mode.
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
    /// An operation has been pending for ten seconds or more.
    SlowOperation,
    /// A node is stopping its resources in order to leave.
    NodeLeaving,
    /// A node cannot leave, because a stop has failed.
    LeaveBlocked,
    /// The next scheduler run waits for `transition-delay`.
    TransitionDelay,

    // The following kinds are derived from the state of the cluster.
    NoQuorum,
    /// Enabled resources are stopped because the partition has no quorum.
    StoppedWithoutQuorum,
    /// The replicated log cannot commit, so the configuration cannot change.
    LogBlocked,
    /// A node left the cluster cleanly.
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
    /// The health attributes of a node keep resources away from it.
    NodeUnhealthy,
    /// A promotable clone runs, but no instance can be promoted.
    NotPromoted,
    /// A stopped node left unmanaged resources running.
    LeftRunning,
    /// Resources can run only on absent nodes.
    StoppedUntilNodeReturns,
    /// An enabled resource does not run, and the cluster is not going to start it.
    ResourceStopped,
    /// An operation has failed, but the failure does not restrict where the resource can run.
    ResourceFailed,
    /// A resource keeps failing and being restarted on the same node.
    RestartLoop,
    /// A resource runs, but its failures keep it off some nodes.
    ResourceExcluded,
    /// A resource is stopped, and its failures keep it off some or all nodes.
    StoppedByFailures,
    /// The cluster does not recover a failed resource, usually because its stop failed.
    ResourceBlocked,
    /// The last attempt to reboot a node, switch it off or switch it on has failed.
    FencingFailed,
    /// No device and no watchdog can fence a node.
    NodeUnfenceable,
    /// `stop-all-resources` is set.
    AllResourcesStopped,
    /// A fence device has a risky or invalid option.
    FenceDeviceOption,
    /// A real server of a load balancer fails its checks.
    ServerDown,
    /// Each real server of a load balancer is down, is drained or has no weight.
    NoServerInUse,
    /// The holder of a ticket has not renewed it in time, and no new holder is known.
    TicketExpired,
    /// This site holds a ticket in standby, so no site runs the resources that need it.
    TicketInStandby,
    /// A resource is active although its ticket is not granted, or is in standby.
    ActiveWithoutTicket,
    /// Locking is paused until a lost node is confirmed off.
    LockspaceAwaitsFencing,
    /// Locking is paused because the partition has no quorum.
    LockspaceWithoutQuorum,
    /// Locking is paused because a member's `dlm_controld` is not running or does not respond,
    /// because the replicated log cannot be written, or because the first link is down.
    LockspaceStalled,
    /// A node still has a lockspace from which the cluster has removed it, and must reboot.
    LockspaceExpelled,
    /// Lockspaces exist while `stonith-enabled` is false.
    LockspaceWithoutFencing,

    // The following kinds are found by `pcs cluster doctor`.
    /// `stonith-enabled` is false.
    FencingDisabled,
    /// The fencing of a node depends on a device that could not be checked, or that has failed.
    FencingUnverified,
    FenceDeviceDisabled,
    /// The fencing history does not show that a fence device has ever fenced successfully.
    FenceDeviceUntested,
    /// No drill has proved the fencing of a node or the failover of a service with the present
    /// configuration.
    NotProved,
    /// A drill has proved the fencing of nodes or the failover of services with the present
    /// configuration. This needs no action.
    Proved,
    /// Two nodes would fence each other at the same moment.
    FenceRace,
    /// `no-quorum-policy` is `ignore`.
    UnsafeQuorumPolicy,
    /// The cluster does not survive the loss of one more node.
    NoRedundancy,
    /// A planned operation would leave too few nodes to recover resources.
    QuorumLoss,
    /// The token timeout is so short that healthy nodes may be fenced.
    ShortToken,
    /// A setting of sbd or of its watchdog is risky or has no effect.
    SbdSetting,
    /// The quorum device has no TLS, does not fit the number of nodes, or runs on a node.
    QuorumDeviceSetting,
    /// A node's certificate for the quorum device is missing, is for another cluster, or expires.
    QuorumDeviceCertificate,
    /// The nodes have an even number of votes, and no quorum device decides between two halves.
    EvenVotes,
    /// Only one network link connects the nodes.
    SingleLink,
    /// The pcsd of a host did not respond, so the host was not checked.
    HostUnchecked,
    ClockSkew,
    DiskFull,
    AgentMissing,
    /// The key files of the hosts differ.
    KeyFileDiffers,
    /// A change of the cluster key was interrupted, so the old key is still accepted.
    KeyChangeUnfinished,
    /// The corosync.conf files of the hosts differ.
    CorosyncConfDiffers,
    /// A remote or guest node has the name of a cluster node, and is not used.
    NodeNameConflict,
    /// A cluster node cannot reach the port of a connected remote node.
    RemotePortUnreachable,
    /// The cluster does not start when a host boots.
    NotEnabledAtBoot,
    /// systemd starts or stops a daemon that an OCF resource manages.
    UnitConflict,
    /// A daemon runs outside the SELinux domain of the cluster.
    SelinuxDomain,
    NodeInStandby,
    NodeInMaintenance,
    ResourceUnmanaged,
    ResourceUnmonitored,
    /// A resource is allowed to run on at most one node.
    ResourceConfined,
    /// An operation has used most of its timeout.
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
    /// booth's configuration is invalid, has no key, or cannot move a ticket when a site is lost.
    BoothSetting,
    /// A file of booth is missing on a node, differs between nodes, or has wrong permissions.
    BoothFiles,
    /// A site or an arbitrator does not respond.
    BoothUnreachable,
    /// A site or an arbitrator has another key.
    BoothKeyMismatch,
    /// A site or an arbitrator sends malformed messages, or has other tickets.
    BoothInvalidMessages,
    /// A cluster property, the number of nodes or the links do not suit shared storage.
    SharedStorageSetting,
    /// The controld resource is missing or is no interleaved clone, or a resource that needs it is
    /// not ordered after it and colocated with it.
    SharedStorageDependency,
    /// A host lacks a kernel module, a program or a library that shared storage needs.
    SharedStorageSoftware,
    /// A file system was made for another cluster or for a single host.
    FileSystemMismatch,
    /// A clone puts the same IP address on several nodes.
    AddressCloned,
    /// A problem that was reported by another version and whose kind this version does not know.
    #[serde(other)]
    Other,
}

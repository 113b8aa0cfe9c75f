//! The state of a simulated host: power, disk, processes and active resources.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crmd::core::Now;
use lrmd::core::{Executor, Holder, Outcome, SavedGrants, Started, Token};
use membership::core::Group;
use model::remote::Connection;
use model::{AgentAction, Authority, BootId, Incarnation, NodeId, NodeName, Operation, ResourceId};
use node::core::NodeCore;
use node::core::sbd_report::SbdReporter;
use sbd::core::Guard;
use sbd::layout::Message;
use status::live::LiveInfo;
use stonithd::core::CallOrigin;

use crate::conf_file::ConfFile;
use crate::devices::Device;
use crate::disk::Disk;
use crate::setting::{DB, RESOURCES};
use crate::state::device::DeviceClient;
use crate::state::dlm::DlmHost;
use crate::state::remotes::Gateway;

/// The time after which a node daemon with a hung main loop stops sending heartbeats.
pub(crate) const STUCK_MS: u64 = 5_000;

/// A simulated host.
#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) powered: bool,
    /// The time before which the host cannot be switched on.
    pub(crate) stays_off_until: u64,
    /// `true` while the host is destroyed: nothing can switch it on.
    pub(crate) is_gone: bool,
    /// `true` if the log had the current feature level when the node daemon last ran.
    pub(crate) has_feature_level: bool,
    /// The time until which the host's first link is down.
    pub(crate) link_down_until: u64,
    /// `true` if the node daemon crashed while it could have continued without its peer, and has not
    /// seen the peer since.
    pub(crate) crashed_as_survivor: bool,
    /// The host's `corosync.conf`, or `None` if the host is in no cluster.
    pub(crate) conf: Option<ConfFile>,
    /// The time of the last power-on or power-off.
    pub(crate) switched_at: u64,
    /// The host's power supplies that a fence device has switched off. The host runs as long as one
    /// of its two is on.
    pub(crate) supplies_off: BTreeSet<Device>,
    /// `true` if the host can write to the shared storage. A reboot does not change this.
    pub(crate) has_storage: bool,
    /// The time at which a device revoked storage access, or `None` if access is not revoked.
    pub(crate) cut_off_at: Option<u64>,
    /// The last boot in which a device has cut the host off from the storage.
    pub(crate) cut_off_in_boot: u64,
    /// The value of `boots` when resources were last added to `lost_with`.
    pub(crate) lost_in_boot: u64,
    /// `true` if a fence device revoked this host's storage access, but no node has learned of it.
    pub(crate) is_cut_off_unnoticed: bool,
    pub(crate) sbd: Sbd,
    pub(crate) dlm: DlmHost,
    /// The time until which the heuristics for the quorum device fail.
    pub(crate) heuristics_fail_until: u64,
    /// The offset of this host's wall clock from the true time.
    pub(crate) clock_offset_ms: i64,
    /// A hang that lasts until the cluster restarts the executor or fences the node, and its start
    /// time.
    pub(crate) hang: Option<(Hang, u64)>,
    /// `true` if every stop operation fails.
    pub(crate) stops_fail: bool,
    /// The resources whose last stop has failed.
    pub(crate) failed_stops: BTreeSet<ResourceId>,
    /// The time at which the last start or stop ended, or the executor started.
    pub(crate) changed_at: u64,
    /// The highest `Authority` that an executor has accepted since the host booted, as tracked by
    /// the simulator. This number orders the commands of successive DCs.
    pub(crate) highest: Authority,
    /// The `Authority` (the number that orders the commands of successive DCs) that the executor
    /// has saved, so that it still rejects outdated commands after a restart. A reboot clears it.
    pub(crate) stored_authority: Option<Authority>,
    /// The grants of tickets that the executor has saved. A reboot clears them.
    pub(crate) stored_grants: Option<SavedGrants>,
    pub(crate) stored_holders: BTreeMap<ResourceId, Holder>,
    pub(crate) boot: BootId,
    /// The number of times that this host has booted. It is used to discard events that were meant
    /// for an earlier boot.
    pub(crate) boots: u64,
    pub(crate) disk: Disk,
    /// `true` if `pcs cluster setup` has marked this host as part of a new cluster.
    pub(crate) marked: bool,
    /// The copy of the transient node attributes in `/run/systole`.
    pub(crate) kept_attributes: String,
    pub(crate) kept_met: String,
    /// The saved leases of tickets, and the time at which they were saved. A reboot clears them.
    pub(crate) kept_leases: (String, u64),
    /// The saved revocations of tickets that are not in the log yet.
    pub(crate) kept_revocations: String,
    /// The boot id and time at which the node daemon last had quorum.
    pub(crate) had_quorum: Option<(model::BootId, u64)>,
    /// The number of members at that time.
    pub(crate) last_members: usize,
    /// The votes that the node daemon has saved for its successor.
    pub(crate) kept_votes: Option<membership::core::VoteMemory>,
    pub(crate) incarnation: u64,
    pub(crate) last_view: u64,
    pub(crate) core: Option<DaemonInstance>,
    pub(crate) executor: Option<ExecutorInstance>,
    /// The number of times that an executor was started on this host.
    pub(crate) executor_incarnations: u64,
    /// The resources that are really active on this host.
    pub(crate) active: BTreeSet<ResourceId>,
    /// The resources that have crashed, and have not been stopped since.
    pub(crate) crashed: BTreeSet<ResourceId>,
    /// `true` if the database was promoted since its last start, and not demoted again.
    pub(crate) was_promoted: bool,
    /// `true` if a probe or a monitor of the database has failed since its last promotion.
    pub(crate) may_hide_role: bool,
    /// The resources that were active or starting when the host lost power. They stay in this set
    /// until the cluster can know that they have stopped.
    pub(crate) lost_with: BTreeSet<ResourceId>,
    pub(crate) processes: BTreeMap<u64, Process>,
    /// The running operations and uncollected results that survive an executor restart, by call ID.
    /// This simulates `/run/systole/ops`.
    pub(crate) calls: BTreeMap<i64, Call>,
    /// The fence agent runs whose results no node daemon has collected yet, by run ID. This
    /// simulates `/run/systole/fence-runs`.
    pub(crate) fence_runs: BTreeMap<u64, FenceRun>,
    /// The executor's records of the resources that it has started. This simulates
    /// `/run/systole/started`.
    pub(crate) started: BTreeMap<ResourceId, Started>,
    /// The started connection resources. This simulates `/run/systole/remotes`.
    pub(crate) connections: BTreeMap<NodeName, Connection>,
    /// The gateway, if this host is a remote node or a guest.
    pub(crate) gateway: Gateway,
}

/// The state of sbd on one host.
#[derive(Debug, Default)]
pub(crate) struct Sbd {
    /// The state machine of the sbd daemon, or `None` if the daemon is not running.
    pub(crate) guard: Option<Guard>,
    /// The time until which the daemon is paused.
    pub(crate) frozen_until: u64,
    /// The time at which the armed watchdog resets the host.
    pub(crate) expires_at: Option<u64>,
    /// `true` if the cluster may rely on sbd to reset this host. This simulates the existence of
    /// `/run/systole/sbd-guard`.
    pub(crate) is_relied_on: bool,
    /// The last time at which sbd had evidence that the host may keep running. This simulates
    /// `/run/systole/sbd-proof`, which survives an sbd restart.
    pub(crate) last_proof: Option<model::Monotonic>,
    /// `true` if sbd has cleared this host's message slot on the shared disk since the host booted.
    pub(crate) has_cleared_mailbox: bool,
    /// The message in this host's slot on the shared disk. It survives
    /// a reboot.
    pub(crate) mail: Option<Message>,
    /// The time until which the host cannot access the shared disk, even after a reboot.
    pub(crate) disk_lost_until: u64,
}

impl Sbd {
    /// Clears the state that does not survive a reboot.
    pub(crate) fn power_off(&mut self) {
        let Self { mail, disk_lost_until, .. } = *self;
        *self = Self { mail, disk_lost_until, ..Self::default() };
    }
}

/// A partial failure of a node that still sends heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hang {
    /// The executor hangs until it is restarted.
    Executor,
    /// The executor hangs, and hangs again after each restart, until the host reboots.
    EveryExecutor,
    /// Only heartbeats get through until the host reboots.
    Messages,
}

/// One run of a node daemon, from its start to its exit, with its heartbeat thread and main loop.
#[derive(Debug)]
pub(crate) struct DaemonInstance {
    pub(crate) life: u64,
    pub(crate) began: u64,
    /// The `corosync.conf` that the daemon has loaded.
    pub(crate) conf: ConfFile,
    pub(crate) group: Group,
    pub(crate) core: NodeCore,
    pub(crate) voucher: SbdReporter,
    pub(crate) device: DeviceClient,
    /// The time of the last membership change.
    pub(crate) view_at: u64,
    /// Every node that this daemon has seen as a cluster member, with the number that identifies
    /// the run of that node's daemon.
    pub(crate) known_members: BTreeMap<NodeId, Incarnation>,
    /// The members that the last heartbeat has proposed.
    pub(crate) proposed: Vec<NodeId>,
    /// The time of the last input or output, other than a tick, a ping or a raft message.
    pub(crate) worked_at: u64,
    pub(crate) ticked_at: u64,
    /// The time at which the last background job ends. Committed entries wait for it.
    pub(crate) job_ends_at: u64,
    /// The number of the last event in which the daemon stopped standing in for the DC.
    pub(crate) stood_in_until: u64,
    /// The time at which the main loop next receives its periodic report on heartbeat links and
    /// membership warnings.
    pub(crate) facts_due: u64,
    /// The nodes whose pcsd has reported service in a response that the main loop has not collected.
    pub(crate) service_reports: Vec<NodeId>,
    /// The time of the last request that found the cluster in service, by absent node.
    pub(crate) service_seen_at: BTreeMap<NodeId, u64>,
    /// The time of the first request to leave.
    pub(crate) leave_requested_at: Option<u64>,
    /// `Some` once the main loop has ended because the node is leaving. The value is `true` for a
    /// clean shutdown.
    pub(crate) left_in_order: Option<bool>,
    /// `true` if the node has deliberately suspended its heartbeats.
    pub(crate) is_withdrawn: bool,
    /// The time at which the membership state machine needs its next tick.
    pub(crate) group_due: u64,
    /// The time of the earliest queued timer for the membership state machine.
    pub(crate) group_wake: u64,
    /// The time until which the whole process is paused.
    pub(crate) frozen_until: u64,
    /// The time until which the main loop hangs. The rest of the process keeps running.
    pub(crate) stalled_until: u64,
    /// The id of the current connection to the executor.
    pub(crate) executor_link: Option<u64>,
    /// The lowest valid ID of a peer connection. Connections with lower IDs belonged to an earlier
    /// run of this daemon.
    pub(crate) first_connection: u64,
}

/// One run of a host's executor, from its start to its exit.
#[derive(Debug)]
pub(crate) struct ExecutorInstance {
    pub(crate) life: u64,
    pub(crate) executor: Executor,
    pub(crate) wake: u64,
    pub(crate) frozen_until: u64,
    /// The id of the current connection from the node daemon.
    pub(crate) link: Option<u64>,
}

/// A fence agent run whose result no node daemon has collected yet.
#[derive(Clone, Debug)]
pub(crate) struct FenceRun {
    pub(crate) origin: CallOrigin,
    pub(crate) timeout_ms: u64,
    pub(crate) result: Option<Result<String, String>>,
}

/// A running resource agent.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    pub(crate) operation: Arc<Operation>,
    pub(crate) call_id: i64,
    pub(crate) began: u64,
    /// The run number of the executor that waits for this process, and the handle by which that
    /// executor identifies the process.
    pub(crate) watcher: Option<(u64, Token)>,
    /// `true` if the agent has already had its effect, such as making the resource active.
    pub(crate) acted: bool,
    /// `true` if the agent hangs or fails.
    pub(crate) is_faulty: bool,
    pub(crate) outcome: Outcome,
}

/// A resource operation that runs in a separate runner process, so that it survives an executor
/// restart.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    Running(u64),
    Finished { operation: Arc<Operation>, began: u64, outcome: Outcome },
}

impl DaemonInstance {
    /// Returns the live status that this daemon serves.
    pub(crate) fn live_info(&self, now: Now) -> LiveInfo {
        let mut membership = self.group.status(now.monotonic);
        membership.device = self.device.client.status(|_| now.wall);
        node::core::live_info::of(&self.core, membership, now)
    }
}

impl Process {
    /// Returns `true` if the operation uses a runner process, which outlives the executor. All
    /// operations except monitors use one.
    pub(crate) fn has_runner(&self) -> bool {
        self.operation.action != AgentAction::Monitor
    }
}

impl Host {
    /// Creates a host that has never been powered on. With `conf`, it is part of a new cluster.
    pub(crate) fn new(conf: Option<ConfFile>, has_storage: bool) -> Self {
        Self {
            powered: false,
            stays_off_until: 0,
            is_gone: false,
            has_feature_level: false,
            link_down_until: 0,
            crashed_as_survivor: false,
            marked: conf.is_some(),
            conf,
            switched_at: 0,
            supplies_off: BTreeSet::new(),
            has_storage,
            cut_off_at: None,
            cut_off_in_boot: 0,
            lost_in_boot: 0,
            is_cut_off_unnoticed: false,
            sbd: Sbd::default(),
            dlm: DlmHost::default(),
            heuristics_fail_until: 0,
            clock_offset_ms: 0,
            hang: None,
            stops_fail: false,
            failed_stops: BTreeSet::new(),
            changed_at: 0,
            highest: Authority::default(),
            stored_authority: None,
            stored_grants: None,
            stored_holders: BTreeMap::new(),
            boot: BootId(0),
            boots: 0,
            disk: Disk::default(),
            kept_attributes: String::new(),
            kept_met: String::new(),
            kept_leases: Default::default(),
            kept_revocations: String::new(),
            had_quorum: None,
            last_members: 0,
            kept_votes: None,
            incarnation: 0,
            last_view: 0,
            core: None,
            executor: None,
            executor_incarnations: 0,
            active: BTreeSet::new(),
            crashed: BTreeSet::new(),
            was_promoted: false,
            may_hide_role: false,
            lost_with: BTreeSet::new(),
            processes: BTreeMap::new(),
            calls: BTreeMap::new(),
            fence_runs: BTreeMap::new(),
            started: BTreeMap::new(),
            connections: BTreeMap::new(),
            gateway: Gateway::default(),
        }
    }

    /// Continues the numbering of the `former` host with the same node ID, so that late events for
    /// that host are discarded.
    pub(crate) fn continue_numbers_of(&mut self, former: &Self) {
        self.boots = former.boots;
        self.incarnation = former.incarnation;
        self.executor_incarnations = former.executor_incarnations;
    }

    /// Returns `true` if any resource is active or starting on this host.
    pub(crate) fn may_run_resources(&self) -> bool {
        RESOURCES.into_iter().any(|id| self.may_be_active(&ResourceId::from(id)))
    }

    /// Returns `true` if the host is powered on and its boot number is `boots`.
    pub(crate) fn is_in_boot(&self, boots: u64) -> bool {
        self.powered && self.boots == boots
    }

    /// Returns `true` if the host is back to normal: its daemons run, nothing hangs or has failed
    /// to stop, no fencing is in effect, and only healthy monitors are running.
    pub(crate) fn is_undisturbed(&self, needs_storage: bool) -> bool {
        let is_harmless = |process: &Process| !process.has_runner() && !process.is_faulty;
        self.hang.is_none()
            && self.executor.is_some()
            && self.failed_stops.is_empty()
            && self.supplies_off.is_empty()
            && self.sbd.mail.is_none()
            && (self.has_storage || !needs_storage)
            && !self.gateway.is_leaving
            && self.core.as_ref().map_or(self.conf.is_none(), |daemon| !daemon.core.is_leaving())
            && self.processes.values().all(is_harmless)
    }

    /// Returns the time until which the host was starting or stopping resources or had a paused
    /// daemon. Returns `u64::MAX` if it is still busy, hangs, or lacks a daemon.
    pub(crate) fn busy_until(&self) -> u64 {
        let Some(daemon) = &self.core else { return u64::MAX };
        self.executor_busy_until().max(daemon.frozen_until).max(daemon.stalled_until)
    }

    /// Like [`Self::busy_until`], but ignores the node daemon.
    pub(crate) fn executor_busy_until(&self) -> u64 {
        let Some(executor) = &self.executor else { return u64::MAX };
        let is_busy = |process: &Process| process.has_runner() || process.is_faulty;
        if self.hang.is_some()
            || !self.failed_stops.is_empty()
            || self.processes.values().any(is_busy)
        {
            return u64::MAX;
        }
        self.changed_at.max(executor.frozen_until)
    }

    /// Returns `true` if `resource` is active or starting on this host.
    pub(crate) fn may_be_active(&self, resource: &ResourceId) -> bool {
        self.active.contains(resource) || self.runs(resource.as_str(), &[AgentAction::Start])
    }

    /// Returns `true` if an agent runs one of `actions` for `resource`.
    pub(crate) fn runs(&self, resource: &str, actions: &[AgentAction]) -> bool {
        let mut operations = self.processes.values().map(|process| &process.operation);
        operations.any(|one| one.resource.as_str() == resource && actions.contains(&one.action))
    }

    pub(crate) fn is_promoted(&self) -> bool {
        self.was_promoted && self.active.contains(DB)
    }
}

//! A host: its power, its disk, the processes on it, and what really runs there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lrmd::core::{Executor, Outcome, Started, Token};
use membership::core::Group;
use model::{AgentAction, Authority, BootId, Incarnation, NodeId, Operation, ResourceId};
use node::core::NodeCore;
use node::core::vouching::Voucher;
use sbd::core::Guard;
use stonithd::core::CallOrigin;

use crate::devices::Device;
use crate::disk::Disk;
use crate::setting::Fencing;

/// A node daemon whose loop hangs for longer stops its heartbeats.
pub(crate) const STUCK_MS: u64 = 5_000;

/// See the module.
#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) powered: bool,
    /// The time at which the power last came or went.
    pub(crate) switched_at: u64,
    /// The power supplies that a device has switched off. The host needs one of two.
    pub(crate) supplies_off: BTreeSet<Device>,
    /// The host can write to the shared storage. This outlasts a boot.
    pub(crate) has_storage: bool,
    /// The time at which a device took the storage, until a device gives it back.
    pub(crate) cut_off_at: Option<u64>,
    /// The last boot, counted like `boots`, that added to `lost_with`.
    pub(crate) lost_in_boot: u64,
    /// No node has learned that the host was cut off.
    pub(crate) is_cut_off_unnoticed: bool,
    pub(crate) sbd: Sbd,
    /// The error of the wall clock.
    pub(crate) clock_offset_ms: i64,
    /// A hang that only the cluster can end, and its start.
    pub(crate) hang: Option<(Hang, u64)>,
    /// Every stop fails.
    pub(crate) stops_fail: bool,
    /// The resources whose last stop has failed.
    pub(crate) failed_stops: BTreeSet<ResourceId>,
    /// The time at which the last start or stop ended.
    pub(crate) changed_at: u64,
    /// The highest authority that an executor has accepted in this boot, by the simulator's account.
    pub(crate) highest: Authority,
    /// The authority that the executor has stored for its successor in this boot.
    pub(crate) stored_authority: Option<Authority>,
    pub(crate) boot: BootId,
    /// Counts boots, so that what was meant for an earlier one is recognised.
    pub(crate) boots: u64,
    pub(crate) disk: Disk,
    /// Of `pcs cluster setup`.
    pub(crate) marked: bool,
    /// The copy of its transient attributes in `/run/systole`.
    pub(crate) kept_attributes: String,
    /// The boot and the last time in which its node daemon had quorum.
    pub(crate) had_quorum: Option<(model::BootId, u64)>,
    pub(crate) incarnation: u64,
    pub(crate) last_view: u64,
    pub(crate) core: Option<DaemonLife>,
    pub(crate) executor: Option<ExecutorLife>,
    /// Counts lives of the executor.
    pub(crate) executor_lives: u64,
    /// What is truly active here.
    pub(crate) active: BTreeSet<ResourceId>,
    /// What was active, or being started, when the power went, while nobody can know that it is
    /// not any more.
    pub(crate) lost_with: BTreeSet<ResourceId>,
    pub(crate) processes: BTreeMap<u64, Process>,
    /// What runners have finished and nobody has discarded: `/run/systole/ops`.
    pub(crate) calls: BTreeMap<i64, Call>,
    /// `/run/systole/fence-runs`, by the number of the run.
    pub(crate) fence_runs: BTreeMap<u64, FenceRun>,
    /// `/run/systole/started`.
    pub(crate) started: BTreeMap<ResourceId, Started>,
}

/// The state of sbd on one host.
#[derive(Debug, Default)]
pub(crate) struct Sbd {
    /// The daemon's core, while the daemon runs.
    pub(crate) guard: Option<Guard>,
    /// The daemon does nothing until then.
    pub(crate) frozen_until: u64,
    /// The time at which the armed watchdog resets the host.
    pub(crate) expires_at: Option<u64>,
    /// `/run/systole/sbd-guard` exists.
    pub(crate) is_relied_on: bool,
    /// The content of `/run/systole/sbd-proof`.
    pub(crate) last_proof: Option<model::Monotonic>,
    /// The mailbox was emptied in this boot.
    pub(crate) has_cleared_mailbox: bool,
    /// The mailbox holds `reset`. It outlasts a boot.
    pub(crate) has_mail: bool,
    /// The host cannot use the disk until then. This outlasts a boot.
    pub(crate) disk_lost_until: u64,
}

impl Sbd {
    /// Forgets everything that ends with a boot.
    pub(crate) fn power_off(&mut self) {
        let Self { has_mail, disk_lost_until, .. } = *self;
        *self = Self { has_mail, disk_lost_until, ..Self::default() };
    }
}

/// A way in which a member is half dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hang {
    /// The executor hangs until it is restarted.
    Executor,
    /// Each executor of this boot hangs.
    EveryExecutor,
    /// No messages get through in this boot, only heartbeats.
    Messages,
}

/// One incarnation of a node daemon: the heartbeat thread and the loop.
#[derive(Debug)]
pub(crate) struct DaemonLife {
    pub(crate) life: u64,
    pub(crate) began: u64,
    pub(crate) group: Group,
    pub(crate) core: NodeCore,
    pub(crate) voucher: Voucher,
    /// The time of the last view.
    pub(crate) view_at: u64,
    /// The members of all views so far.
    pub(crate) met: BTreeMap<NodeId, Incarnation>,
    /// The time of the last input or output other than a tick or a heartbeat of the log.
    pub(crate) worked_at: u64,
    /// The loop has ended because the node leaves; `true` if it leaves in order.
    pub(crate) left_in_order: Option<bool>,
    /// The node has stopped its heartbeats on purpose.
    pub(crate) is_withdrawn: bool,
    /// When the group must hear a tick.
    pub(crate) group_due: u64,
    /// The earliest wake-up that is queued.
    pub(crate) group_wake: u64,
    /// The whole process stands still until then.
    pub(crate) frozen_until: u64,
    /// The loop alone hangs until then.
    pub(crate) stalled_until: u64,
    /// Which connection to the executor it has.
    pub(crate) executor_link: Option<u64>,
    /// Connections with a lower number were made to a predecessor, and ended with it.
    pub(crate) first_connection: u64,
}

/// One incarnation of the executor.
#[derive(Debug)]
pub(crate) struct ExecutorLife {
    pub(crate) life: u64,
    pub(crate) executor: Executor,
    pub(crate) wake: u64,
    pub(crate) frozen_until: u64,
    /// Which connection of a node daemon is served.
    pub(crate) link: Option<u64>,
}

/// A fence agent whose result no node daemon has taken yet.
#[derive(Clone, Debug)]
pub(crate) struct FenceRun {
    pub(crate) origin: CallOrigin,
    pub(crate) timeout_ms: u64,
    pub(crate) result: Option<Result<String, String>>,
}

/// An agent at work.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    pub(crate) operation: Arc<Operation>,
    pub(crate) call_id: i64,
    pub(crate) began: u64,
    /// Which incarnation of the executor waits for it, under which token.
    pub(crate) watcher: Option<(u64, Token)>,
    /// Whether it has done what it does.
    pub(crate) acted: bool,
    /// It hangs or fails.
    pub(crate) is_faulty: bool,
    pub(crate) outcome: Outcome,
}

/// An operation under a runner.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    Running(u64),
    Finished { operation: Arc<Operation>, began: u64, outcome: Outcome },
}

impl Process {
    /// Operations that change something run under a runner, which outlives the executor.
    pub(crate) fn has_runner(&self) -> bool {
        self.operation.action != AgentAction::Monitor
    }
}

impl Host {
    /// Returns a host that has never had power.
    pub(crate) fn new(has_storage: bool) -> Self {
        Self {
            powered: false,
            switched_at: 0,
            supplies_off: BTreeSet::new(),
            has_storage,
            cut_off_at: None,
            lost_in_boot: 0,
            is_cut_off_unnoticed: false,
            sbd: Sbd::default(),
            clock_offset_ms: 0,
            hang: None,
            stops_fail: false,
            failed_stops: BTreeSet::new(),
            changed_at: 0,
            highest: Authority::default(),
            stored_authority: None,
            boot: BootId(0),
            boots: 0,
            disk: Disk::default(),
            marked: true,
            kept_attributes: String::new(),
            had_quorum: None,
            incarnation: 0,
            last_view: 0,
            core: None,
            executor: None,
            executor_lives: 0,
            active: BTreeSet::new(),
            lost_with: BTreeSet::new(),
            processes: BTreeMap::new(),
            calls: BTreeMap::new(),
            fence_runs: BTreeMap::new(),
            started: BTreeMap::new(),
        }
    }

    /// Returns `true` if the host runs in the boot with this number.
    pub(crate) fn is_in_boot(&self, boots: u64) -> bool {
        self.powered && self.boots == boots
    }

    /// Returns `true` if the host is free of the faults that have no known end, and of their traces.
    pub(crate) fn is_undisturbed(&self, fencing: Fencing) -> bool {
        let is_harmless = |process: &Process| !process.has_runner() && !process.is_faulty;
        self.hang.is_none()
            && self.executor.is_some()
            && self.failed_stops.is_empty()
            && self.supplies_off.is_empty()
            && !self.sbd.has_mail
            && (self.has_storage || fencing != Fencing::Storage)
            && self.core.as_ref().is_some_and(|daemon| !daemon.core.is_leaving())
            && self.processes.values().all(is_harmless)
    }

    /// Returns the time until which the host was at work on its resources, or unable to work.
    pub(crate) fn busy_until(&self) -> u64 {
        let (Some(daemon), Some(executor)) = (&self.core, &self.executor) else { return u64::MAX };
        let is_busy = |process: &Process| process.has_runner() || process.is_faulty;
        if self.hang.is_some()
            || !self.failed_stops.is_empty()
            || self.processes.values().any(is_busy)
        {
            return u64::MAX;
        }
        self.changed_at
            .max(daemon.frozen_until)
            .max(daemon.stalled_until)
            .max(executor.frozen_until)
    }

    /// Tells whether a resource is active here, or an agent is at work that may make it so.
    pub(crate) fn may_have(&self, resource: &ResourceId) -> bool {
        self.active.contains(resource)
            || self.processes.values().any(|process| {
                process.operation.resource == *resource
                    && process.operation.action == AgentAction::Start
            })
    }
}

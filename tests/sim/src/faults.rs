//! The faults and operator actions that the simulator injects.

use model::{NodeId, ResourceId};

use crate::client::AdminRequest;
use crate::host::{Hang, STUCK_MS};
use crate::invariants::healthy_node::Harm;
use crate::setting::{Fencing, Kind, MACHINE, Pace, RESOURCES, TOKEN_MS};
use crate::state::bundle;
use crate::state::partitions::Split;
use crate::state::remotes;
use crate::world::{SimEvent, World};

/// A fault or an operator action that begins at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    PowerLoss,
    /// The node daemon is killed and restarts well within the token timeout.
    DaemonRestart,
    /// The node daemon is killed and may restart after the token timeout.
    DaemonOutage,
    ExecutorRestart,
    ResourceCrash,
    /// A resource crashes, and all stops on the node fail until it reboots.
    FailingStop,
    SlowDisk,
    FullDisk,
    /// The host reboots with an empty disk.
    WipedDisk,
    /// The host reboots with an older copy of its disk.
    RestoredDisk,
    /// One of the node's two links goes down.
    LinkLoss,
    BrokenConnection,
    ClockStep,
    /// Traffic from this node to one other node is dropped, sometimes in both directions.
    Cut,
    /// The nodes split into two sides.
    Partition,
    CableOut,
    /// The node's network cable is unplugged for about one token timeout.
    CableOutForToken,
    /// The node's heartbeats get through, but its other messages to and from peers do not.
    NoMessages,
    DaemonPause,
    /// The node daemon's main loop hangs while its heartbeat thread keeps running.
    LoopHang,
    ExecutorPause,
    /// The executor hangs until it is restarted, or until the host reboots.
    ExecutorHang,
    HostPause,
    /// All fence devices fail for a while.
    DeviceOutage,
    SbdRestart,
    SbdHang,
    SbdDiskLoss,
    OrderlyStop,
    Maintenance,
    Standby,
    Disable,
    Cleanup,
    /// The histories of all resources are deleted, on this node or on all.
    Refresh,
    /// The machine is moved to this node.
    Move,
    /// Half of the nodes lose their power.
    HalfLoss,
    /// The nodes split into halves, for longer than a `Partition`.
    HalfSplit,
    /// All nodes but one lose their power, one after another.
    Cascade,
    /// The hosts that are off boot at once.
    EarlyReturn,
    /// This node's partition loses its power, and the hosts that are off boot.
    SwapSides,
    /// The server of the quorum device ends and starts again.
    QnetdRestart,
    /// The host of the quorum device loses its power.
    QnetdLoss,
    /// This node, or a half with it, is cut off from the quorum device.
    QnetdCut,
    /// The heuristics fail on half of the nodes.
    FailingHeuristics,
    /// The ticket is revoked or expires.
    TicketLoss,
}

/// The faults with their relative weights.
const FAULTS: [(u64, Fault); 32] = [
    (12, Fault::PowerLoss),
    (8, Fault::DaemonRestart),
    (4, Fault::DaemonOutage),
    (8, Fault::ExecutorRestart),
    (8, Fault::ResourceCrash),
    (2, Fault::FailingStop),
    (4, Fault::SlowDisk),
    (3, Fault::FullDisk),
    (4, Fault::WipedDisk),
    (4, Fault::RestoredDisk),
    (10, Fault::LinkLoss),
    (5, Fault::BrokenConnection),
    (4, Fault::ClockStep),
    (5, Fault::Cut),
    (3, Fault::Partition),
    (8, Fault::CableOut),
    (10, Fault::CableOutForToken),
    (2, Fault::NoMessages),
    (4, Fault::DaemonPause),
    (4, Fault::LoopHang),
    (3, Fault::ExecutorPause),
    (2, Fault::ExecutorHang),
    (6, Fault::HostPause),
    (2, Fault::DeviceOutage),
    (3, Fault::SbdRestart),
    (2, Fault::SbdHang),
    (4, Fault::SbdDiskLoss),
    (6, Fault::OrderlyStop),
    (4, Fault::Maintenance),
    (5, Fault::Standby),
    (5, Fault::Disable),
    (2, Fault::Cleanup),
];

/// The commands of an operator, with their relative weights.
const COMMANDS: [(u64, Fault); 7] = [
    (6, Fault::Move),
    (5, Fault::Standby),
    (3, Fault::Disable),
    (3, Fault::Maintenance),
    (3, Fault::Refresh),
    (1, Fault::Cleanup),
    (2, Fault::OrderlyStop),
];

/// The faults that test quorum rules, with their relative weights.
const QUORUM_FAULTS: [(u64, Fault); 4] =
    [(6, Fault::HalfLoss), (6, Fault::HalfSplit), (2, Fault::Cascade), (1, Fault::SwapSides)];

/// The faults of a quorum device, with their relative weights.
const QNETD_FAULTS: [(u64, Fault); 4] = [
    (3, Fault::QnetdRestart),
    (2, Fault::QnetdLoss),
    (4, Fault::QnetdCut),
    (2, Fault::FailingHeuristics),
];

/// The second faults that are most dangerous while the voters of the log change, with their
/// relative weights.
const INTERRUPTIONS: [(u64, Fault); 5] = [
    (3, Fault::PowerLoss),
    (3, Fault::DaemonRestart),
    (1, Fault::DaemonOutage),
    (2, Fault::EarlyReturn),
    (3, Fault::SwapSides),
];

impl Fault {
    /// Returns `true` if this fault applies to the cluster, and the cluster is expected to survive it.
    fn suits(self, world: &World) -> bool {
        let fencing = world.setting.fencing;
        match self {
            Self::WipedDisk | Self::RestoredDisk => world.may_lose_disk(),
            Self::LinkLoss => world.setting.links > 1,
            Self::Cut | Self::Partition | Self::HalfSplit | Self::CableOut
                if world.setting.splits_unfenced =>
            {
                true
            }
            Self::PowerLoss
            | Self::DaemonRestart
            | Self::ExecutorRestart
            | Self::ResourceCrash
            | Self::SlowDisk
            | Self::BrokenConnection
            | Self::ClockStep
            | Self::Maintenance
            | Self::Standby
            | Self::Disable
            | Self::Cleanup
            | Self::Refresh
            | Self::Move
            | Self::HalfLoss
            | Self::Cascade
            | Self::EarlyReturn
            | Self::SwapSides
            | Self::QnetdRestart
            | Self::QnetdLoss
            | Self::QnetdCut
            | Self::TicketLoss
            | Self::FailingHeuristics => true,
            Self::DaemonOutage
            | Self::Cut
            | Self::Partition
            | Self::HalfSplit
            | Self::CableOut
            | Self::CableOutForToken
            | Self::NoMessages
            | Self::DaemonPause
            | Self::LoopHang
            | Self::ExecutorPause
            | Self::ExecutorHang
            | Self::HostPause
            | Self::FullDisk
            | Self::OrderlyStop => !fencing.loses_only_power(),
            Self::FailingStop => fencing.works(),
            Self::DeviceOutage => fencing.works() && fencing != Fencing::Watchdog,
            Self::SbdRestart | Self::SbdHang => fencing.has_sbd(),
            Self::SbdDiskLoss => fencing == Fencing::SbdDisk,
        }
    }

    /// Returns `true` if this fault hits only one node, and changes no configuration that applies
    /// to remote nodes.
    fn is_local(self) -> bool {
        matches!(
            self,
            Self::PowerLoss
                | Self::DaemonRestart
                | Self::DaemonOutage
                | Self::ExecutorRestart
                | Self::ResourceCrash
                | Self::FailingStop
                | Self::SlowDisk
                | Self::BrokenConnection
                | Self::ClockStep
                | Self::CableOut
                | Self::CableOutForToken
                | Self::NoMessages
                | Self::DaemonPause
                | Self::LoopHang
                | Self::ExecutorPause
                | Self::ExecutorHang
                | Self::HostPause
                | Self::OrderlyStop
                | Self::Standby
        )
    }

    /// Returns `true` if the node stays a member, but cannot start a connection to a remote node.
    fn bars_connections(self) -> bool {
        matches!(
            self,
            Self::OrderlyStop | Self::FailingStop | Self::ExecutorPause | Self::ExecutorHang
        )
    }

    fn harm(self) -> Harm {
        match self {
            Self::DaemonRestart | Self::ExecutorRestart | Self::SbdRestart => Harm::Restart,
            Self::OrderlyStop | Self::FullDisk | Self::SbdDiskLoss => Harm::Slight,
            Self::ResourceCrash
            | Self::SlowDisk
            | Self::BrokenConnection
            | Self::ClockStep
            | Self::DeviceOutage
            | Self::Standby
            | Self::Disable
            | Self::Cleanup
            | Self::Refresh
            | Self::Move
            | Self::EarlyReturn
            | Self::TicketLoss
            // Each loss of a cascade is recorded when it happens.
            | Self::Cascade
            => Harm::None,
            // A partition affects the nodes on the smaller side, which are marked separately.
            Self::HalfSplit | Self::Partition | Self::LinkLoss => Harm::Network,
            Self::Maintenance => Harm::Unmanaged,
            Self::QnetdRestart | Self::QnetdLoss | Self::QnetdCut | Self::FailingHeuristics => Harm::NoVote,
            Self::CableOut | Self::CableOutForToken | Self::DaemonPause | Self::HostPause => {
                Harm::Absence
            }
            Self::FailingStop
            | Self::NoMessages
            | Self::LoopHang
            | Self::ExecutorPause
            | Self::ExecutorHang
            | Self::PowerLoss
            | Self::DaemonOutage
            | Self::Cut
            | Self::HalfLoss
            | Self::SwapSides
            | Self::WipedDisk | Self::RestoredDisk | Self::SbdHang => Harm::Serious,
        }
    }
}

impl World {
    pub(crate) fn any_node(&mut self) -> NodeId {
        let ids = self.ids();
        self.random.pick(&ids).copied().unwrap_or_else(|| unreachable!("a cluster has a node"))
    }

    /// Returns a random node other than `node`, or `node` itself if it is the only one.
    pub(crate) fn any_other_node(&mut self, node: NodeId) -> NodeId {
        let others: Vec<NodeId> = self.ids().into_iter().filter(|id| *id != node).collect();
        self.random.pick(&others).copied().unwrap_or(node)
    }

    /// Sometimes gives a command while an agent changes a resource.
    pub(crate) fn interrupt_operation(&mut self, node: NodeId) {
        let mut agents = self.hosts.values().flat_map(|host| host.processes.values());
        if self.setting.services.is_some()
            && self.causes.has_settled()
            && !self.is_awaiting_dc()
            && agents.any(|agent| agent.has_runner())
            && self.random.permille(25)
        {
            self.counts.interruptions += 1;
            self.inject_one_of(node, &COMMANDS);
        }
    }

    /// Injects a random fault.
    pub(crate) fn inject_any(&mut self, node: NodeId) {
        if self.setting.services.is_some() && self.random.permille(650) {
            return self.inject_one_of(node, &COMMANDS);
        }
        let share = match self.setting.kind {
            Kind::Plain | Kind::Growing => 40,
            _ => 450,
        };
        let tests_quorum = self.random.permille(share);
        self.inject_one_of(node, if tests_quorum { &QUORUM_FAULTS } else { &FAULTS });
    }

    /// Injects a random fault that interrupts a recovery.
    pub(crate) fn inject_second(&mut self, node: NodeId) {
        let interrupts =
            self.random.permille(if self.setting.kind == Kind::Plain { 100 } else { 500 });
        self.inject_one_of(node, if interrupts { &INTERRUPTIONS } else { &FAULTS });
    }

    fn inject_one_of(&mut self, node: NodeId, faults: &[(u64, Fault)]) {
        if self.schedule.restored_node.is_some() {
            return;
        }
        if self.is_remote(node) {
            return self.inject_remote(node);
        }
        let hits_qnetd = self.setting.device.is_some() && self.random.permille(250);
        let hits_ticket = self.setting.has_ticket && self.random.permille(300);
        let faults: &[_] = match (hits_qnetd, hits_ticket) {
            (true, _) => &QNETD_FAULTS,
            (false, true) => &[(1, Fault::TicketLoss)],
            (false, false) => faults,
        };
        let fault = loop {
            let fault = self.random.weighted(faults);
            if fault.suits(self) {
                break fault;
            }
        };
        self.inject_fault(node, fault);
        if (hits_qnetd || hits_ticket)
            && self.setting.pace == Pace::Episodes
            && self.random.permille(500)
        {
            // The cluster reaches no step after this fault that could trigger a second one.
            let (node, after) = (self.any_node(), self.random.below(3_000));
            self.after(after, SimEvent::FurtherFault { node });
        }
    }

    /// Records a fault as a cause, and injects it.
    pub(crate) fn inject_fault(&mut self, node: NodeId, fault: Fault) {
        self.note(|| format!("FAULT n{node} {fault:?}"));
        self.causes.note(self.now, node, fault.harm());
        if matches!(fault, Fault::SlowDisk | Fault::BrokenConnection) {
            self.causes.note_delay();
        }
        // A node in standby connects only to avoid a fencing.
        if fault.bars_connections()
            || (fault == Fault::Standby && self.setting.fencing == Fencing::Disabled)
        {
            self.causes.restrict_routers();
        }
        // The other node of a pair may lose its quorum, or the race to fence.
        if self.hosts.len() > 2
            && (fault.is_local() || (fault == Fault::Partition && self.hosts.len() == 3))
        {
            let mut spared = self.setting.remote_hosts();
            spared.retain(|one| {
                let router = self.router_of(*one).filter(|_| !bundle::is_replica(*one));
                let needs = [self.host_of_guest(*one), router];
                !remotes::is_guest(*one) || !needs.contains(&Some(node))
            });
            self.causes.spare_remote_nodes(&spared);
        }
        self.record_fault_duration(0);
        self.inject(node, fault);
    }

    /// Picks a random duration for a fault and returns its end time.
    pub(crate) fn draw_end(&mut self, shortest_ms: u64, longest_ms: u64) -> u64 {
        let ms = self.random.between(shortest_ms, longest_ms);
        self.note(|| format!("  for {ms} ms"));
        self.record_fault_duration(ms)
    }

    fn inject(&mut self, node: NodeId, fault: Fault) {
        match fault {
            Fault::PowerLoss => {
                self.power_off(node, "its power went");
                let end = self.draw_end(500, 6_000);
                self.at(end, SimEvent::PowerOn { node });
            }
            Fault::DaemonRestart | Fault::DaemonOutage => {
                let longest = if fault == Fault::DaemonRestart { TOKEN_MS / 4 } else { 3_000 };
                let end = self.draw_end(20, longest);
                self.kill_daemon(node, end - self.now);
            }
            Fault::ExecutorRestart => {
                let end = self.draw_end(10, 600);
                self.kill_executor(node, end - self.now);
            }
            Fault::ResourceCrash => self.crash_resource(node),
            Fault::FailingStop => self.fail_stops(node),
            Fault::SlowDisk => {
                self.host(node).disk.slow =
                    (self.draw_end(200, 3_000), self.random.between(20, 700));
            }
            Fault::FullDisk => self.host(node).disk.full_until = self.draw_end(500, 14_000),
            Fault::WipedDisk | Fault::RestoredDisk => {
                self.replace_disk(node, fault == Fault::RestoredDisk)
            }
            Fault::LinkLoss => self.lose_link(node),
            Fault::BrokenConnection => {
                let other = self.any_other_node(node);
                self.break_wire(node, other);
            }
            Fault::ClockStep => self.step_clock(node),
            Fault::Cut
            | Fault::Partition
            | Fault::HalfSplit
            | Fault::CableOut
            | Fault::CableOutForToken => self.cut_network(node, fault),
            Fault::QnetdRestart => {
                let longest = self.random.weighted(&[(1, 300), (1, 8_000)]);
                let end = self.draw_end(20, longest);
                self.restart_qnetd(end);
            }
            Fault::QnetdLoss => {
                let end = self.draw_end(500, 15_000);
                self.cut_from_qnetd(&self.ids(), end);
                self.restart_qnetd(end);
            }
            Fault::QnetdCut => {
                let nodes =
                    if self.random.permille(500) { self.half_with(node) } else { vec![node] };
                let end = self.draw_end(200, 12_000);
                self.cut_from_qnetd(&nodes, end);
            }
            Fault::FailingHeuristics => {
                let end = self.draw_end(1_000, 15_000);
                for node in self.half_with(node) {
                    self.host(node).heuristics_fail_until = end;
                }
            }
            Fault::TicketLoss => self.end_ticket(node),
            Fault::HalfLoss => self.lose_half(node),
            Fault::Cascade => self.lose_one_by_one(node),
            Fault::EarlyReturn => self.boot_all(),
            Fault::SwapSides => self.swap_sides(node),
            Fault::NoMessages => self.drop_messages(node),
            Fault::DaemonPause | Fault::ExecutorPause | Fault::HostPause => self.pause(node, fault),
            Fault::LoopHang => self.hang_loop(node),
            Fault::ExecutorHang => self.hang_executor(node),
            Fault::DeviceOutage => self.devices_fail_until = self.draw_end(500, 8_000),
            Fault::SbdRestart => self.kill_sbd(node),
            Fault::SbdHang => self.host(node).sbd.frozen_until = self.draw_end(500, 6_000),
            Fault::SbdDiskLoss => self.host(node).sbd.disk_lost_until = self.draw_end(500, 8_000),
            Fault::OrderlyStop => self.send_request(node, AdminRequest::Leave),
            Fault::Maintenance => {
                self.change(
                    node,
                    AdminRequest::Maintenance(true),
                    AdminRequest::Maintenance(false),
                );
            }
            Fault::Standby => {
                self.change(
                    node,
                    AdminRequest::Standby(node, true),
                    AdminRequest::Standby(node, false),
                );
            }
            Fault::Disable => {
                let name = self.random.pick(&self.setting.resources()).copied().unwrap_or("a");
                self.change(
                    node,
                    AdminRequest::Enabled(name, false),
                    AdminRequest::Enabled(name, true),
                );
            }
            Fault::Cleanup if self.client.configured => {
                self.send_request(node, AdminRequest::Cleanup)
            }
            Fault::Refresh if self.client.configured => {
                let only = self.random.permille(300).then_some(node);
                self.send_request(node, AdminRequest::Refresh(only));
            }
            Fault::Move if self.client.configured => {
                self.send_request(node, AdminRequest::Prefer(MACHINE, node))
            }
            Fault::Cleanup | Fault::Refresh | Fault::Move => {}
        }
    }

    /// Sends the configuration change `request`, and schedules `reversal` to undo it after a random
    /// time.
    pub(crate) fn change(&mut self, node: NodeId, request: AdminRequest, reversal: AdminRequest) {
        if self.client.configured {
            self.send_request(node, request);
            let end = self.draw_end(500, 6_000);
            self.at(end, SimEvent::RequestQueued(reversal));
        }
    }

    /// Stops a random active resource without notifying the cluster. The resource's monitor must
    /// detect this.
    pub(crate) fn crash_resource(&mut self, node: NodeId) {
        let active = &self.host(node).active;
        // The monitor of a replica's address is too rare for the length of a run.
        let may_crash = |id: &&str| active.contains(*id) && !bundle::is_address(id);
        let here: Vec<ResourceId> =
            RESOURCES.into_iter().filter(may_crash).map(ResourceId::from).collect();
        let Some(resource) = self.random.pick(&here) else { return };
        self.host(node).active.remove(resource);
        self.host(node).crashed.insert(resource.clone());
        self.note(|| format!("n{node} {resource} crashed"));
        self.follow_containers(node);
        self.record_fault_duration(self.setting.monitor_ms);
    }

    /// Crashes a resource, and makes all stops on the node fail for a while.
    pub(crate) fn fail_stops(&mut self, node: NodeId) {
        self.host(node).stops_fail = true;
        self.crash_resource(node);
        let end = self.draw_end(3_000, 5_000);
        self.at(end, SimEvent::StopsWork { node });
    }

    pub(crate) fn step_clock(&mut self, node: NodeId) {
        // Only the clocks can order two promotions that know nothing of each other.
        let longest = if self.setting.may_promote() {
            500
        } else {
            self.random.weighted(&[(1, 3_000), (1, 7_200_000)])
        };
        let step_ms = self.random.below(2 * longest).cast_signed() - longest.cast_signed();
        self.note(|| format!("n{node} clock steps by {step_ms} ms"));
        self.host(node).clock_offset_ms += step_ms;
        self.chronicle.note_clock_step();
    }

    fn cut_network(&mut self, node: NodeId, fault: Fault) {
        let other = self.any_other_node(node);
        if other == node {
            return;
        }
        if self.setting.splits_unfenced {
            self.causes.note_unfenced_split();
        }
        let (side, rest): (Vec<NodeId>, Vec<NodeId>) = match fault {
            Fault::Cut => (vec![node], vec![other]),
            Fault::HalfSplit => {
                let half = self.half_with(node);
                self.ids().into_iter().partition(|id| !half.contains(id))
            }
            Fault::Partition if self.hosts.len() > 3 => {
                self.ids().into_iter().partition(|id| [node, other].contains(id))
            }
            _ => self.ids().into_iter().partition(|id| *id == node),
        };
        if fault != Fault::Cut {
            self.note_even_split(&side);
        }
        // Mark the nodes that this network fault justifies fencing: the smaller side, or both sides
        // if they have the same size.
        let harmed = if side.len() == rest.len() { &rest[..] } else { &[] };
        for node in side.iter().chain(harmed) {
            self.causes.mark_affected(*node);
        }
        let mut cuts: Vec<_> =
            side.iter().flat_map(|a| rest.iter().map(move |b| (*a, *b))).collect();
        if fault != Fault::Cut || self.random.permille(400) {
            cuts.extend(cuts.clone().into_iter().map(|(from, to)| (to, from)));
        }
        for (from, to) in &cuts {
            self.cut(*from, *to);
        }
        if fault != Fault::Cut {
            let is_unplugged = matches!(fault, Fault::CableOut | Fault::CableOutForToken);
            cuts.extend(self.place_remote(&side, &rest, is_unplugged));
        }
        // Also mark every node that can no longer reach a majority. Several cuts together can cause
        // that, even if none targeted the node.
        let mut ids = self.ids();
        ids.retain(|id| Some(*id) != self.resizing.newcomer);
        for node in ids.iter().copied() {
            let is_reached = |to: &&NodeId| !self.is_cut(node, **to) && !self.is_cut(**to, node);
            // A stopped or paused node does not help its side, and the other side may need no majority.
            let is_counted = |id: &&NodeId| {
                self.hosts[*id].core.as_ref().is_some_and(|daemon| daemon.frozen_until <= self.now)
            };
            let running: Vec<&NodeId> = ids.iter().filter(is_counted).collect();
            if 2 * ids.iter().filter(is_reached).count() <= ids.len()
                || 2 * running.iter().copied().filter(is_reached).count() <= running.len()
            {
                self.causes.mark_affected(node);
            }
        }
        let end = match fault {
            Fault::CableOutForToken => self.draw_end(TOKEN_MS - 200, TOKEN_MS + 150),
            Fault::HalfSplit => self.draw_end(1_500, 20_000),
            // A fenced node needs time to boot behind the cut and to ask pcsd.
            _ if self.setting.has_pcsd_network => self.draw_end(200, 20_000),
            _ => self.draw_end(200, 9_000),
        };
        self.at(end, SimEvent::CutEnds(cuts));
        if self.setting.device.is_some() && fault != Fault::Cut && self.random.permille(500) {
            let cut_off = if side.contains(&node) { side } else { rest };
            self.cut_from_qnetd(&cut_off, end);
        }
        self.mark_outvoted();
    }

    /// Returns `true` if a permanent hang may be injected. This requires working fencing, a
    /// node that can fence, and no other hung node.
    fn may_hang_for_ever(&self) -> bool {
        self.setting.fencing.works()
            && self.joined_count() > 1
            && self.hosts.values().all(|host| host.hang.is_none())
    }

    fn drop_messages(&mut self, node: NodeId) {
        let cuts = self.mute(node);
        if self.may_hang_for_ever() && self.host(node).powered && self.random.permille(400) {
            self.host(node).hang = Some((Hang::Messages, self.now));
            if self.random.permille(150) {
                self.kill_daemon(node, TOKEN_MS / 8);
            }
            if self.hosts.len() == 2 && self.setting.auto_tie_breaker.is_some() {
                // The sides are equal, and only that of the tie breaker can continue.
                let peer = self.any_other_node(node);
                self.causes.mark_affected(peer);
            }
        } else {
            let end = self.draw_end(500, 9_000);
            self.at(end, SimEvent::Unmute(cuts));
        }
    }

    fn pause(&mut self, node: NodeId, fault: Fault) {
        let end = self.draw_end(50, if fault == Fault::HostPause { 6_000 } else { 2_500 });
        let host = self.host(node);
        if let Some(daemon) = host.core.as_mut().filter(|_| fault != Fault::ExecutorPause) {
            daemon.frozen_until = daemon.frozen_until.max(end);
        }
        if let Some(executor) = host.executor.as_mut().filter(|_| fault != Fault::DaemonPause) {
            executor.frozen_until = executor.frozen_until.max(end);
        }
        if fault == Fault::HostPause && host.powered {
            host.sbd.frozen_until = host.sbd.frozen_until.max(end);
            host.dlm.frozen_until = host.dlm.frozen_until.max(end);
            for guest in self.guests_on(node) {
                self.pause_remote(guest, end);
            }
        }
    }

    fn hang_loop(&mut self, node: NodeId) {
        // The client of a quorum device keeps running, and must not keep the vote from the peer.
        let outlasts_vote = self.setting.device.is_some() && self.random.permille(600);
        let longest = self.random.weighted(&[(2, 2_500), (1, 10_000)]);
        let (shortest, longest) = if outlasts_vote { (17_000, 20_000) } else { (50, longest) };
        let (now, end) = (self.now, self.draw_end(shortest, longest));
        if outlasts_vote && self.hosts.len() == 2 && !self.setting.ignores_quorum() {
            self.causes.note_split(Split::new(&[node], now + STUCK_MS));
        }
        let Some(daemon) = &mut self.host(node).core else { return };
        daemon.stalled_until = daemon.stalled_until.max(end);
        let life = daemon.life;
        if end > now + STUCK_MS {
            self.after(STUCK_MS, SimEvent::LoopChecked { node, life });
        }
    }

    fn hang_executor(&mut self, node: NodeId) {
        if !self.may_hang_for_ever() {
            return self.pause(node, Fault::ExecutorPause);
        }
        let hang = self.random.weighted(&[(1, Hang::Executor), (1, Hang::EveryExecutor)]);
        let now = self.now;
        let host = self.host(node);
        if let Some(executor) = &mut host.executor {
            executor.frozen_until = u64::MAX;
            host.hang = Some((hang, now));
            self.note(|| format!("  {hang:?} hangs"));
        }
    }
}

//! The faults and operator actions that concern remote nodes, the guest node and replicas.
//!
//! Their routers and hosts also suffer all faults of cluster nodes.

use model::NodeId;

use crate::client::AdminRequest;
use crate::invariants::healthy_node::Harm;
use crate::network::Directions;
use crate::setting::{DB, Fencing, TOKEN_MS};
use crate::state::bundle::{self, BUNDLE};
use crate::state::remotes::{self, VM};
use crate::world::{SimEvent, World};

/// The time after which the operator clears a failure that keeps a remote node from being used.
const CLEANUP_MS: u64 = 3_000;

/// The part of a `remote-token` that a tolerated outage leaves for the new connection.
const RECONNECT_MS: u64 = 2_000;

/// A fault or an operator action that concerns a remote node or a guest node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// The host loses its power. For a guest, its virtual machine or container crashes.
    PowerLoss,
    /// The executor is killed and restarts well within the token timeout.
    ExecutorRestart,
    /// The executor is killed and may restart after the token timeout.
    ExecutorOutage,
    /// The program is paused, sometimes together with sbd.
    Pause,
    CableOut,
    /// The cable is out for at most this time, which the node's `remote-token` covers.
    ToleratedOutage(u64),
    /// The operator lowers `remote-token` to the token, and soon raises it to this value.
    Retime(u64),
    /// Only the traffic between the node and its router is dropped.
    RouterCut,
    BrokenConnection,
    ResourceCrash,
    /// A resource crashes, and all stops on the node fail for a while.
    FailingStop,
    ClockStep,
    OrderlyStop,
    /// The operator moves the connection, or the virtual machine of a guest.
    Move,
    /// The operator disables the connection, the virtual machine or the bundle for a while.
    Disable,
    /// n1 loses its power, and later all other cluster nodes. No node then knows what runs here.
    ClusterLoss,
}

/// The faults with their relative weights.
const FAULTS: [(u64, Fault); 14] = [
    (8, Fault::PowerLoss),
    (5, Fault::ExecutorRestart),
    (3, Fault::ExecutorOutage),
    (5, Fault::Pause),
    (6, Fault::CableOut),
    (3, Fault::RouterCut),
    (2, Fault::BrokenConnection),
    (2, Fault::ResourceCrash),
    (1, Fault::FailingStop),
    (2, Fault::ClockStep),
    (5, Fault::OrderlyStop),
    (8, Fault::Move),
    (2, Fault::Disable),
    (3, Fault::ClusterLoss),
];

impl Fault {
    /// Returns `true` if a remote node is expected to survive this fault with `fencing`.
    fn suits(self, fencing: Fencing) -> bool {
        match self {
            Self::ExecutorOutage
            | Self::Pause
            | Self::CableOut
            | Self::ToleratedOutage(_)
            | Self::RouterCut
            | Self::Disable
            | Self::ClusterLoss
            | Self::OrderlyStop => !fencing.loses_only_power(),
            Self::FailingStop => fencing.works(),
            Self::PowerLoss
            | Self::ExecutorRestart
            | Self::BrokenConnection
            | Self::ResourceCrash
            | Self::ClockStep
            | Self::Retime(_)
            | Self::Move => true,
        }
    }

    /// Returns `true` if this fault can hit a replica. Its container ends with its executor, and a
    /// preference of the bundle would move either replica.
    fn suits_replica(self) -> bool {
        !matches!(
            self,
            Self::ExecutorRestart | Self::ExecutorOutage | Self::OrderlyStop | Self::Move
        )
    }

    /// Returns `true` if this fault of `node` must leave the resources on `other` alone.
    fn spares(self, node: NodeId, other: NodeId) -> bool {
        if self == Self::Disable && bundle::is_replica(node) {
            return !bundle::is_replica(other);
        }
        other != node
            || matches!(self, Self::ToleratedOutage(_) | Self::Retime(_))
            || (self == Self::Move && !remotes::is_guest(node))
    }

    fn harm(self) -> Harm {
        match self {
            Self::ExecutorRestart | Self::BrokenConnection => Harm::Restart,
            Self::OrderlyStop | Self::ToleratedOutage(_) => Harm::Slight,
            Self::ResourceCrash
            | Self::ClockStep
            | Self::Move
            | Self::Retime(_)
            | Self::Disable
            | Self::ClusterLoss => Harm::None,
            Self::PowerLoss
            | Self::ExecutorOutage
            | Self::Pause
            | Self::CableOut
            | Self::RouterCut
            | Self::FailingStop => Harm::Serious,
        }
    }
}

impl World {
    /// Chooses the target of a fault that would hit `node`. It is often a remote node or its router.
    pub(crate) fn aim(&mut self, node: NodeId) -> NodeId {
        let remotes: Vec<NodeId> = self.remote_hosts.keys().copied().collect();
        // Draw nothing in a cluster without remote nodes, so that its seed keeps its course.
        if remotes.is_empty() {
            return node;
        }
        let remote = self.random.pick(&remotes).copied().unwrap_or(node);
        let router = self.router_of(remote).unwrap_or(node);
        self.random.weighted(&[(3, remote), (3, router), (2, node)])
    }

    fn draw_remote_fault(&mut self, node: NodeId) -> Fault {
        let token_ms = self.setting.remote_token_ms.filter(|_| !remotes::is_guest(node));
        let Some(token_ms) = token_ms.filter(|_| self.random.permille(300)) else {
            return self.random.weighted(&FAULTS);
        };
        // The two changes of a `Retime` may have swapped places.
        let is_in_force = self.host(node).gateway.promises.timing().silence_ms == token_ms;
        self.random.weighted(&[
            (1, Fault::Retime(token_ms)),
            (u64::from(is_in_force), Fault::ToleratedOutage(token_ms - RECONNECT_MS)),
        ])
    }

    /// Injects a random fault into a remote node or a guest node.
    pub(crate) fn inject_remote(&mut self, node: NodeId) {
        let fault = loop {
            let fault = self.draw_remote_fault(node);
            if fault.suits(self.setting.fencing)
                && (fault.suits_replica() || !bundle::is_replica(node))
            {
                break fault;
            }
        };
        self.note(|| format!("FAULT n{node} {fault:?}"));
        // Another member takes the connection over, except that the guest node has only its host.
        let routers = self.hosts.len() - usize::from(self.setting.arbitrator.is_some());
        let is_bypassed = fault == Fault::RouterCut
            && node != remotes::GUEST
            && routers > 1
            && self.router_of(node).is_some();
        self.causes.note(self.now, node, if is_bypassed { Harm::Slight } else { fault.harm() });
        let mut spared = self.setting.remote_hosts();
        spared.retain(|other| is_bypassed || fault.spares(node, *other));
        self.causes.spare_remote_nodes(&spared);
        self.counts.faults_among_remotes +=
            u64::from(self.setting.more_remotes > 0 && !remotes::is_guest(node));
        self.record_fault_duration(0);
        let resource = match remotes::container_of(node) {
            Some(_) if bundle::is_replica(node) => BUNDLE,
            Some(container) => container,
            None => remotes::name_of(node),
        };
        match fault {
            Fault::PowerLoss if remotes::is_guest(node) => self.crash_container(node),
            Fault::PowerLoss => {
                self.power_off(node, "its power went");
                let end = self.draw_end(200, 9_000);
                self.at(end, SimEvent::PowerOn { node });
            }
            Fault::ExecutorRestart | Fault::ExecutorOutage => {
                let end =
                    self.draw_end(10, if fault == Fault::ExecutorRestart { 400 } else { 4_000 });
                self.kill_executor(node, end - self.now);
            }
            Fault::Pause => {
                let end = self.draw_end(50, 6_000);
                self.pause_remote(node, end);
                if self.random.permille(500) && self.host(node).powered {
                    let sbd = &mut self.host(node).sbd;
                    sbd.frozen_until = sbd.frozen_until.max(end);
                }
            }
            Fault::CableOut | Fault::RouterCut => {
                let router = self.router_of(node).filter(|_| fault == Fault::RouterCut);
                let cuts =
                    self.cut_remote(node, &router.map_or_else(|| self.ids(), |one| vec![one]));
                let end = self.draw_end(200, 9_000);
                self.at(end, SimEvent::CutEnds(cuts));
            }
            Fault::ToleratedOutage(longest_ms) => {
                let cuts = self.cut_remote(node, &self.ids());
                let end = self.draw_end(200, longest_ms);
                self.at(end, SimEvent::CutEnds(cuts));
            }
            Fault::Retime(token_ms) if self.client.configured => {
                let asked = self.any_node();
                self.send_request(asked, AdminRequest::RemoteToken(resource, TOKEN_MS));
                let longest_ms = self.random.weighted(&[(1, 50), (1, 2_000)]);
                let end = self.draw_end(1, longest_ms);
                self.at(
                    end,
                    SimEvent::RequestQueued(AdminRequest::RemoteToken(resource, token_ms)),
                );
            }
            Fault::Retime(_) => {}
            Fault::BrokenConnection => {
                if let Some(id) = self.host(node).executor.as_ref().and_then(|one| one.link) {
                    self.end_at_gateway(id, false);
                }
            }
            Fault::ResourceCrash => self.crash_resource(node),
            Fault::FailingStop => self.fail_stops(node),
            Fault::ClockStep => self.step_clock(node),
            Fault::OrderlyStop => self.stop_remote(node),
            Fault::Move => {
                let to = self.any_node();
                self.client.enqueue(AdminRequest::Prefer(resource, to));
            }
            Fault::ClusterLoss => {
                let later_ms = self.random.between(2_000, 6_000);
                let until = self.draw_end(later_ms + 500, later_ms + 2_000);
                for node in self.ids() {
                    let after = if node == NodeId(1) { 0 } else { later_ms };
                    self.after(after, SimEvent::NextLoss { node, until });
                }
            }
            Fault::Disable => {
                let asked = self.any_node();
                // A disabled connection starts only to avoid a fencing.
                if self.setting.fencing == Fencing::Disabled {
                    self.causes.restrict_routers();
                }
                let enabled = |on| AdminRequest::Enabled(resource, on);
                self.change(asked, enabled(false), enabled(true));
            }
        }
    }

    fn crash_container(&mut self, guest: NodeId) {
        if let Some((host, container)) = self.host_of_guest(guest).zip(remotes::container_of(guest))
        {
            self.host(host).active.remove(container);
            self.follow_containers(host);
            self.record_fault_duration(self.setting.monitor_ms);
        }
    }

    /// Pauses the program of a remote node until `end`.
    pub(crate) fn pause_remote(&mut self, node: NodeId, end: u64) {
        if let Some(executor) = &mut self.host(node).executor {
            executor.frozen_until = executor.frozen_until.max(end);
        }
    }

    fn cut_remote(&mut self, remote: NodeId, from: &[NodeId]) -> Directions {
        let cuts: Directions = from.iter().map(|node| (*node, remote)).collect();
        cuts.iter().for_each(|(node, remote)| self.cut(*node, *remote));
        cuts
    }

    /// Decides which sides of a partition reach each remote node, and returns the new cuts. `side` is
    /// not larger than `rest`. With `is_unplugged`, it has lost its cable.
    pub(crate) fn place_remote(
        &mut self,
        side: &[NodeId],
        rest: &[NodeId],
        is_unplugged: bool,
    ) -> Directions {
        let choices = [(2, side), (2, &[][..]), (1, rest)];
        let mut cuts = Vec::new();
        for remote in self.setting.remote_nodes() {
            let without = if is_unplugged { side } else { self.random.weighted(&choices) };
            self.note(|| format!("  n{remote} is cut off from {without:?}"));
            // A last node cannot tell the loss of its own cable from that of the remote node.
            let is_last = self.hosts.iter().all(|(id, host)| without.contains(id) || !host.powered);
            if !without.is_empty() && (is_last || 2 * without.len() >= self.hosts.len()) {
                self.causes.mark_affected(remote);
            }
            cuts.extend(self.cut_remote(remote, without));
        }
        cuts
    }

    /// Has the operator switch a remote node off and confirm that, if no device can fence it. A
    /// connection that has failed and was stopped starts again only after the fencing.
    pub(crate) fn confirm_remote_off(&mut self, node: NodeId) {
        // Maintenance mode disarms the watchdog, and a promoted log may not know that it is armed.
        let lacks_watchdog = self.setting.fencing == Fencing::Watchdog
            && (!self.causes.lets_resources_stop() || self.operator.has_given_up);
        let cannot_fence = self.setting.fencing == Fencing::Failing || lacks_watchdog;
        if self.calm && cannot_fence && self.host(node).stays_off_until != u64::MAX {
            self.power_off(node, "the operator switches it off");
            let host = self.host(node);
            host.lost_with.clear();
            host.stays_off_until = u64::MAX;
            self.client.enqueue(AdminRequest::ConfirmOff(node));
        }
    }

    /// Has the operator clear a fatal failure of a connection, of the virtual machine or in the
    /// bundle. The cluster would otherwise run out of nodes for them.
    pub(crate) fn clean_up_remote_failure(&mut self, resource: &str) {
        let is_bundled =
            self.setting.bundle.is_some() && (resource == DB || bundle::is_part(resource));
        if is_bundled || resource == VM || remotes::named(resource).is_some() {
            let at = self.record_fault_duration(CLEANUP_MS);
            self.causes.note_fault();
            if !is_bundled {
                self.causes.restrict_routers();
            }
            self.at(at, SimEvent::RequestQueued(AdminRequest::Cleanup));
        }
    }
}

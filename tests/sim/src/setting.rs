//! The randomly chosen parameters of a simulated cluster: size, fencing, timing and fault rate.

use model::NodeId;

use crate::random::Random;
use crate::state::bundle::{self, REPLICAS};
use crate::state::remotes::{self, FAR, GUEST, INNER, REMOTES, VM};

/// The ids of all resources, apart from fence devices and connections. `first` and `second` form a
/// group. [`Setting::resources`] has those of one cluster.
pub const RESOURCES: [&str; 17] = [
    "a",
    "b",
    "first",
    "second",
    FAR[0],
    FAR[1],
    FAR[2],
    VM,
    INNER,
    FS,
    MACHINE,
    DB,
    ADDRESS,
    REPLICAS[0].container,
    REPLICAS[0].address,
    REPLICAS[1].container,
    REPLICAS[1].address,
];

/// The pairs of resources of which the first starts before the second, and stops after it.
pub const ORDERS: [(&str, &str); 6] = [
    ("a", "b"),
    ("first", "second"),
    (FS, MACHINE),
    (DB, ADDRESS),
    (REPLICAS[0].address, REPLICAS[0].container),
    (REPLICAS[1].address, REPLICAS[1].container),
];

/// A cloned file system.
pub const FS: &str = "fs";
/// A virtual machine that needs [`FS`] and migrates live.
pub const MACHINE: &str = "machine";
/// A database, which is either a promotable clone or the resource inside the bundle.
pub const DB: &str = "db";
/// The node attribute with the promotion score of [`DB`].
pub const SCORE: &str = "master-db";
/// The address of the promoted instance of [`DB`].
pub const ADDRESS: &str = "address";

/// Returns `true` for a resource that may be active on several nodes.
pub fn is_clone(id: &str) -> bool {
    matches!(id, FS | DB)
}

/// The settings of a cluster that has [`FS`], [`MACHINE`], [`DB`] and [`ADDRESS`].
#[derive(Clone, Copy, Debug)]
pub struct Services {
    /// The value of `notify` for the database.
    pub notifies: bool,
    /// A cluster property that makes operations wait, with its value.
    pub limit: (&'static str, &'static str),
}

impl Services {
    fn draw(chance: &mut Random) -> Option<Self> {
        let limit = chance.weighted(&[
            (2, ("migration-limit", "1")),
            (2, ("node-action-limit", "2")),
            (1, ("batch-limit", "3")),
        ]);
        chance.permille(350).then(|| Self { notifies: chance.permille(400), limit })
    }
}

/// The settings of a bundle with two replicas, in which [`DB`] runs.
#[derive(Clone, Copy, Debug)]
pub struct Bundle {
    pub is_promotable: bool,
    /// The value of `notify` for the database.
    pub notifies: bool,
    /// `true` if each replica has an address. Otherwise it listens on a port of its host.
    pub has_addresses: bool,
    /// `true` if the operator restarts the whole cluster in maintenance mode.
    pub restarts_cluster: bool,
}

impl Bundle {
    fn draw(chance: &mut Random, fencing: Fencing) -> Option<Self> {
        // A node that returns with resources may be quarantined for its unfencing, which stops them.
        let may_restart = !fencing.loses_only_power() && fencing != Fencing::Storage;
        let bundle = Self {
            is_promotable: chance.permille(600),
            notifies: chance.permille(300),
            has_addresses: chance.permille(400),
            restarts_cluster: chance.permille(500) && may_restart,
        };
        chance.permille(140).then_some(bundle)
    }
}

/// The hosts whose kernels have `release_recover`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kernels {
    Old,
    New,
    /// Only the nodes with an odd ID have it.
    Mixed,
}

/// The values of `no-quorum-policy` with their relative weights.
pub const POLICIES: [(u64, &str); 5] =
    [(10, "stop"), (4, "freeze"), (2, "demote"), (2, "ignore"), (2, "suicide")];

/// The resource whose stop takes up to [`Setting::slow_stop_ms`].
pub const SLOW_RESOURCE: &str = "b";

/// The token timeout, after which a silent peer counts as lost.
pub const TOKEN_MS: u64 = 1_000;

/// The highest loss of heartbeats on a node's only link, in thousandths.
pub const SINGLE_LINK_LOSS: u64 = 30;

/// The quorum rules of a cluster, and whether its size changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The default rules. A pair has `two_node`, unless watchdogs need the tie breaker.
    Plain,
    /// Two or four nodes with `auto_tie_breaker`.
    TieBreaker,
    /// `last_man_standing`, sometimes with `auto_tie_breaker`.
    LastManStanding,
    /// The cluster grows from one node to five and shrinks back.
    Growing,
    /// A quorum device with the algorithm `ffsplit`.
    Ffsplit,
    /// A quorum device with the algorithm `lms`.
    Lms,
    /// Two or four nodes and an arbitrator.
    Arbitrator,
}

/// The kinds of cluster with their command-line names and relative weights.
pub const KINDS: [(&str, u64, Kind); 7] = [
    ("plain", 10, Kind::Plain),
    ("tie-breaker", 3, Kind::TieBreaker),
    ("last-man-standing", 2, Kind::LastManStanding),
    ("growing", 2, Kind::Growing),
    ("ffsplit", 4, Kind::Ffsplit),
    ("lms", 3, Kind::Lms),
    ("arbitrator", 2, Kind::Arbitrator),
];

/// The node whose half wins an even split.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TieBreaker {
    Lowest,
    Highest,
    Node(NodeId),
}

/// The fencing setup of a cluster. It determines which faults the cluster can survive safely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fencing {
    /// `stonith-enabled=false`. Only a power loss is safe, so nodes fail in no other way unless
    /// [`Setting::splits_unfenced`] is set.
    Disabled,
    /// Every attempt fails, so the resources of a lost node start nowhere else.
    Failing,
    /// One device switches the power.
    Power,
    /// Level 1 is an unreliable device. Level 2 has one device for each of two power supplies.
    Levels,
    /// Two devices are configured. The first reports success but switches a host outside the
    /// cluster. The second switches the correct host's power.
    WrongOutlet,
    /// The device cuts a node off from the shared storage and leaves it running (`provides=unfencing`).
    Storage,
    /// sbd with a watchdog only.
    Watchdog,
    /// sbd with a shared disk, and a fence device that writes reset messages to that disk.
    SbdDisk,
}

/// The fencing setups with their command-line names and relative weights.
pub const FENCINGS: [(&str, u64, Fencing); 8] = [
    ("no-fencing", 2, Fencing::Disabled),
    ("failing", 2, Fencing::Failing),
    ("power", 5, Fencing::Power),
    ("levels", 2, Fencing::Levels),
    ("wrong-outlet", 1, Fencing::WrongOutlet),
    ("storage", 4, Fencing::Storage),
    ("watchdog", 3, Fencing::Watchdog),
    ("sbd-disk", 2, Fencing::SbdDisk),
];

impl Fencing {
    /// Returns `true` if a node can be fenced.
    pub fn works(self) -> bool {
        !matches!(self, Self::Disabled | Self::Failing)
    }

    /// Returns `true` if each host runs sbd.
    pub fn has_sbd(self) -> bool {
        matches!(self, Self::Watchdog | Self::SbdDisk)
    }

    /// Returns `true` if the nodes may fail only by losing power. Any other node failure would be
    /// unsafe, because this kind of fencing cannot stop an unresponsive node.
    pub fn loses_only_power(self) -> bool {
        matches!(self, Self::Disabled | Self::WrongOutlet)
    }
}

/// The settings of a quorum device, apart from its algorithm.
#[derive(Clone, Copy, Debug)]
pub struct QuorumDevice {
    pub tie_breaker: TieBreaker,
    pub keeps_active_partition: bool,
    /// The `mode` of the heuristics.
    pub heuristics: &'static str,
    /// The value of `timeout`, if set.
    pub timeout_ms: Option<u64>,
}

impl QuorumDevice {
    fn draw(chance: &mut Random, tie_breaker: TieBreaker) -> Self {
        Self {
            tie_breaker,
            keeps_active_partition: chance.permille(800),
            heuristics: chance.weighted(&[(2, "off"), (1, "on"), (1, "sync")]),
            timeout_ms: chance.weighted(&[(4, None), (1, Some(2_000)), (1, Some(5_000))]),
        }
    }
}

/// The timing of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Each simulation step injects a fault with a probability of `permille` thousandths.
    Random { permille: u64 },
    /// A fault is injected each time the cluster has recovered from the previous one. A recovery is
    /// interrupted only by a second fault that is deliberately timed to a point such as an
    /// election.
    Episodes,
}

/// The parameters of a simulated cluster.
#[derive(Clone, Debug)]
pub struct Setting {
    pub kind: Kind,
    /// The initial number of nodes, from 1 to 5.
    pub nodes: u32,
    pub auto_tie_breaker: Option<TieBreaker>,
    pub device: Option<QuorumDevice>,
    pub arbitrator: Option<NodeId>,
    /// The number of heartbeat links per node.
    pub links: u32,
    pub fencing: Fencing,
    pub pace: Pace,
    pub no_quorum_policy: &'static str,
    /// `true` for a `two_node` pair with `wait_for_all: 0`.
    pub starts_alone: bool,
    /// `true` if pcsd has a network of its own, which no cut affects. Only clusters whose booted
    /// nodes may fence without the others have one.
    pub has_pcsd_network: bool,
    /// The time after which the operator types what the status advises, even though the missing nodes
    /// may return. With `None`, the operator waits for them.
    pub advice_after_ms: Option<u64>,
    /// `true` if some hosts stay off after the faults, until the others serve without them.
    pub loses_hosts: bool,
    /// `true` if the network splits although fencing is disabled.
    pub splits_unfenced: bool,
    /// The probability that a heartbeat is lost, in thousandths.
    pub loss: u64,
    /// The probability that a heartbeat is duplicated, in thousandths.
    pub doubled: u64,
    /// The maximum delay of a heartbeat. A delay above the heartbeat interval reorders heartbeats.
    pub delay_ms: u64,
    /// The maximum duration of a normal disk write.
    pub write_ms: u64,
    /// The maximum time from the start of a fence agent until its device acts.
    pub device_ms: u64,
    /// The value of `pcmk_delay_max`. Separated nodes may reconnect during this delay.
    pub fence_delay_ms: u64,
    /// The interval of all monitors.
    pub monitor_ms: u64,
    /// The maximum duration of a stop of [`SLOW_RESOURCE`].
    pub slow_stop_ms: u64,
    /// `true` if resource agents, fence agents and the scheduler also fail at random.
    pub random_failures: bool,
    /// `true` if no fault begins or ends while a partition with quorum waits for a DC. Otherwise
    /// the return of the missing nodes would hide that the partition cannot elect one.
    pub awaits_dc: bool,
    /// `true` if a resource depends on a ticket.
    pub has_ticket: bool,
    /// The number of lockspaces that programs join and leave.
    pub lockspaces: usize,
    pub kernels: Kernels,
    pub has_remote: bool,
    /// The number of remote nodes beside the first one.
    pub more_remotes: usize,
    /// The value of `remote-token` on the connections of the remote nodes.
    pub remote_token_ms: Option<u64>,
    /// `true` if the remote nodes of a `two_node` pair have watchdogs, although a device fences.
    pub guards_remotes: bool,
    pub has_guest: bool,
    pub bundle: Option<Bundle>,
    /// The remote node or guest node that the resource under the ticket prefers.
    pub ticket_home: Option<NodeId>,
    pub services: Option<Services>,
}

impl Setting {
    /// Generates random cluster parameters.
    pub fn draw(chance: &mut Random) -> Self {
        let kind = chance.weighted(&KINDS.map(|(_, weight, kind)| (weight, kind)));
        let nodes = match kind {
            Kind::Plain => chance.weighted(&[(6, 2), (9, 3), (2, 4), (3, 5)]),
            Kind::TieBreaker => chance.weighted(&[(1, 2), (3, 4)]),
            Kind::LastManStanding => chance.weighted(&[(1, 2), (1, 3), (4, 4), (2, 5)]),
            Kind::Growing => 1,
            Kind::Ffsplit => chance.weighted(&[(1, 2), (1, 4)]),
            Kind::Lms => chance.weighted(&[(3, 2), (1, 3), (3, 4), (1, 5)]),
            Kind::Arbitrator => chance.weighted(&[(3, 3), (1, 5)]),
        };
        let fencing = chance.weighted(&FENCINGS.map(|(_, weight, fencing)| (weight, fencing)));
        let has_device = matches!(kind, Kind::Ffsplit | Kind::Lms);
        // A device matters most to a cluster that has nothing but watchdogs.
        let fencing = if has_device && chance.permille(200) { Fencing::Watchdog } else { fencing };
        let named = TieBreaker::Node(NodeId(chance.node_number(nodes)));
        let tie_breaker =
            chance.weighted(&[(2, TieBreaker::Lowest), (1, TieBreaker::Highest), (1, named)]);
        // Enable the tie breaker as `pcs stonith sbd enable` does.
        let needs_tie_breaker =
            fencing == Fencing::Watchdog && (nodes.is_multiple_of(2) || kind == Kind::Growing);
        let auto_tie_breaker = match kind {
            Kind::TieBreaker => Some(tie_breaker),
            Kind::LastManStanding if chance.permille(500) => Some(tie_breaker),
            _ if has_device => None,
            _ => needs_tie_breaker.then_some(TieBreaker::Lowest),
        };
        // A node is added or removed only when all nodes are online, which frequent faults prevent.
        let pace = chance.weighted(&[
            (if kind == Kind::Growing { 0 } else { 3 }, Pace::Random { permille: 55 }),
            (2, Pace::Random { permille: 15 }),
            (5, Pace::Episodes),
        ]);
        let links = chance.weighted(&[(3, 1), (1, 2)]);
        let (remote, guest) = Random::new(!chance.clone().number()).weighted(&[
            (15, (false, false)),
            (2, (true, false)),
            (1, (false, true)),
            (2, (true, true)),
        ]);
        let is_fixed = kind != Kind::Growing && fencing != Fencing::WrongOutlet;
        let is_two_node = nodes == 2 && auto_tie_breaker.is_none() && !has_device;
        let setting = Self {
            kind,
            nodes,
            auto_tie_breaker,
            device: has_device.then(|| QuorumDevice::draw(chance, tie_breaker)),
            arbitrator: (kind == Kind::Arbitrator).then(|| NodeId(chance.node_number(nodes))),
            links,
            fencing,
            pace,
            no_quorum_policy: chance.weighted(&POLICIES),
            starts_alone: is_two_node && chance.permille(250),
            has_pcsd_network: false,
            advice_after_ms: (kind != Kind::Growing && chance.permille(300))
                .then(|| chance.between(1_000, 6_000)),
            loses_hosts: kind != Kind::Growing && chance.permille(250),
            splits_unfenced: fencing == Fencing::Disabled
                && is_fixed
                && !remote
                && !guest
                && chance.permille(500),
            // Keep the loss low enough that it never causes a token timeout by itself.
            loss: chance.below(if links == 1 { SINGLE_LINK_LOSS } else { 120 }),
            doubled: chance.below(60),
            delay_ms: chance.between(1, 150),
            write_ms: chance.between(1, 30),
            device_ms: chance.weighted(&[(2, 300), (2, 1_500), (1, 5_000)]),
            fence_delay_ms: chance.weighted(&[(4, 0), (1, 1_000), (1, 5_000)]),
            monitor_ms: chance.weighted(&[(1, 1_000), (1, 2_000)]),
            slow_stop_ms: chance.weighted(&[(2, 700), (1, 8_000)]),
            random_failures: chance.permille(if pace == Pace::Episodes { 200 } else { 700 }),
            awaits_dc: chance.permille(400),
            has_ticket: kind != Kind::Growing && chance.permille(150),
            // Leave the generator unchanged, so that seeds without lockspaces keep their course.
            lockspaces: Random::new(chance.clone().number()).weighted(&[(14, 0), (3, 2), (3, 3)]),
            kernels: Kernels::Old,
            has_remote: remote && is_fixed,
            more_remotes: 0,
            remote_token_ms: None,
            guards_remotes: false,
            has_guest: guest && is_fixed,
            bundle: None,
            ticket_home: None,
            services: Services::draw(&mut Random::new(chance.clone().number() ^ 1))
                .filter(|_| is_fixed && !remote && !guest),
        };
        let has_pcsd_network = (setting.starts_alone || setting.ignores_quorum())
            && fencing != Fencing::Disabled
            && Random::new(chance.clone().number() ^ 2).permille(600);
        // A withdrawal among mixed kernels ends only with a fencing, which can come after the faults.
        let may_mix = fencing == Fencing::Power
            && nodes > 2
            && !setting.loses_hosts
            && !setting.may_promote();
        let kernels = Random::new(chance.clone().number() ^ 3).weighted(&[
            (1, Kernels::Old),
            (3, Kernels::New),
            (if may_mix { 4 } else { 0 }, Kernels::Mixed),
        ]);
        let setting = Self { has_pcsd_network, kernels, ..setting };
        if is_fixed {
            setting
                .extend_remotes(&mut Random::new(chance.clone().number() ^ 4))
                .time_remotes(&mut Random::new(chance.clone().number() ^ 5), is_two_node)
        } else {
            setting
        }
    }

    /// Returns `true` if the kernel of `node` has `release_recover`.
    pub fn has_new_kernel(&self, node: NodeId) -> bool {
        match self.kernels {
            Kernels::Old => false,
            Kernels::New => true,
            Kernels::Mixed => !node.0.is_multiple_of(2),
        }
    }

    /// Sometimes adds further remote nodes, a ticket for a resource on one of them, or a bundle.
    fn extend_remotes(mut self, chance: &mut Random) -> Self {
        let more_remotes = chance.weighted(&[(3, 0), (1, 1), (1, 2)]);
        self.more_remotes = if self.has_remote { more_remotes } else { 0 };
        let homes = self.remote_hosts();
        self.ticket_home = chance.pick(&homes).copied().filter(|_| chance.permille(300));
        self.has_ticket |= self.ticket_home.is_some();
        // Only one copy of each container is simulated, and a split without fencing makes two.
        self.bundle = Bundle::draw(chance, self.fencing)
            .filter(|_| self.services.is_none() && !self.splits_unfenced);
        if self.bundle.is_some_and(|bundle| bundle.restarts_cluster) {
            // The restart needs a steady cluster, and a lock holder that leaves is fenced.
            (self.pace, self.random_failures, self.lockspaces) = (Pace::Episodes, false, 0);
        }
        self
    }

    /// Sometimes gives the remote nodes a `remote-token`, or watchdogs that a fencing can outlast.
    fn time_remotes(mut self, chance: &mut Random, is_two_node: bool) -> Self {
        let token_ms = chance.weighted(&[(4, None), (1, Some(3_000)), (1, Some(14_000))]);
        self.remote_token_ms = token_ms.filter(|_| self.has_remote);
        self.guards_remotes = self.has_remote
            && is_two_node
            && self.fencing == Fencing::Power
            && chance.permille(700);
        if self.guards_remotes {
            // A lease and the watchdog's timeout last 10 s, and `stonith-timeout` is 12 s.
            (self.device_ms, self.fence_delay_ms) = (11_000, 5_000);
        }
        self
    }

    /// Returns the remote nodes, without the guests.
    pub fn remote_nodes(&self) -> Vec<NodeId> {
        let count = if self.has_remote { 1 + self.more_remotes } else { 0 };
        REMOTES.into_iter().take(count).collect()
    }

    /// Returns the remote nodes, the guest node and the replicas.
    pub fn remote_hosts(&self) -> Vec<NodeId> {
        let mut hosts = self.remote_nodes();
        hosts.extend(self.has_guest.then_some(GUEST));
        hosts.extend(self.bundle.iter().flat_map(|_| REPLICAS.map(|replica| replica.host)));
        hosts
    }

    /// Returns the resources that must run exactly once, apart from the parts of the bundle.
    pub fn resources(&self) -> Vec<&'static str> {
        let far = &FAR[..self.remote_nodes().len()];
        let exists = |id: &&'static str| match *id {
            VM | INNER => self.has_guest,
            MACHINE | ADDRESS => self.services.is_some(),
            FS | DB => false,
            _ if FAR.contains(id) => far.contains(id),
            _ => !bundle::is_part(id),
        };
        RESOURCES.into_iter().filter(exists).collect()
    }

    pub fn ignores_quorum(&self) -> bool {
        self.no_quorum_policy == "ignore"
    }

    /// Returns `true` if a copy of the log may be promoted during the faults.
    pub fn may_promote(&self) -> bool {
        self.starts_alone || self.advice_after_ms.is_some()
    }

    /// Returns `true` if sbd runs on `node`.
    pub fn has_sbd(&self, node: NodeId) -> bool {
        (self.fencing.has_sbd() && self.arbitrator != Some(node) && !remotes::is_guest(node))
            || self.is_guarded_remote(node)
    }

    /// Returns `true` for a remote node that has a watchdog although the cluster nodes have none.
    pub fn is_guarded_remote(&self, node: NodeId) -> bool {
        self.guards_remotes && REMOTES.contains(&node)
    }
}

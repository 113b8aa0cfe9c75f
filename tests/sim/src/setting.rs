//! The randomly chosen parameters of a simulated cluster: size, fencing, timing and fault rate.

use std::collections::BTreeMap;

use membership::core::GroupConf;
use model::{NodeId, NodeName};

use crate::random::Random;

/// The resource ids. `first` and `second` form a group.
pub const RESOURCES: [&str; 4] = ["a", "b", "first", "second"];

/// The resource whose stop takes up to [`Setting::slow_stop_ms`].
pub const SLOW_RESOURCE: &str = "b";

/// The token timeout, after which a silent peer counts as lost.
pub const TOKEN_MS: u64 = 1_000;

/// The fencing setup of a cluster. It determines which faults the cluster can survive safely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fencing {
    /// `stonith-enabled=false`. Nodes fail only by power loss, because no other node failure is
    /// safe without fencing.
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
    /// The number of nodes, from 2 to 5.
    pub nodes: u32,
    /// The number of heartbeat links per node.
    pub links: u32,
    pub fencing: Fencing,
    pub pace: Pace,
    pub no_quorum_policy: &'static str,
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
}

impl Setting {
    /// Generates random cluster parameters.
    pub fn draw(chance: &mut Random) -> Self {
        let nodes = chance.weighted(&[(6, 2), (9, 3), (2, 4), (3, 5)]);
        let fencing = chance.weighted(&[
            (2, Fencing::Disabled),
            (2, Fencing::Failing),
            (5, Fencing::Power),
            (2, Fencing::Levels),
            (1, Fencing::WrongOutlet),
            (4, Fencing::Storage),
            (2, Fencing::Watchdog),
            (2, Fencing::SbdDisk),
        ]);
        let pace = chance.weighted(&[
            (3, Pace::Random { permille: 55 }),
            (2, Pace::Random { permille: 15 }),
            (5, Pace::Episodes),
        ]);
        let links = chance.weighted(&[(3, 1), (1, 2)]);
        Self {
            nodes,
            links,
            fencing,
            pace,
            no_quorum_policy: chance.weighted(&[(7, "stop"), (3, "freeze")]),
            // Keep the loss low enough that it never causes a token timeout by itself.
            loss: chance.below(if links == 1 { 30 } else { 120 }),
            doubled: chance.below(60),
            delay_ms: chance.between(1, 150),
            write_ms: chance.between(1, 30),
            device_ms: chance.weighted(&[(2, 300), (2, 1_500), (1, 5_000)]),
            fence_delay_ms: chance.weighted(&[(4, 0), (1, 1_000), (1, 5_000)]),
            monitor_ms: chance.weighted(&[(1, 1_000), (1, 2_000)]),
            slow_stop_ms: chance.weighted(&[(2, 700), (1, 8_000)]),
            random_failures: chance.permille(if pace == Pace::Episodes { 200 } else { 700 }),
        }
    }

    /// Returns the nodes' names.
    pub fn nodelist(&self) -> BTreeMap<NodeId, NodeName> {
        (1..=self.nodes).map(|id| (NodeId(id), NodeName::from(format!("n{id}")))).collect()
    }

    /// Returns `true` for `two_node` mode, in which each node has quorum alone.
    pub fn is_two_node(&self) -> bool {
        self.nodes == 2 && self.fencing != Fencing::Watchdog
    }

    /// Returns the membership settings, parsed from a generated `corosync.conf`.
    ///
    /// # Panics
    /// Panics if the generated file is invalid.
    #[allow(clippy::expect_used, reason = "the text is a constant of this file")]
    pub fn group_conf(&self) -> GroupConf {
        let two_node = u32::from(self.is_two_node());
        // Enable the tie breaker as `pcs stonith sbd enable` does.
        let tie_breaker =
            u32::from(self.fencing == Fencing::Watchdog && self.nodes.is_multiple_of(2));
        let node = |id| {
            let address = |link| format!(" ring{link}_addr: 10.0.{link}.{id}\n");
            let addresses: String = (0..self.links).map(address).collect();
            format!("node {{\n name: n{id}\n nodeid: {id}\n{addresses}}}\n")
        };
        let nodes: String = (1..=self.nodes).map(node).collect();
        let text = format!(
            "totem {{\n version: 2\n cluster_name: sim\n transport: knet\n token: {TOKEN_MS}\n}}\n\
             nodelist {{\n{nodes}}}\n\
             quorum {{\n provider: corosync_votequorum\n two_node: {two_node}\n \
             auto_tie_breaker: {tie_breaker}\n}}\n"
        );
        let conf = corosync_conf::load(&text, "corosync.conf").expect("a corosync.conf");
        GroupConf::new(&conf, TOKEN_MS, NodeId(1), &"host".into())
    }
}

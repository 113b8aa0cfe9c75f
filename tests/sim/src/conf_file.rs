//! The `corosync.conf` of a simulated host.

use std::collections::{BTreeMap, BTreeSet};

use corosync_conf::Conf;
use model::{NodeId, NodeName};

use crate::setting::{Kind, QuorumDevice, Setting, TOKEN_MS, TieBreaker};

/// The value of `last_man_standing_window`.
const LAST_MAN_STANDING_MS: u64 = 2_000;

/// The part of `corosync.conf` that changes during a simulation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConfFile {
    pub(crate) nodes: BTreeSet<NodeId>,
    /// The value of `config_version`.
    pub(crate) version: u64,
}

impl ConfFile {
    /// Returns the file that `pcs cluster setup` writes.
    pub(crate) fn initial(setting: &Setting) -> Self {
        Self { nodes: (1..=setting.nodes).map(NodeId).collect(), version: 1 }
    }

    pub(crate) fn names(&self) -> BTreeMap<NodeId, NodeName> {
        self.nodes.iter().map(|id| (*id, NodeName::from(format!("n{id}")))).collect()
    }

    /// Returns `true` for `two_node` mode, in which each node has quorum alone.
    pub(crate) fn is_two_node(&self, setting: &Setting) -> bool {
        self.nodes.len() == 2 && setting.auto_tie_breaker.is_none() && setting.device.is_none()
    }

    /// Generates the text of the file and parses it.
    #[allow(clippy::expect_used, reason = "the text is a constant of this file")]
    pub(crate) fn parse(&self, setting: &Setting) -> Conf {
        let node = |id: &NodeId| {
            let address = |link| format!(" ring{link}_addr: 10.0.{link}.{id}\n");
            let addresses: String = (0..setting.links).map(address).collect();
            let role = if setting.arbitrator == Some(*id) { " arbitrator: yes\n" } else { "" };
            format!("node {{\n name: n{id}\n nodeid: {id}\n{role}{addresses}}}\n")
        };
        let text = format!(
            "totem {{\n version: 2\n cluster_name: sim\n config_version: {}\n transport: knet\n \
             token: {TOKEN_MS}\n}}\nnodelist {{\n{}}}\n\
             quorum {{\n provider: corosync_votequorum\n{}}}\n",
            self.version,
            self.nodes.iter().map(node).collect::<String>(),
            self.quorum_options(setting)
        );
        let conf = corosync_conf::load(&text, "corosync.conf").expect("a corosync.conf");
        assert_eq!(conf.quorum.device.as_ref().and_then(|device| device.error.as_ref()), None);
        conf
    }

    fn quorum_options(&self, setting: &Setting) -> String {
        let mut options = format!(" two_node: {}\n", u32::from(self.is_two_node(setting)));
        if let Some(node) = setting.auto_tie_breaker.map(tie_breaker) {
            options += &format!(" auto_tie_breaker: 1\n auto_tie_breaker_node: {node}\n");
        }
        if setting.starts_alone {
            options += " wait_for_all: 0\n";
        }
        if setting.kind == Kind::LastManStanding {
            options += &format!(
                " last_man_standing: 1\n last_man_standing_window: {LAST_MAN_STANDING_MS}\n"
            );
        }
        options.extend(setting.device.map(|device| device_section(setting.kind, device)));
        options
    }
}

fn device_section(kind: Kind, device: QuorumDevice) -> String {
    let (algorithm, votes) =
        if kind == Kind::Lms { ("lms", "") } else { ("ffsplit", "votes: 1\n") };
    let timeout = device.timeout_ms.map(|ms| format!("timeout: {ms}\n")).unwrap_or_default();
    format!(
        "device {{\n model: net\n{votes}{timeout}net {{\n host: qnetd\n tls: off\n \
         algorithm: {algorithm}\n tie_breaker: {}\n keep_active_partition_tie_breaker: {}\n}}\n\
         heuristics {{\n mode: {}\n interval: 3000\n exec_ping: /bin/ping\n}}\n}}\n",
        tie_breaker(device.tie_breaker),
        if device.keeps_active_partition { "on" } else { "off" },
        device.heuristics
    )
}

fn tie_breaker(tie_breaker: TieBreaker) -> String {
    match tie_breaker {
        TieBreaker::Lowest => "lowest".to_owned(),
        TieBreaker::Highest => "highest".to_owned(),
        TieBreaker::Node(id) => id.to_string(),
    }
}

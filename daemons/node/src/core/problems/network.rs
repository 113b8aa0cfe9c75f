//! The problems of heartbeats, links and connections.

use membership::core::{FaultySide, Unreadable, Warning};
use model::NodeId;
use model::group::LinkId;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use super::wording::{critical, list, node_warning};
use crate::core::host_facts::{HostFacts, LinkFault, Links};
use crate::core::node_core::NodeCore;
use crate::core::state::Condition;

/// The time for which a member must be unreachable before a problem is shown, in milliseconds. A
/// restarting member is reachable within a second.
const CONNECTION_DELAY_MS: u64 = 5_000;

/// The time for which a link must be down before a problem is shown, in milliseconds. The delay is
/// needed because a node's links do not all come up or go down at the same moment when the node
/// joins or is lost.
const LINK_DELAY_MS: u64 = 2_000;

const OPEN_PORT: &str = "Open the cluster's port in the firewall, by default 5405, for TCP and UDP";

impl NodeCore {
    pub(super) fn network_conditions(&self, facts: &HostFacts) -> Vec<Condition> {
        // Omit a corosync.conf mismatch here. It is reported once for the whole partition, with
        // more details.
        let mut warnings = facts.membership_warnings.clone();
        warnings.retain(|warning| !matches!(warning, Warning::ConfDiffers { .. }));
        let mut all = self.membership_problems(&warnings);
        if self.peers.withdrawal.is_withdrawn() {
            let message = "this node cannot exchange messages with the others, and sends no \
                           heartbeats so that it is fenced";
            let me = self.name_of(self.settings.me);
            all.push(critical(blocked(&me, message, "Look for a firewall that drops TCP")));
        }
        let is_connected = |node: &NodeId| self.peers.connected().contains(node);
        all.extend(self.peers.pings.late_peers().map(|node| {
            let name = self.name_of(node);
            let message = format!(
                "{name} sends heartbeats but does not respond, so the state of its resources is unknown"
            );
            critical(blocked(&name, &message, "Look for a firewall or a wrong MTU"))
        }));
        let mut all: Vec<Condition> = all.into_iter().map(Condition::from).collect();
        all.extend(self.others().into_iter().filter(|node| !is_connected(node)).map(|node| {
            let name = self.name_of(node);
            let message =
                format!("heartbeats of {name} arrive, but no connection to {name} can be made");
            Condition {
                problem: blocked(&name, &message, OPEN_PORT),
                delay_ms: CONNECTION_DELAY_MS,
            }
        }));
        all.extend(facts.links.faults(self.settings.me).into_iter().map(|(link, fault)| {
            Condition {
                problem: self.link_problem(&facts.links, link, fault),
                delay_ms: LINK_DELAY_MS,
            }
        }));
        all
    }

    fn link_problem(&self, links: &Links, link: LinkId, fault: LinkFault) -> Problem {
        let end = |node: NodeId| match links.address(node, link) {
            Some(address) => format!("{} ({address})", self.name_of(node)),
            None => self.name_of(node),
        };
        let (subject, location) = match fault {
            LinkFault::At(node) => (Subject::Node(self.name_of(node)), format!("of {}", end(node))),
            LinkFault::Towards(peer) => {
                let me = self.settings.me;
                (
                    Subject::Cluster,
                    format!("between {} and {}", end(me.min(peer)), end(me.max(peer))),
                )
            }
        };
        let message = format!("link {link} {location} is down; heartbeats use another link");
        let remedy = Remedy::run(
            "Check its cable, switch and interface. To see all links",
            ["corosync-cfgtool", "-s"],
        );
        Problem::new(ProblemKind::LinkDown, Severity::Warning, subject, message).with_remedy(remedy)
    }

    /// Converts the warnings of the membership layer to problems for `pcs status`.
    pub fn membership_problems(&self, warnings: &[Warning]) -> Vec<Problem> {
        let me = self.name_of(self.settings.me);
        let own = |kind, message: String, advice: &str| {
            node_warning(kind, &me, message).with_remedy(Remedy::manual(advice))
        };
        let nodelist = |message, advice: &str| own(ProblemKind::NodelistMismatch, message, advice);
        let mut all = Vec::new();
        for warning in warnings {
            match warning {
                Warning::OwnPause { ms, token_ms } => all.push(own(
                    ProblemKind::NodeStalled,
                    format!("this node stood still for {ms} ms, with a token of {token_ms} ms"),
                    "Give it CPU or real-time scheduling, or raise token in corosync.conf",
                )),
                Warning::ControllerHung { ms } => all.push(node_warning(
                    ProblemKind::NodeStalled,
                    &me,
                    format!("the node daemon hung for {ms} ms, so its heartbeats were stopped"),
                )),
                Warning::LinkUnusable { reason } => {
                    all.push(node_warning(ProblemKind::LinkDown, &me, format!("{me}: {reason}")));
                }
                Warning::ConfDiffers { node, theirs, ours } => all.push(node_warning(
                    ProblemKind::CorosyncConfMismatch,
                    node,
                    format!(
                        "corosync.conf differs between {node} (config_version {theirs}) and {me} \
                         (config_version {ours})"
                    ),
                )),
                Warning::QuorumOutdated { by } => all.push(own(
                    ProblemKind::CorosyncConfMismatch,
                    format!(
                        "this node has older quorum settings than {by}, so it gets \
                         no quorum by its own quorum device, tie breaker or two_node"
                    ),
                    &format!("On {by}, run 'pcs cluster sync', then 'pcs cluster reload corosync'"),
                )),
                Warning::NotInNodelist { node } => all.push(nodelist(
                    format!(
                        "a node with nodeid {node} sends heartbeats with this cluster's key but is \
                         not in corosync.conf"
                    ),
                    "Add it with 'pcs cluster node add', or destroy its cluster",
                )),
                Warning::SelfNotInNodelist => all.push(nodelist(
                    "corosync.conf does not list this node any more".to_owned(),
                    "Run 'pcs cluster destroy' here, or add it again with 'pcs cluster node add'",
                )),
                Warning::Removed { by } => all.push(nodelist(
                    format!(
                        "this node was removed from the cluster: the newer corosync.conf of {by} \
                         does not list it"
                    ),
                    &format!(
                        "Run 'pcs cluster destroy' here. To add it again, then run 'pcs cluster \
                         node add' on {by}"
                    ),
                )),
                Warning::SameNodeId { node } => all.push(critical(nodelist(
                    format!("another machine uses this node's nodeid {node}"),
                    "Give each node its own nodeid in corosync.conf",
                ))),
                Warning::Unreadable { node, why, fault, .. } => {
                    all.extend(self.mismatch(warnings, node, *why, *fault));
                }
                Warning::Unheard { by } => all.extend(by.iter().map(|name| {
                    let message = format!(
                        "heartbeats of {name} arrive here, but {name} cannot hear this node: \
                         something drops the packets, such as a firewall on {name}"
                    );
                    blocked(name, &message, OPEN_PORT)
                })),
                Warning::NotAllConnected { left_out } => all.extend(left_out.iter().map(|name| {
                    let message =
                        format!("{name} reaches this node but not all members, so it cannot join");
                    node_warning(ProblemKind::PartialConnectivity, name, message)
                        .with_remedy(Remedy::manual("Check the network between them"))
                })),
            }
        }
        all
    }

    /// Describes why the packets of `peer` cannot be read. All nodes produce the same wording.
    fn mismatch(
        &self,
        warnings: &[Warning],
        peer: &str,
        why: Unreadable,
        fault: FaultySide,
    ) -> Option<Problem> {
        let me = self.name_of(self.settings.me);
        let members: Vec<String> = self.view.members.keys().map(|id| self.name_of(*id)).collect();
        if members.iter().any(|member| member == peer) {
            // Report nothing if `peer` is a member. Its packets can be read, so the unreadable ones
            // come from another sender.
            return None;
        }
        let (odd, mut others) = match fault {
            FaultySide::Remote if !members.is_empty() => (peer, members),
            FaultySide::Local => {
                let is_unreadable = |name: &String| {
                    warnings.iter().any(|warning| {
                        matches!(warning, Warning::Unreadable { node, why: cause, .. } if node == name && *cause == why)
                    })
                };
                let names = self.settings.nodelist.values().map(ToString::to_string);
                (me.as_str(), names.filter(is_unreadable).collect())
            }
            FaultySide::Remote | FaultySide::Unknown => (peer, Vec::new()),
        };
        let source = others.first().cloned();
        let (from, to) = match &source {
            Some(source) => (source.as_str(), odd),
            None => ("the node that is right", "the other node"),
        };
        let restart = format!("then restart the cluster on {to}");
        let (kind, setting, advice) = match why {
            Unreadable::WrongKey => (
                ProblemKind::KeyMismatch,
                "cluster key",
                format!("Copy /etc/corosync/authkey from {from} to {to}, {restart}"),
            ),
            Unreadable::OtherCluster => (
                ProblemKind::ClusterNameMismatch,
                "cluster_name",
                format!("Copy /etc/corosync/corosync.conf from {from} to {to}, {restart}"),
            ),
            Unreadable::OtherVersion => (
                ProblemKind::VersionMismatch,
                "heartbeat format",
                "Install the same version of Systole on all nodes".to_owned(),
            ),
        };
        if others.is_empty() {
            others.push(me.clone());
        }
        let message =
            format!("{odd} has a different {setting} than {}, so it cannot join", list(others));
        Some(node_warning(kind, odd, message).with_remedy(Remedy::manual(advice)))
    }
}

fn blocked(node: &str, message: &str, advice: &str) -> Problem {
    node_warning(ProblemKind::TrafficBlocked, node, message).with_remedy(Remedy::manual(advice))
}

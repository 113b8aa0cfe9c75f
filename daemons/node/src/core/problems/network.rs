//! The problems of heartbeats, links and connections.

use membership::core::{FaultySide, Unreadable, Warning};
use model::NodeId;
use model::group::LinkId;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::wording::{critical, node_warning};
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
            let message = text!(
                "{name} sends heartbeats but does not respond, so the state of its resources is \
                 unknown",
                name = Text::node(&name)
            );
            critical(blocked(&name, message, "Look for a firewall or a wrong MTU"))
        }));
        let mut all: Vec<Condition> = all.into_iter().map(Condition::from).collect();
        all.extend(self.others().into_iter().filter(|node| !is_connected(node)).map(|node| {
            let name = self.name_of(node);
            let message = text!(
                "heartbeats of {name} arrive, but no connection to {name} can be made",
                name = Text::node(&name)
            );
            Condition { problem: blocked(&name, message, OPEN_PORT), delay_ms: CONNECTION_DELAY_MS }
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
            Some(address) => text!(
                "{name} ({address})",
                name = Text::node(self.name_of(node)),
                address = Text::quote(address)
            ),
            None => Text::node(self.name_of(node)),
        };
        let (subject, location) = match fault {
            LinkFault::At(node) => {
                (Subject::Node(self.name_of(node)), text!("of {end}", end = end(node)))
            }
            LinkFault::Towards(peer) => {
                let me = self.settings.me;
                (
                    Subject::Cluster,
                    text!(
                        "between {one} and {other}",
                        one = end(me.min(peer)),
                        other = end(me.max(peer))
                    ),
                )
            }
        };
        let message = text!(
            "link {link} {location} is down; heartbeats use another link",
            link = Text::quote(link),
            location
        );
        let remedy = Remedy::run(
            "Check its cable, switch and interface. To see all links",
            ["corosync-cfgtool", "-s"],
        );
        Problem::new(ProblemKind::LinkDown, Severity::Warning, subject, message).with_remedy(remedy)
    }

    /// Converts the warnings of the membership layer to problems for `pcs status`.
    pub fn membership_problems(&self, warnings: &[Warning]) -> Vec<Problem> {
        let me = self.name_of(self.settings.me);
        let own = |kind, message: Text, advice: &str| {
            node_warning(kind, &me, message).with_remedy(Remedy::manual(advice))
        };
        let nodelist = |message, advice: &str| own(ProblemKind::NodelistMismatch, message, advice);
        let mut all = Vec::new();
        for warning in warnings {
            match warning {
                Warning::OwnPause { ms, token_ms } => all.push(own(
                    ProblemKind::NodeStalled,
                    text!(
                        "this node was stalled for {ms} ms, with a totem token of {token_ms} ms",
                        ms,
                        token_ms
                    ),
                    "Give the node more CPU time or real-time scheduling, or raise the totem \
                     token in corosync.conf",
                )),
                Warning::ControllerHung { ms } => all.push(node_warning(
                    ProblemKind::NodeStalled,
                    &me,
                    text!("the node daemon hung for {ms} ms, so its heartbeats were stopped", ms),
                )),
                Warning::LinkUnusable { reason } => {
                    all.push(node_warning(
                        ProblemKind::LinkDown,
                        &me,
                        text!("{me}: {reason}", me = Text::node(&me), reason = Text::quote(reason)),
                    ));
                }
                Warning::ConfDiffers { node, theirs, ours } => all.push(node_warning(
                    ProblemKind::CorosyncConfMismatch,
                    node,
                    text!(
                        "corosync.conf differs between {node} (config_version {theirs}) and {me} \
                         (config_version {ours})",
                        node = Text::node(node),
                        theirs,
                        me = Text::node(&me),
                        ours
                    ),
                )),
                Warning::QuorumOutdated { by } => all.push(own(
                    ProblemKind::CorosyncConfMismatch,
                    text!(
                        "this node has older quorum settings than {by}, so it gets no quorum by \
                         its own quorum device, tie breaker or two_node",
                        by = Text::node(by)
                    ),
                    &format!("On {by}, run 'pcs cluster sync', then 'pcs cluster reload corosync'"),
                )),
                Warning::NotInNodelist { node } => all.push(nodelist(
                    text!(
                        "a node with nodeid {node} sends heartbeats with this cluster's key but is \
                         not in corosync.conf",
                        node = node.0
                    ),
                    "Add it with 'pcs cluster node add', or destroy its cluster",
                )),
                Warning::SelfNotInNodelist => all.push(nodelist(
                    "corosync.conf does not list this node any more".into(),
                    "Run 'pcs cluster destroy' here, or add it again with 'pcs cluster node add'",
                )),
                Warning::Removed { by } => all.push(nodelist(
                    text!(
                        "this node was removed from the cluster: the newer corosync.conf of {by} \
                         does not list it",
                        by = Text::node(by)
                    ),
                    &format!(
                        "Run 'pcs cluster destroy' here. To add it again, then run 'pcs cluster \
                         node add' on {by}"
                    ),
                )),
                Warning::SameNodeId { node } => all.push(critical(nodelist(
                    text!("another machine uses this node's nodeid {node}", node = node.0),
                    "Give each node its own nodeid in corosync.conf",
                ))),
                Warning::Unreadable { node, why, fault, .. } => {
                    all.extend(self.mismatch(warnings, node, *why, *fault));
                }
                Warning::Unheard { by } => all.extend(by.iter().map(|name| {
                    let message = text!(
                        "heartbeats of {name} arrive here, but {name} does not receive this \
                         node's heartbeats. They may be dropped by a firewall on {name}",
                        name = Text::node(name)
                    );
                    blocked(name, message, OPEN_PORT)
                })),
                Warning::LockedOut { by } => {
                    let me = self.name_of(self.settings.me);
                    let message = text!(
                        "{me} has missed a change of the cluster key, so it cannot join {others}",
                        me = Text::node(&me),
                        others = Text::list(by.iter().map(Text::node))
                    );
                    let remedy = sync_key(by.first().map(String::as_str), &me);
                    all.push(
                        node_warning(ProblemKind::KeyMismatch, &me, message).with_remedy(remedy),
                    );
                }
                Warning::NotAllConnected { left_out } => all.extend(left_out.iter().map(|name| {
                    let message = text!(
                        "{name} reaches this node but not all members, so it cannot join",
                        name = Text::node(name)
                    );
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
        let is_locked_out = warnings.iter().any(|one| matches!(one, Warning::LockedOut { .. }));
        if why == Unreadable::WrongKey && is_locked_out {
            return None;
        }
        // The side that serves has the right key, however few nodes it has.
        let is_unreadable = |name: &String| {
            warnings.iter().any(|warning| {
                matches!(warning, Warning::Unreadable { node, why: cause, .. } if node == name && *cause == why)
            })
        };
        let successor = self.replaced_by().map(|node| self.name_of(node));
        let serves = self.view.quorate && successor.is_none() && !self.consensus.abstains();
        let fault = match why {
            Unreadable::WrongKey if successor.as_ref().is_some_and(is_unreadable) => {
                FaultySide::Local
            }
            Unreadable::WrongKey if serves => FaultySide::Remote,
            Unreadable::WrongKey | Unreadable::OtherCluster | Unreadable::OtherVersion => fault,
        };
        let (odd, mut others) = match fault {
            FaultySide::Remote if !members.is_empty() => (peer, members),
            FaultySide::Local => {
                let names = self.settings.nodelist.values().map(ToString::to_string);
                (me.as_str(), names.filter(is_unreadable).collect())
            }
            FaultySide::Remote | FaultySide::Unknown => (peer, Vec::new()),
        };
        let source = others.first().cloned();
        let (from, to) = match &source {
            Some(source) => (source.as_str(), odd),
            None => ("the correctly configured node", "the other node"),
        };
        let restart = format!("then restart the cluster on {to}");
        let (kind, setting, remedy) = match why {
            Unreadable::WrongKey => {
                // Members without quorum may be the ones that have missed a change.
                let is_known = serves || fault == FaultySide::Local;
                let source = source.as_deref().filter(|_| is_known);
                (ProblemKind::KeyMismatch, "cluster key", sync_key(source, odd))
            }
            Unreadable::OtherCluster => (
                ProblemKind::ClusterNameMismatch,
                "cluster_name",
                Remedy::manual(format!(
                    "Copy /etc/corosync/corosync.conf from {from} to {to}, {restart}"
                )),
            ),
            Unreadable::OtherVersion => (
                ProblemKind::VersionMismatch,
                "heartbeat format",
                Remedy::manual("Install the same version of Systole on all nodes"),
            ),
        };
        if others.is_empty() {
            others.push(me.clone());
        }
        let message = text!(
            "{odd} has a different {setting} than {others}, so it cannot join",
            odd = Text::node(odd),
            setting,
            others = Text::list(others.iter().map(Text::node))
        );
        Some(node_warning(kind, odd, message).with_remedy(remedy))
    }
}

/// Returns the remedy for the node `odd`, which lacks the key that `source` has.
fn sync_key(source: Option<&str>, odd: &str) -> Remedy {
    let command = ["pcs", "cluster", "authkey", "sync"];
    match source {
        Some(source) => Remedy::run(format!("Send the key to {odd}"), command).on_node(source),
        None => {
            Remedy::run("Send the key from a node that serves, or else has the newest one", command)
        }
    }
}

fn blocked(node: &str, message: impl Into<Text>, advice: &str) -> Problem {
    node_warning(ProblemKind::TrafficBlocked, node, message).with_remedy(Remedy::manual(advice))
}

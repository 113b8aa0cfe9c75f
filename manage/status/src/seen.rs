//! The cluster state as the scheduler sees it, combined with runtime information.

use cib::Element;
use model::WallTime;
use pengine::status::{NodeKind, NodeStatus, Status};

use crate::fencings::{Fencing, Outcome, Resolution};
use crate::live::LiveInfo;
use crate::summary::Summary;
use crate::tickets::{self, Ticket};
use crate::time::Time;

/// A snapshot of the cluster state for status displays.
#[derive(Clone, Debug)]
pub struct ClusterSnapshot {
    /// The cluster summary.
    pub summary: Summary,
    /// The nodes, resources, failures and tickets.
    pub status: Status,
    /// The tickets of `status`, with their holders and remaining times.
    pub tickets: Vec<Ticket>,
    /// The fencing history. It is empty unless the cluster is live.
    pub fencings: Vec<Fencing>,
    /// The absent nodes that have a [`LiveInfo::failed_repetition`].
    pub possibly_restarted: Vec<String>,
    /// The remote nodes that are fenced unless a cluster node connects to them.
    awaited_remotes: Vec<String>,
    /// `true` if the state is that of a running cluster.
    pub is_live: bool,
}

impl ClusterSnapshot {
    /// Reads the state from a CIB. A CIB with an old schema is interpreted as if it had been
    /// upgraded.
    pub fn of(cib: &Element, now: WallTime, options: &pengine::Options) -> Self {
        let mut status = pengine::status::read(cib, now, options);
        let tickets = tickets::read(cib, &status, Time::from_unix_secs(now.secs()));
        tickets::mark_resources(&mut status.resources, &tickets);
        let summary = Summary::from_status(cib, &status);
        Self {
            summary,
            status,
            tickets,
            fencings: Vec::new(),
            possibly_restarted: Vec::new(),
            awaited_remotes: Vec::new(),
            is_live: false,
        }
    }

    /// Merges the runtime information of a live cluster into the state read from the CIB.
    pub fn merge_live(&mut self, info: &LiveInfo) {
        for live in &info.nodes {
            let known = self.status.nodes.iter_mut().find(|node| node.name == live.name);
            match known {
                Some(node) if !live.member => {
                    node.online = false;
                    node.pending = false;
                }
                Some(_) => {}
                None => self.status.nodes.push(NodeStatus {
                    id: live.id.to_string(),
                    name: live.name.clone(),
                    kind: NodeKind::Member,
                    pending: live.member,
                    health: "green".to_owned(),
                    ..NodeStatus::default()
                }),
            }
        }
        self.summary.nodes_configured = self.status.nodes.len();
        crate::remote_nodes::merge_live(&mut self.status, info);
        self.is_live = true;
        self.fencings.clone_from(&info.fencings);
        self.possibly_restarted = info.missing_nodes();
        self.possibly_restarted.retain(|name| info.failed_repetition(name).is_some());
        self.awaited_remotes = info.awaited_remotes();
        self.status.nodes.sort_by(|a, b| a.name.cmp(&b.name));
        self.summary.quorate = info.quorate;
        self.summary.dc = info.dc.as_ref().map(|name| {
            let id = info.nodes.iter().find(|node| node.name == *name);
            (name.clone(), id.map(|node| node.id.to_string()).unwrap_or_default())
        });
        for node in &mut self.status.nodes {
            node.dc = info.dc.as_ref() == Some(&node.name);
            // Default to Systole's own feature set, because only nodes that run Systole can be
            // members.
            if node.online && node.kind == NodeKind::Member {
                node.feature_set.get_or_insert_with(|| model::FEATURE_SET.to_owned());
            }
        }
        self.summary.dc_version.get_or_insert_with(|| info.version.clone());
        self.summary.stack.get_or_insert_with(|| "corosync".to_owned());
    }

    /// Returns a node by its name.
    pub fn node(&self, name: &str) -> Option<&NodeStatus> {
        self.status.nodes.iter().find(|node| node.name == name)
    }
}

impl Resolution {
    /// Returns why the fencing `failed` no longer matters, or `None` if its target still needs it.
    pub fn of(failed: &Fencing, snapshot: &ClusterSnapshot) -> Option<Self> {
        let node = snapshot.status.nodes.iter().find(|node| node.name == failed.target);
        let is_proof = |one: &&Fencing| {
            one.target == failed.target
                && one.outcome == Outcome::Done
                && one.action != "on"
                && one.ended >= Some(failed.began)
        };
        match (node, snapshot.fencings.iter().rfind(is_proof)) {
            // Never treat a failed unfencing as resolved, because a node that still needs it looks
            // healthy.
            _ if failed.action == "on" => None,
            _ if snapshot.possibly_restarted.contains(&failed.target) => None,
            _ if snapshot.awaited_remotes.contains(&failed.target) => None,
            (Some(node), _) if node.unclean => None,
            (Some(node), _) if node.online => Some(Self::Member),
            (_, Some(proof)) if proof.is_confirmation() => Some(Self::Confirmed),
            (_, Some(_)) => Some(Self::Fenced),
            // A remote node that may run resources is fenced unless it connects.
            (Some(node), None) if !node.kind.is_cluster_node() && !node.running.is_empty() => None,
            (_, None) => Some(Self::NotNeeded),
        }
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::ClusterSnapshot;
    use crate::live::{LiveInfo, LiveNode};

    #[test]
    fn an_absent_member_is_offline_regardless_of_the_document() {
        let cib = cib::parse(
            r#"<cib dc-uuid="1"><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
            </configuration><status>
            <node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/>
            <node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/>
            </status></cib>"#,
        )
        .unwrap();
        let mut seen =
            ClusterSnapshot::of(&cib, WallTime::from_secs(0), &pengine::Options::default());
        let online = |seen: &ClusterSnapshot| -> Vec<bool> {
            seen.status.nodes.iter().map(|node| node.online).collect()
        };
        assert_eq!(online(&seen), [true, true]);
        let node = |id: u32, name: &str, member: bool| LiveNode {
            id,
            name: name.to_owned(),
            member,
            ..LiveNode::default()
        };
        seen.merge_live(&LiveInfo {
            nodes: vec![node(1, "a", true), node(2, "b", false), node(3, "c", false)],
            dc: Some("a".to_owned()),
            ..LiveInfo::default()
        });
        assert_eq!(online(&seen), [true, false, false]);
        assert_eq!(seen.summary.dc, Some(("a".to_owned(), "1".to_owned())));
        assert_eq!(seen.summary.nodes_configured, 3);
    }
}

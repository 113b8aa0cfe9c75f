//! The results of `dlm_tool ls` and `dlm_tool status`, as JSON and in the original's text format.

use std::fmt;
use std::net::IpAddr;

use dlm::control::Status;
use dlm::core::link::Cluster;
use dlm::core::plock::Listed;
use dlm::core::report::{Pause, Phase, Report};
use model::NodeId;
use serde::Serialize;

/// The reason why locking is paused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", content = "nodes", rename_all = "snake_case")]
enum Reason {
    NoDaemon,
    NodeDaemon,
    Quorum,
    Fencing(Vec<NodeId>),
    Log,
    Members(Vec<NodeId>),
    Expelled,
}

impl From<Pause> for Reason {
    fn from(pause: Pause) -> Self {
        match pause {
            Pause::NodeDaemon => Self::NodeDaemon,
            Pause::Quorum => Self::Quorum,
            Pause::Fencing(nodes) => Self::Fencing(nodes),
            Pause::Log => Self::Log,
            Pause::Members(nodes) => Self::Members(nodes),
            Pause::Expelled => Self::Expelled,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named = |nodes: &[NodeId]| {
            format!("node{} {}", if nodes.len() == 1 { "" } else { "s" }, spaced(nodes).trim_end())
        };
        match self {
            Self::NoDaemon => f.write_str("dlm_controld is not running"),
            Self::NodeDaemon => f.write_str("the cluster is not running on this node"),
            Self::Quorum => f.write_str("this node has no quorum"),
            Self::Fencing(nodes) => write!(f, "waiting for the fencing of {}", named(nodes)),
            Self::Log => f.write_str("waiting for the cluster to record this node's request"),
            Self::Members(nodes) => write!(f, "waiting for dlm_controld on {}", named(nodes)),
            Self::Expelled => f.write_str("the cluster has removed this node; reboot it"),
        }
    }
}

/// Returns the numbers, each followed by a space.
fn spaced(nodes: &[NodeId]) -> String {
    nodes.iter().map(|node| format!("{node} ")).collect::<Vec<_>>().concat()
}

/// One lockspace in the local kernel.
#[derive(Debug, Serialize)]
pub(super) struct Lockspace {
    name: String,
    id: u32,
    pause: Option<Reason>,
    /// `None` if the daemon has told nothing about the lockspace.
    #[serde(flatten)]
    membership: Option<Membership>,
}

#[derive(Debug, Serialize)]
struct Membership {
    #[serde(serialize_with = "phase_name")]
    phase: Phase,
    change: u64,
    /// The members with which the lockspace was last started here.
    members: Vec<NodeId>,
    /// The members that the cluster's last change has added.
    joined: Vec<NodeId>,
    /// The members that the cluster has removed since the last start.
    removed: Vec<NodeId>,
    /// The members that are lost and not yet confirmed off.
    lost: Vec<NodeId>,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn phase_name<S: serde::Serializer>(phase: &Phase, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(match phase {
        Phase::Joining => "joining",
        Phase::Joined => "joined",
        Phase::Leaving => "leaving",
    })
}

impl Lockspace {
    pub(super) fn new(name: String, report: &Report, cluster: Option<&Cluster>) -> Self {
        let Some(local) = report.lockspaces.get(&name) else { return Self::unknown(name) };
        let mut members = local.members.clone();
        members.sort_unstable();
        let (mut joined, mut removed) = (Vec::new(), Vec::new());
        if let Some(logged) = cluster.and_then(|cluster| cluster.table.lockspaces().get(&name)) {
            let added = logged.members.iter().filter(|(_, one)| one.since == logged.change);
            joined.extend(added.map(|(node, _)| *node));
            removed.extend(members.iter().filter(|node| !logged.members.contains_key(node)));
        }
        let mut lost = cluster.map(Cluster::lost_holders).unwrap_or_default();
        lost.retain(|node| members.contains(node));
        let (phase, change) = (local.phase, local.change);
        Self {
            pause: local.pause.clone().map(Reason::from),
            membership: Some(Membership { phase, change, members, joined, removed, lost }),
            ..Self::unknown(name)
        }
    }

    /// Describes a lockspace that the kernel has stopped because no daemon runs.
    pub(super) fn without_daemon(name: String) -> Self {
        Self { pause: Some(Reason::NoDaemon), ..Self::unknown(name) }
    }

    pub(super) fn unknown(name: String) -> Self {
        Self { id: dlm::core::lockspace_id(&name), name, pause: None, membership: None }
    }

    /// Returns the original's flags, as a number and by name.
    fn flags(&self) -> String {
        let phase = self.membership.as_ref().map(|membership| membership.phase);
        let flags = [
            (1, "join", phase == Some(Phase::Joining)),
            (2, "leave", phase == Some(Phase::Leaving)),
            (4, "kern_stop", self.pause.is_some()),
        ];
        let set = || flags.iter().filter(|(_, _, is_set)| *is_set);
        let names: Vec<&str> = set().map(|(_, name, _)| *name).collect();
        format!("{:#010x} {}", set().map(|(bit, _, _)| bit).sum::<u32>(), names.join(","))
    }

    fn lines(&self, with_nodes: bool) -> Vec<String> {
        let line = |label: &str, value: &dyn fmt::Display| format!("{label:<14}{value}");
        let name = self.name.replace(char::is_control, "?");
        let mut lines = vec![line("name", &name), line("id", &format!("{:#010x}", self.id))];
        if self.membership.is_some() || self.pause.is_some() {
            lines.push(line("flags", &self.flags()));
        }
        if let Some(Membership { change, members, joined, removed, lost, .. }) = &self.membership {
            let [count, joined, removed, lost] = [members, joined, removed, lost].map(Vec::len);
            let counts = format!("member {count} joined {joined} remove {removed} failed {lost}");
            lines.push(line("change", &format!("{counts} seq {change},{change}")));
            lines.push(line("members", &spaced(members)));
        }
        lines.extend(self.pause.iter().map(|reason| line("paused", reason)));
        if let Some(membership) = self.membership.as_ref().filter(|_| with_nodes) {
            lines.push("all nodes".to_owned());
            lines.extend(membership.members.iter().map(|node| {
                let is_lost = membership.lost.contains(node);
                let is_member = !is_lost && !membership.removed.contains(node);
                format!("nodeid {node} member {} failed {}", u8::from(is_member), u8::from(is_lost))
            }));
        }
        lines
    }
}

/// Returns the output of `ls`, which is empty if there is no lockspace.
pub(super) fn text(lockspaces: &[Lockspace], with_nodes: bool) -> String {
    if lockspaces.is_empty() {
        return String::new();
    }
    let blocks = lockspaces.iter().map(|one| one.lines(with_nodes).join("\n") + "\n\n");
    "dlm lockspaces\n".to_owned() + &blocks.collect::<String>()
}

/// Returns a line of `plocks`.
pub(super) fn plock(lock: &Listed, node: u32) -> String {
    let Listed { inode, first, last, pid, owner, .. } = lock;
    let mode = if lock.is_exclusive { "WR" } else { "RD" };
    let state = if lock.is_waiting { " WAITING" } else { "" };
    format!("{inode} {mode} {first}-{last} nodeid {node} pid {pid} owner {owner:x}{state}\n")
}

/// The state of `dlm_controld`.
#[derive(Debug, Default, Serialize)]
pub(super) struct Daemon {
    pid: u32,
    keeper_pid: Option<u32>,
    version: String,
    /// `true` if programs can join lockspaces.
    ready: bool,
    problem: Option<String>,
    /// `true` if the cluster has removed this node from a lockspace that its kernel still has.
    expelled: bool,
    /// `None` while the node daemon is not running.
    cluster: Option<View>,
}

#[derive(Debug, Serialize)]
struct View {
    name: String,
    node_id: NodeId,
    address: IpAddr,
    quorate: bool,
    members: Vec<NodeId>,
    /// The members of any lockspace that are lost and not yet confirmed off.
    lost: Vec<NodeId>,
}

impl View {
    fn new(cluster: &Cluster) -> Self {
        Self {
            name: cluster.name.clone(),
            node_id: cluster.me,
            address: cluster.address,
            quorate: cluster.quorate,
            members: cluster.members.keys().copied().collect(),
            lost: cluster.lost_holders(),
        }
    }
}

impl Daemon {
    pub(super) fn new(status: &Status) -> Self {
        let mut lockspaces = status.report.lockspaces.values();
        Self {
            pid: status.pid,
            keeper_pid: status.keeper,
            version: status.version.clone(),
            ready: status.is_ready,
            problem: status.problem.clone(),
            expelled: lockspaces.any(|one| one.pause == Some(Pause::Expelled)),
            cluster: status.cluster.as_ref().map(View::new),
        }
    }

    /// Returns the output of `status`. As in the original, `M` marks a member and `X` a lost node.
    pub(super) fn text(&self) -> String {
        let mut lines = vec![match &self.cluster {
            Some(View { name, node_id, quorate, .. }) => {
                format!("cluster nodeid {node_id} quorate {} name {name}", u8::from(*quorate))
            }
            None => format!("cluster unknown: {}", Reason::NodeDaemon),
        }];
        let (pid, ready) = (self.pid, u8::from(self.ready));
        lines.push(format!("daemon pid {pid} ready {ready} version {}", self.version));
        lines.extend(self.problem.iter().map(|problem| format!("problem {problem}")));
        if let Some(View { members, lost, .. }) = &self.cluster {
            let present = members.iter().filter(|node| !lost.contains(node));
            lines.extend(present.map(|node| format!("node {node} M")));
            lines.extend(lost.iter().map(|node| format!("node {node} X waiting for fencing")));
        }
        lines.join("\n") + "\n"
    }

    /// Returns the output of `status -v`. Pacemaker's agent fails if `stateful_merge_wait` is 1.
    pub(super) fn pairs(&self) -> String {
        let mut lines = vec![format!("pid={}", self.pid)];
        lines.extend(self.keeper_pid.map(|pid| format!("keeper_pid={pid}")));
        lines.push(format!("version={}", self.version));
        lines.push(format!("ready={}", u8::from(self.ready)));
        lines.extend(self.problem.iter().map(|problem| format!("problem={problem}")));
        if let Some(View { name, node_id, address, quorate, members, lost }) = &self.cluster {
            lines.extend([
                format!("cluster_name={name}"),
                format!("our_nodeid={node_id}"),
                format!("address={address}"),
                format!("quorate={}", u8::from(*quorate)),
                format!("member_count={}", members.len()),
                format!("members={}", spaced(members).trim_end()),
                format!("need_fencing={}", spaced(lost).trim_end()),
            ]);
        }
        lines.push(format!("stateful_merge_wait={}", u8::from(self.expelled)));
        lines.join("\n") + "\n"
    }
}

#[cfg(test)]
mod tests {
    use dlm::core::report::LocalLockspace;
    use model::BootId;
    use model::lockspace::{Action, Entry, Instance, Request, Table};

    use super::*;

    /// Returns the view of node 1 after the loss of node 2, with which it shares the lockspace `g`.
    fn cluster() -> Cluster {
        let (boot, address) = ("1".parse::<BootId>().unwrap(), IpAddr::from([192, 0, 2, 1]));
        let mut table = Table::default();
        for node in [NodeId(1), NodeId(2)] {
            let action = Action::Join { address };
            let request = Request {
                lockspace: "g".to_owned(),
                instance: Instance(1),
                action,
                is_orderly: false,
            };
            table.apply(&Entry::Request { node, boot, request });
        }
        let (me, members) = (NodeId(1), [(NodeId(1), boot)].into());
        Cluster { name: "c".to_owned(), me, boot, address, quorate: true, members, table }
    }

    #[test]
    fn ls_has_the_originals_lines_and_the_reason_of_a_pause() {
        let local = LocalLockspace {
            phase: Phase::Joined,
            change: 2,
            members: vec![NodeId(2), NodeId(1)],
            pause: Some(Pause::Fencing(vec![NodeId(2)])),
        };
        let report = Report { lockspaces: [("g".to_owned(), local)].into(), ..Report::default() };
        let listed = [Lockspace::new("g".to_owned(), &report, Some(&cluster()))];
        let expected = [
            "dlm lockspaces",
            "name          g",
            "id            0x094a7004",
            "flags         0x00000004 kern_stop",
            "change        member 2 joined 1 remove 0 failed 1 seq 2,2",
            "members       1 2 ",
            "paused        waiting for the fencing of node 2",
            "all nodes",
            "nodeid 1 member 1 failed 0",
            "nodeid 2 member 0 failed 1",
            "",
        ];
        assert_eq!(text(&listed, true).lines().collect::<Vec<_>>(), expected);
        let json = serde_json::json!(listed[0]);
        assert_eq!(json["pause"], serde_json::json!({ "kind": "fencing", "nodes": [2] }));
        assert_eq!(json["phase"], "joined");
    }

    #[test]
    fn a_name_cannot_forge_a_line() {
        let listed = text(&[Lockspace::unknown("a\nname lvm_global".to_owned())], false);
        assert!(listed.contains("a?name lvm_global\n"), "{listed}");
    }

    #[test]
    fn status_names_the_lost_node_and_has_the_line_of_the_original_agent() {
        let daemon = Daemon { cluster: Some(View::new(&cluster())), ..Daemon::default() };
        assert!(daemon.text().starts_with("cluster nodeid 1 quorate 1 "));
        assert!(daemon.text().ends_with("node 1 M\nnode 2 X waiting for fencing\n"));
        assert!(daemon.pairs().ends_with("\nneed_fencing=2\nstateful_merge_wait=0\n"));
        assert!(Daemon { expelled: true, ..daemon }.pairs().ends_with("merge_wait=1\n"));
    }
}

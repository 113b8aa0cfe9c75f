//! The heartbeat thread as the loop sees it: what it says comes in as inputs, what the loop knows
//! goes out.

use std::time::Duration;

use corosync_conf::Conf;
use membership::core::{Identity, PeerChange, Warning};
use membership::heartbeat::{
    self, Addresses, Config, Handle, LinkError, Notice, Silence, StartError,
};
use membership::seal::AuthKey;
use model::group::GroupStatus;
use model::{NodeId, NodeName, View};
use tokio::sync::mpsc;

/// The others learn of an orderly leave within half a second, or not at all.
const LEAVE_PATIENCE: Duration = Duration::from_secs(1);

/// The thread publishes its first status as soon as it runs.
const FIRST_STATUS_PAUSE: Duration = Duration::from_millis(2);
const FIRST_STATUS_TRIES: u32 = 1000;

/// What the loop hears of the group.
#[derive(Debug)]
pub(super) enum GroupInput {
    /// Another view holds.
    View(View),
    /// A member's node daemon started again in time; nothing of its resources changed.
    Restarted(NodeId),
    /// This node must not judge its peers for `ms` milliseconds.
    Listen { ms: u64 },
    /// Something an operator should read.
    Said { text: String },
    /// Something an operator should read, which the group's status shows as long as it lasts.
    Warned { text: String },
    /// Something that whoever watches wants to see.
    Happened { kind: &'static str, text: String },
    /// The others know that this node leaves.
    Left,
}

/// The thread and its inputs.
#[derive(Debug)]
pub(super) struct Heartbeats {
    handle: Handle,
    inputs: mpsc::UnboundedReceiver<GroupInput>,
}

impl Heartbeats {
    /// Starts the thread.
    ///
    /// # Errors
    /// No link of this node can be used.
    pub(super) async fn start(
        identity: Identity,
        conf: Conf,
        key: AuthKey,
        host_name: NodeName,
    ) -> Result<Self, StartError> {
        let (sender, inputs) = mpsc::unbounded_channel();
        let mut names: std::collections::BTreeMap<NodeId, String> =
            conf.nodes.values().map(|node| (node.id, node.name.to_string())).collect();
        let tell = move |notice| {
            if let Notice::View(view) = &notice {
                let members = view.members.values();
                names.extend(members.map(|member| (member.id, member.name.to_string())));
            }
            let name = |id: &NodeId| names.get(id).cloned().unwrap_or_else(|| format!("node {id}"));
            // the loop has ended: nobody needs to know any more
            let _heard = sender.send(input(notice, &name));
        };
        let handle = heartbeat::spawn(Config { identity, conf, key, host_name }, tell)?;
        // the token follows from whether the thread got real-time scheduling, which it finds out first
        for _ in 0..FIRST_STATUS_TRIES {
            if handle.token_ms() > 0 {
                break;
            }
            tokio::time::sleep(FIRST_STATUS_PAUSE).await;
        }
        Ok(Self { handle, inputs })
    }

    /// Returns the next thing the thread says; none when it has ended.
    pub(super) async fn next(&mut self) -> Option<GroupInput> {
        self.inputs.recv().await
    }

    /// Says that the loop goes round: heartbeats without a node daemon behind them would be a lie.
    pub(super) fn alive(&self) {
        self.handle.alive();
    }

    /// Leaves in order.
    pub(super) async fn leave(&mut self) {
        self.handle.leave();
        let until_left = async {
            while let Some(input) = self.inputs.recv().await {
                if matches!(input, GroupInput::Left) {
                    return;
                }
            }
        };
        if tokio::time::timeout(LEAVE_PATIENCE, until_left).await.is_err() {
            tracing::warn!("left without an answer: the others will notice by silence");
        }
    }

    /// Takes a changed corosync.conf and the addresses that were found for its names. Returns where every
    /// node is now.
    pub(super) fn reload(&self, conf: Conf, found: (Addresses, Vec<LinkError>)) -> Addresses {
        self.handle.reload(conf, found, None)
    }

    /// Returns what tools may know of the group.
    pub(super) fn snapshot(&self) -> GroupStatus {
        self.handle.snapshot()
    }

    /// Returns how long the members of the view that holds have been silent.
    pub(super) fn silence(&self) -> Option<Silence> {
        self.handle.silence()
    }

    /// Returns the silence in milliseconds after which a peer counts as lost now.
    pub(super) fn token_ms(&self) -> u64 {
        self.handle.token_ms().max(1)
    }

    /// Returns a node's addresses, those of live links first.
    pub(super) fn addresses(&self, node: NodeId) -> Vec<std::net::SocketAddr> {
        self.handle.addresses(node)
    }

    /// The log says that there is nobody to wait for.
    pub(super) fn wait_for_all_satisfied(&self) {
        self.handle.wait_for_all_satisfied();
    }

    /// The configuration lets a side without quorum keep its resources, or does so no more.
    pub(super) fn serves_without_quorum(&self, serves: bool) {
        self.handle.serves_without_quorum(serves);
    }

    /// The log passes the tie breaker of a pair to this node, or takes it back.
    pub(super) fn holds_tie_breaker(&self, holds: bool) {
        self.handle.holds_tie_breaker(holds);
    }

    /// An operator says how many votes are expected.
    pub(super) fn expected_votes(&self, votes: u32) {
        self.handle.expected_votes(votes);
    }
}

fn input(notice: Notice, name: &impl Fn(&NodeId) -> String) -> GroupInput {
    match notice {
        Notice::View(view) => GroupInput::View(view),
        Notice::MemberRestarted { node, incarnation: _ } => GroupInput::Restarted(node),
        Notice::Peer { node, change } => {
            let name = name(&node);
            let (kind, text) = match change {
                PeerChange::Appeared { .. } => ("appeared", format!("{name} is heard")),
                PeerChange::Lost { silent_ms } => {
                    ("lost", format!("{name} is lost: silent for {silent_ms} ms"))
                }
                PeerChange::Rebooted => ("rebooted", format!("{name} was booted again")),
                PeerChange::Left => ("left", format!("{name} has left")),
            };
            GroupInput::Happened { kind, text }
        }
        Notice::LinkChange { node, link, up } => {
            let state = if up { "is up" } else { "is down" };
            GroupInput::Happened {
                kind: "link",
                text: format!("link {link} to {} {state}", name(&node)),
            }
        }
        Notice::Warning(pause @ Warning::OwnPause { .. }) => {
            GroupInput::Said { text: pause.to_string() }
        }
        Notice::Warning(warning) => GroupInput::Warned { text: warning.to_string() },
        Notice::Listen { ms } => GroupInput::Listen { ms },
        Notice::Trouble(text) => GroupInput::Said { text },
        Notice::Left => GroupInput::Left,
    }
}

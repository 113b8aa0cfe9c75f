//! The event loop's interface to the heartbeat thread.

use std::time::Duration;

use corosync_conf::Conf;
use membership::core::log_claim::LogClaim;
use membership::core::{PeerChange, Warning};
use membership::heartbeat::{
    self, Addresses, Config, Handle, LinkError, Notice, Silence, StartError,
};
use membership::seal::Keyring;
use model::group::GroupStatus;
use model::quorum_device::{DeviceAnswer, DeviceQuestion};
use model::{NodeId, View};
use tokio::sync::{mpsc, watch};

/// The time to wait for peers to acknowledge a graceful leave. They do so within half a second or
/// not at all.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(1);

/// The polling interval while waiting for the heartbeat thread's first status.
const FIRST_STATUS_PAUSE: Duration = Duration::from_millis(2);
const FIRST_STATUS_TRIES: u32 = 1000;

/// A membership event from the heartbeat thread.
#[derive(Debug)]
pub(super) enum GroupInput {
    /// A new membership view was installed.
    View(View),
    /// A member's daemon restarted before the member was declared lost. Its resources are
    /// unaffected.
    Restarted(NodeId),
    /// A peer's daemon has announced its exit.
    PeerLeft(NodeId),
    /// This node must not act against missing peers for `ms` milliseconds.
    Listen {
        ms: u64,
    },
    /// A node that is still heard has left the view. Fencing waits at least `ms` milliseconds.
    HoldFencing {
        ms: u64,
    },
    /// See [`membership::core::Effect::AwaitToken`].
    AwaitToken {
        ms: u64,
    },
    /// The quorum device, if there is one, must be asked for its vote on a new view.
    AskDevice(DeviceQuestion),
    /// See [`membership::core::Effect::KeepVotes`].
    KeepVotes(Option<membership::core::VoteMemory>),
    /// The fewest nodes that can have quorum, if they are no majority.
    SmallestQuorum(Option<usize>),
    StartsAlone(bool),
    EvenSplit(membership::core::quorum::EvenSplit),
    /// A warning for the administrator.
    Warning(Warning),
    /// A message about a change in connectivity to a peer. It is logged and sent to the tools that
    /// follow cluster events.
    Info {
        kind: &'static str,
        peer: String,
        text: String,
        is_warning: bool,
    },
    /// A link to a peer went down or came up.
    Link {
        peer: String,
        link: u8,
        up: bool,
    },
    /// The peers have been notified that this node is leaving.
    Left,
}

/// The handle and event queue of the heartbeat thread.
#[derive(Debug)]
pub(super) struct Heartbeats {
    handle: Handle,
    inputs: mpsc::UnboundedReceiver<GroupInput>,
    stuck: watch::Receiver<bool>,
}

impl Heartbeats {
    /// Starts the heartbeat thread.
    ///
    /// # Errors
    /// Returns an error if none of this node's links is usable.
    pub(super) async fn start(config: Config) -> Result<Self, StartError> {
        let (sender, inputs) = mpsc::unbounded_channel();
        let mut names: std::collections::BTreeMap<NodeId, String> =
            config.conf.nodes.values().map(|node| (node.id, node.name.to_string())).collect();
        let (stuck_sender, stuck) = watch::channel(false);
        let on_notice = move |notice| {
            if let Notice::Stuck(is_stuck) = notice {
                stuck_sender.send_replace(is_stuck);
            }
            if let Notice::View(view) = &notice {
                let members = view.members.values();
                names.extend(members.map(|member| (member.id, member.name.to_string())));
            }
            let name = |id: &NodeId| names.get(id).cloned().unwrap_or_else(|| format!("node {id}"));
            // Sending fails only after the event loop has ended.
            let _sent = input(notice, &name).map(|input| sender.send(input));
        };
        let handle = heartbeat::spawn(config, on_notice)?;
        // Wait for the token timeout, which depends on whether the thread obtains real-time
        // scheduling.
        for _ in 0..FIRST_STATUS_TRIES {
            if handle.token_ms() > 0 {
                break;
            }
            tokio::time::sleep(FIRST_STATUS_PAUSE).await;
        }
        Ok(Self { handle, inputs, stuck })
    }

    /// Waits for the next event. Returns `None` if the thread has exited.
    pub(super) async fn next(&mut self) -> Option<GroupInput> {
        self.inputs.recv().await
    }

    /// Signals that the event loop is running. Heartbeats must stop if the daemon hangs.
    pub(super) fn alive(&self) {
        self.handle.alive();
    }

    /// Leaves the membership gracefully and waits briefly for confirmation.
    pub(super) async fn leave(&mut self) {
        self.handle.leave();
        let until_left = async {
            while let Some(input) = self.inputs.recv().await {
                if matches!(input, GroupInput::Left) {
                    return;
                }
            }
        };
        if tokio::time::timeout(LEAVE_TIMEOUT, until_left).await.is_err() {
            tracing::warn!(
                "no other node acknowledged that this node leaves; they will notice when its heartbeats stop"
            );
        }
    }

    /// Applies a changed corosync.conf with its resolved addresses. Returns the current addresses
    /// of all nodes.
    pub(super) fn reload(&self, conf: Conf, found: (Addresses, Vec<LinkError>)) -> Addresses {
        self.handle.reload(conf, found)
    }

    /// See [`Handle::set_keys`].
    pub(super) fn set_keys(&self, keyring: Keyring, confirm: impl FnOnce() + Send + 'static) {
        self.handle.set_keys(keyring, confirm);
    }

    /// Returns the membership status for tools.
    pub(super) fn snapshot(&self) -> GroupStatus {
        self.handle.snapshot()
    }

    /// Returns the warnings that currently apply.
    pub(super) fn warnings(&self) -> Vec<Warning> {
        self.handle.warnings()
    }

    /// Returns how long ago heartbeats last arrived from the current members.
    pub(super) fn silence(&self) -> Option<Silence> {
        self.handle.silence()
    }

    /// Returns the current token timeout.
    pub(super) fn token_ms(&self) -> u64 {
        self.handle.token_ms().max(1)
    }

    /// Limits the time for which a silent peer is kept, or ends that limit.
    pub(super) fn limit_token(&self, limit_ms: Option<u64>) {
        self.handle.limit_token(limit_ms);
    }

    /// Returns a node's addresses, with those on working links first.
    pub(super) fn addresses(&self, node: NodeId) -> Vec<std::net::SocketAddr> {
        self.handle.addresses(node)
    }

    /// Reports that the previous daemon had quorum a moment ago, and whether it was the only member.
    pub(super) fn restarted(&self, was_alone: bool) {
        self.handle.restarted();
        if was_alone {
            self.handle.was_alone();
        }
    }

    /// Marks `wait_for_all` as satisfied.
    pub(super) fn wait_for_all_satisfied(&self) {
        self.handle.wait_for_all_satisfied();
    }

    /// Sets whether a partition without quorum keeps its resources running.
    pub(super) fn set_serves_without_quorum(&self, serves: bool) {
        self.handle.serves_without_quorum(serves);
    }

    /// Reports what this node knows about the replicated log.
    pub(super) fn log_changed(&self, claim: Box<LogClaim>) {
        self.handle.log_changed(claim);
    }

    /// Returns a function with which another thread reports the votes of the quorum device.
    pub(super) fn device_answers(
        &self,
    ) -> std::io::Result<impl Fn(DeviceAnswer, Option<Duration>) + Send + use<>> {
        self.handle.device_answers()
    }

    /// Returns a flag that is `true` while no heartbeats are sent. It changes even if the event
    /// loop hangs.
    pub(super) fn stuck(&self) -> watch::Receiver<bool> {
        self.stuck.clone()
    }

    /// Sets the number of expected votes.
    pub(super) fn set_expected_votes(&self, votes: u32) {
        self.handle.expected_votes(votes);
    }
}

fn input(notice: Notice, name: &impl Fn(&NodeId) -> String) -> Option<GroupInput> {
    Some(match notice {
        Notice::Stuck(_) => return None,
        Notice::View(view) => GroupInput::View(view),
        Notice::MemberRestarted { node, incarnation: _ } => GroupInput::Restarted(node),
        Notice::Peer { node, change } => {
            let name = name(&node);
            let (kind, text) = match change {
                PeerChange::Appeared { .. } => {
                    ("appeared", format!("receiving heartbeats from {name}"))
                }
                PeerChange::Lost { silent_ms } => {
                    ("lost", format!("{name} is lost: silent for {silent_ms} ms"))
                }
                PeerChange::Rebooted => ("rebooted", format!("{name} has rebooted")),
                PeerChange::Left => return Some(GroupInput::PeerLeft(node)),
            };
            let is_warning = matches!(change, PeerChange::Lost { .. } | PeerChange::Rebooted);
            GroupInput::Info { kind, peer: name, text, is_warning }
        }
        Notice::LinkChange { node, link, up } => {
            GroupInput::Link { peer: name(&node), link: link.0, up }
        }
        Notice::Warning(warning) => GroupInput::Warning(warning),
        Notice::Listen { ms } => GroupInput::Listen { ms },
        Notice::HoldFencing { ms } => GroupInput::HoldFencing { ms },
        Notice::AwaitToken { ms } => GroupInput::AwaitToken { ms },
        Notice::AskDevice(question) => GroupInput::AskDevice(question),
        Notice::SmallestQuorum(nodes) => GroupInput::SmallestQuorum(nodes),
        Notice::StartsAlone(value) => GroupInput::StartsAlone(value),
        Notice::KeepVotes(memory) => GroupInput::KeepVotes(memory),
        Notice::EvenSplit(rule) => GroupInput::EvenSplit(rule),
        Notice::Left => GroupInput::Left,
    })
}

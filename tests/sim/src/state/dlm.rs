//! The state of the lock manager on a host: its kernel and its `dlm_controld`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use dlm::core::Lockspaces;
use dlm::core::interface::{Effect, Event};
use dlm::core::saved::Saved;
use model::NodeId;
use node::core::DlmInput;

use crate::kernel::Kernel;

/// The facts about lockspaces that outlast a boot.
#[derive(Debug, Default)]
pub(crate) struct LockspaceHistory {
    /// The instances that lost their power or were excluded while they could hold locks.
    pub(crate) failed: BTreeSet<u64>,
    /// The instances that have withdrawn, each with `true` if its kernel has `release_recover`.
    pub(crate) withdrawn: BTreeMap<u64, bool>,
    /// The last time at which the log of a DC lacked the feature level for lockspaces.
    pub(crate) lacked_level_at: u64,
}

/// The lock manager of one boot.
#[derive(Debug, Default)]
pub(crate) struct DlmHost {
    pub(crate) kernel: Kernel,
    /// `true` once a program has created a lockspace.
    pub(crate) has_had_lockspace: bool,
    /// `true` once a program has withdrawn, or has left when the daemon could not learn how.
    pub(crate) may_have_withdrawn: bool,
    /// `true` once the daemon has asked for a fencing, so that a journal is replayed.
    pub(crate) has_requested_fencing: bool,
    /// The daemon's state in `/run/systole/dlm`, or `None` if no daemon has run yet.
    pub(crate) saved: Option<Saved>,
    pub(crate) daemon: Option<DlmDaemon>,
    /// The connection on which the node daemon sends.
    pub(crate) accepted_link: Option<u64>,
    /// The time until which the daemon and the programs are paused.
    pub(crate) frozen_until: u64,
}

/// One run of `dlm_controld`.
#[derive(Debug)]
pub(crate) struct DlmDaemon {
    pub(crate) life: u64,
    pub(crate) core: Lockspaces,
    /// The effects of the last event that are not carried out yet.
    pub(crate) effects: VecDeque<Effect>,
    /// `true` while `effects` belong to the first uevent in the socket, which is consumed after them.
    pub(crate) has_peeked: bool,
    /// `true` once the core knows which lockspaces the kernel has.
    pub(crate) has_scanned: bool,
    /// The connection to the node daemon.
    pub(crate) link: Option<u64>,
    /// The unread events from that connection.
    pub(crate) inbox: VecDeque<Event>,
    /// The time until which the last effect blocks the daemon.
    pub(crate) busy_until: u64,
    /// The time of the last timer that was scheduled.
    pub(crate) timer_at: u64,
    /// The number of effects after which the daemon is killed.
    pub(crate) dies_after: Option<u64>,
}

/// A scheduled event of the lock manager on a host.
#[derive(Debug)]
pub(crate) enum DlmEvent {
    Start {
        node: NodeId,
        boots: u64,
    },
    /// The daemon continues its work.
    Wake {
        node: NodeId,
        life: u64,
    },
    /// The daemon tries to connect to its node daemon.
    Dial {
        node: NodeId,
        life: u64,
    },
    /// The node daemon with the number `life` receives an input on the connection `link`.
    AtNode {
        node: NodeId,
        life: u64,
        link: u64,
        input: Box<DlmInput>,
    },
    /// A program joins a lockspace, or leaves it if it has joined.
    Toggle {
        node: NodeId,
        name: &'static str,
    },
}

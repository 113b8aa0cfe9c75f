//! Safeguards that the simulator can disable, to show that its invariants detect their absence.
//!
//! A state machine calls [`Safeguard::is_enabled`] where the safeguard applies. Only the simulator
//! calls [`Safeguard::disable_only`], which affects only the calling thread. No option, file or
//! environment variable of the shipped program disables a safeguard.

use std::cell::Cell;

thread_local! {
    static DISABLED: Cell<Option<Safeguard>> = const { Cell::new(None) };
}

/// A rule in a state machine that prevents one kind of failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safeguard {
    /// A fenced node is unfenced only after it has rebooted or has stopped all its resources.
    UnfenceAfterStop,
    /// Resources that a node left running when its cluster services stopped gracefully do not start
    /// elsewhere.
    LeftRunning,
    /// A node gets no resources while a fence agent acts on it. A successful fencing is recorded
    /// for the boot of the node that the agent actually ended.
    HoldWhileFencing,
    /// A pending fencing is cancelled if the target's heartbeats have resumed. This is checked
    /// before each attempt.
    SpareHeardNode,
    /// An executor that does not respond is restarted. If that does not help, its node is fenced.
    ExecutorDeadline,
    /// A member whose heartbeats arrive but whose messages do not is fenced after a deadline.
    ConnectionDeadline,
    /// A node that has just lost contact with all its peers does not decide which of them to evict.
    IsolatedNodeAbstains,
    /// A node that was paused waits for one token timeout before it declares a peer lost.
    PausedNodeListens,
    /// A restarted executor remembers the highest DC term that it has seen, so it still refuses
    /// commands from a former DC.
    StoredAuthority,
    /// In a two-node cluster, the tie breaker passes to the remaining node when the other node
    /// leaves gracefully.
    TieBreakerHandover,
    /// When the last problem that a node reported to the other members is over, the node tells them
    /// so.
    ProblemWithdrawal,
    /// A partition that could not write the replicated log has no quorum, whatever its votes.
    QuorumNeedsLog,
    /// Half of the log's voters continue only if they have seen the other half since they started.
    HalfHasMetOthers,
    /// A lost node is removed from its lockspaces only after it is confirmed off.
    LockspaceAwaitsFencing,
    /// A lockspace starts only after all its members have stopped it.
    LockspaceBarrier,
    /// A node that has a lockspace is never recorded as having left in order.
    LockHolderNeverClean,
    /// The journal of a member that has not left its lockspace in order is replayed.
    WithdrawalReplay,
    /// A router does not judge alone. It reports the loss of a remote node only after a majority has
    /// responded to it, and the loss counts only if no member reaches that node.
    RouterAsksMajority,
    /// A new DC starts nothing before it knows what runs on the remote nodes.
    AwaitRemoteNodes,
    /// While an operation runs, no action of a newer plan begins on a related resource.
    RelatedResourcesWait,
    /// After all members have booted, the log's record that an absent node is off no longer counts.
    ProofPerBoot,
    /// A node that reaches no agreement in time installs a view alone, and merges again.
    AgreementDeadline,
    /// A node that is still heard is fenced only once the view has been stable for a token.
    StableViewBeforeFencing,
    /// A voter that was being unfenced when it lost the others does not continue without them.
    UnfencingVoidsLicence,
    /// An event is a cause only for the plan that it has triggered, and until that plan is complete.
    CausesExpire,
    /// A resource that should run and does not is a problem.
    MissingResourceIsProblem,
}

impl Safeguard {
    /// Returns `true` unless the simulator has disabled this safeguard on the current thread.
    pub fn is_enabled(self) -> bool {
        DISABLED.get() != Some(self)
    }

    /// Disables `safeguard` on the current thread and enables all others.
    pub fn disable_only(safeguard: Option<Self>) {
        DISABLED.set(safeguard);
    }
}

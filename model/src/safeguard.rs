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
    /// Resources that a node left running after a graceful stop do not start elsewhere.
    LeftRunning,
    /// A node gets no resources while a fence agent acts on it, and a successful fencing applies to
    /// the boot that was actually fenced.
    HoldWhileFencing,
    /// Before each fencing attempt, the fencing is cancelled if the target's heartbeats have
    /// resumed.
    SpareHeardNode,
    /// An executor that does not respond is restarted. If that does not help, its node is fenced.
    ExecutorDeadline,
    /// A member whose heartbeats arrive but whose messages do not is fenced after a deadline.
    ConnectionDeadline,
    /// A node that has just lost contact with all its peers does not decide which of them to evict.
    IsolatedNodeAbstains,
    /// A node that was paused waits for one token timeout before it declares a peer lost.
    PausedNodeListens,
    /// A restarted executor remembers the highest authority that it has seen.
    StoredAuthority,
    /// In a two-node cluster, the tie breaker passes to the remaining node when the other node
    /// leaves gracefully.
    TieBreakerHandover,
    /// A node withdraws its last problem from the other members when the problem is over.
    ProblemWithdrawal,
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

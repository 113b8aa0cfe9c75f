//! Safeguards that the simulator can disable, to show that its invariants detect their absence.
//!
//! A core asks [`Safeguard::is_enabled`] at the place where the safeguard acts. Only the simulator calls
//! [`Safeguard::disable_only`], and the call affects its own thread. No option, file or environment variable of the
//! shipped program disables a safeguard.

use std::cell::Cell;

thread_local! {
    static DISABLED: Cell<Option<Safeguard>> = const { Cell::new(None) };
}

/// A rule inside a core that prevents one kind of failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safeguard {
    /// A fenced node is unfenced only after it has rebooted or has stopped all its resources.
    UnfenceAfterStop,
    /// Resources that a node left running at an orderly stop do not start elsewhere.
    LeftRunning,
    /// A node gets no resources while a fence agent acts on it, and the agent's success covers the boot that it hit.
    HoldWhileFencing,
    /// A node that is heard again is spared before each attempt to fence it.
    SpareHeardNode,
    /// An executor that does not respond is restarted. If that does not help, its node is fenced.
    ExecutorDeadline,
    /// A member whose heartbeats arrive but whose messages do not is fenced after a deadline.
    ConnectionDeadline,
    /// A node that has just missed all its peers does not decide which of them is out.
    IsolatedNodeAbstains,
    /// A node that was paused listens for one token before it declares a peer lost.
    PausedNodeListens,
    /// A restarted executor remembers the highest authority that it has seen.
    StoredAuthority,
    /// The tie breaker of a pair passes to the node that stays when the other one leaves in order.
    TieBreakerHandover,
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

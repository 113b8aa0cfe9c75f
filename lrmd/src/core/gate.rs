//! Refuses commands from an outdated DC, and commands that could activate a resource without
//! quorum.
//!
//! Each command carries an `Authority`, a number that grows with each new DC and with each command.

use model::{Authority, OperationName};

/// The reason for refusing a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The command is older than one already seen, so it may come from a DC that has been replaced.
    StaleAuthority,
    /// The command could activate a resource, and this node's partition has no quorum.
    Inquorate,
    /// The command would start or promote a resource whose grant has ended.
    NoTicket,
    /// The command presumes a state that the executor has ended by itself.
    StateChanged,
}

/// The checks that every command from a DC must pass: it is not older than one already seen, and it
/// activates no resource without quorum.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate {
    highest: Authority,
    quorate: bool,
}

impl Gate {
    /// Returns the `Authority` (the DC's election term and command number) of the newest command
    /// seen.
    pub(crate) fn highest(&self) -> Authority {
        self.highest
    }

    /// Sets the quorum state reported by the node daemon. The initial state is no quorum.
    pub(crate) fn set_quorate(&mut self, quorate: bool) {
        self.quorate = quorate;
    }

    /// Restores the newest DC election term that a previous executor process saw, so that commands
    /// from older DCs are still refused.
    pub(crate) fn restore(&mut self, authority: Authority) {
        self.highest = self.highest.max(authority);
    }

    /// Forgets the newest DC election term and command number seen, so that any DC is accepted.
    /// Used when the replicated log that numbered those terms has been discarded.
    pub(crate) fn reset_authority(&mut self) {
        self.highest = Authority::default();
    }

    /// Accepts a DC's request to join, unless a command from a newer DC has been seen.
    ///
    /// Only the `generation` and `term` of `authority`, which identify the DC's time in office, are
    /// compared. A join always has sequence number 0, so comparing that too would keep the same DC
    /// from joining again. The stored maximum never decreases.
    pub(crate) fn join(&mut self, authority: Authority) -> Result<(), Refusal> {
        if (authority.generation, authority.term) < (self.highest.generation, self.highest.term) {
            return Err(Refusal::StaleAuthority);
        }
        self.highest = self.highest.max(authority);
        Ok(())
    }

    /// Accepts a command unless it is older than one already seen. Quorum is not checked, so this
    /// suits commands that start nothing, such as cancel and forget.
    pub(crate) fn command(&mut self, authority: Authority) -> Result<(), Refusal> {
        if authority < self.highest {
            return Err(Refusal::StaleAuthority);
        }
        self.highest = authority;
        Ok(())
    }

    /// Accepts an operation unless its command is older than one already seen, or it could activate
    /// a resource while this node has no quorum.
    pub(crate) fn execute(
        &mut self,
        authority: Authority,
        operation: &OperationName,
    ) -> Result<(), Refusal> {
        if !self.quorate && operation.may_activate() {
            return Err(if authority < self.highest {
                Refusal::StaleAuthority
            } else {
                Refusal::Inquorate
            });
        }
        self.command(authority)
    }
}

#[cfg(test)]
mod tests {
    use model::{Generation, Term};

    use super::*;

    fn authority(generation: u64, term: u64, sequence: u64) -> Authority {
        Authority { generation: Generation(generation), term: Term(term), sequence }
    }

    fn once(action: &str) -> OperationName {
        OperationName::new(action, 0)
    }

    #[test]
    fn a_lower_authority_is_refused_and_leaves_the_mark_alone() {
        let mut gate = Gate::default();
        gate.set_quorate(true);
        assert_eq!(gate.command(authority(1, 5, 3)), Ok(()));
        for low in [authority(1, 5, 2), authority(1, 4, 99), authority(0, 9, 99)] {
            assert_eq!(gate.command(low), Err(Refusal::StaleAuthority), "{low}");
            assert_eq!(gate.execute(low, &once("start")), Err(Refusal::StaleAuthority), "{low}");
        }
        assert_eq!(gate.highest(), authority(1, 5, 3));
        assert_eq!(gate.execute(authority(2, 0, 0), &once("start")), Ok(()));
    }

    #[test]
    fn the_same_term_may_join_again_without_lowering_the_mark() {
        let mut gate = Gate::default();
        assert_eq!(gate.command(authority(1, 5, 30)), Ok(()));
        assert_eq!(gate.join(authority(1, 5, 0)), Ok(()));
        assert_eq!(gate.highest(), authority(1, 5, 30));
        assert_eq!(gate.join(authority(1, 4, 0)), Err(Refusal::StaleAuthority));
        assert_eq!(gate.join(authority(1, 6, 0)), Ok(()));
        assert_eq!(gate.command(authority(1, 5, 31)), Err(Refusal::StaleAuthority));
    }

    #[test]
    fn without_quorum_nothing_starts() {
        let mut gate = Gate::default();
        for action in ["start", "promote", "migrate_from", "migrate_to", "reload", "reload-agent"] {
            assert_eq!(
                gate.execute(authority(1, 1, 1), &once(action)),
                Err(Refusal::Inquorate),
                "{action}"
            );
        }
        assert_eq!(gate.highest(), Authority::default(), "a refused command raises nothing");
        for action in ["stop", "demote", "notify", "monitor"] {
            assert_eq!(gate.execute(authority(1, 1, 1), &once(action)), Ok(()), "{action}");
        }
    }
}

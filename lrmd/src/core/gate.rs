//! Accepts or refuses commands based on their authority and on quorum.

use model::{Authority, OperationName};

/// The reason for refusing a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The command's authority is lower than the highest seen.
    StaleAuthority,
    /// The command could activate a resource, and this node's partition has no quorum.
    Inquorate,
}

/// The authority and quorum check that every command from a DC must pass.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate {
    highest: Authority,
    quorate: bool,
}

impl Gate {
    /// Returns the highest authority seen.
    pub(crate) fn highest(&self) -> Authority {
        self.highest
    }

    /// Sets the quorum state reported by the node daemon. The initial state is no quorum.
    pub(crate) fn set_quorate(&mut self, quorate: bool) {
        self.quorate = quorate;
    }

    /// Restores the highest authority seen by a previous executor.
    pub(crate) fn restore(&mut self, authority: Authority) {
        self.highest = self.highest.max(authority);
    }

    /// Resets the highest authority, because the replicated log that it came from is no longer
    /// valid.
    pub(crate) fn reset_authority(&mut self) {
        self.highest = Authority::default();
    }

    /// Accepts a join unless a later generation or term has been seen.
    ///
    /// A join starts at sequence 0, so the sequence is ignored to let the same DC rejoin. The
    /// highest authority never decreases.
    pub(crate) fn join(&mut self, authority: Authority) -> Result<(), Refusal> {
        if (authority.generation, authority.term) < (self.highest.generation, self.highest.term) {
            return Err(Refusal::StaleAuthority);
        }
        self.highest = self.highest.max(authority);
        Ok(())
    }

    /// Accepts a command unless its authority is stale. Quorum is not checked, so this suits safe
    /// commands such as cancel and forget.
    pub(crate) fn command(&mut self, authority: Authority) -> Result<(), Refusal> {
        if authority < self.highest {
            return Err(Refusal::StaleAuthority);
        }
        self.highest = authority;
        Ok(())
    }

    /// Accepts an operation unless its authority is stale, or it could activate a resource without
    /// quorum.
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

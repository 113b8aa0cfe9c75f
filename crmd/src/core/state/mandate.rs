//! This node's role in the cluster and the authority of its commands.

use model::{Authority, Generation, Monotonic, Term};

use crate::core::interface::Duty;

/// This node's role, the time at which it took the role, and the authority of its next command.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Mandate {
    duty: Duty,
    /// `true` if the partition had quorum when this node took over.
    began_quorate: bool,
    since: Monotonic,
    next: Authority,
}

impl Mandate {
    /// Takes over as DC or coordinator. Returns `true` if this node has already done so in this
    /// term.
    pub(in crate::core) fn begin(
        &mut self,
        now: Monotonic,
        duty: Duty,
        (generation, term): (Generation, Term),
        quorate: bool,
    ) -> bool {
        let same_term = self.term() == (generation, term);
        // Sequence numbers continue within a term, because executors remember the highest one.
        let sequence = if same_term { self.next.sequence } else { 0 };
        self.next = Authority { generation, term, sequence };
        (self.duty, self.began_quorate, self.since) = (duty, quorate, now);
        same_term
    }

    /// Steps down to an ordinary member.
    pub(in crate::core) fn end(&mut self) {
        self.duty = Duty::Member;
    }

    pub(in crate::core) fn duty(&self) -> Duty {
        self.duty
    }

    /// Returns the time at which this node took over.
    pub(in crate::core) fn since(&self) -> Monotonic {
        self.since
    }

    /// Returns `true` if this node is DC or coordinator and the quorum state matches that role.
    pub(in crate::core) fn allows(&self, quorate: bool) -> bool {
        match self.duty {
            Duty::Member => false,
            // If the quorum state has changed, this node is about to be assigned a new role.
            Duty::Coordinator => quorate == self.began_quorate,
            Duty::Dc => quorate,
        }
    }

    /// Returns the generation and term of the replicated log in which this node took over.
    pub(in crate::core) fn term(&self) -> (Generation, Term) {
        (self.next.generation, self.next.term)
    }

    /// Returns the sequence number of the next command.
    pub(in crate::core) fn next_sequence(&self) -> u64 {
        self.next.sequence
    }

    /// Returns the authority for one command.
    pub(in crate::core) fn authorize(&mut self) -> Authority {
        let authority = self.next;
        self.next.sequence += 1;
        authority
    }

    /// Advances the sequence number past `highest`, which an executor has already seen.
    pub(in crate::core) fn advance_past(&mut self, highest: u64) {
        self.next.sequence = self.next.sequence.max(highest + 1);
    }
}

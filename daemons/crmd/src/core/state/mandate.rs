//! This node's role in the cluster, and the numbers that it attaches to its commands so that
//! executors can reject commands from a former DC.

use model::{Authority, Generation, Monotonic, Term};

use crate::core::interface::Duty;

/// This node's role (such as DC), the time at which it took the role, and the Raft term and
/// sequence number for its next command to an executor.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Mandate {
    duty: Duty,
    /// `true` if the partition had quorum when this node took its current role.
    began_quorate: bool,
    since: Monotonic,
    next: Authority,
    vacancy: Option<Vacancy>,
}

/// Two terms of one generation, between which there was no DC.
#[derive(Clone, Copy, Debug)]
struct Vacancy {
    generation: Generation,
    previous: Term,
    term: Term,
}

impl Mandate {
    /// Takes the role `duty`, such as DC. Returns `true` if this node has already taken over before
    /// in the same Raft term.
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

    /// Advances the sequence number to a range that belongs to the view with this number.
    ///
    /// A coordinator shares its term with the DC or coordinator of an earlier view. Its join request
    /// must outrank their commands, or a delayed start could run after the history was reported.
    pub(in crate::core) fn outrank_earlier_views(&mut self, view: u64) {
        // The limit leaves room for the commands that follow.
        let first = view.min(u64::from(u32::MAX >> 1)) << 32;
        self.next.sequence = self.next.sequence.max(first);
    }

    /// Records that no term between `previous` and `term` has had a DC. This has no effect once
    /// `term` has begun, because the DC may have started resources without listing them.
    pub(in crate::core) fn note_vacancy(
        &mut self,
        generation: Generation,
        previous: Term,
        term: Term,
    ) {
        if self.term() != (generation, term) {
            self.vacancy = Some(Vacancy { generation, previous, term });
        }
    }

    /// Returns the term of the previous DC, if terms without a DC lie between it and this one.
    fn before_vacancy(&self) -> Option<(Generation, Term)> {
        let vacancy = self.vacancy.filter(|one| (one.generation, one.term) == self.term())?;
        Some((vacancy.generation, vacancy.previous))
    }

    /// Returns `true` if `earlier` is the term of this DC, or if no other DC lies between the two.
    pub(in crate::core) fn is_or_follows(&self, earlier: (Generation, Term)) -> bool {
        let (generation, term) = self.term();
        let steps = (generation.0.checked_sub(earlier.0.0), term.0.checked_sub(earlier.1.0));
        // The survivor of a pair needs one term to become the only voter, and one to be elected.
        matches!(steps, (Some(0), Some(0 | 1)) | (Some(1), Some(2)))
            || self.before_vacancy() == Some(earlier)
    }

    /// Steps down to an ordinary member.
    pub(in crate::core) fn end(&mut self) {
        self.duty = Duty::Member;
    }

    pub(in crate::core) fn duty(&self) -> Duty {
        self.duty
    }

    /// Returns the time at which this node took its current role.
    pub(in crate::core) fn since(&self) -> Monotonic {
        self.since
    }

    /// Returns `true` if this node may make decisions in the given quorum state. A DC needs quorum.
    /// For a coordinator (the DC's stand-in), the quorum state must be the same as when it took
    /// over.
    pub(in crate::core) fn allows(&self, quorate: bool) -> bool {
        match self.duty {
            Duty::Member => false,
            // A coordinator (the DC's stand-in) stops deciding when the quorum state changes,
            // because it is about to be assigned a new role.
            Duty::Coordinator => quorate == self.began_quorate,
            Duty::Dc => quorate,
        }
    }

    /// Returns the Raft term in which this node took its role, together with the log's generation,
    /// which counts forced changes of the Raft voters.
    pub(in crate::core) fn term(&self) -> (Generation, Term) {
        (self.next.generation, self.next.term)
    }

    /// Returns the sequence number of the next command.
    pub(in crate::core) fn next_sequence(&self) -> u64 {
        self.next.sequence
    }

    /// Returns the term and sequence number to attach to the next executor command, and increments
    /// the sequence number.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_next_dc_follows_a_term() {
        let follows = |generation, term| {
            let mut mandate = Mandate::default();
            mandate.begin(Monotonic(0), Duty::Dc, (Generation(generation), Term(term)), true);
            mandate.is_or_follows((Generation(1), Term(5)))
        };
        assert!(follows(1, 5) && follows(1, 6) && follows(2, 7));
        assert!(!follows(1, 4) && !follows(1, 7) && !follows(2, 8) && !follows(3, 7));
    }
}

//! A DC's requests to the watchdog of one remote node.

use model::Authority;

/// The last request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Request {
    /// Nothing, or the request to disarm the watchdog may have been lost.
    #[default]
    Unknown,
    /// To be armed, first with this authority.
    Arm(Authority),
    Disarm,
}

/// The facts that decide the next [`ArmingStep`].
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct ArmingFacts {
    pub(in crate::core) must_disarm: bool,
    /// `true` if a change of the node's record is pending.
    pub(in crate::core) has_proposal: bool,
    /// `true` if the node's record has a watchdog.
    pub(in crate::core) is_recorded: bool,
}

/// A step towards the wanted state of a watchdog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum ArmingStep {
    /// Send a join request, which a request to arm the watchdog precedes.
    Rejoin,
    /// Remove the watchdog from the node's record.
    UpdateRecord,
    Disarm,
}

/// The state of a remote node's watchdog, as far as this DC has requested it.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Arming {
    request: Request,
    is_closing: bool,
}

impl Arming {
    /// Returns the authority of the first request to arm the watchdog, while that request holds.
    pub(in crate::core) fn requested_by(&self) -> Option<Authority> {
        if let Request::Arm(authority) = self.request { Some(authority) } else { None }
    }

    pub(in crate::core) fn is_disarmed(&self) -> bool {
        self.request == Request::Disarm
    }

    /// Returns `true` while the connection is about to stop although resources stay on the node.
    pub(in crate::core) fn is_closing(&self) -> bool {
        self.is_closing
    }

    pub(super) fn arm(&mut self, authority: Authority) {
        self.request = Request::Arm(self.requested_by().unwrap_or(authority));
    }

    pub(super) fn forget_request(&mut self) {
        self.request = Request::Unknown;
    }

    pub(super) fn begin_closing(&mut self) {
        self.is_closing = true;
    }

    pub(super) fn end_closing(&mut self) {
        self.is_closing = false;
    }

    /// Returns the step that the caller must take now.
    pub(super) fn advance(&mut self, facts: ArmingFacts) -> Option<ArmingStep> {
        match (facts.must_disarm, self.request) {
            (false, Request::Arm(_)) | (true, Request::Disarm) => None,
            (false, Request::Unknown | Request::Disarm) => Some(ArmingStep::Rejoin),
            (true, _) if facts.has_proposal => None,
            (true, _) if facts.is_recorded => Some(ArmingStep::UpdateRecord),
            (true, Request::Unknown | Request::Arm(_)) => {
                self.request = Request::Disarm;
                Some(ArmingStep::Disarm)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watchdog_leaves_the_record_before_it_is_disarmed() {
        let mut arming = Arming::default();
        arming.arm(Authority::default());
        let facts = |has_proposal, is_recorded| ArmingFacts {
            must_disarm: true,
            has_proposal,
            is_recorded,
        };
        assert_eq!(arming.advance(facts(false, true)), Some(ArmingStep::UpdateRecord));
        assert_eq!(arming.advance(facts(true, true)), None);
        assert_eq!(arming.advance(facts(false, false)), Some(ArmingStep::Disarm));
        assert_eq!(arming.advance(facts(false, false)), None);
        arming.forget_request();
        assert_eq!(arming.advance(facts(false, false)), Some(ArmingStep::Disarm));
    }

    #[test]
    fn a_repeated_request_keeps_the_first_authority() {
        let (mut arming, first) = (Arming::default(), Authority::default());
        arming.arm(first);
        arming.arm(Authority { sequence: 1, ..first });
        assert_eq!(arming.requested_by(), Some(first));
    }
}

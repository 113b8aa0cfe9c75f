//! A DC's search for a member that reaches one remote node.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId};

/// The pause between two surveys.
const INTERVAL_MS: u64 = 1_000;
/// The time for which a member tries to connect before the first survey.
const HEAD_START_MS: u64 = 500;
/// The number of strikes at which a member's response to a survey no longer counts.
const STRIKES_MAX: u32 = 3;
/// The time after its last strike at which a member's strikes are forgotten.
const STRIKES_LAST_MS: u64 = 600_000;

/// The reason why a remote node may need another router. It names the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum Trouble {
    LinkFailed(NodeId),
    /// The remote node may run resources, and the start of its connection has not ended.
    Connecting(NodeId),
}

impl Trouble {
    pub(in crate::core) fn router(self) -> NodeId {
        let (Self::LinkFailed(router) | Self::Connecting(router)) = self;
        router
    }
}

/// The meaning of the last survey for a [`Trouble`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum Verdict {
    /// No survey has ended yet.
    Pending,
    /// A member that deserves an attempt reaches the remote node.
    Reachable,
    Lost,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Survey {
    #[default]
    Idle,
    Due(Monotonic),
    Running,
}

/// The facts that decide the next [`ReachStep`].
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct ReachFacts {
    pub(in crate::core) trouble: Option<Trouble>,
    /// `true` if the remote node responds to the DC.
    pub(in crate::core) responds: bool,
    /// `true` if surveys are wanted even without trouble.
    pub(in crate::core) is_watched: bool,
    /// `true` if the search has ended in a fencing, and that fencing has failed.
    pub(in crate::core) fencing_fails: bool,
}

/// The work that follows a step of the search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::core) struct ReachStep {
    pub(in crate::core) begins_survey: bool,
    /// The router that has had its attempt, and is to be replaced.
    pub(in crate::core) replaced: Option<NodeId>,
}

/// The surveys about one remote node, and the members that have failed it.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Reach {
    case: Option<(Trouble, Verdict)>,
    survey: Survey,
    /// The members that have had their attempt since the remote node last responded to the DC.
    tried: BTreeSet<NodeId>,
    /// The members that have failed a visit since they were last readmitted.
    missed: BTreeSet<NodeId>,
    /// The last time at which each member reached the remote node just before or during an attempt to
    /// connect. Any other member may have been cut off while no survey of this DC ran.
    witnessed: BTreeMap<NodeId, Monotonic>,
    /// The number of links that each member has lost although it reached the remote node, plus its
    /// repeated attempts, and the time of the last one.
    strikes: BTreeMap<NodeId, (u32, Monotonic)>,
}

impl Reach {
    pub(in crate::core) fn case(&self) -> Option<(Trouble, Verdict)> {
        self.case
    }

    pub(super) fn advance(&mut self, now: Monotonic, facts: ReachFacts) -> ReachStep {
        let replaced = self.follow(now, facts.trouble);
        if facts.responds {
            self.tried.clear();
            self.forget_old_strikes(now);
        } else if facts.fencing_fails {
            self.renew_attempts(now);
        }
        ReachStep { begins_survey: self.take_survey(now, facts.is_watched), replaced }
    }

    /// Returns `true` if another member may still get an attempt to connect.
    pub(super) fn others_wait(&self) -> bool {
        matches!(
            self.case,
            Some(
                (Trouble::LinkFailed(_), Verdict::Pending)
                    | (Trouble::Connecting(_), Verdict::Reachable)
            )
        )
    }

    /// Records the current trouble. Returns the router of the former one if that is to be replaced.
    fn follow(&mut self, now: Monotonic, trouble: Option<Trouble>) -> Option<NodeId> {
        if self.case.map(|(known, _)| known) == trouble {
            return None;
        }
        self.survey = match trouble {
            Some(Trouble::LinkFailed(_)) => Survey::Due(now),
            Some(Trouble::Connecting(_)) => Survey::Due(now + HEAD_START_MS),
            None => Survey::Idle,
        };
        let next = trouble.map(|trouble| (trouble, Verdict::Pending));
        let (former, verdict) = std::mem::replace(&mut self.case, next)?;
        let replaced = (verdict == Verdict::Reachable).then_some(former.router());
        self.tried.extend(replaced);
        replaced
    }

    /// Returns `true` if a survey must begin now. Without trouble, there are surveys only while the
    /// node `is_watched`.
    fn take_survey(&mut self, now: Monotonic, is_watched: bool) -> bool {
        match self.survey {
            _ if self.case.is_none() && !is_watched => self.survey = Survey::Idle,
            Survey::Idle => self.survey = Survey::Due(now + INTERVAL_MS),
            Survey::Due(at) if now >= at => {
                self.survey = Survey::Running;
                return true;
            }
            Survey::Due(_) | Survey::Running => {}
        }
        false
    }

    /// Handles the end of a survey, in which the given members have reached the remote node. Returns
    /// `false` if the survey is outdated.
    pub(super) fn conclude(
        &mut self,
        now: Monotonic,
        current: Option<Trouble>,
        reached: &BTreeSet<NodeId>,
    ) -> bool {
        if self.case.map(|(known, _)| known) != current || self.survey != Survey::Running {
            return false;
        }
        self.survey = Survey::Idle;
        let Some((trouble, former)) = self.case else { return true };
        let router = trouble.router();
        let had_link = trouble == Trouble::LinkFailed(router);
        if had_link && former == Verdict::Pending {
            self.forget_old_strikes(now);
            if reached.contains(&router) {
                self.strike(router, now);
            }
        }
        if !had_link && reached.contains(&router) {
            self.witnessed.insert(router, now);
        }
        // The scheduler chooses a member twice only if none of the others may hold the connection.
        let has_hope = !self.tried.contains(&router)
            && reached.iter().any(|member| self.trusts(*member) && (had_link || *member != router));
        self.case = Some((trouble, if has_hope { Verdict::Reachable } else { Verdict::Lost }));
        true
    }

    /// Returns `true` if a member that reaches the remote node can be expected to hold its
    /// connection.
    pub(in crate::core) fn trusts(&self, member: NodeId) -> bool {
        !self.tried.contains(&member) && self.strikes_of(member) < STRIKES_MAX
    }

    fn strikes_of(&self, member: NodeId) -> u32 {
        self.strikes.get(&member).map_or(0, |(count, _)| *count)
    }

    fn strike(&mut self, member: NodeId, now: Monotonic) {
        self.strikes.insert(member, (self.strikes_of(member) + 1, now));
    }

    /// Forgets expired strikes. Do not call this during a search, which they must end even if its
    /// attempts are slow.
    fn forget_old_strikes(&mut self, now: Monotonic) {
        self.strikes.retain(|_, (_, at)| now < *at + STRIKES_LAST_MS);
    }

    /// Gives another attempt to the members whose strikes have expired.
    fn renew_attempts(&mut self, now: Monotonic) {
        let expired = self.strikes.iter().filter(|(_, (_, at))| now >= *at + STRIKES_LAST_MS);
        for (member, _) in expired {
            self.tried.remove(member);
        }
        self.forget_old_strikes(now);
    }

    /// Records that a member has failed to connect. An old visit proves nothing about that attempt.
    pub(super) fn note_failure(&mut self, member: NodeId, now: Monotonic) {
        self.witnessed.retain(|one, at| *one != member || now < *at + STRIKES_LAST_MS);
    }

    pub(super) fn note_misses(&mut self, missed: &BTreeSet<NodeId>) {
        self.missed.extend(missed);
    }

    /// Gives another attempt to a member that reaches the remote node and may have been cut off before.
    /// A second attempt in one search is a strike, so that an unsteady network cannot put off a
    /// fencing.
    pub(super) fn readmit(&mut self, member: NodeId, now: Monotonic) -> bool {
        let may_have_missed =
            self.missed.contains(&member) || !self.witnessed.contains_key(&member);
        if !may_have_missed || self.strikes_of(member) >= STRIKES_MAX {
            return false;
        }
        self.missed.remove(&member);
        self.witnessed.insert(member, now);
        if self.tried.remove(&member) {
            self.strike(member, now);
        }
        true
    }

    /// Forgets the search for a node that runs nothing. Surveys go on while it is watched.
    pub(super) fn end_search(&mut self) {
        self.case = None;
        self.tried.clear();
        self.strikes.clear();
    }

    /// Records a failed attempt to connect. Returns `true` if it was the member's first.
    pub(super) fn note_attempt(&mut self, member: NodeId) -> bool {
        self.tried.insert(member)
    }

    pub(super) fn deadline(&self) -> Option<Monotonic> {
        if let Survey::Due(at) = self.survey { Some(at) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_router_is_replaced_if_another_member_reaches_the_node() {
        let (mut reach, now) = (Reach::default(), Monotonic(0));
        let (trouble, reached) =
            (Some(Trouble::LinkFailed(NodeId(1))), BTreeSet::from([NodeId(2)]));
        let facts =
            ReachFacts { trouble, responds: false, is_watched: false, fencing_fails: false };
        assert!(reach.advance(now, facts).begins_survey && reach.others_wait());
        assert!(!reach.conclude(now, None, &reached));
        assert!(reach.conclude(now, trouble, &reached));
        let step = reach.advance(now, ReachFacts { trouble: None, ..facts });
        assert_eq!(step.replaced, Some(NodeId(1)));
        assert!(!reach.trusts(NodeId(1)));
    }

    #[test]
    fn a_member_of_a_remote_search_is_readmitted_once_for_each_miss_and_not_for_ever() {
        let (mut reach, member, now) = (Reach::default(), NodeId(1), Monotonic(0));
        assert!(reach.readmit(member, now));
        for round in 0..=STRIKES_MAX {
            reach.note_attempt(member);
            reach.note_failure(member, now);
            assert!(!reach.readmit(member, now));
            reach.note_misses(&[member].into());
            assert_eq!(reach.readmit(member, now), round < STRIKES_MAX);
        }
    }

    #[test]
    fn a_failure_from_a_former_dc_earns_one_attempt() {
        let (mut reach, member, now) = (Reach::default(), NodeId(1), Monotonic(0));
        assert!(reach.readmit(member, now));
        reach.end_search();
        assert!(!reach.readmit(member, now));
    }

    #[test]
    fn a_failure_that_no_survey_has_seen_earns_one_attempt() {
        let (mut reach, member) = (Reach::default(), NodeId(1));
        for (ms, expected) in [(0, true), (60_000, false), (STRIKES_LAST_MS, true)] {
            reach.note_failure(member, Monotonic(ms));
            assert_eq!(reach.readmit(member, Monotonic(ms)), expected, "{ms}");
        }
        assert!(!reach.readmit(member, Monotonic(3 * STRIKES_LAST_MS)));
    }

    #[test]
    fn strikes_last_until_the_node_responds() {
        let (mut reach, member) = (Reach::default(), NodeId(1));
        (0..STRIKES_MAX).for_each(|_| reach.strike(member, Monotonic(0)));
        let (trouble, late) = (Some(Trouble::Connecting(NodeId(2))), Monotonic(STRIKES_LAST_MS));
        let facts =
            ReachFacts { trouble, responds: false, is_watched: false, fencing_fails: false };
        reach.advance(Monotonic(0), facts);
        assert!(reach.advance(late, facts).begins_survey);
        assert!(reach.conclude(late, trouble, &[member].into()));
        assert!(!reach.others_wait() && !reach.readmit(member, late));
        reach.advance(late, ReachFacts { trouble: None, responds: true, ..facts });
        assert!(reach.trusts(member));
    }

    #[test]
    fn strikes_expire_while_the_fencing_fails_and_end_the_next_search_again() {
        let (mut reach, member) = (Reach::default(), NodeId(1));
        let searching =
            ReachFacts { trouble: None, responds: false, is_watched: true, fencing_fails: false };
        let failing = ReachFacts { fencing_fails: true, ..searching };
        for start in [Monotonic(0), Monotonic(2 * STRIKES_LAST_MS)] {
            (0..STRIKES_MAX).for_each(|_| reach.strike(member, start));
            reach.note_attempt(member);
            reach.advance(start + (STRIKES_LAST_MS - 1), failing);
            assert!(!reach.trusts(member));
            reach.advance(start + STRIKES_LAST_MS, searching);
            assert!(!reach.trusts(member));
            reach.advance(start + STRIKES_LAST_MS, failing);
            assert!(reach.trusts(member));
        }
    }
}

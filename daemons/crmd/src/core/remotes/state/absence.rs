//! The deadlines of a remote node without a connection, and the fencing that follows them.

use model::{Monotonic, NodeId};

/// The time for which resources wait for the connection to a remote node that runs nothing.
const SLOW_MS: u64 = 5_000;
/// The minimum time for the first attempt to connect. The router's report may have to wait until
/// its connection to the DC has moved to another link.
const ATTEMPT_MS: u64 = 5_000;
/// The time by which a fencing is postponed while the start of the connection has not been sent.
const POSTPONE_MS: u64 = 250;

/// A DC's progress in reconnecting to a remote node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::core) enum Search {
    #[default]
    Unplanned,
    Planned,
    Connecting,
}

/// The facts about a remote node that may run resources and has no connection.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct Missing {
    pub(in crate::core) search: Search,
    /// `true` if the start of the connection is planned, but has not been sent.
    pub(in crate::core) is_queued: bool,
    /// `true` if that start may be waiting for a plan or for a silent member.
    pub(in crate::core) may_be_blocked: bool,
    pub(in crate::core) deadtime_ms: u64,
}

/// The facts about the member that starts the connection.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct ConnectingRouter {
    pub(in crate::core) node: NodeId,
    pub(in crate::core) is_silent: bool,
    /// `true` if the member has yet to respond to a request for its history.
    pub(in crate::core) owes_response: bool,
}

/// The effect of a new plan on a remote node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum Planned {
    /// It fences the node, and may start the connection afterwards.
    Fencing {
        then_connects: bool,
    },
    /// It starts the connection after a fencing or an unfencing.
    ConnectionAfterFencing,
    Other,
}

/// The time that a missing node has left to connect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Timer {
    #[default]
    Stopped,
    Until(Monotonic),
    Overdue,
}

/// The node's fencing in the last plan, or in one whose operations on the connection still run.
/// `then_connects` is `true` if the last plan also starts the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Fencing {
    #[default]
    Unplanned,
    Planned {
        then_connects: bool,
    },
    /// A member has reached the node since that plan.
    Withdrawn {
        then_connects: bool,
    },
}

/// A DC's wait for the connection to one remote node.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Absence {
    timer: Timer,
    search: Search,
    fencing: Fencing,
    /// `true` if the last plan starts the connection only after a fencing or an unfencing. That may
    /// fail for any length of time, in which no node tries to connect, so the timer is stopped.
    follows_fencing: bool,
    /// The router that was asked for a sign of life when its time to connect had passed.
    asked_router: Option<NodeId>,
    /// The time at which resources stop waiting for the connection that is starting.
    slow_at: Option<Monotonic>,
}

impl Absence {
    /// Returns the time at which the node is fenced, unless that time has passed.
    pub(in crate::core) fn due(&self) -> Option<Monotonic> {
        if let Timer::Until(due) = self.timer { Some(due) } else { None }
    }

    pub(in crate::core) fn is_overdue(&self) -> bool {
        self.timer == Timer::Overdue
    }

    /// Returns `true` if a plan fences the node.
    pub(in crate::core) fn is_unclean(&self) -> bool {
        matches!(self.fencing, Fencing::Planned { .. })
    }

    pub(super) fn deadline(&self) -> Option<Monotonic> {
        self.due().into_iter().chain(self.slow_at).min()
    }

    /// Advances the timer, or stops it if the node is not `missing`. Returns `true` if the node has
    /// just become overdue.
    pub(super) fn follow(&mut self, now: Monotonic, missing: Option<Missing>) -> bool {
        let Some(Missing { search, is_queued, may_be_blocked, deadtime_ms }) = missing else {
            self.stop();
            return false;
        };
        if self.follows_fencing && search != Search::Connecting && !self.is_overdue() {
            self.stop();
            return false;
        }
        // The time begins again with each step, so that a slow DC fences no node that it has not
        // tried to reach.
        if !self.is_overdue() && (search > self.search || self.search == Search::Unplanned) {
            (self.search, self.timer, self.asked_router) = (search, Timer::Stopped, None);
        }
        let is_untried = is_queued || (may_be_blocked && self.search < Search::Connecting);
        let due = match self.timer {
            Timer::Overdue => return false,
            Timer::Stopped if search == Search::Connecting => now + deadtime_ms.max(ATTEMPT_MS),
            Timer::Stopped => now + deadtime_ms,
            Timer::Until(due) if is_untried && now >= due => now + POSTPONE_MS,
            Timer::Until(due) => due,
        };
        self.timer = if now >= due { Timer::Overdue } else { Timer::Until(due) };
        self.is_overdue()
    }

    /// Lets an attempt to connect count only if its router still responds. Returns `true` if the
    /// router must be asked for a sign of life.
    pub(super) fn check_router(&mut self, now: Monotonic, router: ConnectingRouter) -> bool {
        if router.is_silent && !self.is_overdue() {
            self.stop();
            self.asked_router = None;
        }
        if self.due().is_none_or(|due| now < due) {
            return false;
        }
        let is_new = self.asked_router.replace(router.node) != Some(router.node);
        if is_new || router.owes_response {
            self.timer = Timer::Until(now + POSTPONE_MS);
        }
        is_new
    }

    /// Times the connection to the node while it `is_awaited`. Returns `true` if resources
    /// must stop waiting for it.
    pub(super) fn time_connecting(&mut self, now: Monotonic, is_awaited: bool) -> bool {
        self.slow_at = is_awaited.then_some(self.slow_at.unwrap_or(now + SLOW_MS));
        self.slow_at.take_if(|at| now >= *at).is_some()
    }

    /// Lets the time begin again for another router, unless it has passed.
    pub(super) fn await_next_router(&mut self) {
        if !self.is_overdue() {
            self.search = Search::Unplanned;
        }
    }

    pub(super) fn note_plan(&mut self, plan: Planned) {
        self.follows_fencing = plan == Planned::ConnectionAfterFencing;
        self.fencing = match plan {
            Planned::Fencing { then_connects } => Fencing::Planned { then_connects },
            Planned::ConnectionAfterFencing | Planned::Other => Fencing::Unplanned,
        };
    }

    /// Begins the search again after a failed fencing, if no member has tried to connect and the
    /// connection may run.
    pub(super) fn retry_if_untried(&mut self) {
        let may_connect = match self.fencing {
            Fencing::Unplanned => false,
            Fencing::Planned { then_connects } | Fencing::Withdrawn { then_connects } => {
                then_connects
            }
        };
        if self.is_overdue() && may_connect && self.search < Search::Connecting {
            self.stop();
        }
    }

    /// Begins the search again, because a member has reached the node.
    pub(super) fn withdraw_fencing(&mut self) {
        self.stop();
        if let Fencing::Planned { then_connects } = self.fencing {
            self.fencing = Fencing::Withdrawn { then_connects };
        }
    }

    fn stop(&mut self) {
        (self.timer, self.search) = (Timer::Stopped, Search::Unplanned);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing(search: Search) -> Missing {
        Missing { search, is_queued: false, may_be_blocked: false, deadtime_ms: 1_000 }
    }

    #[test]
    fn each_step_restarts_the_time_and_a_node_becomes_overdue_once() {
        let mut absence = Absence::default();
        assert!(!absence.follow(Monotonic(0), Some(missing(Search::Planned))));
        assert_eq!(absence.due(), Some(Monotonic(1_000)));
        let connecting = Some(missing(Search::Connecting));
        assert!(!absence.follow(Monotonic(900), connecting));
        assert!(!absence.follow(Monotonic(5_899), connecting));
        assert!(absence.follow(Monotonic(5_900), connecting));
        assert!(!absence.follow(Monotonic(5_901), connecting));
        assert!(absence.is_overdue() && absence.deadline().is_none());
        absence.follow(Monotonic(6_000), None);
        assert!(!absence.is_overdue());
    }

    #[test]
    fn a_queued_start_postpones_the_fencing() {
        let mut absence = Absence::default();
        let queued = Some(Missing { is_queued: true, ..missing(Search::Planned) });
        absence.follow(Monotonic(0), queued);
        assert!(!absence.follow(Monotonic(1_000), queued));
        assert_eq!(absence.due(), Some(Monotonic(1_250)));
    }

    #[test]
    fn the_time_stops_while_the_start_waits_for_a_fencing_even_after_an_attempt() {
        let mut absence = Absence::default();
        absence.follow(Monotonic(0), Some(missing(Search::Connecting)));
        absence.note_plan(Planned::ConnectionAfterFencing);
        assert!(!absence.follow(Monotonic(60_000), Some(missing(Search::Planned))));
        assert_eq!(absence.due(), None);
        assert!(!absence.follow(Monotonic(61_000), Some(missing(Search::Connecting))));
        assert!(absence.follow(Monotonic(66_000), Some(missing(Search::Connecting))));
    }

    #[test]
    fn a_router_is_asked_once_and_a_silent_one_stops_the_time() {
        let mut absence = Absence::default();
        absence.follow(Monotonic(0), Some(missing(Search::Connecting)));
        let router = ConnectingRouter { node: NodeId(1), is_silent: false, owes_response: true };
        assert!(!absence.check_router(Monotonic(4_999), router));
        assert!(absence.check_router(Monotonic(5_000), router));
        assert!(!absence.check_router(Monotonic(5_250), router));
        assert_eq!(absence.due(), Some(Monotonic(5_500)));
        absence.check_router(Monotonic(5_300), ConnectingRouter { is_silent: true, ..router });
        assert_eq!(absence.due(), None);
    }

    #[test]
    fn an_untried_node_is_sought_again_only_if_the_plan_connects_to_it() {
        for then_connects in [false, true] {
            let mut absence = Absence::default();
            absence.follow(Monotonic(0), Some(missing(Search::Planned)));
            assert!(absence.follow(Monotonic(1_000), Some(missing(Search::Planned))));
            absence.note_plan(Planned::Fencing { then_connects });
            absence.retry_if_untried();
            assert_eq!(absence.is_overdue(), !then_connects);
        }
    }
}

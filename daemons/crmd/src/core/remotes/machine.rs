//! Routes each event of the remote nodes to its rule.

use model::NodeId;

use super::facts::Facts;
use super::interface::{Check, Event, Request, Step};
use super::state::{Remote, Remotes, Verdict};
use crate::core::cluster::Cluster;
use crate::core::interface::{Duty, Now};
use crate::core::link::LinkState;

/// The checks of each node.
const ALL_NODES: &[Check] =
    &[Check::Search, Check::Presence, Check::ConnectingRouter, Check::SlowConnection, Check::Marks];

/// The further checks of a node that responds.
const RESPONSIVE_NODES: &[Check] = &[
    Check::Return,
    Check::Closing,
    Check::AbandonedMove,
    Check::FormerRouters,
    Check::Watchdog,
    Check::Shutdown,
];

/// The further checks of a node that is not in the view.
const ABSENT_NODES: &[Check] = &[Check::MovedOver, Check::FailedLink, Check::RemovedGuest];

fn request_checks(node: NodeId, checks: &[Check], out: &mut Vec<Request>) {
    out.extend(checks.iter().map(|check| Request::from(Step::Check(node, *check))));
}

impl Remotes {
    /// Processes one event and appends the resulting requests to `out`.
    pub(in crate::core) fn handle(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        event: Event<'_>,
        out: &mut Vec<Request>,
    ) {
        let facts = Facts::new(cluster, self);
        match event {
            Event::NewMembers => self.update_view(cluster, true, out),
            Event::Changed => self.update_view(cluster, false, out),
            Event::Watch if self.is_empty() => {}
            Event::Watch => {
                out.extend(facts.is_view_outdated().then_some(Request::Continue(Event::Changed)));
                out.push(Step::CheckAll.into());
            }
            Event::ShowStates => facts.update_remote_states(out),
            Event::UpdateInventories => facts.update_inventories(out),
            Event::Surveyed(survey) => self.surveyed(cluster, survey, out),
            Event::RouterReconnected(router) => facts.router_reconnected(router, out),
            Event::Disconnected(member) => self.lose_route(cluster, member, out),
            Event::Starting(resource) => facts.container_starts(resource, out),
            Event::PseudoAction(action) => facts.apply_pseudo_action(action, out),
            Event::HostFenced(host) => facts.end_guests_of(host, out),
            Event::Off(node) => self.mark_off(now, cluster, node, out),
            Event::Step(step) => self.take_step(now, cluster, step, out),
        }
    }

    fn take_step(&mut self, now: Now, cluster: Cluster<'_>, step: Step, out: &mut Vec<Request>) {
        let facts = Facts::new(cluster, self);
        match step {
            Step::CheckAll => {
                self.listed().for_each(|(node, _)| request_checks(node, ALL_NODES, out))
            }
            Step::Check(node, check) => self.check(now, cluster, node, check, out),
            Step::JournalDeparture { node, orderly, reason } => {
                if orderly || facts.verdict(node) == Verdict::Lost {
                    self.journal_departure(node, orderly, reason, out);
                }
            }
            Step::ReplaceRouter { node, router } => self.replace_router(cluster, node, router, out),
            Step::EndGuest { node, proof } => facts.guest_ended(node, proof, out),
            Step::DismissIfDisarmed(node) => facts.dismiss_if_disarmed(node, out),
            Step::EndUnreached { node, member } => {
                self.end_unreached(now, cluster, node, member, out)
            }
            Step::JudgeSurvey(survey) => self.judge_survey(now, cluster, survey, out),
        }
    }

    fn check(
        &mut self,
        now: Now,
        cluster: Cluster<'_>,
        node: NodeId,
        check: Check,
        out: &mut Vec<Request>,
    ) {
        let facts = Facts::new(cluster, self);
        let may_judge = || cluster.duty() == Duty::Dc || cluster.ignores_missing_quorum();
        match check {
            Check::Search => self.follow_search(now, cluster, node, out),
            Check::Presence => {
                if cluster.members.is_responsive(node) {
                    request_checks(node, RESPONSIVE_NODES, out);
                } else if may_judge() && !cluster.nodes.view().members.contains_key(&node) {
                    request_checks(node, ABSENT_NODES, out);
                }
            }
            Check::Return => facts.withdraw_link_failure(node, out),
            Check::Closing => self.review_closing(cluster, node),
            Check::AbandonedMove => facts.close_abandoned_move(now, node, out),
            Check::FormerRouters => facts.clear_former_routers(node, out),
            Check::Watchdog => self.follow_watchdog(cluster, node, out),
            Check::Shutdown => facts.follow_shutdown(node, out),
            Check::MovedOver => facts.record_moved_over(node, out),
            Check::FailedLink if facts.has_outdated_link(node) => {}
            Check::FailedLink => facts.fail_connection(now, node, out),
            Check::RemovedGuest => facts.forget_removed_guest(node, out),
            Check::ConnectingRouter => {
                let is_missing =
                    may_judge() && facts.is_missing(node) && !cluster.has_unfenced_rival();
                if is_missing {
                    self.check_connecting_router(now, cluster, node, out);
                }
                request_checks(node, &[Check::Absence { is_missing }], out);
            }
            Check::Absence { is_missing } => {
                self.follow_absence(now, cluster, node, is_missing, out)
            }
            Check::SlowConnection => self.follow_connecting(now, cluster, node, out),
            Check::Marks => {
                self.journal_if_overdue(node, out);
                let facts = Facts::new(cluster, self);
                facts.mark_awaited(node, out);
                out.extend(facts.absence_change(node).map(Request::Status));
            }
        }
    }
}

impl Facts<'_> {
    /// Returns `true` if a displaced node may have to leave the view, or another one can enter it.
    fn is_view_outdated(&self) -> bool {
        self.remotes.listed().any(|(node, remote): (NodeId, &Remote)| {
            match self.nodes.view().members.contains_key(&node) {
                true => remote.route().is_some_and(|one| one.link.state == LinkState::Displaced),
                false => self.admitted_boot(node, remote).is_some(),
            }
        })
    }
}

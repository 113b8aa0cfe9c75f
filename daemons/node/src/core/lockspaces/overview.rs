//! Derives the state of the lockspaces for `pcs status`.
//!
//! Each node shares the report of its `dlm_controld` in a private attribute. So every member of a
//! partition derives the same state from the table, the view and these reports, without a DC.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use dlm::core::report::{Pause, Phase, Report};
use model::NodeId;
use model::lockspace;
use status::lockspaces::{
    AwaitedNode, FencingState, Lockspace, LockspaceMember, LockspaceState, MemberState,
};
use status::time::Time;
use stonithd::core::State;

use super::interface::{Effect, Facts};
use super::{Lockspaces, has_lockspace};

/// The private node attribute that holds the report of a node's `dlm_controld` as JSON. It is absent
/// if that daemon does not run, or if the node has no lockspace.
const ATTRIBUTE: &str = "#dlm-report";

type Reports = BTreeMap<NodeId, Report>;

impl Lockspaces {
    /// Returns the lockspaces, sorted by name.
    pub(in crate::core) fn overview(&self, now: Now, facts: &Facts<'_>) -> Vec<Lockspace> {
        let with_link = |(mut lockspace, _): (Lockspace, u64)| {
            if lockspace.is_running() && self.link_outage.stalls(now.monotonic, &lockspace.name) {
                lockspace.state = LockspaceState::LinkDown;
            }
            lockspace
        };
        self.lockspaces_with_changes(now, facts).into_iter().map(with_link).collect()
    }

    pub(super) fn lockspaces_with_changes(
        &self,
        now: Now,
        facts: &Facts<'_>,
    ) -> Vec<(Lockspace, u64)> {
        let shared = |node: &NodeId| match *node == facts.settings.me {
            true => Some((*node, self.dlm.report()?.clone())),
            false => {
                Some((*node, serde_json::from_str(facts.attributes.get(*node, ATTRIBUTE)?).ok()?))
            }
        };
        let reports: Reports = facts.view.members.keys().filter_map(shared).collect();
        let logged = facts.store.lockspaces().lockspaces();
        let reported = reports.values().flat_map(|report| report.lockspaces.keys());
        let names: BTreeSet<&String> = logged.keys().chain(reported).collect();
        let unlogged = lockspace::Lockspace::default();
        let describe = |name: &String| {
            let logged = logged.get(name).unwrap_or(&unlogged);
            Some((self.describe_lockspace(now, facts, name, logged, &reports)?, logged.change))
        };
        names.into_iter().filter_map(describe).collect()
    }

    fn describe_lockspace(
        &self,
        now: Now,
        facts: &Facts<'_>,
        name: &str,
        logged: &lockspace::Lockspace,
        reports: &Reports,
    ) -> Option<Lockspace> {
        let mut lost = facts.lost_lock_holders();
        // A member that awaits its fencing after a withdrawal counts as lost.
        let awaits_replay = |node: &NodeId| {
            reports.get(node).is_some_and(|report| report.unreplayable.contains_key(name))
        };
        lost.extend(logged.members.keys().copied().filter(awaits_replay));
        let mut members = member_states(name, logged, &lost, reports);
        let is_any = |wanted: fn(MemberState) -> bool| members.iter().any(|one| wanted(one.1));
        let is_used = is_any(|state| !matches!(state, MemberState::Lost | MemberState::Expelled));
        let is_running = !logged.members.is_empty()
            && members.iter().take(logged.members.len()).all(|one| one.1 == MemberState::Running);
        let state = if is_running {
            LockspaceState::Running
        } else if !is_used && logged.members.is_empty() {
            LockspaceState::Expelled
        } else if !is_used && !facts.view.quorate {
            // Leave out the members that are known to have rebooted.
            members.retain(|(node, state)| {
                *state != MemberState::Lost || !facts.view.members.contains_key(node)
            });
            LockspaceState::Unknown
        } else if !facts.view.quorate {
            LockspaceState::NoQuorum
        } else if !lost.is_empty() {
            LockspaceState::AwaitsFencing
        } else if self.pauses.is_stalled(now.monotonic, name, logged.change) {
            LockspaceState::Stalled
        } else {
            LockspaceState::Changing
        };
        let since = self.pauses.since(name).filter(|_| !is_running);
        let awaited = lost.iter().filter(|_| state == LockspaceState::AwaitsFencing);
        let member = |(node, state)| LockspaceMember { node: facts.name_of(node), state };
        (!members.is_empty()).then(|| Lockspace {
            name: name.to_owned(),
            state,
            members: members.into_iter().map(member).collect(),
            awaited: awaited.map(|node| facts.awaited_node(*node, since.unwrap_or(now))).collect(),
            pause_time: since.map(|since| Time::from_unix_ms(since.wall.0)),
        })
    }

    /// Shares the report of the local `dlm_controld` with the other members.
    pub(super) fn share_dlm_report(&self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let is_of_use = |report: &&Report| {
            !report.lockspaces.is_empty() || has_lockspace(facts.store, facts.settings)
        };
        let report = self.dlm.report().filter(is_of_use);
        let value = report.and_then(|report| serde_json::to_string(report).ok());
        out.push(Effect::Share { name: ATTRIBUTE, value });
    }
}

impl Facts<'_> {
    /// Returns the members of any lockspace that are absent or have rebooted.
    fn lost_lock_holders(&self) -> Vec<NodeId> {
        let holders = self.store.lockspaces().holders();
        holders.filter(|(node, boot)| !self.view.has_boot(*node, *boot)).map(|one| one.0).collect()
    }

    fn awaited_node(&self, node: NodeId, paused: Now) -> AwaitedNode {
        let name = self.name_of(node);
        // Ignore the fencings that have failed during an earlier absence.
        let departure = self.journal.away(&name).map(|away| away.since.saturating_mul(1_000));
        let lost_ms = departure.map_or(paused.wall.0, |ms| ms.min(paused.wall.0));
        let records = self.fencer.records().into_iter();
        let failures = records
            .filter(|one| one.request.target.name == name && one.request.action.ends_boot())
            .filter_map(|record| match &record.state {
                State::Held(reason) => Some((i64::MAX, reason)),
                State::Failed(reason) => Some((record.ended?.0, reason)),
                State::Pending | State::Done => None,
            });
        let failure = failures.filter(|(ended_ms, _)| *ended_ms >= lost_ms).max();
        let host = self.store.lockspaces().hosts().get(&node);
        let has_rebooted = self.view.members.contains_key(&node)
            && !host.is_some_and(|host| self.view.has_boot(node, host.boot));
        let (fencing, reason) = match failure {
            _ if has_rebooted || self.fenced_holders.contains(&node) => {
                (FencingState::Confirmed, None)
            }
            _ if !self.policy.fencing => (FencingState::Disabled, None),
            _ if !self.policy.can_fence => (FencingState::NoDevice, None),
            Some((_, reason)) => (FencingState::Failed, Some(reason.clone())),
            None => (FencingState::Running, None),
        };
        AwaitedNode { node: name, fencing, reason }
    }
}

/// Returns the state of each logged member of a lockspace, followed by that of the other nodes whose
/// kernels have it.
fn member_states(
    name: &str,
    logged: &lockspace::Lockspace,
    lost: &[NodeId],
    reports: &Reports,
) -> Vec<(NodeId, MemberState)> {
    let locals =
        || reports.iter().filter_map(|(node, one)| Some((*node, one.lockspaces.get(name)?)));
    let is_awaited = |node: &NodeId| {
        locals()
            .any(|(_, one)| matches!(&one.pause, Some(Pause::Members(all)) if all.contains(node)))
    };
    let of_member =
        |node: &NodeId| match reports.get(node).map(|report| report.lockspaces.get(name)) {
            _ if lost.contains(node) => MemberState::Lost,
            None => MemberState::NoDaemon,
            Some(Some(local)) if local.pause == Some(Pause::Expelled) => MemberState::Expelled,
            Some(Some(local)) if local.phase == Phase::Leaving => MemberState::Paused,
            Some(Some(local)) if local.change >= logged.change && !is_awaited(node) => {
                if local.pause.is_none() { MemberState::Running } else { MemberState::Paused }
            }
            Some(_) => MemberState::Unconfirmed,
        };
    let others = locals().filter(|(node, _)| !logged.members.contains_key(node));
    let others = others.filter_map(|(node, local)| match local.phase {
        _ if local.pause == Some(Pause::Expelled) => Some((node, MemberState::Expelled)),
        Phase::Joining => Some((node, MemberState::Joining)),
        // This node's table is behind that of the other node, or the reverse.
        Phase::Joined | Phase::Leaving => None,
    });
    logged.members.keys().map(|node| (*node, of_member(node))).chain(others).collect()
}

//! Ends the hang of locking when the kernels' link fails while heartbeats use another link.
//!
//! Each member of a lockspace shares the members that it does not hear on the kernels' link. So all
//! nodes derive the same [`Hang`], and the same node whose fencing ends it. That node asks to be
//! fenced if the result stays the same for [`FENCING_DELAY_MS`].

mod outlook;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use model::lockspace::Table;
use model::{Monotonic, NodeId};
use status::problem::{Problem, ProblemKind, Severity, Subject, Text};
use status::text;

use super::has_lockspace;
use super::interface::{Effect, Facts};
use super::link_reports::LinkReport;
use crate::core::host_facts::Links;
use crate::core::roster::Roster;
use crate::core::state::Condition;
use outlook::{FENCING_DELAY_MS, Outlook};

/// The private node attribute that lists the members of lockspaces that a node does not hear on the
/// kernels' link, as JSON. It is absent with one link, without a lockspace, and in older versions.
const ATTRIBUTE: &str = "#dlm-unreachable";

/// The private node attribute of a member of a lockspace for which the quorum device does not vote.
const NO_VOTE_ATTRIBUTE: &str = "#dlm-no-device-vote";

/// The time after which a hang is shown. The links of a node do not all change at the same moment.
const PROBLEM_DELAY_MS: u64 = 2_000;

/// The time for which a join waits for the link before it is refused.
const REFUSAL_DELAY_MS: u64 = 15_000;

/// The members that each node does not hear on the kernels' link.
type Observations = BTreeMap<NodeId, BTreeSet<NodeId>>;

/// The lockspaces whose kernels cannot all reach each other.
#[derive(Debug, Default)]
struct Hang {
    lockspaces: BTreeSet<String>,
    /// The pairs of nodes that share a lockspace and are cut apart, with the lower ID first.
    pairs: BTreeSet<[NodeId; 2]>,
}

impl Hang {
    fn of(table: &Table, observations: &Observations) -> Self {
        let mut hang = Self::default();
        for (name, lockspace) in table.lockspaces() {
            let is_member = |node: &NodeId| lockspace.members.contains_key(node);
            for (node, unreachable) in observations.iter().filter(|(node, _)| is_member(node)) {
                for other in unreachable.iter().filter(|other| is_member(other)) {
                    hang.lockspaces.insert(name.clone());
                    hang.pairs.insert([*node.min(other), *node.max(other)]);
                }
            }
        }
        hang
    }

    /// Returns the nodes without any one of which all others reach each other. There are at most
    /// two.
    fn isolated_nodes(&self) -> Vec<NodeId> {
        let ends = self.pairs.first().into_iter().flatten().copied();
        ends.filter(|node| self.pairs.iter().all(|pair| pair.contains(node))).collect()
    }
}

/// The treatment of this node's request to join a lockspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum JoinVerdict {
    Submit,
    /// The link to a member has just failed, or is not confirmed yet. `dlm_controld` repeats the
    /// request.
    Wait,
    /// The join would make locking hang on all members.
    Refuse,
}

/// The failures of the link that the kernels use.
#[derive(Debug, Default)]
pub(super) struct LinkOutage {
    /// The members of lockspaces that this node does not hear on that link, and since when.
    unreachable: BTreeMap<NodeId, Monotonic>,
    /// The nodes that do not hear this node on that link, and since when.
    unheard: BTreeMap<NodeId, Monotonic>,
    hang: Hang,
    /// The time at which each lockspace began to hang. It is kept while a member is silent, as
    /// during its fencing, because locking does not resume then.
    hang_starts: BTreeMap<String, Now>,
    /// The beginning of the hang, if there is one.
    hang_since: Option<Monotonic>,
    outlook: Outlook,
}

impl LinkOutage {
    /// Takes in the current state of this node's links.
    pub(super) fn update(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        links: &Links,
        spare_nodes: &BTreeSet<NodeId>,
        lacks_device_vote: bool,
        out: &mut Vec<Effect>,
    ) {
        LinkReport::share(facts, links, out);
        self.update_unheard(now.monotonic, facts);
        let (clocks, now, wall) = (now, now.monotonic, now.wall);
        let (me, table) = (facts.settings.me, facts.store.lockspaces());
        let present = table.holders().filter(|(node, boot)| facts.view.has_boot(*node, *boot));
        let present: BTreeSet<NodeId> = present.map(|(node, _)| node).collect();
        let before = std::mem::take(&mut self.unreachable);
        for node in &present {
            if links.is_first_link_down(*node) {
                self.unreachable.insert(*node, before.get(node).copied().unwrap_or(now));
            }
        }
        let own = (links.is_redundant() && has_lockspace(facts.store, facts.settings))
            .then(|| self.unreachable.keys().copied().collect::<BTreeSet<NodeId>>());
        let value = own.as_ref().and_then(|own| serde_json::to_string(own).ok());
        out.push(Effect::Share { name: ATTRIBUTE, value });
        let value = (own.is_some() && lacks_device_vote).then(|| "true".to_owned());
        out.push(Effect::Share { name: NO_VOTE_ATTRIBUTE, value });

        let observation = |node: &NodeId| {
            let mut unreachable: BTreeSet<NodeId> = match *node == me {
                true => own.clone()?,
                // The attribute is left over from an earlier daemon.
                false if LinkReport::of(facts, *node).is_none() => return None,
                false => serde_json::from_str(facts.attributes.get(*node, ATTRIBUTE)?).ok()?,
            };
            unreachable.retain(|other| present.contains(other));
            Some((*node, unreachable))
        };
        let observations: Observations = present.iter().filter_map(observation).collect();
        self.hang = Hang::of(table, &observations);
        self.update_hang_starts(clocks, facts, links);
        self.hang_since = (!self.hang.pairs.is_empty()).then_some(self.hang_since.unwrap_or(now));
        let lacks_vote = |node: &NodeId| match *node == me {
            true => lacks_device_vote,
            false => facts.attributes.get(*node, NO_VOTE_ATTRIBUTE).is_some(),
        };
        // Without a majority, the nodes that stay need the vote of the quorum device.
        let leaves_quorum = |node: &NodeId| {
            facts.has_majority_without_one()
                || !present.iter().any(|other| other != node && lacks_vote(other))
        };
        let spare_nodes: BTreeSet<NodeId> =
            spare_nodes.iter().copied().filter(leaves_quorum).collect();
        let isolated = self.hang.isolated_nodes();
        let choice = facts.choose_target(&isolated, &observations, &spare_nodes, wall);
        self.outlook = self.outlook.next(now, facts, choice);
        if self.outlook.is_due(now, me) {
            let warning = format!(
                "this node is fenced, because for {} s {}",
                FENCING_DELAY_MS / 1_000,
                self.cause(&facts.roster())
            );
            out.push(Effect::RequestFencing { warning });
        }
    }

    fn update_unheard(&mut self, now: Monotonic, facts: &Facts<'_>) {
        let me = (facts.settings.me, facts.settings.boot);
        let before = std::mem::take(&mut self.unheard);
        for node in facts.view.members.keys() {
            if LinkReport::of(facts, *node).is_some_and(|report| report.misses(me)) {
                self.unheard.insert(*node, before.get(node).copied().unwrap_or(now));
            }
        }
    }

    fn update_hang_starts(&mut self, now: Now, facts: &Facts<'_>, links: &Links) {
        let is_silent = |node: &NodeId| *node != facts.settings.me && !links.hears(*node);
        let (all, hanging) = (facts.store.lockspaces().lockspaces(), &self.hang.lockspaces);
        self.hang_starts.retain(|name, _| {
            hanging.contains(name)
                || all.get(name).is_some_and(|one| one.members.keys().any(is_silent))
        });
        for name in hanging {
            self.hang_starts.entry(name.clone()).or_insert(now);
        }
    }

    /// Returns the time at which `lockspace` began to hang, unless it has recovered.
    pub(super) fn hang_start(&self, lockspace: &str) -> Option<Now> {
        self.hang_starts.get(lockspace).copied()
    }

    /// Decides whether this node may ask to join `lockspace`. The link to each member must work
    /// in both directions.
    pub(super) fn join_verdict(
        &self,
        now: Monotonic,
        facts: &Facts<'_>,
        lockspace: &str,
    ) -> JoinVerdict {
        let (me, table) = ((facts.settings.me, facts.settings.boot), facts.store.lockspaces());
        let members = table.lockspaces().get(lockspace).into_iter().flat_map(|one| &one.members);
        let is_confirmed = facts.is_link_confirmed(table, lockspace, me);
        let failures = members.flat_map(|(node, _)| {
            // The reports may be newer than the last update.
            let unheard = self.unheard.get(node).filter(|_| !is_confirmed);
            self.unreachable.get(node).into_iter().chain(unheard)
        });
        match failures.min() {
            None if is_confirmed => JoinVerdict::Submit,
            None => JoinVerdict::Wait,
            Some(since) if now.since(*since) < REFUSAL_DELAY_MS => JoinVerdict::Wait,
            Some(_) => JoinVerdict::Refuse,
        }
    }

    /// Returns `true` if locking in `lockspace` has hung for long enough to be shown.
    pub(super) fn stalls(&self, now: Monotonic, lockspace: &str) -> bool {
        self.hang.lockspaces.contains(lockspace)
            && self.hang_since.is_some_and(|since| now.since(since) >= PROBLEM_DELAY_MS)
    }

    /// Returns the problem for `pcs status`, if locking hangs.
    pub(super) fn condition(&self, roster: &Roster<'_>) -> Option<Condition> {
        let names = &self.hang.lockspaces;
        let subject = Subject::Lockspace(names.first()?.clone());
        let plural = if names.len() == 1 { "" } else { "s" };
        let message = text!(
            "locking in lockspace{plural} {names} hangs: {cause}",
            plural,
            names = Text::list(names.iter().map(Text::lockspace)),
            cause = self.cause(roster)
        );
        let advice = self.outlook.advice(roster);
        let problem =
            Problem::new(ProblemKind::LockspaceStalled, Severity::Critical, subject, message);
        let problem = problem.with_advice(advice);
        Some(Condition { problem, delay_ms: PROBLEM_DELAY_MS })
    }

    fn cause(&self, roster: &Roster<'_>) -> Text {
        let pair = |[one, other]: &[NodeId; 2]| {
            let [one, other] = [one, other].map(|node| Text::node(roster.name_of(*node)));
            text!("between {one} and {other}", one, other)
        };
        let pairs = Text::list(self.hang.pairs.iter().map(pair));
        text!("the first link, which the lock manager needs, has been down {pairs}", pairs)
    }
}

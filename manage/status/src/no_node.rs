//! Explains why no node can run a resource.

use model::{Score, base_id};
use pengine::explain::{Cause, Explanation, InactionReason, NodeScoreBreakdown};

use crate::explain_text::{self, clauses_against, why_unavailable};
use crate::indexed_cib::IndexedCib;
use crate::last_operation::describe_failures;
use crate::problem::Remedy;
use crate::remedies::{self, is_failure};
use crate::root_cause::{RootCause, Verdict};

/// Returns the reason why no node can run a resource.
pub(crate) fn no_node(explanation: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    if let Some(verdict) = crate::tickets::verdict::without_ticket(explanation, cib) {
        return verdict;
    }
    let verdict = not_allowed(explanation, cib)
        .or_else(|| nodes_unavailable(explanation, cib))
        .or_else(|| failed_everywhere(explanation, cib))
        .or_else(|| constraints_forbid(explanation))
        .unwrap_or_else(|| {
            let mut causes = explanation.nodes.iter().flat_map(forbidding);
            let is_full = causes.any(|cause| matches!(cause, Cause::Capacity { .. }));
            let cause = if is_full { RootCause::Capacity } else { RootCause::NoNode };
            Verdict::new(cause, explain_text::inaction_reason(&InactionReason::NoNode, explanation))
        });
    if verdict.cause == RootCause::NotAllowed {
        return verdict;
    }
    verdict.with_remedies(remedies::for_exclusion(explanation, cib))
}

/// Returns `true` if the scheduler has assigned a stopped resource to a guest node that does not
/// start, only because a lack of capacity, failures or ill health exclude the available nodes. The
/// guest node is not the cause then.
pub(crate) fn is_left_on_absent_guest(explanation: &Explanation) -> bool {
    let is_target = |one: &&NodeScoreBreakdown| Some(&one.node) == explanation.target.as_ref();
    let Some(guest) = explanation.nodes.iter().find(is_target) else { return false };
    let available = || explanation.nodes.iter().filter(|one| one.unavailable.is_empty());
    let is_trouble =
        |cause| is_failure(cause) || matches!(cause, &Cause::Capacity { .. } | &Cause::Health);
    explanation.active_on.is_empty()
        && !explanation.will_run()
        && !guest.unavailable.is_empty()
        && guest.contributions.iter().all(|part| part.score <= Score::ZERO)
        && !available().any(NodeScoreBreakdown::eligible)
        && available()
            .any(|one| forbidding(one).next().is_some() && forbidding(one).all(is_trouble))
}

/// Returns the reason why none of the available nodes can run a resource.
pub(crate) fn no_available_node(explanation: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    let mut narrowed = Explanation { target: None, ..explanation.clone() };
    narrowed.nodes.retain(|one| one.unavailable.is_empty());
    no_node(&narrowed, cib)
}

fn forbidding(account: &NodeScoreBreakdown) -> impl Iterator<Item = &Cause> {
    account.contributions.iter().filter(|part| part.score.forbids()).map(|part| &part.cause)
}

/// Explains a stopped resource if the cluster is opt-in and no constraint allows it on any node.
/// Returns `None` otherwise.
fn not_allowed(explanation: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    let is_allowed = |account: &NodeScoreBreakdown| {
        account.score.is_some_and(|score| !score.forbids())
            || account.contributions.iter().any(|part| {
                part.score > Score::ZERO && matches!(part.cause, Cause::Location { .. })
            })
            || is_excluded_by_failures(account)
    };
    if !cib.is_opt_in() || explanation.nodes.iter().any(is_allowed) {
        return None;
    }
    let top = base_id(explanation.inside.last().unwrap_or(&explanation.resource));
    let mut free = explanation.nodes.iter().filter(|account| account.unavailable.is_empty());
    let remedy = free.find(|account| forbidding(account).next().is_none()).map(|account| {
        let preference = format!("{}=0", account.node);
        Remedy::run("Allow a node", ["pcs", "constraint", "location", top, "prefers", &preference])
    });
    let text = "symmetric-cluster is false, and no location constraint lets it run anywhere";
    Some(Verdict::new(RootCause::NotAllowed, text).with_remedies(remedy))
}

/// Explains a stopped resource by the unavailability of the nodes that its scores allow. Returns
/// `None` if its scores allow no node.
fn nodes_unavailable(explanation: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    let is_wanted = |one: &&NodeScoreBreakdown| one.score.is_some_and(|score| score >= Score::ZERO);
    let (wanted, others): (Vec<_>, Vec<_>) = explanation.nodes.iter().partition(is_wanted);
    let first = wanted.first()?;
    let failed = others.iter().filter(|account| is_excluded_by_failures(account));
    let failed: Vec<&str> = failed.map(|account| account.node.as_str()).collect();
    let nodes: Vec<&str> = wanted.iter().map(|account| account.node.as_str()).collect();
    let mut parts = Vec::new();
    let is_colocation = |cause: &Cause| matches!(cause, Cause::Colocation { .. });
    let is_kept_off = |account: &NodeScoreBreakdown| {
        let mut against = account.contributions.iter().filter(|part| part.score < Score::ZERO);
        against.clone().next().is_some() && against.all(|part| is_colocation(&part.cause))
    };
    let kept_off = others.iter().filter(|account| is_kept_off(account)).count();
    if kept_off == 0 && others.len() > failed.len() {
        parts.push(format!("it may only run on {}", [&*failed, &*nodes].concat().join(" and ")));
    }
    if !failed.is_empty() {
        let how = describe_failures(cib, &explanation.resource, failed.iter().copied());
        parts.push(how.unwrap_or_else(|| format!("it failed on {}", failed.join(", "))));
    }
    let state = |one: &&NodeScoreBreakdown| {
        Some(format!("{} {}", one.node, why_unavailable(&one.unavailable)?))
    };
    parts.push(wanted.iter().filter_map(state).collect::<Vec<_>>().join(", "));
    let mut text = parts.join(", and ");
    // Also name the nodes that are excluded by a rule, a lack of capacity or a colocation. These
    // can change, so they are part of the cause.
    let is_temporary = |cause: &Cause| {
        matches!(cause, Cause::Capacity { .. } | Cause::Location { condition: Some(_), .. })
    };
    let named = others.iter().filter(|one| is_kept_off(one) || forbidding(one).any(is_temporary));
    text.push_str(&clauses_against(named.copied().collect()));
    let verdict = if failed.is_empty() {
        let nodes = nodes.into_iter().map(str::to_owned).collect();
        Verdict::new(RootCause::NodesUnavailable { nodes }, text)
    } else {
        Verdict::new(RootCause::Failure, text)
            .with_remedies([remedies::cleanup(&explanation.resource)])
    };
    let why = first.unavailable.first();
    Some(verdict.with_remedies(why.and_then(|why| remedies::for_node(*why, &first.node, cib))))
}

/// Describes a resource's failures on its eligible nodes, and what excludes the other nodes.
/// Returns `None` if no failure is recorded.
fn failed_everywhere(explanation: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    let candidates = explanation.nodes.iter().filter(|account| account.score.is_some());
    let (failed, others): (Vec<_>, Vec<_>) =
        candidates.partition(|account| is_excluded_by_failures(account));
    let nodes = failed.iter().map(|account| account.node.as_str());
    let mut text = describe_failures(cib, &explanation.resource, nodes)?;
    let has_partner = |one| forbidding(one).any(|cause| explain_text::partner(cause).is_some());
    text.push_str(&clauses_against(others.into_iter().filter(|one| !has_partner(*one)).collect()));
    let verdict = Verdict::new(RootCause::Failure, format!("{text}; repair that first"));
    Some(verdict.with_remedies([remedies::cleanup(&explanation.resource)]))
}

/// If location constraints exclude every node, lists those constraints and their rules.
fn constraints_forbid(explanation: &Explanation) -> Option<Verdict> {
    let (mut constraints, mut descriptions) = (Vec::new(), Vec::new());
    let mut accounts: Vec<_> = explanation.nodes.iter().filter(|one| one.score.is_some()).collect();
    // A rule is described for one node, and the attributes of an absent node say little.
    accounts.sort_by_key(|one| !one.unavailable.is_empty());
    for account in accounts {
        let (constraint, condition) = forbidding(account).find_map(|cause| match cause {
            Cause::Location { constraint, condition, .. } => Some((constraint, condition)),
            _ => None,
        })?;
        if !constraints.contains(constraint) {
            constraints.push(constraint.clone());
            descriptions.push(match condition {
                Some(rule) => format!("{constraint} ({})", explain_text::rule(rule, &account.node)),
                None => constraint.clone(),
            });
        }
    }
    let text = format!("location constraints keep it off every node: {}", descriptions.join(", "));
    (!constraints.is_empty()).then(|| Verdict::new(RootCause::Location { constraints }, text))
}

/// Returns `true` if the node is available and only failures keep the resource off it.
pub(crate) fn is_excluded_by_failures(account: &NodeScoreBreakdown) -> bool {
    account.unavailable.is_empty()
        && forbidding(account).next().is_some()
        && forbidding(account).all(is_failure)
}

/// Returns `true` if failures have pushed a resource off a preferred node. A node counts as
/// preferred if location constraints score it at least as high as the resource's assigned node.
pub(crate) fn is_displaced_by_failure(explanation: &Explanation) -> bool {
    let preference = |account: &NodeScoreBreakdown| {
        let parts = account.contributions.iter();
        let locations = parts.filter(|part| matches!(part.cause, Cause::Location { .. }));
        locations.fold(Score::ZERO, |sum, part| sum + part.score)
    };
    let nodes = || explanation.nodes.iter();
    let home = nodes().find(|one| Some(&one.node) == explanation.target.as_ref()).map(preference);
    nodes().any(|one| is_excluded_by_failures(one) && Some(preference(one)) >= home)
}

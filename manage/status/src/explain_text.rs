//! Formats the scheduler's explanations as text.

use model::Score;
use pengine::explain::{
    BuiltIn, Cause, Condition, Contribution, DecidedBy, Explanation, InactionReason,
    NodeScoreBreakdown, Promotion, Shortage, Unavailable,
};
use pengine::{ActionCause, OtherAction, PlannedAction};

use crate::clock;
use crate::last_operation::PendingOperation;
use crate::remedies::ConstraintOrigin;

/// Formats the explanation of a resource's placement.
///
/// If `node` is given, only that node's scores are shown. A reason that stands in `verdict`, which
/// precedes these lines, is not repeated.
pub fn lines(
    explanation: &Explanation,
    pending: Option<&PendingOperation>,
    node: Option<&str>,
    verdict: &str,
) -> Vec<String> {
    let mut lines = vec![heading(explanation, pending)];
    let shown: Vec<&NodeScoreBreakdown> =
        explanation.nodes.iter().filter(|a| node.is_none_or(|node| a.node == node)).collect();
    lines.push("  Scores:".to_owned());
    let promoting = explanation.promotion.iter().flat_map(|promotion| &promotion.contributions);
    let width = shown
        .iter()
        .flat_map(|account| &account.contributions)
        .chain(promoting)
        .map(|contribution| signed(contribution.score).len())
        .max()
        .unwrap_or(0);
    let (candidates, others): (Vec<_>, Vec<_>) =
        shown.into_iter().partition(|account| account.score.is_some());
    for (account, names) in merge_equal(&candidates) {
        lines.push(format!("    {}", account_line(account, &names)));
        for contribution in &account.contributions {
            lines.push(format!(
                "      {:>width$}  {}",
                signed(contribution.score),
                cause_and_remedy(&contribution.cause, explanation)
            ));
        }
    }
    let (arbitrators, others): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|one| one.unavailable.contains(&Unavailable::Arbitrator));
    if !others.is_empty() {
        let names: Vec<&str> = others.iter().map(|account| account.node.as_str()).collect();
        lines.push(format!("    {}: cannot run it", node_list(&names)));
    }
    for account in arbitrators {
        lines.push(format!("    {}: is an arbitrator", account.node));
    }
    if let Some(promotion) = &explanation.promotion {
        lines.push(format!("  Promotion: {}", promotion.score));
        for contribution in &promotion.contributions {
            lines.push(format!(
                "      {:>width$}  {}",
                signed(contribution.score),
                cause_and_remedy(&contribution.cause, explanation)
            ));
        }
    }
    lines.extend(choice_reason(explanation).map(|text| format!("  Chosen: {text}")));
    if explanation.actions.is_empty() {
        if let (Some(why), None) = (&explanation.still, pending) {
            let reason = inaction_reason(why, explanation);
            let is_shown = match why {
                InactionReason::InPlace => true,
                InactionReason::NoNode if node.is_none() => true,
                _ => verdict.contains(&reason) || lines.iter().any(|line| line.ends_with(&reason)),
            };
            let reason = if is_shown { String::new() } else { format!(": {reason}") };
            lines.push(format!("  The cluster does nothing{reason}"));
        }
    } else {
        lines.push("  To be done:".to_owned());
        for action in &explanation.actions {
            let reason = action.reason.clone().filter(|reason| !verdict.contains(reason));
            let action = PlannedAction { reason, ..action.clone() };
            lines.push(format!("    {}", action_line(&action)));
        }
    }
    lines
}

fn heading(explanation: &Explanation, pending: Option<&PendingOperation>) -> String {
    let inside = match explanation.inside.first() {
        Some(holder) => format!(" (in {holder})"),
        None => String::new(),
    };
    let nodes = explanation.active_on.as_slice();
    let state = pending.map(PendingOperation::state).unwrap_or_else(|| match nodes {
        [] => explanation.role.to_lowercase(),
        nodes => format!("{} on {}", explanation.role.to_lowercase(), nodes.join(", ")),
    });
    format!("Resource: {}{inside}, {state}", explanation.resource)
}

/// The largest number of nodes that are all named. Only a cluster with remote nodes has more.
const NAMED_NODES_MAX: usize = 32;

fn node_list(names: &[&str]) -> String {
    if names.len() > NAMED_NODES_MAX { crate::names::abridged(names) } else { names.join(", ") }
}

/// Returns the scores with the names of their nodes. Of many nodes, those with equal scores for the
/// same reasons share an entry.
fn merge_equal<'a>(all: &[&'a NodeScoreBreakdown]) -> Vec<(&'a NodeScoreBreakdown, Vec<&'a str>)> {
    let mut merged: Vec<(&NodeScoreBreakdown, Vec<&str>)> = Vec::new();
    for account in all {
        let equal = merged.iter_mut().find(|(other, _)| {
            all.len() > NAMED_NODES_MAX
                && other.score == account.score
                && other.unavailable == account.unavailable
                && other.contributions == account.contributions
        });
        match equal {
            Some((_, names)) => names.push(&account.node),
            None => merged.push((account, vec![&account.node])),
        }
    }
    merged
}

fn account_line(account: &NodeScoreBreakdown, names: &[&str]) -> String {
    let score = account.score.map_or_else(String::new, |score| score.to_string());
    let mut line = format!("{}: {score}", node_list(names));
    if account.contributions.is_empty() && account.score.is_some() {
        line.push_str(" (no constraint or preference applies)");
    }
    if let Some(why) = why_unavailable(&account.unavailable) {
        line.push_str(&format!(", but it {why}"));
    }
    line
}

/// Returns the reason why a node cannot run resources, such as `is in standby`, or `None` if it
/// can.
pub fn why_unavailable(unavailable: &[Unavailable]) -> Option<String> {
    let parts: Vec<&str> = unavailable
        .iter()
        .map(|why| match why {
            Unavailable::Offline => "is offline",
            Unavailable::Unclean => "must be fenced",
            Unavailable::Pending => "has not joined yet",
            Unavailable::Standby => "is in standby",
            Unavailable::Maintenance => "is in maintenance",
            Unavailable::ShuttingDown => "is leaving",
            Unavailable::Arbitrator => "is an arbitrator",
        })
        .collect();
    (!parts.is_empty()).then(|| parts.join(" and "))
}

/// Formats a score with its sign, such as `+100`.
pub fn signed(score: Score) -> String {
    if score > Score::ZERO { format!("+{score}") } else { score.to_string() }
}

/// Describes the cause of a score contribution, with the command that removes it if there is one.
fn cause_and_remedy(one: &Cause, explanation: &Explanation) -> String {
    let text = cause_for(one, explanation);
    match one {
        Cause::Location { constraint, .. }
            if ConstraintOrigin::of(constraint) == ConstraintOrigin::Ban =>
        {
            format!("{text} (from 'pcs resource ban' or 'move'; 'pcs resource clear' removes it)")
        }
        Cause::Location { constraint, .. }
            if ConstraintOrigin::of(constraint) == ConstraintOrigin::Move =>
        {
            format!("{text} (from 'pcs resource move'; 'pcs resource clear' removes it)")
        }
        Cause::FailCount { .. } => format!("{text} ('pcs resource cleanup' resets the fail count)"),
        _ => text,
    }
}

/// Like [`cause`], but also names the reason why the explained resource must be stopped.
pub fn cause_for(one: &Cause, explanation: &Explanation) -> String {
    let must_stop = *one == Cause::BuiltIn { name: BuiltIn::MustStop };
    must_stop.then(|| stop_reason(explanation)).flatten().unwrap_or_else(|| cause(one))
}

/// Returns the reason why a resource must be stopped, if it is known.
fn stop_reason(explanation: &Explanation) -> Option<String> {
    if explanation.still == Some(InactionReason::Disabled) {
        return Some("it is disabled (target-role=Stopped)".to_owned());
    }
    let mut parts = explanation.nodes.iter().flat_map(|account| &account.contributions);
    if parts.any(|part| part.cause == Cause::BuiltIn { name: BuiltIn::OnFailStop }) {
        return Some("it is to be stopped after a failure".to_owned());
    }
    needed(explanation).map(|with| format!("it needs {with}, which will not run"))
}

/// Describes the cause of a score contribution.
pub fn cause(cause: &Cause) -> String {
    match cause {
        Cause::Location { constraint, condition: None, .. } => {
            format!("location constraint {constraint}")
        }
        Cause::Location { constraint, condition: Some(condition), .. } => {
            format!("location constraint {constraint}, {}", rule(condition, "this node"))
        }
        Cause::Stickiness => "resource-stickiness: it runs here".to_owned(),
        Cause::Colocation { constraint, with } => {
            format!("colocation constraint {constraint} with {with}")
        }
        Cause::Group { with } => format!("in one group with {with}"),
        Cause::Container { with } => format!("placed with {with}"),
        Cause::FailCount { count, threshold, resource } => {
            let (subject, owner) = match resource {
                Some(id) => (id.as_str(), format!("{id}'s")),
                None => ("it", "its".to_owned()),
            };
            match *count {
                1 => format!("{subject} failed here once, migration-threshold is {threshold}"),
                count if count >= i64::from(Score::INFINITY.value()) => {
                    format!("{owner} fail count here is INFINITY, so it may not start here")
                }
                count => format!(
                    "{subject} failed here {count} times, migration-threshold is {threshold}"
                ),
            }
        }
        Cause::Health => "health of the node".to_owned(),
        Cause::Capacity { name, shortages } if shortages.is_empty() => (*name).to_owned(),
        Cause::Capacity { shortages, .. } => {
            shortages.iter().map(shortage).collect::<Vec<_>>().join("; ")
        }
        Cause::BuiltIn { name } => name.description().to_owned(),
    }
}

/// Describes a rule. The description gives the rule's text, the values that the tested attributes
/// have on `node`, and the time at which the rule expires.
pub(crate) fn rule(condition: &Condition, node: &str) -> String {
    let mut text = format!("rule \"{}\"", condition.text);
    for (name, value) in &condition.attributes {
        text.push_str(&format!(
            ", and {name} is {} on {node}",
            value.as_deref().unwrap_or("not set")
        ));
    }
    text.extend(condition.ends.map(|at| format!(", until {}", clock::local(at * 1_000))));
    text
}

fn shortage(shortage: &Shortage) -> String {
    let Shortage { attribute, needed, free, total, users, more_users } = shortage;
    let mut text = format!("not enough {attribute}: {needed} needed, {free} of {total} free");
    for (at, user) in users.iter().enumerate() {
        let joint = if at == 0 { ", used by" } else { "," };
        text.push_str(&format!("{joint} {} with {}", user.resource, user.amount));
    }
    if *more_users > 0 {
        text.push_str(&format!(" and {more_users} more"));
    }
    text
}

/// Returns the other resource involved in a colocation, group or container cause.
pub(crate) fn partner(cause: &Cause) -> Option<&str> {
    match cause {
        Cause::Colocation { with, .. } | Cause::Group { with } | Cause::Container { with } => {
            Some(with)
        }
        _ => None,
    }
}

/// Returns the group member or container that rules out every candidate node for this resource, if
/// there is one.
fn needed(explanation: &Explanation) -> Option<&str> {
    let candidates = explanation.nodes.iter().filter(|account| account.score.is_some());
    let mut needed = candidates.map(|account| {
        account.contributions.iter().find_map(|part| match &part.cause {
            Cause::Group { with } | Cause::Container { with } if part.score.forbids() => {
                Some(with.as_str())
            }
            _ => None,
        })
    });
    let first = needed.next()??;
    needed.all(|other| other == Some(first)).then_some(first)
}

/// Returns the other resource that keeps this resource on the node `home`, if nothing else keeps it
/// there. The two resources could move together.
fn held_by<'a>(explanation: &'a Explanation, home: &str) -> Option<&'a str> {
    let others = explanation.nodes.iter().filter(|account| account.node != home);
    let mut holders = others.filter(|account| account.unavailable.is_empty()).map(|account| {
        let mut against = account.contributions.iter().filter(|part| part.score.forbids());
        let first = partner(&against.next()?.cause)?;
        against.all(|part| partner(&part.cause) == Some(first)).then_some(first)
    });
    let first = holders.next()??;
    holders.all(|holder| holder == Some(first)).then_some(first)
}

/// Names the chosen node and the reason why it beat the next best one.
pub fn choice_reason(explanation: &Explanation) -> Option<String> {
    let winner = explanation.winner.as_ref()?;
    let node = &winner.node;
    let Some((other, score)) = &winner.runner_up else {
        let held = held_by(explanation, node);
        let held = held.map_or_else(String::new, |with| format!(" while {with} stays on its node"));
        return Some(format!("{node}, as no other node can take it{held}"));
    };
    let tie = |why: &str| format!("{node} and {other} have equal scores; {node} {why}");
    Some(match (winner.decided_by, winner.margin) {
        (DecidedBy::Score, Some(margin)) if margin > 0 => {
            format!("{node}, by {margin} over {other}")
        }
        (DecidedBy::Score, _) => format!("{node}, {} against {score} of {other}", winner.score),
        (DecidedBy::FreeCapacity, _) => tie("has more free capacity"),
        (DecidedBy::FewestResources, _) => tie("had fewer resources so far"),
        (DecidedBy::CurrentNode, _) => tie("runs it already"),
        (DecidedBy::NodeName, _) => tie("comes first by its name"),
        (DecidedBy::Preference, _) => tie("leaves a better placement for other resources"),
    })
}

/// Describes why the cluster takes no action for a resource, or why the resource does not run.
pub fn inaction_reason(why: &InactionReason, explanation: &Explanation) -> String {
    match why {
        InactionReason::InPlace => "it is where it should be".to_owned(),
        InactionReason::Removed => "it is not configured any more".to_owned(),
        InactionReason::Surplus => "its clone has as many instances as clone-max allows".to_owned(),
        InactionReason::Disabled => "it is disabled (target-role=Stopped)".to_owned(),
        InactionReason::StopAll => "the property stop-all-resources is true".to_owned(),
        InactionReason::NoFenceDevice => {
let text = "the property stonith-enabled is true and there is no fence device; create one with \
            'pcs stonith create'";
text.to_owned() }
        InactionReason::Maintenance => "it is in maintenance mode".to_owned(),
        InactionReason::LeftRunning { node } => format!(
            "{node} was stopped and left it running; {}",
            crate::left_running::remedy(node)
        ),
        InactionReason::Unmanaged => "it is not managed".to_owned(),
        InactionReason::Blocked => "it is blocked until its failure is cleaned up or, with loss-policy=freeze, until its ticket is granted".to_owned(),
        InactionReason::NoQuorum => "this partition has no quorum".to_owned(),
        InactionReason::NoNode => no_node_reason(&explanation.nodes),
        InactionReason::Waiting { cause: None, .. } => "an action that must come first is not possible".to_owned(),
        InactionReason::Waiting { cause: Some(cause), .. } => format!("it waits: {}", action_cause(cause)),
    }
}

/// Describes the scheduler's cause of an action.
fn action_cause(cause: &ActionCause) -> String {
    let name = |action: &OtherAction| match &action.resource {
        Some(resource) => format!("the {} of {resource}", action.task),
        None => match action.task.split_once(':') {
            Some(("clone-one-or-more", order)) => {
                format!("the minimum of clone instances (clone-min) for order constraint {order}")
            }
            _ => format!("the action {}", action.task),
        },
    };
    match cause {
        ActionCause::Unrunnable(first) => {
            format!("{}, which must come first, is not possible", name(first))
        }
        ActionCause::Required(other) => format!("{} requires it", name(other)),
        ActionCause::Unmigratable(other) => format!("{} prevents a live migration", name(other)),
        ActionCause::Colocation { with } => format!("it must be with {with}"),
        ActionCause::MultiplyActive => "it is active on several nodes".to_owned(),
        ActionCause::QuorumFreeze => "no quorum (no-quorum-policy=freeze)".to_owned(),
        ActionCause::NodeAvailability
        | ActionCause::DefinitionChanged
        | ActionCause::NoQuorum
        | ActionCause::Other { .. } => cause.to_string(),
    }
}

fn no_node_reason(nodes: &[NodeScoreBreakdown]) -> String {
    if nodes.iter().all(|account| account.score.is_none()) {
        return "no node can run it".to_owned();
    }
    let mut reasons: Vec<(String, Vec<&str>)> = Vec::new();
    for account in nodes {
        let why = against(account);
        match reasons.iter_mut().find(|(known, _)| *known == why) {
            Some((_, names)) => names.push(&account.node),
            None => reasons.push((why, vec![&account.node])),
        }
    }
    let reasons: Vec<String> = match reasons.as_slice() {
        [(why, names)] if names.len() > 1 => vec![format!("each of them {why}")],
        several => {
            let describe = |(why, names): &(String, Vec<&str>)| match names.as_slice() {
                [name] => format!("{name} {why}"),
                names => format!("each of {} {why}", node_list(names)),
            };
            several.iter().map(describe).collect()
        }
    };
    format!("no node can run it: {}", reasons.join("; "))
}

/// Describes why some nodes were not chosen, each after a semicolon. Remote nodes that can never
/// run the resource are left out. Of many nodes, those with the same reason share a clause.
pub(crate) fn clauses_against(mut nodes: Vec<&NodeScoreBreakdown>) -> String {
    let is_for_members = |part: &Contribution| {
        matches!(part.cause, Cause::BuiltIn { name: pengine::explain::BuiltIn::FullMembersOnly })
    };
    nodes.retain(|account| !account.contributions.iter().any(is_for_members));
    let clause = |(account, names): (_, Vec<&str>)| match names.as_slice() {
        [name] => format!("; {name} {}", against(account)),
        names => format!("; each of {} {}", node_list(names), against(account)),
    };
    merge_equal(&nodes).into_iter().map(clause).collect()
}

/// Describes why a node was not chosen.
pub(crate) fn against(account: &NodeScoreBreakdown) -> String {
    if let Some(why) = why_unavailable(&account.unavailable) {
        return why;
    }
    match (account.score, worst(account)) {
        (None, _) => "cannot run it".to_owned(),
        (Some(score), Some(worst)) => format!("has {score} ({})", cause(&worst.cause)),
        (Some(score), None) => format!("has {score}"),
    }
}

fn worst(account: &NodeScoreBreakdown) -> Option<&Contribution> {
    account.contributions.iter().min_by_key(|contribution| contribution.score)
}

/// Returns the reason for a planned action, or `None` if there is no specific one. Uses the
/// scheduler's reason if there is one, and otherwise derives a reason from the scores.
pub fn action_reason(action: &PlannedAction, explanation: &Explanation) -> Option<String> {
    // Use the scheduler's cause unless it is `NodeAvailability`, a fallback that carries no
    // information.
    if let Some(cause) = action.cause.as_ref().filter(|one| **one != ActionCause::NodeAvailability)
    {
        return Some(action_cause(cause));
    }
    if explanation.target.is_none() {
        return explanation.still.as_ref().and_then(|why| match why {
            InactionReason::InPlace => None,
            InactionReason::NoNode => Some(match needed(explanation) {
                Some(with) => format!("it needs {with}, which will not run"),
                None => leaving_instance(explanation)
                    .unwrap_or_else(|| inaction_reason(why, explanation)),
            }),
            why => Some(inaction_reason(why, explanation)),
        });
    }
    if let ("Promote" | "Demote", Some(promotion)) = (action.verb.as_str(), &explanation.promotion)
    {
        return Some(promotion_reason(promotion));
    }
    let current = explanation.active_on.first()?;
    let target = explanation.target.as_ref()?;
    if current == target {
        return None;
    }
    let account = explanation.nodes.iter().find(|account| account.node == *current)?;
    if !account.eligible() {
        return Some(format!("{current} {}", against(account)));
    }
    let winner = explanation.winner.as_ref()?;
    let score = account.score?;
    if score == winner.score {
        return choice_reason(explanation);
    }
    let best = explanation.nodes.iter().find(|account| account.node == *target)?;
    let strongest = best.contributions.iter().max_by_key(|contribution| contribution.score);
    let why = strongest
        .filter(|contribution| contribution.score > Score::ZERO)
        .map_or_else(String::new, |contribution| format!(" ({})", cause(&contribution.cause)));
    let penalty = worst(account).filter(|contribution| contribution.score < Score::ZERO);
    let penalty = penalty.map_or_else(String::new, |part| format!(" ({})", cause(&part.cause)));
    Some(format!("{target} has {}{why}, {current} has {score}{penalty}", winner.score))
}

/// Describes why a clone instance cannot stay on its node. Other nodes are not mentioned, because
/// they usually have instances of their own.
fn leaving_instance(explanation: &Explanation) -> Option<String> {
    let node = explanation.active_on.first().filter(|_| explanation.resource.contains(':'))?;
    let account = explanation.nodes.iter().find(|account| account.node == *node)?;
    Some(format!("{node} {}", against(account)))
}

/// Describes a promotion score and names the cause that contributed most to it.
fn promotion_reason(promotion: &Promotion) -> String {
    let parts = &promotion.contributions;
    let decisive = if promotion.score < Score::ZERO {
        parts.iter().min_by_key(|part| part.score)
    } else {
        parts.iter().max_by_key(|part| part.score)
    };
    let why = decisive.map_or_else(String::new, |part| format!(" ({})", cause(&part.cause)));
    format!("its promotion score is {}{why}", promotion.score)
}

/// Returns `true` if the reason of an action is what prevents it, and not what calls for it. The
/// scheduler has one field for both.
pub(crate) fn is_prevented_by_reason(action: &PlannedAction) -> bool {
    use ActionCause::{Colocation, NoQuorum, QuorumFreeze, Unrunnable};
    action.blocked
        && !matches!(action.verb.as_str(), "Stop" | "Demote")
        && matches!(action.cause, Some(NoQuorum | QuorumFreeze | Unrunnable(_) | Colocation { .. }))
}

/// Returns the clauses that follow the name of an action: its reason, and that it is blocked.
pub(crate) fn action_clauses(action: &PlannedAction, reason: Option<&str>) -> String {
    let why = reason.map(|why| format!(", because: {why}")).unwrap_or_default();
    let blocked = if action.blocked { ", but that is not possible now" } else { "" };
    if is_prevented_by_reason(action) {
        format!("{blocked}{why}")
    } else {
        format!("{why}{blocked}")
    }
}

/// Describes a planned action with its reason.
pub fn action_line(action: &PlannedAction) -> String {
    let clauses = action_clauses(action, action.reason.as_deref());
    format!("{} ({}){clauses}", action.verb, action.details)
}

#[cfg(test)]
mod tests {
    use model::{Score, WallTime};
    use pengine::explain::explain;

    #[test]
    fn a_group_member_is_blocked_by_its_predecessors() {
        let text = r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources><group id="g">
            <primitive id="a" class="ocf" provider="p" type="Dummy">META</primitive>
            <primitive id="b" class="ocf" provider="p" type="Dummy"/></group></resources><constraints/></configuration>
            <status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
            <lrm_resources><lrm_resource id="b" class="ocf" provider="p" type="Dummy"><lrm_rsc_op id="b_last_0"
            operation="start" operation_key="b_start_0" call-id="2" rc-code="0" op-status="0" interval="0"
            transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>
            <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#;
        let lines_with = |meta: &str| {
            let input = cib::parse(&text.replace("META", meta)).unwrap();
            let lines_with = explain(&input, WallTime(0), &pengine::Options::default());
            let mut member = lines_with.resources[1].clone();
            for action in &mut member.actions {
                action.reason = super::action_reason(action, &lines_with.resources[1]);
            }
            super::lines(&member, None, None, "").join("\n")
        };
        let free = lines_with("");
        assert!(free.contains("as no other node can take it while a stays on its node"), "{free}");
        let disabled = r#"<meta_attributes id="m"><nvpair id="t" name="target-role" value="Stopped"/>
            </meta_attributes>"#;
        let stopped = lines_with(disabled);
        assert!(
            stopped.contains("Stop (n1), because: it needs a, which will not run"),
            "{stopped}"
        );
    }

    #[test]
    fn infinite_scores_are_shown_by_name_without_a_margin() {
        assert_eq!(super::signed(Score::INFINITY), "+INFINITY");
        let input = cib::parse(
            r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
            <resources><primitive id="r" class="ocf" provider="heartbeat" type="Dummy"/></resources>
            <constraints><rsc_location id="l" rsc="r" node="b" score="INFINITY"/></constraints></configuration><status>
            <node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/>
            <node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#,
        )
        .unwrap();
        let explained = explain(&input, WallTime(0), &pengine::Options::default());
        assert_eq!(
            super::lines(&explained.resources[0], None, None, "").join("\n"),
            "Resource: r, stopped
  Scores:
    b: INFINITY
      +INFINITY  location constraint l
    a: 0 (no constraint or preference applies)
  Chosen: b, INFINITY against 0 of a
  To be done:
    Start (b)"
        );
    }
}

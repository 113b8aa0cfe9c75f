//! Formats the scheduler's explanations as text.

use cib::Element;
use model::{Score, WallTime};
use pengine::PlannedAction;
use pengine::explain::{
    BUILT_IN, Cause, Contribution, DecidedBy, Explanation, InactionReason, NodeScoreBreakdown,
    Promotion, Unavailable,
};

use crate::last_operation::describe_pending_state;

/// Formats the explanation of a resource's placement.
///
/// If `node` is given, only that node's scores are shown. Pass `now` only if the CIB reflects the
/// current state.
pub fn lines(
    explanation: &Explanation,
    document: &Element,
    node: Option<&str>,
    now: Option<WallTime>,
) -> Vec<String> {
    let mut lines = vec![heading(explanation, document, now)];
    let told: Vec<&NodeScoreBreakdown> =
        explanation.nodes.iter().filter(|a| node.is_none_or(|node| a.node == node)).collect();
    lines.push("  Scores:".to_owned());
    let promoting = explanation.promotion.iter().flat_map(|promotion| &promotion.contributions);
    let width = told
        .iter()
        .flat_map(|account| &account.contributions)
        .chain(promoting)
        .map(|contribution| signed(contribution.score).len())
        .max()
        .unwrap_or(0);
    let (candidates, others): (Vec<_>, Vec<_>) =
        told.into_iter().partition(|account| account.score.is_some());
    for account in candidates {
        lines.push(format!("    {}", account_line(account)));
        for contribution in &account.contributions {
            lines.push(format!(
                "      {:>width$}  {}",
                signed(contribution.score),
                cause_and_remedy(&contribution.cause)
            ));
        }
    }
    if !others.is_empty() {
        let names: Vec<&str> = others.iter().map(|account| account.node.as_str()).collect();
        lines.push(format!("    {}: cannot run it", names.join(", ")));
    }
    if let Some(promotion) = &explanation.promotion {
        lines.push(format!("  Promotion: {}", promotion.score));
        for contribution in &promotion.contributions {
            lines.push(format!(
                "      {:>width$}  {}",
                signed(contribution.score),
                cause_and_remedy(&contribution.cause)
            ));
        }
    }
    lines.extend(choice_reason(explanation).map(|text| format!("  Chosen: {text}")));
    if explanation.actions.is_empty() {
        if let Some(why) = &explanation.still {
            lines
                .push(format!("  The cluster does nothing: {}", inaction_reason(why, explanation)));
        }
    } else {
        lines.push("  To be done:".to_owned());
        for action in &explanation.actions {
            lines.push(format!("    {}", action_line(action, explanation)));
        }
    }
    lines
}

fn heading(explanation: &Explanation, document: &Element, now: Option<WallTime>) -> String {
    let inside = match explanation.inside.first() {
        Some(holder) => format!(" (in {holder})"),
        None => String::new(),
    };
    let nodes = explanation.active_on.as_slice();
    let under_way = describe_pending_state(document, &explanation.resource, nodes, now);
    let state = under_way.unwrap_or_else(|| match nodes {
        [] => explanation.role.to_lowercase(),
        nodes => format!("{} on {}", explanation.role.to_lowercase(), nodes.join(", ")),
    });
    format!("Resource: {}{inside}, {state}", explanation.resource)
}

fn account_line(account: &NodeScoreBreakdown) -> String {
    let score = account.score.map_or_else(String::new, |score| score.to_string());
    let mut line = format!("{}: {score}", account.node);
    if account.contributions.is_empty() && account.score.is_some() {
        line.push_str(" (nothing speaks for or against it)");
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
        })
        .collect();
    (!parts.is_empty()).then(|| parts.join(" and "))
}

fn signed(score: Score) -> String {
    if score > Score::ZERO { format!("+{score}") } else { score.to_string() }
}

/// Describes the cause of a score contribution, with the command that removes it if there is one.
fn cause_and_remedy(one: &Cause) -> String {
    let text = cause(one);
    match one {
        Cause::Location { constraint, .. } if constraint.starts_with("cli-ban-") => {
            format!(
                "{text} (from 'pcs resource ban' or 'move'; 'pcs resource clear' takes it back)"
            )
        }
        Cause::Location { constraint, .. } if constraint.starts_with("cli-prefer-") => {
            format!("{text} (from 'pcs resource move'; 'pcs resource clear' takes it back)")
        }
        Cause::FailCount { .. } => format!("{text} ('pcs resource cleanup' forgets)"),
        _ => text,
    }
}

/// Describes the cause of a score contribution.
pub fn cause(cause: &Cause) -> String {
    match cause {
        Cause::Location { constraint, rule, until } => {
            let mut text = format!("location constraint {constraint}");
            if let Some(rule) = rule {
                text.push_str(&format!(", rule {rule}"));
            }
            if let Some(until) = until {
                text.push_str(&format!(", until {until}"));
            }
            text
        }
        Cause::Stickiness => "resource-stickiness: it runs here".to_owned(),
        Cause::Colocation { constraint, with } => {
            format!("colocation constraint {constraint} with {with}")
        }
        Cause::Group { with } => format!("in one group with {with}"),
        Cause::Container { with } => format!("runs in {with}"),
        Cause::FailCount { count, threshold } => match *count {
            1 => format!("it failed here once, migration-threshold is {threshold}"),
            count if count >= i64::from(Score::INFINITY.value()) => {
                "its fail count here is INFINITY, so it may not start here".to_owned()
            }
            count => format!("it failed here {count} times, migration-threshold is {threshold}"),
        },
        Cause::Health => "health of the node".to_owned(),
        Cause::BuiltIn { name } => BUILT_IN
            .iter()
            .find(|(known, _)| known == name)
            .map_or_else(|| name.clone(), |(_, meaning)| (*meaning).to_owned()),
    }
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

/// Returns the group member or container that prevents this resource from running on every
/// candidate node.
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

/// Returns the resource whose placement is the only reason that this resource cannot leave `home`.
/// The two could move together.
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

fn choice_reason(explanation: &Explanation) -> Option<String> {
    let winner = explanation.winner.as_ref()?;
    let node = &winner.node;
    let Some((other, score)) = &winner.runner_up else {
        let held = held_by(explanation, node);
        let held = held.map_or_else(String::new, |with| format!(" while {with} is where it is"));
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
        (DecidedBy::Preference, _) => tie("suits what else is to be placed"),
    })
}

/// Describes why the cluster takes no action for a resource, or why the resource does not run.
pub fn inaction_reason(why: &InactionReason, explanation: &Explanation) -> String {
    match why {
        InactionReason::InPlace => "it is where it should be".to_owned(),
        InactionReason::Removed => "it is not configured any more".to_owned(),
        InactionReason::Surplus => "its clone has as many instances as clone-max allows".to_owned(),
        InactionReason::Disabled => format!(
            "it is disabled (target-role=Stopped); 'pcs resource enable {}' lets it start",
            explanation.resource.split(':').next().unwrap_or_default()
        ),
        InactionReason::StopAll => "the property stop-all-resources is true".to_owned(),
        InactionReason::NoFenceDevice => "the property stonith-enabled is true and there is no fence device; 'pcs stonith create' makes one".to_owned(),
        InactionReason::Maintenance => "maintenance mode leaves it alone".to_owned(),
        InactionReason::LeftRunning { node } => format!(
            "{node} was stopped and left it running; {}",
            crate::left_running::remedy(node)
        ),
        InactionReason::Unmanaged => format!(
            "it is not managed; 'pcs resource manage {}' changes that",
            explanation.resource.split(':').next().unwrap_or_default()
        ),
        InactionReason::Blocked => "a failure blocks it; 'pcs resource cleanup' after mending it lets it go on".to_owned(),
        InactionReason::NoQuorum => "this partition has no quorum".to_owned(),
        InactionReason::NoNode => no_node_reason(&explanation.nodes),
        InactionReason::Waiting { reason } if reason.is_empty() => "what must be done first cannot be done".to_owned(),
        InactionReason::Waiting { reason } => format!("it waits: {}", expand_reason(reason)),
    }
}

/// Expands a short reason from the scheduler into a readable phrase.
pub fn expand_reason(reason: &str) -> String {
    let task_of = |rest: &str| {
        let (resource, task) = rest.rsplit_once(' ')?;
        Some((resource.to_owned(), task.to_owned()))
    };
    if let Some((resource, task)) = reason.strip_prefix("unrunnable ").and_then(task_of) {
        format!("the {task} of {resource}, which must come first, is not possible")
    } else if let Some((resource, task)) = reason.strip_prefix("required ").and_then(task_of) {
        format!("the {task} of {resource} requires it")
    } else if let Some(with) = reason.strip_prefix("colocation with ") {
        format!("it must be with {with}")
    } else {
        reason.to_owned()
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
            let told = |(why, names): &(String, Vec<&str>)| match names.as_slice() {
                [name] => format!("{name} {why}"),
                names => format!("each of {} {why}", names.join(", ")),
            };
            several.iter().map(told).collect()
        }
    };
    format!("no node can run it: {}", reasons.join("; "))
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
    // "node availability" is the scheduler's fallback reason and carries no information.
    if let Some(reason) = action.reason.as_ref().filter(|reason| *reason != "node availability") {
        return Some(expand_reason(reason));
    }
    if explanation.target.is_none() {
        return explanation.still.as_ref().and_then(|why| match why {
            InactionReason::Disabled => Some("it is disabled (target-role=Stopped)".to_owned()),
            InactionReason::InPlace => None,
            InactionReason::NoNode => Some(match needed(explanation) {
                Some(with) => format!("it needs {with}, which will not run"),
                None => inaction_reason(why, explanation),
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
    Some(format!("{target} has {}{why}, {current} has {score}", winner.score))
}

/// Describes a promotion score and its decisive contribution.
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

fn action_line(action: &PlannedAction, explanation: &Explanation) -> String {
    let mut line = format!("{} ({})", action.verb, action.details);
    if let Some(why) = action_reason(action, explanation) {
        line.push_str(&format!(", because: {why}"));
    }
    if action.blocked {
        line.push_str("; blocked: this can't be done now");
    }
    line
}

#[cfg(test)]
mod tests {
    use model::{Score, WallTime};
    use pengine::explain::{Cause, explain};

    #[test]
    fn a_ban_says_how_to_take_it_back_and_until_when() {
        let ban = Cause::Location {
            constraint: "cli-ban-web-on-a".into(),
            rule: Some("r".into()),
            until: Some("2030-01-01".into()),
        };
        assert_eq!(
            super::cause_and_remedy(&ban),
            "location constraint cli-ban-web-on-a, rule r, until 2030-01-01 (from 'pcs resource ban' or 'move'; 'pcs resource clear' takes it back)"
        );
    }

    #[test]
    fn members_of_a_group_are_held_by_those_before_them() {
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
        let told = |meta: &str| {
            let input = cib::parse(&text.replace("META", meta)).unwrap();
            let told = explain(&input, WallTime(0), &pengine::Options::default());
            super::lines(&told.resources[1], &input, None, None).join("\n")
        };
        let free = told("");
        assert!(free.contains("as no other node can take it while a is where it is"), "{free}");
        let disabled = r#"<meta_attributes id="m"><nvpair id="t" name="target-role" value="Stopped"/>
            </meta_attributes>"#;
        let stopped = told(disabled);
        assert!(
            stopped.contains("Stop (n1), because: it needs a, which will not run"),
            "{stopped}"
        );
    }

    #[test]
    fn infinities_have_no_margin_but_their_names() {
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
        let told = explain(&input, WallTime(0), &pengine::Options::default());
        assert_eq!(
            super::lines(&told.resources[0], &input, None, None).join("\n"),
            "Resource: r, stopped
  Scores:
    b: INFINITY
      +INFINITY  location constraint l
    a: 0 (nothing speaks for or against it)
  Chosen: b, INFINITY against 0 of a
  To be done:
    Start (b)"
        );
    }
}

//! Explains why no node can run a resource, and suggests a command that fixes it.

use cib::Element;
use model::Score;
use pengine::explain::{Cause, Explanation, InactionReason, NodeScoreBreakdown, Unavailable};

use crate::explain_text::{self, why_unavailable};
use crate::last_operation::describe_failures;
use crate::verdict::Reason;

/// Returns the reason why no node can run a resource, with a suggested command.
pub(crate) fn no_node(explanation: &Explanation, id: &str, document: &Element) -> Reason {
    let options = document.at(&["configuration", "crm_config"]);
    let is_symmetric = options.and_then(|options| value(options, "symmetric-cluster"));
    let is_opt_in = is_symmetric.and_then(model::read_boolean) == Some(false);
    let is_let_in = |account: &NodeScoreBreakdown| {
        account.score.is_some_and(|score| !score.forbids()) || is_excluded_by_failures(account)
    };
    if is_opt_in && !explanation.nodes.iter().any(is_let_in) {
        return Reason {
            text: "symmetric-cluster is false, and no location constraint lets it run anywhere"
                .to_owned(),
            remedy: Some(format!("pcs constraint location {id} prefers NODE")),
        };
    }
    let wanted: Vec<&NodeScoreBreakdown> = explanation
        .nodes
        .iter()
        .filter(|account| account.score.is_some_and(|score| score >= Score::ZERO))
        .collect();
    if let [first, ..] = wanted.as_slice() {
        let failed = explanation.nodes.iter().filter(|account| is_excluded_by_failures(account));
        let failed: Vec<&str> = failed.map(|account| account.node.as_str()).collect();
        let names: Vec<&str> =
            failed.iter().copied().chain(wanted.iter().map(|a| a.node.as_str())).collect();
        let states: Vec<String> = wanted
            .iter()
            .filter_map(|a| Some(format!("{} {}", a.node, why_unavailable(&a.unavailable)?)))
            .collect();
        let only = if names.len() < explanation.nodes.len() {
            format!("it may only run on {}, and ", names.join(" and "))
        } else {
            String::new()
        };
        if !failed.is_empty() {
            let how = describe_failures(document, id, failed.iter().copied())
                .unwrap_or_else(|| format!("it failed on {}", failed.join(", ")));
            let text = format!("{only}{how}, and {}", states.join(", "));
            return Reason { text, remedy: Some(format!("pcs resource cleanup {id}")) };
        }
        let remedy =
            first.unavailable.first().and_then(|why| remedy_for(*why, &first.node, document));
        return Reason { text: format!("{only}{}", states.join(", ")), remedy };
    }
    if let Some(reason) = failed_everywhere(explanation, id, document) {
        return reason;
    }
    if let Some(reason) = constraints_forbid(explanation, document) {
        return reason;
    }
    let causes = || explanation.nodes.iter().flat_map(|account| &account.contributions);
    let against = |is: &dyn Fn(&Cause) -> bool| {
        causes().any(|part| part.score == Score::MINUS_INFINITY && is(&part.cause))
    };
    let is_own_ban = |cause: &Cause| matches!(cause, Cause::Location { constraint, .. } if constraint.starts_with("cli-ban-"));
    let remedy = if against(&|cause| matches!(cause, Cause::FailCount { .. })) {
        Some(format!("pcs resource cleanup {id}"))
    } else if against(&is_own_ban) {
        Some(format!("pcs resource clear {id}"))
    } else {
        None
    };
    Reason { text: explain_text::inaction_reason(&InactionReason::NoNode, explanation), remedy }
}

/// Describes a resource's failures on its eligible nodes, and what excludes the other nodes.
/// Returns `None` if no failure is recorded.
fn failed_everywhere(explanation: &Explanation, id: &str, document: &Element) -> Option<Reason> {
    let is_candidate = |account: &&NodeScoreBreakdown| account.score.is_some();
    let (failed, others): (Vec<_>, Vec<_>) = explanation
        .nodes
        .iter()
        .filter(is_candidate)
        .partition(|account| is_excluded_by_failures(account));
    let how = describe_failures(document, id, failed.iter().map(|account| account.node.as_str()))?;
    let stands_with = |one: &&&NodeScoreBreakdown| {
        let mut against = one.contributions.iter().filter(|part| part.score.forbids());
        against.any(|part| explain_text::partner(&part.cause).is_some())
    };
    let others = others.iter().filter(|one| !stands_with(one));
    let others = others.map(|one| format!("; {} {}", one.node, explain_text::against(one)));
    let text = format!("{how}{}; mend that first", others.collect::<String>());
    Some(Reason { text, remedy: Some(format!("pcs resource cleanup {id}")) })
}

/// If location constraints exclude every node, lists those constraints and their rules.
fn constraints_forbid(explanation: &Explanation, document: &Element) -> Option<Reason> {
    let mut named: Vec<(&str, Option<&str>)> = Vec::new();
    for account in explanation.nodes.iter().filter(|account| account.score.is_some()) {
        let mut against = account.contributions.iter().filter(|part| part.score.forbids());
        let found = against.find_map(|part| match &part.cause {
            Cause::Location { constraint, rule, .. } if !constraint.starts_with("cli-ban-") => {
                Some((constraint.as_str(), rule.as_deref()))
            }
            _ => None,
        })?;
        if !named.contains(&found) {
            named.push(found);
        }
    }
    if named.is_empty() {
        return None;
    }
    // Do not suggest deleting a constraint with a rule, because it keeps the resource off
    // unsuitable nodes.
    let plain = named.iter().find(|(_, rule)| rule.is_none());
    let remedy = plain.map(|(constraint, _)| format!("pcs constraint delete {constraint}"));
    let descriptions = named.iter().map(|(constraint, rule)| {
        let rule = rule.and_then(|rule| format_rule(document.find_id(rule)?));
        rule.map_or_else(|| (*constraint).to_owned(), |rule| format!("{constraint} ({rule})"))
    });
    let descriptions = descriptions.collect::<Vec<_>>().join(", ");
    Some(Reason {
        text: format!("location constraints keep it off every node: {descriptions}"),
        remedy,
    })
}

/// Formats a rule in `pcs` syntax. Returns `None` unless the rule only tests node attributes.
fn format_rule(rule: &Element) -> Option<String> {
    let word = |expression: &Element| {
        let (name, operation) = (expression.get("attribute")?, expression.get("operation")?);
        Some(match expression.get("value") {
            Some(value) => format!("{name} {operation} {value}"),
            None => format!("{operation} {name}"),
        })
    };
    let words: Option<Vec<String>> = rule.children().map(word).collect();
    let between = format!(" {} ", rule.get("boolean-op").unwrap_or("and"));
    words.filter(|words| !words.is_empty()).map(|words| words.join(&between))
}

/// Returns the command that makes a node available for resources again.
pub(crate) fn remedy_for(why: Unavailable, node: &str, document: &Element) -> Option<String> {
    let states = document.child("status").into_iter().flat_map(Element::children);
    let mut own = states.filter(|state| state.get("uname") == Some(node));
    let until_reboot = own.find_map(|state| value(state.child("transient_attributes")?, "standby"));
    match why {
        Unavailable::Standby if until_reboot.is_some_and(model::is_true) => {
            Some(format!("crm_standby --node={node} --lifetime=reboot --delete"))
        }
        Unavailable::Standby => Some(format!("pcs node unstandby {node}")),
        Unavailable::Maintenance => Some(format!("pcs node unmaintenance {node}")),
        Unavailable::Offline => Some(format!("pcs cluster start {node}")),
        Unavailable::Unclean => Some(format!("pcs stonith fence {node}")),
        Unavailable::Pending | Unavailable::ShuttingDown => None,
    }
}

/// Returns the value of the first descendant of `element` whose `name` attribute matches.
pub(crate) fn value<'a>(element: &'a Element, name: &str) -> Option<&'a str> {
    element.descendants().find(|pair| pair.get("name") == Some(name))?.get("value")
}

/// Returns `true` if the node is available and only failures keep the resource off it.
pub(crate) fn is_excluded_by_failures(account: &NodeScoreBreakdown) -> bool {
    const FAILURES: [&str; 3] = ["hard error", "fatal error", "failed stop"];
    let is_failure = |cause: &Cause| match cause {
        Cause::FailCount { .. } => true,
        Cause::BuiltIn { name } => FAILURES.contains(&name.as_str()),
        _ => false,
    };
    let against = || account.contributions.iter().filter(|part| part.score.forbids());
    account.unavailable.is_empty()
        && against().next().is_some()
        && against().all(|part| is_failure(&part.cause))
}

//! The OCF rules that an agent must follow, in the order in which they are tested.

use pcs::metadata::AgentMetadata;

/// A rule that an OCF agent must follow: an action, its expected exit codes, and a description.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rule {
    pub(super) action: &'static str,
    /// The accepted exit codes.
    pub(super) wanted: &'static [i32],
    pub(super) text: &'static str,
}

const fn rule(action: &'static str, wanted: &'static [i32], text: &'static str) -> Rule {
    Rule { action, wanted, text }
}

/// A made-up action, used to check that an agent rejects unknown actions.
pub(super) const NO_ACTION: &str = "no-such-action";

const OK: &[i32] = &[0];
const RUNS: &[i32] = &[0, 190];
const RUNS_PROMOTED: &[i32] = &[8, 191];

const FIRST: [Rule; 8] = [
    rule(NO_ACTION, &[3], "an unknown action returns 3 (unimplemented feature)"),
    rule("validate-all", OK, "the parameters are valid"),
    rule("monitor", &[7], "before the first start nothing runs"),
    rule("stop", OK, "stopping a stopped resource succeeds"),
    rule("start", OK, "the start succeeds"),
    rule("monitor", RUNS, "after the start it runs"),
    rule("start", OK, "starting a running resource succeeds"),
    rule("monitor", RUNS, "after the second start it still runs"),
];

const PROMOTION: [Rule; 6] = [
    rule("promote", OK, "the promotion succeeds"),
    rule("monitor", RUNS_PROMOTED, "after the promotion it runs promoted"),
    rule("promote", OK, "promoting a promoted resource succeeds"),
    rule("demote", OK, "the demotion succeeds"),
    rule("monitor", RUNS, "after the demotion it runs unpromoted"),
    rule("demote", OK, "demoting an unpromoted resource succeeds"),
];

const RELOAD: [Rule; 2] = [
    rule("reload-agent", OK, "new parameters are applied"),
    rule("monitor", RUNS, "after the reload it still runs"),
];

const LAST: [Rule; 3] = [
    rule("stop", OK, "the stop succeeds"),
    rule("monitor", &[7], "after the stop nothing runs"),
    rule("stop", OK, "a second stop succeeds"),
];

/// Returns the rules that apply to an agent, based on the actions in its metadata.
pub(super) fn of(metadata: &AgentMetadata) -> Vec<Rule> {
    let supports = |name: &str| metadata.actions.iter().any(|action| action.name == name);
    let mut rules: Vec<Rule> = FIRST
        .into_iter()
        .filter(|r| r.action != "validate-all" || supports("validate-all"))
        .collect();
    if supports("promote") {
        rules.extend(PROMOTION);
    }
    if supports("reload-agent") {
        rules.extend(RELOAD);
    }
    rules.extend(LAST);
    rules
}

/// Returns the problems in an agent's metadata.
pub(super) fn metadata_problems(kind: &str, text: &str, metadata: &AgentMetadata) -> Vec<String> {
    let mut metadata_problems = Vec::new();
    let document = cib::parse(text).unwrap_or_else(|_| cib::Element::new("none"));
    let named = document.descendants().find(|e| e.name() == "resource-agent");
    let name = named.and_then(|agent| agent.get("name")).unwrap_or_default();
    if name != kind {
        metadata_problems.push(format!(
            "<resource-agent name=\"{name}\"> must have the name of the file, \"{kind}\""
        ));
    }
    if metadata.shortdesc.is_none() {
        metadata_problems
            .push("the agent has no <shortdesc>, which 'pcs resource list' shows".to_owned());
    }
    for needed in ["start", "stop", "monitor", "meta-data"] {
        match metadata.actions.iter().find(|action| action.name == needed) {
            None => metadata_problems.push(format!("<actions> has no \"{needed}\"")),
            Some(action) if action.timeout.is_none() => {
                metadata_problems.push(format!("the action \"{needed}\" has no timeout"));
            }
            Some(_) => {}
        }
    }
    let supports = |name: &str| metadata.actions.iter().any(|action| action.name == name);
    for (one, other) in [("promote", "demote"), ("demote", "promote")] {
        if supports(one) && !supports(other) {
            metadata_problems.push(format!("an agent with \"{one}\" needs \"{other}\""));
        }
    }
    for parameter in metadata.parameters.iter().filter(|parameter| !parameter.advanced) {
        if parameter.shortdesc.is_none() {
            metadata_problems
                .push(format!("the parameter \"{}\" has no <shortdesc>", parameter.name));
        }
    }
    metadata_problems
}

#[cfg(test)]
mod tests {
    use pcs::agent::AgentName;

    use super::*;

    fn read(text: &str) -> AgentMetadata {
        AgentMetadata::parse(text, &AgentName::parse("ocf:test:Web").unwrap()).unwrap()
    }

    #[test]
    fn only_advertised_actions_are_tested() {
        let actions = |more: &str| {
            let text = format!(
                "<resource-agent name='Web'><actions><action name='start'/>{more}</actions></resource-agent>"
            );
            of(&read(&text)).iter().map(|rule| rule.action).collect::<Vec<_>>()
        };
        let plain = actions("");
        assert_eq!(plain.len(), FIRST.len() - 1 + LAST.len());
        assert!(!plain.contains(&"promote") && !plain.contains(&"validate-all"));
        assert!(actions("<action name='promote'/><action name='demote'/>").contains(&"promote"));
        assert!(actions("<action name='validate-all'/>").contains(&"validate-all"));
    }

    #[test]
    fn missing_metadata_elements_are_reported() {
        let text = "<resource-agent name='Other'><parameters><parameter name='port'/></parameters>
            <actions><action name='start' timeout='5'/><action name='stop'/><action name='promote'/>
            <action name='monitor' timeout='5'/></actions></resource-agent>";
        let found = metadata_problems("Web", text, &read(text));
        assert_eq!(
            found,
            [
                "<resource-agent name=\"Other\"> must have the name of the file, \"Web\"",
                "the agent has no <shortdesc>, which 'pcs resource list' shows",
                "the action \"stop\" has no timeout",
                "<actions> has no \"meta-data\"",
                "an agent with \"promote\" needs \"demote\"",
                "the parameter \"port\" has no <shortdesc>",
            ]
        );
    }
}

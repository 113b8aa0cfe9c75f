//! Finds systemd units that start or stop a daemon that an OCF resource manages.

use model::base_id;
use pcs::daemon_units::{DaemonUnits, Overlap};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::{Facts, HostReport, agent_name};
use super::resources::is_allowed_by_configuration;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let resources: Vec<(&str, String)> = cib::resources::primitives(&facts.cib)
        .filter_map(|primitive| Some((primitive.id()?, agent_name(&facts.cib, primitive))))
        .collect();
    let daemons: Vec<(&str, &DaemonUnits)> =
        resources.iter().filter_map(|(id, agent)| Some((*id, DaemonUnits::of(agent)?))).collect();
    // The cluster itself starts a unit that is a resource.
    let managed: Vec<&str> = resources.iter().filter_map(|(_, agent)| unit_of(agent)).collect();
    let mut problems = Vec::new();
    for (node, report) in facts.hosts.iter().chain(&facts.remote_hosts) {
        let Ok(report) = report else { continue };
        if report.facts.units.is_empty() || facts.is_arbitrator(node) {
            continue;
        }
        let mut checked = Vec::new();
        for &(id, daemon) in &daemons {
            if !checked.contains(&daemon) && may_run(facts, id, node) {
                checked.push(daemon);
                problems.extend(conflict(node, report, id, daemon, &managed));
            }
        }
    }
    problems
}

/// Returns the unit of an agent such as `systemd:nginx`, without `.service`.
fn unit_of(agent: &str) -> Option<&str> {
    let unit = agent.strip_prefix("systemd:").or_else(|| agent.strip_prefix("service:"))?;
    Some(unit.strip_suffix(".service").unwrap_or(unit))
}

/// Returns `true` unless location constraints keep a resource off a node.
fn may_run(facts: &Facts, id: &str, node: &str) -> bool {
    let instances = facts.placements.iter().filter(|one| base_id(&one.resource) == id);
    let scores: Vec<_> =
        instances.flat_map(|one| &one.nodes).filter(|one| one.node == node).collect();
    scores.is_empty() || scores.into_iter().any(is_allowed_by_configuration)
}

fn conflict(
    node: &str,
    report: &HostReport,
    id: &str,
    daemon: &DaemonUnits,
    managed: &[&str],
) -> Option<Problem> {
    let (mut units, mut is_enabled, mut is_active) = (Vec::new(), false, false);
    for &unit in daemon.units {
        let Some(state) = report.facts.units.get(unit) else { continue };
        let runs_outside = state.is_active && daemon.overlap != Overlap::AgentStartsUnit;
        if (state.is_enabled || runs_outside) && !managed.contains(&unit) {
            units.push(unit);
            is_enabled |= state.is_enabled;
            is_active |= runs_outside;
        }
    }
    let state = match (is_enabled, is_active) {
        (true, true) => "enabled and active",
        (true, false) => "enabled",
        (false, true) => "active",
        (false, false) => return None,
    };
    let (severity, exception) = match daemon.overlap {
        Overlap::SameDaemon | Overlap::AgentStartsUnit => (Severity::Warning, ""),
        Overlap::PossiblySameInstance => (Severity::Notice, ", unless it runs another instance"),
    };
    let (noun, verb) = if units.len() == 1 { ("unit", "is") } else { ("units", "are") };
    let message = text!(
        "the {noun} {units} {verb} {state} on {node}, so systemd starts or stops the daemon of the \
         resource {id} without the cluster{exception}",
        noun,
        units = Text::quote(units.join(", ")),
        verb,
        state,
        node = Text::node(node),
        id = Text::resource(id),
        exception
    );
    let remedy = if is_active {
        // A stop under a started resource would make its monitor fail.
        let advice = format!("Put {node} in standby, then stop and disable the {noun}");
        Remedy::run(advice, ["systemctl", "disable", "--now"].into_iter().chain(units))
    } else {
        let advice = format!("Disable the {noun}");
        Remedy::run(advice, ["systemctl", "disable"].into_iter().chain(units))
    };
    let subject = Subject::Node(node.to_owned());
    let problem = Problem::new(ProblemKind::UnitConflict, severity, subject, message);
    Some(problem.with_remedy(remedy.on_node(node)))
}

#[cfg(test)]
mod tests {
    use pcs::cluster::protocol::UnitFacts;

    use super::*;
    use crate::doctor::tests::facts;

    const BOTH: UnitFacts = UnitFacts { is_enabled: true, is_active: true };
    const ACTIVE: UnitFacts = UnitFacts { is_enabled: false, is_active: true };

    fn ocf(id: &str, kind: &str) -> String {
        format!(r#"<primitive id="{id}" class="ocf" provider="heartbeat" type="{kind}"/>"#)
    }

    /// Returns the findings if ser2 has these units.
    fn found(resources: &str, constraints: &str, units: &[(&str, UnitFacts)]) -> Vec<Problem> {
        let mut facts = facts(&format!(
            r#"<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="ser1"/>
            <node id="2" uname="ser2"/></nodes><resources>{resources}</resources>
            <constraints>{constraints}</constraints></configuration><status>
            <node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member"/>
            <node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member"/>
            </status></cib>"#
        ));
        facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap().facts.units =
            units.iter().map(|(name, state)| ((*name).to_owned(), *state)).collect();
        check(&facts)
    }

    fn commands(problems: &[Problem]) -> Vec<String> {
        problems.iter().map(|one| one.remedy.as_ref().unwrap().command_line()).collect()
    }

    #[test]
    fn the_units_of_a_cloned_lvmlockd_are_named_with_their_node() {
        let clone = format!(r#"<clone id="c">{}</clone>"#, ocf("lockd", "lvmlockd"));
        let problems = found(&clone, "", &[("lvmlockd", BOTH), ("lvmlocks", BOTH)]);
        assert_eq!(commands(&problems), ["systemctl disable --now lvmlocks lvmlockd"]);
        assert_eq!(problems[0].remedy.as_ref().unwrap().node.as_deref(), Some("ser2"));
        assert_eq!(problems[0].severity, Severity::Warning);
        assert_eq!(found(&clone, "", &[("lvmlockd", ACTIVE)]).len(), 1);
        assert!(found(&clone, "", &[("nginx", BOTH)]).is_empty());
    }

    #[test]
    fn a_unit_that_the_cluster_starts_may_be_active() {
        let server = ocf("nfs", "nfsserver");
        assert!(found(&server, "", &[("nfs-server", ACTIVE)]).is_empty());
        let problems = found(&server, "", &[("nfs-server", BOTH)]);
        assert_eq!(commands(&problems), ["systemctl disable nfs-server"]);
        let both = ocf("web", "nginx") + r#"<primitive id="unit" class="systemd" type="nginx"/>"#;
        assert!(found(&both, "", &[("nginx", ACTIVE)]).is_empty());
    }

    #[test]
    fn a_daemon_with_several_instances_gets_one_notice() {
        let resources = [ocf("a", "pgsql"), ocf("b", "pgsql")].concat();
        let problems = found(&resources, "", &[("postgresql", BOTH)]);
        assert_eq!(Vec::from_iter(problems.iter().map(|one| one.severity)), [Severity::Notice]);
    }

    #[test]
    fn a_node_that_may_not_run_the_resource_keeps_its_unit() {
        let ban = r#"<rsc_location id="l" rsc="web" node="ser2" score="-INFINITY"/>"#;
        assert!(found(&ocf("web", "nginx"), ban, &[("nginx", BOTH)]).is_empty());
    }
}

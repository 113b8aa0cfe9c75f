//! Reports what drills have proved, in one notice for each ability and state.

use std::collections::BTreeMap;

use cib::Element;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::procedure::ledger::STEPS_MAX;
use status::text;

use super::facts::Facts;
use super::fencing::untested_targets;
use crate::procedure::{Ability, ProofState, ProofStatus};

/// The number of services that a suggested command names.
const ARGUMENTS_MAX: usize = 3;

/// Returns the notices, each with the proofs that it stands for. A missing proof is left out if one
/// of `found` explains it.
pub(super) fn notices(facts: &Facts, found: &[Problem]) -> Vec<(Problem, Vec<ProofStatus>)> {
    let (untested, confined) = (untested_targets(facts), confined_services(facts, found));
    let is_explained = |proof: &ProofStatus| match proof.ability {
        Ability::Fencing => untested.contains(&proof.name.as_str()),
        Ability::Failover => confined.contains(&proof.name.as_str()),
    };
    let mut groups: BTreeMap<(ProofState, Ability), Vec<ProofStatus>> = BTreeMap::new();
    for proof in facts.proofs.iter().filter(|one| one.time.is_some() || !is_explained(one)) {
        groups.entry((proof.state, proof.ability)).or_default().push(proof.clone());
    }
    let notice = |((state, ability), mut proofs): (_, Vec<ProofStatus>)| {
        // The message omits the end of a long list, so the oldest proofs come first.
        proofs.sort_by_key(|proof| proof.time);
        let kind =
            if state == ProofState::Current { ProblemKind::Proved } else { ProblemKind::NotProved };
        let remedy = match ability {
            Ability::Fencing => fencing_remedy(facts, state),
            Ability::Failover => failover_remedy(facts, state, &proofs),
        };
        let message = message(state, ability, &proofs);
        (
            Problem::new(kind, Severity::Notice, Subject::Cluster, message).with_remedy(remedy),
            proofs,
        )
    };
    groups.into_iter().map(notice).collect()
}

/// Returns the services that cannot fail over, because at most one node can run a part of them.
fn confined_services<'a>(facts: &'a Facts, found: &[Problem]) -> Vec<&'a str> {
    let confined = found.iter().filter(|one| one.kind == ProblemKind::ResourceConfined);
    let confined: Vec<&Subject> = confined.map(|one| &one.subject).collect();
    let is_confined =
        |id: &str| confined.iter().any(|one| matches!(one, Subject::Resource(own) if own == id));
    let has_confined_part =
        |top: &&Element| top.descendants().chain([*top]).filter_map(Element::id).any(is_confined);
    let tops =
        facts.cib.at(&["configuration", "resources"]).into_iter().flat_map(Element::children);
    tops.filter(has_confined_part).filter_map(Element::id).collect()
}

fn message(state: ProofState, ability: Ability, proofs: &[ProofStatus]) -> Text {
    let item = |proof: &ProofStatus| {
        let name = match ability {
            Ability::Fencing => Text::node(&proof.name),
            Ability::Failover => Text::resource(&proof.name),
        };
        match proof.time {
            Some(time) => text!("{name} ({time})", name, time = Text::time(time.unix_secs())),
            None => name,
        }
    };
    let (ability, names) = (ability.name(), Text::list(proofs.iter().map(item)));
    match state {
        ProofState::Unproved => {
            text!("no drill has proved the {ability} of {names}", ability, names)
        }
        ProofState::Outdated => text!(
            "the configuration has changed since a drill proved the {ability} of {names}",
            ability,
            names
        ),
        ProofState::Current => text!(
            "with the present configuration, a drill has proved the {ability} of {names}",
            ability,
            names
        ),
    }
}

fn services(facts: &Facts) -> impl Iterator<Item = &ProofStatus> {
    facts.proofs.iter().filter(|proof| proof.ability == Ability::Failover)
}

/// Returns `true` if a drill of all services could have too many steps. Each node takes a step for
/// each service, and two for its fencing.
fn is_large(facts: &Facts) -> bool {
    (services(facts).count() + 2) * facts.status.nodes.len() > STEPS_MAX
}

fn remedy<'a>(state: ProofState, moment: &str, arguments: impl Iterator<Item = &'a str>) -> Remedy {
    let verb = if state == ProofState::Unproved { "Run a drill" } else { "Repeat the drill" };
    let advice = match state {
        ProofState::Current => format!("{verb} after changes to hardware or software"),
        ProofState::Unproved | ProofState::Outdated => format!("{verb} at a time when {moment}"),
    };
    Remedy::run(advice, ["pcs", "cluster", "drill"].into_iter().chain(arguments))
}

/// Returns the advice to prove the fencing of all nodes.
pub(super) fn fencing_remedy(facts: &Facts, state: ProofState) -> Remedy {
    let service = services(facts).next().filter(|_| is_large(facts)).map(|one| one.name.as_str());
    remedy(state, "each node may be rebooted", service.into_iter().chain(["--fence"]))
}

fn failover_remedy(facts: &Facts, state: ProofState, proofs: &[ProofStatus]) -> Remedy {
    let count = if proofs.len() <= ARGUMENTS_MAX || is_large(facts) { ARGUMENTS_MAX } else { 0 };
    let names = proofs.iter().take(count).map(|proof| proof.name.as_str());
    remedy(state, "short outages are acceptable", names)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use status::time::Time;

    use super::*;
    use crate::doctor::tests::{GOOD, facts};
    use crate::doctor::{DoctorReport, report_on};

    fn proof(ability: Ability, name: &str, state: ProofState) -> ProofStatus {
        let time = (state != ProofState::Unproved).then(|| Time::from_unix_secs(1_800_000_000));
        ProofStatus { ability, name: name.to_owned(), state, time }
    }

    fn with_proofs(text: &str, [first, second, web]: [ProofState; 3]) -> Facts {
        let proofs = vec![
            proof(Ability::Fencing, "ser1", first),
            proof(Ability::Fencing, "ser2", second),
            proof(Ability::Failover, "web", web),
        ];
        Facts { proofs, ..facts(text) }
    }

    fn outline(report: &DoctorReport) -> Vec<(ProblemKind, String)> {
        let command = |one: &Problem| one.remedy.as_ref().unwrap().command_line();
        report.problems.iter().map(|one| (one.kind, command(one))).collect()
    }

    #[test]
    fn each_state_is_a_notice_with_its_times_and_its_drill() {
        use ProofState::*;
        let report = report_on(&with_proofs(GOOD, [Outdated, Current, Unproved]));
        assert!(report.is_healthy());
        let time = Text::time(1_800_000_000);
        let texts: Vec<&str> = report.findings().map(|one| one.text).collect();
        assert_eq!(
            texts,
            [
                "no drill has proved the failover of web",
                &format!(
                    "the configuration has changed since a drill proved the fencing of ser1 ({time})"
                ),
                &format!(
                    "with the present configuration, a drill has proved the fencing of ser2 ({time})"
                ),
            ]
        );
        assert_eq!(
            outline(&report),
            [
                (ProblemKind::NotProved, "pcs cluster drill web".to_owned()),
                (ProblemKind::NotProved, "pcs cluster drill --fence".to_owned()),
                (ProblemKind::Proved, "pcs cluster drill --fence".to_owned()),
            ]
        );
        let time = "2027-01-15T08:00:00.000Z";
        let expected =
            json!([{"ability": "fencing", "name": "ser1", "state": "outdated", "time": time}]);
        assert_eq!(json!(report)[1]["proofs"], expected);
    }

    #[test]
    fn a_thousand_services_are_one_short_notice_with_a_drill_that_fits() {
        let unproved =
            |number| proof(Ability::Failover, &format!("r{number}"), ProofState::Unproved);
        let of =
            |count| report_on(&Facts { proofs: (0..count).map(unproved).collect(), ..facts(GOOD) });
        assert_eq!(outline(&of(20)), [(ProblemKind::NotProved, "pcs cluster drill".to_owned())]);
        let report = of(1_000);
        assert_eq!(
            outline(&report),
            [(ProblemKind::NotProved, "pcs cluster drill r0 r1 r2".to_owned())]
        );
        let finding = report.findings().next().unwrap();
        assert!(finding.text.ends_with("r8, r9 and 990 more"), "{}", finding.text);
        assert_eq!(finding.proofs.len(), 1_000);
    }

    #[test]
    fn an_untested_device_stands_for_the_missing_proofs_of_its_nodes() {
        use ProofState::*;
        let mut facts = with_proofs(GOOD, [Unproved, Unproved, Current]);
        facts.info.fencings.clear();
        let report = report_on(&facts);
        assert!(!report.is_healthy());
        assert_eq!(
            outline(&report),
            [
                (ProblemKind::FenceDeviceUntested, "pcs cluster drill --fence".to_owned()),
                (ProblemKind::Proved, "pcs cluster drill web".to_owned()),
            ]
        );
    }

    #[test]
    fn a_proof_vouches_for_a_device_unless_the_history_names_another() {
        let mut facts = with_proofs(GOOD, [ProofState::Current; 3]);
        for fencing in &mut facts.info.fencings {
            (fencing.target, fencing.devices) = ("ser1".to_owned(), vec!["spare".to_owned()]);
        }
        assert!(report_on(&facts).is_healthy(), "only the proof tells how ser2 was fenced");
        facts.proofs.remove(1);
        assert_eq!(outline(&report_on(&facts))[0].0, ProblemKind::FenceDeviceUntested);
    }

    #[test]
    fn no_drill_is_suggested_for_a_service_that_cannot_move() {
        use ProofState::*;
        let ban = r#"<constraints><rsc_location id="l" rsc="web" node="ser2" score="-INFINITY"/></constraints>"#;
        let facts = with_proofs(&GOOD.replace("<constraints/>", ban), [Current, Current, Unproved]);
        let kinds: Vec<_> = report_on(&facts).problems.iter().map(|one| one.kind).collect();
        assert_eq!(kinds, [ProblemKind::ResourceConfined, ProblemKind::Proved]);
    }
}

//! Tests the reversal of changes on random series of the sample actions.

use std::collections::BTreeSet;

use cib::Element;
use fastrand::Rng;
use pcs::undo::{reverse, without_empty_containers};

use crate::actions::{change, home, samples, session, with_agents};
use crate::home::TestDir;
use crate::random_actions::seeds;

fn configuration(cib: &Element) -> &Element {
    cib.child("configuration").expect("a configuration")
}

/// Lists each attribute with its element, and the parent of each member.
fn facts(cib: &Element) -> BTreeSet<String> {
    let name = |one: &Element| format!("{} {}", one.name(), one.id().unwrap_or_default());
    let (pruned, mut facts) = (without_empty_containers(configuration(cib)), BTreeSet::new());
    for parent in pruned.descendants() {
        for child in parent.children() {
            let attributes = child.attributes().filter(|(key, _)| *key != "id");
            let owner = if child.id().is_some() { String::new() } else { name(parent) };
            facts.extend(
                attributes.map(|(key, value)| format!("{owner}/{}: {key}={value}", name(child))),
            );
            if matches!(child.name(), "primitive" | "group" | "obj_ref" | "resource_ref" | "role") {
                facts.insert(format!("{} in {}", name(child), name(parent)));
            }
        }
    }
    facts
}

/// Applies most samples in a slightly shuffled order, and returns each resulting CIB.
fn versions(rng: &mut Rng) -> Vec<Element> {
    let (home, mut order) = (home(), Vec::from_iter(samples().enumerate()));
    order.retain(|_| rng.u8(..8) != 0);
    order.sort_by_cached_key(|(at, _)| at + rng.usize(..12));
    let read = || cib::parse(&home.document()).expect("XML");
    let mut versions = vec![read()];
    for (_, sample) in order {
        // A sample fails if one that it builds on is left out.
        let _applied = session(&home).apply_change(&change(sample));
        versions.push(read());
    }
    versions.dedup();
    versions
}

#[test]
fn an_undo_reverses_its_change_and_keeps_the_later_ones_or_reports_a_conflict() {
    with_agents(|| {
        let (mut merged, mut conflicts) = (0, 0);
        for seed in seeds(2) {
            let mut rng = Rng::with_seed(seed);
            let versions = versions(&mut rng);
            for at in 1..versions.len() {
                let (before, after) = (&versions[at - 1], &versions[at]);
                let case = format!("ACTION_SEEDS={seed}..{}, change {at}", seed + 1);
                let undone = reverse(before, after, after).expect(&case);
                assert_eq!(
                    configuration(&undone).to_xml(),
                    configuration(before).to_xml(),
                    "{case}"
                );
                let redone = reverse(after, &undone, &undone).expect(&case);
                assert_eq!(configuration(&redone), configuration(after), "{case}");

                for distance in [1, 3, rng.usize(4..40)] {
                    let Some(now) = versions.get(at + distance) else { continue };
                    let Ok(result) = reverse(before, after, now) else {
                        conflicts += 1;
                        continue;
                    };
                    merged += 1;
                    assert_eq!(cib::validate::errors(&result), [], "{case}");
                    let (old, new, present) = (facts(before), facts(after), facts(now));
                    let expected = &(&present - &(&new - &old)) | &(&old - &new);
                    let found = facts(&result);
                    let wrong = Vec::from_iter(found.symmetric_difference(&expected));
                    assert!(wrong.is_empty(), "{case}, {distance} later: {wrong:#?}");
                }
            }
        }
        assert!(conflicts > 0 && merged > conflicts, "{merged} and {conflicts}");
    });
}

#[test]
fn an_undo_needs_a_cluster_and_a_version_with_two_numbers() {
    let home = TestDir::new();
    assert!(home.host("config undo 7 --plan").contains("invalid version: '7'"));
    assert!(home.host("config undo 0.1 0.2").contains("undo [<version>]"));
    assert!(
        session(&home)
            .apply_change(&change(serde_json::json!({"action": "cluster.undo"})))
            .is_err()
    );
    let list =
        serde_json::json!([{"action": "node.standby", "node": "ser1"}, {"action": "cluster.undo"}]);
    let error = session(&home).apply_change(&change(list)).unwrap_err();
    assert_eq!(error.field_errors()[0].field, "version");
}

//! Tests that the scheduler produces a plan in reasonable time for arbitrarily corrupted CIBs.

use std::fs;
use std::path::Path;

use cib::{Content, Element};
use model::WallTime;
use pengine::{Dot, Options};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

/// Unusual and invalid attribute values that a faulty script might write.
const VALUES: &[&str] = &[
    "",
    "0",
    "-1",
    "1",
    "true",
    "INFINITY",
    "-INFINITY",
    "+INFINITY",
    "4294967296",
    "99999999999999999999",
    "-99999999999999999999",
    "1000000",
    "10000s",
    "P1Y",
    "P99999999999Y",
    "2026-02-31T25:61:61Z",
    "%@:;/",
    "ü\u{200d}",
    "#uname",
    "Promoted",
    "stop",
    "ocf",
    "docker",
    "remote",
];

/// One corruption of a CIB. The numbers select elements, attributes and values.
#[derive(Clone, Debug)]
enum Damage {
    /// Replaces an attribute's value with one of `VALUES`.
    Value(usize, usize, usize),
    /// Replaces an attribute's value with that of another attribute in the CIB.
    Borrowed(usize, usize, usize),
    /// Removes an attribute.
    Unset(usize, usize),
    /// Removes an element and its descendants.
    Cut(usize),
    /// Copies an element into another element.
    Grafted(usize, usize),
}

fn damage() -> impl Strategy<Value = Damage> {
    let place = any::<usize>;
    prop_oneof![
        3 => (place(), place(), place()).prop_map(|(e, a, v)| Damage::Value(e, a, v)),
        3 => (place(), place(), place()).prop_map(|(e, a, v)| Damage::Borrowed(e, a, v)),
        1 => (place(), place()).prop_map(|(e, a)| Damage::Unset(e, a)),
        1 => place().prop_map(Damage::Cut),
        1 => (place(), place()).prop_map(|(from, to)| Damage::Grafted(from, to)),
    ]
}

/// Calls `change` on the element at index `number`, counted in pre-order.
fn at(element: &mut Element, number: &mut usize, change: &mut dyn FnMut(&mut Element)) {
    if *number == 0 {
        change(element);
    }
    *number = number.wrapping_sub(1);
    if *number == usize::MAX {
        return;
    }
    for child in element.children_mut() {
        at(child, number, change);
        if *number == usize::MAX {
            return;
        }
    }
}

fn apply_damage(document: &mut Element, damage: &Damage) {
    let count = document.descendants().count();
    let attribute = |element: &Element, pick: usize| {
        let count = element.attributes().count();
        (count > 0).then(|| element.attributes().nth(pick % count).map(|(name, _)| name.to_owned()))
    };
    let mut change = |place: usize, change: &mut dyn FnMut(&mut Element)| {
        at(document, &mut (place % count), change);
    };
    match damage {
        Damage::Value(place, which, value) => change(*place, &mut |element| {
            if let Some(Some(name)) = attribute(element, *which) {
                element.set(&name, VALUES[value % VALUES.len()]);
            }
        }),
        Damage::Borrowed(place, which, other) => {
            let values: Vec<String> = document
                .descendants()
                .flat_map(|element| element.attributes().map(|(_, value)| value.to_owned()))
                .collect();
            at(document, &mut (place % count), &mut |element| {
                if let (Some(Some(name)), false) = (attribute(element, *which), values.is_empty()) {
                    element.set(&name, values[other % values.len()].as_str());
                }
            });
        }
        Damage::Unset(place, which) => change(*place, &mut |element| {
            if let Some(Some(name)) = attribute(element, *which) {
                element.unset(&name);
            }
        }),
        Damage::Cut(place) => change(*place, &mut |element| {
            if !element.content().is_empty() {
                element.content_mut().pop();
            }
        }),
        Damage::Grafted(from, to) => {
            let copy = document.descendants().nth(from % count).cloned();
            at(document, &mut (to % count), &mut |element| {
                element.content_mut().extend(copy.clone().map(Content::from));
            });
        }
    }
}

/// Returns the CIBs of the golden test cases.
fn documents() -> Vec<Element> {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/golden");
    let mut paths: Vec<_> = fs::read_dir(cases)
        .expect("the golden cases are in the tree")
        .filter_map(|entry| Some(entry.ok()?.path().join("cib.xml")))
        .filter(|path| path.is_file())
        .collect();
    paths.sort();
    let read = |path| cib::parse(&fs::read_to_string(path).expect("readable")).expect("XML");
    paths.iter().map(read).collect()
}

/// Selects the same 300 cases in each run, so that the result and the duration are repeatable. A
/// rare case has a bundle with 1000 replicas, which is slow because each replica adds resources and
/// a node. `SYSTOLE_DAMAGED=N` selects N new cases.
fn config() -> ProptestConfig {
    let cases = std::env::var("SYSTOLE_DAMAGED").ok().and_then(|n| n.parse().ok());
    ProptestConfig {
        cases: cases.unwrap_or(300),
        rng_seed: if cases.is_some() { RngSeed::Random } else { RngSeed::Fixed(1) },
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_damaged_document_is_planned_all_the_same(
        pick in any::<prop::sample::Index>(),
        damages in prop::collection::vec(damage(), 1..8),
    ) {
        let documents = documents();
        let mut document = documents[pick.index(documents.len())].clone();
        for damage in &damages {
            apply_damage(&mut document, damage);
        }
        let options = Options { dot: Dot::All, ..Options::default() };
        let now = WallTime::from_secs(1_700_000_000);
        let plan = pengine::schedule(&document, now, &options);
        let status = pengine::status::read(&document, now, &options);
        // The plan checker must not panic on any input.
        drop(pengine::check::objections(&status, &plan.graph));
        drop(pengine::check::cycle(&plan.graph));
        prop_assert_eq!(plan.graph.name(), "transition_graph");
    }
}

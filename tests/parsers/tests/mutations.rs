//! Runs each parser on its seeds and on deterministic mutations of the seeds.

#![allow(clippy::panic, reason = "a test")]

use std::cell::Cell;

use parsers::{Parser, Target};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestRunner};

/// The number of mutated inputs per parser, unless `PROPTEST_CASES` overrides it.
const CASES: u32 = 400;

/// Byte sequences that are edge cases for number ranges, encodings and grammars.
const SPECIAL: &[&[u8]] = &[
    b"\0",
    b"\xff\xff\xff\xff",
    b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
    b"4294967295",
    b"9223372036854775807",
    b"18446744073709551615",
    b"-",
    b"\n",
    b"\"",
    b"{",
    b"\xc3\xa4",
    b"\xe2\x80\x83",
];

#[derive(Clone, Debug)]
enum Edit {
    /// Replaces the given number of bytes with the given bytes.
    Replace(usize, Vec<u8>),
    /// Repeats a slice, given as `(length, times)`, to expose unbounded recursion.
    Repeat(usize, usize),
    Truncate,
}

impl Edit {
    fn any() -> impl Strategy<Value = Self> {
        let special = select(SPECIAL).prop_map(<[u8]>::to_vec);
        prop_oneof![
            8 => any::<u8>().prop_map(|byte| Self::Replace(1, vec![byte])),
            8 => (0..12_usize, special).prop_map(|(length, bytes)| Self::Replace(length, bytes)),
            4 => (0..40_usize, vec(any::<u8>(), 0..4)).prop_map(|(length, bytes)| Self::Replace(length, bytes)),
            3 => (1..80_usize).prop_map(|length| Self::Repeat(length, 2)),
            1 => (1..6_usize, 2..3_000_usize).prop_map(|(length, times)| Self::Repeat(length, times)),
            1 => Just(Self::Truncate),
        ]
    }

    fn apply(&self, input: &mut Vec<u8>, at: usize) {
        let range = |length: usize| at..input.len().min(at + length);
        let (range, bytes) = match self {
            Self::Replace(length, bytes) => (range(*length), bytes.clone()),
            Self::Repeat(length, times) => (range(*length), input[range(*length)].repeat(*times)),
            Self::Truncate => (at..input.len(), Vec::new()),
        };
        input.splice(range, bytes);
    }
}

fn mutations(seeds: Vec<Vec<u8>>) -> impl Strategy<Value = Vec<u8>> {
    (select(seeds), vec((any::<Index>(), Edit::any()), 1..4)).prop_map(|(mut input, edits)| {
        for (place, edit) in edits {
            let at = place.index(input.len() + 1);
            edit.apply(&mut input, at);
        }
        input
    })
}

fn check_parser(Parser { name, run, seeds }: Parser) {
    let seeds = seeds();
    assert!(!seeds.is_empty(), "{name} has no seeds");
    for seed in &seeds {
        assert!(run(seed), "{name} refuses its seed {}", seed.escape_ascii());
    }
    let mut config =
        Config { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..Config::default() };
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = CASES;
    }
    let refused = Cell::new(0);
    let outcome = TestRunner::new(config).run(&mutations(seeds), |input| {
        refused.set(refused.get() + u32::from(!run(&input)));
        Ok(())
    });
    if let Err(proptest::test_runner::TestError::Fail(reason, input)) = &outcome {
        panic!("{name}: {reason}\ninput: {}", input.escape_ascii());
    }
    assert!(outcome.is_ok() && refused.get() > 0, "{name} refuses no mutation: {outcome:?}");
}

fn check(target: Target) {
    target.parsers.iter().copied().for_each(check_parser);
}

#[test]
fn quorum_device_parsers_survive_mutations() {
    check(parsers::QUORUM_DEVICE);
}

#[test]
fn heartbeat_parsers_survive_mutations() {
    check(parsers::HEARTBEAT);
}

#[test]
fn messages_parsers_survive_mutations() {
    check(parsers::MESSAGES);
}

#[test]
fn log_parsers_survive_mutations() {
    check(parsers::LOG);
}

#[test]
fn services_parsers_survive_mutations() {
    check(parsers::SERVICES);
}

#[test]
fn xml_parsers_survive_mutations() {
    check(parsers::XML);
}

#[test]
fn xpath_parsers_survive_mutations() {
    check(parsers::XPATH);
}

#[test]
fn files_parsers_survive_mutations() {
    check(parsers::FILES);
}

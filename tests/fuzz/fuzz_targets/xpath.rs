//! Fuzzes the parsers in `tests/parsers/src/xpath.rs`.

#![no_main]

use parsers::XPATH;

libfuzzer_sys::fuzz_target!(init: XPATH.write_seeds(), |input: &[u8]| XPATH.run(input));

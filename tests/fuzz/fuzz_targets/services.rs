//! Fuzzes the parsers in `tests/parsers/src/services.rs`.

#![no_main]

use parsers::SERVICES;

libfuzzer_sys::fuzz_target!(init: SERVICES.write_seeds(), |input: &[u8]| SERVICES.run(input));

//! Fuzzes the parsers in `tests/parsers/src/messages.rs`.

#![no_main]

use parsers::MESSAGES;

libfuzzer_sys::fuzz_target!(init: MESSAGES.write_seeds(), |input: &[u8]| MESSAGES.run(input));

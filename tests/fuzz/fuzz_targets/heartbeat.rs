//! Fuzzes the parsers in `tests/parsers/src/heartbeat.rs`.

#![no_main]

use parsers::HEARTBEAT;

libfuzzer_sys::fuzz_target!(init: HEARTBEAT.write_seeds(), |input: &[u8]| HEARTBEAT.run(input));

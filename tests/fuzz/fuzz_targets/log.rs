//! Fuzzes the parsers in `tests/parsers/src/log.rs`.

#![no_main]

use parsers::LOG;

libfuzzer_sys::fuzz_target!(init: LOG.write_seeds(), |input: &[u8]| LOG.run(input));

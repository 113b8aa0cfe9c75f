//! Fuzzes the parsers in `tests/parsers/src/files.rs`.

#![no_main]

use parsers::FILES;

libfuzzer_sys::fuzz_target!(init: FILES.write_seeds(), |input: &[u8]| FILES.run(input));

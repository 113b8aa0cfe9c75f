//! Fuzzes the parsers in `tests/parsers/src/quorum_device.rs`.

#![no_main]

use parsers::QUORUM_DEVICE;

libfuzzer_sys::fuzz_target!(init: QUORUM_DEVICE.write_seeds(), |input: &[u8]| QUORUM_DEVICE.run(input));

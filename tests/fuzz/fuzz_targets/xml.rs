//! Fuzzes the parsers in `tests/parsers/src/xml.rs`.

#![no_main]

use parsers::XML;

libfuzzer_sys::fuzz_target!(init: XML.write_seeds(), |input: &[u8]| XML.run(input));

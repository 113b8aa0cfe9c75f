//! Entry points and seed inputs of the parsers that read the network, a disk or foreign files.
//!
//! The fuzz targets in `tests/fuzz` and the property tests of this crate run the same functions. Each function
//! panics if the parser panics or if a property does not hold, for example a round trip through the writer.

#![allow(clippy::expect_used, clippy::panic, reason = "a panic reports a finding")]

mod files;
mod heartbeat;
mod log;
mod messages;
mod quorum_device;
mod replication;
mod services;
mod xml;
mod xpath;

use std::fmt::Debug;
use std::fs;
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// One parser with its seed inputs.
#[derive(Clone, Copy, Debug)]
pub struct Parser {
    /// The name used in failure messages and corpus file names.
    pub name: &'static str,
    /// A function that parses the input, checks the properties and returns `true` if the input was
    /// accepted.
    pub run: fn(&[u8]) -> bool,
    /// A function that returns valid inputs.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

/// A fuzz target: a group of related parsers.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// The name for `cargo fuzz run`.
    pub name: &'static str,
    /// The parsers. The first byte of an input selects one of them.
    pub parsers: &'static [Parser],
}

pub use files::FILES;
pub use heartbeat::HEARTBEAT;
pub use log::LOG;
pub use messages::MESSAGES;
pub use quorum_device::QUORUM_DEVICE;
pub use services::SERVICES;
pub use xml::XML;
pub use xpath::XPATH;

impl Target {
    /// Selects a parser with the first byte of `input` and runs it on the remaining bytes.
    pub fn run(&self, input: &[u8]) {
        if let Some((selector, input)) = input.split_first() {
            (self.parsers[usize::from(*selector) % self.parsers.len()].run)(input);
        }
    }

    /// Writes the seeds to the directory in which `cargo fuzz run` keeps the corpus of this target.
    pub fn write_seeds(&self) {
        let corpus = repository().join("tests/fuzz/corpus").join(self.name);
        fs::create_dir_all(&corpus).expect("the corpus directory can be created");
        for (selector, parser) in (0..=u8::MAX).zip(self.parsers) {
            for (number, seed) in (parser.seeds)().iter().enumerate() {
                let file = corpus.join(format!("seed-{}-{number}", parser.name));
                fs::write(file, [&[selector], seed.as_slice()].concat())
                    .expect("a seed can be written");
            }
        }
    }
}

/// The separator between the packets or files of a multi-part input.
const SEPARATOR: &[u8] = b"\n====\n";

fn split(mut input: &[u8]) -> Vec<&[u8]> {
    let mut parts = Vec::new();
    while let Some(at) = input.windows(SEPARATOR.len()).position(|window| window == SEPARATOR) {
        parts.push(&input[..at]);
        input = &input[at + SEPARATOR.len()..];
    }
    parts.push(input);
    parts
}

fn texts(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

fn utf16(text: &str) -> Vec<u8> {
    "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect()
}

fn repository() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// Returns `true` if the input is valid JSON for a `T`, and checks that the value survives a round
/// trip.
fn is_json_of<T: Serialize + DeserializeOwned + PartialEq + Debug>(input: &[u8]) -> bool {
    let Ok(value) = serde_json::from_slice::<T>(input) else { return false };
    let written = serde_json::to_vec(&value).expect("the value can be written");
    assert_eq!(serde_json::from_slice(&written).ok(), Some(value));
    true
}

//! `cargo run --release --bin agent-trials`: real services under the agents of the distribution.

use clap::Parser as _;

fn main() -> std::process::ExitCode {
    trials::agents::main(&trials::agents::Options::parse())
}

//! The `agent-trials` binary, which tests real services under the distribution's resource agents.

use clap::Parser as _;

fn main() -> std::process::ExitCode {
    trials::agents::main(&trials::agents::Options::parse())
}

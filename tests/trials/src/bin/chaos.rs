//! The `chaos` binary, which injects random faults into a cluster of real processes.

use clap::Parser as _;

fn main() -> std::process::ExitCode {
    trials::chaos::main(trials::chaos::Options::parse())
}

//! A standalone `pcs` binary. It builds faster than the whole program, which helps when comparing
//! its output with recordings of the original pcs.
#![allow(clippy::exit, reason = "an exit status is what a command ends with")]

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    std::process::exit(pcs_cli::run(&arguments));
}

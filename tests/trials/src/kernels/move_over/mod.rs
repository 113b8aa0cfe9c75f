//! Tests that an NFS server on DRBD, and the tools around it, keep working after a move from
//! Pacemaker. The same faults hit both stacks on the same hosts. No time fails the test.

mod backup;
mod client;
mod crmsh;
mod faults;
mod manual;
mod server;
mod testbed;

use std::path::Path;

use clap::{Args, value_parser};

use client::Client;
use lab::LabError;
use testbed::Testbed;

/// The options of `kernels move-over`.
#[derive(Debug, Args)]
pub struct Options {
    /// The number of cuts of the replication link for each stack
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    cuts: u32,
    /// The number of power losses for each stack
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    losses: u32,
    /// The token of the cluster, in milliseconds. A busy machine needs a longer one
    #[arg(long, default_value_t = 3000, value_name = "MS")]
    token: u32,
    /// Boot the kernel that `kernels new-kernel` has fetched
    #[arg(long)]
    new_kernel: bool,
}

/// The cluster software on the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stack {
    Pacemaker,
    Systole,
}

/// Boots two servers with Pacemaker and a client, and moves the servers to the package.
pub fn run_test(system: &Path, package: &Path, options: &Options) -> Result<(), LabError> {
    let mut testbed = Testbed::boot(system, options.new_kernel)?;
    let result = run_steps(&mut testbed, package, options);
    match &result {
        Ok(()) => testbed.say("done"),
        Err(_) => testbed.save_logs(),
    }
    result
}

fn run_steps(testbed: &mut Testbed, package: &Path, options: &Options) -> Result<(), LabError> {
    server::set_up(testbed, options.token)?;
    let client = Client::start(testbed)?;
    let pacemaker = faults::measure(testbed, &client, Stack::Pacemaker, options)?;
    manual::move_over(testbed, &client, package)?;
    let systole = faults::measure(testbed, &client, Stack::Systole, options)?;
    faults::print_comparison(&pacemaker, &systole);
    crmsh::run(testbed, &client)?;
    backup::run(testbed, &client)?;
    client.finish(testbed)
}

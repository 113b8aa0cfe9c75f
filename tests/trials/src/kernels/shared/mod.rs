//! Tests the users of the kernel's lock manager on three hosts with shared disks and real fencing.

mod by_hand;
mod comparison;
mod gfs2;
mod ledger;
mod locks;
mod maintenance;
mod manual;
mod mirror;
mod setup;
mod testbed;
mod volume;
mod writers;

use std::path::Path;

use clap::{Args, ValueEnum, value_parser};

use crate::kernels::failure;
use lab::LabError;
use lab::console::note;
use setup::FileSystem;
use testbed::{Settings, Stack, Testbed};
use writers::Writers;

/// The options of `kernels shared-storage`.
#[derive(Debug, Args)]
pub struct Options {
    /// The scenario to run
    #[arg(value_enum, default_value_t = Scenario::Gfs2)]
    scenario: Scenario,
    /// The number of power losses [default: gfs2 10, comparison 3, ocfs2 2, others 1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    losses: Option<u32>,
    /// The token of the cluster, in milliseconds. A busy machine needs a longer one
    #[arg(long, default_value_t = 3000, value_name = "MS")]
    token: u32,
    /// Use Pacemaker, corosync and Debian's dlm_controld instead of the package
    #[arg(long)]
    original: bool,
    /// Boot the kernel that `kernels new-kernel` has fetched
    #[arg(long)]
    new_kernel: bool,
    /// After a failure, keep the hosts running for commands by hand
    #[arg(long)]
    inspect: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Scenario {
    /// Writers on GFS2 in a shared volume group: power losses, splits and killed daemons
    Gfs2,
    /// Writers on GFS2 by the manual: reboots, a standby, growth, a withdrawal and a power loss
    Maintenance,
    /// Writers on OCFS2: power losses and a split
    Ocfs2,
    /// A volume with exclusive activation is never active on two hosts
    Volume,
    /// Writers on a clustered RAID 1, whose legs are equal after a power loss
    Mirror,
    /// The pause after a power loss and the rate of POSIX locks, beside the original
    Comparison,
    /// No test: keep the hosts running, for commands by hand
    Hosts,
    /// Like `hosts`, with a running cluster that has fencing
    Cluster,
}

impl Scenario {
    /// Returns the script that installs the storage programs on a host. It installs no others,
    /// because their dependencies could hide that a package is missing from the manual.
    fn preparation(self) -> String {
        let gfs2 = manual::PREPARE_GFS2.as_slice();
        let ocfs2 = ["apt-get install psmisc ocfs2-tools", manual::DISABLE_OCFS2_UNITS];
        let mirror = ["apt-get install psmisc gfs2-utils mdadm"];
        match self {
            Self::Gfs2 | Self::Maintenance | Self::Volume => manual::script(gfs2),
            Self::Ocfs2 => manual::script(&ocfs2),
            Self::Mirror => manual::script(&mirror),
            Self::Comparison => manual::script(&["apt-get install psmisc gfs2-utils"]),
            Self::Hosts | Self::Cluster => {
                manual::script(&[gfs2, ocfs2.as_slice(), mirror.as_slice()].concat())
            }
        }
    }
}

/// Boots three hosts and runs a scenario.
pub fn run_test(system: &Path, package: &Path, options: &Options) -> Result<(), LabError> {
    let is_original = options.original || options.scenario == Scenario::Comparison;
    let stack = if is_original { Stack::Original } else { Stack::Systole(package) };
    if is_original && options.scenario == Scenario::Maintenance {
        return Err(failure(
            "the scenario 'maintenance' follows Systole's manual; omit --original",
        ));
    }
    let settings = Settings {
        token_ms: options.token,
        has_new_kernel: options.new_kernel,
        preparation: options.scenario.preparation(),
    };
    let mut testbed = Testbed::boot(system, stack, settings)?;
    let result = run_scenario(&mut testbed, package, options);
    match &result {
        Ok(()) => testbed.say("done"),
        Err(error) => {
            testbed.save_logs();
            if options.inspect {
                note(&error.to_string());
                by_hand::serve(&mut testbed)?;
            }
        }
    }
    result
}

fn run_scenario(testbed: &mut Testbed, package: &Path, options: &Options) -> Result<(), LabError> {
    if options.scenario != Scenario::Hosts {
        testbed.form_cluster()?;
    }
    let losses = |default| options.losses.unwrap_or(default);
    match options.scenario {
        Scenario::Gfs2 => gfs2::run(testbed, losses(10)),
        Scenario::Maintenance => maintenance::run(testbed),
        Scenario::Ocfs2 => ocfs2(testbed, losses(2)),
        Scenario::Volume => volume::run(testbed, losses(1)),
        Scenario::Mirror => mirror::run(testbed, losses(1)),
        Scenario::Comparison => comparison::run(testbed, package, losses(3)),
        Scenario::Hosts | Scenario::Cluster => by_hand::serve(testbed),
    }
}

fn ocfs2(testbed: &mut Testbed, losses: u32) -> Result<(), LabError> {
    setup::mount_disk(testbed, FileSystem::Ocfs2)?;
    locks::check(testbed)?;
    let mut writers = Writers::start(testbed, FileSystem::Ocfs2)?;
    for round in 0..losses {
        let host = writers.testbed.choose(round % 2 == 0, "loses its power")?;
        writers.lose_power(host)?;
        writers.bring_back(host)?;
    }
    let host = writers.testbed.choose(true, "is cut off")?;
    writers.split(host)?;
    writers.finish()?;
    FileSystem::Ocfs2.check(testbed, setup::DISK)
}

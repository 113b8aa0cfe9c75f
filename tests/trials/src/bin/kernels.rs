//! The `kernels` binary, which runs tests on hosts that each have their own kernel.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Parser, Subcommand};
use lab::LabError;
use lab::console::{own_arguments, report_error, run_in_lab};
use trials::kernels::{
    balancer, fetch_new_kernel, imported_servers, keepalived, make_system, missing, move_over,
    package, power, quorum_device, remote_upgrade, rolling_restart, services, shared, sites,
    storage, watchdog,
};

/// Tries on hosts with kernels of their own what namespaces cannot show. Needs root.
#[derive(Debug, Parser)]
#[command(name = "kernels")]
enum Command {
    /// Download a small Debian for the hosts (1.5 GB, some minutes)
    Make {
        directory: PathBuf,
        /// The suite of Debian. A system of `trixie` has no servers except NFS
        #[arg(long, default_value = "bookworm", value_parser = ["bookworm", "trixie"])]
        suite: String,
    },
    /// Add Debian's newest kernel to that system, for `shared-storage --new-kernel`
    NewKernel {
        /// The directory that `make` was given
        #[arg(value_parser = system)]
        directory: PathBuf,
        /// The suite of Debian that has the kernel
        #[arg(default_value = "sid")]
        suite: String,
    },
    #[command(flatten)]
    Story(KernelTest),
}

#[derive(Debug, Subcommand)]
enum KernelTest {
    /// A director with the kernel's own balancer, IPVS, and its real servers
    Balancer(Hosts),
    /// Imported virtual servers send requests to the same real servers as keepalived
    ImportedServers(Hosts),
    /// The cost of a request and the loss of a server, beside keepalived
    Keepalived(Hosts),
    /// NFS on DRBD under Pacemaker, the move by docs/moving.md, crmsh and a restored backup
    MoveOver {
        #[command(flatten)]
        hosts: Hosts,
        #[command(flatten)]
        options: move_over::Options,
    },
    /// A cluster by docs/install.md, an upgrade, a loss of power, removal
    Package {
        #[command(flatten)]
        hosts: Hosts,
        /// The package to upgrade to [default: PACKAGE]
        #[arg(value_parser = existing)]
        next: Option<PathBuf>,
    },
    /// A fence agent cuts the power of a host that is no longer heard
    Power(Hosts),
    /// A pair with corosync-qnetd and only watchdogs survives the loss of either node
    QuorumDevice {
        #[command(flatten)]
        hosts: Hosts,
        /// The algorithm of the device
        #[arg(default_value = "ffsplit", value_parser = ["ffsplit", "lms"])]
        algorithm: String,
    },
    /// A remote node with sbd goes through three upgrades, and is reset only when it is cut off
    RemoteUpgrade {
        #[command(flatten)]
        hosts: Hosts,
        /// The package to upgrade to [default: PACKAGE]
        #[arg(value_parser = existing)]
        next: Option<PathBuf>,
    },
    /// One command patches and reboots a pair with a replicated PostgreSQL; then a hook fails
    RollingRestart(Hosts),
    /// NFS, iSCSI and systemd units: each recovers from a fault and a lost host
    Services {
        #[command(flatten)]
        hosts: Hosts,
        /// Try only this service
        name: Option<String>,
    },
    /// GFS2, OCFS2, a shared volume group and cluster MD on three hosts with shared disks
    SharedStorage {
        #[command(flatten)]
        hosts: Hosts,
        #[command(flatten)]
        options: shared::Options,
    },
    /// Two sites with booth: a reboot of the arbitrator, and a power loss of the holder
    Sites(Hosts),
    /// A database on a replicated disk, whose host fails again and again
    Storage {
        #[command(flatten)]
        hosts: Hosts,
        /// The number of host failures
        #[arg(default_value_t = storage::FAILOVERS)]
        times: u32,
    },
    /// A watchdog resets the host of a daemon that hangs, and none at a restart or stop
    Watchdog(Hosts),
}

#[derive(Debug, Args)]
struct Hosts {
    /// The directory that `make` was given
    #[arg(value_parser = system)]
    directory: PathBuf,
    /// The package that `packaging/deb` has built
    #[arg(value_parser = existing)]
    package: PathBuf,
}

fn existing(path: &str) -> std::io::Result<PathBuf> {
    std::fs::canonicalize(path)
}

fn system(path: &str) -> Result<PathBuf, String> {
    missing(path.as_ref()).map_or_else(|| existing(path).map_err(|error| error.to_string()), Err)
}

fn main() -> ExitCode {
    match Command::parse() {
        Command::Make { directory, suite } => make_system(&directory, &suite)
            .map_or_else(|text| report_error(&text), |()| ExitCode::SUCCESS),
        Command::NewKernel { directory, suite } => fetch_new_kernel(&directory, &suite)
            .map_or_else(|text| report_error(&text), |()| ExitCode::SUCCESS),
        Command::Story(test) => run_in_lab(&own_arguments(), true, || run(test).map(|()| true)),
    }
}

fn run(test: KernelTest) -> Result<(), LabError> {
    match test {
        KernelTest::Balancer(hosts) => balancer::run_test(&hosts.directory, &hosts.package),
        KernelTest::ImportedServers(hosts) => {
            imported_servers::run_test(&hosts.directory, &hosts.package)
        }
        KernelTest::Keepalived(hosts) => keepalived::run_test(&hosts.directory, &hosts.package),
        KernelTest::MoveOver { hosts, options } => {
            move_over::run_test(&hosts.directory, &hosts.package, &options)
        }
        KernelTest::Package { hosts, next } => package::run_test(
            &hosts.directory,
            &hosts.package,
            next.as_ref().unwrap_or(&hosts.package),
        ),
        KernelTest::Power(hosts) => power::run_test(&hosts.directory, &hosts.package),
        KernelTest::QuorumDevice { hosts, algorithm } => {
            quorum_device::run_test(&hosts.directory, &hosts.package, &algorithm)
        }
        KernelTest::RemoteUpgrade { hosts, next } => remote_upgrade::run_test(
            &hosts.directory,
            &hosts.package,
            next.as_ref().unwrap_or(&hosts.package),
        ),
        KernelTest::RollingRestart(hosts) => {
            rolling_restart::run_test(&hosts.directory, &hosts.package)
        }
        KernelTest::Services { hosts, name } => {
            services::run_test(&hosts.directory, &hosts.package, &name.unwrap_or_default())
        }
        KernelTest::SharedStorage { hosts, options } => {
            shared::run_test(&hosts.directory, &hosts.package, &options)
        }
        KernelTest::Sites(hosts) => sites::run_test(&hosts.directory, &hosts.package),
        KernelTest::Storage { hosts, times } => {
            storage::run_test(&hosts.directory, &hosts.package, times)
        }
        KernelTest::Watchdog(hosts) => watchdog::run_test(&hosts.directory, &hosts.package),
    }
}

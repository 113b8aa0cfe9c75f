//! `systole move-over` and `systole move-back`: migration between Pacemaker and Systole while
//! resources keep running.
//!
//! [`cib::move_over`] defines the state that is stored in the CIB during a migration.

mod back;
mod cluster;
mod configuration;
mod device;
mod error;
mod finding;
mod firewalld;
mod host;
mod lockspaces;
mod output;
mod pcsd;
mod port;
mod programs;
mod remote;
mod remote_nodes;
mod security;
mod tickets;

use std::process::ExitCode;

use cib::move_over::Phase;
use corosync_conf::Conf;

use self::error::MoveError;
use self::finding::{Finding, Report};
use self::output::{accept, print_line, progress};

/// The steps of a move to Systole.
#[derive(Debug, clap::Subcommand)]
pub enum Over {
    /// Say what would not work with Systole; this changes nothing
    ///
    /// Run it as root while Pacemaker runs. It checks the other nodes through ssh where root can log in without a
    /// password. The exit status is 1 if something blocks the move.
    Check {
        /// Check only this host, without the configuration and the other nodes
        #[arg(long)]
        local: bool,
        /// Print the findings as JSON
        #[arg(long)]
        json: bool,
    },
    /// Check, turn maintenance mode on, and save what cib.xml lacks
    ///
    /// Transient attributes, fail counts, promotion scores and the unfencing are saved in the configuration, which
    /// Pacemaker writes on every node. Systole takes them from there.
    Prepare {
        /// Go on although something blocks the move
        #[arg(long)]
        force: bool,
    },
}

/// The steps of a move back to Pacemaker.
#[derive(Debug, clap::Subcommand)]
pub enum Back {
    /// While Systole runs: check, turn maintenance mode on, and save the transient attributes
    Prepare {
        /// Go on although something blocks the move
        #[arg(long)]
        force: bool,
    },
    /// While Pacemaker runs: restore the attributes, check the plan, and leave maintenance mode
    Finish {
        /// Leave maintenance mode although that stops, moves or fences something
        #[arg(long)]
        force: bool,
    },
}

impl Over {
    /// Runs this `systole move-over` subcommand.
    pub fn run(self) -> ExitCode {
        finish(|| match self {
            Self::Check { local, json } => {
                let report = check(local)?;
                print_line(&if json { report.to_json() } else { report.to_string() });
                Ok(!report.is_blocked())
            }
            Self::Prepare { force } => {
                accept(&check(false)?, force)?;
                cluster::save(Phase::Prepared)?;
                print_line(&next_steps(&cluster::read_conf()?));
                Ok(true)
            }
        })
    }
}

/// Returns the instructions that follow `move-over prepare`.
fn next_steps(conf: &Conf) -> String {
    let stop_client = if conf.quorum.device.is_some() {
        "systemctl disable --now corosync-qdevice, "
    } else {
        ""
    };
    format!(
        "\
The cluster is ready. Its resources keep running, but are not monitored until the last step.
  1. On all nodes:       systemctl stop pacemaker
  2. Then on all nodes:  {stop_client}systemctl stop corosync, and install Systole
  3. On one node:        pcs cluster start --all --wait && pcs cluster enable --all
  4. On one node:        pcs property set maintenance-mode=false"
    )
}

impl Back {
    /// Runs this `systole move-back` subcommand.
    pub fn run(self) -> ExitCode {
        finish(|| match self {
            Self::Prepare { force } => back::prepare(force).map(|()| true),
            Self::Finish { force } => back::finish(force).map(|()| true),
        })
    }
}

fn check(is_local: bool) -> Result<Report, MoveError> {
    if cluster::is_systole() {
        return Err(MoveError::SystoleRuns);
    }
    let (conf, document) = (cluster::read_conf()?, cluster::query()?);
    let me = cluster::local_node(&conf)?;
    let mut findings = Vec::new();
    if !is_local {
        findings.extend(configuration::unsupported(&document, &conf));
        findings.extend(configuration::unsettled(&document));
        findings.extend(remote_nodes::findings(&document, "Systole"));
        findings.extend(lockspaces::active_resources(&document));
        findings.extend(missing_tokens(&conf));
    }
    findings.extend(host::findings(&document, &conf, me));
    let of_device = device::findings(&conf, &client::hosts::paths());
    findings.extend(of_device.into_iter().map(|finding| finding.on(me.name.as_str())));
    for node in conf.nodes.values().filter(|node| !is_local && node.id != me.id) {
        findings.extend(remote::findings(node));
    }
    Ok(Report { findings })
}

/// Warns if pcs lacks an authentication token for any node. `pcs cluster start --all` needs the
/// tokens, and a cluster managed with crmsh has none.
fn missing_tokens(conf: &Conf) -> Option<Finding> {
    let known = client::hosts::known_hosts().ok()?.known_hosts;
    let names = client::hosts::node_names(conf);
    names.iter().any(|name| !known.contains_key(name)).then(|| {
        let remedy = format!("set the password of hacluster on all nodes; after the installation run 'pcs host auth {}'", names.join(" "));
        Finding::warning("pcs on this node is not authorized for all nodes", remedy)
    })
}

fn finish(step: impl FnOnce() -> Result<bool, MoveError>) -> ExitCode {
    match if nix::unistd::geteuid().is_root() { step() } else { Err(MoveError::NotRoot) } {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            progress(&format!("Error: {error}"));
            ExitCode::FAILURE
        }
    }
}

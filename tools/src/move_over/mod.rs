//! `systole move-over` and `systole move-back`: migration between Pacemaker and Systole while
//! resources keep running.
//!
//! [`cib::move_over`] defines the state that is stored in the CIB during a migration.

mod back;
mod cluster;
mod configuration;
mod finding;
mod host;
mod port;
mod remote;

use std::io::Write as _;
use std::process::ExitCode;

use cib::Element;
use cib::move_over::Phase;
use corosync_conf::Conf;

use self::finding::{Finding, Report};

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

/// An error in a migration step.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("run this command as root")]
    NotRoot,
    #[error(
        "Systole already runs on this node. To end a move: pcs property set maintenance-mode=false"
    )]
    SystoleRuns,
    #[error(
        "Systole does not run on this node; start it with 'pcs cluster start', or use another node"
    )]
    SystoleIsDown,
    #[error(
        "Systole still runs on this node; this step is for Pacemaker. To stay with Systole: pcs property set maintenance-mode=false"
    )]
    PacemakerIsDown,
    #[error("'{command}' failed: {reason}")]
    Tool { command: String, reason: String },
    #[error("{0}")]
    Conf(String),
    #[error("nothing was changed; remove what blocks the move, or add --force")]
    Blocked,
    #[error(
        "this configuration has no unfinished move back. If maintenance mode is still on, check 'crm_simulate --live-check' and turn it off"
    )]
    NotPrepared,
    #[error("timed out waiting for {0}; see 'crm_mon -1', then run this command again")]
    Timeout(&'static str),
    #[error(
        "{0}\nMaintenance mode is on, so no resource is monitored. To give up the move: pcs property set maintenance-mode=false"
    )]
    NotSaved(Box<Self>),
    #[error("{0}")]
    Refused(String),
}

impl Over {
    /// Runs the step.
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
                print_line(NEXT_STEPS);
                Ok(true)
            }
        })
    }
}

const NEXT_STEPS: &str = "\
The cluster is ready. Its resources keep running, but are not monitored until the last step.
  1. On all nodes:       systemctl stop pacemaker
  2. Then on all nodes:  systemctl stop corosync, and install Systole
  3. On one node:        pcs cluster start --all --wait && pcs cluster enable --all
  4. On one node:        pcs property set maintenance-mode=false";

impl Back {
    /// Runs the step.
    pub fn run(self) -> ExitCode {
        finish(|| match self {
            Self::Prepare { force } => back::prepare(force).map(|()| true),
            Self::Finish { force } => back::finish(force).map(|()| true),
        })
    }
}

fn check(is_local: bool) -> Result<Report, Error> {
    if cluster::is_systole() {
        return Err(Error::SystoleRuns);
    }
    let (document, conf) = (cluster::query()?, read_conf()?);
    let me = cluster::local_node(&conf)?;
    let mut findings = Vec::new();
    if !is_local {
        findings.extend(configuration::unsupported(&document, &conf));
        findings.extend(configuration::unsettled(&document));
        findings.extend(missing_tokens(&conf));
    }
    findings.extend(host::findings(&document, &conf, me));
    for node in conf.nodes.values().filter(|node| !is_local && node.id != me.id) {
        findings.extend(remote::findings(node));
    }
    Ok(Report { findings })
}

/// Warns if pcs lacks a token for any node. `pcs cluster start --all` needs them, and a cluster
/// managed with crmsh has none.
fn missing_tokens(conf: &Conf) -> Option<Finding> {
    let known = client::hosts::known_hosts().ok()?.known_hosts;
    let names = client::hosts::node_names(conf);
    names.iter().any(|name| !known.contains_key(name)).then(|| {
        let remedy = format!("set the password of hacluster on all nodes; after the installation run 'pcs host auth {}'", names.join(" "));
        Finding::warning("pcs on this node is not authorized for all nodes", remedy)
    })
}

fn read_conf() -> Result<Conf, Error> {
    let path = client::hosts::paths().corosync_conf();
    let name = path.display().to_string();
    let bytes = std::fs::read(&path)
        .map_err(|error| Error::Conf(format!("cannot read {name}: {error}")))?;
    corosync_conf::load(bytes, &name)
        .map_err(|error| Error::Conf(format!("Systole cannot use this file: {error}")))
}

/// Prints a report and returns an error if it has a blocker, unless `force` is set.
fn accept(report: &Report, force: bool) -> Result<(), Error> {
    print_line(&report.to_string());
    if report.is_blocked() && !force { Err(Error::Blocked) } else { Ok(()) }
}

/// Returns the distinct agents of all resources and templates, each with the id of the first
/// element that uses it.
fn agents(document: &Element) -> Vec<(pcs::agent::AgentName, &str)> {
    let all =
        document.at(&["configuration", "resources"]).into_iter().flat_map(Element::descendants);
    let mut found: Vec<(pcs::agent::AgentName, &str)> = Vec::new();
    for element in
        all.filter(|element| element.get("class").is_some() && element.get("type").is_some())
    {
        let agent = pcs::agent::AgentName::of(element);
        if found.iter().all(|(known, _)| *known != agent) {
            found.push((agent, element.id().unwrap_or_default()));
        }
    }
    found
}

fn finish(step: impl FnOnce() -> Result<bool, Error>) -> ExitCode {
    match if nix::unistd::geteuid().is_root() { step() } else { Err(Error::NotRoot) } {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            progress(&format!("Error: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn print_line(text: &str) {
    // A closed pipe must not stop a step halfway.
    let _written = writeln!(std::io::stdout(), "{text}");
}

fn progress(text: &str) {
    let _written = writeln!(std::io::stderr(), "{text}");
}

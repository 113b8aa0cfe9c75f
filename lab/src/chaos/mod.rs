//! `systole chaos`: random faults on a cluster of real processes with fencing.
//!
//! Each round has a scenario: a fault, a behaviour of the fence device, and often a second fault that waits for a
//! step of the recovery. The resource agents and the power switch write a journal, from which the judge decides
//! whether the cluster broke a rule. A round ends when the cluster has become healthy by itself.

mod disk;
mod event;
mod fault;
mod inject;
mod judge;
mod observer;
mod report;
mod round;
mod scenario;
mod testbed;
mod violation;
mod writers;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use self::event::HostId;
use self::fault::{FAULTS, Fault};
use self::report::Totals;
use self::round::{Abort, Runner};
use self::scenario::Scenario;
use self::testbed::Testbed;
use crate::arguments::{Arguments, parse_number};
use crate::enter;
use crate::face::{Command, note, out};
use crate::hosts::{LabError, io_error};

const USAGE: &str = "usage: systole chaos [--rounds N] [--nodes N] [--seed N] [--settle SECONDS]
                     [--from ROUND] [--fault NAME] [--program PATH]

  --rounds N        rounds of faults for each size of cluster (default 10)
  --nodes N         only this many nodes, 2 to 8 (default: 2, then 3, then 5)
  --seed N          which faults come (default 1)
  --settle SECONDS  the cluster must be healthy this soon after the faults (default 60)
  --from ROUND      begin with this round of the seed (default 1)
  --fault NAME      begin each round with this fault, for example power-loss
  --program PATH    run this build of systole on the hosts (default: this one)
";

/// The sizes of clusters that are tried when none is named.
const SIZES: [u8; 3] = [2, 3, 5];

/// The time that a new cluster gets to start its resources.
const START_TIMEOUT: Duration = Duration::from_secs(60);

const COMMAND: Command = Command { name: "chaos", usage: USAGE, keep_failed: true };

#[derive(Clone, Debug)]
struct Options {
    rounds: u32,
    nodes: Option<u8>,
    seed: u64,
    settle: Duration,
    first_round: u32,
    fault: Option<Fault>,
    program: Option<PathBuf>,
}

/// Runs `systole chaos`.
pub fn main(arguments: &[OsString]) -> ExitCode {
    let options = options(arguments);
    let sizes: &[u8] = match &options {
        Ok(Options { nodes: None, .. }) if !enter::is_inside() => &SIZES,
        Ok(_) | Err(_) => &[],
    };
    if sizes.is_empty() {
        return COMMAND.run(arguments, options, run);
    }
    let mut all_well = true;
    for nodes in sizes {
        let own = ["--nodes".to_owned(), nodes.to_string()].map(OsString::from);
        let words = [arguments, &own].concat();
        let code = COMMAND.run(&words, self::options(&words), run);
        all_well &= code == ExitCode::SUCCESS;
    }
    if all_well { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn options(arguments: &[OsString]) -> Result<Options, String> {
    let mut words = Arguments::new(arguments);
    let mut options = Options {
        rounds: 10,
        nodes: None,
        seed: 1,
        settle: Duration::from_secs(60),
        first_round: 1,
        fault: None,
        program: None,
    };
    let number = |text: String| text.parse::<u64>().map_err(|_| format!("`{text}` is no number"));
    let count = |text| number(text).map(|count| u32::try_from(count).unwrap_or(u32::MAX).max(1));
    while let Some(word) = words.next_word() {
        match word.as_str() {
            "--rounds" => options.rounds = count(words.value(&word)?)?,
            "--nodes" => options.nodes = Some(parse_number(&words.value(&word)?, 2, 8)?),
            "--seed" => options.seed = number(words.value(&word)?)?,
            "--settle" => options.settle = Duration::from_secs(number(words.value(&word)?)?),
            "--from" => options.first_round = count(words.value(&word)?)?,
            "--fault" => options.fault = Some(parse_fault(&words.value(&word)?)?),
            "--program" => {
                let path = words.value(&word)?;
                let found = std::fs::canonicalize(&path);
                options.program =
                    Some(found.map_err(|error| format!("--program {path}: {error}"))?);
            }
            "--help" | "-h" => return Err(String::new()),
            other => return Err(format!("`{other}` is no option of chaos")),
        }
    }
    Ok(options)
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    let found = FAULTS.iter().find(|(_, known, _)| *known == name);
    found.map(|(fault, ..)| *fault).ok_or_else(|| {
        format!("unknown fault `{name}`; use one of {}", FAULTS.map(|(_, name, _)| name).join(", "))
    })
}

fn run(options: &Options) -> Result<bool, LabError> {
    let nodes = options.nodes.unwrap_or(3);
    let program = options.program.clone().map_or_else(std::env::current_exe, Ok);
    let bed = Testbed::build(nodes, &program.map_err(io_error("find this program"))?)?;
    let mut runner = Runner::new(bed, START_TIMEOUT).map_err(|abort| match abort {
        Abort::Violation(violation) => LabError::Journal(format!("before round 1: {violation}")),
        Abort::Lab(error) => error,
    })?;
    let mut totals = Totals::new(nodes);
    for round in (options.first_round..=u32::MAX).take(options.rounds as usize) {
        let scenario = Scenario::draw(options.seed, nodes.into(), round, options.fault);
        let (record, outcome) = runner.run(&scenario, options.settle);
        let faults = report::describe(&scenario, &record);
        match outcome {
            Ok(took) => {
                totals.add(&record, Some(took));
                note(&format!("round {round}: {faults}; well again after {} ms", took.as_millis()));
            }
            Err(Abort::Violation(violation)) => {
                totals.add(&record, None);
                note(&format!("round {round}: {faults}; VIOLATED: {violation}"));
                note(&report::timeline(&record));
                note(&runner.bed.output(HostId(0), "pcs status"));
                runner.bed.keep_disks();
                note(&format!("The hosts' logs are in {}.", enter::directory().display()));
                note(&format!("To repeat the round: {}", options.repetition(nodes, round)));
                break; // later rounds would only repeat it
            }
            Err(Abort::Lab(error)) => return Err(error),
        }
    }
    out(&totals.to_string());
    Ok(totals.is_clean())
}

impl Options {
    /// Returns the command that draws the faults of a round again.
    fn repetition(&self, nodes: u8, round: u32) -> String {
        let fault = FAULTS.iter().find(|(fault, ..)| Some(*fault) == self.fault);
        let fault = fault.map(|(_, name, _)| format!(" --fault {name}")).unwrap_or_default();
        let program = self.program.as_ref().map(|path| format!(" --program {}", path.display()));
        format!(
            "systole chaos --nodes {nodes} --seed {} --from {round} --rounds 1{fault}{}",
            self.seed,
            program.unwrap_or_default()
        )
    }
}

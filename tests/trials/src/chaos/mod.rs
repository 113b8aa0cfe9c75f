//! Injects random faults into a cluster of real processes with fencing.
//!
//! The test runs in rounds. Each has a fault, a fence device behavior, and often a second fault at
//! some point of the recovery. The resource agents and the fence device record their actions in a
//! journal file, which `Judge` checks for rule violations. A round ends when the cluster has
//! recovered on its own.

mod disk;
mod event;
mod fault;
mod inject;
mod judge;
mod layout;
mod observer;
mod report;
mod round;
mod scenario;
mod testbed;
mod violation;
mod writers;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use self::event::HostId;
use self::fault::{FAULTS, Fault};
use self::layout::{Kind, Layout};
use self::report::Totals;
use self::round::{Abort, Runner};
use self::scenario::Scenario;
use self::testbed::Testbed;
use lab::LabError;
use lab::console::{note, out, own_arguments, report_error, run_in_lab};
use lab::enter;

/// The clusters to test if neither `--cluster` nor `--nodes` is given.
const CLUSTERS: [(Kind, u8); 8] = [
    (Kind::Plain, 2),
    (Kind::Plain, 3),
    (Kind::Plain, 5),
    (Kind::Ffsplit, 2),
    (Kind::Lms, 4),
    (Kind::Arbitrator, 3),
    (Kind::TieBreaker, 4),
    (Kind::Growing, 5),
];

/// The time in which a new cluster must start its resources.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// Injects random faults into clusters of real processes, and checks what they do. Needs root.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "chaos")]
pub struct Options {
    /// Rounds of faults for each cluster
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Only this kind of cluster [default: each kind; with --nodes: plain]
    #[arg(long, value_name = "KIND", value_enum)]
    cluster: Option<Kind>,
    /// Only this many nodes, 2 to 8 [default: the usual sizes of the kind]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(2..=8))]
    nodes: Option<u8>,
    /// Decides which faults come
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// The cluster must be healthy this soon after the faults
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    settle: u64,
    /// Begin with this round of the seed
    #[arg(long = "from", value_name = "ROUND", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    first_round: u32,
    /// Begin each round with this fault, for example power-loss, where the cluster can have it
    #[arg(long, value_name = "NAME", value_parser = parse_fault)]
    fault: Option<Fault>,
    /// Run this build of systole on the hosts [default: the one of this checkout]
    #[arg(long, value_name = "PATH", value_parser = |path: &str| std::fs::canonicalize(path))]
    program: Option<PathBuf>,
}

/// Runs the chaos test, on a new set of simulated hosts for each cluster.
pub fn main(options: Options) -> ExitCode {
    let program = match options.program.clone().map_or_else(crate::program::systole, Ok) {
        Ok(program) => program,
        Err(error) => return report_error(&model::with_causes(&error)),
    };
    let mut all_well = true;
    for layout in options.layouts() {
        if let Some(missing) = layout.kind.has_device().then(lab::qnetd::missing).flatten() {
            return report_error(&missing);
        }
        let mut arguments = own_arguments();
        if options.cluster.is_none() {
            arguments.push(OsString::from(format!("--cluster={}", layout.kind)));
        }
        if options.nodes.is_none() {
            arguments.push(OsString::from(format!("--nodes={}", layout.nodes)));
        }
        all_well &=
            run_in_lab(&arguments, true, || run(&options, layout, &program)) == ExitCode::SUCCESS;
    }
    if all_well { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    let found = FAULTS.iter().find(|(_, known, _)| *known == name);
    found
        .map(|(fault, ..)| *fault)
        .ok_or_else(|| format!("use one of {}", FAULTS.map(|(_, name, _)| name).join(", ")))
}

fn run(options: &Options, layout: Layout, program: &Path) -> Result<bool, LabError> {
    let bed = Testbed::build(layout, program)?;
    let mut runner = Runner::new(bed, START_TIMEOUT).map_err(|abort| match abort {
        Abort::Violation(violation) => LabError::Journal(format!("before round 1: {violation}")),
        Abort::Lab(error) => error,
    })?;
    let mut totals = Totals::new(layout);
    for round in (options.first_round..=u32::MAX).take(options.rounds as usize) {
        let scenario = Scenario::draw(options.seed, layout.in_round(round), round, options.fault);
        let (record, outcome) = runner.run(&scenario, Duration::from_secs(options.settle));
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
                note(&format!("To repeat the round: {}", options.reproduce_command(layout, round)));
                break; // later rounds would only repeat it
            }
            Err(Abort::Lab(error)) => return Err(error),
        }
    }
    out(&totals.to_string());
    Ok(totals.is_clean())
}

impl Options {
    /// Returns the clusters to test.
    fn layouts(&self) -> Vec<Layout> {
        let clusters = match (self.cluster, self.nodes) {
            (None, None) => CLUSTERS.to_vec(),
            (kind, Some(nodes)) => vec![(kind.unwrap_or(Kind::Plain), nodes)],
            (Some(kind), None) => kind.sizes().iter().map(|nodes| (kind, *nodes)).collect(),
        };
        clusters.into_iter().map(|(kind, nodes)| Layout { kind, nodes: nodes.into() }).collect()
    }

    /// Returns the command line that repeats the faults of round number `round`.
    fn reproduce_command(&self, Layout { kind, nodes }: Layout, round: u32) -> String {
        let fault = FAULTS.iter().find(|(fault, ..)| Some(*fault) == self.fault);
        let fault = fault.map(|(_, name, _)| format!(" --fault {name}")).unwrap_or_default();
        let program = self.program.as_ref().map(|path| format!(" --program {}", path.display()));
        format!(
            "cargo run --release --bin chaos -- --cluster {kind} --nodes {nodes} --seed {} --from {round} --rounds 1{fault}{}",
            self.seed,
            program.unwrap_or_default()
        )
    }
}

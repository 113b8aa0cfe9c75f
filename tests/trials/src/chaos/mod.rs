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
mod remotes;
mod report;
mod round;
mod scenario;
mod testbed;
mod violation;
mod writers;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicUsize, Ordering};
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
    (Kind::Remote, 3),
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
    /// Test this many clusters at once
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    jobs: u8,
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
    /// Run this build on every second host, for example the last release
    #[arg(long, value_name = "PATH", value_parser = |path: &str| std::fs::canonicalize(path))]
    mixed_with: Option<PathBuf>,
}

/// Runs the chaos test, on a new set of simulated hosts for each cluster.
pub fn main(options: Options) -> ExitCode {
    let program = match options.program.clone().map_or_else(crate::program::systole, Ok) {
        Ok(program) => program,
        Err(error) => return report_error(&model::with_causes(&error)),
    };
    let layouts = options.layouts();
    let needs_device = layouts.iter().any(|layout| layout.kind.has_device());
    if let Some(missing) = needs_device.then(lab::qnetd::missing).flatten() {
        return report_error(&missing);
    }
    let in_lab = |layout: Layout| {
        run_in_lab(&options.arguments_for(layout), true, || run(&options, layout, &program))
            == ExitCode::SUCCESS
    };
    let failures = if options.jobs > 1 && layouts.len() > 1 {
        count_failures(&layouts, options.jobs, |layout| in_child_process(&options, layout))
    } else {
        layouts.into_iter().filter(|layout| !in_lab(*layout)).count()
    };
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs `test` for each layout, `jobs` at once, and returns the number of failed tests.
fn count_failures(layouts: &[Layout], jobs: u8, test: impl Fn(Layout) -> bool + Sync) -> usize {
    let (next, passed) = (AtomicUsize::new(0), AtomicUsize::new(0));
    std::thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| {
                while let Some(layout) = layouts.get(next.fetch_add(1, Ordering::Relaxed)) {
                    passed.fetch_add(usize::from(test(*layout)), Ordering::Relaxed);
                }
            });
        }
    });
    layouts.len() - passed.into_inner()
}

/// Tests one cluster in another process, because a process can forward Ctrl-C to only one lab.
fn in_child_process(options: &Options, layout: Layout) -> bool {
    let run = |own| Command::new(own).args(options.arguments_for(layout)).status();
    std::env::current_exe()
        .and_then(run)
        .inspect_err(|error| note(&format!("{layout}: cannot start the test: {error}")))
        .is_ok_and(|status| status.success())
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    let found = FAULTS.iter().find(|(_, known, _)| *known == name);
    found
        .map(|(fault, ..)| *fault)
        .ok_or_else(|| format!("use one of {}", FAULTS.map(|(_, name, _)| name).join(", ")))
}

fn run(options: &Options, layout: Layout, program: &Path) -> Result<bool, LabError> {
    let bed = Testbed::build(layout, program, options.mixed_with.as_deref())?;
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
                note(&format!(
                    "{layout}, round {round}: {faults}; well again after {} ms",
                    took.as_millis()
                ));
            }
            Err(Abort::Violation(violation)) => {
                totals.add(&record, None);
                note(&format!("{layout}, round {round}: {faults}; VIOLATED: {violation}"));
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

    /// Returns the arguments of this process, restricted to one cluster.
    fn arguments_for(&self, layout: Layout) -> Vec<OsString> {
        let mut arguments = own_arguments();
        arguments
            .extend(self.cluster.is_none().then(|| format!("--cluster={}", layout.kind).into()));
        arguments.extend(self.nodes.is_none().then(|| format!("--nodes={}", layout.nodes).into()));
        arguments
    }

    /// Returns the command line that repeats the faults of round number `round`.
    fn reproduce_command(&self, Layout { kind, nodes }: Layout, round: u32) -> String {
        let fault = FAULTS.iter().find(|(fault, ..)| Some(*fault) == self.fault);
        let fault = fault.map(|(_, name, _)| format!(" --fault {name}")).unwrap_or_default();
        let program = self.program.as_ref().map(|path| format!(" --program {}", path.display()));
        let other =
            self.mixed_with.as_ref().map(|path| format!(" --mixed-with {}", path.display()));
        format!(
            "cargo run --release --bin chaos -- --cluster {kind} --nodes {nodes} --seed {} --from {round} --rounds 1{fault}{}{}",
            self.seed,
            program.unwrap_or_default(),
            other.unwrap_or_default()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parallel_jobs_test_each_cluster_once_and_count_each_failure() {
        let layouts = CLUSTERS.map(|(kind, nodes)| Layout { kind, nodes: nodes.into() });
        let runs = AtomicUsize::new(0);
        let failures = count_failures(&layouts, 3, |layout| {
            runs.fetch_add(1, Ordering::Relaxed);
            layout.kind != Kind::Plain
        });
        assert_eq!((runs.into_inner(), failures), (8, 2));
    }
}

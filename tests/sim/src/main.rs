//! The simulator's command line: `sim --seeds N --steps M`. It prints a line for each failed seed,
//! with the options that reproduce the failure.

#![allow(clippy::print_stdout, reason = "this is a command line")]

use std::num::NonZero;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use clap::Parser;
use nix::time::ClockId;
use sim::enumeration::Procedure;
use sim::{Counts, Protection, RunOptions, Selector, detect, run};

/// The system's allocator takes a fifth of a search's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The numbers of seeds and steps from which a run must have exercised every kind of event in
/// `Counts`, such as elections and fencings.
const COVERING: (u64, u64) = (100, 400);

/// The number of seeds among which every possible combination of `--only` occurs.
const SAMPLE: u64 = 100_000;

/// The number of seeds between two lines of progress.
const PROGRESS_SEEDS: u64 = 1_000;

/// The real time for each step after which a seed counts as hung. A step takes below a millisecond.
const STEP_LIMIT_MS: u64 = 120;

/// The results of the simulation runs, summed over all seeds.
#[derive(Default)]
struct Totals {
    seeds: u64,
    failed: u64,
    events: u64,
    plans: u64,
    writes: usize,
    slowest_ms: u64,
    counts: Counts,
}

/// Runs simulated clusters under random faults, and checks their invariants.
///
/// With 100 seeds and 400 steps or more, a count of zero in the report is a failure, unless
/// --only restricts the search.
#[derive(Parser)]
#[command(name = "sim")]
struct Arguments {
    /// Run so many seeds
    #[arg(long, value_name = "N", default_value_t = 100)]
    seeds: usize,
    /// Begin with this seed
    #[arg(long, value_name = "SEED", default_value_t = 1)]
    first: u64,
    /// Run only this seed
    #[arg(long, conflicts_with_all = ["seeds", "first"])]
    seed: Option<u64>,
    /// Steps with faults, 40 simulated milliseconds each
    #[arg(long, value_name = "N", default_value_t = 1000)]
    steps: u64,
    /// Run only seeds whose cluster has all these properties; an unknown name lists them all
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', conflicts_with = "seed")]
    only: Vec<Selector>,
    /// Use so many threads [default: one for each core]
    #[arg(long, value_name = "N")]
    threads: Option<NonZero<usize>>,
    /// Print the event log
    #[arg(long)]
    trace: bool,
    /// Stop at the first failure
    #[arg(long)]
    stop: bool,
    /// Remove a protection on purpose; an unknown name lists them all
    #[arg(long = "break", value_name = "NAME", value_parser = protection)]
    removed: Option<(String, Protection)>,
    /// Search for a seed that fails only without a protection: for each one, or for that of --break
    #[arg(long, conflicts_with_all = ["trace", "stop"])]
    detect: bool,
    /// Inject a crash or a lost message at each step of a leave, a takeover, an unfencing, a drill and a
    /// rolling restart
    #[arg(long, conflicts_with_all = ["detect", "removed", "only", "seeds", "stop"])]
    enumerate: bool,
    /// With --enumerate, run only every Nth case
    #[arg(long, value_name = "N", requires = "enumerate")]
    every: Option<NonZero<usize>>,
    /// With --enumerate, begin with this case
    #[arg(long, value_name = "N", requires = "enumerate", default_value_t = 0)]
    first_case: usize,
    /// With --enumerate, run only this case
    #[arg(long, value_name = "N", requires = "enumerate", conflicts_with = "every")]
    case: Option<usize>,
}

fn protection(name: &str) -> Result<(String, Protection), String> {
    let found = Protection::named(name).map(|protection| (name.to_owned(), protection));
    found.ok_or_else(|| format!("use one of {}", Protection::ALL.map(|(name, _)| name).join(", ")))
}

/// Returns the processor time that this process has used.
fn processor_time() -> Option<Duration> {
    ClockId::CLOCK_PROCESS_CPUTIME_ID.now().ok().map(Duration::from)
}

/// Runs `work`, and ends the program if a core loops for ever.
#[allow(clippy::exit, reason = "a thread that loops cannot be stopped")]
fn watched<T>(seed: u64, steps: u64, work: impl FnOnce() -> T) -> T {
    let (_running, ended) = mpsc::channel::<()>();
    let limit = Duration::from_millis(steps.max(1_000).saturating_mul(STEP_LIMIT_MS));
    std::thread::spawn(move || {
        let began = processor_time();
        while ended.recv_timeout(limit) == Err(RecvTimeoutError::Timeout) {
            // A search at low priority may get hardly any time on a busy machine.
            if processor_time().zip(began).is_some_and(|(now, began)| now < began + limit) {
                continue;
            }
            println!(
                "FAILED: --seed {seed} --steps {steps}: the run does not end; the search stops"
            );
            std::process::exit(1);
        }
    });
    work()
}

fn on_threads(arguments: &Arguments, work: impl Fn() + Sync) {
    let threads = arguments.threads.or_else(|| std::thread::available_parallelism().ok());
    std::thread::scope(|scope| {
        for _ in 0..threads.map_or(1, NonZero::get) {
            scope.spawn(&work);
        }
    });
}

/// Prints for each protection the first of `seeds` that detects its removal.
fn detect_all(arguments: &Arguments, seeds: &[u64]) -> ExitCode {
    let (next, missed) = (AtomicUsize::new(0), AtomicUsize::new(0));
    on_threads(arguments, || {
        while let Some(&(name, protection)) =
            Protection::ALL.get(next.fetch_add(1, Ordering::Relaxed))
        {
            if arguments.removed.as_ref().is_some_and(|(_, only)| *only != protection) {
                continue;
            }
            let found = seeds.iter().find_map(|seed| {
                Some((
                    seed,
                    watched(*seed, arguments.steps, || detect(protection, *seed, arguments.steps))?,
                ))
            });
            match found {
                Some((seed, why)) => println!("detected: --seed {seed} --break {name}: {why}"),
                None => {
                    missed.fetch_add(1, Ordering::Relaxed);
                    println!("FAILED: none of {} seeds detects --break {name}", seeds.len());
                }
            }
        }
    });
    if missed.into_inner() == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs the cases of all procedures, and prints a line for each failure.
fn enumerate(arguments: &Arguments, seed: u64) -> ExitCode {
    let (mut cases, next, failed) = (Vec::new(), AtomicUsize::new(0), AtomicUsize::new(0));
    for procedure in Procedure::ALL {
        match procedure.cases(seed) {
            Ok(more) => {
                println!("{}: {} cases", procedure.name, more.len());
                cases.extend(more);
            }
            Err(why) => {
                failed.fetch_add(1, Ordering::Relaxed);
                println!("FAILED: --enumerate --seed {seed}: {}: {why}", procedure.name);
            }
        }
    }
    let cases = cases
        .into_iter()
        .enumerate()
        .skip(arguments.first_case)
        .step_by(arguments.every.map_or(1, NonZero::get));
    let cases: Vec<_> =
        cases.filter(|(number, _)| arguments.case.is_none_or(|only| only == *number)).collect();
    on_threads(arguments, || {
        while let Some((number, case)) = cases.get(next.fetch_add(1, Ordering::Relaxed)) {
            let report = watched(seed, arguments.steps, || case.run(seed, arguments.trace));
            report.trace.iter().for_each(|line| println!("{line}"));
            let Some(why) = report.failure else { continue };
            failed.fetch_add(1, Ordering::Relaxed);
            println!(
                "FAILED: --enumerate --seed {seed} --case {number}: {:?} during the {}: {why}",
                case.mishap, case.procedure.name
            );
        }
    });
    let failed = failed.into_inner();
    println!("{} cases: {failed} failed", cases.len());
    if failed == 0 && !cases.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let (first, count) =
        arguments.seed.map_or((arguments.first, arguments.seeds), |seed| (seed, 1));
    let is_selected = |seed: &u64| arguments.only.iter().all(|only| only.selects(*seed));
    if !(1..=SAMPLE).any(|seed| is_selected(&seed)) {
        println!("FAILED: no simulated cluster has all the properties of --only");
        return ExitCode::FAILURE;
    }
    let selected: Vec<u64> = (first..=u64::MAX).filter(is_selected).take(count).collect();
    // Suppress panic messages, because a panic in the simulated daemons is reported as that seed's
    // failure.
    if !arguments.trace {
        std::panic::set_hook(Box::new(|_| {}));
    }
    if arguments.enumerate {
        return enumerate(&arguments, first);
    }
    if arguments.detect {
        return detect_all(&arguments, &selected);
    }
    let began = Instant::now();
    let next = AtomicUsize::new(0);
    let totals = Mutex::new(Totals::default());

    let work = || {
        loop {
            let Some(&seed) = selected.get(next.fetch_add(1, Ordering::Relaxed)) else { return };
            let removed = arguments.removed.as_ref().map(|(_, protection)| *protection);
            if removed.is_some_and(|protection| !protection.matters_to(seed)) {
                continue;
            }
            let order =
                RunOptions { seed, steps: arguments.steps, removed, trace: arguments.trace };
            let report = watched(seed, arguments.steps, || run(order));
            for line in &report.trace {
                println!("{line}");
            }
            if let Ok(mut totals) = totals.lock() {
                totals.seeds += 1;
                totals.failed += u64::from(report.failure.is_some());
                totals.events += report.events;
                totals.plans += report.plans;
                totals.writes += report.writes;
                totals.slowest_ms = totals.slowest_ms.max(report.recovery_ms);
                totals.counts += report.counts;
                if totals.seeds % PROGRESS_SEEDS == 0 && totals.seeds < selected.len() as u64 {
                    println!(
                        "{} of {} seeds: {} failed",
                        totals.seeds,
                        selected.len(),
                        totals.failed
                    );
                }
            }
            let Some(why) = report.failure else { continue };
            let flag = arguments.removed.as_ref().map(|(name, _)| format!(" --break {name}"));
            let why = why.replace('\n', " ");
            println!(
                "FAILED: --seed {seed} --steps {}{}: {why}",
                arguments.steps,
                flag.unwrap_or_default()
            );
            if arguments.stop {
                next.store(selected.len(), Ordering::Relaxed);
            }
        }
    };
    on_threads(&arguments, work);
    let Ok(totals) = totals.into_inner() else { return ExitCode::FAILURE };
    let Totals { seeds, failed, events, plans, writes, slowest_ms, counts } = totals;
    println!(
        "{seeds} seeds of {} steps: {failed} failed; {events} events, {plans} plans, {writes} writes \
         acknowledged, slowest to be whole {slowest_ms} ms; took {:.1} s\n{counts}",
        arguments.steps,
        began.elapsed().as_secs_f64()
    );
    let must_cover =
        seeds >= COVERING.0 && arguments.steps >= COVERING.1 && arguments.only.is_empty();
    let zeros = if must_cover { counts.zeros() } else { Vec::new() };
    for name in &zeros {
        println!("FAILED: these seeds had no {name}, so they do not test them");
    }
    if failed == 0 && zeros.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

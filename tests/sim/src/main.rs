//! `sim --seeds N --steps M`: runs seeds until all are done, and prints for each that failed the one
//! line that runs it again.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this is a command line")]

use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use sim::{Counts, Order, Protection, run};

const USAGE: &str = "\
Usage: sim [--seeds N | --seed S] [--first S] [--steps M] [--trace] [--break NAME] [--stop]

  --seeds N      run N seeds (default 100), beginning with --first (default 1)
  --seed S       run one seed
  --steps M      steps with faults, 40 simulated milliseconds each (default 1000)
  --trace        print the event log
  --break NAME   remove a protection on purpose; an unknown name lists all
  --stop         stop at the first failure

With 100 seeds and 400 steps or more, a count of zero in the report is a failure.";

/// A run of at least so many seeds and steps must reach everything that the report counts.
const COVERING: (u64, u64) = (100, 400);

/// The sums over all seeds.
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

struct Arguments {
    first: u64,
    count: u64,
    steps: u64,
    trace: bool,
    stop: bool,
    removed: Option<(String, Protection)>,
}

fn parse(mut words: impl Iterator<Item = String>) -> Result<Arguments, String> {
    let mut arguments =
        Arguments { first: 1, count: 100, steps: 1000, trace: false, stop: false, removed: None };
    while let Some(word) = words.next() {
        let mut value = || words.next().ok_or_else(|| format!("{word} needs a value"));
        let number = |text: String| {
            text.parse::<u64>().map_err(|_not_a_number| format!("{text} is not a number"))
        };
        match word.as_str() {
            "--seeds" => arguments.count = number(value()?)?,
            "--first" => arguments.first = number(value()?)?,
            "--seed" => {
                arguments.first = number(value()?)?;
                arguments.count = 1;
            }
            "--steps" => arguments.steps = number(value()?)?,
            "--trace" => arguments.trace = true,
            "--stop" => arguments.stop = true,
            "--break" => {
                let name = value()?;
                let protection = Protection::named(&name).ok_or_else(|| {
                    let known: Vec<&str> = Protection::ALL.iter().map(|(name, _)| *name).collect();
                    format!("no protection is called {name}; there are {}", known.join(", "))
                })?;
                arguments.removed = Some((name, protection));
            }
            _ => return Err(format!("unknown argument {word}\n\n{USAGE}")),
        }
    }
    Ok(arguments)
}

fn main() -> ExitCode {
    let arguments = match parse(std::env::args().skip(1)) {
        Ok(arguments) => arguments,
        Err(why) => {
            eprintln!("sim: {why}");
            return ExitCode::from(64);
        }
    };
    // a panic in a core is reported as the seed's failure
    if !arguments.trace {
        std::panic::set_hook(Box::new(|_| {}));
    }
    let began = Instant::now();
    let next = AtomicU64::new(0);
    let totals = Mutex::new(Totals::default());
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let work = || {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            if at >= arguments.count {
                return;
            }
            let seed = arguments.first + at;
            let removed = arguments.removed.as_ref().map(|(_, protection)| *protection);
            if removed.is_some_and(|protection| !protection.matters_to(seed)) {
                continue;
            }
            let order = Order { seed, steps: arguments.steps, removed, trace: arguments.trace };
            let report = run(order);
            for line in &report.trace {
                println!("{line}");
            }
            if let Ok(mut totals) = totals.lock() {
                totals.seeds += 1;
                totals.failed += u64::from(report.failure.is_some());
                totals.events += report.events;
                totals.plans += report.plans;
                totals.writes += report.writes;
                totals.slowest_ms = totals.slowest_ms.max(report.whole_after_ms);
                totals.counts += report.counts;
            }
            let Some(why) = report.failure else { continue };
            let flag = arguments.removed.as_ref().map(|(name, _)| format!(" --break {name}"));
            println!(
                "FAILED: {why}\n  cargo run --release --bin sim -- --seed {seed} --steps {}{}",
                arguments.steps,
                flag.unwrap_or_default()
            );
            if arguments.stop {
                next.store(arguments.count, Ordering::Relaxed);
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(work);
        }
    });
    let Ok(totals) = totals.into_inner() else { return ExitCode::FAILURE };
    let Totals { seeds, failed, events, plans, writes, slowest_ms, counts } = totals;
    println!(
        "{seeds} seeds of {} steps: {failed} failed; {events} events, {plans} plans, {writes} writes \
         acknowledged, slowest to be whole {slowest_ms} ms; took {:.1} s\n{counts}",
        arguments.steps,
        began.elapsed().as_secs_f64()
    );
    let must_cover = seeds >= COVERING.0 && arguments.steps >= COVERING.1;
    let zeros = if must_cover { counts.zeros() } else { Vec::new() };
    for name in &zeros {
        println!("FAILED: these seeds had no {name}, so they do not test them");
    }
    if failed == 0 && zeros.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

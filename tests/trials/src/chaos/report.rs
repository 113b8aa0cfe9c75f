//! Formats the output of a chaos run.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use super::event::Event;
use super::layout::Layout;
use super::round::Record;
use super::scenario::{DEVICE_DELAY, Device, Scenario, Step};

/// Describes, in one line, the faults that one round of the chaos test has injected.
pub(super) fn describe(scenario: &Scenario, record: &Record) -> String {
    let delay = DEVICE_DELAY.as_secs();
    let device = match scenario.device {
        Device::Working => None,
        Device::Slow => Some(format!("the fence device takes {delay} s")),
        Device::Late => Some(format!("the fence device acts {delay} s late")),
        Device::Failing(time) => {
            Some(format!("the fence device fails for {} ms", time.as_millis()))
        }
    };
    let faults = record.faults.iter().map(|(host, strike, step)| {
        let step = step.map(|step| format!("at \"{step}\" ")).unwrap_or_default();
        if strike.fault.is_permanent() || strike.duration.is_zero() {
            format!("{step}{host} {}", strike.fault)
        } else {
            format!("{step}{host} {} for {} ms", strike.fault, strike.duration.as_millis())
        }
    });
    let events = record.timeline.iter().map(|(_, event)| event);
    let resizes =
        events.filter(|event| matches!(event, Event::Added { .. } | Event::Removed { .. }));
    resizes.map(Event::to_string).chain(device).chain(faults).collect::<Vec<_>>().join(", ")
}

/// Formats the events of one round of the chaos test, one per line.
pub(super) fn timeline(record: &Record) -> String {
    let line =
        |(time, event): &(Duration, Event)| format!("{:8.2} s  {event}\n", time.as_secs_f64());
    record.timeline.iter().map(line).collect()
}

/// The statistics of the chaos test for one cluster, summed over all rounds.
#[derive(Debug)]
pub(super) struct Totals {
    layout: Layout,
    rounds: usize,
    violations: usize,
    slowest: Duration,
    fencings: usize,
    second_faults: BTreeMap<Step, usize>,
}

impl Totals {
    pub(super) fn new(layout: Layout) -> Self {
        let (slowest, second_faults) = (Duration::ZERO, BTreeMap::new());
        Self { layout, rounds: 0, violations: 0, slowest, fencings: 0, second_faults }
    }

    /// Adds the results of one round of faults. `recovery` is the time until the cluster was
    /// healthy, or `None` if the round ended in a rule violation.
    pub(super) fn add(&mut self, record: &Record, recovery: Option<Duration>) {
        self.rounds += 1;
        self.violations += usize::from(recovery.is_none());
        self.slowest = self.slowest.max(recovery.unwrap_or_default());
        let events = record.timeline.iter();
        self.fencings += events.filter(|(_, event)| matches!(event, Event::Fenced { .. })).count();
        for step in record.faults.iter().filter_map(|(.., step)| *step) {
            *self.second_faults.entry(step).or_default() += 1;
        }
    }

    pub(super) fn is_clean(&self) -> bool {
        self.violations == 0
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { layout, rounds, violations, slowest, fencings, second_faults } = self;
        let slowest = slowest.as_millis();
        writeln!(
            f,
            "{layout}: {rounds} rounds, {violations} violations; slowest to be well again: {slowest} ms"
        )?;
        write!(
            f,
            "  {fencings} fencings, {} second faults",
            second_faults.values().sum::<usize>()
        )?;
        for (index, (step, count)) in second_faults.iter().enumerate() {
            write!(f, "{} {step} {count}", if index == 0 { ":" } else { "," })?;
        }
        Ok(())
    }
}

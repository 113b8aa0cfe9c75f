//! Schedules health checks and derives the state of each real server from their results.

use std::collections::{BTreeMap, BTreeSet};

use model::Monotonic;

use super::{Check, CheckOutcome, Probe};

/// The timing of health checks. All durations are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// The time from the start of one check to the start of the next.
    pub interval_ms: u64,
    /// The timeout of one health check.
    pub timeout_ms: u64,
    /// The number of retries before a healthy server is marked as down.
    pub retries: u32,
    /// The delay before a failed health check is retried.
    pub delay_ms: u64,
    /// The time for which a server that was down must pass its checks before it receives
    /// connections again.
    pub return_ms: u64,
}

/// The health state of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// The server's first check has not completed yet.
    Unknown,
    /// The server was healthy according to the load balancer instance that ran before this one, and
    /// its first check here has not completed yet.
    Presumed,
    Up,
    Down,
}

/// An input to the health monitor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Time has passed.
    Tick,
    /// A health check has completed.
    Checked(Probe, CheckOutcome),
}

/// An action that the caller must perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Run this check and report the result as `Event::Checked`.
    Check(Probe),
    /// Report this change of a server's health, and update the kernel's list of servers.
    Changed(Change),
}

/// A change of a server's health, failure reason or dynamic weight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The check that detected the change.
    pub probe: Probe,
    /// `true` if the server is now healthy.
    pub is_up: bool,
    /// The reason for the change.
    pub why: String,
    /// The time until a recovering server receives connections again.
    pub returns_in_ms: Option<u64>,
}

#[derive(Clone, Debug)]
struct ServerHealth {
    health: Health,
    /// The server weight that the health check last reported, if weights are dynamic.
    weight: Option<u32>,
    /// The number of consecutive failed checks while the server is up.
    failures: u32,
    /// For a server that is down, the time at which it began to pass its checks again.
    passing_since: Option<Monotonic>,
    /// The reason for the last failed check of a server that is down.
    failure: Option<String>,
    /// The start time of the health check that is in progress, if any.
    began: Option<Monotonic>,
}

/// Schedules the health checks of all real servers of a load balancer, and tracks their health.
#[derive(Clone, Debug)]
pub struct Monitor {
    timing: Timing,
    known: BTreeMap<Probe, ServerHealth>,
    due: BTreeSet<(Monotonic, Probe)>,
}

impl Monitor {
    /// Creates a monitor with no servers.
    pub fn new(timing: Timing) -> Self {
        Self { timing, known: BTreeMap::new(), due: BTreeSet::new() }
    }

    /// Replaces the checks and their timing, and keeps the state of unchanged checks. If a healthy
    /// server gets a different check, it stays healthy until that check fails, so that its
    /// connections survive.
    pub fn watch(&mut self, now: Monotonic, timing: Timing, probes: BTreeSet<Probe>) {
        self.timing = timing;
        let place = |probe: &Probe| (probe.ip, probe.port);
        let is_up = |(_, known): &(&Probe, &ServerHealth)| known.health == Health::Up;
        let up: BTreeSet<_> = self.known.iter().filter(is_up).map(|(p, _)| place(p)).collect();
        self.known.retain(|probe, _| probes.contains(probe));
        self.due.retain(|(_, probe)| probes.contains(probe));
        for probe in probes.into_iter().filter(|probe| probe.check != Check::Unchecked) {
            if !self.known.contains_key(&probe) {
                let known = ServerHealth {
                    health: if up.contains(&place(&probe)) { Health::Up } else { Health::Unknown },
                    weight: None,
                    failures: 0,
                    passing_since: None,
                    failure: None,
                    began: None,
                };
                self.known.insert(probe.clone(), known);
                self.due.insert((now, probe));
            }
        }
    }

    /// Initializes the health of a server from the load balancer instance that ran before this one.
    /// Does nothing if the server has already been checked here.
    pub fn inherit(&mut self, probe: &Probe, was_up: bool) {
        if let Some(known) = self.known.get_mut(probe)
            && matches!(known.health, Health::Unknown | Health::Presumed)
        {
            known.health = if was_up { Health::Presumed } else { Health::Down };
        }
    }

    /// Returns the health state of a server.
    pub fn health(&self, probe: &Probe) -> Health {
        match self.known.get(probe) {
            Some(known) => known.health,
            None if probe.check == Check::Unchecked => Health::Up,
            None => Health::Unknown,
        }
    }

    /// Returns the last dynamic weight that a server's check reported.
    pub fn weight(&self, probe: &Probe) -> Option<u32> {
        self.known.get(probe).and_then(|known| known.weight)
    }

    /// Returns the time at which the next check is due.
    pub fn next(&self) -> Option<Monotonic> {
        self.due.first().map(|(time, _)| *time)
    }

    /// Handles one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Tick => {
                while self.next().is_some_and(|time| time <= now) {
                    let Some((_, probe)) = self.due.pop_first() else { return };
                    if let Some(known) = self.known.get_mut(&probe) {
                        known.began = Some(now);
                        out.push(Effect::Check(probe));
                    }
                }
            }
            Event::Checked(probe, result) => {
                let timing = self.timing;
                // Ignore the result if the server was removed or no check of it is running.
                let Some(known) = self.known.get_mut(&probe) else { return };
                let Some(began) = known.began.take() else { return };
                let (change, next) = match result {
                    Ok(weight) => (
                        known.record_success(weight, now, began, &timing),
                        began + timing.interval_ms,
                    ),
                    Err(why) => known.record_failure(why, now, began, &timing),
                };
                self.due.insert((next.max(now), probe.clone()));
                let returns_in_ms = known.passing_since.map(|since| {
                    let checks = timing.return_ms.div_ceil(timing.interval_ms);
                    checks.saturating_mul(timing.interval_ms).saturating_sub(now.since(since))
                });
                if let Some((is_up, why)) = change {
                    out.push(Effect::Changed(Change { probe, is_up, why, returns_in_ms }));
                }
            }
        }
    }
}

impl ServerHealth {
    fn record_success(
        &mut self,
        weight: Option<u32>,
        now: Monotonic,
        began: Monotonic,
        timing: &Timing,
    ) -> Option<(bool, String)> {
        (self.failures, self.failure) = (0, None);
        let is_other = weight.is_some() && weight != self.weight;
        self.weight = weight.or(self.weight);
        match self.health {
            Health::Up => is_other.then(|| (true, "its check reports another weight".to_owned())),
            Health::Unknown | Health::Presumed => {
                self.health = Health::Up;
                Some((true, "it answers".to_owned()))
            }
            Health::Down => {
                let is_first = self.passing_since.is_none();
                let since = *self.passing_since.get_or_insert(began);
                if now.since(since) < timing.return_ms {
                    return is_first.then(|| (false, "it answers".to_owned()));
                }
                (self.health, self.passing_since) = (Health::Up, None);
                Some((true, "it answers again".to_owned()))
            }
        }
    }

    /// Records a failed check. Returns the state change, if any, and the time of the next check.
    fn record_failure(
        &mut self,
        why: String,
        now: Monotonic,
        began: Monotonic,
        timing: &Timing,
    ) -> (Option<(bool, String)>, Monotonic) {
        self.passing_since = None;
        let regular = began + timing.interval_ms;
        match self.health {
            Health::Down if self.failure.as_ref() == Some(&why) => (None, regular),
            Health::Up if self.failures < timing.retries => {
                self.failures += 1;
                (None, now + timing.delay_ms)
            }
            Health::Up | Health::Unknown | Health::Presumed | Health::Down => {
                (self.health, self.failures, self.failure) = (Health::Down, 0, Some(why.clone()));
                (Some((false, why)), regular)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::Status;
    use super::*;

    const TIMING: Timing =
        Timing { interval_ms: 1000, timeout_ms: 300, retries: 2, delay_ms: 100, return_ms: 1500 };

    fn probe(last: u8) -> Probe {
        let ip = std::net::IpAddr::from([10, 0, 0, last]);
        Probe {
            ip,
            port: Some(80),
            check: Check::Tcp,
            host: None,
            expect: None,
            status: Status::Good,
            digest: None,
            is_dynamic: false,
        }
    }

    /// Feeds a sequence of check results to a monitor. Returns the times of the checks and the
    /// state changes.
    fn simulate(answers: &[bool]) -> (Vec<u64>, Vec<(u64, bool)>) {
        let mut monitor = Monitor::new(TIMING);
        monitor.watch(Monotonic(0), TIMING, BTreeSet::from([probe(1)]));
        let (mut asked, mut changes) = (Vec::new(), Vec::new());
        for good in answers {
            let now = monitor.next().unwrap();
            let mut out = Vec::new();
            monitor.handle(now, Event::Tick, &mut out);
            assert_eq!(out, [Effect::Check(probe(1))]);
            out.clear();
            asked.push(now.0);
            let result = if *good { Ok(None) } else { Err("refused".to_owned()) };
            monitor.handle(now + 10, Event::Checked(probe(1), result), &mut out);
            for effect in out {
                let Effect::Changed(change) = effect else { panic!("{effect:?}") };
                changes.push((now.0, change.is_up));
            }
        }
        (asked, changes)
    }

    #[test]
    fn a_healthy_server_is_retried_before_it_is_marked_down() {
        let (asked, changes) = simulate(&[true, false, false, false, false]);
        assert_eq!(asked, [0, 1000, 1110, 1220, 2220]);
        assert_eq!(changes, [(0, true), (1220, false)]);
    }

    #[test]
    fn one_success_resets_the_failure_count() {
        let (_, changes) = simulate(&[true, false, false, true, false, false, true]);
        assert_eq!(changes, [(0, true)]);
    }

    #[test]
    fn a_failed_first_check_marks_a_server_down_and_recovery_takes_several_checks() {
        let (asked, changes) = simulate(&[false, true, false, true, true, true]);
        assert_eq!(asked, [0, 1000, 2000, 3000, 4000, 5000]);
        // Besides going down and up, the server gets a change event whenever it starts or stops
        // responding while it is down.
        let reasons = [(1000, false), (2000, false), (3000, false)];
        assert_eq!(changes, [&[(0, false)], &reasons[..], &[(5000, true)]].concat());
    }

    #[test]
    fn an_inherited_state_lasts_until_the_first_check_ends() {
        let mut monitor = Monitor::new(TIMING);
        let mut out = Vec::new();
        monitor.watch(Monotonic(0), TIMING, BTreeSet::from([probe(1), probe(2)]));
        monitor.handle(Monotonic(0), Event::Tick, &mut out);
        monitor.inherit(&probe(1), true);
        monitor.inherit(&probe(2), false);
        assert_eq!(monitor.health(&probe(1)), Health::Presumed);
        // One failed check marks the server as down, without retries. It may have been lost
        // together with the previous load balancer's node.
        monitor.handle(Monotonic(1), Event::Checked(probe(1), Err("gone".into())), &mut out);
        assert_eq!(monitor.health(&probe(1)), Health::Down);
        monitor.handle(Monotonic(1), Event::Checked(probe(2), Ok(None)), &mut out);
        let Some(Effect::Changed(change)) = out.last() else { panic!("{out:?}") };
        assert_eq!((change.is_up, change.returns_in_ms), (false, Some(1999)));
    }

    #[test]
    fn reconfiguration_keeps_known_health_and_ignores_late_results() {
        let mut monitor = Monitor::new(TIMING);
        let mut out = Vec::new();
        monitor.watch(Monotonic(0), TIMING, BTreeSet::from([probe(1), probe(2)]));
        monitor.handle(Monotonic(0), Event::Tick, &mut out);
        monitor.handle(Monotonic(5), Event::Checked(probe(1), Ok(None)), &mut out);
        let unchecked = Probe { check: Check::Unchecked, ..probe(4) };
        monitor.watch(Monotonic(6), TIMING, BTreeSet::from([probe(1), unchecked.clone()]));
        assert_eq!(monitor.health(&probe(1)), Health::Up);
        assert_eq!(monitor.health(&unchecked), Health::Up);
        out.clear();
        monitor.handle(Monotonic(7), Event::Checked(probe(2), Ok(None)), &mut out);
        assert_eq!(out, []);
    }

    #[test]
    fn a_server_keeps_its_state_until_another_kind_of_check_has_ended() {
        let mut monitor = Monitor::new(TIMING);
        let mut out = Vec::new();
        monitor.watch(Monotonic(0), TIMING, BTreeSet::from([probe(1), probe(2)]));
        monitor.handle(Monotonic(0), Event::Tick, &mut out);
        monitor.handle(Monotonic(1), Event::Checked(probe(1), Ok(None)), &mut out);
        monitor.handle(Monotonic(1), Event::Checked(probe(2), Err("gone".into())), &mut out);
        let other = |last| Probe { check: Check::Smtp, ..probe(last) };
        monitor.watch(Monotonic(2), TIMING, BTreeSet::from([other(1), other(2)]));
        assert_eq!(monitor.health(&other(1)), Health::Up);
        assert_eq!(monitor.health(&other(2)), Health::Unknown);
        assert_eq!(monitor.next(), Some(Monotonic(2)));
    }

    #[test]
    fn a_check_can_change_the_weight_of_a_healthy_server() {
        let mut monitor = Monitor::new(TIMING);
        monitor.watch(Monotonic(0), TIMING, BTreeSet::from([probe(1)]));
        let mut weights = Vec::new();
        for answer in [Ok(Some(5)), Ok(Some(5)), Ok(Some(2)), Ok(None)] {
            let now = monitor.next().unwrap();
            let mut out = Vec::new();
            monitor.handle(now, Event::Tick, &mut out);
            out.clear();
            monitor.handle(now, Event::Checked(probe(1), answer), &mut out);
            weights.push((monitor.weight(&probe(1)), out.len()));
        }
        assert_eq!(weights, [(Some(5), 1), (Some(5), 0), (Some(2), 1), (Some(2), 0)]);
    }
}

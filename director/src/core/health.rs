//! Which real servers are well: when each is asked, and how many answers it takes to change our mind.

use std::collections::{BTreeMap, BTreeSet};

use model::Monotonic;

use super::{Answer, Check, Probe};

/// When servers are asked, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// From the beginning of a check to that of the next one.
    pub interval_ms: u64,
    /// How long an answer may take.
    pub timeout_ms: u64,
    /// How often a server that was well is asked again before it counts as down.
    pub retries: u32,
    /// How long to wait before asking again.
    pub delay_ms: u64,
    /// How long a server that was down must answer before it gets connections again.
    pub return_ms: u64,
}

/// What is known of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// It has not answered yet, since it was not asked before.
    Unknown,
    /// It was well under the previous director, and its first check here has not ended.
    Presumed,
    /// It is well.
    Up,
    /// It is not.
    Down,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Time has passed.
    Tick,
    /// A check has ended.
    Checked(Probe, Answer),
}

/// What the caller must do now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Check this, and tell how it ended.
    Check(Probe),
    /// Tell about this change, and use the new table.
    Changed(Change),
}

/// A server is up again, is down, is down for another reason, or wants another weight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Which check found it.
    pub probe: Probe,
    /// How it is now.
    pub is_up: bool,
    /// Why.
    pub why: String,
    /// The time until a server that is down but answers gets clients.
    pub returns_in_ms: Option<u64>,
}

#[derive(Clone, Debug)]
struct Known {
    health: Health,
    /// The weight that its check has asked for.
    weight: Option<u32>,
    /// Checks in a row that a server which is up has failed.
    failures: u32,
    /// Since when a server that is down has answered.
    answers_since: Option<Monotonic>,
    /// The reason for which a server that is down has failed its last check.
    failure: Option<String>,
    /// When the check began that is under way.
    began: Option<Monotonic>,
}

/// Watches all servers of a director.
#[derive(Clone, Debug)]
pub struct Monitor {
    timing: Timing,
    known: BTreeMap<Probe, Known>,
    due: BTreeSet<(Monotonic, Probe)>,
}

impl Monitor {
    /// Begins to watch; each server is due at once.
    pub fn new(timing: Timing) -> Self {
        Self { timing, known: BTreeMap::new(), due: BTreeSet::new() }
    }

    /// Takes other checks and times; what is known of servers that stay is kept. A server that was well remains so
    /// until another kind of check says otherwise, so that its connections go on.
    pub fn watch(&mut self, now: Monotonic, timing: Timing, probes: BTreeSet<Probe>) {
        self.timing = timing;
        let place = |probe: &Probe| (probe.ip, probe.port);
        let is_up = |(_, known): &(&Probe, &Known)| known.health == Health::Up;
        let up: BTreeSet<_> = self.known.iter().filter(is_up).map(|(p, _)| place(p)).collect();
        self.known.retain(|probe, _| probes.contains(probe));
        self.due.retain(|(_, probe)| probes.contains(probe));
        for probe in probes.into_iter().filter(|probe| probe.check != Check::Unchecked) {
            if !self.known.contains_key(&probe) {
                let known = Known {
                    health: if up.contains(&place(&probe)) { Health::Up } else { Health::Unknown },
                    weight: None,
                    failures: 0,
                    answers_since: None,
                    failure: None,
                    began: None,
                };
                self.known.insert(probe.clone(), known);
                self.due.insert((now, probe));
            }
        }
    }

    /// Takes over the previous director's result for a server that was not checked here yet.
    pub fn inherit(&mut self, probe: &Probe, was_up: bool) {
        if let Some(known) = self.known.get_mut(probe)
            && matches!(known.health, Health::Unknown | Health::Presumed)
        {
            known.health = if was_up { Health::Presumed } else { Health::Down };
        }
    }

    /// Returns what is known of a server.
    pub fn health(&self, probe: &Probe) -> Health {
        match self.known.get(probe) {
            Some(known) => known.health,
            None if probe.check == Check::Unchecked => Health::Up,
            None => Health::Unknown,
        }
    }

    /// Returns the weight that the check of a server has asked for.
    pub fn weight(&self, probe: &Probe) -> Option<u32> {
        self.known.get(probe).and_then(|known| known.weight)
    }

    /// Returns when the next check is due.
    pub fn next(&self) -> Option<Monotonic> {
        self.due.first().map(|(time, _)| *time)
    }

    /// Advances by one event and appends what the caller must now do.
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
                // a server that is no longer watched, or one whose check was taken over
                let Some(known) = self.known.get_mut(&probe) else { return };
                let Some(began) = known.began.take() else { return };
                let (change, next) = match result {
                    Ok(weight) => {
                        (known.answered(weight, now, began, &timing), began + timing.interval_ms)
                    }
                    Err(why) => known.failed(why, now, began, &timing),
                };
                self.due.insert((next.max(now), probe.clone()));
                let returns_in_ms = known.answers_since.map(|since| {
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

impl Known {
    fn answered(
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
            Health::Up => is_other.then(|| (true, "it wants another weight".to_owned())),
            Health::Unknown | Health::Presumed => {
                self.health = Health::Up;
                Some((true, "it answers".to_owned()))
            }
            Health::Down => {
                let is_first = self.answers_since.is_none();
                let since = *self.answers_since.get_or_insert(began);
                if now.since(since) < timing.return_ms {
                    return is_first.then(|| (false, "it answers".to_owned()));
                }
                (self.health, self.answers_since) = (Health::Up, None);
                Some((true, "it answers again".to_owned()))
            }
        }
    }

    /// Returns the change, and when to ask again.
    fn failed(
        &mut self,
        why: String,
        now: Monotonic,
        began: Monotonic,
        timing: &Timing,
    ) -> (Option<(bool, String)>, Monotonic) {
        self.answers_since = None;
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

    /// A server that gives these answers; returns when it was asked, and each change.
    fn told(answers: &[bool]) -> (Vec<u64>, Vec<(u64, bool)>) {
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
    fn a_server_that_was_well_is_asked_again_before_it_is_down() {
        let (asked, changes) = told(&[true, false, false, false, false]);
        assert_eq!(asked, [0, 1000, 1110, 1220, 2220]);
        assert_eq!(changes, [(0, true), (1220, false)]);
    }

    #[test]
    fn one_good_answer_forgives_failures() {
        let (_, changes) = told(&[true, false, false, true, false, false, true]);
        assert_eq!(changes, [(0, true)]);
    }

    #[test]
    fn a_server_that_is_down_at_first_is_down_at_once_and_returns_slowly() {
        let (asked, changes) = told(&[false, true, false, true, true, true]);
        assert_eq!(asked, [0, 1000, 2000, 3000, 4000, 5000]);
        // The reason changes whenever it begins or ceases to answer.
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
        // No retries: the server may have been lost together with the previous director.
        monitor.handle(Monotonic(1), Event::Checked(probe(1), Err("gone".into())), &mut out);
        assert_eq!(monitor.health(&probe(1)), Health::Down);
        monitor.handle(Monotonic(1), Event::Checked(probe(2), Ok(None)), &mut out);
        let Some(Effect::Changed(change)) = out.last() else { panic!("{out:?}") };
        assert_eq!((change.is_up, change.returns_in_ms), (false, Some(1999)));
    }

    #[test]
    fn other_settings_keep_what_is_known_and_late_answers_are_ignored() {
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
    fn a_check_can_change_the_weight_of_a_server_that_is_well() {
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

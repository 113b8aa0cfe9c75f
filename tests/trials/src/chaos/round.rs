//! Runs one round of the chaos test: injects its faults, boots hosts that are off, and waits until
//! the cluster is healthy.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use super::event::{Event, HostId, Resource};
use super::fault::Fault;
use super::inject::{Injection, NODE_DAEMON};
use super::judge::Judge;
use super::observer::Observer;
use super::scenario::{DEVICE_DELAY, Device, PlannedFault, Scenario, Step, TOKEN_MS, Victim};
use super::testbed::Testbed;
use super::violation::{Symptom, Violation};
use lab::console::pause;
use lab::{LabError, io_error};

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The delay before the cluster's status is checked again if it was unhealthy. Each check runs
/// several commands on every host.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The time for which the cluster must stay healthy to count as recovered. It equals the token
/// timeout, because a fault is detected only after that.
const STEADY_TIME: Duration = Duration::from_millis(TOKEN_MS);

/// The time allowed, in addition to `--settle`, to detect a node that hangs but still sends
/// heartbeats.
const DETECTION_TIME: Duration = Duration::from_secs(60);

/// The time allowed for an acknowledged change to reach all members.
const REPLICATION_TIME: Duration = Duration::from_secs(5);

/// The reason why a round of the chaos test ends before the cluster has recovered.
#[derive(Debug, thiserror::Error)]
pub(super) enum Abort {
    #[error(transparent)]
    Violation(#[from] Violation),
    #[error(transparent)]
    Lab(#[from] LabError),
}

/// The events and faults of one round of the chaos test.
#[derive(Debug, Default)]
pub(super) struct Record {
    /// The events, each with the time at which it was observed, relative to the start of the round.
    pub(super) timeline: Vec<(Duration, Event)>,
    /// The injected faults, each with its host and the point of the recovery that triggered it, if
    /// any.
    pub(super) faults: Vec<(HostId, PlannedFault, Option<Step>)>,
}

/// The cluster under test and the state that persists between rounds.
#[derive(Debug)]
pub(super) struct Runner {
    pub(super) bed: Testbed,
    observer: Observer,
    judge: Judge,
    dc: HostId,
}

impl Runner {
    /// Waits until the new cluster is healthy. Resource moves are allowed during this initial
    /// configuration.
    pub(super) fn new(bed: Testbed, timeout: Duration) -> Result<Self, Abort> {
        let (mut observer, mut judge) = (bed.observer(), Judge::new(bed.layout));
        let began = Instant::now();
        loop {
            for event in observer.poll().map_err(io_error("read the journal"))? {
                match judge.observe(event) {
                    Ok(()) | Err(Violation::NeedlessMove { .. }) => {}
                    Err(violation) => return Err(violation.into()),
                }
            }
            match judge.check_placement().and_then(|()| bed.check_status(&judge)) {
                Ok(dc) => return Ok(Self { bed, observer, judge, dc }),
                Err(symptom) if began.elapsed() > timeout => {
                    return Err(Violation::Unhealthy { waited: timeout, symptom }.into());
                }
                Err(_) => pause(CHECK_INTERVAL),
            }
        }
    }

    /// Injects the faults of `scenario` and waits for the cluster to recover. Returns the recorded
    /// events, and the time from the end of the faults until the cluster was healthy.
    pub(super) fn run(
        &mut self,
        scenario: &Scenario,
        settle: Duration,
    ) -> (Record, Result<Duration, Abort>) {
        self.judge.begin_round();
        let now = Instant::now();
        let mut round = Round {
            promoted: self.judge.promoted().unwrap_or(self.dc),
            runner: self,
            scenario,
            record: Record::default(),
            began: now,
            calm_since: now,
            injections: Vec::new(),
            awaited: scenario.second,
            steps: VecDeque::new(),
            boots: BTreeMap::new(),
            device_fails_until: None,
            next_operation: now,
        };
        let outcome = round.run(settle);
        (round.record, outcome)
    }
}

/// A running round of the chaos test, from its first fault until the cluster has recovered.
struct Round<'a> {
    runner: &'a mut Runner,
    scenario: &'a Scenario,
    record: Record,
    began: Instant,
    /// The last time at which the test began or ended a fault.
    calm_since: Instant,
    promoted: HostId,
    injections: Vec<Injection>,
    /// A planned second fault and the point of the recovery that triggers it. It is `None` once the
    /// fault is injected.
    awaited: Option<(Step, PlannedFault)>,
    /// The points of the recovery that were observed but not yet compared with the trigger in
    /// `awaited`, each with the host that reached it.
    steps: VecDeque<(Step, HostId)>,
    /// The scheduled boot time of each powered-off host.
    boots: BTreeMap<HostId, Instant>,
    device_fails_until: Option<Instant>,
    /// The earliest time at which the simulated operator next restarts stopped nodes and ends
    /// maintenance mode.
    next_operation: Instant,
}

impl Round<'_> {
    fn run(&mut self, settle: Duration) -> Result<Duration, Abort> {
        self.resize()?;
        self.set_device().map_err(io_error("set the power switch"))?;
        for strike in [self.scenario.first].into_iter().chain(self.scenario.simultaneous) {
            self.strike(strike, None)?;
        }
        // While the cluster looks healthy, this holds the time of the first successful check and
        // the number of events recorded before it.
        let mut healthy: Option<(Instant, usize)> = None;
        let mut next_check = Instant::now();
        let mut symptom = Symptom::Unsteady;
        loop {
            pause(POLL_INTERVAL);
            self.advance()?;
            let seen = self.record.timeline.len();
            healthy = healthy.filter(|(_, length)| *length == seen);
            if let Err(found) = self.check_lab() {
                (healthy, symptom) = (None, found);
            } else if Instant::now() >= next_check {
                let asked = Instant::now();
                match (self.check_cluster(), healthy) {
                    (Ok(()), Some((since, _))) => {
                        self.observe()?;
                        if self.record.timeline.len() == seen {
                            self.check_changes()?;
                            return Ok(since.saturating_duration_since(self.calm_since));
                        }
                    }
                    (Ok(()), None) => {
                        (healthy, symptom) = (Some((asked, seen)), Symptom::Unsteady);
                        next_check = asked + STEADY_TIME;
                    }
                    (Err(found), _) => {
                        (healthy, symptom) = (None, found);
                        next_check = Instant::now() + CHECK_INTERVAL;
                    }
                }
            }
            let needs_detection = self.has_had(Fault::is_permanent);
            let waited = if needs_detection { settle + DETECTION_TIME } else { settle };
            let is_calm = self.device_fails_until.is_none()
                && !self.injections.iter().any(Injection::is_timed);
            if healthy.is_none() && is_calm && self.calm_since.elapsed() > waited {
                return Err(Violation::Unhealthy { waited, symptom }.into());
            }
        }
    }

    /// Adds or removes nodes until the cluster has the size of this round. The faults follow at once,
    /// while the cluster still moves resources and changes the voters of its log.
    fn resize(&mut self) -> Result<(), Abort> {
        while self.runner.bed.layout.nodes < self.scenario.layout.nodes {
            let host = self.runner.bed.add_node()?;
            self.announce(Event::Added { host })?;
        }
        while self.runner.bed.layout.nodes > self.scenario.layout.nodes {
            let host = HostId(self.runner.bed.layout.nodes - 1);
            self.announce(Event::Removing { host })?;
            self.runner.bed.remove_node()?;
            self.announce(Event::Removed { host })?;
        }
        Ok(())
    }

    fn first_victim(&self) -> Option<HostId> {
        self.record.faults.first().map(|(host, ..)| *host)
    }

    fn has_had(&self, is_it: impl Fn(Fault) -> bool) -> bool {
        self.record.faults.iter().any(|(_, strike, _)| is_it(strike.fault))
    }

    /// Configures the fence device for this round of faults. A delay stays in effect for the whole
    /// round, and the cluster must recover regardless.
    fn set_device(&mut self) -> std::io::Result<()> {
        let (power, device) = (&self.runner.bed.power, self.scenario.device);
        let delay_if = |kind| if device == kind { DEVICE_DELAY } else { Duration::ZERO };
        power.slow_down(delay_if(Device::Slow))?;
        power.act_late(delay_if(Device::Late))?;
        if let Device::Failing(duration) = device {
            power.set_broken(true)?;
            self.device_fails_until = Some(Instant::now() + duration);
        }
        Ok(())
    }

    /// Reads the events that the hosts have reported since the last call, and checks them for rule
    /// violations.
    fn observe(&mut self) -> Result<(), Abort> {
        for event in self.runner.observer.poll().map_err(io_error("read the journal"))? {
            self.judge(event)?;
        }
        Ok(())
    }

    /// Records and checks an event that the test itself caused, such as a fault. All earlier events
    /// from the hosts are checked first.
    fn announce(&mut self, event: Event) -> Result<(), Abort> {
        self.observe()?;
        Ok(self.judge(event)?)
    }

    fn judge(&mut self, event: Event) -> Result<(), Violation> {
        self.record.timeline.push((self.began.elapsed(), event));
        self.steps.extend(self.first_victim().and_then(|first| Step::of(event, first)));
        self.runner.judge.observe(event)
    }

    /// Injects a fault into its planned host, or into the next running host if that one is off.
    /// `at` is the point of the recovery that triggered the fault, and the host that reached it.
    fn strike(&mut self, strike: PlannedFault, at: Option<(Step, HostId)>) -> Result<(), Abort> {
        let wanted = match strike.victim {
            Victim::Host(host) => Some(host),
            Victim::Dc => Some(self.runner.dc),
            Victim::Promoted => Some(self.promoted),
            Victim::Actor => at.map(|(_, actor)| actor),
            Victim::First => self.first_victim(),
            Victim::Neighbor => self.first_victim().map(|first| HostId(first.0 + 1)),
            Victim::Remote => self.runner.bed.layout.remote(),
            // The connection moves to the node after its router.
            Victim::Router => {
                let moves = usize::from(strike.fault == Fault::MovedConnection);
                self.runner.bed.router().map(|router| HostId(router.0 + moves))
            }
        };
        let bed = &self.runner.bed;
        let mut candidates =
            bed.hosts().cycle().skip(wanted.map_or(0, |host| host.0)).take(bed.hosts().count());
        let PlannedFault { fault, duration, .. } = strike;
        let exempt = bed.layout.arbitrator().filter(|_| fault.needs_worker());
        let remote = bed.layout.remote().filter(|remote| {
            wanted == Some(*remote) && fault.can_hit_remote() && bed.host(*remote).is_up()
        });
        let host = if fault.hits_guest() {
            self.runner.judge.guest_host()
        } else {
            remote.or_else(|| {
                candidates.find(|host| bed.host(*host).is_up() && Some(*host) != exempt)
            })
        };
        let Some(host) = host else { return Ok(()) };
        self.announce(Event::FaultBegan { host, fault })?;
        self.record.faults.push((host, strike, at.map(|(step, _)| step)));
        if fault == Fault::HungExecutor {
            self.announce(Event::ResourceDied { host, resource: Resource::PROMOTABLE })?;
        }
        let number = self.record.faults.len();
        self.injections.push(Injection::begin(
            &mut self.runner.bed,
            host,
            fault,
            duration,
            number,
        )?);
        self.calm_since = Instant::now();
        if fault == Fault::PowerLoss {
            self.boots.insert(host, self.calm_since + duration);
        }
        Ok(())
    }

    /// Processes new events and performs all due injections, fault removals and boots.
    fn advance(&mut self) -> Result<(), Abort> {
        self.observe()?;
        while let Some((step, actor)) = self.steps.pop_front() {
            if let Some((_, strike)) = self.awaited.take_if(|(awaited, _)| *awaited == step) {
                self.strike(strike, Some((step, actor)))?;
            }
        }
        self.injections.iter_mut().for_each(Injection::poll_commands);
        while let Some(index) =
            self.injections.iter().position(|it| it.is_over(&self.runner.bed, &self.runner.judge))
        {
            let injection = self.injections.remove(index);
            injection.end(&mut self.runner.bed)?;
            self.announce(Event::FaultEnded { host: injection.host, fault: injection.fault })?;
            self.calm_since = Instant::now();
        }
        if self.device_fails_until.take_if(|until| Instant::now() >= *until).is_some() {
            self.runner.bed.power.set_broken(false).map_err(io_error("set the power switch"))?;
            self.calm_since = Instant::now();
        }
        self.boot_hosts()?;
        self.undo_operator_actions();
        Ok(())
    }

    fn boot_hosts(&mut self) -> Result<(), Abort> {
        for host in self.runner.bed.layout.machines() {
            if self.runner.bed.host(host).is_up() {
                continue;
            }
            let now = Instant::now();
            if now >= *self.boots.entry(host).or_insert(now + self.scenario.boot_delay) {
                self.boots.remove(&host);
                self.runner.bed.power_on(host)?;
                self.announce(Event::Booted { host })?;
                self.runner.bed.start_services(host)?;
            }
        }
        Ok(())
    }

    /// Starts stopped nodes and ends maintenance mode once the timed faults are over.
    ///
    /// This runs repeatedly, because a command can fail or take effect late.
    fn undo_operator_actions(&mut self) {
        let is_busy = self.injections.iter().any(|injection| !injection.fault.is_permanent());
        if is_busy || Instant::now() < self.next_operation {
            return;
        }
        let bed = &self.runner.bed;
        for (host, strike, _) in &self.record.faults {
            // A node may be stopped after an orderly stop or, in a two-node cluster, because it
            // leaves when its disk stays full for ten seconds.
            let may_be_stopped =
                matches!(strike.fault, Fault::OrderlyStop | Fault::StopInMaintenance)
                    || (strike.fault == Fault::FullDisk && bed.hosts().count() == 2);
            if may_be_stopped && bed.layout.remote() != Some(*host) && !bed.runs(*host, NODE_DAEMON)
            {
                bed.output(*host, "pcs cluster start");
            }
        }
        if let Some(host) = self.host_in_maintenance() {
            bed.output(host, "pcs property set maintenance-mode=false");
        }
        self.next_operation = Instant::now() + STEADY_TIME;
    }

    /// Returns a host whose copy of the configuration has maintenance mode set.
    fn host_in_maintenance(&self) -> Option<HostId> {
        let bed = &self.runner.bed;
        let query = "crm_attribute --type crm_config --name maintenance-mode --query --quiet";
        let mut hosts = bed.hosts().filter(|_| self.has_had(Fault::sets_maintenance));
        hosts.find(|host| bed.output(*host, query).trim() == "true")
    }

    /// Runs the health checks that need no command on a host.
    fn check_lab(&self) -> Result<(), Symptom> {
        if let Some(injection) = self.injections.first() {
            return Err(Symptom::FaultRemains { host: injection.host, fault: injection.fault });
        }
        if let Some(host) = self.boots.keys().next() {
            return Err(Symptom::HostOff { host: *host });
        }
        self.runner.judge.check_placement()?;
        self.device_fails_until.map_or(Ok(()), |_| Err(Symptom::DeviceFails))
    }

    fn check_cluster(&mut self) -> Result<(), Symptom> {
        let dc = self.runner.bed.check_status(&self.runner.judge)?;
        if self.host_in_maintenance().is_some() {
            return Err(Symptom::InMaintenance);
        }
        self.runner.dc = dc;
        Ok(())
    }

    fn check_changes(&self) -> Result<(), Violation> {
        let check = self.runner.bed.changes_check();
        let began = Instant::now();
        loop {
            let is_last = began.elapsed() > REPLICATION_TIME;
            match check() {
                Err(_) if !is_last => pause(CHECK_INTERVAL),
                outcome => return outcome,
            }
        }
    }
}

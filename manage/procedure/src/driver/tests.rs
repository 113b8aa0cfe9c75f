//! Tests of the driver.

use pcs::cluster::upkeep::UpkeepFacts;
use status::procedure::{Entry, Estimate, Kind, Operation, Plan, Request, Settings, Step, holds};
use status::time::Time;

use super::*;
use crate::testing::{TestCluster, location};

const WAIT_MS: u64 = 100_000;
const POLL_MS: u64 = 500;

/// A driver with a cluster of three nodes, in which `web` runs on n2.
struct Bench {
    cluster: TestCluster,
    ledger: Ledger,
    hosts: Hosts,
    hook: Option<HookState>,
    /// The reason for which hosts refuse all requests but a start.
    refusal: Option<&'static str>,
    driver: Driver,
    now: Monotonic,
}

fn restart() -> Task {
    Task::Restart { node: "n2".to_owned() }
}

fn fence(is_emptied: bool) -> Task {
    Task::Fence { node: "n2".to_owned(), is_emptied }
}

impl Bench {
    /// Begins a run with one step. A restart has a hook and a reboot.
    fn new(task: Task) -> Self {
        let host = UpkeepFacts {
            boot_id: "first".to_owned(),
            is_cluster_running: true,
            hooks: vec!["update".to_owned()],
            can_reboot: true,
            ..UpkeepFacts::default()
        };
        let mut bench = Self {
            cluster: TestCluster::new(3, &["web"], &location("web", "n2", "500")),
            ledger: Ledger::default(),
            hosts: ["n1", "n2", "n3"].map(|name| (name.to_owned(), Ok(host.clone()))).into(),
            hook: Some(HookState::Unknown),
            refusal: None,
            driver: Driver::default(),
            now: Monotonic(0),
        };
        let reboot = task == restart();
        let hook = reboot.then(|| "update".to_owned());
        let settings = Settings { reboot, hook, checker: None, wait_ms: WAIT_MS };
        let expected = vec![Estimate {
            service: "web".to_owned(),
            outage_ms: 0,
            is_complete: false,
            is_repeated: false,
        }];
        let steps = vec![Step { task, expected, proves: Vec::new(), result: None }];
        let kind = if reboot { Kind::RollingRestart } else { Kind::Drill };
        bench.request(Request::Begin { plan: Plan { kind, settings, steps } });
        bench
    }

    fn request(&mut self, request: Request) {
        let entry = Entry { user: "root".to_owned(), time: Time::from_unix_secs(9), request };
        self.ledger.apply(entry).unwrap();
    }

    fn run(&self) -> &Run {
        self.ledger.current().unwrap()
    }

    fn host(&mut self, name: &str) -> &mut UpkeepFacts {
        self.hosts.get_mut(name).unwrap().as_mut().unwrap()
    }

    /// Polls once, and performs the effect at once.
    fn poll(&mut self) -> Option<Effect> {
        self.now = self.now + POLL_MS;
        let (cluster, hook, mut out) = (self.cluster.view(), self.hook.as_ref(), Vec::new());
        let facts = Facts {
            ledger: &self.ledger,
            hook,
            hosts: &self.hosts,
            events: &[],
            cluster: &cluster,
        };
        self.driver.handle(self.now, Event::Poll(facts), &mut out);
        let effect = out.pop()?;
        let is_refusable =
            matches!(effect, Effect::StartHook(_) | Effect::Stop(_) | Effect::Reboot { .. });
        if let Some(reason) = self.refusal.filter(|_| is_refusable) {
            self.driver.handle(self.now, Event::Refused(reason), &mut out);
            return Some(effect);
        }
        match &effect {
            Effect::Record(advance) => self.request(Request::Advance { advance: advance.clone() }),
            Effect::Hold(holds) => holds.write(&mut self.cluster.cib),
            Effect::Cleanup { .. } => {}
            Effect::StartHook(_) => self.hook = Some(HookState::Succeeded),
            Effect::Stop(node) => self.set_running(node, false),
            Effect::Start(node) => self.set_running(node, true),
            Effect::Reboot { node, .. } | Effect::Fence(node) => {
                self.set_running(node, false);
                self.host(node).boot_id.push('+');
            }
        }
        self.cluster.settle();
        self.driver.handle(self.now, Event::Done, &mut out);
        Some(effect)
    }

    fn set_running(&mut self, node: &str, is_running: bool) {
        self.host(node).is_cluster_running = is_running;
        self.cluster.set_member(node, is_running);
    }

    /// Polls until `is_reached`, and returns the requests to hosts and fence devices.
    fn poll_until(&mut self, is_reached: impl Fn(&Run) -> bool) -> Vec<&'static str> {
        let (end, mut requests) = (self.now + 3 * WAIT_MS, Vec::new());
        while !is_reached(self.run()) {
            assert!(self.now < end, "{:?}", self.run());
            requests.extend(self.poll().and_then(|effect| match effect {
                Effect::Record(_) | Effect::Hold(_) => None,
                Effect::Cleanup { .. } => Some("cleanup"),
                Effect::StartHook(_) => Some("hook"),
                Effect::Stop(_) => Some("stop"),
                Effect::Reboot { .. } => Some("reboot"),
                Effect::Start(_) => Some("start"),
                Effect::Fence(_) => Some("fence"),
            }));
        }
        requests
    }

    fn reach(&mut self, phase: Phase) -> Vec<&'static str> {
        self.poll_until(|run| run.position.phase == phase)
    }

    fn finish(&mut self) -> Vec<&'static str> {
        self.poll_until(|run| !run.state.is_active())
    }
}

#[test]
fn a_step_makes_each_request_once() {
    for (task, requests) in [
        (restart(), &["hook", "stop", "reboot", "start"][..]),
        (fence(true), &["fence", "start"]),
        (fence(false), &["fence", "start"]),
    ] {
        let mut bench = Bench::new(task);
        assert_eq!(bench.finish(), requests);
        assert_eq!((bench.run().state, &bench.run().surprise), (State::Done, &None));
    }
}

#[test]
fn a_node_is_not_emptied_once_another_one_is_lost() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Move);
    bench.set_running("n3", false);
    for _ in 0..20 {
        assert!(!matches!(bench.poll(), Some(Effect::Hold(_))));
    }
    bench.finish();
    assert_eq!(bench.run().surprise, Some(Finding::NodeLost { node: "n3".to_owned() }));
}

#[test]
fn an_abort_in_any_phase_restores_the_node_and_the_configuration() {
    use Phase::{Check, Hook, Move, Reboot, Return, Start, Stop, Verify};
    for phase in [Check, Move, Hook, Stop, Reboot, Start, Return, Verify] {
        let mut bench = Bench::new(restart());
        let before = bench.cluster.cib.child("configuration").cloned();
        bench.reach(phase);
        bench.request(Request::Abort { number: 1, is_forced: false });
        bench.finish();
        assert_eq!(bench.run().state, State::Aborted, "{phase:?}");
        assert_eq!(bench.cluster.cib.child("configuration").cloned(), before, "{phase:?}");
        assert!(bench.host("n2").is_cluster_running, "{phase:?}");
    }
}

#[test]
fn a_new_driver_does_not_request_the_fencing_that_another_has_recorded() {
    let mut bench = Bench::new(fence(true));
    bench.reach(Phase::Fence);
    bench.driver = Driver::default();
    assert_eq!(bench.finish(), [""; 0]);
    assert!(matches!(bench.run().surprise, Some(Finding::RequestFailed { .. })));
    assert!(!holds::has_any(&bench.cluster.cib));
}

#[test]
fn a_fencing_waits_for_the_promise_of_each_host_to_come_back() {
    let mut bench = Bench::new(fence(true));
    bench.reach(Phase::Fence);
    assert_eq!(Inquiry::of(&bench.ledger).endangered_boots.unwrap(), ["first"; 3]);
    bench.hosts.insert("n3".to_owned(), Err("no response".to_owned()));
    assert_eq!(bench.reach(Phase::Undo), [""; 0]);

    assert!(matches!(bench.run().surprise, Some(Finding::HostUnreachable { .. })));
}

#[test]
fn a_node_that_keeps_a_lockspace_is_not_taken_down() {
    for (task, phase) in
        [(restart(), Phase::Move), (restart(), Phase::Stop), (fence(true), Phase::Fence)]
    {
        let mut bench = Bench::new(task);
        bench.reach(phase);
        bench.cluster.join_lockspace("data", "n2");
        assert_eq!(bench.finish(), [""; 0]);
        assert!(matches!(bench.run().surprise, Some(Finding::LockspacesKept { .. })));
    }
}

#[test]
fn a_node_that_comes_back_before_its_reboot_is_not_stopped_again() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Reboot);
    bench.set_running("n2", true);
    assert_eq!(bench.finish(), [""; 0]);
    assert_eq!(bench.run().surprise, Some(Finding::StartedEarly { node: "n2".to_owned() }));
}

#[test]
fn a_node_that_a_user_has_stopped_stays_stopped() {
    for phase in [Phase::Reboot, Phase::Start] {
        let mut bench = Bench::new(restart());
        bench.reach(phase);
        bench.host("n2").is_stopped_by_user = true;
        assert_eq!((bench.finish(), bench.run().state), (Vec::new(), State::Stopped));
        assert_eq!(bench.run().surprise, Some(Finding::StoppedByUser { node: "n2".to_owned() }));
    }
}

#[test]
fn a_boot_of_another_node_that_no_member_has_seen_stops_the_run() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Return);
    assert!(Inquiry::of(&bench.ledger).asks("n1"));
    bench.host("n1").boot_id.push('+');
    bench.finish();
    assert_eq!(bench.run().surprise, Some(Finding::NodeLost { node: "n1".to_owned() }));
}

#[test]
fn a_boot_before_the_stop_or_the_fencing_proves_nothing() {
    for (task, phase) in [(restart(), Phase::Stop), (fence(true), Phase::Fence)] {
        let mut bench = Bench::new(task);
        bench.reach(phase);
        bench.host("n2").boot_id.push('+');
        assert_eq!(bench.finish(), [""; 0]);
        assert_eq!(bench.run().surprise, Some(Finding::NodeLost { node: "n2".to_owned() }));
    }
}

#[test]
fn a_hook_is_not_started_on_a_host_that_may_have_booted() {
    for hook in [Some(HookState::Unknown), None] {
        let mut bench = Bench::new(restart());
        bench.reach(Phase::Hook);
        if hook.is_some() {
            bench.hosts.insert("n2".to_owned(), Err("no response".to_owned()));
        }
        bench.hook = hook;
        assert_eq!(bench.finish(), [""; 0]);
        assert!(matches!(bench.run().surprise, Some(Finding::HostUnreachable { .. })));
    }
}

#[test]
fn a_node_is_not_fenced_under_load_once_it_has_the_last_copy() {
    let mut bench = Bench::new(fence(false));
    bench.reach(Phase::Fence);
    for node in ["n1", "n3"] {
        bench.cluster.add_constraint(&location("web", node, "-INFINITY"));
    }
    assert_eq!(bench.finish(), [""; 0]);
    assert!(matches!(bench.run().surprise, Some(Finding::LastCopy { .. })));
}

#[test]
fn the_limit_for_a_silent_host_counts_from_the_last_report_of_its_hook() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Hook);
    for hook in [Some(HookState::Running), None] {
        bench.now = bench.now + if hook.is_some() { 2 * WAIT_MS } else { WAIT_MS / 2 };
        bench.hook = hook;
        assert_eq!(bench.poll(), None);
    }
    bench.finish();
    assert!(matches!(bench.run().surprise, Some(Finding::HostUnreachable { .. })));
    assert_eq!(Holds::read(&bench.cluster.cib).standby.as_deref(), Some("n2"));
}

#[test]
fn only_a_forced_abort_ends_the_standby_of_a_node_whose_hook_is_silent() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Hook);
    bench.hook = None;
    for (is_forced, state, standby) in [
        (false, State::Stopped, Some("n2")),
        (false, State::Stopped, Some("n2")),
        (true, State::Aborted, None),
    ] {
        let start = bench.now;
        bench.request(Request::Abort { number: 1, is_forced });
        bench.finish();
        assert_eq!(bench.run().state, state);
        assert_eq!(Holds::read(&bench.cluster.cib).standby.as_deref(), standby);
        assert!(bench.now.since(start) < WAIT_MS);
    }
}

#[test]
fn a_host_that_refuses_to_reboot_runs_the_cluster_again() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Reboot);
    bench.refusal = Some("access denied");
    assert_eq!(bench.finish(), ["reboot", "reboot", "reboot", "start"]);
    assert_eq!(bench.run().state, State::Stopped);
}

#[test]
fn a_resumed_step_waits_for_as_many_replicas_as_the_first_attempt() {
    let mut bench = Bench::new(restart());
    bench.cluster.add_database();
    bench.refusal = Some("access denied");
    bench.finish();
    assert!(bench.run().position.holds.standby.is_some());
    bench.request(Request::Resume { number: 1, plan: bench.run().plan.clone() });
    bench.reach(Phase::Move);
    assert_eq!(bench.run().position.replicas.get("db-clone"), Some(&3));
}

#[test]
fn a_step_does_not_wait_for_replicas_on_a_node_that_a_user_has_put_in_standby() {
    let mut bench = Bench::new(restart());
    bench.cluster.add_database();
    bench.reach(Phase::Start);
    let set = "<instance_attributes id='u'><nvpair id='v' name='standby' value='on'/></instance_attributes>";
    bench.cluster.cib.find_id_mut("2").unwrap().push(cib::parse(set).unwrap());
    bench.finish();
    assert_eq!(bench.run().surprise, Some(Finding::LeftInStandby { node: "n2".to_owned() }));
}

#[test]
fn a_rescue_is_not_repeated_after_its_pin_was_given_up() {
    let mut bench = Bench::new(restart());
    bench.reach(Phase::Move);
    for node in ["n1", "n2", "n3"] {
        let ban = location("web", node, "-INFINITY");
        bench.cluster.add_constraint(&ban.replace("id='", "id='ban-"));
    }
    bench.cluster.settle();
    let [action, resource, node] = ["start", "web", "n1"].map(str::to_owned);
    let (operation, reason) = (Operation { action, resource, node }, "not configured".to_owned());
    let run = &mut bench.ledger.runs[0];
    run.surprise = Some(Finding::OperationFailed { operation, reason });
    run.state = State::Stopping;
    bench.poll_until(|run| run.position.holds.pin.is_some());
    bench.poll();
    bench.request(Request::Abort { number: 1, is_forced: true });
    assert_eq!(bench.finish(), [""; 0]);
}

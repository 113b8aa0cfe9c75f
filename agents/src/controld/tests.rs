//! Tests of the `controld` agent's decisions on a simulated node.

use std::cell::{Cell, RefCell};

use super::*;
use crate::call::tests::call;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Process {
    #[default]
    Absent,
    Running,
    Hung,
    Original,
}

#[derive(Default)]
struct Node {
    now: Cell<Duration>,
    process: Cell<Process>,
    was_started: Cell<bool>,
    /// The calls that changed the daemon, and the warnings.
    log: RefCell<Vec<String>>,
    properties: Vec<(&'static str, &'static str)>,
    lacks_module: bool,
    cannot_start: bool,
    /// The time at which the daemon reaches the node daemon.
    ready_at: Duration,
    /// The time until which the kernel has the lockspaces `data` and `lvm_global`.
    in_use_until: Duration,
    /// The time until which the log has this node as a member of `data`.
    member_until: Duration,
    ignores_sigterm: bool,
    expelled: Vec<String>,
}

impl Node {
    fn started(process: Process) -> Self {
        Self { process: process.into(), was_started: true.into(), ..Self::default() }
    }

    fn run(&self, action: &str, parameters: &[(&str, &str)]) -> Result<OcfCode, Failure> {
        act_on(&call("controld", action, parameters), self)
    }

    fn is_member(&self) -> bool {
        self.now.get() < self.member_until
    }

    fn has_logged(&self, text: &str) -> bool {
        self.log.borrow().iter().any(|line| line.contains(text))
    }
}

impl Host for Node {
    fn elapsed(&self) -> Duration {
        self.now.get()
    }

    fn sleep(&self, time: Duration) {
        self.now.set(self.now.get() + time);
    }

    fn warn(&self, text: &str) {
        self.log.borrow_mut().push(text.to_owned());
    }

    fn property(&self, name: &str) -> Option<String> {
        self.properties.iter().find(|(known, _)| *known == name).map(|(_, one)| (*one).to_owned())
    }

    fn has_module(&self) -> bool {
        !self.lacks_module
    }

    fn lockspaces(&self) -> Result<Vec<String>, Failure> {
        let names = ["data", "lvm_global"].map(str::to_owned);
        Ok(names.into_iter().filter(|_| self.now.get() < self.in_use_until).collect())
    }

    fn original_runs(&self) -> bool {
        self.process.get() == Process::Original
    }

    fn was_started(&self) -> bool {
        self.was_started.get()
    }

    fn set_started(&self, is_started: bool) -> Result<(), Failure> {
        self.was_started.set(is_started);
        Ok(())
    }

    fn check_settings(&self, _: &[String]) -> Result<(), Failure> {
        Ok(())
    }

    fn is_running(&self) -> bool {
        matches!(self.process.get(), Process::Running | Process::Hung)
    }

    fn status(&self, timeout: Duration) -> Result<Option<Daemon>, ControlError> {
        if self.process.get() == Process::Hung {
            self.sleep(timeout);
            return Err(ControlError::Unresponsive);
        }
        Ok(self.is_running().then(|| Daemon {
            has_keeper: true,
            is_ready: self.now.get() >= self.ready_at,
            problem: None,
            expelled: self.expelled.clone(),
            memberships: Some(Vec::from_iter(self.is_member().then(|| "data".to_owned()))),
        }))
    }

    fn start(&self, arguments: &[String]) -> Result<(), ControlError> {
        if self.cannot_start {
            return Err(ControlError::Configuration("dlm.conf is wrong".to_owned()));
        }
        self.warn(&format!("start {arguments:?}"));
        if self.process.get() == Process::Absent {
            self.process.set(Process::Running);
        }
        Ok(())
    }

    fn stop(&self, timeout: Duration) -> Result<(), ControlError> {
        if self.process.get() == Process::Hung || self.ignores_sigterm || self.is_member() {
            self.sleep(timeout);
            return Err(ControlError::Unresponsive);
        }
        self.process.set(Process::Absent);
        Ok(())
    }

    fn kill(&self, _: Duration) -> Result<(), ControlError> {
        self.process.set(Process::Absent);
        Ok(())
    }
}

#[track_caller]
fn assert_fails(result: Result<OcfCode, Failure>, code: OcfCode, text: &str) {
    let failure = result.unwrap_err();
    assert_eq!(failure.code, code, "{}", failure.reason);
    assert!(failure.reason.contains(text), "{}", failure.reason);
}

#[test]
fn start_refuses_what_is_unsafe_and_starts_nothing() {
    let unfenced = |name| Node { properties: vec![(name, "false")], ..Node::default() };
    let allowed = [("allow_stonith_disabled", "true")];
    let unique = [("CRM_meta_globally_unique", "true")];
    let original = Node { process: Process::Original.into(), ..Node::default() };
    let bare = Node { lacks_module: true, ..Node::default() };
    let (wrong, missing) = (OcfCode::NotConfigured, OcfCode::NotInstalled);
    let cases: [(Node, &[_], _, _); 8] = [
        (unfenced("stonith-enabled"), &[], wrong, "set stonith-enabled=true"),
        (unfenced("fencing-enabled"), &[], wrong, "set fencing-enabled=true"),
        (unfenced("stonith-enabled"), &allowed, wrong, "even with allow_stonith_disabled"),
        (Node::default(), &unique, wrong, "globally-unique=false"),
        (Node::default(), &[("daemon", "gfs_controld")], wrong, "daemon=gfs_controld"),
        (Node::default(), &[("args", "'-s")], wrong, "unclosed quote"),
        (bare, &[], missing, "linux-modules-extra"),
        (original, &[], missing, "another package"),
    ];
    for (node, parameters, code, text) in cases {
        assert_fails(node.run("start", parameters), code, text);
        assert!(!node.has_logged("start [") && !node.was_started.get(), "{text}");
        // The stop that follows a failed start must not have the node fenced.
        assert_eq!(node.run("stop", parameters), Ok(OcfCode::Ok), "{text}");
    }
}

#[test]
fn start_waits_until_joins_work_and_warns_of_the_quorum_policy() {
    let node = Node { ready_at: Duration::from_secs(5), ..Node::default() };
    assert_eq!(node.run("start", &[]), Ok(OcfCode::Ok));
    assert!(node.now.get() >= node.ready_at && node.was_started.get());
    assert!(node.has_logged(r#"start ["-s", "0"]"#) && node.has_logged("no-quorum-policy=freeze"));

    let node = Node { properties: vec![("no-quorum-policy", "freeze")], ..Node::default() };
    let parameters = [("args", "-K"), ("daemon", "/usr/sbin/dlm_controld.pcmk")];
    assert_eq!(node.run("start", &parameters), Ok(OcfCode::Ok));
    assert_eq!(*node.log.borrow(), [r#"start ["-K"]"#]);

    let node = Node { ready_at: Duration::MAX, ..Node::default() };
    assert_fails(node.run("start", &[]), OcfCode::UnknownError, "no response from the node daemon");
    assert!(node.now.get() < Duration::from_secs(90));
}

#[test]
fn a_probe_starts_the_daemon_only_for_existing_lockspaces() {
    let node = Node::default();
    assert_eq!(node.run("monitor", &[]), Ok(OcfCode::NotRunning));
    assert_eq!(node.run("dance", &[]), Ok(OcfCode::UnimplementFeature));
    assert_eq!(node.process.get(), Process::Absent);

    let node = Node { in_use_until: Duration::MAX, ..Node::default() };
    assert_eq!(node.run("monitor", &[]), Ok(OcfCode::Ok));
    assert_eq!(node.process.get(), Process::Running);

    let node = Node { process: Process::Original.into(), was_started: false.into(), ..node };
    assert_eq!(node.run("monitor", &[]), Ok(OcfCode::NotRunning));
}

#[test]
fn monitor_replaces_a_dead_or_hung_daemon_without_the_node_daemon() {
    for process in [Process::Absent, Process::Hung, Process::Running] {
        let node = Node { ready_at: Duration::MAX, ..Node::started(process) };
        assert_eq!(node.run("monitor", &[]), Ok(OcfCode::Ok), "{process:?}");
        assert_eq!(node.process.get(), Process::Running);
        assert_eq!(node.has_logged("start ["), process != Process::Running);
        assert!(node.now.get() <= Duration::from_secs(10));
    }
}

#[test]
fn monitor_fails_if_locking_cannot_resume() {
    let node = Node { cannot_start: true, ..Node::started(Process::Absent) };
    assert_fails(node.run("monitor", &[]), OcfCode::UnknownError, "dlm.conf is wrong");

    let node = Node { expelled: vec!["data".to_owned()], ..Node::started(Process::Running) };
    assert_fails(node.run("monitor", &[]), OcfCode::UnknownError, "the lockspace data; reboot");
}

#[test]
fn stop_keeps_the_daemon_until_the_lockspaces_are_gone() {
    let node = Node { in_use_until: Duration::from_secs(80), ..Node::started(Process::Absent) };
    assert_eq!(node.run("stop", &[]), Ok(OcfCode::Ok));
    assert!(node.has_logged("start [") && node.now.get() >= node.in_use_until);
    assert_eq!(node.run("monitor", &[]), Ok(OcfCode::NotRunning));

    let node = Node { in_use_until: Duration::MAX, ..Node::started(Process::Running) };
    let stopped = node.run("stop", &[("CRM_meta_timeout", "30000")]);
    assert_fails(stopped, OcfCode::UnknownError, "the lockspaces data, lvm_global; unmount");
    assert_eq!(node.now.get(), Duration::from_secs(27));
    assert!(node.process.get() == Process::Running && node.was_started.get());
}

#[test]
fn stop_succeeds_only_after_the_cluster_knows_that_the_node_has_left() {
    for process in [Process::Absent, Process::Hung] {
        let node = Node { member_until: Duration::from_secs(40), ..Node::started(process) };
        assert_eq!(node.run("stop", &[]), Ok(OcfCode::Ok));
        assert!(node.has_logged("start [") && !node.is_member() && !node.is_running());
    }

    let node = Node { member_until: Duration::MAX, ..Node::started(Process::Absent) };
    assert_fails(node.run("stop", &[]), OcfCode::UnknownError, "node left the lockspace data");
    assert!(node.is_running() && node.now.get() < Duration::from_secs(100));

    let node = Node { cannot_start: true, ..Node::started(Process::Absent) };
    assert_fails(node.run("stop", &[]), OcfCode::UnknownError, "dlm.conf is wrong");
}

#[test]
fn stop_kills_a_daemon_that_is_no_member_and_does_not_end() {
    let node = Node { ignores_sigterm: true, ..Node::started(Process::Running) };
    assert_eq!(node.run("stop", &[]), Ok(OcfCode::Ok));
    assert_eq!(node.process.get(), Process::Absent);
}

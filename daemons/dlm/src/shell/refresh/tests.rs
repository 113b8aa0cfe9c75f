//! Tests of a refresh between two hosts, whose sysfs and LVM are files in a directory.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use model::{NodeId, Paths};

use super::{Refresher, clients, udev};
use crate::control;
use crate::core::link::{Message, ToNode};
use crate::core::refresh::{Outcome, Volume};
use crate::core::report::{Report, StaleCause};
use crate::shell::narration::Narration;
use crate::shell::process::sleep;

const SIZE: &str = "/sys/block/dm-0/size";

struct Host {
    paths: Paths,
    refresher: Refresher,
    _root: tempfile::TempDir,
}

impl Host {
    /// Makes a host on which `device` has `sectors`, and `lvm` runs `script` in the host's root.
    fn new(device: &str, sectors: &str, script: &str) -> Self {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        for directory in ["/sys/block/dm-0/dm", "/sys/block/sda", "/sbin", "/dev"] {
            fs::create_dir_all(paths.at(directory)).unwrap();
        }
        fs::create_dir_all(paths.dlm_dir()).unwrap();
        for (file, text) in [("/sys/block/dm-0/dm/name", device), (SIZE, sectors)] {
            fs::write(paths.at(file), format!("{text}\n")).unwrap();
        }
        fs::write(paths.at("/dev/kmsg"), "").unwrap();
        let directory = root.path().display();
        let lvm = format!("#!/bin/sh\ncd '{directory}'\necho \"$@\" >>calls\n{script}\n");
        exec::files::write_program(&paths.at("/sbin/lvm"), lvm).unwrap();
        Self { refresher: Refresher::new(&paths).unwrap(), paths, _root: root }
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.paths.at(file)).unwrap_or_default()
    }

    fn advance(&mut self, me: u32, peer: &Self) {
        let lockspace = serde_json::json!({ "phase": "Joined", "change": 1, "members": [1, 2] });
        let report = serde_json::json!({ "lockspaces": { "lvm_shared": lockspace } });
        let report = serde_json::from_value(report).unwrap();
        for message in self.refresher.advance(Some(NodeId(me)), report, &Narration::default()) {
            let ToNode::Send { message: Message::Plock(text), .. } = message else { panic!() };
            peer.refresher.receive(NodeId(me), &text);
        }
    }
}

/// Reports a size of 16 sectors on node 1, beside a stalled client. Returns the outcome on `second`
/// and the kernel log of node 1.
fn grow(second: &mut Host) -> (Outcome, String) {
    let mut first = Host::new("shared-data", "16", "");
    let uid = nix::unistd::geteuid().as_raw();
    clients::listen(&first.paths, uid, first.refresher.poster.clone()).unwrap();
    let _stalled = UnixStream::connect(clients::socket(&first.paths)).unwrap();
    let (paths, volume) = (first.paths.clone(), "shared/data".parse::<Volume>().unwrap());
    let client = thread::spawn(move || control::report_resize(&paths, &volume));
    while !client.is_finished() {
        first.advance(1, second);
        second.advance(2, &first);
        sleep(Duration::from_millis(2));
    }
    let mut outcomes: BTreeMap<String, Outcome> = client.join().unwrap().unwrap();
    let outcome = outcomes.remove("node 2").unwrap();
    assert_eq!((outcomes.len(), first.read("/calls").as_str()), (0, ""));
    (outcome, first.read("/dev/kmsg"))
}

/// Lets two hosts talk without a client until the second one is in the wanted state.
fn settle(first: &mut Host, second: &mut Host, is_done: impl Fn(&Host) -> bool) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while !is_done(second) {
        assert!(Instant::now() < deadline, "{:?}", second.refresher);
        first.advance(1, second);
        second.advance(2, first);
        sleep(Duration::from_millis(2));
    }
}

#[test]
fn a_node_that_has_missed_the_request_gets_the_new_size() {
    let mut first = Host::new("shared-data", "16", "");
    let mut second = Host::new("shared-data", "8", "echo 16 >sys/block/dm-0/size");
    settle(&mut first, &mut second, |host| host.read(SIZE) == "16\n");
    assert_eq!(first.read("/calls"), "");
}

#[test]
fn a_failure_is_reported_until_the_volume_is_deactivated() {
    let mut first = Host::new("shared-data", "16", "");
    let mut second = Host::new("shared-data", "8", "echo 'PV is missing' >&2; exit 5");
    settle(&mut first, &mut second, |host| {
        host.refresher.stale().iter().any(
            |one| matches!(&one.cause, StaleCause::Failure(text) if text.contains("PV is missing")),
        )
    });
    fs::remove_dir_all(second.paths.at("/sys/block/dm-0")).unwrap();
    second.advance(2, &first);
    assert_eq!(second.refresher.stale(), []);
}

#[test]
fn sizes_are_read_from_the_start_of_a_lockspace_until_lvmlockd_has_none() {
    let (mut first, second) = (Host::new("shared-data", "8", ""), Host::new("", "0", ""));
    assert_eq!(first.refresher.next_deadline(), None);
    first.refresher.note_start();
    assert!(first.refresher.next_deadline().is_some_and(|at| at <= Instant::now()));
    first.advance(1, &second);
    assert!(first.refresher.next_deadline().is_some());
    first.refresher.advance(None, Report::default(), &Narration::default());
    assert_eq!(first.refresher.next_deadline(), None);
}

#[test]
fn a_volume_that_is_being_activated_is_not_refreshed() {
    let mut second = Host::new("shared-data", "0", "");
    assert_eq!(grow(&mut second), (Outcome::Inactive, String::new()));
    assert_eq!(second.read("/calls"), "");
}

#[test]
fn the_other_node_has_the_new_size_when_the_client_continues() {
    let mut second = Host::new("shared-data", "8", "echo 16 >sys/block/dm-0/size");
    for _ in 0..2 {
        assert_eq!(grow(&mut second), (Outcome::Refreshed, String::new()));
        assert_eq!(second.read(SIZE), "16\n");
        assert_eq!(second.read("/calls"), "lvchange --refresh --nolocking shared/data\n");
    }
}

#[test]
fn a_node_without_the_volume_runs_nothing() {
    let mut second = Host::new("shared-data2", "8", "");
    assert_eq!(grow(&mut second), (Outcome::Inactive, String::new()));
    assert_eq!(second.read("/calls"), "");
}

#[test]
fn a_failure_is_logged_with_its_node_and_remedy() {
    for (script, reason) in [
        ("echo '  PV is missing' >&2; exit 5", "PV is missing"),
        ("true", "8 instead of 16 sectors"),
    ] {
        let (outcome, log) = grow(&mut Host::new("shared-data", "8", script));
        assert!(!outcome.is_confirmed());
        assert!(log.contains(reason), "{log}");
        assert!(log.contains("Run 'lvchange --refresh shared/data' on node 2"), "{log}");
    }
}

#[test]
fn the_udev_rule_runs_this_program() {
    let host = Host::new("", "0", "");
    udev::install(&host.paths, Path::new("/opt/my bin/systole")).unwrap();
    let rule = fs::read_to_string(udev::rule_file(&host.paths)).unwrap();
    assert!(rule.contains(r#"RUN+="'/opt/my bin/systole' dlm_tool refresh --resized $"#), "{rule}");
    assert!(udev::install(&host.paths, Path::new("/opt/100%/systole")).is_err());
    super::remove_files(&host.paths);
    assert!(!udev::rule_file(&host.paths).exists());
}

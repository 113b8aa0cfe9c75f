//! Tests of real heartbeat threads on the loopback interface: discovery, loss and clean leave.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use model::BootId;

use super::*;
use crate::core::STUCK_MS;
use crate::seal::{AuthKey, Cipher};
use model::group::ContactState;

/// Returns a port derived from the PID and the test number, so that tests can run in parallel. The
/// port is below the ephemeral range.
fn port(test: u16) -> u16 {
    let process = u16::try_from(std::process::id() % 750).unwrap();
    20_000 + 16 * process + 2 * test
}

fn conf(nodes: u32, port: u16, token: u64) -> Conf {
    let nodes: String = (1..=nodes)
        .map(|id| {
            format!(
                "node {{\nring0_addr: 127.0.0.{id}\nring1_addr: 127.0.1.{id}\nname: n{id}\n\
                 nodeid: {id}\n}}\n"
            )
        })
        .collect();
    let links: String = [port, port + 1]
        .iter()
        .enumerate()
        .map(|(link, port)| format!("interface {{\nlinknumber: {link}\nmcastport: {port}\n}}\n"))
        .collect();
    let text = format!(
        "totem {{\nversion: 2\ncluster_name: my\ntoken: {token}\n{links}}}\nnodelist {{\n{nodes}}}\n\
         quorum {{\nprovider: corosync_votequorum\n}}\n"
    );
    corosync_conf::load(&text, "corosync.conf").unwrap()
}

struct Node {
    handle: Arc<Handle>,
    notices: Receiver<Notice>,
    /// Set to `true` to make the simulated controller hang.
    hangs: Arc<AtomicBool>,
}

fn keyring(key: u8) -> Keyring {
    Keyring::new("my", Cipher::default(), AuthKey::new(&[key; 64], "my").unwrap())
}

fn start(conf: &Conf, id: u32, life: u64, key: u8) -> Node {
    start_with(conf, id, life, key, false)
}

fn start_with(conf: &Conf, id: u32, life: u64, key: u8, hangs: bool) -> Node {
    let (tell, notices) = channel();
    let identity = Identity {
        node: NodeId(id),
        boot: BootId(id.into()),
        incarnation: Incarnation(life),
        seed: u64::from(id) * 77 + life,
        last_view: 0,
    };
    let keyring = keyring(key);
    let config =
        Config { identity, conf: conf.clone(), keyring, host_name: "host".into(), votes: None };
    let handle = Arc::new(spawn(config, move |notice| drop(tell.send(notice))).unwrap());
    // Report progress twice before a later hang. A controller that hangs in its first millisecond
    // counts as still starting, and heartbeats would continue for a minute.
    let mut rounds_before_hang: u32 = if hangs { 0 } else { 2 };
    let hangs = Arc::new(AtomicBool::new(hangs));
    // Simulate a controller loop that keeps running independently of the test.
    let (controlled, hung) = (Arc::downgrade(&handle), Arc::clone(&hangs));
    std::thread::spawn(move || {
        let (_never, pause) = channel::<()>();
        while let Some(handle) = controlled.upgrade() {
            if rounds_before_hang > 0 || !hung.load(Ordering::Relaxed) {
                rounds_before_hang = rounds_before_hang.saturating_sub(1);
                handle.alive();
            }
            drop(handle);
            let _passed = pause.recv_timeout(PAUSE);
        }
    });
    Node { handle, notices, hangs }
}

/// The timeout for all waits, long enough for a heavily loaded machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(120);
const PAUSE: Duration = Duration::from_millis(50);

impl Node {
    /// Waits for a notice that satisfies `test`, and panics on timeout.
    fn wait_for(&self, what: &str, mut test: impl FnMut(&Notice) -> bool) -> Notice {
        let end = Instant::now() + WAIT_TIMEOUT;
        while Instant::now() < end {
            match self.notices.recv_timeout(PAUSE) {
                Ok(notice) if test(&notice) => return notice,
                Ok(_) | Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        panic!("no {what}: {:?}", self.handle.snapshot());
    }

    fn wait_for_view(&self, members: usize) {
        self.wait_for(
            "view",
            |notice| matches!(notice, Notice::View(view) if view.members.len() == members),
        );
    }
}

#[test]
fn three_threads_form_a_view_and_one_leaves_in_order() {
    let conf = conf(3, port(0), 3000);
    let nodes: Vec<Node> = (1..=3).map(|id| start(&conf, id, 1, 1)).collect();
    for node in &nodes {
        node.wait_for_view(3);
    }
    let status = nodes[0].handle.snapshot();
    assert_eq!(status.members().count(), 3);
    assert!(status.quorum.quorate);
    assert_eq!(status.token_ms, 3000);
    assert_eq!(status.node(2).unwrap().contact, ContactState::Mutual);
    let silence = nodes[0].handle.silence().unwrap();
    assert!(Some(silence.view) == status.view && silence.all_ms < 3000, "{silence:?}");
    let first = nodes[0].handle.addresses(NodeId(2))[0];
    assert!(first.ip().is_loopback() && [port(0), port(0) + 1].contains(&first.port()));
    nodes[2].handle.leave();
    nodes[2].wait_for("end of the leave", |notice| *notice == Notice::Left);
    for node in &nodes[..2] {
        node.wait_for_view(2);
    }
}

#[test]
fn a_thread_that_ends_without_leaving_is_lost_after_the_token() {
    let conf = conf(2, port(1), 1000);
    let one = start(&conf, 1, 1, 1);
    let two = start(&conf, 2, 1, 1);
    one.wait_for_view(2);
    two.wait_for_view(2);
    drop(two);
    let lost = one.wait_for("loss", |notice| {
        matches!(notice, Notice::Peer { change: PeerChange::Lost { .. }, .. })
    });
    let Notice::Peer { change: PeerChange::Lost { silent_ms }, .. } = lost else {
        panic!("{lost:?}")
    };
    assert!(silent_ms >= 1_000, "{silent_ms}");
    one.wait_for_view(1);
    // Restart node 2's daemon without a reboot. It must join again.
    let two = start(&conf, 2, 2, 1);
    one.wait_for_view(2);
    two.wait_for_view(2);
}

#[test]
#[allow(clippy::disallowed_methods, reason = "the test polls the status of another thread")]
fn a_vote_of_the_quorum_device_ends_with_its_lease_even_if_the_client_is_silent() {
    use model::quorum_device::{DeviceAnswer, DeviceVote};
    // The addresses differ from those of the other test on this port.
    let text = format!(
        "totem {{\nversion: 2\ncluster_name: my\ninterface {{\nmcastport: {}\n}}\n}}\n\
         nodelist {{\nnode {{\nring0_addr: 127.0.2.1\nnodeid: 1\n}}\n\
         node {{\nring0_addr: 127.0.2.2\nnodeid: 2\n}}\n}}\n\
         quorum {{\ndevice {{\nmodel: net\nnet {{\nhost: q\n}}\n}}\n}}\n",
        port(0)
    );
    let one = start(&corosync_conf::load(&text, "corosync.conf").unwrap(), 1, 1, 1);
    let asked = one.wait_for("question", |notice| matches!(notice, Notice::AskDevice(_)));
    let Notice::AskDevice(question) = asked else { panic!("{asked:?}") };
    let grant = DeviceAnswer { view: question.view, vote: DeviceVote::Granted };
    let report = one.handle.device_answers().unwrap();
    for (lease, vote) in [(WAIT_TIMEOUT, DeviceVote::Granted), (PAUSE, DeviceVote::Unreachable)] {
        report(grant, Some(super::uptime() + lease));
        let end = Instant::now() + WAIT_TIMEOUT;
        while one.handle.snapshot().quorum.device.and_then(|device| device.vote) != Some(vote) {
            assert!(Instant::now() < end, "not {vote:?}: {:?}", one.handle.snapshot());
            std::thread::sleep(PAUSE);
        }
    }
}

#[test]
fn a_hung_controller_silences_its_node() {
    let conf = conf(2, port(2), 1000);
    let one = start(&conf, 1, 1, 1);
    let two = start(&conf, 2, 1, 1);
    one.wait_for_view(2);
    two.wait_for_view(2);
    two.hangs.store(true, Ordering::Relaxed);
    one.wait_for("loss", |notice| {
        matches!(notice, Notice::Peer { change: PeerChange::Lost { .. }, .. })
    });
    two.wait_for("word of it", |notice| {
        matches!(notice, Notice::Warning(Warning::ControllerHung { .. }))
    });
    two.hangs.store(false, Ordering::Relaxed);
    one.wait_for_view(2);
}

#[test]
fn a_controller_that_takes_long_to_begin_keeps_its_node_in_the_group() {
    let conf = conf(2, port(6), 1000);
    let one = start(&conf, 1, 1, 1);
    let two = start_with(&conf, 2, 1, 1, true);
    one.wait_for_view(2);
    let later = Instant::now() + Duration::from_millis(STUCK_MS + 2_000);
    while let Ok(notice) = one.notices.recv_timeout(later.saturating_duration_since(Instant::now()))
    {
        let is_loss = matches!(notice, Notice::Peer { change: PeerChange::Lost { .. }, .. });
        assert!(!is_loss, "{notice:?}");
    }
    two.hangs.store(false, Ordering::Relaxed);
    two.wait_for_view(2);
}

#[test]
fn a_key_mismatch_is_reported_and_reloading_the_key_fixes_it() {
    let conf = conf(2, port(3), 3000);
    let one = start(&conf, 1, 1, 1);
    let two = start(&conf, 2, 1, 2);
    let warned = one.wait_for("warning", |notice| matches!(notice, Notice::Warning(_)));
    let Notice::Warning(warning) = warned else { panic!("{warned:?}") };
    let is_wrong_key = |warning: &Warning| matches!(warning, Warning::Unreadable { node, why: crate::core::Unreadable::WrongKey, .. } if node == "n2");
    assert!(is_wrong_key(&warning), "{warning:?}");
    assert!(one.handle.warnings().iter().any(is_wrong_key));
    two.handle.set_keys(keyring(1), || {});
    one.wait_for_view(2);
    two.wait_for_view(2);
}

#[test]
fn a_second_link_without_an_interface_is_reported_and_the_first_still_works() {
    let mut document = conf(2, port(4), 3000).document;
    for node in document.section_mut("nodelist").sections_mut("node") {
        let id = node.get("nodeid").unwrap().to_owned();
        node.set("ring1_addr", format!("192.0.2.{id}"));
        if id == "1" {
            node.set("ring0_addr", "localhost");
        }
    }
    document.section_mut("totem").set("ip_version", "ipv4");
    let conf = Conf::from_document(document, "corosync.conf").unwrap();
    let one = start(&conf, 1, 1, 1);
    let two = start(&conf, 2, 1, 1);
    one.wait_for("trouble", |notice| {
        matches!(notice, Notice::Warning(Warning::LinkUnusable { reason: text })
            if text.starts_with("no interface of this machine has the address 192.0.2.1 "))
    });
    one.wait_for_view(2);
    let links = two.handle.snapshot().node(1).unwrap().links.clone();
    assert_eq!(links.iter().map(|link| link.up).collect::<Vec<_>>(), [true, false]);
    assert_eq!(links[0].address, "127.0.0.1", "of the family that the file wants");
    let shows_it = |wanted: bool| {
        let is_it = |warning: &Warning| matches!(warning, Warning::LinkUnusable { .. });
        let end = Instant::now() + WAIT_TIMEOUT;
        while one.handle.warnings().iter().any(is_it) != wanted {
            assert!(Instant::now() < end, "{:?}", one.handle.warnings());
            let _passed = one.notices.recv_timeout(PAUSE);
        }
    };
    shows_it(true);
    // Remove the link from the configuration again.
    let mut document = conf.document;
    for node in document.section_mut("nodelist").sections_mut("node") {
        node.remove("ring1_addr");
    }
    let conf = Conf::from_document(document, "corosync.conf").unwrap();
    one.handle.reload(conf.clone(), resolve(&conf));
    shows_it(false);
}

#[test]
fn a_start_without_any_usable_link_is_refused() {
    let conf = conf(2, port(5), 3000);
    let _one = start(&conf, 1, 1, 1);
    let (tell, _notices) = channel();
    let identity = Identity {
        node: NodeId(1),
        boot: BootId(1),
        incarnation: Incarnation(2),
        seed: 1,
        last_view: 0,
    };
    let keyring = keyring(1);
    let tell = move |notice| drop(tell.send(notice));
    let error =
        spawn(Config { identity, conf, keyring, host_name: "host".into(), votes: None }, tell)
            .unwrap_err()
            .to_string();
    let place = format!("UDP port {} on 127.0.0.1", port(5));
    assert!(error.contains(&place), "{error}");
    assert!(error.contains("is in use"), "{error}");
}

#[test]
fn a_node_without_peers_forgets_an_unlisted_sender_that_has_ended() {
    let one = start(&conf(1, port(7), 3000), 1, 1, 1);
    let two = start(&conf(2, port(7), 3000), 2, 1, 1);
    let unlisted = Warning::NotInNodelist { node: NodeId(2) };
    one.wait_for("warning", |notice| matches!(notice, Notice::Warning(one) if *one == unlisted));
    drop(two);
    let end = Instant::now() + WAIT_TIMEOUT;
    while one.handle.warnings().contains(&unlisted) {
        assert!(Instant::now() < end, "the warning has not expired");
        let _ignored = one.notices.recv_timeout(PAUSE);
    }
}

//! What the node daemon tells the daemon that watches disks: short texts on a socket of this host.

use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::{fs, io};

use exec::files::{self, Keeping};
use model::{Monotonic, Paths};
use nix::time::{ClockId, clock_gettime};

use crate::core::ClusterState;
use crate::layout::Message;

/// What the daemon notes for others on this host is gone with the boot.
const NOTE: Keeping = Keeping { mode: 0o644, ..Keeping::RUNTIME };

/// Returns the socket of the daemon that watches disks.
pub fn socket(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd.sock")
}

/// The file that is there while the other nodes rely on the end of this host.
fn guard_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-guard")
}

/// Notes on what the other nodes rely from now on; none: they no longer rely on the end of this host.
pub(crate) fn rely(paths: &Paths, guard: Option<Guard>) -> io::Result<()> {
    let file = guard_file(paths);
    let text = match guard {
        None => return fs::remove_file(file),
        Some(Guard::Disks) => String::new(),
        Some(Guard::Watchdog { seconds, delay_seconds: 0 }) => seconds.to_string(),
        Some(Guard::Watchdog { seconds, delay_seconds }) => format!("{seconds} {delay_seconds}"),
    };
    files::replace(&file, text.as_bytes(), NOTE)
}

/// Tells whether the other nodes relied on a former incarnation of the daemon in this boot.
pub(crate) fn is_relied_on(paths: &Paths) -> bool {
    guard_file(paths).exists()
}

/// The file that passes [`crate::core::Guard::last_proof`] on to the next incarnation of the daemon.
fn proof_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-proof")
}

/// Stores the last proof. If that fails, no older one stays behind.
pub(crate) fn store_proof(paths: &Paths, proof: Option<Monotonic>) {
    let file = proof_file(paths);
    if proof.is_none_or(|at| files::replace(&file, at.0.to_string().as_bytes(), NOTE).is_err()) {
        let _was_absent = fs::remove_file(file);
    }
}

/// Returns the last proof of the former incarnation of the daemon.
pub(crate) fn stored_proof(paths: &Paths) -> Option<Monotonic> {
    fs::read_to_string(proof_file(paths)).ok()?.parse().ok().map(Monotonic)
}

/// What the other nodes can rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Guard {
    /// The watchdog resets this host after so many seconds without its cluster. A host that switches itself
    /// off may take so much longer.
    Watchdog { seconds: u32, delay_seconds: u32 },
    /// This host ends when a disk says so. Without its cluster it may live on: its watchdog is fed as long as
    /// a disk can be read.
    Disks,
}

/// Returns how this host is guarded, if it is.
pub fn guard(paths: &Paths) -> Option<Guard> {
    let text = fs::read_to_string(guard_file(paths)).ok()?;
    let (seconds, delay) = text.split_once(' ').unwrap_or((&text, "0"));
    let watchdog = seconds.parse().ok().zip(delay.parse().ok());
    Some(watchdog.map_or(Guard::Disks, |(seconds, delay_seconds)| Guard::Watchdog {
        seconds,
        delay_seconds,
    }))
}

/// The file with the nodes that run, and obey no disk.
fn unguarded_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-unguarded")
}

/// Notes which nodes of the cluster have no daemon that would obey a message.
///
/// # Errors
/// The file cannot be written.
pub fn note_unguarded(paths: &Paths, nodes: &[String]) -> io::Result<()> {
    files::replace(&unguarded_file(paths), nodes.join("\n").as_bytes(), NOTE)
}

/// Refuses a message that would have no effect, and after which a node that runs on would count as off.
///
/// # Errors
/// The node is known to have no daemon.
pub fn check_guarded(paths: &Paths, node: &str, message: Message) -> Result<(), String> {
    let unguarded = fs::read_to_string(unguarded_file(paths)).unwrap_or_default();
    if message.ends_node() && unguarded.lines().any(|name| name.eq_ignore_ascii_case(node)) {
        return Err(format!(
            "{node} runs without an sbd daemon, so it would not obey '{message}'; start sbd there"
        ));
    }
    Ok(())
}

/// Returns the time since the host was booted, which is the same for all its processes. It goes on
/// while the host is suspended.
pub fn now() -> Monotonic {
    let Ok(time) = clock_gettime(ClockId::CLOCK_BOOTTIME) else { return Monotonic(0) };
    let (seconds, nanos) = (time.tv_sec(), time.tv_nsec());
    Monotonic(u64::try_from(seconds * 1_000 + nanos / 1_000_000).unwrap_or(0))
}

/// Tells the daemon that watches disks how this node is.
///
/// # Errors
/// It does not run, or does not read.
pub fn tell(paths: &Paths, state: &ClusterState) -> io::Result<()> {
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    socket.send_to(encode(now(), state).as_bytes(), self::socket(paths)).map(drop)
}

/// Tells the daemon that watches disks that nothing of the cluster runs here any more. True when it has
/// noted that, or there is none.
pub fn tell_left(paths: &Paths) -> bool {
    // one that is busy reads later what it was told before
    let is_full = tell(paths, &ClusterState::Left)
        .is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock);
    !is_full && !is_relied_on(paths)
}

fn encode(at: Monotonic, state: &ClusterState) -> String {
    let (word, why) = match state {
        ClusterState::Whole => ("whole", ""),
        ClusterState::Lost(why) => ("lost", why.as_str()),
        ClusterState::Left => ("left", ""),
        ClusterState::Condemned(why) => ("condemned", why.as_str()),
    };
    format!("{word} {} {why}", at.0)
}

pub(crate) fn decode(text: &str) -> Option<(Monotonic, ClusterState)> {
    let mut parts = text.splitn(3, ' ');
    let (word, at, why) = (parts.next()?, parts.next()?.parse().ok()?, parts.next()?.to_owned());
    let state = match word {
        "whole" => ClusterState::Whole,
        "lost" => ClusterState::Lost(why),
        "left" => ClusterState::Left,
        "condemned" => ClusterState::Condemned(why),
        _ => return None,
    };
    Some((Monotonic(at), state))
}

#[cfg(test)]
mod tests {
    use super::{Guard, check_guarded, decode, encode, guard, note_unguarded, rely};
    use crate::core::ClusterState;
    use crate::layout::Message;
    use model::{Monotonic, Paths};

    #[test]
    fn a_node_without_a_daemon_is_not_told_to_end() {
        let root = tempfile::tempdir().expect("a directory");
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).expect("made");
        let check = |node, message| check_guarded(&paths, node, message).is_ok();
        assert!(check("ser2", Message::Reset), "without a cluster nobody knows");
        note_unguarded(&paths, &["ser2".to_owned(), "ser3".to_owned()]).expect("noted");
        assert!(!check("SER2", Message::Reset) && !check("ser3", Message::Off));
        assert!(check("ser1", Message::Reset) && check("ser2", Message::Clear));
    }

    #[test]
    fn the_node_daemon_learns_how_this_host_is_guarded() {
        let root = tempfile::tempdir().expect("a directory");
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).expect("made");
        assert_eq!(guard(&paths), None);
        let watchdog = |delay_seconds| Guard::Watchdog { seconds: 7, delay_seconds };
        for noted in [Some(Guard::Disks), Some(watchdog(0)), Some(watchdog(3)), None] {
            rely(&paths, noted).expect("noted");
            assert_eq!(guard(&paths), noted);
        }
    }

    #[test]
    fn reports_are_read_as_they_were_meant() {
        let why = "no quorum since 5 s".to_owned();
        for state in [
            ClusterState::Whole,
            ClusterState::Left,
            ClusterState::Lost(why.clone()),
            ClusterState::Condemned(why),
        ] {
            assert_eq!(decode(&encode(Monotonic(7), &state)), Some((Monotonic(7), state)));
        }
        assert_eq!(decode("fine 7 "), None);
        assert_eq!(decode("whole soon "), None);
    }
}

//! Communication between the node daemon and the sbd daemon, through a local socket and files in
//! the runtime directory.

use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::{fs, io};

use exec::files::{self, FileOptions};
use model::{Monotonic, Paths};
use nix::time::{ClockId, clock_gettime};

use crate::core::ClusterState;
use crate::layout::Message;

/// The write options for sbd's state files, which are world-readable and do not survive a reboot.
const STATE_FILE_OPTIONS: FileOptions = FileOptions { mode: 0o644, ..FileOptions::RUNTIME };

/// The safety margin in the time within which a host is down. It covers a membership view that is
/// stale by a second, and up to a second of flushing disks before the reset.
const ALLOWANCE_MS: u64 = 2_500;

/// Returns the path of the sbd daemon's socket.
pub fn socket(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd.sock")
}

/// Returns the path of the guard file. The file exists as long as the other nodes rely on this host
/// to fence itself.
fn guard_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-guard")
}

/// Records how this host fences itself. `None` means that the other nodes no longer rely on this
/// host to fence itself.
pub(crate) fn record_protection(paths: &Paths, guard: Option<Protection>) -> io::Result<()> {
    let file = guard_file(paths);
    let text = match guard {
        None => return fs::remove_file(file),
        Some(Protection::Disks) => String::new(),
        Some(Protection::Watchdog { seconds, delay_seconds: 0 }) => seconds.to_string(),
        Some(Protection::Watchdog { seconds, delay_seconds }) => {
            format!("{seconds} {delay_seconds}")
        }
    };
    files::replace(&file, text.as_bytes(), STATE_FILE_OPTIONS)
}

/// Returns `true` if an sbd daemon has recorded since boot that the other nodes rely on this host
/// to fence itself.
pub(crate) fn is_relied_on(paths: &Paths) -> bool {
    guard_file(paths).exists()
}

/// Returns the path of the file that stores, across restarts of the sbd daemon, the last time at
/// which this node was known to be allowed to run.
fn proof_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-proof")
}

/// Stores the last time at which this node was known to be allowed to run. Removes the old value if
/// `proof` is `None` or the write fails.
pub(crate) fn store_proof(paths: &Paths, proof: Option<Monotonic>) {
    let file = proof_file(paths);
    if proof.is_none_or(|at| {
        files::replace(&file, at.0.to_string().as_bytes(), STATE_FILE_OPTIONS).is_err()
    }) {
        let _was_absent = fs::remove_file(file);
    }
}

/// Returns the time that `store_proof` saved before the daemon restarted.
pub(crate) fn stored_proof(paths: &Paths) -> Option<Monotonic> {
    fs::read_to_string(proof_file(paths)).ok()?.parse().ok().map(Monotonic)
}

/// The kind of self-fencing that the other nodes can rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// The watchdog resets this host `seconds` after it loses the cluster. If the host powers off
    /// instead, that may take `delay_seconds` longer.
    Watchdog { seconds: u32, delay_seconds: u32 },
    /// The host fences itself when it reads a fencing message from a disk. It may keep running
    /// without the cluster, because the watchdog is fed as long as a disk is readable.
    Disks,
}

impl Protection {
    /// Returns the watchdog's timeout, and the longest time from the loss of the cluster until the
    /// host is down. Returns `None` if the host may keep running.
    pub fn times_ms(self, token_ms: u64) -> Option<(u64, u64)> {
        let Self::Watchdog { seconds, delay_seconds } = self else { return None };
        let (watchdog_ms, delay_ms) =
            (u64::from(seconds) * 1_000, u64::from(delay_seconds) * 1_000);
        Some((watchdog_ms, watchdog_ms + delay_ms + 2 * token_ms + ALLOWANCE_MS))
    }
}

/// Returns the token that the result of [`Protection::times_ms`] allows for.
pub fn allowed_token_ms(watchdog_ms: u64, ends_after_ms: u64) -> u64 {
    ends_after_ms.saturating_sub(watchdog_ms + ALLOWANCE_MS) / 2
}

/// Returns how this host fences itself, or `None` if sbd does not protect it.
pub fn guard(paths: &Paths) -> Option<Protection> {
    let text = fs::read_to_string(guard_file(paths)).ok()?;
    let (seconds, delay) = text.split_once(' ').unwrap_or((&text, "0"));
    let watchdog = seconds.parse().ok().zip(delay.parse().ok());
    Some(watchdog.map_or(Protection::Disks, |(seconds, delay_seconds)| Protection::Watchdog {
        seconds,
        delay_seconds,
    }))
}

/// Returns the path of the file that lists the nodes that are running but do not watch any sbd
/// disk.
fn unguarded_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("sbd-unguarded")
}

/// Records the cluster nodes that run no sbd daemon and would ignore a fencing message.
///
/// # Errors
/// Returns an error if the file cannot be written.
pub fn note_unguarded(paths: &Paths, nodes: &[String]) -> io::Result<()> {
    files::replace(&unguarded_file(paths), nodes.join("\n").as_bytes(), STATE_FILE_OPTIONS)
}

/// A node that would not obey a fencing message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{node} runs without an sbd daemon, so it would not obey '{message}'; start sbd there")]
pub struct Unguarded {
    pub node: String,
    pub message: Message,
}

/// Checks that `node` would obey a fencing message. Otherwise the node would be considered fenced
/// while it keeps running.
///
/// # Errors
/// Returns an error if the node is known to run no sbd daemon.
pub fn check_guarded(paths: &Paths, node: &str, message: Message) -> Result<(), Unguarded> {
    let unguarded = fs::read_to_string(unguarded_file(paths)).unwrap_or_default();
    if message.ends_node() && unguarded.lines().any(|name| name.eq_ignore_ascii_case(node)) {
        return Err(Unguarded { node: node.to_owned(), message });
    }
    Ok(())
}

/// Returns the time since boot, including time spent suspended. All processes on the host share
/// this clock.
pub fn now() -> Monotonic {
    let Ok(time) = clock_gettime(ClockId::CLOCK_BOOTTIME) else { return Monotonic(0) };
    let (seconds, nanos) = (time.tv_sec(), time.tv_nsec());
    Monotonic(u64::try_from(seconds * 1_000 + nanos / 1_000_000).unwrap_or(0))
}

/// Sends this node's cluster state to the sbd daemon.
///
/// # Errors
/// Returns an error if the daemon is not running or its socket buffer is full.
pub fn send_state(paths: &Paths, state: &ClusterState) -> io::Result<()> {
    send_state_at(paths, now(), state)
}

/// Sends the cluster state that this node had at the time `at`. See [`send_state`].
pub fn send_state_at(paths: &Paths, at: Monotonic, state: &ClusterState) -> io::Result<()> {
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    socket.send_to(encode(at, state).as_bytes(), self::socket(paths)).map(drop)
}

/// Notifies the sbd daemon that this node has left the cluster. Returns `true` if the daemon has
/// recorded that, or if there is no daemon.
pub fn send_left(paths: &Paths) -> bool {
    // Treat a full socket buffer as not yet recorded, because the daemon still has to read older
    // reports.
    let is_full = send_state(paths, &ClusterState::Left)
        .is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock);
    !is_full && !is_relied_on(paths)
}

fn encode(at: Monotonic, state: &ClusterState) -> String {
    let (word, why) = match state {
        ClusterState::Healthy => ("whole", ""),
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
        "whole" => ClusterState::Healthy,
        "lost" => ClusterState::Lost(why),
        "left" => ClusterState::Left,
        "condemned" => ClusterState::Condemned(why),
        _ => return None,
    };
    Some((Monotonic(at), state))
}

#[cfg(test)]
mod tests {
    use super::{
        Protection, check_guarded, decode, encode, guard, note_unguarded, record_protection,
    };
    use crate::core::ClusterState;
    use crate::layout::Message;
    use model::{Monotonic, Paths};

    #[test]
    fn a_reset_message_to_a_node_without_sbd_is_refused() {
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
        let watchdog = |delay_seconds| Protection::Watchdog { seconds: 7, delay_seconds };
        for noted in [Some(Protection::Disks), Some(watchdog(0)), Some(watchdog(3)), None] {
            record_protection(&paths, noted).expect("noted");
            assert_eq!(guard(&paths), noted);
        }
    }

    #[test]
    fn reports_survive_a_round_trip() {
        let why = "no quorum since 5 s".to_owned();
        for state in [
            ClusterState::Healthy,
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

//! Reports a daemon's state to its supervisor with systemd's `sd_notify` protocol.
//!
//! systemd and pcsd set `NOTIFY_SOCKET` for the daemons that they start. A daemon calls [`ready`]
//! once it is running, [`status`] to report progress, and [`failed`] just before it exits with an
//! error. `pcs cluster start` shows the failure message to the user. Without a supervisor, these
//! functions do nothing.

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// The variable that names the supervisor's datagram socket.
pub const SOCKET_VARIABLE: &str = "NOTIFY_SOCKET";

/// Reports that the daemon has started, with a one-line status.
pub fn ready(status: &str) {
    send(&format!("READY=1\nSTATUS={}\n", one_line(status)));
}

/// Reports a one-line status.
pub fn status(status: &str) {
    send(&format!("STATUS={}\n", one_line(status)));
}

/// Reports the reason for a fatal error. Call this once, then exit with a non-zero status.
pub fn failed(reason: &str) {
    send(&format!("STATUS={}\nX_SYSTOLE_FAILED=1\n", one_line(reason)));
}

/// Reports that the daemon is stopping on purpose, so that the supervisor does not restart it.
pub fn stopping(status: &str) {
    send(&format!("STOPPING=1\nSTATUS={}\n", one_line(status)));
}

/// Replaces newlines, because the protocol uses them to separate assignments.
fn one_line(text: &str) -> String {
    text.trim().replace('\n', "; ")
}

/// Sends one datagram to the supervisor. Delivery is best-effort, so a missing supervisor is not an
/// error.
fn send(message: &str) {
    let Some(name) = std::env::var_os(SOCKET_VARIABLE).filter(|name| !name.is_empty()) else {
        return;
    };
    let bytes = std::os::unix::ffi::OsStrExt::as_bytes(name.as_os_str());
    let address = match bytes.strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(&name),
    };
    let sent = address.and_then(|address| {
        let socket = UnixDatagram::unbound()?;
        // A supervisor that does not read must not block the daemon.
        socket.set_nonblocking(true)?;
        socket.send_to_addr(message.as_bytes(), &address)
    });
    if let Err(error) = sent {
        tracing::debug!(%error, "cannot notify the supervisor");
    }
}

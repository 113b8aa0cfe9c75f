//! Log sinks for the systemd journal, stderr and syslog.

use std::io::{self, Write as _};
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tracing::Level;

use super::queue::Sink;

/// The syslog facility `daemon`, which Pacemaker and corosync also use (RFC 5424, 6.2.1).
const FACILITY: u8 = 3;

/// Returns the syslog severity of a level.
fn severity(level: Level) -> u8 {
    match level {
        Level::ERROR => 3,
        Level::WARN => 4,
        Level::INFO => 6,
        Level::DEBUG | Level::TRACE => 7,
    }
}

/// Returns `true` if stderr is connected to the journal. `variable` is the value of
/// `JOURNAL_STREAM`, see systemd.exec(5).
pub(super) fn journal_reads_stderr(variable: Option<&str>) -> bool {
    let Ok(stderr) = nix::sys::stat::fstat(io::stderr()) else { return false };
    variable == Some(&format!("{}:{}", stderr.st_dev, stderr.st_ino))
}

/// A sink that writes to the systemd journal. It prefixes each line with its log level, as
/// described in sd-daemon(3).
#[derive(Debug)]
pub(super) struct Journal;

impl Sink for Journal {
    fn write(&mut self, level: Level, lines: &[u8]) -> io::Result<()> {
        let mut marked = format!("<{}>", severity(level)).into_bytes();
        marked.extend_from_slice(lines);
        io::stderr().write_all(&marked)
    }
}

/// A sink that writes lines to stderr unchanged.
#[derive(Debug)]
pub(super) struct Stderr;

impl Sink for Stderr {
    fn write(&mut self, _level: Level, lines: &[u8]) -> io::Result<()> {
        io::stderr().write_all(lines)
    }
}

/// A syslog daemon's socket (`/dev/log`).
#[derive(Debug)]
pub(super) struct Syslog {
    socket: UnixDatagram,
    path: PathBuf,
    name: &'static str,
    zone: TimeZone,
}

impl Syslog {
    pub(super) fn new(path: PathBuf, name: &'static str) -> io::Result<Self> {
        let socket = UnixDatagram::unbound()?;
        Ok(Self { socket, path, name, zone: crate::local_zone() })
    }
}

impl Sink for Syslog {
    fn write(&mut self, level: Level, lines: &[u8]) -> io::Result<()> {
        let priority = FACILITY * 8 + severity(level);
        let time = Timestamp::now().to_zoned_datetime(self.zone.clone()).strftime("%b %e %H:%M:%S");
        let (name, process) = (self.name, std::process::id());
        let mut message = format!("<{priority}>{time} {name}[{process}]: ").into_bytes();
        message.extend_from_slice(lines.trim_ascii_end());
        self.socket.send_to(&message, &self.path).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_reaches_syslog_with_its_priority_and_sender() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("log");
        let daemon = UnixDatagram::bind(&path).unwrap();
        let mut syslog = Syslog::new(path, "systole-node").unwrap();
        syslog.write(Level::WARN, b"ser2 is lost\n").unwrap();
        let mut buffer = [0; 200];
        let length = daemon.recv(&mut buffer).unwrap();
        let text = String::from_utf8_lossy(&buffer[..length]).into_owned();
        let sender = format!(" systole-node[{}]: ser2 is lost", std::process::id());
        assert!(text.starts_with("<28>") && text.ends_with(&sender), "{text}");
        drop(daemon);
        syslog.write(Level::INFO, b"nobody listens\n").unwrap_err();
    }
}

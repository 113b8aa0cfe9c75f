//! A client outside the hosts that inserts rows, and remembers which ones were acknowledged.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};

use crate::kernels::{COMMAND_TIMEOUT, failure};
use lab::LabError;
use lab::console::pause;

/// The pause before a new connection.
const RECONNECT_PAUSE: Duration = Duration::from_millis(500);

/// The connection to the primary. It ends if the address moves away without a reset.
const SERVER: &str = "host=172.25.0.100 user=postgres connect_timeout=60 keepalives_idle=2 \
                      keepalives_interval=2 tcp_user_timeout=20000";

/// The input of `psql` that inserts rows until an error. After each commit it prints the ID, the
/// server's host, and the timeline, which each promotion raises.
const INSERT: &str = r"insert into kept values (gen_random_uuid()) returning id,
    rtrim(pg_read_file('/etc/hostname'), E'\n'), left(pg_walfile_name(pg_current_wal_lsn()), 8)
    \watch 0.25
";

/// A row that the database has acknowledged.
#[derive(Debug)]
struct Row {
    id: String,
    /// The host and the timeline of the server, as `HOST|TIMELINE`.
    primary: String,
    time: Instant,
}

/// The client. It ends when it is dropped.
#[derive(Debug)]
pub(super) struct Writer {
    system: PathBuf,
    rows: Receiver<Row>,
    acknowledged: Vec<Row>,
}

/// The client's view of the time between two checks.
#[derive(Debug)]
pub(super) struct Period {
    pub(super) rows: usize,
    /// The host of each primary, in order.
    pub(super) primaries: Vec<String>,
    pub(super) longest_pause: Duration,
}

/// Returns the arguments of `chroot` that run the `psql` of the hosts' system.
fn psql(system: &Path) -> Vec<&OsStr> {
    let words = ["/usr/lib/postgresql/15/bin/psql", SERVER, "-XAtq"].map(OsStr::new);
    [&[system.as_os_str()], &words[..]].concat()
}

/// Inserts rows over one connection until it fails. Breaks if nobody receives the rows.
fn write_rows(system: &Path, rows: &Sender<Row>) -> io::Result<ControlFlow<()>> {
    let mut command = Command::new("chroot");
    command.args(psql(system)).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut client = command.spawn()?;
    if let Some(mut input) = client.stdin.take() {
        // The write fails only if `psql` has ended, and then there is no output.
        let _sent = input.write_all(INSERT.as_bytes());
    }
    let lines = client.stdout.take().into_iter().flat_map(|output| BufReader::new(output).lines());
    let sent = lines.map_while(Result::ok).try_for_each(|line| {
        let Some((id, primary)) = line.split_once('|') else { return Ok(()) };
        rows.send(Row { id: id.to_owned(), primary: primary.to_owned(), time: Instant::now() })
    });
    client.kill()?;
    client.wait()?;
    Ok(if sent.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
}

impl Writer {
    /// Starts to write, and waits for the first row.
    pub(super) fn start(system: &Path) -> Result<Self, LabError> {
        let (sender, rows) = mpsc::channel();
        let root = system.to_owned();
        std::thread::spawn(move || {
            while write_rows(&root, &sender).is_ok_and(|flow| flow.is_continue()) {
                pause(RECONNECT_PAUSE);
            }
        });
        let mut writer = Self { system: system.to_owned(), rows, acknowledged: Vec::new() };
        writer.await_row()?;
        Ok(writer)
    }

    fn await_row(&mut self) -> Result<(), LabError> {
        self.acknowledged.extend(self.rows.try_iter());
        let row = self.rows.recv_timeout(COMMAND_TIMEOUT);
        self.acknowledged.push(row.map_err(|_| failure("the database accepts no rows"))?);
        Ok(())
    }

    /// Checks that the database accepts a new row and has all acknowledged ones. Returns the period
    /// since the last check.
    pub(super) fn check(&mut self) -> Result<Period, LabError> {
        let first = self.acknowledged.len() - 1;
        self.await_row()?;
        let mut select = psql(&self.system);
        select.extend(["-c", "select id from kept"].map(OsStr::new));
        let stored = lab::hosts::run("chroot", &select)?;
        let stored: BTreeSet<&str> = stored.lines().collect();
        let ids = self.acknowledged.iter().map(|row| row.id.as_str());
        let lost: Vec<&str> = ids.filter(|id| !stored.contains(id)).collect();
        if !lost.is_empty() {
            return Err(failure(format!("acknowledged rows are lost: {lost:?}")));
        }
        let rows = &self.acknowledged[first..];
        let terms = rows.chunk_by(|one, next| one.primary == next.primary);
        let host = |rows: &[Row]| rows[0].primary.split('|').next().unwrap_or_default().to_owned();
        let pauses = rows.array_windows().map(|[one, next]| next.time - one.time);
        Ok(Period {
            rows: rows.len(),
            primaries: terms.map(host).collect(),
            longest_pause: pauses.max().unwrap_or_default(),
        })
    }
}

//! Prints the cluster's events during the demo, without duplicates and with the time since the
//! fault.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, IsTerminal as _};
use std::process::{Child, Stdio};
use std::sync::mpsc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::cluster::Cluster;
use crate::console::out;
use crate::error::LabError;

/// The time within which identical events from different nodes count as one.
const DEDUP_WINDOW: Duration = Duration::from_secs(1);

/// Follows the cluster events of all nodes except the one on which the demo will inject its fault.
pub(crate) struct Watchers {
    children: Mutex<Vec<Child>>,
    state: Arc<Mutex<WatchState>>,
}

#[derive(Default)]
struct WatchState {
    began: Option<Instant>,
    /// The time at which each event text was last received.
    last_seen: BTreeMap<String, Instant>,
    stopped: bool,
}

impl Watchers {
    pub(crate) fn start(cluster: &Cluster, holder: usize) -> Result<Self, LabError> {
        let state = Arc::new(Mutex::new(WatchState::default()));
        let mut children = Vec::new();
        let (sender, lines) = mpsc::channel::<(Instant, String, String)>();
        for (number, host) in cluster.lab.hosts().iter().enumerate() {
            if number == holder {
                continue;
            }
            let mut child = cluster
                .command(number, "exec systole events")?
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()
                .map_err(|source| LabError::Io { what: "follow events".to_owned(), source })?;
            let (Some(stdout), name) = (child.stdout.take(), host.name().to_owned()) else {
                continue;
            };
            let sender = sender.clone();
            std::thread::spawn(move || {
                for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                    if sender.send((Instant::now(), name.clone(), line)).is_err() {
                        return;
                    }
                }
            });
            children.push(child);
        }
        let shared = Arc::clone(&state);
        std::thread::spawn(move || {
            for (at, host, line) in lines {
                let mut state = shared.lock().unwrap_or_else(PoisonError::into_inner);
                state.line(at, &host, &line);
            }
        });
        Ok(Self { children: Mutex::new(children), state })
    }

    /// Starts printing events, with times relative to `at`.
    pub(crate) fn begin(&self, at: Instant) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).began = Some(at);
    }

    /// Prints a line in the demo's event list for something that is not a cluster event, such as
    /// the client getting an answer.
    pub(crate) fn note(&self, at: Instant, host: &str, text: &str) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).print(at, host, text);
    }

    /// Stops printing events and kills the processes that follow them.
    pub(crate) fn stop(&self) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).stopped = true;
        for child in self.children.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            // The process may already have exited with its host.
            let _gone = child.kill();
            let _reaped = child.wait();
        }
    }
}

impl Drop for Watchers {
    fn drop(&mut self) {
        self.stop();
    }
}

impl WatchState {
    fn line(&mut self, at: Instant, host: &str, line: &str) {
        let Ok(event) = serde_json::from_str::<serde_json::Value>(line) else { return };
        let text = event.get("text").and_then(serde_json::Value::as_str).unwrap_or_default();
        let before = self.last_seen.insert(text.to_owned(), at);
        if before.is_none_or(|before| at.saturating_duration_since(before) > DEDUP_WINDOW) {
            self.print(at, host, text);
        }
    }

    fn print(&self, at: Instant, host: &str, text: &str) {
        let Some(began) = self.began.filter(|_| !self.stopped) else { return };
        let since = at.saturating_duration_since(began).as_secs_f64();
        let (bold, plain) =
            if std::io::stdout().is_terminal() { ("\x1b[1m", "\x1b[0m") } else { ("", "") };
        out(&format!("  {bold}+{since:6.3} s{plain}  {host:<7} {text}"));
    }
}

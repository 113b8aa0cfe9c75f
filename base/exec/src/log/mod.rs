//! The logging setup of all daemons. Logging never blocks or terminates a daemon: each sink has its
//! own thread, and lines that cannot be written are counted and dropped.

mod file;
mod line;
mod queue;
mod system;
mod time;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use model::Paths;
use tracing::level_filters::LevelFilter;
use tracing::{Level, Metadata};
use tracing_subscriber::filter::{EnvFilter, filter_fn};
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::{Layer, SubscriberExt as _};
use tracing_subscriber::util::SubscriberInitExt as _;

pub use file::{open, with_rotated};

use crate::files::{FileOptions, Owner};
use crate::pacemaker::Settings;
use line::LineFormat;
use queue::Queue;
use time::LocalTime;

/// The environment variable that holds a `tracing` filter, such as `debug` or
/// `info,membership=debug`.
const FILTER_VARIABLE: &str = "SYSTOLE_LOG";

/// The environment variable that systemd sets if a service's output is connected to the journal.
const JOURNAL_VARIABLE: &str = "JOURNAL_STREAM";

/// The log target for links, membership and quorum, which corresponds to corosync's log.
pub const MEMBERSHIP: &str = "membership";

/// The log target for lines that go only to the system log, because another daemon already writes
/// them to the shared log file.
pub const SYSTEM_ONLY: &str = "system_only";

/// The crates for which debug logging can be enabled. Third-party libraries stay at the info level.
const OWN_CRATES: [&str; 9] =
    ["node", "lrmd", "pcsd", "membership", "crmd", "exec", "agents", "director", "dlm"];

/// The maximum time that an exiting daemon waits for each log sink to be flushed.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// The logging configuration of a daemon.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The daemon's name in the system log.
    pub name: &'static str,
    /// The log file, if any.
    pub file: Option<PathBuf>,
    /// The owner and permissions of the log file.
    pub file_options: FileOptions,
    /// `true` to log to stderr as well, unless stderr is the log file or the journal.
    pub to_stderr: bool,
    /// The least severe level that is sent to the system log, or `None` to send nothing.
    pub to_system: Option<Level>,
    /// The syslog socket, used if stderr is not connected to the journal.
    pub syslog: PathBuf,
    /// `true` to enable debug logging.
    pub debug: bool,
    /// The logging options for links, membership and quorum.
    pub membership: Membership,
}

/// The logging options for messages about links, membership and quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// An additional log file for these messages.
    pub file: Option<PathBuf>,
    /// `true` if the lines in `file` have timestamps.
    pub timestamps: bool,
    /// `true` if these messages are also sent to the system log.
    pub to_system: bool,
    /// `true` to enable debug logging for membership.
    pub debug: bool,
}

impl Setup {
    /// Returns the setup for the log file that the cluster daemons share. `aliases` are the names
    /// of the Pacemaker daemons that this daemon replaces.
    pub fn shared(
        name: &'static str,
        aliases: &[&str],
        settings: &Settings,
        paths: &Paths,
    ) -> Self {
        Self {
            name,
            file: settings.log_file.clone(),
            file_options: FileOptions {
                mode: settings.log_mode,
                owner: Owner::Cluster,
                synced: false,
            },
            to_stderr: true,
            to_system: settings.to_system,
            syslog: paths.syslog(),
            debug: settings.debug(aliases),
            membership: Membership::default(),
        }
    }
}

impl Default for Membership {
    fn default() -> Self {
        Self { file: None, timestamps: true, to_system: true, debug: false }
    }
}

/// The queue and display name of each log sink.
static SINKS: Mutex<Vec<(String, Queue)>> = Mutex::new(Vec::new());

/// A guard that flushes the log when dropped.
#[derive(Debug)]
#[must_use = "the last lines are written when this is dropped"]
pub struct Log {
    flush_timeout: Duration,
}

impl Log {
    /// Flushes the log, and waits at most `timeout` for each sink.
    pub fn end_within(mut self, timeout: Duration) {
        self.flush_timeout = timeout;
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        for (_, queue) in &*sinks() {
            queue.flush(self.flush_timeout);
        }
    }
}

fn sinks() -> std::sync::MutexGuard<'static, Vec<(String, Queue)>> {
    SINKS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A log sink that cannot be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SinkError {
    pub name: String,
    /// The error of the last write.
    pub error: String,
}

/// Returns the log sinks that currently cannot be written.
pub fn sink_errors() -> Vec<SinkError> {
    let failed = |(name, queue): &(String, Queue)| {
        Some(SinkError { name: name.clone(), error: queue.last_error()? })
    };
    sinks().iter().filter_map(failed).collect()
}

/// Starts logging. Problems with a sink or a setting are logged to the remaining sinks.
pub fn start(setup: &Setup) -> Log {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let (filter, warning) = filter(setup, variable(FILTER_VARIABLE).as_deref());
    let mut warnings = Vec::from_iter(warning);

    let journal = system::journal_reads_stderr(variable(JOURNAL_VARIABLE).as_deref());
    let main = main_route(setup, journal, &mut warnings);
    let time = LocalTime(crate::zone::local_zone());
    let daemon = setup.name.trim_start_matches("systole-");
    let main = tracing_subscriber::fmt::layer()
        .with_ansi(false)
        .event_format(LineFormat { time: time.clone(), daemon })
        .with_writer(main)
        .with_filter(filter_fn(|line| line.target() != SYSTEM_ONLY));

    let system = system_route(setup, journal, &mut warnings);
    let level = setup.to_system.map_or(LevelFilter::OFF, LevelFilter::from_level);
    let with_membership = setup.membership.to_system;
    let wanted = move |line: &Metadata<'_>| {
        *line.level() <= level && (with_membership || !is_of_membership(line))
    };
    let system = tracing_subscriber::fmt::layer()
        .with_ansi(false)
        .without_time()
        .with_level(false)
        .with_target(false)
        .with_writer(system)
        .with_filter(filter_fn(wanted));

    let apart = membership_route(setup, &mut warnings);
    let apart =
        tracing_subscriber::fmt::layer().with_ansi(false).with_target(false).with_writer(apart);
    let apart = if setup.membership.timestamps {
        apart.with_timer(time).boxed()
    } else {
        apart.without_time().boxed()
    };
    let apart = apart.with_filter(filter_fn(is_of_membership));

    let all = tracing_subscriber::registry().with(filter).with(main).with(system).with(apart);
    if all.try_init().is_err() {
        tracing::debug!("logging is already set up");
    }
    // Log panics through the log queues, because the default panic hook writes to stderr, which may
    // block.
    std::panic::set_hook(Box::new(|panic| {
        let trace = std::backtrace::Backtrace::capture();
        tracing::error!("{panic}\n{trace}");
    }));
    for warning in warnings {
        tracing::warn!("{warning}");
    }
    Log { flush_timeout: FLUSH_TIMEOUT }
}

/// Opens the log file and stderr. `journal` is `true` if the journal reads stderr.
fn main_route(setup: &Setup, journal: bool, warnings: &mut Vec<String>) -> Route {
    let is_log = |file: &PathBuf| file::is_stderr(file);
    let mut main = Route::default();
    // Decide whether to copy lines to stderr. This is done before the log file is opened, so that
    // file may not exist yet, and stderr may not be a file.
    let echoes = setup.to_stderr && !journal && !setup.file.as_ref().is_some_and(is_log);
    if let Some(path) = &setup.file {
        let file = file::LogFile::new(path.clone(), setup.file_options);
        main.add(Some(path), "log", file, warnings);
    }
    if echoes {
        main.add(None, "log to stderr", system::Stderr, warnings);
    }
    main
}

/// Opens the journal if it reads stderr, and otherwise syslog.
fn system_route(setup: &Setup, journal: bool, warnings: &mut Vec<String>) -> Route {
    let mut system = Route::default();
    if journal {
        system.add(None, "log to journal", system::Journal, warnings);
    } else if setup.to_system.is_some() && setup.syslog.exists() {
        match system::Syslog::new(setup.syslog.clone(), setup.name) {
            Ok(syslog) => system.add(None, "log to syslog", syslog, warnings),
            Err(error) => warnings.push(format!("cannot open a socket for syslog: {error}")),
        }
    }
    system
}

/// Opens the separate file for the lines about membership, if there is one.
fn membership_route(setup: &Setup, warnings: &mut Vec<String>) -> Route {
    let mut apart = Route::default();
    let file = setup.membership.file.as_ref().filter(|file| Some(*file) != setup.file.as_ref());
    if let Some(path) = file {
        let file = file::LogFile::new(path.clone(), setup.file_options);
        apart.add(Some(path), "membership log", file, warnings);
    }
    apart
}

fn is_of_membership(line: &Metadata<'_>) -> bool {
    line.target().split("::").next() == Some(MEMBERSHIP)
}

/// Returns the log filter, and a warning if `wanted` is not a valid filter.
fn filter(setup: &Setup, wanted: Option<&str>) -> (EnvFilter, Option<String>) {
    let mut directives = vec!["info".to_owned()];
    let detailed = OWN_CRATES
        .iter()
        .filter(|part| setup.debug || (setup.membership.debug && **part == MEMBERSHIP));
    directives.extend(detailed.map(|part| format!("{part}=debug")));
    let usual = || EnvFilter::new(directives.join(","));
    match wanted.map(EnvFilter::try_new) {
        None => (usual(), None),
        Some(Ok(filter)) => (filter, None),
        Some(Err(error)) => {
            let wanted = wanted.unwrap_or_default();
            let text = format!(
                "{FILTER_VARIABLE}={wanted} is not a valid log filter ({error}); try 'debug'"
            );
            (usual(), Some(text))
        }
    }
}

/// A writer that sends each line to several sinks.
#[derive(Clone, Debug, Default)]
struct Route(Vec<Queue>);

impl Route {
    fn add(
        &mut self,
        path: Option<&Path>,
        thread: &str,
        sink: impl queue::Sink,
        warnings: &mut Vec<String>,
    ) {
        match Queue::to(thread, sink) {
            Ok(queue) => {
                if let Some(path) = path {
                    sinks().push((path.display().to_string(), queue.clone()));
                } else {
                    sinks().push((thread.trim_start_matches("log to ").to_owned(), queue.clone()));
                }
                self.0.push(queue);
            }
            Err(error) => warnings.push(format!("cannot start the {thread}: {error}")),
        }
    }
}

impl<'a> MakeWriter<'a> for Route {
    type Writer = Line<'a>;

    fn make_writer(&'a self) -> Line<'a> {
        Line { route: self, level: Level::INFO }
    }

    fn make_writer_for(&'a self, line: &Metadata<'_>) -> Line<'a> {
        Line { route: self, level: *line.level() }
    }
}

struct Line<'a> {
    route: &'a Route,
    level: Level,
}

impl io::Write for Line<'_> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let shared: Arc<[u8]> = line.into();
        for queue in &self.route.0 {
            queue.push(self.level, Arc::clone(&shared));
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

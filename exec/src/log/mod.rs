//! One set-up of logging for all daemons. Nothing about a log can hold a daemon up or end it: each
//! place that lines go to has a thread of its own, and what cannot be written is counted.

mod file;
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

pub use file::{open, with_former};

use crate::files::{Keeping, Owner};
use crate::pacemaker::Settings;
use queue::Queue;
use time::LocalTime;

/// What is logged, in the form of tracing's filters (`debug`, `info,membership=debug`).
const FILTER_VARIABLE: &str = "SYSTOLE_LOG";

/// Set by systemd for whose output it reads.
const JOURNAL_VARIABLE: &str = "JOURNAL_STREAM";

/// Lines about links, members and quorum have this target, or one below it: what corosync would
/// have to say.
pub const MEMBERSHIP: &str = "membership";

/// Where a program's own lines come from; libraries are not asked for details.
const OURS: [&str; 8] =
    ["node", "lrmd", "pcsd", "membership", "crmd", "exec", "agents", "director"];

/// How long the end of a daemon waits for what it said last.
const LAST_LINES_PATIENCE: Duration = Duration::from_secs(1);

/// What a daemon logs, and where.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Its name in the system's log.
    pub name: &'static str,
    /// Its file; none for no file.
    pub file: Option<PathBuf>,
    /// Who may read the file.
    pub keeping: Keeping,
    /// Whether stderr gets the lines, too, when it is something else than the file or the journal.
    pub to_stderr: bool,
    /// What the system's log gets: this level and worse ones; none for nothing.
    pub to_system: Option<Level>,
    /// The socket of the system's log where systemd does not read stderr.
    pub syslog: PathBuf,
    /// Log details.
    pub debug: bool,
    /// What is said of links, members and quorum.
    pub membership: Membership,
}

/// Where lines about links, members and quorum go besides the daemon's own log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// A file of their own.
    pub file: Option<PathBuf>,
    /// Whether its lines have a time.
    pub timestamps: bool,
    /// Whether the system's log gets them.
    pub to_system: bool,
    /// Log their details.
    pub debug: bool,
}

impl Setup {
    /// The log that the cluster's daemons share. `aliases` are what Pacemaker calls the daemons
    /// whose work this one does.
    pub fn shared(
        name: &'static str,
        aliases: &[&str],
        settings: &Settings,
        paths: &Paths,
    ) -> Self {
        Self {
            name,
            file: settings.log_file.clone(),
            keeping: Keeping { mode: settings.log_mode, owner: Owner::Cluster, synced: false },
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

/// The places that lines go to, each with its name for people.
static PLACES: Mutex<Vec<(String, Queue)>> = Mutex::new(Vec::new());

/// Held by a daemon for as long as it logs; at the end its last words are written.
#[derive(Debug)]
#[must_use = "the last lines are written when this is dropped"]
pub struct Log(());

impl Drop for Log {
    fn drop(&mut self) {
        for (_, queue) in &*places() {
            queue.flush(LAST_LINES_PATIENCE);
        }
    }
}

fn places() -> std::sync::MutexGuard<'static, Vec<(String, Queue)>> {
    PLACES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns what keeps lines from being written now, a sentence for each place.
pub fn troubles() -> Vec<String> {
    let trouble = |(name, queue): &(String, Queue)| {
        let why = queue.trouble()?;
        Some(format!("nothing can be logged in {name} ({why}): what happens now is not recorded"))
    };
    places().iter().filter_map(trouble).collect()
}

/// Begins to log. What is wrong with a place or a setting is said in the others.
pub fn start(setup: &Setup) -> Log {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let (filter, complaint) = filter(setup, variable(FILTER_VARIABLE).as_deref());
    let mut complaints = Vec::from_iter(complaint);

    let journal = system::journal_reads_stderr(variable(JOURNAL_VARIABLE).as_deref());
    let is_log = |file: &PathBuf| file::is_stderr(file);
    let mut main = Route::default();
    // before the file is opened: it may not be there yet, and stderr no file at all
    let echoes = setup.to_stderr && !journal && !setup.file.as_ref().is_some_and(is_log);
    if let Some(path) = &setup.file {
        let file = file::LogFile::new(path.clone(), setup.keeping);
        main.add(Some(path), "log", file, &mut complaints);
    }
    if echoes {
        main.add(None, "log to stderr", system::Stderr, &mut complaints);
    }
    let time = LocalTime(crate::zone::local_zone());
    let main = tracing_subscriber::fmt::layer()
        .with_ansi(false)
        .with_timer(time.clone())
        .with_writer(main);

    let mut system = Route::default();
    if journal {
        system.add(None, "log to journal", system::Journal, &mut complaints);
    } else if setup.to_system.is_some() && setup.syslog.exists() {
        match system::Syslog::new(setup.syslog.clone(), setup.name) {
            Ok(syslog) => system.add(None, "log to syslog", syslog, &mut complaints),
            Err(error) => complaints.push(format!("no socket for the system's log: {error}")),
        }
    }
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

    let mut apart = Route::default();
    let file = setup.membership.file.as_ref().filter(|file| Some(*file) != setup.file.as_ref());
    if let Some(path) = file {
        let file = file::LogFile::new(path.clone(), setup.keeping);
        apart.add(Some(path), "membership log", file, &mut complaints);
    }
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
        tracing::debug!("this process logs already");
    }
    // the usual one writes to stderr, which may hang
    std::panic::set_hook(Box::new(|panic| {
        let trace = std::backtrace::Backtrace::capture();
        tracing::error!("{panic}\n{trace}");
    }));
    for complaint in complaints {
        tracing::warn!("{complaint}");
    }
    Log(())
}

fn is_of_membership(line: &Metadata<'_>) -> bool {
    line.target().split("::").next() == Some(MEMBERSHIP)
}

/// Returns what is logged, and what is wrong with what was asked for.
fn filter(setup: &Setup, wanted: Option<&str>) -> (EnvFilter, Option<String>) {
    let mut directives = vec!["info".to_owned()];
    let detailed =
        OURS.iter().filter(|part| setup.debug || (setup.membership.debug && **part == MEMBERSHIP));
    directives.extend(detailed.map(|part| format!("{part}=debug")));
    let usual = || EnvFilter::new(directives.join(","));
    match wanted.map(EnvFilter::try_new) {
        None => (usual(), None),
        Some(Ok(filter)) => (filter, None),
        Some(Err(error)) => {
            let wanted = wanted.unwrap_or_default();
            let text = format!("{FILTER_VARIABLE}={wanted} is no filter ({error}); try 'debug'");
            (usual(), Some(text))
        }
    }
}

/// Gives each line to all of its places.
#[derive(Clone, Debug, Default)]
struct Route(Vec<Queue>);

impl Route {
    fn add(
        &mut self,
        path: Option<&Path>,
        thread: &str,
        sink: impl queue::Sink,
        complaints: &mut Vec<String>,
    ) {
        match Queue::to(thread, sink) {
            Ok(queue) => {
                if let Some(path) = path {
                    places().push((path.display().to_string(), queue.clone()));
                } else {
                    places().push((thread.trim_start_matches("log to ").to_owned(), queue.clone()));
                }
                self.0.push(queue);
            }
            Err(error) => complaints.push(format!("cannot start the {thread}: {error}")),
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

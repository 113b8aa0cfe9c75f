//! The daemon that watches this node's mailboxes and feeds the watchdog.
//!
//! Each disk is read by its own thread, so that a hanging disk does not delay the others. The main
//! thread passes events to [`Guard`], performs the resulting effects, and owns the watchdog.

use std::fs::{self, File, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use exec::files::{self, FileOptions, Owner, make_directory};
use exec::realtime;
use model::Paths;
use nix::sys::signal::{SigSet, Signal};

use crate::core::{Effect, Event, Guard};
use crate::disk::{Disk, DiskError, IsBusy};
use crate::ending::{delay_seconds, end_host, has_crash_kernel};
use crate::layout::{Header, Message, Timeouts};
use crate::options::Options;
use crate::pause::pause;
use crate::report::{self, now};
use crate::settings::{self, Delay, Ending, Settings};
use crate::watchdog::Watchdog;
use crate::{pid_file, table};

/// The interval between `Tick` events.
const TICK: Duration = Duration::from_millis(100);

/// The delay before a failed operation, such as a disk read, is retried.
const RETRY: Duration = Duration::from_secs(1);

/// The maximum size in bytes of a report from the node daemon.
const REPORT_MAX: usize = 2_000;

/// The minimum number of seconds to wait for the disks at startup. The first start allocates a
/// slot, which takes several seconds.
const START_TIMEOUT_MIN: u32 = 10;

/// The name of the file in the run directory that holds a copy of the settings with which the
/// daemon started.
const SETTINGS_COPY: &str = "sbd-settings";

/// The default PID file, which other programs use to find sbd.
const PID_FILE: &str = "/run/sbd.pid";

/// Blocks `SIGTERM` and `SIGINT` so that a dedicated thread can wait for them.
pub(crate) fn block_signals() -> Result<SigSet, String> {
    let signals: SigSet = [Signal::SIGTERM, Signal::SIGINT].into_iter().collect();
    signals.thread_block().map_err(|error| format!("cannot wait for signals: {error}"))?;
    Ok(signals)
}

/// Runs the daemon until it is stopped or fences this host. All threads of this process must block
/// `signals`.
pub(crate) fn run(paths: &Paths, options: &Options, signals: SigSet) -> Result<(), String> {
    let text = settings_text(paths);
    let settings = &Settings::read(&text, &settings::host_name(), options)
        .map_err(|error| error.to_string())?;
    check(settings)?;
    let make = |error: std::io::Error| format!("cannot use {}: {error}", paths.run_dir().display());
    make_directory(&paths.run_dir(), 0o755, Owner::Writer).map_err(make)?;
    let pid_file = paths.at(PID_FILE);
    let _locked = write_pid(&pid_file)?;
    // Write the PID file given with `-p` in addition to the default one, on which pcsd relies.
    let additional = settings.pid_file.as_ref().filter(|path| !is_same_file(path, &pid_file));
    let _additional = additional.map(|path| write_pid(path)).transpose()?;
    if let Err(error) =
        files::replace(&paths.run_dir().join(SETTINGS_COPY), text.as_bytes(), FileOptions::RUNTIME)
    {
        tracing::warn!(
            "cannot keep a copy of /etc/default/sbd, so a restart of sbd reads the file again: {error}"
        );
    }
    warn_of_ignored(settings);
    if !realtime::lock_memory() {
        tracing::info!(
            "sbd's memory may be swapped out, because the limit on locked memory is too low"
        );
    }
    let (events, inputs) = mpsc::channel();
    spawn("sbd-signals", events.clone(), move |events| {
        while signals.wait().is_ok() && events.send(Event::Terminate).is_ok() {}
    })?;
    let socket = listen(&report::socket(paths))?;
    spawn("sbd-cluster", events.clone(), move |events| receive_reports(&socket, &events))?;
    for (number, path) in settings.disks.iter().enumerate() {
        let mailbox = Mailbox {
            number,
            path: path.clone(),
            node: settings.node.clone(),
            starts_clean: settings.starts_clean,
            run: paths.run_dir(),
            is_busy: IsBusy::default(),
        };
        spawn("sbd-disk", events.clone(), move |events| mailbox.watch(&events))?;
    }
    tracing::info!("sbd starts for node {} with {}", settings.node, devices(settings));
    let ended = guard(settings, paths, &inputs);
    for path in additional.into_iter().chain([&pid_file]) {
        // Remove the PID files so that the next daemon can start.
        let _removed = fs::remove_file(path);
    }
    ended
}

/// Returns the text of the settings file.
///
/// A daemon that restarts after a crash uses the copy saved by its predecessor. Otherwise a changed
/// or invalid file could leave the armed watchdog unfed.
fn settings_text(paths: &Paths) -> String {
    let copy = || fs::read_to_string(paths.run_dir().join(SETTINGS_COPY)).ok();
    report::is_relied_on(paths).then(copy).flatten().unwrap_or_else(|| settings::host_text(paths))
}

fn is_same_file(path: &Path, other: &Path) -> bool {
    path.canonicalize().is_ok_and(|path| other.canonicalize().is_ok_and(|other| path == other))
}

fn warn_of_ignored(settings: &Settings) {
    if !settings.ignored.is_empty() {
        let ignored = settings.ignored.join(", ");
        tracing::warn!("these settings in /etc/default/sbd have no effect: {ignored}");
    }
    if settings.timeout_action.ending == Ending::Crashdump && !has_crash_kernel() {
        tracing::warn!(
            "SBD_TIMEOUT_ACTION asks for a crash dump, but no crash kernel is loaded: this host would be reset \
             without a dump. Set up kdump"
        );
    }
}

/// Lists the disks and the watchdog for a log message.
fn devices(settings: &Settings) -> String {
    let disks = settings.disks.iter().map(|path| format!("disk {}", path.display()));
    let watchdog = settings.watchdog.iter().map(|path| format!("watchdog {}", path.display()));
    disks.chain(watchdog).collect::<Vec<_>>().join(", ")
}

/// Checks that a disk or a watchdog is configured, and that a configured watchdog exists.
fn check(settings: &Settings) -> Result<(), String> {
    match &settings.watchdog {
        None if settings.disks.is_empty() => Err("there is nothing to do: neither a disk \
            (SBD_DEVICE) nor a watchdog (SBD_WATCHDOG_DEV) is configured in /etc/default/sbd"
            .to_owned()),
        Some(path) if !path.exists() => Err(format!(
            "there is no watchdog {}; load its driver ('modprobe softdog' where there is no \
             hardware), or use a disk without one: SBD_WATCHDOG_DEV=/dev/null",
            path.display()
        )),
        Some(_) | None => Ok(()),
    }
}

/// Locks the PID file and writes this process's PID to it.
fn write_pid(path: &Path) -> Result<File, String> {
    let refuse = |error: std::io::Error| format!("cannot write {}: {error}", path.display());
    let mut options = OpenOptions::new();
    let file = options.create(true).truncate(false).write(true).open(path);
    let mut file = file.map_err(refuse)?;
    if !pid_file::lock(&file) {
        return Err(format!(
            "sbd is already running: another process has locked {}",
            path.display()
        ));
    }
    file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id())).map_err(refuse)?;
    Ok(file)
}

/// Returns the PID of the sbd daemon, or `None` if it is not running.
pub fn process_id(paths: &Paths) -> Option<i32> {
    pid_file::holder(&paths.at(PID_FILE))
}

fn spawn(
    name: &str,
    events: Sender<Event>,
    work: impl FnOnce(Sender<Event>) + Send + 'static,
) -> Result<(), String> {
    let thread = thread::Builder::new().name(name.to_owned()).spawn(move || {
        set_real_time_priority();
        work(events);
    });
    thread.map(drop).map_err(|error| format!("cannot start a thread: {error}"))
}

/// Gives this thread real-time priority, so that high load does not cause a reset.
fn set_real_time_priority() {
    if !realtime::make_real_time() {
        tracing::debug!("no real-time scheduling");
    }
}

/// Opens the socket that receives the node daemon's reports. Only root may write to it.
fn listen(path: &Path) -> Result<UnixDatagram, String> {
    let refuse = |error| format!("cannot listen on {}: {error}", path.display());
    if path.exists() {
        fs::remove_file(path).map_err(refuse)?;
    }
    let socket = UnixDatagram::bind(path).map_err(refuse)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).map_err(refuse)?;
    Ok(socket)
}

/// Receives the node daemon's reports and forwards them as events.
fn receive_reports(socket: &UnixDatagram, events: &Sender<Event>) {
    let mut buffer = [0; REPORT_MAX];
    loop {
        let Ok(length) = socket.recv(&mut buffer) else {
            pause(RETRY);
            continue;
        };
        let text = String::from_utf8_lossy(buffer.get(..length).unwrap_or_default()).into_owned();
        if let Some((at, state)) = report::decode(&text)
            && events.send(Event::Cluster { at, state }).is_err()
        {
            return;
        }
    }
}

/// Runs the main loop, which passes events to the state machine and performs its effects.
fn guard(settings: &Settings, paths: &Paths, inputs: &Receiver<Event>) -> Result<(), String> {
    set_real_time_priority();
    let resumed =
        report::is_relied_on(paths).then(|| report::stored_proof(paths).unwrap_or_else(now));
    let mut stored_proof = resumed;
    report::store_proof(paths, resumed.filter(|_| settings.disks.is_empty()));
    let Settings { watchdog_timeout, timeout_action, .. } = *settings;
    let mut guard = Guard::new(settings.disks.len(), watchdog_timeout, timeout_action, resumed);
    if !settings.survives_with_quorum {
        guard.require_disks();
    }
    if resumed.is_some() {
        // After a restart, report readiness at once. The node daemon may be restarting too and
        // starts only when sbd is ready, while sbd needs its quorum reports.
        notify_ready();
    }
    let start_timeout = settings.start_timeout.max(START_TIMEOUT_MIN);
    let mut start_deadline = resumed.is_none().then(|| now() + u64::from(start_timeout) * 1_000);
    let mut watchdog = None;
    let mut out = Vec::new();
    loop {
        let event = match inputs.recv_timeout(TICK) {
            Ok(event) => event,
            Err(RecvTimeoutError::Timeout) => Event::Tick,
            Err(RecvTimeoutError::Disconnected) => return Err("all threads have ended".to_owned()),
        };
        if start_deadline.is_some_and(|deadline| now() >= deadline) {
            return Err(format!(
                "cannot use enough of the disks in SBD_DEVICE after {start_timeout} s; the log of sbd has the reason"
            ));
        }
        guard.handle(now(), event, &mut out);
        // Persist the last time at which this node was known to be allowed to run. A restarted
        // daemon needs it only while other nodes rely on this host to fence itself.
        let is_needed = guard.is_relied_on() && guard.last_proof() > stored_proof;
        if is_needed {
            stored_proof = guard.last_proof();
            report::store_proof(paths, stored_proof);
        }
        for effect in out.drain(..) {
            match effect {
                Effect::Arm { seconds, is_relied_on } => {
                    start_deadline = None;
                    watchdog = match &settings.watchdog {
                        Some(path) => Some(Watchdog::arm(paths, path, seconds, is_relied_on)?),
                        None => None,
                    };
                    if is_relied_on {
                        // Record again how soon this host fences itself, because the watchdog
                        // timeout may have changed across the restart.
                        record_relied_on(settings, paths, true, watchdog.as_ref());
                    }
                    if resumed.is_none() {
                        notify_ready_after_delay(settings, seconds);
                    }
                }
                Effect::Feed => {
                    // Only log the error. An unfed watchdog resets the host, which is the safe
                    // outcome.
                    if let Some(Err(error)) = watchdog.as_mut().map(Watchdog::feed) {
                        tracing::error!("{error}");
                    }
                }
                Effect::Rely(relies) => {
                    record_relied_on(settings, paths, relies, watchdog.as_ref());
                }
                Effect::End { ending, flush, why } => self_fence(ending, flush, &why),
                Effect::Stop { why } => {
                    tracing::info!("sbd stops: {why}");
                    exec::notify::stopping(&why);
                    return watchdog.map_or(Ok(()), Watchdog::disarm);
                }
                Effect::Warn(text) => tracing::warn!("{text}"),
            }
        }
    }
}

fn notify_ready() {
    exec::notify::ready("watches its disks and its cluster");
}

/// Reports readiness after the configured start delay, or at once if no thread can wait for it.
fn notify_ready_after_delay(settings: &Settings, watchdog_seconds: u32) {
    let disks = settings.disks.clone();
    let safe = move || safe_delay(&disks, watchdog_seconds);
    if notify_after_delay(settings.delay, safe, notify_ready).is_err() {
        notify_ready();
    }
}

/// Ends this host, and tries again for as long as it runs.
fn self_fence(ending: Ending, flush: bool, why: &str) -> ! {
    tracing::error!("self-fencing this host now: {why}");
    loop {
        let error = end_host(ending, flush);
        tracing::error!(
            "self-fencing failed and this host is still running, trying again: {error}"
        );
        pause(RETRY);
    }
}

/// Records for the node daemon whether this host fences itself, and how long that takes.
fn record_relied_on(settings: &Settings, paths: &Paths, relies: bool, watchdog: Option<&Watchdog>) {
    let resets = watchdog.filter(|_| settings.disks.is_empty());
    let guard = resets.map_or(report::Protection::Disks, |watchdog| report::Protection::Watchdog {
        seconds: watchdog.seconds().max(settings.watchdog_timeout),
        delay_seconds: delay_seconds(settings.timeout_action.ending),
    });
    if let Err(error) = report::record_protection(paths, relies.then_some(guard)) {
        tracing::error!(
            "cannot update /run/systole/sbd-guard, which tells the cluster of this watchdog: {error}"
        );
    }
}

/// Calls `notify` on a new thread after the start delay.
///
/// The cluster starts once sbd is ready, so a fenced node may have to wait until the other nodes
/// have confirmed its fencing. `safe` computes that delay. It may block for seconds, so it must not
/// run on the thread that feeds the watchdog.
fn notify_after_delay(
    delay: Delay,
    safe: impl FnOnce() -> u32 + Send + 'static,
    notify: impl FnOnce() + Send + 'static,
) -> std::io::Result<()> {
    let wait = move || {
        let seconds = match delay {
            Delay::None => 0,
            Delay::Safe => safe(),
            Delay::Seconds(seconds) => seconds,
        };
        pause(Duration::from_secs(seconds.into()));
        notify();
    };
    thread::Builder::new().name("sbd-ready".to_owned()).spawn(wait).map(drop)
}

/// Returns the number of seconds after which the other nodes consider this node fenced. Blocks for
/// several seconds if a disk hangs.
fn safe_delay(disks: &[PathBuf], watchdog_seconds: u32) -> u32 {
    let headers = disks.iter().filter_map(|path| table::header(&Disk::open(path).ok()?).ok());
    headers.map(|header| header.timeouts.msgwait).max().unwrap_or(2 * watchdog_seconds)
}

/// This node's mailbox on one disk. Each mailbox is watched by its own thread.
struct Mailbox {
    number: usize,
    path: PathBuf,
    node: String,
    starts_clean: bool,
    run: PathBuf,
    /// Set while a request to the disk is in progress. It is shared across retries, so that a
    /// hanging disk gets no further requests.
    is_busy: IsBusy,
}

impl Mailbox {
    fn watch(&self, events: &Sender<Event>) {
        loop {
            let Err(error) = self.poll(events);
            let why = model::with_causes(&error);
            if events.send(Event::DiskLost { disk: self.number, why }).is_err() {
                return;
            }
            pause(RETRY);
        }
    }

    /// Polls the mailbox until the disk fails.
    fn poll(&self, events: &Sender<Event>) -> Result<std::convert::Infallible, DiskError> {
        let disk = Disk::open_again(&self.path, &self.is_busy)?;
        let header = table::header(&disk)?;
        let timeouts = self.timeouts(&header)?;
        let tries = |_, seconds: u32| pause(Duration::from_secs(seconds.into()));
        let (slot, _) = table::allocate(&disk, &header, &self.node, tries)?;
        self.clear_on_first_start(&disk, &header, slot)?;
        loop {
            let at = now();
            self.read(&disk, &header, slot, events)?;
            let read = Event::DiskRead { disk: self.number, at, timeouts };
            if events.send(read).is_err() {
                // Block this thread. The main thread has finished, so the process is about to exit.
                thread::park();
            }
            pause(timeouts.pause());
        }
    }

    /// Returns the timeouts that this node uses. Inconsistent timeouts are adjusted rather than
    /// rejected, because other tools create such disks and existing clusters use them.
    fn timeouts(&self, header: &Header) -> Result<Timeouts, DiskError> {
        let msgwait = header.timeouts.msgwait;
        let safe = header.timeouts.safe();
        let safe =
            safe.ok_or_else(|| DiskError::MsgwaitTooShort { path: self.path.clone(), msgwait })?;
        if let Some(fault) = header.timeouts.fault() {
            tracing::warn!(
                "the timeouts of {} are inconsistent: {fault}. Until the disk is created again, \
                 this node self-fences after {} s without the disk",
                self.path.display(),
                safe.watchdog
            );
        }
        Ok(safe)
    }

    /// Clears the mailbox on the first start after boot, because any message in it was meant for
    /// the previous boot. Later starts leave the mailbox unchanged.
    fn clear_on_first_start(
        &self,
        disk: &Disk,
        header: &Header,
        slot: u8,
    ) -> Result<(), DiskError> {
        let cleared = self.run.join(format!("sbd-cleared-{}", header.uuid_text()));
        if cleared.exists() {
            return Ok(());
        }
        let message = table::mail(disk, slot)?.message;
        if self.starts_clean && !matches!(message, Ok(Message::Clear | Message::Exit)) {
            let (path, node) = (self.path.clone(), self.node.clone());
            return Err(DiskError::WasFenced { path, node });
        }
        table::write_mail(disk, slot, Message::Clear, &self.node)?;
        if let Err(error) = File::create(&cleared) {
            tracing::warn!("cannot save that this node's mailbox was emptied: {error}");
        }
        Ok(())
    }

    fn read(
        &self,
        disk: &Disk,
        header: &Header,
        slot: u8,
        events: &Sender<Event>,
    ) -> Result<(), DiskError> {
        let is_own =
            table::owner(disk, slot)?.is_some_and(|name| table::is_name_of(&name, &self.node));
        if table::header(disk)? != *header || !is_own {
            return Err(DiskError::Changed { path: self.path.clone() });
        }
        let mail = table::mail(disk, slot)?;
        if matches!(mail.message, Ok(Message::Test | Message::Exit) | Err(_)) {
            table::acknowledge(disk, slot, &mail)?;
        }
        let event = match mail.message {
            Ok(Message::Clear) => None,
            Ok(message) => Some(Event::MessageReceived { message, sender: mail.sender }),
            Err(number) => {
                tracing::warn!(
                    "the message from {} in this node's mailbox has the unknown type {number} and is ignored",
                    mail.sender
                );
                None
            }
        };
        if let Some(event) = event {
            // Ignore a send error, which only occurs if the process is exiting.
            let _told = events.send(event);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use super::{Delay, Mailbox, notify_after_delay};
    use crate::disk::{DiskError, IsBusy};

    #[test]
    fn a_disk_that_hangs_is_not_opened_at_each_retry() {
        let mailbox = Mailbox {
            number: 0,
            path: "/nowhere".into(),
            node: "ser1".to_owned(),
            starts_clean: false,
            run: "/nowhere".into(),
            is_busy: IsBusy::new(true.into()),
        };
        let (events, _inputs) = mpsc::channel();
        let Err(error) = mailbox.poll(&events);
        assert!(matches!(error, DiskError::TimedOut { .. }), "it was opened: {error}");
    }

    #[test]
    fn the_watchdog_thread_does_not_block_on_a_disk() {
        let ((answer, disk), (notify, told)) = (mpsc::channel::<u32>(), mpsc::channel());
        let (tell_late, sender) = (notify.clone(), notify);
        let read = move || disk.recv_timeout(Duration::from_secs(20)).unwrap_or(99);
        notify_after_delay(
            Delay::Safe,
            move || {
                let seconds = read();
                sender.send(seconds).expect("heard");
                0
            },
            || (),
        )
        .expect("a thread");
        answer.send(7).expect("the disk is still waited for");
        assert_eq!(told.recv(), Ok(7));
        let unread = || panic!("nobody needs to know the times of the disks");
        notify_after_delay(Delay::None, unread, move || tell_late.send(0).expect("heard"))
            .expect("a thread");
        assert_eq!(told.recv(), Ok(0));
    }
}

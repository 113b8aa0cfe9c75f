//! The `sbd` command line.

use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use model::Paths;

use crate::disk::{Disk, DiskError};
use crate::layout::{Header, Message, SLOTS, Timeouts};
use crate::options::Options;
use crate::pause::pause;
use crate::settings::{Mailboxes, Settings};
use crate::table::{self, Allocated, Slot};

const HELP: &str = "\
Fences nodes through disks that all of them share.
Usage: sbd [-d DISK]... [-n OWN_NAME] COMMAND

Without -d it uses the disks that SBD_DEVICE names in /etc/default/sbd.

  create [-1 N] [-2 N] [-3 N] [-4 N]
                    OVERWRITE the disks; seconds for: watchdog (5), allocate (2), loop (1),
                    msgwait (twice the watchdog's, at least 10); on s390x: watchdog 15, msgwait 30
  dump              show the headers
  list              show nodes and their last messages
  allocate NODE     allocate a slot for a node
  message NODE test|reset|off|crashdump|exit|clear
                    send a message to a node, and wait until it has taken effect
  ping NODE         send a test and wait until the node has read it
  query-watchdog    show the watchdogs of this host
  test-watchdog     have the watchdog RESET THIS HOST
  watch             act on the messages for this node, and feed the watchdog (the daemon)
";

/// The interval at which `ping` polls for the response.
const PING_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The exit status of the sbd daemon if it fails while other nodes rely on it to reset this host.
/// `sbd.service` restarts the daemon after this status, but not after status 1.
const RESTART_STATUS: i32 = 75;

/// Runs `sbd` and returns its exit status.
pub fn run(arguments: &[String]) -> i32 {
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let options = Options::read(arguments).map_err(|error| error.to_string());
    let is_daemon = options.as_ref().is_ok_and(|options| options.words == ["watch"]);
    match options.and_then(|options| try_run(&paths, &options)) {
        Ok(()) => 0,
        Err(text) => {
            print_error(&format!("{text}\nsbd failed; please check the logs."));
            let is_supervised = std::env::var_os(exec::notify::SOCKET_VARIABLE).is_some();
            let must_restart = is_daemon && is_supervised && crate::report::is_relied_on(&paths);
            if must_restart { RESTART_STATUS } else { 1 }
        }
    }
}

fn try_run(paths: &Paths, options: &Options) -> Result<(), String> {
    let words: Vec<&str> = options.words.iter().map(String::as_str).collect();
    if options.help {
        print_line(HELP.trim_end());
        return Ok(());
    }
    match words[..] {
        ["query-watchdog"] => {
            print_line(crate::watchdog::describe(&crate::watchdog::all()).trim_end());
            Ok(())
        }
        ["test-watchdog"] => {
            let settings = Settings::of_host(paths, options).map_err(|error| error.to_string())?;
            test_watchdog(paths, &settings.watchdog.ok_or("no watchdog is configured")?)
        }
        ["watch"] => watch(paths, options),
        [crate::feeder::COMMAND] => {
            let Err(error) = crate::feeder::run();
            Err(format!("cannot feed the watchdog: {error}"))
        }
        _ => run_on_disks(paths, options, &words),
    }
}

/// Runs a command that reads or writes the shared disks.
fn run_on_disks(paths: &Paths, options: &Options, words: &[&str]) -> Result<(), String> {
    let settings = Mailboxes::of_host(paths, options).map_err(|error| error.to_string())?;
    if settings.disks.is_empty() {
        let text = "no disk is given; use -d DISK, or set SBD_DEVICE in /etc/default/sbd";
        return Err(text.to_owned());
    }
    let all = |work: &dyn Fn(&Path) -> Result<(), String>| {
        // Try every disk, even if an earlier one fails.
        let results: Vec<_> = settings.disks.iter().map(|path| work(path)).collect();
        results.into_iter().collect::<Result<(), String>>()
    };
    match words[..] {
        // Ignore extra words, because `fence_sbd` passes one and the original sbd accepts it.
        ["create", ..] => {
            let timeouts = Timeouts::of_options(options.timeouts);
            all(&|path| create(path, timeouts, print_line))?;
            print_line(
                "Did you check sbd service down on all nodes before? If not do so now and restart afterwards.",
            );
            Ok(())
        }
        ["dump", ..] => all(&|path| {
            let lines = dump(path).inspect_err(|_| {
                print_line(&format!("==Dumping header on disk {}", path.display()));
                drop(open(path));
                print_error(&format!("==Header on disk {} NOT dumped", path.display()));
            });
            print_line(&lines.map_err(|error| describe(&error))?.join("\n"));
            Ok(())
        }),
        ["list", ..] => all(&|path| {
            let lines = list(path).inspect_err(|_| {
                if open(path).is_ok() {
                    print_error(&format!("== Slots on disk {} NOT dumped", path.display()));
                }
            });
            lines.map_err(|error| describe(&error))?.iter().for_each(|line| print_line(line));
            Ok(())
        }),
        ["allocate", node] => all(&|path| allocate(path, node)),
        ["message", node, message] => {
            let node = if node == "LOCAL" { &settings.node } else { node };
            let message = message.parse::<Message>().map_err(|error| error.to_string())?;
            crate::report::check_guarded(paths, node, message)
                .map_err(|error| error.to_string())?;
            send(&settings.disks, node, message, &settings.node).map_err(|error| error.to_string())
        }
        ["ping", node] => {
            let node = if node == "LOCAL" { &settings.node } else { node };
            all(&|path| ping(path, node, &settings.node))
        }
        _ => Err(format!("unknown command '{}'; see 'sbd -h'", words.join(" "))),
    }
}

/// Lets the watchdog reset this host. Prompts for confirmation first if stdin is a terminal.
fn test_watchdog(paths: &Paths, path: &Path) -> Result<(), String> {
    use std::io::IsTerminal as _;
    print_error(&format!(
        "{} will reset this host without stopping anything first.",
        path.display()
    ));
    if std::io::stdin().is_terminal() {
        print_error("Type 'yes' to continue.");
        let mut answer = String::new();
        let read = std::io::stdin().read_line(&mut answer);
        if read.is_err() || answer.trim() != "yes" {
            return Err("nothing was done".to_owned());
        }
    }
    Err(crate::watchdog::test(paths, path))
}

/// Runs the sbd daemon, which watches this node's slots on the shared disks for messages until it
/// is signalled to exit.
fn watch(paths: &Paths, options: &Options) -> Result<(), String> {
    exec::daemon::begin(c"sbd");
    // Block signals before logging spawns threads. A thread that does not block them would
    // terminate the daemon with the watchdog still armed.
    let signals = crate::watch::block_signals()?;
    let host = exec::pacemaker::Settings::from_env(paths);
    let _log = exec::log::start(&exec::log::Setup::shared("sbd", &["sbd"], &host, paths));
    let ended = crate::watch::run(paths, options, signals);
    ended.inspect_err(|error| {
        tracing::error!("{error}");
        exec::notify::failed(error);
    })
}

fn open(path: &Path) -> Result<Disk, String> {
    Disk::open(path).map_err(|error| {
        print_error(&format!("== disk {} unreadable!", path.display()));
        model::with_causes(&error)
    })
}

/// Initializes a disk for sbd, overwriting its header and slots. Progress messages are passed to a
/// callback.
///
/// # Errors
/// Fails on a disk error. Also fails, without writing anything, if the timeouts are inconsistent.
pub fn create(
    path: &Path,
    timeouts: Timeouts,
    mut print_line: impl FnMut(&str),
) -> Result<(), String> {
    if let Some(fault) = timeouts.fault() {
        return Err(fault);
    }
    let shown = path.display();
    let disk = Disk::open(path).map_err(|error| model::with_causes(&error))?;
    let mut uuid = exec::random_id().map_err(|error| error.to_string())?.to_be_bytes();
    // Set the version and variant bits of a random (version 4) UUID.
    uuid[6] = uuid[6] & 0x0f | 0x40;
    uuid[8] = uuid[8] & 0x3f | 0x80;
    let header = Header::new(disk.sector_size(), timeouts, uuid);
    let (device, minor) = (disk.descriptor(), header.minor_version);
    print_line(&format!("Initializing device {shown}"));
    print_line(&format!(
        "Creating version 2.{minor} header on device {device} (uuid: {})",
        header.uuid_text()
    ));
    print_line(&format!("Initializing {SLOTS} slots on device {device}"));
    table::create(&disk, &header).map_err(|error| model::with_causes(&error))?;
    print_line(&format!("Device {shown} is initialized."));
    Ok(())
}

/// Returns the lines of a dump of a disk's header.
///
/// # Errors
/// Fails if the disk cannot be read or is not initialized for sbd.
pub fn dump(path: &Path) -> Result<Vec<String>, DiskError> {
    let header = Disk::open(path).and_then(|disk| table::header(&disk))?;
    let Timeouts { watchdog, allocate, interval, msgwait } = header.timeouts;
    let mut lines = vec![
        format!("==Dumping header on disk {}", path.display()),
        format!("Header version     : 2.{}", header.minor_version),
    ];
    if header.minor_version > 0 {
        lines.push(format!("UUID               : {}", header.uuid_text()));
    }
    lines.extend([
        format!("Number of slots    : {}", header.slots),
        format!("Sector size        : {}", header.sector_size),
        format!("Timeout (watchdog) : {watchdog}"),
        format!("Timeout (allocate) : {allocate}"),
        format!("Timeout (loop)     : {interval}"),
        format!("Timeout (msgwait)  : {msgwait}"),
        format!("==Header on disk {} is dumped", path.display()),
    ]);
    Ok(lines)
}

/// Returns one line per allocated slot, with the node and its last message.
///
/// # Errors
/// Fails if the disk cannot be read or is not initialized for sbd.
pub fn list(path: &Path) -> Result<Vec<String>, DiskError> {
    let disk = Disk::open(path)?;
    let slots = table::header(&disk).and_then(|header| table::slots(&disk, &header));
    let line = |Slot { number, node, mail }: Slot| {
        let message = mail.message.map_or_else(|code| code.to_string(), |m| m.to_string());
        format!("{number}\t{node}\t{message}\t{}", mail.sender)
    };
    Ok(slots?.into_iter().map(line).collect())
}

fn allocate(path: &Path, node: &str) -> Result<(), String> {
    let shown = path.display();
    print_line(&format!("Trying to allocate slot for {node} on device {shown}."));
    let disk = open(path)?;
    let tries = |slot: u8, seconds: u32| {
        print_line(&format!("slot {slot} is unused - trying to own"));
        pause(Duration::from_secs(seconds.into()));
    };
    let allocated =
        table::header(&disk).and_then(|header| table::allocate(&disk, &header, node, tries));
    let (_, Allocated::Before | Allocated::Now) =
        allocated.map_err(|error| model::with_causes(&error))?;
    print_line(&format!("Slot for {node} has been allocated on {shown}."));
    Ok(())
}

/// Writes a message to all disks in parallel and waits until it has taken effect.
///
/// # Errors
/// Fails unless the message was delivered to a majority of the disks.
pub fn send(disks: &[PathBuf], to: &str, message: Message, from: &str) -> Result<(), NotDelivered> {
    let send_to = |path: &PathBuf| {
        let wait = |seconds: u32| pause(Duration::from_secs(seconds.into()));
        table::deliver(&Disk::open(path)?, to, message, from, wait)
    };
    let results: Vec<Result<(), DiskError>> = thread::scope(|scope| {
        let senders: Vec<_> = disks.iter().map(|path| scope.spawn(move || send_to(path))).collect();
        let ends = senders.into_iter().map(thread::ScopedJoinHandle::join);
        ends.map(|end| end.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    });
    let failures: Vec<DiskError> = results.into_iter().filter_map(Result::err).collect();
    if (disks.len() - failures.len()) * 2 <= disks.len() {
        return Err(NotDelivered(failures));
    }
    failures.iter().for_each(|error| print_error(&format!("Warning: {}", describe(error))));
    Ok(())
}

/// A message that did not reach a majority of the disks, with the error of each failed disk.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.iter().map(describe).collect::<Vec<_>>().join("\n"))]
pub struct NotDelivered(pub Vec<DiskError>);

fn describe(error: &DiskError) -> String {
    model::with_causes(error)
}

/// Sends a test message to a node and waits for the node to clear it.
fn ping(path: &Path, node: &str, from: &str) -> Result<(), String> {
    let ping = || -> Result<bool, DiskError> {
        let disk = Disk::open(path)?;
        let header = table::header(&disk)?;
        table::send(&disk, &header, node, Message::Test, from)?;
        let until = Instant::now() + Duration::from_secs(header.timeouts.msgwait.into());
        while Instant::now() < until {
            let slots = table::slots(&disk, &header)?;
            let own = slots.iter().find(|slot| table::is_name_of(&slot.node, node));
            if own.is_some_and(|slot| slot.mail.message == Ok(Message::Clear)) {
                return Ok(true);
            }
            pause(PING_POLL_INTERVAL);
        }
        Ok(false)
    };
    match ping() {
        Ok(true) => Ok(()),
        // The original sbd exits with 0 even if the ping fails, and scripts may rely on that.
        Ok(false) => {
            print_error(&format!(
                "{node} does not read {}: is its sbd daemon running?",
                path.display()
            ));
            Ok(())
        }
        Err(error) => {
            print_error(&model::with_causes(&error));
            Ok(())
        }
    }
}

#[allow(clippy::print_stdout, reason = "the command line's own voice")]
fn print_line(text: &str) {
    println!("{text}");
}

#[allow(clippy::print_stderr, reason = "the command line's own voice")]
fn print_error(text: &str) {
    eprintln!("{text}");
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::layout::Timeouts;

    #[test]
    fn times_that_do_not_fit_together_are_refused_before_a_disk_is_touched() {
        let timeouts = Timeouts { msgwait: 9, ..Timeouts::default() };
        let refused = super::create(Path::new("/nowhere"), timeouts, |_| ()).expect_err("refused");
        assert!(refused.starts_with("msgwait (9 s)"), "{refused}");
    }
}

//! Access to watchdog devices, which reset the host unless they are fed regularly.

use std::fmt::Write as _;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use model::Paths;
use rustix::io::Errno;
use rustix::ioctl;

use crate::disk::FILES_VARIABLE;
use crate::feeder::Feeder;
use crate::layout::WATCHDOG_TIMEOUT;
use crate::pause::pause;

/// The sysfs directory that lists watchdogs. Unlike opening a device, reading it does not arm a
/// watchdog.
const CLASS: &str = "/sys/class/watchdog";

/// The timeouts to try, longest first, for a watchdog that cannot be disabled and is fed by a
/// helper process while sbd is stopped. Hardware may reject long timeouts.
const IDLE_SECONDS: [u32; 4] = [600, 240, 60, 30];

/// The ioctl that sets the watchdog timeout in seconds (`WDIOC_SETTIMEOUT`).
const SET_TIMEOUT: ioctl::Opcode = ioctl::opcode::read_write::<i32>(b'W', 6);

/// The ioctl that enables or disables a watchdog (`WDIOC_SETOPTIONS`).
const SET_OPTIONS: ioctl::Opcode = ioctl::opcode::read::<i32>(b'W', 4);

/// The option that disables a watchdog (`WDIOS_DISABLECARD`).
const DISABLE: i32 = 1;

/// The number of attempts to open a watchdog that is still held by the helper process that fed it
/// and was just killed.
const OPEN_ATTEMPTS: u32 = 100;
const OPEN_PAUSE: Duration = Duration::from_millis(10);

/// An armed watchdog. If it is dropped without a call to [`Watchdog::disarm`], it resets the host.
#[derive(Debug)]
pub(crate) struct Watchdog {
    path: PathBuf,
    device: File,
    feeder: Feeder,
    /// The actual timeout, which may differ from the requested one if the hardware does not support
    /// that value.
    seconds: u32,
}

impl Watchdog {
    /// Arms a watchdog with a timeout of at most `seconds`, which is how long the other nodes wait
    /// for this host to reset.
    ///
    /// `is_relied_on` is `true` if they already count on this watchdog. A longer actual timeout is
    /// then accepted, and the caller must report it to them.
    ///
    /// # Errors
    /// Returns an error if the device is missing or in use, or if its actual timeout is too long.
    pub(crate) fn arm(
        paths: &Paths,
        path: &Path,
        seconds: u32,
        is_relied_on: bool,
    ) -> Result<Self, String> {
        Self::arm_with(paths, path, seconds, is_relied_on, set_timeout)
    }

    fn arm_with(
        paths: &Paths,
        path: &Path,
        seconds: u32,
        is_relied_on: bool,
        set_timeout: SetTimeout,
    ) -> Result<Self, String> {
        let watchdog = Self::arm_unchecked(paths, path, seconds, set_timeout)?;
        let real = watchdog.seconds;
        if real <= seconds {
            return Ok(watchdog);
        }
        if is_relied_on {
            tracing::error!(
                "the watchdog {} resets this host after {real} s, not after {seconds} s as configured; the other \
                 nodes wait for that long now. Set SBD_WATCHDOG_TIMEOUT={real} in /etc/default/sbd",
                path.display()
            );
            return Ok(watchdog);
        }
        let refusal = format!(
            "the watchdog {} resets this host after {real} s, and the other nodes count on {seconds} s; \
             set SBD_WATCHDOG_TIMEOUT={real} in /etc/default/sbd, or create the disks with '-1 {real}'",
            path.display()
        );
        // Disarm the watchdog, so that a wrong setting does not reset the host.
        Err(match watchdog.disarm() {
            Ok(()) => refusal,
            Err(error) => format!("{refusal}. {error}"),
        })
    }

    /// Arms a watchdog without checking its actual timeout.
    fn arm_unchecked(
        paths: &Paths,
        path: &Path,
        seconds: u32,
        set_timeout: SetTimeout,
    ) -> Result<Self, String> {
        let refuse = |what: &str, error: io::Error| {
            format!("the watchdog {} {what}: {error}", path.display())
        };
        let feeder = Feeder::new(paths, &kernel_name(path));
        let device = open(path, &feeder).map_err(|error| refuse("cannot be used", error))?;
        let real = set_timeout(&device, seconds);
        let watchdog = Self { path: path.to_owned(), device, feeder, seconds };
        match real {
            Ok(seconds) => Ok(Self { seconds, ..watchdog }),
            Err(error) => {
                // Disarm the watchdog, so that a wrong setting does not reset the host.
                let _given_back = watchdog.disarm();
                Err(refuse(&format!("does not support a timeout of {seconds} s"), error))
            }
        }
    }

    /// Returns the actual timeout.
    pub(crate) fn seconds(&self) -> u32 {
        self.seconds
    }

    /// Restarts the watchdog's timer.
    pub(crate) fn feed(&mut self) -> Result<(), String> {
        let fed = self.device.write_all(&[0]);
        fed.map_err(|error| format!("cannot feed the watchdog {}: {error}", self.path.display()))
    }

    /// Disables the watchdog. If it cannot be disabled, hands it over to a helper process that
    /// keeps feeding it.
    ///
    /// # Errors
    /// Returns an error if the watchdog stays armed and will reset the host.
    pub(crate) fn disarm(mut self) -> Result<(), String> {
        let path = self.path.display();
        let stays_on =
            |error| format!("the watchdog {path} stays on and will reset this host: {error}");
        if !has_nowayout(&self.path) && disable(&self.device) != Err(Errno::BUSY) {
            return self.device.write_all(b"V").map_err(stays_on);
        }
        // Set the longest timeout that the device accepts. systemd kills the feeding process at
        // shutdown, and the shutdown must finish before the watchdog fires.
        let _longest = IDLE_SECONDS
            .into_iter()
            .filter(|seconds| *seconds > self.seconds)
            .find(|seconds| set_timeout(&self.device, *seconds).is_ok());
        self.feeder.start(self.device).map_err(stays_on)?;
        tracing::warn!(
            "the watchdog {path} cannot be switched off (nowayout): the process sbd-feeder feeds it until sbd \
             starts again. If that process is killed, this host is reset"
        );
        Ok(())
    }
}

/// Opens a watchdog. If a helper process is feeding it, kills that process first.
fn open(path: &Path, feeder: &Feeder) -> io::Result<File> {
    let open = || OpenOptions::new().write(true).open(path);
    let retries = if feeder.stop() { OPEN_ATTEMPTS } else { 0 };
    for _ in 0..retries {
        match open() {
            Err(error) if error.kind() == io::ErrorKind::ResourceBusy => pause(OPEN_PAUSE),
            opened => return opened,
        }
    }
    open()
}

/// Disables a watchdog. The kernel returns `EBUSY` if `nowayout` is set. Old drivers do not support
/// this ioctl.
fn disable(device: &File) -> rustix::io::Result<()> {
    let mut option = DISABLE;
    #[allow(unsafe_code, reason = "rustix has no function for watchdogs")]
    // SAFETY: this request reads one C int.
    unsafe {
        ioctl::ioctl(device, ioctl::Updater::<SET_OPTIONS, i32>::new(&mut option))
    }
}

/// Returns the name of a watchdog's directory in [`CLASS`]. `/dev/watchdog` is an alias of
/// `watchdog0`.
fn kernel_name(path: &Path) -> String {
    let real = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let name = real.file_name().unwrap_or_default().to_string_lossy();
    if name == "watchdog" { "watchdog0".to_owned() } else { name.into_owned() }
}

/// Reads the sysfs attribute `nowayout`, which not every kernel provides. If `path` is a regular
/// file, as in tests, reads a sibling file with that extension.
fn has_nowayout(path: &Path) -> bool {
    let attribute = if path.is_file() {
        path.with_extension("nowayout")
    } else {
        Path::new(CLASS).join(kernel_name(path)).join("nowayout")
    };
    fs::read_to_string(attribute).is_ok_and(|text| text.trim() == "1")
}

/// Returns `true` if the watchdog is known to be impossible to stop once it has been opened. This
/// function does not open the watchdog.
pub fn is_nowayout(paths: &Paths, path: &Path) -> bool {
    has_nowayout(path) || Feeder::new(paths, &kernel_name(path)).was_needed()
}

/// A function that sets the watchdog timeout and returns the value that the device accepted.
type SetTimeout = fn(&File, u32) -> io::Result<u32>;

fn set_timeout(device: &File, seconds: u32) -> io::Result<u32> {
    let mut time = i32::try_from(seconds).unwrap_or(i32::MAX);
    #[allow(unsafe_code, reason = "rustix has no function for watchdogs")]
    // SAFETY: this request reads and writes one C int.
    let answer =
        unsafe { ioctl::ioctl(device, ioctl::Updater::<SET_TIMEOUT, i32>::new(&mut time)) };
    // In tests, a regular file acts as a watchdog that never fires.
    let is_file = device.metadata().is_ok_and(|found| found.is_file())
        && std::env::var_os(FILES_VARIABLE).is_some();
    match answer {
        Ok(()) => Ok(u32::try_from(time).unwrap_or(seconds)),
        Err(_) if is_file => Ok(seconds),
        Err(error) => Err(error.into()),
    }
}

/// A watchdog device of this host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogInfo {
    pub path: PathBuf,
    /// The identity string reported by the driver.
    pub identity: String,
    pub driver: Option<String>,
}

/// Returns the watchdogs of this host.
pub fn all() -> Vec<WatchdogInfo> {
    all_below(Path::new(CLASS))
}

fn all_below(class: &Path) -> Vec<WatchdogInfo> {
    let entries = fs::read_dir(class).into_iter().flatten().flatten();
    let found = entries.map(|entry| {
        let identity = fs::read_to_string(entry.path().join("identity")).unwrap_or_default();
        let driver = fs::canonicalize(entry.path().join("device/driver")).ok();
        WatchdogInfo {
            path: Path::new("/dev").join(entry.file_name()),
            identity: identity.trim().to_owned(),
            driver: driver.and_then(|path| Some(path.file_name()?.to_string_lossy().into_owned())),
        }
    });
    let mut found: Vec<WatchdogInfo> = found.collect();
    found.sort_by(|one, other| one.path.cmp(&other.path));
    found
}

/// Returns `true` if `path` is a watchdog. Does not open the device, because that would arm it.
pub fn is_watchdog(path: &Path) -> bool {
    let Ok(found) = path.metadata() else { return false };
    if found.is_file() {
        return std::env::var_os(FILES_VARIABLE).is_some();
    }
    let (major, minor) = (rustix::fs::major(found.rdev()), rustix::fs::minor(found.rdev()));
    let device = fs::canonicalize(format!("/sys/dev/char/{major}:{minor}")).ok();
    let name = device.as_deref().and_then(Path::file_name);
    found.file_type().is_char_device()
        && name.is_some_and(|name| name.to_string_lossy().starts_with("watchdog"))
}

/// Arms a watchdog and lets it reset this host. Returns an error message if the reset does not
/// happen.
pub fn test(paths: &Paths, path: &Path) -> String {
    let armed = match Watchdog::arm_unchecked(paths, path, WATCHDOG_TIMEOUT, set_timeout) {
        Ok(armed) => armed,
        Err(error) => return error,
    };
    pause(Duration::from_secs(u64::from(armed.seconds) * 3));
    let given_back = armed.disarm().err().unwrap_or_default();
    format!(
        "{} has not reset this host within three times its timeout. {given_back}",
        path.display()
    )
}

/// Lists watchdogs as `sbd query-watchdog` does.
pub(crate) fn describe(all: &[WatchdogInfo]) -> String {
    let mut text = format!("\nDiscovered {} watchdog devices:\n", all.len());
    for (number, WatchdogInfo { path, identity, driver }) in all.iter().enumerate() {
        let driver = driver.as_deref().unwrap_or("<unknown>");
        // Writing to a `String` cannot fail.
        let _infallible = write!(
            text,
            "\n[{}] {}\nIdentity: {identity}\nDriver: {driver}\n",
            number + 1,
            path.display()
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::Watchdog;

    #[test]
    fn a_watchdog_with_too_long_a_timeout_is_released_unless_relied_on() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let root = tempfile::tempdir().expect("a directory");
        let paths = model::Paths::under(Some(root.path().into()));
        let refused =
            Watchdog::arm_with(&paths, file.path(), 5, false, |_, _| Ok(60)).expect_err("refused");
        assert!(refused.contains("after 60 s") && refused.contains("count on 5 s"), "{refused}");
        assert_eq!(std::fs::read(file.path()).expect("read"), b"V", "it is switched off");
        // A shorter timeout than requested is safe.
        Watchdog::arm_with(&paths, file.path(), 5, false, |_, _| Ok(4)).expect("armed");
        std::fs::write(file.path(), "").expect("emptied");
        let armed =
            Watchdog::arm_with(&paths, file.path(), 5, true, |_, _| Ok(60)).expect("stays on");
        assert_eq!(armed.seconds(), 60);
        assert_eq!(std::fs::read(file.path()).expect("read"), b"", "the others rely on it");
    }

    #[test]
    fn watchdogs_are_found_without_opening_them() {
        let class = tempfile::tempdir().expect("a directory");
        assert_eq!(
            super::describe(&super::all_below(class.path())),
            "\nDiscovered 0 watchdog devices:\n"
        );
        std::fs::create_dir(class.path().join("watchdog0")).expect("made");
        std::fs::write(class.path().join("watchdog0/identity"), "iTCO_wdt\n").expect("written");
        let text = super::describe(&super::all_below(class.path()));
        assert!(text.contains("[1] /dev/watchdog0\nIdentity: iTCO_wdt\n"), "{text}");
    }
}

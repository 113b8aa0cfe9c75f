//! The command `dlm_controld`, and the beginning of its two processes.

use std::ffi::CStr;
use std::fs;
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;

use exec::log::{Log, Setup};

use model::Paths;

use super::error::{ControlError, cannot};
use super::keeper::Keeper;
use super::process::{self, Role};
use super::settings::{HELP, Options, Settings};
use super::signals::Signals;
use super::uevent::Uevents;
use super::worker::Worker;

/// Runs `dlm_controld` with these arguments, and returns its exit status.
pub fn run(arguments: &[String]) -> i32 {
    let is_given = |role: &Role| arguments.first().is_some_and(|first| first == role.argument());
    let role = [Role::Keeper, Role::Worker].into_iter().find(is_given);
    let Err(error) = run_as(role, &arguments[usize::from(role.is_some())..]) else { return 0 };
    let _unread = match role {
        Some(_) => writeln!(io::stdout(), "{error}"),
        None => writeln!(io::stderr(), "dlm_controld: {error}"),
    };
    error.exit_code().into()
}

fn run_as(role: Option<Role>, arguments: &[String]) -> Result<(), ControlError> {
    let options = Options::parse(arguments)
        .map_err(|error| ControlError::Configuration(error.to_string()))?;
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    if role.is_some() && (options.has("help") || options.has("version")) {
        return Err(ControlError::Configuration("--help and --version start no daemon".into()));
    }
    if options.has("help") {
        return Ok(io::stdout().write_all(HELP.as_bytes())?);
    }
    if options.has("version") {
        return Ok(writeln!(io::stdout(), "dlm_controld {} (Systole)", model::version::get())?);
    }
    if !nix::unistd::geteuid().is_root() {
        return Err(ControlError::Denied);
    }
    match role {
        Some(Role::Worker) => work(&paths, &options),
        Some(Role::Keeper) => keep(&paths, arguments, false),
        None if options.is_foreground() => keep(&paths, arguments, true),
        None => {
            let program = exec::own_program().map_err(cannot("find this program"))?;
            process::spawn(&mut Role::Keeper.command(&program, arguments)).map(drop)
        }
    }
}

fn keep(paths: &Paths, arguments: &[String], is_foreground: bool) -> Result<(), ControlError> {
    exec::daemon::reset_signals();
    let signals = begin(c"dlm-keeper")?;
    let Some(mut claim) = Role::Keeper.take(paths)? else {
        if is_foreground {
            return Err(ControlError::Failed("dlm_controld is already running".into()));
        }
        process::report_ready();
        return Ok(());
    };
    if !is_foreground {
        nix::unistd::setsid().map_err(cannot("leave the session"))?;
    }
    let _log = start_log(paths, "dlm-keeper", false);
    let keeper = Keeper::start(paths, arguments, is_foreground, signals)?;
    if is_foreground {
        exec::notify::ready("running");
    } else {
        process::report_ready();
    }
    Ok(keeper.run(&mut claim).inspect_err(|error| tracing::error!("dlm-keeper exits: {error}"))?)
}

fn work(paths: &Paths, options: &Options) -> Result<(), ControlError> {
    let signals = begin(c"dlm_controld")?;
    let Some(mut claim) = Role::Worker.take(paths)? else {
        return Err(ControlError::Failed("dlm_controld is already running".into()));
    };
    let settings = Settings::load(paths, options);
    let debug = settings.as_ref().is_ok_and(|one| one.daemon_debug || one.debug_logfile);
    let _log = start_log(paths, "dlm_controld", debug);
    exec::realtime::lock_memory();
    let uevents = Uevents(io::stdin().as_fd().try_clone_to_owned()?);
    let worker = Worker::start(paths, settings, uevents, signals)?;
    process::report_ready();
    Ok(worker
        .run(&mut claim)
        .inspect_err(|error| tracing::error!("dlm_controld exits: {error}"))?)
}

/// Names the process, exempts it from the OOM killer, and takes over its signals.
fn begin(name: &CStr) -> io::Result<Signals> {
    nix::sys::prctl::set_name(name).map_err(cannot("name the process"))?;
    let _not_permitted = fs::write("/proc/self/oom_score_adj", "-1000");
    Signals::block()
}

fn start_log(paths: &Paths, name: &'static str, debug: bool) -> Log {
    let settings = exec::pacemaker::Settings::from_env(paths);
    let mut setup = Setup::shared(name, &["dlm_controld"], &settings, paths);
    setup.debug |= debug;
    exec::log::start(&setup)
}

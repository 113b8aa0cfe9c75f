//! The executor: runs agents, one operation at a time per resource, and remembers what came of it.
//!
//! `core` decides, `shell` is the process around it (`systole lrmd`), `runner` keeps what must
//! outlive that process (`systole op-runner`). The node daemon's end of the line is in `node`.

mod agent;
pub mod by_hand;
pub mod core;
pub mod device_login;
mod fence_device;
mod forker;
mod kept;
mod launcher;
mod load;
pub mod metadata;
mod paths;
pub mod runner;
mod server;
pub mod shell;
mod unit_monitor;
pub mod wire;

use std::ffi::OsString;
use std::process::ExitCode;

pub use paths::{AUTHORITY_FILE, Paths};
pub use shell::{Config, LrmdError, serve};

/// `systole lrmd [--run DIRECTORY] [--processes N]`: runs the executor until told to end.
pub fn main(arguments: &[OsString]) -> ExitCode {
    // monitoring looks for processes of the names that it knows
    exec::daemon::begin(c"pacemakerd");
    let paths = model::Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let settings = exec::pacemaker::Settings::of_this_process(&paths);
    let setup = exec::log::Setup::shared("systole-lrmd", &NAMES, &settings, &paths);
    let _log = exec::log::start(&setup);
    let config = match configure(arguments, &settings) {
        Ok(config) => config,
        Err(text) => {
            tracing::error!("{text}");
            exec::notify::failed(&text);
            return ExitCode::from(64);
        }
    };
    // Agents create files for others to read, whoever started us.
    nix::sys::stat::umask(nix::sys::stat::Mode::from_bits_truncate(0o022));
    // One thread: the work is done by the agents.
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            tracing::error!(%error, "failed to start");
            return ExitCode::FAILURE;
        }
    };
    match runtime.block_on(serve(config)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let text = model::with_causes(&error);
            tracing::error!("{text}");
            exec::notify::failed(&text);
            ExitCode::FAILURE
        }
    }
}

/// What Pacemaker calls the daemon that runs agents, in `PCMK_debug`.
const NAMES: [&str; 2] = ["pacemaker-execd", "lrmd"];

fn configure(
    arguments: &[OsString],
    settings: &exec::pacemaker::Settings,
) -> Result<Config, String> {
    let mut config = Config {
        processes_max: settings.action_limit,
        quick_monitors: settings.quick_monitors,
        ..Config::default()
    };
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        let value = words.next();
        match (word.to_str(), value) {
            (Some("--run"), Some(directory)) => config.paths.run = directory.into(),
            (Some("--processes"), Some(number)) => {
                let number = number.to_string_lossy();
                let parsed = number.parse().ok().filter(|number| *number > 0);
                let bad = || format!("--processes {number} is not a number from 1");
                config.processes_max = Some(parsed.ok_or_else(bad)?);
            }
            _ => {
                return Err(format!(
                    "`{}` is not understood; usage: lrmd [--run DIRECTORY] [--processes N]",
                    word.to_string_lossy()
                ));
            }
        }
    }
    Ok(config)
}

//! The executor, which runs resource agents one operation at a time per resource and records the
//! results.
//!
//! `core` is the state machine. `shell` is the process around it (`systole lrmd`). `runner`
//! supervises operations that must survive an executor crash (`systole op-runner`). The client side
//! is in the `node` crate.

mod agent;
mod container_errors;
pub mod core;
pub mod device_login;
mod fence_device;
mod forker;
mod launcher;
mod load;
pub mod manual_run;
pub mod metadata;
mod paths;
pub mod remote;
pub mod runner;
mod server;
pub mod shell;
mod state_files;
mod unit_monitor;
pub mod wire;

use std::process::ExitCode;

pub use paths::{AUTHORITY_FILE, Paths};
pub use shell::{Config, LrmdError, serve};
pub use state_files::unstopped_resources;

/// Runs the executor (`systole lrmd`) until it receives a termination signal.
pub fn main(options: &Options) -> ExitCode {
    // Use a process name that existing monitoring tools look for.
    exec::daemon::begin(c"pacemakerd");
    let paths = model::Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let settings = exec::pacemaker::Settings::from_env(&paths);
    let setup = exec::log::Setup::shared("systole-lrmd", &NAMES, &settings, &paths);
    let _log = exec::log::start(&setup);
    let config = configure(options, &settings);
    use_agents_umask();
    // One thread is enough, because the agents do the work.
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            tracing::error!("the executor cannot start: {error}");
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

/// Replaces the inherited umask, so that the files of agents have the same modes as under Pacemaker.
fn use_agents_umask() {
    nix::sys::stat::umask(nix::sys::stat::Mode::from_bits_truncate(0o026));
}

/// Pacemaker's names for the executor, as used in `PCMK_debug`.
const NAMES: [&str; 2] = ["pacemaker-execd", "lrmd"];

/// The options of `systole lrmd`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// The directory for the socket and the running operations [default: /run/systole]
    #[arg(long, value_name = "DIRECTORY")]
    run: Option<std::path::PathBuf>,
    /// Maximum number of concurrent agents [default: PCMK_node_action_limit, or two for each processor]
    #[arg(long, value_name = "N")]
    processes: Option<std::num::NonZeroUsize>,
}

fn configure(options: &Options, settings: &exec::pacemaker::Settings) -> Config {
    let mut config = Config {
        processes_max: options.processes.map(Into::into).or(settings.action_limit),
        quick_monitors: settings.quick_monitors,
        ..Config::default()
    };
    if let Some(directory) = &options.run {
        config.paths.run.clone_from(directory);
    }
    config
}

//! The program `pacemaker-remoted`: an executor and its gateway, each on its own thread.

use std::io::{self, Write as _};
use std::net::SocketAddr;

use clap::Parser as _;
use tokio::net::{TcpListener, UnixListener};
use tokio::sync::oneshot;

use model::Paths;
use model::remote::{PORT, PROGRAM};

use super::{gateway, hang, host, init, stand_in, tls};
use crate::shell;

/// Run resource agents for a cluster on a remote node, in a guest or in a container.
///
/// A cluster node connects with the key in /etc/pacemaker/authkey. On SIGTERM the cluster moves the
/// resources away before this program ends.
#[derive(Debug, clap::Parser)]
#[command(name = PROGRAM, version = model::version::get())]
struct Options {
    /// The TCP port to listen on [default: PCMK_remote_port, or 3121]
    #[arg(short, long)]
    port: Option<u16>,
    /// Kill the executor with this process ID, and keep its connection and its watchdog's lease until
    /// the next executor has started
    #[arg(long, value_name = "PID", value_parser = clap::value_parser!(i32).range(2..))]
    stand_in_for: Option<i32>,
    /// Marks the process that this program starts when it is process 1.
    #[arg(long, hide = true)]
    child_of_init: bool,
}

/// Runs `pacemaker-remoted` and returns its exit status.
pub fn run(arguments: &[String]) -> i32 {
    let words = std::iter::once(PROGRAM).chain(arguments.iter().map(String::as_str));
    let options = match Options::try_parse_from(words) {
        Ok(options) => options,
        Err(error) => return error.print().map_or(1, |()| error.exit_code()),
    };
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    if std::process::id() == 1 {
        let report = |error| writeln!(io::stderr(), "{PROGRAM}: {error}").map_or(1, |()| 1);
        return init::run(&paths, arguments).unwrap_or_else(report);
    }
    exec::daemon::begin(c"pacemaker-remoted");
    let settings = exec::pacemaker::Settings::from_env(&paths);
    let _log = exec::log::start(&exec::log::Setup::shared(
        "systole-remoted",
        &[PROGRAM],
        &settings,
        &paths,
    ));
    let config = crate::Config {
        processes_max: settings.action_limit,
        quick_monitors: settings.quick_monitors,
        ..crate::Config::default()
    };
    crate::use_agents_umask();
    // Heartbeats must not wait for swap. Child processes do not inherit the lock.
    exec::realtime::lock_memory();
    let served = new_runtime().and_then(|runtime| match options.stand_in_for {
        Some(process) => runtime.block_on(stand_in::run(process, options.port, paths)),
        None => runtime.block_on(serve(&options, paths, config)),
    });
    let Err(error) = served else { return 0 };
    let text = model::with_causes(&error);
    tracing::error!("{text}");
    exec::notify::failed(&text);
    1
}

fn new_runtime() -> io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()
}

async fn serve(options: &Options, paths: Paths, config: crate::Config) -> io::Result<()> {
    let key_file = tls::key_file(&paths);
    tls::acceptor(&key_file).map_err(io::Error::other)?;
    sbd::unit::check_started(&paths, sbd::unit::NodeKind::Remote).map_err(io::Error::other)?;
    let (process, executor) = shell::Process::open(config).map_err(io::Error::other)?;
    let addresses = host::addresses(options.port, &paths)?;
    // The port and the watchdog are unattended from here until the gateway runs.
    stand_in::relieve(&paths).await;
    let (routers, tools) =
        (listen(&addresses).await?.into_std()?, host::listen_for_tools(&paths)?.into_std()?);
    let (boot, session_file) = (process.boot(), host::session_file(&paths));
    let is_container = options.child_of_init;
    let (ended, end) = oneshot::channel();
    // Heartbeats must not wait while the executor starts agents.
    let run_gateway = move || {
        new_runtime()?.block_on(async {
            let (routers, tools) =
                (TcpListener::from_std(routers)?, UnixListener::from_std(tools)?);
            hang::watch(executor.clone(), tokio::runtime::Handle::current())?;
            let setup = gateway::Setup {
                routers,
                tools,
                key_file,
                session_file,
                paths,
                boot,
                is_container,
                executor,
            };
            gateway::run(setup, shell::shutdown_signal()).await;
            io::Result::Ok(())
        })
    };
    std::thread::Builder::new()
        .name("gateway".to_owned())
        .spawn(move || drop(ended.send(run_gateway())))?;
    exec::notify::ready("running agents for the cluster");
    process.run(end).await.map_err(io::Error::other)?
}

async fn listen(addresses: &[SocketAddr]) -> io::Result<TcpListener> {
    let port = addresses.first().map_or(PORT, SocketAddr::port);
    let listener = TcpListener::bind(addresses).await;
    let listener = listener
        .map_err(|error| io::Error::other(format!("cannot listen on TCP port {port}: {error}")))?;
    tracing::info!("the executor has started, and waits for the cluster on TCP port {port}");
    Ok(listener)
}

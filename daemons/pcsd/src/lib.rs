//! The management daemon that runs on every node. It handles setup, authentication, file
//! distribution, and starting and stopping the cluster. On hosts without systemd, it also
//! supervises the cluster daemons.
//!
//! pcsd runs whether or not a cluster exists. Its requests are defined in `pcs::cluster::protocol`.

mod body;
mod booth;
mod certificate;
mod cluster_key;
mod disks;
mod error;
mod executor;
mod external;
mod files;
pub mod form;
mod host_facts;
mod http;
mod library;
mod node_daemon;
mod other_clients;
mod quorum_device;
mod remote;
mod report;
mod sbd_daemon;
mod sbd_state;
mod selinux_facts;
mod services;
mod settings;
mod storage_facts;
mod store;
mod stored_log;
mod supervisor;
mod systemd;
mod unit_facts;
mod upkeep;
mod users;
mod web;
mod write_timeout;

use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use model::Paths;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio_rustls::TlsAcceptor;

use crate::http::Handlers;
use crate::remote::Remote;
use crate::services::Services;
pub use crate::upkeep::runner as hook_runner;
use crate::web::Web;

/// The time that work on other threads gets to finish when pcsd exits.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// An error that prevents pcsd from starting.
#[derive(Debug, thiserror::Error)]
enum StartError {
    #[error(transparent)]
    Settings(#[from] settings::SettingsError),
    #[error(transparent)]
    Certificate(#[from] certificate::CertificateError),
    #[error(transparent)]
    Store(#[from] store::StoreError),
    #[error(transparent)]
    Tokens(#[from] users::tokens::TokensError),
    #[error("cannot listen on {address}{hint}")]
    Listen {
        address: SocketAddr,
        hint: &'static str,
        #[source]
        source: std::io::Error,
    },
    #[error("cannot start the runtime")]
    Runtime(#[source] std::io::Error),
}

/// The arguments of `systole pcsd`.
#[derive(Debug, clap::Args)]
#[command(disable_help_subcommand = true)]
pub struct Options {
    #[command(subcommand)]
    helper: Option<Helper>,
}

#[derive(Debug, clap::Subcommand)]
enum Helper {
    /// Checks a password with PAM, in a process of its own.
    #[command(hide = true, name = users::pam::HELPER_ARGUMENT)]
    PamCheck { service: String, address: Option<std::net::IpAddr> },
}

/// Runs the daemon until it receives SIGTERM or SIGINT.
pub fn main(options: &Options) -> ExitCode {
    exec::daemon::begin(c"pcsd");
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    if let Some(Helper::PamCheck { service, address }) = &options.helper {
        let _log = exec::log::start(&logging(&paths, false, None));
        return users::pam::helper(service, *address);
    }
    let settings = settings::load(&paths);
    let debug = settings.as_ref().is_ok_and(|settings| settings.debug);
    let _log = exec::log::start(&logging(&paths, debug, Some(paths.pcsd_log())));
    let ended = settings.map_err(StartError::from).and_then(|settings| start(paths, &settings));
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let reason = model::with_causes(&error);
            tracing::error!("{reason}");
            exec::notify::failed(&reason);
            print_error(&format!("pcsd: {reason}"));
            ExitCode::FAILURE
        }
    }
}

/// Prints a fatal error to stderr. Write errors are ignored, because stderr may be closed.
fn print_error(text: &str) {
    use std::io::Write as _;
    let _read = writeln!(std::io::stderr(), "{text}");
}

/// Returns the logging setup: the system log, plus `file` or, if that is `None`, stderr.
fn logging(paths: &Paths, debug: bool, file: Option<std::path::PathBuf>) -> exec::log::Setup {
    exec::log::Setup {
        name: "pcsd",
        to_stderr: file.is_none(),
        file,
        file_options: exec::files::FileOptions::RUNTIME,
        to_system: Some(tracing::Level::INFO),
        syslog: paths.syslog(),
        debug,
        membership: exec::log::Membership::default(),
    }
}

fn start(paths: Paths, settings: &settings::Settings) -> Result<(), StartError> {
    for warning in &settings.warnings {
        tracing::warn!("{warning}");
    }
    let host = nix::unistd::gethostname()
        .ok()
        .and_then(|name| name.into_string().ok())
        .unwrap_or_else(|| "localhost".to_owned());
    let shown = certificate::load(&paths, &host)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(StartError::Runtime)?;
    let ended = runtime.block_on(run(paths, host, settings, shown));
    // Wait only briefly for other threads, so that a hung user database lookup cannot block the
    // exit.
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    ended
}

/// Binds the HTTPS port. Of the addresses of a host name, those of other hosts are left out.
fn listen(settings: &settings::Settings) -> Result<Vec<(SocketAddr, TcpListener)>, StartError> {
    let mut listeners = Vec::new();
    for &address in &settings.listen {
        let is_last_chance = listeners.is_empty() && settings.listen.last() == Some(&address);
        match http::listen(address) {
            Ok(listener) => listeners.push((address, listener)),
            Err(error) if settings.is_elsewhere(address, &error) && !is_last_chance => {
                tracing::warn!("cannot listen on {address} of PCSD_BIND_ADDR: {error}");
            }
            Err(source) => {
                let hint = match source.kind() {
                    std::io::ErrorKind::AddrInUse => {
                        " because another process uses that port; stop it, or set PCSD_PORT in \
                         /etc/default/pcsd"
                    }
                    _ => "",
                };
                return Err(StartError::Listen { address, hint, source });
            }
        }
    }
    Ok(listeners)
}

async fn run(
    paths: Paths,
    host: String,
    settings: &settings::Settings,
    certificate: Arc<certificate::ServerCertificate>,
) -> Result<(), StartError> {
    let tls = certificate::server_config(Arc::clone(&certificate))?;
    let tls = TlsAcceptor::from(Arc::new(tls));
    let listeners = listen(settings)?;
    let addresses: Vec<String> = listeners.iter().map(|(address, _)| address.to_string()).collect();
    // Bind the local socket only after the TCP port is ours. A second pcsd fails on the port, and
    // so never touches this socket or the cluster daemons.
    let local = http::listen_local(&paths.pcsd_socket())?;
    // If ACLs are enabled, revoke the group `haclient`'s access to logs and scheduler inputs. The
    // node daemon does this too, but it may be stopped during a package upgrade.
    if users::access_lists::stored_configuration(&paths)
        .is_ok_and(|stored| stored.as_ref().is_some_and(cib::acl::enabled))
    {
        exec::group_access::apply(&paths, &exec::pacemaker::Settings::from_env(&paths), true);
    }
    let services = Services::find(&paths)?;
    let fingerprint = certificate.fingerprint();
    let remote = Arc::new(Remote::new(
        paths.clone(),
        services.clone(),
        certificate,
        settings.token_lifetime,
    )?);
    let comeback = tokio::spawn(remote.upkeep.clone().keep_promises());
    let web = Web::new(Arc::clone(&remote), host, settings.web);
    let handlers = Arc::new(Handlers { remote, web });
    for (_, listener) in listeners {
        tokio::spawn(http::serve(listener, Some(tls.clone()), Arc::clone(&handlers)));
    }
    for address in &settings.metrics {
        // The cluster needs pcsd, so a port that another exporter holds must not prevent the start.
        match http::listen(*address) {
            Ok(listener) => drop(tokio::spawn(http::serve(listener, None, Arc::clone(&handlers)))),
            Err(error) => tracing::error!(
                "cannot serve the metrics on {address}: {error}; change PCSD_METRICS_PORT in \
                 /etc/default/pcsd"
            ),
        }
    }
    tokio::spawn(http::serve_local(local, handlers));
    tracing::info!(
        "pcsd has started (version {}) and listens on {}",
        model::version::get(),
        addresses.join(", ")
    );
    tracing::info!("the SHA-256 fingerprint of pcsd's certificate is {fingerprint}");
    exec::notify::ready("serving");
    let mut terminate = signal(SignalKind::terminate()).map_err(StartError::Runtime)?;
    let mut interrupt = signal(SignalKind::interrupt()).map_err(StartError::Runtime)?;
    let autostart = tokio::spawn(async move { services.autostart(&paths).await });
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
    autostart.abort();
    comeback.abort();
    // The node daemon and the executor keep running, and the next pcsd adopts them.
    tracing::info!("pcsd exits; the cluster's daemons keep running");
    exec::notify::stopping("ending");
    Ok(())
}

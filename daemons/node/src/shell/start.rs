//! Starts the node daemon: reads the configuration, binds the sockets, opens the replicated log and
//! runs the event loop.
//!
//! A startup error is reported as one sentence to the user of `pcs cluster start`.

use std::fs;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use nix::fcntl::{Flock, FlockArg};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

use corosync_conf::Conf;
use crmd::inputs::Inputs;
use exec::files::{self, FileOptions, Owner};
use exec::log::Setup;
use exec::pacemaker::{Settings as HostSettings, StartState};
use membership::heartbeat::{self, LinkError};
use membership::seal::AuthKey;
use model::group::LinkId;
use model::{NodeName, Paths};

use crate::core::{Input, NodeCore, Settings, meetings};

use super::alerts::Alerts;
use super::bootstrap::Bootstrap;
use super::clock::{Clock, wall_time};
use super::network::Network;
use super::planner::Planner;
use super::startup_tasks::{self, StartupTasks};
use super::storage::Storage;
use crate::core::journal::KEPT_MAX;
use status::event_files;
use status::start_failure::StartFailure;

use super::conf::{
    Fatal, cluster_name, fatal, host_name, local_node, log_warnings, nodelist, peer_addresses,
    read_conf,
};
use super::disk::{DECISIONS, log_thread, spawn_file_writer};
use super::dlm_link::DlmLink;
use super::executor_link::{self, ExecutorLink};
use super::existing_cib;
use super::fence_agents::FenceAgents;
use super::fencing_file::FencingFile;
use super::heartbeats::Heartbeats;
use super::liveness_checks::LivenessChecks;
use super::marker;
use super::move_over;
use super::peers::Peers;
use super::publisher::Publisher;
use super::quorum_memory::QuorumMemory;
use super::reload::Rereads;
use super::remote_links::RemoteLinks;
use super::restart::{FileQueue, RestartFiles};
use super::run::{Components, Daemon, End};
use super::sbd_report::SbdClient;
use super::scheduler::Scheduler;
use super::tools;
use super::trust::Trust;

/// The capacity of each input queue. The event loop handles thousands of inputs per second.
const INBOX_MAX: usize = 4096;

/// The time for which a daemon that restarts itself waits for each log sink.
const RESTART_FLUSH_TIMEOUT: Duration = Duration::from_millis(25);

/// The exit status after which systemd does not restart the daemon.
const NO_RESTART: u8 = 100;

/// The names of the daemons that the node daemon replaces, as used in `PCMK_debug`.
const NAMES: [&str; 6] = [
    "pacemakerd",
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-schedulerd",
    "corosync",
];

/// Runs the node daemon: `systole node`.
pub fn main() -> ExitCode {
    // Monitoring tools look for a process named `corosync`.
    exec::daemon::begin(c"corosync");
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let host = HostSettings::from_env(&paths);
    let log = exec::log::start(&logging(&host, &paths));
    for complaint in &host.warnings {
        tracing::warn!("{complaint}");
    }
    if !host.unsupported.is_empty() {
        let names = host.unsupported.join(", ");
        tracing::warn!("these settings of /etc/default/pacemaker have no effect here: {names}");
    }
    if let Err(error) = sbd::unit::check_started(&paths, sbd::unit::NodeKind::Cluster) {
        record_start_failure(&paths, &error);
        refuse(&error.to_string());
        return ExitCode::from(NO_RESTART);
    }
    let threads = |name: &str| {
        let mut threads = tokio::runtime::Builder::new_multi_thread();
        threads.worker_threads(2).thread_name(name).enable_all().build()
    };
    // Use a separate runtime for large CIBs. Parsing or writing a large CIB delays the timers and
    // I/O of the runtime that does it, and this must not affect the event loop or peer connections.
    let (runtime, large) = match (threads("node"), threads("documents")) {
        (Ok(runtime), Ok(large)) => (runtime, large),
        (Err(error), _) | (_, Err(error)) => return refuse(&format!("failed to start: {error}")),
    };
    let ended = runtime.block_on(async {
        let started = start(&paths, host.start_state, large.handle()).await;
        let started = started.inspect_err(|error| record_start_failure(&paths, error))?;
        StartFailure::clear(&paths);
        let Started { daemon, first, file_writer, lock } = started;
        exec::notify::ready("running");
        tracing::info!("the node daemon has started (version {})", model::version::get());
        let _marker = marker::spawn().inspect_err(|error| {
            let name = marker::PROGRAM;
            tracing::warn!("cannot start {name}, which monitoring tools look for: {error}");
        });
        let ended = daemon.run(first).await.map_err(|e| fatal(format!("failed to run: {e}")));
        // Wait for the file writer thread to finish. Before a restart, the thread is already idle.
        if !matches!(ended, Ok(End::StartAgain)) && file_writer.join().is_err() {
            tracing::error!("the thread that writes files has failed; cib.xml may be out of date");
        }
        // Clear the recorded start failure again. A second daemon may have recorded one meanwhile,
        // when it failed to take the lock.
        StartFailure::clear(&paths);
        drop(lock);
        ended
    });
    match ended {
        Ok(End::StartAgain) => {
            // A background job or a name lookup must not delay the next daemon.
            runtime.shutdown_background();
            large.shutdown_background();
            tracing::warn!(
                "the disk has space again; the node daemon restarts to catch up with the configuration"
            );
            log.end_within(RESTART_FLUSH_TIMEOUT);
            ExitCode::FAILURE
        }
        Ok(End::Left { in_order }) => {
            let how = if in_order { "left in order" } else { "left, and may still run resources" };
            tracing::info!("this node has {how}");
            startup_tasks::remove_marker(&paths);
            exec::notify::stopping(how);
            ExitCode::SUCCESS
        }
        Err(error) => refuse(&error.to_string()),
    }
}

/// Saves the reason why the daemon failed to start, so that `pcs status` can show it.
fn record_start_failure(paths: &Paths, reason: &impl std::fmt::Display) {
    if let Err(error) = StartFailure::record(paths, reason.to_string()) {
        tracing::warn!("'pcs status' cannot show why the start failed: {error}");
    }
}

fn refuse(text: &str) -> ExitCode {
    tracing::error!("{text}");
    exec::notify::failed(text);
    ExitCode::FAILURE
}

/// Builds the logging setup from Pacemaker's host settings. Membership messages also follow the
/// `logging` section of corosync.conf.
fn logging(host: &HostSettings, paths: &Paths) -> Setup {
    let mut setup = Setup::shared("systole-node", &NAMES, host, paths);
    // Ignore errors in corosync.conf here. They are reported later, when the daemon reads the file
    // again.
    if let Ok(Conf { logging, .. }) = read_conf(&paths.corosync_conf()) {
        let file = logging.logfile.filter(|_| logging.to_logfile);
        setup.membership = exec::log::Membership {
            file: file.map(|file| paths.at(&file)),
            timestamps: logging.timestamp,
            to_system: logging.to_syslog,
            debug: logging.debug,
        };
    }
    setup
}

/// A node daemon that is ready to run.
struct Started {
    daemon: Daemon,
    /// The outputs that the state machine produced when it was created. They must be executed
    /// first.
    first: Vec<crate::core::Output>,
    file_writer: std::thread::JoinHandle<()>,
    /// The lock that prevents a second daemon from starting. It is held for as long as this daemon
    /// runs.
    lock: Flock<fs::File>,
}

async fn start(paths: &Paths, state: StartState, large: &Handle) -> Result<Started, Fatal> {
    make_directories(paths)?;
    let lock = lock(&paths.run_dir().join("node.lock"))?;
    let conf = read_conf(&paths.corosync_conf())?;
    log_warnings(&conf);
    let me = local_node(&conf, &paths.corosync_conf())?.clone();
    let authkey = heartbeat::cluster_key(&conf, &paths.corosync_authkey())
        .map_err(|e| fatal(model::with_causes(&e)))?;
    if heartbeat::is_other_than_default(&authkey, &paths.corosync_authkey()) {
        tracing::warn!(
            "the key that corosync.conf names differs from {}, which nodes with the first \
             version of Systole use; upgrade all nodes, or make both keys equal",
            paths.corosync_authkey().display()
        );
    }
    let boot = exec::boot_id(&paths.boot_id())
        .map_err(|e| fatal(format!("cannot read the boot ID: {e}")))?;
    let salt = random_u64()?;
    restrict_permissions(paths);
    let marked_file = move_over::marked_file(&paths.cib_dir());
    let pacemakers_mark =
        marked_file.as_ref().and_then(|(document, _)| cib::move_over::Mark::of_pacemaker(document));
    if let Some(mark) = pacemakers_mark {
        move_over::set_log_aside(&paths.cib_dir(), mark, wall_time().secs()).map_err(|e| {
            fatal(format!("cannot move the former log in {} away: {e}", paths.cib_dir().display()))
        })?;
    }
    let restart = RestartFiles::new(paths.cib_dir(), &paths.run_dir(), boot.to_string());
    let quorum_memory = QuorumMemory::new(paths);
    if restart.follows_released_version() {
        quorum_memory.forget_companions().map_err(|e| {
            fatal(format!("cannot remove outdated files in {}: {e}", paths.run_dir().display()))
        })?;
    }
    let (store, recovered, incarnation) = restart.open().map_err(fatal)?;
    if let Some(torn) = &recovered.torn {
        tracing::warn!("{torn}");
    }

    let (addresses, unresolved) = heartbeat::resolve(&conf);
    let own_addresses: Vec<SocketAddr> =
        addresses.get(&me.id).into_iter().flat_map(|links| links.values().copied()).collect();
    let first_link = me.addresses.keys().next().copied().map(LinkId);
    let first_address = first_link.and_then(|link| Some(addresses.get(&me.id)?.get(&link)?.ip()));
    let is_restarting = quorum_memory.is_recent();
    let listeners = listen(&own_addresses, &unresolved, is_restarting)?;
    let view_file = paths.cib_dir().join("view");
    let attributes_file = paths.run_dir().join("attributes.json");
    let identity = membership::core::Identity {
        node: me.id,
        boot,
        incarnation,
        seed: random_u64()?,
        last_view: fs::read_to_string(&view_file)
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .unwrap_or(0),
    };
    let key =
        AuthKey::new(&authkey, &cluster_name(&conf)).map_err(|e| fatal(model::with_causes(&e)))?;
    let host_name: NodeName = host_name().into();
    let heartbeats = Heartbeats::start(identity, conf.clone(), key, host_name.clone())
        .await
        .map_err(|e| fatal(model::with_causes(&e)))?;
    // Bind the peer certificates to the cluster name, as the heartbeats do with their key. Unlike
    // the cluster's UUID, the name cannot change while the cluster runs.
    let trust = Trust::new(&authkey, &cluster_name(&conf), me.id)
        .map_err(|e| fatal(model::with_causes(&e)))?;
    let (peer_sender, peer_inputs) = mpsc::channel(INBOX_MAX);
    let hello = wire::peer::Hello {
        node: me.id.0,
        incarnation: incarnation.0,
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };
    let mut peers = Peers::start(hello, Arc::new(trust), listeners, peer_sender)
        .map_err(|e| fatal(format!("cannot listen for other nodes: {e}")))?;
    peers.configure(&peer_addresses(&conf, me.id, &addresses));

    let has_log = recovered.state.is_some();
    let bootstrap = Bootstrap::read(paths.birth_mark(), has_log).map_err(fatal)?;
    // Treat an empty replicated log like a missing one. It is empty if the node restarts before the
    // cluster has had a DC.
    let is_written = recovered.state.as_ref().is_some_and(|log| !log.is_unwritten());
    if !is_written {
        executor_link::forget_authority(&paths.lrmd_socket());
    }
    // Examine `cib.xml` now, before the committed configuration overwrites it.
    let mut found =
        existing_cib::examine(&paths.cib_dir(), is_written || bootstrap.configuration.is_some());
    let ticket_files = super::ticket_files::TicketFiles::new(paths);
    let saved_tickets = ticket_files.read();
    let tickets_file = move_over::PendingTickets::path(paths);
    let moved_tickets = move_over::PendingTickets::load(
        &tickets_file,
        marked_file.as_ref(),
        move_over::booted_secs(),
    );
    // Restore the saved transient attributes, unless they belong to a former cluster. Otherwise use
    // those saved during a migration from Pacemaker, if there are any.
    let kept = fs::read_to_string(&attributes_file).ok();
    let attributes = kept
        .filter(|text| !text.is_empty() && !bootstrap.is_marked && pacemakers_mark.is_none())
        .or_else(|| {
            let saved =
                move_over::attributes(&marked_file?, (me.id, boot), move_over::booted_secs());
            found.remarks.extend(saved.as_ref().err().map(ToString::to_string));
            serde_json::to_string(&saved.ok()?).ok()
        });
    quorum_memory.forget_left_running();
    if is_written && is_restarting {
        heartbeats.restarted(quorum_memory.was_alone());
        if conf.nodes.len() == 2 {
            heartbeats.wait_for_all_satisfied();
        }
    }
    let (clock, token_ms) = (Clock::start(), heartbeats.token_ms());
    let mut nodelist = nodelist(&conf);
    nodelist.unnamed.entry(me.id).and_modify(|own| *own = Some(host_name));
    let settings = Settings {
        me: me.id,
        boot,
        incarnation,
        nodelist: nodelist.names,
        unnamed: nodelist.unnamed,
        arbitrators: nodelist.arbitrators,
        cluster_name: cluster_name(&conf),
        uuid: uuid(random_u64()?, salt),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        salt,
        token_ms,
        has_setup_marker: bootstrap.is_marked,
        seed: bootstrap.configuration.clone(),
        existing_cib_version: found.offer.as_ref().map(existing_cib::Offer::version),
        // The file with changes made without quorum normally does not exist.
        decisions: fs::read_to_string(paths.cib_dir().join(DECISIONS)).unwrap_or_default(),
        attributes: attributes.unwrap_or_default(),
        met: match is_written {
            true => quorum_memory.met(),
            false => meetings::without_log(&quorum_memory.met()),
        },
        may_go_alone: true,
        at_once_bytes: crate::core::work::AT_ONCE_BYTES,
    };
    let now = clock.now();
    let mut first = Vec::new();
    let mut core = NodeCore::open(settings, recovered.state, now, &mut first);
    core.restore_tickets(now, &saved_tickets, &mut first);
    match event_files::read(&paths.events_dir(), KEPT_MAX) {
        Ok(events) => core.restore_events(events),
        Err(error) => tracing::warn!("cannot read the saved events: {error}"),
    }
    let fencing_file = FencingFile::open(&paths.events_dir(), &mut core);

    let (log_done_sender, log_done) = mpsc::unbounded_channel();
    let cannot = |what: &str, e: &io::Error| fatal(format!("cannot start {what}: {e}"));
    let log = log_thread(store, restart, log_done_sender)
        .map_err(|e| cannot("the thread that writes the replicated log", &e))?;
    let inputs = Inputs::new(paths.pengine_dir());
    let events = super::event_writer::EventWriter::new(paths.events_dir());
    let file_writer =
        spawn_file_writer(paths.cib_dir(), view_file, attributes_file.clone(), events, inputs)
            .map_err(|e| cannot("the thread that writes files", &e))?;
    let (may_link, linked) = oneshot::channel();
    let executor = ExecutorLink::spawn(paths.lrmd_socket(), linked);
    let program =
        exec::own_program().map_err(|e| fatal(format!("cannot find this program: {e}")))?;
    let planner = Planner::spawn(Scheduler::new(program), large, clock);
    let (tool_sender, tool_inputs) = mpsc::channel(INBOX_MAX);
    let (publisher, published) = Publisher::new(core.document_parts());
    large.spawn(super::file_access::start(paths, published.document.clone()));
    let beginning = StartupTasks {
        me: me.id,
        name: me.name.clone(),
        found,
        tickets: moved_tickets,
        tickets_file,
        state,
        mark: startup_tasks::mark(paths),
        tools: tool_sender.clone(),
        shown: published.clone(),
    };
    tokio::spawn(beginning.run(may_link));
    super::deleted_files::watch(paths, &conf, tool_sender.clone())
        .map_err(|e| cannot("the thread that restores deleted files", &e))?;
    let _of_tools = large.enter();
    let remote_tools =
        tools::serve(&paths.node_socket(), &paths.uidgid_dir(), tool_sender, published).map_err(
            |e| fatal(format!("cannot listen on {}: {e}", paths.node_socket().display())),
        )?;
    core.note_conf_warnings(now, conf.warnings.iter().map(|warning| warning.in_file(&conf.file)));
    let files = (FileQueue::new(file_writer.sender, attributes_file), file_writer.write_error);
    if first_address.is_none() {
        tracing::warn!(
            "the name of this node on its first link does not resolve; until it does, the first \
             mount of a shared file system waits"
        );
    }
    let dlm = DlmLink::bind(&paths.dlm_socket(), first_address.or_else(|| core.dlm_address()))
        .map_err(|e| fatal(format!("cannot listen on {}: {e}", paths.dlm_socket().display())))?;
    let (remotes, restored) = RemoteLinks::bind(paths, remote_tools).map_err(|e| {
        fatal(format!("cannot listen on {}: {e}", paths.remotes_socket().display()))
    })?;
    for input in restored {
        core.handle(clock.now(), Input::Remote(input), &mut first);
    }
    let components = Components {
        network: Network::new(me.id, &conf, paths, heartbeats, (peers, peer_inputs)),
        storage: Storage::new(
            (log, log_done),
            files,
            fencing_file,
            bootstrap,
            quorum_memory,
            ticket_files,
            paths.cib_dir().join(DECISIONS),
        ),
        executor,
        dlm,
        remotes,
        planner,
        fence_agents: FenceAgents::new(paths),
        checks: LivenessChecks::new(paths.lrmd_socket()),
        alerts: Alerts::new(),
        sbd: SbdClient::new(paths, &conf),
        tool_inputs,
        publisher,
        rereads: Rereads::new(paths.corosync_conf()),
    };
    let daemon = Daemon::new(core, clock, components);
    Ok(Started { daemon, first, file_writer: file_writer.thread, lock })
}

/// Creates missing directories with the same owners and modes as Pacemaker's packages.
fn make_directories(paths: &Paths) -> Result<(), Fatal> {
    let wanted = [
        (paths.run_dir(), 0o755, Owner::Writer),
        (paths.cib_dir(), 0o750, Owner::Cluster),
        (paths.pengine_dir(), 0o750, Owner::Cluster),
    ];
    for (directory, mode, owner) in wanted {
        files::make_directory(&directory, mode, owner)
            .map_err(|e| fatal(format!("cannot create {}: {e}", directory.display())))?;
    }
    Ok(())
}

/// Restricts access to the CIB files and the replicated log, which contain passwords. This runs at
/// each start because earlier versions left them world-readable.
fn restrict_permissions(paths: &Paths) {
    let log = paths.cib_dir().join("raft");
    for (directory, mode, keeping) in [
        (paths.cib_dir(), 0o750, FileOptions::CONFIGURATION),
        (log.join("archive"), 0o700, FileOptions::SECRET),
        (log, 0o700, FileOptions::SECRET),
    ] {
        if let Err(error) = files::restrict(&directory, mode, keeping) {
            let directory = directory.display();
            tracing::warn!(
                "cannot restrict access to {directory}, so other users may read it: {error}"
            );
        }
    }
}

fn lock(path: &Path) -> Result<Flock<fs::File>, Fatal> {
    let file = fs::OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path)
        .map_err(|e| fatal(format!("cannot open {}: {e}", path.display())))?;
    Flock::lock(file, FlockArg::LockExclusiveNonblock).map_err(|(_file, error)| {
        fatal(format!(
            "another `systole node` runs on this host (it holds {}: {error})",
            path.display()
        ))
    })
}

/// Listens on every link of this node, at the addresses that the heartbeats use. A daemon that
/// `is_restarting` accepts a missing address, because its node would be fenced otherwise.
fn listen(
    own: &[SocketAddr],
    failed: &[LinkError],
    is_restarting: bool,
) -> Result<Vec<TcpListener>, Fatal> {
    if let (true, Some(error)) = (own.is_empty(), failed.first()) {
        return Err(fatal(model::with_causes(error)));
    }
    let mut listeners = Vec::new();
    for address in own {
        let error = match super::peers::listener(*address) {
            Ok(listener) => {
                listeners.push(listener);
                continue;
            }
            Err(error) => error,
        };
        let hint = match error.kind() {
            io::ErrorKind::AddrNotAvailable if is_restarting => continue,
            io::ErrorKind::AddrNotAvailable => {
                "this host has no such address: configure it, or correct ringX_addr in \
                 corosync.conf"
            }
            io::ErrorKind::AddrInUse => {
                "another program, such as corosync, uses this port: stop it, or give this \
                 cluster another mcastport"
            }
            _ => "check ringX_addr and mcastport in corosync.conf",
        };
        return Err(fatal(format!("cannot listen on TCP {address}: {error}; {hint}")));
    }
    Ok(listeners)
}

fn random_u64() -> Result<u64, Fatal> {
    exec::random_id()
        .map(|id| u64::try_from(id & u128::from(u64::MAX)).unwrap_or(0))
        .map_err(|e| fatal(format!("cannot read random numbers: {e}")))
}

/// Formats two random numbers as a version 4 UUID.
fn uuid(high: u64, low: u64) -> String {
    let number = (u128::from(high) << 64) | u128::from(low);
    let number = number & !(0xf << 76) & !(0x3 << 62) | (0x4 << 76) | (0x2 << 62);
    let text = format!("{number:032x}");
    format!("{}-{}-{}-{}-{}", &text[..8], &text[8..12], &text[12..16], &text[16..20], &text[20..])
}

#[cfg(test)]
mod tests {
    use super::uuid;

    #[test]
    fn a_uuid_has_the_usual_form() {
        let made = uuid(u64::MAX, 0);
        assert_eq!(made, "ffffffff-ffff-4fff-8000-000000000000");
    }
}

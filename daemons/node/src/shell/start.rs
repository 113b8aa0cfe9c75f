//! Starts the node daemon: reads the configuration, binds the sockets, opens the replicated log and
//! runs the event loop.
//!
//! A startup error is reported as one sentence to the user of `pcs cluster start`.

use std::fs;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread::JoinHandle;
use std::time::Duration;

use nix::fcntl::{Flock, FlockArg};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::{mpsc, oneshot};

use cib::Element;
use cib::move_over::Mark;
use corosync_conf::{Conf, NodeEntry};
use crmd::inputs::Inputs;
use exec::files::{self, FileOptions, Owner};
use exec::log::Setup;
use exec::pacemaker::{Settings as HostSettings, StartState};
use membership::heartbeat::{self, LinkError};
use membership::key_change::Keys;
use membership::raft::log_store::{LogStore, Recovered};
use model::group::LinkId;
use model::{BootId, Incarnation, NodeName, Paths};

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
use super::existing_cib::{self, ExistingCib};
use super::fence_agents::FenceAgents;
use super::fencing_file::FencingFile;
use super::heartbeats::Heartbeats;
use super::key_socket::{self, ClusterKeys, KeyRequest};
use super::liveness_checks::LivenessChecks;
use super::marker;
use super::move_over::{self, PendingTickets};
use super::peers::{PeerInput, Peers};
use super::publisher::Publisher;
use super::quorum_memory::QuorumMemory;
use super::reload::Rereads;
use super::remote_links::RemoteLinks;
use super::restart::{FileQueue, RestartFiles};
use super::run::{Components, Daemon, End};
use super::sbd_report::SbdClient;
use super::scheduler::Scheduler;
use super::ticket_files::TicketFiles;
use super::tools;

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

/// The daemon's tokio runtimes.
struct Runtimes {
    /// Runs only the event loop and its timer, so that a tick wakes no other thread.
    event_loop: Runtime,
    /// Runs the connections to other nodes, which never block. With a second worker, each message
    /// would wake both.
    peers: Runtime,
    /// Runs all other tasks. Some of them wait for the disk.
    tasks: Runtime,
    /// Serves the tools. Parsing or writing a large CIB delays the timers and I/O of the runtime that
    /// does it, and this must not affect the event loop or peer connections.
    large: Runtime,
}

impl Runtimes {
    fn new() -> io::Result<Self> {
        let threads = |name: &str, count| {
            Builder::new_multi_thread().worker_threads(count).thread_name(name).enable_all().build()
        };
        Ok(Self {
            event_loop: Builder::new_current_thread().enable_time().build()?,
            peers: threads("peers", 1)?,
            tasks: threads("node", 2)?,
            large: threads("documents", 2)?,
        })
    }
}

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
        report_refusal(&error.to_string());
        return ExitCode::from(NO_RESTART);
    }
    super::trust::install_provider();
    let Runtimes { event_loop, peers, tasks, large } = match Runtimes::new() {
        Ok(runtimes) => runtimes,
        Err(error) => return refuse(&format!("failed to start: {error}")),
    };
    let ended = event_loop.block_on(async {
        let tick = std::pin::pin!(tokio::time::sleep(Duration::ZERO));
        let _of_tasks = tasks.enter();
        let started = start(&paths, host.start_state, peers.handle(), large.handle()).await;
        let started = started.inspect_err(|error| record_start_failure(&paths, error))?;
        StartFailure::clear(&paths);
        let Started { daemon, first, file_writer, lock } = started;
        exec::notify::ready("running");
        tracing::info!("the node daemon has started (version {})", model::version::get());
        let _marker = marker::spawn().inspect_err(|error| {
            let name = marker::PROGRAM;
            tracing::warn!("cannot start {name}, which monitoring tools look for: {error}");
        });
        let ended = daemon.run(first, tick).await.map_err(|e| fatal(format!("failed to run: {e}")));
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
            peers.shutdown_background();
            tasks.shutdown_background();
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
    report_refusal(text);
    ExitCode::FAILURE
}

fn report_refusal(text: &str) {
    tracing::error!("{text}");
    exec::notify::failed(text);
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
    file_writer: JoinHandle<()>,
    /// The lock that prevents a second daemon from starting. It is held for as long as this daemon
    /// runs.
    lock: Flock<fs::File>,
}

/// The configuration and identity of this node, as the daemon finds them when it starts.
struct Host {
    conf: Conf,
    me: NodeEntry,
    keys: Keys,
    boot: BootId,
    salt: u64,
}

impl Host {
    fn read(paths: &Paths) -> Result<Self, Fatal> {
        let conf = read_conf(&paths.corosync_conf())?;
        log_warnings(&conf);
        let me = local_node(&conf, &paths.corosync_conf())?.clone();
        heartbeat::discard_staged_keys(&conf, paths);
        let keys = heartbeat::read_keys(&conf, paths).map_err(|e| fatal(model::with_causes(&e)))?;
        if heartbeat::is_other_than_default(&keys.current.0, &paths.corosync_authkey()) {
            tracing::warn!(
                "the key that corosync.conf names differs from {}, which nodes with the first \
             version of Systole use; upgrade all nodes, or make both keys equal",
                paths.corosync_authkey().display()
            );
        }
        let boot = exec::boot_id(&paths.boot_id())
            .map_err(|e| fatal(format!("cannot read the boot ID: {e}")))?;
        let salt = random_u64()?;
        Ok(Self { conf, me, keys, boot, salt })
    }
}

/// The replicated log, and the files in which an earlier daemon has left its state.
struct Stored {
    store: LogStore,
    recovered: Recovered,
    incarnation: Incarnation,
    restart: RestartFiles,
    quorum_memory: QuorumMemory,
    /// The `cib.xml` that a move between Pacemaker and Systole has marked.
    marked_file: Option<(Element, Mark)>,
    /// `true` if Pacemaker has run here since Systole did.
    follows_pacemaker: bool,
}

impl Stored {
    fn open(paths: &Paths, boot: BootId) -> Result<Self, Fatal> {
        let marked_file = move_over::marked_file(&paths.cib_dir());
        let pacemakers_mark =
            marked_file.as_ref().and_then(|(document, _)| Mark::of_pacemaker(document));
        if let Some(mark) = pacemakers_mark {
            move_over::set_log_aside(&paths.cib_dir(), mark, wall_time().secs()).map_err(|e| {
                fatal(format!(
                    "cannot move the former configuration database in {} away: {e}",
                    paths.cib_dir().display()
                ))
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
        let follows_pacemaker = pacemakers_mark.is_some();
        Ok(Self {
            store,
            recovered,
            incarnation,
            restart,
            quorum_memory,
            marked_file,
            follows_pacemaker,
        })
    }

    /// Returns `false` if the replicated log is missing or empty. It is empty if the node restarts
    /// before the cluster has had a DC.
    fn is_written(&self) -> bool {
        self.recovered.state.as_ref().is_some_and(|log| !log.is_unwritten())
    }
}

/// The heartbeats and the connections to other nodes.
struct Links {
    heartbeats: Heartbeats,
    peers: (Peers, mpsc::Receiver<PeerInput>),
    keys: ClusterKeys,
    host_name: NodeName,
    /// This node's address on its first link, which the lock manager uses.
    first_address: Option<IpAddr>,
    /// `true` if an earlier daemon has ended only moments ago.
    is_restarting: bool,
}

impl Links {
    async fn start(
        paths: &Paths,
        host: &Host,
        stored: &Stored,
        key_requests: mpsc::Receiver<KeyRequest>,
        runtime: &Handle,
    ) -> Result<Self, Fatal> {
        let Host { conf, me, keys, boot, salt: _ } = host;
        let incarnation = stored.incarnation;
        let (addresses, unresolved) = heartbeat::resolve(conf);
        let own_addresses: Vec<SocketAddr> =
            addresses.get(&me.id).into_iter().flat_map(|links| links.values().copied()).collect();
        let first_link = me.addresses.keys().next().copied().map(LinkId);
        let first_address =
            first_link.and_then(|link| Some(addresses.get(&me.id)?.get(&link)?.ip()));
        let is_restarting = stored.quorum_memory.is_recent();
        let listeners = listen(&own_addresses, &unresolved, is_restarting)?;
        let identity = membership::core::Identity {
            node: me.id,
            boot: *boot,
            incarnation,
            seed: random_u64()?,
            last_view: fs::read_to_string(view_file(paths))
                .ok()
                .and_then(|text| text.trim().parse().ok())
                .unwrap_or(0),
        };
        let keys = ClusterKeys::new(keys.clone(), conf, me.id, key_requests);
        let (keyring, trust) = keys.credentials().map_err(|e| fatal(model::with_causes(&e)))?;
        let host_name: NodeName = host_name().into();
        let config = heartbeat::Config {
            identity,
            conf: conf.clone(),
            keyring,
            host_name: host_name.clone(),
            votes: stored.quorum_memory.votes().filter(|_| is_restarting && stored.is_written()),
        };
        let heartbeats =
            Heartbeats::start(config).await.map_err(|e| fatal(model::with_causes(&e)))?;
        let (peer_sender, peer_inputs) = mpsc::channel(INBOX_MAX);
        let hello = wire::peer::Hello {
            node: me.id.0,
            incarnation: incarnation.0,
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        let mut peers = Peers::start(runtime.clone(), hello, trust, listeners, peer_sender)
            .map_err(|e| fatal(format!("cannot listen for other nodes: {e}")))?;
        peers.configure(&peer_addresses(conf, me.id, &addresses));
        Ok(Self {
            heartbeats,
            peers: (peers, peer_inputs),
            keys,
            host_name,
            first_address,
            is_restarting,
        })
    }

    /// Tells the heartbeats that this daemon continues the membership of an earlier one.
    fn resume(&self, conf: &Conf, quorum_memory: &QuorumMemory) {
        self.heartbeats.restarted(quorum_memory.was_alone());
        if conf.nodes.len() == 2 {
            self.heartbeats.wait_for_all_satisfied();
        }
    }
}

/// The data with which a node begins, apart from its replicated log.
struct Inherited {
    bootstrap: Bootstrap,
    found: ExistingCib,
    moved_tickets: PendingTickets,
    /// The transient attributes, as JSON.
    attributes: Option<String>,
}

impl Inherited {
    fn read(paths: &Paths, host: &Host, stored: &Stored) -> Result<Self, Fatal> {
        let has_log = stored.recovered.state.is_some();
        let bootstrap = Bootstrap::read(paths.birth_mark(), has_log).map_err(fatal)?;
        if !stored.is_written() {
            executor_link::forget_authority(&paths.lrmd_socket());
        }
        // Examine `cib.xml` now, before the committed configuration overwrites it.
        let has_configuration = stored.is_written() || bootstrap.configuration.is_some();
        let mut found = existing_cib::examine(&paths.cib_dir(), has_configuration);
        let marked_file = stored.marked_file.as_ref();
        let moved_tickets = PendingTickets::load(
            &PendingTickets::path(paths),
            marked_file,
            move_over::booted_secs(),
        );
        // Restore the saved transient attributes, unless they belong to a former cluster. Otherwise
        // use those saved during a migration from Pacemaker, if there are any.
        let kept = fs::read_to_string(attributes_file(paths)).ok();
        let attributes = kept
            .filter(|text| !text.is_empty() && !bootstrap.is_marked && !stored.follows_pacemaker)
            .or_else(|| {
                let own = (host.me.id, host.boot);
                let saved = move_over::attributes(marked_file?, own, move_over::booted_secs());
                found.remarks.extend(saved.as_ref().err().map(ToString::to_string));
                serde_json::to_string(&saved.ok()?).ok()
            });
        Ok(Self { bootstrap, found, moved_tickets, attributes })
    }
}

fn view_file(paths: &Paths) -> PathBuf {
    paths.cib_dir().join("view")
}

fn attributes_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("attributes.json")
}

fn settings(
    paths: &Paths,
    host: &Host,
    stored: &Stored,
    links: &Links,
    inherited: &Inherited,
) -> Result<Settings, Fatal> {
    let Inherited { bootstrap, found, attributes, .. } = inherited;
    let mut nodelist = nodelist(&host.conf);
    nodelist.unnamed.entry(host.me.id).and_modify(|own| *own = Some(links.host_name.clone()));
    Ok(Settings {
        me: host.me.id,
        boot: host.boot,
        incarnation: stored.incarnation,
        nodelist: nodelist.names,
        unnamed: nodelist.unnamed,
        arbitrators: nodelist.arbitrators,
        cluster_name: cluster_name(&host.conf),
        uuid: uuid(random_u64()?, host.salt),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        salt: host.salt,
        token_ms: links.heartbeats.token_ms(),
        has_setup_marker: bootstrap.is_marked,
        seed: bootstrap.configuration.clone(),
        existing_cib_version: found.offer.as_ref().map(existing_cib::Offer::version),
        // The file with changes made without quorum normally does not exist.
        decisions: fs::read_to_string(paths.cib_dir().join(DECISIONS)).unwrap_or_default(),
        attributes: attributes.clone().unwrap_or_default(),
        met: match stored.is_written() {
            true => stored.quorum_memory.met(),
            false => meetings::without_log(&stored.quorum_memory.met()),
        },
        may_go_alone: true,
        at_once_bytes: crate::core::work::AT_ONCE_BYTES,
    })
}

async fn start(
    paths: &Paths,
    state: StartState,
    peers: &Handle,
    large: &Handle,
) -> Result<Started, Fatal> {
    make_directories(paths)?;
    let lock = lock(&paths.run_dir().join("node.lock"))?;
    let socket = heartbeat::key_socket(paths);
    let key_requests = key_socket::listen(&socket).map_err(|e| cannot_listen(&socket, &e))?;
    let host = Host::read(paths)?;
    restrict_permissions(paths);
    let mut stored = Stored::open(paths, host.boot)?;
    let links = Links::start(paths, &host, &stored, key_requests, peers).await?;
    let inherited = Inherited::read(paths, &host, &stored)?;
    let ticket_files = TicketFiles::new(paths);
    let saved_tickets = ticket_files.read();
    stored.quorum_memory.forget_left_running();
    if stored.is_written() && links.is_restarting {
        links.resume(&host.conf, &stored.quorum_memory);
    }

    let clock = Clock::start();
    let settings = settings(paths, &host, &stored, &links, &inherited)?;
    let (now, mut first) = (clock.now(), Vec::new());
    let mut core = NodeCore::open(settings, stored.recovered.state.take(), now, &mut first);
    core.restore_tickets(now, &saved_tickets, &mut first);
    match event_files::read(&paths.events_dir(), KEPT_MAX) {
        Ok(events) => core.restore_events(events),
        Err(error) => tracing::warn!("cannot read the saved events: {error}"),
    }

    let Inherited { bootstrap, found, moved_tickets, .. } = inherited;
    let (storage, file_writer) = start_storage(paths, stored, bootstrap, ticket_files, &mut core)?;
    let Host { conf, me, .. } = host;
    let (may_link, linked) = oneshot::channel();
    let executor = ExecutorLink::spawn(paths.lrmd_socket(), linked);
    let program = exec::own_program()
        .map_err(|e| fatal(format!("cannot find the path of the systole executable: {e}")))?;
    let planner = Planner::spawn(Scheduler::new(program), large, clock);
    let (tool_sender, tool_inputs) = mpsc::channel(INBOX_MAX);
    let (publisher, published) = Publisher::new(core.document_parts());
    large.spawn(super::file_access::start(paths, published.document.clone()));
    let beginning = StartupTasks {
        me: me.id,
        name: me.name.clone(),
        found,
        tickets: moved_tickets,
        tickets_file: PendingTickets::path(paths),
        state,
        mark: startup_tasks::mark(paths),
        tools: tool_sender.clone(),
        shown: published.clone(),
    };
    tokio::spawn(beginning.run(may_link));
    super::deleted_files::watch(paths, &conf, tool_sender.clone())
        .map_err(|e| cannot_start("the thread that restores deleted files", &e))?;
    let _of_tools = large.enter();
    let socket = paths.node_socket();
    let remote_tools = tools::serve(&socket, &paths.uidgid_dir(), tool_sender, published)
        .map_err(|e| cannot_listen(&socket, &e))?;
    core.note_conf_warnings(now, conf.warnings.iter().map(|warning| warning.in_file(&conf.file)));
    let dlm = bind_dlm(paths, links.first_address, &core)?;
    let (remotes, restored) = RemoteLinks::bind(paths, remote_tools)
        .map_err(|e| cannot_listen(&paths.remotes_socket(), &e))?;
    for input in restored {
        core.handle(clock.now(), Input::Remote(input), &mut first);
    }
    let components = Components {
        network: Network::new(me.id, &conf, paths, links.heartbeats, links.peers, links.keys),
        storage,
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
    Ok(Started { daemon, first, file_writer, lock })
}

/// Starts the threads that write to the disk. Also returns the one that writes files.
fn start_storage(
    paths: &Paths,
    stored: Stored,
    bootstrap: Bootstrap,
    ticket_files: TicketFiles,
    core: &mut NodeCore,
) -> Result<(Storage, JoinHandle<()>), Fatal> {
    let fencing_file = FencingFile::open(&paths.events_dir(), core);
    let (log_done_sender, log_done) = mpsc::unbounded_channel();
    let log = log_thread(stored.store, stored.restart, log_done_sender)
        .map_err(|e| cannot_start("the thread that writes the replicated log", &e))?;
    let inputs = Inputs::new(paths.pengine_dir());
    let events = super::event_writer::EventWriter::new(paths.events_dir());
    let writer = spawn_file_writer(
        paths.cib_dir(),
        view_file(paths),
        attributes_file(paths),
        events,
        inputs,
    )
    .map_err(|e| cannot_start("the thread that writes files", &e))?;
    let storage = Storage::new(
        (log, log_done),
        (FileQueue::new(writer.sender, attributes_file(paths)), writer.write_error),
        fencing_file,
        bootstrap,
        stored.quorum_memory,
        ticket_files,
        paths.cib_dir().join(DECISIONS),
    );
    Ok((storage, writer.thread))
}

fn bind_dlm(
    paths: &Paths,
    first_address: Option<IpAddr>,
    core: &NodeCore,
) -> Result<DlmLink, Fatal> {
    if first_address.is_none() {
        tracing::warn!(
            "the name of this node on its first link does not resolve; until it does, the first \
             mount of a shared file system waits"
        );
    }
    DlmLink::bind(&paths.dlm_socket(), first_address.or_else(|| core.dlm_address()))
        .map_err(|e| cannot_listen(&paths.dlm_socket(), &e))
}

fn cannot_start(thread: &str, error: &io::Error) -> Fatal {
    fatal(format!("cannot start {thread}: {error}"))
}

fn cannot_listen(socket: &Path, error: &io::Error) -> Fatal {
    fatal(format!("cannot listen on {}: {error}", socket.display()))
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

//! The director's event loop, which handles check results, control requests and timers.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::Write as _;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use model::Monotonic;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;

use super::attributes::Attributes;
use super::control::{ControlRequest, ControlResponse, socket};
use super::handover::{Handover, Inherited};
use super::report::ServerHistory;
use super::{FIREWALL_REMEDY, Server, State, firewall_attribute};
use crate::checks::{self, Checker};
use crate::core::{
    Change, Check, CheckOutcome as Checked, Effect, Event, Health, Monitor, Pool, Probe, Rates,
    Scheduler, ServerAddress, Settings, Table, least,
};
use crate::kernel::Kernel;

/// The interval at which connections are counted for the least-connection schedulers.
const COUNT_INTERVAL: Duration = Duration::from_secs(1);

/// The open file limit to request. Each running check needs up to two descriptors, so the default
/// of 1,024 is too low for the maximum number of servers.
const OPEN_FILES_MAX: u64 = 16_384;

/// The number of TCP checks that one task runs as a batch.
const TCP_BATCH_SIZE: usize = 256;

/// The reason shown for a server that the previous instance of the load balancer had marked as
/// down, until this instance has checked it.
const INHERITED: &str = "it was down under the previous director";

/// The prefix of the reason shown for a recovered server that gets no clients until the delay in
/// the `return` parameter has passed.
const RETURNING: &str = "it answers, and gets clients at";

/// The delay before retrying a kernel update that failed.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// Runs a director. Takes its id as the only argument and its parameters as JSON on stdin. Prints
/// `ready` or an error message to stdout.
#[allow(clippy::print_stdout, reason = "who started this process reads it")]
pub fn main(arguments: &[OsString]) -> ExitCode {
    exec::daemon::begin(c"director");
    if let Ok((_, most)) = getrlimit(Resource::RLIMIT_NOFILE) {
        // A failure is ignored, because the limit only matters if many servers time out at once.
        let _refused = setrlimit(Resource::RLIMIT_NOFILE, most.min(OPEN_FILES_MAX), most);
    }
    let paths = model::Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let settings = exec::pacemaker::Settings::from_env(&paths);
    let setup = exec::log::Setup::shared("systole-director", &["director"], &settings, &paths);
    let _log = exec::log::start(&setup);
    let words: Vec<String> = arguments.iter().map(|w| w.to_string_lossy().into_owned()).collect();
    let ended =
        match words.as_slice() {
            [id] => tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .map_err(|error| error.to_string())
                .and_then(|runtime| runtime.block_on(serve(id))),
            _ => Err("the resource ID is missing; only the resource agent may start this process"
                .to_owned()),
        };
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            tracing::error!("{why}");
            println!("{why}");
            ExitCode::FAILURE
        }
    }
}

async fn serve(id: &str) -> Result<(), String> {
    let parameters =
        std::io::read_to_string(std::io::stdin()).map_err(|error| error.to_string())?;
    let parameters = serde_json::from_str(&parameters).map_err(|error| error.to_string())?;
    let settings = Settings::parse(&parameters).map_err(|error| error.to_string())?;
    let kernel = Kernel::new(id, &settings)?;
    let path = socket(id);
    let failed = |error: std::io::Error| format!("cannot listen on {}: {error}", path.display());
    if let Some(directory) = path.parent() {
        std::fs::create_dir_all(directory).map_err(failed)?;
    }
    let listener = UnixListener::bind(&path).map_err(failed)?;
    let (results, mut answered) = mpsc::unbounded_channel();
    let (handover, inherited) = Handover::begin(id, &settings).await;
    let mut director = Director::new(id, settings, kernel, results, handover);
    director.inherit(&inherited);
    director.apply().await?;
    // Tell the resource agent that startup is complete. It stops reading stdout after this line.
    let _unread = writeln!(std::io::stdout(), "ready");
    let mut counting = tokio::time::interval(COUNT_INTERVAL);
    counting.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        director.tick();
        // Ignore the result, because `apply` stores an error in `last_error` and retries later.
        let _tried = director.apply().await;
        let wait = director.wait();
        tokio::select! {
            answer = answered.recv() => {
                let mut next = answer;
                while let Some((probe, result)) = next {
                    director.handle(Event::Checked(probe, result));
                    next = answered.try_recv().ok();
                }
            }
            accepted = listener.accept() => {
                if let Ok((stream, _)) = accepted
                    && director.serve_request(stream).await
                {
                    return Ok(());
                }
            }
            _ = counting.tick(), if director.needs_counts() => {
                let began = Instant::now();
                director.count();
                // Delay the next count so that counting takes at most 1% of the time, because the
                // kernel can hold very many connections.
                counting.reset_after(COUNT_INTERVAL.max(began.elapsed() * 100));
            }
            () = tokio::time::sleep(wait) => {}
        }
    }
}

type CompletedCheck = (Probe, Checked);

struct Director {
    id: String,
    began: Instant,
    settings: Settings,
    monitor: Monitor,
    checker: Checker,
    results: mpsc::UnboundedSender<CompletedCheck>,
    kernel: Kernel,
    /// The real servers and weights that were last applied to the kernel.
    table: Table,
    /// The time and message of the last kernel update, if it failed.
    last_error: Option<(Instant, String)>,
    servers: BTreeMap<String, Server>,
    history: ServerHistory,
    connections: BTreeMap<ServerAddress, u64>,
    attributes: Attributes,
    handover: Handover,
    /// The number of hosts that were known to respond to pings at the last tick.
    echoing_count: usize,
    /// A description of the firewall chain that drops client connections, if any.
    firewall: Option<String>,
    /// `true` if the state has changed since the last kernel update.
    is_changed: bool,
}

impl Director {
    fn new(
        id: &str,
        settings: Settings,
        kernel: Kernel,
        results: mpsc::UnboundedSender<CompletedCheck>,
        handover: Handover,
    ) -> Self {
        let mut director = Self {
            id: id.to_owned(),
            began: Instant::now(),
            monitor: Monitor::new(settings.timing),
            checker: Checker::new(&settings),
            settings,
            results,
            kernel,
            table: Table::new(),
            last_error: None,
            servers: BTreeMap::new(),
            history: ServerHistory::new(jiff::Timestamp::now().as_millisecond()),
            connections: BTreeMap::new(),
            attributes: Attributes::new(),
            handover,
            echoing_count: 0,
            firewall: None,
            is_changed: true,
        };
        director.watch();
        director
    }

    fn now(&self) -> Monotonic {
        Monotonic(u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    fn probes<'a>(&'a self, server: &'a crate::core::Server) -> impl Iterator<Item = Probe> + 'a {
        let settings = &self.settings;
        settings.virtuals.iter().map(move |address| settings.probe(address, server))
    }

    /// Passes the configured servers to the health monitor, and drops the state of removed servers.
    fn watch(&mut self) {
        let probes: BTreeSet<Probe> =
            self.settings.servers.iter().flat_map(|server| self.probes(server)).collect();
        let now = self.now();
        self.monitor.watch(now, self.settings.timing, probes);
        let names: BTreeSet<String> = self.settings.servers.iter().map(|s| s.name()).collect();
        for gone in self.servers.keys().filter(|name| !names.contains(*name)) {
            self.attributes.remove(Server::attribute(&self.id, gone));
        }
        self.servers.retain(|name, _| names.contains(name));
        self.history.retain(|name| names.contains(name));
        self.is_changed = true;
    }

    /// Publishes the state "unknown" for servers that were added at run time. Other nodes would
    /// otherwise assume that a server without an attribute is up.
    fn announce_new(&mut self) {
        let is_new = |server: &&crate::core::Server| {
            let mut probes = self.probes(server);
            !self.servers.contains_key(&server.name())
                && probes.any(|probe| self.monitor.health(&probe) == Health::Unknown)
        };
        let new: Vec<String> =
            self.settings.servers.iter().filter(is_new).map(|server| server.name()).collect();
        for name in new {
            let server = Server {
                name: name.clone(),
                state: State::Unknown,
                since: now_as_text(),
                why: "its first check is running".to_owned(),
                connections: None,
                rates: None,
            };
            self.attributes.set(Server::attribute(&self.id, &name), server.value());
            self.servers.insert(name, server);
        }
    }

    /// Adopts the server states saved by the previous instance of this load balancer.
    fn inherit(&mut self, Inherited { states, echoing }: &Inherited) {
        self.checker.echoing().extend(echoing);
        let mut down = Vec::new();
        for (server, state) in self.settings.servers.iter().zip(states) {
            for probe in self.probes(server).collect::<BTreeSet<Probe>>() {
                match state {
                    State::Up => self.monitor.inherit(&probe, true),
                    State::Down if probe.check != Check::Unchecked => {
                        self.monitor.inherit(&probe, false);
                        down.push(probe);
                    }
                    State::Down | State::Unknown => {}
                }
            }
        }
        for probe in down {
            let why = INHERITED.to_owned();
            self.record_change(&Change { probe, is_up: false, why, returns_in_ms: None });
        }
    }

    /// Publishes the server states, so that the next instance of this load balancer can adopt them
    /// after a restart or failover.
    fn publish(&self) {
        let states = self.settings.servers.iter().map(|server| {
            let healths: Vec<Health> =
                self.probes(server).map(|p| self.monitor.health(&p)).collect();
            match (healths.contains(&Health::Down), healths.contains(&Health::Unknown)) {
                (true, _) => State::Down,
                (false, true) => State::Unknown,
                (false, false) => State::Up,
            }
        });
        self.handover.publish(&self.settings, states.collect(), &self.checker.echoing());
    }

    /// Reports a firewall that drops the clients' connections, in the log and as a node attribute.
    async fn check_firewall(&mut self) {
        let found = self.kernel.blocking_chain(&self.settings).await;
        if found == self.firewall {
            return;
        }
        let attribute = firewall_attribute(&self.id);
        match &found {
            Some(chain) => {
                tracing::warn!("director {}: the firewall's {chain}; {FIREWALL_REMEDY}", self.id);
                self.attributes.set(attribute, chain.clone());
            }
            None => self.attributes.remove(attribute),
        }
        self.firewall = found;
    }

    fn tick(&mut self) {
        self.handle(Event::Tick);
        // Publish again if the number of hosts that answer pings has changed, which can happen
        // without any change of health.
        let count = self.checker.echoing().len();
        if std::mem::replace(&mut self.echoing_count, count) != count {
            self.publish();
        }
    }

    /// Returns the time until the next check or retry is due.
    fn wait(&self) -> Duration {
        let next = self.monitor.next().map(|next| Duration::from_millis(next.since(self.now())));
        let again =
            self.last_error.as_ref().map(|(since, _)| RETRY_DELAY.saturating_sub(since.elapsed()));
        next.into_iter().chain(again).min().unwrap_or(Duration::from_secs(3600))
    }

    fn handle(&mut self, event: Event) {
        let mut effects = Vec::new();
        self.monitor.handle(self.now(), event, &mut effects);
        let mut tcp_probes = Vec::new();
        for effect in effects {
            match effect {
                Effect::Check(probe) if probe.check == Check::Tcp => tcp_probes.push(probe),
                Effect::Check(probe) => {
                    let (checker, results) = (self.checker.clone(), self.results.clone());
                    tokio::spawn(async move {
                        let answer = checker.check(&probe).await;
                        // The send fails only if the process is about to exit.
                        let _ended = results.send((probe, answer));
                    });
                }
                Effect::Changed(change) => self.record_change(&change),
            }
        }
        for probes in tcp_probes.chunks(TCP_BATCH_SIZE) {
            let (checker, results, probes) =
                (self.checker.clone(), self.results.clone(), probes.to_vec());
            tokio::spawn(async move {
                let tell = |probe, answer| {
                    // The send fails only if the process is about to exit.
                    let _ended = results.send((probe, answer));
                };
                checker.connect(probes, tell).await;
            });
        }
    }

    /// Stores, logs and publishes the new state of the servers that a change affects.
    fn record_change(&mut self, change: &Change) {
        self.is_changed = true;
        let why = match change.returns_in_ms {
            Some(ms) => format!("{RETURNING} {}", local_time_after(Duration::from_millis(ms))),
            None => change.why.clone(),
        };
        let mut still_down = Vec::new();
        let of_host = self.settings.servers.iter().filter(|server| server.ip == change.probe.ip);
        let affected =
            of_host.filter(|server| self.probes(server).any(|probe| probe == change.probe));
        let mut news = Vec::new();
        for server in affected {
            let healths = self.probes(server).map(|probe| self.monitor.health(&probe));
            let healths: BTreeSet<Health> = healths.collect();
            let state = if healths.contains(&Health::Down) {
                State::Down
            } else if healths.contains(&Health::Unknown) || healths.contains(&Health::Presumed) {
                continue;
            } else {
                State::Up
            };
            let name = server.name();
            let former = self.servers.get(&name).map(|server| server.state);
            if former != Some(state) {
                let since = now_as_text();
                let why = why.clone();
                news.push((
                    former,
                    Server { name, state, since, why, connections: None, rates: None },
                ));
            } else if state == State::Down && !change.is_up {
                still_down.push(name);
            }
        }
        for name in still_down {
            let Some(server) = self.servers.get_mut(&name) else { continue };
            let former = std::mem::replace(&mut server.why, why.clone());
            // Publish only significant changes, because each attribute update triggers an alert and
            // the failure text can differ with each check.
            if former == INHERITED || former.starts_with(RETURNING) != why.starts_with(RETURNING) {
                self.attributes.set(Server::attribute(&self.id, &name), server.value());
            }
        }
        for (former, server) in news {
            let (id, name, why) = (&self.id, &server.name, &server.why);
            match server.state {
                State::Up => tracing::info!("director {id}: server {name} is up: {why}"),
                State::Down => tracing::warn!("director {id}: server {name} is down: {why}"),
                State::Unknown => {}
            }
            if matches!(former, Some(State::Up | State::Down)) {
                self.history.note_change(name, self.now());
            }
            if former.is_some() || server.state == State::Down {
                let attribute = Server::attribute(id, name);
                self.attributes.set(attribute, server.value());
            }
            self.servers.insert(name.clone(), server);
        }
    }

    /// Returns `true` if the director must count connections to emulate a least-connection
    /// scheduler.
    fn needs_counts(&self) -> bool {
        matches!(
            self.settings.scheduler,
            Scheduler::LeastConnections | Scheduler::WeightedLeastConnections
        ) && self.settings.servers.len() > 1
            && self.kernel.needs_shares()
    }

    fn count(&mut self) {
        match self.kernel.count(&self.settings) {
            Ok(connections) => {
                self.is_changed |= self.connections != connections;
                self.connections = connections;
            }
            Err(error) => tracing::debug!(%error, "connections cannot be counted"),
        }
    }

    /// Returns a copy of `pool` with weights that even out the current connection counts.
    fn balanced(&self, pool: &Pool) -> Pool {
        let is_weighted = self.settings.scheduler == Scheduler::WeightedLeastConnections;
        let weight = |weight: &u32| if is_weighted { *weight } else { (*weight).min(1) };
        let weights = pool.servers.iter().map(|(place, value)| (*place, weight(value))).collect();
        let open: u64 = self.connections.values().sum();
        // Estimate the number of new connections that will arrive before connections are counted
        // again.
        let coming = 64 + open / 4;
        Pool { servers: least(&weights, &self.connections, coming), ..*pool }
    }

    /// Updates the kernel if the server states have changed or a retry is due.
    async fn apply(&mut self) -> Result<(), String> {
        let is_due = match &self.last_error {
            None => self.is_changed,
            Some((since, _)) => since.elapsed() >= RETRY_DELAY,
        };
        if !is_due {
            return Ok(());
        }
        self.publish();
        let table = self.settings.table(&self.monitor);
        let shares = if self.needs_counts() {
            table.iter().map(|(address, pool)| (*address, self.balanced(pool))).collect()
        } else {
            table.clone()
        };
        if let Err(why) = self.kernel.apply(&self.settings, &shares).await {
            tracing::error!("director {}: {why}", self.id);
            self.last_error = Some((Instant::now(), why.clone()));
            return Err(why);
        }
        (self.last_error, self.is_changed) = (None, false);
        let former = std::mem::replace(&mut self.table, table);
        self.after_table_change(&former);
        Ok(())
    }

    /// Closes the connections to removed servers. If a virtual server has gained or lost its
    /// required weight of healthy servers (`quorum`), logs that and runs `quorum_up` or
    /// `quorum_down`.
    fn after_table_change(&self, former: &Table) {
        let mut gone = Vec::new();
        for (address, pool) in former {
            let is_here = |place: &ServerAddress| {
                self.table.get(address).is_some_and(|pool| pool.servers.contains_key(place))
            };
            gone.extend(pool.servers.keys().filter(|place| !is_here(place)).copied());
        }
        if !gone.is_empty()
            && let Err(error) = self.kernel.close_connections(&self.settings, &gone)
        {
            tracing::warn!(
                "director {}: cannot close the connections to servers that are down: {error}",
                self.id
            );
        }
        for (address, pool) in &self.table {
            let had_quorum = former.get(address).map(|pool| pool.has_quorum);
            // Skip a virtual server whose quorum is unchanged, or that has too few healthy servers
            // right at startup.
            if had_quorum == Some(pool.has_quorum) || (had_quorum.is_none() && !pool.has_quorum) {
                continue;
            }
            let (word, program) = if pool.has_quorum {
                ("enough", &self.settings.quorum_up)
            } else {
                ("too few", &self.settings.quorum_down)
            };
            tracing::info!("director {}: {address} has {word} servers", self.id);
            if let Some(program) = program.clone() {
                tokio::spawn(async move {
                    let line = program.name();
                    match checks::run(&program).await {
                        Ok(output) if output.status.success() => {}
                        Ok(output) => tracing::warn!("`{line}` ended with {}", output.status),
                        Err(why) => tracing::warn!("{why}"),
                    }
                });
            }
        }
    }

    /// Handles one request on the control socket. Returns `true` if the director must stop.
    async fn serve_request(&mut self, stream: UnixStream) -> bool {
        /// The timeout for client I/O. It is short because a client sends its request immediately.
        const CLIENT_TIMEOUT: Duration = Duration::from_secs(2);
        let mut stream = BufReader::new(stream);
        let mut line = String::new();
        let read = tokio::time::timeout(CLIENT_TIMEOUT, stream.read_line(&mut line)).await;
        let request = match read {
            Ok(Ok(_)) => serde_json::from_str(&line),
            Ok(Err(_)) | Err(_) => return false,
        };
        let is_last = matches!(request, Ok(ControlRequest::Stop));
        let answer = match request {
            Ok(request) => self.answer(request).await,
            Err(error) => {
                ControlResponse { trouble: Some(error.to_string()), ..ControlResponse::default() }
            }
        };
        let mut text = serde_json::to_vec(&answer).unwrap_or_default();
        text.push(b'\n');
        // Errors are ignored, because a client that has disconnected does not need the response.
        let _unread = tokio::time::timeout(CLIENT_TIMEOUT, stream.write_all(&text)).await;
        is_last
    }

    async fn answer(&mut self, request: ControlRequest) -> ControlResponse {
        let mut answer = ControlResponse::default();
        match request {
            ControlRequest::Status => {
                self.count();
                let rates = self.kernel.rates(&self.settings);
                let servers =
                    self.servers.values().map(|server| self.with_load(server, rates.as_ref()));
                answer.servers = servers.map(|one| self.history.report(one, self.now())).collect();
            }
            ControlRequest::Check => {
                if !self.kernel.verify().await {
                    tracing::warn!(
                        "director {}: another program removed its rules from the kernel; restoring them",
                        self.id
                    );
                    self.is_changed = true;
                    // Ignore the result, because `apply` stores an error in `last_error`, which is
                    // reported below.
                    let _tried = self.apply().await;
                }
                self.check_firewall().await;
                answer.trouble = self.last_error.as_ref().map(|(_, why)| why.clone());
            }
            ControlRequest::Change(parameters) => match Settings::parse(&parameters) {
                Ok(settings) => match self.kernel.change(&settings) {
                    Ok(()) => {
                        self.checker.reconfigure(&settings);
                        self.note_drains(&settings);
                        self.settings = settings;
                        self.watch();
                        self.announce_new();
                    }
                    Err(why) => answer.trouble = Some(why),
                },
                Err(why) => answer.trouble = Some(why.to_string()),
            },
            ControlRequest::Stop => {
                tokio::join!(self.attributes.end(), self.handover.end());
            }
        }
        answer
    }

    /// Records the servers that the new `settings` drain or enable.
    fn note_drains(&mut self, settings: &Settings) {
        let before: BTreeMap<String, bool> =
            self.settings.servers.iter().map(|one| (one.name(), one.is_drained)).collect();
        for server in &settings.servers {
            if before.get(&server.name()).is_some_and(|was| *was != server.is_drained) {
                self.history.note_drain(server.name(), now_as_text());
            }
        }
    }

    fn with_load(&self, server: &Server, rates: Option<&BTreeMap<ServerAddress, Rates>>) -> Server {
        if !self.kernel.has_counts(&self.settings) {
            return server.clone();
        }
        let is_it = |place: &ServerAddress| {
            self.settings.servers.iter().any(|known| {
                known.name() == server.name
                    && known.ip == place.ip
                    && (known.port == place.port || known.port.is_none() || place.port.is_none())
            })
        };
        let needs_counts = self.connections.iter().filter(|(place, _)| is_it(place));
        let connections = Some(needs_counts.map(|(_, count)| count).sum());
        let rates = rates.map(|all| {
            let mut sum = Rates::default();
            all.iter().filter(|(place, _)| is_it(place)).for_each(|(_, rates)| sum += *rates);
            sum
        });
        Server { connections, rates, ..server.clone() }
    }
}

fn now_as_text() -> String {
    jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Formats a future time for people. It names the zone, because other hosts show the text.
fn local_time_after(from_now: Duration) -> String {
    let time = jiff::Timestamp::now().checked_add(from_now).unwrap_or(jiff::Timestamp::MAX);
    time.to_zoned_datetime(exec::local_zone()).strftime("%Y-%m-%d %H:%M:%S %Z").to_string()
}

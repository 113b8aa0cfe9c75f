//! Runs the client on a thread of its own, so that a busy daemon delays neither an echo nor the
//! end of a lease.

mod commands;
mod connection;
mod dial;
pub(crate) mod probe;
mod tls;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use model::quorum_device::{
    DeviceAnswer, DeviceQuestion, DeviceStatus, DeviceTls, DeviceVote, HeuristicsMode,
};
use model::{Monotonic, WallTime};
use nix::time::ClockId;
use rustix::process::setpriority_process;
use rustix::thread::gettid;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;

use self::connection::{Command, Connection, Target};
use self::dial::Dialer;
use self::tls::CredentialCache;
use crate::core::{Client, Effect, Event, Notice, Settings};

/// The niceness of the thread and of the heuristics that it starts. A late echo costs the vote, so
/// the load of the host must not delay it.
const NICENESS: i32 = -15;

/// The handle of the client's thread. Dropping it closes the connection and ends the thread.
#[derive(Debug)]
pub struct Handle {
    inputs: mpsc::UnboundedSender<Event>,
    status: watch::Receiver<Option<DeviceStatus>>,
    ended: oneshot::Receiver<()>,
}

impl Handle {
    /// Starts the thread. `db` is the directory of the certificates, and `copy` is a file in which
    /// their export is kept for the next daemon of this boot. The thread calls `on_answer`
    /// before it tells the server anything that depends on the answer. A grant comes with the
    /// host's uptime at which it ends, and is repeated whenever that time changes. `suspended` is
    /// `true` while this node sends no heartbeats.
    pub fn spawn(
        db: PathBuf,
        copy: PathBuf,
        on_answer: impl Fn(DeviceAnswer, Option<Duration>) + Send + 'static,
        notices: mpsc::UnboundedSender<Notice>,
        suspended: watch::Receiver<bool>,
    ) -> io::Result<Self> {
        let (inputs, input_queue) = mpsc::unbounded_channel();
        let (status_sender, status) = watch::channel(None);
        let (end, ended) = oneshot::channel();
        let driver = Driver {
            client: Client::new(),
            credentials: Arc::new(CredentialCache::new(db, Some(copy))),
            dialer: None,
            connection: None,
            heuristics: JoinSet::new(),
            cancel_heuristics: None,
            on_answer: Box::new(on_answer),
            notices,
            status: status_sender,
        };
        // A runtime must not be dropped in the caller's asynchronous context, so the thread owns it.
        let (report, started) = std::sync::mpsc::channel();
        std::thread::Builder::new().name("qdevice".to_owned()).spawn(move || {
            match tokio::runtime::Builder::new_current_thread().enable_all().build() {
                Ok(runtime) => {
                    // Without the right to raise it, the thread keeps the daemon's priority.
                    let _raised = setpriority_process(Some(gettid()), NICENESS);
                    let _sent = report.send(Ok(()));
                    runtime.block_on(driver.run(input_queue, suspended));
                    runtime.shutdown_background();
                    let _sent = end.send(());
                }
                Err(error) => {
                    let _sent = report.send(Err(error));
                }
            }
        })?;
        started.recv().map_err(io::Error::other)??;
        Ok(Self { inputs, status, ended })
    }

    /// Applies new settings. `None` closes the connection.
    pub fn configure(&self, settings: Option<Settings>) {
        let _sent = self.inputs.send(Event::Configure(settings));
    }

    /// Asks for the vote on a view.
    pub fn ask(&self, question: DeviceQuestion) {
        let _sent = self.inputs.send(Event::Question(question));
    }

    /// Returns the state of the connection, or `None` without a device.
    pub fn status(&self) -> Option<DeviceStatus> {
        self.status.borrow().clone()
    }

    /// Closes the connection and kills running heuristics, and waits for both.
    pub async fn stop(self) {
        drop(self.inputs);
        let _ended = self.ended.await;
    }
}

/// Applies the client's effects and feeds it the results.
struct Driver {
    client: Client,
    credentials: Arc<CredentialCache>,
    dialer: Option<Dialer>,
    connection: Option<Connection>,
    heuristics: JoinSet<Event>,
    /// Dropping this kills the commands of the latest run.
    cancel_heuristics: Option<watch::Sender<()>>,
    on_answer: Box<dyn Fn(DeviceAnswer, Option<Duration>) + Send>,
    notices: mpsc::UnboundedSender<Notice>,
    status: watch::Sender<Option<DeviceStatus>>,
}

/// Returns the time since boot. It includes a suspension, during which the server's clock goes on.
fn now() -> Monotonic {
    let time = ClockId::CLOCK_BOOTTIME.now().map(Duration::from).unwrap_or_default();
    Monotonic(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}

async fn next_of(connection: &mut Option<Connection>) -> Event {
    match connection {
        Some(connection) => connection.next().await,
        None => std::future::pending().await,
    }
}

impl Driver {
    async fn run(
        mut self,
        mut inputs: mpsc::UnboundedReceiver<Event>,
        mut suspended: watch::Receiver<bool>,
    ) {
        suspended.mark_changed();
        loop {
            let wait = self.client.deadline().map(|at| Duration::from_millis(at.since(now())));
            let event = tokio::select! {
                biased;
                Ok(()) = suspended.changed() => Event::Suspend(*suspended.borrow_and_update()),
                input = inputs.recv() => match input {
                    Some(input) => input,
                    None => break,
                },
                Some(Ok(event)) = self.heuristics.join_next() => event,
                event = next_of(&mut self.connection) => event,
                () = tokio::time::sleep(wait.unwrap_or_default()), if wait.is_some() => Event::Tick,
            };
            self.handle(event);
        }
        self.handle(Event::Configure(None));
        while self.heuristics.join_next().await.is_some() {}
    }

    fn handle(&mut self, event: Event) {
        if let Event::Configure(settings) = &event {
            self.prepare(settings.as_ref());
        }
        let (now, mut effects) = (now(), Vec::new());
        let lease = self.client.lease();
        self.client.handle(now, event, &mut effects);
        let wall_ms = jiff::Timestamp::now().as_millisecond();
        let wall = |at| WallTime(wall_ms.saturating_sub_unsigned(now.since(at)));
        self.status.send_replace(self.client.status(wall));
        for effect in effects {
            self.apply(effect);
        }
        if lease.is_some() && self.client.lease() != lease {
            self.report_lease();
        }
    }

    fn report_lease(&self) {
        if let Some((answer, end)) = self.client.lease() {
            (self.on_answer)(answer, Some(Duration::from_millis(end.0)));
        }
    }

    fn prepare(&mut self, settings: Option<&Settings>) {
        let device = settings.map(|settings| &settings.device);
        if device.is_none_or(|device| device.heuristics.mode == HeuristicsMode::Off) {
            self.cancel_heuristics = None;
        }
        // Reading the key takes a good part of a second, which the first connection would wait for.
        if device.is_some_and(|device| device.tls != DeviceTls::Off) {
            let credentials = Arc::clone(&self.credentials);
            tokio::task::spawn_blocking(move || credentials.get());
        }
    }

    fn apply(&mut self, effect: Effect) {
        match effect {
            Effect::Answer(answer) if answer.vote == DeviceVote::Granted => self.report_lease(),
            Effect::Answer(answer) => (self.on_answer)(answer, None),
            Effect::Notify(notice) => {
                // Without a receiver, the daemon is ending.
                let _sent = self.notices.send(notice);
            }
            Effect::Connect => self.connect(),
            Effect::Close => self.connection = None,
            Effect::Send(message) => self.command(Command::Send(message)),
            Effect::StartTls { client_certificate_required } => {
                self.command(Command::StartTls { client_certificate_required });
            }
            Effect::RunHeuristics { run, timeout_ms } => {
                let Some(settings) = self.client.settings() else { return };
                let commands = settings.device.heuristics.commands.clone();
                let cancel = self.cancel_heuristics.insert(watch::Sender::new(())).subscribe();
                self.heuristics.spawn(async move {
                    let failed = commands::run_all(commands, timeout_ms, cancel).await;
                    Event::Heuristics { run, failed }
                });
            }
        }
    }

    fn command(&self, command: Command) {
        if let Some(connection) = &self.connection {
            connection.send(command);
        }
    }

    fn connect(&mut self) {
        let Some(settings) = self.client.settings() else { return };
        self.dialer.take_if(|dialer| !dialer.is_for(&settings.device));
        self.connection = Some(Connection::open(Target {
            dialer: self.dialer.get_or_insert_with(|| Dialer::new(&settings.device)).clone(),
            timeout: Duration::from_millis(settings.connect_timeout_ms()),
            cluster: settings.cluster.clone(),
            credentials: Arc::clone(&self.credentials),
        }));
    }
}

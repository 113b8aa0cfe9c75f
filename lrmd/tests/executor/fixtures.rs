//! Test fixtures: an executor in a temporary directory and a fake node daemon that connects to it.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use lrmd::wire::{from_command, to_report};
use model::{
    AgentSpec, Authority, ExecutorCommand, ExecutorReport, Generation, OpRecord, Operation, Term,
};
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use wire::hands::hands_client::HandsClient;

/// The timeout for all waits, long enough for a heavily loaded machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs the executor with the directories of a test: `lrmd RUN OCF_ROOT INIT_D`.
pub(crate) fn lrmd_main(words: &[OsString]) -> ExitCode {
    let [run, ocf_root, init_d] = words else { return ExitCode::from(64) };
    let config = lrmd::Config {
        paths: lrmd::Paths {
            run: run.into(),
            ocf_root: ocf_root.into(),
            init_d: init_d.into(),
            secrets: std::path::Path::new(run).join("secrets"),
            ..lrmd::Paths::default()
        },
        processes_max: Some(8),
        quick_monitors: true,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    match runtime.block_on(lrmd::serve(config)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

/// An executor process with its own temporary directories.
pub(crate) struct Node {
    directory: tempfile::TempDir,
    ocf_root: PathBuf,
    lrmd: Child,
}

impl Node {
    /// Starts an executor with an empty OCF root for the test's own agents.
    pub(crate) fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ocf_root = directory.path().join("ocf");
        Self::start(directory, ocf_root)
    }

    /// Starts an executor that uses the agents installed on this machine.
    pub(crate) fn with_installed_agents() -> Self {
        Self::start(tempfile::tempdir().unwrap(), "/usr/lib/ocf".into())
    }

    fn start(directory: tempfile::TempDir, ocf_root: PathBuf) -> Self {
        std::fs::create_dir_all(directory.path().join("init.d")).unwrap();
        let lrmd = spawn(directory.path(), &ocf_root);
        Self { directory, ocf_root, lrmd }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Writes an agent `ocf:test:NAME`; its script sees the test's directory as `$DIR`.
    pub(crate) fn agent(&self, name: &str, script: &str) {
        self.agent_of("test", name, script);
    }

    /// Writes an agent `ocf:PROVIDER:NAME`.
    pub(crate) fn agent_of(&self, provider: &str, name: &str, script: &str) {
        self.script(&self.ocf_root.join("resource.d").join(provider).join(name), script);
    }

    /// Writes an init script.
    pub(crate) fn init_script(&self, name: &str, script: &str) {
        self.script(&self.path("init.d").join(name), script);
    }

    fn script(&self, file: &Path, script: &str) {
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        let directory = self.directory.path().display();
        exec::files::write_program(file, format!("#!/bin/sh\nDIR={directory}\n{script}\n"))
            .unwrap();
    }

    /// Returns the lines that the agents wrote to `$DIR/journal`.
    pub(crate) fn journal(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.path("journal")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// Kills the executor, as `kill -9` does.
    pub(crate) fn kill(&mut self) {
        self.lrmd.kill().unwrap();
        self.lrmd.wait().unwrap();
    }

    /// Starts a new executor with the same directories.
    pub(crate) fn restart(&mut self) {
        self.lrmd = spawn(self.directory.path(), &self.ocf_root);
    }

    pub(crate) fn daemon(&self) -> Daemon {
        Daemon::connect(&self.path("run/lrmd.sock"))
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}

fn spawn(directory: &Path, ocf_root: &Path) -> Child {
    command_with_private_home(directory)
        .arg(std::env::current_exe().unwrap())
        .arg("lrmd")
        .arg(directory.join("run"))
        .arg(ocf_root)
        .arg(directory.join("init.d"))
        // The executor looks for systemd below this root.
        .env(model::paths::ROOT_VARIABLE, directory)
        .env_remove("DBUS_SYSTEM_BUS_ADDRESS")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .spawn()
        .unwrap()
}

/// Returns a command that runs with root's home directory moved into `directory`.
///
/// Otherwise, agents that use `su -` would run the developer's login profile and leave its lock
/// files behind when killed.
fn command_with_private_home(directory: &Path) -> Command {
    if !nix::unistd::geteuid().is_root() {
        return Command::new("env");
    }
    let home = directory.join("home");
    std::fs::create_dir_all(&home).unwrap();
    let users = std::fs::read_to_string("/etc/passwd").unwrap();
    let users = users.replace(":/root:", &format!(":{}:", home.display()));
    let file = directory.join("passwd");
    std::fs::write(&file, users).unwrap();
    let mut command = Command::new("unshare");
    command
        .args(["--mount", "sh", "-c", "mount --bind \"$0\" /etc/passwd && exec \"$@\""])
        .arg(file)
        .env("HOME", home);
    command
}

/// A fake node daemon controlled by the test.
pub(crate) struct Daemon {
    runtime: tokio::runtime::Runtime,
    commands: mpsc::Sender<ExecutorCommand>,
    reports: tonic::Streaming<wire::hands::Report>,
    sequence: u64,
    received: VecDeque<ExecutorReport>,
}

impl Daemon {
    fn connect(socket: &Path) -> Self {
        // A worker thread keeps the connection alive while the test does other work.
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let until = Instant::now() + WAIT_TIMEOUT;
        let (commands, reports) = runtime.block_on(async {
            loop {
                match link(socket).await {
                    Ok(link) => break link,
                    Err(error) if Instant::now() > until => panic!("{error}"),
                    Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
                }
            }
        });
        // Take the initial command sequence number from the clock, because the executor rejects
        // numbers lower than those it saw from an earlier fake daemon.
        let sequence = u64::try_from(
            std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_micros(),
        )
        .unwrap();
        let mut daemon = Self { runtime, commands, reports, sequence, received: VecDeque::new() };
        daemon.send(ExecutorCommand::Quorate { quorate: true });
        daemon
    }

    pub(crate) fn send(&mut self, command: ExecutorCommand) {
        self.runtime.block_on(self.commands.send(command)).unwrap();
    }

    pub(crate) fn authority(&mut self) -> Authority {
        self.sequence += 1;
        Authority { generation: Generation(1), term: Term(1), sequence: self.sequence }
    }

    pub(crate) fn execute(&mut self, operation: Operation) {
        let authority = self.authority();
        self.send(ExecutorCommand::Execute { authority, operation });
    }

    /// Waits for the first matching report and removes it. Other reports stay queued.
    fn find<T>(&mut self, what: &str, fits: impl Fn(&ExecutorReport) -> Option<T>) -> T {
        let until = tokio::time::Instant::now() + WAIT_TIMEOUT;
        let mut seen = 0;
        loop {
            while seen < self.received.len() {
                if let Some(found) = fits(&self.received[seen]) {
                    self.received.remove(seen);
                    return found;
                }
                seen += 1;
            }
            let next = self
                .runtime
                .block_on(async { tokio::time::timeout_at(until, self.reports.message()).await });
            match next {
                Ok(Ok(Some(report))) => self.received.push_back(to_report(report).unwrap()),
                Ok(_) => panic!("the executor is gone while waiting for {what}"),
                Err(_) => panic!("no {what} after {WAIT_TIMEOUT:?}; heard {:?}", self.received),
            }
        }
    }

    /// Waits for the result of the operation with this key, such as `web_start_0`.
    pub(crate) fn result(&mut self, key: &str) -> OpRecord {
        self.find(key, |report| match report {
            ExecutorReport::Result { record, .. } if record.key() == key => Some(record.clone()),
            _ => None,
        })
    }

    /// Runs an operation and waits for its result.
    pub(crate) fn run(&mut self, operation: Operation) -> OpRecord {
        let key = operation.key();
        self.execute(operation);
        self.result(&key)
    }

    /// Joins as a new DC would, and returns the executor's ID and operation history.
    pub(crate) fn join(&mut self) -> (model::ExecutorId, Vec<OpRecord>) {
        let authority = self.authority();
        self.send(ExecutorCommand::Join { authority });
        self.find("history", |report| match report {
            ExecutorReport::History { executor, records, .. } => Some((*executor, records.clone())),
            _ => None,
        })
    }

    /// Blocks the daemon's runtime for `time`, so that it does not respond to keepalive pings.
    pub(crate) fn hang(&mut self, time: Duration) {
        self.runtime.spawn(async move {
            let until = Instant::now() + time;
            while Instant::now() < until {
                crate::stories::sleep_ms(50);
            }
        });
    }

    /// Waits for the executor to close the connection. Returns `false` on timeout.
    pub(crate) fn wait_for_disconnect(&mut self) -> bool {
        let reports = &mut self.reports;
        self.runtime.block_on(async {
            tokio::time::timeout(WAIT_TIMEOUT, async {
                while let Ok(Some(_)) = reports.message().await {}
            })
            .await
            .is_ok()
        })
    }
}

/// Returns an operation without instance parameters.
pub(crate) fn op(agent: &str, resource: &str, action: &str) -> Operation {
    let words: Vec<&str> = agent.split(':').collect();
    let (class, provider, kind) = match words.as_slice() {
        [class, provider, kind] => (*class, Some((*provider).to_owned()), *kind),
        [class, kind] => (*class, None, *kind),
        _ => panic!("{agent}"),
    };
    let expected = if action == "monitor" { 7 } else { 0 };
    Operation {
        resource: resource.into(),
        agent: AgentSpec { class: class.to_owned(), provider, kind: kind.to_owned() },
        action: action.into(),
        interval_ms: 0,
        timeout_ms: 20_000,
        start_delay_ms: 0,
        parameters: BTreeMap::from([("CRM_meta_timeout".to_owned(), "20000".to_owned())]),
        transition_key: format!("1:1:{expected}:{resource}-{action}"),
        node: "ser1".to_owned(),
    }
}

/// Adds parameters to an operation.
pub(crate) fn with(mut operation: Operation, parameters: &[(&str, &str)]) -> Operation {
    let parameters = parameters.iter().map(|(name, value)| ((*name).into(), (*value).into()));
    operation.parameters.extend(parameters);
    operation
}

type Connected = (mpsc::Sender<ExecutorCommand>, tonic::Streaming<wire::hands::Report>);

async fn link(socket: &Path) -> Result<Connected, Box<dyn std::error::Error>> {
    let (commands, waiting) = mpsc::channel(1024);
    let mut client = HandsClient::new(wire::client::connect(socket).await?);
    let reports = client.link(ReceiverStream::new(waiting).map(from_command)).await?;
    Ok((commands, reports.into_inner()))
}

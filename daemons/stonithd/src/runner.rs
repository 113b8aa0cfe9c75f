//! Runs a fence agent under a helper process, the *runner*, that outlives the node daemon.
//!
//! If the node daemon restarts, it finds the run and waits for the result. It therefore neither
//! fences the target twice nor gives it resources while the agent may still act.
//!
//! Each run has a file `RUN.call` in a runtime directory. That file is the runner's standard input,
//! so the runner holds its lock until it exits. The runner writes the result to `RUN.result` and to
//! its standard output. Removing `RUN.call` stops the agent.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use exec::files::{self, FileOptions};
use exec::secrets::Secrets;
use model::Paths;
use tokio::process::{Child, Command};

use crate::core::{AgentCall, CallOrigin};
use crate::{AgentError, agent};

/// The subcommand that starts the helper process that runs a fence agent.
pub const ROLE: &str = "fence-runner";

/// The interval at which the files that track a running fence agent are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The time after a fence agent's timeout at which its helper process is considered hung.
const GRACE: Duration = Duration::from_secs(4);

/// The maximum age of a fence agent's result that a restarted node daemon still uses.
const RESULT_MAX_AGE: Duration = Duration::from_secs(60);

type AgentResult = Result<String, AgentError>;

/// A fence agent's result as its helper process writes it. A node daemon of another version may
/// read it.
type StoredResult = Result<String, String>;

/// The files that hold the request and the result of one run of a fence agent.
#[derive(Clone, Debug)]
pub struct Run {
    call_file: PathBuf,
}

impl Run {
    /// Returns the files of the run with this number.
    pub fn new(paths: &Paths, run: u64) -> Self {
        Self { call_file: paths.fence_runs_dir().join(format!("{run}.call")) }
    }

    fn result_file(&self) -> PathBuf {
        self.call_file.with_extension("result")
    }

    /// Runs a fence agent under a helper process until it exits or `stop` completes. If no helper
    /// can be started, for example because `/run` is full, the agent runs as a child of this
    /// process.
    ///
    /// # Errors
    /// Returns an error if the agent fails or cannot be started.
    pub async fn start(
        self,
        call: AgentCall,
        secrets: &Secrets,
        stop: impl Future<Output = ()>,
    ) -> AgentResult {
        let runner = match self.spawn(&call) {
            Ok(runner) => runner,
            Err(error) => {
                tracing::warn!(
                    "the result of fence device {} will be lost if the node daemon restarts: {error}",
                    call.device
                );
                self.remove();
                return agent::run(call, secrets, stop).await;
            }
        };
        let result =
            async { serde_json::from_slice(&runner.wait_with_output().await.ok()?.stdout).ok() };
        self.supervise(call.timeout_ms, result, stop).await
    }

    /// Waits for a fence agent that was started before the node daemon restarted.
    ///
    /// # Errors
    /// Returns an error if the agent fails or its helper process leaves no result.
    pub async fn resume(self, timeout_ms: u64, stop: impl Future<Output = ()>) -> AgentResult {
        let result = async {
            let call = File::open(&self.call_file).ok()?;
            while call.try_lock().is_err() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            serde_json::from_slice(&fs::read(self.result_file()).ok()?).ok()
        };
        self.supervise(timeout_ms, result, stop).await
    }

    async fn supervise(
        &self,
        timeout_ms: u64,
        result: impl Future<Output = Option<StoredResult>>,
        stop: impl Future<Output = ()>,
    ) -> AgentResult {
        let stopping = async {
            stop.await;
            let _already_gone = fs::remove_file(&self.call_file);
            tokio::time::sleep(GRACE).await;
        };
        let result = tokio::select! {
            biased;
            result = result => result,
            () = stopping => None,
            () = tokio::time::sleep(Duration::from_millis(timeout_ms).saturating_add(GRACE)) => None,
        };
        self.remove();
        result.ok_or(AgentError::NoResult)?.map_err(|reason| AgentError::Failed { reason })
    }

    fn spawn(&self, call: &AgentCall) -> io::Result<Child> {
        files::replace(&self.call_file, &serde_json::to_vec(call)?, FileOptions::RUNTIME)?;
        let input = File::open(&self.call_file)?;
        input.lock()?;
        Command::new("/proc/self/exe")
            .arg0("systole")
            .arg(ROLE)
            .arg(&self.call_file)
            .stdin(input)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()
    }

    fn remove(&self) {
        for file in [self.call_file.clone(), self.result_file()] {
            let _already_gone = fs::remove_file(file);
        }
    }
}

/// A run of a fence agent that was started before the node daemon restarted.
#[derive(Debug)]
pub struct Inherited {
    /// The number that identifies this run of the agent.
    pub run: u64,
    /// The fencing to which the run belongs.
    pub origin: CallOrigin,
    /// The timeout of the agent.
    pub timeout_ms: u64,
}

/// Returns the fence agent runs that are in progress or have ended recently, and removes the files
/// of the others.
pub fn inherit(paths: &Paths) -> Vec<Inherited> {
    let entries = fs::read_dir(paths.fence_runs_dir()).into_iter().flatten().flatten();
    let numbers =
        entries.filter_map(|entry| entry.file_name().to_str()?.strip_suffix(".call")?.parse().ok());
    let inherit = |run: u64| {
        let files = Run::new(paths, run);
        let age = || fs::metadata(files.result_file()).ok()?.modified().ok()?.elapsed().ok();
        let is_running = File::open(&files.call_file).is_ok_and(|call| call.try_lock().is_err());
        let is_current = is_running || age().is_some_and(|age| age < RESULT_MAX_AGE);
        let call = fs::read(&files.call_file).ok().filter(|_| is_current);
        let call: Option<AgentCall> = call.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let found = call.and_then(|call| {
            Some(Inherited { run, origin: call.origin?, timeout_ms: call.timeout_ms })
        });
        if found.is_none() {
            files.remove();
        }
        found
    };
    numbers.filter_map(inherit).collect()
}

/// The entry point of the helper process that runs a fence agent. `call_file` holds the request,
/// and must also be the standard input.
pub fn main(call_file: &Path) -> ExitCode {
    exec::daemon::reset_signals();
    if serve(call_file).is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn serve(call_file: &Path) -> io::Result<()> {
    let input = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    let call: AgentCall = serde_json::from_str(&io::read_to_string(&input)?)?;
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let is_wanted = || input.metadata().is_ok_and(|file| file.nlink() > 0);
    let stop = async {
        while is_wanted() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = runtime.block_on(agent::run(call, &Secrets::below(paths.secrets_dir()), stop));
    let result: StoredResult = result.map_err(|error| error.to_string());
    let result = serde_json::to_vec(&result)?;
    // Write the result to both a file and standard output, and succeed if either works. The pipe
    // fails if the node daemon has exited, and the file fails if `/run` is full.
    let run = Run { call_file: call_file.to_owned() };
    let stored =
        is_wanted().then(|| files::replace(&run.result_file(), &result, FileOptions::RUNTIME));
    io::stdout().write_all(&result).and_then(|()| io::stdout().flush()).or(stored.unwrap_or(Ok(())))
}

//! Runs the scheduler in a child process that is started in advance, has a timeout and may crash
//! safely.
//!
//! A frame is a 4-byte big-endian length followed by that many bytes. A request is one JSON frame
//! ([`RequestHeader`]) and one XML frame. A response is one JSON frame ([`SchedulerResponse`]).

use std::borrow::Cow;
use std::io::{Read, Write};
use std::process::Stdio;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

/// The maximum frame size. A 10 MB configuration with its status needs about 20 MB, so a larger
/// frame indicates a bug.
const FRAME_MAX: usize = 256 << 20;

/// The base timeout of a scheduler run. A small input takes far less, even on a busy machine.
const PLAN_TIME_MIN: Duration = Duration::from_secs(10);

/// The additional timeout per MiB of input. 32 nodes with 5,000 resources are about 10 MiB and take
/// a few seconds.
const PLAN_TIME_PER_MIB: Duration = Duration::from_secs(4);

/// Returns the scheduler timeout for an input of this size. It is kept short because a hung run
/// blocks all scheduling.
fn plan_timeout(document_bytes: usize) -> Duration {
    let mebibytes = u32::try_from(document_bytes >> 20).unwrap_or(u32::MAX);
    PLAN_TIME_MIN + PLAN_TIME_PER_MIB.saturating_mul(mebibytes)
}

/// The parameters sent to the scheduler together with the CIB.
#[derive(Debug, Serialize, Deserialize)]
struct RequestHeader {
    now_ms: i64,
}

/// The result of a scheduler run.
#[derive(Debug, Serialize, Deserialize)]
pub struct SchedulerResponse {
    /// The transition graph as XML.
    pub graph: String,
    /// The report as JSON (`pengine::Report`).
    pub report: serde_json::Value,
    /// The problems found by the transition's safety check. The transition may run only if this is
    /// empty.
    pub objections: Vec<String>,
}

/// A scheduler failure. In every case, no action is executed and no node is fenced.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SchedulerError {
    /// The child could not be started.
    #[error("failed to start the scheduler `{program}`")]
    Start {
        program: String,
        #[source]
        source: std::io::Error,
    },
    /// The child process died or closed its pipe while it was processing this input.
    #[error("the scheduler crashed on this input")]
    Died(#[source] std::io::Error),
    /// The child did not respond in time.
    #[error("the scheduler returned no plan within {} s", .0.as_secs())]
    TimedOut(Duration),
    /// The child's response could not be parsed.
    #[error("the scheduler's response is invalid")]
    InvalidResponse(#[from] serde_json::Error),
}

/// The handle of the scheduler's child process.
#[derive(Debug)]
pub(crate) struct Scheduler {
    program: std::path::PathBuf,
    arguments: Vec<String>,
    plan_timeout: fn(usize) -> Duration,
    running: Option<(Child, ChildStdin, ChildStdout)>,
}

impl Scheduler {
    /// Creates the handle. The child is started by the first request or by [`Scheduler::warm`].
    pub(crate) fn new(program: std::path::PathBuf) -> Self {
        Self { program, arguments: vec!["pengine".to_owned()], plan_timeout, running: None }
    }

    /// Starts the child if it is not running, so that the next request need not wait for it.
    pub(crate) fn warm(&mut self) -> Result<(), SchedulerError> {
        if let Some((child, ..)) = &mut self.running
            && matches!(child.try_wait(), Ok(None))
        {
            return Ok(());
        }
        let failed = |source| SchedulerError::Start {
            program: format!("{} pengine", self.program.display()),
            source,
        };
        let mut child = Command::new(&self.program)
            .args(&self.arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .map_err(failed)?;
        let (Some(stdin), Some(stdout)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(failed(std::io::Error::other("no pipe")));
        };
        self.running = Some((child, stdin, stdout));
        Ok(())
    }

    /// Runs the scheduler on `document`. Retries once if the child dies, because it may have been
    /// killed for an unrelated reason such as lack of memory.
    pub(crate) async fn plan(
        &mut self,
        document: &str,
        now_ms: i64,
    ) -> Result<SchedulerResponse, SchedulerError> {
        match self.try_plan(document, now_ms).await {
            Err(SchedulerError::Died(_)) => self.try_plan(document, now_ms).await,
            outcome => outcome,
        }
    }

    /// Runs the scheduler once, without a retry. After any failure the child process is killed, and
    /// the next call starts a new one.
    async fn try_plan(
        &mut self,
        document: &str,
        now_ms: i64,
    ) -> Result<SchedulerResponse, SchedulerError> {
        self.warm()?;
        let plan_timeout = (self.plan_timeout)(document.len());
        let answer = match &mut self.running {
            Some((_, stdin, stdout)) => {
                tokio::time::timeout(plan_timeout, exchange(stdin, stdout, document, now_ms)).await
            }
            None => return Err(SchedulerError::Died(std::io::ErrorKind::BrokenPipe.into())),
        };
        let failure = match answer {
            Ok(Ok(bytes)) => match serde_json::from_slice(&bytes) {
                Ok(answer) => return Ok(answer),
                Err(error) => SchedulerError::InvalidResponse(error),
            },
            Ok(Err(error)) => SchedulerError::Died(error),
            Err(_elapsed) => SchedulerError::TimedOut(plan_timeout),
        };
        // Dropping the child kills it, and the runtime reaps it.
        self.running = None;
        Err(failure)
    }
}

async fn exchange(
    stdin: &mut ChildStdin,
    stdout: &mut ChildStdout,
    document: &str,
    now_ms: i64,
) -> std::io::Result<Vec<u8>> {
    let header = serde_json::to_vec(&RequestHeader { now_ms }).map_err(std::io::Error::other)?;
    for frame in [&header[..], document.as_bytes()] {
        let length = u32::try_from(frame.len()).map_err(std::io::Error::other)?;
        stdin.write_all(&length.to_be_bytes()).await?;
        stdin.write_all(frame).await?;
    }
    stdin.flush().await?;
    let mut length = [0; 4];
    stdout.read_exact(&mut length).await?;
    let length = frame_length(length)?;
    let mut answer = vec![0; length];
    stdout.read_exact(&mut answer).await?;
    Ok(answer)
}

fn frame_length(bytes: [u8; 4]) -> std::io::Result<usize> {
    let length = usize::try_from(u32::from_be_bytes(bytes)).unwrap_or(usize::MAX);
    if length > FRAME_MAX {
        return Err(std::io::Error::other(format!("a frame of {length} bytes")));
    }
    Ok(length)
}

/// Implements `systole pengine`: serves requests on standard input and output until the pipe
/// closes.
///
/// # Errors
/// Returns an error if the pipe breaks in the middle of a frame or a request is invalid.
pub fn serve() -> std::io::Result<()> {
    let mut input = std::io::stdin().lock();
    let mut output = std::io::stdout().lock();
    loop {
        let mut length = [0; 4];
        match input.read_exact(&mut length) {
            Ok(()) => {}
            Err(e) if e.kind() == std::io::ErrorKind::UnexpectedEof => return Ok(()),
            Err(e) => return Err(e),
        }
        let header = read_frame(&mut input, length)?;
        input.read_exact(&mut length)?;
        let document = read_frame(&mut input, length)?;
        let answer = answer(&header, &document).map_err(std::io::Error::other)?;
        let answer = serde_json::to_vec(&answer).map_err(std::io::Error::other)?;
        let length = u32::try_from(answer.len()).map_err(std::io::Error::other)?;
        output.write_all(&length.to_be_bytes())?;
        output.write_all(&answer)?;
        output.flush()?;
    }
}

fn read_frame(input: &mut impl Read, length: [u8; 4]) -> std::io::Result<Vec<u8>> {
    let mut frame = vec![0; frame_length(length)?];
    input.read_exact(&mut frame)?;
    Ok(frame)
}

/// Runs the scheduler on one request.
fn answer(header: &[u8], document: &[u8]) -> Result<SchedulerResponse, String> {
    let RequestHeader { now_ms } = serde_json::from_slice(header).map_err(|e| e.to_string())?;
    let text = std::str::from_utf8(document).map_err(|e| e.to_string())?;
    let written = cib::parse(text).map_err(|e| e.to_string())?;
    // Interpret a configuration with an old schema as if it had been upgraded.
    let input = cib::upgrade::to_third_generation(&written).unwrap_or(Cow::Borrowed(&written));
    let options = pengine::Options {
        time_is_set: true,
        utc_offset: i64::from(exec::local_zone().to_offset(jiff::Timestamp::now()).seconds()),
        ..pengine::Options::for_controller()
    };
    let plan = pengine::schedule(&input, model::WallTime(now_ms), &options);
    let status = pengine::status::read(&input, model::WallTime(now_ms), &options);
    let objections = pengine::check::objections(&status, &plan.graph);
    let report = serde_json::to_value(&plan.report).map_err(|e| e.to_string())?;
    Ok(SchedulerResponse { graph: plan.graph.to_xml_compact(), report, objections })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a scheduler handle whose child runs the given shell script.
    fn scheduler(script: String) -> Scheduler {
        let arguments = vec!["-c".to_owned(), script];
        Scheduler { arguments, ..Scheduler::new("/bin/sh".into()) }
    }

    #[tokio::test]
    async fn a_hung_scheduler_is_killed_and_replaced() {
        let mut scheduler = scheduler("exec sleep 1000".to_owned());
        scheduler.plan_timeout = |_| Duration::from_millis(20);
        let failure = scheduler.plan("<cib/>", 0).await.unwrap_err();
        assert!(matches!(failure, SchedulerError::TimedOut(_)), "{failure:?}");
        assert!(scheduler.running.is_none(), "the one that hangs is not asked again");
    }

    #[tokio::test]
    async fn a_crashed_scheduler_is_retried_once() {
        let lives = std::env::temp_dir().join(format!("systole-lives-{}", std::process::id()));
        // The script reads the whole request before it exits.
        let script = format!("echo >> '{}'; head -c 20 > /dev/null; exit 1", lives.display());
        let failure = scheduler(script).plan("<cib/>", 0).await.unwrap_err();
        assert!(matches!(failure, SchedulerError::Died(_)), "{failure:?}");
        assert_eq!(std::fs::read_to_string(&lives).unwrap().lines().count(), 2);
        std::fs::remove_file(lives).unwrap();
    }

    #[test]
    fn a_large_document_may_take_longer() {
        assert_eq!(plan_timeout(1000), PLAN_TIME_MIN);
        assert_eq!(plan_timeout(10 << 20), PLAN_TIME_MIN + PLAN_TIME_PER_MIB * 10);
    }
}

//! A small helper process that forks runners for the executor.
//!
//! Starting this large binary takes milliseconds of CPU time, mostly for relocations, and forking
//! is much cheaper. The executor starts the forker with a socket as stdin and sends one message per
//! runner. The message contains the operation's directory and the write end of a pipe. The runner
//! writes its PID to the pipe and keeps the pipe open until it exits.
//!
//! The forker exits with the executor, or after an idle period to free memory. Its runners keep
//! running.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut, Write as _};
use std::os::fd::{AsFd as _, AsRawFd as _, FromRawFd as _, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SigHandler, Signal, signal};
use nix::sys::socket::{
    AddressFamily, ControlMessage, ControlMessageOwned, MsgFlags, Shutdown, SockFlag, SockType,
    recvmsg, sendmsg, shutdown, socketpair,
};
use nix::unistd::{ForkResult, Pid, dup2_stdin, fork, setpgid};
use tokio::io::AsyncReadExt as _;
use tokio::net::unix::pipe;
use tokio::sync::oneshot;

use crate::runner;

/// The idle time after which the forker exits, in milliseconds.
const IDLE_MS: u16 = 10_000;

/// The maximum path length on Linux.
const PATH_MAX: usize = 4096;

/// The executor's handle to the forker process.
#[derive(Debug)]
pub(crate) struct Forker {
    program: Vec<OsString>,
    /// The kill handle and request socket of the forker process, or `None` if none has been
    /// started.
    process: Option<(Kill, OwnedFd)>,
    /// The number of forker processes started so far.
    started: u64,
}

impl Forker {
    /// Creates a handle that starts the forker on demand. `program` is the command line that
    /// re-executes this binary.
    pub(crate) fn new(program: Vec<OsString>) -> Self {
        Self { program, process: None, started: 0 }
    }

    /// Requests a runner for the operation in `directory`.
    pub(crate) fn fork(&mut self, directory: &Path) -> io::Result<RunnerPipe> {
        let (reader, writer) = io::pipe()?;
        let writer = OwnedFd::from(writer);
        let pipe = pipe::Receiver::from_owned_fd(reader.into())?;
        if let Some((_, socket)) = &self.process
            && send_request(socket, directory, &writer).is_ok()
        {
            return Ok(RunnerPipe { pipe, forker: self.started });
        }
        // Start a new forker process, because none has been started yet or the last one has exited.
        let (_, socket) = self.process.insert(start(&self.program)?);
        self.started += 1;
        send_request(socket, directory, &writer)?;
        Ok(RunnerPipe { pipe, forker: self.started })
    }

    /// Kills the helper process that received the fork request for `line` and did not answer. The
    /// next request starts a new helper. Processes that it has already forked are not affected.
    pub(crate) fn kill_hung(&mut self, line: &RunnerPipe) {
        if self.started == line.forker
            && let Some((kill, _)) = self.process.take()
        {
            tracing::error!("the helper process that starts agents hangs, and is restarted");
            // The send fails only if the forker has already exited.
            let _told = kill.send(());
        }
    }
}

/// A pipe from a runner (the process that supervises one agent run). It delivers the runner's PID
/// and closes when the runner exits.
#[derive(Debug)]
pub(crate) struct RunnerPipe {
    pipe: pipe::Receiver,
    /// The sequence number of the helper process that was asked to fork this runner.
    forker: u64,
}

impl RunnerPipe {
    /// Returns the runner's PID, or `None` if the fork failed.
    pub(crate) async fn pid(&mut self) -> Option<u32> {
        let mut pid = [0; 4];
        self.pipe.read_exact(&mut pid).await.ok()?;
        Some(u32::from_ne_bytes(pid))
    }

    /// Waits until the runner has ended.
    pub(crate) async fn ended(&mut self) {
        // No more data is expected. A read error is treated as end of file.
        while matches!(self.pipe.read(&mut [0]).await, Ok(1..)) {}
    }
}

/// A sender that kills the forker process.
type Kill = oneshot::Sender<()>;

fn start(program: &[OsString]) -> io::Result<(Kill, OwnedFd)> {
    let (ours, theirs) =
        socketpair(AddressFamily::Unix, SockType::SeqPacket, None, SockFlag::SOCK_CLOEXEC)?;
    let mut words = program.iter();
    let mut forker = tokio::process::Command::new(words.next().cloned().unwrap_or_default())
        .args(words)
        .arg("op-runner")
        .env_clear()
        .current_dir("/")
        .stdin(theirs)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()?;
    let (kill, killed) = oneshot::channel();
    tokio::spawn(async move {
        tokio::select! {
            _status = forker.wait() => {}
            // `kill` also reaps the process. An error means that the process no longer exists.
            Ok(()) = killed => drop(forker.kill().await),
        }
    });
    Ok((kill, ours))
}

fn send_request(socket: &OwnedFd, directory: &Path, line: &OwnedFd) -> io::Result<()> {
    let words = [IoSlice::new(directory.as_os_str().as_bytes())];
    let descriptors = [line.as_raw_fd()];
    let line = [ControlMessage::ScmRights(&descriptors)];
    let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL;
    sendmsg::<()>(socket.as_raw_fd(), &words, &line, flags, None)?;
    Ok(())
}

/// Forks runners until the forker is idle or the executor exits. Also returns in each forked
/// runner, after its operation completes.
pub(crate) fn serve() -> ExitCode {
    match take_socket_from_stdin().and_then(|socket| fork_on_request(&socket)) {
        Ok(None) => ExitCode::SUCCESS,
        Ok(Some(request)) => request.run(),
        Err(_) => ExitCode::FAILURE,
    }
}

/// A request to fork a runner.
struct Request {
    directory: PathBuf,
    line: File,
}

impl Request {
    fn run(mut self) -> ExitCode {
        exec::daemon::reset_signals();
        // Send this process's PID to the executor. The write fails if the executor has exited, in
        // which case its successor reads the PID from the operation's directory.
        let _told = self.line.write_all(&std::process::id().to_ne_bytes());
        runner::run_request(self.directory)
    }
}

/// Moves the request socket off stdin so that agents do not inherit it.
fn take_socket_from_stdin() -> io::Result<OwnedFd> {
    let socket = io::stdin().as_fd().try_clone_to_owned()?;
    dup2_stdin(File::open("/dev/null")?)?;
    Ok(socket)
}

/// Forks a runner for each request. Returns `Some` in a forked runner, and `None` in the forker
/// when it should exit.
fn fork_on_request(socket: &OwnedFd) -> io::Result<Option<Request>> {
    // Ignore SIGCHLD so that exited runners do not become zombies.
    #[allow(unsafe_code, reason = "a handler could be unsound; to ignore a signal is not")]
    // SAFETY: `SigIgn` installs no handler, so no code runs in signal context.
    let former = unsafe { signal(Signal::SIGCHLD, SigHandler::SigIgn) };
    former?;
    loop {
        let mut descriptors = [PollFd::new(socket.as_fd(), PollFlags::POLLIN)];
        if poll(&mut descriptors, PollTimeout::from(IDLE_MS)) == Ok(0) {
            // The idle time has passed, so stop accepting requests. Queued requests can still be
            // read. Later sends fail, which makes the executor start a new forker.
            shutdown(socket.as_raw_fd(), Shutdown::Read)?;
        }
        let Some(request) = next(socket)? else { return Ok(None) };
        #[allow(unsafe_code, reason = "there is no safe way to fork")]
        // SAFETY: This process is single-threaded, so the child cannot inherit inconsistent state.
        let forked = unsafe { fork() };
        if let Ok(ForkResult::Child) = forked {
            setpgid(Pid::from_raw(0), Pid::from_raw(0))?;
            return Ok(Some(request));
        }
        // If the fork failed, dropping the request closes the pipe, which the executor detects.
    }
}

/// Waits for the next request. Returns `None` if the socket is closed.
fn next(socket: &OwnedFd) -> io::Result<Option<Request>> {
    let mut directory = [0; PATH_MAX];
    let mut space = nix::cmsg_space!(RawFd);
    let mut words = [IoSliceMut::new(&mut directory)];
    let flags = MsgFlags::MSG_CMSG_CLOEXEC;
    let message = recvmsg::<()>(socket.as_raw_fd(), &mut words, Some(&mut space), flags)?;
    let length = message.bytes;
    let line = message.cmsgs()?.find_map(|content| match content {
        ControlMessageOwned::ScmRights(descriptors) => descriptors.first().copied(),
        _ => None,
    });
    let Some(line) = line else { return Ok(None) };
    #[allow(unsafe_code, reason = "a descriptor that was received is a number")]
    // SAFETY: The kernel has just created this descriptor for this process, and nothing else owns
    // it.
    let line = unsafe { File::from_raw_fd(line) };
    let directory = directory.get(..length).unwrap_or_default();
    Ok(Some(Request { directory: OsStr::from_bytes(directory).into(), line }))
}

//! The real-time thread on which both ends exchange the frames of their connections.
//!
//! The thread gets a connection only after its peer is authenticated. Handshakes, the traffic of
//! tools and the handling of each frame stay with the caller at normal priority, so a peer cannot
//! make the thread read faster than the caller works. The thread starts no thread or process that
//! could inherit its priority.

use std::future::poll_fn;
use std::io;
use std::os::fd::AsFd as _;
use std::pin::pin;
use std::sync::OnceLock;
use std::task::Poll;
use std::time::Duration;

use nix::sys::socket::{setsockopt, sockopt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Handle};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_rustls::TlsStream;

use model::remote::LinkError;

use super::frames::{self, Frame, Slot};

const NAME: &str = "link-heartbeats";

/// The TOS byte for DSCP CS6, which the heartbeats between cluster nodes have, too.
const NETWORK_CONTROL: i32 = 0xc0;

/// The number of polls after which a connection rests for [`REST`].
const POLLS_MAX: u32 = 100;
const REST: Duration = Duration::from_millis(1);

/// Runs [`frames::exchange`] on the real-time thread, and `received` in the caller's task. If that
/// thread cannot be used, the connection runs on the caller's.
pub(super) async fn exchange<In, Out>(
    mut stream: TlsStream<TcpStream>,
    token: Duration,
    outgoing: mpsc::UnboundedReceiver<Frame<Out>>,
    mut received: impl FnMut(Frame<In>, Slot),
) -> Result<(), LinkError>
where
    In: DeserializeOwned + Send + 'static,
    Out: Serialize + Send + Sync + 'static,
{
    let socket = stream.get_mut().0;
    // The marks are optional, and a socket may accept only one of them.
    let _marked = setsockopt(&*socket, sockopt::Ipv4Tos, &NETWORK_CONTROL);
    let _marked = setsockopt(&*socket, sockopt::Ipv6TClass, &NETWORK_CONTROL);
    let runtime = match runtime() {
        Some(runtime) if move_to(runtime, socket).is_ok() => runtime.clone(),
        Some(_) | None => Handle::current(),
    };
    // The slots bound this queue.
    let (sender, mut queue) = mpsc::unbounded_channel();
    let pass_on = move |frame: Frame<In>, slot: Slot| drop(sender.send((frame, slot)));
    // Dropping the set closes the connection.
    let mut task = JoinSet::new();
    task.spawn_on(with_rests(frames::exchange(stream, token, outgoing, pass_on)), &runtime);
    while let Some((frame, slot)) = queue.recv().await {
        received(frame, slot);
    }
    match task.join_next().await {
        Some(Ok(ended)) => ended,
        Some(Err(_)) | None => Err(LinkError::Unreachable("an internal error".to_owned())),
    }
}

/// Runs `task` so that it cannot keep the processor from the threads of lower priority.
///
/// The receiver of a tokio channel wakes itself in a loop while a sender is halfway through waking
/// it. If this thread has preempted that sender, the loop would last until the kernel intervenes.
async fn with_rests<T>(task: impl Future<Output = T>) -> T {
    let mut task = pin!(task);
    loop {
        let mut polls = 0;
        let turn = poll_fn(|context| {
            polls += 1;
            if polls > POLLS_MAX {
                return Poll::Ready(None);
            }
            task.as_mut().poll(context).map(Some)
        });
        if let Some(result) = turn.await {
            return result;
        }
        tokio::time::sleep(REST).await;
    }
}

/// Makes `runtime` poll the socket. Otherwise the caller's thread would have to announce its data.
fn move_to(runtime: &Handle, socket: &mut TcpStream) -> io::Result<()> {
    let copy = std::net::TcpStream::from(socket.as_fd().try_clone_to_owned()?);
    let _inside = runtime.enter();
    *socket = TcpStream::from_std(copy)?;
    Ok(())
}

/// Returns the runtime of the thread, which the first call starts.
fn runtime() -> Option<&'static Handle> {
    static RUNTIME: OnceLock<Option<Handle>> = OnceLock::new();
    let warn = |error: &io::Error| {
        tracing::warn!(
            "cannot start a thread, so load may delay remote nodes' heartbeats: {error}"
        );
    };
    RUNTIME.get_or_init(|| start().inspect_err(warn).ok()).as_ref()
}

fn start() -> io::Result<Handle> {
    let (started, result) = std::sync::mpsc::channel();
    // The runtime is built by its own thread, because an asynchronous caller must not drop one.
    std::thread::Builder::new().name(NAME.to_owned()).spawn(move || {
        if !exec::realtime::make_second_in_real_time() {
            tracing::debug!("no real-time scheduling");
        }
        match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                drop(started.send(Ok(runtime.handle().clone())));
                runtime.block_on(std::future::pending::<()>());
            }
            Err(error) => drop(started.send(Err(error))),
        }
    })?;
    result.recv().map_err(io::Error::other)?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_that_keeps_waking_itself_rests() {
        const RESTS: u32 = 50;
        let (began, mut polls) = (std::time::Instant::now(), 0);
        let spin = poll_fn(|context| {
            polls += 1;
            context.waker().wake_by_ref();
            if polls > RESTS * POLLS_MAX { Poll::Ready(()) } else { Poll::Pending }
        });
        with_rests(spin).await;
        assert!(began.elapsed() >= REST * RESTS);
    }
}

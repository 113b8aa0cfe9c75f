//! The frames of a connection, each a length and JSON, and the heartbeats between them.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use model::remote::{Greeting, Hello, LinkError, Stamp};
use model::remote_token::Timing;

/// The size limit of a frame, which holds the history of tens of thousands of resources.
const FRAME_MAX: usize = 64 << 20;
const HEARTBEATS_PER_TOKEN: u32 = 5;
/// The time for reading what has arrived, before a silence counts.
const LAST_READ: Duration = Duration::from_millis(5);
/// The most bytes of a connection's frames that wait to be processed. A larger frame waits alone.
const BACKLOG_MAX: u32 = 256 << 10;
/// The least size with which a frame counts towards [`BACKLOG_MAX`].
const SLOT_MIN: u32 = 1 << 10;
/// The most tools of one remote node at a time, so that it cannot exhaust its router.
pub(super) const TOOLS_MAX: usize = 128;

/// The place of a received frame in the backlog of its connection. Dropping it frees the place.
///
/// A connection with a full backlog is not read, so its peer has to wait.
#[derive(Debug)]
pub struct Slot {
    _permit: OwnedSemaphorePermit,
}

/// The first frame of a router.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Opening {
    Link(Hello),
    /// The rest of the connection belongs to the tool that [`Frame::Tool`] has announced.
    Tool(u64),
    /// A visit, which may grant a lease. The response is a new [`Stamp`], and ends the connection.
    /// An earlier version closes the connection instead.
    Visit(Option<Stamp>),
}

/// The response to [`Opening::Link`], which is `None` if there is a newer session.
pub(super) type Welcome = Option<Acceptance>;

/// A greeting with the abilities of its sender, which earlier versions omit and ignore.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Acceptance {
    #[serde(flatten)]
    pub(super) greeting: Greeting,
    /// `true` if the remote node applies [`Hello::custom_timing`] and knows [`Frame::Timing`].
    #[serde(default)]
    pub(super) takes_timing: bool,
}

/// A frame after the opening.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Frame<M> {
    Heartbeat,
    Message(M),
    /// A tool on the remote node waits for a connection of its own.
    Tool {
        id: u64,
        uid: u32,
    },
    /// A new token timeout in milliseconds, which sets the pace of its sender's heartbeats from here
    /// on. The remote node responds with the same frame.
    Token(u64),
    /// A router's [`Frame::Token`] for a node with its own `remote-token`. The response has
    /// [`Timing::connection_ms`].
    Timing(Timing),
    /// The last frame of a remote node that another router has taken over.
    Displaced,
    /// The last frame of a router whose connection resource stops.
    Bye,
}

impl<M> Frame<M> {
    /// Returns the timeout of the connection, if this frame changes it.
    fn token(&self) -> Option<Duration> {
        match self {
            Self::Token(token_ms) => Some(token_of(*token_ms)),
            Self::Timing(timing) => Some(token_of(timing.connection_ms())),
            Self::Heartbeat
            | Self::Message(_)
            | Self::Tool { .. }
            | Self::Displaced
            | Self::Bye => None,
        }
    }
}

pub(super) async fn write<T: Serialize>(
    stream: &mut (impl AsyncWrite + Unpin),
    value: &T,
) -> io::Result<()> {
    let json = serde_json::to_vec(value)?;
    let length = u32::try_from(json.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), json.as_slice()].concat()).await?;
    stream.flush().await
}

pub(super) async fn read<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
) -> io::Result<T> {
    Ok(read_sized(stream).await?.0)
}

/// Returns the next frame and its size in bytes.
async fn read_sized<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
) -> io::Result<(T, u32)> {
    let size = stream.read_u32().await?;
    let length = usize::try_from(size).map_err(io::Error::other)?;
    if length > FRAME_MAX {
        return Err(io::Error::other(format!("a message has more than {FRAME_MAX} bytes")));
    }
    let mut json = vec![0; length];
    stream.read_exact(&mut json).await?;
    Ok((serde_json::from_slice(&json)?, size))
}

/// Sends `outgoing` with heartbeats and passes the peer's frames to `received`, until the connection
/// ends. Returns `Ok` after [`Frame::Bye`].
pub(super) async fn exchange<In: DeserializeOwned, Out: Serialize>(
    stream: impl AsyncRead + AsyncWrite,
    token: Duration,
    mut outgoing: mpsc::UnboundedReceiver<Frame<Out>>,
    mut received: impl FnMut(Frame<In>, Slot),
) -> Result<(), LinkError> {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let (hearing, heard) = watch::channel(Hearing { at: Some(Instant::now()), token });
    let backlog = Arc::new(Semaphore::new(BACKLOG_MAX as usize));
    let broke = |error: io::Error| match error.kind() {
        io::ErrorKind::UnexpectedEof => {
            LinkError::Unreachable("it has closed the connection".to_owned())
        }
        _ => LinkError::Unreachable(error.to_string()),
    };
    let reading = async {
        loop {
            let (frame, size) = read_sized::<Frame<In>>(&mut reader).await.map_err(broke)?;
            if let Some(token) = frame.token() {
                hearing.send_modify(|hearing| hearing.token = token);
            }
            match frame {
                Frame::Displaced => return Err(LinkError::Displaced),
                Frame::Bye => return Ok(()),
                // A heartbeat takes a slot, too, which limits the rate of any kind of frame.
                Frame::Heartbeat
                | Frame::Message(_)
                | Frame::Tool { .. }
                | Frame::Token(_)
                | Frame::Timing(_) => {
                    hearing.send_modify(|hearing| hearing.at = None);
                    let size = size.clamp(SLOT_MIN, BACKLOG_MAX);
                    let permit = Arc::clone(&backlog).acquire_many_owned(size).await;
                    let _permit = permit.map_err(|closed| broke(io::Error::other(closed)))?;
                    received(frame, Slot { _permit });
                }
            }
            hearing.send_modify(|hearing| hearing.at = Some(Instant::now()));
        }
    };
    let writing = async {
        let mut token = token;
        loop {
            let frame = timeout(token / HEARTBEATS_PER_TOKEN, outgoing.recv()).await;
            let frame = frame.unwrap_or(Some(Frame::Heartbeat)).unwrap_or(Frame::Bye);
            token = frame.token().unwrap_or(token);
            if write(&mut writer, &frame).await.is_err()
                || matches!(frame, Frame::Bye | Frame::Displaced)
            {
                // Keep reading. The peer may have said why it left, and closing a socket with
                // unread data would discard the last frame.
                return sleep(token).await;
            }
        }
    };
    tokio::select! {
        biased;
        ended = reading => ended,
        () = writing => Err(broke(io::ErrorKind::UnexpectedEof.into())),
        () = silence(&heard) => Err(LinkError::Silent),
    }
}

/// Converts a token timeout that a peer has sent.
pub(super) fn token_of(token_ms: u64) -> Duration {
    Duration::from_millis(token_ms.clamp(1, u32::MAX.into()))
}

/// The state from which the peer's silence is measured.
#[derive(Clone, Copy)]
struct Hearing {
    /// The time of the last frame, or `None` while this end does not read.
    at: Option<Instant>,
    token: Duration,
}

/// Returns once nothing was heard for a token. The time starts again after a pause of this process.
///
/// Even a short pause lets the timer fire before the socket is polled. So the runtime gets another
/// turn at the deadline.
async fn silence(heard: &watch::Receiver<Hearing>) {
    let mut awake_since = Instant::now();
    let (mut wake, mut was_due) = (awake_since, false);
    loop {
        let (now, Hearing { at, token }) = (Instant::now(), *heard.borrow());
        if now.saturating_duration_since(wake) > (token / 4).max(LAST_READ) {
            awake_since = now;
        }
        let deadline = awake_since.max(at.unwrap_or(now)) + token;
        let is_due = now >= deadline;
        if is_due && was_due {
            return;
        }
        was_due = is_due;
        wake = if is_due { now + LAST_READ } else { deadline.min(now + token / 2) };
        sleep_until(wake).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: Duration = Duration::from_millis(200);

    #[tokio::test]
    async fn a_full_backlog_delays_the_peer_without_losing_a_frame_or_the_connection() {
        for (size, total, backlog) in [(1, 300, BACKLOG_MAX / SLOT_MIN), (BACKLOG_MAX, 3, 1)] {
            let (near, mut far) = tokio::io::duplex(1 << 20);
            for number in 0..total {
                let frame = Frame::Message((number, "x".repeat(size as usize)));
                write(&mut far, &frame).await.unwrap();
            }
            write(&mut far, &Frame::<()>::Bye).await.unwrap();
            let (_open, outgoing) = mpsc::unbounded_channel::<Frame<()>>();
            let (sender, mut queue) = mpsc::unbounded_channel();
            let received =
                move |frame: Frame<(u32, String)>, slot| drop(sender.send((frame, slot)));
            let link = tokio::spawn(exchange(near, TOKEN, outgoing, received));
            for _ in 0..2 * HEARTBEATS_PER_TOKEN {
                assert!(matches!(read(&mut far).await.unwrap(), Frame::<()>::Heartbeat));
            }
            assert_eq!(queue.len(), backlog as usize);
            let mut numbers = Vec::new();
            while let Some((Frame::Message((number, _)), _slot)) = queue.recv().await {
                numbers.push(number);
            }
            assert_eq!(numbers, (0..total).collect::<Vec<_>>());
            assert_eq!(link.await.unwrap(), Ok(()));
        }
    }

    #[tokio::test]
    async fn a_longer_token_of_the_peer_allows_a_longer_silence() {
        let (near, mut far) = tokio::io::duplex(1 << 10);
        write(&mut far, &Frame::<()>::Token(600_000)).await.unwrap();
        let (_open, outgoing) = mpsc::unbounded_channel::<Frame<()>>();
        let _link = tokio::spawn(exchange(near, TOKEN, outgoing, |_: Frame<()>, _| {}));
        for _ in 0..2 * HEARTBEATS_PER_TOKEN {
            assert!(matches!(read(&mut far).await.unwrap(), Frame::<()>::Heartbeat));
        }
    }

    #[tokio::test]
    async fn a_shorter_token_speeds_up_the_heartbeats_but_waits_for_the_peer_to_confirm_it() {
        let (near, mut far) = tokio::io::duplex(1 << 10);
        let (sender, outgoing) = mpsc::unbounded_channel::<Frame<()>>();
        sender.send(Frame::Token(10)).unwrap();
        let token = Duration::from_secs(600);
        let _link = tokio::spawn(exchange(near, token, outgoing, |_: Frame<()>, _| {}));
        for _ in 0..4 * HEARTBEATS_PER_TOKEN {
            let frame = timeout(token / 10, read::<Frame<()>>(&mut far)).await;
            frame.unwrap().unwrap();
        }
    }

    #[tokio::test]
    async fn the_socket_is_polled_once_more_before_a_silence_counts() {
        let at = Instant::now() + TOKEN;
        let (_hearing, heard) = watch::channel(Hearing { at: Some(at), token: TOKEN });
        tokio::select! {
            biased;
            () = silence(&heard) => panic!("the silence has counted at its deadline"),
            () = sleep_until(at + TOKEN) => {}
        }
    }

    #[tokio::test]
    async fn a_peer_that_stops_sending_is_silent() {
        let (near, mut far) = tokio::io::duplex(1 << 10);
        write(&mut far, &Frame::Message(())).await.unwrap();
        let (_open, outgoing) = mpsc::unbounded_channel::<Frame<()>>();
        let ended = exchange(near, TOKEN, outgoing, |_: Frame<()>, _| {});
        assert_eq!(timeout(Duration::from_secs(60), ended).await, Ok(Err(LinkError::Silent)));
    }
}

//! The frames of a connection, each a length and JSON, and the heartbeats between them.

use std::io;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use model::remote::{Greeting, Hello, LinkError};

/// The size limit of a frame, which holds the history of tens of thousands of resources.
const FRAME_MAX: usize = 64 << 20;
const HEARTBEATS_PER_TOKEN: u32 = 5;

/// The first frame of a router.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Opening {
    Link(Hello),
    /// The rest of the connection belongs to the tool that [`Frame::Tool`] has announced.
    Tool(u64),
}

/// The response to [`Opening::Link`], which is `None` if there is a newer session.
pub(super) type Welcome = Option<Greeting>;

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
    /// The last frame of a remote node that another router has taken over.
    Displaced,
    /// The last frame of a router whose connection resource stops.
    Bye,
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
    let length = usize::try_from(stream.read_u32().await?).map_err(io::Error::other)?;
    if length > FRAME_MAX {
        return Err(io::Error::other(format!("a message has more than {FRAME_MAX} bytes")));
    }
    let mut json = vec![0; length];
    stream.read_exact(&mut json).await?;
    Ok(serde_json::from_slice(&json)?)
}

/// Sends `outgoing` with heartbeats and passes the peer's frames to `received`, until the connection
/// ends. Returns `Ok` after [`Frame::Bye`].
pub(super) async fn exchange<In: DeserializeOwned, Out: Serialize>(
    stream: impl AsyncRead + AsyncWrite,
    token: Duration,
    mut outgoing: mpsc::UnboundedReceiver<Frame<Out>>,
    mut received: impl FnMut(Frame<In>),
) -> Result<(), LinkError> {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let (heard, heard_at) = watch::channel(Instant::now());
    let broke = |error: io::Error| match error.kind() {
        io::ErrorKind::UnexpectedEof => {
            LinkError::Unreachable("it has closed the connection".to_owned())
        }
        _ => LinkError::Unreachable(error.to_string()),
    };
    let reading = async {
        loop {
            match read(&mut reader).await.map_err(broke)? {
                Frame::Heartbeat => {}
                Frame::Displaced => return Err(LinkError::Displaced),
                Frame::Bye => return Ok(()),
                frame @ (Frame::Message(_) | Frame::Tool { .. }) => received(frame),
            }
            heard.send_replace(Instant::now());
        }
    };
    let writing = async {
        loop {
            let frame = timeout(token / HEARTBEATS_PER_TOKEN, outgoing.recv()).await;
            let frame = frame.unwrap_or(Some(Frame::Heartbeat)).unwrap_or(Frame::Bye);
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
        () = silence(token, &heard_at) => Err(LinkError::Silent),
    }
}

/// Returns once nothing was heard for `token`. The time starts again after a pause of this process.
async fn silence(token: Duration, heard_at: &watch::Receiver<Instant>) {
    let mut awake_since = Instant::now();
    loop {
        let (now, deadline) = (Instant::now(), awake_since.max(*heard_at.borrow()) + token);
        if now >= deadline {
            return;
        }
        let wake = deadline.min(now + token / 2);
        sleep_until(wake).await;
        if wake.elapsed() > token / 4 {
            awake_since = Instant::now();
        }
    }
}

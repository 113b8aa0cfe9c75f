//! Reaching a daemon on this host over its unix socket.

use std::path::Path;
use std::time::Duration;

use tonic::transport::{Channel, Endpoint};

use crate::tools::cluster_client::ClusterClient;

/// Documents of 10 MB must pass, with their status as much again, and room to spare.
pub const MESSAGE_MAX: usize = 256 << 20;

/// Connecting to a socket on this host takes microseconds; a daemon that does not accept for
/// this long hangs.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How much may be on its way before it is read. HTTP/2's own 64 KiB would have both sides take
/// turns for every piece of a document, each waiting for the processor in between.
const WINDOW: u32 = 64 << 20;

/// In pieces of this size; HTTP/2's own 16 KiB is a hundred of them for a large document.
const FRAME: u32 = 1 << 20;

/// During a call, a tool pings the node daemon at this interval. A call may take long, but a ping may not.
const PING_INTERVAL: Duration = Duration::from_secs(5);

/// A node daemon that does not respond to a ping for this long hangs, and the call fails.
const PING_TIMEOUT: Duration = Duration::from_secs(20);

fn endpoint(socket: &Path) -> Result<Endpoint, tonic::transport::Error> {
    Ok(Endpoint::from_shared(format!("unix:{}", socket.display()))?
        .connect_timeout(CONNECT_TIMEOUT)
        .initial_stream_window_size(WINDOW)
        .initial_connection_window_size(WINDOW)
        .max_frame_size(FRAME))
}

/// Connects to a unix socket.
///
/// # Errors
/// Nobody listens there, or not within five seconds.
pub async fn connect(socket: &Path) -> Result<Channel, tonic::transport::Error> {
    endpoint(socket)?.connect().await
}

/// Connects to the node daemon of this host.
///
/// # Errors
/// The cluster does not run on this host, or its node daemon does not answer.
pub async fn cluster(socket: &Path) -> Result<ClusterClient<Channel>, tonic::transport::Error> {
    let endpoint =
        endpoint(socket)?.http2_keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_TIMEOUT);
    let channel = endpoint.connect().await?;
    Ok(ClusterClient::new(channel)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX))
}

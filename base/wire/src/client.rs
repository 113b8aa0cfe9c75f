//! Connects to local daemons over their Unix sockets.

use std::path::Path;
use std::time::Duration;

use tonic::transport::{Channel, Endpoint};

use crate::tools::cluster_client::ClusterClient;

/// The maximum message size. It leaves ample room for a 10 MB configuration with a status section
/// of the same size.
pub const MESSAGE_MAX: usize = 256 << 20;

/// The connection timeout. A local connection takes microseconds, so a daemon that exceeds this is
/// hung.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The HTTP/2 flow-control window. The default of 64 KiB would force a context switch for every
/// chunk of a CIB.
const WINDOW_SIZE: u32 = 64 << 20;

/// The maximum HTTP/2 frame size. The default of 16 KiB would split a large CIB into about a
/// hundred frames.
const FRAME_SIZE_MAX: u32 = 1 << 20;

/// The interval at which a tool pings the node daemon during a call, to distinguish a slow call
/// from a hung daemon.
const PING_INTERVAL: Duration = Duration::from_secs(5);

/// The time after which an unanswered ping fails the call.
const PING_TIMEOUT: Duration = Duration::from_secs(20);

fn endpoint(socket: &Path) -> Result<Endpoint, tonic::transport::Error> {
    Ok(Endpoint::from_shared(format!("unix:{}", socket.display()))?
        .connect_timeout(CONNECT_TIMEOUT)
        .initial_stream_window_size(WINDOW_SIZE)
        .initial_connection_window_size(WINDOW_SIZE)
        .max_frame_size(FRAME_SIZE_MAX))
}

/// Connects to a Unix socket.
///
/// # Errors
/// Returns an error if no process is listening or the connection takes more than five seconds.
pub async fn connect(socket: &Path) -> Result<Channel, tonic::transport::Error> {
    endpoint(socket)?.connect().await
}

/// Connects to the local node daemon.
///
/// # Errors
/// Returns an error if the node daemon is not running or does not respond.
pub async fn cluster(socket: &Path) -> Result<ClusterClient<Channel>, tonic::transport::Error> {
    let endpoint =
        endpoint(socket)?.http2_keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_TIMEOUT);
    let channel = endpoint.connect().await?;
    Ok(ClusterClient::new(channel)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX))
}

//! Reads request bodies, with limits on their size and on the time that they take.

use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Body, Bytes};

/// The timeout for the TLS handshake and for reading a request, so that an idle client cannot hold
/// a connection slot.
pub(crate) const CLIENT_TIMEOUT: Duration = Duration::from_secs(10);

/// The body size limit in bytes for requests that need no permission.
pub(crate) const OPEN_BODY_MAX: usize = 8 << 10;

/// The largest body that is read and discarded when a request is refused. If the body stays unread,
/// the client may see a connection reset instead of the response.
const DISCARDED_MAX: u64 = 64 << 10;

/// The reason why a body was not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BodyError {
    /// The body exceeds this number of bytes.
    TooLarge(usize),
    /// The client was too slow, or closed the connection.
    Incomplete,
}

/// Reads a body of at most `max` bytes. Each frame is copied and dropped, because holding even a
/// tiny frame would keep a whole read buffer allocated.
pub(crate) async fn read(
    mut body: impl Body<Data = Bytes> + Unpin,
    max: usize,
    timeout: Duration,
) -> Result<Vec<u8>, BodyError> {
    if body.size_hint().lower() > max as u64 {
        discard(body).await;
        return Err(BodyError::TooLarge(max));
    }
    let collect = async {
        let mut bytes = Vec::new();
        while let Some(frame) = body.frame().await {
            let data = frame.map_err(|_| BodyError::Incomplete)?.into_data().unwrap_or_default();
            if bytes.len() + data.len() > max {
                return Err(BodyError::TooLarge(max));
            }
            bytes.extend_from_slice(&data);
        }
        Ok(bytes)
    };
    tokio::time::timeout(timeout, collect).await.unwrap_or(Err(BodyError::Incomplete))
}

/// Reads and drops the body of a refused request, if it is small.
pub(crate) async fn discard(mut body: impl Body<Data = Bytes> + Unpin) {
    if body.size_hint().exact().is_some_and(|size| size <= DISCARDED_MAX) {
        let drain = async { while body.frame().await.is_some_and(|frame| frame.is_ok()) {} };
        let _slow = tokio::time::timeout(CLIENT_TIMEOUT, drain).await;
    }
}

//! The socket for the local `dlm_controld`, with one line of JSON for each message.
//!
//! No message is lost silently. If `dlm_controld` does not read its messages, the connection ends,
//! and it stops its lockspaces until they are synchronized again.

use std::io;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};

use dlm::core::link::FromNode;

use crate::core::DlmInput;

/// The size limit for one message, and for all messages that `dlm_controld` has not read.
const BYTES_MAX: usize = 64 << 20;

struct Connection {
    reader: BufReader<OwnedReadHalf>,
    writer: OwnedWriteHalf,
    /// The beginning of the next message.
    line: Vec<u8>,
    unsent: Vec<u8>,
}

impl Connection {
    /// Waits for the next message, and writes the unsent bytes meanwhile. This is cancel safe.
    async fn next(&mut self) -> io::Result<DlmInput> {
        loop {
            let room = u64::try_from(BYTES_MAX.saturating_sub(self.line.len())).unwrap_or(0);
            let mut reader = (&mut self.reader).take(room);
            tokio::select! {
                read = reader.read_until(b'\n', &mut self.line) => {
                    read?;
                    if self.line.last() != Some(&b'\n') {
                        return Err(io::ErrorKind::UnexpectedEof.into());
                    }
                    let message = serde_json::from_slice(&self.line)?;
                    self.line.clear();
                    return Ok(DlmInput::Message(message));
                }
                ready = self.writer.writable(), if !self.unsent.is_empty() => {
                    ready?;
                    self.write()?;
                }
                () = std::future::ready(()), if self.unsent.len() > BYTES_MAX => {
                    return Err(io::Error::other("it does not read its messages"));
                }
            }
        }
    }

    /// Writes as much as the socket takes without waiting.
    fn write(&mut self) -> io::Result<()> {
        match self.writer.try_write(&self.unsent) {
            Ok(written) => drop(self.unsent.drain(..written)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

/// The listening socket and at most one connection.
pub(super) struct DlmLink {
    listener: UnixListener,
    /// This node's address on its first link.
    address: Option<IpAddr>,
    connection: Option<Connection>,
}

impl DlmLink {
    /// Listens on `socket`, for root only.
    pub(super) fn bind(socket: &Path, address: Option<IpAddr>) -> io::Result<Self> {
        match std::fs::remove_file(socket) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let listener = UnixListener::bind(socket)?;
        std::fs::set_permissions(socket, std::fs::Permissions::from_mode(0o600))?;
        Ok(Self { listener, address, connection: None })
    }

    /// Takes the address of a new first link. `dlm_controld` learns it when it connects again.
    pub(super) fn set_address(&mut self, address: IpAddr) -> Option<DlmInput> {
        let is_new = self.address.replace(address) != Some(address);
        self.connection.take_if(|_| is_new).map(|_| DlmInput::Down)
    }

    /// Waits for the next event. Returns `None` if this node has no address. This is cancel safe.
    pub(super) async fn next(&mut self) -> Option<DlmInput> {
        let address = self.address?;
        let Some(connection) = &mut self.connection else {
            let (reader, writer) = self.accept().await.into_split();
            let (reader, line, unsent) = (BufReader::new(reader), Vec::new(), Vec::new());
            self.connection = Some(Connection { reader, writer, line, unsent });
            tracing::info!("dlm_controld has connected");
            return Some(DlmInput::Up { address });
        };
        let error = match connection.next().await {
            Ok(input) => return Some(input),
            Err(error) => error,
        };
        if error.kind() == io::ErrorKind::UnexpectedEof {
            tracing::info!("dlm_controld has disconnected");
        } else {
            tracing::warn!("lost the connection to dlm_controld: {error}");
        }
        self.connection = None;
        Some(DlmInput::Down)
    }

    /// Waits for a client that runs as the same user as this daemon.
    async fn accept(&self) -> UnixStream {
        let own = nix::unistd::geteuid().as_raw();
        loop {
            match self.listener.accept().await {
                Ok((stream, _)) if stream.peer_cred().is_ok_and(|peer| peer.uid() == own) => {
                    return stream;
                }
                Ok(_) => {}
                Err(_) => tokio::time::sleep(std::time::Duration::from_millis(100)).await,
            }
        }
    }

    /// Queues a message, or drops it if there is no connection.
    pub(super) fn send(&mut self, message: &FromNode) {
        if let Some(Connection { unsent, .. }) = &mut self.connection {
            unsent.extend(serde_json::to_vec(message).unwrap_or_default());
            unsent.push(b'\n');
        }
    }

    /// Sends the queued messages as far as that is possible without waiting.
    pub(super) fn flush(&mut self) {
        if let Some(connection) = self.connection.as_mut().filter(|one| !one.unsent.is_empty()) {
            // `next` repeats the write, and reports its error.
            let _written = connection.write();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn dlm_controld_learns_a_new_first_link() {
        let root = tempfile::tempdir().unwrap();
        let socket = root.path().join("dlm.sock");
        let (old, new) = (IpAddr::from([10, 0, 0, 1]), IpAddr::from([10, 0, 1, 1]));
        let mut link = DlmLink::bind(&socket, Some(old)).unwrap();
        let _first = UnixStream::connect(&socket).await.unwrap();
        link.next().await;
        assert!(link.set_address(old).is_none());
        assert!(matches!(link.set_address(new), Some(DlmInput::Down)));
        let _second = UnixStream::connect(&socket).await.unwrap();
        assert!(matches!(link.next().await, Some(DlmInput::Up { address }) if address == new));
    }
}

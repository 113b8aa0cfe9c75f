//! The connection to the node daemon. No call blocks.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;

use socket2::{Domain, SockAddr, Socket, Type};

use crate::core::link::{FromNode, ToNode};

/// The number of unsent bytes at which the connection is given up.
const BACKLOG_MAX: usize = 64 << 20;
const READ_SIZE: usize = 64 << 10;

/// An open connection. It must be dropped after any error.
#[derive(Debug)]
pub(super) struct NodeLink {
    socket: Socket,
    chunk: Box<[u8]>,
    /// The beginning of an incomplete line.
    input: Vec<u8>,
    output: Vec<u8>,
}

impl NodeLink {
    pub(super) fn connect(path: &Path) -> io::Result<Self> {
        let socket = Socket::new(Domain::UNIX, Type::STREAM.nonblocking(), None)?;
        socket.connect(&SockAddr::unix(path)?)?;
        let chunk = vec![0; READ_SIZE].into();
        Ok(Self { socket, chunk, input: Vec::new(), output: Vec::new() })
    }

    /// Adds a message to those that the next [`Self::flush`] sends.
    pub(super) fn queue(&mut self, message: &ToNode) -> io::Result<()> {
        serde_json::to_writer(&mut self.output, message)?;
        self.output.push(b'\n');
        Ok(())
    }

    pub(super) fn has_output(&self) -> bool {
        !self.output.is_empty()
    }

    /// Sends as much as the socket takes.
    pub(super) fn flush(&mut self) -> io::Result<()> {
        if self.has_output() {
            match self.socket.write(&self.output) {
                Ok(length) => drop(self.output.drain(..length)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
        if self.output.len() > BACKLOG_MAX {
            return Err(io::Error::other("it does not read its messages"));
        }
        Ok(())
    }

    /// Reads once, and returns the messages that are complete.
    pub(super) fn receive(&mut self) -> io::Result<Vec<FromNode>> {
        let chunk = match self.socket.read(&mut self.chunk) {
            Ok(0) => return Err(io::Error::other("it has closed the connection")),
            Ok(length) => &self.chunk[..length],
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let end = chunk.iter().rposition(|byte| *byte == b'\n').map(|at| self.input.len() + at);
        self.input.extend_from_slice(chunk);
        let Some(end) = end else { return Ok(Vec::new()) };
        let lines = self.input[..end].split(|byte| *byte == b'\n');
        let messages = lines.map(serde_json::from_slice).collect::<Result<_, _>>();
        self.input.drain(..=end);
        messages.map_err(|error| io::Error::other(format!("it sent an unknown message: {error}")))
    }
}

impl AsFd for NodeLink {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use model::NodeId;

    use super::*;
    use crate::core::link::Message;

    fn connect() -> (NodeLink, UnixStream) {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("socket");
        let listener = UnixListener::bind(&path).unwrap();
        (NodeLink::connect(&path).unwrap(), listener.accept().unwrap().0)
    }

    #[test]
    fn a_message_can_arrive_in_pieces() {
        let (mut link, mut daemon) = connect();
        daemon.write_all(b"{\"Interrupted\":1}\n{\"Interr").unwrap();
        assert_eq!(link.receive().unwrap(), [FromNode::Interrupted(NodeId(1))]);
        assert_eq!(link.receive().unwrap(), []);
        daemon.write_all(b"upted\":2}\n").unwrap();
        assert_eq!(link.receive().unwrap(), [FromNode::Interrupted(NodeId(2))]);
        daemon.write_all(b"\"Novelty\"\n").unwrap();
        assert!(link.receive().is_err());
    }

    #[test]
    fn a_slow_reader_blocks_nothing_and_misses_nothing() {
        let (mut link, mut daemon) = connect();
        let message =
            |to| ToNode::Send { to: NodeId(to), message: Message::Plock("x".repeat(9999)) };
        let sent: Vec<ToNode> = (0..100).map(message).collect();
        for message in &sent {
            link.queue(message).unwrap();
            link.flush().unwrap();
        }
        assert!(link.has_output());
        let (mut bytes, mut chunk) = (Vec::new(), vec![0; READ_SIZE]);
        while link.has_output() {
            let length = daemon.read(&mut chunk).unwrap();
            bytes.extend_from_slice(&chunk[..length]);
            link.flush().unwrap();
        }
        drop(link);
        daemon.read_to_end(&mut bytes).unwrap();
        let lines = str::from_utf8(&bytes).unwrap().lines();
        let received: Vec<ToNode> = lines.map(|line| serde_json::from_str(line).unwrap()).collect();
        assert!(received == sent);
    }
}

//! A minimal web server that listens on one of the lab's own addresses, outside the hosts.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, SocketAddrV4, TcpListener, TcpStream};
use std::thread::JoinHandle;
use std::time::Duration;

use socket2::{Domain, Socket, Type};

/// The maximum number of connections waiting to be accepted.
const LISTEN_BACKLOG: i32 = 4096;

/// The read timeout. It is short because clients send their request immediately.
const READ_TIMEOUT: Duration = Duration::from_millis(100);

/// The read timeout for clients that keep their connections open.
const IDLE_CLIENT_TIMEOUT: Duration = Duration::from_secs(30);

/// A server that responds to every request with the same page. After it is dropped, connections are
/// refused.
#[derive(Debug)]
pub struct WebServer {
    socket: Socket,
    thread: Option<JoinHandle<()>>,
}

impl WebServer {
    /// Starts serving `page` on `address`.
    pub fn start(address: SocketAddrV4, page: &str) -> io::Result<Self> {
        Self::start_with(address, page, |client, answer| {
            // Ignore errors, because a health check connects without sending a request.
            let _gone = serve(client, answer, READ_TIMEOUT);
        })
    }

    /// Like [`Self::start`], but serves each client in its own thread and waits longer for it.
    pub(crate) fn start_concurrent(address: SocketAddrV4, page: &str) -> io::Result<Self> {
        Self::start_with(address, page, |client, answer| {
            let answer = answer.to_owned();
            std::thread::spawn(move || serve(client, &answer, IDLE_CLIENT_TIMEOUT));
        })
    }

    fn start_with(
        address: SocketAddrV4,
        page: &str,
        handle: fn(TcpStream, &str),
    ) -> io::Result<Self> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.set_reuse_address(true)?;
        socket.bind(&address.into())?;
        socket.listen(LISTEN_BACKLOG)?;
        let listener = TcpListener::from(socket.try_clone()?);
        let answer = format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{page}", page.len());
        let thread = std::thread::spawn(move || {
            while let Ok((client, _)) = listener.accept() {
                handle(client, &answer);
            }
        });
        Ok(Self { socket, thread: Some(thread) })
    }
}

fn serve(mut client: TcpStream, answer: &str, timeout: Duration) -> io::Result<()> {
    client.set_read_timeout(Some(timeout))?;
    if client.read(&mut [0; 1024])? > 0 {
        client.write_all(answer.as_bytes())?;
    }
    Ok(())
}

impl Drop for WebServer {
    fn drop(&mut self) {
        // The shutdown makes the kernel refuse new connections and unblocks the thread's `accept`.
        let _closed = self.socket.shutdown(Shutdown::Both);
        if let Some(thread) = self.thread.take() {
            let _ended = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;
    use crate::web_client::fetch_page;

    #[test]
    fn the_server_responds_until_it_is_dropped() {
        let server = WebServer::start(SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0), "one").unwrap();
        let address = server.socket.local_addr().unwrap().as_socket().unwrap();
        drop(TcpStream::connect(address).unwrap());
        assert_eq!(fetch_page(address).unwrap(), "one");
        drop(server);
        assert_eq!(fetch_page(address).unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
    }
}

//! A web server in the lab itself: a socket on one of the lab's own addresses.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, SocketAddrV4, TcpListener, TcpStream};
use std::thread::JoinHandle;
use std::time::Duration;

use socket2::{Domain, Socket, Type};

/// As many clients may come at the same time.
const WAITING_MAX: i32 = 4096;

/// A client has its request ready.
const PATIENCE: Duration = Duration::from_millis(100);

/// Answers requests with one page until it is dropped, and refuses connections from then on.
#[derive(Debug)]
pub struct WebServer {
    socket: Socket,
    thread: Option<JoinHandle<()>>,
}

impl WebServer {
    /// Begins to answer.
    pub fn start(address: SocketAddrV4, page: &str) -> io::Result<Self> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.set_reuse_address(true)?;
        socket.bind(&address.into())?;
        socket.listen(WAITING_MAX)?;
        let listener = TcpListener::from(socket.try_clone()?);
        let answer = format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{page}", page.len());
        let thread = std::thread::spawn(move || {
            while let Ok((client, _)) = listener.accept() {
                // a check connects and says nothing
                let _gone = serve(client, &answer);
            }
        });
        Ok(Self { socket, thread: Some(thread) })
    }
}

fn serve(mut client: TcpStream, answer: &str) -> io::Result<()> {
    client.set_read_timeout(Some(PATIENCE))?;
    if client.read(&mut [0; 1024])? > 0 {
        client.write_all(answer.as_bytes())?;
    }
    Ok(())
}

impl Drop for WebServer {
    fn drop(&mut self) {
        // the kernel refuses connections from here on, and the thread waits for none any more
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
    use crate::web_client::ask;

    #[test]
    fn it_answers_until_it_is_dropped() {
        let server = WebServer::start(SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0), "one").unwrap();
        let address = server.socket.local_addr().unwrap().as_socket().unwrap();
        drop(TcpStream::connect(address).unwrap());
        assert_eq!(ask(address).unwrap(), "one");
        drop(server);
        assert_eq!(ask(address).unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
    }
}

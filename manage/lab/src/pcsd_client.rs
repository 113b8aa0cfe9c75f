//! An HTTPS client for the web page and the API of a host's pcsd.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use crate::cluster::Cluster;
use crate::error::LabError;

const PORT: u16 = 2224;

/// The timeout for connecting and for each read. It is generous because the machine may be busy.
const TIMEOUT: Duration = Duration::from_secs(90);

/// The pcsd of one host. Only that host's certificate is trusted.
#[derive(Clone, Debug)]
pub struct PcsdClient {
    address: SocketAddr,
    name: ServerName<'static>,
    tls: Arc<ClientConfig>,
}

/// An HTTP response. The body of a stream is empty here; [`Connection::next_event`] reads it.
#[derive(Clone, Debug)]
pub struct Response {
    pub status: u16,
    headers: Vec<(String, String)>,
    pub body: String,
}

impl Response {
    /// Returns the value of a header, or an empty string if the header is missing.
    pub fn header(&self, name: &str) -> &str {
        let found = self.headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map_or("", |(_, value)| value)
    }
}

impl PcsdClient {
    /// Creates a client for the host with this index.
    pub fn new(cluster: &Cluster, number: usize) -> Result<Self, LabError> {
        let host = &cluster.lab.hosts()[number];
        let path = model::Paths::under(None).pcsd_certificate();
        let pem = cluster.must(number, &format!("cat {}", path.display()))?.stdout;
        let build = || -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
            let mut roots = RootCertStore::empty();
            roots.add(CertificateDer::from_pem_slice(pem.as_bytes())?)?;
            let provider = exec::tls::provider();
            let tls = ClientConfig::builder_with_provider(provider)
                .with_safe_default_protocol_versions()?
                .with_root_certificates(roots)
                .with_no_client_auth();
            Ok(Self {
                address: (host.address(0).ok_or("the host has no link")?, PORT).into(),
                name: host.name().to_owned().try_into()?,
                tls: Arc::new(tls),
            })
        };
        build().map_err(|error| LabError::Io {
            what: format!("prepare a client for pcsd on {}", host.name()),
            source: io::Error::other(error),
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the `Origin` that a browser sends from this host's page.
    pub fn origin(&self) -> String {
        format!("https://{}", self.address)
    }

    pub fn connect(&self) -> io::Result<Connection> {
        let socket = TcpStream::connect_timeout(&self.address, TIMEOUT)?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        socket.set_nodelay(true)?;
        let tls = ClientConnection::new(Arc::clone(&self.tls), self.name.clone());
        let stream = StreamOwned::new(tls.map_err(io::Error::other)?, socket);
        Ok(Connection { stream: BufReader::new(stream), host: self.address })
    }

    /// Sends one request on a new connection.
    pub fn send(
        &self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> io::Result<Response> {
        self.connect()?.send(method, target, headers, body)
    }

    /// Logs in to the page, and returns the value for the header `Cookie`.
    pub fn log_in(&self, user: &str, password: &str) -> io::Result<String> {
        let form = format!("username={user}&password={password}");
        let response = self.send("POST", "/login", &[("Origin", &self.origin())], &form)?;
        let cookie = response.header("set-cookie").split_once(';').map(|(pair, _)| pair.to_owned());
        cookie.ok_or_else(|| io::Error::other(format!("{user} cannot log in: {}", response.body)))
    }
}

/// A connection to pcsd, which can carry several requests in a row.
#[derive(Debug)]
pub struct Connection {
    stream: BufReader<StreamOwned<ClientConnection, TcpStream>>,
    host: SocketAddr,
}

impl Connection {
    /// Sends a request and reads the response.
    pub fn send(
        &mut self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> io::Result<Response> {
        let lines: String =
            headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        let (host, length) = (self.host, body.len());
        let request = format!(
            "{method} {target} HTTP/1.1\r\nHost: {host}\r\nContent-Length: {length}\r\n{lines}\r\n{body}"
        );
        self.stream.get_mut().write_all(request.as_bytes())?;
        let status = self.line()?.split(' ').nth(1).and_then(|code| code.parse().ok());
        let status = status.ok_or_else(|| io::Error::other("the response has no status"))?;
        let mut response = Response { status, headers: Vec::new(), body: String::new() };
        while let Some((name, value)) = self.line()?.split_once(':') {
            response.headers.push((name.to_owned(), value.trim().to_owned()));
        }
        if method != "HEAD" {
            let mut bytes = vec![0; response.header("content-length").parse().unwrap_or(0)];
            self.stream.read_exact(&mut bytes)?;
            response.body = String::from_utf8_lossy(&bytes).into_owned();
        }
        Ok(response)
    }

    /// Returns the data of the stream's next message, an empty string for a comment, or `None` at
    /// the end of the stream.
    ///
    /// pcsd sends each message as one chunk, so a chunk's length never interrupts a line.
    pub fn next_event(&mut self) -> io::Result<Option<String>> {
        loop {
            let line = self.line()?;
            match line.split_once(": ") {
                Some(("data", data)) => return Ok(Some(data.to_owned())),
                Some(_) => return Ok(Some(String::new())),
                None if line == "0" => return Ok(None),
                None => {}
            }
        }
    }

    /// Returns a handle with which another thread can shut the connection down.
    pub fn socket(&self) -> io::Result<TcpStream> {
        self.stream.get_ref().sock.try_clone()
    }

    fn line(&mut self) -> io::Result<String> {
        let mut line = String::new();
        match self.stream.read_line(&mut line)? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(line.trim_end().to_owned()),
        }
    }
}

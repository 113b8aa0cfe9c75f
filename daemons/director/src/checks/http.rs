//! A minimal HTTP client. It uses HTTP/1.0, so that responses are never chunked.

use std::net::SocketAddr;

use md5::{Digest as _, Md5};
use regex::bytes::Regex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use super::result::{CheckResult, check_expected};
use crate::core::Status;

/// The maximum number of response bytes to read.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

const NOT_HTTP: &str = "the response is not HTTP";

/// An HTTP request and the requirements for its response.
#[derive(Clone, Copy, Debug)]
pub struct HttpRequest<'a> {
    pub path: &'a str,
    pub host: Option<&'a str>,
    pub status: &'a Status,
    pub expect: Option<&'a Regex>,
    pub digest: Option<&'a str>,
    /// `true` if the caller follows redirects. A redirect's location is then returned, and the
    /// response is not checked.
    pub follows: bool,
}

impl HttpRequest<'_> {
    /// Sends the request and checks the response. If the response is a redirect and `follows` is
    /// set, returns its location so that the caller can follow it.
    pub async fn send(
        &self,
        mut stream: impl AsyncRead + AsyncWrite + Unpin,
        address: SocketAddr,
    ) -> Result<Option<String>, String> {
        let broke = |error: std::io::Error| format!("the connection failed: {error}");
        let host = self.host.map_or_else(|| address.to_string(), str::to_owned);
        let request = format!(
            "GET {} HTTP/1.0\r\nHost: {host}\r\nUser-Agent: systole-director\r\nAccept: */*\r\n\
             Connection: close\r\n\r\n",
            self.path
        );
        stream.write_all(request.as_bytes()).await.map_err(broke)?;
        stream.flush().await.map_err(broke)?;
        let mut response = Vec::new();
        let mut status = None;
        while response.len() < RESPONSE_BYTES_MAX {
            // Treat an unexpected EOF as the end of the response. Many servers close a TLS
            // connection without sending `close_notify`.
            let length = match stream.read_buf(&mut response).await {
                Ok(length) => length,
                Err(error) if error.kind() == std::io::ErrorKind::UnexpectedEof => 0,
                Err(error) => return Err(broke(error)),
            };
            if status.is_none() && (response.contains(&b'\n') || length == 0) {
                let code = status_code(&response)?;
                if !self.is_redirect(code) {
                    self.status.check(code)?;
                }
                status = Some(code);
            }
            if length == 0 || is_complete(&response) {
                break;
            }
        }
        let status = status.ok_or(NOT_HTTP)?;
        if let Some(location) = header(&response, "location").filter(|_| self.is_redirect(status)) {
            return Ok(Some(location));
        }
        self.status.check(status)?;
        let body = head_length(&response).and_then(|head| response.get(head..)).unwrap_or_default();
        self.check_digest(body)?;
        check_expected(body, self.expect).map(|()| None)
    }

    fn check_digest(&self, body: &[u8]) -> CheckResult {
        let Some(wanted) = self.digest else { return Ok(()) };
        if body.len() >= RESPONSE_BYTES_MAX / 2 {
            return Err("the response is too long for a digest".to_owned());
        }
        let sum: String = Md5::digest(body).iter().map(|byte| format!("{byte:02x}")).collect();
        match sum == wanted {
            true => Ok(()),
            false => Err(format!("the response has the unexpected digest {sum}")),
        }
    }

    fn is_redirect(&self, status: u16) -> bool {
        self.follows && matches!(status, 301..=303 | 307 | 308)
    }
}

fn status_code(response: &[u8]) -> Result<u16, String> {
    let line = response.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let line = String::from_utf8_lossy(line);
    let mut words = line.split_whitespace();
    let status = words.next().filter(|word| word.starts_with("HTTP/")).and_then(|_| words.next());
    status.and_then(|status| status.parse().ok()).ok_or_else(|| NOT_HTTP.to_owned())
}

fn header(response: &[u8], name: &str) -> Option<String> {
    let head = String::from_utf8_lossy(&response[..head_length(response)?]);
    let mut fields = head.lines().filter_map(|line| line.split_once(':'));
    let (_, value) = fields.find(|(field, _)| field.eq_ignore_ascii_case(name))?;
    Some(value.trim().to_owned())
}

fn head_length(response: &[u8]) -> Option<usize> {
    response.windows(4).position(|bytes| bytes == b"\r\n\r\n").map(|position| position + 4)
}

/// Returns `true` if the body has reached its `Content-Length`. Some servers do not close the
/// connection.
fn is_complete(response: &[u8]) -> bool {
    let Some(head) = head_length(response) else { return false };
    let length: Option<usize> =
        header(response, "content-length").and_then(|text| text.parse().ok());
    length.is_some_and(|length| response.len() - head >= length)
}

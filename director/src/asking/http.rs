//! A request to a web server. It is one of HTTP/1.0, so that the answer is never in pieces.

use std::net::SocketAddr;

use md5::{Digest as _, Md5};
use regex::bytes::Regex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use super::{Plain, as_expected};
use crate::core::Status;

/// So much of an answer is looked at.
const ANSWER_MAX: usize = 1 << 20;

/// What is asked for and what must come back.
#[derive(Clone, Copy, Debug)]
pub struct HttpRequest<'a> {
    pub path: &'a str,
    pub host: Option<&'a str>,
    pub status: Status,
    pub expect: Option<&'a Regex>,
    pub digest: Option<&'a str>,
}

impl HttpRequest<'_> {
    /// Sends the request and checks the response.
    pub async fn send(
        &self,
        mut stream: impl AsyncRead + AsyncWrite + Unpin,
        address: SocketAddr,
    ) -> Plain {
        let broke = |error: std::io::Error| format!("the connection broke: {error}");
        let host = self.host.map_or_else(|| address.to_string(), str::to_owned);
        let request = format!(
            "GET {} HTTP/1.0\r\nHost: {host}\r\nUser-Agent: systole-director\r\nAccept: */*\r\n\
             Connection: close\r\n\r\n",
            self.path
        );
        stream.write_all(request.as_bytes()).await.map_err(broke)?;
        stream.flush().await.map_err(broke)?;
        let mut answer = Vec::new();
        let mut is_checked = false;
        while answer.len() < ANSWER_MAX {
            // many servers end an encrypted connection without the message that announces it
            let length = match stream.read_buf(&mut answer).await {
                Ok(length) => length,
                Err(error) if error.kind() == std::io::ErrorKind::UnexpectedEof => 0,
                Err(error) => return Err(broke(error)),
            };
            if !is_checked && (answer.contains(&b'\n') || length == 0) {
                self.check_status(&answer)?;
                is_checked = true;
            }
            if length == 0 || is_whole(&answer) {
                break;
            }
        }
        let body = head_length(&answer).and_then(|head| answer.get(head..)).unwrap_or_default();
        self.check_digest(body)?;
        as_expected(body, self.expect)
    }

    fn check_digest(&self, body: &[u8]) -> Plain {
        let Some(wanted) = self.digest else { return Ok(()) };
        if body.len() >= ANSWER_MAX / 2 {
            return Err("its answer is too long for a digest".to_owned());
        }
        let sum: String = Md5::digest(body).iter().map(|byte| format!("{byte:02x}")).collect();
        match sum == wanted {
            true => Ok(()),
            false => Err(format!("its answer has the digest {sum}")),
        }
    }

    fn check_status(&self, answer: &[u8]) -> Plain {
        let line = answer.split(|byte| *byte == b'\n').next().unwrap_or_default();
        let line = String::from_utf8_lossy(line);
        let mut words = line.split_whitespace();
        let status =
            words.next().filter(|word| word.starts_with("HTTP/")).and_then(|_| words.next());
        let status: Option<u16> = status.and_then(|status| status.parse().ok());
        match (status, self.status) {
            (None, _) => Err("its answer is not HTTP".to_owned()),
            (Some(status), Status::Only(wanted)) if status != wanted => {
                Err(format!("its answer is {status} instead of {wanted}"))
            }
            (Some(status), Status::Good) if !(200..400).contains(&status) => {
                Err(format!("its answer is {status}"))
            }
            (Some(_), _) => Ok(()),
        }
    }
}

fn head_length(answer: &[u8]) -> Option<usize> {
    answer.windows(4).position(|bytes| bytes == b"\r\n\r\n").map(|position| position + 4)
}

/// Tells whether all has come that the answer says it has: some servers do not close.
fn is_whole(answer: &[u8]) -> bool {
    let Some(head) = head_length(answer) else { return false };
    let text = String::from_utf8_lossy(&answer[..head]).to_ascii_lowercase();
    let length = text.lines().find_map(|line| line.strip_prefix("content-length:"));
    let length: Option<usize> = length.and_then(|length| length.trim().parse().ok());
    length.is_some_and(|length| answer.len() - head >= length)
}

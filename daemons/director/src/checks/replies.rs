//! Reads the replies of mail servers, name servers and pinged hosts.

use std::net::IpAddr;

use regex::bytes::Regex;
use tokio::io::{
    AsyncBufRead, AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite,
    AsyncWriteExt as _, BufReader,
};

use super::result::{CheckResult, check_expected, error_message};

/// The id of every DNS query.
pub const DNS_ID: [u8; 2] = *b"SY";

/// Limits the memory for one SMTP reply. RFC 5321 allows 512 bytes a line.
const SMTP_REPLY_BYTES_MAX: u64 = 64 << 10;

/// Reads the greeting of a mail server, sends `EHLO`, reads the reply, and quits.
pub async fn smtp(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    expect: Option<&Regex>,
) -> CheckResult {
    let mut stream = BufReader::new(stream);
    let greeting = smtp_reply(&mut stream, "220").await?;
    check_expected(greeting.as_bytes(), expect)?;
    stream.write_all(b"EHLO localhost\r\n").await.map_err(|error| error_message(&error))?;
    smtp_reply(&mut stream, "250").await?;
    stream.write_all(b"QUIT\r\n").await.map_err(|error| error_message(&error))
}

/// Reads an SMTP reply of one or more lines, and checks that each line starts with `code`.
async fn smtp_reply(stream: impl AsyncBufRead + Unpin, code: &str) -> Result<String, String> {
    let mut stream = stream.take(SMTP_REPLY_BYTES_MAX);
    let mut text = String::new();
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await.map_err(|error| error_message(&error))?;
        if stream.limit() == 0 {
            return Err("the response is incomplete or too long".to_owned());
        }
        if !line.starts_with(code) {
            return Err(format!("the response is `{}` instead of {code}", line.trim()));
        }
        text.push_str(&line);
        if line.as_bytes().get(3) != Some(&b'-') {
            return Ok(text);
        }
    }
}

/// Returns the result of a DNS check that queried `name`, or `None` if the datagram is not the
/// response to that query.
pub fn dns(datagram: &[u8], name: &str) -> Option<CheckResult> {
    let header: &[u8; 12] = datagram.first_chunk()?;
    let is_response = header.starts_with(&DNS_ID) && header[2] & 0x80 != 0;
    is_response.then(|| match header[3] & 0x0f {
        0 => Ok(()),
        3 => Err(format!("the DNS name {name} was not found")),
        code => Err(format!("the DNS response has the error code {code}")),
    })
}

/// Returns `true` if a packet from a raw socket is the reply of `host` to the echo request with
/// this id.
pub fn is_echo(packet: &[u8], host: IpAddr, id: [u8; 2]) -> bool {
    let (header_bytes, reply_type) = match host {
        // Only IPv4 packets come with their IP header.
        IpAddr::V4(_) => (packet.first().map_or(0, |byte| usize::from(byte & 0x0f) * 4), 0),
        IpAddr::V6(_) => (0, 129),
    };
    let message = packet.get(header_bytes..).unwrap_or_default();
    message.first() == Some(&reply_type) && message.get(4..6) == Some(&id)
}

#[cfg(test)]
mod tests {
    use tokio::io::{join, repeat, sink};

    use super::*;

    #[tokio::test]
    async fn an_endless_smtp_reply_is_read_only_up_to_the_limit() {
        let mut line = b"220 ".chain(repeat(b'a')).take(16 * SMTP_REPLY_BYTES_MAX);
        let result = smtp(join(&mut line, sink()), None).await;
        assert_eq!(result, Err("the response is incomplete or too long".to_owned()));
        assert!(line.limit() >= 14 * SMTP_REPLY_BYTES_MAX);

        let lines = "220-more\r\n".repeat(10_000);
        assert_eq!(smtp(join(lines.as_bytes(), sink()), None).await, result);
    }
}

//! Asks a real server whether it is well.

mod connecting;
mod http;
mod programs;
pub mod replies;
mod simple;
mod tls;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use regex::bytes::Regex;

pub use self::http::HttpRequest;
use crate::core::{Answer, Check, Probe, Settings};

/// What all checks of a director share.
#[derive(Clone, Debug)]
pub(crate) struct Asker {
    timeout: Duration,
    expect: Option<Regex>,
    tls: Arc<rustls::ClientConfig>,
}

/// The end of a check that knows nothing of weights: well, or the reason why not.
type Plain = Result<(), String>;

impl Asker {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            timeout: Duration::from_millis(settings.timing.timeout_ms),
            // it was read before, so it is a good one
            expect: settings.expect.as_deref().and_then(|text| Regex::new(text).ok()),
            tls: tls::configuration(),
        }
    }

    /// Asks, and waits no longer than the answer may take.
    pub(crate) async fn ask(&self, probe: &Probe) -> Answer {
        match tokio::time::timeout(self.timeout, self.asked(probe)).await {
            Ok(answer) => answer,
            Err(_) => Err(late(self.timeout)),
        }
    }

    /// Asks several servers whether they take connections, and passes on each answer when it is there.
    pub(crate) async fn connect(&self, probes: Vec<Probe>, mut answer: impl FnMut(Probe, Answer)) {
        let addresses: Vec<SocketAddr> = probes.iter().map(address).collect();
        let answer = |place: usize, plain: Plain| {
            answer(probes[place].clone(), plain.map(|()| None));
        };
        connecting::accept(&addresses, self.timeout, answer).await;
    }

    async fn asked(&self, probe: &Probe) -> Answer {
        let address = address(probe);
        let expect = self.expect.as_ref();
        let plain = match &probe.check {
            Check::Tcp => {
                let mut answer = Ok(());
                connecting::accept(&[address], self.timeout, |_, plain| answer = plain).await;
                answer
            }
            Check::Http { path, tls } => self.page(probe, address, path, *tls).await,
            Check::Smtp => replies::smtp(simple::connect(address).await?, expect).await,
            Check::Dns(name) => simple::name_server(address, name).await,
            Check::Udp => simple::datagram(address, self.timeout).await,
            Check::Ping => simple::echo(probe.ip).await,
            Check::Command(line) => return programs::check(line, probe, expect).await,
            Check::Unchecked => Ok(()),
        };
        plain.map(|()| None)
    }

    async fn page(&self, probe: &Probe, address: SocketAddr, path: &str, is_tls: bool) -> Plain {
        let request = HttpRequest {
            path,
            host: probe.host.as_deref(),
            status: probe.status,
            digest: probe.digest.as_deref(),
            expect: self.expect.as_ref(),
        };
        let stream = simple::connect(address).await?;
        if is_tls {
            let stream = tls::encrypt(&self.tls, stream, address, probe.host.as_deref());
            request.send(stream.await?, address).await
        } else {
            request.send(stream, address).await
        }
    }
}

fn address(probe: &Probe) -> SocketAddr {
    SocketAddr::new(probe.ip, probe.port.unwrap_or(0))
}

fn failed(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "it refuses connections".to_owned(),
        io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => {
            "it cannot be reached".to_owned()
        }
        _ => error.to_string(),
    }
}

fn late(patience: Duration) -> String {
    format!("no answer within {} ms", patience.as_millis())
}

pub(crate) use programs::run;

/// Tells whether a text is as expected.
fn as_expected(text: &[u8], expect: Option<&Regex>) -> Plain {
    match expect {
        Some(expect) if !expect.is_match(text) => {
            Err(format!("its answer does not contain {expect}"))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;

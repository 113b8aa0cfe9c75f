//! Health checks of real servers.

mod connecting;
mod http;
mod once;
mod pages;
mod programs;
pub mod replies;
mod result;
mod simple;
mod tls;
mod udp;

use std::collections::{BTreeMap, BTreeSet};

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

pub use self::http::HttpRequest;
pub use self::once::check_once;
use regex::bytes::Regex;

use self::result::{CheckResult, timeout_message};
use crate::core::{Check, CheckOutcome, Probe, Settings};

/// Runs the load balancer's health checks of real servers and holds the state that they share.
#[derive(Clone, Debug)]
pub(crate) struct Checker {
    timeout: Duration,
    /// The compiled regular expressions of the settings, by source text.
    patterns: Arc<BTreeMap<String, Regex>>,
    tls: Arc<rustls::ClientConfig>,
    udp: udp::UdpCheck,
}

impl Checker {
    pub(crate) fn new(settings: &Settings) -> Self {
        let checks = settings.servers.iter().filter_map(|server| server.check.as_ref());
        let pages = checks.chain(&settings.check).flat_map(|check| match check {
            Check::Http(pages) => pages.as_slice(),
            _ => &[],
        });
        let texts = pages.filter_map(|page| page.expect.as_ref()).chain(&settings.expect);
        // The patterns were validated when the settings were parsed.
        let patterns = texts.filter_map(|text| Some((text.clone(), Regex::new(text).ok()?)));
        Self {
            timeout: Duration::from_millis(settings.timing.timeout_ms),
            patterns: Arc::new(patterns.collect()),
            tls: tls::configuration(),
            udp: udp::UdpCheck::default(),
        }
    }

    /// Applies new settings, and keeps the set of hosts that respond to pings.
    pub(crate) fn reconfigure(&mut self, settings: &Settings) {
        *self = Self { udp: self.udp.clone(), ..Self::new(settings) };
    }

    /// Locks the set of hosts that have answered the echo request of a UDP check.
    pub(crate) fn echoing(&self) -> MutexGuard<'_, BTreeSet<IpAddr>> {
        self.udp.echoing()
    }

    fn pattern(&self, text: Option<&String>) -> Option<&Regex> {
        self.patterns.get(text?)
    }

    async fn with_timeout<T>(
        &self,
        check: impl Future<Output = Result<T, String>>,
    ) -> Result<T, String> {
        tokio::time::timeout(self.timeout, check)
            .await
            .unwrap_or_else(|_| Err(timeout_message(self.timeout)))
    }

    /// Runs a batch of TCP checks, and calls the callback with each result as it arrives.
    pub(crate) async fn connect(
        &self,
        probes: Vec<Probe>,
        mut answer: impl FnMut(Probe, CheckOutcome),
    ) {
        let addresses: Vec<SocketAddr> = probes.iter().map(address).collect();
        let answer = |place: usize, result: CheckResult| {
            answer(probes[place].clone(), result.map(|()| None));
        };
        connecting::connect_all(&addresses, self.timeout, answer).await;
    }

    /// Checks a server, subject to the configured timeout.
    pub(crate) async fn check(&self, probe: &Probe) -> CheckOutcome {
        let address = address(probe);
        let expect = self.pattern(probe.expect.as_ref());
        let result = match &probe.check {
            Check::Tcp => {
                let mut answer = Ok(());
                connecting::connect_all(&[address], self.timeout, |_, result| answer = result)
                    .await;
                answer
            }
            Check::Http(pages) => self.pages(probe, pages).await,
            Check::Smtp => {
                let greeting =
                    async { replies::smtp(simple::connect(address).await?, expect).await };
                self.with_timeout(greeting).await
            }
            Check::Dns(query) => self.with_timeout(simple::name_server(address, query)).await,
            Check::Udp => self.udp.run(address, self.timeout).await,
            Check::Ping => self.with_timeout(simple::echo(probe.ip)).await,
            Check::Command(program) => {
                return self.with_timeout(programs::check(program, probe, expect)).await;
            }
            Check::Unchecked => Ok(()),
        };
        result.map(|()| None)
    }
}

fn address(probe: &Probe) -> SocketAddr {
    SocketAddr::new(probe.ip, probe.port.unwrap_or(0))
}

pub(crate) use programs::run;

#[cfg(test)]
mod real_servers;
#[cfg(test)]
mod tests;

//! The HTTP health check, which requests the configured pages one after the other and follows
//! redirects.

use std::net::SocketAddr;

use super::result::CheckResult;
use super::{Checker, HttpRequest, address, simple, tls};
use crate::core::{Page, Probe};

/// The maximum number of redirects to follow before assuming a loop.
const REDIRECTS_MAX: usize = 7;

/// The destination of one request.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Target {
    address: SocketAddr,
    is_tls: bool,
    host: Option<String>,
    path: String,
}

impl Target {
    /// Updates the target from the `Location` header of a redirect. The IP address stays the same,
    /// because the health check is about this server.
    fn redirect(&mut self, location: &str) -> CheckResult {
        if !location.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("it redirects to an invalid URL".to_owned());
        }
        let location = location.split('#').next().unwrap_or_default();
        let url = location.split_once("//").filter(|(scheme, _)| !scheme.contains(['/', '?']));
        let Some((scheme, rest)) = url else {
            let current = self.path.split('?').next().unwrap_or_default();
            let base = match location.chars().next() {
                Some('/') => "",
                Some('?') | None => current,
                Some(_) => current.trim_end_matches(|letter| letter != '/'),
            };
            self.path = format!("{base}{location}");
            return Ok(());
        };
        let is_tls = match scheme.to_ascii_lowercase().as_str() {
            "" => self.is_tls,
            "http:" => false,
            "https:" => true,
            _ => return Err(format!("it redirects to {location}")),
        };
        let (host, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let port = host.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
        let usual = (is_tls != self.is_tls).then_some(if is_tls { 443 } else { 80 });
        self.address.set_port(port.or(usual).unwrap_or(self.address.port()));
        self.path = format!("/{}", path.strip_prefix('/').unwrap_or(path));
        (self.is_tls, self.host) = (is_tls, Some(host.to_owned()));
        Ok(())
    }
}

impl Checker {
    /// Checks all pages. The timeout applies to each page separately.
    pub(super) async fn pages(&self, probe: &Probe, pages: &[Page]) -> CheckResult {
        for page in pages {
            let result = self.with_timeout(self.page(probe, page)).await;
            result.map_err(
                |why| if pages.len() > 1 { format!("{}: {why}", page.path) } else { why },
            )?;
        }
        Ok(())
    }

    async fn page(&self, probe: &Probe, page: &Page) -> CheckResult {
        let host = page.host.clone().or_else(|| probe.host.clone());
        let mut target =
            Target { address: address(probe), is_tls: page.tls, host, path: page.path.clone() };
        for _ in 0..=REDIRECTS_MAX {
            let request = HttpRequest {
                path: &target.path,
                host: target.host.as_deref(),
                status: page.status.as_ref().unwrap_or(&probe.status),
                digest: page.digest.as_deref().or(probe.digest.as_deref()),
                expect: self.pattern(page.expect.as_ref().or(probe.expect.as_ref())),
                follows: page.follows,
            };
            let stream = simple::connect(target.address).await?;
            let location = if target.is_tls {
                let stream = tls::encrypt(&self.tls, stream, target.address, request.host);
                request.send(stream.await?, target.address).await?
            } else {
                request.send(stream, target.address).await?
            };
            let Some(location) = location else { return Ok(()) };
            target.redirect(&location)?;
        }
        Err(format!("it redirects more than {REDIRECTS_MAX} times"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_stays_on_the_server() {
        for (location, port, path) in [
            ("/x//y#z", 8080, "/x//y"),
            ("x?to=http://b", 8080, "/a/x?to=http://b"),
            ("?d", 8080, "/a/b?d"),
            ("http://shop.example", 8080, "/"),
            ("//[fd00::1]:81/x", 81, "/x"),
            ("HTTPS://shop.example/x", 443, "/x"),
        ] {
            let address = SocketAddr::from(([10, 0, 0, 1], 8080));
            let mut target = Target { address, is_tls: false, host: None, path: "/a/b?c/".into() };
            target.redirect(location).unwrap();
            let wanted = SocketAddr::new(address.ip(), port);
            assert_eq!((target.address, target.path.as_str()), (wanted, path), "{location}");
        }
    }
}

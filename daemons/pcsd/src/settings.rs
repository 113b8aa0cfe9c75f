//! pcsd's own settings, from `/etc/default/pcsd` or `/etc/sysconfig/pcsd`.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, ToSocketAddrs as _};
use std::time::Duration;

use client::pcsd_files::{self, Consequence, Finding, SESSION_LIFETIME_DEFAULT};
use model::Paths;

use crate::store::{self, StoreError};

/// pcsd's settings, with defaults applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Settings {
    /// The addresses to listen on.
    pub(crate) listen: Vec<SocketAddr>,
    /// The addresses in `listen` that come from a host name, which can have addresses elsewhere.
    named: Vec<SocketAddr>,
    /// `true` if debug logging, which includes requests, is enabled.
    pub(crate) debug: bool,
    /// The addresses on which the metrics are served without TLS and without a token.
    pub(crate) metrics: Vec<SocketAddr>,
    pub(crate) web: WebSettings,
    /// The lifetime of new tokens of all users except hacluster.
    pub(crate) token_lifetime: Option<Duration>,
    /// The settings that are ignored.
    pub(crate) warnings: Vec<Finding>,
}

impl Settings {
    /// Returns `true` if `error` only says that an address of a host name is not on this host.
    pub(crate) fn is_elsewhere(&self, address: SocketAddr, error: &io::Error) -> bool {
        let is_absent = error.kind() == io::ErrorKind::AddrNotAvailable
            || error.raw_os_error() == Some(nix::libc::EAFNOSUPPORT);
        is_absent && self.named.contains(&address)
    }
}

/// The settings of the web page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WebSettings {
    /// `false` if only the API and the metrics are served.
    pub(crate) has_page: bool,
    /// The time without a user action after which a log-in ends.
    pub(crate) session_lifetime: Duration,
}

impl Default for WebSettings {
    fn default() -> Self {
        Self { has_page: true, session_lifetime: SESSION_LIFETIME_DEFAULT }
    }
}

/// An error in loading the settings.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SettingsError {
    /// The file cannot be read, or a line is invalid.
    #[error(transparent)]
    File(#[from] Finding),
    #[error("PCSD_BIND_ADDR '{name}' is neither an address nor a known host name")]
    UnknownHost {
        name: String,
        #[source]
        source: io::Error,
    },
}

/// Reads the settings of this host, and resolves the host names in them.
pub(crate) fn load(paths: &Paths) -> Result<Settings, SettingsError> {
    load_with(paths, |name, port| (name, port).to_socket_addrs().map(Iterator::collect))
}

fn load_with(
    paths: &Paths,
    resolve: impl Fn(&str, u16) -> io::Result<Vec<SocketAddr>>,
) -> Result<Settings, SettingsError> {
    let (file, warnings) = pcsd_files::read_settings(paths);
    if let Some(fatal) = warnings.iter().find(|one| one.consequence() == Consequence::NoStart) {
        return Err(SettingsError::File(fatal.clone()));
    }
    let any = SocketAddr::new(IpAddr::V6(Ipv6Addr::UNSPECIFIED), file.port);
    let (mut all, mut named) = (Vec::new(), Vec::new());
    for name in &file.bind {
        if let Ok(address) = name.parse::<IpAddr>() {
            all.push(SocketAddr::new(address, file.port));
        } else if name == "*" {
            // The resolver would return only the loopback addresses.
            all.push(any);
        } else {
            let found = resolve(name, file.port)
                .map_err(|source| SettingsError::UnknownHost { name: name.clone(), source })?;
            all.extend_from_slice(&found);
            named.extend(found);
        }
    }
    if file.bind.is_empty() {
        all.push(any);
    }
    let listen = without_overlaps(&all);
    let mut metrics = Vec::new();
    if let Some(port) = file.metrics_port {
        metrics.clone_from(&listen);
        for address in &mut metrics {
            address.set_port(port);
        }
    }
    let web = WebSettings { has_page: file.has_page, session_lifetime: file.session_lifetime };
    let (debug, token_lifetime) = (file.debug, file.token_lifetime);
    Ok(Settings { listen, named, debug, metrics, web, token_lifetime, warnings })
}

/// Removes the addresses that another one includes, because both cannot be bound. A socket on
/// `[::]` accepts both IPv6 and IPv4.
fn without_overlaps(all: &[SocketAddr]) -> Vec<SocketAddr> {
    let mut kept = Vec::new();
    for address in all {
        let includes = |other: &SocketAddr| {
            other != address
                && other.ip().is_unspecified()
                && (other.is_ipv6() || address.is_ipv4())
        };
        if !kept.contains(address) && !all.iter().any(includes) {
            kept.push(*address);
        }
    }
    kept
}

/// Returns the environment variables that systemd would load for the cluster daemons from their
/// settings files. Later files override earlier ones.
pub(crate) fn cluster_environment(paths: &Paths) -> Result<BTreeMap<String, String>, StoreError> {
    let mut all = BTreeMap::new();
    for path in paths.settings("pacemaker") {
        let text = store::read_text(&path)?.unwrap_or_default();
        let pairs = exec::pacemaker::assignments(&text);
        all.extend(pairs.map(|(_, name, value)| (name.to_owned(), value.to_owned())));
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Loads `text` on a host that knows only the name `n1`.
    fn parse(text: &str) -> Result<Settings, SettingsError> {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        store::write(&paths.settings("pcsd")[0], text.as_bytes(), store::PUBLIC).unwrap();
        load_with(&paths, |name, port| match name {
            "n1" => Ok([1, 2].map(|last| SocketAddr::from(([10, 0, 0, last], port))).to_vec()),
            _ => Err(io::Error::from(io::ErrorKind::NotFound)),
        })
    }

    fn addresses(text: &str) -> Vec<String> {
        parse(text).unwrap().listen.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn the_default_is_port_2224_on_all_addresses() {
        assert_eq!(addresses("# PCSD_PORT=1\n\nPCSD_SSL_CIPHERS=x"), ["[::]:2224"]);
        assert_eq!(parse("PCSD_SSL_CIPHERS=x").unwrap().warnings.len(), 1);
        assert_eq!(parse("").unwrap().web, WebSettings::default());
    }

    #[test]
    fn a_host_name_stands_for_its_addresses_and_no_address_is_bound_twice() {
        assert_eq!(addresses("PCSD_BIND_ADDR=n1,10.0.0.1"), ["10.0.0.1:2224", "10.0.0.2:2224"]);
        assert_eq!(addresses("PCSD_BIND_ADDR='*'"), ["[::]:2224"]);
        assert_eq!(addresses("PCSD_BIND_ADDR=0.0.0.0,::"), ["[::]:2224"]);
        assert_eq!(addresses("PCSD_BIND_ADDR=n1,0.0.0.0,::1"), ["0.0.0.0:2224", "[::1]:2224"]);
        let settings = parse("PCSD_BIND_ADDR=n1,10.0.0.3").unwrap();
        let absent = io::Error::from(io::ErrorKind::AddrNotAvailable);
        assert!(settings.is_elsewhere(settings.listen[0], &absent));
        assert!(!settings.is_elsewhere(settings.listen[2], &absent));
    }

    #[test]
    fn addresses_and_port_are_taken() {
        let settings =
            parse("PCSD_PORT=3000\nPCSD_BIND_ADDR='10.0.0.1, ::1'\nPCSD_DEBUG=true").unwrap();
        let listen: Vec<_> = settings.listen.iter().map(ToString::to_string).collect();
        assert_eq!(listen, ["10.0.0.1:3000", "[::1]:3000"]);
        assert!(settings.debug);
    }

    #[test]
    fn the_daemon_environment_merges_both_settings_files() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert!(cluster_environment(&paths).unwrap().is_empty());
        let [default, sysconfig] = paths.settings("pacemaker");
        let text = b"# PCMK_debug=yes\nPCMK_node_start_state=standby\nA='1 2'\n";
        store::write(&default, text, store::PUBLIC).unwrap();
        store::write(&sysconfig, b"export A=3\n", store::PUBLIC).unwrap();
        let pairs = cluster_environment(&paths).unwrap();
        let pairs: Vec<(&str, &str)> =
            pairs.iter().map(|(a, b)| (a.as_str(), b.as_str())).collect();
        assert_eq!(pairs, [("A", "3"), ("PCMK_node_start_state", "standby")]);
    }

    #[test]
    fn the_web_settings_are_taken() {
        let text = "PCSD_METRICS_PORT=9664\nPCSD_BIND_ADDR=::1\nPCSD_DISABLE_GUI=true\nPCSD_SESSION_LIFETIME=60";
        let Settings { metrics, web, .. } = parse(text).unwrap();
        assert_eq!(metrics, ["[::1]:9664".parse().unwrap()]);
        assert_eq!(web, WebSettings { has_page: false, session_lifetime: Duration::from_secs(60) });
    }

    #[test]
    fn a_wrong_line_is_named() {
        let error = |text: &str| parse(text).unwrap_err().to_string();
        assert!(error("\nPCSD_METRICS_PORT=0").contains("pcsd:2: PCSD_METRICS_PORT '0' is not"));
        assert!(error("PCSD_BIND_ADDR=here").contains("'here' is neither an address"));
    }
}

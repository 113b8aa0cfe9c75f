//! pcsd's own settings, from `/etc/default/pcsd` or `/etc/sysconfig/pcsd`.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use model::Paths;
use pcs::cluster::known_hosts::DEFAULT_PORT;

use crate::store::{self, StoreError};

/// pcsd's settings, with defaults applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Settings {
    /// The addresses to listen on.
    pub(crate) listen: Vec<SocketAddr>,
    /// `true` if debug logging, which includes requests, is enabled.
    pub(crate) debug: bool,
    /// The addresses on which the metrics are served without TLS and without a token.
    pub(crate) metrics: Vec<SocketAddr>,
    pub(crate) web: WebSettings,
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
        Self { has_page: true, session_lifetime: Duration::from_secs(3600) }
    }
}

impl Default for Settings {
    fn default() -> Self {
        // A socket bound to `[::]` accepts both IPv6 and IPv4.
        let any = IpAddr::V6(Ipv6Addr::UNSPECIFIED);
        Self {
            listen: vec![SocketAddr::new(any, DEFAULT_PORT)],
            debug: false,
            metrics: Vec::new(),
            web: WebSettings::default(),
        }
    }
}

/// An error in loading the settings.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SettingsError {
    /// The file cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A line is invalid.
    #[error("{path}:{line}: {what}")]
    Line {
        path: String,
        /// The line number, starting at 1.
        line: usize,
        /// A description of the problem and of the valid values.
        what: String,
    },
}

/// Reads the settings of this host.
pub(crate) fn load(paths: &Paths) -> Result<Settings, SettingsError> {
    for path in paths.settings("pcsd") {
        if let Some(text) = store::read_text(&path)? {
            return parse(&text).map_err(|(line, what)| SettingsError::Line {
                path: path.display().to_string(),
                line,
                what,
            });
        }
    }
    Ok(Settings::default())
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

/// Parses `NAME=value` lines, ignoring unknown names.
fn parse(text: &str) -> Result<Settings, (usize, String)> {
    let mut port = DEFAULT_PORT;
    let mut addresses: Vec<IpAddr> = Vec::new();
    let (mut debug, mut metrics_port, mut web) = (false, None, WebSettings::default());
    for (number, name, value) in exec::pacemaker::assignments(text) {
        let parse_port = || {
            let port = value.parse::<u16>().ok().filter(|port| *port != 0);
            port.ok_or_else(|| (number, format!("{name} '{value}' is not a port, use 1..65535")))
        };
        match name {
            "PCSD_PORT" => port = parse_port()?,
            "PCSD_METRICS_PORT" if value.is_empty() => metrics_port = None,
            "PCSD_METRICS_PORT" => metrics_port = Some(parse_port()?),
            "PCSD_DISABLE_GUI" => web.has_page = !model::is_true(value),
            "PCSD_SESSION_LIFETIME" if !value.is_empty() => {
                let seconds =
                    value.parse().ok().filter(|seconds| *seconds != 0).ok_or_else(|| {
                        (number, format!("{name} '{value}' is not a positive number of seconds"))
                    })?;
                web.session_lifetime = Duration::from_secs(seconds);
            }
            "PCSD_BIND_ADDR" => {
                for address in value.split(',').map(str::trim).filter(|part| !part.is_empty()) {
                    addresses.push(address.parse().map_err(|_| {
                        let way_out = "use an IPv4 or IPv6 address, or several with commas";
                        (number, format!("PCSD_BIND_ADDR '{address}' is no address, {way_out}"))
                    })?);
                }
            }
            "PCSD_DEBUG" => debug = model::is_true(value),
            _ => {}
        }
    }
    if addresses.is_empty() {
        addresses.push(IpAddr::V6(Ipv6Addr::UNSPECIFIED));
    }
    let on = |port| addresses.iter().map(|address| SocketAddr::new(*address, port)).collect();
    Ok(Settings { listen: on(port), debug, metrics: metrics_port.map(on).unwrap_or_default(), web })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_is_port_2224_on_all_addresses() {
        assert_eq!(parse("# PCSD_PORT=1\n\nPCSD_SSL_CIPHERS=x").unwrap(), Settings::default());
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
        assert!(parse("PCSD_SESSION_LIFETIME=1h").is_err());
        assert!(parse("PCSD_METRICS_PORT=0").is_err());
    }

    #[test]
    fn a_comment_may_follow_a_value() {
        let settings = parse("PCSD_PORT=\"2224\" # as before").unwrap();
        assert_eq!(settings, Settings::default());
    }

    #[test]
    fn a_wrong_line_is_named() {
        assert_eq!(parse("\nPCSD_PORT=0").unwrap_err().0, 2);
        assert!(parse("PCSD_BIND_ADDR=here").unwrap_err().1.contains("'here' is no address"));
    }
}

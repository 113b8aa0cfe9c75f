//! Parses `/etc/default/pcsd` or `/etc/sysconfig/pcsd`.

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use model::Paths;
use pcs::cluster::known_hosts::DEFAULT_PORT;
use pcs::cluster::tokens::Lifetime;

use super::finding::{Consequence, Finding, Place, read_text};

/// The default of `PCSD_SESSION_LIFETIME`.
pub const SESSION_LIFETIME_DEFAULT: Duration = Duration::from_secs(3600);

const PORT: &str = "a port from 1 to 65535";
const SECONDS: &str = "a positive number of seconds";
const LIFETIME: &str = "a positive duration such as 3600, 12h or P30D, or never";

const FIXED_TLS: &str = "it always uses TLS 1.2 or 1.3 with forward secrecy and AEAD ciphers";
const NO_PROXY: &str = "hosts always connect to each other directly";

/// The settings that have no effect with any value, each with the reason.
const UNSUPPORTED: [(&str, &str); 6] = [
    ("PCSD_SSL_OPTIONS", FIXED_TLS),
    ("PCSD_SSL_CIPHERS", FIXED_TLS),
    ("HTTPS_PROXY", NO_PROXY),
    ("https_proxy", NO_PROXY),
    ("ALL_PROXY", NO_PROXY),
    ("all_proxy", NO_PROXY),
];

/// The content of pcsd's settings file, with defaults applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PcsdSettings {
    pub port: u16,
    /// The addresses and host names to listen on. An empty list means all addresses.
    pub bind: Vec<String>,
    pub debug: bool,
    pub metrics_port: Option<u16>,
    /// `false` if only the API and the metrics are served.
    pub has_page: bool,
    /// The time without a user action after which a log-in to the page ends.
    pub session_lifetime: Duration,
    /// The lifetime of new tokens of all users except hacluster.
    pub token_lifetime: Option<Duration>,
}

/// Reads the settings of this host's pcsd. A setting with a finding has its default.
pub fn read_settings(paths: &Paths) -> (PcsdSettings, Vec<Finding>) {
    for path in paths.settings("pcsd") {
        match read_text(&path) {
            Ok(None) => {}
            Ok(Some(text)) => return parse(&path, &text),
            Err(finding) => return (parse(&path, "").0, vec![finding]),
        }
    }
    parse(Path::new(""), "")
}

/// The assignments of a settings file, and the findings about those that were read.
struct Assignments<'a> {
    path: &'a Path,
    /// The line and the value of each name. As in systemd, the last assignment counts.
    values: BTreeMap<&'a str, (usize, &'a str)>,
    findings: Vec<Finding>,
}

impl<'a> Assignments<'a> {
    /// Returns the place and the value of a setting, unless it is absent or empty.
    fn get(&self, name: &str) -> Option<(Place, &'a str)> {
        let (line, value) = self.values.get(name).copied()?;
        let value = value.trim();
        (!value.is_empty()).then(|| (Place { path: self.path.into(), line }, value))
    }

    fn is_true(&self, name: &str) -> bool {
        self.get(name).is_some_and(|(_, value)| model::is_true(value))
    }

    /// Returns a positive number. Any other value is a finding with the consequence `if_invalid`.
    fn number<T: FromStr + Default + PartialEq>(
        &mut self,
        name: &'static str,
        expected: &'static str,
        if_invalid: Consequence,
    ) -> Option<T> {
        let (place, value) = self.get(name)?;
        let number = value.parse::<T>().ok().filter(|number| *number != T::default());
        if number.is_none() {
            let value = value.to_owned();
            self.findings.push(if if_invalid == Consequence::NoStart {
                Finding::InvalidSetting { place, name, value, expected }
            } else {
                Finding::DefaultedSetting { place, name, value, expected }
            });
        }
        number
    }

    fn report_if_set(&mut self, name: &'static str, reason: &'static str) {
        if let Some((place, _)) = self.get(name) {
            self.findings.push(Finding::UnsupportedSetting { place, name, reason });
        }
    }
}

/// Parses `NAME=value` lines, ignoring unknown names. Only a setting that the original pcsd does
/// not have can prevent the start.
fn parse(path: &Path, text: &str) -> (PcsdSettings, Vec<Finding>) {
    let lines = exec::pacemaker::assignments(text);
    let values = lines.map(|(line, name, value)| (name, (line, value))).collect();
    let mut file = Assignments { path, values, findings: Vec::new() };
    let bind = file.get("PCSD_BIND_ADDR").map_or("", |(_, value)| value).split(',').map(str::trim);
    let settings = PcsdSettings {
        port: file.number("PCSD_PORT", PORT, Consequence::SettingIgnored).unwrap_or(DEFAULT_PORT),
        bind: bind.filter(|part| !part.is_empty()).map(str::to_owned).collect(),
        debug: file.is_true("PCSD_DEBUG"),
        metrics_port: file.number("PCSD_METRICS_PORT", PORT, Consequence::NoStart),
        has_page: !file.is_true("PCSD_DISABLE_GUI"),
        session_lifetime: file
            .number::<u64>("PCSD_SESSION_LIFETIME", SECONDS, Consequence::SettingIgnored)
            .map_or(SESSION_LIFETIME_DEFAULT, Duration::from_secs),
        token_lifetime: match file.get("PCSD_TOKEN_LIFETIME") {
            Some((_, "never")) => None,
            Some(_) | None => file
                .number::<Lifetime>("PCSD_TOKEN_LIFETIME", LIFETIME, Consequence::NoStart)
                .map(|Lifetime(seconds)| Duration::from_secs(seconds)),
        },
    };
    for (name, reason) in UNSUPPORTED {
        file.report_if_set(name, reason);
    }
    let sync = "PCSD_SSL_CERT_SYNC_ENABLED";
    if file.is_true(sync) {
        file.report_if_set(sync, "only 'pcs pcsd sync-certificates' copies its certificate");
    }
    (settings, file.findings)
}

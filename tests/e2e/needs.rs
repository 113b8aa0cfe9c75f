//! The prerequisites that scenarios can declare.

use std::path::Path;

/// A prerequisite of a scenario.
#[derive(Clone, Copy)]
pub(crate) enum Need {
    /// A program on the path, and its Debian package.
    Program(&'static str, &'static str),
    /// A file or directory, and its Debian package.
    File(&'static str, &'static str),
    /// A function that returns the reason if the scenario cannot run.
    Check(fn() -> Option<String>),
}

pub(crate) const BZIP2: Need = Need::Program("bzip2", "bzip2");
pub(crate) const CURL: Need = Need::Program("curl", "curl");
pub(crate) const NFTABLES: Need = Need::Program("nft", "nftables");
pub(crate) const PING: Need = Need::Program("ping", "iputils-ping");
pub(crate) const PROCPS: Need = Need::Program("pgrep", "procps");
pub(crate) const PYTHON: Need = Need::Program("python3", "python3");
pub(crate) const QNETD: Need = Need::Check(lab::qnetd::missing);
pub(crate) const RESOURCE_AGENTS: Need =
    Need::File("/usr/lib/ocf/resource.d/heartbeat/anything", "resource-agents");

/// The prerequisites of all scenarios.
pub(crate) const HOSTS: &[Need] = &[
    Need::Check(|| lab::enter::check().err().map(|error| error.to_string())),
    Need::Check(|| {
        (!lab::enter::is_root()).then(|| "the hosts need several users: run as root".to_owned())
    }),
    Need::Program("script", "bsdutils"),
    Need::Program("ss", "iproute2"),
];

/// Returns the prerequisites that this machine lacks and how to get them, separated as
/// `tests/summary.awk` expects.
pub(crate) fn missing(needs: &[Need]) -> Option<String> {
    let reasons = needs.iter().filter_map(|need| {
        let (name, package, is_there) = match *need {
            Need::Program(name, package) => {
                (name, package, lab::enter::find_program(name).is_some())
            }
            Need::File(path, package) => (path, package, Path::new(path).exists()),
            Need::Check(check) => return check(),
        };
        (!is_there)
            .then(|| format!("`{name}` is not installed; on Debian: apt-get install {package}"))
    });
    reasons.reduce(|all, reason| format!("{all} | {reason}"))
}

//! The settings, sockets and files that an executor and its stand-in share.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use tokio::net::UnixListener;

use model::Paths;
use model::remote::PORT;

use crate::shell;

/// Returns a setting from the environment or from `/etc/default/pacemaker`.
pub(super) fn setting(paths: &Paths, name: &str) -> Option<String> {
    let from_file = |path| {
        let text = std::fs::read_to_string(path).ok()?;
        let found = exec::pacemaker::assignments(&text).filter(|(_, key, _)| *key == name).last();
        found.map(|(_, _, value)| value.to_owned())
    };
    let value = std::env::var(name).ok();
    value
        .or_else(|| paths.settings("pacemaker").into_iter().find_map(from_file))
        .filter(|text| !text.is_empty())
}

/// Returns the addresses for routers, of which the first usable one counts. `port` is the option.
pub(super) fn addresses(port: Option<u16>, paths: &Paths) -> io::Result<Vec<SocketAddr>> {
    fn parsed<T: std::str::FromStr>(paths: &Paths, name: &str) -> io::Result<Option<T>> {
        let invalid = |text: &str| io::Error::other(format!("{name}={text} is not valid"));
        setting(paths, name).map(|text| text.parse().map_err(|_| invalid(&text))).transpose()
    }
    let port = port.or(parsed(paths, "PCMK_remote_port")?).unwrap_or(PORT);
    // The wildcard address of IPv6 also accepts IPv4. The second one is for hosts without IPv6.
    let addresses: Vec<IpAddr> = match parsed(paths, "PCMK_remote_address")? {
        Some(address) => vec![address],
        None => vec![Ipv6Addr::UNSPECIFIED.into(), Ipv4Addr::UNSPECIFIED.into()],
    };
    Ok(addresses.into_iter().map(|ip| (ip, port).into()).collect())
}

/// Returns the file that keeps the newest session.
pub(super) fn session_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("remote-session")
}

/// Listens in place of a node daemon, for root and the group `haclient`.
pub(super) fn listen_for_tools(paths: &Paths) -> io::Result<UnixListener> {
    let path = paths.node_socket();
    let listener = shell::listen(&path).map_err(io::Error::other)?;
    if let Ok(Some(group)) = nix::unistd::Group::from_name("haclient")
        && nix::unistd::chown(&path, None, Some(group.gid)).is_ok()
    {
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o660))?;
    }
    Ok(listener)
}

//! The environment that all agents get.

use std::collections::BTreeMap;

/// The variables that concern only this daemon and are not passed to agents.
const WITHHELD: [&str; 9] = [
    "NOTIFY_SOCKET",
    "LISTEN_FDS",
    "LISTEN_PID",
    "LISTEN_FDNAMES",
    "INVOCATION_ID",
    "JOURNAL_STREAM",
    "RUST_LOG",
    "SYSTOLE_LOG",
    "__OCF_ACTION",
];

/// Directories that agents expect in their PATH.
const PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// Returns the environment for agents. As in Pacemaker, it is inherited from this process, except
/// for variables that describe this daemon or another agent.
pub fn agent_environment() -> BTreeMap<String, String> {
    agent_environment_from(std::env::vars())
}

/// Returns the environment for agents, derived from the variables in `inherited`.
pub fn agent_environment_from(
    inherited: impl IntoIterator<Item = (String, String)>,
) -> BTreeMap<String, String> {
    let mut environment: BTreeMap<String, String> = inherited
        .into_iter()
        .filter(|(name, _)| !WITHHELD.contains(&name.as_str()) && !name.starts_with("OCF_"))
        .collect();
    let mut path = environment.get("PATH").cloned().unwrap_or_default();
    for directory in PATH {
        if !path.split(':').any(|known| known == directory) {
            if !path.is_empty() {
                path.push(':');
            }
            path.push_str(directory);
        }
    }
    environment.insert("PATH".to_owned(), path);
    environment.retain(|name, _| !name.starts_with("LC_") && name != "LANG" && name != "LANGUAGE");
    environment.insert("LC_ALL".to_owned(), "C".to_owned());
    environment
}

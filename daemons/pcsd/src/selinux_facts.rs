//! Reads the SELinux domains of the cluster's daemons for `pcs cluster doctor`.

use std::collections::BTreeMap;
use std::path::Path;

use model::Paths;
use tokio::net::UnixStream;

/// Returns the domain of each running daemon, or nothing if SELinux is disabled.
pub(crate) async fn collect(paths: &Paths) -> BTreeMap<String, String> {
    let mut domains = BTreeMap::new();
    if !paths.at("/sys/fs/selinux/enforce").exists() {
        return domains;
    }
    for (daemon, socket) in
        [("node daemon", paths.node_socket()), ("executor", paths.lrmd_socket())]
    {
        if let Some(domain) = listener_domain(paths, &socket).await {
            domains.insert(daemon.to_owned(), domain);
        }
    }
    domains
}

/// Returns the domain of the process that listens on a socket.
async fn listener_domain(paths: &Paths, socket: &Path) -> Option<String> {
    let pid = UnixStream::connect(socket).await.ok()?.peer_cred().ok()?.pid()?;
    let file = paths.at(&format!("/proc/{pid}/attr/current"));
    let context = tokio::fs::read_to_string(file).await.ok()?;
    // A context has the form `USER:ROLE:TYPE[:LEVEL]`, and the kernel ends it with a null byte.
    context.trim_end_matches(['\0', '\n']).split(':').nth(2).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_running_daemon_on_a_host_with_selinux_has_a_domain() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let write = |file: &str, text: &str| {
            std::fs::create_dir_all(paths.at(file).parent().unwrap()).unwrap();
            std::fs::write(paths.at(file), text).unwrap();
        };
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let _listener = tokio::net::UnixListener::bind(paths.lrmd_socket()).unwrap();
        let file = format!("/proc/{}/attr/current", std::process::id());
        write(&file, "system_u:system_r:cluster_t:s0\0");
        assert!(collect(&paths).await.is_empty());
        write("/sys/fs/selinux/enforce", "1");
        let expected = BTreeMap::from([("executor".to_owned(), "cluster_t".to_owned())]);
        assert_eq!(collect(&paths).await, expected);
    }
}

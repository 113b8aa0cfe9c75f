//! Tells other nodes whether this node has ever continued without them.

use std::os::unix::net::UnixStream;

use membership::raft::log_store::LogStore;
use model::Paths;
use pcs::cluster::protocol::{ClusterIdentity, StoredLog};

/// The longest wait for the disk of a running node. The caller must learn in time that it runs.
pub(crate) const READ_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(1);

/// Returns `true` if the node daemon or the executor runs. An executor keeps its resources while the
/// node daemon restarts.
pub(crate) fn is_in_use(paths: &Paths) -> bool {
    [paths.node_socket(), paths.lrmd_socket()]
        .iter()
        .any(|socket| UnixStream::connect(socket).is_ok())
}

/// Returns the state of this host's log. Blocks, but neither locks nor changes the log.
pub(crate) fn state(paths: &Paths) -> StoredLog {
    let is_in_use = is_in_use(paths);
    let log = LogStore::peek(&paths.cib_dir());
    match log.map(|log| log.as_ref().map_or(0, membership::raft::last_promotion)) {
        read if is_in_use => {
            StoredLog::InUse { is_read: read.is_ok(), last_promotion: read.unwrap_or(0) }
        }
        Ok(last_promotion) => StoredLog::Idle { last_promotion },
        Err(error) => {
            tracing::debug!("cannot read the log: {error}");
            StoredLog::Unknown
        }
    }
}

/// Returns the cluster that this host belongs to, or `None` without a valid corosync.conf.
pub(crate) fn cluster(paths: &Paths) -> Option<ClusterIdentity> {
    let bytes = std::fs::read(paths.corosync_conf()).ok()?;
    corosync_conf::load(&bytes, "corosync.conf").ok().as_ref().map(ClusterIdentity::of)
}

/// Returns the resources that the cluster's daemons have left running in this boot.
///
/// An orderly stop saves that list. After any other end, the executor's files show them.
pub(crate) fn left_running(paths: &Paths) -> Vec<String> {
    match std::fs::read_to_string(paths.left_running_file()) {
        Ok(text) => text.lines().map(str::to_owned).collect(),
        Err(_) if is_in_use(paths) => Vec::new(),
        Err(_) => {
            let executor = lrmd::Paths { run: paths.run_dir(), ..lrmd::Paths::default() };
            lrmd::unstopped_resources(&executor).iter().map(ToString::to_string).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn killed_daemons_leave_what_the_executor_has_started() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let started = paths.run_dir().join("started");
        std::fs::create_dir_all(&started).unwrap();
        for (id, class) in [("web", "systemd"), ("ipmi", "stonith")] {
            let agent = model::AgentSpec { class: class.into(), provider: None, kind: id.into() };
            let record = serde_json::json!([id, agent, {}]).to_string();
            std::fs::write(started.join(format!("{id}.json")), record).unwrap();
        }
        assert_eq!(left_running(&paths), ["web"]);
        std::fs::write(paths.left_running_file(), "").unwrap();
        assert!(left_running(&paths).is_empty(), "the list of an orderly stop is more exact");
    }

    #[test]
    fn a_damaged_log_or_a_running_executor_is_not_idle() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert_eq!(state(&paths), StoredLog::Idle { last_promotion: 0 });
        std::fs::create_dir_all(paths.cib_dir().join("raft")).unwrap();
        std::fs::write(paths.cib_dir().join("raft/log-0000000000000001"), "damaged").unwrap();
        assert_eq!(state(&paths), StoredLog::Unknown);
        std::fs::create_dir_all(paths.lrmd_socket().parent().unwrap()).unwrap();
        let _executor = std::os::unix::net::UnixListener::bind(paths.lrmd_socket()).unwrap();
        assert_eq!(state(&paths), StoredLog::InUse { last_promotion: 0, is_read: false });
    }
}

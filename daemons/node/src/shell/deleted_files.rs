//! Restores the node's files if they are deleted while it runs, for example by a purge of
//! Pacemaker's packages.
//!
//! Without them the node would keep working but fail at its next start. The replicated log is
//! restored separately by its own thread.

use std::time::Duration;

use corosync_conf::Conf;
use exec::spare_copies::SpareCopies;
use model::Paths;
use tokio::sync::mpsc;

use super::tools::ToolInput;
use crate::core::host_facts::Incident;

/// The interval between checks for deleted files.
pub(super) const INTERVAL: Duration = Duration::from_secs(1);

/// The number of checks between repeated reports that a deleted file cannot be restored. Repeating
/// the report keeps it visible in `pcs status`.
const CHECKS_PER_REMINDER: u32 = 300;

/// Starts the thread that restores deleted files. It exits when the daemon's event loop ends.
#[allow(clippy::disallowed_methods, reason = "a thread of its own")]
pub(super) fn watch(
    paths: &Paths,
    conf: &Conf,
    daemon: mpsc::Sender<ToolInput>,
) -> std::io::Result<()> {
    let key = conf.totem.keyfile.as_ref().map_or_else(|| paths.corosync_authkey(), Into::into);
    let mut files = vec![paths.corosync_conf(), key, paths.pacemaker_authkey()];
    files.push(membership::heartbeat::change_file(paths));
    files.extend(paths.settings("sbd"));
    files.extend(
        ["cib.xml.sig", "cib.xml", "incarnation", "view"].map(|name| paths.cib_dir().join(name)),
    );
    let mut copies = SpareCopies::new(files, vec![paths.pcsd_dir(), paths.secrets_dir()]);
    let thread = std::thread::Builder::new().name("files".to_owned());
    let run = move || {
        let mut failed_checks = 0;
        while !daemon.is_closed() {
            let report = copies.check();
            let mut incidents = Vec::new();
            if !report.restored.is_empty() {
                let paths = report.restored.iter().map(|path| path.display().to_string());
                incidents.push(Incident::FilesRestored(paths.collect()));
            }
            if failed_checks % CHECKS_PER_REMINDER == 0 {
                incidents.extend(report.failed.iter().map(|(path, error)| Incident::FileLost {
                    path: path.display().to_string(),
                    error: error.to_string(),
                }));
            }
            failed_checks = if report.failed.is_empty() { 0 } else { failed_checks + 1 };
            for incident in incidents {
                // Sending fails only when the process is exiting.
                let _sent = daemon.blocking_send(ToolInput::Incident(incident));
            }
            std::thread::sleep(INTERVAL);
        }
    };
    thread.spawn(run).map(drop)
}

//! Keeps a node from joining when `sbd.service` is enabled but has not started.
//!
//! A systemd dependency cannot do this, because with `Requires=` each automatic restart of sbd
//! would also restart the node daemon. Without systemd, pcsd starts the node daemon only after sbd.

use std::fs;
use std::process::{Command, Stdio};

use model::Paths;

/// The directories in which `systemctl enable` creates links. The conditions in `sbd.service` check
/// the same directories.
const LINK_DIRECTORIES: [&str; 2] = ["/etc/systemd/system", "/run/systemd/system"];

const UNIT: &str = "sbd.service";
/// The unit that enables sbd on a remote node. Debian's sbd enables it on cluster nodes, too.
const REMOTE_UNIT: &str = "sbd_remote.service";

/// The kind of node that asks for sbd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeKind {
    Cluster,
    Remote,
}

/// The error returned when sbd is enabled but has not started.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this node does not join the cluster: sbd is enabled but has not started ({reason}). Correct \
     /etc/default/sbd, or run 'pcs stonith sbd disable'"
)]
pub struct NotStarted {
    reason: String,
}

/// Checks that sbd is running if its systemd unit is enabled.
///
/// # Errors
/// Returns an error if the unit is enabled but not active.
pub fn check_started(paths: &Paths, kind: NodeKind) -> Result<(), NotStarted> {
    check_with(paths, kind, || {
        let mut command = Command::new("systemctl");
        command.args(["show", "--property=ActiveState,StatusText", UNIT]).stdin(Stdio::null());
        Ok(String::from_utf8_lossy(&command.output()?.stdout).into_owned())
    })
}

/// Implements `check_started`. `show` returns the output of `systemctl show` for the unit.
fn check_with(
    paths: &Paths,
    kind: NodeKind,
    show: impl FnOnce() -> std::io::Result<String>,
) -> Result<(), NotStarted> {
    let has_systemd = paths.at("/run/systemd/system").is_dir();
    // Skip the check without systemd, if sbd is disabled, or if sbd already protects this member. A
    // member whose node daemon restarts must rejoin at once, even if sbd is restarting too.
    if !has_systemd || !is_enabled(paths, kind) || crate::report::is_relied_on(paths) {
        return Ok(());
    }
    let shown =
        show().map_err(|error| NotStarted { reason: format!("cannot run systemctl: {error}") })?;
    let property = |prefix: &str| shown.lines().find_map(|line| line.strip_prefix(prefix));
    if property("ActiveState=") == Some("active") {
        return Ok(());
    }
    let status = property("StatusText=").filter(|text| !text.is_empty());
    Err(NotStarted { reason: status.unwrap_or("see 'systemctl status sbd'").to_owned() })
}

fn is_enabled(paths: &Paths, kind: NodeKind) -> bool {
    let units: &[&str] = if kind == NodeKind::Remote { &[UNIT, REMOTE_UNIT] } else { &[UNIT] };
    let directories = LINK_DIRECTORIES.iter().filter_map(|path| fs::read_dir(paths.at(path)).ok());
    directories
        .flatten()
        .flatten()
        .any(|entry| units.iter().any(|unit| entry.path().join(unit).is_symlink()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use model::Paths;

    use super::{NodeKind, check_with};
    use crate::report::{Protection, record_protection};

    #[test]
    fn a_node_joins_only_if_an_enabled_sbd_is_active_or_relied_on() {
        for links in ["pacemaker.service.wants", "corosync.service.requires"] {
            let root = tempfile::tempdir().expect("a directory");
            let paths = Paths::under(Some(root.path().into()));
            let links = paths.at("/etc/systemd/system").join(links);
            for directory in [&links, &paths.at("/run/systemd/system"), &paths.run_dir()] {
                fs::create_dir_all(directory).expect("made");
            }
            let check = |state: &str| {
                check_with(&paths, NodeKind::Cluster, || {
                    Ok(format!("StatusText=no watchdog\nActiveState={state}\n"))
                })
            };
            assert_eq!(check("inactive"), Ok(()), "sbd is not enabled");
            std::os::unix::fs::symlink(
                "/lib/systemd/system/sbd.service",
                links.join("sbd.service"),
            )
            .expect("linked");
            assert_eq!(check("active"), Ok(()));
            for state in ["failed", "activating", "inactive"] {
                let error = check(state).expect_err(state).to_string();
                assert!(error.contains("(no watchdog)"), "{error}");
            }
            record_protection(&paths, Some(Protection::Disks)).expect("noted");
            assert_eq!(check("activating"), Ok(()), "both daemons of a member restart");
        }
    }

    #[test]
    fn the_unit_for_remote_nodes_enables_nothing_on_a_cluster_node() {
        let root = tempfile::tempdir().expect("a directory");
        let paths = Paths::under(Some(root.path().into()));
        let links = paths.at("/etc/systemd/system/pacemaker_remote.service.requires");
        for directory in [&links, &paths.at("/run/systemd/system")] {
            fs::create_dir_all(directory).expect("made");
        }
        std::os::unix::fs::symlink("unit", links.join("sbd_remote.service")).expect("linked");
        let check = |kind| check_with(&paths, kind, || Ok("ActiveState=inactive\n".to_owned()));
        assert_eq!(check(NodeKind::Cluster), Ok(()));
        assert!(check(NodeKind::Remote).is_err());
    }
}

//! Takes the steps of a key change on this host: first in the files, then in the node daemon.
//!
//! The files come first, so that a daemon that restarts has every step that this host has confirmed.

use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

use membership::heartbeat::{change_file, key_file, key_socket, read_change_record};
use membership::key_change::{ChangeRecord, DaemonState, Key, Keys, Step};
use model::Paths;

use crate::error::RequestError;
use crate::files::KEY_MODE;
use crate::form::Form;
use crate::store;

/// The time for the daemon's response. A daemon that is starting reads its log first.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns the state of this host's keys and of its daemon, as JSON.
pub(crate) fn state(paths: &Paths, _form: &Form) -> Result<String, RequestError> {
    let (_, keys) = read(paths)?;
    serde_json::to_string(&keys.state(ask_daemon(paths, None)?)).map_err(RequestError::host)
}

/// Takes the step in the field `data_json`.
pub(crate) fn change(paths: &Paths, form: &Form) -> Result<String, RequestError> {
    take_step(paths, &form.json()?).map(|()| String::new())
}

fn take_step(paths: &Paths, step: &Step) -> Result<(), RequestError> {
    let (file, keys) = read(paths)?;
    let next = keys.after(step).map_err(|error| RequestError::Refused(error.to_string()))?;
    if let Some(id) = ask_daemon(paths, None)?.and_then(|daemon| step.would_cut_off(&daemon)) {
        let name = read_conf(paths)?.nodes.get(&id).map(|node| node.name.to_string());
        let name = name.unwrap_or_else(|| format!("node {id}"));
        return Err(RequestError::Refused(format!("{name} was left out, but may be running")));
    }
    let write = |old: &Keys, new: &Keys| {
        if new.current != old.current {
            store::write(&file, &new.current.0, KEY_MODE)?;
        }
        if new.record == old.record { Ok(()) } else { write_record(paths, &new.record) }
    };
    write(&keys, &next)?;
    let taken = ask_daemon(paths, Some(step)).map(drop);
    // The daemon would otherwise take the refused step at its next start.
    if matches!(taken, Err(RequestError::Refused(_))) {
        write(&next, &keys)?;
    }
    taken
}

/// Ends the last change, after the key was replaced while the cluster was stopped. The new record
/// also tells this host's key from that of a host which has missed the replacement.
pub(crate) fn supersede(paths: &Paths) -> Result<(), RequestError> {
    write_record(paths, &read_change_record(paths).map_err(RequestError::host)?.superseded())
}

/// Returns `true` if this host still accepts the keys of an unfinished change.
pub(crate) fn is_changing(paths: &Paths) -> bool {
    read(paths).is_ok_and(|(_, keys)| keys.is_changing())
}

fn write_record(paths: &Paths, record: &ChangeRecord) -> Result<(), RequestError> {
    let text = serde_json::to_vec(record).map_err(RequestError::host)?;
    Ok(store::write(&change_file(paths), &text, KEY_MODE)?)
}

fn read_conf(paths: &Paths) -> Result<corosync_conf::Conf, RequestError> {
    let path = paths.corosync_conf();
    let text = store::read(&path)?.ok_or_else(|| {
        RequestError::Refused("this host has no corosync.conf, so it is not a node".to_owned())
    })?;
    corosync_conf::load(&text, &path.display().to_string()).map_err(RequestError::host)
}

/// Returns the key file and the keys. A missing or unusable key is no error, because a change
/// replaces it.
fn read(paths: &Paths) -> Result<(PathBuf, Keys), RequestError> {
    let file = key_file(&read_conf(paths)?, &paths.corosync_authkey()).ok_or_else(|| {
        RequestError::Refused(
            "the key is in corosync.conf (totem.key), where it cannot change while the cluster \
             runs; move it into /etc/corosync/authkey on all nodes"
                .to_owned(),
        )
    })?;
    // Write to the target of a symbolic link, and keep the link.
    let file = std::fs::canonicalize(&file).unwrap_or(file);
    let current = Key(store::read(&file)?.unwrap_or_default());
    let record = read_change_record(paths).map_err(RequestError::host)?;
    Ok((file, Keys { current, record }))
}

/// Sends a request to the node daemon. Returns `None` if no daemon runs.
fn ask_daemon(paths: &Paths, step: Option<&Step>) -> Result<Option<DaemonState>, RequestError> {
    // A daemon binds the socket for keys first. One that has only the other socket is older.
    let is_running = UnixStream::connect(paths.node_socket()).is_ok();
    let is_stopped = |error: &io::Error| {
        matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused)
    };
    let connection = match UnixStream::connect(key_socket(paths)) {
        Err(error) if is_stopped(&error) && !is_running => return Ok(None),
        Err(error) if is_stopped(&error) => {
            return Err(RequestError::Refused(
                "the running node daemon cannot change its key; if Systole was upgraded, restart \
                 the cluster on this node"
                    .to_owned(),
            ));
        }
        connection => connection,
    };
    let exchange = |mut daemon: UnixStream| -> io::Result<Result<DaemonState, String>> {
        daemon.set_read_timeout(Some(DAEMON_TIMEOUT))?;
        daemon.set_write_timeout(Some(DAEMON_TIMEOUT))?;
        daemon.write_all(&serde_json::to_vec(&step)?)?;
        daemon.shutdown(Shutdown::Write)?;
        let mut response = Vec::new();
        daemon.read_to_end(&mut response)?;
        Ok(serde_json::from_slice(&response)?)
    };
    let response = connection.and_then(exchange).map_err(|error| {
        RequestError::Host(format!("the node daemon does not respond: {error}"))
    })?;
    response.map(Some).map_err(RequestError::Refused)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use membership::key_change::ChangeId;

    use super::*;
    use crate::store::PUBLIC;

    const ID: ChangeId = ChangeId { number: 1, nonce: 7 };

    fn host(totem: impl Fn(&std::path::Path) -> String) -> (tempfile::TempDir, Paths) {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let conf = format!(
            "totem {{\nversion: 2\n{}\n}}\nnodelist {{\nnode {{\nring0_addr: 10.0.0.1\nnodeid: \
             1\n}}\n}}\n",
            totem(root.path())
        );
        store::write(&paths.corosync_conf(), conf.as_bytes(), PUBLIC).unwrap();
        (root, paths)
    }

    fn accept() -> Step {
        Step::Accept { id: ID, key: Key(vec![2; 128]), left_out: BTreeSet::new() }
    }

    #[test]
    fn the_steps_change_the_file_that_corosync_conf_names_and_leave_no_former_key() {
        let (root, paths) = host(|root| format!("keyfile: {}/own", root.display()));
        let file = root.path().join("own");
        store::write(&file, &[1; 128], KEY_MODE).unwrap();
        take_step(&paths, &accept()).unwrap();
        assert!(is_changing(&paths) && std::fs::read(&file).unwrap() == [1; 128]);
        take_step(&paths, &Step::Switch { id: ID, hosts: BTreeSet::new() }).unwrap();
        assert!(is_changing(&paths) && std::fs::read(&file).unwrap() == [2; 128]);
        take_step(&paths, &Step::Finish { id: ID, hosts: [].into() }).unwrap();
        assert_eq!(
            read_change_record(&paths).unwrap(),
            ChangeRecord { id: ID, ..ChangeRecord::default() }
        );
        assert!(!paths.corosync_authkey().exists());
    }

    #[test]
    fn a_replacement_in_the_stopped_cluster_ends_an_unfinished_change() {
        let (_root, paths) = host(|_| String::new());
        store::write(&paths.corosync_authkey(), &[1; 128], KEY_MODE).unwrap();
        take_step(&paths, &accept()).unwrap();
        supersede(&paths).unwrap();
        assert!(!is_changing(&paths) && take_step(&paths, &accept()).is_err());

        let (_root, paths) = host(|_| String::new());
        supersede(&paths).unwrap();
        assert!(read_change_record(&paths).unwrap().id.number > 0, "a skipped host has 0");
    }

    #[test]
    fn a_step_that_the_daemon_refuses_is_taken_back() {
        let (_root, paths) = host(|_| String::new());
        store::write(&paths.corosync_authkey(), &[1; 128], KEY_MODE).unwrap();
        take_step(&paths, &accept()).unwrap();
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let socket = std::os::unix::net::UnixListener::bind(key_socket(&paths)).unwrap();
        let daemon = std::thread::spawn(move || {
            for response in [Ok(DaemonState::default()), Err("no")] {
                let (mut pcsd, _) = socket.accept().unwrap();
                pcsd.read_to_end(&mut Vec::new()).unwrap();
                serde_json::to_writer(pcsd, &response).unwrap();
            }
        });
        assert!(take_step(&paths, &Step::Switch { id: ID, hosts: BTreeSet::new() }).is_err());
        daemon.join().unwrap();
        assert_eq!(std::fs::read(paths.corosync_authkey()).unwrap(), [1; 128]);
    }

    #[test]
    fn an_older_daemon_or_a_key_in_corosync_conf_refuses_before_a_file_changes() {
        let (_root, paths) = host(|_| format!("key: {}", "k".repeat(128)));
        assert!(take_step(&paths, &accept()).unwrap_err().to_string().contains("totem.key"));
        let (_root, paths) = host(|_| String::new());
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let _daemon = std::os::unix::net::UnixListener::bind(paths.node_socket()).unwrap();
        assert!(take_step(&paths, &accept()).unwrap_err().to_string().contains("upgraded"));
        assert!(!change_file(&paths).exists());
    }
}

//! Takes the steps of a key change on this host.
//!
//! A running node daemon decides on each step, and puts its [`StagedFile`] in place.

use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use membership::heartbeat::{
    StagedFile, StagedStep, change_file, key_file, key_socket, read_change_record,
    remove_unused_keys, sync_keys,
};
use membership::key_change::{ChangeRecord, DaemonState, Key, Keys, Step};
use model::Paths;

use crate::error::RequestError;
use crate::files::KEY_MODE;
use crate::form::Form;
use crate::store;

/// The time for the daemon's response. A daemon that is starting reads its log first.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(20);

/// The time for which a step is repeated while starting daemons discard it.
const RETRY_TIMEOUT: Duration = Duration::from_secs(5);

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
    let (conf, deadline) = (read_conf(paths)?, Instant::now() + RETRY_TIMEOUT);
    // The daemon may still have a request of a pcsd that was killed.
    remove_unused_keys(Some(&conf), paths);
    loop {
        let staged = StagedStep { step: step.clone(), file: stage(paths, step)? };
        let Err(error) = commit(paths, &staged) else { break };
        // A starting daemon has discarded the file, or one has committed it without a response.
        let is_gone = staged.file.is_some_and(|file| !file.cancel());
        if !is_gone || Instant::now() >= deadline {
            return Err(error);
        }
    }
    sync_keys(Some(&conf), paths).map_err(RequestError::host)
}

/// Prepares the file that `step` changes. Returns `None` if the files already have the step.
fn stage(paths: &Paths, step: &Step) -> Result<Option<StagedFile>, RequestError> {
    let (file, keys) = read(paths)?;
    let next = keys.after(step).map_err(|error| RequestError::Refused(error.to_string()))?;
    let (target, bytes) = if next.current != keys.current {
        (file, next.current.0)
    } else if next.record != keys.record {
        (change_file(paths), serde_json::to_vec(&next.record).map_err(RequestError::host)?)
    } else {
        return Ok(None);
    };
    StagedFile::write(&target, &bytes, KEY_MODE).map(Some).map_err(RequestError::host)
}

fn commit(paths: &Paths, staged: &StagedStep) -> Result<(), RequestError> {
    if ask_daemon(paths, Some(staged))?.is_none() {
        staged.file.iter().try_for_each(StagedFile::commit).map_err(RequestError::host)?;
    }
    Ok(())
}

/// Replaces the default key file, unless a daemon has read it or is about to.
pub(crate) fn replace_unused(paths: &Paths, key: &[u8]) -> Result<(), RequestError> {
    let file = StagedFile::write(&paths.corosync_authkey(), key, KEY_MODE);
    let file = file.map_err(RequestError::host)?;
    let mut sockets = [key_socket(paths), paths.node_socket()].into_iter();
    let replaced = if sockets.any(|socket| UnixStream::connect(socket).is_ok()) {
        // The daemon would keep the old key, and its peers would fence it after its next restart.
        Err(RequestError::Refused(
            "the key file cannot be replaced while the cluster runs; use 'pcs cluster authkey \
             corosync' of this version, or stop the cluster first"
                .to_owned(),
        ))
    } else {
        file.commit().and_then(|()| sync_keys(None, paths)).map_err(RequestError::host)
    };
    file.cancel();
    replaced
}

/// Removes the keys of an interrupted step.
pub(crate) fn remove_leftovers(paths: &Paths) {
    remove_unused_keys(read_conf(paths).ok().as_ref(), paths);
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
fn ask_daemon(
    paths: &Paths,
    step: Option<&StagedStep>,
) -> Result<Option<DaemonState>, RequestError> {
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

    type Reaction = fn(&Paths, &StagedFile) -> Result<DaemonState, String>;

    /// Switches the key beside a daemon that handles each request with the next of `reactions`.
    /// Returns whether the step is confirmed, and the first byte of the key file.
    fn switch_with_daemon(reactions: &[Reaction]) -> (bool, u8) {
        let (_root, paths) = host(|_| String::new());
        store::write(&paths.corosync_authkey(), &[1; 128], KEY_MODE).unwrap();
        take_step(&paths, &accept()).unwrap();
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let socket = std::os::unix::net::UnixListener::bind(key_socket(&paths)).unwrap();
        let stored = || std::fs::read(paths.corosync_authkey()).unwrap()[0];
        let taken = std::thread::scope(|scope| {
            scope.spawn(|| {
                for react in reactions {
                    let (pcsd, _) = socket.accept().unwrap();
                    let request: StagedStep = serde_json::from_reader(&pcsd).unwrap();
                    assert_eq!(stored(), 1, "only the daemon may change the file");
                    serde_json::to_writer(pcsd, &react(&paths, &request.file.unwrap())).unwrap();
                }
            });
            let taken = take_step(&paths, &Step::Switch { id: ID, hosts: BTreeSet::new() });
            // Make a daemon fail that still expects a request.
            drop(UnixStream::connect(key_socket(&paths)));
            taken
        });
        let files = std::fs::read_dir(paths.corosync_authkey().parent().unwrap()).unwrap();
        assert_eq!(files.count(), 3, "a staged file is left");
        (taken.is_ok(), stored())
    }

    #[test]
    fn a_running_daemon_decides_whether_the_file_changes() {
        let takes: Reaction =
            |_, file| file.commit().map(|()| DaemonState::default()).map_err(|e| e.to_string());
        let starts: Reaction = |paths, file| {
            membership::heartbeat::discard_staged_keys(&read_conf(paths).unwrap(), paths);
            Err(file.commit().unwrap_err().to_string())
        };
        assert_eq!(switch_with_daemon(&[|_, _| Err("no".to_owned())]), (false, 1));
        assert_eq!(switch_with_daemon(&[takes]), (true, 2));
        assert_eq!(switch_with_daemon(&[starts, starts, takes]), (true, 2));
    }

    #[test]
    fn a_step_cancels_earlier_ones_and_needs_no_directory_of_the_key() {
        let (_root, paths) = host(|root| format!("keyfile: {}/missing/key", root.display()));
        let earlier = StagedFile::write(&change_file(&paths), b"{}", KEY_MODE).unwrap();
        take_step(&paths, &accept()).unwrap();
        assert!(earlier.commit().is_err());
        take_step(&paths, &Step::Switch { id: ID, hosts: BTreeSet::new() }).unwrap();
        assert_eq!(read(&paths).unwrap().1.current, Key(vec![2; 128]));
    }

    #[test]
    fn the_key_of_a_starting_daemon_is_not_replaced() {
        let (_root, paths) = host(|_| String::new());
        replace_unused(&paths, b"one").unwrap();
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let _daemon = std::os::unix::net::UnixListener::bind(key_socket(&paths)).unwrap();
        assert!(replace_unused(&paths, b"two").is_err());
        assert_eq!(std::fs::read(paths.corosync_authkey()).unwrap(), b"one");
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

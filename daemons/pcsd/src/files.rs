//! Writes and removes cluster files on this host.

use std::path::PathBuf;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use exec::secrets::Secrets;
use model::Paths;
use pcs::cluster::protocol::{FileCode, FileKind, FileOutcome, FileRequest};

use crate::error::RequestError;
use crate::store::{self, PUBLIC, SECRET, StoreError};

/// The file mode of cluster keys: readable only by root and not writable.
pub(crate) const KEY_MODE: u32 = 0o400;

/// Returns the path and mode of a cluster file, or `None` for a secret, which has no fixed path.
fn path_and_mode(paths: &Paths, kind: FileKind) -> Option<(PathBuf, u32)> {
    Some(match kind {
        FileKind::CorosyncConf => (paths.corosync_conf(), PUBLIC),
        FileKind::CorosyncAuthkey => (paths.corosync_authkey(), KEY_MODE),
        FileKind::PacemakerAuthkey => (paths.pacemaker_authkey(), KEY_MODE),
        FileKind::PcsdSettings => (paths.pcsd_settings(), PUBLIC),
        FileKind::DisasterRecovery => (paths.pcsd_disaster_recovery(), PUBLIC),
        FileKind::Secret => return None,
    })
}

/// Stores a secret resource parameter outside the CIB, or removes it if `value` is `None`.
fn secret(paths: &Paths, request: &FileRequest, value: Option<&[u8]>) -> FileOutcome {
    let refused = |message: String| FileOutcome { code: FileCode::Unexpected, message };
    let Some((resource, parameter)) = request.name.split_once('/') else {
        return refused(format!("`{}` does not specify a resource and a parameter", request.name));
    };
    let secrets = Secrets::below(paths.secrets_dir());
    let Some(value) = value else {
        return match secrets.remove(resource, parameter) {
            Ok(true) => done(FileCode::Deleted),
            Ok(false) => done(FileCode::NotFound),
            Err(error) => refused(error.to_string()),
        };
    };
    let Ok(value) = std::str::from_utf8(value) else {
        return refused("the value is not text".to_owned());
    };
    let existing = secrets.read(resource, parameter).ok();
    let code = match existing {
        Some(old) if old == value => return done(FileCode::SameContent),
        Some(_) if !request.rewrite_existing => return done(FileCode::Conflict),
        Some(_) => FileCode::Rewritten,
        None => FileCode::Written,
    };
    match secrets.write(resource, parameter, value) {
        Ok(()) => done(code),
        Err(error) => refused(error.to_string()),
    }
}

/// Converts a storage error into an outcome that names the file and the cause.
fn failed(error: &StoreError) -> FileOutcome {
    FileOutcome { code: FileCode::Unexpected, message: model::with_causes(error) }
}

fn done(code: FileCode) -> FileOutcome {
    FileOutcome { code, message: String::new() }
}

/// Writes a cluster file.
pub(crate) fn put(paths: &Paths, request: &FileRequest) -> FileOutcome {
    let content = match STANDARD.decode(&request.data) {
        Ok(content) => content,
        // Accept a corosync.conf that is not base64-encoded, as third-party clients send it. This
        // is unambiguous, because a corosync.conf is never valid base64.
        Err(_) if request.kind == FileKind::CorosyncConf => request.data.clone().into_bytes(),
        Err(_) => {
            return FileOutcome {
                code: FileCode::Unexpected,
                message: "the content is not valid base64".to_owned(),
            };
        }
    };
    if request.kind == FileKind::CorosyncConf
        && let Err(error) = check_corosync_conf(&content)
    {
        return FileOutcome { code: FileCode::Unexpected, message: error.to_string() };
    }
    if (request.birth || !request.document.is_empty()) && request.kind == FileKind::CorosyncConf {
        if let Err(error) = check_document(&request.document) {
            return FileOutcome { code: FileCode::Unexpected, message: error.to_string() };
        }
        // The node daemon imports `cib.xml` only into a cluster that has no configuration.
        let path = if request.birth { paths.birth_mark() } else { paths.cib_dir().join("cib.xml") };
        if let Err(error) = store::write(&path, request.document.as_bytes(), SECRET) {
            return failed(&error);
        }
    }
    let Some((path, mode)) = path_and_mode(paths, request.kind) else {
        return secret(paths, request, Some(&content));
    };
    let existing = match store::read(&path) {
        Ok(existing) => existing,
        Err(error) => return failed(&error),
    };
    let is_key = request.kind == FileKind::CorosyncAuthkey;
    // The same key still ends an unfinished change, whose other key is accepted until then.
    let ends_change = is_key && request.rewrite_existing && crate::cluster_key::is_changing(paths);
    let code = match &existing {
        Some(old) if *old == content && !ends_change => return done(FileCode::SameContent),
        Some(_) if !request.rewrite_existing => return done(FileCode::Conflict),
        Some(_) => FileCode::Rewritten,
        None => FileCode::Written,
    };
    if is_key && (existing.is_some() || ends_change) {
        let replaced = crate::cluster_key::replace_unused(paths, &content);
        if let Err(error) = replaced.and_then(|()| crate::cluster_key::supersede(paths)) {
            return FileOutcome { code: FileCode::Unexpected, message: error.to_string() };
        }
    } else if let Err(error) = store::write(&path, &content, mode) {
        return failed(&error);
    }
    done(code)
}

/// Removes a cluster file.
pub(crate) fn remove(paths: &Paths, request: &FileRequest) -> FileOutcome {
    let Some((path, _)) = path_and_mode(paths, request.kind) else {
        return secret(paths, request, None);
    };
    match store::remove(&path) {
        Ok(true) => done(FileCode::Deleted),
        Ok(false) => done(FileCode::NotFound),
        Err(error) => failed(&error),
    }
}

/// Validates a corosync.conf with the same rules as the node daemon.
pub(crate) fn check_corosync_conf(content: &[u8]) -> Result<(), RequestError> {
    corosync_conf::load(content, "corosync.conf").map(drop).map_err(RequestError::invalid)
}

/// Validates a restored CIB with the same rules as the node daemon. An empty string stands for a
/// new cluster and is accepted.
fn check_document(text: &str) -> Result<(), RequestError> {
    if text.is_empty() {
        return Ok(());
    }
    let document = cib::parse(text)
        .map_err(|error| RequestError::Invalid(format!("the configuration: {error}")))?;
    match cib::validate::errors(&document).first() {
        Some(finding) => {
            Err(RequestError::Invalid(format!("the configuration: {}", finding.what())))
        }
        None => Ok(()),
    }
}

/// Returns `true` if this host is or was part of a cluster.
pub(crate) fn has_cluster(paths: &Paths) -> bool {
    paths.corosync_conf().exists() || paths.cib_dir().join("cib.xml").exists()
}

/// Removes everything that makes this host a member of a cluster.
pub(crate) fn destroy(paths: &Paths) -> Result<(), StoreError> {
    crate::cluster_key::remove_leftovers(paths);
    // Remove corosync.conf first. Without it the cluster cannot start, even if other files remain.
    for path in [
        paths.corosync_conf(),
        paths.corosync_authkey(),
        membership::heartbeat::change_file(paths),
        paths.pacemaker_authkey(),
        qdevice::certificates::copy_file(paths),
        paths.cib_dir(),
        paths.pengine_dir(),
        paths.events_dir(),
        paths.remotes_dir(),
        paths.met_file(),
        paths.pcsd_disaster_recovery(),
    ] {
        store::remove(&path)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(kind: FileKind, content: &[u8], rewrite_existing: bool) -> FileRequest {
        FileRequest { data: STANDARD.encode(content), rewrite_existing, ..FileRequest::of(kind) }
    }

    #[test]
    fn a_key_is_replaced_only_if_asked_and_while_no_daemon_uses_it() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let kind = FileKind::CorosyncAuthkey;
        let code = |content: &[u8], rewrite| put(&paths, &request(kind, content, rewrite)).code;
        assert_eq!(code(b"one", false), FileCode::Written);
        assert_eq!(code(b"one", false), FileCode::SameContent);
        assert_eq!(code(b"two", false), FileCode::Conflict);
        assert_eq!(code(b"two", true), FileCode::Rewritten);
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let _daemon = std::os::unix::net::UnixListener::bind(paths.node_socket()).unwrap();
        assert_eq!(code(b"three", true), FileCode::Unexpected);
        assert_eq!(store::read(&paths.corosync_authkey()).unwrap().unwrap(), b"two");
    }

    #[test]
    fn a_destroyed_cluster_leaves_no_copy_of_the_key_for_the_quorum_device() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.run_dir()).unwrap();
        let copy = qdevice::certificates::copy_file(&paths);
        std::fs::write(&copy, "key").unwrap();
        destroy(&paths).unwrap();
        assert!(!copy.exists());
    }

    #[test]
    fn a_secret_is_stored_only_under_a_valid_name() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let named = |name: &str, value: &[u8]| FileRequest {
            name: name.to_owned(),
            ..request(FileKind::Secret, value, true)
        };
        assert_eq!(put(&paths, &named("db/passwd", b"x")).code, FileCode::Written);
        assert_eq!(put(&paths, &named("db/passwd", b"x")).code, FileCode::SameContent);
        assert_eq!(put(&paths, &named("db/passwd", b"y")).code, FileCode::Rewritten);
        let secrets = Secrets::below(paths.secrets_dir());
        assert_eq!(secrets.read("db", "passwd").unwrap(), "y");
        for name in ["db", "../etc", "db/../../x", "/x"] {
            assert_eq!(put(&paths, &named(name, b"x")).code, FileCode::Unexpected, "{name}");
        }
        assert_eq!(remove(&paths, &named("db/passwd", b"")).code, FileCode::Deleted);
        assert_eq!(remove(&paths, &named("db/passwd", b"")).code, FileCode::NotFound);
    }

    #[test]
    fn after_destroy_nothing_of_the_cluster_is_left() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        put(&paths, &request(FileKind::CorosyncAuthkey, b"k", false));
        store::write(&paths.cib_dir().join("cib.xml"), b"<cib/>", PUBLIC).unwrap();
        assert!(has_cluster(&paths));
        destroy(&paths).unwrap();
        assert!(!has_cluster(&paths) && !paths.corosync_authkey().exists());
        let key = FileRequest::of(FileKind::CorosyncAuthkey);
        assert_eq!(remove(&paths, &key).code, FileCode::NotFound);
    }

    #[test]
    fn a_corosync_conf_that_the_node_daemon_would_refuse_is_not_written() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let outcome = put(&paths, &request(FileKind::CorosyncConf, b"totem {\n tokem: 5\n", true));
        assert_eq!(outcome.code, FileCode::Unexpected);
        assert!(outcome.message.contains("corosync.conf"), "{}", outcome.message);
        assert!(!paths.corosync_conf().exists());
    }

    #[test]
    fn only_a_new_cluster_gets_a_bootstrap_mark() {
        let conf =
            b"totem {\n version: 2\n}\nnodelist {\n node {\n ring0_addr: 10.0.0.1\n nodeid: 1\n \
                     }\n}\n";
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mut request = request(FileKind::CorosyncConf, conf, true);
        assert_eq!(put(&paths, &request).code, FileCode::Written);
        assert!(!paths.birth_mark().exists(), "a node that is added must not begin a log");
        request.birth = true;
        assert_eq!(put(&paths, &request).code, FileCode::SameContent);
        assert!(paths.birth_mark().exists());
        destroy(&paths).unwrap();
        assert!(!paths.birth_mark().exists());
    }

    #[test]
    fn content_that_is_no_base64_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mut bad = request(FileKind::PacemakerAuthkey, b"", false);
        bad.data = "???".into();
        assert_eq!(put(&paths, &bad).code, FileCode::Unexpected);
        assert!(!paths.pacemaker_authkey().exists());
    }
}

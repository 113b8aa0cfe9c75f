//! Reads the cluster's authentication key (`authkey`), and the record of its last change.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use corosync_conf::Conf;
use model::Paths;

use crate::key_change::{ChangeRecord, KEY_BYTES_MIN, Key, Keys};

/// An error while reading the cluster key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The key file does not exist.
    #[error(
        "there is no {path}; copy it from another node of the cluster, or create one with \
         corosync-keygen and copy it to every node"
    )]
    Missing { path: PathBuf },
    /// The key file cannot be read.
    #[error("cannot read {path}")]
    Unreadable {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The key file is accessible to all users.
    #[error("{path} can be read by everybody (mode {mode:03o}); run 'chmod 400 {path}'")]
    WorldAccessible {
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The key is too short.
    #[error(
        "{place} has {length} bytes, at least {KEY_BYTES_MIN} are needed; create a key with \
         corosync-keygen and copy it to every node"
    )]
    TooShort {
        /// The file or setting that holds the key.
        place: String,
        /// The key length in bytes.
        length: usize,
    },
    /// The record of the last key change cannot be parsed.
    #[error(
        "{path} is damaged; stop the cluster here, remove the file, and run 'pcs cluster \
         authkey sync' on another node"
    )]
    DamagedRecord { path: PathBuf },
}

/// Returns the file that holds the cluster key, or `None` if corosync.conf itself does.
pub fn key_file(conf: &Conf, default: &Path) -> Option<PathBuf> {
    match (&conf.totem.keyfile, &conf.totem.key) {
        (Some(path), _) => Some(path.into()),
        (None, Some(_)) => None,
        (None, None) => Some(default.to_owned()),
    }
}

/// Returns the file with the [`ChangeRecord`] of this host.
pub fn change_file(paths: &Paths) -> PathBuf {
    paths.corosync_authkey().with_extension("change")
}

/// Returns the socket on which the node daemon takes the steps of a key change.
pub fn key_socket(paths: &Paths) -> PathBuf {
    paths.run_dir().join("keys.sock")
}

/// Reads the record of the last key change. It is empty if the key has never changed.
pub fn read_change_record(paths: &Paths) -> Result<ChangeRecord, KeyError> {
    let path = change_file(paths);
    match fs::read(&path) {
        // The parser's error could quote a part of a key.
        Ok(text) => serde_json::from_slice(&text).map_err(|_| KeyError::DamagedRecord { path }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(ChangeRecord::default()),
        Err(source) => Err(KeyError::Unreadable { path, source }),
    }
}

/// Reads the cluster key, and the other keys of an unfinished change.
pub fn read_keys(conf: &Conf, paths: &Paths) -> Result<Keys, KeyError> {
    let current = Key(cluster_key(conf, &paths.corosync_authkey())?);
    Ok(Keys { current, record: read_change_record(paths)? })
}

/// Reads the cluster key from `totem.keyfile`, `totem.key` or the file `default`, in that order of
/// precedence.
pub fn cluster_key(conf: &Conf, default: &Path) -> Result<Vec<u8>, KeyError> {
    let Some(path) = &key_file(conf, default) else {
        let key = conf.totem.key.clone().unwrap_or_default();
        return check_length(key.into_bytes(), format!("totem.key in {}", conf.file));
    };
    let read = fs::metadata(path).and_then(|about| Ok((about, fs::read(path)?)));
    let (about, bytes) = read.map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => KeyError::Missing { path: path.to_owned() },
        _ => KeyError::Unreadable { path: path.to_owned(), source },
    })?;
    let mode = about.permissions().mode() & 0o777;
    if mode & 0o007 != 0 {
        return Err(KeyError::WorldAccessible { path: path.to_owned(), mode });
    }
    check_length(bytes, path.display().to_string())
}

/// Returns `true` if the key file at `default` holds a key other than `key`.
///
/// Early versions of Systole always use the default key file, so they cannot communicate with a
/// node that uses a different key.
pub fn is_other_than_default(key: &[u8], default: &Path) -> bool {
    fs::read(default).is_ok_and(|there| there != key)
}

fn check_length(bytes: Vec<u8>, place: String) -> Result<Vec<u8>, KeyError> {
    if bytes.len() < KEY_BYTES_MIN {
        return Err(KeyError::TooShort { place, length: bytes.len() });
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conf(totem: &str) -> Conf {
        let text = format!(
            "totem {{\nversion: 2\n{totem}\n}}\nnodelist {{\nnode {{\nring0_addr: \
             10.0.0.1\nnodeid: 1\n}}\n}}\n"
        );
        corosync_conf::load(&text, "corosync.conf").unwrap()
    }

    #[test]
    fn a_missing_short_or_world_readable_key_is_refused_with_a_remedy() {
        let dir = std::env::temp_dir().join(format!("authkey-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        let path = dir.join("authkey");
        let error = |path: &Path| cluster_key(&conf(""), path).unwrap_err().to_string();
        assert!(error(&path).contains("there is no"));
        fs::write(&path, [7; 128]).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(error(&path).contains("chmod 400"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        assert_eq!(cluster_key(&conf(""), &path).unwrap(), [7; 128]);
        let elsewhere = conf(&format!("key: {}\nkeyfile: {}", "k".repeat(128), path.display()));
        assert_eq!(cluster_key(&elsewhere, Path::new("/nowhere")).unwrap(), [7; 128]);
        let inline = conf(&format!("key: {}", "k".repeat(128)));
        assert_eq!(cluster_key(&inline, &path).unwrap(), [b'k'; 128]);
        assert!(is_other_than_default(&[b'k'; 128], &path));
        assert!(!is_other_than_default(&[7; 128], &path));
        assert!(!is_other_than_default(&[7; 128], Path::new("/nowhere")));
        let short = cluster_key(&conf("key: abc"), &path).unwrap_err().to_string();
        assert!(
            short.starts_with("totem.key in corosync.conf has 3 bytes, at least 128"),
            "{short}"
        );
        fs::write(&path, b"short").unwrap();
        assert!(error(&path).contains("has 5 bytes, at least 128 are needed"));
        fs::remove_dir_all(&dir).unwrap();
    }
}

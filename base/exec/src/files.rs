//! Atomic file replacement, and the ownership and permissions of the cluster's files.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _,
};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

/// The user who owns Pacemaker's files.
const USER: &str = "hacluster";
const GROUP: &str = "haclient";

/// The prefix and suffix of a temporary file's name.
const TEMP_AFFIXES: (&str, &str) = (".", ".new");

/// The owner of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// The user who writes the file, which is root for a daemon.
    Writer,
    /// The user `hacluster` and the group `haclient`. If they do not exist on the host, the user
    /// who writes the file owns it.
    Cluster,
}

/// The permissions, owner and durability of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileOptions {
    /// The permission bits. The umask does not apply.
    pub mode: u32,
    pub owner: Owner,
    /// `true` if the file is synced to disk before the write returns.
    ///
    /// Otherwise, a power loss may leave the old contents or none. That suits files that are
    /// expendable or do not outlive a boot.
    pub synced: bool,
}

impl FileOptions {
    /// The options for keys, passwords and tokens, which only root may read.
    pub const SECRET: Self = Self::with_mode(0o600);
    /// The options for the CIB, whose resource parameters can contain passwords.
    pub const CONFIGURATION: Self = Self { owner: Owner::Cluster, ..Self::SECRET };
    /// The options for saved scheduler inputs. [`crate::group_access`] decides whether the group
    /// can read them.
    pub const INPUT: Self = Self { mode: 0o640, owner: Owner::Cluster, synced: false };
    /// The options for root-only files that do not outlive a boot.
    pub const RUNTIME: Self = Self { synced: false, ..Self::SECRET };

    /// Returns the options for a synced file with the given permissions, owned by the writing user.
    pub const fn with_mode(mode: u32) -> Self {
        Self { mode, owner: Owner::Writer, synced: true }
    }
}

/// Atomically replaces the contents of a file, creating its directory if necessary. Readers see
/// either the old or the new contents, even after a crash.
///
/// # Errors
/// Returns any I/O error. The old file is kept if the new one cannot be written.
pub fn replace(path: &Path, bytes: &[u8], file_options: FileOptions) -> io::Result<()> {
    let directory = directory_of(path);
    make_directory(directory, 0o755, Owner::Writer)?;
    let temp = temp_path(path);
    let written = (|| {
        let mut options = OpenOptions::new();
        let mut file = options.write(true).create_new(true).mode(0o600).open(&temp)?;
        set_owner(&temp, file_options.owner)?;
        file.set_permissions(fs::Permissions::from_mode(file_options.mode))?;
        file.write_all(bytes)?;
        if file_options.synced {
            file.sync_all()?;
        }
        fs::rename(&temp, path)
    })();
    if let Err(error) = written {
        // Remove the temporary file and report the write error. If the removal fails too,
        // `restrict` cleans up later.
        let _left_behind = fs::remove_file(&temp);
        return Err(error);
    }
    if file_options.synced { sync_directory(directory) } else { Ok(()) }
}

/// Creates a directory and its missing parents, and syncs them to disk. An existing directory is
/// left unchanged.
pub fn make_directory(path: &Path, mode: u32, owner: Owner) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    let parent = directory_of(path);
    // Parent directories are accessible to everyone, as with `mkdir -p`.
    make_directory(parent, 0o755, Owner::Writer)?;
    match DirBuilder::new().mode(mode).create(path) {
        Ok(()) => {
            fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
            set_owner(path, owner)?;
            sync_directory(parent)
        }
        // Another process has created the directory in the meantime.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        Err(error) => Err(error),
    }
}

/// Syncs the entries of a directory to disk.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
    File::open(path)?.sync_all()
}

/// Sets the owner and permissions of a directory and its files, and removes temporary files left by
/// a crash. Subdirectories and symbolic links are skipped.
///
/// # Errors
/// Returns the first I/O error, after processing the remaining files.
pub fn restrict(directory: &Path, directory_mode: u32, files: FileOptions) -> io::Result<()> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    let mut outcome = set_owner_and_mode(directory, directory_mode, files.owner);
    for entry in entries {
        let corrected = entry.and_then(|entry| {
            if !entry.file_type()?.is_file() {
                return Ok(());
            }
            let name = entry.file_name();
            if let Some(writer) = writer_of(&name.to_string_lossy()) {
                let writes = crate::supervise::start_ticks(writer).is_some();
                return if writes { Ok(()) } else { fs::remove_file(entry.path()) };
            }
            set_owner_and_mode(&entry.path(), files.mode, files.owner)
        });
        outcome = outcome.and(corrected);
    }
    outcome
}

pub(crate) fn set_owner_and_mode(path: &Path, mode: u32, owner: Owner) -> io::Result<()> {
    let found = fs::symlink_metadata(path)?;
    if found.permissions().mode() & 0o7777 != mode {
        fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
    }
    let wanted = ids(owner);
    if wanted.is_some_and(|(user, group)| (found.uid(), found.gid()) != (user, group)) {
        set_owner(path, owner)?;
    }
    Ok(())
}

/// Changes the owner of a file. This is not permitted if the process is not root or runs in a
/// single-user namespace. In that case the file keeps its current owner, so no other user gains
/// access.
fn set_owner(path: &Path, owner: Owner) -> io::Result<()> {
    let Some((user, group)) = ids(owner) else { return Ok(()) };
    match std::os::unix::fs::lchown(path, Some(user), Some(group)) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        outcome => outcome,
    }
}

/// Returns the uid and gid for `owner`, or `None` if the file stays with the writing user.
fn ids(owner: Owner) -> Option<(u32, u32)> {
    static CLUSTER: OnceLock<Option<(u32, u32)>> = OnceLock::new();
    match owner {
        Owner::Writer => None,
        Owner::Cluster => *CLUSTER.get_or_init(|| {
            let user = nix::unistd::User::from_name(USER).ok().flatten()?;
            let group = nix::unistd::Group::from_name(GROUP).ok().flatten()?;
            Some((user.uid.as_raw(), group.gid.as_raw()))
        }),
    }
}

fn directory_of(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("/"))
}

pub(crate) fn temp_path(path: &Path) -> PathBuf {
    // The counter keeps names unique when two threads replace the same file.
    static NUMBER: AtomicU64 = AtomicU64::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let (begin, end) = TEMP_AFFIXES;
    path.with_file_name(format!("{begin}{name}.{}-{number}{end}", std::process::id()))
}

/// Returns the process id in a temporary file's name, or `None` for any other name.
fn writer_of(name: &str) -> Option<u32> {
    let (_, writer) =
        name.strip_prefix(TEMP_AFFIXES.0)?.strip_suffix(TEMP_AFFIXES.1)?.rsplit_once('.')?;
    writer.split_once('-')?.0.parse().ok()
}

/// Writes an executable file that can be run as soon as this function returns.
///
/// A child that another thread has just forked holds a copy of the descriptor until its `exec`.
/// Running the file during that time would fail with `ETXTBSY`, so this function waits for it.
///
/// # Errors
///
/// Returns an error if the file cannot be written.
pub fn write_program(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let mut file = File::create(path)?;
    file.lock()?;
    file.write_all(content.as_ref())?;
    file.set_permissions(fs::Permissions::from_mode(0o755))?;
    drop(file);
    File::open(path)?.lock_shared()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    #[test]
    fn a_file_is_replaced_whole_with_its_mode_and_nothing_is_left_beside_it() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("deep/er/key");
        replace(&path, b"one", FileOptions::with_mode(0o644)).unwrap();
        replace(&path, b"two", FileOptions::CONFIGURATION).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
        assert_eq!(mode(&path), 0o600);
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
        fs::create_dir(root.path().join("taken")).unwrap();
        replace(&root.path().join("taken"), b"three", FileOptions::SECRET).unwrap_err();
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 2);
    }

    #[test]
    fn many_writers_of_one_file_leave_the_contents_of_one() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("file");
        std::thread::scope(|scope| {
            for number in 0..8 {
                let path = &path;
                let text = number.to_string().repeat(1000);
                scope.spawn(move || replace(path, text.as_bytes(), FileOptions::RUNTIME).unwrap());
            }
        });
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.len() == 1000 && text.chars().all(|one| text.starts_with(one)));
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }

    #[test]
    fn restrict_tightens_permissions_and_removes_stale_temporary_files() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("cib");
        fs::create_dir_all(directory.join("below")).unwrap();
        fs::set_permissions(&directory, fs::Permissions::from_mode(0o755)).unwrap();
        let elsewhere = root.path().join("elsewhere");
        let (left, begun) = (".cib.xml.4294967295-0.new", temp_path(&directory.join("cib.xml")));
        fs::write(&begun, "").unwrap();
        for path in [directory.join("cib.xml"), directory.join(left), elsewhere] {
            fs::write(&path, "password").unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        }
        std::os::unix::fs::symlink("../elsewhere", directory.join("link")).unwrap();
        restrict(&directory, 0o750, FileOptions::CONFIGURATION).unwrap();
        assert_eq!((mode(&directory), mode(&directory.join("cib.xml"))), (0o750, 0o600));
        assert_eq!(mode(&root.path().join("elsewhere")), 0o644);
        assert!(!directory.join(left).exists() && begun.exists(), "one is still being written");
        assert!(directory.join("below").exists());
        restrict(&root.path().join("nowhere"), 0o750, FileOptions::SECRET).unwrap();
    }
}

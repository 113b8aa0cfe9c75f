//! Files that are replaced whole or not at all, and who may read what the cluster keeps.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _,
};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

/// The user and the group that Pacemaker's files belong to.
const USER: &str = "hacluster";
const GROUP: &str = "haclient";

/// Begins and ends the name of a file that is not in its place yet.
const DRAFT: (&str, &str) = (".", ".new");

/// To whom a file belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// Who writes it: root, for a daemon.
    Writer,
    /// hacluster and the group haclient, on a host that has them; else who writes it.
    Cluster,
}

/// How a file is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keeping {
    /// Its permissions, whatever the process's mask says.
    pub mode: u32,
    /// To whom it belongs.
    pub owner: Owner,
    /// Whether it is on disk when the call returns. Without that a power loss may leave the old
    /// contents or none; for what is written often and may be lost, or is gone with the boot.
    pub synced: bool,
}

impl Keeping {
    /// For root alone: keys, passwords, tokens.
    pub const SECRET: Self = Self::with_mode(0o600);
    /// The configuration, which holds parameters and so passwords.
    pub const CONFIGURATION: Self = Self { owner: Owner::Cluster, ..Self::SECRET };
    /// Saved inputs of the scheduler. [`crate::group_access`] decides whether the group keeps its access.
    pub const INPUT: Self = Self { mode: 0o640, owner: Owner::Cluster, synced: false };
    /// For root alone, and gone with the boot.
    pub const RUNTIME: Self = Self { synced: false, ..Self::SECRET };

    /// A file of whoever writes it, with these permissions.
    pub const fn with_mode(mode: u32) -> Self {
        Self { mode, owner: Owner::Writer, synced: true }
    }
}

/// Puts new contents in the place of a file: whoever reads it, also after a crash, finds the old
/// ones or the new ones. Its directory is made where there is none.
///
/// # Errors
/// The file system refuses; then the old file is as it was.
pub fn replace(path: &Path, bytes: &[u8], keeping: Keeping) -> io::Result<()> {
    let directory = directory_of(path);
    make_directory(directory, 0o755, Owner::Writer)?;
    let draft = draft_of(path);
    let written = (|| {
        let mut options = OpenOptions::new();
        let mut file = options.write(true).create_new(true).mode(0o600).open(&draft)?;
        give(&draft, keeping.owner)?;
        file.set_permissions(fs::Permissions::from_mode(keeping.mode))?;
        file.write_all(bytes)?;
        if keeping.synced {
            file.sync_all()?;
        }
        fs::rename(&draft, path)
    })();
    if let Err(error) = written {
        // the reason of the failure is what counts; `restrict` removes what is left
        let _left_behind = fs::remove_file(&draft);
        return Err(error);
    }
    if keeping.synced { sync_directory(directory) } else { Ok(()) }
}

/// Makes a directory and those above it that are missing, so that a power loss does not take them
/// back. One that is there stays as it is.
///
/// # Errors
/// The file system refuses.
pub fn make_directory(path: &Path, mode: u32, owner: Owner) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    let parent = directory_of(path);
    // those above are for all to pass, as `mkdir -p` makes them
    make_directory(parent, 0o755, Owner::Writer)?;
    match DirBuilder::new().mode(mode).create(path) {
        Ok(()) => {
            fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
            give(path, owner)?;
            sync_directory(parent)
        }
        // another process was faster
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        Err(error) => Err(error),
    }
}

/// Waits until the names in a directory are on disk.
///
/// # Errors
/// The file system refuses.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
    File::open(path)?.sync_all()
}

/// Corrects who may read a directory and the files in it, and removes what a crash left half
/// written. Other directories in it are left alone, and so are links.
///
/// # Errors
/// The file system refuses; the rest is corrected all the same.
pub fn restrict(directory: &Path, directory_mode: u32, files: Keeping) -> io::Result<()> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    let mut outcome = correct(directory, directory_mode, files.owner);
    for entry in entries {
        let corrected = entry.and_then(|entry| {
            if !entry.file_type()?.is_file() {
                return Ok(());
            }
            let name = entry.file_name();
            if let Some(writer) = writer_of(&name.to_string_lossy()) {
                let writes = crate::keep::start_ticks(writer).is_some();
                return if writes { Ok(()) } else { fs::remove_file(entry.path()) };
            }
            correct(&entry.path(), files.mode, files.owner)
        });
        outcome = outcome.and(corrected);
    }
    outcome
}

pub(crate) fn correct(path: &Path, mode: u32, owner: Owner) -> io::Result<()> {
    let found = fs::symlink_metadata(path)?;
    if found.permissions().mode() & 0o7777 != mode {
        fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
    }
    let wanted = ids(owner);
    if wanted.is_some_and(|(user, group)| (found.uid(), found.gid()) != (user, group)) {
        give(path, owner)?;
    }
    Ok(())
}

/// Gives a file to its owner. Who may not do that (no root, or a user namespace of one user) keeps
/// it: nobody else can read it then.
fn give(path: &Path, owner: Owner) -> io::Result<()> {
    let Some((user, group)) = ids(owner) else { return Ok(()) };
    match std::os::unix::fs::lchown(path, Some(user), Some(group)) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        outcome => outcome,
    }
}

/// Returns the numbers of a user and a group, if the file is to be given away.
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

pub(crate) fn draft_of(path: &Path) -> PathBuf {
    // two threads may replace the same file
    static NUMBER: AtomicU64 = AtomicU64::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let (begin, end) = DRAFT;
    path.with_file_name(format!("{begin}{name}.{}-{number}{end}", std::process::id()))
}

/// Returns the process that has begun a file, by its name; none for a file that is in its place.
fn writer_of(name: &str) -> Option<u32> {
    let (_, writer) = name.strip_prefix(DRAFT.0)?.strip_suffix(DRAFT.1)?.rsplit_once('.')?;
    writer.split_once('-')?.0.parse().ok()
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
        replace(&path, b"one", Keeping::with_mode(0o644)).unwrap();
        replace(&path, b"two", Keeping::CONFIGURATION).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
        assert_eq!(mode(&path), 0o600);
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
        fs::create_dir(root.path().join("taken")).unwrap();
        replace(&root.path().join("taken"), b"three", Keeping::SECRET).unwrap_err();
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
                scope.spawn(move || replace(path, text.as_bytes(), Keeping::RUNTIME).unwrap());
            }
        });
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.len() == 1000 && text.chars().all(|one| text.starts_with(one)));
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }

    #[test]
    fn what_an_earlier_version_left_open_is_closed_and_half_written_files_go() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("cib");
        fs::create_dir_all(directory.join("below")).unwrap();
        fs::set_permissions(&directory, fs::Permissions::from_mode(0o755)).unwrap();
        let elsewhere = root.path().join("elsewhere");
        let (left, begun) = (".cib.xml.4294967295-0.new", draft_of(&directory.join("cib.xml")));
        fs::write(&begun, "").unwrap();
        for path in [directory.join("cib.xml"), directory.join(left), elsewhere] {
            fs::write(&path, "password").unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        }
        std::os::unix::fs::symlink("../elsewhere", directory.join("link")).unwrap();
        restrict(&directory, 0o750, Keeping::CONFIGURATION).unwrap();
        assert_eq!((mode(&directory), mode(&directory.join("cib.xml"))), (0o750, 0o600));
        assert_eq!(mode(&root.path().join("elsewhere")), 0o644);
        assert!(!directory.join(left).exists() && begun.exists(), "one is still being written");
        assert!(directory.join("below").exists());
        restrict(&root.path().join("nowhere"), 0o750, Keeping::SECRET).unwrap();
    }
}

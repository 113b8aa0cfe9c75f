//! Keeps copies of files in order to restore them if they are deleted.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use crate::files::{self, Owner};

/// The maximum size of a file that is copied into memory. A larger file is held open instead.
const IN_MEMORY_MAX: u64 = 64 << 10;

/// Watches individual files and whole directories, and restores them after a deletion.
///
/// An individual file is restored whenever it is missing. Files in a watched directory may be
/// deleted legitimately, so they are restored only if the directory itself was deleted. A path must
/// be missing in two consecutive checks, which gives an editor or `rm -r` time to finish.
#[derive(Debug)]
pub struct SpareCopies {
    files: BTreeMap<PathBuf, Option<FileCopy>>,
    trees: Vec<Tree>,
}

/// The result of [`SpareCopies::check`].
#[derive(Debug, Default)]
pub struct Report {
    /// The files and directories that were restored.
    pub restored: Vec<PathBuf>,
    /// The paths that could not be restored. The next check retries them.
    pub failed: Vec<(PathBuf, io::Error)>,
}

#[derive(Debug)]
struct FileCopy {
    metadata: Metadata,
    content: Content,
    /// The metadata of the file's ancestor directories, nearest first.
    parents: Vec<Metadata>,
    was_missing: bool,
}

#[derive(Debug)]
enum Content {
    Bytes(Vec<u8>),
    Open(File),
}

#[derive(Debug)]
struct Tree {
    path: PathBuf,
    /// The directory, held open so that a new directory cannot reuse its inode number.
    directory: Option<File>,
    files: BTreeMap<PathBuf, FileCopy>,
    was_missing: bool,
}

impl SpareCopies {
    /// Creates a watcher for these files and directories. Protection of a path begins when
    /// [`Self::check`] first finds that it exists.
    pub fn new(files: Vec<PathBuf>, directories: Vec<PathBuf>) -> Self {
        let tree =
            |path| Tree { path, directory: None, files: BTreeMap::new(), was_missing: false };
        Self {
            files: files.into_iter().map(|path| (path, None)).collect(),
            trees: directories.into_iter().map(tree).collect(),
        }
    }

    /// Updates the copies of changed files, and restores deleted ones.
    pub fn check(&mut self) -> Report {
        let mut report = Report::default();
        for (path, copy) in &mut self.files {
            match (fs::metadata(path), copy.as_mut()) {
                (Ok(now), Some(copy)) if copy.is_current(&now) => copy.was_missing = false,
                (Ok(_), _) => *copy = FileCopy::of(path).ok().or(copy.take()),
                (Err(error), Some(copy)) if error.kind() == io::ErrorKind::NotFound => {
                    if std::mem::replace(&mut copy.was_missing, true) {
                        report.note(path, copy.restore(path));
                    }
                }
                (Err(_), _) => {}
            }
        }
        self.trees.iter_mut().for_each(|tree| tree.check(&mut report));
        report
    }
}

impl Report {
    fn note(&mut self, path: &Path, result: io::Result<()>) {
        match result {
            Ok(()) => self.restored.push(path.to_owned()),
            Err(error) => self.failed.push((path.to_owned(), error)),
        }
    }
}

impl Tree {
    fn check(&mut self, report: &mut Report) {
        let inode = |metadata: io::Result<Metadata>| metadata.ok().map(|metadata| metadata.ino());
        let is_deleted = self
            .directory
            .as_ref()
            .is_some_and(|held| inode(held.metadata()) != inode(fs::metadata(&self.path)));
        if is_deleted && !self.files.is_empty() {
            if !std::mem::replace(&mut self.was_missing, true) {
                return;
            }
            let mut missing = self.files.iter_mut().filter(|(path, _)| !path.exists()).peekable();
            if missing.peek().is_some() {
                let result = missing.try_for_each(|(path, copy)| copy.restore(path));
                let has_failed = result.is_err();
                report.note(&self.path, result);
                if has_failed {
                    return;
                }
            }
        }
        if is_deleted || self.directory.is_none() {
            self.directory = File::open(&self.path).ok();
        }
        self.was_missing = false;
        self.update();
    }

    fn update(&mut self) {
        let mut present = BTreeMap::new();
        list(&self.path, &mut present);
        // Drop the copy of a file only if the file is missing in two checks in a row. At the first
        // check, a deletion of the whole directory may still be in progress.
        self.files.retain(|path, copy| {
            let is_missing = !present.contains_key(path);
            !(std::mem::replace(&mut copy.was_missing, is_missing) && is_missing)
        });
        for (path, now) in present {
            if !self.files.get(&path).is_some_and(|copy| copy.is_current(&now))
                && let Ok(copy) = FileCopy::of(&path)
            {
                self.files.insert(path, copy);
            }
        }
    }
}

/// Recursively adds the regular files in a directory to `found`.
fn list(directory: &Path, found: &mut BTreeMap<PathBuf, Metadata>) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => list(&entry.path(), found),
            Ok(metadata) if metadata.is_file() => drop(found.insert(entry.path(), metadata)),
            Ok(_) | Err(_) => {}
        }
    }
}

impl FileCopy {
    fn of(path: &Path) -> io::Result<Self> {
        let mut file = File::open(path)?;
        let metadata = file.metadata()?;
        let content = if metadata.len() > IN_MEMORY_MAX {
            Content::Open(file)
        } else {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            Content::Bytes(bytes)
        };
        let parents = path.ancestors().skip(1).map(fs::metadata).collect::<io::Result<_>>()?;
        Ok(Self { metadata, content, parents, was_missing: false })
    }

    fn is_current(&self, now: &Metadata) -> bool {
        let identity = |of: &Metadata| (of.ino(), of.len(), of.ctime(), of.ctime_nsec());
        identity(&self.metadata) == identity(now)
    }

    fn restore(&mut self, path: &Path) -> io::Result<()> {
        let parents: Vec<_> = path.ancestors().skip(1).zip(&self.parents).collect();
        for (parent, was) in parents.into_iter().rev().filter(|(parent, _)| !parent.exists()) {
            files::make_directory(parent, 0o700, Owner::Writer)?;
            set_owner_and_mode(parent, was)?;
        }
        let draft = files::temp_path(path);
        // Put the restored file in place with a hard link. Unlike a rename, a link does not replace
        // a file that was written in the meantime.
        let written = self.write(&draft).and_then(|()| match fs::hard_link(&draft, path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            linked => linked,
        });
        let removed = fs::remove_file(&draft);
        written.and(removed)?;
        files::sync_directory(path.parent().unwrap_or(path))
    }

    fn write(&mut self, path: &Path) -> io::Result<()> {
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
        match &mut self.content {
            Content::Bytes(bytes) => file.write_all(bytes)?,
            Content::Open(deleted) => {
                deleted.rewind()?;
                io::copy(deleted, &mut file)?;
            }
        }
        set_owner_and_mode(path, &self.metadata)?;
        file.sync_all()
    }
}

fn set_owner_and_mode(path: &Path, like: &Metadata) -> io::Result<()> {
    std::os::unix::fs::chown(path, Some(like.uid()), Some(like.gid()))?;
    fs::set_permissions(path, like.permissions())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().mode() & 0o777
    }

    #[test]
    fn a_deleted_file_is_restored_at_the_second_check() {
        for size in [10, 100_000] {
            let top = tempfile::tempdir().unwrap();
            let (directory, file) = (top.path().join("etc"), top.path().join("etc/key"));
            let mut copies = SpareCopies::new(vec![file.clone()], Vec::new());
            assert!(copies.check().restored.is_empty());
            files::make_directory(&directory, 0o750, Owner::Writer).unwrap();
            fs::write(&file, "first").unwrap();
            copies.check();
            fs::write(&file, "x".repeat(size)).unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(0o440)).unwrap();
            copies.check();
            fs::remove_dir_all(&directory).unwrap();
            assert!(copies.check().restored.is_empty());
            assert_eq!(copies.check().restored, std::slice::from_ref(&file));
            assert_eq!(fs::read_to_string(&file).unwrap(), "x".repeat(size));
            assert_eq!((mode(&directory), mode(&file)), (0o750, 0o440));
            assert_eq!(fs::read_dir(&directory).unwrap().count(), 1);
        }
    }

    #[test]
    fn a_directory_comes_back_without_the_files_that_were_deleted_earlier() {
        let top = tempfile::tempdir().unwrap();
        let directory = top.path().join("secrets");
        fs::create_dir_all(directory.join("db")).unwrap();
        for name in ["db/password", "db/old", "new"] {
            fs::write(directory.join(name), name).unwrap();
        }
        let mut copies = SpareCopies::new(Vec::new(), vec![directory.clone()]);
        copies.check();
        fs::remove_file(directory.join("db/old")).unwrap();
        assert!(copies.check().restored.is_empty() && copies.check().restored.is_empty());
        // Simulate a check that runs in the middle of a directory's removal, after which another
        // program recreates the directory.
        fs::remove_file(directory.join("db/password")).unwrap();
        copies.check();
        fs::remove_dir_all(&directory).unwrap();
        fs::create_dir(&directory).unwrap();
        fs::write(directory.join("new"), "newer").unwrap();
        copies.check();
        assert_eq!(copies.check().restored, std::slice::from_ref(&directory));
        let read = |name| fs::read_to_string(directory.join(name)).ok();
        assert_eq!(
            ["db/password", "db/old", "new"].map(read),
            [Some("db/password".into()), None, Some("newer".into())]
        );
        assert!(copies.check().restored.is_empty());
    }

    #[test]
    fn a_restore_that_fails_is_reported_and_tried_again() {
        let top = tempfile::tempdir().unwrap();
        let (directory, file) = (top.path().join("etc"), top.path().join("etc/key"));
        fs::create_dir(&directory).unwrap();
        fs::write(&file, "key").unwrap();
        let mut copies = SpareCopies::new(vec![file.clone()], Vec::new());
        copies.check();
        fs::remove_dir_all(&directory).unwrap();
        std::os::unix::fs::symlink("nowhere", &directory).unwrap();
        copies.check();
        assert_eq!(copies.check().failed[0].0, file);
        fs::remove_file(&directory).unwrap();
        assert_eq!(copies.check().restored, [file]);
    }
}

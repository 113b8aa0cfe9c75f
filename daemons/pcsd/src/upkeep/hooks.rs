//! Decides which programs in the hook directory may run.
//!
//! A hook runs as root, so only root may be able to change which program its name leads to.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};

use model::Paths;

/// The maximum length of a name in bytes. The name of the hook's log is longer, and must be valid.
const NAME_MAX: usize = 100;

/// The maximum number of symbolic links on the way to a hook, the same as in the kernel.
const LINKS_MAX: u32 = 40;

const OTHERS_MAY_WRITE: u32 = 0o022;
const OWNER_MAY_EXECUTE: u32 = 0o100;

/// The reason why a hook is not run.
#[derive(Debug, thiserror::Error)]
pub(super) enum HookError {
    #[error(
        "invalid hook name {0:?}; use a file name of at most {NAME_MAX} bytes, without a slash, a \
         control character or a leading dot"
    )]
    Name(String),
    #[error("'{0}' does not exist; install the hook there (examples: /usr/share/systole/hooks)")]
    Missing(PathBuf),
    #[error("'{0}' is not a regular file; replace it with a program")]
    NotFile(PathBuf),
    #[error("'{0}' is not executable; run: chmod u+x {0}")]
    NotExecutable(PathBuf),
    #[error("'{0}' does not belong to root; check its contents, then run: chown -h root {0}")]
    Owner(PathBuf),
    #[error("'{0}' is writable by users other than root; run: chmod go-w {0}")]
    Writable(PathBuf),
    #[error("'{0}' leads to a loop of symbolic links; replace it with a program")]
    LinkLoop(PathBuf),
    #[error("cannot examine '{path}'")]
    Io {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

impl HookError {
    fn of_io(path: &Path, source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::NotFound => Self::Missing(path.to_owned()),
            _ => Self::Io { path: path.to_owned(), source },
        }
    }
}

/// Returns the path of the hook `name`, if it may run.
pub(super) fn find(paths: &Paths, name: &str) -> Result<PathBuf, HookError> {
    let is_forbidden = |character: char| character == '/' || character.is_control();
    if !(1..=NAME_MAX).contains(&name.len()) || name.starts_with('.') || name.contains(is_forbidden)
    {
        return Err(HookError::Name(name.to_owned()));
    }
    let hook = paths.hooks_dir().join(name);
    // Name the hook itself, also if its directory is missing.
    fs::symlink_metadata(&hook).map_err(|error| HookError::of_io(&hook, error))?;
    let root = fs::canonicalize(paths.root()).map_err(|error| HookError::of_io(&hook, error))?;
    let below_root = hook.strip_prefix(paths.root()).unwrap_or(&hook);
    let program = Walk { root: &root, links: 0 }.resolve(root.clone(), below_root)?;
    let metadata = fs::metadata(&program).map_err(|error| HookError::of_io(&program, error))?;
    if !metadata.is_file() {
        return Err(HookError::NotFile(program));
    }
    if metadata.mode() & OWNER_MAY_EXECUTE == 0 {
        return Err(HookError::NotExecutable(program));
    }
    Ok(hook)
}

/// Returns the sorted names of the hooks that may run, and the objection to each other entry.
pub(super) fn list(paths: &Paths) -> (Vec<String>, BTreeMap<String, String>) {
    let (mut usable, mut refused) = (Vec::new(), BTreeMap::new());
    for entry in fs::read_dir(paths.hooks_dir()).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        match find(paths, &name) {
            Ok(_) => usable.push(name),
            Err(error) => drop(refused.insert(name, model::with_causes(&error))),
        }
    }
    usable.sort();
    (usable, refused)
}

/// A resolution of a path that checks every directory, link and file on the way.
struct Walk<'a> {
    /// The root of the host's files. It is trusted, and so are its parents.
    root: &'a Path,
    links: u32,
}

impl Walk<'_> {
    /// Returns `path` without links. A relative path begins at `current`, which has none.
    fn resolve(&mut self, mut current: PathBuf, path: &Path) -> Result<PathBuf, HookError> {
        for component in path.components() {
            match component {
                Component::RootDir | Component::Prefix(_) => current = PathBuf::from("/"),
                Component::CurDir => {}
                Component::ParentDir => {
                    current.pop();
                }
                Component::Normal(name) => {
                    let entry = current.join(name);
                    current = self.enter(current, entry)?;
                }
            }
        }
        Ok(current)
    }

    fn enter(&mut self, directory: PathBuf, entry: PathBuf) -> Result<PathBuf, HookError> {
        if self.root.starts_with(&entry) {
            return Ok(entry);
        }
        let failed = |error| HookError::of_io(&entry, error);
        let metadata = fs::symlink_metadata(&entry).map_err(failed)?;
        check_access(&entry, &metadata)?;
        if !metadata.is_symlink() {
            return Ok(entry);
        }
        self.links += 1;
        if self.links > LINKS_MAX {
            return Err(HookError::LinkLoop(entry));
        }
        self.resolve(directory, &fs::read_link(&entry).map_err(failed)?)
    }
}

fn check_access(path: &Path, metadata: &Metadata) -> Result<(), HookError> {
    // A pcsd that is not root runs hooks as its own user.
    if metadata.uid() != 0 && metadata.uid() != nix::unistd::geteuid().as_raw() {
        return Err(HookError::Owner(path.to_owned()));
    }
    // The mode of a link has no meaning.
    if !metadata.is_symlink() && metadata.mode() & OTHERS_MAY_WRITE != 0 {
        return Err(HookError::Writable(path.to_owned()));
    }
    Ok(())
}

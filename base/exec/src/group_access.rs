//! Controls the access of the group `haclient` to the saved scheduler inputs and the daemons' logs.
//!
//! These files reveal the configuration regardless of ACLs, so the group may read them only while
//! ACLs are disabled. The mode of each directory records that state, and new files inherit it.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use model::Paths;

use crate::files::{self, FileOptions};
use crate::pacemaker::Settings;

/// The permission bits of the owner.
const OWNER_BITS: u32 = 0o700;

fn is_owner_only(directory: &Path) -> bool {
    fs::metadata(directory).is_ok_and(|about| about.permissions().mode() & 0o777 == OWNER_BITS)
}

/// Creates a file with the permissions that its directory allows.
///
/// [`apply`] misses a file that appears while it runs, so the permissions are checked again
/// afterwards.
///
/// # Errors
/// Returns an error if `create` fails or the permissions cannot be set.
pub fn create<T>(
    file: &Path,
    file_options: FileOptions,
    create: impl FnOnce(FileOptions) -> std::io::Result<T>,
) -> std::io::Result<T> {
    let mut used = inherited(file, file_options);
    let created = create(used)?;
    loop {
        let wanted = inherited(file, file_options);
        if wanted.mode == used.mode {
            return Ok(created);
        }
        files::set_owner_and_mode(file, wanted.mode, wanted.owner)?;
        used = wanted;
    }
}

/// Returns the options for a new file. If only the owner can access the directory, the file's mode
/// is also restricted to the owner.
pub(crate) fn inherited(file: &Path, file_options: FileOptions) -> FileOptions {
    let mode = if file.parent().is_some_and(is_owner_only) {
        file_options.mode & OWNER_BITS
    } else {
        file_options.mode
    };
    FileOptions { mode, ..file_options }
}

/// Revokes the group's access if ACLs are enabled, and restores it otherwise. Failures are logged.
pub fn apply(paths: &Paths, settings: &Settings, has_access_lists: bool) {
    let allowed = if has_access_lists { OWNER_BITS } else { 0o777 };
    let report = |path: &Path, result: std::io::Result<()>| {
        if let Err(error) = result {
            tracing::warn!(%error, "cannot set the permissions of {}; check who can read it", path.display());
        }
    };
    let restrict = |directory: &Path, directory_mode: u32, file_mode: u32| {
        let file_options = FileOptions { mode: file_mode & allowed, ..FileOptions::INPUT };
        report(directory, files::restrict(directory, directory_mode & allowed, file_options));
    };
    let (decisions, usual_log) = (paths.pengine_dir(), paths.pacemaker_log());
    // Change the log permissions only if ACLs are enabled now or were enabled before. Otherwise
    // keep the permissions that the administrator has chosen.
    if let Some(logs) = usual_log.parent().filter(|_| has_access_lists || is_owner_only(&decisions))
    {
        restrict(logs, 0o770, settings.log_mode);
    }
    restrict(&decisions, 0o750, FileOptions::INPUT.mode);
    let other_log = settings.log_file.as_deref().filter(|log| log.parent() != usual_log.parent());
    for log in other_log.filter(|_| has_access_lists).into_iter().flat_map(crate::log::with_rotated)
    {
        if fs::symlink_metadata(&log).is_ok_and(|about| about.is_file()) {
            report(
                &log,
                files::set_owner_and_mode(&log, settings.log_mode, FileOptions::INPUT.owner),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_and_new_files_follow_the_access_lists() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        let (input, log) = (paths.pengine_dir().join("pe-input-1.bz2"), paths.pacemaker_log());
        let other_log = paths.at("/var/log/ha.log.1");
        for file in [&input, &log, &other_log] {
            files::replace(file, b"x", FileOptions::with_mode(0o660)).unwrap();
        }
        let modes = || [input.parent().unwrap(), &input, log.parent().unwrap(), &log].map(mode);
        let settings = Settings::read(&paths, []);
        apply(&paths, &settings, true);
        assert_eq!(modes(), [0o700, 0o600, 0o700, 0o600]);
        assert_eq!(inherited(&input, FileOptions::INPUT).mode, 0o600);
        apply(&paths, &settings, false);
        assert_eq!(modes(), [0o750, 0o640, 0o770, 0o660]);
        assert_eq!(inherited(&input, FileOptions::INPUT).mode, 0o640);
        let elsewhere = [("PCMK_logfile".to_owned(), "/var/log/ha.log".to_owned())];
        apply(&paths, &Settings::read(&paths, elsewhere), true);
        assert_eq!(mode(&other_log), 0o600);
    }

    #[test]
    fn a_file_follows_a_change_that_happens_while_it_is_written() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let settings = Settings::read(&paths, []);
        fs::create_dir_all(paths.pengine_dir()).unwrap();
        for (has_access_lists, expected) in [(true, 0o600), (false, 0o640)] {
            let input = paths.pengine_dir().join(format!("pe-input-{expected}.bz2"));
            create(&input, FileOptions::INPUT, |file_options| {
                apply(&paths, &settings, has_access_lists);
                files::replace(&input, b"x", file_options)
            })
            .unwrap();
            assert_eq!(fs::metadata(&input).unwrap().permissions().mode() & 0o777, expected);
        }
    }
}

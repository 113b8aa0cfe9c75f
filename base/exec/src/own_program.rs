//! The path of the running executable.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

/// Returns the path under which this program can be started again, even after an upgrade has
/// replaced its file.
///
/// # Errors
/// Returns an error if `/proc` is not mounted.
pub fn own_program() -> std::io::Result<PathBuf> {
    std::env::current_exe().map(|path| without_deleted_mark(&path).to_owned())
}

/// Removes the text that the kernel appends to the name of a deleted file.
fn without_deleted_mark(path: &Path) -> &Path {
    let bytes = path.as_os_str().as_bytes();
    Path::new(OsStr::from_bytes(bytes.strip_suffix(b" (deleted)").unwrap_or(bytes)))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    #[test]
    fn a_replaced_program_is_found_under_its_name() {
        for name in ["/usr/sbin/systole", "/usr/sbin/systole (deleted)"] {
            assert_eq!(
                super::without_deleted_mark(Path::new(name)),
                Path::new("/usr/sbin/systole")
            );
        }
    }
}

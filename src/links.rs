//! `systole install-links`: links to this program under the names of the tools.

use std::path::Path;

use crate::compatible::LINKS;

/// Creates the links and replaces existing ones. Any other file with a tool's name is kept and
/// reported as an error.
pub(crate) fn install(directory: &Path) -> Result<(), String> {
    let program = std::env::current_exe()
        .map_err(|error| format!("cannot find the path of the systole executable: {error}"))?;
    std::fs::create_dir_all(directory)
        .map_err(|error| format!("cannot make {}: {error}", directory.display()))?;
    // Use relative links in the program's own directory, so that they survive a move of the
    // directory, as in packaging.
    let is_here =
        std::fs::canonicalize(directory).is_ok_and(|real| Some(&*real) == program.parent());
    let target = program.file_name().filter(|_| is_here).map_or(&*program, Path::new);
    let mut kept = Vec::new();
    for name in LINKS.iter().map(|(name, _)| *name).chain(["systole"]) {
        let link = directory.join(name);
        match std::fs::symlink_metadata(&link) {
            Ok(_) if is_here && Some(name.as_ref()) == program.file_name() => continue,
            Ok(found) if found.is_symlink() => std::fs::remove_file(&link)
                .map_err(|error| format!("cannot renew {}: {error}", link.display()))?,
            Ok(_) => {
                kept.push(link.display().to_string());
                continue;
            }
            Err(_missing) => {}
        }
        std::os::unix::fs::symlink(target, &link)
            .map_err(|error| format!("cannot make the link {}: {error}", link.display()))?;
    }
    if kept.is_empty() {
        return Ok(());
    }
    Err(format!("not replaced, because they are not links: {}", kept.join(", ")))
}

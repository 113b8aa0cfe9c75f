//! Finds the kernel modules, programs and libraries for shared storage that this host lacks.

use std::path::Path;

use pcs::cluster::protocol::StorageFacts;

const MODULES: [&str; 4] = ["dlm", "gfs2", "ocfs2", "ocfs2_stack_user"];

const PROGRAMS: [&str; 2] = ["lvmlockd", "mount.ocfs2"];

const PROGRAM_DIRECTORIES: [&str; 5] =
    ["/usr/sbin", "/sbin", "/usr/local/sbin", "/usr/bin", "/usr/local/bin"];

/// The libraries that mdadm loads for a clustered array. Its package does not depend on them.
const LIBRARIES: [&str; 2] = ["libcmap.so.4", "libdlm_lt.so.3"];

/// The directories that the dynamic linker searches after its cache.
const LIBRARY_DIRECTORIES: [&str; 4] = ["/usr/lib64", "/lib64", "/usr/lib", "/lib"];

pub(crate) fn collect() -> StorageFacts {
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let kernel = kernel.trim().to_owned();
    let lists = ["modules.dep", "modules.builtin"].map(|list| {
        std::fs::read_to_string(format!("/lib/modules/{kernel}/{list}")).unwrap_or_default()
    });
    let has_module = |name: &&str| {
        Path::new("/sys/module").join(name).exists()
            || lists.iter().any(|list| lists_module(list, name))
    };
    let has_program = |name: &&str| {
        PROGRAM_DIRECTORIES.iter().any(|directory| Path::new(directory).join(name).exists())
    };
    let missing_modules = MODULES.into_iter().filter(|name| !has_module(name));
    let missing_programs = PROGRAMS.into_iter().filter(|name| !has_program(name));
    let cache = std::fs::read("/etc/ld.so.cache").unwrap_or_default();
    let missing_libraries = LIBRARIES.into_iter().filter(|name| !has_library(&cache, name));
    StorageFacts {
        missing_libraries: missing_libraries.map(str::to_owned).collect(),
        missing_modules: missing_modules.map(str::to_owned).collect(),
        missing_programs: missing_programs.map(str::to_owned).collect(),
        kernel,
    }
}

/// Returns `true` if the dynamic linker finds a library. Its `cache` has paths that end with NUL.
fn has_library(cache: &[u8], name: &str) -> bool {
    let texts = cache.split(|byte| *byte == 0).filter_map(|bytes| std::str::from_utf8(bytes).ok());
    texts.map(Path::new).any(|path| path.is_absolute() && path.ends_with(name) && path.exists())
        || LIBRARY_DIRECTORIES.iter().any(|directory| Path::new(directory).join(name).exists())
}

/// Returns `true` if a line of `list` begins with the path of the module `name`.
fn lists_module(list: &str, name: &str) -> bool {
    let paths = list.lines().filter_map(|line| line.split(':').next());
    paths.filter_map(|path| path.rsplit('/').next()?.split_once(".ko")).any(|file| file.0 == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_is_found_by_its_own_line() {
        let list = "kernel/fs/gfs2/gfs2.ko.xz: kernel/fs/dlm/dlm.ko.xz\nkernel/fs/ocfs2_dlm.ko\n";
        assert!(lists_module(list, "gfs2") && lists_module(list, "ocfs2_dlm"));
        assert!(!lists_module(list, "dlm"));
    }

    #[test]
    fn a_library_of_the_cache_counts_while_its_file_exists() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("libsample.so.4");
        let cache = format!("header\0libsample.so.4\0{}\0", file.display());
        assert!(!has_library(cache.as_bytes(), "libsample.so.4"));
        std::fs::write(&file, "").unwrap();
        assert!(has_library(cache.as_bytes(), "libsample.so.4"));
        assert!(!has_library(cache.as_bytes(), "sample.so.4"));
    }
}

//! Finds the kernel modules and programs for shared storage that this host lacks.

use std::path::Path;

use pcs::cluster::protocol::StorageFacts;

const MODULES: [&str; 4] = ["dlm", "gfs2", "ocfs2", "ocfs2_stack_user"];

const PROGRAMS: [&str; 2] = ["lvmlockd", "mount.ocfs2"];

const PROGRAM_DIRECTORIES: [&str; 5] =
    ["/usr/sbin", "/sbin", "/usr/local/sbin", "/usr/bin", "/usr/local/bin"];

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
    StorageFacts {
        missing_modules: missing_modules.map(str::to_owned).collect(),
        missing_programs: missing_programs.map(str::to_owned).collect(),
        kernel,
    }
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
}

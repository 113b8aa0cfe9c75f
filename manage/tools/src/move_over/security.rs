//! Checks the host's FIPS and SELinux modes before a move to Systole.

use model::Paths;

use super::finding::Finding;

/// The name of Systole's policy module.
const MODULE: &str = "systole";

/// Returns the value of a kernel flag, or `None` if the kernel does not have the flag.
fn flag(paths: &Paths, file: &str) -> Option<bool> {
    std::fs::read_to_string(paths.at(file)).ok().map(|text| text.trim() != "0")
}

/// Warns if the host is in FIPS mode.
pub(super) fn fips(paths: &Paths) -> Option<Finding> {
    flag(paths, "/proc/sys/crypto/fips_enabled")?.then(|| {
        Finding::warning(
            "the host is in FIPS mode, but Systole's cryptography is not validated and ignores \
             the system's crypto policy",
            "if the cluster must comply with FIPS 140, stay with Pacemaker",
        )
    })
}

/// Warns if SELinux is enabled without Systole's module. `modules` returns the output of
/// `semodule --list-modules`, or `None` if that fails.
pub(super) fn selinux(paths: &Paths, modules: impl FnOnce() -> Option<String>) -> Option<Finding> {
    // A kernel has these files even if no policy is installed.
    if !paths.at("/etc/selinux/config").exists() {
        return None;
    }
    let mode = if flag(paths, "/sys/fs/selinux/enforce")? { "enforcing" } else { "permissive" };
    let Some(modules) = modules() else {
        return Some(Finding::warning(
            format!("SELinux is {mode}, and 'semodule --list-modules' fails"),
            "install or repair policycoreutils; Systole's package loads its module with semodule",
        ));
    };
    let is_loaded = modules.lines().any(|line| line.split_whitespace().next() == Some(MODULE));
    (!is_loaded).then(|| {
        Finding::warning(
            format!("SELinux is {mode}, and the policy module {MODULE} is not loaded yet"),
            "Systole's package loads it; before you leave maintenance mode, run 'pcs cluster \
             doctor', which checks the domain of the daemons",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(file: &str, value: &str) -> (tempfile::TempDir, Paths) {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        std::fs::create_dir_all(paths.at(file).parent().unwrap()).unwrap();
        std::fs::write(paths.at(file), value).unwrap();
        (root, paths)
    }

    #[test]
    fn fips_mode_is_reported_only_if_it_is_on() {
        for (value, is_reported) in [("0\n", false), ("1\n", true)] {
            let (_root, paths) = host("/proc/sys/crypto/fips_enabled", value);
            assert_eq!(fips(&paths).is_some(), is_reported);
            assert_eq!(selinux(&paths, || None), None);
        }
    }

    #[test]
    fn selinux_is_reported_with_its_mode_until_the_module_is_loaded() {
        for (value, mode) in [("0", "permissive"), ("1", "enforcing")] {
            let (_root, paths) = host("/sys/fs/selinux/enforce", value);
            assert_eq!(selinux(&paths, || None), None);
            std::fs::create_dir_all(paths.at("/etc/selinux")).unwrap();
            std::fs::write(paths.at("/etc/selinux/config"), "").unwrap();
            let text = |modules: Option<&str>| {
                selinux(&paths, || modules.map(str::to_owned)).map(|finding| finding.text)
            };
            assert_eq!(text(Some("rhcs\nsystole\n")), None);
            assert_eq!(
                text(Some("rhcs\nsystemd\n")).unwrap(),
                format!("SELinux is {mode}, and the policy module systole is not loaded yet")
            );
            assert!(text(None).unwrap().ends_with("fails"));
        }
    }
}

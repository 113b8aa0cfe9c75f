//! Loads the kernel's module, mounts configfs, and finds the module's devices.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};

use exec::dlm::SYSFS;
use model::Paths;

use super::error::ControlError;

pub(super) const CONFIGFS: &str = "/sys/kernel/config/dlm";
pub(super) const MONITOR_DEVICE: &str = "dlm-monitor";
pub(super) const PLOCK_DEVICE: &str = "dlm_plock";

/// Returns `true` if the running kernel has the lock manager, loaded or not.
pub(crate) fn is_available(paths: &Paths) -> bool {
    if paths.at(SYSFS).exists() {
        return true;
    }
    let release = release(paths);
    let lists = ["/lib", "/usr/lib"].map(|lib| format!("{lib}/modules/{release}/modules.dep"));
    let mut lists = lists.iter().filter_map(|list| fs::read_to_string(paths.at(list)).ok());
    lists.any(|list| {
        let mut files = list.lines().filter_map(|line| line.split(':').next()?.rsplit('/').next());
        files.any(|file| file.starts_with("dlm.ko"))
    })
}

fn release(paths: &Paths) -> String {
    let release = fs::read_to_string(paths.at("/proc/sys/kernel/osrelease"));
    release.unwrap_or_default().trim().to_owned()
}

/// Loads the module and mounts configfs, unless that is done.
pub(super) fn prepare(paths: &Paths) -> Result<(), ControlError> {
    if !paths.at(SYSFS).exists() {
        let output = modprobe(paths);
        if !paths.at(SYSFS).exists() {
            return Err(ControlError::Kernel(format!(
                "cannot load the module dlm into the kernel {} ({output}); install the package \
                 with this kernel's extra modules, or boot a kernel that has CONFIG_DLM",
                release(paths)
            )));
        }
    }
    if !paths.at(CONFIGFS).exists() {
        let target = paths.at("/sys/kernel/config");
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
        let mounted = mount(Some("configfs"), &target, Some("configfs"), flags, None::<&str>);
        if !paths.at(CONFIGFS).exists() {
            return Err(ControlError::Kernel(format!(
                "{CONFIGFS} is missing ({}); run 'mount -t configfs none /sys/kernel/config'",
                mounted.err().unwrap_or(Errno::ENOENT).desc()
            )));
        }
    }
    Ok(())
}

/// Tries to load the module, and returns the messages of that attempt.
fn modprobe(paths: &Paths) -> String {
    let programs = ["/usr/sbin/modprobe", "/sbin/modprobe"].map(|program| paths.at(program));
    let Some(program) = programs.iter().find(|program| program.exists()) else {
        return "modprobe is not installed".to_owned();
    };
    match Command::new(program).arg("dlm").stdin(Stdio::null()).output() {
        Ok(output) if output.stderr.is_empty() => format!("{SYSFS} is missing"),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; "),
        Err(error) => format!("cannot run modprobe: {error}"),
    }
}

/// Returns the path of one of the module's devices.
pub(super) fn device(paths: &Paths, name: &str) -> Result<PathBuf, ControlError> {
    let places = ["/dev", "/dev/misc"].map(|directory| paths.at(directory).join(name));
    places.into_iter().find(|path| path.exists()).ok_or_else(|| {
        ControlError::Kernel(format!(
            "neither /dev/{name} nor /dev/misc/{name} exists, although the module dlm is loaded; \
             mount devtmpfs on /dev, or make the device with its number in /proc/misc"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(files: &[(&str, &str)]) -> (tempfile::TempDir, Paths) {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        for (file, text) in [("/proc/sys/kernel/osrelease", "6.1.0\n")].iter().chain(files) {
            fs::create_dir_all(paths.at(file).parent().unwrap()).unwrap();
            fs::write(paths.at(file), text).unwrap();
        }
        (root, paths)
    }

    #[test]
    fn only_the_module_of_the_running_kernel_counts() {
        let ours = "kernel/fs/dlm/dlm.ko.xz: kernel/fs/configfs/configfs.ko.xz\n";
        let similar = "kernel/fs/ocfs2/dlm/ocfs2_dlm.ko:\nkernel/fs/gfs2.ko: kernel/fs/dlm.ko\n";
        assert!(is_available(&host(&[("/lib/modules/6.1.0/modules.dep", ours)]).1));
        assert!(!is_available(&host(&[("/lib/modules/6.2.0/modules.dep", ours)]).1));
        assert!(!is_available(&host(&[("/lib/modules/6.1.0/modules.dep", similar)]).1));
    }

    #[test]
    fn a_missing_module_is_named_with_its_kernel() {
        let (_root, paths) = host(&[]);
        let Err(ControlError::Kernel(text)) = prepare(&paths) else { panic!("no error") };
        assert!(text.contains("kernel 6.1.0 (modprobe is not installed)"), "{text}");
    }

    #[test]
    fn a_device_is_found_in_either_directory() {
        let (_root, paths) = host(&[("/dev/misc/dlm_plock", "")]);
        assert_eq!(device(&paths, PLOCK_DEVICE), Ok(paths.at("/dev/misc/dlm_plock")));
        assert!(matches!(device(&paths, MONITOR_DEVICE), Err(ControlError::Kernel(_))));
    }
}

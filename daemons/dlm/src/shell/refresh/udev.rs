//! The udev rule that reports the new size of a volume in a shared volume group.
//!
//! Debian builds lvmlockd without libdlmcontrol. That lvmlockd sends no request to `dlm_controld`,
//! and tells `lvextend` that the refresh has succeeded. But the kernel marks the uevent of a new
//! size with `RESIZE=1`, and `lvextend` waits until udev has run the rules for it. So `lvextend`
//! ends after the refresh, although it cannot learn of a failure.
//!
//! The rule names this program, so the worker writes it, and no package contains it.

use std::io;
use std::path::{Path, PathBuf};

use exec::files::{FileOptions, replace};

use model::Paths;

/// Returns the file of the rule. It sorts after LVM's rules, which set the names, and before
/// `95-dm-notify.rules`, which lets `lvextend` continue.
pub(super) fn rule_file(paths: &Paths) -> PathBuf {
    paths.at("/run/udev/rules.d/90-systole-refresh.rules")
}

/// Writes the rule. udev notices the file by itself.
pub(super) fn install(paths: &Paths, program: &Path) -> io::Result<()> {
    let is_special = |one: char| one.is_control() || "\"'\\$%".contains(one);
    let Some(program) = program.to_str().filter(|text| !text.contains(is_special)) else {
        return Err(io::Error::other(format!("udev cannot run {}", program.display())));
    };
    let rule = [
        r#"ACTION=="change", SUBSYSTEM=="block", ENV{RESIZE}=="1", "#,
        r#"ENV{DM_LV_NAME}=="?*", ENV{DM_LV_LAYER}=="", "#,
        r#"TEST=="/sys/kernel/dlm/lvm_$env{DM_VG_NAME}", RUN+="'"#,
        program,
        r#"' dlm_tool refresh --resized $env{DM_VG_NAME}/$env{DM_LV_NAME}""#,
        "\n",
    ];
    let options = FileOptions { mode: 0o644, ..FileOptions::RUNTIME };
    replace(&rule_file(paths), rule.concat().as_bytes(), options)
}

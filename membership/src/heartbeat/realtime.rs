//! Chooses the default token timeout based on how reliably this host can schedule heartbeats.

use std::fs;

/// The default token timeout on bare metal with real-time scheduling.
///
/// It spans ten heartbeats, and is over a hundred times the worst delay measured under load.
pub const TOKEN_MS_REAL_TIME: u64 = 1_000;

/// The default token timeout in a virtual machine or without real-time scheduling. High load or a
/// hypervisor can then delay heartbeats by a second.
pub const TOKEN_MS_CONSERVATIVE: u64 = 3_000;

/// Returns the token timeout to use if corosync.conf sets none.
pub fn default_token_ms(real_time: bool, hypervisor: bool) -> u64 {
    if real_time && !hypervisor { TOKEN_MS_REAL_TIME } else { TOKEN_MS_CONSERVATIVE }
}

/// Returns `true` if this host appears to be a virtual machine.
pub fn is_virtual_machine() -> bool {
    let processor = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let flag = |line: &str| {
        (line.starts_with("flags") || line.starts_with("Features"))
            && line.split_whitespace().any(|flag| flag == "hypervisor")
    };
    processor.lines().any(flag)
        || fs::metadata("/sys/hypervisor/type").is_ok()
        || fs::read_to_string("/sys/class/dmi/id/sys_vendor").is_ok_and(|vendor| {
            ["QEMU", "VMware", "innotek", "Xen", "Amazon EC2", "Google", "Parallels"]
                .iter()
                .any(|name| vendor.starts_with(name))
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_token_is_one_second_only_with_real_time_on_bare_metal() {
        assert_eq!(default_token_ms(true, false), 1_000);
        assert_eq!(default_token_ms(true, true), 3_000);
        assert_eq!(default_token_ms(false, false), 3_000);
    }
}

//! Real-time scheduling and memory locking, which keep a daemon responsive on a busy host.

use std::fs;

use nix::sys::mman::{MlockAllFlags, mlockall};
use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};
use thread_priority::{
    RealtimeThreadSchedulePolicy, ThreadPriority, ThreadPriorityValue, ThreadSchedulePolicy,
    set_thread_priority_and_policy, thread_native_id,
};

/// Enables real-time scheduling for the calling thread, and returns `true` on success. Other
/// threads are unaffected, because child processes must not inherit the policy.
pub fn make_real_time() -> bool {
    set_priority(ThreadPriority::Max)
}

/// Like [`make_real_time`], but the threads that have called that function preempt this one.
pub fn make_second_in_real_time() -> bool {
    const SECOND_HIGHEST: u8 = 98;
    ThreadPriorityValue::try_from(SECOND_HIGHEST)
        .is_ok_and(|value| set_priority(ThreadPriority::Crossplatform(value)))
}

fn set_priority(priority: ThreadPriority) -> bool {
    let policy = ThreadSchedulePolicy::Realtime(RealtimeThreadSchedulePolicy::RoundRobin);
    set_thread_priority_and_policy(thread_native_id(), priority, policy).is_ok()
}

/// Locks this process's pages in memory as they are touched, and returns `true` on success. Does
/// nothing if a limit on locked memory applies, because later allocations would fail.
pub fn lock_memory() -> bool {
    if !may_lock_memory() {
        return false;
    }
    let on_fault = MlockAllFlags::from_bits_retain(nix::libc::MCL_ONFAULT);
    mlockall(MlockAllFlags::MCL_CURRENT | MlockAllFlags::MCL_FUTURE | on_fault).is_ok()
}

fn may_lock_memory() -> bool {
    /// CAP_IPC_LOCK's bit in a capability mask.
    const IPC_LOCK: u64 = 1 << 14;
    let unlimited =
        getrlimit(Resource::RLIMIT_MEMLOCK).is_ok_and(|(soft, _)| soft == RLIM_INFINITY);
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or(0);
    // Trust the capability mask only in the initial user namespace. In any other, it shows
    // capabilities that the kernel does not honour for memory locking.
    let first_namespace = fs::read_to_string("/proc/self/uid_map")
        .is_ok_and(|map| map.split_whitespace().eq(["0", "0", "4294967295"]));
    unlimited || (first_namespace && mask & IPC_LOCK != 0)
}

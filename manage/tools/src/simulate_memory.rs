//! Rejects a simulation that would not fit in memory, before the process aborts or is killed.

use cib::Element;
use rustix::process::{Resource, getrlimit};

/// The measured memory use in bytes per resource, per planned probe and per executed probe.
const RESOURCE_BYTES: u64 = 3_600;
const PLANNED_BYTES: u64 = 300;
const EXECUTED_BYTES: u64 = 5_500;

/// The estimated memory use below which a simulation runs without checking the memory limits.
const SMALL_BYTES: u64 = 16 << 20;

/// Checks that there is enough memory to schedule a CIB and, if `executes` is `true`, to simulate
/// the plan.
pub(crate) fn check(document: &Element, executes: bool) -> Result<(), String> {
    let section = document.at(&["configuration", "resources"]);
    let elements = section.into_iter().flat_map(Element::descendants);
    let resources = elements.filter(|element| element.name() == "primitive").count() as u64;
    let states = document.child("status").into_iter().flat_map(Element::children);
    let probes: u64 = states
        .filter(|state| !matches!(state.get("crmd"), None | Some("offline" | "0")))
        .map(|state| state.at(&["lrm", "lrm_resources"]).map_or(0, |list| list.content().len()))
        .map(|histories| resources.saturating_sub(histories as u64))
        .sum();
    let probe_bytes = if executes { EXECUTED_BYTES } else { PLANNED_BYTES };
    let more = resources * RESOURCE_BYTES + probes * probe_bytes;
    if more < SMALL_BYTES {
        return Ok(());
    }
    let used = |field| read_size("/proc/self/status", field).unwrap_or(0);
    let group = std::fs::read_to_string("/sys/fs/cgroup/memory.max").ok();
    let limits = [
        ("the limit of this process (ulimit -v)", getrlimit(Resource::As).current, used("VmSize:")),
        (
            "the limit of this process (ulimit -d)",
            getrlimit(Resource::Data).current,
            used("VmData:"),
        ),
        (
            "the limit of this container",
            group.and_then(|text| text.trim().parse().ok()),
            used("VmRSS:"),
        ),
        ("the memory of this host", host_bytes(), used("VmRSS:")),
    ];
    for (name, limit, used) in limits {
        if let Some(limit) = limit.filter(|limit| used + more > *limit) {
            let text = format!(
                "{resources} resources need about {} MB of memory, but {name} is {} MB",
                (used + more).div_ceil(1 << 20),
                limit >> 20
            );
            return Err(text);
        }
    }
    Ok(())
}

fn host_bytes() -> Option<u64> {
    Some(read_size("/proc/meminfo", "MemTotal:")? + read_size("/proc/meminfo", "SwapTotal:")?)
}

/// Reads a size field in kilobytes from a `/proc` file and returns it in bytes.
fn read_size(path: &str, field: &str) -> Option<u64> {
    let text = std::fs::read_to_string(path).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(field))?;
    Some(value.split_whitespace().next()?.parse::<u64>().ok()? << 10)
}

//! The `SysInfo` agent, which stores system information and the disk space status in node
//! attributes.

use std::fs;
use std::os::unix::fs::FileTypeExt as _;

use model::OcfCode;

use crate::call::{Call, Failure, fail, with_context};
use crate::state::State;

/// Runs an action of `ocf:pacemaker:SysInfo`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "pidfile", "/run/SysInfo", "");
    match call.action.as_str() {
        "start" => {
            state.check()?;
            state.write("")?;
            publish_attributes(call)
        }
        "stop" => {
            state.remove()?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => publish_attributes(call),
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            unit(call.parameter("disk_unit"))?;
            min_free_bytes(call)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn publish_attributes(call: &Call) -> Result<OcfCode, Failure> {
    let read =
        |file: &str| with_context(fs::read_to_string(file), || format!("cannot read {file}"));
    let processors = read("/proc/cpuinfo")?;
    let memory = read("/proc/meminfo")?;
    let system = with_context(nix::sys::utsname::uname(), || "uname".to_owned())?;
    let text = |text: &std::ffi::OsStr| text.to_string_lossy().into_owned();
    let mut facts = vec![
        ("arch".to_owned(), text(system.machine())),
        ("os".to_owned(), format!("{}-{}", text(system.sysname()), text(system.release()))),
    ];
    facts.extend(cpu_attributes(&processors));
    // The second field is the five-minute load average.
    let load = read("/proc/loadavg")?.split(' ').nth(1).map(str::to_owned);
    facts.extend(load.map(|load| ("cpu_load".to_owned(), load)));
    facts.extend(memory_attributes(&memory));
    let mut is_full = false;
    let (unit, min_free_bytes) = (unit(call.parameter("disk_unit"))?, min_free_bytes(call)?);
    let disks = call.parameter("disks").unwrap_or_default().split_whitespace();
    for disk in ["/"].into_iter().chain(disks.filter(|disk| *disk != "/")) {
        let free = free_bytes(disk)?;
        is_full |= min_free_bytes.is_some_and(|min_free_bytes| free < min_free_bytes);
        facts.push((attribute_of(disk), (free / unit).to_string()));
    }
    let health = if is_full { "red" } else { "green" };
    facts.push(("#health_disk".to_owned(), health.to_owned()));
    let delay = call.parameter("delay").unwrap_or("0s");
    for (name, value) in facts {
        call.set_attribute(&name, &value, Some(delay))?;
    }
    Ok(OcfCode::Ok)
}

/// Returns the value of the first line of the form `name: value`.
fn value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let lines = text.lines().filter_map(|line| line.split_once(':'));
    lines.filter(|(key, _)| key.trim() == name).map(|(_, value)| value.trim()).next()
}

fn cpu_attributes(text: &str) -> Vec<(String, String)> {
    let count = text.lines().filter(|line| line.starts_with("processor")).count();
    let speed = value(text, "bogomips").or_else(|| value(text, "BogoMIPS"));
    let facts = [("cpu_info", value(text, "model name")), ("cpu_speed", speed)];
    let mut facts: Vec<(String, String)> = facts
        .into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value?.to_owned())))
        .collect();
    facts.push(("cpu_cores".to_owned(), count.max(1).to_string()));
    facts
}

/// Returns the memory attributes in megabytes. Memory that the kernel can reclaim counts as free.
fn memory_attributes(text: &str) -> Vec<(String, String)> {
    let known =
        [("ram_total", "MemTotal"), ("ram_free", "MemAvailable"), ("free_swap", "SwapFree")];
    let megabytes = |field: &str| {
        let kilobytes = value(text, field)?.split(' ').next()?.parse::<u64>().ok()?;
        Some((kilobytes / 1024).to_string())
    };
    known
        .into_iter()
        .filter_map(|(name, field)| Some((name.to_owned(), megabytes(field)?)))
        .collect()
}

/// Returns the attribute name for a disk, such as `dev_sda1_free` for `/dev/sda1` or `root_free`
/// for `/`.
fn attribute_of(disk: &str) -> String {
    match disk.trim_matches('/') {
        "" => "root_free".to_owned(),
        path => format!("{}_free", path.replace('/', "_")),
    }
}

/// Returns the free bytes of a file system, given a directory or a mounted device.
fn free_bytes(disk: &str) -> Result<u64, Failure> {
    let is_device = fs::metadata(disk).is_ok_and(|about| about.file_type().is_block_device());
    let mounts =
        if is_device { fs::read_to_string("/proc/self/mounts") } else { Ok(String::new()) };
    let mounts = with_context(mounts, || "cannot read /proc/self/mounts".to_owned())?;
    let place = if is_device { mounted_at(&mounts, disk) } else { Some(disk.to_owned()) };
    let Some(place) = place else {
        return fail(OcfCode::NotConfigured, format!("{disk} in parameter disks is not mounted"));
    };
    let about = with_context(nix::sys::statvfs::statvfs(place.as_str()), || {
        format!("cannot read the free space of {disk}")
    })?;
    Ok(about.blocks_available().saturating_mul(about.fragment_size()))
}

fn mounted_at(mounts: &str, device: &str) -> Option<String> {
    let known = mounts.lines().filter_map(|line| {
        let mut words = line.split(' ');
        Some((words.next()?, words.next()?))
    });
    // Resolve symlinks, because a volume can have several names.
    let real = |path: &str| fs::canonicalize(path).unwrap_or_else(|_| path.into());
    let device = real(device);
    // The kernel escapes a space as `\040`.
    known.filter(|(of, _)| real(of) == device).map(|(_, at)| at.replace("\\040", " ")).next()
}

/// Returns the size in bytes of a unit such as `K` or `M`. The default is `G`.
fn unit(letter: Option<&str>) -> Result<u64, Failure> {
    let letter = letter.unwrap_or("G");
    let power = ["b", "k", "m", "g", "t", "p"].iter().position(|l| letter.eq_ignore_ascii_case(l));
    match power.and_then(|power| u32::try_from(power).ok()) {
        Some(power) => Ok(1024_u64.pow(power)),
        None => fail(
            OcfCode::NotConfigured,
            format!("parameter disk_unit={letter}: use B, K, M, G, T or P"),
        ),
    }
}

/// Returns the `min_disk_free` parameter in bytes, if it is set.
fn min_free_bytes(call: &Call) -> Result<Option<u64>, Failure> {
    let Some(text) = call.parameter("min_disk_free") else { return Ok(None) };
    let digits = text.trim_end_matches(|letter: char| letter.is_ascii_alphabetic());
    let letters = &text[digits.len()..];
    let unit = unit(if letters.is_empty() { call.parameter("disk_unit") } else { Some(letters) })?;
    match digits.trim().parse::<u64>() {
        Ok(number) => Ok(Some(number.saturating_mul(unit))),
        Err(_) => fail(
            OcfCode::NotConfigured,
            format!("parameter min_disk_free={text} is not a number with a unit, like 500M"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn cpu_and_memory_information_becomes_attributes() {
        let processors = "processor\t: 0\nmodel name\t: Some CPU 3 GHz\nbogomips\t: 4890.82\n\n\
                          processor\t: 1\nmodel name\t: Some CPU 3 GHz\nbogomips\t: 4890.82\n";
        let memory = "MemTotal:       24683712 kB\nMemFree:         1024 kB\nMemAvailable:    2048000 kB\n\
                      SwapFree:              0 kB\n";
        let facts = [cpu_attributes(processors), memory_attributes(memory)].concat();
        let facts: Vec<String> =
            facts.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(
            facts,
            [
                "cpu_info=Some CPU 3 GHz",
                "cpu_speed=4890.82",
                "cpu_cores=2",
                "ram_total=24105",
                "ram_free=2000",
                "free_swap=0"
            ]
        );
    }

    #[test]
    fn disks_are_named_and_found() {
        assert_eq!(attribute_of("/"), "root_free");
        assert_eq!(attribute_of("/dev/sda1"), "dev_sda1_free");
        let mounts = "/dev/sda1 / ext4 rw 0 0\n/dev/sdb1 /my\\040data xfs rw 0 0\n";
        assert_eq!(mounted_at(mounts, "/dev/sdb1").as_deref(), Some("/my data"));
        assert_eq!(mounted_at(mounts, "/dev/sdc1"), None);
        assert!(free_bytes("/").unwrap() > 0);
        assert!(free_bytes("/no/such/folder").is_err());
    }

    #[test]
    fn min_disk_free_is_parsed_with_its_unit() {
        let min_free_bytes = |text, unit| {
            super::min_free_bytes(&call(
                "SysInfo",
                "monitor",
                &[("min_disk_free", text), ("disk_unit", unit)],
            ))
        };
        assert_eq!(min_free_bytes("", "G"), Ok(None));
        assert_eq!(min_free_bytes("2", "K"), Ok(Some(2048)));
        assert_eq!(min_free_bytes("3m", "G"), Ok(Some(3 << 20)));
        for (text, unit) in [("much", "G"), ("3X", "G"), ("3", "Z")] {
            assert_eq!(
                min_free_bytes(text, unit).unwrap_err().code,
                OcfCode::NotConfigured,
                "{text}{unit}"
            );
        }
    }
}

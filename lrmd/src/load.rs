//! Reads the system load.

use std::path::Path;

use model::Monotonic;

/// The interval between reads. The kernel updates the load average every five seconds.
const READ_INTERVAL_MS: u64 = 5_000;

/// A rate-limited reader of the load average.
#[derive(Debug)]
pub(crate) struct Load {
    /// The number of CPU cores on this node.
    pub(crate) cores: usize,
    due: Monotonic,
}

impl Load {
    pub(crate) fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        Self { cores, due: Monotonic::default() }
    }

    /// Returns the one-minute load average per core as a percentage, or `None` if the next read is
    /// not due yet.
    pub(crate) fn read(&mut self, now: Monotonic) -> Option<u32> {
        if now < self.due {
            return None;
        }
        self.due = now + READ_INTERVAL_MS;
        percent(&std::fs::read_to_string(Path::new("/proc/loadavg")).ok()?, self.cores)
    }
}

/// Converts `/proc/loadavg` contents, such as `0.52 0.58 0.59 1/389 12345`, to the one-minute load
/// in percent of the cores.
fn percent(text: &str, cores: usize) -> Option<u32> {
    let (whole, hundredths) = text.split_whitespace().next()?.split_once('.')?;
    let (whole, hundredths): (u32, u32) = (whole.parse().ok()?, hundredths.parse().ok()?);
    let cores = u32::try_from(cores).ok().filter(|cores| *cores > 0)?;
    Some(whole.saturating_mul(100).saturating_add(hundredths) / cores)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_load_is_a_share_of_all_cores() {
        assert_eq!(percent("3.20 0.58 0.59 1/389 12345\n", 2), Some(160));
        assert_eq!(percent("0.05 0.58 0.59 1/389 12345\n", 4), Some(1));
        for bad in ["", "x.y", "1", "1.5 2"] {
            assert_eq!(percent(bad, 0), None, "{bad}");
        }
    }

    #[test]
    fn load_readings_are_rate_limited() {
        let mut load = Load::new();
        assert!(load.read(Monotonic(10)).is_some());
        assert_eq!(load.read(Monotonic(4_000)), None);
        assert!(load.read(Monotonic(6_000)).is_some());
    }
}

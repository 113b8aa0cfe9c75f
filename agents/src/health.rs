//! The `HealthCPU` and `HealthIOWait` agents, which set a node attribute to green, yellow or red
//! based on CPU usage since the last monitor.
//!
//! The cluster property `node-health-strategy` determines the effect.

use std::fs;

use model::OcfCode;

use crate::call::{Call, Failure, fail, sleep, with_context};
use crate::state::State;

/// The minimum number of clock ticks (1/100 s each) for a meaningful measurement.
const TICKS_MIN: u64 = 20;

/// A CPU metric with its node attribute and default thresholds.
struct CpuMetric {
    attribute: &'static str,
    state: &'static str,
    /// The index of the metric among the numbers in the `cpu` line of `/proc/stat`.
    column: usize,
    yellow: u64,
    red: u64,
    /// `true` if values below the thresholds are bad, `false` if values above them are.
    is_bad_below: bool,
    dampening: &'static str,
}

/// Runs an action of `ocf:pacemaker:HealthCPU`, which measures CPU idle time.
pub(crate) fn health_cpu(call: &Call) -> Result<OcfCode, Failure> {
    let measure = CpuMetric {
        attribute: "#health-cpu",
        state: "/run/health-cpu",
        column: 3,
        yellow: 50,
        red: 10,
        is_bad_below: true,
        dampening: "30s",
    };
    act(call, &measure)
}

/// Runs an action of `ocf:pacemaker:HealthIOWait`, which measures I/O wait time.
pub(crate) fn waiting(call: &Call) -> Result<OcfCode, Failure> {
    let measure = CpuMetric {
        attribute: "#health-iowait",
        state: "/run/health-iowait",
        column: 4,
        yellow: 10,
        red: 15,
        is_bad_below: false,
        dampening: "5s",
    };
    act(call, &measure)
}

fn act(call: &Call, measure: &CpuMetric) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", measure.state, ".state");
    match call.action.as_str() {
        "start" => {
            state.check()?;
            limits(call, measure)?;
            state.write(&read_cpu_counters()?)?;
            Ok(OcfCode::Ok)
        }
        // Do not remove the health attribute on stop. Without it the node would appear healthy, and
        // resources would move back.
        "stop" => {
            state.remove()?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => {
            let before = state.read();
            let mut now = read_cpu_counters()?;
            let mut measured = percent(&before, &now, measure.column);
            if measured.is_none() {
                let before = now;
                sleep(std::time::Duration::from_millis(500));
                now = read_cpu_counters()?;
                measured = percent(&before, &now, measure.column);
            }
            state.write(&now)?;
            // Leave the health attribute unchanged if there is no measurement, which does not mean
            // that the node is unhealthy.
            let Some(percent) = measured else { return Ok(OcfCode::Ok) };
            let colour = colour(percent, limits(call, measure)?, measure.is_bad_below);
            let dampening = call.parameter("dampening").unwrap_or(measure.dampening);
            call.set_attribute(measure.attribute, colour, Some(dampening))?;
            Ok(OcfCode::Ok)
        }
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            limits(call, measure)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// Returns the yellow and red thresholds in percent.
fn limits(call: &Call, measure: &CpuMetric) -> Result<(u64, u64), Failure> {
    let (yellow, red) =
        (call.number("yellow_limit", measure.yellow)?, call.number("red_limit", measure.red)?);
    let is_in_order = if measure.is_bad_below { red <= yellow } else { yellow <= red };
    if is_in_order && yellow.max(red) <= 100 {
        return Ok((yellow, red));
    }
    fail(
        OcfCode::NotConfigured,
        format!(
            "yellow_limit={yellow} and red_limit={red} must be percentages, and the yellow limit \
             must be reached before the red one"
        ),
    )
}

/// Returns the line of `/proc/stat` that has the totals for all CPUs.
fn read_cpu_counters() -> Result<String, Failure> {
    let text =
        with_context(fs::read_to_string("/proc/stat"), || "cannot read /proc/stat".to_owned())?;
    Ok(text.lines().next().unwrap_or_default().to_owned())
}

/// Returns the percentage of CPU time spent in `column` between two samples, or `None` if the
/// samples are too close together or invalid.
fn percent(before: &str, now: &str, column: usize) -> Option<u64> {
    // The columns are user, nice, system, idle, iowait, irq, softirq and steal. Guest time is
    // already included in user.
    let numbers = |line: &str| -> Vec<u64> {
        line.split_whitespace().skip(1).take(8).filter_map(|word| word.parse().ok()).collect()
    };
    let (before, now) = (numbers(before), numbers(now));
    let spent = |at: usize| now.get(at)?.checked_sub(*before.get(at)?);
    let all: u64 = (0..now.len()).map(spent).sum::<Option<u64>>()?;
    let share = spent(column)? * 100;
    (all >= TICKS_MIN).then(|| share / all)
}

fn colour(percent: u64, (yellow, red): (u64, u64), is_bad_below: bool) -> &'static str {
    let is_beyond = |limit| if is_bad_below { percent < limit } else { percent > limit };
    match (is_beyond(red), is_beyond(yellow)) {
        (true, _) => "red",
        (false, true) => "yellow",
        (false, false) => "green",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn cpu_percentages_are_computed_since_the_previous_sample() {
        let before = "cpu  100 0 100 1000 50 0 0 0 0 0";
        let now = "cpu  160 0 120 1010 60 0 0 0 0 0";
        assert_eq!(percent(before, now, 3), Some(10));
        assert_eq!(percent(before, now, 4), Some(10));
        assert_eq!(percent(before, before, 3), None);
        assert_eq!(percent("", now, 3), None);
        // A decrease of the counters, as after a reboot, gives no measurement.
        assert_eq!(percent(now, before, 3), None);
    }

    #[test]
    fn health_degrades_with_low_idle_time_and_with_high_iowait() {
        let idle = |percent| colour(percent, (50, 10), true);
        assert_eq!([idle(50), idle(49), idle(10), idle(9)], ["green", "yellow", "yellow", "red"]);
        let waiting = |percent| colour(percent, (10, 15), false);
        assert_eq!([waiting(10), waiting(11), waiting(16)], ["green", "yellow", "red"]);
    }

    #[test]
    fn limits_in_the_wrong_order_are_refused() {
        let limits = [("yellow_limit", "10"), ("red_limit", "50")];
        let refused = health_cpu(&call("HealthCPU", "validate-all", &limits)).unwrap_err();
        assert_eq!(refused.code, OcfCode::NotConfigured);
        assert_eq!(waiting(&call("HealthIOWait", "validate-all", &limits)), Ok(OcfCode::Ok));
    }
}

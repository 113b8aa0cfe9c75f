//! The `HealthSMART` agent, which sets a node attribute to green, yellow or red based on the SMART
//! data of disks.

use std::process::Command;

use model::OcfCode;
use serde::Deserialize;

use crate::call::{Call, Failure, fail, with_context};
use crate::state::State;

const ATTRIBUTE: &str = "#health-smart";

/// Runs an action of `ocf:pacemaker:HealthSMART`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", "/run/HealthSMART", ".state");
    match call.action.as_str() {
        "start" => {
            state.check()?;
            let colour = colour(call)?;
            state.write("")?;
            publish_colour(call, colour)
        }
        "stop" => {
            state.remove()?;
            call.remove_attribute(ATTRIBUTE)?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => publish_colour(call, colour(call)?),
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            limits(call)?;
            drives(call)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn publish_colour(call: &Call, colour: Colour) -> Result<OcfCode, Failure> {
    let value = match colour {
        Colour::Green => "green",
        Colour::Yellow => "yellow",
        Colour::Red => "red",
    };
    call.set_attribute(ATTRIBUTE, value, Some(call.parameter("dampen").unwrap_or("5s")))?;
    Ok(OcfCode::Ok)
}

/// A health level, ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Colour {
    Green,
    Yellow,
    Red,
}

/// Returns the lower temperature limit, the upper limit and the warning margin, in degrees.
fn limits(call: &Call) -> Result<(i64, i64, i64), Failure> {
    let number = |name: &str, default: i64| match call.parameter(name) {
        None => Ok(default),
        Some(text) => text.parse().or_else(|_| {
            fail(OcfCode::NotConfigured, format!("parameter {name}={text} is not a number"))
        }),
    };
    Ok((
        number("temp_lower_limit", 0)?,
        number("temp_upper_limit", 60)?,
        number("temp_warning", 5)?,
    ))
}

fn drives(call: &Call) -> Result<Vec<&str>, Failure> {
    let drives: Vec<&str> =
        call.parameter("drives").unwrap_or("/dev/sda").split_whitespace().collect();
    // `smartctl` could interpret anything but an absolute path as an option.
    match drives.iter().find(|drive| !drive.starts_with('/')) {
        Some(drive) => fail(OcfCode::NotConfigured, format!("`{drive}` in drives is not a path")),
        None => Ok(drives),
    }
}

fn colour(call: &Call) -> Result<Colour, Failure> {
    let limits = limits(call)?;
    let program = call.parameter("smartctl").unwrap_or("/usr/sbin/smartctl");
    let kinds: Vec<&str> =
        call.parameter("devices").unwrap_or_default().split_whitespace().collect();
    let mut worst = Colour::Green;
    for drive in drives(call)? {
        // Without a device type, `smartctl` detects the type itself.
        let wanted = if kinds.is_empty() { vec![None] } else { kinds.iter().map(Some).collect() };
        for kind in wanted {
            let mut command = Command::new(program);
            command.args(["--json", "--health", "--attributes"]);
            if let Some(kind) = kind {
                command.arg(format!("--device={kind}"));
            }
            let output = command.arg(drive).output().or_else(|error| {
                fail(OcfCode::NotInstalled, format!("{program} cannot be run: {error}"))
            })?;
            worst = worst.max(evaluate_report(drive, &output.stdout, limits)?);
        }
    }
    Ok(worst)
}

/// The relevant fields of the output of `smartctl --json`.
#[derive(Debug, Deserialize)]
struct Report {
    smart_status: Option<Status>,
    temperature: Option<Temperature>,
}

#[derive(Debug, Deserialize)]
struct Status {
    passed: bool,
}

#[derive(Debug, Deserialize)]
struct Temperature {
    current: i64,
}

fn evaluate_report(drive: &str, output: &[u8], limits: (i64, i64, i64)) -> Result<Colour, Failure> {
    let report: Report = with_context(serde_json::from_slice(output), || {
        format!("smartctl gave no JSON for {drive} (version 7 or later is needed)")
    })?;
    let Some(status) = report.smart_status else {
        return fail(OcfCode::UnknownError, format!("{drive} does not report its SMART status"));
    };
    let (lowest, highest, near) = limits;
    Ok(match report.temperature.map(|temperature| temperature.current) {
        _ if !status.passed => Colour::Red,
        Some(degrees) if degrees < lowest || degrees > highest => Colour::Red,
        Some(degrees) if degrees < lowest + near || degrees > highest - near => Colour::Yellow,
        Some(_) | None => Colour::Green,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drive_is_judged_by_its_status_and_temperature() {
        let evaluate_report =
            |text: &str| super::evaluate_report("/dev/sda", text.as_bytes(), (0, 60, 5));
        let of = |passed: bool, degrees: i64| {
            evaluate_report(&format!(
                "{{\"smart_status\":{{\"passed\":{passed}}},\"temperature\":{{\"current\":{degrees}}}}}"
            ))
        };
        assert_eq!(of(true, 30), Ok(Colour::Green));
        assert_eq!(of(true, 56), Ok(Colour::Yellow));
        assert_eq!(of(true, 61), Ok(Colour::Red));
        assert_eq!(of(false, 30), Ok(Colour::Red));
        assert_eq!(evaluate_report("{\"smart_status\":{\"passed\":true}}"), Ok(Colour::Green));
        assert!(evaluate_report("{}").unwrap_err().reason.contains("/dev/sda does not report"));
        assert!(evaluate_report("usage: smartctl").is_err());
    }
}

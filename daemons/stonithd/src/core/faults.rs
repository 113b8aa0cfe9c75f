//! Validates the parameters of a fence device. The fencer ignores invalid values, so it would not
//! behave as the administrator intended.

use std::collections::BTreeMap;

use super::device::{is_off, map_entries, parse_duration_ms, parse_entry};

/// Returns an error message for each invalid parameter of a device.
pub fn faults(parameters: &BTreeMap<String, String>) -> Vec<String> {
    let given = parameters.iter().filter(|(_, value)| !value.is_empty());
    let fault = |(name, value): (&String, &String)| {
        let expected_format = expected_format(name, value)?;
        Some(format!("{name}={value} is ignored: it must be {expected_format}"))
    };
    given.filter_map(fault).collect()
}

/// Returns a description of the expected format if `value` is invalid for the parameter `name`.
fn expected_format(name: &str, value: &str) -> Option<&'static str> {
    if name == "action" {
        let is_known = is_off(value) || value == "reboot";
        return (!is_known).then_some("off or reboot; pcmk_reboot_action renames an action");
    }
    let name = name.strip_prefix("pcmk_")?;
    let (is_good, expected_format) = match name {
        "host_check" => (
            ["static-list", "dynamic-list", "status", "none"].contains(&value),
            "static-list, dynamic-list, status or none",
        ),
        "host_map" => (is_map(value, |_| true), "like 'NODE:PLUG;NODE:PLUG'"),
        "delay_base" => (
            parse_duration_ms(value).is_some()
                || is_map(value, |time| parse_duration_ms(time).is_some()),
            "a time like 5s, or like 'NODE:5s;NODE:0s'",
        ),
        "action_limit" => (value.trim().parse::<i64>().is_ok(), "a number"),
        _ if name.ends_with("_retries") => (value.trim().parse::<u32>().is_ok(), "a number"),
        _ if name == "delay_max" || name.ends_with("_timeout") => {
            (parse_duration_ms(value).is_some(), "a time like 60s")
        }
        _ => return None,
    };
    (!is_good).then_some(expected_format)
}

/// Returns `true` if every entry of a map has a name and a valid value. Commas do not separate
/// entries, because a node can have several plugs.
fn is_map(text: &str, is_good: impl Fn(&str) -> bool) -> bool {
    let swallows = |value: &str| value.split(',').skip(1).any(|more| more.contains([':', '=']));
    map_entries(text).iter().filter(|entry| !entry.is_empty()).all(|entry| {
        parse_entry(entry).is_some_and(|(_, value)| is_good(&value) && !swallows(&value))
    })
}

#[cfg(test)]
mod tests {
    use super::faults;

    #[test]
    fn an_invalid_parameter_is_reported_with_its_expected_format() {
        for (name, good, bad) in [
            ("pcmk_host_check", &["none", "static-list"][..], &["static", "None"][..]),
            (
                "pcmk_host_map",
                &["ser1:1;ser2:2,3", "ser1=one ser2=two;", r"ser1:my\ machine"],
                &["ser1:", "ser1", "ser1:one,ser2:two", "ser1=one,ser2=two"],
            ),
            ("pcmk_delay_base", &["5", "5s", "ser1:5s;ser2:0"], &["soon", "ser1:soon"]),
            ("pcmk_delay_max", &["1m"], &["long"]),
            ("pcmk_reboot_timeout", &["90"], &["-5"]),
            ("pcmk_off_retries", &["4"], &["often"]),
            ("pcmk_action_limit", &["-1"], &["many"]),
            ("pcmk_host_list", &["ser1;ser2"], &[]),
            ("action", &["off", "reboot"], &["on"]),
            ("ip", &["anything"], &[]),
        ] {
            let count = |value: &str| faults(&[(name.to_owned(), value.to_owned())].into()).len();
            assert!(good.iter().all(|value| count(value) == 0), "{name}: {good:?}");
            assert!(bad.iter().all(|value| count(value) == 1), "{name}: {bad:?}");
        }
    }
}

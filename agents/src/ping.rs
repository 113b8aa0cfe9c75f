//! The `ping` agent, which counts the reachable hosts and stores the resulting score in a node
//! attribute.

use std::process::{Child, Command, Stdio};

use model::OcfCode;

use crate::call::{Call, Failure, fail, note, with_context};
use crate::state::State;

/// Runs an action of `ocf:pacemaker:ping`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let own = State::of(call, "pidfile", "/run/ping", "");
    // Pacemaker's own ping agent may have started this resource. For an anonymous clone, that agent
    // names the state file after the node attribute that it sets.
    let inherited = State::at(format!("/run/ping-{}", attribute(call)));
    let is_inherited = call.parameter("pidfile").is_none()
        && !own.exists()
        && inherited.exists()
        && call.parameter("CRM_meta_clone").is_some()
        && !call.is_true("CRM_meta_globally_unique");
    let state = if is_inherited { inherited } else { own };
    match call.action.as_str() {
        "start" => {
            state.check()?;
            let hosts = hosts(call)?;
            state.write("")?;
            measure(call, &hosts)
        }
        "stop" => {
            state.remove()?;
            call.remove_attribute(attribute(call))?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => measure(call, &hosts(call)?),
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            hosts(call)?;
            timing(call)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn attribute(call: &Call) -> &str {
    call.parameter("name").unwrap_or("pingd")
}

fn hosts(call: &Call) -> Result<Vec<&str>, Failure> {
    let hosts: Vec<&str> =
        call.parameter("host_list").unwrap_or_default().split_whitespace().collect();
    if hosts.is_empty() {
        return fail(
            OcfCode::NotConfigured,
            "parameter host_list is empty; list the hosts to ping",
        );
    }
    // `ping` would interpret a host that starts with `-` as an option.
    match hosts.iter().find(|host| host.starts_with('-')) {
        Some(host) => fail(OcfCode::NotConfigured, format!("`{host}` in host_list is not a host")),
        None => Ok(hosts),
    }
}

/// Returns the number of attempts and the timeout of each attempt in seconds.
fn timing(call: &Call) -> Result<(u64, u64), Failure> {
    Ok((call.number("attempts", 3)?.max(1), call.number("timeout", 2)?.max(1)))
}

fn measure(call: &Call, hosts: &[&str]) -> Result<OcfCode, Failure> {
    let (attempts, timeout) = timing(call)?;
    let multiplier = call.number("multiplier", 1)?;
    // Ping all hosts in parallel, because each unreachable host takes the full timeout.
    let mut running: Vec<(&str, Child)> = Vec::new();
    for host in hosts {
        let child = Command::new("ping")
            .args(["-n", "-q", "-c", &attempts.to_string(), "-W", &timeout.to_string()])
            .args(call.parameter("options").unwrap_or_default().split_whitespace())
            .arg(host)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        running.push((host, with_context(child, || "ping cannot be run".to_owned())?));
    }
    let mut answering: u64 = 0;
    for (host, mut child) in running {
        let status = with_context(child.wait(), || format!("ping {host}"))?;
        if status.success() {
            answering += 1;
        } else {
            note(&format!("{host} does not answer"));
        }
    }
    let score = answering.saturating_mul(multiplier);
    let dampen = call.parameter("dampen").unwrap_or("5s");
    call.set_attribute(attribute(call), &score.to_string(), Some(dampen))?;
    match call.parameter("failure_score") {
        Some(_) if score < call.number("failure_score", 0)? => fail(
            OcfCode::UnknownError,
            format!("{answering} of {} hosts answer, which is below failure_score", hosts.len()),
        ),
        _ => Ok(OcfCode::Ok),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn hosts_must_be_named() {
        for list in ["", "  ", "-f"] {
            let failure = act(&call("ping", "validate-all", &[("host_list", list)])).unwrap_err();
            assert_eq!(failure.code, OcfCode::NotConfigured, "{list:?}");
        }
    }

    #[test]
    fn monitor_reports_not_running_before_the_first_start() {
        let parameters = [("pidfile", "/no/such/pidfile"), ("host_list", "127.0.0.1")];
        assert_eq!(act(&call("ping", "monitor", &parameters)), Ok(OcfCode::NotRunning));
    }
}

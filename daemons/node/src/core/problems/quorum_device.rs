//! The problems of this node's connection to the quorum device.

use model::quorum_device::{DeviceFailure, DeviceStatus, ServerError};
use status::problem::{Problem, ProblemKind, Remedy, Text};
use status::text;

use super::wording::node_warning;
use crate::core::state::Condition;

/// The time for which a failure must last before a problem is shown, in milliseconds. After a short
/// interruption, the node reconnects within this time.
const FAILURE_DELAY_MS: u64 = 2_000;

pub(super) fn device_conditions(me: &str, device: &DeviceStatus) -> Vec<Condition> {
    let failure = device.failure.iter().map(|failure| Condition {
        problem: failure_problem(me, device, failure),
        delay_ms: FAILURE_DELAY_MS,
    });
    failure.chain(heuristics_problem(me, device).map(Condition::from)).collect()
}

fn failure_problem(me: &str, device: &DeviceStatus, failure: &DeviceFailure) -> Problem {
    use ProblemKind::{
        QuorumDeviceCertificate, QuorumDeviceError, QuorumDeviceSetting, QuorumDeviceUnreachable,
    };
    let (host, port) = (&device.host, device.port);
    let update = |advice: &str, setting: &str| {
        Remedy::run(advice, ["pcs", "quorum", "device", "update", "model", setting])
    };
    let renew = |advice: &str| update(advice, &format!("host={host}"));
    let server_log = || Remedy::manual(format!("Check the log of corosync-qnetd on {host}"));
    let (kind, remedy) = match failure {
        DeviceFailure::Misconfigured { .. } => {
            (QuorumDeviceSetting, Remedy::manual("Correct it with 'pcs quorum device update'"))
        }
        DeviceFailure::Unresolved { .. } => (
            QuorumDeviceUnreachable,
            Remedy::manual(format!("Check the name server, or add {host} to /etc/hosts")),
        ),
        DeviceFailure::Refused => (
            QuorumDeviceUnreachable,
            Remedy::manual(format!("Start corosync-qnetd on {host}, and open TCP port {port}")),
        ),
        DeviceFailure::Unreachable { .. } | DeviceFailure::Silent => (
            QuorumDeviceUnreachable,
            Remedy::manual(format!(
                "Check that corosync-qnetd runs on {host}, and that TCP port {port} is reachable"
            )),
        ),
        DeviceFailure::Closed => (QuorumDeviceUnreachable, server_log()),
        DeviceFailure::NoCredentials { .. } | DeviceFailure::ServerCertificate { .. } => {
            (QuorumDeviceCertificate, renew("Create new certificates"))
        }
        DeviceFailure::ClientCertificate { .. } => (
            QuorumDeviceCertificate,
            renew(&format!("Check the clock of {host}, or create new certificates")),
        ),
        DeviceFailure::TlsRequiredByServer => (QuorumDeviceSetting, update("Use TLS", "tls=on")),
        DeviceFailure::TlsNotOffered => (
            QuorumDeviceSetting,
            Remedy::manual(format!("Start corosync-qnetd on {host} without '-s off'")),
        ),
        DeviceFailure::Malformed { .. } | DeviceFailure::Tls { .. } => (
            QuorumDeviceError,
            Remedy::manual(format!("Check that port {port} of {host} belongs to corosync-qnetd")),
        ),
        DeviceFailure::Unsupported { .. } => {
            (QuorumDeviceSetting, Remedy::manual(format!("Upgrade corosync-qnetd on {host}")))
        }
        DeviceFailure::Server { code } => match *code {
            ServerError::UNKNOWN_ALGORITHM => {
                (QuorumDeviceSetting, update("Use another algorithm", "algorithm=ffsplit"))
            }
            ServerError::HEARTBEAT_OUT_OF_RANGE => (
                QuorumDeviceSetting,
                Remedy::manual(format!(
                    "Let corosync-qnetd on {host} accept an interval of {} ms, or set another with \
                     'pcs quorum device update timeout=MS'",
                    device.heartbeat_ms
                )),
            ),
            ServerError::TIE_BREAKER_DIFFERS
            | ServerError::ALGORITHM_DIFFERS
            | ServerError::DUPLICATE_NODE => (
                QuorumDeviceSetting,
                Remedy::manual(format!(
                    "Check that all nodes have the same corosync.conf, and that no other cluster of \
                     this name uses the device: run 'pcs qdevice status net' on {host}"
                )),
            ),
            ServerError::BAD_CONFIGURED_NODES | ServerError::BAD_MEMBERS => (
                QuorumDeviceSetting,
                Remedy::manual("Check that the nodelist of corosync.conf has this node"),
            ),
            _ => (QuorumDeviceError, server_log()),
        },
    };
    let name = if host.is_empty() { String::new() } else { format!(" {}", device.address()) };
    node_warning(
        kind,
        me,
        text!(
            "the quorum device{name} gives no vote: {failure}",
            name = Text::quote(name),
            failure = Text::quote(failure)
        ),
    )
    .with_remedy(remedy)
}

fn heuristics_problem(me: &str, device: &DeviceStatus) -> Option<Problem> {
    let failed = &device.heuristics.failed;
    (!failed.is_empty()).then(|| {
        let message = text!(
            "the heuristics fail, so the quorum device prefers the other side in a split: {failed}",
            failed = Text::list(failed.iter().map(Text::quote))
        );
        let advice = "Run the commands by hand on that node. To see them";
        node_warning(ProblemKind::HeuristicsFailed, me, message)
            .with_remedy(Remedy::run(advice, ["pcs", "quorum", "config"]))
    })
}

#[cfg(test)]
mod tests {
    use model::quorum_device::{FailedHeuristic, HeuristicFailure};

    use super::*;

    #[test]
    fn a_failure_and_failing_heuristics_are_separate_problems() {
        let mut device = DeviceStatus { host: "q".into(), port: 5403, ..DeviceStatus::default() };
        assert!(device_conditions("n1", &device).is_empty());
        device.failure = Some(DeviceFailure::Server { code: ServerError::DUPLICATE_NODE });
        let cause = HeuristicFailure::Exited { code: 1 };
        device.heuristics.failed.push(FailedHeuristic { name: "ping".into(), cause });
        let all = device_conditions("n1", &device);
        assert_eq!(
            all[0].problem.message,
            "the quorum device q:5403 gives no vote: another node with the same cluster name and \
             node ID is already connected (error 17)"
        );
        assert_eq!(all[1].problem.kind, ProblemKind::HeuristicsFailed);
        assert!(all[1].problem.message.ends_with("exec_ping exited with status 1"));
    }
}

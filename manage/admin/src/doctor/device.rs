//! Checks the settings and certificates of the quorum device, and whether a cluster needs one.
//!
//! The node daemons themselves report a device that is unreachable.

use model::quorum_device::{
    DeviceAlgorithm, DeviceConnection, DeviceStatus, DeviceTls, DeviceVote,
};
use pcs::cluster::protocol::DeviceCertificate;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;
use crate::qnetd::OutdatedServer;

/// The time before its expiry from which a certificate is reported.
const EXPIRY_NOTICE_SECS: i64 = 60 * 86_400;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let Some(device) = &facts.info.membership.device else { return Vec::from_iter(advice(facts)) };
    let single = [
        denial(facts, device),
        outdated(device),
        without_tls(device),
        odd_split(facts, device),
        on_node(facts, device),
    ];
    // A finding hides the daemons' problems of its kind, but these are about other faults.
    let reported = facts.current.iter().filter(|one| {
        matches!(one.kind, ProblemKind::QuorumDeviceSetting | ProblemKind::QuorumDeviceError)
    });
    let found = single.into_iter().flatten().chain(certificates(facts, device));
    reported.cloned().chain(found).collect()
}

fn setting(message: Text, remedy: Remedy) -> Problem {
    let kind = ProblemKind::QuorumDeviceSetting;
    Problem::new(kind, Severity::Warning, Subject::Cluster, message).with_remedy(remedy)
}

fn update(advice: &str, option: &str) -> Remedy {
    Remedy::run(advice, ["pcs", "quorum", "device", "update", "model", option])
}

/// Advises a third vote for an even number of nodes.
fn advice(facts: &Facts) -> Option<Problem> {
    let group = &facts.info.membership;
    let count = group.nodes.len();
    // The sbd check has stronger advice for a pair with watchdogs alone.
    let has_watchdogs_alone =
        facts.reports().any(|(_, host)| host.facts.sbd.as_ref().is_some_and(|sbd| !sbd.has_disks));
    let votes: u32 = group.nodes.iter().map(|node| node.votes).sum();
    if count == 0 || !votes.is_multiple_of(2) || (count == 2 && has_watchdogs_alone) {
        return None;
    }
    let message = match (group.quorum.two_node, group.quorum.auto_tie_breaker) {
        (_, true) => {
            "if the half of the nodes with the tie breaker is lost, the other half has no quorum"
        }
        (true, false) => {
            "if the connection between the two nodes fails, both have quorum, and only fencing \
             decides"
        }
        (false, false) => "if half of the nodes are lost or cut off, the other half has no quorum",
    };
    let remedy = "Add a vote at a third location: pcs quorum device add model net host=HOST \
                  algorithm=ffsplit, or pcs cluster node add HOST --arbitrator";
    let problem = Problem::new(ProblemKind::EvenVotes, Severity::Notice, Subject::Cluster, message);
    Some(problem.with_remedy(Remedy::manual(remedy)))
}

fn denial(facts: &Facts, device: &DeviceStatus) -> Option<Problem> {
    (device.vote == Some(DeviceVote::Denied)).then(|| {
        let message = text!(
            "the quorum device at {address} is connected, but does not vote for this partition",
            address = Text::quote(device.address())
        );
        let cluster = &facts.info.cluster_name;
        let advice =
            format!("On its host, see which nodes it votes for: pcs qdevice status net {cluster}");
        Problem::new(ProblemKind::QuorumDeviceError, Severity::Warning, Subject::Cluster, message)
            .with_remedy(Remedy::manual(advice))
    })
}

fn outdated(device: &DeviceStatus) -> Option<Problem> {
    device.outdated.then(|| {
        let message = text!(
            "the quorum device at {address}: {fault}",
            address = Text::quote(device.address()),
            fault = Text::quote(OutdatedServer)
        );
        setting(message, Remedy::manual(format!("Upgrade corosync-qnetd on {}", device.host)))
    })
}

fn without_tls(device: &DeviceStatus) -> Option<Problem> {
    let message = text!(
        "the connection to the quorum device at {address} has no TLS, so its votes can be forged",
        address = Text::quote(device.address())
    );
    if device.tls == DeviceTls::Off {
        return Some(setting(message, update("Switch it on", "tls=required")));
    }
    let remedy = "Remove '-s off' from COROSYNC_QNETD_OPTIONS on its host, and restart it";
    (device.connection == DeviceConnection::Connected && !device.tls_active)
        .then(|| setting(message, Remedy::manual(remedy)))
}

fn odd_split(facts: &Facts, device: &DeviceStatus) -> Option<Problem> {
    let count = facts.info.membership.nodes.len();
    (device.algorithm == DeviceAlgorithm::FiftyFifty && !count.is_multiple_of(2)).then(|| {
        let message = text!(
            "with {count} nodes, a quorum device with ffsplit has no effect, because there are no \
             equal halves",
            count
        );
        let remedy = update(
            "Use the last-man-standing algorithm, which keeps quorum for the last surviving nodes",
            "algorithm=lms",
        );
        Problem { severity: Severity::Notice, ..setting(message, remedy) }
    })
}

/// Finds a device that runs on one of the cluster's own nodes.
fn on_node(facts: &Facts, device: &DeviceStatus) -> Option<Problem> {
    let address = facts.device_address;
    let has_address = |name: &str| {
        let hosts = facts.reports().filter(|(host, _)| *host == name);
        hosts.flat_map(|(_, host)| &host.facts.addresses).any(|own| Some(own.ip) == address)
    };
    let node = facts.info.membership.nodes.iter().find(|node| {
        node.name.eq_ignore_ascii_case(&device.host)
            || node.links.iter().any(|link| link.address == device.host)
            || has_address(&node.name)
    })?;
    let message = text!(
        "the quorum device runs on the node {name}, so the loss of {name} also removes the \
         device's vote",
        name = Text::node(&node.name)
    );
    let remedy = "Set up the device on a host outside the cluster, then: pcs quorum device update \
                  model host=HOST";
    Some(setting(message, Remedy::manual(remedy)))
}

fn certificates(facts: &Facts, device: &DeviceStatus) -> Vec<Problem> {
    // A server that offers no TLS needs no certificate either.
    let is_plain = device.connection == DeviceConnection::Connected && !device.tls_active;
    if device.tls == DeviceTls::Off || is_plain {
        return Vec::new();
    }
    let (cluster, now) = (&facts.info.cluster_name, facts.now.secs());
    let fault = |certificate: &DeviceCertificate| match certificate {
        DeviceCertificate::Unusable { reason } => {
            Some(text!("is not usable: {reason}", reason = Text::quote(reason)))
        }
        DeviceCertificate::Present { cluster_name, .. }
            if !cluster_name.eq_ignore_ascii_case(cluster) =>
        {
            Some(text!(
                "is for the cluster '{cluster_name}'",
                cluster_name = Text::quote(cluster_name)
            ))
        }
        DeviceCertificate::Present { expires, .. } => {
            let expires = expires.filter(|at| at.secs() - now < EXPIRY_NOTICE_SECS)?;
            let verb = if expires.secs() < now { "expired" } else { "expires" };
            Some(text!("{verb} on {time}", verb, time = Text::time(expires.secs())))
        }
    };
    let renew = update("Get a new one", &format!("host={}", device.host));
    let faults = facts
        .reports()
        .filter_map(|(name, host)| Some((name, fault(host.facts.device_certificate.as_ref()?)?)));
    faults
        .map(|(name, fault)| {
            let message = text!(
                "the certificate of {name} for the quorum device {fault}",
                name = Text::node(name),
                fault
            );
            let (kind, subject) =
                (ProblemKind::QuorumDeviceCertificate, Subject::Node(name.into()));
            Problem::new(kind, Severity::Warning, subject, message).with_remedy(renew.clone())
        })
        .collect()
}

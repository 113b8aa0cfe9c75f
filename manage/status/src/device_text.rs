//! The texts about the quorum device: its summary, and the output of `corosync-qdevice-tool`.
//!
//! Scripts parse the tool's output, so whitespace matters. The format matches corosync-qdevice 3.0.3.

use model::WallTime;
use model::group::GroupStatus;
use model::quorum_device::{
    DeviceAlgorithm, DeviceConnection, DeviceStatus, DeviceTieBreaker, DeviceTls, DeviceVote,
    HeuristicsMode, HeuristicsResult,
};

/// Returns a few words for the device's vote as this node sees it.
pub fn state(device: &DeviceStatus) -> &'static str {
    match (device.vote, device.connection) {
        (Some(DeviceVote::Granted), _) => "votes for this partition",
        (Some(DeviceVote::Denied), _) => "does not vote for this partition",
        (_, DeviceConnection::Failed) => "not connected",
        (_, DeviceConnection::Connecting) => "connecting",
        (_, DeviceConnection::Connected) => "has not responded yet",
    }
}

/// Returns the algorithm, the votes and the protection of the connection.
pub fn settings(device: &DeviceStatus) -> String {
    let votes = if device.votes == 1 { "vote" } else { "votes" };
    let tls = match (device.connection, device.tls_active) {
        (DeviceConnection::Connected, true) => ", TLS",
        (DeviceConnection::Connected, false) => ", no TLS",
        _ => "",
    };
    format!("{}, {} {votes}{tls}", device.algorithm.as_str(), device.votes)
}

/// Returns the result of the heuristics with the failed commands, or `None` if they are off.
pub fn heuristics(device: &DeviceStatus) -> Option<String> {
    let heuristics = &device.heuristics;
    let failed: Vec<String> = heuristics.failed.iter().map(ToString::to_string).collect();
    (heuristics.mode != HeuristicsMode::Off).then(|| match heuristics.result {
        None => "have not run yet".to_owned(),
        Some(HeuristicsResult::Pass) => "pass".to_owned(),
        Some(HeuristicsResult::Fail) => format!("fail: {}", failed.join("; ")),
    })
}

/// Returns the lines of the section `Quorum Device` of `pcs status`.
pub fn summary(device: &DeviceStatus) -> Vec<String> {
    let cause = device.failure.as_ref().map(|failure| format!(": {failure}")).unwrap_or_default();
    let mut lines =
        vec![format!("  * {} ({}): {}{cause}", device.address(), settings(device), state(device))];
    lines.extend(heuristics(device).map(|result| format!("  * Heuristics {result}")));
    lines
}

/// Returns the output of `corosync-qdevice-tool -s`, or with `verbose` that of `-s -v`.
pub fn tool_status(group: &GroupStatus, device: &DeviceStatus, verbose: bool) -> String {
    let mut out = Lines { text: String::new(), verbose };
    general_section(&mut out, group, device);
    out.always("");
    net_section(&mut out, group, device);
    out.text
}

struct Lines {
    text: String,
    verbose: bool,
}

impl Lines {
    fn always(&mut self, line: impl AsRef<str>) {
        self.text.push_str(line.as_ref());
        self.text.push('\n');
    }

    fn detail(&mut self, line: impl AsRef<str>) {
        if self.verbose {
            self.always(line);
        }
    }
}

fn general_section(out: &mut Lines, group: &GroupStatus, device: &DeviceStatus) {
    out.always("Qdevice information\n-------------------\nModel:\t\t\tNet");
    out.always(format!("Node ID:\t\t{}", group.local));
    out.detail(format!("HB interval:\t\t{}ms", device.timeout_ms));
    out.detail(format!("Sync HB interval:\t{}ms", device.sync_timeout_ms));
    out.always("Configured node list:");
    for (index, node) in group.nodes.iter().enumerate() {
        out.always(format!("    {index}\tNode ID = {}", node.id));
    }
    let mode = match device.heuristics.mode {
        HeuristicsMode::Off => "Disabled",
        HeuristicsMode::Sync => "Enabled only on sync",
        HeuristicsMode::On => "Enabled",
    };
    out.detail(format!("Heuristics:\t\t{mode}"));
    out.detail(format!("Ring ID:\t\t{}", crate::corosync_text::ring_id(group)));
    let members: Vec<String> = group.members().map(|node| node.id.to_string()).collect();
    out.always(format!("Membership node list:\t{}", members.join(", ")));
    out.detail(format!("Quorate:\t\t{}", if group.quorum.quorate { "Yes" } else { "No" }));
    out.detail("Quorum node list:");
    for (index, node) in group.nodes.iter().filter(|one| one.member || one.joins > 0).enumerate() {
        let state = if node.member { "member" } else { "dead" };
        out.detail(format!("    {index}\tNode ID = {}, State = {state}", node.id));
    }
    out.detail(format!("Expected votes:\t\t{}", group.quorum.expected));
    let last_answer = device.last_answer.map(|at| time(at) + cast_vote(device));
    out.detail(format!("Last poll call:\t\t{}", last_answer.as_deref().unwrap_or("Never")));
}

fn net_section(out: &mut Lines, group: &GroupStatus, device: &DeviceStatus) {
    out.always("Qdevice-net information\n----------------------");
    out.always(format!("Cluster name:\t\t{}", group.cluster_name));
    out.always(format!("QNetd host:\t\t{}:{}", device.host, device.port));
    out.detail(format!("Connect timeout:\t{}ms", device.connect_timeout_ms));
    out.detail(format!("HB interval:\t\t{}ms", device.heartbeat_ms));
    out.detail(match device.tls {
        DeviceTls::Off => "TLS:\t\t\tUnsupported",
        DeviceTls::On => "TLS:\t\t\tSupported",
        DeviceTls::Required => "TLS:\t\t\tRequired",
    });
    out.always(match device.algorithm {
        DeviceAlgorithm::FiftyFifty => "Algorithm:\t\tFifty-Fifty split",
        DeviceAlgorithm::LastManStanding => "Algorithm:\t\tLMS",
        DeviceAlgorithm::TwoNodeLastManStanding => "Algorithm:\t\t2 Node LMS",
    });
    out.always(match device.tie_breaker {
        DeviceTieBreaker::Lowest => "Tie-breaker:\t\tNode with lowest node ID".to_owned(),
        DeviceTieBreaker::Highest => "Tie-breaker:\t\tNode with highest node ID".to_owned(),
        DeviceTieBreaker::Node(id) => format!("Tie-breaker:\t\tNode with node ID {id}"),
    });
    let keeps_active = if device.keep_active_partition { "Enabled" } else { "Disabled" };
    out.detail(format!("KAP Tie-breaker:\t{keeps_active}"));
    let has_answer = matches!(device.vote, Some(DeviceVote::Granted | DeviceVote::Denied));
    let polls = if has_answer { "Yes" } else { "No" };
    out.detail(format!("Poll timer running:\t{polls}{}", cast_vote(device)));
    out.always(match device.connection {
        DeviceConnection::Connecting => "State:\t\t\tWaiting for connection",
        DeviceConnection::Connected => "State:\t\t\tConnected",
        DeviceConnection::Failed => "State:\t\t\tConnect failed",
    });
    if let Some(failure) = &device.failure {
        out.always(format!("Cause:\t\t\t{failure}"));
    }
    heuristics_lines(out, device);
    if device.connection == DeviceConnection::Connected {
        out.detail(match (device.tls_active, device.client_certificate_sent) {
            (true, true) => "TLS active:\t\tYes (client certificate sent)",
            (true, false) => "TLS active:\t\tYes",
            (false, _) => "TLS active:\t\tNo",
        });
        let times = [
            ("Connected since", device.connected_since),
            ("Echo reply received", device.last_answer),
        ];
        for (label, at) in times.into_iter().filter_map(|(label, at)| Some((label, at?))) {
            out.detail(format!("{label}:\t{}", time(at)));
        }
    }
}

fn heuristics_lines(out: &mut Lines, device: &DeviceStatus) {
    let heuristics = &device.heuristics;
    if heuristics.mode == HeuristicsMode::Off {
        return;
    }
    let word = |result| match result {
        None => "Undefined",
        Some(HeuristicsResult::Pass) => "Pass",
        Some(HeuristicsResult::Fail) => "Fail",
    };
    let mut line = format!("Heuristics result:\t{}", word(heuristics.result));
    if out.verbose {
        let [regular, membership, connect] =
            [heuristics.regular, heuristics.membership, heuristics.connect].map(word);
        line += &format!(" (regular: {regular}, membership: {membership}, connect: {connect})");
    }
    out.always(line);
    for failed in &heuristics.failed {
        out.always(format!("Failed heuristic:\t{failed}"));
    }
}

fn cast_vote(device: &DeviceStatus) -> &'static str {
    if device.vote == Some(DeviceVote::Granted) { " (cast vote)" } else { "" }
}

fn time(at: WallTime) -> String {
    crate::clock::local(at.0).replace(' ', "T")
}

#[cfg(test)]
mod tests {
    use model::group::DeviceCount;
    use model::quorum_device::DeviceFailure;

    use super::*;
    use crate::corosync_text::{MemberStyle, quorum};

    /// Returns the state of the first node of a pair, which is alone.
    fn alone(vote: DeviceVote) -> (GroupStatus, DeviceStatus) {
        let node = |id: u32| {
            let node = serde_json::json!({"id": id, "name": format!("n{id}"), "votes": 1,
                "member": id == 1, "contact": "Local", "joins": 0, "links": []});
            serde_json::from_value(node).unwrap()
        };
        let is_reachable = vote != DeviceVote::Unreachable;
        let device = DeviceStatus {
            host: "q".to_owned(),
            port: 5403,
            votes: 1,
            vote: Some(vote),
            tls_active: is_reachable,
            connection: match is_reachable {
                true => DeviceConnection::Connected,
                false => DeviceConnection::Failed,
            },
            failure: (!is_reachable).then_some(DeviceFailure::Refused),
            ..DeviceStatus::default()
        };
        let mut group = GroupStatus {
            cluster_name: "c1".to_owned(),
            local: 1,
            nodes: vec![node(1), node(2)],
            device: Some(device.clone()),
            ..GroupStatus::default()
        };
        group.quorum.device = Some(DeviceCount { votes: 1, vote: Some(vote) });
        (group, device)
    }

    #[test]
    fn the_status_is_that_of_corosync_qdevice_tool() {
        let (group, device) = alone(DeviceVote::Granted);
        assert_eq!(
            tool_status(&group, &device, false),
            "Qdevice information\n-------------------\nModel:\t\t\tNet\nNode ID:\t\t1\n\
             Configured node list:\n    0\tNode ID = 1\n    1\tNode ID = 2\n\
             Membership node list:\t1\n\nQdevice-net information\n----------------------\n\
             Cluster name:\t\tc1\nQNetd host:\t\tq:5403\nAlgorithm:\t\tFifty-Fifty split\n\
             Tie-breaker:\t\tNode with lowest node ID\nState:\t\t\tConnected\n"
        );
    }

    #[test]
    fn corosync_quorumtool_has_a_column_and_a_row_for_the_device() {
        let text = |vote| quorum(&alone(vote).0, MemberStyle::default(), "");
        assert!(text(DeviceVote::Granted).ends_with(
            "Flags:            Qdevice \n\nMembership information\n----------------------\n\
             \x20   Nodeid      Votes    Qdevice Name\n\
             \x20        1          1    A,V,NMW n1 (local)\n\
             \x20        0          1            Qdevice\n"
        ));
        assert!(text(DeviceVote::Unreachable).ends_with(
            "         1          1  NA,NV,NMW n1 (local)\n\
             \x20        0          0            Qdevice (votes 1)\n"
        ));
    }

    #[test]
    fn the_summary_names_the_cause_of_a_failure() {
        let line = |vote| summary(&alone(vote).1).concat();
        assert_eq!(
            line(DeviceVote::Granted),
            "  * q:5403 (ffsplit, 1 vote, TLS): votes for this partition"
        );
        assert_eq!(
            line(DeviceVote::Unreachable),
            "  * q:5403 (ffsplit, 1 vote): not connected: it refuses the connection"
        );
    }
}

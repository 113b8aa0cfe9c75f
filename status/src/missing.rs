//! Warnings about absent nodes: when they left, whether they are reachable, and which resources
//! wait for their fencing.

use model::group::{ContactState, NodeStatus as Heard};
use pengine::status::Status;

use crate::fencings::{self, Outcome};
use crate::live::{LiveInfo, LiveNode};
use crate::summary_text::time;

/// The maximum number of resources that a warning names.
const NAMED_MAX: usize = 5;

/// The time by which a fencing may precede the moment at which the cluster notices that the node is
/// gone.
const NOTICED_SECS: i64 = 15;

/// Returns a warning for each configured node that is absent. Nodes with the same warning share a
/// line.
pub(crate) fn lines(info: &LiveInfo, status: &Status) -> Vec<String> {
    if info.membership.quorum.removed {
        // A node that was removed from the cluster sees all other nodes as lost.
        return Vec::new();
    }
    let mut warnings: Vec<(Vec<&str>, Vec<&str>, String)> = Vec::new();
    for node in info.nodes.iter().filter(|node| !node.member) {
        let text = match switched_off(node, info) {
            Some(text) => text,
            None => format!(
                "{}{}",
                describe_departure(node),
                describe_contact(node, info.membership.node(node.id))
            ),
        };
        let waiting = waiting(&node.name, status);
        match warnings.iter_mut().find(|(_, _, known)| *known == text) {
            Some((names, resources, _)) => {
                names.push(&node.name);
                resources.extend(waiting);
            }
            None => warnings.push((vec![&node.name], waiting, text)),
        }
    }
    let line = |(names, resources, text): (Vec<&str>, Vec<&str>, String)| {
        let way_out = match names.as_slice() {
            [name] if !resources.is_empty() && has_failed_fencing(name, info) => format!(
                "; if you have made sure that {name} is off, say so: 'pcs stonith confirm {name}'"
            ),
            _ => String::new(),
        };
        format!("{}: {text}{}{way_out}", names.join(", "), wait_for_fencing(&resources))
    };
    warnings.into_iter().map(line).collect()
}

fn describe_departure(node: &LiveNode) -> String {
    match node.away {
        Some(away) if away.orderly => format!("stopped since {}", time(away.since)),
        Some(away) => format!("lost since {}", time(away.since)),
        None => "not seen yet".to_owned(),
    }
}

/// Returns `true` if a fencing of the node has failed since the node left.
fn has_failed_fencing(name: &str, info: &LiveInfo) -> bool {
    let away = info.nodes.iter().find(|node| node.name == name).and_then(|node| node.away);
    let since = away.map_or(0, |away| away.since.saturating_sub(NOTICED_SECS));
    let failed = fencings::with_outcome(&info.fencings, Outcome::Failed);
    failed.iter().any(|one| one.target == name && one.began >= since)
}

/// Returns a message if the node's last fencing powered it off and the node has been silent since.
fn switched_off(node: &LiveNode, info: &LiveInfo) -> Option<String> {
    let done = info.fencings.iter().filter(|one| one.outcome == Outcome::Done);
    let last = done.filter(|one| one.target == node.name).max_by_key(|one| one.ended)?;
    let ended = last.ended?;
    let heard = info.membership.node(node.id).map(|heard| heard.contact);
    let is_silent = matches!(heard, None | Some(ContactState::Silent)) && node.pcsd != Some(true);
    let is_since = node.away.is_none_or(|away| away.since <= ended.saturating_add(NOTICED_SECS));
    (last.action == "off" && is_silent && is_since).then(|| {
        format!(
            "switched off by its fencing at {}; 'stonith_admin --unfence {}' switches it on",
            time(ended),
            node.name
        )
    })
}

/// Describes whether the node's packets arrive, and the likely cause.
fn describe_contact(node: &LiveNode, heard: Option<&Heard>) -> &'static str {
    let contact = heard.map_or(ContactState::Silent, |heard| heard.contact);
    let start = "; 'pcs cluster start' there brings it back";
    match (contact, node.pcsd) {
        _ if heard.is_some_and(|heard| heard.unreadable) => {
            "; its packets arrive and cannot be read, another warning says why"
        }
        (ContactState::Leaving, _) => "; it is leaving",
        (ContactState::OneWay, _) => "; its packets arrive, but ours do not reach it",
        (ContactState::Mutual | ContactState::Local, _) => "; it is heard, and about to come back",
        (ContactState::Silent, _) if node.away.is_some_and(|away| away.orderly) => start,
        (ContactState::Silent, Some(true)) => {
            "; its pcsd answers, but no packets of the cluster arrive: the cluster does not run \
             there, or a firewall drops them"
        }
        (ContactState::Silent, Some(false)) => {
            "; neither packets arrive nor does its pcsd answer: it is off, or the network is cut"
        }
        (ContactState::Silent, None) => "; no packets arrive",
    }
}

/// Returns the resources that may still run on a lost node and cannot start elsewhere until it is
/// fenced.
fn waiting<'a>(name: &str, status: &'a Status) -> Vec<&'a str> {
    let lost = status.nodes.iter().find(|node| node.name == name && node.unclean && !node.online);
    let running = lost.filter(|_| status.fencing).into_iter().flat_map(|node| &node.running);
    running.map(String::as_str).collect()
}

fn wait_for_fencing(resources: &[&str]) -> String {
    let (named, more) = resources.split_at(resources.len().min(NAMED_MAX));
    let more = match more.len() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    match resources {
        [] => String::new(),
        [_] => format!("; {} waits for its fencing", named.join(", ")),
        _ => format!("; {}{more} wait for the fencing", named.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use pengine::status::NodeStatus;

    use super::*;
    use crate::events::Departure;
    use crate::fencings::Fencing;

    fn node(id: u32, away: Option<Departure>, pcsd: Option<bool>) -> LiveNode {
        LiveNode { id, name: format!("n{id}"), away, pcsd, ..LiveNode::default() }
    }

    fn warnings(nodes: Vec<LiveNode>, status: &Status) -> Vec<String> {
        lines(&LiveInfo { nodes, ..LiveInfo::default() }, status)
    }

    #[test]
    fn who_is_away_has_a_time_and_what_can_be_seen() {
        let since = 1_000_000;
        let lost = Some(Departure { since, orderly: false });
        let left = Some(Departure { since, orderly: true });
        let here = LiveNode { member: true, ..node(1, None, None) };
        let nodes = vec![here, node(2, lost, Some(false)), node(3, lost, Some(false))];
        let time = time(since);
        let off =
            "neither packets arrive nor does its pcsd answer: it is off, or the network is cut";
        let status = Status::default();
        assert_eq!(warnings(nodes, &status), [format!("n2, n3: lost since {time}; {off}")]);
        let nodes = vec![node(2, lost, Some(true)), node(3, left, Some(true)), node(4, None, None)];
        let lines = warnings(nodes, &status);
        assert!(lines[0].contains("its pcsd answers, but no packets"), "{lines:?}");
        let start = "'pcs cluster start' there brings it back";
        assert_eq!(lines[1], format!("n3: stopped since {time}; {start}"));
        assert_eq!(lines[2], "n4: not seen yet; no packets arrive");
    }

    #[test]
    fn who_was_switched_off_needs_power_and_no_start() {
        let fencing = |action: &str| Fencing {
            target: "n2".to_owned(),
            action: action.to_owned(),
            outcome: Outcome::Done,
            ended: Some(1_000),
            ..Fencing::default()
        };
        let warnings = |action: &str, since, pcsd| {
            let away = Some(Departure { since, orderly: true });
            let info = LiveInfo {
                nodes: vec![node(2, away, pcsd)],
                fencings: vec![fencing(action)],
                ..LiveInfo::default()
            };
            lines(&info, &Status::default()).remove(0)
        };
        let off = format!(
            "n2: switched off by its fencing at {}; 'stonith_admin --unfence n2' switches it on",
            time(1_000)
        );
        assert_eq!(warnings("off", 1_002, None), off);
        for other in [
            warnings("reboot", 1_002, None),
            warnings("off", 9_000, None),
            warnings("off", 1_002, Some(true)),
        ] {
            assert!(other.ends_with("'pcs cluster start' there brings it back"), "{other}");
        }
    }

    #[test]
    fn what_waits_for_a_fencing_is_named() {
        let running = |count: u32| (1..=count).map(|number| format!("r{number}")).collect();
        let status = |count| Status {
            fencing: true,
            nodes: vec![NodeStatus {
                name: "n2".to_owned(),
                unclean: true,
                running: running(count),
                ..NodeStatus::default()
            }],
            ..Status::default()
        };
        let warnings = |count| warnings(vec![node(2, None, None)], &status(count)).remove(0);
        assert!(warnings(1).ends_with("; r1 waits for its fencing"));
        assert!(warnings(7).ends_with("; r1, r2, r3, r4, r5 and 2 more wait for the fencing"));
        assert!(warnings(0).ends_with("no packets arrive"));
        let failed = Fencing {
            target: "n2".to_owned(),
            action: "reboot".to_owned(),
            outcome: Outcome::Failed,
            began: 1_000,
            ..Fencing::default()
        };
        let with_failure = |since| {
            let nodes = vec![node(2, Some(Departure { since, orderly: false }), None)];
            let info = LiveInfo { nodes, fencings: vec![failed.clone()], ..LiveInfo::default() };
            lines(&info, &status(1)).remove(0)
        };
        assert!(with_failure(1_002).ends_with("'pcs stonith confirm n2'"));
        assert!(with_failure(9_000).ends_with("; r1 waits for its fencing"), "that was earlier");
    }
}

//! Decides whether and how an operator can let a partition continue without its missing nodes.
//!
//! `pcs status`, the web page and the recovery commands all use these functions, so the status
//! never advises a command that would be refused.

use model::group::ContactState;
use model::quorum_device::{DeviceAlgorithm, DeviceVote};

use crate::fencings::{Fencing, NOTICE_DELAY_SECS, Outcome};
use crate::live::{LiveInfo, LiveNode, ObstacleKind, WayBack};
use crate::names::joined;
use crate::time::Time;

/// Evidence that a missing node runs the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignOfLife {
    Heartbeats,
    UnreadableHeartbeats,
    Pcsd,
    DeviceVote,
}

impl std::fmt::Display for SignOfLife {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Heartbeats => "its heartbeats arrive",
            Self::UnreadableHeartbeats => "its heartbeats arrive, although they cannot be read",
            Self::Pcsd => "its pcsd reports that the cluster runs there",
            Self::DeviceVote => "the quorum device votes for its partition",
        })
    }
}

impl LiveInfo {
    /// Returns `true` if this partition can store changes and start resources.
    pub fn can_act(&self) -> bool {
        self.quorate && self.dc.is_some() && self.dc_has_log
    }

    /// Returns `true` if booted nodes of another partition must wait for this one.
    ///
    /// A node that waits itself is not in service, although it can still name a DC that has just lost
    /// its majority. Two partitions would otherwise wait for each other.
    pub fn is_in_service(&self) -> bool {
        (self.can_act() && self.hold.is_none()) || self.serves_without_quorum
    }

    /// Returns the names of the configured nodes that are not members.
    pub fn missing_nodes(&self) -> Vec<String> {
        self.nodes.iter().filter(|node| !node.member).map(|node| node.name.clone()).collect()
    }

    /// Returns the names of the log's voters that are not members.
    pub fn missing_voters(&self) -> Vec<String> {
        let is_here = |name: &str| self.nodes.iter().any(|node| node.name == name && node.member);
        self.log.voters.iter().filter(|name| !is_here(name)).cloned().collect()
    }

    /// Returns `true` if more than half of the log's voters are members.
    pub fn has_most_voters(&self) -> bool {
        2 * self.missing_voters().len() < self.log.voters.len()
    }

    /// Returns the way in which this partition can continue, if it waits for missing nodes.
    pub fn way_back(&self) -> Option<WayBack> {
        let missing = self.missing_nodes();
        let is_outside = self.membership.quorum.removed || missing.contains(&self.local_node);
        if self.can_act() || is_outside {
            return None;
        }
        self.log.way_back.clone().or_else(|| self.way_of_older_daemon())
    }

    /// Derives the way for a daemon that does not send one. Such a daemon promotes only a voter.
    fn way_of_older_daemon(&self) -> Option<WayBack> {
        if !self.log.voters.contains(&self.local_node) || self.missing_nodes().is_empty() {
            return None;
        }
        match self.log.obstacle_kind {
            Some(ObstacleKind::Stopped) => None,
            Some(ObstacleKind::ConfigurationMissing) => Some(WayBack::Recover),
            _ if self.has_most_voters() => {
                (!self.membership.quorum.waiting_for.is_empty()).then_some(WayBack::Unblock)
            }
            _ if self.nodes.len() > 2 || self.log.voters.len() > 2 => Some(WayBack::Recover),
            _ if self.quorate => Some(WayBack::Fencing),
            _ => Some(WayBack::Unblock),
        }
    }

    /// Returns the latest fencing or confirmation that has succeeded for a node.
    pub fn last_fencing(&self, node: &str) -> Option<&Fencing> {
        self.fencings_of(node).max_by_key(|one| (one.ended, one.end_time))
    }

    /// Like [`Self::last_fencing`], without the records that a wrong clock has dated after `now`.
    pub fn last_fencing_until(&self, node: &str, now: Time) -> Option<&Fencing> {
        let past = self.fencings_of(node).filter(|one| one.ended <= Some(now.unix_secs()));
        past.max_by_key(|one| (one.ended, one.end_time))
    }

    /// Returns the newest failed fencing of an absent node, if it began after a device had last fenced
    /// that node in this absence. The node may have been restarted in between.
    pub fn failed_repetition(&self, name: &str) -> Option<&Fencing> {
        let node = self.nodes.iter().find(|node| node.name == name && !node.member)?;
        let proof = self.last_fencing(name).filter(|one| !one.is_confirmation())?;
        let ended = proof.ended?;
        if node.away.is_some_and(|away| away.since > ended.saturating_add(NOTICE_DELAY_SECS)) {
            return None;
        }
        self.fencings.iter().rfind(|one| {
            one.target == name
                && one.outcome == Outcome::Failed
                && one.action != "on"
                && (one.began, one.start_time) > (ended, proof.end_time)
        })
    }

    fn fencings_of(&self, node: &str) -> impl Iterator<Item = &Fencing> {
        self.fencings.iter().filter(move |one| {
            one.target == node && one.outcome == Outcome::Done && one.action != "on" && !one.refuted
        })
    }

    /// Returns the missing nodes that evidently run the cluster.
    pub fn living_nodes(&self, now: Time) -> Vec<(&str, SignOfLife)> {
        let missing = self.nodes.iter().filter(|node| !node.member);
        missing.filter_map(|node| Some((&*node.name, self.sign_of_life(node, now)?))).collect()
    }

    fn sign_of_life(&self, node: &LiveNode, now: Time) -> Option<SignOfLife> {
        let secs = |ms: u64| i64::try_from(ms / 1000).unwrap_or(i64::MAX);
        // Most signs outlast the node until a timeout. A fencing cancels them for that long. A later
        // sign comes from a new boot.
        let fencing = self.last_fencing_until(&node.name, now).filter(|one| !one.is_confirmation());
        let is_fenced_since =
            |time: i64| fencing.is_some_and(|one| one.ended.is_some_and(|ended| ended >= time));
        let ago = |secs: i64| now.unix_secs().saturating_sub(secs);
        let heard = self.membership.node(node.id);
        if let Some(heard) = heard
            && matches!(heard.contact, ContactState::Mutual | ContactState::OneWay)
            && !is_fenced_since(ago(secs(heard.silent_ms.unwrap_or(0)) + 1))
        {
            return Some(SignOfLife::Heartbeats);
        }
        if let Some(is_running) = node.runs_cluster {
            return is_running.then_some(SignOfLife::Pcsd);
        }
        if heard.is_some_and(|one| one.unreadable) && !is_fenced_since(ago(NOTICE_DELAY_SECS)) {
            return Some(SignOfLife::UnreadableHeartbeats);
        }
        let device = self.membership.device.as_ref()?;
        let lag = secs(device.timeout_ms) + secs(device.sync_timeout_ms) + NOTICE_DELAY_SECS;
        let since = ago(lag).max(device.connected_since.map_or(0, model::WallTime::secs));
        (self.is_outvoted(device.algorithm) && !is_fenced_since(since))
            .then_some(SignOfLife::DeviceVote)
    }

    /// Returns `true` if the quorum device denies its vote because another partition has it.
    fn is_outvoted(&self, algorithm: DeviceAlgorithm) -> bool {
        let vote = self.membership.quorum.device.and_then(|device| device.vote);
        // ffsplit denies its vote to fewer than half of the nodes, even if all others are off.
        let is_eligible = algorithm != DeviceAlgorithm::FiftyFifty
            || 2 * self.missing_nodes().len() <= self.nodes.len();
        !self.quorate && vote == Some(DeviceVote::Denied) && is_eligible
    }

    /// Returns the next step of an operator whose missing nodes do not return, as a clause.
    pub fn way_back_advice(&self) -> Option<String> {
        let way = self.way_back()?;
        let (missing, command) = match self.missing_nodes() {
            // The log can still wait for voters that were removed from corosync.conf.
            nodes if nodes.is_empty() => (self.missing_voters(), "unblock".to_owned()),
            nodes
                if matches!(way, WayBack::Fencing | WayBack::Unblock)
                    || (self.awaits_configuration() && 2 * nodes.len() < self.nodes.len()) =>
            {
                (nodes, "unblock".to_owned())
            }
            nodes => (nodes.clone(), format!("recover {}", nodes.join(" "))),
        };
        let condition = match missing.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
            [] => "if this persists".to_owned(),
            [one] => format!("if {one} is certainly off"),
            several => format!("if {} are certainly off", joined(several)),
        };
        let step = format!("{condition}, type 'pcs quorum {command}'");
        let note = self.note_on_stopped_nodes();
        Some(match way {
            // The cluster fences by itself, and reports a fencing that fails.
            WayBack::Fencing if self.quorate => return None,
            WayBack::Fencing | WayBack::Unblock | WayBack::Recover => format!("{step}{note}"),
            WayBack::Elsewhere { node } if self.awaits_configuration() => {
                format!("{step} on {node}")
            }
            WayBack::Elsewhere { node } => {
                format!("{node} has newer changes than this node: {step} on {node}{note}")
            }
            WayBack::SilentMember { node } if self.quorate => format!(
                "{node} cannot exchange messages with all members: if this persists, type 'pcs \
                 cluster stop --force' on {node}, although the other nodes may then lose quorum"
            ),
            WayBack::SilentMember { node } => format!(
                "{node} does not report the version of its configuration: if this persists, type \
                 'pcs cluster stop --force' on {node}"
            ),
            WayBack::NoCopy => "no node here has the configuration: if no other node returns, \
                                restore a backup with 'pcs config restore'"
                .to_owned(),
            WayBack::OnlyArbitrators => {
                "no node that can run resources is here: start one, and look at its status"
                    .to_owned()
            }
            WayBack::Other => return None,
        })
    }

    /// Qualifies "certainly off" for the missing nodes whose pcsd reports that the cluster does not
    /// run there. The recovery commands accept such a node unless it has left resources running.
    fn note_on_stopped_nodes(&self) -> String {
        let is_stopped = |node: &&LiveNode| !node.member && node.runs_cluster == Some(false);
        let names: Vec<&str> = self.nodes.iter().filter(is_stopped).map(|one| &*one.name).collect();
        if names.is_empty() || self.awaits_configuration() {
            return String::new();
        }
        format!(
            " (on {}, it is enough that the cluster stays stopped and no resource runs, but the \
             command switches each missing node off if a fence device can)",
            joined(&names)
        )
    }
}

#[cfg(test)]
mod tests {
    use model::group::DeviceCount;
    use model::quorum_device::DeviceStatus;

    use super::*;

    #[test]
    fn a_node_that_waits_for_another_is_not_in_service_although_it_names_a_dc() {
        let dc = Some("n2".to_owned());
        let mut info = LiveInfo { quorate: true, dc, dc_has_log: true, ..LiveInfo::default() };
        assert!(info.is_in_service());
        let (node, reason, advice) = ("n4".to_owned(), String::new(), String::new());
        info.hold = Some(crate::live::Hold { node, reason, advice });
        assert!(!info.is_in_service());
    }

    /// Returns the state of `n1`, which is the only member of `count` voters.
    fn alone(count: u32) -> LiveInfo {
        let mut info = LiveInfo { local_node: "n1".to_owned(), ..LiveInfo::default() };
        for id in 1..=count {
            let (name, member) = (format!("n{id}"), id == 1);
            let heard = serde_json::json!({"id": id, "name": name, "votes": 1, "member": member,
                "contact": "Silent", "joins": 0, "links": []});
            info.membership.nodes.push(serde_json::from_value(heard).unwrap());
            info.log.voters.push(name.clone());
            info.nodes.push(LiveNode { id, name, member, ..LiveNode::default() });
        }
        info
    }

    fn denied(count: u32, algorithm: DeviceAlgorithm) -> LiveInfo {
        let mut info = alone(count);
        info.membership.device = Some(DeviceStatus { algorithm, ..DeviceStatus::default() });
        let vote = Some(DeviceVote::Denied);
        info.membership.quorum.device = Some(DeviceCount { votes: 1, vote });
        info
    }

    fn sign(info: &LiveInfo) -> Option<SignOfLife> {
        info.sign_of_life(&info.nodes[1], Time::from_unix_secs(1_000))
    }

    #[test]
    fn a_sign_of_life_ends_with_a_fencing_but_not_with_an_old_one_or_a_confirmation() {
        let (mut one_way, mut unreadable) = (alone(2), alone(2));
        one_way.membership.nodes[1].contact = ContactState::OneWay;
        one_way.membership.nodes[1].silent_ms = Some(2_500);
        unreadable.membership.nodes[1].unreadable = true;
        for (mut info, expected) in [
            (one_way, SignOfLife::Heartbeats),
            (unreadable, SignOfLife::UnreadableHeartbeats),
            (denied(2, DeviceAlgorithm::FiftyFifty), SignOfLife::DeviceVote),
        ] {
            for (ended, device, lives) in [
                (998, Some("power"), false),
                (500, Some("power"), true),
                (5_000, Some("power"), true),
                (998, None, true),
            ] {
                info.fencings = vec![Fencing {
                    target: "n2".to_owned(),
                    action: "off".to_owned(),
                    devices: device.map(str::to_owned).into_iter().collect(),
                    outcome: Outcome::Done,
                    ended: Some(ended),
                    ..Fencing::default()
                }];
                assert_eq!(sign(&info), lives.then_some(expected), "{ended} {device:?}");
            }
        }
    }

    /// Returns a fencing of `n2` that takes 100 ms.
    fn attempt(outcome: Outcome, began_ms: i64) -> Fencing {
        Fencing {
            target: "n2".to_owned(),
            action: "off".to_owned(),
            devices: vec!["power".to_owned()],
            outcome,
            began: began_ms / 1_000,
            ended: Some((began_ms + 100) / 1_000),
            start_time: Some(Time::from_unix_ms(began_ms)),
            end_time: Some(Time::from_unix_ms(began_ms + 100)),
            ..Fencing::default()
        }
    }

    #[test]
    fn a_node_counts_as_fenced_unless_a_later_fencing_has_failed() {
        let done = |began_ms| attempt(Outcome::Done, began_ms);
        let failed = |began_ms| attempt(Outcome::Failed, began_ms);
        let confirmed = |began_ms| Fencing { devices: Vec::new(), ..done(began_ms) };
        let unfencing = Fencing { action: "on".to_owned(), ..failed(2_000) };
        let mut info = alone(3);
        info.nodes[1].is_fenced = true;
        for (fencings, may_run) in [
            (vec![done(1_000), failed(1_500)], true),
            (vec![failed(1_000), done(1_500)], false),
            (vec![done(1_000), failed(1_050)], false),
            (vec![done(1_000), unfencing], false),
            (vec![done(1_000), failed(2_000), done(3_000)], false),
            (vec![done(1_000), failed(2_000), confirmed(3_000), failed(4_000)], false),
        ] {
            info.fencings = fencings;
            assert_eq!(info.failed_repetition("n2").is_some(), may_run, "{:?}", info.fencings);
            assert_eq!(info.fenced_nodes().is_empty(), may_run, "{:?}", info.fencings);
        }
    }

    #[test]
    fn a_fencing_in_an_earlier_absence_is_not_repeated() {
        let mut info = alone(3);
        info.fencings = vec![attempt(Outcome::Done, 1_000), attempt(Outcome::Failed, 600_000)];
        info.nodes[1].away = Some(crate::events::Departure { since: 500, orderly: true });
        assert_eq!(info.failed_repetition("n2"), None);
    }

    #[test]
    fn a_vote_that_ffsplit_denies_to_a_minority_proves_nothing() {
        assert_eq!(sign(&denied(4, DeviceAlgorithm::FiftyFifty)), None);
        let mut info = denied(4, DeviceAlgorithm::LastManStanding);
        assert_eq!(sign(&info), Some(SignOfLife::DeviceVote));
        info.nodes[1].runs_cluster = Some(false);
        assert_eq!(sign(&info), None);
    }

    #[test]
    fn a_node_whose_cluster_is_stopped_need_not_be_off() {
        let mut info = alone(3);
        info.nodes[1].runs_cluster = Some(false);
        let advice = info.way_back_advice().unwrap();
        let end = "are certainly off, type 'pcs quorum recover n2 n3' (on n2, it is enough that \
                   the cluster stays stopped and no resource runs, but the command switches each \
                   missing node off if a fence device can)";
        assert!(advice.ends_with(end), "{advice}");
    }

    #[test]
    fn only_a_daemon_that_sends_a_way_can_promote_a_node_without_a_vote() {
        assert!(alone(3).way_back_advice().unwrap().ends_with("'pcs quorum recover n2 n3'"));
        let mut info = alone(2);
        assert_eq!(info.way_back(), Some(WayBack::Unblock));
        info.log.voters.remove(0);
        assert_eq!(info.way_back_advice(), None);
        info.log.way_back = Some(WayBack::Unblock);
        assert!(info.way_back_advice().unwrap().ends_with("'pcs quorum unblock'"));
    }
}

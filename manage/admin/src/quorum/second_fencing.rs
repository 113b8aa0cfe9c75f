//! The end of a recovery: the second fencing of missing nodes, the last check and the request.
//!
//! The missing nodes are fenced one after the other, and may serve behind a cut. A node that is
//! still on then sees the loss of a fenced one, and can reboot or unfence it. So once the last
//! missing node is known to be off, each other node that a device has fenced is fenced again.

use status::live::LiveInfo;

use super::checks::{self, RecoveryRequest, Refusal};
use super::{FencedRecovery, Switched, WATCHDOG_DOUBT};
use crate::Result;

/// The steps that the end of a recovery takes in the partition that continues.
pub(super) trait Partition {
    fn live_info(&mut self) -> Result<LiveInfo>;

    /// Checks that the members are the same, and that nothing contradicts the operator's word.
    fn check_unchanged(&mut self, fenced: &FencedRecovery) -> Result;

    fn fence_again(&mut self, node: &str, fenced: &FencedRecovery) -> Result<Switched>;

    fn report_unfenced(&mut self, node: &str, reason: &str);

    /// Asks the node daemon to continue without the missing nodes, and waits for a DC.
    fn give_up_missing(&mut self, fenced: FencedRecovery) -> Result;
}

/// Refuses a repeated command whose first fencing fails for a node that was fenced earlier.
///
/// That attempt is a second fencing, too, so the word for the node needs the same force. Otherwise
/// a repetition with `--yes` would get past the refusal in [`complete`].
pub(super) fn check_repeated(info: &LiveInfo, fenced: &FencedRecovery, is_forced: bool) -> Result {
    let checked = &fenced.checked;
    if is_forced || info.can_act() || checked.missing.len() + checked.removed.len() < 2 {
        return Ok(());
    }
    for node in info.nodes.iter().filter(|one| one.is_fenced && fenced.unfenced.contains(&one.name))
    {
        if let Some(failed) = info.failed_repetition(&node.name) {
            let (node, reason) = (node.name.clone(), failed.reason.clone());
            let why = Refusal::NotFencedAgain { node, reason, command: checks::command(info) };
            return Err(checked.request.error(&why, why.code()));
        }
    }
    Ok(())
}

/// Completes a recovery for whose unfenced nodes the operator's word is given.
///
/// If `is_forced`, that word also covers a node whose second fencing fails.
pub(super) fn complete(
    partition: &mut impl Partition,
    mut fenced: FencedRecovery,
    is_forced: bool,
) -> Result {
    let nodes = possibly_restarted(&fenced);
    if !nodes.is_empty() {
        // The word shows that the last node is off only if it passes this check.
        partition.check_unchanged(&fenced)?;
    }
    for node in nodes {
        // A pending licence is not enough: if it is abandoned, the request promotes the log.
        if partition.live_info()?.can_act() {
            break;
        }
        let reason = match partition.fence_again(&node, &fenced)? {
            Switched::ByDevice => continue,
            Switched::ByWatchdog => WATCHDOG_DOUBT.to_owned(),
            Switched::Not(reason) => reason,
        };
        // A licence or a returning node may have brought a DC during the fencing.
        let info = partition.live_info()?;
        if info.can_act() {
            break;
        }
        let request = &fenced.checked.request;
        if !is_forced || matches!(request, RecoveryRequest::ExpectedVotes(_)) {
            partition.check_unchanged(&fenced)?;
            let why = Refusal::NotFencedAgain { node, reason, command: checks::command(&info) };
            return Err(request.error(&why, why.code()));
        }
        partition.report_unfenced(&node, &reason);
        fenced.switched_off.retain(|other| *other != node);
        fenced.unfenced.push(node);
    }
    partition.check_unchanged(&fenced)?;
    partition.give_up_missing(fenced)
}

/// Returns the nodes that a device has fenced before the last missing node was known to be off.
fn possibly_restarted(fenced: &FencedRecovery) -> Vec<String> {
    // The operator's word is later than every fencing.
    let last = fenced.last_target.as_ref().filter(|_| fenced.unfenced.is_empty());
    fenced.switched_off.iter().filter(|node| Some(*node) != last).cloned().collect()
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use model::ExitCode;
    use status::fencings::{Fencing, Outcome};
    use status::live::{LiveNode, WayBack};

    use super::*;
    use crate::quorum::CheckedRecovery;

    /// The partition of n1 in a cluster of four nodes. It records the steps that are taken.
    #[derive(Default)]
    struct Recorder {
        steps: Vec<String>,
        /// The node for which the device fails.
        failing: Option<&'static str>,
        /// The node that only its watchdog ends in the second fencing.
        by_watchdog: Option<&'static str>,
        /// The number of steps after which the partition waits only for fencings.
        licensed_after: Option<usize>,
        /// The number of steps after which the partition has a DC.
        acts_after: Option<usize>,
        /// The number of steps after which the members have changed.
        changed_after: Option<usize>,
    }

    impl Recorder {
        fn has_taken(&self, steps: Option<usize>) -> bool {
            steps.is_some_and(|steps| self.steps.len() >= steps)
        }
    }

    impl Partition for Recorder {
        fn live_info(&mut self) -> Result<LiveInfo> {
            let node =
                |id| LiveNode { id, name: format!("n{id}"), member: id == 1, ..Default::default() };
            let nodes = (1..=4).map(node).collect();
            let mut info = LiveInfo { local_node: "n1".into(), nodes, ..LiveInfo::default() };
            let is_licensed = self.has_taken(self.licensed_after);
            info.log.way_back = Some(if is_licensed { WayBack::Fencing } else { WayBack::Recover });
            if self.has_taken(self.acts_after) {
                (info.quorate, info.dc, info.dc_has_log) = (true, Some("n1".to_owned()), true);
            }
            Ok(info)
        }

        fn check_unchanged(&mut self, fenced: &FencedRecovery) -> Result {
            let has_changed = self.has_taken(self.changed_after);
            self.steps.push("check".to_owned());
            match has_changed {
                true => Err(fenced.refused(&Refusal::MembersChanged, &self.live_info()?)),
                false => Ok(()),
            }
        }

        fn fence_again(&mut self, node: &str, _: &FencedRecovery) -> Result<Switched> {
            self.steps.push(format!("off {node}"));
            Ok(if self.failing == Some(node) {
                Switched::Not("already off".to_owned())
            } else if self.by_watchdog == Some(node) {
                Switched::ByWatchdog
            } else {
                Switched::ByDevice
            })
        }

        fn report_unfenced(&mut self, node: &str, _: &str) {
            self.steps.push(format!("warn {node}"));
        }

        fn give_up_missing(&mut self, fenced: FencedRecovery) -> Result {
            self.steps.push(format!("give up [{}]", fenced.unfenced.join(" ")));
            Ok(())
        }
    }

    /// Builds the state after the first fencings. A missing node that is in neither of the other
    /// lists was ended by its watchdog.
    fn recovery(missing: &str, switched_off: &str, unfenced: &str) -> FencedRecovery {
        let names = |list: &str| list.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let checked = CheckedRecovery {
            request: RecoveryRequest::Recover { lost: names(missing) },
            view: 1,
            checked_at: Instant::now(),
            missing: names(missing),
            removed: Vec::new(),
            no_device: None,
            trusts_watchdogs: false,
        };
        FencedRecovery {
            checked,
            switched_off: names(switched_off),
            unfenced: names(unfenced),
            last_target: names(missing).pop(),
        }
    }

    fn all_switched_off() -> FencedRecovery {
        recovery("n2 n3 n4", "n2 n3 n4", "")
    }

    fn steps(mut partition: Recorder, fenced: FencedRecovery) -> Vec<String> {
        complete(&mut partition, fenced, false).unwrap();
        partition.steps
    }

    #[test]
    fn all_nodes_but_the_last_are_fenced_again_before_the_last_check() {
        let steps = steps(Recorder::default(), all_switched_off());
        assert_eq!(steps, ["check", "off n2", "off n3", "check", "give up []"]);
    }

    #[test]
    fn after_the_word_of_the_operator_the_last_node_is_fenced_again_too() {
        let steps = steps(Recorder::default(), recovery("n2 n3 n4", "n3 n4", "n2"));
        assert_eq!(steps, ["check", "off n3", "off n4", "check", "give up [n2]"]);
    }

    #[test]
    fn a_pair_has_no_second_fencing() {
        assert_eq!(steps(Recorder::default(), recovery("n2", "n2", "")), ["check", "give up []"]);
        assert_eq!(steps(Recorder::default(), recovery("n2", "", "n2")), ["check", "give up [n2]"]);
    }

    #[test]
    fn a_node_that_its_watchdog_has_ended_is_not_fenced_again() {
        assert_eq!(possibly_restarted(&recovery("n2 n3 n4", "n3", "")), ["n3"]);
        assert!(possibly_restarted(&recovery("n2 n3", "n3", "")).is_empty());
    }

    #[test]
    fn a_pending_licence_does_not_replace_the_second_fencing() {
        let licensed = || Recorder { licensed_after: Some(0), ..Recorder::default() };
        let expected = ["check", "off n2", "off n3", "check", "give up []"];
        assert_eq!(steps(licensed(), all_switched_off()), expected);
        let mut failing = Recorder { failing: Some("n2"), ..licensed() };
        assert!(complete(&mut failing, all_switched_off(), false).is_err());
        let with_word = steps(licensed(), recovery("n3 n4", "n3", "n4"));
        assert_eq!(with_word, ["check", "off n3", "check", "give up [n4]"]);
    }

    #[test]
    fn a_partition_with_a_dc_needs_no_second_fencing() {
        let acting = Recorder { acts_after: Some(0), ..Recorder::default() };
        assert_eq!(steps(acting, all_switched_off()), ["check", "check", "give up []"]);
    }

    #[test]
    fn a_dc_that_arrives_meanwhile_makes_a_failure_harmless() {
        let late = Recorder { failing: Some("n2"), acts_after: Some(2), ..Recorder::default() };
        assert_eq!(steps(late, all_switched_off()), ["check", "off n2", "check", "give up []"]);
    }

    #[test]
    fn a_failed_second_fencing_gives_up_no_node() {
        let failing = Recorder { failing: Some("n2"), ..Recorder::default() };
        let by_watchdog = Recorder { by_watchdog: Some("n2"), ..Recorder::default() };
        for (mut partition, reason) in [(failing, "already off"), (by_watchdog, WATCHDOG_DOUBT)] {
            let error = complete(&mut partition, all_switched_off(), false).unwrap_err();
            assert_eq!(partition.steps, ["check", "off n2", "check"]);
            assert_eq!(error.exit_code(), ExitCode::Error);
            let forced = "'pcs quorum recover n2 n3 n4 --force'";
            for part in [reason, "No node was excluded", "Switch n2 off by hand", forced] {
                assert!(error.to_string().contains(part), "{error}");
            }
        }
    }

    #[test]
    fn with_force_the_word_covers_a_failed_second_fencing() {
        let mut partition = Recorder { failing: Some("n2"), ..Recorder::default() };
        complete(&mut partition, all_switched_off(), true).unwrap();
        let expected = ["check", "off n2", "warn n2", "off n3", "check", "give up [n2]"];
        assert_eq!(partition.steps, expected);
    }

    #[test]
    fn a_repeated_command_needs_force_or_a_confirmation_after_a_failed_second_fencing() {
        let attempt = |outcome, began: i64| Fencing {
            target: "n2".to_owned(),
            action: "off".to_owned(),
            devices: vec!["power".to_owned()],
            outcome,
            began,
            ended: Some(began + 1),
            ..Fencing::default()
        };
        let fenced = recovery("n2 n3 n4", "n3 n4", "n2");
        let mut info = Recorder::default().live_info().unwrap();
        info.fencings = vec![attempt(Outcome::Failed, 20)];
        assert!(check_repeated(&info, &fenced, false).is_ok());

        info.fencings.insert(0, attempt(Outcome::Done, 10));
        info.nodes[1].is_fenced = true;
        let error = check_repeated(&info, &fenced, false).unwrap_err().to_string();
        for part in ["may have restarted n2", "'pcs quorum recover n2 n3 n4 --force'"] {
            assert!(error.contains(part), "{error}");
        }
        assert!(check_repeated(&info, &fenced, true).is_ok());
        assert!(check_repeated(&info, &recovery("n2", "", "n2"), false).is_ok());

        let confirmation = Fencing { devices: Vec::new(), ..attempt(Outcome::Done, 30) };
        info.fencings.extend([confirmation, attempt(Outcome::Failed, 40)]);
        assert!(check_repeated(&info, &fenced, false).is_ok());
    }

    #[test]
    fn expected_votes_never_give_the_word() {
        let mut partition = Recorder { failing: Some("n2"), ..Recorder::default() };
        let mut fenced = all_switched_off();
        fenced.checked.request = RecoveryRequest::ExpectedVotes(1);
        assert!(complete(&mut partition, fenced, true).is_err());
        assert_eq!(partition.steps, ["check", "off n2", "check"]);
    }

    #[test]
    fn a_change_of_the_members_during_the_second_fencing_gives_up_no_node() {
        let mut partition = Recorder { changed_after: Some(3), ..Recorder::default() };
        let error = complete(&mut partition, all_switched_off(), true).unwrap_err();
        assert!(error.to_string().contains("joined or left"), "{error}");
        assert_eq!(partition.steps, ["check", "off n2", "off n3", "check"]);
    }
}

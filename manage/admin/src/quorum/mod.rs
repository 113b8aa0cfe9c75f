//! The procedure that lets a partition continue without its missing nodes.
//!
//! `pcs quorum unblock`, `recover` and `expected-votes`, `corosync-quorumtool -e`, the web page and
//! the API all take the same steps. Each step needs the result of the one before:
//!
//! 1. [`Session::check_recovery`] refuses everything that is unsafe or cannot work.
//! 2. [`Session::fence_missing`] fences the missing nodes.
//! 3. [`Session::complete_recovery`] fences again those that another missing node may have
//!    restarted, continues without them, and waits for a DC. The caller must first get the
//!    operator's word for [`FencedRecovery::unfenced`].

mod checks;
mod second_fencing;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use client::live::LiveError;
use model::ExitCode;
use pcs::text::{plural, quoted};
use status::diagnosis::HostReport;
use status::fencings::{Fencing, Outcome};
use status::live::{LiveInfo, WayBack};
use status::time::Time;
use status::way_back::SignOfLife;
use wire::tools::action::{ExpectedVotes, Fence, Kind, Recover, Unblock};

pub use self::checks::RecoveryRequest;
use self::checks::{Refusal, is_confirmed};
use self::second_fencing::Partition;
use crate::status::{Inquiry, ask_absent};
use crate::{Error, Progress, Result, Session};

/// The time to wait for a DC after the node daemon has accepted a request.
const DC_TIMEOUT: Duration = Duration::from_secs(60);
/// The time to wait for the DC that a pending licence brings.
const LICENCE_TIMEOUT: Duration = Duration::from_secs(30);
/// The age after which a check for signs of life is repeated before a fencing.
const CHECK_LIFETIME: Duration = Duration::from_secs(5);
/// The time within which the node daemon notices that a host no longer accepts connections.
const HOST_CHECK_TIMEOUT: Duration = Duration::from_secs(12);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The reason why a fencing by a watchdog does not count before a promotion.
const WATCHDOG_DOUBT: &str = "it may have quorum, so its watchdog may still be fed";

/// A recovery that has passed all checks. Nothing has been changed yet.
#[derive(Debug)]
pub struct CheckedRecovery {
    request: RecoveryRequest,
    /// The number of the view in which the checks were made.
    view: u64,
    checked_at: Instant,
    missing: Vec<String>,
    /// The missing voters that corosync.conf no longer lists.
    removed: Vec<String>,
    /// The reason why no node can be fenced.
    no_device: Option<&'static str>,
    /// `true` if the missing nodes cannot have quorum, so that their watchdogs reset them.
    trusts_watchdogs: bool,
}

/// A recovery whose missing nodes are fenced, as far as that was possible.
#[derive(Debug)]
pub struct FencedRecovery {
    checked: CheckedRecovery,
    /// The nodes that a device has switched off.
    switched_off: Vec<String>,
    unfenced: Vec<String>,
    /// The node whose fencing was tried last.
    last_target: Option<String>,
}

impl FencedRecovery {
    /// Returns the missing nodes that only the operator can confirm off.
    pub fn unfenced(&self) -> &[String] {
        &self.unfenced
    }

    fn refused(&self, why: &Refusal, info: &LiveInfo) -> Error {
        self.checked.request.refused(why, &nobody_given_up(&self.switched_off, info))
    }
}

/// The result of the fencing of one missing node.
enum Switched {
    ByDevice,
    /// The node's watchdog has reset it, unless it has quorum.
    ByWatchdog,
    /// The fencing has failed for this reason.
    Not(String),
}

/// Returns the warning that the missing nodes may have a configuration from after the time `written`.
fn age_warning(written: Option<&str>) -> String {
    let lost = "changes that only the missing nodes have are given up";
    match written {
        Some(at) => {
            format!("The configuration of this node has all changes up to {at} (UTC); newer {lost}")
        }
        None => format!("Newer configuration {lost}"),
    }
}

/// Describes the state in which a recovery has ended early.
fn nobody_given_up(switched_off: &[String], info: &LiveInfo) -> String {
    let (back, off): (Vec<&String>, Vec<&String>) = switched_off
        .iter()
        .partition(|name| info.nodes.iter().any(|node| node.member && node.name == **name));
    let mut text = "No node was excluded".to_owned();
    if !off.is_empty() {
        text = format!(
            "{text}, but {} {} switched off. A node that can return may have newer changes, so \
             switch it on instead of excluding it",
            quoted(&off),
            plural(off.len(), "was", "were"),
        );
    }
    if !back.is_empty() {
        let state = plural(back.len(), "was fenced, but has", "were fenced, but have");
        text = format!("{text}. {} {state} returned", quoted(&back));
    }
    text
}

/// Corrects a refusal of the node daemon, whose "nothing was done" is true only of its own step.
///
/// Released daemons send both spellings as part of their text, and have no field for the outcome.
fn with_fencings(error: Error, switched_off: &[String]) -> Error {
    let Error::Refused { message, code } = &error else { return error };
    let mut message = message
        .replace("nothing was done", "no node was excluded")
        .replace("Nothing was done", "No node was excluded");
    if !switched_off.is_empty() {
        message = format!("{message}. This command has already fenced {}", quoted(switched_off));
    }
    Error::Refused { message, code: *code }
}

/// Adds the outcome and the next step to the error of a node daemon that has stopped responding.
fn with_unknown_outcome(error: Error) -> Error {
    let Error::Daemon(LiveError::Failed(why)) = &error else { return error };
    Error::Daemon(LiveError::Failed(format!(
        "{why}. The missing nodes may or may not have been fenced or excluded, so leave them off. \
         Look at 'pcs status', and repeat this command if the cluster still waits for them"
    )))
}

pub(crate) fn now() -> Time {
    Time::from_unix_secs(status::clock::scheduler().0.secs())
}

impl Session {
    /// Checks that a request can work and that no missing node evidently runs the cluster. `force`
    /// overrides none of these checks.
    pub fn check_recovery(&mut self, mut request: RecoveryRequest) -> Result<CheckedRecovery> {
        self.host().refuse_remote_node()?;
        let info = self.cluster()?.info()?;
        let missing = info.missing_nodes();
        let removed = checks::removed_voters(&info);
        let trusts_watchdogs = info.way_back() == Some(WayBack::Fencing);
        let checked = checks::names(&request, &info).and_then(|()| {
            // A living node comes first, because any other advice would lead to this refusal.
            self.check_lifeless(info.clone(), &[missing.as_slice(), removed.as_slice()].concat())?;
            checks::way(&request, &info)
        });
        checked.map_err(|why| request.refused(&why, "Nothing was done"))?;
        let cib = self.configuration()?;
        let written = cib.get("cib-last-written").filter(|_| !info.awaits_configuration());
        self.warn(Progress::Action(format!("Warning: {}", age_warning(written))));
        // Access lists may hide a device.
        let has_device =
            self.is_filtered() || pcs::resource::primitives(&cib).any(pcs::resource::is_stonith);
        let no_device = if info.awaits_configuration() {
            Some("the configuration with its fence devices is not loaded yet")
        } else {
            (!has_device).then_some("the cluster has no fence device")
        };
        let (view, checked_at) = (info.view, Instant::now());
        for node in &removed {
            self.warn(Progress::Action(format!(
                "Warning: '{node}' was removed from corosync.conf, but the cluster still waits for \
                 it; it is treated as a missing node"
            )));
        }
        // The node daemon accepts only the names in corosync.conf.
        if let RecoveryRequest::Recover { lost } = &mut request {
            lost.retain(|node| missing.contains(node));
        }
        Ok(CheckedRecovery {
            request,
            view,
            checked_at,
            missing,
            removed,
            no_device,
            trusts_watchdogs,
        })
    }

    /// Switches the missing nodes off, except arbitrators. An earlier fencing does not count, because
    /// the node may have booted since.
    pub fn fence_missing(&mut self, checked: CheckedRecovery) -> Result<FencedRecovery> {
        self.fence_each(checked).map_err(with_unknown_outcome)
    }

    fn fence_each(&mut self, checked: CheckedRecovery) -> Result<FencedRecovery> {
        let (mut switched_off, mut unfenced, mut by_watchdog) =
            (Vec::new(), Vec::new(), Vec::new());
        let arbitrators = self.arbitrators()?;
        let mut targets = [checked.missing.as_slice(), checked.removed.as_slice()].concat();
        targets.retain(|node| !arbitrators.contains(node));
        for (index, node) in targets.iter().enumerate() {
            let info = self.cluster()?.info()?;
            self.check_still_absent(info.clone(), &checked, &targets[index..]).map_err(|why| {
                checked.request.refused(&why, &nobody_given_up(&switched_off, &info))
            })?;
            match self.switch_off(node, &checked)? {
                Switched::ByDevice => {
                    self.report_fenced(node);
                    switched_off.push(node.clone());
                }
                Switched::ByWatchdog => by_watchdog.push(node.clone()),
                Switched::Not(reason) => {
                    self.report_unfenced(node, &reason);
                    unfenced.push(node.clone());
                }
            }
        }
        let may_count = checked.trusts_watchdogs && unfenced.is_empty();
        if may_count && !by_watchdog.is_empty() {
            self.await_licence()?;
        }
        let info = self.cluster()?.info()?;
        for node in by_watchdog {
            // If the fencings have brought no DC, the missing nodes may have continued alone.
            if may_count && info.can_act() {
                self.report_fenced(&node);
            } else {
                self.report_unfenced(&node, WATCHDOG_DOUBT);
                unfenced.push(node);
            }
        }
        let fenced = FencedRecovery { checked, switched_off, unfenced, last_target: targets.pop() };
        second_fencing::check_repeated(&info, &fenced, self.is_forced())?;
        Ok(fenced)
    }

    /// Waits for a limited time while the partition expects a DC without a promotion.
    fn await_licence(&mut self) -> Result {
        let start = Instant::now();
        loop {
            let info = self.cluster()?.info()?;
            let is_pending = matches!(info.way_back(), None | Some(WayBack::Fencing));
            if info.can_act() || !is_pending || start.elapsed() > LICENCE_TIMEOUT {
                return Ok(());
            }
            self.cluster()?.pause(POLL_INTERVAL);
        }
    }

    /// Refuses to fence `targets` if a missing node has joined, or one of them has booted, during a
    /// question or an earlier fencing.
    fn check_still_absent(
        &self,
        info: LiveInfo,
        checked: &CheckedRecovery,
        targets: &[String],
    ) -> Result<(), Refusal> {
        if info.missing_nodes() != checked.missing {
            Err(Refusal::MembersChanged)
        } else if checked.checked_at.elapsed() > CHECK_LIFETIME {
            self.check_lifeless(info, targets).map(drop)
        } else {
            Ok(())
        }
    }

    fn report_fenced(&mut self, node: &str) {
        self.report_step(Progress::Action(format!("Node: {node} fenced")));
    }

    /// Returns `true` if the cluster itself fences a node that corosync.conf no longer lists. It
    /// does not fence a node that only the configuration names.
    fn is_due_for_fencing(&mut self, node: &str) -> Result<bool> {
        let cib = self.cib()?;
        let has_state = cib
            .child("status")
            .is_some_and(|status| status.children().any(|state| state.get("uname") == Some(node)));
        Ok(has_state
            && self.status_if_responsive().is_some_and(|status| {
                status.fencing && status.nodes.iter().any(|one| one.name == node && one.unclean)
            }))
    }

    /// Fences one node, unless the cluster cannot or must not.
    fn switch_off(&mut self, node: &str, checked: &CheckedRecovery) -> Result<Switched> {
        if let Some(reason) = checked.no_device {
            return Ok(Switched::Not(reason.to_owned()));
        }
        if checked.removed.iter().any(|name| name == node) && !self.is_due_for_fencing(node)? {
            let reason = "its host may belong to another cluster by now";
            return Ok(Switched::Not(reason.to_owned()));
        }
        self.report_step(Progress::Action(format!("Fencing {node}...")));
        self.request_off(node, checked)
    }

    /// Asks the fencer to switch a node off. The request has no tolerance, so the fencer runs an
    /// agent even if it has just fenced that node.
    fn request_off(&mut self, node: &str, checked: &CheckedRecovery) -> Result<Switched> {
        let fence = Fence { target: node.to_owned(), action: "off".to_owned(), ..Fence::default() };
        // The times of the records may come from a wrong clock, so they do not show which are new.
        let earlier = self.cluster()?.info()?.fencings;
        let is_new = |one: &&Fencing| {
            one.target == node && one.outcome == Outcome::Done && !earlier.contains(one)
        };
        let mut outcome = self.cluster()?.act(Kind::Fence(fence.clone()))?;
        let info = self.cluster()?.info()?;
        // The request fails if it has joined a reboot that was under way.
        if outcome.code != ExitCode::Ok.code()
            && info.fencings.iter().any(|one| is_new(&one) && one.action != "on" && !one.refuted)
            && info.missing_nodes() == checked.missing
        {
            outcome = self.cluster()?.act(Kind::Fence(fence))?;
        }
        if outcome.code != ExitCode::Ok.code() {
            return Ok(Switched::Not(outcome.message));
        }
        let info = self.cluster()?.info()?;
        let by_watchdog =
            |one: &Fencing| one.devices.iter().any(|id| id == stonithd::core::WATCHDOG_DEVICE);
        // The fencer may have answered with an earlier result.
        let fencing = info.fencings.iter().find(is_new).or_else(|| info.last_fencing(node));
        Ok(match fencing.is_some_and(by_watchdog) {
            true => Switched::ByWatchdog,
            false => Switched::ByDevice,
        })
    }

    /// Continues without the missing nodes, and takes the operator's word for the unfenced ones.
    /// Succeeds only if the cluster can act afterwards.
    ///
    /// It first fences again the nodes that another missing node may have restarted. If that fails,
    /// only a forced session takes the operator's word for them, too.
    pub fn complete_recovery(&mut self, fenced: FencedRecovery) -> Result {
        let is_forced = self.is_forced();
        second_fencing::complete(self, fenced, is_forced).map_err(with_unknown_outcome)
    }

    /// Sets the expected votes. In a partition that waits for missing nodes this is a recovery, in
    /// which only an earlier `pcs stonith confirm` counts as the operator's word.
    pub fn set_expected_votes(&mut self, votes: u32) -> Result {
        let request = RecoveryRequest::ExpectedVotes(votes);
        let info = self.cluster()?.info()?;
        checks::votes(votes, &info).map_err(|why| request.error(&why, ExitCode::Error))?;
        if info.way_back().is_none() && (info.quorate || info.missing_nodes().is_empty()) {
            if self.is_dry_run() {
                return Ok(());
            }
            self.send_recovery(&request)?;
            return self.await_dc(&request);
        }
        let checked = self.check_recovery(request.clone())?;
        if self.is_dry_run() {
            return Ok(());
        }
        let fenced = self.fence_missing(checked)?;
        if let Some(node) = fenced.unfenced.iter().find(|node| !is_confirmed(&info, node)) {
            let why = Refusal::Unconfirmed { node: node.clone() };
            let info = self.cluster()?.info()?;
            let result = match fenced.switched_off.as_slice() {
                [] => "The votes were not changed".to_owned(),
                off => format!("The votes were not changed. {}", nobody_given_up(off, &info)),
            };
            return Err(request.refused(&why, &result));
        }
        self.complete_recovery(fenced)
    }

    /// Refuses the operator's word that a node is off if the node evidently runs the cluster, or if
    /// its pcsd reports resources that were left running. `node` is a name or a node ID.
    pub fn check_confirmation(&mut self, node: &str) -> Result {
        let info = self.cluster()?.info()?;
        let by_id = || info.nodes.iter().find(|one| node.parse() == Ok(one.id));
        let known = info.nodes.iter().find(|one| one.name == node).or_else(by_id);
        let voter = || info.log.voters.iter().find(|name| name.as_str() == node);
        let names = Vec::from_iter(known.map(|one| &one.name).or_else(voter).cloned());
        self.check_lifeless(info.clone(), &names)
            .and_then(|reports| checks::nothing_left_running(&info, &reports))
            .map_err(|why| Error::Refused { message: why.to_string(), code: why.code() })
    }

    /// Refuses the operator's word for `unfenced` nodes that run the cluster or have left resources
    /// running. A host that is up and cannot be asked must be confirmed by itself.
    fn check_word(&self, info: LiveInfo, unfenced: &[String]) -> Result<(), Refusal> {
        let reports = self.check_lifeless(info.clone(), unfenced)?;
        checks::word(&info, unfenced, &reports)
    }

    /// Refuses if one of `nodes` evidently runs the cluster. Returns the reports of their pcsd.
    fn check_lifeless(
        &self,
        mut info: LiveInfo,
        nodes: &[String],
    ) -> Result<BTreeMap<String, HostReport>, Refusal> {
        // The ages of the heartbeats in `info` refer to the time before the inquiry.
        let now = now();
        let reports = ask_absent(self.host(), &mut info, Inquiry::Nodes(nodes));
        // `info` has no entry for a removed voter, so only its report can show that it runs.
        let running = reports.iter().filter(|(_, report)| report.is_running);
        let mut living = info.living_nodes(now);
        living.extend(running.map(|(name, _)| (name.as_str(), SignOfLife::Pcsd)));
        match living.into_iter().find(|(name, _)| nodes.iter().any(|node| node == name)) {
            Some((node, sign)) if info.hold.as_ref().is_some_and(|hold| hold.node == node) => {
                Err(Refusal::Serving { node: node.to_owned(), sign })
            }
            Some((node, sign)) => Err(Refusal::Alive { node: node.to_owned(), sign }),
            None => Ok(reports),
        }
    }

    fn send_recovery(&mut self, request: &RecoveryRequest) -> Result {
        let outcome = self.cluster()?.act(match request.clone() {
            RecoveryRequest::Unblock => Kind::Unblock(Unblock {}),
            RecoveryRequest::Recover { lost } => Kind::Recover(Recover { lost }),
            RecoveryRequest::ExpectedVotes(votes) => Kind::ExpectedVotes(ExpectedVotes { votes }),
        })?;
        self.invalidate_cache();
        let only_needs_dc = !matches!(request, RecoveryRequest::ExpectedVotes(_));
        match ExitCode::from_code(outcome.code) {
            ExitCode::Ok => Ok(()),
            // An older daemon refuses the request if the fencing alone has brought a DC.
            ExitCode::Quorum if only_needs_dc && self.cluster()?.info()?.can_act() => Ok(()),
            code => Err(request.error(&outcome.message, code)),
        }
    }

    fn await_dc(&mut self, request: &RecoveryRequest) -> Result {
        let start = Instant::now();
        loop {
            let info = self.cluster()?.info()?;
            if info.can_act() {
                return Ok(());
            }
            if start.elapsed() > DC_TIMEOUT {
                let why = info.log.obstacle.unwrap_or(info.membership.explanation);
                let why = format!("the request was accepted, but there is still no DC: {why}");
                return Err(request.error(&why, ExitCode::Quorum));
            }
            self.cluster()?.pause(POLL_INTERVAL);
        }
    }
}

impl Partition for Session {
    fn live_info(&mut self) -> Result<LiveInfo> {
        Ok(self.cluster()?.info()?)
    }

    fn check_unchanged(&mut self, fenced: &FencedRecovery) -> Result {
        let CheckedRecovery { view, missing, .. } = &fenced.checked;
        // The fencing and the operator's answer can take minutes. A fenced node may even have
        // returned and left.
        let start = Instant::now();
        loop {
            let info = self.cluster()?.info()?;
            let checked = match info.view == *view && info.missing_nodes() == *missing {
                true => self.check_word(info.clone(), &fenced.unfenced),
                false => Err(Refusal::MembersChanged),
            };
            match checked {
                Ok(()) => return Ok(()),
                // The host may have been switched off since the node daemon last tried it.
                Err(Refusal::Unasked { .. } | Refusal::Unprobed { .. })
                    if start.elapsed() < HOST_CHECK_TIMEOUT =>
                {
                    self.cluster()?.pause(10 * POLL_INTERVAL);
                }
                Err(why) => return Err(fenced.refused(&why, &info)),
            }
        }
    }

    fn fence_again(&mut self, node: &str, fenced: &FencedRecovery) -> Result<Switched> {
        let info = self.cluster()?.info()?;
        self.check_still_absent(info.clone(), &fenced.checked, &[node.to_owned()])
            .map_err(|why| fenced.refused(&why, &info))?;
        self.report_step(Progress::Action(format!(
            "Fencing {node} again, because another missing node may have restarted it..."
        )));
        let switched = self.request_off(node, &fenced.checked)?;
        // A device can fail faster than a licensed half elects its DC.
        if !matches!(switched, Switched::ByDevice) && fenced.unfenced.is_empty() {
            self.await_licence()?;
        }
        Ok(switched)
    }

    fn report_unfenced(&mut self, node: &str, reason: &str) {
        self.warn(Progress::Action(format!("Warning: Unable to fence '{node}': {reason}")));
    }

    fn give_up_missing(&mut self, fenced: FencedRecovery) -> Result {
        let FencedRecovery { checked, switched_off, unfenced, .. } = fenced;
        let CheckedRecovery { request, removed, .. } = checked;
        // The node daemon records the operator's word only for the nodes in corosync.conf.
        for node in removed.iter().filter(|node| unfenced.contains(node)) {
            match self.send_confirmation(node) {
                // The cluster does not wait for the fencing of a node that it cannot name.
                Ok(_) | Err(Error::Refused { code: ExitCode::NoSuch, .. }) => {}
                Err(error) => {
                    let why =
                        format!("{error}. Look at 'pcs status' before you repeat this command");
                    return Err(request.error(&why, error.exit_code()));
                }
            }
        }
        self.send_recovery(&request).map_err(|error| with_fencings(error, &switched_off))?;
        if !unfenced.is_empty() {
            self.warn(Progress::Action(format!(
                "Warning: {} {} not fenced; the cluster relies on your confirmation that {} off",
                quoted(&unfenced),
                plural(unfenced.len(), "was", "were"),
                plural(unfenced.len(), "it is", "they are"),
            )));
            self.warn(Progress::Action(format!(
                "Warning: keep {} off until {} can reach this node, or resources may run twice",
                quoted(&unfenced),
                plural(unfenced.len(), "it", "they"),
            )));
        }
        self.await_dc(&request)?;
        // The node daemon records no word for a node that it has fenced earlier, so the status would
        // say that such a node may be running. This comes last, because a confirmation before the
        // request could start a competing promotion. A failure here does not undo the recovery.
        let Ok(info) = self.live_info() else { return Ok(()) };
        for node in unfenced.iter().filter(|node| info.failed_repetition(node).is_some()) {
            if let Err(error) = self.confirm_off(node) {
                self.warn(Progress::Action(format!("Warning: {error}")));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use status::live::LiveNode;

    use super::*;

    #[test]
    fn a_fenced_node_that_has_returned_need_not_be_switched_on() {
        let n2 = LiveNode { id: 2, name: "n2".to_owned(), member: true, ..LiveNode::default() };
        let n3 = LiveNode { id: 3, name: "n3".to_owned(), ..LiveNode::default() };
        let info = LiveInfo { nodes: vec![n2, n3], ..LiveInfo::default() };
        assert_eq!(nobody_given_up(&[], &info), "No node was excluded");
        let text = nobody_given_up(&["n2".to_owned()], &info);
        assert_eq!(text, "No node was excluded. 'n2' was fenced, but has returned");
        let text = nobody_given_up(&["n2".to_owned(), "n3".to_owned()], &info);
        for part in ["but 'n3' was switched off", "switch it on", "'n2' was fenced, but has"] {
            assert!(text.contains(part), "{text}");
        }
    }

    #[test]
    fn a_refusal_of_the_daemon_names_the_nodes_that_are_already_fenced() {
        let why = "a node came or went meanwhile; nothing was done, try again";
        let refusal = || RecoveryRequest::Unblock.error(&why, ExitCode::TempFail);
        let error = with_fencings(refusal(), &["n2".to_owned(), "n3".to_owned()]);
        assert_eq!(error.exit_code(), ExitCode::TempFail);
        let end = "no node was excluded, try again. This command has already fenced 'n2', 'n3'";
        assert!(error.to_string().ends_with(end), "{error}");
        let error = with_fencings(refusal(), &[]);
        assert!(error.to_string().ends_with("no node was excluded, try again"), "{error}");
    }
}

//! Predicts from the configuration and from checks of the fence devices whether a node can be
//! fenced, and if not, why.

mod facts;
mod remedy;

use cib::Element;
use model::{WallTime, base_id};
use pengine::FenceDevice;
use pengine::status::{NodeKind, Status};
use stonithd::AgentError;
use stonithd::core::device::{configured_coverage, is_renamed};
use stonithd::core::{Forecaster, Loss, Method};
use stonithd::probe::Finding;

pub use facts::{AmbiguousDevice, FenceFacts};

use self::remedy::Situation;
use crate::clock;
use crate::fencings::Outcome;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;

/// The result code of an operation whose agent is not installed.
const NOT_INSTALLED: i32 = 5;

/// Returns the cluster nodes that are online and need no fencing.
pub fn members(status: &Status) -> Vec<String> {
    let nodes = status.nodes.iter().filter(|node| node.kind == NodeKind::Member);
    nodes.filter(|node| node.online && !node.unclean).map(|node| node.name.clone()).collect()
}

/// The result of checking whether a member can fence a target node with a given device.
enum Check {
    Known(bool),
    /// The agent fails, or the fencer skips the device.
    Fails(String),
    /// The device is assumed to work. Contains the reason why that could not be checked.
    Assumed(Text),
}

/// Predicts whether and how the nodes of one cluster would be fenced.
#[derive(Debug)]
pub struct Forecasts<'a> {
    cib: &'a Element,
    status: &'a Status,
    facts: &'a FenceFacts,
    forecaster: Forecaster,
}

impl<'a> Forecasts<'a> {
    pub fn new(cib: &'a Element, status: &'a Status, facts: &'a FenceFacts) -> Self {
        Self::at(cib, status, facts, clock::scheduler().0)
    }

    /// Like [`Self::new`], with the rules of the configuration evaluated at `now`.
    pub fn at(cib: &'a Element, status: &'a Status, facts: &'a FenceFacts, now: WallTime) -> Self {
        Self { cib, status, facts, forecaster: Forecaster::new(cib, now) }
    }

    /// Returns the enabled fence devices that are driven by a fence agent.
    pub fn devices(&self) -> &[FenceDevice] {
        self.forecaster.devices()
    }

    /// Returns the method that `members` would use to fence `target` if `target` were lost.
    pub fn method(&self, target: &str, members: &[String], has_quorum: bool) -> Method {
        let loss = Loss { target, members, has_quorum, has_watchdog: self.has_watchdog(target) };
        self.forecaster.forecast(loss, |member, device| match self.check(member, device, target) {
            Check::Known(can) => Ok(can),
            Check::Fails(error) => Err(error),
            Check::Assumed(_) => Ok(true),
        })
    }

    /// Returns a problem if the fencing of `target` would or might fail.
    ///
    /// The problem is critical if the fencing is impossible, a warning if an earlier fencing or a
    /// device has failed, and a notice if a device could not be checked.
    pub fn problem(&self, target: &str, members: &[String], has_quorum: bool) -> Option<Problem> {
        let others: Vec<String> = members.iter().filter(|name| *name != target).cloned().collect();
        if others.is_empty() {
            return None;
        }
        let subject = Subject::Node(target.to_owned());
        match self.method(target, &others, has_quorum) {
            Method::Watchdog => None,
            Method::Impossible(reason) => {
                let (detail, remedy) = remedy::find(&Situation {
                    cib: self.cib,
                    status: self.status,
                    facts: self.facts,
                    forecaster: &self.forecaster,
                    target,
                    others: &others,
                });
                let detail = detail
                    .map(|text| text!("; {text}", text = Text::quote(text)))
                    .unwrap_or_default();
                let message = text!(
                    "{target} cannot be fenced, so its resources are not recovered if it is lost \
                     ({reason}){detail}",
                    target = Text::node(target),
                    reason = Text::quote(reason),
                    detail
                );
                let kind = ProblemKind::NodeUnfenceable;
                Some(Problem::new(kind, Severity::Critical, subject, message).with_remedy(remedy))
            }
            Method::Devices(ids) => {
                let devices = self.devices().iter().filter(|device| ids.contains(&device.id));
                let doubts = devices.filter_map(|device| self.doubt(device, target, &others));
                let doubts =
                    doubts.chain(self.last_failure(target)).chain(self.wrong_machine(target));
                let (severity, doubt, remedy) = doubts.max_by_key(|(severity, ..)| *severity)?;
                let message = text!(
                    "the fencing of {target} may fail, because {doubt}",
                    target = Text::node(target),
                    doubt
                );
                let kind = ProblemKind::FencingUnverified;
                Some(Problem::new(kind, severity, subject, message).with_remedy(remedy))
            }
        }
    }

    /// Returns `true` if the target's watchdog is armed. Only the fencer knows this, and only for
    /// members. If the fencer cannot tell, the `have-watchdog` property is used instead.
    fn has_watchdog(&self, target: &str) -> bool {
        let is_present = |node: &pengine::status::NodeStatus| node.online || node.unclean;
        let is_present = self.status.nodes.iter().any(|one| one.name == target && is_present(one));
        match self.facts.fencer.as_ref().filter(|_| is_present) {
            Some(fencer) => fencer.self_fencing.iter().any(|node| node == target),
            None => crate::summary::property(self.cib, "have-watchdog").is_some_and(model::is_true),
        }
    }

    fn check(&self, member: &str, device: &FenceDevice, target: &str) -> Check {
        let FenceFacts { local_node, checks, fencer, .. } = self.facts;
        let configured = configured_coverage(device, target);
        let checked = checks.get(&(device.id.clone(), target.to_owned()));
        if configured == Some(false) || (configured.is_none() && checked == Some(&Ok(false))) {
            return Check::Known(false);
        }
        let mut distrusted = fencer.iter().flat_map(|fencer| &fencer.distrusted);
        if let Some(one) = distrusted.find(|one| one.device == device.id && one.node == target) {
            return Check::Fails(one.reason.clone());
        }
        if self.lacks_agent(member, device) {
            return Check::Fails(format!("{} is not installed", device.agent));
        }
        match (checked, configured) {
            (Some(Ok(_)), _) | (None, Some(_)) => Check::Known(true),
            (None, None) => Check::Assumed(text!(
                "only the agent of {id} knows whether it can fence {target}, and it was not asked",
                id = Text::device(&device.id),
                target = Text::node(target)
            )),
            (Some(Err(error)), _) => {
                // Decide whether the agent's error on this host also applies to other members. It
                // does not if the agent is merely not installed here, or if this host is the
                // device's target or is banned from using it, because it may then be unable to
                // reach the device.
                let applies_to_all = !matches!(error, AgentError::NotInstalled { .. })
                    && local_node != target
                    && !device.forbidden_on.contains(local_node);
                if member == local_node || applies_to_all {
                    return Check::Fails(error.to_string());
                }
                Check::Assumed(text!(
                    "{id} cannot be checked from {local_node}: {error}",
                    id = Text::device(&device.id),
                    local_node = Text::node(local_node),
                    error = Text::quote(error)
                ))
            }
        }
    }

    fn lacks_agent(&self, member: &str, device: &FenceDevice) -> bool {
        let is_own = |id: &str, node: &str| node == member && base_id(id) == device.id;
        let mut failed = self.status.failed_operations.iter();
        self.facts.missing_agents.contains(&(member.to_owned(), device.agent.clone()))
            || self.status.not_installed.iter().any(|(id, node)| is_own(id, node))
            || failed.any(|one| one.rc == NOT_INSTALLED && is_own(&one.resource, &one.node))
    }

    /// Returns a reason why `device` may fail to fence `target`, with a severity and a suggested
    /// fix.
    fn doubt(
        &self,
        device: &FenceDevice,
        target: &str,
        others: &[String],
    ) -> Option<(Severity, Text, Remedy)> {
        let id = device.id.as_str();
        let is_own = |name: &str| base_id(name) == id;
        let query = Remedy::run("Test the device", ["stonith_admin", "--query", id]);
        let runs = self.status.nodes.iter().flat_map(|node| &node.running).any(|one| is_own(one));
        let failed = self.status.failed_operations.iter().filter(|one| is_own(&one.resource));
        if let Some(failed) = failed.max_by_key(|one| one.last_change).filter(|_| !runs) {
            let (task, node, reason) = (&failed.task, &failed.node, &failed.exit_reason);
            let text = text!(
                "the {task} of the fence device {id} failed on {node}: {reason}",
                task = Text::quote(task),
                id = Text::device(id),
                node = Text::node(node),
                reason = Text::quote(reason)
            );
            return Some((Severity::Warning, text, query));
        }
        if let Some(doubt) = self.probe_doubt(device, target) {
            return Some(doubt);
        }
        let users = others.iter().filter(|member| !device.forbidden_on.contains(*member));
        let mut assumed = None;
        for member in users {
            match self.check(member, &device.on(member), target) {
                Check::Known(true) => return None,
                Check::Assumed(reason) => assumed = assumed.or(Some((member, reason))),
                Check::Known(false) | Check::Fails(_) => {}
            }
        }
        let (member, reason) = assumed?;
        let list = ["stonith_admin", "--list", target];
        let remedy = Remedy::run("Check it as root", list).on_node(member);
        Some((Severity::Notice, reason, remedy))
    }

    /// Returns a reason why `device` may fail to fence `target`, based on a test run of its agent
    /// or on the lack of such a run.
    fn probe_doubt(&self, device: &FenceDevice, target: &str) -> Option<(Severity, Text, Remedy)> {
        let (id, local_node) = (device.id.as_str(), &self.facts.local_node);
        let doctor = ["pcs", "cluster", "doctor"];
        let Some(finding) = self.facts.probes.get(&(id.to_owned(), target.to_owned())) else {
            let is_unchecked = !local_node.is_empty()
                && configured_coverage(device, target).is_some()
                && is_renamed(device, target);
            return is_unchecked.then(|| {
                let text = text!(
                    "its name in the pcmk_host_map of {id} was not checked",
                    id = Text::device(id)
                );
                let advice = "Check it as root on a node that has the agent, while no fencing runs";
                (Severity::Notice, text, Remedy::run(advice, doctor))
            });
        };
        let config = ["pcs", "stonith", "config", id];
        // A failed probe is a warning only if this host would use the device. A host may be unable
        // to reach the device that fences itself, or one that it is banned from.
        let is_user = local_node != target && !device.forbidden_on.contains(local_node);
        Some(match finding {
            Finding::Passed => return None,
            Finding::Unlisted { plug } => {
                let text = text!(
                    "the fence device {id} has no target named '{plug}'",
                    id = Text::device(id),
                    plug = Text::quote(plug)
                );
                let advice = format!("Put the device's name for {target} into pcmk_host_map");
                (Severity::Warning, text, Remedy::run(advice, config))
            }
            Finding::Failed { action, error } => {
                let text = text!(
                    "'{action}' of the fence device {id} fails on {local_node}: {error}",
                    action = Text::quote(action),
                    id = Text::device(id),
                    local_node = Text::node(local_node),
                    error = Text::quote(error)
                );
                if is_user {
                    let advice = "Check the device, its login and its names for the nodes";
                    (Severity::Warning, text, Remedy::run(advice, config))
                } else {
                    (Severity::Notice, text, Remedy::run("Check it on another node", doctor))
                }
            }
            Finding::Inconclusive(reason) => {
                let text = text!(
                    "the fence device {id} could not be checked: {reason}",
                    id = Text::device(id),
                    reason = Text::quote(reason)
                );
                let query = ["stonith_admin", "--query", id];
                (Severity::Notice, text, Remedy::run("Test the device", query))
            }
        })
    }

    /// Returns a warning if a device for `target` may switch another machine.
    fn wrong_machine(&self, target: &str) -> Option<(Severity, Text, Remedy)> {
        let found =
            self.facts.ambiguous.iter().find(|one| one.nodes.iter().any(|node| node == target))?;
        let advice =
            format!("Name its node: pcs stonith update {} pcmk_host_list=NODE", found.device);
        Some((Severity::Warning, found.describe(), Remedy::manual(advice)))
    }

    /// Returns a warning if the last attempt to fence `target` failed. Manual confirmations are
    /// skipped, because they say nothing about the devices.
    fn last_failure(&self, target: &str) -> Option<(Severity, Text, Remedy)> {
        let last = self.facts.history.iter().rev().find(|one| {
            let has_result = match one.outcome {
                Outcome::Pending => false,
                Outcome::Done => !one.devices.is_empty(),
                Outcome::Failed => true,
            };
            has_result && one.target == target && one.action != "on"
        })?;
        (last.outcome == Outcome::Failed).then(|| {
            let clear = ["pcs", "stonith", "history", "cleanup", target];
            let remedy = Remedy::run("Repair the device, then clear the failure", clear);
            (
                Severity::Warning,
                text!("its last attempt failed ({reason})", reason = Text::quote(&last.reason)),
                remedy,
            )
        })
    }
}

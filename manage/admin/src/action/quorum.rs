//! The actions that let a partition continue without its missing nodes.

use status::live::{LiveInfo, WayBack};

use super::error::ActionError;
use crate::plan::simulate_lost;
use crate::quorum::{self, RecoveryRequest};
use crate::{Error, Result, Session};
use action::{Action, QuorumRecover, QuorumUnblock};

/// Returns the action that lets this partition act without its missing nodes, if it needs one
/// and would accept it.
pub fn of_missing_nodes(info: &LiveInfo) -> Option<Action> {
    let nodes = info.missing_nodes();
    match info.way_back().filter(|_| info.living_nodes(quorum::now()).is_empty())? {
        WayBack::Fencing if info.quorate => None,
        WayBack::Fencing | WayBack::Unblock => Some(QuorumUnblock { nodes }.into()),
        WayBack::Recover => Some(QuorumRecover { nodes }.into()),
        WayBack::Elsewhere { .. }
        | WayBack::SilentMember { .. }
        | WayBack::NoCopy
        | WayBack::OnlyArbitrators
        | WayBack::Other => None,
    }
}

impl Session {
    /// Performs a recovery for a user who has confirmed that `nodes` are off.
    pub(super) fn continue_without(
        &mut self,
        nodes: &[String],
        request: RecoveryRequest,
    ) -> Result {
        self.check_missing(nodes)?;
        let checked = self.check_recovery(request)?;
        if self.is_dry_run() {
            if self.cluster()?.info()?.awaits_configuration() {
                let text = "The cluster has not loaded its configuration yet, so it cannot fence or \
                            show a plan. Switch the missing nodes off first.";
                self.warn(crate::Progress::Action(format!("Warning: {text}")));
            }
            return self.simulate_quorum(nodes);
        }
        let fenced = self.fence_missing(checked)?;
        self.complete_recovery(fenced)?;
        self.announce("The cluster goes on without the missing nodes".to_owned());
        Ok(())
    }

    /// Checks that the user's confirmation is about exactly the nodes that are missing now.
    fn check_missing(&mut self, nodes: &[String]) -> Result {
        if !self.is_live() {
            return Err(Error::NeedsCluster);
        }
        let info = self.cluster()?.info()?;
        let missing = info.missing_nodes();
        // The log can still wait for voters that were removed from corosync.conf.
        let absent = [info.missing_nodes(), info.missing_voters()].concat();
        let message = if let Some(node) = nodes.iter().find(|node| !absent.contains(node)) {
            format!("{node} is not a missing node of this cluster.")
        } else if let Some(node) = missing.iter().find(|node| !nodes.contains(node)) {
            format!("{node} is missing too. Start it, or name it as well.")
        } else {
            return Ok(());
        };
        Err(ActionError::field("nodes", message).into())
    }

    /// Simulates that the nodes count as off, and that this partition has quorum.
    fn simulate_quorum(&mut self, nodes: &[String]) -> Result {
        let mut after = self.cib()?;
        if let Some(dry_run) = self.dry_run() {
            dry_run.resume();
        }
        simulate_lost(&mut after, nodes, |_| true)?;
        after.set("have-quorum", "1");
        self.simulate_event(|cib| *cib = after)
    }

    /// Keeps the simulation of a fencing or a confirmation from starting resources in a partition
    /// that still cannot act afterwards. Returns a sentence that says what else is needed.
    pub(super) fn simulate_lack_of_quorum(&mut self) -> Result<Option<String>> {
        if !self.is_live() {
            return Ok(None);
        }
        let info = self.cluster()?.info()?;
        if !info.quorate {
            self.simulate_event(|cib| {
                cib.set("have-quorum", "0");
            })?;
        } else if matches!(info.way_back(), None | Some(WayBack::Fencing)) {
            return Ok(None);
        } else if matches!(info.way_back(), Some(WayBack::SilentMember { .. })) {
            let advice = info.way_back_advice();
            return Ok(advice.map(|advice| format!("No resource starts yet, because {advice}.")));
        }
        let alternative = of_missing_nodes(&info)
            .map(|action| format!(", or choose \"{}\" on the overview", action.title()));
        Ok(Some(format!(
            "No resource starts yet, because too few nodes are here for quorum. Start the missing \
             nodes{}.",
            alternative.unwrap_or_default()
        )))
    }
}

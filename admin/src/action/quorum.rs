//! The actions that let a partition continue without its missing nodes.

use status::live::LiveInfo;

use super::error::ActionError;
use super::kinds::Action;
use super::titles::names;
use crate::plan::simulate_lost;
use crate::quorum::{self, Continuation};
use crate::{Error, Progress, Result, Session};

impl Action {
    /// Returns the action that lets this partition act without its missing nodes, if it needs one.
    pub fn of_missing_nodes(info: &LiveInfo) -> Option<Self> {
        let nodes = quorum::missing(info);
        Some(match Continuation::of(info)? {
            Continuation::Unblock => Self::QuorumUnblock { nodes },
            Continuation::Recover => Self::QuorumRecover { nodes },
        })
    }
}

impl Session {
    /// Performs `pcs quorum unblock` for a user who has confirmed that the nodes are off.
    pub(super) fn stop_waiting(&mut self, nodes: &[String]) -> Result {
        self.check_missing(nodes)?;
        self.check_unblock()?;
        if self.is_dry_run() {
            return self.simulate_quorum(nodes);
        }
        if quorum::has_fence_device(&self.cib()?) {
            for node in nodes {
                self.announce(format!("Fencing {node}"));
                if let Some(warning) = self.fence_missing(node)? {
                    self.warn(Progress::Action(format!("Warning: {warning}")));
                }
            }
        }
        self.unblock_quorum()?;
        self.announce(format!("The cluster no longer waits for {}", names(nodes, "nodes")));
        Ok(())
    }

    /// Performs `pcs quorum recover`.
    pub(super) fn give_up(&mut self, nodes: &[String]) -> Result {
        let info = self.check_missing(nodes)?;
        if !self.is_dry_run() {
            self.recover_quorum(nodes)?;
            self.announce(format!("The cluster goes on without {}", names(nodes, "nodes")));
            return Ok(());
        }
        if info.dc_has_log {
            let text = "The nodes that are here are enough to decide. Nothing has to be given up.";
            return Err(ActionError::new(text).into());
        }
        self.simulate_quorum(nodes)
    }

    /// Checks that the user's confirmation is about exactly the nodes that are missing now.
    fn check_missing(&mut self, nodes: &[String]) -> Result<LiveInfo> {
        if !self.is_live() {
            return Err(Error::NeedsCluster);
        }
        let info = self.cluster()?.info()?;
        let missing = quorum::missing(&info);
        let message = if let Some(node) = nodes.iter().find(|node| !missing.contains(node)) {
            format!("{node} is not a missing node of this cluster.")
        } else if let Some(node) = missing.iter().find(|node| !nodes.contains(node)) {
            format!("{node} is missing too. Start it, or name it as well.")
        } else {
            return Ok(info);
        };
        Err(ActionError::field("nodes", message).into())
    }

    /// Simulates that the nodes count as off, and that this partition has quorum.
    fn simulate_quorum(&mut self, nodes: &[String]) -> Result {
        let mut after = self.cib()?;
        self.warn(Progress::Action(format!("Warning: {}.", quorum::age_warning(&after))));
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
        } else if Continuation::of(&info) != Some(Continuation::Recover) {
            return Ok(None);
        }
        let alternative = Action::of_missing_nodes(&info)
            .map(|action| format!(", or choose \"{}\" on the overview", action.title()));
        Ok(Some(format!(
            "No resource starts yet, because too few nodes are here for quorum. Start the missing \
             nodes{}.",
            alternative.unwrap_or_default()
        )))
    }
}

//! Handles operator requests that change the expected votes or give up on missing nodes.
//!
//! A partition can act only if it has quorum and contains a majority of the log's voters. Requests
//! that would give it quorum without that majority are rejected. In a two-node cluster, one node
//! can continue alone if an operator confirms that the other is off.

use crmd::core::Now;
use membership::raft::{self, Licence, Objection, Rejection};
use model::{ExitCode, NodeId};

use super::interface::Output;
use super::message::{Caller, Outcome, PeerMessage, ToolId};
use super::node_core::NodeCore;
use super::state::{ContinueRequest, Pending};

impl NodeCore {
    /// Sets the expected votes on all members.
    pub(super) fn expect_votes(&self, votes: u32, out: &mut Vec<Output>) -> Outcome {
        if let Some(why) = self.missing_voters_error() {
            return Outcome::refused(ExitCode::Quorum, why);
        }
        out.push(Output::ExpectVotes(votes));
        for node in self.others() {
            self.send(node, PeerMessage::ExpectedVotes(votes), out);
        }
        Outcome::done()
    }

    /// Handles `pcs quorum unblock`. Returns `None` if the response is deferred until this node has
    /// become the only voter.
    pub(super) fn unblock(
        &mut self,
        now: Now,
        tool: ToolId,
        caller: Caller,
        out: &mut Vec<Output>,
    ) -> Option<Outcome> {
        if let Some(pending) = self.requests.going_alone() {
            // The other node was just fenced and this node is already about to continue alone, so
            // reuse that request.
            *pending = Pending::OperatorContinue(ContinueRequest {
                tool,
                caller,
                lost: Vec::new(),
                is_permanent: false,
            });
            return None;
        }
        let alone_of_pair = self.view.members.len() == 1 && self.consensus.voters().len() == 2;
        if !alone_of_pair {
            if let Some(why) = self.missing_voters_error() {
                return Some(Outcome::refused(ExitCode::Quorum, why));
            }
            out.push(Output::SoleVoter);
            return Some(Outcome::done());
        }
        let me = self.settings.me;
        let lost = self.consensus.voters().into_iter().filter(|voter| *voter != me).collect();
        self.request_continue(
            now,
            ContinueRequest { tool, caller, lost, is_permanent: false },
            Licence::Confirmed,
        )
    }

    /// Handles `pcs quorum recover`, which lets the cluster continue after a majority of its nodes
    /// is permanently lost. Changes that only the lost nodes had are discarded.
    ///
    /// Returns the error if the request is rejected, or `None` if the response is deferred.
    pub(super) fn recover(
        &mut self,
        now: Now,
        tool: ToolId,
        caller: Caller,
        lost: &[String],
    ) -> Option<Outcome> {
        let is_named = |name: &str| lost.iter().any(|other| other == name);
        let known = |name: &&String| self.settings.nodelist.values().any(|n| n.as_str() == *name);
        if let Some(unknown) = lost.iter().find(|name| !known(name)) {
            let text = format!("{unknown} is no node of this cluster");
            return Some(Outcome::refused(ExitCode::NoSuch, text));
        }
        let absent = |id: &&NodeId| !self.view.members.contains_key(id);
        let (gone, here): (Vec<NodeId>, Vec<NodeId>) =
            self.settings.nodelist.keys().copied().partition(|id| absent(&id));
        if let Some(member) = here.iter().map(|id| self.name_of(*id)).find(|name| is_named(name)) {
            let text = format!("{member} is not lost: its heartbeats arrive; nothing was done");
            return Some(Outcome::refused(ExitCode::Unsafe, text));
        }
        let unnamed: Vec<String> =
            gone.iter().map(|id| self.name_of(*id)).filter(|name| !is_named(name)).collect();
        if !unnamed.is_empty() {
            let text = format!(
                "{} not here, too: name every node that is lost for ever, and start the others; nothing \
                 was done",
                if let [one] = unnamed.as_slice() {
                    format!("{one} is")
                } else {
                    format!("{} are", unnamed.join(", "))
                }
            );
            return Some(Outcome::refused(ExitCode::Usage, text));
        }
        let request = ContinueRequest { tool, caller, lost: gone, is_permanent: true };
        self.request_continue(now, request, Licence::Recovered)
    }

    fn request_continue(
        &mut self,
        now: Now,
        request: ContinueRequest,
        licence: Licence,
    ) -> Option<Outcome> {
        if let Some(why) = self.consensus.why_not_alone(licence) {
            return Some(Outcome::refused(ExitCode::Quorum, why));
        }
        let id = self.requests.open(Pending::OperatorContinue(request));
        self.notify_consensus(now, raft::Event::GoAlone { id, licence });
        None
    }

    /// Completes an operator's request to continue without the missing nodes, after this node has
    /// durably become the only voter.
    pub(super) fn complete_continue(
        &mut self,
        now: Now,
        request: ContinueRequest,
        out: &mut Vec<Output>,
    ) {
        let ContinueRequest { tool, caller, lost, is_permanent: for_ever } = request;
        for node in lost {
            let name = self.name_of(node);
            if !self.fencer.is_off(&self.target(&name)) {
                // Record the lost node as confirmed off. This fails only if it has just returned,
                // and then it needs no confirmation.
                let _confirmed = self.confirm_off(now, caller.clone(), &name);
            }
        }
        if for_ever || self.small_quorum.size().is_some() {
            let votes = u32::try_from(self.view.members.len()).unwrap_or(u32::MAX);
            out.push(Output::ExpectVotes(votes));
            for node in self.others() {
                self.send(node, PeerMessage::ExpectedVotes(votes), out);
            }
        }
        out.push(Output::Reply { id: tool, outcome: Outcome::done() });
    }

    /// Builds the error to return when an operator asks to continue without the missing nodes and
    /// the request is rejected.
    pub(super) fn continue_rejection(&self, reason: &Rejection) -> Outcome {
        if let Some(why) = self.log_stopped() {
            let text = format!("this node takes no part in the log any more: {why}");
            return Outcome::refused(ExitCode::IoErr, text);
        }
        let Rejection::Objection { node, objection } = reason else {
            return super::effects::refusal(reason);
        };
        let name = self.name_of(*node);
        let text = match objection {
            Objection::Newer => format!(
                "{name} has newer changes than this node: type the same command there; nothing was done"
            ),
            Objection::Rival => {
                format!("the same was typed on {name}, which goes on; nothing was done here")
            }
            Objection::Silent => format!(
                "{name} is here and does not say how new its changes are: restart the cluster there, or \
                 stop it and name it as lost, too; nothing was done"
            ),
        };
        Outcome::refused(ExitCode::Quorum, text)
    }

    /// Returns an error message that names the missing voters if this partition lacks a majority of
    /// the log's voters.
    fn missing_voters_error(&self) -> Option<String> {
        let voters = self.consensus.voters();
        let missing: Vec<String> = voters
            .iter()
            .filter(|voter| !self.view.members.contains_key(voter))
            .map(|voter| self.name_of(*voter))
            .collect();
        if (voters.len() - missing.len()) * 2 > voters.len() {
            return None;
        }
        Some(format!(
            "{} of the {} nodes that hold the configuration are missing ({}), and no number of votes \
             makes up for them; start them. Nothing was done",
            missing.len(),
            voters.len(),
            missing.join(", ")
        ))
    }
}

//! Handles operator requests that change the expected votes or give up on missing nodes.
//!
//! All of them take the same steps: they promote this node's copy of the log if the members lack a
//! majority of its voters, record the missing nodes as off, set the votes, and wait for a DC. The
//! client has tried to fence the missing nodes before.

use crmd::core::Now;
use membership::raft::{self, Licence, LogRole, NewestCopy, Objection, Rejection};
use model::{ExitCode, NodeId};
use status::live::WayBack;

use super::interface::Output;
use super::message::{Caller, Outcome, PeerMessage, ToolId};
use super::node_core::NodeCore;
use super::state::{ContinueRequest, Pending};

/// The time within which a recovery command must lead to a DC. Clients wait a little longer.
const DC_TIMEOUT_MS: u64 = 20_000;

impl NodeCore {
    /// Returns the way in which an operator can give this partition a DC. Returns `None` if it has
    /// one, is about to elect one, or has no configuration to continue with.
    pub fn way_back(&self) -> Option<WayBack> {
        let (consensus, quorate) = (&self.consensus, self.view.quorate);
        let members = self.view.members.len();
        let can_elect = match consensus.standing() {
            LogRole::Stopped => members > 1,
            LogRole::Empty => return self.way_to_first_log(),
            LogRole::Blank | LogRole::Learner | LogRole::Voter | LogRole::Outsider => {
                consensus.has_voter_majority()
            }
        };
        if self.has_dc() || (quorate && can_elect) || consensus.is_replacing() {
            return None;
        }
        if self.has_only_arbitrators() {
            return (members > 0).then_some(WayBack::OnlyArbitrators);
        }
        // In a larger half, a member that has met the missing voters may hold the licence. This node
        // stops counting on that once it takes all of them for off.
        let may_follow =
            || consensus.is_continuing_as_half() || !self.unconfirmed_nodes().is_empty();
        let is_licensed_by_fencing = self.lost_voters().is_some_and(|lost| {
            (lost.len() > 1 && may_follow()) || self.can_outlive_peer() || self.starts_alone()
        });
        if is_licensed_by_fencing && !self.is_fenced_from_storage() {
            return Some(WayBack::Fencing);
        }
        let (nodes, has_voters) = (self.settings.nodelist.len(), consensus.has_voter_majority());
        // A recovery without a majority of the voters needs a response from every member.
        if let Some(first) =
            self.peers.pings.silent_peers().next().filter(|_| !quorate && !has_voters)
        {
            let node = if self.is_own_fault() { self.settings.me } else { first };
            return Some(WayBack::SilentMember { node: self.name_of(node) });
        }
        let is_unblocked = nodes <= 2 || members >= nodes || (has_voters && 2 * members > nodes);
        let copy = match consensus.newest_copy() {
            // A newer log knows the voters better.
            NewestCopy::On(node) if consensus.is_stuck(node) => NewestCopy::On(node),
            copy @ (NewestCopy::Here
            | NewestCopy::On(_)
            | NewestCopy::Unknown(_)
            | NewestCopy::Nowhere) => {
                if has_voters {
                    NewestCopy::Here
                } else {
                    copy
                }
            }
        };
        Some(match copy {
            NewestCopy::Here if is_unblocked => WayBack::Unblock,
            NewestCopy::Here => WayBack::Recover,
            // That member is about to admit this node.
            NewestCopy::On(node) if quorate && !consensus.is_stuck(node) => return None,
            NewestCopy::On(node) => WayBack::Elsewhere { node: self.name_of(node) },
            NewestCopy::Unknown(node) if self.log_stopped().is_some() => {
                WayBack::Elsewhere { node: self.name_of(node) }
            }
            NewestCopy::Unknown(node) => WayBack::SilentMember { node: self.name_of(node) },
            NewestCopy::Nowhere => WayBack::NoCopy,
        })
    }

    /// Returns the way for members that have a `cib.xml` but no log, as during a move from Pacemaker.
    fn way_to_first_log(&self) -> Option<WayBack> {
        let (nodes, members) = (self.settings.nodelist.len(), self.view.members.len());
        self.consensus.creator_without_absent().map(|creator| {
            if self.has_only_arbitrators() {
                WayBack::OnlyArbitrators
            } else if creator != self.settings.me {
                WayBack::Elsewhere { node: self.name_of(creator) }
            } else if nodes <= 2 || 2 * members > nodes {
                WayBack::Unblock
            } else {
                WayBack::Recover
            }
        })
    }

    /// Returns the way that the status shows. It is [`Self::way_back`], unless a member keeps a
    /// partition with quorum from having a DC. Once that member is stopped, it is a missing node.
    pub fn advised_way_back(&self) -> Option<WayBack> {
        // One of two voters needs no other member to outlive its peer.
        let continues_alone =
            self.lost_voters().is_some_and(|lost| lost.len() == 1) && self.can_outlive_peer();
        let is_stuck = self.view.quorate && !self.has_dc() && !continues_alone;
        match self.member_to_stop().filter(|_| is_stuck) {
            Some(node) => Some(WayBack::SilentMember { node: self.name_of(node) }),
            None => self.way_back(),
        }
    }

    /// Returns one end of a broken connection between members. The choice ignores the voters,
    /// because a node without connections may know an outdated set.
    fn member_to_stop(&self) -> Option<NodeId> {
        let (me, others) = (self.settings.me, self.others());
        if self.peers.pings.silent_peers().next().is_none() {
            let mut reported =
                others.into_iter().filter_map(|node| self.current_report(node)?.first_silent);
            return reported.find(|node| self.peers.pings.has_started(*node));
        }
        let peer = others.into_iter().find(|node| self.peers.pings.is_unreachable(*node))?;
        // Of two members, the one that may run resources stays.
        let is_newcomer = self.view.members.len() == 2
            && !self.is_active_member(me)
            && self.is_active_member(peer);
        Some(if self.is_own_fault() || is_newcomer { me } else { peer })
    }

    /// Returns `true` if this node's port is closed, or none of several other members responds.
    fn is_own_fault(&self) -> bool {
        let silent = self.peers.pings.silent_peers().count();
        self.peers.pings.is_port_closed() || (silent > 1 && silent + 1 == self.view.members.len())
    }

    /// Returns `true` if no member can run resources. Arbitrators must not give up the other nodes,
    /// which would return without fencing them.
    fn has_only_arbitrators(&self) -> bool {
        self.view.members.keys().all(|node| self.controller.is_arbitrator(*node))
    }

    pub(super) fn has_dc(&self) -> bool {
        let leadership = self.log.leadership();
        self.view.quorate
            && leadership.leader.is_some()
            && (leadership.acting || !leadership.is_leader)
    }

    pub(super) fn absent_nodes(&self) -> Vec<NodeId> {
        self.settings
            .nodelist
            .keys()
            .copied()
            .filter(|node| !self.view.members.contains_key(node))
            .collect()
    }

    /// Returns the absent nodes that neither a device nor an operator has confirmed off.
    fn unconfirmed_nodes(&self) -> Vec<NodeId> {
        let mut nodes = self.absent_nodes();
        nodes.retain(|node| {
            self.fencing_proof(*node).is_none() && !self.controller.is_arbitrator(*node)
        });
        nodes
    }

    /// Handles `pcs quorum expected-votes`. Returns `None` if the response is deferred.
    pub(super) fn expect_votes(
        &mut self,
        now: Now,
        (tool, caller): (ToolId, Caller),
        votes: u32,
        out: &mut Vec<Output>,
    ) -> Option<Outcome> {
        if self.has_dc() {
            self.set_votes(votes, out);
            return Some(Outcome::done());
        }
        let unconfirmed = self.unconfirmed_nodes();
        // A majority of the voters elects a DC, which fences the nodes that may run resources.
        if !unconfirmed.is_empty() && !self.consensus.has_voter_majority() {
            return Some(self.refusal_for_missing(&unconfirmed));
        }
        let request = ContinueRequest { tool, caller, lost: Vec::new(), votes: Some(votes) };
        self.request_continue(now, request, out)
    }

    fn set_votes(&self, votes: u32, out: &mut Vec<Output>) {
        out.push(Output::ExpectVotes(votes));
        for node in self.others() {
            self.send(node, PeerMessage::ExpectedVotes(votes), out);
        }
    }

    fn refusal_for_missing(&self, nodes: &[NodeId]) -> Outcome {
        let names: Vec<String> = nodes.iter().map(|node| self.name_of(*node)).collect();
        let text = format!(
            "nodes that hold the configuration are missing ({}), and changing the votes cannot \
             replace them; start them, or see 'pcs status'. Nothing was done",
            names.join(", ")
        );
        Outcome::refused(ExitCode::Quorum, text)
    }

    /// Handles `pcs quorum unblock`. Returns `None` if the response is deferred.
    pub(super) fn unblock(
        &mut self,
        now: Now,
        tool: ToolId,
        caller: Caller,
        out: &mut Vec<Output>,
    ) -> Option<Outcome> {
        let lost = self.absent_nodes();
        let way_back = self.way_back();
        let is_pair_of_voters =
            self.consensus.standing() != LogRole::Empty && self.consensus.voters().len() <= 2;
        if way_back == Some(WayBack::Recover)
            && !is_pair_of_voters
            && self.lost_voters().is_none()
            && !self.consensus.has_voter_majority()
        {
            return Some(self.refusal_for_missing(&lost));
        }
        let lacks_votes =
            !self.view.quorate && 2 * self.view.members.len() <= self.settings.nodelist.len();
        let votes = lacks_votes.then(|| self.member_count());
        self.request_continue(now, ContinueRequest { tool, caller, lost, votes }, out)
    }

    /// Returns the number of members. As the expected votes, membership raises it to their votes.
    fn member_count(&self) -> u32 {
        u32::try_from(self.view.members.len()).unwrap_or(u32::MAX)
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
        out: &mut Vec<Output>,
    ) -> Option<Outcome> {
        let is_named = |name: &str| lost.iter().any(|other| other == name);
        let known = |name: &&String| self.settings.nodelist.values().any(|n| n.as_str() == *name);
        if let Some(unknown) = lost.iter().find(|name| !known(name)) {
            let text = format!("{unknown} is not a node of this cluster");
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
                "{} missing, too: name every node that is permanently lost, and start the \
                 others; nothing was done",
                if let [one] = unnamed.as_slice() {
                    format!("{one} is")
                } else {
                    format!("{} are", unnamed.join(", "))
                }
            );
            return Some(Outcome::refused(ExitCode::Usage, text));
        }
        // A fencing by this command may already have led to a DC.
        if self.has_dc() && (gone.is_empty() || !self.unconfirmed_nodes().is_empty()) {
            let text = "the present nodes already have a majority; no recovery is needed";
            return Some(Outcome::refused(ExitCode::Quorum, text));
        }
        let votes = Some(self.member_count());
        self.request_continue(now, ContinueRequest { tool, caller, lost: gone, votes }, out)
    }

    fn request_continue(
        &mut self,
        now: Now,
        mut request: ContinueRequest,
        out: &mut Vec<Output>,
    ) -> Option<Outcome> {
        if matches!(self.consensus.standing(), LogRole::Empty | LogRole::Stopped)
            && self.consensus.creator_without_absent() != Some(self.settings.me)
        {
            let (_, why) = self.log_obstacle(false)?;
            return Some(Outcome::refused(ExitCode::Quorum, format!("{why}; nothing was done")));
        }
        if self.has_only_arbitrators() {
            let text =
                "no node that can run resources is online; nothing was done, start one first";
            return Some(Outcome::refused(ExitCode::Quorum, text));
        }
        let must_promote = match self.way_back() {
            None => {
                request.lost.clear();
                false
            }
            // A half that can get no licence here continues by the operator's word.
            Some(WayBack::Fencing) => {
                !(self.can_outlive_peer()
                    || self.starts_alone()
                    || self.consensus.is_continuing_as_half())
                    && self.unconfirmed_nodes().iter().any(|node| request.lost.contains(node))
                    && self.consensus.newest_copy() == NewestCopy::Here
            }
            Some(WayBack::Elsewhere { node }) => {
                return Some(Outcome::refused(ExitCode::Quorum, is_newer(&node)));
            }
            // Several voters that are a majority keep their copies.
            Some(_) if self.consensus.has_voter_majority() => {
                self.consensus.is_sole_voter()
                    && self.unconfirmed_nodes().iter().all(|node| request.lost.contains(node))
            }
            Some(_) => true,
        };
        if must_promote {
            let licence = Licence::Promoted { at: now.wall };
            if let Some(why) = self.consensus.why_not_alone(licence) {
                return Some(Outcome::refused(ExitCode::Quorum, why));
            }
            let id = self.log.requests.open(Pending::OperatorContinue(request));
            self.notify_consensus(now, raft::Event::GoAlone { id, licence });
        } else {
            self.complete_continue(now, request, out);
        }
        None
    }

    /// Takes the steps of an operator's request that follow the promotion.
    pub(super) fn complete_continue(
        &mut self,
        now: Now,
        request: ContinueRequest,
        out: &mut Vec<Output>,
    ) {
        let ContinueRequest { tool, caller, lost, votes } = request;
        for node in self.unconfirmed_nodes().into_iter().filter(|node| lost.contains(node)) {
            self.confirm_off(now, caller.clone(), &self.name_of(node));
        }
        out.push(Output::SoleVoter);
        if let Some(votes) = votes {
            self.set_votes(votes, out);
        }
        self.going_alone.await_dc(tool, now.monotonic + DC_TIMEOUT_MS);
    }

    /// Responds to the recovery commands once there is a DC, or their time is over.
    pub(super) fn respond_to_recoveries(&mut self, now: Now, out: &mut Vec<Output>) {
        for id in self.going_alone.take_commands(now.monotonic, self.has_dc()) {
            let text = "the cluster still has no DC; 'pcs status' shows the reason";
            let outcome = if self.has_dc() {
                Outcome::done()
            } else {
                Outcome::refused(ExitCode::NoDc, text)
            };
            out.push(Output::Reply { id, outcome });
        }
    }

    /// Builds the error to return when an operator asks to continue without the missing nodes and
    /// the request is rejected.
    pub(super) fn continue_rejection(&self, reason: &Rejection) -> Outcome {
        if let Some(why) = self.log_stopped() {
            let text = format!("the replicated log has stopped on this node: {why}");
            return Outcome::refused(ExitCode::IoErr, text);
        }
        let Rejection::Objection { node, objection } = reason else {
            return super::effects::refusal(reason);
        };
        let name = self.name_of(*node);
        let text = match objection {
            // An earlier version takes this node for a voter, and so sees no need to recover.
            Objection::Newer if self.consensus.superseded_by().is_some() => {
                format!(
                    "{}. If it refuses there, first stop the cluster on this node",
                    is_newer(&name)
                )
            }
            Objection::Newer => is_newer(&name),
            Objection::Rival => {
                format!(
                    "the same command was run on {name}, which performs the recovery; nothing \
                     was done here"
                )
            }
            Objection::Silent => format!(
                "{name} is online but does not report the version of its configuration. Restart \
                 the cluster there, or stop that node and add it to the list of lost nodes; \
                 nothing was done"
            ),
        };
        Outcome::refused(ExitCode::Quorum, text)
    }
}

fn is_newer(node: &str) -> String {
    format!("{node} has newer changes than this node: run the same command there; nothing was done")
}

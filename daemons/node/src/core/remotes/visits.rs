//! Finds out for the DC which members reach a remote node.

use crmd::core::{Event, Now};
use model::remote::{Endpoint, Stamp};
use model::{NodeId, NodeName};

use super::Remotes;
use super::interface::{Effect, Facts};
use super::surveys::SurveyResult;
use crate::core::message::RemoteMessage;
use crate::core::remote_io::{Errand, RemoteOutput};

/// The time limit of a member's visit. The fencing of a dead remote node is this much later.
const PROBE_MS: u64 = 400;
/// The longest wait for a member's response.
const SURVEY_MS: u64 = 2_000;

impl Remotes {
    /// Asks the members to visit the remote node `node`.
    pub(super) fn begin_survey(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        node: NodeId,
        out: &mut Vec<Effect>,
    ) {
        let name = NodeName::from(facts.name_of(node));
        let mut asked: Vec<NodeId> = facts.view.members.keys().copied().collect();
        asked.retain(|one| facts.knows_visits(*one) && !facts.controller.is_arbitrator(*one));
        let survey = self.surveys.begin(node, &asked, now.monotonic + SURVEY_MS);
        for member in asked {
            let message = RemoteMessage::Probe { name: name.clone(), survey };
            facts.send_remote_message(member, message, out);
        }
    }

    /// Visits a remote node for a survey.
    pub(super) fn probe(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        errand: Errand,
        name: &NodeName,
        out: &mut Vec<Effect>,
    ) {
        let Some(endpoint) = facts.endpoint_of(now, name) else {
            return self.visited(facts, errand, None, out);
        };
        let visit = RemoteOutput::Visit { errand, endpoint, grant: None, limit_ms: PROBE_MS };
        out.push(Effect::Remote(visit));
    }

    pub(super) fn visited(
        &mut self,
        facts: &Facts<'_>,
        errand: Errand,
        stamp: Option<Stamp>,
        out: &mut Vec<Effect>,
    ) {
        match (errand, stamp) {
            (Errand::Probe { asker, survey }, stamp) => {
                let message = RemoteMessage::Probed { survey, is_reached: stamp.is_some() };
                facts.send_remote_message(asker, message, out);
            }
            (Errand::Lease(name), Some(stamp)) => self.feeds.note_stamp(name, stamp),
            (Errand::Lease(_), None) => {}
        }
    }

    /// Tells the controller about the surveys that have ended.
    pub(super) fn end_surveys(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        // After a stall, the responses may still be queued.
        if facts.listening.follows_stall() {
            return;
        }
        while let Some(SurveyResult { node, reached, missed }) =
            self.surveys.take_ended(now.monotonic, facts.view)
        {
            out.push(Effect::Controller(Event::Surveyed { node, reached, missed }));
        }
    }
}

impl Facts<'_> {
    pub(super) fn knows_visits(&self, node: NodeId) -> bool {
        node == self.settings.me || self.peer_reports.get(node).is_some_and(|one| one.knows_visits)
    }

    /// Returns the address at which this node would connect to a remote node.
    pub(super) fn endpoint_of(&self, now: Now, name: &NodeName) -> Option<Endpoint> {
        if let Some(host) = self.controller.host_of_guest(name.as_str()) {
            return pengine::replica_endpoint(self.store.committed(), name.as_str(), host.as_str());
        }
        let me = self.name_of(self.settings.me);
        pengine::remote_endpoint(self.store.committed(), name.as_str(), &me, now.wall)
    }
}

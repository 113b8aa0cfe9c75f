//! Finds out for the DC which members reach a remote node.

use crmd::core::{Event, Now};
use model::remote::{Endpoint, Stamp};
use model::{NodeId, NodeName};

use crate::core::interface::Output;
use crate::core::message::RemoteMessage;
use crate::core::node_core::NodeCore;
use crate::core::remote_io::{Errand, RemoteOutput};
use crate::core::state::SurveyResult;

/// The time limit of a member's visit. The fencing of a dead remote node is this much later.
const PROBE_MS: u64 = 400;
/// The longest wait for a member's response.
const SURVEY_MS: u64 = 2_000;

impl NodeCore {
    pub(super) fn knows_visits(&self, node: NodeId) -> bool {
        node == self.settings.me || self.peer_reports.get(node).is_some_and(|one| one.knows_visits)
    }

    /// Returns the address at which this node would connect to a remote node.
    pub(super) fn endpoint_of(&self, now: Now, name: &NodeName) -> Option<Endpoint> {
        let me = self.name_of(self.settings.me);
        pengine::remote_endpoint(self.store.committed(), name.as_str(), &me, now.wall)
    }

    /// Asks the members to visit the remote node `node`.
    pub(in crate::core) fn begin_survey(&mut self, now: Now, node: NodeId, out: &mut Vec<Output>) {
        let name = NodeName::from(self.name_of(node));
        let mut asked: Vec<NodeId> = self.view.members.keys().copied().collect();
        asked.retain(|one| self.knows_visits(*one) && !self.controller.is_arbitrator(*one));
        let survey = self.remote_links.surveys.begin(node, &asked, now.monotonic + SURVEY_MS);
        for member in asked {
            let message = RemoteMessage::Probe { name: name.clone(), survey };
            self.send_remote_message(now, member, message, out);
        }
    }

    /// Visits a remote node for a survey.
    pub(super) fn probe(
        &mut self,
        now: Now,
        errand: Errand,
        name: &NodeName,
        out: &mut Vec<Output>,
    ) {
        let Some(endpoint) = self.endpoint_of(now, name) else {
            return self.visited(now, errand, None, out);
        };
        let visit = RemoteOutput::Visit { errand, endpoint, grant: None, limit_ms: PROBE_MS };
        out.push(Output::Remote(visit));
    }

    pub(super) fn visited(
        &mut self,
        now: Now,
        errand: Errand,
        stamp: Option<Stamp>,
        out: &mut Vec<Output>,
    ) {
        match (errand, stamp) {
            (Errand::Probe { asker, survey }, stamp) => {
                let message = RemoteMessage::Probed { survey, is_reached: stamp.is_some() };
                self.send_remote_message(now, asker, message, out);
            }
            (Errand::Lease(name), Some(stamp)) => self.remote_links.bridge.note_stamp(name, stamp),
            (Errand::Lease(_), None) => {}
        }
    }

    /// Tells the controller about the surveys that have ended.
    pub(super) fn end_surveys(&mut self, now: Now) {
        // After a stall, the responses may still be queued.
        if self.listening.follows_stall() {
            return;
        }
        while let Some(SurveyResult { node, reached, missed }) =
            self.remote_links.surveys.take_ended(now.monotonic, &self.view)
        {
            self.notify_controller(now, Event::Surveyed { node, reached, missed });
        }
    }
}

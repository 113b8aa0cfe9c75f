//! The DC's open questions about which members reach a remote node.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, View};

/// One question to the members.
#[derive(Debug)]
struct Survey {
    number: u64,
    until: Monotonic,
    /// The response of each member that was asked, once it has arrived.
    responses: BTreeMap<NodeId, Option<bool>>,
}

/// The result of a survey about the remote node `node`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SurveyResult {
    pub(super) node: NodeId,
    pub(super) reached: BTreeSet<NodeId>,
    /// The members whose visit has failed, or that have not responded.
    pub(super) missed: BTreeSet<NodeId>,
}

/// The running surveys, by remote node.
#[derive(Debug, Default)]
pub(super) struct Surveys {
    running: BTreeMap<NodeId, Survey>,
    last_number: u64,
}

impl Surveys {
    /// Begins a survey in place of any other about the same remote node, and returns its number.
    pub(super) fn begin(&mut self, node: NodeId, asked: &[NodeId], until: Monotonic) -> u64 {
        self.last_number += 1;
        let responses = asked.iter().map(|member| (*member, None)).collect();
        self.running.insert(node, Survey { number: self.last_number, until, responses });
        self.last_number
    }

    pub(super) fn note_response(&mut self, number: u64, from: NodeId, is_reached: bool) {
        let survey = self.running.values_mut().find(|survey| survey.number == number);
        if let Some(response) = survey.and_then(|survey| survey.responses.get_mut(&from)) {
            *response = Some(is_reached);
        }
    }

    /// Removes a survey whose time is up, or that waits for no member of `view`.
    pub(super) fn take_ended(&mut self, now: Monotonic, view: &View) -> Option<SurveyResult> {
        let has_ended = |survey: &Survey| {
            let mut open = survey.responses.iter().filter(|(_, response)| response.is_none());
            now >= survey.until || open.all(|(member, _)| !view.members.contains_key(member))
        };
        let node = *self.running.iter().find(|(_, survey)| has_ended(survey))?.0;
        let responses = self.running.remove(&node)?.responses;
        let (reached, missed) =
            responses.keys().copied().partition(|member| responses[member] == Some(true));
        Some(SurveyResult { node, reached, missed })
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, Incarnation, Member};

    use super::*;

    const FAR: NodeId = NodeId(99);
    const ASKED: [NodeId; 2] = [NodeId(1), NodeId(2)];

    #[test]
    fn a_survey_ends_with_the_last_response_or_at_its_deadline() {
        let member = |id: NodeId| {
            (id, Member { id, name: "n".into(), boot: BootId(1), incarnation: Incarnation(1) })
        };
        let view = View { members: ASKED.map(member).into(), ..View::default() };
        for responds in [true, false] {
            let mut surveys = Surveys::default();
            let former = surveys.begin(FAR, &ASKED, Monotonic(100));
            let number = surveys.begin(FAR, &ASKED, Monotonic(100));
            surveys.note_response(number, NodeId(1), true);
            surveys.note_response(former, NodeId(2), true);
            assert_eq!(surveys.take_ended(Monotonic(99), &view), None);
            if responds {
                surveys.note_response(number, NodeId(2), false);
            }
            let (reached, missed) = ([NodeId(1)].into(), [NodeId(2)].into());
            let now = Monotonic(if responds { 99 } else { 100 });
            let expected = SurveyResult { node: FAR, reached, missed };
            assert_eq!(surveys.take_ended(now, &view), Some(expected));
        }
    }
}

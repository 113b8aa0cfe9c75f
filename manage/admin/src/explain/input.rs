//! Reads the CIB for `pcs resource explain`: the current one, a file or a saved scheduler input.

use cib::Element;
use client::cib_source;
use status::facts::seen;

use super::report::ExplainReport;
use super::{ExplainInput, ExplainRequest};
use crate::plan::{set_quorum, simulate_lost, simulate_online, upgrade};
use crate::votes::{Votes, tie_breaker};
use crate::{Error, Result, Session};

impl Session {
    /// Reads the whole CIB to explain, and marks nodes as up or down as the request demands. If a
    /// saved scheduler input is used, its origin is stored in `report`.
    pub(super) fn explain_input(
        &mut self,
        request: &ExplainRequest,
        report: &mut ExplainReport,
    ) -> Result<Element> {
        let document = match &request.input {
            ExplainInput::Current => {
                let mut document = self.cib()?;
                self.mark_unreachable(&mut document);
                self.without_false_changes(document)
            }
            ExplainInput::File(path) => cib_source::read_cib(path).map_err(Error::File)?,
            ExplainInput::At(time) => self.past_input(*time, None, report)?,
            ExplainInput::SeenBy(node, time) => self.past_input(*time, Some(node), report)?,
        };
        let mut document = upgrade(document)?;
        if request.simulates_nodes() {
            self.simulate_nodes(request, &mut document, report)?;
        }
        Ok(document)
    }

    /// Marks nodes as up or down in `document` as the request demands, and adds to `report` any
    /// problem that would prevent a recovery.
    fn simulate_nodes(
        &mut self,
        request: &ExplainRequest,
        document: &mut Element,
        report: &mut ExplainReport,
    ) -> Result {
        let ExplainRequest { nodes_up, nodes_down, .. } = request;
        let is_current = self.is_live() && request.input == ExplainInput::Current;
        simulate_online(document, nodes_up)?;
        report.problems = self.forecast_loss(document, nodes_down, is_current)?;
        let stays = |name: &str, is_member: bool| {
            let is_in = |names: &[String]| names.iter().any(|one| one == name);
            (is_member || is_in(nodes_up)) && !is_in(nodes_down)
        };
        let votes = match is_current {
            true => Votes::of_cluster(&self.cluster()?.info()?, &tie_breaker(self.host()), stays),
            false => Votes::of_status(&seen(document).status, stays),
        };
        let stall = votes.stall().filter(|stall| !report.problems.contains(stall));
        report.problems.extend(stall);
        // Treat a lost node as fenced unless its fencing is impossible. Without quorum, always
        // treat it as fenced, because the lack of quorum is then the more useful explanation.
        let is_fenced =
            |node: &str| !votes.is_quorate() || !report.unfenceable().any(|(name, _)| name == node);
        simulate_lost(document, nodes_down, is_fenced)?;
        set_quorum(document, votes);
        Ok(())
    }
}

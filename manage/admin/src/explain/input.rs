//! Reads the CIB for `pcs resource explain`: the current one, a file or a saved scheduler input.

use std::time::Duration;

use cib::Element;
use client::{cib_source, saved_inputs};
use pcs::cluster::protocol::{Request, SavedInput};
use status::facts::seen;
use status::time::Time;

use super::decision::Decision;
use super::report::ExplainReport;
use super::{ExplainError, ExplainInput, ExplainRequest};
use crate::hosts::{RemoteHost, node_names};
use crate::plan::{set_quorum, simulate_lost, simulate_online, upgrade};
use crate::votes::{Votes, tie_breaker};
use crate::{Error, Progress, Result, Session};

/// The timeout for fetching a saved input, so that an unreachable host does not block the request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The placeholder node name for a scheduler input that was read from the local directory instead
/// of through pcsd.
const THIS_NODE: &str = "this node";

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
            ExplainInput::At(time) => {
                let (node, SavedInput { time, file, text }) = self.saved_input(*time)?;
                let document = match cib::parse(&text) {
                    Ok(document) => document,
                    Err(source) => {
                        return Err(ExplainError::DamagedDecision { node, file, source }.into());
                    }
                };
                report.decision = Some(Decision { node, time: Time::from_unix_secs(time), file });
                document
            }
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

    /// Searches all nodes for the newest scheduler input at or before a time, and returns it with
    /// the name of its node.
    fn saved_input(&self, time: Time) -> Result<(String, SavedInput)> {
        let (host, moment) = (self.host(), time.unix_secs());
        let (names, known) = (node_names(&host.corosync_conf()?), host.known_hosts()?.known_hosts);
        let peer = |name: String| Some(RemoteHost { host: known.get(&name)?.clone(), name });
        let peers: Vec<RemoteHost> = names.into_iter().filter_map(peer).collect();
        let warn = |reason| self.warn(Progress::MissingDecisions { reason });
        let mut found = Vec::new();
        let directory = host.paths.pengine_dir();
        match saved_inputs::nearest(&directory, moment) {
            Ok(input) => found.extend(input.map(|input| (THIS_NODE.to_owned(), input))),
            Err(error) => warn(format!("{}: {error}", directory.display())),
        }
        let fields = vec![("until", moment.to_string()), ("or_oldest", "1".to_owned())];
        for (name, response) in
            host.request_all(&peers, Request::SchedulerInput, &fields, REQUEST_TIMEOUT)?
        {
            match response {
                // Ignore a response that cannot be parsed, as if the node had no saved input.
                Ok(body) => {
                    found.extend(serde_json::from_str(&body).ok().map(|input| (name, input)))
                }
                Err(error) => warn(error.text(&name)),
            }
        }
        let oldest = found.iter().map(|(_, input)| Time::from_unix_secs(input.time)).min();
        found.retain(|(_, input)| input.time <= moment);
        // Take the newest input. On a tie, the last one wins, so a copy from pcsd, which has the
        // node's real name, is preferred to the local copy.
        let newest = found.into_iter().max_by_key(|(_, input)| input.time);
        Ok(newest.ok_or(ExplainError::NoDecision { time, oldest })?)
    }
}

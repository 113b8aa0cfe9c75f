//! The reasons for the placement and the planned actions of resources.

mod answer;
mod decision;
pub(crate) mod error;
mod failure_output;
mod input;
mod partial_view;
mod past;
mod remote_nodes;
mod report;
mod runtime;
mod shared_storage;
mod text;

use std::path::PathBuf;

use cib::Element;
use client::live::Excerpt;
use pengine::excerpt;
use pengine::explain::{ExplainScope, Explained, explain_into};
use status::clock;
use status::clone_verdict::CloneSummary;
use status::indexed_cib::IndexedCib;
use status::live::Hold;
use status::time::Time;
use status::verdict::{StateSource, Verdicts};

pub use decision::{Decision, SideDecision};
pub use error::ExplainError;
pub use failure_output::FailureOutput;
pub use report::{
    ConstraintReport, ExplainReport, LastChange, Recurring, ResourceReport, Simulated,
};

use crate::plan::upgrade;
use crate::{Result, Session};

/// A request to explain one resource or all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExplainRequest {
    /// The ID of a primitive, group, clone or bundle. With `None`, all resources are explained,
    /// each with only a summary and its scores.
    pub id: Option<String>,
    pub input: ExplainInput,
    /// The nodes to treat as online.
    pub nodes_up: Vec<String>,
    /// The nodes to treat as lost. Each is also treated as fenced if its fencing can succeed.
    pub nodes_down: Vec<String>,
    /// The node whose scores the caller will show. The request fails if it is not in the
    /// configuration.
    pub node: Option<String>,
    /// `true` to omit what the controller is waiting for, past events and operation statistics,
    /// which need further requests to the cluster.
    pub without_runtime: bool,
    /// `true` if the process exits right after this request, so that the scheduler need not free
    /// its memory.
    pub is_last: bool,
}

/// The source of the cluster state to explain.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ExplainInput {
    /// The current CIB of the cluster or file that the session works on.
    #[default]
    Current,
    /// The last scheduler input at or before this time. Of a split cluster, the side with quorum
    /// counts.
    At(Time),
    /// Like `At`, for the side of which the given node was a member.
    SeenBy(String, Time),
    /// A CIB file or a saved scheduler input.
    File(PathBuf),
}

impl ExplainRequest {
    fn simulates_nodes(&self) -> bool {
        !self.nodes_up.is_empty() || !self.nodes_down.is_empty()
    }

    fn explain(&self, document: &Element) -> Explained<()> {
        let (now, options) = clock::scheduler();
        let options = pengine::Options { is_last: self.is_last, ..options };
        let scope =
            self.id.as_deref().map_or(ExplainScope::Everything, ExplainScope::ResourceAndStopped);
        let mut explained = explain_into(document, now, &options, scope, ());
        explained.resources.iter_mut().for_each(remote_nodes::remove_fencing);
        explained
    }
}

impl Session {
    /// Explains where resources run and what the cluster does about them. Nothing is changed.
    ///
    /// # Errors
    /// Returns an [`ExplainError`] if the resource, the node or the saved input does not exist.
    pub fn explain(&mut self, request: &ExplainRequest) -> Result<ExplainReport> {
        let is_live = self.is_live() && request.input == ExplainInput::Current;
        let is_now = is_live && !request.simulates_nodes();
        let simulated = request.simulates_nodes().then(|| Simulated {
            nodes_up: request.nodes_up.clone(),
            nodes_down: request.nodes_down.clone(),
        });
        let mut report =
            ExplainReport { id: request.id.clone(), simulated, ..ExplainReport::default() };
        let excerpt = match &request.id {
            Some(id) if is_now => self.explain_excerpt(request, id)?,
            _ => None,
        };
        let (mut document, mut explained) = match excerpt {
            Some(both) => both,
            None => {
                let document = self.explain_input(request, &mut report)?;
                let explained = request.explain(&document);
                (document, explained)
            }
        };
        report.is_filtered = is_live && self.is_filtered();
        let (fenced, hold) = match is_now {
            true => self.apply_absences(request, &mut document, &mut explained)?,
            false => (Vec::new(), None),
        };
        let is_held = hold.is_some();
        let mut cib = IndexedCib::new(&document).with_fenced(fenced).with_hold(hold);
        if is_live {
            let mut tickets = status::tickets::of_document(&document);
            crate::booth::add_details(&self.host().paths, &document, &mut tickets);
            cib = cib.with_tickets(tickets);
        }
        let subjects = match &request.id {
            Some(id) => explained.of(id),
            None => explained.resources.iter().collect(),
        };
        if let Some(id) = &request.id {
            if subjects.is_empty() {
                return Err(ExplainError::unknown_resource(id, &document, report.decision).into());
            }
            report.clone = CloneSummary::of(&subjects, &cib);
        }
        if let Some(node) = &request.node
            && !subjects.iter().flat_map(|one| &one.nodes).any(|known| known.node == *node)
        {
            return Err(ExplainError::UnknownNode(node.clone()).into());
        }
        let source = if is_now { StateSource::Now } else { StateSource::Hypothetical };
        let verdicts = Verdicts::new(&explained, &cib, source);
        let of = |subject| ResourceReport::new(subject, verdicts.of(subject), &cib);
        report.resources = subjects.into_iter().map(of).collect();
        let actions = explained.plan.report.actions.iter();
        // Select the fencing actions, which are the only actions with neither a source nor a
        // destination node.
        let fencing =
            actions.filter(|action| action.source.is_none() && action.destination.is_none());
        report.fencing = fencing.filter(|_| !is_held).cloned().collect();
        report.note_obstacles();
        if report.is_filtered {
            report.withhold_forecasts();
        }
        if let Some(id) = &request.id {
            report.add_details(&cib, is_now);
            if is_now && !request.without_runtime {
                self.add_runtime(&mut report, id, &document)?;
            } else if report.simulated.is_none() {
                report.add_remote_nodes(&document, None);
            }
        }
        Ok(ExplainReport { cib: Some(document), ..report })
    }

    /// Returns the fenced nodes, and the wait for an absent node. Without quorum the CIB does not
    /// show fencings, so this adds them to `document` and explains it again.
    fn apply_absences(
        &mut self,
        request: &ExplainRequest,
        document: &mut Element,
        explained: &mut Explained<()>,
    ) -> Result<(Vec<String>, Option<Hold>)> {
        if !document.get("have-quorum").is_some_and(model::is_true) {
            let info = self.cluster()?.info()?;
            if crate::fenced::mark_down(document, &info)? {
                *explained = request.explain(document);
            }
            return Ok((info.fenced_nodes(), info.hold));
        }
        let mut nodes = explained.resources.iter().flat_map(|one| &one.nodes);
        if nodes.all(|one| one.unavailable.is_empty()) {
            return Ok((Vec::new(), None));
        }
        // Access lists may hide the state from a user who can read the configuration.
        Ok((Vec::new(), self.cluster()?.info().ok().and_then(|info| info.hold)))
    }

    /// Explains a resource using only the part of the CIB that it depends on. Returns `None` if the
    /// whole CIB is needed.
    fn explain_excerpt(
        &mut self,
        request: &ExplainRequest,
        id: &str,
    ) -> Result<Option<(Element, Explained<()>)>> {
        let Excerpt { mut document, is_whole } = self.resource_excerpt(id)?;
        self.mark_unreachable(&mut document);
        let document = upgrade(self.without_false_changes(document))?;
        let explained = request.explain(&document);
        // Fall back to the whole CIB if any action is planned, because the column widths of the
        // printed actions depend on the actions of all resources.
        let is_quiet = explained.plan.report.actions.is_empty();
        let is_enough = is_whole || (is_quiet && excerpt::is_enough(&document, id, &explained));
        Ok(is_enough.then_some((document, explained)))
    }
}

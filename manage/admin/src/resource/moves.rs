//! Moves a resource with a temporary location constraint.

use std::time::Duration;

use cib::Element;
use pcs::resource::ban;

use super::leftover::Leftover;
use super::{Location, ResourceError};
use crate::plan::DryRun;
use crate::progress::TemporaryChange;
use crate::{Progress, Result, Session};

#[derive(Clone, Debug)]
pub(crate) struct MoveRequest {
    pub(crate) resource: String,
    /// The destination, or `None` for any node other than the current one.
    pub(crate) node: Option<String>,
    /// `true` to move only the promoted role.
    pub(crate) promoted: bool,
    /// The timeout for each wait for the cluster: once after the move constraint is added, and once
    /// after it is removed.
    pub(crate) timeout: Duration,
}

/// The result of a successful move.
#[derive(Clone, Debug)]
pub struct MoveOutcome {
    /// The resource's location after the temporary move constraint was removed.
    pub location: Location,
    /// `false` if the resource moved again once the temporary constraint was removed.
    pub stayed: bool,
}

impl MoveRequest {
    fn nodes(&self, cib: &Element) -> Vec<String> {
        Location::of(cib, &self.resource).into_sources(self.node.as_deref(), self.promoted)
    }

    fn is_fulfilled(&self, before: &[String], after: &[String]) -> bool {
        match &self.node {
            Some(node) => after.contains(node),
            None => !after.is_empty() && after != before,
        }
    }
}

impl Session {
    /// Moves a resource, and waits until the cluster is idle.
    ///
    /// The constraint that causes the move is removed again, also after a timeout or an interrupt.
    pub(crate) fn move_resource(&mut self, request: &MoveRequest) -> Result<MoveOutcome> {
        let (id, promoted) = (&request.resource, request.promoted);
        let cib = self.cib()?;
        if pcs::resource::find(&cib, id).is_none() {
            let similar = pcs::resource::near(&cib, id);
            return Err(ResourceError::MoveUnknown { id: id.clone(), similar }.into());
        }
        self.refuse_arbitrators(request.node.as_slice())?;
        let from = request.nodes(&cib);
        if let Some(node) = request.node.clone().filter(|node| from.contains(node)) {
            return Err(ResourceError::AlreadyOnNode { id: id.clone(), node, promoted }.into());
        }
        let before = cib.clone();
        if !self.is_dry_run() {
            self.check_destination(request, &from, cib)?;
        }
        let _guard = self.guard(&TemporaryChange::MoveConstraint { resource: id.clone() });
        self.add_move_constraint(request, &from)?;
        self.report_step(Progress::MoveConstraintCreated { resource: id.clone() });
        self.report_step(Progress::Applying);
        let waited = self.wait_unless_looping(&before, request.timeout);
        let to = self.cib().map(|cib| request.nodes(&cib)).unwrap_or_default();
        self.change(|env| {
            let outcome = ban::clear(env, id, None, false, None);
            // Discard the messages of `ban::clear`, because `MoveConstraintRemoved` already reports
            // the removal.
            env.reports.clear();
            outcome
        })
        .map_err(|cause| {
            let state = format!("The constraint that moves '{id}' is left in place");
            Leftover::new(state, format!("pcs resource clear {id}")).because_of(&cause)
        })?;
        self.report_step(Progress::MoveConstraintRemoved { resource: id.clone() });
        self.report_step(Progress::Applying);
        waited?;
        self.wait(request.timeout)?;
        let location = Location::of(&self.cib()?, id);
        if !request.is_fulfilled(&from, &to) {
            return Err(ResourceError::NotMoved { location }.into());
        }
        let stayed = location.clone().into_sources(request.node.as_deref(), promoted) == to;
        Ok(MoveOutcome { location, stayed })
    }

    fn add_move_constraint(&mut self, request: &MoveRequest, from: &[String]) -> Result {
        self.change(|env| {
            pcs::node::check_names(env, request.node.as_slice())?;
            let constraint = ban::Request {
                resource: &request.resource,
                node: request.node.as_deref(),
                promoted: request.promoted,
                until: None,
                bad_lifetime: None,
            };
            ban::prefer(env, &constraint, from)?;
            // Discard the warnings, which assume a permanent constraint. This one is temporary.
            env.reports.clear();
            Ok(())
        })
    }

    /// Fails if a dry run shows that the move constraint would stop the resource instead of moving
    /// it.
    fn check_destination(
        &mut self,
        request: &MoveRequest,
        from: &[String],
        cib: Element,
    ) -> Result {
        let outer = self.replace_dry_run(Some(DryRun::on(cib)));
        let simulated = self
            .add_move_constraint(request, from)
            .and_then(|()| self.wait(request.timeout))
            .and_then(|()| self.cib());
        self.replace_dry_run(outer);
        if request.is_fulfilled(from, &request.nodes(&simulated?)) {
            return Ok(());
        }
        let MoveRequest { resource: id, node, promoted, .. } = request.clone();
        Err(ResourceError::NoDestination { id, node, promoted }.into())
    }
}

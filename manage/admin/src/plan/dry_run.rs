//! The state of a dry run: a copy of the CIB, and the steps that have been simulated on it.
//!
//! A step consists of the changes that an operation makes before it next waits for the cluster.

use std::panic::resume_unwind;

use cib::Element;
use crmd::core::graph::TransitionGraph;
use crmd::simulation;
use pcs::plan::{self, Baseline, Stage};
use status::clock;
use status::problem::{Problem, ProblemKind, Subject};

use super::fencing::{self, DeviceAccess};
use super::remote_nodes::BAN_PREFIX;
use super::requested_fencing::RequestedFencing;
use super::{HostStep, agents, durations, leaving, simulate_lost};
use crate::{ConfigVersion, Error, Result};

/// The stack size of the thread that runs the scheduler on the unchanged CIB. It equals that of a
/// main thread.
const STACK_BYTES: usize = 8 << 20;

/// A dry run in progress.
///
/// All reads and changes of the session use a copy of the CIB. When the operation waits for the
/// cluster, the cluster's actions are simulated on that copy. This ends one step, and the next step
/// sees the state that it would see in a real run.
#[derive(Debug, Default)]
pub struct DryRun {
    /// The working copy of the CIB, or `None` before the first read.
    cib: Option<Element>,
    /// The CIB that was copied.
    base: Option<Element>,
    /// The CIB before the first change of the current step.
    step_start: Option<Element>,
    /// The CIB before the first step.
    origin: Option<Element>,
    steps: Vec<Stage>,
    host_steps: Vec<HostStep>,
    /// Warnings for the current step, in addition to those of the scheduler.
    warnings: Vec<String>,
    problems: Vec<Problem>,
    /// `true` if too few nodes remain in the current step for the cluster to act at all.
    is_stalled: bool,
    /// `true` if the cluster could not act before the current step.
    was_stalled: bool,
    /// The nodes that the current step shuts down.
    leaving: Vec<String>,
    /// The fencing that an operator requests in the current step.
    fencing: Option<RequestedFencing>,
    devices: DeviceAccess,
    has_request: bool,
    /// `true` if the cluster would probe resources again, which is work even without a consequence.
    has_probes: bool,
    /// `true` if the result is shown as the plan of a user's request, so that access lists apply.
    is_of_request: bool,
}

impl DryRun {
    /// Begins a dry run on the given CIB, instead of on one read from the cluster or a file.
    pub fn on(cib: Element) -> Self {
        Self { base: Some(cib.clone()), cib: Some(cib), ..Self::default() }
    }

    /// Begins the plan of a user's request. It fails where access lists would refuse the request.
    pub fn of_request() -> Self {
        Self { is_of_request: true, ..Self::default() }
    }

    pub(super) fn is_of_request(&self) -> bool {
        self.is_of_request
    }

    /// Returns the copy of the CIB with all changes so far, or `None` before the first read.
    pub fn cib(&self) -> Option<&Element> {
        self.cib.as_ref()
    }

    pub(crate) fn start_from(&mut self, cib: Element, devices: DeviceAccess) {
        self.devices = devices;
        self.base = Some(cib.clone());
        self.cib = Some(cib);
    }

    pub(super) fn base_version(&self) -> Option<ConfigVersion> {
        let is_hidden =
            |cib| matches!(self.devices, DeviceAccess::Hidden) && !ConfigVersion::is_shown_in(cib);
        self.base.as_ref().filter(|cib| !is_hidden(cib)).map(ConfigVersion::of)
    }

    pub(super) fn base(&self) -> Option<&Element> {
        self.base.as_ref()
    }

    /// Notes that the cluster would probe resources again in the current step.
    pub(crate) fn expect_probes(&mut self) {
        self.has_probes = true;
        self.step_start = self.step_start.take().or_else(|| self.cib.clone());
    }

    pub(super) fn has_probes(&self) -> bool {
        self.has_probes
    }

    /// Records a change of the configuration or of the status section.
    pub fn record_change(&mut self, before: &Element, after: &Element) {
        self.has_request = true;
        if before != after {
            self.step_start.get_or_insert_with(|| before.clone());
            self.cib = Some(after.clone());
        }
    }

    /// Records changes that would be made on hosts, such as writing corosync.conf. An empty list
    /// means that the operation has nothing to do.
    pub fn record_host_steps(&mut self, steps: Vec<HostStep>) {
        self.has_request = true;
        self.host_steps.extend(steps);
    }

    /// Adds a warning to the current step.
    pub fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    /// Adds a problem to the result of the dry run, and its text to the warnings of the current
    /// step.
    pub(super) fn report(&mut self, problem: Problem) {
        self.warn(problem.to_string());
        self.problems.push(problem);
    }

    /// Reports a problem that blocks all actions of the current step.
    pub(super) fn stall(&mut self, problem: Problem) {
        self.is_stalled = true;
        self.report(problem);
    }

    /// Notes that the current step lets the cluster act again, and so causes all of its actions.
    pub(crate) fn resume(&mut self) {
        self.was_stalled = true;
        self.step_start = self.step_start.take().or_else(|| self.cib.clone());
    }

    pub(super) fn expect_shutdowns(&mut self, nodes: Vec<String>) {
        self.leaving.extend(nodes);
    }

    pub(super) fn request_fencing(&mut self, fencing: RequestedFencing) {
        self.fencing = Some(fencing);
        // Begin a step even if the CIB has not changed. That is the case for a node that is already
        // lost, whose fencing must still be shown.
        self.step_start = self.step_start.take().or_else(|| self.cib.clone());
    }

    /// Ends the current step of the dry run, and writes the simulated results of the cluster's
    /// actions into the working copy of the CIB.
    pub(crate) fn simulate(&mut self) -> Result {
        let Some(mut cib) = self.end_step(Teardown::Free)? else { return Ok(()) };
        let Some(step) = self.steps.last() else { return Ok(()) };
        let graph = TransitionGraph::from_xml(&step.graph).map_err(Error::Simulation)?;
        let (now, options) = clock::scheduler();
        let known = simulation::known(&pengine::status::read(&cib, now, &options));
        simulation::execute(graph, &mut cib, &[], &known);
        crate::replicas::unmark_settled(&mut cib);
        self.cib = Some(cib);
        Ok(())
    }

    /// Ends the dry run. Returns the simulated CIB changes with their effects, the changes on
    /// hosts, and the problems found.
    pub(super) fn finish(
        mut self,
        teardown: Teardown,
    ) -> Result<(Vec<Stage>, Vec<HostStep>, Vec<Problem>)> {
        if !self.has_request {
            return Err(Error::NothingToPlan);
        }
        let last = self.end_step(teardown)?.or(self.cib);
        if let (Some(before), Some(after)) = (&self.origin, &last) {
            let change = (before, after);
            super::outcome::review(change, &self.devices, &mut self.steps, &mut self.problems);
        }
        let first = self.base.as_ref().zip(self.steps.first());
        if matches!(self.devices, DeviceAccess::Hidden)
            && first.is_some_and(|(cib, step)| misleads(cib, step))
        {
            self.steps.iter_mut().for_each(Stage::withhold_actions);
        }
        Ok((self.steps, self.host_steps, self.problems))
    }

    /// Runs the scheduler on the changes made since the last wait, and records the resulting step.
    /// Returns the changed CIB, or `None` if nothing has changed.
    fn end_step(&mut self, teardown: Teardown) -> Result<Option<Element>> {
        let (Some(before), Some(after)) = (self.step_start.take(), self.cib.clone()) else {
            return Ok(None);
        };
        let (before, mut after) = (upgrade(before)?, upgrade(after)?);
        self.origin.get_or_insert_with(|| before.clone());
        let request = self.fencing.take();
        let name = request.as_ref().map(|request| request.node.clone());
        let target = name.as_deref();
        let step_to = |after: &Element| {
            let mut step = compare(&before, after, teardown);
            if let DeviceAccess::Cluster(host) = &self.devices {
                durations::complete(&mut step, after, host);
            }
            // The loss of a remote node is simulated by a failure of its connection.
            target.into_iter().for_each(|node| step.omit_failures_of(node));
            step
        };
        let mut step = step_to(&after);
        let scheduled = target.and_then(|node| fencing::scheduled_action(&step.graph, node));
        let mut problems = fencing::review(&mut step, (&before, &after), &self.devices, target)?;
        let request = request.filter(|request| {
            let subject = Subject::Node(request.node.clone());
            !problems
                .iter()
                .any(|one| one.kind == ProblemKind::NodeUnfenceable && one.subject == subject)
        });
        if let Some(request) = &request {
            // Run the scheduler again with the node marked as fenced, because warnings about an
            // unclean node do not apply once it is fenced.
            simulate_lost(&mut after, std::slice::from_ref(&request.node), |_| true)?;
            let fenced = step_to(&after);
            if scheduled.is_some() {
                step.warnings = fenced.warnings;
            } else {
                step = fenced;
                step.warnings.extend(request.abandoned(&step, &before));
            }
        }
        if std::mem::take(&mut self.was_stalled) {
            step.actions.append(&mut step.anyway);
            step.prevented.clear();
        }
        if std::mem::take(&mut self.is_stalled) {
            fencing::block(&mut step, "too few nodes are left", |_| true);
        }
        if let Some(request) = &request {
            request.insert_into(&mut step, scheduled.as_deref());
        }
        problems.extend(leaving::review(&step, &after, &std::mem::take(&mut self.leaving)));
        if let DeviceAccess::Cluster(host) = &self.devices {
            problems.extend(agents::review(&step, host));
        }
        problems.into_iter().for_each(|problem| self.report(problem));
        step.warnings.splice(0..0, std::mem::take(&mut self.warnings));
        self.steps.push(step);
        Ok(Some(after))
    }
}

/// Returns `true` if the part of a CIB that access lists show is too small for a forecast: it lacks
/// the root's attributes or the constraints, or the scheduler would act on it without any change.
pub fn misleads(visible: &Element, step: &Stage) -> bool {
    !ConfigVersion::is_shown_in(visible)
        || visible.at(&["configuration", "constraints"]).is_none()
        || !step.anyway.is_empty()
        || !step.prevented.is_empty()
}

/// Determines whether the scheduler's memory is freed after a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Teardown {
    Free,
    /// Skip freeing the memory to save time, because the process is about to exit.
    ProcessExit,
}

/// Upgrades a CIB with a schema older than 3.0, as the cluster does before it plans.
pub fn upgrade(cib: Element) -> Result<Element> {
    let schema = cib.get("validate-with").unwrap_or("none");
    let old = ["pacemaker-0", "pacemaker-1", "pacemaker-2"];
    if !old.iter().any(|prefix| schema.starts_with(prefix)) {
        return Ok(cib);
    }
    cib::upgrade::to_current(&cib).map_err(Error::Upgrade)
}

/// Compares the cluster's actions before and after a change. Both scheduler runs are concurrent.
pub fn compare(before: &Element, after: &Element, teardown: Teardown) -> Stage {
    let (now, options) = clock::scheduler();
    let options = pengine::Options { is_last: teardown == Teardown::ProcessExit, ..options };
    let unchanged = || Baseline::of(before, now, &options);
    let mut step = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
        let second = thread.spawn_scoped(scope, unchanged);
        let masking = client::agent_files::masking(after);
        plan::stage_after(before, after, now, &options, &masking, || match second {
            Ok(second) => second.join().unwrap_or_else(|panic| resume_unwind(panic)),
            Err(_no_thread) => unchanged(),
        })
    });
    step.configuration.retain(|change| !change.id.starts_with(BAN_PREFIX));
    step
}

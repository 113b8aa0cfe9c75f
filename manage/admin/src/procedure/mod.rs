//! Drills and rolling restarts: their plans, and the requests that begin, resume and abort them.
//!
//! The crate `procedure` decides, and the DC carries a run out with [`drive`]. So a run does not
//! depend on the session that has begun it.

mod check;
mod driver;
mod error;
mod hosts;
mod notes;
pub(crate) mod proofs;

use std::time::Duration;

use client::live::with_empty_status;
use model::ExitCode;
use procedure::plan::{Planned, Planner, Usual};
use procedure::{Cluster, Indispensable};
use status::live::LiveInfo;
use status::procedure::ledger::{CHANGE_ACTION, READ_ACTION};
use status::procedure::{
    CheckResult, Holds, Kind, Ledger, Plan, Request, Run, Settings, State, Step, Task,
};
use status::rights::Right;
use status::{clock, durations, event_files};
use wire::tools::Change;

pub use check::Checker;
pub use driver::drive;
pub use error::ProcedureError;
pub use notes::Note;
pub use proofs::{Ability, ProofState, ProofStatus};

use crate::votes::{Votes, tie_breaker};
use crate::{Error, Result, Session};

/// The name under which the cluster records the removal of holds that belong to no run.
pub const DRIVER_CLIENT: &str = "procedure-driver";

/// The default limit of each wait of a run. A large server needs ten minutes to boot.
pub const DEFAULT_WAIT: Duration = Duration::from_mins(30);

/// The time for which a plan waits for a cluster that is busy.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The number of recent events from which the durations of operations are taken.
const DURATION_EVENTS: usize = 5_000;

/// The work that a user asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Work {
    /// A drill of these services, or of all.
    Drill { services: Vec<String>, fences: bool },
    /// A restart of these nodes, or of all.
    RollingRestart { nodes: Vec<String>, reboot: bool, hook: Option<String> },
    /// The remaining steps of the stopped run.
    Resume(Kind),
}

/// A request for a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcedureRequest {
    pub work: Work,
    /// `true` if the caller runs a [`Checker`] on this host.
    pub has_checker: bool,
    pub wait: Option<Duration>,
}

/// A plan that can be shown, and then submitted.
#[derive(Clone, Debug)]
pub struct Proposal {
    pub plan: Plan,
    /// The stopped run that the plan continues.
    pub resumes: Option<Run>,
    pub notes: Vec<Note>,
}

impl Work {
    fn kind(&self) -> Kind {
        match self {
            Self::Drill { .. } => Kind::Drill,
            Self::RollingRestart { .. } => Kind::RollingRestart,
            Self::Resume(kind) => *kind,
        }
    }
}

impl Session {
    /// Returns this node's copy of the record of drills and rolling restarts.
    pub fn procedures(&mut self) -> Result<Ledger> {
        let mut ledger = None;
        self.refresh_procedures(&mut ledger)?;
        Ok(ledger.unwrap_or_default())
    }

    /// Like [`Self::procedures`], but transfers nothing if `known` is up to date.
    pub fn refresh_procedures(&mut self, known: &mut Option<Ledger>) -> Result {
        if !self.is_live() {
            return Err(Error::NeedsCluster);
        }
        let json = self.ask_for_ledger(known.as_ref())?.xml;
        if !json.is_empty() {
            let invalid = |error: serde_json::Error| {
                client::live::LiveError::InvalidResponse(error.to_string())
            };
            *known = Some(serde_json::from_str(&json).map_err(invalid)?);
        }
        Ok(())
    }

    fn ask_for_ledger(&mut self, known: Option<&Ledger>) -> Result<wire::tools::Outcome> {
        let base = known.map(|ledger| ledger.revision.to_string()).unwrap_or_default();
        let question = Change { action: READ_ACTION.to_owned(), base, ..Change::default() };
        accepted(self.cluster()?.ask(question)?)
    }

    /// Returns the last run of a kind.
    pub fn last_run(&mut self, kind: Kind) -> Result<Run> {
        Ok(self.procedures()?.last_of(kind).cloned().ok_or(ProcedureError::NoRun(kind))?)
    }

    /// Checks the cluster and the user's rights, and plans a run. `on_step` gets the number of the
    /// steps that are planned so far.
    pub fn plan_procedure(
        &mut self,
        request: &ProcedureRequest,
        on_step: impl FnMut(usize),
    ) -> Result<Proposal> {
        let kind = request.work.kind();
        let refused = |refusal| ProcedureError::Refused { kind, refusal: Box::new(refusal) };
        let resumes = self.admit_work(&request.work)?;
        // A cluster without a DC is refused below, with its reason.
        drop(self.cluster()?.wait_idle(IDLE_TIMEOUT));
        let (cluster, usual) = (self.observe()?, self.usual_durations());
        let planner = Planner::new(&cluster, &usual, on_step).map_err(refused)?;
        let mut settings =
            resumes.as_ref().map(|run| run.plan.settings.clone()).unwrap_or_default();
        let planned = match (&request.work, &resumes) {
            (Work::Drill { services, fences }, _) => planner.drill(services, *fences),
            (Work::RollingRestart { nodes, reboot, hook }, _) => {
                (settings.reboot, settings.hook) = (*reboot, hook.clone());
                planner.rolling_restart(nodes)
            }
            (Work::Resume(_), run) => {
                run.as_ref().map_or(Ok(Planned::default()), |run| planner.remainder(run))
            }
        };
        let Planned { steps, confined } = planned.map_err(refused)?;
        let wait = request.wait.or(resumes.is_none().then_some(DEFAULT_WAIT));
        let settings = Settings {
            checker: request.has_checker.then(|| cluster.info.local_node.clone()),
            wait_ms: wait
                .map_or(settings.wait_ms, |wait| wait.as_millis().try_into().unwrap_or(u64::MAX)),
            ..settings
        };
        let plan = Plan { kind, settings, steps };
        self.check_rights(&cluster, &plan.steps)?;
        self.check_hosts(&cluster, &plan)?;
        let notes = notes::of(&cluster, &plan, confined, resumes.as_ref());
        Ok(Proposal { plan, resumes, notes })
    }

    /// Fails if the cluster cannot take `work` now. Returns the run that it resumes.
    fn admit_work(&mut self, work: &Work) -> Result<Option<Run>> {
        if !self.is_live() {
            return Err(Error::NeedsCluster);
        }
        self.host().refuse_remote_node()?;
        proofs::require_support(&self.cluster()?.info()?)?;
        let ledger = self.procedures()?;
        let Work::Resume(kind) = *work else {
            return Ok(ledger.admit_new_run().map(|()| None).map_err(ProcedureError::Busy)?);
        };
        let run = unfinished(&ledger, kind)?;
        if run.state.is_active() {
            ledger.admit_new_run().map_err(ProcedureError::Busy)?;
        }
        Ok(Some(run.clone()))
    }

    /// Fails if the access lists would refuse a step.
    fn check_rights(&mut self, cluster: &Cluster, steps: &[Step]) -> Result {
        if self.host().endpoint.is_root() {
            return Ok(());
        }
        let before = with_empty_status(cluster.cib.clone());
        for step in steps {
            let Task::Move { service, node, .. } = &step.task else {
                return Ok(self.cluster()?.check_right(Right::Manage, None)?);
            };
            let after = Holds::preferring(service, node).written_into(&before);
            let patch = cib::patch::diff_unversioned(&before, &after);
            self.cluster()?.check_right(Right::Patch, Some(&patch))?;
        }
        Ok(())
    }

    /// Fails if a host or a fence device does not suit a step. Only root can ask the hosts. For other
    /// users, the first step that needs them does that.
    fn check_hosts(&mut self, cluster: &Cluster, plan: &Plan) -> Result {
        let tasks =
            || plan.steps.iter().map(|step| &step.task).filter(|task| task.target().is_some());
        if tasks().next().is_some() && self.host().endpoint.is_root() {
            let hosts = hosts::inspect(self.host(), &cluster.info, None, hosts::CHECK_TIMEOUT);
            if let Some(obstacle) =
                tasks().find_map(|task| procedure::host_obstacle(&hosts, task, &plan.settings))
            {
                return Err(ProcedureError::Refused {
                    kind: plan.kind,
                    refusal: Box::new(obstacle.into()),
                }
                .into());
            }
        }
        if !tasks().any(|task| matches!(task, Task::Fence { .. })) {
            return Ok(());
        }
        let devices = pengine::fence_devices(&cluster.cib, clock::scheduler().0);
        let unfences = |id: &String| devices.iter().any(|one| one.id == *id && one.unfences);
        let state = self.state(&crate::status::StatusRequest::default())?;
        let coverage = self.fence_coverage(&state, false)?.unwrap_or_default();
        let cut_off = coverage.into_iter().find(|one| {
            tasks().any(|task| task.target() == Some(&one.node))
                && matches!(&one.method, Some(crate::fencing::FenceMethod::Devices(ids)) if ids.iter().all(unfences))
        });
        cut_off
            .map_or(Ok(()), |one| Err(ProcedureError::OnlyStorageFencing { node: one.node }.into()))
    }

    /// Begins or resumes a run, and returns its number. The run continues without this session.
    pub fn submit_procedure(&mut self, proposal: &Proposal) -> Result<u64> {
        let plan = proposal.plan.clone();
        self.request_procedure(&match &proposal.resumes {
            Some(run) => Request::Resume { number: run.number, plan },
            None => Request::Begin { plan },
        })
    }

    /// Asks the last run of a kind to end, and returns it as it was before. With `is_forced`, it
    /// does not wait for a hook or for the return of a node.
    pub fn abort_procedure(&mut self, kind: Kind, is_forced: bool) -> Result<Run> {
        let run = unfinished(&self.procedures()?, kind)?.clone();
        self.request_procedure(&Request::Abort { number: run.number, is_forced })?;
        Ok(run)
    }

    /// Reports the observations of a [`Checker`] for the step that `run` is verifying.
    pub fn report_check(&mut self, run: &Run, result: CheckResult) -> Result {
        let (number, step, attempt) = (run.number, run.position.step, run.position.attempt);
        self.request_procedure(&Request::Checked { number, step, attempt, result }).map(drop)
    }

    fn request_procedure(&mut self, request: &Request) -> Result<u64> {
        let xml = crate::hosts::to_json(request)?;
        let change = Change { action: CHANGE_ACTION.to_owned(), xml, ..Change::default() };
        Ok(accepted(self.cluster()?.change(change)?)?.message.parse().unwrap_or_default())
    }

    /// Reads the CIB, and then the live state.
    fn observe(&mut self) -> Result<Cluster> {
        let cib = crate::plan::upgrade(self.cib()?)?;
        let info = self.cluster()?.info_with_obstacles()?;
        let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
        let time = model::WallTime(now.as_millis().try_into().unwrap_or(i64::MAX));
        cluster_view(cib, info, &tie_breaker(self.host()), (time, clock::scheduler().1))
    }

    /// Returns the durations of past operations. Access lists do not filter the journal, so only
    /// root gets them.
    fn usual_durations(&mut self) -> Vec<Usual> {
        let host = self.host();
        let events = host
            .endpoint
            .is_root()
            .then(|| event_files::read(&host.paths.events_dir(), DURATION_EVENTS));
        let events = events.and_then(Result::ok).unwrap_or_default();
        let cib = self.configuration().unwrap_or_default();
        let of = |id: &str| {
            let (all, id) = (durations::durations(id, &events), id.to_owned());
            all.into_iter().map(move |one| (id.clone(), one.action, one.usual_ms))
        };
        cib::resources::primitives(&cib).filter_map(cib::Element::id).flat_map(of).collect()
    }
}

/// Blocks between two polls of a run.
#[expect(clippy::disallowed_methods, reason = "the callers poll in a thread without a runtime")]
pub fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Returns the run of this kind that is active or stopped.
fn unfinished(ledger: &Ledger, kind: Kind) -> Result<&Run, ProcedureError> {
    match ledger.current().filter(|run| !matches!(run.state, State::Done | State::Aborted)) {
        Some(run) if run.plan.kind == kind => Ok(run),
        Some(run) => Err(ProcedureError::OtherKind(run.plan.kind)),
        None if ledger.last_of(kind).is_some() => Err(ProcedureError::Ended(kind)),
        None => Err(ProcedureError::NoRun(kind)),
    }
}

fn accepted(outcome: wire::tools::Outcome) -> Result<wire::tools::Outcome> {
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(outcome),
        code => Err(Error::Refused { message: outcome.message, code }),
    }
}

/// Returns the view on which plans and drivers decide, from a node's CIB and its live state.
pub fn cluster_view(
    mut cib: cib::Element,
    info: LiveInfo,
    breaker: &corosync_conf::TieBreaker,
    clock: (model::WallTime, pengine::Options),
) -> Result<Cluster> {
    crate::status::add_live_marks(&mut cib, &info)?;
    let indispensable = indispensable(&info, breaker);
    Ok(Cluster::new(cib, info, indispensable, clock))
}

/// Returns the members without which the others would have no quorum, or could not write the log.
fn indispensable(info: &LiveInfo, breaker: &corosync_conf::TieBreaker) -> Indispensable {
    let mut found = Indispensable::default();
    for node in &info.nodes {
        let votes =
            Votes::of_cluster(info, breaker, |name, is_member| is_member && name != node.name);
        if !votes.can_recover() {
            found.to_fence.insert(node.name.clone());
        }
        if !votes.after_orderly_stop(info).can_recover() {
            found.to_stop.insert(node.name.clone());
        }
    }
    found
}

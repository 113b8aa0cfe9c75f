//! Runs the scheduler for the event loop, and checks its responses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use crmd::core::interface::Severity;
use model::WallTime;
use stonithd::core::Action;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};

use crate::core::Input;

use super::clock::Clock;
use super::log_lines::SchedulerRemarks;
use super::scheduler::{Scheduler, SchedulerResponse};

/// The capacity of the queue of finished plans.
const RESULTS_MAX: usize = 4;

/// The event loop's handle to the task that runs the scheduler.
pub(super) struct Planner {
    requests: watch::Sender<Option<PlanRequest>>,
    results: mpsc::Receiver<(u64, Result<Plan, String>)>,
    remarks: SchedulerRemarks,
    clock: Clock,
}

#[derive(Clone, Debug)]
struct PlanRequest {
    plan: u64,
    document: Arc<Element>,
    now: WallTime,
}

/// The parsed result of a scheduler run.
struct Plan {
    /// The reason for each fencing, by node name.
    fence_reasons: BTreeMap<String, String>,
    graph: Arc<Element>,
    severity: Severity,
    messages: BTreeSet<String>,
}

impl Planner {
    pub(super) fn spawn(scheduler: Scheduler, runtime: &Handle, clock: Clock) -> Self {
        let (requests, request_receiver) = watch::channel(None);
        let (result_sender, results) = mpsc::channel(RESULTS_MAX);
        runtime.spawn(serve(scheduler, request_receiver, result_sender));
        Self { requests, results, remarks: SchedulerRemarks::default(), clock }
    }

    /// Requests a plan. The request replaces an older one that has not started.
    pub(super) fn request(&self, plan: u64, document: Arc<Element>, now: WallTime) {
        self.requests.send_replace(Some(PlanRequest { plan, document, now }));
    }

    /// Logs the scheduler's errors and warnings that have persisted long enough.
    pub(super) fn log_remarks(&mut self) {
        self.remarks.log_due(self.clock.elapsed());
    }

    /// Waits for the next scheduler result, and returns it as inputs for the daemon's state
    /// machine.
    pub(super) async fn next(&mut self) -> Option<Vec<Input>> {
        Some(match self.results.recv().await? {
            (plan, Err(reason)) => vec![Input::PlanFailed { plan, reason }],
            (plan, Ok(Plan { fence_reasons, graph, severity, messages })) => {
                self.remarks.replace(messages, self.clock.elapsed());
                let reasons =
                    (!fence_reasons.is_empty()).then_some(Input::FenceReasons(fence_reasons));
                reasons.into_iter().chain([Input::Planned { plan, graph, severity }]).collect()
            }
        })
    }
}

async fn serve(
    mut scheduler: Scheduler,
    mut requests: watch::Receiver<Option<PlanRequest>>,
    results: mpsc::Sender<(u64, Result<Plan, String>)>,
) {
    let warm = |scheduler: &mut Scheduler| {
        if let Err(error) = scheduler.warm() {
            tracing::error!("cannot start the scheduler: {}", model::with_causes(&error));
        }
    };
    warm(&mut scheduler);
    while requests.changed().await.is_ok() {
        let Some(request) = requests.borrow_and_update().clone() else { continue };
        let text = request.document.to_xml_compact();
        let response = scheduler.plan(&text, request.now.0).await;
        let plan = response.map_err(|error| model::with_causes(&error)).and_then(|one| parse(&one));
        if results.send((request.plan, plan)).await.is_err() {
            return;
        }
        warm(&mut scheduler);
    }
}

/// Parses the scheduler's response. Returns an error if the transition failed the safety check.
fn parse(response: &SchedulerResponse) -> Result<Plan, String> {
    if !response.objections.is_empty() {
        let objections = response.objections.join("; ");
        return Err(format!("the plan failed validation: {objections}"));
    }
    let graph = cib::parse(&response.graph)
        .map_err(|e| format!("the transition graph is not valid XML: {e}"))?;
    let (severity, messages) = scheduler_messages(&response.report);
    Ok(Plan {
        fence_reasons: fence_reasons(&response.report),
        graph: Arc::new(graph),
        severity,
        messages,
    })
}

/// Extracts the reason for each fencing from a scheduler report, by node name.
fn fence_reasons(report: &serde_json::Value) -> BTreeMap<String, String> {
    let verbs = [Action::Reboot, Action::Off, Action::On].map(|action| format!("Fence ({action})"));
    let reason = |action: &serde_json::Value| {
        let field = |name: &str| action.get(name)?.as_str();
        field("verb").filter(|verb| verbs.iter().any(|known| known == verb))?;
        Some((field("subject")?.to_owned(), field("reason").unwrap_or_default().to_owned()))
    };
    let actions = report.get("actions").and_then(serde_json::Value::as_array);
    actions.into_iter().flatten().filter_map(reason).collect()
}

/// Extracts the highest severity and the error and warning messages from a scheduler report.
fn scheduler_messages(report: &serde_json::Value) -> (Severity, BTreeSet<String>) {
    let messages =
        || report.get("messages").and_then(serde_json::Value::as_array).into_iter().flatten();
    let of_level = |level: &str| -> Vec<String> {
        messages()
            .filter(|message| message.get("level").and_then(|l| l.as_str()) == Some(level))
            .filter_map(|message| message.get("text")?.as_str().map(str::to_owned))
            .collect()
    };
    let (errors, warnings) = (of_level("Error"), of_level("Warning"));
    let severity = match (errors.is_empty(), warnings.is_empty()) {
        (false, _) => Severity::Error,
        (true, false) => Severity::Warning,
        (true, true) => Severity::Good,
    };
    (severity, errors.into_iter().chain(warnings).collect())
}

//! The JSON view of a run. Unlike the stored form, it has no internal progress.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::finding::Finding;
use super::report::LongestOutage;
use super::run::{Kind, Left, Phase, Run, State, Step};
use crate::time::Time;

/// A drill or a rolling restart that has begun.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RunReport<'a> {
    kind: Kind,
    /// The number of the run among those of both kinds.
    number: u64,
    /// The user who began or last resumed the run.
    user: &'a str,
    state: State,
    start_time: Time,
    /// The end of a run that is no longer active.
    end_time: Option<Time>,
    /// `true` if a rolling restart reboots each host.
    reboot: bool,
    /// The hook that a rolling restart runs on each emptied node.
    hook: Option<&'a str>,
    /// The current step, counted from 1, or `None` if the run is done.
    step: Option<usize>,
    /// The activity of an active run.
    phase: Option<Phase>,
    /// The node that the run keeps in standby.
    standby: Option<&'a str>,
    /// All steps, in their order.
    steps: &'a [Step],
    /// The longest outage of each service.
    outages: Vec<LongestOutage<'a>>,
    /// The last findings that stopped the run before it was resumed, oldest first.
    interruptions: Vec<DescribedFinding<'a>>,
    /// The findings of all steps.
    findings: Vec<DescribedFinding<'a>>,
    /// The finding that stopped the run. It is also the last of `findings`.
    surprise: Option<DescribedFinding<'a>>,
    /// The state of the cluster after a run that has stopped or was aborted.
    left: Option<&'a Left>,
}

/// A finding with its description.
#[derive(Debug, Serialize, JsonSchema)]
struct DescribedFinding<'a> {
    #[serde(flatten)]
    finding: &'a Finding,
    /// The description for people.
    text: String,
}

impl Run {
    /// Returns the report for scripts.
    pub fn to_json(&self) -> Value {
        json!(RunReport::of(self))
    }
}

impl<'a> RunReport<'a> {
    fn of(run: &'a Run) -> Self {
        let described =
            |finding: &'a Finding| DescribedFinding { finding, text: finding.to_string() };
        Self {
            kind: run.plan.kind,
            number: run.number,
            user: &run.user,
            state: run.state,
            start_time: run.start_time,
            end_time: run.end_time,
            reboot: run.plan.settings.reboot,
            hook: run.plan.settings.hook.as_deref(),
            step: (run.state != State::Done).then_some(run.position.step + 1),
            phase: run.state.is_active().then_some(run.position.phase),
            standby: run.position.holds.standby.as_deref(),
            steps: &run.plan.steps,
            outages: run.longest_outages(),
            interruptions: run.interruptions.iter().map(described).collect(),
            findings: run.findings().map(described).collect(),
            surprise: run.surprise.as_ref().map(described),
            left: run.left.as_ref(),
        }
    }
}

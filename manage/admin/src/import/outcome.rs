//! The result of an import, with its text and JSON views.

use import::{Plan, PlannedStep, Remark, Scope};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::error::StepError;
use super::selection::{SkipReason, SkippedStep};

/// The result of an import.
#[derive(Clone, Debug)]
pub struct ImportOutcome {
    /// The accepted import steps, and notes on lines of the input. Each refused step has such a
    /// note.
    pub plan: Plan,
    pub refusals: Vec<Refusal>,
    /// The changes to the configuration, or `None` if the request only converts the files.
    pub applied: Option<Applied>,
}

/// An import step that was refused when it was tried on a copy of the configuration.
#[derive(Clone, Debug)]
pub struct Refusal {
    pub step: PlannedStep,
    pub error: StepError,
}

/// The changes of an applied import.
#[derive(Clone, Debug)]
pub struct Applied {
    /// The number of steps that changed the configuration.
    pub steps: usize,
    pub skipped: Vec<SkippedStep>,
}

impl Applied {
    /// Formats the skipped steps as one paragraph for each reason.
    pub fn skipped_text(&self) -> Vec<String> {
        let mut reasons = Vec::new();
        for skipped in &self.skipped {
            if !reasons.contains(&&skipped.reason) {
                reasons.push(&skipped.reason);
            }
        }
        let paragraph = |reason: &&SkipReason| {
            let steps = self.skipped.iter().filter(|skipped| skipped.reason == **reason);
            let lines = steps.map(|skipped| format!("  {}\n", skipped.step.command_line()));
            format!("{}:\n{}", reason.text(), lines.collect::<String>())
        };
        reasons.iter().map(paragraph).collect()
    }
}

fn command(planned: &PlannedStep) -> Value {
    json!({
        "command": planned.command_line().to_string(),
        "forms_cluster": planned.step.scope() == Scope::Hosts,
        "is_for_whole_cluster": planned.step.scope() == Scope::Cluster,
        "file": planned.place.file,
        "line": planned.place.line,
    })
}

fn remark(remark: &Remark) -> Value {
    json!({
        "kind": remark.kind.name(),
        "file": remark.place.file,
        "line": remark.place.line,
        "text": remark.text,
    })
}

/// Returns the JSON object for an import command that is not run, including the reason.
fn left_out(planned: &PlannedStep, reason: &str) -> Value {
    let mut value = command(planned);
    value["reason"] = reason.into();
    value
}

impl Serialize for ImportOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let refused = self.refusals.iter().map(|Refusal { step, error }| {
            left_out(step, &step.command_line().mask(&error.with_advice()))
        });
        let mut value = json!({
            "commands": self.plan.steps.iter().map(command).collect::<Vec<_>>(),
            "remarks": self.plan.remarks.iter().map(remark).collect::<Vec<_>>(),
            "variables": self.plan.variables(),
            "refused": refused.collect::<Vec<_>>(),
        });
        if let Some(applied) = &self.applied {
            let skipped = applied.skipped.iter().map(|SkippedStep { step, reason }| {
                let mut value = left_out(step, &reason.text());
                value["kind"] = reason.name().into();
                value
            });
            value["applied"] = applied.steps.into();
            value["skipped"] = skipped.collect();
        }
        value.serialize(serializer)
    }
}

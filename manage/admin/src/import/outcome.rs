//! The result of an import, with its text and JSON views.

use std::collections::BTreeSet;

use import::{Plan, PlannedStep, Remark, Scope};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::error::StepError;
use super::selection::{SkipReason, SkippedStep};

/// The result of an import.
#[derive(Clone, Debug, JsonSchema)]
#[schemars(with = "ImportView")]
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

/// The result of an import.
#[derive(Serialize, JsonSchema)]
struct ImportView {
    /// The accepted commands, in order.
    commands: Vec<ImportCommand>,
    /// The notes on lines of the input.
    remarks: Vec<RemarkView>,
    /// The shell variables that the commands need.
    variables: BTreeSet<String>,
    /// The commands that the trial refused. Each also has a remark.
    refused: Vec<RefusedCommand>,
    /// With `--apply`, the number of commands that were applied to the configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    applied: Option<usize>,
    /// With `--apply`, the commands that were left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    skipped: Option<Vec<SkippedCommand>>,
}

/// A command that an import has made of its input.
#[derive(Serialize, JsonSchema)]
struct ImportCommand {
    /// The shell line. A variable stands for each secret.
    command: String,
    /// `true` if the command authenticates hosts, or sets up or starts the cluster.
    forms_cluster: bool,
    /// `true` if the command sets properties or defaults.
    is_for_whole_cluster: bool,
    /// The input file that the command comes from.
    file: String,
    /// The line in that file, or 0 for the whole file.
    line: usize,
}

/// A command that was refused when it was tried on a copy of the configuration.
#[derive(Serialize, JsonSchema)]
struct RefusedCommand {
    #[serde(flatten)]
    command: ImportCommand,
    /// The error, with secrets masked.
    reason: String,
}

/// A command that `--apply` has left out.
#[derive(Serialize, JsonSchema)]
struct SkippedCommand {
    #[serde(flatten)]
    command: ImportCommand,
    /// The reason, as a sentence.
    reason: String,
    /// `own-settings` if the command sets a cluster-wide option, and the cluster has resources or
    /// its own value. `unknown-node` if the cluster does not have the node. `no-connection-sync` if
    /// the kernel cannot synchronise the connections of a load balancer.
    kind: &'static str,
}

#[derive(Serialize, JsonSchema)]
struct RemarkView {
    /// `unread`, `todo`, `not-taken-over`, `corrected`, `differs` or `guessed-format`.
    kind: &'static str,
    /// The input file.
    file: String,
    /// The line in that file, or 0 for the whole file.
    line: usize,
    /// The message.
    text: String,
}

fn command(planned: &PlannedStep) -> ImportCommand {
    ImportCommand {
        command: planned.command_line().to_string(),
        forms_cluster: planned.step.scope() == Scope::Hosts,
        is_for_whole_cluster: planned.step.scope() == Scope::Cluster,
        file: planned.place.file.clone(),
        line: planned.place.line,
    }
}

fn remark(remark: &Remark) -> RemarkView {
    RemarkView {
        kind: remark.kind.name(),
        file: remark.place.file.clone(),
        line: remark.place.line,
        text: remark.text.clone(),
    }
}

fn refused(Refusal { step, error }: &Refusal) -> RefusedCommand {
    let reason = step.command_line().mask(&error.with_advice());
    RefusedCommand { command: command(step), reason }
}

fn skipped(SkippedStep { step, reason }: &SkippedStep) -> SkippedCommand {
    SkippedCommand { command: command(step), reason: reason.text(), kind: reason.name() }
}

impl Serialize for ImportOutcome {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let applied = self.applied.as_ref();
        let view = ImportView {
            commands: self.plan.steps.iter().map(command).collect(),
            remarks: self.plan.remarks.iter().map(remark).collect(),
            variables: self.plan.variables(),
            refused: self.refusals.iter().map(refused).collect(),
            applied: applied.map(|applied| applied.steps),
            skipped: applied.map(|applied| applied.skipped.iter().map(skipped).collect()),
        };
        view.serialize(serializer)
    }
}

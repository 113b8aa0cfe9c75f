//! The part of an agent test that runs inside the sandbox.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use cib::Element;
use lrmd::manual_run::Call;
use model::{AgentSpec, ExecStatus, Operation, WallTime};
use pcs::agent::AgentName;
use pcs::metadata::AgentMetadata;
use serde::{Deserialize, Serialize};

use super::rules::{self, Rule};
use super::trace;

/// The ID of the resource with which the agent is tested.
const RESOURCE: &str = "test";
const NODE: &str = "own-host";

/// The timeout of an action for which the agent's metadata gives none.
const TIMEOUT_MS: u64 = 20_000;

/// The file to which bash writes the `set -x` trace of an agent.
const TRACE: &str = "/run/own-host/trace";

/// The maximum number of polls while waiting for an agent's processes to exit after its stop
/// action.
const EXIT_POLLS_MAX: u32 = 100;
const EXIT_POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(50);

/// The input of an agent test.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) agent: AgentSpec,
    /// The path of the agent, if the user gave a file instead of a name.
    pub(super) file: Option<PathBuf>,
    pub(super) ocf_root: PathBuf,
    pub(super) parameters: Vec<(String, String)>,
    /// The environment of this machine's executor.
    pub(super) inherited: BTreeMap<String, String>,
    /// `true` to trace scripts, in order to find the line that determined an exit code.
    pub(super) traced: bool,
}

/// The result of testing an agent against one OCF rule.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Step {
    pub(super) rule: String,
    /// The action that was run. Empty if the rule needs no action.
    pub(super) action: String,
    pub(super) code: i32,
    pub(super) milliseconds: u64,
    /// The description of the failure, or `None` if the rule passed.
    pub(super) fault: Option<String>,
    pub(super) output: String,
    pub(super) environment: BTreeMap<String, String>,
    /// The line of the script that determined the exit code.
    pub(super) line: Option<String>,
}

struct Trial {
    job: Job,
    paths: lrmd::Paths,
    document: Element,
}

/// Tests an agent against each rule until one fails, and calls `on_step` with each result.
///
/// # Errors
/// Returns an error if the agent cannot be run at all.
pub(super) async fn run(job: Job, mut on_step: impl FnMut(&Step)) -> Result<(), String> {
    let paths = lrmd::Paths { ocf_root: job.ocf_root.clone(), ..lrmd::Paths::default() };
    let bare = Job { parameters: Vec::new(), ..job.clone() };
    let document = document(&bare, &AgentMetadata::default());
    let mut trial = Trial { job, paths, document };
    let about =
        Rule { action: "meta-data", wanted: &[0], text: "meta-data succeeds without parameters" };
    let (mut step, text) = trial.check_rule(&about).await?;
    let name = AgentName {
        standard: "ocf".to_owned(),
        provider: trial.job.agent.provider.clone(),
        kind: trial.job.agent.kind.clone(),
    };
    let metadata = match AgentMetadata::parse(&text, &name) {
        Ok(metadata) => metadata,
        Err(error) => {
            step.fault.get_or_insert(format!("its metadata cannot be read: {}", error.reason));
            on_step(&step);
            return Ok(());
        }
    };
    on_step(&step);
    let mut go_on = step.fault.is_none();
    let faults = rules::metadata_problems(&name.kind, &text, &metadata);
    let rule = "the description is complete".to_owned();
    let fault = (!faults.is_empty()).then(|| faults.join("\n"));
    go_on &= fault.is_none();
    on_step(&Step { rule, fault, ..Step::default() });
    let missing = missing(&metadata, &trial.job.parameters);
    if let Some(fault) = missing {
        let rule = "all required parameters are given".to_owned();
        on_step(&Step { rule, fault: Some(fault), ..Step::default() });
        return Ok(());
    }
    trial.document = self::document(&trial.job, &metadata);
    for rule in rules::of(&metadata) {
        if !go_on {
            return Ok(());
        }
        let (step, _) = trial.check_rule(&rule).await?;
        go_on = step.fault.is_none();
        on_step(&step);
    }
    if go_on {
        on_step(&check_no_processes_left().await);
        trial.check_required_parameters(&metadata, &mut on_step).await?;
    }
    Ok(())
}

fn missing(metadata: &AgentMetadata, given: &[(String, String)]) -> Option<String> {
    let names: Vec<String> = metadata
        .parameters
        .iter()
        .filter(|parameter| parameter.required && !parameter.deprecated)
        .filter(|parameter| !given.iter().any(|(name, _)| *name == parameter.name))
        .map(|parameter| format!("-o {}=…", parameter.name))
        .collect();
    (!names.is_empty())
        .then(|| format!("the agent requires more parameters: add {}", names.join(" ")))
}

/// Builds a CIB with one resource of this agent, from which the scheduler computes each action's
/// parameters.
fn document(job: &Job, metadata: &AgentMetadata) -> Element {
    let mut primitive = Element::new("primitive").with("id", RESOURCE).with("class", "ocf");
    primitive.set("provider", job.agent.provider.as_deref().unwrap_or("heartbeat"));
    primitive.set("type", job.agent.kind.as_str());
    let mut parameters = Element::new("instance_attributes").with("id", "parameters");
    for (number, (name, value)) in job.parameters.iter().enumerate() {
        let pair = Element::new("nvpair").with("id", format!("parameter-{number}"));
        parameters.push(pair.with("name", name.as_str()).with("value", value.as_str()));
    }
    primitive.push(parameters);
    let mut operations = Element::new("operations");
    for (number, action) in metadata.actions.iter().enumerate() {
        let operation = Element::new("op").with("id", format!("operation-{number}"));
        let operation = operation.with("name", action.name.as_str()).with("interval", "0");
        operations.push(match &action.timeout {
            Some(timeout) => operation.with("timeout", timeout.as_str()),
            None => operation,
        });
    }
    primitive.push(operations);
    let promotes = metadata.actions.iter().any(|action| action.name == "promote");
    let resource = if promotes {
        let meta = Element::new("meta_attributes").with("id", "meta").with_child(
            Element::new("nvpair")
                .with("id", "promotable")
                .with("name", "promotable")
                .with("value", "true"),
        );
        Element::new("clone").with("id", "clone").with_child(meta).with_child(primitive)
    } else {
        primitive
    };
    let node = Element::new("node").with("id", "1").with("uname", NODE);
    let configuration = Element::new("configuration")
        .with_child(Element::new("crm_config"))
        .with_child(Element::new("nodes").with_child(node))
        .with_child(Element::new("resources").with_child(resource))
        .with_child(Element::new("constraints"));
    Element::new("cib").with_child(configuration).with_child(Element::new("status"))
}

impl Trial {
    /// Runs the rule's action as the cluster would. Returns the result and the action's stdout.
    async fn check_rule(&self, rule: &Rule) -> Result<(Step, String), String> {
        let operation = self.operation(rule.action);
        let inherited = self.job.inherited.clone();
        let mut call = Call::new(&self.paths, self.job.file.clone(), inherited, operation)?;
        let environment = call.program.environment.iter().cloned().collect();
        let script = call.program.path.clone();
        let traced = self.job.traced
            && std::fs::read(&script).is_ok_and(|text| trace::is_shell_script(&text));
        if traced {
            call.program.path = "/bin/bash".into();
            call.program.arguments = trace::arguments(&script, Path::new(TRACE), rule.action);
        }
        let (finished, outcome) = call.run().await;
        let line = traced.then(|| std::fs::read(TRACE).unwrap_or_default());
        let line = line.and_then(|trace| {
            trace::deciding_line(&String::from_utf8_lossy(&trace), &script, outcome.rc)
        });
        let ran = outcome.status == ExecStatus::Done;
        let wanted: Vec<String> = rule.wanted.iter().map(ToString::to_string).collect();
        let reason = Some(outcome.exit_reason).filter(|reason| !reason.is_empty());
        let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
        let fault = if ran && rule.wanted.contains(&outcome.rc) {
            None
        } else if ran {
            let text = model::OcfCode::from_code(outcome.rc).text();
            Some(format!(
                "it returned {} ({text}), not {}{reason}",
                outcome.rc,
                wanted.join(" or ")
            ))
        } else {
            Some(format!("it did not exit normally{reason}"))
        };
        let printed = finished.stdout.text();
        let step = Step {
            rule: rule.text.to_owned(),
            action: rule.action.to_owned(),
            code: outcome.rc,
            milliseconds: finished.elapsed_ms,
            fault,
            output: format!("{printed}{}", finished.stderr.text()),
            environment,
            line,
        };
        Ok((step, printed))
    }

    /// Builds the operation that the cluster would send to the executor. An action that the cluster
    /// never schedules gets the parameters of a probe.
    fn operation(&self, action: &str) -> Operation {
        let read = |action: &str| {
            let (now, options) = (WallTime::default(), pengine::Options::default());
            let place = (RESOURCE, NODE);
            pengine::agent_parameters::read(&self.document, now, &options, place, (action, 0))
        };
        let parameters = read(action).or_else(|| read("monitor")).unwrap_or_default();
        let timeout = parameters.get("CRM_meta_timeout").and_then(|ms| ms.parse().ok());
        Operation {
            resource: RESOURCE.into(),
            agent: self.job.agent.clone(),
            action: action.into(),
            interval_ms: 0,
            timeout_ms: timeout.unwrap_or(TIMEOUT_MS),
            start_delay_ms: 0,
            parameters,
            transition_key: String::new(),
            node: NODE.to_owned(),
        }
    }

    /// Checks that `validate-all` fails whenever a required parameter is omitted.
    async fn check_required_parameters(
        &mut self,
        metadata: &AgentMetadata,
        on_step: &mut impl FnMut(&Step),
    ) -> Result<(), String> {
        let validates = metadata.actions.iter().any(|action| action.name == "validate-all");
        let required = metadata.parameters.iter().filter(|parameter| parameter.required);
        let given = self.job.parameters.clone();
        for parameter in required.filter(|_| validates) {
            self.job.parameters.retain(|(name, _)| *name != parameter.name);
            self.document = document(&self.job, metadata);
            self.job.parameters.clone_from(&given);
            let rule = Rule { action: "validate-all", wanted: &[2, 6], text: "" };
            let (mut step, _) = self.check_rule(&rule).await?;
            step.rule =
                format!("validation fails without the required parameter {}", parameter.name);
            on_step(&step);
        }
        Ok(())
    }
}

/// Checks that only PID 1 and this process remain in the sandbox after the last stop.
async fn check_no_processes_left() -> Step {
    let mut left = other_processes();
    for _look in 0..EXIT_POLLS_MAX {
        if left.is_empty() {
            break;
        }
        tokio::time::sleep(EXIT_POLL_INTERVAL).await;
        left = other_processes();
    }
    let rule = "after the stop no process of the service is left".to_owned();
    let fault = (!left.is_empty()).then(|| format!("these still run: {}", left.join(", ")));
    Step { rule, fault, ..Step::default() }
}

fn other_processes() -> Vec<String> {
    let ours = [1, std::process::id()];
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter_map(|entry| entry.file_name().to_string_lossy().parse::<u32>().ok())
        .filter(|process| !ours.contains(process))
        .filter_map(|process| {
            // A zombie process has an empty command line and is ignored.
            let line = std::fs::read(format!("/proc/{process}/cmdline")).ok()?;
            let line = String::from_utf8_lossy(&line).replace('\0', " ");
            Some(line.trim().to_owned()).filter(|line| !line.is_empty())
        })
        .collect()
}

//! `pcs resource agent test`: checks that an agent follows the OCF rules.

use std::io::Write as _;
use std::path::Path;

use model::AgentSpec;

use super::sandbox;
use super::trial::{self, Job, Step};
use crate::context::{Cli, Context, Failure, fail};

/// Tests an agent in a sandbox and prints the results.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full", "--output-format", "-o"])?;
    let Some((agent, rest)) = words.split_first() else {
        return Err(Failure::Usage { area: "resource", command: "agent test" });
    };
    let json = context.output_format(&["json", "text"])? == "json";
    let job = job(context, agent, rest)?;
    let full = context.has("--full");
    let mut steps: Vec<Step> = Vec::new();
    let result = sandbox::test_agent(&job, |step| {
        // Print only passed steps now. Failed steps are printed later, together with the script
        // line that a second, traced run finds.
        if step.fault.is_none() && !json {
            print(context, &step, full);
            context.flush();
        }
        steps.push(step);
    });
    result.map_err(Failure::Text)?;
    let broken = steps.iter().position(|step| step.fault.is_some());
    // After a failure, repeat the test with shell tracing to find the responsible script line. The
    // first run is not traced, because tracing slows a script down and adds to its output.
    if let Some(place) = broken.filter(|place| !steps[*place].action.is_empty()) {
        let traced = Job { traced: true, ..job };
        let mut again: Vec<Step> = Vec::new();
        let result = sandbox::test_agent(&traced, |step| again.push(step));
        let same = again.get(place).filter(|step| result.is_ok() && step.code == steps[place].code);
        steps[place].line = same.and_then(|step| step.line.clone());
    }
    let failed = steps.iter().filter(|step| step.fault.is_some()).count();
    if json {
        context.print(&crate::json::pretty(&steps));
    } else {
        let broken = steps.iter().filter(|step| step.fault.is_some());
        broken.for_each(|step| print(context, step, full));
        context.print(&format!("{agent}: {} rules, {failed} failed", steps.len()));
    }
    if failed == 0 { Ok(()) } else { Err(Failure::Exit(1)) }
}

/// Parses the arguments: an agent name or file, and parameters with or without `-o`.
fn job(context: &mut Context, agent: &str, rest: &[String]) -> Cli<Job> {
    let mut parameters = Vec::new();
    for word in context.arguments.assigned.iter().chain(rest) {
        match word.split_once('=') {
            Some((name, value)) => parameters.push((name.to_owned(), value.to_owned())),
            None => return fail(format!("'{word}' is not a valid parameter, use NAME=VALUE")),
        }
    }
    let (agent, file) = if agent.contains('/') {
        let file =
            std::fs::canonicalize(agent).or_else(|error| fail(format!("{agent}: {error}")))?;
        (of_file(&file), Some(file))
    } else {
        let found = context.without_cib(|env| {
            env.find_agent(agent).map_err(|_| pcs::Failed::ReportedWithoutSummary)
        })?;
        if found.standard != "ocf" {
            return fail(format!("{found} is not an OCF agent; only OCF agents can be tested"));
        }
        (AgentSpec { class: found.standard, provider: found.provider, kind: found.kind }, None)
    };
    Ok(Job {
        agent,
        file,
        ocf_root: client::agent_files::ocf_root(),
        parameters,
        inherited: lrmd::manual_run::executor_environment().unwrap_or_default(),
        traced: false,
    })
}

/// Returns the name that the agent at `file` would have once installed. The parent directory is the
/// provider, and the file name is the type.
fn of_file(file: &Path) -> AgentSpec {
    let word = |path: Option<&Path>| {
        path.and_then(Path::file_name).unwrap_or_default().to_string_lossy().into_owned()
    };
    AgentSpec {
        class: "ocf".to_owned(),
        provider: Some(word(file.parent())),
        kind: word(Some(file)),
    }
}

fn print(context: &mut Context, step: &Step, full: bool) {
    let mark = if step.fault.is_some() { "FAILED" } else { "ok" };
    let ran = if step.action.is_empty() {
        String::new()
    } else {
        format!("{} returned {}, {} ms", step.action, step.code, step.milliseconds)
    };
    context.print(&format!("{mark:<7}{ran:<38}{}", step.rule));
    for line in step.fault.iter().chain(&step.line).flat_map(|text| text.lines()) {
        context.print(&format!("  {line}"));
    }
    if (full || step.fault.is_some()) && !step.output.is_empty() {
        context.print("  output:");
        step.output.lines().for_each(|line| context.print(&format!("    {line}")));
    }
    if full && !step.environment.is_empty() {
        super::environment::print_environment(context, &step.environment);
    }
}

/// Runs an agent test inside the sandbox. Reads the test's settings from stdin and prints each
/// result as a line of JSON.
pub(super) fn run_inside() -> Cli {
    let input = std::io::read_to_string(std::io::stdin());
    let job: Job = input
        .map_err(|error| error.to_string())
        .and_then(|text| serde_json::from_str(&text).map_err(|error| error.to_string()))
        .map_err(Failure::Text)?;
    let send_step = |step: &Step| {
        let line = serde_json::to_string(step).unwrap_or_default();
        // If the parent process has stopped reading, the sandbox is about to be killed anyway.
        let _gone = writeln!(std::io::stdout().lock(), "{line}");
    };
    admin::hosts::run(trial::run(job, send_step))?.map_err(Failure::Text)
}

//! `pcs resource agent run`: runs a resource action on this host, bypassing the cluster.

use std::collections::BTreeSet;

use cib::{Element, upgrade};
use client::{hosts, manual_action};
use lrmd::manual_run::Call;
use model::{AgentSpec, Interval, Operation, WallTime};
use pcs::agent::AgentName;
use status::{clock, effective};

use crate::context::{Cli, Context, Failure, fail};
use crate::resource::live;

/// Runs a resource agent action on this host. With `--as-cluster`, uses the same environment as
/// this node's executor.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--as-cluster", "--full", "-f"])?;
    if context.is_plan() {
        return fail("there is no plan for running an agent manually");
    }
    let [id, action] = words else {
        return Err(Failure::Usage { area: "resource", command: "agent run" });
    };
    let full = context.has("--full");
    let cib = context.cib()?;
    let primitive = live::primitive(context, &cib, id, action)?;
    let whole = pcs::resource::expanded(&cib, primitive);
    let primitive = whole.as_ref();
    if !context.has("--as-cluster") {
        let timeout = effective::operation_timeout(&cib, primitive, action);
        let how =
            manual_action::RunOptions { trace: full, ..manual_action::RunOptions::within(timeout) };
        let done =
            manual_action::run(primitive, action, how).or_else(|error| fail(error.to_string()))?;
        context.print(&done.line(action));
        context.print_text(&done.output());
        return if done.code == 0 { Ok(()) } else { Err(Failure::Exit(done.code)) };
    }
    let node = node(context, &cib)?;
    let operation = operation(&cib, primitive, &node, action)?;
    let mut secrets: BTreeSet<String> = secrets(&operation);
    let private = client::agent_files::private_parameters(&AgentName::of(primitive));
    secrets.extend(private.iter().map(|name| format!("OCF_RESKEY_{name}")));
    let inherited = match lrmd::manual_run::executor_environment() {
        Some(environment) => environment,
        None => {
            context.warn(
                "no executor runs on this host, so the agent's environment lacks the variables \
                 that the executor inherits from systemd",
            );
            Default::default()
        }
    };
    let paths = lrmd::Paths {
        ocf_root: client::agent_files::ocf_root(),
        secrets: hosts::paths().secrets_dir(),
        ..lrmd::Paths::default()
    };
    let call = Call::new(&paths, None, inherited, operation).map_err(Failure::Text)?;
    let (finished, outcome) = admin::hosts::run(call.run())?;
    let text = model::OcfCode::from_code(outcome.rc).text();
    let reason = Some(&outcome.exit_reason).filter(|reason| !reason.is_empty());
    let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    context.print(&format!(
        "Operation {action} for {id} ({}) returned {} ({text}{reason}) after {} ms",
        AgentName::of(primitive),
        outcome.rc,
        finished.elapsed_ms
    ));
    if full {
        let shown = call.program.environment.iter().map(|(name, value)| {
            let hidden = secrets.contains(name.as_str());
            (name.clone(), if hidden { model::secret::MASK.to_owned() } else { value.clone() })
        });
        let shown: Vec<(String, String)> = shown.collect();
        super::environment::print_environment(
            context,
            shown.iter().map(|(name, value)| (name, value)),
        );
    }
    context.print_text(&format!("{}{}", finished.stdout.text(), finished.stderr.text()));
    if outcome.rc == 0 { Ok(()) } else { Err(Failure::Exit(outcome.rc)) }
}

/// Returns this host's node name. With `-f`, falls back to the first node if no node matches the
/// hostname.
fn node(context: &mut Context, cib: &Element) -> Cli<String> {
    if context.is_live() {
        return context.local_node();
    }
    let hostname = nix::unistd::gethostname().unwrap_or_default();
    let hostname = hostname.to_string_lossy();
    let nodes = pcs::node::nodes(cib);
    let here = nodes.iter().find(|node| node.uname == hostname).or(nodes.first());
    here.map_or_else(|| fail("the configuration has no node"), |node| Ok(node.uname.clone()))
}

/// Builds the operation that the cluster would send to the executor.
fn operation(cib: &Element, primitive: &Element, node: &str, action: &str) -> Cli<Operation> {
    let document = upgrade::to_current(cib).unwrap_or_else(|_| cib.clone());
    let id = primitive.id().unwrap_or_default();
    let here = clock::local_now();
    let now = WallTime::from_secs(here.seconds);
    let options = pengine::Options { utc_offset: here.offset, ..pengine::Options::default() };
    let interval_ms = if action == "monitor" { monitor_interval(primitive) } else { 0 };
    let place = (id, node);
    let read = |action| pengine::agent_parameters::read(&document, now, &options, place, action);
    // An action that the cluster never schedules gets the parameters of a probe.
    let parameters = read((action, interval_ms)).or_else(|| read(("monitor", 0)));
    let Some(parameters) = parameters else {
        return fail(format!(
            "'{id}' can't run on node '{node}', which is not in the configuration"
        ));
    };
    let agent = AgentName::of(primitive);
    Ok(Operation {
        resource: id.into(),
        agent: AgentSpec { class: agent.standard, provider: agent.provider, kind: agent.kind },
        action: action.into(),
        interval_ms,
        timeout_ms: parameters
            .get("CRM_meta_timeout")
            .and_then(|ms| ms.parse().ok())
            .unwrap_or(20_000),
        start_delay_ms: 0,
        parameters,
        transition_key: String::new(),
        node: node.to_owned(),
    })
}

/// Returns the shortest monitor interval in milliseconds, or 0 if no recurring monitor is
/// configured.
fn monitor_interval(primitive: &Element) -> u64 {
    let operations = primitive.children_named("operations").flat_map(|o| o.children_named("op"));
    let monitors = operations.filter(|operation| operation.get("name") == Some("monitor"));
    let interval = |operation: &Element| operation.get("interval")?.parse::<Interval>().ok();
    monitors.filter_map(interval).map(|Interval(ms)| ms).filter(|ms| *ms > 0).min().unwrap_or(0)
}

/// Returns the names of the environment variables whose values are secrets stored outside the CIB.
fn secrets(operation: &Operation) -> BTreeSet<String> {
    let kept = operation.parameters.iter().filter(|(_, value)| *value == exec::secrets::MARK);
    kept.map(|(name, _)| format!("OCF_RESKEY_{name}")).collect()
}

//! `pcs status`, `pcs resource status`, `pcs stonith status`.

mod history;
pub(crate) mod nodes;
pub(crate) mod query;
pub(crate) mod watch;

use admin::status::{Layout, ResourceFilter, StatusRequest};
use model::ExitCode;
use status::{result_xml, status_xml};

use crate::context::{Cli, Context, Failure, fail};
use crate::text::indent;

const AREA: &str = "status";

/// Runs `pcs status …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.shows_status = true;
    let (command, rest) =
        words.split_first().map_or(("status", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "status" => full(context, rest),
        "resources" => resources(context, rest, false),
        "cluster" => cluster(context, rest),
        "nodes" => nodes::run(context, rest),
        "corosync" => nodes::corosync(context, rest),
        "quorum" => nodes::quorum(context, rest),
        "pcsd" => crate::pcsd::status(context, rest),
        "history" => history::run(context, rest),
        "query" => query::run(context, rest),
        "wait" => wait(context, rest),
        "xml" => xml(context, rest),
        "booth" => crate::booth::status(context, rest),
        "qdevice" => crate::qdevice::status(context, rest),
        _ => Err(Failure::Usage { area: AREA, command: "" }),
    }
}

/// Prints the status in the format of `crm_mon --output-as=xml`.
fn xml(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "xml" });
    }
    let request = StatusRequest { operations: true, ..context.status_request() };
    let state = context.call(|session| session.state(&request))?;
    context.keep_until_exit(&state.cib);
    let parts = status_xml::everything(&state.cib, &state.snapshot);
    let arguments = ["--one-shot", "--inactive", "--output-as", "xml"].map(str::to_owned);
    let tool = "/usr/sbin/crm_mon";
    let text = result_xml::envelope(tool, &arguments, parts, ExitCode::Ok, "").to_xml();
    context.print(text.trim_end());
    Ok(())
}

fn wait(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    let seconds = match words {
        [] => 0,
        [text] => match pcs::options::seconds(text) {
            Some(seconds) => seconds,
            None => return fail(format!("'{text}' is not a valid number of seconds to wait")),
        },
        _ => return Err(Failure::Usage { area: AREA, command: "wait" }),
    };
    context.call(|session| session.wait_until_stable(crate::context::wait_timeout(seconds)))?;
    if context.is_plan() {
        return Ok(());
    }
    // Fail if a node still needs fencing. The cluster is then idle but blocked, because that node's
    // resources cannot move until it is fenced.
    let state = context.cluster_state()?;
    let names = state.nodes_to_fence();
    if names.is_empty() {
        return Ok(());
    }
    if let Some(hold) = state.hold() {
        return fail(format!("{}. {}", hold.reason, hold.advice));
    }
    fail(format!(
        "the cluster is blocked: {} must be fenced before its resources can run elsewhere",
        names.join(", ")
    ))
}

fn full(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--corosync_conf",
        "-f",
        "--full",
        "--hide-inactive",
        "--output-format",
        "--request-timeout",
        "--watch",
    ])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "" });
    }
    if context.has("--full") && context.has("--hide-inactive") {
        return fail("Only one of '--full', '--hide-inactive' can be used");
    }
    if let Some(pause) = watch::interval(context)? {
        return watch::run(context, pause, &mut |context| full_once(context));
    }
    full_once(context)
}

fn full_once(context: &mut Context) -> Cli {
    let request = StatusRequest { services: true, ..context.status_request() };
    let status = context.call(|session| session.status(&request))?;
    if !context.as_json(|| &status)? {
        let layout =
            Layout { full: context.has("--full"), hide_inactive: context.has("--hide-inactive") };
        context.stdout.push_str(&status.text(layout));
    }
    if !context.has("--watch") {
        // Skip freeing the status, because the process is about to exit. With 1,000 resources,
        // freeing it would take 5% of the run time.
        std::mem::forget(status);
    }
    Ok(())
}

fn cluster(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format", "--request-timeout"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "cluster" });
    }
    cluster_status(context)
}

/// Prints the cluster status without resources.
pub(crate) fn cluster_status(context: &mut Context) -> Cli {
    let request = context.status_request();
    let status = context.call(|session| session.status(&request))?;
    let pcsd = status.state.live.as_ref().and_then(|info| {
        let names: Vec<String> = info.nodes.iter().map(|node| node.name.clone()).collect();
        crate::pcsd::status_lines(&names).ok()
    });
    let data = || {
        let mut data = status.overview_json();
        let states = pcsd.iter().flatten().map(|(name, state)| (name.clone(), (*state).into()));
        data["pcsd"] = serde_json::Value::Object(states.collect());
        data
    };
    if context.as_json(data)? {
        return Ok(());
    }
    context.print_lines(&status.overview_lines());
    if let Some(states) = pcsd {
        context.print("\nPCSD Status:");
        for (name, state) in states {
            context.print(&format!("  {name}: {state}"));
        }
    }
    Ok(())
}

/// Prints the status of resources or fence devices.
pub(crate) fn resources(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    context.shows_status = true;
    context.supports(&["-f", "--hide-inactive", "--output-format", "--watch"])?;
    if words.len() > 2 {
        let (area, command) = match context.arguments.words.first().map(String::as_str) {
            Some("status") => (AREA, "resources"),
            _ => (if stonith { "stonith" } else { "resource" }, ""),
        };
        return Err(Failure::Usage { area, command });
    }
    let active_only = context.has("--hide-inactive");
    let mut filter =
        ResourceFilter { fence_devices: stonith, active_only, ..ResourceFilter::default() };
    let named = words.iter().filter_map(|word| Some(word.split_once('=')?.0));
    let unknown: Vec<&str> =
        named.filter(|option| !option.is_empty() && *option != "node").collect();
    if !unknown.is_empty() {
        let many = pcs::text::plural(unknown.len(), "option", "options");
        return fail(format!("Unknown {many} {}", pcs::text::quoted(unknown)));
    }
    for word in words {
        match word.strip_prefix("node=") {
            Some("") => return fail("missing value of 'node' option"),
            Some(node) if filter.node.as_deref().is_some_and(|known| known != node) => {
                let known = filter.node.unwrap_or_default();
                return fail(format!(
                    "duplicate option 'node' with different values '{known}' and '{node}'"
                ));
            }
            Some(node) => filter.node = Some(node.to_owned()),
            None if filter.id.is_none() => filter.id = Some(word.clone()),
            None => return fail(format!("missing value of '{word}' option")),
        }
    }
    if let Some(pause) = watch::interval(context)? {
        let mut once = |context: &mut Context| resources_once(context, &filter);
        return watch::run(context, pause, &mut once);
    }
    resources_once(context, &filter)
}

fn resources_once(context: &mut Context, filter: &ResourceFilter) -> Cli {
    let state = context.cluster_state()?;
    let list = state.resources(filter);
    if context.as_json(|| &list)? {
        return Ok(());
    }
    if !list.lines.is_empty() {
        context.print_lines(&indent(list.lines));
    } else if let Some(id) = filter.id.as_ref().filter(|_| !list.is_id_known && !filter.active_only)
    {
        context.hint_text(&Vec::from_iter(pcs::resource::near(&state.cib, id)));
        return fail(format!("resource or tag id '{id}' not found"));
    } else if list.has_class || filter.active_only {
        context.print("No active resources");
    } else {
        let class = if filter.fence_devices { "stonith devices" } else { "resources" };
        context.print(&format!("NO {class} configured"));
    }
    let levels = list.fencing_levels.as_ref().map(crate::stonith::level::text).unwrap_or_default();
    if !levels.is_empty() {
        context.print("\nFencing Levels:");
        context.print_lines(&indent(levels));
    }
    Ok(())
}

//! `pcs status`, `pcs resource status`, `pcs stonith status`.

mod history;
pub(crate) mod nodes;
pub(crate) mod query;
pub(crate) mod watch;

use cib::Element;
use client::live::Excerpt;
use model::ExitCode;
use pcs::cluster::protocol::{HostState, Request};
use pengine::status::{ResourceKind, ResourceStatus};
use status::clock;
use status::facts;
use status::failures::{self, FailedAction};
use status::last_known;
use status::live::LiveInfo;
use status::monitor_text::{self, DisplayOptions};
use status::node_text::node_lines;
use status::result_xml;
use status::scope::Scope;
use status::seen::ClusterSnapshot;
use status::summary_text;
use status::{status_text as lists, summary};

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

const AREA: &str = "status";

/// The maximum number of resources listed in a warning.
const NAMED_MAX: usize = 5;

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
    let cib = context.cib()?;
    let snapshot = snapshot_of(context, cib)?;
    let parts = ::status::status_xml::everything(&snapshot.cib, &snapshot.seen);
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
    context.wait_until_done(Some(crate::context::wait_timeout(seconds)))?;
    if context.is_plan() {
        return Ok(());
    }
    // An idle cluster may still be blocked, because the resources of a lost node cannot move until
    // that node is fenced.
    let snapshot = read_snapshot(context)?;
    let lost = facts::lost_nodes(&snapshot.seen.status);
    if lost.is_empty() || !snapshot.seen.summary.fencing {
        return Ok(());
    }
    let names: Vec<&str> = lost.into_iter().collect();
    fail(format!(
        "the cluster can do nothing more: {} must be fenced before anything of it runs elsewhere",
        names.join(", ")
    ))
}

/// A snapshot of the cluster's state.
pub(crate) struct StatusSnapshot {
    pub(crate) cib: Element,
    pub(crate) seen: ClusterSnapshot,
    pub(crate) info: Option<LiveInfo>,
}

/// Reads the state of the running cluster, or of the `-f` file.
pub(crate) fn read_snapshot(context: &mut Context) -> Cli<StatusSnapshot> {
    let Excerpt { document, is_whole } = context.state()?;
    let mut snapshot = snapshot_of(context, document)?;
    if !is_whole
        && snapshot.info.as_ref().is_some_and(|info| is_stopped_by_nodes(&snapshot.seen, info))
    {
        // Finding the resources that wait for an offline node requires a scheduler run on the whole
        // CIB.
        snapshot.cib = context.cib().and_then(|cib| context.upgraded(cib))?;
    }
    Ok(snapshot)
}

fn snapshot_of(context: &mut Context, cib: Element) -> Cli<StatusSnapshot> {
    let (now, options) = clock::scheduler();
    // Without `--watch` the process exits soon, so the scheduler need not free its data.
    let options = pengine::Options { is_last: !context.has("--watch"), ..options };
    // A saved CIB may use an old schema.
    let cib = context.upgraded(cib)?;
    let mut seen = ClusterSnapshot::of(&cib, now, &options);
    let info = if context.is_live() {
        let info =
            context.live()?.info_with_obstacles().or_else(|error| fail(error.to_string()))?;
        facts::add_live(&mut seen, &info);
        last_known::add(&mut seen.status, &cib, now, &options);
        Some(info)
    } else {
        None
    };
    Ok(StatusSnapshot { cib, seen, info })
}

/// Returns warnings about risky or invalid fence device options.
fn device_warnings(cib: &Element) -> Vec<String> {
    let with = |good: &dyn Fn(&Element) -> bool| -> Vec<&str> {
        let devices = pcs::resource::primitives(cib).filter(|p| pcs::resource::is_stonith(p));
        devices.filter(|device| good(device)).filter_map(Element::id).collect()
    };
    let option = |device: &Element, name: &str| {
        pcs::nvset::value(device, "instance_attributes", name).map(str::to_owned)
    };
    let action = with(&|device| option(device, "action").is_some_and(|value| !value.is_empty()));
    let cycle = with(&|device| option(device, "method").as_deref() == Some("cycle"));
    let mut warnings = Vec::new();
    if !action.is_empty() {
        warnings.push(format!(
            "Following stonith devices have the 'action' option set, it is recommended to set 'pcmk_off_action', 'pcmk_reboot_action' instead: {}",
            pcs::text::quoted(action)
        ));
    }
    if !cycle.is_empty() {
        warnings.push(format!(
            "Following stonith devices have the 'method' option set to 'cycle' which is potentially dangerous, please consider using 'onoff': {}",
            pcs::text::quoted(cycle)
        ));
    }
    for device in pcs::resource::primitives(cib).filter(|p| pcs::resource::is_stonith(p)) {
        let id = device.id().unwrap_or_default();
        let sets = pcs::nvset::SetView::all(device, "instance_attributes").into_iter();
        let pairs = sets.flat_map(|set| set.nvpairs).map(|pair| (pair.name, pair.value));
        let faults = stonithd::core::faults(&pairs.collect());
        warnings.extend(faults.into_iter().map(|fault| format!("Fence device {id}: {fault}")));
    }
    warnings
}

/// Returns the warnings for `pcs status`.
fn warnings(snapshot: &StatusSnapshot) -> Vec<String> {
    let mut warnings = Vec::new();
    let lacks_devices =
        snapshot.seen.summary.fencing && !pcs::resource::config::can_fence(&snapshot.cib);
    if lacks_devices && snapshot.info.is_some() {
        warnings.push("No stonith devices and stonith-enabled is not false".to_owned());
    }
    warnings.extend(device_warnings(&snapshot.cib));
    match &snapshot.info {
        Some(info) => {
            warnings.extend(facts::warnings(info, &snapshot.seen.status));
            warnings.extend(stopped_until_back(snapshot, info));
        }
        None => warnings.extend(verify_messages(snapshot, lacks_devices)),
    }
    warnings
}

/// Returns `true` if a resource may be stopped because a node is offline.
fn is_stopped_by_nodes(seen: &ClusterSnapshot, info: &LiveInfo) -> bool {
    fn is_stopped(resource: &ResourceStatus) -> bool {
        match resource.children.as_slice() {
            [] => resource.nodes.is_empty() && resource.target_role.as_deref() != Some("Stopped"),
            children => children.iter().any(is_stopped),
        }
    }
    let is_away = info.nodes.iter().any(|node| !node.member);
    info.quorate && is_away && seen.status.resources.iter().any(is_stopped)
}

/// Returns warnings about resources that are stopped because a node is offline. Runs the scheduler
/// only if `is_stopped_by_nodes` is `true`.
fn stopped_until_back(snapshot: &StatusSnapshot, info: &LiveInfo) -> Vec<String> {
    if !is_stopped_by_nodes(&snapshot.seen, info) {
        return Vec::new();
    }
    let found = ::status::verdict::waiting_for_absent_nodes(&snapshot.cib).into_iter();
    found
        .map(|(nodes, resources)| {
            let more = resources.len().saturating_sub(NAMED_MAX);
            let named = resources[..resources.len() - more].join(", ");
            let more = if more > 0 { format!(" and {more} more") } else { String::new() };
            format!("Stopped until {nodes} is back: {named}{more}")
        })
        .collect()
}

/// Returns the fencing problems of a CIB file, worded as in `crm_verify`.
fn verify_messages(snapshot: &StatusSnapshot, lacks_devices: bool) -> Vec<String> {
    let mut lines = Vec::new();
    if lacks_devices {
        lines.extend([
            "error: Resource start-up disabled since no STONITH resources have been defined",
            "error: Either configure some or disable STONITH with the stonith-enabled option",
            "error: NOTE: Clusters with shared data need STONITH to ensure data integrity",
        ]);
    }
    let mut lines: Vec<String> = lines.into_iter().map(str::to_owned).collect();
    if snapshot.seen.summary.fencing {
        let unclean = snapshot.seen.status.nodes.iter().filter(|node| node.unclean);
        let warn = |name: &String| format!("warning: Node {name} is unclean but cannot be fenced");
        lines.extend(unclean.map(|node| warn(&node.name)));
    }
    if !lines.is_empty() {
        let worst = if lacks_devices { "errors" } else { "warnings" };
        lines.push(format!("Configuration invalid (with {worst})"));
    }
    lines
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
    // Query pcsd in parallel with reading the cluster state.
    let state = context.is_live().then(|| std::thread::spawn(state_of_this_host));
    let snapshot = read_snapshot(context)?;
    let name = match &snapshot.info {
        Some(info) => info.cluster_name.clone(),
        None if context.has("--corosync_conf") => {
            hosts::local_conf(context)?.totem.cluster_name.clone().unwrap_or_default()
        }
        None => summary::property(&snapshot.cib, "cluster-name").unwrap_or_default().to_owned(),
    };
    let warnings = warnings(&snapshot);
    if context.as_json(|| status_json(&snapshot, &name, &warnings))? {
        return Ok(());
    }
    context.print(&format!("Cluster name: {name}"));
    if !warnings.is_empty() {
        context.print("\nWARNINGS:");
        context.print_lines(&warnings);
        context.print("");
    }
    let wanted = DisplayOptions::for_pcs(context.has("--full"), context.has("--hide-inactive"));
    let screen = monitor_text::screen(&snapshot.cib, &snapshot.seen, &wanted);
    context.print(screen.trim_end());
    if context.has("--full") {
        context.print("\nTickets:");
        context.print_lines(&crate::resource::text::indent(tickets(&snapshot.cib)));
    }
    if let Some(state) = state {
        daemons(context, state.join().ok().flatten());
    }
    if !context.has("--watch") {
        // The process is about to exit. With 1,000 resources, freeing the snapshot would take 5% of
        // the run time.
        std::mem::forget(snapshot);
    }
    Ok(())
}

/// Queries the local pcsd for the state of this host's daemons.
fn state_of_this_host() -> Option<HostState> {
    let answer = hosts::local(Request::Status, Vec::new(), PCSD_TIMEOUT);
    answer.ok().and_then(|text| serde_json::from_str(&text).ok())
}

/// Returns the full status as JSON.
fn status_json(snapshot: &StatusSnapshot, name: &str, warnings: &[String]) -> serde_json::Value {
    let failed = snapshot.seen.status.failed_operations.iter().map(FailedAction::of);
    let failed: Vec<FailedAction> = failed.collect();
    serde_json::json!({
        "cluster_name": name,
        "warnings": warnings,
        "status": {
            "summary": snapshot.seen.summary,
            "nodes": snapshot.seen.status.nodes,
            "resources": snapshot.seen.status.resources,
        },
        "failed_actions": failed,
        "failcounts": failures::fail_counts(&snapshot.cib),
        "live": snapshot.info,
    })
}

fn tickets(cib: &Element) -> Vec<String> {
    let states = cib.at(&["status", "tickets"]);
    states
        .into_iter()
        .flat_map(Element::children)
        .map(|ticket| {
            let granted = if ticket.get("granted") == Some("true") { "granted" } else { "revoked" };
            let standby = if ticket.get("standby") == Some("true") { " [standby]" } else { "" };
            format!("* {}\t{granted}{standby}", ticket.id().unwrap_or_default())
        })
        .collect()
}

/// Prints the state of this host's daemons, as reported by pcsd.
fn daemons(context: &mut Context, state: Option<HostState>) {
    context.print("\nDaemon Status:");
    let Some(state) = state else {
        // The node daemon must be active, because it provided the status. pcsd counts as active if
        // it accepts connections, even though it did not respond in time.
        let listens = std::os::unix::net::UnixStream::connect(hosts::paths().pcsd_socket()).is_ok();
        let pcsd = if listens { "active" } else { "inactive" };
        context.print(&format!("  corosync: active\n  pacemaker: active\n  pcsd: {pcsd}"));
        return;
    };
    for (name, service) in state.services {
        let running = if service.running { "active" } else { "inactive" };
        let enabled = if service.enabled { "enabled" } else { "disabled" };
        context.print(&format!("  {name}: {running}/{enabled}"));
    }
}

/// The timeout for querying the local pcsd. It is short because a healthy pcsd responds
/// immediately.
const PCSD_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

fn cluster(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format", "--request-timeout"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "cluster" });
    }
    cluster_status(context)
}

/// Prints the cluster status without resources.
pub(crate) fn cluster_status(context: &mut Context) -> Cli {
    let snapshot = read_snapshot(context)?;
    let data = || {
        serde_json::json!({
            "summary": snapshot.seen.summary,
            "nodes": snapshot.seen.status.nodes,
            "warnings": warnings(&snapshot),
            "live": snapshot.info,
        })
    };
    if context.as_json(data)? {
        return Ok(());
    }
    context.print("Cluster Status:");
    for warning in warnings(&snapshot).iter().filter(|_| snapshot.info.is_some()) {
        context.print(&format!(" WARNING: {warning}"));
    }
    context.print(" Cluster Summary:");
    for line in summary_text::summary(&snapshot.seen.summary, false) {
        context.print(&format!("   {line}"));
    }
    context.print(" Node List:");
    for line in node_lines(&snapshot.seen.status, Scope::default()) {
        context.print(&format!("   * {line}"));
    }
    if snapshot.info.is_some()
        && let Ok(conf) = hosts::local_conf(context)
        && let Ok(states) = crate::pcsd::status_lines(&hosts::node_names(&conf))
    {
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
    let mut filter = ResourceFilter::default();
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
        let mut once = |context: &mut Context| resources_once(context, &filter, stonith);
        return watch::run(context, pause, &mut once);
    }
    resources_once(context, &filter, stonith)
}

/// The filter of `pcs resource status`.
#[derive(Debug, Default)]
struct ResourceFilter {
    /// A resource id or tag id.
    id: Option<String>,
    node: Option<String>,
}

fn is_stonith(resource: &ResourceStatus) -> bool {
    resource.kind == ResourceKind::Primitive && resource.agent.starts_with("stonith:")
}

fn resources_once(context: &mut Context, filter: &ResourceFilter, stonith: bool) -> Cli {
    let hide_inactive = context.has("--hide-inactive");
    let snapshot = read_snapshot(context)?;
    let status = &snapshot.seen.status;
    let tags = pcs::tag::tags(&snapshot.cib);
    let tagged = tags.into_iter().find(|tag| Some(&tag.id) == filter.id.as_ref());
    let is_known = tagged.is_some()
        || filter.id.as_ref().is_none_or(|id| pcs::resource::find(&snapshot.cib, id).is_some());
    let ids: Vec<String> = match tagged {
        Some(tag) => tag.idref_list,
        None => filter.id.iter().cloned().collect(),
    };
    let scope = Scope {
        active_only: hide_inactive,
        node: filter.node.as_deref(),
        resources: &ids,
        ..Scope::default()
    };
    let any = || lists::listed(status).filter(|resource| is_stonith(resource) == stonith);
    let of_kind = lists::listed(status)
        .filter(|resource| filter.id.is_some() || is_stonith(resource) == stonith);
    let shown: Vec<(&ResourceStatus, Vec<String>)> = of_kind
        .map(|resource| (resource, lists::resource_lines(resource, status, scope)))
        .filter(|(_, lines)| !lines.is_empty())
        .collect();
    let data = || shown.iter().map(|(resource, _)| *resource).collect::<Vec<_>>();
    if context.as_json(|| serde_json::json!({ "resources": data() }))? {
        return Ok(());
    }
    let levels = if stonith && filter.id.is_none() && filter.node.is_none() {
        crate::stonith::level::text(&pcs::stonith::level::Levels::of(&snapshot.cib))
    } else {
        Vec::new()
    };
    if !shown.is_empty() {
        let lines = shown.into_iter().flat_map(|(_, lines)| lines).collect();
        context.print_lines(&crate::resource::text::indent(lines));
        print_levels(context, levels);
        return Ok(());
    }
    if let Some(id) = &filter.id
        && !is_known
        && !hide_inactive
    {
        context.hint_text(&pcs::resource::near(&snapshot.cib, id).into_iter().collect::<Vec<_>>());
        return fail(format!("resource or tag id '{id}' not found"));
    }
    let what = if stonith { "stonith devices" } else { "resources" };
    if any().next().is_some() || hide_inactive {
        context.print("No active resources");
    } else {
        context.print(&format!("NO {what} configured"));
    }
    print_levels(context, levels);
    Ok(())
}

fn print_levels(context: &mut Context, levels: Vec<String>) {
    if !levels.is_empty() {
        context.print("\nFencing Levels:");
        context.print_lines(&crate::resource::text::indent(levels));
    }
}

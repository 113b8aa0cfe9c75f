//! `pcs stonith sbd enable|disable|status|config`: the sbd daemons of all nodes.

use std::collections::BTreeMap;
use std::path::Path;

use client::peers::{Fields, PcsdError, PcsdResponse, RemoteHost, send_to_all};
use pcs::cluster::config;
use pcs::cluster::protocol::Request;
use pcs::cluster::sbd_settings::{
    HostSettings, PAIR_LIMIT, PAIR_REMEDY, SbdRequest, SbdState, WATCHDOG, check_state, is_common,
    lines, nowayout_warning, settings,
};
use pcs::report::{Failed, Severity};

use super::AREA;
use crate::cluster::config::{document, send};
use crate::cluster::steps::{reachable, send_to_each};
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use crate::words;

/// The placeholder for a value that could not be read.
const UNKNOWN: &str = "<unknown>";

const RESTART_NEEDED: &str = "Cluster restart is required in order to apply these changes.";

/// Parses `watchdog=PATH[@NODE]`, `device=PATH[@NODE]` and SBD options.
fn sbd_request(all: &[String]) -> Cli<SbdRequest> {
    let mut sbd_request = SbdRequest::default();
    let mut options = Vec::new();
    for word in all {
        let (name, value) = word.split_once('=').unwrap_or((word, ""));
        if !matches!(name, "watchdog" | "device") || !word.contains('=') {
            options.push(word.clone());
            continue;
        }
        let (path, node) =
            value.split_once('@').map_or((value, None), |(path, node)| (path, Some(node)));
        if name == "device" {
            sbd_request.disks.entry(node).push(path.to_owned());
        } else if sbd_request.watchdogs.entry(node).replace(path.to_owned()).is_some() {
            let of_whom = node.map_or_else(|| ".".to_owned(), |node| format!(" for node '{node}'"));
            return fail(format!("Multiple watchdog definitions{of_whom}"));
        }
    }
    sbd_request.options = words::pairs(&options)?;
    Ok(sbd_request)
}

/// Returns the hosts of all nodes.
fn peers(context: &Context) -> Cli<Vec<RemoteHost>> {
    let conf = hosts::local_conf(context)?;
    hosts::peers(&hosts::known_hosts()?, &hosts::node_names(&conf))
}

/// Enables SBD on all nodes. The change takes effect when the cluster next starts.
pub(super) fn enable(context: &mut Context, all: &[String]) -> Cli {
    context.supports(&[
        "--force",
        "--no-watchdog-validation",
        "--request-timeout",
        "--skip-offline",
    ])?;
    let sbd_request = sbd_request(all)?;
    let peers = peers(context)?;
    let names: Vec<String> = peers.iter().map(|peer| peer.name.clone()).collect();
    let force = context.force();
    let host_settings =
        context.with_reports(|reports| settings(&sbd_request, &names, force, reports))?;
    let host_settings: BTreeMap<String, HostSettings> =
        host_settings.into_iter().map(|host| (host.node.clone(), host)).collect();
    let peers = reachable(context, peers)?;
    let has_watchdog_checked = !context.has("--no-watchdog-validation");
    if !has_watchdog_checked {
        context.warn("Not validating the watchdog");
    }
    check(context, &peers, &host_settings, has_watchdog_checked)?;
    if host_settings.values().all(|host| host.disks.is_empty()) {
        enable_tie_breaker(context, &peers)?;
        if names.len() == 2 {
            context.warn(&format!(
                "{PAIR_LIMIT}. To survive the failure of either node, {PAIR_REMEDY}"
            ));
        }
    }
    progress("Distributing SBD config...");
    let config = |peer: &RemoteHost| {
        let text = host_settings.get(&peer.name).map(|host| host.text.clone()).unwrap_or_default();
        vec![("config", text)]
    };
    send_to_each(context, &peers, Request::SetSbdConfig, config, "SBD config saved")?;
    send_quietly(context, &peers, Request::RemoveWatchdogTimeout)?;
    progress("Enabling sbd...");
    send_to_each(context, &peers, Request::SbdEnable, |_| Fields::new(), "sbd enabled")?;
    context.warn(RESTART_NEEDED);
    Ok(())
}

/// Checks that every host meets the requirements for running SBD.
fn check(
    context: &Context,
    peers: &[RemoteHost],
    host_settings: &BTreeMap<String, HostSettings>,
    with_watchdog: bool,
) -> Cli {
    progress("Running SBD pre-enabling checks...");
    let fields = |peer: &RemoteHost| {
        let Some(host) = host_settings.get(&peer.name) else { return Fields::new() };
        let disks = serde_json::to_string(&host.disks).unwrap_or_default();
        let mut fields = vec![("device_list", disks)];
        if with_watchdog {
            fields.push(("watchdog", host.watchdog.clone()));
        }
        fields
    };
    let mut answers = BTreeMap::new();
    let arrived = |name: &str, answer: Result<PcsdResponse, PcsdError>| {
        answers.insert(name.to_owned(), answer.map(|answer| answer.body));
    };
    let limit = hosts::request_timeout(context);
    hosts::run(send_to_all(peers, Request::CheckSbd, fields, limit, arrived))?;
    let mut is_good = true;
    context.with_reports(|reports| {
        for (name, answer) in &answers {
            let state = answer.as_ref().ok().and_then(|text| read(text));
            let Some(state) = state else {
                let error =
                    answer.as_ref().err().map(|error| crate::cluster::host_error(name, error));
                let error = error.unwrap_or_else(|| format!("{name}: Invalid response format"));
                print_error(&format!("Error: {error}"));
                is_good = false;
                continue;
            };
            if let Some(watchdog) = state.watchdog.as_ref().filter(|watchdog| watchdog.nowayout) {
                print_error(&format!("Warning: {}", nowayout_warning(name, &watchdog.path)));
            }
            let before = reports.len();
            check_state(name, &state, reports);
            if reports.len() == before {
                progress(&format!("{name}: SBD pre-enabling checks done"));
            }
        }
        let has_error = reports.iter().any(|report| report.severity == Severity::Error);
        if has_error || !is_good { Err(Failed::Reported) } else { Ok(()) }
    })
}

fn read(text: &str) -> Option<SbdState> {
    serde_json::from_str(text).ok()
}

/// Enables `auto_tie_breaker` if the cluster has an even number of nodes and no quorum device.
///
/// Diskless SBD resets every node that loses quorum, so an even split would otherwise reset all
/// nodes.
fn enable_tie_breaker(context: &mut Context, peers: &[RemoteHost]) -> Cli {
    let mut document = document(context)?;
    let view = config::view(&document);
    let breaks_already =
        view.quorum_options.get("auto_tie_breaker").is_some_and(|value| value == "1");
    if !view.nodes.len().is_multiple_of(2) || view.quorum_device.is_some() || breaks_already {
        return Ok(());
    }
    context.warn(
        "SBD fencing is enabled in the cluster. To keep it effective, auto_tie_breaker quorum option \
         will be enabled.",
    );
    let options = vec![("auto_tie_breaker".to_owned(), "1".to_owned())];
    context.with_reports(|reports| config::update_quorum(&mut document, &options, reports))?;
    send(context, peers, &mut document)
}

/// Sends a request to all hosts, and prints only failures, as warnings.
fn send_quietly(context: &Context, peers: &[RemoteHost], request: Request) -> Cli {
    let arrived = |name: &str, answer: Result<PcsdResponse, PcsdError>| {
        if let Err(error) = answer {
            print_error(&format!("Warning: {}", crate::cluster::host_error(name, &error)));
        }
    };
    let limit = hosts::request_timeout(context);
    hosts::run(send_to_all(peers, request, |_| Fields::new(), limit, arrived))
}

/// Disables SBD on all nodes. The change takes effect when the cluster next starts.
pub(super) fn disable(context: &mut Context, all: &[String]) -> Cli {
    context.supports(&["--request-timeout", "--skip-offline"])?;
    if !all.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "sbd disable" });
    }
    let peers = reachable(context, peers(context)?)?;
    send_quietly(context, &peers, Request::ZeroWatchdogTimeout)?;
    progress("Disabling sbd...");
    send_to_each(context, &peers, Request::SbdDisable, |_| Fields::new(), "sbd disabled")?;
    context.warn(RESTART_NEEDED);
    Ok(())
}

/// Returns the SBD settings for a new node: this host's settings, with the given watchdog and
/// disks. Returns `None` if the cluster does not use SBD.
pub(crate) fn settings_for_new_node(
    context: &mut Context,
    newcomer: &[RemoteHost],
    watchdog: Option<String>,
    disks: Vec<String>,
) -> Cli<Option<HostSettings>> {
    let names: Vec<String> = newcomer.iter().map(|peer| peer.name.clone()).collect();
    let name = names.join(", ");
    let state = hosts::local(Request::CheckSbd, Fields::new(), hosts::LOCAL_TIMEOUT)?;
    if !read(&state).is_some_and(|state| state.sbd.enabled) {
        let given = [(!disks.is_empty(), "devices"), (watchdog.is_some(), "watchdog")];
        let given = given.into_iter().filter(|(is_given, _)| *is_given).map(|(_, option)| option);
        let given = pcs::text::quoted(given);
        if given.is_empty() {
            return Ok(None);
        }
        return fail(format!(
            "Cluster is not configured to use SBD, cannot specify SBD option(s) {given} for node '{name}'"
        ));
    }
    let own = lines(&hosts::local(Request::GetSbdConfig, Fields::new(), hosts::LOCAL_TIMEOUT)?);
    match (own.contains_key("SBD_DEVICE"), disks.is_empty()) {
        (true, true) => {
            return fail(format!(
                "Cluster uses SBD with shared storage so SBD devices must be specified for all nodes, \
                 no device specified for node '{name}'"
            ));
        }
        (false, false) => {
            return fail(format!(
                "Cluster uses SBD without shared storage, cannot specify devices for node '{name}'"
            ));
        }
        _ => {}
    }
    if watchdog.is_none() {
        progress(&format!(
            "No watchdog has been specified for node '{name}'. Using default watchdog '{WATCHDOG}'"
        ));
    }
    let mut sbd_request = SbdRequest::default();
    *sbd_request.watchdogs.entry(None) = watchdog;
    *sbd_request.disks.entry(None) = disks;
    sbd_request.options = own.into_iter().filter(|(name, _)| is_common(name)).collect();
    // Force the options, because the existing nodes already use them.
    let host_settings =
        context.with_reports(|reports| settings(&sbd_request, &names, true, reports))?;
    let by_name = host_settings.iter().map(|host| (host.node.clone(), host.clone())).collect();
    check(context, newcomer, &by_name, !context.has("--no-watchdog-validation"))?;
    Ok(host_settings.into_iter().next())
}

/// Saves the SBD settings on a new node and enables SBD there.
pub(crate) fn enable_on_new_node(
    context: &Context,
    newcomer: &[RemoteHost],
    settings: &HostSettings,
) -> Cli {
    let config = |_: &RemoteHost| vec![("config", settings.text.clone())];
    send_to_each(context, newcomer, Request::SetSbdConfig, config, "SBD config saved")?;
    send_to_each(context, newcomer, Request::SbdEnable, |_| Fields::new(), "sbd enabled")
}

/// Returns `true` if SBD is enabled on this host, or if its state cannot be determined.
pub(crate) fn is_enabled_here() -> bool {
    let answer = hosts::local(Request::CheckSbd, Fields::new(), hosts::LOCAL_TIMEOUT);
    answer.ok().and_then(|text| read(&text)).is_none_or(|state| state.sbd.enabled)
}

/// Sends a request to all nodes and returns the responses by node name. A failed request yields
/// `None` and a warning.
fn gather(
    context: &Context,
    peers: &[RemoteHost],
    request: Request,
    what: &str,
) -> Cli<BTreeMap<String, Option<String>>> {
    let mut found = BTreeMap::new();
    let arrived = |name: &str, answer: Result<PcsdResponse, PcsdError>| {
        if let Err(error) = &answer {
            print_error(&format!("Warning: {}", error.text(name)));
            print_error(&format!("Warning: Unable to get {what} from node '{name}'"));
        }
        found.insert(name.to_owned(), answer.ok().map(|answer| answer.body));
    };
    let limit = hosts::request_timeout(context);
    hosts::run(send_to_all(peers, request, |_| Fields::new(), limit, arrived))?;
    Ok(found)
}

/// Prints the state of SBD on each node, and the messages on this host's SBD disks.
pub(super) fn status(context: &mut Context, all: &[String]) -> Cli {
    context.supports(&["--full", "--request-timeout"])?;
    if !all.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "sbd status" });
    }
    let found = gather(context, &peers(context)?, Request::CheckSbd, "status of SBD")?;
    context.print("SBD STATUS");
    context.print("<node name>: <installed> | <enabled> | <running>");
    for (name, text) in found {
        let state = text.and_then(|text| read(&text)).map(|state| state.sbd);
        let shown = |is: fn(&pcs::cluster::sbd_settings::SbdService) -> bool| match &state {
            Some(state) if is(state) => "YES",
            Some(_) => "NO",
            None => "N/A",
        };
        let (installed, enabled) = (shown(|sbd| sbd.installed), shown(|sbd| sbd.enabled));
        let running = shown(|sbd| sbd.running);
        context.print(&format!("{name}: {installed:>3} | {enabled:>3} | {running:>3}"));
    }
    let settings = sbd::settings::Mailboxes::of_host(&hosts::paths(), &sbd::Options::default());
    for disk in settings.map(|settings| settings.disks).unwrap_or_default() {
        show_disk(context, &disk);
    }
    Ok(())
}

fn show_disk(context: &mut Context, disk: &Path) {
    let list = sbd::command::list(disk);
    show(context, disk, "Messages list on", "list of messages", list);
    if context.has("--full") {
        show(context, disk, "SBD header on", "SBD headers", sbd::command::dump(disk));
    }
}

fn show(
    context: &mut Context,
    disk: &Path,
    title: &str,
    what: &str,
    lines: Result<Vec<String>, sbd::disk::DiskError>,
) {
    let disk = disk.display();
    context.print(&format!("\n{title} device '{disk}':"));
    match lines {
        Ok(lines) => {
            context.print_lines(&lines);
            context.print("");
        }
        Err(error) => {
            let why = model::with_causes(&error);
            context.warn(&format!("Unable to get {what} from device '{disk}': {why}"));
            context.print(UNKNOWN);
        }
    }
}

/// Prints the SBD configuration of all nodes.
pub(super) fn show_config(context: &mut Context, all: &[String]) -> Cli {
    context.supports(&["--request-timeout"])?;
    if !all.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "sbd config" });
    }
    let found = gather(context, &peers(context)?, Request::GetSbdConfig, "SBD configuration")?;
    let files: BTreeMap<String, Option<BTreeMap<String, String>>> =
        found.into_iter().map(|(name, text)| (name, text.map(|text| lines(&text)))).collect();
    let Some(first) = files.values().flatten().next() else {
        return fail("No node has told its SBD configuration");
    };
    for (name, value) in first.iter().filter(|(name, _)| is_common(name)) {
        context.print(&format!("{name}={value}"));
    }
    let has_disks = files.values().flatten().any(|file| file.contains_key("SBD_DEVICE"));
    for (title, option) in [("Watchdogs", "SBD_WATCHDOG_DEV"), ("Devices", "SBD_DEVICE")] {
        if option == "SBD_DEVICE" && !has_disks {
            continue;
        }
        context.print(&format!("\n{title}:"));
        for (name, file) in &files {
            let value = file.as_ref().and_then(|file| file.get(option));
            context.print(&format!("  {name}: {}", value.map_or(UNKNOWN, String::as_str)));
        }
    }
    Ok(())
}

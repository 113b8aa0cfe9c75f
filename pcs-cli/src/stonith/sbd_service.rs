//! `pcs stonith sbd status|config`: the sbd daemons of all nodes.

use std::collections::BTreeMap;
use std::path::Path;

use admin::hosts::Fields;
use pcs::cluster::protocol::Request;
use pcs::cluster::sbd_settings::{SbdState, is_common, lines};

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// The placeholder for a value that could not be read.
const UNKNOWN: &str = "<unknown>";

/// Sends a request to all nodes and returns the responses by node name. A failed request yields
/// `None` and a warning.
fn gather(
    context: &mut Context,
    request: Request,
    what: &str,
) -> Cli<BTreeMap<String, Option<String>>> {
    let host = context.session.host();
    let responses =
        host.request_all(&host.cluster_peers()?, request, &Fields::new(), host.timeout())?;
    for (name, response) in &responses {
        if let Err(error) = response {
            context.warn(&error.text(name));
            context.warn(&format!("Unable to get {what} from node '{name}'"));
        }
    }
    Ok(responses.into_iter().map(|(name, response)| (name, response.ok())).collect())
}

/// Prints the state of SBD on each node, and the messages on this host's SBD disks.
pub(super) fn status(context: &mut Context, all: &[String]) -> Cli {
    context.supports(&["--full", "--request-timeout"])?;
    if !all.is_empty() {
        return Err(Failure::Usage { area: "stonith", command: "sbd status" });
    }
    let found = gather(context, Request::CheckSbd, "status of SBD")?;
    context.print("SBD STATUS");
    context.print("<node name>: <installed> | <enabled> | <running>");
    for (name, text) in found {
        let state = text
            .and_then(|text| serde_json::from_str::<SbdState>(&text).ok())
            .map(|state| state.sbd);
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
        return Err(Failure::Usage { area: "stonith", command: "sbd config" });
    }
    let found = gather(context, Request::GetSbdConfig, "SBD configuration")?;
    let files: BTreeMap<String, Option<BTreeMap<String, String>>> =
        found.into_iter().map(|(name, text)| (name, text.map(|text| lines(&text)))).collect();
    let Some(first) = files.values().flatten().next() else {
        return fail("No node has reported its SBD configuration");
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

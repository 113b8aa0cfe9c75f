//! `pcs stonith sbd`: the shared disks and the watchdogs of this host.

use action::syntax::words;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use pcs::options::ValidValues;
use sbd::layout::{Message, TimeoutOptions, Timeouts};

use super::sbd_service;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// The names of the timeouts in an SBD disk header.
const TIMEOUTS: [&str; 4] =
    ["allocate-timeout", "loop-timeout", "msgwait-timeout", "watchdog-timeout"];

/// Runs `pcs stonith sbd …`.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    let plain: Vec<&str> = words.iter().map(String::as_str).collect();
    let rest = words.get(1..).unwrap_or_default();
    match plain[..] {
        ["device", "setup", ..] => set_up(context, words.get(2..).unwrap_or_default()),
        ["device", "message", device, node, message] => {
            context.supports(&[])?;
            send(context, device, node, message)
        }
        ["device", "message", ..] => {
            Err(Failure::Usage { area: "stonith", command: "sbd device message" })
        }
        ["watchdog", "list"] => {
            context.supports(&[])?;
            list_watchdogs(context);
            Ok(())
        }
        ["watchdog", "test"] => test_watchdog(context, None),
        ["watchdog", "test", path] => test_watchdog(context, Some(path)),
        ["status", ..] => sbd_service::status(context, rest),
        ["config", ..] => sbd_service::show_config(context, rest),
        ["device"] => Err(Failure::Usage { area: "stonith", command: "sbd device" }),
        ["device", ..] => Err(Failure::Usage { area: "stonith", command: "sbd device " }),
        ["watchdog"] => Err(Failure::Usage { area: "stonith", command: "sbd watchdog" }),
        ["watchdog", ..] => Err(Failure::Usage { area: "stonith", command: "sbd watchdog " }),
        _ => Err(Failure::Usage { area: "stonith", command: "sbd " }),
    }
}

/// Initializes SBD disks, overwriting their contents.
fn set_up(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--yes"])?;
    let (disks, options): (Vec<_>, Vec<_>) =
        words.iter().cloned().partition(|word| word.starts_with("device="));
    let disks: Vec<&str> = disks.iter().filter_map(|word| word.strip_prefix("device=")).collect();
    let options = words::pairs(&options)?;
    if disks.is_empty() {
        return fail("No device defined");
    }
    let named: Vec<String> = disks.iter().map(|disk| (*disk).to_owned()).collect();
    let risk = format!(
        "All current content on device(s) {} will be overwritten",
        pcs::text::quoted(&named)
    );
    if !confirm(context, &risk)? {
        return Ok(());
    }
    let mut timeouts = TimeoutOptions::default();
    context.without_cib(|env| {
        let names = options.iter().map(|(name, _)| name.as_str());
        env.check_names(names, &TIMEOUTS, "", None);
        for (name, value) in &options {
            let seconds = value.parse().ok().filter(|seconds| *seconds > 0);
            let place = match name.as_str() {
                "allocate-timeout" => &mut timeouts.allocate,
                "loop-timeout" => &mut timeouts.interval,
                "msgwait-timeout" => &mut timeouts.msgwait,
                "watchdog-timeout" => &mut timeouts.watchdog,
                _ => continue,
            };
            *place = seconds;
            env.check_value(
                name,
                value,
                seconds.is_some(),
                ValidValues::Words("a positive integer"),
            );
        }
        env.checked()
    })?;
    let timeouts = Timeouts::of_options(timeouts);
    for disk in disks {
        hosts::progress(&format!("Initializing device '{disk}'..."));
        sbd::command::create(Path::new(disk), timeouts, |_| ())
            .or_else(|why| fail(format!("Initialization of device '{disk}' failed: {why}")))?;
        hosts::progress("Device initialized successfully");
    }
    Ok(())
}

/// Writes a message to a node's slot on an SBD disk.
fn send(context: &mut Context, disk: &str, node: &str, message: &str) -> Cli {
    let found: Option<Message> = message.parse().ok();
    let Some(found) = found else {
        return context.without_cib(|env| {
            let all = ["clear", "crashdump", "exit", "off", "reset", "test"];
            env.check_value("message", message, false, ValidValues::Choice(&all));
            env.checked()
        });
    };
    let own = nix::unistd::gethostname().unwrap_or_default();
    let own = own.to_string_lossy();
    let sent = match sbd::report::check_guarded(&hosts::paths(), node, found) {
        Ok(()) => sbd::command::send(&[PathBuf::from(disk)], node, found, &own)
            .map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    sent.or_else(|why| {
        fail(format!(
            "Unable to set message '{message}' for node '{node}' on device '{disk}': {why}"
        ))
    })
}

fn list_watchdogs(context: &mut Context) {
    let found = sbd::watchdog::all();
    if found.is_empty() {
        context.print("No available watchdog");
        return;
    }
    context.print("Available watchdog(s):");
    for watchdog in found {
        context.print(&format!("  {}", watchdog.path.display()));
    }
}

/// Tests a watchdog by letting it reset this host.
fn test_watchdog(context: &mut Context, path: Option<&str>) -> Cli {
    context.supports(&["--force", "--yes"])?;
    let risk = "This operation is expected to force-reboot this system without following any shutdown \
                procedures";
    if !confirm(context, risk)? {
        return Ok(());
    }
    let found = sbd::watchdog::all();
    let path = match (path, &found[..]) {
        (Some(path), _) => PathBuf::from(path),
        (None, [only]) => only.path.clone(),
        (None, []) => return fail("No watchdog available"),
        (None, _) => {
            return fail(
                "Multiple watchdogs available, therefore, watchdog which should be tested has to be specified.",
            );
        }
    };
    hosts::progress("System will reset shortly");
    let why = sbd::watchdog::test(&hosts::paths(), &path);
    fail(format!("Unable to initialize test of the watchdog: {why}"))
}

/// Warns about `risk` and prompts for confirmation. Without a terminal, `--yes` or `--force` is
/// required.
fn confirm(context: &mut Context, risk: &str) -> Cli<bool> {
    let is_forced = context.has("--yes") || context.force();
    if !is_forced && !std::io::stdin().is_terminal() {
        return fail(format!("{risk}, use --yes to override"));
    }
    context.warn(risk);
    if is_forced {
        return Ok(true);
    }
    let question = "Type 'yes' or 'y' to proceed, anything else to cancel";
    let goes_on = matches!(hosts::prompt_line(question, false)?.trim(), "yes" | "y");
    if !goes_on {
        hosts::progress("Canceled");
    }
    Ok(goes_on)
}

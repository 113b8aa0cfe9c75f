//! `pcs quorum`: quorum options, the quorum device, and recovery from a loss of quorum.

use admin::hosts::DeviceChange;
use admin::quorum::{CheckedRecovery, RecoveryRequest};
use pcs::cluster::config;
use pcs::cluster::device::DeviceRequest;

use crate::cluster::config::{change, document, plain, section};
use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::words::Sections;
use crate::words::sorted_pairs as pairs;

const CANCELED: &str = "Canceled; the cluster still waits for the missing nodes";

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "quorum", command })
}

/// Runs `pcs quorum …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        None => show(context),
        Some(("config", rest)) => {
            context.supports(&["--corosync_conf", "--output-format"])?;
            if rest.is_empty() { show(context) } else { usage("") }
        }
        Some(("update", rest)) => update(context, rest),
        Some(("status", rest)) => crate::status::nodes::quorum(context, rest),
        Some(("device", rest)) => run_device(context, rest),
        Some(("expected-votes", rest)) => expected_votes(context, rest),
        Some(("unblock", [])) => unblock(context),
        Some(("recover", [])) => usage("recover"),
        Some(("recover", lost)) => recover(context, lost),
        Some(("unblock", _)) => usage("unblock"),
        _ => usage(""),
    }
}

fn expected_votes(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    let [votes] = words else { return usage("expected-votes") };
    if !votes.parse::<u32>().is_ok_and(|votes| votes > 0) {
        return fail(format!(
            "'{votes}' is not a valid expected votes value, use positive integer"
        ));
    }
    let votes: u32 = votes.parse().unwrap_or_default();
    Ok(context.session.set_expected_votes(votes).map_err(|error| error.to_string())?)
}

/// Runs `pcs quorum unblock`.
fn unblock(context: &mut Context) -> Cli {
    let checked = check(context, RecoveryRequest::Unblock)?;
    carry_out(context, checked, "Waiting for nodes canceled")
}

/// Runs `pcs quorum recover`. It asks before it fences, because the missing nodes may be a healthy
/// majority.
fn recover(context: &mut Context, lost: &[String]) -> Cli {
    let checked = check(context, RecoveryRequest::Recover { lost: lost.to_vec() })?;
    context.warn(&format!(
        "This gives up {}. Each is switched off if a fence device can do that",
        pcs::text::quoted(lost)
    ));
    if !confirm(context)? {
        return fail(CANCELED);
    }
    let done = format!(
        "The cluster goes on without {0}; remove what is lost: 'pcs cluster node remove {0} --skip-offline'",
        lost.join(" ")
    );
    carry_out(context, checked, &done)
}

fn check(context: &mut Context, request: RecoveryRequest) -> Cli<CheckedRecovery> {
    context.supports(&["--force", "--yes"])?;
    Ok(context.session.check_recovery(request).map_err(|error| error.to_string())?)
}

/// Fences the missing nodes, asks about those that are not fenced, and continues without them.
fn carry_out(context: &mut Context, checked: CheckedRecovery, done: &str) -> Cli {
    let fenced = context.session.fence_missing(checked).map_err(|error| error.to_string())?;
    let unfenced = fenced.unfenced();
    if !unfenced.is_empty() {
        context.warn(&format!(
            "If {} {} {} not powered off or {} access to shared resources, data corruption and/or \
             cluster failure may occur",
            pcs::text::plural(unfenced.len(), "node", "nodes"),
            pcs::text::quoted(unfenced),
            pcs::text::plural(unfenced.len(), "is", "are"),
            pcs::text::plural(unfenced.len(), "does have", "do have"),
        ));
        if !confirm(context)? {
            return fail(CANCELED);
        }
    }
    context.session.complete_recovery(fenced).map_err(|error| error.to_string())?;
    crate::hosts::progress(done);
    Ok(())
}

/// Prompts for confirmation. Without a terminal, `--yes` or `--force` is required.
fn confirm(context: &Context) -> Cli<bool> {
    use std::io::IsTerminal as _;
    if context.force() || context.has("--yes") {
        return Ok(true);
    }
    if !std::io::stdin().is_terminal() {
        return fail("This is not done without a confirmation, use --force to override");
    }
    let answer =
        crate::hosts::prompt_line("Type 'yes' or 'y' to proceed, anything else to cancel", false)?;
    Ok(matches!(answer.trim(), "yes" | "y"))
}

fn show(context: &mut Context) -> Cli {
    context.supports(&["--corosync_conf", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    let view = config::view(&document(context)?);
    if format == "json" {
        let text = json::pretty(&serde_json::json!({
            "options": view.quorum_options,
            "device": view.quorum_device,
        }));
        context.print(&text);
        return Ok(());
    }
    context.print_lines(&lines(&view));
    Ok(())
}

/// Formats the quorum settings of a corosync.conf.
pub(crate) fn lines(view: &config::ConfigView) -> Vec<String> {
    let mut lines = Vec::new();
    section(&mut lines, "Options", &view.quorum_options, "");
    if let Some(device) = &view.quorum_device {
        lines.push("Device:".to_owned());
        for (name, value) in &device.generic_options {
            lines.push(format!("  {name}: {}", plain(value)));
        }
        lines.push(format!("  Model: {}", device.model));
        for (name, value) in &device.model_options {
            lines.push(format!("    {name}: {}", plain(value)));
        }
        section(&mut lines, "Heuristics", &device.heuristics_options, "  ");
    }
    lines
}

fn update(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--corosync_conf",
        "--force",
        "--plan",
        "--request-timeout",
        "--skip-offline",
    ])?;
    if words.is_empty() {
        return usage("");
    }
    let options = pairs(words)?;
    change(context, |document, reports| config::update_quorum(document, &options, reports))
}

fn run_device(context: &mut Context, words: &[String]) -> Cli {
    let change = match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("add", rest)) if !rest.is_empty() => {
            device_options(context, true)?;
            DeviceChange::Add(request(context, rest, true)?)
        }
        Some(("remove" | "delete", rest)) => {
            device_options(context, false)?;
            if !rest.is_empty() {
                return usage("device remove");
            }
            DeviceChange::Remove
        }
        Some(("update", rest)) if !rest.is_empty() => {
            device_options(context, true)?;
            DeviceChange::Update(request(context, rest, false)?)
        }
        Some(("status", [])) => return device_status(context),
        Some(("heuristics", [verb, rest @ ..])) if verb == "delete" || verb == "remove" => {
            device_options(context, false)?;
            if !rest.is_empty() {
                return usage("device heuristics");
            }
            DeviceChange::RemoveHeuristics
        }
        Some(("heuristics", _)) => return usage("device heuristics"),
        _ => return usage("device"),
    };
    let (force, offline) = (context.force(), crate::hosts::offline(context));
    context.call(|session| session.change_quorum_device(&change, force, offline)).map(drop)
}

/// Accepts the options of the commands that change the quorum device. With `--corosync_conf`, only
/// a command that takes device options has something that `--force` can override.
fn device_options(context: &Context, takes_options: bool) -> Cli {
    let mut options = vec!["--corosync_conf", "--plan", "--request-timeout", "--skip-offline"];
    options.extend((takes_options || !context.has("--corosync_conf")).then_some("--force"));
    context.supports(&options)
}

/// Runs `pcs quorum device status`.
fn device_status(context: &mut Context) -> Cli {
    context.supports(&["--full", "--output-format", "--request-timeout"])?;
    let format = context.output_format(&["json", "text"])?;
    if config::view(&document(context)?).quorum_device.is_none() {
        return fail("no quorum device is defined in this cluster");
    }
    let group = context.live()?.info().or_else(|error| fail(error.to_string()))?.membership;
    let Some(device) = &group.device else {
        return fail(
            "The cluster on this node does not use the quorum device of corosync.conf yet; run 'pcs \
             cluster reload corosync'",
        );
    };
    let text = match format.as_str() {
        "json" => json::pretty(&serde_json::json!(device)),
        _ => status::device_text::tool_status(&group, device, context.has("--full")),
    };
    context.print(text.trim_end());
    Ok(())
}

/// Parses `[generic] model [MODEL] [options] [heuristics options]`.
fn request(context: &Context, words: &[String], with_model: bool) -> Cli<DeviceRequest> {
    let sections = Sections::split(words, &["model", "heuristics"]);
    for keyword in ["model", "heuristics"] {
        let each = sections.each(keyword);
        if each.len() > 1 {
            return fail(format!("'{keyword}' cannot be used more than once"));
        }
        if each.iter().any(Vec::is_empty) {
            return fail(format!("No {keyword} options specified"));
        }
    }
    if with_model && !sections.has("model") {
        return usage("device add");
    }
    let mut options = sections.flat("model");
    let mut model = String::new();
    if with_model {
        let Some((first, rest)) = options.split_first().filter(|(first, _)| !first.contains('='))
        else {
            return usage("device add");
        };
        model.clone_from(first);
        options = rest.to_vec();
    }
    let generic = pairs(&sections.first)?;
    if generic.iter().any(|(name, _)| name == "model") {
        return fail("Model cannot be specified in generic options");
    }
    Ok(DeviceRequest {
        model,
        generic,
        options: pairs(&options)?,
        heuristics: match sections.has("heuristics") {
            true => Some(pairs(&sections.flat("heuristics"))?),
            false => None,
        },
        force: context.force(),
    })
}

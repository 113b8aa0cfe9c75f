//! The `pcs quorum` commands that show the quorum options and the quorum device.

use pcs::cluster::config;

use crate::cluster::config::{document, plain, section};
use crate::context::{Cli, Context, Failure, fail};
use crate::json;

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
        Some(("status", rest)) => crate::status::nodes::quorum(context, rest),
        Some(("device", [word])) if word == "status" => device_status(context),
        Some(("device", [word, ..])) if word == "heuristics" => usage("device heuristics"),
        Some(("device", _)) => usage("device"),
        _ => usage(""),
    }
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

//! `pcs stonith fence`, `confirm` and `history`: fencing on a running cluster.

use std::io::IsTerminal as _;

use model::ExitCode;
use wire::tools::action::{ConfirmOff, Fence, ForgetFencings, Kind};

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Runs `pcs stonith fence`.
pub(super) fn fence(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--off"])?;
    let [node] = words else { return Err(Failure::Usage { area: "stonith", command: "fence" }) };
    let action = if context.has("--off") { "off" } else { "reboot" };
    let request = Fence {
        target: node.clone(),
        action: action.to_owned(),
        timeout_ms: 0,
        delay_ms: Some(0),
        tolerance_ms: 0,
    };
    act(context, Kind::Fence(request), &format!("unable to fence '{node}'"))?;
    hosts::progress(&format!("Node: {node} fenced"));
    Ok(())
}

/// Runs `pcs stonith confirm`, with which the user declares that a node is off.
pub(super) fn confirm(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--yes"])?;
    let [node] = words else { return Err(Failure::Usage { area: "stonith", command: "confirm" }) };
    if !context.force() && !context.has("--yes") {
        let risk = format!(
            "If node {node} is not powered off or it does have access to shared resources, data \
             corruption and/or cluster failure may occur"
        );
        if !std::io::stdin().is_terminal() {
            return fail(format!("{risk}, use --force to override"));
        }
        context.warn(&risk);
        let question = "Type 'yes' or 'y' to proceed, anything else to cancel";
        if !matches!(hosts::prompt_line(question, false)?.trim(), "yes" | "y") {
            hosts::progress("Canceled");
            return Ok(());
        }
    }
    let confirmed = Kind::ConfirmOff(ConfirmOff { target: node.clone() });
    act(context, confirmed, &format!("unable to confirm fencing of node '{node}'"))?;
    hosts::progress(&format!("Node: {node} confirmed fenced"));
    Ok(())
}

/// Prints or clears the fencing history.
pub(super) fn history(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let (is_cleanup, node) = match words.as_slice() {
        [] | ["show" | "update"] => (false, None),
        ["show", node] => (false, Some(*node)),
        ["cleanup"] => (true, None),
        ["cleanup", node] => (true, Some(*node)),
        _ => return Err(Failure::Usage { area: "stonith", command: "history " }),
    };
    if is_cleanup {
        let target = node.unwrap_or_default().to_owned();
        let forget = Kind::ForgetFencings(ForgetFencings { target });
        act(context, forget, "unable to cleanup fencing history")?;
        context.print(&format!("cleaning up fencing-history for node {}", node.unwrap_or("*")));
        return Ok(());
    }
    let all = context.call(|session| session.fencing_history(node))?;
    if context.as_json(|| &all)? {
        return Ok(());
    }
    if all.is_empty() {
        let whose = node.map(|name| format!(" of {name}")).unwrap_or_default();
        context.print(&format!("No fencing{whose} is remembered"));
        return Ok(());
    }
    context.print_lines(&admin::fencing::history_lines(&all));
    Ok(())
}

fn act(context: &mut Context, kind: Kind, failure: &str) -> Cli {
    let outcome = context.live()?.act(kind).or_else(|error| fail(format!("{failure}: {error}")))?;
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(()),
        _ => fail(format!("{failure}: {}", outcome.message)),
    }
}

//! `pcs stonith fence`, `confirm` and `history`: fencing on a running cluster.

use std::io::IsTerminal as _;

use admin::plan::FenceAction;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Runs `pcs stonith fence`.
pub(super) fn fence(context: &mut Context, words: &[String]) -> Cli {
    context.supports(if context.is_plan() { &["--off", "--plan", "-f"] } else { &["--off"] })?;
    let [node] = words else { return Err(Failure::Usage { area: "stonith", command: "fence" }) };
    let action = if context.has("--off") { FenceAction::Off } else { FenceAction::Reboot };
    context.call(|session| session.fence(node, action))?;
    if !context.is_plan() {
        hosts::progress(&format!("Node: {node} fenced"));
    }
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
        context.call(|session| session.check_confirmation(node))?;
        context.warn(&risk);
        let question = "Type 'yes' or 'y' to proceed, anything else to cancel";
        if !matches!(hosts::prompt_line(question, false)?.trim(), "yes" | "y") {
            hosts::progress("Canceled");
            return Ok(());
        }
    }
    context.call(|session| session.confirm_off(node))?;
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
        context.call(|session| session.forget_fencings(node))?;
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

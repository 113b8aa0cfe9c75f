//! Completes an action with what its command line leaves out, and asks for confirmations.

use std::io::IsTerminal as _;

use action::{Action, NodeMaintenance, NodeStandby, NodeUnmaintenance, NodeUnstandby};
use admin::quorum::RecoveryRequest;
use pcs::text::{plural, quoted};

use super::safe_disable;
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts;

const CANCELED: &str = "Canceled; the cluster still waits for the missing nodes";

/// Returns `false` if nothing is left to perform.
pub(super) fn complete(context: &mut Context, action: &mut Action) -> Cli<bool> {
    match action {
        Action::NodeStandby(NodeStandby { node, all: false })
        | Action::NodeUnstandby(NodeUnstandby { node, all: false })
        | Action::NodeMaintenance(NodeMaintenance { node, all: false })
        | Action::NodeUnmaintenance(NodeUnmaintenance { node, all: false })
            if node.is_empty() =>
        {
            *node = context.local_node()?.into();
        }
        Action::HostAuthenticate(auth) => hosts::ask_credentials(context, auth)?,
        Action::ResourceDisable(disable) => return safe_disable::check(context, &disable.resource),
        Action::NodeConfirmOff(confirm) => return confirm_off(context, &confirm.node),
        Action::ClusterDestroy(_) => confirm_destroy(context)?,
        Action::QuorumUnblock(_) => return continue_without(context, None).map(|()| false),
        Action::QuorumRecover(recover) => {
            return continue_without(context, Some(&recover.nodes)).map(|()| false);
        }
        _ => {}
    }
    Ok(true)
}

fn is_confirmed(context: &Context) -> bool {
    context.force() || context.has("--yes")
}

pub(crate) fn ask() -> Cli<bool> {
    let answer =
        hosts::prompt_line("Type 'yes' or 'y' to proceed, anything else to cancel", false)?;
    Ok(matches!(answer.trim(), "yes" | "y"))
}

fn confirm_off(context: &mut Context, node: &str) -> Cli<bool> {
    if is_confirmed(context) {
        return Ok(true);
    }
    let risk = format!(
        "If node {node} is not powered off or it does have access to shared resources, data \
         corruption and/or cluster failure may occur"
    );
    if !std::io::stdin().is_terminal() {
        return fail(format!("{risk}, use --force to override"));
    }
    context.call(|session| session.check_confirmation(node))?;
    context.warn(&risk);
    let is_accepted = ask()?;
    if !is_accepted {
        print_error("Canceled");
    }
    Ok(is_accepted)
}

/// Prompts for confirmation if standard input is a terminal. Scripts are not prompted.
fn confirm_destroy(context: &Context) -> Cli {
    if context.is_plan() || is_confirmed(context) || !std::io::stdin().is_terminal() {
        return Ok(());
    }
    print_error(
        "WARNING: This would kill all cluster processes and then PERMANENTLY remove cluster state \
         and configuration",
    );
    if ask()? {
        return Ok(());
    }
    print_error("Canceled");
    Err(Failure::Exit(1))
}

/// Runs `pcs quorum recover` for the nodes `lost`, or else `pcs quorum unblock`. The session's steps
/// are called one by one, because only the fencing shows which nodes need a confirmation.
fn continue_without(context: &mut Context, lost: Option<&[String]>) -> Cli {
    let request = lost
        .map_or(RecoveryRequest::Unblock, |lost| RecoveryRequest::Recover { lost: lost.to_vec() });
    let checked = context.call(|session| session.check_recovery(request))?;
    // The missing nodes may be a healthy majority, so ask before they are fenced.
    if let Some(lost) = lost {
        context.warn(&format!(
            "The cluster will continue without {}. Each of these nodes is switched off if a fence \
             device can fence it",
            quoted(lost)
        ));
        require_confirmation(context)?;
    }
    let fenced = context.call(|session| session.fence_missing(checked))?;
    let (unfenced, count) = (quoted(fenced.unfenced()), fenced.unfenced().len());
    if count > 0 {
        context.warn(&format!(
            "If {} {unfenced} {} not powered off or {} access to shared resources, data corruption \
             and/or cluster failure may occur",
            plural(count, "node", "nodes"),
            plural(count, "is", "are"),
            plural(count, "does have", "do have"),
        ));
        require_confirmation(context)?;
    }
    context.call(|session| session.complete_recovery(fenced))?;
    print_error(&lost.map_or("Waiting for nodes canceled".to_owned(), |lost| {
        format!(
            "The cluster goes on without {0}; remove what is lost: 'pcs cluster node remove {0} --skip-offline'",
            lost.join(" ")
        )
    }));
    Ok(())
}

/// Prompts for confirmation. Without a terminal, `--yes` or `--force` is required.
fn require_confirmation(context: &Context) -> Cli {
    match (is_confirmed(context), std::io::stdin().is_terminal()) {
        (true, _) => Ok(()),
        (false, false) => fail("This is not done without a confirmation, use --force to override"),
        (false, true) if ask()? => Ok(()),
        (false, true) => fail(CANCELED),
    }
}

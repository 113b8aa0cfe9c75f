//! The `--plan` option, which predicts the effect of fencing a node or cleaning up resources
//! without doing it.

use admin::plan::FenceAction;

use crate::context::{Cli, Context, Failure};

pub(crate) fn fence(context: &mut Context, words: &[String]) -> Cli {
    let [node] = words else {
        return Err(Failure::Usage { area: "stonith", command: "fence" });
    };
    let action = if context.has("--off") { FenceAction::Off } else { FenceAction::Reboot };
    context.call(|session| session.simulate_fencing(node, action))
}

/// Predicts the effect of clearing failures or, with `refresh`, the whole operation history.
pub(crate) fn forget(
    context: &mut Context,
    resource: Option<&str>,
    node: Option<&str>,
    refresh: bool,
) -> Cli {
    context.call(|session| {
        session.simulate_event(|cib| pcs::history::forget(cib, resource, node, !refresh))
    })
}

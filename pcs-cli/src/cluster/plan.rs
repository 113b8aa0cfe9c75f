//! The option `--plan` of the commands that stop, start or fence nodes, or clean up resources.

use admin::plan::{NodeEvent, Nodes};

use crate::context::{Cli, Context, Failure};

pub(crate) fn stop(context: &mut Context, words: &[String]) -> Cli {
    simulate(context, NodeEvent::Stop, words)
}

pub(crate) fn start(context: &mut Context, words: &[String]) -> Cli {
    simulate(context, NodeEvent::Start, words)
}

pub(crate) fn fence(context: &mut Context, words: &[String]) -> Cli {
    let [_] = words else {
        return Err(Failure::Usage { area: "stonith", command: "fence" });
    };
    simulate(context, NodeEvent::Fence, words)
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

/// Applies an event to the named nodes, to all nodes with `--all`, or by default to this node.
fn simulate(context: &mut Context, event: NodeEvent, words: &[String]) -> Cli {
    let nodes = match words {
        _ if context.has("--all") => Nodes::All,
        [] => Nodes::Local,
        names => Nodes::Named(names.to_vec()),
    };
    context.call(|session| session.simulate_node_event(event, &nodes))
}

//! The controls for a node that is not a member.

use maud::{Html, html};

use crate::context::Context;
use crate::url;

pub(crate) const RUNS_APART: &str =
    "This node runs the cluster, but its resources are unknown here.";

/// Renders a link to the page on a missing node, if that node evidently runs the cluster.
pub(crate) fn page_link(context: &Context, name: &str) -> Option<Html> {
    let state = &context.known_status().filter(|status| status.state.runs_apart(name))?.state;
    let node = state.live.as_ref()?.nodes.iter().find(|node| node.name == name)?;
    let address = node.addresses.first().map(String::as_str);
    let link = url::on_host(&context.request.host, node.id, name, address, "/");
    Some(html! { a.button href=(link) { "Open the page on " (name) } })
}

/// Returns `true` if this partition waits for an absent node that has continued without it. The
/// pages then suggest no fencing.
pub(crate) fn is_held(context: &Context) -> bool {
    context.known_status().is_some_and(|status| status.state.hold().is_some())
}

/// Renders the button that confirms a node off. A node that runs the cluster gets a link instead.
pub(crate) fn confirm_button(context: &Context, name: &str) -> Html {
    let action = action::NodeConfirmOff { node: name.to_owned() }.into();
    page_link(context, name)
        .unwrap_or_else(|| super::button(context, "I made sure it is off", &action))
}

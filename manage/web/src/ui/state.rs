//! The states that the page distinguishes by colour and shape.

use maud::{Html, html};
use pengine::status::{NodeStatus, ResourceStatus};
use status::live::LiveInfo;
use status::problem::Severity;
use status::remote_nodes::UNKNOWN_ROLE;

/// The state of a node, a resource or a server, from the most urgent to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum State {
    Failed,
    Unknown,
    Warning,
    Changing,
    Well,
    /// Stopped on purpose.
    Stopped,
}

impl State {
    /// Returns the class that gives an element the state's colour.
    pub(crate) fn class(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Unknown => "unknown",
            Self::Warning => "warning",
            Self::Changing => "changing",
            Self::Well => "well",
            Self::Stopped => "stopped",
        }
    }

    /// Renders the state's shape followed by a word, so that the colour is never the only sign.
    pub(crate) fn label(self, word: &str) -> Html {
        html! { span class={ "state " (self.class()) } { (word) } }
    }

    pub(crate) fn of_severity(severity: Severity) -> Self {
        match severity {
            Severity::Critical => Self::Failed,
            Severity::Warning => Self::Warning,
            Severity::Notice => Self::Stopped,
        }
    }

    /// Returns the state of a node, and a word for it.
    pub(crate) fn of_node(node: &NodeStatus, live: Option<&LiveInfo>) -> (Self, &'static str) {
        let live_node = live.and_then(|info| info.nodes.iter().find(|one| one.name == node.name));
        let was_lost = live_node.and_then(|one| one.away).is_some_and(|away| !away.orderly);
        match node {
            NodeStatus { unclean: true, online: true, .. } => (Self::Failed, "to be fenced"),
            NodeStatus { unclean: true, .. } => (Self::Failed, "lost"),
            NodeStatus { pending: true, .. } => (Self::Changing, "joining"),
            NodeStatus { online: false, .. } if was_lost => (Self::Failed, "lost"),
            NodeStatus { online: false, .. } => (Self::Stopped, "offline"),
            NodeStatus { shutdown: true, .. } => (Self::Changing, "leaving"),
            NodeStatus { maintenance: true, .. } => (Self::Warning, "maintenance"),
            NodeStatus { standby_on_fail: true, .. } => (Self::Warning, "standby after a failure"),
            NodeStatus { standby: true, .. } => (Self::Stopped, "standby"),
            _ => (Self::Well, "online"),
        }
    }

    /// Returns the state of a primitive or of one clone instance, and a word for it.
    pub(crate) fn of_resource(resource: &ResourceStatus) -> (Self, &'static str) {
        let is_disabled = resource.target_role.as_deref() == Some("Stopped");
        let pending = resource.pending.as_deref().and_then(pending_word);
        match (resource, pending) {
            (ResourceStatus { unclean: true, .. }, _) => (Self::Unknown, "last seen running"),
            (_, Some(word)) => (Self::Changing, word),
            (ResourceStatus { blocked: true, failed: true, .. }, _) => {
                (Self::Failed, "failed, blocked")
            }
            (ResourceStatus { failed: true, .. }, _) => (Self::Failed, "failed"),
            _ if resource.role == UNKNOWN_ROLE => (Self::Unknown, "unknown"),
            _ if resource.nodes.is_empty() && is_disabled => (Self::Stopped, "disabled"),
            _ if resource.nodes.is_empty() && resource.missing_ticket.is_some() => {
                (Self::Stopped, "waits for ticket")
            }
            _ if resource.nodes.is_empty() => (Self::Warning, "stopped"),
            _ if resource.nodes.len() > 1 => (Self::Failed, "active on several nodes"),
            (ResourceStatus { maintenance: true, .. }, _) => (Self::Warning, "maintenance"),
            (ResourceStatus { managed: false, .. }, _) => (Self::Warning, "unmanaged"),
            _ if is_disabled => (Self::Changing, "stopping"),
            _ if resource.role == "Promoted" => (Self::Well, "promoted"),
            _ if resource.role == "Unpromoted" => (Self::Well, "unpromoted"),
            _ => (Self::Well, "running"),
        }
    }
}

/// Returns a word for a pending operation, unless the operation leaves the state unchanged.
fn pending_word(operation: &str) -> Option<&'static str> {
    Some(match operation {
        "start" => "starting",
        "stop" => "stopping",
        "promote" => "promoting",
        "demote" => "demoting",
        "migrate_to" | "migrate_from" => "migrating",
        _ => return None,
    })
}

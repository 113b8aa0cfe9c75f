//! Formats remote nodes for `pcs status` and `pcs resource explain`.

use std::collections::BTreeMap;

use super::{RemoteKind, RemoteNode, RemoteState};

/// The number of characters after which a list of names continues on the next line.
const LIST_CHARS_MAX: usize = 90;

impl RemoteKind {
    /// Returns the name of the kind in JSON and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Remote => "remote",
            Self::Guest => "guest",
            Self::Bundle => "bundle",
        }
    }
}

impl RemoteState {
    pub const ALL: [Self; 9] = [
        Self::Online,
        Self::Leaving,
        Self::Awaited,
        Self::Unclean,
        Self::Fenced,
        Self::Unreachable,
        Self::Stopped,
        Self::Disabled,
        Self::Offline,
    ];

    /// Returns the name of the state in JSON and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Online => "online",
            Self::Leaving => "leaving",
            Self::Awaited => "awaited",
            Self::Unclean => "unclean",
            Self::Fenced => "fenced",
            Self::Unreachable => "unreachable",
            Self::Stopped => "stopped",
            Self::Disabled => "disabled",
            Self::Offline => "offline",
        }
    }
}

impl RemoteNode {
    /// Describes the node in one line, such as `ser4 is a remote node: online, connected through
    /// ser1`.
    pub fn line(&self) -> String {
        let Self { name, kind, state, .. } = self;
        let place = match (&self.resource, &self.host, &self.address, self.port) {
            (Some(resource), Some(host), ..) => format!(" in {resource} on {host}"),
            (Some(resource), None, ..) => format!(" in {resource}"),
            (None, _, Some(address), Some(port)) => format!(" at port {port} of {address}"),
            _ => String::new(),
        };
        let connection = match (&self.router, &self.connecting_node) {
            (Some(router), _) => format!(", connected through {router}"),
            (None, Some(node)) => format!("; {node} tries to connect"),
            (None, None) => String::new(),
        };
        format!("{name} is a {} node{place}: {}{connection}", kind.name(), state.name())
    }
}

/// Returns the section of `pcs status`: a list of nodes for each router, then one for each state
/// without a connection.
pub fn lines(nodes: &[RemoteNode]) -> Vec<String> {
    let mut lists: BTreeMap<(bool, String), Vec<String>> = BTreeMap::new();
    for node in nodes {
        let title = match &node.router {
            Some(router) => format!("Connected through {router}"),
            None => format!("Not connected, {}", node.state.name()),
        };
        let item = match &node.resource {
            Some(resource) if node.kind == RemoteKind::Guest => {
                format!("{} (in {resource})", node.name)
            }
            _ => node.name.clone(),
        };
        lists.entry((node.router.is_none(), title)).or_default().push(item);
    }
    let mut lines = Vec::new();
    for ((_, title), items) in lists {
        let mut line = format!("  * {title}:");
        for (at, item) in items.iter().enumerate() {
            if at > 0 && line.len() + item.len() > LIST_CHARS_MAX {
                lines.push(std::mem::replace(&mut line, "     ".to_owned()));
            }
            line.extend([" ", item, if at + 1 < items.len() { "," } else { "" }]);
        }
        lines.push(line);
    }
    lines
}

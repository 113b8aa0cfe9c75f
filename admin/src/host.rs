//! The local host, as the caller describes it.

use client::agents::Agents;
use client::live::Endpoint;
use model::Paths;

/// The files, the node daemon and the agents of the host on which a session runs.
#[derive(Clone, Debug)]
pub struct Host {
    pub paths: Paths,
    /// The node daemon's socket, and the user on whose behalf requests are sent.
    pub endpoint: Endpoint,
    pub agents: Agents,
}

impl Host {
    /// Describes a host with the default paths. The cluster records changes under the name `tool`.
    pub fn new(tool: &str) -> Self {
        let paths = Paths::under(None);
        Self {
            endpoint: Endpoint::new(paths.node_socket(), tool),
            paths,
            agents: Agents::default(),
        }
    }
}

//! The paths and settings of the local host, which the caller of this library provides.

use std::path::PathBuf;
use std::time::Duration;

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
    pub conf_file: ConfFile,
    /// The `known-hosts` file, or `None` for the one in `paths`.
    pub known_hosts_file: Option<PathBuf>,
    /// The file with the user's token for the local pcsd. Without one, pcsd identifies the user by uid.
    pub token_file: Option<PathBuf>,
    /// The timeout for requests to other hosts, or `None` for the default of each request.
    pub request_timeout: Option<Duration>,
}

/// The location of the corosync.conf that a session reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ConfFile {
    /// The file in [`Host::paths`].
    #[default]
    Default,
    /// This host's corosync.conf, stored at a non-default path.
    Relocated(PathBuf),
    /// A standalone corosync.conf that belongs to no cluster. Changes are written only to this
    /// file, and no host is contacted.
    Detached(PathBuf),
}

impl ConfFile {
    pub fn is_detached(&self) -> bool {
        matches!(self, Self::Detached(_))
    }
}

impl Host {
    /// Describes a host with the default paths. The cluster records changes under the name `tool`.
    pub fn new(tool: &str) -> Self {
        let paths = Paths::under(None);
        Self {
            endpoint: Endpoint::new(paths.node_socket(), tool),
            paths,
            agents: Agents::default(),
            conf_file: ConfFile::Default,
            known_hosts_file: None,
            token_file: None,
            request_timeout: None,
        }
    }
}

//! The hosts of a cluster, which a session reaches through their pcsd.
//!
//! The methods of [`Host`](crate::Host) in this module read the local files and send single
//! requests. The methods of [`Session`](crate::Session) set up, start, stop and destroy a cluster,
//! add and remove nodes, and distribute files.

mod access;
mod arbitrators;
mod auth;
mod auth_error;
mod checks;
mod cluster_key;
mod conf;
mod device;
mod disks;
mod disks_error;
mod error;
mod external;
mod failure;
mod files;
mod joining;
mod key_messages;
mod key_takeover;
mod links;
mod lockspace_error;
mod lockspaces;
mod nodes;
mod progress;
mod quorum_loss;
mod raised_token;
mod random;
mod remote_nodes;
mod requests;
mod restore;
mod sbd;
mod services;
mod setup;
mod survey;

pub use access::{LOCAL_TIMEOUT, REQUEST_TIMEOUT, Responses, peers, run, to_json};
pub use auth::AuthRequest;
pub use auth_error::{AuthError, AuthFailure};
pub use client::hosts::node_names;
pub use client::peers::{Fields, PcsdError, RemoteHost};
pub use cluster_key::KeyOptions;
pub use conf::ConfChange;
pub use device::{
    DeviceChange, DeviceCredentials, DeviceError, DeviceProgress, check_device, device_certificate,
};
pub use disks_error::DisksError;
pub use error::HostsError;
pub use external::ProgramError;
pub(crate) use external::run_program;
pub use failure::{
    ActionFailure, CheckFailure, FailureCause, HostAction, HostFailure, LateNode, LocalAction,
    OfflineChange,
};
pub use joining::JoinedNode;
pub use key_messages::{KeyChangeError, KeyProgress};
pub use key_takeover::Takeover;
pub use lockspace_error::LockspaceError;
pub use nodes::{AddNodeRequest, NodeRemoval, RemoveNodesRequest};
pub use progress::HostProgress;
pub use random::{fill_random, new_key, new_uuid};
pub use requests::Offline;
pub use restore::RestoreRequest;
pub use sbd::EnableSbdRequest;
pub use services::{StartRequest, StopRequest};
pub use setup::SetupRequest;
pub use survey::{HostSurvey, local_addresses, resolve_host, source_address};

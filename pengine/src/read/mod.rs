//! Phase 1: unpacks the configuration and the status section into nodes and resources.

pub(crate) mod arbitrators;
pub(crate) mod bundle_recipe;
pub(crate) mod bundle_unpack;
pub(crate) mod configuration;
pub(crate) mod fail_count;
pub(crate) mod history;
pub(crate) mod migration_history;
pub(crate) mod node_status;
pub(crate) mod playback;
pub(crate) mod remote;
pub(crate) mod remote_names;
pub(crate) mod remote_reach;
pub(crate) mod remote_tokens;
pub(crate) mod resource_options;
pub(crate) mod unpacked;

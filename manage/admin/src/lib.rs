//! Administration of a cluster, as a library. `pcs` and the `crm_*` tools are built on it.
//!
//! A [`Session`] works on the running cluster of this host or on a CIB file. It performs the actions
//! of the crate `action`, and returns typed results or an [`Error`]. Long operations report their [`Progress`] to
//! an [`Observer`].
//!
//! The library never prints, exits or reads environment variables. The caller passes in what it
//! would find there, as a [`Host`]. All calls block, so an asynchronous caller runs them on a
//! thread that may block.
//!
//! # Examples
//!
//! Plan the creation of a resource, show the plan, and apply it unless the configuration has
//! changed in the meantime:
//!
//! ```
//! use action::ResourceCreate;
//! use admin::action::Modifiers;
//! use admin::{Error, Host, Session, Source};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let directory = tempfile::tempdir()?;
//! # let file = directory.path().join("cib.xml");
//! # std::fs::write(&file, include_str!("../../../docs/explain/stays.xml"))?;
//! // `Source::Cluster` selects the running cluster instead.
//! let mut session = Session::new(Source::File(file), Host::new("example"));
//! let create = |id: &str| {
//!     let (resource, agent) = (id.to_owned(), "systemd:nginx".to_owned());
//!     ResourceCreate { resource, agent, ..ResourceCreate::default() }.into()
//! };
//! // With `force`, the agent need not be installed on this host.
//! let forced = Modifiers { force: true, ..Modifiers::default() };
//!
//! let plan = session.plan(|session| session.perform(&create("proxy"), &forced))?;
//! println!("{plan}");
//! let action = &plan.steps[0].actions[0];
//! assert_eq!((action.verb.as_str(), action.subject.as_str()), ("Start", "proxy"));
//! assert!(pcs::resource::find(&session.configuration()?, "proxy").is_none());
//!
//! session.require_version(plan.version);
//! session.perform(&create("proxy"), &forced)?;
//! assert!(pcs::resource::find(&session.configuration()?, "proxy").is_some());
//!
//! // The change has made the plan's version obsolete.
//! session.require_version(plan.version);
//! let second = session.perform(&create("cache"), &forced);
//! assert!(matches!(second, Err(Error::VersionMismatch { .. })));
//! # Ok(())
//! # }
//! ```

pub mod action;
mod advice;
mod arbitrators;
pub mod booth;
mod change;
pub mod checkpoint;
pub mod desired;
pub mod director;
pub mod doctor;
mod error;
pub mod explain;
mod features;
mod fenced;
pub mod fencing;
mod former_nodes;
mod hazards;
pub mod history;
mod host;
pub mod hosts;
pub mod import;
mod left_running;
pub mod masked_export;
mod moves;
mod node_address;
mod overrides;
pub mod plan;
pub mod procedure;
pub mod progress;
pub mod qnetd;
pub mod quorum;
mod replicas;
pub mod resource;
mod sbd_mode;
pub mod sentence;
mod session;
pub mod status;
pub mod undo;
mod version;
mod votes;
mod wait;

pub use error::{Error, Result};
pub use host::{ConfFile, Host};
pub use progress::{Observer, Progress};
pub use session::{Session, Source};
pub use version::ConfigVersion;
pub use wait::DEFAULT_WAIT_TIMEOUT;

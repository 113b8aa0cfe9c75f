//! Operations on load balancers.

pub(crate) mod conflicts;
mod error;
mod report;
mod request;
mod servers;
mod status;
mod survey;
mod traffic;

use director::core::Settings;

pub use director::has_nftables;
pub use error::{AddressConflict, DirectorError};
pub use report::{DirectorReport, DirectorStatus, ServerState, ServerStatus};
pub(crate) use request::validate;
pub use status::find;
pub use survey::DirectorSurvey;
pub use traffic::local_servers;

use crate::progress::ConfigWarning;
use crate::{Progress, Result, Session};

impl Session {
    /// Adds a load balancer to the configuration, with resources for any of its IP addresses that
    /// have none. Does not wait for it to start.
    pub(crate) fn create_director(&mut self, new: &action::DirectorCreate, force: bool) -> Result {
        let (settings, resources) = validate(new, self.is_live(), force)?;
        self.check_director(&new.director, &settings, force)?;
        self.change(|env| pcs::director::create(env, &resources))
    }

    /// Checks that no node, real server or other load balancer uses a virtual address of
    /// `settings`.
    ///
    /// # Errors
    /// Returns [`DirectorError::Conflict`], unless `force` turns the conflict into a warning.
    pub(crate) fn check_director(&mut self, id: &str, settings: &Settings, force: bool) -> Result {
        let cib = self.configuration()?;
        if let Some(conflict) = conflicts::check(&self.host().paths, &cib, id, settings, force)? {
            self.warn(Progress::Configuration(ConfigWarning::AddressConflict(conflict)));
        }
        Ok(())
    }
}

//! The SBD mode of this host, which limits the property `stonith-watchdog-timeout`.

use pcs::nvset::{self, Pairs};
use pcs::property::Sbd;

use crate::Host;

impl Host {
    /// Returns the SBD mode against which a change of `properties` is validated.
    ///
    /// SBD is assumed to be enabled if `is_live` is not set, or if pcsd does not respond.
    pub fn sbd_mode(&self, properties: &Pairs, is_live: bool) -> Sbd {
        if nvset::get(properties, "stonith-watchdog-timeout").is_none()
            || (is_live && matches!(self.is_sbd_enabled(), Ok(false)))
        {
            return Sbd::Off;
        }
        let settings = sbd::settings::Settings::of_host(&self.paths, &sbd::Options::default());
        let has_disks = settings.is_ok_and(|settings| !settings.disks.is_empty());
        if has_disks { Sbd::Disks } else { Sbd::Watchdog }
    }
}

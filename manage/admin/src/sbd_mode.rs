//! Determines the SBD mode of this host. The mode restricts the valid values of the
//! `stonith-watchdog-timeout` property.

use pcs::nvset::{self, Pairs};
use pcs::property::Sbd;

use crate::{Host, Result, Session};

impl Session {
    /// Removes the property `stonith-watchdog-timeout`, if it is set. pcsd calls this while it
    /// enables or disables SBD, so it is not asked for the mode.
    pub fn remove_watchdog_timeout(&mut self) -> Result {
        let pairs = vec![("stonith-watchdog-timeout".to_owned(), String::new())];
        self.change(|env| pcs::property::set(env, &pairs, true, Sbd::Off))
    }
}

impl Host {
    /// Returns the SBD mode to use when validating a change of `properties`.
    ///
    /// SBD is assumed to be enabled if `is_live` is `false`, or if pcsd does not respond.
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

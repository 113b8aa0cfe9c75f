//! The version of a configuration.

use std::fmt;
use std::str::FromStr;

use cib::Element;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// The version of a configuration, written as `ADMIN_EPOCH.EPOCH`.
///
/// Every change of the configuration increases it. Changes of the status section do not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(with = "String")]
pub struct ConfigVersion {
    pub admin_epoch: u64,
    pub epoch: u64,
}

impl ConfigVersion {
    /// Returns `false` if access lists hide the version of a CIB.
    pub(crate) fn is_shown_in(cib: &Element) -> bool {
        cib.get("epoch").is_some()
    }

    pub fn of(cib: &Element) -> Self {
        let version = cib::versions::Version::of(cib);
        Self { admin_epoch: version.admin_epoch, epoch: version.epoch }
    }
}

impl fmt::Display for ConfigVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.admin_epoch, self.epoch)
    }
}

impl FromStr for ConfigVersion {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (admin_epoch, epoch) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self { admin_epoch: admin_epoch.parse()?, epoch: epoch.parse()? })
    }
}

impl Serialize for ConfigVersion {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_has_exactly_two_numbers() {
        assert_eq!("1.20".parse(), Ok(ConfigVersion { admin_epoch: 1, epoch: 20 }));
        for text in ["", "7", "1.2.3", "1.x", "-1.2"] {
            assert!(text.parse::<ConfigVersion>().is_err(), "{text}");
        }
    }
}

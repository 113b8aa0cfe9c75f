//! The name of a logical volume.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// LVM's limit for the name of a volume or of a volume group.
const NAME_MAX: usize = 127;

/// The beginning of the name of each lockspace of lvmlockd.
pub const LOCKSPACE_PREFIX: &str = "lvm_";

/// A logical volume, written as `VG/LV`. No program can mistake that text for an option.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Volume {
    group: String,
    name: String,
}

/// A text that names no logical volume.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid logical volume: '{}'; write it as VG/LV", .0.escape_debug())]
pub struct InvalidVolume(String);

impl Volume {
    /// Returns the lockspace that lvmlockd uses for the volume's group.
    pub fn lockspace(&self) -> String {
        format!("{LOCKSPACE_PREFIX}{}", self.group)
    }

    /// Returns the volume that has this name in the kernel's device mapper. LVM doubles each hyphen
    /// of a name there, and adds a third part for an internal layer of a volume.
    pub fn from_device_name(text: &str) -> Option<Self> {
        let masked = text.replace("--", "/");
        let (group, name) = masked.split_once('-').filter(|(_, name)| !name.contains('-'))?;
        let (group, name) = (group.replace('/', "-"), name.replace('/', "-"));
        (is_name(&group) && is_name(&name)).then_some(Self { group, name })
    }
}

fn is_name(text: &str) -> bool {
    (1..=NAME_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+_.-".contains(&byte))
        && !text.starts_with('-')
        && !matches!(text, "." | "..")
}

impl FromStr for Volume {
    type Err = InvalidVolume;

    /// Accepts `VG/LV`, `/dev/VG/LV`, and `/dev//VG/LV` as `lvextend` writes it.
    fn from_str(text: &str) -> Result<Self, InvalidVolume> {
        let path = text.strip_prefix("/dev/").map_or(text, |rest| rest.trim_start_matches('/'));
        let names = path.split_once('/').filter(|(group, name)| is_name(group) && is_name(name));
        let (group, name) = names.ok_or_else(|| InvalidVolume(text.to_owned()))?;
        Ok(Self { group: group.to_owned(), name: name.to_owned() })
    }
}

impl TryFrom<String> for Volume {
    type Error = InvalidVolume;

    fn try_from(text: String) -> Result<Self, InvalidVolume> {
        text.parse()
    }
}

impl From<Volume> for String {
    fn from(volume: Volume) -> Self {
        volume.to_string()
    }
}

impl fmt::Display for Volume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.group, self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_has_the_names_that_lvm_gives_it() {
        for text in ["sha-red/da-ta", "/dev/sha-red/da-ta", "/dev//sha-red/da-ta"] {
            let volume: Volume = text.parse().unwrap();
            assert_eq!(volume.to_string(), "sha-red/da-ta");
            assert_eq!(volume.lockspace(), "lvm_sha-red");
            assert_eq!(Volume::from_device_name("sha--red-da--ta"), Some(volume));
        }
        assert_eq!(Volume::from_device_name("a---b--").unwrap().to_string(), "a-/b-");
        for other in ["mpatha", "shared-data-real", "a--b", "--a-b", "a b-c"] {
            assert_eq!(Volume::from_device_name(other), None, "{other}");
        }
    }

    #[test]
    fn other_texts_are_refused_also_in_a_message() {
        let long = format!("a/{}", "b".repeat(NAME_MAX + 1));
        let texts = ["", "a", "a/", "/a/b", "a/b/c", "-a/b", "../b", "a/b c", "a/b;c", "@a/b"];
        for text in texts.into_iter().chain([long.as_str()]) {
            assert!(text.parse::<Volume>().is_err(), "{text}");
            assert!(serde_json::from_value::<Volume>(text.into()).is_err(), "{text}");
        }
    }
}

//! The list of configuration changes that a node keeps beside its checkpoints.
//!
//! A checkpoint does not tell which version it has replaced, and a node that was off skips
//! versions. A record names both sides of one commit, so that an undo finds exactly those.

use std::io;
use std::path::{Path, PathBuf};

use model::WallTime;
use serde::{Deserialize, Serialize};

/// The number of records that a node keeps. It equals the number of its checkpoints.
const RECORDS_MAX: usize = 100;

/// One version of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revision {
    pub admin_epoch: u64,
    pub epoch: u64,
    /// The digest from the log. The two sides of a split cluster can use the same numbers.
    pub digest: String,
}

impl Revision {
    pub fn new(document: &cib::Element, digest: &str) -> Self {
        let cib::Version { admin_epoch, epoch, .. } = cib::Version::of(document);
        Self { admin_epoch, epoch, digest: digest.to_owned() }
    }

    pub fn numbers(&self) -> (u64, u64) {
        (self.admin_epoch, self.epoch)
    }
}

/// One commit of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeRecord {
    pub before: Revision,
    pub after: Revision,
    /// The version that the previous commit of the same command has produced, as `0.42`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub continues: Option<String>,
    /// The version of the change that this commit undoes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undoes: Option<String>,
    pub user: String,
    /// The originating node and tool, such as `ser1/pcs`.
    pub client: String,
    pub time: WallTime,
}

/// Returns the file of the records, which has one line of JSON for each.
pub fn path(cib_dir: &Path) -> PathBuf {
    cib_dir.join("cib.changes")
}

/// Reads the records, oldest first. Damaged lines are left out.
pub fn read(cib_dir: &Path) -> io::Result<Vec<ChangeRecord>> {
    let bytes = match std::fs::read(path(cib_dir)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        bytes => bytes?,
    };
    let lines = bytes.split(|byte| *byte == b'\n');
    Ok(lines.filter_map(|line| serde_json::from_slice(line).ok()).collect())
}

/// Returns the text of the file after `new` is added to `records`. Records of the same or a later
/// version are dropped, because they belong to a log that was replaced.
pub fn extended(mut records: Vec<ChangeRecord>, new: ChangeRecord) -> String {
    records.retain(|old| old.after.numbers() <= new.before.numbers());
    records.push(new);
    let kept = &records[records.len().saturating_sub(RECORDS_MAX)..];
    kept.iter().map(|one| serde_json::to_string(one).unwrap_or_default() + "\n").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newest_records_of_the_present_log_are_kept() {
        let directory = tempfile::tempdir().unwrap();
        let add = |epoch: u64| {
            let revision = |epoch| Revision { admin_epoch: 0, epoch, digest: String::new() };
            let record = ChangeRecord {
                before: revision(epoch - 1),
                after: revision(epoch),
                continues: None,
                undoes: None,
                user: "root".to_owned(),
                client: "ser1/pcs".to_owned(),
                time: WallTime(0),
            };
            let text = extended(read(directory.path()).unwrap(), record);
            std::fs::write(path(directory.path()), text + "{damaged\n").unwrap();
            Vec::from_iter(read(directory.path()).unwrap().iter().map(|one| one.after.epoch))
        };
        (1..120).map(add).for_each(drop);
        assert_eq!(add(120), Vec::from_iter(21..=120));
        assert_eq!(add(23), [21, 22, 23]);
    }
}

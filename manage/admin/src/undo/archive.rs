//! Finds past changes in the records and the checkpoints of this node.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::path::{Path, PathBuf};

use cib::Element;
use cib::tree_digest::{TreeDigests, is_tree_digest};
use model::journal::{TAKE_OVER_CLIENT, split_client};
use status::change_records::{self, ChangeRecord, Revision};
use status::procedure::Kind;

use super::error::UndoError;
use crate::ConfigVersion;
use crate::procedure::DRIVER_CLIENT;

pub(super) fn version_of(revision: &Revision) -> ConfigVersion {
    ConfigVersion { admin_epoch: revision.admin_epoch, epoch: revision.epoch }
}

/// Returns `true` for a change of a daemon, and for a hold of a drill or a rolling restart.
fn is_by_cluster(record: &ChangeRecord) -> bool {
    let client = split_client(&record.client).1;
    let is_daemon = matches!(client, "node" | "controller" | TAKE_OVER_CLIENT | DRIVER_CLIENT);
    (is_daemon && cib::acl::is_exempt(&record.user))
        || [Kind::Drill, Kind::RollingRestart].iter().any(|kind| kind.command() == client)
}

/// The changes that this node has recorded.
#[derive(Debug)]
pub(crate) struct Archive {
    directory: PathBuf,
    /// The commits, oldest first. There are gaps where the node has received a snapshot.
    pub(super) records: Vec<ChangeRecord>,
}

impl Archive {
    pub(crate) fn read(directory: PathBuf) -> Result<Self, UndoError> {
        match change_records::read(&directory) {
            Ok(records) => Ok(Self { directory, records }),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Err(UndoError::Denied),
            Err(source) => Err(UndoError::Read { path: change_records::path(&directory), source }),
        }
    }

    /// Returns `true` if the node has written the record and the checkpoint of `version`.
    pub(super) fn has_reached(&self, version: ConfigVersion) -> bool {
        self.records.last().is_some_and(|last| version_of(&last.after) >= version)
            && saved_version(&self.directory.join("cib.xml")) >= Some(version)
    }

    fn record(&self, version: ConfigVersion) -> Result<&ChangeRecord, UndoError> {
        let found = self.records.iter().find(|one| version_of(&one.after) == version);
        found.ok_or(UndoError::Missing(version))
    }

    /// Returns `true` if this node has a record that a user has produced `version`.
    pub(crate) fn has_change(&self, version: ConfigVersion) -> bool {
        self.record(version).is_ok_and(|record| !is_by_cluster(record))
    }

    /// Returns the newest version up to `newest` that a user has produced.
    pub(super) fn newest_change(
        &self,
        mut newest: ConfigVersion,
    ) -> Result<ConfigVersion, UndoError> {
        while newest != (ConfigVersion { admin_epoch: 0, epoch: 0 }) {
            let record = self.record(newest)?;
            if !is_by_cluster(record) {
                return Ok(newest);
            }
            let earlier = Some(version_of(&record.before)).filter(|earlier| *earlier < newest);
            newest = earlier.ok_or(UndoError::Missing(newest))?;
        }
        Err(UndoError::NoChange)
    }

    /// Returns all commits of the command that has produced `version`, oldest first.
    fn commits(&self, version: ConfigVersion) -> Result<Vec<&ChangeRecord>, UndoError> {
        let named = self.record(version)?;
        // A client could claim to continue the command of another user.
        let has_same_author =
            |one: &ChangeRecord| one.user == named.user && one.client == named.client;
        let previous = |one: &ChangeRecord| {
            let version = one.continues.as_ref()?.parse::<ConfigVersion>().ok();
            version.filter(|version| *version < version_of(&one.after))
        };
        let mut first = named;
        while let Some(earlier) = previous(first) {
            let earlier = self.record(earlier).map_err(|_| UndoError::Missing(version))?;
            if !has_same_author(earlier) {
                break;
            }
            first = earlier;
        }
        let mut commits = vec![first];
        for record in self.records.iter().filter(|one| has_same_author(one)) {
            if commits.iter().any(|one| previous(record) == Some(version_of(&one.after))) {
                commits.push(record);
            }
        }
        Ok(commits)
    }

    /// Returns the versions of the changes after `version` and up to `newest`, newest first. A change
    /// that was undone and its undo are left out.
    ///
    /// # Errors
    /// Returns an error if this node lacks the record of a commit in between.
    pub(super) fn lasting_changes_since(
        &self,
        version: ConfigVersion,
        mut newest: ConfigVersion,
    ) -> Result<Vec<ConfigVersion>, UndoError> {
        let versions = |version| -> Result<Vec<ConfigVersion>, UndoError> {
            Ok(self.commits(version)?.iter().map(|one| version_of(&one.after)).collect())
        };
        let own = versions(version)?;
        let first = own.first().copied().unwrap_or(version);
        let (mut seen, mut lasting) = (BTreeSet::from_iter(own), Vec::new());
        while newest > first {
            let record = self.record(newest)?;
            if !seen.contains(&newest) {
                seen.extend(versions(newest)?);
                let undone = record.undoes.as_ref().and_then(|text| text.parse().ok());
                match undone.filter(|undone| *undone > first && !seen.contains(undone)) {
                    Some(undone) => seen.extend(versions(undone)?),
                    None => lasting.push(newest),
                }
            }
            let earlier = Some(version_of(&record.before)).filter(|earlier| *earlier < newest);
            newest = earlier.ok_or(UndoError::Missing(newest))?;
        }
        Ok(lasting)
    }

    /// Loads the change that has produced `version`, with all commits of its command.
    pub(super) fn change(&self, version: ConfigVersion) -> Result<PastChange, UndoError> {
        let commits = self.commits(version)?;
        let load = |revision| self.document(revision).ok_or(UndoError::Missing(version));
        let mut steps = Vec::new();
        for run in commits.chunk_by(|one, next| one.after == next.before) {
            steps.push((load(&run[0].before)?, load(&run[run.len() - 1].after)?));
        }
        let last = commits[commits.len() - 1].clone();
        Ok(PastChange { is_by_cluster: is_by_cluster(&last), last, steps })
    }

    /// Reads the checkpoint with exactly this content.
    pub(super) fn document(&self, revision: &Revision) -> Option<Element> {
        let matching = |path: PathBuf| {
            saved_version(&path).filter(|version| *version == version_of(revision))?;
            let document = client::cib_source::read(&path).ok()?;
            let digest = match is_tree_digest(&revision.digest) {
                true => TreeDigests::default().digest(&document),
                false => cib::digest::v2(&document),
            };
            (digest == revision.digest).then_some(document)
        };
        // Look at `cib.xml` first, because a concurrent change turns it into a checkpoint.
        matching(self.directory.join("cib.xml")).or_else(|| {
            let paths = std::fs::read_dir(&self.directory).ok()?.flatten().map(|one| one.path());
            paths.filter(|path| path.extension().is_some_and(|end| end == "raw")).find_map(matching)
        })
    }
}

/// Reads the version of a saved CIB from its first line, which is the start tag of the root.
fn saved_version(path: &Path) -> Option<ConfigVersion> {
    let line = BufReader::new(File::open(path).ok()?).lines().next()?.ok()?;
    Some(ConfigVersion::of(&cib::parse(&format!("{line}</cib>")).ok()?))
}

/// Everything that one command has committed.
#[derive(Debug)]
pub(super) struct PastChange {
    pub(super) last: ChangeRecord,
    pub(super) is_by_cluster: bool,
    /// The CIB before and after each series of commits that no other change has interrupted.
    pub(super) steps: Vec<(Element, Element)>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(epoch: u64, side: &str) -> Element {
        let root = Element::new("cib").with("admin_epoch", "0").with("epoch", epoch.to_string());
        root.with_child(Element::new("configuration").with("side", side))
    }

    /// Saves commits as `(before, after, client, continues)`, and a checkpoint of each epoch in `kept`.
    fn archive(
        directory: &Path,
        commits: &[(u64, u64, &str, Option<u64>)],
        kept: &[u64],
    ) -> Archive {
        for epoch in kept {
            let text = document(*epoch, "ours").to_xml();
            std::fs::write(directory.join(format!("cib-{epoch}.raw")), text).unwrap();
        }
        let revision = |epoch| {
            let document = document(epoch, "ours");
            Revision::new(&document, &TreeDigests::default().digest(&document))
        };
        let records = commits.iter().map(|&(before, after, client, continues)| ChangeRecord {
            before: revision(before),
            after: revision(after),
            continues: continues.map(|epoch| format!("0.{epoch}")),
            undoes: None,
            user: "root".to_owned(),
            client: client.to_owned(),
            time: model::WallTime(0),
        });
        Archive { directory: directory.to_owned(), records: records.collect() }
    }

    fn version(epoch: u64) -> ConfigVersion {
        ConfigVersion { admin_epoch: 0, epoch }
    }

    fn steps(archive: &Archive, epoch: u64) -> Option<Vec<(u64, u64)>> {
        let epoch_of = |cib: &Element| ConfigVersion::of(cib).epoch;
        let steps = archive.change(version(epoch)).ok()?.steps;
        Some(steps.iter().map(|(before, after)| (epoch_of(before), epoch_of(after))).collect())
    }

    #[test]
    fn each_version_of_a_command_names_all_its_commits_and_no_other() {
        let directory = tempfile::tempdir().unwrap();
        let commits = [
            (1, 2, "a/pcs", None),
            (2, 3, "a/pcs", None),
            (3, 4, "a/pcs", Some(3)),
            (4, 5, "b/pcs", Some(4)),
            (5, 6, "a/pcs", Some(4)),
            (6, 9, "a/cibadmin", None),
        ];
        let archive = archive(directory.path(), &commits, &[1, 2, 3, 4, 5, 6, 9]);
        for epoch in [3, 4, 6] {
            assert_eq!(steps(&archive, epoch), Some(vec![(2, 4), (5, 6)]));
        }
        for (before, after) in [(1, 2), (4, 5), (6, 9)] {
            assert_eq!(steps(&archive, after), Some(vec![(before, after)]));
        }
    }

    #[test]
    fn no_other_version_replaces_a_missing_one() {
        let directory = tempfile::tempdir().unwrap();
        let commits = [
            (1, 2, "a/pcs", None),
            (4, 5, "a/pcs", Some(4)),
            (5, 6, "a/pcs", None),
            (7, 8, "a/node", None),
        ];
        let archive = archive(directory.path(), &commits, &[2, 4, 5, 7, 8]);
        std::fs::write(directory.path().join("cib-6.raw"), document(6, "theirs").to_xml()).unwrap();
        for epoch in [2, 4, 5, 6] {
            assert_eq!(steps(&archive, epoch), None, "{epoch}");
        }
        assert!(
            matches!(archive.newest_change(version(8)), Err(UndoError::Missing(one)) if one.epoch == 7)
        );
    }

    #[test]
    fn a_change_and_its_undo_cancel_each_other() {
        let directory = tempfile::tempdir().unwrap();
        let commits =
            Vec::from_iter((1..7).map(|at| (at, at + 1, "a/pcs", (at == 4).then_some(4))));
        let mut archive = archive(directory.path(), &commits, &[]);
        archive.records[3].undoes = Some("0.3".to_owned());
        archive.records[5].undoes = Some("0.5".to_owned());
        let since = |archive: &Archive, epoch, newest| {
            let all = archive.lasting_changes_since(version(epoch), version(newest)).ok()?;
            Some(Vec::from_iter(all.iter().map(|one| one.epoch)))
        };
        assert_eq!(since(&archive, 2, 3), Some(vec![3]));
        assert_eq!(since(&archive, 2, 6), Some(vec![6]));
        assert_eq!(since(&archive, 2, 7), Some(vec![6, 3]));
        assert_eq!(since(&archive, 6, 7), Some(vec![7]));
        archive.records.remove(4);
        assert_eq!(since(&archive, 2, 7), None);
    }

    #[test]
    fn the_newest_change_is_not_one_of_the_cluster() {
        let directory = tempfile::tempdir().unwrap();
        let commits = [(0, 1, "a/node", None), (1, 2, "a/pcs", None), (2, 3, "a/controller", None)];
        let archive = archive(directory.path(), &commits, &[]);
        assert_eq!(archive.newest_change(version(3)).unwrap(), version(2));
        assert!(matches!(archive.newest_change(version(1)), Err(UndoError::NoChange)));
    }
}

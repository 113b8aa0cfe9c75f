//! Lets a restarted node daemon keep its previous quorum.
//!
//! `wait_for_all` is meant for a node that is starting, so it must not apply after a daemon crash.
//! Otherwise, if the surviving node's daemon crashed while fencing the peer, the node would wait
//! for that peer and stop its own resources. The same holds for lowered votes and the tie breaker.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use membership::core::VoteMemory;
use model::{Paths, ResourceId};
use nix::time::{ClockId, clock_gettime};

use crate::core::QUORUM_MEMORY_MS;

/// The files in `/run` that tell a later recovery how this node stood.
#[derive(Debug)]
pub(super) struct QuorumMemory {
    /// The file with the last time at which this node had quorum.
    quorum: PathBuf,
    /// The same, while this node is the only member.
    alone: PathBuf,
    met: PathBuf,
    votes: PathBuf,
    left_running: PathBuf,
    executor: lrmd::Paths,
}

impl QuorumMemory {
    pub(super) fn new(paths: &Paths) -> Self {
        Self {
            quorum: paths.run_dir().join("quorum"),
            alone: paths.run_dir().join("quorum-alone"),
            met: paths.met_file(),
            votes: paths.run_dir().join("votes.json"),
            left_running: paths.left_running_file(),
            executor: lrmd::Paths { run: paths.run_dir(), ..lrmd::Paths::default() },
        }
    }

    /// Returns `true` if the previous daemon had quorum recently and did not leave gracefully.
    pub(super) fn is_recent(&self) -> bool {
        has_recent_time(&self.quorum)
    }

    /// Returns `true` if the previous daemon last had that quorum as the only member.
    pub(super) fn was_alone(&self) -> bool {
        has_recent_time(&self.alone)
    }

    /// Removes what an earlier daemon has saved about the other members. Released versions do not
    /// update those files, so they are outdated once such a version has run.
    pub(super) fn forget_companions(&self) -> io::Result<()> {
        [&self.met, &self.alone, &self.votes]
            .into_iter()
            .try_for_each(|path| remove_if_present(path))
    }

    /// Returns the voters that the previous daemon had met, in the form in which it saved them.
    pub(super) fn met(&self) -> String {
        std::fs::read_to_string(&self.met).unwrap_or_default()
    }

    pub(super) fn save_met(&self, text: &str) {
        replace_or_remove(&self.met, Some(text));
    }

    /// Returns the votes that the previous daemon has saved.
    pub(super) fn votes(&self) -> Option<VoteMemory> {
        serde_json::from_slice(&std::fs::read(&self.votes).ok()?).ok()
    }

    pub(super) fn save_votes(&self, memory: Option<&VoteMemory>) {
        let text = memory.and_then(|memory| serde_json::to_string(memory).ok());
        replace_or_remove(&self.votes, text.as_deref());
    }

    /// Saves what this node leaves running, so that pcsd can warn a node that would give it up.
    ///
    /// After a stop that was not `in_order`, `known` may lack resources that were never probed.
    pub(super) fn save_left_running(&self, known: &[ResourceId], in_order: bool) {
        let mut resources: BTreeSet<ResourceId> = known.iter().cloned().collect();
        if !in_order {
            resources.extend(lrmd::unstopped_resources(&self.executor));
            if resources.is_empty() {
                return;
            }
        }
        let text: String = resources.iter().flat_map(|id| [id.as_str(), "\n"]).collect();
        let options = exec::files::FileOptions::RUNTIME;
        if let Err(error) = exec::files::replace(&self.left_running, text.as_bytes(), options) {
            tracing::warn!("cannot save the list of the resources that keep running: {error}");
        }
    }

    /// Removes the list of the last stop, because this daemon may start resources.
    pub(super) fn forget_left_running(&self) {
        if let Err(error) = remove_if_present(&self.left_running) {
            tracing::warn!("cannot remove {}: {error}", self.left_running.display());
        }
    }

    /// Records whether this node has quorum now, in a view with this number of members.
    pub(super) fn note(&self, has_quorum: bool, members: usize) {
        let files = [(&self.alone, has_quorum && members == 1), (&self.quorum, has_quorum)];
        for (path, applies) in files {
            // Ignore errors. Without the file, a restarted daemon waits for its peer, which is safe.
            let _noted = match since_boot_ms().filter(|_| applies) {
                Some(now) => exec::files::replace(
                    path,
                    now.to_string().as_bytes(),
                    exec::files::FileOptions::RUNTIME,
                ),
                None => std::fs::remove_file(path),
            };
        }
    }
}

/// Writes `text`, or else removes the file. A missing file is safe, but an outdated one is not.
fn replace_or_remove(path: &Path, text: Option<&str>) {
    let options = exec::files::FileOptions::RUNTIME;
    if text.is_none_or(|text| exec::files::replace(path, text.as_bytes(), options).is_err()) {
        let _removed = std::fs::remove_file(path);
    }
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    // A read-only file system refuses even the removal of a missing file.
    if path.exists() { std::fs::remove_file(path) } else { Ok(()) }
}

fn has_recent_time(path: &Path) -> bool {
    let noted = std::fs::read_to_string(path).ok().and_then(|text| text.parse::<u64>().ok());
    noted.zip(since_boot_ms()).is_some_and(|(then, now)| now.abs_diff(then) <= QUORUM_MEMORY_MS)
}

fn since_boot_ms() -> Option<u64> {
    let time = std::time::Duration::from(clock_gettime(ClockId::CLOCK_BOOTTIME).ok()?);
    u64::try_from(time.as_millis()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unclean_stop_also_lists_what_only_the_executor_knows() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let started = paths.run_dir().join("started");
        std::fs::create_dir_all(&started).unwrap();
        let agent = model::AgentSpec { class: "systemd".into(), provider: None, kind: "db".into() };
        std::fs::write(started.join("db.json"), serde_json::json!(["db", agent, {}]).to_string())
            .unwrap();
        for (in_order, expected) in [(true, "web\n"), (false, "db\nweb\n")] {
            QuorumMemory::new(&paths).save_left_running(&["web".into()], in_order);
            assert_eq!(std::fs::read_to_string(paths.left_running_file()).unwrap(), expected);
        }
    }

    #[test]
    fn only_the_time_of_the_quorum_outlives_a_released_version() {
        let root = tempfile::tempdir().unwrap();
        let memory = QuorumMemory::new(&Paths::under(Some(root.path().into())));
        memory.forget_companions().unwrap();
        memory.note(true, 1);
        memory.save_met("{}");
        memory.forget_companions().unwrap();
        assert!(memory.is_recent() && !memory.was_alone());
        assert_eq!(memory.met(), "");
    }

    #[test]
    fn only_a_recent_quorum_is_remembered() {
        let root = tempfile::tempdir().unwrap();
        let memory = QuorumMemory::new(&Paths::under(Some(root.path().into())));
        memory.note(true, 1);
        assert!(memory.is_recent() && memory.was_alone());
        memory.note(true, 2);
        assert!(memory.is_recent() && !memory.was_alone());
        memory.note(false, 1);
        assert!(!memory.is_recent() && !memory.was_alone());
        std::fs::write(&memory.quorum, "0").unwrap();
        assert_eq!(memory.is_recent(), since_boot_ms().unwrap() <= QUORUM_MEMORY_MS);
    }
}

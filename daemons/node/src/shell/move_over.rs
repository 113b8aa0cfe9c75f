//! Handles the first start after a migration from Pacemaker.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use cib::Element;
use cib::move_over::{self, Mark, Phase};
use crmd::core::attributes::{AttributeChange, Stamp};
use exec::files::{self, FileOptions};
use model::ticket::TicketEdit;
use model::{BootId, NodeId, Paths};
use serde::{Deserialize, Serialize};

use super::disk::DECISIONS;
use super::existing_cib::OFFERED;
use crate::core::take_over::is_unconfigured;

/// The file that records the last migration from Pacemaker for which the old replicated log was
/// moved aside.
const HANDLED: &str = "moved-over";

/// Reads `cib.xml`, or the file that awaits its import, if it contains the cluster property that
/// marks a migration from Pacemaker.
pub(super) fn marked_file(cib_dir: &Path) -> Option<(Element, Mark)> {
    ["cib.xml", OFFERED].into_iter().find_map(|name| read_marked(&cib_dir.join(name)))
}

fn read_marked(path: &Path) -> Option<(Element, Mark)> {
    let text = cib::decode(fs::read(path).ok()?).ok()?;
    // Search the text first, so that a normal start does not parse a large file.
    let document = text.contains(move_over::MARK).then(|| cib::parse(&text).ok())??;
    Mark::of(&document).map(|mark| (document, mark))
}

/// Moves aside the replicated log from an earlier use of Systole, which would override the changes
/// made under Pacemaker.
///
/// This happens once per migration, identified by `mark`, so a daemon that restarts before
/// `cib.xml` is written keeps its new log.
pub(super) fn set_log_aside(cib_dir: &Path, mark: Mark, now_secs: i64) -> io::Result<()> {
    let (handled, mark) = (cib_dir.join(HANDLED), mark.to_string());
    if fs::read_to_string(&handled).is_ok_and(|last| last == mark) {
        return Ok(());
    }
    let aside = cib_dir.join(format!("before-move-{now_secs}"));
    for name in [DECISIONS, "raft"].into_iter().filter(|name| cib_dir.join(name).exists()) {
        files::make_directory(&aside, 0o700, files::Owner::Writer)?;
        fs::rename(cib_dir.join(name), aside.join(name))?;
        tracing::info!(
            "Pacemaker has run here since Systole did; '{name}' of that time is kept in {}",
            aside.display()
        );
    }
    files::replace(&handled, mark.as_bytes(), FileOptions::CONFIGURATION)
}

/// The error returned if the host has rebooted since its transient attributes were saved for a
/// migration from Pacemaker.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the attributes that were saved for the move are not used, because this host has booted since"
)]
pub(super) struct Rebooted;

/// Returns `true` if state was saved for a migration, and resources may still run with it.
fn has_saved_state((document, mark): &(Element, Mark)) -> bool {
    matches!(mark.phase, Phase::Prepared | Phase::Leaving) && move_over::is_in_maintenance(document)
}

/// Returns the edits that recreate the tickets saved during a migration. A host that has rebooted
/// since cannot tell whether the site has kept running, and returns none.
fn tickets(file: &(Element, Mark), booted_secs: Option<i64>) -> Vec<TicketEdit> {
    let is_same_boot = booted_secs.is_some_and(|booted| booted <= file.1.time);
    if has_saved_state(file) && is_same_boot {
        move_over::saved_tickets(&file.0)
    } else {
        Vec::new()
    }
}

/// The tickets that this node restores at each start until the move has ended. The import replaces
/// Pacemaker's file, so a file in `/run` keeps them for the next daemon of this boot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PendingTickets {
    /// The time of the marker with which they were saved.
    time: i64,
    pub(super) edits: Vec<TicketEdit>,
}

impl PendingTickets {
    pub(super) fn path(paths: &Paths) -> PathBuf {
        paths.run_dir().join("moved-tickets.json")
    }

    /// Returns the tickets that `file` has saved, or else those that an earlier daemon left at `path`.
    pub(super) fn load(
        path: &Path,
        file: Option<&(Element, Mark)>,
        booted_secs: Option<i64>,
    ) -> Self {
        let Some(file) = file.filter(|file| has_saved_state(file)) else {
            let left = fs::read(path).ok().and_then(|text| serde_json::from_slice(&text).ok());
            return left.unwrap_or_default();
        };
        let pending = Self { time: file.1.time, edits: tickets(file, booted_secs) };
        let text = serde_json::to_vec(&pending).unwrap_or_default();
        if let Err(error) = files::replace(path, &text, FileOptions::RUNTIME) {
            tracing::warn!("a restart of the node daemon would lose the saved tickets: {error}");
        }
        pending
    }

    /// Returns `false` once the move has ended, or if it was prepared again with other tickets.
    pub(super) fn belongs_to(&self, document: &Element) -> bool {
        is_unconfigured(document)
            || (Mark::of(document).is_some_and(|mark| mark.time == self.time)
                && move_over::is_in_maintenance(document))
    }
}

/// Returns the transient attributes that were saved for this node during a migration from
/// Pacemaker, if its resources were left running.
pub(super) fn attributes(
    file @ (document, mark): &(Element, Mark),
    (node, boot): (NodeId, BootId),
    booted_secs: Option<i64>,
) -> Result<Vec<AttributeChange>, Rebooted> {
    if !has_saved_state(file) {
        return Ok(Vec::new());
    }
    if booted_secs.is_none_or(|booted| booted > mark.time) {
        return Err(Rebooted);
    }
    let own = move_over::saved(document).into_iter().filter(|saved| saved.id == node.to_string());
    let change = |(name, value)| AttributeChange {
        node,
        boot: Some(boot),
        set: None,
        name,
        value: Some(value),
        dampening_ms: 0,
        private: false,
        // Use the oldest possible timestamp, so that any value that an agent writes takes
        // precedence.
        stamp: Stamp { time: 1, author: node.0 },
    };
    Ok(own.flat_map(|saved| saved.attributes).map(change).collect())
}

/// Returns the start time of PID 1 on this host or container, in seconds since the Unix epoch.
pub(super) fn booted_secs() -> Option<i64> {
    let stat = fs::read_to_string("/proc/stat").ok()?;
    let kernel: i64 = stat.lines().find_map(|line| line.strip_prefix("btime "))?.parse().ok()?;
    let ticks = exec::supervise::start_ticks(1)? / rustix::param::clock_ticks_per_second();
    Some(kernel + i64::try_from(ticks).ok()?)
}

#[cfg(test)]
mod tests {
    use cib::move_over::SavedNode;

    use super::*;

    fn prepared(directory: &Path, time: i64) -> (Element, Mark) {
        let attributes = vec![("pingd".to_owned(), "1000".to_owned())];
        let node = SavedNode { id: "2".to_owned(), attributes, ..SavedNode::default() };
        let ticket = TicketEdit { manual: true, ..TicketEdit::setting("T", &[("granted", "1")]) };
        let saved = move_over::encode(&[node], &[ticket]);
        let mut set = Element::new("cluster_property_set");
        let mark = Mark { phase: Phase::Prepared, time }.to_string();
        for (name, value) in
            [("maintenance-mode", "true"), (move_over::MARK, &mark), (move_over::SAVED, &saved)]
        {
            set.push(Element::new("nvpair").with("name", name).with("value", value));
        }
        let mut document = Element::new("cib");
        document.child_or_insert("configuration").child_or_insert("crm_config").push(set);
        fs::write(directory.join("cib.xml"), document.to_xml()).unwrap();
        marked_file(directory).unwrap()
    }

    #[test]
    fn saved_attributes_apply_only_to_their_node_and_boot() {
        let directory = tempfile::tempdir().unwrap();
        let file = prepared(directory.path(), 500);
        let count = |node, booted| {
            attributes(&file, (NodeId(node), BootId(1)), booted).map(|all| all.len())
        };
        assert_eq!((count(2, Some(400)), count(1, Some(400))), (Ok(1), Ok(0)));
        assert_eq!((count(2, Some(501)), count(2, None)), (Err(Rebooted), Err(Rebooted)));
    }

    #[test]
    fn saved_tickets_survive_a_restart_before_and_after_the_import() {
        let directory = tempfile::tempdir().unwrap();
        let (mut document, _) = prepared(directory.path(), 500);
        let path = directory.path().join("pending");
        let load =
            || PendingTickets::load(&path, marked_file(directory.path()).as_ref(), Some(400));
        let count = || load().edits.len();
        let file = directory.path().join("cib.xml");
        fs::rename(&file, directory.path().join(OFFERED)).unwrap();
        assert_eq!(count(), 1);
        move_over::mark_arrived(&mut document);
        fs::write(file, document.to_xml()).unwrap();
        assert_eq!(count(), 1);
        assert!(load().belongs_to(&document));
        let prepared_again = prepared(tempfile::tempdir().unwrap().path(), 600).0;
        assert!(!load().belongs_to(&prepared_again));
        fs::remove_file(&path).unwrap();
        assert_eq!(count(), 0);
    }

    #[test]
    fn saved_tickets_apply_only_to_their_boot_and_never_replace_a_newer_state() {
        let directory = tempfile::tempdir().unwrap();
        let file = prepared(directory.path(), 500);
        let grant = TicketEdit::setting("T", &[("granted", "1")]);
        assert_eq!(
            tickets(&file, Some(400)),
            [TicketEdit { manual: true, only_if_new: true, ..grant }]
        );
        assert_eq!(tickets(&file, Some(501)), []);
    }

    #[test]
    fn the_log_is_set_aside_once_for_each_move() {
        let directory = tempfile::tempdir().unwrap();
        let (path, log) = (directory.path(), directory.path().join("raft"));
        for (time, now, is_kept) in [(500, 501, false), (500, 502, true), (900, 901, false)] {
            fs::create_dir_all(&log).unwrap();
            set_log_aside(path, prepared(path, time).1, now).unwrap();
            assert_eq!(log.exists(), is_kept);
            assert_eq!(path.join(format!("before-move-{now}/raft")).exists(), !is_kept);
        }
    }
}

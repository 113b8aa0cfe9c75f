//! The log lines about joins, pauses, starts and leaves.

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::Write as _;

use model::{NodeId, Paths};

use crate::core::report::{LocalLockspace, Pause, Phase, Report};

/// Logs an error, also in the kernel's log and so on the console.
pub(crate) fn log_error(paths: &Paths, text: &str) {
    tracing::error!("{text}");
    let log = OpenOptions::new().write(true).open(paths.at("/dev/kmsg"));
    let line = format!("<27>dlm_controld: {text}\n");
    let _unavailable = log.and_then(|mut log| log.write_all(line.as_bytes()));
}

/// Logs the changes of the lockspaces.
#[derive(Debug, Default)]
pub(super) struct Narration {
    names: BTreeMap<NodeId, String>,
    last: Report,
}

/// A line for the log.
#[derive(Debug, PartialEq, Eq)]
enum Line {
    Info(String),
    Warning(String),
}

impl Narration {
    /// Reads corosync.conf if one of `nodes` has no name yet.
    pub(super) fn learn_names(&mut self, paths: &Paths, nodes: impl Iterator<Item = NodeId>) {
        let unknown: Vec<NodeId> = nodes.filter(|node| !self.names.contains_key(node)).collect();
        if unknown.is_empty() {
            return;
        }
        self.names.extend(unknown.into_iter().map(|node| (node, format!("node {}", node.0))));
        let text = std::fs::read(paths.corosync_conf()).unwrap_or_default();
        if let Ok(conf) = corosync_conf::load(text, "corosync.conf") {
            self.names.extend(conf.nodes.values().map(|node| (node.id, node.name.to_string())));
        }
    }

    /// Logs the differences from the previous report.
    pub(super) fn update(&mut self, report: Report) {
        for line in self.lines(&report) {
            match line {
                Line::Info(text) => tracing::info!("{text}"),
                Line::Warning(text) => tracing::warn!("{text}"),
            }
        }
        self.last = report;
    }

    fn lines(&self, report: &Report) -> Vec<Line> {
        let mut lines = Vec::new();
        for (name, now) in &report.lockspaces {
            let before = self.last.lockspaces.get(name);
            if before.map(|one| one.phase) != Some(now.phase) {
                lines.extend(match now.phase {
                    Phase::Joining => Some(Line::Info(format!("joining lockspace {name}"))),
                    Phase::Leaving => Some(Line::Info(format!("leaving lockspace {name}"))),
                    Phase::Joined => None,
                });
            }
            let has_restarted = now.pause.is_none() && before != Some(now);
            if has_restarted || before.map(|one| &one.pause) != Some(&now.pause) {
                lines.push(self.describe(name, now));
            }
        }
        let gone = self.last.lockspaces.iter().filter(|(name, before)| {
            before.phase != Phase::Joining && !report.lockspaces.contains_key(*name)
        });
        lines.extend(gone.map(|(name, _)| Line::Info(format!("left lockspace {name}"))));
        lines
    }

    fn describe(&self, name: &str, lockspace: &LocalLockspace) -> Line {
        let paused = |reason: &str| format!("lockspace {name} is paused {reason}");
        match &lockspace.pause {
            None => Line::Info(format!(
                "lockspace {name} runs with {} (change {})",
                self.list(&lockspace.members),
                lockspace.change
            )),
            Some(Pause::Log) => Line::Info(paused("until the cluster has recorded a change")),
            Some(Pause::Members(nodes)) => {
                Line::Info(paused(&format!("for the confirmation of {}", self.list(nodes))))
            }
            Some(Pause::NodeDaemon) => Line::Warning(paused("until the node daemon is connected")),
            Some(Pause::Quorum) => Line::Warning(paused("until this node has quorum")),
            Some(Pause::Fencing(nodes)) => {
                Line::Warning(paused(&format!("for the fencing of {}", self.list(nodes))))
            }
            Some(Pause::Expelled) => Line::Warning(paused(
                "permanently, because the cluster has removed this node from it; reboot this node",
            )),
        }
    }

    /// Returns the names of `nodes`, separated by commas.
    pub(super) fn list(&self, nodes: &[NodeId]) -> String {
        let name = |node: &NodeId| {
            self.names.get(node).cloned().unwrap_or_else(|| format!("node {}", node.0))
        };
        nodes.iter().map(name).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_is_told_once_with_the_known_names() {
        let report = |change, pause| {
            let members = vec![NodeId(1), NodeId(2)];
            let lockspace = LocalLockspace { phase: Phase::Joined, change, members, pause };
            Report { lockspaces: [("data".to_owned(), lockspace)].into(), ..Report::default() }
        };
        let names = [(NodeId(2), "ser2".to_owned())].into();
        let narration = Narration { names, last: report(1, None) };
        assert_eq!(narration.lines(&report(1, None)), []);
        assert_eq!(
            narration.lines(&report(1, Some(Pause::Fencing(vec![NodeId(2)])))),
            [Line::Warning("lockspace data is paused for the fencing of ser2".into())]
        );
        assert_eq!(
            narration.lines(&report(2, None)),
            [Line::Info("lockspace data runs with node 1, ser2 (change 2)".into())]
        );
        assert_eq!(narration.lines(&Report::default()), [Line::Info("left lockspace data".into())]);
    }
}

//! Finds the settings in which the corosync.conf files of the members differ.
//!
//! Heartbeats carry only a digest of the file. While the digests differ, each member publishes its
//! settings in a private attribute.

use std::collections::BTreeSet;

use crmd::core::Now;
use membership::core::Warning;
use membership::core::quorum_settings::DEVICE_KEY;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use crate::core::host_facts::{ConfSummary, HostFacts};
use crate::core::node_core::NodeCore;
use crate::core::state::Condition;

const ATTRIBUTE: &str = "#corosync-conf";

/// The maximum number of differences in a message.
const DIFFERENCES_MAX: usize = 3;

impl NodeCore {
    /// Returns a problem if the members' corosync.conf files differ. Publishes this node's settings
    /// in a private attribute while they differ, and deletes the attribute otherwise.
    pub(super) fn conf_mismatch(&mut self, now: Now, facts: &HostFacts) -> Option<Condition> {
        let differs = |warning: &&Warning| matches!(warning, Warning::ConfDiffers { .. });
        let warnings: Vec<Warning> =
            facts.membership_warnings.iter().filter(differs).cloned().collect();
        let own = warnings.first().and_then(|_| serde_json::to_string(&facts.conf).ok());
        self.set_private_attribute(now, self.settings.me, ATTRIBUTE, own);
        let by_digest = self.membership_problems(&warnings).into_iter().next()?;

        let published = self.view.members.keys().filter_map(|node| {
            let summary = serde_json::from_str(self.attributes.get(*node, ATTRIBUTE)?).ok()?;
            Some((self.name_of(*node), summary))
        });
        // Fall back to the message without details if no difference is known. Nodes of earlier
        // versions do not publish their settings.
        let message = describe(&published.collect::<Vec<_>>()).unwrap_or(by_digest.message);
        let remedy = Remedy::manual(
            "On a node with the correct file, run 'pcs cluster sync', then 'pcs cluster reload \
             corosync'",
        );
        let kind = ProblemKind::CorosyncConfMismatch;
        let problem = Problem::new(kind, Severity::Warning, Subject::Cluster, message);
        Some(problem.with_remedy(remedy).into())
    }
}

/// Describes the differences between the files of the named nodes, or returns `None` if there are
/// none.
fn describe(files: &[(String, ConfSummary)]) -> Option<Text> {
    let keys: BTreeSet<&str> = files.iter().flat_map(|(_, file)| file.keys()).collect();
    let mut differences: Vec<Text> =
        keys.into_iter().filter_map(|key| difference(files, key)).collect();
    if differences.len() > DIFFERENCES_MAX {
        let omitted = differences.split_off(DIFFERENCES_MAX).len();
        differences.push(text!("and {omitted} more", omitted));
    }
    (!differences.is_empty())
        .then(|| text!("corosync.conf differs: {all}", all = Text::join(differences, "; ")))
}

fn difference(files: &[(String, ConfSummary)], key: &str) -> Option<Text> {
    let mut groups: Vec<(Option<&str>, Vec<&str>)> = Vec::new();
    // Earlier versions do not publish their quorum device.
    for (node, file) in
        files.iter().filter(|(_, file)| key != DEVICE_KEY || file.get(key).is_some())
    {
        match groups.iter_mut().find(|(value, _)| *value == file.get(key)) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((file.get(key), vec![node])),
        }
    }
    groups.sort_by_key(|(_, nodes)| nodes.len());
    let phrase = |(value, nodes): &(Option<&str>, Vec<&str>)| {
        let nodes = Text::list(nodes.iter().map(Text::node));
        match value {
            Some(value) => text!("\"{value}\" on {nodes}", value = Text::quote(value), nodes),
            None => text!("not set on {nodes}", nodes),
        }
    };
    let values = Text::join(groups.iter().map(phrase), ", but ");
    (groups.len() > 1).then(|| text!("{key} is {values}", key = Text::quote(key), values))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_minority_is_named_first() {
        let file = |node: &str, json: &str| (node.to_owned(), serde_json::from_str(json).unwrap());
        let usual = r#"{"node 1":"a","node 3":"c"}"#;
        let odd = r#"{"node 1":"a","node 3":"three","two_node":"1"}"#;
        assert_eq!(describe(&[file("a", usual), file("b", usual)]), None);
        assert_eq!(
            describe(&[file("a", usual), file("b", usual), file("c", odd)]).unwrap(),
            "corosync.conf differs: node 3 is \"three\" on c, but \"c\" on a and b; \
             two_node is \"1\" on c, but not set on a and b"
        );
    }
}

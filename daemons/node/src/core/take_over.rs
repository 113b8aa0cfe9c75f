//! Imports a `cib.xml` that existed before the replicated log, such as Pacemaker's. If the cluster
//! is still unconfigured, the newest file among the members becomes its configuration.
//!
//! Other changes wait for the import, and a node with such a file comes online only after it. A
//! backup is restored in the same way, as the first change of a new log.

use cib::Element;
use cib::move_over;
use cib::versions::Version;
use membership::raft::Offer;
use model::ExitCode;

use super::controller_updates;
use super::decisions::{self, Subject};
use super::message::Outcome;

/// The name of the CIB change action that a node uses to offer its `cib.xml` to the DC. A DC that
/// runs an older version rejects it.
pub const ACTION: &str = "take-over";

/// The timeout for importing a node's existing `cib.xml`. Other configuration changes and that
/// node's executor wait for the import, but no longer than this.
pub const TIMEOUT_MS: u64 = 10_000;

/// The cluster properties that the cluster sets itself.
const AUTOMATIC_PROPERTIES: [&str; 6] = [
    "have-watchdog",
    "dc-version",
    "cluster-infrastructure",
    "cluster-name",
    move_over::MARK,
    move_over::SAVED,
];

/// Converts a CIB version to the form that is sent to peers.
pub(super) fn offer(version: Version) -> Offer {
    let Version { admin_epoch, epoch, num_updates } = version;
    Offer { admin_epoch, epoch, num_updates }
}

/// Returns the CIB that results from importing a node's existing `cib.xml` (`xml`) into the current
/// CIB (`head`).
///
/// # Errors
/// Returns an error if `xml` is not a valid CIB.
pub(super) fn import_offer(head: &Element, xml: &str) -> Result<Element, Outcome> {
    let offered = read(xml).map_err(|text| Outcome::refused(ExitCode::DataErr, text))?;
    let mut document = head.clone();
    controller_updates::adopt(&mut document, &offered);
    move_over::mark_arrived(&mut document);
    Ok(document)
}

fn read(text: &str) -> Result<Element, String> {
    let document = cib::parse(text).map_err(|error| format!("it is not valid XML: {error}"))?;
    // Add an empty status section for validation. The status is not imported, so its absence must
    // not be an error.
    let mut whole = document.clone();
    whole.child_or_insert("status");
    match cib::validate::errors(&whole).first() {
        Some(finding) => Err(format!("it is not valid: {finding}")),
        None => Ok(document),
    }
}

/// Returns `true` if the CIB contains only node entries and automatically set properties.
pub fn is_unconfigured(document: &Element) -> bool {
    let Some(configuration) = document.child("configuration") else { return true };
    configuration.children().all(|section| match section.name() {
        "nodes" => true,
        "crm_config" => section
            .children()
            .flat_map(Element::children)
            .all(|pair| pair.get("name").is_some_and(|name| AUTOMATIC_PROPERTIES.contains(&name))),
        _ => section.children().next().is_none(),
    })
}

/// Returns `true` if an existing `cib.xml` may still replace the cluster's configuration.
/// Maintenance mode can be forced before there is a DC, and the import keeps it.
pub fn awaits_import(document: &Element) -> bool {
    let mut document = document.clone();
    let maintenance = Subject { node: None, name: decisions::CLUSTER_PROPERTY.to_owned() };
    decisions::write(&mut document, &maintenance, None);
    is_unconfigured(&document)
}

/// Returns `true` if two CIBs have the same configuration, ignoring node entries and automatically
/// set properties.
pub fn has_same_configuration(one: &Element, other: &Element) -> bool {
    let bare = |document: &Element| {
        let mut configuration = document.child("configuration").cloned().unwrap_or_default();
        configuration.retain_children(|section| section.name() != "nodes");
        if let Some(sets) = configuration.child_mut("crm_config") {
            for set in sets.children_mut() {
                set.retain_children(|pair| {
                    pair.get("name").is_none_or(|name| !AUTOMATIC_PROPERTIES.contains(&name))
                });
            }
            sets.retain_children(|set| set.children().next().is_some());
        }
        configuration.retain_children(|section| section.children().next().is_some());
        configuration
    };
    bare(one) == bare(other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::NodeId;

    use status::live::WayBack;

    use crate::core::message::{Action, Change};
    use crate::core::testing::Cluster;

    fn configuration(epoch: u32, resource: &str) -> Element {
        let text = format!(
            "<cib admin_epoch=\"0\" epoch=\"{epoch}\" num_updates=\"0\" validate-with=\"pacemaker-3.8\"><configuration><crm_config/><nodes/>\
             <resources><primitive id=\"{resource}\" class=\"ocf\" provider=\"sim\" type=\"Thing\"/>\
             </resources><constraints/></configuration></cib>"
        );
        cib::parse(&text).unwrap()
    }

    fn ask(cluster: &mut Cluster, node: u32, offered: &Element) -> ExitCode {
        let xml = offered.to_xml();
        let change = Change { action: ACTION.to_owned(), xml, ..Change::default() };
        let request = super::super::message::ToolRequest::Change(change);
        let id = cluster.tool(NodeId(node), request);
        cluster.run(100);
        cluster.code(id).unwrap()
    }

    #[test]
    fn the_newest_configuration_of_all_members_is_adopted() {
        let old = configuration(40, "old");
        let new = configuration(57, "new");
        let mut cluster = Cluster::found(3, &[(1, &old), (3, &new)]);
        assert_eq!(ask(&mut cluster, 1, &old), ExitCode::TempFail, "a newer one is on its way");
        assert!(cluster.active_nodes("old").is_empty());
        assert_eq!(ask(&mut cluster, 3, &new), ExitCode::Ok);
        cluster.run(1_000);
        for node in 1..=3 {
            let document = cluster.core(NodeId(node)).store().committed().clone();
            assert!(document.find_id("new").is_some() && document.find_id("old").is_none());
            assert!(Version::of(&document) > Version::of(&new), "versions go on");
            assert!(document.find_id("cib-bootstrap-options-cluster-name").is_some());
            assert!(
                has_same_configuration(&document, &new) && !has_same_configuration(&document, &old)
            );
        }
        assert_eq!(ask(&mut cluster, 1, &old), ExitCode::Old);
    }

    #[test]
    fn an_invalid_newer_offer_is_skipped_and_equal_offers_do_not_deadlock() {
        let good = configuration(40, "good");
        let mut bad = configuration(57, "bad");
        bad.child_or_insert("configuration").push(Element::new("wishes"));
        let mut cluster = Cluster::found(3, &[(1, &good), (2, &good), (3, &bad)]);
        assert_eq!(ask(&mut cluster, 2, &good), ExitCode::TempFail);
        assert_eq!(ask(&mut cluster, 3, &bad), ExitCode::DataErr);
        assert_eq!(ask(&mut cluster, 2, &good), ExitCode::TempFail, "node 1 has the same");
        assert_eq!(ask(&mut cluster, 1, &good), ExitCode::Ok);
    }

    /// Starts the `present` nodes of a cluster whose nodes all have `found`, but no log.
    fn without_log(nodes: u32, present: &[NodeId], found: Option<&Element>) -> Cluster {
        let mut cluster = Cluster::switched_off(nodes);
        for node in 1..=nodes {
            cluster.host(NodeId(node)).found = found.map(Version::of);
        }
        for node in present {
            cluster.start(*node, false);
        }
        cluster.view(present, 2 * present.len() > cluster.hosts.len());
        cluster.run(30_000);
        assert!(!cluster.core(present[0]).has_dc());
        cluster
    }

    #[test]
    fn an_operator_can_give_up_the_nodes_for_which_the_first_log_waits() {
        let found = configuration(40, "found");
        let recover = Action::Recover { lost: vec!["n2".to_owned(), "n3".to_owned()] };
        for (nodes, present, way, action) in [
            (2, &[NodeId(1)][..], WayBack::Unblock, Action::Unblock),
            (3, &[NodeId(1), NodeId(2)], WayBack::Unblock, Action::Unblock),
            (3, &[NodeId(1)], WayBack::Recover, recover),
        ] {
            let mut cluster = without_log(nodes, present, Some(&found));
            assert_eq!(cluster.core(NodeId(1)).way_back(), Some(way));
            let id = cluster.act(NodeId(1), action);
            cluster.run(100);
            cluster.view(present, true);
            cluster.run(2_000);
            assert_eq!(cluster.code(id), Some(ExitCode::Ok));
            assert_eq!(ask(&mut cluster, 1, &found), ExitCode::Ok);

            let all = Vec::from_iter((1..=nodes).map(NodeId));
            for node in all.iter().filter(|node| !present.contains(node)) {
                cluster.start(*node, false);
            }
            cluster.view(&all, true);
            cluster.run(5_000);
            for node in &all {
                assert!(cluster.core(*node).store().committed().find_id("found").is_some());
                assert_eq!(cluster.core(*node).consensus.voters().len(), all.len());
                assert!(cluster.host(*node).archives.is_empty());
            }
        }
    }

    #[test]
    fn maintenance_mode_cannot_be_ended_before_the_import() {
        let mut cluster = without_log(2, &[NodeId(1)], Some(&configuration(40, "found")));
        for (value, code) in [("true", ExitCode::Ok), ("false", ExitCode::Quorum)] {
            let subject = Subject { node: None, name: decisions::CLUSTER_PROPERTY.to_owned() };
            let id =
                cluster.act(NodeId(1), Action::Decide(vec![(subject, Some(value.to_owned()))]));
            cluster.run(100);
            assert_eq!(cluster.code(id), Some(code), "{value}");
        }
    }

    #[test]
    fn only_one_member_may_create_the_first_log() {
        let found = configuration(40, "found");
        let mut cluster = without_log(3, &[NodeId(1), NodeId(2)], Some(&found));
        let way = cluster.core(NodeId(2)).way_back();
        assert_eq!(way, Some(WayBack::Elsewhere { node: "n1".to_owned() }));
        let id = cluster.act(NodeId(2), Action::Unblock);
        cluster.run(100);
        assert_eq!(cluster.code(id), Some(ExitCode::Quorum));
    }

    #[test]
    fn a_crash_after_the_creation_of_the_first_log_keeps_the_way_back() {
        let (found, present) = (configuration(40, "found"), [NodeId(1), NodeId(2)]);
        let mut cluster = without_log(3, &present, Some(&found));
        cluster.host(NodeId(1)).pending_writes = Some(Vec::new());
        cluster.act(NodeId(1), Action::Unblock);
        assert!(cluster.host(NodeId(1)).disk.is_some());
        cluster.host(NodeId(1)).pending_writes = None;
        cluster.start(NodeId(1), false);
        cluster.view(&present, true);
        cluster.run(2_000);
        assert_eq!(cluster.core(NodeId(1)).way_back(), Some(WayBack::Unblock));
    }

    #[test]
    fn the_promotion_of_the_first_log_does_not_count_as_a_configuration() {
        let mut cluster = without_log(2, &[NodeId(1)], Some(&configuration(40, "found")));
        cluster.act(NodeId(1), Action::Unblock);
        assert!(cluster.core(NodeId(1)).consensus.is_sole_voter());
        assert!(cluster.host(NodeId(1)).disk.as_ref().unwrap().is_unwritten());
    }

    #[test]
    fn the_first_log_is_not_created_without_a_configuration_or_by_unblocking_a_minority() {
        let found = configuration(40, "found");
        for (nodes, found) in [(2, None), (3, Some(&found))] {
            let mut cluster = without_log(nodes, &[NodeId(1)], found);
            let id = cluster.act(NodeId(1), Action::Unblock);
            cluster.run(100);
            assert_eq!(cluster.code(id), Some(ExitCode::Quorum));
            assert!(cluster.host(NodeId(1)).disk.is_none());
        }
    }

    #[test]
    fn a_log_that_was_created_without_a_node_outranks_the_log_of_that_node() {
        let found = configuration(40, "found");
        let mut cluster = Cluster::with(2, &[("stonith-enabled", "false")], &["former"]);
        cluster.power_off(NodeId(1));
        cluster.power_off(NodeId(2));
        cluster.host(NodeId(1)).disk = None;
        cluster.host(NodeId(1)).found = Some(Version::of(&found));
        cluster.start(NodeId(1), false);
        cluster.view(&[NodeId(1)], false);
        cluster.act(NodeId(1), Action::Unblock);
        cluster.run(100);
        cluster.view(&[NodeId(1)], true);
        cluster.run(2_000);
        assert_eq!(ask(&mut cluster, 1, &found), ExitCode::Ok);
        cluster.start(NodeId(2), false);
        cluster.view(&[NodeId(1), NodeId(2)], true);
        cluster.run(5_000);
        let document = cluster.core(NodeId(2)).store().committed();
        assert!(document.find_id("found").is_some() && document.find_id("former").is_none());
    }

    #[test]
    fn a_change_waits_for_an_offer_and_stays_if_that_comes_too_late() {
        let found = configuration(40, "found");
        let mut cluster = Cluster::found(2, &[(1, &found)]);
        let xml = "<configuration><resources><primitive id=\"typed\" class=\"ocf\" provider=\"sim\" \
                   type=\"Thing\"/></resources></configuration>";
        let early = cluster.change(NodeId(2), xml);
        cluster.run(TIMEOUT_MS + 100);
        assert_eq!(cluster.code(early), Some(ExitCode::TempFail));
        cluster.change(NodeId(1), xml);
        cluster.run(100);
        assert_eq!(ask(&mut cluster, 1, &found), ExitCode::Old);
        assert!(cluster.core(NodeId(2)).store().committed().find_id("typed").is_some());
    }
}

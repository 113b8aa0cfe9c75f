//! Adds arbitrators to corosync.conf: nodes that vote and store the configuration, but run no
//! resources.

use corosync_conf::Document;

use super::config::nodes;
use super::options::{any_error, error};
use super::setup::{NewNode, set_two_node};
use super::{ClusterMessage, members};
use crate::report::{Failed, Outcome, Report};

const TIE_BREAKER: &str = "auto_tie_breaker";

/// Returns the names of the arbitrators.
pub fn names(document: &Document) -> Vec<String> {
    nodes(document).into_iter().filter(|node| node.arbitrator).map(|node| node.name).collect()
}

/// Returns `true` if `auto_tie_breaker` is on.
pub fn has_tie_breaker(document: &Document) -> bool {
    document
        .section("quorum")
        .and_then(|quorum| quorum.get(TIE_BREAKER))
        .is_some_and(model::is_true)
}

/// Adds an arbitrator. It replaces `auto_tie_breaker` if it makes the number of nodes odd.
pub fn add(document: &mut Document, node: &NewNode, reports: &mut Vec<Report>) -> Outcome {
    let (all, arbitrators) = (nodes(document).len(), names(document).len());
    if document.section("quorum").is_some_and(|quorum| quorum.sections("device").next().is_some()) {
        reports.push(error(ClusterMessage::ArbitratorBesideDevice));
    }
    if all - arbitrators <= arbitrators + 1 {
        reports.push(error(ClusterMessage::TooManyArbitrators { needed: arbitrators + 2 }));
    } else if has_tie_breaker(document) && !all.is_multiple_of(2) {
        reports.push(error(ClusterMessage::ArbitratorBesideTieBreaker));
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    members::add_node(document, node, reports)?;
    if let Some(section) = document.section_mut("nodelist").sections_mut("node").last() {
        section.set("arbitrator", "yes");
    }
    let quorum = document.section_mut("quorum");
    quorum.remove(TIE_BREAKER);
    quorum.remove("auto_tie_breaker_node");
    set_two_node(document);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::config::update_quorum;

    fn cluster(nodes: u32, quorum: &str) -> Document {
        let node =
            |id| format!("node {{\nring0_addr: 10.0.0.{id}\nname: n{id}\nnodeid: {id}\n}}\n");
        let nodes: String = (1..=nodes).map(node).collect();
        let text = format!(
            "totem {{\nversion: 2\n}}\nnodelist {{\n{nodes}}}\n\
             quorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n"
        );
        Document::parse(text, "corosync.conf").unwrap()
    }

    fn node(name: &str) -> NewNode {
        NewNode { name: name.to_owned(), addresses: vec![format!("{name}.example")] }
    }

    #[track_caller]
    fn assert_refused(edit: impl FnOnce(&mut Vec<Report>) -> Outcome, expected: ClusterMessage) {
        let mut reports = Vec::new();
        assert!(edit(&mut reports).is_err());
        assert_eq!(reports, [error(expected)]);
    }

    #[test]
    fn an_arbitrator_replaces_two_node_and_the_tie_breaker() {
        for quorum in ["two_node: 1", "auto_tie_breaker: 1\nauto_tie_breaker_node: 2"] {
            let mut document = cluster(2, quorum);
            add(&mut document, &node("arb"), &mut Vec::new()).unwrap();
            let conf = corosync_conf::load(document.to_string(), "").unwrap();
            assert_eq!((conf.arbitrators(), conf.warnings), ([model::NodeId(3)].into(), vec![]));
            assert_eq!((conf.quorum.two_node, conf.quorum.auto_tie_breaker), (false, None));
            members::remove_nodes(&mut document, &["arb".to_owned()], &mut Vec::new()).unwrap();
            assert_eq!(document.to_string(), cluster(2, "two_node: 1").to_string());
        }
    }

    #[test]
    fn an_arbitrator_is_refused_where_it_would_weaken_quorum() {
        for (mut document, expected) in [
            (cluster(1, ""), ClusterMessage::TooManyArbitrators { needed: 2 }),
            (cluster(2, "device {\nmodel: net\n}"), ClusterMessage::ArbitratorBesideDevice),
            (cluster(3, "auto_tie_breaker: 1"), ClusterMessage::ArbitratorBesideTieBreaker),
        ] {
            assert_refused(|reports| add(&mut document, &node("arb"), reports), expected);
        }
    }

    #[test]
    fn a_cluster_with_an_arbitrator_keeps_an_ordinary_node_and_gets_no_tie_breaker() {
        let mut document = cluster(2, "");
        add(&mut document, &node("arb"), &mut Vec::new()).unwrap();
        assert_refused(
            |reports| add(&mut document, &node("second"), reports),
            ClusterMessage::TooManyArbitrators { needed: 3 },
        );
        let both = ["n1".to_owned(), "n2".to_owned()];
        assert_refused(
            |reports| members::remove_nodes(&mut document, &both, reports),
            ClusterMessage::OnlyArbitratorsLeft,
        );
        let options = vec![(TIE_BREAKER.to_owned(), "1".to_owned())];
        assert_refused(
            |reports| update_quorum(&mut document, &options, reports),
            ClusterMessage::TieBreakerBesideArbitrator { node: "arb".to_owned() },
        );
    }
}

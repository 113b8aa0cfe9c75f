//! Cluster-wide checks of the CIB before a migration between Pacemaker and Systole.

use cib::Element;
use client::move_over::{Objection, first_plan, is_absent, state};
use corosync_conf::Conf;

use super::finding::Finding;

const NOT_YET: &str = "Systole does not support this yet; remove it, or stay with Pacemaker";

/// The agents whose daemons need corosync's libraries, each with the remedy.
const NEED_COROSYNC: [(&str, &str); 2] = [
    ("o2cb", "remove it; OCFS2 needs only ocf:pacemaker:controld since Linux 3.14"),
    ("clvm", "change the volume groups to lvmlockd first (see 'man lvmlockd')"),
];

/// Returns a problem for each feature that the cluster uses but Systole does not support.
pub(super) fn unsupported(document: &Element, conf: &Conf) -> Vec<Finding> {
    let mut all = Vec::new();
    for node in conf.nodes.values().filter(|node| node.arbitrator) {
        let text = format!("{} is marked as an arbitrator, but may run resources", node.name);
        let remedy = "remove 'arbitrator' from corosync.conf, and set it after the move";
        all.push(Finding::blocker(text, remedy));
    }
    if let Some(error) = conf.quorum.device.as_ref().and_then(|device| device.error.as_ref()) {
        let text = format!("the quorum device would not vote: {error}");
        all.push(Finding::blocker(text, "correct the section 'device' of corosync.conf"));
    }
    for (agent, id) in agents(document) {
        if ["nagios", "upstart"].contains(&agent.standard.as_str()) {
            let text = format!("{id} has an agent of the class {}", agent.standard);
            all.push(Finding::blocker(text, NOT_YET));
        }
    }
    for (agent, id) in agents(document).into_iter().filter(|(agent, _)| agent.standard == "ocf") {
        if let Some((_, remedy)) = NEED_COROSYNC.iter().find(|(kind, _)| *kind == agent.kind) {
            all.push(Finding::blocker(format!("{id} ({agent}) needs corosync itself"), *remedy));
        }
    }
    let invalid = cib::validate::errors(document);
    all.extend(invalid.iter().map(|error| {
        Finding::blocker(
            format!("Systole refuses the configuration: {}", error.what()),
            "correct it with 'pcs cluster edit'",
        )
    }));
    all.extend(conf.warnings.iter().map(|warning| {
        Finding::warning(warning.in_file(&conf.file), "see 'man corosync.conf' of Systole")
    }));
    all
}

/// Returns a problem for each offline node and pending action.
///
/// Pending actions block a migration to or from Pacemaker. Afterwards, probes treat each resource's
/// current parameters as applied, so a pending restart would be lost.
pub(super) fn unsettled(document: &Element) -> Vec<Finding> {
    let state = state(document);
    let absent = state.nodes.iter().filter(|node| node.unclean || is_absent(document, node));
    let absent = absent.map(|node| {
        Finding::blocker("the node is not online", "start it, or remove it from the cluster")
            .on(&node.name)
    });
    let pending = first_plan(document).into_iter().filter(|action| !action.blocked).map(|action| {
        let remedy = "let the cluster finish this outside maintenance mode ('crm_resource --wait')";
        Finding::blocker(format!("a change is pending: {}", Objection::Action(action)), remedy)
    });
    absent.chain(pending).collect()
}

/// Returns the distinct agents of all resources and templates, each with the id of the first
/// element that uses it.
pub(super) fn agents(document: &Element) -> Vec<(pcs::agent::AgentName, &str)> {
    let all =
        document.at(&["configuration", "resources"]).into_iter().flat_map(Element::descendants);
    let mut found: Vec<(pcs::agent::AgentName, &str)> = Vec::new();
    for element in
        all.filter(|element| element.get("class").is_some() && element.get("type").is_some())
    {
        let agent = pcs::agent::AgentName::of(element);
        if found.iter().all(|(known, _)| *known != agent) {
            found.push((agent, element.id().unwrap_or_default()));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(resources: &str, constraints: &str, quorum: &str) -> Vec<String> {
        let document = format!(
            "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0'><configuration><crm_config/><nodes/>\
             <resources>{resources}</resources><constraints>{constraints}</constraints></configuration><status/></cib>"
        );
        let conf = format!(
            "totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\nnode {{\nname: a\nnodeid: 1\nring0_addr: a\n}}\n}}\n\
             quorum {{\nprovider: corosync_votequorum\n{quorum}}}\n"
        );
        let found = unsupported(
            &cib::parse(&document).unwrap(),
            &corosync_conf::load(conf, "conf").unwrap(),
        );
        found
            .into_iter()
            .filter(|finding| {
                finding.remedy == NOT_YET || finding.text.ends_with("corosync itself")
            })
            .map(|finding| finding.text)
            .collect()
    }

    #[test]
    fn each_missing_feature_is_named() {
        let plain = "<primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/>";
        assert_eq!(texts(plain, "", ""), [""; 0]);
        let resources = "<bundle id='b'><podman image='i'/></bundle><primitive id='far' class='ocf' provider='pacemaker' type='remote'/>\
            <template id='t' class='ocf' provider='pacemaker' type='controld'/><primitive id='l' class='ocf' provider='heartbeat' type='clvm'/><primitive id='n' class='nagios' type='check_tcp'/>\
            <primitive id='vm' class='ocf' provider='heartbeat' type='VirtualDomain'><meta_attributes id='m'>\
            <nvpair id='g' name='remote-node' value='guest'/></meta_attributes></primitive>";
        let expected =
            ["n has an agent of the class nagios", "l (ocf:heartbeat:clvm) needs corosync itself"];
        assert_eq!(
            texts(
                resources,
                "<rsc_ticket id='k' rsc='vm' ticket='T'/>",
                "device {\nmodel: net\n}\n"
            ),
            expected
        );
    }
}

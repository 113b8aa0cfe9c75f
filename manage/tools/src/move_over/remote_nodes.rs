//! Checks for remote nodes, guest nodes and bundles before a move between Pacemaker and Systole.
//!
//! The two have different protocols for such nodes, so each must be stopped during the move, and
//! needs the other program afterwards.

use std::collections::BTreeMap;

use cib::Element;

use super::finding::Finding;

/// A resource whose stop ends one or more remote nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Connection(String),
    Guest { resource: String, node: String },
    Bundle(String),
}

impl Owner {
    fn finding(&self, is_online: bool, package: &str) -> Finding {
        let (id, text, work) = match self {
            Self::Connection(id) => {
                let work = format!(
                    "on {id} stop pacemaker_remote, install {package} and run \
                     'systemctl enable --now pacemaker_remote'"
                );
                (id, format!("the remote node {id}"), work)
            }
            Self::Guest { resource, node } => {
                (resource, format!("the guest node {node}"), format!("install {package} in {node}"))
            }
            Self::Bundle(id) => (
                id,
                format!("the bundle {id}"),
                format!("build its image with {package} on every host"),
            ),
        };
        let enable = format!("after the move run 'pcs resource enable {id}'");
        if !is_online {
            return Finding::warning(
                format!("{text} needs {package}, which was not checked"),
                format!("{work}; {enable}"),
            );
        }
        let text = format!("{text} is online, and its executor cannot stay during the move");
        let disable = format!("run 'pcs resource disable {id} --wait'");
        let steps = match self {
            // The guest must keep running for the installation.
            Self::Guest { resource, node } => {
                let remove = format!("run 'pcs cluster node remove-guest {node}', and {work}");
                let add =
                    format!("after the move run 'pcs cluster node add-guest {node} {resource}'");
                return Finding::blocker(text, format!("{remove}; {add}"));
            }
            Self::Connection(_) | Self::Bundle(_) => format!("{disable}, and {work}"),
        };
        Finding::blocker(text, format!("{steps}; {enable}"))
    }
}

/// Returns a blocker for each remote node, guest or bundle that is online, and a warning for the
/// others. `package` is what they need after the move.
pub(super) fn findings(document: &Element, package: &str) -> Vec<Finding> {
    let state = client::move_over::state(document);
    let bundles = document.at(&["configuration", "resources"]).into_iter();
    let bundles = bundles.flat_map(|all| all.children_named("bundle")).filter_map(Element::id);
    let bundle_of: BTreeMap<String, &str> = bundles
        .flat_map(|id| pengine::history_ids(document, id).into_iter().map(move |part| (part, id)))
        .collect();
    let mut owners = BTreeMap::new();
    for (name, container) in pengine::remote_nodes(document) {
        let node = name.to_string();
        let is_online = state.nodes.iter().any(|one| one.name == node && one.online);
        let owner = match (bundle_of.get(&node), container) {
            (Some(bundle), _) => Owner::Bundle((*bundle).to_owned()),
            (None, Some(resource)) => Owner::Guest { resource: resource.to_string(), node },
            (None, None) => Owner::Connection(node),
        };
        *owners.entry(owner).or_default() |= is_online;
    }
    owners.iter().map(|(owner, is_online)| owner.finding(*is_online, package)).collect()
}

/// Returns a `node_state` element for each remote node that ran nothing when the move was prepared,
/// and has no state yet.
///
/// Pacemaker starts with an empty status section, and fences a remote node that has no state and a
/// disabled connection.
pub(super) fn stopped_states(document: &Element) -> Vec<Element> {
    let has_state = |name: &str| {
        let status = document.child("status").into_iter();
        status.flat_map(|all| all.children_named("node_state")).any(|one| one.id() == Some(name))
    };
    pengine::remote_nodes(document)
        .into_iter()
        .filter(|(_, container)| container.is_none())
        .map(|(name, _)| name.to_string())
        .filter(|name| !has_state(name) && !cib::move_over::may_run_on(document, name))
        .map(|name| {
            Element::new("node_state")
                .with("id", &name)
                .with("uname", &name)
                .with("remote_node", "true")
                .with("in_ccm", "false")
        })
        .collect()
}

/// Returns a warning for each remote node that is handed to Pacemaker although it may run resources.
pub(super) fn busy_warnings(document: &Element) -> Vec<String> {
    pengine::remote_nodes(document)
        .into_iter()
        .filter(|(_, container)| container.is_none())
        .map(|(name, _)| name.to_string())
        .filter(|name| cib::move_over::may_run_on(document, name))
        .map(|name| {
            format!(
                "Warning: the remote node {name} may still run resources. If Pacemaker does not \
                 connect to it, Pacemaker fences it. If stonith-enabled or startup-fencing is \
                 off, Pacemaker starts the resources a second time instead. Stop them on {name} \
                 before 'move-back finish --force'"
            )
        })
        .collect()
}

/// Returns a warning if Pacemaker will need the key, which Systole writes for root alone.
pub(super) fn key_owner(document: &Element) -> Option<Finding> {
    (!pengine::remote_nodes(document).is_empty()).then(|| {
        Finding::warning(
            "Pacemaker reads the key of remote nodes as hacluster",
            "on all nodes run 'chown -R hacluster:haclient /etc/pacemaker'",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::super::finding::Severity;
    use super::*;

    const RESOURCES: &str = "\
        <primitive id='far' class='ocf' provider='pacemaker' type='remote'/>\
        <primitive id='vm' class='ocf' provider='heartbeat' type='VirtualDomain'>\
        <meta_attributes id='m'><nvpair id='g' name='remote-node' value='guest'/></meta_attributes>\
        </primitive><bundle id='plain'><podman image='i'/></bundle>\
        <bundle id='db'><podman image='i' replicas='3'/><network control-port='3122'/>\
        <primitive id='p' class='ocf' provider='heartbeat' type='Dummy'/></bundle>";

    const FAR_IS_ONLINE: &str = "\
        <node_state id='far' uname='far' remote_node='true' in_ccm='true'/>\
        <node_state id='1' uname='a' in_ccm='true' crmd='online' join='member' expected='member'>\
        <lrm id='1'><lrm_resources><lrm_resource id='far' class='ocf' provider='pacemaker' type='remote'>\
        <lrm_rsc_op id='far_last_0' operation='start' operation_key='far_start_0' call-id='1' \
        rc-code='0' op-status='0' interval='0' transition-key='1:1:0:u' transition-magic='0:0;1:1:0:u'/>\
        </lrm_resource></lrm_resources></lrm></node_state>";

    fn found(status: &str) -> Vec<Finding> {
        let document = format!(
            "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0' have-quorum='1'>\
             <configuration><crm_config/><nodes><node id='1' uname='a'/></nodes>\
             <resources>{RESOURCES}</resources><constraints/></configuration><status>{status}</status></cib>"
        );
        findings(&cib::parse(&document).unwrap(), "Systole")
    }

    #[test]
    fn a_stopped_node_gets_a_warning_and_a_plain_bundle_nothing() {
        let warning = |what: &str, work: &str, id: &str| {
            let remedy = format!("{work}; after the move run 'pcs resource enable {id}'");
            Finding::warning(format!("the {what} needs Systole, which was not checked"), remedy)
        };
        let on_far = "on far stop pacemaker_remote, install Systole and run \
                      'systemctl enable --now pacemaker_remote'";
        let expected = [
            warning("remote node far", on_far, "far"),
            warning("guest node guest", "install Systole in guest", "vm"),
            warning("bundle db", "build its image with Systole on every host", "db"),
        ];
        assert_eq!(found(""), expected);
    }

    #[test]
    fn a_node_that_is_online_blocks_the_move() {
        let expected = Finding::blocker(
            "the remote node far is online, and its executor cannot stay during the move",
            "run 'pcs resource disable far --wait', and on far stop pacemaker_remote, install \
             Systole and run 'systemctl enable --now pacemaker_remote'; after the move run \
             'pcs resource enable far'",
        );
        assert_eq!(found(FAR_IS_ONLINE).first(), Some(&expected));
    }

    // The files in `recorded` are the output of `cibadmin --query` under Pacemaker 2.1.5.
    const MOVED_BACK: &str = include_str!("recorded/remote_moved_back.xml");

    #[test]
    fn a_remote_node_of_pacemaker_blocks_the_move_until_it_is_disabled() {
        let severities = |recorded: &str| {
            let all = findings(&cib::parse(recorded).unwrap(), "Systole");
            all.into_iter().map(|finding| finding.severity).collect::<Vec<_>>()
        };
        assert_eq!(severities(include_str!("recorded/remote_online.xml")), [Severity::Blocker]);
        assert_eq!(severities(include_str!("recorded/remote_disabled.xml")), [Severity::Warning]);
    }

    #[test]
    fn a_remote_node_that_was_stopped_is_not_fenced_after_the_move_back() {
        let mut document = cib::parse(MOVED_BACK).unwrap();
        assert!(!client::move_over::objections(&document).is_empty());
        for state in stopped_states(&document) {
            document.child_or_insert("status").push(state);
        }
        assert_eq!(client::move_over::objections(&document), []);
        assert!(stopped_states(&document).is_empty());
    }

    #[test]
    fn a_remote_node_that_ran_resources_is_not_recorded_as_stopped() {
        let busy = MOVED_BACK.replace(
            "uname=&quot;ser3&quot;/&gt;",
            "uname=&quot;ser3&quot;&gt;&lt;running id=&quot;only&quot;/&gt;&lt;/node&gt;",
        );
        let document = cib::parse(&busy).unwrap();
        assert!(stopped_states(&document).is_empty());
        let warnings = busy_warnings(&document).concat();
        assert!(warnings.contains("stonith-enabled or startup-fencing is off"), "{warnings}");
    }
}

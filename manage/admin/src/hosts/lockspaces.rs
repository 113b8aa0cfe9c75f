//! Refuses operations on hosts that would take the cluster away from a shared file system.

use std::sync::mpsc;
use std::time::Duration;

use cib::Element;
use client::cib_source::Cluster as _;
use corosync_conf::Document;
use pcs::cluster::config;
use pcs::shared_storage::Role;
use pengine::status::ResourceStatus;
use status::lockspaces::{Lockspace, MemberState};

use super::{HostsError, LockspaceError};
use crate::Session;
use crate::plan::Nodes;

/// The time for the node daemon's response. A node must be able to stop even if its daemon hangs.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The state of a cluster that has lockspaces.
struct Storage {
    local_node: String,
    lockspaces: Vec<Lockspace>,
    cib: Element,
}

impl Session {
    /// Fails if one of the nodes would keep a lockspace when the cluster stops there. With
    /// `is_removal`, a lost node that is still a member fails too.
    pub(super) fn require_lockspaces_released(
        &self,
        target: &Nodes,
        is_removal: bool,
    ) -> Result<(), HostsError> {
        let Some(storage) = self.storage() else { return Ok(()) };
        Ok(storage.check_stop(target, is_removal)?)
    }

    /// Fails if lockspaces exist and `after` gives a node another address on its first link.
    pub(super) fn require_first_link_kept(
        &self,
        before: &Document,
        after: &Document,
    ) -> Result<(), HostsError> {
        if first_addresses(before) == first_addresses(after) {
            return Ok(());
        }
        let Some(storage) = self.storage() else { return Ok(()) };
        let lockspaces = storage.lockspaces.into_iter().map(|one| one.name).collect();
        Err(LockspaceError::FirstLink { lockspaces }.into())
    }

    /// Fails if the kernel of this host has a lockspace, which outlives a stop of the cluster.
    pub(super) fn require_name_unused(&self) -> Result<(), HostsError> {
        let lockspaces = exec::dlm::kernel_lockspaces(&self.host().paths).unwrap_or_default();
        if lockspaces.is_empty() {
            return Ok(());
        }
        Err(LockspaceError::ClusterName { lockspaces }.into())
    }

    /// Returns `None` if the cluster has no lockspace or the local node daemon does not respond.
    fn storage(&self) -> Option<Storage> {
        let (sender, receiver) = mpsc::channel();
        let endpoint = self.host().endpoint.clone();
        std::thread::spawn(move || {
            let read = || {
                let mut cluster = endpoint.connect().ok()?;
                let info = cluster.info().ok().filter(|info| !info.lockspaces.is_empty())?;
                let local_node = info.membership.node(info.membership.local)?.name.to_string();
                let cib = cluster.query(None).ok()?;
                Some(Storage { local_node, lockspaces: info.lockspaces, cib })
            };
            // A send error means that the caller has stopped waiting.
            let _sent = sender.send(read());
        });
        receiver.recv_timeout(RESPONSE_TIMEOUT).ok()?
    }
}

fn first_addresses(conf: &Document) -> Vec<Option<String>> {
    let nodes = config::view(conf).nodes.into_iter();
    let first = |node: config::NodeView| node.addrs.into_iter().min_by_key(|one| one.link.clone());
    nodes.map(|node| first(node).map(|address| address.addr)).collect()
}

impl Storage {
    fn check_stop(&self, target: &Nodes, is_removal: bool) -> Result<(), LockspaceError> {
        let (now, options) = status::clock::scheduler();
        let status = pengine::status::read(&self.cib, now, &options);
        let roles = Role::all(&self.cib);
        let is_target = |node: &String| match target {
            Nodes::Local => *node == self.local_node,
            Nodes::All => true,
            Nodes::Named(names) => names.contains(node),
        };
        for member in self.lockspaces.iter().flat_map(|one| &one.members) {
            let is_lost = member.state == MemberState::Lost;
            if !is_target(&member.node) || (is_lost && !is_removal) {
                continue;
            }
            let node = member.node.clone();
            let joined = self.lockspaces.iter().filter(|one| one.has_member(&node));
            let lockspaces = joined.map(|one| one.name.clone()).collect();
            if is_lost {
                return Err(LockspaceError::Lost { node, lockspaces });
            }
            let (mut resources, mut has_controld) = (Vec::new(), false);
            for resource in active_on(&status.resources, &node) {
                let id = model::base_id(&resource.id);
                // An array need not be a clustered one.
                let role = roles.iter().find(|(known, role)| *known == id && *role != Role::Raid);
                has_controld |= role.is_some_and(|(_, role)| *role == Role::Controld);
                if role.is_some() && (resource.maintenance || !resource.managed) {
                    resources.push(id.to_owned());
                }
            }
            if !resources.is_empty() {
                return Err(LockspaceError::Unmanaged { node, lockspaces, resources });
            }
            if !has_controld {
                return Err(LockspaceError::NoResource { node, lockspaces });
            }
        }
        Ok(())
    }
}

/// Returns the primitives that are active on a node.
fn active_on<'a>(resources: &'a [ResourceStatus], node: &str) -> Vec<&'a ResourceStatus> {
    let mut found = Vec::new();
    for resource in resources {
        if resource.children.is_empty() && resource.nodes.iter().any(|name| name == node) {
            found.push(resource);
        }
        found.extend(active_on(&resource.children, node));
    }
    found
}

#[cfg(test)]
mod tests {
    use status::lockspaces::{LockspaceMember, LockspaceState};

    use super::*;

    /// Returns a cluster in which `a`, `b` and the lost `c` have a lockspace. Only `a` runs the
    /// `controld` resource.
    fn storage(maintenance: bool, managed: bool) -> Storage {
        let agent = "class='ocf' provider='pacemaker' type='controld'";
        let text = format!(
            "<cib validate-with='pacemaker-3.9' have-quorum='1'><configuration><crm_config>\
             <cluster_property_set id='s'><nvpair id='m' name='maintenance-mode' \
             value='{maintenance}'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='a'/></nodes><resources><clone id='c'>\
             <meta_attributes id='i'><nvpair id='p' name='is-managed' value='{managed}'/>\
             </meta_attributes><primitive id='dlm' {agent}/></clone></resources><constraints/>\
             </configuration><status><node_state id='1' uname='a' in_ccm='true' crmd='online' \
             join='member' expected='member'><lrm id='1'><lrm_resources>\
             <lrm_resource id='dlm' {agent}><lrm_rsc_op id='dlm_last_0' operation='start' \
             transition-key='1:1:0:x' call-id='1' rc-code='0' op-status='0' interval='0'/>\
             </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
        );
        let members =
            [("a", MemberState::Running), ("b", MemberState::Running), ("c", MemberState::Lost)]
                .map(|(node, state)| LockspaceMember { node: node.to_owned(), state });
        let lockspace = Lockspace {
            name: "data".to_owned(),
            state: LockspaceState::AwaitsFencing,
            members: members.into(),
            awaited: Vec::new(),
            pause_time: None,
        };
        let cib = cib::parse(&text).unwrap();
        Storage { local_node: "a".to_owned(), lockspaces: vec![lockspace], cib }
    }

    fn named(node: &str) -> Nodes {
        Nodes::Named(vec![node.to_owned()])
    }

    #[test]
    fn a_node_may_stop_only_if_the_cluster_releases_its_lockspaces() {
        let usual = storage(false, true);
        assert_eq!(usual.check_stop(&Nodes::Local, false), Ok(()));
        let refused = usual.check_stop(&Nodes::All, false);
        assert!(matches!(refused, Err(LockspaceError::NoResource { node, .. }) if node == "b"));
        for unmanaged in [storage(true, true), storage(false, false)] {
            let text = unmanaged.check_stop(&Nodes::Local, false).unwrap_err().to_string();
            assert!(text.contains("('data'), because the cluster does not manage 'dlm'"), "{text}");
            assert_eq!(unmanaged.check_stop(&named("d"), true), Ok(()));
        }
    }

    #[test]
    fn a_lost_member_can_be_stopped_but_not_removed() {
        let usual = storage(false, true);
        assert_eq!(usual.check_stop(&named("c"), false), Ok(()));
        assert!(matches!(usual.check_stop(&named("c"), true), Err(LockspaceError::Lost { .. })));
    }

    #[test]
    fn the_first_link_is_the_one_with_the_lowest_number() {
        let first = |addresses: &str| {
            let text = format!("nodelist {{\nnode {{\nname: a\nnodeid: 1\n{addresses}\n}}\n}}\n");
            first_addresses(&Document::parse(&text, "conf").unwrap())
        };
        let usual = first("ring1_addr: y\nring0_addr: x");
        assert_eq!(usual, first("ring0_addr: x"));
        assert_ne!(usual, first("ring1_addr: y"));
    }
}

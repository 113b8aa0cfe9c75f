//! Refuses changes of the links that could split a running cluster.

use corosync_conf::{Conf, Document};
use model::group::{LinkId, NodeStatus};

use super::{HostsError, Offline};
use crate::Session;

impl Session {
    /// Fails if an edit leaves no link unchanged on which this node hears all members. A wrong address
    /// would then get a node fenced. An edit of all links must also reach all nodes.
    pub(super) fn require_working_link(
        &self,
        before: &Document,
        after: &Document,
    ) -> Result<(), HostsError> {
        let load = |conf: &Document| corosync_conf::load(conf.to_string(), "corosync.conf");
        let (Ok(before), Ok(after)) = (load(before), load(after)) else { return Ok(()) };
        let kept: Vec<u8> =
            before.links().into_iter().filter(|link| is_kept(&before, &after, *link)).collect();
        if kept == before.links() {
            return Ok(());
        }
        if kept.is_empty() {
            self.require_all_reachable()?;
        }
        let info = self.host().endpoint.connect().and_then(|mut cluster| cluster.info()).ok();
        let members: Vec<&NodeStatus> =
            info.iter().flat_map(|info| info.membership.members()).collect();
        if members.len() < 2 {
            let (nodes, _unreached) = self.running_nodes(&self.host().cluster_peers()?)?;
            return if nodes.len() < 2 { Ok(()) } else { Err(HostsError::LinksUnseen { nodes }) };
        }
        let is_up = |link: &u8| {
            let hears = |node: &&NodeStatus| {
                node.links.iter().any(|one| one.link == LinkId(*link) && one.up)
            };
            members.iter().all(hears)
        };
        if kept.iter().any(is_up) { Ok(()) } else { Err(HostsError::LastLink) }
    }

    /// Fails if a node would miss the new corosync.conf, and so would return with the old links.
    fn require_all_reachable(&self) -> Result<(), HostsError> {
        match self.reachable(self.host().cluster_peers()?, Offline::Refuse) {
            Err(HostsError::Unreachable(errors)) => {
                Err(HostsError::LinksMissed { nodes: errors.into_keys().collect() })
            }
            result => result.map(drop),
        }
    }
}

fn is_kept(before: &Conf, after: &Conf, link: u8) -> bool {
    let addresses = |conf: &Conf| {
        Vec::from_iter(conf.nodes.values().map(|one| one.addresses.get(&link).cloned()))
    };
    before.port(link) == after.port(link) && addresses(before) == addresses(after)
}

//! Refuses changes of the links that could split a running cluster.

use corosync_conf::{Conf, Document};
use model::group::{LinkId, NodeStatus};

use super::HostsError;
use crate::Session;

impl Session {
    /// Fails if an edit leaves no link unchanged on which this node hears all members. A wrong address
    /// would then get a node fenced.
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
        let Ok(info) = self.host().endpoint.connect().and_then(|mut cluster| cluster.info()) else {
            return Ok(());
        };
        let members: Vec<&NodeStatus> = info.membership.members().collect();
        let is_up = |link: &u8| {
            let hears = |node: &&NodeStatus| {
                node.links.iter().any(|one| one.link == LinkId(*link) && one.up)
            };
            members.iter().all(hears)
        };
        if members.len() < 2 || kept.iter().any(is_up) { Ok(()) } else { Err(HostsError::LastLink) }
    }
}

fn is_kept(before: &Conf, after: &Conf, link: u8) -> bool {
    let addresses = |conf: &Conf| {
        Vec::from_iter(conf.nodes.values().map(|one| one.addresses.get(&link).cloned()))
    };
    before.port(link) == after.port(link) && addresses(before) == addresses(after)
}

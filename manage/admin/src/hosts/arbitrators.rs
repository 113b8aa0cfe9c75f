//! The checks and quorum settings that adding and removing an arbitrator needs.

use corosync_conf::Document;
use model::feature::Feature;
use pcs::cluster::protocol::Request;
use pcs::cluster::sbd_settings::{SbdState, lines};
use pcs::cluster::{arbitrator, config};

use super::{AddNodeRequest, Fields, HostFailure, HostProgress, HostsError, RemoteHost};
use crate::{Result, Session};

impl Session {
    /// Checks that the new host of `request` can become an arbitrator of `members`. An older
    /// version would run resources on it.
    pub(super) fn check_arbitrator(
        &self,
        request: &AddNodeRequest,
        members: &[RemoteHost],
        newcomer: &[RemoteHost],
    ) -> Result<(), HostsError> {
        if request.watchdog.is_some() || !request.disks.is_empty() {
            return Err(HostsError::ArbitratorWithSbd { node: request.node.name.clone() });
        }
        let nodes =
            self.nodes_without_feature(&[members, newcomer].concat(), Feature::Arbitrators)?;
        if nodes.is_empty() { Ok(()) } else { Err(HostsError::TooOldForArbitrator { nodes }) }
    }

    /// Fails if an ordinary node is added from an arbitrator while the others use SBD. The new node
    /// would get the SBD settings of this host, which has none.
    pub(super) fn require_sbd_source(&self, conf: &Document, members: &[RemoteHost]) -> Result {
        if arbitrator::names(conf).is_empty() || self.host().is_sbd_enabled()? {
            return Ok(());
        }
        match self.host_with_sbd(members)? {
            Some(peer) => Err(HostsError::SbdElsewhere { node: peer.name.clone() }.into()),
            None => Ok(()),
        }
    }

    /// Enables `auto_tie_breaker` in `conf` if it has an even number of nodes that use SBD without
    /// disks, and no arbitrator or quorum device. An even split would otherwise reset all nodes.
    pub(super) fn keep_sbd_effective(&self, conf: &mut Document, members: &[RemoteHost]) -> Result {
        let view = config::view(conf);
        let decides_ties = view.quorum_device.is_some()
            || !arbitrator::names(conf).is_empty()
            || arbitrator::has_tie_breaker(conf);
        if decides_ties || !view.nodes.len().is_multiple_of(2) {
            return Ok(());
        }
        let Some(peer) = self.host_with_sbd(members)? else { return Ok(()) };
        let (host, peer) = (self.host(), std::slice::from_ref(peer));
        let responses =
            host.request_all(peer, Request::GetSbdConfig, &Fields::new(), host.timeout())?;
        let mut settings = responses.into_values().flatten();
        if settings.any(|text| !lines(&text).contains_key("SBD_DEVICE")) {
            self.notify(HostProgress::EnablingTieBreaker);
            let options = vec![("auto_tie_breaker".to_owned(), "1".to_owned())];
            self.validate(|reports| config::update_quorum(conf, &options, reports))?;
        }
        Ok(())
    }

    /// Returns one of `peers` on which SBD is enabled.
    fn host_with_sbd<'a>(&self, peers: &'a [RemoteHost]) -> Result<Option<&'a RemoteHost>> {
        let host = self.host();
        let responses =
            host.request_all(peers, Request::CheckSbd, &Fields::new(), host.timeout())?;
        let found = responses.into_iter().find_map(|(name, response)| {
            let state: SbdState = HostFailure::parse(&name, response).ok()?;
            state.sbd.enabled.then_some(name)
        });
        Ok(peers.iter().find(|peer| Some(&peer.name) == found.as_ref()))
    }
}

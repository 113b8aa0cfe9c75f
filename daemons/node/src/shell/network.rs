//! The daemon's communication with the other nodes: heartbeats, connections and probes of pcsd.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use corosync_conf::Conf;
use membership::heartbeat::{Addresses, LinkError};
use model::group::LinkStatus;
use model::quorum_device::DeviceQuestion;
use model::{NodeId, Paths, View};
use tokio::sync::mpsc;

use crate::core::host_facts::{ConfSummary, HostFacts, Links, NeededVoters, nodes_with_other_key};
use crate::core::sbd_report::shortest_watchdog_ms;
use crate::core::{Input, NodeCore};

use super::absent::{AbsentNode, PcsdProbes, PcsdReport};
use super::conf;
use super::heartbeats::{GroupInput, Heartbeats};
use super::key_socket::{ClusterKeys, KeyRequest};
use super::peers::{PeerInput, Peers};
use super::quorum_device::QuorumDevice;

/// An event from the network.
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
pub(super) enum NetworkInput {
    Group(GroupInput),
    Peer(PeerInput),
    Device(qdevice::core::Notice),
    Key(KeyRequest),
}

/// Keeps the connections in line with the membership view and with corosync.conf.
pub(super) struct Network {
    me: NodeId,
    heartbeats: Heartbeats,
    /// `true` while the event loop withholds its liveness signal from the heartbeat thread, which
    /// makes that thread stop sending heartbeats.
    is_suspended: bool,
    peers: Peers,
    peer_inputs: mpsc::Receiver<PeerInput>,
    pcsd_probes: PcsdProbes,
    device: QuorumDevice,
    conf: ConfSummary,
    keys: ClusterKeys,
}

impl Network {
    pub(super) fn new(
        me: NodeId,
        conf: &Conf,
        paths: &Paths,
        heartbeats: Heartbeats,
        (peers, peer_inputs): (Peers, mpsc::Receiver<PeerInput>),
        keys: ClusterKeys,
    ) -> Self {
        let mut device = QuorumDevice::new(me, paths);
        device.configure(conf, &heartbeats);
        let (pcsd_probes, conf) = (PcsdProbes::new(paths, conf), ConfSummary::of(conf));
        Self {
            me,
            heartbeats,
            is_suspended: false,
            peers,
            peer_inputs,
            pcsd_probes,
            device,
            conf,
            keys,
        }
    }

    /// Waits for the next event. Returns `None` if all sources have ended.
    pub(super) async fn next(&mut self) -> Option<NetworkInput> {
        tokio::select! {
            Some(input) = self.heartbeats.next() => Some(NetworkInput::Group(input)),
            Some(input) = self.peer_inputs.recv() => Some(NetworkInput::Peer(input)),
            Some(notice) = self.device.next() => Some(NetworkInput::Device(notice)),
            Some(request) = self.keys.next() => Some(NetworkInput::Key(request)),
            else => None,
        }
    }

    /// Returns an event from the peer connections if one is queued.
    pub(super) fn try_next_peer_input(&mut self) -> Option<PeerInput> {
        self.peer_inputs.try_recv().ok()
    }

    pub(super) fn heartbeats(&self) -> &Heartbeats {
        &self.heartbeats
    }

    pub(super) fn own_addresses(&self) -> Vec<SocketAddr> {
        self.heartbeats.addresses(self.me)
    }

    /// Returns this node's address on its first link, unless the name there is unresolved.
    pub(super) fn first_link_address(&self) -> Option<IpAddr> {
        first_address(&self.heartbeats.snapshot().node(self.me.0)?.links)
    }

    pub(super) fn device(&self) -> &QuorumDevice {
        &self.device
    }

    /// Asks the quorum device, if there is one, for its vote on a new view.
    pub(super) fn ask_device(&mut self, question: DeviceQuestion) {
        self.device.ask(question);
    }

    pub(super) fn peers(&mut self) -> &mut Peers {
        &mut self.peers
    }

    /// Sends the messages that are due, and tells the heartbeat thread that the event loop runs.
    pub(super) fn flush(&mut self) {
        self.peers.flush();
        if !self.is_suspended {
            self.heartbeats.alive();
        }
    }

    pub(super) fn suspend_heartbeats(&mut self, is_suspended: bool) {
        self.is_suspended = is_suspended;
    }

    /// Resets the connections to lost members, and dials new members.
    pub(super) fn follow_view(&self, former: &View, view: &View) {
        for node in former.members.keys().filter(|node| !view.members.contains_key(node)) {
            // Reset the connection, so that data stuck in it does not delay messages to the node
            // after it restarts.
            self.peers.reconnect(*node);
        }
        self.update_addresses(view);
        self.peers.set_members(|node| view.members.contains_key(&node));
    }

    /// For each member without a connection, sets the addresses to dial to those from which its
    /// heartbeats now arrive.
    fn update_addresses(&self, view: &View) {
        for node in view.members.keys().filter(|node| **node != self.me) {
            if !self.peers.is_up(*node) {
                self.peers.update_addresses(*node, self.heartbeats.addresses(*node));
            }
        }
    }

    /// Refreshes the addresses of this node and of unconnected members, and checks whether pcsd is
    /// reachable on offline nodes. `now` is the time since the daemon's start. Returns what those
    /// nodes have reported.
    pub(super) fn probe(&mut self, now: Duration, core: &NodeCore) -> Vec<Input> {
        let own = self.own_addresses();
        self.peers.listen_on(&own);
        self.update_addresses(core.view());
        self.device.follow_timeouts(&self.heartbeats, shortest_watchdog_ms(core));
        let doubted = core.questioned_nodes();
        let nodes = core.settings().nodelist.iter();
        let absent = nodes.filter(|(node, _)| !core.view().members.contains_key(node));
        let absent = absent.map(|(node, name)| {
            let addresses = self.heartbeats.addresses(*node);
            let addresses = addresses.iter().map(|address| address.ip().to_string()).collect();
            let is_doubted = doubted.contains(node);
            let (has_precedence, is_rival) = (core.has_precedence(*node), core.is_rival(*node));
            let name = name.to_string();
            (*node, AbsentNode { name, addresses, is_doubted, has_precedence, is_rival })
        });
        let absent = absent.collect();
        self.pcsd_probes.poll(now, absent, core.consensus().last_promotion())
    }

    /// Returns the last check of an absent node's pcsd, or `None` if it has not been probed.
    pub(super) fn pcsd_report(&self, node: NodeId) -> Option<&PcsdReport> {
        self.pcsd_probes.report(node)
    }

    /// Checks or takes a step of a key change. The response is sent once the heartbeats have the new keys.
    pub(super) fn handle_key_request(&mut self, request: KeyRequest, core: &NodeCore) {
        let state = core.key_change_state(&self.heartbeats.snapshot());
        // pcsd may have given up.
        let respond = move |response| drop(request.reply.send(response));
        let name_of = |node| core.name_of(node);
        match self.keys.perform(&request.action, &state, name_of) {
            Ok(Some((keyring, trust))) => {
                self.peers.set_trust(trust);
                self.heartbeats.set_keys(keyring, move || respond(Ok(state)));
            }
            Ok(None) => respond(Ok(state)),
            Err(error) => respond(Err(model::with_causes(&error))),
        }
    }

    /// Applies a changed corosync.conf with its resolved addresses.
    pub(super) fn reload(&mut self, file: &Conf, resolved: (Addresses, Vec<LinkError>)) {
        let addresses = self.heartbeats.reload(file.clone(), resolved);
        self.peers.configure(&conf::peer_addresses(file, self.me, &addresses));
        self.device.configure(file, &self.heartbeats);
        self.pcsd_probes.configure(file);
        self.conf = ConfSummary::of(file);
    }

    /// Returns the network-related `HostFacts`: membership warnings, link states and corosync.conf
    /// settings.
    pub(super) fn facts(&self) -> HostFacts {
        let (group, warnings) = (self.heartbeats.snapshot(), self.heartbeats.warnings());
        HostFacts {
            other_keys: nodes_with_other_key(&group, &warnings),
            membership_warnings: warnings,
            links: Links::of(&group),
            needed_voters: NeededVoters::of(&group),
            device: self.device.status(),
            conf: self.conf.clone(),
            write_failures: Vec::new(),
        }
    }

    /// Delivers the queued messages, which may permit other nodes to leave, and then leaves the
    /// membership.
    pub(super) async fn leave(&mut self) {
        self.peers.finish().await;
        tokio::join!(self.heartbeats.leave(), self.device.close());
    }
}

/// Returns the address on the link with the lowest number. No other link takes its place, because
/// only that one is watched for the lock manager.
fn first_address(links: &[LinkStatus]) -> Option<IpAddr> {
    links.iter().min_by_key(|one| one.link)?.address.parse().ok()
}

#[cfg(test)]
mod tests {
    use model::group::LinkId;

    use super::*;

    #[test]
    fn the_second_link_does_not_replace_a_first_link_whose_name_is_unresolved() {
        let link = |number: u8, address: &str| LinkStatus {
            link: LinkId(number),
            address: address.to_owned(),
            up: true,
        };
        let with_first = |address: &str| first_address(&[link(0, address), link(1, "10.0.1.1")]);
        assert_eq!(with_first("node1.example"), None);
        assert_eq!(with_first("10.0.0.1"), Some(IpAddr::from([10, 0, 0, 1])));
    }
}

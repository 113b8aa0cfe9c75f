//! Runs the production client of the quorum device on each node, and connects it to the model of
//! corosync-qnetd.
//!
//! A connection preserves order and stalls during a cut. The end of a process closes its
//! connections, but a power loss does not.

use model::quorum_device::{DeviceFailure, DeviceVote, FailedHeuristic, HeuristicFailure};
use model::{Monotonic, NodeId};
use qdevice::core::{ClientMessage, Effect, Event, ServerMessage, Settings};

use crate::qnetd::{Outbox, Server};
use crate::setting::Kind;
use crate::setting::{Fencing, TOKEN_MS};
use crate::state::device::{ClientEvent, Connection, DeviceClient, DeviceEvent};
use crate::step::Step;
use crate::watchdog::WATCHDOG_MS;
use crate::world::{SimEvent, World};

/// The ID under which the device's host takes part in network cuts.
pub(crate) const QNETD: NodeId = NodeId(0);

/// The interval at which a packet is sent again during a cut.
const RETRANSMIT_MS: u64 = 200;

impl World {
    pub(crate) fn dispatch_device(&mut self, event: DeviceEvent) {
        match event {
            DeviceEvent::ServerWakes => self.server_wakes(),
            DeviceEvent::AtServer { connection } => self.server_reads(connection),
            DeviceEvent::AtClient { node, life, event } => self.dispatch_client(node, life, event),
        }
    }

    /// Gives the client of `node` the settings of its daemon's `corosync.conf`.
    pub(crate) fn configure_device_client(&mut self, node: NodeId) {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let Some(daemon) = daemon.filter(|_| self.setting.device.is_some()) else { return };
        let settings = Settings::new(&daemon.conf.parse(&self.setting), node, TOKEN_MS);
        let settings = settings.map(|settings| match self.setting.fencing {
            Fencing::Watchdog => settings.with_watchdog(WATCHDOG_MS),
            _ => settings,
        });
        self.device_client_event(node, Event::Configure(settings));
    }

    fn dispatch_client(&mut self, node: NodeId, life: u64, event: ClientEvent) {
        let (now, is_cut) = (self.now, self.is_cut(QNETD, node));
        let Some(client) = self.daemon_of(node, life).map(|daemon| &mut daemon.device) else {
            return;
        };
        let event = match event {
            ClientEvent::Dialled { connection } | ClientEvent::Readable { connection }
                if client.connection != Some(connection) =>
            {
                return;
            }
            ClientEvent::Dialled { .. } | ClientEvent::Readable { .. } if is_cut => {
                return self.to_device_client(node, RETRANSMIT_MS, event);
            }
            ClientEvent::Wakes if client.wake.take_if(|at| *at <= now).is_none() => return,
            ClientEvent::Wakes => Event::Tick,
            ClientEvent::Dialled { .. } if self.qnetd.down_until > now => {
                Event::Failed(DeviceFailure::Refused)
            }
            ClientEvent::Dialled { connection } => {
                let (to_server, to_client) = Default::default();
                let boots = self.host(node).boots;
                let accepted = Connection { node, boots, is_accepted: true, to_server, to_client };
                self.qnetd.connections.insert(connection, accepted);
                Event::Connected
            }
            ClientEvent::Readable { connection } => {
                let open = self.qnetd.connections.get_mut(&connection);
                match open.and_then(|open| open.to_client.pop_front()).flatten() {
                    Some(message) => Event::Received(message),
                    None => Event::Failed(DeviceFailure::Closed),
                }
            }
            ClientEvent::HeuristicsEnded { run } => {
                let cause = HeuristicFailure::Exited { code: 1 };
                let failure = FailedHeuristic { name: "ping".to_owned(), cause };
                let fails = self.host(node).heuristics_fail_until > now;
                Event::Heuristics { run, failed: Vec::from_iter(fails.then_some(failure)) }
            }
        };
        self.device_client_event(node, event);
    }

    /// Passes an event to the client of `node` and carries out its effects.
    pub(crate) fn device_client_event(&mut self, node: NodeId, event: Event) {
        let now = self.now;
        let Some(daemon) = &mut self.host(node).core else { return };
        let (client, mut effects) = (&mut daemon.device, Vec::new());
        client.client.handle(Monotonic(now - daemon.began), event, &mut effects);
        let due = client.client.deadline().map(|at| (daemon.began + at.0).max(now + 1));
        if let Some(due) = due.filter(|due| client.wake.is_none_or(|wake| *due < wake)) {
            client.wake = Some(due);
            self.to_device_client(node, due - now, ClientEvent::Wakes);
        }
        for effect in effects {
            self.carry_out_for_client(node, effect);
        }
    }

    fn carry_out_for_client(&mut self, node: NodeId, effect: Effect) {
        let (number, latency) = (self.number(), self.device_latency());
        let Some(daemon) = &mut self.host(node).core else { return };
        let client = &mut daemon.device;
        match effect {
            Effect::Connect => {
                client.connection = Some(number);
                self.to_device_client(node, latency, ClientEvent::Dialled { connection: number });
            }
            Effect::StartTls { .. } => unreachable!("the simulated server offers no TLS"),
            Effect::Send(message) => {
                let connection = client.connection;
                self.send_to_server(connection, Some(message));
            }
            Effect::Close => {
                let connection = client.connection.take();
                self.send_to_server(connection, None);
            }
            Effect::RunHeuristics { run, .. } => {
                let took = self.random.between(1, 150);
                self.to_device_client(node, took, ClientEvent::HeuristicsEnded { run });
            }
            Effect::Answer(answer) => {
                client.vote = Some(answer.vote);
                let members = daemon.core.view().members.len();
                self.note(|| format!("n{node} hears from the quorum device: {answer:?}"));
                self.group_event(node, membership::core::Event::Device(answer));
                self.counts.device_denials += u64::from(answer.vote == DeviceVote::Denied);
                if answer.vote == DeviceVote::Granted && self.is_split_from_half(node, members) {
                    self.counts.device_grants += 1;
                    self.reach_step(Step::VoteGranted, node, node);
                }
            }
            Effect::Notify(notice) => self.note(|| format!("n{node} device client: {notice:?}")),
        }
    }

    /// Returns `true` if membership on `node` has a view of at most half of the nodes, and the node
    /// daemon still has a larger one with `known` members.
    fn is_split_from_half(&self, node: NodeId, known: usize) -> bool {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let members = daemon.and_then(|daemon| daemon.group.view()).map(|view| view.members.len());
        members.is_some_and(|members| members < known && 2 * members <= self.hosts.len())
    }

    /// Closes the connection of a node daemon that has ended.
    pub(crate) fn close_device_client(&mut self, client: &DeviceClient) {
        self.send_to_server(client.connection, None);
    }

    fn device_latency(&mut self) -> u64 {
        self.random.between(1, if self.calm { 2 } else { self.setting.delay_ms / 5 + 1 })
    }

    fn to_device_client(&mut self, node: NodeId, after: u64, event: ClientEvent) {
        if let Some(life) = self.host(node).core.as_ref().map(|daemon| daemon.life) {
            self.after(after, SimEvent::Device(DeviceEvent::AtClient { node, life, event }));
        }
    }

    fn send_to_server(&mut self, connection: Option<u64>, message: Option<ClientMessage>) {
        let Some(connection) = connection else { return };
        let Some(open) = self.qnetd.connections.get_mut(&connection) else { return };
        open.to_server.push_back(message);
        let latency = self.device_latency();
        self.after(latency, SimEvent::Device(DeviceEvent::AtServer { connection }));
    }

    fn send_to_client(&mut self, connection: u64, message: Option<ServerMessage>) {
        let open = self.qnetd.connections.get_mut(&connection);
        let Some(open) = open.filter(|open| open.is_accepted) else { return };
        open.is_accepted = message.is_some();
        open.to_client.push_back(message);
        let (node, latency) = (open.node, self.device_latency());
        self.to_device_client(node, latency, ClientEvent::Readable { connection });
    }

    fn server_reads(&mut self, connection: u64) {
        let Some(open) = self.qnetd.connections.get(&connection) else { return };
        let (node, boots) = (open.node, open.boots);
        if !self.host(node).is_in_boot(boots) {
            return;
        }
        if self.is_cut(node, QNETD) {
            let event = SimEvent::Device(DeviceEvent::AtServer { connection });
            return self.after(RETRANSMIT_MS, event);
        }
        let (device, mut out) = (&mut self.qnetd, Vec::new());
        let Some(open) = device.connections.get_mut(&connection) else { return };
        match open.to_server.pop_front().flatten() {
            Some(message) if open.is_accepted => {
                device.server.receive(self.now, connection, message, &mut out);
            }
            Some(_) => {}
            None => {
                device.connections.remove(&connection);
                device.server.disconnect(connection, &mut out);
            }
        }
        self.carry_out_for_server(out);
    }

    fn server_wakes(&mut self) {
        let (now, mut out) = (self.now, Vec::new());
        if self.qnetd.wake.take_if(|at| *at <= now).is_none() {
            return;
        }
        for connection in self.qnetd.server.tick(now, &mut out) {
            let node = self.qnetd.connections.get(&connection).map(|open| open.node);
            self.note(|| format!("the quorum device drops {node:?}"));
            self.send_to_client(connection, None);
        }
        self.carry_out_for_server(out);
    }

    fn carry_out_for_server(&mut self, out: Outbox) {
        for (connection, message) in out {
            self.send_to_client(connection, Some(message));
        }
        let (due, wake) = (self.qnetd.server.deadline(), self.qnetd.wake);
        if let Some(due) = due.filter(|due| wake.is_none_or(|wake| *due < wake)) {
            self.qnetd.wake = Some(due);
            self.at(due, SimEvent::Device(DeviceEvent::ServerWakes));
        }
    }

    /// Ends the server, which starts again at `until` without any state.
    pub(crate) fn restart_qnetd(&mut self, until: u64) {
        self.qnetd.server = Server::default();
        self.qnetd.down_until = self.qnetd.down_until.max(until);
        for connection in self.qnetd.connections.keys().copied().collect::<Vec<_>>() {
            self.send_to_client(connection, None);
        }
    }

    /// Cuts `nodes` off from the device until the given time.
    pub(crate) fn cut_from_qnetd(&mut self, nodes: &[NodeId], until: u64) {
        let cuts: Vec<_> = nodes.iter().flat_map(|node| [(*node, QNETD), (QNETD, *node)]).collect();
        for (from, to) in &cuts {
            self.cut(*from, *to);
        }
        self.at(until, SimEvent::CutEnds(cuts));
        self.mark_outvoted();
    }

    /// Marks the nodes that cuts separate from an `lms` device and from a node that reaches it. Those
    /// two have most of the votes.
    pub(crate) fn mark_outvoted(&mut self) {
        if self.setting.kind != Kind::Lms {
            return;
        }
        let (cut_off, connected): (Vec<NodeId>, Vec<NodeId>) =
            self.ids().into_iter().partition(|node| self.is_cut(*node, QNETD));
        for node in cut_off {
            if connected.iter().any(|other| self.is_cut(node, *other) || self.is_cut(*other, node))
            {
                self.causes.mark_affected(node);
            }
        }
    }

    /// Returns `true` unless the cluster has a device and a node lacks its vote.
    pub(crate) fn have_all_device_vote(&self) -> bool {
        let mut daemons = self.hosts.values().filter_map(|host| host.core.as_ref());
        self.setting.device.is_none()
            || daemons.all(|daemon| daemon.device.vote == Some(DeviceVote::Granted))
    }
}

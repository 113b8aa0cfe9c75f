//! Simulates the connections between routers and remote nodes.
//!
//! A connection keeps the order of its frames, and stalls while the network is cut or its receiver
//! is paused. Each end closes it after a token timeout without a heartbeat.

use model::remote::{Endpoint, FromRemote, Hello, LinkError, Stamp, ToRemote};
use model::{Monotonic, NodeId, NodeName};
use node::core::{Input, LinkEvent, RemoteInput, RemoteOutput};

use crate::setting::TOKEN_MS;
use crate::state::bundle::REPLICAS;
use crate::state::remotes::{
    self, End, GatewayFrame, Progress, RemoteConnection, RemoteEvent, RouterFrame,
};
use crate::step::Step;
use crate::world::{SimEvent, World};

/// The interval of heartbeats. Frames that were held back are sent again at the same interval.
const BEAT_MS: u64 = TOKEN_MS / 5;

/// The time limit for TCP to connect.
const CONNECT_MS: u64 = 2_000;

/// The time after which an attempt fails if nothing listens at its endpoint.
const REFUSAL_MS: u64 = 20;

/// The time limit of one attempt to connect.
const ATTEMPT_MS: u64 = 10_000;

/// The duration of a visit that succeeds.
const VISIT_MS: u64 = 20;

impl World {
    pub(crate) fn dispatch_remote(&mut self, event: RemoteEvent) {
        match event {
            RemoteEvent::Flow { connection } => self.flow(connection),
            RemoteEvent::Beat { connection } => self.beat(connection),
            RemoteEvent::AgentAsks { node, process } => self.connection_agent_asks(node, process),
            RemoteEvent::AgentGivesUp { node, process } => {
                self.connection_agent_gives_up(node, process);
            }
            RemoteEvent::LeaveChecked { node, life } => self.check_leave(node, life),
            RemoteEvent::LeaseTick { node, life } => self.tend_lease(node, life),
        }
    }

    /// Carries out an action of a node daemon on its connections.
    pub(crate) fn carry_out_remote(&mut self, router: NodeId, life: u64, output: RemoteOutput) {
        match output {
            RemoteOutput::Dial { attempt, endpoint, hello } => {
                self.close_link(router, &hello.name);
                self.dial_remote(router, life, attempt, &endpoint, hello);
            }
            RemoteOutput::Send { name, message } => {
                self.send_to_gateway(router, &name, RouterFrame::Message(message));
            }
            // The token never changes, and no `remote-token` is below it.
            RemoteOutput::Token { name, timing } => {
                self.send_to_gateway(router, &name, RouterFrame::Timing(timing));
            }
            RemoteOutput::Close { name } => self.close_link(router, &name),
            RemoteOutput::Respond { id, response } => self.connection_agent_hears(id, response),
            RemoteOutput::Visit { errand, endpoint, grant, limit_ms } => {
                // Any other endpoint is that of a replica.
                let remote = remotes::named(&endpoint.host).or_else(|| {
                    self.setting.bundle.and_then(|_| self.listener_at(&endpoint, REPLICAS[0].host))
                });
                let stamp = remote.and_then(|remote| self.visit(router, remote, grant));
                let after = if stamp.is_some() { VISIT_MS } else { limit_ms };
                let input = Box::new(Input::Remote(RemoteInput::Visited { errand, stamp }));
                self.after(after, SimEvent::Input { node: router, life, input });
            }
        }
    }

    fn send_to_gateway(&mut self, router: NodeId, name: &NodeName, frame: RouterFrame) {
        if let Some((id, connection)) = self.link_of(router, name)
            && matches!(connection.progress, Progress::Up)
        {
            connection.router.sent.push_back(frame);
            self.flow_soon(id);
        }
    }

    /// Returns the response of a remote node to a visit, if one arrives.
    fn visit(&mut self, visitor: NodeId, remote: NodeId, grant: Option<Stamp>) -> Option<Stamp> {
        let (now, passes) = (self.now, self.has_path(visitor, remote));
        let host = self.remote_hosts.get_mut(&remote).filter(|_| passes)?;
        host.executor.as_ref().filter(|one| one.frozen_until <= now)?;
        if let Some(grant) = grant.filter(|grant| grant.boot == host.boot) {
            host.gateway.lease.extend(grant.at);
        }
        Some(Stamp { boot: host.boot, at: Monotonic(now) })
    }

    fn link_of(&mut self, router: NodeId, name: &NodeName) -> Option<(u64, &mut RemoteConnection)> {
        let mut all = self.remotes.connections.iter_mut().map(|(id, one)| (*id, one));
        all.find(|(_, one)| one.router.is_open && one.router.node == router && one.name == *name)
    }

    fn close_link(&mut self, router: NodeId, name: &NodeName) {
        if let Some((id, connection)) = self.link_of(router, name) {
            connection.router.is_open = false;
            connection.router.sent.push_back(RouterFrame::Bye);
            self.flow_soon(id);
        }
    }

    fn dial_remote(
        &mut self,
        router: NodeId,
        life: u64,
        attempt: u64,
        endpoint: &Endpoint,
        hello: Hello,
    ) {
        let Some(wanted) = remotes::named(hello.name.as_str()) else {
            return self.record_check(Err(format!("n{router} dials an unknown host: {hello:?}")));
        };
        let Some(remote) = self.listener_at(endpoint, wanted) else {
            self.note(|| format!("n{router} dials n{wanted}, but {endpoint} is closed"));
            let event = LinkEvent::Down(LinkError::Unreachable("it is closed".to_owned()));
            let link = RemoteInput::Link { name: hello.name, attempt, event };
            let input = Box::new(Input::Remote(link));
            return self.after(REFUSAL_MS, SimEvent::Input { node: router, life, input });
        };
        self.note(|| format!("n{router} dials n{remote}: {:?}", hello.dial));
        let (id, now) = (self.number(), self.now);
        let connection = RemoteConnection {
            name: hello.name.clone(),
            life,
            attempt,
            began: now,
            progress: Progress::Connecting(hello),
            router: End::new(router, true, now),
            gateway: End::new(remote, false, now),
        };
        self.remotes.connections.insert(id, connection);
        self.flow_soon(id);
        self.after(BEAT_MS, SimEvent::Remote(RemoteEvent::Beat { connection: id }));
        self.reach_step(Step::RemoteDialed, router, remote);
    }

    fn flow_soon(&mut self, connection: u64) {
        let after = self.random.between(1, if self.calm { 1 } else { self.setting.delay_ms / 10 });
        self.after(after, SimEvent::Remote(RemoteEvent::Flow { connection }));
    }

    /// Sends a frame from a remote node on one of its connections.
    pub(crate) fn send_to_router(&mut self, id: u64, frame: GatewayFrame) {
        if let Some(connection) = self.remotes.connections.get_mut(&id) {
            connection.gateway.sent.push_back(frame);
            self.flow_soon(id);
        }
    }

    /// Closes the connections of a process on `node` that has ended. After a power loss, the frames
    /// that are still on their way are lost.
    pub(crate) fn drop_links_of(&mut self, node: NodeId, has_power: bool) {
        let mut closed = Vec::new();
        for (id, RemoteConnection { router, gateway, .. }) in &mut self.remotes.connections {
            if router.node == node {
                router.is_open = false;
                router.sent.retain(|_| has_power);
            } else if gateway.node == node {
                gateway.is_open = false;
                gateway.sent.retain(|_| has_power);
            } else {
                continue;
            }
            closed.push(*id);
        }
        closed.into_iter().for_each(|id| self.flow_soon(id));
    }

    /// Returns the node that has a working connection to `remote`.
    pub(crate) fn router_of(&self, remote: NodeId) -> Option<NodeId> {
        let id = self.remote_hosts.get(&remote)?.executor.as_ref()?.link?;
        let RemoteConnection { router, progress, .. } = self.remotes.connections.get(&id)?;
        let works = router.is_open && matches!(progress, Progress::Up);
        (works && self.has_path(router.node, remote)).then_some(router.node)
    }

    /// Returns `true` if both hosts are on and packets pass in both directions. A guest shares the
    /// cable of its host.
    fn has_path(&self, router: NodeId, remote: NodeId) -> bool {
        let passes = |to: NodeId| !self.is_cut(router, to) && !self.is_cut(to, router);
        let is_on = |node| self.find_host(node).is_some_and(|host| host.powered);
        let host = self.host_of_guest(remote);
        // A router that exchanges only heartbeats has no connections either. That would rightly cost
        // a remote node its lease, so it is not simulated with sbd.
        let is_muted =
            !remotes::is_guest(remote) && !self.setting.has_sbd(remote) && self.is_muted(router);
        !is_muted && is_on(router) && is_on(remote) && passes(remote) && host.is_none_or(passes)
    }

    /// Returns whether the router's and the remote node's processes are paused.
    fn pauses(&self, connection: &RemoteConnection) -> (bool, bool) {
        let daemon = self.find_host(connection.router.node).and_then(|host| host.core.as_ref());
        let executor =
            self.find_host(connection.gateway.node).and_then(|host| host.executor.as_ref());
        (
            daemon.is_some_and(|one| one.frozen_until > self.now),
            executor.is_some_and(|one| one.frozen_until > self.now),
        )
    }

    /// Delivers what a connection carries to each end that is not paused.
    fn flow(&mut self, id: u64) {
        let Some(connection) = self.remotes.connections.get(&id) else { return };
        let remote = connection.gateway.node;
        if !self.has_path(connection.router.node, remote) {
            return;
        }
        let (router_pauses, gateway_pauses) = self.pauses(connection);
        let listens = self.host(remote).executor.is_some();
        let Some(connection) = self.remotes.connections.get_mut(&id) else { return };
        match &connection.progress {
            Progress::Connecting(_) | Progress::Accepted(_) if !connection.router.is_open => {
                connection.gateway.is_open = false;
            }
            Progress::Connecting(hello) => {
                connection.progress = Progress::Accepted(hello.clone());
                connection.gateway.is_open = listens;
                self.flow_soon(id);
            }
            Progress::Accepted(_) if router_pauses || gateway_pauses => {}
            Progress::Accepted(hello) => {
                connection.router.sent.push_back(RouterFrame::Hello(hello.clone()));
                connection.progress = Progress::AwaitsWelcome;
                self.flow_soon(id);
            }
            Progress::AwaitsWelcome | Progress::Up => {
                if !router_pauses {
                    self.flow_to_router(id);
                }
                if !gateway_pauses {
                    self.flow_to_gateway(id, remote);
                }
            }
        }
    }

    fn flow_to_gateway(&mut self, id: u64, remote: NodeId) {
        while let Some(connection) =
            self.remotes.connections.get_mut(&id).filter(|one| one.gateway.is_open)
        {
            let Some(frame) = connection.router.sent.pop_front() else {
                if !connection.router.is_open {
                    self.end_at_gateway(id, false);
                }
                return;
            };
            connection.gateway.heard_at = self.now;
            match frame {
                RouterFrame::Hello(hello) => self.greet(remote, id, &hello),
                RouterFrame::Message(ToRemote::Command(command)) => {
                    self.command_remote(remote, id, command);
                }
                RouterFrame::Message(ToRemote::Watchdog(command)) => {
                    self.command_watchdog(remote, id, command);
                }
                RouterFrame::Message(ToRemote::MayLeave) => self.allow_leave(remote, id),
                RouterFrame::Timing(timing) => self.retime(remote, id, timing),
                RouterFrame::Bye => self.end_at_gateway(id, true),
            }
        }
    }

    fn flow_to_router(&mut self, id: u64) {
        while let Some(connection) =
            self.remotes.connections.get_mut(&id).filter(|one| one.router.is_open)
        {
            let Some(frame) = connection.gateway.sent.pop_front() else {
                if !connection.gateway.is_open {
                    self.end_at_router(id, LinkError::Unreachable("it is closed".to_owned()));
                }
                return;
            };
            connection.router.heard_at = self.now;
            match frame {
                GatewayFrame::Welcome(greeting) => {
                    connection.progress = Progress::Up;
                    let remote = connection.gateway.node;
                    let host = self.host(remote);
                    if host.powered && host.boot == greeting.boot {
                        // The new boot shows that the resources of earlier ones are stopped.
                        host.lost_with.clear();
                    }
                    self.tell_router(id, LinkEvent::Up(greeting));
                }
                GatewayFrame::Message(message) => self.tell_router(id, LinkEvent::Message(message)),
                GatewayFrame::Displaced => self.end_at_router(id, LinkError::Displaced),
            }
        }
    }

    fn tell_router(&mut self, id: u64, event: LinkEvent) {
        let Some(connection) = self.remotes.connections.get(&id) else { return };
        let (node, life) = (connection.router.node, connection.life);
        let (name, attempt) = (connection.name.clone(), connection.attempt);
        if !matches!(event, LinkEvent::Message(FromRemote::LeaseRequest(_))) {
            self.note(|| match &event {
                LinkEvent::Message(FromRemote::Report(report)) => {
                    format!("n{node} hears: {name} {}", crate::executor::describe(report))
                }
                other => format!("n{node} link to {name}: {other:?}"),
            });
        }
        let input = Box::new(Input::Remote(RemoteInput::Link { name, attempt, event }));
        self.after(0, SimEvent::Input { node, life, input });
    }

    fn end_at_router(&mut self, id: u64, error: LinkError) {
        if let Some(connection) = self.remotes.connections.get_mut(&id) {
            connection.router.is_open = false;
            self.tell_router(id, LinkEvent::Down(error));
            self.flow_soon(id);
        }
    }

    /// Closes the remote node's end. `in_order` tells whether the connection resource was stopped.
    pub(crate) fn end_at_gateway(&mut self, id: u64, in_order: bool) {
        if let Some(connection) = self.remotes.connections.get_mut(&id) {
            connection.gateway.is_open = false;
            let remote = connection.gateway.node;
            self.lose_router(remote, id, in_order);
            self.flow_soon(id);
        }
    }

    fn beat(&mut self, id: u64) {
        self.flow(id);
        let Some(connection) = self.remotes.connections.get(&id) else { return };
        let (router_pauses, gateway_pauses) = self.pauses(connection);
        let passes = self.has_path(connection.router.node, connection.gateway.node);
        let now = self.now;
        let Some(connection) = self.remotes.connections.get_mut(&id) else { return };
        let RemoteConnection { router, gateway, progress, began, .. } = connection;
        if !router.is_open && !gateway.is_open {
            self.remotes.connections.remove(&id);
            return;
        }
        // The time of silence starts again after a pause.
        if router_pauses || (passes && gateway.is_open && !gateway_pauses) {
            router.heard_at = now;
        }
        if gateway_pauses || (passes && router.is_open && !router_pauses) {
            gateway.heard_at = now;
        }
        let late = || LinkError::Unreachable("it does not respond".to_owned());
        let error = match progress {
            Progress::Connecting(_) => (now >= *began + CONNECT_MS).then(late),
            Progress::Accepted(_) | Progress::AwaitsWelcome => {
                (now >= *began + ATTEMPT_MS).then(late)
            }
            Progress::Up => (now >= router.heard_at + TOKEN_MS).then_some(LinkError::Silent),
        };
        let gateway_gives_up = gateway.is_open && now >= gateway.heard_at + TOKEN_MS;
        if let Some(error) = error.filter(|_| router.is_open && !router_pauses) {
            self.end_at_router(id, error);
        }
        if gateway_gives_up {
            self.end_at_gateway(id, false);
        }
        self.after(BEAT_MS, SimEvent::Remote(RemoteEvent::Beat { connection: id }));
    }
}
